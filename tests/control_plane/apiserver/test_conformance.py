"""Kubernetes conformance checks for API machinery, one behavior per test.

Upstream: test/conformance/testdata/conformance.yaml. The upstream tests run pods, while these use
only the API.
"""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api import kinds
from kubelab.api.objects import get
from tests.control_plane.apiserver.asking import (
    AGGREGATED,
    APPS,
    DEFAULT,
    JSON_PATCH,
    TABLE,
    get_,
    names,
    patch,
    pod,
    post,
    settle_until,
    template,
    told,
    watch,
    workload,
)

# API machinery


def test_01_major_and_minor_version_are_integers(c: Cluster) -> None:
    version = get_(c, "/version")
    assert version["major"].isdigit() and version["minor"].isdigit()


def test_02_every_group_has_a_preferred_version(c: Cluster) -> None:
    """The preferred version is one of the group's versions, and each lists its resources."""
    for group in get_(c, "/apis")["groups"]:
        versions = [row["groupVersion"] for row in group["versions"]]
        assert group["preferredVersion"]["groupVersion"] in versions
        for version in versions:
            assert get_(c, f"/apis/{version}")["groupVersion"] == version


def test_03_aggregated_discovery_has_every_resource(c: Cluster) -> None:
    """`/api` and `/apis` return aggregated discovery on request, and the legacy form otherwise."""
    found = []
    for path, old in (("/api", "APIVersions"), ("/apis", "APIGroupList")):
        assert get_(c, path)["kind"] == old
        body = get_(c, path, AGGREGATED)
        assert body["kind"] == "APIGroupDiscoveryList"
        for group in body["items"]:
            for version in group["versions"]:
                found += [
                    (group["metadata"].get("name", ""), version["version"], row["resource"])
                    for row in version["resources"]
                ]
    assert {(k.group, k.version, k.plural) for k in kinds.ALL} <= set(found)


def test_04_pages_share_one_resource_version(c: Cluster) -> None:
    for number in range(5):
        post(c, f"{DEFAULT}/podtemplates", template(f"t{number}"))
    first = get_(c, f"{DEFAULT}/podtemplates?limit=2")
    assert (len(first["items"]), first["metadata"]["remainingItemCount"]) == (2, 3)
    post(c, f"{DEFAULT}/podtemplates", template("t9"))
    page, seen = first, names(first)
    while page["metadata"].get("continue"):
        page = get_(c, f"{DEFAULT}/podtemplates?limit=2&continue={page['metadata']['continue']}")
        assert page["metadata"]["resourceVersion"] == first["metadata"]["resourceVersion"]
        assert len(page["items"]) <= 2
        seen += names(page)
    assert seen == ["t0", "t1", "t2", "t3", "t4"]


def test_05_expired_continue_token_returns_a_usable_replacement(c: Cluster) -> None:
    for number in range(4):
        post(c, f"{DEFAULT}/configmaps", {"metadata": {"name": f"m{number}"}})
    token = get_(c, f"{DEFAULT}/configmaps?limit=2")["metadata"]["continue"]
    c.run(660)
    late = c.request("GET", f"{DEFAULT}/configmaps?limit=2&continue={token}")
    assert (late.status, late.reason) == (410, "Expired")
    assert late.message.startswith(
        "The provided continue parameter is too old to display a consistent list result."
    )
    fresh = late.body["metadata"]["continue"]
    assert names(get_(c, f"{DEFAULT}/configmaps?continue={fresh}"))[-3:] == ["m1", "m2", "m3"]


def test_06_kind_without_a_table_is_406(c: Cluster) -> None:
    body = {"spec": {"nonResourceAttributes": {"path": "/", "verb": "get"}}}
    path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    assert c.request("POST", path, body, TABLE).status == 406
    table = get_(c, "/api/v1/namespaces", TABLE)
    assert (table["kind"], table["apiVersion"]) == ("Table", "meta.k8s.io/v1")


