"""Past events and revisions, which a full cluster and a standalone etcd have in common."""

from __future__ import annotations

import bisect
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from kubelab.api.moments import resolve_moment
from kubelab.control_plane.etcd.records import KeyValue, encode
from kubelab.control_plane.etcd.status import is_election_due
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim.interface import arguments, notices
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.running.history import History
from kubelab.sim.running.simulation import Simulation
from kubelab.sim.trace import DISCARDED, Events

if TYPE_CHECKING:
    from kubelab.control_plane.etcd.server.member import Member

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
        restored = self._get_restored_member()
        if revision <= restored.restored_revision and (write := self._find_write_at(revision)):
            return write
        last = len(self.trace)
        first = min(max(1, self.history.begins, restored.replaced_event), last)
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

    def _list_members(self) -> list[Member]:
        """Return the etcd members, including those that are stopped or have been removed."""
        components, latest = self.world.components, self._get_latest_member()
        names = dict.fromkeys((*MEMBER_NAMES, latest.name, *latest.raft.members))
        return [cast("Member", components[name]) for name in names if name in components]

    def _get_restored_member(self) -> Member:
        """Return the member that was last restored from a backup, or any member if none was."""
        return max(self._list_members(), key=lambda member: member.replaced_event)

    def _list_write_logs(self) -> list[AppendOnlyLog[tuple[int, int]]]:
        """Return every member's pairs of a revision and the event in which it applied it."""
        members = self._list_members()
        # A restored etcd uses revisions again, so a log that ends before the restore is void.
        since = max(member.replaced_event for member in members)
        logs = (log for member in members for log in (member.written, *member.inherited_writes))
        return [log for log in logs if len(log) and log[-1][1] >= since]

    def _get_initial_revision(self) -> int:
        """Return the revision that etcd had when it was started, opened or last restored."""
        return max(max(one.first_revision, one.restored_revision) for one in self._list_members())

    def _find_write(self, record: KeyValue) -> int | None:
        """Return the ID of the event that first stored a record, if this history has one."""
        revision = record.mod_revision
        if event := self._find_first_apply(revision):
            return event
        earlier = self._replay_before_restore()
        while earlier is not None:
            event = earlier._find_first_apply(revision)
            # The backup may be of another cluster, or of the data before a still earlier restore.
            if event and (event <= self.history.begins or earlier._has_written(record)):
                return event
            earlier = earlier._replay_before_restore()
        return None

    def _find_write_at(self, revision: int) -> int | None:
        """Return the ID of the event that first stored a revision, if this history has one."""
        if event := self._find_first_apply(revision):
            return event
        records = self._list_writes(revision)
        return self._find_write(records[0]) if records else None

    def _has_written(self, record: KeyValue) -> bool:
        # A backup holds bytes, whereas a running member holds the objects themselves.
        writes = self._list_writes(record.mod_revision)
        return (record.key, encode(record.value)) in [(kv.key, encode(kv.value)) for kv in writes]

    def _list_writes(self, revision: int) -> tuple[KeyValue, ...]:
        return self._find_store(revision, None)[0].get_changes_at(revision)

    def _find_first_apply(self, revision: int) -> int | None:
        """Return the ID of the earliest event in which a member applied a revision.

        A member that was stopped or cut off applies it again much later, when it catches up.
        """
        if revision <= self._get_initial_revision():
            return None
        rows = [
            log[index]
            for log in self._list_write_logs()
            if (index := bisect.bisect_left(log, (revision, 0))) < len(log)
        ]
        applied, event = min(rows, key=lambda row: row[1], default=(0, None))
        # Of the writes in a discarded part of the history, a log keeps only the last.
        is_discarded = event is not None and event <= self.history.begins
        return event if applied == revision or is_discarded else None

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
        revision = self._get_initial_revision()
        for written in self._list_write_logs():
            if count := bisect.bisect_right(written, event, key=lambda row: row[1]):
                revision = max(revision, written[count - 1][0])
        return int(min(revision, self._get_latest_member().store.revision))

    def _get_first_revision(self) -> int:
        """Return the oldest revision that can still be inspected."""
        if self.history.begins:
            return self._get_revision_after(self.history.begins)
        # A member that was away when the cluster was saved starts at an older revision.
        first = max(member.first_revision for member in self._list_members())
        return min(first, int(self._get_latest_member().store.revision))

    def _list_causes(self, event: Event) -> Events:
        if event.verb == DISCARDED:
            return Events([event])
        trace = self.world.trace
        return Events((trace[number - 1] for number in trace.get_causal_chain(event.id)), self.tell)

    def _find_replaced_timeline(
        self, revision: int | None, event: int | Event | None
    ) -> Timeline | None:
        """Return the timeline before etcd was restored from a backup, if a point lies in it."""
        restored = self._get_restored_member()
        if restored.replaced_event <= self.history.begins:
            return None
        if event is not None:
            is_earlier = self.history.resolve_retained_event(event) < restored.replaced_event
        else:
            store = self._get_latest_member().store
            oldest = min(restored.restored_revision, store.compacted)
            number = arguments.check_integer(revision, "revision")
            is_earlier = not oldest <= number <= store.revision
        earlier = self._replay_before_restore() if is_earlier else None
        if earlier is None:
            return None
        is_unused = revision is not None and revision > max(earlier.revision, self.revision)
        return None if is_unused else earlier

    def _replay_before_restore(self) -> Timeline | None:
        """Return the timeline up to the last restore of etcd, if this history has one."""
        replaced_event = self._get_restored_member().replaced_event
        if replaced_event <= self.history.begins:
            return None
        earlier = Timeline()
        earlier.history = self.history.replay_shared(replaced_event - 1)
        return earlier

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
