"""The scheduler against a stub API server: bindings, messages, conditions, Events and the queue."""

from __future__ import annotations

from collections import deque
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.objects import Arr, Obj
from kubelab.control_plane.scheduler.scheduler import Scheduler, truncate_message
from kubelab.sim import fork
from kubelab.sim.fork import get_slot_names, is_atom
from kubelab.sim.kernel import World
from tests.control_plane.scheduler.lab import Scene, changed, node, pod

TAIL = "no new claims to deallocate, preemption: 0/{n} nodes are available: "


def test_pod_is_bound_and_gets_a_scheduled_event() -> None:
    scene = Scene(node("a"), pod("p", requests={"cpu": "1"}))
    assert scene.node_of("p") == "a"
    assert scene.events() == [("p", "Scheduled", "Successfully assigned default/p to a")]
    (event,) = [e for e in scene.world.trace if e.verb == "schedule_one"]
    assert Scheduler.tell(event) == "The scheduler picks a for pod p because it is the only node."
    scene = Scene(node("a"), node("b", cpu="1"), pod("p", requests={"cpu": "2"}))
    (event,) = [e for e in scene.world.trace if e.verb == "schedule_one"]
    assert Scheduler.tell(event) == (
        "The scheduler picks a for pod p because it is the only one of 2 nodes that passes all "
        "filters."
    )


def test_scoring_is_skipped_with_one_feasible_node() -> None:
    scene = Scene(node("a"), node("b", unschedulable=True), pod("p"))
    decision = scene.scheduler.explain("default/p")
    assert decision is not None
    record = decision.to_dict()
    assert (record["scores"], record["totals"], record["node"]) == ({}, {}, "a")
    assert record["filters"]["b"] == {
        "NodeName": [],
        "NodeUnschedulable": ["node(s) were unschedulable"],
    }


def test_decision_records_raw_normalized_and_weighted_scores() -> None:
    scene = Scene(node("a"), node("b"), pod("p"))
    decision = scene.scheduler.explain("default/p")
    assert decision is not None
    record = decision.to_dict()
    assert record["scores"]["a"]["TaintToleration"] == {
        "raw": 0,
        "normalized": 100,
        "weight": 3,
        "weighted": 300,
    }
    assert record["filters"]["a"]["NodeResourcesFit"] == []
    assert record["totals"]["a"] == sum(
        entry["weighted"] for entry in record["scores"]["a"].values()
    )
    assert record["node"] in ("a", "b")


def test_pod_waits_until_the_first_node_appears() -> None:
    scene = Scene(pod("p"))
    assert scene.message("p") == "no nodes available to schedule pods"
    assert scene.condition("p")["reason"] == "Unschedulable"
    scene.put(node("a"), seconds=15)
    assert scene.node_of("p") == "a"


def test_failure_message_includes_the_preemption_result() -> None:
    scene = Scene(
        node("a", "1"),
        node("b", unschedulable=True),
        node("c", unschedulable=True),
        pod("u", "a", {"cpu": "1"}),
        pod("p", requests={"cpu": "1"}),
    )
    text = (
        "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable. "
        + TAIL.format(n=3)
        + "1 No preemption victims found for incoming pod, "
        "2 Preemption is not helpful for scheduling."
    )
    assert scene.message("p") == text
    condition = scene.condition("p")
    assert (condition["status"], condition["reason"]) == ("False", "Unschedulable")
    assert condition["message"] == text
    assert scene.events() == [("p", "FailedScheduling", text)]


def test_pre_filter_failure_stops_preemption() -> None:
    """A PreFilter rejection before DynamicResources runs appends `not found` to the message."""
    volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
    scene = Scene(node("a"), pod("p", volumes=volumes))
    assert scene.message("p") == (
        '0/1 nodes are available: persistentvolumeclaim "data" not found. not found'
    )


def test_message_mentions_preemption_policy_never() -> None:
    scene = Scene(
        node("a", "1"),
        pod("u", "a", {"cpu": "1"}),
        pod("p", requests={"cpu": "1"}, priority=5, preemptionPolicy="Never"),
    )
    assert scene.message("p") == (
        "0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate, "
        "preemption: not eligible due to preemptionPolicy=Never."
    )


def test_gated_pod_is_scheduled_once_its_last_gate_is_removed() -> None:
    gated = pod("p", schedulingGates=[{"name": "g"}])
    scene = Scene(node("a"), gated)
    assert scene.scheduler.explain("default/p") is None
    assert scene.events() == []
    scene.put(changed(gated, ("spec", "schedulingGates"), []))
    assert scene.node_of("p") == "a"


def test_pods_of_other_schedulers_are_not_queued() -> None:
    scene = Scene(node("a"), pod("p", schedulerName="mine"))
    assert scene.scheduler.queue.pods == {}
    assert scene.node_of("p") is None


def test_terminating_pod_is_skipped_with_an_event() -> None:
    scene = Scene(node("a"), pod("p", meta={"deletionTimestamp": "2026-01-01T00:00:00Z"}))
    assert scene.events() == [("p", "FailedScheduling", "skip schedule deleting pod: default/p")]
    assert scene.node_of("p") is None


def test_highest_priority_pod_is_scheduled_first() -> None:
    scene = Scene(
        node("a"), pod("low", priority=1), pod("high", priority=9), pod("mid", priority=5)
    )
    tried = [e.detail["pod"] for e in scene.world.trace if e.verb == "schedule_one"]
    assert tried == ["default/high", "default/mid", "default/low"]


def test_rejected_binding_requeues_the_pod_with_scheduler_error() -> None:
    scene = Scene(node("a"))
    scene.server.refuse_binding = "pod p is being deleted, cannot be assigned to a host"
    scene.put(pod("p"))
    assert scene.scheduler.cache.pods == {}
    assert scene.condition("p")["reason"] == "SchedulerError"
    scene.server.refuse_binding = ""
    scene.run(3)
    assert scene.node_of("p") == "a"


