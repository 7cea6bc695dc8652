"""Draw the causes and effects of an event as marks, with one row for each actor.

Each mark has its own column, in chronological order, and long idle periods are collapsed. If the
chain is too long for the width, only its first event and the events near the focus are drawn.
"""

from __future__ import annotations

import re
from itertools import pairwise
from typing import Any

from kubelab.sim.kernel import SECOND
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import Point, draw_label, get_deep_shade
from kubelab.views.core.drawing.evidence import compute, constant, count_events
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    LINES,
    STACK_BELOW,
    Picture,
    draw_path,
    draw_rect,
)
from kubelab.views.core.drawing.shapes import draw_disc
from kubelab.views.core.frames.words import plural

Row = dict[str, Any]

NAMES = {
    "you": "You",
    "api": "API server",
    "etcd": "etcd",
    "controllers": "Controllers",
    "scheduler": "Scheduler",
    "kubelet": "Kubelets",
    "proxy": "kube-proxy",
    "dns": "DNS",
}
# The width of the row names, the bottom edge of the rows, and the maximum height of a row.
LEFT, BOTTOM, MAX_ROW_HEIGHT = 116.0, HEIGHT - 46, 58.0
# The minimum and maximum distance between marks, and the width of a collapsed period.
MIN_SPACING, MAX_SPACING, GAP = 12.5, 110.0, 54.0
QUIET_NS = 2_000_000_000
# The template hash in the name of a ReplicaSet or of its pod, up to its last five characters.
TEMPLATE_HASH = re.compile(r"-(?:[bcdf4-9]{8,10}-(?=\w{5}\b)|[bcdf4-9]{3,5}(?=[bcdf4-9]{5}\b))")


def draw(data: Row, width: float) -> Picture:
    if not data["marks"]:
        return diagram.draw_empty_picture(explain_empty(data), width)
    picture, room = Picture(HEIGHT, width=width), width - LEFT - 16
    for most in range(int(room / MIN_SPACING), 2, -1):
        marks = _choose_marks(data, most)
        gaps = [pair for pair in pairwise(marks) if _is_gap(data, *pair)]
        if len(gaps) * GAP + MIN_SPACING * len(marks) <= room:
            break
    lanes = [lane for lane in NAMES if any(mark["actor"] == lane for mark in marks)]
    h = min(BOTTOM / len(lanes), MAX_ROW_HEIGHT)
    step, x = min((room - len(gaps) * GAP) / len(marks), MAX_SPACING), LEFT
    places: dict[int, Point] = {}
    for mark in marks:
        x += GAP * any(mark is after for _, after in gaps)
        places[mark["event"]] = x, h * lanes.index(mark["actor"]) + h / 2 + 6
        x += step
    for number, lane in enumerate(lanes):
        own = [mark for mark in marks if mark["actor"] == lane]
        _draw_lane(picture, own, places, h * number, h - 4)
    for before, after in gaps:
        _draw_gap(picture, data, before, after, places[after["event"]][0] - (GAP + step) / 2)
    for arc in data["arcs"]:
        if arc[0] in places and arc[1] in places:
            (x1, y1), (x2, y2) = places[arc[0]], places[arc[1]]
            bend, dash = max(x2 - step / 2, x1), "3 4" if arc in data["indirect"] else ""
            path = diagram.build_route_path([(x1, y1), (bend, y1), (bend, y2), (x2, y2)])
            line = draw_path(path, stroke="line", dash=dash)
            picture.add(f"arc/{arc[1]}", 0, 0, line, layer=LINES)
    _draw_notes(picture, data, places)
    return picture


def explain_empty(data: Row) -> str:
    """Explain why the timeline is empty, and what to do next."""
    if data["only"]:
        return f"No events match {', '.join(data['only'])}. Clear the filters to see all events."
    return "There are no decisions yet. Apply a manifest, then press Step."


