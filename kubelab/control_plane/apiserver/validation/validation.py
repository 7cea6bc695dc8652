"""Validate objects by dispatching to the functions for their kind.

`validate_create` and `validate_update` return errors with the same field paths, messages and order
as Kubernetes. An empty list means that the object is valid. Validation runs after defaulting and
mutating admission, and before Service addresses are allocated.

Invariant: validation depends only on the object and, for an update, its previous version.

Upstream: pkg/apis/*/validation. Most fields that have no effect in kubelab are not validated.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.fielderrors import FieldError
from kubelab.api.kinds import CustomKind, Kind
from kubelab.control_plane.apiserver.registry import pod_resize
from kubelab.control_plane.apiserver.schemas import validation
from kubelab.control_plane.apiserver.validation import (
    admission,
    aggregation,
    certificates,
    core,
    definitions,
    devices,
    events,
    flowcontrol,
    job_status,
    meta,
    networking,
    pod_updates,
    pods,
    policies,
    services,
    small_kinds,
    trust,
    workloads,
)
from kubelab.control_plane.apiserver.validation.meta import Errors
from kubelab.sim.tree import Obj

Create = Callable[[Obj], Errors]
Update = Callable[[Obj, Obj], Errors]

CREATE: dict[tuple[str, str], Create] = {
    ("", "Pod"): pods.validate_pod_create,
    **core.CREATE,
    **policies.CREATE,
    **admission.CREATE,
    **aggregation.CREATE,
    **devices.CREATE,
    **flowcontrol.CREATE,
    certificates.KIND: certificates.validate_csr,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): definitions.validate_crd_create,
    **networking.CREATE,
    **services.CREATE,
    **small_kinds.CREATE,
    **trust.CREATE,
    **workloads.CREATE,
}
UPDATE: dict[tuple[str, str], Update] = {
    ("", "Pod"): pod_updates.validate_pod_update,
    **core.UPDATE,
    **policies.UPDATE,
    **admission.UPDATE,
    **devices.UPDATE,
    certificates.KIND: certificates.validate_csr_update,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): definitions.validate_crd_update,
    **networking.UPDATE,
    **services.UPDATE,
    **small_kinds.UPDATE,
    **trust.UPDATE,
    **workloads.UPDATE,
}


def validate_create(kind: Kind, obj: Obj, sent: Kind | None = None) -> list[FieldError]:
    """Validate a new object. `sent` is the version of the kind that the client used."""
    errors = list(meta.validate_object_meta(kind, obj))
    if kind.kind == "Event" and not kind.group:
        return errors + list(events.validate_event(obj, sent or kind))
    if isinstance(kind, CustomKind):
        return errors + validation.validate(kind, obj)
    validator = CREATE.get((kind.group, kind.kind))
    if validator is not None:
        errors += validator(obj)
    return errors


def validate_update(kind: Kind, old: Obj, new: Obj, subresource: str = "") -> list[FieldError]:
    """Validate an update, ignoring errors that the old object already had.

    A rule can be newer than a stored object, which must remain updatable. Upstream decides this
    separately for each rule. Custom resources are ratcheted field by field in
    `schemas/validation.py`.
    """
    errors = _collect_update_errors(kind, old, new, subresource)
    if not errors or isinstance(kind, CustomKind):
        return errors
    before = [str(error) for error in validate_create(kind, old)]
    return [error for error in errors if str(error) not in before]


def _collect_update_errors(kind: Kind, old: Obj, new: Obj, subresource: str) -> list[FieldError]:
    """Return all errors in an update. For a subresource, only its fields are validated."""
    errors = list(meta.validate_object_meta_update(kind, old, new))
    if isinstance(kind, CustomKind):
        return errors + validation.validate(kind, new, old)
    if subresource == "resize":
        return errors + list(pod_resize.validate_pod_resize(old, new))
    if subresource and (kind.group, kind.kind) == certificates.KIND:
        return errors + list(certificates.validate_csr_update(old, new, subresource))
    if subresource == "status" and kind.built_in_name in ("Ingress", "Service"):
        return errors + list(services.validate_load_balancer_status(new))
    if subresource == "status" and kind.built_in_name == "ResourceClaim":
        return errors + list(devices.validate_resource_claim_status_update(old, new))
    if subresource == "status" and (kind.group, kind.kind) == ("batch", "Job"):
        return errors + list(job_status.validate_job_status_update(old, new))
    if subresource:
        return errors
    validator = UPDATE.get((kind.group, kind.kind))
    if validator is not None:
        errors += validator(old, new)
    elif old.get("spec") is not new.get("spec") or "spec" not in new:
        create_validator = CREATE.get((kind.group, kind.kind))
        if create_validator is not None:
            errors += create_validator(new)
    return errors
