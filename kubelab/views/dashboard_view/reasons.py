"""A dashboard panel that lists the decisions that led to a node's or component's current state.

Each line shows the time and the narration of one event, and clicking it jumps to that event.

Upstream: `kubectl describe node` shows the reason for a condition, but not the events behind it.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import islice
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.outages import list_faults_until
from kubelab.sim.kernel import Event
from kubelab.views.architecture_view.stops import is_stop
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.diagram import draw_card, draw_heading, draw_paragraph
from kubelab.views.core.drawing.palette import get_actor, get_label
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture
from kubelab.views.core.frames.words import Table, Words
from kubelab.views.core.inspection.causes import format_elapsed
from kubelab.views.core.stepping.steppers import StoryStepper
from kubelab.views.core.view import Kind

MAX_EVENTS = 5


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    """Return a predicate for the faults that affect an item and the writes to its Node object."""
    name = options["name"]
    key = f"/registry/minions/{name}"

    def is_about(event: Event) -> bool:
        detail = event.detail
        if event.target == "faults":
            named = [*(detail.get("stopped") or ()), *(detail.get("started") or ())]
            return name in (each.partition("/")[2] for each in named) or name in named
        return bool(detail.get("change")) and detail.get("key") == key

    return is_about


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the most recent causes of the focused event, oldest first."""
    trace = cluster.trace
    way = (trace[number - 1] for number in reversed(trace.get_causal_chain(cursor.focus)))
    chain = list(islice((event for event in way if is_stop(event, "decision")), MAX_EVENTS))[::-1]
    # A missed heartbeat has no cause in the trace, so add the fault that explains it.
    test = make_stop_filter(cluster, "decision", options)
    faults = [cluster.event(number) for number in list_faults_until(cluster, cursor.event)]
    chain = [*[event for event in faults if test(event) and event not in chain][-1:], *chain]
    start = cluster.trace[0].ns if len(cluster.trace) else 0
    rows = [
        {
            "event": event.id,
            "clock": format_elapsed(event.ns - start),
            "actor": get_actor(event.target),
            "who": get_label(event.target),
            "text": cluster.tell(event),
        }
        for event in chain
    ]
    return {"name": options["name"], "rows": rows, "revision": None}


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw one row for each event. The last one is highlighted in its actor's color."""
    picture = Picture(height=HEIGHT, width=width)
    if not data["rows"]:
        hint = draw_heading(0, 16, "It has not changed since it started.", width)
        picture.put("none", 0, 0, width, 22, hint)
    lines, pitch = (2, HEIGHT / (MAX_EVENTS + 1)) if width >= STACK_BELOW else (5, 106)
    for index, row in enumerate(data["rows"]):
        is_last, h = row is data["rows"][-1], pitch - 7
        body = draw_card(0, 0, width, h, tone=row["actor"] if is_last else "", active=is_last)
        body += draw_heading(12, 20, row["clock"], 96)
        body += draw_paragraph(112, 20, row["text"], width - 124, max_lines=lines)[0]
        event = row["event"]
        fields = {"kind": "event", "name": str(event), "event": event, "label": row["text"]}
        picture.put(f"reason/{event}", 0, index * pitch, width, h, body, **fields)
    return picture


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and a table of the events."""
    rows = tuple((row["clock"], row["text"]) for row in data["rows"])
    last = f" {data['rows'][-1]['text']}" if rows else " It has not changed."
    tables = (Table(f"History of {data['name']}", ("time", "event"), rows),) if rows else ()
    return Words(alt=f"History of {data['name']}:{last}", tables=tables)


KIND = Kind(
    "reasons",
    lambda data: f"history of {data['name']}",
    build_frame,
    draw,
    describe_frame,
    make_stop_filter,
    stepper=StoryStepper,
    component=None,
)
