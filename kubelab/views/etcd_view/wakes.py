"""Draw whom a write wakes, and what the user's own watch has received."""

from __future__ import annotations

from typing import TypedDict

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.views.core.drawing.diagram import (
    Point,
    add_arrow,
    draw_arrowhead,
    draw_card,
    draw_label,
    get_deep_shade,
)
from kubelab.views.core.drawing.evidence import Fact, constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import LINES, Picture, Piece, draw_line, draw_text
from kubelab.views.core.inspection.etcd_journal import USER_CLIENT
from kubelab.views.etcd_view.history import History

CHIP_HEIGHT, ARROW_LENGTH = 18, 30
# The components that send watch events.
SENDERS = ("apiserver-*", "etcd*", "kubelets")
MANAGER = "controller-manager"
# The controller of each of these kinds is named after it.
WORKLOADS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob")


class Reader(TypedDict):
    """The part of a row from `describe_watchers` that is drawn."""

    name: str
    names: list[str]
    woken: list[str]
    only: str
    label: str
    actor: str
    seen: list[int]
    state: str
    stopped: bool
    expiry: dict[str, object] | None
    facts: list[Fact]


class Watching(TypedDict):
    """The part of a frame that is about watchers."""

    kind: str
    readers: list[Reader]
    history: History
    notification: list[Fact] | None
    received: Fact | None
    in_flight: bool


def _describe_watcher(row: Reader) -> str:
    if row["expiry"]:
        return f"{row['label']}: {'canceled' if row['expiry']['direct'] else '410 Gone'}"
    if row["stopped"]:
        return f"{row['label']}: {'paused' if row['actor'] == 'you' else 'stopped'}"
    return row["only"] or row["label"]


def _is_failed(row: Reader) -> bool:
    return bool(row["expiry"] or row["stopped"])


def find_own_watch(data: Watching) -> Reader | None:
    """Return the user's `etcdctl watch`, which has a row below the keys."""
    rows = (row for row in data["readers"] if row["name"] == USER_CLIENT)
    return next(rows, None) if data["received"] else None


def name_woken_controller(data: Watching) -> str:
    """Name the controller that acts on the current write. Their manager watches nearly all keys."""
    own = data["kind"].lower() if data["kind"] in WORKLOADS else ""
    return ACTORS.get(data["history"]["effect"]) or ACTORS.get(own, "")


def add_woken(picture: Picture, data: Watching, x: float, y: float, room: float) -> None:
    """Draw the watcher that matters most to the current write, and name the others."""
    notified = data["notification"][1]["value"] if data["notification"] else ""
    # The client comes first only in the very step that notifies it.
    if any(row["name"] != notified for row in data["readers"][:1]):
        notified = ""
    effect, own = data["history"]["effect"], find_own_watch(data)
    rows = [row for row in data["readers"] if (row["woken"] or row["expiry"]) and row is not own]
    # A client that has stopped since it saw the write neither watches it nor has missed it.
    rows = [row for row in rows if not (row["stopped"] and row["state"].startswith("seen"))]
    # The API server hears of every write, and passes it on.
    rows = [
        row for row in rows if row["actor"] != "api" or row["name"] == notified or _is_failed(row)
    ] or rows
    controller = name_woken_controller(data)

    def is_manager(row: Reader) -> bool:
        return row["name"].startswith(MANAGER) and not _is_failed(row)

    def runs_effect(row: Reader) -> bool:
        return effect in row["woken"] or (is_manager(row) and effect in ACTORS)

    def describe(row: Reader) -> str:
        return controller if controller and is_manager(row) else _describe_watcher(row)

    rows = [row for row in rows if controller or not is_manager(row) or row["name"] == notified]
    if not rows:
        return

    rows.sort(key=lambda row: (row["name"] != notified, not _is_failed(row), not runs_effect(row)))
    first, text = rows[0], describe(rows[0])
    is_failed = _is_failed(first)
    awake = list(dict.fromkeys(describe(row) for row in rows if not _is_failed(row)))
    words = "Missed by" if is_failed else "Wakes"
    used, label = measure_text(words, 13) + 4, f"Wakes {', '.join(awake) or 'no client'}"
    body = draw_text(0, 13, words, fill="muted")
    picture.put("watchers", x, y, used, CHIP_HEIGHT, body, label=label, stands_for=SENDERS)
    left = x + used + (2 if is_failed else ARROW_LENGTH)
    width = min(measure_text(text, 12, True) + 16, x + room - left)
    chip = _add_chip(picture, data, first, text, (left, y), width)
    if not (is_failed or data["in_flight"]):
        route = [(x + used, y + CHIP_HEIGHT / 2), (left - 1, y + CHIP_HEIGHT / 2)]
        _add_watch_event(picture, "watchers", chip, route, data["notification"])
    if others := awake if is_failed else awake[1:]:
        start = "Wakes" if is_failed else "Also"
        texts = [f"{start} {join_names(others, most)}" for most in range(len(others), 0, -1)]
        text = next((one for one in texts if measure_text(one, 12) <= room), texts[-1])
        body = draw_label(0, 33, text, room, size=12, fill="muted")
        picture.add("other watchers", x, y, body, facts=(constant(text),))


