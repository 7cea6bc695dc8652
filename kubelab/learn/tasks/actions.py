"""List the work in a cluster's journal as actions, and repeat them.

Each action is a JSON list:

    ["step", EVENTS, TIME]    Let time pass.
    ["pause", SECONDS]        Let time pass for the terminal's jobs too. It can have a MODE.
    ["skip", …]               Skip heartbeats.
    ["probe", …]              Start a lookup or a request.
    ["cells", COUNT]          Cells had made this many changes so far. Only they can repeat those.
    ["files", JSON]           Store copies of the notebook's files, which a replay never reads.
    ["task files", JSON]      Store the files that have changed in a task's folder.
    ["replies", JSON]         What commands such as `check` reply during the next input.
    [KIND, TEXT]              Give an input to the journal's terminal.
    [KIND, TEXT, MODE]        The same, with the rules of one of the modes in `journal.py`.
    ["feed", TEXT, MODE, NS]  The same, but stop the line after this many nanoseconds.
    ["cut", COUNT]            Rewind into the last input, keeping this many of its messages.
"""

from __future__ import annotations

import json
from bisect import bisect_left
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import cast

from kubelab.api.objects import EMPTY
from kubelab.cluster.cluster import Cluster
from kubelab.sim.kernel import EPOCH_NS
from kubelab.sim.running import time_skip
from kubelab.sim.running.budget import Budget
from kubelab.sim.running.history import EventLimitReached, ExternalInput
from kubelab.tools.terminal.commands import STAND_INS
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.journal import CONTINUED, Entry, Journal, Mark
from kubelab.views.core.controls.pauses import PAUSE

Action = list[object]

REPLIES = "replies"
# What Step starts, without a command, in the DNS and traffic views.
PROBE_VERBS = ("resolve", "curl", "connect")
# Where the headers are among the arguments of `PodClients.curl`.
HEADERS_POSITION = 7
MAX_REPLAY_EVENTS = 500_000
# This many events of each pause do not count toward that limit.
FREE_PAUSE_EVENTS = 10_000


def is_pause(action: str) -> bool:
    """Check whether a stored action is a pause."""
    return action.startswith(f'["{PAUSE}",')


def is_short_watch(action: str) -> bool:
    """Check whether a stored action says when its watch ends. Only such a line ends in a number."""
    return action.startswith('["feed",') and action[-2].isdecimal()


def is_replies(action: str) -> bool:
    """Check whether a stored action holds the replies of a task's own commands."""
    return action.startswith(f'["{REPLIES}",')


def list_entries(journal: Journal) -> list[Entry]:
    """Return the inputs of all views and terminal widgets in order, without the undone ones."""
    journal.forget_rewound()
    return sorted([*journal.entries, *journal.observed], key=get_order)


def get_order(entry: Entry) -> tuple[int, ...]:
    """Return the key that sorts entries by time."""
    return entry.start.inputs, entry.start.ns, entry.start.events, entry.end.inputs


def list_cell_changes(journal: Journal) -> list[int]:
    """Return the indexes of the inputs from outside the journal that a `cells` action counts."""
    entries, inputs = list_entries(journal), journal.cluster.history.inputs
    starts = [0, *(entry.end.inputs for entry in entries)]
    ends = [*(entry.start.inputs for entry in entries), len(inputs)]
    others = (index for gap in map(range, starts, ends) for index in gap)
    return [n for n in others if _is_counted(inputs[n])]


def _is_counted(one: ExternalInput) -> bool:
    """Stored work finds its place among the cells by this count, so the rule cannot change."""
    if one.verb == "ask":
        request = one.args[1]
        return bool(request.method != "GET" or request.path.endswith(("/exec", "/attach")))
    if one.verb in ("call", "relay"):
        return one.args[2:3] != ("range",)
    return one.target != time_skip.NAME and one.verb != "close" and not _is_probe(one)


def has_cell_changes(journal: Journal, since: int) -> bool:
    """Check whether anything but the journal's inputs has changed the cluster after an event."""
    inputs = journal.cluster.history.inputs
    later = (n for n in list_cell_changes(journal) if inputs[n].position >= since)
    return any(journal.has_changes(n, n + 1) for n in later)


def list_actions(journal: Journal, start: Mark | None = None) -> list[Action]:
    """Return the actions that lead to the present.

    They begin at `start`, which is the end of a task's setup. Without it, cells did the setup.
    """
    changes = list_cell_changes(journal)
    count = bisect_left(changes, start.inputs) if start else 0
    actions: list[Action] = []
    previous = start or journal.start
    for entry in [*list_entries(journal), None]:
        mark, first = entry.start if entry else journal.mark(), previous.inputs
        if entry and entry.kind == CONTINUED:
            previous = previous._replace(inputs=entry.end.inputs)
            continue
        has_moved = (mark.ns, mark.events) != (previous.ns, previous.events)
        if (total := bisect_left(changes, mark.inputs)) > count:
            actions.append(["cells", total])
            count, first, has_moved = total, max(first, changes[total - 1]), True
        actions += _iter_view_inputs(journal.cluster.history.inputs[first : mark.inputs])
        if has_moved:
            actions.append(["step", mark.events, mark.ns - EPOCH_NS])
        if entry:
            if entry.replies:
                actions.append([REPLIES, json.dumps(entry.replies, ensure_ascii=False)])
            actions.append(_format_input(entry))
            if entry.is_cut:
                actions.append(["cut", len(entry.sent)])
            previous = entry.end
    return actions