def _choose_marks(data: Row, most: int) -> list[Row]:
    """Choose up to `most` marks: the first cause, the latest causes and the first effects."""
    before = [mark for mark in data["marks"] if mark["event"] <= data["focus"]]
    after = data["marks"][len(before) :][: max(most // 3, most - len(before))]
    return [*before[:1], *before[1:][-max(most - len(after) - 1, 1) :], *after]


def _list_omitted_causes(data: Row, before: Row, after: Row) -> list[int]:
    return [cause for cause in data["causes"] if before["event"] < cause < after["event"]]


def _is_gap(data: Row, before: Row, after: Row) -> bool:
    is_first = before is data["marks"][0]
    has_omission = is_first and bool(_list_omitted_causes(data, before, after))
    return has_omission or after["ns"] - before["ns"] > QUIET_NS


def _draw_lane(
    picture: Picture, marks: list[Row], places: dict[int, Point], y: float, h: float
) -> None:
    """Draw an actor's row with its marks. A mark is labeled if there is room."""
    lane, width = marks[0]["actor"], picture.width
    tone = lane if any(mark["here"] for mark in marks) else ""
    # Packets share the kubelets' row, but no kubelet forwards them.
    name = "Nodes" if any(mark.get("in_kernel") for mark in marks) else NAMES[lane]
    body = diagram.draw_card(0, 0, width, h, tone=tone, active=bool(tone))
    body += draw_label(
        12, h / 2 + 5, name, LEFT - 20, bold=True, fill=get_deep_shade(tone or "ink")
    )
    picture.put(f"lane/{lane}", 0, y, width, h, body, layer=GROUND)
    taken: list[Point] = []
    # Later decisions are labeled first, so that an earlier label can still end at its mark.
    decisions = [mark for mark in reversed(marks) if mark["is_decision"]]
    others = [mark for mark in marks if not mark["is_decision"]]
    for mark in sorted([*decisions, *others], key=lambda mark: not mark["here"]):
        event, is_focus = mark["event"], mark["here"]
        x, y = places[event]
        body = draw_rect(-8, -8, 16, 16, radius=8, fill="paper", stroke="ink", width=2) * is_focus
        named: Row = {
            "kind": "event",
            "name": str(event),
            "label": f"{mark['who']}: {mark['verb']}",
        }
        body += draw_disc(0, 0, lane)
        picture.add(f"mark/{event}", x, y, body, actor=lane, event=event, state="ready", **named)
        words = TEMPLATE_HASH.sub("…", mark["verb"])
        w = min(measure_text(words, 12, is_focus), width - LEFT)
        sides = [min(x - 5, width - w - 6)]
        if mark["is_decision"]:
            sides.append(max(x + 5 - w, LEFT - 12))
        free = [
            at for at in sides if all(at > end + 8 or at + w + 8 < start for start, end in taken)
        ]
        for left in free[:1]:
            taken.append((left, left + w))
            ink = get_deep_shade(lane) if is_focus or mark["is_decision"] else "muted"
            body = draw_rect(-2, 0, w + 4, 14, fill=diagram.get_tint(tone))
            body += draw_label(0, 11, words, w, size=12, bold=is_focus, fill=ink)
            picture.put(f"said/{event}", left, y - 22, w, 14, body, facts=tuple(mark["facts"]))


def _draw_gap(picture: Picture, data: Row, before: Row, after: Row, x: float) -> None:
    """Draw a collapsed period, labeled with its duration and the number of omitted causes."""
    omitted, ns = _list_omitted_causes(data, before, after), after["ns"] - before["ns"]
    unit, name = (1, "s") if ns < 120 * SECOND else (60, "min")
    time = compute("difference", after["time"], before["time"])
    length = compute("whole quotient", time, constant(unit * SECOND))
    lines = [f"{length['value']} {name}"] * (ns > QUIET_NS) + [f"{len(omitted)} more"] * bool(
        omitted
    )
    y = max(piece.y + piece.h for piece in picture.pieces if piece.layer == GROUND)
    band = draw_rect(-6, -1, 12, y + 2, fill="paper", radius=0)
    picture.add(f"folded/{after['event']}", x, 0, band, layer=GROUND)
    body = "".join(
        draw_label(GAP / 2, 11 + 14 * number, line, GAP + 10, size=12, anchor="middle")
        for number, line in enumerate(lines)
    )
    facts = (length, count_events(omitted))
    picture.put(f"gap/{after['event']}", x - GAP / 2, y + 3, GAP, 28, body, facts=facts)


def _draw_notes(picture: Picture, data: Row, places: dict[int, Point]) -> None:
    """Outline the events that the views compare, and say what the picture leaves out."""
    inside = [x for event, (x, _) in places.items() if event > (data["since"] or 0)]
    if data["since"] is not None and inside:
        body = draw_rect(0, 0, max(inside) - min(inside) + 20, BOTTOM, stroke="ink", dash="6 4")
        picture.add("stretch", min(inside) - 10, 0, body, layer=LINES)
    notes = []
    if others := data["other_events"]:
        notes.append(f"Not shown: {plural(len(others), 'other decision')}.")
    if any(cause in places and effect in places for cause, effect in data["indirect"]):
        notes.append("A dashed line is an effect without a message.")
    body, _ = diagram.draw_paragraph(12, 13, " ".join(notes), picture.width - 12, fill="muted")
    h = 18 if picture.width >= STACK_BELOW else 52
    picture.put("notes", 0, HEIGHT - 18, picture.width, h, body, facts=(count_events(others),))
