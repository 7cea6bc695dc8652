"""Draw the acting controller in detail, and the other controllers as rows below it.

The large card shows the comparison, such as `desired 3 − current 2 = create 1`, with arrows for the
watch event that triggered it and for the requests that it sends. The objects that have not reached
their desired state are listed below it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_card, draw_label
from kubelab.views.core.drawing.evidence import cite_name, compute, constant, count_rest
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import HEIGHT, LINES, STACK_BELOW, Picture

Row = dict[str, Any]

API_HEIGHT, CARD_TOP, PITCH = 28, 70, 31
MAX_MISMATCHES = 2
# Captions for the controllers that maintain a list rather than a replica count.
COMPARISON_CAPTIONS = dict.fromkeys(
    ("endpointslice", "endpoints", "endpointslicemirroring"), ("matching pods", "current endpoints")
)


def draw(data: Row, width: float) -> Picture:
    rows = sorted(data["lanes"], key=lambda row: (row["event"] != data["focus"], -row["event"]))
    if not rows:
        name = data["controller"]
        who = f"{format_controller_subject(name)} has not" if name else "No controller has"
        return diagram.draw_empty_picture(f"{who} acted yet. Change an object first.", width)
    picture, is_stopped = Picture(HEIGHT, width=width), bool(data.get("api_stopped"))
    name = "API server (stopped)" if is_stopped else "API server"
    body = diagram.draw_component(width, API_HEIGHT, name, "api", stopped=is_stopped)
    named: Row = {"kind": "component", "name": "apiserver-1", "state": "stopped" * is_stopped}
    picture.put(
        "api", 0, 0, width, API_HEIGHT, body, label=name, stands_for=("apiserver-*",), **named
    )
    top = _draw_large_card(picture, data, rows[0]) + 8
    _draw_messages(picture, data, f"loop/{rows[0]['name']}")
    top = _draw_mismatches(picture, data["gaps"], top)
    capacity = len(rows) if width < STACK_BELOW else max(int((HEIGHT - 18 - top) // PITCH), 0)
    # The controllers that acted most recently get the room that is left.
    recent = sorted(rows[1:], key=lambda row: -row["acted"])[:capacity]
    for row in data["lanes"]:
        if row in recent:
            top = _draw_row(picture, row, top) + 4
    _draw_manager_status(picture, data, data["idle"] + len(rows[1:]) - len(recent), top)
    return picture


def _add_controller(
    picture: Picture, row: Row, y: float, h: float, body: str, **data: Any
) -> float:
    """Add a controller's piece, and return its bottom edge."""
    label = f"{row['label']}: {row['key']}"
    if row["desired"] or row["current"]:
        desired, current = row["captions"]
        label += f", {desired} {row['desired'] or 'none'}, {current} {row['current'] or 'none'}"
    data |= {"kind": "loop", "name": row["name"], "event": row["event"]}
    data["state"] = "stopped" if row["stopped"] else "working" if data.get("actor") else "ready"
    label += f", {mark_age(row, row['act'] or 'nothing to do')}"
    picture.put(f"loop/{row['name']}", 0, y, picture.width, h, body, label=label, **data)
    return y + h


def _draw_large_card(picture: Picture, data: Row, row: Row) -> float:
    """Draw the step's controller, with what it compares and what it does."""
    width, is_narrow = picture.width, picture.width < STACK_BELOW
    acts = row["event"] == data["focus"] and not (row["stopped"] or row.get("is_old"))
    keys = data["queues"].get(row["name"], ())
    queue = f"next: {keys[0].rpartition('/')[2]}" if len(keys) == 1 else f"queue: {len(keys)} keys"
    subject = row["key"].removeprefix("default/")
    lines = [subject, "stopped" if row["stopped"] else queue if keys else "queue empty"]
    h, left = (170, 12.0) if is_narrow else (76, width * 0.33)
    body = diagram.draw_component(width, h, "", "controllers", active=acts, stopped=row["stopped"])
    ink = "deep-alarm" if row["stopped"] else "deep-controllers" if acts else "ink"
    room = width - 24 if is_narrow else left - 24
    body += draw_label(12, 24, row["label"], room, size=14, bold=True, fill=ink)
    for number, line in enumerate(lines):
        body += draw_label(12, 44 + 18 * number, line, room, fill="muted")
    if not row["stopped"]:
        body += _draw_comparison(row, left, 112 if is_narrow else 54, width, ink)
    length = data["queue_lengths"].get(row["name"])
    facts = (*row["facts"], *([length] if length else []))
    names = ("controller-manager", f"operator/{row['name']}")
    actor = "controllers" * acts
    return _add_controller(
        picture, row, CARD_TOP, h, body, facts=facts, stands_for=names, actor=actor
    )


def _draw_comparison(row: Row, x: float, y: float, width: float, ink: str) -> str:
    """Draw a comparison such as `3 − 2 = create 1`, with a caption above each value."""
    desired, current = row["desired"] or "none", row["current"] or "none"
    if (
        row["name"] in COMPARISON_CAPTIONS
        and row["does"].startswith("update")
        and current == desired
    ):
        current += ", outdated"
    body, size, room = "", 20 if row["sum"] else 14, (width - x) * 0.36
    terms = zip(row["captions"], (desired, current), "−=" if row["sum"] else " →", strict=True)
    for caption, value, sign in terms if row["desired"] or row["current"] else ():
        body += draw_label(x, y - 24, caption, 170, fill="muted")
        body += draw_label(x, y, value, room, size=size, bold=True)
        x += max(min(measure_text(value, size, True), room), measure_text(caption, 13)) + 8
        body += draw_label(x, y, sign, 24, size=size, fill="muted")
        x += 26 if sign.strip() else 8
    if width < STACK_BELOW:
        x, y = 12, y + 44
    # The action is hidden while the watch event is still traveling.
    if row["act"] is not None:
        action = mark_age(row, row["does"]) if row["does"] else "nothing to do"
        if measure_text(action, 14, True) > width - x - 12:
            return body + diagram.draw_paragraph(x, y - 24, action, width - x - 12, fill=ink)[0]
        body += draw_label(x, y, action, width - x - 12, size=size, bold=True, fill=ink)
    return body


