"""The open holds of a world, and the log of their changes.

The holds of an earlier moment are found by undoing the changes since then. The log is kept beside
the trace, so recording a hold changes no event. Components never act on what it contains.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from itertools import takewhile
from typing import TYPE_CHECKING, NamedTuple

from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.records.reasons import Hold, Subject

if TYPE_CHECKING:
    from kubelab.sim.kernel import World


class HoldChange(NamedTuple):
    """A hold that began (`before` is None), changed, or ended (`after` is None) in an event."""

    event: int
    ns: int
    before: Hold | None
    after: Hold | None


class _Changes(AppendOnlyLog[HoldChange]):
    CHUNK = 256
    __slots__ = ()


class HoldLog:
    """The holds of all components."""

    def __init__(self) -> None:
        self.open: dict[tuple[str, Subject], tuple[Hold, ...]] = {}
        # The holds that end when a timer fires or is canceled, by the timer's number.
        self.timers: dict[int, Hold] = {}
        self.changes = _Changes()

    def fork(self) -> HoldLog:
        twin = HoldLog()
        twin.open, twin.timers = self.open.copy(), self.timers.copy()
        twin.changes = self.changes.fork()
        return twin

    def _replace(self, world: World, before: Hold | None, after: Hold | None) -> None:
        hold = before or after
        assert hold is not None
        key = hold.holder, hold.subject
        kept = tuple(one for one in self.open.pop(key, ()) if one is not before)
        if kept or after:
            self.open[key] = (*kept, after) if after else kept
        self.changes.append(HoldChange(world.current or len(world.trace), world.now, before, after))

    def put(self, world: World, hold: Hold, timer: int | None) -> None:
        """Open a hold, or update the one in its slot."""
        others = self.open.get((hold.holder, hold.subject), ())
        old = next((one for one in others if (one.slot, one.uid) == (hold.slot, hold.uid)), None)
        if old is not None and old.reason == hold.reason:
            if (old.values, old.until_ns, old.on) == (hold.values, hold.until_ns, hold.on):
                hold = old
            else:
                hold = hold._replace(since_ns=old.since_ns)
        if hold is not old:
            self._replace(world, old, hold)
        if timer is not None:
            self.timers[timer] = hold

    def release(
        self, world: World, holder: str, subject: Subject, slot: str = "", uid: str = ""
    ) -> None:
        """End a subject's hold in one slot or, by default, in all of them."""
        for hold in self.open.get((holder, subject), ()):
            if slot in ("", hold.slot) and uid in ("", hold.uid):
                self._replace(world, hold, None)

    def end_timer(self, world: World, timer: int) -> None:
        """End the hold that lasts as long as a timer, unless another has replaced it."""
        hold = self.timers.pop(timer)
        if any(one is hold for one in self.open.get((hold.holder, hold.subject), ())):
            self._replace(world, hold, None)

    def release_holder(self, world: World, holder: str, live_timers: Collection[int]) -> None:
        """End the holds of a component that has stopped, except those whose timers outlive it."""
        for timer, hold in list(self.timers.items()):
            if hold.holder == holder and timer not in live_timers:
                del self.timers[timer]
        spared = [hold for hold in self.timers.values() if hold.holder == holder]
        for key in [key for key in self.open if key[0] == holder]:
            for hold in self.open[key]:
                if hold not in spared:
                    self._replace(world, hold, None)

    def postpone(self, world: World, move: Callable[[int], int]) -> None:
        """Move the end of each hold, as a suspend moves the timers."""
        timers = {_get_place(hold): timer for timer, hold in self.timers.items()}
        for hold in self.list_open():
            if hold.until_ns:
                moved = hold._replace(until_ns=move(hold.until_ns))
                self.put(world, moved, timers.get(_get_place(hold)))

    def discard(self, event: int) -> None:
        """Free the changes up to an event."""
        old = takewhile(lambda chunk: chunk[-1].event <= event, self.changes.chunks)
        self.changes.drop_chunks(len(list(old)))

    def iter_changes_back(self, event: int) -> Iterator[HoldChange]:
        """Yield the changes after an event, newest first."""
        return takewhile(lambda change: change.event > event, reversed(self.changes))

    def list_open(self, event: int | None = None) -> list[Hold]:
        """Return the holds that are open now or were open just after an event, oldest first."""
        holds = {_get_place(hold): hold for group in self.open.values() for hold in group}
        for change in () if event is None else self.iter_changes_back(event):
            if change.after is not None:
                del holds[_get_place(change.after)]
            if change.before is not None:
                holds[_get_place(change.before)] = change.before
        return sorted(holds.values(), key=lambda hold: (hold.since_ns, _get_place(hold)))


def _get_place(hold: Hold) -> tuple[Subject, str, str, str]:
    return hold.subject, hold.holder, hold.slot, hold.uid
