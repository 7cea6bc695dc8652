"""A pytest plugin that submits a notebook's solutions under nbval, and keeps its outputs."""

import re
from pathlib import Path

import nbformat
import pytest

from tests.support.gc_thresholds import GC_THRESHOLDS
from tests.support.make_outputs import get_output_text

EXTENSION = "tests.project.notebook_run.extension"
CHECKED_QUESTION = re.compile(r'^check\("(\d+\.[a-z])", \w+\)', re.M)


def pytest_addoption(parser):
    parser.addoption("--executed", type=Path, help="where to write the notebook with its outputs")
    parser.addoption("--deck", action="store_true", help="also record the outputs for slides")


def call_in_kernel(item, function, *arguments):
    code = f"__import__('importlib').import_module({EXTENSION!r}).{function}(*{arguments!r})"
    reply = item.parent.kernel.kc.execute_interactive(code, silent=True, timeout=600)["content"]
    if reply["status"] != "ok":
        item.raise_cell_error(f"{function} failed", "\n".join(reply["traceback"]))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    if item.cell_num == 0:
        code = f"__import__('gc').set_threshold(*{GC_THRESHOLDS})"
        item.parent.kernel.kc.execute_interactive(code, silent=True, timeout=600)
        if item.config.getoption("deck"):
            call_in_kernel(item, "record_slides")
    yield
    item.cell.outputs = [nbformat.from_dict(output) for output in item.test_outputs]
    for number in CHECKED_QUESTION.findall(item.cell.source):
        call_in_kernel(item, "check_answer", number)
    if "exercise" in item.cell.metadata.get("tags", ()):
        number = item.cell.metadata["exercise"]
        _, solution = (c for c in item.parent.nb.cells if c.metadata.get("exercise") == number)
        output = get_output_text(item.cell)
        call_in_kernel(item, "submit_solution", number, item.cell.source, output, solution.source)


def pytest_sessionfinish(session):
    nbformat.write(session.items[0].parent.nb, session.config.getoption("executed"))
