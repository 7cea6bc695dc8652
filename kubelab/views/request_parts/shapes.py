"""What the pictures of a lookup and of a request share: the client's card, gates and arrows."""

from __future__ import annotations

import glob
from dataclasses import replace
from typing import NamedTuple

from kubelab.views.core.controls.control import Control
from kubelab.views.core.drawing.diagram import (
    Point,
    add_arrow,
    build_route_path,
    draw_gate,
    draw_heptagon,
    draw_label,
    draw_panel,
    draw_verdict,
)
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    STACK_BELOW,
    Picture,
    Piece,
    draw_path,
)
from kubelab.views.request_parts.hops import Arrow, PolicyVerdict, shorten_policy_names

GATE_WIDTH, GATE_HEIGHT = 128, 40
# On a phone, arrows run in a margin of this width.
GUTTER = 22
# The start and width of each control in the client's card, as shares of the card's width.
SLOTS = {
    "pod": (0.06, 0.21),
    "name": (0.28, 0.28),
    "action": (0.57, 0.19),
    "ndots": (0.78, 0.205),
    "url": (0.28, 0.54),
    "send": (0.84, 0.145),
}
# The same on a phone, followed by the row.
PHONE_SLOTS = {
    "pod": (0.135, 0.39, 0),
    "ndots": (0.55, 0.43, 0),
    "name": (0.025, 0.52, 1),
    "action": (0.56, 0.42, 1),
    "url": (0.025, 0.95, 1),
    "send": (0.56, 0.42, 0),
}
# The pieces that have no part in a broken link, and give way to it.
ROOM = "ndots|queries|response|backends|(trail/(.*/)?)?(query|node|pod|gate|rule-table)/.*"


class Route(NamedTuple):
    """The points of a line, with the center of its label and the room for it."""

    points: list[Point]
    at: Point
    room: float


def start_picture(pod: str, tone: str, width: float, *, is_preview: bool = False) -> Picture:
    """Return a picture with the client's card, on which `place_control` puts the controls."""
    picture = Picture(height=HEIGHT, width=width, room=ROOM)
    height = 72 if width < STACK_BELOW else 50
    picture.put("card", 0, 0, width, height, draw_panel(width, height, dashed=is_preview))
    if "/" in pod:
        body = draw_heptagon(17, 17, r=16, tone=tone)
        y = 3 if width < STACK_BELOW else 8
        picture.put("card/pod", 9, y, 34, 34, body, kind="Pod", name=pod, label=f"Pod {pod}")
    return picture


def get_top(width: float) -> float:
    """Return where the space below the client's card begins."""
    return 84 if width < STACK_BELOW else 62


def place_control(control: Control, slot: str, width: float) -> Control:
    """Put a control into one of the `SLOTS` of the client's card."""
    (start, share), y = SLOTS[slot], 12
    if width < STACK_BELOW:
        start, share, row = PHONE_SLOTS[slot]
        y = 6 + 33 * row
    return replace(control, at=("card", round(start * width), y), width=round(share * width))


def add_gate(picture: Picture, key: str, decision: PolicyVerdict, x: float, y: float) -> None:
    """Add a NetworkPolicy's gate. Clicking it selects the policy."""
    passed, names = decision["passed"], shorten_policy_names(decision)
    picture.put(
        key,
        x,
        y,
        GATE_WIDTH,
        GATE_HEIGHT,
        draw_gate(GATE_WIDTH, names, passed=passed, caption="NetworkPolicy"),
        kind="NetworkPolicy",
        name=decision["policies"][0],
        state="ready" if passed else "failed",
        label=f"NetworkPolicy: {decision['fact']['value']}",
        facts=(decision["fact"],),
        stands_for=(f"*{glob.escape(decision['policy'])} allows this {decision['direction']} *",),
    )


