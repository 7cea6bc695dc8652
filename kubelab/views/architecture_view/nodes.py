"""Draw the nodes of the map: in detail if there are few, and as tiles by zone if there are many."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from math import ceil
from typing import Any

from kubelab.sim.links import get_role
from kubelab.sim.plurals import get_natural_sort_key
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import (
    NODE_PARTS,
    TALL_POD,
    Box,
    Layout,
    fit_grid,
    get_pod_key,
)
from kubelab.views.cluster_view.nodes import list_status_wordings
from kubelab.views.core import diagram
from kubelab.views.core.diagram import draw_label, get_deep_shade, get_tint
from kubelab.views.core.evidence import Fact, cite_name, compute, constant
from kubelab.views.core.fonts import (
    clip_end,
    get_workload_name,
    measure_text,
    shorten_host_name,
    shorten_name,
)
from kubelab.views.core.palette import get_actor
from kubelab.views.core.picture import GROUND, Picture, draw_path, draw_rect, format_number
from kubelab.views.core.shapes import draw_cross
from kubelab.views.core.words import plural

# Beyond this many nodes, a zone is a single piece, so that the page stays small.
MAX_TILE_PIECES = 120
MAX_ZONES = 6
TEMPLATE_HASH = re.compile(r"-[b-df-hj-np-tv-z2-9]{8,10}(?=-\w{5}$)")
# The color and the style of a pod's heptagon in each state, where "" is its workload's color.
POD_STYLES = {
    "ready": ("", "solid"),
    "unreported": ("", "solid"),
    "unready": ("", "outline"),
    "failed": ("alarm", "outline"),
    "stopped": ("muted", "solid"),
    "leaving": ("muted", "dashed"),
    "unknown": ("", "outline"),
}


def is_acting(data: Frame, box: Box) -> bool:
    return data["acts"] is not None and data["acts"]["value"] in box.names


def add_box(picture: Picture, data: Frame, box: Box, body: str, **fields: Any) -> None:
    """Add the piece for a box, together with the names that it stands for."""
    acts = data["acts"] if is_acting(data, box) else None
    picture.put(
        box.key, box.x, box.y, box.w, box.h, body, stands_for=box.names, acts=acts, **fields
    )


def add_component(
    picture: Picture,
    data: Frame,
    box: Box,
    title: str,
    actor: str,
    *,
    name: str = "",
    lines: Sequence[str] = (),
    extra: str = "",
    size: float = 12,
    facts: tuple[Fact, ...] = (),
    state: str = "",
) -> None:
    """Add a component that can be clicked. `extra` is drawn on top of it."""
    name = name or box.key
    title = data.get("stand_ins", {}).get(get_role(name), title)
    stopped = name in data["stopped"]
    active = is_acting(data, box)
    if name in data.get("leaderless", ()):
        actor, state, extra = "alarm", "idle without its Lease", ""
        has_timer = any(wait["holder"] == name for wait in data.get("waits", ()))
        lines = [state] if lines or (box.h > 40 and not has_timer) else []
    body = diagram.draw_component(
        box.w,
        box.h,
        title,
        actor,
        lines=lines,
        active=active,
        stopped=stopped,
        size=size,
        bold=box.node is None,
    )
    state = "stopped" if stopped else state or "running"
    if name in data.get("unstarted", ()):
        body, extra, state = draw_outline(box, title, size, "not started"), "", "not started"
    add_box(
        picture,
        data,
        box,
        body + extra,
        kind="component",
        name=name,
        state=state,
        actor=actor,
        label=f"{name}: {state}",
        facts=facts,
    )


def draw_outline(box: Box, title: str, size: float, note: str = "") -> str:
    body = draw_rect(0, 0, box.w, box.h, radius=6, fill="paper", stroke="edge", width=1, dash="4 3")
    body += draw_label(7, min(box.h / 2 + 4, 14), title, box.w - 10, size=size, fill="muted")
    if note and box.h > 40:
        body += draw_label(7, 30, note, box.w - 10, size=11, fill="muted")
    return body


def _draw_machine(picture: Picture, layout: Layout, data: Frame, name: str) -> None:
    """Draw a machine that has no Node object."""
    frame = layout.boxes[f"node/{name}"]
    body = draw_outline(frame, f"{name} · not a node yet", 12)
    add_box(picture, data, frame, body, layer=GROUND, facts=(constant(name),))
    for role in NODE_PARTS:
        add_component(picture, data, layout.boxes[f"{role}/{name}"], role, get_actor(role), size=11)


def draw_nodes(picture: Picture, layout: Layout, data: Frame) -> None:
    for name in data.get("machines", ()):
        _draw_machine(picture, layout, data, name)
    if not (data["nodes"] or data.get("machines")):
        message = draw_label(
            0, 0, "No node has registered yet.", 300, fill="muted", anchor="middle"
        )
        picture.add("no-nodes", layout.width / 2, layout.top + 70, message)
    for node in data["nodes"]:
        if node["detailed"]:
            _draw_node(picture, layout, data, node)
    if "fleet" in layout.boxes:
        _draw_fleet(picture, layout, data)


def _draw_node(picture: Picture, layout: Layout, data: Frame, node: Frame) -> None:
    name = node["name"]
    frame, area = layout.boxes[f"node/{name}"], layout.boxes[f"pods/{name}"]
    x, top = area.x - frame.x, area.y - frame.y
    body = diagram.draw_panel(
        frame.w, frame.h, tone="alarm" if node["failed"] else "", dashed=node["failed"]
    )
    body += draw_rect(x, top, area.w, area.h, radius=5, fill="paper", stroke="rule", width=1)
    body += _draw_node_status(node, frame.w, frame.h)
    requested, allocatable = node["requested"], node["allocatable"]
    if note := layout.boxes.get(f"static/{name}"):
        static = [pod for pod in node["pods"] if pod["hosts"] and "/" not in pod["hosts"]]
        count = compute("count", *(cite_name("Pod", pod["name"]) for pod in static))
        words = plural(len(static), "static pod")
        words = _choose_wording((f"↑ {words}, drawn above", f"↑ {words}", words), note.w - 8)
        text = draw_label(4, 12, words, note.w - 8, size=11, fill="muted")
        picture.add(note.key, note.x, note.y, text, facts=(count,))
        picture.shapes["static"] = None
    add_box(
        picture,
        data,
        frame,
        body,
        shapes="node share tainted" if node["restrictions"] else "node share",
        layer=GROUND,
        kind="Node",
        name=name,
        state=node["status"],
        label=f"node {name}: {node['status']}, {plural(len(node['pods']), 'pod')}",
        facts=(*node["facts"], requested, allocatable, *map(constant, node["taints"])),
    )
    for role in NODE_PARTS:
        title = node["runtime"] if role == "runtime" else role
        add_component(
            picture, data, layout.boxes[f"{role}/{name}"], title, get_actor(role), size=11
        )
    boxes = [layout.boxes[get_pod_key(pod)] for pod in node["pods"]]
    unnamed = {(round(box.right, 3), box.y) for box in boxes if box.w <= box.h}
    for pod, box in zip(node["pods"], boxes, strict=True):
        if box.node:
            _draw_pod(picture, data, box, pod, is_shared=(round(box.x, 3), box.y) in unnamed)


def draw_badges(picture: Picture, layout: Layout, data: Frame) -> None:
    """Draw the pods in which components run, on top of those components."""
    for node in data["nodes"]:
        for pod in node["pods"] if node["detailed"] else ():
            if not (box := layout.boxes[get_pod_key(pod)]).node:
                _draw_pod(picture, data, box, pod)


def _choose_wording(wordings: Sequence[str], room: float) -> str:
    return next((one for one in wordings if measure_text(one, 11) <= room), "")


def _draw_node_status(node: Frame, w: float, h: float) -> str:
    """Draw a node's name, status, taints and requested resources."""
    is_tall, has_failed = h > 120, node["failed"]
    y = 16 if is_tall else 13
    # A wide node has its power switch at the end of the header.
    end = w - 32 if is_tall and w > 200 else w
    title = shorten_host_name(node["name"], end - 76, 12, True)
    x = 15 + measure_text(title, 12, True)
    body = draw_label(8, y, title, w, bold=True)
    short = node["short_statuses"]
    statuses = [node["status"], *short] if has_failed else [*short, "Ready"]
    status = _choose_wording(statuses, end - x - 6)
    body += draw_label(x, y, status, w, size=11, fill="deep-alarm" if has_failed else "muted")
    room = end - x - measure_text(status, 11) - 10
    if node["restrictions"]:
        # The status of a failed node fills its header, so its taints replace its resources.
        if is_tall and has_failed:
            return body + _draw_restriction(node, w, h - 13, w - 12)
        body += _draw_restriction(node, end, y, room)
    if is_tall:
        cores = f"{node['requested']['value'] / 1000:g} of {node['allocatable']['value'] / 1000:g}"
        for resource, label, base in (("cpu", f"CPU {cores}", h - 20), ("memory", "Memory", h - 6)):
            body += draw_label(8, base, label, 94, size=11, fill="muted")
            body += _draw_shares(node["shares"][resource], 104, base - 8, w - 110, 8)
    elif not node["restrictions"] and room > 132:
        for resource, label, left in (("cpu", "CPU", w - 108), ("memory", "Mem", w - 38)):
            body += draw_label(left - 3, y, label, 40, size=11, fill="muted", anchor="end")
            body += _draw_shares(node["shares"][resource], left, y - 7, 33, 6)
    return body


