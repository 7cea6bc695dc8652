"""Node groups scale up for unschedulable pods and scale down again."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from kubelab import Cluster
from kubelab.api.objects import name_of

pytestmark = pytest.mark.slow


def pods(count: int, cpu: str, name: str = "web", **spec: Any) -> dict[str, Any]:
    """Build a Deployment whose pods each request the given amount of CPU."""
    container = {"name": "c", "image": "kubelab/http:1", "resources": {"requests": {"cpu": cpu}}}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name},
        "spec": {
            "replicas": count,
            "selector": {"matchLabels": {"app": name}},
            "template": {
                "metadata": {"labels": {"app": name}},
                "spec": {"containers": [container], **spec},
            },
        },
    }


def told(c: Cluster, *reasons: str) -> list[str]:
    """Return the distinct messages of the Events with the given reasons."""
    found = [event for event in c.list("Event") if event["reason"] in reasons]
    return list(dict.fromkeys(event["message"] for event in found))


def names(c: Cluster) -> list[str]:
    return [name_of(node) for node in c.list("Node")]


@pytest.fixture
def c() -> Cluster:
    """A cluster with one fixed four-CPU node and a group of two-CPU nodes."""
    cluster = Cluster(1, dns=False)
    cluster.add_node_group("pool", 0, 3, cpu=2, zone="zone-a")
    cluster.settle()
    return cluster


def test_nodes_are_added_for_pods_and_removed_after_ten_idle_minutes(c: Cluster) -> None:
    c.apply(pods(7, "900m"))
    c.run(15)
    assert names(c) == ["node-1"]
    said = "pod triggered scale-up: [{pool 0->2 (max: 3)}]"
    assert told(c, "TriggeredScaleUp") == [said]
    assert f"The cluster autoscaler reported: {said}." in c.diagnose("deploy/web").text()
    held = c.get("ConfigMap", "cluster-autoscaler-status", "kube-system")["data"]["status"]
    (group,) = yaml.safe_load(held)["nodeGroups"]
    assert (group["health"]["cloudProviderTarget"], group["scaleUp"]["status"]) == (2, "InProgress")
    c.settle()
    assert names(c) == ["node-1", "pool-1", "pool-2"]
    assert {pod["status"]["phase"] for pod in c.list("Pod")} == {"Running"}
    c.kubectl("scale deploy web --replicas=0")
    c.run(580, quick=True)
    assert len(names(c)) == 3
    # A node whose terminating pods did not fit elsewhere is rechecked five minutes later.
    assert c.run_until(lambda c: names(c) == ["node-1"], 400)
    assert "nodes removed by cluster autoscaler" in told(c, "ScaleDown")
    assert not [name for name in c.world.components if "pool" in name]


def test_settle_waits_only_until_new_nodes_join(c: Cluster) -> None:
    before = c.now
    c.apply(pods(5, "900m"))
    assert c.settle()
    assert {pod["status"]["phase"] for pod in c.list("Pod")} == {"Running"}
    assert 60 < (c.now - before).total_seconds() < 80


def test_underused_node_is_drained_before_removal(c: Cluster) -> None:
    c.apply(pods(5, "900m"))
    c.run(15)
    c.settle()
    (moved,) = [pod for pod in c.list("Pod") if pod["spec"]["nodeName"] == "pool-1"]
    c.apply(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": "web"},
            "spec": {"minAvailable": 2, "selector": {"matchLabels": {"app": "web"}}},
        }
    )
    # Remove a pod from the fixed node to free capacity there.
    other = next(pod for pod in c.list("Pod") if pod["spec"]["nodeName"] == "node-1")
    c.kubectl(f"annotate pod {name_of(other)} controller.kubernetes.io/pod-deletion-cost=-9")
    c.kubectl("scale deploy web --replicas=4")
    assert c.run_until(lambda c: len(c.list("Node")) == 1, 900)
    assert {
        pod["spec"]["nodeName"] for pod in c.list("Pod") if pod["status"]["phase"] == "Running"
    } == {"node-1"}
    assert "deleting pod for node scale down" in told(c, "ScaleDown")
    said = f"utilization: {{0.45 0 0 0 cpu 0.45}}, pods to reschedule: {name_of(moved)}"
    assert f"Scale-down: removing node pool-1, {said}" in told(c, "ScaleDown")


@pytest.mark.parametrize(
    ("deployment", "why"),
    [
        (
            pods(1, "3", nodeSelector={"topology.kubernetes.io/zone": "zone-a"}),
            "pod didn't trigger scale-up: 1 Insufficient cpu",
        ),
        (
            pods(1, "1", nodeSelector={"topology.kubernetes.io/zone": "zone-b"}),
            "pod didn't trigger scale-up: 1 node(s) didn't match Pod's node affinity/selector",
        ),
        (pods(30, "1900m"), "pod didn't trigger scale-up: 1 max node group size reached"),
    ],
    ids=["too large", "another zone", "the group is full"],
)
def test_event_explains_why_no_scale_up_happens(c: Cluster, deployment: Any, why: str) -> None:
    c.apply(deployment)
    c.run(30)
    assert told(c, "NotTriggerScaleUp") == [why]


def test_least_wasteful_group_is_scaled_up() -> None:
    c = Cluster(1, dns=False)
    c.add_node_group("large", 0, 3, cpu=32, memory="64Gi")
    c.add_node_group("small", 1, 3, cpu=8)
    c.add_node_group("tainted", 0, 3, cpu=6, taints=["team=a:NoSchedule"])
    c.settle()
    assert names(c) == ["node-1", "small-1"]
    c.apply(pods(2, "6"))
    c.run(15)
    assert told(c, "TriggeredScaleUp") == ["pod triggered scale-up: [{small 1->2 (max: 3)}]"]
    c.settle()
    c.kubectl("delete deploy web")
    c.run(1800, quick=True)
    assert len(names(c)) == 2


@pytest.mark.sweep
def test_unregistered_machine_is_removed_after_15_minutes(c: Cluster) -> None:
    c.apply(pods(7, "900m"))
    c.run(15)
    c.settle()
    c.faults.stop("kubelet/pool-2")
    c.kubectl("delete node pool-2")
    c.run(800, quick=True)
    assert told(c, "TriggeredScaleUp") == ["pod triggered scale-up: [{pool 0->2 (max: 3)}]"]
    c.run(300)
    assert told(c, "DeleteUnregistered") == ["Removed unregistered node pool-2"]
    assert "pool-3" in names(c)
    assert {pod["status"]["phase"] for pod in c.list("Pod")} == {"Running"}


def test_forks_scale_independently_and_deterministically(c: Cluster) -> None:
    copies = [c.fork(), c.fork()]
    for copy in copies:
        copy.apply(pods(7, "900m"))
        copy.run(120)
    assert [names(copy) for copy in copies] == [["node-1", "pool-1", "pool-2"]] * 2
    assert copies[0].trace[-1] == copies[1].trace[-1]
    outcome = c.what_if(lambda f: f.apply(pods(7, "900m")), 120)
    assert names(outcome.cluster) == ["node-1", "pool-1", "pool-2"]
    assert names(c) == ["node-1"]


def test_invalid_node_group_is_rejected() -> None:
    c = Cluster(1, dns=False)
    wrong: list[dict[str, Any]] = [
        {"name": "A b"},
        {"min_nodes": 4},
        {"max_nodes": -1},
        {"cpu": "much"},
        {"cpu": 0},
        {"taints": ["x"]},
        {"labels": {"a b": "c"}},
    ]
    for one in wrong:
        with pytest.raises(ValueError):
            c.add_node_group(**{"name": "pool", **one})
    assert "cluster-autoscaler" not in c.world.components
