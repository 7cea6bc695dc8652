"""The README's cells keep their own pictures in JupyterLab."""

import re
from pathlib import Path

import pytest

pytestmark = [pytest.mark.browser, pytest.mark.slow]

README = Path(__file__).parents[3] / "README.md"


@pytest.mark.sweep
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


def test_on_a_phone_go_to_now_and_replay_leave_the_player_free(open_bench, notebook):
    for cell in re.findall(r"```python\n(.*?)```", README.read_text("utf-8"), re.DOTALL)[:2]:
        open_bench(cell)
    # Beside the file browser, this leaves an output as narrow as on a screen of 390 pixels.
    notebook.page.set_viewport_size({"width": 640, "height": 844})
    notebook.page.locator(".kubelab-live .kl[data-stacked]").first.wait_for()
    output = notebook.page.locator(".kubelab-live .kl").first
    assert 250 < output.bounding_box()["width"] < 300
    buttons = output.locator(".kl-status > button:visible")
    assert buttons.all_inner_texts() == ["Go to now", "Replay"]
    player, status = output.locator(".kl-player, .kl-status").evaluate_all(
        "nodes => nodes.map(node => node.getBoundingClientRect().toJSON())"
    )
    assert status["left"] >= player["right"] or status["top"] >= player["bottom"]
