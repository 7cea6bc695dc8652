"""Infer from the stored objects what holds one of them up, where no component has recorded it.

Stopped components, users' controllers and imported clusters record nothing. An inference uses the
reasons of `hold_reasons.py` where one fits, and otherwise those of `STATES` in `problems.py`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from functools import cached_property
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.finalizers import list_custom_finalizers
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.helpers.status_conditions import is_ready as is_ready
from kubelab.api.helpers.volumes import explain_mismatches
from kubelab.api.objects import (
    Obj,
    controller_of,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.api.selectors import selector_from_set
from kubelab.control_plane.controllers.util.pods import is_active as is_active
from kubelab.control_plane.controllers.util.pods import is_terminal
from kubelab.explain.readers import transitions
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.explain.records.holds import find_subject
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The reasons of the Events that say why a pod's containers cannot be created.
SETUP_FAILURES = (
    "FailedMount",
    "FailedAttachVolume",
    "FailedMapVolume",
    "FailedCreatePodSandBox",
    "NetworkNotReady",
    "FailedCreatePodContainer",
)
# The plugins behind the words of a scheduler's message, which is all that a dump has.
REJECTIONS = {
    "free ports": "NodePorts",
    "anti-affinity": "InterPodAffinity",
    "olume": "VolumeBinding",
}
# A container that has run this long since its last restart counts as stable.
STABLE_NS = 60 * SECOND
SIGKILL_CODE = 137


class Inference(NamedTuple):
    """A reason, the values that its sentence refers to, and the object that it waits on."""

    reason: str
    values: Mapping[str, object] = {}
    on: Subject | None = None


def get_subject(obj: Obj) -> Subject:
    return Subject(obj["kind"], key_of(obj))


def is_deleted(obj: Obj) -> bool:
    return bool(get(obj, "metadata", "deletionTimestamp"))


def count_restarts(pod: Obj) -> int:
    return sum(one.get("restartCount", 0) for one in transitions.list_container_statuses(pod))


def count_wanted_pods(obj: Obj) -> int:
    """Return how many pods a workload should have. An unfinished Job needs at least one."""
    if obj["kind"] == "Job":
        is_over = any(is_true(obj.get("status"), one) for one in ("Complete", "Failed"))
        is_idle = get(obj, "spec", "suspend") or get(obj, "spec", "parallelism") == 0
        return int(not is_over and not is_idle)
    count = get(obj, "spec", "replicas") or get(obj, "status", "desiredNumberScheduled")
    return count if isinstance(count, int) else 0


def find_job_outcome(obj: Obj) -> str:
    """Return the condition that has decided a Job's result, or an empty string."""
    outcomes = ("SuccessCriteriaMet", "FailureTarget")
    return next((one for one in outcomes if is_true(obj.get("status"), one)), "")


def list_awaited_pods(obj: Obj, pods: list[Obj]) -> list[Obj]:
    """Return the pods that have to stop before a Job whose result is decided can finish."""
    if not find_job_outcome(obj):
        return []
    return [pod for pod in pods if is_deleted(pod) and not is_terminal(pod)]


def is_rolling_out(obj: Obj) -> bool:
    """Check whether a workload has pods of an old template that its controller should replace."""
    status, strategy = obj.get("status") or {}, get(obj, "spec", "updateStrategy") or {}
    if obj["kind"] == "Deployment":
        return bool(status.get("updatedReplicas", 0) < status.get("replicas", 0))
    if strategy.get("type") != "RollingUpdate":
        return False
    if obj["kind"] == "DaemonSet":
        updated = status.get("updatedNumberScheduled", 0)
        return bool(updated < status.get("currentNumberScheduled", 0))
    if status.get("currentRevision") == status.get("updateRevision"):
        return False
    kept = get(strategy, "rollingUpdate", "partition", default=0)
    return bool(status.get("updatedReplicas", 0) < status.get("replicas", 0) - kept)


