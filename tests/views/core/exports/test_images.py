"""Frames and stories can be saved as images."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree

import pytest

from generators import readme_animation
from kubelab import views
from kubelab.views.core.drawing.palette import DARK
from kubelab.views.core.exports import images
from tests.views.browser.cast import deployment

MANIFEST = [deployment("web", 1)]
SVG = "{http://www.w3.org/2000/svg}"


def texts(path):
    labels = ElementTree.parse(path).iter(f"{SVG}text")
    return " ".join("".join(label.itertext()) for label in labels)


@pytest.mark.parametrize("kind", ["architecture", "etcd", "scheduler", "timeline"])
def test_a_frame_is_saved_with_its_caption(cluster, kind, tmp_path):
    view = getattr(views, kind)(cluster).back(2)
    sentence = view.state()["head"]["sentence"]
    assert sentence["text"] in texts(views.save_frame(view, tmp_path / "a.svg"))
    bare = views.save_frame(view, tmp_path / "b.SVG", caption=False, theme="dark")
    assert sentence["what"].removesuffix(".") not in texts(bare)
    assert DARK["paper"] in bare.read_text("utf-8")


@pytest.mark.slow
def test_a_story_begins_with_the_last_action_and_moves_nothing(cluster, tmp_path):
    cluster.kubectl("create deployment shop --image=nginx")
    cluster.settle()
    view = views.architecture(cluster).back(3)
    before = view.cursor, len(cluster.trace)
    story = texts(views.save_animation(view, tmp_path / "story.svg"))
    assert "create Deployment shop" in story and "shop is running" in story
    assert "create Deployment web" not in story
    assert (view.cursor, len(cluster.trace)) == before


@pytest.mark.slow
@pytest.mark.native
def test_png_and_gif(cluster, tmp_path):
    pytest.importorskip("resvg_py")
    image = pytest.importorskip("PIL.Image")
    view = views.architecture(cluster)
    with image.open(views.save_frame(view, tmp_path / "a.png")) as png:
        assert png.width == 1640
        # The caption's letters were drawn, so a font was found.
        assert png.convert("L").crop((70, 20, 600, 56)).getextrema()[0] < 60
    for name in ("a.gif", "b.png"):
        with image.open(views.save_animation(view, tmp_path / name, steps=3, seconds=1)) as story:
            assert (story.n_frames, story.info["duration"]) == (3, 1000)


@pytest.mark.parametrize(
    ("name", "options", "message"),
    [
        ("a.mp4", {}, "ends in .svg or .gif or .png"),
        ("a.svg", {"steps": 0}, "steps must be an integer"),
        ("a.svg", {"seconds": "x"}, "seconds must be a number"),
        ("a.gif", {"scale": 1e9}, "scale must be a number"),
        ("a.svg", {"theme": "blue"}, "light"),
    ],
)
def test_invalid_arguments_write_nothing(cluster, tmp_path, name, options, message):
    with pytest.raises(ValueError, match=message):
        views.save_animation(views.architecture(cluster), tmp_path / name, **options)
    assert not list(tmp_path.iterdir())


@pytest.mark.sweep
@pytest.mark.slow
def test_the_readme_animation_tells_the_whole_story(tmp_path):
    readme_animation.main(tmp_path / "readme.svg")
    for path in (tmp_path / "readme.svg", readme_animation.TARGET):
        assert all(word in texts(path) for word in ("create deployment", "bind", "3 Ready pods"))


@pytest.mark.slow
@pytest.mark.native
def test_only_dejavu_is_taken_from_matplotlib(monkeypatch):
    """Its last-resort font can turn a whole line with one unknown character into boxes."""
    pytest.importorskip("matplotlib")
    resvg, options = pytest.importorskip("resvg_py"), {}
    monkeypatch.setattr(resvg, "svg_to_bytes", lambda **given: options.update(given) or b"")
    images.rasterize("<svg/>", 1)
    names = [Path(one).name for one in options["font_files"]]
    assert "font_dirs" not in options and "DejaVuSansMono-Bold.ttf" in names
    assert all(name.startswith("DejaVu") for name in names)
