"""Draw the API server, and below it a row for each controller and object.

A row has three columns: who it is, the comparison, and the action. The arrows of a lit row run
through the margin at the left, so that they cross no other row.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.sim.interface.plurals import format_count
from kubelab.views.controllers_view.description import describe_row, format_current
from kubelab.views.controllers_view.frame import (
    MAX_ROWS,
    Frame,
    Message,
)
from kubelab.views.controllers_view.rows import Comparison, Row
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_label, draw_paragraph
from kubelab.views.core.drawing.evidence import constant, count_rest
from kubelab.views.core.drawing.fonts import clip_text, measure_text
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture, draw_text

API_HEIGHT, MARGIN, NOTE_GAP = 28, 40, 8
# Where the watch event and the request run through the margin.
WATCH_X, REQUEST_X = 10, 24
# The color of each state's words.
INKS = {
    "idle": "muted",
    "gap": "deep-amber",
    "waiting": "deep-amber",
    "acting": "deep-controllers",
    "failed": "deep-alarm",
    "stopped": "deep-alarm",
}
# The pieces that have no part in a broken link, and give way to it.
ROOM = "loop/.*|manager"


class Box(NamedTuple):
    """A column of a row. `y` is the top of its two lines of text."""

    x: float
    y: float
    room: float


class Layout(NamedTuple):
    """The top of the first row, the distance between rows, their size, and their columns."""

    top: float
    pitch: float
    width: float
    height: float
    name: Box
    comparison: Box
    action: Box


def _choose_layout(picture_width: float, capacity: int) -> Layout:
    width = picture_width - MARGIN
    if picture_width < STACK_BELOW:
        name, comparison, action = (Box(12, y, width - 24) for y in (2, 44, 80))
        return Layout(72, 130, width, 124, name, comparison, action)
    pitch, height = (63, 56) if capacity < MAX_ROWS else (51, 46)
    y, middle, right = (height - 46) / 2, width * 0.33, width * 0.705
    name, comparison = Box(12, y, middle - 24), Box(middle, y, right - middle - 16)
    return Layout(56, pitch, width, height, name, comparison, Box(right, y, width - right - 10))


def draw(frame: Frame, width: float) -> Picture:
    picture, layout = (
        Picture(HEIGHT, width=width, room=ROOM),
        _choose_layout(width, frame["capacity"]),
    )
    _draw_api_server(picture, frame)
    top = layout.top
    for row in frame["rows"]:
        _draw_row(picture, row, layout, top)
        top += layout.pitch
    if not frame["rows"]:
        name = frame["controller"]
        who = f"{_name_controller(name)} has not" if name else "No controller has"
        body = draw_label(0, 28, f"{who} acted yet.", layout.width - 24, size=14, fill="muted")
        picture.add("hint", MARGIN + 12, top, body)
        top += 40
    _draw_messages(picture, frame)
    _draw_manager_status(picture, frame, top)
    return picture


def _name_controller(name: str) -> str:
    return format_controller_subject(name) if name in ACTORS else f"Controller {name}"


def _draw_api_server(picture: Picture, frame: Frame) -> None:
    width, is_stopped = picture.width, frame["api_stopped"]
    name = "API server (stopped)" if is_stopped else "API server"
    body = diagram.draw_component(width, API_HEIGHT, name, "api", stopped=is_stopped)
    if frame["command"]:
        x = measure_text(name, 13, True) + 32
        body += draw_label(x, 18.5, f"your request: {frame['command']}", width - x - 12)
    picture.put(
        "api",
        0,
        0,
        width,
        API_HEIGHT,
        body,
        kind="component",
        name="apiserver-1",
        state="stopped" if is_stopped else "",
        label=name,
        stands_for=("apiserver-*",),
    )


def _draw_row(picture: Picture, row: Row, layout: Layout, top: float) -> None:
    is_lit, is_stopped = row["is_lit"], row["state"] == "stopped"
    tone = "controllers" if is_lit else ""
    body = diagram.draw_card(0, 0, layout.width, layout.height, tone=tone, active=is_lit)
    x, y, room = layout.name
    ink = "deep-controllers" if is_lit else "muted" if is_stopped else "ink"
    body += draw_label(x, y + 19, row["label"], room, size=14, bold=True, fill=ink)
    body += _draw_subject(row, layout.name)
    if row["comparison"]:
        body += _draw_comparison(row["comparison"], layout.comparison, is_lit=is_lit)
    else:
        body += _draw_words(row["saw"], layout.comparison, "ink")
    ink = "deep-controllers" if is_lit and row["state"] == "waiting" else INKS[row["state"]]
    body += _draw_words(row["action"], layout.action, ink, is_bold=is_lit)
    picture.put(
        row["key"],
        MARGIN,
        top,
        layout.width,
        layout.height,
        body,
        kind="loop",
        name=row["name"],
        state="stopped" if is_stopped else "ready" if row["state"] == "idle" else "working",
        actor=tone,
        event=row["event"] or None,
        label=describe_row(row),
        facts=tuple(row["facts"]),
        stands_for=("controller-manager*", f"operator/{row['name']}"),
    )


def _draw_subject(row: Row, box: Box) -> str:
    """Draw a row's objects and its note. A long name leaves the note its room."""
    x, y, room = box
    if not row["note"]:
        return draw_label(x, y + 37, row["subject"], room, fill="muted")
    room -= measure_text(row["note"], 13, True) + NOTE_GAP
    end = x + min(measure_text(row["subject"], 13), room)
    subject = draw_label(x, y + 37, row["subject"], room, fill="muted")
    return subject + draw_text(end + NOTE_GAP, y + 37, row["note"], size=13, bold=True)


