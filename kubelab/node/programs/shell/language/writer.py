"""The base of the compiler, which reads tokens and emits instructions."""

from __future__ import annotations

import re
from bisect import bisect_left
from typing import Any

from kubelab.node.programs.shell.language.instructions import Code, Instruction, relocate
from kubelab.node.programs.shell.language.lexer import (
    IncompleteScript,
    Lexer,
    ShellSyntaxError,
    Token,
)


class InstructionWriter:
    """A token reader and instruction emitter."""

    def __init__(self, text: str, code: list[Instruction] | None = None, prefix: str = "") -> None:
        self.text = text
        self.tokens = Lexer(text).tokenize()
        self.line_ends = [match.start() for match in re.finditer("\n", text)]
        # The prefix of slot names, which keeps a nested script's slots separate.
        self.prefix = prefix
        self.at = 0
        self.code: list[Instruction] = [] if code is None else code
        # The names of the enclosing loops, innermost last.
        self.loops: list[str] = []
        # The nesting depth of conditions, in which a failure does not trigger `set -e`.
        self.condition_depth = 0

    # Tokens.

    @property
    def line(self) -> int:
        """The number of the line on which the last consumed token starts."""
        return bisect_left(self.line_ends, self.tokens[self.at - 1].start) + 1

    def peek(self) -> str:
        """Return the text of the next token, or an empty string at the end."""
        return self.tokens[self.at].text if self.at < len(self.tokens) else ""

    def take(self, expected: str = "") -> Token:
        """Consume the next token, which must equal `expected` if that is given."""
        if self.at >= len(self.tokens):
            raise IncompleteScript(f'syntax error: unexpected end of file (expecting "{expected}")')
        token = self.tokens[self.at]
        if expected and token.text != expected:
            unexpected = "newline" if token.text == "\n" else f'"{token.text}"'
            raise ShellSyntaxError(
                f'syntax error: unexpected {unexpected} (expecting "{expected}")'
            )
        self.at += 1
        return token

    def is_followed_by(self, *texts: str) -> bool:
        """Check whether these tokens come after the next one."""
        upcoming = self.tokens[self.at + 1 : self.at + 1 + len(texts)]
        return [token.text for token in upcoming] == list(texts)

    def skip_separators(self) -> None:
        """Skip newlines and statement separators."""
        while self.peek() in ("\n", ";", "&") and self.at < len(self.tokens):
            self.at += 1

    # Instructions.

    def emit(self, *instruction: Any) -> int:
        """Append an instruction, and return its index."""
        self.code.append(instruction)
        return len(self.code) - 1

    def patch_jump(self, place: int) -> None:
        """Point the jump at index `place` to the next instruction to be emitted."""
        name, _, *rest = self.code[place]
        self.code[place] = (name, len(self.code), *rest)

    def create_slot(self) -> str:
        """Return a name under which the running script can store an intermediate value."""
        return f"{self.prefix}{self.at}.{len(self.code)}"

    def insert(self, start: int, instruction: Instruction) -> None:
        """Insert an instruction before the complete command that begins at `start`."""
        self.code[start:] = [instruction, *relocate(tuple(self.code[start:]), 1)]

    def split_off(self, start: int) -> Code:
        """Remove and return the instructions from `start` onward, so that a subshell can run
        them.
        """
        # In a subshell, `break` and `continue` cannot reach the enclosing loops.
        code = tuple(
            ("end",) if step[0] == "break" and step[1] in self.loops else step
            for step in self.code[start:]
        )
        del self.code[start:]
        return relocate(code, -start)

    def mark_as_tested(self, start: int) -> None:
        """Exempt the commands from `start` onward from `set -e`, because their status is tested."""
        for place in range(start, len(self.code)):
            step = self.code[place]
            if step[0] == "errexit":
                self.code[place] = ("nothing",)
            elif step[0] in ("run", "stream"):
                self.code[place] = (*step[:4], True)
