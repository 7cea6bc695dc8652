"""Compute the total resource requests and limits of a pod.

The amounts of containers that run at the same time are added, including sidecars (init containers
that always restart). If an init container plus the sidecars started before it needs more than that
sum, the larger amount is used. Pod-level resources replace the total, and the runtime's overhead is
added on top. The scheduler, the kubelet, quotas, limit ranges and kubectl all use this calculation,
and arguments cover their small differences.

Amounts are integers in thousandths of the resource's unit, the finest precision that a pod can
specify.

Upstream: PodRequests and PodLimits in k8s.io/component-helpers/resource.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from fractions import Fraction
from functools import lru_cache
from typing import Any

from kubelab.api import quantity
from kubelab.api.objects import EMPTY, NOTHING, get

# The annotation in which admission lists the defaults that a LimitRange has given a pod.
LIMIT_RANGER = "kubernetes.io/limit-ranger"
Amounts = dict[str, int]


@lru_cache(maxsize=4096)
def _to_milli(text: str | int | float) -> int:
    return quantity.milli_value(text)


def parse_amounts(quantities: Mapping[str, Any] | None) -> Amounts:
    """Convert a ResourceList to thousandths of a unit."""
    return {name: _to_milli(text) for name, text in (quantities or EMPTY).items()}


def to_node_units(amounts_: Mapping[str, int]) -> Amounts:
    """Convert amounts to a node's units: millicores for CPU, otherwise whole units rounded up."""
    return {name: n if name == "cpu" else -(-n // 1000) for name, n in amounts_.items()}


def format_amount(name: str, amount: int, family: str = "") -> str:
    """Format an amount as a quantity, by default with the resource's usual suffix family."""
    usual = quantity.DECIMAL if name == "cpu" else quantity.BINARY
    return quantity.format_quantity(Fraction(amount, 1000), family or usual)


def is_pod_level(resource: str) -> bool:
    """Check whether a resource can be specified at the pod level."""
    return resource in ("cpu", "memory") or resource.startswith("hugepages-")


def has_pod_level_resources(pod: Mapping[str, Any]) -> bool:
    """Check whether a pod has any pod-level request or limit."""
    return any(_get_pod_level_amounts(pod["spec"], part) for part in ("requests", "limits"))


def get_pod_requests(
    pod: Mapping[str, Any],
    *,
    defaults: Mapping[str, int] | None = None,
    in_force: bool = True,
    pod_level: bool = True,
    overhead: bool = True,
) -> Amounts:
    """Return a pod's total requests by resource.

    `defaults` supplies the requests that a container omits; an explicit 0 is not replaced. With
    `in_force`, whatever is being resized counts with its current resources if they are
    larger. `pod_level` and `overhead` control whether those parts are included.
    """
    spec = pod["spec"]
    current = _get_current_requests(pod) if in_force and pod.get("status") else None
    impossible = bool(current) and _is_resize_infeasible(pod)

    def get_requests(container: Mapping[str, Any]) -> Amounts:
        wanted = parse_amounts((container.get("resources") or EMPTY).get("requests"))
        if current and container["name"] in current:
            wanted = {} if impossible else wanted
            _raise_to_maximum(wanted, current[container["name"]])
        return {**defaults, **wanted} if defaults else wanted

    total = _aggregate_containers(spec, get_requests)
    if pod_level and spec.get("resources"):
        desired = _get_pod_level_amounts(spec, "requests")
        total.update(_get_pod_level_in_force(pod, desired) if in_force else desired)
    if overhead and spec.get("overhead"):
        _add_resources(total, parse_amounts(spec["overhead"]))
    return total


def get_pod_limits(pod: Mapping[str, Any], *, overhead: bool = True) -> Amounts:
    """Return a pod's total limits by resource. Overhead is added only where there is a limit."""
    spec = pod["spec"]

    def get_limits(container: Mapping[str, Any]) -> Amounts:
        return parse_amounts((container.get("resources") or EMPTY).get("limits"))

    total = _aggregate_containers(spec, get_limits)
    total.update(_get_pod_level_amounts(spec, "limits"))
    if overhead:
        more = parse_amounts(spec.get("overhead"))
        _add_resources(total, {name: amount for name, amount in more.items() if total.get(name)})
    return total


def _aggregate_containers(
    spec: Mapping[str, Any], of: Callable[[Mapping[str, Any]], Amounts]
) -> Amounts:
    """Return the larger of the running containers' total and the peak during initialization."""
    containers = spec.get("containers") or ()
    running = of(containers[0]) if containers else {}
    for container in containers[1:]:
        _add_resources(running, of(container))
    if not spec.get("initContainers"):
        return running
    sidecars: Amounts = {}
    peak: Amounts = {}
    for container in spec["initContainers"]:
        wanted = of(container)
        if container.get("restartPolicy") == "Always":
            _add_resources(sidecars, wanted)
            _raise_to_maximum(peak, sidecars)
        else:
            _add_resources(wanted, sidecars)
            _raise_to_maximum(peak, wanted)
    _add_resources(running, sidecars)
    _raise_to_maximum(running, peak)
    return running


def _get_pod_level_amounts(spec: Mapping[str, Any], part: str) -> Amounts:
    """Return the pod-level requests or limits."""
    named = parse_amounts((spec.get("resources") or EMPTY).get(part))
    return {name: amount for name, amount in named.items() if is_pod_level(name)}


def _get_pod_level_in_force(pod: Mapping[str, Any], desired: Amounts) -> Amounts:
    """Return the pod-level requests that count while a resize is pending."""
    allocated = parse_amounts(get(pod, "status", "allocatedResources"))
    # The status includes the overhead, which the caller adds.
    overhead = parse_amounts(pod["spec"].get("overhead"))
    held = {name: allocated[name] - overhead.get(name, 0) for name in desired if name in allocated}
    if _is_resize_infeasible(pod):
        return {**desired, **held}
    _raise_to_maximum(held, desired)
    return held


def _get_current_requests(pod: Mapping[str, Any]) -> dict[str, Amounts]:
    """Return each container's allocated or actual requests, whichever is larger."""
    current: dict[str, Amounts] = {}
    status = pod.get("status") or EMPTY
    for field in ("containerStatuses", "initContainerStatuses"):
        for row in status.get(field) or NOTHING:
            actual = parse_amounts(get(row, "resources", "requests", default=EMPTY))
            _raise_to_maximum(actual, parse_amounts(row.get("allocatedResources")))
            if actual:
                current[row["name"]] = actual
    return current


def _is_resize_infeasible(pod: Mapping[str, Any]) -> bool:
    """Check whether the pod's pending resize can never fit on its node."""
    rows = get(pod, "status", "conditions", default=NOTHING)
    return any(row["type"] == "PodResizePending" and row["reason"] == "Infeasible" for row in rows)


def _add_resources(total: Amounts, more: Mapping[str, int]) -> None:
    for name, amount in more.items():
        total[name] = total.get(name, 0) + amount


def _raise_to_maximum(total: Amounts, other: Mapping[str, int]) -> None:
    """Raise each amount in `total` to at least the corresponding amount in `other`."""
    for name, amount in other.items():
        total[name] = max(total.get(name, amount), amount)
