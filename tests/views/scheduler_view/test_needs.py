"""The fixes that the scheduler view suggests are both sufficient and necessary.

In each scenario, node-1 rejects the pod `p` for a different reason. The test applies the suggested
changes literally to a fork, after which the pod must pass the filters on that node. If any change
is omitted or falls one unit short, the node must still reject the pod.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Callable
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.api import quantity
from tests.support.tiers import mark_others
from tests.views.browser.cast import pod

pytestmark = pytest.mark.slow

HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
WEB = {"app": "web"}
TERM = {"labelSelector": {"matchLabels": WEB}, "topologyKey": HOST}


def on(node: str, name: str, cpu: str = "", **rest: Any) -> dict[str, Any]:
    """Build a pod that is already bound to a node."""
    return pod(name, cpu, nodeName=node, **rest)


def affinity(kind: str, term: dict[str, Any]) -> dict[str, Any]:
    """Build a required pod affinity or anti-affinity."""
    return {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}


def labels(key: str, *values: str) -> dict[str, Any]:
    """Build a required node affinity."""
    term = {"matchExpressions": [{"key": key, "operator": "In", "values": list(values)}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    return {"affinity": {"nodeAffinity": required}}


def port(number: int) -> dict[str, Any]:
    """Build the container fields for a host port."""
    return {"ports": [{"containerPort": 80, "hostPort": number}]}


def memory(amount: str) -> dict[str, Any]:
    """Build the container fields for a memory request."""
    return {"resources": {"requests": {"memory": amount}}}


def claim(name: str, mode: str = "ReadWriteOnce", **spec: Any) -> dict[str, Any]:
    """Build a 1Gi PersistentVolumeClaim that waits for its first consumer."""
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": {
            "accessModes": [mode],
            "storageClassName": "by-hand",
            "resources": {"requests": {"storage": "1Gi"}},
            **spec,
        },
    }


def volume(
    name: str, mode: str = "ReadWriteOnce", labels: dict[str, str] | None = None, **spec: Any
) -> dict[str, Any]:
    """Build a statically provisioned 1Gi PersistentVolume."""
    source = {} if "csi" in spec else {"hostPath": {"path": "/data"}}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name, "labels": labels or {}},
        "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": [mode],
            "storageClassName": "by-hand",
            **source,
            **spec,
        },
    }


def bound(name: str, **rest: Any) -> list[dict[str, Any]]:
    """Build a volume and a claim that are bound to each other."""
    ref = {"namespace": "default", "name": name}
    return [volume(name, claimRef=ref, **rest), claim(name, volumeName=name)]


def uses(claimed: str = "", **source: Any) -> dict[str, Any]:
    """Build the `volumes` field of a pod that uses a claim or a disk."""
    found = source or {"persistentVolumeClaim": {"claimName": claimed}}
    return {"volumes": [{"name": "data", **found}]}


def limit(count: int) -> dict[str, Any]:
    """Build a CSINode that limits how many volumes node-1 can attach."""
    driver = {"name": "disks.example", "nodeID": "node-1", "allocatable": {"count": count}}
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "CSINode",
        "metadata": {"name": "node-1"},
        "spec": {"drivers": [driver]},
    }


def attached(name: str) -> list[dict[str, Any]]:
    """Build a CSI volume and a claim that are bound to each other."""
    return bound(name, csi={"driver": "disks.example", "volumeHandle": name})


BY_HAND = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "by-hand"},
    "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
}
ONLY_SSD = {
    "nodeAffinity": {
        "required": {
            "nodeSelectorTerms": [
                {"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}
            ]
        }
    }
}
SPREAD = {
    "topologySpreadConstraints": [{**TERM, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]
}
TAINT = "taint node node-1 team=data:NoSchedule"

# The setup steps and the pending pod of each scenario. node-1 rejects every one of these pods.
SCENES: dict[str, tuple[list[Any], dict[str, Any]]] = {
    "cpu": ([on("node-1", "a", "2")], pod("p", "3500m")),
    "memory": ([on("node-1", "a", container=memory("5Gi"))], pod("p", container=memory("7Gi"))),
    "taint": ([TAINT], pod("p")),
    "taint without a value": (["taint node node-1 gpu:NoExecute"], pod("p")),
    "cordon": (["cordon node-1"], pod("p")),
    "label": ([], pod("p", nodeSelector={"disk": "ssd"})),
    "two labels": ([], pod("p", nodeSelector={"disk": "ssd", "cpu": "arm"})),
    "two taints": ([TAINT, "taint node node-1 gpu=yes:NoExecute"], pod("p")),
    "affinity to nodes": ([], pod("p", **labels("disk", "ssd"))),
    "host port": ([on("node-1", "a", container=port(8080))], pod("p", container=port(8080))),
    "spread": ([on("node-1", "a", labels=WEB), on("node-1", "b", labels=WEB)],
               pod("p", labels=WEB, **SPREAD)),
    "anti-affinity": ([on("node-1", "a", labels=WEB)],
                      pod("p", **affinity("podAntiAffinity", TERM))),
    "affinity to pods": ([], pod("p", **affinity("podAffinity", TERM))),
    "two affinities": ([on("node-1", "a", labels=WEB)], pod("p", **affinity(
        "podAntiAffinity", TERM), nodeSelector={"disk": "ssd"})),
    "taint and cpu": ([TAINT, on("node-1", "a", "3")], pod("p", "2")),
    "label, cordon and port": (
        ["cordon node-1", on("node-1", "a", container=port(443))],
        pod("p", nodeSelector={"disk": "ssd"}, container=port(443))),
    "a claim without a volume": ([BY_HAND, claim("data")], pod("p", **uses("data"))),
    "a volume elsewhere": ([BY_HAND, *bound("data", **ONLY_SSD)], pod("p", **uses("data"))),
    "a volume of another zone": (
        [BY_HAND, f"label node node-1 {ZONE}=b", *bound("data", labels={ZONE: "a"})],
        pod("p", **uses("data"))),
    "a claim for one pod": (
        [BY_HAND, volume("data", "ReadWriteOncePod"), claim("data", "ReadWriteOncePod"),
         on("node-1", "a", **uses("data"))], pod("p", **uses("data"))),
    "a disk for one pod": (
        [on("node-1", "a", **uses(gcePersistentDisk={"pdName": "disk-1"}))],
        pod("p", **uses(gcePersistentDisk={"pdName": "disk-1"}))),
    "a limit of volumes": (
        [BY_HAND, limit(1), *attached("one"), *attached("two"), on("node-1", "a", **uses("one"))],
        pod("p", **uses("two"))),
    "taint and spread": ([TAINT, on("node-1", "a", labels=WEB)], pod("p", labels=WEB, **SPREAD)),
}  # fmt: skip


@pytest.fixture(scope="module")
def empty() -> Any:
    """A settled two-node cluster without CoreDNS."""
    cluster = Cluster(nodes=2, seed=0, dns=False)
    cluster.settle()
    return cluster


def less(waiting: dict[str, Any], resource: str, amount: str, unit: int = 0) -> None:
    """Reduce the pod's request by `amount`, then add back `unit` millicores or bytes."""
    asked = waiting["spec"]["containers"][0]["resources"]["requests"]
    step = unit / (1000 if resource == "cpu" else 1)
    value = float(quantity.parse(asked[resource])) - float(quantity.parse(amount)) + step
    asked[resource] = f"{round(value * 1000)}m" if resource == "cpu" else str(round(value))


