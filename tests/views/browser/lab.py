"""Run a real JupyterLab in a real Chromium, for tests that need a browser.

`Lab(folder, chromium)` is a context manager that starts a headless browser and a loopback server
with its own settings and runtime files. `open` opens a notebook and runs its cells. `failures`
collects failed cells, widgets that did not render, console errors, and requests to other hosts,
which are blocked.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.support.tidy import ROOT

FLAGS = [
    "--no-sandbox",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
# Block other hosts in the resolver, because intercepting requests would disable the browser cache.
FLAGS += ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
START_SECONDS = 120
# The polling interval. By default, Playwright polls on every frame, which forces rendering.
POLL_MS = 40
# Messages that a healthy JupyterLab logs. The last comes from an extension that builds the site.
NOISE = (
    "terminals plugin",
    "ResizeObserver",
    "404",
    "third-party",
    "deprecat",
    "preload",
    "lsp",
    "ERR_NAME_NOT_RESOLVED",
    "No extensions will be",
    "Autofocus",
    "GPU",
    "module @jupyterlite/",
)


def find_chromium() -> str | None:
    """Return the path of Chromium, preferring the headless shell because it is faster."""
    for name in ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"):
        if path := shutil.which(name):
            return path
    return None


class Lab:
    """A JupyterLab server and a browser that is connected to it."""

    module = "jupyterlab"
    route = "lab/tree"

    def __init__(
        self,
        folder: Path,
        chromium: str,
        *,
        theme: str = "light",
        reduced_motion: bool = False,
        browser: Any = None,
    ) -> None:
        self.folder, self.chromium = folder, chromium
        self.browser = browser
        self.theme, self.reduced_motion = theme, reduced_motion
        self.token = secrets.token_hex(16)
        self.port = 0
        self.trouble: list[str] = []
        self.stack = contextlib.ExitStack()

    def __enter__(self) -> Lab:
        try:
            self._serve()
            self._browse()
        except BaseException:
            self.stack.close()
            raise
        return self

    def __exit__(self, *_: Any) -> None:
        self.stack.close()

    @contextlib.contextmanager
    def visit(self) -> Iterator[None]:
        """On exit, close the pages and kernels opened in the block, and restore the settings."""
        pages, sessions = self.context.pages, self._sessions()
        self.trouble.clear()
        yield
        for page in self.context.pages:
            if page not in pages:
                page.close()
        for session in self._sessions() - sessions:
            self._ask("DELETE", f"sessions/{session}")
        self._settings()

    def _sessions(self) -> set[str]:
        return {session["id"] for session in json.loads(self._ask("GET", "sessions"))}

    def _ask(self, method: str, path: str) -> bytes:
        asked = urllib.request.Request(f"{self.url}/api/{path}?token={self.token}", method=method)
        with urllib.request.urlopen(asked, timeout=START_SECONDS) as answer:
            return bytes(answer.read())

    def _settings(self) -> None:
        themes = {"theme": f"JupyterLab {self.theme.capitalize()}", "adaptive-theme": False}
        for name, values in {
            "apputils-extension/notification": {"fetchNews": "false", "checkForUpdates": False},
            "apputils-extension/themes": themes,
            "docmanager-extension/plugin": {"autosave": False},
            "notebook-extension/tracker": {"windowingMode": "none"},
            # A blinking cursor would make the page repaint constantly.
            "codemirror-extension/plugin": {"defaultConfig": {"cursorBlinkRate": 0}},
        }.items():
            path = self.home / "settings" / "@jupyterlab" / f"{name}.jupyterlab-settings"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(json.dumps(values), "utf-8")

    def build_launcher(self) -> tuple[list[str], dict[str, str]]:
        """Return the command that starts JupyterLab, and its environment."""
        # Make the kernels import this checkout, even if it is not installed.
        path = os.pathsep.join(filter(None, [str(ROOT), os.environ.get("PYTHONPATH")]))
        command = [sys.executable, "-m", self.module, f"--ServerApp.root_dir={self.folder}"]
        return command, os.environ | {"PYTHONPATH": path}

    def _serve(self) -> None:
        made = tempfile.TemporaryDirectory(prefix="kubelab-lab-", ignore_cleanup_errors=True)
        self.home = home = Path(self.stack.enter_context(made))
        self._settings()
        # Otherwise, every page load checks whether JupyterLab needs to be rebuilt.
        (home / "config/labconfig").mkdir(parents=True)
        page = {"buildAvailable": False, "buildCheck": False}
        (home / "config/labconfig/page_config.json").write_text(json.dumps(page), "utf-8")
        if not self.port:
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", 0))
                self.port = probe.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        launcher, env = self.build_launcher()
        env |= {
            "JUPYTER_RUNTIME_DIR": str(home / "runtime"),
            "JUPYTER_CONFIG_DIR": str(home / "config"),
            "JUPYTERLAB_SETTINGS_DIR": str(home / "settings"),
            "IPYTHONDIR": str(home / "ipython"),
            "JUPYTERLAB_WORKSPACES_DIR": str(home / "workspaces"),
            "JUPYTER_TOKEN": self.token,
        }
        env.pop("KUBELAB_STILL", None)
        command = [
            *launcher,
            "--no-browser",
            "--expose-app-in-browser",
            "--ServerApp.ip=127.0.0.1",
            f"--ServerApp.port={self.port}",
            "--ServerApp.port_retries=0",
            "--LabApp.news_url=None",
            "--allow-root",
            "--ServerApp.terminals_enabled=False",
            "--LanguageServerManager.autodetect=False",
            f"--FileCheckpoints.checkpoint_dir={home / 'checkpoints'}",
        ]
        log = self.stack.enter_context((home / "log").open("wb"))
        self.server = server = subprocess.Popen(
            command, stdout=log, stderr=log, env=env, cwd=self.folder, start_new_session=True
        )
        self.stack.callback(self._end, server)
        deadline = time.monotonic() + START_SECONDS
        while True:
            assert server.poll() is None, (home / "log").read_text()[-2000:]
            assert time.monotonic() < deadline, "JupyterLab does not answer"
            with contextlib.suppress(urllib.error.URLError, OSError):
                urllib.request.urlopen(f"{self.url}/api?token={self.token}", timeout=2).close()
                return
            time.sleep(0.1)

    @staticmethod
    def _end(server: subprocess.Popen[bytes]) -> None:
        if server.returncode is not None:
            return
        with contextlib.suppress(ProcessLookupError):
            os.killpg(server.pid, signal.SIGTERM)
        try:
            server.wait(10)
        except subprocess.TimeoutExpired:
            os.killpg(server.pid, signal.SIGKILL)
            server.wait()

    def _browse(self) -> None:
        browser = self.browser
        if browser is None:
            from playwright.sync_api import sync_playwright

            play = self.stack.enter_context(sync_playwright())
            browser = play.chromium.launch(executable_path=self.chromium, args=FLAGS)
            self.stack.callback(browser.close)
        motion = "reduce" if self.reduced_motion else "no-preference"
        self.context = browser.new_context(
            viewport={"width": 1280, "height": 900}, reduced_motion=motion
        )
        self.stack.callback(self.context.close)
        self.context.on("request", self._only_here)

    def _only_here(self, request: Any) -> None:
        if not request.url.startswith((self.url, "data:", "blob:")):
            self.trouble.append(f"asked another host: {request.url}")

    def open(self, notebook: str, *, run: bool = True) -> Any:
        """Open a notebook and return its page. If `run` is true, run all of its cells first."""
        page = self.context.new_page()
        page.set_default_timeout(1000 * START_SECONDS)
        page.on("console", self._console)
        page.goto(f"{self.url}/{self.route}/{notebook}?reset&token={self.token}")
        page.wait_for_function(READY, polling=POLL_MS)
        if run:
            self.run_all(page)
        return page

    def run_all(self, page: Any) -> None:
        """Run all cells and check that none of them fails."""
        page.evaluate("() => jupyterapp.commands.execute('notebook:run-all-cells')")
        self.idle(page)
        assert not self.failures(page), self.failures(page)

    @staticmethod
    def save(page: Any) -> None:
        """Save the notebook."""
        page.evaluate("() => jupyterapp.shell.currentWidget.context.save()")

    def idle(self, page: Any) -> None:
        """Wait until the kernel is idle, all views have updated and all animations have ended."""
        page.wait_for_function(IDLE, polling=POLL_MS)

    def press(self, page: Any, view: Any, button: str | re.Pattern[str], times: int = 1) -> None:
        """Press a button in a view's toolbar or menu."""
        found = view.get_by_role("button", name=button, exact=True)
        for _ in range(times):
            if not found.count():
                self.menu(view)
            found.first.click()
            self.idle(page)

    @staticmethod
    def menu(view: Any) -> None:
        """Open a view's menu, and the groups in it."""
        view.locator("details:not([open]) > summary[aria-label=More]").click()
        for group in view.locator(".kl-menu summary:visible").all():
            group.click()

    @staticmethod
    def change_theme(page: Any, theme: str) -> None:
        """Switch to the light or dark theme."""
        wanted = f"JupyterLab {theme.capitalize()}"
        page.evaluate(
            "theme => jupyterapp.commands.execute('apputils:change-theme', {theme})", wanted
        )
        light = str(theme == "light").lower()
        page.wait_for_function(f"() => document.body.dataset.jpThemeLight === '{light}'")
        page.wait_for_timeout(200)

    def _console(self, message: Any) -> None:
        if message.type == "error" and not any(word in message.text for word in NOISE):
            self.trouble.append(message.text[:300])

    def failures(self, page: Any) -> list[str]:
        """List failed cells, widgets that did not render, console errors and external requests."""
        return list(page.evaluate(FAILED)) + self.trouble


