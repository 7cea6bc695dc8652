"""Collect the causes and effects of an event.

The focus is the selected event, or else the event of the current step. Other decisions in
between are only counted. The steps can be filtered by object, actor and verb.

Upstream: the audit log, Events and the components' logs each contain part of this information.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable
from itertools import pairwise
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import changes_keys
from kubelab.explain.index import index_of
from kubelab.sim.kernel import Event
from kubelab.views.architecture_view.stops import is_stop as cluster_stop
from kubelab.views.comparing import sweeps
from kubelab.views.core.arguments import Misuse, require_cluster, require_string
from kubelab.views.core.controls.control import Control
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import cite, cite_fields
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.causes import (
    EFFECT_SEARCH_WINDOW,
    format_elapsed,
    summarize_event,
)
from kubelab.views.core.stepping.steppers import AxisStepper
from kubelab.views.core.view import Kind, View
from kubelab.views.timeline_view import score

# The maximum numbers of causes and effects to collect.
MAX_CAUSES, MAX_EFFECTS = 100, 30
UNLINKED_EFFECTS = (
    "This can have effects that are not drawn: the trace links a timeout only to its timer."
)
ACTORS = (
    "apiserver",
    "etcd",
    "controller-manager",
    "scheduler",
    "kubelet",
    "runtime",
    "kube-proxy",
    "coredns",
    "faults",
)


def timeline(
    cluster: ClusterLike,
    about: str | None = None,
    *,
    actor: str | None = None,
    verb: str | None = None,
    by: str = "decision",
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show the causes and effects of one event, with a row for each component.

    Args:
        cluster: The cluster, or a standalone `EtcdCluster`.
        about: Show only events about the object with this name.
        actor: Show only events of this component.
        verb: Show only events with this verb.
        by: The size of a step: `message`, `decision` or `outcome`, or `sweep` to compare
            alternatives.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.timeline(c, actor="scheduler").back()
    """
    parts = [*require_cluster(cluster).world.components, "faults"]
    if actor and not any(part.startswith(require_string(actor, "an actor")) for part in parts):
        raise Misuse(f"unknown actor {actor!r}; expected one of {', '.join(ACTORS)}")
    return View(
        cluster,
        KIND,
        {"about": about and require_string(about, "an object"), "actor": actor, "verb": verb},
        by=by,
        play=play,
        projector=projector,
    )


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    """Return the predicate for stops, which applies the filters."""
    about, actor, verb = options.get("about"), options.get("actor"), options.get("verb")
    name = about.rpartition("/")[2] if about else ""

    def is_stop(event: Event) -> bool:
        if actor and not event.target.startswith(actor):
            return False
        if verb and event.verb != verb:
            return False
        if name and not _is_about(event, name):
            return False
        return cluster_stop(event, by)

    return is_stop


def _is_about(event: Event, name: str) -> bool:
    detail = event.detail
    values = [str(detail.get(field, "")) for field in ("key", "name", "pod", "about")]
    return any(name == text.rpartition("/")[2] for text in values)


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the causes and effects of the focused event, and counts of the other decisions."""
    trace = cluster.trace
    focus = _get_focused_event(cluster, cursor)
    before = trace.get_causal_chain(focus)
    after = _find_effects(trace, focus, cursor.event) if focus else {}
    # When truncating a long chain, keep its first event, which is the root cause.
    earlier = max(len(before) - MAX_CAUSES, 0)
    causes = [*before[:1], *before[earlier + 1 :]]
    chain = [*causes, *after]
    test = make_stop_filter(cluster, "decision", options)
    related = set(chain)
    decisions = index_of(cluster, "decisions", _index_decision).list_until("all", cursor.event)
    only = any(options.get(name) for name in ("about", "actor", "verb"))
    first = min(related, default=focus)
    others = [
        number
        for number in decisions[-EFFECT_SEARCH_WINDOW:]
        if number > first and number not in related and (not only or test(trace[number - 1]))
    ]
    start = trace[0].ns if len(trace) else 0
    sentence = ""
    if focus and focus == cursor.focus and trace[focus - 1].target == "faults" and not after:
        sentence = f"{cluster.tell(trace[focus - 1])} {UNLINKED_EFFECTS}"
    shown = sorted(related)
    marks = [_describe_mark(trace[number - 1], start, focus) for number in shown]
    arcs = [
        *([cause, effect] for cause, effect in pairwise(causes[1:] if earlier else causes)),
        *([cause, effect] for effect, cause in after.items()),
    ]
    return {
        "revision": cluster.at(event=cursor.event).revision,
        "focus": focus,
        "about": options.get("about") or "",
        "only": [str(value) for value in options.values() if value],
        "since": get_desk(cluster).since,
        "marks": marks,
        "others": _count_between(shown, others),
        "arcs": arcs,
        "indirect": [arc for arc in arcs if _is_indirect(trace, *arc)],
        "earlier": earlier,
        "causes": list(before),
        "other_events": others,
        "followed": list(after),
        **({"sentence": sentence} if sentence else {}),
        "sentences": [
            {
                "event": number,
                "clock": format_elapsed(trace[number - 1].ns - start),
                "text": cluster.tell(trace[number - 1]),
            }
            for number in before[-8:]
        ],
    }


def _find_effects(trace: Any, focus: int, until: int) -> dict[int, int]:
    """Map each effect of an event that gets a mark to the preceding mark in its chain.

    The marks are the first decisions that the event caused, and the components that relayed the
    messages between them.
    """
    # The route to each event: the preceding decision, and then one event for each row on the way.
    routes: dict[int, tuple[Event, ...]] = {focus: (trace[focus - 1],)}
    effects: dict[int, int] = {}
    decisions = 0
    write: tuple[Event, ...] = ()
    for index in range(focus, min(until, focus + EFFECT_SEARCH_WINDOW)):
        event = trace[index]
        if event.cause not in routes:
            continue
        route = routes[event.id] = _extend_route(routes[event.cause], event)
        if not write and changes_keys(event.detail) and event.target.startswith("etcd"):
            write = route
        if _index_decision(event):
            steps = route if route[-1] is event else (*route, event)
            effects |= {effect.id: cause.id for cause, effect in pairwise(steps)}
            routes[event.id] = (event,)
            decisions += 1
            if decisions >= MAX_EFFECTS:
                break
    # A write is an effect even if no component acts on it.
    return effects or {effect.id: cause.id for cause, effect in pairwise(write)}


def _extend_route(route: tuple[Event, ...], event: Event) -> tuple[Event, ...]:
    """Add an event to a route, omitting round trips such as the API server's call to etcd."""
    row, rows = _get_row(event.target), [_get_row(step.target) for step in route]
    if rows == [row]:
        return route
    end = rows.index(row, 1) if row in rows[1:] else len(route)
    if end < len(route) and route[end].verb == "request" != event.verb:
        # The request says what the API server was asked to do, and its later steps do not.
        return route[: end + 1]
    return (*route[:end], event)


