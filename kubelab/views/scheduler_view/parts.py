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
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.core.fonts import measure_text, shorten_host_name, shorten_name
from kubelab.views.core.picture import (
    GROUND,
    HEIGHT,
    ROW_HEIGHT,
    STACK_BELOW,
    Picture,
    draw_rect,
    escape_text,
)

# The picture has a row of controls above and below it. It grows only if its rows need the room.
PICTURE_HEIGHT, MAX_HEIGHT = 350, HEIGHT - ROW_HEIGHT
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
    if data["what_if"]:
        return "would preempt" if data["victims"] else "would stay Pending"
    return f"nominated for {node}" if node else "unschedulable"


def add_pod_card(picture: Picture, data: dict[str, Any]) -> float:
    """Draw the pod, its requirements and its status. Return the bottom of the card."""
    width, is_stacked = picture.width, picture.width < STACK_BELOW
    name = data["pod"].rpartition("/")[2]
    status = _describe_status(data)
    status_width = 150 if not is_stacked else 130
    name_width = min(measure_text(name, 13, True), width - status_width - 56 if is_stacked else 250)
    body = draw_heptagon(
        20, 18, "Pod", r=13, tone=data["tone"], style="solid" if data["bound"] else "dashed"
    )
    body += draw_label(
        40, 23, shorten_name(name, name_width + 1, 13, True), name_width + 1, size=13, bold=True
    )
    body += draw_label(
        width - 10, 22, status, status_width, fill=get_deep_shade("scheduler"), anchor="end"
    )
    x, y, end = (8.0, 36.0, width - 8) if is_stacked else (name_width + 52, 8.0, width - 160)
    facts = [fact for need in data["needs"] for fact in need["facts"]]
    for index, need in enumerate(data["needs"]):
        needed = min(measure_pill(need["text"]), width - 60)
        if x + needed > end and (is_stacked or y < 30):
            x, y, end = 8 if is_stacked else 40, y + 24, width - 8
        rest = data["needs"][index:]
        if y > 30 and not is_stacked and x + needed > end - 80 * (len(rest) > 1):
            tip = escape_text("; ".join(other["text"] for other in rest))
            body += f"<g><title>{tip}</title>{draw_pill(x, y, f'{len(rest)} more')}</g>"
            facts.append(constant(len(rest)))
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
        facts=tuple(facts),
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


def draw_node_name(
    name: str, labels: list[str], x: float, middle: float, room: float
) -> tuple[str, list[Fact]]:
    """Draw a name above as many labels as fit, and cite the number of those that do not."""
    name = shorten_host_name(name, room, 12, True)
    if not labels:
        return draw_label(x, middle + 4, name, room, bold=True), []
    words, shown = " · ".join(labels), len(labels)
    tip = f"<title>{escape_text(words)}</title>"
    while shown > 1 and measure_text(words, 11) > room:
        shown -= 1
        words = f"{' · '.join(labels[:shown])} +{len(labels) - shown}"
    facts = [constant(len(labels) - shown)] if labels[shown:] else []
    caption = f"<g>{tip}{draw_label(x, middle + 11, words, room, size=11, fill='muted')}</g>"
    return draw_label(x, middle - 3, name, room, bold=True) + caption, facts
