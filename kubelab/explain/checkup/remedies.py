"""Choose the remedies that the user most likely meant, and try each of them on a finding.

The correction of a slip comes first. It is a fix only if a fork loses the finding and gains none,
not even a quiet one, because every step that points a web Service at Redis removes one finding.
Otherwise it is offered as a question, which keeps a remedy where there are two slips.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from functools import partial
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.links.record import Miss
from kubelab.explain import forks
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.checkup.losses import compare_requests
from kubelab.explain.checkup.record import Concern, Key, find_app
from kubelab.explain.checkup.restores import iter_restores
from kubelab.explain.checkup.trials import (
    Trial,
    Verdict,
    run_commands,
    run_unchanged,
    try_change,
)
from kubelab.explain.health.inference import count_wanted_pods, get_subject
from kubelab.explain.health.links.mends import Mend, are_simultaneous, list_mends
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.summary import list_troubles
from kubelab.explain.records.holds import find_subject
from kubelab.sim.records.reasons import Subject

# A fork is examined after each of these waits. Together they outlast the kubelet's retries.
WAITS = (6, 12, 24, 48, 96)
# A restored value starts new pods at once, so its finding has to go within this many waits.
MAX_RESTORE_WAITS = 3
MAX_START_WAITS = 4
# An ending tries a remedy without being asked. This is enough to roll out about ten pods.
MAX_UNASKED_EVENTS = 3 * forks.MAX_EVENTS
MAX_ASKED_EVENTS = 10 * forks.MAX_EVENTS
# A new pod takes about 100 events, and one that replaces another takes 200.
MIN_EVENTS_PER_POD = 150


class TriedMend(NamedTuple):
    """A remedy that is on offer, with its trial, if it has had one."""

    mend: Mend
    trial: Trial | None = None


def offer_mends(
    problems: Problems, miss: Miss | None, concerns: Sequence[Concern], *, is_asked: bool = False
) -> list[TriedMend]:
    """Return the best remedy for a slip, or one for each end if both came in one command.

    Args:
        problems: The present of the cluster.
        miss: The broken link.
        concerns: The findings of the checkup.
        is_asked: Whether the user waits for a diagnosis, which may run longer and run their code.
    """
    cluster, mends = problems.cluster, list_mends(problems, miss)
    if miss is None or not (mends and mends[0].commands):
        return list(map(TriedMend, mends))
    targets = [one for one in _list_parts(concerns) if _identify(one.miss) == _identify(miss)]
    max_events = MAX_ASKED_EVENTS if is_asked else MAX_UNASKED_EVENTS
    count = 2 if are_simultaneous(problems, miss) else 1
    if not (is_asked or forks.can_run(cluster)):
        return list(map(TriedMend, mends[:count]))
    offers, insufficient = [], []
    for mend in mends:
        if _count_replaced_pods(problems, mend) * MIN_EVENTS_PER_POD > max_events:
            # A rollout that cannot end in time is only begun, to see whether it is accepted.
            max_events = min(max_events, forks.MAX_EVENTS * is_asked)
        trial = _try_on(cluster, mend, _FindingsGo(cluster, targets, concerns), max_events)
        max_events -= len(trial.fork.trace) - len(cluster.trace)
        tried = TriedMend(mend._replace(is_fix=trial.verdict is Verdict.FIX), trial)
        if trial.verdict is Verdict.NOT_ENOUGH:
            insufficient.append(tried)
        elif trial.verdict in (Verdict.FIX, Verdict.UNTRIED):
            offers.append(tried)
        if len(offers) == count:
            break
    return offers or insufficient[:count]


def _count_replaced_pods(problems: Problems, mend: Mend) -> int:
    obj = find_subject(problems.stored.moment, mend.target) if mend.target else None
    is_template = any(str(step["path"]).startswith("/spec/template/") for step in mend.patch)
    return count_wanted_pods(obj) if obj and is_template else 0


def find_restore(
    problems: Problems, concern: Concern, concerns: Sequence[Concern]
) -> TriedMend | None:
    """Return the first way back to an earlier state that is a fix for a finding."""
    max_events = MAX_ASKED_EVENTS
    for mend in iter_restores(problems, concern):
        goal = _FindingsGo(problems.cluster, [concern], concerns, MAX_RESTORE_WAITS)
        trial = _try_on(problems.cluster, mend, goal, max_events)
        max_events -= len(trial.fork.trace) - len(problems.cluster.trace)
        if trial.verdict is Verdict.FIX:
            return TriedMend(mend._replace(is_fix=True), trial)
    return None


def find_objection(cluster: ClusterLike, mend: Mend, concerns: Sequence[Concern]) -> str:
    """Try a remedy that the user has opened, and return why it must not be applied, if at all."""
    targets = [one for one in _list_parts(concerns) if mend.target in one.about]
    goal = _FindingsGo(cluster, targets, concerns, MAX_RESTORE_WAITS)
    trial = _try_on(cluster, mend, goal, MAX_UNASKED_EVENTS)
    if trial.verdict is not Verdict.HARMFUL:
        return ""
    return trial.losses[0] if trial.losses else "A request that works now fails."


def _try_on(cluster: ClusterLike, mend: Mend, goal: _FindingsGo, max_events: int) -> Trial:
    change = partial(run_commands, commands=mend.commands)
    spared = [mend.target] if mend.target and mend.is_scaling else []
    trial = try_change(cluster, change, goal, WAITS, spared=spared, max_events=max_events)
    if trial.verdict not in (Verdict.FIX, Verdict.NOT_ENOUGH):
        return trial
    before, after = compare_requests(cluster, trial.fork)
    if after - before:
        # A Service's old port leaves no finding behind, although a client still uses it.
        return trial._replace(verdict=Verdict.HARMFUL)
    # A request has a finding only while a slip explains it, so it may still fail without one.
    own = {one for one in before if Subject("Pod", one.client.pod) in goal.affected}
    if trial.verdict is Verdict.NOT_ENOUGH or (own and own <= after):
        return trial._replace(verdict=Verdict.NOT_ENOUGH)
    # Without a finding, only the harm that a change could do has been tested.
    is_shown = bool(goal.keys)
    if is_shown and cluster.imported is not None:
        # A stand-in for a real program may work, whatever was wrong with the real one.
        is_shown = goal.has_targets(_examine(run_unchanged(cluster, trial.fork)))
    return trial if is_shown else trial._replace(verdict=Verdict.UNTRIED)


class _FindingsGo:
    """The goal that some findings go, and that no other one comes."""

    def __init__(
        self,
        cluster: ClusterLike,
        targets: Sequence[Concern],
        concerns: Sequence[Concern],
        max_waits: int = len(WAITS),
    ) -> None:
        self.max_waits, self.count = max_waits, 0
        self.cluster, self.keys = cluster, {one.key for one in targets}
        self.links = {_identify(one.miss) for one in targets}
        self.about = {subject for one in targets for subject in one.about}
        # A client's request to the same app may have a finding of its own.
        beside = (one for one in _list_parts(concerns) if one.key.app in self.about)
        self.affected = self.about.union(*(one.about for one in beside))
        self.known = {one.key for one in _list_parts(concerns)} - self.keys
        self.gained: set[Key] = set()

    def has_targets(self, parts: Iterable[Concern]) -> bool:
        """Check for one of the findings, unless it now has another broken link behind it."""
        return any(
            one.key in self.keys and (one.miss is None or _identify(one.miss) in self.links)
            for one in parts
        )

    def __call__(self, fork: ClusterLike) -> bool | None:
        problems = Problems(fork)
        parts = _list_parts(run_checkup(problems))
        self.count += 1
        if self.has_targets(parts):
            return None if self.count < self.max_waits else False
        gained = {one.key for one in parts if one.key not in self.known}
        if gained:
            # A finding that is seen only once may belong to the rollout.
            self.gained, lasting = gained, gained & self.gained
            # So may a failing probe, until even a slow program has had the time to start.
            has_link = any(one.miss and one.key in lasting for one in parts)
            if not (has_link or (lasting and self.count >= MAX_START_WAITS)):
                return None
            # Another app may have been about to fail anyway.
            expected = {one.key for one in _examine(run_unchanged(self.cluster, fork))} - self.keys
            if not lasting <= expected:
                return False
            self.known |= expected
            if not gained <= expected:
                return None
        passing = (one for one in list_troubles(problems) if one.is_passing)
        apps = (find_app(problems.stored, one.subject) for one in passing)
        return True if self.about.isdisjoint(apps) else None


def _examine(cluster: ClusterLike) -> list[Concern]:
    return _list_parts(run_checkup(Problems(cluster)))


def _list_parts(concerns: Iterable[Concern]) -> list[Concern]:
    return [part for one in concerns for part in one.parts]


def _identify(miss: Miss | None) -> Hashable:
    """Return what a broken link has in common with itself, as any request or fork finds it."""
    if miss is None:
        return None
    ends = miss.wanted, miss.found
    return tuple((get_subject(end.obj), end.path, str(end.value)) for end in ends if end.obj)
