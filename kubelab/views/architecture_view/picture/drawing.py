"""Draw the map: its parts, their links to the API server, and the messages of a step."""

from __future__ import annotations

from collections import Counter
from functools import lru_cache

from kubelab.api.objects import get
from kubelab.explain.apps.node_groups import AUTOSCALER
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.links import get_role
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import GAP, LANE, MAX_DETAILED_NODES, Box, Layout
from kubelab.views.architecture_view.picture import control_plane, network, path_drawing
from kubelab.views.architecture_view.picture.disks import draw_disks
from kubelab.views.architecture_view.picture.fleet import draw_fleet
from kubelab.views.architecture_view.picture.nodes import draw_nodes
from kubelab.views.architecture_view.picture.pieces import has_large_formula
from kubelab.views.architecture_view.picture.pods import ROW, Ports
from kubelab.views.architecture_view.picture.zones import (
    draw_zonal_disks,
    draw_zones,
    find_zones,
    has_zone_panels,
    list_shelved_disks,
    list_zonal_disks,
)
from kubelab.views.architecture_view.steps import Hop
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import Point, draw_verdict, get_deep_shade
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import clip_end, clip_text, measure_text
from kubelab.views.core.drawing.marks import CHANGED, MARK_INKS, draw_badge, measure_badge
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.drawing.picture import (
    GROUND,
    LABELS,
    Picture,
    Piece,
    draw_path,
    draw_rect,
    draw_text,
)

WATCH_LABEL_WIDTH = 72
MIN_LABEL_WIDTH = 40
MIN_ARROW_LENGTH = 9
MAX_CAPTION_LENGTH = 160

_get_layout = lru_cache(maxsize=16)(Layout)
# The pieces that have no part in a broken link, and give way to it.
ROOM = r"etcd-\d+|card/.*|owners|stored-pods"


def build_layout(data: Frame, width: float) -> Layout:
    zones = find_zones(data)
    names = [node["name"] for node in data["nodes"] if node["detailed"]]
    names = sorted([*names, *data.get("machines", ())], key=get_natural_sort_key)
    names.sort(key=lambda name: get_natural_sort_key(zones.get(name, "")))
    return _get_layout(
        width,
        tuple(control_plane.list_cards(data)),
        tuple(names),
        has_node_groups={"name": AUTOSCALER} in data["components"]["add-ons"],
        has_large_formula=has_large_formula(data),
        wide=tuple(node["name"] for node in data["nodes"] if "static" in node),
        has_shelf=bool(list_shelved_disks(data)),
        zones=tuple(zones.get(name, "") for name in names) if has_zone_panels(data) else (),
        has_zonal_disks=bool(list_zonal_disks(data)),
        has_fleet=len(data["nodes"]) > MAX_DETAILED_NODES,
        has_network=network.has_network(data),
        path_height=path_drawing.measure_height(data, width),
    )


def draw(data: Frame, width: float) -> Picture:
    """Draw a frame of the map."""
    layout = build_layout(data, width)
    picture = Picture(layout.height, width=width, room=ROOM)
    _draw_links(picture, layout, data)
    control_plane.draw_control_plane(picture, layout, data)
    draw_zones(picture, layout)
    ports = draw_nodes(picture, layout, data)
    draw_zonal_disks(picture, layout, data, ports)
    if layout.fleet:
        draw_fleet(picture, layout.fleet, data)
    if "path" in data:
        path_drawing.draw_request(picture, layout, data, ports)
    elif network.has_network(data):
        network.draw_network(picture, layout, data, ports)
    if not layout.has_path and (untied := list_shelved_disks(data)):
        draw_disks(picture, layout.shelf, untied, ports if layout.has_one_row else {})
    control_plane.draw_etcd(picture, layout.column, data)
    _draw_waits(picture, layout, data)
    # The picture before a step has no hops yet.
    has_delivery = "has_delivery" in data and data["hops"]
    if not (has_delivery and _draw_delivery(picture, layout, data["hops"][0], ports)):
        _draw_messages(picture, layout, data)
    if not data["hops"]:
        _draw_obstacles(picture, layout, data)
    return picture


