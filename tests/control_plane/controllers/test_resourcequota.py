"""The resource quota controller calculates current usage."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.helpers.quotas import get_pod_usage
from kubelab.api.objects import freeze
from kubelab.control_plane.controllers.resourcequota import ResourceQuotaController
from tests.control_plane.controllers.stub import Scene


def pod(name: str, cpu: str, **status: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": "default"},
        "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": cpu}}}]},
        "status": status,
    }


def used(scene: Scene) -> dict[str, str]:
    return dict(scene.get("resourcequotas", "default/q")["status"]["used"])


def test_usage_is_recalculated_when_a_pod_finishes() -> None:
    scene = Scene(ResourceQuotaController)
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "ResourceQuota",
            "metadata": {"name": "q", "namespace": "default"},
            "spec": {"hard": {"pods": "4", "requests.cpu": "2", "count/configmaps": "9"}},
        }
    )
    scene.run(1)
    assert used(scene) == {"count/configmaps": "0", "pods": "0", "requests.cpu": "0"}
    scene.make(pod("a", "250m"))
    scene.make(pod("b", "1", phase="Running"))
    scene.run(1)
    assert used(scene) == {"count/configmaps": "0", "pods": "2", "requests.cpu": "1250m"}
    scene.server.remove("pods", "default/b")
    scene.make(pod("c", "1", phase="Succeeded"))
    scene.run(1)
    assert used(scene) == {"count/configmaps": "0", "pods": "1", "requests.cpu": "250m"}


def test_pod_stuck_past_its_grace_period_stops_counting() -> None:
    scene = Scene(ResourceQuotaController)
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "ResourceQuota",
            "metadata": {"name": "q", "namespace": "default"},
            "spec": {"hard": {"pods": "4"}},
        }
    )
    scene.make(pod("a", "1", phase="Running"))
    scene.change("pods", "default/a", ("spec", "nodeName"), "node-1")
    scene.server.remove("pods", "default/a")
    scene.change("pods", "default/a", ("metadata", "deletionGracePeriodSeconds"), 30)
    scene.run(20)
    scene.change("resourcequotas", "default/q", ("spec", "hard", "pods"), "5")
    scene.run(1)
    assert used(scene) == {"pods": "1"}
    scene.run(100)
    scene.change("resourcequotas", "default/q", ("spec", "hard", "pods"), "6")
    scene.run(1)
    assert used(scene) == {"pods": "0"}


def asks(cpu: str, **more: Any) -> dict[str, Any]:
    """Return a container whose CPU request and limit are equal."""
    amounts = {"cpu": cpu}
    return {"name": "c", "resources": {"requests": amounts, "limits": amounts}, **more}


SIDECAR = {"restartPolicy": "Always"}


@pytest.mark.parametrize(
    ("spec", "use"),
    [
        ({"containers": [asks("1"), asks("2")]}, 3),
        ({"containers": [asks("1")], "initContainers": [asks("2"), asks("3")]}, 3),
        ({"containers": [asks("1")], "initContainers": [asks("2", **SIDECAR)]}, 3),
        ({"containers": [asks("1")], "initContainers": [asks("2", **SIDECAR), asks("3")]}, 5),
        ({"containers": [asks("1")], "initContainers": [asks("3"), asks("2", **SIDECAR)]}, 3),
        ({"containers": [asks("1")], "overhead": {"cpu": "2"}}, 3),
        ({"containers": [asks("1")], **asks("5")}, 5),
    ],
)
def test_pod_usage_accounts_for_init_containers_and_pod_level_resources(
    spec: dict[str, Any], use: int
) -> None:
    made = freeze({"spec": spec})
    assert get_pod_usage(made, "requests.cpu") == get_pod_usage(made, "limits.cpu") == use
    assert get_pod_usage(made, "cpu") == use
