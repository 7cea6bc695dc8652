"""Serialize objects as YAML that matches Kubernetes' output exactly.

Keys are sorted alphabetically. The emitter is handwritten in order to follow Go's quoting rules:
strings that could be mistaken for a number, boolean, date or null get double quotes, strings with
special characters get single quotes, and multiline strings become block scalars. Long values wrap
at the first space after column 80.

Upstream: sigs.k8s.io/yaml.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cmp_to_key, lru_cache
from typing import Any

from yaml.emitter import Emitter
from yaml.nodes import Node
from yaml.reader import Reader
from yaml.representer import Representer, SafeRepresenter

from kubelab.api.objects import Arr, Obj
from kubelab.sim.interface.results import RecordTuple, ResultList, Text


def _represent_plainly(writer: SafeRepresenter, value: Iterable[object]) -> Node:
    # Objects share their parts to save memory, which must not show up as anchors and aliases.
    writer.alias_key = None
    if isinstance(value, str):
        return writer.represent_str(str(value))
    if isinstance(value, dict):
        return writer.represent_dict(value)
    return writer.represent_list(value)


# Let PyYAML's own functions serialize objects and results as well.
for _writer in (SafeRepresenter, Representer):
    for _type in (Obj, Arr, ResultList, RecordTuple, Text):
        _writer.add_multi_representer(_type, _represent_plainly)

_RESERVED_WORDS = frozenset(
    (
        "~", "null", "Null", "NULL", "y", "Y", "yes", "Yes", "YES", "n", "N", "no", "No", "NO",
        "true", "True", "TRUE", "false", "False", "FALSE", "on", "On", "ON", "off", "Off", "OFF",
        ".nan", ".NaN", ".NAN", ".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF", "-.inf",
        "-.Inf", "-.INF", "<<",
    )
)  # fmt: skip
_ESCAPES = {
    '"': '\\"',
    "\\": "\\\\",
    "\n": "\\n",
    "\t": "\\t",
    "\r": "\\r",
    "\0": "\\0",
    "\a": "\\a",
    "\b": "\\b",
    "\v": "\\v",
    "\f": "\\f",
    "\x1b": "\\e",
    "\x85": "\\N",
    "\u2028": "\\L",
    "\u2029": "\\P",
    "\ufeff": "\\uFEFF",
}
_NUMBER = re.compile(
    r"[-+]?(\.[0-9]+|[0-9][0-9_]*(\.[0-9_]*)?)([eE][-+]?[0-9]+)?|[-+]?0[xX][0-9a-fA-F_]+"
    r"|[-+]?0b[01_]+|[-+]?0o[0-7_]+|[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?"
)
_DATE = re.compile(
    r"\d{4}-\d{2}-\d{2}|\d{4}-\d{1,2}-\d{1,2}[Tt ]\d{1,2}:\d{1,2}:\d{1,2}(\.\d+)?"
    r"(Z|[+-]\d{2}:?\d{2})?"
)


_WIDTH = 80
_DIGITS = re.compile("[0-9]*")
_DIGITS_BEFORE = re.compile("[1-9][0-9]*$")


def to_yaml(value: Any) -> str:
    """Serialize a value as YAML, with a trailing newline."""
    if isinstance(value, (dict, list)) and value:
        return "\n".join(_format_block(value, 0)) + "\n"
    return _format_scalar(value, 0) + "\n"


def _format_block(value: Any, indent: int) -> list[str]:
    blank = " " * indent
    lines: list[str] = []
    if isinstance(value, dict):
        for key in _sort_keys(value):
            item = value[key]
            head = f"{blank}{_format_scalar(key, indent)}:"
            if isinstance(item, dict) and item:
                lines += [head, *_format_block(item, indent + 2)]
            elif isinstance(item, list) and item:
                lines += [head, *_format_block(item, indent)]
            else:
                lines.append(f"{head} {_format_scalar(item, indent + 2, len(head) + 1)}")
        return lines
    for item in value:
        if isinstance(item, (dict, list)) and item:
            inner = _format_block(item, indent + 2)
            lines += [f"{blank}- {inner[0].lstrip(' ')}", *inner[1:]]
        else:
            lines.append(f"{blank}- {_format_scalar(item, indent + 2, indent + 2)}")
    return lines


def _sort_keys(keys: Iterable[str]) -> list[str]:
    """Sort keys in natural order: `a9` before `a10`, and symbols before letters."""
    plain = sorted(keys)
    return plain if "".join(plain).isalpha() else sorted(plain, key=cmp_to_key(_compare_keys))


def _compare_keys(one: str, other: str) -> int:
    at = next((at for at, pair in enumerate(zip(one, other, strict=False)) if len({*pair}) > 1), -1)
    if at < 0:
        return len(one) - len(other)
    left, theirs = one[at], other[at]
    if left.isalpha() or theirs.isalpha():
        both = left.isalpha() and theirs.isalpha()
        return ord(left) - ord(theirs) if both else left.isalpha() - theirs.isalpha()
    # Zeros within a number are significant, but leading zeros are not.
    within = "0" in (left, theirs) and bool(_DIGITS_BEFORE.search(one, 0, at))
    numbers = [_DIGITS.match(text, at)[0] for text in (one, other)]  # type: ignore[index]
    values = [int(f"{int(within)}{digits}") for digits in numbers]
    return values[0] - values[1] or len(numbers[0]) - len(numbers[1]) or ord(left) - ord(theirs)


def _format_scalar(value: Any, indent: int, column: int = -1) -> str:
    """Format a scalar that starts at `column`. Without a column, as for keys, it is not wrapped."""
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (int, float)):
        return str(value)
    if isinstance(value, dict):
        return "{}"
    if isinstance(value, list):
        return "[]"
    if len(value) + max(column, 0) <= _WIDTH and "\n" not in value:
        return _format_short_string(value)
    return _format_string(value, indent, column)


@lru_cache(maxsize=2048)
def _format_short_string(text: str) -> str:
    """Format a string that is not wrapped. Most are keys and values that come up repeatedly."""
    return _format_string(text, 0, -1)


def _format_string(text: str, indent: int, column: int) -> str:
    if not text:
        return '""'
    analysis = Emitter(None, allow_unicode=True).analyze_scalar(text)
    # Go's emitter always escapes these characters.
    needs_escaping = max(text) > "\uffff" or "\x85" in text
    if "\n" in text and analysis.allow_block and not needs_escaping:
        return _format_literal_block(text, indent)
    if "\n" in text or text in _RESERVED_WORDS or _NUMBER.fullmatch(text) or _DATE.fullmatch(text):
        return _double_quote(text, indent, column)
    if needs_escaping:
        return _double_quote(text, indent, column)
    if analysis.allow_block_plain:
        return _wrap(text, text, indent, column, "")
    if analysis.allow_single_quoted:
        written = ["''" if c == "'" else c for c in text]
        return _wrap(text, written, indent, column, "'")
    return _double_quote(text, indent, column)


def _double_quote(text: str, indent: int, column: int) -> str:
    """Format a string in double quotes, escaping unprintable characters."""
    written = [_ESCAPES.get(c) or _escape_unprintable(c) for c in text]
    return _wrap(text, written, indent, column, '"')


def _wrap(text: str, written: Sequence[str], indent: int, column: int, quote: str) -> str:
    """Wrap a string over as many lines as needed. `written` is each character's escaped form."""
    if column < 0 or column + len(text) <= _WIDTH:
        return f"{quote}{''.join(written)}{quote}"
    out, column = [quote], column + len(quote)
    for at, character in enumerate(text):
        piece = written[at]
        if character == " " and column > _WIDTH and text[at - 1 : at] != " ":
            inner = not quote or 0 < at < len(text) - 1
            more = text[at + 1 : at + 2] == " "
            if inner and (not more or quote == '"'):
                # In double quotes, a space at the start of a line must be escaped.
                piece = "\n" + " " * indent + ("\\" if more else "")
                column = indent - len(piece) + more
        out.append(piece)
        column += len(piece)
    return "".join([*out, quote])


def _escape_unprintable(character: str) -> str:
    number = ord(character)
    if number > 0xFFFF:
        return f"\\U{number:08X}"
    if not Reader.NON_PRINTABLE.match(character):
        return character
    return f"\\x{number:02X}" if number < 256 else f"\\u{number:04X}"


def _format_literal_block(text: str, indent: int) -> str:
    hint = str(2) if text.startswith((" ", "\n")) else ""
    chomp = "" if text.endswith("\n") else "-"
    if text.endswith("\n\n") or text == "\n":
        chomp = "+"
    body = text[:-1] if text.endswith("\n") else text
    blank = " " * indent
    lines = [blank + line if line else "" for line in body.split("\n")]
    return f"|{hint}{chomp}\n" + "\n".join(lines)
