"""The pieces that the DNS and traffic pictures have in common."""

from __future__ import annotations

import glob
import re
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from kubelab.views.core.diagram import Point, add_arrow, draw_gate
from kubelab.views.core.fonts import measure_text
from kubelab.views.core.picture import HEIGHT, ROW_HEIGHT, Picture, draw_rect
from kubelab.views.request_view.hops import Arrow, PolicyVerdict

# The traffic view has one row of controls.
PICTURE_HEIGHT = HEIGHT - ROW_HEIGHT
GATE_HEIGHT = 40


class Box(NamedTuple):
    """A rectangular area of the picture."""

    x: float
    y: float
    w: float
    h: float

    @property
    def right(self) -> float:
        return self.x + self.w

    @property
    def bottom(self) -> float:
        return self.y + self.h

    @property
    def center(self) -> Point:
        return self.x + self.w / 2, self.y + self.h / 2


def draw_card(w: float, h: float, edge: str = "rule", *, dashed: bool = False) -> str:
    """Draw a plain box. Any edge other than the default is emphasized."""
    width = 1 if edge == "rule" else 1.8
    dash = "4 3" if dashed else ""
    return draw_rect(0, 0, w, h, radius=6, fill="paper", stroke=edge, width=width, dash=dash)


@lru_cache(maxsize=256)
def wrap_name(name: str, room: float) -> Sequence[str]:
    """Wrap a DNS name or a record in monospace text, after a dot or a space if possible."""
    columns, lines = max(int(room / measure_text("m", 11, mono=True)), 2), [""]
    for part in re.findall(rf"[^. ]{{0,{columns - 1}}}[. ]?", name):
        if len(lines[-1] + part) > columns:
            lines.append("")
        lines[-1] += part
    return lines


def shorten_policy_names(decision: PolicyVerdict) -> str:
    """Return the names of a gate's policies without their namespace."""
    return ", ".join(key.rpartition("/")[2] for key in decision["policy"].split(" and "))


def describe_drop(decision: PolicyVerdict, packet: str) -> str:
    """Explain why a NetworkPolicy dropped a packet."""
    pod = decision["pod"].rpartition("/")[2]
    return (
        f"NetworkPolicy {shorten_policy_names(decision)} drops the {packet} because no "
        f"{decision['direction']} "
        f"rule for pod {pod} allows it."
    )


def add_gate(
    picture: Picture, key: str, decision: PolicyVerdict, x: float, y: float, w: float
) -> None:
    """Add a NetworkPolicy's gate. Clicking it selects the policy."""
    passed, direction = decision["passed"], decision["direction"]
    picture.put(
        key,
        x,
        y,
        w,
        GATE_HEIGHT,
        draw_gate(w, shorten_policy_names(decision), passed=passed, caption="NetworkPolicy"),
        "passed" if passed else "rejected",
        kind="NetworkPolicy",
        name=decision["policy"].partition(" and ")[0],
        state="ready" if passed else "failed",
        label=f"NetworkPolicy: {decision['fact']['value']}",
        facts=(decision["fact"],),
        stands_for=(f"*{glob.escape(decision['policy'])} allows this {direction} *",),
    )


def add_message(
    picture: Picture, arrow: Arrow, points: Sequence[Point], tone: str, at: Point, room: float
) -> None:
    """Add an arrow along a route, with its label at a point."""
    add_arrow(
        picture,
        arrow["source"],
        arrow["target"],
        points,
        sender=arrow["sender"],
        receiver=arrow["receiver"],
        tone=tone,
        words=arrow["words"] if room else "",
        at=at,
        room=room,
        facts=arrow["facts"],
        failed=arrow["failed"],
    )
