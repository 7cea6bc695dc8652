"""End goes to the outcome in every view, whatever the size of a step."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from tests.support.page import Page


def press_end(page):
    while page.ask("finish")["update"]["head"]["searching"]:
        pass
    track = page.head["chapters"]
    return track["items"][track["at"]][0] if track else ""


@pytest.fixture
def c():
    c = Cluster(nodes=2)
    c.settle()
    c.kubectl("run web --image=nginx")
    return c


@pytest.mark.slow
@pytest.mark.parametrize("by", ["message", "decision", "chapter"])
def test_end_finishes_a_story_and_keeps_the_step_size(c, by):
    page = Page(views.architecture(c, by=by))
    assert (press_end(page), page.head["by"]) == ("Done", by)


def test_end_finishes_a_decision_also_when_it_is_replayed(c):
    page = Page(views.scheduler(c, "web"))
    assert press_end(page) == "Bind"
    page.ask("replay")
    assert press_end(page) == "Bind"


def test_end_makes_the_lookup_that_a_view_is_about(c):
    c.settle()
    page = Page(views.dns(c, "kubernetes", pod="default/web"))
    press_end(page)
    assert "10.96.0.1" in page.head["sentence"]["text"]


def test_end_runs_a_view_without_chapters_until_the_cluster_settles(c):
    press_end(Page(views.timeline(c)))
    assert c.get("Pod", "web")["status"]["phase"] == "Running"
