"""The view controls in JupyterLab: buttons, keyboard shortcuts, narration and themes."""

from __future__ import annotations

from typing import Any

import pytest

from tests.views.browser.bench import GO_TO_NOW
from tests.views.browser.lab import Lab
from tests.views.browser.notebook import Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

SOURCE = """
from tests.views.stand_in import story
cluster = story()
view = views.scheduler(cluster, "web", by="message")
view
"""


@pytest.fixture
def page(notebook: Notebook) -> Any:
    """A page with two views of a new cluster."""
    notebook.play(SOURCE)
    notebook.play('views.etcd(cluster, by="message")')
    return notebook.page


def test_step_and_back_in_a_page(lab: Lab, page: Any) -> None:
    """Step updates the narration and the highlights, and Back restores the earlier drawing."""
    view = page.locator(".kl[data-view=scheduler]")
    lab.press(page, view, "Step", 2)
    before = view.locator("svg").evaluate("svg => svg.innerHTML")
    lab.press(page, view, "Step", 2)
    assert (
        "rules out 3 nodes with the NodeResourcesFit" in view.locator(".kl-sentence").inner_text()
    )
    assert view.locator("g[data-kind=Node][data-state=failed]").count() == 3
    assert not view.locator("g[data-kind=answer]").count()
    lab.press(page, view, "Step")
    assert view.locator("g[data-kind=answer]").count() == 1
    lab.press(page, view, "Back", 3)
    assert view.locator("svg").evaluate("svg => svg.innerHTML") == before
    lab.press(page, view, "Go to the beginning")
    assert view.get_attribute("data-mode") == "past"
    assert page.locator(".kl[data-view=etcd]").get_attribute("data-mode") == "past"
    lab.press(page, view, GO_TO_NOW)
    assert view.get_attribute("data-mode") == "now"


@pytest.mark.sweep
def test_keys_words_and_table(lab: Lab, page: Any) -> None:
    """The arrow keys step, w and t open the panels, and no key press reaches the notebook."""
    view = page.locator(".kl[data-view=scheduler]")
    view.focus()
    cells = page.locator(".jp-Cell").count()
    for key in ("ArrowRight", "n", "ArrowRight", "b", "w", "t"):
        page.keyboard.press(key)
        lab.idle(page)
    assert view.get_attribute("data-part") == "1"
    assert view.locator(".kl-why li").count() >= 3
    assert view.locator(".kl-tables table").count() >= 1
    assert view.locator("[aria-live=polite]").inner_text() != ""
    assert "3 nodes" in (view.locator("svg").get_attribute("aria-label") or "")
    page.keyboard.press("a")
    assert page.locator(".jp-Cell").count() == cells


@pytest.mark.sweep
def test_a_shape_is_selected_in_all_views(lab: Lab, page: Any) -> None:
    """Clicking a node shows its details and the equivalent kubectl command."""
    view = page.locator(".kl[data-view=scheduler]")
    lab.press(page, view, "Step", 3)
    view.locator("g[data-name=node-1]").click()
    lab.idle(page)
    side = page.locator(".kl-side")
    assert side.count() == 2
    assert "kubectl describe node node-1" in side.first.inner_text()


@pytest.mark.sweep
def test_the_theme_decides_the_ground(lab: Lab, page: Any) -> None:
    """The background color follows the JupyterLab theme immediately."""
    view = page.locator(".kl[data-view=scheduler]")
    for theme, colour in (("dark", "rgb(20, 23, 28)"), ("light", "rgb(255, 255, 255)")):
        lab.change_theme(page, theme)
        assert view.evaluate("root => getComputedStyle(root).backgroundColor") == colour


@pytest.mark.sweep
def test_a_cell_run_again_closes_its_earlier_view(notebook: Notebook, page: Any) -> None:
    notebook.python("__import__('ipywidgets').Widget.close_all()")
    for _ in range(4):
        notebook.lab.run_all(page)
    assert page.locator(".kl[data-view=scheduler]").count() == 1
    assert notebook.python(COUNT) == "2"


COUNT = """sum(isinstance(x, __import__("kubelab").views.core.widgets.widget.get_widget_class())
    for x in __import__("ipywidgets").widgets.widget._instances.values())"""
