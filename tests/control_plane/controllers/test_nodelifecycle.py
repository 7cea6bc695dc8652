"""Node lifecycle and taint eviction, from the last heartbeat to the deletion of the pods."""

from __future__ import annotations

import pytest

from kubelab.api.objects import Obj, freeze, get
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import (
    FULL,
    NORMAL,
    PARTIAL,
    compute_zone_state,
)
from kubelab.control_plane.controllers.nodelifecycle.node_lifecycle_controller import (
    NodeLifecycleController,
)
from kubelab.control_plane.controllers.nodelifecycle.taint_eviction import (
    TaintEvictionController,
    get_min_toleration_seconds,
)
from tests.control_plane.controllers.stub import Scene

CONDITIONS = ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready")
DEFAULT_TOLERATIONS = [
    {
        "key": f"node.kubernetes.io/{word}",
        "operator": "Exists",
        "effect": "NoExecute",
        "tolerationSeconds": 300,
    }
    for word in ("not-ready", "unreachable")
]


class Nodes(Scene):
    """A scene with nodes that send heartbeats."""

    def __init__(self, count: int = 3) -> None:
        super().__init__(NodeLifecycleController, TaintEvictionController)
        self.names = [f"node-{number}" for number in range(1, count + 1)]
        self.beating = dict.fromkeys(self.names)
        for name in self.names:
            conditions = [
                {
                    "type": type_,
                    "status": "True" if type_ == "Ready" else "False",
                    "reason": "x",
                    "lastHeartbeatTime": self.server.timestamp,
                }
                for type_ in CONDITIONS
            ]
            self.make(
                {
                    "apiVersion": "v1",
                    "kind": "Node",
                    "metadata": {"name": name},
                    "spec": {},
                    "status": {"conditions": conditions},
                }
            )
            self.make(
                {
                    "apiVersion": "coordination.k8s.io/v1",
                    "kind": "Lease",
                    "metadata": {"name": name, "namespace": "kube-node-lease"},
                    "spec": {},
                }
            )
        self.time = 0

    def live(self, seconds: int) -> None:
        """Advance the time, sending heartbeats every ten seconds."""
        for _ in range(seconds):
            if self.time % 10 == 0:
                for name in self.beating:
                    path = ("spec", "renewTime")
                    self.change("leases", f"kube-node-lease/{name}", path, str(self.time))
            self.run(1)
            self.time += 1

    def pod(self, name: str, node: str, tolerations: list[dict[str, object]] | None = None) -> None:
        self.make(
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"name": name},
                "spec": {"containers": [], "tolerations": tolerations or []},
            }
        )
        self.ready(f"default/{name}", node=node)

    def status(self, node: str) -> dict[str, tuple[str, str]]:
        return {
            item["type"]: (item["status"], item["reason"])
            for item in self.get("nodes", node)["status"]["conditions"]
        }

    def taints(self, node: str) -> list[str]:
        taints = get(self.get("nodes", node), "spec", "taints", default=())
        return [f"{item['key'].partition('/')[2]}:{item['effect']}" for item in taints]


@pytest.fixture
def nodes() -> Nodes:
    return Nodes()


def test_a_node_with_heartbeats_stays_ready(nodes: Nodes) -> None:
    nodes.live(60)
    before = len([r for r in nodes.server.asked if r.method in ("PUT", "PATCH")])
    nodes.live(540)
    assert len([r for r in nodes.server.asked if r.method in ("PUT", "PATCH")]) == before
    assert nodes.status("node-1")["Ready"] == ("True", "x")


def test_each_node_gets_one_registration_event(nodes: Nodes) -> None:
    nodes.live(20)
    assert nodes.events("node-1") == [
        "RegisteredNode Node node-1 event: Registered Node node-1 in Controller"
    ]


def test_a_silent_node_is_unknown_within_forty_to_fifty_five_seconds(nodes: Nodes) -> None:
    """All four node conditions become Unknown, followed by the Event and the pods' condition."""
    nodes.pod("web", "node-2", DEFAULT_TOLERATIONS)
    nodes.live(30)
    del nodes.beating["node-2"]
    nodes.live(39)
    assert nodes.status("node-2")["Ready"][0] == "True"
    nodes.live(20)
    unknown = ("Unknown", "NodeStatusUnknown")
    assert nodes.status("node-2") == dict.fromkeys(CONDITIONS, unknown)
    messages = {item["message"] for item in nodes.get("nodes", "node-2")["status"]["conditions"]}
    assert messages == {"Kubelet stopped posting node status."}
    assert "NodeNotReady Node node-2 status is now: NodeNotReady" in nodes.events("node-2")
    assert "NodeNotReady Node is not ready" in nodes.events("web")
    (ready,) = nodes.get("pods", "default/web")["status"]["conditions"]
    assert ready["status"] == "False"
    assert nodes.status("node-1")["Ready"][0] == "True"


