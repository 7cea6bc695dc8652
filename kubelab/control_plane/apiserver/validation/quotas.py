"""Validation of ResourceQuotas and LimitRanges.

A quota with scopes counts only matching objects, so it can limit only the resources that those
scopes support.

Upstream: ValidateResourceQuotaSpec and ValidateLimitRange in pkg/apis/core/validation.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import FieldError, invalid_value, not_allowed, required
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_immutable_field,
)
from kubelab.sim.tree import EMPTY, Obj

COMPUTE = ("cpu", "limits.cpu", "limits.memory", "memory", "requests.cpu", "requests.memory")
COUNTED = (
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
STANDARD = (
    *COMPUTE,
    *COUNTED,
    "ephemeral-storage",
    "limits.ephemeral-storage",
    "requests.ephemeral-storage",
    "requests.storage",
)
# Pairs of mutually exclusive pod scopes.
CONFLICTING_SCOPES = (("BestEffort", "NotBestEffort"), ("Terminating", "NotTerminating"))
EXISTS_ONLY_SCOPES = (*CONFLICTING_SCOPES[0], *CONFLICTING_SCOPES[1], "CrossNamespacePodAffinity")
SCOPES = (*EXISTS_ONLY_SCOPES, "PriorityClass", "VolumeAttributesClass")
ONLY_EXISTS = (
    "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, "
    "ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, "
    "ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity"
)
LIMITED = ("Pod", "Container", "PersistentVolumeClaim")
NO_STORAGE = "either minimum or maximum storage value is required, but neither was provided"
VALUES_REQUIRED = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"
VALUES_FORBIDDEN = (
    "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"
)


def validate_resource_quota(obj: Obj) -> Errors:
    """Validate a ResourceQuota."""
    spec = obj.get("spec") or EMPTY
    hard = spec.get("hard") or EMPTY
    for name in sorted(hard):
        path = f"spec.hard[{name}]"
        problems = formats.validate_qualified_name(name)
        yield from iter_invalid_errors(path, name, problems)
        if "/" not in name and name not in STANDARD and "hugepages-" not in name:
            if not problems:
                yield invalid_value(
                    path, name, "must be a standard resource type or fully qualified"
                )
            yield invalid_value(path, name, "must be a standard resource for quota")
        value = quantity.parse(hard[name])
        if value < 0:
            yield invalid_value(path, hard[name], formats.NOT_NEGATIVE)
        if (name in COUNTED or _is_extended(name)) and value % 1:
            yield invalid_value(path, hard[name], "must be an integer")
    yield from _validate_scopes(spec, hard)
    yield from _validate_scope_selector(spec, hard)


def _is_extended(name: str) -> bool:
    return "/" in name and "kubernetes.io/" not in name and not name.startswith("requests.")


def _is_scope_valid_for_resource(scope: str, resource: str) -> bool:
    """Check whether a quota with the given scope can limit a resource."""
    if resource not in STANDARD:
        return True
    if scope == "VolumeAttributesClass":
        return resource in ("persistentvolumeclaims", "requests.storage")
    return resource == "pods" or (scope != "BestEffort" and resource in COMPUTE)


def _validate_scopes(spec: Obj, hard: Any) -> Errors:
    scopes = list(spec.get("scopes") or ())
    for scope in scopes:
        if scope not in SCOPES:
            yield invalid_value("spec.scopes", scopes, "unsupported scope")
        for name in sorted(hard):
            if not _is_scope_valid_for_resource(scope, name):
                yield invalid_value("spec.scopes", scopes, "unsupported scope applied to resource")
    for pair in CONFLICTING_SCOPES:
        if all(scope in scopes for scope in pair):
            yield invalid_value("spec.scopes", scopes, "conflicting scopes")


def _validate_scope_selector(spec: Obj, hard: Any) -> Errors:
    scope_selector = spec.get("scopeSelector") or EMPTY
    path, seen = "spec.scopeSelector.matchExpressions", []
    for item in scope_selector.get("matchExpressions") or ():
        scope, operator = item.get("scopeName", ""), item.get("operator", "")
        values = list(item.get("values") or ())
        seen.append(scope)
        if scope not in SCOPES:
            yield invalid_value(f"{path}.scopeName", scope, "unsupported scope")
        for name in sorted(hard):
            if not _is_scope_valid_for_resource(scope, name):
                yield invalid_value(path, scope_selector, "unsupported scope applied to resource")
        if scope in EXISTS_ONLY_SCOPES and operator != "Exists":
            yield invalid_value(f"{path}.operator", operator, ONLY_EXISTS)
        if operator in ("In", "NotIn"):
            if not values:
                yield required(f"{path}.values", VALUES_REQUIRED)
        elif operator in ("Exists", "DoesNotExist"):
            if values:
                yield invalid_value(f"{path}.values", values, VALUES_FORBIDDEN)
        else:
            yield invalid_value(f"{path}.operator", operator, "not a valid selector operator")
    for pair in CONFLICTING_SCOPES:
        if all(scope in seen for scope in pair):
            yield invalid_value(path, list(spec.get("scopes") or ()), "conflicting scopes")


def validate_resource_quota_update(old: Obj, new: Obj) -> Errors:
    """Validate a ResourceQuota update. The scopes are immutable."""
    yield from validate_resource_quota(new)
    yield from validate_immutable_field(old, new, "spec.scopes")


def validate_limit_range(obj: Obj) -> Errors:
    """Validate a LimitRange, which requires min <= defaultRequest <= default <= max."""
    seen: list[str] = []
    for index, item in enumerate((obj.get("spec") or EMPTY).get("limits") or ()):
        path, type_ = f"spec.limits[{index}]", item.get("type", "")
        yield from iter_invalid_errors(
            f"{path}.type", type_, formats.validate_qualified_name(type_)
        )
        if "/" not in type_ and type_ not in LIMITED:
            text = "must be a standard limit type or fully qualified"
            yield invalid_value(f"{path}.type", type_, text)
        if type_ in seen:
            yield FieldError("FieldValueDuplicate", f"{path}.type", type_)
        seen.append(type_)
        low, high = item.get("min") or EMPTY, item.get("max") or EMPTY
        default, request = item.get("default") or EMPTY, item.get("defaultRequest") or EMPTY
        for field in ("max", "min", "default", "defaultRequest", "maxLimitRequestRatio"):
            if type_ != "Pod" or not field.startswith("default"):
                for name in sorted(item.get(field) or EMPTY):
                    yield from _validate_limit_resource_name(type_, name, f"{path}.{field}[{name}]")
        if type_ == "Pod":
            for field in ("default", "defaultRequest"):
                if item.get(field):
                    text = "may not be specified when `type` is 'Pod'"
                    yield not_allowed(f"{path}.{field}", text)
            default = request = EMPTY
        if type_ == "PersistentVolumeClaim" and "storage" not in {**low, **high}:
            yield required(f"{path}.limits", NO_STORAGE)
        ratios = item.get("maxLimitRequestRatio") or EMPTY
        for name in sorted({**low, **high, **default, **request, **ratios}):
            yield from _validate_bounds_order(
                name, path, low.get(name), high.get(name), default.get(name), request.get(name)
            )
            if name in ratios:
                where = f"{path}.maxLimitRequestRatio[{name}]"
                yield from _validate_ratio(where, ratios[name], low.get(name), high.get(name))
            if name in default and name in request:
                yield from _validate_no_overcommit(name, default[name], request[name], path)


def _validate_limit_resource_name(type_: str, name: str, path: str) -> Errors:
    problems = formats.validate_qualified_name(name)
    yield from iter_invalid_errors(path, name, problems)
    is_huge_pages = name.startswith(("hugepages-", "requests.hugepages-"))
    if (
        not problems
        and "/" not in name
        and name not in (*STANDARD, "storage")
        and not is_huge_pages
    ):
        yield invalid_value(path, name, "must be a standard resource type or fully qualified")
    if type_ not in ("Pod", "Container"):
        return
    if "/" not in name:
        if name not in ("cpu", "memory", "ephemeral-storage") and not name.startswith("hugepages-"):
            yield invalid_value(path, name, "must be a standard resource for containers")
    elif "kubernetes.io/" not in name and (problems or not _is_extended(name)):
        yield invalid_value(path, name, "doesn't follow extended resource name standard")


def _validate_no_overcommit(name: str, default: str, request: str, path: str) -> Errors:
    """Require the default request to equal the limit for extended resources and huge pages."""
    is_native = "/" not in name or "kubernetes.io/" in name
    if (not is_native or name.startswith("hugepages-")) and quantity.compare(default, request):
        message = f"default value {default} must equal to defaultRequest value {request} in {name}"
        yield invalid_value(f"{path}.defaultRequest[{name}]", request, message)


def _validate_ratio(path: str, ratio: str, low: Any, high: Any) -> Errors:
    if quantity.compare(ratio, "1") < 0:
        yield invalid_value(path, ratio, f"ratio {ratio} is less than 1")
    if low is not None and high is not None and quantity.parse(low):
        max_ratio = quantity.parse(high) / quantity.parse(low)
        if quantity.parse(ratio) > max_ratio:
            yield invalid_value(
                path, ratio, f"ratio {ratio} is greater than max/min = {float(max_ratio):f}"
            )


def _validate_bounds_order(
    name: str, path: str, low: Any, high: Any, default: Any, request: Any
) -> Errors:
    def is_greater(one: Any, other: Any) -> bool:
        return one is not None and other is not None and quantity.compare(one, other) > 0

    if is_greater(low, high):
        message = f"min value {low} is greater than max value {high}"
        yield invalid_value(f"{path}.min[{name}]", low, message)
    if is_greater(low, request):
        message = f"min value {low} is greater than default request value {request}"
        yield invalid_value(f"{path}.defaultRequest[{name}]", request, message)
    if is_greater(request, high):
        message = f"default request value {request} is greater than max value {high}"
        yield invalid_value(f"{path}.defaultRequest[{name}]", request, message)
    if is_greater(request, default):
        message = f"default request value {request} is greater than default limit value {default}"
        yield invalid_value(f"{path}.defaultRequest[{name}]", request, message)
    if is_greater(low, default):
        message = f"min value {low} is greater than default value {default}"
        yield invalid_value(f"{path}.default[{name}]", low, message)
    if is_greater(default, high):
        message = f"default value {default} is greater than max value {high}"
        yield invalid_value(f"{path}.default[{name}]", high, message)
