"""Exercises for notebook 01: reconciliation."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of, owners_of, uid_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import require


def check_survival(thing: Any, seed: int) -> str:
    """Delete every pod with app=solo three times, then power off its node, and expect recovery."""
    c = worlds.fork_cluster(checks.require_cluster(thing))
    if not worlds.list_ready_pods(c, "app=solo"):
        c.run(30)
    looked = (
        "pods labeled app=solo, one minute after deleting all of them in a copy of your cluster"
    )
    for round_ in range(3):
        pods = worlds.list_ready_pods(c, "app=solo")
        require(pods, looked if round_ else "pods labeled app=solo", "0 ready", "1 ready")
        for pod in c.list("Pod", "default", "app=solo"):
            c.delete("Pod", name_of(pod))
        c.run(60)
    pods = worlds.list_ready_pods(c, "app=solo")
    require(pods, looked, "0 ready", "1 ready")
    node = pods[0]["spec"]["nodeName"]
    c.faults.stop_node(node)
    c.run(400)
    alive = [p for p in worlds.list_ready_pods(c, "app=solo") if p["spec"]["nodeName"] != node]
    require(
        alive,
        f"pods labeled app=solo, 400 s after {node} lost power",
        "none on another node",
        "1 ready on another node",
    )
    return "The pod was replaced after each of three deletions, and again after its node failed."


def check_isolation(thing: Any, seed: int) -> str:
    """Check that the pod leaves the Service, keeps its UID and gets a replacement."""
    function = checks.require_function(thing, "c", "pod")
    for case in (seed * 2 + 1, seed * 2 + 2):
        app = worlds.name(case, "app")
        c = _build_service(app, case)
        before = worlds.make_rng(case, "pod").choice(worlds.list_ready_pods(c, f"app={app}"))
        since, name = len(c.trace), name_of(before)
        checks.call_solution(function, c, name)
        c.run(40)
        checks.require_no_shortcuts(c, since)
        _require_isolated(c, app, before)
    return (
        "In both test clusters, the pod left the Service and kept its UID, and three other pods "
        "served requests."
    )


@worlds.cache_clusters
def _build_service(app: str, seed: int) -> Cluster:
    """Build a cluster with three pods behind a Service."""
    c = worlds.build_hidden_cluster(3, seed)
    c.apply([worlds.build_deployment(app, 3), worlds.build_service(app), worlds.build_client_pod()])
    c.settle()
    return c


def _require_isolated(c: Cluster, app: str, before: Any) -> None:
    name = name_of(before)
    pod = worlds.find_object(c, "Pod", name)
    require(
        pod is not None and uid_of(pod) == uid_of(before),
        f"pod {name}",
        "it is gone" if pod is None else "a different pod with the same name",
        "the same pod, with the same UID",
    )
    require(
        checks.is_ready_and_active(pod) and _count_restarts(pod) == _count_restarts(before),
        f"pod {name}",
        "stopped, restarted or not ready",
        "still running, with no restart",
    )
    serving = worlds.list_ready_backends(c, app)
    require(
        name not in serving,
        f"the endpoints of Service {app}",
        f"{name} is among them",
        f"{name} removed from the endpoints",
    )
    require(
        len(serving) == 3, f"the endpoints of Service {app}", f"{len(serving)} ready", "3 ready"
    )
    answer = c.curl("default/client", f"http://{app}/")
    require(answer.status == 200, f"a request to {app}", answer.error or answer.status, "200")
    owned = [p for p in worlds.list_ready_pods(c, f"app={app}") if owners_of(p)]
    require(len(owned) == 3, f"pods of Deployment {app}", f"{len(owned)} ready", "3 ready")


def _count_restarts(pod: Any) -> int:
    return sum(
        one.get("restartCount", 0) for one in get(pod, "status", "containerStatuses", default=())
    )


def check_next_actor(thing: Any, seed: int) -> str:
    """Test the function on clusters that are stuck at different stages."""
    function = checks.require_function(thing, "c")
    count = checks.run_test_cases(function, build_actor_cases(seed))
    return f"In all {count} clusters, your function named the component that has to act next."


def build_actor_cases(seed: int) -> list[tuple[str, tuple[Any, ...], Any]]:
    """Build one test case for each component that can have work to do, in random order."""
    stations = (
        ("controller-manager", "controller-manager"),
        ("scheduler", "scheduler"),
        ("kubelet", "kubelet"),
        ("", "nobody"),
    )
    cases = []
    for number, (stopped, own) in enumerate(worlds.make_rng(seed, "stations").shuffled(stations)):
        case = seed * 10 + number + 1
        app = worlds.name(case, "app")
        c = _build_stalled_cluster(app, case, stopped)
        # The restricted cluster does not reveal which component is stopped.
        words = f"a hidden cluster (seed {case}) with Deployment {app}"
        cases.append((words, (checks.RestrictedCluster(c),), own))
    return cases


@worlds.cache_clusters
def _build_stalled_cluster(app: str, seed: int, stopped: str) -> Cluster:
    """Build a cluster with a new Deployment and, optionally, a stopped component."""
    c = worlds.build_hidden_cluster(2, seed)
    for one in ["kubelet/node-1", "kubelet/node-2"] if stopped == "kubelet" else [stopped]:
        if one:
            c.faults.stop(one)
    replicas = worlds.make_rng(seed, "replicas").randbelow(3) + 1
    c.apply(worlds.build_deployment(app, replicas))
    c.run(8)
    return c
