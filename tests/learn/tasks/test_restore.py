"""Work that continues other work replaces it, whether it travels in a work file or a notebook."""

import json
import re
import shutil
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from kubelab import learn, views
from kubelab.cli import magics
from kubelab.learn.packs import course
from kubelab.learn.packs.results import ancestry, progress
from kubelab.learn.saved_work import binder
from kubelab.learn.tasks import attempts
from kubelab.learn.tasks.versions import Offer
from kubelab.learn.workspace import student
from tests.learn.tasks.test_session import (
    APPLY,
    ID,
    NAME,
    RIGHT,
    TEMPLATE,
    WRONG,
    bring_back,
    each_widget,
    enter,
    locate,
    save,
)
from tests.learn.tasks.test_session import launch as launch


@pytest.fixture
def go(launch, tmp_path, monkeypatch):
    """Return a function that starts a kernel on a computer, which keeps its folder."""

    def go_to(name):
        if not (tmp_path / name).exists():
            launch(name)
        monkeypatch.chdir(tmp_path / name)
        monkeypatch.setattr(progress, "_OPEN", {})
        monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})

    go_to("class")
    return go_to


def pack(name, item=ID):
    """Save a work file or a notebook next to the computers' folders."""
    path = Path("..", name).resolve()
    if path.suffix == ".zip":
        assert learn.save_work(path)
    else:
        notebook = {"cells": [{"outputs": [{"data": attempts.build_output([item])}]}]}
        path.write_text(json.dumps(notebook, indent=1), "utf-8-sig", newline="\r\n")
    return path


def restore(*paths):
    reports = [learn.restore_work(path) for path in paths]
    assert all(reports)
    return "\n".join(report.plain() for report in reports)


def list_offered(task):
    return [offer.text for offer in task.session.list_versions()]


@pytest.mark.parametrize("suffix", ["zip", "ipynb"])
def test_work_from_home_replaces_the_work_in_class_in_either_order(suffix, go):
    task = learn.challenge(ID)
    save(task, WRONG)
    enter(task, f"echo old > old.txt; {APPLY}; kubectl create namespace dropped")
    older = pack(f"older.{suffix}")
    enter(task, "kubectl get pods")
    assert not task.check()
    go("home")
    restore(older)
    task = learn.challenge(ID).again()
    enter(task, f"sed -i s/wrong/right/ {NAME}; mv old.txt new.txt; {APPLY}")
    assert task.check()
    newer, commands = pack(f"newer.{suffix}"), task.session.attempt.commands
    for place, files in ("class", [newer]), ("a", [older, newer]), ("b", [newer, older]):
        go(place)
        assert "both places" not in restore(*files, *files)
        task = learn.challenge(ID)
        assert task.session.folder.read() == {NAME: RIGHT, "new.txt": "old\n"}
        assert task.session.attempt.commands == commands and task.get_state()["solved"]
        assert task.alert == task.labels["restored"] and WRONG in list_offered(task)


@pytest.mark.parametrize(
    ("kept", "other"),
    [
        (["check"], ["ls"] * 4),
        (["ls", "pwd"], ["ls"]),
        (["kubectl delete configmap a"], ["ls", "check"]),
    ],
    ids=["a pass over looks", "more looks over fewer", "a change over a pass"],
)
def test_both_computers_choose_the_same_continuation_of_common_work(kept, other, go):
    enter(learn.challenge(ID), f"sed -i s/___/right/ {NAME}; {APPLY}")
    common, files, recorded = pack("common.zip"), [], {}
    for place, lines in ("class", kept), ("home", other):
        go(place)
        restore(common)
        task = learn.challenge(ID)
        for line in lines:
            enter(task, line)
        recorded[place] = task.session.attempt
        files.append(pack(f"{place}.zip"))
    assert recorded["class"].claims_solved == ("check" in kept)
    for place in recorded:
        go(place)
        restore(*files)
        assert attempts.load(ID, 0, in_workbench=True) == recorded["class"]


def test_edits_in_jupyterlab_count_without_an_open_task_and_back_to_the_start(go):
    path, files = locate(learn.challenge(ID)), []
    for number, text in enumerate([WRONG, RIGHT, WRONG, TEMPLATE]):
        path.write_bytes(text.encode())
        files.append(pack(f"{number}.zip"))
    go("home")
    for number, text in (
        (1, RIGHT),
        (0, RIGHT),
        (2, WRONG),
        (1, WRONG),
        (3, TEMPLATE),
        (2, TEMPLATE),
    ):
        restore(files[number])
        assert learn.challenge(ID).session.folder.read() == {NAME: text}


