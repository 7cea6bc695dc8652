"""Render verdicts and reports as plain text, and as HTML that works in untrusted notebooks.

Both forms carry the same information. The HTML uses inline styles and never relies on color alone.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from html import escape
from types import MappingProxyType
from typing import Any

from kubelab.learn.packs.results.labels import get_labels
from kubelab.sim.interface.escaping import escape_controls

BOX = "max-width:960px;border:1px solid #8C959F;border-radius:6px;padding:8px 12px;margin:2px 0"
MARKS = {"passed": "✓", "failed": "✕", "open": "○", "refused": "?", "told": "·"}


def escape_csv_cell(value: object) -> object:
    """Return a value in a form that a spreadsheet does not evaluate as a formula."""
    if not isinstance(value, str):
        return value
    text = escape_controls(value)
    return f"'{text}" if text.lstrip().startswith(("=", "+", "-", "@")) else text


def is_static() -> bool:
    """Check whether `KUBELAB_STILL` requests static output and no saved progress."""
    return bool(os.environ.get("KUBELAB_STILL"))


class Renderable:
    """A value that is displayed as HTML in a notebook and as text in a terminal."""

    # More MIME types to save in the notebook.
    saved_data: Mapping[str, object] = MappingProxyType({})

    def plain(self) -> str:
        """Render as plain text."""
        raise NotImplementedError

    def html(self) -> str:
        """Render as HTML."""
        return f'<div style="{BOX};white-space:pre-wrap">{escape(self.plain())}</div>'

    def __repr__(self) -> str:
        return escape_controls(self.plain())

    def _repr_mimebundle_(self, **_: Any) -> dict[str, Any]:
        text = escape_controls(self.plain())
        return {"text/plain": text, "text/html": self.html(), **self.saved_data}


class Note(Renderable):
    """A short message and a suggested next step, shown instead of a traceback."""

    def __init__(self, text: str, todo: str = "") -> None:
        self.text, self.todo = text, todo

    def plain(self) -> str:
        """Render the message, followed by the next step."""
        sentence = self.text[:1].upper() + self.text[1:]
        end = "" if sentence.endswith("?") else "."
        return escape_controls(f"{sentence}{end} Next: {self.todo}." if self.todo else sentence)

    def __bool__(self) -> bool:
        return False


@dataclass(frozen=True, repr=False)
class Verdict(Renderable):
    """The result of a check, which is truthy if it passed. Graders can call `required()`."""

    id: str
    state: str
    said: str = ""
    looked_at: str = ""
    saw: str = ""
    wanted: str = ""
    hint: str = ""
    todo: str = ""
    points: int = 0
    error: BaseException | None = field(default=None, compare=False)
    # Sentences to show in place of `looked_at`, `saw` and `wanted`.
    explanation: str = ""

    @property
    def passed(self) -> bool:
        """Whether the check passed."""
        return self.state == "passed"

    def __bool__(self) -> bool:
        return self.passed

    def get_rows(self) -> list[tuple[str, str]]:
        """Return the label and text of each non-empty part."""
        labels = get_labels(self.id)
        comparison = [
            (labels["looked_at"], self.looked_at),
            (labels["saw"], self.saw),
            (labels["wanted"], self.wanted),
        ]
        named = (
            ("", self.said),
            *([("", self.explanation)] if self.explanation else comparison),
            (labels["hint"], self.hint),
            (labels["next"], self.todo),
        )
        return [(name, text) for name, text in named if text]

    def plain(self) -> str:
        """Render as a single line."""
        parts = [f"{name}: {text}" if name else text for name, text in self.get_rows()]
        return escape_controls(f"{self.id} {MARKS[self.state]}  " + " · ".join(parts))

    def html(self) -> str:
        """Render as HTML, with one line per part."""
        rows = "".join(
            f"<div>{f'<b>{escape(name)}:</b> ' if name else ''}{escape(text)}</div>"
            for name, text in self.get_rows()
        )
        head = f"<b>{escape(self.id)} {MARKS[self.state]}</b>"
        return f'<div style="{BOX}">{head} {rows}</div>'

    def required(self) -> Verdict:
        """Return this verdict if it passed, or raise AssertionError with its text."""
        if not self.passed:
            raise AssertionError(self.plain())
        return self


def pluralize(count: int, word: str) -> str:
    """Format a count with its noun, such as "1 pod" or "3 pods"."""
    return f"{count} {word}" if count == 1 else f"{count} {word}s"


def format_table(rows: list[list[str]]) -> str:
    """Format rows as aligned columns of text."""
    rows = [[escape_controls(cell) for cell in row] for row in rows]
    widths = [max(len(row[n]) for row in rows) for n in range(len(rows[0]))]
    return "\n".join(
        "  ".join(c.ljust(w) for c, w in zip(row, widths, strict=False)).rstrip() for row in rows
    )


def format_html_table(rows: list[list[str]], caption: str = "") -> str:
    """Format rows as an HTML table, using the first row as the header."""
    head = "".join(f'<th style="text-align:left">{escape(cell)}</th>' for cell in rows[0])
    body = "".join(
        "<tr>"
        + "".join(f'<td style="text-align:left">{escape(cell)}</td>' for cell in row)
        + "</tr>"
        for row in rows[1:]
    )
    title = f"<caption>{escape(caption)}</caption>" if caption else ""
    return f"<table>{title}<tr>{head}</tr>{body}</table>"
