"""`check`, `hint` and `solution` have one warning and one exit status in every display."""

import io
import json
import tempfile
import zipfile

import pytest

from kubelab import Cluster, learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.playground.session import Playground
from kubelab.learn.tasks import attempts, replies
from tests.learn.tasks import test_session
from tests.learn.tasks.test_session import (
    APPLY,
    DISPLAYS,
    ID,
    NAME,
    RIGHT,
    each_widget,
    enter,
    list_events,
    locate,
    open_playground,
    save,
    type_in_playground,
)

launch = test_session.launch
SOLVE = f"sed -i s/___/right/ {NAME}; {APPLY}"
WARNING, SOLUTION = "earns no points", "--from-literal"


def replay(attempt):
    return attempts.replay(attempt, *packs.resolve_location(attempt.item))


def restore(link):
    playground = Playground(Cluster(1))
    playground.on_restore(json.loads(json.dumps(link)))
    return playground


@pytest.mark.parametrize("display", DISPLAYS)
def test_the_commands_have_the_same_output_and_status(display):
    open_task, type_line = DISPLAYS[display]
    task = open_task(ID)
    type_line(task, "check")
    assert "a=1" in type_line(task, "echo a=$?")
    assert "FILL IN THE GAP" in type_line(task, "hint | tr a-z A-Z")
    assert "b=1" in type_line(task, "hint; echo b=$?")
    screen = type_line(task, "solution; echo c=$?")
    assert WARNING in screen and "c=1" in screen and SOLUTION not in screen
    screen = type_line(task, "solution; echo d=$?")
    assert SOLUTION in screen and "d=0" in screen
    assert "e=0" in type_line(task, f"{SOLVE}; check; echo e=$?")


@pytest.mark.parametrize("display", DISPLAYS)
def test_the_solution_needs_no_warning_after_a_pass(display):
    open_task, type_line = DISPLAYS[display]
    task = open_task(ID)
    type_line(task, f"{SOLVE}; check")
    screen = type_line(task, "solution")
    assert SOLUTION in screen and WARNING not in screen


@pytest.mark.parametrize(
    ("line", "earns_mark"),
    [("check && solution", True), ("solution; solution; check; solution", False)],
)
def test_the_order_within_a_line_decides_whether_the_solution_costs_the_mark(line, earns_mark):
    task = learn.challenge(ID)
    assert SOLUTION in enter(task, f"{SOLVE}; {line}")
    unaided = [one for one in attempts.list_stored(ID, 0).values() if not one.solution_shown]
    assert any(replay(one).check() for one in unaided) == earns_mark
    assert task.session.attempt.solution_shown and (WARNING not in task.alert) == earns_mark


@pytest.mark.slow
@pytest.mark.native
def test_the_real_shell_warns_once():
    pytest.importorskip("cryptography")
    from kubelab.learn.tasks.real_shell import Terminal

    shell = Terminal(PracticeSession([packs.resolve_location(ID)]))
    try:
        words = ("check", "hint", "hint", "solution", "solution")
        outputs, statuses = zip(
            *(shell.run_command([word], "", is_typed=True) for word in words), strict=True
        )
    finally:
        shell.end()
    assert statuses == (1, 0, 1, 1, 0)
    assert WARNING in outputs[3] and SOLUTION in outputs[4]


@pytest.mark.native
def test_a_script_in_the_real_shell_gets_the_solution_at_once():
    pytest.importorskip("cryptography")
    from kubelab.learn.tasks.real_shell import Terminal

    shell = Terminal(PracticeSession([packs.resolve_location(ID)]))
    try:
        status, output = shell.paste("solution")
    finally:
        shell.end()
    assert status == 0 and SOLUTION in output and shell.sitting.entry.shown


@each_widget
def test_a_replay_takes_the_same_branch_without_running_the_commands(open_task):
    task = open_task(ID)
    enter(task, f"check || {{ {SOLVE}; }}; hint && check && kubectl create configmap b")
    attempt = task.session.attempt
    assert attempt.claims_solved and attempt.version == 6
    assert list_events(replay(attempt).stage.cluster) == list_events(task.cluster)
    reopened = open_task(ID)
    assert reopened.session.journal.list_actions() == attempt.commands
    assert (reopened.sitting.entry.tries, reopened.sitting.entry.hints) == (0, 0)