def test_07_to_11_watches_resume_from_a_version_and_apply_selectors(c: Cluster) -> None:
    maps = f"{DEFAULT}/configmaps"
    start = get_(c, maps)["metadata"]["resourceVersion"]
    all_ = watch(c, maps, start)
    mine = watch(c, f"{maps}?labelSelector=mine=yes", start)
    post(c, maps, {"metadata": {"name": "a", "labels": {"mine": "yes"}}})
    middle = post(c, maps, {"metadata": {"name": "b"}})["metadata"]["resourceVersion"]
    patch(c, f"{maps}/a", {"metadata": {"labels": {"mine": "no"}}})
    patch(c, f"{maps}/a", {"metadata": {"labels": {"mine": "yes"}}})
    assert c.request("DELETE", f"{maps}/a").status == 200
    c.settle()
    assert told(all_) == [
        ("ADDED", "a"),
        ("ADDED", "b"),
        ("MODIFIED", "a"),
        ("MODIFIED", "a"),
        ("DELETED", "a"),
    ]
    assert told(mine) == [("ADDED", "a"), ("DELETED", "a"), ("ADDED", "a"), ("DELETED", "a")]
    late = watch(c, maps, middle)
    c.settle()
    assert told(late) == told(all_)[2:]
    versions = [int(e["object"]["metadata"]["resourceVersion"]) for e in all_.events]
    assert versions == sorted(versions)


def test_12_namespace_is_deleted_after_its_contents(c: Cluster) -> None:
    post(c, "/api/v1/namespaces", {"metadata": {"name": "gone"}})
    c.settle()
    post(
        c,
        "/api/v1/namespaces/gone/configmaps",
        {"metadata": {"name": "held", "finalizers": ["example.com/hold"]}},
    )
    answer = c.request("DELETE", "/api/v1/namespaces/gone")
    assert answer.body["status"]["phase"] == "Terminating"
    c.run(5)
    refused = c.request("POST", "/api/v1/namespaces/gone/pods", pod())
    assert (refused.status, refused.reason) == (403, "Forbidden")
    assert refused.message == (
        'pods "p" is forbidden: unable to create new content in namespace gone because it is '
        "being terminated"
    )
    assert refused.body["details"]["causes"][0]["reason"] == "NamespaceTerminating"
    patch(c, "/api/v1/namespaces/gone/configmaps/held", {"metadata": {"finalizers": None}})
    settle_until(c, "/api/v1/namespaces/gone", lambda body: body is None, 300)


def test_13_namespace_status_and_finalizers(c: Cluster) -> None:
    path = "/api/v1/namespaces/f"
    post(c, "/api/v1/namespaces", {"metadata": {"name": "f", "finalizers": ["example.com/x"]}})
    condition = {"type": "Told", "status": "True", "reason": "E2E", "message": "by a patch"}
    patched = patch(c, f"{path}/status", {"status": {"conditions": [condition]}})
    assert patched["status"]["conditions"][0]["message"] == "by a patch"
    body = {**get_(c, f"{path}/status")}
    body["status"] = {**body["status"], "conditions": []}
    assert c.request("PUT", f"{path}/status", body).status == 200
    assert c.request("DELETE", path).status == 200
    c.run(60)
    assert get_(c, path)["status"]["phase"] == "Terminating"
    patch(c, path, {"metadata": {"finalizers": None}})
    settle_until(c, path, lambda body: body is None)


QUOTA = {
    "configmaps": "9",
    "secrets": "9",
    "services": "9",
    "count/replicasets.apps": "9",
    "replicationcontrollers": "9",
    "pods": "1",
}


def test_14_and_15_quota_tracks_usage_and_rejects_excess(c: Cluster) -> None:
    path = f"{DEFAULT}/resourcequotas/q"
    post(c, f"{DEFAULT}/resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": QUOTA}})
    base = settle_until(c, path, lambda q: q and get(q, "status", "used"))["status"]["used"]
    post(c, f"{DEFAULT}/configmaps", {"metadata": {"name": "m"}})
    post(c, f"{DEFAULT}/secrets", {"metadata": {"name": "s"}})
    post(c, f"{APPS}/replicasets", workload("r", 0))
    post(c, f"{DEFAULT}/pods", pod())
    service = {"metadata": {"name": "v"}, "spec": {"ports": [{"port": 80}]}}
    post(c, f"{DEFAULT}/services", service)

    def grown(quota: Any) -> bool:
        used = quota["status"]["used"]
        return all(
            int(used[key]) == int(base[key]) + 1
            for key in ("configmaps", "secrets", "services", "count/replicasets.apps", "pods")
        )

    settle_until(c, path, grown)
    refused = c.request("POST", f"{DEFAULT}/pods", pod("two"))
    assert refused.message == (
        'pods "two" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: '
        "pods=1"
    )
    patch(c, path, {"spec": {"hard": {"pods": "3"}}})
    settle_until(c, path, lambda q: q["status"]["hard"]["pods"] == "3")
    assert c.request("DELETE", f"{DEFAULT}/pods/p").status == 200
    settle_until(c, path, lambda q: q["status"]["used"]["pods"] == "0")


