"""The commands work without Unix-only calls and with cp1252 output, as on Windows."""

import os
import subprocess
import sys

import pytest

from tests.practice.test_sitting import TASK
from tests.tidy import ROOT

pytestmark = pytest.mark.native
EMULATION = """
import os, signal, stat, subprocess, sys
for name in "chown fchown fchmod getuid geteuid getgid fork killpg setsid mkfifo uname".split():
    vars(os).pop(name, None)
for name in "SIGPIPE SIGHUP SIGQUIT SIGKILL SIGALRM SIGUSR1 setitimer alarm".split():
    vars(signal).pop(name, None)
for name in "fcntl termios tty pty pwd grp resource readline".split():
    sys.modules[name] = None
def remove(path, remove=os.remove):
    if not os.stat(path).st_mode & stat.S_IWUSR:
        raise PermissionError(13, "Access is denied", path)
    remove(path)
os.remove = remove
from kubelab.cli.main import main
"""


def start(folder, program):
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "PYTHONIOENCODING": "cp1252"}
    return subprocess.Popen(
        [sys.executable, "-c", EMULATION + program],
        cwd=folder,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="cp1252",
    )


def test_demo_practice_and_notebook_calls(tmp_path):
    (tmp_path / "more.yaml").write_text(TASK)
    program = """
assert main(["demo"]) == 0
assert main(["practice", "--test", "more.yaml", "--seeds", "1"]) == 0
from kubelab import learn, views
task = learn.practice("more.yaml")
assert not task.check() and repr(views.cluster(task.cluster)) and learn.report().csv()
"""
    with start(tmp_path, program) as process:
        output = process.communicate()[0]
    assert process.returncode == 0, output
    assert "\nok " in output and "1 of 1 passed" in output


def test_serve_updates_an_existing_kubeconfig(tmp_path):
    (tmp_path / "kubeconfig").write_text("apiVersion: v1\nkind: Config\n")
    with start(tmp_path, "sys.exit(main(['serve', '--nodes=1', '--paused']))") as process:
        try:
            assert process.stdout.readline().endswith("is now kubelab.\n")
            assert process.stdout.readline().startswith("Kubernetes API: https://")
            assert "kubelab" in (tmp_path / "kubeconfig").read_text()
        finally:
            process.terminate()
        notice = f"kubelab: the current context in {tmp_path / 'kubeconfig'} is now unset."
        # On Windows, `terminate` gives the process no chance to clean up.
        assert process.stdout.read() == ("" if os.name == "nt" else f"{notice} It was kubelab.\n")
    assert os.listdir(tmp_path) == ["kubeconfig"]
