"""The messages in a picture match the trace, and a step shows what its decision writes.

These tests run scenarios on a full cluster and check each step of the cluster view.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.views.core.drawing.picture import LABELS
from tests.views.browser.cast import client, deployment, pod, service
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow

STEPS = 24


@pytest.fixture(scope="module")
def told() -> Any:
    """A cluster in which a Deployment was created and scaled, and then a node failed."""
    cluster = Cluster(nodes=3)
    cluster.settle()
    begin = len(cluster.trace)
    cluster.apply([deployment("web"), service("web")])
    cluster.settle()
    cluster.kubectl("scale deployment web --replicas=5")
    cluster.settle()
    cluster.faults.stop_node("node-2")
    cluster.run(400)
    return cluster, begin


def steps(told: Any) -> Any:
    """Yield the cluster view at each step, starting from the user's first action."""
    cluster, begin = told
    view = views.cluster(cluster)
    view.jump(begin + 1)
    for _ in range(STEPS):
        view.step()
        yield view


def test_each_message_is_an_event_of_the_trace(told: Any) -> None:
    """A decision's watch event, its request and the write to etcd form one unbroken chain."""
    cluster, _ = told
    seen = 0
    for view in steps(told):
        hops = view.frame["hops"]
        assert not list(find_problems(cluster, view.picture(), view.cursor.event))
        for first, second in pairwise(hops):
            assert first["receiver"]["value"] == second["sender"]["value"]
            assert first["receiver"]["event"] < second["receiver"]["event"]
        seen += len(hops)
    assert seen > STEPS


RISES = ("Pending", "ContainerCreating", "not ready", "Running")


def list_pods(frame: Any) -> Any:
    return [*frame["tray"], *(pod for node in frame["nodes"] for pod in node["pods"])]


def test_no_step_takes_anything_back() -> None:
    """A pod's status never moves backward, even when nodes report at almost the same time.

    Pods also never overlap, even with a pending pod that is unrelated to the step.
    """
    cluster = Cluster(nodes=3)
    cluster.settle()
    begin = len(cluster.trace)
    cluster.apply([service("web"), pod("big", "30"), deployment("web", 2)])
    cluster.settle()
    cluster.kubectl("scale deployment web --replicas=3")
    cluster.settle()
    view = views.cluster(cluster).jump(begin + 1)
    reached: dict[str, int] = {}
    while not view.step().alert:
        for row in list_pods(view.frame):
            if row["name"].startswith("default/"):
                now = RISES.index("Running" if row["state"] == "ready" else row["status"])
                assert now >= reached.get(row["name"], 0), view.told
                reached[row["name"]] = now
        cards = [piece for piece in view.picture().pieces if piece.key.startswith("pod/")]
        assert len({(piece.x, piece.y) for piece in cards}) == len(cards), view.told
    assert sorted(reached.values()) == [0, 3, 3, 3]


def test_a_decision_is_told_with_what_it_writes(told: Any) -> None:
    """A step ends when its own requests have completed, even if other decisions came in between."""
    cluster, _ = told
    picked = 0
    for view in steps(told):
        event = cluster.trace[view.cursor.focus - 1]
        if event.verb != "schedule_one":
            continue
        picked += 1
        pod, node = event.detail["pod"], event.detail["node"]
        assert [hop["label"] for hop in view.frame["hops"]][-2:] == ["bind", "store"]
        places = [
            next(row["node"] for row in list_pods(frame) if row["name"] == pod)
            for frame in (view.frame["before"], view.frame)
        ]
        assert places == ["", node]
    assert picked >= 2


def test_before_landing_nothing_has_changed(told: Any) -> None:
    """While messages are in flight, the picture shows the previous state in the same places."""
    created = 0
    for view in steps(told):
        before, after = view.before_step(), view.picture()
        if before is None:
            continue
        assert not any(piece.way for piece in before.pieces)
        for piece in before.pieces:
            if piece.kind in ("component", "Node") and not piece.key.startswith("pod/"):
                assert (piece.x, piece.y) == (after.piece(piece.key).x, after.piece(piece.key).y)
        if view.frame["hops"][-2:][0]["label"] == "create pod":
            created += 1
            for name in view.frame["subjects"]:
                assert after.piece(f"pod/{name}") and not before.piece(f"pod/{name}")
    assert created


def test_labels_rest_in_the_lanes(told: Any) -> None:
    """Permanent labels do not overlap objects or each other in any of the three layouts."""
    for view in steps(told):
        for width in (360, 900, 1240):
            view.width = width
            picture = view.picture()
            labels = [p for p in picture.pieces if p.layer == LABELS and not p.passing]
            boxes = [(p.x - p.w / 2, p.y - p.h / 2, p.w, p.h) for p in labels]
            things = [
                (p.x, p.y, p.w, p.h)
                for p in picture.pieces
                if p.kind in ("component", "Node", "Pod")
            ]
            for at, box in enumerate(boxes):
                for other in [*boxes[at + 1 :], *things]:
                    assert not _over(box, other), (view.told, width)


def _over(one: Any, other: Any) -> bool:
    """Check whether two boxes overlap by more than an edge."""
    (x, y, w, h), (a, b, c, d) = one, other
    return x + 1 < a + c and a + 1 < x + w and y + 1 < b + d and b + 1 < y + h


def test_forward_and_back_are_the_same_pictures(told: Any) -> None:
    cluster, begin = told
    view = views.cluster(cluster)
    view.jump(begin + 1)
    view.step()
    seen = []
    for _ in range(12):
        seen.append(view.picture().svg())
        view.step()
    for picture in reversed(seen):
        view.back()
        assert view.picture().svg() == picture


def test_all_views_stand_at_the_same_step(told: Any) -> None:
    """After Step in one view, another view shows the same decision rather than the next one."""
    cluster = told[0].fork()
    cluster.kubectl("scale deployment web --replicas=7")
    one, other = views.cluster(cluster), views.cluster(cluster, by="decision")
    for _ in range(6):
        one.step()
        assert (other.cursor, other.told) == (one.cursor, one.told)
        assert one.is_present and other.is_present


def test_what_you_do_is_a_step(told: Any) -> None:
    """A change that the user requests is attributed to the user and shows the changed object."""
    cluster = told[0].fork()
    cluster.kubectl("scale deployment web --replicas=2")
    view = views.cluster(cluster)
    data = view.frame
    assert "you" in data["involved"] and view.told.endswith("to patch deployments/web/scale.")
    assert data["stored"]["text"] == "updates 1 Deployment"


def test_what_you_do_by_hand_is_seen_where_you_do_it(told: Any) -> None:
    """A powered-off node and a rejecting API server are marked, and a response is shown."""
    cluster = told[0].fork()
    cluster.apply(client())
    cluster.settle()

    def seen(act: Any) -> Any:
        fork = cluster.fork()
        act(fork)
        view = views.cluster(fork)
        picture = view.picture()
        sent = {(p.name, p.label) for p in picture.pieces if p.layer == LABELS}
        return sent, picture.svg()

    _, drawn = seen(lambda c: c.faults.stop_node("node-1"))
    assert ">off, API says Ready<" in drawn
    bad = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "x"}, "spec": {}}
    sent, _ = seen(lambda c: c.request("POST", "/api/v1/namespaces/default/pods", bad))
    assert ("you>apiserver-1", "create pod") in sent
    _, drawn = seen(lambda c: c.curl("default/client", "http://web/"))
    assert ">gets HTTP 200<" in drawn
