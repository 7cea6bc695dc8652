"""The player of an output that opens at its end."""

import pytest

from kubelab import Cluster, views

pytestmark = [pytest.mark.browser, pytest.mark.slow]


@pytest.fixture
def view():
    c = Cluster(nodes=3)
    c.kubectl("create deployment web --image=nginx --replicas=4")
    c.settle()
    return views.scheduler(c)


def get_stage(stage):
    stage.wait()
    return stage.root.locator(".kl-track [aria-current]").get_attribute("title")


def test_the_main_button_steps_through_once_and_play_starts_over(stage, view):
    root = stage.show(view).root
    assert "Filter" in root.locator(".kl-track").inner_text()
    place = root.locator(".kl-main").bounding_box()
    stage.press("Step through")
    assert root.locator(".kl-main").bounding_box() == place
    assert get_stage(stage) == "Queue" and root.get_by_label("Play", exact=True).is_visible()
    for _ in range(7):
        stage.press("Step")
    assert get_stage(stage) == "Pod 4"
    assert root.locator("[data-spent], [data-next]").all_inner_texts() == ["Step", "End", "Replay"]
    stage.press("Play")
    root.locator(".kl-track [aria-current]:not([title='Pod 4'])").wait_for()
    root.press("Home")
    assert get_stage(stage) == "Queue" and root.get_by_label("Play", exact=True).is_visible()


@pytest.mark.sweep
def test_a_clicker_steps_only_in_full_screen(stage, view):
    stage.show(view).root.press("PageDown")
    assert get_stage(stage) == "Pod 4"
    stage.root.press("p")
    stage.page.wait_for_function("() => document.fullscreenElement")
    for key, label in (("PageDown", "Queue"), ("PageDown", "Filter"), ("PageUp", "Queue")):
        stage.page.keyboard.press(key)
        assert get_stage(stage) == label


def test_a_short_window_keeps_the_wide_layout(stage, view):
    stage.show(view, "phone").page.set_viewport_size({"width": 670, "height": 480})
    stage.page.locator(".kl[data-short]:not([data-stacked])").wait_for()


def test_the_way_back_to_now_leaves_room_for_end_on_a_phone(stage, view):
    stage.show(view, "phone").press("Step through")
    end = stage.root.get_by_label("Skip to the end of the story").bounding_box()
    now = stage.root.get_by_role("button", name="Go to now").bounding_box()
    assert end["x"] + end["width"] <= now["x"]


def test_an_exported_page_opens_on_its_first_step(stage, view, tmp_path):
    views.export(view, tmp_path / "steps.html")
    stage.page.goto((tmp_path / "steps.html").as_uri())
    assert get_stage(stage) == "Queue"
    stage.press("Skip to the end of the story")
    assert get_stage(stage) == "Pod 4"
    stage.press("Replay from the start")
    assert get_stage(stage) == "Queue"
