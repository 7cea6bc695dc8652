"""The HTML for each kind of slide. All of a lesson's text is escaped."""

from __future__ import annotations

import math
import re
import textwrap
from bisect import bisect_right
from collections.abc import Iterable
from html import escape, unescape
from itertools import accumulate

from kubelab.learn.decks.execution import to_data_url
from kubelab.learn.decks.records import Answer, Frame, Question
from kubelab.views.core.exports.still import format_spans, render_code_spans

LOCAL_LINK = re.compile(r"!?\[([^\]]+)\]\((?!https?:)[^)]+\)")
# Longer listings would be too small to read from the back of a room.
MAX_COLUMN_LINES = 24
MAX_COLUMN_WIDTH = 54
# slides.html wraps a listing at about this many characters.
MAX_LINE_WIDTH = 104
MAX_TABLE_ROWS = 9


def render_markdown(text: str) -> str:
    import mistune

    return str(mistune.create_markdown(plugins=["table"])(LOCAL_LINK.sub(r"\1", text)))


def render_image(url: str, alt: str) -> str:
    return f'<img src="{escape(url)}" alt="{escape(alt)}">'


def render_link(url: str, text: str, note: str) -> str:
    """Render a link that opens in a new tab, so that the deck keeps its place."""
    link = f'<a href="{escape(url)}" target="_blank"><b>{escape(text)}</b></a>'
    return f"<p>{link}<br><small>{render_code_spans(note)}</small></p>"


def render_listing(text: str, style: str) -> list[str]:
    """Render code or output, in two columns or on several slides if it is long."""
    lines = [part for line in text.strip("\n").splitlines() for part in _split_line(line)]
    columns = ["\n".join(part) for part in _split_listing(lines)]
    blocks = [f'<pre class="{style}">{escape(column)}</pre>' for column in columns]
    if len(blocks) < 2 or max(map(len, lines)) > MAX_COLUMN_WIDTH:
        return blocks
    pairs = ("".join(blocks[at : at + 2]) for at in range(0, len(blocks), 2))
    return [f'<div class="columns">{pair}</div>' for pair in pairs]


def render_table(rows: list[list[str]]) -> list[str]:
    """Render a table whose first row is its header, on several slides if it is long."""
    header, *body = ("".join(f"<td>{escape(cell)}</td>" for cell in row) for row in rows)
    return [
        f"<table><thead><tr>{header}</tr></thead><tr>{'</tr><tr>'.join(page)}</tr></table>"
        for page in _split_evenly(body, MAX_TABLE_ROWS)
    ]


def render_row_frames(table: str, conclusion: str = "") -> str:
    """Render a Markdown table as frames, each of which reveals one more row.

    A row that is still concealed shows only its first cell, so that the class can guess the others.
    The conclusion appears with the last row.
    """
    header, marker, body = render_markdown(table).partition("<tbody>")
    start, *rows = body.split("<tr>")
    frames = ""
    for count in range(len(rows) + 1):
        revealed = "".join(f"<tr>{row}" for row in rows[:count])
        concealed = "".join(f'<tr class="concealed">{row}' for row in rows[count:])
        # The earlier frames keep its room free, so that the table does not move.
        style = "upshot withheld" if concealed else "upshot"
        ending = conclusion and f'<div class="{style}">{render_markdown(conclusion)}</div>'
        frames += f"<figure>{header}{marker}{start}{revealed}{concealed}{ending}</figure>"
    return frames


def count_lines(html: str) -> int:
    """Return the number of lines that some HTML takes up after its long lines have wrapped."""
    return sum(len(_wrap(line)) for line in unescape(re.sub("<.*?>", "", html)).split("\n"))


def _wrap(line: str) -> list[str]:
    return textwrap.wrap(line, MAX_LINE_WIDTH, drop_whitespace=False) or [""]


