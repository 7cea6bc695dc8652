"""Draw a load: four charts on one time axis, with markers above and a failure below."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import groupby
from operator import itemgetter
from typing import NamedTuple

from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_label, get_deep_shade, get_tint
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import (
    GROUND,
    LINES,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_path,
    draw_rect,
    format_number,
)
from kubelab.views.load_view.autoscaling import Frame
from kubelab.views.load_view.clock import format_elapsed_time
from kubelab.views.load_view.markers import PRIORITY

# The title, height and color of each chart.
CHARTS = {
    "requests": ("Requests", 52, "api"),
    "latency": ("Latency", 64, "ink"),
    "cpu": ("CPU", 32, "kubelet"),
    "pods": ("Replicas", 32, "controllers"),
}
PERCENTILES = {"p50": "", "p95": "6 3", "p99": "2 3"}
CARD_HEIGHT, GAP = 32, 6
MARKER_WIDTH = 11
# These markers are frequent, so they are drawn only at their own step.
MINOR_MARKERS = ("endpoints", "exit")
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


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame without an autoscaler. The card at the top has room for its controls."""
    hint = (
        "There are no results yet. Press Step." if data["name"] else "Enter a URL and press Start."
    )
    picture = diagram.draw_empty_picture("" if data["columns"] else hint, width)
    y = draw_clients(picture, data)
    if not data["columns"]:
        return picture
    y, left, charts = y + 22, 108, {}
    for name, (_, h, _) in CHARTS.items():
        top = _get_axis_max(name, data["columns"])
        charts[name] = Chart(left, y, width - left - 54, h, data["start"], data["span"], top)
        _draw_chart(picture, charts[name], name, data)
        y += h + GAP
    _draw_errors(picture, charts["requests"], data)
    draw_markers(picture, charts["requests"], y - GAP, data)
    draw_time_axis(picture, charts["pods"])
    _draw_notes(picture, y + 16, data)
    return picture


def draw_clients(picture: Picture, data: Frame) -> float:
    """Draw the card of the load's clients, and return its height."""
    width = picture.width
    is_narrow = width < STACK_BELOW
    h = CARD_HEIGHT + 30 * is_narrow
    body = diagram.draw_card(0, 0, width, h) + draw_label(12, 21, "Clients", 60, bold=True)
    if data["name"]:
        body += draw_label(76, 21, data["url"], width - (84 if is_narrow else 520), fill="muted")
    picture.put("clients", 0, 0, width, h, body, layer=GROUND)
    return h


def draw_requests(picture: Picture, chart: Chart, data: Frame) -> None:
    """Draw the chart of the rate, with the requests that failed."""
    chart = chart._replace(top=_get_axis_max("requests", data["columns"]))
    _draw_chart(picture, chart, "requests", data)
    _draw_errors(picture, chart, data)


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


def _get_axis_max(name: str, columns: Sequence[Frame]) -> float:
    """Return the value at the top of a chart."""
    if name == "latency":
        return round_up(max([0.001, *(c["latency"][2] * 1.3 for c in columns if c["latency"])]))
    if name == "cpu":
        return round_up(max(0.1, *(max(c["cpu"], c["limit"]) * 1.05 for c in columns)))
    highest = max(column[name] for column in columns)
    return round_up(highest + 1 if name == "pods" else max(1, highest))


