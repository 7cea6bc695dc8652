"""Vary one number, and show the outcomes side by side as small panels.

Each outcome is computed on a fork of the cluster. The panel of the current value has a stronger
outline, and clicking a panel opens its run.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from kubelab.views.core.fonts import clip_text, measure_text, shorten_host_name, wrap_text
from kubelab.views.core.picture import Picture, draw_rect, draw_text, translate_markup
from kubelab.views.core.words import Table, Words

if TYPE_CHECKING:
    from kubelab.views.core.controls.control import Control
    from kubelab.views.core.view import View

MAX_BARS = 8
# The minimum panel width, the most panels in a row, the gap between them and a bar's row height.
MIN_PANEL_WIDTH, MAX_PANELS_PER_ROW, GAP, BAR_ROW_HEIGHT = 220.0, 5, 12.0, 24.0


@dataclass(frozen=True)
class Sweep:
    """The definition of a view's sweep. `frame` can be slow, so its result is cached."""

    frame: Callable[[View], dict[str, Any]]
    # Handles a click on a panel, and returns the view that shows its run.
    descend: Callable[[View, str], View]
    inputs: Callable[[dict[str, Any], dict[str, Any]], list[Control]] | None = None

    def draw(self, data: dict[str, Any], width: float) -> Picture:
        """Draw the panels in rows."""
        return draw(data, width)

    def describe_outcomes(self, data: dict[str, Any]) -> Words:
        """Describe the outcomes as text."""
        return describe_sweep(data)


def build_outcome(
    value: str, label: str, said: str, bars: list[dict[str, Any]], here: bool = False
) -> dict[str, Any]:
    """Build the data for one panel.

    Each bar has the keys `name`, `share` and `draw_text`, and optionally `won`, `bad` and
    `expected`.
    """
    return {"value": value, "label": label, "said": said, "bars": bars, "here": here}


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw a sweep. The sentence above the picture explains which parameter varies."""
    picture = Picture(height=0, width=width)
    rows = data["outcomes"]
    if not rows:
        for at, line in enumerate(wrap_text(data["none"], width, 15)):
            picture.put(f"none/{at}", 0, 22 * at, width, 22, draw_text(0, 18, line, size=15))
        return picture
    max_columns = min(int((width + GAP) // (MIN_PANEL_WIDTH + GAP)), MAX_PANELS_PER_ROW) or 1
    # Distribute the panels evenly across the rows.
    across = -(-len(rows) // -(-len(rows) // max_columns))
    wide_ = (width - GAP * (across - 1)) / across
    captions = {row["value"]: wrap_text(row["said"], wide_ - 24, 13)[:3] for row in rows}
    y = 0.0
    for first in range(0, len(rows), across):
        beside = rows[first : first + across]
        tall = max(
            52 + BAR_ROW_HEIGHT * min(len(row["bars"]), MAX_BARS) + 18 * len(captions[row["value"]])
            for row in beside
        )
        for place, row in enumerate(beside):
            picture.put(
                f"outcome/{row['value']}",
                (wide_ + GAP) * place,
                y,
                wide_,
                tall,
                _draw_panel(row, wide_, tall, captions),
                kind="outcome",
                name=row["value"],
                state="ready",
                ring=row["here"],
                label=f"{row['label']}: {row['said']}. Press Enter to see its run.",
            )
        y += tall + GAP
    return picture


def _draw_panel(row: dict[str, Any], w: float, tall: float, lines: dict[str, list[str]]) -> str:
    """Draw one outcome: its value, its labeled bars and an explanation."""
    body = draw_rect(
        0,
        0,
        w,
        tall,
        fill="paper",
        stroke="ink" if row["here"] else "edge",
        width=2 if row["here"] else 1.5,
        radius=8,
    )
    body += draw_text(12, 25, clip_text(row["label"], w - 24, 16, True), size=16, bold=True)
    note = "current"
    if row["here"] and measure_text(row["label"], 16, True) + measure_text(note, 12) + 34 < w:
        body += draw_text(w - 12, 25, note, size=12, fill="muted", anchor="end")
    bars = row["bars"][:MAX_BARS]
    named = max((measure_text(item["name"], 12, True) for item in bars), default=0)
    named = min(named, w * 0.42)
    ends = max((measure_text(item["text"], 12) for item in bars), default=0)
    room = w - 24 - named - ends - 20
    for number, item in enumerate(bars):
        y, won = 38 + BAR_ROW_HEIGHT * number, bool(item.get("won"))
        fill = "alarm" if item.get("bad") else "scheduler" if won else "muted"
        name = shorten_host_name(item["name"], named, 12, won)
        body += draw_text(12, y + 13, name, size=12, bold=won)
        body += translate_markup(
            12 + named + 10, y + 3, draw_bar(room, 12, item["share"], fill=fill)
        )
        if item.get("expected") is not None:
            body += draw_rect(
                11 + named + 10 + room * min(item["expected"], 1), y, 2, 18, fill="ink", radius=0
            )
        body += draw_text(w - 12, y + 13, item["text"], size=12, anchor="end", bold=won)
    top = 38 + BAR_ROW_HEIGHT * len(bars) + 16
    for number, line in enumerate(lines[row["value"]]):
        body += draw_text(12, top + 18 * number, line, size=13)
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
    sentence = (
        f"{summary}: each panel shows the outcome for one value. Click a panel to see its run."
    )
    return Words(alt=alt.strip(), sentence=sentence if rows else f"{summary}", tables=tables)


def draw_bar(w: float, h: float, share: float, *, fill: str = "muted", line: float = 0) -> str:
    """Draw a bar at the origin, filled to a share from 0 to 1. `line` adds a thin second bar."""
    share = min(max(share, 0), 1)
    out = draw_rect(0, 0, w, h, fill="paper", radius=2)
    if share > 0:
        out += draw_rect(0, 0, max(w * share, 1.5), h, fill=fill, radius=2)
    out += draw_rect(0, 0, w, h, stroke="ink", width=1, radius=2)
    if line > 0:
        out += draw_rect(0, h + 1.5, max(w * min(line, 1), 2), 2.5, fill="ink", radius=0)
    return out
