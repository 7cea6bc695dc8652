"""`scripts/start.py` prefers wheels, and tells a student with an old Python what to do."""

import subprocess
import sys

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
