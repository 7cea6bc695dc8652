"""The disruption controller calculates how many pods may be evicted."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.api.objects import key_of
from kubelab.control_plane.controllers.deployment.deployment_controller import DeploymentController
from kubelab.control_plane.controllers.disruption import DisruptionController
from kubelab.control_plane.controllers.replicaset import ReplicaSetController
from tests.control_plane.controllers.stub import Scene
from tests.control_plane.controllers.test_deployment import deployment


class Budgets(Scene):
    """A Deployment `web` and a PodDisruptionBudget `b` that selects its pods."""

    def __init__(self, replicas: int, **spec: Any) -> None:
        super().__init__(DeploymentController, ReplicaSetController, DisruptionController)
        self.make(deployment(replicas))
        self.make(
            {
                "apiVersion": "policy/v1",
                "kind": "PodDisruptionBudget",
                "metadata": {"name": "b"},
                "spec": {"selector": {"matchLabels": {"app": "web"}}, **spec},
            }
        )
        self.settle()

    def numbers(self) -> tuple[int, int, int, int]:
        status = self.get("poddisruptionbudgets", "default/b")["status"]
        names = ("expectedPods", "desiredHealthy", "currentHealthy", "disruptionsAllowed")
        return tuple(status[name] for name in names)  # type: ignore[return-value]


@pytest.mark.parametrize(
    ("replicas", "spec", "wanted"),
    [
        (2, {"minAvailable": 2}, (2, 2, 2, 0)),
        (2, {"minAvailable": 1}, (2, 1, 2, 1)),
        (2, {"maxUnavailable": "50%"}, (2, 1, 2, 1)),
        (3, {"maxUnavailable": "50%"}, (3, 1, 3, 2)),
        (3, {"minAvailable": "50%"}, (3, 2, 3, 1)),
        (3, {"maxUnavailable": 0}, (3, 3, 3, 0)),
    ],
)
def test_allowed_disruptions_for_counts_and_percentages(
    replicas: int, spec: dict[str, Any], wanted: tuple[int, ...]
) -> None:
    assert Budgets(replicas, **spec).numbers() == wanted


def test_disruption_allowed_condition_has_a_reason() -> None:
    scene = Budgets(2, minAvailable=2)
    (condition,) = scene.get("poddisruptionbudgets", "default/b")["status"]["conditions"]
    assert (condition["status"], condition["reason"]) == ("False", "InsufficientPods")
    scene.change("poddisruptionbudgets", "default/b", ("spec", "minAvailable"), 1)
    scene.settle()
    (condition,) = scene.get("poddisruptionbudgets", "default/b")["status"]["conditions"]
    assert (condition["status"], condition["reason"]) == ("True", "SufficientPods")


def test_a_terminating_pod_is_not_healthy() -> None:
    scene = Budgets(2, minAvailable=1)
    scene.server.remove("pods", key_of(scene.list("pods")[0]))
    scene.run(0.5)
    assert scene.numbers()[2:] == (1, 0)
    scene.settle()
    assert scene.numbers()[2:] == (2, 1)


def test_a_granted_eviction_counts_before_its_deletion_is_seen() -> None:
    """An entry in disruptedPods uses up the allowance, and expires after two minutes."""
    scene = Budgets(2, minAvailable=1)
    name = scene.list("pods")[0]["metadata"]["name"]
    path = ("status", "disruptedPods")
    scene.change("poddisruptionbudgets", "default/b", path, {name: scene.server.timestamp})
    scene.run(1)
    assert scene.numbers()[2:] == (1, 0)
    scene.run(130)
    assert scene.numbers()[2:] == (2, 1)
    assert "disruptedPods" not in scene.get("poddisruptionbudgets", "default/b")["status"]


def test_stale_disruption_condition_is_reset_after_two_minutes() -> None:
    scene = Budgets(1, minAvailable=1)
    key = key_of(scene.list("pods")[0])
    said = {
        "type": "DisruptionTarget",
        "status": "True",
        "reason": "EvictionByEvictionAPI",
        "lastTransitionTime": scene.server.timestamp,
    }
    ready = scene.get("pods", key)["status"]["conditions"]
    scene.change("pods", key, ("status", "conditions"), [*ready, said])
    scene.run(115)
    assert scene.get("pods", key)["status"]["conditions"][-1]["status"] == "True"
    scene.run(10)
    last = scene.get("pods", key)["status"]["conditions"][-1]
    assert (last["type"], last["status"], "reason" in last) == ("DisruptionTarget", "False", False)
