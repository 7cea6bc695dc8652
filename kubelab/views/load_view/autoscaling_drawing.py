"""Draw an autoscaler: its metric, its recommendations, the pods and the nodes on one time axis."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import groupby

from kubelab.control_plane.controllers.podautoscaler.horizontal import PERIOD_SECONDS
from kubelab.explain.sentences import to_upper
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_label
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
    translate_markup,
)
from kubelab.views.core.frames.words import plural
from kubelab.views.load_view import drawing
from kubelab.views.load_view.autoscaling import Frame, Steps
from kubelab.views.load_view.clock import format_elapsed_time
from kubelab.views.load_view.drawing import Chart
from kubelab.views.load_view.settings import CHECK
from kubelab.views.load_view.summary import list_held_stretches, measure_stretch

# The height of each chart. Without a load, the others share the room of the first one.
HEIGHTS = {"requests": 30, "metric": 42, "pods": 66, "nodes": 18}
# For a class, the calculation is set larger, in room that these charts give up.
LARGE_SIZE, LARGE_HEIGHTS = 17, HEIGHTS | {"metric": 34, "pods": 62}
LEFT, RIGHT, GAP = 126, 58, 5
# The narrowest check that can be clicked. Of checks that are closer, the rescales come first.
MIN_CHECK_WIDTH = 6
USAGE, PODS, ADVICE = "kubelet", "controllers", "etcd"


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame that has an autoscaler. The cards at the top have room for the controls."""
    picture, scaler = diagram.draw_empty_picture("", width), data["autoscaler"]
    y = drawing.draw_clients(picture, data) + 3
    y = _draw_card(picture, y, data) + 20
    heights = LARGE_HEIGHTS if "has_large_text" in data else HEIGHTS
    heights = {name: h for name, h in heights.items() if data["columns"] or name != "requests"}
    spare = 0 if data["columns"] else HEIGHTS["requests"] / 2
    charts = {}
    for name, h in heights.items():
        h += round(spare * (name in ("metric", "pods")))
        chart = Chart(LEFT, y, width - LEFT - RIGHT, h, data["start"], data["span"])
        charts[name], y = chart, y + h + GAP
    first = next(iter(charts.values()))
    if "requests" in charts:
        drawing.draw_requests(picture, first, data)
    _draw_metric(picture, charts["metric"], scaler)
    _draw_pods(picture, charts["pods"], scaler)
    _draw_nodes(picture, charts["nodes"], scaler)
    _draw_checks(picture, charts["metric"], charts["pods"], scaler)
    if draft := data.get("draft"):
        _draw_preview_start(picture, first, y - GAP, draft["start"])
    drawing.draw_markers(picture, first, y - GAP, data)
    drawing.draw_time_axis(picture, charts["nodes"])
    if data.get("selected") is not None:
        drawing.draw_failure(picture, y + 16, data)
    else:
        _draw_calculation(picture, y + 16, data)
    return picture


def _draw_card(picture: Picture, y: float, data: Frame) -> float:
    """Draw the card for the choice of charts and the sliders, and return its lower edge."""
    h = drawing.CARD_HEIGHT + 58 * (picture.width < STACK_BELOW)
    least, most = data["autoscaler"]["bounds"]
    text = f"{least}–{most} pods"
    body = diagram.draw_card(0, 0, picture.width, h)
    body += draw_label(186, 21, text, 84, fill="muted")
    picture.put("autoscaler", 0, y, picture.width, h, body, layer=GROUND, facts=(constant(text),))
    return y + h


def _draw_ground(picture: Picture, chart: Chart, name: str) -> None:
    body = draw_rect(0, 0, chart.w, chart.h, fill="soft")
    picture.put(f"chart/{name}", *chart[:4], body, layer=GROUND)


def _trace_steps(chart: Chart, steps: Steps, end: float) -> str:
    """Return the path of a value that stays the same between its changes."""
    points = [
        (format_number(chart.time_to_x(t)), format_number(chart.value_to_y(v))) for t, v in steps
    ]
    path = "".join(f"H{x}V{y}" if at else f"M{x} {y}" for at, (x, y) in enumerate(points))
    return f"{path}H{format_number(chart.time_to_x(end))}" if steps else ""