def _draw_chart(picture: Picture, chart: Chart, name: str, data: Frame) -> None:
    """Draw a chart, with its latest values on the left and its scale on the right."""
    (title, _, tone), latest, columns = CHARTS[name], data["latest"], data["columns"]
    top = format_latency(chart.top).replace(".0 ", " ") if name == "latency" else f"{chart.top:g}"
    body = draw_rect(0, 0, chart.w, chart.h, fill="soft")
    body += draw_label(chart.w + 5, 10, top, 49, size=12, fill="muted")
    picture.put(f"chart/{name}", *chart[:4], body, layer=GROUND, facts=(constant(chart.top),))
    values = {field: fact["value"] for field, fact in latest.items()}
    body, curves = draw_label(0, 12, title, chart.x, bold=True), ""
    if name == "latency":
        for position, (field, dash) in enumerate(PERCENTILES.items()):
            y, value = (
                60 - 16 * position,
                format_latency(values[field]) if values[field] else "none",
            )
            body += draw_label(0, y, f"{field} {value}", chart.x - 24, size=12, fill="muted")
            body += draw_line(chart.x - 21, y - 4, chart.x - 5, y - 4, stroke=tone, dash=dash)
            amounts = [column["latency"] and column["latency"][position] for column in columns]
            curves += _draw_curve(chart, columns, amounts, tone, dash=dash)
    else:
        units = {"requests": "{} a second", "cpu": "{:.2f} cores", "pods": "{} serving"}
        if "ended" in data:
            # The headline can describe a much later moment than the load's last figures.
            units[name] = f"{{:g}} at {format_elapsed_time(data['ended'])}"
        text, ink = units[name].format(values[name]), "muted"
        if name == "requests" and "ended" in data and not data["rps"]:
            # The last second of a stopped load is incomplete, and its count is no rate.
            text = f"none after {format_elapsed_time(data['ended'])}"
            text = text if measure_text(text, 13) <= chart.x - 6 else "none now"
        elif name == "requests" and values["errors"] and chart.h < CHARTS[name][1]:
            # A low chart has no third line for the failures.
            text, ink = f"{values['errors']} of {values[name]} fail", "deep-alarm"
        body += draw_label(0, 28, text, chart.x - 6, fill=ink)
        amounts = [column[name] for column in columns]
        curves = _draw_curve(chart, columns, amounts, tone, fill=get_tint(tone))
    if name == "requests" and values["errors"] and chart.h >= CHARTS[name][1]:
        body += diagram.draw_verdict(5, 41, passed=False, r=7)
        body += draw_label(16, 46, f"{values['errors']} fail", 86, bold=True, fill="deep-alarm")
    if name == "cpu" and columns[-1]["limit"]:
        limits = [column["limit"] or None for column in columns]
        curves += _draw_curve(chart, columns, limits, "muted", dash="4 3")
        curves += draw_label(chart.w + 5, 26, "╌ limit", 49, size=12, fill="muted")
    dates = [constant(format_elapsed_time(data["ended"]))] if "ended" in data else []
    picture.add(f"value/{name}", 0, chart.y, body, facts=(*latest.values(), *dates))
    picture.add(f"series/{name}", chart.x, chart.y, curves, layer=LINES)


def _draw_curve(
    chart: Chart,
    columns: Sequence[Frame],
    amounts: Sequence[float | None],
    tone: str,
    *,
    fill: str = "",
    dash: str = "",
) -> str:
    """Draw a line with an amount for each column. It is interrupted where there is none."""
    stretches: list[list[str]] = []
    end = -math.inf
    for column, amount in zip(columns, amounts, strict=True):
        if amount is None:
            continue
        y = format_number(chart.value_to_y(amount))
        if column["from"] > end + 0.5:
            stretches.append([f"M{format_number(chart.time_to_x(column['from']))} ", y])
        end = column["to"]
        stretches[-1].append(f"L{format_number(chart.time_to_x(end))} {y}")
    outline = "".join("".join(stretch) for stretch in stretches)
    area = "".join(f"{x}{chart.h}V{''.join(rest)}V{chart.h}Z" for x, *rest in stretches)
    body = draw_path(area, fill=fill) if fill else ""
    return body + draw_path(outline, stroke=get_deep_shade(tone), dash=dash)


def _draw_errors(picture: Picture, chart: Chart, data: Frame) -> None:
    """Hatch the requests that failed. Neighbors with the same main cause form one piece."""
    for position, (kind, group) in enumerate(groupby(data["columns"], itemgetter("failure"))):
        columns = list(group)
        if kind is None:
            continue
        start, end = columns[0]["from"], columns[-1]["to"]
        left = chart.time_to_x(start)
        w, hatching = max(chart.time_to_x(end) - left, 3), ""
        for offset in range(1, int(w), 4):
            errors = columns[int(offset / w * len(columns))]["errors"]
            hatching += f"M{offset} {chart.h}V{min(chart.value_to_y(errors), chart.h - 4):.0f}"
        # The transparent column makes even a single error easy to click.
        edge = "ink" * (kind == data["selected"])
        body = draw_rect(0, 0, w, chart.h, stroke=edge, radius=0)
        body = body.replace("<rect", '<rect pointer-events="all"')
        body += draw_path(hatching, stroke="deep-alarm", width=2)
        label = f"Errors from {format_elapsed_time(start)} to {format_elapsed_time(end)}"
        named: Frame = {"kind": "failure", "name": f"{data['name']}/{kind}", "state": "failed"}
        x, y = chart.x + left, chart.y
        picture.put(f"errors/{position}", x, y, w, chart.h, body, label=label, **named)


