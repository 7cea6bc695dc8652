"""Compute the replica count that each autoscaler metric proposes, or report why it cannot.

CPU and memory metrics are computed from the metrics.k8s.io response and the pods' requests. Pods,
Object and External metrics come from an adapter's APIs, with one request each
(`build_metric_request`).

Upstream: pkg/controller/podautoscaler (computeStatusFor… in horizontal.go, groupPods in
replica_calculator.go, and metrics/client.go).
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any, NamedTuple

from kubelab.api import kinds, quantity
from kubelab.api.formats.durations import parse_go
from kubelab.api.helpers.quotas import get_pod_usage
from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
)
from kubelab.api.rest import Response
from kubelab.api.selectors import LabelSelector
from kubelab.control_plane.controllers.podautoscaler import replica_calculator
from kubelab.control_plane.controllers.podautoscaler.reading import Reading
from kubelab.control_plane.controllers.podautoscaler.replica_calculator import (
    MetricTarget,
    PodUsage,
    Tolerance,
)
from kubelab.control_plane.controllers.util.pods import get_pod_phase, is_terminating
from kubelab.sim.kernel import SECOND, parse_timestamp

INITIALIZATION_NS, INITIAL_READINESS_NS = 300 * SECOND, 30 * SECOND
RESOURCE_ERROR = "unable to get metrics for resource {}: {}"
NO_CUSTOM = (
    "unable to fetch metrics from custom metrics API: no custom metrics API "
    "(custom.metrics.k8s.io) registered"
)
NO_EXTERNAL = (
    "unable to fetch metrics from external metrics API: the server could not find the requested "
    "resource (get {}.external.metrics.k8s.io)"
)
CUSTOM, EXTERNAL = "custom.metrics.k8s.io", "external.metrics.k8s.io"
# Default messages for error responses that have none.
DEFAULT_ERROR_MESSAGES = {
    404: "the server could not find the requested resource",
    503: "the server is currently unable to handle the request",
}
FETCH_ERROR = "unable to fetch metrics from resource metrics API: {}"
RESOURCE_API_ERRORS = {
    code: f"{said} (get pods.metrics.k8s.io)" for code, said in DEFAULT_ERROR_MESSAGES.items()
}


class PodMetric(NamedTuple):
    """One pod's metric: its value in milli-units, its timestamp and its sampling window."""

    used: int
    taken_ns: int
    window_ns: int


class ReplicaProposal(NamedTuple):
    """The replica count that a metric proposes, with the metric's description and status."""

    reading: Reading
    name: str
    status: Obj

    @property
    def size(self) -> int:
        return self.reading.proposed


class MissingRequestError(ValueError):
    """Raised when a target is a percentage of a request that a container does not make."""

    def __init__(self, resource: str, pod: str, container: str) -> None:
        super().__init__(f"missing request for {resource} in container {container} of Pod {pod}")
        self.reading = Reading(metric=resource, unrequested=(pod, container))


class MetricError(Exception):
    """Raised when a metric cannot be read. Carries an Event's reason, message and error prefix."""

    def __init__(self, reason: str, text: str, around: str, reading: Reading | None = None) -> None:
        super().__init__(text)
        self.reading = reading or Reading()
        self.reason = reason
        self.text = text
        self.around = around


class MetricContext(NamedTuple):
    """The inputs for evaluating a metric. `observed` is the target's status.replicas."""

    scaler: Obj
    current: int
    pods: Sequence[Obj]
    answer: Response
    tolerance: Tolerance
    now: int
    observed: int = 0


def compute_replicas_for_metric(
    metric: Obj, scene: MetricContext, answer: Response | None = None
) -> ReplicaProposal:
    """Compute the proposal for one metric in the spec. Raises MetricError.

    `answer` is the adapter's response, or None if no API serves this type of metric.
    """
    type_ = metric.get("type", "")
    if type_ in ("Resource", "ContainerResource"):
        return _compute_for_resource_metric(metric, scene, type_ == "ContainerResource")
    if type_ == "Pods":
        return _compute_for_pods_metric(metric["pods"], scene, answer)
    if type_ == "Object":
        return _compute_for_object_metric(metric["object"], scene, answer)
    return _compute_for_external_metric(metric.get("external") or EMPTY, scene, answer)


