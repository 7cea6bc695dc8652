# /// script
# requires-python = ">=3.10"
# ///
"""Set up `.venv` in this clone, then open the notebooks or run the tests.

    python3 scripts/start.py lab [OPTIONS FOR kubelab lab]
    python3 scripts/start.py test [OPTIONS FOR pytest]

This script needs only the standard library, and installs nothing into the system's Python.
"""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import signal
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
VENV = ROOT / ".venv"
PYTHON = VENV / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
MIN_PYTHON = (3, 10)
UV_PAGE = "https://docs.astral.sh/uv/getting-started/installation/"
# A package's newest release may have no wheel for this machine, and students have no compiler.
PIP_OPTIONS = ("--no-compile", "--prefer-binary")
UV_OPTIONS = ("--only-binary=:all:", "--no-binary=kubelab")
# Each command installs the extra of the same name, and runs this module.
COMMANDS = {
    "lab": "kubelab lab",
    "test": "pytest --tier=default -n auto --maxprocesses=4 --dist=loadgroup "
    "--no-loadscope-reorder --disable-plugin-autoload -p xdist -p hypothesispytest",
}
# A command such as `jupyter` is a small launcher that names its environment's Python.
LAUNCHER = re.compile(rb"""(?:#!|'''exec' )["']?([^\r\n\0]*\.venv)[/\\]\w+[/\\]python""")
MAX_LAUNCHER_BYTES = 500_000
# Unlike `python -m venv`, this leaves the environment's Python and its settings alone.
WRITE_ACTIVATE = """
import sys, venv
builder = venv.EnvBuilder()
builder.setup_scripts(builder.ensure_directories(sys.argv[1]))
"""


def can_run(*arguments: str) -> bool:
    """Return whether the environment's Python exists and succeeds with these arguments."""
    if not PYTHON.exists():
        return False
    return subprocess.run([PYTHON, *arguments], capture_output=True, check=False).returncode == 0


def find_pip() -> list[str]:
    """Return a command that runs pip on the environment."""
    if can_run("-m", "pip", "install", "--help") or can_run("-m", "ensurepip", "--default-pip"):
        return [str(PYTHON), "-m", "pip"]
    # Debian and Ubuntu ship ensurepip in a separate package, which only root can install.
    if find_spec("pip"):
        return [sys.executable, "-m", "pip", "--python", str(PYTHON)]
    sys.exit(
        f"This Python has neither pip nor ensurepip. Install uv ({UV_PAGE}), "
        "which needs no root, or your system's python3-venv package. Then run this command again."
    )


def install_packages(extra: str) -> None:
    """Install wheels, and build from source only a package that has none."""
    packages = ["--quiet", "pip", "-e", f".[{extra}]"]
    if uv := shutil.which("uv"):
        uv_install = [uv, "pip", "install", "--python", str(PYTHON)]
        wheels_only = [*uv_install, *UV_OPTIONS, *packages]
        if subprocess.run(wheels_only, cwd=ROOT, check=False).returncode == 0:
            return
        # uv can only require wheels, whereas pip can prefer them.
        sys.stderr.write("Trying again with pip, which can build a package that has no wheel.\n")
        subprocess.run([*uv_install, "--quiet", "pip"], cwd=ROOT, check=True)
    subprocess.run([*find_pip(), "install", *PIP_OPTIONS, *packages], cwd=ROOT, check=True)


def list_packages() -> list[Path]:
    """Return the metadata folder of each package in the environment."""
    library = "Lib" if os.name == "nt" else "lib/*"
    # An interrupted upgrade leaves pip's backup behind, under a name that begins with a tilde.
    return sorted(VENV.glob(f"{library}/site-packages/[!~]*-*.dist-info"))


def read_record(package: Path) -> bytes:
    """Return the list of a package's installed files, with forward slashes."""
    record = package / "RECORD"
    return record.read_bytes().replace(b"\\", b"/") if record.exists() else b""


def is_finished(package: Path) -> bool:
    """Return whether a package is complete. pip and uv count it as installed before that."""
    # Both end by writing INSTALLER and recording it. An interrupted repair leaves the old one.
    return (package / "INSTALLER").exists() and b"/INSTALLER," in read_record(package)


