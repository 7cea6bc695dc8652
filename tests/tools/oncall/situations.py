"""A small cluster, and a set of pods that are each Pending in it for a different reason."""

from __future__ import annotations

from typing import Any

import yaml

ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"


def node(
    name: str,
    zone: str,
    cpu: str = "4",
    memory: str = "8Gi",
    *,
    pods: str = "110",
    labels: Any = None,
    taints: Any = (),
    cordoned: bool = False,
    more: Any = None,
) -> dict[str, Any]:
    size = {"cpu": cpu, "memory": memory, "pods": pods, "ephemeral-storage": "50Gi", **(more or {})}
    names = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", ZONE: zone}
    spec: dict[str, Any] = (
        {"taints": [dict(zip(("key", "value", "effect"), taint, strict=True)) for taint in taints]}
        if taints
        else {}
    )
    if cordoned:
        spec["unschedulable"] = True
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": {**names, **(labels or {})}},
        "spec": spec,
        "status": {"capacity": size, "allocatable": size, "nodeInfo": {"kubeletVersion": "v1.36"}},
    }


NODES = [
    node("a-1", "a"),
    node("a-2", "a"),
    node("b-1", "b"),
    node("b-2", "b", "7500m", cordoned=True),
    node(
        "gpu-1",
        "a",
        "8",
        "32Gi",
        more={"example.com/gpu": "2"},
        taints=[("example.com/gpu", "present", "NoSchedule")],
    ),
    node(
        "big-1",
        "b",
        "16",
        "64Gi",
        labels={"pool": "batch"},
        taints=[("dedicated", "batch", "NoSchedule"), ("dedicated", "batch", "NoExecute")],
    ),
    node("tiny-1", "c", "2", "2Gi", pods="1", labels={"pool": "tiny"}),
]

# The baseline objects: pods on each node, classes and volumes.
FIRST = list(
    yaml.safe_load_all("""
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: urgent}
value: 1000
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: at-once}
provisioner: example.com/nobody
---
apiVersion: v1
kind: Pod
metadata: {name: on-tiny, labels: {app: other}}
spec:
  nodeSelector: {pool: tiny}
  containers: [{name: c, image: nginx, resources: {requests: {cpu: 100m}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: load}
spec:
  replicas: 3
  selector: {matchLabels: {app: load}}
  template:
    metadata: {labels: {app: load}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute,
         tolerationSeconds: 5}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute,
         tolerationSeconds: 5}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
         labelSelector: {matchLabels: {app: load}}}
      containers:
      - name: c
        image: nginx
        ports: [{containerPort: 9100, hostPort: 9100}]
        resources: {requests: {cpu: 1500m, memory: 3000Mi}}
""")
)


def pod(spec: Any, labels: Any = None) -> dict[str, Any]:
    """Build the pending pod."""
    spec = {"containers": [{"name": "c", "image": "nginx"}], **spec}
    metadata = {"name": "web", "labels": labels or {"app": "web"}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def _asking(*containers: Any, **spec: Any) -> dict[str, Any]:
    rows = [
        {
            "name": f"c{number}",
            "image": "nginx",
            "resources": {"limits" if "/" in "".join(asks) else "requests": asks},
        }
        for number, asks in enumerate(containers)
    ]
    return pod({"containers": rows, **spec})


def owner(kind: str, template: Any, **spec: Any) -> dict[str, Any]:
    """Build a workload that creates pods from the template."""
    group = "batch/v1" if kind == "Job" else "apps/v1"
    labels = template["metadata"]["labels"]
    inner = {"metadata": {"labels": labels}, "spec": template["spec"]}
    chosen = {} if kind == "Job" else {"selector": {"matchLabels": labels}}
    return {
        "apiVersion": group,
        "kind": kind,
        "metadata": {"name": "web"},
        "spec": {**chosen, "template": inner, **spec},
    }


def claim(name: str, kind: str, size: str = "5Gi") -> dict[str, Any]:
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": kind,
        "resources": {"requests": {"storage": size}},
    }
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": spec,
    }


def _with_claim(name: str) -> dict[str, Any]:
    return pod({"volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": name}}]})


def _affine(kind: str, terms: Any) -> dict[str, Any]:
    return pod({"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": terms}}})


