"""Limits what one call of a student's code prints, while it is being written."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, TextIO

# How much of one call's output is kept. It is enough for a whole object, even from `pprint`.
MAX_PRINTED_LINES, MAX_PRINTED_CHARACTERS = 1000, 50_000
# Formatting a large object costs as much as many lines of code, so a call ends after this much.
MAX_DROPPED_CHARACTERS = 20_000_000
CUT_NOTE = (
    f"… (the output is cut here, because the log keeps {MAX_PRINTED_LINES:,} lines or "
    f"{MAX_PRINTED_CHARACTERS:,} characters of each call)"
)


class LimitedOutput:
    """Passes text on to a stream up to the limits, and drops the rest.

    Attributes:
        is_limited: False once the call is over, because a log handler may have kept this object.
    """

    def __init__(self, stream: TextIO, on_flood: Callable[[], None]) -> None:
        self.stream, self.on_flood, self.is_limited = stream, on_flood, True
        self.lines_left, self.characters_left = MAX_PRINTED_LINES, MAX_PRINTED_CHARACTERS
        self.dropped, self.is_mid_line = 0, False

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "stream"), name)

    def write(self, text: str) -> int:
        if not (self.is_limited and isinstance(text, str)):
            return self.stream.write(text)
        kept = "" if self.dropped else self._write_start(text)
        self.dropped += len(text) - len(kept)
        if self.dropped > MAX_DROPPED_CHARACTERS:
            self.on_flood()
        return len(text)

    def writelines(self, lines: Iterable[str]) -> None:
        for line in lines:
            self.write(line)

    def _write_start(self, text: str) -> str:
        """Write and return as much of a text as fits, followed by a note if that is not all."""
        lines = text[: self.characters_left].splitlines(keepends=True)
        kept = "".join(lines[: self.lines_left])
        self.stream.write(kept)
        self.lines_left -= kept.count("\n")
        self.characters_left -= len(kept)
        self.is_mid_line = not kept.endswith("\n") if kept else self.is_mid_line
        if len(kept) < len(text):
            self.stream.write("\n" * self.is_mid_line + f"{CUT_NOTE}\n")
        return kept
