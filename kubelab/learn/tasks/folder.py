"""A task's files, which are real files that nothing in the cluster can take away.

Every call reads the disk again, because JupyterLab and other kernels change the same folder. A file
that cannot be written stays in memory, and is written as soon as the disk accepts it.

An open task follows a renamed course folder, and writes its current files again if its own folder
is deleted. It follows no symbolic link, even if `my-tasks` itself is one.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from kubelab.api.credentials.private_files import MAKE_THROWAWAY
from kubelab.api.formats.manifests import decode_file
from kubelab.learn.packs import course
from kubelab.learn.packs.results import ancestry, sides
from kubelab.learn.packs.results.progress import ProgressStore, get_progress_store
from kubelab.learn.packs.results.rendering import is_static
from kubelab.learn.tasks import snapshots
from kubelab.learn.tasks.disk import FOREIGN_KEY, DiskFolder, RefusedError, open_folder
from kubelab.learn.tasks.marker import FILES, Version, choose_versions, compute_digest
from kubelab.sim.host.storage import TASKS_FOLDER, forget_if_deleted

MAX_LISTED = 3
NOT_SAVED = "Not saved to disk: {names} ({reason}). The task keeps this change only in memory."
NOT_READ = "The task cannot read {names} in its folder ({reason})."
KEY_NOT_READ = f"The task does not read {{names}}, because {FOREIGN_KEY}. {MAKE_THROWAWAY}"
SET_ASIDE = "Your earlier work has another text for {names}, which is kept as an earlier version."


def find_base() -> Path:
    """Return the folder that contains `my-tasks`. It is the one that has the progress file."""
    return ProgressStore.path().absolute().parent


def choose_folder_name(task: str, seed: int) -> str:
    """Return a name that no other task or seed has, on any file system."""
    name = re.sub(r"[^a-z0-9-]+", "_", task.lower())[-80:]
    if not re.fullmatch(r"[a-z0-9-]{1,30}/[a-z0-9-]{1,49}", task):
        name += f"__{_digest_text(task)[:10]}"
    return f"{name}_seed-{seed}" if seed else name


def parse_folder_name(path: str) -> tuple[str, int]:
    """Return the task and the seed of a folder in `my-tasks`, or no task if the name hides it."""
    match = re.fullmatch(rf"{TASKS_FOLDER}/([a-z0-9-]+)_([a-z0-9-]+)(?:_seed-([1-9][0-9]*))?", path)
    return (f"{match[1]}/{match[2]}", int(match[3] or 0)) if match else ("", 0)


class TaskFolder:
    """The files of one task and seed, by their paths from the terminal's home directory.

    A problem with the disk never raises an error. It is reported by `take_notices`.

    Attributes:
        preview: The files of a notebook's unrestored work, which are shown instead of the disk's.
        end_preview: Called before one of those changes. It must reset `preview`.
        list_given: Returns what else the task gives the student, such as its statement. A key or
            a login in those texts, or in the starting files, is not foreign.
    """

    def __init__(
        self, task: str, seed: int, starting: Mapping[str, str], *, on_disk: bool = True
    ) -> None:
        self.starting = dict(starting)
        self.preview: dict[str, str] | None = None
        self.end_preview: Callable[[], object] = lambda: None
        self.list_given: Callable[[], Iterable[str]] = tuple
        self._task, self._seed = task, seed
        self._base = find_base() if on_disk and not is_static() else None
        self._name = f"{TASKS_FOLDER}/{choose_folder_name(task, seed)}"
        # The folder as it was last opened.
        self._disk = DiskFolder(Path(), self._name, self._list_pack_texts)
        self._disk.problem = "this task has no folder"
        # What was on disk the last time, with the starting files that could not be written.
        self._stored: dict[str, str] = {}
        self._unsaved: dict[str, str | None] = {}
        # Versions in memory have negative numbers.
        self._unsaved_versions: dict[Version, str] = {}
        self._last_number = 0
        self._adopted: list[str] = []
        self._notices: dict[tuple[str, str], list[str]] = {}

    @property
    def location(self) -> str:
        """The path of the files from the course folder, or "" if they are only in memory."""
        if self._base is None or self.preview is not None:
            return ""
        path = self._base / self._name / FILES
        with suppress(ValueError):
            return path.relative_to(course.find_work_folder().absolute()).as_posix()
        return os.fspath(path)

    @property
    def unsaved(self) -> list[str]:
        """The files whose latest change is only in memory."""
        return list(self._unsaved)

    @property
    def foreign_keys(self) -> list[str]:
        """The keys from outside the task that were in the folder when it was last read."""
        return list(self._disk.foreign_keys)

    def is_foreign_key(self, name: str, text: str) -> bool:
        """Check whether a text would be one of those."""
        with self._open() as disk:
            return disk.is_foreign_key(name, text.encode("utf-8", "replace"))

    def read(self) -> dict[str, str]:
        """Return the current text of every file."""
        if self.preview is not None:
            return dict(self.preview)
        with self._open():
            return self._get_files()

    def write(self, changes: Mapping[str, str | None]) -> None:
        """Save some files, and delete those whose text is None. Their earlier texts are kept."""
        if self.preview is not None:
            if all(self.preview.get(name) == text for name, text in changes.items()):
                return
            self.end_preview()
        if changes:
            with self._open() as disk:
                self._write(disk, changes)

    def take_snapshot(self, names: Container[str]) -> dict[str, object]:
        """Return some files as they were last read, for an attempt. It is empty without edits."""
        snapshot = snapshots.take_snapshot(self._disk, names)
        return snapshot.to_json() if snapshot.marker.ancestry else {}

    def has_received(self, snapshot: Mapping[str, object]) -> bool:
        """Take in an attempt's files if they continue these, and check that it has had them."""
        saved = snapshots.Snapshot.from_json(snapshot)
        if not saved.marker.ancestry:
            return False
        with self._open(saved) as disk:
            if not ancestry.continues(disk.marker.ancestry, saved.marker.ancestry):
                self._leave_closed_side(disk, saved)
            return ancestry.continues(disk.marker.ancestry, saved.marker.ancestry)

    def _leave_closed_side(self, disk: DiskFolder, saved: snapshots.Snapshot) -> None:
        """Follow the side that has opened when two progress files were merged without folders."""
        entry = get_progress_store().entries.get(self._task, {})
        closed = [side.folder.get("ancestry") for side in sides.list_closed(entry)]
        if disk.marker.ancestry in closed:
            snapshots.replace_files(disk, saved)
            self._catch_up(disk)

    def forget_unsaved(self) -> None:
        """Drop the changes that are only in memory, and keep their texts as versions."""
        unsaved, self._unsaved = self._unsaved, {}
        with self._open() as disk:
            for name, text in unsaved.items():
                if text is not None:
                    self._keep(disk, name, text)

    def has_adopted(self, key: str) -> bool:
        """Check whether `adopt` has been called with this key, in any kernel."""
        digest = _digest_text(key)
        if digest not in self._disk.marker.adopted:
            self.read()
        return digest in (*self._adopted, *self._disk.marker.adopted)

    def adopt(self, files: Mapping[str, str | None], key: str) -> None:
        """Write an attempt's changes to the starting files, once for each key.

        If the student has already changed something in the folder, they only become versions.
        """
        digest = _digest_text(key)
        if digest in self._disk.marker.adopted:
            return
        with self._open() as disk:
            if digest in (*self._adopted, *disk.marker.adopted):
                return
            current, is_kept = self._get_files(), True
            changes: dict[str, str | None] = {}
            if current == self.starting:
                changes = dict(files)
            else:
                for name, text in files.items():
                    if text is not None and text not in (
                        current.get(name),
                        self.starting.get(name),
                    ):
                        is_kept &= self._keep(disk, name, text)
                        self.notify(SET_ASIDE, name)
            self._write(disk, changes)
            self._adopted.append(digest)
            # A hidden file is never written, so the next kernel need not try again.
            refused = [name for name in changes if name in self._unsaved and "/." not in f"/{name}"]
            if is_kept and not refused:
                disk.marker.adopted.append(digest)

    def keep_unknown(self, files: Mapping[str, str | None], *, notifies: bool = True) -> None:
        """Keep each text that the folder does not have as an earlier version."""
        with self._open() as disk:
            current = self._get_files()
            for name, text in files.items():
                if text is None or text in (current.get(name), self.starting.get(name)):
                    continue
                if not disk.marker.find_version(name, _digest_text(text)):
                    self._keep(disk, name, text)
                    if notifies:
                        self.notify(SET_ASIDE, name)

    def list_versions(self) -> list[Version]:
        """Return the earlier versions of all files, including deleted ones, newest first."""
        with self._open() as disk:
            files, earlier = self._get_files(), set(disk.marker.list_earlier())
            versions = [v for v in disk.marker.versions if v in earlier or v.name in self._unsaved]
            versions += [
                v for v, text in self._unsaved_versions.items() if files.get(v.name) != text
            ]
            return versions[::-1]

    def read_version(self, number: int) -> str | None:
        """Return the text of a listed version, or None if it no longer exists."""
        disk = self._disk
        for version in disk.marker.versions:
            if version.number == number and (data := disk.read_version(version)) is not None:
                return decode_file(data)
        texts = {version.number: text for version, text in self._unsaved_versions.items()}
        return texts.get(number)

    def take_notices(self) -> list[str]:
        """Return what the student should be told since the last call."""
        notices, self._notices = self._notices, {}
        return [
            template.format(names=_format_names(names), reason=reason)
            for (template, reason), names in notices.items()
        ]

    def notify(self, template: str, name: str, reason: str = "") -> None:
        """Add a file to a notice, whose template has the fields `names` and `reason`."""
        self._notices.setdefault((template, reason), []).append(name)

    def _list_pack_texts(self) -> list[str]:
        return [*self.starting.values(), *self.list_given()]

    def _get_files(self) -> dict[str, str]:
        files = {**self._stored, **self._unsaved}
        return {name: text for name, text in sorted(files.items()) if text is not None}

    @contextmanager
    def _open(self, *offered: snapshots.Snapshot) -> Iterator[DiskFolder]:
        if self._base is None or self.preview is not None:
            self._stored = dict(self.starting)
            yield self._disk
            return
        self._base = self._follow_rename(self._base)
        with open_folder(self._base, self._name, self._list_pack_texts) as disk:
            snapshots.catch_up(disk, self._list_lost_states() if disk.is_new else offered)
            self._catch_up(disk)
            yield disk

    def _follow_rename(self, base: Path) -> Path:
        """Return where the progress file is now, if the task's folder has left its old place."""
        with suppress(OSError):
            if (present := find_base()) != base:
                forget_if_deleted(base / self._name)
                return base if (base / self._name).is_dir() else present
        return base

    def _list_lost_states(self) -> list[snapshots.Snapshot]:
        """Return what is known of a folder that has been deleted, renamed or left behind."""
        known = [snapshots.take_snapshot(self._disk, self._disk.files)]
        with suppress(OSError):
            entry = get_progress_store().entries.get(self._task, {})
            known += snapshots.list_recorded(entry, self._seed)
        return known

    def _catch_up(self, disk: DiskFolder) -> None:
        """Hand out the starting files, take in changes on disk, and retry the unsaved files."""
        before, self._stored = self._stored, {}
        last, self._disk = self._disk, disk
        for name, text in self.starting.items():
            try:
                disk.hand_out(name, _encode(text))
            except OSError:
                self._stored[name] = text
        self._stored |= {name: decode_file(data) for name, data in disk.files.items()}
        for name, reason in disk.unread.items():
            if last.unread.get(name) != reason:
                self.notify(KEY_NOT_READ if name in disk.foreign_keys else NOT_READ, name, reason)
        for name, text in before.items():
            is_gone = text not in (self._stored.get(name), self.starting.get(name))
            has_copy = name in last.marker.current and not (last.problem or disk.is_new)
            if is_gone and not has_copy:
                self._keep(disk, name, text)
        for name, unsaved in list(self._unsaved.items()):
            if name in disk.files and self._stored[name] != before.get(name):
                # The file on disk is newer.
                del self._unsaved[name]
                if unsaved is not None:
                    self._keep(disk, name, unsaved)
            else:
                with suppress(OSError):
                    self._save(disk, name, unsaved)

    def _write(self, disk: DiskFolder, changes: Mapping[str, str | None]) -> None:
        files = self._get_files()
        # Deletions come first, because they can free a name or room.
        for name, text in sorted(changes.items(), key=lambda change: change[1] is not None):
            if text == files.get(name):
                continue
            has_copy = name in disk.marker.current and name not in self._unsaved
            if not has_copy and files.get(name) not in (None, self.starting.get(name)):
                self._keep(disk, name, files[name])
            self._unsaved[name] = text
            try:
                self._save(disk, name, text)
            except OSError as error:
                if self._base is not None:
                    self.notify(NOT_SAVED, name, str(error.strerror))

    def _save(self, disk: DiskFolder, name: str, text: str | None) -> None:
        """Move a change from memory to the disk. Raises OSError."""
        if text is not None:
            data = _encode(text)
            disk.check_room(name, len(data))
            disk.write(name, data)
            self._stored[name] = decode_file(data)
        else:
            disk.write(name, None)
            if name in self.starting and name not in disk.marker.starting:
                # The disk has never had this file, so only memory can record its deletion.
                return
            self._stored.pop(name, None)
        del self._unsaved[name]

    def _keep(self, disk: DiskFolder, name: str, text: str) -> bool:
        """Keep a text as a version, and return whether it is on disk."""
        with suppress(OSError):
            data = _encode(text)
            disk.check_room(name, len(data))
            disk.keep(name, data)
            return True
        texts = {v: t for v, t in self._unsaved_versions.items() if (v.name, t) != (name, text)}
        self._last_number -= 1
        texts[Version(name, self._last_number, 0, _digest_text(text), len(text))] = text
        chosen = set(choose_versions(list(texts)))
        self._unsaved_versions = {version: texts[version] for version in texts if version in chosen}
        return False


def _encode(text: str) -> bytes:
    try:
        return text.encode("utf-8", "surrogateescape")
    except UnicodeError:
        raise RefusedError("it contains an invalid character") from None


def _digest_text(text: str) -> str:
    return compute_digest(text.encode("utf-8", "surrogatepass"))


def _format_names(names: list[str]) -> str:
    # A name can contain bytes that are not text, which no message could carry.
    shown = [name[:200].encode("utf-8", "replace").decode() for name in dict.fromkeys(names)]
    rest = len(shown) - MAX_LISTED
    return ", ".join(shown[:MAX_LISTED]) + (f" and {rest} more" if rest > 0 else "")
