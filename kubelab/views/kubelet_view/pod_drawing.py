"""Draw the inside of a pod: its containers, and below them its volumes."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil

from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_label, draw_verdict
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.marks import CHANGED, GONE, MARK_INKS, draw_badge, draw_marked_box
from kubelab.views.core.drawing.picture import (
    LINES,
    STACK_BELOW,
    Picture,
    Piece,
    draw_path,
    draw_rect,
)
from kubelab.views.kubelet_view.containers import Container, Probe
from kubelab.views.kubelet_view.interior import Interior
from kubelab.views.kubelet_view.volumes import Volume

CONTAINERS_HEIGHT, LINKS_HEIGHT, VOLUME_HEIGHT = 126, 18, 38
MIN_WIDTH, MAX_WIDTH, GAP, INSET, LINE_HEIGHT = 150, 340, 14, 9, 16
MAX_RESULTS, RESULT_WIDTH, MORE_WIDTH = 6, 14, 60


def add_interior(picture: Picture, pod: Interior, x: float, y: float, w: float) -> float:
    """Draw the containers and the volumes in a given width, and return their bottom edge."""
    boxes, bottom = _add_containers(picture, pod["containers"], x, y, w)
    return _add_volumes(picture, pod["volumes"], boxes, x, bottom + LINKS_HEIGHT, w)


def _choose(ranks: Sequence[int], count: int) -> list[int]:
    """Return the indexes of the items with the lowest ranks, in their original order."""
    return sorted(sorted(range(len(ranks)), key=ranks.__getitem__)[:count])


def _is_failing(probe: Probe) -> bool:
    return probe["results"][-1:] == [False]


def _rank(container: Container) -> int:
    if container["state"] == "failed" or any(map(_is_failing, container["probes"])):
        return 0
    return 1 if container["mark"] else 2 if container["state"] in ("ready", "working") else 3


def _add_containers(
    picture: Picture, containers: list[Container], left: float, top: float, room: float
) -> tuple[dict[str, Piece], float]:
    """Return the boxes to which a volume can be linked, by name, and the bottom edge."""
    is_narrow = picture.width < STACK_BELOW
    # A single container leaves room for its replacement.
    columns = min(max(len(containers), 2), int((room + GAP) // (MIN_WIDTH + GAP)))
    columns, slots = (1, 6) if is_narrow else (columns, 2 * columns)
    chosen = _choose([_rank(one) for one in containers], slots - (len(containers) > slots))
    rows = ceil(min(len(containers), slots) / columns)
    w = room if is_narrow else min((room + GAP) / columns - GAP, MAX_WIDTH)
    h = CONTAINERS_HEIGHT if rows < 2 else (CONTAINERS_HEIGHT - 10) / 2
    boxes: dict[str, Piece] = {}
    x, y, bottom = left, top, top + h
    for number, index in enumerate(chosen, 1):
        one = containers[index]
        if is_narrow:
            h = 80 + LINE_HEIGHT * len(one["probes"])
        name, body = one["name"], _draw_container(one, w, h)
        if name in boxes and boxes[name].y == y:
            body += diagram.draw_arrowhead((-GAP, h / 2), (-2, h / 2), "line")
        boxes[name] = picture.put(
            f"container/{name}" + "/gone" * (one["mark"] == GONE),
            x,
            y,
            w,
            h,
            body,
            kind="container",
            name=name,
            state=one["state"],
            label=f"{one['mark']} {one['role']} {name}, {one['text']}".strip(),
            facts=(*one["facts"], constant(name)),
        )
        bottom = y + h
        x, y = (x + w + GAP, y) if number % columns else (left, bottom + 10)
    if hidden := len(containers) - len(chosen):
        _add_more(picture, "start", hidden, x, y)
        bottom = max(bottom, y + VOLUME_HEIGHT)
    return boxes if rows == 1 else {}, bottom


def _add_more(picture: Picture, stage: str, count: int, x: float, y: float) -> None:
    """Count the items that have no room. Selecting the count lists all of them."""
    words, h = f"{count} more", VOLUME_HEIGHT
    body = draw_label(0, h / 2 + 4, words, MORE_WIDTH, size=12, fill="muted")
    place, facts = (x, y, MORE_WIDTH, h), (constant(count),)
    picture.put(f"more/{stage}", *place, body, kind="station", name=stage, label=words, facts=facts)


def _draw_box(w: float, h: float, state: str, mark: str, radius: float) -> str:
    if state == "failed" and mark != GONE:
        box = diagram.draw_card(0, 0, w, h, failed=True, radius=radius)
    elif mark:
        box = draw_marked_box(0, 0, w, h, mark, radius=radius)
    elif state == "absent":
        box = draw_rect(0, 0, w, h, radius=radius, stroke="line", width=1, dash="1 3")
    else:
        fill, edge = ("soft", "rule") if state == "stopped" else ("paper", "line")
        box = draw_rect(0, 0, w, h, radius=radius, fill=fill, stroke=edge, width=1)
    return box + draw_badge(w - 8, -2, mark)


def _draw_container(one: Container, w: float, h: float) -> str:
    room, has_failed = w - 2 * INSET, one["state"] == "failed"
    ink = "muted" if one["mark"] == GONE or one["state"] in ("absent", "stopped") else "ink"
    title = f"{one['role']} {one['name']}"
    if measure_text(title, 12, True) > room:
        title = title.replace("container ", "", 1)
    body = _draw_box(w, h, one["state"], one["mark"], 8)
    body += draw_label(INSET, 18, title, room, bold=True, fill=ink)
    body += draw_label(INSET, 34, one["text"], room, fill="deep-alarm" if has_failed else ink)
    words, tone = one["image"], "muted"
    if one["change"]:
        words, tone = one["change"], MARK_INKS[CHANGED]
    elif one["cause"]:
        words, tone = one["cause"], "deep-alarm"
    probes = one["probes"] if one["state"] != "absent" else []
    failing = list(filter(_is_failing, probes))
    is_short = h < CONTAINERS_HEIGHT / 2
    if is_short and failing:
        return body + _draw_probe(failing[0], 50, room)
    body += draw_label(INSET, 50, words, room, size=12, fill=tone)
    if one["share"] is not None:
        tone = "alarm" if one["share"] >= 1 else "api"
        body += diagram.draw_meter(INSET, h - (5 if is_short else 9), room, one["share"], tone=tone)
    if is_short:
        return body
    pitch = LINE_HEIGHT if probes[2:] or h < CONTAINERS_HEIGHT else 19
    for row, probe in enumerate(probes, 1):
        body += _draw_probe(probe, 49 + pitch * row, room)
    return body + draw_label(INSET, h - 13, one["memory"], room, size=12, fill="muted")


def _draw_probe(probe: Probe, y: float, room: float) -> str:
    """Draw a probe's latest results, with the newest last."""
    body = draw_label(INSET, y, probe["name"], room, size=12)
    x, count = INSET + measure_text("readiness", 12) + 6, probe["count"]
    if not probe["results"]:
        return body + draw_label(x, y, "no result", room + INSET - x, size=12, fill="muted")
    fitting = int((room + INSET - x - measure_text(count, 12)) // RESULT_WIDTH)
    for result in probe["results"][-min(max(fitting, 1), MAX_RESULTS) :]:
        body += draw_verdict(x + 5, y - 4, passed=result, r=5)
        x += RESULT_WIDTH
    return body + draw_label(x + 2, y, count, room, size=12, fill="deep-alarm")


def _add_volumes(
    picture: Picture,
    volumes: list[Volume],
    boxes: dict[str, Piece],
    left: float,
    top: float,
    room: float,
) -> float:
    is_narrow = picture.width < STACK_BELOW
    slots = 4 if is_narrow else int((room + 8) // (MIN_WIDTH + 8))
    if len(volumes) > slots and not is_narrow:
        room -= MORE_WIDTH
        slots = int((room + 8) // (MIN_WIDTH + 8))
    ranks = [0 if one["state"] == "failed" else 1 if one["mark"] else 2 for one in volumes]
    chosen = _choose(ranks, slots)
    w = room if is_narrow else min((room + 8) / max(len(chosen), 1) - 8, 220)
    x, y, bottom, links = left, top, top, ""
    for lane, index in enumerate(chosen):
        one = volumes[index]
        kind, name = one["source"] or ("station", "secrets, volumes")
        label, body = f"{one['title']}, {one['text']}", _draw_volume(one, w)
        picture.put(
            f"volume/{index}",
            x,
            y,
            w,
            VOLUME_HEIGHT,
            body,
            kind=kind,
            name=name,
            state=one["state"],
            label=label,
            facts=(constant(label),),
        )
        if one["state"] == "ready" and y == top:
            users = [boxes[user] for user in one["users"] if user in boxes]
            links += "".join(_draw_mount(x + 28, y, box, lane) for box in users)
        bottom = y + VOLUME_HEIGHT
        x, y = (x, bottom + 10) if is_narrow else (x + w + 8, y)
    picture.add("mounts", 0, 0, links, layer=LINES)
    if hidden := len(volumes) - len(chosen):
        _add_more(picture, "secrets, volumes", hidden, x, y)
        bottom = y + VOLUME_HEIGHT
    return bottom


def _draw_volume(volume: Volume, w: float) -> str:
    state, room = volume["state"], w - 2 * INSET
    ink = "muted" if state == "absent" else "ink"
    tone = "deep-alarm" if state == "failed" else MARK_INKS.get(volume["mark"], "muted")
    body = _draw_box(w, VOLUME_HEIGHT, state, volume["mark"], 14)
    body += draw_label(w / 2, 17, volume["title"], room, size=12, fill=ink, anchor="middle")
    return body + draw_label(w / 2, 31, volume["text"], room, size=12, fill=tone, anchor="middle")


def _draw_mount(x: float, y: float, container: Piece, lane: int) -> str:
    """Link a volume to a container that exists. Each volume has a lane of its own."""
    if container.state == "absent":
        return ""
    margin, bend = 14 + 6 * lane, y - 13 + 4 * (lane % 3)
    end = min(max(x, container.x + margin), container.x + container.w - margin)
    route = [(x, y), (x, bend), (end, bend), (end, container.y + container.h)]
    return draw_path(diagram.build_route_path(route), stroke="line", width=1)
