"""A view looks live only if it can hear its kernel, and catches up when it hears it again."""

import nbformat
import pytest
from nbclient import NotebookClient

from tests.support.tidy import ROOT
from tests.views.browser.bench import Bench
from tests.views.browser.lab import POLL_MS, READY

pytestmark = [pytest.mark.browser, pytest.mark.slow]

START = """c = Cluster(nodes=1, dns=False)
c.kubectl("create deployment web --image=nginx")
"""
IN_CONTAINER = "import ipywidgets\nipywidgets.VBox([views.architecture(c).widget])"
TASK = "from kubelab.learn import challenge\nchallenge('tour/spread', resume=False)"
KERNEL = "jupyterapp.shell.currentWidget.sessionContext.session.kernel"
LOSE_REPLIES = f"""() => {{
  window.isAnswered = false;
  {KERNEL}._ws.onmessage = () => {{ window.isAnswered = true; }};
}}"""


def lose_reply(notebook, act):
    """Act while the kernel's messages are being lost, and then reconnect."""
    page = notebook.page
    page.evaluate(LOSE_REPLIES)
    act()
    notice = page.locator(".kl-kernel-notice", has_text="has not answered")
    assert "again only if the kernel has restarted" in notice.inner_text()
    assert page.evaluate("window.isAnswered")
    page.evaluate(f"() => {KERNEL}.reconnect()")
    notice.wait_for(state="detached")
    notebook.lab.idle(page)


@pytest.mark.sweep
@pytest.mark.parametrize(
    "source", ["c.show()", pytest.param(IN_CONTAINER, marks=pytest.mark.sweep)], ids=["own", "box"]
)
def test_a_view_catches_up_after_a_dropped_connection(notebook, source):
    view = notebook.play(START + source)
    view.wait_for()
    before = view.get_attribute("data-event")
    lose_reply(notebook, view.get_by_role("button", name="Step", exact=True).click)
    assert view.get_attribute("data-event") != before


@pytest.mark.sweep
def test_a_task_catches_up_after_a_dropped_connection(notebook):
    view = notebook.play(TASK)
    lose_reply(notebook, lambda: type_line(view, "kubectl create configmap mine"))
    assert "configmap/mine created" in view.text_content()
    assert "mine" in Bench(view).type("kubectl get configmaps").root.text_content()


@pytest.mark.sweep
def test_a_practice_task_catches_up_after_a_dropped_connection(notebook):
    cell = notebook.cell(
        "from kubelab.learn import practice\npractice('tour/spread', resume=False)"
    )
    lose_reply(notebook, lambda: type_line(cell, "kubectl create configmap mine"))
    cell.get_by_role("log").get_by_text("configmap/mine created").wait_for()


def test_work_can_be_saved_after_a_dropped_connection(notebook):
    page, cell = notebook.page, notebook.cell("from kubelab import learn\nlearn.report()")
    save = cell.get_by_role("button", name="Save my work")
    save.wait_for()
    page.evaluate(LOSE_REPLIES)
    save.click()
    cell.get_by_text("Waiting for the kernel").wait_for()
    page.evaluate(f"() => {KERNEL}.reconnect()")
    cell.get_by_text("The connection was interrupted. Try again.").wait_for()
    assert cell.get_by_role("button", name="Hand in…").is_enabled()
    cell.locator(".klq-alert[data-stale]:empty").wait_for(state="attached")
    with page.expect_download():
        save.click()


def type_line(view, line, key="Enter"):
    field = view.get_by_label("Command line")
    field.fill(line)
    field.press(key)


@pytest.mark.sweep
@pytest.mark.parametrize("source", ["c.show()", "views.terminal(c)"])
def test_a_lost_completion_does_not_hold_up_the_next_line(notebook, source):
    view = notebook.play(START + source)
    lose_reply(notebook, lambda: type_line(view, "kubectl ge", "Tab"))
    type_line(view, "echo $((6 * 7))th")
    view.get_by_text("42th").first.wait_for(state="attached")


@pytest.mark.sweep
def test_a_notebook_that_a_tool_has_run_shows_stills(lab, monkeypatch):
    """Such a notebook has the state of its widgets, from which a page can build them."""
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    cells = [f"from kubelab import Cluster, views\n{START}c.show()", IN_CONTAINER, TASK]
    executed = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, cells)))
    executed.metadata.kernelspec = {"name": "python3", "display_name": "Python 3"}
    NotebookClient(executed, resources={"metadata": {"path": lab.folder}}).execute()
    nbformat.write(executed, lab.folder / "executed.ipynb")
    with lab.visit():
        page = lab.open("executed.ipynb", run=False)
        page.evaluate("() => { jupyterapp.commands.execute('notebook:trust'); }")
        page.get_by_role("button", name="Confirm Trusting this notebook").click()
        page.locator(".widget-vbox img").wait_for()
        page.wait_for_function(READY, polling=POLL_MS)
        assert page.locator(".kubelab-still:visible").count() == 2
        assert page.locator(".kl[data-view]").count() == 0


@pytest.mark.sweep
def test_an_open_page_keeps_a_served_clusters_updates_coming(notebook, tmp_path):
    notebook.cell(
        "from unittest import mock\n"
        "from kubelab.views.core.widgets import following\n"
        "limits = mock.patch.multiple(following, PUSHES_PER_PING=1, MAX_UNANSWERED_PUSHES=1)\n"
        "limits.start();"
    )
    view = notebook.play(START + "c.settle()\nc.show()")
    try:
        notebook.cell(f"server = c.serve(kubeconfig={str(tmp_path / 'config')!r})")
        # The cluster changes after several pings, while no cell is running.
        notebook.cell(
            "import threading\n"
            "threading.Timer(5, c.kubectl, ['create deployment shop --image=nginx']).start()"
        )
        view.locator(".kl-drawing text", has_text="shop").first.wait_for()
    finally:
        notebook.cell("limits.stop()\nserver.stop()")
