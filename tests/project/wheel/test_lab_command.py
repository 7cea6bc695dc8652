"""`kubelab lab` starts every time, and an upgrade or a crash loses nothing."""

import json
import os
import re
import signal
import subprocess
import sys
import tarfile
from importlib import metadata
from time import monotonic, sleep

import nbformat
import pytest

from kubelab.cli import lab
from kubelab.learn.workspace import course_files
from kubelab.learn.workspace.course_copy import update_copy
from tests.support.tidy import ROOT
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

OLD_LESSON, LESSON = "04-where-it-remembers.ipynb", "more/etcd.ipynb"
# The system kills the process in the middle of the first file that exceeds the size.
KILL_AT_SIZE = """
import resource, signal, sys
sys.dont_write_bytecode = True
signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
resource.setrlimit(resource.RLIMIT_FSIZE, ({0}, {0}))
"""
needs_limits = pytest.mark.skipif(sys.platform == "win32", reason="needs resource limits")


@pytest.fixture(scope="module")
def course(installation):
    return course_files.read_course(next(installation.parent.glob("**/site-packages/kubelab")))


@pytest.fixture
def folder(user):
    return user.home / "kubelab-notebooks"


def launch(user, *arguments, **options):
    return user.run("kubelab", "lab", *arguments, "--version", **options)


def read_files(folder):
    paths = {path.relative_to(folder).as_posix(): path for path in folder.rglob("[!.]*")}
    return {name: p.read_bytes() for name, p in paths.items() if p.is_file() and name[0] != "."}


def unpack_release(release, folder):
    """Create a few of the files that a release shipped."""
    with tarfile.open(ROOT / "tests/compat/course_copies.tar.gz") as archive:
        for member in archive:
            if member.name.startswith(release):
                path = folder / member.name.partition("/")[2]
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(archive.extractfile(member).read())


def add_cell(path, source):
    notebook = nbformat.read(path, 4)
    notebook.cells.append(nbformat.v4.new_code_cell(source))
    nbformat.write(notebook, path)
    return path.read_bytes()


@pytest.mark.sweep
def test_later_launches_open_the_same_work(user, folder, course):
    assert "Added" in launch(user).stdout
    mine = add_cell(folder / LESSON, "mine = 1")
    assert "Nothing needed" in launch(user, "--port", "8889").stdout
    assert "Nothing needed" in launch(user, cwd=folder / "build").stdout
    assert read_files(folder) == course | {LESSON: mine}


def test_every_link_leads_to_a_file_in_the_copy(folder, course):
    update_copy(folder, course)
    targets = []
    for path in (*folder.rglob("*.md"), *folder.rglob("*.ipynb")):
        text = path.read_text("utf-8")
        if path.suffix == ".ipynb":
            cells = json.loads(text)["cells"]
            text = "\n".join("".join(c["source"]) for c in cells if c["cell_type"] == "markdown")
        text = re.sub(r"```.*?```", "", text, flags=re.S)
        links = re.findall(r'(?:\]\(|src="|href=")([^\s:#)"]+)[#)"]', text)
        targets += [(path.parent / link).resolve() for link in links]
    assert len(targets) > 500 and folder / "docs/reference/on-call.md" in targets
    assert [path for path in targets if not (path.exists() and path.is_relative_to(folder))] == []


@pytest.mark.sweep
@pytest.mark.parametrize("release", mark_promises(["94d5b90", "b8b38ae", "9db6b6d"], ["9db6b6d"]))
def test_an_unedited_copy_of_a_release_becomes_the_current_course(user, folder, course, release):
    unpack_release(release, folder)
    report = launch(user).stdout
    assert "Updated" in report and "Kept" not in report
    assert read_files(folder) == course


def test_an_edited_lesson_keeps_its_name_and_its_manifest(folder, course):
    unpack_release("b8b38ae", folder)
    mine = add_cell(folder / OLD_LESSON, "%kubectl apply -f fill.yaml")
    expected = {OLD_LESSON: mine, "fill.yaml": (folder / "fill.yaml").read_bytes()}
    update_copy(folder, course)
    update_copy(folder, course)
    assert read_files(folder) == course | expected


