"""Lay out changed fields as the lines of a YAML diff. A name may wrap, but is never shortened."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from difflib import SequenceMatcher
from functools import lru_cache
from typing import NamedTuple

from kubelab.views.core.drawing.evidence import Fact, constant
from kubelab.views.core.drawing.fonts import wrap_code
from kubelab.views.etcd_view.fields import ADDED, REMOVED, ROUTINE_FIELDS, Field, Level, is_item

MAX_VALUE_LINES, MIN_COLUMNS = 3, 16
# Strings that YAML would read as something else without quotes.
AMBIGUOUS = re.compile(
    r"(?i)(true|false|yes|no|on|off|null|~|-|[-+]?\d*\.?\d+|)$"
    r"|[\s*&!%@`'\"{\[|>#,]|[-?] |.*(: | #|[:\s]$)"
)


class Line(NamedTuple):
    """A line of the panel. One without a sign is context."""

    key: str
    sign: str
    text: str
    facts: Sequence[Fact] = ()


def fit_diff(fields: Sequence[Field], columns: int, rows: int) -> tuple[list[Line], int]:
    """Return the lines for as many of the first fields as fit, and the number of those fields."""
    major = [one for one in fields if not one["path"].endswith(ROUTINE_FIELDS)] or fields
    lines: list[Line] = []
    for count in range(len(major)):
        longer = _format_fields(major[: count + 1], columns)
        if len(longer) > rows:
            return (lines, count) if count else (_fit_field(major[0], columns, rows), 1)
        lines = longer
    return lines, len(major)


def _fit_field(field: Field, columns: int, rows: int) -> list[Line]:
    """Show a field that is nested too deeply, with its parents in a comment."""
    *parents, last = field["levels"]
    short = field.copy()
    short["levels"] = [Level(path=last["path"], indent=0, text=last["text"], sign=last["sign"])]
    lines = _format_fields([short], columns)
    comment = wrap_code(parents[-1]["path"], columns - 2) if parents else ()
    heading = [Line("parent", "", f"# {text}", [constant(text)]) for text in comment]
    return [*heading[: max(rows - len(lines), 0)], *lines[:rows]]


def _format_fields(fields: Sequence[Field], columns: int) -> list[Line]:
    lines: list[Line] = []
    opened: set[str] = set()
    for field in sorted(fields, key=lambda one: one["order"]):
        *parents, last = field["levels"]
        # The dash of an item without a name shares the line of its first field.
        dashes = ""
        for level in parents:
            if level["path"] in opened:
                continue
            opened.add(level["path"])
            start = dashes.ljust(level["indent"]) + level["text"]
            dashes = start if level["text"] == "-" else ""
            key, sign = f"parent/{level['path']}", level["sign"]
            texts = () if dashes else _wrap(start, columns)
            lines += [Line(key, sign, text, [constant(text)]) for text in texts]
        if parents and parents[-1]["text"] == f"- {last['text']} {field['new'] or field['old']}":
            continue
        start = dashes.ljust(last["indent"]) + last["text"]
        old = None if last["sign"] == ADDED else field["old"]
        new = None if last["sign"] == REMOVED else field["new"]
        for sign, text in _format_change(start, old, new, field["is_string"], columns):
            lines.append(
                Line(f"field/{field['path']}", sign, text, [*field["facts"], constant(text)])
            )
    return lines


@lru_cache(maxsize=256)
def _format_change(
    start: str, old: str | None, new: str | None, is_string: bool, columns: int
) -> list[tuple[str, str]]:
    """Return the signs and texts for the two values of a field, whose line begins with `start`."""
    margin = _get_margin(start, columns)
    room = columns - len(margin)
    if "\n" in f"{old}{new}":
        sign = ADDED if old is None else REMOVED if new is None else ""
        lines = [(sign, text) for text in _wrap(f"{start} |", columns)]
        for sign, block in _diff_lines(old or "", new or "").items():
            lines += [(sign, margin + text) for text in _wrap_value(block, room)]
        return lines
    if old and new and max(len(old), len(new)) > room:
        old, new = _drop_common_words(old, new)
    lines = []
    for sign, value in ((REMOVED, old), (ADDED, new)):
        if value is None or not (value or is_string):
            continue
        if is_string and AMBIGUOUS.match(value):
            value = json.dumps(value, ensure_ascii=False)
        texts = [f"{start} {value}"]
        if len(texts[0]) > columns:
            rest = _wrap_value([value], room)
            first = (
                [f"{start} {rest.pop(0)}"] if start == margin[2:] + "-" else _wrap(start, columns)
            )
            texts = [*first, *(margin + text for text in rest)]
        lines += [(sign, text) for text in texts]
    return lines


def _get_margin(start: str, columns: int) -> str:
    """Return the indentation of the lines that continue a line."""
    name = start.lstrip()
    indent = len(start) - len(name) + (4 if name != "-" and is_item(name) else 2)
    return " " * min(indent, columns - MIN_COLUMNS)


def _wrap(text: str, columns: int) -> list[str]:
    if len(text) <= columns:
        return [text]
    margin, name = _get_margin(text, columns), text.lstrip()
    indent = margin[: len(text) - len(name)]
    first = wrap_code(name, columns - len(indent))[0]
    rest = name[len(first) :]
    others = wrap_code(rest, columns - len(margin)) if rest else ()
    return [indent + first, *(margin + line for line in others)]


def _wrap_value(block: Sequence[str], columns: int) -> list[str]:
    limit = MAX_VALUE_LINES + 1
    lines = [part for line in block[:limit] for part in wrap_code(line[: limit * columns], columns)]
    if len(lines) > MAX_VALUE_LINES:
        # The end of a value often matters most, such as the tag of an image.
        lines[MAX_VALUE_LINES - 1 :] = [f"…{block[-1][1 - columns :]}"]
    return lines


def _diff_lines(old: str, new: str) -> dict[str, list[str]]:
    before, after = old.splitlines(), new.splitlines()
    blocks: dict[str, list[str]] = {REMOVED: [], ADDED: []}
    for tag, start, end, first, last in SequenceMatcher(None, before, after).get_opcodes():
        if tag != "equal":
            blocks[REMOVED] += before[start:end]
            blocks[ADDED] += after[first:last]
    return blocks


def _drop_common_words(old: str, new: str) -> tuple[str, str]:
    """Leave out the words with which two texts begin and end, so that their difference shows."""
    one, other = re.split(r"(?<=[ /])", old), re.split(r"(?<=[ /])", new)
    start = end = ""
    while one[1:] and other[1:] and one[0] == other[0]:
        one, other, start = one[1:], other[1:], f"…{one[0][-1]}"
    while one[1:] and other[1:] and one[-1] == other[-1]:
        one, other, end = one[:-1], other[:-1], "…"
    return start + "".join(one) + end, start + "".join(other) + end
