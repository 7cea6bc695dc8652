"""Tests for the learner's API: guesses, comparisons, clicks, hints, progress and invalid input."""

from __future__ import annotations

import json
from dataclasses import replace
from unittest.mock import ANY

import pytest

from kubelab.etcd import EtcdCluster
from kubelab.learn import card, catalog, check, hint, inventory, predict, recall, report
from kubelab.learn.checks import CheckFailedError
from kubelab.learn.exercises import causes, concepts, lookup, session, variants
from kubelab.learn.exercises.lookup import find_by_id
from kubelab.learn.exercises.progress import ProgressStore, get_progress_store
from kubelab.learn.predictions import page
from kubelab.learn.predictions.misconceptions import claim_of
from kubelab.learn.units.nb01_reconciliation import questions


@pytest.fixture(autouse=True)
def own_file(monkeypatch, tmp_path):
    """Give each test its own progress file."""
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    return tmp_path / "progress.json"


@pytest.fixture(scope="module")
def happened():
    """A cluster in which both pods were deleted a minute ago."""
    return questions.stage_deleted(0)


@pytest.mark.parametrize(
    ("answer", "key"),
    [("d", "new"), ("D)", "new"), ("new", "new"), ("both, with their old name", "both")],
)
def test_guess_accepts_a_letter_key_or_option_text(answer, key):
    predict("01.a", answer, sure=3)
    assert get_progress_store().get_entry("01.a") == {"key": key, "sure": 3}


@pytest.mark.parametrize("answer", ["x", 7, "I do not know", ["a"], {}])
def test_invalid_guess_is_not_stored(answer):
    text = repr(predict("01.a", answer))
    assert "not one of the options" in text and "1, 2, 3, 4" in text
    assert "key" not in get_progress_store().get_entry("01.a")


def test_wrong_guess_is_compared_with_the_trace(happened):
    predict("01.a", "a", sure=1)
    verdict = check("01.a", happened)
    assert (
        verdict.state == "failed" and "You predicted: 2) both, with their old names" in verdict.said
    )
    assert "a pod with a new name" in verdict.said and "No controller manages solo" in verdict.said
    assert get_progress_store().get_entry("01.a")["misconception"] == "M02"
    assert claim_of("M02") in repr(report())


def test_correct_guess_clears_the_misconception(happened):
    predict("01.a", "a")
    check("01.a", happened)
    predict("01.a", "d", sure=3)
    assert check("01.a", happened).passed
    assert claim_of("M02") not in repr(report()) and "confidence 3: 1 of 1 correct" in repr(
        report()
    )


def test_chosen_cause_is_graded(happened):
    assert check("01.a", 5).state in ("open", "failed")
    check("01.a", happened)
    cause = find_by_id("01.a").cause(happened)[0]
    assert check("01.a", cause).passed
    assert check("01.a", happened.trace[cause - 1]).passed
    heard = next(e.id for e in happened.trace if e.verb == "response" and e.target == "you")
    early = check("01.a", heard)
    assert (
        not early.passed
        and "later" in early.said
        and "did not lead to any other event" in early.said
    )
    asked = check("01.a", happened.trace[cause - 1].cause)
    assert not asked.passed and "It led to" in asked.said and "along this chain" in asked.said
    assert "no event 999999" in check("01.a", 999999).said


def test_candidate_causes_are_offered_as_text_or_buttons():
    happened = find_by_id("07.a").stage(0)
    predict("07.a", 1)
    verdict = check("07.a", happened)
    cause = find_by_id("07.a").cause(happened)[0]
    assert f"{cause}  {happened.tell(cause)}" in verdict.plain()
    buttons = causes.CauseButtons(verdict)
    buttons.on_command({"do": "click", "id": "07.a", "event": cause})
    assert "Yes, event" in buttons.get_state()["alert"]


def test_question_finds_the_relevant_cluster(happened, monkeypatch):
    held = [questions.build_cluster(0), EtcdCluster(1), happened]
    monkeypatch.setattr(page, "find_user_clusters", lambda: held)
    asking = session.QuestionModel("01.a")
    asking.on_command({"do": "compare", "id": "01.a"})
    assert "a pod with a new name" in asking.get_state()["verdict"]


