"""An installed copy of kubelab, and a user who has nothing but that copy."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import sysconfig
import venv
from dataclasses import dataclass
from pathlib import Path

import pytest

TIMEOUT_SECONDS = 600


@pytest.fixture(scope="session")
def installation(wheel, tmp_path_factory):
    """The `bin` folder of a new environment with the wheel, in which the checkout is not visible.

    The dependencies come from the environment of the tests.
    """
    folder = tmp_path_factory.mktemp("installation")
    venv.create(folder, symlinks=os.name == "posix")
    scripts = folder / ("bin" if os.name == "posix" else "Scripts")
    python = shutil.which("python", path=scripts)
    options = ["--quiet", "--no-deps", "--no-index", "--no-compile", "--disable-pip-version-check"]
    subprocess.run(
        [sys.executable, "-m", "pip", "--python", python, "install", *options, wheel], check=True
    )
    # Python does not process the .pth files of this folder, one of which points to the checkout.
    packages = next(folder.glob("**/site-packages"))
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    # Only the browser tests need Jupyter's files, and on Windows, links need special privileges.
    for name in ("etc", "share") if os.name == "posix" else ():
        (folder / name).symlink_to(Path(sys.prefix, name))
    return scripts


@dataclass
class User:
    """A user with an empty home folder, whose `python` and `kubelab` are the installed ones."""

    home: Path
    env: dict[str, str]

    def run(self, program, *arguments, cwd=None, check=True, **env):
        # Windows would look for the program on the PATH of this process.
        program = shutil.which(program, path=env.get("PATH", self.env["PATH"])) or program
        result = subprocess.run(
            [program, *arguments],
            cwd=cwd or self.home,
            env={**self.env, **env},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
        )
        assert not (check and result.returncode), result.stdout + result.stderr
        return result

    def python(self, code, **options):
        return self.run("python", "-c", code, **options)


@pytest.fixture
def user(installation, tmp_path):
    home = tmp_path / "home"
    home.mkdir()
    own = ("KUBE", "XDG_", "PYTHON", "JUPYTER")
    env = {name: value for name, value in os.environ.items() if not name.startswith(own)}
    path = os.pathsep.join([str(installation), sysconfig.get_path("scripts"), env["PATH"]])
    return User(home, {**env, "HOME": str(home), "USERPROFILE": str(home), "PATH": path})
