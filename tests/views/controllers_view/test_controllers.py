"""The controllers view on a running cluster: syncs, replica counts and a stopped manager."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import views

MANIFEST = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: nginx}]}
"""


def lane(view: Any, name: str) -> dict[str, Any]:
    """Return the lane of the named controller."""
    found: dict[str, Any] = next(row for row in view.frame["lanes"] if row["name"] == name)
    return found


def test_a_deleted_pod_is_a_gap_of_one(cluster: Any, check_picture) -> None:
    """The ReplicaSet controller's next sync computes 3 − 2 = 1 and creates one pod."""
    pod = next(p for p in cluster.moment().list("Pod", "default"))
    view = views.controllers(cluster, "replicaset")
    cluster.delete("Pod", pod["metadata"]["name"])
    view.now().step()
    row = lane(view, "replicaset")
    assert (row["sum"], row["act"]) == ("3 − 2 = 1", "create 1")
    assert row["event"] == view.cursor.focus
    assert "ReplicaSet controller tries to create" in view.state()["head"]["sentence"]["text"]
    check_picture(view)


def test_a_stopped_manager_leaves_the_gap_open(cluster: Any) -> None:
    """The view shows 5 desired and 3 current replicas until the manager starts again."""
    cluster.faults.stop("controller-manager")
    name = cluster.moment().list("ReplicaSet", "default")[0]["metadata"]["name"]
    cluster.request(
        "PATCH",
        f"/apis/apps/v1/namespaces/default/replicasets/{name}",
        {"spec": {"replicas": 5}},
        {"Content-Type": "application/merge-patch+json"},
    )
    view = views.controllers(cluster)
    gaps = [(row["desired"], row["current"]) for row in view.frame["gaps"]]
    assert view.frame["stopped"] and gaps == [(5, 3)]
    assert "The controller manager is stopped." in view.state()["words"].alt
    states = {p.state for p in view.picture().pieces if p.kind == "loop"}
    assert states == {"stopped"}
    cluster.faults.start("controller-manager")
    cluster.settle()
    assert view.now().frame["gaps"] == [] and not view.frame["stopped"]


def test_by_message_shows_turns_that_find_nothing_to_do(cluster: Any) -> None:
    every = views.controllers(cluster, by="message").stops.ids
    acting = views.controllers(cluster).stops.ids
    assert set(acting) < set(every)


def test_back_shows_the_same_drawing_again(cluster: Any) -> None:
    view = views.controllers(cluster).first()
    here = view.picture().svg()
    assert view.step(3).back(3).picture().svg() == here


def test_an_unknown_controller_is_refused(cluster: Any) -> None:
    with pytest.raises(ValueError, match="replicaset"):
        views.controllers(cluster, "replicasets")


def test_a_loop_tells_its_queue_and_its_last_turns(cluster: Any) -> None:
    """Pending keys appear in the work queue, and the panel lists the controller's recent syncs."""
    cluster.kubectl("scale deployment web --replicas=5")
    view = views.controllers(cluster, by="message")
    view.select("loop", "replicaset")
    name = cluster.moment().list("ReplicaSet", "default")[0]["metadata"]["name"]
    queues = []
    while not queues or (not view.step().alert and len(queues) < 12):
        queues.append(view.frame["queues"])
    assert any(f"default/{name}" in queue.get("replicaset", ()) for queue in queues)
    rows = view.state()["head"]["selected"]["rows"]
    assert ["watches", "ReplicaSet, Pod"] in rows and ["queue", "empty"] in rows
    assert any(said == f"default/{name}: create 2" for _, said in rows)
    there = view.frame["queues"]
    assert view.back().step().frame["queues"] == there


class Mirror:
    kinds = ("ConfigMap", "Secret")

    def reconcile(self, api, key):
        if key == "default/a":
            source = api.get("ConfigMap", key)
            copies = api.list("Secret", owner=source)
            api.note(desired=1, current=len(copies))
            if not copies:
                api.create({"apiVersion": "v1", "kind": "Secret"}, owner=source)


def test_step_after_the_last_action_shows_that_it_worked(cluster: Any) -> None:
    cluster.kubectl("create configmap a")
    cluster.add_operator("mirror", Mirror)
    cluster.run(0.05)
    view = views.controllers(cluster)
    action = view.cursor.focus
    assert lane(view, "mirror")["current"] == "0"
    for _ in range(2):
        view.step()
        assert "The cluster has settled" in view.alert
        assert "nothing to do for a" in view.state()["head"]["sentence"]["text"]
        assert lane(view, "mirror")["current"] == "1"
    assert view.back().cursor.focus == action
