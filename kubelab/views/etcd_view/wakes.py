"""Draw whom a write wakes, and what the user's own watch has received."""

from __future__ import annotations

from typing import NamedTuple, TypedDict

from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.links import get_role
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
from kubelab.views.etcd_view.woken import Receiver, Receivers

CHIP_HEIGHT, CHIP_GAP, LINE_PITCH, ARROW_LENGTH = 18, 4, 21, 30
# The room for the count of the components that do not fit.
MORE_WIDTH = 24
# The components that send watch events.
SENDERS = ("apiserver-*", "etcd*", "kubelets")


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


class Watching(Receivers):
    """The part of a frame that is about watchers."""

    readers: list[Reader]
    history: History
    notification: list[Fact] | None
    # The client that this very step notifies.
    notified: str
    received: Fact | None
    in_flight: bool


class Chip(NamedTuple):
    """A watcher as it is drawn. It stands for the components in `names`."""

    key: str
    text: str
    names: list[str]
    actor: str
    state: str
    facts: list[Fact]
    is_failed: bool = False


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


def _build_reader_chip(row: Reader, text: str) -> Chip:
    names = list(dict.fromkeys([*row["woken"], *row["names"]]))
    return Chip(row["name"], text, names, row["actor"], row["state"], row["facts"], _is_failed(row))


def _build_receiver_chip(data: Watching, receiver: Receiver) -> Chip:
    names = receiver["names"]
    rows = (row for row in data["readers"] if not set(names).isdisjoint(row["woken"]))
    state = "seen" if any(row["state"].startswith("seen") for row in rows) else "waiting"
    key = receiver["controller"] or names[0]
    return Chip(key, receiver["label"], names, receiver["actor"], state, [])


def _find_exception(data: Watching, woken: list[Chip]) -> tuple[str, Reader] | None:
    """Return a watcher that comes before the woken ones, with the words that introduce it."""
    own = find_own_watch(data)
    rows = [row for row in data["readers"] if (row["woken"] or row["expiry"]) and row is not own]
    # The step that delivers a watch event is about its client, whether or not that has work.
    if rows and data["notified"] == rows[0]["name"] and not _is_failed(rows[0]):
        is_first = woken and data["notified"] in woken[0].names
        return None if is_first else ("Sent to", rows[0])
    # A client that has stopped since it saw the write has not missed it.
    missed = (row for row in rows if _is_failed(row) and not row["state"].startswith("seen"))
    needed = (
        one for one in missed if one["expiry"] or get_role(one["name"]) not in data["idle_roles"]
    )
    return next((("Missed by", row) for row in needed), None)


def add_woken(picture: Picture, data: Watching, x: float, y: float, room: float) -> None:
    """Draw the components that the current write gives work to, and name its other receivers."""
    own = [USER_CLIENT] if find_own_watch(data) else []
    receivers = [one for one in data["receivers"] if one["names"] != own]
    chips = [_build_receiver_chip(data, one) for one in receivers if one["has_work"]]
    woken = [chip.text for chip in chips]
    words, start = "Wakes", "Also sent to" if chips else "Sent to"
    others = [one["label"] for one in receivers if not one["has_work"]]
    if exception := _find_exception(data, chips):
        words, row = exception
        chips, start, others = [_build_reader_chip(row, _describe_watcher(row))], "Wakes", woken
    left, top = x, y
    if chips:
        used, label = measure_text(words, 13) + 4, f"Wakes {', '.join(woken) or 'no client'}"
        body = draw_text(0, 13, words, fill="muted")
        picture.put("watchers", x, y, used, CHIP_HEIGHT, body, label=label, stands_for=SENDERS)
        left, top = _add_chips(picture, data, chips, (x, y), used, room)
    wholes = (f"{start} {join_names(others, most)}" for most in range(len(others), 0, -1))
    texts = (text for one in wholes for text in (one, _abbreviate(one)))
    if text := next((one for one in texts if measure_text(one, 12) <= x + room - left), ""):
        body = draw_text(0, 13, text, size=12, fill="muted")
        picture.add("other watchers", left, top, body, facts=(constant(text),))


def _abbreviate(text: str) -> str:
    return text.replace(" controller", " ctrl")


def _add_chips(
    picture: Picture, data: Watching, chips: list[Chip], at: Point, indent: float, room: float
) -> Point:
    """Draw chips on up to two lines, and return where the second line continues."""
    (x, y), (first, *rest) = at, chips
    left, top = x + indent + (2 if first.is_failed else ARROW_LENGTH), y
    width = min(measure_text(first.text, 12, True) + 16, x + room - left)
    piece = _add_chip(picture, data, first, (left, y), width)
    if not (first.is_failed or data["in_flight"]):
        route = [(x + indent, y + CHIP_HEIGHT / 2), (left - 1, y + CHIP_HEIGHT / 2)]
        _add_watch_event(picture, "watchers", piece, route, data["notification"])
    left += width + CHIP_GAP
    if sum(measure_text(one.text, 12, True) + 12 + CHIP_GAP for one in rest) > room + CHIP_GAP:
        rest = [one._replace(text=_abbreviate(one.text)) for one in rest]
    for index, chip in enumerate(rest):
        width = min(measure_text(chip.text, 12, True) + 12, room - MORE_WIDTH)
        if top == y and left + width > x + room:
            left, top = x, y + LINE_PITCH
        elif top > y and left + width + MORE_WIDTH * bool(rest[index + 1 :]) > x + room:
            text = f"+{len(rest) - index}"
            body = draw_text(0, 13, text, size=12, fill="muted")
            picture.add("more watchers", left, top, body, facts=(constant(text),))
            return x + room, top
        _add_chip(picture, data, chip, (left, top), width)
        left += width + CHIP_GAP
    return x if top == y else left + CHIP_GAP, y + LINE_PITCH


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
    chip = _add_chip(picture, data, _build_reader_chip(row, text), (1, y), picture.width - 2)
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


def _add_chip(picture: Picture, data: Watching, chip: Chip, at: Point, w: float) -> Piece:
    is_waiting = chip.state.startswith("waiting") or data["in_flight"]
    tone, notification = "alarm" if chip.is_failed else chip.actor, data["notification"]
    body = draw_card(
        0, 0, w, CHIP_HEIGHT, tone=tone, active=not is_waiting, failed=chip.is_failed, radius=5
    )
    ink = get_deep_shade(tone)
    body += draw_label(w / 2, 13, chip.text, w - 10, size=12, fill=ink, bold=True, anchor="middle")
    return picture.put(
        f"watcher/{chip.key}",
        *at,
        w,
        CHIP_HEIGHT,
        body,
        kind="component",
        name=chip.names[0],
        label=f"{chip.text}, {chip.state}",
        state="failed" if chip.state == "expired" else "waiting" if is_waiting else "ready",
        actor=chip.actor,
        stands_for=tuple(chip.names),
        acts=notification[1] if notification and notification[1]["value"] in chip.names else None,
        facts=(*chip.facts, constant(chip.text)),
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