def add_own_watch(picture: Picture, data: Watching, y: float) -> None:
    """Draw the user's watch, with an arrow from each write that it has received."""
    row, received = find_own_watch(data), data["received"]
    if row is None or received is None:
        return
    seen = set(map(str, row["seen"]))
    cells = [one for one in data["history"]["cells"] if one["name"] in seen]
    text = _describe_watcher(row)
    if data["in_flight"]:
        cells = [one for one in cells if not one["is_current"]]
    else:
        words = [one["text"] for one in cells]
        text = _describe_received(text, received["value"], words, picture.width - 14)
    chip = _add_chip(picture, data, row, text, (1, y), picture.width - 2)
    for cell in {one["name"]: one for one in cells}.values():
        pill = picture.piece(f"write/{cell['name']}/{cell['key']}")
        if pill and not pill.passing:
            x = pill.x + pill.w / 2
            ends = data["notification"] if cell["is_current"] and not _is_failed(row) else None
            _add_watch_event(picture, pill.key, chip, [(x, pill.y + pill.h), (x, y - 1)], ends)


def _describe_received(name: str, count: int, words: list[str], room: float) -> str:
    """Count the events that the user's watch has received, and list the latest that fit."""
    total = f"{name} · {format_count(count, 'event')}"
    for first in range(max(len(words) - count, 0), len(words)):
        shown = ["…"] * (len(words) - first < count) + words[first:]
        text = f"{total}: {', '.join(shown)}"
        if measure_text(text, 12, True) <= room:
            return text
    return total


def _add_chip(
    picture: Picture, data: Watching, row: Reader, text: str, at: Point, w: float
) -> Piece:
    is_waiting = row["state"].startswith("waiting") or data["in_flight"]
    tone, notification = "alarm" if _is_failed(row) else row["actor"], data["notification"]
    body = draw_card(
        0, 0, w, CHIP_HEIGHT, tone=tone, active=not is_waiting, failed=_is_failed(row), radius=5
    )
    ink = get_deep_shade(tone)
    body += draw_label(w / 2, 13, text, w - 12, size=12, fill=ink, bold=True, anchor="middle")
    return picture.put(
        f"watcher/{row['name']}",
        *at,
        w,
        CHIP_HEIGHT,
        body,
        kind="component",
        name=(row["woken"] or row["names"])[0],
        label=f"{text}, {row['state']}",
        state="failed" if row["expiry"] else "waiting" if is_waiting else "ready",
        actor=row["actor"],
        stands_for=tuple(row["names"]),
        acts=notification[1] if notification and notification[1]["value"] in row["names"] else None,
        facts=(*row["facts"], constant(text)),
    )


def _add_watch_event(
    picture: Picture, source: str, chip: Piece, route: list[Point], ends: list[Fact] | None
) -> None:
    """Draw an arrow to a watcher. It travels in the step that delivers the watch event."""
    (start, end), tone = route, chip.actor
    if ends and chip.acts:
        sender, receiver = ends
        add_arrow(
            picture,
            source,
            chip.key,
            route,
            sender=sender,
            receiver=receiver,
            tone=tone,
            dashed=True,
        )
    else:
        line = draw_line(*start, *end, stroke=get_deep_shade(tone), dash="4 3")
        picture.add(f"wakes/{source}", 0, 0, line + draw_arrowhead(start, end, tone), layer=LINES)
