"""The cluster before a story and now, and what the user's action has touched in between."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from functools import cached_property
from itertools import filterfalse
from typing import NamedTuple, cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, controller_of, get, uid_of
from kubelab.explain.apps.reach import ActionReach
from kubelab.explain.health.inference import (
    count_restarts,
    get_subject,
    is_active,
    is_deleted,
    is_ready,
)
from kubelab.explain.health.problems import IN_PROGRAM, WORKLOADS, Problem, Problems
from kubelab.explain.health.summary import list_troubles
from kubelab.explain.readers.field_changes import list_changed_fields
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import BOOT_NS, Milestone, is_well_formed
from kubelab.explain.records.actions import is_action
from kubelab.explain.records.holds import find_subject
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

OWNERS = (*WORKLOADS, "CronJob")
# These change what a pod reads, and not the pod.
NEW_FILES = (MilestoneKind.REFRESHED, MilestoneKind.RELOADED)


def is_system(subject: Subject) -> bool:
    return subject.key.startswith("kube-system/")


def is_failing(problem: Problem) -> bool:
    """Check whether a problem keeps its subject from its desired state."""
    root = problem.root
    if root.reason == Reason.RESTARTS:
        return bool(root.values["may_recur"])
    # A claim may wait for its first pod, but a pod that waits for such a claim is stuck.
    return problem.reason != Reason.FIRST_CONSUMER


class App(NamedTuple):
    """A workload, or a pod without one. `pods` includes the pods that have ended."""

    obj: Obj
    pods: list[Obj]
    problem: Problem | None

    @property
    def subject(self) -> Subject:
        return get_subject(self.obj)

    @property
    def active(self) -> list[Obj]:
        return list(filter(is_active, self.pods))

    @property
    def state(self) -> object:
        """What differs between two moments if the app has changed."""
        kept = [pod for pod in self.pods if not is_deleted(pod)]
        pods = [(uid_of(pod), get(pod, "status", "phase"), count_restarts(pod)) for pod in kept]
        reason = self.problem and self.problem.root_cause.reason
        return uid_of(self.obj), get(self.obj, "spec", "suspend"), sorted(pods), reason


class State:
    """The apps and problems of a cluster just after an event, or now."""

    def __init__(self, cluster: ClusterLike, event: int | None = None) -> None:
        self.problems = Problems(cluster, event)
        self.failures = {one.subject: one for one in self.problems.list_all() if is_failing(one)}
        self.apps: dict[Subject, App] = {}
        for kind in (*OWNERS, "Pod"):
            for obj in self.list_kind(kind):
                if get(controller_of(obj), "kind") not in OWNERS:
                    self._add_app(obj)
        self._owners = {
            get_subject(part): subject
            for subject, app in self.apps.items()
            for part in (*self.problems.stored.list_owned(app.obj), *app.pods)
        }

    def _add_app(self, obj: Obj) -> None:
        problem = self.problems.find_for(obj)
        problem = problem if problem and is_failing(problem) else None
        self.apps[get_subject(obj)] = App(obj, self.problems.stored.list_pods(obj), problem)

    def list_kind(self, kind: str) -> list[Obj]:
        return self.problems.stored.list_kind(kind) if self.problems.has_api else []

    def find(self, subject: Subject) -> Obj | None:
        obj = find_subject(self.problems.stored.moment, subject) if self.problems.has_api else None
        return obj if obj and is_well_formed(obj) else None

    def get_owner(self, subject: Subject) -> Subject:
        """Return the app that an object is part of, or else the object itself."""
        return self._owners.get(subject, subject)


def find_action(cluster: ClusterLike, start: int) -> Event | None:
    """Return the action that begins a story, if the state before it is still known."""
    trace = cluster.trace
    is_known = trace.begins + 1 < start <= len(trace)
    return trace[start - 1] if is_known and is_action(cluster, trace[start - 1]) else None


class Comparison:
    """The two states of a story. Without an action, both are the present."""

    def __init__(
        self,
        cluster: ClusterLike,
        action: Event | None,
        before: State | None,
        milestones: Sequence[Milestone],
        reach: ActionReach,
    ) -> None:
        self.reach = reach
        milestones = [one for one in milestones if reach.includes(one.target)]
        self.cluster, self.action, self.milestones = cluster, action, milestones
        self.now = State(cluster)
        self.before = before or self.now
        self.is_fault = action is not None and action.target == "faults"
        self.is_power_cut = bool(action and action.verb == "halt" and action.detail.get("node"))
        self.undoes_fault = bool(action and self.is_fault and action.verb in ("begin", "heal"))
        # The user's last write to each object.
        self.writes = {one.subject: one for one in milestones if one.is_user and one.subject.kind}

    def get_owner(self, subject: Subject) -> Subject:
        owner = self.now.get_owner(subject)
        return self.before.get_owner(subject) if owner == subject else owner

    @cached_property
    def touched(self) -> set[Subject]:
        """The objects that the action was aimed at, and their apps."""
        subjects = set(self.writes)
        if self.action and self.is_fault and "pod" in self.action.detail:
            subjects.add(Subject("Pod", self.action.detail["pod"]))
        return subjects | set(map(self.get_owner, subjects))

    def _includes(self, subject: Subject) -> bool:
        # A CronJob also has the result of a Job that the user has created from it.
        if subject.kind == "CronJob" and subject in self.touched:
            if any(one.kind == "Job" for one in self.writes):
                return True
        return self.reach.includes(subject)

    def list_fields(self, subject: Subject) -> tuple[str, ...]:
        """Return the paths at which an object differs from what it was before the story."""
        old, new = self.before.find(subject), self.now.find(subject)
        return tuple(one.path for one in list_changed_fields(old, new)) if old and new else ()

    def find_earlier_problem(self, subject: Subject) -> Problem | None:
        """Return what was wrong with an object at the start, unless that was a normal stage."""
        problem = self.before.failures.get(subject) if self.action else None
        return problem if problem and problem.is_lasting else None

    def is_unchanged(self, problem: Problem) -> bool:
        """Check whether a problem, or its app's, had the same root cause before the story.

        That of an object beyond the action's reach is never news.
        """
        if not self._includes(problem.subject):
            return True
        if self.action and problem.reason == Reason.LEFT_OVER:
            return self.get_owner(problem.subject) not in self._mentioned
        subjects = problem.subject, self.get_owner(problem.subject)
        earlier = filter(None, map(self.find_earlier_problem, subjects))
        return any(_identify_cause(one) == _identify_cause(problem) for one in earlier)

    def keeps_old_trouble(self, subject: Subject) -> bool:
        """Check for an object whose earlier problem or cycle the action was not meant to end.

        The action may well have reached it, as when a drain moves a crashing pod.
        """
        if subject in self.touched or self.action is None:
            return False
        if earlier := self.find_earlier_problem(subject):
            if earlier.reason == Reason.ROLLOUT and self._has_lost_ready_pod(subject):
                # The old pods of a stuck rollout still serve, so it is part of the fault's result.
                return False
            if self._is_worse(subject, earlier) or self._has_next_fault(subject, earlier):
                return False
            if setting := earlier.root.setting:
                return setting in self.now.problems.settings.changed
            return earlier.root.subject not in self.touched
        if subject.kind == "CronJob" and self.reach.includes(subject):
            # Its runs show the result of a write, whereas a fault matters more than they do.
            return self.is_fault
        return self.reach.is_endless(subject)

    def _is_worse(self, subject: Subject, earlier: Problem) -> bool:
        """Check whether the action has left a troubled app with even fewer Ready pods."""
        old, new = self.before.apps.get(subject), self.now.apps.get(subject)
        if not (old and new and self.reach.includes(subject)) or self.now.problems.hides_causes:
            return False
        if earlier.root.reason in IN_PROGRAM and earlier.reason != Reason.ROLLOUT:
            # The pods of a failing program are Ready now and then.
            return False
        return sum(map(is_ready, new.active)) < sum(map(is_ready, old.active))

    def _has_next_fault(self, subject: Subject, earlier: Problem) -> bool:
        """Check whether a repair has only left an app to another fault."""
        problem = self.now.failures.get(subject)
        if not (problem and self.undoes_fault) or self.now.problems.hides_causes:
            return False
        return problem.root.is_fault and problem.root_cause != earlier.root_cause

    def _has_lost_ready_pod(self, subject: Subject) -> bool:
        """Check whether a fault has cost an app a pod that was Ready, except in a task."""
        old, new = self.before.apps.get(subject), self.now.apps.get(subject)
        if not (old and new and self.is_fault) or self.now.problems.hides_causes:
            return False
        kept = set(map(uid_of, new.active))
        return any(is_ready(pod) and uid_of(pod) not in kept for pod in old.active)

    @cached_property
    def restless(self) -> set[Subject]:
        """The apps beyond the action's reach that change by themselves."""
        outside = filterfalse(self.reach.includes, self.before.apps)
        return {
            one
            for one in outside
            if self.reach.is_endless(one)
            or one not in self.now.apps
            or self.before.apps[one].state != self.now.apps[one].state
        }

    @cached_property
    def _mentioned(self) -> set[Subject]:
        return {self.get_owner(one.subject) for one in self.milestones} | self.touched

    @cached_property
    def booted(self) -> set[Subject]:
        """The nodes and system apps that a new cluster has started by itself since the action."""
        if self.action is None or self.action.ns - self.cluster.trace[0].ns >= BOOT_NS:
            return set()
        nodes = set(map(get_subject, self.now.list_kind("Node")))
        nodes -= set(map(get_subject, self.before.list_kind("Node")))
        added = (one for one in self.milestones if one.kind is MilestoneKind.NODE_CREATED)
        nodes -= {*self.writes, *(one.subject for one in added)}
        earlier = {subject: app.state for subject, app in self.before.apps.items()}
        apps = {
            subject for subject, app in self.now.apps.items() if app.state != earlier.get(subject)
        }
        return nodes | set(filter(is_system, apps - self._mentioned))

    @cached_property
    def changed(self) -> list[App]:
        """The apps that the story has changed. Those that the user wrote come first."""
        # A pod that was not Ready for a while ends as it began, but the story has told of it.
        steps = (one for one in self.milestones if one.kind not in NEW_FILES)
        told = {one.subject for one in steps if not one.is_user}
        changed = [
            app
            for subject, app in (self.now.apps.items() if self.action else ())
            if subject not in self.before.apps
            or self.before.apps[subject].state != app.state
            or not told.isdisjoint(map(get_subject, app.active))
        ]
        changed = [app for app in changed if self._includes(app.subject)]
        changed = [app for app in changed if app.subject not in self.booted]
        changed.sort(key=lambda app: (app.subject not in self.writes, app.obj["kind"] == "Pod"))
        return changed

    def measure_delay(self, subject: Subject, kinds: Sequence[MilestoneKind] = ()) -> int:
        """Return the time from the action to the last milestone of an object or of its pods."""
        if not self.reach.is_caused(subject):
            return 0
        namespace, _, name = subject.key.rpartition("/")
        for one in reversed(self.milestones):
            is_part = one.workload == name and one.subject.key.startswith(f"{namespace}/")
            if self.action and (is_part or one.subject == subject):
                if not kinds or one.kind in kinds:
                    return one.ns - self.action.ns
        return 0

    def list_troubles(self) -> list[Problem]:
        """List what is wrong now, with similar pods as one. The value `owner` is their app."""
        own = []
        system_pods: Counter[tuple[object, str]] = Counter()
        for one in filter(is_failing, list_troubles(self.now.problems)):
            state = one.values.get("status"), one.root.brief
            # The system's pods on a failed node are part of that node's fault, and only counted.
            if one.subject.kind == "Pod" and is_system(one.subject) and _is_on_bad_node(one):
                system_pods[state] += cast("int", one.values.get("pods", 0))
            else:
                own.append((one, self.get_owner(one.subject), state))
        return [
            one._replace(values={**one.values, "owner": owner, "system_pods": system_pods[state]})
            for one, owner, state in own
        ]


def _identify_cause(problem: Problem) -> object:
    root = problem.root
    return root.values if root.setting else problem.root_cause.reason


def _is_on_bad_node(problem: Problem) -> bool:
    return any(one.subject.kind == "Node" for one in problem.chain)
