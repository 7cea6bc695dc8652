"""What release 4670595 stored still opens, and its hand-ins keep their marks.

`4670595/record.py` recorded it, and describes what each student did.
"""

import json
import shutil
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.workspace import student
from tests.compat.marks import assert_marks
from tests.compat.test_47a4464 import describe_cluster

RECORDED = Path(__file__).parent / "4670595"
GRADING = RECORDED / "grading"
TASKS = json.loads((RECORDED / "tasks.json").read_text())

pytestmark = [pytest.mark.promise, pytest.mark.slow]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """A student's folder, with the pack that the teacher handed out."""
    shutil.copytree(GRADING / "week14", tmp_path / "week14")
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.setenv(student.SEED_VARIABLE, "")
    return tmp_path


@pytest.mark.native
def test_the_hand_ins_keep_their_marks_unless_a_real_cluster_refuses_them(folder):
    now = assert_marks(GRADING, folder / "out")
    assert "week14/alias: Not true yet" in now["dan"]["comments"]
    assert "week14/claim: Not true yet" in now["dan"]["comments"]


@pytest.mark.parametrize(
    ("who", "name"), [(who, name) for who in ("ada", "bob") for name in TASKS[who]]
)
def test_a_solved_task_reopens_solved(who, name):
    assert learn.restore_work(GRADING / f"hand-ins/{who}.zip")
    task, then = learn.challenge(name), TASKS[who][name]
    assert describe_cluster(task.cluster) == (then["time"], then["pods"])
    assert task.check()
