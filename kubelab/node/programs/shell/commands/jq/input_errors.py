"""The messages that jq prints when its input is not JSON."""

from __future__ import annotations

import json
import re

WORD = re.compile(r'[^\s"\[\]{}:,]+')
STRING = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"')
LITERAL = re.compile(r"true|false|null|-?\d+(\.\d+)?([eE][-+]?\d+)?")


def describe_error(error: json.JSONDecodeError) -> str:
    """Translate Python's error into jq's message and position. Rare errors keep their text."""
    problem, position = _find_problem(error)
    if position >= len(error.doc):
        problem += " at EOF"
    lines = error.doc[: position + 1].split("\n")
    return f"{problem} at line {len(lines)}, column {len(lines[-1].encode(errors='replace'))}"


def _find_problem(error: json.JSONDecodeError) -> tuple[str, int]:
    """Return the problem and the index at which jq notices it, which is the end of a token."""
    text, position = error.doc, error.pos
    if error.msg.startswith(("Unterminated", "Invalid")):  # The error is inside a string.
        is_closed = '"' in text[position + 1 :]
        return (error.msg, position) if is_closed else ("Unfinished string", len(text))
    if position >= len(text):
        return "Unfinished JSON term", position
    if word := WORD.match(text, position):
        if not LITERAL.fullmatch(word[0]):
            kind = "literal" if word[0][0] in "tfn" else "numeric literal"
            return f"Invalid {kind}", word.end()
        position = word.end()
    elif string := STRING.match(text, position):
        position = string.end() - 1
    elif "trailing comma" in error.msg:  # Since 3.13, Python points at the comma.
        position = len(text) - len(text[position + 1 :].lstrip())
    if text[:position].rstrip().endswith(",") and text.startswith(("]", "}"), position):
        item = "array element" if text[position] == "]" else "key-value pair"
        return f"Expected another {item}", position
    if text[error.pos] == ":":
        return "Expected string key before ':'", position
    if "delimiter" in error.msg and text[error.pos] not in "]},":
        return "Expected separator between values", position
    return error.msg, position
