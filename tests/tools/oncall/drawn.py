"""Generates pods that are Pending for one to three random reasons, chosen by a seed."""

from __future__ import annotations

import random
from typing import Any

from tests.tools.oncall.situations import BATCH, HOST, ZONE, claim, crowd, near, owner, pod

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
KINDS = ("Pod", "Pod", "Pod", "Deployment", "ReplicaSet", "StatefulSet", "Job")


def drawn(seed: int) -> list[Any]:
    """Generate a situation's objects. The pending pod or its owner is named `web`."""
    chance = random.Random(seed)
    spec: dict[str, Any] = {"containers": [{"name": "c", "image": "nginx", "resources": {}}]}
    more: list[Any] = []
    for reason in chance.sample(REASONS, chance.choice([1, 1, 2, 2, 3])):
        more += reason(chance, spec) or ()
    kind = chance.choice(KINDS)
    if kind == "Job":
        spec["restartPolicy"] = "Never"
    made = pod(spec)
    if kind != "Pod":
        extra = {"serviceName": "web"} if kind == "StatefulSet" else {}
        made = owner(kind, made, **extra)
    return [*more, made]


def _asks(spec: dict[str, Any], name: str, amount: str, field: str = "requests") -> None:
    spec["containers"][0]["resources"].setdefault(field, {})[name] = amount


def _cpu(chance: random.Random, spec: dict[str, Any]) -> None:
    _asks(spec, "cpu", chance.choice(["2600m", "3900m", "6", "9", "15900m", "17"]))


def _memory(chance: random.Random, spec: dict[str, Any]) -> None:
    _asks(spec, "memory", chance.choice(["5500Mi", "7.5Gi", "31Gi", "33Gi", "70G"]))


def _device(chance: random.Random, spec: dict[str, Any]) -> None:
    _asks(spec, "example.com/gpu", chance.choice("123"), "limits")


def _whole_pod(chance: random.Random, spec: dict[str, Any]) -> None:
    spec["resources"] = {"requests": {"cpu": chance.choice(["3800m", "8"])}}


def _second_container(chance: random.Random, spec: dict[str, Any]) -> None:
    asks = {"cpu": chance.choice(["1900m", "3"]), "memory": chance.choice(["1Gi", "6Gi"])}
    spec["containers"].append({"name": "d", "image": "nginx", "resources": {"requests": asks}})


def _selector(chance: random.Random, spec: dict[str, Any]) -> None:
    key, value = chance.choice(
        [("disk", "nvme"), ("pool", "batch"), ("pool", "tiny"), (ZONE, "c"), (HOST, "b-2")]
    )
    spec.setdefault("nodeSelector", {})[key] = value


def _node_affinity(chance: random.Random, spec: dict[str, Any]) -> None:
    rule = chance.choice(
        [
            {"key": ZONE, "operator": "NotIn", "values": ["a", "b"]},
            {"key": "pool", "operator": "Exists"},
            {"key": "rank", "operator": "Gt", "values": ["3"]},
            {"key": "kubernetes.io/os", "operator": "DoesNotExist"},
        ]
    )
    terms = [{"matchExpressions": [rule]}]
    if chance.random() < 0.3:
        terms.append({"matchExpressions": [{"key": "pool", "operator": "In", "values": ["night"]}]})
    spec.setdefault("affinity", {})["nodeAffinity"] = {REQUIRED: {"nodeSelectorTerms": terms}}


def _neighbours(chance: random.Random, spec: dict[str, Any]) -> None:
    kind = chance.choice(["podAffinity", "podAntiAffinity"])
    terms = near(chance.choice(["load", "other", "nobody"]), chance.choice([ZONE, HOST]))
    spec.setdefault("affinity", {})[kind] = {REQUIRED: terms}


def _spread(chance: random.Random, spec: dict[str, Any]) -> None:
    rule = {
        "maxSkew": 1,
        "topologyKey": chance.choice([ZONE, HOST, "rack"]),
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": chance.choice(["load", "web"])}},
        "nodeTaintsPolicy": chance.choice(["Honor", "Ignore"]),
    }
    if chance.random() < 0.4:
        rule["minDomains"] = 5
    spec["topologySpreadConstraints"] = [rule]


