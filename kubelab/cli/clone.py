"""Find a learner's work among the original notebooks of a clone or a downloaded repository.

A file counts as work unless it is known to be as shipped. Opening the originals by mistake only
makes the next `git pull` harder, whereas opening a new copy would hide the work.
"""

from __future__ import annotations

import io
import os
import subprocess
import tarfile
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

from kubelab.learn.workspace import course_files

# The kernel adds this key to a notebook's metadata. The shipped notebooks do not have it.
SAVED_BY_JUPYTER = b'"nbconvert_exporter"'
# What Python, Jupyter, editors and file managers leave in a folder that was only read.
CACHES = (
    *("__pycache__", "*.pyc", ".*_cache", ".hypothesis", ".venv", ".*.lock", ".idea", ".vscode"),
    *(".ipynb_checkpoints", ".virtual_documents", ".jupyter*"),
    *(".DS_Store", "._*", "Thumbs.db", "desktop.ini"),
)
# JupyterLab shows the whole clone with the originals, so work can also be beside their folder.
OTHER_WORK = ("[!.]*.ipynb", "[!.]*.yaml", "kubelab-progress*.json", "my-kubernetes", "my-tasks")
# Only Git can tell these from the repository's own files. They match at any depth.
UNTRACKED_WORK = ("*.ipynb", "*.yaml", "*.yml", "*my-work*.zip")
SHIPPED_NOTEBOOK_FOLDERS = ("notebooks", "colab")
GIT_TIMEOUT_SECONDS = 20


def find_work(clone: Path) -> Path | None:
    """Return a file that a learner may have written or changed, or None if the clone is clean."""
    originals, pulled = clone / "notebooks", _read_pulled_files(clone)
    released = course_files.list_fingerprints({})
    for path in _iter_files(originals):
        name = path.relative_to(originals).as_posix()
        known = released.get(name, [])
        # A copy would leave out a progress file, even one that is committed.
        is_copied = not any(course_files.is_local(Path(originals, one)) for one in name.split("/"))
        if name in pulled and (is_copied or path.name.startswith(".git")):
            known = [*known, course_files.fingerprint(name, pulled[name])]
        if course_files.fingerprint_copy(originals, name) not in known:
            return path
    return next(_iter_other_work(clone), None)


def _is_copy(folder: Path) -> bool:
    return os.path.exists(folder / course_files.RECORD_NAME)


def _iter_files(folder: Path) -> Iterator[Path]:
    for path in sorted(folder.glob("*")):
        if _is_copy(path) or any(fnmatch(path.name, pattern) for pattern in CACHES):
            continue
        if os.path.isdir(path) and not path.is_symlink():
            yield from _iter_files(path)
        else:
            yield path


def _iter_other_work(clone: Path) -> Iterator[Path]:
    folders = [one for one in clone.glob("[!.]*") if one.name not in SHIPPED_NOTEBOOK_FOLDERS]
    for folder in (clone, *sorted(folders)):
        if os.path.isdir(folder) and not _is_copy(folder):
            for pattern in OTHER_WORK:
                yield from sorted(folder.glob(pattern))
    for path in _list_untracked_files(clone):
        if not any(_is_set_apart(clone / one) for one in (path, *path.parents[:-1])):
            yield clone / path


def _is_set_apart(path: Path) -> bool:
    """Check whether a path is hidden, another copy of the course, or a virtual environment."""
    return path.name.startswith(".") or _is_copy(path) or os.path.exists(path / "pyvenv.cfg")


def _list_untracked_files(clone: Path) -> list[Path]:
    if not os.path.exists(clone / ".git"):
        return []
    try:
        names = _run_git(clone, "ls-files", "-z", "--others", "--exclude-standard", *UNTRACKED_WORK)
    except (OSError, subprocess.SubprocessError):
        return []
    return [Path(os.fsdecode(name)) for name in names.split(b"\0") if name]


def _read_pulled_files(clone: Path) -> dict[str, bytes]:
    """Return the originals as they were before any local commit, or none if Git cannot tell."""
    # A downloaded folder may be inside some other repository.
    if not os.path.exists(clone / ".git"):
        return {}
    files = {}
    try:
        remotes = _run_git(clone, "rev-parse", "--remotes").decode().split()
        commit = _run_git(clone, "merge-base", "HEAD", *(remotes or ["HEAD"])).decode().strip()
        data = _run_git(clone, "archive", "--format=tar", commit, "notebooks")
        with tarfile.open(fileobj=io.BytesIO(data)) as archive:
            for member in archive:
                if member.isfile() and (file := archive.extractfile(member)):
                    files[member.name.removeprefix("notebooks/")] = file.read()
    except (OSError, subprocess.SubprocessError, tarfile.TarError):
        return {}
    # Without a remote, only Jupyter's mark tells a learner's commits from the course's.
    return {name: data for name, data in files.items() if remotes or SAVED_BY_JUPYTER not in data}


def _run_git(clone: Path, *arguments: str) -> bytes:
    return subprocess.check_output(
        ["git", "-C", str(clone), *arguments],
        stdin=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        timeout=GIT_TIMEOUT_SECONDS,
    )