@pytest.mark.parametrize(
    "lines",
    [["echo b > a", "echo a > a"], [f"kubectl create ns {n}" for n in "abc"]],
    ids=["file", "cluster"],
)
def test_the_side_with_more_changes_opens_on_both_computers(lines, go):
    task = learn.challenge(ID)
    enter(task, "echo a > a")
    common = pack("common.zip")
    for line in lines:
        enter(task, line)
    go("home")
    restore(common)
    enter(learn.challenge(ID), "echo b > a")
    other = pack("other.zip")
    go("class")
    assert "both places" in restore(other)
    for place in ("class", "home"):
        merged = pack("merged.zip")
        go(place)
        restore(merged)
        task = learn.challenge(ID)
        assert locate(task, "a").read_text() == "a\n" and "b\n" in list_offered(task)


@each_widget
def test_an_open_task_follows_a_start_over_and_keeps_its_pass_and_shown_solution(open_task, go):
    enter(open_task(ID), f"sed -i s/___/right/ {NAME}; {APPLY}")
    older = pack("older.zip")
    go("home")
    restore(older)
    open_task(ID).again()
    newer = pack("newer.zip")
    go("class")
    other_tab, task = open_task(ID), open_task(ID)
    assert task.check() and task.session.show_solution()
    restore(newer)
    enter(other_tab, "ls")
    assert "Run the cell" in other_tab.alert
    assert not task.check() and not open_task(ID).check()
    latest, solved = attempts.list_stored(ID, 0).values()
    assert latest.solution_shown and solved.claims_solved and not solved.solution_shown


def test_a_file_that_a_notebook_cannot_carry_is_not_deleted(go):
    task = learn.challenge(ID)
    locate(task, "shot.png").write_bytes(bytes(range(256)) * 100)
    save(task, WRONG)
    notebook = pack("lesson.ipynb")
    go("home")
    restore(notebook)
    save(learn.challenge(ID), RIGHT)
    newer = pack("newer.zip")
    go("class")
    restore(newer)
    assert locate(task).read_text() == RIGHT and locate(task, "shot.png").exists()


def test_only_the_running_notebook_is_adopted_and_it_displaces_no_work(go, monkeypatch):
    student.keep_seed(7)
    task = learn.challenge(ID)
    enter(task, f"sed -i s/___/right/ {NAME}; {APPLY}")
    assert task.check()
    notebook = pack("lesson.ipynb")
    go("library")
    shutil.copy(notebook, ".")
    monkeypatch.setenv("JPY_SESSION_NAME", str(Path("other.ipynb").absolute()))
    student.keep_seed(7)
    task = learn.challenge(ID)
    assert not task.session.attempt.commands
    enter(task, "echo mine > notes")
    monkeypatch.setenv("JPY_SESSION_NAME", str(notebook))
    task = learn.challenge(ID)
    assert locate(task).read_text() == TEMPLATE and RIGHT in list_offered(task)[0]
    assert "other work" in task.alert and not attempts.load_solved(ID, 7)
    go("home")
    with monkeypatch.context() as grading:
        grading.setenv("KUBELAB_STILL", "1")
        assert not learn.challenge(ID).check() and not attempts.list_stored(ID, 7)
    task = learn.challenge(ID)
    assert task.sitting.seed == 7 and task.get_state()["solved"]
    assert task.get_state()["texts"][NAME] == RIGHT
    notebook.write_bytes(notebook.read_bytes()[:-20])
    assert "not restored" in learn.challenge(ID).alert


@pytest.mark.parametrize("value", [None, 7, [[]], {"files": '{"../../a": ""}'}], ids=str)
def test_a_damaged_notebook_costs_no_file(value, go):
    task = learn.challenge(ID)
    save(task, RIGHT)
    record = attempts.build_output([ID])[attempts.MIME_TYPE]
    (attempt,) = record["attempts"]
    damaged = [attempt | {key: value} for key in attempt]
    damaged += [attempt | {"folder": attempt["folder"] | {key: value}} for key in attempt["folder"]]
    records = [record | {"attempts": [one]} for one in damaged]
    go("home")
    task = learn.challenge(ID)
    save(task, WRONG)
    go("home")
    for one in records + [record | {key: value} for key in record]:
        notebook = {"cells": [{"outputs": [{"data": {attempts.MIME_TYPE: one}}]}]}
        Path("a.ipynb").write_text(json.dumps(notebook))
        learn.restore_work("a.ipynb")
        assert WRONG in (task.session.folder.read()[NAME], *list_offered(task))


