"""Draw the load view: five charts on one time axis, with markers above and failures below."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from functools import partial
from itertools import groupby
from operator import itemgetter
from typing import NamedTuple

from kubelab.views.core import diagram
from kubelab.views.core.diagram import draw_label, get_deep_shade, get_tint
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.picture import (
    GROUND,
    HEIGHT,
    LINES,
    ROW_HEIGHT,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_path,
    draw_rect,
    format_number,
    translate_markup,
)
from kubelab.views.load_view.frame import Frame
from kubelab.views.load_view.markers import PRIORITY

# The height of each chart.
HEIGHTS = {"requests": 50, "errors": 38, "latency": 66, "cpu": 50, "pods": 38}
TITLES = {
    "requests": "requests",
    "errors": "errors",
    "latency": "latency",
    "cpu": "CPU",
    "pods": "replicas",
}
PERCENTILES = (("p50", "api"), ("p95", "scheduler"), ("p99", "etcd"))
TOP, GAP, FAILURE_HEIGHT = 26, 10, 25
MARKER_WIDTH = 11
# These markers are frequent, so they get no label and only fill the remaining space.
UNLABELED_MARKERS = ("endpoints", "exit")
# The height of the note above the latency chart.
NOTE_HEIGHT = 12
TIME_STEPS = (10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600)


class Chart(NamedTuple):
    """The box of one chart, and the times and values that it covers."""

    x: float
    y: float
    w: float
    h: float
    start: float
    span: float
    top: float = 1.0

    def time_to_x(self, time: float) -> float:
        return min(max((time - self.start) / self.span, 0), 1) * self.w

    def value_to_y(self, value: float) -> float:
        return self.h * (1 - min(value / self.top, 1))


def round_up(value: float) -> float:
    """Return the smallest round number, such as 2, 40 or 500, that is at least a value."""
    power = 10.0 ** math.floor(math.log10(value))
    return next(step * power for step in (1, 2, 3, 4, 5, 6, 8, 10) if step * power >= value * 0.999)


def format_latency(seconds: float) -> str:
    """Format a latency."""
    if seconds >= 1:
        return f"{seconds:.1f} s"
    return f"{seconds * 1000:.1f} ms" if seconds < 0.01 else f"{seconds * 1000:.0f} ms"


def format_elapsed_time(seconds: float) -> str:
    """Format the time since the cluster started."""
    minutes, rest = divmod(round(seconds), 60)
    return (
        f"{minutes // 60}:{minutes % 60:02}:{rest:02}" if minutes >= 60 else f"{minutes}:{rest:02}"
    )


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame of the load view."""
    picture = Picture(HEIGHT - ROW_HEIGHT, width=width)
    if not data["columns"]:
        _draw_hint(picture, data)
        return picture
    is_narrow = width < STACK_BELOW
    left = 96 if is_narrow else 124
    caveats = describe_caveats(data)
    if "ended" in data:
        caveats = f"the results end at {format_elapsed_time(data['ended'])}; {caveats}"
    y, charts = TOP, {}
    for name, height in HEIGHTS.items():
        chart = Chart(left, y, width - left - 52, height, data["start"], data["span"])
        if name == "latency":
            note = draw_label(
                0,
                8,
                caveats + "answered requests only, not timeouts",
                width - left - 4,
                size=11,
                fill="ink" if caveats else "muted",
            )
            picture.add("note/latency", left + 4, y, note)
            chart = chart._replace(y=y + NOTE_HEIGHT, h=height - NOTE_HEIGHT)
        charts[name] = chart._replace(top=_get_axis_max(name, data["columns"]))
        _draw_heading(picture, charts[name], name, data["latest"])
        y += height + GAP
    _draw_series(picture, charts, data["columns"])
    _draw_errors(picture, charts["errors"], data)
    _draw_markers(picture, charts["requests"], y - GAP, data)
    _draw_time_axis(picture, charts["pods"])
    _draw_failures(picture, y + 14, data, rows=4 if is_narrow else 2)
    return picture


def describe_caveats(data: Frame, ending: str = "; ") -> str:
    text = f"a stand-in answered in place of your app{ending}" if "stand_in" in data else ""
    if share := data.get("sampled"):
        text += f"{share:.1%} of requests were sampled, not run by the app{ending}"
    return text


