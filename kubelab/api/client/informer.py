"""Informers: caches of one kind that are kept current by list and watch.

An informer lists a kind once, then watches from the list's resourceVersion, so its cache is always
a consistent snapshot of a recent moment. Handlers receive the old and new object for each change,
optionally restricted by a `HandlerFilter`. A broken watch resumes from the last version seen. If
that version has expired (410), the informer lists again and computes what changed.

If the client lacks permission to list or watch, the informer retries with exponential backoff of up
to 30 seconds.

Upstream: k8s.io/client-go/tools/cache (Reflector, SharedIndexInformer). Periodic resync and the
streaming initial list of newer reflectors are not simulated.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import nullcontext
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.helpers.origins import find_root_cause, find_write_after, has_writes
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, Obj, controller_of, key_of, namespace_of
from kubelab.api.rest import Response, build_url
from kubelab.sim.host.gc_pause import pause_gc

if TYPE_CHECKING:
    from kubelab.api.client.client import Client

RETRY_SECONDS = 1.0
# The bounds of the exponential backoff after a rejected request.
INITIAL_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS = 0.8, 30.0

# An alias is needed because `Informer.list` shadows the builtin.
Objects = list[Obj]
# The results of all filter functions for an object, or None if there is no object.
FilterValues = tuple[Any, ...] | None


def index_by_node(obj: Obj) -> str:
    """Index pods by the node that they are bound to."""
    return (obj.get("spec") or EMPTY).get("nodeName") or ""


def index_by_owner(obj: Obj) -> str:
    """Index objects by the UID of their controller."""
    owner = controller_of(obj)
    return str(owner["uid"]) if owner else ""


def get_owner_kind(obj: Obj) -> str:
    """Return the kind of an object's controller, or "" if it has none."""
    owner = controller_of(obj)
    return owner["kind"] if owner else ""


class HandlerFilter(NamedTuple):
    """Restricts a handler to objects for which `function` returns one of `values`.

    An object that starts to match appears to the handler as added, and one that stops matching
    appears as deleted. A function shared by several handlers is evaluated only once.
    """

    function: Callable[[Obj], Any]
    values: tuple[Any, ...]


class EventHandler(NamedTuple):
    """A method that is notified of changes, with its optional filter."""

    # Stored by name, so that replacing the method at run time takes effect.
    name: str
    filter: HandlerFilter | None


