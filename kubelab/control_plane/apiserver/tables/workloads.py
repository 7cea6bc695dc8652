"""Table rows for pods and the workloads that create them.

Upstream: pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.formats.durations import format_age as since
from kubelab.api.formats.durations import human_duration
from kubelab.api.objects import Obj, controller_of, get, name_of
from kubelab.control_plane.apiserver.tables import pods
from kubelab.control_plane.apiserver.tables.cells import (
    NONE,
    UNSET,
    format_age,
    format_labels,
    format_selector,
    layout_container_cells,
)
from kubelab.sim.kernel import parse_timestamp

REPLICAS = "Name!, Desired#, Current#, Ready#, Age, Containers+, Images+, Selector+"


def _get_status_count(obj: Obj, field: str) -> Any:
    return get(obj, "status", field, default=0)


def _get_spec_field(obj: Obj, *path: str, default: Any = None) -> Any:
    return get(obj, "spec", *path, default=default)


def _print_deployment(obj: Obj, now_ns: int) -> list[Any]:
    desired = _get_spec_field(obj, "replicas", default=0)
    return [
        name_of(obj),
        f"{_get_status_count(obj, 'readyReplicas')}/{desired}",
        _get_status_count(obj, "updatedReplicas"),
        _get_status_count(obj, "availableReplicas"),
        format_age(obj, now_ns),
        *layout_container_cells(_get_spec_field(obj, "template")),
        format_selector(_get_spec_field(obj, "selector")),
    ]


def _print_replica_cells(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        _get_spec_field(obj, "replicas", default=0),
        _get_status_count(obj, "replicas"),
        _get_status_count(obj, "readyReplicas"),
        format_age(obj, now_ns),
        *layout_container_cells(_get_spec_field(obj, "template")),
    ]


def _print_replica_set(obj: Obj, now_ns: int) -> list[Any]:
    return [*_print_replica_cells(obj, now_ns), format_selector(_get_spec_field(obj, "selector"))]


def _print_replication_controller(obj: Obj, now_ns: int) -> list[Any]:
    return [*_print_replica_cells(obj, now_ns), format_labels(_get_spec_field(obj, "selector"))]


def _print_stateful_set(obj: Obj, now_ns: int) -> list[Any]:
    desired = _get_spec_field(obj, "replicas", default=0)
    return [
        name_of(obj),
        f"{_get_status_count(obj, 'readyReplicas')}/{desired}",
        format_age(obj, now_ns),
        *layout_container_cells(_get_spec_field(obj, "template")),
    ]


def _print_daemon_set(obj: Obj, now_ns: int) -> list[Any]:
    counts = (
        "desiredNumberScheduled",
        "currentNumberScheduled",
        "numberReady",
        "updatedNumberScheduled",
        "numberAvailable",
    )
    template = _get_spec_field(obj, "template")
    return [
        name_of(obj),
        *(_get_status_count(obj, field) for field in counts),
        format_labels(get(template, "spec", "nodeSelector")),
        format_age(obj, now_ns),
        *layout_container_cells(template),
        format_selector(_get_spec_field(obj, "selector")),
    ]


def format_job_status(job: Obj) -> str:
    """Summarize a Job's status in one word."""
    true_conditions = [
        condition["type"]
        for condition in get(job, "status", "conditions", default=())
        if condition["status"] == "True"
    ]
    for word in ("Complete", "Failed"):
        if word in true_conditions:
            return word
    if get(job, "metadata", "deletionTimestamp"):
        return "Terminating"
    for type_ in ("Suspended", "FailureTarget", "SuccessCriteriaMet"):
        if type_ in true_conditions:
            return type_
    return "Running"


def _print_job(job: Obj, now_ns: int) -> list[Any]:
    done, parallelism = (
        _get_status_count(job, "succeeded"),
        _get_spec_field(job, "parallelism", default=0),
    )
    if _get_spec_field(job, "completions") is not None:
        completions = f"{done}/{_get_spec_field(job, 'completions')}"
    else:
        completions = f"{done}/1 of {parallelism}" if parallelism > 1 else f"{done}/1"
    started, ended = (get(job, "status", field) for field in ("startTime", "completionTime"))
    duration = ""
    if started:
        duration = human_duration(
            (parse_timestamp(ended) if ended else now_ns) - parse_timestamp(started)
        )
    return [
        name_of(job),
        format_job_status(job),
        completions,
        duration,
        format_age(job, now_ns),
        *layout_container_cells(_get_spec_field(job, "template")),
        format_selector(_get_spec_field(job, "selector")),
    ]


