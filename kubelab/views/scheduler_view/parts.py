"""The parts that both scheduler pictures share: the pod's card, row backgrounds and node names."""

from __future__ import annotations

from typing import Any

from kubelab.views.core.diagram import (
    draw_heptagon,
    draw_label,
    draw_panel,
    draw_pill,
    get_deep_shade,
    get_tint,
    measure_pill,
)
from kubelab.views.core.fonts import measure_text, shorten_host_name
from kubelab.views.core.picture import GROUND, HEIGHT, ROW_HEIGHT, STACK_BELOW, Picture, draw_rect

# The view has one row of inputs below the picture.
PICTURE_HEIGHT = HEIGHT - ROW_HEIGHT
RESOURCE_NAMES = {"cpu": "CPU", "memory": "Memory"}


def shorten_pod_name(key: str, room: float, *, bold: bool = False) -> str:
    """Return a pod's name without its namespace, dropping suffixes until it fits."""
    name = key.rpartition("/")[2]
    while name and measure_text(name, 11, bold) > room:
        name = name.rpartition("-")[0]
    return name


def _describe_status(data: dict[str, Any]) -> str:
    if not data["decided"]:
        if data["winner"] and not data["bound"]:
            return f"assigned to {data['winner']}"
        if data["bound"]:
            return f"bound to {data['bound']}"
        state = next((row["state"] for row in data["waiting"] if row["name"] == data["pod"]), "")
        return "in the queue" if state in ("active", "backoff") else "Pending"
    if not data["done"]:
        return "filtering"
    if data["winner"]:
        verb = "bound to" if data["bound"] == data["winner"] else "assigned to"
        return f"{'would go to' if data['what_if'] else verb} {data['winner']}"
    node = data["nominated"] if data["preemption"] else data["nomination"]
    return f"nominated for {node}" if node else "unschedulable"


def add_pod_card(picture: Picture, data: dict[str, Any]) -> float:
    """Draw the pod, its requirements and its status. Return the bottom of the card."""
    width, is_stacked = picture.width, picture.width < STACK_BELOW
    name = data["pod"].rpartition("/")[2]
    status = _describe_status(data)
    status_width = 150 if not is_stacked else 130
    name_width = min(measure_text(name, 13, True), width - status_width - 56 if is_stacked else 250)
    body = draw_heptagon(20, 18, "Pod", r=13, style="solid" if data["bound"] else "dashed")
    body += draw_label(40, 23, name, name_width + 1, size=13, bold=True)
    body += draw_label(
        width - 10, 22, status, status_width, fill=get_deep_shade("scheduler"), anchor="end"
    )
    x, y, end = (8.0, 36.0, width - 8) if is_stacked else (name_width + 52, 8.0, width - 160)
    for index, need in enumerate(data["needs"]):
        needed = min(measure_pill(need["text"]), width - 60)
        if x + needed > end and (is_stacked or y < 30):
            x, y, end = 8 if is_stacked else 40, y + 24, width - 8
        if x + needed > end and not is_stacked:
            rest = "; ".join(other["text"] for other in data["needs"][index:])
            body += draw_pill(x, y, rest, room=end - x) if end - x > 40 else ""
            break
        body += draw_pill(x, y, need["text"], room=needed + 1)
        x += needed + 6
    height = y + 28 if data["needs"] else 36
    picture.put(
        "pod",
        0,
        0,
        width,
        height,
        draw_panel(width, height, tone="scheduler") + body,
        shapes="object" if data["bound"] else "object-pending",
        kind="Pod",
        name=data["pod"],
        label=name,
        state=status,
        facts=tuple(fact for need in data["needs"] for fact in need["facts"]),
    )
    return height


def add_row_background(
    picture: Picture, key: str, y: float, height: float, *, chosen: bool, shaded: bool
) -> None:
    """Draw the background of a row, with a frame if its node was chosen."""
    fill = get_tint("scheduler") if chosen else "soft" if shaded else "paper"
    edge = get_deep_shade("scheduler") if chosen else ""
    body = draw_rect(0, 0, picture.width, height, radius=7, fill=fill, stroke=edge)
    picture.put(f"row/{key}", 0, y, picture.width, height, body, layer=GROUND)


def draw_node_name(name: str, labels: list[str], x: float, middle: float, room: float) -> str:
    """Draw the name of a node or a group, with as many of its labels as fit below it."""
    name = shorten_host_name(name, room, 12, True)
    if not labels:
        return draw_label(x, middle + 4, name, room, bold=True)
    while labels[1:] and measure_text(" · ".join(labels), 11) > room:
        labels = labels[:-1]
    caption = draw_label(x, middle + 11, " · ".join(labels), room, size=11, fill="muted")
    return draw_label(x, middle - 3, name, room, bold=True) + caption
