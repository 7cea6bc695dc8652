"""Decide what an update of a pod means."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.podstatus import is_true
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, get
from kubelab.explain.readers.field_changes import has_changed
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Transition
from kubelab.explain.readers.transitions import (
    STARTING_REASONS,
    classify_unscheduled,
    describe_exit,
    explain_unschedulable,
    get_container,
    list_container_statuses,
)
from kubelab.explain.records.logs import ERROR_LINE
from kubelab.explain.sentences import unwrap_start_error
from kubelab.node.kubelet.pod.container_actions import is_sidecar
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.tree import EMPTY

BACK_OFFS = {
    "CrashLoopBackOff": MilestoneKind.CRASH_BACK_OFF,
    "ImagePullBackOff": MilestoneKind.PULL_BACK_OFF,
}


def iter_pod_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    phase, node = get(new, "status", "phase"), get(new, "spec", "nodeName")
    if not node:
        yield from _iter_rejection(old, new)
    elif not get(old, "spec", "nodeName"):
        yield Transition(MilestoneKind.SCHEDULED, node)
    elif phase not in ("Succeeded", "Failed"):
        yield from _iter_progress(old, new)
    elif has_changed(old, new, "status", "phase"):
        yield _read_failure(new) if phase == "Failed" else Transition(MilestoneKind.POD_COMPLETED)


def _iter_rejection(old: Obj, new: Obj) -> Iterator[Transition]:
    """Yield the scheduler's first failure."""
    message = explain_unschedulable(new)
    if message and not explain_unschedulable(old):
        is_error = classify_unscheduled(new) == Reason.SCHEDULER_ERROR
        yield Transition(MilestoneKind.NO_NODE, message, Obj(is_error=is_error))


def _read_failure(pod: Obj) -> Transition:
    ends = [get(one, "state", "terminated") for one in list_container_statuses(pod)]
    code = next((f"exit {describe_exit(end)}" for end in ends if get(end, "exitCode")), "")
    disruption = get_condition(pod, "DisruptionTarget")
    reason = get(pod, "status", "reason") or code or disruption.get("reason", "")
    values = Obj(
        is_evicted=reason == "Evicted",
        message=get(pod, "status", "message") or disruption.get("message"),
        policy=get(pod, "spec", "restartPolicy"),
    )
    return Transition(MilestoneKind.POD_FAILED, reason, values)


def _iter_progress(old: Obj, new: Obj) -> Iterator[Transition]:
    changes = list(_iter_container_transitions(old, new))
    yield from (one for one in changes if not _is_final_exit(one, new))
    was_ready, is_ready = is_true(old.get("status"), "Ready"), is_true(new.get("status"), "Ready")
    if is_ready and not was_ready:
        yield Transition(MilestoneKind.READY, values=_read_probes(new))
    elif changes:
        return
    elif was_ready and not is_ready:
        yield _read_unready(new)
    elif get(new, "status", "phase") == "Running" != get(old, "status", "phase"):
        yield Transition(MilestoneKind.RUNNING, values=Obj(has_exits=_has_exits(new)))


def _has_exits(pod: Obj) -> bool:
    statuses = get(pod, "status", "containerStatuses") or ()
    return any(get(one, "state", "terminated") for one in statuses)


def _is_final_exit(transition: Transition, pod: Obj) -> bool:
    """Check for an exit that no restart follows. The pod's phase is about to tell the outcome."""
    policies = ("Never", "OnFailure") if transition.values.get("is_success") else ("Never",)
    return transition.kind is MilestoneKind.EXITED and get(pod, "spec", "restartPolicy") in policies


def _read_probes(pod: Obj) -> Obj:
    probes = [one.get("readinessProbe") for one in get(pod, "spec", "containers") or ()]
    successes = max((one.get("successThreshold", 1) for one in probes if one), default=0)
    return Obj(is_probed=successes > 0, successes=successes if successes > 1 else None)


def _read_unready(pod: Obj) -> Transition:
    if is_true(pod.get("status"), "ContainersReady"):
        message = get_condition(pod, "Ready").get("message")
        return Transition(MilestoneKind.MARKED_UNREADY, values=Obj(message=message))
    return Transition(MilestoneKind.UNREADY, values=_read_probes(pod))


def _iter_container_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    earlier = {status.get("name"): status for status in list_container_statuses(old)}
    for status in list_container_statuses(new):
        before = earlier.get(status.get("name"), EMPTY)
        steps = []
        if _get_end(status) not in (EMPTY, _get_end(before)):
            steps.append(_read_exit(old, new, status))
        if status.get("restartCount", 0) > before.get("restartCount", 0):
            values = Obj(policy=get(new, "spec", "restartPolicy"), container=status["name"])
            steps.append(Transition(MilestoneKind.RESTARTED, values=values))
        if _get_end(before) and not get(before, "state", "running"):
            # The container had already ended, so an exit in this report follows the restart.
            steps.reverse()
        yield from steps
        reason = get(status, "state", "waiting", "reason")
        if reason not in (None, *STARTING_REASONS, get(before, "state", "waiting", "reason")):
            yield _read_waiting(new, status, reason)


def _get_end(status: Obj) -> Obj:
    return get(status, "state", "terminated") or get(status, "lastState", "terminated") or EMPTY


def _read_exit(old: Obj, new: Obj, status: Obj) -> Transition:
    ended, stored = _get_end(status), old.get("status")
    is_init = status in (get(new, "status", "initContainerStatuses") or ())
    container = get_container(new, status["name"])
    if is_init and not is_sidecar(container) and not ended.get("exitCode"):
        return Transition(MilestoneKind.INIT_DONE, status["name"])
    # The node controller clears only Ready when a kubelet falls silent.
    was_silent = is_true(stored, "ContainersReady") and not is_true(stored, "Ready")
    is_oom = ended.get("reason") == "OOMKilled"
    limit = get(container, "resources", "limits", "memory")
    values = Obj(
        container=status["name"],
        is_init=is_init,
        is_sidecar=is_init and is_sidecar(container),
        is_found=was_silent or ended.get("reason") == "Unknown",
        is_oom=is_oom,
        memory_limit=limit if is_oom else None,
        is_success=not ended.get("exitCode"),
        message=ended.get("message") and unwrap_start_error(ended["message"]),
    )
    return Transition(MilestoneKind.EXITED, describe_exit(ended), values)


def explain_exit(record: Obj) -> Obj:
    """Return what ended a container, given the runtime's record of its exit."""
    if "ended_by" in record:
        return Obj({f"ended_by_{record['ended_by']}": True})
    return Obj(log=next(filter(ERROR_LINE.search, reversed(record.get("last_lines", ()))), ""))


def _read_waiting(pod: Obj, status: Obj, reason: str) -> Transition:
    if reason in BACK_OFFS:
        return Transition(BACK_OFFS[reason])
    values = Obj(message=get(status, "state", "waiting", "message") or reason)
    if reason == "ErrImagePull":
        image = get_container(pod, status["name"]).get("image", "")
        return Transition(MilestoneKind.PULL_FAILED, image, values)
    return Transition(MilestoneKind.CANNOT_START, reason, values)
