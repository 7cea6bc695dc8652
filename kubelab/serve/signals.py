"""Signals for a process that must tidy up before it ends.

A handler runs between any two steps of a program, and inside another handler. One that raises may
come between making a file and the `try` that removes it; one that takes a lock may wait for itself.
So ours only note the signal, and the program looks when it is safe to end.
"""

from __future__ import annotations

import signal


def noted(*numbers: int) -> list[int]:
    """A list that fills with those of these signals that come from now on."""
    came: list[int] = []
    for number in numbers:
        signal.signal(number, lambda which, _: came.append(which))
    return came
