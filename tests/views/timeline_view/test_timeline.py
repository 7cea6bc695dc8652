"""The timeline shows an event's causes and effects, counts other events and collapses gaps."""

from __future__ import annotations

from itertools import pairwise

import pytest

from kubelab import Cluster, views
from tests.views.owners_view.test_owners import made


def test_the_chain_of_an_event_stays_whole() -> None:
    """Every cause of the current event is drawn, linked by arcs back to the user's action."""
    cluster = made()
    view = views.timeline(cluster)
    frame = view.frame
    chain = [event.id for event in cluster.why(frame["focus"])]
    related = [mark["event"] for mark in frame["marks"]]
    assert set(chain) <= set(related)
    assert {tuple(arc) for arc in frame["arcs"]} >= set(pairwise(chain))
    drawn = [piece.event for piece in view.picture().pieces if piece.kind == "event"]
    assert set(chain) <= set(drawn)


def test_what_followed_from_a_selected_event() -> None:
    """Selecting the user's first action shows its effects up to the current event."""
    cluster = made()
    view = views.timeline(cluster)
    act = cluster.why(view.cursor.focus)[0].id
    assert view.frame["followed"] == []
    followed = view.select("event", str(act)).frame["followed"]
    assert followed
    assert all(act in [event.id for event in cluster.why(number)] for number in followed)


@pytest.mark.slow
def test_quiet_stretches_are_folded() -> None:
    """The five-minute wait before eviction is collapsed into a gap labeled with its length."""
    cluster = made()
    cluster.faults.stop_node("node-2")
    cluster.run(400)
    view = views.timeline(cluster)
    picture = view.picture()
    assert any(piece.key.startswith("gap/") and ">5 min<" in piece.body for piece in picture.pieces)


def test_events_can_be_kept_to_one_object() -> None:
    cluster = made()
    pod = cluster.list("Pod")[0]["metadata"]["name"]
    view = views.timeline(cluster, f"default/{pod}", by="message")
    assert view.stops.ids
    for number in view.stops.ids:
        assert pod in str(cluster.trace[number - 1].detail)


def test_an_event_can_be_selected() -> None:
    """The side panel describes the event with the sentence from `cluster.tell`."""
    cluster = made()
    view = views.timeline(cluster)
    view.select("event", str(view.cursor.focus))
    selected = view.state()["head"]["selected"]
    assert selected["rows"][1][1] == cluster.tell(view.cursor.focus)


def test_what_is_not_of_the_chain_is_counted() -> None:
    """Each decision since the first cause is either drawn or counted, but never both."""
    cluster = made()
    view = views.timeline(cluster)
    frame = view.frame
    marks = [mark["event"] for mark in frame["marks"]]
    decisions = {at for at in view.stops.ids if at >= marks[0]} - set(marks)
    assert sum(frame["others"].values()) == len(decisions) > 0
    assert f"{len(decisions)} other decisions" in view.picture().svg()


@pytest.mark.parametrize("width", [340, 860, 1300])
def test_texts_and_marks_keep_apart(width: int) -> None:
    """At every width, the first cause and the selected event are drawn, and no text overlaps."""
    cluster = made()
    view = views.timeline(cluster)
    view.width = width
    act = cluster.why(view.cursor.focus)[0].id
    for chosen in (view.frame["focus"], act):
        view.select("event", str(chosen))
        picture = view.picture()
        drawn = [piece.event for piece in picture.pieces if piece.kind == "event"]
        assert act in drawn and chosen in drawn
        texts = [piece for piece in picture.pieces if piece.w and not piece.key.startswith("lane/")]
        for at, one in enumerate(texts):
            assert one.x >= -0.1 and one.x + one.w <= width + 0.1, one.key
            for other in texts[at + 1 :]:
                apart = one.x + one.w <= other.x + 0.1 or other.x + other.w <= one.x + 0.1
                assert apart or one.y + one.h <= other.y or other.y + other.h <= one.y


def test_lines_join_only_rows_that_exchanged_a_message() -> None:
    cluster = made()
    view = views.timeline(cluster)
    frame = view.select("event", str(cluster.why(view.cursor.focus)[0].id)).frame
    rows = {mark["event"]: mark["actor"] for mark in frame["marks"]}
    lines = {
        (rows[cause], rows[effect])
        for cause, effect in frame["arcs"]
        if [cause, effect] not in frame["indirect"]
    }
    assert {("controllers", "api"), ("api", "scheduler"), ("api", "kubelet")} <= lines
    assert all("api" in line or line[0] == line[1] for line in lines), lines
    # The controllers started after the write, so they found the Deployment in their first list.
    assert [(rows[a], rows[b]) for a, b in frame["indirect"]] == [("etcd", "controllers")]
    assert "A dashed line is an effect without a message" in view.picture().svg()
    for cause, effect in frame["arcs"]:
        assert cause in [event.id for event in cluster.why(effect)][:-1]


@pytest.mark.slow
def test_a_hollow_node_reports_a_pod_as_a_kubelet_does():
    c = Cluster(nodes=50)
    c.settle()
    c.kubectl("run web --image=nginx")
    c.run(10)
    report = [event for event in c.trace if event.verb == "show"][-1]
    assert "reports Running" in str(views.timeline(c, "web").jump(report.id).frame)


def test_a_request_keeps_its_label() -> None:
    cluster = made()
    cluster.kubectl("create deployment shop --image=nginx")
    cluster.settle()
    view = views.timeline(cluster, "shop")
    marks = {mark["event"]: mark for mark in view.frame["marks"]}
    requests = [
        marks[effect]["verb"]
        for cause, effect in view.frame["arcs"]
        if marks[effect]["actor"] == "api" and marks[cause]["actor"] in ("controllers", "scheduler")
    ]
    assert "create Pod" in requests and "is notified" not in requests
