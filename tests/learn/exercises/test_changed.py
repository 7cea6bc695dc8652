"""Verdicts stay correct when the learner changes numbers, nodes, seeds or manifests."""

from __future__ import annotations

from collections import Counter

import pytest

from kubelab.learn.exercises import causes, lookup, session
from tests.learn.changed import ELSE, runs
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

RUNS = runs()


@pytest.fixture(autouse=True)
def nothing_kept(monkeypatch):
    """Disable the progress file."""
    monkeypatch.setenv("KUBELAB_STILL", "1")


@pytest.mark.parametrize(
    "run", mark_others(RUNS, "sweep", keep=RUNS[::60]), ids=lambda run: run.words
)
def test_verdicts_stay_correct_on_modified_clusters(run):
    c = run.make()
    for number, key in run.keys.items():
        moment = lookup.find_by_id(number)
        causes.SEEN.clear()
        verdict = session.check_prediction(moment, c)
        assert verdict.error is None, (number, verdict.error)
        seen = causes.SEEN.get(number)
        if key is None:
            assert seen is None and verdict.state == "open", (number, verdict.said)
            continue
        # A result that matches none of the options counts as ELSE.
        options = [option.key for option in moment.options]
        assert seen is not None, f"{number} is said not to have happened"
        assert (seen.key if seen.key in options else ELSE) == key, (number, verdict.said)
        assert ("No option fully describes" in verdict.said) == (key == ELSE)
        assert "None" not in verdict.said and len(seen.tells) > 20, verdict.said
        asks_for_cause = key != ELSE and moment.distractors is not None
        assert bool(verdict.events) == asks_for_cause, f"{number} asks for the cause wrongly"


def test_every_question_has_three_modified_clusters():
    tried = Counter(number for run in RUNS for number in run.keys)
    few = [
        m.id
        for unit in lookup.load_units()
        for m in (*unit.moments, *unit.former)
        if tried[m.id] < 3
    ]
    assert not few
