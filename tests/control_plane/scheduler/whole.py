"""Helpers for scheduler tests that use a complete cluster.

This module provides short manifest builders and `decide`, which returns the scheduler's decision
for a pod. It uses only the public `Cluster` API.
"""

from __future__ import annotations

from typing import Any

from kubelab import Cluster
from kubelab.control_plane.scheduler.decision import Decision

HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
TAIL = " no new claims to deallocate, preemption: "


def node(name: str, cpu: Any = "4", memory: Any = "8Gi", pods: int = 110, **more: Any) -> Any:
    """Build a Node. Options: `labels`, `taints` (key, value, effect), `unschedulable`, `images`."""
    taints = [dict(zip(("key", "value", "effect"), t, strict=True)) for t in more.get("taints", ())]
    amounts = {"cpu": cpu, "memory": memory, "pods": str(pods), **more.get("extra", {})}
    spec: dict[str, Any] = {"taints": taints} if taints else {}
    if more.get("unschedulable"):
        spec["unschedulable"] = True
    images = [{"names": [image], "sizeBytes": size} for image, size in more.get("images", ())]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": more.get("labels", {})},
        "spec": spec,
        "status": {"capacity": amounts, "allocatable": amounts, "images": images},
    }


def pod(name: str, on: str = "", requests: Any = None, **spec: Any) -> Any:
    """Build a Pod, bound to `on` if given. Accepts `labels`, `namespace` and any spec field."""
    meta = {"name": name, "labels": spec.pop("labels", {})}
    if "namespace" in spec:
        meta["namespace"] = spec.pop("namespace")
    image = spec.pop("image", "registry.k8s.io/pause:3.10")
    container = {"name": "c", "image": image, "resources": {"requests": requests or {}}}
    if on:
        spec["nodeName"] = on
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": meta,
        "spec": {"containers": [container], **spec},
    }


def cluster(nodes: list[Any], *objects: Any, config: Any = None) -> Cluster:
    """Build a cluster with only the given nodes, and apply the objects."""
    made = Cluster(nodes=nodes, dns=False, scheduler_config=config)
    if objects:
        made.apply(list(objects))
    return made


def decide(made: Cluster, manifest: Any) -> Decision:
    """Apply a pod, run one scheduling cycle and return the decision."""
    made.apply(manifest)
    made.scheduler.schedule_one()
    meta = manifest["metadata"]
    return made.scheduler.explain(f"{meta.get('namespace', 'default')}/{meta['name']}")


def score(decision: Decision, plugin: str, raw: bool = False) -> dict[str, int]:
    """Return a plugin's scores by node."""
    kind = "raw" if raw else "normalized"
    rows = decision.to_dict()["scores"]
    return {name: row[plugin][kind] for name, row in rows.items()}


def condition(made: Cluster, name: str) -> Any:
    """Return the PodScheduled condition of a pod in the default namespace."""
    rows = made.get("Pod", name)["status"].get("conditions", ())
    return next((row for row in rows if row["type"] == "PodScheduled"), {})


def events(made: Cluster, name: str) -> list[tuple[str, str]]:
    """Return the reason and message of each scheduler Event for a pod."""
    return [
        (event["reason"], event["message"])
        for event in made.list("Event")
        if event["involvedObject"]["name"] == name
        and event.get("reportingComponent", "") not in ("kubelet", "")
    ]
