"""Actions that are started from a view, including forking and rewinding."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from kubelab.views.core.widgets import actions
from tests.support.yaml_panel import Panel
from tests.views.owners_view.test_owners import made


@pytest.mark.slow
def test_a_fork_leaves_the_cluster_alone_and_marks_what_differs() -> None:
    cluster = made()
    view = views.cluster(cluster).back(3)
    size = len(cluster.trace)
    other = actions.perform_action(view, "stop_node", "Node", "node-1")
    assert other is not view
    assert other.origin is view
    other.run(60)
    assert len(cluster.trace) == size
    head = other.state()["head"]
    assert head["mode"] == "fork"
    assert "node/node-1" in head["differs"]
    assert "node/node-2" not in head["differs"]
    assert not {"kubelet/node-1", "power/node-1"} & {*head["differs"]}
    assert view.alert == actions.PAST


def test_in_the_present_a_deed_is_done_to_the_cluster() -> None:
    """The bar offers Stop for a running component and Start for a stopped one."""
    cluster = made()
    view = views.cluster(cluster).select("component", "scheduler")
    assert view.state()["head"]["controls"]["selection"][0]["hint"] == "stop scheduler"
    assert view.use("selected-stop") is view
    assert cluster.world.components["scheduler"].stopped
    assert view.state()["head"]["controls"]["selection"][0]["hint"] == "start scheduler"


def test_deletion_and_application() -> None:
    """Delete and Apply have the same effect as the corresponding Python calls."""
    cluster = made()
    view = views.dashboard(cluster)
    pod = cluster.list("Pod", "default")[0]["metadata"]["name"]
    actions.perform_action(view, "delete", "Pod", f"default/{pod}")
    manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: made-here}}"
    actions.perform_action(view, "apply", text=manifest)
    assert cluster.get("ConfigMap", "made-here")
    assert "You" in str(view.mine().story())


def test_rewind_here_takes_the_cluster_back() -> None:
    cluster = made()
    view = views.cluster(cluster).back(4)
    event = view.cursor.event
    view.rewind()
    assert len(cluster.trace) == event
    assert view.state()["head"]["mode"] == "now"


@pytest.mark.slow
def test_html_in_names_and_annotations_is_text() -> None:
    cluster = made()
    evil = "<script>alert(1)</script>"
    cluster.apply(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "x", "annotations": {"a": evil}},
            "spec": {"containers": [{"name": "x", "image": evil}]},
        }
    )
    cluster.settle()
    view = views.dashboard(cluster).select("Pod", "default/x")
    bundle = view._repr_mimebundle_()
    assert evil in Panel(view).content["yaml"]
    assert evil not in view.picture().svg()
    assert evil not in bundle["text/html"]


@pytest.mark.slow
def test_mine_stays_at_an_action_that_is_the_last_event():
    c = Cluster(nodes=2)
    c.settle()
    c.kubectl("run web --image=nginx")
    c.settle()
    c.faults.stop_node("node-2")
    view = views.architecture(c).mine()
    assert view.cursor.event == len(c.trace)
    assert view.mine().cursor.event < len(c.trace)