def _split_line(line: str) -> list[str]:
    """Split a line that would not fit on a slide of its own."""
    return ["".join(part) for part in _split_evenly(_wrap(line), MAX_COLUMN_LINES)]


def _split_listing(lines: list[str]) -> list[list[str]]:
    """Split a long listing, preferably between its statements, commands or documents."""
    pages, heights = [], [len(_wrap(line)) for line in lines]
    while lines:
        at = _find_page_break(lines, list(accumulate(heights)))
        pages.append(lines[:at])
        lines, heights = lines[at:], heights[at:]
    return pages


def _find_page_break(lines: list[str], ends: list[int]) -> int:
    """Return how many lines go on the first page. `ends` is the row in which each line ends."""
    fitting = bisect_right(ends, MAX_COLUMN_LINES)
    if fitting == len(lines):
        return fitting
    for at in range(fitting, fitting // 3, -1):
        if lines[at].startswith(("---", "$ ")) or (lines[at][:1].strip() and not lines[at - 1]):
            return at
    page_count = math.ceil(ends[-1] / MAX_COLUMN_LINES)
    even = max(bisect_right(ends, math.ceil(ends[-1] / page_count)), 1)
    # Break before the least indented line nearby, unless that would take another page.
    room = (page_count - 1) * MAX_COLUMN_LINES
    nearby = [
        at
        for at in range(even // 2 + 1, min(even + even // 2, fitting) + 1)
        if ends[-1] - ends[at - 1] <= room and lines[at].strip()
    ]
    return min(
        nearby,
        key=lambda at: (len(lines[at]) - len(lines[at].lstrip()), abs(at - even)),
        default=even,
    )


def _split_evenly(lines: list[str], limit: int) -> list[list[str]]:
    count = math.ceil(len(lines) / limit)
    return [lines[len(lines) * at // count : len(lines) * (at + 1) // count] for at in range(count)]


def render_question(question: Question, correct: int | None = None) -> str:
    rows = "".join(
        f'<li class="correct">{render_code_spans(text)} ✓</li>'
        if index == correct
        else f"<li>{render_code_spans(text)}</li>"
        for index, text in enumerate(question["options"])
    )
    numbering = escape(question["first_label"])
    return f'<p>{render_code_spans(question["text"])}</p><ol type="{numbering}">{rows}</ol>'


def render_vote(question: Question, setup: Iterable[str], commands: str) -> str:
    """Render a question beside the Markdown blocks that set it up, and above its commands."""
    context = render_markdown("\n\n".join(setup)).strip()
    return (
        f'<div class="vote"><div class="setup">{context}</div>'
        f"<div>{render_question(question)}</div></div>"
        f'<pre class="commands">{escape(commands)}</pre>'
    )


def render_option(question: Question, index: int) -> str:
    """Render an option with its letter or number."""
    label = chr(ord(question["first_label"]) + index)
    return f"{label}) {render_code_spans(question['options'][index])}"


def render_conclusion(answer: Answer, conclusion: str) -> str:
    option = render_option(answer["question"], answer["correct"] or 0)
    text = render_markdown(conclusion)
    return f'<p class="correct">✓ {option}</p><div class="conclusion">{text}</div>'


def render_frames(frames: list[Frame]) -> str:
    """Render a view's frames, each above a track with the chapters that have happened so far."""
    html, strip = "", ""
    for frame in frames:
        strip += f"<li>{escape(frame['label'])}</li>" if frame["label"] and frames[1:] else ""
        image = render_image(to_data_url(frame["svg"].encode(), "image/svg+xml"), frame["alt"])
        what, why = (format_spans(spans) for spans in frame["headline"])
        html += (
            f"<figure><figcaption><b>{what}</b> {why}</figcaption>{image}"
            f'<pre class="commands">{escape(frame["evidence"])}</pre>'
            f"<nav><time>{escape(frame['clock'])}</time><ol>{strip}</ol></nav></figure>"
        )
    return html
