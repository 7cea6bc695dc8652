"""The parser for jq filters. It builds a tree of tuples, each of which starts with its kind."""

from __future__ import annotations

import json
import re
from typing import Any

from kubelab.api.command_line import NotSimulated
from kubelab.node.programs.shell.commands.jq.values import normalize_number

Node = tuple[Any, ...]
IDENTITY: Node = ("identity",)
_BLANKS = re.compile(r"(?:\s+|#[^\n]*)*")
_TOKEN = re.compile(
    r"(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|[.$@]?[A-Za-z_]\w*|\.\.|//=?|[-+*/%|<>=!]=|\S", re.ASCII
)
# The binary operators from the lowest precedence to the highest.
LEVELS = (
    ("comma", (",",)),
    ("alternative", ("//",)),
    ("assignment", ("=", "|=", "+=", "-=", "*=", "/=", "%=", "//=")),
    ("logical", ("or",)),
    ("logical", ("and",)),
    ("binary", ("==", "!=", "<", "<=", ">", ">=")),
    ("binary", ("+", "-")),
    ("binary", ("*", "/", "%")),
)
KEYWORDS = ("and", "or", "as", "then", "elif", "else", "end", "catch")
CONSTANTS = {"true": True, "false": False, "null": None}


class JqSyntaxError(Exception):
    """Raised for a filter that cannot be compiled."""


