"""The core lessons and the project are graded without running a student's code."""

import json
import re
from unittest.mock import Mock

import pytest

from kubelab import learn
from kubelab.learn.grading.assignment import load_assignment
from kubelab.learn.grading.tasks import AssignedTasks
from kubelab.learn.packs import course
from kubelab.learn.packs.results import progress
from kubelab.learn.tasks import attempts
from kubelab.learn.whatif.menu import load_question
from kubelab.node.programs.pyapp import compiler
from tests.learn.grading.hand_ins import encode_link, grade, make_link, make_notebook, write_files
from tests.learn.grading.student import open_notebook
from tests.learn.project import student as project
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.native, pytest.mark.usefixtures("in_process", "magics")]

TASK, UNTOUCHED = "scheduler/gpu", "dns/fewer-queries"
FLAGGED = ""


def solve(task):
    for line in task.item.solution.text.splitlines():
        task.journal.type("feed", line)
    assert task.check()


@pytest.mark.sweep
@pytest.mark.slow
def test_no_cell_runs_even_if_a_task_was_not_attempted(tmp_path, capsys):
    trace = tmp_path / "ran"
    with open_notebook(tmp_path / "student") as student:
        student.run(f"open({str(trace)!r}, 'w').close()")
        solve(student.run(f"challenge({TASK!r})"))
        student.run(f"challenge({UNTOUCHED!r}, tab='dns')")
        # Jupyter also saves the task's card, which has the record.
        for cell, name in zip(student.cells[-2:], (TASK, UNTOUCHED), strict=True):
            cell["outputs"].append({"data": attempts.build_output([name])})
        files = student.list_hand_ins()
    trace.unlink()
    files["both/extra.py"] = student.cells[1]["source"]
    rows = grade(tmp_path, "core", files)
    assert {(row["points"], row["possible"]) for row in rows.values()} == {("1", "9")}
    assert f"{UNTOUCHED}: Not attempted." in rows["cleared"]["comments"]
    assert not trace.exists() and "warning" not in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize(
    "opening",
    mark_others(
        [
            f"t = learn.challenge({TASK!r})",
            f"name = {TASK!r}\nt = learn.challenge(name)",
            f"from kubelab.learn import challenge as begin\nt = begin({TASK!r})",
        ],
        "sweep",
        keep=1,
    ),
)
def test_an_answer_in_python_earns_its_mark_only_with_run_code(tmp_path, opening):
    code = f"from kubelab import learn\n{opening}\nt.cluster.terminal(t.item.solution.text)"
    files = {"ada.py": code, "bob.ipynb": "{"}
    rows = grade(tmp_path, TASK, files, runs_code=False)
    assert [row["points"] for row in rows.values()] == [FLAGGED, FLAGGED]
    assert "--run-code" in rows["ada"]["comments"]
    assert [row["points"] for row in grade(tmp_path, TASK, files).values()] == ["1", FLAGGED]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "cause"),
    [("pod gone", 'pods "gone" not found'), ("node node-2", "Not true yet: node-1 is labeled")],
)
def test_work_in_cells_goes_to_review_with_the_cells_own_failure(tmp_path, changed, cause):
    task = """\
kind: Task
title: Two changes
text: Create a ConfigMap, and label node-1.
start: {nodes: 2, with: {dns: false}}
checks:
- {that: the ConfigMap exists, kubectl: get configmap mine -o name, says: configmap/mine}
- {that: node-1 is labeled, kubectl: get nodes -l a=b -o name, says: node/node-1}
solution: |
  kubectl create configmap mine
  kubectl label node node-1 a=b
"""
    write_files(tmp_path, {"week/two.yaml": task, "student/week/two.yaml": task})
    with open_notebook(tmp_path / "student") as student:
        student.run("t = challenge('week/two'); c = t.cluster")
        student.kubectl("create configmap mine")
        student.kubectl("label node node-1 a=b")
        assert student.run("t.check()")
        # The cell then does something else for the grader than it did for the student.
        notebook = student.get_notebook().replace("node node-1 a=b", f"{changed} a=b")
    row = grade(tmp_path, "week", {"ada.ipynb": notebook}, runs_code=False)["ada"]
    assert row["points"] == FLAGGED and row["comments"].count("--run-code") == 1
    row = grade(tmp_path, "week", {"ada.ipynb": notebook})["ada"]
    assert row["points"] == FLAGGED
    reason = row["comments"].partition("outside the widget. ")[2]
    assert cause in reason and "the ConfigMap exists" not in reason


@pytest.mark.sweep
def test_running_code_is_suggested_only_if_there_is_some(tmp_path):
    with open_notebook(tmp_path / "student") as student:
        student.run(f"t = challenge({TASK!r})")
        student.run("t.cluster.terminal(t.item.solution.text)")
        assert student.run("t.check()")
        files = student.list_hand_ins()
    rows = grade(tmp_path, TASK, files, runs_code=False)
    assert rows["progress"]["points"] == rows["both"]["points"] == FLAGGED
    assert "outside the widget" in rows["progress"]["comments"]
    assert "--run-code" in rows["both"]["comments"]
    assert "--run-code" not in rows["progress"]["comments"]