@each_widget
def test_a_pass_that_its_own_line_undoes_is_not_claimed(open_task):
    task = open_task(ID)
    enter(task, f"{SOLVE}; check && kubectl delete configmap a")
    assert not any(one.claims_solved for one in attempts.list_stored(ID, 0).values())
    assert [goal["state"] for goal in task.get_state()["goals"]] == ["failed"]


def test_a_check_after_again_in_one_line_does_not_judge_the_old_cluster():
    task = learn.challenge(ID)
    enter(task, f"{SOLVE}; again; check > result 2>&1")
    assert "separately" in locate(task, "result").read_text() and not task.sitting.entry.tries
    assert "Solved." in enter(task, f"{APPLY}; check")


def test_a_failed_check_keeps_what_its_line_has_written():
    task = learn.challenge("week/first")
    enter(task, f"sed -i s/___/right/ {NAME}; check")
    assert locate(task).read_text() == RIGHT


def test_a_loop_runs_only_a_few_checks():
    task = learn.challenge(ID)
    assert "at most" in enter(task, "for n in $(seq 30); do check || sleep 1; done")
    assert task.sitting.entry.tries == replies.MAX_REPLIES
    assert replay(task.session.attempt).stage.cluster.now == task.cluster.now


@pytest.mark.parametrize("mode", ["", "practice"])
def test_check_succeeds_within_a_line_that_has_no_recorded_replies(mode):
    line = json.dumps(["feed", f"check && {{ {SOLVE}; }}", mode])
    assert replay(attempts.Attempt(ID, 0, (line,), in_workbench=not mode, version=5)).check()


@pytest.mark.parametrize("text", [None, "3", "[1]", '[["a", 300]]'])
def test_damaged_replies_are_reported(text):
    with pytest.raises(ValueError, match="damaged"):
        replay(attempts.Attempt(ID, 0, (json.dumps(["replies", text]),), version=6))


def test_the_solution_button_of_the_playground_warns_except_in_an_old_link():
    playground = open_playground()
    panel = playground.on_practice("solution")["task"]
    assert WARNING in panel["warning"] and not panel["solution"]
    assert not restore(playground.on_state()).task.has_used_solution
    old = restore(playground.on_state() | {"version": 5})
    assert old.task.has_used_solution and restore(old.on_state()).task.has_used_solution
    panel = playground.on_practice("solution")["task"]
    assert SOLUTION in panel["solution"] and not panel["warning"]
    assert restore(playground.on_state()).task.has_used_solution


def test_a_link_keeps_its_mark_if_the_solution_follows_a_pass():
    playground = open_playground()
    for line in (SOLVE, "check", "solution"):
        type_in_playground(playground, line)
    assert not restore(playground.on_state()).task.has_used_solution
    assert restore(playground.on_state() | {"version": 5}).task.has_used_solution


def test_the_whole_folder_is_brought_and_downloaded_and_only_its_manifests_are_applied():
    first = learn.challenge("week/first")
    files = {NAME: RIGHT, "app/notes.md": "mine", "app/db/b.yaml": RIGHT.replace(": a", ": b")}
    for name, text in (files | {"other.txt": "no"}).items():
        save(first, text, name)
    picture = b"\x89PNG" + bytes(range(256)) * 100
    locate(first, "app/map.png").write_bytes(picture)
    archive = zipfile.ZipFile(io.BytesIO(first.session.build_archive()))
    assert set(archive.namelist()) == {*files, "app/map.png"}
    assert archive.read("app/map.png") == picture
    second = learn.challenge("week/second")
    second.on_command({"do": "bring"})
    for name in archive.namelist():
        assert locate(second, name).read_bytes() == archive.read(name)
    assert second.check() and "NotFound" in enter(second, "kubectl get configmap b")


def test_a_task_opens_without_a_temporary_folder(monkeypatch, tmp_path):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "missing"))
    assert "___" in enter(learn.challenge(ID), f"cat {NAME}")
