"""Decide what a write means, by comparing an object's versions.

A write matters if it changes what `kubectl get` shows, or what the object asks for. Pods, nodes and
EndpointSlices have rules of their own. All other kinds, including custom ones, share one set.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple, TypeGuard

from kubelab.api.objects import Obj, get
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.api.status_conditions import get_condition
from kubelab.sim.plurals import format_count, join_names

USER, NETWORK, NODE, SCALING, STORAGE = "user", "network", "node", "scaling", "storage"
STORAGE_KINDS = ("PersistentVolumeClaim", "PersistentVolume", "VolumeAttachment")
PRESSURES = ("MemoryPressure", "DiskPressure", "PIDPressure")
STARTING_REASONS = ("ContainerCreating", "PodInitializing")
BACK_OFF_REASONS = ("CrashLoopBackOff", "ImagePullBackOff")
RESTARTED_AT = ("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt")


class Transition(NamedTuple):
    """Something that happens to an object or a component.

    In `text`, `{who}` names the subjects, `{is}` and `{s}` agree with their number, `{note}` is the
    latest note and `{notes}` lists all of them. Transitions with the same `topic` share a chapter.
    One that `is_minor` is only told the first time.
    """

    label: str
    text: str
    note: str = ""
    topic: str = ""
    is_minor: bool = False


def describe_user_write(old: Obj | None, new: Obj | None, subresource: str) -> Transition | None:
    """Describe a write that the user requested, or return None if it is only a side effect."""
    if old is None:
        return Transition("Create", "You create {who}", topic=USER)
    if new is None or _is_deleting(new) != _is_deleting(old):
        verb = "evict" if subresource == "eviction" else "delete"
        if _is_deleting(old) and get(old, "metadata", "finalizers"):
            return Transition("Release", "You remove the finalizers of {who}", topic=USER)
        return Transition(verb.title(), f"You {verb} {{who}}", topic=USER)
    if subresource == "eviction":
        return None
    if _has_changed(old, new, "spec", "unschedulable"):
        verb = "cordon" if get(new, "spec", "unschedulable") else "uncordon"
        return Transition(verb.title(), f"You {verb} {{who}}", topic=USER)
    if taints := _list_new_taints(old, new):
        return Transition("Taint", "You taint {who} with {notes}", join_names(taints), USER)
    if taints := _list_new_taints(new, old):
        return Transition("Untaint", "You remove the taint {notes} from {who}", taints[0], USER)
    if str(get(new, *RESTARTED_AT, default="")) > str(get(old, *RESTARTED_AT, default="")):
        if not _has_changed(old, new, "spec", "template", "spec"):
            return Transition("Restart", "You restart {who}", topic=USER)
    if _has_changed(old, new, "spec", "template") and _is_written_by(old, new, "kubectl-rollout"):
        return Transition("Roll back", "You roll back {who}", topic=USER)
    if images := [image for image in _list_images(new) if image not in _list_images(old)]:
        return Transition("New image", "You set the image of {who} to {notes}", images[0], USER)
    fields = _list_changed_fields(old, new) or ["the status"]
    if len(fields) == 1 and fields[0].startswith("spec.replicas="):
        return Transition("Scale", "You scale {who} to {notes}", fields[0].split("=")[1], USER)
    return Transition("Edit", "You change {who}: {notes}", join_names(fields, 2), USER)


def iter_transitions(kind: str, old: Obj | None, new: Obj | None) -> Iterator[Transition]:
    """Yield what a component's write does to an object."""
    topic = STORAGE if kind in STORAGE_KINDS else "" if kind == "Pod" else SCALING
    noun = "Pods" if kind == "Pod" else kind
    if kind == "EndpointSlice":
        before, after = _list_ready_endpoints(old), _list_ready_endpoints(new)
        for verb, changed in (("lose", before - after), ("gain", after - before)):
            if changed:
                text = f"{{who}} {verb}{{s}} {{total}}"
                yield Transition("Endpoints", text, str(len(changed)), NETWORK, True)
    elif old is None:
        text = "{who} {is} added to the cluster" if kind == "Node" else "{who} {is} created"
        yield Transition(f"{noun} created", text, topic=topic)
    elif new is None:
        yield Transition(f"{noun} removed", "{who} {is} removed", topic=topic)
    elif _is_deleting(new):
        if not _is_deleting(old):
            reason = str(get_condition(new, "DisruptionTarget").get("reason", ""))
            if reason in ("TerminationByKubelet", "DeletionByPodGC"):
                # The pod has ended or has lost its node, and this deletion only cleans up.
                reason = ""
            verb = "preempted" if "Preempt" in reason else "evicted" if reason else "terminating"
            yield Transition(verb.title(), f"{{who}} {{is}} {verb}", topic=topic)
    elif _has_changed(old, new, "metadata", "ownerReferences"):
        verb = "adopted" if _get_owner(new) else "released"
        owner = _get_owner(new) or _get_owner(old)
        yield Transition(verb.title(), f"{{who}} {{is}} {verb} by {{notes}}", owner)
    elif kind == "Pod":
        yield from _iter_pod_transitions(old, new)
    elif kind == "Node":
        yield from _iter_node_transitions(old, new)
    else:
        for transition in _iter_other_transitions(kind, old, new):
            yield transition._replace(topic=topic)