def _draw_area(chart: Chart, steps: Steps, end: float, fill: str) -> str:
    if not steps:
        return ""
    left = format_number(chart.time_to_x(steps[0][0]))
    return draw_path(f"{_trace_steps(chart, steps, end)}V{chart.h}H{left}Z", fill=fill)


def _draw_dots(points: Sequence[tuple[float, float]], tone: str, size: float = 5) -> str:
    dots = "".join(f"M{format_number(x)} {format_number(y)}h0" for x, y in points)
    path = draw_path(dots, stroke=f"deep-{tone}", width=size)
    return path.replace("<path", '<path stroke-linecap="round"')


def _get_dot_size(chart: Chart) -> float:
    return min(max(PERIOD_SECONDS / chart.span * chart.w - 2, 2), 5)


def _draw_metric(picture: Picture, chart: Chart, scaler: Frame) -> None:
    """Draw what each check measured against its target. A cross marks a check that failed."""
    _draw_ground(picture, chart, "metric")
    metric, last = scaler["metric"], scaler["last"]
    checks = [one for one in scaler["checks"] if metric and one["series"] == metric["series"]]
    top = max((max(one["measured"] * 1.1, one["target"] * 1.5) for one in checks), default=1)
    chart, body = chart._replace(top=top), ""
    for is_shown, run in groupby(
        scaler["checks"], lambda one: bool(checks) and one["series"] == checks[0]["series"]
    ):
        points = [(chart.time_to_x(one["time"]), chart.value_to_y(one["measured"])) for one in run]
        if is_shown:
            line = "L".join(f"{format_number(x)} {format_number(y)}" for x, y in points)
            body += draw_path(f"M{line}", stroke=f"deep-{USAGE}")
            body += _draw_dots(points, USAGE, _get_dot_size(chart) - 1)
    failed = (chart.time_to_x(one["time"]) for one in scaler["checks"] if one["desired"] is None)
    for _, close in groupby(failed, lambda x: int(x // 10)):
        body += diagram.draw_verdict(next(close), chart.h / 2, passed=False, r=5)
    texts = []
    if checks:
        changes = [next(run) for _, run in groupby(checks, lambda one: one["target"])]
        targets = [(one["time"], one["target"]) for one in changes]
        targets[0] = chart.start, targets[0][1]
        path = _trace_steps(chart, targets, chart.start + chart.span)
        body += draw_path(path, stroke="ink", width=1, dash="5 3")
        y = min(max(chart.value_to_y(targets[-1][1]), 13), chart.h - 13)
        texts = [metric["target"]]
        body += draw_label(chart.w + 5, y - 2, "target", RIGHT - 5, size=12, fill="muted")
        body += draw_label(chart.w + 5, y + 11, metric["target"], RIGHT - 5, size=12)
    picture.add(
        "series/metric", chart.x, chart.y, body, layer=LINES, facts=tuple(map(constant, texts))
    )
    title = metric["label"] if metric else scaler["settings"]["targets"][0]["metric"]
    value, ink = f"{checks[-1]['usage']} measured" if checks else "not measured", "muted"
    if last and last["desired"] is None:
        value, ink = "unknown", "deep-alarm"
    body = draw_label(0, 12, "CPU" if title == "cpu" else title, LEFT - 6, bold=True)
    body += draw_label(0, 28, value, LEFT - 6, fill=ink)
    picture.add("value/metric", 0, chart.y, body, facts=(constant(value), constant(title)))


def _draw_pods(picture: Picture, chart: Chart, scaler: Frame) -> None:
    """Draw the Ready pods as an area, the wanted pods as a line, and a dot for each check."""
    _draw_ground(picture, chart, "pods")
    wanted, ready, now = scaler["wanted"], scaler["ready"], scaler["now"]
    advised = [one for one in scaler["checks"] if one["metric"]]
    peak = max([1, *(count for _, count in (*wanted, *ready))])
    # A recommendation can be far above the maximum, and must not flatten the rest.
    highest = max([peak, *(min(one["proposed"], 2 * peak + 2) for one in advised)])
    chart = chart._replace(top=highest * chart.h / (chart.h - 15))
    body = _draw_area(chart, ready, now, f"tint-{PODS}")
    body += draw_path(_trace_steps(chart, ready, now), stroke=f"deep-{PODS}", width=1)
    picture.add("series/ready", chart.x, chart.y, body, layer=LINES)
    _draw_windows(picture, chart, scaler)
    body = draw_path(_trace_steps(chart, wanted, now), stroke="ink", width=2)
    dots = [(chart.time_to_x(one["time"]), chart.value_to_y(one["proposed"])) for one in advised]
    body += _draw_dots(dots, ADVICE, _get_dot_size(chart))
    labels, sizes = _label_sizes(chart, wanted, now)
    facts = tuple(map(constant, sizes))
    picture.add("series/wanted", chart.x, chart.y, body + labels, layer=LINES, facts=facts)
    _draw_legend(picture, chart, scaler)


def _label_sizes(chart: Chart, wanted: Steps, now: float) -> tuple[str, list[int]]:
    """Write each size above its stretch of the line, if it has room there or is the peak."""
    ends = [*(time for time, _ in wanted[1:]), now]
    peak = max(range(len(wanted)), key=lambda at: wanted[at][1], default=0)
    body, sizes = "", []
    for at, ((time, size), end) in enumerate(zip(wanted, ends, strict=False)):
        left, right, w = (
            chart.time_to_x(time),
            chart.time_to_x(end),
            measure_text(str(size), 12, True),
        )
        if right - left >= w + 2 or (at == peak and left <= chart.w - 12):
            x, y = min((left + right) / 2, left + w + 4), chart.value_to_y(size) - 5
            body += draw_label(x, y, str(size), w + 1, size=12, anchor="middle", bold=True)
            sizes.append(size)
    if len(wanted) > 1 and chart.time_to_x(wanted[-1][0]) > chart.w - 12:
        # A story often ends with its last change, whose stretch has no length yet.
        size = wanted[-1][1]
        body += draw_label(
            chart.w + 5, chart.value_to_y(size) + 4, str(size), 50, size=12, bold=True
        )
        sizes.append(size)
    return body, sizes


def _draw_windows(picture: Picture, chart: Chart, scaler: Frame) -> None:
    """Shade the gap between the recommendations and the size that a window has kept."""
    for position, stretch in enumerate(list_held_stretches(scaler)):
        first, end = stretch[0], stretch[-1]["end"]
        left, right = chart.time_to_x(first["time"]), chart.time_to_x(end)
        advice = _trace_steps(chart, [(one["time"], one["proposed"]) for one in stretch], end)
        kept = chart.value_to_y(first["desired"])
        body = draw_path(
            f"{advice}V{format_number(kept)}H{format_number(left)}Z", fill=f"tint-{ADVICE}"
        )
        seconds = f"window of {stretch[-1]['window']} s"
        wordings = (f"stabilization {seconds}", seconds, "window")
        # The name goes above the line, after the label of the size.
        fitting = (one for one in wordings if measure_text(one, 12) <= right - left - 36)
        if (text := next(fitting, "")) and measure_stretch(stretch) > PERIOD_SECONDS + 1:
            y = kept - 5 if first["desired"] > first["proposed"] else kept + 14
            body += draw_label(
                right - 4, y, text, right - left, size=12, fill=f"deep-{ADVICE}", anchor="end"
            )
        picture.add(
            f"window/{position}", chart.x, chart.y, body, layer=LINES, facts=(constant(text),)
        )


def _draw_legend(picture: Picture, chart: Chart, scaler: Frame) -> None:
    last, rows = scaler["last"], []
    if last and last["metric"]:
        rows.append((f"{last['proposed']} recommended", _draw_dots([(5, 0)], ADVICE)))
    if scaler["wanted"]:
        rows.append(
            (f"{scaler['wanted'][-1][1]} wanted", draw_line(0, 0, 10, 0, stroke="ink", width=2))
        )
    if scaler["ready"]:
        box = draw_rect(0, -4, 10, 8, fill=f"tint-{PODS}", stroke=f"deep-{PODS}", width=1, radius=0)
        rows.append((f"{scaler['ready'][-1][1]} Ready", box))
    body = draw_label(0, 12, "Pods", LEFT, bold=True)
    for row, (text, symbol) in enumerate(rows):
        y = 29 + 16 * row
        body += translate_markup(0, y - 4, symbol)
        body += draw_label(14, y, text, LEFT - 16, size=12, fill="muted")
    # The size of a custom resource is that of the last check.
    facts = scaler["facts"] or [constant(count) for _, count in scaler["wanted"][-1:]]
    picture.add("value/pods", 0, chart.y, body, facts=(*facts, *([last["fact"]] if last else [])))


def _draw_nodes(picture: Picture, chart: Chart, scaler: Frame) -> None:
    _draw_ground(picture, chart, "nodes")
    nodes, now = scaler["nodes"], scaler["now"]
    most = max(count for _, count in nodes)
    chart = chart._replace(top=max(most, 1) * 1.15)
    body = _draw_area(chart, nodes, now, "fill")
    body += draw_path(_trace_steps(chart, nodes, now), stroke="muted")
    if len(nodes) > 1:
        body += draw_label(chart.w + 5, 10, f"up to {most}", RIGHT - 5, size=12, fill="muted")
    picture.add("series/nodes", chart.x, chart.y, body, layer=LINES, facts=(constant(most),))
    body = draw_label(0, 13, "Nodes", 48, bold=True)
    body += draw_label(50, 13, f"{nodes[-1][1]} Ready", LEFT - 52, size=12, fill="muted")
    picture.add("value/nodes", 0, chart.y, body, facts=(constant(nodes[-1][1]),))


def _draw_checks(picture: Picture, top: Chart, bottom: Chart, scaler: Frame) -> None:
    """Give each check a column that can be clicked."""
    focus, h = scaler["focus"], bottom.y + bottom.h - top.y
    w = min(max(PERIOD_SECONDS / top.span * top.w, MIN_CHECK_WIDTH), 24)
    columns: dict[int, Frame] = {}
    for check in scaler["checks"]:
        slot = math.floor(top.time_to_x(check["time"]) / MIN_CHECK_WIDTH)
        columns[slot] = max(check, columns.get(slot, check), key=lambda one: _rank(one, focus))
    for check in columns.values():
        body = draw_rect(0, 0, w, h, radius=0).replace("<rect", '<rect pointer-events="all"')
        outcome = "failed" if check["desired"] is None else plural(check["desired"], "pod")
        label = f"Check at {format_elapsed_time(check['time'])}: {outcome}"
        x, event = top.x + top.time_to_x(check["time"]) - w / 2, check["event"]
        picture.put(
            f"check/{event}", x, top.y, w, h, body, kind=CHECK, name=str(event), label=label
        )


def _rank(check: Frame, focus: Frame) -> tuple[bool, bool]:
    return check["event"] == focus["event"], check["desired"] not in (None, check["current"])


def _draw_preview_start(picture: Picture, chart: Chart, bottom: float, time: float) -> None:
    x = chart.x + chart.time_to_x(time)
    body = draw_line(0, chart.y, 0, bottom, stroke="deep-api", width=2)
    is_late = chart.x + chart.w - x < 60
    anchor, dx = ("end", -4) if is_late else ("start", 4)
    body += draw_label(
        dx, bottom - 4, "preview", 60, size=12, fill="deep-api", anchor=anchor, bold=True
    )
    picture.add("preview", x, 0, body)


def _draw_calculation(picture: Picture, y: float, data: Frame) -> None:
    """Write the calculation of the selected check, or else of the last one."""
    check, w = data["autoscaler"]["focus"], picture.width
    text = f"The autoscaler checks every {PERIOD_SECONDS:g} seconds."
    if check:
        text = f"At {format_elapsed_time(check['time'])}, {check['sentence']}."
        if check["desired"] is None:
            text = f"The check at {format_elapsed_time(check['time'])} failed: {check['sentence']}."
    if caveats := drawing.describe_caveats(data):
        text += f" {to_upper(caveats.removesuffix('; '))}."
    lines = 7 if w < STACK_BELOW else 3
    size = LARGE_SIZE if "has_large_text" in data else 13
    still, h = diagram.draw_paragraph(0, size + 1, text, w, max_lines=lines, size=size)
    hint = ""
    if (
        size < LARGE_SIZE
        and check
        and check == data["autoscaler"]["last"]
        and h <= 17 * (lines - 1)
    ):
        hint = draw_label(0, 14 + h, "Click a check for its steps.", w, size=12, fill="muted")
    facts, h = (constant(text),), h + 17 * bool(hint)
    picture.put("calculation", 0, y, w, h, still + hint, label=text, facts=facts, still=still)
