"""Limits inside the process that grades one hand-in."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import NoReturn

MAX_WRITTEN_FILE_BYTES = 100_000_000


class TimeLimitExceeded(BaseException):
    """Raised in code that runs for too long. An `except Exception` clause does not catch it."""


def limit_resources(memory_bytes: int) -> None:
    """Limit the memory of this process, and the size of the files that it writes."""
    # Windows lacks this module, and `kubelab lesson test` imports this file there.
    import resource

    limits = {
        resource.RLIMIT_AS: memory_bytes,
        resource.RLIMIT_FSIZE: MAX_WRITTEN_FILE_BYTES,
        resource.RLIMIT_CORE: 0,
    }
    for kind, limit in limits.items():
        # The process may already have a lower limit, and macOS rejects limits on memory.
        with suppress(ValueError, OSError):
            resource.setrlimit(kind, (limit, limit))


@contextmanager
def limit_time(seconds: float) -> Iterator[None]:
    """Raise `TimeLimitExceeded` in the block if it takes too long.

    When blocks are nested, the outer one's clock stops while the inner one runs. Windows has no
    alarms, and therefore no limit.
    """
    if not hasattr(signal, "SIGALRM"):
        yield
        return

    def on_alarm(*_: object) -> NoReturn:
        raise TimeLimitExceeded(f"it was still running after {seconds:g} seconds")

    previous_handler = signal.signal(signal.SIGALRM, on_alarm)
    # The alarm repeats in case the code swallows the exception.
    previous_timer = signal.setitimer(signal.ITIMER_REAL, seconds, 1)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, *previous_timer)
        signal.signal(signal.SIGALRM, previous_handler)
