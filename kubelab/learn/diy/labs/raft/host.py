"""Runs a student's Raft inside an etcd member.

`RaftAdapter` has the interface of the built-in Raft state machine, so the member drives it in the
usual way. It passes timers, messages and proposals to the student's class, and then copies that
object's role, term and log into the fields that the member and the views read. A linearizable read
goes through the log as an entry that changes nothing. Snapshots, membership changes and leadership
transfers are not part of the lab.

Upstream: go.etcd.io/raft/v3.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any, NamedTuple

from kubelab.control_plane.etcd.consensus import raft as builtin
from kubelab.control_plane.etcd.consensus import raftlog as kinds
from kubelab.control_plane.etcd.consensus.raft import CANDIDATE, FOLLOWER, LEADER
from kubelab.control_plane.etcd.consensus.raftlog import Message
from kubelab.control_plane.etcd.records import Failure
from kubelab.control_plane.etcd.server.entries import Entry
from kubelab.control_plane.etcd.server.member import Member
from kubelab.learn.diy.embedding import EmbeddingHost
from kubelab.learn.diy.hosting import Program
from kubelab.learn.diy.labs.raft import audit, hints
from kubelab.learn.diy.labs.raft.audit import CONFLICTS, ELECTION, LOG, TERMS
from kubelab.learn.diy.objects import unwrap_enum
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import Obj, freeze
from kubelab.sim.user_code.guard import get_host
from kubelab.sim.user_code.mistakes import Mistake

MESSAGE_TYPES = (kinds.VOTE, kinds.VOTE_RESULT, kinds.APPEND, kinds.APPEND_RESULT)
ATTRIBUTES = ("term", "role", "leader", "voted_for", "commit_index", "log")
MIN_TIMER_SECONDS, MAX_TIMER_SECONDS = 0.01, 3600
# A member that sends more than this, on top of an allowance per proposal, is in a message loop.
MAX_MESSAGES_PER_SECOND, MESSAGES_PER_ENTRY = 1000, 40
# How long a member waits to start again after the guard has discarded its object.
RETRY_SECONDS = 10
# How many of the messages that a member has received are kept.
MAX_RECEIVED = 40
UNSUPPORTED = Failure(12, "membership changes and leadership transfers need the built-in Raft")


@dataclass(frozen=True)
class Command:
    """A write that Raft replicates without looking inside. Equal writes are distinct commands."""

    leader: str
    number: int
    entry: Entry = field(compare=False)

    def __repr__(self) -> str:
        return f"<{self.entry.method} #{self.number} of {self.leader}>"


class Raft(Program):
    """The base class of one member's Raft, which takes the place of etcd's own.

    The attributes below are set before `start` is called, and you keep them up to date. Only
    `term`, `voted_for` and `log` are on disk and survive a restart.

    Attributes:
        name: This member's name.
        peers: The names of the other members.
        term: The latest term that this member has seen, initially 0.
        voted_for: The member that got this member's vote in `term`, or None.
        log: The entries, each a dict with a `term` and a `command`. Entry 1 is `log[0]`.
        role: `follower`, `candidate` or `leader`.
        leader: The name of the current leader, or None if it is unknown.
        commit_index: The number of entries that are committed, which etcd then applies.

    Example:
        >>> from kubelab import diy
        >>> c = Cluster(nodes=1, etcd=3)
        >>> c.replace("raft", diy.get_lab("raft").solution)
    """

    name: str
    peers: list[str]
    term: int
    voted_for: str | None
    log: list[dict[str, Any]]
    role: str
    leader: str | None
    commit_index: int

    def start(self) -> None:
        """Start or restart as a follower. Leave `term`, `voted_for` and `log` as they are."""
        raise NotImplementedError

    def on_timeout(self) -> None:
        """Handle the expiry of the timer."""
        raise NotImplementedError

    def on_message(self, sender: str, message: dict[str, Any]) -> None:
        """Handle a message from another member.

        Args:
            sender: The name of the member that sent it.
            message: The message, which is read-only.
        """
        raise NotImplementedError

    def propose(self, command: object) -> None:
        """Append a command to the log. This is called only while `role` is `leader`.

        Args:
            command: An opaque value that stands for a write or a read.
        """
        raise NotImplementedError

    def send(self, peer: str, message: dict[str, Any]) -> None:
        """Send a message, which may be delayed, duplicated or lost.

        Args:
            peer: One of `self.peers`.
            message: A dict with a `type` and a `term`, and any other fields. The type is
                `request_vote`, `vote_result`, `append_entries` or `append_result`.

        Raises:
            ValueError: The peer is unknown or the message is malformed.
        """
        if peer not in self.peers:
            raise ValueError(f"peer must be one of {self.peers}, got {peer!r}")
        if not isinstance(message, dict) or message.get("type") not in MESSAGE_TYPES:
            types = ", ".join(MESSAGE_TYPES)
            raise ValueError(f'message must be a dict whose "type" is one of {types}')
        if type(message.get("term")) is not int:
            raise ValueError(f'message must have an integer "term", got {message.get("term")!r}')
        fields = {
            name: tuple(map(parse_entry, value)) if name == "entries" else freeze(value)
            for name, value in message.items()
        }
        get_host().raft.unsent.append((peer, Obj(fields)))

    def set_timer(self, seconds: float) -> None:
        """Call `on_timeout` once after a delay. This replaces the previous timer.

        Args:
            seconds: The delay, from 0.01 to 3600.

        Raises:
            ValueError: The delay is out of range.
        """
        if not MIN_TIMER_SECONDS <= seconds <= MAX_TIMER_SECONDS:
            limits = f"{MIN_TIMER_SECONDS} and {MAX_TIMER_SECONDS}"
            raise ValueError(f"seconds must be between {limits}, got {seconds!r}")
        get_host().raft.set_timer(seconds)

    def random(self) -> float:
        """Return a random number from 0 up to 1, which is different on each member."""
        return float(get_host().chance.random())


def parse_entry(entry: Any) -> Obj:
    """Return a read-only copy of a log entry. Raises ValueError if it is malformed."""
    if type(entry) is Obj and "command" in entry:
        return entry
    if not (
        isinstance(entry, dict)
        and type(entry.get("term")) is int
        and isinstance(entry.get("command", ""), (Command, type(None)))
    ):
        raise ValueError(
            'a log entry must be a dict with an integer "term" and a "command" that was passed to '
            f"propose (or None), got {entry!r:.100}"
        )
    return Obj(term=entry["term"], command=entry["command"])


def get_integer(message: Obj, name: str) -> int:
    value = message.get(name)
    return value if isinstance(value, int) else 0


class Envelope(NamedTuple):
    """A student's message. `epoch` tells it from those of a class that has since been replaced."""

    epoch: int
    message: Obj
    # The length of the sender's log, which only the audit reads.
    log_length: int = 0


