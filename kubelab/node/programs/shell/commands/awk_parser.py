"""The parser for awk programs. It builds a tree of tuples, each of which starts with its kind."""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.command_line import NotSimulated
from kubelab.node.programs.shell.language.lexer import expand_escapes

Node = tuple[Any, ...]
_TOKEN = re.compile(
    r'"[^"\\\n]*(?:\\.[^"\\\n]*)*"|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|[A-Za-z_]\w*\(?'
    r"|\+\+|--|[-+*/%^<>=!]=|!~|&&|\|\||>>|\S|\n"
)
_BLANKS = re.compile(r"(?:[ \t\r]+|\\\n|#[^\n]*)*")
# A bracket that is closed must match in only one way, or a missing slash takes exponential time.
_REGEX = re.compile(r"/([^/\\\n[]*(?:(?:\\.|\[[^\]\n]*\]|\[(?![^\]\n]*\]))[^/\\\n[]*)*)/")
COMPARISONS = ("==", "!=", "<", ">", "<=", ">=")
ASSIGNMENTS = ("=", "+=", "-=", "*=", "/=", "%=", "^=")
KEYWORDS = ("if", "else", "while", "for", "do", "in", "print", "printf", "return", "exit", "delete")
GAWK_NAMES = ("BEGINFILE", "ENDFILE", "FIELDWIDTHS", "FPAT", "IGNORECASE", "PROCINFO", "RT")
# Tokens after which a slash starts a regular expression. Elsewhere it means division.
BEFORE_PATTERN = ("", "(", "~", "!~", "!", "&&", "||", "{", "}", ";", "\n", ",", "=", "print")
# The binary operators from the lowest precedence to the highest. None stands for concatenation.
LEVELS = (
    ("logical", ("||",)),
    ("logical", ("&&",)),
    ("membership", ("in",)),
    ("match", ("~", "!~")),
    ("comparison", COMPARISONS),
    ("concatenation", None),
    ("arithmetic", ("+", "-")),
    ("arithmetic", ("*", "/", "%")),
)


def tokenize(text: str) -> list[str]:
    """Split a program into tokens. A regular expression keeps both of its slashes."""
    tokens, at = [""], 0
    while (blanks := _BLANKS.match(text, at)) and blanks.end() < len(text):
        expects_operand = tokens[-1] in BEFORE_PATTERN or tokens[-1].endswith("(")
        regex = _REGEX.match(text, blanks.end()) if expects_operand else None
        match = regex or _TOKEN.match(text, blanks.end())
        if match is None:
            raise ValueError("syntax error: unexpected character")
        at, token = match.end(), match[0]
        if token[:-1] in KEYWORDS and token[-1] == "(":
            tokens += [token[:-1], "("]
        elif token != "\n" or tokens[-1] not in (",", "&&", "||", "{", "else", "do"):
            tokens.append(token)
    return tokens[1:]


