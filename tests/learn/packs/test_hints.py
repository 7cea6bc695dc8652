"""Hint answers the goal that fails, if its check has a hint, and otherwise counts upward."""

import pytest

from kubelab import learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.playground.practice import describe

TASK = """\
kind: Task
title: Three maps
text: Create a, b and c.
vary: {name: [a]}
start: {nodes: 0, with: {dns: false}}
checks:
- {that: a exists, kubectl: get configmap a, hint: Create $name.}
- {that: b exists, kubectl: get configmap b}
- {that: c exists, kubectl: get configmap c, hint: Create c.}
hints: [Read the task., Read it again.]
"""


def open_task(tmp_path, text=TASK):
    (tmp_path / "week").mkdir()
    (tmp_path / "week/pack.yaml").write_text("format: 5")
    (tmp_path / "week/maps.yaml").write_text(text)
    return learn.challenge(str(tmp_path / "week/maps.yaml"))


def enter(task, line):
    task.journal.type("feed", line)
    return task.journal.last_output.strip()


@pytest.mark.slow
def test_a_goals_hint_comes_first_and_returns_with_its_goal(tmp_path):
    task = open_task(tmp_path)
    enter(task, "kubectl create configmap wrong")
    for_a = "Not true yet: a exists.\nHint: Create a."
    assert enter(task, "hint") == for_a
    enter(task, "kubectl create configmap a")
    assert enter(task, "hint") == "Not true yet: b exists.\nHint 1 of 2: Read the task."
    enter(task, "kubectl delete configmap a")
    assert enter(task, "hint") == for_a
    assert enter(task, "hint").endswith("Hint 2 of 2: Read it again.")
    last = enter(task, "hint; echo status $?")
    assert last.startswith(for_a) and "no more hints" in last and last.endswith("status 1")
    enter(task, "kubectl create configmap a; kubectl create configmap b")
    assert task.get_state()["has_more_hints"]
    assert task.hint().plain().splitlines() == [
        "Hint 1/2: Read the task.",
        "Hint 2/2: Read it again.",
        "Not true yet: c exists. Hint: Create c.",
    ]
    assert describe(task.session)["hints"][-1] == "Create c."
    assert learn.hint(task.id).plain().endswith("Hint: Create c.")
    assert task.sitting.entry.tries == 0
    enter(task, "kubectl create configmap c")
    assert "no more hints" in enter(task, "hint")


@pytest.mark.slow
@pytest.mark.parametrize("change", ["kubectl create configmap wrong", "echo x > a.yaml"])
def test_a_learner_who_has_only_looked_gets_a_nudge_first(tmp_path, change):
    task = open_task(tmp_path)
    enter(task, "kubectl get configmaps; kubectl delete pod none; skip 5s; check")
    assert enter(task, "hint").endswith("Hint 1 of 2: Read the task.")
    enter(task, change)
    assert enter(task, "hint").endswith("Hint: Create a.")
    assert enter(task, "hint").endswith("Hint 2 of 2: Read it again.")


def test_an_untouched_task_tells_the_repair_after_its_nudges(tmp_path):
    task = open_task(tmp_path)
    hints = [enter(task, "hint").rpartition(": ")[2] for _ in range(3)]
    assert hints == ["Read the task.", "Read it again.", "Create a."]


def test_a_task_without_the_field_counts_upward_until_its_hints_end(tmp_path):
    task = open_task(
        tmp_path, TASK.replace(", hint: Create $name.", "").replace(", hint: Create c.", "")
    )
    assert enter(task, "hint") == "Not true yet: a exists.\nHint 1 of 2: Read the task."
    assert enter(task, "hint").endswith("Hint 2 of 2: Read it again.")
    assert "no more hints" in enter(task, "hint")
    assert not task.get_state()["has_more_hints"]


def test_an_exam_gives_no_goals_hint(tmp_path):
    (tmp_path / "maps.yaml").write_text(TASK)
    exam = PracticeSession([(packs.read_pack(tmp_path), "maps")], exam=True)
    assert "no hints in an exam" in exam.hint().plain()


def test_a_hint_must_be_text(tmp_path):
    (tmp_path / "maps.yaml").write_text(TASK.replace("Create c.", "[one, two]"))
    with pytest.raises(packs.PackError, match=r"maps.yaml.*9.*`hint`"):
        packs.load_item(packs.read_pack(tmp_path), "maps")
