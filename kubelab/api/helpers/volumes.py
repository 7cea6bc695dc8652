"""Rules about claims, volumes and storage classes that several components share.

Upstream: k8s.io/component-helpers/storage/volume and pkg/controller/volume/persistentvolume
(index.go).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum

from kubelab.api import quantity
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    get,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.api.selectors import compile_selector

CLAIM, VOLUME = "v1/PersistentVolumeClaim", "v1/PersistentVolume"
CLASS = "storage.k8s.io/v1/StorageClass"
BIND_COMPLETED = "pv.kubernetes.io/bind-completed"
BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller"
PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
PROVISIONER = "volume.kubernetes.io/storage-provisioner"
OLD_PROVISIONER = "volume.beta.kubernetes.io/storage-provisioner"
NO_PROVISIONER = "kubernetes.io/no-provisioner"
SELECTED_NODE = "volume.kubernetes.io/selected-node"
OLD_CLASS = "volume.beta.kubernetes.io/storage-class"
DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"


class Mismatch(StrEnum):
    """A field in which a volume does not offer what a claim asks for."""

    DELETED = "deletionTimestamp"
    CLAIM_REF = "claimRef"
    SIZE = "size"
    CLASS = "class"
    ATTRIBUTES = "volumeAttributesClassName"
    MODE = "volumeMode"
    ACCESS = "access modes"
    SELECTOR = "selector"


# The controller's errors for a volume that a claim requests by name, whatever its labels.
NAMED_VOLUME_ERRORS = {
    Mismatch.DELETED: 'the volume is marked for deletion "{name}"',
    Mismatch.SIZE: "requested PV is too small",
    Mismatch.CLASS: "storageClassName does not match",
    Mismatch.ATTRIBUTES: "volumeAttributesClassName does not match",
    Mismatch.MODE: "incompatible volumeMode",
    Mismatch.ACCESS: "incompatible accessMode",
}
# A volume that is reserved for a claim need not match it in these.
WAIVED_BY_RESERVATION = (Mismatch.ACCESS, Mismatch.SELECTOR)


def get_storage_class_name(obj: Obj) -> str:
    """Return the storage class name of a claim or volume, or "" if it has none."""
    old = annotations_of(obj).get(OLD_CLASS)
    return str(old if old is not None else get(obj, "spec", "storageClassName", default=""))


def get_default_class(classes: Iterable[Obj], annotation: str = DEFAULT_CLASS) -> Obj | None:
    """Return the newest class that is marked as the default, or None."""
    marked = [item for item in classes if annotations_of(item).get(annotation) == "true"]
    marked.sort(key=name_of)
    return max(marked, key=lambda item: item["metadata"]["creationTimestamp"], default=None)


def is_delay_binding_mode(storage_class: Obj | None) -> bool:
    """Check whether a class delays binding until a pod that uses the claim is scheduled."""
    return (storage_class or EMPTY).get("volumeBindingMode") == "WaitForFirstConsumer"


def is_topology_allowed(storage_class: Obj, labels: Mapping[str, str]) -> bool:
    """Check whether a class's allowedTopologies include a node with some labels."""
    terms = storage_class.get("allowedTopologies")
    if not terms:
        return True
    wanted = [term.get("matchLabelExpressions") for term in terms]
    return any(
        all(labels.get(item["key"]) in item["values"] for item in expressions)
        for expressions in wanted
        if expressions
    )


def get_storage_phase(obj: Obj) -> str:
    """Return the status.phase of a claim or volume."""
    return str(get(obj, "status", "phase", default="Pending"))


def get_requested_bytes(claim: Obj) -> int:
    """Return the storage that a claim requests, in bytes."""
    return quantity.to_whole_units(
        get(claim, "spec", "resources", "requests", "storage", default="0")
    )


def get_capacity_bytes(volume: Obj) -> int:
    """Return the capacity of a volume, in bytes."""
    return quantity.to_whole_units(get(volume, "spec", "capacity", "storage", default="0"))


def claim_ref(claim: Obj) -> Obj:
    """Build the claimRef that binds a volume to this claim."""
    return Obj(
        {
            "kind": "PersistentVolumeClaim",
            "apiVersion": "v1",
            "namespace": namespace_of(claim),
            "name": name_of(claim),
            "uid": uid_of(claim),
            "resourceVersion": get(claim, "metadata", "resourceVersion", default=""),
        }
    )


def is_volume_bound_to_claim(volume: Obj, claim: Obj) -> bool:
    """Check whether a volume is bound or pre-bound to a claim."""
    ref = get(volume, "spec", "claimRef", default=EMPTY)
    same = ref.get("name") == name_of(claim) and ref.get("namespace") == namespace_of(claim)
    return bool(same and ref.get("uid") in (None, "", uid_of(claim)))


def iter_mismatches(volume: Obj, claim: Obj) -> Iterator[Mismatch]:
    """Yield each field that keeps a volume from a claim. Binding and explanations both use this."""
    if volume["metadata"].get("deletionTimestamp"):
        yield Mismatch.DELETED
    if get(volume, "spec", "claimRef") and not is_volume_bound_to_claim(volume, claim):
        yield Mismatch.CLAIM_REF
    if get_capacity_bytes(volume) < get_requested_bytes(claim):
        yield Mismatch.SIZE
    if get_storage_class_name(volume) != get_storage_class_name(claim):
        yield Mismatch.CLASS
    if _get_attributes_class(volume) != _get_attributes_class(claim):
        yield Mismatch.ATTRIBUTES
    if _get_volume_mode(volume) != _get_volume_mode(claim):
        yield Mismatch.MODE
    if not _has_access_modes(volume, claim):
        yield Mismatch.ACCESS
    selector = get(claim, "spec", "selector")
    if selector and not compile_selector(selector).matches(labels_of(volume)):
        yield Mismatch.SELECTOR


