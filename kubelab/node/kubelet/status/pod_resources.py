"""The total resources allocated to a pod, as numbers and as status fields.

Upstream: pkg/kubelet/allocation and pkg/kubelet/status.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.helpers.podresources import (
    Amounts,
    format_amount,
    get_pod_limits,
    get_pod_requests,
    to_node_units,
)
from kubelab.api.objects import Obj, freeze
from kubelab.sim.tree import memoize_by_identity


class PodAllocation(NamedTuple):
    """The total resources allocated to a pod."""

    # The requests, in millicores for CPU and whole units otherwise.
    requests: Obj
    # The corresponding fields of the pod's status.
    told: Obj


@memoize_by_identity
def compute_allocation(spec: Obj) -> PodAllocation:
    """Compute the total resources of a pod spec."""
    pod = {"spec": spec}
    requests, limits = get_pod_requests(pod, in_force=False), get_pod_limits(pod)
    allocated = _format_amounts(requests)
    rows = {"limits": _format_amounts(limits), "requests": allocated}
    fields: dict[str, Any] = {
        "resources": {field: values for field, values in rows.items() if values}
    }
    if allocated:
        fields["allocatedResources"] = allocated
    return PodAllocation(freeze(to_node_units(requests)), freeze(fields))


def _format_amounts(amounts: Amounts) -> dict[str, str]:
    return {name: format_amount(name, amount) for name, amount in sorted(amounts.items())}