def describe_edit(old: Obj, new: Obj) -> Transition:
    """Describe any update by its fields, for a controller whose purpose is unknown."""
    fields = _list_changed_fields(old, new) or list(
        _iter_differences(old.get("status"), new.get("status"), "status")
    )
    return Transition("Updated", "{who} {is} updated ({note})", join_names(fields, 2))


def summarize_update(old: Obj, new: Obj) -> str:
    """Say what an update changes, in a clause that follows the object's name."""
    if new["kind"] == "EndpointSlice":
        total = format_count(len(new.get("endpoints") or ()), "endpoint")
        return f"it now has {len(_list_ready_endpoints(new))} of {total} ready"
    if fields := _list_changed_fields(old, new):
        return f"the change is {join_names(fields, 2).replace(' is removed', ' (removed)')}"
    if new["kind"] == "Pod" and PodSummary(old).label != (label := PodSummary(new).label):
        return f"the status is now {label}"
    if _has_changed(old, new, "status", "podIP") and (address := get(new, "status", "podIP")):
        return f"its IP address is {address}"
    if new["kind"] in ("Pod", "Node"):
        for one in sorted(
            get(new, "status", "conditions") or (), key=lambda one: one.get("type") != "Ready"
        ):
            if get_condition(old, one.get("type")).get("status") != one.get("status"):
                return f"its {one.get('type')} condition is now {one.get('status')}"
    fields = list(_iter_differences(old.get("status"), new.get("status"), "status"))
    return (
        f"the change is {join_names(fields, 1).replace(' is removed', ' (removed)')}"
        if fields
        else ""
    )


def explain_unschedulable(pod: Obj) -> str:
    """Return the scheduler's reasons for not placing a pod, if it has given any."""
    message = str(get_condition(pod, "PodScheduled").get("message", ""))
    return message.split(". ")[0].split("available: ")[-1].rstrip(".")


def list_container_statuses(pod: Obj) -> list[Obj]:
    fields = ("initContainerStatuses", "containerStatuses")
    return [status for field in fields for status in get(pod, "status", field) or ()]


def get_wanted_image(pod: Obj, status: Obj) -> str:
    """Return a container's image in the spec. Its status names the image that ran last."""
    specs = [*(get(pod, "spec", "initContainers") or ()), *(get(pod, "spec", "containers") or ())]
    return next((str(one.get("image")) for one in specs if one.get("name") == status["name"]), "")


def describe_exit(terminated: Obj) -> str:
    reason = terminated.get("reason")
    suffix = "" if reason in (None, "Error", "Completed") else f" ({reason})"
    return f"code {terminated.get('exitCode')}{suffix}"


def _iter_pod_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    phase, node = get(new, "status", "phase"), get(new, "spec", "nodeName")
    if not node:
        if explain_unschedulable(new) and not explain_unschedulable(old):
            yield Transition("No node", "No node fits {who} ({note})", explain_unschedulable(new))
    elif not get(old, "spec", "nodeName"):
        yield Transition("Scheduled", "{who} {is} scheduled to {notes}", node)
    elif phase not in ("Succeeded", "Failed"):
        troubles = list(_iter_container_transitions(old, new))
        # If no restart follows an exit, the pod's phase is about to tell the outcome.
        policy = get(new, "spec", "restartPolicy")
        for one in troubles:
            is_final = policy == "Never" or (policy == "OnFailure" and one.note == "code 0")
            if one.label != "Exit" or not is_final:
                yield one
        was_ready, is_ready = (is_true(pod.get("status"), "Ready") for pod in (old, new))
        if is_ready and not was_ready:
            yield Transition("Ready", "{who} become{s} Ready", topic="containers")
        elif was_ready and not is_ready and not troubles:
            yield Transition("Pods unready", "{who} {is} marked as not Ready", topic=NODE)
        elif phase == "Running" and _has_changed(old, new, "status", "phase") and not troubles:
            yield Transition("Running", "{who} start{s} running", topic="containers")
    elif phase != get(old, "status", "phase"):
        ends = [get(one, "state", "terminated") for one in list_container_statuses(new)]
        codes = [f"exit {describe_exit(end)}" for end in ends if end and end.get("exitCode")]
        reason = get(new, "status", "reason") or "".join(codes[:1])
        reason = reason or get_condition(new, "DisruptionTarget").get("reason", "no reason given")
        if phase == "Failed":
            yield Transition("Failed", "{who} fail{s} ({notes})", reason)
        else:
            yield Transition("Completed", "{who} run{s} to completion")