def is_stale_launcher(path: Path) -> bool:
    """Return whether a command starts the Python of an environment in another place."""
    if not path.is_file() or path.stat().st_size > MAX_LAUNCHER_BYTES:
        return False
    match = LAUNCHER.search(path.read_bytes())
    if match is None:
        return False
    # uv quotes an apostrophe in the path for the shell.
    folder = os.fsdecode(match[1]).replace("'\"'\"'", "'")
    return not (os.path.exists(folder) and VENV.samefile(folder))


def list_moved_packages() -> list[Path]:
    """Return the packages whose commands were installed before the clone moved."""
    stale = [path for path in PYTHON.parent.iterdir() if is_stale_launcher(path)]
    if not stale:
        return []
    rows = [os.fsencode(f"../{path.parent.name}/{path.name},") for path in stale]
    moved = []
    for package in list_packages():
        files = read_record(package)
        # A package from a folder or a URL must not be replaced by its namesake on PyPI.
        if any(row in files for row in rows) and not (package / "direct_url.json").exists():
            moved.append(package)
    return moved


def reinstall(packages: list[Path]) -> None:
    """Install the same versions again. Nothing is replaced until all of them are downloaded."""
    arguments = ["--quiet", "--no-deps"]
    for package in packages:
        name, _, version = package.stem.rpartition("-")
        arguments += ["-e", "."] if name == "kubelab" else [f"{name}=={version}"]
    if uv := shutil.which("uv"):
        command = [uv, "pip", "install", "--python", str(PYTHON), "--reinstall"]
    else:
        command = [*find_pip(), "install", *PIP_OPTIONS, "--ignore-installed"]
    subprocess.run([*command, *arguments], cwd=ROOT, check=True)


def repair() -> None:
    """Repair what an interrupted installation or a move of the clone has broken."""
    unfinished = [package for package in list_packages() if not is_finished(package)]
    moved = list_moved_packages()
    if not unfinished and not moved:
        return
    reason = "the clone has moved" if moved else "an installation was interrupted"
    sys.stderr.write(f"Repairing {VENV}, because {reason}.\n")
    has_old_path = any(map(is_stale_launcher, PYTHON.parent.iterdir()))
    try:
        reinstall(sorted({*unfinished, *moved}))
        # This comes last, so that the clone can move back after a failed repair.
        if has_old_path:
            subprocess.run([PYTHON, "-c", WRITE_ACTIVATE, VENV], check=True)
    except subprocess.CalledProcessError:
        # The parts that still work may be all that the user needs today.
        sys.stderr.write("The repair failed. The next start will try again, and needs a network.\n")


def install(extra: str) -> None:
    """Create the environment and install an extra, unless it is already up to date."""
    if not PYTHON.exists():
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", VENV], check=True)
    repair()
    stamp = VENV / f"kubelab-{extra}.stamp"
    # An editable installation records the clone's path, so a moved clone is installed again.
    digest = hashlib.sha256(bytes(ROOT) + (ROOT / "pyproject.toml").read_bytes()).digest()
    if stamp.exists() and stamp.read_bytes() == digest and can_run("-c", "import yaml"):
        return
    sys.stderr.write(f"Installing kubelab[{extra}] into {VENV}. This can take a few minutes.\n")
    install_packages(extra)
    stamp.write_bytes(digest)


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0] not in COMMANDS:
        sys.stderr.write(__doc__)
        return 0 if arguments in (["-h"], ["--help"]) else 2
    if sys.version_info < MIN_PYTHON:
        sys.exit(
            f"kubelab needs Python 3.10 or newer, but this is {sys.version.split()[0]}.\n"
            f"Install uv, which gets a newer Python for you and needs no root: {UV_PAGE}\n"
            "Then run this command in a new terminal, in kubelab's folder:\n\n"
            f"    uv run scripts/start.py {arguments[0]}"
        )
    name, *options = arguments
    try:
        install(name)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"Setup failed: {error}\nFix the cause, or delete {VENV}, and try again.")
    except KeyboardInterrupt:
        sys.exit("Setup was interrupted. Run the same command to continue.")
    os.chdir(ROOT)
    os.environ["VIRTUAL_ENV"] = str(VENV)
    os.environ["PATH"] = os.pathsep.join([str(PYTHON.parent), *os.get_exec_path()])
    # The installation skips compiling, so each module is compiled on its first import.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    command = [str(PYTHON), "-m", *COMMANDS[name].split(), *options]
    if os.name != "nt":
        os.execv(PYTHON, command)
    # Windows cannot replace a process, so wait, and let the child handle Ctrl+C.
    signal.signal(signal.SIGINT, lambda *_: None)
    return subprocess.call(command)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