def check_volume_satisfies_claim(volume: Obj, claim: Obj) -> str:
    """Return why a volume requested by name cannot satisfy a claim, or "" if it can."""
    errors = filter(None, map(NAMED_VOLUME_ERRORS.get, iter_mismatches(volume, claim)))
    return next(errors, "").format(name=name_of(volume))


def _get_volume_mode(obj: Obj) -> str:
    return str(get(obj, "spec", "volumeMode", default="Filesystem"))


def _get_attributes_class(obj: Obj) -> str:
    return str(get(obj, "spec", "volumeAttributesClassName", default=""))


def _has_access_modes(volume: Obj, claim: Obj) -> bool:
    """Check whether a volume offers every access mode that a claim requests."""
    offered = get(volume, "spec", "accessModes", default=NOTHING)
    return all(mode in offered for mode in get(claim, "spec", "accessModes", default=NOTHING))


def find_matching_volume(claim: Obj, volumes: Iterable[Obj], *, delayed: bool) -> Obj | None:
    """Return a volume that is pre-bound to the claim, or else the smallest one that fits.

    If binding is `delayed`, only pre-bound volumes are considered.
    """
    fitting = []
    for volume in volumes:
        mismatches = iter_mismatches(volume, claim)
        if get(volume, "spec", "claimRef"):
            if all(one in (*WAIVED_BY_RESERVATION, Mismatch.CLASS) for one in mismatches):
                return volume
        elif not delayed and get_storage_phase(volume) == "Available" and not any(mismatches):
            fitting.append(volume)
    return min(
        fitting,
        key=lambda item: (len(item["spec"].get("accessModes") or ()), get_capacity_bytes(item)),
        default=None,
    )


def explain_mismatches(claim: Obj, volumes: Iterable[Obj], storage_class: Obj | None) -> str:
    """Say why no volume of a claim's class fits, if the class depends on manually created ones."""
    if storage_class is not None and storage_class.get("provisioner") != NO_PROVISIONER:
        return ""
    reasons = [
        (name_of(volume), _explain_mismatch(volume, claim))
        for volume in sorted(
            volumes, key=lambda one: (bool(one["spec"].get("claimRef")), name_of(one))
        )
        if get_storage_class_name(volume) == get_storage_class_name(claim)
        and not (PROVISIONED_BY in annotations_of(volume) and get(volume, "spec", "claimRef"))
    ]
    if not all(reason for _, reason in reasons):
        return ""
    more = [f"{len(reasons) - 2} more cannot be used either"] if reasons[2:] else []
    return "; ".join([*map(" ".join, reasons[:2]), *more])


def _explain_mismatch(volume: Obj, claim: Obj) -> str:
    phase, ref = get_storage_phase(volume), get(volume, "spec", "claimRef")
    mismatch = next(iter_mismatches(volume, claim), None)
    if mismatch is not Mismatch.DELETED and phase in ("Released", "Failed"):
        return f"is {phase} and still refers to its old claim"
    match mismatch:
        case Mismatch.DELETED:
            return "is being deleted"
        case Mismatch.CLAIM_REF:
            state = "bound to" if phase == "Bound" else "reserved for"
            return f"is {state} claim {ref.get('name')}"
        case Mismatch.SIZE:
            size = get(volume, "spec", "capacity", "storage")
            wanted = get(claim, "spec", "resources", "requests", "storage")
            return f"has only {size} of the requested {wanted}"
        case Mismatch.MODE:
            return f"has the volumeMode {_get_volume_mode(volume)}"
        case Mismatch.ACCESS:
            return f"offers only {', '.join(get(volume, 'spec', 'accessModes', default=NOTHING))}"
        case Mismatch.SELECTOR:
            return "does not match the claim's selector"
    return f"has another {mismatch}" if mismatch else ""


def build_deletion_error(volume: Obj) -> str:
    """Return why a manually created volume cannot be deleted, or "" if it can."""
    path = get(volume, "spec", "hostPath", "path")
    if path is None:
        where = f'error getting deleter volume plugin for volume "{name_of(volume)}"'
        return f"{where}: no deletable volume plugin matched"
    if path.startswith("/tmp/") and path != "/tmp/":
        return ""
    return f"host_path deleter only supports /tmp/.+ but received provided {path}"


def is_recyclable(volume: Obj) -> bool:
    """Check whether a volume's type supports recycling."""
    return any(kind in volume["spec"] for kind in ("hostPath", "nfs"))


def is_attach_required(driver: Obj | None) -> bool:
    """Check whether a CSI driver attaches its volumes. One without a CSIDriver object does."""
    return bool(get(driver, "spec", "attachRequired", default=True))


def get_unique_name(volume: Obj) -> str:
    """Return a volume's name in a node's status, or "" if it is not a CSI volume."""
    source = get(volume, "spec", "csi")
    return f"kubernetes.io/csi/{source['driver']}^{source['volumeHandle']}" if source else ""
