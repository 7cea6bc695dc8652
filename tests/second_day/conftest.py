"""An installed copy of kubelab, and a user who has nothing but that copy."""

from __future__ import annotations

import os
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
    venv.create(folder, symlinks=True)
    python = folder / "bin" / "python"
    options = ["--quiet", "--no-deps", "--no-index", "--no-compile", "--disable-pip-version-check"]
    subprocess.run(
        [sys.executable, "-m", "pip", "--python", python, "install", *options, wheel], check=True
    )
    # Python does not process the .pth files of this folder, one of which points to the checkout.
    packages = next(folder.glob("lib/*/site-packages"))
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    for name in ("etc", "share"):
        (folder / name).symlink_to(Path(sys.prefix, name))
    return folder / "bin"


@dataclass
class User:
    """A user with an empty home folder, whose `python` and `kubelab` are the installed ones."""

    home: Path
    env: dict[str, str]

    def run(self, *command, cwd=None, check=True, **env):
        result = subprocess.run(
            command,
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
    return User(home, {**env, "HOME": str(home), "PATH": path})
