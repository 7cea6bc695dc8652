"""kubectl's JSONPath, which combines paths, filters, ranges and text in one template.

Examples are `{.items[*].metadata.name}`, `{range .items[*]}{.metadata.name}{"\\n"}{end}` and
`{.status.conditions[?(@.type=="Ready")].status}`. A dot inside a key is written `\\.`. This is not
the JSONPath of RFC 9535.

`Template.execute` and `find_results` fail where kubectl fails, for example on an index that is out
of bounds. `Template.render` and `find_values` treat those cases as finding nothing, which suits
callers that poll an object until a field appears.

Upstream: k8s.io/client-go/util/jsonpath.
"""

from __future__ import annotations

import json
import operator
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api.patching.strategic import format_go_value

_NUMBER = re.compile(r"-?\d+")
MAX_STEPS = 5_000_000
_FILTER = re.compile(r"([^!<>=]+)([!<>=]+)(.+)", re.DOTALL)
_OPERATORS = {
    "==": operator.eq,
    "!=": operator.ne,
    "<=": operator.le,
    ">=": operator.ge,
    "<": operator.lt,
    ">": operator.gt,
}


class JSONPathError(ValueError):
    """Raised with kubectl's message when a template cannot be parsed or evaluated."""


class _StepBudget:
    """Stops a template whose nested ranges, unions or filters multiply without bound."""

    def __init__(self) -> None:
        self.left = MAX_STEPS

    def spend(self, steps: int) -> None:
        self.left -= steps
        if self.left < 0:
            raise JSONPathError(f"kubelab limits a JSONPath expression to {MAX_STEPS:,} steps")


class _EvaluationState:
    """The state of one evaluation: which problems are errors, and how much work is left."""

    def __init__(
        self, allow_missing: bool, strict: bool, budget: _StepBudget | None = None
    ) -> None:
        self.allow_missing = allow_missing
        self.strict = strict
        self.budget = budget or _StepBudget()

    def handle_mismatch(self, message: str) -> list[Any]:
        """Raise JSONPathError in strict mode, and otherwise return no results."""
        if self.strict:
            raise JSONPathError(message)
        return []


class PathStep(NamedTuple):
    """One step of a path: `kind` is key, identifier, all, deep, index, slice, filter or union."""

    kind: str
    arg: Any = None


class TemplatePart(NamedTuple):
    """One part of a template: `kind` is text, path or range (with the parts of its body)."""

    kind: str
    text: str = ""
    steps: tuple[PathStep, ...] = ()
    body: tuple[TemplatePart, ...] = ()


class Template(NamedTuple):
    """A parsed template. With `allow_missing`, missing keys produce no output."""

    parts: tuple[TemplatePart, ...]
    allow_missing: bool = True

    def render(self, obj: Any) -> str:
        """Render the template for an object. Raises JSONPathError."""
        mode = _EvaluationState(self.allow_missing, strict=not self.allow_missing)
        return "".join(_render(self.parts, obj, obj, mode))

    def execute(self, obj: Any) -> str:
        """Render the template, and raise JSONPathError wherever kubectl reports an error."""
        return "".join(
            _render(self.parts, obj, obj, _EvaluationState(self.allow_missing, strict=True))
        )