class RaftAdapter(builtin.Raft):
    """Presents a student's `Raft` as the built-in state machine."""

    # For the audit: how often the timer has been set, when the member last started an election or
    # heard from its leader, and its exchanges by term and follower.
    timers = 0
    waiting_since_ns: int | None = None
    exchanges: dict[tuple[int, str], audit.Exchange] | None = None

    def __init__(
        self, member: RaftMember, program: type, voters: Iterable[str], epoch: int
    ) -> None:
        self.member, self.guard, self.epoch = member, member.create_guard(program), epoch
        self.entries: list[Obj] = []
        self.unsent: list[tuple[str, Obj]] = []
        # The latest distinct messages, which a trial can deliver again.
        self.received: list[Message] = []
        self.proposals = self.commit_index = self.due_ns = 0
        # How many more messages the member may send, and when that allowance is renewed.
        self.budget = self.budget_ends_ns = 0
        super().__init__(member.name, voters)

    def refresh_members(self) -> None:
        super().refresh_members()
        # A single member has no shortcut either: it must elect itself and commit its own entries.
        self.alone = False

    def boot(self) -> None:
        """Create the student's object from the state on disk, and start it."""
        self.guard.instance = None
        self.role, self.leader, self.commit_index = FOLLOWER, "", 0
        self.set_timer(RETRY_SECONDS)
        try:
            self.member.call_guard(self.guard, "")
        except Mistake:
            return
        vars(self.guard.instance).update(
            name=self.name,
            peers=[name for name in self.voters if name != self.name],
            term=self.term,
            voted_for=self.vote or None,
            log=list(self.entries),
            role=FOLLOWER,
            leader=None,
            commit_index=0,
        )
        self.set_timer(MAX_TIMER_SECONDS)
        self._call("start")

    def set_timer(self, seconds: float) -> None:
        self.timers += 1
        self.timeout_ns = round(seconds * SECOND)
        self.due_ns = self.member.read_clock() + self.timeout_ns

    def get_exchange(self, peer: str) -> audit.Exchange:
        self.exchanges = self.exchanges or {}
        return self.exchanges.setdefault((self.term, peer), audit.Exchange())

    def next_timeout_ns(self) -> int:
        return self.due_ns

    def tick(self, now: int) -> None:
        if now >= self.due_ns:
            term, since = self.term, self.waiting_since_ns
            self.campaign(now, pre=False)
            if self.term > term and since is not None and now - since < 0.99 * SECOND:
                text = f"started an election after waiting only {(now - since) / SECOND:.2f} s"
                self.member.report([(TERMS, text, hints.TIMEOUT)])

    def campaign(self, now: int, *, pre: bool, transfer: bool = False) -> None:
        if self.guard.instance is None:
            self.boot()
        else:
            self.set_timer(MAX_TIMER_SECONDS)
            term = self.term
            self._call("on_timeout")
            if self.term > term:
                self.waiting_since_ns = now if self.role == CANDIDATE else None

    def step(self, message: Message, now: int) -> None:
        envelope = message.context
        if message.kind in (kinds.FORWARD, kinds.READ):
            if self.role == LEADER:
                self._step_leader(message, now)
        elif isinstance(envelope, Envelope) and envelope.epoch == self.epoch:
            if message not in self.received:
                self.received = [*self.received, message][-MAX_RECEIVED:]
            fields = dict(envelope.message)
            if "entries" in fields:
                fields["entries"] = list(fields["entries"])
            if message.kind in kinds.LEADER_MESSAGES:
                self.heard_ns = now
            elif message.kind == kinds.VOTE_RESULT and message.term == self.term:
                self.votes[message.sender] = not message.reject
            is_heartbeat = message.kind == kinds.HEARTBEAT
            if fields["type"] == kinds.APPEND_RESULT and message.term == self.term:
                self.get_exchange(message.sender).record_reply(
                    envelope.message, envelope.log_length
                )
            if fields["type"] == kinds.APPEND and message.term >= self.term:
                self.waiting_since_ns = now
            self._call(
                "on_message", message.sender, fields, is_heartbeat=is_heartbeat, cause=message
            )

    def propose(self, entry: Any) -> bool:
        if self.role != LEADER or not isinstance(entry, Entry):
            return False
        self.proposals += 1
        self._call("propose", Command(self.name, self.proposals, entry))
        return True

    def read(self, context: Any, reader: str) -> None:
        self.propose(Entry("read", context, "", 0))

    def _call(
        self, method: str, *args: object, is_heartbeat: bool = False, cause: Message | None = None
    ) -> None:
        """Call the student's object, and then act on everything that it did."""
        student, self.unsent = self.guard.instance, []
        if student is None:
            return
        before = audit.State.read(self)
        try:
            try:
                self.member.call_guard(self.guard, method, *args)
            finally:
                self._copy_state(student, method)
            sender = cause and self.member.world.components.get(cause.sender)
            if cause and isinstance(sender, RaftMember):
                self.member.report(
                    audit.check_message(self, before, sender.raft, cause.context.message)
                )
            self.member.report(audit.check_call(self, before, method))
            self._send_messages(method, is_heartbeat)
        except Mistake:
            if self.guard.instance is None:
                self.role, self.leader = FOLLOWER, ""
                self.set_timer(RETRY_SECONDS)

    def _copy_state(self, student: Any, method: str) -> None:
        """Validate the student's attributes, and copy them to where the member reads them."""
        if missing := [name for name in ATTRIBUTES if not hasattr(student, name)]:
            self.member.fail_method(self.guard, method, f"self.{missing[0]} must not be deleted")
        for attribute, is_valid, expected in (
            ("term", type(student.term) is int, "an integer"),
            (
                "role",
                student.role in (FOLLOWER, CANDIDATE, LEADER),
                "follower, candidate or leader",
            ),
            ("leader", student.leader in (None, *self.voters), "a member's name or None"),
            ("voted_for", student.voted_for in (None, *self.voters), "a member's name or None"),
            ("commit_index", type(student.commit_index) is int, "an integer"),
            ("log", isinstance(student.log, list), "a list"),
        ):
            if not is_valid:
                value = getattr(student, attribute)
                text = f"self.{attribute} must be {expected}, got {value!r:.100}"
                self.member.fail_method(self.guard, method, text)
        is_elected = student.role == LEADER and (self.role, self.term) != (LEADER, student.term)
        if student.role != CANDIDATE:
            self.votes = {}
        elif (self.role, self.term) != (CANDIDATE, student.term):
            self.votes = {self.name: True}
        previous_term, previous_vote = self.term, self.vote
        self.term, self.vote = student.term, student.voted_for or ""
        self.role = unwrap_enum(student.role)
        if (self.term, self.vote) != (previous_term, previous_vote):
            self.member.audit_vote(previous_term, previous_vote)
        other_leader = "" if student.leader == self.name else student.leader or ""
        self.leader = self.name if self.role == LEADER else other_leader
        if student.log != self.entries:
            try:
                self._copy_log(student.log)
            except ValueError as error:
                self.member.fail_method(self.guard, method, str(error))
        if is_elected:
            self.waiting_since_ns = None
            self.member.audit_election()
        if student.commit_index != self.commit_index:
            self.commit_index = student.commit_index
            self.member.audit_commit()
        self.commit = min(max(self.commit, self.commit_index), len(self.entries))

    def _copy_log(self, log: list[Any]) -> None:
        kept = len(self.entries)
        if log[:kept] != self.entries:
            pairs = enumerate(zip(log, self.entries, strict=False))
            kept = next((at for at, (new, old) in pairs if new != old), len(log))
        added = [parse_entry(entry) for entry in log[kept:]]
        if kept < len(self.entries):
            self.overwritten = (kept + 1, len(self.entries))
            self.member.audit_truncation(kept)
        # The student's log shares the read-only entries, so a fork does not have to copy them.
        log[kept:] = self.entries[kept:] = added
        self.member.audit_order(kept)
        self.budget += MESSAGES_PER_ENTRY * len(added)
        # The member discards the start of its own copy once it has been applied.
        first = max(kept, self.log.start)
        del self.log.entries[first - self.log.start :]
        for entry in self.entries[first:]:
            command = entry["command"]
            self.log.append(entry["term"], command and command.entry)

    def _send_messages(self, method: str, is_heartbeat: bool) -> None:
        outbox, now = self.unsent, self.member.now
        if now >= self.budget_ends_ns:
            self.budget, self.budget_ends_ns = MAX_MESSAGES_PER_SECOND, now + SECOND
        self.budget -= len(outbox)
        if outbox and self.budget < 0:
            text = (
                f"{self.name} sent more than {MAX_MESSAGES_PER_SECOND} messages in one second; "
                f"the last was {outbox[-1][1]['type']}. Check whether each reply causes another "
                "request, as it does when a rejected request is sent again unchanged"
            )
            self.member.fail_method(self.guard, method, text)
        for peer, message in outbox:
            kind, entries = unwrap_enum(message["type"]), message.get("entries", ())
            if kind == kinds.APPEND and not entries:
                kind = kinds.HEARTBEAT
            elif kind == kinds.APPEND_RESULT and is_heartbeat:
                kind = kinds.HEARTBEAT_RESULT
            # Apart from the envelope, these fields serve only the trace and the views.
            self.queue_message(
                kind,
                peer,
                term=message["term"],
                index=get_integer(message, "prev_index" if entries else "index"),
                log_term=get_integer(message, "prev_term" if entries else "last_term"),
                entries=entries,
                commit=get_integer(message, "commit_index"),
                reject=not message.get("granted", message.get("success", True)),
                context=Envelope(self.epoch, message, len(self.entries)),
            )