def is_unobserved(obj: Obj) -> bool:
    """Check whether a workload's controller has yet to see its latest change."""
    observed = get(obj, "status", "observedGeneration")
    return obj["kind"] != "Job" and bool(get(obj, "metadata", "generation") != observed)


class Stored:
    """The objects at one moment, indexed on demand."""

    def __init__(
        self, moment: SnapshotLike, now_ns: int, cluster: ClusterLike | None = None
    ) -> None:
        self.moment, self.now_ns = moment, now_ns
        # The cluster whose trace has the requests that wrote the objects.
        self.cluster = cluster
        self._lists: dict[str, list[Obj]] = {}

    def list_kind(self, kind: str) -> list[Obj]:
        if kind not in self._lists:
            self._lists[kind] = list(filter(is_well_formed, self.moment.list(kind)))
        return self._lists[kind]

    @cached_property
    def _owned(self) -> dict[str, list[Obj]]:
        owned = defaultdict(list)
        for kind in ("Pod", "ReplicaSet", "Job"):
            for obj in self.list_kind(kind):
                owned[get(controller_of(obj), "uid")].append(obj)
        return owned

    @cached_property
    def _labeled(self) -> dict[tuple[str, str, str], list[Obj]]:
        labeled = defaultdict(list)
        for pod in self.list_kind("Pod"):
            namespace = namespace_of(pod)
            for key, value in labels_of(pod).items():
                labeled[namespace, key, str(value)].append(pod)
        return labeled

    @cached_property
    def _events(self) -> dict[str, list[Obj]]:
        events = defaultdict(list)
        for event in sorted(self.list_kind("Event"), key=_get_event_time):
            events[get(event, "involvedObject", "uid")].append(event)
        return events

    @cached_property
    def served(self) -> set[str]:
        """The keys of the Services that have a ready endpoint."""
        slices = [
            (f"{namespace_of(obj)}/{labels_of(obj).get('kubernetes.io/service-name')}", obj)
            for obj in self.list_kind("EndpointSlice")
        ]
        served = {
            key
            for key, obj in slices
            for row in obj.get("endpoints") or ()
            if get(row, "conditions", "ready") is not False
        }
        imported = self.cluster.imported if self.cluster else None
        if imported and not imported.facts.read.get("EndpointSlice"):
            # `kubectl get all` leaves them out, and the copy has its own only once it has run.
            known = {key for key, _ in slices}
            for service in self.list_kind("Service"):
                if key_of(service) not in known and get(service, "spec", "selector"):
                    if any(is_ready(one) and is_active(one) for one in self.list_pods(service)):
                        served.add(key_of(service))
        return served

    def list_owned(self, owner: Obj) -> list[Obj]:
        return self._owned.get(uid_of(owner), [])

    def list_pods(self, obj: Obj) -> list[Obj]:
        """Return the pods of a workload, or those that a Service selects."""
        if obj["kind"] == "Pod":
            return [obj]
        if obj["kind"] != "Service":
            return [pod for one in self.list_owned(obj) for pod in self.list_pods(one)]
        wanted = get(obj, "spec", "selector")
        selector, pods = selector_from_set(wanted), self.list_kind("Pod")
        if wanted:
            key, value = next(iter(wanted.items()))
            pods = self._labeled.get((namespace_of(obj), key, str(value)), [])
        return [
            pod
            for pod in pods
            if namespace_of(pod) == namespace_of(obj) and selector.matches(labels_of(pod))
        ]

    def find_event(self, obj: Obj, reasons: tuple[str, ...], text: str = "") -> Obj | None:
        """Return an object's latest Event that has one of some reasons and contains a text."""
        events = [
            event
            for event in self._events.get(uid_of(obj), ())
            if event.get("reason") in reasons and text in str(event.get("message"))
        ]
        # An error for a specific volume is more useful than the summary.
        specific = [one for one in events if "attach or mount volumes" not in get_message(one)]
        return (specific or events)[-1] if events else None