def test_16_scoped_quota_counts_only_matching_pods(c: Cluster) -> None:
    for scope in ("BestEffort", "NotBestEffort", "Terminating", "NotTerminating"):
        body = {
            "metadata": {"name": scope.lower()},
            "spec": {"hard": {"pods": "5"}, "scopes": [scope]},
        }
        post(c, f"{DEFAULT}/resourcequotas", body)
    post(c, f"{DEFAULT}/pods", pod("best"))
    resources = {"requests": {"cpu": "1"}}
    post(
        c,
        f"{DEFAULT}/pods",
        {
            "metadata": {"name": "ends"},
            "spec": {
                "activeDeadlineSeconds": 600,
                "containers": [{"name": "c", "image": "nginx", "resources": resources}],
            },
        },
    )
    c.settle()
    used = {
        q["metadata"]["name"]: q["status"]["used"]["pods"]
        for q in get_(c, f"{DEFAULT}/resourcequotas")["items"]
    }
    assert used == {
        "besteffort": "1",
        "notbesteffort": "1",
        "terminating": "1",
        "notterminating": "1",
    }


def test_17_quota_status_update_ignores_the_spec(c: Cluster) -> None:
    path = f"{DEFAULT}/resourcequotas/q"
    post(
        c, f"{DEFAULT}/resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": {"cpu": "1"}}}
    )
    c.settle()
    body = patch(
        c, f"{path}/status", {"spec": {"hard": {"cpu": "9"}}, "status": {"hard": {"cpu": "2"}}}
    )
    assert (body["spec"]["hard"], body["status"]["hard"]) == ({"cpu": "1"}, {"cpu": "2"})


def test_18_limit_range_applies_defaults_and_bounds(c: Cluster) -> None:
    item = {
        "type": "Container",
        "max": {"cpu": "2"},
        "min": {"cpu": "100m"},
        "default": {"cpu": "500m"},
        "defaultRequest": {"cpu": "200m"},
    }
    body = {"metadata": {"name": "l"}, "spec": {"limits": [item]}}
    post(c, f"{DEFAULT}/limitranges", body)
    made = post(c, f"{DEFAULT}/pods", pod())
    assert made["spec"]["containers"][0]["resources"] == {
        "requests": {"cpu": "200m"},
        "limits": {"cpu": "500m"},
    }
    big = pod("big")
    big["spec"]["containers"][0]["resources"] = {"limits": {"cpu": "3"}}
    refused = c.request("POST", f"{DEFAULT}/pods", big)
    assert refused.message == (
        'pods "big" is forbidden: maximum cpu usage per Container is 2, but limit is 3'
    )
    body["spec"]["limits"][0]["max"] = {"cpu": "4"}
    assert c.request("PUT", f"{DEFAULT}/limitranges/l", body).status == 200
    post(c, f"{DEFAULT}/pods", big)


CRD = {
    "metadata": {"name": "foos.example.com", "labels": {"e2e": "yes"}},
    "spec": {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"plural": "foos", "singular": "foo", "kind": "Foo", "listKind": "FooList"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {
                    "openAPIV3Schema": {
                        "type": "object",
                        "properties": {
                            "a": {"type": "string", "default": "A"},
                            "spec": {"type": "object", "properties": {"size": {"type": "integer"}}},
                            "loose": {
                                "type": "object",
                                "x-kubernetes-preserve-unknown-fields": True,
                            },
                        },
                    }
                },
            },
            {
                "name": "v2",
                "served": True,
                "storage": False,
                "schema": {
                    "openAPIV3Schema": {
                        "type": "object",
                        "x-kubernetes-preserve-unknown-fields": True,
                    }
                },
            },
        ],
    },
}
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
FOOS = "/apis/example.com/v1/namespaces/default/foos"


def define(c: Cluster) -> None:
    post(c, DEFINITIONS, CRD)
    c.settle()


