"""The IDs of parts two and three name their lessons, unless a teacher already uses them."""

from pathlib import Path

import pytest

from kubelab.learn.grading.assignment import load_assignment
from kubelab.learn.grading.tasks import locate_task
from kubelab.learn.lessons.scaffold import create_lesson
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.lesson_choice import choose_lesson
from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.workspace.course_copy import update_copy, warn_if_missing


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    yield
    lesson_file.OPENED.clear()


def list_lessons(assignment):
    return tuple(item.id.partition("/")[0] for item in load_assignment(assignment).items)


def test_each_part_stands_for_its_own_tasks_in_a_copy_of_the_course():
    Path("apps").mkdir()
    Path("apps/6-jobs.ipynb").write_text("{}")
    assert list_lessons("apps") == course.APP_LESSONS
    Path("ops").mkdir()
    Path("ops/1-access.ipynb").write_text("{}")
    assert tuple(dict.fromkeys(list_lessons("ops"))) == course.OPS_LESSONS
    assert list_lessons("core") == course.CORE_LESSONS


@pytest.mark.parametrize(
    ("lesson", "file"), [("app-jobs", "apps/6-jobs.ipynb"), ("ops-access", "ops/1-access.ipynb")]
)
def test_a_lesson_is_named_by_its_id_or_its_notebook(lesson, file):
    for name in (lesson, file, Path(file).name):
        assert list_lessons(name) == (choose_lesson(name).id,) == (lesson,)


@pytest.mark.parametrize("name", ["apps", "app-jobs", "ops", "ops-access"])
def test_a_teachers_lesson_of_the_same_name_wins(name):
    create_lesson(Path(name))
    assert choose_lesson(name).is_own
    assert packs.load_pack(name).folder == Path(name).resolve()
    assert not any(item.is_core for item in load_assignment(name).items)


def write_task(path):
    path.parent.mkdir(exist_ok=True)
    path.write_text("kind: Task\ntitle: Mine\ntext: Go.\nchecks: [{that: up, kubectl: get ns}]\n")


@pytest.mark.parametrize("name", ["ops", "ops-access", "ops-access/team"])
def test_an_assignment_in_another_folder_still_means_the_teachers_pack(name):
    task = Path(name.partition("/")[0], "team.yaml")
    write_task(task)
    Path("weeks").mkdir()
    Path("weeks/9.yaml").write_text(f"items: [{name}]\n")
    (item,) = load_assignment("weeks/9.yaml").items
    assert locate_task(item)[0].folder == task.parent.resolve()


@pytest.mark.parametrize("name", ["ops", "ops-access", "ops-access/team"])
def test_a_teachers_lesson_wins_from_within_its_folder(name):
    Path("lesson.yaml").write_text(f"kind: Lesson\nid: {name.partition('/')[0]}\ntitle: Mine\n")
    write_task(Path("team.yaml"))
    (item,) = load_assignment(name).items
    assert locate_task(item)[0].folder == Path.cwd().resolve()


@pytest.mark.parametrize(
    ("part", "file"), [("apps", "app-jobs/report.yaml"), ("ops", "ops-access/peek.yaml")]
)
def test_a_lesson_outside_its_folder_says_where_its_manifests_are(capsys, part, file):
    Path("manifests").mkdir()
    warn_if_missing(f"kubectl apply -f manifests/{file}")
    assert f"`%cd {part}`" in capsys.readouterr().err


COURSE = {"glossary.md": b"terms", "ops/1-access.ipynb": b"{}", "ops/figures/a.svg": b"<svg/>"}


def read_tree(path):
    return {file: file.read_bytes() for file in (path, *path.rglob("*")) if file.is_file()}


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("ops/lesson.yaml", "kind: Lesson\nid: mine\ntitle: Mine\n"),
        ("ops/lesson.yaml", "{broken"),
        ("ops/pack.yaml", "title: Mine\n"),
        ("ops/drain.yaml", "kind: Task\ntitle: Mine\n"),
        ("ops", "my notes"),
    ],
)
def test_an_update_leaves_a_teachers_ops_alone_and_says_so_until_it_is_renamed(file, text):
    Path(file).parent.mkdir(exist_ok=True)
    Path(file).write_text(text)
    before = read_tree(Path("ops"))
    for added in (["glossary.md"], []):
        changes = update_copy(Path(), COURSE)
        assert (changes.added, read_tree(Path("ops"))) == (added, before)
        assert changes.describe()[-1].startswith("Skipped the course's lessons in ops/, because")
    Path("ops").rename("mine")
    changes = update_copy(Path(), COURSE)
    assert (changes.added, changes.skipped) == (list(COURSE)[1:], [])


def test_an_update_neither_replaces_nor_removes_files_once_ops_has_become_a_lesson():
    update_copy(Path(), COURSE)
    Path("ops/lesson.yaml").write_text("kind: Lesson\nid: ops\ntitle: Mine\n")
    before = read_tree(Path("ops"))
    update_copy(Path(), {"ops/figures/a.svg": b"<svg>new</svg>"})
    assert read_tree(Path("ops")) == before


def test_a_students_manifests_do_not_stop_an_update():
    Path("ops").mkdir()
    Path("ops/pod.yaml").write_text("apiVersion: v1\nkind: Pod\n")
    assert update_copy(Path(), COURSE).added == list(COURSE)