def test_early_check_explains_what_to_do_first():
    verdict = check("01.a", questions.build_cluster(0))
    assert verdict.state == "open" and "delete both pods" in verdict.todo


@pytest.mark.parametrize("call", [predict, check, hint])
@pytest.mark.parametrize("number", ["01.z", "1", "", 5, None, "99.1"])
def test_unknown_id_suggests_the_closest_match(call, number):
    text = repr(call(number))
    assert "There is no question" in text and "did you mean" in text


def test_hints_are_given_in_order_then_the_solution():
    told = [repr(hint("01.2")) for _ in range(4)]
    assert len(set(told)) == 4 and "solution" in told[-1]
    assert "learn the most from a wrong one" in repr(hint("01.a"))


def test_third_failure_gives_the_next_hint():
    start = questions.build_cluster(0)
    hints = [session.check_exercise(find_by_id("01.1"), start).hint for _ in range(4)]
    assert hints[0] == hints[2] != hints[3]


@pytest.mark.parametrize(("number", "first"), [("05.1", 1), ("10.1", 2), ("17.1", 3)])
def test_later_units_delay_the_first_hint(number, first):
    found = [session.check_exercise(_fails(number), "anything") for _ in range(3)]
    assert [bool(one.hint) for one in found] == [n >= first for n in (1, 2, 3)]
    assert all(one.hint or "hint(" in one.todo for one in found)


def _fails(number):
    """Return a copy of an exercise that rejects every answer."""

    def judge(thing, seed):
        raise CheckFailedError("it", "this", "that")

    return replace(find_by_id(number), judge=judge)


def test_progress_survives_a_kernel_restart(own_file):
    predict("01.a", "b")
    assert json.loads(own_file.read_text())["entries"]["01.a"]["key"] == "neither"
    assert ProgressStore().get_entry("01.a")["key"] == "neither"


@pytest.mark.parametrize("text", ["", "{", "[]", '{"entries": 5}', "\x00"])
def test_corrupt_progress_file_is_backed_up(own_file, text):
    own_file.write_text(text)
    mine = ProgressStore()
    assert mine.entries == {} and "could not be read" in mine.remark
    assert own_file.with_suffix(".unreadable.json").read_text() == text


def test_progress_is_kept_in_memory_if_the_folder_is_read_only(monkeypatch):
    monkeypatch.setenv("KUBELAB_PROGRESS", "/proc/no-such-folder/progress.json")
    predict("01.a", "b")
    assert "cannot be saved to disk" in repr(report())


def test_teacher_report_has_one_line_per_question():
    predict("01.a", "b", sure=3)
    assert "01.a,neither,3" in report().csv()


def test_check_sees_a_fault_that_was_already_repaired():
    c = find_by_id("02.b").stage(0)
    c.faults.start("apiserver-1")
    c.run(5)
    assert find_by_id("02.b").answer(c) is None
    predict("02.b", 1)
    told = check("02.b", c)
    assert (
        "web responds to its clients" in told.said
        and "until you changed the cluster again" in told.said
    )


def test_no_lesson_recalls_a_question_twice():
    for number in lookup.list_numbers():
        asked = [one.id for one in recall(number).moments]
        assert len(set(asked)) == len(asked)
        assert asked or number <= "00"


def test_recall_asks_two_questions_from_earlier_notebooks():
    for number in lookup.list_numbers()[1:]:
        for one in recall(number).moments:
            first = find_by_id(one.id.removesuffix(" again"))
            assert one.id != first.id and one.asks != first.asks
            assert [option.text for option in one.options] != [o.text for o in first.options]
    moments = recall("08").moments
    assert [one.id.partition(".")[0] for one in moments] == ["07", "04"]
    assert not recall("00").moments
    assert "There is no notebook" in repr(recall("77"))


def test_recalled_question_creates_its_own_cluster():
    predict("01.a", "d")
    assert check("01.a").passed


