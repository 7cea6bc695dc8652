"""Pod rules that several components share: QoS class, requests and limits, taints and affinity."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.helpers import nodeaffinity, qos
from kubelab.api.helpers.podresources import get_pod_limits, get_pod_requests, to_node_units
from kubelab.api.helpers.tolerations import find_untolerated_taint, parse_taints, parse_tolerations


def rows(*resources: dict[str, Any], **fields: Any) -> list[dict[str, Any]]:
    return [{"name": f"c{n}", "resources": item, **fields} for n, item in enumerate(resources)]


@pytest.mark.parametrize(
    ("resources", "quality"),
    [
        ([{}], "BestEffort"),
        ([{"requests": {"cpu": "0"}}], "BestEffort"),
        ([{"requests": {"ephemeral-storage": "1Gi"}}], "BestEffort"),
        ([{"requests": {"cpu": "1"}}], "Burstable"),
        ([{"limits": {"cpu": "1", "memory": "1Gi"}}], "Guaranteed"),
        (
            [{"limits": {"cpu": "1", "memory": "1Gi"}, "requests": {"cpu": "1000m"}}],
            "Guaranteed",
        ),
        ([{"limits": {"cpu": "1", "memory": "1Gi"}}, {}], "Burstable"),
        ([{"limits": {"cpu": "2", "memory": "1Gi"}, "requests": {"cpu": "1"}}], "Burstable"),
    ],
)
def test_qos_class_follows_requests_and_limits(
    resources: list[dict[str, Any]], quality: str
) -> None:
    assert qos.compute_pod_qos({"containers": rows(*resources)}) == quality
    assert qos.compute_pod_qos({"containers": rows({}), "initContainers": rows(*resources)}) == (
        "Burstable" if quality == "Guaranteed" else quality
    )


def test_pod_level_resources_determine_qos_in_status_and_eviction() -> None:
    whole = {"cpu": "1", "memory": "1Gi"}
    spec = {
        "resources": {"requests": whole, "limits": whole},
        "containers": [{"name": "c", "image": "nginx"}],
    }
    assert qos.compute_pod_qos(spec) == "Guaranteed"
    c = Cluster(nodes=1, dns=False)
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec})
    plain = {"containers": [{"name": "c", "image": "nginx"}]}
    c.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "b"}, "spec": plain})
    c.settle()
    assert c.get("pod", "a")["status"]["qosClass"] == "Guaranteed"
    # Both pods use the same amount of memory, so the one without a request is evicted first.
    usage = {"metadata": {"annotations": {"kubelab.io/usage-memory": "900Mi"}}}
    for name in ("a", "b"):
        c.request(
            "PATCH",
            f"/api/v1/namespaces/default/pods/{name}",
            usage,
            {"Content-Type": "application/merge-patch+json"},
        )
    more = {"metadata": {"name": "hog", "annotations": {"kubelab.io/usage-memory": "6400Mi"}}}
    requests = {"requests": {"memory": "6400Mi"}}
    hog = {"containers": [{"name": "c", "image": "nginx", "resources": requests}]}
    c.apply({"apiVersion": "v1", "kind": "Pod", **more, "spec": hog})
    c.run(60)
    assert {name: c.get("pod", name)["status"]["phase"] for name in ("a", "b", "hog")} == {
        "a": "Running",
        "b": "Failed",
        "hog": "Running",
    }


def pod(**spec: Any) -> dict[str, Any]:
    """Return a pod whose container requests 100m and has a limit of 200m."""
    first = {"name": "c", "resources": {"requests": {"cpu": "100m"}, "limits": {"cpu": "200m"}}}
    return {"spec": {"containers": [first], **spec}}


def init(cpu: str, sidecar: bool = False) -> dict[str, Any]:
    policy = {"restartPolicy": "Always"} if sidecar else {}
    return {"name": cpu, "resources": {"requests": {"cpu": cpu}, "limits": {"cpu": cpu}}, **policy}


@pytest.mark.parametrize(
    ("spec", "requested", "limited"),
    [
        ({}, 100, 200),
        ({"initContainers": [init("50m"), init("150m")]}, 150, 200),
        # A sidecar runs alongside the app containers and any later init containers.
        ({"initContainers": [init("50m", sidecar=True)]}, 150, 250),
        ({"initContainers": [init("50m", sidecar=True), init("300m")]}, 350, 350),
        ({"initContainers": [init("300m"), init("50m", sidecar=True)]}, 300, 300),
        ({"overhead": {"cpu": "5m"}}, 105, 205),
        ({"resources": {"requests": {"cpu": "20m"}}, "overhead": {"cpu": "5m"}}, 25, 205),
    ],
)
def test_pod_requests_combine_containers_sidecars_and_init_containers(
    spec: Any, requested: int, limited: int
) -> None:
    assert get_pod_requests(pod(**spec))["cpu"] == requested
    assert get_pod_limits(pod(**spec))["cpu"] == limited


def test_overhead_is_added_only_to_existing_limits() -> None:
    made = pod(overhead={"memory": "1Mi"})
    assert "memory" not in get_pod_limits(made)
    assert to_node_units(get_pod_requests(made)) == {"cpu": 100, "memory": 1 << 20}


@pytest.mark.parametrize(("reason", "requested"), [("Deferred", 300), ("Infeasible", 200)])
def test_pending_resize_counts_unless_it_is_infeasible(reason: str, requested: int) -> None:
    made = pod()
    made["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "300m"
    made["status"] = {
        "conditions": [{"type": "PodResizePending", "status": "True", "reason": reason}],
        "containerStatuses": [{"name": "c", "allocatedResources": {"cpu": "200m"}}],
    }
    assert get_pod_requests(made)["cpu"] == requested
    assert get_pod_requests(made, in_force=False)["cpu"] == 300


@pytest.mark.parametrize(
    ("toleration", "covers"),
    [
        ({"operator": "Exists"}, True),
        ({"key": "k", "value": "v"}, True),
        ({"key": "k", "operator": "Equal", "value": "w"}, False),
        ({"key": "k", "operator": "Exists", "effect": "NoSchedule"}, False),
        ({"key": "k", "operator": "nonsense", "value": "v"}, False),
    ],
)
def test_toleration_matching(toleration: dict[str, str], covers: bool) -> None:
    taints = parse_taints([{"key": "k", "value": "v", "effect": "NoExecute"}])
    found = find_untolerated_taint(parse_tolerations([toleration]), taints)
    assert found == (None if covers else taints[0])


@pytest.mark.parametrize(
    ("term", "allows"),
    [
        ({}, False),
        ({"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}, True),
        ({"matchExpressions": [{"key": "n", "operator": "Gt", "values": ["3"]}]}, True),
        ({"matchExpressions": [{"key": "n", "operator": "Gt", "values": ["1_0"]}]}, False),
        ({"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": ["a"]}]}, False),
    ],
)
def test_empty_affinity_term_matches_nothing_and_numbers_compare_as_integers(
    term: dict[str, Any], allows: bool
) -> None:
    required = {nodeaffinity.REQUIRED: {"nodeSelectorTerms": [term]}}
    spec = {"nodeSelector": {"disk": "ssd"}, "affinity": {"nodeAffinity": required}}
    labels = {"disk": "ssd", "n": "05"}
    assert nodeaffinity.pod_matches_node(spec, labels, "a") is allows
    assert not nodeaffinity.pod_matches_node(spec, {"n": "05"}, "a")
