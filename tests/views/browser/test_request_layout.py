"""The DNS and traffic views fit their screens, with no clipped or overlapping text."""

import pytest

from tests.support.tiers import mark_others
from tests.views import request_stories as stories
from tests.views.browser.stage import SCREENS

pytestmark = [pytest.mark.browser, pytest.mark.slow]

CASES = [
    ("DNS", "srv"),
    ("DNS", "outside"),
    ("DNS", "egress-policy"),
    ("DNS", "many-records"),
    ("TRAFFIC", "ingress-policy"),
    ("TRAFFIC", "many-pods"),
]


@pytest.mark.parametrize(("kind", "name"), mark_others(CASES, "sweep", keep=2))
def test_the_picture_fits(stage, kind, name):
    view = getattr(stories, kind)[name](stories.shop().fork())
    for screen in ("cell", "phone", "projector"):
        assert stage.show(view.back(), screen).layout_problems() == [], screen


def test_an_answer_opens_its_service_by_keyboard(stage):
    stage.show(stories.DNS["many-records"](stories.shop().fork()))
    stage.root.locator('g[data-kind="answer"]').first.press("Enter")
    stage.root.locator('g[data-kind="EndpointSlice"]').wait_for()
    stage.wait()
    assert stage.layout_problems() == []


def test_a_phone_shows_the_headline_the_subject_and_step_together(stage, monkeypatch):
    monkeypatch.setitem(SCREENS, "phone", (390, 664))
    bench = stories.shop().fork().show().select("tab", "dns").use("name", "db")
    for key in ("response/0", "zone/0/records/1"):
        assert stage.show(bench.end(), "phone").layout_problems() == []
        step = stage.root.locator(".kl-main").bounding_box()
        subject = stage.root.locator(f'g[data-key="{key}"]').bounding_box()
        assert subject["y"] + subject["height"] < step["y"] <= 664 - step["height"]
        bench.cluster.run(2)
        bench.cluster.kubectl("delete service db --ignore-not-found")