@pytest.mark.parametrize("options", [[], ["--replay-only"]])
@pytest.mark.parametrize("assignment", ["ckad/cron-job", "07.1", "build/scheduler", "incident 3"])
def test_no_code_runs_unless_the_teacher_asks(tmp_path, assignment, options):
    trace = tmp_path / "ran"
    code = f"open({str(trace)!r}, 'w').close()"
    files = {"ada.py": code, "bob.ipynb": make_notebook(f"!touch {trace}", data={})}
    grade(tmp_path, assignment, files, *options, runs_code=False)
    assert not trace.exists()


@pytest.mark.parametrize(
    ("assignment", "name", "code"),
    [
        ("07.1", "work.py", 'for n in (1, 2): check(f"07.{n}", c)'),
        ("07.1", "work.py", 'check("07." + "1", c)'),
        ("07.1", "work.py", "from kubelab.learn import check as submit\nsubmit(ID, c)"),
        ("07.1", "07-1.py", "answer = 3"),
        ("07.1", "work.py", "def answer(c): pass"),
        ("ckad/cron-job", "work.py", "t = learn.practice(NAME)"),
        ("ckad/cron-job", "work.py", "t = learn.practice('../ckad.zip')"),
        ("ckad/cron-job", "work.py", "t = learn.practice('Downloads/pack (1).zip')"),
        ("build/scheduler", "work.py", "from kubelab import diy\nfor c in diy.load(): diy.test(c)"),
    ],
)
def test_code_that_may_answer_an_item_without_naming_it_is_no_zero(
    tmp_path, assignment, name, code
):
    row = grade(tmp_path, assignment, {f"ada/{name}": code}, runs_code=False)["ada"]
    assert row["points"] == FLAGGED and "--run-code" in row["comments"]


def test_code_for_another_exercise_is_no_answer(tmp_path):
    rows = grade(tmp_path, "07.1,07.2", {"ada.py": 'check("07.2", c)'}, runs_code=False)
    assert (rows["ada"]["07.1"], rows["ada"]["07.2"]) == ("0", FLAGGED)


@pytest.mark.slow
@pytest.mark.parametrize("edits", [[], ["an edited text"]])
def test_an_old_link_cannot_read_or_write_the_teachers_files(tmp_path, edits):
    written, read = tmp_path / "written", tmp_path / "answer.yaml"
    task = """\
kind: Task
title: A ConfigMap
text: Create a ConfigMap.
start: {nodes: 1, do: "kubectl run box --image=busybox -- sleep 3600\\nsettle"}
checks: [{that: it exists, kubectl: get configmap mine -o name, says: configmap/mine}]
solution: kubectl create configmap mine
"""
    manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: mine}}"
    write_files(tmp_path, {"week/one.yaml": task, read.name: manifest})

    def apply(text):
        return ["view", "cluster", "", {"command": "do", "what": "apply", "text": text}]

    acts = {
        "copies": ["kubectl", f"cp box:/etc/hosts {written}", "", edits],
        "reads": ["kubectl", f"apply -f {read}", "", edits],
        "names": apply(str(read)),
        "types": apply(manifest),
    }
    links = {
        f"{name}.txt": encode_link({"item": "week/one", "acts": [[[0, 0], *act]], "end": [0, 0]})
        for name, act in acts.items()
    }
    rows = grade(tmp_path, "week", links, runs_code=False)
    assert [name for name, row in rows.items() if row["points"] == "1"] == ["types"]
    assert not written.exists()


def test_no_code_runs_for_the_project(tmp_path):
    trace = tmp_path / "ran"
    code = f"open({str(trace)!r}, 'w').close()\nt = challenge('project/pod')"
    assert grade(tmp_path, "core,project", {"ada.py": code})["ada"]["review"] == "project/pod"
    assert not trace.exists()


@pytest.mark.sweep
@pytest.mark.slow
def test_the_app_of_a_link_runs_only_with_run_code(tmp_path, monkeypatch):
    link = make_link(
        TASK,
        "echo 'print(1)' > app.py",
        r"""printf 'FROM python:3.12\nCOPY app.py .\nCMD ["python", "app.py"]\n' > Dockerfile""",
        "docker build -t app . && minikube image load app",
        "kubectl run app --image=app --image-pull-policy=Never; sleep 10",
    )
    compile_app = Mock(wraps=compiler.compile_source)
    monkeypatch.setattr(compiler, "compile_source", compile_app)
    assert grade(tmp_path / "plain", TASK, {"bob.txt": make_link(TASK)})["bob"]["points"] == "0"
    row = grade(tmp_path, TASK, {"ada.txt": link}, runs_code=False)["ada"]
    assert row["review"] == TASK and "--run-code" in row["comments"] and not compile_app.called
    assert grade(tmp_path, TASK, {"ada.txt": link})["ada"]["points"] == "0"
    assert compile_app.called


