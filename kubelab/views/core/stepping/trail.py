"""The steps that a view has just taken, which Back and Step retrace.

A story changes while it grows: a crowded one drops details, and a chapter of repeats gains rounds.
Working out the previous step again could therefore give a picture that the user has never seen.
"""

from __future__ import annotations

from collections import deque
from itertools import pairwise

from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stepping.results import Arrival

MAX_STEPS = 200


class Trail:
    """An unbroken sequence of steps."""

    def __init__(self) -> None:
        self._steps: deque[Arrival] = deque(maxlen=MAX_STEPS)

    def __len__(self) -> int:
        return len(self._steps)

    def restart(self, origin: Arrival) -> None:
        self._steps.clear()
        self._steps.append(origin)

    def add(self, origin: Arrival, arrival: Arrival) -> None:
        if not self._steps or self._steps[-1].cursor != origin.cursor:
            self.restart(origin)
        if arrival.cursor == origin.cursor:
            self._steps.pop()
        self._steps.append(arrival)

    def find_next(self, cursor: Cursor) -> Arrival | None:
        return next((to for origin, to in pairwise(self._steps) if origin.cursor == cursor), None)

    def find_previous(self, cursor: Cursor) -> Arrival | None:
        return next((origin for origin, to in pairwise(self._steps) if to.cursor == cursor), None)
