"""Count a CronJob's runs and a Job's attempts, and say what happened when two runs met.

A CronJob deletes its old Jobs, so its runs are counted from the story's milestones.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.status_conditions import get_condition, is_condition_true
from kubelab.api.objects import Obj, get
from kubelab.control_plane.controllers.cronjob.cronjob_controller import (
    MAX_MISSED_SCHEDULES,
    count_due_runs,
)
from kubelab.control_plane.controllers.job.completion import is_finished
from kubelab.explain.endings.comparison import App, Comparison
from kubelab.explain.endings.record import Fact
from kubelab.explain.health.inference import get_subject, is_deleted
from kubelab.explain.index import MAX_SCANNED_EVENTS
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Decision

VERBS = {MilestoneKind.USER_EVICTED: "evicted", MilestoneKind.USER_DELETED: "deleted"}


def list_attempt_facts(job: Obj) -> list[Fact]:
    """Return the limit that has ended a Job, and its failed pods if they were its attempts."""
    failed, limit = get(job, "status", "failed", default=0), get(job, "spec", "backoffLimit")
    reason = get_condition(job, "Failed").get("reason")
    if reason == "DeadlineExceeded" and (seconds := get(job, "spec", "activeDeadlineSeconds")):
        return [Fact("time limit", {"seconds": seconds})]
    if not failed or not is_finished(job):
        return []
    if reason is None:
        return [Fact("failed before", {"count": failed})]
    is_replaced = get(job, "spec", "template", "spec", "restartPolicy") == "Never"
    if reason == "BackoffLimitExceeded" and is_replaced:
        facts = [Fact("attempts", {"count": failed, "limit": limit})]
        done, wanted = get(job, "status", "succeeded"), get(job, "spec", "completions")
        if done and wanted:
            facts.append(Fact("completions", {"count": done, "wanted": wanted}))
        return facts
    return []


def iter_disruptions(story: Comparison, app: App) -> Iterator[Fact]:
    """Yield the pods that the user has removed from a Job, which counts them as failures."""
    old, spec = story.before.apps.get(app.subject), app.obj["spec"]
    # These settings can exempt such a pod, or count it against another limit.
    if old is None or spec.keys() & {"podFailurePolicy", "backoffLimitPerIndex"}:
        return
    pods = set(map(get_subject, old.active))
    pods -= {one.subject for one in story.milestones if one.kind is MilestoneKind.POD_COMPLETED}
    removals = [one for one in story.writes.values() if one.subject in pods and one.kind in VERBS]
    earlier, failed = (get(one.obj, "status", "failed", default=0) for one in (old, app))
    if 0 < len(removals) <= failed - earlier:
        values = {"verb": VERBS[removals[0].kind], "count": len(removals), "job": app.subject}
        yield Fact("disrupted", {**values, "limit": spec.get("backoffLimit")})


class Runs:
    """The Jobs that one CronJob has had during a story."""

    def __init__(self, story: Comparison, app: App) -> None:
        self.story, self.app = story, app
        jobs = story.now.problems.stored.list_owned(app.obj)
        self.active = sum(not is_finished(one) and not is_deleted(one) for one in jobs)
        self.written = [one for one in jobs if get_subject(one) in story.writes]
        decided = [one for one in story.milestones if one.source == app.subject]
        self.decisions = [one.decision for one in decided if one.decision]
        self.jobs = {one.subject for one in decided} | set(map(get_subject, jobs))

    def find_result(self) -> Fact:
        for job in self.written:
            if is_condition_true(job, "Complete"):
                return Fact("own run", {"job": get_subject(job)})
        state = Fact("active Jobs" if self.active else "no active Job", {"count": self.active})
        if get(self.app.obj, "spec", "suspend"):
            state = Fact("suspended with Jobs" if self.active else "suspended", state.values)
        elif self.active > 1:
            state = Fact("overlapping Jobs", state.values)
        elif not self.active and (missed := self._count_missed()):
            bound = Fact("at least") if missed > MAX_MISSED_SCHEDULES else None
            state = Fact("missed runs", {"count": missed, "bound": bound})
        return state

    def _count_missed(self) -> int:
        """Count the runs that have not started since the action, or since a later edit."""
        write, cluster = self.story.writes.get(self.app.subject), self.story.cluster
        start = cluster.trace[write.event - 1] if write else self.story.action
        # The controller needs a moment to start a run that has just become due.
        return count_due_runs(self.app.obj, start.ns, cluster.world.now - SECOND) if start else 0

    def iter_details(self) -> Iterator[Fact]:
        yield from self._iter_conflicts()
        completed = self._count(MilestoneKind.MARKED_COMPLETE)
        failed = self._count(MilestoneKind.MARKED_FAILED)
        # Otherwise, the story may have left out some runs as routine.
        if (completed or failed) and self.app.subject in self.story.writes:
            name = "mixed runs" if completed and failed else "bad runs" if failed else "good runs"
            since = Fact("since change" if self.app.subject in self.story.before.apps else "so far")
            counts = {"completed": completed, "failed": failed}
            yield Fact(name, {**counts, "since": since, "bound": self._find_bound()})
        for one in self._list_decisions(DecisionReason.DELETE_OLD_JOB)[-1:]:
            yield Fact("history", one.values)

    def _iter_conflicts(self) -> Iterator[Fact]:
        # A run that was held back before the story began has no milestone in it.
        holds = [one.hold for one in self.story.milestones if one.subject == self.app.subject]
        still_open = self.story.cluster.world.holds.list_open()
        holds += [one for one in still_open if one.subject == self.app.subject]
        if self._list_decisions(DecisionReason.OVERLAP_JOB):
            yield Fact("Allow")
        elif replaced := {
            one.values["job"] for one in self._list_decisions(DecisionReason.REPLACE_JOB)
        }:
            yield Fact("Replace", {"count": len(replaced), "bound": self._find_bound()})
        elif any(hold and hold.reason == Reason.FORBID for hold in holds):
            yield Fact("Forbid")

    def _find_bound(self) -> Fact | None:
        """Qualify a count if the story is too long to have been read in full."""
        start = self.story.action.id if self.story.action else 0
        is_partial = len(self.story.cluster.trace) - start > MAX_SCANNED_EVENTS
        return Fact("at least") if is_partial else None

    def _list_decisions(self, reason: str) -> list[Decision]:
        return [one for one in self.decisions if one.reason == reason]

    def _count(self, kind: MilestoneKind) -> int:
        return len(self.jobs & {one.subject for one in self.story.milestones if one.kind is kind})
