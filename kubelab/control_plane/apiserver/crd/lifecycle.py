"""The lifecycle of a CustomResourceDefinition: naming, establishing and finalizing.

The server watches CRDs in its own cache and updates their status like any other client. It accepts
the names unless another CRD in the group uses them, and then marks the resource as established.
Deleting a CRD first deletes all of its objects. Each step depends only on the CRD's current state,
so several servers can safely run the same steps.

Upstream: k8s.io/apiextensions-apiserver/pkg/controller (status, establish, finalizer).
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.helpers.finalizers import CRD_CLEANUP
from kubelab.api.helpers.status_conditions import get_condition, is_condition_true
from kubelab.api.kinds import CustomKind
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Arr,
    Obj,
    get,
    key_of,
    merge_fields,
    name_of,
    namespace_of,
    with_,
)
from kubelab.api.rest import Request, build_url
from kubelab.control_plane.apiserver import bootstrap, default_objects
from kubelab.control_plane.apiserver.crd import discovery
from kubelab.control_plane.apiserver.crd.discovery import DEFINITIONS
from kubelab.control_plane.apiserver.storage.watch_cache import WatchCache
from kubelab.sim.kernel import Component, format_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

SERVICES = "/registry/apiregistration.k8s.io/apiservices/"
SLICES = "/registry/endpointslices/"
DEFINITION = kinds.get_by_qualified_name("apiextensions.k8s.io/v1/CustomResourceDefinition")
SERVICE = kinds.get_by_qualified_name("apiregistration.k8s.io/v1/APIService")
# Group and version priorities that sort custom resources after the built-in APIs.
CUSTOM_PRIORITIES = (1000, 100)
FINALIZER = CRD_CLEANUP
ESTABLISHED = {
    "type": "Established",
    "status": "True",
    "reason": "InitialNamesAccepted",
    "message": "the initial names have been accepted",
}


def with_condition(definition: Obj, new: dict[str, str], now: str) -> Obj:
    """Set a condition on a CRD. Its transition time changes only when its status does."""
    conditions = list(get(definition, "status", "conditions", default=NOTHING) or NOTHING)
    for at, old in enumerate(conditions):
        if old["type"] == new["type"]:
            moment = old.get("lastTransitionTime") if old["status"] == new["status"] else now
            conditions[at] = _build_condition(new, moment)
            break
    else:
        conditions.append(_build_condition(new, now))
    changed: Obj = with_(definition, ("status", "conditions"), Arr(conditions))
    return changed


def _build_condition(new: dict[str, str], moment: Any) -> Obj:
    return Obj(
        {
            "type": new["type"],
            "status": new["status"],
            "lastTransitionTime": moment,
            "reason": new["reason"],
            "message": new["message"],
        }
    )


def accept_names(definition: Obj, others: list[Obj], now: str) -> Obj:
    """Accept the CRD's names that do not conflict with other CRDs in its group."""
    taken, taken_kinds = _collect_used_names(others)
    requested = definition["spec"]["names"]
    accepted: dict[str, Any] = dict(get(definition, "status", "acceptedNames", default=EMPTY))
    names_accepted = {
        "type": "NamesAccepted",
        "status": "True",
        "reason": "NoConflicts",
        "message": "no conflicts found",
    }
    for field, used in (
        ("plural", taken),
        ("singular", taken),
        ("shortNames", taken),
        ("kind", taken_kinds),
        ("listKind", taken_kinds),
    ):
        value, current = requested.get(field), accepted.get(field)
        words = value if field == "shortNames" else [value]
        clash = [word for word in words or () if value != current and word in used]
        if clash:
            reason = field[0].upper() + field[1:] + "Conflict"
            texts = [f'"{word}" is already in use' for word in clash]
            text = texts[0] if len(texts) == 1 else f"[{', '.join(texts)}]"
            names_accepted = {
                **names_accepted,
                "status": "False",
                "reason": reason,
                "message": text,
            }
        elif value is None:
            accepted.pop(field, None)
        else:
            accepted[field] = value
    accepted["categories"] = requested.get("categories")
    order = ("plural", "singular", "shortNames", "kind", "listKind", "categories")
    names = Obj({field: accepted[field] for field in order if accepted.get(field) is not None})
    definition = with_(definition, ("status", "acceptedNames"), names)
    definition = with_condition(definition, names_accepted, now)
    if not is_condition_true(definition, "Established"):
        all_accepted = names_accepted["status"] == "True"
        established = {
            "type": "Established",
            "status": "False",
            "reason": "Installing" if all_accepted else "NotAccepted",
            "message": ESTABLISHED["message"] if all_accepted else "not all names are accepted",
        }
        if all_accepted or not get_condition(definition, "Established"):
            definition = with_condition(definition, established, now)
    return definition