def _is_indirect(trace: Any, cause: int, effect: int) -> bool:
    """Check whether a cause affected another row without sending it a message.

    For example, a controller that starts later finds an object that etcd stored earlier.
    """
    event = trace[effect - 1]
    source, destination = _get_row(trace[cause - 1].target), _get_row(event.target)
    if source == destination:
        return False
    while event.id > cause:
        if (_get_row(event.actor), _get_row(event.target)) == (source, destination):
            return False
        event = trace[event.cause - 1]
    return True


def _get_row(component: str) -> str:
    return get_actor("you" if component == "faults" else component)


def _index_decision(event: Event) -> str:
    """Index all decisions under one key, so that finding them does not scan hours of heartbeats."""
    return "all" if cluster_stop(event, "decision") else ""


def _count_between(shown: list[int], others: list[int]) -> dict[int, int]:
    """Count the other events between each mark and the next, keyed by the mark's event."""
    out: dict[int, int] = {}
    for number in others:
        at = bisect_right(shown, number)
        if at:
            out[shown[at - 1]] = out.get(shown[at - 1], 0) + 1
    return out


def _get_focused_event(cluster: ClusterLike, cursor: Cursor) -> int:
    """Return the selected event, or else the event of the current step."""
    selected = get_desk(cluster).selection
    if selected is not None and selected[0] == "event" and int(selected[1]) <= cursor.event:
        return int(selected[1])
    return cursor.focus


def _describe_mark(event: Event, start: int, focus: int) -> dict[str, Any]:
    who, words = summarize_event(event)
    return {
        "event": event.id,
        "ns": event.ns - start,
        "actor": _get_row(event.target),
        "who": who,
        "verb": words,
        "here": event.id == focus,
        "is_decision": bool(_index_decision(event)),
        "time": cite(event, "ns"),
        "facts": cite_fields(event, "act"),
        **({"in_kernel": True} if event.target.startswith("kernel/") else {}),
    }


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and the tables."""
    marks = data["marks"]
    effects = sum(mark["event"] > data["focus"] for mark in marks)
    causes = len(marks) - effects - 1 + data["earlier"]
    alt = f"{plural(causes, 'cause')} and {plural(effects, 'effect')} of one event" if marks else ""
    others = sum(data["others"].values())
    alt += f", {plural(others, 'other event')} in between." if others else "." if marks else ""
    rows = tuple(
        (str(mark["event"]), format_elapsed(mark["ns"]), mark["who"], mark["verb"])
        for mark in marks
    )
    chain = tuple((row["clock"], row["text"]) for row in data["sentences"])
    tables = (
        Table("Causes and effects", ("event", "time", "actor", "action"), rows),
        Table("Most recent causes", ("time", "event"), chain),
    )
    hint = score.explain_empty(data) if not marks else ""
    return Words(
        alt=alt or hint,
        sentence=data.get("sentence", hint),
        tables=tuple(table for table in tables if table.rows),
        tells_age=True,
    )


def format_title(data: dict[str, Any]) -> str:
    return f"timeline · {data['about'] or 'all decisions'}"


def list_inputs(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the filters for object, actor and verb."""
    options = view.options
    return [
        Control("about", "Object", "text", options["about"]),
        Control("actor", "Actor", "choice", options["actor"] or "all", options=["all", *ACTORS]),
        Control("verb", "Verb", "text", options["verb"]),
    ]


def handle_input(view: View, name: str, value: str) -> View:
    """Apply a filter."""
    if name not in ("about", "actor", "verb"):
        raise Misuse(f"the timeline has no input {name!r}")
    return view.change(**{name: None if value in ("", "all") else value.strip()})


def get_events_between(view: View, x1: float, x2: float) -> tuple[int, int]:
    """Return the event just before the first mark between two x positions, and the last such
    mark.
    """
    left, right = sorted((x1, x2))
    marks = [piece for piece in view.picture().pieces if piece.kind == "event"]
    inside = [piece.event or 0 for piece in marks if left <= piece.x <= right]
    if not inside:
        raise Misuse("there are no events between the ends of that line")
    return min(inside) - 1, max(inside)


KIND = Kind(
    "timeline",
    format_title,
    build_frame,
    score.draw,
    describe_frame,
    make_stop_filter,
    controls=list_inputs,
    use=handle_input,
    sweep=sweeps.DELAY,
    span=get_events_between,
    stepper=AxisStepper,
    component=None,
)
