"""Exercises for notebook 15: DNS."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, CheckFailedError, require
from kubelab.learn.units.setups import apply_or_refuse

# A node becomes NotReady after 50 s without heartbeats, and its endpoints then become unready.
FAILOVER_SECONDS = 75


def check_dns_failover(thing: Any, seed: int) -> str:
    """Power off each node in turn, and look up a name from clients on the other nodes."""
    c = worlds.fork_cluster(checks.require_cluster(thing))
    nodes = sorted(name_of(node) for node in c.list("Node"))
    for node in nodes:
        probe = worlds.build_client_pod(f"probe-{node}")
        c.apply({**probe, "spec": {**probe["spec"], "nodeName": node}})
    c.settle()
    for lost in nodes:
        twin = c.fork()
        twin.faults.stop_node(lost)
        twin.run(FAILOVER_SECONDS)
        for node in nodes:
            if node == lost:
                continue
            for _ in range(3):
                lookup_result = twin.dns.resolve(
                    "kubernetes.default.svc.cluster.local", pod=f"default/probe-{node}"
                )
                require(
                    lookup_result.rcode == "NOERROR",
                    f"a lookup on {node}, {FAILOVER_SECONDS} s after {lost} lost power",
                    lookup_result.reply,
                    "an IP address",
                )
    return (
        f"Each of the {len(nodes)} nodes was powered off in turn, and names still resolved on all "
        "the others."
    )


def build_with_manifest(manifest: Any, seed: int, extra: list[Any]) -> Any:
    """Apply a manifest to a new cluster. Raise `CannotGradeError` if the API server rejects it."""
    c = worlds.build_hidden_cluster(3, seed)
    apply_or_refuse(c, [*extra, *manifest])
    c.run(60)
    return c


def check_stable_names(thing: Any, seed: int) -> str:
    """Check that db-0.db to db-2.db each resolve to one pod, even after a pod is deleted."""
    c = build_with_manifest(checks.require_manifest(thing), seed + 1, [worlds.build_client_pod()])
    first = {name: _resolve_pod(c, name) for name in ("db-0.db", "db-1.db", "db-2.db")}
    require(
        len(set(first.values())) == 3,
        "db-0.db, db-1.db and db-2.db",
        f"{len(set(first.values()))} different pods",
        "3, one for each name",
    )
    c.delete("Pod", first["db-1.db"])
    c.run(60)
    again = {name: _resolve_pod(c, name) for name in first}
    require(
        again["db-0.db"] == first["db-0.db"] and len(set(again.values())) == 3,
        "the three names, a minute after db-1's pod was deleted",
        str(again),
        "db-1.db resolving to a pod again, and the other names unchanged",
    )
    return (
        "The three names resolved to three pods, and the name of a deleted pod resolved to its "
        "replacement."
    )


def _resolve_pod(c: Cluster, name: str) -> str:
    """Return the pod whose IP address a name resolves to, or raise `CheckFailedError`."""
    lookup_result = c.dns.resolve(name)
    addresses = [row.data for row in lookup_result.answers if row.type == "A"]
    pods = {
        get(pod, "status", "podIP"): name_of(pod)
        for pod in c.list("Pod", "default")
        if not pod["metadata"].get("deletionTimestamp")
    }
    if len(addresses) != 1 or addresses[0] not in pods:
        saw = f"{lookup_result.rcode}, {addresses}" if addresses else lookup_result.reply
        raise CheckFailedError(
            f"{name}, looked up by default/client", saw, "the IP address of exactly one pod"
        )
    return pods[addresses[0]]


def check_ndots(thing: Any, seed: int) -> str:
    """Check that an external name takes one query and that short names still resolve."""
    pods = [obj for obj in checks.require_manifest(thing) if obj.get("kind") == "Pod"]
    if len(pods) != 1:
        raise CannotGradeError(
            f"expected exactly one Pod, got {len(pods)}", "write one manifest of kind Pod"
        )
    pod = {**pods[0], "metadata": {"name": "asker", "namespace": "default"}}
    app, other = worlds.name(seed, "app"), worlds.name(seed, "other")
    next_door = worlds.build_service(other)
    next_door["metadata"]["namespace"] = "prod"
    space = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "prod"}}
    c = build_with_manifest([pod], seed, [space, worlds.build_service(app), next_door])
    found = worlds.find_object(c, "Pod", "asker")
    require(checks.is_ready_and_active(found), "your pod, a minute later", "not ready", "Ready")
    for name in (app, f"{other}.prod", "example.com"):
        lookup_result = c.dns.resolve(name, pod="default/asker")
        require(
            lookup_result.rcode == "NOERROR",
            f"{name}, looked up by your pod",
            lookup_result.reply,
            "an IP address",
        )
    require(
        len(lookup_result.steps) == 1,
        f"{name}, looked up by your pod",
        f"{len(lookup_result.steps)} queries",
        1,
    )
    return f"{app} and {other}.prod resolve, and example.com takes one query."


def check_queries(thing: Any, seed: int) -> str:
    """Compare the function with the queries that a pod's resolver sends for nonexistent names."""
    function = checks.require_function(thing, "name", "namespace")
    count = checks.run_test_cases(
        function,
        build_query_cases(seed),
        same=lambda a, b: isinstance(a, Iterable) and list(a) == b,
    )
    return f"For all {count} names, your function listed the same queries as the resolver."


@worlds.cache_clusters
def build_query_cases(seed: int) -> list[tuple[str, tuple[Any, ...], Any]]:
    """Build test cases in two namespaces, for names with varying numbers of dots or a trailing
    dot.
    """
    c = worlds.build_hidden_cluster(2, seed)
    spaces = ("default", worlds.name(seed, "space"))
    c.kubectl(f"create namespace {spaces[1]}")
    for space in spaces:
        c.apply({**worlds.build_client_pod(), "metadata": {"name": "client", "namespace": space}})
    c.settle()
    cases = []
    for number, dots in enumerate((0, 1, 4, 5, 6, 0, 2)):
        words = [worlds.name(seed * 10 + number + n, "word") for n in range(dots + 1)]
        name = ".".join(words) + ("." if number >= 5 else "")
        space = spaces[worlds.make_rng(seed, name).randbelow(2)]
        steps = c.dns.resolve(name, pod=f"{space}/client").steps
        expected: list[str] = []
        for step in steps:
            if step.name not in expected:
                expected.append(step.name)
        cases.append((f"{name} from namespace {space}", (name, space), expected))
    return cases
