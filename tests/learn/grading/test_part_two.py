"""Part two's IDs name its lessons, unless a teacher already uses them."""

from pathlib import Path

import pytest

from kubelab.learn.grading.assignment import load_assignment
from kubelab.learn.lessons.scaffold import create_lesson
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.lesson_choice import choose_lesson
from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.workspace.course_copy import warn_if_missing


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
    assert list_lessons("core") == course.CORE_LESSONS


@pytest.mark.parametrize("name", ["app-jobs", "apps/6-jobs.ipynb", "6-jobs.ipynb"])
def test_a_lesson_is_named_by_its_id_or_its_notebook(name):
    assert list_lessons(name) == (choose_lesson(name).id,) == ("app-jobs",)


@pytest.mark.parametrize("name", ["apps", "app-jobs"])
def test_a_teachers_lesson_of_the_same_name_wins(name):
    create_lesson(Path(name))
    assert choose_lesson(name).is_own
    assert packs.load_pack(name).folder == Path(name).resolve()
    assert not any(item.is_core for item in load_assignment(name).items)


def test_a_lesson_outside_its_folder_says_where_its_manifests_are(capsys):
    Path("manifests").mkdir()
    warn_if_missing("kubectl apply -f manifests/app-jobs/report.yaml")
    assert "`%cd apps`" in capsys.readouterr().err