def gone(cluster: Any, names: list[str]) -> None:
    """Delete the named pods."""
    for name in names:
        cluster.delete("Pod", name)


def with_label(cluster: Any) -> list[str]:
    """Return the names of the `web` pods on node-1."""
    found = cluster.list("Pod", "default", "app=web")
    return [p["metadata"]["name"] for p in found if p["spec"].get("nodeName") == "node-1"]


def tolerate(waiting: dict[str, Any], key: str, value: str, effect: str) -> None:
    """Add a toleration for exactly this taint."""
    toleration = {"key": key, "operator": "Equal", "value": value, "effect": effect}
    waiting["spec"].setdefault("tolerations", []).append(toleration)


# A pattern for each suggestion, and a function that applies it. The function's third argument makes
# the change fall one unit short.
CHANGES: list[tuple[str, Callable[..., Any]]] = [
    (
        r"(\S+) more free (cpu|memory)",
        lambda c, p, short, amount, name: less(p, name, amount, short),
    ),
    (
        r"a toleration of ([^=:]+)=?([^:]*):(\w+)",
        lambda c, p, _, key, value, effect: tolerate(p, key, value, effect),
    ),
    (r"the node uncordoned", lambda c, p, _: c.kubectl("uncordon node-1")),
    (
        r"labels that the required node affinity matches",
        lambda c, p, _: c.kubectl("label node node-1 disk=ssd"),
    ),
    (
        r"the node label (\S+)",
        lambda c, p, _, label: c.kubectl(f"label node node-1 {label} --overwrite"),
    ),
    (r"a free volume of \S+ for the claim data", lambda c, p, _: c.apply(volume("new"))),
    (
        r"a volume data that may be used on this node",
        lambda c, p, _: c.kubectl("label node node-1 disk=ssd"),
    ),
    (r"no other pod that uses the claim default/data", lambda c, p, _: gone(c, ["a"])),
    (
        r"a disk that default/a does not use",
        lambda c, p, _: p["spec"]["volumes"][0]["gcePersistentDisk"].update(pdName="disk-2"),
    ),
    (
        r"a limit of (\d+) volumes of disks.example instead of \d+",
        lambda c, p, short, count: c.apply(limit(int(count) - short)),
    ),
    (r"host port (\d+) free", lambda c, p, _, number: gone(c, ["a"])),
    (
        r"(\d+) pods? fewer where \S+ is node-1",
        lambda c, p, short, count: gone(c, with_label(c)[: int(count) - short]),
    ),
    (r"no such pod where \S+", lambda c, p, _: gone(c, with_label(c))),
    (
        r"a pod nearby that the required affinity matches",
        lambda c, p, _: c.apply(on("node-1", "near", labels=WEB)),
    ),
]
COUNTED = r"\S+ more free|\d+ pods? fewer|a limit of"