def _render(
    parts: tuple[TemplatePart, ...], root: Any, here: Any, mode: _EvaluationState
) -> list[str]:
    out: list[str] = []
    for part in parts:
        mode.budget.spend(5 + len(part.text) // 10)
        if part.kind == "text":
            out.append(part.text)
        elif part.kind == "path":
            texts = []
            for value in _follow_steps(part.steps, root, here, mode):
                texts.append(as_text(value))
                mode.budget.spend(len(texts[-1]) // 20)
            out.append(" ".join(texts))
        else:
            for item in _follow_steps(part.steps, root, here, mode):
                out += _render(part.body, root, item, mode)
    return out


def as_text(value: Any) -> str:
    """Format a value as kubectl does: scalars as plain text and anything else as JSON."""
    if isinstance(value, str):
        return value
    if value is None:
        return ""
    text = json.dumps(value, separators=(",", ":"), ensure_ascii=False, sort_keys=True)
    for character, escape in (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026")):
        text = text.replace(character, escape)
    return text


def find_values(path: str, obj: Any) -> list[Any]:
    """Return the values that a path selects. The braces are optional. Raises JSONPathError."""
    return _follow_steps(
        _parse_path(path), obj, obj, _EvaluationState(allow_missing=True, strict=False)
    )


def find_results(path: str, obj: Any) -> list[Any]:
    """Evaluate a path like `find_values`, and raise JSONPathError wherever kubectl reports an
    error.
    """
    return _follow_steps(
        _parse_path(path), obj, obj, _EvaluationState(allow_missing=True, strict=True)
    )


def format_go_syntax(value: Any) -> str:
    """Format decoded JSON as Go's `%#v` does."""
    if isinstance(value, dict):
        fields = (
            f"{format_go_syntax(key)}:{format_go_syntax(value[key])}" for key in sorted(value)
        )
        return f"{_get_go_type(value)}{{{', '.join(fields)}}}"
    if isinstance(value, list):
        return f"{_get_go_type(value)}{{{', '.join(map(format_go_syntax, value))}}}"
    return "interface {}(nil)" if value is None else json.dumps(value, ensure_ascii=False)


def _get_go_type(value: Any) -> str:
    if isinstance(value, (dict, list)):
        return "map[string]interface {}" if isinstance(value, dict) else "[]interface {}"
    return {bool: "bool", int: "int64", float: "float64"}.get(type(value), "string")


@lru_cache(maxsize=1024)
def _parse_path(path: str) -> tuple[PathStep, ...]:
    inner = path.strip()
    if inner.startswith("{") and inner.endswith("}"):
        inner = inner[1:-1].strip()
    return _parse_steps(inner)


@lru_cache(maxsize=1024)
def compile_template(text: str, *, allow_missing: bool = True) -> Template:
    """Parse a template. Raises JSONPathError."""
    parts, _ = _parse_parts(_split_actions(text), 0, False)
    return Template(parts, allow_missing)


def normalize_relaxed_path(text: str) -> str:
    """Normalize a path in any of the relaxed forms `.a.b`, `a.b` and `{.a.b}` to `{.a.b}`."""
    inner = text.strip()
    if inner.startswith("{") and inner.endswith("}"):
        inner = inner[1:-1]
    return "{" + (inner if inner.startswith((".", "[", "$")) else f".{inner}") + "}"


def _split_actions(text: str) -> list[tuple[bool, str]]:
    """Split a template into literal text and actions in braces, respecting quotes."""
    pieces: list[tuple[bool, str]] = []
    at = 0
    while at < len(text):
        opened = text.find("{", at)
        if opened < 0:
            pieces.append((False, text[at:]))
            break
        if opened > at:
            pieces.append((False, text[at:opened]))
        closed = _find_closing_brace(text, opened)
        pieces.append((True, text[opened + 1 : closed].strip()))
        at = closed + 1
    return pieces


def _find_closing_brace(text: str, opened: int) -> int:
    for at, char in _iter_unquoted(text, opened + 1):
        if char == "}":
            return at
    raise JSONPathError("unclosed action")


def _iter_unquoted(text: str, start: int) -> Iterator[tuple[int, str]]:
    """Yield the index and character of everything outside quotes, beginning at `start`."""
    quote, at = "", start
    while at < len(text):
        char = text[at]
        if quote:
            if char == "\\":
                at += 1
            elif char == quote:
                quote = ""
        elif char in "\"'":
            quote = char
        else:
            yield at, char
        at += 1


def _parse_parts(
    pieces: list[tuple[bool, str]], at: int, nested: bool
) -> tuple[tuple[TemplatePart, ...], int]:
    """Parse template parts from index `at` up to the matching `{end}`."""
    parts: list[TemplatePart] = []
    while at < len(pieces):
        action, text = pieces[at]
        at += 1
        if not action:
            parts.append(TemplatePart("text", text))
        elif text == "end":
            if not nested:
                raise JSONPathError("not in range, nothing to end")
            return tuple(parts), at
        elif text == "range" or text.startswith("range "):
            body, at = _parse_parts(pieces, at, True)
            parts.append(TemplatePart("range", "", _parse_steps(text[5:].strip()), body))
        elif text[:1] in ("'", '"'):
            parts.append(TemplatePart("text", _unquote(text)))
        elif text:
            parts.append(TemplatePart("path", "", _parse_steps(text)))
    return tuple(parts), at


def _unquote(text: str) -> str:
    inner = text[1:-1]
    escapes = {"n": "\n", "t": "\t", "r": "\r"}
    return re.sub(r"\\(.)", lambda match: escapes.get(match[1], match[1]), inner)


def _parse_steps(text: str) -> tuple[PathStep, ...]:
    """Parse a path into steps."""
    steps: list[PathStep] = []
    at = 0
    if text[:1] in ("$", "@"):
        steps.append(PathStep("root" if text[0] == "$" else "here"))
        at = 1
    while at < len(text):
        char = text[at]
        if text.startswith("..", at):
            steps.append(PathStep("deep"))
            at = _parse_key(text, at + 2, steps)
        elif char == ".":
            at = _parse_key(text, at + 1, steps)
        elif char == "[":
            closed = _find_closing_bracket(text, at)
            steps.append(_parse_subscript(text[at + 1 : closed].strip()))
            at = closed + 1
        elif char.isspace():
            at += 1
        elif char.isalnum() or char in "_*-+":
            count = len(steps)
            at = _parse_key(text, at, steps)
            if len(steps) > count and steps[-1].kind == "key" and not char.isdigit():
                steps[-1] = PathStep("identifier", steps[-1].arg)
        else:
            raise JSONPathError(f"unrecognized character in action: U+{ord(char):04X} '{char}'")
    return tuple(steps)


def _parse_key(text: str, at: int, steps: list[PathStep]) -> int:
    """Parse the key at position `at`, in which `\\.` is a literal dot."""
    name = []
    while at < len(text) and text[at] not in ".[":
        if text[at] == "\\" and at + 1 < len(text):
            at += 1
        name.append(text[at])
        at += 1
    key = "".join(name).strip()
    if key == "*":
        steps.append(PathStep("all"))
    elif key:
        steps.append(PathStep("key", key))
    return at


def _find_closing_bracket(text: str, opened: int) -> int:
    depth = 0
    for at, char in _iter_unquoted(text, opened):
        depth += (char == "[") - (char == "]")
        if not depth:
            return at
    raise JSONPathError("unterminated array")


def _parse_subscript(inner: str) -> PathStep:
    if inner == "*":
        return PathStep("all", "subscript")
    if inner.startswith("?(") and inner.endswith(")"):
        return PathStep("filter", _parse_filter(inner[2:-1].strip()))
    if inner[:1] in ("'", '"') and inner[-1:] == inner[:1] and "," not in inner:
        return PathStep("key", _unquote(inner))
    if "," in inner:
        return PathStep("union", tuple(_parse_subscript(part.strip()) for part in inner.split(",")))
    if _NUMBER.fullmatch(inner):
        return PathStep("index", int(inner))
    if ":" in inner:
        bounds = [part.strip() for part in inner.split(":")]
        if len(bounds) <= 3 and all(not part or _NUMBER.fullmatch(part) for part in bounds):
            return PathStep("slice", tuple(int(part) if part else None for part in bounds))
    raise JSONPathError(f"invalid array index {inner}")


class FilterCondition(NamedTuple):
    """A filter with two operands and an operator. Without an operator, it tests for existence."""

    left: Any
    operator: str = ""
    right: Any = None


def _parse_filter(text: str) -> FilterCondition:
    match = _FILTER.fullmatch(text)
    if match is None:
        return FilterCondition(_parse_operand(text))
    return FilterCondition(
        _parse_operand(match[1].strip()), match[2], _parse_operand(match[3].strip())
    )


def _parse_operand(text: str) -> Any:
    """Parse a filter operand into either path steps or a literal."""
    if text[:1] in ("'", '"'):
        return _unquote(text)
    if text in ("true", "false"):
        return text == "true"
    try:
        return float(text) if "." in text and not text.startswith(("@", ".")) else int(text)
    except ValueError:
        return _parse_steps(text)


def _follow_steps(
    steps: tuple[PathStep, ...], root: Any, here: Any, mode: _EvaluationState
) -> list[Any]:
    """Return all values that the steps lead to."""
    current = [here]
    for step in steps:
        if step.kind == "root":
            current = [root]
        elif step.kind != "here" and current:
            current = [
                item
                for value in current
                for item in _apply_step_with_budget(step, value, root, mode)
            ]
            if step.kind == "key" and not current and not mode.allow_missing:
                raise JSONPathError(f"{step.arg} is not found")
    return current


def _apply_step_with_budget(
    step: PathStep, value: Any, root: Any, mode: _EvaluationState
) -> list[Any]:
    results = _apply_step(step, value, root, mode)
    mode.budget.spend(2 + len(results))
    return results


def _apply_step(step: PathStep, value: Any, root: Any, mode: _EvaluationState) -> list[Any]:
    kind, arg = step
    if kind == "identifier":
        mode.handle_mismatch(f"unrecognized identifier {arg}")
    if kind in ("key", "identifier"):
        return [value[arg]] if isinstance(value, dict) and arg in value else []
    if kind == "deep":
        return _collect_descendants(value)
    if kind == "union":
        return [item for part in arg for item in _apply_step_with_budget(part, value, root, mode)]
    if kind == "all" and not (arg and mode.strict) and not isinstance(value, list):
        return [value[key] for key in sorted(value)] if isinstance(value, dict) else []
    if value is None:
        return []
    if not isinstance(value, list):
        shown = format_go_value(value) if kind == "filter" else _get_go_type(value)
        suffix = " and cannot be filtered" if kind == "filter" else ""
        return mode.handle_mismatch(f"{shown} is not array or slice{suffix}")
    if kind == "all":
        return list(value)
    if kind == "index":
        return _apply_slice(value, mode, arg, arg + 1 or None)
    if kind == "slice":
        return _apply_slice(value, mode, *arg)
    return [item for item in value if _matches_filter(arg, item, root, mode)]


def _apply_slice(
    items: list[Any],
    mode: _EvaluationState,
    start: int | None,
    end: int | None,
    step: int | None = None,
) -> list[Any]:
    length = len(items)
    first, last = start or 0, length if end is None else end
    first += length if first < 0 else 0
    last += length if last < 0 else 0
    if first == last:
        return []
    if not 0 <= first < length:
        mode.handle_mismatch(f"array index out of bounds: index {first}, length {length}")
    if not 0 <= last <= length:
        mode.handle_mismatch(f"array index out of bounds: index {last - 1}, length {length}")
    if first > last:
        return mode.handle_mismatch(f"starting index {first} is greater than ending index {last}")
    if step is not None and step <= 0:
        return mode.handle_mismatch("step must be > 0")
    return list(items[start:end:step])


def _collect_descendants(value: Any) -> list[Any]:
    out = [value]
    if isinstance(value, (dict, list)):
        for item in value.values() if isinstance(value, dict) else value:
            out += _collect_descendants(item)
    return out


def _matches_filter(
    condition: FilterCondition, item: Any, root: Any, mode: _EvaluationState
) -> bool:
    if not condition.operator:
        return bool(
            _get_operand_values(
                condition.left, item, root, _EvaluationState(True, False, mode.budget)
            )
        )
    operands = []
    for operand in (condition.left, condition.right):
        results = _get_operand_values(operand, item, root, mode)
        if not results:
            return False
        if len(results) > 1:
            mode.handle_mismatch("can only compare one element at a time")
        operands.append(results[0])
    return _compare(operands[0], condition.operator, operands[1], mode)


def _get_operand_values(operand: Any, item: Any, root: Any, mode: _EvaluationState) -> list[Any]:
    return _follow_steps(operand, root, item, mode) if isinstance(operand, tuple) else [operand]


def _compare(left: Any, symbol: str, right: Any, mode: _EvaluationState) -> bool:
    if symbol not in _OPERATORS:
        return bool(mode.handle_mismatch(f"unrecognized filter operator {symbol}"))
    is_equality = symbol in ("==", "!=")
    if any(value is None or isinstance(value, (dict, list)) for value in (left, right)):
        mode.handle_mismatch("invalid type for comparison")
    elif type(left) is not type(right):
        mode.handle_mismatch("incompatible types for comparison")
    elif isinstance(left, bool) and not is_equality:
        mode.handle_mismatch("invalid type for comparison")
    if is_equality and isinstance(left, bool) != isinstance(right, bool):
        return symbol == "!="
    try:
        return bool(_OPERATORS[symbol](left, right))
    except TypeError:
        return False
