"""The declared API exists, and the manual and the notebooks use nothing else."""

import re
from pathlib import Path

import pytest

from kubelab.learn.diy import starters
from kubelab.learn.lessons.scaffold import create_lesson
from kubelab.views.core.controls.cell import format_cell
from kubelab.views.core.controls.journal import get_journal
from tests.project.public_api.declared import (
    find_names_in_code,
    find_used_names,
    join_cells,
    read_declared_names,
    resolve,
)
from tests.support.make_outputs import list_notebooks
from tests.support.tidy import ROOT

CURRENT = read_declared_names()
STARTERS = sorted(Path(starters.__file__).parent.glob("*.py"))


@pytest.mark.native
def test_every_declared_name_exists():
    for name in sorted(CURRENT):
        resolve(name)


def test_the_manual_and_the_notebooks_use_only_declared_names():
    pages = [ROOT / "README.md", *ROOT.glob("docs/**/*.md"), *ROOT.glob("notebooks/**/*.md")]
    pages += [*STARTERS, *ROOT.glob("kubelab/*.md"), ROOT / "tests/README.md"]
    pages.append(ROOT / "website/README.md")
    texts = {path: path.read_text("utf-8") for path in pages}
    texts |= {path: join_cells(path.read_text("utf-8")) for path in list_notebooks()}
    undeclared = {
        str(path): names
        for path, text in texts.items()
        if (names := find_used_names(text) - CURRENT)
    }
    assert not undeclared, "use a public name, or add these to docs/reference/public-names.md"


def test_the_starters_and_a_new_lesson_use_only_declared_names(tmp_path):
    # The copies of the course's lessons are checked in `test_lesson_folders.py`.
    create_lesson(tmp_path)
    for path in (*STARTERS, *tmp_path.glob("*.py")):
        assert find_names_in_code(path.read_text("utf-8")) <= CURRENT, path.name
    (notebook,) = tmp_path.glob("*.ipynb")
    assert find_used_names(join_cells(notebook.read_text("utf-8"))) <= CURRENT


def test_a_copied_cell_makes_exactly_the_declared_calls(c):
    page = (ROOT / "docs/reference/public-names.md").read_text("utf-8")
    rows = re.findall(r"^\| `(c(?:\.\w+)?)` \| (.*) \|$", page, re.M)
    declared = {f"{owner}.{name}" for owner, row in rows for name in re.findall(r"\w+", row)}
    twin, journal = c.fork(), get_journal(c)
    journal.mark_start()
    journal.perform("files", '{"mine.txt": "text"}')
    journal.run(["kubectl create configmap mine"])
    c.run(1)
    for line, kind in (
        ("kubectl edit configmap mine", "close_editor"),
        ("cat", "end_input"),
        ("cat", "interrupt"),
    ):
        journal.type("feed", line)
        journal.type(kind, None)
    journal.type("feed", "sleep 9 &")
    cell = format_cell(journal)
    assert set(re.findall(r"^(c[.\w]+)\(", cell, re.M)) == declared
    assert find_names_in_code(cell) <= CURRENT
    exec(cell, {"c": twin})
    assert twin.get("configmap/mine")


def test_an_internal_name_in_generated_code_is_noticed():
    code = "from kubelab.learn import worlds as w\nprint(w.MAX_CACHED_CLUSTERS, w.NAMES)"
    assert find_names_in_code(code) - CURRENT == {"kubelab.learn.worlds.MAX_CACHED_CLUSTERS"}


@pytest.mark.parametrize("package", ["", ".cluster", ".diy", ".etcd", ".learn", ".views"])
def test_the_exports_of_a_public_package_are_declared(package):
    module = resolve(f"kubelab{package}")
    assert {f"kubelab{package}.{name}" for name in module.__all__} <= CURRENT


@pytest.mark.parametrize(
    "code",
    [
        "from kubelab.sim.fork import copy",
        "from kubelab.sim.fork import (\n    other,\n    copy as clone,\n)",
        "from kubelab.sim import fork as f\nf.copy(1)",
        "Call `kubelab.sim.fork.copy`.",
    ],
)
def test_an_internal_name_is_noticed(code):
    assert "kubelab.sim.fork.copy" in find_used_names(code) - CURRENT