def _iter_container_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    earlier = {status.get("name"): status for status in list_container_statuses(old)}
    # The node controller clears only Ready when a kubelet falls silent.
    stored = old.get("status")
    was_silent = is_true(stored, "ContainersReady") and not is_true(stored, "Ready")
    for status in list_container_statuses(new):
        before = earlier.get(status.get("name")) or Obj()
        ended, ended_before = (
            get(one, "state", "terminated") or get(one, "lastState", "terminated")
            for one in (status, before)
        )
        if ended and ended != ended_before:
            if ended.get("exitCode") or status in (get(new, "status", "containerStatuses") or ()):
                text = "{who} exit{s} with {notes}"
                if ended.get("reason") == "Unknown" or was_silent:
                    # The container died while its kubelet was away, so the report is late.
                    text = "{who} {is} found dead, with {notes}"
                elif status in (get(new, "status", "initContainerStatuses") or ()):
                    text = "The init container exits with {notes} in {who}"
                yield Transition("Exit", text, describe_exit(ended), "containers")
            else:
                text = "The init container {notes} finishes in {who}"
                yield Transition("Init done", text, status["name"])
        if status.get("restartCount", 0) > before.get("restartCount", 0):
            yield Transition("Restart", "{who} {is} restarted", topic="containers")
        reason = get(status, "state", "waiting", "reason")
        if reason in (None, *STARTING_REASONS, get(before, "state", "waiting", "reason")):
            continue
        if reason in BACK_OFF_REASONS:
            yield Transition(reason, "{who} enter{s} {note}", reason, is_minor=True)
        elif reason == "ErrImagePull":
            image = get_wanted_image(new, status)
            yield Transition("Pull fails", "{who} fail{s} to pull {notes}", image)
        else:
            message = get(status, "state", "waiting", "message") or reason
            yield Transition("Cannot start", "{who} cannot start ({note})", message, is_minor=True)


def _iter_node_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    for name in ("Ready", *PRESSURES):
        now = is_true(new.get("status"), name)
        if now == is_true(old.get("status"), name):
            continue
        if name == "Ready":
            word = "Ready" if now else "NotReady"
            yield Transition(f"Node {word}", "{who} {is} marked {note}", word, NODE)
        else:
            text = "{who} report{s} {note}" if now else "{who} no longer report{s} {note}"
            yield Transition(name, text, name, NODE)
    # The other taints only restate a condition or a cordon.
    added, removed = (
        [one for one in _list_new_taints(*pair) if "NoExecute" in one]
        for pair in ((old, new), (new, old))
    )
    text = "{who} {is} tainted {notes}" if added else "{who} lose{s} the taint {notes}"
    if added and removed:
        text += " instead"
    yield from (Transition("Taint", text, one, NODE) for one in added or removed)


def _iter_other_transitions(kind: str, old: Obj, new: Obj) -> Iterator[Transition]:
    before, after = get(old, "spec", "replicas"), get(new, "spec", "replicas")
    if isinstance(before, int) and isinstance(after, int) and before != after:
        way = "up" if after > before else "down"
        text = f"{{who}} {{is}} scaled {way} to {{note}}"
        yield Transition(f"Scaled {way}", text, str(after), is_minor=kind == "ReplicaSet")
    if _has_changed(old, new, "status", "phase") and (phase := get(new, "status", "phase")):
        yield Transition(str(phase), "{who} {is} {note}", str(phase))
    if _has_changed(old, new, "status", "loadBalancer"):
        for entry in get(new, "status", "loadBalancer", "ingress") or ():
            address = entry.get("ip") or entry.get("hostname", "")
            yield Transition("Address", "{who} get{s} the address {notes}", address)
    for name, value, label, text in (
        ("Complete", "True", f"{kind} complete", "{who} {is} complete"),
        ("Failed", "True", f"{kind} failed", "{who} fail{s} ({notes})"),
        ("Progressing", "False", "Stalled", "{who} report{s} {notes}"),
        ("ScalingActive", "False", "No metrics", "{who} cannot scale ({notes})"),
        ("Established", "True", "Established", "{who} {is} established"),
    ):
        condition = get_condition(new, name)
        if condition.get("status") == value != get_condition(old, name).get("status"):
            yield Transition(label, text, str(condition.get("reason", "")))
    if [get_condition(one, "ScalingActive").get("status") for one in (old, new)] == [
        "False",
        "True",
    ]:
        yield Transition("Metrics", "{who} can scale now")


