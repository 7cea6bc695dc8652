"""Pending calls: reads that wait for a read index, and writes that wait to be applied.

A linearizable read is served once the leader has confirmed its leadership and this member has
applied everything that was committed at that point (Raft §8, `read_index`). Only one read index
request is in flight at a time, and reads that arrive in the meantime share the next one. A call
that waits longer than `REQUEST_TIMEOUT_SECONDS` times out, although a timed-out write may still
take effect.

Upstream: `linearizableReadLoop` in go.etcd.io/etcd/server/v3/etcdserver/v3_server.go, and pkg/wait.
One difference: when the leader changes during a read, the member retries it here, whereas in etcd
the client does.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.errors import ETCD_TIMEOUT_SECONDS
from kubelab.control_plane.etcd.consensus import raftlog as kinds
from kubelab.control_plane.etcd.consensus.raft import LEADER, Raft
from kubelab.control_plane.etcd.consensus.raftlog import ConfChange
from kubelab.control_plane.etcd.errors import TIMED_OUT
from kubelab.control_plane.etcd.server.entries import Entry
from kubelab.control_plane.etcd.server.explain import format_range
from kubelab.sim.kernel import SECOND, Component

REQUEST_TIMEOUT_SECONDS = ETCD_TIMEOUT_SECONDS
READ_RETRY_SECONDS = 0.5


class PendingRead(NamedTuple):
    """A call that is waiting for a read index."""

    method: str
    client: str
    call_id: int
    request: Any
    # The ID of the event that delivered the call.
    came: int | None = None
    # The number of the first read index request that was sent after the call arrived.
    first_round: int = 0


class PendingCalls(Component):
    """The part of a member that holds calls until it can respond to them."""

    raft: Raft

    def __init__(self, name: str) -> None:
        super().__init__(name)
        # Persisted, so that a response to a request from before a restart cannot match a new one.
        self.rounds_asked = 0

    def reset_pending_calls(self) -> None:
        """Initialize the state with no pending calls."""
        self.waiting: dict[tuple[str, int], int] = {}
        self.unproposed: list[Entry | ConfChange] = []
        self.queued: list[PendingRead] = []
        self.asked: list[PendingRead] = []
        self.round: tuple[str, int] | None = None
        # The read that triggered the current round, or None if several were queued for it.
        self.asked_for: int | None = None
        self.readable: list[tuple[int, PendingRead]] = []
        self.timeout_timer: int | None = None
        self.retry_timer: int | None = None

    @property
    def is_leader(self) -> bool:
        """Whether this member believes that it is the leader."""
        return self.raft.role == LEADER

    def ready(self) -> None:
        """Carry out the state machine's pending work."""

    def serve(self, read: PendingRead) -> None:
        """Respond to a read from the local store."""

    # Reads.

    def read_linearizable(self, read: PendingRead) -> None:
        """Start a linearizable read, which must reflect every write acknowledged before it."""
        if self.raft.alone:
            self.serve(read)
            return
        self._track_call(read.client, read.call_id)
        self.note(waits=True)
        if getattr(read.request, "key", b""):
            self.note(key=format_range(read.request.key, read.request.range_end))
        self.queued.append(read._replace(came=self.world.current))
        if self.round is None:
            self._request_read_index()
            self.asked_for = self.world.current
        self.ready()

    def _request_read_index(self) -> None:
        """Request the index that must be applied before the queued reads can be served."""
        raft = self.raft
        self.rounds_asked, self.asked_for = self.rounds_asked + 1, None
        self.asked += [read._replace(first_round=self.rounds_asked) for read in self.queued]
        self.queued = []
        context = self.round = (self.name, self.rounds_asked)
        if raft.role == LEADER:
            raft.read(context, self.name)
        elif raft.leader:
            raft.queue_message(kinds.READ, raft.leader, context=context)
        self.cancel(self.retry_timer)
        self.retry_timer = self.after(READ_RETRY_SECONDS, "retry_read", background=True)

    def retry_read(self) -> None:
        """Request a read index again, because a message was lost or there is no leader."""
        self.retry_timer = None
        self.asked = [r for r in self.asked if (r.client, r.call_id) in self.waiting]
        self.round = None
        if self.asked or self.queued:
            self._request_read_index()
        self.ready()

    def _on_read_index(self, context: Any, index: int) -> None:
        """Release the reads that a round covers, even if it has been retried in the meantime."""
        covered = [read for read in self.asked if read.first_round <= context[1]]
        if not covered and context != self.round:
            return
        self.note(read_index=index)
        trigger = self.asked_for
        self.readable += [
            (index, read if read.came != trigger else read._replace(came=None)) for read in covered
        ]
        self.asked = self.asked[len(covered) :]
        if self.asked:
            self._serve_readable()
            return
        self.round = None
        self.cancel(self.retry_timer)
        self.retry_timer = None
        self._serve_readable()
        if self.queued:
            self.because(self.queued[0].came)
            self._request_read_index()

    def _serve_readable(self) -> None:
        due = [read for index, read in self.readable if index <= self.raft.applied]
        self.readable = [pair for pair in self.readable if pair[0] > self.raft.applied]
        for read in due:
            if (read.client, read.call_id) in self.waiting:
                self.promote()
                before = self.because(read.came)
                self.serve(read)
                self.because(before)

    # Timeouts.

    def _track_call(self, client: str, call_id: int) -> None:
        self.waiting[client, call_id] = self.now + round(REQUEST_TIMEOUT_SECONDS * SECOND)
        if self.timeout_timer is None:
            self.timeout_timer = self.after(REQUEST_TIMEOUT_SECONDS, "give_up")

    def untrack_call(self, client: str, call_id: int) -> bool:
        """Stop tracking a call, and return whether its client was still waiting."""
        was_waiting = self.waiting.pop((client, call_id), None) is not None
        if not self.waiting and self.timeout_timer is not None:
            self.cancel(self.timeout_timer)
            self.timeout_timer = None
        return was_waiting

    def give_up(self) -> None:
        """Fail the calls that have timed out. Their writes may still take effect."""
        self.timeout_timer = None
        expired = [key for key, until in self.waiting.items() if until <= self.now]
        for client, call_id in expired:
            del self.waiting[client, call_id]
            self.send(client, "answered", call_id, TIMED_OUT)
        self.unproposed = [
            entry
            for entry in self.unproposed
            if not entry.client or (entry.client, entry.call_id) in self.waiting
        ]
        self.note(timed_out=[client for client, _ in expired], leader=self.raft.leader)
        if self.waiting:
            first = next(iter(self.waiting.values()))
            self.timeout_timer = self.after((first - self.now) / SECOND, "give_up")
