"""Find the last moment when an app worked, and list what the user has changed since."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from enum import Enum, auto
from functools import partial
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import forks
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.health.problems import Problems
from kubelab.explain.readers.edits import Edit, list_edits, merge_edits
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.records.holds import find_subject
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running.idle import is_settled

# Commands that follow each other more closely, such as the writes of one apply, belong together.
SAME_COMMAND_NS = SECOND // 10
# On a busy cluster, the harm of a change has begun to show after this time.
ONSET_NS = 15 * SECOND
# This many commands are examined, beginning with the latest.
MAX_COMMANDS = 6
# A new object of these kinds can spare the running pods, and still stop the next ones.
GATES = (
    *("ResourceQuota", "LimitRange", "NetworkPolicy", "ValidatingAdmissionPolicyBinding"),
    *("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"),
)


class Verdict(Enum):
    """What is known about the part that some changes have in a harm."""

    # No experiment may run, or a replay did not show the harm.
    UNTESTABLE = auto()
    UNTESTED = auto()
    # One field has changed since the app worked, and nothing else has happened.
    ONLY_CHANGE = auto()
    # The others come from a search.
    BLAMED = auto()
    NO_SINGLE_CHANGE = auto()
    CLEARED = auto()
    TOO_COSTLY = auto()


class Symptom(NamedTuple):
    """A harm to an object, with a test for whether a cluster has it now.

    `is_partly_shown` also counts the lesser harms that have the same root cause, if there are any.
    """

    subject: Subject
    is_shown: Callable[[ClusterLike], bool]
    is_partly_shown: Callable[[ClusterLike], bool] | None = None


class Suspects(NamedTuple):
    """The changes since the event `since`. If the verdict is `BLAMED`, there is only that one."""

    edits: tuple[Edit, ...]
    verdict: Verdict = Verdict.UNTESTABLE
    since: int = 0
    symptom: Symptom | None = None


class _Checkups(dict[int, tuple[Event, list[Concern]]]):
    """A fork's latest findings, which several symptoms are looked up in."""


def _list_concerns(cluster: ClusterLike) -> list[Concern]:
    known, last = cluster.caches.of(_Checkups), cluster.trace[len(cluster.trace) - 1]
    if known.get(cluster.world.now, (None,))[0] != last:
        known.clear()
        known[cluster.world.now] = last, run_checkup(Problems(cluster))
    return [part for one in known[cluster.world.now][1] for part in one.parts]


def build_symptom(concern: Concern) -> Symptom | None:
    """Return the harm of a finding, whatever its reason, unless a fault is known to do it."""
    roots = (one.problem.root for one in concern.parts if one.problem)
    if concern.harm is Harm.FAULT or any(one.is_fault or one.setting for one in roots):
        return None

    def has_any(cluster: ClusterLike, parts: Sequence[Concern]) -> bool:
        return any(
            one.key[:2] == part.key[:2] and (part.is_quiet or not one.is_quiet)
            for one in _list_concerns(cluster)
            for part in parts
        )

    parts = [concern, *(one for one in concern.merged if not one.is_quiet)]
    is_partly_shown = partial(has_any, parts=parts) if parts[1:] else None
    return Symptom(concern.key.app, partial(has_any, parts=[concern]), is_partly_shown)


def list_command_starts(cluster: ClusterLike, until: int) -> list[int]:
    """Return the event just before each of the latest commands that changed the cluster.

    The newest comes first. Starting a load is no such command, because it only reveals a harm.
    """
    history, trace = cluster.history, cluster.trace
    floor = max(history.setup_end, history.hidden_until, history.created_at, trace.begins + 1)
    starts: list[int] = []
    later_ns = None
    for number in reversed(get_action_log(cluster).changes):
        if number <= floor:
            break
        if number > until or (event := trace[number - 1]).target == "load":
            continue
        if later_ns is not None and later_ns - event.ns <= SAME_COMMAND_NS:
            starts.pop()
        elif len(starts) == MAX_COMMANDS:
            break
        starts.append(number - 1)
        later_ns = event.ns
    return starts


class Past:
    """The forks of earlier moments, which are shared by the symptoms of one ending or diagnosis."""

    def __init__(self, cluster: ClusterLike, max_events: float = float("inf")) -> None:
        self.cluster, self.max_events = cluster, max_events
        self._forks: dict[int, ClusterLike] = {}

    def find_suspects(self, symptom: Symptom) -> Suspects | None:
        """Return what has changed since an object last worked, or None if it never did."""
        cluster = self.cluster
        since = self._find_last_good(symptom) if forks.can_run(cluster) else None
        if since is None or not (edits := list_edits(cluster, since)):
            return None
        merged = merge_edits(edits)
        is_only = len(merged) == 1 and not self._has_other_causes(since, edits)
        is_only = is_only and not self._may_reveal_earlier_change(since, merged[0])
        verdict = Verdict.ONLY_CHANGE if is_only else Verdict.UNTESTED
        return Suspects(tuple(merged), verdict, since, symptom)

    def has_shown(self, symptom: Symptom, event: int) -> bool:
        """Check whether a harm was seen at the latest examined moment up to an event."""
        earlier = [one for one in self._forks if one <= event]
        return bool(earlier) and symptom.is_shown(self._forks[max(earlier)])

    def _find_last_good(self, symptom: Symptom) -> int | None:
        doubtful = None
        for start in list_command_starts(self.cluster, len(self.cluster.trace)):
            if (twin := self._fork(start)) is None:
                break
            if symptom.subject.kind != "load" and not find_subject(twin.moment(), symptom.subject):
                break
            if symptom.is_shown(twin):
                if doubtful is not None:
                    break
            elif self._is_calm(twin):
                return start
            elif doubtful is None:
                # The harm may have been on its way, so an earlier moment is better.
                doubtful = start
        return doubtful

    def _fork(self, event: int) -> ClusterLike | None:
        if event not in self._forks:
            cost = forks.count_replayed_events(self.cluster, event)
            if cost > self.max_events:
                return None
            self.max_events -= cost
            self._forks[event] = forks.fork_disposable(self.cluster, event)
        return self._forks[event]

    def _is_calm(self, twin: ClusterLike) -> bool:
        """Check that no fault is in force, and that earlier changes have had their effect."""
        if any(one.harm is Harm.FAULT and not one.is_quiet for one in _list_concerns(twin)):
            return False
        trace, size = self.cluster.trace, len(twin.trace)
        earlier = list_command_starts(self.cluster, size)[:1]
        is_recent = any(trace[size].ns - trace[one].ns < ONSET_NS for one in earlier)
        return not is_recent or is_settled(twin.world)

    def _may_reveal_earlier_change(self, since: int, edit: Edit) -> bool:
        """Check whether an edit's new pods are the first to meet a change to another object."""
        for one in reversed(list_edits(self.cluster, until=since)) if edit.is_in_template else ():
            if one.subject != edit.subject:
                if one.subject.kind in GATES or (one.before and not one.is_restart):
                    return True
            elif one.is_in_template or not one.path:
                break
        return False

    def _has_other_causes(self, since: int, edits: Sequence[Edit]) -> bool:
        """Check for a fault, a new load or a change that is no edit, such as one on a node."""
        trace = self.cluster.trace
        own = {trace.get_root_cause_id(one.request) for one in edits}
        later = (one for one in get_action_log(self.cluster).changes if one > since)
        concerns = _list_concerns(self._forks[since])
        has_fault = any(one.harm is Harm.FAULT and not one.is_quiet for one in concerns)
        return has_fault or not own.issuperset(later)
