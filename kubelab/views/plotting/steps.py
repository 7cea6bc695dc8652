"""Lines that hold each value until the next one, and a table of several such lines.

A line stores only its own changes. A history can have as many lines as it has Jobs, so a value of
every line at every change would need memory that grows with the square of its length.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from typing import NamedTuple, overload


class Steps(NamedTuple):
    """A line's values, and the ascending times at which it takes them."""

    seconds: list[float]
    values: list[float]

    def record(self, seconds: float, value: float) -> None:
        """Set the value from a time onward, which must not be before the latest one."""
        if self.seconds and self.seconds[-1] == seconds:
            del self.seconds[-1], self.values[-1]
        if not self.values or self.values[-1] != value:
            self.seconds.append(seconds)
            self.values.append(value)

    def get_value(self, seconds: float) -> float:
        """Return the value at a time that is not before the first one."""
        return self.values[bisect_right(self.seconds, seconds) - 1]

    def list_changes(self) -> list[tuple[float, float]]:
        """Return the time and the value of the first point, and of each one that differs."""
        points = enumerate(zip(self.seconds, self.values, strict=True))
        return [point for at, point in points if not at or point[1] != self.values[at - 1]]

    def end_at(self, seconds: float) -> Steps:
        """Return a copy whose last point is at a time, so that it is drawn up to there."""
        count = bisect_right(self.seconds, seconds)
        times, values = self.seconds[:count], self.values[:count]
        if times and times[-1] < seconds:
            return Steps([*times, seconds], [*values, values[-1]])
        return Steps(times, values)


def merge_times(lines: Iterable[Steps]) -> list[float]:
    """Return the times of all the lines' points."""
    return sorted({seconds for line in lines for seconds in line.seconds})


def list_change_times(lines: Iterable[Steps]) -> list[float]:
    """Return the time at which the lines start, and each time at which one of them changes."""
    return sorted({seconds for line in lines for seconds, _ in line.list_changes()})


class ChangeRows(Sequence[Sequence[object]]):
    """A row for each change of some lines. Only the rows that a table shows are computed."""

    def __init__(self, lines: Sequence[Steps]) -> None:
        self._lines, self._times = lines, list_change_times(lines)

    def __len__(self) -> int:
        return len(self._times)

    @overload
    def __getitem__(self, index: int) -> Sequence[object]: ...
    @overload
    def __getitem__(self, index: slice) -> Sequence[Sequence[object]]: ...
    def __getitem__(self, index: int | slice) -> Sequence[object]:
        if isinstance(index, slice):
            return [self[at] for at in range(len(self))[index]]
        seconds = self._times[index]
        # A table's usual six digits would not tell the changes of a long history apart.
        time = f"{seconds:.6f}".rstrip("0").removesuffix(".")
        return [time, *(line.get_value(seconds) for line in self._lines)]
