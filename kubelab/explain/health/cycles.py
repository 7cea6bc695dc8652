"""Recognize a story that goes in circles without ever coming to rest."""

from __future__ import annotations

from collections import Counter

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import split_name
from kubelab.explain.readers.milestone_kinds import NETWORK, MilestoneKind
from kubelab.explain.readers.milestones import NEW, Milestone, strip_schedule_time
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject

# The same thing happens to the same object this often, with nothing new in between.
MAX_ROUNDS = 6
# A retry that comes this often, with nothing new in between, no longer keeps a story going.
MAX_RETRIES = 16
# A story tells of this many runs of a CronJob, and of this many refusals of the same request.
MAX_RUNS = MAX_REFUSALS = 2
# Work that has led to no milestone for this long will not bring a story any further.
MAX_SILENCE_NS = 120 * SECOND
# A workload's pods go in circles when the replacement is thrown out this often in a row.
MAX_GENERATIONS = 3
OUSTING_KINDS = (MilestoneKind.EVICTED, MilestoneKind.PREEMPTED)


def _is_round(milestone: Milestone) -> bool:
    """Check for a change that counts as a round. Retries do not, because they slow down."""
    return milestone.row.topic != NETWORK and not milestone.row.is_minor


def _identify(milestone: Milestone) -> object:
    rule = milestone.hold and (milestone.hold.reason, milestone.hold.on)
    return milestone.subject, milestone.case, milestone.note, rule


class CycleDetector:
    """Counts the repeats in a story. `began` is the latest event that brought something new."""

    def __init__(self) -> None:
        self.began = 0
        self._known: set[object] = set()
        self._rounds: Counter[object] = Counter()
        self.repeated: Milestone | None = None
        # The objects whose later retries the story leaves out.
        self.muted: set[Subject] = set()
        self._refusals: Counter[object] = Counter()
        self._runs: Counter[Subject] = Counter()
        self._kills: Counter[Subject] = Counter()
        self._cron_jobs: dict[Subject, Subject] = {}
        # A pod of a workload is one generation younger than the last one that was thrown out.
        self._generations: dict[Subject, int] = {}
        self._ousted_generations: Counter[tuple[str, str]] = Counter()
        self._failed_pods = 0
        # The workloads are checked again when this many pods have failed.
        self._next_check = MAX_ROUNDS

    def add(self, milestone: Milestone) -> None:
        self._failed_pods += (milestone.age, milestone.kind) == (NEW, MilestoneKind.POD_FAILED)
        self._count_run(milestone)
        if milestone.kind is MilestoneKind.KILLED:
            self._kills[milestone.subject] += 1
        key, generation = _identify(milestone), self._track_generation(milestone)
        if generation > 1 and milestone.step in self._known:
            # The pod has a new name, but the same happens to it as to the one that it replaces.
            if generation >= MAX_GENERATIONS and milestone.kind in OUSTING_KINDS:
                self.repeated = self.repeated or milestone
        elif key not in self._known or milestone.is_user:
            self._known.update((key, milestone.step))
            self._rounds.clear()
            self.began, self.repeated = milestone.event, None
        else:
            self._rounds[key] += 1
            if self._rounds[key] >= MAX_ROUNDS and _is_round(milestone):
                self.repeated = self.repeated or milestone

    def is_news(self, milestone: Milestone, *, is_retrying: bool) -> bool:
        """Check whether a later milestone would be more than another retry or CronJob run."""
        name = strip_schedule_time(milestone.workload or milestone.name)
        if any(one.key.endswith(f"/{name}") for one in self._runs):
            return False
        if is_retrying:
            return milestone.step not in self._known
        return _is_round(milestone) or _identify(milestone) not in self._known

    def is_cycling(self, cluster: ClusterLike) -> bool:
        """Check for a repeating change, or for pods that fail as fast as they are replaced."""
        if self.repeated or self._failed_pods < self._next_check:
            return self.repeated is not None
        for problem in Problems(cluster).list_all():
            if (
                problem.reason in (Reason.DEGRADED, Reason.ROLLOUT)
                and problem.root.reason == Reason.FAILED
            ):
                return True
        self._next_check = 2 * self._failed_pods
        return False

    def is_echo(self, milestone: Milestone) -> bool:
        """Check for a retry that will go on forever, such as a node's refused request."""
        if milestone.row.is_minor and self._rounds[_identify(milestone)] >= MAX_RETRIES:
            self.muted.add(milestone.subject)
            return True
        if milestone.kind is not MilestoneKind.REFUSED or "/" not in milestone.actor:
            return False
        key = milestone.actor, milestone.values["message"]
        self._refusals[key] += 1
        return self._refusals[key] > MAX_REFUSALS and not milestone.actor.startswith("operator/")

    def is_endless(self, hold: Hold | None, quiet_ns: int) -> bool:
        """Check for a wait that others will follow: a CronJob's, or that of a program's loop."""
        if hold is None:
            return False
        if hold.reason == Reason.PROGRAM and hold.since_ns > quiet_ns + MAX_SILENCE_NS:
            return True
        if hold.reason == Reason.PROBE_FAILS and hold.until_ns > quiet_ns + MAX_SILENCE_NS:
            # A probe that takes this long to kill a container never leads to a back-off.
            return self._kills[hold.subject] >= MAX_RUNS
        is_start = hold.reason == Reason.PULLING
        return (
            self._runs[self._cron_jobs.get(hold.subject, hold.subject)] >= MAX_RUNS and not is_start
        )

    def _track_generation(self, milestone: Milestone) -> int:
        """Return the generation of a milestone's pod, or 0 if it predates the last action."""
        if milestone.is_user:
            self._generations.clear()
            self._ousted_generations.clear()
        if not (milestone.is_pod and milestone.workload):
            return 0
        pod = milestone.subject
        workload = split_name(pod.key)[0], milestone.workload
        ousted = self._ousted_generations[workload]
        if milestone.kind is MilestoneKind.CREATED:
            self._generations[pod] = ousted + 1
        generation = self._generations.get(pod, 0)
        if milestone.kind in OUSTING_KINDS:
            self._ousted_generations[workload] = max(ousted, generation)
        return generation

    def _count_run(self, milestone: Milestone) -> None:
        """Trace a new Job or pod back to its CronJob, since each run has new names."""
        source, subject = milestone.source, milestone.subject
        if source is None or subject in self._cron_jobs:
            return
        if (source.kind, subject.kind) == ("CronJob", "Job"):
            self._cron_jobs[subject] = source
            self._runs[source] += milestone.kind is MilestoneKind.CREATED
        elif source in self._cron_jobs:
            self._cron_jobs[subject] = self._cron_jobs[source]
