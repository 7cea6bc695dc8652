"""Draw the acting controller in detail, and the other controllers as rows below it.

The large box shows the comparison, such as `desired 3 − current 2 = create 1`, with arrows for the
watch event that triggered it and for the requests that it sends. The objects that have not reached
their desired state are listed at the bottom.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.views.core import diagram
from kubelab.views.core.evidence import cite_name, compute, constant, count_rest
from kubelab.views.core.fonts import clip_text, measure_text, wrap_text
from kubelab.views.core.messages import Message, add_messages
from kubelab.views.core.picture import HEIGHT, STACK_BELOW, Picture, draw_rect, draw_text
from kubelab.views.core.shapes import draw_cross, draw_disc

NARROW, TIGHT = STACK_BELOW, 1000
MAX_MISMATCHES, ROW = 3, 27.0
# Captions for the controllers that maintain a list rather than a replica count.
COMPARISON_CAPTIONS = dict.fromkeys(
    ("endpointslice", "endpoints", "endpointslicemirroring"), ("matching pods", "current endpoints")
)


def draw(data: dict[str, Any], width: float) -> Picture:
    picture = Picture(height=0, width=width)
    is_api_stopped = bool(data.get("api_stopped"))
    api = "API server (stopped)" if is_api_stopped else "API server"
    picture.put(
        "api",
        0,
        0,
        width,
        26,
        diagram.draw_component(width, 26, api, "api", stopped=is_api_stopped),
        "component",
        kind="component",
        name="apiserver-1",
        label=api,
        state="stopped" if is_api_stopped else "",
        stands_for=("apiserver-*",),
    )
    top = 94.0
    rows = list(data["lanes"])
    named = max((measure_text(row["label"], 13, True) for row in rows), default=0) + 44
    large = next((row for row in rows if row["event"] == data["focus"]), None)
    large = large or max(rows, key=lambda row: row["event"], default=None)
    if large is None:
        name = data["controller"]
        who = f"{format_controller_subject(name)} has not" if name else "No controller has"
        hint = f"{who} acted yet. Press Step, or change an object."
        for at, line in enumerate(wrap_text(hint, width, 15)):
            picture.put(f"hint/{at}", 0, top + 22 * at, width, 22, draw_text(0, 18, line, size=15))
    else:
        _draw_active_controller(picture, data, large, top)
        rows.remove(large)
    top = picture.height + 8
    hidden = 0
    if width >= NARROW:
        # The controllers that acted most recently get the room that the list of gaps leaves.
        gaps = Picture(height=0, width=width)
        _draw_mismatches(gaps, data, 4)
        capacity = max(int((HEIGHT - top - 22 - gaps.height) // ROW), 0)
        recent = sorted(rows, key=lambda row: -row["acted"])[:capacity]
        hidden, rows = len(rows) - len(recent), [row for row in rows if row in recent]
    for row in rows:
        _draw_row(picture, row, top, min(max(named, width * 0.24), width * 0.4))
        top += ROW + (16 if width < NARROW else 0)
    _draw_manager_status(picture, {**data, "idle": data["idle"] + hidden}, top)
    _draw_mismatches(picture, data, picture.height + 4)
    if large is not None and not data.get("still"):
        sent = [
            [
                Message(
                    **{
                        **row,
                        "source": row["source"] or f"loop/{large['name']}",
                        "target": row["target"] or f"loop/{large['name']}",
                    }
                )
                for row in beat
            ]
            for beat in data["sends"]
        ]
        add_messages(picture, sent)
        picture.shapes |= dict.fromkeys(("send", "watch")) if sent else {}
    return picture


def _draw_active_controller(
    picture: Picture, data: dict[str, Any], row: dict[str, Any], top: float
) -> None:
    """Draw the step's controller, with what it compares and what it does."""
    width = picture.width
    narrow = width < NARROW
    acts = row["event"] == data["focus"] and _is_current(row)
    h = 150.0 if narrow else 114.0
    edge = "alarm" if row["stopped"] else "ink" if acts else "edge"
    body = draw_rect(
        0,
        0,
        width,
        h,
        radius=6,
        fill="paper",
        stroke=edge,
        width=3 if row["stopped"] else 2 if acts else 1.5,
    )
    body += draw_rect(0, 0, width, 30, radius=6, fill="controllers" if acts else "tint-controllers")
    ink = "on-controllers" if acts else "ink"
    body += draw_text(
        16,
        20,
        clip_text(_get_controller_name(row), width * 0.6, 14, True),
        size=14,
        bold=True,
        fill=ink,
    )
    queue = _describe_queue(data["queues"].get(row["name"], ()), row["stopped"])
    room = width - 48 - measure_text(_get_controller_name(row), 14, True)
    if room > 80:
        body += draw_text(
            width - 14, 20, clip_text(queue, room, 12), size=12, anchor="end", fill=ink
        )
    subject = f"Earlier: {row['key']}" if row.get("is_old") else row["key"]
    body += draw_text(16, 50, clip_text(subject, width - 32, 13), size=13, fill="muted")
    body += _draw_comparison(row, width, narrow)
    length = data["queue_lengths"].get(row["name"])
    picture.put(
        f"loop/{row['name']}",
        0,
        top,
        width,
        h,
        body,
        kind="loop",
        name=row["name"],
        ring=acts,
        state="stopped" if row["stopped"] else "working" if row["act"] else "ready",
        actor="controllers" if acts else "",
        event=row["event"],
        facts=(*row["facts"], *([length] if length else [])),
        stands_for=("controller-manager", f"operator/{row['name']}"),
        label=_describe_reconciliation(row),
    )


