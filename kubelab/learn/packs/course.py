"""Look up course notebooks by number, so that they can be recommended for review."""

from __future__ import annotations

from contextlib import suppress
from functools import cache
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[2]
# These identify a copy of the course, even if the learner has renamed one of them.
LANDMARKS = ("00-tour.ipynb", "glossary.md", "manifests/web.yaml")
# The lessons at the top of the course. Each has a folder of questions and a task.
CORE_LESSONS = (
    *("tour", "api-server", "etcd", "controllers", "scheduler"),
    *("kubelet", "kube-proxy", "dns", "assemble"),
)
CORE_FOLDER = PACKAGE / "learn" / "core_lessons"
# The copies that have been found, because looking for files is slow in JupyterLite.
_COPIES: set[Path] = set()


@cache
def list_notebook_files() -> dict[str, str]:
    """Return the notebook file names by number, or an empty dict if none are installed."""
    folders = (PACKAGE / "notebooks", PACKAGE.parent / "notebooks")
    course_folder = next((folder for folder in folders if folder.is_dir()), None)
    paths = [] if course_folder is None else course_folder.glob("*.ipynb")
    return {path.name.partition("-")[0]: path.name for path in paths}


@cache
def list_lesson_folders() -> dict[str, Path]:
    """Return the folders with the built-in lessons' questions and challenges, by number."""
    folders = sorted((PACKAGE / "learn" / "units").glob("nb*_*"))
    return {folder.name[2:].partition("_")[0]: folder for folder in folders}


def get_notebook_title(number: str) -> str:
    """Return a notebook's title, such as `13 services and endpoints`."""
    name = list_notebook_files().get(number, "").removesuffix(".ipynb").replace("-", " ")
    return name or f"notebook {number}"


def find_work_folder() -> Path:
    """Return the copy of the course that contains the working directory, or else that directory."""
    with suppress(OSError):
        here = Path.cwd()
        for folder in (here, *here.parents):
            if folder in _COPIES or sum(not (folder / one).exists() for one in LANDMARKS) <= 1:
                _COPIES.add(folder)
                return Path() if folder == here else folder
    return Path()
