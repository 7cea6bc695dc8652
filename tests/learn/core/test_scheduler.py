"""What the lesson on the scheduler says about its pictures."""

import pytest

from kubelab import learn
from tests.learn.core.lesson import run_cell
from tests.learn.core.playing import follow_suggestion, type_command
from tests.learn.whatif.plays import group_by_lesson, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("scheduler")]


def finish(name):
    page, headlines = take_page(f"scheduler/{name}")
    return page, " ".join(headlines)


def drag_cpu(page, cpus):
    assert page.use("cpu", str(round(cpus * 1000))) == ""
    return page.live.view.frame


def test_a_request_must_fit_on_one_node():
    page, story = finish("too-big")
    assert "No node fits big-pod, so it stays Pending." in story
    assert [drag_cpu(page, cpus)["remaining"] for cpus in (2.1, 2, 1)] == [0, 1, 3]
    assert "free room +" in page.head["sentence"]["text"]


def test_spreading_outweighs_free_room_but_is_only_a_score():
    page, story = finish("spread")
    assert "All 3 nodes pass the filters." in story
    assert "bound web-3 to node-3" in story and "spread +100" in story and "free room −" in story
    assert drag_cpu(page, 3)["winner"] in ("node-1", "node-2")


def test_a_tainted_node_gets_no_score_until_the_pod_tolerates_it():
    page, story = finish("taint")
    view = page.live.view
    assert "reject node-2, which has the untolerated taint" in story
    assert set(view.frame["totals"]) == {"node-1", "node-3"}
    assert view.cluster.get("pod", "search")["spec"]["nodeName"] == "node-2"
    assert page.use("toleration", {}) == ""
    assert view.frame["winner"] == "node-2"


def test_a_preference_counts_only_for_a_node_that_fits():
    page, story = finish("affinity")
    assert "reject node-1, which has no room for the requested 2 CPU" in story
    assert "bound fast-pod to node-2" in story
    assert drag_cpu(page, 1)["winner"] == "node-1"


def test_a_volume_ties_its_pod_to_a_node():
    page, story = finish("volume")
    assert (
        "node-1 has no room for the requested 2 CPU. node-2 and node-3 cannot provide the pod's"
        in story
    )
    assert drag_cpu(page, 1)["winner"] == "node-1"


def test_the_lowest_priority_is_preempted():
    page = run_cell("scheduler/preemption")
    pods = page.live.view.cluster.list("pods", "default")
    assert sorted(pod["spec"]["priority"] for pod in pods) == [200, 400, 600]
    page, headlines = take_page("scheduler/preemption")
    story = " ".join(headlines)
    assert "preempts low-pod on node-2" in story and "nominated for it" in story
    assert page.live.view.frame["priority"] == 1000
    assert "FailedScheduling" in follow_suggestion(page)


def test_the_scheduler_binds_the_waiting_pods_when_it_returns():
    page, story = finish("stopped")
    assert "creates 2 new pods" in story and "stuck with 3 of 5 pods Ready" in story
    type_command(page, "start scheduler")
    page.live.view.cluster.run(30)
    assert page.live.view.cluster.get("deployment", "web")["status"]["readyReplicas"] == 5


def test_the_task_needs_both_a_toleration_and_a_selector():
    task = learn.challenge("scheduler/gpu", tab="scheduler", resume=False)
    page = Page(task.view)
    assert page.use("toleration", {}) == ""
    assert "would still go to node-2" in page.head["sentence"]["text"]
    assert page.use("selector", {"label": "hardware=gpu"}) == page.use("apply") == ""
    assert task.check().good, task.results
