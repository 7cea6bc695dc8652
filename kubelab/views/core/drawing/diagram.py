"""The shapes that all views share. Each shape has one meaning.

API objects are heptagons, components are cards, and nodes are frames. A card is gray until it
acts, and then takes its actor's color. Red marks a failure, always with a cross or a dashed border.

Functions that return a string produce SVG markup for the body of a piece. Functions named `add_…`
add whole pieces to a picture. All text is measured, and shortened if it would not fit.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from itertools import pairwise
from math import cos, hypot, pi, sin

from kubelab.views.core.drawing.evidence import Fact
from kubelab.views.core.drawing.fonts import clip_text, clip_words, measure_text, wrap_text
from kubelab.views.core.drawing.palette import SHADED
from kubelab.views.core.drawing.picture import (
    HEIGHT,
    LABELS,
    LINES,
    MIN_FONT_SIZE,
    Picture,
    Piece,
    draw_path,
    draw_rect,
    draw_text,
    format_number,
    translate_markup,
)

Point = tuple[float, float]


def get_tint(tone: str) -> str:
    """Return the pale background that belongs to an actor's color or to `alarm`."""
    return f"tint-{tone}" if tone in SHADED else "soft"


def get_deep_shade(tone: str) -> str:
    """Return the shade of a color that is readable as text or as a line on the background."""
    return f"deep-{tone}" if tone in SHADED else tone


def get_text_color_on(tone: str) -> str:
    """Return the color for text on top of a solid color."""
    return f"on-{tone}" if tone in SHADED else "paper"


def draw_label(
    x: float,
    y: float,
    words: str,
    room: float,
    *,
    size: float = 13,
    fill: str = "ink",
    anchor: str = "start",
    bold: bool = False,
    mono: bool = False,
) -> str:
    """Draw a line of text that is at most `room` wide.

    Text that is too wide first shrinks, down to `MIN_FONT_SIZE`, and is then shortened.
    """
    size = max(size, MIN_FONT_SIZE)
    while size > MIN_FONT_SIZE and measure_text(words, size, bold, mono) > room:
        size = max(size - 1, MIN_FONT_SIZE)
    words = clip_text(words, room, size, bold, mono)
    return draw_text(x, y, words, size=size, fill=fill, anchor=anchor, bold=bold, mono=mono)


def draw_paragraph(
    x: float,
    y: float,
    words: str,
    room: float,
    *,
    max_lines: int = 3,
    size: float = 13,
    fill: str = "ink",
    anchor: str = "start",
) -> tuple[str, float]:
    """Wrap text, starting on the baseline `y`. Return the markup and its height."""
    lines = wrap_text(words, room, size)
    if len(lines) > max_lines:
        lines[max_lines - 1 :] = [clip_words(" ".join(lines[max_lines - 1 :]), room, size)]
    step = size + 4
    markup = "".join(
        draw_text(x, y + row * step, line, size=size, fill=fill, anchor=anchor)
        for row, line in enumerate(lines)
    )
    return markup, len(lines) * step


def draw_empty_picture(hint: str, width: float) -> Picture:
    """Draw the picture of a view that has nothing to show, which says what it needs."""
    picture = Picture(HEIGHT, width=width)
    body, _ = draw_paragraph(
        0, 0, hint, width - 32, max_lines=6, size=14, fill="muted", anchor="middle"
    )
    picture.add("hint", width / 2, HEIGHT / 2 - 10, body)
    return picture


def draw_heading(x: float, y: float, words: str, room: float, *, anchor: str = "start") -> str:
    """Draw the quiet heading of a panel or column."""
    return draw_label(x, y, words, room, fill="muted", anchor=anchor)


@lru_cache(maxsize=1024)
def draw_heptagon(
    x: float, y: float, words: str = "", *, r: float = 14, tone: str = "api", style: str = "solid"
) -> str:
    """Draw an API object, centered on a point.

    Args:
        x: The center's x coordinate.
        y: The center's y coordinate.
        words: A name, which is written inside if it fits (see `fits_heptagon`).
        r: The radius.
        tone: The color.
        style: `solid` for an object that is ready, `outline` for one that is not, or `dashed` for
            one that is pending or being deleted.
    """
    corners = [(x + r * sin(2 * pi * n / 7), y - r * cos(2 * pi * n / 7)) for n in range(7)]
    outline = "M" + "L".join(f"{format_number(a)} {format_number(b)}" for a, b in corners) + "Z"
    solid = style == "solid"
    markup = draw_path(
        outline,
        fill=tone if solid else "paper",
        stroke="" if solid else get_deep_shade(tone),
        width=2 if r > 10 else 1.5,
        dash="" if style != "dashed" else "4 3" if r > 10 else "3 2",
    )
    if words and fits_heptagon(words, r):
        ink = get_text_color_on(tone) if solid else get_deep_shade(tone)
        markup += draw_text(x, y + 4.5, words, size=12, fill=ink, anchor="middle", bold=True)
    return markup


def fits_heptagon(words: str, r: float) -> bool:
    """Check whether a name can be written inside a heptagon of this radius."""
    return r >= 13 and measure_text(words, 12, True) <= 1.7 * r


