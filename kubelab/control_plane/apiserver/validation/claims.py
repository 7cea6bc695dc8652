"""Validation of PersistentVolumeClaims.

Upstream: ValidatePersistentVolumeClaimSpec and ValidatePersistentVolumeClaimUpdate in
pkg/apis/core/validation.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats, internal_form
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_annotations,
    validate_label_selector,
    validate_labels,
)
from kubelab.sim.tree import EMPTY, Obj

ACCESS_MODES = ("ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod")
VOLUME_MODES = ("Block", "Filesystem")
NOT_POSITIVE = "must be greater than zero"
_UPDATE = (
    "spec is immutable after creation except resources.requests and volumeAttributesClassName "
    "for bound claims"
)


def validate_persistent_volume_claim(obj: Obj) -> Errors:
    """Validate a PersistentVolumeClaim."""
    yield from validate_claim_spec(obj.get("spec") or EMPTY, "spec")


def validate_claim_template(held: Any, field: str) -> Errors:
    """Validate an ephemeral volume's claim template, which may set only labels and annotations."""
    meta = held.get("metadata") or EMPTY
    yield from validate_annotations(meta.get("annotations"), f"{field}.metadata.annotations")
    yield from validate_labels(meta.get("labels"), f"{field}.metadata.labels")
    for key in meta:
        if key not in ("annotations", "labels") and meta[key]:
            yield not_allowed(f"{field}.metadata.{key}", "cannot be set")
    yield from validate_claim_spec(held.get("spec") or EMPTY, f"{field}.spec")


def validate_claim_spec(spec: Any, field: str) -> Errors:
    """Validate the spec of a PersistentVolumeClaim."""
    modes = spec.get("accessModes") or ()
    if not modes:
        yield required(f"{field}.accessModes", "at least 1 access mode is required")
    yield from validate_label_selector(spec.get("selector"), f"{field}.selector")
    yield from validate_access_modes(modes, f"{field}.accessModes")
    storage = ((spec.get("resources") or EMPTY).get("requests") or EMPTY).get("storage")
    if storage is None:
        yield required(f"{field}.resources[storage]")
    elif quantity.parse(storage) <= 0:
        yield invalid_value(f"{field}.resources[storage]", storage, NOT_POSITIVE)
    name = spec.get("storageClassName")
    if name:
        yield from iter_invalid_errors(
            f"{field}.storageClassName", name, formats.validate_dns1123_subdomain(name)
        )
    if spec.get("volumeMode") not in (None, *VOLUME_MODES):
        yield unsupported(f"{field}.volumeMode", spec["volumeMode"], VOLUME_MODES)
    source, reference = spec.get("dataSource"), spec.get("dataSourceRef")
    for key, data_source in (("dataSource", source), ("dataSourceRef", reference)):
        if data_source is not None:
            yield from _validate_data_source(data_source, f"{field}.{key}")
    if source is not None and reference is not None:
        path = f"{field}.dataSource"
        if reference.get("namespace"):
            yield invalid_value(
                field, path, "may not be specified when dataSourceRef.namespace is specified"
            )
        elif any(source.get(key) != reference.get(key) for key in ("apiGroup", "kind", "name")):
            yield invalid_value(field, path, "must match dataSourceRef")
    name = spec.get("volumeAttributesClassName")
    if name:
        yield from iter_invalid_errors(
            f"{field}.volumeAttributesClassName", name, formats.validate_dns1123_subdomain(name)
        )


def validate_access_modes(modes: Sequence[str], field: str) -> Errors:
    """Validate access modes. ReadWriteOncePod cannot be combined with any other mode."""
    for mode in modes:
        if mode not in ACCESS_MODES:
            yield unsupported(field, mode, ACCESS_MODES)
    if "ReadWriteOncePod" in modes and any(mode in ACCESS_MODES[:3] for mode in modes):
        yield not_allowed(field, "may not use ReadWriteOncePod with other access modes")


def _validate_data_source(data_source: Any, path: str) -> Errors:
    """Validate a claim's dataSource or dataSourceRef."""
    kind, group = data_source.get("kind") or "", data_source.get("apiGroup") or ""
    if not data_source.get("name"):
        yield required(f"{path}.name")
    if not kind:
        yield required(f"{path}.kind")
    if not group and kind != "PersistentVolumeClaim":
        message = "must be 'PersistentVolumeClaim' when referencing the default apiGroup"
        yield invalid_value(path, kind, message)
    if group:
        yield from iter_invalid_errors(
            f"{path}.apiGroup", group, formats.validate_dns1123_subdomain(group)
        )


def validate_persistent_volume_claim_update(old: Obj, new: Obj) -> Errors:
    """Validate a claim update. Apart from binding and resizing, the spec is mostly immutable."""
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    if before is after:
        return
    yield from validate_persistent_volume_claim(new)
    status = new.get("status") or EMPTY
    bound = status.get("phase") == "Bound"
    mutable = ["resources", "volumeAttributesClassName"] if bound else []
    if not before.get("volumeName"):
        mutable.append("volumeName")
        # A claim whose class is unset (not merely empty) may be assigned the default class.
        if before.get("storageClassName") is None:
            mutable.append("storageClassName")
    if any(before.get(key) != after.get(key) for key in {**before, **after} if key not in mutable):
        desired = {**after, **{key: before[key] for key in mutable if key in before}}
        forms = internal_form.convert_claim_spec(before), internal_form.convert_claim_spec(desired)
        yield not_allowed("spec", f"{_UPDATE}\n{internal_form.format_diff(*forms)}")
    old_size = ((before.get("resources") or EMPTY).get("requests") or EMPTY).get("storage", "0")
    new_size = ((after.get("resources") or EMPTY).get("requests") or EMPTY).get("storage", "0")
    capacity = (status.get("capacity") or EMPTY).get("storage", "0")
    if quantity.compare(new_size, old_size) < 0 and quantity.compare(new_size, capacity) <= 0:
        message = "field can not be less than status.capacity"
        yield not_allowed("spec.resources.requests.storage", message)
    if before.get("volumeMode") != after.get("volumeMode"):
        yield invalid_value("volumeMode", after.get("volumeMode"), formats.IMMUTABLE)
    if before.get("volumeAttributesClassName") and not after.get("volumeAttributesClassName"):
        what = "nil" if after.get("volumeAttributesClassName") is None else "an empty string"
        message = f"update from non-nil value to {what} is forbidden"
        yield not_allowed("spec.volumeAttributesClassName", message)
