"""Adopt and release the pods or ReplicaSets that belong to an owner.

An owner selects objects by label but owns them by reference. It adopts a matching object that has
no controller by adding a reference, and releases an owned object that no longer matches by removing
it. Both patches include the object's UID, so they fail if the object has been recreated. The owner
does nothing else in that sync, and the patch's watch event queues it again.

Upstream: pkg/controller/controller_ref_manager.go. The live read of the owner before an adoption is
not simulated.
"""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api import kinds
from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import HandlerFilter, Informer, get_owner_kind
from kubelab.api.objects import Obj, controller_of, labels_of, name_of, namespace_of, uid_of
from kubelab.api.selectors import LabelSelector
from kubelab.control_plane.controllers.util.pods import is_terminating, new_controller_ref
from kubelab.sim.records.reason_names import DecisionReason


def index_owners(cache: Informer) -> None:
    """Index a cache by controller UID, with orphans indexed by namespace."""
    cache.index("owner", _get_owner_or_namespace)


def _get_owner_or_namespace(obj: Obj) -> str:
    owner = controller_of(obj)
    return owner["uid"] if owner else f"{namespace_of(obj)}/"


def list_orphans(cache: Informer, namespace: str) -> list[Obj]:
    """Return the objects in a namespace that have no controller."""
    return cache.get_by_index("owner", f"{namespace}/")


# Matches objects that have no controller.
ORPHANS = HandlerFilter(get_owner_kind, ("",))


def make_ownership_filter(kind: str) -> HandlerFilter:
    """Return a filter for the objects that owners of this kind control or could adopt."""
    return HandlerFilter(get_owner_kind, (kind, ""))


def claim_objects(
    controller: Controller,
    owner: Obj,
    selector: LabelSelector,
    owned: Iterable[Obj],
    orphans: Iterable[Obj],
    *,
    finalizer: str = "",
) -> bool:
    """Adopt and release objects, and return whether any requests were sent.

    If `finalizer` is given, it is added on adoption and removed on release.
    """
    has_acted = False
    if is_terminating(owner):
        return False
    for obj in owned:
        if not selector.matches(labels_of(obj)) and not is_terminating(obj):
            has_acted = True
            controller.decide_also(DecisionReason.RELEASE, name=name_of(obj))
            finalizer_patch = (
                {"$deleteFromPrimitiveList/finalizers": [finalizer]} if finalizer else {}
            )
            _patch_owner_references(
                controller, obj, {"$patch": "delete", "uid": uid_of(owner)}, finalizer_patch
            )
    for obj in orphans:
        if selector.matches(labels_of(obj)) and not is_terminating(obj):
            has_acted = True
            controller.decide_also(DecisionReason.ADOPT, name=name_of(obj))
            extra_metadata = {"finalizers": [finalizer]} if finalizer else {}
            _patch_owner_references(controller, obj, new_controller_ref(owner), extra_metadata)
    return has_acted


def _patch_owner_references(
    controller: Controller, obj: Obj, reference: object, others: dict[str, list[str]]
) -> None:
    kind = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
    patch = {"metadata": {"ownerReferences": [reference], "uid": uid_of(obj), **others}}
    controller.patch(f"{kind.api_version}/{kind.kind}", namespace_of(obj), name_of(obj), patch)
