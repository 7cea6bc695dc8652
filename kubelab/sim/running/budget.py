"""End a run early, so that a person who is waiting for it gets an answer.

A run only ends between two moments, when every event that is due has been handled. The world is
then exactly as a run with that deadline would have left it, so the time is all that a replay needs.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass


class BudgetSpent(Exception):
    """A run has ended early. See `History.enforce`."""


@dataclass
class Budget:
    """The work that a run may do.

    Attributes:
        starts_ns: The time at which the run begins.
        is_spent: Checks whether the run should end. It is called about once for each snapshot.
        ends_ns: The time at which the run has ended, or at which its replay has to end.
    """

    starts_ns: int
    is_spent: Callable[[], bool] = bool
    ends_ns: int | None = None
