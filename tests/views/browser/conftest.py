"""Fixtures that share one JupyterLab and one open notebook among all browser tests."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.views.browser.bench import Bench
from tests.views.browser.lab import FLAGS, Lab
from tests.views.browser.notebook import Notebook
from tests.views.browser.stage import Stage


@pytest.fixture(scope="package")
def browser(chromium: str) -> Iterator[Any]:
    """The only browser, because Playwright cannot be started twice in one thread."""
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        launched = playwright.chromium.launch(executable_path=chromium, args=FLAGS)
        yield launched
        launched.close()


@pytest.fixture
def stage(browser: Any) -> Iterator[Stage]:
    """A page that shows live views without JupyterLab."""
    with Stage(browser=browser) as opened:
        yield opened


@pytest.fixture(scope="package")
def shared_lab(chromium: str, browser: Any, tmp_path_factory: Any) -> Iterator[Lab]:
    """The shared JupyterLab, which takes ten seconds to start."""
    with Lab(tmp_path_factory.mktemp("lab"), chromium, browser=browser) as made:
        yield made


@pytest.fixture(scope="module")
def lab(shared_lab: Lab) -> Iterator[Lab]:
    """The shared JupyterLab, cleaned up after each test module."""
    with shared_lab.visit():
        yield shared_lab


@pytest.fixture(scope="package")
def open_notebook(shared_lab: Lab) -> Notebook:
    return Notebook(shared_lab)


@pytest.fixture
def notebook(open_notebook: Notebook) -> Iterator[Notebook]:
    """The shared notebook, empty and in the light theme. Any error in it fails the test."""
    open_notebook.begin()
    yield open_notebook
    wrong = open_notebook.failures()
    open_notebook.clear()
    assert wrong == []


@pytest.fixture
def open_bench(notebook: Notebook) -> Iterator[Any]:
    """A function that runs a cell in a laptop's window, and returns a driver for its view."""
    page, size = notebook.page, notebook.page.viewport_size
    page.set_viewport_size({"width": 1280, "height": 720})
    page.emulate_media(reduced_motion="reduce")
    yield lambda source, **options: Bench(notebook.play(source), notebook=notebook, **options)
    page.emulate_media(reduced_motion="no-preference")
    page.set_viewport_size(size)
