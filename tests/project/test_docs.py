"""The manual's links are valid, its pages are whole, and its lists agree with the code."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from functools import cache
from pathlib import Path
from urllib.parse import unquote

import pytest
import yaml

from kubelab import learn
from kubelab.addons.metrics import series
from kubelab.learn.packs.course import NOTEBOOK_FILES
from kubelab.node.kubeadm import flag_effects
from kubelab.node.kubelet import config, usage
from kubelab.tools.imported import harmless
from kubelab.tools.standins.component_settings import SUPPORTED_FLAGS
from tests.support.make_outputs import list_notebooks
from tests.support.tidy import ROOT

NOTEBOOKS = list_notebooks()
TEXTS = [
    ROOT / "README.md",
    ROOT / "CONTRIBUTING.md",
    *(ROOT / folder / "README.md" for folder in ("kubelab", "notebooks", "tests", "website")),
    ROOT / "kubelab/RECIPES.md",
    ROOT / "notebooks/glossary.md",
    *sorted((ROOT / "docs").rglob("*.md")),
]
LINK = re.compile(r"\]\(([^)\s]+)\)")
# Matches the notebook that a JupyterHub or Binder link opens.
OPENS = re.compile(r"lab/tree/(?:kubelab/)?(notebooks/[\w-]+\.ipynb)")
# A comment that stands for text. The directives for `test_examples.py` lead a block instead.
MARKER = re.compile(r"<!--.*-->(?!\n```)")
# A module or a table of kubelab, in a path or a link. `kubelab/http` is an image.
SOURCE_FILE = re.compile(
    r"(?<![\w.-])(?:kubelab|website|tests|generators)/[\w/]+\.(?:py|yaml|m?js)\b"
)
# These pages describe the source for contributors.
SOURCE_PAGES = ("docs/architecture.md", "docs/reference/publishing.md")


@cache
def written(path: Path) -> str:
    """Return a file's text, or the source of all the cells if it is a notebook."""
    text = path.read_text("utf-8")
    if path.suffix != ".ipynb":
        return text
    return "\n\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])


def source_of(number: str, start: str) -> str:
    """Return the source of the first notebook cell that starts with the given text."""
    path = ROOT / "notebooks" / NOTEBOOK_FILES[number]
    cells = json.loads(path.read_text("utf-8"))["cells"]
    return next("".join(c["source"]) for c in cells if "".join(c["source"]).startswith(start))


@pytest.mark.parametrize("path", [*TEXTS, *NOTEBOOKS], ids=lambda path: path.name)
def test_relative_links_point_to_existing_files(path):
    links = [link for link in LINK.findall(written(path)) if "://" not in link]
    lost = [
        link
        for link in links
        if not link.startswith("#") and not (path.parent / unquote(link.partition("#")[0])).exists()
    ]
    assert not lost


@pytest.mark.parametrize("path", TEXTS, ids=lambda path: str(path.relative_to(ROOT)))
def test_lab_links_point_to_existing_notebooks(path):
    for name in OPENS.findall(unquote(written(path))):
        assert (ROOT / name).is_file(), name


def find_gaps(folder: Path) -> list[str]:
    """Return the markers in a folder's pages, and their references to kubelab's source files."""
    gaps = []
    for path in sorted(folder.rglob("*.md")):
        name, text = path.relative_to(folder).as_posix(), path.read_text("utf-8")
        gaps += [f"{name}: {marker}" for marker in MARKER.findall(text)]
        if name not in SOURCE_PAGES:
            prose = re.sub(r"<!--.*-->", "", text)
            gaps += [f"{name}: {source}" for source in SOURCE_FILE.findall(prose)]
    return gaps


