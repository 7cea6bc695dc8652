"""Dots, pod symbols and the outlines of other objects. See diagram.py for the main shapes."""

from __future__ import annotations

from functools import lru_cache

from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.palette import get_color_var
from kubelab.views.core.drawing.picture import (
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


def draw_workload_stripe(h: float, tone: str) -> str:
    """Draw the color of a workload's pods along the left edge of its card."""
    return draw_rect(2, 4, 3.5, h - 8, radius=1.7, fill=tone)


def draw_service_outline(
    w: float, h: float, *, fill: str = "soft", stroke: str = "edge", is_active: bool = False
) -> str:
    """Draw a Service. It is dashed, because it is a set of rules rather than a process."""
    width, radius = 2 if is_active else 1.2, min(h / 2, 16)
    return draw_rect(0, 0, w, h, radius=radius, fill=fill, stroke=stroke, width=width, dash="5 4")


# For each state of a pod, the style of its heptagon and what it means.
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


def fade(markup: str) -> str:
    """Give a shape the pale shade of an outdated version."""
    return f'<g opacity=".4">{markup}</g>'


def draw_old_pod(r: float, tone: str, name: str) -> str:
    """Draw a Ready pod whose workload has a newer template."""
    body = diagram.draw_heptagon(0, 0, r=r, tone="paper") + fade(draw_pod("ready", r, tone))
    if diagram.fits_heptagon(name, r):
        body += draw_text(0, 4.5, name, size=12, anchor="middle", bold=True)
    return body


@lru_cache(maxsize=1024)
def draw_pod(state: str, r: float = 16, tone: str = "api", name: str = "") -> str:
    """Draw a pod as a heptagon around the origin, with its `name` or a mark for its state."""
    tones = {"failed": "alarm", "leaving": "muted", "unknown": "muted", "stopped": "muted"}
    name = name if state in ("ready", "waiting", "made", "unreported") else ""
    body = diagram.draw_heptagon(
        0, 0, name, r=r, tone=tones.get(state, tone), style=POD_STATES[state][0]
    )
    k = r * 0.375
    if state == "failed":
        return body + diagram.draw_verdict(0, 0, passed=False, r=r * 0.512)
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
