"""Validation of HorizontalPodAutoscalers: replica bounds, metrics and scaling behavior.

Upstream: pkg/apis/autoscaling/validation.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_required_format,
)
from kubelab.control_plane.apiserver.validation.resources import validate_container_resource_name
from kubelab.sim.tree import EMPTY, Obj

# The field for each metric type, in the order that upstream checks them.
METRICS = {
    "Object": "object",
    "External": "external",
    "Pods": "pods",
    "Resource": "resource",
    "ContainerResource": "containerResource",
}
MAX_PERIOD_SECONDS, MAX_STABILIZATION_WINDOW_SECONDS = 1800, 3600
NOT_POSITIVE = "must be greater than zero"


def validate_horizontal_pod_autoscaler(obj: Obj) -> Errors:
    """Validate a HorizontalPodAutoscaler. Its scale target must specify an API group."""
    spec = obj.get("spec") or EMPTY
    low, high = spec.get("minReplicas"), spec.get("maxReplicas") or 0
    metrics = spec.get("metrics") or ()
    if low is not None and low < 0:
        yield invalid_value("spec.minReplicas", low, formats.NOT_NEGATIVE)
    if high == 0:
        yield required("spec.maxReplicas", "must be set and greater than 0")
    elif high < 0:
        yield invalid_value("spec.maxReplicas", high, "must be greater than or equal to 1")
    if low is not None and high < low:
        message = "must be greater than or equal to `minReplicas`"
        yield invalid_value("spec.maxReplicas", high, message)
    target = spec.get("scaleTargetRef") or EMPTY
    yield from _validate_object_reference(target, "spec.scaleTargetRef", grouped=True)
    for index, metric in enumerate(metrics):
        yield from _validate_metric_spec(metric, f"spec.metrics[{index}]")
    if low == 0 and not any(metric.get("type") in ("Object", "External") for metric in metrics):
        message = (
            "must specify at least one Object or External metric to support scaling to zero "
            "replicas"
        )
        yield not_allowed("spec.metrics", message)
    for key in ("scaleUp", "scaleDown"):
        rules = (spec.get("behavior") or EMPTY).get(key)
        if rules is not None:
            yield from _validate_scaling_rules(rules, f"spec.behavior.{key}")


def _validate_object_reference(reference: Any, path: str, *, grouped: bool = False) -> Errors:
    """Validate a CrossVersionObjectReference."""
    for key in ("kind", "name"):
        yield from validate_required_format(
            f"{path}.{key}", reference.get(key), formats.check_path_segment
        )
    version = reference.get("apiVersion") or ""
    if version.count("/") > 1:
        yield invalid_value(
            f"{path}.apiVersion", version, f"unexpected GroupVersion string: {version}"
        )
    elif grouped and not version.rpartition("/")[0]:
        yield invalid_value(f"{path}.apiVersion", version, "apiVersion must specify API group")


def _validate_metric_spec(metric: Any, path: str) -> Errors:
    kind, allowed = metric.get("type") or "", sorted(METRICS)
    specified = [(name, field) for name, field in METRICS.items() if metric.get(field) is not None]
    if not kind:
        yield required(f"{path}.type", "must specify a metric source type")
    if kind not in METRICS:
        yield unsupported(f"{path}.type", kind, allowed)
    if specified:
        name, field = specified[0]
        yield from _validate_metric_source(name, metric[field], f"{path}.{field}")
    if kind not in METRICS:
        # Upstream checks the type twice, so this error appears twice.
        yield unsupported(f"{path}.type", kind, allowed)
    elif metric.get(METRICS[kind]) is None:
        message = "must populate information for the given metric source"
        yield required(f"{path}.{METRICS[kind]}", message)
    for name, field in specified if len(specified) != 1 else ():
        if name != kind:
            yield not_allowed(f"{path}.{field}", "must populate the given metric source only")


def _validate_metric_source(kind: str, source: Any, path: str) -> Errors:
    """Validate a metric source and its target."""
    target = source.get("target") or EMPTY
    if kind == "Object":
        yield from _validate_object_reference(
            source.get("describedObject") or EMPTY, f"{path}.describedObject"
        )
    if kind in ("Object", "External", "Pods"):
        name = (source.get("metric") or EMPTY).get("name") or ""
        if not name:
            yield required(f"{path}.metric.name", "must specify a metric name")
        else:
            yield from iter_invalid_errors(
                f"{path}.metric.name", name, formats.check_path_segment(name)
            )
    elif not source.get("name"):
        yield required(f"{path}.name", "must specify a resource name")
    elif kind == "ContainerResource":
        yield from validate_container_resource_name(source["name"], f"{path}.name")
    if kind == "ContainerResource":
        name = source.get("container") or ""
        if not name:
            yield required(f"{path}.container", "must specify a container")
        else:
            yield from iter_invalid_errors(
                f"{path}.container", name, formats.validate_dns1123_label(name)
            )
    yield from _validate_metric_target(target, f"{path}.target")
    yield from _validate_target_value(kind, target, f"{path}.target")


def _validate_metric_target(target: Any, path: str) -> Errors:
    kind, percent = target.get("type") or "", target.get("averageUtilization")
    if not kind:
        yield required(f"{path}.type", "must specify a metric target type")
    if kind not in ("Utilization", "Value", "AverageValue"):
        message = "must be either Utilization, Value, or AverageValue"
        yield invalid_value(f"{path}.type", kind, message)
    for key in ("value", "averageValue"):
        if target.get(key) is not None and quantity.parse(target[key]) <= 0:
            yield invalid_value(f"{path}.{key}", target[key], "must be positive")
    if percent is not None and percent < 1:
        yield invalid_value(f"{path}.averageUtilization", percent, "must be greater than 0")


def _validate_target_value(kind: str, target: Any, path: str) -> Errors:
    """Validate that a target sets the value field that its metric type requires."""
    value, average, percent = (
        target.get(key) for key in ("value", "averageValue", "averageUtilization")
    )
    if kind == "Pods":
        if average is None:
            yield required(f"{path}.averageValue", "must specify a positive target averageValue")
    elif kind in ("Object", "External"):
        if value is None and average is None:
            what = "value or averageValue"
            if kind == "External":
                what = "value for metric or a per-pod target"
            yield required(f"{path}.averageValue", f"must set either a target {what}")
        elif kind == "External" and value is not None and average is not None:
            message = "may not set both a target value for metric and a per-pod target"
            yield not_allowed(f"{path}.value", message)
    elif percent is None and average is None:
        message = "must set either a target raw value or a target utilization"
        yield required(f"{path}.averageUtilization", message)
    elif percent is not None and average is not None:
        message = "may not set both a target raw value and a target utilization"
        yield not_allowed(f"{path}.averageValue", message)


def _validate_scaling_rules(rules: Any, path: str) -> Errors:
    """Validate the scale-up or scale-down rules."""
    window, choice = rules.get("stabilizationWindowSeconds"), rules.get("selectPolicy")
    field = f"{path}.stabilizationWindowSeconds"
    if window is not None and window < 0:
        yield invalid_value(field, window, "must be greater than or equal to zero")
    if window is not None and window > MAX_STABILIZATION_WINDOW_SECONDS:
        yield invalid_value(
            field, window, f"must be less than or equal to {MAX_STABILIZATION_WINDOW_SECONDS}"
        )
    if choice not in (None, "Disabled", "Max", "Min"):
        yield unsupported(f"{path}.selectPolicy", choice, ["Disabled", "Max", "Min"])
    if not rules.get("policies"):
        yield required(f"{path}.policies", "must specify at least one Policy")
    for index, policy in enumerate(rules.get("policies") or ()):
        inner, kind = f"{path}.policies[{index}]", policy.get("type") or ""
        if kind not in ("Percent", "Pods"):
            yield unsupported(f"{inner}.type", kind, ["Percent", "Pods"])
        for key in ("value", "periodSeconds"):
            if (policy.get(key) or 0) <= 0:
                yield invalid_value(f"{inner}.{key}", policy.get(key) or 0, NOT_POSITIVE)
        seconds = policy.get("periodSeconds") or 0
        if seconds > MAX_PERIOD_SECONDS:
            message = f"must be less than or equal to {MAX_PERIOD_SECONDS}"
            yield invalid_value(f"{inner}.periodSeconds", seconds, message)
    tolerance = rules.get("tolerance")
    if tolerance is not None and quantity.parse(tolerance) < 0:
        yield invalid_value(f"{path}.tolerance", tolerance, formats.NOT_NEGATIVE)
