"""Scan YAML into parser events, matching the behavior of Kubernetes' YAML library.

PyYAML does most of the work, because it shares its design with Go's parser. This module overrides
the differences: Go allows tabs between tokens, ends plain scalars later in flow collections,
accepts different escapes and has different error messages. For speed, runs of text within a line
are consumed with regular expressions.

Upstream: scannerc.go and parserc.go in go.yaml.in/yaml/v2.
"""

from __future__ import annotations

import re
from typing import Any

from yaml.parser import Parser, ParserError
from yaml.reader import Reader
from yaml.scanner import Scanner, ScannerError
from yaml.tokens import ScalarToken

BREAKS = "\r\n\x85\u2028\u2029"
_END = rf"\0 \t{BREAKS}"
# These look for the word's end, because `re` needs memory for each repetition of a group.
_WORD = re.compile(rf".*?(?=:?[{_END}])")
_FLOW_WORD = re.compile(rf".*?(?=:?[{_END}]|[,?\[\]{{}}])")
_DOCUMENT_MARK = re.compile(rf"(?:---|\.\.\.)[{_END}]")
_BLANKS = re.compile(r"[ \t]*")
_SPACES = re.compile(" *")
_LINE = re.compile(rf"[^\0{BREAKS}]*")
_COMMENT = re.compile(rf"[ \t]*(?:#[^\0{BREAKS}]*)?")
_BLOCK_HEAD = re.compile(r"[|>](?:([+-])([0-9])?|([0-9])([+-])?)?")
_QUOTED = {
    "'": re.compile(rf"'([^'\0{BREAKS}]*)'(?!')"),
    '"': re.compile(rf'"([^"\\\0{BREAKS}]*)"'),
}
_SURROGATE = re.compile("[\ud800-\udfff]")
# Maps the start of each PyYAML error message to Go's equivalent.
_GO_MESSAGES = {
    "expected '<document start>'": "did not find expected <document start>",
    "expected the node content": "did not find expected node content",
    "expected ',' or ']'": "did not find expected ',' or ']'",
    "expected ',' or '}'": "did not find expected ',' or '}'",
    "mapping values are not allowed": "mapping values are not allowed in this context",
    "mapping keys are not allowed": "mapping keys are not allowed in this context",
    "sequence entries are": "block sequence entries are not allowed in this context",
    "expected alphabetic": "did not find expected alphabetic or numeric character",
    "expected escape sequence": "did not find expected hexdecimal number",
    "found unknown escape": "found unknown escape character",
    "found unexpected document": "found unexpected document indicator",
    "found incompatible": "found incompatible YAML document",
    "found undefined tag handle": "found undefined tag handle",
    "found duplicate": "found duplicate %YAML directive",
    "duplicate tag": "found duplicate %TAG directive",
    "expected URI": "did not find expected tag URI",
    "expected '>'": "did not find the expected '>'",
    "expected ' '": "did not find expected whitespace or line break",
}


def translate_error(error: ParserError | ScannerError) -> str:
    """Return Go's message for an error.

    As in Go, parser errors count lines from 0, and the line number is omitted for the first line.
    """
    problem, mark = str(error.problem), error.problem_mark
    if "<block end>" in problem:
        here = "key" if "mapping" in str(error.context) else "'-' indicator"
        problem = f"did not find expected {here}"
    elif problem.startswith("found character"):
        problem = "found character that cannot start any token"
    for begin, words in _GO_MESSAGES.items():
        if problem.startswith(begin):
            problem = words
    line = mark.line + isinstance(error, ScannerError) if mark is not None and mark.line else 0
    if not line and error.context_mark is not None:
        line = error.context_mark.line
    return f"line {line}: {problem}" if line else problem