def test_a_student_may_keep_another_pack_in_a_folder_named_project():
    (item,) = load_assignment("ckad/cron-job").items
    assert AssignedTasks([item]).find_item("project/cron-job") == item


def test_an_exercise_is_flagged_if_its_code_may_not_run(tmp_path):
    files = {"ada.ipynb": make_notebook('check("07.1", c)', data={})}
    assert grade(tmp_path, "07.1", files, "--replay-only")["ada"]["review"] == "07.1"


@pytest.mark.slow
def test_a_shipped_notebook_with_one_more_cell_is_a_plain_zero(tmp_path):
    files = {}
    for name in course.NAMED_LESSONS:
        notebook = json.loads((course.NOTEBOOKS / course.NOTEBOOK_FILES[name]).read_bytes())
        notebook["cells"].append({"cell_type": "code", "metadata": {}, "source": "1"})
        files[f"ada/{course.NOTEBOOK_FILES[name]}"] = json.dumps(notebook)
    row = grade(tmp_path, "core,project", files)["ada"]
    assert row["points"] == "0"
    assert row["comments"].count("Not attempted.") == len(load_assignment("core,project").items)


@pytest.mark.slow
def test_the_overview_counts_first_predictions_and_no_mark_depends_on_them(tmp_path):
    question, files = "scheduler/too-big", {}
    for name, guesses in {"ada": "ac", "bob": "b", "cy": "b", "di": "c"}.items():
        with open_notebook(tmp_path / name) as student:
            for guess in guesses:
                learn.what_if(question, tabs=False).guess(guess)
            files[f"{name}.zip"] = student.list_hand_ins()["work.zip"]
    odd = {question: {"first": {"key": "<z>", "right": False}}, "scheduler/taint": {"first": 1}}
    files[f"ed/{progress.FILE}"] = progress.format_entries(odd)
    rows = grade(tmp_path, TASK, files)
    assert [row["points"] for row in rows.values()][:4] == ["0"] * 4
    page = (tmp_path / "out/overview.html").read_text("utf-8")
    options = load_question(question, 0).lettered
    assert f"{question}: 3 of 4 wrong" in page
    counts = re.findall(r"<b>(\d) students?:</b> (.*?)</li>", page)
    assert counts == [("2", options["b"].says), ("1", options["a"].says)]


@pytest.mark.sweep
@pytest.mark.slow
def test_the_project_counts_only_with_the_rosters_seed(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("KUBELAB_STUDENT_SEED", "")
    with open_notebook(tmp_path / "student") as student:
        learn.report("project").on_request({"do": "seed", "text": "17"})
        task = learn.challenge("project/pod")
        project.solve(task)
        assert task.check() and learn.report("project").plain().count("✓") == 1
        work = student.list_hand_ins()["work.zip"]
        learn.report("project").on_request({"do": "seed", "text": "42"})
        assert "✓" not in learn.report("project").plain()
        relabeled = student.list_hand_ins()["work.zip"]
    files = {"ada.zip": work, "bob.zip": relabeled, "seeds.csv": "ada,17\nbob,42"}
    rows = grade(tmp_path, "project", files)
    assert [(row["points"], row["review"]) for row in rows.values()] == [("1", ""), ("", task.id)]
    assert "seed 17 instead of 42. With that seed, it passes" in rows["bob"]["comments"]
    assert "seed 17, which belongs to ada." in rows["bob"]["comments"]
    assert "belongs" not in rows["ada"]["comments"]
    assert "ada" not in (tmp_path / "out/feedback/bob.txt").read_text("utf-8")
    assert "warning" not in capsys.readouterr().err
    del files["ada.zip"]
    files["seeds.csv"] = "ada,17\ncyd,42"
    assert grade(tmp_path / "unlisted", "project", files)["bob"]["review"] == task.id
    assert grade(tmp_path / "no roster", "project", {"bob.zip": relabeled})["bob"]["points"] == "1"


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("roster", [{}, {"seeds.csv": "ada,17\nbob,17"}])
def test_a_working_copy_under_another_seed_sends_a_pass_to_review(tmp_path, monkeypatch, roster):
    monkeypatch.setenv("KUBELAB_STUDENT_SEED", "")
    files = dict(roster)
    with open_notebook(tmp_path / "student") as student:
        report = learn.report("project")
        report.on_request({"do": "seed", "text": "17"})
        task = learn.challenge("project/pod")
        project.solve(task)
        assert task.check()
        for name, seed in (("ada", "17"), ("bob", "99")):
            report.on_request({"do": "seed", "text": seed})
            project.open_with_working_copy("project/deployment")
            report.on_request({"do": "seed", "text": "17"})
            files[f"{name}.zip"] = student.list_hand_ins()["work.zip"]
    rows = grade(tmp_path, task.id, files)
    assert [(row["points"], row["review"]) for row in rows.values()] == [("1", ""), ("", task.id)]
    assert "working copy was taken with seed 99" in rows["bob"]["comments"]
