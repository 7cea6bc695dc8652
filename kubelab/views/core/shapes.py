"""Chips, pod symbols and changed fields. See diagram.py for the main shapes."""

from __future__ import annotations

from kubelab.views.core import diagram
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.palette import get_color_var
from kubelab.views.core.picture import (
    draw_path,
    draw_rect,
    draw_text,
    format_number,
)


def draw_disc(x: float, y: float, actor: str, r: float = 5) -> str:
    """Draw a dot in an actor's color."""
    return (
        f'<circle cx="{format_number(x)}" cy="{format_number(y)}" r="{format_number(r)}" '
        f'fill="{get_color_var(diagram.get_deep_shade(actor))}"/>'
    )


def measure_chip(name: str, size: float = 14) -> float:
    """Return the width of a chip with this name."""
    return measure_text(name, size, True) + 14


def draw_chip(
    name: str,
    actor: str,
    *,
    acts: bool = False,
    stopped: bool = False,
    h: float = 34,
    size: float = 14,
) -> str:
    """Draw a component that is as wide as its name."""
    width = measure_chip(name, size)
    return diagram.draw_component(width, h, name, actor, active=acts, stopped=stopped, size=size)


def draw_cross(x: float, y: float, r: float = 5) -> str:
    """Draw the cross that marks something as failed, rejected or stopped."""
    return diagram.draw_verdict(x, y, passed=False, r=r * 1.6)


# For each state of a pod, the style of its heptagon and its entry in the legend.
POD_STATES = {
    "waiting": ("dashed", "pod without a node"),
    "made": ("outline", "pod whose containers have not started"),
    "working": ("outline", "running pod that is not ready"),
    "ready": ("solid", "running and ready pod"),
    "failed": ("outline", "pod whose container is failing"),
    "leaving": ("dashed", "terminating pod"),
    "unknown": ("dashed", "last known state of a pod whose node stopped reporting"),
    "unreported": ("solid", "pod that still runs, although the API says otherwise"),
    "stopped": ("outline", "completed pod"),
}


def get_pod_symbol(state: str, status: str) -> str:
    """Return the key in `POD_STATES` for a pod's state and the status that kubectl prints."""
    return "made" if state == "working" and status not in ("Running", "NotReady") else state


def draw_pod(state: str, r: float = 16, tone: str = "api", name: str = "") -> str:
    """Draw a pod as a heptagon around the origin, with its `name` or a mark for its state."""
    tones = {"failed": "alarm", "leaving": "muted", "unknown": "muted", "stopped": "muted"}
    name = name if state in ("ready", "waiting", "made", "unreported") else ""
    body = diagram.draw_heptagon(
        0, 0, name, r=r, tone=tones.get(state, tone), style=POD_STATES[state][0]
    )
    k = r * 0.375
    if state == "failed":
        return body + draw_cross(0, 0, r * 0.32)
    if state == "unreported":
        side = 2 * r + 2
        return body + draw_rect(-r - 1, -r - 1, side, side, stroke="alarm", width=1, dash="3 2")
    if state == "unknown" and r >= 9:
        return body + draw_text(0, 4, "?", size=12, bold=True, anchor="middle")
    if state == "stopped":
        check = (
            f"l{format_number(k * 0.7)} {format_number(k * 0.7)}l{format_number(k * 1.2)} "
            f"{format_number(-k * 1.5)}"
        )
        return body + draw_path(f"M{format_number(-k)} 0{check}", stroke="ink", width=2)
    if state == "leaving":
        return body + draw_path(f"M{format_number(-k)} 0H{format_number(k)}", stroke="ink", width=2)
    return body + (diagram.draw_heptagon(0, 0, r=k, tone=tone) if state == "working" else "")


def draw_field(
    x: float,
    y: float,
    label: str,
    now: str,
    was: str | None,
    actor: str,
    room: float,
    size: float = 13,
) -> str:
    """Draw a field, such as `node  none → node-1`, highlighting a new value in the actor's color.

    If space is short, the old value is omitted first, and then the label. The current value is
    always shown.
    """
    start = x + measure_text(label, 12) + 8
    changed = was is not None and was != now
    if start + measure_text(now, size, changed) > x + room:
        label, start = "", x
    out = draw_text(x, y, label, size=12, fill="muted") if label else ""
    if not changed:
        return out + draw_text(start, y, now, size=size)
    old, arrow = measure_text(str(was), size), measure_text("→", size)
    if start + old + arrow + 14 + measure_text(now, size, True) <= x + room and was:
        out += draw_text(start, y, str(was), size=size, fill="muted")
        out += draw_text(start + old + 5, y, "→", size=size, fill="muted")
        start += old + arrow + 12
    return out + draw_highlighted(start, y, now, actor, size)


def draw_highlighted(x: float, y: float, words: str, actor: str, size: float = 13) -> str:
    """Draw a new value, highlighted in the color of the actor that wrote it."""
    w = measure_text(words, size, True) + 7
    return (
        f'<rect x="{format_number(x - 3)}" y="{format_number(y - size)}" '
        f'width="{format_number(w)}" '
        f'height="{format_number(size + 5)}" rx="3" fill="{get_color_var(actor)}" '
        f'opacity="{get_color_var("mark")}"/>'
    ) + draw_text(x, y, words, size=size, bold=True)


def draw_share_bar(
    x: float, y: float, w: float, part: float, was: float | None = None, actor: str = "scheduler"
) -> str:
    """Draw a bar that shows the requested share of a resource, and highlight any increase."""
    part, before = min(max(part, 0), 1), min(max(part if was is None else was, 0), 1)
    out = draw_rect(x, y, w, 6, radius=3, fill="room")
    if part:
        out += draw_rect(x, y, max(w * part, 2), 6, radius=3, fill="muted")
    if part > before:
        out += draw_rect(
            x + w * before,
            y,
            max(w * (part - before), 3),
            6,
            radius=3,
            fill=actor,
            stroke="ink",
            width=1,
        )
    return out
