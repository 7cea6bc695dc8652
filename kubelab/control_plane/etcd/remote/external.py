"""Uses a real etcd as the store of a cluster: `Cluster(store="etcd://127.0.0.1:2379")`.

`ExternalEtcdProxy` replaces the simulated member and forwards every call to a running server. A
single watch on all keys maintains a local mirror, which serves the cluster's watches and its
history. Writes by
other clients therefore become visible within a second.

While the server is unavailable or has no leader, calls are queued until it recovers. Before an
unacknowledged write is retried, `lost_writes.py` checks whether it was applied. If the server has
compacted revisions that the mirror missed, or has been replaced, the mirror is reloaded and all
watches are closed so that their clients relist. The server runs in real time, so its leases expire
by its own clock and it cannot be rewound.

Upstream: go.etcd.io/etcd/client/v3, as used by kube-apiserver.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.errors import TIMED_OUT
from kubelab.control_plane.etcd.records import Failure
from kubelab.control_plane.etcd.remote import lost_writes
from kubelab.control_plane.etcd.remote.connection import (
    AMBIGUOUS_CODES,
    AUTHENTICATION_REQUIRED,
    PROBE_TIMEOUT_SECONDS,
    Connection,
    KeyspaceSnapshot,
    SharedConnection,
    describe_failure,
)
from kubelab.control_plane.etcd.remote.gateway import METHODS
from kubelab.control_plane.etcd.server import explain
from kubelab.control_plane.etcd.server.entries import Entry
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.etcd.server.pending_calls import PendingRead
from kubelab.control_plane.etcd.store.archive import Archive
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.control_plane.etcd.store.versions import RecordVersion
from kubelab.sim.kernel import SECOND
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.records.metrics import Family

POLL_SECONDS = 1
# This is shorter than the API server's write timeout of 34 seconds.
CALL_TIMEOUT_SECONDS = 30
READS = ("range", "lease_leases", "lease_time_to_live", "lease_keep_alive")
UNKNOWN = Failure(12, "kubelab does not forward this call to a real etcd; use etcdctl")
# kube-apiserver stores objects as protobuf, or encrypted. kubelab stores plain JSON.
APISERVER_VALUES = (b"k8s\x00", b"k8s:enc:")
# Keys that only kube-apiserver writes, whatever its --etcd-prefix and --storage-media-type are.
APISERVER_KEYS = (b"/masterleases/", b"/ranges/servicenodeports", b"/ranges/serviceips")


def parse_store_address(store: str) -> str:
    """Return the address in `etcd://HOST:PORT`, or raise ValueError."""
    scheme, _, address = str(store).partition("://")
    host, _, port = address.rpartition(":")
    if scheme != "etcd" or not host or not port.isdecimal() or not 0 < int(port) < 1 << 16:
        raise ValueError(f"store must look like 'etcd://127.0.0.1:2379', got {store!r}")
    return address


def find_apiserver_data(address: str, kvs: Iterable[records.KeyValue]) -> str:
    """Return an error message if a real kube-apiserver wrote any of these keys."""
    for kv in kvs:
        is_encoded = isinstance(kv.value, bytes) and kv.value.startswith(APISERVER_VALUES)
        if is_encoded or any(part in kv.key for part in APISERVER_KEYS):
            return (
                f"etcd at {address} belongs to a real kube-apiserver (it has the key "
                f"{kv.key.decode(errors='replace')!r}), so kubelab will not write to it; use an "
                "empty etcd, or Cluster.from_kubeconfig() to work on a copy of that cluster"
            )
    return ""


def check_usable(address: str) -> None:
    """Raise ValueError for an etcd that must not or cannot be used. One that is down passes."""
    connection = Connection(address)
    try:
        result = connection.call("range", records.RangeRequest(b"\0"), PROBE_TIMEOUT_SECONDS)
        if not isinstance(result, Failure):
            result = connection.everything()
    finally:
        connection.close()
    if not isinstance(result, Failure):
        if message := find_apiserver_data(address, result.kvs):
            raise ValueError(message)
    elif AUTHENTICATION_REQUIRED in result.message:
        raise ValueError(describe_failure(address, result))


class PendingCall(NamedTuple):
    """A call that is queued until the server is available."""

    entry: Entry
    until: int
    # The mirror's revision when the call was sent, or None if it has not been sent.
    sent: int | None = None


class ExternalEtcdProxy(Member):
    """A proxy that represents the real etcd inside the simulation."""

    def __init__(self, name: str, store: str) -> None:
        super().__init__(name)
        self.address = parse_store_address(store)
        self.link = SharedConnection(Connection(self.address))
        self.questions = 0
        # Set for good once a real API server's data shows up. Nothing is sent after that.
        self.conflict = ""
        check_usable(self.address)

    def start(self) -> None:
        """Load all keys and start watching them."""
        self.held: list[PendingCall] = []
        # The reason why the server is unavailable, or an empty string.
        self.trouble = self.conflict or f"etcd at {self.address} is unavailable"
        super().start()
        self.poll()

    def explain_unsupported(self, method: str) -> str:
        if method.startswith(("range", "put", "delete", "txn", "watch", "compact", "lease")):
            return ""
        return f"this cluster uses a real etcd, so run the real etcdctl against {self.address}"

    def publish(self) -> None:
        """Do nothing, because the real members publish their own attributes."""

    def check_quota(self, entry: Entry, bound: int) -> Failure | None:
        """Leave the quota check to the real server."""
        return None

    def ask(self, what: str, *args: Any) -> Any:
        """Call a method of the `Connection`, which records the response for replays."""
        self.questions += 1
        return self.link.connection.replay_or_request(self.questions, what, *args)

    # Availability.

    def poll(self) -> None:
        """Check that the server is available, and pick up writes by other clients."""
        if self.trouble:
            self._reconnect()
        else:
            probe = records.RangeRequest(b"\0", count_only=True, serializable=True)
            response = self.ask("call", "range", probe)
            if isinstance(response, Failure):
                self._mark_unavailable(response)
            else:
                self.sync_mirror(response.header)
        self._send_pending()
        self._expire_pending()
        # Queued calls are unfinished work, so `settle` must wait for them.
        self.after(POLL_SECONDS, "poll", background=not self.held)

    def _mark_unavailable(self, failure: Failure) -> None:
        """Mark the server as unavailable."""
        self.trouble = describe_failure(self.address, failure)
        self.note(away=self.address)

    def _reconnect(self) -> None:
        """Reconnect to the server if it has recovered."""
        if self.conflict:
            return
        header = self.ask("probe")
        if isinstance(header, Failure):
            self._mark_unavailable(header)
            return
        self.trouble = ""
        store = self.store
        if header.cluster_id != store.cluster_id or header.revision < store.revision:
            self._reload_mirror()
            return
        lost = self.ask("open_watch", store.revision)
        if lost is not None:
            self._mark_unavailable(lost)
        else:
            self.sync_mirror(header)

    # The mirror.

    def _reload_mirror(self) -> None:
        """Reload the mirror from the server's current state, discarding its history."""
        snapshot = self.ask("everything")
        failure = snapshot if isinstance(snapshot, Failure) else None
        failure = failure or self.ask("open_watch", snapshot.header.revision)
        if failure is not None:
            self._mark_unavailable(failure)
            return
        if self._detect_conflict(snapshot.kvs):
            return
        if snapshot.header.revision < self.store.revision:
            self.written, self.archive = AppendOnlyLog(), Archive()
        elif len(self.written):
            self.archive = self.archive.add(self.store)
        self.store = create_mirror(snapshot)
        self.store.raft_term = snapshot.header.raft_term
        self._send_responses(self.watchers.end_compacted(self.store))
        assert self.world.current is not None
        self.written.append((self.store.revision, self.world.current))
        self.note(revision=self.store.revision, reread=len(snapshot.kvs))

    def sync_mirror(self, header: records.ResponseHeader) -> None:
        """Apply the server's changes to the mirror, one revision at a time, up to a header's
        revision.
        """
        while not self.trouble and self.store.revision < header.revision:
            response = self.ask("next_events")
            if isinstance(response, Failure):
                self._mark_unavailable(response)
            elif self._detect_conflict(event.kv for event in response.events):
                return
            elif response.canceled or not self._apply_events(response.events):
                self._reload_mirror()

    def _detect_conflict(self, kvs: Iterable[records.KeyValue]) -> bool:
        """Stop using the server if a real API server wrote any of these keys."""
        if message := find_apiserver_data(self.address, kvs):
            self.trouble = self.conflict = message
            self.note(away=self.address)
        return bool(message)

    def _apply_events(self, events: tuple[records.Event, ...]) -> bool:
        """Apply watch events to the mirror. Return False if a revision is missing."""
        changes: dict[int, list[records.KeyValue]] = {}
        for event in events:
            changes.setdefault(event.kv.mod_revision, []).append(event.kv)
        for number in sorted(changes):
            if number != self.store.revision + 1:
                return False
            self.store.commit(changes[number])
            assert self.world.current is not None
            self.written.append((number, self.world.current))
            self._send_responses(self.watchers.notify(changes[number]))
        return True

    # Calls.

    def range(self, client: str, call_id: int, request: records.RangeRequest) -> None:
        """Forward a range request to the server."""
        self._enqueue(Entry("range", request, client, call_id))

    def lease_leases(self, client: str, call_id: int, request: records.LeaseLeasesRequest) -> None:
        """Forward a request to list all leases."""
        self._enqueue(Entry("lease_leases", request, client, call_id))

    def _route_to_leader(self, read: PendingRead) -> None:
        self._enqueue(Entry(read.method, read.request, read.client, read.call_id))

    def collect_metrics(self) -> list[Family]:
        """Return nothing, because the real etcd serves its own metrics."""
        return []

    def serve(self, read: PendingRead) -> None:
        """Forward a read-only transaction. Other reads only concern this proxy and are served
        locally.
        """
        if read.method == "txn":
            self._enqueue(Entry(read.method, read.request, read.client, read.call_id))
        else:
            super().serve(read)

    def apply_write(self, entry: Entry) -> None:
        """Forward a write, apply its result to the mirror, and notify watchers."""
        if entry.method in METHODS:
            self._enqueue(entry)
        else:
            self.answer(entry.client, entry.call_id, entry.request, UNKNOWN)

    def _enqueue(self, entry: Entry) -> None:
        self.held.append(PendingCall(entry, self.now + CALL_TIMEOUT_SECONDS * SECOND))
        self._send_pending()

    def _send_pending(self) -> None:
        """Send the queued calls in order for as long as the server responds."""
        while self.held and not self.trouble:
            self._send_next(*self.held[0])

    def _send_next(self, entry: Entry, until: int, sent: int | None) -> None:
        """Send the call at the head of the queue."""
        method, request, client, call_id, origin = entry
        before, result = self.store.revision, None
        if sent is not None:
            result = lost_writes.recover_response(self.store, method, request, sent)
            if result is None and self.now > until:
                result = TIMED_OUT
        if result is None:
            if method == "txn":
                self.note(**explain.found(self.store, request))
            result = self.ask("call", method, request)
            if isinstance(result, Failure) and result.code in AMBIGUOUS_CODES:
                if method not in READS:
                    self.held[0] = PendingCall(entry, until, before if sent is None else sent)
                self._mark_unavailable(result)
                # Usually the connection was merely stale, so reconnect immediately.
                self._reconnect()
                return
            if sent is not None:
                result = lost_writes.resolve_retry_result(self.store, method, request, result)
        del self.held[0]
        if not isinstance(result, Failure):
            self.sync_mirror(result.header)
        self.answer(client, call_id, request, result)
        if origin:
            self.note(**origin.to_detail())
        if self.store.revision != before:
            self.note(**explain.describe_changes(self.store.get_changes_at(self.store.revision)))

    def _expire_pending(self) -> None:
        """Time out overdue calls. A write that was already sent waits until its outcome is
        known.
        """
        late = [
            pending_call
            for pending_call in self.held
            if pending_call.sent is None and pending_call.until <= self.now
        ]
        self.held = [pending_call for pending_call in self.held if pending_call not in late]
        for _, _, client, call_id, _ in (pending_call.entry for pending_call in late):
            self.untrack_call(client, call_id)
            if client:
                self.send(client, "answered", call_id, TIMED_OUT)


def create_mirror(found: KeyspaceSnapshot) -> Store:
    """Create a store that contains the keys read from the server."""
    store, revision = Store(), found.header.revision
    store.commit(found.kvs)
    store.revision = store.compacted = store.log_start = revision
    store.log = AppendOnlyLog(
        [tuple(RecordVersion(kv) for kv in found.kvs if kv.mod_revision == revision)]
    )
    store.cluster_id, store.member_id = found.header.cluster_id, found.header.member_id
    return store
