"""Raft log replication: appending and committing entries, read indexes and snapshots.

For each follower, the leader tracks the last entry known to `match` its own log and the `next`
entry to send. It probes with one message at a time until it finds the point where the two logs
agree, and from then on sends entries as they arrive. A follower that needs compacted entries
receives a snapshot. References marked § are to the Raft paper.

Upstream: go.etcd.io/raft/v3 (`raft.go`, `tracker/progress.go`, `read_only.go`). There is no limit
on in-flight messages, because simulated links have unlimited capacity.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from kubelab.control_plane.etcd.consensus import raftlog as kinds
from kubelab.control_plane.etcd.consensus.raftlog import ConfChange, Message, RaftLog, Snapshot

PROBE, REPLICATE, SNAPSHOT = "probe", "replicate", "snapshot"

# The maximum number of entries in one message.
MAX_ENTRIES_PER_MESSAGE = 64


class Progress(NamedTuple):
    """The leader's view of a follower (figure 2, volatile state on leaders)."""

    match: int
    next: int
    state: str = PROBE
    # Whether a probe is in flight, and the index of the snapshot in flight, if any.
    waiting: bool = False
    snapshot: int = 0
    # Whether the follower has responded since the last quorum check.
    active: bool = False

    def mark_active(self) -> Progress:
        """Return a copy that marks the follower as active, with no probe in flight."""
        if self.active and not self.waiting:
            return self
        return self._replace(active=True, waiting=False)


class ReadIndexStatus(NamedTuple):
    """A read that awaits confirmation of leadership, with the commit index when it started."""

    index: int  # type: ignore[assignment]  # hides tuple.index
    reader: str
    acks: tuple[str, ...]


