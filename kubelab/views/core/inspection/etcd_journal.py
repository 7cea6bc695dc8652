"""Index the events that concern the store: writes, compactions, leases and watches.

The journal reads each event of the trace once and keeps the ones that matter, so the cost of a
frame does not grow with the length of the trace. All etcd members apply the same writes, and the
journal keeps only the first event for each.
"""

from __future__ import annotations

import re
from array import array
from bisect import bisect_right
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api import kinds
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import changes_keys
from kubelab.explain.index import MAX_SCANNED_EVENTS
from kubelab.explain.readers.stored_fields import Change
from kubelab.explain.records.writers import get_decision, get_request
from kubelab.sim.kernel import Event
from kubelab.sim.running.scans import Scan, resume_scan

# The prefix of the API server's keys, which is the view's default.
REGISTRY = "/registry/"
# The keys of heartbeats and Events, which are hidden by default.
NOISE = ("/registry/leases/", "/registry/masterleases/", "/registry/events/", "compact_rev_key")
USER_CLIENT = "you/etcd"
TOO_OLD = re.compile(r"too old resource version: (\d+) \((\d+)\)")
_PREFIXES = {kind.kind: kind.prefix for kind in reversed(kinds.ALL)}


class Entry(NamedTuple):
    """A `write`, a `failed` comparison, a `conflict` response or a `compact` or `defragment` call.

    A write of the user's that the API server turns down for another reason is `refused`.
    """

    event: int
    type: str
    # The revision that a write created, or else the store's revision at the time.
    revision: int
    keys: tuple[str, ...] = ()
    # Where the entry is in the event's detail. One event can expire several leases.
    path: tuple[str | int, ...] = ()
    # What a write did to each of its keys: `create`, `update` or `delete`.
    changes: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        """The name by which a picture refers to the entry. Only a write has its own revision."""
        return str(self.revision) if self.type == "write" else f"event {self.event}"

    def get_change(self, key: str) -> str:
        return self.changes[self.keys.index(key)] if self.changes else "rejected"


@dataclass
class Watch:
    """A client's successive watches of one resource, or of one range of keys in etcd itself."""

    client: str
    # A kind for a watch on the API server, or a range of keys for a watch on etcd.
    subject: str
    is_direct: bool
    namespace: str = ""
    selector: str = ""
    key_range: tuple[str, ...] = ()
    opened: list[int] = field(default_factory=list)
    closed: list[int] = field(default_factory=list)


class CommandWatch(NamedTuple):
    """The user's `etcdctl watch` since an event: `watching`, `paused` or `canceled`."""

    event: int
    state: str
    subject: str
    # The first revision that it has not received.
    next_revision: int
    # The revision at which it began. A resumed watch keeps this.
    first_revision: int
    key_range: tuple[str, ...]


class WatchProgress:
    """The events in which a client was notified, and the revision that it reached in each."""

    def __init__(self) -> None:
        self.events, self.revisions = array("q"), array("q")

    def fork(self) -> WatchProgress:
        twin = WatchProgress()
        twin.events, twin.revisions = self.events[:], self.revisions[:]
        return twin

    def get_progress_at(self, event: int) -> tuple[int, int]:
        """Return the last notification up to an event, and its revision. Both may be 0."""
        index = bisect_right(self.events, event)
        return (self.events[index - 1], self.revisions[index - 1]) if index else (0, 0)


@lru_cache(maxsize=8192)
def get_kind_of_key(key: str) -> str:
    """Return the built-in kind that is stored under a key, or an empty string."""
    matches = [kind for kind in kinds.ALL if kind.prefix.strip("/") and key.startswith(kind.prefix)]
    return max(matches, key=lambda kind: len(kind.prefix)).kind if matches else ""


def get_prefix_of_kind(kind: str) -> str | None:
    """Return the key prefix of a built-in kind."""
    return _PREFIXES.get(kind)


def get_key_of(kind: str, name: str) -> str:
    """Return the key of an object of a built-in kind, whose name may include its namespace."""
    return f"{get_prefix_of_kind(kind)}{name.lstrip('/')}"


def is_visible(key: str, options: Mapping[str, Any]) -> bool:
    """Return whether a view with these options shows a key."""
    is_hidden = not options.get("noise") and key.startswith(NOISE)
    is_hidden = is_hidden or ("keys" in options and key not in options["keys"])
    prefix = options.get("prefix") or ""
    # The default prefix also stands for the keys that the user puts beside the API server's.
    is_included = key.startswith(prefix) or (prefix == REGISTRY and not key.startswith(NOISE))
    return is_included and not is_hidden


