"""The commands work without Unix-only calls, with cp1252 output and with Windows paths."""

import os
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from kubelab import Cluster
from kubelab.cli import magics
from kubelab.learn.packs import packs
from kubelab.sim.host import storage
from kubelab.tools.kubectl import commands
from tests.learn.packs.test_sitting import TASK
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.native]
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


@pytest.mark.parametrize(
    ("line", "words"),
    [
        (r"-f lab\web.yaml", ["-f", r"lab\web.yaml"]),
        (r"-f C:\Users\JOS~1\é\1.yaml", ["-f", r"C:\Users\JOS~1\é\1.yaml"]),
        (r"--filename=..\..\.hidden\a", [r"--filename=..\..\.hidden\a"]),
        (r"-f \\server\share\a.yaml", ["-f", r"\\server\share\a.yaml"]),
        ("-k .\\lab\\ -f lab\\", ["-k", ".\\lab\\", "-f", "lab\\"]),
        (r"""-f "my lab\a" -f 'my lab\b'""", ["-f", r"my lab\a", "-f", r"my lab\b"]),
        (r"-f lab\\a my\ file {\"a\":1}", ["-f", r"lab\a", "my file", '{"a":1}']),
        ("get \\\n pods", ["get", "\n", "pods"]),
    ],
)
def test_backslashes_separate_folders_and_still_escape_quotes(line, words, monkeypatch):
    monkeypatch.setattr(storage, "os", SimpleNamespace(sep="\\"))
    assert commands.split_line(line) == words


@pytest.mark.parametrize("is_absolute", [False, True])
def test_kubectl_and_the_magics_take_native_paths(is_absolute, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    folder = (tmp_path if is_absolute else Path()) / "lab"
    folder.mkdir()
    web, names = folder / "web.yaml", folder / "names.txt"
    c = Cluster(nodes=1)
    variables = {"c": c}
    magics.manifest(variables, str(web), "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}")
    (folder / "kustomization.yaml").write_text("{resources: [web.yaml], namePrefix: my-}")
    assert "configmap/a created" in c.kubectl(f"apply -f {web}")
    assert "configmap/my-a created" in c.kubectl(f"apply -k {folder}")
    c.kubectl(f"create configmap b --from-file={web}")
    assert list(c.get("ConfigMap", "b")["data"]) == ["web.yaml"]
    for line in (f"get -f {web}", f"get -f - < {web}", f"get -f {web} -o name | cat > {names}"):
        assert magics.run_kubectl(variables, line) == 0, capsys.readouterr()
    assert names.read_text() == "configmap/a\n"
    magics.run_terminal(variables, f"--files {folder}", "grep -r kind: .")
    assert "kind: ConfigMap" in capsys.readouterr().out


def test_an_item_is_found_by_a_native_path(tmp_path):
    (tmp_path / "week").mkdir()
    (tmp_path / "week" / "more.yaml").write_text(TASK)
    archive = shutil.make_archive(tmp_path / "pack", "zip", tmp_path / "week")
    for place in (tmp_path / "week", Path(archive)):
        assert packs.resolve_location(str(place / "more"))[1] == "more"
