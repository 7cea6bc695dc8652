"""Validation of Events in the core and events.k8s.io formats.

The legacy format records first and last timestamps and a count. The newer format, recognized by its
`eventTime`, records the reporting component and its action.

Upstream: pkg/apis/core/validation/events.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.fielderrors import invalid_value, required
from kubelab.api.kinds import Kind
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import Errors, iter_invalid_errors
from kubelab.sim.tree import EMPTY, Obj

NAMESPACE_MISMATCH = "does not match event.namespace"
# Maximum field lengths, in characters.
MAX_FIELD_LENGTHS = {"reportingInstance": 128, "action": 128, "reason": 128}
NOTE_LIMIT = 1024
TYPES = ("Normal", "Warning")
# Legacy fields that must be unset in the events.k8s.io API.
LEGACY_FIELDS = ("firstTimestamp", "lastTimestamp", "count")
UNSET = "needs to be unset"


def validate_event(obj: Obj, kind: Kind) -> Errors:
    """Validate a new Event. `kind` identifies the API group that the client used."""
    newer = bool(kind.group)
    namespace, involved = obj["metadata"].get("namespace", ""), obj.get("involvedObject") or EMPTY
    involved_namespace = involved.get("namespace") or ""
    where = "involvedObject.namespace"
    if not obj.get("eventTime"):
        if (involved_namespace or "default") != namespace:
            yield invalid_value(where, involved_namespace, NAMESPACE_MISMATCH)
    else:
        if not involved_namespace and namespace not in ("default", "kube-system"):
            yield invalid_value(where, involved_namespace, NAMESPACE_MISMATCH)
        yield from _validate_reporting_fields(
            obj, "reportingController" if newer else "reportingComponent"
        )
    if newer:
        yield from _validate_events_v1(obj)


def _validate_reporting_fields(obj: Obj, name: str) -> Errors:
    """Validate the reporting component, action, reason and message."""
    controller = obj.get("reportingComponent") or ""
    if not controller:
        yield required(name)
    yield from iter_invalid_errors(name, controller, formats.validate_qualified_name(controller))
    for field, max_length in MAX_FIELD_LENGTHS.items():
        text = obj.get(field) or ""
        if not text:
            yield required(field)
        if len(text) > max_length:
            yield invalid_value(field, "", f"can have at most {max_length} characters")
    if len(obj.get("message") or "") > NOTE_LIMIT:
        yield invalid_value("message", "", f"can have at most {NOTE_LIMIT} characters")


def _validate_events_v1(obj: Obj) -> Errors:
    """Validate the additional requirements of the events.k8s.io API."""
    series: Any = obj.get("series")
    if series is not None:
        if (series.get("count") or 0) < 2:
            yield invalid_value("series.count", "", "should be at least 2")
        if not series.get("lastObservedTime"):
            yield required("series.lastObservedTime")
    if not obj.get("eventTime"):
        yield required("eventTime")
    if obj.get("type") not in TYPES:
        yield invalid_value("type", "", f"has invalid value: {obj.get('type') or ''}")
    for field in LEGACY_FIELDS:
        if obj.get(field):
            yield invalid_value(field, "", UNSET)
    source = obj.get("source") or EMPTY
    if source.get("component") or source.get("host"):
        yield invalid_value("source", "", UNSET)
