"""Build a lesson's deck from a recorded run, and check that it agrees with the lesson."""

import re
from html import escape
from unittest import mock

from nbformat import v4

from kubelab.learn.decks import execution, plan, slides
from kubelab.learn.decks.records import LAST_PICTURE, MIME_TYPE
from kubelab.learn.exercises import lookup
from kubelab.learn.packs.items import LETTERS
from tests.learn.whatif.test_questions import QUESTIONS
from tests.support.make_outputs import FOLDER


def iter_slide_outputs(cell):
    for output in cell.outputs:
        if MIME_TYPE not in output.get("metadata", ()):
            yield output
            continue
        for recorded in output.metadata[MIME_TYPE]:
            yield v4.new_output("display_data", {MIME_TYPE: recorded})


def build_deck(path, executed):
    """Return a lesson's slides, with the outputs of `executed` in place of a second run."""

    def copy_outputs(notebook, _folder):
        remaining = iter(executed.cells)
        # The first cell loads the recorder.
        for cell in notebook.cells[1:]:
            original = next(one for one in remaining if one.source.strip() == cell.source)
            cell.outputs = list(iter_slide_outputs(original))

    with mock.patch.object(execution, "_execute", copy_outputs):
        return slides.build_slides(path)


def check_deck(notebook, deck):
    """Check that a deck has its lesson's sections, figures, experiments and answers."""
    cells = execution.read_cells(notebook)
    titles = [slide.title for slide in deck]
    prose = "\n".join(LAST_PICTURE.sub("", cell.source) for cell in cells if not cell.is_code)
    headings = re.findall(r"(?m)^## (?!Optional: from Python)(.*)", prose.replace("`", ""))
    assert set(headings) <= set(titles)
    figures = [one for one in deck if "<img" in one.body and "<figure>" not in one.body]
    assert len(figures) >= len(re.findall(r"!\[.*\]\((?:\.\./)?figures/", prose))
    assert not re.search(r"%load_ext|\bc\.settle\(", "".join(slide.body for slide in deck))
    code = "\n".join(cell.source for cell in cells if cell.is_code)
    for question in re.findall(r'predict\("([\d.a-z]+)"\)', code):
        asked, answered = (titles.index(f"{word} ({question})") for word in ("Predict", "Answer"))
        assert "✓" not in deck[asked].body
        assert any(re.search("<img|<pre|<table", one.body) for one in deck[asked:answered])
        options = re.findall(r"<li.*?</li>", deck[answered].body)
        expected = [not one.feedback for one in lookup.find_by_id(question).displayed_options]
        assert ["✓" in option for option in options] == expected
    if notebook.parent == FOLDER:
        check_core_deck(deck, re.findall(r"%%experiment (\S+)\n(.*)", code))


def check_core_deck(deck, experiments):
    assert len(deck) <= 32
    answers = {one.answer["question"]["id"]: at for at, one in enumerate(deck) if one.answer}
    assert list(answers) == [name for name, _ in experiments]
    for name, command in experiments:
        question, story, conclusion = deck[answers[name] - 2 : answers[name] + 1]
        assert escape(command) in question.body and "✓" not in question.body
        assert LETTERS[conclusion.answer["correct"]] == QUESTIONS[name]
        assert story.body.count("<figure>") >= 2
        assert "✓" in conclusion.body and '"conclusion"><p><strong>' in conclusion.body
    page = plan.render_plan(deck, 30, [])
    assert "<h2>Goal" in page and page.count("Likely mistake") == len(experiments)
    assert "The last picture of" not in page + "".join(one.body + one.notes for one in deck)
    times = [cell.split("–") for cell in re.findall(r"<tr><td>(.*?)<", page)]
    assert [time[0] for time in times] + ["30"] == ["0"] + [time[-1] for time in times]
