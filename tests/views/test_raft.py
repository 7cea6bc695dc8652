"""The Raft view shows elections and commits, for a standalone etcd and for a full cluster."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster, views
from kubelab.control_plane.etcd import EtcdCluster


def led(members: int = 3) -> EtcdCluster:
    """Return an idle etcd cluster that has a leader."""
    cluster = EtcdCluster(members)
    assert cluster.run_until(lambda c: c.leader)
    cluster.run(0.05)
    return cluster


def test_an_election_is_told_message_by_message() -> None:
    """Stepping from the first election timeout shows followers, a candidate and then a leader."""
    cluster = led()
    view = views.raft(cluster).first()
    roles = []
    for _ in range(30):
        roles += [m["role"] for m in view.frame["members"]]
        view.step()
    assert {"follower", "candidate", "leader"} <= set(roles)
    assert view.frame["leader"] == cluster.leader


def test_back_shows_what_members_held_then() -> None:
    """Step and Back return to the same drawing without advancing the cluster."""
    cluster = led()
    view = views.raft(cluster).first()
    view.step(9)
    drawn, size, now = view.picture().svg(), len(cluster.trace), cluster.now
    view.step(5).back(5)
    assert view.picture().svg() == drawn
    assert (len(cluster.trace), cluster.now) == (size, now)


def test_a_write_is_drawn_from_its_call_on() -> None:
    """The client is drawn once beside the ring, even before any message is in flight."""
    cluster = led()
    size = len(cluster.trace)
    cluster.put(b"colour", b"blue")
    view = views.raft(cluster)
    calls = [event for event in view.stops.ids if event > size]
    assert cluster.trace[calls[0] - 1].verb == "call"
    for event in calls:
        names = [piece.label for piece in view.jump(event).picture().pieces]
        assert names.count("You") == ("you/etcd" in cluster.trace[event - 1])


def test_a_stopped_leader_refuses_what_it_is_sent() -> None:
    """Messages to the stopped leader are marked as lost until a new leader is elected."""
    cluster = led()
    old = cluster.leader
    cluster.faults.stop(old)
    size = len(cluster.trace)
    assert cluster.run_until(lambda c: c.leader not in (None, old))
    view = views.raft(cluster).jump(size)
    refused = 0
    while view.cursor.event < len(cluster.trace):
        view.step()
        message = view.frame["message"]
        assert view.picture().svg()
        if message and message["to"] == old:
            refused += 1
            assert message["lost"] and message["sub"] in ("refused", "dropped")
    assert refused >= 2


def test_two_of_three_stopped_is_an_alarm() -> None:
    """Without a majority, the quorum indicator fails and the view says that nothing can commit."""
    cluster = led()
    cluster.faults.stop("etcd-1", "etcd-2")
    view = views.raft(cluster)
    assert view.frame["able"] is False
    assert "nothing can be committed" in view.state()["head"]["alt"]
    scale = next(p for p in view.picture().pieces if p.kind == "quorum")
    assert scale.state == "failed"


def test_a_write_on_the_small_side_is_never_committed() -> None:
    """A minority leader's entry stays uncommitted and is overwritten when the partition heals."""
    cluster = led(5)
    old = cluster.leader
    assert old is not None
    with_it = [old, next(m.name for m in cluster.members if m.name != old)]
    rest = [m.name for m in cluster.members if m.name not in with_it]
    cluster.faults.partition(with_it, rest)
    cluster.call("put", member=old, key=b"lost", value=b"1")
    cluster.run(3)
    members = {m["name"]: m for m in views.raft(cluster).frame["members"]}
    assert [e["committed"] for e in members[old]["entries"] if e["said"] == "put lost"] == [False]
    assert cluster.leader in rest
    cluster.faults.heal()
    cluster.run(3)
    view = views.raft(cluster)
    said = [e["said"] for m in view.frame["members"] for e in m["entries"]]
    assert "put lost" not in said
    told = [cluster.tell(event) for event in cluster.trace if "overwritten" in event.detail]
    assert any("never committed" in text for text in told)


