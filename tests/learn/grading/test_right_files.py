"""The grader reads the assignment as it was written, and tells the teacher's files from answers."""

import json
from pathlib import Path

import pytest

from kubelab.learn.grading.assignment import GradingError, load_assignment
from kubelab.learn.workspace import course_files
from tests.learn.grading.hand_ins import TASK, grade, make_notebook, make_zip, write_files

pytestmark = [pytest.mark.native, pytest.mark.usefixtures("in_process")]

LESSON = """\
kind: Lesson
id: sums
title: Sums
exercises:
  late: {text: a doubler, parameters: [n], check: checks.late, points: 3}
  early: {text: a doubler, parameters: [n], check: checks.early}
  name: {text: a ConfigMap, takes: manifest, check: checks.name}
"""
CHECKS = """\
import json
from pathlib import Path
from kubelab.learn.checks import require_manifest
CASES = json.loads(Path("cases.json").read_text())
def early(answer, seed):
    assert all(answer(n) == 2 * n for n in CASES)
def late(answer, seed):
    Path("scratch").touch()
    for path in Path("more").iterdir():
        assert all(answer(n) == 2 * n for n in json.loads(path.read_text()))
def name(answer, seed):
    assert require_manifest(answer)[0]["metadata"]["name"] == Path("name.txt").read_text()
"""
MANIFEST = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"
TEACHER = {
    "lesson.yaml": LESSON,
    "checks.py": CHECKS,
    "cases.json": "[2, 5]",
    "more/a.json": "[2, 5]",
    "name.txt": "shop",
    "factor.txt": "0",
    "map.yaml": MANIFEST % "todo",
}
SOLVE = """\
from pathlib import Path
from kubelab.learn import check, hint
hint("sums/early")
def double(n): return {}
check("sums/early", double); check("sums/late", double); check("sums/name", "map.yaml")
"""


def test_checks_read_the_teachers_files_and_answers_read_the_students():
    write_files(Path("sums"), TEACHER)
    copy = TEACHER | {"cases.json": "[2]", "more/a.json": "[2]", "name.txt": "todo"}
    right = {
        "a.ipynb": make_notebook(SOLVE.format("n * int(Path('factor.txt').read_text())")),
        "factor.txt": "2",
        "map.yaml": MANIFEST % "shop",
        "more/old.json": '["stale", null]',
    }
    overwrite = "import pathlib; pathlib.Path('more/a.json').write_text('[2]')"
    files = {
        "wrong.zip": make_zip(copy | {"a.ipynb": make_notebook(SOLVE.format("n * n"))}),
        "writes.ipynb": make_notebook(overwrite, SOLVE.format("n * n")),
        "right.zip": make_zip(copy | right),
        "manifest.yaml": MANIFEST % "shop",
        "unfinished.ipynb": make_notebook(SOLVE.format("...")),
    }
    rows = grade(Path(), "sums", files)
    points = {name: row["points"] for name, row in rows.items()}
    assert points == {"wrong": "0", "writes": "0", "right": "5", "manifest": "1", "unfinished": "0"}
    assert "used the teacher's cases.json" in rows["wrong"]["comments"]
    assert "Not attempted" in rows["unfinished"]["comments"]
    assert not Path("sums/scratch").exists()


@pytest.mark.slow
def test_a_whole_course_folder_is_graded_like_the_answer_in_it():
    course = course_files.read_course() | {"docs/removed.md": b"Run `kubectl get pods`."}
    write_files(Path("course"), course)
    course_files.write_record(Path("course"))
    course[course_files.RECORD_NAME] = Path("course", course_files.RECORD_NAME).read_bytes()
    write_files(Path(), {"week3/setting.yaml": TASK})
    answer = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shop"}}
    edited = {"manifests/0-web.yaml": json.dumps(answer | {"data": {"color": "plum"}})}
    files = {f"untouched/my course/{name}": data for name, data in course.items()}
    files["solved.zip"] = make_zip(course | edited)
    rows = grade(Path(), "week3/setting,07.1,07.3", files)
    assert {name: row["points"] for name, row in rows.items()} == {"solved": "1", "untouched": "0"}
    assert "docs/" not in rows["solved"]["comments"]
    assert "only the files that were handed out" in rows["untouched"]["comments"]


def test_another_lesson_is_not_run_for_a_word_in_the_id_of_a_challenge():
    notebook = json.loads(make_notebook("raise ValueError('pending')")) | {"nbformat": 4}
    rows = grade(Path(), "07/pending", {"al/14-kube-proxy.ipynb": json.dumps(notebook)})
    assert "not part of this assignment" in rows["al"]["comments"]


def load(text):
    write_files(Path(), {"a.yaml": text})
    title, items = load_assignment("a.yaml")
    return title, {item.id: item.points for item in items}


@pytest.mark.parametrize(
    ("items", "points"),
    [
        ("[{id: 07.2, points: 5}, 07]", (1, 5, 1)),
        ("[07, {id: 07.2, points: 5}]", (1, 5, 1)),
        ("[{id: 07.2, points: 0.5}, {id: 7, points: 2}, 07.1]", (2, 0.5, 2)),
        ("[&a {id: 07.1, points: 2}, {<<: *a, id: 07.2}, 07.3]", (2, 2, 1)),
    ],
)
def test_stated_points_hold_in_any_order(items, points):
    assert load(f"items: {items}")[1] == dict(zip(("07.1", "07.2", "07.3"), points, strict=True))


def test_an_entry_without_points_keeps_those_of_the_lesson():
    write_files(Path("sums"), TEACHER)
    assert load("items: [{id: sums/late}]")[1] == {"sums/late": 3}


@pytest.mark.parametrize("title", ["Weeks 3, 4, 5", "Lab 3, 2027", "1.10", "No"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
def test_titles_and_ids_are_read_as_written(title, newline):
    text = newline.join(["---", f"title: {title}", "items:", "- 08.2", "- id: 07.1", ""])
    assert load(text) == (title, {"08.2": 1, "07.1": 1})


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("items: [07]\nitems: [08]", "a.yaml:2: duplicate key `items`"),
        ("items:\n- id: 07\n  points: 2\n  id: 08", "a.yaml:4: duplicate key `id`"),
        ("items: [07]\n---\nitems: [08]", "several documents"),
        ("items: [{id: 07.2, points: 2}, {id: 07.2, points: 5}]", "both 2 and 5 points"),
        ("items: [{id: 07, points: }]", "a positive number"),
        ("items:\n- 07\n-\n", "an item has the fields"),
        ("items: [a/week3/setting, b/week3/setting]", "have the same ID"),
    ],
)
def test_an_ambiguous_assignment_is_refused(text, message):
    write_files(Path(), {"a/week3/setting.yaml": TASK, "b/week3/setting.yaml": TASK})
    with pytest.raises(GradingError, match=message):
        load(text)
