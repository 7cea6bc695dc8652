"""The component that runs a member's Raft node, with messages and timers as events.

`Peer` drives the state machine in `raft.py`. It feeds in messages and clock ticks, sends the
outgoing messages, and applies committed entries, one per `apply` event. A write passed to `propose`
gets its response when this member applies it. Calls that have to wait, mostly reads, are handled in
`pending_calls.py`.

A single-member cluster commits immediately, without messages or timers.

Disks take no time unless a fault slows them down. A member with a slow disk waits for one fsync per
batch of new entries or votes, and sends nothing meanwhile, not even heartbeats. A leader sends its
entries before it writes them, whereas a follower acknowledges them afterward (D§10.2.1).

Upstream: go.etcd.io/etcd/server/v3/etcdserver (`raft.go`, `server.go`, `v3_server.go`). One
difference: when the leader changes during a read, the member retries it here, whereas in etcd the
client does.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from kubelab.control_plane.etcd.consensus import raftlog as kinds
from kubelab.control_plane.etcd.consensus.raft import LEADER, Raft
from kubelab.control_plane.etcd.consensus.raftlog import ConfChange, LogEntry, Message, Snapshot
from kubelab.control_plane.etcd.server.entries import Entry
from kubelab.control_plane.etcd.server.pending_calls import PendingCalls
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.metrics import Histogram

# The number of applied entries that triggers log compaction, and the number retained for slow
# followers. The real etcd uses 10,000 and 5,000.
SNAPSHOT_ENTRIES = 200
SNAPSHOT_CATCH_UP_ENTRIES = 100


class LinkFaults(NamedTuple):
    """The faults of a link: the probabilities of loss and duplication, and the maximum delay."""

    loss: float = 0.0
    duplication: float = 0.0
    jitter_ns: int = 0


class DurableState(NamedTuple):
    """What Raft must have on disk before it acts on it."""

    last_index: int = 0
    last_term: int = 0
    term: int = 0
    vote: str = ""


class Peer(PendingCalls):
    """The part of a member that reaches consensus with the other members."""

    # How long an fsync takes, the timer of the one in progress, and what the last one wrote.
    fsync_ns = 0
    fsync_timer: int | None = None
    durable = DurableState()

    def __init__(self, name: str, *, members: tuple[str, ...] = (), joining: bool = False) -> None:
        super().__init__(name)
        # Persistent state.
        self.raft = Raft(name)
        if not joining:
            # The initial members are the first entries in the log.
            for member in members or (name,):
                change = ConfChange("add", member)
                self.raft.log.append(1, change)
                self.raft.change_members(change)
            self.raft.term = 1
            self.raft.commit = self.raft.applied = self.raft.log.last_index
        # The host's link faults, and its clock speed in thousandths of real speed.
        self.noise: dict[str, LinkFaults] = {}
        self.clock_rate = 1000
        self.clock_base = (0, 0)

    def start_raft(self) -> None:
        """Start from the state on disk, with empty in-memory state."""
        self.reset_pending_calls()
        self.raft_timer: int | None = None
        self.raft_due: tuple[int, str] | None = None
        # The index of the last entry that is scheduled to be applied.
        self.planned = 0
        self.seen = ("", "", 0)
        self.leader_changes, self.fsync_durations = 0, Histogram()
        self.fsync_timer, self.durable = None, self._get_durable_state()
        # The event that appended each entry that waits for a slow disk, by index.
        self.appended_by: dict[int, int | None] = {}
        self.raft.restart(self._read_clock(), self.chance)
        if self.raft.alone:
            self.raft.campaign(self._read_clock(), pre=False)
        self.ready()

    # Hooks that `Member` implements.

    def apply_write(self, entry: Entry) -> None:
        """Apply a committed write."""

    def apply_change(self, change: ConfChange) -> None:
        """Apply a committed membership change."""

    def answer(self, client: str, call_id: int, request: Any, result: Any) -> None:
        """Respond to a call."""

    def answer_applied(self, client: str, call_id: int, request: Any, result: Any) -> None:
        """Respond to an applied call, if this member received it and the client is still
        waiting.
        """

    def on_leadership_change(self) -> None:
        """React to a change of role, leader or term."""

    def dump_state(self) -> Any:
        """Return the state produced by all applied entries."""

    def load_state(self, state: Any) -> None:
        """Replace this member's state with another member's."""

    # Time.

    def _read_clock(self) -> int:
        """Return the time on this member's clock, which may run fast or slow."""
        base, since = self.clock_base
        return base + (self.world.now - since) * self.clock_rate // 1000

    def on_wake(self, gap_ns: int) -> None:
        base, since = self.clock_base
        self.clock_base = (base, since + gap_ns)
        self.waiting = {call: until and until + gap_ns for call, until in self.waiting.items()}

    def set_clock_rate(self, rate: int) -> None:
        """Set the clock's speed, in thousandths of real speed."""
        self.clock_base = (self._read_clock(), self.now)
        self.clock_rate = rate
        self.note(rate=rate)
        self._reset_timer(renew=True)

    def election_timeout(self) -> None:
        """Handle the election timer, which fires when the leader has been silent for too long."""
        self._tick()

    def heartbeat_timeout(self) -> None:
        """Handle the leader's heartbeat timer."""
        self._tick()

    def _tick(self) -> None:
        self.raft_timer = self.raft_due = None
        self.note(heard_before_ms=(self._read_clock() - self.raft.heard_ns) // 1_000_000)
        self.raft.tick(self._read_clock())
        self.ready()

    def campaign_now(self) -> None:
        """Start an election immediately, as if the election timer had expired."""
        if not self.is_leader:
            self.raft.campaign(self._read_clock(), pre=True)
        else:
            self.note(already_leads=True)
        self.ready()

    def get_timer_due_ns(self) -> int | None:
        """Return when the Raft timer expires, in simulated time instead of this member's time."""
        due = None if self.stopped else getattr(self, "raft_due", None)
        return due and self.now + (due[0] - self._read_clock()) * 1000 // self.clock_rate

    def _reset_timer(self, *, renew: bool = False) -> None:
        """Set the timer for the next heartbeat or election timeout."""
        raft = self.raft
        if raft.alone or self.name not in raft.voters:
            if self.raft_timer is not None:
                self.cancel(self.raft_timer)
                self.raft_timer = self.raft_due = None
            return
        verb = "heartbeat_timeout" if raft.role == LEADER else "election_timeout"
        due = (raft.next_timeout_ns(), verb)
        if due == self.raft_due and not renew:
            return
        self.cancel(self.raft_timer)
        wait_ns = max(0, due[0] - self._read_clock()) * 1000 // self.clock_rate + 1
        self.raft_timer = self.after(wait_ns / SECOND, verb, background=True)
        self.raft_due = due

    # The disk.

    def set_disk_latency(self, fsync_ns: int) -> None:
        """Set how long each fsync takes from now on."""
        if not self.fsync_ns:
            self.durable = self._get_durable_state()
        self.fsync_ns = fsync_ns

    def is_impaired(self) -> bool:
        return self.fsync_ns >= SECOND

    @property
    def commits_at_once(self) -> bool:
        """Whether a write waits neither for another member nor for the disk."""
        return self.raft.alone and not self.fsync_ns and self.fsync_timer is None

    def _get_durable_state(self) -> DurableState:
        raft = self.raft
        return DurableState(raft.log.last_index, raft.log.last_term, raft.term, raft.vote)

    def _start_fsync(self) -> None:
        """Write everything that is new, and hold back the messages that depend on it."""
        raft, state = self.raft, self._get_durable_state()
        if state == self.durable:
            return
        if self.is_leader:
            self._send_all()
        held, raft.outbox = tuple(raft.outbox), []
        self.fsync_timer = self.after(self.fsync_ns / SECOND, "fsync", state, held, self.fsync_ns)

    def fsync(self, state: DurableState, held: tuple[Message, ...], took_ns: int) -> None:
        """Continue after the disk has stored a batch."""
        self.note(took_ms=took_ns // 1_000_000, synced=state.last_index)
        self.fsync_timer, self.durable = None, state
        self.fsync_durations.observe(took_ns)
        for message in held:
            self._transmit(message)
        self.ready()

    # Messages.

    def receive(self, message: Message) -> None:
        """Handle a Raft message from another member."""
        raft = self.raft
        trace_fields = TRACE_FIELDS.get(message.kind)
        self.note(term=message.term, **(trace_fields(message) if trace_fields else {}))
        if message.term < raft.term and message.kind not in kinds.TERMLESS_MESSAGES:
            self.note(newer_term=raft.term)
        elif message.kind in (kinds.APPEND_RESULT, kinds.FORWARD, kinds.READ):
            if not self.is_leader:
                self.note(not_leader=True)
            elif message.kind == kinds.APPEND_RESULT and not message.reject:
                follower = raft.progress.get(message.sender)
                if follower and message.index <= follower.match:
                    self.note(duplicate=True)
        last_index, commit = raft.log.last_index, raft.commit
        uncommitted = raft.log.get_entries_after(raft.commit, last_index)
        raft.step(message, self._read_clock())
        if message.kind == kinds.APPEND and raft.outbox:
            if raft.outbox[-1].reject:
                self.note(declined=True)
            elif message.entries and raft.log.last_index == last_index and not raft.overwritten:
                self.note(duplicate=True)
        if message.entries:
            kept = raft.overwritten[0] - 1 if raft.overwritten else last_index
            new = raft.log.get_entries_after(max(kept, raft.commit), len(message.entries))
            self._note_user_entry(new)
        elif message.kind == kinds.APPEND_RESULT and raft.commit > commit:
            self._note_majority(uncommitted[: raft.commit - commit])
        if message.kind == kinds.APPEND and raft.overwritten:
            first, last = raft.overwritten
            self.note(overwritten=[first, last])
            raft.overwritten = None
            if own := [
                [index, entry.summarize()]
                for index, _, entry in uncommitted
                if index >= first and isinstance(entry, Entry) and entry.is_from_user
            ]:
                self.note(overwritten_writes=own)
        self.ready()

    def _note_user_entry(self, entries: tuple[LogEntry, ...]) -> int:
        """Record and return the index of the user's last write among some entries, or return 0."""
        for index, _, entry in reversed(entries):
            if isinstance(entry, Entry) and entry.is_from_user:
                self.note(user_entry=index)
                return int(index)
        return 0

    def _note_majority(self, committed: tuple[LogEntry, ...]) -> None:
        """Record how many members the leader has counted, if it commits a write of the user."""
        # A Raft class from the build labs keeps its followers' progress to itself.
        if self.raft.progress and (index := self._note_user_entry(committed)):
            raft = self.raft
            matches = [raft.progress[name].match for name in raft.voters if name != self.name]
            stored_by = 1 + sum(match >= index for match in matches)
            self.note(stored_by=stored_by, voter_count=len(raft.voters))

    # Each message type has its own verb, which makes the trace easier to read.
    request_pre_vote = pre_vote_result = request_vote = vote_result = receive
    append_entries = append_result = heartbeat = heartbeat_result = receive
    install_snapshot = timeout_now = forward_proposal = receive
    read_index = read_index_result = receive

    def ready(self) -> None:
        """Carry out the state machine's pending work: snapshots, messages, reads and committed
        entries.
        """
        raft = self.raft
        if raft.installed is not None:
            self._install_snapshot(raft.installed)
            raft.installed = None
        if raft.wants_snapshot:
            self._send_snapshots()
        seen = (raft.role, raft.leader, raft.term)
        if seen != self.seen:
            self._on_state_change(seen)
        if self.fsync_ns and raft.log.last_index > self.durable.last_index:
            self.appended_by.setdefault(raft.log.last_index, self.world.current)
        if self.fsync_timer is not None:
            self._reset_timer()
            return
        if self.fsync_ns:
            self._start_fsync()
        if raft.outbox:
            self._send_all()
        if raft.reads_done:
            done, raft.reads_done = raft.reads_done, []
            for context, index in done:
                self._on_read_index(context, index)
        if raft.applied < raft.commit:
            if self.commits_at_once:
                while raft.applied < raft.commit:
                    self._apply_next()
            else:
                self._schedule_apply()
        if raft.outbox:
            self._send_all()
        self._reset_timer()

    def _on_state_change(self, seen: tuple[str, str, int]) -> None:
        """Record a change of role, leader or term, and resend waiting calls to a new leader."""
        before, self.seen = self.seen, seen
        role, leader, term = seen
        self.note(role=role, term=term, leader=leader)
        if before[0]:
            self.note(was=before[0])
        self.on_leadership_change()
        if leader and leader != before[1]:
            self.leader_changes += 1
            unproposed, self.unproposed = self.unproposed, []
            for entry in unproposed:
                self._submit_to_leader(entry)
            if self.asked:
                self._request_read_index()

    def _send_all(self) -> None:
        outbox, self.raft.outbox = self.raft.outbox, []
        lost = [message for message in outbox if not self._transmit(message)]
        if lost:
            is_mixed = any(message.kind != lost[0].kind for message in lost)
            self.note(
                lost=[message.target for message in lost],
                lost_kind="message" if is_mixed else lost[0].kind,
            )

    def is_connected(self, name: str) -> bool:
        """Check whether the stream to another member is open, which etcd's transport tracks."""
        peer = self.world.components.get(name)
        if not isinstance(peer, Peer) or peer.stopped:
            return False
        faults = self.noise.get(name), peer.noise.get(self.name)
        is_lost = any(link and link.loss >= 1 for link in faults)
        return not (is_lost or self.world.links.is_partitioned(self.name, name))

    def _transmit(self, message: Message) -> bool:
        """Send a message over its link, and return False if it is dropped."""
        world, target = self.world, message.target
        if world.links.groups and world.links.is_partitioned(self.name, target):
            return False
        noise = self.noise.get(target)
        if noise is None:
            self.send(target, message.kind, message)
            return True
        rng = world.get_rng(f"{self.name}/link")
        if rng.random() < noise.loss:
            return False
        # Real members communicate over streams, which never duplicate messages. Raft tolerates
        # duplicates of every message except a forwarded proposal, which would be applied twice.
        is_duplicated = rng.random() < noise.duplication and message.kind != kinds.FORWARD
        for _ in range(1 + is_duplicated):
            delay_ns = rng.randbelow(noise.jitter_ns + 1)
            arrival = world.links.get_arrival_ns(self.now, self.name, target) + delay_ns
            world.push(arrival, self.name, target, message.kind, (message,), None)
        return True

    def disturb(self, target: str, noise: tuple[float, float, int]) -> None:
        """Make the link to a member lossy, duplicating or slow. `noise` has the fields of
        `LinkFaults`.
        """
        noise = LinkFaults(*noise)
        self.note(to=target, loss=noise.loss, duplication=noise.duplication)
        self.noise[target] = noise

    def _send_snapshots(self) -> None:
        raft = self.raft
        state = self.dump_state()
        snapshot = Snapshot(
            raft.applied,
            raft.log.get_term(raft.applied) or 0,
            tuple(raft.voters),
            tuple(raft.learners),
            state,
        )
        for name in raft.wants_snapshot:
            raft.queue_message(kinds.SNAPSHOT, name, index=snapshot.index, snapshot=snapshot)
        self.note(snapshot=snapshot.index, snapshot_to=list(raft.wants_snapshot))
        raft.wants_snapshot.clear()

    def _install_snapshot(self, snapshot: Snapshot) -> None:
        self.raft.applied = snapshot.index
        self.load_state(snapshot.state)
        self.note(installed=snapshot.index)

    # Writes.

    def propose(self, entry: Entry | ConfChange) -> None:
        """Propose an entry. The client gets a response when it is applied or the request times
        out.
        """
        if self.commits_at_once:
            if entry.client:
                self.waiting[entry.client, entry.call_id] = 0
            self.raft.propose(entry)
            self.ready()
            return
        if entry.client:
            self._track_call(entry.client, entry.call_id)
            self.note(call_id=entry.call_id)
        self._submit_to_leader(entry)
        self.ready()

    def _submit_to_leader(self, entry: Entry | ConfChange) -> None:
        """Submit an entry to the leader, or queue it until there is one."""
        raft = self.raft
        if raft.role == LEADER:
            raft.propose(entry)
            self.note(index=raft.log.last_index, term=raft.term)
            if raft.alone:
                self.note(sole_member=True)
            else:
                self._note_user_entry(raft.log.get_entries_after(raft.log.last_index - 1, 1))
        elif raft.leader:
            raft.queue_message(kinds.FORWARD, raft.leader, entries=(LogEntry(0, 0, entry),))
            self.note(forwarded=raft.leader)
        else:
            self.unproposed.append(entry)
            self.note(no_leader=True)

    def _schedule_apply(self) -> None:
        """Schedule an `apply` event for each newly committed entry, caused by the current event."""
        last = min(self.raft.commit, self.durable.last_index) if self.fsync_ns else self.raft.commit
        for index in range(max(self.planned, self.raft.applied), last):
            # Entries that shared an fsync keep their own causes.
            before = self.because(self.appended_by.pop(index + 1, None))
            self.after(0, "apply")
            self.because(before)
        self.planned = max(self.planned, last)

    def apply(self) -> None:
        """Apply the next committed entry."""
        raft = self.raft
        if raft.applied < raft.commit:
            self._apply_next()
        self.ready()

    def _apply_next(self) -> None:
        raft = self.raft
        log_entry = raft.log.get_entry(raft.applied + 1)
        raft.applied = log_entry.index
        entry = log_entry.entry
        has_waited = not self.commits_at_once
        if has_waited:
            self.note(index=log_entry.index, entry_term=log_entry.term, begins_term=entry is None)
        if isinstance(entry, ConfChange):
            raft.apply_change(entry, self._read_clock())
            self.apply_change(entry)
            if entry.kind == "remove" and raft.alone and not self.is_leader:
                # A sole member has no election timer, so it takes over from its leader at once.
                self.after(0, "campaign_now")
        elif entry is not None:
            if entry.client and has_waited:
                self.note(method=entry.method, client=entry.client, call_id=entry.call_id)
                self.promote()
            self.apply_write(entry)
        if raft.applied - raft.log.start > SNAPSHOT_ENTRIES:
            raft.log.compact(raft.applied - SNAPSHOT_CATCH_UP_ENTRIES)
            self.note(cut=raft.log.start)
        if self.readable:
            self._serve_readable()


# The fields of each message type that are recorded in the trace, in addition to its term.
TRACE_FIELDS: dict[str, Callable[[Message], dict[str, Any]]] = {
    kinds.PRE_VOTE: lambda message: {"index": message.index, "log_term": message.log_term},
    kinds.PRE_VOTE_RESULT: lambda message: {"reject": message.reject},
    kinds.VOTE: lambda message: {"index": message.index, "log_term": message.log_term},
    kinds.VOTE_RESULT: lambda message: {"reject": message.reject},
    kinds.APPEND: lambda message: {
        "index": message.index,
        "log_term": message.log_term,
        "entries": len(message.entries),
        "leader_commit": message.commit,
    },
    kinds.APPEND_RESULT: lambda message: {"index": message.index, "reject": message.reject},
    kinds.HEARTBEAT: lambda message: {"leader_commit": message.commit},
    kinds.FORWARD: lambda message: {"entries": len(message.entries)},
    kinds.READ_RESULT: lambda message: {"reject": message.reject, "read_index": message.index},
}