def _draw_messages(picture: Picture, data: Row, key: str) -> None:
    """Draw the watch event that woke the controller, and its requests, counting those alike."""
    groups: dict[tuple[int, str], list[Row]] = {}
    for beat, messages in enumerate(() if data.get("still") else data["sends"], 1):
        for message in messages:
            groups.setdefault((beat, message["text"]), []).append(message)
    x = 24.0
    picture.add("link", 0, 0, diagram.draw_link([(x, API_HEIGHT), (x, CARD_TOP)]), layer=LINES)
    for beat, ((_, text), messages) in enumerate(groups.items(), 1):
        first, count = messages[0], compute("count", *(one["sender"] for one in messages))
        is_watch = first.get("watch", False)
        words = f"{text} × {len(messages)}" if len(messages) > 1 else text
        words = f"watch: {words}" if is_watch else words
        w, order = measure_text(words, 12) + 8, 1 if is_watch else -1
        if x + w + 8 > picture.width:
            break
        source, target = ("api", key)[::order]
        diagram.add_arrow(
            picture,
            source,
            target,
            [(x, API_HEIGHT), (x, CARD_TOP)][::order],
            sender=first["sender"],
            receiver=first["receiver"],
            tone="api" if is_watch else "controllers",
            words=words,
            at=(x + 8 + w / 2, (API_HEIGHT + CARD_TOP) / 2),
            room=w + 1,
            facts=(count,),
            dashed=is_watch,
            beat=beat,
            event=first["event"],
        )
        x = max(x + w + 24, picture.width * 0.33)


def mark_age(row: Mapping[str, object], action: str) -> str:
    """Mark an action that a controller took a while ago, so that it does not seem to be pending."""
    return f"earlier: {action}" if row.get("is_old") else action


def _draw_row(picture: Picture, row: Row, top: float) -> float:
    """Draw a controller's last object and its action, and return the bottom edge."""
    width, is_narrow = picture.width, picture.width < STACK_BELOW
    h, action = 46 if is_narrow else PITCH - 4, mark_age(row, row["does"] or "nothing to do")
    action = "stopped" if row["stopped"] else action
    body = draw_card(0, 0, width, h)
    body += draw_label(12, 18, row["label"], width * (0.9 if is_narrow else 0.31), bold=True)
    if not is_narrow:
        subject = row["key"].removeprefix("default/")
        body += draw_label(width * 0.33, 18, subject, width * 0.28, fill="muted")
    x, y = (12.0, 36) if is_narrow else (width * 0.62, 18)
    body += draw_label(x, y, action, width - x - 10, fill="muted")
    return _add_controller(picture, row, top, h, body, facts=tuple(row["facts"]))


def describe_outage(data: Row) -> str:
    """Say why no built-in controller runs."""
    state = "has lost its leader Lease" if data.get("leaderless") else "is stopped"
    return f"The controller manager {state}"


def _draw_manager_status(picture: Picture, data: Row, hidden: int, top: float) -> None:
    width, is_stopped = picture.width, data["stopped"]
    caption = f"{describe_outage(data)}." if is_stopped else f"and {hidden} other controllers"
    body = diagram.draw_verdict(16, 9, passed=False) if is_stopped else ""
    x, ink = (30, "deep-alarm") if is_stopped else (12, "muted")
    picture.put(
        "manager",
        0,
        top,
        width,
        18,
        body + draw_label(x, 14, caption, width - x, bold=is_stopped, fill=ink),
        kind="component",
        name="controller-manager",
        state="stopped" if is_stopped else "ready",
        # The list of controllers is fixed, so this number does not come from an event.
        facts=(count_rest(constant(len(ACTORS)), len(ACTORS) - hidden),),
        label=caption,
    )


def _draw_mismatches(picture: Picture, rows: list[Row], top: float) -> float:
    """List the objects whose pod count differs from their replicas, and return the bottom edge."""
    width = picture.width
    for row in rows[:MAX_MISMATCHES]:
        caption = f"{row['kind']} {row['name'].removeprefix('default/')}: "
        caption += f"desired {row['desired']}, current {row['current']}"
        caption += f"; the last attempt was rejected: {row['refused']}" if row["refused"] else ""
        lines, ink = 5 if width < STACK_BELOW else 2, "deep-alarm" if row["refused"] else "ink"
        body, h = diagram.draw_paragraph(32, 16, caption, width - 36, max_lines=lines, fill=ink)
        icon = diagram.draw_heptagon(19, 12, r=8, tone=row["tone"], style="outline")
        body += diagram.draw_verdict(19, 12, passed=False) if row["refused"] else icon
        named: Row = {
            "kind": row["kind"],
            "name": row["name"],
            "state": "working",
            "label": caption,
        }
        key, facts = f"gap/{row['kind']}/{row['name']}", tuple(row["facts"])
        picture.put(key, 0, top, width, h + 6, body, facts=facts, **named)
        top += h + 8
    if len(rows) > MAX_MISMATCHES:
        body = diagram.draw_heading(32, 13, f"and {len(rows) - MAX_MISMATCHES} more", width)
        total = compute("count", *(cite_name(row["kind"], row["name"]) for row in rows))
        picture.add("gaps/more", 0, top, body, facts=(count_rest(total, MAX_MISMATCHES),))
        top += 22
    return top