class Journal(Scan):
    """The indexed events of one cluster."""

    def __init__(self) -> None:
        super().__init__()
        self.entries: list[Entry] = []
        self.quiet_entries: list[Entry] = []
        self.by_event: dict[int, list[Entry]] = {}
        self.by_revision: dict[int, Entry] = {}
        self.compactions: list[int] = []
        # The compactions and defragmentations that have measured the file, which are the user's.
        self.maintenance: list[int] = []
        # The events that found the file full, and those that raised or cleared an alarm.
        self.overflows: list[int] = []
        self.alarms: list[int] = []
        # The events in which `etcdutl` has written a snapshot to a data directory.
        self.unpackings: list[int] = []
        # The user's reads of a compacted revision.
        self.compacted_reads: list[int] = []
        # The events in which the store was replaced, as by a backup.
        self.restores = [0]
        # The events that granted or renewed each lease, and those that extended all leases.
        self.leases: dict[int, list[int]] = {}
        self.lease_extensions: list[int] = []
        # Watches by kind. Watches on etcd itself are under the empty string.
        self.watches: dict[str, dict[tuple[str, ...], Watch]] = {}
        # By client and kind. A client of etcd other than the API server has no kind.
        self.progress: dict[tuple[str, str], WatchProgress] = {}
        # The events in which a watch failed because its revision was too old, by client and kind.
        self.expirations: dict[tuple[str, str], list[int]] = {}
        self.command_watches: list[CommandWatch] = []
        # The custom resources that clients have watched, by key prefix.
        self.custom_kinds: dict[str, str] = {}
        # The stored values that watchers' selectors have been matched against.
        self.values: dict[tuple[str, int], Any] = {}
        # For the updates that have been inspected, the previous version and the changed fields.
        self.updates: dict[tuple[str, int], tuple[Any, list[Change]]] = {}
        # For each key, that of the object for which a controller created it.
        self.creators: dict[str, str] = {}
        # For the events that have been drawn: the actor, the cause, and a few words for each key.
        self.actors: dict[int, str] = {}
        self.causes: dict[int, Entry | None] = {}
        self.summaries: dict[tuple[str, int], str] = {}
        # The description of the value that was drawn last.
        self.last_value: dict[tuple[Entry, str, int, object], Any] = {}
        self._open: dict[tuple[str, Any, bool], Watch] = {}
        self._applied: set[tuple[Any, ...]] = set()
        self._revision = self.compacted = 0

    def update(self, trace: Any) -> None:
        """Index the events that were added since the last call."""
        size = len(trace)
        for event in trace.iter_from(max(self.seen, size - MAX_SCANNED_EVENTS)):
            if "restored_revision" in event.detail:
                self._start_over(event)
            if "unpacked_snapshot" in event.detail:
                self.unpackings.append(event.id)
            if event.target == USER_CLIENT:
                self._track_command_watch(event)
            if event.target.startswith("etcd"):
                self._add_etcd_event(event)
            elif event.verb in ("watched", "watch_response", "response"):
                self._add_notification(trace, event)
            elif event.target.startswith("apiserver"):
                self._add_apiserver_event(trace, event)
            elif event.verb == "closed":
                self._close((event.target, event.detail.get("canceled_call"), False), event)
        self.seen = size

    def iter_entries_before(self, event: int, options: Mapping[str, Any]) -> Iterator[Entry]:
        """Yield the entries up to an event that a view shows, newest first."""
        entries = self.entries if options.get("noise") else self.quiet_entries
        restored = self.restores[bisect_right(self.restores, event) - 1]
        for index in reversed(range(bisect_right(entries, event, key=lambda entry: entry.event))):
            entry = entries[index]
            if entry.event < restored:
                return
            if not entry.keys or any(is_visible(key, options) for key in entry.keys):
                yield entry

    def list_writes(self, key: str, event: int) -> list[Entry]:
        """List the writes to a key up to an event, oldest first."""
        restored = self.restores[bisect_right(self.restores, event) - 1]
        entries = self.entries if key.startswith(NOISE) else self.quiet_entries
        own = (one for one in entries if key in one.keys and one.type == "write")
        return [one for one in own if restored <= one.event <= event]

    def find_kind(self, key: str) -> str:
        """Return the built-in or custom kind that is stored under a key, or an empty string."""
        custom = (kind for prefix, kind in self.custom_kinds.items() if key.startswith(prefix))
        return get_kind_of_key(key) or next(custom, "")

    def find_key(self, kind: str, name: str) -> str:
        """Return the key of an object of a built-in or custom kind, or an empty string."""
        custom = (prefix for prefix, one in self.custom_kinds.items() if one == kind)
        prefix = get_prefix_of_kind(kind) or next(custom, "")
        return prefix and prefix + name.lstrip("/")

    def find_notified(self, event: Event) -> Entry | None:
        """Return the write that a watch event announces."""
        revision = str(event.detail.get("revision", ""))
        is_change = event.detail.get("type") != "BOOKMARK" and event.detail.get("events") != 0
        return self.by_revision.get(int(revision)) if is_change and revision.isdecimal() else None

    def find_command_watch(self, event: int) -> CommandWatch | None:
        """Return the state of the user's latest `etcdctl watch` after an event."""
        index = bisect_right(self.command_watches, event, key=lambda watch: watch.event)
        return self.command_watches[index - 1] if index else None

    def _track_command_watch(self, event: Event) -> None:
        detail, last = event.detail, self.find_command_watch(event.id)
        if event.verb == "relay" and detail.get("method") == "watch":
            subject, start = detail.get("key", ""), detail["start"]
            watch = CommandWatch(
                event.id, "watching", subject, start, start, tuple(detail["key_range"])
            )
            if last and (last.subject, last.next_revision) == (subject, start):
                watch = watch._replace(first_revision=last.first_revision)
        elif last is None or last.state != "watching" or detail.get("watched") != last.subject:
            return
        elif event.verb != "watch_response":
            watch = last._replace(state="paused")
        elif detail.get("canceled"):
            watch = last._replace(state="canceled")
        elif detail["events"] or not last.next_revision:
            after = detail["revision"] + 1
            watch = last._replace(next_revision=after, first_revision=last.first_revision or after)
        else:
            return
        self.command_watches.append(watch._replace(event=event.id))

    def _start_over(self, event: Event) -> None:
        """Expect a restored store to use revisions and Raft indexes for a second time."""
        self.restores.append(event.id)
        self._revision, self.compacted = event.detail["restored_revision"], 0
        for cache in (self._applied, self.values, self.updates):
            cache.clear()

    def _append(self, entry: Entry) -> None:
        self.entries.append(entry)
        self.by_event.setdefault(entry.event, []).append(entry)
        if not entry.keys or not all(key.startswith(NOISE) for key in entry.keys):
            self.quiet_entries.append(entry)

    def _is_first(self, event: Event) -> bool:
        """Return whether no other member has applied the same Raft entry yet."""
        key = (event.detail.get("index"), event.detail.get("entry_term"))
        is_first = event.verb != "apply" or key[0] is None or key not in self._applied
        self._applied.add(key)
        return is_first

    def _add_etcd_event(self, event: Event) -> None:
        detail = event.detail
        if "quota" in detail:
            self.overflows.append(event.id)
        if "alarms" in detail:
            self.alarms.append(event.id)
        if changes_keys(detail):
            for index, earlier in enumerate(detail.get("earlier") or ()):
                self._add_write(event, earlier, ("earlier", index))
            self._add_write(event, detail, ())
        elif "compacted" in detail:
            if detail["compacted"] > self.compacted:
                self.compacted = detail["compacted"]
                self.compactions.append(event.id)
                self._append(Entry(event.id, "compact", detail.get("revision", self._revision)))
                self.maintenance += [event.id] if "used" in detail else []
        elif event.verb == "defragment" and "used" in detail:
            self._append(Entry(event.id, "defragment", self._revision))
            self.maintenance.append(event.id)
        elif "too_old" in detail and event.actor == USER_CLIENT:
            self.compacted_reads.append(event.id)
        elif detail.get("succeeded") is False and "compared" in detail:
            if self._is_first(event):
                self._append(Entry(event.id, "failed", detail["revision"], (detail["compared"],)))
        elif detail.get("lease_started") and detail["ttl"]:
            if self._is_first(event):
                self.leases.setdefault(detail["lease"], []).append(event.id)
        elif event.verb == "watch" and "watch_id" in detail and "error" not in detail:
            watch = Watch(event.actor, detail["key"], True, key_range=tuple(detail["key_range"]))
            self._open_watch(event, "", watch, detail["watch_id"])
        elif event.verb == "watch_cancel":
            self._close((event.actor, detail.get("watch_id"), True), event)
        if "leases_extended_ns" in detail:
            self.lease_extensions.append(event.id)

    def _add_write(self, event: Event, detail: Any, path: tuple[str | int, ...]) -> None:
        revision = int(detail["revision"])
        if revision > self._revision:
            self._revision = revision
            keys = tuple(detail.get("keys") or [str(detail.get("key", ""))])
            changes = tuple(detail.get("changes") or [detail["change"]] * len(keys))
            self.by_revision[revision] = Entry(event.id, "write", revision, keys, path, changes)
            self._append(self.by_revision[revision])
            if detail["change"] == "create" and (decision := get_decision(event)):
                self.creators[keys[0]] = get_key_of(*decision.subject)

    def _add_apiserver_event(self, trace: Any, event: Event) -> None:
        detail = event.detail
        if "watch" in detail and detail.get("verb") == "watch":
            selector = f"metadata.name={detail['name']}" if detail.get("name") else ""
            scope = detail.get("namespace", ""), detail.get("selector", selector)
            watch = Watch(detail.get("again", event.actor), detail["kind"], False, *scope)
            self._open_watch(event, detail["kind"], watch, detail["watch"])
            if get_prefix_of_kind(detail["kind"]) is None and detail.get("path", "").count("/") > 3:
                _, _, group, *_, plural = detail["path"].split("/")
                self.custom_kinds[f"/registry/{group}/{plural}/"] = detail["kind"]
        elif event.verb == "cancel_request":
            self._close((event.actor, detail.get("canceled_call"), False), event)
        elif detail.get("reason") == "Conflict" and event.verb == "answered" and event.cause:
            cause = trace[event.cause - 1].detail
            if key := cause.get("compared") or cause.get("key"):
                self._append(Entry(event.id, "conflict", self._revision, (key,)))
        elif detail.get("author") == "you" and 400 <= detail.get("code", 0) < 500:
            # A key that already exists has failed a comparison, which has an entry of its own.
            if "exists" not in detail and (request := get_request(trace, event)):
                sent = trace[request.cause - 1].detail if request.cause else {}
                if sent.get("method", "GET") != "GET" and "stores_nothing" not in sent:
                    self._add_refusal(event, request.detail)

    def _add_refusal(self, event: Event, request: Mapping[str, Any]) -> None:
        """Add a refused write. The name of a new object is not recorded, so it gets its folder."""
        name = f"{request.get('namespace', '')}/{request.get('name', '')}"
        if key := request.get("stores") or self.find_key(request.get("kind", ""), name):
            self._append(Entry(event.id, "refused", self._revision, (key,)))

    def _open_watch(self, event: Event, kind: str, watch: Watch, watch_id: int) -> None:
        key = (watch.client, watch.subject, watch.namespace, watch.selector, *watch.key_range)
        watch = self.watches.setdefault(kind, {}).setdefault(key, watch)
        watch.opened.append(event.id)
        self._open[watch.client, watch_id, watch.is_direct] = watch

    def _close(self, key: tuple[str, Any, bool], event: Event) -> None:
        if watch := self._open.pop(key, None):
            watch.closed.append(event.id)

    def _add_notification(self, trace: Any, event: Event) -> None:
        detail = event.detail
        if event.verb == "response" and "listed" not in detail:
            return
        kind = get_notified_kind(trace, event)
        if is_expired_watch(event):
            self.expirations.setdefault((event.target, kind), []).append(event.id)
        elif str(detail.get("revision", "")).isdecimal() and detail.get("events") != 0:
            progress = self.progress.setdefault((event.target, kind), WatchProgress())
            progress.events.append(event.id)
            progress.revisions.append(int(detail["revision"]))


def get_notified_kind(trace: Any, event: Event) -> str:
    """Return the kind that a watch event is about, or an empty string for a client of etcd."""
    detail = event.detail
    if event.verb == "watch_response":
        return get_kind_of_key(str(detail.get("key") or detail.get("cache") or ""))
    if detail.get("kind") == "Status" and event.cause:
        # The object of an error event is a Status, so the kind comes from the watch request.
        detail = trace[event.cause - 1].detail
    return str(detail.get("kind") or "")


def is_expired_watch(event: Event) -> bool:
    """Return whether a client learns in an event that its watch began too far in the past."""
    if event.verb == "watched" and event.detail.get("type") == "ERROR":
        return TOO_OLD.match(event.detail.get("message", "")) is not None
    return "compact_revision" in event.detail


class _Journals(list[Journal]):
    """The journal, after a few earlier copies from which to continue after a rewind."""


def get_journal(cluster: ClusterLike) -> Journal:
    """Return the up-to-date journal of a cluster."""
    trace = cluster.trace
    journal = resume_scan(cluster.caches.of(_Journals), trace, Journal)
    if journal.seen < len(trace):
        journal.update(trace)
    return journal
