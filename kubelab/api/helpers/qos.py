"""The quality of service (QoS) class of a pod: Guaranteed, Burstable or BestEffort.

The class is derived from CPU and memory requests and limits. Pod-level resources are used if
present, and otherwise those of all containers, including init containers. A missing request
defaults to the limit. The API server records the class in a new pod's status, and it never changes.
Eviction, kubelet preemption and quotas use the class, but the scheduler does not.

Upstream: pkg/apis/core/v1/helper/qos.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api import quantity
from kubelab.api.helpers.podspecs import get_representative_spec
from kubelab.api.objects import EMPTY, get
from kubelab.sim.tree import memoize_by_identity

GUARANTEED, BURSTABLE, BEST_EFFORT = "Guaranteed", "Burstable", "BestEffort"
QOS_RESOURCES = ("cpu", "memory")


def get_qos_class(pod: Mapping[str, Any]) -> str:
    """Return the QoS class in a pod's status, or compute it if it is not set yet."""
    return str(get(pod, "status", "qosClass", default="")) or compute_pod_qos(
        pod.get("spec") or EMPTY
    )


def compute_pod_qos(spec: Mapping[str, Any]) -> str:
    """Compute the QoS class of a pod spec."""
    return str(_compute_pod_qos(get_representative_spec(spec)))


@memoize_by_identity
def _compute_pod_qos(spec: Mapping[str, Any]) -> str:
    requirements = [spec.get("resources")]
    if requirements[0] is None:
        containers = [*(spec.get("containers") or ()), *(spec.get("initContainers") or ())]
        requirements = [container.get("resources") for container in containers]
    has_resources, guaranteed = False, True
    for resources in requirements:
        limits = get(resources, "limits", default=EMPTY)
        requests = {**limits, **get(resources, "requests", default=EMPTY)}
        for name in QOS_RESOURCES:
            request, limit = (quantity.parse(row.get(name, 0)) for row in (requests, limits))
            has_resources = has_resources or request > 0 or limit > 0
            guaranteed = guaranteed and limit > 0 and request == limit
    if not has_resources:
        return BEST_EFFORT
    return GUARANTEED if guaranteed else BURSTABLE