def get_message(row: Obj | None) -> str:
    """Return the message of an Event, a condition or a status, on one line."""
    return " ".join(str(get(row, "message", default="")).split()).rstrip(".")


def _get_event_time(event: Obj) -> str:
    last = get(event, "series", "lastObservedTime") or event.get("lastTimestamp")
    return str(last or event.get("eventTime") or "")


def _is_unwanted(stored: Stored, pod: Obj) -> bool:
    """Check for a pod that was deleted on purpose, and that nothing is going to replace."""
    if not is_deleted(pod):
        return False
    if not controller_of(pod):
        return not is_true(pod.get("status"), "DisruptionTarget")
    top = pod
    # A Deployment can want pods although this pod's ReplicaSet does not.
    for _ in range(2):
        if owner := controller_of(top):
            subject = Subject(owner["kind"], f"{namespace_of(pod)}/{owner['name']}")
            found = find_subject(stored.moment, subject)
            if found is None or is_deleted(found):
                return True
            top = found
    return bool(get(top, "spec", "replicas") == 0)


def infer(stored: Stored, obj: Obj) -> Inference | None:
    """Say what the stored state shows to be wrong with an object other than a workload."""
    kind, phase = obj["kind"], get(obj, "status", "phase")
    if is_deleted(obj):
        return _infer_deletion(stored, obj)
    if kind == "Pod":
        return _infer_pod(stored, obj)
    if kind == "Node":
        return _infer_node(obj)
    if kind == "PersistentVolumeClaim" and phase != "Bound":
        return _infer_claim(stored, obj)
    if kind == "Service" and (selector := get(obj, "spec", "selector")):
        if key_of(obj) in stored.served or get(obj, "spec", "type") == "ExternalName":
            return None
        matching = stored.list_pods(obj)
        if pods := [pod for pod in matching if not _is_unwanted(stored, pod)]:
            return Inference(
                Reason.NO_ENDPOINTS, on=get_subject(next(filter(is_active, pods), pods[0]))
            )
        text = ",".join(f"{key}={value}" for key, value in selector.items())
        return Inference(
            Reason.PODS_DELETED if matching else Reason.NO_MATCHING_PODS, {"selector": text}
        )
    for row in (get_condition(obj, "ScalingActive"), get_condition(obj, "AbleToScale")):
        if row.get("status") == "False":
            return Inference(Reason.NO_METRICS, {"message": get_message(row)})
    if kind == "APIService" and not is_true(obj.get("status"), "Available"):
        return Inference(
            Reason.UNAVAILABLE, {"message": get_message(get_condition(obj, "Available"))}
        )
    return None


def _infer_deletion(stored: Stored, obj: Obj) -> Inference:
    is_due = stored.now_ns >= parse_timestamp(obj["metadata"]["deletionTimestamp"])
    if is_due and (finalizers := get(obj, "metadata", "finalizers")):
        if custom := list_custom_finalizers(obj):
            return Inference(Reason.FINALIZERS, {"finalizers": custom})
        return Inference(Reason.BUILT_IN_FINALIZER, {"finalizers": finalizers})
    for row in get(obj, "status", "conditions") or () if obj["kind"] == "Namespace" else ():
        if row.get("status") == "True":
            return Inference(Reason.NOT_EMPTIED, {"message": get_message(row)})
    return Inference(Reason.TERMINATING)


def _infer_node(node: Obj) -> Inference | None:
    if not is_ready(node):
        ready = get_condition(node, "Ready")
        is_silent = ready.get("status") != "False"
        message = "its kubelet has stopped reporting" if is_silent else get_message(ready)
        return Inference(Reason.NOT_READY, {"message": message})
    for condition in (*transitions.PRESSURES, "NetworkUnavailable"):
        if is_true(node.get("status"), condition):
            return Inference(Reason.UNDER_PRESSURE, {"condition": condition})
    return Inference(Reason.CORDONED) if get(node, "spec", "unschedulable") else None


