"""A student on Binder loses the kernel to the culler, and then the server, but none of the text."""

import re
import time

import nbformat
import pytest

from kubelab.learn.saved_work import work_file
from tests.views.browser.bench import Bench
from tests.views.browser.lab import NO_SESSION, READY, START_SECONDS, Lab
from tests.views.browser.test_saved_work import COPY

pytestmark = [pytest.mark.browser, pytest.mark.slow]

CELLS = ("from kubelab.learn import challenge", 'challenge("project/pod")')
SAVED, UNSAVED = "# typed before the break\n", "# typed after the break\n"
# Jupyter's own culler. It waits for a file, so that a slow machine is not taken for an idle one.
CONFIG = """
from pathlib import Path
from jupyter_server.services.kernels.kernelmanager import AsyncMappingKernelManager

class Manager(AsyncMappingKernelManager):
    async def cull_kernels(self):
        if Path(__file__).with_name("break").exists():
            await super().cull_kernels()

c.ServerApp.kernel_manager_class = Manager
c.MappingKernelManager.cull_idle_timeout = 1
c.MappingKernelManager.cull_interval = 1
c.MappingKernelManager.cull_connected = True
"""
IS_IN_SIGHT = """node => {
  const {x, y, width, height} = node.getBoundingClientRect();
  return node.contains(document.elementFromPoint(x + width / 2, y + height / 2));
}"""


class Binder(Lab):
    """One browser, and one server after another at the same address, each with new files."""

    def build_launcher(self):
        self.folder.mkdir()
        notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, CELLS)))
        notebook.metadata["kernelspec"] = {"name": "python3", "display_name": "Python 3"}
        nbformat.write(notebook, self.folder / "project.ipynb")
        (self.home / "config/jupyter_server_config.py").write_text(CONFIG, "utf-8")
        command, env = super().build_launcher()
        env.pop("KUBELAB_PROGRESS", None)
        return command, env | {"BINDER_REPO_URL": "course", "XDG_DATA_HOME": str(self.home)}

    def cull(self, page):
        (self.home / "config/break").touch()
        wait_until(page, lambda: self._ask("GET", "kernels") == b"[]")
        (self.home / "config/break").unlink()
        assert "Culling 'idle' kernel" in (self.home / "log").read_text("utf-8")

    def stop(self):
        self._end(self.server)

    def launch(self, folder):
        self.folder = folder
        self._serve()


def wait_until(page, condition):
    deadline = time.monotonic() + START_SECONDS
    while not condition():
        assert time.monotonic() < deadline
        page.wait_for_timeout(500)


def run_cells(page):
    """Run the first cell and the task's, and return the new workbench with the file open."""
    page.set_viewport_size({"width": 1280, "height": 720})
    page.locator(".kl").evaluate_all("views => views.forEach(view => view.dataset.old = '')")
    for cell in page.locator(".jp-CodeCell").all():
        cell.locator(".cm-content").click()
        page.keyboard.press("Control+Enter")
        page.wait_for_function(READY, polling=100)
    return Bench(page.locator(".kl[data-event]:not([data-old])")).wait()


def has_saved_text(data):
    return bool(data) and SAVED.encode() in work_file.read_work(data, "the copy").files.values()


@pytest.mark.promise
def test_text_outlives_the_kernel_and_the_server(tmp_path, chromium, browser):
    with Binder(tmp_path / "monday", chromium, browser=browser, reduced_motion=True) as binder:
        page = binder.open("project.ipynb", run=False)
        run_cells(page)
        field = page.locator(".ke-text:visible")
        field.fill(SAVED)
        binder.cull(page)
        page.get_by_role("button", name="Apply", exact=True).click()
        notice = page.locator(".kl-files .kl-kernel-notice", has_text="The kernel has stopped")
        assert "run the cell again" in notice.inner_text() and notice.evaluate(IS_IN_SIGHT)
        page.wait_for_function(NO_SESSION, polling=100)
        bench = run_cells(page)
        assert field.input_value() == SAVED
        field.press("Control+s")
        bench.wait()
        field.fill(UNSAVED)
        wait_until(page, lambda: has_saved_text(bytes(page.evaluate(COPY, "monday"))))

        binder.stop()
        # This is how a hub answers for a server that has stopped.
        page.route(re.compile(r"/api\b"), lambda route: route.fulfill(status=424, body="{}"))
        page.evaluate("() => { jupyterapp.commands.execute('docmanager:save').catch(() => {}); }")
        with page.expect_download() as download:
            page.locator(".jp-Dialog").get_by_role("button", name="Download my work").click()
        assert has_saved_text(download.value.path().read_bytes())
        page.close()

        binder.launch(tmp_path / "tuesday")
        page = binder.open("project.ipynb", run=False)
        bench, field = run_cells(page), page.locator(".ke-text:visible")
        assert "break" not in field.input_value()
        assert bench.press("Restore") and field.input_value() == UNSAVED
        assert bench.press("Restore") and field.input_value() == SAVED
        page.get_by_role("button", name="Restore this copy").click()
        page.locator("[data-work] [role=status]", has_text="Restored").wait_for()
        bench = run_cells(page)
        assert field.input_value() == SAVED
        assert bench.press("Restore") and field.input_value() == UNSAVED