def _draw_comparison(row: dict[str, Any], width: float, narrow: bool) -> str:
    """Draw a comparison such as `3 − 2 = create 1`, with a caption above each value."""
    act = mark_age(row, row["does"]) if row["does"] else "nothing to do"
    numbers = bool(row["sum"])
    sign = "=" if numbers else "→"
    desired, current = row["captions"]
    current_text = row["current"]
    is_update = row["does"].startswith("update")
    if row["name"] in COMPARISON_CAPTIONS and is_update and current_text == row["desired"]:
        current_text = f"{current_text}, outdated"
    parts = [(desired, row["desired"]), ("−" if numbers else "·", ""), (current, current_text)]
    # The action is hidden while the watch event is still traveling.
    parts += [(sign, "")] if not narrow and row["act"] is not None else []
    if not row["desired"] and not row["current"]:
        parts = []
    size = 18.0 if width >= TIGHT or numbers else 14.0
    out, x, y = "", 16.0, 98.0
    max_width = (width - 90) / 2 if narrow else (width - 120) / 3
    for label, value in parts:
        if not value:
            if label in ("−", "=", "→", "·"):
                out += draw_text(x, y, label, size=size, fill="muted")
                x += measure_text(label, size) + 14
                continue
            value = "none"
        shown = clip_text(value, max_width, size, True)
        out += draw_text(x, y - size - 6, label, size=12, fill="muted")
        out += draw_text(x, y, shown, size=size, bold=True)
        x += max(measure_text(shown, size, True), measure_text(label, 12)) + 14
    if row["act"] is None:
        return out
    if narrow and parts:
        x, y = 16.0 + measure_text(sign, size) + 12, 132.0
        out += draw_text(16, y, sign, size=size, fill="muted")
    shown = clip_text(act, width - x - 34, size, True)
    w = measure_text(shown, size, True) + 20
    is_acting = bool(row["act"]) and _is_current(row)
    out += draw_rect(
        x,
        y - size - 5,
        w,
        size + 16,
        radius=6,
        fill="controllers" if is_acting else "soft",
        stroke="ink" if is_acting else "rule",
        width=1.5,
    )
    return out + draw_text(
        x + 10, y, shown, size=size, bold=True, fill="on-controllers" if is_acting else "muted"
    )


def _is_current(row: Mapping[str, object]) -> bool:
    return not (row["stopped"] or row.get("is_old"))


def mark_age(row: Mapping[str, object], action: str) -> str:
    """Mark an action that a controller took a while ago, so that it does not seem to be pending."""
    return f"earlier: {action}" if row.get("is_old") else action


def _get_controller_name(row: dict[str, Any]) -> str:
    return str(row["label"])


def _describe_reconciliation(row: dict[str, Any]) -> str:
    caption = f"{row['label']}: {row['key']}"
    if row["desired"] or row["current"]:
        desired, current = row["captions"]
        caption += f", {desired} {row['desired'] or 'none'}, {current} {row['current'] or 'none'}"
    return f"{caption}, {mark_age(row, row['act'] or 'nothing to do')}"


def _describe_queue(keys: Any, is_stopped: bool) -> str:
    """Summarize a work queue in a few words."""
    if is_stopped:
        return "stopped"
    if not keys:
        return "queue empty"
    return f"next: {keys[0].rpartition('/')[2]}" if len(keys) == 1 else f"queue: {len(keys)} keys"