def test_unreachable_node_is_tainted_and_its_pods_evicted_after_300_seconds(nodes: Nodes) -> None:
    nodes.pod("web", "node-2", DEFAULT_TOLERATIONS)
    nodes.pod("rude", "node-2")
    nodes.pod("daemon", "node-2", [{"operator": "Exists"}])
    nodes.live(30)
    del nodes.beating["node-2"]
    nodes.live(65)
    assert nodes.taints("node-2") == ["unreachable:NoSchedule", "unreachable:NoExecute"]
    doomed = {name for name in ("web", "rude", "daemon") if is_doomed(nodes, name)}
    assert doomed == {"rude"}
    nodes.live(275)
    assert not is_doomed(nodes, "web")
    nodes.live(25)
    assert is_doomed(nodes, "web")
    assert not is_doomed(nodes, "daemon")
    condition = nodes.get("pods", "default/web")["status"]["conditions"][-1]
    assert (condition["reason"], condition["message"]) == (
        "DeletionByTaintManager",
        "Taint manager: deleting due to NoExecute taint",
    )
    assert nodes.events("web")[-1] == "TaintManagerEviction Marking for deletion Pod default/web"


def is_doomed(nodes: Nodes, name: str) -> bool:
    return bool(nodes.get("pods", f"default/{name}")["metadata"].get("deletionTimestamp"))


def recover(nodes: Nodes, name: str) -> None:
    """Post the node status, as a kubelet does when it recovers."""
    nodes.beating[name] = None
    conditions = nodes.get("nodes", name)["status"]["conditions"]
    for index, item in enumerate(conditions):
        status = "True" if item["type"] == "Ready" else "False"
        new: Obj = freeze({**item, "status": status, "lastHeartbeatTime": nodes.server.timestamp})
        nodes.change("nodes", name, ("status", "conditions", index), new)


def test_a_node_that_returns_in_time_keeps_its_pods(nodes: Nodes) -> None:
    nodes.pod("web", "node-2", DEFAULT_TOLERATIONS)
    nodes.live(30)
    del nodes.beating["node-2"]
    nodes.live(100)
    recover(nodes, "node-2")
    nodes.live(400)
    assert nodes.taints("node-2") == []
    assert not is_doomed(nodes, "web")
    assert "TaintManagerEviction Cancelling deletion of Pod default/web" in nodes.events("web")


def test_cordon_adds_the_unschedulable_taint(nodes: Nodes) -> None:
    nodes.live(5)
    nodes.change("nodes", "node-1", ("spec", "unschedulable"), True)
    nodes.live(2)
    assert nodes.taints("node-1") == ["unschedulable:NoSchedule"]
    nodes.change("nodes", "node-1", ("spec", "unschedulable"), False)
    nodes.live(2)
    assert nodes.taints("node-1") == []


def test_other_taints_are_preserved(nodes: Nodes) -> None:
    mine = {"key": "dedicated", "value": "gpu", "effect": "NoExecute"}
    nodes.change("nodes", "node-1", ("spec", "taints"), [mine])
    nodes.change("nodes", "node-1", ("spec", "unschedulable"), True)
    nodes.live(2)
    assert nodes.taints("node-1")[0] == ":NoExecute"
    assert nodes.get("nodes", "node-1")["spec"]["taints"][0] == mine


def test_no_pods_are_evicted_when_all_nodes_are_unreachable(nodes: Nodes) -> None:
    nodes.pod("rude", "node-2")
    nodes.live(30)
    nodes.beating = {}
    nodes.live(400)
    for name in nodes.names:
        assert nodes.status(name)["Ready"][0] == "Unknown"
        assert nodes.taints(name) == ["unreachable:NoSchedule"]
    assert not is_doomed(nodes, "rude")


def test_eviction_is_limited_to_one_node_per_ten_seconds() -> None:
    nodes = Nodes(5)
    nodes.live(30)
    del nodes.beating["node-1"]
    del nodes.beating["node-2"]
    first = second = 0
    for moment in range(120):
        nodes.live(1)
        driven = [n for n in nodes.names if "unreachable:NoExecute" in nodes.taints(n)]
        first = first or (moment if len(driven) == 1 else 0)
        second = second or (moment if len(driven) == 2 else 0)
    assert second - first == 10


def test_zone_state_depends_on_the_share_of_unhealthy_nodes() -> None:
    def zone(good: int, bad: int) -> str:
        statuses = ["True"] * good + ["Unknown"] * bad
        made = [{"status": {"conditions": [{"type": "Ready", "status": s}]}} for s in statuses]
        return compute_zone_state(freeze(made))

    assert zone(0, 1) == zone(0, 3) == FULL
    assert zone(1, 2) == zone(3, 3) == NORMAL
    assert zone(2, 3) == PARTIAL


def test_shortest_toleration_wins() -> None:
    taints = freeze([{"key": "a", "effect": "NoExecute"}, {"key": "b", "effect": "NoExecute"}])

    def pod(*tolerations: dict[str, object]) -> Obj:
        return freeze({"spec": {"tolerations": list(tolerations)}})  # type: ignore[no-any-return]

    both = pod(
        {"key": "a", "operator": "Exists", "tolerationSeconds": 30},
        {"key": "b", "operator": "Exists", "tolerationSeconds": 20},
    )
    assert get_min_toleration_seconds(taints, both) == 20
    assert get_min_toleration_seconds(taints, pod({"operator": "Exists"})) is None
    assert get_min_toleration_seconds(taints, pod({"key": "a", "operator": "Exists"})) == 0
