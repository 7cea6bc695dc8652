"""`scripts/start.py` prefers wheels, repairs its environment, and explains an old Python."""

import shutil
import subprocess
import sys
from zipfile import ZipFile

import pytest

from scripts import start

pytestmark = pytest.mark.native


@pytest.fixture
def install(monkeypatch):
    """Return a function that lists the commands of an installation, without running them."""

    def list_commands(*, has_uv, has_wheels):
        commands = []

        def run(command, **_):
            commands.append(command)
            has_failed = "--only-binary=:all:" in command and not has_wheels
            return subprocess.CompletedProcess(command, int(has_failed))

        monkeypatch.setattr(start.shutil, "which", lambda _: "uv" if has_uv else None)
        monkeypatch.setattr(start, "can_run", lambda *_: True)
        monkeypatch.setattr(start.subprocess, "run", run)
        start.install_packages("lab")
        return [command for command in commands if ".[lab]" in command]

    return list_commands


def test_uv_installs_only_wheels_if_they_exist(install):
    (command,) = install(has_uv=True, has_wheels=True)
    assert command[0] == "uv" and "--only-binary=:all:" in command


@pytest.mark.parametrize("has_uv", [False, True])
def test_pip_prefers_wheels_and_may_build_the_rest(install, has_uv):
    *_, command = install(has_uv=has_uv, has_wheels=False)
    assert command[1:4] == ["-m", "pip", "install"] and "--prefer-binary" in command
    assert not any(word.startswith("--only-binary") for word in command)


def test_an_old_python_is_told_to_let_uv_choose_a_newer_one(monkeypatch):
    monkeypatch.setattr(start, "MIN_PYTHON", (sys.version_info.major + 1, 0))
    with pytest.raises(SystemExit, match=r"(?s)Install uv.*uv run scripts/start\.py lab$"):
        start.main(["lab"])


def test_the_script_tells_uv_which_python_it_needs():
    requirement = 'requires-python = ">={}.{}"\n'.format(*start.MIN_PYTHON)
    script = (start.ROOT / "scripts/start.py").read_text("utf-8")
    assert script.startswith(f"# /// script\n# {requirement}# ///\n")
    assert requirement in (start.ROOT / "pyproject.toml").read_text("utf-8")


def write_wheel(folder):
    """Write a package that has a command and a data file, as JupyterLab does."""
    files = {
        "tool.py": "import sys\ndef main(): print(sys.prefix)\n",
        "tool-1.0.data/data/share/page.html": "page",
        "tool-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: tool\nVersion: 1.0\n",
        "tool-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any",
        "tool-1.0.dist-info/entry_points.txt": "[console_scripts]\ntool = tool:main\n",
    }
    record = "tool-1.0.dist-info/RECORD"
    files[record] = "".join(f"{name},,\n" for name in (*files, record))
    with ZipFile(folder / "tool-1.0-py3-none-any.whl", "w") as wheel:
        for name, text in files.items():
            wheel.writestr(name, text)


def enter_clone(monkeypatch, root):
    monkeypatch.setattr(start, "ROOT", root)
    monkeypatch.setattr(start, "VENV", root / ".venv")
    monkeypatch.setattr(start, "PYTHON", root / ".venv/bin/python")


@pytest.fixture(params=["pip", "uv"])
def clone(request, tmp_path, monkeypatch):
    """A clone whose real environment has one package, from a folder instead of an index."""
    uv = shutil.which("uv") if request.param == "uv" else None
    if sys.platform == "win32" or (request.param == "uv" and not uv):
        pytest.skip("needs a POSIX shell and the installer")
    monkeypatch.setattr(start.shutil, "which", lambda _: uv)
    pip = [sys.executable, "-m", "pip", "--python"]
    monkeypatch.setattr(start, "find_pip", lambda: [*pip, start.PYTHON])
    for name in ("PIP_FIND_LINKS", "UV_FIND_LINKS"):
        monkeypatch.setenv(name, str(tmp_path))
    for name in ("PIP_NO_INDEX", "UV_OFFLINE", "UV_NO_CACHE"):
        monkeypatch.setenv(name, "1")
    write_wheel(tmp_path)
    enter_clone(monkeypatch, tmp_path / "clone")
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", start.VENV], check=True)
    start.reinstall([tmp_path / "tool-1.0.dist-info"])
    return start.ROOT


def run_tool():
    command = ["sh", "-c", ". .venv/bin/activate && tool"]
    return subprocess.run(command, cwd=start.ROOT, capture_output=True, check=False).stdout.strip()


@pytest.mark.slow
def test_a_moved_clone_gets_its_commands_back(clone, monkeypatch, capsys):
    (package,) = start.list_packages()
    shutil.copytree(package, package.with_name("~ool-0.9.dist-info"))
    enter_clone(monkeypatch, clone.rename(clone.with_name("Ada's clone")))
    assert not run_tool()
    start.repair()
    assert "the clone has moved" in capsys.readouterr().err
    assert run_tool() == bytes(start.VENV)
    start.repair()
    assert not capsys.readouterr().err


@pytest.mark.slow
def test_a_clone_can_move_back_after_a_failed_repair(clone, monkeypatch, capsys):
    next(clone.parent.glob("*.whl")).unlink()
    enter_clone(monkeypatch, clone.rename(clone.with_name("moved")))
    start.repair()
    assert "The repair failed" in capsys.readouterr().err
    enter_clone(monkeypatch, start.ROOT.rename(clone))
    assert run_tool() == bytes(start.VENV)


@pytest.mark.slow
def test_an_interrupted_repair_is_finished(clone, monkeypatch):
    enter_clone(monkeypatch, clone.rename(clone.with_name("moved")))
    (package,) = start.list_packages()
    # pip has unpacked the wheel over the old files, but has not yet written the commands.
    with ZipFile(next(clone.parent.glob("*.whl"))) as wheel:
        wheel.extract(f"{package.name}/RECORD", package.parent)
    start.repair()
    assert run_tool() == bytes(start.VENV)


@pytest.mark.slow
@pytest.mark.parametrize("lost", [["INSTALLER"], ["INSTALLER", "RECORD", "METADATA"]])
def test_an_interrupted_installation_is_finished_once_the_network_is_back(clone, lost, capsys):
    (package,), page = start.list_packages(), start.VENV / "share/page.html"
    for path in (page, *clone.parent.glob("*.whl"), *(package / name for name in lost)):
        path.unlink()
    start.repair()
    assert "The repair failed" in capsys.readouterr().err
    assert run_tool() == bytes(start.VENV)

    write_wheel(clone.parent)
    start.repair()
    assert "was interrupted" in capsys.readouterr().err
    assert page.read_text() == "page"
    start.repair()
    assert not capsys.readouterr().err
