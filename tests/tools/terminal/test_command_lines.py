"""One table of shell lines gives bash's results through every command line."""

import io
import shlex
import shutil
import subprocess
import sys
from contextlib import redirect_stdout
from pathlib import Path

import pytest

from kubelab import learn
from kubelab.cli import magics
from kubelab.tools.kubectl.errors import KubectlError

pytestmark = pytest.mark.slow

# The rows run in order in one session, so later ones depend on the state that earlier ones leave.
TABLE = [
    ("echo old  # keep web", "old"),
    ("printf 'b\\na\\n' | sort | head -1", "a"),
    ("export A=1; echo once >> log", ""),
    ('MSG="two  words"', ""),
    ('echo "[$MSG]" $A', "[two  words] 1"),
    ("cat log", "once"),
    ("false", ""),
    ("echo status $?", "status 1"),
    ("for i in 1 2\ndo echo n$i\ndone", "n1\nn2"),
    ('greet() { echo "hi $1"; }', ""),
    ("greet $(echo you) > f; tr a-z A-Z < f", "HI YOU"),
    ("cat <<EOF\nsum $((A + 2))\nEOF", "sum 3"),
    ("mkdir d && touch $_/x.yaml d/y.yaml; echo d/*.yaml", "d/x.yaml d/y.yaml"),
    ("cat missing 2> /dev/null || echo fallback", "fallback"),
    ("echo 5 | read A; echo $A", "1"),
    ("sh -c 'echo $A-$MSG'", "1-"),
    ("set -C; (echo new > log) 2> /dev/null; cat log", "once"),
    ("sleep 0.1; printf no-; echo newline", "no-newline"),
]
SCRIPT = "\n".join(line for line, _ in TABLE)
EXPECTED = "".join(f"{output}\n" for _, output in TABLE if output)


@pytest.fixture(autouse=True)
def notebook_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))


def magic(variables, line, cell=None):
    with redirect_stdout(io.StringIO()) as output:
        magics.run_kubectl(variables, line, cell)
    return output.getvalue()


@pytest.mark.native
@pytest.mark.skipif(sys.platform != "linux" or not shutil.which("bash"), reason="needs bash")
def test_real_bash():
    assert subprocess.check_output(["bash", "-c", SCRIPT], text=True) == EXPECTED


@pytest.mark.parametrize(
    "login",
    [
        "true",
        "ssh node-1",
        "ssh node-1\nsudo -i",
        "ssh node-1\nssh node-2",
        "minikube ssh 2> /dev/null",
        "k exec -it box -- sh",
        "k exec -it box -- sh -c 'exec sh'",
        "k exec -it deploy/web -- env TERM=xterm sh",
        "k exec -it deploy/web -- sh -c 'clear; (bash || sh)'",
    ],
)
def test_terminal(c, login):
    assert c.terminal(f"{login}\n{SCRIPT}\nprintf end", pause=0) == f"{EXPECTED}end"
    assert c.terminal("whoami") == "learner\n"


def test_node_command(c):
    assert c.shell("node-1", SCRIPT) == EXPECTED


def test_pod_command(c):
    # The kubelet turns `$$` into `$`.
    c.kubectl(["run", "job", "--image=busybox", "--", "sh", "-c", SCRIPT.replace("$", "$$")])
    c.run(5)
    assert c.kubectl("logs job") == EXPECTED


def test_dockerfile(c):
    Path("Dockerfile").write_text(f"FROM alpine\nRUN <<END\nexec > /out\n{SCRIPT}\nEND\n")
    assert c.build_image("table:1", ".").skipped == ()
    c.kubectl("run table --image=table:1 --restart=Never -- cat /out")
    c.run(5)
    assert c.kubectl("logs table") == EXPECTED


