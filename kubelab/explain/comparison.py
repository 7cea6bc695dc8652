"""Compare the present with the moment before a story: what was touched, and what falls short."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, get, name_of, uid_of
from kubelab.api.podstatus import is_true
from kubelab.api.status_conditions import get_condition
from kubelab.explain import outcomes
from kubelab.explain.actions import is_action
from kubelab.explain.holds import find_subject, format_duration, name_subject
from kubelab.explain.inference import get_subject, is_active, is_deleted
from kubelab.explain.milestone_kinds import MilestoneKind
from kubelab.explain.milestones import Milestone, get_workload
from kubelab.explain.outcomes import App, name_app
from kubelab.explain.problems import Problem, Problems
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.plurals import format_count
from kubelab.sim.reasons import Subject

# An ending tells of this many apps.
MAX_RESULTS = 3
# The problems that keep nothing from its desired state.
HARMLESS = ("restarts", "first consumer")


def is_system(subject: Subject) -> bool:
    return subject.key.startswith("kube-system/")


class Baseline:
    """How the cluster stood just before a story's action. Without an action, it is empty."""

    def __init__(self, cluster: ClusterLike, start: int) -> None:
        trace = cluster.trace
        has_action = trace.begins + 1 < start <= len(trace) and is_action(cluster, trace[start - 1])
        self.action = trace[start - 1] if has_action else None
        self.apps: dict[Subject, App] = {}
        self.troubled: set[Subject] = set()
        self.stopped: set[str] = set()
        self.nodes = 0
        if has_action:
            problems = Problems(cluster, start - 1)
            self.apps = outcomes.read_apps(problems)
            self.troubled = {one.subject for one in problems.list_all() if not one.is_passing}
            self.stopped = problems.outages.stopped
            self.nodes = len(problems.stored.list_kind("Node")) if problems.has_api else 0