def describe_failure(failure: Frame) -> str:
    """Give the reason for a kind of failure, with the time of the last one if it has stopped."""
    ended = failure["ended"]
    prefix = "" if ended is None else f"last seen at {format_elapsed_time(ended)}: "
    return f"{prefix}{failure['reason']}"


def _draw_hint(picture: Picture, data: Frame) -> None:
    w, h = picture.width, picture.height
    if data["name"]:
        title, hint = "No results yet", "Press Step or Run. Results are recorded once per second."
    else:
        title = "No load is running"
        hint = "Enter a URL and press Start, or call c.load.start(url, rps) in a cell."
    body = diagram.draw_panel(w, h) + draw_label(
        w / 2, h / 2 - 10, title, w, size=15, bold=True, anchor="middle"
    )
    body += diagram.draw_paragraph(w / 2, h / 2 + 14, hint, w - 30, fill="muted", anchor="middle")[
        0
    ]
    picture.put("hint", 0, 0, w, h, body)


def _get_axis_max(name: str, columns: Sequence[Frame]) -> float:
    """Return the value at the top of a chart."""
    if name == "latency":
        return round_up(max([0.001, *(c["latency"][2] * 1.05 for c in columns if c["latency"])]))
    if name == "cpu":
        return round_up(max(0.1, *(max(c["cpu"], c["limit"]) * 1.05 for c in columns)))
    highest = max(column[name] for column in columns)
    return round_up(highest + 1 if name == "pods" else max(1, highest))


def _draw_heading(picture: Picture, chart: Chart, name: str, latest: dict[str, Fact]) -> None:
    """Draw a chart's background, its scale on the right, and its latest value on the left."""
    top = format_latency(chart.top).replace(".0 ", " ") if name == "latency" else f"{chart.top:g}"
    body = draw_rect(0, 0, chart.w, chart.h, fill="soft", radius=3)
    body += draw_label(chart.w + 5, 9, top, 47, size=11, fill="muted")
    body += draw_label(chart.w + 5, chart.h, "0", 47, size=11, fill="muted")
    scale = (constant(chart.top), constant(0))
    picture.put(f"chart/{name}", *chart[:4], body, layer=GROUND, facts=scale)

    room = chart.x - 8
    body = diagram.draw_heading(0, 11, TITLES[name], room)
    if name == "latency":
        facts = tuple(latest[field] for field, _ in PERCENTILES)
        for row, (field, tone) in enumerate(reversed(PERCENTILES)):
            y, value = 29 + 16 * row, latest[field]["value"]
            body += draw_label(0, y, field, 30, bold=True, fill=get_deep_shade(tone))
            body += draw_label(32, y, format_latency(value) if value else "none", room - 32)
    else:
        facts, value = (latest[name],), latest[name]["value"]
        words = {"cpu": f"{value:.2f} cores", "pods": f"{value} in pool"}.get(
            name, f"{value} per s"
        )
        ink = get_deep_shade("alarm") if name == "errors" and value else "ink"
        body += draw_label(0, 30, words, room, size=15, bold=True, fill=ink)
    height = HEIGHTS[name]
    picture.put(f"value/{name}", 0, chart.y + chart.h - height, room, height, body, facts=facts)


def _build_line_segments(
    chart: Chart, columns: Sequence[Frame], value: Callable[[Frame], float | None], *, steps: bool
) -> list[list[tuple[float, float]]]:
    """Return the stretches of a line. It is interrupted where there is no value."""
    stretches: list[list[tuple[float, float]]] = []
    end = -math.inf
    for column in columns:
        if (amount := value(column)) is None:
            continue
        left, right, y = (
            chart.time_to_x(column["from"]),
            chart.time_to_x(column["to"]),
            chart.value_to_y(amount),
        )
        if column["from"] > end + 0.5:
            stretches.append([(left, y)])
        stretches[-1] += [(left, y), (right, y)] if steps else [(right, y)]
        end = column["to"]
    return stretches


