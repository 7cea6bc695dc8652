"""Choose which of a folder's files go into a work file, and name those that stay behind."""

from __future__ import annotations

import os
import posixpath
from collections.abc import Collection, Iterable, Mapping
from enum import Enum, auto
from functools import cache
from pathlib import Path

from kubelab.api.credentials import private_files
from kubelab.learn.packs import course
from kubelab.learn.saved_work.belonging import YAML_SUFFIXES, WorkFinder

CREDENTIAL, DRIVE, UNRELATED = "may hold credentials", "a mounted drive", "not part of the work"
DOUBTFUL = "may be an answer, or may be personal"
# Colab mounts Google Drive under a name that the student chooses, with these folders in it.
DRIVE_FOLDERS = ("MyDrive", "My Drive", "Shareddrives", "Shared drives")
# Outside a course copy, the search for work does not open further folders after this many files.
MAX_SEARCHED = 10_000


class Scope(Enum):
    """How much of a folder is taken, besides what the student has added."""

    # The folder may be any, such as Downloads.
    WORK = auto()
    # The folder exists for the work, so only mounted drives and credentials stay behind.
    FOLDER = auto()
    # The folder holds only what came from a work file.
    EVERYTHING = auto()


class Selection:
    """The choice for one work file. `omitted` has the reason for each file or `folder/`."""

    def __init__(self, folder: Path, scope: Scope | None, added: Iterable[str]) -> None:
        self.folder, self.added = folder, {posixpath.normpath(one) for one in added}
        self.scope = scope or (Scope.FOLDER if course.is_copy(folder) else Scope.WORK)
        self.omitted: dict[str, str] = {}
        # The answers from the archives that stay behind, by their path in the work file.
        self.unpacked: dict[str, bytes] = {}

    def is_added(self, name: str) -> bool:
        """Check whether the student has added a path, or a folder that contains it."""
        return any(one in (name, ".") or name.startswith(f"{one}/") for one in self.added)

    def enters(self, name: str, children: Collection[str], searched: int) -> bool:
        """Decide whether to look into a subfolder, after `searched` files have been seen."""
        leads_to_added = any(f"{one}/".startswith(f"{name}/") for one in self.added)
        if leads_to_added or self.scope is Scope.EVERYTHING:
            return True
        if os.path.ismount(self.folder / name) or any(one in children for one in DRIVE_FOLDERS):
            self.omitted[f"{name}/"] = DRIVE
        elif self.scope is Scope.WORK and searched > MAX_SEARCHED and not self.is_added(name):
            self.omitted[f"{name}/"] = UNRELATED
        return f"{name}/" not in self.omitted

    def choose(self, files: Mapping[str, Path], items: Iterable[str]) -> set[str]:
        """Return the files to take, among those outside tasks. `items` have progress."""
        if self.scope is Scope.EVERYTHING:
            return set(files)
        finder = WorkFinder(self.folder, files, items)
        # A course copy rarely needs the search, and Binder saves it after every change.
        find_work = cache(finder.find)
        chosen = set()
        for name, path in files.items():
            # A task, or an answer to it, may be a manifest with the teacher's sample key.
            known = finder.iter_pack_texts() if name.endswith(YAML_SUFFIXES) else ()
            if name in self.added:
                chosen.add(name)
            elif self.scope is Scope.WORK and not (self.is_added(name) or name in find_work()):
                # The student must learn that an answer stays behind, and can then add it.
                self.omitted[name] = DOUBTFUL if finder.is_doubtful(name) else UNRELATED
            elif private_files.is_key(name, path, known) or (
                private_files.is_suspect(name) and not (find_work() and name in finder.named)
            ):
                self.omitted[name] = CREDENTIAL
            else:
                chosen.add(name)
        self.unpacked = {
            name: data
            for name, data in finder.unpacked.items()
            if not private_files.is_key_data(name, data)
            if not any(name.startswith(f"{one}-answers/") for one in chosen)
        }
        return chosen


def may_hold_credentials(name: str, reason: str) -> bool:
    """Check whether an omitted file is private, even if it has stayed behind for another reason."""
    has_private_name = private_files.has_key_name(name) or private_files.is_suspect(name)
    return reason == CREDENTIAL or (has_private_name and name[-1] != "/")


def summarize_omitted(omitted: Mapping[str, str], taken: Iterable[str]) -> dict[str, str]:
    """Return the reasons, with one entry for each folder of which nothing is taken."""
    used = {folder for name in taken for folder in _list_folders(name)}
    summary = {}
    for name, reason in sorted(omitted.items()):
        unused = [one for one in _list_folders(name) if one not in used]
        if unused and reason == UNRELATED:
            summary[unused[0]] = reason
        else:
            summary[name] = CREDENTIAL if may_hold_credentials(name, reason) else reason
    return summary


def _list_folders(name: str) -> list[str]:
    """Return the folders around a path, outermost first."""
    return [name[: at + 1] for at, char in enumerate(name) if char == "/"]