def test_succeeded_pod_frees_its_node_for_pending_pods() -> None:
    running = pod("u", "a", {"cpu": "3"})
    scene = Scene(node("a"), running, pod("p", requests={"cpu": "2"}))
    assert scene.node_of("p") is None
    scene.put(changed(running, ("status", "phase"), "Succeeded"))
    assert scene.node_of("p") == "a"


class TestWaking:
    def refused(self, *objects: Obj) -> Scene:
        """Build a scene with a two-CPU pod that does not fit on node a."""
        return Scene(node("a", "1", pods=10), pod("p", requests={"cpu": "2"}), *objects)

    def tries(self, scene: Scene) -> int:
        return len([e for e in scene.world.trace if e.verb == "schedule_one" and e.detail["pod"]])

    @pytest.mark.parametrize(
        ("event", "woken"),
        [
            (node("b", "4"), True),
            (node("b", "1"), False),
            (node("a", "4", pods=10), True),
            (node("a", "1500m", pods=10), False),
            (node("a", "1", pods=10, labels={"x": "y"}), False),
            (node("a", "1", pods=10, taints=[("k", "", "PreferNoSchedule")]), True),
            (pod("other", "a"), False),
        ],
    )
    def test_queueing_hints_for_a_pod_with_insufficient_resources(
        self, event: Obj, woken: bool
    ) -> None:
        scene = self.refused()
        before = self.tries(scene)
        scene.put(event, seconds=2)
        assert (self.tries(scene) > before) == woken

    def test_unschedulable_pod_is_retried_after_five_minutes(self) -> None:
        scene = self.refused()
        scene.run(299)
        assert self.tries(scene) == 1
        scene.run(60)
        assert self.tries(scene) == 2

    def test_freed_resources_do_not_requeue_a_pod_rejected_for_a_taint(self) -> None:
        scene = Scene(node("a", taints=[("k", "", "NoSchedule")]), pod("u", "a"), pod("p"))
        scene.remove("pods", "default/u")
        assert self.tries(scene) == 1
        scene.put(node("a"))
        assert scene.node_of("p") == "a"


def test_event_message_is_truncated_to_1024_bytes() -> None:
    text = truncate_message("x" * 2000)
    assert (len(text), text[-5:]) == (1024, "x ...")


def test_forked_scheduler_behaves_identically() -> None:
    scene = Scene(node("a", "1"), node("b"), pod("p", requests={"cpu": "2"}), pod("q"))
    twin = fork.copy(scene.world)
    for world in (scene.world, twin):
        server: Any = world.components["apiserver-1"]
        server.put(pod("r", requests={"cpu": "1"}))
        for _ in range(30):
            world.step()
    assert list(scene.world.trace) == list(twin.trace)


def test_forks_share_no_mutable_state() -> None:
    scene = Scene(
        node("a", "2", taints=[("k", "", "PreferNoSchedule")]),
        node("b", unschedulable=True),
        pod("u", "a", {"cpu": "2"}),
        pod("p", requests={"cpu": "2"}, priority=3),
        pod("q"),
    )
    twin = fork.copy(scene.world)
    ours: Any = scene.world.components["scheduler"]
    theirs: Any = twin.components["scheduler"]
    shared = changeable(vars(ours)).keys() & changeable(vars(theirs)).keys()
    assert shared == set()


def changeable(root: Any) -> dict[int, Any]:
    """Collect the dicts, lists and objects reachable from a value, including through tuples."""
    found: dict[int, Any] = {}
    todo = [root]
    while todo:
        value = todo.pop()
        if isinstance(value, (str, int, float, type(None), type, Obj, Arr, World)):
            continue
        if isinstance(value, (tuple, frozenset)):
            todo += value
            continue
        if id(value) in found or callable(value):
            continue
        if is_atom(type(value)):
            continue
        found[id(value)] = value
        if isinstance(value, dict):
            todo += [*value.keys(), *value.values()]
        elif isinstance(value, (list, deque)):
            todo += value
        else:
            todo += [
                getattr(value, name) for name in get_slot_names(type(value)) if hasattr(value, name)
            ]
            todo += vars(value).values() if hasattr(value, "__dict__") else ()
    return found


def test_recreated_pod_is_detected_by_uid_after_a_missed_deletion() -> None:
    scene = Scene(node("a"), pod("p", requests={"cpu": "1"}))
    again = pod("p", requests={"cpu": "2"}, meta={"uid": "uid-2"})
    scene.put(again)
    assert scene.node_of("p") == "a"
    assert scene.scheduler.cache.nodes["a"].requested.cpu == 2000


def test_restarted_scheduler_rebuilds_its_state_from_lists() -> None:
    scene = Scene(node("a", "2"), pod("p", requests={"cpu": "1"}))
    scene.world.stop_component("scheduler")
    scene.put(pod("q", requests={"cpu": "2"}), pod("r", requests={"cpu": "1"}))
    scene.world.begin("scheduler")
    scene.run(1)
    assert (scene.node_of("q"), scene.node_of("r")) == (None, "a")


def test_a_finished_pod_leaves_the_watch_of_the_scheduler() -> None:
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.kubectl("run once --image=busybox --restart=Never -- sleep 1")
    c.settle()
    c.kubectl("label pod once a=b")
    c.settle()
    assert c.get("Pod", "once")["status"]["phase"] == "Succeeded"
    received = [e.detail for e in c.trace if (e.target, e.verb) == ("scheduler", "watched")]
    assert [one["type"] for one in received if one.get("name") == "once"][-1] == "DELETED"
