"""Validation of PodDisruptionBudgets, RBAC objects, PriorityClasses and Leases.

Upstream: pkg/apis/{policy,rbac,scheduling,coordination}/validation.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats, scaling, storage
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_label_selector,
    validate_non_negative,
)
from kubelab.sim.tree import EMPTY, Obj

HIGHEST_USER_PRIORITY = 1_000_000_000
SYSTEM_PRIORITIES = ("system-node-critical", "system-cluster-critical")
RBAC = "rbac.authorization.k8s.io"


def validate_pod_disruption_budget(obj: Obj) -> Errors:
    """Validate a PodDisruptionBudget."""
    spec = obj.get("spec") or EMPTY
    low, high = spec.get("minAvailable"), spec.get("maxUnavailable")
    if low is not None and high is not None:
        internal = Obj(
            {
                "MinAvailable": low,
                "Selector": spec.get("selector"),
                "MaxUnavailable": high,
                "UnhealthyPodEvictionPolicy": spec.get("unhealthyPodEvictionPolicy"),
            }
        )
        yield invalid_value("spec", internal, "minAvailable and maxUnavailable cannot be both set")
    for key, value in (("minAvailable", low), ("maxUnavailable", high)):
        if value is not None:
            problems = formats.check_int_or_percent(value) + formats.check_max_100_percent(value)
            yield from iter_invalid_errors(f"spec.{key}", value, problems)
    yield from validate_label_selector(spec.get("selector"), "spec.selector")
    policy, allowed = spec.get("unhealthyPodEvictionPolicy"), ["AlwaysAllow", "IfHealthyBudget"]
    if policy is not None and policy not in allowed:
        yield unsupported("spec.unhealthyPodEvictionPolicy", policy, allowed)


def validate_role(obj: Obj) -> Errors:
    """Validate a Role or ClusterRole."""
    namespaced = obj.get("kind") == "Role"
    for index, rule in enumerate(obj.get("rules") or ()):
        path = f"rules[{index}]"
        if not rule.get("verbs"):
            yield required(f"{path}.verbs", "verbs must contain at least one value")
        if rule.get("nonResourceURLs"):
            if namespaced:
                message = "namespaced rules cannot apply to non-resource URLs"
                yield invalid_value(f"{path}.nonResourceURLs", rule["nonResourceURLs"], message)
            if any(rule.get(key) for key in ("apiGroups", "resources", "resourceNames")):
                message = "rules cannot apply to both regular resources and non-resource URLs"
                yield invalid_value(f"{path}.nonResourceURLs", rule["nonResourceURLs"], message)
            continue
        if not rule.get("apiGroups"):
            message = "resource rules must supply at least one api group"
            yield required(f"{path}.apiGroups", message)
        if not rule.get("resources"):
            message = "resource rules must supply at least one resource"
            yield required(f"{path}.resources", message)


def validate_role_binding(obj: Obj) -> Errors:
    """Validate a RoleBinding or ClusterRoleBinding."""
    ref = obj.get("roleRef") or EMPTY
    if ref.get("apiGroup") != RBAC:
        yield unsupported("roleRef.apiGroup", ref.get("apiGroup") or "", [RBAC])
    allowed = ["Role", "ClusterRole"] if obj.get("kind") == "RoleBinding" else ["ClusterRole"]
    kind, name = ref.get("kind") or "", ref.get("name") or ""
    if kind not in allowed:
        yield unsupported("roleRef.kind", kind, allowed)
    if not name:
        yield required("roleRef.name")
    for index, subject in enumerate(obj.get("subjects") or ()):
        yield from _validate_subject(subject, f"subjects[{index}]", obj)


def _validate_subject(subject: Any, path: str, obj: Obj) -> Errors:
    name, kind = subject.get("name") or "", subject.get("kind") or ""
    if not name:
        yield required(f"{path}.name")
    group = subject.get("apiGroup") or ""
    if kind == "ServiceAccount":
        if name:
            yield from iter_invalid_errors(
                f"{path}.name", name, formats.validate_dns1123_subdomain(name)
            )
        if group:
            yield unsupported(f"{path}.apiGroup", group, [""])
        if obj.get("kind") == "ClusterRoleBinding" and not subject.get("namespace"):
            yield required(f"{path}.namespace")
    elif kind not in ("User", "Group"):
        yield unsupported(f"{path}.kind", kind, ["ServiceAccount", "User", "Group"])
    elif group != RBAC:
        yield unsupported(f"{path}.apiGroup", group, [RBAC])


def validate_role_binding_update(old: Obj, new: Obj) -> Errors:
    """Validate a binding update. The roleRef is immutable."""
    yield from validate_role_binding(new)
    ref = new.get("roleRef") or EMPTY
    if old.get("roleRef") != ref:
        internal = Obj(
            {
                "APIGroup": ref.get("apiGroup", ""),
                "Kind": ref.get("kind", ""),
                "Name": ref.get("name", ""),
            }
        )
        yield invalid_value("roleRef", internal, "cannot change roleRef")


def validate_priority_class(obj: Obj) -> Errors:
    """Validate a PriorityClass."""
    name, value = (obj.get("metadata") or EMPTY).get("name") or "", obj.get("value") or 0
    if name.startswith("system-") and name not in SYSTEM_PRIORITIES:
        message = (
            "priority class names with 'system-' prefix are reserved for system use only. "
            f"error: {name} is not a known system priority class"
        )
        yield not_allowed("metadata.name", message)
    elif value > HIGHEST_USER_PRIORITY and name not in SYSTEM_PRIORITIES:
        message = f"maximum allowed value of a user defined priority is {HIGHEST_USER_PRIORITY}"
        yield not_allowed("value", message)
    if obj.get("preemptionPolicy") not in (None, "Never", "PreemptLowerPriority"):
        allowed = ["PreemptLowerPriority", "Never"]
        yield unsupported("preemptionPolicy", obj["preemptionPolicy"], allowed)


def validate_priority_class_update(old: Obj, new: Obj) -> Errors:
    """Validate a PriorityClass update. The value and preemption policy are immutable."""
    if (old.get("value") or 0) != (new.get("value") or 0):
        yield not_allowed("value", "may not be changed in an update.")
    if old.get("preemptionPolicy") != new.get("preemptionPolicy"):
        yield invalid_value("preemptionPolicy", new.get("preemptionPolicy"), formats.IMMUTABLE)


def validate_lease(obj: Obj) -> Errors:
    """Validate a Lease."""
    spec = obj.get("spec") or EMPTY
    seconds, changes = spec.get("leaseDurationSeconds"), spec.get("leaseTransitions")
    if seconds is not None and seconds <= 0:
        yield invalid_value("spec.leaseDurationSeconds", seconds, "must be greater than 0")
    yield from validate_non_negative(changes, "spec.leaseTransitions")


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    ("autoscaling", "HorizontalPodAutoscaler"): scaling.validate_horizontal_pod_autoscaler,
    ("coordination.k8s.io", "Lease"): validate_lease,
    ("policy", "PodDisruptionBudget"): validate_pod_disruption_budget,
    (RBAC, "ClusterRole"): validate_role,
    (RBAC, "ClusterRoleBinding"): validate_role_binding,
    (RBAC, "Role"): validate_role,
    (RBAC, "RoleBinding"): validate_role_binding,
    ("scheduling.k8s.io", "PriorityClass"): validate_priority_class,
    ("storage.k8s.io", "StorageClass"): storage.validate_storage_class,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    (RBAC, "ClusterRoleBinding"): validate_role_binding_update,
    (RBAC, "RoleBinding"): validate_role_binding_update,
    ("scheduling.k8s.io", "PriorityClass"): validate_priority_class_update,
    ("storage.k8s.io", "StorageClass"): storage.validate_storage_class_update,
}
