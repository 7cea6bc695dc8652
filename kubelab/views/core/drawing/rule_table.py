"""Draw the rules that a request was compared with, each with its match or its miss."""

from __future__ import annotations

from typing import TypedDict

from kubelab.views.core.drawing.diagram import draw_label, draw_verdict
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import Picture, draw_rect

LINE, INSET, COLUMN_GAP, MARK_WIDTH = 15, 9, 10, 16
MIN_LINES = 3
MAX_OWNER_WIDTH, MIN_TITLE_WIDTH = 160, 150


class RuleRow(TypedDict):
    """A rule or, without a verdict, what the rules were compared with."""

    owner: str
    text: str
    verdict: str
    is_match: bool


class RuleTable(TypedDict):
    """Rules under a title. `kind` and `name` identify the object with the closest rule."""

    kind: str
    name: str
    title: str
    note: str
    rows: list[RuleRow]
    has_failed: bool


def _measure_columns(table: RuleTable) -> tuple[float, float, float]:
    rows = table["rows"]
    owner = max(
        (measure_text(row["owner"], 12) + COLUMN_GAP for row in rows if row["owner"]), default=0
    )
    text = max((measure_text(row["text"], 12) for row in rows if row["verdict"]), default=0)
    verdict = max((measure_text(row["verdict"], 12) for row in rows), default=0)
    return min(owner, MAX_OWNER_WIDTH), text + COLUMN_GAP, verdict + MARK_WIDTH


def measure_width(table: RuleTable) -> float:
    """Return the width at which nothing has to be shortened."""
    heading = measure_text(table["title"], 12, True) + COLUMN_GAP + measure_text(table["note"], 12)
    columns = _measure_columns(table)
    texts = [columns[0] + measure_text(row["text"], 12) for row in table["rows"]]
    return max(heading, sum(columns), *texts) + 2 * INSET + 4


def measure_height(table: RuleTable) -> float:
    return LINE * max(1 + len(table["rows"]), MIN_LINES) + 3


def wrap_table(table: RuleTable, w: float, max_rows: int) -> RuleTable:
    """Continue the rows that are too long for a width on a second line, while there is room."""
    room = w - 2 * INSET
    room -= min(_measure_columns(table)[0], room / 3) + MARK_WIDTH + COLUMN_GAP
    wrapped, spare = table.copy(), max(max_rows - len(table["rows"]), 0)
    longest = sorted(table["rows"], key=lambda row: -len(row["text"]))[:spare]
    wrapped["rows"] = []
    for row in table["rows"]:
        words, rest = row["text"].split(), list[str]()
        while spare and row in longest and words[2:] and measure_text(" ".join(words), 12) > room:
            rest.insert(0, words.pop())
        wrapped["rows"].append({**row, "text": " ".join(words)})
        if rest:
            wrapped["rows"].append(
                RuleRow(owner="", text=" ".join(rest), verdict="", is_match=False)
            )
            spare -= 1
    return wrapped


def describe_table(table: RuleTable) -> str:
    """Return the whole table as text, with nothing shortened."""
    heading = ", ".join(filter(None, [table["title"], table["note"]]))
    rows = [f"{row['owner']} {row['text']}: {row['verdict']}".strip(": ") for row in table["rows"]]
    return "; ".join([heading, *rows])


def add_rule_table(picture: Picture, table: RuleTable, x: float, y: float, w: float) -> None:
    """Add a table. Clicking it selects the object with the closest rule."""
    h, room, has_failed = measure_height(table), w - 2 * INSET, table["has_failed"]
    fill, stroke = ("tint-alarm", "deep-alarm") if has_failed else ("paper", "edge")
    body = draw_rect(0, 0, w, h, radius=7, fill=fill, stroke=stroke, width=1.2)
    note = measure_text(table["note"], 12) + COLUMN_GAP
    title = measure_text(table["title"], 12, True) + 1
    # A narrow table leaves out its note rather than shorten both.
    has_note = min(title, MIN_TITLE_WIDTH) + note <= room
    title = min(title, room - note if has_note else room)
    ink = "deep-alarm" if has_failed else "muted"
    body += draw_label(INSET, 14, table["title"], title, size=12, bold=True)
    if has_note:
        body += draw_label(w - INSET, 14, table["note"], note, size=12, fill=ink, anchor="end")
    body += _draw_rows(table, room)
    label = describe_table(table)
    picture.put(
        f"rule-table/{table['kind']}",
        x,
        y,
        w,
        h,
        body,
        kind=table["kind"] if table["name"] else "",
        name=table["name"],
        state="failed" if has_failed else "ready",
        label=label,
        facts=(constant(label),),
    )


def _draw_rows(table: RuleTable, room: float) -> str:
    owner, text, verdict = _measure_columns(table)
    if owner + text + verdict > room:
        # The rule itself gets its room first.
        verdict = MARK_WIDTH
        owner = min(owner, max(room - text - verdict, room / 4))
    has_match = any(row["is_match"] for row in table["rows"])
    body, mark = "", INSET + room - verdict
    for at, row in enumerate(table["rows"], 1):
        y = 13.5 + (LINE - 0.3) * at
        is_idle = has_match and bool(row["verdict"]) and not row["is_match"]
        width = room - owner - (verdict + 4 if row["verdict"] else 0)
        if row["owner"]:
            body += draw_label(INSET, y, row["owner"], owner - 6, size=12, fill="muted")
        body += draw_label(
            INSET + owner, y, row["text"], width, size=12, fill="muted" if is_idle else "ink"
        )
        # Red means failure, which a miss beside a match is not.
        if row["verdict"] and not is_idle:
            body += draw_verdict(mark + 6, y - 4, passed=row["is_match"], r=6)
        if row["verdict"] and verdict > MARK_WIDTH:
            ink = "deep-ok" if row["is_match"] else "muted" if is_idle else "deep-alarm"
            body += draw_label(mark + MARK_WIDTH, y, row["verdict"], verdict, size=12, fill=ink)
    return body
