"""In a clone, `kubelab lab` keeps `git pull` working, and never hides a learner's work."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from generators.course_fingerprints import add_fingerprints
from kubelab.cli import clone as clones
from kubelab.cli import lab
from kubelab.cli.main import main
from kubelab.learn.workspace import course_files
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.native, pytest.mark.skipif(not shutil.which("git"), reason="needs Git")]

COPY, ORIGINALS = "kubelab-notebooks", "notebooks"
START, TOUR = "0-start.ipynb", "1-tour.ipynb"


def format_notebook(source, *, is_saved=False):
    metadata = {"language_info": {"nbconvert_exporter": "python"}} if is_saved else {}
    cell = {"cell_type": "markdown", "metadata": {}, "source": source}
    return json.dumps({"cells": [cell], "metadata": metadata})


FIRST, SECOND = format_notebook("[manual](../docs/index.md)"), format_notebook("second")
OPENED = format_notebook("[manual](../docs/index.md)", is_saved=True)
MINE = format_notebook("mine", is_saved=True)


def write(path, text="mine"):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)


def git(*arguments):
    identity = ["-c", "user.name=Ada", "-c", "user.email=ada@example.org"]
    return subprocess.check_output(["git", *identity, *map(str, arguments)], text=True)


def commit(folder="."):
    git("-C", folder, "add", "--all", "--force")
    git("-C", folder, "commit", "-m", "Change")


def publish(upstream, text):
    for name in (START, TOUR):
        write(upstream / ORIGINALS / name, text)
    commit(upstream)


class Launched(Exception):
    """Takes the place of JupyterLab."""


def start_jupyter(*arguments):
    raise Launched(arguments[-1])


def launch(*arguments):
    """Return the name of the folder whose notebook opens."""
    with pytest.raises(Launched) as launched:
        main(["lab", *arguments])
    return Path(launched.value.args[0][3]).parent.name


@pytest.fixture(autouse=True)
def upstream(tmp_path, monkeypatch):
    """A repository with a small course. kubelab is installed from the clone that we are in."""
    upstream, clone = tmp_path / "upstream", tmp_path / "my clone"
    for name in ("JUPYTER_CONFIG_PATH", "PYTHONSTARTUP"):
        monkeypatch.setenv(name, "")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    git("init", upstream)
    shutil.copy(ROOT / ".gitignore", upstream)
    write(upstream / "docs/index.md", "# Manual")
    write(upstream / "notebooks/manifests/web.yaml", "kind: Pod")
    publish(upstream, FIRST)
    git("clone", upstream, clone)
    monkeypatch.chdir(clone)
    write(tmp_path / "released.json", "{}")
    monkeypatch.setattr(course_files, "RELEASED_FINGERPRINTS", tmp_path / "released.json")
    monkeypatch.setattr(course_files, "SOURCE", clone)
    monkeypatch.setattr(course_files.read_course, "__defaults__", (clone,))
    monkeypatch.setattr(lab, "find_spec", lambda name: name)
    monkeypatch.setattr(os, "execv", start_jupyter)
    monkeypatch.setattr(subprocess, "call", start_jupyter)
    return upstream


def test_a_pull_updates_the_copy_and_keeps_the_work_in_it(upstream):
    assert launch() == COPY
    write(f"{COPY}/{TOUR}", MINE)
    assert git("status", "--porcelain") == ""
    publish(upstream, SECOND)
    git("pull")
    assert launch() == COPY
    assert (Path(COPY, START).read_text(), Path(COPY, TOUR).read_text()) == (SECOND, MINE)


def test_the_copy_stays_the_one_that_opens_unless_the_originals_are_named(monkeypatch):
    assert launch(ORIGINALS) == ORIGINALS and not Path(COPY).exists()
    assert launch() == COPY
    write("notebooks/kubelab-progress.json")
    assert launch(ORIGINALS) == ORIGINALS
    monkeypatch.chdir("docs")
    assert launch() == COPY and not Path(COPY).exists()


@pytest.mark.parametrize("is_committed", [False, True])
@pytest.mark.parametrize(
    "name",
    [
        f"notebooks/{TOUR}",
        "notebooks/manifests/web.yaml",
        "notebooks/übung 1.txt",
        "notebooks/.env",
        "notebooks/more/kubelab-progress.json",
        "notebooks/build/my-kubernetes/store.py",
        "notebooks/my-tasks/project-pod/files/pod.yaml",
        "kubelab-progress.json",
        "Untitled.ipynb",
        "homework/web.yaml",
    ],
)
def test_a_clone_with_work_keeps_opening_it(name, is_committed, capsys):
    write(name)
    if is_committed:
        commit()
    assert launch() == ORIGINALS and not Path(COPY).exists()
    assert f"{Path(name)} may be your work" in capsys.readouterr().out


@pytest.mark.parametrize("name", ["pod.yml", "my-work.zip", "homework/übung 1/pods.ipynb"])
def test_untracked_work_is_found_anywhere(name):
    write(name)
    assert launch() == ORIGINALS


def test_caches_an_opened_notebook_other_copies_and_a_fetch_are_not_work(upstream):
    write("kubelab/new.py")
    commit()
    for name in ("apps/__pycache__/a.pyc", f".ipynb_checkpoints/{TOUR}", ".DS_Store"):
        write(f"notebooks/{name}")
    for name in ("venv/pyvenv.cfg", "venv/lib/schema.yaml", ".idea/settings.yml"):
        write(name)
    write(f"notebooks/{START}", OPENED)
    assert launch("week1") == "week1"
    publish(upstream, SECOND)
    git("fetch")
    assert launch() == COPY


def test_progress_that_was_pushed_to_a_fork_is_work(upstream):
    write(upstream / "notebooks/kubelab-progress.json")
    commit(upstream)
    git("pull")
    assert launch() == ORIGINALS


@pytest.mark.parametrize("has_work", [False, True])
@pytest.mark.parametrize("missing", ["remote", "program", "repository"])
def test_work_is_recognized_without_gits_help(upstream, missing, has_work, monkeypatch):
    if has_work:
        write(f"notebooks/{TOUR}", MINE)
        commit()
    if missing == "remote":
        git("remote", "remove", "origin")
    else:
        add_fingerprints(upstream)
    if missing == "program":
        monkeypatch.setenv("PATH", "")
    if missing == "repository":
        Path(".git").rename("../.git")
    assert launch() == (ORIGINALS if has_work else COPY)


def test_binder_opens_the_originals(capsys):
    course_files.write_record(Path(ORIGINALS))
    assert launch() == ORIGINALS and not capsys.readouterr().out


def test_the_manuals_steps_turn_the_originals_into_the_copy(upstream):
    add_fingerprints(upstream)
    work = {TOUR: MINE, "kubelab-progress.json": "{}"}
    for name, text in (work | {START: OPENED}).items():
        write(f"notebooks/{name}", text)
    publish(upstream, SECOND)
    with pytest.raises(subprocess.CalledProcessError):
        git("pull")
    Path(ORIGINALS).rename(COPY)
    git("restore", "--staged", "--worktree", ORIGINALS)
    git("pull")
    assert launch() == COPY
    for name, text in (work | {START: SECOND}).items():
        assert Path(COPY, name).read_text() == text


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a clone")
def test_no_file_of_this_repository_is_taken_for_work(upstream):
    for name in git("-C", ROOT, "ls-files").splitlines():
        if name.count("/") < 2 or name.startswith("notebooks/"):
            write(upstream / name, "")
    commit(upstream)
    assert clones.find_work(upstream) is None