@lru_cache(maxsize=1024)
def draw_card(
    x: float,
    y: float,
    w: float,
    h: float,
    *,
    tone: str = "",
    active: bool = False,
    failed: bool = False,
    radius: float = 8,
) -> str:
    """Draw the background of a component or a row.

    It is gray, or pale in a `tone`. It has a border if it is `active`, and is red and dashed if it
    has `failed`.
    """
    if failed:
        return draw_rect(
            x, y, w, h, radius=radius, fill="tint-alarm", stroke="deep-alarm", dash="5 4"
        )
    edge = get_deep_shade(tone or "ink") if active else ""
    return draw_rect(x, y, w, h, radius=radius, fill=get_tint(tone), stroke=edge, width=2)


def draw_component(
    w: float,
    h: float,
    name: str,
    actor: str,
    *,
    lines: Sequence[str] = (),
    active: bool = False,
    stopped: bool = False,
) -> str:
    """Draw a component: gray at rest, in its color while it acts, and red if it is stopped.

    The name and one of the `lines` below it need 46 px, and each further line needs 17 px.
    """
    tone = "alarm" if stopped else actor if active else ""
    markup = draw_card(0, 0, w, h, tone=tone, active=active, failed=stopped, radius=min(h / 4, 8))
    ink = get_deep_shade(tone) if tone else "ink"
    y, inset = 19 if lines or h > 40 else h / 2 + 4.5, 12 if w > 70 else 6
    markup += draw_label(inset, y, name, w - 2 * inset, bold=True, fill=ink)
    for row, line in enumerate(lines, 1):
        markup += draw_label(
            inset, y + 17 * row, line, w - 2 * inset, fill="ink" if tone else "muted"
        )
    return markup


def draw_panel(w: float, h: float, title: str = "", *, tone: str = "", dashed: bool = False) -> str:
    """Draw a background that groups related things, with an optional heading."""
    edge = get_deep_shade(tone or "line") if dashed else ""
    markup = draw_rect(0, 0, w, h, radius=10, fill=get_tint(tone), stroke=edge, width=1, dash="5 4")
    return markup + (draw_heading(12, 20, title, w - 24) if title else "")


def draw_node_frame(
    w: float, h: float, name: str, *, status: str = "", failed: bool = False
) -> str:
    """Draw a node as a frame. Its name and status take up the top 26 px."""
    markup = draw_rect(0, 0, w, h, radius=10, fill="paper", stroke="rule", width=1)
    if failed:
        markup = draw_card(0, 0, w, h, failed=True, radius=10)
    name_width = min(measure_text(name, 14, True), w - 24 - min(measure_text(status, 12), w / 2))
    markup += draw_label(12, 20, name, name_width, size=14, bold=True)
    if status:
        ink = "deep-alarm" if failed else "muted"
        markup += draw_label(20 + name_width, 20, status, w - 28 - name_width, fill=ink)
    return markup


@lru_cache(maxsize=1024)
def draw_verdict(x: float, y: float, *, passed: bool, r: float = 8) -> str:
    """Draw a green check mark or a red cross, centered on a point."""
    a, b, c = (format_number(r * share) for share in (0.62, 0.25, 0.85))
    d = f"M-{c} 0L-{b} {a}L{c} -{a}" if passed else f"M-{a} -{a}L{a} {a}M{a} -{a}L-{a} {a}"
    mark = draw_path(d, stroke="deep-ok" if passed else "deep-alarm", width=2.5)
    return translate_markup(x, y, mark.replace("<path", '<path stroke-linecap="round"'))


def draw_gate(w: float, name: str, *, passed: bool, caption: str) -> str:
    """Draw a check that a request must pass, such as a NetworkPolicy, under its caption."""
    h = 40
    markup = draw_card(0, 0, w, h, failed=not passed) + draw_verdict(15, h / 2, passed=passed, r=7)
    markup += draw_label(28, 16, caption, w - 36, size=12, fill="muted")
    return markup + draw_label(28, h - 8, name, w - 36, bold=True)


def draw_meter(x: float, y: float, w: float, fraction: float, *, tone: str = "muted") -> str:
    """Draw a thin bar that is filled to a fraction."""
    filled = min(max(fraction, 0), 1) * w
    markup = draw_rect(x, y, w, 5, radius=2.5, fill="fill")
    return markup + (draw_rect(x, y, max(filled, 3), 5, radius=2.5, fill=tone) if filled else "")


def get_port(piece: Piece, side: str, along: float = 0.5) -> Point:
    """Return a point on the `left`, `right`, `top` or `bottom` edge of a piece."""
    if side in ("left", "right"):
        return piece.x + piece.w * (side == "right"), piece.y + piece.h * along
    return piece.x + piece.w * along, piece.y + piece.h * (side == "bottom")


def build_route_path(points: Sequence[Point], radius: float = 6) -> str:
    """Return path data for a line through the points, with rounded corners."""
    return _build_route_path(tuple(points), radius)


