"""Arithmetic expansion, `$((…))`, with numbers, variables and C operators.

The text is tokenized and evaluated by operator precedence. Expressions can assign to variables
(`i++`). A variable's value is itself an expression, and an empty one counts as 0.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable
from functools import partial
from typing import Protocol

_NAME = r"\$?\{?[A-Za-z_]\w*(?:\[(?:[^\[\]]|\[[^\[\]]*\])+\])?\}?"
_TOKEN = re.compile(
    rf"\s*(\d[\w#]*|{_NAME}|(?:\+\+|--)(?!\d)|\*\*|<<=?|>>=?|[-+*/%|&^<>=!]=|&&|\|\||\S)"
)
# How many variables that hold further expressions one evaluation may read.
MAX_INDIRECTIONS = 20


class InvalidArithmetic(ValueError):
    """Raised for an invalid expression, with bash's message."""


class VariableStore(Protocol):
    """An object that holds shell variables."""

    def assign(self, name: str, value: str) -> None:
        """Set a variable."""

    def variable(self, name: str) -> str:
        """Return the value of a variable."""


def _divide(left: int, right: int) -> int:
    if not right:
        raise ZeroDivisionError
    return abs(left) // abs(right) * (1 if (left < 0) == (right < 0) else -1)


def _remainder(left: int, right: int) -> int:
    return left - _divide(left, right) * right


def _wrap_int64(number: int) -> int:
    """Wrap a number to a signed 64-bit integer."""
    return (number + (1 << 63)) % (1 << 64) - (1 << 63)


PRECEDENCE_LEVELS: tuple[dict[str, Callable[[int, int], int]], ...] = (
    {"||": lambda one, other: int(bool(one or other))},
    {"&&": lambda one, other: int(bool(one and other))},
    {"|": operator.or_},
    {"^": operator.xor},
    {"&": operator.and_},
    {"==": operator.eq, "!=": operator.ne},
    {"<": operator.lt, ">": operator.gt, "<=": operator.le, ">=": operator.ge},
    {"<<": lambda one, other: one << other % 64, ">>": lambda one, other: one >> other % 64},
    {"+": operator.add, "-": operator.sub},
    {"*": operator.mul, "/": _divide, "%": _remainder},
    {"**": lambda one, other: pow(one, max(other, 0), 1 << 64)},
)
ASSIGNMENT_OPERATORS: dict[str, Callable[[int, int], int]] = {
    "+=": operator.add,
    "-=": operator.sub,
    "*=": operator.mul,
    "/=": _divide,
    "%=": _remainder,
    "|=": operator.or_,
    "&=": operator.and_,
    "^=": operator.xor,
    "<<=": lambda one, other: one << other % 64,
    ">>=": lambda one, other: one >> other % 64,
}


