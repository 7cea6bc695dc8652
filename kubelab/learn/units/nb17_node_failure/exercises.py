"""Exercises for notebook 17: node failures."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CannotGradeError, require

FAILOVER_SECONDS = 90
BLIP_SECONDS = 58


# 17.1


def check_failover(thing: Any, seed: int) -> str:
    """Test the Deployment in two clusters against a node failure and a brief kubelet outage."""
    objects = checks.require_manifest(thing)
    app = [one for one in objects if one.get("kind") == "Deployment"]
    if len(app) != 1:
        raise CannotGradeError(
            f"expected exactly one Deployment, got {len(app)}",
            "pass a YAML manifest with one Deployment",
        )
    replicas = int(get(app[0], "spec", "replicas", default=1))
    require(1 <= replicas <= 3, "replicas", replicas, "1 to 3")
    name = app[0]["metadata"]["name"]
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = _build_with(objects, case)
        _check_power_loss(c.fork(), name, replicas)
        _check_kubelet_outage(c, name)
    return (
        f"All replicas were ready {FAILOVER_SECONDS} s after a node lost power, and no pod "
        f"was replaced when a kubelet was down for {BLIP_SECONDS} s."
    )


def _build_with(objects: list[Any], seed: int) -> Cluster:
    c = worlds.build_hidden_cluster(4, seed, dns=False)
    c.apply(objects)
    c.settle()
    return c


def _list_pods(c: Cluster, name: str) -> list[Any]:
    """List a Deployment's pods, identified by the prefix of their names."""
    return [p for p in c.moment().list("Pod", "default") if name_of(p).startswith(f"{name}-")]


def _find_app_node(c: Cluster, name: str) -> str:
    """Return a node that runs a ready pod of the app."""
    ready_pods = [p for p in _list_pods(c, name) if checks.is_ready_and_active(p)]
    require(ready_pods, f"the pods of {name} in a new cluster", "none is ready", "all ready")
    return str(ready_pods[0]["spec"]["nodeName"])


def _check_power_loss(c: Cluster, name: str, replicas: int) -> None:
    node = _find_app_node(c, name)
    c.faults.stop_node(node)
    c.run(FAILOVER_SECONDS)
    alive = [
        p
        for p in _list_pods(c, name)
        if checks.is_ready_and_active(p) and get(p, "spec", "nodeName") != node
    ]
    require(
        len(alive) >= replicas,
        f"ready pods on other nodes, {FAILOVER_SECONDS} s after {node} lost power",
        len(alive),
        replicas,
    )


def _check_kubelet_outage(c: Cluster, name: str) -> None:
    node = _find_app_node(c, name)
    before = {p["metadata"]["uid"] for p in _list_pods(c, name)}
    c.faults.stop(f"kubelet/{node}")
    c.run(BLIP_SECONDS)
    c.faults.start(f"kubelet/{node}")
    c.run(60)
    after = {p["metadata"]["uid"] for p in _list_pods(c, name)}
    require(
        before == after,
        f"the pods, after the kubelet on {node} was down for {BLIP_SECONDS} s",
        f"{len(before - after)} replaced",
        "the same pods",
    )


# 17.2


def check_drain(thing: Any, seed: int) -> str:
    """Test the function on an app that starts slowly and has a PodDisruptionBudget."""
    function = checks.require_function(thing, "c", "node")
    c, name = _build_with_budget(seed + 1)
    node = _find_app_node(c, name)
    since = len(c.trace)
    checks.call_solution(function, c, node)
    left = [p for p in _list_pods(c, name) if get(p, "spec", "nodeName") == node]
    require(not left, f"the app's pods on {node} after your function ran", len(left), 0)
    shut = get(c.moment().get("Node", node), "spec", "unschedulable", default=False)
    require(shut, f"{node}", "schedulable", "cordoned")
    checks.require_no_shortcuts(c, since)
    least = _min_ready_pods(c, name, since)
    require(
        least >= 2, "the lowest number of ready pods", least, "at least 2, as the budget requires"
    )
    return f"{node} is empty, and at least {least} of 3 pods were ready at all times."


