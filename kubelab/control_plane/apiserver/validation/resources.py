"""Validation of container-level and pod-level resource requests and limits.

Only native resources (`cpu`, `memory` and `ephemeral-storage`) can be overcommitted. For all
others, the request must equal the limit.

Upstream: validateResourceRequirements and validatePodResources in pkg/apis/core/validation.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import (
    invalid_value,
    not_allowed,
    required,
    unsupported,
    value_not_found,
)
from kubelab.api.helpers.podresources import format_amount, get_pod_requests
from kubelab.api.objects import get
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import Errors, iter_invalid_errors
from kubelab.sim.tree import EMPTY

_OF_CONTAINERS = ("cpu", "ephemeral-storage", "memory")
_COUNTED = (
    "configmaps",
    "persistentvolumeclaims",
    "pods",
    "replicationcontrollers",
    "resourcequotas",
    "secrets",
    "services",
    "services.loadbalancers",
    "services.nodeports",
)
_STANDARD = (
    *_OF_CONTAINERS,
    *_COUNTED,
    "storage",
    "requests.cpu",
    "requests.memory",
    "requests.storage",
    "requests.ephemeral-storage",
    "limits.cpu",
    "limits.memory",
    "limits.ephemeral-storage",
)
_OF_PODS = ("cpu", "hugepages-", "memory")
_HUGE = "hugepages-"
NameValidator = Callable[[str, str], Errors]


def _is_native_resource(name: str) -> bool:
    return "/" not in name or "kubernetes.io/" in name


def is_extended_resource(name: str) -> bool:
    """Check whether a name is an extended resource, such as `example.com/gpu`."""
    return not (
        _is_native_resource(name)
        or name.startswith("requests.")
        or formats.validate_qualified_name(name)
    )


def _is_overcommit_allowed(name: str) -> bool:
    return _is_native_resource(name) and not name.startswith(_HUGE)


def validate_resource_name(name: str, path: str) -> Errors:
    """Validate a resource name."""
    problems = formats.validate_qualified_name(name)
    yield from iter_invalid_errors(path, name, problems)
    if not problems and "/" not in name and name not in _STANDARD and not name.startswith(_HUGE):
        yield invalid_value(path, name, "must be a standard resource type or fully qualified")


def validate_container_resource_name(name: str, path: str) -> Errors:
    """Validate the name of a resource that a container requests."""
    yield from validate_resource_name(name, path)
    if "/" not in name:
        if name not in _OF_CONTAINERS and not name.startswith(_HUGE):
            yield invalid_value(path, name, "must be a standard resource for containers")
    elif not _is_native_resource(name) and not is_extended_resource(name):
        yield invalid_value(path, name, "doesn't follow extended resource name standard")


def _validate_pod_resource_name(name: str, path: str) -> Errors:
    problems = list(validate_resource_name(name, path))
    yield from problems
    if not problems and not name.startswith(_OF_PODS):
        yield unsupported(path, name, _OF_PODS)


def validate_resource_quantity(name: str, value: Any, path: str) -> Errors:
    """Validate that a quantity is not negative, and is an integer for countable resources."""
    parsed = quantity.parse(value)
    if parsed < 0:
        yield invalid_value(path, value, formats.NOT_NEGATIVE)
    if (name in _COUNTED or is_extended_resource(name)) and parsed.denominator != 1:
        yield invalid_value(path, value, "must be an integer")


def _validate_huge_pages(name: str, value: Any, path: str) -> Errors:
    if not name.startswith(_HUGE):
        return
    size, parsed = quantity.parse(name.removeprefix(_HUGE)), quantity.parse(value)
    if size <= 0 or parsed <= 0 or (parsed / size).denominator != 1:
        yield invalid_value(path, value, f"{value} is not positive integer multiple of {name}")


def validate_resource_requirements(
    held: Any, field: str, claims: Any = (), named: NameValidator = validate_container_resource_name
) -> Errors:
    """Validate requests and limits. A request cannot exceed its limit."""
    limits, requests = held.get("limits") or EMPTY, held.get("requests") or EMPTY
    for part, amounts in (("limits", limits), ("requests", requests)):
        for name, value in amounts.items():
            path = f"{field}.{part}[{name}]"
            yield from named(name, path)
            yield from validate_resource_quantity(name, value, path)
            if part == "requests":
                yield from _validate_request_within_limit(name, value, limits, field)
            yield from _validate_huge_pages(name, value, path)
    names = [*limits, *requests]
    if any(name.startswith(_HUGE) for name in names) and not {"cpu", "memory"} & {*names}:
        yield not_allowed(field, "HugePages require cpu or memory")
    for index, claim in enumerate(held.get("claims") or ()):
        name = claim.get("name") or ""
        if not name:
            yield required(f"{field}.claims[{index}]")
        elif name not in claims:
            suffix = f": {', '.join(sorted(claims))}" if claims else " which is empty"
            message = f"must be one of the names in pod.spec.resourceClaims{suffix}"
            yield value_not_found(f"{field}.claims[{index}]", name)._replace(detail=message)


def _validate_request_within_limit(name: str, value: Any, limits: Any, field: str) -> Errors:
    """Validate a request against the corresponding limit."""
    if name in limits:
        limit = limits[name]
        order = quantity.compare(value, limit)
        if order and not _is_overcommit_allowed(name):
            message = f"must be equal to {name} limit of {limit}"
            yield invalid_value(f"{field}.requests", value, message)
        elif order > 0:
            message = f"must be less than or equal to {name} limit of {limit}"
            yield invalid_value(f"{field}.requests", value, message)
    elif not _is_overcommit_allowed(name):
        yield required(f"{field}.limits", "Limit must be set for non overcommitable resources")


def _get_request_family(spec: Any, name: str) -> str:
    """Return the suffix family of the first request for a resource, in which a sum is written."""
    containers = (*(spec.get("containers") or ()), *(spec.get("initContainers") or ()))
    amounts = (get(container, "resources", "requests", name) for container in containers)
    return quantity.get_suffix_family(next(filter(None, amounts), "0"))


def validate_pod_resources(spec: Any, field: str) -> Errors:
    """Validate pod-level requests and limits against those of the containers."""
    requirements = spec.get("resources")
    if requirements is None:
        return
    if requirements.get("claims") is not None:
        message = "claims cannot be set for Resources at pod-level"
        yield not_allowed(f"{field}.claims", message)
    yield from validate_resource_requirements(requirements, field, (), _validate_pod_resource_name)
    containers = spec.get("containers") or ()
    requests, limits = requirements.get("requests") or EMPTY, requirements.get("limits") or EMPTY
    together = get_pod_requests({"spec": spec}, pod_level=False, overhead=False)
    for name, amount in together.items():
        # Only a pod gets default requests, so a template can lack one.
        if name in requests and amount > quantity.milli_value(requests[name]):
            text = format_amount(name, amount, _get_request_family(spec, name))
            message = f"must be greater than or equal to aggregate container requests of {text}"
            yield invalid_value(f"{field}.requests[{name}]", requests[name], message)
    for index, container in enumerate(containers):
        for name, value in ((container.get("resources") or EMPTY).get("limits") or {}).items():
            if name in limits and quantity.compare(value, limits[name]) > 0:
                message = f"must be less than or equal to pod limits of {limits[name]}"
                yield invalid_value(f"{field}.containers[{index}][{name}].limits", value, message)
