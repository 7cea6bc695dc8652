"""What the lesson on autoscaling says about its pictures."""

import pytest

from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page

pytestmark = [pytest.mark.slow, group_by_lesson("app-autoscaling")]


def test_the_picture_shows_the_calculation_and_the_maximum_ends_the_growth():
    page, headlines = take_page("app-autoscaling/grow")
    assert_in_order(headlines, "113%", "The Deployment controller", "The scheduler")
    picture = page.live.view.picture().svg()
    assert "40% / 50%" in picture and picture.count(">CPU ") == 3
    follow_suggestion(page)
    assert_in_order([press_end(page)], "5 pods", "maximum")


def test_a_request_repairs_the_autoscaler():
    page, _ = take_page("app-autoscaling/no-requests")
    assert "no CPU request" in page.live.view.picture().svg()
    follow_suggestion(page)
    assert "3/3" in type_command(page, "kubectl get deployment web")


def test_the_waiting_pod_starts_on_a_new_node():
    page, headlines = take_page("app-autoscaling/no-room")
    assert "no room for the requested" in headlines[-1]
    follow_suggestion(page)
    press_end(page)
    assert "3/3" in type_command(page, "kubectl get deployment web")


def test_shrinking_takes_five_minutes_and_growing_only_one():
    page, headlines = take_page("app-autoscaling/down")
    assert "only after a stabilization window of 300 s" in headlines[-1]
    assert "took 5 min" in page.head["sentence"]["details"]
    follow_suggestion(page)
    assert "3/3" in type_command(page, "kubectl get deployment web")


def test_one_pod_keeps_serving_until_the_controller_manager_is_back():
    page, headlines = take_page("app-autoscaling/no-controllers")
    assert_in_order(headlines[-1:], "the controller manager is stopped", "requests to web succeed")
    follow_suggestion(page)
    assert "3 pods instead of 1" in press_end(page)