def test_reworded_question_is_graded_on_its_own_cluster():
    predict("06.b", "a")
    check("06.b", find_by_id("06.b").stage(0))
    get_progress_store().get_entry("06.b")["misconception"] = "M02"
    assert claim_of("M02") in repr(report())
    predict("06.b again", "a", sure=3)
    verdict = check("06.b again")
    assert verdict.passed and "like the one in more/controllers.ipynb" in verdict.said
    assert (
        claim_of("M02") not in repr(report())
        and get_progress_store().get_entry("06.b")["key"] == "kept"
    )


@pytest.mark.parametrize("number", sorted(variants.collect_texts()))
def test_reworded_question_has_the_options_of_the_original(number):
    anew = find_by_id(f"{number} again")
    assert {one.key for one in anew.options} == {one.key for one in find_by_id(number).options}


def test_card_includes_its_number():
    bundle = card("S26")._repr_mimebundle_()
    assert 'data-seed="S26"' in bundle["text/html"]
    assert bundle["text/plain"].startswith("You may read that")
    assert "Source: https://kubernetes.io/" in bundle["text/plain"]
    assert "There is no card S99" in repr(card("S99"))


def test_required_raises_an_assertion_for_graders():
    with pytest.raises(AssertionError, match="looked at"):
        check("01.1", questions.build_cluster(0)).required()


@pytest.mark.sweep
def test_inventory_reports_the_gain_between_its_two_forms():
    right = [concepts.find_correct_key(one.moment) for one in concepts.load_questions()]
    letters = {
        form: "".join(
            "abcdefgh"[[key for key, _ in one.order_options(form)].index(key)]
            for one, key in zip(concepts.load_questions(), right, strict=True)
        )
        for form in concepts.FORMS
    }
    assert letters["before"] != letters["after"]
    half = "".join("b" if letter == "a" else "a" for letter in letters["before"][:8])
    assert "before: 7 of 15 correct" in repr(inventory("before", half + letters["before"][8:]))
    text = repr(inventory("after", letters["after"]))
    assert "after: 15 of 15 correct" in text and "gain 1.00" in text


@pytest.mark.parametrize(
    ("answers", "said"),
    [("", "Question 1"), ("abc", "Question 4"), ("z" * 15, "one of a, b"), (["a"], "one of a, b")],
)
def test_inventory_requires_fifteen_answers(answers, said):
    assert said in repr(inventory("before", answers))
    assert "before" in repr(inventory("later")) and "Fifteen questions" in repr(inventory())


def test_inventory_questions_have_the_options_of_the_originals():
    for one in concepts.load_questions():
        assert set(one.options) == {option.key for option in find_by_id(one.moment).options}


@pytest.mark.parametrize(
    ("function", "state"),
    [
        (lambda members: ..., "open"),
        (lambda members: None, "open"),
        (lambda members: [...], "open"),
        # The function is judged even though its body only uses its argument.
        (lambda members: [members], "failed"),
        (lambda members: [[one] for one in members], "failed"),
        # An object that equals everything is refused, and so is a list of such objects.
        (lambda members: ANY, "refused"),
        (lambda members: [[ANY]], "refused"),
        # The function has a body but returns nothing.
        (lambda members: members.reverse(), "refused"),
    ],
)
def test_only_untouched_exercises_are_reported_as_not_started(function, state):
    assert check("05.2", function).state == state


def test_cluster_with_patched_methods_is_rejected():
    c = questions.build_cluster(0)
    c.fork = lambda: c
    assert "was replaced" in check("01.1", c).said


def test_feedback_includes_the_quota_error():
    quota = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "team"},
        "spec": {"hard": {"requests.cpu": "3500m"}},
    }
    assert "must specify requests.cpu" in check("19.2", quota).saw


def test_core_lessons_review_only_core_lessons():
    asked = [one.id for number in catalog.CORE_PATH[1:] for one in recall(number).moments]
    assert asked and {name.partition(".")[0] for name in asked} <= set(catalog.CORE_PATH)