def build_metric_request(metric: Obj, namespace: str, selector: str) -> tuple[str, str, Obj] | None:
    """Return the API group, the path after the version, and the query for fetching a metric.

    Return None for CPU and memory metrics, which are fetched together.
    """
    source = metric.get(metric.get("type", "").lower()) or EMPTY
    name, place = get(source, "metric", "name", default=""), f"namespaces/{namespace}"
    labels = _format_selector(get(source, "metric", "selector"))
    if metric.get("type") == "External":
        return EXTERNAL, f"{place}/{name}", Obj(labelSelector=labels) if labels else EMPTY
    query = Obj(metricLabelSelector=labels) if labels else EMPTY
    if metric.get("type") == "Pods":
        return CUSTOM, f"{place}/pods/*/{name}", Obj({"labelSelector": selector, **query})
    if metric.get("type") != "Object":
        return None
    described = source["describedObject"]
    if described["kind"] == "Namespace":
        return CUSTOM, f"{place}/metrics/{name}", query
    return CUSTOM, f"{place}/{_get_described_resource(described)}/{described['name']}/{name}", query


def _get_described_resource(described: Obj) -> str:
    """Return the resource of a described object, such as `ingresses.networking.k8s.io`."""
    version, word = described.get("apiVersion") or "v1", str(described["kind"])
    kind = kinds.find(version, word)
    if kind is not None:
        return kind.resource
    group = version.rpartition("/")[0]
    return f"{word.lower()}s.{group}" if group else f"{word.lower()}s"


def _format_selector(selector: Obj | None) -> str:
    """Format a label selector for a query string."""
    terms = [
        f"{key}={label_value}"
        for key, label_value in ((selector or EMPTY).get("matchLabels") or {}).items()
    ]
    for row in (selector or EMPTY).get("matchExpressions") or NOTHING:
        key, values = row["key"], ",".join(sorted(row.get("values") or ()))
        terms.append(
            {
                "In": f"{key} in ({values})",
                "NotIn": f"{key} notin ({values})",
                "Exists": key,
                "DoesNotExist": f"!{key}",
            }[row["operator"]]
        )
    return ",".join(sorted(terms))


def _get_response_items(
    answer: Response | None, which: str, missing: str, asked: str
) -> Sequence[Obj]:
    """Return the items of an adapter's response. Raises ValueError with upstream's message."""
    if answer is None:
        raise ValueError(missing)
    if not answer.ok:
        error_text = (
            answer.message
            or f"{DEFAULT_ERROR_MESSAGES.get(answer.status, 'unknown')} (get {asked})"
        )
        raise ValueError(f"unable to fetch metrics from {which} metrics API: {error_text}")
    rows: Sequence[Obj] = answer.body.get("items") or NOTHING
    if not rows:
        raise ValueError(f"no metrics returned from {which} metrics API")
    return rows


def _compute_for_pods_metric(
    source: Obj, scene: MetricContext, answer: Response | None
) -> ReplicaProposal:
    """Compute the proposal for a Pods metric, whose target is an average per pod."""
    metric, reason = source["metric"], "FailedGetPodsMetric"
    error_prefix, name = "failed to get pods metric value: ", metric["name"]
    try:
        rows = _get_response_items(answer, "custom", NO_CUSTOM, f"pods.{CUSTOM} *")
    except ValueError as error:
        text = f"unable to get metric {name}: {error}"
        raise MetricError(reason, text, error_prefix) from None
    metrics = {
        row["describedObject"]["name"]: PodMetric(quantity.milli_value(row["value"]), scene.now, 0)
        for row in rows
    }
    try:
        uses = group_pods(scene, metrics, "", "", False)
    except ValueError as error:
        raise MetricError(reason, str(error), error_prefix) from None
    target = MetricTarget(quantity.milli_value(source["target"]["averageValue"]), False)
    average = replica_calculator.calculate_average_usage(
        replica_calculator.get_pods_with_metrics(uses)
    )
    status = Obj(
        {
            "type": "Pods",
            "pods": Obj(
                {
                    "metric": metric,
                    "current": Obj(averageValue=_format_milli(average)),
                }
            ),
        }
    )
    return ReplicaProposal(_read_pods(name, target, uses, scene), f"pods metric {name}", status)


