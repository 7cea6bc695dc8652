"""Open the Python tour, run it from top to bottom and step through it, as a new user would."""

from __future__ import annotations

import shutil
from typing import Any

import pytest

from tests.support.tidy import ROOT
from tests.views.browser.lab import Lab

pytestmark = [pytest.mark.browser, pytest.mark.slow]


@pytest.fixture(scope="module")
def lab(lab: Lab) -> Lab:
    """JupyterLab with a copy of the notebooks."""
    shutil.copytree(ROOT / "notebooks", lab.folder, dirs_exist_ok=True)
    return lab


@pytest.fixture(scope="module")
def page(lab: Lab) -> Any:
    """The tour before it has run. The tests in this module share the page and run in order."""
    return lab.open("more/python-tour.ipynb", run=False)


@pytest.fixture(scope="module")
def tour(lab: Lab, page: Any) -> Any:
    """The tour after all of its cells have run."""
    lab.run_all(page)
    return page


def test_stored_outputs_read_without_a_kernel(page: Any) -> None:
    """Before the notebook runs, every picture appears as an image with alt text."""
    images = page.locator(".jp-OutputArea-output img[alt]")
    images.first.wait_for()
    assert images.count() >= 2
    assert all(image.get_attribute("alt") for image in images.all())
    assert page.locator(".kl").count() == 0


def test_the_first_picture_stands_on_the_first_screen(tour: Any) -> None:
    """The picture begins on the first screen of a window that is 720 pixels high."""
    tour.evaluate("""() => {
      const pane = jupyterapp.shell.currentWidget.content.node;
      (pane.querySelector('.jp-WindowedPanel-outer') || pane).scrollTop = 0;
    }""")
    box = tour.locator(".kl").first.locator(".kl-drawing").bounding_box()
    assert box is not None and 0 < box["y"] < 530


def test_the_tour_runs_and_its_first_picture_steps(lab: Lab, tour: Any) -> None:
    """Step shows a later event with its narration and messages."""
    views = tour.locator(".kl")
    assert views.count() >= 3
    first = views.first
    before = int(first.get_attribute("data-event"))
    lab.press(tour, first, "Step")
    assert int(first.get_attribute("data-event")) > before
    assert first.locator(".kl-sentence").inner_text().count(".") >= 1
    assert first.locator("g[data-kind=message]").count() >= 1
    assert lab.failures(tour) == []


def test_four_steps_and_four_backs(lab: Lab, tour: Any) -> None:
    """Pressing Back as many times as Step restores exactly the same drawing and event."""
    view = tour.locator(".kl").first
    # Step once first, because the initial picture still has messages in flight.
    lab.press(tour, view, "Step")
    drawn = "svg => svg.innerHTML.replace(/ tabindex=\"-?\\d\"/g, '')"
    before = view.locator("svg").evaluate(drawn)
    at = view.get_attribute("data-event")
    lab.press(tour, view, "Step", 4)
    size = view.get_attribute("data-event")
    stops = view.get_attribute("data-stops")
    lab.press(tour, view, "Back", 4)
    assert view.get_attribute("data-stops") == stops
    assert view.get_attribute("data-event") == at
    assert view.get_attribute("data-mode") == "past"
    assert view.locator("svg").evaluate(drawn) == before
    lab.press(tour, view, "Now")
    assert int(view.get_attribute("data-event")) >= int(size)
    assert lab.failures(tour) == []


def test_the_scheduler_can_be_restarted_as_the_text_describes(lab: Lab, tour: Any) -> None:
    """In the challenge, clicking the scheduler offers Start, which solves it."""
    view = tour.locator(".kl[data-view]").last
    view.locator("svg").get_by_text("Scheduler", exact=True).click(force=True)
    lab.idle(tour)
    lab.press(tour, view, "Start")
    tour.get_by_role("button", name="Check", exact=True).click()
    tour.locator("text=✓ three pods of web are ready >> visible=true").first.wait_for()
    assert lab.failures(tour) == []


def test_figures_load_inside_folded_explanations(tour: Any) -> None:
    figures = tour.locator(".jp-MarkdownOutput details img")
    assert figures.count() == 1
    for figure in figures.all():
        figure.evaluate("image => { image.closest('details').open = true; }")
        tour.wait_for_function("image => image.naturalWidth > 0", arg=figure.element_handle())
