"""The garbage collector: delete objects whose owners no longer exist.

It watches every kind that can take part in ownership and maintains a graph of owners and dependents
by UID. The client that deletes an owner chooses one of three propagation policies. With Background,
the owner is deleted immediately and its dependents follow. With Foreground, the
`foregroundDeletion` finalizer keeps the owner until its dependents with `blockOwnerDeletion` are
gone. With Orphan, the `orphan` finalizer keeps the owner until the references to it have been
removed from its dependents.

Informers are not synchronized with each other, so an owner that is missing from the graph may
simply not have been observed yet. The collector therefore checks with the API server before it
deletes a dependent.

Upstream: pkg/controller/garbagecollector (graph_builder.go, garbagecollector.go).
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api import kinds
from kubelab.api.client.controller import Controller, get_custom_informer_key, subject_of
from kubelab.api.helpers.finalizers import (
    DEVICE_PROTECTION,
    FOREGROUND,
    LOAD_BALANCER_CLEANUP,
    ORPHAN,
    list_custom_finalizers,
)
from kubelab.api.kinds import Kind
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Arr,
    Obj,
    freeze,
    key_of,
    name_of,
    namespace_of,
    owners_of,
    uid_of,
)
from kubelab.api.rest import MERGE_PATCH, Response, build_url
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.host.cache import evict_oldest
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject


def get_graph_kinds() -> list[Kind]:
    """Return the stored kinds that can be owners or dependents, in their preferred versions."""
    prefixes: dict[str, None] = {}
    rows: list[Kind] = []
    for kind_info in kinds.ALL:
        usable = kind_info.stored and "watch" in kind_info.verbs and "delete" in kind_info.verbs
        is_ignored = kind_info.kind == "Event" or kind_info.kind in kinds.STORED_ONLY
        if usable and kind_info.prefix not in prefixes and not is_ignored:
            prefixes[kind_info.prefix] = None
            rows.append(kind_info)
    return rows


def is_waiting_on_finalizer(obj: Obj, finalizer: str) -> bool:
    """Check whether an object is terminating and still has this finalizer."""
    return is_terminating(obj) and finalizer in (obj["metadata"].get("finalizers") or ())


# The built-in finalizers whose own controllers do not record what they wait for.
UNEXPLAINED = (DEVICE_PROTECTION, LOAD_BALANCER_CLEANUP)


class GarbageCollector(Controller):
    """Deletes objects whose owners are gone. Its queue keys are UIDs."""

    name = "garbage-collector"
    account = "generic-garbage-collector"

    def begin(self) -> None:
        self.restored = getattr(self.process, "restored", False)
        self.objects: dict[str, Obj] = {}
        # The dependents of each owner, by UID. The owner may not have been observed yet.
        self.dependents: dict[str, dict[str, None]] = {}
        # The owners that are gone, each with whether another object has its name.
        self.absent: dict[str, bool] = {}
        # The custom resource kinds, by apiVersion and kind.
        self.custom: dict[tuple[str, str], Kind] = {}
        for kind_info in get_graph_kinds():
            self.watch(f"{kind_info.api_version}/{kind_info.kind}", "on_object")

    def on_object(self, old: Obj | None, new: Obj | None) -> None:
        """Update the graph for a change to an object of any kind."""
        metadata = new["metadata"] if new is not None else EMPTY
        uid = metadata.get("uid", "")
        if old is not None and old["metadata"].get("uid", "") != uid:
            self._on_object_deleted(old)
            old = None
        if new is None:
            return
        if new["kind"] == "CustomResourceDefinition":
            self._on_definition(new)
        self.objects[uid] = new
        before, after = NOTHING, metadata.get("ownerReferences") or NOTHING
        if old is not None:
            before = old["metadata"].get("ownerReferences") or NOTHING
        else:
            self.absent.pop(uid, None)
        if before is not after and before != after:
            self._update_owner_edges(uid, before, after)
        if not metadata.get("deletionTimestamp"):
            return
        self._hold_for_finalizers(new)
        if is_waiting_on_finalizer(new, FOREGROUND) and (
            old is None or not is_waiting_on_finalizer(old, FOREGROUND)
        ):
            self.enqueue(uid)
            for dependent in self.dependents.get(uid, ()):
                self.enqueue(dependent)
        elif is_waiting_on_finalizer(new, ORPHAN) and (
            old is None or not is_waiting_on_finalizer(old, ORPHAN)
        ):
            self.enqueue(uid)

    def _hold_for_finalizers(self, obj: Obj) -> None:
        """Record the finalizers that keep a deleted object, unless their own controller does."""
        built_in = [name for name in obj["metadata"].get("finalizers") or () if name in UNEXPLAINED]
        subject, custom = subject_of(obj), list_custom_finalizers(obj)
        if custom or built_in:
            reason = Reason.FINALIZERS if custom else Reason.BUILT_IN_FINALIZER
            self.process.hold(
                subject,
                reason,
                controller=self.name,
                slot="finalizers",
                finalizers=custom or built_in,
            )
        else:
            self.process.release(subject, "finalizers")

    def _on_definition(self, definition: Obj) -> None:
        """Start tracking the objects of a custom resource as soon as it is served."""
        kind_info = kinds.from_definition(definition)
        if kind_info is None:
            return
        for version in definition["spec"]["versions"]:
            self.custom[(f"{kind_info.group}/{version['name']}", kind_info.kind)] = kind_info
        if get_custom_informer_key(kind_info) not in self.process.informers:
            handler = f"controllers.{self.name}.on_object"
            self.process.custom_informer(kind_info).add_event_handler(handler)

    def _on_definition_deleted(self, definition: Obj) -> None:
        kind_info = kinds.from_definition(definition)
        if kind_info is None:
            return
        self.custom = {
            key: custom_kind
            for key, custom_kind in self.custom.items()
            if custom_kind.prefix != kind_info.prefix
        }
        informer = self.process.informers.get(get_custom_informer_key(kind_info))
        self.process.drop_informer(get_custom_informer_key(kind_info))
        for obj in informer or ():
            self._on_object_deleted(obj)

    def _lookup_kind(self, obj_or_ref: Obj) -> Kind | None:
        """Look up the kind of an object or owner reference."""
        place = (obj_or_ref["apiVersion"], obj_or_ref["kind"])
        return kinds.find(*place) or self.custom.get(place)

    def _build_object_url(self, obj: Obj) -> str:
        kind_info = self._lookup_kind(obj)
        return (
            build_url(kind_info, namespace_of(obj), name_of(obj)) if kind_info is not None else ""
        )

    def _update_owner_edges(self, uid: str, before: Arr, after: Arr) -> None:
        """Update the graph after an object's owner references have changed."""
        current_owners = dict.fromkeys([ref["uid"] for ref in after])
        for ref in before:
            owner = ref["uid"]
            if owner not in current_owners:
                self._remove_dependent(owner, uid)
            owner_obj = self.objects.get(owner)
            # Removing or unblocking a reference may release an owner in foreground deletion.
            if owner_obj is not None and is_waiting_on_finalizer(owner_obj, FOREGROUND):
                self.enqueue(owner)
        for owner in current_owners:
            self.dependents.setdefault(owner, {})[uid] = None
            owner_obj = self.objects.get(owner)
            if owner_obj is None and self.restored and not self.queue.opened:
                # In a restored cluster, the owner has either not been listed yet or was not
                # imported.
                continue
            if (
                owner_obj is None
                or is_waiting_on_finalizer(owner_obj, FOREGROUND)
                or not self._is_valid_owner_scope(owner_obj, uid)
            ):
                self.enqueue(uid)

    def _is_valid_owner_scope(self, owner: Obj, uid: str) -> bool:
        """Check whether an owner is cluster-scoped or in the same namespace as its dependent."""
        return namespace_of(owner) in ("", namespace_of(self.objects[uid]))

    def _remove_dependent(self, owner: str, uid: str) -> None:
        dependents = self.dependents.get(owner)
        if dependents is not None:
            dependents.pop(uid, None)
            if not dependents:
                del self.dependents[owner]

    def _on_object_deleted(self, obj: Obj) -> None:
        """Remove a deleted object, and queue its dependents and any owners waiting for it."""
        if obj["kind"] == "CustomResourceDefinition":
            self._on_definition_deleted(obj)
        uid = uid_of(obj)
        self.objects.pop(uid, None)
        self.absent[uid] = False
        evict_oldest(self.absent)
        for ref in owners_of(obj):
            self._remove_dependent(ref["uid"], uid)
            owner = self.objects.get(ref["uid"])
            if owner is not None and is_waiting_on_finalizer(owner, FOREGROUND):
                self.enqueue(ref["uid"])
        for dependent in self.dependents.get(uid, ()):
            self.enqueue(dependent)

    def get_subject(self) -> Subject:
        obj = self.objects.get(self.key)
        return Subject(obj["kind"], key_of(obj)) if obj is not None else Subject("", self.key)

    def sync(self, key: str) -> None:
        """Delete, orphan or finalize one object as needed."""
        obj = self.objects.get(key)
        if obj is None:
            self.note(key="an object that is gone", act="—")
            return
        self.note(key=f"{obj['kind']} {key_of(obj)}", object=f"{obj['kind']}/{name_of(obj)}")
        if is_waiting_on_finalizer(obj, ORPHAN):
            self._orphan_dependents(obj)
        elif is_waiting_on_finalizer(obj, FOREGROUND):
            self._process_deleting_dependents(obj)
        elif not is_terminating(obj) and owners_of(obj):
            self._attempt_to_delete(obj)

    def _attempt_to_delete(self, obj: Obj) -> None:
        """Classify an object's owners as solid, dangling or waiting, and act on the result."""
        solid: list[Obj] = []
        dangling: list[Obj] = []
        waiting: list[Obj] = []
        unknown = False
        for ref in owners_of(obj):
            owner = self.objects.get(ref["uid"])
            if owner is not None and not self._is_valid_owner_scope(owner, uid_of(obj)):
                self._warn_invalid_namespace(obj, ref)
                # A cluster-scoped object's reference cannot be resolved, so the object is kept.
                (dangling if namespace_of(obj) else solid).append(ref)
            elif ref["uid"] in getattr(self.process, "unread", ()):
                solid.append(ref)
            elif owner is not None:
                (waiting if is_waiting_on_finalizer(owner, FOREGROUND) else solid).append(ref)
            elif ref["uid"] in self.absent:
                dangling.append(ref)
            else:
                unknown = True
                self._fetch_owner(obj, ref)
        if unknown:
            self.decide("look-up-owners")
            return
        self.note(desired=len(solid), current=len(owners_of(obj)))
        if solid:
            if dangling or waiting:
                self.decide("remove-dangling-references")
                self._remove_owner_references(obj, [ref["uid"] for ref in (*dangling, *waiting)])
            return
        policy = "Background"
        if waiting and self.dependents.get(uid_of(obj)):
            if self._may_close_cycle(obj):
                self._unblock_owner_references(obj)
                return
            policy = "Foreground"
        finalizers = obj["metadata"].get("finalizers") or ()
        if ORPHAN in finalizers:
            policy = "Orphan"
        elif FOREGROUND in finalizers:
            policy = "Foreground"
        gone = (dangling or waiting)[0]
        self.note(owner=f"{gone['kind']}/{gone['name']}", policy=policy)
        if not dangling:
            self.note(owner_waits=True)
        if dangling and (owner := self.objects.get(gone["uid"])):
            self.decide(DecisionReason.DELETE_MISPLACED, home=namespace_of(owner))
        elif dangling and self.absent.get(gone["uid"]):
            self.decide(DecisionReason.DELETE_MISMATCHED)
        else:
            self.decide(
                DecisionReason.DELETE_OWNERLESS if dangling else DecisionReason.DELETE_DEPENDENT
            )
        body = {
            "kind": "DeleteOptions",
            "apiVersion": "v1",
            "propagationPolicy": policy,
            "preconditions": {"uid": uid_of(obj)},
        }
        if _is_built_in(obj):
            self.delete(
                _get_kind_name(obj), namespace_of(obj), name_of(obj), "on_collected", body=body
            )
        else:
            self.request("DELETE", self._build_object_url(obj), "on_collected", body=freeze(body))

    def _may_close_cycle(self, obj: Obj) -> bool:
        """Check whether an object blocks an owner, and has a dependent that already waits too."""
        return any(ref.get("blockOwnerDeletion") for ref in owners_of(obj)) and any(
            map(self._is_deleting_dependents, self.dependents[uid_of(obj)])
        )

    def _is_deleting_dependents(self, uid: str) -> bool:
        return uid in self.objects and is_waiting_on_finalizer(self.objects[uid], FOREGROUND)

    def _unblock_owner_references(self, obj: Obj) -> None:
        """Let an object's owners go before it does. The change queues the object again."""
        self.decide("unblock-owners")
        references = [{**ref, "blockOwnerDeletion": False} for ref in owners_of(obj)]
        self._set_owner_references(obj, references)

    def on_collected(self, response: Response) -> bool:
        """Do not retry a conflict, which means that a new object has taken the same name."""
        return response.status == 409

    def _warn_invalid_namespace(self, obj: Obj, ref: Obj) -> None:
        """Warn about a reference to an owner in a different namespace."""
        namespace = namespace_of(obj)
        owner = (
            f"[{ref['apiVersion']}/{ref['kind']}, namespace: {namespace}, name: {ref['name']}, "
            f"uid: {ref['uid']}]"
        )
        text = f'ownerRef {owner} does not exist in namespace "{namespace}"'
        self.recorder.event(obj, "Warning", "OwnerRefInvalidNamespace", text)

    def _fetch_owner(self, obj: Obj, ref: Obj) -> None:
        """Fetch an owner that is missing from the graph from the API server."""
        kind = self._lookup_kind(ref)
        if kind is None:
            # An owner of an unknown kind must not be assumed to be deleted.
            return
        path = build_url(kind, namespace_of(obj), ref["name"])
        self.request("GET", path, "on_owner_fetched", ref["uid"])

    def on_owner_fetched(self, response: Response, uid: str) -> None:
        """Record whether an owner exists, and requeue its dependent."""
        if response.status == 404 or (response.ok and uid_of(response.body) != uid):
            self.absent[uid] = response.ok
        elif response.ok:
            self.objects.setdefault(uid, response.body)
        self.enqueue(self.key)

    def _remove_owner_references(self, obj: Obj, uids: list[str]) -> None:
        """Remove owner references from an object."""
        self._set_owner_references(obj, [ref for ref in owners_of(obj) if ref["uid"] not in uids])

    def _set_owner_references(self, obj: Obj, references: Sequence[object]) -> None:
        metadata = obj["metadata"]
        patch = {"metadata": {"uid": uid_of(obj), "ownerReferences": references or None}}
        if metadata.get("resourceVersion"):
            patch["metadata"]["resourceVersion"] = metadata["resourceVersion"]
        self._merge_patch(obj, patch, "on_reference_removed")

    def on_reference_removed(self, response: Response) -> None:
        """Do nothing, because an owner that waits for this removal is queued under its own key."""

    def _process_deleting_dependents(self, obj: Obj) -> None:
        """Remove the foreground finalizer from an owner once its blocking dependents are gone."""
        uid = uid_of(obj)
        blocking = [
            dependent
            for dependent in self.dependents.get(uid, ())
            if dependent in self.objects and _blocks_owner_deletion(self.objects[dependent], uid)
        ]
        self.note(desired=0, current=len(blocking))
        if not blocking:
            self.decide("finalize-owner")
            self._remove_finalizer(obj, FOREGROUND)
            return
        self.hold(Reason.DEPENDENTS, on=subject_of(self.objects[blocking[0]]))
        self.decide("wait-for-dependents")
        for dependent in blocking:
            # Objects that wait for each other would otherwise queue each other without end.
            if not self._is_deleting_dependents(dependent):
                self.enqueue(dependent)

    def _orphan_dependents(self, obj: Obj) -> None:
        """Remove the references to an owner from its dependents, then remove its finalizer."""
        uid = uid_of(obj)
        dependents = [
            self.objects[name] for name in self.dependents.get(uid, ()) if name in self.objects
        ]
        self.note(desired=0, current=len(dependents))
        if not dependents:
            self.decide("finalize-owner")
            self._remove_finalizer(obj, ORPHAN)
            return
        self.decide(DecisionReason.ORPHAN_DEPENDENTS, count=len(dependents))
        for dependent in dependents:
            self._remove_owner_references(dependent, [uid])
        self.enqueue(uid)

    def _remove_finalizer(self, obj: Obj, finalizer: str) -> None:
        metadata = obj["metadata"]
        remaining = [name for name in metadata["finalizers"] if name != finalizer]
        patch = {
            "metadata": {
                "uid": uid_of(obj),
                "resourceVersion": metadata["resourceVersion"],
                "finalizers": remaining or None,
            }
        }
        self._merge_patch(obj, patch)

    def _merge_patch(self, obj: Obj, patch: dict[str, Any], reply: str = "") -> None:
        """Send a merge patch for an object of any kind."""
        if _is_built_in(obj):
            self.patch(
                _get_kind_name(obj),
                namespace_of(obj),
                name_of(obj),
                patch,
                reply,
                style=MERGE_PATCH,
            )
            return
        headers = self.process.patch_headers[MERGE_PATCH]
        self.request(
            "PATCH", self._build_object_url(obj), reply, body=freeze(patch), headers=headers
        )


def _is_built_in(obj: Obj) -> bool:
    return kinds.find(obj["apiVersion"], obj["kind"]) is not None


def _get_kind_name(obj: Obj) -> str:
    return f"{obj['apiVersion']}/{obj['kind']}"


def _blocks_owner_deletion(obj: Obj, uid: str) -> bool:
    """Check whether an object blocks the deletion of this owner."""
    return any(ref["uid"] == uid and ref.get("blockOwnerDeletion") for ref in owners_of(obj))