def _read_pods(
    name: str, target: MetricTarget, uses: list[PodUsage], scene: MetricContext
) -> Reading:
    """Calculate the replica count for a metric that each pod has."""
    size, counted = replica_calculator.propose_replicas(
        scene.current, target, uses, scene.tolerance
    )
    measured = replica_calculator.get_pods_with_metrics(uses)
    assumed, ratio = counted[len(measured) :], target.calculate_usage_ratio(counted)
    return Reading(
        metric=name,
        is_percent=target.percent,
        target=target.amount,
        pods={pod.name: target.calculate_current_usage([pod]) for pod in measured},
        usage=target.calculate_current_usage(counted),
        counted=len(counted),
        assumed=len(assumed),
        assumed_usage=target.calculate_current_usage(assumed),
        measured=target.calculate_current_usage(measured),
        tolerance=scene.tolerance.get_side(ratio),
        is_tolerated=size is None,
        is_uncertain=size is None and not scene.tolerance.is_within(ratio),
        proposed=scene.current if size is None else size,
    )


def _compute_for_object_metric(
    source: Obj, scene: MetricContext, answer: Response | None
) -> ReplicaProposal:
    """Compute the proposal for an Object metric."""
    described, metric, target_spec = source["describedObject"], source["metric"], source["target"]
    name, per_pod = metric["name"], target_spec["type"] == "AverageValue"
    error_prefix = "failed to get object metric value: "
    if per_pod:
        error_prefix += f"failed to get {name} object metric: "
    try:
        asked = f"{_get_described_resource(described)}.{CUSTOM} {described['name']}"
        rows = _get_response_items(answer, "custom", NO_CUSTOM, asked)
    except ValueError as error:
        # Upstream's message also lists these values in the wrong order.
        where = f"{described['kind']} on {namespace_of(scene.scaler)} {described['name']}"
        text = f"unable to get metric {name}: {where}/{error}"
        raise MetricError("FailedGetObjectMetric", text, error_prefix) from None
    reading, current = _compute_replicas_for_total(
        name,
        quantity.milli_value(rows[0]["value"]),
        target_spec,
        scene,
        ("FailedGetObjectMetric", error_prefix),
    )
    body = Obj({"metric": metric, "current": current, "describedObject": described})
    description = f"{described['kind']} metric {name}"
    if per_pod:
        description = f"external metric {name}({_format_go_selector(metric.get('selector'))})"
    return ReplicaProposal(reading, description, Obj({"type": "Object", "object": body}))


def _compute_for_external_metric(
    source: Obj, scene: MetricContext, answer: Response | None
) -> ReplicaProposal:
    """Compute the proposal for an External metric, from the sum of all its series."""
    metric, target_spec = source.get("metric") or EMPTY, source.get("target") or EMPTY
    name, namespace = metric.get("name", ""), namespace_of(scene.scaler)
    description = _format_go_selector(metric.get("selector"))
    error_prefix = f"failed to get {name} external metric value: "
    if target_spec.get("averageValue") is not None:
        error_prefix += f"failed to get {name} external metric: "
    else:
        error_prefix += f"failed to get external metric {name}: "
    try:
        rows = _get_response_items(
            answer, "external", NO_EXTERNAL.format(name), f"{name}.{EXTERNAL}"
        )
    except ValueError as error:
        text = f"unable to get external metric {namespace}/{name}/{description}: {error}"
        raise MetricError("FailedGetExternalMetric", text, error_prefix) from None
    value = sum(quantity.milli_value(row["value"]) for row in rows)
    reading, current = _compute_replicas_for_total(
        name, value, target_spec, scene, ("FailedGetExternalMetric", error_prefix)
    )
    body = Obj({"metric": metric, "current": current})
    return ReplicaProposal(
        reading,
        f"external metric {name}({description})",
        Obj({"type": "External", "external": body}),
    )


