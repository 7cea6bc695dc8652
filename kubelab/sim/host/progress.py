"""The progress line of a running test or sweep, in a notebook or a terminal."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

_on_progress: ContextVar[Callable[[], None] | None] = ContextVar("on_progress", default=None)


@contextmanager
def watch_progress(on_progress: Callable[[], None]) -> Iterator[None]:
    """Call a function now and then while any simulation advances in the block."""
    token = _on_progress.set(on_progress)
    try:
        yield
    finally:
        _on_progress.reset(token)


def report_progress() -> None:
    """Call the function that was passed to `watch_progress`, if there is one."""
    if on_progress := _on_progress.get():
        on_progress()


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
        # The work itself may redirect standard error, and must not capture the line.
        self._stream = sys.stderr
        self._on_terminal = not self._in_notebook and bool(sys.stderr and sys.stderr.isatty())
        self._handle: Any = None

    def update(self, text: str) -> None:
        """Replace the text."""
        if self._on_terminal:
            self._stream.write(f"\r\x1b[K{text}")
            self._stream.flush()
        elif self._in_notebook:
            if self._handle is None:
                display = sys.modules["IPython"].display.display
                self._handle = display(self._blank, raw=True, display_id=True)
            self._handle.update({"text/plain": text} if text else self._blank, raw=True)

    def clear(self) -> None:
        """Remove the line."""
        if self._on_terminal or self._handle is not None:
            self.update("")
