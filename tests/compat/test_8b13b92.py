"""What release 8b13b92 stored still opens, and its hand-ins keep their marks.

`8b13b92/record.py` recorded it with Kubernetes 1.36, and describes what each student did.
"""

import json
import shutil
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.workspace import student
from tests.compat.marks import assert_marks
from tests.compat.test_47a4464 import describe_cluster

RECORDED = Path(__file__).parent / "8b13b92"
GRADING = RECORDED / "grading"
TASKS = json.loads((RECORDED / "tasks.json").read_text())
# Kubernetes 1.37 checks an edited autoscaler at once, so this pod is created five seconds earlier,
# in the middle of a rollout. No recorded command names it.
RENAMED = {"web-85857f986-n2hfd": "web-85857f986-7fdnw"}

pytestmark = [pytest.mark.promise, pytest.mark.slow]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """A student's folder, with the pack that the teacher handed out."""
    shutil.copytree(GRADING / "week15", tmp_path / "week15")
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.setenv(student.SEED_VARIABLE, "")
    return tmp_path


@pytest.mark.native
def test_the_hand_ins_keep_their_marks(folder):
    now = assert_marks(GRADING, folder / "out")
    assert {name: row["points"] for name, row in now.items()} == {
        "ada": "3",
        "bob": "2",
        "cat": "2",
        "dan": "1",
    }


@pytest.mark.parametrize(("who", "name"), [(who, name) for who in TASKS for name in TASKS[who]])
def test_a_solved_task_reopens_solved(who, name):
    assert learn.restore_work(GRADING / f"hand-ins/{who}.zip")
    task, then = learn.challenge(name), TASKS[who][name]
    pods = {RENAMED.get(pod, pod): node for pod, node in then["pods"].items()}
    assert describe_cluster(task.cluster) == (then["time"], pods)
    assert task.check()
