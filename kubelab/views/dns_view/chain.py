"""Turn a query's trail into rows: each plugin, its line in the Corefile, and what it did."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Literal, TypedDict

from kubelab.explain.traffic.dns.record import describe_record, name_upstream, strip_dot
from kubelab.explain.traffic.packets import shorten
from kubelab.network.dns.trail import (
    REPLIES,
    Block,
    Directive,
    Failure,
    Line,
    Outcome,
    Step,
    read_trail,
)
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.evidence import Fact, cite
from kubelab.views.core.frames.words import plural

# These plugins never see a query.
BYSTANDERS = ("health", "ready", "reload")
# These steps change neither the question nor the answer's records.
QUIET = (Outcome.SHUFFLED, Outcome.LOGGED)
# A plugin that could have answered is worth a row even if it has not, as far as there is room.
SOURCES = ("rewrite", "template", "hosts", "kubernetes", "file", "forward")
DOWN_TEXTS = {
    Outcome.REWRITTEN: "Asks instead for {to}",
    Outcome.FELL_THROUGH: "Has no answer, and falls through",
    Outcome.EXCEPTED: "Makes an exception",
    Outcome.SKIPPED: "Skips an invalid entry",
    Outcome.SEARCHED: "Tries {name}",
    Outcome.LOOKED_UP: "Looks up the target {name}",
    Outcome.FORWARDED: "Forwards it to {upstream}",
    Outcome.CACHED: "Finds it in the cache",
}
UP_TEXTS = {
    Outcome.NO_RESPONSE: "No response from {upstream}",
    Outcome.RENAMED: "Renames the record to {to}",
    Outcome.NOT_RENAMED: "Does not rename the record",
    Outcome.STORED: "Keeps it for {seconds} s",
    Outcome.LIMITED: "Limits the TTL to {seconds} s",
    Outcome.TRUNCATED: "Truncates it to {limit} bytes",
}
FAILURE_TEXTS = {
    Failure.NO_BLOCK: "No server block has this zone",
    Failure.NO_NEXT_PLUGIN: "No plugin is left",
    Failure.NOT_SYNCED: "Has not read the Services",
    Failure.NOT_LISTED: "Does not list it, and has no fallthrough",
    Failure.NO_MATCH: "Does not match, and has no fallthrough",
    Failure.CONFIGURED: "Matches",
    Failure.TOO_DEEP: "Too many aliases",
}

State = Literal["acted", "passed", "unreached"]


class Row(TypedDict):
    """One use of a plugin or, without lines, something that the server did itself."""

    plugin: str
    # The number and the text of the directive's first line, and of the setting that decided.
    lines: list[tuple[int, str]]
    depth: int
    state: State
    down: str
    up: str
    # Whether the query goes no further, whether that is a failure, and whether the row decided.
    replies: bool
    has_failed: bool
    is_deciding: bool
    # Whether a plugin that has changed nothing still deserves a row.
    is_notable: bool


class Chain(TypedDict):
    """The way of one query through a server's plugins."""

    name: str
    type: str
    # The number and the text of the line that opens the server block, if one has the name's zone.
    block: tuple[int, str] | None
    rows: list[Row]
    is_answered: bool
    # The plugins that have decided or replied, in a few words.
    summary: str
    fact: Fact


def read_chain(event: Event, deciding: Line | None) -> Chain | None:
    """Describe the trail in one of CoreDNS's events. `deciding` is the line to mark, if known."""
    trail = read_trail(event.detail)
    if not trail.steps:
        return None
    block = next((one.block for one in trail.steps if one.block and not one.depth), None)
    marked = next((one for one in trail.steps if deciding and one.line == deciding), trail.deciding)
    rows = list(_iter_rows(trail.steps, event, marked))
    if named := [row for row in rows if deciding and _format_line(deciding) == row["lines"][:1]]:
        # The line has decided by letting the query pass.
        for row in rows:
            row["is_deciding"] = row is named[0]
    main = (
        row["plugin"] for row in rows if row["lines"] and (row["is_deciding"] or row["replies"])
    )
    summary = " › ".join(dict.fromkeys(main)) or "No plugin answers"
    if cached := trail.find(Outcome.CACHED, depth=0):
        summary = f"cache hit, {cached.values['seconds_left']} s left"
    return Chain(
        summary=summary,
        name=event.detail["name"],
        type=event.detail["type"],
        block=_format_line(block.line)[0] if block else None,
        rows=rows,
        is_answered=trail.reply is not None,
        fact=cite(event, "trail"),
    )


