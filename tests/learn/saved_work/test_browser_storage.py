"""The scripts that keep a student's drafts, answers and work in the browser, run in Node.js."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from kubelab.views.core.widgets.bundling import bundle_module
from tests.support.tidy import ROOT

pytestmark = pytest.mark.native

HERE = Path(__file__).parent
SCRIPTS = {
    "drafts.mjs": "kubelab/views/terminal_view/drafts.js",
    "work_copies.mjs": "kubelab/learn/saved_work/work_copies.js",
    "answers.mjs": "website/web/answers.mjs",
}


@pytest.mark.parametrize("name", ["drafts", "copies", "answers"])
def test_under_node(node, tmp_path, name):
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