@each_widget
def test_start_over_keeps_the_texts_that_no_folder_has(open_task):
    task = open_task(ID)
    assert "Not saved to disk: /tmp/a" in enter(task, "echo mine | tr a-z A-Z > /tmp/a")
    enter(task.again(), "nano /tmp/b")
    enter(task, "EDITED\n", "close_editor")
    enter(task.again(), "kubectl apply -f - <<EOF\nkind: Mistyped\nEOF")
    task.again()
    task = open_task(ID)
    assert not task.alert and any("Mistyped" in text for text in list_offered(task))
    for path, text in ("/tmp/a", "MINE"), ("/tmp/b", "EDITED"):
        bring_back(task, path)
        assert text in enter(task, f"cat {path[:-1]}*")


@each_widget
@pytest.mark.parametrize("seconds", [0.003, 1])
def test_a_change_in_a_terminal_view_outranks_looks(open_task, seconds, go):
    def type_lines(*lines):
        view = views.terminal(open_task(ID).cluster)
        for line in lines:
            view.handle({"type": "line", "text": line})
            while not view.session.is_idle:
                view.handle({"type": "tick", "seconds": seconds})

    type_lines("kubectl create configmap a --from-literal=v=right")
    work = pack("work.zip")
    go("home")
    type_lines(*["kubectl get pods"] * 3)
    restore(work)
    assert open_task(ID).check()


def test_a_later_part_finds_the_earlier_one_in_the_running_notebook(go, monkeypatch):
    save(learn.challenge("week/first"), RIGHT)
    monkeypatch.setenv("JPY_SESSION_NAME", str(pack("project.ipynb", "week/first")))
    go("home")
    second = learn.challenge("week/second")
    second.on_command({"do": "bring"})
    assert second.check()


def test_run_all_keeps_a_later_task_whose_cleared_output_is_saved_before_it_runs(go, monkeypatch):
    save(learn.challenge(ID), RIGHT)
    notebook = pack("project.ipynb")
    monkeypatch.setenv("JPY_SESSION_NAME", str(notebook))
    go("home")
    learn.challenge("week/first")
    notebook.write_text('{"cells": []}')
    assert learn.challenge(ID).get_state()["texts"][NAME] == RIGHT


def load_extension():
    pytest.importorskip("IPython")
    magics.register_magics(MagicMock(history_manager=None))


@pytest.mark.parametrize("first_cell", [learn.report, load_extension, binder._start_autosave])
def test_run_all_keeps_work_whose_cleared_output_is_saved_before_any_task(
    first_cell, go, monkeypatch
):
    monkeypatch.setattr(binder.page, "load_autosave_class", lambda: None)
    save(learn.challenge(ID), RIGHT)
    notebook = pack("lesson.ipynb")
    monkeypatch.setenv("JPY_SESSION_NAME", str(notebook))
    go("home")
    first_cell()
    notebook.write_text('{"cells": []}')
    assert learn.challenge(ID).get_state()["texts"][NAME] == RIGHT


@each_widget
@pytest.mark.parametrize("change", ["use-context shop", "set-context --current --namespace=shop"])
def test_a_change_of_context_is_work_that_later_looks_do_not_displace(change, open_task, go):
    task = open_task(ID)
    enter(task, "kubectl config get-contexts")
    assert not task.session.attempt.has_work
    enter(task, "kubectl config set-context shop --cluster=kubelab --user=kubelab --namespace=shop")
    older = pack("older.zip")
    for _ in range(4):
        enter(task, "kubectl config current-context")
    go("home")
    restore(older)
    enter(open_task(ID), f"kubectl config {change}")
    newer = pack("newer.zip")
    go("class")
    restore(newer)
    assert "in shop namespace" in enter(open_task(ID), "kubectl get pods")


