"""Validation of pod updates, in which almost the entire spec is immutable.

An update may change images, shorten the deadline, add tolerations and remove scheduling gates. Any
other change is rejected with a diff in upstream's internal form.

Upstream: ValidatePodUpdate in pkg/apis/core/validation.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.fielderrors import invalid_value, not_allowed, required
from kubelab.control_plane.apiserver.validation import formats, internal_form, placement
from kubelab.control_plane.apiserver.validation.containers import validate_image_whitespace
from kubelab.control_plane.apiserver.validation.meta import Errors
from kubelab.control_plane.apiserver.validation.pods import (
    validate_pod_annotations,
    validate_pod_metadata_and_spec,
)
from kubelab.sim.tree import EMPTY, NOTHING, Obj, get

_MUTABLE = (
    "pod updates may not change fields other than `spec.containers[*].image`,"
    "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only "
    "additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set "
    "to 1 if it was previously negative)"
)


def validate_pod_update(old: Obj, new: Obj) -> Errors:
    """Validate an update to a Pod."""
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    if before is after:
        notes = new["metadata"].get("annotations") or EMPTY
        if old["metadata"].get("annotations") != notes:
            yield from validate_pod_annotations(notes, "metadata.annotations")
        return
    yield from validate_pod_metadata_and_spec(new)
    for key in ("containers", "initContainers"):
        if len(before.get(key) or ()) != len(after.get(key) or ()):
            yield not_allowed(f"spec.{key}", "pod updates may not add or remove containers")
            return
        for index, container in enumerate(after.get(key) or ()):
            path = f"spec.{key}[{index}]"
            if not container.get("image"):
                yield required(f"{path}.image")
            yield from validate_image_whitespace(container, path)
    problems = list(_validate_deadline_update(before, after))
    yield from problems
    if problems and after.get("activeDeadlineSeconds") is not None:
        return
    yield from _validate_only_added_tolerations(
        before.get("tolerations") or (), after.get("tolerations") or ()
    )
    yield from _validate_only_deleted_gates(before, after)
    if before.get("schedulingGates"):
        yield from _validate_gated_pod_update(before, after)
    desired = _mask_mutable_fields(after, before)
    if _mask_mutable_fields(before, before) != desired:
        forms = internal_form.convert_pod_spec(before), internal_form.convert_pod_spec(desired)
        yield not_allowed("spec", f"{_MUTABLE}\n{internal_form.format_diff(*forms)}")


def _validate_only_added_tolerations(existing: Any, desired: Any) -> Errors:
    field = "spec.tolerations"
    if not all(any(_is_same_toleration(item, other) for other in desired) for item in existing):
        message = "existing toleration can not be modified except its tolerationSeconds"
        yield not_allowed(field, message)
        return
    yield from placement.validate_tolerations(desired, field)


def _is_same_toleration(item: Any, other: Any) -> bool:
    keys = ("key", "operator", "value", "effect")
    return all(item.get(key) == other.get(key) for key in keys)


def _validate_only_deleted_gates(before: Any, after: Any) -> Errors:
    old_gates = [gate.get("name") for gate in before.get("schedulingGates") or ()]
    for index, gate in enumerate(after.get("schedulingGates") or ()):
        if gate.get("name") not in old_gates:
            message = (
                f"only deletion is allowed, but found new scheduling gate '{gate.get('name')}'"
            )
            yield not_allowed(f"spec.schedulingGates[{index}].name", message)


def _validate_gated_pod_update(before: Any, after: Any) -> Errors:
    """Allow a gated pod's node selector and node affinity to be narrowed, but not replaced."""
    existing, desired = before.get("nodeSelector") or EMPTY, after.get("nodeSelector") or EMPTY
    if any(desired.get(key) != value for key, value in existing.items()):
        message = "only additions to spec.nodeSelector are allowed (no mutations or deletions)"
        yield invalid_value("spec.nodeSelector", after.get("nodeSelector"), message)
    path = ("affinity", "nodeAffinity", placement.REQUIRED, "nodeSelectorTerms")
    terms, new_terms = get(before, *path, default=()), get(after, *path, default=())
    field = ".".join(("spec", *path))
    if terms and len(terms) != len(new_terms):
        message = "no additions/deletions to non-empty NodeSelectorTerms list are allowed"
        yield invalid_value(field, new_terms or None, message)
        return
    for index, (term, other) in enumerate(zip(terms, new_terms, strict=False)):
        for key in ("matchExpressions", "matchFields"):
            requirements = term.get(key) or ()
            if list(other.get(key) or ())[: len(requirements)] != list(requirements):
                message = "only additions are allowed (no mutations or deletions)"
                yield invalid_value(f"{field}[{index}]", other, message)
                break


def _validate_deadline_update(before: Any, after: Any) -> Errors:
    old, new = before.get("activeDeadlineSeconds"), after.get("activeDeadlineSeconds")
    field = "spec.activeDeadlineSeconds"
    if new is None:
        if old is not None:
            yield invalid_value(field, new, "must not update from a positive integer to nil value")
    elif not 0 <= new <= formats.MAX_INT32:
        yield invalid_value(field, new, formats.build_inclusive_range_error(0, formats.MAX_INT32))
    elif old is not None and new > old:
        yield invalid_value(field, new, "must be less than or equal to previous value")


def _mask_mutable_fields(spec: Any, pattern: Any) -> Any:
    """Return a spec with its mutable fields copied from `pattern`, for comparison."""
    out = dict(spec)
    for key in ("containers", "initContainers"):
        if key in spec:
            out[key] = [
                {**container, "image": other.get("image")}
                for container, other in zip(spec[key], pattern.get(key) or NOTHING, strict=False)
            ]
    mutable = ["activeDeadlineSeconds", "tolerations", "schedulingGates"]
    grace = spec.get("terminationGracePeriodSeconds")
    if grace is not None and grace < 0 and pattern.get("terminationGracePeriodSeconds") == 1:
        mutable.append("terminationGracePeriodSeconds")
    if pattern.get("schedulingGates"):
        mutable.append("nodeSelector")
        out["affinity"] = _mask_node_affinity(spec, pattern)
    for key in mutable:
        if key in pattern:
            out[key] = pattern[key]
        else:
            out.pop(key, None)
    return out


def _mask_node_affinity(spec: Any, pattern: Any) -> Any:
    """Return a spec's affinity with the node affinity copied from `pattern`."""
    nodes = (pattern.get("affinity") or EMPTY).get("nodeAffinity")
    affinity = {**(spec.get("affinity") or EMPTY), "nodeAffinity": nodes}
    return Obj({key: value for key, value in affinity.items() if value is not None}) or None
