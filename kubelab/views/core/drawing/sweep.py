"""Vary one number, and show the outcomes side by side as small panels.

Each outcome is computed on a fork of the cluster. The panel of the current value has a
border, and clicking a panel opens its run.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from kubelab.views.core.drawing.diagram import draw_card, draw_label, draw_paragraph
from kubelab.views.core.drawing.fonts import measure_text, shorten_name
from kubelab.views.core.drawing.picture import HEIGHT, STACK_BELOW, Picture, draw_rect
from kubelab.views.core.frames.words import Table, Words

if TYPE_CHECKING:
    from kubelab.views.core.controls.control import Control
    from kubelab.views.core.view import View

MAX_PANELS_PER_ROW, GAP, BAR_PITCH = 5, 10, 19
# The room in a panel for its title and caption.
TEXT_HEIGHT = 76


@dataclass(frozen=True)
class Sweep:
    """The definition of a view's sweep. `frame` can be slow, so its result is cached."""

    frame: Callable[[View], dict[str, Any]]
    # Handles a click on a panel, and returns the view that shows its run.
    descend: Callable[[View, str], View]
    inputs: Callable[[dict[str, Any], dict[str, Any]], list[Control]] | None = None


def build_outcome(
    value: str, label: str, said: str, bars: list[dict[str, Any]], here: bool = False
) -> dict[str, Any]:
    """Build the data for one panel.

    Each bar has the keys `name`, `share` and `text`, and optionally `won`, `bad` and
    `expected`.
    """
    return {"value": value, "label": label, "said": said, "bars": bars, "here": here}


def draw_sweep(data: dict[str, Any], width: float) -> Picture:
    """Draw a sweep. The sentence above the picture explains which parameter varies."""
    picture, outcomes = Picture(HEIGHT, width=width), data["outcomes"]
    if not outcomes:
        picture.add("none", 0, 0, draw_paragraph(0, 20, data["none"], width)[0])
        return picture
    lines = -(-len(outcomes) // (2 if width < STACK_BELOW else MAX_PANELS_PER_ROW))
    across = -(-len(outcomes) // lines)
    w = (width + GAP) / across - GAP
    needed = TEXT_HEIGHT + BAR_PITCH * max(len(outcome["bars"]) for outcome in outcomes) + 4
    h = min(needed, HEIGHT if width < STACK_BELOW else (HEIGHT + GAP) / lines - GAP)
    for index, outcome in enumerate(outcomes):
        picture.put(
            f"outcome/{outcome['value']}",
            (w + GAP) * (index % across),
            (h + GAP) * (index // across),
            w,
            h,
            _draw_panel(outcome, w, h),
            kind="outcome",
            name=outcome["value"],
            state="ready",
            label=f"{outcome['label']}: {outcome['said']}. Press Enter to see its run.",
        )
    return picture


def _draw_panel(outcome: dict[str, Any], w: float, h: float) -> str:
    """Draw one outcome: its value, what it came to, and as many of its bars as fit."""
    title = outcome["label"] + " (now)" * outcome["here"]
    body = draw_card(0, 0, w, h, active=outcome["here"], radius=10)
    body += draw_label(12, 24, title, w - 24, size=14, bold=True)
    body += draw_paragraph(12, 43, outcome["said"], w - 24, max_lines=2, size=12)[0]
    bars = outcome["bars"][: int((h - TEXT_HEIGHT) // BAR_PITCH)]
    name_width = min(
        max((measure_text(one["name"], 12, True) for one in bars), default=0), w * 0.42
    )
    text_width = max((measure_text(one["text"], 12, True) for one in bars), default=0)
    x, room = name_width + 18, w - 36 - name_width - text_width
    for index, bar in enumerate(bars):
        y, won = TEXT_HEIGHT - 4 + BAR_PITCH * index, bool(bar.get("won"))
        fill = "deep-alarm" if bar.get("bad") else "deep-scheduler" if won else "line"
        ink = "deep-alarm" if bar.get("bad") else "ink" if won else "muted"
        name = shorten_name(bar["name"], name_width, 12, won)
        body += draw_label(12, y + 12, name, name_width, size=12, bold=won, fill=ink)
        body += draw_rect(x, y + 3, room * min(bar["share"], 1), 10, fill=fill, radius=3)
        if bar.get("expected") is not None:
            body += draw_rect(x + room * bar["expected"] - 1, y, 2, 16, fill="ink", radius=0)
        body += draw_label(
            w - 12, y + 12, bar["text"], w, size=12, anchor="end", bold=won, fill=ink
        )
    return body


def describe_sweep(data: dict[str, Any]) -> Words:
    """Describe the outcomes as text."""
    rows = tuple(
        (row["label"], ", ".join(f"{b['name']} {b['text']}" for b in row["bars"]), row["said"])
        for row in data["outcomes"]
    )
    summary = data["varied"] if rows else data["none"]
    alt = f"{summary}. " + " ".join(f"{row[0]}: {row[2]}." for row in rows[:8])
    tables = (Table(data["varied"], ("value", "outcome", "meaning"), rows),) if rows else ()
    sentence = f"{summary}: each panel shows the outcome for one value."
    return Words(alt=alt.strip(), sentence=sentence if rows else f"{summary}", tables=tables)