def _draw_restriction(node: Frame, w: float, y: float, room: float) -> str:
    """Name a node's cordon and taints at its right edge, or else mark its corner."""
    if not (words := _choose_wording(node["restrictions"], room - 10)):
        return draw_path(f"M{format_number(w)} 0h-9l9 9z", fill="deep-etcd")
    width = measure_text(words, 11) + 10
    pill = draw_rect(w - 4 - width, y - 11, width, 14.5, radius=7, fill="etcd")
    return pill + draw_label(
        w - 4 - width / 2, y, words, width, size=11, fill="on-etcd", anchor="middle"
    )


def _draw_shares(shares: dict[str, float], x: float, y: float, w: float, h: float) -> str:
    body, end = draw_rect(x, y, w, h, radius=2, fill="fill"), x + w
    for tone, share in shares.items():
        width = min(share * w, end - x)
        body += draw_rect(x, y, max(width - 0.5, 1), h, radius=1, fill=tone)
        x += width
    return body


def get_pod_style(pod: Frame) -> tuple[str, str]:
    """Return the color and the style of a pod's heptagon."""
    tone, style = POD_STYLES.get(pod["state"], ("", "dashed"))
    return tone or pod["tone"], style


def format_pod_title(name: str, room: float) -> str:
    """Leave out the template hash of a pod's name, so that it reads the same everywhere."""
    title = TEMPLATE_HASH.sub("-…", name)
    return title if measure_text(title, 11, True) <= room else shorten_name(name, room, 11, True)