def _print_cron_job(obj: Obj, now_ns: int) -> list[Any]:
    suspended = _get_spec_field(obj, "suspend")
    last = get(obj, "status", "lastScheduleTime")
    job = _get_spec_field(obj, "jobTemplate", "spec")
    return [
        name_of(obj),
        _get_spec_field(obj, "schedule"),
        _get_spec_field(obj, "timeZone", default=NONE),
        UNSET if suspended is None else str(suspended),
        len(get(obj, "status", "active") or ()),
        since(last, now_ns) if last else NONE,
        format_age(obj, now_ns),
        *layout_container_cells(get(job, "template")),
        format_selector(get(job, "selector")),
    ]


def _print_pod_template(obj: Obj, now_ns: int) -> list[Any]:
    template = obj.get("template")
    return [
        name_of(obj),
        *layout_container_cells(template),
        format_labels(get(template, "metadata", "labels")),
    ]


def _print_controller_revision(obj: Obj, now_ns: int) -> list[Any]:
    owner = controller_of(obj)
    controller = NONE
    if owner is not None:
        group = owner["apiVersion"].rpartition("/")[0]
        kind = f"{owner['kind']}.{group}" if group else owner["kind"]
        controller = f"{kind.lower()}/{owner['name']}"
    return [name_of(obj), controller, obj.get("revision", 0), format_age(obj, now_ns)]


def _print_scale(obj: Obj, now_ns: int) -> list[Any]:
    return [
        name_of(obj),
        _get_spec_field(obj, "replicas", default=0),
        _get_status_count(obj, "replicas"),
        format_age(obj, now_ns),
    ]


def _print_hpa(obj: Obj, now_ns: int) -> list[Any]:
    target = _get_spec_field(obj, "scaleTargetRef")
    min_replicas = _get_spec_field(obj, "minReplicas")
    return [
        name_of(obj),
        f"{target['kind']}/{target['name']}",
        format_hpa_metrics(obj),
        UNSET if min_replicas is None else str(min_replicas),
        _get_spec_field(obj, "maxReplicas", default=0),
        _get_status_count(obj, "currentReplicas"),
        format_age(obj, now_ns),
    ]


def format_hpa_metrics(obj: Obj) -> str:
    """Format the current and target values of an autoscaler's first two metrics."""
    desired = _get_spec_field(obj, "targetCPUUtilizationPercentage")
    if desired is not None:
        utilization = get(obj, "status", "currentCPUUtilizationPercentage")
        return f"cpu: {'<unknown>' if utilization is None else f'{utilization}%'}/{desired}%"
    metrics = _get_spec_field(obj, "metrics", default=())
    if not metrics:
        return NONE
    current = get(obj, "status", "currentMetrics", default=())
    texts = [_format_hpa_metric(metric, get(current, at)) for at, metric in enumerate(metrics)]
    text = ", ".join(texts[:2])
    return f"{text} + {len(texts) - 2} more..." if len(texts) > 2 else text


def _format_hpa_metric(metric: Obj, status: Any) -> str:
    field = metric["type"][0].lower() + metric["type"][1:]
    part, target = metric.get(field) or {}, get(metric, field, "target", default={})
    current = get(status, field, "current", default={})
    name = f"{part['name']}: " if "name" in part else ""
    if "averageUtilization" in target:
        utilization = current.get("averageUtilization")
        text = "<unknown>" if utilization is None else f"{utilization}%"
        return f"{name}{text}/{target['averageUtilization']}%"
    averaged = "averageValue" in target
    key = "averageValue" if averaged else "value"
    mark = " (avg)" if averaged and field in ("external", "object") else ""
    return f"{name}{current.get(key, '<unknown>')}/{target.get(key)}{mark}"


ROWS: dict[str, tuple[str, Any]] = {
    "Pod": (pods.COLUMNS, pods.print_pod),
    "PodTemplate": ("Name!, Containers, Images, Pod Labels", _print_pod_template),
    "Deployment": (
        "Name!, Ready, Up-to-date, Available, Age, Containers+, Images+, Selector+",
        _print_deployment,
    ),
    "ReplicaSet": (REPLICAS, _print_replica_set),
    "ReplicationController": (REPLICAS, _print_replication_controller),
    "StatefulSet": ("Name!, Ready, Age, Containers+, Images+", _print_stateful_set),
    "DaemonSet": (
        "Name!, Desired#, Current#, Ready#, Up-to-date#, Available#, Node Selector, Age, "
        "Containers+, Images+, Selector+",
        _print_daemon_set,
    ),
    "Job": (
        "Name!, Status, Completions, Duration, Age, Containers+, Images+, Selector+",
        _print_job,
    ),
    "CronJob": (
        "Name!, Schedule, Timezone, Suspend?, Active#, Last Schedule, Age, Containers+, Images+, "
        "Selector+",
        _print_cron_job,
    ),
    "ControllerRevision": ("Name!, Controller, Revision, Age", _print_controller_revision),
    "HorizontalPodAutoscaler": (
        "Name!, Reference, Targets, MinPods, MaxPods, Replicas, Age",
        _print_hpa,
    ),
    "Scale": ("Name, Desired#, Available#, Age", _print_scale),
}
