"""Scheduling one pod in a complete cluster with given nodes and manually bound pods."""

from __future__ import annotations

from typing import Any

import pytest

from tests.control_plane.scheduler.whole import (
    HOSTNAME,
    TAIL,
    ZONE,
    cluster,
    condition,
    decide,
    events,
    node,
    pod,
    score,
)

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def test_first_decision_sees_node_labels_taints_and_capacity() -> None:
    nodes = [
        node("a", taints=[("k", "v", "PreferNoSchedule")]),
        node("b", unschedulable=True),
        node("c", taints=[("x", "", "NoExecute")]),
        node("d", "2", "2Gi", labels={"disk": "ssd"}),
        node("e", "50m"),
    ]
    made = cluster(nodes)
    found = decide(made, pod("p", requests={"cpu": "100m"})).to_dict()
    last = {name: list(plugins.items())[-1] for name, plugins in found["filters"].items()}
    assert last == {
        "a": ("NodeResourcesFit", []),
        "b": ("NodeUnschedulable", ["node(s) were unschedulable"]),
        "c": ("TaintToleration", ["node(s) had untolerated taint(s)"]),
        "d": ("NodeResourcesFit", []),
        "e": ("NodeResourcesFit", ["Insufficient cpu"]),
    }
    assert found["node"] == "d"
    assert found["scores"]["a"]["TaintToleration"] == {
        "raw": 1,
        "normalized": 0,
        "weight": 3,
        "weighted": 0,
    }


FAILURES: list[tuple[Any, str]] = [
    (
        {"requests": {"cpu": "3"}},
        "0/3 nodes are available: 2 Insufficient cpu, 1 node(s) were unschedulable."
        + TAIL
        + "0/3 nodes are available: 3 Preemption is not helpful for scheduling.",
    ),
    (
        {"requests": {"cpu": "1500m"}},
        "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu."
        + TAIL
        + "0/3 nodes are available: 1 Preemption is not helpful for scheduling, "
        "2 No preemption victims found for incoming pod.",
    ),
    (
        {"nodeSelector": {"disk": "ssd"}},
        "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match Pod's "
        "node affinity/selector."
        + TAIL
        + "0/3 nodes are available: 3 Preemption is not helpful for scheduling.",
    ),
    (
        {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "x"}}]},
        '0/3 nodes are available: persistentvolumeclaim "x" not found. not found',
    ),
    (
        {"requests": {"cpu": "1500m"}, "preemptionPolicy": "Never"},
        "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu."
        + TAIL
        + "not eligible due to preemptionPolicy=Never.",
    ),
]


@pytest.mark.parametrize(("spec", "message"), FAILURES)
def test_decision_condition_and_event_have_the_same_message(spec: Any, message: str) -> None:
    spec = dict(spec)
    if spec.get("preemptionPolicy"):
        never = {"preemptionPolicy": "Never", "value": 5, "metadata": {"name": "never"}}
        head = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
        classes = [{**head, **never}]
        spec["priorityClassName"] = "never"
        del spec["preemptionPolicy"]
    else:
        classes = []
    nodes = [node("a", "2"), node("b", "2"), node("c", "2", unschedulable=True)]
    bound = [pod(f"on-{name}", name, {"cpu": "1"}) for name in "ab"]
    made = cluster(nodes, *classes, *bound)
    found = decide(made, pod("p", **spec))
    made.settle()
    first, _, rest = found.message.partition(": ")
    assert (first, sorted(rest)) == (message.partition(": ")[0], sorted(message.partition(": ")[2]))
    assert condition(made, "p")["message"] == found.message
    assert condition(made, "p")["reason"] == "Unschedulable"
    assert events(made, "p") == [("FailedScheduling", found.message)]


def test_least_allocated_score() -> None:
    """A pod of 600m and 700Mi scores 53 on a node of 4 CPUs and 8Gi with 1250m and 3Gi in use."""
    made = cluster([node("a"), node("b")], pod("w", "a", {"cpu": "1250m", "memory": "3Gi"}))
    found = decide(made, pod("p", requests={"cpu": "600m", "memory": "700Mi"}))
    assert score(found, "NodeResourcesFit")["a"] == 53


def test_balanced_allocation_score() -> None:
    """Going from 25% CPU and 75% memory to 62.5% and 81.25% scores 82.

    The empty node goes to 37.5% and 6.25%, which scores 50 + 34 // 2.
    """
    made = cluster(
        [node("a", "4", "8Gi"), node("b", "4", "8Gi")],
        pod("w", "a", {"cpu": "1", "memory": "6Gi"}),
    )
    found = decide(made, pod("p", requests={"cpu": "1500m", "memory": "512Mi"}))
    assert score(found, "NodeResourcesBalancedAllocation") == {"a": 82, "b": 67}


