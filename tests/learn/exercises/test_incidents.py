"""For every incident and seed, real repairs pass and those that only hide the symptom fail."""

from __future__ import annotations

import pytest

from kubelab.learn import check, hint, incident, report
from kubelab.learn.exercises.lab import INCIDENTS
from kubelab.learn.packs.playing.runner import Runner
from tests.learn.case import SEEDS
from tests.learn.cases.incidents import ERRORS, TRIED
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

RIGHT = [(number, way) for number, tried in TRIED.items() for way in tried.right]
CHEATS = [(number, way) for number, tried in TRIED.items() for way in tried.cheats]


@pytest.fixture(autouse=True)
def own_file(monkeypatch, tmp_path):
    """Give each test its own progress file."""
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))


def test_ten_incidents_have_hints_repairs_and_cheats():
    assert sorted(INCIDENTS) == sorted(TRIED) == list(range(1, 11))
    for number, tried in TRIED.items():
        assert len(tried.right) >= 2 and len(tried.cheats) >= 2
        assert len(INCIDENTS[number].hints) == 3


@pytest.mark.parametrize("number", mark_others(INCIDENTS, "sweep", keep=1))
def test_incident_starts_broken_and_varies_by_seed(number):
    texts = set()
    for seed in (*SEEDS, 77):
        case = incident(number, seed)
        texts.add(str(case))
        found = check(f"incident {number}", case.cluster)
        assert found.state == "failed", f"seed {seed}: {found}"
        assert found.looked_at and found.saw and found.wanted and found.hint
        assert found.said != f"This check failed: {found.wanted}."
    assert len(texts) > 1


@pytest.mark.parametrize(("number", "way"), mark_others(RIGHT, "sweep", keep=3))
def test_a_repair_passes(number, way):
    """The score is 60 points for the repair, 20 for breaking nothing else and 20 for the cause."""
    for seed in SEEDS:
        case = incident(number, seed)
        TRIED[number].right[way](case, case.cluster)
        found = check(f"incident {number}", case.cluster)
        assert found.error is None, found.error
        assert found.passed and found.points == 80, f"seed {seed}: {found}"
        named = check(f"incident {number}", case.causes[0])
        assert named.passed and "100 of 100" in named.said
        assert "100" in repr(report())


@pytest.mark.parametrize(("number", "way"), mark_others(CHEATS, "sweep", keep=CHEATS[::5]))
def test_a_cheat_fails(number, way):
    for seed in SEEDS:
        case = incident(number, seed)
        try:
            TRIED[number].cheats[way](case, case.cluster)
        except ERRORS:
            continue
        found = check(f"incident {number}", case.cluster)
        assert not found.passed and found.error is None, f"seed {seed}: {found} {found.error!r}"
        assert found.saw or found.todo


@pytest.mark.promise
@pytest.mark.parametrize("number", INCIDENTS)
def test_the_solution_in_the_yaml_file_passes(number):
    case = incident(number, SEEDS[-1])
    Runner(case.cluster, case.item).run(case.item.solution)
    verdict = check(case.id, case.cluster)
    assert verdict.passed and verdict.points == 80, verdict


def test_a_forced_deletion_fails_even_if_the_node_is_repaired_afterward():
    case = incident(10, seed=0)
    case.cluster.kubectl("delete pod db-0 --grace-period=0 --force")
    case.cluster.faults.heal()
    assert check(case.id, case.cluster).saw == "it was force-deleted"


@pytest.mark.sweep
def test_rewinding_or_swapping_the_cluster_is_not_a_repair():
    case = incident(1)
    c = case.cluster
    c.rewind(case.causes[0] - 1)
    assert "rewound" in check("incident 1", c).said
    c.run(900)
    assert check("incident 1", c).state == "refused"


def test_collateral_damage_costs_twenty_points():
    case = incident(1)
    TRIED[1].right["patch"](case, case.cluster)
    case.cluster.kubectl(f"delete pods -l app={case.other}")
    found = check("incident 1", case.cluster)
    assert found.passed and found.points == 60 and "changed unrelated objects" in found.said


@pytest.mark.parametrize("thing", [5.5, "mended", [], object(), print, None, 10**9, -1, True])
def test_invalid_submission_gets_a_message_and_no_traceback(thing):
    incident(7)
    found = check("incident 7", thing)
    assert not found.passed and (found.todo or found.hint)


@pytest.mark.parametrize("number", [0, 11, "one", None, 1.5, True, [1]])
def test_unknown_incident_error_lists_the_valid_numbers(number):
    assert "1 to 10" in repr(incident(number))
    assert "1 to 10" in repr(check(f"incident {number}")) or number is True
    assert "seed must be an integer" in repr(incident(1, "x"))


def test_check_without_an_open_incident_explains_how_to_start(monkeypatch):
    monkeypatch.setattr("kubelab.learn.exercises.lab._STARTED", {})
    found = check("incident 3")
    assert found.state == "open" and "incident(3)" in found.todo


def test_three_hints_come_before_the_solution():
    told = [repr(hint("incident 4")) for _ in range(4)]
    assert len(set(told)) == 4 and "solution" in told[-1]
