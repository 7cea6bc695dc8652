"""Exercises for notebook 19: NetworkPolicies, quotas and RBAC."""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, require
from kubelab.learn.units import setups

HELPER = "system:serviceaccount:shop:helper"
SHOP = "/api/v1/namespaces/shop"
APPS = "/apis/apps/v1/namespaces/shop/deployments"


def make_namespace(name: str) -> dict[str, Any]:
    """Return the manifest of a namespace."""
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


def set_namespace(namespace: str, objects: list[Any]) -> list[dict[str, Any]]:
    """Return copies of objects with their namespace set."""
    return [{**obj, "metadata": {**obj["metadata"], "namespace": namespace}} for obj in objects]


def require_kinds(thing: Any, kinds: tuple[str, ...]) -> list[dict[str, Any]]:
    """Return the learner's objects if they are all of these kinds, or raise `CannotGradeError`."""
    objects = checks.require_manifest(thing)
    strange = sorted({str(obj.get("kind")) for obj in objects} - set(kinds))
    if strange or not objects:
        got = ", ".join(strange) or "nothing"
        raise CannotGradeError(
            f"expected {' and '.join(kinds)}, got {got}", "include only the expected kinds"
        )
    return objects


def apply_or_refuse(c: Cluster, objects: list[Any], namespace: str) -> None:
    """Apply objects to a namespace. Raise `CannotGradeError` if the API server rejects them."""
    setups.apply_or_refuse(c, set_namespace(namespace, objects))


# 19.1


def check_network_policy(thing: Any, seed: int) -> str:
    """Apply the policies in hidden clusters, and test both allowed and forbidden connections."""
    objects = require_kinds(thing, ("NetworkPolicy",))
    count = 0
    for case in (seed * 2 + 1, seed * 2 + 2):
        c, other = _build_namespaces(case)
        apply_or_refuse(c, objects, "shop")
        c.run(5)
        for source, goal, port, wanted in _list_connections(other):
            address = get(worlds.find_object(c, "Pod", goal, "shop"), "status", "podIP")
            heard = c.connect(source, address, port).error
            require(
                wanted != bool(heard),
                f"a connection from {source} (app={_get_app_label(c, source)}) to {goal} on port "
                f"{port}",
                "refused or dropped" if heard else "connected",
                "connected" if wanted else "no connection",
            )
            count += 1
        names = c.dns.resolve("db", pod="shop/api").rcode
        require(names == "NOERROR", "a lookup of the name db from api", names, "an IP address")
    return f"Of {count} test connections, exactly the allowed ones succeeded."


@worlds.cache_clusters
def _build_namespaces(seed: int) -> tuple[Cluster, str]:
    """Build a shop with four apps, and another namespace with a pod that has the allowed label."""
    other = worlds.name(seed, "street")
    c = worlds.build_hidden_cluster(2, seed)
    double = worlds.build_pod("api", {"app": "api"})
    double["spec"]["containers"].append(worlds.build_container(name="admin", env={"PORT": 9090}))
    spy = {"app": worlds.name(seed, "spy")}
    c.apply([make_namespace("shop"), make_namespace(other)])
    c.apply(
        set_namespace(
            "shop",
            [
                double,
                worlds.build_pod("db", {"app": "db"}),
                worlds.build_service("db"),
                worlds.build_pod("front", {"app": "front", "tier": "web"}),
                worlds.build_pod("spy", spy),
            ],
        )
    )
    c.apply(set_namespace(other, [worlds.build_pod("front", {"app": "front"})]))
    c.run(20)
    return c, other


def _get_app_label(c: Cluster, pod: str) -> str:
    namespace, _, name = pod.partition("/")
    return str(worlds.find_object(c, "Pod", name, namespace)["metadata"]["labels"]["app"])


def _list_connections(other: str) -> list[tuple[str, str, int, bool]]:
    """Return (source, destination, port, allowed) for each connection to test."""
    return [
        ("shop/front", "api", 8080, True),
        ("shop/spy", "api", 8080, False),
        (f"{other}/front", "api", 8080, False),
        ("shop/front", "api", 9090, False),
        ("shop/spy", "db", 8080, True),
        ("shop/api", "db", 8080, True),
    ]


# 19.2


