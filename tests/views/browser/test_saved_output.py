"""A saved notebook shows the last frame of its views and terminals."""

from copy import deepcopy

import nbformat
import pytest
from nbconvert import HTMLExporter

from tests.views.browser.lab import READY
from tests.views.browser.notebook import write

pytestmark = [pytest.mark.browser, pytest.mark.slow]

CELLS = [
    """from kubelab import Cluster, views
c = Cluster(nodes=2)
c.kubectl("create deployment web --image=nginx")
views.etcd(c)""",
    "views.terminal(Cluster(nodes=1), rows=6)",
]
TYPED = "echo '<b>bold</b>' $((6 * 7))"
PRINTED = "<b>bold</b> 42"


def step(lab, page, cell=0):
    """Step the view, wait until its hidden still has followed, and return the still's position."""
    view = page.locator(".jp-Cell").nth(cell).locator(".kl[data-view]")
    view.wait_for()
    lab.idle(page)
    before = view.get_attribute("data-event")
    while view.get_attribute("data-event") == before:
        lab.press(page, view, "Step")
    position = f"event {view.get_attribute('data-event')} of"
    page.locator(".kubelab-still", has_text=position).wait_for(state="attached")
    return position


@pytest.fixture(scope="module")
def position(lab):
    """Work in saved.ipynb before and after a reload, save it, and shut down its kernel."""
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(cell) for cell in CELLS])
    notebook.metadata.kernelspec = {"name": "python3", "display_name": "Python 3"}
    nbformat.write(notebook, lab.folder / "saved.ipynb")
    with lab.visit():
        page = lab.open("saved.ipynb")
        step(lab, page)
        lab.save(page)
        page.reload()
        page.wait_for_function(READY)
        last = step(lab, page)
        page.locator(".jp-Cell").nth(1).get_by_label("Command line").fill(TYPED)
        page.keyboard.press("Enter")
        page.locator(".kubelab-still", has_text=PRINTED).wait_for(state="attached")
        assert page.locator(".kubelab-still:visible").count() == 0
        # Each kind of widget keeps its own style sheet.
        for bar, display in ((".kl-bar", "grid"), (".kt-bar", "flex")):
            assert page.locator(bar).first.evaluate("e => getComputedStyle(e).display") == display
        lab.save(page)
        assert lab.failures(page) == []
    return last


def check_stills(page, position, *, shows_advice=False):
    page.locator(".kubelab-still img").wait_for()
    page.locator(".kubelab-still pre", has_text=PRINTED).wait_for()
    text = page.inner_text("body")
    assert (text.count(position), text.count(PRINTED), text.count("Saved output")) == (1, 1, 2)
    # Both cells create their cluster, so running them again would not continue.
    advice = " ".join(page.locator(".kubelab-still > details").all_text_contents())
    assert "To continue, run c.show() in a cell of its own" in advice
    assert "To start again, run this cell" in advice
    assert ("To start again" in text) == ("the cluster is gone" in text) == shows_advice
    assert "widget" not in text
    assert "display: none" not in text


@pytest.mark.sweep
@pytest.mark.parametrize("is_trusted", [True, False])
def test_reopened_notebook(lab, position, is_trusted):
    notebook = nbformat.read(lab.folder / "saved.ipynb", 4)
    if not is_trusted:
        notebook.metadata.title = "Any change outside Jupyter invalidates the signature"
    nbformat.write(notebook, lab.folder / "reopened.ipynb")
    with lab.visit():
        page = lab.open("reopened.ipynb", run=False)
        first_cell = "jupyterapp.shell.currentWidget.model.cells.get(0)"
        assert page.evaluate(f"{first_cell}.trusted") == is_trusted
        if is_trusted:
            page.get_by_text("model not found").nth(1).wait_for(state="attached")
        # Jupyter removes the style that unfolds the advice from a notebook that it does not trust.
        check_stills(page, position, shows_advice=is_trusted)
        lab.trouble.clear()
        lab.run_all(page)
        page.locator(".jp-Cell").nth(1).get_by_label("Command line").wait_for()
        step(lab, page)
        assert page.locator(".kubelab-still:visible").count() == 0


def test_nbconvert(lab, position):
    html, _ = HTMLExporter().from_filename(str(lab.folder / "saved.ipynb"))
    with lab.browser.new_context(java_script_enabled=False, offline=True) as context:
        page = context.new_page()
        page.set_content(html)
        check_stills(page, position)


@pytest.mark.sweep
def test_identical_cells_keep_their_own_stills(lab):
    """This holds in one notebook, in a copy that is open beside it, and after a restart."""
    cells = [nbformat.v4.new_code_cell(CELLS[0]) for _ in range(2)]
    notebook = nbformat.v4.new_notebook(cells=cells)
    notebook.metadata.kernelspec = {"name": "python3", "display_name": "Python 3"}
    nbformat.write(notebook, lab.folder / "twins.ipynb")

    def save():
        lab.save(page)
        return nbformat.read(lab.folder / "twins.ipynb", 4)

    def list_stills(notebook):
        return [cell.outputs[0] for cell in notebook.cells[:2]]

    with lab.visit():
        page = lab.open("twins.ipynb")
        page.locator(".kl[data-view]").nth(1).wait_for()
        lab.idle(page)
        before = list_stills(copy := save())
        assert before[0].data == before[1].data and before[0].metadata != before[1].metadata
        # Release 0.4.0 kept the key in a class.
        old = copy.cells[0].outputs[0] = deepcopy(before[0])
        key = old.metadata.pop("kubelab")["still_key"]
        old.data["text/html"] = old.data["text/html"].replace('still">', f'still {key}">')
        nbformat.write(copy, lab.folder / "copy.ipynb")

        page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
        page.wait_for_function(READY)
        page.evaluate("jupyterapp.shell.currentWidget.content.activeCellIndex = 1")
        page.evaluate("jupyterapp.commands.execute('notebook:run-cell')")
        assert list_stills(save())[1].data == before[1].data
        position = step(lab, page, cell=1)
        first, second = list_stills(save())
        assert first == before[0] and position in second.data["text/html"]
        assert second.metadata not in [one.metadata for one in before]

        beside = {"path": "copy.ipynb", "options": {"mode": "split-right"}}
        page.evaluate("args => void jupyterapp.commands.execute('docmanager:open', args)", beside)
        stills = page.locator(".kubelab-still")
        stills.nth(3).wait_for()
        assert [one.is_visible() for one in stills.all()] == [False, False, True, True]


CLOSE_DURING_PAUSE = """() => new Promise((resolve) => {
  addEventListener("kubelab-widget-paused", () => setTimeout(resolve));
  pausedModel.set("whole", {...pausedModel.get("whole"), hasChanged: true});
  jupyterapp.shell.currentWidget.dispose();
})"""


@pytest.mark.sweep
def test_a_closed_notebook_asks_for_no_still(lab):
    write(lab.folder / "closed.ipynb", CELLS[0])
    with lab.visit():
        page = lab.open("closed.ipynb")
        page.evaluate("addEventListener('kubelab-widget-paused', e => { pausedModel = e.detail })")
        step(lab, page)
        page.evaluate(CLOSE_DURING_PAUSE)
        # JupyterLab's debugger may log an error of its own when a notebook is closed.
        assert not [error for error in lab.trouble if "widget" in error]
