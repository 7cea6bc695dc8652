"""Track watches and decide which changes each one receives, live or from history.

A watch's position is `next_revision`: every earlier revision has either been sent or was not
requested. A synced watch receives each revision in a single response as it is committed. A watch
that starts in the past is unsynced, and `catch_up` sends it a batch of history every 100 ms until
it reaches the present. Every watch therefore sees each revision exactly once, complete and in
order. An unsynced watch is canceled if its next revision has been compacted. A synced watch needs
no history, so compaction never cancels it.

Watches with the same client and stream number belong to one stream, and their IDs start at 0. To
find the watches for a key, single keys and prefixes are looked up in indexes, and only watches on
other ranges are scanned.

Upstream: go.etcd.io/etcd/server/v3/storage/mvcc (`watchable_store.go`, `watcher_group.go`) and
etcdserver/api/v3rpc/watch.go. Simulated receivers are never too slow, so there is no list of
victims.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from kubelab.control_plane.etcd.errors import (
    COMPACTED,
    DUPLICATE_WATCH_ID,
    EMPTY_WATCH_RANGE,
    NO_LEADER,
)
from kubelab.control_plane.etcd.records import (
    Event,
    KeyValue,
    ResponseHeader,
    WatchRequest,
    WatchResponse,
    get_prefix_end,
)
from kubelab.control_plane.etcd.store.keys import NO_END
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.control_plane.etcd.store.sizes import FRAGMENT_BYTES, compute_event_size
from kubelab.sim.host.cache import clear_if_full
from kubelab.sim.kernel import new_tuple

# The maximum number of past revisions in one response.
MAX_BATCH_REVISIONS = 1000

# The stream number (in order of opening) and watch ID. Watches are notified in this order.
WatchKey = tuple[int, int]


class Watch(NamedTuple):
    """An open watch. `call_id` is the ID by which the client refers to it."""

    client: str
    call_id: int
    request: WatchRequest
    next_revision: int
    synced: bool


class Delivery(NamedTuple):
    """A response, together with the client and call that it is addressed to."""

    client: str
    call_id: int
    response: WatchResponse


class Watchers:
    """All watches on one member. They are in memory only, and are lost when it stops."""

    def __init__(self, store: Store) -> None:
        self.store = store
        self.watches: dict[WatchKey, Watch] = {}
        self.unsynced: dict[WatchKey, None] = {}
        # Stream numbers by (client, stream), and the next watch ID of each stream.
        self.streams: dict[tuple[str, int], int] = {}
        self.next_id: dict[int, int] = {}
        self.opened = 0
        # The streams that must be closed when there is no leader.
        self.leader_required: dict[int, None] = {}
        self.by_key: dict[bytes, dict[WatchKey, None]] = {}
        self.by_prefix: dict[bytes, dict[WatchKey, None]] = {}
        self.lengths: dict[int, int] = {}
        self.by_range: dict[WatchKey, tuple[bytes, bytes]] = {}
        # For each directory looked up so far, the watches on it and on its parents.
        self.above: dict[bytes, list[WatchKey]] = {}
        # For watches that requested progress notifications, the number of responses with events.
        self.sent: dict[WatchKey, int] = {}

    # Opening and closing watches.

    def create(
        self, client: str, call_id: int, stream: int, request: WatchRequest
    ) -> list[Delivery]:
        """Open a watch and return the initial response."""
        number = self._get_stream_number(client, stream)
        store = self.store
        if not request.key:
            request = request._replace(key=b"\0")
        reason = ""
        watch_id = request.watch_id
        if request.range_end and request.range_end != NO_END and request.range_end <= request.key:
            reason = EMPTY_WATCH_RANGE
        elif request.start_revision < 0:
            reason = COMPACTED.message
        elif watch_id and (number, watch_id) in self.watches:
            reason = DUPLICATE_WATCH_ID
        if reason:
            response = WatchResponse(store.build_header(), -1, True, True, cancel_reason=reason)
            return [Delivery(client, call_id, response)]
        if not watch_id:
            watch_id = self.next_id[number]
            while (number, watch_id) in self.watches:
                watch_id += 1
            self.next_id[number] = watch_id + 1
        start = request.start_revision or store.revision + 1
        key = (number, watch_id)
        watch = Watch(client, call_id, request, start, start > store.revision)
        self.watches[key] = watch
        if not watch.synced:
            self.unsynced[key] = None
        self._add_to_index(key, request)
        return [
            Delivery(client, call_id, WatchResponse(store.build_header(), watch_id, created=True))
        ]

    def cancel(self, client: str, stream: int, watch_id: int) -> list[Delivery]:
        """Cancel a watch at its client's request. An unknown watch gets no response."""
        number = self.streams.get((client, stream))
        key = (-1 if number is None else number, watch_id)
        watch = self.watches.get(key)
        if watch is None:
            return []
        self._remove(key)
        response = WatchResponse(self.store.build_header(), watch_id, canceled=True)
        return [Delivery(client, watch.call_id, response)]

    def report_progress(self, client: str, call_id: int, stream: int) -> list[Delivery]:
        """Return a progress response if every watch on the stream is synced, or else nothing."""
        number = self.streams.get((client, stream))
        if any(key[0] == number for key in self.unsynced):
            return []
        return [Delivery(client, call_id, WatchResponse(self.store.build_header(), -1))]

    def disconnect(self, client: str) -> int:
        """Close all of a client's streams, and return how many watches it had."""
        stream_numbers = [number for (owner, _), number in self.streams.items() if owner == client]
        keys = [key for key in self.watches if key[0] in stream_numbers]
        for key in keys:
            self._remove(key)
        self.streams = {pair: n for pair, n in self.streams.items() if pair[0] != client}
        for number in stream_numbers:
            del self.next_id[number]
            self.leader_required.pop(number, None)
        return len(keys)

    def require_leader(self, client: str, stream: int) -> None:
        """Mark a stream to be closed when there is no leader."""
        self.leader_required[self._get_stream_number(client, stream)] = None

    def end_leaderless(self) -> list[Delivery]:
        """Cancel the watches on streams that require a leader, giving the reason in each
        response.
        """
        answers = []
        for key in sorted(key for key in self.watches if key[0] in self.leader_required):
            watch = self.watches[key]
            self._remove(key)
            response = WatchResponse(
                ResponseHeader(), key[1], canceled=True, cancel_reason=NO_LEADER.message
            )
            answers.append(Delivery(watch.client, watch.call_id, response))
        return answers

    def end_compacted(self, store: Store) -> list[Delivery]:
        """Switch to a store whose history is unknown, canceling every watch as compacted."""
        self.store = store
        answers = []
        for key in sorted(self.watches):
            watch = self.watches[key]
            self._remove(key)
            response = WatchResponse(
                store.build_header(), key[1], canceled=True, compact_revision=store.compacted
            )
            answers.append(Delivery(watch.client, watch.call_id, response))
        return answers

    def remove_watch(self, client: str, call_id: int) -> int:
        """Remove a watch that has lost a response, and return the number removed (0 or 1)."""
        for key, watch in self.watches.items():
            if (watch.client, watch.call_id) == (client, call_id):
                self._remove(key)
                return 1
        return 0

    def switch_store(self, store: Store, told: int) -> None:
        """Switch to a store that is ahead of the current one.

        Watches have been notified only up to revision `told`, so they must catch up on later
        revisions from history.
        """
        self.store = store
        for key, watch in self.watches.items():
            if watch.synced:
                after = max(watch.next_revision, told + 1)
                synced = after > store.revision
                self.watches[key] = watch._replace(next_revision=after, synced=synced)
                if not synced:
                    self.unsynced[key] = None

    def _get_stream_number(self, client: str, stream: int) -> int:
        number = self.streams.get((client, stream))
        if number is None:
            number = self.opened
            self.opened += 1
            self.streams[client, stream] = number
            self.next_id[number] = 0
        return number

    # Finding the watches for a key.

    def _add_to_index(self, key: WatchKey, request: WatchRequest) -> None:
        self.above.clear()
        start, end = request.key, request.range_end
        if not end:
            self.by_key.setdefault(start, {})[key] = None
        elif end == get_prefix_end(start):
            self.by_prefix.setdefault(start, {})[key] = None
            if start[-1:] != b"/":
                self.lengths[len(start)] = self.lengths.get(len(start), 0) + 1
        else:
            self.by_range[key] = (start, end)

    def _remove(self, key: WatchKey) -> None:
        request = self.watches.pop(key).request
        self.unsynced.pop(key, None)
        self.sent.pop(key, None)
        self.above.clear()
        start, end = request.key, request.range_end
        if not end:
            table = self.by_key
        elif end == get_prefix_end(start):
            table = self.by_prefix
            if start[-1:] != b"/":
                self.lengths[len(start)] -= 1
                if not self.lengths[len(start)]:
                    del self.lengths[len(start)]
        else:
            del self.by_range[key]
            return
        del table[start][key]
        if not table[start]:
            del table[start]

    def find_watches(self, name: bytes) -> list[WatchKey]:
        """Return the watches whose range contains a key."""
        directory = name[: name.rfind(b"/") + 1]
        above = self.above.get(directory)
        if above is None:
            above = self._find_directory_watches(directory)
        matches = [*self.by_key.get(name, ()), *above]
        for length in self.lengths:
            if length <= len(name):
                matches += self.by_prefix.get(name[:length], ())
        for key, (start, end) in self.by_range.items():
            if start <= name and (end == NO_END or name < end):
                matches.append(key)
        return matches

    def _find_directory_watches(self, directory: bytes) -> list[WatchKey]:
        """Return the watches on slash-terminated prefixes that contain a directory."""
        clear_if_full(self.above)
        matches = self.above[directory] = []
        at = directory.find(b"/") + 1
        while at:
            matches += self.by_prefix.get(directory[:at], ())
            at = directory.find(b"/", at) + 1
        return matches

    # Notifying watches.

    def notify(self, changes: Iterable[KeyValue]) -> list[Delivery]:
        """Return the responses that deliver the latest revision to the matching synced watches."""
        revision = self.store.revision
        changes_by_watch: dict[WatchKey, list[KeyValue]] = {}
        for kv in changes:
            for key in self.find_watches(kv.key):
                watch = self.watches[key]
                if watch.synced and watch.next_revision <= revision:
                    changes_by_watch.setdefault(key, []).append(kv)
        answers: list[Delivery] = []
        header = self.store.build_header()
        for key in sorted(changes_by_watch):
            answers += self._build_responses(key, self.watches[key], changes_by_watch[key], header)
        return answers

    def catch_up(self) -> list[Delivery]:
        """Send each unsynced watch a batch of history, or cancel it if that history is
        compacted.
        """
        answers: list[Delivery] = []
        store = self.store
        for key in sorted(self.unsynced):
            watch = self.watches[key]
            if self._is_compacted(watch):
                self._remove(key)
                response = WatchResponse(
                    ResponseHeader(store.cluster_id, store.member_id, 0, store.raft_term),
                    key[1],
                    canceled=True,
                    compact_revision=store.compacted,
                )
                answers.append(Delivery(watch.client, watch.call_id, response))
                continue
            changes, after = self._read_history(watch)
            synced = after > store.revision
            self.watches[key] = watch._replace(next_revision=after, synced=synced)
            if synced:
                del self.unsynced[key]
            answers += self._build_responses(key, watch, changes, store.build_header())
        return answers

    def _is_compacted(self, watch: Watch) -> bool:
        return watch.next_revision < self.store.compacted

    def _read_history(self, watch: Watch) -> tuple[list[KeyValue], int]:
        """Return a watch's next batch of past changes, and the revision to continue from."""
        start, end = watch.request.key, watch.request.range_end
        changes: list[KeyValue] = []
        revisions = 0
        for revision in range(max(watch.next_revision, 2), self.store.revision + 1):
            matching = [
                kv
                for kv in self.store.get_changes_at(revision)
                if kv.key == start or (end and kv.key > start and (end == NO_END or kv.key < end))
            ]
            if matching:
                if revisions == MAX_BATCH_REVISIONS:
                    return changes, revision
                revisions += 1
                changes += matching
        return changes, self.store.revision + 1

    def _build_responses(
        self, key: WatchKey, watch: Watch, changes: list[KeyValue], header: ResponseHeader
    ) -> list[Delivery]:
        """Build the responses that deliver changes to a watch, or none if it filters them all
        out.
        """
        request = watch.request
        unwanted = request.filters
        if unwanted:
            changes = [
                kv for kv in changes if ("NOPUT" if kv.version else "NODELETE") not in unwanted
            ]
        events = tuple([self.store.build_event(kv, request.prev_kv) for kv in changes])
        if not events:
            return []
        if request.progress_notify:
            self.sent[key] = self.sent.get(key, 0) + 1
        if not request.fragment:
            fields = (header, key[1], False, False, 0, "", False, events)
            response = new_tuple(WatchResponse, fields)
            return [new_tuple(Delivery, (watch.client, watch.call_id, response))]
        parts = split_into_fragments(events)
        return [
            Delivery(
                watch.client,
                watch.call_id,
                WatchResponse(header, key[1], fragment=number < len(parts), events=part),
            )
            for number, part in enumerate(parts, 1)
        ]


def split_into_fragments(events: tuple[Event, ...]) -> list[tuple[Event, ...]]:
    """Split events into groups that each fit in one message."""
    parts: list[list[Event]] = [[]]
    size = 0
    for event in events:
        own = compute_event_size(event)
        if parts[-1] and size + own >= FRAGMENT_BYTES:
            parts.append([])
            size = 0
        parts[-1].append(event)
        size += own
    return [tuple(part) for part in parts]
