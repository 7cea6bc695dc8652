"""The README's cells keep their own pictures in JupyterLab."""

import re
from pathlib import Path

import pytest

from kubelab import Cluster, views
from tests.views.browser.stage import SCREENS

pytestmark = [pytest.mark.browser, pytest.mark.slow]

README = Path(__file__).parents[3] / "README.md"


def test_the_readme_reads_from_top_to_bottom(notebook):
    cells = re.findall(r"```python\n(.*?)```", README.read_text("utf-8"), re.DOTALL)[:3]
    own = [notebook.play(cell).locator(".kl-what").inner_text() for cell in cells]
    outputs = notebook.page.locator(".kubelab-live .kl")
    assert outputs.locator(".kl-what").all_inner_texts() == own
    for output, last in zip(outputs.all(), own, strict=True):
        notebook.press(output, "Step through")
        assert output.locator(".kl-what").inner_text() != last
        notebook.press(output, "Step", output.locator(".kl-track button").count() - 1)
        assert output.locator(".kl-what").inner_text() == last
    etcd = outputs.nth(1)
    assert "earlier moment" in etcd.locator(".kl-place").inner_text()
    assert etcd.get_by_role("button", name="Replay from the start").is_visible()
    notebook.press(etcd, "Back")
    assert etcd.locator(".kl-what").inner_text() != own[1]
    notebook.press(etcd, "Step", 3)
    assert outputs.locator(".kl-what").all_inner_texts() == own
    notebook.press(etcd, "Go to now")
    assert "earlier moment" not in etcd.locator(".kl-place").inner_text()


def test_on_a_phone_the_way_back_covers_no_button(stage, monkeypatch):
    # JupyterLab leaves this much of a phone's 390 pixels to an output.
    monkeypatch.setitem(SCREENS, "phone", (274, 740))
    c = Cluster(nodes=1)
    c.kubectl("run web --image=nginx")
    c.settle()
    stage.show(views.api_server(c), "phone")
    stage.press("Back")
    player = stage.root.locator(".kl-player").bounding_box()
    now = stage.root.get_by_role("button", name="Go to now").bounding_box()
    assert now["x"] >= player["x"] + player["width"] or now["y"] >= player["y"] + player["height"]
