"""The ReplicaSet controller maintains the desired number of pods."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.objects import controller_of, get, key_of, name_of, uid_of
from kubelab.control_plane.controllers.replicaset import ReplicaSetController
from kubelab.control_plane.controllers.replicationcontroller import ReplicationControllerController
from tests.control_plane.controllers.stub import Scene, status_of, template


def replicaset(replicas: int, **spec: Any) -> dict[str, Any]:
    return {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {"name": "web"},
        "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": {"app": "web"}},
            "template": template(),
            **spec,
        },
    }


def test_creates_the_desired_replicas() -> None:
    scene = Scene(ReplicaSetController)
    owner = scene.make(replicaset(3))
    scene.run(1)
    pods = scene.list("pods")
    assert len(pods) == 3
    assert {controller_of(pod)["uid"] for pod in pods} == {uid_of(owner)}
    assert scene.notes("replicaset")[0]["act"] == "create 3"
    assert scene.events("web") == [f"SuccessfulCreate Created pod: {name_of(pod)}" for pod in pods]


def test_status_counts_total_ready_and_terminating_pods() -> None:
    scene = Scene(ReplicaSetController)
    scene.make(replicaset(2))
    scene.settle()
    assert scene.get("replicasets", "default/web")["status"] == {
        "replicas": 2,
        "fullyLabeledReplicas": 2,
        "readyReplicas": 2,
        "availableReplicas": 2,
        "terminatingReplicas": 0,
        "observedGeneration": 1,
    }
    scene.change("replicasets", "default/web", ("spec", "replicas"), 0)
    scene.run(1)
    assert scene.get("replicasets", "default/web")["status"] == {
        "replicas": 0,
        "terminatingReplicas": 2,
        "observedGeneration": 2,
    }


def test_stale_cache_never_causes_extra_pods() -> None:
    scene = Scene(ReplicaSetController)
    scene.world.links.set_latency("apiserver-1", "controller-manager", 50_000_000)
    scene.make(replicaset(20))
    for _ in range(100):
        scene.run(0.02)
        scene.change("replicasets", "default/web", ("metadata", "annotations", "n"), str(_))
    scene.run(2)
    created = [r for r in scene.server.asked if r.method == "POST" and r.path.endswith("/pods")]
    assert len(created) == 20


def test_pods_are_created_in_doubling_batches() -> None:
    scene = Scene(ReplicaSetController)
    scene.make(replicaset(10))
    scene.run(1)
    times: dict[int, int] = {}
    for event in scene.world.trace:
        if event.verb == "request" and event.detail.get("path", "").endswith("/pods"):
            if event.detail["method"] == "POST":
                times[event.ns] = times.get(event.ns, 0) + 1
    assert list(times.values()) == [1, 2, 4, 3]


def test_rejected_create_stops_the_batches_and_sets_replica_failure() -> None:
    scene = Scene(ReplicaSetController)
    message = 'pods "web-x" is forbidden: exceeded quota: q'
    scene.server.refuse["POST", "pods"] = status_of(403, "Forbidden", message)
    scene.make(replicaset(5))
    scene.run(0.005)
    tried = [r for r in scene.server.asked if r.method == "POST" and r.path.endswith("/pods")]
    assert len(tried) == 1
    scene.run(0.1)
    assert scene.events()[0].startswith(f"FailedCreate Error creating: {message}")
    (condition,) = scene.get("replicasets", "default/web")["status"]["conditions"]
    assert condition["type"] == "ReplicaFailure"
    assert (condition["reason"], condition["message"]) == ("FailedCreate", message)
    del scene.server.refuse["POST", "pods"]
    scene.run(30)
    assert len(scene.list("pods")) == 5
    scene.settle()
    assert "conditions" not in scene.get("replicasets", "default/web")["status"]


def test_terminating_pod_is_replaced_immediately() -> None:
    scene = Scene(ReplicaSetController)
    scene.make(replicaset(2))
    scene.settle()
    victim = scene.list("pods")[0]
    scene.server.remove("pods", key_of(victim))
    scene.run(1)
    assert len(scene.list("pods")) == 3


def test_adopts_a_pod_that_matches_and_releases_one_that_no_longer_does() -> None:
    scene = Scene(ReplicaSetController)
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "loner", "labels": {"app": "web"}},
            "spec": {"containers": []},
        }
    )
    owner = scene.make(replicaset(2))
    scene.settle()
    assert controller_of(scene.get("pods", "default/loner"))["uid"] == uid_of(owner)
    assert len(scene.list("pods")) == 2
    scene.change("pods", "default/loner", ("metadata", "labels"), {"app": "free"})
    scene.settle()
    assert controller_of(scene.get("pods", "default/loner")) is None
    assert len(scene.list("pods")) == 3


def test_scale_down_deletes_pending_and_unready_pods_first() -> None:
    scene = Scene(ReplicaSetController)
    scene.make(replicaset(4))
    scene.run(1)
    keys = [key_of(pod) for pod in scene.list("pods")]
    scene.ready(keys[0])
    scene.ready(keys[1], ready=False)
    scene.ready(keys[2])
    scene.run(1)
    scene.change("replicasets", "default/web", ("spec", "replicas"), 2)
    scene.run(1)
    left = [
        key_of(pod) for pod in scene.list("pods") if not pod["metadata"].get("deletionTimestamp")
    ]
    assert left == [keys[0], keys[2]]


def test_available_only_after_min_ready_seconds() -> None:
    scene = Scene(ReplicaSetController)
    scene.make(replicaset(1, minReadySeconds=10))
    scene.run(1)
    scene.all_ready()
    scene.run(5)
    status = scene.get("replicasets", "default/web")["status"]
    assert (status.get("readyReplicas"), status.get("availableReplicas")) == (1, None)
    scene.run(6)
    assert scene.get("replicasets", "default/web")["status"]["availableReplicas"] == 1


def test_terminating_replicaset_creates_no_pods() -> None:
    scene = Scene(ReplicaSetController)
    made = replicaset(1)
    made["metadata"]["finalizers"] = ["foregroundDeletion"]
    scene.make(made)
    scene.settle()
    scene.server.remove("replicasets", "default/web")
    scene.server.remove("pods", key_of(scene.list("pods")[0]))
    scene.run(1)
    assert all(pod["metadata"].get("deletionTimestamp") for pod in scene.list("pods"))


def test_replication_controller_behaves_like_a_replicaset() -> None:
    scene = Scene(ReplicationControllerController)
    scene.make(
        {
            "apiVersion": "v1",
            "kind": "ReplicationController",
            "metadata": {"name": "old"},
            "spec": {"replicas": 2, "selector": {"app": "web"}, "template": template()},
        }
    )
    scene.settle()
    assert len(scene.list("pods")) == 2
    status = scene.get("replicationcontrollers", "default/old")["status"]
    assert get(status, "readyReplicas") == 2
    assert "terminatingReplicas" not in status
    source = scene.list("events")[0]["source"]["component"]
    assert source == "replication-controller"


@pytest.mark.sweep
@pytest.mark.slow
def test_pod_creation_is_limited_by_burst_and_client_rate():
    c = Cluster(nodes=0, dns=False)
    c.settle()
    c.kubectl("create deployment web --image=nginx --replicas=1000000")
    c.run(2)
    before = len(c.list("pods", "default"))
    c.run(5)
    assert 500 <= before <= 550
    assert 90 <= len(c.list("pods", "default")) - before <= 110
