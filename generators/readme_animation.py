"""Draw the animation of the map, and the pictures of the README's and the gallery's examples.

Run `python -m generators.readme_animation` after changing a view.
"""

from __future__ import annotations

import re
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from kubelab import Cluster, views
from kubelab.explain.checkup.graph.text import list_findings, split_finding
from kubelab.explain.sentences import join_sentences
from kubelab.tools.oncall.findings import Overview
from kubelab.views.app_view.page import ROOM
from kubelab.views.app_view.view import draw_graph
from kubelab.views.core.drawing.fonts import wrap_text
from kubelab.views.core.drawing.palette import LIGHT
from kubelab.views.core.drawing.picture import WIDTH, draw_text, translate_markup

ROOT = Path(__file__).resolve().parent.parent
TARGET = ROOT / "docs/architecture.svg"
ANIMATED_EXAMPLE = (ROOT / "README.md", "scheduler.svg")
EXAMPLE = re.compile(
    r'```python\n([^`]*)\n(views\..*|\w+\.diagnose\(\))\n```\n\n<img src="[\w./]+/(\w+\.svg)"'
)


def main(target: Path = TARGET) -> None:
    """Record how a new Deployment becomes running pods, and draw the examples next to it."""
    cluster = Cluster(nodes=3)
    cluster.settle()
    cluster.run(1)
    cluster.kubectl("create deployment web --image=nginx --replicas=3")
    cluster.settle()
    views.save_animation(views.architecture(cluster, by="chapter"), target, seconds=3)
    draw_examples(ROOT / "README.md", target.parent)


def draw_gallery() -> None:
    """Draw the pictures of the manual's gallery, whose first block sets up their cluster.

    A reference page's example sets up its own.
    """
    page = ROOT / "docs/views.md"
    setup = page.read_text("utf-8").partition("```python\n")[2].partition("```")[0]
    draw_examples(page, ROOT / "docs/pictures", setup=setup)
    for page in sorted((ROOT / "docs/reference").glob("*.md")):
        draw_examples(page, ROOT / "docs/pictures")
    draw_own_app()


def draw_own_app() -> None:
    """Draw the pictures of the page whose examples read a folder of manifests."""
    page = ROOT / "docs/own-app.md"
    text = page.read_text("utf-8")
    manifest, setup = (
        text.partition(f"```{one}\n")[2].partition("```")[0] for one in ("yaml", "python")
    )
    with TemporaryDirectory() as folder, chdir(folder):
        Path("k8s").mkdir()
        Path("k8s/app.yaml").write_text(manifest, "utf-8")
        draw_examples(page, ROOT / "docs/pictures", setup=setup)


def draw_examples(page: Path, folder: Path, *, setup: str = "") -> None:
    """Run each example that is followed by an image, and save its view under that name."""
    namespace: dict[str, object] = {}
    exec(setup, namespace)
    for code, view, name in EXAMPLE.findall(page.read_text("utf-8")):
        exec(code, namespace)
        if (page, name) == ANIMATED_EXAMPLE:
            views.save_animation(eval(view, namespace), folder / name, seconds=4)
        elif view.startswith("views."):
            views.save_frame(eval(view, namespace), folder / name)
        else:
            (folder / name).write_text(draw_diagnosis(eval(view, namespace)), "utf-8")


def draw_diagnosis(answer: Overview) -> str:
    """Draw what a notebook displays for a diagnosis: its headline above the app's picture."""
    title, why = split_finding(answer.reasons[0]) if answer.reasons else (answer.says[:-1], "")
    lines = [(one, 19) for one in wrap_text(f"{title}.", WIDTH, 19, bold=True)]
    others = (f"Also, {one}" for one in list_findings(answer.graph)[1:])
    lines += [(one, 14) for one in wrap_text(join_sentences([why, *others]), WIDTH) if one]
    picture, markup, y = draw_graph(answer.graph, answer.tones, WIDTH, ROOM), "", 0
    for line, size in lines:
        y, is_title = y + size + 5, size == 19
        fill = "deep-alarm" if is_title and answer.reasons else "ink"
        markup += draw_text(0, y, line, size=size, fill=fill, bold=is_title)
    pieces = sorted(picture.pieces, key=lambda one: one.layer)
    markup += translate_markup(0, y + 14, "".join(one.markup(data=False) for one in pieces))
    picture.height += y + 14
    return picture.document(markup, LIGHT)


if __name__ == "__main__":
    main()
    draw_gallery()