def find_route(start: Piece, end: Piece, spread: float = 0) -> list[Point]:
    """Return a route between two pieces. The two directions are each `spread` from the middle."""
    if (end.x, end.y) < (start.x, start.y):
        return find_route(end, start, -spread)[::-1]
    edge, y = start.x + start.w, start.y + start.h / 2
    if end.x < edge:
        upper, lower = sorted((start, end), key=lambda piece: piece.y)
        if 20 <= lower.y - upper.y - upper.h <= 36:
            x = end.x + min(start.w, end.w) / 2 + spread
            points = [(x, upper.y + upper.h), (x, lower.y)]
            return points if upper is start else points[::-1]
        x = start.x - 14 - spread / 2
        y1, y2 = start.y + start.h - 7 - spread / 2, end.y + min(end.h / 2, 26) + spread
        return [(start.x, y1), (x, y1), (x, y2), (end.x, y2)]
    if end.x - edge < 24 and not start.y - end.h < end.y < start.y + start.h:
        x = end.x + end.w / 2
        return [(edge, y), (x, y), (x, end.y if end.y > y else end.y + end.h)]
    # The route is level with the smaller piece, as far as the larger one allows.
    y = (y if start.h <= end.h else end.y + end.h / 2) - spread
    y1, y2 = (min(max(y, one.y + 12 - spread), one.y + one.h - 12 - spread) for one in (start, end))
    x = (edge + end.x) / 2 + spread
    return [(edge, y1), (x, y1), (x, y2), (end.x, y2)] if y1 != y2 else [(edge, y), (end.x, y)]


def _place_label(picture: Picture, points: list[Point]) -> tuple[Point, float]:
    """Return the center and the room for a route's label, which gives way to a gate."""
    (x1, y1), (x2, y2) = points[0], points[-1]
    x, y = (x1 + x2) / 2, (min(y1, y2) - 11 if x1 < x2 else max(y1, y2) + 12)
    for gate in (piece for piece in picture.pieces if piece.kind == "NetworkPolicy"):
        if gate.x - 30 < x < gate.x + gate.w + 30 and gate.y - 8 < y < gate.y + gate.h + 8:
            return (x, y), 0
    is_level = abs(x2 - x1) > 50 and len(points) != 3 and picture.width >= STACK_BELOW
    return (x, y), abs(x2 - x1) - 6 if is_level else 0


def _plan_route(picture: Picture, start: Piece, end: Piece, spread: float) -> Route:
    points = find_route(start, end, spread)
    (x1, y1), (x2, y2) = points[0], points[-1]
    if x1 != x2 or len(points) > 2:
        return Route(points, *_place_label(picture, points))
    # On a phone, the note about kube-proxy fills the gap below the rules.
    note = picture.piece("proxy")
    is_taken = note and min(y1, y2) < note.y < max(y1, y2)
    return Route(points, (x1 + 56, (y1 + y2) / 2), 0 if is_taken else 90)


def add_message(
    picture: Picture, arrow: Arrow, tone: str, spread: float = 0, *, route: Route | None = None
) -> None:
    """Add the message of the current step, if both of its ends are in the picture."""
    start, end = picture.piece(arrow["source"]), picture.piece(arrow["target"])
    if start is None or end is None:
        return
    points, at, room = route or _plan_route(picture, start, end, spread)
    add_arrow(
        picture,
        start.key,
        end.key,
        points,
        sender=arrow["sender"],
        receiver=arrow["receiver"],
        tone=tone,
        words=arrow["words"] if measure_text(arrow["words"], 12) + 8 <= room else "",
        at=at,
        room=room,
        facts=arrow["facts"],
        failed=arrow["failed"],
    )


def add_trail(
    picture: Picture,
    source: str,
    target: str,
    ink: str,
    *,
    failed: bool = False,
    spread: float = 0,
    message: Arrow | None = None,
    route: Route | None = None,
) -> None:
    """Draw the way that an earlier message took. It ends in a cross if the message `failed`."""
    start, end = picture.piece(source), picture.piece(target)
    if start is None or end is None:
        return
    points = route.points if route else find_route(start, end, spread)
    ink = "deep-alarm" if failed else ink
    (x0, y0), (x, y) = points[-2:]
    dx, dy = (x > x0) - (x < x0), (y > y0) - (y < y0)
    body = draw_path(build_route_path(points), stroke=ink, width=2, dash="4 3" if failed else "")
    if failed and end.kind != "NetworkPolicy":
        body += draw_verdict(x - 10 * dx, y - 10 * dy, passed=False, r=9)
    else:
        wings = [(x - 8 * dx + side * dy, y - 8 * dy + side * dx) for side in (-5, 5)]
        body += draw_path(build_route_path([wings[0], (x, y), wings[1]], 0), stroke=ink, width=2)
    (x, y), room = _place_label(picture, points)
    if message and measure_text(message["words"], 12) <= room:
        body += draw_label(x, y + 4, message["words"], room, size=12, fill=ink, anchor="middle")
    facts = tuple(message["facts"] if message else ())
    picture.add(f"trail/{source}/{target}", 0, 0, body, layer=GROUND, facts=facts)
