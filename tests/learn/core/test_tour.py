"""What the tour says about its pictures."""

import re

import pytest

from kubelab import learn
from tests.learn.core.lesson import run_cell
from tests.learn.core.playing import assert_in_order, follow_suggestion, press_end, type_command
from tests.learn.whatif.plays import group_by_lesson, play, take_page
from tests.support.page import Page

pytestmark = [pytest.mark.slow, group_by_lesson("tour")]


def list_pods(page):
    """Return the node of each pod, by name."""
    pods = page.live.view.cluster.moment().list("Pod", "default")
    return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in pods}


def test_each_component_does_its_part_to_start_the_app():
    page = run_cell("tour/deploy")
    svg = page.live.view.picture().svg()
    for name in ("API server", "revision", "Controller manager", "Scheduler", "containerd"):
        assert name in svg
    page, headlines = take_page("tour/deploy")
    assert_in_order(
        headlines,
        "Deployment controller creates ReplicaSet",
        "ReplicaSet controller creates 3 new pods",
        "scheduler spreads",
        "pull nginx:1.27",
        "no readiness probe",
    )
    page.select("Pod", f"default/{min(list_pods(page))}")
    page.ask("open", name="yaml", open=True)
    assert "  podIP: 10.244." in "\n".join(line["text"] for line in page.head["yaml"]["lines"])


def test_deleted_pods_are_replaced_until_their_deployment_is_deleted():
    page = run_cell("tour/delete-pods")
    old = list_pods(page)
    page, headlines = take_page("tour/delete-pods")
    assert_in_order(headlines, "Terminating, with a grace period of 30 s", "creates 3 new pods")
    assert len(list_pods(page).keys() - old.keys()) == 3
    follow_suggestion(page)
    press_end(page)
    assert list_pods(page) == {}


def test_new_pods_join_the_service_when_they_are_ready():
    page, headlines = take_page("tour/scale")
    phrases = "Ready", "adds 2 ready endpoints", "kube-proxy updates its rules", "All requests"
    assert_in_order(headlines, *phrases)
    assert "3 endpoints" in page.live.view.picture().svg()
    page.select("Pod", f"default/{min(list_pods(page))}")
    assert page.use("selected-delete") == ""
    assert press_end(page).startswith("web is back to 3 pods")


def test_a_dead_node_loses_its_traffic_long_before_its_pod():
    headlines = play("tour/power-cut").headlines
    assert_in_order(
        headlines,
        "NotReady. Its last heartbeat was 50 s ago",
        "removes 1 ready endpoint",
        "unreachable:NoExecute",
        "expired after 300 s",
        "wants 3 and has 2",
        "back to 3 pods, 5 min 4",
        "Service web still routed to the dead node",
    )
    # The clients send about 20 requests a second, for the 46 s that the node still counts as Ready.
    assert 0.25 < int(re.search(r"after (\d+) failed", headlines[-1])[1]) / (20 * 46) < 0.4


def test_a_repaired_node_gets_only_new_pods():
    page, headlines = take_page("tour/node-returns")
    assert "The kubelet on node-1 removes 1 pod of web" in " ".join(headlines)
    assert "node-1" not in list_pods(page).values()
    follow_suggestion(page)
    press_end(page)
    assert "node-1" in list_pods(page).values()
    for command in ("get nodes", "get pods -o wide"):
        assert "node-1" in type_command(page, f"kubectl {command}")


def test_the_task_needs_the_power_and_then_a_new_pod():
    task = learn.challenge("tour/spread", resume=False)
    page = Page(task.view)
    assert page.use("power-node-2", True) == ""
    press_end(page)
    assert not task.check().good
    pods = list_pods(page)
    crowded = max(pods, key=lambda name: list(pods.values()).count(pods[name]))
    page.select("Pod", f"default/{crowded}")
    assert page.use("selected-delete") == ""
    press_end(page)
    assert task.check().good, task.results
