"""The scripts that keep a student's drafts, answers and work in the browser, run in Node.js."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from kubelab.learn.saved_work import work_file
from kubelab.views.core.widgets.bundling import bundle_module
from tests.support.tidy import ROOT
from website import frame, service_workers

pytestmark = pytest.mark.native

HERE = Path(__file__).parent
SCRIPTS = {
    "drafts.mjs": "kubelab/views/terminal_view/drafts.js",
    "work_copies.mjs": "kubelab/learn/saved_work/work_copies.js",
    "answers.mjs": "website/web/answers.mjs",
    "stored_work.mjs": "website/web/stored_work.mjs",
    "zip.mjs": "website/web/zip.mjs",
}


@pytest.mark.promise
@pytest.mark.parametrize("name", ["drafts", "copies", "answers"])
def test_under_node(node, tmp_path, name):
    run_under_node(node, tmp_path, name)


@pytest.mark.promise
def test_work_that_is_saved_without_python_opens_in_python(node, tmp_path):
    run_under_node(node, tmp_path, "stored")
    stored, joined, alone = (
        work_file.read_work((tmp_path / name).read_bytes(), name)
        for name in ("stored.zip", "joined.zip", "alone.zip")
    )
    answer = {"key": "b", "right": True, "first": {"key": "a", "right": False}}
    assert alone.entries == {"etcd/race": answer}
    stored.entries |= alone.entries
    assert joined == stored and joined.files


@pytest.mark.promise
def test_the_service_worker(node, tmp_path):
    for version in ("old", "new"):
        site = tmp_path / version
        texts = dict.fromkeys(("playground.zst", "gallery.mjs", "lessons/tour/index.html"), version)
        texts |= dict.fromkeys(("pyodide/pyodide.asm.wasm", "site.css"), "same")
        texts |= dict.fromkeys(("play/index.html", "gallery/index.html"), "same")
        for name, text in texts.items():
            frame.write(site / name, text)
        service_workers.write_service_worker(site)
    run_under_node(node, tmp_path, "caching")


def run_under_node(node, tmp_path, name):
    # Node.js takes a file that ends in .js for CommonJS.
    for script, source in SCRIPTS.items():
        (tmp_path / script).write_text(bundle_module(ROOT / source), "utf-8")
    for script in ("fake_browser.mjs", f"{name}.test.mjs"):
        shutil.copy(HERE / script, tmp_path)
    released = ROOT / "tests/compat/d0e8e25/browser.json"
    result = subprocess.run(
        [node, f"{name}.test.mjs"],
        cwd=tmp_path,
        env=os.environ | {"RELEASED_STORAGE": str(released)},
        capture_output=True,
        encoding="utf-8",
        timeout=60,
        check=False,
    )
    assert result.returncode == 0, result.stdout + result.stderr