class ReplicationMixin:
    """The part of `Raft` that replicates the log."""

    # Set by `Raft`.
    term: int
    role: str

    def __init__(self, name: str, voters: Iterable[str], learners: Iterable[str]) -> None:
        self.name = name
        # Persistent state. `commit` and `applied` may lag behind the log, but never decrease.
        self.log = RaftLog()
        self.voters: dict[str, None] = dict.fromkeys(voters)
        self.learners: dict[str, None] = dict.fromkeys(learners)
        self.refresh_members()
        self.commit = 0
        self.applied = 0

    def clear_volatile_state(self) -> None:
        """Discard all volatile state."""
        # Output for the caller to process: messages to send, reads with their confirmed index, a
        # snapshot to install, and the followers that need a snapshot.
        self.outbox: list[Message] = []
        self.reads_done: list[tuple[Any, int]] = []
        self.installed: Snapshot | None = None
        self.wants_snapshot: dict[str, None] = {}
        self.overwritten: tuple[int, int] | None = None
        self.reset_leader_state()

    def reset_leader_state(self) -> None:
        """Discard the state that only a leader keeps."""
        self.progress: dict[str, Progress] = {}
        self.rounds: dict[Any, ReadIndexStatus] = {}
        self.deferred: list[tuple[Any, str]] = []
        self.pending_change = 0
        self.wants_snapshot.clear()

    @property
    def quorum(self) -> int:
        """The number of voters that form a majority."""
        return len(self.voters) // 2 + 1

    def queue_message(self, kind: str, target: str, term: int | None = None, **fields: Any) -> None:
        """Add a message to the outbox, using the current term unless another is given."""
        term = self.term if term is None else term
        self.outbox.append(Message(kind, self.name, target, term, **fields))

    # The leader.

    def begin_term(self) -> None:
        """Reset the followers' progress, and probe them with the term's first entry (§5.3)."""
        last = self.log.last_index
        self.reset_leader_state()
        self.progress = {n: Progress(0, last + 1) for n in self.members if n != self.name}
        # One of the inherited entries may be an unapplied membership change.
        self.pending_change = last
        self.append_entry(None)

    def append_entry(self, entry: Any) -> None:
        """Append an entry to the leader's log and send it to all followers (§5.3)."""
        self.log.append(self.term, entry)
        for name in self.progress:
            self.send_append(name)
        self.advance_commit()

    def send_append(self, name: str, *, even_empty: bool = False) -> None:
        """Send a follower the entries that it is missing, unless replication to it is paused."""
        follower = self.progress[name]
        if follower.waiting or follower.state == SNAPSHOT:
            return
        before = follower.next - 1
        term = self.log.get_term(before)
        if term is None:
            self.progress[name] = follower._replace(state=SNAPSHOT, snapshot=self.applied)
            self.wants_snapshot[name] = None
            return
        entries = self.log.get_entries_after(before, MAX_ENTRIES_PER_MESSAGE)
        if not entries and not even_empty:
            return
        self.queue_message(
            kinds.APPEND, name, index=before, log_term=term, entries=entries, commit=self.commit
        )
        if follower.state == PROBE:
            self.progress[name] = follower._replace(waiting=bool(entries))
        else:
            self.progress[name] = follower._replace(next=before + len(entries) + 1)

    def send_heartbeats(self, context: Any = None) -> None:
        """Assert leadership, and tell each follower how much of its log is committed (§5.2)."""
        for name, follower in self.progress.items():
            commit = min(follower.match, self.commit)
            self.queue_message(kinds.HEARTBEAT, name, commit=commit, context=context)

    def handle_append_response(self, message: Message) -> None:
        """Handle a follower's response, which either accepts entries or reports a mismatch
        (§5.3).
        """
        name = message.sender
        self.progress[name] = follower = self.progress[name].mark_active()
        if message.reject:
            if message.index <= follower.match:
                return
            # Back up one term at a time instead of one entry at a time (end of §5.3).
            next_index = self.log.find_conflict_by_term(message.hint, message.log_term) + 1
            next_index = max(min(next_index, message.index), follower.match + 1)
            self.progress[name] = follower._replace(next=next_index, state=PROBE, snapshot=0)
            self.send_append(name, even_empty=True)
            return
        if message.index <= follower.match:
            if follower.state == PROBE:
                self.progress[name] = follower._replace(state=REPLICATE, next=follower.match + 1)
            self.send_append(name)
            return
        state, next_index = follower.state, max(follower.next, message.index + 1)
        if state == PROBE or message.index >= follower.snapshot:
            state = REPLICATE
        if state == REPLICATE and follower.state != REPLICATE:
            next_index = message.index + 1
        self.progress[name] = follower._replace(match=message.index, next=next_index, state=state)
        if self.advance_commit():
            return
        self.send_append(name)

    def handle_heartbeat_response(self, message: Message) -> None:
        """Mark a follower as active, and resend missing entries in case a message was lost."""
        name = message.sender
        follower = self.progress[name].mark_active()
        if follower.state == SNAPSHOT:
            # The follower received this heartbeat but not the earlier snapshot, so that was lost.
            follower = follower._replace(state=PROBE, next=follower.match + 1)
        self.progress[name] = follower
        if message.context is not None:
            self._record_read_ack(message.context, name)
        if follower.match < self.log.last_index or follower.state == PROBE:
            # Even an empty append reveals whether an earlier message was lost.
            self.send_append(name, even_empty=True)

    def get_majority_index(self) -> int:
        """Return the index of the last entry that a majority of voters have stored."""
        if self.alone:
            return self.log.last_index if self.voters else 0
        matches = sorted(
            self.log.last_index if name == self.name else self.progress[name].match
            for name in self.voters
        )
        return matches[-self.quorum] if matches else 0

    def advance_commit(self) -> bool:
        """Apply the commit rule, and return whether the commit index advanced.

        An entry from the leader's own term is committed once a majority has stored it, and so are
        all earlier entries (§5.3, §5.4.2, figure 8).
        """
        index = self.get_majority_index()
        if index <= self.commit or self.log.get_term(index) != self.term:
            return False
        self.commit = index
        for name in self.progress:
            self.send_append(name, even_empty=True)
        if self.deferred:
            deferred, self.deferred = self.deferred, []
            for context, reader in deferred:
                self.read(context, reader)
        return True

    # Reads without a log entry, for which the leader confirms that it still leads (§8).

    def read(self, context: Any, reader: str) -> None:
        """Start a read at the current commit index, to be released once a majority responds."""
        if self.log.get_term(self.commit) != self.term:
            # A new leader does not know the true commit index until it commits an entry (§8).
            self.deferred.append((context, reader))
            return
        if self.quorum == 1:
            self._release_read(context, ReadIndexStatus(self.commit, reader, ()))
            return
        self.rounds[context] = ReadIndexStatus(self.commit, reader, (self.name,))
        self.send_heartbeats(context)

    def _record_read_ack(self, context: Any, name: str) -> None:
        status = self.rounds.get(context)
        if status is None or name in status.acks or name not in self.voters:
            return
        self.rounds[context] = status = status._replace(acks=(*status.acks, name))
        if len([ack for ack in status.acks if ack in self.voters]) < self.quorum:
            return
        # This also confirms every round that started earlier.
        for earlier in list(self.rounds):
            self._release_read(earlier, self.rounds.pop(earlier))
            if earlier == context:
                break

    def _release_read(self, context: Any, done: ReadIndexStatus) -> None:
        if done.reader == self.name:
            self.reads_done.append((context, done.index))
        else:
            self.queue_message(kinds.READ_RESULT, done.reader, index=done.index, context=context)

    # The follower.

    def commit_to(self, index: int) -> None:
        """Advance the commit index to the leader's (figure 2, AppendEntries rule 5)."""
        if index > self.commit:
            self.commit = max(self.commit, min(index, self.log.last_index))

    def handle_append_entries(self, message: Message) -> None:
        """Append the leader's entries if this log contains the preceding one (figure 2)."""
        leader, log = message.sender, self.log
        if message.index < self.commit:
            self.queue_message(kinds.APPEND_RESULT, leader, index=self.commit)
            return
        if log.get_term(message.index) != message.log_term:
            hint = log.find_conflict_by_term(message.index, message.log_term)
            self.queue_message(
                kinds.APPEND_RESULT,
                leader,
                index=message.index,
                reject=True,
                hint=hint,
                log_term=log.get_term(hint) or 0,
            )
            return
        overwritten = log.merge_entries(message.entries, self.commit)
        if overwritten:
            self.overwritten = overwritten
        last = message.index + len(message.entries)
        self.commit_to(min(message.commit, last))
        self.queue_message(kinds.APPEND_RESULT, leader, index=last)

    def handle_snapshot(self, message: Message) -> None:
        """Install the leader's snapshot, unless this log already covers it (§7, figure 13)."""
        snapshot: Snapshot = message.snapshot
        if snapshot.index <= self.commit:
            self.queue_message(kinds.APPEND_RESULT, message.sender, index=self.commit)
            return
        if self.log.get_term(snapshot.index) == snapshot.term:
            # The log already contains these entries, so just commit them (figure 13, rule 6).
            self.commit_to(snapshot.index)
        else:
            self.log.restore_snapshot(snapshot)
            self.voters = dict.fromkeys(snapshot.voters)
            self.learners = dict.fromkeys(snapshot.learners)
            self.refresh_members()
            self.commit = snapshot.index
            self.installed = snapshot
        self.queue_message(kinds.APPEND_RESULT, message.sender, index=snapshot.index)

    # Membership changes.

    def refresh_members(self) -> None:
        """Recompute `members`, and `alone`, which is true in a single-member cluster."""
        self.members = (*self.voters, *self.learners)
        self.alone = self.members == (self.name,)

    def change_members(self, change: ConfChange) -> None:
        """Update the voters and learners according to a membership change."""
        name = change.member
        if change.kind == "remove":
            self.voters.pop(name, None)
            self.learners.pop(name, None)
            self.progress.pop(name, None)
        elif change.kind == "add_learner":
            self.learners[name] = None
        else:
            self.learners.pop(name, None)
            self.voters[name] = None
        self.refresh_members()

    def switch_to_config(self) -> None:
        """Start replicating to new members, and commit whatever a smaller quorum now allows."""
        for name in self.members:
            if name != self.name and name not in self.progress:
                # Mark the new member as active, to give it time to start.
                self.progress[name] = Progress(0, self.log.last_index + 1, active=True)
                self.send_append(name, even_empty=True)
        self.advance_commit()
