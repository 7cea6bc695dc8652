"""The work on a lesson's web page survives reloads and other tabs, and counts as in a notebook."""

import json
from base64 import b64encode
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.course import APP_LESSONS, CORE_FOLDER, CORE_LESSONS
from kubelab.learn.packs.loading.lesson_file import read_lesson_file
from kubelab.learn.packs.results.progress import FILE, format_entries, get_progress_store
from kubelab.learn.playground import lesson_page, worker
from kubelab.learn.saved_work import work_file
from kubelab.learn.tasks import attempts
from kubelab.learn.workspace import student
from tests.learn.grading.hand_ins import grade, make_notebook, make_zip, write_files
from tests.project.site.lesson_reader import Reader, format_solution
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.usefixtures("in_process")]

TASK = "scheduler/gpu"


@pytest.fixture
def enter(monkeypatch, tmp_path):
    """Return a function that makes a folder the course folder."""
    monkeypatch.setattr(worker, "page", worker.page)
    monkeypatch.delenv("KUBELAB_STILL", raising=False)

    def enter_folder(name):
        (tmp_path / name).mkdir(exist_ok=True)
        monkeypatch.chdir(tmp_path / name)
        monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / name / FILE))

    enter_folder("notebook")
    return enter_folder


@pytest.fixture
def open_tab(enter, tmp_path):
    class Tab(Reader):
        def __init__(self, name, copy=None):
            lesson_page.start(str(tmp_path / name))
            super().__init__()
            if copy:
                self.ask("load", file=copy["file"])

        def post(self, **message):
            worker.page = self.page
            enter(self.page.folder)
            return super().post(**message)

    return Tab


@pytest.mark.parametrize(
    "lesson",
    [
        *mark_others(CORE_LESSONS, "sweep", keep=1),
        *mark_others(mark_others(APP_LESSONS, "sweep", keep=1), "slow", keep=0),
        pytest.param("your-app", marks=pytest.mark.slow),
        pytest.param("ops-access", marks=pytest.mark.sweep),
        pytest.param("ops-maintenance", marks=pytest.mark.slow),
    ],
)
def test_a_hand_in_is_graded_and_restored_as_from_a_notebook(open_tab, enter, tmp_path, lesson):
    (name,) = packs.list_ids(read_lesson_file(CORE_FOLDER / lesson))[1]
    task = learn.challenge(name)
    task.session.folder.write(task.item.solution_files)
    task.journal.type("feed", format_solution(task.item))
    assert task.check() and learn.save_work("work.zip")
    files = {"notebook.zip": Path("work.zip").read_bytes()}
    tab = open_tab("page")
    tab.open("task", name)
    tab.send("task", do="save", name="notes.txt", text="mine")
    files["unsolved.zip"] = tab.hand_in()
    tab = open_tab("reloaded", tab.copy)
    tab.solve(name)
    assert tab.copy["tasks"] == {name: True}
    files["page.zip"] = open_tab("next lesson", tab.copy).hand_in()
    points = {student: row["points"] for student, row in grade(tmp_path, name, files).items()}
    assert points["page"] == points["notebook"] != points["unsolved"] == "0"
    enter("jupyter")
    assert learn.restore_work(tmp_path / "class/page.zip")
    state = learn.challenge(name).get_state()
    assert state["solved"] and state["texts"]["notes.txt"] == "mine\n"


@pytest.mark.sweep
def test_each_of_a_lessons_three_tasks_earns_its_own_point(open_tab, tmp_path):
    names = packs.list_ids(read_lesson_file(CORE_FOLDER / "ops-troubleshooting"))[1]
    for name in names:
        task = learn.challenge(name)
        task.journal.type("feed", format_solution(task.item))
        assert task.check()
    assert learn.save_work("work.zip")
    files = {"notebook.zip": Path("work.zip").read_bytes()}
    tab = open_tab("page")
    tab.solve(names[1])
    files["one.zip"] = tab.hand_in()
    tab = open_tab("reloaded", tab.copy)
    tab.solve(names[2])
    tab.solve(names[0])
    assert tab.copy["tasks"] == dict.fromkeys(names, True)
    files["page.zip"] = tab.hand_in()
    rows = grade(tmp_path, "ops", files, "--replay-only")
    points = {student: row["points"] for student, row in rows.items()}
    assert points == {"notebook": "3", "one": "1", "page": "3"}


