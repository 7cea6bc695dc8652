"""Answers are computed from the trace for every seed, and wrong options are explained."""

from __future__ import annotations

import pytest

from kubelab.cluster import Cluster
from kubelab.learn import catalog, causes, guide, session
from kubelab.learn.tables.loading import load_table
from tests.learn.case import SEEDS
from tests.project.test_docs import ASKED, VOTE, sheets
from tests.support.tidy import ROOT

MOMENTS = [one for unit in catalog.load_units() for one in (*unit.moments, *unit.former)]

# The answer letters listed in the teacher's guide.
GUIDED = guide.parse_letters((ROOT / "docs/teaching" / guide.PAGE).read_text("utf-8"))
# Answers cached by question and seed, so that each scenario runs only once.
ANSWERS: dict[tuple[str, int], str] = {}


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


@pytest.mark.parametrize("moment", MOMENTS, ids=lambda one: one.id)
def test_the_answer_is_read_from_the_trace(moment, untouched):
    assert moment.answer(untouched) is None
    for seed in SEEDS:
        c = moment.stage(seed)
        key = moment.answer(c)
        assert key in [option.key for option in moment.options], (seed, key)
        ANSWERS[moment.id, seed] = key
        if seed in guide.SEEDS and moment.id in GUIDED:
            letters = GUIDED[moment.id].split(", ")
            assert moment.get_option_label(key) == letters[seed % len(letters)], (
                "the teacher's guide is old"
            )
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
def test_teaching_sheet_distractor_is_a_wrong_option():
    for sheet in sheets().values():
        for question, letter in ASKED.findall("".join(VOTE.findall(sheet))):
            moment = catalog.find_by_id(question)
            assert letter in [moment.get_option_label(option.key) for option in moment.options]
            key = ANSWERS.get((question, 0)) or moment.answer(moment.stage(0))
            assert moment.get_option_label(key) != letter, question


@pytest.mark.parametrize("moment", MOMENTS, ids=lambda one: one.id)
def test_wrong_options_name_their_misconceptions(moment):
    keys = [option.key for option in moment.options]
    assert len(set(keys)) == len(keys) and 2 <= len(keys) <= 6
    named = [option.misconception for option in moment.options if option.misconception]
    assert set(named) <= set(load_table("misconceptions"))
    assert named or any(option.feedback for option in moment.options)


def test_checking_a_guess_does_not_change_the_cluster():
    for moment in MOMENTS[:6]:
        c = moment.stage(0)
        before = len(c.trace)
        session.check_prediction(moment, c)
        assert len(c.trace) == before
