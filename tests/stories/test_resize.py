"""In-place resize: desired, allocated and actual resources, and what can block a resize."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.rest import Response
from tests.control_plane.apiserver.test_admission_chain import set_flags

pytestmark = pytest.mark.slow

STRATEGIC = {"Content-Type": "application/strategic-merge-patch+json"}


def pod(name: str, cpu: str, **container: Any) -> dict[str, Any]:
    """Build a Burstable pod with one container."""
    resources = {"requests": {"cpu": cpu, "memory": "64Mi"}, "limits": {"memory": "128Mi"}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {
            "containers": [
                {"name": "c", "image": "kubelab/sleep:1", "resources": resources, **container},
            ]
        },
    }


@pytest.fixture(scope="module")
def running() -> Cluster:
    """Two pods on a four-CPU node. Resizing the first pod's memory restarts its container."""
    cluster = Cluster(1, dns=False)
    policy = [{"resourceName": "memory", "restartPolicy": "RestartContainer"}]
    cluster.apply([pod("app", "100m", resizePolicy=policy), pod("big", "2")])
    cluster.settle()
    return cluster


def resize(cluster: Cluster, **container: Any) -> Response:
    """Patch the resize subresource and wait three seconds."""
    body = {"spec": {"containers": [{"name": "c", **container}]}}
    path = "/api/v1/namespaces/default/pods/app/resize"
    answer = cluster.request("PATCH", path, body, STRATEGIC)
    cluster.run(3)
    return answer


def told(cluster: Cluster) -> list[tuple[str, str]]:
    """Return the pod's Events that mention a resize."""
    return [
        (event["reason"], event["message"])
        for event in cluster.list("Event", "default")
        if event["involvedObject"]["name"] == "app" and "esize" in event["message"]
    ]


def status(cluster: Cluster) -> Any:
    return cluster.get("Pod", "app")["status"]["containerStatuses"][0]


def pending(cluster: Cluster) -> tuple[str, str] | None:
    """Return the reason and message of the PodResizePending condition, or None."""
    for row in cluster.get("Pod", "app")["status"]["conditions"]:
        if row["type"] == "PodResizePending":
            return row["reason"], row["message"]
    return None


def test_cpu_is_resized_without_a_restart(running: Cluster) -> None:
    cluster = running.fork()
    assert resize(cluster, resources={"requests": {"cpu": "300m"}}).status == 200
    assert status(cluster)["resources"]["requests"]["cpu"] == "300m"
    assert status(cluster)["allocatedResources"] == {"cpu": "300m", "memory": "64Mi"}
    assert status(cluster)["restartCount"] == 0
    said = (
        '{"containers":[{"name":"c","resources":{"limits":{"memory":"128Mi"},"requests":'
        '{"cpu":"300m","memory":"64Mi"}}}],"generation":2}'
    )
    assert told(cluster) == [
        ("ResizeStarted", f"Pod resize started: {said}"),
        ("ResizeCompleted", f"Pod resize completed: {said}"),
    ]


@pytest.mark.sweep
def test_resize_policy_can_require_a_restart(running: Cluster) -> None:
    cluster = running.fork()
    resize(cluster, resources={"requests": {"memory": "96Mi"}})
    assert status(cluster)["restartCount"] == 1
    reasons = [row[0] for row in told(cluster)]
    assert reasons == ["ResizeStarted", "Killing", "ResizeCompleted"]
    assert ("Killing", "Container c resize requires restart") in told(cluster)


def test_resize_beyond_node_capacity_is_refused(running: Cluster) -> None:
    cluster = running.fork()
    whole = {"requests": {"cpu": "5", "memory": "9Gi"}, "limits": {"memory": "9Gi"}}
    answer = resize(cluster, resources=whole)
    assert (answer.status, answer.body["details"]["causes"]) == (403, [{"reason": "NodeCapacity"}])
    assert answer.message == (
        'pods "app" is forbidden: node didn\'t have enough allocatable resources: '
        "cpu, requested: 5000, allocatable: 4000; "
        "memory, requested: 9663676416, allocatable: 8589934592"
    )
    assert pending(cluster) is None
    assert resize(cluster, resources={"requests": {"cpu": "4"}}).status == 200


def test_without_the_validator_such_a_resize_is_infeasible(running: Cluster) -> None:
    cluster = running.fork()
    set_flags(cluster, [], ["PodResizeValidator"])
    resize(cluster, resources={"requests": {"cpu": "5"}})
    text = "Node didn't have enough capacity: cpu, requested: 5000, capacity: 4000"
    assert pending(cluster) == ("Infeasible", text)
    assert status(cluster)["allocatedResources"]["cpu"] == "100m"
    resize(cluster, resources={"requests": {"cpu": "100m"}})
    assert pending(cluster) is None


def test_resize_is_deferred_until_resources_are_free(running: Cluster) -> None:
    cluster = running.fork()
    resize(cluster, resources={"requests": {"cpu": "3"}})
    text = "Node didn't have enough resource: cpu, requested: 3000, used: 2000, capacity: 4000"
    assert pending(cluster) == ("Deferred", text)
    cluster.delete("Pod", "big")
    cluster.run(40)
    assert pending(cluster) is None
    assert status(cluster)["resources"]["requests"]["cpu"] == "3"


def test_resize_cannot_change_other_resources_or_the_qos_class(running: Cluster) -> None:
    cluster = running.fork()
    image = cluster.get("Pod", "app")["spec"]["containers"][0]["image"]
    answer = resize(cluster, image="nginx:other")
    assert (answer.status, answer.body["spec"]["containers"][0]["image"]) == (200, image)
    answer = resize(cluster, resources={"requests": {"ephemeral-storage": "1Gi"}})
    assert answer.status == 422
    assert "spec: Forbidden: only cpu and memory resources are mutable" in answer.message
    whole = {"requests": {"cpu": "1", "memory": "64Mi"}, "limits": {"cpu": "1", "memory": "64Mi"}}
    answer = resize(cluster, resources=whole)
    assert "Pod QOS Class may not change as a result of resizing" in answer.message
    plain = cluster.request(
        "PATCH",
        "/api/v1/namespaces/default/pods/app",
        {"spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "1"}}}]}},
        STRATEGIC,
    )
    assert plain.status == 422