@worlds.cache_clusters
def _build_with_budget(seed: int) -> tuple[Cluster, str]:
    name = worlds.name(seed, "budget")
    probe = {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 1}
    app = worlds.build_deployment(name, 3, env={"START_DELAY": "15"}, readinessProbe=probe)
    budget = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": name},
        "spec": {"minAvailable": 2, "selector": {"matchLabels": {"app": name}}},
    }
    c = worlds.build_hidden_cluster(2, seed, dns=False)
    c.apply([app, budget])
    c.settle()
    return c, name


def _min_ready_pods(c: Cluster, name: str, since: int) -> int:
    """Return the lowest number of ready pods after any pod write since an event."""
    counts = []
    for event in traces.list_etcd_writes(c, since, "/registry/pods/default/"):
        pods = c.at(event=event.id).list("Pod", "default", f"app={name}")
        counts.append(sum(map(checks.is_ready_and_active, pods)))
    return min(counts, default=0)


# 17.3


def check_rescue(thing: Any, seed: int) -> str:
    """Test the function on a machine that is off and on one that is only unreachable."""
    function = checks.require_function(thing, "c", "pod", "off")
    dead, node = _build_powered_off(seed + 1)
    checks.call_solution(function, dead, "db-0", True)
    dead.run(120)
    pod = worlds.find_object(dead, "Pod", "db-0")
    where = get(pod or {}, "spec", "nodeName", default="nowhere")
    require(
        pod is not None and checks.is_ready_and_active(pod) and where != node,
        "db-0, two minutes after your function ran for a machine that is off",
        f"on {where}, not ready",
        f"ready, on a node other than {node}",
    )
    cut = _build_unreachable(seed + 2)
    checks.call_solution(function, cut, "db-0", False)
    cut.run(120)
    twice = _count_running(cut)
    require(
        twice == 1,
        "running containers of db-0, when its machine is only unreachable",
        twice,
        "1, because two containers must never share a name and a disk",
    )
    cut.faults.heal()
    cut.run(120)
    pod = worlds.find_object(cut, "Pod", "db-0")
    require(
        pod is not None and checks.is_ready_and_active(pod) and _count_running(cut) == 1,
        "db-0, after the partition healed",
        "not ready",
        "ready, with exactly one container running",
    )
    return (
        "The pod on the powered-off machine was replaced, and the pod on the unreachable machine "
        "never ran twice."
    )


@worlds.cache_clusters
def _build_powered_off(seed: int) -> tuple[Cluster, str]:
    """Return a cluster whose database node has been off for several minutes, and the node's
    name.
    """
    c = _build_database(seed)
    node = _get_database_node(c)
    c.faults.stop_node(node)
    c.run(400)
    return c, node


@worlds.cache_clusters
def _build_unreachable(seed: int) -> Cluster:
    """Build a cluster whose database node has been unreachable for several minutes."""
    c = _build_database(seed)
    c.faults.partition([f"kubelet/{_get_database_node(c)}"], ["apiserver-1"])
    c.run(400)
    return c


def _build_database(seed: int) -> Cluster:
    spec = {"containers": [worlds.build_container()], "terminationGracePeriodSeconds": 1}
    body = {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "db"},
        "spec": {
            "replicas": 1,
            "serviceName": "db",
            "selector": {"matchLabels": {"app": "db"}},
            "template": {"metadata": {"labels": {"app": "db"}}, "spec": spec},
        },
    }
    c = worlds.build_hidden_cluster(3, seed, dns=False)
    c.apply(body)
    c.settle()
    return c


def _get_database_node(c: Cluster) -> str:
    return str(worlds.find_object(c, "Pod", "db-0")["spec"]["nodeName"])


def _count_running(c: Cluster) -> int:
    """Count the running containers of db-0 on all machines, according to their runtimes."""
    count = 0
    for name, part in c.world.components.items():
        if name.startswith("runtime/") and (part.orphaned or not part.stopped):
            boxes = part.containers.values()
            count += sum(box.running and box.sandbox.config.name == "db-0" for box in boxes)
    return count
