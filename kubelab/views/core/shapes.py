"""Chips, pod symbols, changed fields and the legend. See diagram.py for the main shapes.

Each symbol that needs an explanation has an entry in `LEGEND`, and a picture lists the entries
that it uses.
"""

from __future__ import annotations

from kubelab.views.core import diagram
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.palette import get_color_var
from kubelab.views.core.picture import (
    draw_path,
    draw_rect,
    draw_text,
    format_number,
    translate_markup,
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


def _draw_arrow(tone: str, dash: str = "") -> str:
    body = draw_path("M1 11H26", stroke=tone, width=2, dash=dash)
    return body + draw_path("M33 11L24 6V16Z", fill=tone)


def _draw_small_pod(state: str) -> str:
    return translate_markup(18, 11, draw_pod(state, 10))


# The symbols that a picture can list in `shapes`, each with its width, markup and meaning.
LEGEND: dict[str, tuple[int, str, str]] = {
    "object": (22, diagram.draw_heptagon(11, 12, r=9), "an API object, in its workload's color"),
    "object-unready": (22, diagram.draw_heptagon(11, 12, r=9, style="outline"), "not ready"),
    "object-pending": (
        22,
        diagram.draw_heptagon(11, 12, r=9, style="dashed"),
        "pending",
    ),
    "object-leaving": (
        22,
        diagram.draw_heptagon(11, 12, r=9, tone="muted", style="dashed"),
        "terminating",
    ),
    "static": (
        34,
        translate_markup(6, 6, diagram.draw_component(26, 14, "", "scheduler"))
        + diagram.draw_heptagon(7, 7, r=6, tone="system"),
        "a component, and the pod in which it runs",
    ),
    "tainted": (
        26,
        draw_rect(1, 3, 24, 16, radius=0, stroke="rule")
        + draw_path("M25 19h-9l9 -9z", fill="deep-etcd"),
        "a cordoned or tainted node",
    ),
    "flow": (
        30,
        "".join(draw_rect(x, 8, 6, 6, radius=3, fill="deep-controllers") for x in (1, 12, 23)),
        "requests between pods, in red if they fail",
    ),
    "unreported": (
        30,
        diagram.draw_heptagon(11, 11, r=7)
        + draw_rect(1, 2, 28, 18, stroke="alarm", width=1, dash="3 2"),
        "still running, although the API says that it is not ready or is terminating",
    ),
    "partition": (
        10,
        draw_path("M5 1V21", stroke="alarm", width=2.5, dash="4 2"),
        "a network partition",
    ),
    "component": (
        30,
        translate_markup(1, 3, diagram.draw_component(28, 16, "", "kubelet")),
        "a component",
    ),
    "node": (30, translate_markup(1, 2, diagram.draw_panel(28, 18)), "a node"),
    "passed": (20, diagram.draw_verdict(10, 11, passed=True), "passed"),
    "rejected": (20, diagram.draw_verdict(10, 11, passed=False), "rejected or stopped"),
    "record": (
        26,
        draw_rect(1, 3, 24, 16, radius=3, fill="paper", stroke="edge")
        + draw_rect(4, 7, 12, 2, fill="edge"),
        "an object: desired and current state",
    ),
    **{
        f"pod-{state}": (36, _draw_small_pod(state), said)
        for state, (_, said) in POD_STATES.items()
    },
    "left": (18, draw_disc(9, 11, "ink", 6), "a node that has passed the filters so far"),
    "fell": (
        22,
        draw_rect(2, 3, 16, 16, radius=4, fill="paper", stroke="alarm", width=2.5),
        "a node that a filter rejected",
    ),
    "filter": (
        10,
        draw_path("M5 1V21", stroke="edge", width=2),
        "a filter that each node must pass",
    ),
    "score": (
        40,
        draw_rect(1, 5, 18, 12, radius=2, fill="fill", stroke="ink", width=1)
        + draw_rect(19, 5, 18, 12, radius=2, fill="scheduler", stroke="ink", width=1),
        "the score, by plugin",
    ),
    "rule": (
        26,
        draw_rect(1, 3, 24, 16, radius=3, fill="paper", stroke="ink", width=2),
        "a DNAT rule",
    ),
    "revision": (
        26,
        draw_rect(1, 3, 24, 16, radius=3, fill="etcd", stroke="ink"),
        "an etcd revision",
    ),
    "share": (34, draw_share_bar(1, 8, 32, 0.45), "the share of CPU that pods request"),
    "send": (34, _draw_arrow("ink"), "a request"),
    "watch": (34, _draw_arrow("api", "5 4"), "a watch event"),
    "timer": (
        26,
        draw_disc(13, 11, "paper", 6) + draw_path("M13 1A10 10 0 1 1 3 11", stroke="ink", width=3),
        "the time until the election timeout, or until the leader's next heartbeat",
    ),
    "owns": (30, draw_path("M1 11H29", stroke="edge", width=2), "owns"),
    "selects": (30, draw_path("M1 11H29", stroke="ink", dash="5 4"), "selects by label"),
    "stop": (
        20,
        draw_path("M4 5L16 17M16 5L4 17", stroke="alarm", width=2.5),
        "stopped, failed or dropped",
    ),
}


def build_legend(shapes: dict[str, None]) -> list[list[str | int]]:
    """Return the legend rows for the symbols that a picture uses."""
    return [[*LEGEND[name]] for name in LEGEND if name in shapes]
