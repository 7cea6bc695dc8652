"""Run the cells of the core lessons, and operate their widgets as a browser would."""

import json
import os
from pathlib import Path

from kubelab.learn.packs.course import NOTEBOOK_FILES
from kubelab.learn.whatif.cell import open_cell
from tests.support.page import Page

NOTEBOOKS = Path(__file__).parents[3] / "notebooks"
MAX_STEPS = 60


def get_folder(lesson):
    """Return the folder of a lesson's notebook."""
    return (NOTEBOOKS / NOTEBOOK_FILES[lesson]).parent


def read_cells(lesson):
    """Return a lesson's cells, each with its source as one string."""
    path = NOTEBOOKS / NOTEBOOK_FILES[lesson]
    cells = json.loads(path.read_text("utf-8"))["cells"]
    return [{**cell, "source": "".join(cell["source"])} for cell in cells]


def find_experiments(lesson):
    """Return the commands of each of a lesson's experiments, by ID."""
    sources = [cell["source"] for cell in read_cells(lesson) if cell["cell_type"] == "code"]
    texts = [one.removeprefix("%%experiment ") for one in sources if one.startswith("%%experiment")]
    return dict(text.split("\n", 1) for text in texts)


def run_cell(id, lesson=None):
    """Run the cell of an experiment beside its notebook, and return the page that shows it."""
    lesson = lesson or id.partition("/")[0]
    commands, before = find_experiments(lesson)[id], Path.cwd()
    os.chdir(get_folder(lesson))
    try:
        return Page(open_cell(id, commands))
    finally:
        os.chdir(before)


def iter_steps(page, choice="a"):
    """Choose an answer, press Step until the verdict appears, and yield each header."""
    page.ask("guess", value=choice)
    for _ in range(MAX_STEPS):
        while page.head["searching"]:
            page.ask("step")
        yield page.head
        if "answer" in page.head["experiment"]:
            return
        page.ask("step")
    raise AssertionError(f"there is no verdict after {MAX_STEPS} steps: {page.head['sentence']}")


def tell(page, choice="a"):
    """Step to the verdict, and return the headlines."""
    return [head["sentence"]["text"] for head in iter_steps(page, choice)]
