"""Raft's data types: log entries, messages and the log itself.

The log is a list of entries with ascending indexes. Its beginning may have been compacted into the
store, in which case `start` and `start_term` identify the last discarded entry. A member that needs
discarded entries receives a snapshot instead. Entries and messages are immutable.

Upstream: go.etcd.io/raft/v3 (`log.go`, `storage.go`, `raftpb`). The time that it takes to make
the log durable is modeled in `peer.py`.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.sim.kernel import new_tuple

# The message types, which are also the verbs in the trace.
PRE_VOTE, PRE_VOTE_RESULT = "request_pre_vote", "pre_vote_result"
VOTE, VOTE_RESULT = "request_vote", "vote_result"
APPEND, APPEND_RESULT = "append_entries", "append_result"
HEARTBEAT, HEARTBEAT_RESULT = "heartbeat", "heartbeat_result"
SNAPSHOT = "install_snapshot"
TIMEOUT_NOW = "timeout_now"
FORWARD = "forward_proposal"
READ, READ_RESULT = "read_index", "read_index_result"

# Messages that only a candidate sends, that only a leader sends, and that are valid in any term.
CANDIDATE_MESSAGES = frozenset((VOTE, PRE_VOTE))
LEADER_MESSAGES = frozenset((APPEND, HEARTBEAT, SNAPSHOT))
TERMLESS_MESSAGES = frozenset((FORWARD, READ, READ_RESULT))


class LogEntry(NamedTuple):
    """An entry in the log, with the term in which a leader appended it.

    `entry` is a write, a membership `ConfChange`, or None for the empty entry that starts a
    leader's term.
    """

    index: int  # type: ignore[assignment]  # hides tuple.index
    term: int
    entry: Any = None


class ConfChange(NamedTuple):
    """A membership change: `add`, `add_learner`, `promote` or `remove`."""

    kind: str
    member: str
    client: str = ""
    call_id: int = 0
    member_id: int = 0
    peer_urls: tuple[str, ...] = ()


class Message(NamedTuple):
    """A message between members. Each type uses only the fields that it needs."""

    kind: str
    sender: str
    target: str
    term: int = 0
    index: int = 0  # type: ignore[assignment]  # hides tuple.index
    log_term: int = 0
    entries: tuple[LogEntry, ...] = ()
    commit: int = 0
    reject: bool = False
    hint: int = 0
    # The ID of a read request, or the marker for a vote in a leadership transfer.
    context: Any = None
    snapshot: Any = None


class Snapshot(NamedTuple):
    """The state produced by the log up to `index`."""

    index: int  # type: ignore[assignment]  # hides tuple.index
    term: int
    voters: tuple[str, ...]
    learners: tuple[str, ...]
    state: Any


class RaftLog:
    """A member's log, which holds the entries from `start + 1` to `last_index`."""

    def __init__(self) -> None:
        self.start = 0
        self.start_term = 0
        self.entries: list[LogEntry] = []

    @property
    def last_index(self) -> int:
        return self.start + len(self.entries)

    @property
    def last_term(self) -> int:
        return self.entries[-1].term if self.entries else self.start_term

    def get_term(self, index: int) -> int | None:
        """Return the term of an entry, or None if the entry does not exist or was compacted."""
        if index == self.start:
            return self.start_term
        at = index - self.start - 1
        return self.entries[at].term if 0 <= at < len(self.entries) else None

    def get_entry(self, index: int) -> LogEntry:
        """Return the entry at an index, which must exist."""
        return self.entries[index - self.start - 1]

    def get_entries_after(self, index: int, limit: int) -> tuple[LogEntry, ...]:
        """Return up to `limit` entries that follow an index."""
        at = index - self.start
        return tuple(self.entries[at : at + limit])

    def append(self, term: int, entry: Any) -> LogEntry:
        """Append an entry and return it."""
        index = self.start + len(self.entries) + 1
        log_entry: LogEntry = new_tuple(LogEntry, (index, term, entry))
        self.entries.append(log_entry)
        return log_entry

    def merge_entries(
        self, entries: tuple[LogEntry, ...], committed: int
    ) -> tuple[int, int] | None:
        """Append a leader's entries, and return the first and last index overwritten, if any.

        This implements rules 3 and 4 of AppendEntries in figure 2. Only an entry with the same
        index and a different term is a conflict. Entries that are already present are kept, along
        with everything that follows them.
        """
        for number, entry in enumerate(entries):
            if self.get_term(entry.index) == entry.term:
                continue
            last = self.last_index
            assert entry.index > committed, "a committed entry is never overwritten"
            del self.entries[entry.index - self.start - 1 :]
            self.entries += entries[number:]
            return (entry.index, last) if last >= entry.index else None
        return None

    def find_conflict_by_term(self, index: int, term: int) -> int:
        """Return the last index up to `index` whose term is at most `term`."""
        index = min(index, self.last_index)
        while index > self.start:
            own = self.get_term(index)
            if own is None or own <= term:
                break
            index -= 1
        return index

    def compact(self, index: int) -> None:
        """Discard the entries up to an index, which must already be applied to the store."""
        term = self.get_term(index)
        assert term is not None
        del self.entries[: index - self.start]
        self.start, self.start_term = index, term

    def restore_snapshot(self, snapshot: Snapshot) -> None:
        """Discard the whole log and continue from a snapshot."""
        self.start, self.start_term = snapshot.index, snapshot.term
        self.entries = []