def _iter_rows(steps: Sequence[Step], event: Event, marked: Step | None) -> Iterator[Row]:
    """Yield the rows for one name, with those for the target of an alias below their plugin."""
    depth = min(one.depth for one in steps)
    own = [one for one in steps if one.depth == depth and one.outcome not in QUIET]
    block: Block | None = next((one.block for one in own if one.block), None)
    directives = [
        one for one in (block.directives if block else ()) if one.plugin not in BYSTANDERS
    ]
    ending = [one for one in own if one.directive is None and one.outcome is Outcome.FAILED]
    acting = [at for at, one in enumerate(directives) if any(s.directive == one for s in own)]
    has_run_off = any(one.values["reason"] == Failure.NO_NEXT_PLUGIN for one in ending)
    reached = len(directives) if has_run_off else max(acting, default=-1)
    if truncations := [one for one in own if one.outcome is Outcome.TRUNCATED]:
        yield _build_row(None, truncations, depth, "acted", event, marked)
    if ending and not has_run_off:
        yield _build_row(None, ending, depth, "acted", event, marked)
    for at, directive in enumerate(directives):
        done = [one for one in own if one.directive == directive]
        if any(one.outcome is Outcome.SKIPPED for one in done):
            # A row has room for one setting, and the entry says more than `fallthrough`.
            done = [one for one in done if one.outcome is not Outcome.FELL_THROUGH]
        state: State = "acted" if done else "passed" if at < reached else "unreached"
        yield _build_row(directive, done, depth, state, event, marked)
        for step in done:
            if step.outcome is Outcome.LOOKED_UP and (children := _list_children(steps, step)):
                yield from _iter_rows(children, event, marked)
    if has_run_off:
        yield _build_row(None, ending, depth, "acted", event, marked)


def _list_children(steps: Sequence[Step], parent: Step) -> list[Step]:
    start = next(at for at, one in enumerate(steps) if one is parent) + 1
    end = next((at for at in range(start, len(steps)) if steps[at].depth <= parent.depth), None)
    return list(steps[start:end])


def _build_row(
    directive: Directive | None,
    steps: Sequence[Step],
    depth: int,
    state: State,
    event: Event,
    marked: Step | None,
) -> Row:
    reply = next((one for one in reversed(steps) if one.outcome in REPLIES), None)
    lines = _format_line(directive.line) if directive else []
    settings = (one.line for one in reversed(steps) if directive and one.line != directive.line)
    lines += _format_line(next(filter(None, settings), None))
    ups = [_format(UP_TEXTS, one) for one in steps if one.outcome in UP_TEXTS]
    is_unsimulated = directive is not None and not directive.is_simulated
    plugin = directive.plugin if directive else "CoreDNS"
    return Row(
        # In the lab on DNS, the learner's class answers in place of the kubernetes plugin.
        plugin=event.detail.get("stand_in", plugin) if plugin == "kubernetes" else plugin,
        lines=lines,
        depth=depth,
        state=state,
        down="Is not simulated" if is_unsimulated else _describe_query(steps, state, event),
        up=_describe_reply(reply, event) if reply else next(reversed(ups), ""),
        replies=reply is not None or any(one.outcome is Outcome.FORWARDED for one in steps),
        has_failed=reply is not None and reply.values["rcode"] != "NOERROR",
        is_deciding=any(one is marked for one in steps),
        is_notable=is_unsimulated or (directive is not None and directive.plugin in SOURCES),
    )


def _describe_query(steps: Sequence[Step], state: State, event: Event) -> str:
    if state != "acted":
        return "Passes it on" if state == "passed" else "Not reached"
    if downs := [one for one in steps if one.outcome in DOWN_TEXTS]:
        servers: int = downs[-1].values.get("servers", 1)
        return _format(DOWN_TEXTS, downs[-1]) + f", one of {servers}" * (servers > 1)
    step = steps[0]
    if step.outcome is Outcome.FAILED:
        return FAILURE_TEXTS.get(step.values["reason"], "Fails")
    if step.outcome is not Outcome.ANSWERED:
        return "Is not in the cache" if step.plugin == "cache" else ""
    service = (event.detail.get("source") or {}).get("service")
    if step.plugin == "kubernetes" and service and not step.depth:
        return f"Finds Service {shorten(service)}"
    return "Has no such name" if step.values["rcode"] == "NXDOMAIN" else "Has the name"


def _describe_reply(step: Step, event: Event) -> str:
    count, answers = step.values.get("records", 0), event.detail.get("answers", ())
    text = "No record" if step.values["rcode"] == "NOERROR" else str(step.values["rcode"])
    if count == 1 == len(answers):
        text = f"{answers[0].partition(' ')[0]} {describe_record(answers[0])}"
    elif count:
        text = plural(count, "record")
    if step.values.get("reason") == Failure.NO_UPSTREAM:
        return f"No response, so {text}"
    if step.outcome is Outcome.CACHED:
        return f"{text}, for another {step.values['seconds_left']} s"
    return f"{text}, but the target is missing" if step.values.get("missing_target") else text


def _format(texts: dict[Outcome, str], step: Step) -> str:
    values = {key: strip_dot(value) for key, value in step.values.items()}
    if "upstream" in values:
        values["upstream"] = name_upstream(step)
    return texts[step.outcome].format_map(values)


def _format_line(line: Line | None) -> list[tuple[int, str]]:
    if line is None:
        return []
    text = " ".join(line.text.split()).removesuffix(" {")
    return [(line.number, f"{text}  # in {line.file}" if line.file else text)]
