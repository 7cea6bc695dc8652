"""Decide what a component's write means, by comparing an object's versions.

A write matters if it changes what `kubectl get` shows, or what the object asks for. Nodes and
EndpointSlices have rules of their own, and so do pods (`pod_transitions.py`).
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api import quantity
from kubelab.api.helpers.podstatus import PodSummary, is_true
from kubelab.api.helpers.revisions import REVISION
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.helpers.volumes import BIND_COMPLETED, SELECTED_NODE
from kubelab.api.objects import Obj, get, main_owner_of
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.explain.readers.field_changes import (
    describe_changes,
    has_changed,
    list_changed_fields,
    list_status_changes,
)
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Transition
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.records.reason_names import DecisionReason, Reason

PRESSURES = ("MemoryPressure", "DiskPressure", "PIDPressure")
STARTING_REASONS = ("ContainerCreating", "PodInitializing")
# The conditions that are news when they get this status.
CONDITIONS = (
    ("Complete", "True", MilestoneKind.MARKED_COMPLETE),
    ("Failed", "True", MilestoneKind.MARKED_FAILED),
    ("Progressing", "False", MilestoneKind.STALLED),
    ("ScalingActive", "False", MilestoneKind.NO_METRICS),
    ("Established", "True", MilestoneKind.ESTABLISHED),
)


def find_lifecycle_transition(kind: str, old: Obj | None, new: Obj | None) -> Transition | None:
    """Return an object's creation, deletion or change of owner, if a write is one."""
    if old is None:
        return Transition(MilestoneKind.NODE_CREATED if kind == "Node" else MilestoneKind.CREATED)
    if new is None:
        return _read_removal(kind, old)
    if is_terminating(new):
        return None if is_terminating(old) else _read_deletion(new)
    if _get_owner(old) == _get_owner(new):
        return None
    if owner := _get_owner(new):
        return Transition(MilestoneKind.ADOPTED, owner)
    return Transition(MilestoneKind.RELEASED, _get_owner(old))


def _read_removal(kind: str, old: Obj) -> Transition:
    if not is_terminating(old):
        return Transition(MilestoneKind.DELETED)
    if kind != "Pod":
        return Transition(MilestoneKind.REMOVED)
    values = Obj(had_finalizers=bool(get(old, "metadata", "finalizers")))
    return Transition(MilestoneKind.POD_REMOVED, values=values)


def _read_deletion(obj: Obj) -> Transition:
    disruption = get_condition(obj, "DisruptionTarget")
    reason = str(disruption.get("reason", ""))
    if "Preempt" in reason:
        return Transition(MilestoneKind.PREEMPTED)
    # After these two, the pod has ended or has lost its node, and the deletion only cleans up.
    if reason not in ("", "TerminationByKubelet", "DeletionByPodGC"):
        return Transition(MilestoneKind.EVICTED, values=Obj(message=disruption.get("message", "")))
    return Transition(MilestoneKind.DELETED, values=Obj(is_terminating=True))


def read_update(old: Obj, new: Obj) -> Transition:
    """Tell any update by its fields, for a controller whose purpose is unknown."""
    changes = list_changed_fields(old, new) or list_status_changes(old, new)
    return Transition(MilestoneKind.UPDATED, repr(changes), Obj(changes=changes))


def iter_endpoint_transitions(
    old: Obj | None, new: Obj | None, reason: str
) -> Iterator[Transition]:
    before, after = list_ready_endpoints(old), list_ready_endpoints(new)
    if reason == DecisionReason.REPLACE_ENDPOINTS and before.isdisjoint(after):
        yield _change_endpoints(after, is_replaced=True)
        return
    if removed := before - after:
        yield _change_endpoints(removed, is_deleted=new is None)
    if added := after - before:
        yield _change_endpoints(added, is_added=True)
    old_ports = _list_ports(old)
    ports = [port for port in _list_ports(new) if port not in old_ports]
    if before and after and old_ports and ports:
        yield Transition(MilestoneKind.PORT, ",".join(ports), Obj(ports=ports))


def _change_endpoints(addresses: set[str], **cases: bool) -> Transition:
    values = Obj(cases, addresses=sorted(addresses))
    return Transition(MilestoneKind.ENDPOINTS, str(len(addresses)), values)


def _list_ports(endpoint_slice: Obj | None) -> list[str]:
    return [str(row.get("port")) for row in get(endpoint_slice, "ports") or ()]


