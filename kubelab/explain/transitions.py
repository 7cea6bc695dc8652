"""Decide what a write means, by comparing an object's versions.

A write matters if it changes what `kubectl get` shows, or what the object asks for. Pods, nodes and
EndpointSlices have rules of their own. All other kinds, including custom ones, share one set.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple, TypeGuard

from kubelab.api.objects import Obj, get
from kubelab.api.podresources import get_pod_requests, to_node_units
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.api.status_conditions import get_condition
from kubelab.control_plane.controllers.deployment.rolling import REVISION
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.scheduler.whatif.closest_miss import format_amount
from kubelab.explain.sentences import shorten_message
from kubelab.sim.plurals import format_count, join_names

USER, NETWORK, NODE = "user", "network", "node"
DROPPED = "Dropped"
PRESSURES = ("MemoryPressure", "DiskPressure", "PIDPressure")
STARTING_REASONS = ("ContainerCreating", "PodInitializing")
BACK_OFFS = {
    "CrashLoopBackOff": "The delay before a restart doubles each time, up to 5 minutes",
    "ImagePullBackOff": "The delay before another pull doubles each time, up to 5 minutes",
}
# A new block with more values than this is named as a whole, because most of them are defaults.
MAX_ADDED_VALUES = 3
# What the admission plugins that record their mutations have done.
MUTATIONS = {
    "DefaultStorageClass": "Admission gives it the default StorageClass, {}",
    "DefaultIngressClass": "Admission gives it the default IngressClass, {}",
    "dynamic": "A mutating admission webhook or policy changes it before it is stored",
}
LIMIT_RANGER = "kubernetes.io/limit-ranger"
RESTARTED_AT = ("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt")


class Transition(NamedTuple):
    """Something that happens to an object or a component.

    In `text`, `{actor}` names who acts and `{v}` ends that verb. `{who}` names the subjects, and
    `{is}` and `{s}` agree with their number. Transitions with different notes get different
    chapters, unless the text lists them (`{notes}`) or adds them up (`{total}`).
    `why` is the reason if no decision gives one. One that `is_minor` is only told the first time.
    """

    label: str
    text: str
    note: str = ""
    topic: str = ""
    is_minor: bool = False
    why: str = ""


def describe_user_write(old: Obj | None, new: Obj | None, subresource: str) -> Transition | None:
    """Describe a write that the user requested, or return None if it is only a side effect."""
    if old is None:
        return Transition("Create", "You create {who}", topic=USER)
    if new is None or is_terminating(new) != is_terminating(old):
        verb = "evict" if subresource == "eviction" else "delete"
        if is_terminating(old) and get(old, "metadata", "finalizers"):
            return Transition("Release", "You remove the finalizers of {who}", topic=USER)
        return Transition(verb.title(), f"You {verb} {{who}}", topic=USER)
    if subresource == "eviction":
        return None
    if _has_changed(old, new, "spec", "unschedulable"):
        verb = "cordon" if get(new, "spec", "unschedulable") else "uncordon"
        return Transition(verb.title(), f"You {verb} {{who}}", topic=USER)
    if taints := _list_new_taints(old, new):
        return Transition("Taint", "You taint {who} with {note}", join_names(taints), USER)
    if taints := _list_new_taints(new, old):
        return Transition("Untaint", "You remove the taint {note} from {who}", taints[0], USER)
    if str(get(new, *RESTARTED_AT, default="")) > str(get(old, *RESTARTED_AT, default="")):
        if not _has_changed(old, new, "spec", "template", "spec"):
            return Transition("Restart", "You restart {who}", topic=USER)
    if _has_changed(old, new, "spec", "template") and _is_written_by(old, new, "kubectl-rollout"):
        return Transition("Roll back", "You roll back {who}", topic=USER)
    if images := [image for image in list_images(new) if image not in list_images(old)]:
        return Transition("New image", "You set the image of {who} to {note}", images[0], USER)
    fields = _list_changed_fields(old, new) or ["the status"]
    if len(fields) == 1 and fields[0].startswith("spec.replicas="):
        return Transition("Scale", "You scale {who} to {note}", fields[0].split("=")[1], USER)
    return Transition("Edit", "You change {who}: {note}", join_names(fields, 2), USER)


def iter_server_effects(old: Obj | None, new: Obj, mutations: Obj) -> Iterator[str]:
    """Say what the API server has added to a request: defaults, addresses or a delay."""
    yield from (MUTATIONS[name].format(value) for name, value in mutations.items())
    meta, spec = new["metadata"], new.get("spec")
    if old and is_terminating(new) and not is_terminating(old):
        if seconds := meta.get("deletionGracePeriodSeconds"):
            yield f"A deleted pod is only marked Terminating, with a grace period of {seconds} s"
        elif names := meta.get("finalizers"):
            yield f"It stays Terminating while it has the finalizer {join_names(names)}"
        elif new["kind"] == "Pod":
            yield "Its grace period is 0, so the API server does not wait for any kubelet"
    elif old is None and (text := get(meta, "annotations", LIMIT_RANGER)):
        yield f"Admission adds a LimitRange's defaults: {text.partition(': ')[2]}"
    elif new["kind"] == "Service" and _has_changed(old or Obj(), new, "spec", "type"):
        ports = [get(row, "nodePort") for row in get(spec, "ports") or ()]
        names = [f"the ClusterIP {get(spec, 'clusterIP')}", *(f"node port {n}" for n in ports if n)]
        if get(spec, "clusterIP") == "None":
            yield "It is headless, so it gets no ClusterIP, and DNS returns its pods' addresses"
        elif get(spec, "clusterIP"):
            yield f"The API server reserves {join_names(names)} for Service {meta['name']}"


def iter_transitions(kind: str, old: Obj | None, new: Obj | None) -> Iterator[Transition]:
    """Yield what a component's write does to an object."""
    noun = "Pods" if kind == "Pod" else kind
    if kind == "EndpointSlice":
        before, after = list_ready_endpoints(old), list_ready_endpoints(new)
        why = "A Service sends traffic only to the Ready pods that match its selector"
        why = why if new else "The EndpointSlice that listed them is deleted"
        for text, changed in (
            ("{actor} remove{v} {total} from {who}", before - after),
            ("{actor} add{v} {total} to {who}", after - before),
        ):
            if changed:
                yield Transition("Endpoints", text, str(len(changed)), NETWORK, True, why)
        was, ports = (
            [str(row.get("port")) for row in get(one, "ports") or ()] for one in (old, new)
        )
        if before and after and was and (added := [port for port in ports if port not in was]):
            text = "{actor} point{v} {who} at port {note} of its pods"
            why = "An EndpointSlice lists the Service's targetPort along with the pods' addresses"
            yield Transition("Port", text, join_names(added), NETWORK, why=why)
    elif old is None and kind == "Node":
        why = "A kubelet registers its node when it starts"
        yield Transition("Node created", "{actor} add{v} {who} to the cluster", why=why)
    elif old is None:
        yield Transition(f"{noun} created", "{actor} create{v} {who}")
    elif new is None and not is_terminating(old):
        yield Transition(f"{noun} deleted", "{actor} delete{v} {who}")
    elif new is None:
        why = "Nothing holds up the deletion any longer"
        if kind == "Pod" and not get(old, "metadata", "finalizers"):
            why = "A deleted pod stays Terminating until its containers have stopped"
        yield Transition(f"{noun} removed", "{actor} remove{v} {who}", why=why)
    elif is_terminating(new):
        if not is_terminating(old):
            yield _describe_deletion(new)
    elif _has_changed(old, new, "metadata", "ownerReferences"):
        if _get_owner(new):
            yield Transition("Adopted", "{actor} give{v} {who} to {note}", _get_owner(new))
        else:
            yield Transition("Released", "{actor} release{v} {who} from {note}", _get_owner(old))
    elif kind == "Pod":
        yield from _iter_pod_transitions(old, new)
    elif kind == "Node":
        yield from _iter_node_transitions(old, new)
    else:
        yield from _iter_other_transitions(kind, old, new)


