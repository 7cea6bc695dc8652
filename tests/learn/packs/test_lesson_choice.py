"""Every command resolves a lesson's name or number in the same way."""

import pytest

from kubelab.learn.packs import course, packs
from kubelab.learn.packs.lesson_choice import choose_lesson


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(packs, "OPENED", {})


@pytest.mark.parametrize(
    ("text", "id", "file"),
    [
        ("scheduler", "scheduler", "5-scheduler.ipynb"),
        ("5-scheduler.ipynb", "scheduler", "5-scheduler.ipynb"),
        ("dns", "dns", "8-dns.ipynb"),
        ("more/dns", "15", "more/dns.ipynb"),
        ("0", "0", "more/primer.ipynb"),
        ("00", "00", "more/python-tour.ipynb"),
        ("07", "07", "more/scheduler-filtering.ipynb"),
    ],
)
def test_a_lesson_is_found_without_a_notice(text, id, file):
    choice = choose_lesson(text)
    assert (choice.id, choice.find_notebook(), choice.notice) == (id, course.NOTEBOOKS / file, "")


def test_one_digit_keeps_its_meaning_and_names_the_core_lesson():
    choice = choose_lesson("5")
    assert choice.id == "05"
    assert choice.notice == (
        "5 means lesson 05, more/raft.ipynb. For 5-scheduler.ipynb, write `scheduler`."
    )


@pytest.mark.parametrize("text", ["", "32", "007", "²", "schedular"])
def test_an_unknown_lesson_is_refused(text):
    with pytest.raises(packs.NotFoundError, match="choose one of tour, api-server"):
        choose_lesson(text)


def test_a_teachers_lesson_wins_but_a_plain_folder_does_not(tmp_path):
    (tmp_path / "dns").mkdir()
    assert not choose_lesson("dns").is_own
    (tmp_path / "dns/lesson.yaml").write_text("kind: Lesson\nid: dns\ntitle: Mine\n")
    (tmp_path / "dns/mine.ipynb").write_text("{}")
    assert choose_lesson("dns").find_notebook() == tmp_path.resolve() / "dns/mine.ipynb"


def test_every_numbered_lesson_has_its_notebook():
    expected = {course.NOTEBOOKS / course.NOTEBOOK_FILES[one] for one in course.NUMBERED_LESSONS}
    assert set((course.NOTEBOOKS / "more").glob("*.ipynb")) == expected


@pytest.mark.parametrize("landmark", ["00-tour.ipynb", course.START_PAGE])
@pytest.mark.parametrize("inside", ["more", "build"])
def test_old_and_new_folders_are_found_from_inside(tmp_path, monkeypatch, landmark, inside):
    for name in (landmark, "glossary.md"):
        (tmp_path / name).touch()
    (tmp_path / inside).mkdir()
    monkeypatch.chdir(tmp_path / inside)
    assert course.find_work_folder() == tmp_path.resolve()


def test_a_core_lesson_that_was_read_by_its_path_is_not_your_own():
    assert packs.find_lesson(str(course.CORE_FOLDER / "tour")).id == "tour"
    assert not choose_lesson("tour").is_own
