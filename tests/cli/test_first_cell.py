"""In a kernel that kubelab has set up, any experiment, task or report can run first."""

import os
import subprocess
import sys

import pytest

from kubelab.cli import lab

pytestmark = pytest.mark.slow

CELLS = [
    "%%experiment scheduler/stopped\nstop scheduler",
    'challenge("tour/spread")',
    'report("tour")',
]


@pytest.mark.sweep
@pytest.mark.native
@pytest.mark.parametrize("cell", CELLS, ids=["experiment", "task", "report"])
def test_the_first_cell_runs_after_the_users_own_startup_file(tmp_path, cell):
    managers = pytest.importorskip("jupyter_client.manager")
    (tmp_path / "mine.py").write_text("mine = 1")
    env = os.environ | {
        "PYTHONSTARTUP": str(lab.STARTUP_FILE),
        "KUBELAB_USER_PYTHONSTARTUP": str(tmp_path / "mine.py"),
    }
    before = "import sys; assert mine and 'kubelab' not in sys.modules"
    own = "report = lambda: 7", "result = report()\nassert result == 7"
    with managers.run_kernel(cwd=tmp_path, env=env) as client:
        for code in (before, cell, "%load_ext kubelab", *own):
            reply = client.execute_interactive(code, timeout=120, output_hook=lambda _: None)
            assert reply["content"]["status"] == "ok", reply["content"]


@pytest.mark.sweep
@pytest.mark.native
@pytest.mark.parametrize(
    ("cell", "expected"),
    [
        ("case = incident(1)\nprint(type(case.cluster))", "Cluster'>"),
        (f"# My note\n{CELLS[0]}", "must be the first line of its cell"),
    ],
    ids=["incident", "misplaced magic"],
)
def test_the_first_cell_behaves_like_a_later_one(tmp_path, cell, expected):
    pytest.importorskip("IPython")
    script = (
        "from IPython import InteractiveShell\n"
        f"for cell in {[lab.STARTUP_FILE.read_text('utf-8'), cell]!r}:\n"
        "    InteractiveShell.instance().run_cell(cell)"
    )
    command = [sys.executable, "-c", script]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, timeout=120, check=True)
    assert expected.encode() in done.stdout + done.stderr