def _draw_comparison(comparison: Comparison, box: Box, *, is_lit: bool) -> str:
    """Draw two values under their captions, with `=` or `≠` between them."""
    x, y, room = box
    # The current value gets more room, because it can have two parts.
    sign, differs = x + room * 0.42, comparison["differs"]
    sides = []
    ink = "deep-amber" if differs and not is_lit else "ink"
    desired, current = comparison["captions"]
    for at, width, caption, value, fill in (
        (sign - room * 0.25, room * 0.38, desired, comparison["desired"], "ink"),
        (sign + room * 0.27, room * 0.46, current, format_current(comparison), ink),
    ):
        side = draw_label(at, y + 15, caption, room * 0.5, size=12, fill="muted", anchor="middle")
        side += draw_label(at, y + 38, value, width, size=20, bold=True, fill=fill, anchor="middle")
        sides.append(side)
    symbol = "≠" if differs else "="
    return draw_text(sign, y + 38, symbol, size=19, fill="muted", anchor="middle").join(sides)


def _draw_words(words: str, box: Box, ink: str, *, is_bold: bool = False) -> str:
    """Draw a few words in the middle of a column, on two lines if they need them."""
    x, y, room = box
    if not words:
        return ""
    if measure_text(words, 13, is_bold) <= room:
        return draw_label(
            x, y + 28, words, room, size=15 if is_bold else 13, bold=is_bold, fill=ink
        )
    is_one_line = measure_text(words, 13) <= room
    return draw_paragraph(x, y + (28 if is_one_line else 19), words, room, max_lines=2, fill=ink)[0]


def _draw_messages(picture: Picture, frame: Frame) -> None:
    """Draw the watch event that woke the lit rows and their requests, with one label for each."""
    x, y = float(MARGIN), API_HEIGHT + 14.0
    if watch := frame["watch"]:
        width = _draw_message(picture, watch, x, y, is_watch=True)
        x, y = (x, y + 18) if picture.width < STACK_BELOW else (x + width + 12, y)
    if request := frame["request"]:
        _draw_message(picture, request, x, y, is_watch=False)


def _draw_message(
    picture: Picture, message: Message, x: float, y: float, *, is_watch: bool
) -> float:
    """Draw a message to or from each of its rows, and return the width of its label."""
    words = clip_text(message["text"], picture.width - x - 10, 12)
    width = measure_text(words, 12) + 8
    lane, along = (WATCH_X, 0.7) if is_watch else (REQUEST_X, 0.3)
    for key in message["rows"]:
        row = picture.piece(key)
        assert row is not None
        end = diagram.get_port(row, "left", along)
        route = [(lane, float(API_HEIGHT)), (lane, end[1]), end]
        diagram.add_arrow(
            picture,
            "api" if is_watch else key,
            key if is_watch else "api",
            route if is_watch else route[::-1],
            sender=message["sender"],
            receiver=message["receiver"],
            tone="api" if is_watch else "controllers",
            words=words if key == message["rows"][0] else "",
            at=(x + width / 2, y),
            room=width + 1,
            facts=message["facts"],
            dashed=is_watch,
            failed=message["is_refused"],
            beat=1 if is_watch else 2,
            event=message["event"],
        )
    return width


def _draw_manager_status(picture: Picture, frame: Frame, top: float) -> None:
    is_stopped, others, hidden = frame["stopped"], frame["others"], frame["hidden"]
    caption = f"and {others} other controllers"
    if not frame["rows"]:
        caption = f"The controller manager has {others} controllers."
    if hidden:
        caption = f"{format_count(hidden, 'more row')}, {caption}"
    caption = frame["outage"] or caption
    body = diagram.draw_verdict(18, 9, passed=False) if is_stopped else ""
    x, ink = (32, "deep-alarm") if is_stopped else (12, "muted")
    width = picture.width - MARGIN
    picture.put(
        "manager",
        MARGIN,
        top,
        width,
        18,
        body + draw_label(x, 14, caption, width - x, bold=is_stopped, fill=ink),
        kind="component",
        name="controller-manager",
        state="stopped" if is_stopped else "ready",
        # The list of controllers is fixed, so these numbers do not come from an event.
        facts=(count_rest(constant(len(ACTORS)), len(ACTORS) - others), constant(hidden)),
        label=caption,
    )