def _describe_deletion(obj: Obj) -> Transition:
    disruption = get_condition(obj, "DisruptionTarget")
    reason = str(disruption.get("reason", ""))
    if "Preempt" in reason:
        why = "A pod with a higher priority fits on no node without this room"
        return Transition("Preempted", "{actor} preempt{v} {who}", why=why)
    # After these two, the pod has ended or has lost its node, and the deletion only cleans up.
    if reason not in ("", "TerminationByKubelet", "DeletionByPodGC"):
        return Transition("Evicted", "{actor} evict{v} {who}", why=disruption.get("message", ""))
    return Transition("Terminating", "{actor} delete{v} {who}")


def describe_edit(old: Obj, new: Obj) -> Transition:
    """Describe any update by its fields, for a controller whose purpose is unknown."""
    fields = _list_changed_fields(old, new) or list(
        _iter_differences(old.get("status"), new.get("status"), "status")
    )
    return Transition("Updated", "{actor} update{v} {who}: {note}", join_names(fields, 2))


def summarize_update(old: Obj, new: Obj) -> str:
    """Say what an update changes, in a clause that follows the object's name."""
    if new["kind"] == "EndpointSlice":
        total = format_count(len(new.get("endpoints") or ()), "endpoint")
        return f"it now has {len(list_ready_endpoints(new))} of {total} ready"
    if fields := _list_changed_fields(old, new):
        return _describe_fields(fields, 2)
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
    return _describe_fields(fields, 1) if fields else ""