def _draw_links(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw each connection to the API server faintly, or with a cross if it is down."""
    names = {role: [one["name"] for one in group] for role, group in data["components"].items()}
    ends = [(box, names.get(role, ())) for role, box in layout.cards.items()]
    ends += [(box, [f"kubelet/{node}"]) for node, box in layout.nodes.items()]
    ends += [(layout.fleet, [])] if layout.fleet else []
    down, body = {*data["stopped"], *data["isolated"]}, ""
    for box, clients in ends:
        points = layout.route_to_api(box)
        way = diagram.build_route_path(points)
        if not clients or not down.issuperset(clients):
            body += draw_path(way, stroke="rule")
            continue
        x, y = points[0][0], points[0][1] + LANE / 2 * (1 if box.y < layout.bar.y else -1)
        if box == layout.column:
            x, y = (x - 2, y) if layout.stacked else (x - LANE / 2, layout.bar.cy)
        body += draw_path(way, stroke="deep-alarm", dash="2 3") + draw_verdict(x, y, passed=False)
    picture.add("links", 0, 0, body, layer=GROUND)


def _find_host(picture: Picture, name: str) -> Piece | None:
    """Return the card, the bar or the node that a component or a pod belongs to."""
    return next((one for one in picture.pieces if name in one.stands_for), None)


def _get_box(piece: Piece) -> Box:
    return Box(piece.x, piece.y, piece.w, piece.h)


def _draw_waits(picture: Picture, layout: Layout, data: Frame) -> None:
    """Write each running timer beside the link of its holder, with a bar for the time left."""
    for wait in data.get("waits", ()):
        host = _find_host(picture, wait["holder"])
        if host is None or _get_box(host) == layout.bar:
            continue
        x, y = _get_middle(layout.route_to_api(_get_box(host)))
        if _get_box(host) == layout.column:
            y = layout.bar.y - LANE / 2
        end = layout.get_lane_end(y)
        tone = get_deep_shade(get_actor(wait["holder"]))
        words = clip_text(f"{wait['label']}: {wait['text']} left", end - 70, 12)
        w = measure_text(words, 12) + 58
        body = draw_rect(0, -8, w, 16, fill="paper") + draw_text(54, 4, words, size=12, fill=tone)
        body += diagram.draw_meter(4, -2.5, 44, wait["left"] / (wait["total"] or 1), tone=tone)
        x = min(x + 10, end - w)
        picture.add(f"wait/{wait['holder']}", x, y, body, label=words, facts=(constant(words),))


def _draw_obstacles(picture: Picture, layout: Layout, data: Frame) -> None:
    """Write what is in the way above and below the API server, where no timer is running."""
    timers = [one.y for one in picture.pieces if one.key.startswith("wait/")]
    lanes = [layout.bar.y - LANE / 2, layout.bar.bottom + LANE / 2]
    lanes = [y for y in lanes if all(abs(y - taken) > LANE for taken in timers)]
    if data["machine_change"] and lanes:
        x, y = measure_badge(CHANGED), lanes.pop()
        _add_caption(picture, layout, "setting", (x, y), data["machine_change"], MARK_INKS[CHANGED])
        picture.add("setting-mark", 0, y, draw_badge(x, 0, CHANGED))
    client, words = "you", "your request fails" if data["is_unanswered"] else ""
    if refusal := data["refusal"]:
        client, words = refusal["client"], refusal["message"]
    host = _find_host(picture, client) if refusal or words else None
    if host and _get_box(host) != layout.bar:
        points = layout.route_to_api(_get_box(host))
        x, y = points[-1]
        points[-1] = x, y - 5 if y == layout.bar.y else y + 5
        line = draw_path(diagram.build_route_path(points), stroke="deep-alarm", width=2.5)
        picture.add("refused", 0, 0, line + draw_verdict(*points[-1], passed=False, r=7))
        if lanes and words:
            _add_caption(picture, layout, "refusal", (x + 6, lanes.pop(0)), words)
    if (trouble := data["pod_trouble"]) and lanes:
        host = _find_host(picture, trouble["place"])
        y = lanes[0] if host and host.y < layout.bar.y else lanes[-1]
        x = min(host.x + 40 if host else 0, layout.bar.w - measure_text(trouble["text"], 12) - 8)
        _add_caption(picture, layout, "trouble", (max(x, 0), y), trouble["text"])
        lanes.remove(y)
    if lanes and (words := get(data, "node_groups", "caption")):
        _add_caption(picture, layout, "no-scale-up", (0, lanes[0]), words)


def _add_caption(
    picture: Picture, layout: Layout, key: str, at: Point, text: str, ink: str = "deep-alarm"
) -> None:
    words = clip_end(text[:MAX_CAPTION_LENGTH], layout.get_lane_end(at[1]) - at[0] - 7, 12)
    body = draw_rect(2, -7.5, measure_text(words, 12) + 4, 15, fill="paper")
    body += draw_text(4, 4, words, size=12, fill=ink)
    picture.add(key, *at, body, label=text, facts=(constant(text),))


def _get_middle(points: list[Point]) -> Point:
    """Return the point on a route to the API server beside which its label goes."""
    (x, start), (_, end) = points[:2]
    return x, end if len(points) > 2 else (start + end) / 2


def _draw_delivery(picture: Picture, layout: Layout, hop: Hop, ports: Ports) -> bool:
    """Draw a message from pod to pod, labeled below the nodes. Return whether it fits there."""
    pods = [one for one in picture.pieces if one.key.startswith("pod/")]
    source, target = (
        next((one for one in pods if end["value"] in one.stands_for), None)
        for end in (hop["sender"], hop["receiver"])
    )
    if source is None or target is None or layout.has_path or not layout.has_one_row:
        return False
    y = lane = layout.network.y - GAP
    homes = [
        [box for box in layout.nodes.values() if box.x <= one.x < box.right]
        for one in (source, target)
    ]
    if homes[0] and homes[0] == homes[1]:
        # A packet between two pods of one node never leaves it.
        y = homes[0][0].bottom - 4
    # The system pods at the bottom of a node leave no room for an arrowhead below them.
    is_low = target.y + target.h > y - MIN_ARROW_LENGTH and len(ports.get(target.key, ())) < 2
    y = target.y - MIN_ARROW_LENGTH if is_low and y != lane else y
    start, end = (_route_to_lane(one, ports, y) for one in (source, target))
    if start[-1] == end[-1]:
        # A Service can send a pod's request back to it, and the pods of a list share a port.
        x = target.x + target.w
        end = [(x, end[0][1]), (x + GAP, end[0][1]), (x + GAP, y)]
    left, right = sorted((start[-1][0], end[-1][0]))
    half = measure_text(hop["label"], 12) / 2 + GAP
    center = (left + right) / 2
    if right - left < 2 * half:
        center = right + half if right + 2 * half < layout.get_lane_end(lane) else left - half
    diagram.add_arrow(
        picture,
        source.key,
        target.key,
        [*start, *end[::-1]],
        sender=hop["sender"],
        receiver=hop["receiver"],
        tone="you",
        words=hop["label"],
        at=(center, lane),
        facts=hop["facts"],
        failed=hop["failed"],
    )
    # Once the client has its result, the line from the Service ends in a cross of its own.
    if hop["failed"] and f"flow/{target.name}" not in picture.keys:
        cross = draw_verdict(0, 0, passed=False, r=9)
        picture.add("refused-by", target.x, target.y + 6, cross, layer=LABELS)
    return True


def _route_to_lane(pod: Piece, ports: Ports, y: float) -> list[Point]:
    """Return the route from a pod down to a lane. That of a listed pod runs beside the list."""
    box, port = _get_box(pod), ports.get(pod.key, ())
    if len(port) > 1:
        return [(box.x, box.cy), (port[0][0] - 2, box.cy), (port[0][0] - 2, y)]
    return [(box.cx, box.y if y < box.y else box.bottom), (box.cx, y)]


def _draw_messages(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw the step's messages. One whose ends are not both on the map is left out."""
    arrows: list[tuple[Hop, Piece, Piece, list[Point], Point]] = []
    slots: Counter[str] = Counter()
    for hop in data["hops"]:
        names = hop["sender"]["value"], hop["receiver"]["value"]
        source, target = (_find_host(picture, name) for name in names)
        if source is target:
            # Within a node, only the kubelet and the runtime send each other messages.
            is_call = {get_role(name) for name in names} == {"kubelet", "runtime"}
            source, target = (picture.piece(name) if is_call else None for name in names)
        if source is None or target is None:
            continue
        start, end = _get_box(source), _get_box(target)
        if layout.bar in (start, end):
            client = target if start == layout.bar else source
            points = layout.route_to_api(_get_box(client), slots[client.key])
            slots[client.key] += 1
            anchor, points = _get_middle(points), points[::-1] if start == layout.bar else points
            if _get_box(client) == layout.column:
                anchor = _find_free_corner(picture, layout, data)
        elif source.kind == target.kind == "component" and "/" in source.key:
            points = _route_within_node(picture, start, end)
            # The label goes above the node, after that of the watch which brought the pod.
            node = layout.nodes[source.key.partition("/")[2]]
            x, y = _get_middle(layout.route_to_api(node))
            anchor = x + WATCH_LABEL_WIDTH * len(arrows), y
        elif source.key != "you" or target.y == source.y or end == layout.column:
            points = layout.route_between(start, end)
            anchor = min(start.cx, end.cx), points[len(points) // 2][1]
        else:
            continue
        arrows.append((hop, source, target, points, anchor))
    anchors = [anchor for *_, anchor in arrows]
    for at, (hop, source, target, points, anchor) in enumerate(arrows, 1):
        words = f"{at}. {hop['label']}" if len(arrows) > 1 else hop["label"]
        words, center = _place_label(words, anchor, anchors, layout.get_lane_end(anchor[1]))
        sender = hop["sender"]["value"]
        diagram.add_arrow(
            picture,
            source.key,
            target.key,
            points,
            sender=hop["sender"],
            receiver=hop["receiver"],
            # Packets are not in kube-proxy's color, because they never pass through it.
            tone="you" if sender.startswith("kernel/") else get_actor(sender),
            words=words,
            at=center,
            room=picture.width,
            facts=[*hop["facts"], constant(at)],
            dashed=hop["watch"],
            failed=hop["failed"],
            beat=at,
        )


def _route_within_node(picture: Picture, start: Box, end: Box) -> list[Point]:
    if start.y > end.y:
        return _route_within_node(picture, end, start)[::-1]
    if start.y < end.y:
        return [(start.x + 5, start.bottom), (start.x + 5, end.cy), (end.x, end.cy)]
    pods = (_get_box(one) for one in picture.pieces if one.kind == "Pod")
    left, right = sorted((start, end), key=lambda box: box.x)
    if any(left.x < one.cx < right.right and 0 < one.cy - start.bottom < ROW for one in pods):
        # The first line of a list of pods leaves no room for a loop.
        y = start.bottom + 4
        return [(start.cx, start.bottom), (start.cx, y), (end.cx, y)]
    y = start.bottom + 9
    return [(start.cx, start.bottom), (start.cx, y), (end.cx, y), (end.cx, end.bottom)]


def _find_free_corner(picture: Picture, layout: Layout, data: Frame) -> Point:
    """Return where to label etcd's short arrow: in the lane that the other messages leave free."""
    names = [hop[end]["value"] for hop in data["hops"] for end in ("sender", "receiver")]
    hosts = filter(None, (_find_host(picture, name) for name in names))
    is_above = any(host.y + host.h < layout.bar.y for host in hosts)
    y = layout.bar.bottom + LANE / 2 if is_above else layout.bar.y - LANE / 2
    return layout.bus if layout.stacked else layout.column.x + 4, y


def _place_label(
    words: str, anchor: Point, anchors: list[Point], width: float
) -> tuple[str, Point]:
    """Fit a label beside its arrow, on the right unless only the left has room."""
    x, y = anchor
    others = [one[0] for one in anchors if abs(one[1] - y) < LANE / 2]
    right = min((one for one in others if one > x), default=width + 8) - x - 22
    left = x - max((one + 130 for one in others if one < x), default=0) - 14
    room = right if measure_text(words, 12) <= right else max(left, right)
    if measure_text(words, 12) > room:
        # The headline names the object anyway.
        words = words.partition("/")[0] if "watch" in words else words
    words = clip_text(words, room, 12) if room >= MIN_LABEL_WIDTH else ""
    half = measure_text(words, 12) / 2 + 10
    return words, (x + half if room == right else x - half, y)
