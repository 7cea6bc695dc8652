"""Draw one request below the nodes: its client, the rules that decided it, and its Service."""

from __future__ import annotations

from itertools import pairwise

from kubelab.views.architecture_view.facts.request_path import RequestPath
from kubelab.views.architecture_view.facts.traffic import Service
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box, Layout
from kubelab.views.architecture_view.picture import network
from kubelab.views.architecture_view.picture.pods import Ports
from kubelab.views.core.drawing import rule_table
from kubelab.views.core.drawing.diagram import Point, build_route_path, draw_card, draw_label
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import LINES, STACK_BELOW, Picture, draw_path, draw_rect
from kubelab.views.core.drawing.rule_table import RuleTable

CLIENT, ROUTES, SERVICE, POLICIES = "client", "routes", "service", "policies"
CLIENT_HEIGHT, MIN_CLIENT_WIDTH, MAX_CLIENT_WIDTH = 48, 112, 200
# The distance between two stops in a row and, on a phone, in a column.
STEP, STACKED_STEP = 22, 10
SERVICE_NOTE_WIDTH = 210


def _find_service(data: Frame) -> Service | None:
    return next((one for one in data["services"] if one["name"] == data["path"]["service"]), None)


def _get_tables(path: RequestPath) -> dict[str, RuleTable]:
    tables = {ROUTES: path["routes"], POLICIES: path["policies"]}
    return {stop: table for stop, table in tables.items() if table}


def _measure_stops(data: Frame) -> dict[str, tuple[float, float]]:
    """Return the width and the height that each stop asks for, in the order of the path."""
    path: RequestPath = data["path"]
    text = max(measure_text(path["client"], 13, True), measure_text(path["address"], 12)) + 20
    sizes = {CLIENT: (min(max(text, MIN_CLIENT_WIDTH), MAX_CLIENT_WIDTH), float(CLIENT_HEIGHT))}
    for stop, table in _get_tables(path).items():
        sizes[stop] = rule_table.measure_width(table), rule_table.measure_height(table)
    # Two tables leave no room for the Service, which the matching rule names anyway.
    if (service := _find_service(data)) and not (path["routes"] and path["policies"]):
        sizes[SERVICE] = network.measure_pill(service), network.PILL_HEIGHT
    elif path["obstacle"]:
        sizes[SERVICE] = measure_text(path["obstacle"][0], 13) + 8, network.PILL_HEIGHT
    last = (POLICIES, SERVICE) if path["is_egress"] else (SERVICE, POLICIES)
    return {stop: sizes[stop] for stop in (CLIENT, ROUTES, *last) if stop in sizes}


def measure_height(data: Frame, width: float) -> float:
    """Return the height of a frame's path, or 0 if it has none."""
    if "path" not in data:
        return 0
    heights = [h for _, h in _measure_stops(data).values()]
    return sum(heights) + STACKED_STEP * (len(heights) - 1) if width < STACK_BELOW else max(heights)


def _place_stops(layout: Layout, data: Frame) -> dict[str, Box]:
    row, sizes, boxes = layout.network, _measure_stops(data), {}
    x, y = row.x, row.y
    if layout.stacked:
        for stop, (_, h) in sizes.items():
            boxes[stop] = Box(x, y, row.w, h)
            y += h + STACKED_STEP
        return boxes
    widths = {stop: w for stop, (w, _) in sizes.items()}
    spare = row.w - 1 - STEP * (len(sizes) - 1) - sum(widths.values())
    if SERVICE in widths and spare > 0:
        widths[SERVICE] += min(spare, SERVICE_NOTE_WIDTH)
    slack = {stop: max(w - MIN_CLIENT_WIDTH, 0) for stop, w in widths.items()}
    for stop, (_, h) in sizes.items():
        w = widths[stop] + min(spare, 0) * slack[stop] / (sum(slack.values()) or 1)
        boxes[stop] = Box(x, row.cy - h / 2, w, h)
        x += w + STEP
    return boxes


