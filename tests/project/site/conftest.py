"""Fixtures that build the site once and serve it under a subpath, as GitHub Pages does."""

from __future__ import annotations

import functools
import gzip
import http.server
import os
import shutil
import subprocess
import sys
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, ClassVar

import pytest

from tests.project.pyodide import prepare
from tests.support.tidy import ROOT

BELOW = "some/where"
LAPTOP = {"width": 1280, "height": 720}
PHONE = {"width": 390, "height": 664}
# The browser takes this name for the tests' own server, but does not trust it as it does localhost.
CLASSROOM = "classroom.test"


def count_bytes(files: Iterable[Path]) -> int:
    """Return the size of some files as a web server compresses them."""
    return sum(len(gzip.compress(file.read_bytes(), 6)) for file in set(map(Path.resolve, files)))


def is_in_sight(locator: Any) -> bool:
    return locator.evaluate("""element => {
      const {top, bottom, height} = element.getBoundingClientRect();
      return height > 0 && top > -1 && bottom < innerHeight + 1;
    }""")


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

    sent: ClassVar[list[Path]] = []

    extensions_map = {
        **http.server.SimpleHTTPRequestHandler.extensions_map,
        ".mjs": "text/javascript",
        ".wasm": "application/wasm",
    }

    def log_request(self, code: Any = "-", size: Any = "-") -> None:
        """Record only 200 responses, so that files in the browser's cache are not counted."""
        if code == http.HTTPStatus.OK:
            path = Path(self.translate_path(self.path))
            self.sent.append(path / "index.html" if path.is_dir() else path)

    def log_message(self, *args: Any) -> None:
        """Suppress logging."""


def built(folder: Path, *parts: str) -> None:
    """Build the given parts of the site. An existing build is tested as it is."""
    if os.environ.get("KUBELAB_TEST_SITE"):
        return
    command = [sys.executable, "-m", "website", str(folder)]
    result = subprocess.run(
        [*command, *(word for part in parts for word in ("--part", part))],
        cwd=ROOT,
        env={**os.environ, "KUBELAB_SITE_DRAFT": "1"},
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


@contextmanager
def serve(folder: Path, handler: type[Files] = Files) -> Iterator[str]:
    """Serve a folder, and yield its URL."""
    files = functools.partial(handler, directory=str(folder))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), files) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()
            thread.join()


@pytest.fixture(scope="package")
def served(site: Path) -> Iterator[str]:
    """The URL of the site."""
    with serve(site) as address:
        yield f"{address}{BELOW}/"


@pytest.fixture(scope="package")
def browser(chromium: str) -> Iterator[Any]:
    """A Chromium instance shared by all site tests."""
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        args = ["--disable-gpu", f"--host-resolver-rules=MAP {CLASSROOM} 127.0.0.1"]
        made = playwright.chromium.launch(executable_path=chromium, args=args)
        yield made
        made.close()


class Visit:
    """A visitor's browser window, which records its requests and page errors."""

    def __init__(self, browser: Any, served: str, **options: Any) -> None:
        self.context = browser.new_context(**options)
        self.context.set_default_timeout(300_000)
        self.page = self.context.new_page()
        self.asked: list[str] = []
        self.wrong: list[str] = []
        self.served = served
        # The URL prefixes that the page may request.
        self.allowed = [served, "data:", "blob:", "attachment:"]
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
