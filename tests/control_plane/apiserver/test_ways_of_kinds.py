"""How write behavior differs by kind: create on update, required versions and subresources.

Upstream: test/integration/apiserver/apidefinitions, which keeps the same lists.
"""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.control_plane.apiserver.asking import (
    APPS,
    DEFAULT,
    JSON_PATCH,
    SIGNING,
    get_,
    patch,
    post,
    workload,
)

RULES = "/apis/rbac.authorization.k8s.io/v1"
FLOW = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
BUDGET = {"metadata": {"name": "x"}, "spec": {"selector": {"matchLabels": {"a": "b"}}}}
SCHEMA = {
    "metadata": {"name": "x"},
    "spec": {"priorityLevelConfiguration": {"name": "exempt"}, "matchingPrecedence": 9},
}
REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"


@pytest.mark.parametrize(
    ("path", "body", "code"),
    [
        (f"{DEFAULT}/limitranges", {"spec": {"limits": []}}, 201),
        (f"{DEFAULT}/services", {"spec": {"ports": [{"port": 80}]}}, 201),
        (f"{RULES}/clusterroles", {"rules": []}, 201),
        (f"{DEFAULT}/configmaps", {}, 404),
        (
            "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
            {"addressType": "IPv4", "endpoints": []},
            404,
        ),
    ],
)
def test_only_some_kinds_allow_create_on_update(
    c: Cluster, path: str, body: Any, code: int
) -> None:
    assert c.request("PUT", f"{path}/x", {"metadata": {"name": "x"}, **body}).status == code


def test_only_some_kinds_allow_unconditional_update(c: Cluster) -> None:
    post(c, BUDGETS, BUDGET)
    refused = c.request("PUT", f"{BUDGETS}/x", BUDGET)
    assert (refused.status, refused.message) == (
        422,
        'poddisruptionbudgets.policy "x" is invalid: metadata.resourceVersion: Invalid value: '
        "0: must be specified for an update",
    )
    post(c, FLOW, SCHEMA)
    assert c.request("PUT", f"{FLOW}/x", SCHEMA).status == 200
    zero = {"metadata": {"name": "x", "resourceVersion": "0"}, "data": {"a": "b"}}
    post(c, f"{DEFAULT}/configmaps", zero)
    assert c.request("PUT", f"{DEFAULT}/configmaps/x", zero).status == 200


@pytest.mark.parametrize(
    ("path", "body", "passes"),
    [
        (BUDGETS, BUDGET, ("annotations", "labels")),
        (FLOW, SCHEMA, ()),
        (f"{APPS}/deployments", workload("x", 0), ("annotations",)),
    ],
)
def test_status_update_keeps_metadata_changes_only_for_some_kinds(
    c: Cluster, path: str, body: Any, passes: tuple[str, ...]
) -> None:
    post(c, path, body)
    given = {"annotations": {"told": "x"}, "labels": {"told": "x"}}
    metadata = patch(c, f"{path}/x/status", {"metadata": given})["metadata"]
    found = [key for key in given if "told" in metadata.get(key, {})]
    assert tuple(found) == passes
    owned = str([e for e in metadata["managedFields"] if e.get("subresource") == "status"])
    assert [key for key in given if f"f:{key}" in owned] == found


def test_pending_legacy_cascading_deletion_returns_202(c: Cluster) -> None:
    options = {"kind": "DeleteOptions", "apiVersion": "v1", "orphanDependents": False}
    for finalizers, code in ((None, 200), (["example.com/x"], 202)):
        body = {"metadata": {"name": "x", "finalizers": finalizers}}
        post(c, f"{DEFAULT}/configmaps", body)
        assert c.request("DELETE", f"{DEFAULT}/configmaps/x", options).status == code


def test_event_is_deleted_immediately_under_any_propagation_policy(c: Cluster) -> None:
    about = {"kind": "Pod", "name": "p", "namespace": "default"}
    post(c, f"{DEFAULT}/events", {"metadata": {"name": "x"}, "involvedObject": about})
    path = f"{DEFAULT}/events/x"
    assert c.request("DELETE", path, {"propagationPolicy": "Foreground"}).status == 200
    assert c.request("GET", path).status == 404


