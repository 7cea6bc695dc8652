"""Stepping and history, which a full cluster and a standalone etcd have in common."""

from __future__ import annotations

import bisect
from contextlib import nullcontext
from datetime import datetime
from typing import TYPE_CHECKING, Any

from kubelab.control_plane.etcd.mvcc import Store
from kubelab.sim import arguments
from kubelab.sim.history import History
from kubelab.sim.kernel import Event, World, to_datetime
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.public import PublicApi
from kubelab.sim.trace import DISCARDED, Events, Trace

MEMBER_NAMES = tuple(f"etcd-{number}" for number in range(1, 8))


class Timeline(PublicApi):
    """Advances a simulation that contains etcd, and finds its past events and revisions."""

    history: History
    # A cluster that threads share replaces this with a real lock.
    lock: Any = nullcontext()
    has_terminal = False
    # The actions taken in a notebook's views and in the dashboard. The views create both records.
    journal: object = None
    remote_journal: object = None
    _internal: tuple[str, ...] = (
        "event",
        "has_terminal",
        "history",
        "journal",
        "lock",
        "remote_journal",
        "restore",
        "world",
    )

    if TYPE_CHECKING:

        def tell(self, event: int | Event) -> str: ...

    @property
    def world(self) -> World:
        """The current simulation state. `rewind` replaces it, so do not keep a reference."""
        return self.history.world

    @property
    def now(self) -> datetime:
        """The simulated time, in UTC.

        Example:
            >>> c.now.year
            2026
        """
        return to_datetime(self.world.now)

    def step(self, n: int = 1) -> Events:
        """Handle the next events.

        Args:
            n: The number of events.

        Returns:
            A list of the events, which displays as a table.

        Raises:
            ValueError: `n` is not a non-negative integer.

        Example:
            >>> len(c.step(5))
            5
        """
        with self.lock, self.history.batch_run():
            return Events(self.history.run_steps(n), self.tell)

    def run(self, seconds: float, *, quick: bool | None = None) -> None:
        """Advance the simulation by a length of time.

        Args:
            seconds: The duration, in simulated seconds.
            quick: Whether to skip periods that contain only heartbeats, probes and other periodic
                checks. The last minute (ten seconds in a large cluster) is always simulated in
                full. By default, this is enabled for runs of an hour or more and for clusters of
                more than 40 nodes.

        Raises:
            ValueError: `seconds` is negative or not finite.

        Example:
            >>> start = c.now
            >>> c.run(30)
            >>> (c.now - start).total_seconds()
            30.0
        """
        with self.lock:
            self.history.run(seconds, quick=quick)

    def settle(self, timeout: float = 300) -> bool:
        """Advance the simulation until only periodic work, such as heartbeats, remains.

        Args:
            timeout: How long to wait, in simulated seconds.

        Returns:
            True if the cluster settled, or False if the timeout expired first.

        Example:
            >>> _ = c.kubectl("scale deployment web --replicas=4")
            >>> c.settle()
            True
        """
        with self.lock:
            return self.history.settle(timeout)

    @property
    def trace(self) -> Trace:
        """All events so far, oldest first. The event with ID `n` is `trace[n - 1]`.

        A slice of the trace displays as a table. If a served cluster has discarded old events,
        slices and loops leave them out, and indexing returns a placeholder.

        Example:
            >>> c.trace[-1].id == len(c.trace)
            True
        """
        return self.world.trace

    def event(self, event: int | Event) -> Event:
        """Return the event with an ID, or raise ValueError."""
        if isinstance(event, Event):
            return event
        return self.world.trace[self.history.resolve_event_id(event, 1) - 1]

    @property
    def revision(self) -> int:
        """The current etcd revision, which increases with every write.

        Example:
            >>> before = c.revision
            >>> _ = c.kubectl("create configmap settings")
            >>> c.revision > before
            True
        """
        return int(self._get_latest_member().store.revision)

    def _get_write_log(self) -> AppendOnlyLog[tuple[int, int]]:
        return self._get_latest_member().written  # type: ignore[no-any-return]

    def _get_latest_member(self, world: World | None = None) -> Any:
        """Return the etcd member with the highest revision, preferring those that are running."""
        components: Any = (world or self.world).components
        first = components["etcd-1"]
        if first.raft.alone:
            return first
        # A member may have been added but not started, and etcd-1 itself may have been removed.
        names = dict.fromkeys((*MEMBER_NAMES, *first.raft.members))
        members = [components[name] for name in names if name in components]
        return max(members, key=lambda member: (not member.stopped, member.store.revision))

    def _get_revision_after(self, event: int) -> int:
        """Return the highest revision that any etcd member had applied just after an event."""
        newest = self._get_latest_member()
        revision = max(newest.first_revision, newest.restored_revision)
        for name in dict.fromkeys(("etcd-1", newest.name, *newest.raft.members)):
            written = getattr(self.world.components.get(name), "written", ())
            if count := bisect.bisect_right(written, event, key=lambda row: row[1]):
                revision = max(revision, written[count - 1][0])
        return int(min(revision, newest.store.revision))

    def _get_first_revision(self) -> int:
        """Return the oldest revision that can still be inspected."""
        if self.history.begins:
            return self._get_revision_after(self.history.begins)
        return int(self._get_latest_member().first_revision)

    def _list_causes(self, event: Event) -> Events:
        if event.verb == DISCARDED:
            return Events([event])
        trace = self.world.trace
        return Events((trace[number - 1] for number in trace.get_causal_chain(event.id)), self.tell)

    def _find_replaced_timeline(
        self, revision: int | None, event: int | Event | None
    ) -> Timeline | None:
        """Return the timeline before etcd was restored from a backup, if a point lies in it."""
        member = self._get_latest_member()
        if member.replaced_event <= self.history.begins:
            return None
        if event is not None:
            is_earlier = self.history.resolve_retained_event(event) < member.replaced_event
        else:
            oldest = min(member.restored_revision, member.store.compacted)
            number = arguments.check_integer(revision, "revision")
            is_earlier = not oldest <= number <= member.store.revision
        if not is_earlier:
            return None
        earlier = Timeline()
        earlier.history = self.history.replay_shared(member.replaced_event - 1)
        is_unused = revision is not None and revision > max(earlier.revision, self.revision)
        return None if is_unused else earlier

    def _find_store(self, revision: int | None, event: int | Event | None) -> tuple[Store, int]:
        """Resolve the arguments of `at` to a revision and a store that still contains it."""
        if (revision is None) == (event is None):
            raise ValueError("at() needs exactly one of revision= and event=")
        if replaced := self._find_replaced_timeline(revision, event):
            return replaced._find_store(revision, event)
        written = self._get_write_log()
        if event is not None:
            revision = self._get_revision_after(self.history.resolve_retained_event(event))
        revision = arguments.check_integer(revision, "revision")
        store = self._get_latest_member().store

        def still_has(world: World) -> bool:
            kept = self._get_latest_member(world).store
            return bool(kept.compacted <= revision <= kept.revision)

        begins = self._get_first_revision()
        if 1 <= revision < begins:
            why = "older changes are not kept" if self.history.begins else "as it was read"
            raise ValueError(f"the past of this cluster begins at revision {begins}, {why}")
        if not 1 <= revision <= store.revision:
            raise ValueError(f"there is no revision {revision}; the last one is {store.revision}")
        if revision < store.compacted:
            # etcd has compacted this revision, so replay the simulation to recover it.
            first = bisect.bisect_left(written, revision, key=lambda row: row[0])
            first_event = written[first][1]
            store = self._get_latest_member(
                self.history.find_past_world(first_event, still_has)
            ).store
        return store, revision
