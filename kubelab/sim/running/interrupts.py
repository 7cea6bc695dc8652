"""Defers interrupts until the current event has been handled.

The Stop button, Ctrl-C and time limits are delivered as signals, whose handlers raise an exception
wherever the program happens to be. In the middle of an event, that would leave a component half
updated. A signal therefore waits until the event is complete. So that an endless handler can still
be stopped, the third signal interrupts immediately.

Only the main thread receives signals. A server runs commands in other threads, which it interrupts
with `cancel_when`.
"""

from __future__ import annotations

import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from types import FrameType

SIGNALS = [
    getattr(signal, name) for name in ("SIGINT", "SIGALRM", "SIGVTALRM") if hasattr(signal, name)
]
# This many signals during a single event interrupt it.
MAX_DEFERRED_SIGNALS = 3

_get_cancel_reason: ContextVar[Callable[[], str] | None] = ContextVar("cancel", default=None)


class Canceled(KeyboardInterrupt):
    """Interrupts a command between two events, as Ctrl-C does."""


@contextmanager
def cancel_when(get_reason: Callable[[], str]) -> Iterator[None]:
    """Raise Canceled in the block once a function returns a reason. Long waits call it often."""
    token = _get_cancel_reason.set(get_reason)
    try:
        yield
    finally:
        _get_cancel_reason.reset(token)


def raise_if_canceled() -> None:
    """Raise Canceled if there is a reason, but only once, so that the command can clean up."""
    get_reason = _get_cancel_reason.get()
    if get_reason is not None and (reason := get_reason()):
        _get_cancel_reason.set(None)
        raise Canceled(f"The command was canceled, because {reason}.")


class SignalShield:
    """A context manager that defers signals until its block has finished.

    Installing signal handlers takes about as long as handling an event. Use `install` to install
    them once for a whole run.
    """

    def __init__(self) -> None:
        self.handlers: dict[int, Callable[[int, FrameType | None], object]] = {}
        self.is_ready = self.is_alone = False
        self.depth = 0
        self.waiting: list[tuple[int, FrameType | None]] = []

    @contextmanager
    def install(self) -> Iterator[None]:
        """Install the handlers. Signals are still deferred only inside `with shield:`."""
        if self.is_ready:
            yield
            return
        try:
            self._install_handlers()
            yield
        finally:
            self.depth += 1
            self.is_alone = True
            self.__exit__()

    def __enter__(self) -> None:
        if not self.is_ready:
            self._install_handlers()
            self.is_alone = True
        self.depth += 1

    def __exit__(self, *error: object) -> None:
        if self.depth == 1 and self.is_alone:
            self._restore_handlers()
        self.depth -= 1
        if self.waiting and not self.depth:
            self._deliver_signals()

    def _install_handlers(self) -> None:
        for number in SIGNALS:
            handler = signal.getsignal(number)
            while isinstance(owner := getattr(handler, "__self__", None), SignalShield):
                if owner.is_ready:
                    break
                # A signal interrupted that shield while it was restoring the handlers.
                handler = owner.handlers[number]
            if callable(handler):
                self.handlers[number] = handler
                try:
                    signal.signal(number, self._on_signal)
                except ValueError:  # Not the main thread.
                    break
        self.is_ready = True

    def _restore_handlers(self) -> None:
        self.is_ready = self.is_alone = False
        for number, handler in self.handlers.items():
            if signal.getsignal(number) == self._on_signal:
                signal.signal(number, handler)

    def _on_signal(self, number: int, frame: FrameType | None) -> None:
        self.waiting.append((number, frame))
        if not self.depth or len(self.waiting) >= MAX_DEFERRED_SIGNALS:
            self._deliver_signals()

    def _deliver_signals(self) -> None:
        waiting, self.waiting = dict(self.waiting), []
        for number, frame in waiting.items():
            self.handlers[number](number, frame)