def passes(before: Any, waiting: dict[str, Any], changes: list[str], short: int = 0) -> bool:
    """Check whether node-1 accepts the pod after the changes, each reduced by `short` units."""
    cluster, new = before.fork(), copy.deepcopy(waiting)
    cluster.delete("Pod", "p")
    cluster.run(1)
    for words in changes:
        found = [(re.fullmatch(said, words), change) for said, change in CHANGES]
        match, change = next(pair for pair in found if pair[0])
        change(cluster, new, short, *match.groups())
    cluster.run(40)
    cluster.apply(new)
    cluster.run(1)
    said = cluster.scheduler.explain("default/p").to_dict()["filters"]
    return "node-1" in said and not any(said["node-1"].values())


@pytest.mark.parametrize("scene", mark_others(SCENES, "sweep", keep=["cpu", "memory", "label"]))
def test_what_would_help_helps_and_less_does_not(empty: Any, scene: str) -> None:
    before, waiting = SCENES[scene]
    cluster = empty.fork()
    for act in before:
        (cluster.kubectl if isinstance(act, str) else cluster.apply)(act)
    cluster.run(10)
    cluster.kubectl("cordon node-2")
    cluster.apply(waiting)
    cluster.run(1)
    data = views.scheduler(cluster, "p", by="decision").frame
    changes = dict(data["misses_near"])["node-1"].split(" and ")
    assert not passes(cluster, waiting, [])
    assert passes(cluster, waiting, changes), changes
    for left_out in changes:
        assert not passes(cluster, waiting, [one for one in changes if one != left_out])
    if any(re.match(COUNTED, one) for one in changes):
        assert not passes(cluster, waiting, changes, short=1)
