"""Do again, in a fork of an earlier moment, what the user has done since, without some changes."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from operator import attrgetter

from kubelab.api.client.user import asks_to_store, make_request
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.links.record import set_field
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.api.rest import JSON_PATCH, Request, build_url
from kubelab.explain import forks
from kubelab.explain.checkup.blame.suspects import Symptom
from kubelab.explain.readers.edited_fields import write_field
from kubelab.explain.readers.edits import RESTARTED_AT, Edit, list_edits
from kubelab.explain.records.holds import find_subject
from kubelab.sim.host.progress import report_progress
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import time_skip
from kubelab.sim.running.history import ExternalInput
from kubelab.sim.running.interrupts import raise_if_canceled

# Longer waits are shortened to this, unless the harm then fails to show.
SHORT_WAIT_NS = 60 * SECOND
LONG_WAIT_NS = 900 * SECOND
# After the last wait, the harm is looked for after each of these times. A crash loop has pauses.
CHECK_SECONDS = (4, 8)
# All replays of one search together simulate at most this many events.
MAX_EVENTS = 300_000
STEP_NS = 5 * SECOND
RESTART = ("spec", "template", "metadata", "annotations", RESTARTED_AT)
ROLLING_KINDS = ("Deployment", "StatefulSet", "DaemonSet")


class TooCostly(Exception):
    """The replays have used up their events, or are expected to."""


class Replay:
    """The user's commands, faults and waits since an event, and the harm that has followed."""

    def __init__(self, cluster: ClusterLike, since: int, symptom: Symptom) -> None:
        self.cluster, self.symptom = cluster, symptom
        self.max_wait_ns, self.events_left = SHORT_WAIT_NS, MAX_EVENTS
        self._start = forks.fork_disposable(cluster, since)
        log = cluster.history.inputs
        inputs = log[len(self._start.history.inputs) :]
        self._inputs = [one for one in inputs if one.target != time_skip.NAME]
        # The edits that each input has made. A request is handled before the next input comes.
        self._edits: dict[int, list[Edit]] = {}
        for edit in list_edits(cluster, since):
            at = bisect_left(self._inputs, edit.request, key=lambda one: one.position) - 1
            self._edits.setdefault(at, []).append(edit)

    @property
    def has_faults(self) -> bool:
        return any(one.target == "faults" for one in self._inputs)

    def estimate_events(self) -> int:
        """Return the cost of one replay, judging by what followed each input in the cluster."""
        trace, count = self.cluster.trace, 0
        ends = [*(one.position for one in self._inputs), len(trace)][1:]
        for entry, end in zip(self._inputs, ends, strict=True):
            until_ns = entry.now + SHORT_WAIT_NS
            count += bisect_left(trace, until_ns, entry.position, end, key=attrgetter("ns"))
            count -= entry.position
        return count

    def shows_harm(self, left_out: Sequence[Edit] = (), *, with_faults: bool = True) -> bool:
        """Play everything but the changes to some fields. Raises TooCostly."""
        twin, fields = forks.fork_disposable(self._start), [one.field for one in left_out]
        last_ns = self._start.world.now
        for at, entry in enumerate(self._inputs):
            self._wait(twin, entry.now - last_ns)
            last_ns = entry.now
            if with_faults or entry.target != "faults":
                for args in self._iter_arguments(twin, entry, self._edits.get(at, []), fields):
                    twin.history.inject(entry.target, entry.verb, *args, actor=entry.actor)
        self._wait(twin, self.cluster.world.now - last_ns)
        for seconds in CHECK_SECONDS:
            self._wait(twin, seconds * SECOND)
            if self.symptom.is_shown(twin):
                return True
        return False

    def _wait(self, twin: ClusterLike, ns: int) -> None:
        end_ns = twin.world.now + min(ns, self.max_wait_ns)
        while True:
            # A disposable fork takes no snapshots, at which a run would do both.
            raise_if_canceled()
            report_progress()
            size = len(twin.trace)
            twin.history.run_to(min(twin.world.now + STEP_NS, end_ns))
            self.events_left -= len(twin.trace) - size
            if self.events_left < 0:
                raise TooCostly
            if twin.world.now >= end_ns:
                return

    def _iter_arguments(
        self, twin: ClusterLike, entry: ExternalInput, edits: list[Edit], fields: Sequence[object]
    ) -> Iterator[tuple[object, ...]]:
        """Yield the arguments with which an input is sent again, if it is."""
        kept = [one for one in edits if one.field not in fields]
        if entry.verb != "ask":
            # A command on a node can write too, but cannot be taken apart.
            if kept == edits:
                yield entry.args
            return
        token, request, is_stream = entry.args
        if not edits:
            # A write that changed nothing could bring back a change that is left out.
            if is_stream or request.method == "GET" or not asks_to_store(request):
                yield entry.args
        elif not edits[0].path:
            if kept == edits:
                yield entry.args
        elif patch := _build_patch(twin, edits, kept):
            yield token, patch, False


def _build_patch(twin: ClusterLike, edits: list[Edit], kept: list[Edit]) -> Request | None:
    """Return the request that makes some of one write's edits in a fork's version of the object."""
    subject = edits[0].subject
    if (stored := find_subject(twin.moment(), subject)) is None:
        return None
    edited: object = stored
    for one in kept:
        position = one.path[-1] if isinstance(one.path[-1], int) else 0
        edited = write_field(edited, one.steps, one.new, position)
    replaces_pods = any(one.is_in_template for one in edits) and subject.kind in ROLLING_KINDS
    if replaces_pods and not any(one.is_in_template for one in kept):
        # Otherwise, any change would take the blame for a harm that only waited for new pods.
        edited = write_field(edited, RESTART, str(edits[0].event))
    operations = [step for path in _list_parts(edits) for step in _copy(stored, edited, path)]
    url = build_url(twin.row_of(subject.kind), namespace_of(stored), name_of(stored))
    headers = {"Content-Type": JSON_PATCH}
    return make_request("PATCH", url, operations, headers) if operations else None


def _list_parts(edits: list[Edit]) -> list[tuple[str | int, ...]]:
    """Return the outermost fields that some edits are in, such as `spec`."""
    return list(dict.fromkeys(one.path[: 1 + (one.path[0] == "metadata")] for one in edits))


def _copy(stored: Obj, edited: object, path: tuple[str | int, ...]) -> Sequence[object]:
    value = get(edited, *path)
    return () if value == get(stored, *path) else set_field(stored, path, value)