@pytest.mark.skipif(os.name != "posix", reason="replaces os.execv")
def test_the_start_page_or_the_last_notebook_opens_at_the_printed_url(tmp_path, monkeypatch):
    def launch_here():
        commands = []
        monkeypatch.setattr(os, "execv", lambda _, command: commands.append(command))
        monkeypatch.setattr(subprocess, "call", lambda _: 0)
        lab.run_lab(tmp_path, [])
        return " ".join(commands[0])

    monkeypatch.setenv("JUPYTER_CONFIG_PATH", "mine")
    monkeypatch.setenv("PYTHONSTARTUP", "mine.py")
    monkeypatch.setenv("KUBELAB_USER_PYTHONSTARTUP", "")
    assert f"default_url=/lab/tree/{lab.START_PAGE}" in launch_here()
    assert os.environ["PYTHONSTARTUP"] == str(lab.STARTUP_FILE)
    assert os.environ["KUBELAB_USER_PYTHONSTARTUP"] == "mine.py"
    assert os.environ["JUPYTER_CONFIG_PATH"] == f"mine:{lab.CONFIG_FOLDER}"
    for time, name in enumerate(["5-scheduler.ipynb", LESSON]):
        notebook = nbformat.read(tmp_path / name, 4)
        notebook.metadata.language_info["nbconvert_exporter"] = "python"
        notebook.cells.append(nbformat.v4.new_markdown_cell("Mine"))
        nbformat.write(notebook, tmp_path / name)
        os.utime(tmp_path / name, (time, time))
    command = launch_here()
    assert f"default_url=/lab/tree/{LESSON}" in command and str(tmp_path / LESSON) in command


def test_a_later_upgrade_uses_the_record(tmp_path):
    update_copy(tmp_path, dict.fromkeys("abcd", b"old"))
    for name in "bd":
        (tmp_path / name).write_text("mine")
    changes = update_copy(tmp_path, dict.fromkeys("abe", b"new"))
    assert changes.updated + changes.kept + changes.removed + changes.added == list("abce")
    assert read_files(tmp_path) == {"a": b"new", "b": b"mine", "d": b"mine", "e": b"new"}


@pytest.mark.parametrize("record", ["", "[]", '{"version": 1, "files": 3}'])
def test_a_damaged_record_loses_nothing(tmp_path, record):
    (tmp_path / course_files.RECORD_NAME).write_text(record)
    (tmp_path / "a.ipynb").write_text("{mine")
    assert update_copy(tmp_path, {"a.ipynb": b"{}", "b": b""}).kept == ["a.ipynb"]
    assert course_files.find_unedited(tmp_path) == {"b"}


@pytest.mark.sweep
def test_a_folder_that_cannot_be_updated(user, folder):
    folder.mkdir()
    (folder / lab.START_PAGE).write_text("newer")
    (folder / course_files.RECORD_NAME).write_text('{"version": 2}')
    assert "upgrade kubelab" in launch(user).stderr
    result = launch(user, folder / lab.START_PAGE, check=False)
    assert result.returncode == 1 and "is not a folder" in result.stderr
    assert read_files(folder) == {lab.START_PAGE: b"newer"}


@pytest.mark.promise
@needs_limits
def test_an_upgrade_that_was_killed_is_completed(user, folder, course):
    unpack_release("b8b38ae", folder)
    mine = add_cell(folder / OLD_LESSON, "mine = 1")
    for size in (20, max(map(len, course.values())) - 1):
        code = "from kubelab.cli.main import main; main(['lab', '--version'])"
        killed = user.python(KILL_AT_SIZE.format(size) + code, check=False)
        assert killed.returncode == -signal.SIGXFSZ
    launch(user)
    assert read_files(folder) == course | {OLD_LESSON: mine}


