"""How custom and external metrics are served, and how the autoscaler uses them."""

from __future__ import annotations

import json
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.addons.metrics.adapter import MANIFEST
from kubelab.api.errors import ApiError
from kubelab.api.objects import name_of
from tests.stories.test_autoscaling import conditions, scaler, size, started, told

pytestmark = pytest.mark.slow

CUSTOM = "/apis/custom.metrics.k8s.io/v1beta2"
EXTERNAL = "/apis/external.metrics.k8s.io/v1beta1"
REQUESTS = {
    "type": "Pods",
    "pods": {
        "metric": {"name": "requests"},
        "target": {"type": "AverageValue", "averageValue": "100"},
    },
}
ROUTE = {"apiVersion": "v1", "kind": "Service", "name": "web"}
SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "web"},
    "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
}


def test_set_metric_drives_the_autoscaler() -> None:
    c = started(2, "1m")
    for pod in c.list("Pod", "default"):
        c.set_metric(f"pod/{name_of(pod)}", "requests", 200)
    answer = json.loads(str(c.kubectl(f"get --raw {CUSTOM}/namespaces/default/pods/*/requests")))
    assert [item["value"] for item in answer["items"]] == ["200", "200"]
    assert answer["items"][0]["metric"] == {"name": "requests", "selector": None}
    c.apply(scaler([REQUESTS]))
    c.run(17)
    assert size(c) == 4
    assert told(c)[-1] == (
        "SuccessfulRescale",
        "New size: 4; reason: pods metric requests above target",
    )
    assert conditions(c)["ScalingActive"] == (
        "True",
        "ValidMetricFound",
        "the HPA was able to successfully calculate a replica count from pods metric requests",
    )
    (shown,) = c.get("HorizontalPodAutoscaler", "web")["status"]["currentMetrics"]
    assert shown["pods"]["current"] == {"averageValue": "200"}


def test_adapter_api_is_available_only_while_its_pod_is_ready() -> None:
    c = started(1, "1m")
    c.apply(scaler([REQUESTS]))
    c.apply(str(MANIFEST))
    c.run(1)
    assert c.request("GET", CUSTOM).status == 503
    c.settle()
    assert c.request("GET", CUSTOM).body["resources"] == []
    c.run(17)
    missing = "the server could not find the metric requests for pods"
    assert conditions(c)["ScalingActive"][2].endswith(f"custom metrics API: {missing}")
    c.kubectl("annotate pod -l app=web kubelab.io/metric-requests=100")
    assert [row["name"] for row in c.request("GET", CUSTOM).body["resources"]] == ["pods/requests"]
    assert "custom.metrics.k8s.io/v1beta2" in c.kubectl("api-versions")
    c.run(17)
    assert conditions(c)["ScalingActive"][1] == "ValidMetricFound"
    c.kubectl("scale deploy prometheus-adapter --replicas=0 -n monitoring")
    c.settle()
    service = c.get("APIService", "v1beta2.custom.metrics.k8s.io")
    assert service["status"]["conditions"][0]["reason"] == "MissingEndpoints"
    c.run(17)
    assert "currently unable to handle the request" in conditions(c)["ScalingActive"][2]


@pytest.mark.parametrize(
    ("target", "value", "after", "name"),
    [
        ({"type": "Value", "value": "100"}, "150", 3, "Service metric hits"),
        ({"type": "Value", "value": "100"}, "109", 2, ""),
        ({"type": "AverageValue", "averageValue": "100"}, "250", 3, "external metric hits(nil)"),
    ],
)
def test_object_metric_supports_value_and_average_value_targets(
    target: Any, value: str, after: int, name: str
) -> None:
    c = started(2, "1m")
    c.apply(SERVICE)
    c.set_metric("svc/web", "hits", value)
    source = {"metric": {"name": "hits"}, "describedObject": ROUTE, "target": target}
    c.apply(scaler([{"type": "Object", "object": source}]))
    c.run(1)
    assert size(c) == after
    if name:
        assert told(c)[-1][1] == f"New size: {after}; reason: {name} above target"


