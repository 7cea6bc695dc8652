"""The record of what each plugin did with a query, which narration and views read.

Every event in which CoreDNS works on a query holds the whole trail so far, along with the server
blocks that the server had loaded. The trace stores JSON, so `read_trail` restores the types. A
plugin that only passed the query or the reply along has no step, because its block lists it.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import Any, Literal, NamedTuple


class Outcome(StrEnum):
    """What a plugin did. Each comment lists the step's values."""

    # On the query's way down.
    REWRITTEN = "rewritten"  # name, to
    FELL_THROUGH = "fell-through"  # name
    EXCEPTED = "excepted"  # name
    SKIPPED = "skipped"  # name, and word, which a hosts entry has in the place of its address
    SEARCHED = "searched"  # name, which autopath tries next
    LOOKED_UP = "looked-up"  # name and type of an alias's target, whose steps follow
    # `skipped` has the host and port of each server that could have come first, but is down.
    FORWARDED = "forwarded"  # name, upstream, port, protocol, policy, candidates, servers, skipped
    # Where the reply begins.
    ANSWERED = "answered"  # name, rcode, records, and perhaps upstream or missing_target
    CACHED = "cached"  # name, rcode, records, seconds_left, and plugin, which once answered
    FAILED = "failed"  # name, rcode, reason (a Failure), and perhaps error, as CoreDNS logs it
    # On the reply's way up.
    NO_RESPONSE = "no-response"  # upstream, error (timeout, refused, unreachable or malformed)
    RENAMED = "renamed"  # name, to
    NOT_RENAMED = "not-renamed"  # name (the records'), asked (the question's)
    STORED = "stored"  # seconds
    LIMITED = "limited"  # seconds, the new TTL of a reply that the cache does not store
    SHUFFLED = "shuffled"
    LOGGED = "logged"
    TRUNCATED = "truncated"  # limit, in bytes


class Failure(StrEnum):
    """Why a query has failed."""

    NO_BLOCK = "no-block"
    NO_NEXT_PLUGIN = "no-next-plugin"
    NOT_SYNCED = "not-synced"
    NOT_LISTED = "not-listed"
    NO_MATCH = "no-match"
    CONFIGURED = "configured"
    INVALID_NAME = "invalid-name"
    INVALID_RECORD = "invalid-record"
    NO_ZONE_FILE = "no-zone-file"
    NO_UPSTREAM = "no-upstream"
    TOO_MANY_QUERIES = "too-many-queries"
    TOO_DEEP = "too-deep"
    NO_TRANSFER = "no-transfer"


DOWN = tuple(Outcome)[: tuple(Outcome).index(Outcome.ANSWERED)]
REPLIES = (Outcome.ANSWERED, Outcome.CACHED, Outcome.FAILED)


class Line(NamedTuple):
    """A line of the Corefile. `file` is empty unless the line was imported from another file."""

    number: int
    text: str
    file: str = ""


class Directive(NamedTuple):
    """One use of a plugin. `is_default` says that kubeadm's Corefile has the same directive."""

    plugin: str
    line: Line
    settings: tuple[Line, ...] = ()
    is_default: bool = False
    is_simulated: bool = True


class Block(NamedTuple):
    """A server block, with its directives in the order in which CoreDNS runs them."""

    zones: tuple[str, ...]
    line: Line
    directives: tuple[Directive, ...]


class Step(NamedTuple):
    """What one plugin did. The server's own steps have neither a plugin nor a directive.

    `line` is the directive's first line, or else the setting or the entry that decided. `depth`
    counts the lookups of aliases' targets that enclose the step.
    """

    plugin: str
    outcome: Outcome
    depth: int
    block: Block | None
    directive: Directive | None
    line: Line | None
    values: Mapping[str, Any]

    @property
    def direction(self) -> Literal["down", "up"]:
        return "down" if self.outcome in DOWN else "up"


class Trail(NamedTuple):
    """The steps of one query, in the order in which they happened."""

    steps: tuple[Step, ...] = ()

    def find(self, *outcomes: Outcome, depth: int | None = None) -> Step | None:
        """Return the last step with one of the outcomes, optionally at one depth only."""
        steps = (one for one in reversed(self.steps) if depth in (None, one.depth))
        return next((one for one in steps if one.outcome in outcomes), None)

    @property
    def reply(self) -> Step | None:
        """The step that began the client's reply, or None if the query is still waiting."""
        step = self.find(*REPLIES, *DOWN, depth=0)
        return step if step is not None and step.outcome in REPLIES else None

    @property
    def deciding(self) -> Step | None:
        """The first step that changed the question, or else the one that replied."""
        changes = (one for one in self.steps if one.outcome is Outcome.REWRITTEN and not one.depth)
        return next(changes, self.reply)


def read_trail(detail: Mapping[str, Any]) -> Trail:
    """Return the trail in the detail of a CoreDNS event. Other events have one without steps."""
    blocks: dict[int, Block] = {}
    steps = []
    for outcome, depth, number, place, setting, values in detail.get("trail", ()):
        if number >= 0 and number not in blocks:
            blocks[number] = _read_block(*detail["blocks"][number])
        block = blocks.get(number)
        directive = block.directives[place] if block and place >= 0 else None
        line = Line(*setting) if setting else directive.line if directive else None
        plugin = directive.plugin if directive else ""
        if outcome == Outcome.ANSWERED and "name" not in values:
            values = {"name": detail["name"], **values}
        steps.append(Step(plugin, Outcome(outcome), depth, block, directive, line, values))
    return Trail(tuple(steps))


def _read_block(zones: Any, line: Any, rows: Any) -> Block:
    directives = (
        Directive(plugin, Line(*first), tuple(Line(*one) for one in settings), *flags)
        for plugin, first, settings, *flags in rows
    )
    return Block(tuple(zones), Line(*line), tuple(directives))
