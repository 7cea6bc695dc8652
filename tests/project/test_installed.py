"""First impressions of an installed copy: the command line, tab completion and printed output."""

from __future__ import annotations

import copy
from pathlib import Path
from typing import Any

import pytest
import yaml

import kubelab
from kubelab import Cluster, editable, views
from kubelab.cli import main
from kubelab.learn.workspace import course_copy
from kubelab.learn.workspace.course_copy import update_copy
from kubelab.learn.workspace.course_files import read_course
from kubelab.tools.kubectl import completion

completer = pytest.importorskip("IPython.core.completer", reason="no IPython")


@pytest.fixture(scope="module")
def cluster() -> Any:
    """A cluster with a Deployment."""
    made = Cluster(nodes=1)
    made.settle()
    made.kubectl("create deployment web --image=nginx --replicas=2")
    made.settle()
    return made


def test_the_learners_notebooks_are_never_overwritten(tmp_path: Path) -> None:
    ours, theirs = tmp_path / "notebooks", tmp_path / "theirs"
    ours.mkdir()
    for name in ("00-tour.ipynb", "web.yaml", "kubelab-progress.json"):
        (ours / name).write_text("new")
    update_copy(theirs, read_course(tmp_path))
    (theirs / "00-tour.ipynb").write_text("my work")
    (theirs / "web.yaml").unlink()
    update_copy(theirs, read_course(tmp_path))
    found = {path.name: path.read_text() for path in theirs.glob("[!.]*")}
    assert found == {"00-tour.ipynb": "my work", "web.yaml": "new"}


def test_version_flag_prints_the_package_version(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as ended:
        main.main(["--version"])
    assert ended.value.code == 0
    assert capsys.readouterr().out == f"kubelab {kubelab.__version__}\n"


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("ge", ["get"]),
        ("get dep", ["deployments"]),
        ("get deployment ", ["web"]),
        ("scale deployment/", ["deployment/web"]),
        ("-n kube-system get deploy ", ["coredns"]),
        ("get pods -o w", ["wide"]),
        ("rollout un", ["undo"]),
        ("get pods --show-l", ["--show-labels"]),
        ("get nothing ", []),
    ],
)
def test_tab_completes_kubectl_commands_names_and_flags(
    cluster: Any, line: str, words: list[str]
) -> None:
    before = len(cluster.trace)
    assert completion.complete(cluster, line) == words
    assert len(cluster.trace) == before


def test_ipython_displays_tables_and_yaml(cluster: Any) -> None:
    shell = pytest.importorskip("IPython.core.interactiveshell").InteractiveShell()
    kubelab.load_ipython_extension(shell)
    shell.user_ns["c"] = cluster
    shown = shell.display_formatter.formatters["text/plain"]
    assert shown(cluster.list("Pod", "default")).startswith("NAME  ")
    assert "NAMESPACE" in shown(cluster.list("Pod"))
    text = shown(cluster.get("Deployment", "web"))
    assert text.startswith("apiVersion: apps/v1\n") and "managedFields" not in text
    line = "%kubectl get deployment "
    with completer.provisionalcompleter():
        found = [each.text for each in shell.Completer.completions(line, len(line))]
    assert found == ["web"]


def test_object_can_be_dumped_and_copied_for_editing(cluster: Any) -> None:
    web = cluster.get("Deployment", "web")
    assert yaml.safe_load(yaml.safe_dump(web)) == web
    mine = editable(web)
    mine["spec"]["replicas"] = 7
    assert copy.deepcopy(web)["spec"]["replicas"] == 2


def test_tab_completion_hides_internals(cluster: Any) -> None:
    assert dir(views) == sorted(views.__all__)
    assert {"kubectl", "step", "faults"} <= set(dir(cluster))
    assert not {"world", "history", "lock"} & set(dir(cluster))


def test_a_lesson_without_its_files_says_how_to_get_them(tmp_path, monkeypatch, capsys) -> None:
    monkeypatch.chdir(tmp_path)
    cell = "%kubectl apply -f manifests/07-tenant.yaml"
    course_copy.warn_if_missing('c.apply("manifests/my.yaml")')
    assert capsys.readouterr().err == ""
    course_copy.warn_if_missing(cell)
    exec(capsys.readouterr().err.split("`")[1])
    course_copy.warn_if_missing(cell)
    assert capsys.readouterr().err == "" and Path("manifests/07-tenant.yaml").is_file()
    cell = cell.replace("manifests", "../manifests")
    course_copy.warn_if_missing(cell)
    monkeypatch.chdir(capsys.readouterr().err.split("`")[3].removeprefix("%cd "))
    course_copy.warn_if_missing(cell)
    assert capsys.readouterr().err == ""
