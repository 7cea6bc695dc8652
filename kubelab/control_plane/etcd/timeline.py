"""Stepping and history, which a full cluster and a standalone etcd have in common."""

from __future__ import annotations

import bisect
from contextlib import nullcontext
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.moments import resolve_moment
from kubelab.control_plane.etcd.status import is_election_due
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim.host.cache import Caches
from kubelab.sim.interface import arguments, notices
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.kernel import SECOND, Event, World, to_datetime
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.running.history import History
from kubelab.sim.trace import DISCARDED, Events, Trace

MEMBER_NAMES = tuple(f"etcd-{number}" for number in range(1, 8))
# A cluster counts as starting for this long, and beyond that until the user first acts.
BOOT_NS = SECOND
# The default timeout of `settle` if it waits for failures. A node's eviction takes six minutes.
FAILURE_TIMEOUT_SECONDS = 900
# Long enough for a probe with the default settings to fail three times.
FAILURE_CHECK_SECONDS = 30
# The calls to etcd that change nothing.
READ_METHODS = ("range", "watch", "status", "member_list", "lease_leases", "lease_time_to_live")


class _Default(int):
    """A default value that can be told from the same number given by the caller."""


SETTLE_TIMEOUT_SECONDS = _Default(300)


class _Discarded(NamedTuple):
    """The history before a rewind to an event whose ID was probably meant as a revision."""

    history: History
    number: int


