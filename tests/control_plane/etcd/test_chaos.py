"""Under random faults, Raft's invariants hold, histories are linearizable, and etcd recovers."""

from __future__ import annotations

import pytest

from kubelab.control_plane.etcd.status import list_members
from tests.control_plane.etcd import chaos
from tests.control_plane.etcd.chaos import Chaos
from tests.control_plane.etcd.linearizable import FOREVER, Operation, is_linearizable

SEEDS = 1000
QUICK = 40


@pytest.mark.parametrize("first", range(0, QUICK, 10))
def test_invariants_hold_under_random_faults(first: int) -> None:
    for seed in range(first, first + 10):
        chaos.run(seed)


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("first", range(QUICK, SEEDS, 40))
def test_invariants_hold_for_a_thousand_seeds(first: int) -> None:
    for seed in range(first, min(first + 40, SEEDS)):
        chaos.run(seed)


def test_checker_detects_a_double_vote() -> None:
    harness = Chaos(0)
    harness.run(3)
    member = list_members(harness.cluster.history.world)[0]
    member.raft.vote = "etcd-9"
    with pytest.raises(AssertionError, match="two votes in term 2"):
        harness.run(1)


def test_checker_detects_a_stale_read() -> None:
    put = Operation("put", b"k", b"1", 0, 1)
    over = Operation("put", b"k", b"2", 2, 3)
    assert is_linearizable([put, over, Operation("get", b"k", b"2", 4, 5)])
    assert not is_linearizable([put, over, Operation("get", b"k", b"1", 4, 5)])


def test_unacknowledged_write_may_or_may_not_apply_but_consistently() -> None:
    lost = Operation("put", b"k", b"1", 0, FOREVER)
    seen = Operation("get", b"k", b"1", 2, 3)
    unseen = Operation("get", b"k", None, 4, 5)
    assert is_linearizable([lost, seen])
    assert is_linearizable([lost, unseen])
    assert not is_linearizable([lost, seen, unseen])


def test_scenario_is_deterministic_across_rewinds() -> None:
    first, second = chaos.run(7), chaos.run(7)
    trace = list(first.cluster.trace)
    assert trace == list(second.cluster.trace)
    half = len(trace) // 2
    first.cluster.rewind(half)
    assert list(first.cluster.trace) == trace[:half]
