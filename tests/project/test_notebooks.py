"""Every notebook runs from top to bottom in a real kernel and reproduces its stored outputs.

The simulation is deterministic, so nbval compares text and SVG exactly. After changing a notebook,
store its outputs again with `python -m tests.support.make_outputs NAME`.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys

import nbformat
import pytest

from kubelab.learn.decks import slides
from kubelab.learn.exercises import lookup
from tests.project.notebook_run.decks import build_deck, check_deck
from tests.project.notebook_run.pictures import collect_pictures
from tests.support.make_outputs import (
    CORE_NOTEBOOKS,
    FOLDER,
    UNANSWERED,
    find_notebook,
    find_revealing_cells,
    get_output_text,
    list_notebooks,
)
from tests.support.tidy import ROOT
from tests.support.tiers import mark_others

NOTEBOOKS = [path.relative_to(FOLDER).as_posix() for path in list_notebooks()]
WIDGET = "application/vnd.jupyter.widget-view+json"


def cells(name: str) -> list[dict]:
    """Return a notebook's code cells."""
    notebook = json.loads((ROOT / "notebooks" / name).read_text("utf-8"))
    return [cell for cell in notebook["cells"] if cell["cell_type"] == "code"]


@pytest.mark.promise
@pytest.mark.parametrize("name", mark_others(NOTEBOOKS, "slow", keep=["1-tour.ipynb"]))
def test_a_notebook_gives_its_outputs_verdicts_and_deck(name, tmp_path, monkeypatch, capsys):
    path, copy = FOLDER / name, tmp_path / "executed.ipynb"
    has_deck = path in slides.list_lessons(FOLDER)
    # nbval makes each cell a test. A separate pytest process keeps the cells together and in order,
    # whichever tests the outer run selects and however it distributes them.
    command = [sys.executable, "-m", "pytest", "-q", "-x", "--disable-plugin-autoload"]
    command += ["-p", "tests.project.notebook_run.plugin", f"--executed={copy}"]
    command += ["-p", "nbval", "-p", "no:cacheprovider", "--nbval", "--nbval-current-env"]
    command += ["--nbval-cell-timeout=600", f"notebooks/{name}"]
    command += ["--deck"] if has_deck else []
    monkeypatch.setenv("PYTHONPATH", str(ROOT), prepend=os.pathsep)
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout[-8000:] + result.stderr[-2000:]
    executed = nbformat.read(copy, as_version=4)
    assert UNANSWERED.findall("\n".join(map(get_output_text, executed.cells))) == []
    if has_deck:
        check_deck(path, build_deck(path, executed))
        assert not capsys.readouterr().err
    if path in CORE_NOTEBOOKS:
        pictures = collect_pictures(executed)
        outdated = [one for one, svg in pictures.items() if (path.parent / one).read_bytes() != svg]
        assert pictures and not outdated, f"run python -m tests.support.make_outputs {name}"


def test_no_notebook_names_a_source_file_that_a_learner_lacks():
    texts = [path.read_text("utf-8") for path in list_notebooks()]
    paths = [path for text in texts for path in re.findall(r"`(kubelab/[\w/]+(?:\.py|/))`", text)]
    assert texts and paths == []


def test_every_exercise_has_the_tag_that_gets_its_solution_run():
    metadata = [cell["metadata"] for name in NOTEBOOKS for cell in cells(name)]
    tagged = {one["exercise"] for one in metadata if "exercise" in one.get("tags", ())}
    assert tagged >= {one.id for unit in lookup.load_units() for one in unit.exercises}


@pytest.mark.parametrize("name", NOTEBOOKS)
def test_stored_outputs_are_readable_without_a_kernel(name):
    outputs = [output for cell in cells(name) for output in cell["outputs"]]
    assert outputs, "no output is stored: run the notebook and save it"
    assert not [output for output in outputs if output["output_type"] == "error"]
    assert not [output for output in outputs if WIDGET in output.get("data", {})]


@pytest.mark.parametrize("name", NOTEBOOKS)
def test_notebook_metadata_works_in_every_front_end(name):
    notebook = json.loads((ROOT / "notebooks" / name).read_text("utf-8"))
    assert notebook["metadata"]["language_info"]["name"] == "python"
    assert "widgets" not in notebook["metadata"]


@pytest.mark.parametrize("name", NOTEBOOKS)
def test_no_stored_output_reveals_an_answer(name):
    code = cells(name)
    for index in find_revealing_cells(code):
        assert not code[index]["outputs"], f"run python -m tests.support.make_outputs {name}"
    assert "Evidence: " not in json.dumps([cell["outputs"] for cell in code])


def test_cells_between_a_question_and_its_check_count_as_revealing():
    rows = [
        ("c.settle()", [], False),
        ('predict("07.a")', [], False),
        ('recall("07")', [], False),
        ('show_manifest("big.yaml")', ["keep-output"], False),
        ("views.scheduler(c)", [], True),
        ('check("07.a", c)', ["keep-output"], True),
        ("%kubectl get pods", ["reveals-answer"], True),
        ("%kubectl get nodes", [], False),
    ]
    code = [{"cell_type": "code", "source": s, "metadata": {"tags": tags}} for s, tags, _ in rows]
    assert find_revealing_cells(code) == [n for n, row in enumerate(rows) if row[2]]


@pytest.mark.slow
@pytest.mark.native
def test_a_notebook_survives_the_round_trip_through_text():
    pytest.importorskip("jupytext")
    from generators.notebook_text import convert_to_notebook, convert_to_text

    def summarize(text):
        found = json.loads(text)["cells"]
        return [(c["cell_type"], "".join(c["source"]).strip(), c["metadata"]) for c in found]

    path = find_notebook("07")
    converted = convert_to_notebook(convert_to_text(path))
    assert summarize(converted) == summarize(path.read_text("utf-8"))


@pytest.mark.parametrize("name", NOTEBOOKS)
def test_lesson_with_exercises_imports_hint(name):
    # A failed check tells the learner to call it.
    code = "\n".join("".join(cell["source"]) for cell in cells(name))
    if re.search(r'check\("\d+\.\d', code):
        assert re.search(r"^from kubelab.learn import (\([^)]*|.*)\bhint\b", code, re.M)
