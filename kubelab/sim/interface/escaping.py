"""Make text from a cluster or a file safe to print, so that a terminal interprets none of it."""

from __future__ import annotations

import re

# Control characters other than tab and newline, bidirectional overrides, and lone surrogates.
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\ud800-\udfff]")


def escape_controls(text: str) -> str:
    """Replace characters that a terminal would interpret with visible escapes such as `\\x1b`."""
    return _CONTROL.sub(lambda match: repr(match[0])[1:-1], text)


def escape_line(text: str) -> str:
    """Escape line breaks, tabs and invisible characters as well, so that text stays in its line."""
    return "".join(char if char.isprintable() else repr(char)[1:-1] for char in text)