@lru_cache(maxsize=1024)
def _build_route_path(points: Sequence[Point], radius: float) -> str:
    def move_toward(origin: Point, target: Point) -> str:
        length = hypot(target[0] - origin[0], target[1] - origin[1])
        share = min(radius / length, 0.5)
        return _format_point(_interpolate(origin, target, share))

    points = _without_repeats(points)
    data = f"M{_format_point(points[0])}"
    for before, corner, after in zip(points, points[1:], points[2:], strict=False):
        data += (
            f"L{move_toward(corner, before)}Q{_format_point(corner)} {move_toward(corner, after)}"
        )
    return f"{data}L{_format_point(points[-1])}"


def draw_link(points: Sequence[Point]) -> str:
    """Draw a faint connection on which no message is traveling."""
    return draw_path(build_route_path(points), stroke="rule")


def add_arrow(
    picture: Picture,
    source: str,
    target: str,
    points: Sequence[Point],
    *,
    sender: Fact,
    receiver: Fact,
    tone: str,
    words: str = "",
    at: Point | None = None,
    room: float = 280,
    above: bool = False,
    facts: Sequence[Fact] = (),
    dashed: bool = False,
    failed: bool = False,
    dropped: bool = False,
    beat: int = 1,
    event: int = 0,
) -> None:
    """Add a message that travels from one piece to another.

    Args:
        picture: The picture, which must already contain both pieces.
        source: The key of the piece that stands for the sender.
        target: The key of the piece that stands for the receiver.
        points: The route, from the edge of the source to the edge of the target.
        sender: The fact that names the sender, usually `cite(event, "actor")`.
        receiver: The fact that names the receiver, usually `cite(event, "target")`.
        tone: The color.
        words: The label, if there is one.
        at: The center of the label. The default is the middle of the longest segment.
        room: The maximum width of the label.
        above: Whether the label rests on the point `at`.
        facts: The facts behind the numbers in the label.
        dashed: Whether the message is a watch event.
        failed: Whether the message is an error or was dropped.
        dropped: Whether the route stops short of the target, and ends in a cross.
        beat: The position in the animation. Arrows with the same beat travel together.
        event: The event that the arrow links to. The default is the receiver's or the sender's.
    """
    points = _without_repeats(points)
    tone = "alarm" if failed or dropped else tone
    tip = draw_arrowhead(points[-2], points[-1], tone)
    if dropped:
        tip = f'<g class="tip">{draw_verdict(*points[-1], passed=False)}</g>'
    way = build_route_path(points)
    line = draw_path(way, stroke=get_deep_shade(tone), width=2.5, dash="4 3" if dashed else "")
    key = f"arrow/{beat}/{source}/{target}"
    picture.add(
        key,
        0,
        0,
        line.replace("<path", '<path class="way"') + tip,
        layer=LINES,
        state="dropped" if dropped else "",
        actor=tone,
        event=event or receiver.get("event") or sender.get("event"),
        way=way,
        beat=beat,
        ends=(source, target),
        facts=(sender, receiver),
    )
    if not words:
        return
    words = clip_text(words, min(room, picture.width - 2) - 8, 12)
    w, h = measure_text(words, 12) + 8, 16
    body = draw_rect(-w / 2, -h / 2, w, h, fill="paper")
    body += draw_text(0, 4, words, size=12, fill=get_deep_shade(tone), anchor="middle")
    longest = max(pairwise(points), key=lambda s: hypot(s[1][0] - s[0][0], s[1][1] - s[0][1]))
    x, y = at or _interpolate(*longest, 0.5)
    picture.add(
        f"label/{key}",
        min(max(x, w / 2 + 1), picture.width - w / 2 - 1),
        y - (h / 2 + 3) * above,
        body,
        layer=LABELS,
        kind="message",
        name=f"{source}>{target}",
        label=words,
        actor=tone,
        event=event or receiver.get("event") or sender.get("event"),
        w=w,
        h=h,
        facts=(sender, receiver, *facts),
    )


def draw_arrowhead(before: Point, end: Point, tone: str) -> str:
    """Draw the tip of a line that comes from `before`."""
    length = hypot(end[0] - before[0], end[1] - before[1]) or 1
    dx, dy = (end[0] - before[0]) / length, (end[1] - before[1]) / length
    x, y = end[0] - 9 * dx, end[1] - 9 * dy
    corners = [end, (x - 5 * dy, y + 5 * dx), (x + 5 * dy, y - 5 * dx)]
    outline = "M" + "L".join(map(_format_point, corners)) + "Z"
    return f'<g class="tip">{draw_path(outline, fill=get_deep_shade(tone))}</g>'


def _without_repeats(points: Sequence[Point]) -> list[Point]:
    distinct = [points[0], *(b for a, b in pairwise(points) if a != b)]
    return distinct if len(distinct) > 1 else [points[0], points[0]]


def _interpolate(a: Point, b: Point, share: float) -> Point:
    return a[0] + (b[0] - a[0]) * share, a[1] + (b[1] - a[1]) * share


def _format_point(point: Point) -> str:
    return f"{format_number(point[0])} {format_number(point[1])}"
