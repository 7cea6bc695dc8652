"""Draw the evidence of a step, leaving out the least important lines if they do not fit."""

from __future__ import annotations

from collections.abc import Sequence
from textwrap import wrap
from typing import NamedTuple

from kubelab.sim.interface.plurals import format_count
from kubelab.views.api_server_view.model import Entry, Line, Panel
from kubelab.views.core.drawing.diagram import draw_label, draw_verdict, get_deep_shade, get_tint
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import (
    clip_end,
    count_columns,
    measure_text,
    wrap_code,
    wrap_text,
)
from kubelab.views.core.drawing.picture import GROUND, Picture, draw_rect, draw_text

PITCH, INSET, GUTTER, TITLE_HEIGHT, GAP = 17, 12, 20, 30, 6
MAX_ERROR_LINES, MAX_NOTE_LINES, MAX_CELL_LINES = 7, 4, 4
# A routine value is cut off beside its tag only if this much of it remains.
MIN_VALUE_COLUMNS = 8


class Block(NamedTuple):
    """Markup that takes the panel's whole width, and the text that it shows."""

    body: str
    height: float
    text: str


def add_panel(picture: Picture, panel: Panel, x: float, y: float, w: float, h: float) -> None:
    body = draw_rect(0, 0, w, h, radius=8, fill="paper", stroke="rule", width=1)
    body += draw_label(INSET, 20, panel["title"], w - 2 * INSET, bold=True)
    picture.put("evidence", x, y, w, h, body, layer=GROUND, facts=(constant(panel["title"]),))
    below = [
        *_draw_sentences(panel["error"], w, "deep-alarm", MAX_ERROR_LINES),
        *_draw_sentences(panel["note"], w, "muted", MAX_NOTE_LINES),
    ]
    room = h - TITLE_HEIGHT - 4 - sum(one.height for one in below)
    if panel["lines"]:
        ranked = [(one["rank"], _draw_line(one, w)) for one in panel["lines"]]
    else:
        ranked = _draw_table(panel, w)
    y += TITLE_HEIGHT
    for at, block in enumerate([*_fit(ranked, room, panel["omitted"]), *below]):
        facts = (constant(block.text),)
        picture.put(f"evidence/{at}", x, y, w, block.height, block.body, facts=facts)
        y += block.height


def _fit(ranked: Sequence[tuple[int, Block]], room: float, omitted: int) -> list[Block]:
    kept = list(ranked)
    while kept and sum(block.height for _, block in kept) + PITCH * bool(omitted) > room:
        worst = max(rank for rank, _ in kept)
        # If even the first field and its parents are too long, the outermost parents go.
        rest = [one for one in kept if one[0] < worst] or kept[1:]
        kept, omitted = rest, omitted + len(kept) - len(rest)
    text = f"… {format_count(omitted, 'more line')}"
    more = Block(draw_text(GUTTER, 13, text, size=12, fill="muted"), PITCH, text)
    return [block for _, block in kept] + [more] * bool(omitted)


def _draw_sentences(text: str, w: float, ink: str, max_lines: int) -> list[Block]:
    lines = wrap_text(text, w - 2 * INSET, 12)
    if len(lines) > max_lines:
        lines[max_lines - 1 :] = [clip_end(f"{lines[max_lines - 1]}…", w - 2 * INSET, 12)]
    body = "".join(
        draw_text(INSET, GAP + 11 + at * (PITCH - 1), line, size=12, fill=ink)
        for at, line in enumerate(lines)
    )
    return [Block(body, GAP - 2 + len(lines) * (PITCH - 1), text)] if lines else []


def _break_line(line: Line, columns: int, beside_tag: int) -> list[str]:
    """Return the rows of a line. The last one leaves room for the tag."""
    text = line["text"]
    if len(text) <= beside_tag:
        return [text]
    if line["is_brief"]:
        value_start = text.find(": ") + 2
        is_long = len(text) - value_start > MIN_VALUE_COLUMNS
        limit = beside_tag if is_long and value_start + MIN_VALUE_COLUMNS <= beside_tag else columns
        rows = [text if len(text) <= limit else f"{text[: limit - 1]}…"]
    else:
        indent = " " * min(len(text) - len(text.lstrip(" -")) + 2, columns // 2)
        rows = wrap(
            text,
            columns,
            subsequent_indent=indent,
            max_lines=3,
            placeholder="…",
            break_on_hyphens=False,
        )
    return rows if rows and len(rows[-1]) <= beside_tag else [*rows, ""]


def _draw_line(line: Line, w: float) -> Block:
    room, tone = w - GUTTER - INSET, line["tone"]
    tag = clip_end(line["tag"], room, 12)
    beside_tag = count_columns(room - (measure_text(tag, 12) + GAP if tag else 0))
    rows = _break_line(line, count_columns(room), beside_tag)
    height, ink = len(rows) * PITCH, get_deep_shade(tone or "ink")
    body = draw_rect(4, 0, w - 8, height, radius=0, fill=get_tint(tone)) if tone else ""
    if tone == "alarm":
        body += draw_verdict(11.5, PITCH / 2, passed=False, r=5)
    elif line["sign"]:
        body += draw_text(8, 12.5, line["sign"], size=12, fill=ink, mono=True)
    for at, row in enumerate(filter(None, rows)):
        body += draw_text(GUTTER, 12.5 + at * PITCH, row, size=12, mono=True)
    if tag:
        body += draw_text(w - INSET, height - 4.5, tag, size=12, fill=ink, anchor="end")
    return Block(body, height, " ".join([*rows, tag]))


def _draw_table(panel: Panel, w: float) -> list[tuple[int, Block]]:
    """Return the rows with their ranks. A failed check is the last to be left out."""
    rows = [one["cells"] for one in panel["entries"]]
    if not rows:
        return []
    labels, *columns = zip(*rows, *filter(None, [panel["columns"]]), strict=True)
    room = w - INSET - (GUTTER if any(one["state"] for one in panel["entries"]) else 0)
    first = min(max(measure_text(one, 12) for one in labels) + 14, room * 0.55)
    wanted = [min(max(map(len, column)), 24) + 3 for column in columns]
    widths = [first, *((room - first) * one / sum(wanted) for one in wanted)]
    blocks = [
        (at if one["state"] == "failed" else at + len(rows), _draw_entry(one, widths, w))
        for at, one in enumerate(panel["entries"])
    ]
    heading = "".join(
        draw_label(INSET + sum(widths[:at]), 14, text, widths[at], size=12, fill="muted")
        for at, text in enumerate(panel["columns"])
        if text
    )
    return [(0, Block(heading, PITCH + 4, "")), *blocks] if heading else blocks


def _draw_entry(entry: Entry, widths: Sequence[float], w: float) -> Block:
    label, *values = entry["cells"]
    body = draw_label(INSET, 17, label, widths[0] - GAP, size=12, fill="muted")
    height, texts = 0, [label]
    for at, value in enumerate(values, 1):
        rows = wrap_code(value, count_columns(widths[at] - GAP))
        if len(rows) > MAX_CELL_LINES:
            rows[MAX_CELL_LINES - 1 :] = ["…"]
        for row, text in enumerate(rows):
            body += draw_text(INSET + sum(widths[:at]), 17 + row * PITCH, text, size=12, mono=True)
        height, texts = max(height, len(rows) * PITCH + 9), texts + rows
    if entry["state"]:
        body += draw_verdict(w - 16, 13, passed=entry["state"] == "passed", r=6)
    if entry["state"] == "failed":
        body = draw_rect(4, 1, w - 8, height - 2, fill="tint-alarm") + body
    return Block(body, height, " ".join(texts))
