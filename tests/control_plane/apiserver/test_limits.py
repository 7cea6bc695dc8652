"""Validation and enforcement of quotas, limit ranges, claims and priority classes."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.control_plane.apiserver.asking import (
    APPS,
    DEFAULT,
    MERGE,
    get_,
    patch,
    pod,
    post,
    workload,
)

CLASSES = "/apis/scheduling.k8s.io/v1/priorityclasses"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"


def refusal(c: Cluster, path: str, spec: Any) -> str:
    answer = c.request("POST", path, {"metadata": {"name": "x"}, "spec": spec})
    assert answer.status == 422, answer.body
    return str(answer.message.partition(" is invalid: ")[2])


@pytest.mark.parametrize(
    ("spec", "said"),
    [
        ({"hard": {"pods": "1.5"}}, 'spec.hard[pods]: Invalid value: "1500m": must be an integer'),
        (
            {"hard": {"pods": "1"}, "scopes": ["BestEffort", "NotBestEffort"]},
            'spec.scopes: Invalid value: ["BestEffort","NotBestEffort"]: conflicting scopes',
        ),
        (
            {"hard": {"requests.cpu": "1"}, "scopes": ["BestEffort"]},
            'spec.scopes: Invalid value: ["BestEffort"]: unsupported scope applied to resource',
        ),
        (
            {
                "hard": {"pods": "1"},
                "scopeSelector": {
                    "matchExpressions": [{"scopeName": "PriorityClass", "operator": "In"}]
                },
            },
            "spec.scopeSelector.matchExpressions.values: Required value: must be at least one "
            "value "
            "when `operator` is 'In' or 'NotIn' for scope selector",
        ),
    ],
)
def test_invalid_resource_quotas_are_rejected(settled: Cluster, spec: Any, said: str) -> None:
    assert refusal(settled.fork(), f"{DEFAULT}/resourcequotas", spec) == said


def test_invalid_limit_ranges_are_rejected(settled: Cluster) -> None:
    limits = [
        {"type": "Pod", "default": {"cpu": "1"}},
        {"type": "PersistentVolumeClaim"},
        {"type": "Container", "maxLimitRequestRatio": {"cpu": "500m"}},
        {"type": "Container"},
    ]
    said = refusal(settled.fork(), f"{DEFAULT}/limitranges", {"limits": limits})
    assert said == (
        "[spec.limits[0].default: Forbidden: may not be specified when `type` is 'Pod', "
        "spec.limits[1].limits: Required value: either minimum or maximum storage value is "
        "required, but neither was provided, spec.limits[2].maxLimitRequestRatio[cpu]: Invalid "
        'value: "500m": ratio 500m is less than 1, spec.limits[3].type: Duplicate value: '
        '"Container"]'
    )


def test_quota_counts_only_pods_of_its_priority_class(c: Cluster) -> None:
    for name, value in (("high", 9), ("low", 1)):
        post(c, CLASSES, {"metadata": {"name": name}, "value": value})
    chosen = {"scopeName": "PriorityClass", "operator": "In", "values": ["high"]}
    post(
        c,
        f"{DEFAULT}/resourcequotas",
        {
            "metadata": {"name": "q"},
            "spec": {"hard": {"pods": "1"}, "scopeSelector": {"matchExpressions": [chosen]}},
        },
    )
    for number in range(2):
        post(c, f"{DEFAULT}/pods", pod(f"low-{number}", priorityClassName="low"))
    post(c, f"{DEFAULT}/pods", pod("high-0", priorityClassName="high"))
    c.settle()
    assert get_(c, f"{DEFAULT}/resourcequotas/q")["status"]["used"] == {"pods": "1"}
    refused = c.request("POST", f"{DEFAULT}/pods", pod("high-1", priorityClassName="high"))
    assert refused.status == 403 and "exceeded quota: q, requested: pods=1" in refused.message


def test_only_one_priority_class_can_be_the_default(c: Cluster) -> None:
    post(c, CLASSES, {"metadata": {"name": "a"}, "value": 1, "globalDefault": True})
    post(c, CLASSES, {"metadata": {"name": "b"}, "value": 2})
    c.settle()
    for method, path, body in (
        ("POST", CLASSES, {"metadata": {"name": "c"}, "value": 1, "globalDefault": True}),
        ("PATCH", f"{CLASSES}/b", {"globalDefault": True}),
    ):
        answer = c.request(method, path, body, MERGE if method == "PATCH" else None)
        assert answer.status == 403
        assert answer.message.endswith(
            "PriorityClass a is already marked as default. Only one default can exist"
        )


def test_unbound_claim_cannot_be_expanded(c: Cluster) -> None:
    asked = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    post(c, f"{DEFAULT}/persistentvolumeclaims", {"metadata": {"name": "x"}, "spec": asked})
    change = {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}
    answer = c.request("PATCH", f"{DEFAULT}/persistentvolumeclaims/x", change, MERGE)
    assert answer.status == 422
    assert "for bound claims\n@@ -6,7 +6,7 @@" in answer.message


def test_deployment_policy_does_not_match_the_scale_subresource(c: Cluster) -> None:
    post(c, f"{APPS}/deployments", workload("web"))
    for name, resource, expression in (
        ("whole", "deployments", "object.spec.replicas < 3"),
        ("scale", "deployments/scale", "object.kind == 'Scale' && object.spec.replicas < 5"),
    ):
        rule = {
            "apiGroups": ["apps"],
            "apiVersions": ["v1"],
            "operations": ["*"],
            "resources": [resource],
        }
        post(
            c,
            f"{ADMISSION}/validatingadmissionpolicies",
            {
                "metadata": {"name": name},
                "spec": {
                    "matchConstraints": {"resourceRules": [rule]},
                    "validations": [{"expression": expression}],
                },
            },
        )
        post(
            c,
            f"{ADMISSION}/validatingadmissionpolicybindings",
            {
                "metadata": {"name": name},
                "spec": {"policyName": name, "validationActions": ["Deny"]},
            },
        )
    c.settle()
    patch(c, f"{APPS}/deployments/web/scale", {"spec": {"replicas": 4}})
    for path in (f"{APPS}/deployments/web", f"{APPS}/deployments/web/scale"):
        answer = c.request("PATCH", path, {"spec": {"replicas": 7}}, MERGE)
        assert answer.status == 422, path