def test_a_page_keeps_the_parts_that_it_cannot_show(open_tab):
    student.keep_seed(7)
    write_files(Path(), {"project.ipynb": make_notebook("mine"), "my-kubernetes/übung.sh": "ls"})
    Path("my-kubernetes/übung.sh").chmod(0o755)
    answer = {"key": "a", "right": False, "sure": 3, "misconception": "order"}
    get_progress_store().add({"etcd/race": answer})
    learn.challenge("project/pod").journal.type("feed", "echo mine > shop/pod.yaml")
    assert learn.save_work("work.zip")
    data = Path("work.zip").read_bytes()
    tab = open_tab("page")
    reply = tab.restore(data)
    assert reply["succeeded"] and "cell" not in reply["text"] and "Reload" not in reply["text"]
    assert tab.copy["answers"] == {"etcd/race": {"key": "a", "right": False}}
    tab = open_tab("reloaded", tab.copy)
    tab.ask("answers", entries=tab.copy["answers"])
    assert work_file.read_work(tab.hand_in(), "") == work_file.read_work(data, "")


def test_restored_files_are_kept_although_no_progress_changes(open_tab):
    tab = open_tab("page")
    for name in ("a.txt", "b.txt"):
        tab.restore(make_zip({work_file.MANIFEST: '{"version": 1}', name: "mine"}))
    work = work_file.read_work(open_tab("reloaded", tab.copy).hand_in(), "")
    assert work.files == {"a.txt": b"mine", "b.txt": b"mine"}


def test_a_page_has_no_documents_to_reopen_after_restore(open_tab):
    tab = open_tab("page")
    tab.open("task", TASK)
    tab.send("task", do="save", name="notes.txt", text="older")
    home = open_tab("home", tab.copy)
    home.open("task", TASK)
    home.send("task", do="save", name="notes.txt", base="older\n", text="newer")
    reply = tab.restore(home.hand_in())
    assert tab.read_task()["texts"] == {"notes.txt": "newer\n"}
    assert "has replaced 1 file" in reply["text"]
    assert reply["replaced"] == []


def test_a_page_restores_a_saved_notebook(open_tab):
    learn.challenge(TASK).journal.type("feed", "echo mine > notes.txt")
    notebook = make_notebook("", data=attempts.build_output([TASK]))
    tab = open_tab("page")
    assert tab.restore(notebook.encode(), "5-scheduler.ipynb")["succeeded"]
    tab = open_tab("reloaded", tab.copy)
    tab.open("task", TASK)
    assert tab.read_task()["texts"] == {"notes.txt": "mine\n"}


def test_a_hand_in_needs_no_notebook(open_tab, tmp_path):
    tab = open_tab("page")
    tab.ask("answers", entries={"scheduler/too-big": {"key": "a", "right": False}})
    files = {"guessed.zip": tab.hand_in()}
    tab.solve(TASK)
    files["solved.zip"] = tab.hand_in()
    files["forged.json"] = format_entries({TASK: {"passed": True}})
    files[f"damaged/{FILE}"] = '{"entries": {'
    files[f"newer/{FILE}"] = '{"entries": {}, "version": 99}'
    rows = grade(tmp_path, "scheduler", files)
    points = {student: row["points"] for student, row in rows.items()}
    assert points == {"guessed": "0", "solved": "1", "forged": "", "damaged": "", "newer": ""}
    assert rows["solved"]["comments"] == ""
    assert rows["guessed"]["comments"] == f"{TASK}: No answer was handed in."


def test_answers_on_recordings_are_recorded_as_in_a_notebook(open_tab):
    name = "scheduler/too-big"
    for letter in "ac":
        learn.what_if(name).guess(letter)
    expected = get_progress_store().entries[name]
    tab = open_tab("page")
    entry = {key: expected[key] for key in ("key", "right", "first")}
    tab.ask("answers", entries={name: entry, "damaged": 7, TASK: {"passed": True}})
    tab.open("figure", name, step=1, choice="b")
    assert work_file.read_work(tab.hand_in(), "").entries == {name: expected}


