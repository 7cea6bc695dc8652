"""Topology-aware routing: allocate the endpoints of a Service among zones.

The annotation `service.kubernetes.io/topology-mode: Auto` requests that clients be served within
their own zone. Each zone gets endpoints in proportion to the CPU of its nodes, so a zone with too
few pods borrows from one with a surplus. If no balanced allocation exists, for example because
there are fewer endpoints than zones, no hints are set and every endpoint serves all clients.

Upstream: k8s.io/endpointslice/topologycache. Upstream keeps the hints of slices that need no other
update, whereas this module recalculates all of them in a fixed order.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from kubelab.api import quantity
from kubelab.api.helpers.status_conditions import is_condition_true
from kubelab.api.objects import Obj, annotations_of, get, labels_of

ZONE = "topology.kubernetes.io/zone"
MODES = ("service.kubernetes.io/topology-aware-hints", "service.kubernetes.io/topology-mode")
CONTROL_PLANE = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")
# The fraction by which a zone's endpoints may exceed their fair share of traffic.
OVERLOAD_THRESHOLD = 0.2
NO_NODES = (
    "Insufficient Node information: allocatable CPU or zone not specified on one or more nodes"
)
TOO_UNEVEN = (
    "Unable to allocate minimum required endpoints to each zone without exceeding overload "
    "threshold"
)


class AllocationError(Exception):
    """Raised when the endpoints cannot be allocated evenly among zones."""


def has_hints_enabled(service: Obj) -> bool:
    """Check whether a Service enables topology hints. The older annotation takes precedence."""
    annotations = annotations_of(service)
    mode = next((annotations[name] for name in MODES if name in annotations), "")
    return mode in ("Auto", "auto")


def get_cpu_ratios_by_zone(nodes: Iterable[Obj]) -> dict[str, float]:
    """Return each zone's fraction of the total allocatable CPU.

    The result is empty if a node has no zone or CPU, or if there is only one zone.
    """
    cpus: dict[str, int] = {}
    for node in nodes:
        labels = labels_of(node)
        if any(name in labels for name in CONTROL_PLANE) or not is_condition_true(node, "Ready"):
            continue
        cpu = quantity.milli_value(get(node, "status", "allocatable", "cpu", default="0"))
        if not labels.get(ZONE) or not cpu:
            return {}
        cpus[labels[ZONE]] = cpus.get(labels[ZONE], 0) + cpu
    total = sum(cpus.values())
    return {zone: cpus[zone] / total for zone in sorted(cpus)} if len(cpus) > 1 else {}


def assign_zones(parts: Mapping[str, float], zones: Sequence[str]) -> list[str]:
    """Given the zone of each endpoint, return the zone that each should serve. Raises
    AllocationError.
    """
    count, numbers = len(zones), f"({len(zones)} endpoints, {len(parts)} zones)"
    if not parts:
        raise AllocationError(NO_NODES)
    if len(parts) > count:
        raise AllocationError(f"Insufficient number of endpoints {numbers}")
    if sum(_get_min_endpoints(part * count) for part in parts.values()) > count:
        raise AllocationError(f"{TOO_UNEVEN} {numbers}")
    if "" in zones:
        raise AllocationError("One or more endpoints do not have a zone specified")
    per_zone = Counter(zones)
    over = {
        zone: per_zone[zone] - max(part * count, _get_min_endpoints(part * count))
        for zone, part in parts.items()
    }
    gives, takes = _redistribute(over)
    assignments = []
    for zone in zones:
        taker = next((name for name, number in takes.items() if number), None)
        if taker is not None and gives[zone]:
            gives[zone] -= 1
            takes[taker] -= 1
            zone = taker
        assignments.append(zone)
    return assignments


def is_overloaded(served: Mapping[str, int], parts: Mapping[str, float]) -> bool:
    """Check whether any zone has too few endpoints for its current share of the CPU."""
    total = sum(served.values())
    return not parts or any(
        served.get(zone, 0) < max(1, _get_min_endpoints(total * part))
        for zone, part in parts.items()
    )


def _get_min_endpoints(share: float) -> int:
    return math.ceil(share * (1 / (1 + OVERLOAD_THRESHOLD)))


def _redistribute(over: dict[str, float]) -> tuple[Counter[str], Counter[str]]:
    """Calculate how many endpoints each zone gives and receives, from its surplus or deficit."""
    gives: Counter[str] = Counter()
    takes: Counter[str] = Counter()
    while True:
        donor, recipient = max(over, key=over.__getitem__), min(over, key=over.__getitem__)
        spare, need = over[donor], -over[recipient]
        if min(spare, need) < 0.5 or max(spare, need) < 1:
            return gives, takes
        gives[donor] += 1
        takes[recipient] += 1
        over[donor] -= 1
        over[recipient] += 1
