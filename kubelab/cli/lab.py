"""`kubelab lab`: open the learner's copy of the course in JupyterLab."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
from contextlib import suppress
from importlib import metadata
from importlib.util import find_spec
from pathlib import Path
from urllib.parse import quote

from kubelab.cli.clone import SAVED_BY_JUPYTER, find_work
from kubelab.learn.packs.course import START_PAGE
from kubelab.learn.workspace import course_files
from kubelab.learn.workspace.course_copy import update_copy
from kubelab.sim.host import storage

DEFAULT_FOLDER = Path("kubelab-notebooks")
# Its settings turn off Jupyter's news prompt, which would cover the notebook, and compile kubelab.
CONFIG_FOLDER = Path(__file__).with_name("jupyter_config")
STARTUP_FILE = CONFIG_FOLDER / "startup.py"
# The JupyterLab options that take a value.
VALUE_OPTION = re.compile(
    r"--(\w+\.[\w.]+|ip|port|port-retries|sock|sock-mode|transport|browser|config|log-level"
    r"|keyfile|certfile|client-ca|gateway-url|(app|notebook|preferred)-dir)"
)
ROOT_OPTION = re.compile(r"--(\w+\.)?(root|notebook)[-_]dir\b")


def join_option_values(argv: list[str]) -> list[str]:
    """Turn `--port 8889` into `--port=8889`, so that the value is not taken for the folder."""
    joined: list[str] = []
    for word in argv:
        if joined and VALUE_OPTION.fullmatch(joined[-1]):
            joined[-1] += f"={word}"
        else:
            joined.append(word)
    return joined


def run_lab(folder: Path | None, options: list[str]) -> int:
    """Update the notebooks in a folder, and run JupyterLab there with the given options."""
    if find_spec("jupyterlab") is None:
        sys.stderr.write(
            "error: JupyterLab is not installed. It is part of kubelab's lab extra, so run:\n"
            f"  {format_install_command()}\n"
        )
        return 1
    originals = course_files.SOURCE / "notebooks"
    if not originals.is_dir():
        sys.stderr.write("error: this installation of kubelab does not include the notebooks\n")
        return 1
    if folder is None:
        folder = _find_copy() if course_files.SOURCE == course_files.PACKAGE else _choose_in_clone()
    root = folder = Path(os.path.realpath(os.path.expanduser(folder)))
    if os.path.exists(folder) and folder.samefile(originals):
        # The originals link to the manual, which is next to them.
        root = folder.parent
    elif not _prepare_copy(folder):
        return 1
    notebook = _choose_notebook(folder)
    command = [sys.executable, "-m", "jupyterlab", str(notebook), *options]
    # Jupyter refuses to start if its configuration names a root that lacks the notebook.
    if not any(ROOT_OPTION.match(option) for option in options):
        command.append(f"--ServerApp.root_dir={root}")
        if not any("default_url" in option for option in options):
            # This is the URL that Jupyter prints.
            address = quote(notebook.relative_to(root).as_posix())
            command.append(f"--LabApp.default_url=/lab/tree/{address}")
    paths = [os.environ.get("JUPYTER_CONFIG_PATH"), str(CONFIG_FOLDER)]
    os.environ["JUPYTER_CONFIG_PATH"] = os.pathsep.join(filter(None, paths))
    if (own := os.environ.get("PYTHONSTARTUP")) and Path(own).parts[-3:] != STARTUP_FILE.parts[-3:]:
        os.environ["KUBELAB_USER_PYTHONSTARTUP"] = own
    os.environ["PYTHONSTARTUP"] = str(STARTUP_FILE)
    if hasattr(os, "geteuid") and os.geteuid() == 0:
        command.append("--allow-root")
    sys.stdout.flush()
    if os.name == "posix":
        # Replace this process, so that JupyterLab receives Ctrl-C and other signals directly.
        os.execv(sys.executable, command)
    return subprocess.call(command)


def _choose_notebook(folder: Path) -> Path:
    """Return the notebook that the learner saved last, or else the start page."""
    saved = []
    for path in (*folder.glob("[!.]*.ipynb"), *folder.glob("[!.]*/[!.]*.ipynb")):
        with suppress(OSError):
            if SAVED_BY_JUPYTER in path.read_bytes():
                saved.append((path.stat().st_mtime, path))
    if saved:
        return max(saved)[1]
    # An update that failed may have left the folder without a start page.
    start = folder / START_PAGE
    return start if start.exists() else min(folder.glob("*.ipynb"), default=start)


def _find_copy() -> Path:
    """Return the default folder, or the copy that the working directory is in."""
    if not DEFAULT_FOLDER.exists():
        for folder in (Path.cwd(), *Path.cwd().parents):
            has_record = os.path.exists(folder / course_files.RECORD_NAME)
            if (has_record or folder.name == DEFAULT_FOLDER.name) and any(folder.glob("*.ipynb")):
                return folder
    return DEFAULT_FOLDER


def _choose_in_clone() -> Path:
    """Return the copy that Git ignores, unless the learner already works in the originals."""
    clone = course_files.SOURCE
    copy, originals = clone / DEFAULT_FOLDER, clone / "notebooks"
    if os.path.exists(copy / course_files.RECORD_NAME) or any(copy.glob("*.ipynb")):
        return copy
    # Binder's image has a record in the originals, because its learners work in those.
    if os.path.exists(originals / course_files.RECORD_NAME) or not os.access(clone, os.W_OK):
        return originals
    work = find_work(clone)
    if work is None:
        return copy
    sys.stdout.write(
        f"Opening the originals in {originals}, because {work.relative_to(clone)} may be your "
        'work.\n  Before you upgrade, read "In a clone" in docs/reference/installation.md.\n'
    )
    return originals


def _prepare_copy(folder: Path) -> bool:
    """Update a copy and report the result. Return whether there is a course to open."""
    was_usable = any(folder.glob("*.ipynb"))
    try:
        changes = update_copy(folder, course_files.read_course())
    except FileExistsError as error:
        problem = f"{error.filename} is not a folder"
    except OSError as error:
        problem = f"{error.filename}: {error.strerror}"
    except storage.NewerVersionError as error:
        problem = str(error)
    else:
        sys.stdout.write("\n  ".join([f"Your notebooks are in {folder}", *changes.describe()]))
        sys.stdout.write("\n")
        return True
    if was_usable:
        sys.stderr.write(f"warning: could not finish updating the notebooks: {problem}\n")
    else:
        sys.stderr.write(f"error: {problem}; choose another folder with `kubelab lab FOLDER`\n")
    return was_usable


def format_install_command() -> str:
    """Return the command that adds the lab extra, for the tool that installed kubelab."""
    prefix, requirement = Path(sys.prefix), _find_requirement()
    pip = [sys.executable, "-m", "pip", "install"]
    if find_spec("pip") is None:
        pip = ["uv", "pip", "install", "--python", sys.executable]
    if not requirement:
        # Without a known source, pip would look for kubelab on PyPI, where it is not published.
        needs = metadata.requires("kubelab") or []
        packages = [need.partition(";")[0] for need in needs if re.search(r"== .lab.$", need)]
        command = [*pip, *packages]
    elif (prefix / "uv-receipt.toml").exists():
        command = ["uv", "tool", "install", "--force", *requirement]
    elif prefix.parent.name.startswith("archive-v"):
        command = ["uvx", "--from", requirement[-1], "kubelab", "lab"]
    elif (prefix / "pipx_metadata.json").exists():
        command = ["pipx", "install", "--force", *requirement]
        if prefix.parent.name != "venvs":
            command = ["pipx", "run", "--spec", requirement[-1], "kubelab", "lab"]
    else:
        command = [*pip, *requirement]
    return shlex.join(command) if os.name == "posix" else subprocess.list2cmdline(command)


def _find_requirement() -> list[str]:
    """Return the arguments that install the lab extra from this kubelab's source, if known."""
    if course_files.SOURCE != course_files.PACKAGE:
        return ["-e", f"{course_files.SOURCE}[lab]"]
    origin = json.loads(metadata.distribution("kubelab").read_text("direct_url.json") or "{}")
    if not origin:
        return []
    url = origin["url"]
    if repository := origin.get("vcs_info"):
        revision = repository.get("requested_revision")
        url = f"{repository['vcs']}+{url}" + (f"@{revision}" if revision else "")
    return [f"kubelab[lab] @ {url}"]
