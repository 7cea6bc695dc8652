"""A view's position in the history of a cluster, and the events at which it stops.

A cursor names the moment that is drawn (just after `event`), the event that the sentence describes
(`focus`), and how much of that event is shown (`part`). Moving a cursor never changes the cluster.
A view's stops are found incrementally as the trace grows, and again after a rewind.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right, insort
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.explain.chapters.chapter import ENDING, STEP, Chapter
from kubelab.explain.cut import Cut
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import MAX_SCANNED_EVENTS
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.kernel import Event
from kubelab.sim.running.scans import Scan, resume_scan
from kubelab.sim.trace import Trace

if TYPE_CHECKING:
    from kubelab.views.core.stepping.stages import Stages

# The garbage collector is paused while scanning more than this many events.
GC_PAUSE_THRESHOLD = 10_000


class Cursor(NamedTuple):
    """The moment just after `event`, described by the event `focus` and shown up to `part`.

    A `focus` of 0 means that nothing has happened yet. `since` and `told` are the previous step's
    `event` and `focus`. Anything that changed after them is the result of this step. `shows` is
    STEP, CHAPTER or STATE. `ns` is the time on the clock, if it is later than that of `event`.

    A cursor in a story also has the `chapter` that it tells, the `cut` at which that is drawn, and
    the `pod` that the story follows.
    """

    event: int
    focus: int
    part: int = 0
    since: int = 0
    told: int = 0
    shows: int = STEP
    ns: int = 0
    chapter: Chapter | None = None
    cut: Cut | None = None
    pod: str = ""
    # The step stands for all stages of its subject, so no earlier one has given the reason.
    is_brief: bool = False

    @property
    def order(self) -> tuple[int, int, int]:
        """A key that sorts cursors and chapters in the order of the story."""
        return self.event, self.part, self.shows

    @property
    def is_ending(self) -> bool:
        return self.chapter is not None and self.chapter.kind == ENDING

    @property
    def first_event(self) -> int:
        """The earliest moment that the picture may read."""
        told = self.chapter.events if self.chapter else ()
        steps = [event - 1 for event in (self.told, self.focus, *told) if event]
        return min([self.since or self.event, *steps])

    def get_cut(self) -> Cut:
        """Return the events that the picture includes."""
        return self.cut or Cut(self.event)

    def read_store(self, cluster: ClusterLike) -> SnapshotLike:
        """Return the stored objects that the picture shows."""
        return self.get_cut().read_store(cluster)

    def read_problems(self, cluster: ClusterLike) -> Problems:
        """Return what is wrong with the objects that the picture shows."""
        return Problems(cluster, self.event, self.read_store(cluster))


def get_time_ns(trace: Trace, cursor: Cursor) -> int:
    """Return the simulated time that a cursor shows."""
    return cursor.ns or (trace[cursor.event - 1].ns if cursor.event else 0)


class _FilterScan(Scan):
    def __init__(self, matters: Callable[[Event], bool]) -> None:
        super().__init__()
        self.matters = matters


class Stops:
    """The IDs of the events at which a view stops, for one level of detail.

    `make` returns the predicate that selects those events. The predicate sees every event in order,
    so it can keep state (see `stepping/stop_filter.py`). After a rewind, an earlier copy continues.
    """

    def __init__(self, make: Callable[[], Callable[[Event], bool]]) -> None:
        self.make = make
        self._scans: list[_FilterScan] = []
        self.ids: list[int] = []
        # The component that handled each stop.
        self.actors: list[str] = []
        # The number of events at the start of the trace that were too old to scan.
        self.begins = 0
        # The user's positions when the cluster was advanced. The Back button also stops at these.
        self.marks: list[int] = []
        # The effects of each stop, cached here by `stepping/landing.py`.
        self.landings: dict[int, Any] = {}
        self.stages: dict[int, Stages] = {}
        self.seen = 0
        self.trace = Trace()

    def update(self, trace: Any) -> None:
        """Scan the events that were added since the last call."""
        size = len(trace)
        if trace is not self.trace:
            self.trace, self.marks = trace, []
            self._go_back(self._resume_scan().seen)
        if size == self.seen and not trace.begins:
            return
        scan = self._resume_scan()
        if scan.seen < self.seen:
            self._go_back(scan.seen)
        if size - self.seen > MAX_SCANNED_EVENTS:
            self.seen = self.begins = size - MAX_SCANNED_EVENTS
        if self.ids and self.ids[0] <= trace.begins:
            count = bisect_right(self.ids, trace.begins)
            del self.ids[:count], self.actors[:count]
            self.landings.clear()
            self.stages.clear()
        del self.marks[: bisect_left(self.marks, trace.begins)]
        matters = scan.matters
        with pause_gc() if size - self.seen > GC_PAUSE_THRESHOLD else nullcontext():
            for event in trace.iter_from(self.seen):
                if matters(event):
                    self.ids.append(event.id)
                    self.actors.append(event.target)
        self.seen = scan.seen = size

    def _resume_scan(self) -> _FilterScan:
        return resume_scan(self._scans, self.trace, lambda: _FilterScan(self.make()))

    def _go_back(self, event: int) -> None:
        """Drop the stops after an event, so that they are found again."""
        self.landings.clear()
        self.stages.clear()
        self.begins = self.begins if self.begins < event else 0
        self.seen, count = event, self.count_stops_until(event)
        self.ids, self.actors = self.ids[:count], self.actors[:count]

    def __contains__(self, event: int) -> bool:
        return bool(event) and self.find_last_stop(event) == event

    def iter_forward(self, after: int) -> Iterator[int]:
        """Iterate over the stops after an event."""
        return (self.ids[at] for at in range(bisect_right(self.ids, after), len(self.ids)))

    def iter_backward(self, until: int) -> Iterator[int]:
        """Iterate over the stops at or before an event, newest first."""
        return (self.ids[at] for at in reversed(range(bisect_right(self.ids, until))))

    def mark(self, event: int) -> None:
        """Remember a position that is not a regular stop."""
        if event not in self.marks:
            insort(self.marks, event)

    def next(self, after: int) -> int | None:
        """Return the first stop after an event. Marks are skipped, because they show nothing
        new.
        """
        at = bisect_right(self.ids, after)
        return self.ids[at] if at < len(self.ids) else None

    def previous(self, before: int) -> int | None:
        """Return the last stop or mark before an event."""
        candidates = [
            ids[at - 1] for ids in (self.ids, self.marks) if (at := bisect_left(ids, before))
        ]
        return max(candidates) if candidates else None

    def find_last_stop(self, event: int) -> int:
        """Return the last stop at or before an event, or 0 if there is none."""
        at = bisect_right(self.ids, event)
        return self.ids[at - 1] if at else 0

    def count_stops_until(self, event: int) -> int:
        """Return the number of stops up to and including an event."""
        return bisect_right(self.ids, event)
