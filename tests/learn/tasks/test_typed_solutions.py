"""The picture follows the typed solution of every task, and Check and the grader accept it."""

import json
import re

import pytest

from kubelab import learn
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.widgets import _grade_attempt
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.items import TASK
from kubelab.learn.tasks import attempts
from kubelab.tools.terminal.command_text import split_commands
from tests.support.task_page import TaskPage
from tests.support.task_page import kept_work as kept_work

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("kept_work")]

CALL = re.compile(r'(?m)^challenge\("(.+?)"(?:, tab="(\w+)")?\)')
MAX_PRESSES = 8


def iter_tasks():
    for path in sorted(course.NOTEBOOKS.rglob("*.ipynb")):
        tier = pytest.mark.sweep if path.parent.name == "more" else pytest.mark.promise
        for cell in json.loads(path.read_text("utf-8"))["cells"]:
            if cell["cell_type"] == "code" and (call := CALL.search("".join(cell["source"]))):
                yield pytest.param(call[1], call[2] or "", id=call[1], marks=tier)
    for head in sorted(packs.BUILT_IN_PACKS.glob(f"*/{packs.HEAD}")):
        pack = packs.read_pack(head.parent)
        for item in (packs.load_item(pack, name) for name in pack.files):
            # Only a real shell has Helm.
            if item.kind == TASK and not item.needs_helm:
                yield pytest.param(item.id, "", id=item.id, marks=pytest.mark.sweep)


def list_unready(cluster):
    """Return the nodes and the pods that are not Ready, apart from those that run to an end."""
    moment = cluster.moment()
    return {
        one["metadata"]["name"]
        for one in (*moment.list("Node"), *moment.list("Pod"))
        if one["spec"].get("restartPolicy", "Always") == "Always"
        if ("Ready", "True")
        not in [(c["type"], c["status"]) for c in one["status"].get("conditions", ())]
    }


def assert_shows_outcome(page):
    assert not page.live.view.position.is_behind_cluster
    if unready := list_unready(page.task.cluster):
        later = page.task.cluster.fork()
        later.run(60)
        assert unready <= list_unready(later)


@pytest.mark.parametrize(("id", "tab"), list(iter_tasks()))
def test_a_typed_solution_shows_its_outcome_and_passes(id, tab):
    task = learn.challenge(id, tab=tab)
    page, item = TaskPage(task, has_player=bool(tab)), task.item
    for name, text in item.solution_files.items():
        page.ask("task", do="save", name=name, text=text)
    if item.solution_files:
        page.type(f"kubectl apply -f {item.manifests}/")
    for _, command, _ in split_commands(item.solution.text.splitlines()):
        page.type(command)
    if tab:
        if page.head["is_over"]:
            assert_shows_outcome(page)
    elif not item.has_only_terminal:
        for _ in range(MAX_PRESSES):
            if page.head["pending"]:
                page.ask("continue")
        assert not page.head["pending"]
        assert_shows_outcome(page)
    assert page.check(), task.results
    solved = attempts.load_solved(id, task.sitting.seed)
    assert _grade_attempt(GradedItem(id=id, kind="task", location=id, points=1), solved).share == 1
