"""A student who solves a build lab and follows its notebook gets full marks."""

import json
import re
import symtable
from pathlib import Path

import pytest

from kubelab import diy, learn
from kubelab.views.core.view import View
from tests.learn.grading.hand_ins import grade, write_files
from tests.learn.grading.student import open_notebook
from tests.support.endings import press
from tests.support.page import Page
from tests.support.tidy import ROOT

*LAB_NOTEBOOKS, FINALE = sorted((ROOT / "notebooks/build").glob("*.ipynb"))
NOTEBOOKS = {lab.name: path for lab, path in zip(diy.LABS, LAB_NOTEBOOKS, strict=True)}
WORKSPACE = re.compile(r"^class (My\w+)\(", re.M)
SUGGESTED_CODE = re.compile(r"in a new cell.*?```python\n(.*?)```|`(print\(diy[^`]+)`", re.S)
# What a student runs after each suggestion that the notebooks make in words.
SUGGESTIONS = {
    "Change the seed": "assert diy.test({program}, seed=1)",
    "run the cluster for 400 seconds": (
        "c.run(400)\nassert c.get('deploy/web')['status']['readyReplicas'] == 3"
    ),
    "watch the built-in scheduler": (
        "c.replace('scheduler', None)\nc.kubectl('run third --image=nginx')\nviews.scheduler(c)"
    ),
    "For an experiment": "assert demo_fork.get('configmap/color')['data']['color'] == 'blue'",
}
MAX_STEPS = 60


def read_cells(path):
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return [(cell["cell_type"] == "code", "".join(cell["source"])) for cell in cells]


def list_solved_cells(lab):
    """Return a lab's code, with a solution in its workspace and its suggestions followed."""
    sources, pending, program = [], [], ""
    for is_code, text in read_cells(NOTEBOOKS[lab.name]):
        if not is_code:
            sources += map("".join, SUGGESTED_CODE.findall(text))
            # A suggestion in words can refer to the cell below it.
            pending += [code for words, code in SUGGESTIONS.items() if words in text]
        elif match := WORKSPACE.search(text):
            program = match[1]
            sources.append(lab.solution_source.replace(lab.solution.__name__, program))
        else:
            sources += [text, *(code.format(program=program) for code in pending)]
            pending = []
    return sources + pending


def press_through(view):
    """Play a view's story from its start, and return the text of each step."""
    page, steps = Page(view), []
    press(page, "finish")
    press(page, "replay")
    for _ in range(MAX_STEPS):
        steps.append(f"{page.head['sentence']['text']} {view!r}")
        if page.head["is_at_end"]:
            break
        press(page, "step")
    return steps


def run_cells(student, sources):
    """Run cells whose tests must all pass, and return the steps of their views."""
    steps = []
    for source in sources:
        value = student.run(source)
        if isinstance(value, diy.Result):
            value.assert_passed()
        elif isinstance(value, View):
            steps += press_through(value)
    return "\n".join(steps)


def test_the_notebooks_still_make_the_suggestions():
    texts = [text for path in LAB_NOTEBOOKS for _, text in read_cells(path)]
    assert all(any(words in text for text in texts) for words in SUGGESTIONS)


@pytest.mark.parametrize("name", NOTEBOOKS)
def test_a_lab_says_how_to_hand_in_and_overwrites_no_helper(name):
    cells = read_cells(NOTEBOOKS[name])
    assert any("**Hand in…**" in text for _, text in cells)
    workspace = next(at for at, (_, text) in enumerate(cells) if WORKSPACE.search(text))
    code = "\n".join(text for is_code, text in cells[workspace + 1 :] if is_code)
    symbols = symtable.symtable(code, name, "exec").get_symbols()
    assigned = {symbol.get_name() for symbol in symbols if symbol.is_assigned()}
    assert all(one.startswith("demo_") for one in assigned - {"c", "program", "test_result"})


@pytest.mark.sweep
@pytest.mark.parametrize("name", NOTEBOOKS)
def test_a_solved_lab_gets_full_marks(name, tmp_path, in_process, magics):
    with open_notebook(tmp_path / "course") as student:
        steps = run_cells(student, list_solved_cells(diy.get_lab(name)))
        assert "has no ready pod" not in steps
        notebook = student.get_notebook()
        Path("lab.ipynb").write_text(notebook)
        assert f"your {name} component" in learn.save_work("work.zip").plain()
        files = {"notebook.ipynb": notebook, "work.zip": Path("work.zip").read_bytes()}
    # The grader's limit is in real time, so a busy machine would otherwise decide the mark.
    rows = grade(tmp_path, f"build/{name}", files, "--time-limit", "1800").values()
    assert [row[f"build/{name}"] for row in rows] == ["1", "1"]


@pytest.mark.sweep
def test_the_finale_shows_the_saved_components_replacing_a_lost_node(tmp_path):
    sources = {lab.name: lab.solution_source.replace("Simple", "My") for lab in diy.LABS}
    write_files(tmp_path, {f"my-kubernetes/{name}.py": text for name, text in sources.items()})
    with open_notebook(tmp_path) as student:
        steps = run_cells(student, [text for is_code, text in read_cells(FINALE) if is_code])
    assert re.search(r"power.*^MyScheduler.*^MyKubelet", steps, re.S | re.M), steps
