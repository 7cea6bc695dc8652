"""The table of kinds matches the resources that a real API server serves."""

from __future__ import annotations

import pytest

from kubelab.api import kinds
from tests.support.golden_data import cases

# What 1.37 serves beyond the recording of 1.36.2, according to api/discovery in its source.
NEW_KINDS = {
    ("certificates.k8s.io", "v1", "clustertrustbundles"),
    ("certificates.k8s.io", "v1", "podcertificaterequests"),
    ("resource.k8s.io", "v1", "devicetaintrules"),
    ("storagemigration.k8s.io", "v1", "storageversionmigrations"),
}
NEW_SUBRESOURCES = {"csinodes": ["status"]}


@pytest.mark.parametrize(
    "case", cases("kind_discovery"), ids=lambda c: f"{c['group']}/{c['resource']}"
)
def test_kinds_match_recorded_discovery(case):
    row = kinds.find_by_path(case["group"], case["version"], case["resource"])
    assert row is not None
    assert row.kind == case["responseKind"]["kind"]
    assert row.namespaced == (case["scope"] == "Namespaced")
    assert row.singular == case["singularResource"]
    assert sorted(row.verbs) == sorted(case["verbs"])
    assert list(row.short_names) == case.get("shortNames", [])
    assert list(row.categories) == case.get("categories", [])
    recorded = [sub["subresource"] for sub in case.get("subresources", [])]
    assert list(row.subresources) == recorded + NEW_SUBRESOURCES.get(row.plural, [])
    for sub in case.get("subresources", []):
        found = kinds.get_subresource(row, sub["subresource"])
        assert (found.kind, sorted(found.verbs)) == (
            sub["responseKind"]["kind"],
            sorted(sub["verbs"]),
        )


def test_every_kind_appears_in_recorded_discovery():
    served = {
        (case["group"], case["version"], case["resource"]) for case in cases("kind_discovery")
    }
    assert {(row.group, row.version, row.plural) for row in kinds.ALL} == served | NEW_KINDS


def test_versions_of_a_kind_share_one_storage_prefix():
    versions = kinds.list_versions(
        kinds.get_by_qualified_name("autoscaling/v1/HorizontalPodAutoscaler")
    )
    assert [row.version for row in versions] == ["v2", "v1"]
    assert [row.group for row in kinds.list_versions(kinds.get_by_qualified_name("v1/Event"))] == [
        "",
        "events.k8s.io",
    ]


def test_legacy_etcd_prefixes_match_kubernetes():
    prefixes = {
        "v1/Pod": "/registry/pods/",
        "v1/Node": "/registry/minions/",
        "v1/Service": "/registry/services/specs/",
        "v1/Endpoints": "/registry/services/endpoints/",
        "v1/ReplicationController": "/registry/controllers/",
        "networking.k8s.io/v1/Ingress": "/registry/ingress/",
        "apps/v1/Deployment": "/registry/deployments/",
    }
    assert {name: kinds.get_by_qualified_name(name).prefix for name in prefixes} == prefixes
    assert not kinds.get_by_qualified_name("authentication.k8s.io/v1/TokenReview").stored


@pytest.mark.parametrize(
    ("word", "resource"),
    [
        ("po", "pods"),
        ("Pod", "pods"),
        ("deploy", "deployments.apps"),
        ("ev", "events"),
        ("deployment.apps", "deployments.apps"),
        ("deployments.v1.apps", "deployments.apps"),
        ("events.events.k8s.io", "events.events.k8s.io"),
        ("crds", "customresourcedefinitions.apiextensions.k8s.io"),
    ],
)
def test_kinds_resolve_by_plural_singular_and_short_name(word, resource):
    assert kinds.resolve(word).resource == resource


def test_unknown_kind_gets_the_kubectl_error_and_a_suggestion():
    with pytest.raises(kinds.UnknownKind, match='no matches for kind "Pot" in version "v1"'):
        kinds.get_by_qualified_name("v1/Pot")
    assert kinds.resolve("poods") is None
    assert kinds.suggest_resource("deploymnts") == "deployments"