class Notebook7(Lab):
    """Jupyter Notebook 7 in the place of JupyterLab."""

    module = "notebook"
    route = "notebooks"


READY = """() => window.jupyterapp && jupyterapp.shell.currentWidget
  && jupyterapp.shell.currentWidget.context && jupyterapp.shell.currentWidget.context.isReady
  && jupyterapp.shell.currentWidget.context.sessionContext.session
  && jupyterapp.shell.currentWidget.context.sessionContext.session.kernel
  && jupyterapp.shell.currentWidget.context.sessionContext.session.kernel.status === 'idle'"""

# JupyterLab starts a new kernel only once it has also seen that the session is gone.
NO_SESSION = "() => !jupyterapp.shell.currentWidget.sessionContext.session"

IDLE = """() =>
  jupyterapp.shell.currentWidget.context.sessionContext.session.kernel.status === 'idle'
  && !document.querySelector('.kl[aria-busy], .kl[data-moving]')
  && ![...document.querySelectorAll('.jp-OutputArea-output')].some(
         area => area.textContent.trim() === 'Loading widget...')"""

FAILED = """() => jupyterapp.shell.currentWidget.content.widgets.flatMap((cell, at) =>
    (cell.model.toJSON().outputs || []).filter(out => out.output_type === 'error')
      .map(out => `cell ${at}: ${out.ename}: ${out.evalue}`))
  .concat([...document.querySelectorAll('.jp-OutputArea-output')].map(area => area.innerText)
    .filter(text => /^(Error displaying|Failed to load model|Model not found)/.test(text)))"""
