"""A World handles events one at a time, in order, and records the cause of each."""

from __future__ import annotations

from itertools import pairwise

from kubelab.sim.kernel import SECOND, format_micro_timestamp, format_timestamp, parse_timestamp
from kubelab.sim.running import time_skip
from tests.sim.worlds import pair


def test_events_are_ordered_and_record_their_cause() -> None:
    history = pair()
    history.inject("a", "hit", 3)
    history.run(1)
    events = [event for event in history.world.trace if event.verb == "hit"]
    assert [(e.actor, e.target, e.detail["number"]) for e in events] == [
        ("you", "a", 3),
        ("a", "b", 2),
        ("b", "a", 1),
        ("a", "b", 0),
    ]
    assert [e.cause for e in events] == [None, *(e.id for e in events[:-1])]
    assert [b.ns - a.ns for a, b in pairwise(events)] == [1_000_000] * 3


def test_timers_fire_in_order_and_can_be_canceled() -> None:
    history = pair()
    a = history.world.components["a"]
    a.after(2, "hit", 0)
    gone = a.after(1, "hit", 0)
    a.after(1, "hit", 0)
    a.cancel(gone)
    history.run(5)
    times = [e.ns - history.world.epoch for e in history.world.trace if e.verb == "hit"]
    assert times == [1 * SECOND, 2 * SECOND]


def test_canceled_timer_is_never_due() -> None:
    """A canceled timer does not end a time skip either.

    This must hold even if no caller has peeked at the next event, as in a replay.
    """
    history = pair()
    history.run(1)
    a = history.world.components["a"]
    now, gone = history.world.now, a.after(2, "hit", 0)
    a.after(5, "hit", 0)
    a.cancel(gone)
    assert time_skip.find_skip_horizon(history.world.fork(), now + 60 * SECOND) == now + 5 * SECOND
    assert not history.world.is_due(now + 4 * SECOND)
    assert history.world.is_due(now + 5 * SECOND)


def test_a_message_to_a_stopped_component_is_refused() -> None:
    history = pair()
    history.world.stop_component("b")
    history.inject("a", "hit", 1)
    history.run(1)
    assert history.world.components["a"].lost == [("b", "hit", (0,), "refused")]
    refused = [event for event in history.world.trace if event.target == "b"][-1]
    assert refused.detail == {"refused": True}


def test_message_across_a_partition_times_out() -> None:
    history = pair()
    history.world.links.partition(["a"], ["b"])
    history.inject("a", "hit", 1)
    history.run(9.9)
    assert history.world.components["a"].lost == []
    history.run(1)
    assert history.world.components["a"].lost == [("b", "hit", (0,), "timeout")]


def test_restart_discards_old_timers() -> None:
    history = pair()
    a = history.world.components["a"]
    a.after(1, "hit", 0)
    history.world.stop_component("a")
    history.world.begin("a")
    history.run(3)
    assert a.starts == 2
    assert a.seen == []


def test_message_is_refused_until_the_component_has_started() -> None:
    history = pair()
    world = history.world
    world.push(world.now, "a", "b", "hit", (0,), None)
    world.stop_component("b")
    world.begin("b")
    history.run(1)
    told = [(e.verb, dict(e.detail)) for e in world.trace if e.target == "b"][-2:]
    assert told == [("hit", {"refused": True}), ("start", {})]
    assert world.components["a"].lost == [("b", "hit", (0,), "refused")]


def test_stale_timer_does_not_extend_a_run() -> None:
    history = pair()
    world = history.world
    world.components["a"].after(1, "hit", 0)
    world.stop_component("a")
    world.begin("a")
    world.components["b"].after(5, "hit", 0)
    history.run(3)
    assert "hit" not in [event.verb for event in world.trace]
    assert world.now - world.epoch == 3 * SECOND


def test_settle_waits_for_work_and_not_for_periodic_timers() -> None:
    history = pair()
    history.world.components["a"].after(0, "tick", 0.3, background=True)
    history.inject("a", "hit", 5)
    assert history.settle(100)
    assert history.world.now - history.world.epoch < 1 * SECOND
    assert not history.world.work


def test_settle_ignores_timers_more_than_a_minute_away() -> None:
    history = pair()
    history.world.components["a"].after(3600, "hit", 0)
    history.world.components["a"].after(30, "hit", 0)
    assert history.settle(300)
    assert history.world.now - history.world.epoch == 30 * SECOND


def test_settle_returns_false_on_timeout() -> None:
    history = pair()
    history.inject("a", "hit", 10**9)
    assert not history.settle(2)
    assert history.world.now - history.world.epoch == 2 * SECOND


def test_latency_change_does_not_reorder_messages() -> None:
    history = pair()
    links = history.world.links
    links.set_latency("a", "b", 5 * SECOND)
    history.inject("a", "hit", 1)
    history.run(0.1)
    links.set_latency("a", "b", SECOND // 1000)
    history.world.components["a"].neighbour = "b"
    history.inject("a", "hit", 1)
    history.run(10)
    times = [e.ns for e in history.world.trace if e.target == "b" and e.verb == "hit"]
    assert times == sorted(times)
    assert times[0] - history.world.epoch == 5 * SECOND


def test_timestamps_round_trip() -> None:
    ns = parse_timestamp("2026-01-01T00:00:01.500000Z")
    assert format_timestamp(ns) == "2026-01-01T00:00:01Z"
    assert format_micro_timestamp(ns) == "2026-01-01T00:00:01.500000Z"
    assert parse_timestamp("2026-01-01T01:00:01.5+01:00") == ns