def _collect_used_names(others: list[Obj]) -> tuple[list[str], list[str]]:
    words: list[str] = []
    kinds_: list[str] = []
    for other in others:
        names = get(other, "status", "acceptedNames", default=EMPTY)
        words += [names.get("plural"), names.get("singular"), *(names.get("shortNames") or ())]
        kinds_ += [names.get("kind"), names.get("listKind")]
    return words, kinds_


class CRDMixin(Component):
    """The `APIServer` mixin that manages CustomResourceDefinitions."""

    caches: dict[str, WatchCache]
    custom: dict[tuple[str, str, str], CustomKind]
    restored: bool

    def open_cache(self, prefix: str) -> bool:
        """Open the watch cache for a prefix. Implemented by `APIServer`."""
        raise NotImplementedError

    def on_api_service_changed(self, name: str, service: Obj | None) -> None:
        """Handle a change to an APIService. Implemented by `APIServer`."""
        raise NotImplementedError

    def on_endpoint_slice_changed(self, found: Obj | None) -> None:
        """Handle a change to a Service's endpoints. Implemented by `APIServer`."""
        raise NotImplementedError

    def dispatch_cache_change(self, prefix: str, key: str, obj: Obj | None) -> None:
        """Dispatch a cache change that affects a CRD, an APIService or a custom resource."""
        if prefix == DEFINITIONS:
            self.on_crd_changed(key, obj)
        elif prefix == SERVICES:
            self.on_api_service_changed(key, obj)
        elif prefix == SLICES:
            self.on_endpoint_slice_changed(obj)
        elif obj is None and any(
            custom_kind.prefix == prefix for custom_kind in self.custom.values()
        ):
            self.cleared(prefix)

    def on_crd_changed(self, name: str, definition: Obj | None) -> None:
        """Update the served kinds after a CRD is created, updated or deleted."""
        group = name.partition(".")[2]
        plural = name.partition(".")[0]
        before = {
            p: custom_kind
            for p, custom_kind in self.custom.items()
            if (p[0], p[2]) == (group, plural)
        }
        custom_kinds = discovery.build_custom_kinds(definition) if definition is not None else []
        same = [custom_kind.schema for custom_kind in custom_kinds] == [
            custom_kind.schema for custom_kind in before.values()
        ]
        for path in before:
            del self.custom[path]
        for custom_kind in custom_kinds:
            self.custom[(custom_kind.group, custom_kind.version, custom_kind.plural)] = custom_kind
        if definition is None:
            self.release(Subject(DEFINITION.kind, name))
        if definition is None or (before and not same):
            self._end_watches(f"/registry/{group}/{plural}/")
        if custom_kinds:
            self.open_cache(custom_kinds[0].prefix)
        self._sync_api_services(
            group, {custom_kind.version for custom_kind in (*custom_kinds, *before.values())}
        )
        if definition is not None:
            self._sync_crd(definition)
        elif group:
            for other in self._list_other_crds(group, name):
                self._sync_crd(other)

    def _sync_api_services(self, group: str, versions: set[str]) -> None:
        """Create or delete APIServices so that each served group version has one."""
        served = {(custom_kind.group, custom_kind.version) for custom_kind in self.custom.values()}
        for version in sorted(versions):
            name = f"{version}.{group}"
            exists = SERVICES in self.caches and name in self.caches[SERVICES].objects
            if (group, version) not in served:
                if exists:
                    self._send_loopback_request("DELETE", build_url(SERVICE, "", name))
            elif not exists and not self.restored:
                service = default_objects.build_api_service(
                    group, version, *CUSTOM_PRIORITIES, format_timestamp(self.now), "true"
                )
                self._send_loopback_request("POST", build_url(SERVICE), service)

    def _end_watches(self, prefix: str) -> None:
        """Close the watches on a prefix, so that clients list again with the new schema."""
        cache = self.caches.get(prefix)
        for watcher in list(cache.watchers.values()) if cache else ():
            assert cache is not None
            self.send(watcher.client, "closed", watcher.call_id)
            cache.remove_watcher(watcher.client, watcher.call_id)

    def _list_other_crds(self, group: str, name: str) -> list[Obj]:
        definitions = self.caches[DEFINITIONS].list_objects()
        return [d for d in definitions if d["spec"]["group"] == group and name_of(d) != name]

    def _sync_crd(self, definition: Obj) -> None:
        """Take the next step in a CRD's lifecycle, if there is one."""
        now = format_timestamp(self.now)
        if get(definition, "metadata", "deletionTimestamp"):
            self._finalize_crd(definition, now)
            return
        group, name = definition["spec"]["group"], name_of(definition)
        if definition["spec"]["names"] != get(definition, "status", "acceptedNames"):
            updated = accept_names(definition, self._list_other_crds(group, name), now)
            if updated["status"] != definition["status"]:
                self._write_status(updated)
                return
        accepted = is_condition_true(definition, "NamesAccepted")
        if accepted and not is_condition_true(definition, "Established"):
            self._write_status(with_condition(definition, ESTABLISHED, now))

    def _finalize_crd(self, definition: Obj, now: str) -> None:
        """Delete all objects of a terminating CRD, and then remove its finalizer."""
        if FINALIZER not in (get(definition, "metadata", "finalizers") or ()):
            self.release(Subject(DEFINITION.kind, name_of(definition)))
            return
        prefix = discovery.get_storage_prefix(definition)
        if not is_condition_true(definition, "Established"):
            self._remove_finalizer(
                definition, "NeverEstablished", "resource was never established", now
            )
            return
        if get_condition(definition, "Terminating").get("reason") in (
            None,
            "InstanceDeletionPending",
        ):
            self._write_status(
                with_condition(
                    definition,
                    {
                        "type": "Terminating",
                        "status": "True",
                        "reason": "InstanceDeletionInProgress",
                        "message": "CustomResource deletion is in progress",
                    },
                    now,
                )
            )
            return
        if not self.open_cache(prefix):
            self.after(1, "cleared", prefix)
            return
        left = self.caches[prefix].list_objects()
        subject = Subject(DEFINITION.kind, name_of(definition))
        if left:
            self.hold(
                subject, Reason.CUSTOM_RESOURCES, on=Subject(left[0]["kind"], key_of(left[0]))
            )
        else:
            self._remove_finalizer(
                definition, "InstanceDeletionCompleted", "removed all instances", now
            )
        kind = next(
            (custom_kind for custom_kind in self.custom.values() if custom_kind.prefix == prefix),
            None,
        )
        for obj in left:
            if kind is not None and not get(obj, "metadata", "deletionTimestamp"):
                self._send_loopback_request(
                    "DELETE", build_url(kind, namespace_of(obj), name_of(obj))
                )

    def cleared(self, prefix: str) -> None:
        """Resume deleting a CRD after one of its objects has been removed."""
        for definition in self.caches[DEFINITIONS].list_objects():
            if discovery.get_storage_prefix(definition) == prefix:
                if get(definition, "metadata", "deletionTimestamp"):
                    self._sync_crd(definition)

    def _remove_finalizer(self, definition: Obj, reason: str, message: str, now: str) -> None:
        definition = with_condition(
            definition,
            {
                "type": "Terminating",
                "status": "False",
                "reason": reason,
                "message": message,
            },
            now,
        )
        finalizers = [f for f in definition["metadata"]["finalizers"] if f != FINALIZER]
        metadata = merge_fields(definition["metadata"], finalizers=finalizers or None)
        self._write_status(merge_fields(definition, metadata=metadata))

    def _write_status(self, definition: Obj) -> None:
        self.note(defines=name_of(definition))
        self._send_loopback_request(
            "PUT", build_url(DEFINITION, "", name_of(definition), "status"), definition
        )

    def _send_loopback_request(self, method: str, path: str, body: Obj | None = None) -> None:
        request = Request(method, path, EMPTY, EMPTY, body, bootstrap.USER)
        self.send(self.name, "request", self.name, 0, request)
