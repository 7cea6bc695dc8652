"""Binding, provisioning, protection and reclaiming of claims and volumes."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.objects import get, without

pytestmark = pytest.mark.slow

CLAIM = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
POD = """
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  containers:
  - name: c
    image: "kubelab/sleep:1"
    volumeMounts: [{name: v, mountPath: /data}]
  volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]
"""


def phase(c: Cluster, kind: str, name: str) -> str:
    return str(get(c.get(kind, name), "status", "phase"))


def events(c: Cluster, kind: str) -> list[tuple[str, str, int]]:
    """Return the reason, message and count of each Event for objects of a kind."""
    return [
        (event["reason"], event["message"], event.get("count", 1))
        for event in c.list("Event", "default")
        if event["involvedObject"]["kind"] == kind
    ]


def exists(c: Cluster, kind: str, name: str) -> bool:
    return any(item["metadata"]["name"] == name for item in c.list(kind))


def volume(name: str, size: str, **spec: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name},
        "spec": {
            "capacity": {"storage": size},
            "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": f"/mnt/{name}"},
            "storageClassName": "",
            **spec,
        },
    }


def claim(name: str, size: str, **spec: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": size}},
            **spec,
        },
    }


def test_a_claim_of_the_default_class_waits_for_its_first_pod() -> None:
    c = Cluster(nodes=2)
    c.settle()
    c.apply(CLAIM)
    c.run(1)
    assert c.get("PersistentVolumeClaim", "data")["spec"]["storageClassName"] == "standard"
    assert phase(c, "PersistentVolumeClaim", "data") == "Pending"
    waiting = "waiting for first consumer to be created before binding"
    assert ("WaitForFirstConsumer", waiting, 1) in events(c, "PersistentVolumeClaim")
    c.run(40)
    assert ("WaitForFirstConsumer", waiting, 3) in events(c, "PersistentVolumeClaim")
    c.apply(POD)
    assert c.run_until("pod/db condition=Ready", timeout=30)
    held = c.get("PersistentVolumeClaim", "data")
    name = f"pvc-{held['metadata']['uid']}"
    assert held["spec"]["volumeName"] == name
    assert [row["reason"] for row in held["status"]["conditions"]] == ["PodUsingPVC"]
    assert without(held["status"], ("conditions",)) == {
        "phase": "Bound",
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "1Gi"},
    }
    made = c.get("PersistentVolume", name)
    assert made["status"]["phase"] == "Bound"
    assert made["spec"]["persistentVolumeReclaimPolicy"] == "Delete"
    node = c.get("Pod", "db")["spec"]["nodeName"]
    terms = made["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]
    assert terms[0]["matchExpressions"][0]["values"] == [node]
    told = [reason for reason, _, _ in events(c, "PersistentVolumeClaim")]
    assert told == [
        "WaitForFirstConsumer",
        "ExternalProvisioning",
        "Provisioning",
        "ProvisioningSucceeded",
    ] or told == [
        "WaitForFirstConsumer",
        "Provisioning",
        "ExternalProvisioning",
        "ProvisioningSucceeded",
    ]


def test_a_claim_in_use_is_kept_until_its_pod_is_gone() -> None:
    c = Cluster(nodes=1)
    c.apply(CLAIM)
    c.apply(POD)
    assert c.run_until("pod/db condition=Ready", timeout=60)
    name = c.get("PersistentVolumeClaim", "data")["spec"]["volumeName"]
    c.delete("PersistentVolumeClaim", "data")
    c.run(20)
    held = c.get("PersistentVolumeClaim", "data")
    assert held["metadata"]["deletionTimestamp"]
    assert held["metadata"]["finalizers"] == ["kubernetes.io/pvc-protection"]
    c.delete("Pod", "db")
    c.run(40)
    assert not exists(c, "PersistentVolumeClaim", "data")
    assert not exists(c, "PersistentVolume", name)


def test_smallest_fitting_volume_is_bound() -> None:
    c = Cluster(nodes=1)
    promised = {"claimRef": {"name": "own", "namespace": "default"}}
    c.apply(
        [
            volume("big", "10Gi"),
            volume("small", "1Gi"),
            volume("middle", "3Gi"),
            volume("promised", "8Gi", **promised),
        ]
    )
    c.settle()
    assert phase(c, "PersistentVolume", "big") == "Available"
    c.apply([claim("want", "2Gi", storageClassName=""), claim("own", "2Gi", storageClassName="")])
    c.settle()
    bound = {n: c.get("PersistentVolumeClaim", n)["spec"]["volumeName"] for n in ("want", "own")}
    assert bound == {"want": "middle", "own": "promised"}
    assert c.get("PersistentVolumeClaim", "want")["status"]["capacity"] == {"storage": "3Gi"}


def test_retained_volume_is_released_and_not_rebound() -> None:
    c = Cluster(nodes=1)
    c.apply([volume("keep", "1Gi"), claim("one", "1Gi", storageClassName="")])
    c.settle()
    assert phase(c, "PersistentVolumeClaim", "one") == "Bound"
    c.delete("PersistentVolumeClaim", "one")
    c.settle()
    assert phase(c, "PersistentVolume", "keep") == "Released"
    c.apply(claim("two", "1Gi", storageClassName=""))
    c.run(5)
    assert phase(c, "PersistentVolumeClaim", "two") == "Pending"
    none = "no persistent volumes available for this claim and no storage class is set"
    assert [e for e in events(c, "PersistentVolumeClaim") if e[0] == "FailedBinding"] == [
        ("FailedBinding", none, 1)
    ]


TMP, DATA, LOCAL = {"path": "/tmp/a"}, {"path": "/data"}, {"path": "/mnt/a"}


@pytest.mark.parametrize(
    ("policy", "source", "left", "told"),
    [
        ("Delete", {"hostPath": TMP}, "", ""),
        (
            "Delete",
            {"hostPath": DATA},
            "Failed",
            "VolumeFailedDelete host_path deleter only "
            "supports /tmp/.+ but received provided /data",
        ),
        (
            "Delete",
            {
                "hostPath": None,
                "local": LOCAL,
                "nodeAffinity": {
                    "required": {
                        "nodeSelectorTerms": [
                            {"matchExpressions": [{"key": "a", "operator": "DoesNotExist"}]}
                        ],
                    }
                },
            },
            "Failed",
            "VolumeFailedDelete error getting deleter volume plugin for volume "
            '"v": no deletable volume plugin matched',
        ),
        ("Recycle", {"hostPath": DATA}, "Available", "VolumeRecycled Volume recycled"),
    ],
    ids=["under /tmp", "elsewhere", "local", "recycled"],
)
def test_static_volume_is_reclaimed_or_marked_failed(
    policy: str, source: dict[str, Any], left: str, told: str
) -> None:
    c = Cluster(nodes=1)
    made = volume("v", "1Gi", persistentVolumeReclaimPolicy=policy, **source)
    c.apply([made, claim("one", "1Gi", storageClassName="")])
    c.settle()
    c.delete("PersistentVolumeClaim", "one")
    c.settle()
    c.run(30)
    assert exists(c, "PersistentVolume", "v") == bool(left)
    if left:
        assert phase(c, "PersistentVolume", "v") == left
    assert [f"{reason} {text}" for reason, text, _ in events(c, "PersistentVolume")] == (
        [told] if told else []
    )


def test_claim_becomes_lost_when_its_volume_is_deleted() -> None:
    c = Cluster(nodes=1)
    c.apply([volume("v", "1Gi"), claim("one", "1Gi", storageClassName="")])
    c.settle()
    c.delete("PersistentVolume", "v")
    c.run(2)
    assert c.get("PersistentVolume", "v")["metadata"]["deletionTimestamp"]
    path = "/api/v1/persistentvolumes/v"
    headers = {"Content-Type": "application/merge-patch+json"}
    assert c.request("PATCH", path, {"metadata": {"finalizers": None}}, headers).ok
    c.settle()
    assert phase(c, "PersistentVolumeClaim", "one") == "Lost"
    text = "Bound claim has lost its PersistentVolume. Data on the volume is lost!"
    assert ("ClaimLost", text, 1) in events(c, "PersistentVolumeClaim")
