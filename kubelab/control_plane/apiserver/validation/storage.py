"""Validation of PersistentVolumes and StorageClasses.

Upstream: ValidatePersistentVolumeSpec in pkg/apis/core/validation, and pkg/apis/storage/validation.
"""

from __future__ import annotations

import posixpath
from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import duplicate, invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats, internal_form
from kubelab.control_plane.apiserver.validation.claims import (
    NOT_POSITIVE,
    VOLUME_MODES,
    validate_access_modes,
)
from kubelab.control_plane.apiserver.validation.meta import Errors, iter_invalid_errors
from kubelab.control_plane.apiserver.validation.placement import validate_node_selector
from kubelab.control_plane.apiserver.validation.volumes import SOURCES, validate_volume_source
from kubelab.sim.tree import EMPTY, Obj

RECLAIM_POLICIES = ("Delete", "Recycle", "Retain")
BINDING_MODES = ("Immediate", "WaitForFirstConsumer")
_SECRETS = (
    "controllerPublishSecretRef",
    "controllerExpandSecretRef",
    "nodePublishSecretRef",
    "nodeExpandSecretRef",
)


def validate_persistent_volume(obj: Obj) -> Errors:
    """Validate a PersistentVolume."""
    spec = obj.get("spec") or EMPTY
    modes, capacity = spec.get("accessModes") or (), spec.get("capacity")
    if not modes:
        yield required("spec.accessModes")
    yield from validate_access_modes(modes, "spec.accessModes")
    if not capacity:
        yield required("spec.capacity")
    if not capacity or "storage" not in capacity or len(capacity) > 1:
        yield unsupported("spec.capacity", capacity, ["storage"])
    for name, amount in (capacity or EMPTY).items():
        path, size = f"spec.capacity[{name}]", quantity.parse(amount)
        if size < 0:
            yield invalid_value(
                path, quantity.to_whole_units(amount), "must be a valid resource quantity"
            )
        if size <= 0:
            yield invalid_value(path, amount, NOT_POSITIVE)
    policy, affinity = spec.get("persistentVolumeReclaimPolicy"), spec.get("nodeAffinity")
    if policy not in (None, *RECLAIM_POLICIES):
        yield unsupported("spec.persistentVolumeReclaimPolicy", policy, RECLAIM_POLICIES)
    if affinity is not None and affinity.get("required") is not None:
        yield from validate_node_selector(affinity["required"], "spec.nodeAffinity.required")
    elif affinity is not None:
        yield required("spec.nodeAffinity.required", "must specify required node constraints")
    yield from _validate_persistent_volume_source(spec)
    where = (spec.get("hostPath") or EMPTY).get("path")
    if where and posixpath.normpath(where) == "/" and policy == "Recycle":
        message = "may not be 'recycle' for a hostPath mount of '/'"
        yield not_allowed("spec.persistentVolumeReclaimPolicy", message)
    name = spec.get("storageClassName")
    if name:
        yield from iter_invalid_errors(
            "spec.storageClassName", name, formats.validate_dns1123_subdomain(name)
        )
    if spec.get("volumeMode") not in (None, *VOLUME_MODES):
        yield unsupported("spec.volumeMode", spec["volumeMode"], VOLUME_MODES)


def _validate_persistent_volume_source(spec: Any) -> Errors:
    """Validate the source of a PersistentVolume."""
    if not any(spec.get(source) is not None for source in SOURCES):
        yield required("spec", "must specify a volume type")
        return
    yield from validate_volume_source(spec, "spec")
    if spec.get("local") is not None and spec.get("nodeAffinity") is None:
        yield required("spec.nodeAffinity", "Local volume requires node affinity")
    driver = spec.get("csi")
    if driver is None:
        return
    if not driver.get("volumeHandle"):
        yield required("spec.csi.volumeHandle")
    for key in _SECRETS:
        for part in ("name", "namespace") if driver.get(key) is not None else ():
            if not driver[key].get(part):
                yield required(f"spec.csi.{key}.{part}")


def validate_persistent_volume_update(old: Obj, new: Obj) -> Errors:
    """Validate a PersistentVolume update. The source, mode and node affinity are immutable."""
    yield from validate_persistent_volume(new)
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    forms = [internal_form.convert_volume_source(spec) for spec in (before, after)]
    if forms[0] != forms[1]:
        difference = internal_form.format_diff(*forms)
        message = f"spec.persistentvolumesource is immutable after creation\n{difference}"
        yield not_allowed("spec.persistentvolumesource", message)
    if before.get("volumeMode") != after.get("volumeMode"):
        yield invalid_value("volumeMode", after.get("volumeMode"), formats.IMMUTABLE)
    old_affinity, new_affinity = before.get("nodeAffinity"), after.get("nodeAffinity")
    if old_affinity is not None and old_affinity != new_affinity:
        message = f"{formats.IMMUTABLE}, except for updating from beta label to GA"
        yield invalid_value("nodeAffinity", internal_form.to_go_names(new_affinity), message)


def validate_storage_class(obj: Obj) -> Errors:
    """Validate a StorageClass."""
    name = obj.get("provisioner") or ""
    if not name:
        yield required("provisioner")
    else:
        yield from iter_invalid_errors(
            "provisioner", name, formats.validate_qualified_name(name.lower())
        )
    if "" in (obj.get("parameters") or EMPTY):
        yield invalid_value("parameters", "", "field can not be empty.")
    if obj.get("reclaimPolicy") not in (None, "Delete", "Retain"):
        yield unsupported("reclaimPolicy", obj["reclaimPolicy"], ["Delete", "Retain"])
    mode = obj.get("volumeBindingMode")
    if mode not in (None, *BINDING_MODES):
        yield unsupported("volumeBindingMode", mode, BINDING_MODES)
    for index, term in enumerate(obj.get("allowedTopologies") or ()):
        yield from _validate_topology_term(
            term, f"allowedTopologies[{index}].matchLabelExpressions"
        )


def _validate_topology_term(term: Any, field: str) -> Errors:
    seen: list[str] = []
    for index, item in enumerate(term.get("matchLabelExpressions") or ()):
        path, values, key = f"{field}[{index}]", item.get("values") or (), item.get("key") or ""
        if not values:
            yield required(f"{path}.values")
        for place, value in enumerate(values):
            if value in values[:place]:
                yield duplicate(f"{path}.values[{place}]", value)
        yield from iter_invalid_errors(f"{path}.key", key, formats.validate_qualified_name(key))
        if key in seen:
            yield duplicate(f"{path}.key", key)
        seen.append(key)


def validate_storage_class_update(old: Obj, new: Obj) -> Errors:
    """Validate a StorageClass update, in which most fields are immutable."""
    yield from validate_storage_class(new)
    for key in ("parameters", "provisioner", "reclaimPolicy"):
        if (old.get(key) or EMPTY) != (new.get(key) or EMPTY):
            yield not_allowed(key, f"updates to {key} are forbidden.")
    mode = new.get("volumeBindingMode")
    if old.get("volumeBindingMode") != mode:
        yield invalid_value("volumeBindingMode", mode, formats.IMMUTABLE)