def _describe_fields(fields: list[str], most: int) -> str:
    return "the change is " + re.sub(r" is (added|removed)", r" (\1)", join_names(fields, most))


def explain_unschedulable(pod: Obj) -> str:
    """Return the scheduler's reasons for not placing a pod, if it has given any."""
    message = str(get_condition(pod, "PodScheduled").get("message", ""))
    return message.split(". ")[0].split("available: ")[-1].rstrip(".")


def _describe_demands(pod: Obj, reasons: str) -> str:
    """Name the requests and the node selector that the scheduler's reasons refer to."""
    requests = to_node_units(get_pod_requests(pod))
    demands = [
        f"{format_amount(name, amount)} {name}"
        for name, amount in requests.items()
        if f"Insufficient {name}" in reasons
    ]
    if "selector" in reasons:
        demands += map(
            "the label {0[0]}={0[1]}".format, pod["spec"].get("nodeSelector", {}).items()
        )
    return f" (the pod asks for {join_names(demands)})" if demands else ""


def list_container_statuses(pod: Obj) -> list[Obj]:
    fields = ("initContainerStatuses", "containerStatuses")
    return [status for field in fields for status in get(pod, "status", field) or ()]


def get_container(pod: Obj, name: object) -> Obj:
    """Return the spec of a container or an init container, which is empty if there is none."""
    specs = [*(get(pod, "spec", "initContainers") or ()), *(get(pod, "spec", "containers") or ())]
    return next((one for one in specs if one.get("name") == name), Obj())


def describe_memory_limit(container: Obj) -> str:
    return f"its memory limit is {get(container, 'resources', 'limits', 'memory') or 'not set'}"


def describe_exit(terminated: Obj) -> str:
    reason = terminated.get("reason")
    suffix = "" if reason in (None, "Error", "Completed") else f" ({reason})"
    return f"code {terminated.get('exitCode')}{suffix}"


