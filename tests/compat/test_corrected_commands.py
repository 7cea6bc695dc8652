"""Work keeps its mark after a correction, even if it no longer passes when it is reopened."""

import shutil
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.cli.main import main
from kubelab.learn.tasks import passed_checks
from kubelab.learn.workspace import student
from tests.learn.grading.hand_ins import read_grades
from tests.learn.tasks.classroom import open_buttons
from tests.support.page import Page

PROXY = Path(__file__).parent / "ab7a3c9/proxy"
MEMBERS = Path(__file__).parent / "e4e5a75/members"
GRADING = Path(__file__).parent / "52a03f7/grading"

pytestmark = [pytest.mark.promise, pytest.mark.slow, pytest.mark.native]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.setenv(student.SEED_VARIABLE, "")


def assert_same_mark(recorded, hand_ins, name):
    assert not main(["grade", str(recorded / "assignment.yaml"), str(hand_ins), "-o", "out"])
    now, then = read_grades(Path("out"))[name], read_grades(recorded)[name]
    assert now | {"comments": ""} == then | {"comments": ""}


@pytest.mark.parametrize("name", ["fay", "gus"])
def test_a_membership_change_that_etcd_used_to_accept_keeps_its_mark(name):
    assert_same_mark(MEMBERS, MEMBERS / "hand-ins", name)
    assert read_grades(Path("out"))[name]["etcd/survive-two"] == "1"


def test_a_backup_on_localhost_has_its_mark_and_reopens_solved():
    assert_same_mark(PROXY, PROXY / "hand-ins", "bob")
    shutil.copytree(PROXY / "week10b", "week10b")
    assert learn.restore_work(PROXY / "hand-ins/bob.zip")
    assert learn.challenge("week10b/proxy").check()


@pytest.mark.parametrize("lines", [[], ["kubectl create quota other --hard=pods=2", "check"]])
def test_a_mark_survives_reopening_a_failed_check_and_saving(lines, monkeypatch):
    monkeypatch.setattr(passed_checks, "VERSION", "a later release")
    shutil.copytree(GRADING / "week11", "week11")
    assert learn.restore_work(GRADING / "hand-ins/cat.zip")
    task = learn.challenge("week11/quotas")
    assert len(task.cluster.moment().list("ResourceQuota")) == 2
    assert "still counts" in task.session.alert
    for line in lines:
        Page(task.view).ask("type", kind="feed", text=line)
    assert not task.check()
    saved = open_buttons().save(isHandIn=True)
    Path("hand-ins").mkdir()
    Path("hand-ins/cat.zip").write_bytes(saved)
    assert_same_mark(GRADING, "hand-ins", "cat")
