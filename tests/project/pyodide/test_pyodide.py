"""The test suite passes in Pyodide, so that kubelab can run in a browser kernel.

Pyodide is twice as slow, and every test already runs on native Python. Only the files in `SAMPLE`
therefore run in Pyodide. They cover what the site's visitors use, and what depends on the host. A
cluster behaves the same on every Python, which `test_trace_hash.py` verifies. `.ci/sweep` runs
all files. Tests in the tier `sweep` run only on native Python.
"""

from __future__ import annotations

import os
import re
import shlex
import subprocess

import pytest

from tests.project.pyodide import prepare
from tests.support.tidy import ROOT
from tests.support.tiers import mark_promises

SAMPLE = (
    "tests/cluster/saving/test_file.py",
    "tests/learn/packs/test_progress_entries.py",
    "tests/learn/tasks/test_folder.py",
    "tests/learn/whatif/test_format.py",
    "tests/sim/test_kernel.py",
    "tests/sim/test_trace.py",
    "tests/views/controllers_view/test_controllers.py",
    "tests/views/core/exports/test_export.py",
    "tests/views/raft_view/test_raft.py",
)


@pytest.mark.sweep
@pytest.mark.pyodide
@pytest.mark.slow
@pytest.mark.parametrize("tier", mark_promises(["default", "rest"], 1))
def test_the_suite_passes_in_pyodide(tier, node, npm, fetched):
    """Tests that need sockets, processes, front ends or external tools are excluded."""
    files = "" if os.environ.get("KUBELAB_EVERY") else " ".join(SAMPLE)
    args = f"{files} -q --tier={tier} -p no:cacheprovider -p no:faulthandler"
    command = fetched(prepare.command, node, npm, "pytest", *shlex.split(args))
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    said = f"{args}\n{result.stdout[-6000:]}{result.stderr[-2000:]}"
    assert result.returncode == 0, said
    assert re.search(r"\d+ passed", result.stdout), said
