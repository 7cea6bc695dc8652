"""Draw the graph of an app.

The boxes stand in columns if those fit, first with the names of their Services and claims, and then
without. Otherwise, as on a phone, each box lists its arrows below itself.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise

from kubelab.explain.checkup.graph.record import CLIENTS, HOST, ROUTE_KINDS, AppGraph, Arrow, Box
from kubelab.explain.checkup.graph.text import describe_box, describe_omitted, list_parts
from kubelab.sim.records.reasons import Subject
from kubelab.views.app_view.layout import MAX_ROW_GAP, Columns, Slot, arrange
from kubelab.views.core.drawing.diagram import Point, draw_arrowhead, draw_label, draw_verdict
from kubelab.views.core.drawing.fonts import measure_text, wrap_text
from kubelab.views.core.drawing.picture import (
    LABELS,
    LINES,
    Picture,
    draw_line,
    draw_path,
    draw_rect,
    draw_text,
    format_number,
)
from kubelab.views.core.drawing.shapes import draw_workload_stripe
from kubelab.views.core.drawing.workload_colors import WorkloadColors

BOX_HEIGHT, LINE_HEIGHT, LEGEND_HEIGHT = 40, 15, 20
PADDING, GAP, DISK_WIDTH = 11, 6, 18
MIN_BOX_WIDTH, MAX_BOX_WIDTH, MIN_CARD_WIDTH = 84, 270, 180
MIN_ARROW_WIDTH, FAILURE_WIDTH, MAX_ARROW_WIDTH = 34, 66, 130
# Among more arrows than this, a label would not tell which one it belongs to.
MAX_LABELED = 5
DOTS = "2 4"

# The color of each box.
type Tones = Mapping[str, str]


def read_tones(colors: WorkloadColors, graph: AppGraph) -> Tones:
    return {"/".join(one.subject): colors.get_tone(*one.subject) for one in graph.boxes}


class AppDrawing:
    """Draws one graph into a picture. `prefix` tells apart the pieces of two graphs."""

    def __init__(
        self,
        picture: Picture,
        graph: AppGraph,
        tones: Tones,
        prefix: str = "",
        *,
        is_clickable: bool = True,
    ) -> None:
        self.is_clickable = is_clickable
        self.picture, self.graph, self.tones, self.prefix = picture, graph, tones, prefix
        self.boxes = {one.subject: one for one in graph.boxes}
        self.columns = arrange(graph)
        linked = {slot for column in self.columns.slots for slot in column}
        self.loners = [one for one in graph.boxes if one.subject not in linked]
        # The left, top, right and bottom edges of the labels that have been drawn.
        self.labels: list[tuple[float, float, float, float]] = []

    def fits_columns(self, room: float) -> bool:
        return self._plan(room, is_detailed=False) is not None

    def fits_cards(self, room: float) -> bool:
        return self._measure_cards(self._sort_cards(self.graph.boxes), False) <= room

    def draw(self, top: float, room: float) -> float:
        """Draw the graph from `top`, within `room` if possible, and return where it ends."""
        for is_detailed in (True, False):
            if widths := self._plan(room, is_detailed=is_detailed):
                return self._draw_columns(top, room, widths, is_detailed=is_detailed)
        is_narrow = self._count_cards() < 3
        boxes = self._sort_cards(self.graph.boxes)
        is_detailed = is_narrow or self._measure_cards(boxes, True) <= room
        return self._draw_cards(boxes, top, is_detailed=is_detailed)

    # Columns.

    def _list_heights(self, *, is_detailed: bool) -> dict[Subject, float]:
        return {key: _measure_height(box, is_detailed) for key, box in self.boxes.items()}

    def _plan(self, room: float, *, is_detailed: bool) -> list[float] | None:
        """Return the width of each column, unless they are too tall or would cut names."""
        widths = [
            max(
                (
                    _measure_width(self.boxes[one], is_detailed)
                    for one in column
                    if one in self.boxes
                ),
                default=0,
            )
            for column in self.columns.slots
        ]
        needed = sum(widths) + sum(self._list_gaps())
        height = self.columns.measure(self._list_heights(is_detailed=is_detailed))
        height += self._measure_cards(self.loners, is_detailed)
        return widths if widths and needed <= self.picture.width and height <= room else None

    def _list_gaps(self) -> list[float]:
        """Return the least room between each two columns."""
        failing = {way[-1] for arrow, way in self.columns.ways.items() if arrow.is_origin}
        return [
            FAILURE_WIDTH if failing.intersection(column) else MIN_ARROW_WIDTH
            for column in self.columns.slots[1:]
        ]

    def _draw_columns(
        self, top: float, room: float, widths: list[float], *, is_detailed: bool
    ) -> float:
        heights, gaps = self._list_heights(is_detailed=is_detailed), self._list_gaps()
        room -= self._measure_cards(self.loners, is_detailed)
        height = min(self.columns.measure(heights, MAX_ROW_GAP), room)
        spare = (self.picture.width - sum(widths) - sum(gaps)) / len(gaps)
        middles, x = self.columns.place(heights, height), 0.0
        spans = {}
        for column, w, gap in zip(self.columns.slots, widths, [*gaps, 0], strict=True):
            for slot in column:
                spans[slot] = x, x + w, top + middles[slot]
                if isinstance(slot, Subject):
                    y = top + middles[slot] - heights[slot] / 2
                    self._put_box(self.boxes[slot], x, y, w, is_detailed=is_detailed)
            x += w + min(gap + spare, MAX_ARROW_WIDTH)
        # The labels of failures get their places first.
        for arrow in sorted(self.graph.arrows, key=lambda one: not one.is_origin):
            way, points = self.columns.ways[arrow], list[Point]()
            for slot in way:
                left, right, y = spans[slot]
                points += [(left, y), (right, y)]
            points = points[1:-1]
            points[0] = points[0][0], points[0][1] + _spread(self.columns, middles, arrow, 0)
            points[-1] = points[-1][0], points[-1][1] + _spread(self.columns, middles, arrow, -1)
            self._put_arrow(arrow, points, leads_back=way[0] != arrow.source)
        bottom = top + height
        if self.loners:
            return self._draw_cards(self.loners, bottom + GAP, is_detailed=is_detailed)
        return bottom

    def _put_arrow(self, arrow: Arrow, points: list[Point], *, leads_back: bool) -> None:
        data = f"M{_format(points[0])}"
        for (x1, y1), (x2, y2) in pairwise(points):
            middle = (x1 + x2) / 2 - 3
            data += f"C{_format((middle, y1))} {_format((middle, y2))} {_format((x2, y2))}"
        tone, (x, y) = _get_tone(arrow), points[0 if leads_back else -1]
        body = draw_path(data, stroke=tone, width=1.8, dash="" if arrow.was_sent else DOTS)
        body += draw_arrowhead((x + (1 if leads_back else -1), y), (x, y), tone)
        (x1, y1), (x2, y2) = points[-2:]
        x, y = (x1 + x2) / 2 - 3, (y1 + y2) / 2
        if arrow.is_origin:
            body += draw_verdict(x, y, passed=False)
        key = f"{self.prefix}call/{'/'.join((*arrow.source, *arrow.target))}"
        self.picture.add(key, 0, 0, body, layer=LINES, state=arrow.failure)
        if arrow.is_origin:
            self._put_label(key, wrap_text(arrow.failure, x2 - x1 - 6, 12, True), x, y, True)
        elif self._has_label(arrow) and measure_text(arrow.label, 12) <= x2 - x1 - 12:
            self._put_label(key, [arrow.label], x, y, False)

    def _has_label(self, arrow: Arrow) -> bool:
        """Check for a route's path, or for the variable that is all there is to an arrow."""
        ways = self.columns.ways
        column = next(one for one in self.columns.slots if ways[arrow][-1] in one)
        is_clear = sum(not set(way[1:]).isdisjoint(column) for way in ways.values()) <= MAX_LABELED
        is_needed = arrow.source.kind in ROUTE_KINDS or not arrow.was_sent
        return bool(arrow.label) and is_needed and is_clear

    def _put_label(self, key: str, lines: list[str], x: float, y: float, is_alarm: bool) -> None:
        """Write above or below a point, wherever there is room. A failure is written anyway."""
        w = max(measure_text(line, 12, is_alarm) for line in lines) + 2
        h, distance = 13 * len(lines), 7 if is_alarm else 3
        tops = [top for top in (y - distance - h, y + distance) if top >= 0]
        free = [
            top
            for top in tops
            if not any(
                x - w / 2 < right and left < x + w / 2 and top < lower and upper < top + h
                for left, upper, right, lower in self.labels
            )
        ]
        if not (free or is_alarm):
            return
        top = (free or tops)[0]
        self.labels.append((x - w / 2, top, x + w / 2, top + h + distance))
        body = draw_rect(-w / 2, 0, w, h, fill="paper")
        ink = "deep-alarm" if is_alarm else "muted"
        for row, line in enumerate(lines):
            body += draw_text(
                0, 10.5 + 13 * row, line, size=12, fill=ink, anchor="middle", bold=is_alarm
            )
        self.picture.add(f"label/{key}", x, top, body, layer=LABELS)

    # Cards.

    def _count_cards(self) -> int:
        return max(int((self.picture.width + GAP) // (MIN_CARD_WIDTH + GAP)), 1)

    def _list_calls(self, box: Box) -> list[Arrow]:
        return [one for one in self.graph.arrows if one.source == box.subject]

    def _stack(self, boxes: Sequence[Box], is_detailed: bool) -> list[tuple[int, float, float]]:
        """Return the column, the top and the bottom of each card, in rows from the left."""
        count = self._count_cards()
        # On a phone, one column has room for whole names, and reads in the order of the calls.
        bottoms, places = [0.0] * (count if count > 2 else 1), []
        for box in boxes:
            column = bottoms.index(min(bottoms))
            h = _measure_height(box, is_detailed) + LINE_HEIGHT * len(self._list_calls(box))
            places.append((column, bottoms[column], bottoms[column] + h + GAP))
            bottoms[column] += h + GAP
        return places

    def _measure_cards(self, boxes: Sequence[Box], is_detailed: bool) -> float:
        return max((bottom for *_, bottom in self._stack(boxes, is_detailed)), default=0)

    def _sort_cards(self, boxes: Sequence[Box]) -> list[Box]:
        order = [slot for column in self.columns.slots for slot in column]
        return sorted(
            boxes, key=lambda one: order.index(one.subject) if one.subject in order else len(order)
        )

    def _draw_cards(self, boxes: Sequence[Box], top: float, *, is_detailed: bool) -> float:
        count = self._count_cards()
        w = (self.picture.width + GAP) / (count if count > 2 else 1) - GAP
        for box, (column, y, _) in zip(boxes, self._stack(boxes, is_detailed), strict=True):
            x = column * (w + GAP)
            self._put_box(box, x, top + y, w, is_detailed=is_detailed)
            y += top + _measure_height(box, is_detailed)
            for row, arrow in enumerate(self._list_calls(box)):
                key = f"{self.prefix}call/{'/'.join((*arrow.source, *arrow.target))}"
                body = self._draw_call(arrow, w)
                self.picture.add(key, x, y + LINE_HEIGHT * row, body, state=arrow.failure)
        return top + self._measure_cards(boxes, is_detailed)

    def _draw_call(self, arrow: Arrow, w: float) -> str:
        tone, text = _get_tone(arrow), self.boxes[arrow.target].title
        if arrow.failure:
            text += f": {arrow.failure}"
        if arrow.label and measure_text(f"{text} ({arrow.label})", 12) <= w - 42:
            text += f" ({arrow.label})"
        body = draw_line(8, 9, 30, 9, stroke=tone, width=1.8, dash="" if arrow.was_sent else DOTS)
        body += draw_arrowhead((30, 9), (36, 9), tone)
        ink = "deep-alarm" if arrow.failure else "ink"
        return body + draw_label(41, 13, text, w - 42, size=12, fill=ink)

    # Boxes.

    def _put_box(self, box: Box, x: float, y: float, w: float, *, is_detailed: bool) -> None:
        (kind, name), h = box.subject, _measure_height(box, is_detailed)
        # Routes and Services are rules and not processes, so they are dashed.
        is_rule = kind in (*ROUTE_KINDS, "Service", HOST)
        fill, edge = ("tint-alarm", "deep-alarm") if box.mark else ("soft", "edge")
        width, dash = 2 if box.mark else 1, "5 4" if is_rule else ""
        body = draw_rect(0, 0, w, h, radius=8, fill=fill, stroke=edge, width=width, dash=dash)
        if not is_rule and kind != CLIENTS:
            body += draw_workload_stripe(h, self.tones[f"{kind}/{name}"])
        room = w - PADDING - 5
        body += draw_label(PADDING, 17, box.title, room, bold=True)
        ink = "deep-alarm" if box.mark or box.is_failing else "muted"
        status, space = describe_box(box), room - DISK_WIDTH * bool(box.claims)
        status = status if measure_text(status, 12) <= space else box.mark or status
        body += draw_label(PADDING, 33, status, space, size=12, fill=ink)
        for row, part in enumerate(list_parts(box) if is_detailed else (), 1):
            body += draw_label(PADDING, 33 + LINE_HEIGHT * row, part, room, size=12, fill="muted")
        if box.claims:
            body += _draw_disk(w - DISK_WIDTH, 24)
        is_stored = self.is_clickable and kind not in (CLIENTS, HOST)
        self.picture.put(
            f"{self.prefix}box/{kind}/{name}",
            x,
            y,
            w,
            h,
            body,
            kind=kind,
            name=name if is_stored else "",
            state=describe_box(box),
            label=", ".join([box.title, describe_box(box), *list_parts(box)]),
        )


def draw_legend(picture: Picture, graph: AppGraph, y: float) -> float:
    """Say what the kinds of arrow mean, and how much is left out. Return where that ends."""
    body, x = "", 0.0
    for was_sent, text in ((True, "requests sent"), (False, "only named")):
        if any(one.was_sent == was_sent for one in graph.arrows):
            tone, dash = ("deep-ok", "") if was_sent else ("muted", DOTS)
            body += draw_line(x, 12, x + 20, 12, stroke=tone, width=1.8, dash=dash)
            body += draw_text(x + 25, 16, text, size=12, fill="muted")
            x += measure_text(text, 12) + 38
    if graph.omitted:
        body += draw_label(x, 16, describe_omitted(graph), picture.width - x, size=12, fill="muted")
    if not body:
        return y
    picture.put("legend", 0, y, picture.width, LEGEND_HEIGHT, body)
    return y + LEGEND_HEIGHT


def _spread(columns: Columns, middles: dict[Slot, float], arrow: Arrow, end: int) -> float:
    """Return how far from the middle of its box an arrow starts or ends, to part it from others."""
    box, step = columns.ways[arrow][end], 1 if end == 0 else -2
    own = [one for one, way in columns.ways.items() if way[end] == box]
    own.sort(key=lambda one: middles[columns.ways[one][step]])
    return (own.index(arrow) - (len(own) - 1) / 2) * min(11, (BOX_HEIGHT - 8) / len(own))


def _measure_height(box: Box, is_detailed: bool) -> float:
    return BOX_HEIGHT + LINE_HEIGHT * len(list_parts(box)) * is_detailed


def _measure_width(box: Box, is_detailed: bool) -> float:
    status = describe_box(box) if is_detailed else box.mark or box.status
    widths = [
        measure_text(box.title, 13 if is_detailed else 12, True),
        measure_text(status, 12) + DISK_WIDTH * bool(box.claims),
        *(measure_text(one, 12) for one in (list_parts(box) if is_detailed else ())),
    ]
    return min(max(max(widths) + PADDING + 6, MIN_BOX_WIDTH), MAX_BOX_WIDTH)


def _get_tone(arrow: Arrow) -> str:
    return "deep-alarm" if arrow.failure else "deep-ok" if arrow.was_sent else "muted"


def _draw_disk(x: float, y: float) -> str:
    data = f"M{_format((x, y))}a6 2.5 0 0 0 12 0a6 2.5 0 0 0 -12 0v8a6 2.5 0 0 0 12 0v-8"
    return draw_path(data, stroke="muted", width=1.2)


def _format(point: Point) -> str:
    return f"{format_number(point[0])} {format_number(point[1])}"