def iter_node_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    for name in ("Ready", *PRESSURES):
        if is_true(new.get("status"), name) != is_true(old.get("status"), name):
            yield _read_node_condition(new, name)
    # The other taints only restate a condition or a cordon.
    added = [one for one in list_new_taints(old, new) if one.endswith(":NoExecute")]
    removed = [one for one in list_new_taints(new, old) if one.endswith(":NoExecute")]
    kind = MilestoneKind.TAINTED if added else MilestoneKind.UNTAINTED
    for taint in added or removed:
        yield Transition(kind, taint, Obj(replaced=removed))


def _read_node_condition(node: Obj, name: str) -> Transition:
    is_set = is_true(node.get("status"), name)
    if name != "Ready":
        return Transition(MilestoneKind.PRESSURE if is_set else MilestoneKind.PRESSURE_ENDED, name)
    kind = MilestoneKind.NODE_READY if is_set else MilestoneKind.NODE_NOT_READY
    return Transition(kind, values=Obj(message=get_condition(node, name).get("message", "")))


def iter_other_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    yield from _iter_scaling(old, new)
    node = get(new, "metadata", "annotations", SELECTED_NODE)
    if node and has_changed(old, new, "metadata", "annotations", SELECTED_NODE):
        yield Transition(MilestoneKind.NODE_SELECTED, node)
    if new["kind"] == "PersistentVolumeClaim" and is_bound(new) and not is_bound(old):
        is_pending = get(new, "status", "phase") == "Pending"
        yield Transition(MilestoneKind.CLAIM_BOUND, values=Obj(is_pending=is_pending))
    elif has_changed(old, new, "status", "phase"):
        yield from _iter_phase(new)
    if has_changed(old, new, "status", "loadBalancer"):
        for entry in get(new, "status", "loadBalancer", "ingress") or ():
            yield Transition(MilestoneKind.ADDRESS, entry.get("ip") or entry.get("hostname", ""))
    yield from _iter_conditions(old, new)


def _iter_scaling(old: Obj, new: Obj) -> Iterator[Transition]:
    is_replica_set = new["kind"] == "ReplicaSet"
    if is_replica_set and has_changed(old, new, "metadata", "annotations", REVISION):
        yield Transition(MilestoneKind.REUSED)
    before, after = get(old, "spec", "replicas"), get(new, "spec", "replicas")
    if isinstance(before, int) and isinstance(after, int) and before != after:
        # An autoscaler can also scale a ReplicaSet that has no Deployment.
        is_part = is_replica_set and _get_owner(new)
        kind = MilestoneKind.REPLICA_SET_SCALED if is_part else MilestoneKind.SCALED
        yield Transition(kind, str(after), Obj(is_up=after > before, earlier=before))


def is_bound(claim: Obj) -> bool:
    """Check for the binding that the scheduler sees, which is written before the claim's phase."""
    phase = get(claim, "status", "phase")
    is_complete = get(claim, "metadata", "annotations", BIND_COMPLETED) is not None
    return phase == "Bound" or (is_complete and phase != "Lost")


def _iter_phase(obj: Obj) -> Iterator[Transition]:
    phase = get(obj, "status", "phase")
    if phase == "Released":
        yield Transition(MilestoneKind.VOLUME_RELEASED)
    elif phase and phase != "Bound":
        yield Transition(MilestoneKind.PHASE, str(phase))


def _iter_conditions(old: Obj, new: Obj) -> Iterator[Transition]:
    for name, status, kind in CONDITIONS:
        condition = get_condition(new, name)
        if condition.get("status") == status != get_condition(old, name).get("status"):
            values = Obj(message=condition.get("message", ""))
            yield Transition(kind, str(condition.get("reason", "")), values)
    active = [get_condition(one, "ScalingActive").get("status") for one in (old, new)]
    # An autoscaler that scales at once has shown that it can.
    if active == ["False", "True"] and not has_changed(old, new, "status", "lastScaleTime"):
        yield Transition(MilestoneKind.METRICS)
    limits = [get_condition(one, "ScalingLimited").get("reason") for one in (old, new)]
    # The chapter in which an autoscaler scales to its maximum says so itself.
    if limits[0] != limits[1] == "TooManyReplicas":
        is_called_for = get_condition(new, "AbleToScale").get("reason") == "ReadyForNewScale"
        if is_called_for:
            yield Transition(MilestoneKind.AT_MAXIMUM, str(get(new, "spec", "maxReplicas")))


