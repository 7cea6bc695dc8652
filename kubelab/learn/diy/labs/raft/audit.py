"""The rules that each call to a student's Raft must follow.

`host.py` checks Raft's safety properties, which a mistake may break only much later, or only in a
rare story. These checks compare a member's state before and after one call, so that a report names
the cause. The fields of a message are up to the student, so a check that needs one is skipped if
the field is missing.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from kubelab.control_plane.etcd.consensus.raft import CANDIDATE, FOLLOWER, LEADER
from kubelab.control_plane.etcd.consensus.raftlog import APPEND, APPEND_RESULT, VOTE, VOTE_RESULT
from kubelab.learn.diy.labs.raft import hints
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import Obj

if TYPE_CHECKING:
    from kubelab.learn.diy.labs.raft.host import RaftAdapter

# The topics of the audit, in the order in which the lab teaches them.
ELECTION, TERMS, LOG, CONFLICTS = "election", "terms", "log", "conflicts"
# A finding that is a mistake only if a field has its usual meaning. It explains a later failure.
SUSPICION = "suspicion"
MAX_HEARTBEAT_NS = SECOND * 15 // 100

# A topic, a sentence that continues the member's name, and a hint.
Finding = tuple[str, str, str]


class State(NamedTuple):
    """A member's state before a call. `timers` counts how often it has set its timer."""

    term: int
    role: str
    leader: str
    vote: str
    log: list[Obj]
    commit_index: int
    timers: int

    @classmethod
    def read(cls, raft: RaftAdapter) -> State:
        return cls(
            raft.term,
            raft.role,
            raft.leader,
            raft.vote,
            [*raft.entries],
            raft.commit_index,
            raft.timers,
        )


@dataclass
class Exchange:
    """What a leader has heard from one follower in its current term.

    Attributes:
        stored: The greatest length that the follower's log had when it replied.
        confirmed: The greatest `index` in a successful reply since the last rejection.
        skipped: The greatest `prev_index` that the leader has sent, up to `confirmed`.
    """

    stored: int = 0
    confirmed: int = 0
    skipped: int = 0

    def record_reply(self, message: Obj, log_length: int) -> None:
        if message.get("success", True):
            self.stored = max(self.stored, log_length)
        if message.get("success") and isinstance(message.get("index"), int):
            self.confirmed = max(self.confirmed, message["index"])
        else:
            self.confirmed = self.skipped = 0


def rank_log(log: Sequence[Obj]) -> tuple[int, int]:
    return log[-1]["term"] if log else 0, len(log)


def count_shared(first: list[Obj], second: list[Obj]) -> int:
    """Return the length of the common start of two logs."""
    length = min(len(first), len(second))
    if first[:length] == second[:length]:
        return length
    return next(at for at in range(length) if first[at] != second[at])


def check_call(raft: RaftAdapter, before: State, method: str) -> Iterator[Finding]:
    """Check the rules that do not depend on a message."""
    if method == "on_timeout" and raft.term != before.term:
        if (raft.term, raft.vote) != (before.term + 1, raft.name) or raft.role == FOLLOWER:
            state = f"{raft.role} in term {raft.term} with voted_for = {raft.vote or None}"
            yield TERMS, f"timed out in term {before.term}, and is now a {state}", hints.CAMPAIGN
    if raft.role != LEADER and raft.timeout_ns > 2 * SECOND:
        yield ELECTION, f"is a {raft.role}, but its timer will not expire within 2 s", hints.TIMEOUT
    if raft.role == LEADER and len(raft.voters) > 1 and raft.timeout_ns > MAX_HEARTBEAT_NS:
        yield ELECTION, "leads, but has not set its timer for a heartbeat in 0.1 s", hints.HEARTBEAT
    if raft.commit_index < before.commit_index:
        text = f"lowered its commit index from {before.commit_index} to {raft.commit_index}"
        yield LOG, text, hints.KEEP_COMMIT
    if method == "propose" and rank_log(raft.entries) != (raft.term, len(before.log) + 1):
        yield LOG, f"got a command, but did not append one entry of term {raft.term}", hints.PROPOSE
    if method == "start" and raft.entries != before.log:
        yield LOG, "changed its log when it started", hints.KEEP_LOG
    if raft.role == LEADER:
        yield from _check_leader(raft, before)


def _check_leader(raft: RaftAdapter, before: State) -> Iterator[Finding]:
    index = raft.commit_index
    copies = 1 + sum(
        raft.get_exchange(name).stored >= index for name in raft.voters if name != raft.name
    )
    if index > before.commit_index and copies < raft.quorum:
        yield LOG, f"committed entry {index} before a majority had confirmed it", hints.MATCH_INDEX
    for peer, message in raft.unsent:
        if message["type"] == APPEND and isinstance(previous := message.get("prev_index"), int):
            exchange, text = raft.get_exchange(peer), f"sent prev_index {previous} to {peer}"
            if not 0 <= previous <= len(raft.entries):
                yield SUSPICION, f"{text}, which is outside its log", hints.NEXT_INDEX
            elif previous < exchange.skipped:
                text += f", which had confirmed entry {exchange.skipped} and rejected nothing since"
                yield CONFLICTS, text, hints.LATE_REPLY
            exchange.skipped = max(exchange.skipped, min(previous, exchange.confirmed))