class AwkParser:
    """A recursive descent parser. Its methods raise ValueError for a syntax error."""

    def __init__(self, text: str) -> None:
        self.tokens = tokenize(text)[::-1]
        self.rules: list[tuple[Node | None, Node | None, Node]] = []
        self.blocks: dict[str, list[Node]] = {"BEGIN": [], "END": []}
        self.functions: dict[str, tuple[tuple[str, ...], Node]] = {}
        # Inside the arguments of print, `>` redirects instead of comparing.
        self.is_printing = False
        while self.skip_separators():
            self.parse_item()

    def peek(self) -> str:
        return self.tokens[-1] if self.tokens else ""

    def take(self, expected: str = "") -> str:
        if not self.tokens or (expected and self.peek() != expected):
            raise self.build_error()
        return self.tokens.pop()

    def accept(self, token: str) -> bool:
        return self.peek() == token and bool(self.take())

    def build_error(self) -> ValueError:
        if self.tokens[-2:] == ["getline", "|"]:
            return NotSimulated("getline from a command")
        place = f"or near {self.peek()!r}" if self.tokens else "end of program"
        return ValueError(f"syntax error at {place}")

    def skip_separators(self) -> bool:
        while self.peek() in (";", "\n"):
            self.take()
        return bool(self.tokens)

    def parse_item(self) -> None:
        if self.peek() in self.blocks:
            self.blocks[self.take()].append(self.parse_block())
        elif self.accept("function"):
            name = self.take()
            self.accept("(")
            parameters = tuple(str(node[1]) for node in self.parse_list(")"))
            self.skip_separators()
            self.functions[name.rstrip("(")] = (parameters, self.parse_block())
        else:
            first = None if self.peek() == "{" else self.parse_expression()
            last = self.parse_expression() if self.accept(",") else None
            action = self.parse_block() if self.peek() == "{" else ("print", (), "", None)
            self.rules.append((first, last, action))

    def parse_block(self) -> Node:
        self.take("{")
        statements = []
        while self.skip_separators() and self.peek() != "}":
            statements.append(self.parse_statement())
        self.take("}")
        return ("block", tuple(statements))

    def parse_body(self) -> Node:
        while self.accept("\n"):
            pass
        return ("block", ()) if self.accept(";") else self.parse_statement()

    def parse_condition(self) -> Node:
        self.take("(")
        condition = self.parse_expression()
        self.take(")")
        return condition

    def parse_optional(self, *ends: str) -> Node | None:
        return None if self.peek() in ("", *ends) else self.parse_expression()

    def parse_statement(self) -> Node:
        word = self.peek()
        if word == "{":
            return self.parse_block()
        if word not in (*KEYWORDS, "next", "nextfile", "break", "continue"):
            return ("expression", self.parse_expression())
        self.take()
        if word == "if":
            condition, body = self.parse_condition(), self.parse_body()
            self.skip_separators()
            return ("if", condition, body, self.parse_body() if self.accept("else") else None)
        if word == "while":
            return ("loop", None, self.parse_condition(), None, self.parse_body(), False)
        if word == "do":
            body = self.parse_body()
            self.skip_separators()
            self.take("while")
            return ("loop", None, self.parse_condition(), None, body, True)
        if word == "for":
            return self.parse_for()
        if word in ("print", "printf"):
            return self.parse_print(word)
        if word == "delete":
            return ("delete", self.parse_primary())
        if word in ("else", "in"):
            raise self.build_error()
        return ("jump", word, self.parse_optional(";", "\n", "}"))

    def parse_for(self) -> Node:
        self.take("(")
        if self.tokens[-2:-1] == ["in"] and self.tokens[-4:-3] == [")"]:
            name, _, array, _ = (self.take() for _ in range(4))
            return ("each", name, array, self.parse_body())
        parts = []
        for end in ";;)":
            parts.append(self.parse_optional(end))
            self.take(end)
        return ("loop", *parts, self.parse_body(), False)

    def parse_print(self, word: str) -> Node:
        arguments, self.is_printing = [], True
        while self.peek() not in ("", ";", "\n", "}", ">", ">>", "|"):
            arguments.append(self.parse_expression())
            self.accept(",")
        self.is_printing = False
        if self.peek() == "|":
            raise NotSimulated("printing to a command")
        if len(arguments) == 1 and arguments[0][0] == "group":
            arguments = list(arguments[0][1])
        mode = self.take() if self.peek() in (">", ">>") else ""
        return (word, tuple(arguments), mode, self.parse_binary(5) if mode else None)

    def parse_list(self, end: str) -> tuple[Node, ...]:
        nodes, was_printing, self.is_printing = [], self.is_printing, False
        while not self.accept(end):
            nodes.append(self.parse_expression())
            if self.peek() != end:
                self.take(",")
        self.is_printing = was_printing
        return tuple(nodes)

    def parse_expression(self) -> Node:
        node = self.parse_binary(0)
        if self.accept("?"):
            if_true = self.parse_expression()
            self.take(":")
            return ("choice", node, if_true, self.parse_expression())
        if self.peek() in ASSIGNMENTS:
            return (
                "assignment",
                self.check_target(node),
                self.take()[:-1],
                self.parse_expression(),
            )
        return node

    def check_target(self, node: Node) -> Node:
        if node[0] not in ("name", "field", "element"):
            raise self.build_error()
        return node

    def parse_binary(self, level: int) -> Node:
        if level == len(LEVELS):
            return self.parse_unary()
        kind, operators = LEVELS[level]
        node = self.parse_binary(level + 1)
        while True:
            token = self.peek()
            if operators is None and re.match(r'[\w"$(.]', token) and token not in KEYWORDS:
                node = (kind, node, self.parse_binary(level + 1))
            elif token in (operators or ()) and not (token == ">" and self.is_printing):
                node = (kind, self.take(), node, self.parse_binary(level + 1))
            else:
                return node

    def parse_unary(self) -> Node:
        if self.accept("!"):
            return ("choice", self.parse_unary(), ("primary", 0.0), ("primary", 1.0))
        if self.peek() in ("-", "+"):
            return ("arithmetic", self.take(), ("primary", 0.0), self.parse_unary())
        if self.peek() in ("++", "--"):
            sign = self.take()[0]
            return ("assignment", self.check_target(self.parse_primary()), sign, ("primary", 1.0))
        node = self.parse_primary()
        if self.peek() in ("++", "--") and node[0] in ("name", "field", "element"):
            return ("increment", node, self.take()[0])
        return ("arithmetic", "^", node, self.parse_unary()) if self.accept("^") else node

    def parse_primary(self) -> Node:
        if not re.match(r'[\w$(]|\.\d|".*"$|/.*/$', self.peek()):
            raise self.build_error()
        token = self.take()
        if token == "$":
            return ("field", self.parse_primary())
        if token == "(":
            return ("group", self.parse_list(")"))
        if token[0] == '"':
            return ("primary", expand_escapes(token[1:-1].replace("\\/", "/")))
        if token[0] == "/":
            return ("regex", token[1:-1])
        if token[0] in ".0123456789":
            return ("primary", float(token))
        if token.endswith("(") or token == "length":
            has_arguments = token.endswith("(") or self.accept("(")
            return ("call", token.rstrip("("), self.parse_list(")") if has_arguments else ())
        if token == "getline":
            has_target = re.match(r"[A-Za-z_$]", self.peek()) and self.peek() not in KEYWORDS
            targets = (self.check_target(self.parse_primary()),) if has_target else ()
            if self.peek() == "<":
                raise NotSimulated("getline from a file")
            return ("call", token, targets)
        if token in GAWK_NAMES:
            raise NotSimulated(token)
        return ("element", token, self.parse_list("]")) if self.accept("[") else ("name", token)
