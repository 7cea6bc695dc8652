"""The default flow schemas and priority levels.

These decide which requests an overloaded server handles first. The simulated server is never
overloaded, so they do not delay any request. `exempt` and `catch-all` are mandatory; the others are
suggestions that an administrator may change.

Upstream: k8s.io/apiserver/pkg/apis/flowcontrol/bootstrap/default.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, freeze

VERSION = "flowcontrol.apiserver.k8s.io/v1"
ANNOTATIONS = {"apf.kubernetes.io/autoupdate-spec": "true"}
# Each value is (shares, lendable percent, queues, hand size, queue length limit).
LEVELS: dict[str, tuple[int, int, int, int, int]] = {
    "global-default": (20, 50, 128, 6, 50),
    "leader-election": (10, 0, 16, 4, 50),
    "node-high": (40, 25, 64, 6, 50),
    "system": (30, 33, 64, 6, 50),
    "workload-high": (40, 50, 128, 6, 50),
    "workload-low": (100, 90, 128, 6, 50),
}
# Each value is (precedence, priority level, distinguisher, subjects, rules).
SCHEMAS: dict[str, tuple[int, str, str, str, tuple[str, ...]]] = {
    "exempt": (1, "exempt", "", "group:system:masters", ("all",)),
    "probes": (
        2,
        "exempt",
        "",
        "group:system:unauthenticated group:system:authenticated",
        ("paths:/healthz,/readyz,/livez",),
    ),
    "system-leader-election": (
        100,
        "leader-election",
        "ByUser",
        "user:system:kube-controller-manager user:system:kube-scheduler accounts:kube-system",
        ("get,create,update|coordination.k8s.io|leases",),
    ),
    "system-node-high": (
        400,
        "node-high",
        "ByUser",
        "group:system:nodes",
        ("*||nodes,nodes/status", "*|coordination.k8s.io|leases"),
    ),
    "system-nodes": (500, "system", "ByUser", "group:system:nodes", ("all",)),
    "kube-controller-manager": (
        800,
        "workload-high",
        "ByNamespace",
        "user:system:kube-controller-manager",
        ("all",),
    ),
    "kube-scheduler": (800, "workload-high", "ByNamespace", "user:system:kube-scheduler", ("all",)),
    "kube-system-service-accounts": (
        900,
        "workload-high",
        "ByNamespace",
        "accounts:kube-system",
        ("all",),
    ),
    "service-accounts": (9000, "workload-low", "ByUser", "group:system:serviceaccounts", ("all",)),
    "global-default": (
        9900,
        "global-default",
        "ByUser",
        "group:system:unauthenticated group:system:authenticated",
        ("all",),
    ),
    "catch-all": (
        10000,
        "catch-all",
        "ByUser",
        "group:system:unauthenticated group:system:authenticated",
        ("all",),
    ),
}


def build_default_objects(now: str) -> list[Obj]:
    """Return the priority levels and flow schemas of a new cluster."""
    manifests = [
        _build_priority_level(
            "exempt",
            {"type": "Exempt", "exempt": {"nominalConcurrencyShares": 0, "lendablePercent": 0}},
        ),
        _build_priority_level(
            "catch-all",
            {
                "type": "Limited",
                "limited": {
                    "nominalConcurrencyShares": 5,
                    "limitResponse": {"type": "Reject"},
                    "lendablePercent": 0,
                },
            },
        ),
    ]
    for name, (shares, lent, queues, hand, length) in LEVELS.items():
        queuing = {"queues": queues, "handSize": hand, "queueLengthLimit": length}
        response = {"type": "Queue", "queuing": queuing}
        limited = {
            "nominalConcurrencyShares": shares,
            "limitResponse": response,
            "lendablePercent": lent,
        }
        manifests.append(_build_priority_level(name, {"type": "Limited", "limited": limited}))
    manifests += [_build_flow_schema(name, definition, now) for name, definition in SCHEMAS.items()]
    return [freeze(obj) for obj in manifests]


def _build_priority_level(name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {
        "kind": "PriorityLevelConfiguration",
        "apiVersion": VERSION,
        "metadata": {"name": name, "generation": 1, "annotations": ANNOTATIONS},
        "spec": spec,
        "status": {},
    }


def _build_flow_schema(name: str, definition: tuple[Any, ...], now: str) -> dict[str, Any]:
    precedence, level, method, subjects, rules = definition
    resource = [rule for rule in map(_parse_resource_rule, rules) if rule]
    rule: dict[str, Any] = {"subjects": [_parse_subject(word) for word in subjects.split()]}
    if resource:
        rule["resourceRules"] = resource
    paths = [path for path in map(_parse_non_resource_rule, rules) if path]
    if paths:
        rule["nonResourceRules"] = paths
    spec: dict[str, Any] = {
        "priorityLevelConfiguration": {"name": level},
        "matchingPrecedence": precedence,
    }
    if method:
        spec["distinguisherMethod"] = {"type": method}
    condition = {
        "type": "Dangling",
        "status": "False",
        "lastTransitionTime": now,
        "reason": "Found",
        "message": "This FlowSchema references the PriorityLevelConfiguration object named "
        f'"{level}" and it exists',
    }
    return {
        "kind": "FlowSchema",
        "apiVersion": VERSION,
        "metadata": {"name": name, "generation": 1, "annotations": ANNOTATIONS},
        "spec": {**spec, "rules": [rule]},
        "status": {"conditions": [condition]},
    }


def _parse_resource_rule(text: str) -> dict[str, Any] | None:
    if text.startswith("paths:"):
        return None
    if text == "all":
        verbs, groups, resources = ["*"], ["*"], ["*"]
    else:
        parts = text.split("|")
        verbs, groups, resources = parts[0].split(","), [parts[1]], parts[2].split(",")
    rule: dict[str, Any] = {"verbs": verbs, "apiGroups": groups, "resources": resources}
    if text == "all" or "nodes" in text:
        rule["clusterScope"] = True
    return {**rule, "namespaces": ["*"]}


def _parse_non_resource_rule(text: str) -> dict[str, Any] | None:
    if text == "all":
        return {"verbs": ["*"], "nonResourceURLs": ["*"]}
    if text.startswith("paths:"):
        return {"verbs": ["get"], "nonResourceURLs": text[6:].split(",")}
    return None


def _parse_subject(word: str) -> dict[str, Any]:
    kind, _, name = word.partition(":")
    if kind == "group":
        return {"kind": "Group", "group": {"name": name}}
    if kind == "user":
        return {"kind": "User", "user": {"name": name}}
    return {"kind": "ServiceAccount", "serviceAccount": {"namespace": name, "name": "*"}}