def _iter_pod_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    phase, node = get(new, "status", "phase"), get(new, "spec", "nodeName")
    if not node:
        if (reasons := explain_unschedulable(new)) and not explain_unschedulable(old):
            why = f"Every node is ruled out: {reasons}{_describe_demands(new, reasons)}"
            yield Transition("No node", "{actor} find{v} no node for {who}", reasons, why=why)
    elif not get(old, "spec", "nodeName"):
        why = "Each pod goes to the node with the best score among those that fit it"
        yield Transition("Scheduled", "{actor} assign{v} {who} to {notes}", node, why=why)
    elif phase not in ("Succeeded", "Failed"):
        troubles = list(_iter_container_transitions(old, new))
        # If no restart follows an exit, the pod's phase is about to tell the outcome.
        policy = get(new, "spec", "restartPolicy")
        for one in troubles:
            is_final = policy == "Never" or (policy == "OnFailure" and one.note == "code 0")
            if one.label != "Exit" or not is_final:
                yield one
        was_ready, is_ready = (is_true(pod.get("status"), "Ready") for pod in (old, new))
        is_probed = any(one.get("readinessProbe") for one in get(new, "spec", "containers") or ())
        if is_ready and not was_ready:
            why = "The containers are running, and there is no readiness probe to wait for"
            why = "The readiness probe succeeds" if is_probed else why
            yield Transition("Ready", "{actor} report{v} {who} Ready", why=why)
        elif was_ready and not is_ready and not troubles:
            why = "The readiness probe keeps failing" if is_probed else "A container is not ready"
            if is_true(new.get("status"), "ContainersReady"):
                why = get_condition(new, "Ready").get("message") or "The node is not Ready"
            yield Transition("Pods unready", "{actor} mark{v} {who} as not Ready", why=why)
        elif phase == "Running" and _has_changed(old, new, "status", "phase") and not troubles:
            why = "A running pod is not Ready until its probes succeed"
            yield Transition("Running", "{actor} start{v} {who}", why=why)
    elif phase == "Succeeded" != get(old, "status", "phase"):
        why = "Every container has exited with code 0"
        yield Transition("Completed", "{actor} report{v} {who} Completed", why=why)
    elif phase != get(old, "status", "phase"):
        ends = [get(one, "state", "terminated") for one in list_container_statuses(new)]
        codes = [f"exit {describe_exit(end)}" for end in ends if end and end.get("exitCode")]
        disruption = get_condition(new, "DisruptionTarget")
        reason = get(new, "status", "reason") or "".join(codes[:1]) or disruption.get("reason", "")
        why = get(new, "status", "message") or disruption.get("message", "")
        why = why or f"The pod's restartPolicy is {get(new, 'spec', 'restartPolicy')}"
        text = "{actor} mark{v} {who} as Failed" + (" ({note})" if reason else "")
        text = "{actor} evict{v} {who}" if reason == "Evicted" else text
        yield Transition("Failed", text, reason, why=why)


def _iter_container_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    earlier = {status.get("name"): status for status in list_container_statuses(old)}
    # The node controller clears only Ready when a kubelet falls silent.
    stored = old.get("status")
    was_silent = is_true(stored, "ContainersReady") and not is_true(stored, "Ready")
    for status in list_container_statuses(new):
        before = earlier.get(status.get("name")) or Obj()
        is_init = status in (get(new, "status", "initContainerStatuses") or ())
        ended, ended_before = (
            get(one, "state", "terminated") or get(one, "lastState", "terminated")
            for one in (status, before)
        )
        restarts = []
        if status.get("restartCount", 0) > before.get("restartCount", 0):
            why = f"The pod's restartPolicy is {get(new, 'spec', 'restartPolicy')}"
            restarts = [Transition("Restart", "{actor} restart{v} the container in {who}", why=why)]
        if restarts and ended_before and not get(before, "state", "running"):
            # The container had already ended, so an exit in this report follows the restart.
            yield restarts.pop()
        if ended and ended != ended_before:
            if is_init and not ended.get("exitCode"):
                text = "The init container {note} finishes in {who}"
                why = "Its program has succeeded, so the next container can start"
                yield Transition("Init done", text, status["name"], why=why)
            else:
                text = f"The {'init ' * is_init}container exits with {{note}} in {{who}}"
                outcome = "failed" if ended.get("exitCode") else "finished"
                why = ended.get("message") or f"The container's program has {outcome}"
                if ended.get("reason") == "Unknown" or was_silent:
                    text = "{actor} find{v} {who} dead, with {note}"
                    why = "The container ended while the kubelet could not report it"
                elif ended.get("reason") == "OOMKilled":
                    limit = describe_memory_limit(get_container(new, status["name"]))
                    why = f"The kernel killed it for using too much memory, and {limit}"
                yield Transition("Exit", text, describe_exit(ended), why=why)
        yield from restarts
        reason = get(status, "state", "waiting", "reason")
        if reason in (None, *STARTING_REASONS, get(before, "state", "waiting", "reason")):
            continue
        why = shorten_message(get(status, "state", "waiting", "message") or reason)
        if reason in BACK_OFFS:
            text = "{actor} put{v} {who} in {note}"
            yield Transition(reason, text, reason, is_minor=True, why=BACK_OFFS[reason])
        elif reason == "ErrImagePull":
            text = "{actor} fail{v} to pull {note} for {who}"
            yield Transition(
                "Pull fails", text, get_container(new, status["name"]).get("image", ""), why=why
            )
        else:
            text = "{actor} cannot start {who}"
            yield Transition("Cannot start", text, reason, is_minor=True, why=why)


