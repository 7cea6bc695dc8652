"""The decision history keeps each pod's last few decisions and uses bounded memory."""

from __future__ import annotations

import pickle
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.control_plane.scheduler import decision_history
from kubelab.control_plane.scheduler.decision import MAX_TRIMMED_NODES, Decision, PluginScores
from kubelab.control_plane.scheduler.decision_history import DecisionHistory
from tests.control_plane.scheduler.lab import ZONE, Scene, node, pod


def decision(pod: str, ns: int, nodes: int) -> Decision:
    """Build a decision for the given number of nodes, in which later nodes score higher."""
    names = tuple(f"n{index:03}" for index in range(nodes))
    points = tuple(range(nodes))
    return Decision(
        pod,
        ns,
        names[-1],
        "",
        nodes,
        ("NodeName",),
        tuple((name, None) for name in names),
        names,
        (PluginScores("ImageLocality", 1, points, points),),
        points,
    )


def test_each_pod_keeps_its_last_four_decisions() -> None:
    kept = DecisionHistory()
    for ns in range(7):
        kept.add(decision("p", ns, 2))
    assert [one.ns for one in kept.by_pod["p"]] == [3, 4, 5, 6]


def test_oldest_decisions_are_trimmed_when_the_history_is_too_large(monkeypatch: Any) -> None:
    monkeypatch.setattr(decision_history, "MAX_TOTAL_SIZE", 1000)
    kept = DecisionHistory()
    for number in range(4):
        kept.add(decision(f"p{number}", number, 100))
    first, last = kept.by_pod["p0"][0], kept.by_pod["p3"][0]
    assert (len(first.feasible), len(last.feasible)) == (MAX_TRIMMED_NODES, 100)
    assert first.rank_nodes()[0] == ("n099", 99)
    assert first.to_dict()["totals"]["n088"] == 88
    assert first.total == 100


def test_decisions_of_the_oldest_pods_are_evicted(monkeypatch: Any) -> None:
    monkeypatch.setattr(decision_history, "MAX_RECORDS", 10)
    kept = DecisionHistory()
    for number in range(50):
        kept.add(decision(f"p{number}", number, 1))
    assert list(kept.by_pod) == [f"p{number}" for number in range(40, 50)]
    assert len(kept.full) == 10


@pytest.mark.parametrize("nodes", [1, 12, 13])
def test_trimming_leaves_small_decisions_intact(nodes: int) -> None:
    whole = decision("p", 0, nodes)
    assert (whole.trim() == whole) == (nodes <= MAX_TRIMMED_NODES)
    assert "n000" in whole._replace(node="n000").trim().feasible


@given(st.lists(st.integers(0, 3), min_size=1, max_size=40), st.integers(0, 39))
def test_trimming_keeps_the_chosen_and_highest_scoring_nodes(
    totals: list[int], chosen: int
) -> None:
    whole = decision("p", 0, len(totals))
    whole = whole._replace(node=whole.feasible[chosen % len(totals)], totals=tuple(totals))
    places = range(len(totals))
    order = sorted(places, key=lambda at: (whole.feasible[at] != whole.node, -totals[at], at))
    kept = whole.trim()
    assert kept.feasible == tuple(whole.feasible[at] for at in sorted(order[:MAX_TRIMMED_NODES]))
    assert kept.verdicts == tuple((name, None) for name in kept.feasible)


def test_saved_world_restores_decisions_with_shared_scores() -> None:
    scene = Scene(*[node(f"n{place}", labels={ZONE: "abc"[place % 3]}) for place in range(40)])
    scene.put(pod("old", on="n7", requests={"cpu": "1"}), pod("new"), seconds=5)
    (made,) = scene.scheduler.decisions["default/new"]
    read = pickle.loads(pickle.dumps(made))
    assert read == made and read.to_dict() == made.to_dict()
    assert len(made.to_dict()["scores"]) == len(set(made.feasible)) == 40
    assert made.totals[made.feasible.index("n7")] < max(made.totals)
