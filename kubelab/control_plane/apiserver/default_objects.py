"""The default APIServices and the default ServiceCIDR.

Every group version has an APIService. For built-in APIs it has no Service, is always available with
the reason `Local`, and sets the priorities that order discovery. The ServiceCIDR `kubernetes` lists
the ClusterIP ranges.

Upstream: pkg/controlplane/apiserver/aggregator.go and
pkg/controlplane/controller/defaultservicecidr.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kubelab.api import kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, freeze

GROUP = "networking.k8s.io"
AUTOMANAGED = "kube-aggregator.kubernetes.io/automanaged"
AVAILABLE = {
    "type": "Available",
    "status": "True",
    "reason": "Local",
    "message": "Local APIServices are always available",
}
# The groupPriorityMinimum of each built-in group. Discovery lists higher values first.
PRIORITIES = {
    "": 18000, "apps": 17800, "events.k8s.io": 17750, "authentication.k8s.io": 17700,
    "authorization.k8s.io": 17600, "autoscaling": 17500, "batch": 17400,
    "certificates.k8s.io": 17300, "networking.k8s.io": 17200, "policy": 17100,
    "rbac.authorization.k8s.io": 17000, "storage.k8s.io": 16800, "apiextensions.k8s.io": 16700,
    "admissionregistration.k8s.io": 16700, "scheduling.k8s.io": 16600,
    "coordination.k8s.io": 16500, "node.k8s.io": 16300, "discovery.k8s.io": 16200,
    "resource.k8s.io": 16200, "flowcontrol.apiserver.k8s.io": 16100,
    "storagemigration.k8s.io": 15800,
}  # fmt: skip
# The default versionPriority, and the exceptions to it.
DEFAULT_VERSION_PRIORITY = 15
VERSION_PRIORITIES = {"": 1, "autoscaling/v2": 30, "flowcontrol.apiserver.k8s.io/v1": 21}


def build_default_objects(cidrs: Sequence[str], now: str) -> Iterator[Obj]:
    """Yield the APIServices of the built-in APIs, followed by the ServiceCIDR."""
    seen: dict[str, Kind] = {}
    for kind in kinds.ALL:
        if kind.group != "apiregistration.k8s.io":
            seen.setdefault(kind.api_version, kind)
    for version, kind in seen.items():
        priority = VERSION_PRIORITIES.get(version if kind.group else "", DEFAULT_VERSION_PRIORITY)
        yield build_api_service(kind.group, kind.version, PRIORITIES[kind.group], priority, now)
    ready = {
        "type": "Ready",
        "status": "True",
        "reason": "",
        "lastTransitionTime": now,
        "message": "Kubernetes Service CIDR is ready",
    }
    yield freeze(
        {
            "apiVersion": f"{GROUP}/v1",
            "kind": "ServiceCIDR",
            "metadata": {"name": "kubernetes", "finalizers": [f"{GROUP}/service-cidr-finalizer"]},
            "spec": {"cidrs": list(cidrs)},
            "status": {"conditions": [ready]},
        }
    )


def build_api_service(
    group: str, version: str, group_priority: int, priority: int, now: str, managed: str = "onstart"
) -> Obj:
    """Build the APIService for a locally served group version."""
    spec: dict[str, object] = {"group": group} if group else {}
    spec |= {
        "version": version,
        "groupPriorityMinimum": group_priority,
        "versionPriority": priority,
    }
    service: Obj = freeze(
        {
            "apiVersion": "apiregistration.k8s.io/v1",
            "kind": "APIService",
            "metadata": {"name": f"{version}.{group}", "labels": {AUTOMANAGED: managed}},
            "spec": spec,
            "status": {"conditions": [{**AVAILABLE, "lastTransitionTime": now}]},
        }
    )
    return service
