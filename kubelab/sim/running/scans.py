"""Keep a summary of a trace up to date, without reading all of it again after a rewind."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator
from inspect import isfunction
from itertools import islice
from typing import TypeVar

from kubelab.sim import fork
from kubelab.sim.trace import Event, Trace

# The maximum number of past events that a view scans. A longer history would take too long.
MAX_SCANNED_EVENTS = 200_000
MAX_COPIES = 5
# A copy is due after this many events or, as copies grow with the trace, after this part of it.
COPY_EVENTS, COPY_FRACTION = 1000, 32


class Index:
    """An index of event IDs by subject, updated incrementally as the trace grows.

    `about` returns the subject of an event, or an empty string if it has none. The cost of a lookup
    depends only on the events about that subject, not on unrelated ones such as node heartbeats.
    """

    def __init__(self, about: Callable[[Event], str]) -> None:
        self.about = about
        self.ids: dict[str, list[int]] = {}
        self.begins = 0
        self.seen = 0
        self.trace = Trace()
        self._events: dict[int, Event] = {}

    def update(self, trace: Trace) -> Index:
        """Index the events that were added since the last call, or since a rewind."""
        size, about = len(trace), self.about
        if self.begins != trace.begins:
            self.ids, self.seen, self.begins = {}, 0, trace.begins
        if trace is not self.trace:
            # A callable object has a state, so it must see every event again.
            is_reusable = isfunction(about) and self.seen <= MAX_SCANNED_EVENTS
            self.seen = min(self.seen, trace.count_shared(self.trace)) if is_reusable else 0
            self.ids = {key: ids for key in self.ids if (ids := self.list_until(key, self.seen))}
        if self._events and self.seen < max(self._events):
            self._events = {n: event for n, event in self._events.items() if n <= self.seen}
        for event in trace.iter_from(max(self.seen, size - MAX_SCANNED_EVENTS)):
            name = about(event)
            if name:
                self.ids.setdefault(name, []).append(event.id)
        self.seen, self.trace = size, trace
        return self

    def find_last(self, name: str, event: int) -> int:
        """Return the last event about a subject at or before `event`, or 0 if there is none."""
        ids = self.ids.get(name, ())
        at = bisect_right(ids, event)
        return ids[at - 1] if at else 0

    def iter_backward(self, name: str, event: int) -> Iterator[int]:
        """Iterate over the events about a subject up to `event`, newest first."""
        ids = self.ids.get(name, ())
        return (ids[at] for at in range(bisect_right(ids, event) - 1, -1, -1))

    def list_latest(self, name: str, event: int, count: int) -> list[Event]:
        """Return up to `count` events about a subject, newest first.

        They are kept for the next call, because reading an old event unpacks its whole chunk.
        """
        ids = islice(self.iter_backward(name, event), count)
        self._events = {n: self._events.get(n) or self.trace[n - 1] for n in ids}
        return list(self._events.values())

    def list_until(self, name: str, event: int) -> list[int]:
        """Return the events about a subject up to `event`, oldest first."""
        ids = self.ids.get(name, [])
        return ids[: bisect_right(ids, event)]


class Scan:
    """What the first `seen` events of `trace` say. `fork.copy` must be able to copy a subclass."""

    def __init__(self) -> None:
        self.trace = Trace()
        self.begins = self.seen = self.next_copy = 0

    def is_valid(self, trace: Trace) -> bool:
        """Check whether a trace has the events that were read. A rewind removes them."""
        return self.begins == trace.begins and self.seen <= trace.count_shared(self.trace)


S = TypeVar("S", bound=Scan)


def resume_scan(scans: list[S], trace: Trace, create: Callable[[], S]) -> S:
    """Return the latest scan that can continue on a trace, and list its earlier states."""
    while scans and not scans[-1].is_valid(trace):
        scans.pop()
    if not scans:
        scan = create()
        scan.trace, scan.begins, scan.seen = trace, trace.begins, trace.begins
    elif scans[-1].trace is trace and len(trace) < scans[-1].next_copy:
        return scans[-1]
    else:
        scan = fork.copy(scans[-1], fork.make_memo((scans[-1].trace, trace)))
    interval = max(COPY_EVENTS, len(trace) // COPY_FRACTION)
    # After a long read, a copy is due with the next event, so that Undo does not repeat that read.
    scan.next_copy = len(trace) + (1 if len(trace) - scan.seen > interval else interval)
    scans[:] = [*scans[-MAX_COPIES:], scan]
    return scan