def test_going_back_to_an_item_opens_the_work_that_was_restored_meanwhile(go):
    def open_pack():
        for name in ("first", "second"):
            Path(f"week/{name}.yaml").unlink()
        shutil.copy("week/one.yaml", "week/two.yaml")
        return learn.practice("week")

    enter(open_pack(), f"sed -i s/___/right/ {NAME}; {APPLY}")
    work = pack("work.zip")
    go("home")
    task = open_pack().next()
    restore(work)
    enter(task, "back")
    assert task.sitting.at == 0 and task.check()


@pytest.mark.parametrize("damage", [{"seed": 7}, {"item": "week/other"}], ids=str)
def test_an_attempt_under_the_wrong_key_is_reported(damage):
    task = learn.challenge(ID)
    save(task, WRONG)
    locate(task).write_text(RIGHT)
    progress.get_progress_store().entries[ID]["attempts"][task.session.attempt.key].update(damage)
    assert "damaged" in learn.challenge(ID).alert and locate(task).read_text() == RIGHT


def test_a_new_seed_says_where_the_earlier_work_is():
    task = learn.challenge(ID)
    save(task, RIGHT)
    student.keep_seed(7)
    alert = learn.challenge(ID).alert
    assert "has seed 0" in alert and task.session.folder.location in alert


def test_a_record_at_its_limit_does_not_blame_python(monkeypatch):
    monkeypatch.setattr(attempts, "MAX_COMMANDS", 3)
    task = learn.challenge(ID)
    for name in "abcd":
        enter(task, f"touch {name}")
    task = learn.challenge(ID)
    assert "first 3 actions" in task.alert and locate(task, "d").exists()


def test_an_ancestry_is_bounded(monkeypatch):
    monkeypatch.setattr(ancestry, "MAX_STATES", 6)
    history = [""]
    for _ in range(9):
        history.append(ancestry.advance(history[-1]))
    assert [ancestry.continues(history[-1], one) for one in history[1:]] == [False] * 3 + [True] * 6


def test_every_task_cell_of_the_course_can_run_first():
    books = [json.loads(path.read_bytes()) for path in course.NOTEBOOKS.rglob("*.ipynb")]
    sources = ["".join(cell["source"]) for book in books for cell in book["cells"]]
    calls = [call for one in sources if (call := re.search(r"(?m)^(challenge|practice)\(", one))]
    assert calls and all(f"from kubelab.learn import {call[1]}" in call.string for call in calls)


def test_restore_says_which_work_is_newer_here_and_where_the_saved_text_is(go):
    task = learn.challenge(ID)
    save(task, WRONG)
    older = pack("older.zip")
    assert "newer" not in restore(older)
    enter(task, "kubectl create namespace later")
    report = restore(older)
    assert f"Your work on {ID} is newer here, and stays open.\n" in f"{report}\n"
    assert "run its cell again" not in report
    for text in (f"{WRONG}# between\n", RIGHT):
        save(task, text)
    assert f"The first version of {NAME} in My files is the saved one." in restore(older)
    assert list_offered(task)[:2] == [WRONG, f"{WRONG}# between\n"]


def test_restore_says_that_commands_are_newer_in_a_task_without_files(go):
    task = learn.challenge("ops-access/team")
    enter(task, "kubectl create namespace first")
    older = pack("older.zip")
    enter(task, "kubectl create namespace second")
    assert "Your work on ops-access/team is newer here, and stays open." in restore(older)


def test_my_files_tells_versions_apart_by_what_differs_from_the_present_file(go):
    task = learn.challenge(ID)
    for text in ("a: 1\nb: 2\n", "a: 1\nb: 3\nc: 4\n", "a: 1\nb: 2\nc: 4\n"):
        save(task, text)
    other, shorter = task.session.describe_files()["versions"][:2]
    assert (other["label"], other["changed"]) == (f"{NAME}, with “b: 3”", [1])
    assert (shorter["label"], shorter["changed"]) == (f"{NAME}, without “c: 4”", [])


def test_a_long_version_is_described_by_its_real_difference():
    earlier = "".join(f"line{number}: x\n" for number in range(600))
    labels = SimpleNamespace(fill=lambda key, name, line: f"{key} {line}")
    shown = Offer("key", NAME, earlier, NAME).to_json({NAME: f"first: 1\n{earlier}"}, labels)
    assert (shown["label"], shown["changed"]) == ("version_without first: 1", [])
