"""expr, which evaluates an expression whose operators and operands are separate words."""

from __future__ import annotations

import re
from collections import deque
from typing import TYPE_CHECKING

from kubelab.node.programs.shell.language.patterns import compile_regex

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script


# The binary operators from the lowest precedence to the highest.
LEVELS = (
    ("|",),
    ("&",),
    ("<", "<=", "=", "==", "!=", ">=", ">"),
    ("+", "-"),
    ("*", "/", "%"),
    (":",),
)
ARGUMENT_COUNTS = {"length": 1, "index": 2, "match": 2, "substr": 3}


def _is_true(value: str) -> bool:
    return not re.fullmatch(r"(-?0+)?", value)


def _apply(sign: str, left: str, right: str = "", length: str = "") -> str:
    match sign:
        case "|":
            return next(filter(_is_true, (left, right)), "0")
        case "&":
            return left if _is_true(left) and _is_true(right) else "0"
        case "length":
            return str(len(left))
        case "index":
            return str(next((at for at, char in enumerate(left, 1) if char in right), 0))
        case "substr":
            return left[int(right) - 1 :][: int(length)] if min(int(right), int(length)) > 0 else ""
        case ":" | "match":
            result = compile_regex(right, extended=False).match(left)
            if result is None:
                return "" if "\\(" in right else "0"
            return (result[1] or "") if result.groups() else str(result.end())
    are_numbers = all(re.fullmatch(r"-?\d+", each) for each in (left, right))
    if sign in LEVELS[2]:
        order = int(left) - int(right) if are_numbers else (left > right) - (left < right)
        relation = "<" if order < 0 else ">" if order else "="
        return str(int(order != 0 if sign == "!=" else relation in sign))
    if not are_numbers:
        raise ValueError("non-integer argument")
    first, second = int(left), int(right)
    if sign in "+-*":
        return str({"+": first + second, "-": first - second, "*": first * second}[sign])
    if not second:
        raise ValueError("division by zero")
    quotient = abs(first) // abs(second) * (-1 if first * second < 0 else 1)
    return str(quotient if sign == "/" else first - quotient * second)


def _evaluate(words: deque[str], level: int = 0) -> str:
    if level < len(LEVELS):
        value = _evaluate(words, level + 1)
        while words and words[0] in LEVELS[level]:
            value = _apply(words.popleft(), value, _evaluate(words, level + 1))
        return value
    if not words:
        raise ValueError("syntax error: missing argument")
    word = words.popleft()
    if word in ARGUMENT_COUNTS:
        return _apply(word, *(_evaluate(words, level) for _ in range(ARGUMENT_COUNTS[word])))
    if word == "(":
        word = _evaluate(words)
        if not words or words.popleft() != ")":
            raise ValueError("syntax error: expecting ')'")
    elif word == "+" and words:
        return words.popleft()
    return word


def expr(script: Script, args: list[str]) -> int:
    """Run `expr EXPRESSION`."""
    words = deque(args[args[:1] == ["--"] :])
    try:
        value = _evaluate(words)
        if words:
            raise ValueError(f"syntax error: unexpected argument '{words[0]}'")
    except ValueError as error:
        script.error(f"expr: {error}")
        return 2
    script.write(f"{value}\n")
    return int(not _is_true(value))


COMMANDS = {"expr": expr}
