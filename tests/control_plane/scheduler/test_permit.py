"""A pod waiting at Permit keeps its reservation until it is allowed, rejected or timed out."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.formats import durations
from kubelab.api.objects import with_
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import (
    CycleState,
    Plugin,
    unschedulable,
    wait,
)
from kubelab.control_plane.scheduler.scheduler import Scheduler
from tests.control_plane.scheduler.lab import Scene, node, pod


class Doorman(Plugin):
    """Makes every pod wait for ten seconds."""

    name = "Doorman"
    events = (("Node", "Add"),)

    def permit(self, cycle: CycleState, node: NodeInfo) -> Any:
        return wait(10)


def scene(*more: Any) -> Scene:
    """Build a scene with a one-CPU node and a pod that is waiting at Permit."""
    found = Scene(node("a", "1"), *more)
    found.world.inject("scheduler", "add_plugin", (Doorman, 1))
    found.run(0.1)
    found.put(pod("p", requests={"cpu": "1"}))
    return found


def tell(found: Scene, verb: str, *args: Any) -> None:
    """Send a message to the scheduler and advance time."""
    found.world.inject("scheduler", verb, args)
    found.run(0.5)


def test_waiting_pod_reserves_its_node_without_being_bound() -> None:
    found = scene()
    found.put(pod("q", requests={"cpu": "1"}))
    assert found.node_of("p") is None
    assert found.get("default/p")["status"]["nominatedNodeName"] == "a"
    assert "1 Insufficient cpu" in found.message("q")


def test_allowed_pod_is_bound() -> None:
    found = scene()
    tell(found, "allow", "default/p", "Doorman")
    assert found.node_of("p") == "a"
    found.run(20)
    assert found.events()[-1] == ("p", "Scheduled", "Successfully assigned default/p to a")


def test_rejected_pod_releases_its_node() -> None:
    found = scene()
    tell(found, "reject", "default/p", "Doorman", "not today")
    assert found.condition("p")["message"] == "0/1 nodes are available: 1 not today."
    assert found.condition("p")["reason"] == "Unschedulable"
    assert found.scheduler.queue.pods["default/p"].refused_by == ("Doorman",)


def test_permit_timeout_rejects_with_the_upstream_message() -> None:
    found = scene()
    found.run(11)
    assert found.condition("p")["message"] == (
        "0/1 nodes are available: 1 rejected due to timeout after waiting 10s at plugin Doorman."
    )
    assert found.scheduler.cache.pods == {}


def test_event_during_the_wait_requeues_a_rejected_pod() -> None:
    found = scene()
    found.put(node("b"))
    tries = found.scheduler.attempts
    tell(found, "reject", "default/p", "Doorman", "not today")
    assert found.scheduler.attempts == tries + 1


def test_deleted_pod_stops_waiting_and_releases_its_node() -> None:
    found = scene()
    found.remove("pods", "default/p")
    found.run(20)
    assert found.scheduler.binder.in_progress == {}
    assert found.scheduler.cache.pods == {}


def test_allowing_a_pod_that_is_not_waiting_raises() -> None:
    found = scene()
    with pytest.raises(LookupError, match="pod default/x is not waiting"):
        found.scheduler.binder.allow("default/x", "Doorman")


@pytest.mark.parametrize(
    ("seconds", "text"), [(10, "10s"), (90, "1m30s"), (0.5, "500ms"), (900, "15m0s")]
)
def test_durations_are_formatted_as_in_go(seconds: float, text: str) -> None:
    assert durations.format_go(seconds) == text


class Refuser(Plugin):
    """Rejects pod `p` at Permit."""

    name = "Refuser"

    def permit(self, cycle: CycleState, node: NodeInfo) -> Any:
        return unschedulable("not today") if cycle.pod.name == "p" else None


def test_rejection_within_one_cycle_does_not_requeue_other_pods() -> None:
    found = Scene(node("a", "1"), pod("q", requests={"cpu": "2"}))
    found.world.inject("scheduler", "add_plugin", (Refuser, 1))
    found.run(20)
    before = found.scheduler.attempts
    found.put(pod("p", requests={"cpu": "1"}))
    assert found.message("p") == "0/1 nodes are available: 1 not today."
    assert found.condition("p")["reason"] == "Unschedulable"
    assert found.scheduler.attempts == before + 1


def test_waiting_pod_is_preempted_without_being_deleted() -> None:
    found = scene()
    found.put(pod("boss", requests={"cpu": "1"}, priority=9), seconds=0.3)
    assert found.get("default/boss")["status"]["nominatedNodeName"] == "a"
    text = "Preempted by pod uid-boss on node a (in kube-scheduler memory)."
    assert ("p", "Preempted", text) in found.events()
    assert not [r for r in found.server.asked if r.method == "DELETE"]
    assert found.condition("p")["message"].startswith("waiting on permit for pod: preempted")
    assert found.condition("p")["reason"] == "SchedulerError"


def sentences(found: Scene, verb: str) -> list[str]:
    """Return the narration of the scheduler's events with the given verb."""
    return [
        Scheduler.tell(event)
        for event in found.world.trace
        if event.target == "scheduler" and event.verb == verb
    ]


def test_waiting_allowing_and_timeout_are_narrated() -> None:
    found = scene()
    assert sentences(found, "schedule_one") == [
        "The scheduler reserves a for pod p and waits up to 10 s for Doorman to permit the binding."
    ]
    tell(found, "allow", "default/p", "Doorman")
    assert sentences(found, "allow") == ["The scheduler binds pod p because Doorman approved it."]
    late = scene()
    late.run(10)
    assert sentences(late, "permit_overdue") == [
        "The scheduler abandons its attempt to bind pod p: 0/1 nodes are available: 1 rejected "
        "due to "
        "timeout after waiting 10s at plugin Doorman."
    ]


def test_preemption_of_a_waiting_pod_is_narrated_for_the_preemptor() -> None:
    found = scene()
    found.put(pod("boss", requests={"cpu": "1"}, priority=9), seconds=0.3)
    (told,) = [one for one in sentences(found, "schedule_one") if "preempts" in one]
    assert told == "The scheduler preempts p on a because pod boss has a higher priority."


def test_terminating_pod_stops_waiting_and_frees_its_node() -> None:
    found = scene()
    found.put(pod("q", requests={"cpu": "1"}))
    leaving = with_(
        found.get("default/p"), ("metadata", "deletionTimestamp"), "2025-01-01T00:00:00Z"
    )
    found.put(leaving)
    assert found.condition("p")["message"] == "0/1 nodes are available: 1 removed."
    assert list(found.scheduler.binder.in_progress) == ["default/q"]