class Timeline(PublicApi):
    """Advances a simulation that contains etcd, and finds its past events and revisions."""

    history: History
    # A cluster that threads share replaces this with a real lock.
    lock: Any = nullcontext()
    has_terminal = False
    # The actions taken in a notebook's views, which create this record.
    journal: object = None
    _discarded: _Discarded | None = None
    _internal: tuple[str, ...] = (
        "caches",
        "could_be_revision",
        "event",
        "find_revision_event",
        "has_terminal",
        "history",
        "journal",
        "lock",
        "restore",
        "world",
    )

    if TYPE_CHECKING:

        def tell(self, event: int | Event) -> str: ...

    @property
    def world(self) -> World:
        """The current simulation state. `rewind` replaces it, so do not keep a reference."""
        return self.history.world

    @cached_property
    def caches(self) -> Caches:
        """Stories, previews and the like. The cluster owns them, so they are freed with it."""
        return Caches()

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

    def settle(
        self, timeout: float = SETTLE_TIMEOUT_SECONDS, *, wait_for_failures: bool = False
    ) -> bool:
        """Advance the simulation until only periodic work, such as heartbeats, remains.

        Kubernetes finds failures through periodic checks, so a cluster can settle before it has
        noticed one. A stopped node stays Ready for about 50 seconds, and keeps its pods for five
        more minutes. `settle` prints a note if such a reaction is still to come.

        Args:
            timeout: How long to wait, in simulated seconds. With `wait_for_failures`, the default
                is 900.
            wait_for_failures: Whether to also wait until failed nodes have been noticed, their pods
                evicted, and failed leaders replaced. This is checked every 30 simulated seconds.

        Returns:
            True if the cluster settled, or False if the timeout expired first.

        Example:
            >>> _ = c.kubectl("scale deployment web --replicas=4")
            >>> c.settle()
            True
        """
        arguments.validate_flag(wait_for_failures, "wait_for_failures")
        with self.lock:
            if self.history.followed:
                return self.history.settle(timeout)
            if wait_for_failures:
                is_default = timeout is SETTLE_TIMEOUT_SECONDS
                return self._wait_for_failures(FAILURE_TIMEOUT_SECONDS if is_default else timeout)
            has_settled = self.history.settle(timeout)
            # In an incident, finding the failure is the task.
            if has_settled and self.history.hidden_until < 0 and notices.is_called_by_user():
                if not notices.is_called_back() and self._write_failure_note():
                    self.caches.of(notices.Notices).show("settle", self._write_failure_note)
            return has_settled

    def _describe_failure_waits(self, *, with_recovery: bool) -> list[str]:
        """Describe each reaction to a failure that will come by itself, in a clause."""
        if self._get_latest_member().raft.alone or not is_election_due(self.world):
            return []
        return ["etcd has not elected a new leader"]

    def _write_failure_note(self) -> str:
        with self.lock:
            waits = self._describe_failure_waits(with_recovery=False)
        if not waits:
            return ""
        others = f", and {len(waits) - 1} more like this" if len(waits) > 1 else ""
        return (
            f"Note: the cluster has yet to react to a failure: {waits[0]}{others}. "
            "To wait for that, call settle(wait_for_failures=True)."
        )

    def _wait_for_failures(self, timeout: float) -> bool:
        deadline = self.world.now + round(arguments.validate_number(timeout, "timeout") * SECOND)

        def get_seconds_left() -> float:
            return max(deadline - self.world.now, 0) / SECOND

        while True:
            self.history.run(min(FAILURE_CHECK_SECONDS, get_seconds_left()))
            has_settled = self.history.settle(get_seconds_left())
            if has_settled and not self._describe_failure_waits(with_recovery=True):
                return True
            if not get_seconds_left():
                return False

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

    def event(self, event: int | Event | None, revision: int | None = None) -> Event:
        """Return the event that has an ID or that stored a revision, or raise ValueError."""
        if event is None or revision is not None:
            event = resolve_moment(self, event, revision)
        if isinstance(event, Event):
            return event
        return self.world.trace[self.history.resolve_event_id(event, 1) - 1]

    def find_revision_event(self, revision: int) -> int:
        """Return the ID of the first event after which etcd had a revision, or raise ValueError."""
        if replaced := self._find_replaced_timeline(revision, None):
            return replaced.find_revision_event(revision)
        self._check_revision(revision)
        last = len(self.trace)
        first = min(max(1, self.history.begins, self._get_latest_member().replaced_event), last)
        if revision < self._get_revision_after(max(first - 1, 0)):
            raise ValueError(f"revision {revision} comes from a backup, so no event stored it")
        return bisect.bisect_left(range(last), revision, first, key=self._get_revision_after)

    def could_be_revision(self, number: int) -> bool:
        """Check whether an event ID was read as a revision, or is one that lands in the boot."""
        if number in self._revisions_read and number > 1:
            return True
        trace = self.trace
        if trace.begins or not max(2, self._get_first_revision()) <= number <= self.revision:
            return False
        if number > len(trace):
            return False
        actions = (one.position for one in self.history.inputs if one.actor == "you")
        return trace[number - 1].ns - trace[0].ns < BOOT_NS or number < next(actions, len(trace))

    def _keep_for_rewind(self, number: int) -> None:
        """Keep what a doubtful rewind is about to discard, so that its warning can be followed."""
        # A cell that runs again repeats its mistake, on what the first rewind has left.
        if self._find_discarded(number) is None:
            self._discarded = _Discarded(self.history.fork(), number)

    def _find_discarded(self, revision: int) -> History | None:
        """Return the history that the last rewind has kept, if a revision refers to it."""
        kept = self._discarded
        if kept is None or self._has_changes(kept.number):
            self._discarded = None
            return None
        return kept.history if revision == kept.number or revision > self.revision else None

    def _has_changes(self, event: int) -> bool:
        """Check whether the user has changed anything since an event."""
        inputs = (one for one in self.history.inputs if one.position >= event)
        return any(
            one.target == "faults" or (one.verb == "call" and one.args[2] not in READ_METHODS)
            for one in inputs
        )

    def _rewind(self, event: int | Event | None, revision: int | None) -> None:
        source = self
        if isinstance(revision, int) and (history := self._find_discarded(revision)):
            source = Timeline()
            source.history = history
        number = resolve_moment(source, event, revision)
        if source is self:
            self.history.rewind(number)
        else:
            self.history.restore(source.history.replay(number))
        if self._discarded and event != self._discarded.number:
            self._discarded = None

    @property
    def revision(self) -> int:
        """The current etcd revision, which increases with every write.

        It is not an event ID, so pass it by keyword, as in `c.rewind(revision=before)`.

        Example:
            >>> before = c.revision
            >>> _ = c.kubectl("create configmap settings")
            >>> c.revision > before
            True
        """
        revision = int(self._get_latest_member().store.revision)
        if notices.is_called_by_user():
            self._revisions_read.add(revision)
        return revision

    @cached_property
    def _revisions_read(self) -> set[int]:
        """The revisions that the user has asked for. In an old cluster, they outgrow the boot."""
        return set()

    def _get_write_log(self) -> AppendOnlyLog[tuple[int, int]]:
        return self._get_latest_member().written  # type: ignore[no-any-return]

    def _get_latest_member(self) -> Any:
        """Return the etcd member with the highest revision, preferring those that are running."""
        components: Any = self.world.components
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
        if event is not None:
            revision = self._get_revision_after(self.history.resolve_retained_event(event))
        revision = arguments.check_integer(revision, "revision")
        self._check_revision(revision)
        member = self._get_latest_member()
        if revision >= member.store.compacted:
            return member.store, revision
        store = member.archive.find_store(revision)
        if store is None:
            raise ValueError(
                f"revision {revision} was compacted before this cluster read it from etcd; "
                "choose a later one"
            )
        return store, revision

    def _check_revision(self, revision: int) -> None:
        begins = self._get_first_revision()
        if 1 <= revision < begins:
            why = "older changes are not kept" if self.history.begins else "as it was read"
            raise ValueError(f"the past of this cluster begins at revision {begins}, {why}")
        last = self._get_latest_member().store.revision
        if not 1 <= revision <= last:
            raise ValueError(f"there is no revision {revision}; the last one is {last}")
