"""Describers for pods and workload controllers.

Upstream: k8s.io/kubectl/pkg/describe/describe.go.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from kubelab.api import kinds, selectors
from kubelab.api.errors import ApiError
from kubelab.api.formats.durations import human_duration
from kubelab.api.helpers.revisions import REVISION
from kubelab.api.objects import (
    Obj,
    annotations_of,
    controller_of,
    get,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.sim.kernel import parse_timestamp
from kubelab.tools.kubectl.cmd.describe.template import (
    describe_containers,
    describe_pod_template,
    describe_resources,
    describe_tolerations,
    describe_topology_spread,
    describe_volumes,
)
from kubelab.tools.kubectl.printers.prefix_writer import (
    NONE,
    PrefixWriter,
    format_bool,
    format_labels,
    format_list,
    format_selector,
    format_time,
)
from kubelab.tools.kubectl.session import Session

POD = kinds.get_by_qualified_name("v1/Pod")
REPLICA_SET = kinds.get_by_qualified_name("apps/v1/ReplicaSet")


def _get_spec_field(obj: Obj, *path: str, default: Any = None) -> Any:
    return get(obj, "spec", *path, default=default)


def _get_status_field(obj: Obj, *path: str, default: Any = 0) -> Any:
    return get(obj, "status", *path, default=default)


def _describe_pod(session: Session, page: PrefixWriter, pod: Obj, events: Any) -> None:
    page.write_header(pod)
    for title, field in (
        ("Priority", "priority"),
        ("Priority Class Name", "priorityClassName"),
        ("Runtime Class Name", "runtimeClassName"),
        ("Service Account", "serviceAccountName"),
    ):
        value = _get_spec_field(pod, field)
        if value is not None and value != "":
            page.write(0, f"{title}:\t{value}")
    node = _get_spec_field(pod, "nodeName")
    host = _get_status_field(pod, "hostIP", default="")
    page.write(0, f"Node:\t{node}/{host}" if node else f"Node:\t{NONE}")
    if _get_status_field(pod, "startTime", default=None):
        page.write(0, f"Start Time:\t{format_time(pod['status']['startTime'])}")
    page.write_labels_and_annotations(pod)
    _write_pod_status(page, pod)
    rows = [f"IP:\t{row['ip']}" for row in _get_status_field(pod, "podIPs", default=())]
    page.write(0, "IPs:" if rows else f"IPs:\t{NONE}")
    for row in rows:
        page.write(1, row)
    page.write_controller(pod)
    if _get_status_field(pod, "nominatedNodeName", default=None):
        page.write(0, f"NominatedNodeName:\t{pod['status']['nominatedNodeName']}")
    if _get_spec_field(pod, "resources"):
        page.write(0, "Resources:")
        describe_resources(page, pod["spec"]["resources"], 1)
    for title, field in (
        ("Init Containers", "initContainers"),
        ("Containers", "containers"),
        ("Ephemeral Containers", "ephemeralContainers"),
    ):
        if _get_spec_field(pod, field) or field == "containers":
            statuses = _get_status_field(pod, f"{field[:-1]}Statuses", default=())
            describe_containers(page, title, _get_spec_field(pod, field), statuses, pod, "")
    _write_pod_conditions(page, pod)
    describe_volumes(page, _get_spec_field(pod, "volumes"), "")
    page.write(0, f"QoS Class:\t{_get_status_field(pod, 'qosClass', default='')}")
    page.write_labels("Node-Selectors", _get_spec_field(pod, "nodeSelector"))
    describe_tolerations(page, _get_spec_field(pod, "tolerations"))
    describe_topology_spread(page, _get_spec_field(pod, "topologySpreadConstraints"))
    page.write_events(events)


def _write_pod_status(page: PrefixWriter, pod: Obj) -> None:
    deleted, phase = (
        pod["metadata"].get("deletionTimestamp"),
        _get_status_field(pod, "phase", default=""),
    )
    if deleted and phase not in ("Failed", "Succeeded"):
        page.write(0, f"Status:\tTerminating (lasts {page.format_age(deleted)})")
        grace = pod["metadata"].get("deletionGracePeriodSeconds", 0)
        page.write(0, f"Termination Grace Period:\t{grace}s")
    else:
        page.write(0, f"Status:\t{phase}")
    for title, field in (("Reason", "reason"), ("Message", "message")):
        if _get_status_field(pod, field, default=""):
            page.write(0, f"{title}:\t{pod['status'][field]}")
    profile = _get_spec_field(pod, "securityContext", "seccompProfile")
    if profile:
        page.write(0, f"SeccompProfile:\t{profile['type']}")
    page.write(0, f"IP:\t{_get_status_field(pod, 'podIP', default='')}")


def _write_pod_conditions(page: PrefixWriter, pod: Obj) -> None:
    statuses = {c["type"]: c["status"] for c in _get_status_field(pod, "conditions", default=())}
    gates = _get_spec_field(pod, "readinessGates", default=())
    if gates:
        page.write(0, "Readiness Gates:\n  Type\tStatus")
        for gate in gates:
            page.write(1, f"{gate['conditionType']} \t{statuses.get(gate['conditionType'], NONE)} ")
    if statuses:
        page.write(0, "Conditions:\n  Type\tStatus")
        for type_, status in statuses.items():
            page.write(1, f"{type_} \t{status} ")


# Controllers.


def format_pods_status(session: Session, obj: Obj) -> str:
    """Summarize the number of a controller's pods in each phase."""
    held = _get_spec_field(obj, "selector")
    selector = (
        selectors.selector_from_set(held)
        if obj["kind"] == "ReplicationController"
        else selectors.compile_selector(held)
    )
    counts = dict.fromkeys(("Running", "Pending", "Succeeded", "Failed"), 0)
    for pod in session.list(POD, namespace_of(obj), str(selector)):
        owner = controller_of(pod)
        if owner is not None and owner["uid"] == uid_of(obj):
            phase = _get_status_field(pod, "phase", default="Pending")
            counts[phase] = counts.get(phase, 0) + 1
    return (
        f"{counts['Running']} Running / {counts['Pending']} Waiting / "
        f"{counts['Succeeded']} Succeeded / {counts['Failed']} Failed"
    )