def draw_markers(picture: Picture, chart: Chart, bottom: float, data: Frame) -> None:
    """Draw the markers that fit, the most important first, and label them where there is room."""
    taken: list[tuple[float, float]] = []

    def reserve(left: float, w: float) -> bool:
        is_free = left + w <= picture.width and all(left + w <= a or left >= b for a, b in taken)
        if is_free:
            taken.append((left, left + w))
        return is_free

    def locate(marker: Frame) -> float:
        return chart.x + chart.time_to_x(marker["time"]) - MARKER_WIDTH / 2

    # An autoscaler's own charts show its decisions better than markers do.
    minor = (*MINOR_MARKERS, "HPA") if "autoscaler" in data else MINOR_MARKERS
    ranked = sorted(
        (m for m in data["markers"] if m["label"] not in minor or m["event"] == data["focus"]),
        key=lambda marker: (marker["event"] != data["focus"], PRIORITY.index(marker["label"])),
    )
    # All markers are placed before any label, so that a label cannot hide one of them.
    for marker in [marker for marker in ranked if reserve(locate(marker), MARKER_WIDTH)]:
        x, ink = locate(marker), get_deep_shade(marker["actor"])
        left, w, caption = x, 0.0, ""
        for words in marker["texts"]:
            room = measure_text(words, 12) + 6
            start = next((at for at in (x + MARKER_WIDTH, x - room) if reserve(at, room)), None)
            if start is not None:
                left, w = min(start, x), room
                caption = draw_label(start - left + 2, 13, words, room, size=12, fill=ink)
                break
        middle = x - left + MARKER_WIDTH / 2
        symbol = draw_path(f"M{format_number(middle)} 15l-5 -10h10z", fill=ink)
        if marker["actor"] == "alarm":
            symbol = diagram.draw_verdict(middle, 9, passed=False, r=7)
        event, facts = marker["event"], (marker["fact"], constant(words))
        named: Frame = {
            "kind": "event",
            "name": str(event),
            "actor": marker["actor"],
            "event": event,
        }
        box = left, chart.y - 18, w + MARKER_WIDTH, 18
        picture.put(
            f"marker/{event}",
            *box,
            symbol + caption,
            label=marker["sentence"],
            facts=facts,
            **named,
        )
        guide = draw_line(0, chart.y, 0, bottom, stroke="edge", width=0.7, dash="2 3")
        picture.add(f"guide/{event}", left + middle, 0, guide, layer=LINES)


def draw_time_axis(picture: Picture, chart: Chart) -> None:
    step = next((s for s in TIME_STEPS if s / chart.span * chart.w >= 60), TIME_STEPS[-1])
    first, body = math.ceil(chart.start / step) * step, ""
    for time in range(first, int(chart.start + chart.span) + 1, step):
        x = chart.time_to_x(time)
        body += draw_line(x, 0, x, 4, stroke="edge", width=1)
        body += draw_label(
            x, 15, format_elapsed_time(time), 58, size=12, fill="muted", anchor="middle"
        )
    picture.add("axis", chart.x, chart.y + chart.h, body)


def _draw_notes(picture: Picture, y: float, data: Frame) -> None:
    """Draw the caveats of the charts, and the main kind of failure or the selected one."""
    w = picture.width
    note = f"{describe_caveats(data)}answered requests only, not timeouts"
    chart = picture.piece("chart/latency")
    assert chart is not None
    if "ended" in data:
        ended = f"the results end at {format_elapsed_time(data['ended'])}"
        advised = f"{ended} (set_rate(0) keeps measuring); {note}"
        fits = measure_text(advised, 12) <= chart.w - 8
        note = advised if data["is_adjustable"] and fits else f"{ended}; {note}"
    body = draw_label(6, 13, note, chart.w - 8, size=12, fill="muted")
    picture.add("note/latency", chart.x, chart.y, body, facts=(constant(note),))
    if not data["failures"]:
        body = diagram.draw_verdict(9, 20, passed=True)
        body += draw_label(24, 24, "No request failed in this period.", w - 24)
        picture.put("healthy", 0, y, w, 32, body)
    else:
        draw_failure(picture, y, data)


def draw_failure(picture: Picture, y: float, data: Frame) -> None:
    """Draw the selected kind of failure, or else the main one."""
    w, lines = picture.width, 5 if picture.width < STACK_BELOW else 2
    failure, others = data["failures"][0], data["failure_kinds"] - 1
    text = f"{failure['error']}: {describe_failure(failure)}".replace("default/", "")
    more = f"+{others} more" if others else ""
    body, h = diagram.draw_paragraph(32, 20, text, w - 40 - 64 * bool(more), max_lines=lines)
    is_failing = failure["is_recent"]
    body = diagram.draw_card(0, 0, w, h + 13, failed=is_failing) + body
    body += diagram.draw_verdict(17, 15, passed=False)
    body += draw_label(w - 8, 20, more, 62, size=12, fill="muted", anchor="end")
    picture.put(
        f"failure/{failure['number']}",
        0,
        y,
        w,
        h + 13,
        body,
        kind="failure",
        name=f"{data['name']}/{failure['number']}",
        state="failed" if is_failing else "",
        event=failure["event"] or None,
        label=text,
        facts=(constant(text), constant(others)),
    )
