"""The scheduler's first picture has a pod with requests in it."""

import pytest

from kubelab import Cluster, learn, views
from tests.support.page import Page
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", ["too-big", "affinity", "preemption", "no-requests"])
def test_a_question_draws_its_pod_but_not_where_it_fits(name):
    view = learn.what_if(f"scheduler/{name}", tabs=False)
    frame, picture = view.frame, view.picture()
    assert picture.piece("pod").state == "not created yet" and not frame["exists"]
    assert not any(frame["requests"].values()) and not any(row["reason"] for row in frame["rows"])
    assert not list(find_problems(view.cluster, picture, view.cursor.event))
    Page(view).ask("finish")
    assert view.frame["decided"]
    assert [one["text"] for one in frame["needs"]] == [one["text"] for one in view.frame["needs"]]


def test_the_web_app_has_requests():
    page = Page(views.dashboard(Cluster(nodes=3)))
    page.use("deploy-web")
    page.ask("step")
    page.ask("step")
    page.select("tab", "scheduler")
    assert page.live.view.frame["requests"] == {"cpu": 500, "memory": 512 << 20}
