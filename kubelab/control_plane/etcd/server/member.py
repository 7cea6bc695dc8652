"""One etcd server, which accepts calls, replicates and applies writes, and notifies watchers.

A call is a message of the form `verb(client, call_id, request)`. The reply is `answered(call_id,
result)`, where the result is a response or a `Failure`. A write is validated, proposed (`propose`
in `peer.py`) and applied once it is committed (`apply_write`), which happens immediately in a
single-member cluster. Watchers are notified of a revision before the writer receives its response.

State on disk (the store, the leases and the log) survives a restart. Watches, pending calls and the
remaining TTLs of leases do not.

Upstream: go.etcd.io/etcd/server/v3/etcdserver (`server.go`, `v3_server.go`, `apply.go`).
Authentication is not simulated.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Mapping
from contextlib import nullcontext
from typing import Any

from kubelab.api.etcd_events import changes_keys
from kubelab.control_plane.etcd import narration, records
from kubelab.control_plane.etcd.errors import NO_SPACE, NOT_FOR_LEARNER
from kubelab.control_plane.etcd.records import EtcdError, Failure, KeyValue, ResponseHeader
from kubelab.control_plane.etcd.server import explain, validation
from kubelab.control_plane.etcd.server.entries import Entry, validate_entry
from kubelab.control_plane.etcd.server.maintenance import (
    QUOTA_BYTES,
    ReplicatedState,
)
from kubelab.control_plane.etcd.server.pending_calls import PendingRead
from kubelab.control_plane.etcd.server.watch_server import WatchServer
from kubelab.control_plane.etcd.store import snapshot, txn
from kubelab.control_plane.etcd.store.archive import Archive
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim.kernel import SECOND, Event, World
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.records.metrics import Family
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Origin, Subject
from kubelab.sim.tree import Obj

EXPIRY_SECONDS = 0.5
ELECTION_TIMEOUT_NS = SECOND

# The maximum number of leases to revoke in one expiry check.
MAX_REVOCATIONS_PER_CHECK = 500


class Member(WatchServer):
    """A member of an etcd cluster."""

    def __init__(
        self,
        name: str,
        *,
        members: tuple[str, ...] = (),
        joining: bool = False,
        quota_bytes: int = QUOTA_BYTES,
    ) -> None:
        super().__init__(name, members=members, joining=joining, quota_bytes=quota_bytes)
        # Pairs of a revision and the event that wrote it, for inspecting the past.
        self.written: AppendOnlyLog[tuple[int, int]] = AppendOnlyLog()
        # The same pairs from the members that had this name before, and lost their data.
        self.inherited_writes: tuple[AppendOnlyLog[tuple[int, int]], ...] = ()
        self.archive = Archive()
        # The store's revision before the first event.
        self.first_revision = 1
        # The event in which this member's data took the place of other data, as after a restore,
        # and the revision that it had then.
        self.replaced_event = self.restored_revision = 0
        self.cluster_version = ""
        # The event in which a member of this name first started, or None if it has yet to join.
        self.first_start: int | None = None if joining else 0

    # The contents of the data directory when the member stopped, if its node has one.
    kept = ""

    def start(self) -> None:
        """Start from the state on disk, with empty in-memory state."""
        self.reset_watches()
        self.expiry_timer: int | None = None
        self.expiry_due_ns = 0
        self.revoking: dict[int, int] = {}
        self.moving = None
        if self.first_start is None:
            self.first_start = self.world.current
        self.start_raft()
        self.note(term=self.raft.term, revision=self.store.revision, role=self.raft.role)

    def stop(self) -> None:
        """Close the connections of all clients."""
        for client in dict.fromkeys((*self.clients, *(client for client, _ in self.waiting))):
            self.send(client, "closed", (self.name, 0))

    def explain_unsupported(self, method: str) -> str:
        """Return why etcdctl cannot call a method on this kind of member, or an empty string."""
        return ""

    def on_leadership_change(self) -> None:
        """React to a change of role, leader or term."""
        raft = self.raft
        self.store.raft_term = raft.term
        if self.is_leader:
            # A new leader cannot know when its predecessor last renewed each lease.
            self.store.lessor.promote(self.now, ELECTION_TIMEOUT_NS)
            if self.store.lessor.ttl:
                self.note(leases_extended_ns=ELECTION_TIMEOUT_NS)
            self.revoking = {}
        self._schedule_expiry_check()
        self.update_leaderless_timer()
        if raft.leader:
            self.publish()
        self.finish_leader_transfer()

    # Reads.

    def range(self, client: str, call_id: int, request: records.RangeRequest) -> None:
        """Respond with the key-value pairs in a range."""
        if self.raft.alone:
            self.answer(client, call_id, request, self._execute("range", request))
            return
        self._read(PendingRead("range", client, call_id, request), request.serializable)

    def _read(self, read: PendingRead, serializable: bool) -> None:
        """Serve a serializable read locally. A linearizable read must wait for a read index."""
        if serializable:
            self.note(serializable=True)
            self.serve(read)
        elif self.name in self.raft.learners:
            self.answer(read.client, read.call_id, read.request, NOT_FOR_LEARNER)
        else:
            self.read_linearizable(read)

    def serve(self, read: PendingRead) -> None:
        """Respond to a read from the local store."""
        method, client, call_id, request = read[:4]
        if method == "member_list":
            result: Any = records.MemberListResponse(
                self._get_membership_header(), self.list_members()
            )
        else:
            if method == "txn":
                self.note(**explain.found(self.store, request))
            result = self._execute(method, request)
        self.answer(client, call_id, request, result)

    # Remaining TTLs, which only the leader tracks.

    def lease_keep_alive(
        self, client: str, call_id: int, request: records.LeaseKeepAliveRequest
    ) -> None:
        """Renew a lease. The leader does this on its own, without going through Raft."""
        self._route_to_leader(PendingRead("lease_keep_alive", client, call_id, request))

    def lease_time_to_live(
        self, client: str, call_id: int, request: records.LeaseTimeToLiveRequest
    ) -> None:
        """Respond with a lease's remaining TTL and, if requested, its attached keys."""
        self._route_to_leader(PendingRead("lease_time_to_live", client, call_id, request))

    def _route_to_leader(self, read: PendingRead) -> None:
        if self.is_leader:
            result = self._build_lease_response(read.method, read.request)
            self.answer(read.client, read.call_id, read.request, result)
            return
        self._track_call(read.client, read.call_id)
        if self.raft.leader:
            self.note(forwarded=self.raft.leader)
            self.send(self.raft.leader, "forward_call", self.name, read)

    def forward_call(self, origin: str, read: PendingRead) -> None:
        """Handle a call that a follower forwarded because only the leader can answer it."""
        result: Any = None
        if read.method == "member_promote":
            result = self.check_promotion(read.request.ID)
            if result is None:
                self._submit_to_leader(self.build_promotion(read))
                self.ready()
                return
        elif self.is_leader:
            result = self._build_lease_response(read.method, read.request)
        if result is not None:
            self.send(origin, "call_answered", read, result)

    def call_answered(self, read: PendingRead, result: Any) -> None:
        """Relay the leader's response to a forwarded call."""
        if (read.client, read.call_id) in self.waiting:
            if not isinstance(result, Failure):
                result = result._replace(header=self.store.build_header())
            self.answer(read.client, read.call_id, read.request, result)

    def _build_lease_response(self, method: str, request: Any) -> Any:
        store, lessor = self.store, self.store.lessor
        header = store.build_header()
        if method == "lease_keep_alive":
            return records.LeaseKeepAliveResponse(
                header, request.ID, lessor.renew(request.ID, self.now)
            )
        keys = tuple(lessor.keys(request.ID)) if request.keys else ()
        return records.LeaseTimeToLiveResponse(
            header,
            request.ID,
            lessor.get_remaining_seconds(request.ID, self.now),
            lessor.ttl.get(request.ID, 0),
            keys,
        )

    def lease_leases(self, client: str, call_id: int, request: records.LeaseLeasesRequest) -> None:
        """Respond with all leases, sorted by ID."""
        leases = tuple(records.LeaseStatus(lease) for lease in sorted(self.store.lessor.ttl))
        response = records.LeaseLeasesResponse(self.store.build_header(), leases)
        self.answer(client, call_id, request, response)

    # Writes.

    def put(self, client: str, call_id: int, request: records.PutRequest) -> None:
        self._write(Entry("put", request, client, call_id))

    def delete_range(self, client: str, call_id: int, request: records.DeleteRangeRequest) -> None:
        self._write(Entry("delete_range", request, client, call_id))

    def txn(
        self, client: str, call_id: int, request: records.TxnRequest, origin: Origin | None = None
    ) -> None:
        """Evaluate the comparisons, and then apply one of the two branches atomically."""
        self._write(Entry("txn", request, client, call_id, origin))

    def compact(self, client: str, call_id: int, request: records.CompactionRequest) -> None:
        """Discard the history before a revision."""
        self._write(Entry("compact", request, client, call_id))

    def lease_grant(self, client: str, call_id: int, request: records.LeaseGrantRequest) -> None:
        """Grant a lease, choosing a random ID if the request has none."""
        while not request.ID:
            request = request._replace(ID=self.chance.random_uint64() >> 1)
        self._write(Entry("lease_grant", request, client, call_id))

    def lease_revoke(self, client: str, call_id: int, request: records.LeaseRevokeRequest) -> None:
        """Revoke a lease and delete its keys."""
        self._write(Entry("lease_revoke", request, client, call_id))

    def _write(self, entry: Entry) -> None:
        """Validate a call that may modify the store, and either reject or propose it."""
        client, call_id, request = entry.client, entry.call_id, entry.request
        failure, bound = validate_entry(entry)
        if failure is None and self.name in self.raft.learners:
            failure = NOT_FOR_LEARNER
        is_read_only = (
            entry.method == "txn" and failure is None and validation.is_read_only(request)
        )
        if failure is None and not is_read_only:
            failure = self.check_quota(entry, bound)
        if failure is not None:
            self.answer(client, call_id, request, failure)
        elif is_read_only:
            read = PendingRead("txn", client, call_id, request)
            if self.raft.alone:
                self.serve(read)
            else:
                self._read(read, validation.is_serializable(request))
        else:
            origin = Origin(*(entry.origin or [client]))._replace(
                call_event=self.world.current or 0
            )
            self.propose(Entry(entry.method, request, client, call_id, origin))

    def apply_write(self, entry: Entry) -> None:
        """Apply a committed entry, notify the watchers, and then respond to the client."""
        store, (method, request, client, call_id, origin) = self.store, entry
        before = store.revision
        if origin:
            self.note(**origin.to_detail())
        if method == "txn":
            self.note(**explain.found(store, request))
        full = self.alarms and self.is_out_of_space(entry)
        # Measuring reads the whole store, which the API server's regular compactions do without.
        is_measured = method == "compact" and not client.startswith("apiserver")
        with self.noting_size() if is_measured else nullcontext():
            result = NO_SPACE if full else self._execute(method, request)
        changes: tuple[KeyValue, ...] = ()
        if store.revision != before:
            assert self.world.current is not None
            self.written.append((store.revision, self.world.current))
            changes = store.changes
            self._send_responses(self.watchers.notify(changes))
        self.answer_applied(client, call_id, request, result, changes)
        if method.startswith("lease"):
            self._schedule_expiry_check()

    def _execute(self, method: str, request: Any) -> Any:
        """Execute a call on the store and return its response or its failure."""
        try:
            if method == "txn":
                return txn.execute_txn(self.store, request)
            if method == "range":
                validation.check_range(request)
                return self.store.range(request)
            if method == "put":
                return self.store.put(request)
            if method == "delete_range":
                return self.store.delete_range(request)
            if method == "compact":
                archive = self.archive.add(self.store)
                response = self.store.compact(request)
                self.archive = archive
                return response
            if method == "lease_revoke":
                return self.store.revoke(request)
            if method == "lease_grant":
                ttl = self.store.lessor.grant(request.ID, request.TTL, self.now)
                return records.LeaseGrantResponse(self.store.build_header(), request.ID, ttl)
            return self._apply_cluster_entry(method, request)
        except EtcdError as error:
            return Failure(error.code, error.message)

    def _apply_cluster_entry(self, method: str, request: Any) -> Any:
        """Apply an entry for replicated state other than keys and leases."""
        if method == "alarm":
            return self.apply_alarm(request)
        if method == "publish":
            self.apply_publication(request)
            if self.is_leader and not self.cluster_version:
                if len(self.published) == len(self.ids):
                    self.propose(Entry("cluster_version", self.storage_version, "", 0))
        else:
            assert method == "cluster_version", method
            self.cluster_version = request
        return None

    def answer(self, client: str, call_id: int, request: Any, result: Any) -> None:
        """Record the result of a call in the trace and send it to the client."""
        self.note(**explain.describe_call(request, result))
        self.untrack_call(client, call_id)
        self._send_result(client, call_id, result)

    def _send_result(self, client: str, call_id: int, result: Any) -> None:
        if client:
            self.clients[client] = None
            self.send(client, "answered", call_id, result)

    def answer_applied(
        self,
        client: str,
        call_id: int,
        request: Any,
        result: Any,
        changes: tuple[KeyValue, ...] = (),
    ) -> None:
        """Respond to an applied call, if this member received it and the client is still
        waiting.
        """
        detail = explain.describe_call(request, result)
        if changes:
            detail |= explain.describe_changes(changes)
            self._note_earlier_revision()
        if "revoked" in detail and not client:
            detail["expired"] = True
        self.note(**detail)
        if self.untrack_call(client, call_id):
            self._send_result(client, call_id, result)

    def _note_earlier_revision(self) -> None:
        """Keep the description of a revision that the current event has already created.

        This happens when several leases expire at once.
        """
        detail = self.world.detail
        if changes_keys(detail):
            fields = ("revision", "key", "change", "keys", "changes", "revoked", "expired")
            earlier = {field: detail.pop(field) for field in fields if field in detail}
            self.note(earlier=[*detail.get("earlier", ()), earlier])

    # Snapshots.

    def save_snapshot(self) -> bytes:
        """Return a snapshot of the store."""
        return snapshot.dump(self.store)

    def restore(self, blob: bytes) -> None:
        """Load the store from a snapshot. Call this before the member first starts."""
        ids = self.store.cluster_id, self.store.member_id
        self.store = snapshot.load(blob)
        self.store.cluster_id, self.store.member_id = ids
        self.is_log_replayable = False

    def replace_namesake(self, world: World) -> None:
        """Replace any member of the same name in a world, and keep its record of the past."""
        previous = world.components.get(self.name)
        if isinstance(previous, Member):
            self.inherited_writes = (*previous.inherited_writes, previous.written)
            self.first_revision = max(self.first_revision, previous.first_revision)
            self.replaced_event = previous.replaced_event
            self.restored_revision = previous.restored_revision
            own = (one._replace(event=world.current or 0) for one in self.memberships)
            self.memberships = (*previous.memberships, *own)
            self.first_start = previous.first_start
        switches = world.switches.get(self.name)
        world.remove(self.name)
        world.add(self, start=False)
        if switches:
            # This member's start ends the outage of its namesake.
            world.switches[self.name] = switches

    def mark_replacement(self) -> None:
        """Record that the store's history starts over in the current event."""
        self.first_revision = min(self.first_revision, self.store.revision)
        self.restored_revision, self.replaced_event = self.store.revision, self.world.current or 0
        self.note(restored_revision=self.store.revision)

    def fill(self, objects: Mapping[str, tuple[int, Obj]], revision: int) -> None:
        """Load objects and their revisions into the store. Call this before the member first
        starts.
        """
        self.install_store(snapshot.build_store(objects, revision))

    def install_store(self, store: Store) -> None:
        """Use a store whose history starts now. Call this before the member first starts."""
        store.cluster_id, store.member_id = self.store.cluster_id, self.store.member_id
        self.store, self.first_revision = store, store.revision
        self.is_log_replayable = False

    def dump_state(self) -> ReplicatedState:
        """Return the state produced by all applied entries."""
        return ReplicatedState(
            tuple(self.ids.items()),
            tuple(self.published),
            tuple(self.alarms),
            self.cluster_version,
            self.store.cluster_id,
            snapshot.capture_image(self.store),
            tuple(self.attributes.values()),
            self.archive,
        )

    def load_state(self, state: ReplicatedState) -> None:
        """Replace this member's state with another member's. Open watches continue where they
        were.
        """
        before, is_joining = self.store.revision, self.name not in self.ids
        self.ids = dict(state.ids)
        self.published = dict.fromkeys(state.published)
        self.attributes = {one.component: one for one in state.attributes}
        self.alarms = dict.fromkeys(state.alarms)
        self.cluster_version = state.version
        self.store, self.archive = snapshot.restore_image(state.image), state.archive
        self.store.cluster_id, self.store.member_id = state.cluster_id, self.ids.get(self.name, 0)
        self.store.raft_term = self.raft.term
        self.watchers.switch_store(self.store, before)
        self._schedule_catch_up()
        if self.store.revision > before:
            assert self.world.current is not None
            self.written.append((self.store.revision, self.world.current))
        self.note(revision=self.store.revision)
        if is_joining:
            self.after(0, "publish")

    def collect_metrics(self) -> list[Family]:
        from kubelab.control_plane.etcd.server import metrics

        return metrics.collect(self)

    def discard_past(self, event: int, ns: int) -> None:
        # The last write up to the event is kept, because it gives the revision at that event.
        count = bisect_right(self.written, event, key=lambda row: row[1])
        self.written = AppendOnlyLog(self.written[max(count - 1, 0) :])
        if count:
            self.archive = self.archive.discard_before(self.written[0][0])

    # Leases.

    def expire(self) -> None:
        """Revoke the expired leases, each in a separate revision."""
        self.expiry_timer = None
        expired = self.store.lessor.list_expired(self.now)
        self.revoking = {lease: until for lease, until in self.revoking.items() if until > self.now}
        due = [lease for lease in expired if lease not in self.revoking][:MAX_REVOCATIONS_PER_CHECK]
        for lease in due:
            # Do not propose it again while this proposal may still be in flight.
            self.revoking[lease] = self.now + 7 * SECOND
            self.propose(Entry("lease_revoke", records.LeaseRevokeRequest(lease), "", 0))
        self.note(leases=due)
        self._schedule_expiry_check()

    def _schedule_expiry_check(self) -> None:
        """Schedule the next expiry check for the first tick at which a lease can have expired."""
        first = self.store.lessor.next_expiry_ns()
        if first is None or not self.is_leader:
            self.cancel(self.expiry_timer)
            self.expiry_timer = None
            return
        wait = self._get_seconds_until_tick(EXPIRY_SECONDS, first)
        due = self.now + round(wait * SECOND)
        if self.expiry_timer is not None:
            if self.expiry_due_ns <= due:
                return
            self.cancel(self.expiry_timer)
        self.expiry_due_ns = due
        self.expiry_timer = self.after(wait, "expire", background=True)
        # In a cluster, this timer mostly expires Events.
        if "apiserver-1" not in self.world.components:
            self.hold(
                Subject("", "lease"), Reason.ETCD_LEASE, until_ns=due, timer=self.expiry_timer
            )

    # Connections.

    def undelivered(self, target: str, verb: str, args: tuple[Any, ...], reason: str) -> None:
        """Handle a message that did not reach a client, because it stopped or the connection
        broke.
        """
        self.note(lost=verb, client=target, reason=reason)
        if verb not in ("answered", "watch_response"):
            return
        if reason == "refused":
            self.note(watches=self.watchers.disconnect(target))
        elif verb == "answered":
            self.send(target, verb, *args)
        elif verb == "watch_response":
            # Cancel the watch, so that the client does not miss the lost events without noticing.
            # If the lost response was itself a cancellation, the client still needs to receive one.
            ended = self.watchers.remove_watch(target, args[0])
            self.note(watches=ended)
            if ended or args[1].canceled:
                self.send(target, verb, args[0], BROKEN_WATCH_RESPONSE)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)


# The response that tells a client to reopen a watch whose connection broke.
BROKEN_WATCH_RESPONSE = records.WatchResponse(
    ResponseHeader(),
    canceled=True,
    cancel_reason="rpc error: code = Unavailable desc = transport is closing",
)