def test_a_report_restores_answers_that_no_work_file_has(open_tab):
    entries = {"etcd/race": {"key": "b", "right": True, "first": {"key": "a", "right": False}}}
    tab = open_tab("report")
    content = {"do": "answers", "progress": json.dumps({"version": 1, "entries": entries})}
    tab.post(to=tab.ask("report", lesson="etcd")["id"], content=content)
    assert work_file.read_work(tab.hand_in(), "").entries == entries
    assert tab.copy["summary"].startswith("your progress on 1 item")


def test_tabs_that_take_turns_share_their_files(open_tab):
    first = open_tab("first")
    first.open("task", TASK)
    first.type("echo one > a.txt; echo gone > b.txt")
    second = open_tab("second", first.copy)
    second.open("task", TASK)
    second.type("echo two > a.txt; rm b.txt")
    first.ask("load", file=second.copy["file"])
    assert first.read_task()["texts"] == {"a.txt": "two\n"}


def test_tabs_that_write_at_once_lose_nothing(open_tab):
    tabs = {name: open_tab(name) for name in ("first", "second")}
    for name, tab in tabs.items():
        tab.open("task", TASK)
        tab.type(f"echo {name} > both.txt; echo > {name}.txt; kubectl create namespace {name}")
    first, second = tabs.values()
    second.ask("load", file=first.copy["file"])
    assert second.copy["loaded"] == first.copy["digest"]
    work = work_file.read_work(open_tab("third", second.copy).hand_in(), "")
    files = {Path(name).stem: data for name, data in work.files.items()}
    assert files in [{"both": f"{name}\n".encode(), name: b"\n"} for name in tabs]
    for name in tabs:
        assert any(path.endswith(f"{name}.txt") for path in work.files | work.task_records)
        assert f"{name}\n".encode() in (work.files | work.task_records).values()
        assert f"create namespace {name}" in str(work.entries[TASK]["attempts"])


def test_a_newer_copy_is_refused_and_does_not_count_as_loaded(open_tab):
    tab = open_tab("page")
    file = b64encode(make_zip({work_file.MANIFEST: '{"version": 99}'})).decode()
    assert "format 99" in tab.post(ask=1, what="load", **{"with": {"file": file}})["value"]["error"]
    tab.ask("answers", entries={"etcd/race": {"key": "a", "right": False}})
    assert tab.copy["loaded"] == ""


@pytest.mark.parametrize("has_written", [False, True])
def test_an_idle_tab_follows_every_change_in_another(open_tab, has_written):
    idle = open_tab("idle")
    idle.open("task", TASK)
    if has_written:
        idle.type("echo zero > a.txt")
    busy = open_tab("busy", idle.copy)
    busy.open("task", TASK)
    for line in ("echo one > a.txt", "echo two > a.txt", "mv a.txt b.txt"):
        busy.type(line)
        idle.ask("load", file=busy.copy["file"])
        assert idle.read_task()["texts"] == busy.read_task()["texts"] != {}
    # It has nothing to send back.
    assert idle.copy["loaded"] != busy.copy["digest"]


def test_a_page_mentions_an_earlier_pass_without_a_folder(open_tab):
    tab = open_tab("page")
    tab.solve(TASK)
    tab.send("task", do="save", name="notes.yaml", text="# mine")
    tab.type("kubectl create namespace later")
    tab = open_tab("reloaded", tab.copy)
    tab.open("task", TASK)
    alert = tab.read_task()["alert"]
    assert lesson_page.PAGE_LABELS["earlier_pass"] in alert and "folder" not in alert


def test_a_story_that_was_played_without_its_question_gets_no_answer(open_tab):
    tab = open_tab("page")
    asked, played = (
        tab.open("figure", "tour/deploy", step=1000, asks=asks)["head"]["experiment"]
        for asks in (True, False)
    )
    assert asked["answer"] and played == {"suggestion": asked["suggestion"]}
