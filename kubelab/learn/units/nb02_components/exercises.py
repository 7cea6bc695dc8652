"""Exercises for notebook 02: what each component is needed for."""

from __future__ import annotations

from typing import Any

from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import require
from kubelab.learn.units.board import is_writable

COMPONENTS = (
    "apiserver-1",
    "etcd-1",
    "controller-manager",
    "scheduler",
    "kubelet/node-2",
    "kube-proxy/node-1",
)


def check_culprit(thing: Any, seed: int) -> str:
    """Test the function on six clusters in random order, each with a different component
    stopped.
    """
    function = checks.require_function(thing, "c")
    parts = worlds.make_rng(seed, "culprit").shuffled(COMPONENTS)
    count = checks.run_test_cases(
        function, (build_stop_case(seed, n, part) for n, part in enumerate(parts))
    )
    return f"In all {count} clusters, your function named the stopped component."


def build_stop_case(seed: int, number: int, part: str) -> tuple[str, tuple[Any, ...], Any]:
    """Build a test case from a restricted cluster and the name of its stopped component."""
    case = seed * 10 + number + 1
    return (
        f"a hidden cluster (seed {case})",
        (checks.RestrictedCluster(_build_with_stopped(case, part)),),
        part,
    )


@worlds.cache_clusters
def _build_with_stopped(seed: int, part: str) -> Cluster:
    """Build a two-node cluster with a client on each node and one component stopped for a
    minute.
    """
    c = worlds.build_hidden_cluster(2, seed)
    clients = [{**worlds.build_client_pod(f"client-{n}")} for n in (1, 2)]
    for n, one in enumerate(clients, 1):
        one["spec"] = {**one["spec"], "nodeName": f"node-{n}"}
    c.apply([worlds.build_deployment("web", 2), worlds.build_service("web"), *clients])
    c.settle()
    c.faults.stop(part)
    c.run(60)
    return c


def check_redundancy(thing: Any, seed: int) -> str:
    """Stop each control plane component in turn and try a write."""
    c = checks.require_cluster(thing)
    parts = [
        name
        for name in c.world.components
        if name.startswith(("etcd-", "apiserver-")) or name in ("scheduler", "controller-manager")
    ]
    later = worlds.fork_cluster(c)
    later.run(5)
    for part in parts:
        twin = later.fork()
        twin.faults.stop(part)
        twin.run(15)
        require(
            is_writable(twin),
            f"a write with {part} stopped, in a copy of your cluster",
            "the write failed",
            "a successful write",
        )
    return (
        f"Each of the {len(parts)} components was stopped in turn, and a write succeeded every "
        "time."
    )
