"""Unexpected exceptions in the programs that kubelab simulates.

Such an exception is a bug in kubelab. It ends the program's process, and the simulation goes on.
The world keeps a record, and `watch` also collects the errors of the forks that a block runs.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import NamedTuple

from kubelab.sim.interface.notices import Notices
from kubelab.sim.times import SECOND

# With this variable, an internal error stops the simulation, and shows its traceback.
STRICT_VARIABLE = "KUBELAB_STRICT"
# The verb of an event whose handler has raised an exception, and so has not finished its record.
CRASHED = "crashed"
CAUSE = "kubelab failed to simulate {subject}, which is a fault of kubelab and not of the manifest"
# A container that keeps failing is restarted at least twice in this time.
RECENT_NS = 600 * SECOND
MAX_ERROR_LENGTH = 200

_watchers: ContextVar[tuple[list[InternalError], ...]] = ContextVar("watchers", default=())
# An error is about kubelab rather than one cluster, so all clusters and forks share its notice.
_notices = Notices()


class InternalError(NamedTuple):
    """An exception in `program`, with its type and message, in the pod `namespace/name` if any."""

    program: str
    pod: str
    exception: str
    ns: int

    @property
    def cause(self) -> str:
        """A clause that says whose fault it is."""
        return CAUSE.format(subject=self.program)

    @property
    def located_cause(self) -> str:
        """That clause with the pod, for a text that may be about another object."""
        return CAUSE.format(subject=self.program + (f" in pod {self.pod}" if self.pod else ""))

    @property
    def log_line(self) -> str:
        return f"{self.cause} ({self.exception})"


class ProgramCrashed(BaseException):
    """Raised for an internal error in strict mode. No `except Exception` can hide it."""


@contextmanager
def watch() -> Iterator[list[InternalError]]:
    """Collect the errors that are announced during a block, in any cluster or fork."""
    errors: list[InternalError] = []
    token = _watchers.set((*_watchers.get(), errors))
    try:
        yield errors
    finally:
        _watchers.reset(token)


def announce(errors: Iterable[InternalError]) -> None:
    """Pass errors to the blocks that watch for them."""
    for error in errors:
        for watcher in _watchers.get():
            watcher.append(error)


def describe_exception(exception: Exception) -> str:
    """Return the text of an exception that is to stay in the simulation, or raise it."""
    if isinstance(exception, MemoryError):
        # The whole interpreter has run out, for example at the grader's limit.
        raise exception
    text = " ".join(f"{type(exception).__name__}: {exception}".split())
    if os.environ.get(STRICT_VARIABLE):
        raise ProgramCrashed(text) from exception
    return text


def add_error(errors: tuple[InternalError, ...], error: InternalError) -> tuple[InternalError, ...]:
    """Report a new error, and return a world's errors with it in place of its program's last."""
    announce([error])
    _notices.show(error.log_line, f"Note: {error.located_cause} ({error.exception}).")
    return (*(one for one in errors if one[:2] != error[:2]), error)


def list_recent(errors: Iterable[InternalError], now_ns: int) -> list[InternalError]:
    """Return the errors whose effects may still be seen."""
    return [one for one in errors if one.ns >= now_ns - RECENT_NS]