def _shorten_workload(workload: str, room: float) -> str:
    """Fit a workload's name, keeping its start and a StatefulSet pod's ordinal."""
    if measure_text(workload, 11) <= room:
        return workload
    stem, _, ordinal = workload.rpartition("-")
    if stem and ordinal.isdecimal() and len(ordinal) < 4:
        return clip_end(stem, room, 11, tail=ordinal)
    return clip_end(workload.removeprefix("kube-"), room, 11)


def _draw_pod_name(pod: Frame, x: float, w: float, h: float) -> str:
    """Draw the name of a pod's workload and, as far as they fit, its status and its suffix."""
    room, is_tall = w - x, h >= TALL_POD
    title, y = _shorten_workload(pod["workload"], room), 13.5 if is_tall else h / 2 + 4
    bold = is_tall and measure_text(title, 11, True) <= room
    body = draw_label(x, y, title, room, size=11, bold=bold)
    statuses = list_status_wordings(pod["status"])
    ink = "deep-alarm" if pod["state"] in ("failed", "unreported") else "muted"
    if is_tall:
        status = _choose_wording(statuses, room) or statuses[-1]
        body += draw_label(x, 26, status, room, size=11, fill=ink)
    if is_tall or pod["state"] == "ready":
        is_generated = get_workload_name(pod["title"]) != pod["title"]
        statuses, ink = (pod["title"][-5:],) * is_generated, "muted"
    used = measure_text(title, 11, bold) + 6
    if note := _choose_wording(statuses, room - used):
        body += draw_label(x + used, y, note, room, size=11, fill=ink)
    return body