def test_best_effort_pod_gets_default_requests_and_no_balance_score() -> None:
    """Each container without requests counts as 100m and 200Mi."""
    made = cluster([node("a", "2", "2Gi"), node("b", "2", "2Gi")])
    manifest = pod("p")
    manifest["spec"]["containers"].append({"name": "d", "image": "registry.k8s.io/pause:3.10"})
    found = decide(made, manifest)
    assert score(found, "NodeResourcesFit") == {"a": 85, "b": 85}
    assert "NodeResourcesBalancedAllocation" not in found.to_dict()["scores"]["a"]


def test_image_locality_score() -> None:
    """A 600 MB image on 2 of 5 nodes scores 21. The tag is part of the image name."""
    image = ("example.com/big:1", 600_000_000)
    nodes = [node(name, images=[image] if name in "ab" else ()) for name in "abcde"]
    made = cluster(nodes)
    found = decide(made, pod("p", image="example.com/big:1"))
    assert score(found, "ImageLocality") == {"a": 21, "b": 21, "c": 0, "d": 0, "e": 0}


def test_preferred_node_affinity_scores_are_normalized() -> None:
    """Weights 7, 4 and 1 become 100, 57 and 14."""
    nodes = [node(str(n), labels={"rank": str(n)}) for n in (7, 4, 1)]
    preferred = [
        {
            "weight": n,
            "preference": {
                "matchExpressions": [{"key": "rank", "operator": "In", "values": [str(n)]}]
            },
        }
        for n in (7, 4, 1)
    ]
    made = cluster(nodes)
    found = decide(made, pod("p", affinity={"nodeAffinity": {PREFERRED: preferred}}))
    assert score(found, "NodeAffinity") == {"7": 100, "4": 57, "1": 14}


def test_pod_that_names_its_node_is_only_checked_against_that_node() -> None:
    field = {"key": "metadata.name", "operator": "In", "values": ["b"]}
    affinity = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchFields": [field]}]}}}
    made = cluster([node("a"), node("b", "1"), node("c")])
    found = decide(made, pod("p", requests={"cpu": "2"}, affinity=affinity))
    assert list(found.to_dict()["filters"]) == ["b"]
    assert found.message.startswith(
        "0/3 nodes are available: 1 Insufficient cpu, "
        "2 node(s) didn't satisfy plugin(s) [NodeAffinity]."
    )


def spread(skew: int, key: str, when: str) -> Any:
    """Build a topology spread constraint for pods labeled app=web."""
    return {
        "maxSkew": skew,
        "topologyKey": key,
        "whenUnsatisfiable": when,
        "labelSelector": {"matchLabels": {"app": "web"}},
    }


def test_hard_spread_rejects_skewed_zones_and_nodes_without_the_key() -> None:
    nodes = [node("a", labels={ZONE: "x"}), node("b", labels={ZONE: "y"}), node("c")]
    web = {"app": "web"}
    made = cluster(nodes, pod("w1", "a", labels=web), pod("w2", "a", labels=web))
    constraint = spread(1, ZONE, "DoNotSchedule")
    found = decide(made, pod("p", labels=web, topologySpreadConstraints=[constraint]))
    words = "node(s) didn't match pod topology spread constraints"
    filters = found.to_dict()["filters"]
    assert found.node == "b"
    assert filters["a"]["PodTopologySpread"] == [words]
    assert filters["c"]["PodTopologySpread"] == [words + " (missing required label)"]


def test_soft_spread_scores_by_hostname() -> None:
    """Nodes with 2, 1 and 0 pods have raw scores of 3, 2 and 0, normalized to 0, 33 and 100."""
    web = {"app": "web"}
    bound = [pod(f"w{i}", on, labels=web) for i, on in enumerate("aab")]
    made = cluster([node("a"), node("b"), node("c")], *bound)
    constraint = spread(1, HOSTNAME, "ScheduleAnyway")
    found = decide(made, pod("p", labels=web, topologySpreadConstraints=[constraint]))
    assert score(found, "PodTopologySpread", raw=True) == {"a": 3, "b": 2, "c": 0}
    assert score(found, "PodTopologySpread") == {"a": 0, "b": 33, "c": 100}


def test_service_pods_are_spread_by_default() -> None:
    """The default constraints give raw scores of 13, 12 and 9, normalized to 69, 76 and 100."""
    web = {"app": "web"}
    zones = {"a1": "a", "a2": "a", "b1": "b"}
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "web"},
        "spec": {"selector": web, "ports": [{"port": 80}]},
    }
    bound = [pod(f"w{i}", on, labels=web) for i, on in enumerate(("a1", "a1", "a2", "b1"))]
    made = cluster([node(n, labels={ZONE: z}) for n, z in zones.items()], service, *bound)
    found = decide(made, pod("p", labels=web))
    assert score(found, "PodTopologySpread", raw=True) == {"a1": 13, "a2": 12, "b1": 9}
    assert score(found, "PodTopologySpread") == {"a1": 69, "a2": 76, "b1": 100}


def test_pod_created_with_the_cluster_finds_ready_nodes() -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "n"}}
    made = cluster([node("a")], namespace, pod("p"))
    made.settle()
    assert [found.node for found in made.scheduler.decisions("default/p")] == ["a"]
