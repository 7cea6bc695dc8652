"""Draw the nodes of the map: in detail if there are few, and as tiles by zone if there are many."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from math import ceil
from typing import Any

from kubelab.sim.links import get_role
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import NODE_PARTS, Box, Layout, fit_grid
from kubelab.views.core import diagram
from kubelab.views.core.diagram import draw_label, get_deep_shade, get_tint
from kubelab.views.core.evidence import Fact, compute, constant
from kubelab.views.core.fonts import (
    clip_end,
    get_workload_name,
    measure_text,
    shorten_host_name,
    shorten_name,
)
from kubelab.views.core.palette import get_actor
from kubelab.views.core.picture import GROUND, Picture, draw_path, draw_rect, format_number
from kubelab.views.core.words import get_natural_sort_key, plural

# Beyond this many nodes, a zone is a single piece, so that the page stays small.
MAX_TILE_PIECES = 120
MAX_ZONES = 6
TEMPLATE_HASH = re.compile(r"-[b-df-hj-np-tv-z2-9]{8,10}(?=-\w{5}$)")
# The color and the style of a pod's heptagon in each state. The default is pending.
POD_STYLES = {
    "ready": ("api", "solid"),
    "unreported": ("api", "solid"),
    "unready": ("api", "outline"),
    "failed": ("alarm", "outline"),
    "stopped": ("muted", "solid"),
    "leaving": ("muted", "dashed"),
    "unknown": ("muted", "outline"),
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
    body = diagram.draw_component(
        box.w, box.h, title, actor, lines=lines, active=active, stopped=stopped, size=size
    )
    state = "stopped" if stopped else state or "running"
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


def draw_nodes(picture: Picture, layout: Layout, data: Frame) -> None:
    if not data["nodes"]:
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
    ink = get_deep_shade("alarm") if node["failed"] else "muted"
    # Use the longest form of the status that leaves room for the node's name.
    statuses = [node["status"], *node["short_statuses"]]
    room = frame.w - 22 - min(measure_text(name, 11, True), area.w)
    status = next((one for one in statuses if measure_text(one, 11) <= room), statuses[-1])
    status_width = measure_text(status, 11)
    body += draw_label(9, top - 7, status, status_width + 1, size=11, fill=ink)
    room = min(area.w, frame.w - 22 - status_width)
    title = shorten_host_name(name, room, 11, True)
    body += draw_label(frame.w - 8, top - 7, title, room, bold=True, anchor="end")
    body += draw_rect(x, top, area.w, area.h + 2, radius=6, fill="paper", stroke="rule", width=1)
    requested, allocatable = node["requested"], node["allocatable"]
    if frame.bottom - area.bottom > 20:
        amount = f"{requested['value'] / 1000:g} of {allocatable['value'] / 1000:g} CPU"
        y, bar = top + area.h + 18, area.w - measure_text(amount, 11) - 8
        if bar > 12:
            body += diagram.draw_meter(
                x, y - 6.5, bar, requested["value"] / (allocatable["value"] or 1)
            )
        body += draw_label(x + area.w, y, amount, area.w, size=11, fill="muted", anchor="end")
    add_box(
        picture,
        data,
        frame,
        body,
        shapes="node",
        layer=GROUND,
        kind="Node",
        name=name,
        state=node["status"],
        label=f"node {name}: {node['status']}, {plural(len(node['pods']), 'pod')}",
        facts=(*node["facts"], requested, allocatable),
    )
    for role in NODE_PARTS:
        title = node["runtime"] if role == "runtime" else role
        add_component(
            picture, data, layout.boxes[f"{role}/{name}"], title, get_actor(role), size=11
        )
    for pod in node["pods"]:
        _draw_pod(picture, data, layout.boxes[f"pod/{pod['name']}"], pod, name)


def get_pod_style(pod: Frame) -> tuple[str, str]:
    """Return the color and the style of a pod's heptagon."""
    tone, style = POD_STYLES.get(pod["state"], ("api", "dashed"))
    return "dns" if pod["component"] and tone == "api" else tone, style


def format_pod_title(name: str, room: float) -> str:
    """Leave out the template hash of a pod's name, so that it reads the same everywhere."""
    title = TEMPLATE_HASH.sub("-…", name)
    return title if measure_text(title, 11, True) <= room else shorten_name(name, room, 11, True)


def _name_pod(name: str, room: float) -> str:
    """Name a pod on its node. If space is short, its workload and its ordinal matter most."""
    title, workload = format_pod_title(name, room), get_workload_name(name)
    if title.startswith(workload) and measure_text(title, 11, True) <= room:
        return title
    if workload.startswith("kube-") and measure_text(workload, 11, True) > room:
        workload = workload.removeprefix("kube-")
    stem, _, ordinal = workload.rpartition("-")
    if stem and ordinal.isdecimal() and len(ordinal) < 4:
        return clip_end(stem, room, 11, True, tail=ordinal)
    return clip_end(workload, room, 11, True)


def _draw_pod(picture: Picture, data: Frame, box: Box, pod: Frame, node: str) -> None:
    tone, style = get_pod_style(pod)
    body = ""
    is_lit = is_acting(data, box) or pod["name"] == data["subject"]
    if is_lit:
        body = draw_rect(
            0, 0, box.w, box.h, radius=5, fill=get_tint(tone), stroke=get_deep_shade(tone)
        )
    r = 13 if box.h >= 28 else box.h * 0.42
    body += diagram.draw_heptagon(
        box.h / 2, box.h / 2 + r * 0.05, "Pod", r=r, tone=tone, style=style
    )
    if pod["state"] == "unreported":
        body += draw_rect(
            0, 0, box.w, box.h - 1, stroke=get_deep_shade("alarm"), width=1, dash="3 2"
        )
        picture.shapes["unreported"] = None
    room = box.w - box.h - 4
    if room > 30:
        # The name of a static pod ends with the name of its node.
        name = pod["title"].removesuffix(f"-{node}")
        title = _name_pod(name, room)
        title = ("coredns" if room > 52 else "dns") if pod["component"] else title
        body += draw_label(box.h + 2, 12.5, title, room, size=11, bold=True)
        if box.h >= 28:
            ink = get_deep_shade("alarm") if tone == "alarm" else "muted"
            status = pod["status"]
            if measure_text(status, 11) > room:
                status = {"ready": "ready", "unreported": "still running"}.get(pod["state"], status)
            body += draw_label(box.h + 2, 25.5, status, room, size=11, fill=ink)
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
    if any(node["taints"] for node in data["nodes"]):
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
        if node["taints"] and not node["failed"]:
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
