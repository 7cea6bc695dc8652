"""The pod garbage collector deletes pods that no other component cleans up."""

from __future__ import annotations

import pytest

from kubelab.api.objects import get, with_
from kubelab.control_plane.controllers import podgc
from kubelab.control_plane.controllers.podgc import PodGCController
from tests.control_plane.controllers.stub import Scene


def pod(scene: Scene, name: str, node: str = "") -> None:
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name},
            "spec": {"containers": []},
        }
    )
    if node:
        scene.ready(f"default/{name}", node=node)


def node(scene: Scene, name: str) -> None:
    scene.make({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "spec": {}})


def test_pods_of_a_deleted_node_are_failed_and_deleted() -> None:
    """They are deleted at the first check after 40 seconds. Pods on other nodes remain."""
    scene = Scene(PodGCController)
    node(scene, "node-1")
    node(scene, "node-2")
    pod(scene, "a", "node-1")
    pod(scene, "b", "node-2")
    scene.run(1)
    scene.server.remove("nodes", "node-1")
    scene.run(38)
    assert not scene.get("pods", "default/a")["metadata"].get("deletionTimestamp")
    scene.run(25)
    gone = scene.get("pods", "default/a")
    assert gone["metadata"]["deletionTimestamp"]
    assert gone["status"]["phase"] == "Failed"
    condition = gone["status"]["conditions"][-1]
    assert (condition["reason"], condition["message"]) == (
        "DeletionByPodGC",
        "PodGC: node no longer exists",
    )
    assert not scene.get("pods", "default/b")["metadata"].get("deletionTimestamp")


def test_a_node_that_comes_back_keeps_its_pods() -> None:
    """The controller takes no action during the first 40 seconds."""
    scene = Scene(PodGCController)
    node(scene, "node-1")
    pod(scene, "a", "node-1")
    scene.run(1)
    scene.server.remove("nodes", "node-1")
    scene.run(20)
    node(scene, "node-1")
    scene.run(100)
    assert not scene.get("pods", "default/a")["metadata"].get("deletionTimestamp")


def test_unscheduled_terminating_pod_is_deleted() -> None:
    scene = Scene(PodGCController)
    pod(scene, "a")
    marked = with_(scene.get("pods", "default/a"), ("metadata", "deletionTimestamp"), "x")
    scene.server.put("pods", with_(marked, ("metadata", "grace"), True))
    scene.run(21)
    deletes = [r for r in scene.server.asked if r.method == "DELETE"]
    assert [get(r.body, "gracePeriodSeconds") for r in deletes] == [0]


def test_oldest_finished_pods_are_deleted_above_the_threshold(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(podgc, "MAX_TERMINATED_PODS", 2)
    scene = Scene(PodGCController)
    node(scene, "node-1")
    for name in "abcd":
        pod(scene, name, "node-1")
        scene.change("pods", f"default/{name}", ("status", "phase"), "Succeeded")
        scene.run(1)
    scene.run(25)
    left = [
        item["metadata"]["name"]
        for item in scene.list("pods")
        if not item["metadata"].get("deletionTimestamp")
    ]
    assert left == ["c", "d"]


def test_terminating_pods_on_an_out_of_service_node_are_deleted() -> None:
    scene = Scene(PodGCController)
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": "node-1"},
            "spec": {
                "taints": [{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}]
            },
        }
    )
    pod(scene, "a", "node-1")
    pod(scene, "b", "node-1")
    marked = with_(scene.get("pods", "default/a"), ("metadata", "deletionTimestamp"), "x")
    scene.server.put("pods", with_(marked, ("metadata", "grace"), True))
    scene.run(21)
    deletes = [r for r in scene.server.asked if r.method == "DELETE"]
    assert [(r.path.rpartition("/")[2], get(r.body, "gracePeriodSeconds")) for r in deletes] == [
        ("a", 0)
    ]
    fails = [r for r in scene.server.asked if r.method == "PATCH"]
    assert [get(r.body, "status", "phase") for r in fails] == ["Failed"]
    assert get(fails[0].body, "status", "conditions") is None
