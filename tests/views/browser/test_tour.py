"""Go from the start page through the tour to a graded hand-in, as a new student would."""

from __future__ import annotations

import shutil
from typing import Any

import pytest

from kubelab.cli.main import main
from tests.learn.grading.hand_ins import read_grades
from tests.support.tidy import ROOT
from tests.views.browser.bench import Bench
from tests.views.browser.lab import POLL_MS, READY, Lab

pytestmark = [pytest.mark.browser, pytest.mark.slow]

IS_OPEN = "path => jupyterapp.shell.currentWidget?.context?.path === path"
OPEN = "path => { jupyterapp.commands.execute('docmanager:open', {path}); }"
BUTTONS = "[data-work] >> visible=true"


@pytest.fixture(scope="module")
def lab(lab: Lab) -> Lab:
    """JupyterLab with a copy of the notebooks, whose progress other modules must not share."""
    shutil.copytree(ROOT / "notebooks", lab.folder / "course")
    return lab


@pytest.fixture(scope="module")
def page(lab: Lab) -> Any:
    """The start page with its progress. The tests in this module share it and run in order."""
    page = lab.open("course/0-start.ipynb", run=False)
    page.set_viewport_size({"width": 1280, "height": 720})
    has_picture = "() => document.querySelector('.jp-MarkdownCell img')?.naturalWidth > 0"
    page.wait_for_function(has_picture, polling=POLL_MS)
    page.click(".jp-CodeCell .cm-content")
    page.keyboard.press("Shift+Enter")
    page.get_by_role("button", name="Restore my work").wait_for()
    return page


@pytest.fixture(scope="module")
def unrun_tour(page: Any) -> Any:
    page.get_by_role("link", name="A tour of Kubernetes").click()
    page.wait_for_function(IS_OPEN, arg="course/1-tour.ipynb", polling=POLL_MS)
    page.wait_for_function(READY, polling=POLL_MS)
    return page


@pytest.fixture(scope="module")
def tour(lab: Lab, unrun_tour: Any) -> Any:
    """The tour after all of its cells have run."""
    lab.run_all(unrun_tour)
    return unrun_tour


def test_the_path_the_progress_and_the_buttons_fit_on_the_first_screen(page: Any) -> None:
    assert "Part one: 0 of 10" in page.locator(BUTTONS).inner_text()
    pane, title, buttons = (
        page.locator(one).first.bounding_box() for one in (".jp-Notebook", ".jp-Cell h1", BUTTONS)
    )
    assert pane["y"] <= title["y"]
    assert buttons["y"] + buttons["height"] <= pane["y"] + pane["height"]


def test_stored_outputs_read_without_a_kernel(unrun_tour: Any) -> None:
    """Before the notebook runs, every picture appears as an image with alt text."""
    images = unrun_tour.locator(".jp-OutputArea-output img[alt]")
    images.first.wait_for()
    assert images.count() >= 2
    assert all(image.get_attribute("alt") for image in images.all())
    assert unrun_tour.locator(".kl").count() == 0
    figure = unrun_tour.locator(".jp-MarkdownOutput img").first.element_handle()
    unrun_tour.wait_for_function("image => image.naturalWidth > 0", arg=figure)


@pytest.mark.sweep
def test_an_experiment_goes_from_a_prediction_to_a_verdict(lab: Lab, tour: Any) -> None:
    """Step shows a later event, and Back restores exactly the same drawing and event."""
    view = tour.locator(".kl").first
    Bench(view).press("Each pod runs on a different node.")
    lab.press(tour, view, "Step")
    drawn = "svg => svg.innerHTML.replace(/ tabindex=\"-?\\d\"/g, '')"
    picture = view.locator(".kl-drawing > svg")
    # The picture may have moved under the pointer, which highlights a piece.
    tour.mouse.move(0, 0)
    before, at = picture.evaluate(drawn), int(view.get_attribute("data-event"))
    lab.press(tour, view, "Step", 2)
    assert int(view.get_attribute("data-event")) > at
    assert view.locator(".kl-sentence").inner_text().count(".") >= 1
    lab.press(tour, view, "Back", 2)
    assert int(view.get_attribute("data-event")) == at
    assert view.get_attribute("data-mode") == "past"
    tour.mouse.move(0, 0)
    assert picture.evaluate(drawn) == before
    Bench(view).finish()
    view.get_by_role("group", name="Verdict").wait_for()
    assert lab.failures(tour) == []


def test_the_task_is_solved_handed_in_and_graded(
    lab: Lab, tour: Any, tmp_path, monkeypatch
) -> None:
    buttons = tour.locator(BUTTONS)
    assert "Task not solved yet" in buttons.inner_text()
    assert buttons.get_by_role("button", name="Restore my work").count() == 1
    bench = Bench(tour.locator(".jp-Cell:has-text('challenge(') .kl[data-view]").last)
    bench.press("Open the workbench").use("power-node-2", True).finish()
    bench.type("kubectl delete pods -l app=web").finish()
    # A report that is already in sight follows the check, without the pointer moving to it.
    tour.evaluate("document.activeElement.blur()")
    buttons.evaluate("report => report.scrollIntoView({block: 'start'})")
    lab.idle(tour)
    tour.get_by_role("button", name="Check", exact=True).dispatch_event("click")
    buttons.get_by_text("Task solved").wait_for()
    tour.locator("[data-state=met]", has_text="each node runs one pod of web").wait_for()

    buttons.get_by_role("button", name="Hand in").click()
    buttons.get_by_label("Your name").fill(" Ada/Lovelace ")
    with tour.expect_download() as download:
        buttons.get_by_role("button", name="Download the hand-in").click()
    download.value.save_as(tmp_path / "in" / download.value.suggested_filename)
    # The teacher has another account than the student.
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "teacher"))
    assert main(["grade", "tour", str(tmp_path / "in"), "-o", str(tmp_path / "out")]) == 0
    row = read_grades(tmp_path / "out")["Ada Lovelace"]
    assert (row["tour/spread"], row["review"]) == ("1", "")

    tour.evaluate(OPEN, "course/0-start.ipynb")
    buttons.get_by_text("Part one: 1 of 10").wait_for()
    assert lab.failures(tour) == []
