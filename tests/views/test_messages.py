"""The messages in a picture match the trace, and nothing changes without a message.

These tests run scenarios on a full cluster and check each step of the cluster view.
"""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.views.core.picture import LABELS
from tests.views.browser.cast import client, deployment, pod, service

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
    """A write goes from its requester to the object, and a watch event goes to its watcher."""
    cluster, _ = told
    seen = 0
    for view in steps(told):
        data = view.frame
        for number, kind, name, who, _ in data["sent"]:
            event = cluster.trace[number - 1]
            assert event.target.startswith("etcd")
            assert event.detail["key"].endswith(name) and event.detail["change"]
            request = cluster.trace[event.cause - 1]
            part = "controller-manager" if who.startswith("controller/") else who
            assert (request.detail["kind"], request.actor) == (kind, part)
        for kind, name, _, who, number in data["heard"]:
            chain = cluster.why(number)
            part = "controller-manager" if who.startswith("controller/") else who
            assert any(
                event.verb == "watched"
                and event.target == part
                and event.detail["kind"] == kind
                and name.endswith(event.detail["name"])
                for event in chain
            )
        seen += len(data["sent"]) + len(data["heard"])
    assert seen > STEPS


def test_an_object_changes_only_by_a_message(told: Any) -> None:
    """Every object that differs from the previous step was written during this step."""
    for view in steps(told):
        data = view.frame
        written = {(kind, name) for _, kind, name, *_ in data["sent"]}
        for row in data["records"]:
            if row["was"] != dict(row["fields"]):
                assert (row["kind"], row["name"]) in written, view.told


RISES = ("Pending", "ContainerCreating", "Running, not ready", "Running")


def test_no_step_takes_anything_back() -> None:
    """A pod's status never moves backward, even when nodes report at almost the same time.

    Cards also never overlap, even with a pending pod that is unrelated to the step.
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
        for row in view.frame["records"]:
            if row["kind"] == "Pod":
                now = RISES.index(dict(row["fields"])["status"])
                assert now >= reached.get(row["name"], 0), view.told
                reached[row["name"]] = now
        cards = [piece for piece in view.picture().pieces if piece.key.startswith("rec/")]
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
        assert ["Pod", pod, "scheduler", node] in [row[1:] for row in view.frame["sent"]]
        row = next(row for row in view.frame["records"] if row["name"] == pod)
        assert (row["was"]["node"], dict(row["fields"])["node"]) == ("none", node)
        # Before this step, the pod is not on any node.
        assert pod not in [
            one["name"] for each in view.frame["was"]["nodes"] for one in each["pods"]
        ]
    assert picked >= 2


def test_before_landing_nothing_has_changed(told: Any) -> None:
    """While messages are in flight, the picture shows the previous state."""
    for view in steps(told):
        before, after = view.before_step(), view.picture()
        assert not any(piece.way for piece in before.pieces)
        data = view.frame
        for row in data["records"]:
            piece = before.piece(f"rec/{row['kind']}/{row['name']}")
            assert (piece is None) == (row["was"] is None)
            for value in (row["was"] or {}).values():
                assert value in piece.body
        # Actors do not move when the messages arrive.
        for piece in before.pieces:
            if piece.key.startswith("actor/") and after.piece(piece.key) is not None:
                assert piece.x == after.piece(piece.key).x, view.told
        for row in data["records"]:
            piece = before.piece(f"rec/{row['kind']}/{row['name']}")
            # Objects that remain keep their positions.
            same = after.piece(f"rec/{row['kind']}/{row['name']}")
            assert piece is None or (piece.x, piece.y, piece.w) == (same.x, same.y, same.w)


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
                if p.key.startswith(("rec/", "actor/", "po/"))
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
    one, other = views.cluster(cluster), views.cluster(cluster)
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
    assert data["acts"] == "you" and view.told.endswith("to patch deployments/web/scale.")
    assert ["Deployment", "default/web", "you"] in [row[1:4] for row in data["sent"]]


def test_what_you_do_by_hand_is_seen_where_you_do_it(told: Any) -> None:
    """Arrows go to a powered-off node or a rejecting API server, and a response shows both pods."""
    cluster = told[0].fork()
    cluster.apply(client())
    cluster.settle()

    def seen(act: Any) -> Any:
        fork = cluster.fork()
        act(fork)
        view = views.cluster(fork)
        picture = view.picture()
        assert sum(piece.label == "You" for piece in picture.pieces) == 1
        sent = {(p.name, p.label) for p in picture.pieces if p.layer == LABELS}
        return sent, picture.svg()

    sent, _ = seen(lambda c: c.faults.stop_node("node-1"))
    assert ("actor/you>actor/kubelet/node-1", "power off") in sent
    bad = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "x"}, "spec": {}}
    sent, _ = seen(lambda c: c.request("POST", "/api/v1/namespaces/default/pods", bad))
    assert ("actor/you>api", "create Pod") in sent
    _, drawn = seen(lambda c: c.curl("default/client", "http://web/"))
    assert "receives 200" in drawn and "replies 200" in drawn