def _compute_replicas_for_total(
    name: str, value: int, target_spec: Obj, scene: MetricContext, failure: tuple[str, str]
) -> tuple[Reading, Obj]:
    """Return the calculation and the status for a single value that covers all pods."""
    if target_spec.get("averageValue") is not None:
        target, size = quantity.milli_value(target_spec["averageValue"]), scene.observed
        average = math.ceil(value / (size or 1))
        reading = _read_value(name, average, target, size, scene)._replace(total=value)
        current = Obj(averageValue=_format_milli(average))
        if size and scene.tolerance.is_within(value / (target * size)):
            return reading._replace(proposed=size, is_tolerated=True), current
        return reading._replace(proposed=math.ceil(value / target)), current
    target = quantity.milli_value(target_spec["value"])
    current, ratio = Obj(value=_format_milli(value)), value / target
    reading = _read_value(name, value, target, scene.current, scene)
    if not scene.current:
        return reading._replace(proposed=math.ceil(ratio), total=value), current
    if scene.tolerance.is_within(ratio):
        return reading._replace(proposed=scene.current, is_tolerated=True), current
    if not scene.pods:
        text = "no pods returned by selector while calculating replica count"
        raise MetricError(failure[0], f"unable to calculate ready pods: {text}", failure[1])
    ready = [pod for pod in scene.pods if get_pod_phase(pod) == "Running" and is_ready(pod)]
    return reading._replace(proposed=math.ceil(ratio * len(ready)), counted=len(ready)), current


def _read_value(name: str, usage: int, target: int, pods: int, scene: MetricContext) -> Reading:
    tolerance = scene.tolerance.get_side(usage / target)
    return Reading(
        metric=name, target=target, measured=usage, usage=usage, counted=pods, tolerance=tolerance
    )


def _format_milli(milli: int) -> str:
    return str(quantity.canonicalize(f"{milli}m"))


def _format_go_selector(selector: Obj | None) -> str:
    """Format a label selector as Go prints it."""
    if selector is None:
        return "nil"
    labels = "".join(f"{k}: {v}," for k, v in sorted((selector.get("matchLabels") or {}).items()))
    return (
        f"&LabelSelector{{MatchLabels:map[string]string{{{labels}}},"
        "MatchExpressions:[]LabelSelectorRequirement{},}"
    )


def _compute_for_resource_metric(
    metric: Obj, scene: MetricContext, of_container: bool
) -> ReplicaProposal:
    """Compute the proposal for a Resource or ContainerResource metric."""
    field = "containerResource" if of_container else "resource"
    source = metric[field]
    name, container = source["name"], source.get("container", "")
    target_spec = source["target"]
    percent = target_spec.get("averageValue") is None
    kind = "ContainerResource" if of_container else "Resource"
    reason = f"FailedGet{kind}Metric"
    # For a container metric, upstream names the container here instead of the resource.
    error_prefix = (
        f"failed to get {container} container" if of_container else f"failed to get {name} resource"
    )
    error_prefix += " metric value: "
    try:
        metrics = parse_resource_metrics(scene.answer, name, container)
        uses = group_pods(scene, metrics, name, container, percent)
    except ValueError as error:
        text = f"failed to get {name} {'utilization' if percent else 'usage'}: {error}"
        reading = error.reading if isinstance(error, MissingRequestError) else None
        raise MetricError(reason, text, error_prefix, reading) from None
    target = (
        MetricTarget(target_spec["averageUtilization"], True)
        if percent
        else MetricTarget(quantity.milli_value(target_spec["averageValue"]), False)
    )
    measured_pods = replica_calculator.get_pods_with_metrics(uses)
    current: dict[str, Any] = {
        "averageValue": quantity.canonicalize(
            f"{replica_calculator.calculate_average_usage(measured_pods)}m"
        )
    }
    description = f"{name} resource"
    if percent:
        current = {
            **current,
            "averageUtilization": replica_calculator.calculate_utilization(measured_pods),
        }
        description = f"{name} container resource" if of_container else description
        description += " utilization (percentage of request)"
    body = {"name": name, "container": container} if of_container else {"name": name}
    status = Obj({"type": kind, field: Obj({**body, "current": Obj(current)})})
    return ReplicaProposal(_read_pods(name, target, uses, scene), description, status)


