"""The time track, Play, scrolling lists and projector quizzes in a browser."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from kubelab import Cluster, views
from kubelab.views.core.drawing.picture import Picture, draw_text
from kubelab.views.core.drawing.scrolling import add_scrolling_list
from kubelab.views.core.quiz import ACTORS
from tests.views.core.stepping.test_chapters import begin, step_until
from tests.views.stories import build_cluster

pytestmark = [pytest.mark.browser, pytest.mark.slow]


def test_the_track_goes_to_a_chapter_and_opens_it(stage):
    view = step_until(begin("rollout"))
    assert stage.show(view).layout_problems() == []
    assert stage.root.locator(".kl-track button").count() == len(view.chapters)
    stage.root.get_by_role("button", name=f"Chapter 5: {view.chapters[4].title}").click()
    stage.wait()
    assert view.chapters[4].title in stage.root.locator(".kl-what").inner_text()
    stage.root.press("c")
    stage.root.locator(".kl-status", has_text="step 1 of").wait_for(timeout=20_000)
    stage.press("Step")
    assert "step 2 of" in stage.root.locator(".kl-status").text_content()
    assert stage.root.locator("[aria-current]").inner_text().startswith("Scheduled")


@pytest.mark.sweep
def test_the_track_names_the_waits_and_the_failed_requests_once_they_have_happened(stage):
    c = Cluster(nodes=3)
    c.kubectl("create deployment web --image=nginx --replicas=3")
    c.kubectl("expose deployment web --port=80")
    c.settle()
    c.load.start("http://web/", rps=10)
    c.run(2)
    c.faults.stop_node("node-1")
    view = views.architecture(c, by="chapter")
    track = stage.show(view).root.locator(".kl-track")
    assert track.inner_text().split() == ["Power", "cut", "0:00"]
    stage.press("Skip to the end of the story")
    for screen in ("cell", "phone"):
        assert not [one for one in stage.show(view, screen).layout_problems() if "track" in one]
        assert re.search(r"requests fail for 4\d s\s+4\d s: no heartbeat", track.inner_text())
        assert track.locator(".kl-failing").count()
    assert "300 s: toleration" in stage.show(view).root.inner_text()


@pytest.mark.sweep
def test_play_goes_through_a_wait_at_the_chosen_speed(stage):
    stage.show(begin("scheduler returns").run(30)).press("Replay this story")
    stage.press("Play")
    stage.root.locator(".kl-what", has_text="waits another").wait_for()
    stage.root.locator("summary[aria-label=More]").click()
    stage.root.get_by_text("Step size and time").click()
    stage.root.get_by_label("Speed").select_option("8")
    stage.root.get_by_role("button", name="Play", exact=True).wait_for()
    assert stage.root.locator("[aria-current]").inner_text().startswith("Done") and not stage.errors


def test_a_list_scrolls_by_button_wheel_and_key(stage):
    def draw(data, width):
        def add_row(index, y):
            picture.put(f"{index}", 0, y, 90, 20, draw_text(0, 14, "row"), name=f"{index}")

        picture = Picture(0, width=width)
        add_scrolling_list(
            picture, "list", (0, 0, 200, 80), count=9, row_height=20, add_row=add_row
        )
        return picture

    view = views.owners(build_cluster())
    view.kind = replace(view.kind, draw=draw)
    stage.show(view).root.locator('[data-scroll="3"]').click()
    stage.root.get_by_text("4–6 of 9").wait_for()
    stage.page.mouse.wheel(0, 20)
    stage.root.get_by_text("5–7 of 9").wait_for()
    stage.root.locator('g[data-name="6"]').press("ArrowDown")
    assert stage.root.locator("g:focus").get_attribute("data-name") == "7"
    stage.press("Back")
    rows = stage.root.locator("g[data-name]")
    assert rows.evaluate_all("rows => rows.map(row => row.dataset.name)") == ["5", "6", "7"]


def test_a_projector_shows_every_option_of_a_quiz(stage):
    stage.show(views.architecture(build_cluster(), play=True), "projector")
    assert stage.root.get_by_role("radio").count() == len(ACTORS)
    assert stage.layout_problems() == []


def test_an_ending_keeps_an_older_problem_behind_details(stage):
    c = build_cluster()
    c.terminal("kubectl run slip --image=rediss; kubectl run typo --image=ngnix; skip 30s")
    c.terminal("kubectl scale deploy web --replicas=4")
    sentence = stage.show(views.architecture(c, by="chapter").end()).root.locator(".kl-sentence")
    # An ending has room for one finding of the checkup.
    assert "Also, pod slip is in ImagePullBackOff" in sentence.inner_text()
    assert "typo" not in sentence.inner_text() and stage.layout_problems() == []
    sentence.get_by_role("button", name="Details of this ending").click()
    assert "ngnix cannot be pulled" in sentence.inner_text()
    stage.page.keyboard.press("Escape")
    assert "ngnix" not in sentence.inner_text()
    sentence.get_by_role("button", name="Details of this ending").click()
    stage.root.locator(".kl-place").click()
    assert "ngnix" not in sentence.inner_text()


def test_the_details_of_an_ending_keep_the_stars_of_a_name(stage):
    c = build_cluster()
    c.terminal(
        "kubectl run a --image=rediss; kubectl create deploy z --image='d**e**f/z'; skip 30s"
    )
    c.terminal("kubectl scale deploy web --replicas=4")
    sentence = stage.show(views.architecture(c, by="chapter").end()).root.locator(".kl-sentence")
    sentence.get_by_role("button", name="Details of this ending").click()
    assert "d**e**f" in sentence.locator(".kl-ending-details").inner_text()