def check_message(
    raft: RaftAdapter, before: State, sender: RaftAdapter, message: Obj
) -> Iterator[Finding]:
    """Check how a member has reacted to a message."""
    term, type_ = message["term"], message["type"]
    got = f"was in term {before.term} and got {type_} from {sender.name} in term {term}"
    # A class can also poll a deadline of its own with a short timer.
    has_kept_timer = raft.timers == before.timers and raft.timeout_ns >= SECOND
    if term < before.term:
        for field, old, new in zip(State._fields, before, State.read(raft), strict=True):
            if old != new:
                yield TERMS, f"{got}, but changed its {field.removesuffix('s')}", hints.LOWER_TERM
        return
    if term > before.term:
        if (raft.term, raft.role) != (term, FOLLOWER):
            yield TERMS, f"{got}, but is a {raft.role} in term {raft.term}", hints.HIGHER_TERM
        elif raft.vote not in ("", sender.name):
            yield TERMS, f"{got}, but kept its vote for {raft.vote}", hints.HIGHER_TERM
        elif type_ == VOTE and raft.vote and has_kept_timer:
            yield ELECTION, f"voted for {raft.vote} without resetting its timer", hints.VOTE_TIMER
    if type_ in (VOTE, VOTE_RESULT, APPEND_RESULT):
        if (kept := count_shared(before.log, raft.entries)) < len(before.log):
            yield CONFLICTS, f"{got}, and removed entry {kept + 1}", hints.KEEP_ENTRIES
    if type_ == VOTE:
        yield from _check_vote(raft, before, sender)
    elif type_ == APPEND and term in sender.member.terms_led:
        if (raft.role, raft.leader) != (FOLLOWER, sender.name):
            yield ELECTION, f"{got}, but does not follow that leader", hints.FOLLOW
        elif has_kept_timer:
            yield ELECTION, f"{got}, but did not reset its timer", hints.FOLLOW
        if (sender.role, sender.term) == (LEADER, term):
            yield from _check_append(raft, before, sender, message)


def _check_vote(raft: RaftAdapter, before: State, sender: RaftAdapter) -> Iterator[Finding]:
    if raft.vote != sender.name and any(reply.get("granted") for _, reply in raft.unsent):
        text = f"granted its vote to {sender.name}, but its voted_for is {raft.vote or None}"
        yield TERMS, text, hints.ONE_VOTE
    if (sender.role, sender.term) != (CANDIDATE, raft.term):
        return
    own, other = rank_log(before.log), rank_log(sender.entries)
    logs = (
        f"{sender.name}, whose log ends with entry {other[1]} of term {other[0]}, although its own "
        f"ends with entry {own[1]} of term {own[0]}"
    )
    if (
        raft.vote == sender.name
        and other < own
        and (before.term, before.vote) != (raft.term, raft.vote)
    ):
        yield LOG, f"voted for {logs}", hints.UP_TO_DATE
    if not raft.vote and not raft.leader and other >= own:
        yield TERMS, f"did not give its unused vote to {logs}", hints.UP_TO_DATE


def _has_misplaced_entries(message: Obj, log: list[Obj]) -> bool:
    """Check whether a message has entries of its sender's log that do not follow `prev_index`."""
    previous, entries = message.get("prev_index"), message.get("entries")
    if not isinstance(previous, int) or not isinstance(entries, (list, tuple)):
        return False
    expected = log[previous : previous + len(entries)]
    return [*entries] != expected and all(entry in log for entry in entries)


def _check_append(
    raft: RaftAdapter, before: State, leader: RaftAdapter, message: Obj
) -> Iterator[Finding]:
    shared, kept = (count_shared(raft.entries, log) for log in (leader.entries, before.log))
    if shared < count_shared(before.log, leader.entries):
        yield CONFLICTS, f"removed entry {shared + 1}, which its leader has too", hints.KEEP_ENTRIES
    elif max(shared, kept) < len(raft.entries):
        text = f"stored new entries, but its entry {shared + 1} is not the leader's"
        own, original = (
            [row["command"] for row in log[shared : shared + 1]]
            for log in (raft.entries, leader.entries)
        )
        if _has_misplaced_entries(message, leader.entries):
            yield LOG, text, hints.SEND_ENTRIES
        elif kept < shared:
            yield CONFLICTS, text, hints.TRUNCATE
        else:
            yield LOG, text, hints.COPY if kept == shared and own == original else hints.CONSISTENCY
    is_accepted = any(reply.get("success") for _, reply in raft.unsent)
    if is_accepted and isinstance(previous := message.get("prev_index"), int) and previous > shared:
        text = (
            f"accepted prev_index {previous}, but its log matches the leader's only up to {shared}"
        )
        yield LOG, text, hints.CONSISTENCY
    if raft.commit_index > max(before.commit_index, min(shared, leader.commit_index)):
        text = f"committed its entry {raft.commit_index}, which its leader has not committed"
        yield LOG, text, hints.FOLLOWER_COMMIT
    for _, reply in raft.unsent:
        if reply.get("success") and isinstance(index := reply.get("index"), int) and index > shared:
            text = f"confirmed index {index}, but its log matched the leader's only up to {shared}"
            yield (
                SUSPICION,
                text,
                hints.REPLY_INDEX if index > len(leader.entries) else hints.CONSISTENCY,
            )