def parse_resource_metrics(
    answer: Response, name: str, container: str = ""
) -> dict[str, PodMetric]:
    """Return the resource metrics by pod name. Raises ValueError with upstream's message."""
    if not answer.ok:
        error_text = RESOURCE_API_ERRORS.get(answer.status) or answer.message
        raise ValueError(RESOURCE_ERROR.format(name, FETCH_ERROR.format(error_text)))
    items = answer.body.get("items") or NOTHING
    if not items:
        raise ValueError(
            RESOURCE_ERROR.format(name, "no metrics returned from resource metrics API")
        )
    metrics: dict[str, PodMetric] = {}
    for item in items:
        rows = item.get("containers") or NOTHING
        if container:
            rows = [row for row in rows if row["name"] == container]
            if not rows:
                error_text = f"container {container} not present in metrics for pod {key_of(item)}"
                raise ValueError(
                    RESOURCE_ERROR.format(name, f"failed to get container metrics: {error_text}")
                )
        amounts = [row["usage"].get(name) for row in rows]
        if amounts and None not in amounts:
            used = sum(quantity.milli_value(amount) for amount in amounts)
            window = parse_go(item["window"])
            metrics[name_of(item)] = PodMetric(used, parse_timestamp(item["timestamp"]), window)
    return metrics


def group_pods(
    scene: MetricContext, metrics: dict[str, PodMetric], name: str, container: str, percent: bool
) -> list[PodUsage]:
    """Return the usage of each pod that is neither terminating nor failed. Raises ValueError."""
    if not scene.pods:
        raise ValueError("no pods returned by selector while calculating replica count")
    pods = [pod for pod in scene.pods if not is_terminating(pod) and get_pod_phase(pod) != "Failed"]
    uses = [_get_pod_usage(pod, metrics.get(name_of(pod)), name, scene.now) for pod in pods]
    if not replica_calculator.get_pods_with_metrics(uses):
        raise ValueError("did not receive metrics for targeted pods (pods might be unready)")
    if not percent:
        return uses
    asked = {name_of(pod): _calculate_request(pod, name, container) for pod in scene.pods}
    uses = [
        use._replace(requested=asked[name_of(pod)]) for pod, use in zip(pods, uses, strict=True)
    ]
    if not any(use.requested for use in replica_calculator.get_pods_with_metrics(uses)):
        raise ValueError("no metrics returned matched known pods")
    return uses


def _get_pod_usage(pod: Obj, metric: PodMetric | None, name: str, now: int) -> PodUsage:
    """Return a pod's usage, marked as unready if it should not be counted yet."""
    if get_pod_phase(pod) == "Pending":
        return PodUsage(0, None, False)
    if metric is None:
        return PodUsage(0, None, True)
    is_starting = name == "cpu" and _is_cpu_initializing(pod, metric, now)
    return PodUsage(0, metric.used, not is_starting, name_of(pod))


def _calculate_request(pod: Obj, name: str, container: str) -> int:
    """Return the pod-level request, the sum of the containers' requests, or one container's."""
    if not container and get(pod, "spec", "resources", "requests"):
        whole = round(get_pod_usage(pod, f"requests.{name}") * 1000)
        if not whole:
            raise ValueError(f"missing pod-level request for {name} in Pod {name_of(pod)}")
        return whole
    init_containers = get(pod, "spec", "initContainers", default=NOTHING)
    sidecars = [item for item in init_containers if item.get("restartPolicy") == "Always"]
    containers = [*pod["spec"]["containers"], *sidecars]
    chosen = [item for item in containers if container in ("", item["name"])]
    if not chosen:
        raise ValueError(f"container {container} not found in Pod {name_of(pod)}")
    total = 0
    for item in chosen:
        amount = get(item, "resources", "requests", name)
        if amount is None:
            raise MissingRequestError(name, name_of(pod), item["name"])
        total += quantity.milli_value(amount)
    return total


def _is_cpu_initializing(pod: Obj, metric: PodMetric, now: int) -> bool:
    """Check whether to ignore a pod's CPU usage, because startup does not reflect its load."""
    ready, started = get_condition(pod, "Ready"), get(pod, "status", "startTime")
    if not ready or not started:
        return True
    transition_ns, start_ns = parse_timestamp(ready["lastTransitionTime"]), parse_timestamp(started)
    unready = ready["status"] == "False"
    if start_ns + INITIALIZATION_NS > now:
        return unready or metric.taken_ns < transition_ns + metric.window_ns
    return unready and start_ns + INITIAL_READINESS_NS > transition_ns


def select_pods(pods: Sequence[Obj], selector: LabelSelector) -> list[Obj]:
    """Return the pods that match a selector."""
    return [pod for pod in pods if selector.matches(labels_of(pod))]
