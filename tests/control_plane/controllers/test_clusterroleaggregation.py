"""The ClusterRole aggregation controller."""

from __future__ import annotations

from typing import Any

from kubelab.control_plane.controllers.clusterroleaggregation import (
    ClusterRoleAggregationController,
)
from tests.control_plane.controllers.stub import Scene


def role(name: str, rules: list[Any] | None, labels: dict[str, str], **more: Any) -> dict[str, Any]:
    return {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRole",
        "metadata": {"name": name, "labels": labels},
        "rules": rules,
        **more,
    }


def rule(resource: str) -> dict[str, Any]:
    """Return a rule that grants read access to a resource."""
    return {"apiGroups": [""], "resources": [resource], "verbs": ["get"]}


def test_aggregated_rules_are_deduplicated_and_ordered_by_role_name() -> None:
    scene = Scene(ClusterRoleAggregationController)
    asked = {"clusterRoleSelectors": [{"matchLabels": {"to": "view"}}]}
    scene.make(role("view", None, {"to": "view"}, aggregationRule=asked))
    scene.make(role("b", [rule("pods"), rule("nodes")], {"to": "view"}))
    scene.make(role("a", [rule("services"), rule("pods")], {"to": "view"}))
    scene.make(role("c", [rule("secrets")], {"to": "edit"}))
    scene.run(1)
    held = scene.get("clusterroles", "view")["rules"]
    assert [item["resources"][0] for item in held] == ["services", "pods", "nodes"]
    scene.make(role("d", [rule("events")], {"to": "view"}))
    scene.run(1)
    held = scene.get("clusterroles", "view")["rules"]
    assert [item["resources"][0] for item in held] == ["services", "pods", "nodes", "events"]