class Informer:
    """A component's cache of one kind."""

    def __init__(
        self, client: Client, key: str, kind: Kind, namespace: str = "", selector: str = ""
    ) -> None:
        self.client = client
        self.key = key
        self.kind = kind
        self.namespace = namespace
        self.selector = selector
        self.store: dict[str, Obj] = {}
        self.functions: dict[str, Callable[[Obj], str]] = {}
        self.indexes: dict[str, dict[str, dict[str, None]]] = {}
        # The value of each index function for each object.
        self.index_values: dict[str, tuple[str, ...]] = {}
        # The keys in each namespace. Built on the first lookup by namespace.
        self.namespaces: dict[str, dict[str, None]] | None = None
        # The handlers, and the object that each one is bound to.
        self.handlers: tuple[EventHandler, ...] = ()
        self.parts: list[Any] = []
        self.filters: tuple[Callable[[Obj], Any], ...] = ()
        self.filter_values: dict[str, FilterValues] = {}
        # Maps the filter values before and after a change to the handlers to notify: the position
        # of each, and whether the old and new objects match its filter.
        self.told: dict[tuple[FilterValues, FilterValues], tuple[tuple[int, bool, bool], ...]] = {}
        self.synced = False
        self.revision = ""
        # The number of consecutive rejected requests.
        self.refusals = 0
        self.is_disconnected = False
        # The event that caused the initial list.
        self.began: int | None = None

    def get(self, key: str) -> Obj | None:
        """Return the object with the key `namespace/name` or `name`, or None."""
        return self.store.get(key)

    def list(self, namespace: str = "") -> Objects:
        """Return all objects, or those in one namespace, in the order they were first seen."""
        if not namespace:
            return list(self.store.values())
        if self.namespaces is None:
            self.namespaces = {}
            for key, obj in self.store.items():
                _move_index_key(self.namespaces, key, "", namespace_of(obj))
        return [self.store[key] for key in self.namespaces.get(namespace, ())]

    def index(self, name: str, function: Callable[[Obj], str]) -> None:
        """Add an index computed by `function`. Empty values are not indexed."""
        if name in self.functions:
            return
        self.functions[name] = function
        self.indexes[name] = {}
        for key, obj in self.store.items():
            value = function(obj)
            self.index_values[key] = (*self.index_values.get(key, ()), value)
            _move_index_key(self.indexes[name], key, "", value)

    def get_by_index(self, name: str, value: str) -> Objects:
        """Return the objects with an index value, in the order they acquired it."""
        return [self.store[key] for key in self.indexes[name].get(value, ())]

    def __iter__(self) -> Iterator[Obj]:
        return iter(list(self.store.values()))

    def __len__(self) -> int:
        return len(self.store)

    def add_event_handler(self, handler: str, only: HandlerFilter | None = None) -> Informer:
        """Call `handler(old, new)` for each change, with None for an object that is absent.

        `handler` is a reply path (see `Client.request`). It is called immediately for the objects
        that are already cached.
        """
        method = self.client.method(handler)
        if only is not None and only.function not in self.filters:
            self.filters += (only.function,)
            self.filter_values = {key: self._filter_values(obj) for key, obj in self.store.items()}
        self.handlers += (EventHandler(method.__name__, only),)
        self.parts.append(method.__self__)
        self.told.clear()
        for obj in list(self.store.values()):
            if only is None or only.function(obj) in only.values:
                method(None, obj)
        return self

    def _build_url(self) -> str:
        return build_url(self.kind, self.namespace)

    def _build_query(self, **fields: str) -> Obj:
        if self.selector:
            fields["fieldSelector"] = self.selector
        return Obj(fields)

    def begin(self) -> None:
        """List the objects, then start watching."""
        self.began = self.began or self.client.world.current
        reply = f"informers.{self.key}.listed"
        self.client.request("GET", self._build_url(), query=self._build_query(), reply=reply)

    def listed(self, response: Response) -> None:
        """Replace the contents of the cache with a list response, and start the watch."""
        if not response.ok:
            self._schedule_retry(response)
            return
        self.revision = response.body["metadata"]["resourceVersion"]
        head = {"apiVersion": self.kind.api_version, "kind": self.kind.kind}
        deleted = dict(self.store)
        world = self.client.world
        # On a relist, every change was written after the previous list.
        since = 0 if self.synced else find_root_cause(world, self.began)
        # Objects loaded before the simulation started have no write to trace back to.
        fresh = not has_writes(world)
        with pause_gc() if fresh else nullcontext():
            for item in response.body["items"]:
                obj = item if "kind" in item else Obj({**head, **item})
                key = key_of(obj)
                old = deleted.pop(key, None)
                if old is not None and _have_same_version(old, obj):
                    continue
                if fresh:
                    self._store_object(key, old, obj)
                    continue
                before = self.client.because(find_write_after(world, obj, since))
                self._store_object(key, old, obj)
                self.client.because(before)
        for key in deleted:
            self._remove_object(key)
        self.client.note(kind=self.kind.kind, listed=len(self.store), revision=self.revision)
        first, self.synced = not self.synced, True
        self.client.synced_ns = world.now
        self._start_watch()
        self.client.relisted(self.key)
        if first:
            self.client.informed(self.key)

    def seed_cache(self, objects: Objects, known: Informer) -> None:
        """Seed the cache from another informer, and watch from that informer's revision."""
        self.store = {key_of(obj): obj for obj in objects}
        self.revision, self.synced = known.revision, True
        self.client.synced_ns = self.client.now
        self._start_watch()
        self.client.informed(self.key)

    def preload(self, objects: Iterable[Obj]) -> None:
        """Fill the cache while the first list is pending. That list then corrects it."""
        for obj in objects:
            self._store_object(key_of(obj), None, obj)
        self.synced, self.client.synced_ns = True, self.client.now
        self.client.informed(self.key)

    def _start_watch(self) -> None:
        self.client.request(
            "GET",
            self._build_url(),
            query=self._build_query(
                watch="true", resourceVersion=self.revision, allowWatchBookmarks="true"
            ),
            reply=f"informers.{self.key}.opened",
            watch=self.key,
        )

    def opened(self, response: Response) -> None:
        """Handle the response to a watch request. Events follow if it succeeded."""
        self.client.note(watching=self.kind.kind)
        if response.ok:
            self.refusals, self.is_disconnected = 0, False
        else:
            self._schedule_retry(response)

    def _schedule_retry(self, response: Response) -> None:
        """Log the error and schedule a retry.

        An unreachable server may return at any time, so a 503 has no backoff and is logged once.
        """
        was_disconnected, self.is_disconnected = self.is_disconnected, response.status == 503
        if not (was_disconnected and self.is_disconnected):
            go_type = f"*{self.kind.version}.{self.kind.kind}"
            self.client.log_watch_error(f"Failed to watch {go_type}: {response.message}")
        delay = RETRY_SECONDS
        if not self.is_disconnected:
            delay = min(INITIAL_BACKOFF_SECONDS * 2**self.refusals, MAX_BACKOFF_SECONDS)
            self.refusals += 1
        self.client.after(delay, "reconnect", self.key)

    def changed(self, type_: str, obj: Obj) -> None:
        """Apply one watch event to the cache."""
        if type_ == "ERROR":
            self.revision = ""
            self.client.note(type=type_, kind=self.kind.kind, message=obj.get("message", ""))
            self.client.after(RETRY_SECONDS, "reconnect", self.key)
            return
        metadata = obj["metadata"]
        self.revision = metadata["resourceVersion"]
        if type_ == "BOOKMARK":
            self.client.note(type=type_, kind=self.kind.kind, revision=self.revision)
            return
        namespace, name = metadata.get("namespace") or "", metadata["name"]
        self.client.note(
            type=type_, kind=self.kind.kind, namespace=namespace, name=name, revision=self.revision
        )
        key = f"{namespace}/{name}" if namespace else name
        if type_ == "DELETED":
            self._remove_object(key)
        else:
            old = self.store.get(key)
            if old is None or old["metadata"].get("resourceVersion") != self.revision:
                self._store_object(key, old, obj)
        self.client.heard(self, key)

    def schedule_reconnect(self) -> None:
        """Schedule a reconnection after the watch has closed."""
        self.client.after(RETRY_SECONDS, "reconnect", self.key)

    def resume(self) -> None:
        """Resume watching from the last version seen, or relist if there is none."""
        if self.revision and self.synced:
            self._start_watch()
        else:
            self.begin()

    def _store_object(self, key: str, old: Obj | None, obj: Obj) -> None:
        self.store[key] = obj
        if self.functions or self.namespaces is not None:
            self._update_indexes(key, old, obj)
        self._notify_handlers(key, old, obj)

    def _remove_object(self, key: str) -> None:
        old = self.store.pop(key, None)
        if old is not None:
            self._update_indexes(key, old, None)
            # Pass the last cached version, because handlers may keep incremental counts.
            self._notify_handlers(key, old, None)

    def _update_indexes(self, key: str, old: Obj | None, new: Obj | None) -> None:
        """Update the indexes for a changed object."""
        if self.namespaces is not None and (old is None or new is None):
            _move_index_key(
                self.namespaces, key, namespace_of(old or EMPTY), namespace_of(new or EMPTY)
            )
        if not self.functions:
            return
        before, after = self.index_values.get(key), None
        if new is not None:
            after = self.index_values[key] = tuple([of(new) for of in self.functions.values()])
        else:
            del self.index_values[key]
        if before != after:
            empty_values = ("",) * len(self.functions)
            moves = zip(
                self.indexes.values(), before or empty_values, after or empty_values, strict=True
            )
            for index, was, is_ in moves:
                if was != is_:
                    _move_index_key(index, key, was, is_)

    def _notify_handlers(self, key: str, old: Obj | None, new: Obj | None) -> None:
        """Call the handlers whose filters match a change."""
        sorts: tuple[FilterValues, FilterValues] = (None, None)
        if self.filters:
            sorts = self.filter_values.get(key), None if new is None else self._filter_values(new)
            if sorts[1] is not None:
                self.filter_values[key] = sorts[1]
            else:
                del self.filter_values[key]
        targets = self.told.get(sorts)
        if targets is None:
            passing = [
                [self._matches_filter(handler, sort) for sort in sorts] for handler in self.handlers
            ]
            targets = self.told[sorts] = tuple(
                (position, was, is_) for position, (was, is_) in enumerate(passing) if was or is_
            )
        for position, was, is_ in targets:
            method = getattr(self.parts[position], self.handlers[position].name)
            method(old if was else None, new if is_ else None)

    def _filter_values(self, obj: Obj) -> FilterValues:
        """Evaluate all filter functions for an object."""
        return tuple([function(obj) for function in self.filters])

    def _matches_filter(self, handler: EventHandler, sort: FilterValues) -> bool:
        """Check whether an object with these filter values matches a handler's filter."""
        only = handler.filter
        return only is None or (
            sort is not None and sort[self.filters.index(only.function)] in only.values
        )


def _move_index_key(index: dict[str, dict[str, None]], key: str, before: str, value: str) -> None:
    """Move a key from one index value to another. Empty values are not stored."""
    if before:
        del index[before][key]
        if not index[before]:
            del index[before]
    if value:
        index.setdefault(value, {})[key] = None


def _have_same_version(old: Obj, new: Obj) -> bool:
    """Check whether two objects have the same resourceVersion."""
    version = old["metadata"].get("resourceVersion")
    return bool(version == new["metadata"].get("resourceVersion"))
