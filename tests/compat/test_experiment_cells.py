"""The experiments in a learner's copy of the notebooks of release bc6837a reach their verdicts."""

import json
import os
from pathlib import Path

import pytest

from kubelab.learn.whatif.cell import open_cell
from tests.learn.core.lesson import NOTEBOOKS, find_experiments
from tests.learn.core.playing import press_end
from tests.learn.whatif.test_questions import QUESTIONS, load
from tests.support.page import Page

RELEASED = json.loads((Path(__file__).parent / "bc6837a" / "experiments.json").read_text())
CELLS, FILES = RELEASED["cells"], RELEASED["files"]
SAMPLE = list(CELLS)[:: 1 if os.environ.get("KUBELAB_EVERY") else 12]


def is_unchanged(id):
    """Check whether today's lesson has the same cell, in which case its own tests run it."""
    names = [name for name in FILES if name in CELLS[id]]
    has_same_files = all((NOTEBOOKS / name).read_text() == FILES[name] for name in names)
    return has_same_files and find_experiments(id.partition("/")[0]).get(id) == CELLS[id]


@pytest.mark.slow
@pytest.mark.parametrize("id", [one for one in CELLS if one in SAMPLE or not is_unchanged(one)])
def test_a_released_cell_reaches_its_verdict(id, tmp_path, monkeypatch):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path)
    page = Page(open_cell(id, CELLS[id]))
    page.ask("guess", value="a")
    press_end(page)
    assert page.head["experiment"]["answer"] == load(id).lettered[QUESTIONS[id]].says