VIEW = "from kubelab import Cluster, views; view = views.etcd(Cluster(nodes=1))"
NOTEBOOK = (
    "from kubelab.learn.workspace.course_files import *; "
    "lesson = SOURCE / 'notebooks/more/etcd.ipynb'"
)
WRITERS = {
    "store.py": ("from kubelab import diy", "diy.save(diy.get_lab('store').solution, '.')"),
    "web.yaml": ("from kubelab.cli import magics", "magics.manifest({}, name, 'kind: Pod' * 9)"),
    "view.html": (VIEW, "views.export(view, name)"),
    "view.svg": (VIEW, "views.save_frame(view, name)"),
    "view.gif": (VIEW, "views.save_animation(view, name, steps=1)"),
    # The lesson has no code, because the limit on the size of files would also stop its kernel.
    "own.html": (
        "from pathlib import Path; lesson = Path('own.ipynb')\n"
        """lesson.write_text('{"cells": [{"cell_type": "markdown", "source": "# Own"}]}')""",
        "from kubelab.learn.decks import slides; slides.write_decks(lesson, Path())",
    ),
    "class.ipynb": (
        NOTEBOOK,
        "from kubelab.learn.teacher import teaching\nteaching.write_assignment(lesson, Path(name))",
    ),
    "dump.json": (
        "from kubelab.tools.imported import files, writer\n"
        """open('ns', 'w').write('apiVersion: v1\\nkind: Node\\nmetadata: {name: a}')""",
        "writer.save(files.load('ns'), name)",
    ),
}


@needs_limits
@pytest.mark.parametrize("name", mark_others(WRITERS, "sweep", keep=1))
def test_a_killed_write_leaves_the_previous_file(user, name):
    setup, write = WRITERS[name]
    (user.home / name).write_text("previous")
    killed = user.python(f"name = {name!r}\n{setup}{KILL_AT_SIZE.format(20)}{write}", check=False)
    assert killed.returncode == -signal.SIGXFSZ, killed.stderr
    assert (user.home / name).read_text() == "previous"
    assert [draft.stat().st_size for draft in user.home.glob(f".{name}.*")] == [20]


@pytest.mark.parametrize(
    ("marker", "command"),
    [
        ("tools/kubelab/uv-receipt.toml", "uv tool install"),
        ("archive-v0/x/pyvenv.cfg", "uvx --from"),
        ("venvs/kubelab/pipx_metadata.json", "pipx install"),
        ("cache/x/pipx_metadata.json", "pipx run --spec"),
        ("venv/pyvenv.cfg", "-m pip install"),
    ],
)
def test_the_advice_without_jupyterlab_fits_the_tool(
    tmp_path, monkeypatch, capsys, marker, command
):
    (tmp_path / marker).parent.mkdir(parents=True)
    (tmp_path / marker).touch()
    monkeypatch.setattr(sys, "prefix", str((tmp_path / marker).parent))
    monkeypatch.setitem(sys.modules, "jupyterlab", None)
    assert lab.run_lab(None, []) == 1
    assert re.search(rf"{command} .*\[lab\]", capsys.readouterr().err)


def test_without_a_known_source_the_advice_names_the_missing_packages(monkeypatch):
    monkeypatch.setattr(course_files, "SOURCE", course_files.PACKAGE)
    read = metadata.PathDistribution.read_text
    monkeypatch.setattr(
        metadata.PathDistribution,
        "read_text",
        lambda self, name: None if name == "direct_url.json" else read(self, name),
    )
    packages = lab.format_install_command().partition(" install ")[2]
    assert "jupyterlab>=" in packages and "anywidget>=" in packages
    assert "kubelab[" not in packages and "pytest" not in packages


@pytest.mark.sweep
@pytest.mark.skipif(os.name != "posix", reason="stops JupyterLab with a signal")
def test_kubelab_is_compiled_while_jupyterlab_waits_for_the_first_lesson(user, installation):
    cache = user.home / "bytecode"
    package = next(installation.parent.glob("**/site-packages/kubelab"))
    missing = [
        cache / path.relative_to(path.anchor).with_suffix(f".{sys.implementation.cache_tag}.pyc")
        for path in package.rglob("*.py")
    ]
    command = [installation / "kubelab", "lab", "--no-browser"]
    env = {**user.env, "PYTHONPYCACHEPREFIX": str(cache)}
    deadline = monotonic() + 600
    with subprocess.Popen(command, cwd=user.home, env=env, stderr=subprocess.DEVNULL) as server:
        while missing and server.poll() is None and monotonic() < deadline:
            sleep(1)
            missing = [path for path in missing if not path.exists()]
        server.terminate()
    assert missing == []