def test_a_whole_cluster_has_the_same_view() -> None:
    """The view shows the etcd members of a Kubernetes cluster, whether there are three or one."""
    view = views.raft(Cluster(nodes=1, etcd=3, dns=False))
    view.run(3)
    assert view.frame["leader"]
    assert len(view.frame["members"]) == 3
    alone = views.raft(Cluster(nodes=1, dns=False))
    alone.step(3)
    assert len(alone.frame["members"]) == 1


def test_the_etcd_view_takes_an_etcd_alone() -> None:
    """The keys do not have to hold Kubernetes objects."""
    cluster = led()
    cluster.put(b"a", b"1")
    cluster.put(b"a", b"2")
    view = views.etcd(cluster, prefix="")
    assert view.frame["current"]["key"] == "a"
    assert view.frame["count"] == 1


def stood(view: Any, verb: str) -> Any:
    """Move the view to the last step whose event has this verb."""
    trace = view.cluster.trace
    return view.scrub([at for at in view.stops.ids if trace[at - 1].verb == verb][-1])


def labels(view: Any) -> list[Any]:
    """Return the message labels in the picture."""
    return [piece for piece in view.picture().pieces if piece.kind == "message"]


def test_messages_travel_from_sender_to_receiver() -> None:
    """An entry appears in the follower's log only after the leader's message has arrived."""
    cluster = led()
    cluster.call("put", key=b"a", value=b"1")
    view = views.raft(cluster)
    while cluster.trace[view.step().cursor.focus - 1].verb != "append_entries":
        pass
    event = cluster.trace[view.cursor.focus - 1]
    (sent,) = labels(view)
    assert (sent.name, sent.event) == (f"{event.actor}>{event.target}", event.id)
    assert sent.label == "AppendEntries" and event.actor == cluster.leader
    before, log = view.before_step(), f"log/{event.target}"
    assert not any(piece.way for piece in before.pieces)
    assert "put a" not in before.piece(log).body and "put a" in view.picture().piece(log).body


def test_what_the_network_drops_ends_in_a_cross() -> None:
    """A partitioned leader accepts a write, but its messages to both followers are dropped."""
    cluster = led()
    leader = cluster.leader
    others = [m.name for m in cluster.members if m.name != leader]
    cluster.faults.partition([leader], others)
    cluster.call("put", member=leader, key=b"lost", value=b"1")
    cluster.run(0.05)
    view = stood(views.raft(cluster), "put")
    taken, dropped = labels(view)
    assert (taken.label, taken.passing) == ("put", True)
    assert (dropped.label, dropped.rest) == ("AppendEntries × 2", 0)
    assert view.frame["groups"] == sorted([[leader], others])


@pytest.mark.parametrize("width", [340, 800, 1300])
@pytest.mark.parametrize("members", [1, 3, 5, 7])
def test_members_and_logs_keep_apart(members: int, width: int) -> None:
    """At every width, the pieces stay inside the picture and do not overlap."""
    cluster = led(members)
    cluster.call("put", key=b"a-long-name-for-a-key", value=b"1")
    cluster.run(0.1)
    view = stood(views.raft(cluster), "answered")
    view.width = width
    boxes = [
        (piece.x, piece.y, piece.w, piece.h)
        for piece in view.picture().pieces
        if piece.w and not piece.way
    ]
    for at, (x, y, w, h) in enumerate(boxes):
        assert x >= -0.1 and x + w <= width + 0.1
        for ox, oy, ow, oh in boxes[at + 1 :]:
            assert x + w <= ox or ox + ow <= x or y + h <= oy or oy + oh <= y


def test_mine_opens_at_the_request_of_the_last_write() -> None:
    cluster = led()
    cluster.put("a", "1")
    cluster.range(b"a")
    event = cluster.trace[views.raft(cluster).mine().cursor.focus - 1]
    assert (event.verb, event.detail["method"]) == ("call", "put")