def test_a_learners_copy_of_the_manual_is_whole(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    learn.copy_course()
    assert "`EXIT_CODE`" in (tmp_path / "docs/reference/images.md").read_text("utf-8")
    assert find_gaps(tmp_path) == []


def test_a_marker_and_a_pointer_to_the_source_are_gaps(tmp_path):
    (tmp_path / "page.md").write_text(
        "kubelab/node/programs/lab.py lists the variables of `kubelab/http`.\n\n"
        "<!-- generated: images -->\n\n"
        "<!-- not run: see tests/project/test_served_examples.py -->\n```sh\nls\n```\n"
    )
    assert find_gaps(tmp_path) == [
        "page.md: <!-- generated: images -->",
        "page.md: kubelab/node/programs/lab.py",
    ]


def test_no_page_in_the_repository_has_a_marker():
    markers = [marker for path in TEXTS for marker in MARKER.findall(written(path))]
    # `scripts/set_repository.py` writes the README's badges between two comments.
    assert [marker for marker in markers if "badges" not in marker] == []


@pytest.mark.slow
@pytest.mark.native
@pytest.mark.skipif(sys.version_info < (3, 15), reason="argparse's layout depends on the version")
def test_the_generated_parts_are_current(tmp_path):
    pytest.importorskip("IPython")
    # Listing the magics creates an IPython shell, which would change how later tests display.
    code = "import pathlib, sys, generators.reference_pages as pages\n"
    code += "pages.write_pages(pathlib.Path(sys.argv[1]))"
    subprocess.run([sys.executable, "-c", code, tmp_path], cwd=ROOT, check=True)
    pages = {path.name: path.read_text("utf-8") for path in tmp_path.glob("*.md")}
    assert len(pages) == 4
    stale = [name for name, text in pages.items() if text != read_reference(name)]
    assert not stale, "run `python -m generators.reference_pages`"


def read_reference(name: str) -> str:
    return written(ROOT / "docs/reference" / name)


def read_table(name: str, heading: str) -> list[list[list[str]]]:
    """Return the code spans in each cell of the table under a heading of a reference page."""
    section = read_reference(name).partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    rows = [line.split("|")[1:-1] for line in section.splitlines() if line.startswith("|")]
    return [[re.findall(r"`(.+?)`", cell) for cell in row] for row in rows[2:]]


def test_every_annotation_is_documented():
    source = "".join(path.read_text("utf-8") for path in (ROOT / "kubelab").rglob("*.py"))
    keys = set(re.findall(r'"(kubelab\.io/[\w-]+)"', source)) - {series.PREFIX}
    listed = {row[0][0] for row in read_table("images.md", "Annotations and labels")}
    assert listed == keys | {f"{series.PREFIX}NAME"}
    assert f"idle container uses {usage.DEFAULT_CPU}." in read_reference("images.md")
    assert f"default is {usage.DEFAULT_MEMORY} per container" in read_reference("images.md")


def test_every_variable_of_the_configurable_images_is_documented():
    source = (ROOT / "kubelab/node/programs/lab.py").read_text("utf-8")
    names = set(re.findall(r'"([A-Z_]{4,})"', source)) - {"SIGTERM", "JOB_COMPLETION_INDEX"}
    assert {row[1][0] for row in read_table("images.md", "Configurable images")} == names


def test_the_listed_flags_are_those_that_take_effect():
    rows = read_table("kubeadm.md", "Flags that take effect")
    listed = {name: tuple(flag.removeprefix("--") for flag in flags) for (name,), flags in rows}
    assert listed == flag_effects.SIMULATED_FLAGS
    rows = read_table("nodes.md", "Settings for minikube and kind")
    assert {name: tuple(flags) for (name,), flags in rows} == SUPPORTED_FLAGS


def test_the_listed_kubelet_settings_are_those_that_take_effect():
    rows = read_table("nodes.md", "Kubelet settings")
    assert {name.partition(".")[0] for names, _ in rows for name in names} == set(config.DEFAULTS)


def test_the_listed_annotations_are_those_that_a_dump_keeps():
    rows = read_table("own-cluster.md", "Annotations that a dump keeps")
    listed = {"".join(prefix) + name for prefix, names in rows for name in names}
    assert listed == harmless.ANNOTATIONS
    assert {prefix[0] for prefix, names in rows if not names} == set(harmless.ANNOTATION_PREFIXES)


def test_jupyterhub_values_are_valid_and_open_the_start_page():
    values = yaml.safe_load(written(ROOT / "docs/teaching/zero-to-jupyterhub.yaml"))
    assert set(values) <= {"hub", "singleuser", "cull", "prePuller", "scheduling", "proxy"}
    user = values["singleuser"]
    assert OPENS.findall(user["defaultUrl"]) == ["notebooks/0-start.ipynb"]
    assert set(user["image"]) == {"name", "tag"} and isinstance(user["image"]["tag"], str)
    assert user["memory"]["guarantee"] == "460M"