class EventStream(Reader, Scanner, Parser):  # type: ignore[misc]  # PyYAML has no types
    """A YAML event stream. Call `get_event` to read the next event."""

    ESCAPE_REPLACEMENTS = {
        **{sign: text for sign, text in Scanner.ESCAPE_REPLACEMENTS.items() if sign != "/"},
        "'": "'",
    }

    allow_simple_key: bool

    def __init__(self, text: str) -> None:
        # Whether the next token is final. A key is recognized only when its colon is scanned.
        self._ready = False
        Reader.__init__(self, text)
        Scanner.__init__(self)
        Parser.__init__(self)

    def check_token(self, *choices: Any) -> bool:
        """Check whether the next token has one of the given types. This is a hot path."""
        if not self._ready:
            while self.need_more_tokens():
                self.fetch_more_tokens()
            self._ready = True
        return bool(self.tokens) and (not choices or type(self.tokens[0]) in choices)

    def peek_token(self) -> Any:
        """Return the next token without consuming it."""
        return self.tokens[0] if self.check_token() else None

    def get_token(self) -> Any:
        """Consume and return the next token."""
        token = self.peek_token()
        if token is not None:
            self._ready = False
            self.tokens_taken += 1
            del self.tokens[0]
        return token

    def _consume(self, pattern: re.Pattern[str]) -> str:
        """Consume the text that a pattern matches here. It must not contain a line break."""
        match = pattern.match(self.buffer, self.pointer)
        text = match[0] if match else ""
        self.pointer += len(text)
        self.index += len(text)
        self.column += len(text)
        return text

    def scan_to_next_token(self) -> None:
        """Skip whitespace and comments. Tabs are not allowed where a key could start."""
        while True:
            self._consume(_SPACES if self.allow_simple_key and not self.flow_level else _BLANKS)
            if self.buffer[self.pointer] == "#":
                self._consume(_LINE)
            if not self.scan_line_break():
                return
            if not self.flow_level:
                self.allow_simple_key = True

    def scan_directive(self) -> Any:
        """Scan a directive such as `%YAML 1.1`. Go does not support later versions."""
        start = self.get_mark()
        try:
            token = super().scan_directive()
        except ValueError:
            raise ScannerError(None, None, "found extremely long version number", start) from None
        if token.name not in ("YAML", "TAG"):
            raise ScannerError(None, None, "found unknown directive name", start)
        if token.name == "YAML" and token.value != (1, 1):
            raise ParserError(None, None, "found incompatible YAML document", start)
        return token

    def scan_plain(self) -> ScalarToken:
        """Scan an unquoted scalar, which can span several lines."""
        start = end = self.get_mark()
        indent = self.indent + 1
        word = _FLOW_WORD if self.flow_level else _WORD
        parts: list[str] = []
        gap, folded = "", False
        while self.buffer[self.pointer] != "#":
            if self.column == 0 and _DOCUMENT_MARK.match(self.buffer, self.pointer):
                break
            text = self._consume(word)
            if text:
                parts += (gap, text)
                end, folded = self.get_mark(), False
            if self.buffer[self.pointer] not in " \t" + BREAKS:
                break
            gap = self._consume(_BLANKS)
            if self.buffer[self.pointer] in BREAKS:
                gap, folded = self._fold_line_breaks(start, indent), True
            if not self.flow_level and self.column < indent:
                break
        if folded:
            self.allow_simple_key = True
        return ScalarToken("".join(parts), True, start, end)

    def _fold_line_breaks(self, start: Any, indent: int) -> str:
        """Fold line breaks in a plain scalar: one becomes a space, and a longer run loses its
        first.
        """
        first, more = self.scan_line_break(), ""
        while True:
            self._consume(_SPACES)
            if self.buffer[self.pointer] == "\t":
                if self.column < indent:
                    problem = "found a tab character that violates indentation"
                    raise ScannerError("", start, problem, self.get_mark())
                self._consume(_BLANKS)
            if self.buffer[self.pointer] not in BREAKS:
                return more or " " if first == "\n" else first + more
            more += self.scan_line_break()

    def scan_flow_scalar(self, style: str) -> ScalarToken:
        """Scan a quoted scalar."""
        start = self.get_mark()
        match = _QUOTED[style].match(self.buffer, self.pointer)
        if match:
            self._consume(_QUOTED[style])
            return ScalarToken(match[1], False, start, self.get_mark(), style)
        problem = "found invalid Unicode character escape code"
        try:
            token = super().scan_flow_scalar(style)
        except (ValueError, OverflowError):
            raise ScannerError("", start, problem, self.get_mark()) from None
        if _SURROGATE.search(token.value):
            raise ScannerError("", start, problem, self.get_mark())
        return token

    def scan_block_scalar(self, style: str) -> ScalarToken:
        """Scan a block scalar introduced by `|` or `>`."""
        start = self.get_mark()
        head: Any = _BLOCK_HEAD.match(self.buffer, self.pointer)
        self._consume(_BLOCK_HEAD)
        chomp, deeper = head[1] or head[4] or "", head[2] or head[3]
        if deeper == "0":
            problem = "found an indentation indicator equal to 0"
            raise ScannerError("", start, problem, self.get_mark())
        self._consume(_COMMENT)
        if self.buffer[self.pointer] not in "\0" + BREAKS:
            problem = "did not find expected comment or line break"
            raise ScannerError("", start, problem, self.get_mark())
        self.scan_line_break()
        indent = max(self.indent, 0) + int(deeper) if deeper else 0
        indent, empty = self._skip_empty_lines(indent, start)
        parts: list[str] = []
        last, was_deeper = "", False
        while self.column == indent and self.buffer[self.pointer] != "\0":
            is_deeper = self.buffer[self.pointer] in " \t"
            if style == ">" and last == "\n" and not was_deeper and not is_deeper:
                last = "" if empty else " "
            text = self._consume(_LINE)
            parts += (last, empty, text)
            was_deeper, last = is_deeper, self.scan_line_break()
            indent, empty = self._skip_empty_lines(indent, start)
        if chomp != "-":
            parts.append(last)
        if chomp == "+":
            parts.append(empty)
        return ScalarToken("".join(parts), False, start, self.get_mark(), style)

    def _skip_empty_lines(self, indent: int, start: Any) -> tuple[int, str]:
        """Skip indentation and empty lines. If `indent` is 0, detect it from the first line."""
        ends, deepest = "", 0
        while True:
            spaces = _SPACES.match(self.buffer, self.pointer)
            width = len(spaces[0])  # type: ignore[index]  # it always matches
            if indent:
                width = max(0, min(width, indent - self.column))
            self.pointer += width
            self.index += width
            self.column += width
            deepest = max(deepest, self.column)
            tab = self.buffer[self.pointer] == "\t"
            if tab and (not indent or self.column < indent):
                problem = "found a tab character where an indentation space is expected"
                raise ScannerError("", start, problem, self.get_mark())
            end = self.scan_line_break()
            if not end:
                return indent or max(deepest, self.indent + 1, 1), ends
            ends += end
