"""The core lessons and the project are graded without running a student's code."""

import json
import re

import pytest

from kubelab import learn
from kubelab.learn.grading.assignment import load_assignment
from kubelab.learn.packs import attempts, course, progress
from kubelab.learn.whatif.menu import load_question
from tests.learn.grading.hand_ins import grade, make_notebook
from tests.learn.grading.student import open_notebook
from tests.learn.project import student as project

pytestmark = [pytest.mark.native, pytest.mark.usefixtures("in_process", "magics")]

TASK, UNTOUCHED = "scheduler/gpu", "dns/fewer-queries"
FLAGGED = ""


def solve(task):
    for line in task.item.solution.text.splitlines():
        task.journal.type("feed", line)
    assert task.check()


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


def test_an_answer_in_python_is_flagged_until_the_teacher_lets_it_run(tmp_path, capsys):
    code = f"from kubelab import learn\nt = learn.challenge({TASK!r})\n"
    files = {"ada.py": code + "t.cluster.terminal(t.item.solution.text)", "bob.ipynb": "{"}
    rows = grade(tmp_path, TASK, files)
    assert [row["points"] for row in rows.values()] == [FLAGGED, FLAGGED]
    assert "--run-code" in rows["ada"]["comments"]
    assert grade(tmp_path, TASK, files, "--run-code")["ada"]["points"] == "1"
    assert "contain code" in capsys.readouterr().err


def test_an_exercise_is_flagged_if_its_code_may_not_run(tmp_path):
    files = {"ada.ipynb": make_notebook('check("07.1", c)', data={})}
    assert grade(tmp_path, "07.1", files, "--no-run-code")["ada"]["review"] == "07.1"


def test_a_shipped_notebook_with_one_more_cell_is_a_plain_zero(tmp_path):
    files = {}
    for name in course.NAMED_LESSONS:
        notebook = json.loads((course.NOTEBOOKS / course.NOTEBOOK_FILES[name]).read_bytes())
        notebook["cells"].append({"cell_type": "code", "metadata": {}, "source": "1"})
        files[f"ada/{course.NOTEBOOK_FILES[name]}"] = json.dumps(notebook)
    row = grade(tmp_path, "core,project", files)["ada"]
    assert row["points"] == "0"
    assert row["comments"].count("Not attempted.") == len(load_assignment("core,project").items)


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
    assert "warning" not in capsys.readouterr().err
    assert grade(tmp_path / "no roster", "project", {"bob.zip": relabeled})["bob"]["points"] == "1"
