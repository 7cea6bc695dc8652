"""What release 049764c stored still opens, and its hand-ins keep their marks.

`049764c/record.py` recorded it, and describes what each student did.
"""

import json
import shutil
from pathlib import Path

import pytest

from kubelab import Cluster, learn
from kubelab.learn.workspace import student
from tests.compat.marks import assert_marks
from tests.compat.test_47a4464 import describe_cluster

RECORDED = Path(__file__).parent / "049764c"
GRADING = RECORDED / "grading"
TASKS = json.loads((RECORDED / "tasks.json").read_text())

pytestmark = [pytest.mark.promise, pytest.mark.slow]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """A student's folder, with the pack that the teacher handed out."""
    shutil.copytree(GRADING / "week16", tmp_path / "week16")
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.setenv(student.SEED_VARIABLE, "")
    return tmp_path


@pytest.mark.native
def test_the_hand_ins_keep_their_marks(folder):
    now = assert_marks(GRADING, folder / "out")
    assert {name: row["points"] for name, row in now.items()} == {"ada": "2", "bob": "2"}


@pytest.mark.parametrize(("who", "name"), [(who, name) for who in TASKS for name in TASKS[who]])
def test_a_solved_task_reopens_solved(who, name):
    assert learn.restore_work(GRADING / f"hand-ins/{who}.zip")
    task, then = learn.challenge(name), TASKS[who][name]
    assert describe_cluster(task.cluster) == (then["time"], then["pods"])
    assert task.check()


def test_a_cluster_file_keeps_its_described_image_and_its_database():
    c = Cluster.open(RECORDED / "described.kubelab")
    assert c.kubectl("exec db -- wget -qO- shop:8080").strip() == "open"
    c.kubectl("exec db -- psql postgres://postgres:first@localhost -c 'select 1'")
    assert c.diagnose().state == "Healthy"