def summarize_update(old: Obj, new: Obj) -> str:
    """Say what an update changes, in a clause that follows the object's name."""
    if new["kind"] == "EndpointSlice":
        total = format_count(len(new.get("endpoints") or ()), "endpoint")
        return f"it now has {len(list_ready_endpoints(new))} of {total} ready"
    if changes := list_changed_fields(old, new):
        return "the change is " + describe_changes(changes, 2, "{} ({})")
    if new["kind"] in ("Pod", "Node") and (summary := _summarize_report(old, new)):
        return summary
    changes = list_status_changes(old, new)
    return "the change is " + describe_changes(changes, 1, "{} ({})") if changes else ""


def _summarize_report(old: Obj, new: Obj) -> str:
    if new["kind"] == "Pod" and PodSummary(old).label != (label := PodSummary(new).label):
        return f"the status is now {label}"
    if has_changed(old, new, "status", "podIP") and (address := get(new, "status", "podIP")):
        return f"its IP address is {address}"
    conditions = get(new, "status", "conditions") or ()
    for one in sorted(conditions, key=lambda one: one.get("type") != "Ready"):
        if get_condition(old, one.get("type")).get("status") != one.get("status"):
            return f"its {one.get('type')} condition is now {one.get('status')}"
    return ""


def explain_unschedulable(pod: Obj) -> str:
    """Return the scheduler's reasons for not placing a pod, if it has given any."""
    message = str(get_condition(pod, "PodScheduled").get("message", ""))
    return message.split(". ")[0].split("available: ")[-1].rstrip(".")


def classify_unscheduled(pod: Obj) -> Reason:
    """Tell whether a scheduler has failed, has ruled out every node, or has only chosen none."""
    condition = get_condition(pod, "PodScheduled")
    if condition.get("reason") == "SchedulerError":
        return Reason.SCHEDULER_ERROR
    # This is the form of upstream's FitError. A user's scheduler may decline a pod that fits.
    return (
        Reason.UNSCHEDULABLE
        if " nodes are available" in str(condition.get("message"))
        else Reason.NO_CHOICE
    )


def list_container_statuses(pod: Obj) -> list[Obj]:
    fields = ("initContainerStatuses", "containerStatuses")
    return [status for field in fields for status in get(pod, "status", field) or ()]


def get_container(pod: Obj, name: object) -> Obj:
    """Return the spec of a container or an init container, which is empty if there is none."""
    specs = [*(get(pod, "spec", "initContainers") or ()), *(get(pod, "spec", "containers") or ())]
    return next((one for one in specs if one.get("name") == name), Obj())


def describe_memory_limit(container: Obj) -> str:
    limit = str(get(container, "resources", "limits", "memory") or "not set")
    # The suffix m stands for a thousandth, and is easily written for Mi.
    size = f", which is {float(quantity.parse(limit)):.12g} bytes" if limit.endswith("m") else ""
    return f"its memory limit is {limit}{size}"


def describe_exit(terminated: Obj) -> str:
    reason = terminated.get("reason")
    suffix = "" if reason in (None, "Error", "Completed") else f" ({reason})"
    return f"code {terminated.get('exitCode')}{suffix}"


def _get_owner(obj: Obj) -> str:
    owner = main_owner_of(obj)
    return f"{owner['kind']} {owner['name']}" if owner else ""


def list_ready_endpoints(obj: Obj | None) -> set[str]:
    rows = get(obj, "endpoints") or ()
    ready = (row for row in rows if get(row, "conditions", "ready") is not False)
    return {",".join(map(str, row["addresses"])) for row in ready}


def list_new_taints(old: Obj, new: Obj) -> list[str]:
    if new.get("kind") != "Node":
        return []
    before, after = (
        [f"{one['key']}:{one['effect']}" for one in get(node, "spec", "taints") or ()]
        for node in (old, new)
    )
    return [taint.removeprefix("node.kubernetes.io/") for taint in after if taint not in before]


def list_images(obj: Obj) -> list[str]:
    containers = get(obj, "spec", "template", "spec", "containers") or get(
        obj, "spec", "containers"
    )
    return [str(get(one, "image")) for one in containers] if isinstance(containers, list) else []


def get_replica_failure(obj: Obj) -> str:
    """Return the reason why the API server rejects a workload's pods, or an empty string."""
    failure = get_condition(obj, "ReplicaFailure")
    message = failure.get("message", "") if failure.get("status") == "True" else ""
    return str(message).rpartition(" is forbidden: ")[2]