class ArithmeticEvaluator:
    """An evaluator for one arithmetic expression."""

    def __init__(self, held: VariableStore, text: str) -> None:
        self.scope = held
        self.text = text.replace('"', "").lstrip()
        self.tokens = _TOKEN.findall(self.text)
        self.at = self.indirections = 0
        # Whether this is the unused side of `&&`, `||` or `?:`, which is parsed without effect.
        self.is_skipping = False

    def build_error(self, reason: str, at: int) -> InvalidArithmetic:
        """Describe a problem at the token with the given index."""
        rest = self.text[list(_TOKEN.finditer(self.text))[: at + 1][-1].start(1) :]
        return InvalidArithmetic(f'{self.text}: {reason} (error token is "{rest}")')

    def evaluate_all(self) -> int:
        """Evaluate the whole text."""
        result = self.evaluate_list() if self.tokens else 0
        if token := self.peek():
            is_known = re.match(r"[\w():=]", token)
            reason = " in expression" if is_known else ": invalid arithmetic operator"
            raise self.build_error(f"syntax error{reason}", self.at)
        return result

    def evaluate_list(self) -> int:
        """Evaluate expressions that are separated by commas, and return the last value."""
        result = self.value()
        while self.peek() == ",":
            self.take()
            result = self.value()
        return result

    def evaluate_if(self, is_used: bool, evaluate: Callable[[], int]) -> int:
        """Evaluate an operand, or only parse it if its value is not used."""
        outer = self.is_skipping
        self.is_skipping = outer or not is_used
        result = evaluate()
        self.is_skipping = outer
        return result

    def expect(self, token: str) -> None:
        """Consume a token that must come next."""
        if self.take() != token:
            raise self.build_error(f"missing `{token}'", self.at - 1)

    def peek(self) -> str:
        """Return the next token, or an empty string at the end."""
        return self.tokens[self.at] if self.at < len(self.tokens) else ""

    def take(self) -> str:
        """Consume and return the next token."""
        self.at += 1
        return self.tokens[self.at - 1] if self.at <= len(self.tokens) else ""

    def value(self) -> int:
        """Evaluate an expression, which may use the conditional operator."""
        result = self.evaluate_binary(0)
        if self.peek() == "?":
            self.take()
            if_true = self.evaluate_if(bool(result), self.value)
            self.expect(":")
            if_false = self.evaluate_if(not result, self.value)
            return if_true if result else if_false
        return result

    def evaluate_binary(self, depth: int) -> int:
        """Evaluate the operators at this precedence level or higher."""
        if depth == len(PRECEDENCE_LEVELS):
            return self.evaluate_primary()
        result = self.evaluate_binary(depth + 1)
        while self.peek() in PRECEDENCE_LEVELS[depth]:
            sign = self.take()
            is_used = sign != ("||" if result else "&&")
            # Only `**` groups from the right.
            right = self.evaluate_if(is_used, partial(self.evaluate_binary, depth + (sign != "**")))
            if not self.is_skipping:
                result = _wrap_int64(int(PRECEDENCE_LEVELS[depth][sign](result, right)))
        return result

    def evaluate_primary(self) -> int:
        """Evaluate a number, a variable, a unary operator or a parenthesized expression."""
        token = self.take()
        if token == "(":
            result = self.evaluate_list()
            self.expect(")")
            return result
        if token in ("-", "+", "!"):
            result = self.evaluate_primary()
            return -result if token == "-" else int(not result) if token == "!" else result
        if token == "~":
            return ~self.evaluate_primary()
        if token in ("++", "--"):
            name = self.take()
            if name[:1].isdigit():
                return _parse_number(name)
            return self.set(name, self.get_number(name) + _get_increment(token))
        if token[:1].isdigit():
            return _parse_number(token)
        if not re.match(_NAME, token):
            raise self.build_error("syntax error: operand expected", self.at - 1)
        return self.evaluate_variable(token)

    def evaluate_variable(self, token: str) -> int:
        """Evaluate a variable or an assignment to it."""
        following = self.peek()
        if following == "=":
            self.take()
            return self.set(token, self.value())
        if following in ASSIGNMENT_OPERATORS:
            self.take()
            operands = self.get_number(token), self.value()
            if self.is_skipping:
                return 0
            return self.set(token, ASSIGNMENT_OPERATORS[following](*operands))
        result = self.get_number(token)
        if following in ("++", "--"):
            self.set(token, result + _get_increment(self.take()))
        return result

    def get_number(self, token: str) -> int:
        """Return the numeric value of a variable."""
        text = "" if self.is_skipping else self.scope.variable(token.strip("${}")).strip()
        if not text or text.removeprefix("-").isdecimal():
            return -_parse_number(text[1:]) if text[:1] == "-" else _parse_number(text or "0")
        if self.indirections >= MAX_INDIRECTIONS:
            raise self.build_error("expression recursion level exceeded", self.at - 1)
        inner = ArithmeticEvaluator(self.scope, text)
        inner.indirections = self.indirections + 1
        result = inner.evaluate_all()
        self.indirections = inner.indirections
        return result

    def set(self, token: str, number: int) -> int:
        """Assign to a variable."""
        number = _wrap_int64(number)
        if not self.is_skipping:
            self.scope.assign(token.strip("${}"), str(number))
        return number


def _parse_number(text: str) -> int:
    """Parse a number such as `10`, `010`, `0x1f` or `2#101`."""
    base, mark, digits = text[:70].rpartition("#")
    try:
        if mark:
            return _wrap_int64(int(digits, int(base)))
        return _wrap_int64(int(digits, 8 if re.fullmatch(r"0[0-7]+", digits) else 0))
    except ValueError:
        message = f'{text}: value too great for base (error token is "{text}")'
        raise InvalidArithmetic(message) from None


def _get_increment(token: str) -> int:
    return 1 if token == "++" else -1


def evaluate_arithmetic(held: VariableStore, text: str) -> str:
    """Evaluate an arithmetic expression. Raises InvalidArithmetic or ZeroDivisionError."""
    return str(ArithmeticEvaluator(held, text).evaluate_all())