def _iter_node_transitions(old: Obj, new: Obj) -> Iterator[Transition]:
    for name in ("Ready", *PRESSURES):
        now = is_true(new.get("status"), name)
        if now == is_true(old.get("status"), name):
            continue
        why = get_condition(new, name).get("message", "")
        if name == "Ready":
            word = "Ready" if now else "NotReady"
            why = "Its kubelet reports that the runtime and the network work" if now else why
            yield Transition(f"Node {word}", "{actor} mark{v} {who} {note}", word, NODE, why=why)
        else:
            text = "{actor} report{v} {note}" if now else "{actor} no longer report{v} {note}"
            why = "No new pods are scheduled there, and pods may be evicted to relieve it"
            yield Transition(name, text, name, NODE, why=why if now else "The shortage is over")
    # The other taints only restate a condition or a cordon.
    added, removed = (
        [one for one in _list_new_taints(*pair) if "NoExecute" in one]
        for pair in ((old, new), (new, old))
    )
    text = "{actor} taint{v} {who} with {note}" + (" instead" if removed else "")
    text = text if added else "{actor} remove{v} the taint {note} from {who}"
    yield from (Transition("Taint", text, one, NODE) for one in added or removed)


def _iter_other_transitions(kind: str, old: Obj, new: Obj) -> Iterator[Transition]:
    if kind == "ReplicaSet" and _has_changed(old, new, "metadata", "annotations", REVISION):
        yield Transition("Reused", "{actor} reuse{v} {who}")
    before, after = get(old, "spec", "replicas"), get(new, "spec", "replicas")
    if isinstance(before, int) and isinstance(after, int) and before != after:
        way = "up" if after > before else "down"
        text = f"{{actor}} scale{{v}} {{who}} {way} to {{note}}"
        yield Transition(f"Scaled {way}", text, str(after), is_minor=kind == "ReplicaSet")
    phase = get(new, "status", "phase") if _has_changed(old, new, "status", "phase") else ""
    if (kind, phase) == ("PersistentVolumeClaim", "Bound"):
        why = "A volume matches the claim, and is now reserved for it"
        yield Transition("Bound", "{actor} bind{v} {who}", why=why)
    elif phase and phase != "Bound":
        why = (
            "Its claim was deleted, so its reclaim policy now applies"
            if phase == "Released"
            else ""
        )
        yield Transition(str(phase), "{actor} mark{v} {who} as {note}", str(phase), why=why)
    if _has_changed(old, new, "status", "loadBalancer"):
        for entry in get(new, "status", "loadBalancer", "ingress") or ():
            address = entry.get("ip") or entry.get("hostname", "")
            yield Transition("Address", "{actor} give{v} {who} the address {note}", address)
    for name, value, label, text in (
        ("Complete", "True", f"{kind} complete", "{actor} mark{v} {who} as Complete"),
        ("Failed", "True", f"{kind} failed", "{actor} mark{v} {who} as Failed ({note})"),
        ("Progressing", "False", "Stalled", "{actor} report{v} {note} for {who}"),
        ("ScalingActive", "False", "No metrics", "{who} cannot scale ({note})"),
        ("Established", "True", "Established", "{actor} begin{v} to serve {who}"),
    ):
        condition = get_condition(new, name)
        if condition.get("status") == value != get_condition(old, name).get("status"):
            note, why = (str(condition.get(field, "")) for field in ("reason", "message"))
            yield Transition(label, text, note, why=why)
    active = [get_condition(one, "ScalingActive").get("status") for one in (old, new)]
    # An autoscaler that scales at once has shown that it can.
    if active == ["False", "True"] and not _has_changed(old, new, "status", "lastScaleTime"):
        yield Transition("Metrics", "{who} can scale now", why="The metrics have arrived")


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


def list_ready_endpoints(obj: Obj | None) -> set[str]:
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


def list_images(obj: Obj) -> list[str]:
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
        fields: list[str] = []
        for name in {**(old or {}), **(new or {})}:
            inner = f"{path}.{name}".removeprefix("spec.template.spec.")
            fields += _iter_differences(get(old, name), get(new, name), inner)
        is_block = len(fields) > MAX_ADDED_VALUES and None in (old, new)
        yield from [f"{path} is {'added' if new else 'removed'}"] if is_block else fields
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
