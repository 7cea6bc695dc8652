"""The built-in functions of Go templates, and Go's rules for truth and formatting.

Upstream: Go's text/template/funcs.go, and k8s.io/cli-runtime/pkg/printers/template.go for `exists`
and `base64decode`.
"""

from __future__ import annotations

import base64
import binascii
import json
import re
from collections.abc import Callable, Iterator
from typing import Any

NO_VALUE = "<no value>"
# The most text that one template may build or print.
MAX_CHARACTERS = 50_000_000
# The total of the widths and precisions in one printf format.
MAX_WIDTH = 1_000_000
_VERB = re.compile(r"%([-+# 0]*)(\d*)(?:\.(\d+))?([a-zA-Z%])")


class TemplateError(Exception):
    """A parse or execution error, with Go's message and the offending text and position."""

    def __init__(self, why: str, at: int = 0, text: str = "") -> None:
        super().__init__(why)
        self.at = at
        self.text = text


def parse_string(token: str) -> str:
    """Parse a quoted string literal."""
    if token[0] == "`":
        return token[1:-1]
    try:
        return str(json.loads(token))
    except ValueError:
        raise TemplateError(f"invalid syntax: {token}") from None


def parse_number(token: str) -> float | int:
    """Parse a number literal."""
    try:
        return int(token, 0)
    except ValueError:
        try:
            return float(token)
        except ValueError:
            raise TemplateError(f'bad number syntax: "{token}"') from None


def is_true(value: Any) -> bool:
    """Check whether a value is true, meaning not empty."""
    return bool(value)


def iter_range(value: Any) -> Iterator[tuple[Any, Any]]:
    """Yield the key or index and the value of each item that `range` visits."""
    if isinstance(value, dict):
        yield from ((key, value[key]) for key in sorted(value))
    elif isinstance(value, list):
        yield from enumerate(value)
    elif isinstance(value, int) and not isinstance(value, bool):
        yield from ((at, at) for at in range(value))
    else:
        raise TemplateError(f"range can't iterate over {format_value(value)}")


def format_value(value: Any, *, inside: bool = False) -> str:
    """Format a value as Go does."""
    if value is None:
        return "<nil>" if inside else NO_VALUE
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        items = (f"{key}:{format_value(value[key], inside=True)}" for key in sorted(value))
        return f"map[{' '.join(items)}]"
    if isinstance(value, list):
        return f"[{' '.join(format_value(item, inside=True) for item in value)}]"
    return _format_float(value) if isinstance(value, float) else str(value)


def _format_float(value: float) -> str:
    """Format a float with the fewest digits, using an exponent if it is very large or small."""
    if value == 0 or 1e-4 <= abs(value) < 1e21:
        return str(int(value)) if value.is_integer() else repr(value)
    digits, _, exponent = f"{value!r}".partition("e")
    return f"{digits}e{int(exponent):+03d}" if exponent else digits


def _length(value: Any) -> int:
    if not isinstance(value, (dict, list, str)):
        raise TemplateError(f"error calling len: len of type {format_value(value)}")
    return len(value.encode() if isinstance(value, str) else value)


def _index(holder: Any, *keys: Any) -> Any:
    for key in keys:
        if isinstance(holder, dict):
            holder = holder.get(key)
        elif holder is None:
            raise TemplateError("error calling index: index of untyped nil")
        elif not isinstance(key, int) or not 0 <= key < len(holder):
            raise TemplateError(f"error calling index: index out of range: {format_value(key)}")
        else:
            holder = holder[key]
    return holder


def _slice(sequence: Any, start: int = 0, end: int | None = None) -> Any:
    return sequence[start:end]


def _get_go_type_name(value: Any) -> str:
    return {bool: "bool", int: "int64", float: "float64", str: "string"}.get(type(value), "map")


def _check_comparable(name: str, one: Any, other: Any) -> None:
    if None not in (one, other) and _get_go_type_name(one) != _get_go_type_name(other):
        types = f"{_get_go_type_name(one)} and {_get_go_type_name(other)}"
        raise TemplateError(f"error calling {name}: incompatible types for comparison: {types}")


def _eq(one: Any, *others: Any) -> bool:
    for other in others:
        _check_comparable("eq", one, other)
    return one in others


def _lt(one: Any, other: Any) -> bool:
    _check_comparable("lt", one, other)
    return bool(one < other)


def _and(*values: Any) -> Any:
    return next((value for value in values if not is_true(value)), values[-1])


def _or(*values: Any) -> Any:
    return next((value for value in values if is_true(value)), values[-1])


def _print(*values: Any) -> str:
    """Implement `print`, which adds a space between operands when neither is a string."""
    out = ""
    for at, value in enumerate(values):
        if at and not isinstance(value, str) and not isinstance(values[at - 1], str):
            out += " "
        out += format_value(value, inside=True)
    return out


def _printf(form: str, *values: Any) -> str:
    left = list(values)
    numbers = [number for match in _VERB.finditer(form) for number in match.group(2, 3) if number]
    if any(len(number) > 7 for number in numbers) or sum(map(int, numbers)) > MAX_WIDTH:
        raise TemplateError(f"kubelab limits printf to a total width of {MAX_WIDTH:,}")

    def fill(found: re.Match[str]) -> str:
        flags, width, digits, verb = found.groups()
        if verb == "%":
            return "%"
        if not left:
            return f"%!{verb}(MISSING)"
        value = left.pop(0)
        if verb == "d" and isinstance(value, int):
            text = str(value)
        elif verb in ("f", "e", "g") and isinstance(value, float):
            text = f"{value:.{digits or 6}{verb}}"
        elif verb == "q" and isinstance(value, str):
            text = json.dumps(value, ensure_ascii=False)
        elif verb in ("v", "s", "t") and (verb == "v" or isinstance(value, (str, bool))):
            text = format_value(value, inside=True)
        else:
            text = f"%!{verb}({_get_go_type_name(value)}={format_value(value, inside=True)})"
        size = int(width or 0)
        return text.ljust(size) if "-" in flags else text.rjust(size)

    return _VERB.sub(fill, form)


def _base64decode(text: Any) -> str:
    try:
        return base64.b64decode(str(text or ""), validate=True).decode("utf-8", "replace")
    except binascii.Error:
        raise TemplateError("error calling base64decode: base64 decode failed") from None


def _exists(holder: Any, *keys: Any) -> bool:
    try:
        return _index(holder, *keys) is not None
    except TemplateError:
        return False


def _ne(a: Any, b: Any) -> bool:
    return not _eq(a, b)


def _gt(a: Any, b: Any) -> bool:
    return _lt(b, a)


def _ge(a: Any, b: Any) -> bool:
    return not _lt(a, b)


def _le(a: Any, b: Any) -> bool:
    return not _lt(b, a)


def _println(*values: Any) -> str:
    return " ".join(format_value(value, inside=True) for value in values) + "\n"


def _not(value: Any) -> bool:
    return not is_true(value)


FUNCTIONS: dict[str, Callable[..., Any]] = {
    "and": _and, "or": _or, "not": _not, "len": _length, "index": _index, "slice": _slice,
    "eq": _eq, "ne": _ne, "lt": _lt, "ge": _ge, "gt": _gt, "le": _le,
    "print": _print, "printf": _printf, "println": _println,
    "exists": _exists, "base64decode": _base64decode,
}  # fmt: skip


def call_function(name: str, given: list[Any]) -> Any:
    """Call a template function by name."""
    try:
        return FUNCTIONS[name](*given)
    except (TypeError, IndexError):
        raise TemplateError(f"wrong number of args for {name}: got {len(given)}") from None