class RaftMember(EmbeddingHost, Member):
    """An etcd member that reaches consensus with a student's `Raft`.

    The audit checks Raft's safety properties. Unlike the member itself, it reads the state of the
    other members.
    """

    raft: RaftAdapter

    def use_raft(self, program: type, voters: Iterable[str], epoch: int) -> None:
        """Start again at term 0 with an empty log, keeping the data that is already applied."""
        self.terms_led: dict[int, None] = {}
        # The first vote that this member has cast in each term.
        self.votes_cast: dict[int, str] = {}
        # Each entry that this member has called committed, with the member's term at the time.
        self.committed: list[tuple[Obj, int]] = []
        self.raft = RaftAdapter(self, program, voters, epoch)

    def start_raft(self) -> None:
        super().start_raft()
        self.raft.boot()
        self.ready()

    def read_clock(self) -> int:
        return self._read_clock()

    def apply_write(self, entry: Entry) -> None:
        if entry.method == "read":
            self.note(method="range", client=entry.request[0])
            self._on_read_index(entry.request, self.raft.applied)
        else:
            super().apply_write(entry)

    def member_add(self, client: str, call_id: int, request: Any) -> None:
        self.answer(client, call_id, request, UNSUPPORTED)

    member_remove = member_promote = move_leader = member_add

    # The audit.

    def _list_members(self) -> list[RaftMember]:
        members = map(self.world.components.get, self.raft.voters)
        return [member for member in members if isinstance(member, RaftMember)]

    def report(self, findings: Iterable[audit.Finding]) -> None:
        for topic, text, hint in findings:
            self.record_finding(topic, f"{self.name} {text}.", "", "", "", hint)

    def audit_vote(self, previous_term: int, previous_vote: str) -> None:
        """Check that the term never decreases, and that the member votes only once in it."""
        term, vote = self.raft.term, self.raft.vote
        if term < previous_term:
            text = f"{self.name} went back from term {previous_term} to term {term}."
            self.record_finding(
                TERMS,
                text,
                "highest term seen",
                str(term),
                str(previous_term),
                hint=hints.KEEP_TERM,
            )
        if term == previous_term and not vote and previous_vote != self.name:
            self.record_finding(
                TERMS,
                f"{self.name} forgot its vote in term {term}, so it could vote a second time.",
                f"vote in term {term}",
                "not cast yet",
                f"already cast for {previous_vote}",
                hint=hints.ONE_VOTE,
            )
        if not vote or (first := self.votes_cast.setdefault(term, vote)) == vote:
            return
        # Switching to the member that has already won cannot affect the election.
        if not any(m.name == vote and term in m.terms_led for m in self._list_members()):
            self.record_finding(
                TERMS,
                f"{self.name} voted twice in term {term}, first for {first} and then for {vote}.",
                f"vote in term {term}",
                "not cast yet",
                f"already cast for {first}",
                hint=hints.ONE_VOTE,
            )

    def audit_election(self) -> None:
        """Check that a term has one leader, with a majority of votes and every committed entry."""
        term, entries = self.raft.term, self.raft.entries
        for other in self._list_members():
            if other is not self and term in other.terms_led:
                self.record_finding(
                    ELECTION,
                    f"Term {term} has two leaders, {other.name} and {self.name}.",
                    f"winner of term {term}",
                    self.name,
                    f"{other.name} has already won it",
                    hint=hints.MAJORITY,
                )
            for index, (entry, committed_in) in enumerate(other.committed, 1):
                if committed_in < term and entries[index - 1 : index] != [entry]:
                    self.record_finding(
                        LOG,
                        f"{self.name} became the leader without committed entry {index}.",
                        f"log of {self.name}",
                        "up to date",
                        f"{other.name} committed entry {index} in term {committed_in}",
                        hint=hints.UP_TO_DATE,
                    )
                    break
        self.terms_led[term] = None
        members = self._list_members()
        voters = [m.name for m in members if m is self or m.votes_cast.get(term) == self.name]
        if len(voters) < self.raft.quorum:
            self.record_finding(
                TERMS,
                f"{self.name} became the leader of term {term} with the votes of only "
                f"{len(voters)} of the {len(members)} members.",
                f"members whose voted_for is {self.name} in term {term}",
                "a majority",
                ", ".join(voters),
                hint=hints.MAJORITY,
            )

    def audit_order(self, kept: int) -> None:
        """Check that the terms in the log never decrease after its first `kept` entries."""
        start = max(kept, 1)
        terms = [entry["term"] for entry in self.raft.entries[start - 1 :]]
        for index, (earlier, later) in enumerate(pairwise(terms), start):
            if later < earlier:
                self.record_finding(
                    CONFLICTS,
                    f"The log of {self.name} has an entry from term {later} after one from term "
                    f"{earlier}.",
                    f"entry {index + 1}",
                    "belongs in the log",
                    f"no leader had it after entry {index}",
                    hint=hints.TRUNCATE,
                )

    def audit_truncation(self, kept: int) -> None:
        """Check that no committed entry is removed from this member's log."""
        entry = self.raft.entries[kept]
        for other in self._list_members():
            if kept < len(other.committed) and other.committed[kept][0] == entry:
                self.record_finding(
                    LOG,
                    f"{self.name} removed entry {kept + 1} from its log, but it is committed.",
                    f"entry {kept + 1}",
                    "conflicts with the leader's log",
                    f"{other.name} has committed that very entry",
                    hint=hints.KEEP_ENTRIES,
                )

    def audit_commit(self) -> None:
        """Check that the entries that this member calls committed can never be lost."""
        index, entries = self.raft.commit_index, self.raft.entries
        subject = f"entry {index}"
        hint = hints.MATCH_INDEX if self.raft.role == LEADER else hints.FOLLOWER_COMMIT
        if index > len(entries):
            text = f"{self.name} set its commit index beyond the end of its log."
            self.record_finding(
                LOG, text, subject, "committed", f"the log's length is {len(entries)}", hint=hint
            )
            return
        if index <= len(self.committed):
            return
        self.committed += [
            (entry, self.raft.term) for entry in entries[len(self.committed) : index]
        ]
        logs = {member.name: member.raft.entries for member in self._list_members()}
        lacking = [
            name for name, log in logs.items() if log[index - 1 : index] != [entries[index - 1]]
        ]
        if len(logs) - len(lacking) < self.raft.quorum:
            text = f"{self.name} committed entry {index} before a majority had stored it."
            self.record_finding(
                LOG, text, subject, "committed", f"missing on {', '.join(lacking)}", hint=hint
            )
            return
        ranks = {name: audit.rank_log(log) for name, log in logs.items()}
        for name in lacking:
            if sum(ranks[name] >= rank for rank in ranks.values()) >= self.raft.quorum:
                self.record_finding(
                    LOG,
                    f"{self.name} committed entry {index} from term {entries[index - 1]['term']} "
                    f"in term {self.raft.term}, but another member can still overwrite it.",
                    subject,
                    "committed, because a majority has stored it",
                    f"{name} lacks the entry and can win the next election, because its log "
                    f"ends in term {ranks[name][0]}",
                    hint=hints.OWN_TERM,
                )
