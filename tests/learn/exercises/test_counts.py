"""Each lesson matches its unit and has the structure that the slides and the README rely on."""

from __future__ import annotations

import json
import re
from collections import Counter

import pytest

from kubelab.learn import catalog
from kubelab.learn.decks.records import LAST_PICTURE
from kubelab.learn.exercises import lookup
from kubelab.learn.packs import course
from kubelab.learn.tables.loading import load_table
from tests.support.make_outputs import list_notebooks

pytestmark = pytest.mark.slow

UNITS = lookup.load_units()
NOTEBOOKS = {n: course.NOTEBOOKS / course.NOTEBOOK_FILES[n] for n in course.NUMBERED_LESSONS}
CLOSING_HEADINGS = ["Key takeaways", "On a real cluster", "Further reading"]


def source(number: str) -> str:
    """Return the source of all the cells in a notebook."""
    cells = json.loads(NOTEBOOKS[number].read_text("utf-8"))["cells"]
    return "\n".join("".join(cell["source"]) for cell in cells)


def distractors(units: list[catalog.Unit]) -> set[str]:
    """Return the misconceptions that the wrong options represent."""
    options = [o for unit in units for moment in unit.moments for o in moment.options]
    return {option.misconception for option in options} - {""}


def cards(number: str) -> set[str]:
    """Return the IDs of the statement cards that a notebook shows."""
    calls = re.findall(r"card\(([^)]*)\)", source(number))
    return {name for call in calls for name in re.findall(r"S\d\d", call)}


@pytest.mark.parametrize("unit", UNITS, ids=lambda one: one.number)
def test_notebook_uses_all_questions_and_cards_of_its_unit(unit):
    text = source(unit.number)
    asked = re.findall(r'predict\("(.+?)"\)', text)
    assert list(dict.fromkeys(asked)) == [moment.id for moment in unit.moments]
    for item in (*unit.moments, *unit.exercises):
        assert f'check("{item.id}"' in text
    assert set(unit.kills) <= distractors([unit]) <= set(load_table("misconceptions"))
    assert text.splitlines()[0] == f"# {unit.title}"


@pytest.mark.parametrize("number", NOTEBOOKS)
def test_lesson_shows_only_cards_that_correct_a_belief(number):
    assert cards(number) <= set(load_table("corrections"))


@pytest.mark.parametrize("number", NOTEBOOKS)
def test_lesson_with_further_reading_has_the_standard_ending_and_feedback(number):
    headings = re.findall(r"^## (.+)$", source(number), re.M)
    if CLOSING_HEADINGS[-1] not in headings:
        return
    assert headings[-3:] == CLOSING_HEADINGS
    for moment in (one for unit in UNITS if unit.number == number for one in unit.moments):
        assert moment.reason, moment.id
        correct = [option.key for option in moment.options if not option.feedback]
        assert len(correct) == 1, f"{moment.id}: every wrong option needs feedback"


def test_course_has_the_expected_number_of_questions_and_exercises():
    assert len(NOTEBOOKS) >= 24
    assert sum(len(unit.moments) for unit in UNITS) >= 60
    assert sum(len(unit.exercises) for unit in UNITS) >= 58


@pytest.mark.parametrize("number", NOTEBOOKS)
def test_lesson_names_its_id_once_above_its_first_section(number):
    introduction = source(number).partition("\n## ")[0]
    assert introduction.count(f"(ID `{number}`)") == 1
    assert not re.search(r"[Ll]esson \d", introduction), "only the core lessons are numbered"


def test_course_has_fewer_words_than_release_c517777():
    """Count `len(source.split())` over the cells of every notebook below `notebooks/`.

    By that method, c517777 has 81,586 words of Markdown and 10,448 of code. It has no parts two
    and three, so those lessons are left out.
    """
    words = Counter()
    for path in list_notebooks():
        if path.parent.name in course.PART_FOLDERS:
            continue
        for cell in json.loads(path.read_text("utf-8"))["cells"]:
            words[cell["cell_type"]] += len(LAST_PICTURE.sub("", "".join(cell["source"])).split())
    assert 0 < words["markdown"] < 81_586
    assert words.total() < 81_586 + 10_448


@pytest.mark.parametrize("size", [3, 4])
def test_correct_options_are_spread_over_the_displayed_positions(size):
    shown = [one.displayed_options for unit in UNITS for one in unit.moments]
    rows = [[bool(one.feedback) for one in options] for options in shown if len(options) == size]
    counts = Counter(row.index(False) for row in rows)
    for position in range(size):
        assert counts[position] / len(rows) == pytest.approx(1 / size, abs=0.08), counts
