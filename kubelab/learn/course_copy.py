"""Create a learner's copy of the course, and update it after an upgrade.

The contents of an edited file never change. Each step is atomic and the record is written last, so
the next launch completes an update that was interrupted.
"""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from kubelab._compat.course import RENAMED_NOTEBOOKS
from kubelab._compat.manual import add_forwarding_notes
from kubelab.learn import course_files
from kubelab.sim import storage

# Replaced files are kept here, because the originals in a clone may have held a learner's work.
BACKUP_FOLDER = ".kubelab-replaced"
MAX_LISTED_FILES = 5
MANIFEST_PATH = re.compile(r"(?<![\w/])manifests/[\w.-]+")


@dataclass
class Changes:
    """The files that an update has touched or left alone, as relative paths."""

    added: list[str] = field(default_factory=list)
    updated: list[str] = field(default_factory=list)
    removed: list[str] = field(default_factory=list)
    kept: list[str] = field(default_factory=list)
    renamed: list[str] = field(default_factory=list)

    def describe(self) -> list[str]:
        """Return the lines of a report. Only the learner's own files are listed in full."""
        lines = []
        for action, names in (
            ("Added", self.added),
            ("Updated, because you had not changed them", self.updated),
            ("Removed, because the course has renamed or dropped them", self.removed),
        ):
            if names:
                others = len(names) - MAX_LISTED_FILES
                ending = f" and {others} more" if others > 0 else ""
                lines.append(f"{action}: {', '.join(names[:MAX_LISTED_FILES])}{ending}")
        lines += [f"Renamed your {old} to {RENAMED_NOTEBOOKS[old]}" for old in self.renamed]
        if self.kept:
            lines.append(f"Kept, because you have edited or run them: {', '.join(self.kept)}")
            lines.append("To get the current version of one, rename your copy and start again.")
        return lines or ["Nothing needed updating."]


def copy_course() -> None:
    """Copy the course into the working directory, for a lesson that was opened without its files.

    This is what `kubelab lab` does before it starts JupyterLab. Files that you have edited are
    never replaced.

    Raises:
        OSError: The folder cannot be written.

    Example:
        >>> learn.copy_course()
        The course is in ...
    """
    folder = Path.cwd().resolve()
    if folder in (course_files.SOURCE, course_files.SOURCE / "notebooks"):
        sys.stdout.write("This folder holds the original course, so nothing was copied.\n")
        return
    changes = update_copy(folder, course_files.read_course())
    sys.stdout.write("\n  ".join([f"The course is in {folder}", *changes.describe()]) + "\n")


def warn_if_missing(cell: str | None) -> None:
    """Say how to get the course's manifests, if a cell names one in a folder that has none."""
    names = MANIFEST_PATH.findall(cell or "")
    is_shipped = any(os.path.exists(course_files.SOURCE / "notebooks" / name) for name in names)
    if is_shipped and not os.path.exists("manifests"):
        sys.stderr.write(
            "The course's files are not in this folder. "
            "Next: run `from kubelab import learn; learn.copy_course()`, and then this cell.\n"
        )


def update_copy(folder: Path, course: Mapping[str, bytes]) -> Changes:
    """Bring a folder up to date with the course. Raises OSError or NewerVersionError."""
    folder.mkdir(parents=True, exist_ok=True)
    changes = Changes()
    with storage.lock(folder / course_files.RECORD_NAME):
        recorded = course_files.read_record(folder)
        unedited = course_files.find_unedited(folder, course)
        for old, new in RENAMED_NOTEBOOKS.items():
            if old in unedited or not (folder / old).is_file():
                continue
            if new in unedited:
                _back_up(folder, new)
                unedited.remove(new)
            elif os.path.lexists(folder / new):
                changes.kept.append(old)
                continue
            (folder / old).replace(folder / new)
            changes.renamed.append(old)
        own_texts = _read_own_texts(folder, unedited)
        course = add_forwarding_notes(course, own_texts)
        for name, data in course.items():
            current = course_files.fingerprint(name, data)
            if not os.path.lexists(folder / name):
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                storage.write_file(folder / name, data)
                changes.added.append(name)
            elif name not in unedited:
                if recorded.get(name) != current:
                    changes.kept.append(name)
            elif course_files.fingerprint_copy(folder, name) != current:
                _back_up(folder, name)
                storage.write_file(folder / name, data)
                changes.updated.append(name)
        for name in _list_unused(unedited - set(course), own_texts):
            _back_up(folder, name)
            (folder / name).unlink()
            changes.removed.append(name)
        course_files.write_record(folder, course)
    return changes


def _read_own_texts(folder: Path, unedited: set[str]) -> list[str]:
    """Return the notebooks and READMEs that the learner has written, edited or run."""
    patterns = ("*.ipynb", "[!.]*/*.ipynb", "README.md", "[!.]*/README.md")
    return [
        path.read_text("utf-8", "replace")
        for pattern in patterns
        for path in folder.glob(pattern)
        if path.is_file() and path.relative_to(folder).as_posix() not in unedited
    ]


def _list_unused(obsolete: set[str], own_texts: list[str]) -> list[str]:
    """Return the obsolete files, except manifests and figures that a learner's notebook names."""
    named = {name for name in obsolete if any(name in text for text in own_texts)}
    return sorted(name for name in obsolete if name.endswith(".ipynb") or name not in named)


def _back_up(folder: Path, name: str) -> None:
    data, path = (folder / name).read_bytes(), folder / BACKUP_FOLDER / f"{name}.bak"
    path.parent.mkdir(parents=True, exist_ok=True)
    storage.write_file(storage.choose_free_name(path, "old", data), data)