def _toleration(chance: random.Random, spec: dict[str, Any]) -> None:
    spec["tolerations"] = [
        chance.choice(
            [
                BATCH,
                {**BATCH, "effect": "NoSchedule"},
                {**BATCH, "value": "night"},
                {"key": "example.com/gpu", "operator": "Exists"},
                {"operator": "Exists"},
            ]
        )
    ]
    _cpu(chance, spec)


def _port(chance: random.Random, spec: dict[str, Any]) -> None:
    port = {"containerPort": 9100, "hostPort": 9100, "protocol": chance.choice(["TCP", "UDP"])}
    spec["containers"][0]["ports"] = [port]


def _claim(chance: random.Random, spec: dict[str, Any]) -> list[Any]:
    spec["volumes"] = [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]
    if chance.random() < 0.4:
        return [claim("data", "disks")]
    # A volume that is available on only one node.
    place = {"key": HOST, "operator": "In", "values": [chance.choice(["a-1", "tiny-1", "gpu-1"])]}
    volume = {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": "disk"},
        "spec": {
            "capacity": {"storage": "10Gi"},
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": "disks",
            "local": {"path": "/mnt"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [place]}]}},
        },
    }
    _cpu(chance, spec)
    return [volume, claim("data", "disks")]


def crowds(seed: int) -> tuple[list[Any], list[str]]:
    """Generate workloads with scheduling rules and budgets, and choose the nodes to remove."""
    chance = random.Random(seed)
    found: list[Any] = []
    for number in range(chance.randint(3, 5)):
        name, count = f"app-{number}", chance.randint(2, 9)
        asks = {"cpu": chance.choice(["50m", "200m", "600m"])}
        spec: dict[str, Any] = {
            "containers": [{"name": "c", "image": "nginx", "resources": {"requests": asks}}]
        }
        rule = chance.choice(["", "", "spread", "apart", "zone"])
        if rule == "spread":
            spec["topologySpreadConstraints"] = [
                {
                    "maxSkew": chance.choice([1, 2]),
                    "topologyKey": chance.choice([HOST, ZONE]),
                    "whenUnsatisfiable": "DoNotSchedule",
                    "nodeTaintsPolicy": "Honor",
                    "labelSelector": {"matchLabels": {"app": name}},
                }
            ]
        elif rule == "apart":
            count = chance.randint(2, 3)
            spec["affinity"] = {"podAntiAffinity": {REQUIRED: near(name, HOST)}}
        elif rule == "zone":
            spec["nodeSelector"] = {ZONE: chance.choice("ab")}
        found.append(crowd(name, count, spec))
        if chance.random() < 0.5:
            limit = chance.choice(
                [
                    {"minAvailable": count},
                    {"minAvailable": count - 1},
                    {"maxUnavailable": 1},
                    {"minAvailable": "50%"},
                    {"maxUnavailable": "34%"},
                ]
            )
            found.append(
                {
                    "apiVersion": "policy/v1",
                    "kind": "PodDisruptionBudget",
                    "metadata": {"name": name},
                    "spec": {**limit, "selector": {"matchLabels": {"app": name}}},
                }
            )
    away = chance.choice([["a-1"], ["b-1"], ["a-1", "a-2"], ["a-1", "a-2", "gpu-1"]])
    if chance.random() < 0.6:
        made = {**crowd("set", chance.randint(2, 4), {}), "kind": "StatefulSet"}
        made["spec"]["podManagementPolicy"] = chance.choice(["OrderedReady", "Parallel"])
        found.append(made)
    if chance.random() < 0.4:
        pinned = {"tolerations": [{"operator": "Exists"}], "nodeSelector": {HOST: away[0]}}
        found.append(crowd("pinned", 2, pinned))
    return found, away


REASONS = (
    _cpu,
    _memory,
    _device,
    _whole_pod,
    _second_container,
    _selector,
    _node_affinity,
    _neighbours,
    _spread,
    _toleration,
    _port,
    _claim,
)