def _infer_claim(stored: Stored, claim: Obj) -> Inference:
    if get(claim, "status", "phase") == "Lost":
        return Inference(Reason.LOST, {"volume": get(claim, "spec", "volumeName")})
    if not (name := get(claim, "spec", "storageClassName")):
        return Inference(Reason.NO_VOLUME)
    row = next((one for one in stored.list_kind("StorageClass") if name_of(one) == name), None)
    is_placed = get(claim, "metadata", "annotations", "volume.kubernetes.io/selected-node")
    if get(row, "volumeBindingMode") == "WaitForFirstConsumer" and not is_placed:
        return Inference(Reason.FIRST_CONSUMER)
    if mismatches := explain_mismatches(claim, stored.list_kind("PersistentVolume"), row):
        return Inference(Reason.NO_MATCH, {"message": mismatches})
    if row is None:
        return Inference(Reason.NO_CLASS, on=Subject("StorageClass", name))
    return Inference(Reason.PROVISIONER, {"provisioner": row.get("provisioner")})


def _infer_pod(stored: Stored, pod: Obj) -> Inference | None:
    phase, statuses = get(pod, "status", "phase"), transitions.list_container_statuses(pod)
    if phase == "Succeeded":
        return None
    if phase == "Failed":
        exits = [
            f"container {one['name']} exited with {transitions.describe_exit(ended)}"
            for one in statuses
            if (ended := get(one, "state", "terminated")) and ended.get("exitCode")
        ]
        message = get_message(pod.get("status")) or next(iter(exits), "no reason was reported")
        state = get(pod, "status", "reason") or "Failed"
        return Inference(Reason.FAILED, {"state": state, "message": message})
    if not get(pod, "spec", "nodeName"):
        return _infer_unscheduled(stored, pod)
    for status in statuses:
        if found := _infer_container(stored, pod, status):
            return found
    if is_ready(pod):
        return None
    if phase == "Pending":
        return _infer_pending(stored, pod)
    ready = get_condition(pod, "Ready")
    if ready.get("reason") == "ReadinessGatesNotReady":
        return Inference(Reason.READINESS_GATES, {"message": get_message(ready)})
    for probe in ("readiness", "startup"):
        if message := find_probe_failure(stored, pod, probe):
            return Inference(Reason.PROBE_FAILS, {"probe": probe, "message": message})
    return Inference(Reason.STARTING)


def _infer_unscheduled(stored: Stored, pod: Obj) -> Inference:
    if gates := get(pod, "spec", "schedulingGates"):
        return Inference(Reason.SCHEDULING_GATES, {"gates": [gate["name"] for gate in gates]})
    if not (message := transitions.explain_unschedulable(pod)):
        scheduler = get(pod, "spec", "schedulerName", default="default-scheduler")
        reason = Reason.UNDECIDED if scheduler == "default-scheduler" else Reason.OTHER_SCHEDULER
        return Inference(reason, {"scheduler": scheduler})
    keys = [
        f"{namespace_of(pod)}/{get(volume, 'persistentVolumeClaim', 'claimName')}"
        for volume in get(pod, "spec", "volumes") or ()
    ]
    unbound = [
        get_subject(claim)
        for claim in (stored.list_kind("PersistentVolumeClaim") if "unbound" in message else ())
        if key_of(claim) in keys and get(claim, "status", "phase") != "Bound"
    ]
    reason = transitions.classify_unscheduled(pod)
    plugins = [name for words, name in REJECTIONS.items() if words in message]
    return Inference(reason, {"message": message, "plugins": plugins}, next(iter(unbound), None))


def _infer_pending(stored: Stored, pod: Obj) -> Inference:
    for status in get(pod, "status", "initContainerStatuses") or ():
        if get(status, "state", "running") and not status.get("ready"):
            return Inference(
                Reason.INIT_CONTAINER, {"container": status["name"], "goal": "finished"}
            )
    if event := stored.find_event(pod, SETUP_FAILURES):
        return Inference(Reason.NO_SETUP, {"message": get_message(event)})
    return Inference(Reason.STARTING)


