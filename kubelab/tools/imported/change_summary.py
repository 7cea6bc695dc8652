"""Summarize changes to objects in sentences that are useful to an on-call engineer.

`summarize_change` compares the old and new versions of an object. Most changes in a busy cluster
are routine updates, such as heartbeats, and produce no summary. The writer is named only if it is
not part of
the control plane.

Upstream: `kubectl get --watch` and Events provide some of the same information.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from kubelab.api.differences import iter_differences
from kubelab.api.objects import EMPTY, NOTHING, Obj, controller_of, get, key_of, without
from kubelab.sim.templates import format_count, truncate_words

# Messages are truncated to this many words.
MAX_WORDS = 14
# Warnings that repeat what the pod's own status says.
REDUNDANT_WARNINGS = ("FailedScheduling", "BackOff")
CONTROL_PLANE = (
    "kube-controller-manager",
    "kube-scheduler",
    "kubelet",
    "kube-apiserver",
    "k3s",
    "rke2",
    "cloud-controller-manager",
)


def summarize_change(old: Obj | None, new: Obj | None) -> tuple[str, ...]:
    """Describe a change, most important part first. Routine updates yield an empty tuple."""
    if new is None:
        return (
            ()
            if old is None or old["kind"] == "Event"
            else (f"{get_display_name(old)} was deleted.",)
        )
    describe = DESCRIBERS.get(new["kind"])
    if new["kind"] == "Event":
        return tuple(_describe_event(old, new))
    if old is None:
        owner = controller_of(new)
        of = f" of {owner['kind']} {owner['name']}" if owner else ""
        return (
            f"{get_display_name(new)}{of} was created{format_writer(new)}.",
            *(describe(EMPTY, new) if describe else ()),
        )
    if not get(old, "metadata", "deletionTimestamp") and get(new, "metadata", "deletionTimestamp"):
        return (f"{get_display_name(new)} is being deleted.",)
    changes = tuple(describe(old, new)) if describe else ()
    return changes or tuple(_describe_spec(old, new))


def describe_routine_update(obj: Obj) -> str:
    """Describe a routine status update or a redundant Event."""
    if obj["kind"] == "Event":
        return (
            f"Event for {_get_involved_object(obj)}: {obj.get('reason')}: "
            f"{_summarize_event_message(obj)}."
        )
    return f"{get_display_name(obj)} updated its status."


def get_display_name(obj: Obj) -> str:
    """Return a name such as `Pod shop/web-1`, omitting the `default` namespace."""
    return f"{obj['kind']} {key_of(obj).removeprefix('default/')}"


def find_writer(old: Obj | None, new: Obj, newest: str) -> str:
    """Return the manager that made a change. `newest` is the last writer, including of status."""
    before = old or EMPTY
    if get(new, "spec", "replicas") != get(before, "spec", "replicas"):
        return _get_field_manager(new, "scale") or _get_field_manager(new) or newest
    if new["kind"] == "Pod" and get(new, "spec", "nodeName") != get(before, "spec", "nodeName"):
        # Bindings are not recorded in managedFields.
        name = str(get(new, "spec", "schedulerName", default=""))
        return "kube-scheduler" if name in ("", "default-scheduler") else name
    if any(before.get(field) != new[field] for field in new if field not in ("metadata", "status")):
        return _get_field_manager(new) or newest
    return newest


def _get_field_manager(obj: Obj, subresource: str = "") -> str:
    rows = get(obj, "metadata", "managedFields", default=NOTHING)
    named = [row for row in rows if not subresource or row.get("subresource") == subresource]
    return str(named[0].get("manager") or "") if named else ""


def format_writer(obj: Obj, subresource: str = "") -> str:
    """Return " by MANAGER" for the last writer, or "" if that is the control plane."""
    who = _get_field_manager(obj, subresource) or _get_field_manager(obj)
    return f" by {who}" if who and who not in CONTROL_PLANE else ""


def _get_conditions_by_type(obj: Obj) -> dict[str, Obj]:
    return {row["type"]: row for row in get(obj, "status", "conditions", default=NOTHING)}


def _find_changed_condition(old: Obj, new: Obj, name: str) -> Obj | None:
    """Return the named condition if its status or reason changed."""
    before, after = (
        _get_conditions_by_type(old).get(name, EMPTY),
        _get_conditions_by_type(new).get(name),
    )
    if after is None or all(before.get(part) == after.get(part) for part in ("status", "reason")):
        return None
    return after


def format_reason(row: Obj) -> str:
    """Format the reason from a condition or container state as a suffix."""
    text = shorten_message(str(row.get("message") or row.get("reason") or ""))
    return f": {text}" if text else ""


def shorten_message(message: str) -> str:
    """Shorten a message. For a scheduling failure, keep only the filter reasons."""
    match = re.fullmatch(r"(0/\d+ nodes are available): (.+?)\.( .*)?", message, re.DOTALL)
    if match is None:
        return truncate_words(message, MAX_WORDS)
    return f"{match[1]}: {truncate_words(match[2], MAX_WORDS)}"


# Summaries for specific kinds.


def _describe_pod(old: Obj, new: Obj) -> Iterator[str]:
    name, node = get_display_name(new), get(new, "spec", "nodeName")
    if node and node != get(old, "spec", "nodeName"):
        yield f"{name} was scheduled on node {node}."
    refused = None if node else _find_changed_condition(old, new, "PodScheduled")
    if refused is not None and refused["status"] == "False":
        yield f"{name} is unschedulable{format_reason(refused)}."
    yield from _describe_containers(old, new)
    phase = get(new, "status", "phase")
    if phase != get(old, "status", "phase"):
        status = get(new, "status", default=EMPTY)
        if phase == "Failed":
            yield f"{name} has failed{format_reason(status)}."
        elif phase in ("Running", "Succeeded"):
            yield f"{name} {'is running' if phase == 'Running' else 'has succeeded'}."
    ready, before = (
        _find_changed_condition(old, new, "Ready"),
        _get_conditions_by_type(old).get("Ready", EMPTY),
    )
    if ready is not None and ready["status"] != before.get("status"):
        if ready["status"] == "True":
            yield f"{name} is ready."
        elif before.get("status") == "True" and phase == "Running":
            yield f"{name} is no longer ready{format_reason(ready)}."


def _describe_containers(old: Obj, new: Obj) -> Iterator[str]:
    rows = get(old, "status", "containerStatuses", default=NOTHING)
    known = {row["name"]: row for row in rows}
    for row in get(new, "status", "containerStatuses", default=NOTHING):
        before, place = (
            known.get(row["name"], EMPTY),
            f"Container {row['name']} of {get_display_name(new)}",
        )
        times = row.get("restartCount", 0)
        if times > before.get("restartCount", 0):
            ended = get(row, "lastState", "terminated", default=EMPTY)
            code = f" (exit code {ended['exitCode']})" if "exitCode" in ended else ""
            reason = f": {ended['reason']}{code}" if ended.get("reason") else ""
            yield f"{place} has restarted {format_count(times, 'time')}{reason}."
        waits = get(row, "state", "waiting", default=EMPTY)
        reason = waits.get("reason")
        if reason not in (None, "ContainerCreating", "PodInitializing"):
            if reason != get(before, "state", "waiting", "reason"):
                yield f"{place} is waiting: {reason}."


def _describe_node(old: Obj, new: Obj) -> Iterator[str]:
    name = get_display_name(new)
    for type_ in _get_conditions_by_type(new):
        row = _find_changed_condition(old, new, type_)
        if row is None or row["status"] == _get_conditions_by_type(old).get(type_, EMPTY).get(
            "status"
        ):
            continue
        if type_ == "Ready":
            state = {"True": "is ready", "False": "is not ready"}.get(
                row["status"], "is unreachable"
            )
            yield f"{name} {state}{'' if row['status'] == 'True' else format_reason(row)}."
        elif row["status"] == "True":
            yield f"{name} has {type_}{format_reason(row)}."
        elif type_ in _get_conditions_by_type(old):
            yield f"{name} no longer has {type_}."
    taints = [get(one, "spec", "taints", default=NOTHING) for one in (old, new)]
    for row in taints[1]:
        # The node controller repeats the conditions as taints.
        if row not in taints[0] and not row["key"].startswith("node.kubernetes.io/"):
            value = f"={row['value']}" if row.get("value") else ""
            yield (
                f"{name} was tainted with {row['key']}{value}:{row['effect']}{format_writer(new)}."
            )
    cordoned = bool(get(new, "spec", "unschedulable"))
    if cordoned != bool(get(old, "spec", "unschedulable")):
        yield f"{name} was {'cordoned' if cordoned else 'uncordoned'}{format_writer(new)}."


def _describe_workload(old: Obj, new: Obj) -> Iterator[str]:
    name = get_display_name(new)
    before, after = get(old, "spec", "replicas"), get(new, "spec", "replicas")
    if old and before != after:
        yield f"{name} was scaled from {before} to {after}{format_writer(new, 'scale')}."
    for title, _, now in _iter_changed_images(old, new):
        yield f"{name} had the image of container {title} set to {now}{format_writer(new)}."
    if new["kind"] != "ReplicaSet":
        wanted = get(new, "status", "desiredNumberScheduled", default=after)
        field = "numberReady" if new["kind"] == "DaemonSet" else "readyReplicas"
        ready = get(new, "status", field, default=0)
        if old and ready != get(old, "status", field, default=0):
            yield f"{name} has {ready} of {format_count(wanted or 0, 'replica')} ready."
        late = _find_changed_condition(old, new, "Progressing")
        if late is not None and late["status"] == "False":
            yield f"{name} is not progressing{format_reason(late)}."


def _iter_changed_images(old: Obj, new: Obj) -> Iterator[tuple[str, str, str]]:
    """Yield the name, old image and new image of each container whose image changed."""
    path = ("spec", "template", "spec", "containers")
    known = {row["name"]: row.get("image") for row in get(old, *path, default=NOTHING)}
    for row in get(new, *path, default=NOTHING):
        if row["name"] in known and known[row["name"]] != row.get("image"):
            yield row["name"], str(known[row["name"]]), str(row.get("image"))


def _describe_job(old: Obj, new: Obj) -> Iterator[str]:
    for type_, text in (("Complete", "is complete"), ("Failed", "has failed")):
        row = _find_changed_condition(old, new, type_)
        if row is not None and row["status"] == "True":
            reason = format_reason(row) if type_ == "Failed" else ""
            yield f"{get_display_name(new)} {text}{reason}."


def _describe_budget(old: Obj, new: Obj) -> Iterator[str]:
    field = ("status", "disruptionsAllowed")
    if old and get(old, *field) != get(new, *field):
        count = format_count(get(new, *field, default=0), "disruption")
        yield f"{get_display_name(new)} now allows {count}."


def _describe_phase(old: Obj, new: Obj) -> Iterator[str]:
    """Describe a phase change of a PersistentVolumeClaim or PersistentVolume."""
    phase = get(new, "status", "phase")
    if phase and phase != get(old, "status", "phase"):
        volume = get(new, "spec", "volumeName")
        to = f" to {volume}" if phase == "Bound" and volume else ""
        yield f"{get_display_name(new)} is {phase}{to}."


def _describe_autoscaler(old: Obj, new: Obj) -> Iterator[str]:
    before, after = (get(one, "status", "desiredReplicas") for one in (old, new))
    if old and before != after:
        target = get(new, "spec", "scaleTargetRef", default=EMPTY)
        text = f"{target.get('kind')} {target.get('name')}"
        yield f"{get_display_name(new)} is scaling {text} from {before} to {after}."


def _describe_endpoint_slice(old: Obj, new: Obj) -> Iterator[str]:
    service = get(new, "metadata", "labels", "kubernetes.io/service-name")
    before, after = _count_ready(old), _count_ready(new)
    if service and old and before != after:
        space = new["metadata"].get("namespace", "default")
        name = f"{space}/{service}".removeprefix("default/")
        ready = format_count(after, "ready endpoint")
        yield f"An EndpointSlice of Service {name} now has {ready} (was {before})."


def _count_ready(piece: Obj) -> int:
    rows = piece.get("endpoints") or NOTHING
    return sum(get(row, "conditions", "ready", default=True) for row in rows)


def _describe_event(old: Obj | None, new: Obj) -> Iterator[str]:
    """Describe a new warning. Normal Events only repeat what the objects already show."""
    again = old is not None and old.get("count") == new.get("count")
    if new.get("type") == "Warning" and new.get("reason") not in REDUNDANT_WARNINGS and not again:
        yield (
            f"Warning for {_get_involved_object(new)}: "
            f"{new.get('reason')}: {_summarize_event_message(new)}."
        )


def _get_involved_object(event: Obj) -> str:
    """Return the kind and name of an Event's involved object."""
    about = event.get("involvedObject", EMPTY)
    name = f"{about.get('namespace') or 'default'}/{about.get('name')}".removeprefix("default/")
    return f"{about.get('kind')} {name}"