def _draw_pod(
    picture: Picture, data: Frame, box: Box, pod: Frame, *, is_shared: bool = False
) -> None:
    """Draw a pod. If its line `is_shared`, its label also stands for the replicas before it."""
    tone, style = get_pod_style(pod)
    # The background makes the whole line clickable.
    body = draw_rect(0, 1, box.w, box.h - 2, fill="paper") if box.w > 50 else ""
    is_lit = is_acting(data, box) or pod["name"] == data["subject"]
    if is_lit or pod["name"] in data["selected_pods"]:
        edge = get_deep_shade(tone) if is_lit else "ink"
        body = draw_rect(0, 0.5, box.w, box.h - 1, fill=get_tint(tone), stroke=edge, width=1)
    elif pod["state"] == "unreported":
        body = draw_rect(0, 0.5, box.w, box.h - 1, stroke="deep-alarm", width=1, dash="3 2")
        picture.shapes["unreported"] = None
    side = min(box.w, box.h, 22 if box.h >= TALL_POD else 14)
    body += diagram.draw_heptagon(side / 2 + 0.5, box.h / 2, r=side * 0.42, tone=tone, style=style)
    if pod["state"] == "failed":
        body += draw_cross(side / 2 + 0.5, box.h / 2, side * 0.16)
        picture.shapes["pod-failed"] = None
    if box.w > 50 and is_shared:
        title = _shorten_workload(re.sub(r"-\d+$", "-…", pod["workload"]), box.w - side - 4)
        body += draw_label(side + 3, box.h / 2 + 4, title, box.w, size=11)
    elif box.w > 50:
        body += _draw_pod_name(pod, side + 3, box.w, box.h)
    add_box(
        picture,
        data,
        box,
        body,
        shapes="object object-unready object-pending object-leaving",
        kind="component" if pod["component"] else "Pod",
        name=pod["component"] or pod["name"],
        state=pod["state"],
        ring=is_lit,
        label=f"pod {pod['title']}: {pod['status']}",
        facts=(constant(pod["title"]),),
    )


