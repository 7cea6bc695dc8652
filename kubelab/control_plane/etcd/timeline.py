"""Past events and revisions, which a full cluster and a standalone etcd have in common."""

from __future__ import annotations

import bisect
from functools import cached_property
from typing import Any, NamedTuple

from kubelab.api.moments import resolve_moment
from kubelab.control_plane.etcd.status import is_election_due
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim.interface import arguments, notices
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.running.history import History
from kubelab.sim.running.simulation import Simulation
from kubelab.sim.trace import DISCARDED, Events

MEMBER_NAMES = tuple(f"etcd-{number}" for number in range(1, 8))
# A cluster counts as starting for this long, and beyond that until the user first acts.
BOOT_NS = SECOND
# The calls to etcd that change nothing.
READ_METHODS = ("range", "watch", "status", "member_list", "lease_leases", "lease_time_to_live")


class _Discarded(NamedTuple):
    """The history before a rewind to an event whose ID was probably meant as a revision."""

    history: History
    number: int


class Timeline(Simulation):
    """Finds the past events and revisions of a simulation that contains etcd."""

    has_terminal = False
    # The actions taken in a notebook's views, which create this record.
    journal: object = None
    _discarded: _Discarded | None = None
    _internal: tuple[str, ...] = (
        "could_be_revision",
        "event",
        "find_revision_event",
        "has_terminal",
        "journal",
        "restore",
    )

    def _describe_failure_waits(self, *, with_recovery: bool) -> list[str]:
        if self._get_latest_member().raft.alone or not is_election_due(self.world):
            return []
        return ["etcd has not elected a new leader"]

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
