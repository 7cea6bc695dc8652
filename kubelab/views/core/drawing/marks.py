"""The four marks that say what a story has done to a thing: new, gone, changed or refused.

Marks are relative to the start of the story. Each has its own word and outline, so none depends on
color.
"""

from __future__ import annotations

from functools import lru_cache

from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import draw_line, draw_rect, draw_text

NEW, GONE, CHANGED, REFUSED = "new", "gone", "changed", "refused"
BADGE_HEIGHT = 15
# The color of each mark's text and lines.
MARK_INKS = {NEW: "deep-ok", GONE: "muted", CHANGED: "deep-etcd", REFUSED: "deep-alarm"}


def measure_badge(mark: str) -> float:
    """Return the width of a mark's badge, or 0 without a mark."""
    return measure_text(mark, 12) + 9 if mark else 0


@lru_cache(maxsize=256)
def draw_badge(right: float, y: float, mark: str) -> str:
    """Draw a mark's word in a pill that ends at `right` and is centered on `y`."""
    if not mark:
        return ""
    w, ink, is_solid = measure_badge(mark), MARK_INKS[mark], mark in (NEW, REFUSED)
    pill = draw_rect(
        right - w,
        y - BADGE_HEIGHT / 2,
        w,
        BADGE_HEIGHT,
        radius=2 if mark == REFUSED else BADGE_HEIGHT / 2,
        fill=ink if is_solid else "paper",
        stroke="" if is_solid else ink,
        width=1,
        dash="3 2" if mark == GONE else "",
    )
    ink = "paper" if is_solid else ink
    return pill + draw_text(right - w / 2, y + 3.8, mark, size=12, fill=ink, anchor="middle")


@lru_cache(maxsize=256)
def draw_marked_box(x: float, y: float, w: float, h: float, mark: str, *, radius: float = 6) -> str:
    """Draw a box with a heavy outline if it has changed, or a dashed one if it does not exist."""
    return draw_rect(
        x,
        y,
        w,
        h,
        radius=radius,
        fill={GONE: "soft", REFUSED: "tint-alarm"}.get(mark, "paper"),
        stroke=MARK_INKS.get(mark, "rule"),
        width=2 if mark == CHANGED else 1,
        dash="4 3" if mark in (GONE, REFUSED) else "",
    )


@lru_cache(maxsize=256)
def draw_small_mark(r: float, mark: str) -> str:
    """Mark a shape of radius `r` around the origin, which has no room for a badge.

    A new one gets a plus sign, one that is gone a slash, and any other a dot.
    """
    if not mark:
        return ""
    if mark == GONE:
        return draw_line(-r, r, r, -r, stroke=MARK_INKS[GONE])
    x, y, size = r * 0.65, -r * 0.55, min(r * 0.7, 6)
    body = draw_rect(
        x - size,
        y - size,
        2 * size,
        2 * size,
        radius=size,
        fill=MARK_INKS[mark],
        stroke="paper",
        width=1,
    )
    if mark == NEW:
        arm = size * 0.6
        body += draw_line(x - arm, y, x + arm, y, stroke="paper")
        body += draw_line(x, y - arm, x, y + arm, stroke="paper")
    return body
