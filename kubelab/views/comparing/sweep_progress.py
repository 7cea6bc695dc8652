"""Tell the user how far a long sweep has come, and how long it will still take."""

from __future__ import annotations

from time import monotonic

from kubelab.sim.host.progress import ProgressLine
from kubelab.sim.interface import notices

QUIET_SECONDS = 2
# Jupyter drops the output of a cell that sends too many messages.
UPDATE_SECONDS = 0.2


class SweepProgress:
    """A line that appears once a sweep has taken two seconds of real time."""

    def __init__(self, total: int) -> None:
        self._line, self._total = ProgressLine(is_occasional=True), total
        # The grader's output, or the line of an outer sweep, must stay as it is.
        self._is_silent = notices.is_called_back()
        self._started = monotonic()
        self._next_update = self._started + QUIET_SECONDS
        self._finished, self._seconds_per_run = 0, 0.0
        self._is_shown = False

    def update(self, finished: int) -> None:
        """Show that some runs have finished, and that the next one is under way."""
        now = monotonic()
        elapsed = now - self._started
        if finished > self._finished:
            self._finished, self._seconds_per_run = finished, elapsed / finished
        if self._is_silent or now < self._next_update:
            return
        self._next_update, self._is_shown = now + UPDATE_SECONDS, True
        text = f"Sweep: run {finished + 1} of {self._total}"
        # Until a run has finished, there is nothing to estimate from.
        if finished:
            left = self._seconds_per_run * self._total - elapsed
            text += f", about {_format_duration(left)} left"
        self._line.update(text)

    def clear(self) -> None:
        """Remove the line."""
        if self._is_shown:
            self._is_shown = False
            self._line.clear()


def _format_duration(seconds: float) -> str:
    return f"{max(seconds, 1):.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"
