"""A pass is remembered only as long as everything that decided it stays the same."""

from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.tasks import passed_checks
from kubelab.learn.workspace import student
from tests.learn.tasks.test_restore import go as go
from tests.learn.tasks.test_session import ID, TASK, WRONG, enter, locate
from tests.learn.tasks.test_session import launch as launch

SOLUTION = "kubectl create configmap a --from-literal=v=right"
# The task does not name this file, but a kustomization could.
BASE = Path("week/base/b.yaml")
CHANGES = {
    "check": lambda *_: Path("week/one.yaml").write_text(TASK.replace("says: r", "says: b")),
    "edited file": lambda *_: BASE.write_text("b: 2"),
    "renamed file": lambda *_: BASE.rename(BASE.with_name("c.yaml")),
    "deleted file": lambda *_: BASE.with_name("c.yaml").unlink(),
    "new file": lambda *_: Path("week/settings.env").touch(),
    "learner's file": lambda task, _: (locate(task).write_text(WRONG), task.journal.load_files()),
    "command": lambda task, _: enter(task, "kubectl label configmap a x=y"),
    "release": lambda _, patch: patch.setattr(passed_checks, "VERSION", "99"),
    # This comes last, because no pass is recorded after it.
    "cell": lambda task, _: task.cluster.delete("configmap/a"),
}


@pytest.fixture
def task(go):
    BASE.parent.mkdir()
    BASE.write_text("b: 1")
    task = learn.challenge(ID)
    enter(task, SOLUTION)
    assert task.check() and passed_checks.has_passed(task.journal)
    return task


def test_any_change_outdates_a_pass(task, monkeypatch):
    for name, change in CHANGES.items():
        passed_checks.record_pass(task.journal)
        assert passed_checks.has_passed(task.journal), name
        change(task, monkeypatch)
        assert not passed_checks.has_passed(task.journal), name


def test_a_pass_does_not_count_for_another_seed(task):
    student.keep_seed(7)
    other = learn.challenge(ID)
    enter(other, SOLUTION)
    assert not passed_checks.has_passed(other.journal)


def test_a_reopened_task_runs_its_checks_only_after_a_change(task, go, monkeypatch):
    Path("week/notes.ipynb").write_text("{}")
    go("class")
    with monkeypatch.context() as patch:
        patch.delattr("kubelab.learn.packs.playing.stage.Stage.run_checks")
        assert learn.challenge(ID).get_state()["solved"]
    CHANGES["check"]()
    go("class")
    assert not learn.challenge(ID).get_state()["solved"]
