"""Keep out of a story what was going on anyway, such as a crash loop or a CronJob.

A workload is a bystander if it was going in circles when the action came. Its usual milestones and
its timers are ignored, until the user changes it or something that it depends on.
"""

from __future__ import annotations

import re
from collections.abc import Container
from itertools import islice
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.index import index_of
from kubelab.explain.past import split_name
from kubelab.explain.readers.milestone_kinds import NETWORK, MilestoneKind
from kubelab.explain.readers.milestones import (
    SYSTEM,
    Milestone,
    get_workload,
    strip_schedule_time,
)
from kubelab.explain.readers.transitions import STARTING_REASONS, list_container_statuses
from kubelab.explain.records.actions import REQUEST_VERBS
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.waits import Wait
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.sim.times import parse_timestamp

# The habits of a pod that cannot start, of one that keeps crashing, and of a CronJob.
RETRYING = (
    MilestoneKind.BLOCKED,
    MilestoneKind.IMAGE_PULL,
    MilestoneKind.PULL_FAILED,
    MilestoneKind.PULL_BACK_OFF,
    MilestoneKind.CANNOT_START,
    MilestoneKind.STALLED,
)
CRASHING = (
    *RETRYING,
    MilestoneKind.RUNNING,
    MilestoneKind.READY,
    MilestoneKind.UNREADY,
    MilestoneKind.PROBE_FAILED,
    MilestoneKind.KILLED,
    MilestoneKind.SIGKILL,
    MilestoneKind.EXITED,
    MilestoneKind.RESTARTED,
    MilestoneKind.CRASH_BACK_OFF,
    MilestoneKind.HOLD,
)
RECURRING = (
    *CRASHING,
    MilestoneKind.CREATED,
    MilestoneKind.SCHEDULED,
    MilestoneKind.INIT_DONE,
    MilestoneKind.POD_COMPLETED,
    MilestoneKind.POD_FAILED,
    MilestoneKind.MARKED_COMPLETE,
    MilestoneKind.MARKED_FAILED,
    MilestoneKind.DELETED,
    MilestoneKind.REMOVED,
    MilestoneKind.POD_REMOVED,
)
# A bystander waits for these only if something has happened to it.
IMPOSED_HOLDS = ("toleration", "node deleted", "grace period")
WORKLOAD_KINDS = ("Pod", "ReplicaSet", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob")
# A pod refers to these by name.
NAMED_KINDS = ("ConfigMap", "Secret", "PersistentVolumeClaim", "ServiceAccount", "Service")
RBAC_KINDS = ("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding")
# The API server admits or refuses another workload's pods whatever these say.
NEUTRAL_KINDS = (*WORKLOAD_KINDS, "ConfigMap", "Secret", "Service", "NetworkPolicy", "Node")
REFUSAL_HOLDS = ("refused", "progress deadline")
FREES_QUOTA = (
    MilestoneKind.USER_DELETED,
    MilestoneKind.EVICTED,
    MilestoneKind.POD_COMPLETED,
    MilestoneKind.POD_FAILED,
    MilestoneKind.POD_REMOVED,
    MilestoneKind.REMOVED,
)
# A program that runs for longer is not in a crash loop, and no other story waits for its end.
SHORT_RUN_NS = 120 * SECOND
# A status gives its times in whole seconds, and a probe's period shifts them further.
RUN_TOLERANCE_NS = 10 * SECOND
MAX_READ_REQUESTS = 10


class Bystander(NamedTuple):
    """A workload that goes in circles.

    Attributes:
        habits: The milestones that it has anyway.
        names: The names in its spec and in its recent requests.
        is_client: Whether it sends requests, and so depends on the rest of the cluster.
        has_volumes: Whether it waits for a volume, which a change on its node can provide.
    """

    habits: Container[MilestoneKind]
    names: Container[str] = ()
    is_client: bool = False
    has_volumes: bool = False

    def depends_on(self, change: Milestone) -> bool:
        """Check whether an action or a change of endpoints may end this workload's trouble."""
        if change.kind is MilestoneKind.ACTION:
            return change.values["may_repair"] and (self.is_client or self.has_volumes)
        if change.subject.kind in NAMED_KINDS and change.name in self.names:
            return True
        if change.subject.kind in RBAC_KINDS:
            return self.habits is CRASHING
        return self.is_client and (change.is_system or change.subject.kind == "NetworkPolicy")


class Bystanders:
    """The bystanders of one story, each under its namespace and name."""

    def __init__(self) -> None:
        self._workloads: dict[tuple[str, str], Bystander] = {}
        # The workloads whose pods the API server keeps refusing, for example because of a quota.
        self._refused: list[tuple[str, str]] = []
        # The workloads of their pods and Jobs.
        self._owners: dict[Subject, str] = {}
        self._ignored_events: set[int] = set()
        # These stay listed even if the story comes to involve them.
        self._crashing: set[tuple[str, str]] = set()

    def begin(self, cluster: ClusterLike, action: Milestone) -> None:
        """Find the bystanders at the moment of an action."""
        if "apiserver-1" not in cluster.world.components:
            return
        moment = cluster.at(event=action.event)
        holds = cluster.world.holds.list_open(action.event)
        lasting = {one.subject.key: one.reason for one in holds if _is_lasting(one, action.ns)}
        for obj in moment.list("CronJob"):
            self._workloads[namespace_of(obj), name_of(obj)] = Bystander(RECURRING)
        for pod in moment.list("Pod"):
            self._read_pod(cluster, action, pod, lasting.get(key_of(pod), ""))
        for hold in holds:
            if hold.reason == "refused" and hold.subject.kind in WORKLOAD_KINDS:
                if owner := get_workload(find_subject(moment, hold.subject) or Obj()):
                    self._owners[hold.subject] = owner
                self._refused.append(self._identify(hold.subject))
        self._involve(action)
        self._involve_refused(action)

    def _read_pod(self, cluster: ClusterLike, action: Milestone, pod: Obj, hold: str) -> None:
        habits, name = _get_habits(pod, hold, action.ns), get_workload(pod) or name_of(pod)
        self._owners[Subject("Pod", key_of(pod))] = name
        if habits is CRASHING:
            self._crashing.add((namespace_of(pod), name))
        if habits is None or namespace_of(pod) == SYSTEM:
            return
        hosts = _list_hosts(cluster, key_of(pod), action.event) if habits is CRASHING else []
        names = set(re.findall(r"[\w.-]+", f"{_list_references(pod)} {hosts}"))
        names |= {one.partition(".")[0] for one in sorted(names)}
        bystander = Bystander(habits, names, bool(hosts), hold == "mount")
        self._workloads.setdefault((namespace_of(pod), name), bystander)

    def admit(self, milestone: Milestone) -> bool:
        """Check whether the next milestone belongs to the story."""
        if not self._workloads and not self._refused:
            return True
        if milestone.workload and milestone.subject.kind in ("Pod", "ReplicaSet"):
            self._owners.setdefault(milestone.subject, milestone.workload)
        if self._is_habit(milestone):
            self._ignored_events.add(milestone.event)
            return False
        if milestone.is_user or milestone.row.topic == NETWORK:
            self._involve(milestone)
        self._involve_refused(milestone)
        return True

    def was_crashing(self, subject: Subject) -> bool:
        """Check whether an app was in a crash loop at the action, even if it was running then."""
        return self._identify(subject) in self._crashing

    def changes_by_itself(self, subject: Subject) -> bool:
        return subject.kind == "CronJob" or self.was_crashing(subject)

    def owns(self, wait: Wait) -> bool:
        """Check whether a wait is one of a bystander's usual timers."""
        if wait.hold is None or wait.hold.reason in IMPOSED_HOLDS:
            return False
        workload = self._identify(wait.hold.subject)
        is_refused = wait.hold.reason in REFUSAL_HOLDS and workload in self._refused
        return is_refused or workload in self._workloads

    def _is_habit(self, milestone: Milestone) -> bool:
        if milestone.row.topic == NETWORK:
            return milestone.cause in self._ignored_events
        if milestone.kind in (MilestoneKind.REFUSED, MilestoneKind.STALLED):
            if self._identify(milestone.source or milestone.subject) in self._refused:
                return True
        bystander = self._workloads.get(self._identify(milestone.target))
        return bystander is not None and milestone.kind in bystander.habits

    def _involve(self, change: Milestone) -> None:
        """Make the workloads that a change reaches part of the story."""
        # A drain evicts whatever it finds, and so is about none of those pods.
        if change.kind is not MilestoneKind.USER_EVICTED:
            self._workloads.pop(self._identify(change.target), None)
        for key, bystander in list(self._workloads.items()):
            is_affected = bystander.is_client or change.kind is MilestoneKind.USER_DELETED
            is_inside = change.subject == Subject("Namespace", key[0])
            if bystander.depends_on(change) or (is_inside and is_affected):
                del self._workloads[key]

    def _involve_refused(self, change: Milestone) -> None:
        """Make the refused workloads part of the story if their next attempt may succeed."""
        changed = self._identify(change.subject) if change.is_user else None
        self._refused = [
            one for one in self._refused if one != changed and not _may_admit(change, one[0])
        ]

    def _identify(self, subject: Subject) -> tuple[str, str]:
        if subject.kind not in WORKLOAD_KINDS:
            return "", ""
        namespace, name = split_name(subject.key)
        if subject.kind == "Job":
            return namespace, strip_schedule_time(name)
        return namespace, self._owners.get(subject, name)


def _may_admit(change: Milestone, namespace: str) -> bool:
    """Check whether a change may let the API server admit pods that it has refused so far."""
    if change.kind is MilestoneKind.ACTION:
        return bool(change.values["may_repair"])
    if change.subject.kind == "Namespace":
        return change.name == namespace
    if split_name(change.subject.key)[0] not in ("", namespace):
        return False
    if change.is_pod:
        return change.kind in FREES_QUOTA
    return change.is_user and change.subject.kind not in NEUTRAL_KINDS


def _is_lasting(hold: Hold, now_ns: int) -> bool:
    is_long_run = hold.reason == "program" and hold.until_ns > now_ns + SHORT_RUN_NS
    return is_long_run or hold.reason == "mount"


def _get_habits(pod: Obj, hold: str, now_ns: int) -> Container[MilestoneKind] | None:
    """Return the milestones that a pod has anyway, or None if it is not a bystander."""
    statuses = list_container_statuses(pod)
    if get(pod, "status", "phase") in ("Succeeded", "Failed"):
        return None
    if any(is_crashing(one, now_ns) for one in statuses):
        return CRASHING
    reasons = [get(one, "state", "waiting", "reason") for one in statuses]
    is_stuck = any(one not in (None, *STARTING_REASONS) for one in reasons)
    return RETRYING if is_stuck or hold else None


def is_crashing(status: Obj, now_ns: int) -> bool:
    """Check whether a container has been restarted, and has not outlived its previous run."""
    last, running = get(status, "lastState", "terminated"), get(status, "state", "running")
    if not last or not running:
        # An init container is ready once it has succeeded.
        return bool(last) and not status.get("ready")
    times = last.get("startedAt"), last.get("finishedAt"), running.get("startedAt")
    if not all(times) or last.get("reason") == "Unknown":
        return False
    started_ns, finished_ns, restarted_ns = map(parse_timestamp, times)
    # One kill from outside is not a loop.
    is_loop = status.get("restartCount", 0) > 1 or last.get("exitCode") != 137
    expected_ns = finished_ns - started_ns + RUN_TOLERANCE_NS
    return is_loop and now_ns - restarted_ns <= expected_ns <= SHORT_RUN_NS


def _list_references(pod: Obj) -> list[object]:
    """Return the parts of a pod's spec that can name another object."""
    spec = pod.get("spec")
    containers = [*(get(spec, "initContainers") or ()), *(get(spec, "containers") or ())]
    parts = [get(spec, name) for name in ("volumes", "imagePullSecrets", "serviceAccountName")]
    fields = ("env", "envFrom", "command", "args")
    return parts + [get(one, name) for one in containers for name in fields]


def _list_hosts(cluster: ClusterLike, pod: str, until: int) -> list[str]:
    """Return the names and addresses that a pod has most recently tried to reach."""
    numbers = index_of(cluster, "requesting pods", _get_client).iter_backward(pod, until)
    details = [cluster.trace[one - 1].detail for one in islice(numbers, MAX_READ_REQUESTS)]
    return [str(one.get("host") or one.get("name")) for one in details]


def _get_client(event: Event) -> str:
    is_request = event.verb in REQUEST_VERBS and event.target.startswith("tools/")
    return str(event.detail.get("pod", "")) if is_request else ""
