"""Preemption: the choice of victims and node, the messages, and what happens afterward."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, freeze, get
from tests.control_plane.scheduler.lab import HOSTNAME, Scene, changed, node, pod

TAIL = "no new claims to deallocate, preemption: 0/{n} nodes are available: "


def pdb(name: str, allowed: int, **labels: str) -> Obj:
    return freeze(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"selector": {"matchLabels": labels}},
            "status": {"disruptionsAllowed": allowed},
        }
    )


class TestPreemption:
    def run(self, *objects: Obj, cpu: str = "2") -> Any:
        """Return the first decision for a pod of priority 10 with the given CPU request."""
        self.scene = Scene(*objects, pod("p", requests={"cpu": cpu}, priority=10))
        decisions = self.scene.scheduler.decisions["default/p"]
        return decisions[0]

    def test_victims_are_marked_and_deleted_before_the_pod_is_bound(self) -> None:
        decision = self.run(node("a", "2"), pod("u", "a", {"cpu": "2"}))
        assert decision.victims == ("default/u",)
        assert decision.nominated_node == "a"
        assert decision.message == (
            "0/1 nodes are available: 1 Insufficient cpu."
            " preemption: found a potential placement for pod on node a, preempting 1 victims"
        )
        victim = self.scene.get("default/u")
        (mark,) = [c for c in victim["status"]["conditions"] if c["type"] == "DisruptionTarget"]
        assert mark["reason"] == "PreemptionByScheduler"
        assert mark["message"] == (
            "default-scheduler: preempting to accommodate a higher priority pod"
        )
        assert get(self.scene.get("default/p"), "status", "nominatedNodeName") == "a"
        assert ("u", "Preempted", "Preempted by pod uid-p on node a") in self.scene.events()
        self.scene.run(10)
        assert self.scene.node_of("p") == "a"
        assert self.scene.scheduler.is_idle()

    def test_pods_of_equal_priority_are_not_preempted(self) -> None:
        decision = self.run(node("a", "2"), pod("u", "a", {"cpu": "2"}, priority=10))
        assert decision.victims == ()
        assert decision.message.endswith("1 No preemption victims found for incoming pod.")

    def test_victims_are_reprieved_in_priority_order(self) -> None:
        decision = self.run(
            node("a", "4"),
            pod("u1", "a", {"cpu": "2"}, priority=1),
            pod("u2", "a", {"cpu": "1"}, priority=2),
            pod("u3", "a", {"cpu": "1"}, priority=3),
        )
        assert decision.victims == ("default/u1",)

    def test_prefers_the_node_without_budget_violations(self) -> None:
        decision = self.run(
            node("a", "2"),
            node("b", "2"),
            pdb("guard", 0, app="x"),
            pod("u1", "a", {"cpu": "2"}, labels={"app": "x"}),
            pod("u2", "b", {"cpu": "2"}, priority=5),
        )
        assert decision.nominated_node == "b"

    def test_prefers_the_node_with_the_lowest_priority_victims(self) -> None:
        decision = self.run(
            node("a", "2"),
            node("b", "2"),
            pod("u1", "a", {"cpu": "2"}, priority=5),
            pod("u2", "b", {"cpu": "2"}, priority=4),
        )
        assert (decision.nominated_node, decision.victims) == ("b", ("default/u2",))

    def test_prefers_the_smallest_sum_of_victim_priorities(self) -> None:
        decision = self.run(
            node("a", "2"),
            node("b", "2"),
            pod("u1", "a", {"cpu": "1"}, priority=5),
            pod("u2", "a", {"cpu": "1"}, priority=4),
            pod("u3", "b", {"cpu": "1"}, priority=5),
            pod("u4", "b", {"cpu": "1"}, priority=1),
        )
        assert decision.nominated_node == "b"

    def test_ties_go_to_the_most_recently_started_victims(self) -> None:
        def started(name: str, on: str, when: str) -> Obj:
            status = {"phase": "Running", "startTime": when}
            return pod(name, on, {"cpu": "2"}, status=status)

        decision = self.run(
            node("a", "2"),
            node("b", "2"),
            started("old", "a", "2025-01-01T00:00:00Z"),
            started("young", "b", "2025-06-01T00:00:00Z"),
        )
        assert decision.victims == ("default/young",)

    def test_message_counts_unhelpful_nodes_and_nodes_without_victims(self) -> None:
        decision = self.run(
            node("a", "2"),
            node("b", "2"),
            node("c", "2", unschedulable=True),
            node("d", "4"),
            pod("u1", "a", {"cpu": "1"}, priority=10),
            pod("u2", "b", {"cpu": "1"}, priority=10),
            pod("u3", "d", {"cpu": "3"}, priority=10),
            pod("u4", "d", {"cpu": "500m"}),
        )
        assert decision.message == (
            "0/4 nodes are available: 1 node(s) were unschedulable, 3 Insufficient cpu. "
            + TAIL.format(n=4)
            + "1 Insufficient cpu, 1 Preemption is not helpful for scheduling, "
            "2 No preemption victims found for incoming pod."
        )

    def test_pod_does_not_preempt_again_while_its_victims_terminate(self) -> None:
        self.run(node("a", "2"), pod("u", "a", {"cpu": "2"}))
        other = node("z", "1", taints=[("k", "", "NoSchedule")])
        self.scene.put(other)
        bigger = changed(other, ("status", "allocatable", "cpu"), "2")
        self.scene.put(bigger)
        decision = self.scene.scheduler.explain("default/p")
        assert decision is not None
        assert decision.message.endswith(
            "preemption: not eligible due to a terminating pod on the nominated node."
        )
        assert get(self.scene.get("default/p"), "status", "nominatedNodeName") == "a"

    def test_nominated_pod_reserves_its_node_against_lower_priorities(self) -> None:
        self.run(node("a", "2"), pod("u", "a", {"cpu": "2"}))
        self.scene.put(pod("q", requests={"cpu": "1"}, priority=3), seconds=20)
        assert self.scene.node_of("p") == "a"
        assert self.scene.node_of("q") is None

    def test_terminating_victim_is_not_deleted_again(self) -> None:
        gone = {"deletionTimestamp": "2025-01-01T00:00:00Z"}
        leaving = pod("u", "a", {"cpu": "2"}, meta=gone)
        decision = self.run(node("a", "2"), leaving)
        assert decision.victims == ("default/u",)
        self.scene.run(1)
        assert self.scene.scheduler.is_idle()
        assert not [event for event in self.scene.events() if event[1] == "Preempted"]
        assert not [one for one in self.scene.server.asked if one.method == "DELETE"]
        self.scene.remove("pods", "default/u", seconds=2)
        assert self.scene.node_of("p") == "a"


def test_pods_nominated_to_each_others_nodes_do_not_deadlock() -> None:
    scene = Scene(
        node("a", "1"),
        node("b", "1"),
        pod(
            "p",
            requests={"cpu": "1"},
            nodeSelector={HOSTNAME: "a"},
            status={"phase": "Pending", "nominatedNodeName": "b"},
        ),
        pod(
            "q",
            requests={"cpu": "1"},
            nodeSelector={HOSTNAME: "b"},
            status={"phase": "Pending", "nominatedNodeName": "a"},
        ),
        pod("other"),
    )
    scene.run(5)
    assert scene.node_of("other") is not None
    assert (scene.node_of("p"), scene.node_of("q")) == ("a", "b")


def test_nomination_to_a_missing_node_does_not_block_scheduling() -> None:
    status = {"phase": "Pending", "nominatedNodeName": "nowhere"}
    scene = Scene(node("a", "1"), pod("p", requests={"cpu": "1"}, status=status))
    assert scene.node_of("p") == "a"
