"""The `resize` subresource of pods, which changes the CPU and memory of a running pod.

Upstream: podResizeStrategy in pkg/registry/core/pod/strategy.go, and ValidatePodResize.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.api.fielderrors import FieldError, invalid_value, not_allowed
from kubelab.api.helpers import qos
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, merge_fields, with_
from kubelab.control_plane.apiserver.validation.pods import validate_pod_metadata_and_spec

FIELDS = ("containers", "initContainers")
RESIZABLE_RESOURCES = ("cpu", "memory")
MUTABLE = "only cpu and memory resources are mutable"


def prepare_resize(old: Obj, new: Obj) -> Obj:
    """Return the old pod with the resources that the request specifies."""
    metadata = merge_fields(old["metadata"], resourceVersion=new["metadata"].get("resourceVersion"))
    pod = merge_fields(
        old, metadata=metadata, spec=_drop_non_resize_updates(old["spec"], new.get("spec") or EMPTY)
    )
    if pod["spec"] != old["spec"]:
        generation = get(old, "metadata", "generation", default=0) + 1
        pod = with_(pod, ("metadata", "generation"), generation)
    return pod


def _drop_non_resize_updates(old: Obj, new: Obj) -> Obj:
    """Keep only the changes to resources and resize policies.

    A request that changes the list of containers is kept whole, so that validation rejects it.
    """
    if any(_validate_container_order(old, new)):
        return new
    # A client that does not know pod-level resources omits them, which keeps them.
    spec: Obj = merge_fields(old, resources=new.get("resources", old.get("resources")))
    for field in FIELDS:
        containers = [
            merge_fields(
                before, resources=after.get("resources"), resizePolicy=after.get("resizePolicy")
            )
            for before, after in zip(old.get(field) or (), new.get(field) or (), strict=True)
        ]
        if containers:
            spec = with_(spec, (field,), containers)
    return spec


def _validate_container_order(old: Obj, new: Obj) -> Iterator[FieldError]:
    for field in FIELDS:
        before, after = old.get(field) or (), new.get(field) or ()
        if len(before) != len(after):
            yield not_allowed(f"spec.{field}", f"{field} may not be added or removed on resize")
            continue
        for index, (a, b) in enumerate(zip(before, after, strict=True)):
            if a.get("name") != b.get("name"):
                message = f"{field} may not be renamed or reordered on resize"
                yield not_allowed(f"spec.{field}[{index}].name", message)


def validate_pod_resize(old: Obj, new: Obj) -> Iterator[FieldError]:
    """Validate a pod resize."""
    before, after = old["spec"], new.get("spec") or EMPTY
    if before is after:
        return
    errors = list(validate_pod_metadata_and_spec(new))
    if qos.compute_pod_qos(before) != qos.compute_pod_qos(after):
        text = "Pod QOS Class may not change as a result of resizing"
        errors.append(invalid_value("spec", qos.compute_pod_qos(before), text))
    errors += _validate_pod_level_resize(before, after)
    if order_errors := list(_validate_container_order(before, after)):
        yield from (*errors, *order_errors)
        return
    for field in FIELDS:
        pairs = zip(before.get(field) or (), after.get(field) or (), strict=False)
        for at, (old_container, new_container) in enumerate(pairs):
            errors += _validate_no_removal(
                old_container, new_container, f"spec.{field}[{at}].resources"
            )
    yield from errors
    if _copy_resizable_resources(before, before) != _copy_resizable_resources(after, before):
        yield not_allowed("spec", MUTABLE)


def _validate_pod_level_resize(old: Obj, new: Obj) -> Iterator[FieldError]:
    yield from _validate_no_removal(old, new, "spec.resources", "pod-level resource")
    if _copy_resources(new, old)["resources"] != _copy_resources(old, old)["resources"]:
        yield not_allowed("spec", f"{MUTABLE} at pod-level")


def _validate_no_removal(
    old: Any, new: Any, path: str, noun: str = "resource"
) -> Iterator[FieldError]:
    """Reject the removal of the requests or limits of a container or a pod's spec."""
    for part in ("requests", "limits"):
        now = get(new, "resources", part, default=EMPTY)
        if any(name not in now for name in get(old, "resources", part, default=EMPTY)):
            yield not_allowed(f"{path}.{part}", f"{noun} {part} cannot be removed")


def _copy_resizable_resources(spec: Any, pattern: Any) -> Any:
    """Return a spec with its containers' resizable resources replaced by those of another spec."""
    # The pod-level resources have their own check.
    out: dict[str, Any] = {**spec, "resources": None}
    for field in FIELDS:
        if field in spec:
            pairs = zip(spec[field], pattern.get(field) or NOTHING, strict=False)
            out[field] = [_copy_resources(container, other) for container, other in pairs]
            out[field] += list(spec[field][len(out[field]) :])
    return Obj(out)


def _copy_resources(container: Any, other: Any) -> Any:
    """Return a container or a pod's spec with the CPU and memory of another."""
    resources: dict[str, Any] = {}
    own, source = container.get("resources") or EMPTY, other.get("resources") or EMPTY
    for part in ("limits", "requests"):
        rest = {n: v for n, v in (own.get(part) or EMPTY).items() if n not in RESIZABLE_RESOURCES}
        kept = {n: v for n, v in (source.get(part) or EMPTY).items() if n in RESIZABLE_RESOURCES}
        if rest or kept:
            resources[part] = Obj({**rest, **kept})
    if own.get("claims"):
        resources["claims"] = own["claims"]
    return Obj({**container, "resources": Obj(resources)})
