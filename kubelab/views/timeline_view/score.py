"""Draw the causes and effects of an event as marks, with one row for each actor.

Each mark has its own column, in chronological order, and long idle periods are collapsed. The last
row counts the unrelated decisions in between. If the chain is too long for the width, only its
first event and the events near the focus are drawn.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any, NamedTuple

from kubelab.views.core.evidence import compute, constant, count_events
from kubelab.views.core.fonts import clip_text, measure_text, wrap_text
from kubelab.views.core.picture import (
    GROUND,
    LINES,
    Picture,
    draw_line,
    draw_path,
    draw_rect,
    draw_text,
    format_number,
)
from kubelab.views.core.shapes import draw_disc

LANES = ("you", "api", "etcd", "controllers", "scheduler", "kubelet", "proxy", "dns")
NAMES = {
    "you": "You",
    "api": "API server",
    "etcd": "etcd",
    "controllers": "controllers",
    "scheduler": "scheduler",
    "kubelet": "kubelets",
    "proxy": "kube-proxy",
    "dns": "DNS",
}
# The width of the row names, the height of the captions, the row height, and a mark's radius.
LEFT, TOP, ROW, R = 104.0, 24.0, 38.0, 6.0
# The minimum and maximum distance between marks, and the width of a collapsed period.
MIN_SPACING, MAX_SPACING, GAP = 12.5, 76.0, 54.0
QUIET_NS = 2_000_000_000
# The minimum width of a box that counts unrelated events.
MIN_COUNT_WIDTH = 52.0


class Axis(NamedTuple):
    """The visible marks, their x positions, and the number of events omitted before each."""

    marks: list[dict[str, Any]]
    x: dict[int, float]
    folded: dict[int, int]
    lanes: list[str]

    def get_row_y(self, lane: str) -> float:
        """Return the y position of an actor's row."""
        return TOP + ROW * (self.lanes.index(lane) + 0.6)

    @property
    def bottom(self) -> float:
        """The bottom edge of the rows."""
        return TOP + ROW * len(self.lanes) + 12


def draw(data: dict[str, Any], width: float) -> Picture:
    picture = Picture(height=0, width=width)
    if not data["marks"]:
        for at, words in enumerate(wrap_text(explain_empty(data), width - 8, 15)):
            body = draw_text(0, 17, words, size=15)
            picture.put(f"hint/{at}", 8, 16 + 22 * at, width - 8, 22, body)
        return picture
    axis = _build_axis(data, width)
    # Packets share the kubelets' row, but no kubelet forwards them.
    has_packets = any(mark.get("in_kernel") for mark in axis.marks)
    names = NAMES | {"kubelet": "nodes"} if has_packets else NAMES
    for lane in axis.lanes:
        body = draw_disc(8, 0, lane) + draw_text(20, 4, names[lane], size=13)
        body += draw_line(LEFT - 8, 0, width, 0, stroke="rule", width=1)
        picture.put(f"lane/{lane}", 0, axis.get_row_y(lane), width, 8, body, layer=GROUND)
    _draw_captions(picture, data, axis)
    _draw_time_axis(picture, data, axis)
    _draw_other_counts(picture, data, axis)
    _draw_compared_range(picture, data, axis)
    _draw_cause_lines(picture, data, axis)
    _draw_labels(picture, axis)
    for mark in axis.marks:
        _draw_mark(picture, mark, (axis.x[mark["event"]], axis.get_row_y(mark["actor"])))
    return picture


def explain_empty(data: dict[str, Any]) -> str:
    """Explain why the timeline is empty, and what to do next."""
    if data["only"]:
        return f"No events match {', '.join(data['only'])}. Clear the filters to see all events."
    return "There are no decisions yet. Apply a manifest, then press Step."