def _is_deleting(obj: Obj) -> bool:
    return bool(get(obj, "metadata", "deletionTimestamp"))


def _has_changed(old: Obj, new: Obj, *path: str) -> bool:
    return bool(get(old, *path) != get(new, *path))


def _is_written_by(old: Obj, new: Obj, manager: str) -> bool:
    """Check whether an update is recorded under a field manager. One that only removes is not."""
    before, after = (
        [
            get(one, "time")
            for one in get(obj, "metadata", "managedFields") or ()
            if get(one, "manager") == manager
        ]
        for obj in (old, new)
    )
    return any(time not in before for time in after)


def _get_owner(obj: Obj) -> str:
    owners = get(obj, "metadata", "ownerReferences")
    return f"{owners[0]['kind']} {owners[0]['name']}" if owners else ""


def _list_ready_endpoints(obj: Obj | None) -> set[str]:
    rows = get(obj, "endpoints") or ()
    return {str(row["addresses"]) for row in rows if get(row, "conditions", "ready") is not False}


def _list_new_taints(old: Obj, new: Obj) -> list[str]:
    if new.get("kind") != "Node":
        return []
    before, after = (
        [f"{one['key']}:{one['effect']}" for one in get(node, "spec", "taints") or ()]
        for node in (old, new)
    )
    return [taint.removeprefix("node.kubernetes.io/") for taint in after if taint not in before]


def _list_images(obj: Obj) -> list[str]:
    containers = get(obj, "spec", "template", "spec", "containers") or get(
        obj, "spec", "containers"
    )
    return [str(get(one, "image")) for one in containers] if isinstance(containers, list) else []


def _list_changed_fields(old: Obj, new: Obj) -> list[str]:
    paths = [(name,) for name in {**old, **new} if name not in ("metadata", "status")]
    metadata = [("metadata", name) for name in ("labels", "annotations", "finalizers")]
    fields = [
        field
        for path in (*paths, *metadata)
        for field in _iter_differences(get(old, *path), get(new, *path), path[-1])
        if "last-applied-configuration" not in field
    ]
    return [field.partition("=")[0] for field in fields] if new["kind"] == "Secret" else fields


def _is_condition_list(value: object) -> TypeGuard[list[Obj] | None]:
    return value is None or (
        isinstance(value, list)
        and all(isinstance(one, dict) and isinstance(one.get("type"), str) for one in value)
    )


def _iter_condition_differences(old: list[Obj], new: list[Obj]) -> Iterator[str]:
    """Match conditions by type, because their order changes. A new status comes first."""
    before, after = ({one["type"]: one for one in rows} for rows in (old, new))
    details: list[str] = []
    for name in {**before, **after}:
        path, status = f"status.conditions[{name}]", get(after, name, "status")
        if status != get(before, name, "status"):
            yield f"{path} is removed" if status is None else f"{path}={status}"
        else:
            details += _iter_differences(before.get(name), after.get(name), path)
    yield from details


def _iter_differences(old: object, new: object, path: str) -> Iterator[str]:
    """Yield the paths at which two values differ, with the new value if it is short."""
    if old == new:
        return
    if path == "status.conditions" and _is_condition_list(old) and _is_condition_list(new):
        yield from _iter_condition_differences(old or [], new or [])
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for before, after in zip(old, new, strict=True):
            yield from _iter_differences(before, after, path)
    elif isinstance(old, dict | None) and isinstance(new, dict | None):
        for name in {**(old or {}), **(new or {})}:
            inner = f"{path}.{name}".removeprefix("spec.template.spec.")
            yield from _iter_differences(get(old, name), get(new, name), inner)
    elif new is None:
        yield f"{path} is removed"
    elif isinstance(new, str | int) and len(str(new)) <= 24:
        yield f"{path}={str(new).lower() if isinstance(new, bool) else new}"
    else:
        yield path


def get_replica_failure(obj: Obj) -> str:
    """Return the reason why the API server rejects a workload's pods, or an empty string."""
    for item in get(obj, "status", "conditions") or ():
        if item.get("type") == "ReplicaFailure" and item.get("status") == "True":
            return str(item.get("message", "")).rpartition(" is forbidden: ")[2]
    return ""