def _draw_curve(
    chart: Chart,
    stretches: list[list[tuple[float, float]]],
    tone: str,
    *,
    fill: bool,
    dash: str = "",
) -> str:
    area = outline = ""
    for points in stretches:
        data = "L".join(f"{format_number(x)} {format_number(y)}" for x, y in points)
        outline += f"M{data}"
        area += (
            f"M{format_number(points[0][0])} {format_number(chart.h)}"
            f"L{data}V{format_number(chart.h)}Z"
        )
    return (draw_path(area, fill=get_tint(tone)) if fill else "") + draw_path(
        outline, stroke=get_deep_shade(tone), dash=dash
    )


def _draw_series(picture: Picture, charts: dict[str, Chart], columns: Sequence[Frame]) -> None:
    for name, tone in (("requests", "api"), ("cpu", "kubelet"), ("pods", "controllers")):
        chart = charts[name]
        points = _build_line_segments(chart, columns, itemgetter(name), steps=name == "pods")
        body = _draw_curve(chart, points, tone, fill=True)
        if name == "cpu" and (
            limit := _build_line_segments(chart, columns, lambda c: c["limit"] or None, steps=True)
        ):
            body += _draw_curve(chart, limit, "muted", fill=False, dash="4 3")
            x, y = limit[-1][-1]
            is_roomy = chart.w - x > 34
            x, y = (x + 4, y + 4) if is_roomy else (x - 30, y - 4 if y > 14 else y + 12)
            body += draw_label(x, min(max(y, 10), chart.h), "limit", 30, size=11, fill="muted")
        picture.add(f"series/{name}", chart.x, chart.y, body, layer=LINES)
    chart, body = charts["latency"], ""
    for position, (_, tone) in reversed(list(enumerate(PERCENTILES))):
        points = _build_line_segments(chart, columns, partial(_get_latency, position), steps=False)
        body += _draw_curve(chart, points, tone, fill=False)
    picture.add("series/latency", chart.x, chart.y, body, layer=LINES)


def _get_latency(position: int, column: Frame) -> float | None:
    return column["latency"][position] if column["latency"] else None


def _draw_errors(picture: Picture, chart: Chart, data: Frame) -> None:
    """Draw the errors as bars. Neighbors with the same main cause form one clickable piece."""
    for position, (kind, group) in enumerate(groupby(data["columns"], itemgetter("failure"))):
        columns = list(group)
        if kind is None:
            continue
        left = chart.time_to_x(columns[0]["from"])
        w = max(chart.time_to_x(columns[-1]["to"]) - left, 3)
        is_selected = kind == data["selected"]
        # The pale column makes even a single error easy to see and to click.
        body = draw_rect(
            0, 0, w, chart.h, fill=get_tint("alarm"), stroke="ink" * is_selected, radius=0
        )
        bars = ""
        for column in columns:
            x, y = (
                chart.time_to_x(column["from"]) - left,
                min(chart.value_to_y(column["errors"]), chart.h - 2),
            )
            right = max(chart.time_to_x(column["to"]) - left, x + 2)
            bars += (
                f"M{format_number(x)} {format_number(chart.h)}V{format_number(y)}"
                f"H{format_number(right)}V{format_number(chart.h)}Z"
            )
        picture.put(
            f"errors/{position}",
            chart.x + left,
            chart.y,
            w,
            chart.h,
            body + draw_path(bars, fill="alarm"),
            kind="failure",
            name=f"{data['name']}/{kind}",
            state="failed",
            label=(
                f"Errors from {format_elapsed_time(columns[0]['from'])} to "
                f"{format_elapsed_time(columns[-1]['to'])}"
            ),
        )