def _build_axis(data: dict[str, Any], width: float) -> Axis:
    """Choose the marks that fit, and assign their positions."""
    room = width - LEFT - 16
    kept, folded = _choose_marks(data, int(room / MIN_SPACING))
    while len(kept) > 3 and _count_gaps(kept, folded) * GAP + MIN_SPACING * len(kept) > room:
        kept, folded = _choose_marks(data, len(kept) - 1)
    step = (room - _count_gaps(kept, folded) * GAP) / max(len(kept), 1)
    step = min(max(step, MIN_SPACING * 0.6), MAX_SPACING)
    x, places = LEFT + 8, {kept[0]["event"]: LEFT + 8}
    for before, mark in pairwise(kept):
        x += step + GAP * _is_gap(before, mark, folded)
        places[mark["event"]] = x
    there = {mark["actor"] for mark in kept}
    return Axis(kept, places, folded, [lane for lane in LANES if lane in there])


def _choose_marks(data: dict[str, Any], most: int) -> tuple[list[dict[str, Any]], dict[int, int]]:
    """Choose up to `most` marks: the first cause, the latest causes and the first effects.

    Also return the number of omitted causes, keyed by the mark that follows them.
    """
    marks, earlier = data["marks"], data["earlier"]
    before = [mark for mark in marks if mark["event"] <= data["focus"]]
    after = [mark for mark in marks if mark["event"] > data["focus"]]
    after = after[: max(most // 3, most - len(before))]
    room = max(most - len(after), 2)
    if len(before) > room:
        earlier += len(before) - room
        before = [before[0], *before[-(room - 1) :]]
    return before + after, {before[1]["event"]: earlier} if earlier else {}


def _is_gap(before: dict[str, Any], mark: dict[str, Any], folded: dict[int, int]) -> bool:
    return mark["event"] in folded or mark["ns"] - before["ns"] > QUIET_NS


def _count_gaps(kept: list[dict[str, Any]], folded: dict[int, int]) -> int:
    return sum(_is_gap(before, mark, folded) for before, mark in pairwise(kept))


def _draw_captions(picture: Picture, data: dict[str, Any], axis: Axis) -> None:
    """Label the focused event, its causes on the left, and its effects on the right."""
    here = axis.x.get(data["focus"])
    if here is None:
        return
    caption = "this event"
    half = measure_text(caption, 12, True) / 2
    middle = min(max(here, LEFT + half), picture.width - half)
    picture.put(
        "caption/here",
        middle - half,
        0,
        2 * half,
        18,
        draw_text(half, 13, caption, size=12, bold=True, anchor="middle"),
    )
    first, last = min(axis.x.values()), max(axis.x.values())
    body = draw_line(0, 18, 0, axis.bottom - 8, stroke="rule", width=1.5)
    picture.add("caption/line", here, 0, body, layer=GROUND)
    for key, words, start, end in (
        ("causes", ("what led to it →", "causes →", "causes"), first - R, middle - half - 10),
        (
            "effects",
            ("→ what followed from it", "→ effects", "effects"),
            middle + half + 10,
            picture.width if last > here else 0,
        ),
    ):
        caption = next(
            (caption for caption in words if measure_text(caption, 12) <= end - start), ""
        )
        there = first < here if key == "causes" else last > here
        if caption and there:
            w = measure_text(caption, 12)
            x = end - w if key == "causes" else start
            body = draw_text(0, 13, caption, size=12, fill="muted")
            picture.put(f"caption/{key}", x, 0, w, 18, body)


def _draw_time_axis(picture: Picture, data: dict[str, Any], axis: Axis) -> None:
    """Draw the time axis and its collapsed periods."""
    top = axis.bottom
    picture.put("times", 0, top, LEFT - 10, 18, draw_text(20, 13, "time", size=12, fill="muted"))
    free = LEFT - 4
    for at, mark in enumerate(axis.marks):
        before = axis.marks[at - 1] if at else None
        x = axis.x[mark["event"]]
        if before is not None and _is_gap(before, mark, axis.folded):
            _draw_gap(picture, axis, before, mark, data["causes"])
        caption = _format_time(mark["ns"])
        w = measure_text(caption, 12)
        start = min(x - R, picture.width - w)
        same = before is not None and _format_time(before["ns"]) == caption
        if start < free or same:
            continue
        body = draw_line(x - start, 0, x - start, 4, stroke="muted", width=1)
        body += draw_text(0, 15, caption, size=12, fill="muted")
        picture.put(f"time/{mark['event']}", start, top, w, 18, body, facts=(mark["time"],))
        free = start + w + 10


def _draw_gap(
    picture: Picture, axis: Axis, before: dict[str, Any], mark: dict[str, Any], causes: list[int]
) -> None:
    """Draw a collapsed period, labeled with its duration and the number of omitted causes."""
    middle = (axis.x[before["event"]] + axis.x[mark["event"]]) / 2
    seconds = (mark["ns"] - before["ns"]) // 1_000_000_000
    caption = f"{seconds} s" if seconds < 120 else f"{seconds // 60} min"
    more = axis.folded.get(mark["event"], 0)
    captions = [f"{more} more"] if more else []
    captions += [caption] if mark["ns"] - before["ns"] > QUIET_NS else []
    w = max(*(measure_text(caption, 12) + 4 for caption in captions), GAP - 16)
    body = draw_rect(0, 0, w, axis.bottom - TOP - 2, fill="room", radius=4)
    picture.add(f"folded/{mark['event']}", middle - w / 2, TOP, body, layer=GROUND)
    body = "".join(
        draw_text(w / 2, 12 - 15 * line_number, caption, size=12, anchor="middle")
        for line_number, caption in enumerate(captions)
    )
    unit = constant(1_000_000_000 * (1 if seconds < 120 else 60))
    facts = (
        compute("whole quotient", compute("difference", mark["time"], before["time"]), unit),
        count_events(cause for cause in causes if before["event"] < cause < mark["event"]),
    )
    picture.put(f"gap/{mark['event']}", middle - w / 2, axis.bottom - 18, w, 16, body, facts=facts)


def _draw_other_counts(picture: Picture, data: dict[str, Any], axis: Axis) -> None:
    """Draw the counts of unrelated decisions between the marks."""
    top = axis.bottom + 24
    if not sum(data["others"].values()):
        return
    body = draw_text(20, 14, "others", size=12, fill="muted")
    picture.put("others", 0, top, LEFT - 10, 20, body)
    start, marks = LEFT, axis.marks
    counted: list[int] = []
    for at, mark in enumerate(marks):
        until = marks[at + 1]["event"] if at + 1 < len(marks) else None
        counted += [
            event
            for event in data["other_events"]
            if mark["event"] <= event and (until is None or event < until)
        ]
        count = len(counted)
        end = picture.width if until is None else axis.x[until]
        if until is None:
            end = min(end, max(axis.x[mark["event"]], start) + 2 * MIN_COUNT_WIDTH)
        elif end - start < MIN_COUNT_WIDTH:
            continue
        if count:
            caption = "1 other" if count == 1 else f"{count} others"
            caption = caption if measure_text(caption, 12) <= end - start - 7 else str(count)
            body = draw_rect(
                0, 0, end - start - 3, 20, radius=4, fill="soft", stroke="rule", width=1
            )
            body += draw_text(
                (end - start - 3) / 2, 14, caption, size=12, anchor="middle", fill="muted"
            )
            picture.put(
                f"others/{mark['event']}",
                start,
                top,
                end - start - 3,
                20,
                body,
                label=f"{caption} in between",
                facts=(count_events(counted),),
            )
            counted = []
        start = end


def _draw_compared_range(picture: Picture, data: dict[str, Any], axis: Axis) -> None:
    """Outline the range of events whose start and end the views compare."""
    inside = [x for event, x in axis.x.items() if event > (data["since"] or 0)]
    if data["since"] is None or not inside:
        return
    start, end = min(inside) - 10, max(inside) + 10
    body = draw_rect(0, 0, end - start, axis.bottom - TOP, stroke="ink", radius=6, dash="6 4")
    picture.add("stretch", start, TOP, body, layer=GROUND)


def _format_time(ns: int) -> str:
    seconds = ns / 1_000_000_000
    return f"{int(seconds // 60):02d}:{seconds % 60:06.3f}"


def _draw_cause_lines(picture: Picture, data: dict[str, Any], axis: Axis) -> None:
    """Draw a line from each cause to its effect. It is dashed if no message took that path."""
    lanes = {mark["event"]: axis.get_row_y(mark["actor"]) for mark in axis.marks}
    body = ""
    for cause, effect in data["arcs"]:
        if cause in lanes and effect in lanes:
            (x1, y1), (x2, y2) = (axis.x[cause], lanes[cause]), (axis.x[effect], lanes[effect])
            middle = format_number((x1 + x2) / 2)
            body += draw_path(
                f"M{format_number(x1)} {format_number(y1)}C{middle} {format_number(y1)} {middle} "
                f"{format_number(y2)} "
                f"{format_number(x2)} {format_number(y2)}",
                stroke="ink",
                width=1.5,
                dash="3 4" if [cause, effect] in data["indirect"] else "",
            )
    if body:
        picture.add("arcs", 0, 0, body, layer=LINES)
    if any(cause in lanes and effect in lanes for cause, effect in data["indirect"]):
        legend = draw_line(0, 9, 17, 9, stroke="ink", width=1.5, dash="3 4")
        legend += draw_text(20, 13, "no message", size=11, fill="muted")
        picture.put("caption/indirect", 0, 0, LEFT - 10, 18, legend)


def _draw_labels(picture: Picture, axis: Axis) -> None:
    """Label each mark with its action, if there is room before the next mark."""
    for lane in axis.lanes:
        row = [mark for mark in axis.marks if mark["actor"] == lane]
        free = LEFT - 8
        for at, mark in enumerate(row):
            x, here = axis.x[mark["event"]], mark["here"]
            end = axis.x[row[at + 1]["event"]] - R - 2 if at + 1 < len(row) else picture.width
            if at + 1 < len(row) and row[at + 1]["here"]:
                end -= 6
            w = measure_text(mark["verb"], 12, here)
            start = max(min(x - R, picture.width - w), free)
            if here and start + w > end:
                start, end = max(x + R - w, free), x + R
            room = min(end + 0.5, picture.width + 0.01) - start
            if w > room and (room < 46 or not here):
                continue
            caption = clip_text(mark["verb"], room, 12, here)
            w = measure_text(caption, 12, here)
            body = draw_rect(-2, 0, w + 4, 14, fill="paper", radius=2)
            body += draw_text(0, 11, caption, size=12, bold=here, fill="ink" if here else "muted")
            picture.put(
                f"said/{mark['event']}",
                start,
                axis.get_row_y(lane) - 24,
                w,
                14,
                body,
                facts=tuple(mark["facts"]),
            )
            free = start + w + 6


def _draw_mark(picture: Picture, mark: dict[str, Any], place: tuple[float, float]) -> None:
    here = mark["here"]
    body = draw_disc(0, 0, mark["actor"], R)
    if here:
        body = (
            draw_rect(
                -R - 4,
                -R - 4,
                2 * R + 8,
                2 * R + 8,
                radius=R + 4,
                fill="paper",
                stroke="ink",
                width=2.5,
            )
            + body
        )
    picture.add(
        f"mark/{mark['event']}",
        *place,
        body,
        kind="event",
        name=str(mark["event"]),
        actor=mark["actor"],
        event=mark["event"],
        ring=here,
        state="ready",
        label=f"{mark['who']}: {mark['verb']}",
    )