def _infer_container(stored: Stored, pod: Obj, status: Obj) -> Inference | None:
    waiting = get(status, "state", "waiting") or Obj()
    state = waiting.get("reason", "")
    values = {"container": status["name"], "state": state, "message": get_message(waiting)}
    if "Image" in state or state == "RegistryUnavailable":
        image = transitions.get_container(pod, status["name"]).get("image", "")
        if not status.get("containerID"):
            # The status names the image that failed, even if the spec has been corrected since.
            image = status.get("image") or image
        return Inference(Reason.PULL_FAILED, {**values, "image": image})
    if state not in ("", "CrashLoopBackOff", *transitions.STARTING_REASONS):
        return Inference(Reason.CANNOT_START, values)
    ended = get(status, "state", "terminated") or get(status, "lastState", "terminated")
    if not ended or (status.get("ready") and not get(status, "state", "running")):
        return None
    if started := get(status, "state", "running", "startedAt"):
        if (
            status.get("restartCount", 0) < 2
            # The runtime gives this reason for a container that went down with its node.
            or ended.get("reason") == "Unknown"
            or stored.now_ns - parse_timestamp(started) > STABLE_NS
        ):
            return None
    for probe in ("liveness", "startup"):
        kill = stored.find_event(pod, ("Killing",), f" {status['name']} failed {probe} probe")
        if kill and _get_event_time(kill) >= str(ended.get("startedAt")):
            message = find_probe_failure(stored, pod, probe) or "no details were reported"
            return Inference(Reason.PROBE_KILLS, {**values, "probe": probe, "message": message})
    is_loop = status.get("restartCount") and get(pod, "spec", "restartPolicy") == "Always"
    if not (state or started or is_loop or ended.get("exitCode")):
        return None
    values |= {"exit_code": ended.get("exitCode"), "exit_reason": ended.get("reason")}
    if not started:
        return Inference(Reason.CRASH_BACK_OFF, values)
    return Inference(Reason.RESTARTS, {**values, "may_recur": _may_recur(stored, started, ended)})


def _may_recur(stored: Stored, started: str, ended: Obj) -> bool:
    """Check whether a container has yet to outlast its previous run, which ended by itself."""
    if ended.get("exitCode") == SIGKILL_CODE and ended.get("reason") != "OOMKilled":
        return False
    first, last = (
        parse_timestamp(ended.get(key) or started) for key in ("startedAt", "finishedAt")
    )
    previous_ns, running_ns = last - first, stored.now_ns - parse_timestamp(started)
    # Each timestamp is rounded to a second. A container that fails at once would be gone by now.
    return previous_ns > SECOND and running_ns < previous_ns + 3 * SECOND


def find_probe_failure(stored: Stored, pod: Obj, probe: str) -> str:
    """Return the output of the latest failure of a kind of probe, or an empty string."""
    prefix = f"{probe.capitalize()} probe "
    return get_message(stored.find_event(pod, ("Unhealthy",), prefix)).partition(": ")[2]


def infer_refusal(stored: Stored, owner: Obj) -> Inference | None:
    """Say why the API server refused a workload's latest pod, if it did."""
    event = stored.find_event(owner, ("FailedCreate", "SuccessfulCreate"))
    message = transitions.get_replica_failure(owner)
    if not message and event and event["reason"] == "FailedCreate":
        message = get_message(event).rpartition(" is forbidden: ")[2]
    return Inference(Reason.REFUSED, {"message": message}) if message else None


def find_selected_workload(stored: Stored, service: Obj) -> Obj | None:
    """Return a workload whose pods a Service would select."""
    chosen = selector_from_set(get(service, "spec", "selector", default=Obj()))
    for kind in ("Deployment", "StatefulSet", "DaemonSet"):
        for obj in stored.list_kind(kind):
            labels = get(obj, "spec", "template", "metadata", "labels", default=Obj())
            if namespace_of(obj) == namespace_of(service) and chosen.matches(labels):
                return obj
    return None
