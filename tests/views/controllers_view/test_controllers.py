"""The controllers view on a running cluster: syncs, replica counts and a stopped manager."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import views
from tests.views.controllers_view.stories import Mirror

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
    """Return the first row of the named controller, together with its comparison."""
    row = next(row for row in view.frame["rows"] if row["name"] == name)
    return {**row, **row["comparison"]}


def test_a_deleted_pod_is_a_gap_of_one(cluster: Any, check_picture) -> None:
    """The ReplicaSet controller's next sync wants 3 pods, has 2, and creates one pod."""
    pod = next(p for p in cluster.moment().list("Pod", "default"))
    view = views.controllers(cluster, "replicaset")
    cluster.delete("Pod", pod["metadata"]["name"])
    view.now().step()
    row = lane(view, "replicaset")
    assert (row["desired"], row["current"], row["action"]) == ("3", "2", "create 1 pod")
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
    row = lane(view, "replicaset")
    assert view.frame["stopped"] and (row["desired"], row["current"]) == ("5", "3")
    assert "The controller manager is stopped." in view.state()["words"].alt
    states = {p.state for p in view.picture().pieces if p.kind == "loop"}
    assert states == {"stopped"}
    cluster.faults.start("controller-manager")
    cluster.settle()
    cluster.run(2)
    assert "≠" not in view.now().picture().svg()
    assert not view.frame["stopped"]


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

    def read_queue() -> str:
        return str(dict(view.state()["head"]["selected"]["rows"])["queue"])

    queues: list[str] = []
    while not queues or (not view.step().alert and len(queues) < 12):
        queues.append(read_queue())
    assert f"default/{name}" in queues
    rows = view.state()["head"]["selected"]["rows"]
    assert ["watches", "ReplicaSet, Pod"] in rows and ["queue", "empty"] in rows
    assert any(said == f"default/{name}: create 2" for _, said in rows)
    there = read_queue()
    view.back().step()
    assert read_queue() == there


def test_step_after_the_last_action_shows_that_it_worked(cluster: Any) -> None:
    cluster.kubectl("create configmap a")
    cluster.add_operator("mirror", Mirror)
    cluster.run(0.05)
    view = views.controllers(cluster, by="decision")
    action = view.cursor.focus
    assert lane(view, "mirror")["current"] == "0"
    for _ in range(2):
        view.step()
        assert "The cluster has settled" in view.alert
        assert "nothing to do for a" in view.state()["head"]["sentence"]["text"]
        assert lane(view, "mirror")["current"] == "1"
    assert view.back().cursor.focus == action