def test_duplicate_owner_reference_causes_a_warning(c: Cluster) -> None:
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "o", "uid": "u-1"}
    body = {"metadata": {"name": "x", "ownerReferences": [owner, owner]}}
    made = c.request("POST", f"{DEFAULT}/configmaps", body)
    assert len(made.body["metadata"]["ownerReferences"]) == 1
    assert "duplicate entries; API server" in made.headers["Warning"]
    change = [{"op": "add", "path": "/metadata/ownerReferences/-", "value": owner}]
    again = c.request("PATCH", f"{DEFAULT}/configmaps/x", change, JSON_PATCH)
    assert len(again.body["metadata"]["ownerReferences"]) == 1
    assert "after mutating admission happens" in again.headers["Warning"]
    assert "observed: u-1" in again.headers["Warning"]


def test_csr_approval_is_final_and_status_only_sets_the_certificate(c: Cluster) -> None:
    spec = {"request": SIGNING, "signerName": "example.com/s", "usages": ["client auth"]}
    # Any name is valid.
    path = f"{REQUESTS}/Node_X:1"
    post(c, REQUESTS, {"metadata": {"name": "Node_X:1"}, "spec": spec})
    yes = {"type": "Approved", "status": "True", "reason": "Tested"}
    no = {**yes, "type": "Denied"}

    def refusal(door: str, status: Any) -> str:
        headers = {"Content-Type": "application/merge-patch+json"}
        answer = c.request("PATCH", f"{path}/{door}", {"status": status}, headers)
        assert answer.status == 422
        return answer.message.partition("invalid: ")[2]

    forbidden = "status.conditions: Forbidden: updates may not"
    added = refusal("status", {"conditions": [yes]})
    assert added == f'{forbidden} add a condition of type "Approved"'
    status = patch(c, f"{path}/approval", {"status": {"conditions": [yes], "certificate": "eA=="}})
    assert status["status"]["conditions"][0]["lastUpdateTime"] == c.now.strftime("%FT%TZ")
    assert "certificate" not in status["status"]
    assert "mutually exclusive" in refusal("approval", {"conditions": [yes, no]})
    removed = refusal("approval", {"conditions": []})
    assert removed == f'{forbidden} remove a condition of type "Approved"'
    assert "CERTIFICATE PEM block" in refusal("status", {"certificate": "eA=="})
    patch(c, path, {"spec": {"signerName": "example.com/other"}})
    assert get_(c, path)["spec"]["signerName"] == "example.com/s"


def test_namespace_name_label_is_restored(c: Cluster) -> None:
    path = "/api/v1/namespaces/default"
    assert c.request("PUT", path, {"metadata": {"name": "default"}}).status == 200
    assert get_(c, path)["metadata"]["labels"] == {"kubernetes.io/metadata.name": "default"}


def test_delete_collection_requires_a_namespace(c: Cluster) -> None:
    assert c.request("DELETE", "/api/v1/configmaps").status == 405


def test_scale_can_be_written_before_replicas_is_set(c: Cluster) -> None:
    scale = {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}
    free = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "subresources": {"scale": scale},
        "schema": {"openAPIV3Schema": free},
    }
    names = {"plural": "gears", "singular": "gear", "kind": "Gear", "listKind": "GearList"}
    spec = {"group": "example.com", "scope": "Namespaced", "names": names, "versions": [version]}
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    post(c, definitions, {"metadata": {"name": "gears.example.com"}, "spec": spec})
    c.settle()
    path = "/apis/example.com/v1/namespaces/default/gears"
    post(c, path, {"metadata": {"name": "x"}})
    assert c.request("GET", f"{path}/x/scale").status == 500
    headers = {"Content-Type": "application/merge-patch+json"}
    empty = c.request("PATCH", f"{path}/x/scale", {"spec": {}}, headers)
    assert empty.message == 'the spec replicas field ".spec.replicas" cannot be empty'
    assert patch(c, f"{path}/x/scale", {"spec": {"replicas": 4}})["spec"]["replicas"] == 4
    assert get_(c, f"{path}/x")["spec"]["replicas"] == 4
