"""Validation of the kinds with few rules, such as RuntimeClass and CSIDriver.

Upstream: pkg/apis/{apps,node,storage,storagemigration}/validation.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.fielderrors import duplicate, invalid_value, required
from kubelab.control_plane.apiserver.validation import formats, internal_form
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_immutable_field,
    validate_non_negative,
)
from kubelab.sim.tree import EMPTY, Obj, get

MIN_TOKEN_SECONDS, MAX_TOKEN_SECONDS = 600, 1 << 32


def validate_controller_revision(obj: Obj) -> Errors:
    """Validate a ControllerRevision."""
    if obj.get("data") is None:
        yield required("data", "data is mandatory")
    yield from validate_non_negative(obj.get("revision"), "revision")


def validate_controller_revision_update(old: Obj, new: Obj) -> Errors:
    """Validate a ControllerRevision update. The data is immutable."""
    yield from validate_controller_revision(new)
    yield from validate_immutable_field(old, new, "data")


def validate_runtime_class(obj: Obj) -> Errors:
    """Validate a RuntimeClass."""
    handler = obj.get("handler") or ""
    yield from iter_invalid_errors("handler", handler, formats.validate_dns1123_label(handler))


def validate_runtime_class_update(old: Obj, new: Obj) -> Errors:
    """Validate a RuntimeClass update. The handler is immutable."""
    yield from validate_immutable_field(old, new, "handler")


def validate_csi_driver(obj: Obj) -> Errors:
    """Validate the audiences and lifetimes of a CSIDriver's token requests."""
    audiences: list[str] = []
    for index, token_request in enumerate((obj.get("spec") or EMPTY).get("tokenRequests") or ()):
        path, audience = f"spec.tokenRequests[{index}]", token_request.get("audience") or ""
        seconds = token_request.get("expirationSeconds")
        if audience in audiences:
            yield duplicate(f"{path}.audience", audience)
        audiences.append(audience)
        if seconds is not None and seconds < MIN_TOKEN_SECONDS:
            message = "may not specify a duration less than 10 minutes"
            yield invalid_value(f"{path}.expirationSeconds", seconds, message)
        elif seconds is not None and seconds > MAX_TOKEN_SECONDS:
            message = "may not specify a duration larger than 2^32 seconds"
            yield invalid_value(f"{path}.expirationSeconds", seconds, message)


def validate_volume_attachment(obj: Obj) -> Errors:
    """Validate a VolumeAttachment."""
    spec = obj.get("spec") or EMPTY
    # Upstream checks the attacher twice: first in general, then strictly for a new object.
    yield from _validate_attacher(spec)
    source = spec.get("source") or EMPTY
    if (source.get("inlineVolumeSpec") is None) == (not source.get("persistentVolumeName")):
        message = "must specify exactly one of inlineVolumeSpec and persistentVolumeName"
        yield required("spec.source", message)
    node = spec.get("nodeName") or ""
    yield from iter_invalid_errors("spec.nodeName", node, formats.validate_dns1123_subdomain(node))
    yield from _validate_attacher(spec, strict=True)


def _validate_attacher(spec: Any, *, strict: bool = False) -> Errors:
    name = spec.get("attacher") or ""
    if not name:
        yield required("spec.attacher")
    if strict:
        yield from iter_invalid_errors(
            "spec.attacher", name, formats.validate_dns1123_subdomain(name)
        )


def validate_volume_attachment_update(old: Obj, new: Obj) -> Errors:
    """Reject any change to a VolumeAttachment's spec."""
    if old.get("spec") != new.get("spec"):
        internal = internal_form.convert_attachment_spec(new.get("spec") or EMPTY)
        yield invalid_value("spec", internal, formats.IMMUTABLE)


def validate_migration(obj: Obj) -> Errors:
    """Validate the resource that a StorageVersionMigration names."""
    for field, check in (
        ("resource", formats.validate_dns1123_label),
        ("group", formats.validate_dns1123_subdomain),
    ):
        if value := get(obj, "spec", "resource", field):
            yield from iter_invalid_errors(f"spec.resource.{field}", value, check(value))
        elif field == "resource":
            yield required("spec.resource.resource", "resource is required to be set")


def validate_migration_update(old: Obj, new: Obj) -> Errors:
    yield from validate_immutable_field(old, new, "spec")


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    ("apps", "ControllerRevision"): validate_controller_revision,
    ("node.k8s.io", "RuntimeClass"): validate_runtime_class,
    ("storage.k8s.io", "CSIDriver"): validate_csi_driver,
    ("storage.k8s.io", "VolumeAttachment"): validate_volume_attachment,
    ("storagemigration.k8s.io", "StorageVersionMigration"): validate_migration,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    ("apps", "ControllerRevision"): validate_controller_revision_update,
    ("node.k8s.io", "RuntimeClass"): validate_runtime_class_update,
    ("storage.k8s.io", "VolumeAttachment"): validate_volume_attachment_update,
    ("storagemigration.k8s.io", "StorageVersionMigration"): validate_migration_update,
}