def place_tiles(data: Frame, fleet: Box) -> Iterator[tuple[str, Box, list[tuple[Frame, Box]]]]:
    """Yield each zone's name and box, with a box for each of its nodes."""
    zones: dict[str, list[Frame]] = {}
    for node in data["nodes"]:
        zones.setdefault(node["zone"], []).append(node)
    if len(zones) > min(MAX_ZONES, fleet.w // 100):
        zones = {"": data["nodes"]}
    # A zone is as wide as its share of the nodes, on top of a minimum for its title.
    spare = fleet.w - 6 * (len(zones) - 1) - 90 * len(zones)
    x = fleet.x
    for zone in sorted(zones, key=get_natural_sort_key):
        members = zones[zone]
        box = Box(
            f"zone/{zone}", x, fleet.y, 90 + spare * len(members) / len(data["nodes"]), fleet.h
        )
        w, h = box.w - 10, box.h - 27
        # Choose the number of columns that gives the largest tiles, slightly wider than high.
        columns = max(
            range(1, min(len(members), 200) + 1),
            key=lambda n: min(w / n / 1.4, h / ceil(len(members) / n)),
        )
        pitch_x, pitch_y = min(w / columns, 110), min(h / ceil(len(members) / columns), 72)
        gap = 3 if pitch_y > 16 else 1 if pitch_y > 4 else 0.3
        tiles = [
            (
                node,
                Box(
                    f"tile/{node['name']}",
                    x + 6 + at % columns * pitch_x,
                    box.y + 23 + at // columns * pitch_y,
                    pitch_x - gap,
                    pitch_y - gap,
                ),
            )
            for at, node in enumerate(members)
        ]
        yield zone, box, tiles
        x += box.w + 6


def _draw_fleet(picture: Picture, layout: Layout, data: Frame) -> None:
    fleet = layout.boxes["fleet"]
    add_box(picture, data, fleet, "", layer=GROUND)
    if any(node["restrictions"] for node in data["nodes"]):
        picture.shapes["tainted"] = None
    as_pieces = len(data["nodes"]) <= MAX_TILE_PIECES
    for zone, box, tiles in place_tiles(data, fleet):
        count = compute("count", *(node["facts"][0] for node, _ in tiles))
        title = " · ".join(filter(None, (zone, plural(count["value"], "node"))))
        if measure_text(title, 11, True) > box.w - 14:
            title = zone
        body = diagram.draw_panel(box.w, box.h) + draw_label(
            8, 16, title, box.w - 14, size=11, bold=True, fill="muted"
        )
        if not as_pieces:
            body += _draw_tiles(
                [(node, tile, tile.x - box.x, tile.y - box.y) for node, tile in tiles],
                data["subject"],
            )
        clickable = {} if as_pieces else {"kind": "mosaic", "name": title, "label": title}
        add_box(picture, data, box, body, layer=GROUND, facts=(count, constant(zone)), **clickable)
        for node, tile in tiles if as_pieces else ():
            if not node["detailed"]:
                parts = (f"{role}/{node['name']}" for role in (*NODE_PARTS, "kernel"))
                pods = (name for pod in node["pods"] for name in (pod["name"], pod["component"]))
                tile.names = (*parts, *filter(None, pods))
            layout.connect_tile(layout.add(tile))
            add_box(
                picture,
                data,
                tile,
                _draw_tiles([(node, tile, 0, 0)], data["subject"]),
                layer=GROUND,
                kind="Node",
                name=node["name"],
                state=node["status"],
                label=f"node {node['name']}: {node['status']}, {plural(len(node['pods']), 'pod')}",
                facts=tuple(node["facts"]),
            )


def _draw_tiles(tiles: list[tuple[Frame, Box, float, float]], subject: str) -> str:
    """Draw nodes as small frames with a dot for each pod, using one path for each style."""
    frames: dict[tuple[str, str, float], list[str]] = {}
    dots: dict[tuple[str, float], list[str]] = {}
    texts = ""
    for node, tile, x, y in tiles:
        outline = (
            f"M{format_number(x)} "
            f"{format_number(y)}h{format_number(tile.w)}v{format_number(tile.h)}h{format_number(-tile.w)}z"
        )
        edge = "ink" if node["detailed"] else get_deep_shade("alarm") if node["failed"] else "rule"
        style = (
            get_tint("alarm") if node["failed"] else "paper",
            edge,
            1.5 if node["detailed"] else 1 if tile.h > 6 else 0.4,
        )
        frames.setdefault(style, []).append(outline)
        if node["restrictions"] and not node["failed"]:
            side = format_number(min(tile.h / 2, 9))
            corner = (
                f"M{format_number(x + tile.w)} {format_number(y + tile.h)}h-{side}l{side} -{side}z"
            )
            frames.setdefault(("deep-etcd", "", 2), []).append(corner)
        inset = min(3, tile.h / 8)
        w, h, count = tile.w - 2 * inset, tile.h - 2 * inset, len(node["pods"])
        if tile.h >= 24 and (not count or fit_grid(count, w, h - 12, largest=8) >= 3):
            name = (
                node["name"]
                if measure_text(node["name"], 11) <= w
                else node["name"].rpartition("-")[2]
            )
            name = f"✕ {name.rpartition('-')[2]}" if node["failed"] else name
            texts += draw_label(x + inset, y + 12, name, w, size=11, fill="muted")
            y, h = y + 12, h - 12
        pitch = fit_grid(count, w, h, largest=9 if tile.h >= 24 else 5)
        columns = max(int(w // pitch), 1)
        for at, pod in enumerate(node["pods"]):
            tone, shape = get_pod_style(pod)
            tone = "ink" if pod["name"] == subject else get_deep_shade(tone)
            # A pod that is not ready is smaller and a failing one larger, so that
            # color is not the only difference.
            size = round(pitch * (0.82 if shape == "solid" or tone == "ink" else 0.5), 1)
            if pod["state"] == "failed":
                size = round(max(pitch * 1.2, 4), 1)
            center = (
                x + inset + (at % columns + 0.5) * pitch,
                y + inset + (at // columns + 0.5) * pitch,
            )
            dots.setdefault((tone, size), []).append(
                f"M{format_number(center[0])} {format_number(center[1])}h.01"
            )
    body = "".join(
        draw_path("".join(outlines), fill=fill, stroke=edge, width=width)
        for (fill, edge, width), outlines in sorted(frames.items(), key=lambda item: item[0][2])
    )
    markup = "".join(
        draw_path("".join(points), stroke=tone, width=size) for (tone, size), points in dots.items()
    )
    return f'{body}{texts}<g stroke-linecap="round">{markup}</g>'
