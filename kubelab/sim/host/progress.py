"""The progress line of a running test or sweep, in a notebook or a terminal."""

from __future__ import annotations

import sys
from typing import Any


class ProgressLine:
    """A line of text that is updated in place, and removed when the work ends.

    It appears only where a person is watching: in a notebook, or on a terminal's standard error.

    Args:
        is_occasional: Whether the line appears only if the work is slow. A notebook then gets an
            output without data instead of an empty text, so that nbval finds nothing to compare.
    """

    def __init__(self, *, is_occasional: bool = False) -> None:
        self._blank = {} if is_occasional else {"text/plain": ""}
        ipython = sys.modules.get("IPython")
        shell = ipython.get_ipython() if ipython else None
        self._in_notebook = hasattr(shell, "kernel")
        self._on_terminal = not self._in_notebook and bool(sys.stderr and sys.stderr.isatty())
        self._handle: Any = None

    def update(self, text: str) -> None:
        """Replace the text."""
        if self._on_terminal:
            sys.stderr.write(f"\r\x1b[K{text}")
            sys.stderr.flush()
        elif self._in_notebook:
            if self._handle is None:
                display = sys.modules["IPython"].display.display
                self._handle = display(self._blank, raw=True, display_id=True)
            self._handle.update({"text/plain": text} if text else self._blank, raw=True)

    def clear(self) -> None:
        """Remove the line."""
        if self._on_terminal or self._handle is not None:
            self.update("")
