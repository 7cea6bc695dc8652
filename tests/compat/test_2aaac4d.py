"""What release 2aaac4d stored opens with its files, and its hand-ins keep their marks.

`2aaac4d/record.py` recorded it, and describes what each student did.
"""

import json
import shutil
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.playground import lesson_page, worker
from kubelab.learn.workspace import student
from kubelab.node.programs.pyapp import compiler
from tests.compat.marks import assert_marks
from tests.compat.test_47a4464 import describe_cluster
from tests.project.site.lesson_reader import Reader
from tests.project.site.test_lab import Browser
from tests.support.tiers import mark_others

RECORDED = Path(__file__).parent / "2aaac4d"
GRADING = RECORDED / "grading"
TASKS, VISITS, BROWSER = (
    json.loads((RECORDED / f"{name}.json").read_text())
    for name in ("tasks", "playground", "browser")
)
HAND_INS = {path.stem: path for path in sorted((GRADING / "hand-ins").iterdir())}
SEEDS = {"ada": 7, "bob": 3}
# Kubernetes 1.37 checks an edited autoscaler at once, so this pod is created at another moment.
# No recorded command names it.
RENAMED = {"web-85857f986-2b5kc": "web-85857f986-gnmtx"}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """A student's folder, with the pack that the teacher handed out."""
    shutil.copytree(GRADING / "week7", tmp_path / "week7")
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.setenv(student.SEED_VARIABLE, "")
    # A playground or a lesson's page replaces these two.
    monkeypatch.setattr(compiler, "compile_source", compiler.compile_source)
    monkeypatch.setattr(worker, "page", worker.page)
    return tmp_path


@pytest.mark.promise
@pytest.mark.native
@pytest.mark.slow
def test_the_hand_ins_keep_their_marks(folder, capsys):
    assert_marks(GRADING, folder / "out")
    assert " share work on " not in capsys.readouterr().out


def check_task(owner, name):
    task, expected = learn.challenge(name), TASKS[owner][name]
    pods = {RENAMED.get(pod, pod): node for pod, node in expected["pods"].items()}
    assert describe_cluster(task.cluster) == (expected["time"], pods)
    state = task.get_state()
    assert (state["texts"], bool(state["solved"])) == (expected["files"], bool(expected["solved"]))
    return task


def read_versions(task):
    files = task.session.folder
    return [files.read_version(one.number) for one in files.list_versions()]


@pytest.mark.parametrize("source", ["task folders", "work file"])
@pytest.mark.parametrize("name", mark_others(TASKS["ada"], "sweep", keep=["week7/color"]))
def test_a_task_reopens_with_its_cluster_files_and_versions(name, source):
    if source == "task folders":
        shutil.unpack_archive(RECORDED / "folder.zip")
    else:
        assert learn.restore_work(HAND_INS["ada"])
    learn.set_seed(SEEDS["ada"])
    assert read_versions(check_task("ada", name)) == TASKS["ada"][name]["versions"]


@pytest.mark.parametrize("owner", ["hal", "ivy"])
def test_work_that_was_adopted_or_merged_reopens_as_it_was(owner):
    assert learn.restore_work(HAND_INS[owner])
    (name,) = TASKS[owner]
    assert read_versions(check_task(owner, name)) == TASKS[owner][name]["versions"]


@pytest.mark.parametrize("way", ["run", "restore"])
def test_a_notebook_carries_its_work_to_an_empty_folder(way, folder, monkeypatch):
    notebook = shutil.copy(HAND_INS["bob"], folder)
    if way == "run":
        monkeypatch.setenv("JPY_SESSION_NAME", notebook)
    else:
        assert learn.restore_work(notebook)
    for name in TASKS["bob"]:
        assert check_task("bob", name).sitting.seed == SEEDS["bob"]


@pytest.mark.parametrize("name", VISITS)
def test_a_last_visit_opens_with_its_files_and_can_be_shared_again(name):
    expected, browser = VISITS[name], Browser()
    record = expected["last_visit"]
    assert not browser.ask("restore", link=record["link"], trusted=record["isTrusted"])["differs"]
    assert describe_cluster(browser.page.cluster) == (expected["time"], expected["pods"])
    assert browser.ask("open")["whole"]
    if expected["checks"]:
        assert browser.check() == expected["checks"]
    for one in (browser, browser.share()):
        for path, text in expected["files"].items():
            assert one.ask("files", path=path)["text"] == text


def test_the_playground_opens_a_task_with_the_files_that_the_browser_kept():
    expected, browser = VISITS["solved"], Browser()
    kept = expected["task_files"]
    browser.ask("reset", item="cka/node-port", kept=kept)
    assert browser.ask("files", path="service.yaml")["text"] == expected["files"]["service.yaml"]
    record = browser.ask("keep", item="cka/node-port", kept=kept)["record"]
    assert record["earlier"] == kept["earlier"] != []


@pytest.mark.slow
def test_a_lessons_page_opens_the_browsers_copy(folder):
    lesson_page.start(str(folder / "course"))
    reader = Reader()
    assert reader.ask("load", file=BROWSER["copy"]["file"]) == {}
    reader.open("task", "app-storage/keep-data")
    reader.send("task", do="check")
    task = reader.read_task()
    assert task["solved"] and task["texts"]["notes.txt"] == "Cat's notes\n"
