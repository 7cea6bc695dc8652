"""Signal handling for a process that must clean up before it exits.

A handler can run between any two steps of a program, even inside another handler. If it raises, it
can skip cleanup code, and if it takes a lock, it can deadlock. These handlers therefore only record
the signal, and the program checks for it when it is safe to exit.
"""

from __future__ import annotations

import signal


def collect_signals(*numbers: int) -> list[int]:
    """Install handlers for the signals, and return the list to which they are appended."""
    received: list[int] = []
    for number in numbers:
        signal.signal(number, lambda which, _: received.append(which))
    return received
