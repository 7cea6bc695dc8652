"""Which pods the autoscaler includes in its metrics, and what it reports if there are none."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.addons.metrics import series
from kubelab.api.objects import freeze
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.podautoscaler.metrics import (
    MetricContext,
    MetricError,
    PodMetric,
    build_metric_request,
    compute_replicas_for_metric,
    group_pods,
    parse_resource_metrics,
)
from kubelab.control_plane.controllers.podautoscaler.replica_calculator import Tolerance
from kubelab.sim.kernel import SECOND

API = "unable to get metrics for resource cpu: "
BEGIN = "1970-01-01T00:00:00Z"
READY = {"type": "Ready", "status": "True", "lastTransitionTime": BEGIN}


def container(cpu: str = "", name: str = "c", **more: Any) -> dict[str, Any]:
    return {"name": name, "resources": {"requests": {"cpu": cpu} if cpu else {}}, **more}


def pod(name: str = "p", phase: str = "Running", **spec: Any) -> dict[str, Any]:
    return {
        "metadata": {"name": name, "namespace": "default"},
        "spec": {"containers": [container("100m")], **spec},
        "status": {"phase": phase, "startTime": BEGIN, "conditions": [READY]},
    }


def requested(*pods: dict[str, Any], container: str = "", measured: str = "p") -> list[int]:
    """Return the CPU request, in millicores, of each pod that the autoscaler includes."""
    now = 1000 * SECOND
    held = [freeze(item) for item in pods]
    scene = MetricContext(freeze({}), len(pods), held, Response(200), Tolerance(), now)
    found = group_pods(scene, {measured: PodMetric(50, now, SECOND)}, "cpu", container, True)
    return [use.requested for use in found]


SIDECAR = {"restartPolicy": "Always"}
WHOLE = {"resources": {"requests": {"cpu": "1"}}}


@pytest.mark.parametrize(
    ("spec", "of", "wanted"),
    [
        ({}, "", 100),
        ({"initContainers": [container("50m", "i")]}, "", 100),
        ({"initContainers": [container("50m", "i", **SIDECAR)]}, "", 150),
        ({"initContainers": [container("50m", "i", **SIDECAR)]}, "i", 50),
        (WHOLE, "", 1000),
        (WHOLE, "c", 100),
    ],
)
def test_requests_come_from_the_pod_or_its_long_running_containers(
    spec: dict[str, Any], of: str, wanted: int
) -> None:
    assert requested(pod(**spec), container=of) == [wanted]


@pytest.mark.parametrize(
    ("pods", "of", "message"),
    [
        ([], "", "no pods returned by selector while calculating replica count"),
        (
            [pod(phase="Failed")],
            "",
            "did not receive metrics for targeted pods (pods might be unready)",
        ),
        (
            [pod("q", containers=[container()])],
            "",
            "did not receive metrics for targeted pods (pods might be unready)",
        ),
        ([pod(containers=[container()])], "", "missing request for cpu in container c of Pod p"),
        (
            [pod(initContainers=[container(name="i", **SIDECAR)])],
            "",
            "missing request for cpu in container i of Pod p",
        ),
        (
            [pod(), pod("q", "Failed", containers=[container()])],
            "",
            "missing request for cpu in container c of Pod q",
        ),
        ([pod()], "x", "container x not found in Pod p"),
        ([pod(containers=[container("0")])], "", "no metrics returned matched known pods"),
        (
            [pod(containers=[container()], resources={"requests": {"memory": "1Gi"}})],
            "",
            "missing pod-level request for cpu in Pod p",
        ),
    ],
)
def test_missing_usage_is_reported_before_missing_requests(
    pods: list[Any], of: str, message: str
) -> None:
    with pytest.raises(ValueError) as caught:
        requested(*pods, container=of)
    assert str(caught.value) == message


def answered(status: int, **body: Any) -> Response:
    return Response(status, body=freeze(body))


@pytest.mark.parametrize(
    ("answer", "of", "message"),
    [
        (answered(200, items=[]), "", "no metrics returned from resource metrics API"),
        (
            answered(404),
            "",
            "unable to fetch metrics from resource metrics API: the "
            "server could not find the requested resource (get pods.metrics.k8s.io)",
        ),
        (
            answered(200, items=[{"metadata": {"name": "p", "namespace": "n"}}]),
            "c",
            "failed to get container metrics: container c not present in metrics for pod n/p",
        ),
    ],
)
def test_unavailable_api_and_empty_response_have_different_errors(
    answer: Response, of: str, message: str
) -> None:
    with pytest.raises(ValueError) as caught:
        parse_resource_metrics(answer, "cpu", of)
    assert str(caught.value) == API + message


def test_messages_for_container_resource_metrics() -> None:
    source = {"name": "cpu", "container": "c", "target": {"averageUtilization": 50}}
    metric = freeze({"type": "ContainerResource", "containerResource": source})
    rows = [
        {
            "metadata": {"name": "p", "namespace": "n"},
            "timestamp": "1970-01-01T00:16:40Z",
            "window": "15s",
            "containers": [{"name": "c", "usage": {"cpu": "50m"}}],
        }
    ]
    scene = MetricContext(
        freeze({}), 1, [freeze(pod())], answered(200, items=rows), Tolerance(), 1000 * SECOND
    )
    said = "cpu container resource utilization (percentage of request)"
    assert compute_replicas_for_metric(metric, scene).name == said
    with pytest.raises(MetricError) as caught:
        compute_replicas_for_metric(metric, scene._replace(pods=[]))
    assert caught.value.around == "failed to get c container metric value: "


SELECTOR = {
    "matchLabels": {"q": "a"},
    "matchExpressions": [
        {"key": "k", "operator": "In", "values": ["y", "x"]},
        {"key": "z", "operator": "Exists"},
    ],
}
INGRESS = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "name": "main"}
WIDGET = {"apiVersion": "example.com/v1", "kind": "Widget", "name": "w"}


@pytest.mark.parametrize(
    ("type_", "source", "path", "query"),
    [
        ("Pods", {}, "pods/*/m", {"labelSelector": "app=web"}),
        (
            "Pods",
            {"selector": SELECTOR},
            "pods/*/m",
            {"labelSelector": "app=web", "metricLabelSelector": "k in (x,y),q=a,z"},
        ),
        ("Object", {"of": INGRESS}, "ingresses.networking.k8s.io/main/m", {}),
        ("Object", {"of": {"kind": "Namespace", "name": "n"}}, "metrics/m", {}),
        ("Object", {"of": WIDGET}, "widgets.example.com/w/m", {}),
        ("External", {"selector": {"matchLabels": {"q": "a"}}}, "m", {"labelSelector": "q=a"}),
    ],
)
def test_request_paths_for_custom_and_external_metrics(
    type_: str, source: dict[str, Any], path: str, query: dict[str, str]
) -> None:
    name = {key: value for key, value in {"name": "m", **source}.items() if key != "of"}
    body = {"metric": name, "describedObject": source.get("of")}
    asked = build_metric_request(freeze({"type": type_, type_.lower(): body}), "n", "app=web")
    assert asked is not None
    assert asked[1:] == (f"namespaces/n/{path}", query)


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("200", [(200_000, {})]),
        ("1500m", [(1500, {})]),
        (
            "30 queue=mails; 2 queue=films zone=a",
            [(30_000, {"queue": "mails"}), (2000, {"queue": "films", "zone": "a"})],
        ),
        ("many", []),
        ("", []),
        ("3 mails", []),
        ("; 1 ;x", [(1000, {})]),
    ],
)
def test_metric_annotation_is_parsed_into_series(text: str, found: list[Any]) -> None:
    held = series.parse_series(text)
    assert held == found
    assert series.parse_series(series.format_series(held)) == held


WEB = {"apiVersion": "v1", "kind": "Service", "name": "web"}
MAILS = {"name": "jobs", "selector": {"matchLabels": {"queue": "mails"}}}
SAID = (
    "&LabelSelector{MatchLabels:map[string]string{queue: mails,},"
    "MatchExpressions:[]LabelSelectorRequirement{},}"
)
NOPE = "the server could not find the metric nope for"


def aim(kind: str, amount: str) -> dict[str, str]:
    return {"type": kind, kind[0].lower() + kind[1:]: amount}


def custom(type_: str, metric: dict[str, Any], target: dict[str, str], **more: Any) -> Any:
    return freeze({"type": type_, type_.lower(): {"metric": metric, "target": target, **more}})


def scene(count: int) -> MetricContext:
    """Return a scene with the given number of ready pods, named `p0`, `p1` and so on."""
    pods = [freeze(pod(f"p{number}")) for number in range(count)]
    scaler = freeze({"metadata": {"name": "h", "namespace": "default"}})
    return MetricContext(scaler, count, pods, Response(200), Tolerance(), 1000 * SECOND, count)


# The expected messages come from a real controller whose adapter returned these responses.
@pytest.mark.parametrize(
    ("metric", "values", "size", "name", "current"),
    [
        (
            custom("Pods", {"name": "requests"}, aim("AverageValue", "100")),
            ["150", "150"],
            3,
            "pods metric requests",
            {"averageValue": "150"},
        ),
        (
            custom("Object", {"name": "hits"}, aim("Value", "100"), describedObject=WEB),
            ["250"],
            5,
            "Service metric hits",
            {"value": "250"},
        ),
        (
            custom("Object", {"name": "hits"}, aim("AverageValue", "100"), describedObject=WEB),
            ["250"],
            3,
            "external metric hits(nil)",
            {"averageValue": "125"},
        ),
        (
            custom("External", {"name": "jobs"}, aim("Value", "100")),
            ["250", "50"],
            6,
            "external metric jobs(nil)",
            {"value": "300"},
        ),
        (
            custom("External", MAILS, aim("AverageValue", "100")),
            ["250"],
            3,
            f"external metric jobs({SAID})",
            {"averageValue": "125"},
        ),
    ],
)
def test_adapter_metric_proposes_replicas_and_a_status(
    metric: Any, values: list[str], size: int, name: str, current: dict[str, str]
) -> None:
    rows = [
        {"value": value, "describedObject": {"name": f"p{at}"}} for at, value in enumerate(values)
    ]
    found = compute_replicas_for_metric(metric, scene(2), answered(200, items=rows))
    assert (found.size, found.name) == (size, name)
    shown = found.status[metric["type"].lower()]
    assert shown["current"] == current
    assert shown.get("describedObject") == metric[metric["type"].lower()].get("describedObject")


@pytest.mark.parametrize(
    ("metric", "answer", "text", "around"),
    [
        (
            custom("Pods", {"name": "nope"}, aim("AverageValue", "1")),
            f"{NOPE} pods",
            f"unable to get metric nope: unable to fetch metrics from custom metrics API: {NOPE} "
            "pods",
            "failed to get pods metric value: ",
        ),
        (
            custom("Object", {"name": "nope"}, aim("Value", "1"), describedObject=WEB),
            f"{NOPE} services web",
            "unable to get metric nope: Service on default web/unable to "
            f"fetch metrics from custom metrics API: {NOPE} services web",
            "failed to get object metric value: ",
        ),
        (
            custom("External", {"name": "nope"}, aim("AverageValue", "1")),
            f"{NOPE} namespaces",
            "unable to get external metric default/nope/nil: unable to fetch metrics from external "
            f"metrics API: {NOPE} namespaces",
            "failed to get nope external metric value: failed to get nope external metric: ",
        ),
        (
            custom("External", MAILS, aim("AverageValue", "1")),
            "",
            f"unable to get external metric default/jobs/{SAID}: no metrics returned from external "
            "metrics API",
            "failed to get jobs external metric value: failed to get jobs external metric: ",
        ),
    ],
)
def test_missing_adapter_metric_gets_the_upstream_error(
    metric: Any, answer: str, text: str, around: str
) -> None:
    told = answered(404, message=answer) if answer else answered(200, items=[])
    with pytest.raises(MetricError) as caught:
        compute_replicas_for_metric(metric, scene(1), told)
    assert (caught.value.text, caught.value.around) == (text, around)