def _draw_markers(picture: Picture, chart: Chart, bottom: float, data: Frame) -> None:
    """Draw the markers that fit, the most important first, and label them where there is room."""

    def rank_marker(marker: Frame) -> tuple[bool, int]:
        return marker["event"] != data["focus"], PRIORITY.index(marker["label"])

    taken: list[tuple[float, float]] = []

    def reserve(left: float, right: float) -> bool:
        is_free = right <= picture.width and all(right <= a or left >= b for a, b in taken)
        if is_free:
            taken.append((left, right))
        return is_free

    def reserve_marker(marker: Frame) -> bool:
        x = chart.x + chart.time_to_x(marker["time"])
        return reserve(x - half, x + half)

    # The labeled markers are placed before any label, so that a label cannot hide one of them.
    half, ranked = MARKER_WIDTH / 2, sorted(data["markers"], key=rank_marker)
    placed = {
        marker["event"]
        for marker in ranked
        if (marker["label"] not in UNLABELED_MARKERS or marker["event"] == data["focus"])
        and reserve_marker(marker)
    }
    guides = ""
    for marker in ranked:
        if marker["event"] not in placed and not reserve_marker(marker):
            continue
        x = chart.x + chart.time_to_x(marker["time"])
        tone, w = marker["actor"], float(MARKER_WIDTH)
        body = draw_path(
            f"M1 7H{w - 1}L{half} 18Z", fill=tone, stroke=get_deep_shade(tone), width=1
        )
        words, left = marker["texts"][0], x - half
        for words in () if marker["label"] in UNLABELED_MARKERS else marker["texts"]:
            room = measure_text(words, 11, True) + 6
            caption = draw_label(1, 16, words, room, size=11, bold=True, fill=get_deep_shade(tone))
            if reserve(x + half, x + half + room):
                body, w = body + translate_markup(w, 0, caption), w + room
                break
            if left - room >= chart.x - 12 and reserve(left - room, left):
                # If the edge or another marker is in the way, the text goes to the left.
                body, w, left = caption + translate_markup(room, 0, body), w + room, left - room
                break
        picture.put(
            f"marker/{marker['event']}",
            left,
            0,
            w,
            20,
            body,
            kind="event",
            name=str(marker["event"]),
            actor=tone,
            event=marker["event"],
            label=marker["sentence"],
            facts=(marker["fact"], constant(words)),
        )
        is_focus = marker["event"] == data["focus"]
        guides += draw_line(
            x,
            19,
            x,
            bottom,
            stroke=get_deep_shade(tone) if is_focus else "edge",
            width=0.7,
            dash="2 3",
        )
    picture.add("guides", 0, 0, guides, layer=LINES)
    picture.add("events", 0, 0, diagram.draw_heading(0, 16, "events", chart.x - 12))


def _draw_time_axis(picture: Picture, chart: Chart) -> None:
    step = next((s for s in TIME_STEPS if s / chart.span * chart.w >= 60), TIME_STEPS[-1])
    first, body = math.ceil(chart.start / step) * step, ""
    for time in range(first, int(chart.start + chart.span) + 1, step):
        x = chart.time_to_x(time)
        body += draw_line(x, 0, x, 4, stroke="edge", width=1)
        body += draw_label(
            x, 15, format_elapsed_time(time), 58, size=11, fill="muted", anchor="middle"
        )
    picture.add("axis", chart.x, chart.y + chart.h, body)


def _draw_failures(picture: Picture, y: float, data: Frame, rows: int) -> None:
    """List the main kinds of failure. The selected one gets all the room for its reason."""
    w, failures = picture.width, data["failures"]
    if not failures:
        body = diagram.draw_verdict(9, 12, passed=True)
        picture.add(
            "healthy", 0, y, body + draw_label(24, 16, "No request failed in this period.", w - 24)
        )
        return
    lines = rows if data["selected"] is not None else rows // 2
    shown = failures[: rows // lines]
    omitted = data["failure_kinds"] - len(shown)
    for row, failure in enumerate(shown):
        more = f"+{omitted} more" if omitted and failure is shown[-1] else ""
        h = FAILURE_HEIGHT * lines - 3
        x = diagram.measure_pill(failure["error"], bold=True) + 10
        body = draw_rect(0, 0, w, h, fill=get_tint("alarm"), radius=6)
        body += diagram.draw_pill(1, 1, failure["error"], tone="alarm", solid=True)
        reason = describe_failure(failure).replace("default/", "")
        room = w - x - (66 if more else 6)
        body += diagram.draw_paragraph(x, 15, reason, room, max_lines=int(h // 15), size=11)[0]
        if more:
            body += draw_label(w - 6, 15, more, 58, size=11, anchor="end")
        picture.put(
            f"failure/{failure['number']}",
            0,
            y + row * FAILURE_HEIGHT * lines,
            w,
            h,
            body,
            kind="failure",
            name=f"{data['name']}/{failure['number']}",
            state="failed",
            event=failure["event"] or None,
            label=f"{failure['error']}: {reason}",
            facts=tuple(constant(text) for text in (failure["error"], reason, more) if text),
        )
