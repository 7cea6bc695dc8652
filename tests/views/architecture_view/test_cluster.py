"""The cluster view, which shows the pods on each node."""

from __future__ import annotations

import pytest

from kubelab import Cluster, views
from kubelab.api.helpers.podstatus import PodSummary
from kubelab.sim.tree import VIEW_CACHE_LIMIT
from kubelab.views.architecture_view.facts.pod_rows import get_pod_state
from kubelab.views.core.drawing.picture import HEIGHT
from tests.views.browser import cast
from tests.views.stand_in import StandIn, node, pod, story


def test_a_pod_waits_in_the_tray_until_it_is_bound() -> None:
    cluster = story(fits=True, cpu="1")
    cluster.settle()
    view = views.cluster(cluster, by="message")
    assert not view.frame["tray"]
    assert [row["short"] for row in view.frame["nodes"][0]["pods"]] == ["old-1", "web"]
    assert not view.back().frame["tray"], "the binding comes before the summary"
    view.back()
    assert [row["short"] for row in view.frame["tray"]] == ["web"]
    assert [row["short"] for row in view.frame["nodes"][0]["pods"]] == ["old-1"]


def test_bars_show_what_is_asked_for() -> None:
    """The CPU bar shows the total requests of the node's pods."""
    cluster = story(fits=True, cpu="1")
    cluster.settle()
    assert views.cluster(cluster).frame["nodes"][0]["bars"][0]["text"] == "3 of 4"


def test_stopped_parts_follow_from_the_faults_up_to_the_moment() -> None:
    """The scheduler is drawn as stopped after the fault, and as running before it."""
    cluster = story()
    cluster.will("you", "halt", "faults", stopped=["scheduler"])
    cluster.settle()
    view = views.cluster(cluster)
    assert {p.name: p.state for p in view.picture().pieces}["scheduler"] == "stopped"
    assert "Stopped: scheduler." in view.state()["words"].alt
    view.back()
    assert {p.name: p.state for p in view.picture().pieces}["scheduler"] == "running"


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [0, 1, 3, 4, 5, 60, pytest.param(1000, marks=pytest.mark.sweep)])
@pytest.mark.parametrize("width", [360, 900, 1240])
def test_any_number_of_nodes_is_drawn(nodes: int, width: int) -> None:
    """Up to eight nodes are drawn in full. Larger clusters show tiles and one full node."""
    cluster = story(nodes=nodes)
    cluster.settle()
    view = views.cluster(cluster)
    view.width = width
    picture = view.picture()
    drawn = [p.name for p in picture.pieces if p.kind == "Node" and p.key.startswith("node/")]
    assert len(drawn) == (nodes if nodes <= 8 else 1)
    assert len(picture.pieces) <= 30 + min(nodes * 6, 60)
    assert width < 860 or picture.height == HEIGHT


def test_a_click_on_a_cell_means_its_node() -> None:
    """Every node of a very large cluster can be clicked."""
    cluster = story(nodes=130)
    cluster.settle()
    view = views.cluster(cluster)
    data, picture = view.frame, view.picture()
    piece = picture.piece("zone/")
    found = {
        view.kind.at(data, picture, "zone/", x, y)[1]
        for x in range(0, int(piece.w), 20)
        for y in range(28, int(piece.h), 14)
    }
    assert found == {node["name"] for node in data["nodes"]}


def test_states_are_told_in_words_of_kubectl() -> None:
    waiting = pod("a")
    leaving = pod("b", where="node-1")
    leaving["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    crashing = pod(
        "c",
        where="node-1",
        phase="Running",
        containerStatuses=[{"state": {"waiting": {"reason": "CrashLoopBackOff"}}}],
    )
    ready = pod(
        "d", where="node-1", phase="Running", conditions=[{"type": "Ready", "status": "True"}]
    )
    assert [get_pod_state(each) for each in (waiting, leaving, crashing, ready)] == [
        ("waiting", "Pending"),
        ("leaving", "Terminating"),
        ("failed", "CrashLoopBackOff"),
        ("ready", "Running"),
    ]


def test_the_pod_that_is_worked_on_is_shown() -> None:
    """A pod is highlighted while its image is pulled, although nothing is written to etcd."""
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    cluster.apply(cast.pod("web"))
    cluster.settle()
    view = views.cluster(cluster)
    pulls = next(event.id for event in cluster.trace if event.verb == "pull_image")
    view.scrub(pulls)
    data = view.frame
    assert data["subjects"] == ["default/web"]
    assert ">PullImage<" in view.picture().svg()


@pytest.mark.parametrize("width", [390, 860, 1176])
def test_a_node_before_the_mosaic_holds_its_pods(width: int) -> None:
    """In a large cluster, the pods listed for a node stay inside its card."""
    cluster = StandIn()
    for number in range(60):
        cluster.writes_object(f"/registry/minions/node-{number}", node(f"node-{number}"))
    for number in range(9):
        name = f"web-{number}"
        cluster.writes_object(f"/registry/pods/default/{name}", pod(name, "10m", "node-0"))
    cluster.settle()
    view = views.cluster(cluster, by="message").now()
    view.width = width
    picture = view.picture()
    card = picture.piece("node/node-0")
    named = [piece for piece in picture.pieces if piece.key.startswith("pod/")]
    assert card is not None and len(named) == 9
    assert all(piece.y + piece.h <= card.y + card.h for piece in named)


@pytest.mark.slow
def test_a_picture_of_more_pods_than_are_usually_remembered(monkeypatch) -> None:
    """The cache grows with the number of pods, so a redraw recomputes none of them."""
    c = Cluster(nodes=2, dns=False)
    c.kubectl("create deployment web --image=nginx --replicas=12")
    c.settle()
    monkeypatch.setattr(VIEW_CACHE_LIMIT, "most", 4)
    view, tallied = views.cluster(c), []
    view.picture()
    view.picture()
    monkeypatch.setitem(
        get_pod_state.__globals__, "Tally", lambda pod: tallied.append(pod) or PodSummary(pod)
    )
    view.picture()
    assert VIEW_CACHE_LIMIT.most >= 24
    assert not tallied


@pytest.mark.slow
@pytest.mark.parametrize("wrong", ["--image=ngnix:1.99", "--image=busybox -- false"])
def test_a_failing_pod_is_drawn_on_a_full_node(wrong: str) -> None:
    """Every pod is drawn, and a failing one is marked even if the step does not involve it."""
    cluster = Cluster(nodes=1, dns=False)
    cluster.apply(cast.deployment("app", 8))
    cluster.kubectl(f"run web {wrong}")
    cluster.run(100)
    cluster.kubectl("create configmap elsewhere")
    pods = [one for one in views.cluster(cluster).picture().pieces if one.key.startswith("pod/")]
    assert len(pods) == 9
    assert [one.name for one in pods if "deep-alarm" in one.body] == ["default/web"]