def _write_conditions(page: PrefixWriter, obj: Obj) -> None:
    conditions = _get_status_field(obj, "conditions", default=())
    if conditions:
        page.write(0, "Conditions:\n  Type\tStatus\tReason")
        page.write(1, "----\t------\t------")
        for row in conditions:
            page.write(1, f"{row['type']} \t{row['status']}\t{row.get('reason', '')}")


def _describe_deployment(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write(0, f"CreationTimestamp:\t{format_time(obj['metadata'].get('creationTimestamp'))}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"Selector:\t{format_selector(_get_spec_field(obj, 'selector'))}")
    page.write(
        0,
        f"Replicas:\t{_get_spec_field(obj, 'replicas', default=0)} desired | "
        f"{_get_status_field(obj, 'updatedReplicas')} updated | "
        f"{_get_status_field(obj, 'replicas')} total | "
        f"{_get_status_field(obj, 'availableReplicas')} available | "
        f"{_get_status_field(obj, 'unavailableReplicas')} unavailable",
    )
    page.write(0, f"StrategyType:\t{_get_spec_field(obj, 'strategy', 'type')}")
    page.write(0, f"MinReadySeconds:\t{_get_spec_field(obj, 'minReadySeconds', default=0)}")
    rolling = _get_spec_field(obj, "strategy", "rollingUpdate")
    if rolling:
        page.write(
            0,
            f"RollingUpdateStrategy:\t{rolling.get('maxUnavailable')} max unavailable, "
            f"{rolling.get('maxSurge')} max surge",
        )
    describe_pod_template(page, _get_spec_field(obj, "template"))
    _write_conditions(page, obj)
    # As upstream, a user who may not list ReplicaSets gets the rest of the page.
    with suppress(ApiError), session.ignoring(403):
        old, new = _find_replica_sets(session, obj)
        page.write(0, f"OldReplicaSets:\t{', '.join(map(_format_replica_set, old)) or NONE}")
        page.write(0, f"NewReplicaSet:\t{_format_replica_set(new) if new else NONE}")
    page.write_events(events)


def _format_replica_set(replica_set: Obj) -> str:
    have, desired = (
        _get_status_field(replica_set, "replicas"),
        _get_spec_field(replica_set, "replicas", default=0),
    )
    return f"{name_of(replica_set)} ({have}/{desired} replicas created)"


def _find_replica_sets(session: Session, deployment: Obj) -> tuple[list[Obj], Obj | None]:
    """Return a Deployment's old ReplicaSets and its current one."""
    selector = str(selectors.compile_selector(_get_spec_field(deployment, "selector")))
    revision = annotations_of(deployment).get(REVISION)
    old, new = [], None
    for replica_set in session.list(REPLICA_SET, namespace_of(deployment), selector):
        owner = controller_of(replica_set)
        if owner is None or owner["uid"] != uid_of(deployment):
            continue
        if annotations_of(replica_set).get(REVISION) == revision:
            new = replica_set
        else:
            old.append(replica_set)
    old.sort(key=lambda rs: (rs["metadata"].get("creationTimestamp", ""), name_of(rs)))
    return old, new


def _format_pods_or_error(session: Session, obj: Obj) -> str:
    # Upstream, only a ReplicaSet's page survives an error here.
    if obj["kind"] != "ReplicaSet":
        return format_pods_status(session, obj)
    try:
        with session.ignoring(403):
            return format_pods_status(session, obj)
    except ApiError as error:
        return f"error in fetching pods: {error.status.get('message')}"


def _describe_replica_set(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    selector = _get_spec_field(obj, "selector")
    shown = (
        format_labels(selector)
        if obj["kind"] == "ReplicationController"
        else format_selector(selector)
    )
    page.write(0, f"Selector:\t{shown}")
    page.write_labels_and_annotations(obj)
    page.write_controller(obj)
    desired = _get_spec_field(obj, "replicas", default=0)
    page.write(0, f"Replicas:\t{_get_status_field(obj, 'replicas')} current / {desired} desired")
    page.write(0, f"Pods Status:\t{_format_pods_or_error(session, obj)}")
    describe_pod_template(page, _get_spec_field(obj, "template"))
    _write_conditions(page, obj)
    page.write_events(events)


def _describe_stateful_set(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write(0, f"CreationTimestamp:\t{format_time(obj['metadata'].get('creationTimestamp'))}")
    page.write(0, f"Selector:\t{format_selector(_get_spec_field(obj, 'selector'))}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"Service Name:\t{_get_spec_field(obj, 'serviceName', default='')}")
    page.write(
        0, f"Pod Management Policy:\t{_get_spec_field(obj, 'podManagementPolicy', default='')}"
    )
    desired = _get_spec_field(obj, "replicas", default=0)
    page.write(0, f"Replicas:\t{desired} desired | {_get_status_field(obj, 'replicas')} total")
    page.write(0, f"Update Strategy:\t{_get_spec_field(obj, 'updateStrategy', 'type')}")
    partition = _get_spec_field(obj, "updateStrategy", "rollingUpdate", "partition")
    if partition is not None:
        page.write(1, f"Partition:\t{partition}")
        unavailable = _get_spec_field(obj, "updateStrategy", "rollingUpdate", "maxUnavailable")
        if unavailable is not None:
            page.write(1, f"MaxUnavailable:\t{unavailable}")
    retention = _get_spec_field(obj, "persistentVolumeClaimRetentionPolicy")
    if retention:
        page.write(0, "Persistent Volume Claim Retention Policy:")
        page.write(1, f"WhenDeleted:\t{retention.get('whenDeleted')}")
        page.write(1, f"WhenScaled:\t{retention.get('whenScaled')}")
    page.write(0, f"Pods Status:\t{format_pods_status(session, obj)}")
    describe_pod_template(page, _get_spec_field(obj, "template"))
    claims = _get_spec_field(obj, "volumeClaimTemplates", default=())
    page.write(0, "Volume Claims:" + ("" if claims else f"\t{NONE}"))
    for claim in claims:
        page.write(1, f"Name:\t{name_of(claim)}")
        page.write(1, f"StorageClass:\t{_get_spec_field(claim, 'storageClassName', default='')}")
        page.write_labels("Labels", labels_of(claim), "  ")
        page.write_labels("Annotations", annotations_of(claim), "  ")
        capacity = _get_spec_field(claim, "resources", "requests", "storage", default="<default>")
        page.write(1, f"Capacity:\t{capacity}")
        page.write(1, f"Access Modes:\t{format_list(_get_spec_field(claim, 'accessModes'))}")
    page.write_events(events)


def _describe_daemon_set(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write(0, f"Selector:\t{format_selector(_get_spec_field(obj, 'selector'))}")
    nodes = format_labels(_get_spec_field(obj, "template", "spec", "nodeSelector"))
    page.write(0, f"Node-Selector:\t{nodes}")
    page.write_labels_and_annotations(obj)
    for title, field in (
        ("Desired Number of Nodes Scheduled", "desiredNumberScheduled"),
        ("Current Number of Nodes Scheduled", "currentNumberScheduled"),
        ("Number of Nodes Scheduled with Up-to-date Pods", "updatedNumberScheduled"),
        ("Number of Nodes Scheduled with Available Pods", "numberAvailable"),
        ("Number of Nodes Misscheduled", "numberMisscheduled"),
    ):
        page.write(0, f"{title}: {_get_status_field(obj, field)}")
    page.write(0, f"Pods Status:\t{format_pods_status(session, obj)}")
    describe_pod_template(page, _get_spec_field(obj, "template"))
    page.write_events(events)


def _describe_job(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write(0, f"Selector:\t{selectors.compile_selector(_get_spec_field(obj, 'selector'))}")
    page.write_labels_and_annotations(obj)
    page.write_controller(obj)
    page.write(0, f"Parallelism:\t{_get_spec_field(obj, 'parallelism')}")
    page.write(0, f"Completions:\t{_get_spec_field(obj, 'completions', default='<unset>')}")
    page.write(0, f"Completion Mode:\t{_get_spec_field(obj, 'completionMode')}")
    page.write(0, f"Suspend:\t{str(bool(_get_spec_field(obj, 'suspend'))).lower()}")
    page.write(0, f"Backoff Limit:\t{_get_spec_field(obj, 'backoffLimit')}")
    if _get_spec_field(obj, "ttlSecondsAfterFinished") is not None:
        page.write(
            0, f"TTL Seconds After Finished:\t{_get_spec_field(obj, 'ttlSecondsAfterFinished')}"
        )
    started, ended = (
        _get_status_field(obj, f, default="") for f in ("startTime", "completionTime")
    )
    if started:
        page.write(0, f"Start Time:\t{format_time(started)}")
    if ended:
        page.write(0, f"Completed At:\t{format_time(ended)}")
    if started and ended:
        lasted = parse_timestamp(ended) - parse_timestamp(started)
        page.write(0, f"Duration:\t{human_duration(lasted)}")
    if _get_spec_field(obj, "activeDeadlineSeconds") is not None:
        page.write(0, f"Active Deadline Seconds:\t{_get_spec_field(obj, 'activeDeadlineSeconds')}s")
    ready = _get_status_field(obj, "ready", default=None)
    shown = "" if ready is None else f" ({ready} Ready)"
    page.write(
        0,
        f"Pods Statuses:\t{_get_status_field(obj, 'active')} Active{shown} / "
        f"{_get_status_field(obj, 'succeeded')} Succeeded / {_get_status_field(obj, 'failed')} "
        "Failed",
    )
    if _get_spec_field(obj, "completionMode") == "Indexed":
        indexes = _get_status_field(obj, "completedIndexes", default="") or NONE
        page.write(0, f"Completed Indexes:\t{indexes}")
    describe_pod_template(page, _get_spec_field(obj, "template"))
    page.write_events(events)


def _describe_cron_job(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    unset = "<unset>"
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, f"Schedule:\t{_get_spec_field(obj, 'schedule')}")
    page.write(0, f"Concurrency Policy:\t{_get_spec_field(obj, 'concurrencyPolicy')}")
    page.write(0, f"Suspend:\t{format_bool(_get_spec_field(obj, 'suspend'))}")
    page.write(0, f"Time Zone:\t{_get_spec_field(obj, 'timeZone', default=unset)}")
    for title, field in (
        ("Successful Job History Limit", "successfulJobsHistoryLimit"),
        ("Failed Job History Limit", "failedJobsHistoryLimit"),
    ):
        page.write(0, f"{title}:\t{_get_spec_field(obj, field, default=unset)}")
    deadline = _get_spec_field(obj, "startingDeadlineSeconds")
    page.write(0, f"Starting Deadline Seconds:\t{unset if deadline is None else f'{deadline}s'}")
    job = _get_spec_field(obj, "jobTemplate", "spec")
    selector = job.get("selector")
    page.write(0, f"Selector:\t{format_selector(selector) if selector else unset}")
    page.write(0, f"Parallelism:\t{job.get('parallelism', unset)}")
    page.write(0, f"Completions:\t{job.get('completions', unset)}")
    describe_pod_template(page, job["template"])
    last = _get_status_field(obj, "lastScheduleTime", default="")
    page.write(0, f"Last Schedule Time:\t{format_time(last) if last else unset}")
    active = ", ".join(ref["name"] for ref in _get_status_field(obj, "active", default=()))
    page.write(0, f"Active Jobs:\t{active or NONE}")
    page.write_events(events)


DESCRIBERS = {
    "Pod": _describe_pod,
    "Deployment": _describe_deployment,
    "ReplicaSet": _describe_replica_set,
    "ReplicationController": _describe_replica_set,
    "StatefulSet": _describe_stateful_set,
    "DaemonSet": _describe_daemon_set,
    "Job": _describe_job,
    "CronJob": _describe_cron_job,
}
