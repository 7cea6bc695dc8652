"""Every page that leads through the course follows the order of the syllabus."""

import posixpath
import re

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.course import MAIN_LESSONS, NOTEBOOK_FILES, PROJECT, START_PAGE
from tests.learn.core.lesson import NOTEBOOKS, read_cells

PROJECT_TEXT = "\n".join(cell["source"] for cell in read_cells(PROJECT))
# Each part's ID, by the heading under which the notebook opens it.
PARTS = dict(re.findall(r'(?s)## (Part [^\n]+).*?challenge\("(.+?)"', PROJECT_TEXT))
STEPS_BY_LINK = {NOTEBOOK_FILES[lesson]: lesson for lesson in MAIN_LESSONS} | {
    f"project.ipynb#{heading.replace(' ', '-')}": part for heading, part in PARTS.items()
}


def read_syllabus():
    text = (NOTEBOOKS.parent / "docs/teaching/syllabus.md").read_text("utf-8")
    weeks = re.findall(r"(?m)^\| \d+ \|[^|]+\|[^|]+\| `(.+?)`", text)
    return [step for week in weeks for step in week.split(",") if step != PROJECT]


ORDER = read_syllabus()


def list_linked_steps(text, folder=""):
    """Return the lessons and the parts of the project that a text links to, in order."""
    links = re.findall(r"\]\(([^\s)]+)", text)
    targets = [posixpath.normpath(posixpath.join(folder, link)) for link in links]
    return [STEPS_BY_LINK[target] for target in targets if target in STEPS_BY_LINK]


def test_the_syllabus_has_every_lesson_and_every_part_once():
    parts = [f"{PROJECT}/{name}" for name in packs.load_pack(PROJECT).order]
    assert [step for step in ORDER if step in parts] == parts
    assert [step for step in ORDER if step not in parts] == list(MAIN_LESSONS)


@pytest.mark.parametrize("lesson", MAIN_LESSONS)
def test_a_lesson_leads_only_to_its_part_of_the_project_and_the_next_lesson(lesson):
    following = ORDER[ORDER.index(lesson) + 1 :]
    has_part = bool(following) and following[0] in PARTS.values()
    sources = [cell["source"] for cell in read_cells(lesson)]
    linked = list_linked_steps(sources[-1], posixpath.dirname(NOTEBOOK_FILES[lesson]))
    assert linked == following[: 2 if has_part else 1]
    links = re.findall(r"project\.ipynb(#On-a-real-cluster)?", "".join(sources))
    assert links == ([""] * has_part if following else ["#On-a-real-cluster"])


def test_each_part_of_the_project_names_the_lessons_before_and_after_it():
    sections = PROJECT_TEXT.split("## Part ")[1:]
    for part, section in zip(PARTS.values(), sections, strict=True):
        (before,) = re.findall(r"(?m)^\*After .*", section)
        after = "".join(re.findall(r"(?m)^Next: .*", section))
        at = ORDER.index(part)
        steps = [*list_linked_steps(before), part, *list_linked_steps(after)]
        assert steps == ORDER[at - 1 : at + 2]


def test_the_first_part_asks_for_the_seed_because_its_links_skip_the_introduction():
    first_part = PROJECT_TEXT.split("## Part ")[1]
    assert "seed" in first_part.partition("challenge(")[0]


@pytest.mark.parametrize("file", [START_PAGE, "README.md"])
def test_an_index_lists_the_whole_path(file):
    assert list_linked_steps((NOTEBOOKS / file).read_text("utf-8")) == ORDER