class Comparison:
    """The differences that a story has made."""

    def __init__(
        self, cluster: ClusterLike, before: Baseline, milestones: Sequence[Milestone]
    ) -> None:
        self.cluster, self.before, self.milestones = cluster, before, milestones
        self.action = action = before.action
        self.is_power_cut = bool(action and action.verb == "halt" and action.detail.get("node"))
        self.problems = Problems(cluster)
        self.apps = outcomes.read_apps(self.problems)
        # The label of the user's last write to each object, by its kind and name.
        self.written = {
            (one.subject.kind, one.name): one.kind
            for one in milestones
            if one.is_user and one.subject.kind
        }

    def is_written(self, subject: Subject) -> bool:
        return (subject.kind, subject.key.rpartition("/")[2]) in self.written

    @cached_property
    def changed(self) -> dict[Subject, App]:
        """The apps that the story has touched. Those that the user wrote come first."""
        # A pod that was not Ready for a while ends as it began, but the story has told of it.
        told = {one.name for one in self.milestones if one.subject[0] == "Pod" and not one.is_user}
        changed = [
            subject
            for subject, app in (self.apps.items() if self.action else ())
            if subject not in self.before.apps
            or self.before.apps[subject].state != app.state
            or any(name_of(pod) in told for pod in app.active)
        ]
        own = [one for one in changed if self.is_written(one) or not is_system(one)]
        order = sorted(
            own or changed, key=lambda one: (not self.is_written(one), one.kind == "Pod")
        )
        return {subject: self.apps[subject] for subject in order}

    @cached_property
    def arrived(self) -> list[App]:
        """The changed apps that have reached their desired state."""
        apps = self.changed.values()
        return [app for app in apps if not app.problem or app.problem.root.reason in HARMLESS]

    def list_stuck(self) -> list[Problem]:
        """Return the goals that were not reached. Older ones count if nothing else has changed."""
        is_repair = any(get_subject(app.obj) in self.before.troubled for app in self.arrived)
        has_own = any(not is_system(one) or self.is_written(one) for one in self.changed)
        problems = [app.problem for app in self.apps.values() if app.problem]
        for problem in self.problems.list_all():
            subject = problem.subject
            if subject.kind == "Service":
                # A Service is expected to lose its endpoints along with its app.
                is_side_effect = (self.changed or self.removals) and not self.is_written(subject)
                problems += [] if is_repair or is_side_effect else [problem]
            elif subject.kind not in (*outcomes.OWNERS, "Pod") or problem.reason == "retry":
                problems.append(problem)
        problems = [
            one
            for one in problems
            if one.root.reason not in HARMLESS
            and (one.subject in self.changed or not (has_own and is_system(one.subject)))
        ]
        stuck = [
            one
            for one in problems
            if self.is_written(one.subject) or one.subject not in self.before.troubled
        ]
        if not (stuck or self.arrived or self.removals):
            stuck = [one for one in problems if one.subject in self.changed]
        return sorted(
            stuck, key=lambda one: (one.subject not in self.apps, not self.is_written(one.subject))
        )

    def describe_arrival(self, app: App) -> str:
        """Say what an app has come to, and how long that took."""
        old = self.before.apps.get(get_subject(app.obj))
        text = outcomes.describe_success(old, app)
        if app.obj["kind"] == "CronJob" or get(app.obj, "spec", "suspend"):
            return text
        for former in self.before.apps.values() if app.obj["kind"] == "Pod" and not old else ():
            for pod in (one for one in former.pods if uid_of(one) == uid_of(app.obj)):
                return f"{get_workload(pod)} has released pod {name_of(pod)}, which keeps running"
        # An app has arrived when its last pod becomes Ready, even if old pods take longer to stop.
        stamps = [get_condition(pod, "Ready").get("lastTransitionTime") for pod in app.active]
        ready_ns = max((parse_timestamp(one) + SECOND for one in stamps if one), default=0)
        times = self._list_times(name_of(app.obj))
        is_ready_later = self.action and ready_ns > self.action.ns + SECOND
        times = [ns for ns in times if ns <= ready_ns] if is_ready_later else times
        return text + self._describe_delay(times, ", which took" if " now " in text else " after")

    def _list_times(self, name: str) -> list[int]:
        return [one.ns for one in self.milestones if name in (one.workload, one.name)]

    def _describe_delay(self, times: list[int], words: str = " after") -> str:
        if not (self.action and times) or times[-1] - self.action.ns < SECOND // 2:
            return ""
        length = format_duration(times[-1] - self.action.ns, exact_below=120)
        return f", {length} after the power cut" if self.is_power_cut else f"{words} {length}"

    @cached_property
    def removals(self) -> list[str]:
        """A clause for each namespace and app that is gone, and each Job that came and went."""
        moment = self.problems.stored.moment
        gone = {key: app for key, app in self.before.apps.items() if not find_subject(moment, key)}
        known = {name_app(one) for one in (*self.apps, *self.before.apps)}
        clauses = []
        for kind, name in self.written:
            if kind == "Namespace" and not find_subject(moment, Subject(kind, name)):
                inside = [gone.pop(one) for one in list(gone) if one.key.startswith(f"{name}/")]
                pods = [pod for app in inside for pod in app.pods]
                clauses.append(self._describe_removal(kind, name, pods))
            elif kind == "Job" and f"Job {name}" not in known:
                clauses += self._iter_removed_job(name)
        for subject, app in gone.items():
            if len(clauses) < MAX_RESULTS and (not is_system(subject) or self.is_written(subject)):
                clauses.append(self._describe_removal(subject.kind, name_of(app.obj), app.pods))
        return clauses

    def iter_recreated(self) -> Iterator[str]:
        """Name the objects other than pods that the user deleted, and that exist again."""
        for (kind, name), label in self.written.items():
            if label is MilestoneKind.USER_DELETED and kind != "Pod":
                with suppress(ApiError):
                    objects = self.problems.stored.list_kind(kind)
                    if any(name_of(one) == name and not is_deleted(one) for one in objects):
                        yield f"{kind} {name} was created again"

    def _describe_removal(self, kind: str, name: str, pods: list[Obj]) -> str:
        text = f"{name_subject(Subject(kind, name))} is gone"
        text += self._describe_delay(self._list_times(name))
        if kind == "Pod":
            return f"{text}, and no controller replaces it"
        listed = set(map(uid_of, filter(is_active, self.problems.stored.list_kind("Pod"))))
        if kept := sum(uid_of(pod) in listed for pod in pods):
            return f"{text}, but has left {format_count(kept, 'pod')} running"
        return f"{text}, along with its {format_count(len(pods), 'pod')}" if pods else text

    def _iter_removed_job(self, name: str) -> Iterator[str]:
        last = [one for one in self.milestones if (one.subject.kind, one.name) == ("Job", name)][-1]
        for job in self.cluster.at(event=last.event - 1).list("Job"):
            if name_of(job) == name:
                pods = format_count(get(job, "status", "succeeded", default=0), "successful pod")
                verb = "completed" if is_true(job.get("status"), "Complete") else "failed"
                delay = self._describe_delay([last.ns])
                yield f"Job {name} {verb} with {pods}, and is gone{delay}"