def test_kubectl_magic(c):
    # Each line has to start with kubectl, which would replace the status of the line before it.
    form = "options > /dev/null; (exit ${{last:-0}}); eval {}; last=$?"
    variables = {"c": c}
    outputs = [magic(variables, form.format(shlex.quote(line))) for line, _ in TABLE]
    assert "".join(outputs) == EXPECTED


def test_practice_widget():
    task = learn.practice("cka/refused", resume=False)
    for line in SCRIPT.splitlines():
        task.on_command({"do": "terminal", "type": "line", "text": line})
    output = [line for line in task.lines if not line.startswith(("learner@", "> "))]
    assert output == EXPECTED.splitlines()


@pytest.mark.native
def test_kubelab_ssh(c, tmp_path, monkeypatch, capsys):
    from kubelab.cli.main import main

    monkeypatch.setattr("sys.stdin", io.StringIO(f"{SCRIPT}\nexit 3\n"))
    with c.serve(kubeconfig=str(tmp_path / "kubeconfig"), speed=0):
        assert main(["ssh", "node-1"]) == 3
    assert capsys.readouterr().out == EXPECTED


def test_comments_and_operators_are_never_taken_for_names(c):
    for name in ("old", "older"):
        c.kubectl(f"create deployment {name} --image=nginx --replicas=0")
    magic({"c": c}, "delete deployment old  # don't delete web")
    with pytest.raises(KubectlError, match="needs a shell"):
        c.kubectl("delete deployment older | grep web")
    c.kubectl("delete deployment older  # keep web")
    assert c.kubectl("get deployments -o name") == "deployment.apps/web\n"


def test_the_magic_uses_the_notebooks_folder_and_removes_nothing(c):
    variables = {"c": c}
    magic(variables, "create cm a --dry-run=client -o yaml > a.yaml && kubectl apply -f a.yaml")
    assert magic(variables, "get -f - -o name | wc -l", Path("a.yaml").read_text()) == "1\n"
    assert "not available" in magic(variables, "get cm a; rm a.yaml")
    magic(variables, "get cm a; find . -name a.yaml -delete")
    assert magic(variables, "get $(kubectl get -f a.yaml -o name) -o name") == "configmap/a\n"
    assert magic(variables, 'exec box -- sh -c "echo $HOSTNAME $(id -u)"') == "box 0\n"
    assert c.terminal("k apply -f a.yaml") == (
        'error: the path "a.yaml" does not exist\n'
        "kubelab: a.yaml is beside the notebook, but this terminal has its own files. "
        'Pass `files="a.yaml"` to `c.terminal`.\n'
    )


def test_the_widget_replays_its_editor_and_ignores_tab(monkeypatch):
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    Path("private").write_text("top secret")
    Path("notebook").mkdir()
    monkeypatch.chdir("notebook")
    Path("note").write_text("first")
    task = learn.practice("cka/refused")
    inputs = [
        ("line", "cat ../private; docker ps; vi cm.yaml"),
        ("save", "{apiVersion: v1, kind: ConfigMap, metadata: {name: mine}}"),
        ("complete", "kubectl get pod "),
        ("page", "localhost:1"),
        ("line", "ssh node-1"),
        ("end", ""),
        ("line", "k create configmap note --from-file=note"),
        ("line", "k apply -f cm.yaml; hint"),
    ]
    for kind, text in inputs:
        task.on_command({"do": "terminal", "type": kind, "text": text})
    assert "No such file" in task.lines[1] and "not available" in task.lines[2]
    assert task.lines[-3] == "configmap/mine created" and task.lines[-2].startswith("Not true")
    assert task.lines[-1].startswith("Hint 1") and "\nHint 1" in task.said
    screen = "\n".join(task.lines)
    assert "top secret" not in screen and "note from the notebook's folder" in screen
    Path("note").write_text("second")
    replayed = learn.practice("cka/refused").cluster
    assert list(replayed.trace) == list(task.cluster.trace)
    assert replayed.get("configmap/note")["data"] == {"note": "first"}