def _format_input(entry: Entry) -> Action:
    if entry.watch_ns is not None:
        return [entry.kind, entry.text, entry.mode, entry.watch_ns]
    return [entry.kind, entry.text, *([entry.mode] if entry.mode else [])]


def _iter_view_inputs(inputs: Iterable[ExternalInput]) -> Iterator[Action]:
    for one in inputs:
        if one.target == time_skip.NAME and one.verb in ("lapse", "skip_heartbeats"):
            yield ["step", one.position, one.now - EPOCH_NS]
            yield ["skip", one.verb, *one.args]
        elif _is_probe(one):
            yield ["step", one.position, one.now - EPOCH_NS]
            arguments = [None if value is EMPTY else value for value in one.args]
            yield ["probe", one.target.removeprefix("tools/"), one.verb, *arguments]


def _is_probe(one: ExternalInput) -> bool:
    # The terminal's curl has further arguments after its headers, and is repeated as a command.
    has_headers = one.verb == "curl" and len(one.args) == HEADERS_POSITION + 1
    values = one.args[:-1] if has_headers else one.args
    return (
        one.target.startswith("tools/")
        and one.verb in PROBE_VERBS
        and all(value is EMPTY or isinstance(value, str | int) for value in values)
    )


def repeat_actions(journal: Journal, actions: Iterable[str]) -> None:
    """Repeat recorded actions. Raises ValueError if they are damaged or take too long."""
    history = journal.cluster.history
    history.end = len(journal.cluster.trace) + MAX_REPLAY_EVENTS
    try:
        with _refuse_stand_ins(journal):
            for action in actions:
                size = len(journal.cluster.trace)
                _repeat_action(journal, json.loads(action))
                if is_pause(action):
                    history.end += min(len(journal.cluster.trace) - size, FREE_PAUSE_EVENTS)
    except EventLimitReached:
        raise ValueError(f"a replay is limited to {MAX_REPLAY_EVENTS:,} events") from None
    except (TypeError, LookupError, json.JSONDecodeError, RecursionError):
        raise ValueError("the recorded actions are damaged") from None
    finally:
        history.end = float("inf")


@contextmanager
def _refuse_stand_ins(journal: Journal) -> Iterator[None]:
    """Keep a replay from building an image, which can run Python."""
    session = journal.get_session()
    commands = session.commands if isinstance(session, TerminalSession) else {}
    commands.update(dict.fromkeys(STAND_INS, lambda *_: ("kubelab: this is not replayed", 127)))
    try:
        yield
    finally:
        for name in STAND_INS:
            del commands[name]


def _repeat_action(journal: Journal, action: object) -> None:
    cluster = journal.cluster
    match action:
        case ["step", int(events), int(time)]:
            step_to(cluster, events, time)
        case ["skip", "lapse" | "skip_heartbeats" as verb, *times]:
            cluster.history.inject(time_skip.NAME, verb, *(int(str(t)) for t in times))
        case ["probe", str(node), str(verb), *values] if verb in PROBE_VERBS:
            arguments = [EMPTY if value is None else value for value in values]
            # A cell's request has drawn a token, which must not match a later call's response.
            if isinstance(arguments[1], int) and arguments[1] > 0:
                arguments[1] = cluster.new_token()
            if verb == "curl" and len(values) > HEADERS_POSITION:
                pairs = cast("list[list[str]]", values[HEADERS_POSITION])
                arguments[HEADERS_POSITION] = tuple((str(name), str(text)) for name, text in pairs)
            cluster.history.inject(f"tools/{node}", verb, *arguments)
        case ["cells", int()]:
            pass
        case [str(kind), str() | None as text]:
            journal.perform(kind, text)
        case [str(kind), str() | None as text, str(mode)]:
            journal.perform(kind, text, mode)
        case ["feed", str(text), str(mode), int(ns)] if ns >= 0:
            history = journal.current_cluster.history
            with history.limit_waits(Budget(history.world.now, ends_ns=history.world.now + ns)):
                journal.perform("feed", text, mode)
        case ["cut", int(count)]:
            # In another release, the command may send fewer messages.
            if kept := list_entries(journal)[-1].sent[:count]:
                cluster.rewind(min(kept[-1].position + 1, len(cluster.trace)))
                journal.forget_rewound()
        case _:
            raise TypeError(action)


def step_to(cluster: Cluster, events: int, time: int) -> None:
    """Repeat the steps of a view, up to a time.

    The number of events differs between releases. It only decides where to stop among the events
    that are due at exactly that time.
    """
    world, end = cluster.world, EPOCH_NS + time
    while (due := world.next_time()) is not None and due <= end:
        if due == end and len(cluster.trace) >= events:
            break
        cluster.step(1)
    world.now = max(world.now, end)
