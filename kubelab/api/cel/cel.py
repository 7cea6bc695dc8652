"""The parser for the Common Expression Language (CEL).

`compile_expression` parses an expression once into a tree of tuples, and `Program.evaluate`
evaluates the tree against variables that are plain JSON. Evaluation always terminates, because the
only loops in the
language iterate over a list or map. `&&` and `||` ignore an error on one side if the other side
determines the result. Functions are defined in `functions.py`, and `types.py` implements part of
the type checker; type errors that it misses are reported during evaluation.

Upstream: github.com/google/cel-go and k8s.io/apiserver/pkg/cel. Static cost estimation is not
simulated.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api.cel import evaluation
from kubelab.api.cel.evaluation import CelError

__all__ = ["CelError", "Program", "compile_expression"]

_TOKEN = re.compile(
    r"""(?P<space>\s+|//[^\n]*)
    |(?P<number>0[xX][0-9a-fA-F]+[uU]?|\d+\.\d+(?:[eE][+-]?\d+)?|\.\d+(?:[eE][+-]?\d+)?
        |\d+[eE][+-]?\d+|\d+[uU]?)
    |(?P<string>[rRbB]{0,2}(?:\"\"\"[^\\]*?(?:\\.[^\\]*?)*?\"\"\"|'''[^\\]*?(?:\\.[^\\]*?)*?'''
        |"[^"\\\n]*(?:\\.[^"\\\n]*)*"|'[^'\\\n]*(?:\\.[^'\\\n]*)*'))
    |(?P<name>[A-Za-z_]\w*|`[^`]+`)
    |(?P<symbol>&&|\|\||==|!=|<=|>=|[-+*/%<>!?:.,(){}\[\]])""",
    re.VERBOSE | re.DOTALL,
)
_UNRECOGNIZED = re.compile(r"""[=&|].?|["'][^\n]*\n?|.""", re.DOTALL)
MAX_ERRORS = 100
_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", "a": "\a", "b": "\b", "f": "\f", "v": "\v"}
_LITERALS = {"true": True, "false": False, "null": None}
_PRECEDENCE_LEVELS = (
    ("||",),
    ("&&",),
    ("==", "!=", "<", "<=", ">", ">=", "in"),
    ("+", "-"),
    ("*", "/", "%"),
)
# Type names are also values.
TYPES = ("int", "uint", "double", "bool", "string", "bytes", "list", "map", "null_type", "type")
MACROS = (
    "all",
    "exists",
    "exists_one",
    "existsOne",
    "map",
    "filter",
    "transformList",
    "transformMap",
    "sortBy",
)


# The tokens that can start a value, as cel-go's parser lists them in errors.
VALUE_START_TOKENS = (
    "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, "
    "BYTES, IDENTIFIER}"
)


class Program(NamedTuple):
    """A compiled expression."""

    text: str
    tree: Any

    def evaluate(self, variables: Mapping[str, Any]) -> Any:
        """Evaluate the expression. Raises CelError."""
        return evaluation.evaluate(self.tree, variables)

    def uses(self, name: str) -> bool:
        """Check whether the expression references a variable."""
        return _uses_variable(self.tree, name)


def _uses_variable(tree: Any, name: str) -> bool:
    if not isinstance(tree, tuple):
        return False
    return tree[:2] == ("name", name) or any(_uses_variable(part, name) for part in tree)


def find_free_variables(text: str) -> list[tuple[str, int]]:
    """Return an expression's free variables, each with its first position. Raises CelError."""
    names: dict[str, None] = {}
    _collect_free_variables(compile_expression(text).tree, (), names)
    places = {token: at for _, token, at in reversed(_Parser(text).tokens)}
    return [(name, places.get(name, 0)) for name in names]


def _collect_free_variables(
    tree: Any, bound: tuple[str, ...], names_found: dict[str, None]
) -> None:
    if not isinstance(tree, tuple) or not tree:
        return
    if tree[0] == "is":
        return
    if tree[0] == "name":
        if tree[1] not in bound:
            names_found[tree[1]] = None
        return
    if tree[0] == "loop":
        _, _, target, names, *bodies = tree
        _collect_free_variables(target, bound, names_found)
        for body in bodies:
            _collect_free_variables(body, (*bound, *names), names_found)
        return
    if tree[0] == "bind":
        _collect_free_variables(tree[2], bound, names_found)
        _collect_free_variables(tree[3], (*bound, tree[1]), names_found)
        return
    if tree[0] == "call" and tree[2] and tree[2][0] == "name":
        # In `math.greatest(…)`, `math` is a library rather than a variable.
        from kubelab.api.cel import functions

        if f"{tree[2][1]}.{tree[1]}" in functions.FUNCTIONS:
            _collect_free_variables(tree[3], bound, names_found)
            return
    for part in tree:
        _collect_free_variables(part, bound, names_found)


def format_undeclared_error(text: str, name: str, at: int) -> str:
    """Format the compiler's error for an undeclared variable."""
    return format_error(text, at, f"undeclared reference to '{name}' (in container '')")


def format_error(text: str, at: int, why: str) -> str:
    """Format a compiler error with a caret under the given position."""
    before = text[:at]
    line, column = before.count("\n") + 1, at - (before.rfind("\n") + 1)
    shown = text.split("\n")[line - 1]
    return f"ERROR: <input>:{line}:{column + 1}: {why}\n | {shown}\n | {'.' * column}^"


class PositionedNode(tuple[Any, ...]):
    """A syntax tree node that records the position of its operator."""

    at: int


@lru_cache(maxsize=2048)
def compile_expression(text: str) -> Program:
    """Parse an expression into a Program. Raises CelError if the syntax is invalid."""
    parser = _Parser(text)
    tree = parser.parse_conditional()
    parser.expect("")
    parser.raise_errors()
    return Program(text, tree)


class _Parser:
    """A recursive descent parser. `token` is the current token, or empty at the end of input."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.tokens: list[tuple[str, str, int]] = []
        self.errors: list[tuple[int, str]] = []
        at = 0
        while at < len(text):
            match = _TOKEN.match(text, at)
            if match is None:
                at = self._skip_unrecognized(at)
                continue
            if match.lastgroup != "space":
                self.tokens.append((str(match.lastgroup), match.group(), at))
            at = match.end()
        self.at = 0

    @property
    def token(self) -> str:
        return self.tokens[self.at][1] if self.at < len(self.tokens) else ""

    def make_node(self, at: int, *parts: Any) -> PositionedNode:
        """Create a node whose operator is the token at index `at`."""
        tree = PositionedNode(parts)
        tree.at = self.tokens[at][2]
        return tree

    def _skip_unrecognized(self, at: int) -> int:
        """Record a lexer error and return the position at which the lexer continues.

        Like ANTLR's lexer, this also skips the character at which the token stopped matching.
        """
        match = _UNRECOGNIZED.match(self.text, at)
        assert match is not None
        message = "token recognition error at: '{}'".format(match.group().replace("\n", "\\n"))
        if len(self.errors) >= MAX_ERRORS:
            self.fail(at, message)
        self.errors.append((at, message))
        return match.end()

    def fail(self, at: int, why: str) -> None:
        self.errors.append((at, why))
        self.raise_errors()

    def raise_errors(self) -> None:
        """Raise CelError with the syntax errors in order of position, if there are any."""
        if self.errors:
            raise CelError(
                "\n".join(
                    format_error(self.text, at, f"Syntax error: {why}")
                    for at, why in sorted(self.errors)
                )
            )

    def fail_unexpected(self, wanted: str) -> None:
        """Raise a syntax error for the current token. `wanted` is the expected token."""
        ended = self.at >= len(self.tokens)
        at = len(self.text) if ended else self.tokens[self.at][2]
        shown = "<EOF>" if ended else self.token
        if ended and wanted == ")":
            self.fail(at, "missing ')' at '<EOF>'")
        if not wanted and self.at == len(self.tokens) - 1:
            self.fail(at, f"extraneous input '{shown}' expecting <EOF>")
        named = {
            "": "<EOF>",
            VALUE_START_TOKENS: VALUE_START_TOKENS,
            "]": "{']', ','}",
            "}": "{'}', ','}",
        }
        self.fail(at, f"mismatched input '{shown}' expecting {named.get(wanted, repr(wanted))}")

    def expect(self, symbol: str) -> None:
        if self.token != symbol:
            self.fail_unexpected(symbol)
        self.at += 1

    def accept(self, symbol: str) -> bool:
        if self.token == symbol and self.at < len(self.tokens):
            self.at += 1
            return True
        return False

    def parse_name(self) -> str:
        if self.at >= len(self.tokens) or self.tokens[self.at][0] != "name":
            at = self.tokens[self.at][2] if self.at < len(self.tokens) else len(self.text)
            self.fail(at, f"no viable alternative at input '.{self.token}'")
        self.at += 1
        return self.tokens[self.at - 1][1].strip("`")

    def parse_conditional(self) -> Any:
        choice = self.parse_binary(0)
        if not self.accept("?"):
            return choice
        one = self.parse_binary(0)
        self.expect(":")
        return ("if", choice, one, self.parse_conditional())

    def parse_binary(self, level: int) -> Any:
        if level == len(_PRECEDENCE_LEVELS):
            return self.parse_unary()
        left = self.parse_binary(level + 1)
        while self.token in _PRECEDENCE_LEVELS[level] and self.tokens[self.at][0] != "string":
            operator, at = self.token, self.at
            self.at += 1
            left = self.make_node(at, "op", operator, left, self.parse_binary(level + 1))
        return left

    def parse_unary(self) -> Any:
        if self.accept("!"):
            at = self.at - 1
            return self.make_node(at, "not", self.parse_unary())
        if self.accept("-"):
            return ("negative", self.parse_unary())
        return self.parse_member()

    def parse_member(self) -> Any:
        value = self.parse_primary()
        while True:
            if self.accept("."):
                at = self.at - 1
                optional = self.accept("?")
                field = self.parse_name()
                if not optional and self.accept("("):
                    value = self.call(field, value)
                elif self.token == "{" and _is_type_name(value):
                    # `Object.spec{…}` constructs a value of a nested type.
                    self.at += 1
                    value = self.parse_map(field)
                else:
                    form = "try" if optional else "field"
                    value = self.make_node(at, form, value, _unescape_field(field))
            elif self.accept("["):
                optional = self.accept("?")
                value = ("tryat" if optional else "at", value, self.parse_conditional())
                self.expect("]")
            else:
                return value

    def call(self, function: str, target: Any) -> Any:
        """Parse the arguments of a call and expand macros."""
        at = self.tokens[self.at - 1][2]
        arguments = self.parse_list(")")
        if function == "has" and target is None and len(arguments) == 1:
            if arguments[0][0] != "field":
                raise CelError("ERROR: <input>: invalid argument to has() macro")
            node = PositionedNode(("has", *arguments[0][1:]))
            node.at = at
            return node
        if function == "bind" and target == ("name", "cel"):
            return ("bind", arguments[0][1], arguments[1], arguments[2])
        if target is not None and function in MACROS and arguments[0][0] == "name":
            names = [part[1] for part in arguments[:-1] if part[0] == "name"]
            if function == "map" and len(arguments) == 3:
                return ("loop", "mapif", target, (names[0],), arguments[1], arguments[2])
            return ("loop", function, target, tuple(names), arguments[-1], None)
        return ("call", function, target, tuple(arguments))

    def parse_list(self, end: str) -> list[Any]:
        items: list[Any] = []
        while not self.accept(end):
            items.append(self.parse_conditional())
            if not self.accept(","):
                self.expect(end)
                break
        return items

    def parse_primary(self) -> Any:
        if self.at >= len(self.tokens):
            self.fail_unexpected(VALUE_START_TOKENS)
        kind, token, _ = self.tokens[self.at]
        if self.accept("("):
            inner = self.parse_conditional()
            self.expect(")")
            return inner
        if self.accept("["):
            return ("list", tuple(self.parse_list("]")))
        if self.accept("{"):
            return self.parse_map(None)
        self.accept(".")
        if kind == "number":
            self.at += 1
            return ("is", _parse_number(token))
        if kind == "string":
            self.at += 1
            return ("is", _parse_string(token))
        if kind != "name":
            self.fail_unexpected(VALUE_START_TOKENS)
        name = self.parse_name()
        if name in _LITERALS:
            return ("is", _LITERALS[name])
        if self.accept("("):
            return self.call(name, None)
        if self.token == "{" and name[:1].isupper():
            self.at += 1
            return self.parse_map(name)
        return ("name", name)

    def parse_map(self, type_: str | None) -> Any:
        """Parse a map literal, or an object literal whose keys are field names."""
        pairs = []
        while not self.accept("}"):
            optional = self.accept("?")
            key = ("is", self.parse_name()) if type_ else self.parse_conditional()
            self.expect(":")
            pairs.append((key, self.parse_conditional(), optional))
            if not self.accept(","):
                self.expect("}")
                break
        return ("map", tuple(pairs))


def _is_type_name(tree: Any) -> bool:
    """Check whether a tree is a type name, such as `Object` or `Object.spec`."""
    while tree[0] == "field":
        tree = tree[1]
    return tree[0] == "name" and str(tree[1])[:1].isupper()


def _unescape_field(field: str) -> str:
    """Decode the underscore escapes used for field names that are not valid CEL identifiers."""
    if "__" not in field:
        return field
    if re.fullmatch(r"__[a-z_]+__", field) and field not in ("__dot__", "__dash__", "__slash__"):
        return field[2:-2]
    for escaped, real in (
        ("__dot__", "."),
        ("__dash__", "-"),
        ("__slash__", "/"),
        ("__underscores__", "__"),
    ):
        field = field.replace(escaped, real)
    return field


def _parse_number(token: str) -> int | float:
    token = token.rstrip("uU")
    if token[:2].lower() == "0x":
        return int(token, 16)
    return float(token) if re.search(r"[.eE]", token) else int(token)


def _parse_string(token: str) -> Any:
    prefix = token[: len(token) - len(token.lstrip("rRbB"))].lower()
    body = token[len(prefix) :]
    quote = 3 if body[:3] in ('"""', "'''") else 1
    text = body[quote:-quote]
    if "r" not in prefix:
        text = re.sub(
            r"\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-7]{3})|(.))",
            _decode_escape,
            text,
            flags=re.DOTALL,
        )
    return text.encode() if "b" in prefix else text


def _decode_escape(match: re.Match[str]) -> str:
    code = match[1] or match[2] or match[3]
    if code:
        return chr(int(code, 16))
    return chr(int(match[4], 8)) if match[4] else _ESCAPES.get(match[5], match[5])
