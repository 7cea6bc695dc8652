"""Tell the user how far a long sweep has come, and how long it will still take."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from time import monotonic

from kubelab.sim.host.progress import ProgressLine, watch_progress
from kubelab.sim.interface import notices

QUIET_SECONDS = 2
# Jupyter drops the output of a cell that sends too many messages.
UPDATE_SECONDS = 0.2


class SweepProgress:
    """A line that appears once a sweep has taken two seconds of real time."""

    def __init__(self, total: int) -> None:
        self._line, self._total = ProgressLine(is_occasional=True), total
        # Stored lessons and the grader's output must not depend on the speed of the machine, and
        # the line of an outer sweep must stay.
        self._is_silent = bool(os.environ.get("KUBELAB_STILL")) or notices.is_called_back()
        self._started = monotonic()
        self._next_update = self._started + QUIET_SECONDS
        self._finished, self._seconds_per_run = 0, 0.0
        self._is_shown = False

    @contextmanager
    def track_run(self) -> Iterator[None]:
        """Keep the line current during a run, which can itself take minutes."""
        self._update()
        with nullcontext() if self._is_silent else watch_progress(self._update):
            yield
        self._finished += 1
        self._seconds_per_run = (monotonic() - self._started) / self._finished

    def _update(self) -> None:
        now = monotonic()
        if self._is_silent or now < self._next_update:
            return
        self._next_update, self._is_shown = now + UPDATE_SECONDS, True
        text = f"Sweep: run {self._finished + 1} of {self._total}"
        # Until a run has finished, there is nothing to estimate from.
        if self._finished:
            left = self._seconds_per_run * self._total - (now - self._started)
            # A run that takes longer than the average does not shorten those after it.
            later = self._seconds_per_run * (self._total - self._finished - 1)
            text += f", about {_format_duration(max(left, later))} left"
        self._line.update(text)

    def clear(self) -> None:
        """Remove the line."""
        if self._is_shown:
            self._is_shown = False
            self._line.clear()


def _format_duration(seconds: float) -> str:
    return f"{max(seconds, 1):.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"
