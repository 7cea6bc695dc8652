"""Verdicts explain wrong answers, seeds shuffle options, and manifests are shown as written."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kubelab.learn import check, predict, set_seed, show_manifest
from kubelab.learn.exercises import session
from kubelab.learn.exercises.lookup import find_by_id
from kubelab.learn.exercises.progress import get_progress_store
from kubelab.learn.teacher import teaching
from kubelab.learn.workspace import student

pytestmark = pytest.mark.slow

QUESTION = find_by_id("07.a")


@pytest.fixture(autouse=True)
def own_progress(monkeypatch, tmp_path):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    monkeypatch.setenv(student.SEED_VARIABLE, "0")


@pytest.fixture(scope="module")
def cluster():
    return QUESTION.stage(0)


def test_verdict_reason_and_evidence_are_on_separate_lines(cluster):
    predict("07.a", "a")
    lines = check("07.a", cluster).said.splitlines()
    assert lines[0].startswith("That is not correct. You predicted: 2) ")
    assert lines[1].startswith("Correct answer: 3) ")
    assert lines[2] == f"Why not 2: {QUESTION.options[0].feedback}"
    assert lines[3:] == [f"Reason: {QUESTION.reason}", f"Evidence: {QUESTION.tells(cluster)}"]


def test_prepared_explanations_are_omitted_if_a_wrong_option_comes_true(cluster):
    predict("07.a", "a")
    verdict = session.check_prediction(replace(QUESTION, answer=lambda c: "idle"), cluster)
    assert "Why not" not in verdict.said and "Reason" not in verdict.said


def test_cause_is_asked_for_only_with_distractors(cluster):
    assert len(check("07.a", cluster).events) == 3
    assert not session.check_prediction(replace(QUESTION, distractors=None), cluster).events


def test_every_form_shows_the_same_letters_for_a_seed(cluster):
    letters = set()
    for seed in range(8):
        set_seed(seed)
        question = predict("07.a")
        options = dict(session.QuestionModel("07.a").get_state()["options"])
        assert all(text in question.plain() for text in options.values())
        assert all(text in question.html() for text in options.values())
        letter = options["pending"][0]
        letters.add(letter)
        predict("07.a", letter)
        assert get_progress_store().get_entry("07.a")["key"] == "pending"
        assert check("07.a", cluster).passed
    assert len(letters) > 2


@pytest.mark.sweep
def test_answer_sheet_has_the_numbers_that_a_student_sees():
    row = next(r for r in teaching.format_answers("07", 2).splitlines() if r.startswith("07.a"))
    assert row.split()[1:3] == ["3", QUESTION.shuffle_options(1).get_option_label("pending")]


@pytest.mark.parametrize("seed", ["7", -1, 1.5, True, None])
def test_invalid_seed_is_refused(seed):
    with pytest.raises(ValueError, match="non-negative integer"):
        set_seed(seed)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_manifest_is_shown_with_its_comments(tmp_path, encoding):
    path = tmp_path / "app.yaml"
    text = "kind: Pod  # ```\nmetadata: {name: a}\n---\nkind: Service\nmetadata: {name: b}\n"
    path.write_bytes(text.replace("\n", "\r\n").encode(encoding))
    assert show_manifest(path)._repr_mimebundle_()["text/markdown"] == (
        f"````yaml\n# {path}\n{text}````"
    )
    assert show_manifest(path, "Service").text == "kind: Service\nmetadata: {name: b}\n"
    assert "pod/a, service/b" in repr(show_manifest(path, "Pod/b"))
    assert "Cannot read" in repr(show_manifest(tmp_path / "missing.yaml"))
