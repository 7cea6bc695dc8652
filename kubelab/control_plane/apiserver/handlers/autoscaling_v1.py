"""Conversion of HorizontalPodAutoscalers between autoscaling/v2 and autoscaling/v1.

Version v1 has fields only for CPU utilization. The other metrics, the behavior and the conditions
travel as JSON in annotations, so that a client that uses v1 does not erase them.

Upstream: pkg/apis/autoscaling/v1/conversion.go.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from kubelab.api import kinds
from kubelab.api.objects import EMPTY, Obj, annotations_of, freeze, get, merge_fields
from kubelab.control_plane.apiserver.schemas import strict

PREFIX = "autoscaling.alpha.kubernetes.io/"
METRICS, CURRENT_METRICS = f"{PREFIX}metrics", f"{PREFIX}current-metrics"
BEHAVIOR, CONDITIONS = f"{PREFIX}behavior", f"{PREFIX}conditions"

_NAME, _SELECTOR = "metric.name", "metric.selector"
# For each metric source: its fields in v1, and their paths in v2. In a spec, `*` is `target`,
# and in a status it is `current`.
_RESOURCE = {
    "name": "name",
    "*AverageUtilization": "*.averageUtilization",
    "*AverageValue": "*.averageValue",
}
SOURCE_FIELDS = {
    "object": {
        "target": "describedObject",
        "metricName": _NAME,
        "*Value": "*.value",
        "selector": _SELECTOR,
        "averageValue": "*.averageValue",
    },
    "pods": {"metricName": _NAME, "*AverageValue": "*.averageValue", "selector": _SELECTOR},
    "resource": _RESOURCE,
    "containerResource": {**_RESOURCE, "container": "container"},
    "external": {
        "metricName": _NAME,
        "metricSelector": _SELECTOR,
        "*Value": "*.value",
        "*AverageValue": "*.averageValue",
    },
}
# Quantities that are not optional in v1, and are therefore written as zero when they are unset.
REQUIRED = {
    "object": ("targetValue", "currentValue"),
    "pods": ("targetAverageValue", "currentAverageValue"),
    "resource": ("currentAverageValue",),
    "containerResource": ("currentAverageValue",),
    "external": ("currentValue",),
}
RULE_FIELDS = ("stabilizationWindowSeconds", "selectPolicy", "policies", "tolerance")


def to_v1(obj: Obj) -> Obj:
    """Convert an autoscaler from v2 to v1."""
    spec = dict(obj.get("spec") or EMPTY)
    status = {"currentReplicas": 0, "desiredReplicas": 0, **(obj.get("status") or EMPTY)}
    metrics, current = spec.pop("metrics", None) or (), status.pop("currentMetrics", None) or ()
    targets = [value for m in metrics if (value := _get_cpu_utilization(m, "target")) is not None]
    if targets:
        spec["targetCPUUtilizationPercentage"] = targets[0]
    for metric in current:
        if (value := _get_cpu_utilization(metric, "current")) is not None:
            status["currentCPUUtilizationPercentage"] = value
    extras = {
        METRICS: [
            _metric_to_v1(m, "target") for m in metrics if _get_cpu_utilization(m, "target") is None
        ],
        CURRENT_METRICS: [_metric_to_v1(metric, "current") for metric in current],
        BEHAVIOR: _behavior_to_v1(spec.pop("behavior", None)),
        CONDITIONS: status.pop("conditions", None),
    }
    annotations = {
        key: json.dumps(value, separators=(",", ":")) for key, value in extras.items() if value
    }
    return _rebuild_autoscaler(obj, annotations, spec=spec, status=status)


def from_v1(obj: Obj) -> Obj:
    """Convert an autoscaler from v1 to v2. Annotations that cannot be decoded are ignored."""
    spec, status = dict(obj.get("spec") or EMPTY), dict(obj.get("status") or EMPTY)
    spec |= _decode_annotation(
        obj, METRICS, "spec", "metrics", lambda rows: [_metric_from_v1(m, "target") for m in rows]
    )
    spec |= _decode_annotation(
        obj, BEHAVIOR, "spec", "behavior", lambda value: _rename_keys(value, str.lower)
    )
    if (percent := spec.pop("targetCPUUtilizationPercentage", None)) is not None:
        cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": percent}}
        spec["metrics"] = [*spec.get("metrics", ()), {"type": "Resource", "resource": cpu}]
    if (percent := status.pop("currentCPUUtilizationPercentage", None)) is not None:
        cpu = {"name": "cpu", "current": {"averageUtilization": percent}}
        status["currentMetrics"] = [{"type": "Resource", "resource": cpu}]
    status |= _decode_annotation(
        obj,
        CURRENT_METRICS,
        "status",
        "currentMetrics",
        lambda rows: [_metric_from_v1(m, "current") for m in rows],
    )
    status |= _decode_annotation(obj, CONDITIONS, "status", "conditions", list)
    return _rebuild_autoscaler(obj, {}, spec=spec, status=status or None)


def _rebuild_autoscaler(obj: Obj, annotations: dict[str, str], **parts: object) -> Obj:
    """Replace the round-trip annotations, the spec and the status."""
    own = (METRICS, CURRENT_METRICS, BEHAVIOR, CONDITIONS)
    kept = {key: value for key, value in annotations_of(obj).items() if key not in own}
    metadata = merge_fields(obj.get("metadata") or EMPTY, annotations=kept | annotations or None)
    return merge_fields(obj, metadata=metadata, **parts)


def _decode_annotation(
    obj: Obj, annotation: str, part: str, field: str, convert: Callable[[Any], object]
) -> Obj:
    """Return `{field: value}` for an annotation, or nothing if it is missing or malformed."""
    try:
        value = freeze({part: {field: convert(json.loads(annotations_of(obj)[annotation]))}})
    except (KeyError, ValueError, TypeError, AttributeError, RecursionError):
        return EMPTY
    decoded, _, error = strict.decode_strict(
        kinds.get_by_qualified_name("autoscaling/v2/HorizontalPodAutoscaler"), value
    )
    value = get(decoded, part, field) if error is None else None
    return Obj({field: value}) if value else EMPTY


def _get_cpu_utilization(metric: Obj, part: str) -> int | None:
    is_cpu = get(metric, "resource", "name") == "cpu"
    return get(metric, "resource", part, "averageUtilization") if is_cpu else None


def _metric_to_v1(metric: Obj, part: str) -> dict[str, Any]:
    result = {"type": metric.get("type", "")}
    for source, fields in SOURCE_FIELDS.items():
        if metric.get(source) is None:
            continue
        result[source] = {}
        for pattern, path in fields.items():
            name = pattern.replace("*", part)
            value = get(metric[source], *path.replace("*", part).split("."))
            if path == "describedObject" and value:
                value = {key: value[key] for key in ("kind", "name", "apiVersion") if key in value}
            if value is not None or name in REQUIRED[source]:
                result[source][name] = "0" if value is None else value
    return result


def _metric_from_v1(metric: dict[str, Any], part: str) -> dict[str, Any]:
    result = {"type": metric.get("type", "")}
    for source, fields in SOURCE_FIELDS.items():
        if metric.get(source) is None:
            continue
        converted: dict[str, Any] = {part: {}}
        for pattern, path in fields.items():
            if (value := metric[source].get(pattern.replace("*", part))) is not None:
                parent, _, name = path.replace("*", part).rpartition(".")
                (converted.setdefault(parent, {}) if parent else converted)[name] = value
        if part == "target":
            converted[part]["type"] = _infer_target_type(source, converted[part])
        result[source] = converted
    return result


def _infer_target_type(source: str, target: dict[str, Any]) -> str:
    if "averageUtilization" in target:
        return "Utilization"
    if source == "object":
        return "AverageValue" if "averageValue" in target else "Value"
    return "Value" if "value" in target else "AverageValue"


def _behavior_to_v1(behavior: Obj | None) -> object:
    """Encode the behavior like upstream's internal struct, with capitalized keys and nulls."""
    if behavior is None:
        return None
    directions: dict[str, object] = dict.fromkeys(("scaleUp", "scaleDown"))
    for direction in directions:
        if (rules := behavior.get(direction)) is not None:
            policies = [
                {key: policy.get(key) for key in ("type", "value", "periodSeconds")}
                for policy in rules.get("policies") or ()
            ]
            directions[direction] = {
                **{key: rules.get(key) for key in RULE_FIELDS},
                "policies": policies or None,
            }
    return _rename_keys(directions, str.upper)


def _rename_keys(value: object, change_case: Callable[[str], str]) -> object:
    """Change the case of the first letter of every key."""
    if isinstance(value, list):
        return [_rename_keys(item, change_case) for item in value]
    if isinstance(value, dict):
        return {
            change_case(key[:1]) + key[1:]: _rename_keys(item, change_case)
            for key, item in value.items()
        }
    return value
