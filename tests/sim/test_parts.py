"""Components that are shared between forks are copied individually, on demand."""

from __future__ import annotations

import threading
from typing import Any

import pytest
from hypothesis import given, settings

from kubelab.sim.kernel import World
from kubelab.sim.running.history import SNAPSHOT_EVENTS, History
from tests.sim.test_history import Moves, changeable, play
from tests.sim.worlds import Counter, pair, state

pytestmark = pytest.mark.slow


def ring(size: int) -> History:
    """Create a ring of counters, each of which refers to the next."""
    world = World()
    for number in range(size):
        world.add(Counter(f"c{number}", f"c{(number + 1) % size}"))
    history = History(world)
    history.run(0)
    return history


def test_fork_copies_a_component_only_on_access() -> None:
    history = ring(50)
    parts = history.world.components
    one, before = parts["c7"], parts.copied
    twin = history.fork()
    assert parts.copied == before
    assert parts["c7"] is one and parts["c7"] is one
    size = parts.copied - before
    assert 0 < size < 12
    assert twin.world.components["c7"] is not one
    twin.inject("c0", "hit", 4)
    twin.run(1)
    assert 0 < twin.world.components.copied < 6 * 12
    assert parts.copied == before + size


def test_read_only_iteration_copies_nothing() -> None:
    def counts(one: History) -> list[int]:
        return [
            len(part.seen) for _, part in one.world.components.peek_items() if part.name != "clock"
        ]

    history = ring(3)
    twin = history.fork()
    history.inject("c0", "hit", 0)
    history.run(1)
    assert (counts(history), counts(twin)) == ([1, 0, 0], [0, 0, 0])
    assert twin.world.components.copied == 0


@pytest.mark.sweep
@settings(max_examples=60, deadline=None)
@given(before=Moves, first=Moves, second=Moves, third=Moves)
def test_nested_forks_are_independent(
    before: list[Any], first: list[Any], second: list[Any], third: list[Any]
) -> None:
    history = pair()
    play(history, before)
    child = history.fork()
    play(child, first)
    grandchild = child.fork()
    play(history, second)
    play(grandchild, third)
    play(child, second)
    for world, moves in (
        (history, [*before, *second]),
        (child, [*before, *first, *second]),
        (grandchild, [*before, *first, *third]),
    ):
        alone = pair()
        play(alone, moves)
        assert state(world.world) == state(alone.world)
    ids: set[int] = set()
    for one in (history, child, grandchild):
        found = {id(part) for part in changeable(one.world)}
        assert not found & ids
        ids |= found


@pytest.mark.native
def test_forks_can_run_in_separate_threads() -> None:
    history = ring(40)
    for number in range(40):
        history.inject(f"c{number}", "hit", 300)
    history.run(0.01)
    twins = [history.fork() for _ in range(4)]
    threads = [threading.Thread(target=one.run, args=(9,)) for one in (history, *twins)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for twin in twins:
        assert state(twin.world) == state(history.world)


def test_snapshot_interval_grows_with_the_copy_cost() -> None:
    history = ring(400)
    for _ in range(30):
        for number in range(400):
            history.inject(f"c{number}", "hit", 1)
        history.run(1)
    events = len(history.world.trace)
    assert events > 20 * SNAPSHOT_EVENTS
    assert 3 < len(history.snapshots) < events / SNAPSHOT_EVENTS
    assert history.world.components.copied <= events + 400 * 12