class JqParser:
    """A recursive descent parser."""

    def __init__(self, text: str) -> None:
        self.text, self.at = text, 0

    def parse(self) -> Node:
        """Parse the whole filter. Raises JqSyntaxError."""
        node = self.parse_pipe() if self.peek() else IDENTITY
        if self.peek():
            raise self.build_error()
        return node

    def peek(self) -> str:
        blanks = _BLANKS.match(self.text, self.at)
        self.at = blanks.end() if blanks else self.at
        match = _TOKEN.match(self.text, self.at)
        return match[0] if match else ""

    def take(self, expected: str = "") -> str:
        token = self.peek()
        if not token or (expected and token != expected):
            raise self.build_error()
        self.at += len(token)
        return token

    def accept(self, token: str) -> bool:
        return self.peek() == token and bool(self.take())

    def build_error(self) -> JqSyntaxError:
        return JqSyntaxError(
            f"syntax error, unexpected {repr(self.peek()) if self.peek() else 'end of file'}"
        )

    def parse_until(self, end: str) -> Node:
        node = self.parse_pipe()
        self.take(end)
        return node

    def parse_pipe(self, level: int = 0) -> Node:
        """Parse filters joined by `|`. From level 1 on, a comma ends them."""
        if self.accept("def"):
            name, parameters = self.take(), list[str]()
            while self.accept(";" if parameters else "("):
                parameters.append(self.take())
            if parameters:
                self.take(")")
            self.take(":")
            return ("definition", name, tuple(parameters), self.parse_until(";"), self.parse_pipe())
        node = self.parse_binary(level)
        return ("pipe", node, self.parse_pipe(level)) if self.accept("|") else node

    def parse_binary(self, level: int) -> Node:
        if level == len(LEVELS):
            node = self.parse_postfix()
            if self.accept("as"):
                name = self.parse_variable()
                self.take("|")
                return ("binding", node, name, self.parse_pipe())
            return node
        kind, operators = LEVELS[level]
        node = self.parse_binary(level + 1)
        while self.peek() in operators:
            node = (kind, self.take(), node, self.parse_binary(level + 1))
        return node

    def parse_variable(self) -> str:
        if self.peek() in ("{", "["):
            raise NotSimulated("destructuring", "Bind one variable at a time.")
        if not re.match(r"\$\w", self.peek()):
            raise self.build_error()
        return self.take()

    def parse_postfix(self) -> Node:
        node = self.parse_primary()
        while True:
            token = self.peek()
            if re.match(r"\.[A-Za-z_]", token):
                node = ("index", node, ("literal", self.take()[1:]))
            elif token == "." and self.text[self.at + 1 : self.at + 2] in ('"', "["):
                self.take()
                node = ("index", node, self.parse_primary()) if self.peek() == '"' else node
            elif self.accept("?"):
                node = ("try", node, None)
            elif self.accept("["):
                node = self.parse_subscript(node)
            else:
                return node

    def parse_subscript(self, node: Node) -> Node:
        if self.accept("]"):
            return ("iterate", node)
        start = ("literal", None) if self.peek() == ":" else self.parse_pipe()
        if not self.accept(":"):
            self.take("]")
            return ("index", node, start)
        return (
            "slice",
            node,
            start,
            ("literal", None) if self.accept("]") else self.parse_until("]"),
        )

    def parse_primary(self) -> Node:
        token = self.peek()
        if re.match(r"\.[A-Za-z_]", token) or self.text.startswith('."', self.at):
            return IDENTITY
        if token in KEYWORDS or not re.match(r'[\w.("[{-]|[$@]\w', token, re.ASCII):
            raise self.build_error()
        self.take()
        if token in (".", ".."):
            return IDENTITY if token == "." else ("call", "recurse", ())
        if token == '"':
            return self.parse_string("@text")
        if token[0] == "@":
            return self.parse_string(token) if self.accept('"') else ("call", token, ())
        if token[0] in ".0123456789":
            return (
                "literal",
                int(token)
                if token.isdecimal() and len(token) < 19
                else normalize_number(float(token)),
            )
        if token == "-":
            return ("binary", "-", ("literal", 0), self.parse_postfix())
        if token == "(":
            return self.parse_until(")")
        if token == "[":
            return ("array", ("call", "empty", ()) if self.accept("]") else self.parse_until("]"))
        if token == "{":
            return self.parse_object()
        return self.parse_word(token)

    def parse_word(self, word: str) -> Node:
        if word in CONSTANTS:
            return ("literal", CONSTANTS[word])
        if word[0] == "$":
            return ("variable", word)
        if word == "if":
            condition, body = self.parse_until("then"), self.parse_pipe()
            if self.accept("elif"):
                return ("if", condition, body, self.parse_word("if"))
            otherwise = self.parse_pipe() if self.accept("else") else IDENTITY
            self.take("end")
            return ("if", condition, body, otherwise)
        if word == "try":
            return (
                "try",
                self.parse_postfix(),
                self.parse_postfix() if self.accept("catch") else None,
            )
        if word in ("reduce", "foreach"):
            source = self.parse_postfix()
            self.take("as")
            name, arguments = self.parse_variable(), self.parse_arguments()
            if len(arguments) not in (2, 3):
                raise self.build_error()
            return ("fold", word, source, name, *arguments)
        return ("call", word, self.parse_arguments())

    def parse_arguments(self) -> tuple[Node, ...]:
        arguments: list[Node] = []
        while self.accept(";" if arguments else "("):
            arguments.append(self.parse_pipe())
        if arguments:
            self.take(")")
        return tuple(arguments)

    def parse_object(self) -> Node:
        entries = []
        while not self.accept("}"):
            token = self.peek()
            is_name = re.fullmatch(r"\$?[A-Za-z_]\w*", token)
            if not is_name and token not in ('"', "("):
                raise self.build_error()
            key = ("literal", self.take().lstrip("$")) if is_name else self.parse_primary()
            short = ("variable", token) if token[0] == "$" else ("index", IDENTITY, key)
            entries.append((key, self.parse_pipe(1) if self.accept(":") else short))
            if self.peek() != "}":
                self.take(",")
        return ("object", tuple(entries))

    def parse_string(self, formatter: str) -> Node:
        """Parse the rest of a string. Each interpolation is piped through the formatter."""
        node: Node | None = None
        while True:
            match = re.match(
                r'([^"\\]*(?:\\[^(][^"\\]*)*)("|\\\()', self.text[self.at :], re.DOTALL
            )
            if match is None:
                raise JqSyntaxError("syntax error, unterminated string")
            try:
                literal = ("literal", json.loads(f'"{match[1]}"', strict=False))
            except ValueError:
                raise JqSyntaxError("syntax error, invalid escape in a string") from None
            self.at += match.end()
            node = literal if node is None else ("binary", "+", node, literal)
            if match[2] == '"':
                return node
            node = ("binary", "+", node, ("pipe", self.parse_until(")"), ("call", formatter, ())))
