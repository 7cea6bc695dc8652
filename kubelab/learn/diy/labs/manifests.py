"""Small manifests for the clusters and stories of the labs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api.objects import Obj, key_of
from kubelab.cluster import Cluster
from kubelab.cluster.nodes import RESOURCES

PODS = "/api/v1/namespaces/default/pods"
# A container that ignores SIGTERM, so that it runs until the end of its grace period.
SLEEPER = {"name": "app", "image": "busybox", "command": ["sleep", "86400"]}


def create_bare_cluster(nodes: int) -> Cluster:
    """Create and boot a cluster without add-ons, so that its only pods are those of the test."""
    status = {"capacity": RESOURCES, "allocatable": RESOURCES}
    manifests = [
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"node-{n}"}, "status": status}
        for n in range(1, nodes + 1)
    ]
    cluster = Cluster(nodes=manifests, dns=False)
    cluster.settle()
    return cluster


def build_pod(
    name: str, labels: dict[str, str] | None = None, namespace: str = "default", **spec: object
) -> dict[str, Any]:
    """Build a pod that runs nginx, unless `spec` has other containers."""
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": namespace, "labels": labels or {}},
        "spec": {
            "containers": [{"name": "app", "image": "nginx"}],
            "automountServiceAccountToken": False,
            **spec,
        },
    }


def split_key(key: str) -> tuple[str, str]:
    """Return the namespace and name of `shop/web`, or of `web` in the default namespace."""
    namespace, _, name = key.rpartition("/")
    return namespace or "default", name


def format_name(obj: Obj) -> str:
    """Return an object's name, preceded by its namespace unless that is the default one."""
    return key_of(obj).removeprefix("default/")


def build_path(resource: str, key: str, group: str = "api/v1") -> str:
    namespace, name = split_key(key)
    return f"/{group}/namespaces/{namespace}/{resource}/{name}"


def build_collection_path(resource: str, key: str, group: str = "api/v1") -> str:
    return build_path(resource, key, group).rpartition("/")[0]


def format_labels(labels: Mapping[str, str]) -> str:
    return ",".join(f"{key}={value}" for key, value in labels.items())


def describe_labels(labels: Mapping[str, str]) -> str:
    return f"the labels {format_labels(labels)}" if labels else "no labels"