def test_external_metric_counts_the_selected_series() -> None:
    c = started(2, "1m")
    c.set_metric("ns/default", "jobs", 100, queue="mails")
    c.set_metric("ns/default", "jobs", 900, queue="films")
    asked = f"{EXTERNAL}/namespaces/default/jobs?labelSelector=queue%3Dmails"
    (row,) = c.request("GET", asked).body["items"]
    assert (row["metricName"], row["metricLabels"], row["value"]) == (
        "jobs",
        {"queue": "mails"},
        "100",
    )
    metric = {"name": "jobs", "selector": {"matchLabels": {"queue": "mails"}}}
    source = {"metric": metric, "target": {"type": "AverageValue", "averageValue": "30"}}
    c.apply(scaler([{"type": "External", "external": source}]))
    c.run(17)
    assert size(c) == 4
    c.set_metric("ns/default", "jobs", None, queue="mails")
    c.run(17)
    assert conditions(c)["ScalingActive"][:2] == ("False", "FailedGetExternalMetric")
    assert "no metrics returned from external metrics API" in conditions(c)["ScalingActive"][2]


def build_queue_scaler(type_: str = "AverageValue", **spec: Any) -> dict[str, Any]:
    """Build an autoscaler that may scale to zero, with a target of 30 jobs."""
    target = {"type": type_, type_[0].lower() + type_[1:]: "30"}
    metrics = [{"type": "External", "external": {"metric": {"name": "jobs"}, "target": target}}]
    behavior = {"scaleDown": {"stabilizationWindowSeconds": 0}}
    return scaler(metrics, **{"minReplicas": 0, "behavior": behavior, **spec})


def scale_to_zero(type_: str = "AverageValue") -> Cluster:
    c = started(2, "1m")
    c.set_metric("ns/default", "jobs", 0)
    c.apply(build_queue_scaler(type_))
    c.run(17)
    assert size(c) == 0
    return c


@pytest.mark.parametrize("type_", ["AverageValue", "Value"])
def test_an_autoscaler_scales_to_zero_and_back(type_: str) -> None:
    c = scale_to_zero(type_)
    text = "the HPA controller scaled the workload to zero"
    assert conditions(c)["ScaledToZero"] == ("True", "ScaledToZero", text)
    assert conditions(c)["ScalingActive"][:2] == ("True", "ValidMetricFound")
    assert "so the target of 30 calls for 0." in views.load(c).picture().svg()
    c.set_metric("ns/default", "jobs", 70)
    c.run(15)
    assert size(c) == 3
    assert conditions(c)["ScaledToZero"][:2] == ("False", "NotScaledToZero")


def test_raising_the_minimum_wakes_a_target_that_the_autoscaler_scaled_to_zero() -> None:
    c = scale_to_zero()
    c.apply(build_queue_scaler(minReplicas=2))
    c.run(1)
    reason = "Current number of replicas below Spec.MinReplicas"
    assert told(c)[-1] == ("SuccessfulRescale", f"New size: 2; reason: {reason}")


def test_a_target_that_you_scale_to_zero_stays_there() -> None:
    c = started(2, "1m")
    c.set_metric("ns/default", "jobs", 60)
    c.apply(build_queue_scaler())
    c.run(1)
    c.kubectl("scale deployment web --replicas=0")
    c.run(31)
    assert size(c) == 0
    assert conditions(c)["ScalingActive"][:2] == ("False", "ScalingDisabled")


def test_scaling_to_zero_requires_a_metric_that_needs_no_pods() -> None:
    with pytest.raises(ApiError, match="at least one Object or External metric"):
        started(2, "1m").apply(scaler(minReplicas=0))


def test_metrics_require_authorization_and_valid_arguments() -> None:
    c = Cluster(1, dns=False)
    c.settle()
    with pytest.raises(ApiError, match="not found"):
        c.set_metric("pod/none", "requests", 1)
    for what, value, labels in (
        ("web", 1, {}),
        ("ns/default", "x", {}),
        ("ns/default", 1, {"a": " "}),
    ):
        with pytest.raises(ValueError):
            c.set_metric(what, "requests", value, **labels)
    assert c.request("GET", CUSTOM).status == 404
    c.set_metric("ns/default", "requests", 1)
    path = f"{CUSTOM}/namespaces/default/metrics/requests"
    assert c.request("GET", path).ok
    refused = c.request("GET", path, None, {"Impersonate-User": "ann"})
    assert refused.message == (
        'metrics.custom.metrics.k8s.io "requests" is forbidden: User "ann" cannot get resource '
        '"metrics" in API group "custom.metrics.k8s.io" in the namespace "default"'
    )
    assert c.request("DELETE", path).status == 405
    assert c.request("GET", f"{CUSTOM}/namespaces/default/pods/web").status == 404
