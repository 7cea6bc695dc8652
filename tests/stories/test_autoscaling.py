"""The HorizontalPodAutoscaler in a complete cluster: how and when it reacts to metrics-server."""

from __future__ import annotations

from functools import cache
from typing import Any

import pytest

from kubelab import Cluster

pytestmark = pytest.mark.slow

METRICS = "/apis/metrics.k8s.io/v1beta1"
SCALED = "New size: {}; reason: cpu resource utilization (percentage of request) above target"


def web(replicas: int, cpu: str, request: str | None = "100m") -> dict[str, Any]:
    """Build a Deployment whose pods each use the given amount of CPU."""
    resources = {"requests": {"cpu": request}} if request else {}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": {"app": "web"}},
            "template": {
                "metadata": {
                    "labels": {"app": "web"},
                    "annotations": {"kubelab.io/usage-cpu": cpu},
                },
                "spec": {
                    "containers": [
                        {"name": "web", "image": "kubelab/http:1", "resources": resources},
                    ]
                },
            },
        },
    }


def scaler(metrics: list[Any] | None = None, name: str = "web", **spec: Any) -> dict[str, Any]:
    """Build an autoscaler that targets 50% CPU utilization."""
    target = {"type": "Utilization", "averageUtilization": 50}
    cpu = [{"type": "Resource", "resource": {"name": "cpu", "target": target}}]
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name},
        "spec": {
            "maxReplicas": 20,
            "metrics": metrics or cpu,
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            **spec,
        },
    }


@cache
def measured(replicas: int, cpu: str, request: str | None) -> Cluster:
    """Build a cluster whose Deployment has run for a minute, so that every pod has metrics."""
    cluster = Cluster(2, dns=False)
    cluster.apply(web(replicas, cpu, request))
    cluster.settle()
    cluster.run(60)
    return cluster


def started(replicas: int, cpu: str, request: str | None = "100m") -> Cluster:
    """Return a fork of the `measured` cluster."""
    return measured(replicas, cpu, request).fork()


def told(cluster: Cluster) -> list[tuple[str, str]]:
    """Return the reason and message of each autoscaler Event."""
    events = cluster.list("Event", "default")
    events.sort(key=lambda event: int(event["metadata"]["resourceVersion"]))
    return [
        (event["reason"], event["message"])
        for event in events
        if event["involvedObject"]["kind"] == "HorizontalPodAutoscaler"
    ]


def conditions(cluster: Cluster) -> dict[str, tuple[str, str, str]]:
    """Return the autoscaler's conditions, keyed by type."""
    held = cluster.get("HorizontalPodAutoscaler", "web")["status"]["conditions"]
    return {row["type"]: (row["status"], row["reason"], row["message"]) for row in held}


def size(cluster: Cluster) -> int:
    """Return the Deployment's desired replica count."""
    return int(cluster.get("Deployment", "web")["spec"]["replicas"])


@pytest.mark.parametrize(
    ("replicas", "cpu", "after"),
    [(3, "90m", 6), (3, "53m", 3), (3, "55m", 3), (3, "56m", 4), (2, "250m", 4), (4, "44m", 4)],
)
def test_first_sync_scales_to_usage_at_once(replicas: int, cpu: str, after: int) -> None:
    cluster = started(replicas, cpu)
    cluster.apply(scaler())
    cluster.run(1)
    assert size(cluster) == after
    assert told(cluster) == ([("SuccessfulRescale", SCALED.format(after))] * (after != replicas))


def test_an_edit_starts_a_new_generation_that_is_checked_at_once() -> None:
    cluster = started(3, "50m")

    def read_generations() -> tuple[int, int]:
        hpa = cluster.get("HorizontalPodAutoscaler", "web")
        return hpa["metadata"]["generation"], hpa["status"]["observedGeneration"]

    cluster.apply(scaler())
    cluster.run(1)
    cluster.kubectl("label hpa web team=shop")
    cluster.run(1)
    assert read_generations() == (1, 1)
    cluster.apply(scaler(minReplicas=5))
    cluster.run(1)
    assert (read_generations(), size(cluster)) == ((2, 2), 5)


@pytest.mark.parametrize(("replicas", "after"), [(5, 1), (10, 5)])
def test_scale_down_waits_five_minutes(replicas: int, after: int) -> None:
    cluster = started(replicas, "10m" if after == 1 else "25m")
    cluster.apply(scaler())
    cluster.run(299, quick=True)
    assert size(cluster) == replicas
    assert conditions(cluster)["AbleToScale"] == (
        "True",
        "ScaleDownStabilized",
        "recent recommendations were higher than current one, "
        "applying the highest recent recommendation",
    )
    assert cluster.run_until(lambda c: size(c) == after, 40)
    cluster.run(1)
    assert told(cluster) == [
        ("SuccessfulRescale", f"New size: {after}; reason: All metrics below target")
    ]


def test_status_shows_usage_and_follows_the_annotation() -> None:
    cluster = started(2, "50m")
    cluster.apply(scaler())
    cluster.run(20)
    (shown,) = cluster.get("HorizontalPodAutoscaler", "web")["status"]["currentMetrics"]
    assert shown["resource"]["current"] == {"averageUtilization": 50, "averageValue": "50m"}
    for pod in cluster.list("Pod", "default"):
        cluster.kubectl(
            f"annotate pod {pod['metadata']['name']} --overwrite kubelab.io/usage-cpu=75m"
        )
    cluster.run(30)
    assert size(cluster) == 3


