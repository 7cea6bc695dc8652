"""Convert watch events into object changes, each with a summary.

The changes are consumed by the store of a followed cluster and by `kubelab watch`. A new version of
an object shares its unchanged parts with the old one, so a long history uses memory only for what
changed.

Upstream: client-go's tools/cache/delta_fifo.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple, Protocol

from kubelab.api import kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, Obj, freeze, get, name_of
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.links import OUTSIDE
from kubelab.sim.templates import format_count
from kubelab.tools.imported import change_summary
from kubelab.tools.imported.interning import freeze_like
from kubelab.tools.imported.watcher import WatchEvent

# The components of a simulated cluster that stand for these field managers.
COMPONENTS = {"kube-controller-manager": "controller-manager", "kube-scheduler": "scheduler"}


class ObjectStore(Protocol):
    """Read access to the objects as they were before a change."""

    def get(self, key: str) -> Obj | None:
        """Return the object with this key, or None."""

    def keys(self, prefix: str) -> Iterable[str]:
        """Return the keys that start with a kind's prefix."""


class DumpObjects:
    """The current objects of a dump, without a history or a cluster."""

    def __init__(self, items: Iterable[dict[str, Any]]) -> None:
        self.by_key: dict[str, Obj] = {}
        for item in items:
            kind = kinds.find(item["apiVersion"], item["kind"])
            if kind is not None:
                self.by_key[key_of(kind, item)] = to_stored_object(item, None)

    def get(self, key: str) -> Obj | None:
        return self.by_key.get(key)

    def keys(self, prefix: str) -> list[str]:
        return [key for key in self.by_key if key.startswith(prefix)]

    def apply_change(self, change: Change) -> None:
        """Apply a change."""
        for key, obj in change.objects:
            if obj is None:
                self.by_key.pop(key, None)
            else:
                self.by_key[key] = obj


class Change(NamedTuple):
    """Created, updated or deleted (None) objects, with a summary of the change."""

    verb: str
    objects: tuple[tuple[str, Obj | None], ...]
    told: Obj


def convert_watch_event(received: WatchEvent, held: ObjectStore) -> Change | None:
    """Convert a watch event into a change, or return None if nothing changed."""
    if received.type in ("LOST", "BACK", "REFUSED"):
        trouble = received.object if received.type == "LOST" else ""
        message = {
            "LOST": f"The cluster is unreachable: {str(received.object).rstrip('?')}.",
            "BACK": "The cluster is reachable again.",
            "REFUSED": f"Cannot watch {received.resource.name}: {received.object}.",
        }[received.type]
        return Change(received.type.lower(), (), Obj(said=message, trouble=trouble))
    kind = kinds.find(received.resource.api_version, received.resource.kind)
    if kind is None:
        return None
    if received.type == "GAP":
        return _diff_after_relist(kind, received.object, held)
    key = key_of(kind, received.object)
    old = held.get(key)
    if received.type == "DELETED":
        if old is None:
            return None
        return Change("change", ((key, None),), _build_summary(old, None, received))
    new = to_stored_object(received.object, old)
    return (
        None if new is old else Change("change", ((key, new),), _build_summary(old, new, received))
    )


def _build_summary(old: Obj | None, new: Obj | None, received: WatchEvent) -> Obj:
    """Build the summary of a change, including its writer and resource version."""
    try:
        message = change_summary.summarize_change(old, new)
    except (AttributeError, KeyError, TypeError, ValueError):
        # The object is malformed, but the change is still recorded.
        message = ()
    summary: dict[str, Any] = {
        "said": message[0]
        if message
        else change_summary.describe_routine_update(new or old or EMPTY)
    }
    if not message:
        summary["report"] = True
    if message[1:]:
        summary["more"] = list(message[1:])
    who = received.writer if new is None else change_summary.find_writer(old, new, received.writer)
    if who:
        summary["writer"] = who
        if author := _find_author(old, new, who):
            summary["author"] = author
    about = new or old or EMPTY
    summary |= {"version": received.version, "kind": about["kind"], "name": name_of(about)}
    if about["metadata"].get("namespace"):
        summary["namespace"] = about["metadata"]["namespace"]
    return freeze(summary)  # type: ignore[no-any-return]


def _find_author(old: Obj | None, new: Obj | None, manager: str) -> str:
    """Name the component that made a change, or return "" if `managedFields` cannot tell."""
    if new is None:
        # A deletion leaves no entry, so the last manager only wrote something earlier.
        return ""
    author = COMPONENTS.get(manager, f"{OUTSIDE}{manager}")
    if manager == "kubelet" and new["kind"] in ("Pod", "Node"):
        node = name_of(new) if new["kind"] == "Node" else get(new, "spec", "nodeName")
        author = f"kubelet/{node}" if node else author
    if old is None or any(old.get(one) != new[one] for one in new.keys() - {"metadata", "status"}):
        return author
    # Entries are dated to the second, so a tool can seem to have written the status that followed.
    is_report = old.get("status") != new.get("status") and not author.startswith(OUTSIDE)
    return author if is_report and is_terminating(old) == is_terminating(new) else ""


def _diff_after_relist(kind: Kind, items: list[dict[str, Any]], store: ObjectStore) -> Change:
    """Compute the changes that were missed while a watch was disconnected."""
    gone = dict.fromkeys(store.keys(kind.prefix))
    objects: list[tuple[str, Obj | None]] = []
    for item in items:
        key = key_of(kind, item)
        gone.pop(key, None)
        old = store.get(key)
        new = to_stored_object(item, old)
        if new is not old:
            objects.append((key, new))
    objects += [(key, None) for key in gone]
    count = format_count(len(objects), "object")
    message = f"The watch on {kind.plural} expired. Listing them again found {count} changed."
    if not objects:
        message = f"The watch on {kind.plural} was restarted, and nothing had changed."
    return Change("gap", tuple(objects), Obj(said=message, gap=kind.plural, report=not objects))


def key_of(kind: Kind, item: dict[str, Any]) -> str:
    """Return an object's storage key."""
    metadata = item["metadata"]
    space = f"{metadata.get('namespace') or 'default'}/" if kind.namespaced else ""
    return f"{kind.prefix}{space}{metadata['name']}"


def to_stored_object(item: dict[str, Any], old: Obj | None) -> Obj:
    """Freeze an object without its resourceVersion, sharing unchanged parts with `old`."""
    metadata = {name: part for name, part in item["metadata"].items() if name != "resourceVersion"}
    new: Obj = freeze_like({**item, "metadata": metadata}, old)
    # Callers detect changes by identity.
    return old if old is not None and new == old else new