def draw_request(picture: Picture, layout: Layout, data: Frame, ports: Ports) -> None:
    path: RequestPath = data["path"]
    boxes, tables = _place_stops(layout, data), _get_tables(path)
    _draw_client(picture, boxes[CLIENT], path, data["clients"]["load"] if data["clients"] else "")
    for stop, table in tables.items():
        rule_table.add_rule_table(picture, table, boxes[stop].x, boxes[stop].y, boxes[stop].w)
    if SERVICE in boxes and (service := _find_service(data)):
        # A table that has failed already says what is in the way.
        if any(table["has_failed"] for table in tables.values()):
            service = {**service, "obstacle": path["obstacle"]}
        network.draw_service(picture, boxes[SERVICE], data, service, is_main=True)
    elif box := boxes.get(SERVICE):
        words = path["obstacle"][0]
        body = draw_label(4, 4.5, words, box.w - 4, fill="deep-alarm")
        picture.add("missing-service", box.x, box.cy, body, facts=(constant(words),))
    for (_, start), (stop, end) in pairwise(boxes.items()):
        is_cut = stop == SERVICE and not path["server"]
        points = [(start.right, start.cy), (end.x - 9 * is_cut, end.cy)]
        if layout.stacked:
            points = [(start.cx, start.bottom), (end.cx, end.y)]
        _add_leg(picture, stop, points, path, is_cut=is_cut)
    if not layout.stacked:
        _draw_pod_links(picture, layout, path, boxes, ports)


def _add_leg(
    picture: Picture, name: str, points: list[Point], path: RequestPath, *, is_cut: bool
) -> None:
    """Draw a part of the way, which is green only if the whole request has succeeded."""
    if is_cut or not path["has_failed"]:
        network.add_flow(picture, name, points, has_failed=is_cut and path["has_failed"])
    else:
        line = draw_path(build_route_path(points), stroke="ink", width=2)
        picture.add(f"leg/{name}", 0, 0, line, layer=LINES)


def _draw_client(picture: Picture, box: Box, path: RequestPath, load: str) -> None:
    has_failed, room = path["has_failed"], box.w - 18
    body = draw_card(0, 0, box.w, box.h, failed=has_failed)
    body += draw_label(10, 14.5, path["client"], room, bold=True)
    body += draw_label(10, 28.5, path["address"], room, size=12)
    body += draw_label(
        10, 42.5, path["result"], room, size=12, fill="deep-alarm" if has_failed else "muted"
    )
    label = f"{path['client']}, request for {path['address']}: {path['result']}"
    picture.put(
        "clients",
        box.x,
        box.y,
        box.w,
        box.h,
        body,
        kind="load" if load else "",
        name=load,
        state="failed" if has_failed else "ready",
        label=label,
        facts=(constant(label),),
    )


def _route_to_pod(picture: Picture, ports: Ports, box: Box, pod: str, lane: float) -> list[Point]:
    piece = picture.piece(f"pod/{pod}")
    if piece is None:
        return []
    (x, y), *branch = ports.get(piece.key) or [(piece.x + piece.w / 2, piece.y + piece.h)]
    start = min(max(x, box.x + 20), box.right - 20)
    return [(start, box.y), (start, lane), (x, lane), (x, y), *branch]


def _draw_pod_links(
    picture: Picture, layout: Layout, path: RequestPath, boxes: dict[str, Box], ports: Ports
) -> None:
    """Tie each table to the pod at which it applies, and lead the request to its server."""
    top = layout.network.y
    homes = {ROUTES: path["proxy"], POLICIES: path["guarded"] if path["is_egress"] else ""}
    for stop, pod in homes.items():
        if pod and (points := _route_to_pod(picture, ports, boxes[stop], pod, top - 3)):
            line = draw_path(build_route_path(points), stroke="edge", width=1.2, dash="3 3")
            picture.add(f"home/{stop}", 0, 0, line, layer=LINES)
    points = _route_to_pod(picture, ports, list(boxes.values())[-1], path["server"], top - 7)
    if not points:
        return
    is_cut, (x, y) = path["has_failed"] and not path["answer"], points[3]
    if is_cut:
        points[3:] = [(x, y) if points[4:] else (x, min(y + 8, top - 7))]
    _add_leg(picture, path["server"], points, path, is_cut=is_cut)
    if path["answer"] and path["routes"]:
        w, ink = (
            measure_text(path["answer"], 12) + 6,
            "deep-alarm" if path["has_failed"] else "deep-ok",
        )
        body = draw_rect(0, -7, w, 14, fill="paper") + draw_label(
            3, 4, path["answer"], w, size=12, fill=ink
        )
        picture.add(
            "answer",
            min(x + 5, layout.width - w),
            top - 22,
            body,
            facts=(constant(path["answer"]),),
        )
