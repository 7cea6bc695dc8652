"""Find the teacher's copy of a task, wherever the student kept theirs."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path, PurePosixPath
from urllib.parse import unquote

from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.roster import fold_name
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.items import Pack
from kubelab.learn.packs.loading import archives
from kubelab.learn.packs.loading.source import PackError

EXTENSION = re.compile(r"\.(?:ya?ml|zip|tgz|tar\.gz|git)$")


def locate_task(item: GradedItem) -> tuple[Pack, str]:
    """Return the teacher's pack, and the name of the task in it."""
    pack, name = packs.resolve_location(item.location)
    # The name of an installed pack can differ from that of its folder.
    return replace(pack, name=item.id.rpartition("/")[0]), name


def _is_in_course(folder: str, name: str) -> bool:
    later = (course.PROJECT, course.LECTURE, *course.FOLDER_LESSONS, *course.UNNUMBERED_LESSONS)
    if folder in later:
        # A student may also keep a teacher's pack in a folder with this name.
        return name in packs.read_pack(course.CORE_FOLDER / folder).files
    if folder == course.DRILL:
        return name in packs.read_pack(packs.BUILT_IN_PACKS / folder).files
    return folder in course.NOTEBOOK_FILES


class AssignedTasks:
    """The practice tasks among some items."""

    def __init__(self, items: Sequence[GradedItem]) -> None:
        self.items = {item.id: item for item in items if item.kind == "task"}
        one_per_pack = {item.id.rpartition("/")[0]: item for item in self.items.values()}
        self.packs = {fold_name(name): locate_task(item)[0] for name, item in one_per_pack.items()}

    def resolve_location(self, location: str) -> tuple[Pack, str] | None:
        """Translate a student's ID, path or URL into the teacher's pack and an item's name."""
        path = fold_name(unquote(location.strip().partition("?")[0])).rstrip("/")
        *folders, last = (EXTENSION.sub("", part) for part in re.split(r"[\\/#]", path))
        parent = (folders or [""])[-1]
        if parent in self.packs:
            candidates = [self.packs[parent]]
        elif last in self.packs and not path.endswith((".yaml", ".yml")):
            return self.packs[last], ""
        elif packs.is_reserved(parent) or packs.is_reserved(path) or _is_in_course(parent, last):
            return None
        else:
            # Downloading or uploading a pack often renames its folder.
            candidates = list(self.packs.values())
        matches = [(p, name) for p in candidates for name in p.files if fold_name(name) == last]
        return matches[0] if len(matches) == 1 else None

    def find_item(self, location: str) -> GradedItem | None:
        """Return the assigned task that a student's ID, path or URL refers to."""
        match = self.resolve_location(location)
        return self.items.get(f"{match[0].name}/{match[1]}") if match else None

    def exists(self, pack: str, name: str) -> bool:
        """Check whether kubelab has a task, or the teacher has it beside the assigned packs."""
        folder = PurePosixPath(pack).name
        if packs.is_reserved(folder) or _is_in_course(folder, name):
            return True
        # A progress file also has the work of earlier weeks.
        return self._find_beside(folder, name) is not None

    def _find_beside(self, folder: str, name: str) -> Path | None:
        parents = [Path(item.location).parent.parent for item in self.items.values()]
        paths = (parent / folder / f"{name}.yaml" for parent in (*parents, Path()))
        return next(filter(os.path.isfile, paths), None)

    def find_file(self, location: str) -> Path | None:
        """Return the teacher's or kubelab's file for any task, whether or not it is assigned."""
        if match := self.resolve_location(location):
            return match[0].files.get(match[1])
        pack, _, name = location.rpartition("/")
        folder = PurePosixPath(pack).name
        if packs.is_reserved(folder) or _is_in_course(folder, name):
            # A student's location is never opened, because it could be any path or URL.
            with suppress(packs.NotFoundError, PackError):
                return packs.load_pack(folder).files.get(name)
        return self._find_beside(folder, name)

    def may_be_pack(self, location: str) -> bool:
        """Check whether a student's path or URL may refer to a whole pack of these tasks."""
        match = self.resolve_location(location)
        # A download may have got any name.
        return not match[1] if match else archives.is_archive(location)
