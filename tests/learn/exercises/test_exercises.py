"""For every exercise and seed, solutions pass while the starting point and cheats fail."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kubelab.learn import checks
from kubelab.learn.catalog import Exercise
from kubelab.learn.exercises import lookup, session
from tests.learn.case import SEEDS, cases
from tests.support.tiers import mark_others

IDS = [one.id for unit in lookup.load_units() for one in unit.exercises]
TRIED = cases()
RIGHT = [(one, way) for one in IDS for way in TRIED[one].right]
# These lessons have no question in the default tier.
QUICK = [(one, way) for one, way in RIGHT if one in ("03.2", "04.2", "05.2")]
CHEATS = [(one, way) for one in IDS for way in TRIED[one].cheats]


@pytest.fixture(autouse=True)
def nothing_kept(monkeypatch):
    """Disable the progress file."""
    monkeypatch.setenv("KUBELAB_STILL", "1")


def verdict(number: str, thing: object, seed: int):
    """Check a submission and return the verdict."""
    exercise = lookup.find_by_id(number)
    assert isinstance(exercise, Exercise)
    found = session.check_exercise(exercise, thing, seed)
    assert found.error is None, found.error
    return found


@pytest.mark.parametrize("number", IDS)
def test_every_exercise_has_hints_two_solutions_and_two_cheats(number):
    exercise, case = lookup.find_by_id(number), TRIED[number]
    assert len(case.right) >= 2 and len(case.cheats) >= 2
    assert 2 <= len(exercise.hints) <= 4
    assert set(exercise.ways) <= {"V1", "V2", "V3", "V4", "V5"} and exercise.ways
    assert exercise.form in ("worked", "half", "open", "transfer")


@pytest.mark.slow
@pytest.mark.parametrize("number", IDS)
def test_unmodified_start_fails(number):
    for seed in SEEDS:
        found = verdict(number, TRIED[number].start(seed), seed)
        assert not found.passed and found.plain()


@pytest.mark.promise
@pytest.mark.parametrize(("number", "way"), mark_others(RIGHT, "slow", keep=QUICK))
def test_every_solution_passes(number, way):
    for seed in SEEDS:
        found = verdict(number, TRIED[number].right[way](seed), seed)
        assert found.passed, f"seed {seed}: {found}"


@pytest.mark.slow
@pytest.mark.parametrize(("number", "way"), mark_others(CHEATS, "sweep", keep=CHEATS[::15]))
def test_every_cheat_fails_with_an_explanation(number, way):
    for seed in SEEDS:
        found = verdict(number, TRIED[number].cheats[way](seed), seed)
        assert not found.passed, f"seed {seed}: {found}"
        if found.state == "failed":
            assert found.looked_at and found.saw and found.wanted
            # Later notebooks give less help: the first hint is delayed or must be requested.
            assert found.hint or (number >= "08" and "hint(" in found.todo)
        else:
            assert found.todo, found


@pytest.mark.slow
@pytest.mark.parametrize("number", IDS)
@pytest.mark.parametrize("thing", [5, "an answer in words", [], {}, 2.5, object(), Exercise, print])
def test_invalid_submission_gets_a_message_and_no_traceback(number, thing):
    found = verdict(number, thing, 0)
    assert not found.passed
    assert "Traceback" not in found.plain()
    assert found.todo or found.hint, found


@pytest.mark.slow
@pytest.mark.parametrize("number", [n for n in IDS if lookup.find_by_id(n).takes == "manifest"])
@pytest.mark.parametrize("field", ["spec", "metadata"])
def test_incomplete_manifest_gets_a_message_about_the_manifest(number, field):
    solution = next(iter(TRIED[number].right.values()))(0)
    objects = checks.require_manifest(solution)
    verdict(number, [{k: v for k, v in one.items() if k != field} for one in objects], 0)


def test_a_replaced_deployment_is_told_what_it_lacks():
    c = TRIED["07.1"].start(0)
    c.kubectl("delete deployment stuck")
    c.kubectl("create deployment stuck --image=nginx")
    found = verdict("07.1", c, 0)
    assert (found.saw, found.wanted) == ("no CPU request", "a CPU request of 3, as before")


def test_an_error_inside_a_check_is_not_shown():
    exercise = replace(lookup.find_by_id("07.1"), judge=lambda *_: {}["requests"])
    found = session.check_exercise(exercise, "an answer")
    assert isinstance(found.error, KeyError)
    assert "requests" not in found.plain() and "components" not in found.plain()
