"""Fixtures that build the site once and serve it under a subpath, as GitHub Pages does."""

from __future__ import annotations

import functools
import http.server
import os
import shutil
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any, ClassVar

import pytest

from tests.project.pyodide import prepare
from tests.support.tidy import ROOT

BELOW = "some/where"
LAPTOP = {"width": 1280, "height": 720}


def find_outside_window(page: Any, selector: str) -> list[str]:
    """Return the elements that a visitor would have to scroll to in order to see all of them."""
    return page.eval_on_selector_all(
        selector,
        """elements => elements.filter(element => {
          const {left, right, bottom} = element.getBoundingClientRect();
          return left < 0 || right > innerWidth || bottom + scrollY > innerHeight;
        }).map(element => element.cloneNode().outerHTML)""",
    )


class Files(http.server.SimpleHTTPRequestHandler):
    """A static file handler that records which files it sends in full."""

    sent: ClassVar[list[str]] = []

    extensions_map = {
        **http.server.SimpleHTTPRequestHandler.extensions_map,
        ".mjs": "text/javascript",
        ".wasm": "application/wasm",
    }

    def log_request(self, code: Any = "-", size: Any = "-") -> None:
        """Record only 200 responses, so that files in the browser's cache are not counted."""
        if code == http.HTTPStatus.OK:
            self.sent.append(self.path.rpartition("/")[2])

    def log_message(self, *args: Any) -> None:
        """Suppress logging."""


def built(folder: Path, *parts: str) -> None:
    """Build the given parts of the site."""
    command = [sys.executable, "-m", "website", str(folder)]
    result = subprocess.run(
        [*command, *(word for part in parts for word in ("--part", part))],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    if "could not be fetched" in result.stderr:
        raise prepare.Unavailable(result.stderr.strip().splitlines()[-1])
    assert result.returncode == 0, result.stderr[-3000:]


@pytest.fixture(scope="package")
def site(tmp_path_factory: pytest.TempPathFactory, node: str, npm: str, fetched: Any) -> Path:
    """The server's root directory, with the gallery and the playground under `BELOW`."""
    pytest.importorskip("zstandard", reason="no zstandard: pip install zstandard")
    top = tmp_path_factory.mktemp("site")
    if existing := os.environ.get("KUBELAB_TEST_SITE"):
        shutil.copytree(existing, top / BELOW)
    else:
        fetched(built, top / BELOW, "front", "cluster", "play")
    return top


@pytest.fixture(scope="package")
def served(site: Path) -> Iterator[str]:
    """The URL of the site."""
    handler = functools.partial(Files, directory=str(site))
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}/{BELOW}/"
    server.shutdown()
    thread.join()
    server.server_close()


@pytest.fixture(scope="package")
def browser(chromium: str) -> Iterator[Any]:
    """A Chromium instance shared by all site tests."""
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        made = playwright.chromium.launch(executable_path=chromium, args=["--disable-gpu"])
        yield made
        made.close()


class Visit:
    """A visitor's browser window, which records its requests and page errors."""

    def __init__(self, browser: Any, served: str, **options: Any) -> None:
        self.context = browser.new_context(**options)
        self.context.set_default_timeout(120_000)
        self.page = self.context.new_page()
        self.asked: list[str] = []
        self.wrong: list[str] = []
        self.served = served
        # The URL prefixes that the page may request.
        self.allowed = [served, "data:", "blob:"]
        self.context.on("request", lambda request: self.asked.append(request.url))
        self.page.on("pageerror", lambda error: self.wrong.append(str(error)))

    def live(self, path: str) -> Any:
        """Open a page and wait until its cluster is running."""
        self.page.goto(self.served + path, wait_until="commit")
        self.page.wait_for_selector('html[data-kubelab="live"]')
        return self.page


@pytest.fixture
def visit(browser: Any, served: str) -> Iterator[Any]:
    """A factory for visitors. A page error or a request to another host fails the test."""
    made: list[Visit] = []

    def new(**options: Any) -> Visit:
        made.append(Visit(browser, served, **options))
        return made[-1]

    yield new
    for each in made:
        each.context.close()
    assert [error for each in made for error in each.wrong] == []
    # JupyterLite sends a heartbeat to the server's root, which its service worker answers.
    asked = [
        (each, url) for each in made for url in each.asked if not url.endswith("worker-heartbeat")
    ]
    assert [url for each, url in asked if not url.startswith(tuple(each.allowed))] == []
