"""A user runs the README's examples and the cookbook, saves them, tests them and shares them."""

import re

import nbformat
import pytest
from nbconvert import MarkdownExporter

from tests.project.wheel.test_lessons_in_browser import RUN_CODE, InstalledLab, switch_to
from tests.support.tidy import ROOT
from tests.views.browser.bench import Bench

pytestmark = [pytest.mark.browser, pytest.mark.slow]

EXAMPLES = re.findall(r"```python\n(.*?)\n```", (ROOT / "README.md").read_text("utf-8"), re.S)
# The last two cells display one view at two moments.
OWN_CELLS = [*EXAMPLES, "c.chart()", "c.graph()", "shown = c.show()\nshown", "shown.back()"]
VIEWS, FIGURES = len(EXAMPLES) + 3, 3
WATCH_PAUSES = """() => {
  window.paused = new Set();
  addEventListener('kubelab-widget-paused', event => paused.add(event.detail.get('still_key')));
}"""
IS_DRAWN = "image => image.decode().then(() => image.naturalWidth > 300 && image.width > 300)"


@pytest.mark.sweep
def test_a_saved_notebook_passes_nbval_and_shows_its_pictures_untrusted(user, chromium):
    folder = user.home / "kubelab-notebooks"
    with InstalledLab(user, chromium) as lab:
        notebook = nbformat.read(folder / "cookbook.ipynb", 4)
        notebook.cells[:0] = map(nbformat.v4.new_code_cell, OWN_CELLS)
        nbformat.write(notebook, folder / "mine.ipynb")
        page = lab.open("mine.ipynb", run=False)
        page.evaluate(WATCH_PAUSES)
        lab.run_all(page)
        views = page.locator(".kl[data-view]")
        for index in range(VIEWS):
            views.nth(index).scroll_into_view_if_needed()
        # Each widget has asked for a new still, and the kernel answers those requests first.
        page.wait_for_function(f"paused.size === {VIEWS - 1}")
        assert "site-packages" in page.evaluate(RUN_CODE, "import kubelab; print(kubelab.__file__)")
        assert page.locator(".kubelab-still:visible").count() == 0
        lab.save(page)
        saved = nbformat.read(folder / "mine.ipynb", 4)

        assert "no room for 1" not in Bench(views.last).wait().drawn
        page.locator(".widget-readout").fill("12")
        page.keyboard.press("Enter")
        views.last.locator("svg", has_text="no room for 1").first.wait_for()
        assert lab.failures(page) == []

        saved.metadata.title = "Any change outside Jupyter invalidates the signature"
        nbformat.write(saved, folder / "shared.ipynb")
        switch_to(page, "shared.ipynb")
        assert not page.evaluate("jupyterapp.shell.currentWidget.model.cells.get(0).trusted")
        for index in range(VIEWS + FIGURES):
            image = page.locator(".jp-OutputArea-output img").nth(index)
            image.scroll_into_view_if_needed()
            assert image.is_visible() and image.evaluate(IS_DRAWN)
        assert not re.search("image/svg|Error displaying", page.inner_text(".jp-Notebook"))

    assert len(MarkdownExporter().from_notebook_node(saved)[1]["outputs"]) == FIGURES
    assert not [name for name in user.env if name.startswith("KUBELAB")]
    result = user.run("python", "-m", "pytest", "--nbval", "mine.ipynb", cwd=folder)
    assert f"{sum(cell.cell_type == 'code' for cell in saved.cells)} passed" in result.stdout