def near(app: str, key: str = ZONE) -> list[Any]:
    """Build a pod affinity term that selects an app's pods."""
    return [{"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}]


BATCH = {"key": "dedicated", "operator": "Equal", "value": "batch"}
MOST = {"cpu": "5"}

# The objects of each situation, by name. The pending pod or its owner is named `web`.
SITUATIONS: dict[str, list[Any]] = {
    "cpu": [_asking({"cpu": "3700m"})],
    "cpu-everywhere": [_asking({"cpu": "20"})],
    "memory": [_asking({"memory": "7Gi"})],
    "both": [_asking({"cpu": "3", "memory": "7000Mi"})],
    "three-containers": [_asking({"cpu": "1300m"}, {"cpu": "1"}, {"cpu": "1600m"})],
    "init-container": [pod({"initContainers": [
        {"name": "i", "image": "nginx", "resources": {"requests": {"cpu": "3900m"}}}]})],
    "sidecar": [pod({"containers": [
        {"name": "c", "image": "nginx", "resources": {"requests": {"cpu": "2"}}}],
        "initContainers": [{"name": "i", "image": "nginx", "restartPolicy": "Always",
                            "resources": {"requests": {"cpu": "1"}}}]})],
    "limits-alone": [pod({"containers": [
        {"name": "c", "image": "nginx", "resources": {"limits": {"cpu": "3900m"}}}]})],
    "disk": [_asking({"ephemeral-storage": "60Gi"})],
    "selector": [pod({"nodeSelector": {"disk": "nvme"}})],
    "two-selectors": [pod({"nodeSelector": {ZONE: "a", "pool": "batch"}})],
    "zone": [_affine("nodeAffinity", {"nodeSelectorTerms": [
        {"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["d", "e"]}]}]})],
    "full-node": [pod({"nodeSelector": {"pool": "tiny"}})],
    "cordoned": [pod({"nodeSelector": {"kubernetes.io/hostname": "b-2"}})],
    "near-nobody": [_affine("podAffinity", near("nobody"))],
    "away-from-load": [_affine("podAntiAffinity", near("load"))],
    "host-port": [pod({"containers": [{"name": "c", "image": "nginx", "ports": [
        {"containerPort": 80}, {"containerPort": 9100, "hostPort": 9100}]}]})],
    "gpu": [_asking({"example.com/gpu": "1"})],
    "gpus": [_asking({"example.com/gpu": "3"}, tolerations=[{"operator": "Exists"}])],
    "no-such-device": [_asking({"example.com/fpga": "1"})],
    "wrong-toleration": [_asking({"cpu": "10"}, tolerations=[{**BATCH, "value": "night"}])],
    "one-effect": [_asking({"cpu": "10"}, tolerations=[{**BATCH, "effect": "NoSchedule"}])],
    "spread": [pod({"topologySpreadConstraints": [{
        "maxSkew": 1, "topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "web"}}}]})],
    "claim-missing": [_with_claim("nosuch")],
    "claim-waits": [claim("data", "disks"), _with_claim("data")],
    "claim-unbound": [claim("data", "at-once"), _with_claim("data")],
    "gate": [pod({"schedulingGates": [{"name": "example.com/quota"}]})],
    "selector-and-cpu": [_asking(MOST, nodeSelector={"disk": "nvme"})],
    "deployment": [owner("Deployment", _asking({"cpu": "3700m"}), replicas=1)],
    "deployment-selector": [owner("Deployment", pod({"nodeSelector": {"x": "y"}}), replicas=2)],
    "replicaset": [owner("ReplicaSet", pod({"nodeSelector": {"x": "y"}}), replicas=1)],
    "statefulset": [owner("StatefulSet", _asking({"memory": "9Gi"}), serviceName="web")],
    "job": [owner("Job", pod({"nodeSelector": {"x": "y"}, "restartPolicy": "Never"}))],
}  # fmt: skip


# The node to drain or lose. It runs a workload that may shrink, one that may not, and one that
# needs a separate node for each pod. All three tolerate an unreachable node for only a few seconds.
AWAY = "a-1"


def crowd(name: str, count: int, spec: Any) -> dict[str, Any]:
    """Build a workload that tolerates an unreachable node for only a few seconds."""
    impatient = [
        {
            "key": f"node.kubernetes.io/{trouble}",
            "operator": "Exists",
            "effect": "NoExecute",
            "tolerationSeconds": 5,
        }
        for trouble in ("not-ready", "unreachable")
    ]
    made = owner(
        "Deployment", pod({"tolerations": impatient, **spec}, {"app": name}), replicas=count
    )
    return {**made, "metadata": {"name": name}}


CROWD = [
    crowd("free", 9, {}),
    crowd(
        "held",
        6,
        {
            "topologySpreadConstraints": [
                {
                    "maxSkew": 1,
                    "topologyKey": HOST,
                    "whenUnsatisfiable": "DoNotSchedule",
                    "labelSelector": {"matchLabels": {"app": "held"}},
                    "nodeTaintsPolicy": "Honor",
                }
            ]
        },
    ),
    crowd("alone", 3, _affine("podAntiAffinity", near("alone", HOST))["spec"]),
    {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "held"},
        "spec": {"minAvailable": 6, "selector": {"matchLabels": {"app": "held"}}},
    },
]