def check_quotas(thing: Any, seed: int) -> str:
    """Give two teams the same quota and limits, and let the first take as much as it can."""
    objects = require_kinds(thing, ("ResourceQuota", "LimitRange"))
    for big in (True, False):
        c = worlds.build_hidden_cluster(2, seed * 2 + big + 1)
        red, blue = worlds.name(seed + big, "red"), worlds.name(seed + big, "blue")
        c.apply([make_namespace(red), make_namespace(blue)])
        for team in (red, blue):
            apply_or_refuse(c, objects, team)
        greedy = worlds.build_deployment("greedy", 6 if big else 40, cpu="1500m" if big else "200m")
        c.apply(set_namespace(red, [greedy]))
        c.run(20)
        c.apply(set_namespace(blue, [worlds.build_deployment("modest", 6, cpu="500m")]))
        c.run(20)
        words = f"6 replicas with 500m CPU each for team {blue}, after team {red} took all it could"
        running = len(worlds.list_ready_pods(c, "app=modest", blue))
        require(
            running == 6, words, f"{running} running{_describe_rejection(c, blue)}", "6 running"
        )
        _check_default_requests(c, red, blue)
    return (
        "Neither team could starve the other, and pods without requests were admitted and counted."
    )


def _describe_rejection(c: Cluster, namespace: str) -> str:
    """Return the reason why the last pod was rejected, if any, formatted as a suffix."""
    events = c.moment().list("Event", namespace)
    messages = [event["message"] for event in events if event.get("reason") == "FailedCreate"]
    return f"; {re.split(' is (?:forbidden|invalid): ', messages[-1])[-1]}" if messages else ""


def _check_default_requests(c: Cluster, red: str, blue: str) -> None:
    """Check that pods without requests run and count against the quota."""
    c.kubectl(f"delete deployment greedy -n {red}")
    c.run(40)
    c.apply(set_namespace(red, [worlds.build_deployment("silent", 3)]))
    c.run(20)
    pods = worlds.list_ready_pods(c, "app=silent", red)
    words = "3 replicas without requests"
    require(len(pods) == 3, words, f"{len(pods)} running{_describe_rejection(c, red)}", "3 running")
    asked = get(pods[0]["spec"]["containers"][0], "resources", "requests", "cpu", default="0")
    require(asked not in ("0", "0m"), f"the CPU request of {name_of(pods[0])}", asked, "a default")


# 19.3


def check_role(thing: Any, seed: int) -> str:
    """Send both allowed and forbidden requests as the ServiceAccount `helper`."""
    objects = require_kinds(thing, ("Role", "RoleBinding"))
    c = worlds.build_hidden_cluster(1, seed + 1, dns=False)
    app, secret = worlds.name(seed, "app"), worlds.name(seed, "secret")
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "helper"}}
    hidden = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": secret}}
    c.apply(
        [
            make_namespace("shop"),
            *set_namespace("shop", [worlds.build_deployment(app, 1), account, hidden]),
        ]
    )
    apply_or_refuse(c, objects, "shop")
    c.run(10)
    as_helper = {"Impersonate-User": HELPER}
    stamp = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    body = {"spec": {"template": {"metadata": {"annotations": stamp}}}}
    merge = {"Content-Type": "application/strategic-merge-patch+json"}
    for method, path, allowed, words in (
        ("GET", f"{APPS}/{app}", True, f"read Deployment {app}"),
        ("PATCH", f"{APPS}/{app}", True, f"restart Deployment {app}"),
        ("GET", f"{SHOP}/secrets/{secret}", False, f"read Secret {secret}"),
        ("GET", f"{SHOP}/secrets", False, "list all Secrets"),
        ("GET", f"{SHOP}/secrets?watch=true&timeoutSeconds=1", False, "watch the Secrets"),
        ("DELETE", f"{APPS}/{app}", False, f"delete Deployment {app}"),
        (
            "GET",
            "/apis/apps/v1/namespaces/kube-system/deployments",
            False,
            "list the Deployments in kube-system",
        ),
    ):
        sent = body if method == "PATCH" else None
        status = c.request(method, path, sent, as_helper | (merge if sent else {})).status
        require(
            (status == 200) == allowed,
            f"helper tries to {words}",
            f"status {status}",
            "200" if allowed else "403 Forbidden",
        )
    return "The ServiceAccount can restart Deployments, but it cannot delete them or read Secrets."
