"""Tests for the teaching tools: answer keys by seed, and nbgrader assignments."""

from __future__ import annotations

import json
import re
from itertools import pairwise

import pytest

from kubelab.cli import main as cli
from kubelab.learn.__main__ import main
from kubelab.learn.decks.slides import find_teaching_notes
from kubelab.learn.lessons.scaffold import create_lesson
from kubelab.learn.packs import course
from kubelab.learn.packs.lesson_choice import choose_lesson
from kubelab.learn.packs.loading.lesson_file import read_lesson_file
from kubelab.learn.tables.loading import load_table
from kubelab.learn.teacher import guide
from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow

GUIDE = ROOT / "docs/teaching"
NOTEBOOK = str(ROOT / "notebooks/more/node-failure.ipynb")


def test_answer_table_has_a_column_per_seed(capsys):
    assert main(["answers", "7", "--seeds", "1"]) == 0
    output = capsys.readouterr()
    assert "7 means lesson 07" in output.err and "write `kube-proxy`" in output.err
    rows = output.out.splitlines()
    assert rows[0].startswith("07 ") and "seed 0" in rows[1] and len(rows) >= 5
    assert any((row.startswith("07.a") and "fits" in row) or "3 free" in row for row in rows)


def test_assignment_has_graded_cells_and_no_solutions(tmp_path):
    target = tmp_path / "source" / "17.ipynb"
    assert main(["assignment", NOTEBOOK, str(target)]) == 0
    cells = json.loads(target.read_text("utf-8"))["cells"]
    marks = [cell["metadata"]["nbgrader"] for cell in cells if "nbgrader" in cell["metadata"]]
    assert [one["grade_id"] for one in marks if one["solution"]] == [
        "answer-17-1",
        "answer-17-2",
        "answer-17-3",
    ]
    graded = [one for one in marks if one["grade"]]
    assert len(graded) == 3 and all(one["locked"] and one["points"] for one in graded)
    # Folded explanations stay. Solutions appear only between the markers that nbgrader strips.
    text = "\n".join("".join(cell["source"]) for cell in cells)
    text = re.sub(r"BEGIN SOLUTION.*?END SOLUTION", "", text, flags=re.S)
    assert "<summary>Solution" not in text and "../figures" not in text
    assert "tolerationSeconds: 30" not in text
    assert not any("solution" in cell["metadata"].get("tags", ()) for cell in cells)


def test_guide_matches_the_notebooks():
    remedy = "after a change of notebooks: python -m kubelab.learn guide notebooks docs/teaching"
    page = (GUIDE / guide.PAGE).read_text("utf-8")
    assert guide.render_answers(page) == page, remedy
    notes = (GUIDE / guide.NOTES_PAGE).read_text("utf-8")
    assert guide.render_notes(notes) == notes, remedy


def test_each_lesson_in_more_has_teaching_notes():
    assert list(load_table("teaching_notes")) == list(course.NUMBERED_LESSONS)
    for number in course.NUMBERED_LESSONS:
        lesson = choose_lesson(number)
        settings = read_lesson_file(lesson.folder) if lesson.folder else None
        notes = find_teaching_notes(lesson.find_notebook(), settings)
        assert list(notes)[-3:] == ["Common mistake", "Board", "Variation"]


@pytest.mark.sweep
def test_a_plan_prints_the_teaching_notes(tmp_path):
    assert cli.main(["lesson", "plan", "0", "-o", str(tmp_path / "plan.html")]) == 0
    page = (tmp_path / "plan.html").read_text("utf-8")
    assert "<b>Variation:</b> Have learners translate a <code>docker run</code>" in page


def test_your_own_lesson_does_not_get_the_notes_of_its_namesake(tmp_path):
    create_lesson(tmp_path / "raft")
    assert not find_teaching_notes(
        tmp_path / "raft/raft.ipynb", read_lesson_file(tmp_path / "raft")
    )


def test_the_first_lesson_lasts_50_minutes():
    text = (GUIDE / "notebooks.md").read_text("utf-8")
    plan = re.findall(r"^\| (\d+)–(\d+) \|.*\| (.+) \|$", text, re.M)
    assert plan[0][0] == "0" and plan[-1][1] == "50"
    assert all(one[1] == other[0] for one, other in pairwise(plan))


@pytest.mark.parametrize(
    "args", [["answers", "77"], ["answers", "dns"], ["assignment", "none.ipynb", "x.ipynb"]]
)
def test_unknown_name_prints_an_error_and_exits_with_1(args, capsys):
    assert main(args) == 1
    assert capsys.readouterr().err.startswith("error: ")