def test_utilization_target_fails_without_a_request() -> None:
    cluster = started(1, "90m", request=None)
    cluster.apply(scaler())
    cluster.run(16)
    (pod,) = cluster.list("Pod", "default")
    text = (
        "failed to get cpu utilization: missing request for cpu in container web of Pod "
        f"{pod['metadata']['name']}"
    )
    assert told(cluster) == [
        ("FailedGetResourceMetric", text),
        (
            "FailedComputeMetricsReplicas",
            "invalid metrics (1 invalid out of 1), first error is: "
            f"failed to get cpu resource metric value: {text}",
        ),
    ]
    whole = f"the HPA was unable to compute the replica count: {text}"
    assert conditions(cluster)["ScalingActive"] == ("False", "FailedGetResourceMetric", whole)


def test_highest_metric_wins_and_a_failing_one_blocks_only_scale_down() -> None:
    custom = {
        "type": "Pods",
        "pods": {
            "metric": {"name": "hits"},
            "target": {"type": "AverageValue", "averageValue": "10"},
        },
    }
    cpu = scaler()["spec"]["metrics"][0]
    cluster = started(2, "90m")
    cluster.apply(scaler([custom, cpu]))
    cluster.run(1)
    assert size(cluster) == 4
    assert told(cluster)[0] == (
        "FailedGetPodsMetric",
        "unable to get metric hits: unable to fetch metrics from custom "
        "metrics API: no custom metrics API (custom.metrics.k8s.io) registered",
    )


def test_two_autoscalers_for_the_same_pods_block_each_other() -> None:
    """As upstream, an HPA's selector is known only after its first sync.

    The first HPA therefore scales once. After that, both see the conflict and stop.
    """
    cluster = started(3, "90m")
    cluster.apply([scaler(), scaler(name="other")])
    cluster.run(40)
    assert size(cluster) == 6
    cluster.kubectl("scale deployment web --replicas=3")
    cluster.run(60)
    assert size(cluster) == 3
    assert conditions(cluster)["ScalingActive"][:2] == ("False", "AmbiguousSelector")
    text = (
        "pods by selector app=web are controlled by more than one HPA "
        "(e.g. [default/other default/web])"
    )
    assert ("AmbiguousSelector", text) in told(cluster)


def test_a_new_pod_is_measured_after_ten_seconds() -> None:
    cluster = Cluster(1, dns=False)
    cluster.apply(web(1, "90m"))
    cluster.settle()
    assert cluster.request("GET", f"{METRICS}/pods").body["items"] == []
    cluster.run(30)
    (item,) = cluster.request("GET", f"{METRICS}/namespaces/default/pods").body["items"]
    assert item["containers"] == [{"name": "web", "usage": {"cpu": "90m", "memory": "10Mi"}}]
    (node,) = cluster.request("GET", f"{METRICS}/nodes").body["items"]
    # The node itself adds 20m and 200Mi, as in the kubelet's metrics.
    assert node["usage"] == {"cpu": "110m", "memory": "210Mi"}


def test_metrics_api_is_unavailable_while_metrics_server_is_stopped() -> None:
    cluster = Cluster(1, dns=False)
    cluster.settle()
    cluster.faults.stop("metrics-server")
    assert cluster.request("GET", f"{METRICS}/nodes").status == 503
    assert cluster.tell(cluster.trace[-1]).endswith("get nodes: service unavailable.")
    cluster.settle()
    available = cluster.get("APIService", "v1beta1.metrics.k8s.io")["status"]["conditions"][0]
    assert (available["status"], available["reason"]) == ("False", "MissingEndpoints")
    cluster.run(60)
    cluster.faults.start("metrics-server")
    again = cluster.fork()
    cluster.run(1)
    assert cluster.request("GET", f"{METRICS}/nodes").status == 200
    cluster.settle()
    available = cluster.get("APIService", "v1beta1.metrics.k8s.io")["status"]["conditions"][0]
    assert (available["status"], available["reason"]) == ("True", "Passed")
    # The API server checks availability without any metrics request, so namespaces can be deleted.
    again.run(31)
    found = again.get("APIService", "v1beta1.metrics.k8s.io")["status"]["conditions"][0]
    assert (found["status"], found["reason"]) == ("True", "Passed")


@pytest.mark.parametrize(
    ("size", "reason"), [(0, "ScalingDisabled"), (9, "ValidMetricFound")], ids=["off", "too large"]
)
def test_status_shows_no_metrics_when_none_were_read(size: int, reason: str) -> None:
    cluster = started(2, "50m")
    cluster.apply(scaler(maxReplicas=4))
    cluster.run(30)
    assert cluster.get("HorizontalPodAutoscaler", "web")["status"]["currentMetrics"]
    cluster.kubectl(f"scale deploy web --replicas={size}")
    cluster.run(16)
    status = cluster.get("HorizontalPodAutoscaler", "web")["status"]
    assert status.get("currentMetrics") is None
    assert status["desiredReplicas"] == min(size, 4)
    active = next(row for row in status["conditions"] if row["type"] == "ScalingActive")
    assert active["reason"] == reason
