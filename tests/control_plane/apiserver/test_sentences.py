"""The narration of each stage of a request."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from kubelab.control_plane.apiserver import narration
from kubelab.sim.kernel import Event

PODS = "/api/v1/namespaces/default/pods"
POD = {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "nginx"}]}}


@pytest.fixture(scope="module")
def c() -> Cluster:
    cluster = Cluster(nodes=0, dns=False)
    cluster.settle()
    return cluster


def last(c: Cluster) -> Event:
    """Return the user's most recent request to the API server."""
    return next(
        e
        for e in reversed(c.trace)
        if e.verb == "request" and e.target == "apiserver-1" and e.actor == "you"
    )


def test_every_stage_of_a_create_is_narrated(c: Cluster) -> None:
    assert c.request("POST", PODS, POD).status == 201
    said = narration.describe_stages(last(c))
    assert [row.partition(":")[0] for row in said] == [
        "Authentication",
        "Authorization",
        "Admission, NamespaceLifecycle",
        "Admission, ServiceAccount",
        "Admission, Priority",
        "Admission, DefaultTolerationSeconds",
        "Admission, RuntimeClass",
        "Validation",
        "Admission, PodSecurity",
        "Storage",
    ]
    assert said[1] == (
        "Authorization: kubernetes-admin may create Pod p because the group system:masters has "
        "full access."
    )
    assert "spec.serviceAccountName" in said[3] and "spec.priority" in said[4]
    assert said[-1] == "Storage: the API server writes /registry/pods/default/p."
    assert all(len(row.split()) <= 30 for row in said)


def test_the_cell_of_a_released_notebook_finds_a_pod_by_its_gates(c: Cluster) -> None:
    c.request("POST", PODS, {**POD, "metadata": {"name": "other"}})
    created = [event for event in c.trace if event.verb == "request" and event.detail.get("gates")]
    said = narration.describe_stages(max(created, key=lambda event: len(event.detail["gates"])))
    assert "writes /registry/pods/" in said[-1]


def test_narration_ends_at_the_rejecting_stage(c: Cluster) -> None:
    body = {**POD, "metadata": {"name": "q"}}
    body["spec"] = {**POD["spec"], "priorityClassName": "none"}  # type: ignore[dict-item]
    assert c.request("POST", PODS, body).status == 403
    said = narration.describe_stages(last(c))
    assert said[0].startswith("Authentication:")
    assert said[-1] == (
        'Rejected: pods "q" is forbidden: no PriorityClass with name none was found.'
    )


def test_forbidden_request_stops_at_authorization(c: Cluster) -> None:
    answer = c.request("GET", PODS, None, {"Impersonate-User": "jane"})
    assert answer.status == 403
    said = narration.describe_stages(last(c))
    assert said[0] == "Authentication: kubernetes-admin impersonates jane."
    assert said[-1].startswith('Rejected: pods is forbidden: User "jane" cannot list')


@pytest.mark.parametrize(
    ("kind", "plural"),
    [
        ("Gateway", "Gateways"),
        ("NetworkPolicy", "NetworkPolicies"),
        ("Ingress", "Ingresses"),
        ("Endpoints", "Endpoints"),
    ],
)
def test_a_list_names_its_kind_in_the_plural(kind, plural):
    assert narration.describe_action({"verb": "list", "kind": kind}) == f"list all {plural}"