def _draw_row(picture: Picture, row: dict[str, Any], top: float, second: float) -> None:
    """Draw a controller's last object, starting at the x position `second`, and its action."""
    width = picture.width
    narrow = width < NARROW
    h = ROW + (12 if narrow else -4)
    body = draw_rect(
        0,
        0,
        width,
        h,
        radius=6,
        fill="paper" if row["stopped"] else "tint-controllers",
        stroke="deep-controllers",
        width=1,
        dash="4 3" if row["stopped"] else "",
    )
    mark = draw_cross(14, 13, 4) if row["stopped"] else draw_disc(14, 13, "controllers", 4)
    first = width - 34 if narrow else second
    body += mark + draw_text(
        26, 17, clip_text(row["label"], first - 30, 13, True), size=13, bold=True
    )
    does = row["does"] or "nothing to do"
    if row["sum"] and row["act"]:
        does = f"{row['sum'].rpartition(' = ')[0]}: {does}"
    does = mark_age(row, does)
    if narrow:
        body += draw_text(26, 34, clip_text(does, width - 34, 12), size=12)
    else:
        body += draw_text(
            first, 17, clip_text(row["key"], width * 0.62 - first - 12, 13), size=13, fill="muted"
        )
        left = width * 0.62
        body += draw_text(left, 17, clip_text(does, width - left - 10, 13), size=13)
    picture.put(
        f"loop/{row['name']}",
        0,
        top,
        width,
        h,
        body,
        kind="loop",
        name=row["name"],
        state="stopped" if row["stopped"] else "ready",
        event=row["event"],
        facts=tuple(row["facts"]),
        label=_describe_reconciliation(row),
    )


def describe_outage(data: dict[str, Any]) -> str:
    """Say why no built-in controller runs."""
    state = "has lost its leader Lease" if data.get("leaderless") else "is stopped"
    return f"The controller manager {state}"


def _draw_manager_status(picture: Picture, data: dict[str, Any], top: float) -> None:
    caption = f"and {data['idle']} other controllers"
    if data["stopped"]:
        caption = f"{describe_outage(data)}, so its controllers do not run."
    body = draw_cross(8, 12, 4) if data["stopped"] else ""
    bold, x = data["stopped"], 20 if data["stopped"] else 0
    caption = clip_text(caption, picture.width - x, 13, bold)
    body += draw_text(x, 17, caption, size=13, bold=bold, fill="ink" if bold else "muted")
    picture.put(
        "manager",
        0,
        top,
        picture.width,
        22,
        body,
        kind="component",
        name="controller-manager",
        state="stopped" if data["stopped"] else "ready",
        actor="controllers",
        # The list of controllers is fixed, so this number does not come from an event.
        facts=(count_rest(constant(len(ACTORS)), len(ACTORS) - data["idle"]),),
        label=caption,
    )


def _draw_mismatches(picture: Picture, data: dict[str, Any], top: float) -> None:
    """List the objects whose pod count differs from their desired replicas."""
    rows, width = data["gaps"], picture.width
    if not rows:
        return
    head = "Replica mismatches (counted by this view)"
    head = clip_text(head, width, 13, True)
    picture.put("gaps", 0, top, width, 20, draw_text(0, 15, head, size=13, bold=True))
    top += 24
    for row in rows[:MAX_MISMATCHES]:
        caption = f"{row['kind']} {row['name'].removeprefix('default/')}: "
        caption += f"desired {row['desired']}, current {row['current']}"
        caption += f"; the last attempt was rejected: {row['refused']}" if row["refused"] else ""
        body, h = diagram.draw_paragraph(
            32, 17, caption, width - 36, max_lines=5 if width < NARROW else 2
        )
        body += diagram.draw_heptagon(14, 14, row["kind"], r=13, tone=row["tone"], style="outline")
        h = max(h + 4, 26)
        picture.put(
            f"gap/{row['kind']}/{row['name']}",
            0,
            top,
            width,
            h,
            body,
            kind=row["kind"],
            name=row["name"],
            state="working",
            facts=tuple(row["facts"]),
            label=caption,
        )
        top += h + 1
    if len(rows) > MAX_MISMATCHES:
        body = draw_text(0, 14, f"and {len(rows) - MAX_MISMATCHES} more", size=12, fill="muted")
        total = compute("count", *(cite_name(row["kind"], row["name"]) for row in rows))
        picture.put(
            "gaps/more", 0, top, width, 18, body, facts=(count_rest(total, MAX_MISMATCHES),)
        )
