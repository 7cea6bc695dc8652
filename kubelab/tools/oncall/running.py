"""Diagnose a scheduled pod: image pulls, volumes, crashes, probes, its node and deletion.

Most causes are in the pod's status. Others, such as mount failures, come from the latest Event from
the kubelet or the attach controller.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, Obj, get, name_of, namespace_of
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.api.status_conditions import get_condition
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.plurals import join_names
from kubelab.tools.oncall.answer import Answer, format_age, format_count, format_duration

# Event reasons that explain why containers cannot be created.
STARTUP_FAILURE_REASONS = (
    "FailedMount",
    "FailedAttachVolume",
    "FailedMapVolume",
    "FailedCreatePodSandBox",
    "NetworkNotReady",
    "FailedCreatePodContainer",
)
IMAGE_PULL_REASONS = (
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "ImageInspectError",
    "RegistryUnavailable",
)
# The kubelet considers a container stable, and resets its back-off, after it has run this long.
RECENT_RESTART_SECONDS = 600


def diagnose_scheduled_pod(cluster: ClusterLike, pod: Obj) -> Answer:
    """Diagnose a pod that has been scheduled."""
    about, node = f"pod/{namespace_of(pod)}/{name_of(pod)}", pod["spec"]["nodeName"]
    name, now = about.partition("/")[2], cluster.world.now
    word = PodSummary(pod).word
    lost = _explain_why_node_lost(cluster, node, now)
    if get(pod, "metadata", "deletionTimestamp"):
        return _diagnose_terminating(about, pod, lost, now)
    if lost:
        headline = f"{name} was last reported as {word}, but its state is unknown because {lost}."
        advice = ("It is evicted after 5 minutes, unless its tolerations allow more time.",)
        return Answer(about, "NodeLost", headline, advice=advice)
    phase = get(pod, "status", "phase", default="Pending")
    if phase in ("Succeeded", "Failed"):
        return _diagnose_finished(about, pod, phase, now)
    for field in ("initContainerStatuses", "containerStatuses"):
        for status in get(pod, "status", field, default=()):
            diagnosis = _diagnose_container(cluster, about, pod, status, now)
            if diagnosis is not None:
                return diagnosis
    if phase == "Pending":
        return _diagnose_starting(cluster, about, pod, now)
    if not is_true(pod.get("status"), "Ready"):
        return _diagnose_unready(cluster, about, pod, now)
    ago = format_age(get(pod, "status", "startTime"), now)
    restarts = PodSummary(pod).restarts
    notes = (
        (f"Its containers have restarted {format_count(restarts, 'time')}.",) if restarts else ()
    )
    headline = f"{name} has been running on {node} for {ago} and is ready."
    return build_ready_answer(cluster, about, headline, [pod], notes)


def build_ready_answer(
    cluster: ClusterLike, about: str, headline: str, pods: list[Obj], notes: tuple[str, ...]
) -> Answer:
    """Build the answer for pods that are ready now, but may have been restarted recently."""
    now = cluster.world.now
    restarts = [
        (parse_timestamp(finished), pod, status)
        for pod in pods
        for status in get(pod, "status", "containerStatuses", default=())
        if (finished := get(status, "lastState", "terminated", "finishedAt"))
        and now - parse_timestamp(finished) < RECENT_RESTART_SECONDS * SECOND
    ]
    if not restarts:
        return Answer(about, "Healthy", f"{headline} No problems found.", notes=notes)
    _, pod, status = max(restarts, key=lambda restart: restart[0])
    ended = _describe_termination(status["name"], status["lastState"]["terminated"], now)
    reasons = [f"{name_of(pod)}: {ended}"]
    if message := format_latest_event_message(cluster, pod, ("Killing",)):
        reasons.append(f"the kubelet reported: {message}")
    headline += (
        f" However, {format_count(len(restarts), 'container')} restarted in the last "
        f"{format_duration(RECENT_RESTART_SECONDS * SECOND)}."
    )
    advice = (_get_logs_hint(pod, status["name"], previous=True),)
    return Answer(about, "Healthy", headline, tuple(reasons), advice=advice, notes=notes)


def _explain_why_node_lost(cluster: ClusterLike, name: str, now: int) -> str:
    """Explain why a node is not reporting, or return "" if it is."""
    nodes = {name_of(node): node for node in cluster.moment().list("Node")}
    if name not in nodes:
        return f"its node {name} no longer exists"
    ready = get_condition(nodes[name], "Ready")
    if ready.get("status") == "Unknown":
        ago = format_age(ready.get("lastTransitionTime"), now)
        return f"its node {name} has been unreachable for {ago}"
    return ""


def _diagnose_terminating(about: str, pod: Obj, lost: str, now: int) -> Answer:
    name, meta = about.partition("/")[2], pod["metadata"]
    asked = parse_timestamp(meta["deletionTimestamp"])
    grace = (meta.get("deletionGracePeriodSeconds") or 0) * SECOND
    headline = f"{name} has been terminating for {format_duration(now - asked + grace)}"
    if lost:
        advice = ("The pod is removed when the node recovers or its Node object is deleted.",)
        return Answer(about, "Terminating", f"{headline}: {lost}.", advice=advice)
    kept = meta.get("finalizers")
    if kept and now >= asked:
        advice = ("Check that the controller responsible for the finalizer is running.",)
        headline += f", blocked by the finalizer {join_names(kept)}."
        return Answer(about, "Terminating", headline, advice=advice)
    if now < asked:
        left = format_duration(asked - now)
        return Answer(about, "Terminating", f"{headline}. Its grace period ends in {left}.")
    return Answer(
        about, "Terminating", f"{headline}: its kubelet has not confirmed that it stopped."
    )


def _diagnose_finished(about: str, pod: Obj, phase: str, now: int) -> Answer:
    name, status = about.partition("/")[2], pod["status"]
    if phase == "Succeeded":
        return Answer(
            about, "Succeeded", f"{name} has completed: all containers exited successfully."
        )
    why = status.get("message") or ""
    if status.get("reason"):
        return Answer(about, str(status["reason"]), f"{name} has failed: {status['reason']}. {why}")
    codes = [
        _describe_termination(row["name"], row["state"]["terminated"], now)
        for row in status.get("containerStatuses") or ()
        if get(row, "state", "terminated", "exitCode")
    ]
    return Answer(
        about,
        "Failed",
        f"{name} has failed and will not be restarted.",
        tuple(codes),
        advice=(_get_logs_hint(pod),),
    )


def _get_logs_hint(pod: Obj, container: str = "", *, previous: bool = False) -> str:
    several = len(pod["spec"]["containers"]) + len(pod["spec"].get("initContainers") or ()) > 1
    place = f" -c {container}" if container and several else ""
    earlier = " --previous" if previous else ""
    where = f"{name_of(pod)} -n {namespace_of(pod)}{place}{earlier}"
    return f"Check the logs: kubectl logs {where}"


def _describe_termination(container: str, ended: Any, now: int) -> str:
    """Describe how a container terminated."""
    ago = format_age(ended.get("finishedAt"), now)
    reason = ended.get("reason") or "Error"
    code = ended.get("exitCode")
    if reason == "OOMKilled":
        return f"container {container} ran out of memory and was killed {ago} ago (OOMKilled)"
    if code in (137, 143):
        return f"container {container} was killed by a signal {ago} ago (exit code {code})"
    return f"container {container} terminated {ago} ago with exit code {code}"


def _diagnose_container(
    cluster: ClusterLike, about: str, pod: Obj, status: Obj, now: int
) -> Answer | None:
    """Diagnose one container, or return None if it has no problem."""
    waits = get(status, "state", "waiting", default={})
    reason, message = waits.get("reason") or "", waits.get("message") or ""
    name, container = about.partition("/")[2], status["name"]
    if reason in IMAGE_PULL_REASONS:
        error_text = message or format_latest_event_message(cluster, pod, ("Failed",))
        headline = f"{name} cannot start: the image {status['image']} cannot be pulled."
        advice = ("Check the image name and tag. A private registry also needs imagePullSecrets.",)
        if reason == "ErrImageNeverPull":
            advice = (
                "Its imagePullPolicy is Never, so load the image onto the node with `minikube "
                "image load`, `kind load docker-image` or `c.build_image(..., load=True)`.",
            )
        return Answer(about, reason, headline, (error_text,) if error_text else (), advice=advice)
    if reason == "CrashLoopBackOff" or (reason == "" and get(status, "state", "terminated")):
        ended = get(status, "lastState", "terminated") or get(status, "state", "terminated")
        if ended is None or (not ended.get("exitCode") and reason != "CrashLoopBackOff"):
            return None
        times = format_count(status.get("restartCount", 0), "time")
        headline = f"{name} keeps crashing: container {container} has restarted {times}."
        hints = [_get_logs_hint(pod, container, previous=True)]
        if ended.get("reason") == "OOMKilled":
            hints.insert(0, "Raise its memory limit, or reduce its memory usage.")
        reasons = (_describe_termination(container, ended, now),)
        return Answer(about, reason or "Error", headline, reasons, advice=tuple(hints))
    if reason and reason not in ("ContainerCreating", "PodInitializing"):
        headline = f"{name} cannot start: container {container} is waiting with reason {reason}."
        hints = (
            ["Create the missing object, or fix the reference to it."]
            if "not found" in message
            else []
        )
        return Answer(about, reason, headline, (message,) if message else (), advice=tuple(hints))
    return None


def _diagnose_starting(cluster: ClusterLike, about: str, pod: Obj, now: int) -> Answer:
    name, node = about.partition("/")[2], pod["spec"]["nodeName"]
    rows = get(pod, "status", "conditions", default=())
    bound = next((row for row in rows if row["type"] == "PodScheduled"), EMPTY)
    ago = format_age(
        bound.get("lastTransitionTime") or pod["metadata"].get("creationTimestamp"), now
    )
    hindrance = format_latest_event_message(cluster, pod, STARTUP_FAILURE_REASONS)
    if hindrance:
        headline = f"{name} is scheduled on {node}, but has been unable to start for {ago}."
        return Answer(about, "ContainerCreating", headline, (hindrance,))
    sidecars = [
        container["name"]
        for container in get(pod, "spec", "initContainers", default=())
        if container.get("restartPolicy") == "Always"
    ]
    busy = [
        row["name"]
        for row in get(pod, "status", "initContainerStatuses", default=())
        if get(row, "state", "running") and not (row["name"] in sidecars and row.get("started"))
    ]
    activity = (
        f"the init container {busy[0]} is running" if busy else "its containers are being created"
    )
    headline = f"{name} has been starting on {node} for {ago}: {activity}."
    logs = f"kubectl logs {name_of(pod)} -n {namespace_of(pod)}"
    advice = (f"Check the logs: {logs} -c {busy[0]}",) if busy else ()
    return Answer(about, "Starting", headline, advice=advice)


def _diagnose_unready(cluster: ClusterLike, about: str, pod: Obj, now: int) -> Answer:
    name = about.partition("/")[2]
    rows = {row["type"]: row for row in get(pod, "status", "conditions", default=())}
    ago = format_age(rows.get("Ready", {}).get("lastTransitionTime"), now)
    gates = [gate["conditionType"] for gate in pod["spec"].get("readinessGates") or ()]
    closed_gates = [gate for gate in gates if rows.get(gate, {}).get("status") != "True"]
    if rows.get("ContainersReady", {}).get("status") == "True" and closed_gates:
        headline = f"{name} is running, but a readiness gate has kept it unready for {ago}."
        reasons = tuple(f"the condition {gate} is not True" for gate in closed_gates)
        return Answer(about, "ReadinessGates", headline, reasons)
    late = [
        row["name"]
        for row in get(pod, "status", "containerStatuses", default=())
        if not row.get("ready")
    ]
    headline = f"{name} is running but has not been ready for {ago}, so it gets no Service traffic."
    message = format_latest_event_message(cluster, pod, ("Unhealthy",))
    reasons = (
        f"{join_names(late)}: {message}"
        if message
        else f"{join_names(late)} has not passed its probe yet",
    )
    return Answer(
        about, "NotReady", headline, reasons, advice=(_get_logs_hint(pod, late[0] if late else ""),)
    )


def format_latest_event_message(cluster: ClusterLike, pod: Obj, reasons: tuple[str, ...]) -> str:
    """Return the message of a pod's latest Event with one of the given reasons."""
    events = [
        event
        for event in cluster.moment().list("Event", namespace_of(pod))
        if get(event, "involvedObject", "uid") == pod["metadata"].get("uid")
        and event.get("reason") in reasons
    ]
    # An error for a specific volume is more useful than the summary.
    newest = max(
        events, key=lambda event: (not _is_summary(event), _get_event_time(event)), default=None
    )
    return " ".join(str(newest.get("message", "")).split()) if newest is not None else ""


def _is_summary(event: Obj) -> bool:
    return str(event.get("message", "")).startswith("Unable to attach or mount volumes")


def _get_event_time(event: Obj) -> str:
    last = get(event, "series", "lastObservedTime") or event.get("lastTimestamp")
    return str(last or event.get("eventTime") or "")
