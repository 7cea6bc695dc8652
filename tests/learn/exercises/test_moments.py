"""Answers are computed from the trace for every seed, and wrong options are explained."""

from __future__ import annotations

import pytest

from kubelab.cluster import Cluster
from kubelab.learn.exercises import causes, lookup, session
from kubelab.learn.tables.loading import load_table
from tests.learn.case import SEEDS
from tests.support.tiers import mark_others

CURRENT = [one for unit in lookup.load_units() for one in unit.moments]
MOMENTS = [one for unit in lookup.load_units() for one in (*unit.moments, *unit.former)]
FIRST_MOMENTS = [one for unit in lookup.load_units() for one in (*unit.moments, *unit.former)[:1]]


@pytest.fixture(autouse=True)
def nothing_kept(monkeypatch):
    """Disable the progress file."""
    monkeypatch.setenv("KUBELAB_STILL", "1")


@pytest.fixture(scope="module")
def untouched() -> Cluster:
    """A cluster in which nothing has happened yet."""
    c = Cluster(2)
    c.settle()
    return c


@pytest.mark.promise
@pytest.mark.parametrize(
    "moment", mark_others(MOMENTS, "slow", keep=FIRST_MOMENTS), ids=lambda one: one.id
)
def test_the_answer_is_read_from_the_trace(moment, untouched):
    assert moment.answer(untouched) is None
    for seed in SEEDS:
        c = moment.stage(seed)
        key = moment.answer(c)
        assert key in [option.key for option in moment.options], (seed, key)
        # The teacher's answer key lists the first option without feedback.
        if moment in CURRENT:
            assert key == next(option.key for option in moment.options if not option.feedback)
        option = moment.get_option(key)
        assert not option.misconception + option.feedback, f"{key} came true, and is called wrong"
        told = moment.tells(c)
        assert told and "None" not in told, told
        shown = [number for number, _ in causes.list_candidates(moment, c)]
        true = moment.cause(c) if moment.cause else None
        assert moment.cause is None or true
        if moment.distractors is None:
            assert not shown
            continue
        assert true[0] in shown and 2 <= len(shown) <= 4
        assert not set(true[1:]) & set(shown)


@pytest.mark.slow
@pytest.mark.parametrize("moment", MOMENTS, ids=lambda one: one.id)
def test_wrong_options_name_their_misconceptions(moment):
    keys = [option.key for option in moment.options]
    assert len(set(keys)) == len(keys) and 2 <= len(keys) <= 6
    named = [option.misconception for option in moment.options if option.misconception]
    assert set(named) <= set(load_table("misconceptions"))
    assert named or any(option.feedback for option in moment.options)


@pytest.mark.sweep
def test_checking_a_guess_does_not_change_the_cluster():
    for moment in MOMENTS[:6]:
        c = moment.stage(0)
        before = len(c.trace)
        session.check_prediction(moment, c)
        assert len(c.trace) == before