def _summarize_event_message(event: Obj) -> str:
    return shorten_message(str(event.get("message") or ""))


def _describe_spec(old: Obj, new: Obj) -> Iterator[str]:
    """Describe any other change to the spec or labels by the first field that differs."""
    before, after = (without(one, ("spec", "taints")) for one in (old, new))
    labels = (get(one, "metadata", "labels", default=EMPTY) for one in (old, new))
    parts = [(field, before.get(field), after[field]) for field in after]
    for field, previous, now in (*parts, ("labels", *labels)):
        first = next(iter_differences(previous, now, (field,)), None)
        if field in ("status", "metadata") or first is None:
            continue
        path, shown = first.path, first.new if isinstance(first.new, (str, int, float)) else None
        to = f" to {truncate_words(str(shown), 5)}" if shown not in (None, "") else ""
        yield f"{get_display_name(new)} was updated{format_writer(new)}: {path} changed{to}."
        return


DESCRIBERS: dict[str, Callable[[Obj, Obj], Iterator[str]]] = {
    "Pod": _describe_pod,
    "Node": _describe_node,
    "Job": _describe_job,
    "PodDisruptionBudget": _describe_budget,
    "Deployment": _describe_workload,
    "StatefulSet": _describe_workload,
    "DaemonSet": _describe_workload,
    "ReplicaSet": _describe_workload,
    "ReplicationController": _describe_workload,
    "PersistentVolumeClaim": _describe_phase,
    "PersistentVolume": _describe_phase,
    "HorizontalPodAutoscaler": _describe_autoscaler,
    "EndpointSlice": _describe_endpoint_slice,
}