def test_23_crd_can_be_listed_patched_and_discovered(c: Cluster) -> None:
    define(c)
    assert names(get_(c, f"{DEFINITIONS}?labelSelector=e2e=yes")) == ["foos.example.com"]
    condition = {
        "type": "Told",
        "status": "True",
        "reason": "E2E",
        "message": "m",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }
    path = f"{DEFINITIONS}/foos.example.com/status"
    held = get_(c, path)["status"]["conditions"]
    body = patch(c, path, {"status": {"conditions": [*held, condition]}})
    assert body["status"]["conditions"][-1]["type"] == "Told"
    assert get_(c, "/apis/example.com/v1")["resources"][0]["name"] == "foos"
    assert "apis/example.com/v1" in get_(c, "/openapi/v3")["paths"]
    assert c.request("DELETE", f"{DEFINITIONS}?labelSelector=e2e=yes").status == 200
    c.run(30)
    assert c.request("GET", FOOS).status == 404


def test_24_schema_defaults_apply_to_requests_and_stored_objects(c: Cluster) -> None:
    define(c)
    assert post(c, FOOS, {"metadata": {"name": "x"}})["a"] == "A"
    change = [
        {
            "op": "add",
            "path": "/spec/versions/0/schema/openAPIV3Schema/properties/b",
            "value": {"type": "string", "default": "B"},
        }
    ]
    patch(c, f"{DEFINITIONS}/foos.example.com", change, JSON_PATCH)
    c.settle()
    assert get_(c, f"{FOOS}/x")["b"] == "B"


def test_25_unserved_version_leaves_discovery_and_openapi(c: Cluster) -> None:
    define(c)
    assert "apis/example.com/v2" in get_(c, "/openapi/v3")["paths"]
    change = [{"op": "replace", "path": "/spec/versions/1/served", "value": False}]
    patch(c, f"{DEFINITIONS}/foos.example.com", change, JSON_PATCH)
    c.settle()
    assert "apis/example.com/v2" not in get_(c, "/openapi/v3")["paths"]
    assert c.request("GET", "/apis/example.com/v2").status == 404
    change = [
        {"op": "replace", "path": "/spec/versions/1/name", "value": "v3"},
        {"op": "replace", "path": "/spec/versions/1/served", "value": True},
    ]
    patch(c, f"{DEFINITIONS}/foos.example.com", change, JSON_PATCH)
    c.settle()
    paths = get_(c, "/openapi/v3")["paths"]
    assert "apis/example.com/v3" in paths and "apis/example.com/v2" not in paths


@pytest.mark.parametrize(
    ("path", "body", "words"),
    [
        (
            f"{APPS}/deployments",
            b'{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":'
            b'"x","unknownMeta":1},"spec":{"paused":true,"paused":false}}',
            'strict decoding error: duplicate field "spec.paused", unknown field '
            '"metadata.unknownMeta"',
        ),
        (
            FOOS,
            b'{"apiVersion":"example.com/v1","kind":"Foo","metadata":{"name":"x","nope":1},'
            b'"spec":{"bad":1}}',
            'unknown field "metadata.nope"',
        ),
        (
            FOOS,
            b'{"apiVersion":"example.com/v1","kind":"Foo","metadata":{"name":"x"},'
            b'"spec":{"bad":1}}',
            'strict decoding error: unknown field "spec.bad"',
        ),
        (
            FOOS,
            b'{"apiVersion":"example.com/v1","kind":"Foo","metadata":{"name":"x"},'
            b'"loose":{"a":1,"a":2}}',
            'strict decoding error: duplicate field "loose.a"',
        ),
    ],
)
def test_26_strict_validation_rejects_unknown_and_duplicate_fields(
    c: Cluster, path: str, body: bytes, words: str
) -> None:
    define(c)
    headers = {"Content-Type": "application/json"}
    answer = c.request("POST", f"{path}?fieldValidation=Strict", body, headers)
    assert (answer.status, answer.reason) == (400, "BadRequest")
    assert words in answer.message
    loose = b'{"apiVersion":"example.com/v1","kind":"Foo","metadata":{"name":"y"},"loose":{"z":1}}'
    answer = c.request("POST", f"{FOOS}?fieldValidation=Strict", loose, headers)
    assert answer.status == 201, answer.message


def test_27_none_conversion_changes_only_the_api_version(c: Cluster) -> None:
    define(c)
    post(c, FOOS, {"metadata": {"name": "one"}})
    two = FOOS.replace("v1", "v2")
    post(c, two, {"metadata": {"name": "two"}})
    for path, version in ((FOOS, "example.com/v1"), (two, "example.com/v2")):
        body = get_(c, path)
        assert names(body) == ["one", "two"]
        assert [item["apiVersion"] for item in body["items"]] == [version, version]
