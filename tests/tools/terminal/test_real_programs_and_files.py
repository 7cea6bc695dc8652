"""The terminal says how to reach what it lacks: the real Helm, and files beside the notebook."""

import re
import shutil
import sys

import pytest

from kubelab.cli.magics import run_terminal
from kubelab.cluster.dashboard import _open_terminal
from kubelab.learn.tasks.rules import set_commands
from tests.support.boots import fork_settled

CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: notes}\n"


@pytest.fixture
def c():
    return fork_settled(nodes=1)


@pytest.mark.native
@pytest.mark.parametrize("is_installed", [True, False])
@pytest.mark.parametrize("is_notebook", [True, False])
def test_helm_is_refused_with_the_way_that_works_here(c, monkeypatch, is_notebook, is_installed):
    monkeypatch.setattr(shutil, "which", lambda name: name if is_installed else None)
    monkeypatch.setitem(sys.modules, "ipykernel", sys)
    if not is_notebook:
        monkeypatch.delitem(sys.modules, "ipykernel")
    output = c.terminal("helm list")
    assert ("c.serve()" in output) == is_notebook
    assert ("kubelab shell" in output) != is_notebook
    assert ("Install Helm" in output) != is_installed


def test_a_browser_sends_helm_users_to_binder(c, monkeypatch):
    c.terminal("true")
    monkeypatch.setattr(sys, "platform", "emscripten")
    assert "use Binder" in c.terminal("helm list")


@pytest.mark.native
def test_the_dashboard_and_a_task_name_their_own_way_to_helm(c):
    assert "where you type the real kubectl" in _open_terminal(c).run("helm list")
    set_commands(c.terminal_session, (), (), print)
    assert "`kubelab practice`" in c.terminal("helm list")


@pytest.mark.parametrize(
    "command",
    [
        "kubectl apply -f app.yaml",
        "kubectl apply -f 'my app.yaml'",
        "kubectl apply -f web/app.yaml",
        "kubectl apply -f web",
        "kubectl apply -k .",
        "kubectl kustomize ./",
        "cat ./app.yaml",
        "kubectl apply -f app.yaml -f 'my app.yaml'",
        "name=app.yaml\ncat $name",
        pytest.param("docker build -t web:1 web", marks=pytest.mark.slow),
        pytest.param("docker build -t web:1 .", marks=pytest.mark.slow),
    ],
)
def test_following_the_hint_passes_a_real_file(c, tmp_path, monkeypatch, capsys, command):
    (tmp_path / "web").mkdir()
    for name in ("app.yaml", "my app.yaml", "web/app.yaml"):
        (tmp_path / name).write_text(CONFIG_MAP)
    (tmp_path / "kustomization.yaml").write_text("resources: [app.yaml]\n")
    for name in ("Dockerfile", "web/Dockerfile"):
        (tmp_path / name).write_text("FROM nginx\n")
    monkeypatch.chdir(tmp_path)
    run_terminal({"c": c}, "", command)
    (options,) = re.findall("`%%terminal (.*)`", capsys.readouterr().out)
    run_terminal({"c": c}, options, f"{command}\necho status $?")
    assert capsys.readouterr().out.endswith("status 0\n")


def test_a_file_that_is_nowhere_gets_no_hint(c, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    run_terminal({"c": c}, "", "kubectl apply -f app.yaml")
    assert capsys.readouterr().out == 'error: the path "app.yaml" does not exist\n'


def test_a_file_that_the_cell_writes_gets_no_hint(c, tmp_path, monkeypatch, capsys):
    (tmp_path / "app.yaml").write_text(CONFIG_MAP)
    monkeypatch.chdir(tmp_path)
    run_terminal({"c": c}, "", "echo 'kind: [' > app.yaml\nkubectl apply -f app.yaml")
    output = capsys.readouterr().out
    assert "error parsing app.yaml" in output and "--files" not in output


@pytest.mark.parametrize("command", ["ls", "ls ./", "cd .", "grep -r x ."])
def test_a_dot_in_an_error_is_not_the_working_directory(c, tmp_path, monkeypatch, capsys, command):
    (tmp_path / "app.yaml").write_text(CONFIG_MAP)
    monkeypatch.chdir(tmp_path)
    run_terminal({"c": c}, "", f"{command}; cat nowhere.yaml")
    assert "--files" not in capsys.readouterr().out


@pytest.mark.parametrize("command", ["ls", "ls ./"])
def test_listing_the_working_directory_changes_no_hint(c, tmp_path, monkeypatch, capsys, command):
    (tmp_path / "app.yaml").write_text(CONFIG_MAP)
    monkeypatch.chdir(tmp_path)
    run_terminal({"c": c}, "", f"{command}\ncat app.yaml")
    assert "`%%terminal --files app.yaml`" in capsys.readouterr().out
