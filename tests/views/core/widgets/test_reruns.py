"""Running a cell again releases its old cluster, in a real kernel with live widgets."""

from types import SimpleNamespace

import pytest

from kubelab.sim.host import reruns
from kubelab.views.core.widgets.saved_output import WIDGET_MIME_TYPE
from tests.project.bench.rerun_memory import CELLS, SETUP, open_notebook

pytest.importorskip("anywidget")
pytest.importorskip("ipykernel")
pytestmark = [pytest.mark.native, pytest.mark.slow, pytest.mark.xdist_group("reruns")]

COUNT = "sum(type(one) is Cluster for one in gc.get_objects())"
FORK = 'c = experiment("fork", start="base")\n'


@pytest.fixture(scope="module")
def notebook():
    with open_notebook() as notebook:
        notebook.run(f"import gc, weakref, ipywidgets{SETUP}", "setup")
        yield notebook


def show(notebook, code, cell=""):
    """Run a cell, and return the ID of the last widget that it displays."""
    outputs = [one.get("data", {}) for one in notebook.run(code, cell)]
    return [one[WIDGET_MIME_TYPE]["model_id"] for one in outputs if WIDGET_MIME_TYPE in one][-1]


def answers(notebook, widget, command="here"):
    content = {"comm_id": widget, "data": {"method": "custom", "content": {"command": command}}}
    replies = notebook.send("comm_msg", content, {})
    return any("done" in one.get("data", {}).get("content", {}) for one in replies)


def is_alive(notebook, reference):
    return notebook.evaluate(f"gc.collect() >= 0 and {reference}() is not None") == "True"


@pytest.mark.sweep
@pytest.mark.parametrize(
    "code",
    [
        *CELLS.values(),
        f"{FORK}display(views.etcd(c), views.scheduler(c, play=True), views.kubelet(c))",
        f"{FORK}c.show().step(2).fork()",
        f"{FORK}c, c.trace, c.why('deployment/web')",
    ],
)
def test_the_number_of_clusters_does_not_grow(notebook, code):
    counts = []
    for _ in range(3):
        notebook.run(code, code)
        counts.append(notebook.evaluate(COUNT))
    assert counts[1] == counts[2]


def test_a_cluster_is_kept_as_long_as_a_variable_refers_to_it(notebook):
    first = show(notebook, f"{FORK}old = weakref.ref(c)\nkept = c.show()\nkept", "a")
    notebook.run(f"{FORK}6 * 7", "a")
    assert not answers(notebook, first) and is_alive(notebook, "old")
    assert answers(notebook, show(notebook, "kept", "b"))
    notebook.run("del kept", "b")
    assert not is_alive(notebook, "old")
    notebook.run("6 * 9", "a")
    assert notebook.evaluate("42 in Out.values(), _") == "True 54"


@pytest.mark.parametrize("order", ["ab", "ba"])
def test_a_view_works_while_another_cell_shows_it(notebook, order):
    show(notebook, f"{FORK}old = weakref.ref(c)\nview = c.show()\nview", "a")
    widget = show(notebook, "view", "b")
    notebook.run(f"{FORK}del view", order[0])
    assert answers(notebook, widget, "step")
    notebook.run("pass", order[1])
    assert not is_alive(notebook, "old")


def test_a_view_in_a_container_works_until_the_page_removes_it(notebook):
    notebook.run(f"{FORK}old = weakref.ref(c)\nw = c.show().widget", "a")
    notebook.run("ipywidgets.HBox([w])", "b")
    widget = notebook.evaluate("w.model_id")
    assert answers(notebook, widget)
    notebook.run(f"{FORK}del w", "a")
    assert answers(notebook, widget, "step")
    answers(notebook, widget, "away")
    notebook.run("pass", "a")
    assert not is_alive(notebook, "old")


@pytest.mark.sweep
def test_without_cell_ids_a_repeated_cell_replaces_only_its_own_views(notebook):
    other = show(notebook, "views.cluster(c)")
    widgets = [show(notebook, "views.raft(c)") for _ in range(reruns.MAX_ANONYMOUS_RUNS)]
    assert [answers(notebook, one) for one in (other, *widgets[:2])] == [True, False, True]


@pytest.mark.parametrize("metadata", [{"cellId": "x"}, {"colab": {"cell_id": "y"}}])
def test_the_cell_is_recognized_in_each_front_end(notebook, metadata):
    for code in (f"{FORK}old = weakref.ref(c)\nc.show()", FORK):
        notebook.send("execute_request", {"code": code, "silent": False}, metadata)
    assert not is_alive(notebook, "old")


def test_the_running_cell_is_known_in_jupyterlite(monkeypatch):
    """The Pyodide kernel's `get_parent` takes no channel, unlike that of ipykernel."""
    parent = {"metadata": {"cellId": "cell"}, "header": {"msg_id": "run"}}
    shell = SimpleNamespace(kernel=SimpleNamespace(get_parent=lambda: parent))
    monkeypatch.setattr("IPython.get_ipython", lambda: shell)
    assert reruns.get_current_run().cell == "cell"
