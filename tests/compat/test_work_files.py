"""The work files and notebooks of every earlier release restore with their files and marks."""

import json
import shutil
import sys
import zipfile
from functools import partial
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.packs.results import progress
from kubelab.learn.tasks import attempts
from kubelab.learn.workspace import student
from tests.compat.marks import assert_marks
from tests.support.tiers import mark_promises

HERE = Path(__file__).parent
WORK_FILES = sorted(HERE.glob("*/grading/hand-ins/*.zip"))
# Each release's own test grades all of its files, so CI grades only these again after a restore.
ONE_PER_FORMAT = [
    HERE / f"{release}/grading/hand-ins/{name}.zip"
    for release, name in (("d0e8e25", "cat"), ("2aaac4d", "hal"), ("d3f7de2", "eve"))
]
NOTEBOOKS = [
    path
    for path in sorted(HERE.glob("*/grading/hand-ins/*.ipynb"))
    if attempts.read_notebook(path.read_text("utf-8"))
]


def name_case(path):
    return f"{path.parents[2].name}-{path.name}"


@pytest.fixture(autouse=True)
def _course(tmp_path, monkeypatch):
    (tmp_path / "course").mkdir()
    monkeypatch.chdir(tmp_path / "course")
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    for name in ("KUBELAB_STILL", "KUBELAB_PROGRESS", student.SEED_VARIABLE):
        monkeypatch.setenv(name, "")


def read_work(path):
    with zipfile.ZipFile(path) as archive:
        names = [n for n in archive.namelist() if "kubelab-" not in n and "/versions/" not in n]
        entries = progress.parse_entries(archive.read(progress.FILE))
        entries.pop(student.SEED_ENTRY, None)
        metadata = json.loads(archive.read("kubelab-work.json"))
        del metadata["version"]
        return {name: archive.read(name) for name in names}, entries, metadata


@pytest.mark.parametrize("path", WORK_FILES, ids=name_case)
def test_a_work_file_is_saved_again_with_the_same_files_progress_and_seed(path):
    assert learn.restore_work(path) and learn.restore_work(path) and learn.save_work("../new.zip")
    assert read_work("../new.zip") == read_work(path)


@pytest.mark.parametrize("path", NOTEBOOKS, ids=name_case)
def test_a_running_notebook_keeps_its_attempts_apart_from_the_folder(path, monkeypatch):
    monkeypatch.setenv("JPY_SESSION_NAME", shutil.copy(path, "lesson.ipynb"))
    learn.report()
    saved = [one for one in attempts.read_notebook(path.read_text("utf-8")) if one.has_work]
    record = attempts.build_output(one.item for one in saved)[attempts.MIME_TYPE]
    assert set(saved) <= set(map(attempts.Attempt.from_json, record["attempts"]))
    assert not any(progress.get_progress_store().entries.values())


@pytest.mark.parametrize("path", NOTEBOOKS, ids=name_case)
def test_a_notebook_brings_its_solved_attempts(path):
    assert learn.restore_work(path)
    solved = {one for one in attempts.read_notebook(path.read_text("utf-8")) if one.claims_solved}
    assert solved <= set(attempts.read_progress(progress.get_progress_store().entries))


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.native
@pytest.mark.skipif(sys.platform == "win32", reason="grading needs Unix")
@pytest.mark.parametrize("path", mark_promises(WORK_FILES, ONE_PER_FORMAT), ids=name_case)
def test_a_restored_work_file_gets_the_points_of_its_release(path, tmp_path):
    grading = shutil.copytree(path.parents[1], tmp_path / "grading")
    shutil.rmtree(grading / "hand-ins")
    (grading / "hand-ins").mkdir()
    assert learn.restore_work(path) and learn.save_work(grading / "hand-ins" / path.name)
    options = {"hand_ins": grading / "hand-ins", "assignment": grading / "assignment.yaml"}
    assert path.stem in assert_marks(path.parents[1], tmp_path / "out", "--run-code", **options)


@pytest.mark.slow
@pytest.mark.parametrize("file", ["ada.zip", "bob.ipynb"])
def test_the_same_old_file_changes_nothing_after_start_over(file):
    path = HERE / "d0e8e25/grading/hand-ins" / file
    shutil.copytree(path.parents[1] / "week6", "week6")
    assert learn.restore_work(path)
    stored = attempts.read_progress(progress.get_progress_store().entries)
    solved = next(one for one in stored if one.claims_solved and "/" in one.item)
    learn.set_seed(solved.seed)
    open_task = (
        learn.challenge if solved.in_workbench else partial(learn.practice, seed=solved.seed)
    )
    task = open_task(solved.item)
    task.session.folder.write({"new.txt": "mine"})
    files = task.again().session.folder.read()
    assert learn.restore_work(path)
    task = open_task(solved.item)
    assert task.session.folder.read() == files and not task.session.journal.list_work()
