"""Reads and changes a task folder on disk, under its lock.

No symbolic link is followed, and no file is replaced or deleted until its text has a copy.

A private key that another program has put there is neither read nor replaced, so that it reaches
no record. One that the task has written is known by the marker's digests.

See also: `docs/reference/student-work.md`.
"""

from __future__ import annotations

import errno
import os
import stat
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from kubelab.api.credentials import private_files
from kubelab.api.formats.manifests import decode_file
from kubelab.learn.packs.loading import paths
from kubelab.learn.packs.results import ancestry
from kubelab.learn.tasks.marker import (
    FILES,
    MAX_NUMBER,
    VERSIONS,
    Marker,
    Version,
    choose_versions,
    compute_digest,
    format_marker,
    is_visible_name,
    parse_marker,
    predates_ancestry,
)
from kubelab.sim.host import storage
from kubelab.sim.host.storage import TASK_MARKER

MAX_FILE_BYTES = 1_000_000
MAX_FILES, MAX_BYTES = 500, 5_000_000
TOO_LARGE = f"it is larger than {MAX_FILE_BYTES // 10**6} MB"
FOLDER_FULL = f"a task's folder is limited to {MAX_FILES} files and {MAX_BYTES // 10**6} MB"
INVALID_NAME = "its name is not valid on every system"
FOREIGN_KEY = "it holds a private key or a login, and you will hand in what a task reads"

type ListTexts = Callable[[], Iterable[str]]


class RefusedError(OSError):
    """kubelab refuses a file. As with the disk's own refusals, the reason is in `strerror`."""

    def __init__(self, reason: str) -> None:
        super().__init__(errno.EPERM, reason)


def locate(base: Path, name: str) -> Path:
    """Return a path below `base`. Raises OSError if it involves a link or a special file."""
    if not paths.is_plain_name(name):
        raise RefusedError(INVALID_NAME)
    if sys.platform == "emscripten":
        # JupyterLite has no links, and every file access is a slow request.
        return base / name
    path = base
    for part in name.split("/"):
        path /= part
        try:
            status = path.lstat()
        except FileNotFoundError:
            continue
        except UnicodeError:
            raise RefusedError(INVALID_NAME) from None
        is_plain = stat.S_ISREG(status.st_mode) or stat.S_ISDIR(status.st_mode)
        if sys.platform == "win32":
            is_plain = is_plain and status.st_reparse_tag != stat.IO_REPARSE_TAG_MOUNT_POINT
        if not is_plain:
            raise RefusedError(f"{part} is a link or a special file")
    return path


def digest_edits(deleted: Iterable[str], edited: Mapping[str, bytes]) -> str:
    """Identify a student's changes to the starting files. The result is empty without any."""
    # Restore can write a file that is too large to be read again.
    names = sorted(name for name, data in edited.items() if len(data) <= MAX_FILE_BYTES)
    edits = [*sorted(deleted), *((name, compute_digest(edited[name])) for name in names)]
    return compute_digest(ascii(edits).encode()) if edits else ""


@contextmanager
def open_folder(base: Path, name: str, list_given: ListTexts = tuple) -> Iterator[DiskFolder]:
    """Create, lock and read a task folder. One that cannot be written is still read."""
    folder = DiskFolder(base, name, list_given)
    with ExitStack() as stack:
        try:
            marker = folder.locate(TASK_MARKER)
            if not folder.locate_afresh(FILES).is_dir():
                folder.locate(FILES).mkdir(parents=True, exist_ok=True)
            folder.locate(storage.get_lock_file(marker).name)
            stack.enter_context(storage.lock(marker))
        except OSError as error:
            folder.problem = str(error.strerror)
        folder.load()
        yield folder
        folder.commit()


class DiskFolder:
    """A task folder while it is open. `list_given` returns the texts that come from the pack.

    Attributes:
        files: The contents of the student's files.
        unread: The reason for each file that is on disk, but not in `files`.
        foreign_keys: The contents of those among them that are keys from outside the task.
        problem: Why nothing can be written, if that is so.
        is_new: Whether the folder had no usable marker, for example because it was deleted.
        has_new_state: Whether the files have changed since the marker that was read.
    """

    def __init__(self, base: Path, name: str, list_given: ListTexts = tuple) -> None:
        self.base, self.name, self._list_given = base, name, list_given
        self.marker = Marker()
        self.files: dict[str, bytes] = {}
        self.unread: dict[str, str] = {}
        self.foreign_keys: dict[str, bytes] = {}
        self.problem = ""
        self.is_new = True
        self.has_new_state = False
        self._stored_marker = b""

    def locate(self, name: str) -> Path:
        return locate(self.base, f"{self.name}/{name}")

    def locate_afresh(self, name: str) -> Path:
        """Locate a path that may have been deleted, in order to do more than read it."""
        path = self.locate(name)
        storage.forget_if_deleted(path)
        return path

    def load(self) -> None:
        """Read the folder, and record what other programs have changed."""
        try:
            self._read_marker()
        except storage.NewerVersionError as error:
            self.problem = str(error)
        except OSError as error:
            self.problem = self.problem or str(error.strerror)
        self._read_files()
        self._set_keys_aside()
        for name in sorted({*self.files, *self.marker.current}):
            self._record_change(name)
        # The grader would mark a file that has no marker, so the marker is written first.
        self.commit()

    def _read_marker(self) -> None:
        path = self.locate(TASK_MARKER)
        try:
            self._stored_marker = _read(path)
            self.marker = parse_marker(self._stored_marker)
            self.is_new = False
        except FileNotFoundError:
            return
        except storage.NewerVersionError:
            raise
        except ValueError:
            # The copies stay in their folder, although they are no longer offered.
            return

    def _read_files(self) -> None:
        pending = [(FILES, True)]
        for count, (entry, is_folder) in enumerate(pending):
            name = entry.removeprefix(f"{FILES}/")
            if count == paths.MAX_FILES:
                self.unread[name] = FOLDER_FULL
                break
            try:
                path = self.locate(entry)
                if is_folder:
                    children = [one for one in os.scandir(path) if not one.name.startswith(".")]
                    pending += sorted(
                        (f"{entry}/{one.name}", one.is_dir(follow_symlinks=False))
                        for one in children
                    )
                else:
                    data = _read(path, MAX_FILE_BYTES + 1)
                    self.check_room(name, len(data))
                    self.files[name] = data
            except FileNotFoundError:
                continue
            except OSError as error:
                if entry == FILES:
                    self.problem = self.problem or str(error.strerror)
                else:
                    self.unread[name] = str(error.strerror)

    def _set_keys_aside(self) -> None:
        marker = self.marker
        known = {*marker.starting.values(), *marker.current.values()}
        known.update(version.digest for version in marker.versions)
        keys = {
            name: data
            for name, data in self.files.items()
            if compute_digest(data) not in known and private_files.is_key_data(name, data)
        }
        for name in keys:
            del self.files[name]
        for name, data in keys.items():
            if self.is_foreign_key(name, data):
                self.foreign_keys[name], self.unread[name] = data, FOREIGN_KEY
            else:
                self.files[name] = data

    def is_foreign_key(self, name: str, data: bytes) -> bool:
        """Check for a key that the task does not have yet. An edited kubeconfig has none."""
        if not private_files.is_key_data(name, data):
            return False
        versions = [self.read_version(one) for one in self.marker.versions if one.name == name]
        texts = map(decode_file, filter(None, [*self.files.values(), *versions]))
        return private_files.is_key_data(name, data, [*self._list_given(), *texts])

    def _record_change(self, name: str) -> None:
        data, marker = self.files.get(name), self.marker
        digest = None if data is None else compute_digest(data)
        if digest == marker.current.get(name):
            return
        if replaced := marker.find_version(name, marker.current.pop(name, "")):
            marker.versions.remove(replaced)
            marker.versions.append(replaced)
        if data is not None:
            # If this fails, it is tried again the next time that the folder is read.
            with suppress(OSError):
                if not self.is_untouched(name):
                    self.keep(name, data, _get_time(self.locate(f"{FILES}/{name}")))
                marker.current[name] = compute_digest(data)

    def is_untouched(self, name: str) -> bool:
        """Check whether a file is as it was handed out."""
        data = self.files.get(name)
        return data is not None and compute_digest(data) == self.marker.starting.get(name)

    def list_edited(self) -> list[str]:
        """Return the files that the student has created or changed."""
        return sorted(name for name in self.files if not self.is_untouched(name))

    def list_deleted(self) -> list[str]:
        """Return the starting files that the student has deleted."""
        return sorted(set(self.marker.starting).difference(self.files, self.unread))

    def set_state(self, states: str) -> None:
        """Declare that the files, as they are now, have this ancestry."""
        self.marker.ancestry, self.marker.edits = states, self._digest_edits()

    def _digest_edits(self) -> str:
        edited = {name: self.files[name] for name in self.list_edited()}
        return digest_edits(self.list_deleted(), edited)

    def _record_state(self) -> None:
        marker, edits = self.marker, self._digest_edits()
        marker.absent = sorted(set(marker.absent).difference(self.list_edited(), self.unread))
        if edits == marker.edits:
            return
        self.has_new_state = True
        # Two copies of a folder from an earlier release must begin with the same state.
        if self.problem or predates_ancestry(self._stored_marker):
            self.set_state(ancestry.derive(marker.ancestry, edits))
        else:
            self.set_state(ancestry.advance(marker.ancestry))

    def check_room(self, name: str, size: int) -> None:
        """Raise RefusedError if a file of this size would exceed a limit."""
        others = [len(data) for other, data in self.files.items() if other != name]
        if size > MAX_FILE_BYTES:
            raise RefusedError(TOO_LARGE)
        if len(others) >= MAX_FILES or sum(others) + size > MAX_BYTES:
            raise RefusedError(FOLDER_FULL)

    def _check_writable(self, name: str) -> None:
        if not is_visible_name(name):
            raise RefusedError("it is a hidden file" if paths.is_plain_name(name) else INVALID_NAME)
        if self.problem:
            raise RefusedError(self.problem)

    def write(self, name: str, data: bytes | None) -> None:
        """Replace a file, or delete it if `data` is None. Raises OSError."""
        if data is not None and name in self.foreign_keys:
            if data != self.foreign_keys[name]:
                raise RefusedError("a key from outside the task has its name")
            # The task has written this key before, but the marker has been lost.
            self.files[name] = self.foreign_keys.pop(name)
            del self.unread[name]
            self._record_change(name)
        earlier = self.files.get(name)
        if data == earlier:
            return
        self._check_writable(name)
        path = self.locate_afresh(f"{FILES}/{name}")
        storage.refuse_read_only(path)
        if earlier is None and path.exists():
            # For example, the file system does not tell Pod.yaml from pod.yaml.
            raise RefusedError("another file or folder on disk has its name")
        if earlier is not None and not self.is_untouched(name):
            self.keep(name, earlier)
        if data is None:
            path.unlink(missing_ok=True)
            del self.files[name]
            with suppress(OSError):
                for parent in path.parents[: name.count("/")]:
                    parent.rmdir()
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            storage.write_file(path, data)
            self.files[name] = data
        self._record_change(name)

    def hand_out(self, name: str, data: bytes) -> None:
        """Write a starting file, unless the student has changed or deleted it. Raises OSError."""
        starting, digest = self.marker.starting, compute_digest(data)
        if starting.get(name) == digest:
            return
        self._check_writable(name)
        is_outdated = self.is_untouched(name)
        is_new = name not in starting and name not in self.files
        self.marker.starting = {**starting, name: digest}
        try:
            if is_new or is_outdated:
                self.check_room(name, len(data))
                self.write(name, data)
        except OSError:
            self.marker.starting = starting
            raise

    def keep(self, name: str, data: bytes, time: int = 0) -> Version:
        """Make a text the latest version of a file, without changing the file. Raises OSError."""
        self._check_writable(name)
        marker, digest = self.marker, compute_digest(data)
        known = marker.find_version(name, digest)
        if known is not None and self.read_version(known) == data:
            version = replace(known, time=time or known.time)
        else:
            version = Version(name, marker.last_number + 1, time, digest, len(data))
            copies = self.locate_afresh(VERSIONS)
            copies.mkdir(exist_ok=True)
            taken = {one.partition("-")[0] for one in os.listdir(copies)}
            while str(version.number) in taken:
                version = replace(version, number=version.number + 1)
            path = self.locate_afresh(version.path)
            storage.write_file(path, data)
            marker.last_number = version.number
            version = replace(version, time=time or _get_time(path))
        marker.versions = [*(one for one in marker.versions if one is not known), version]
        return version

    def erase_versions(self) -> None:
        """Delete every version but the current texts. Raises OSError."""
        if self.problem:
            raise RefusedError(self.problem)
        for version in self.marker.list_earlier():
            self.locate_afresh(version.path).unlink(missing_ok=True)
            self.marker.versions.remove(version)

    def read_version(self, version: Version) -> bytes | None:
        """Return the contents of a copy, or None if it cannot be read."""
        with suppress(OSError):
            return _read(self.locate(version.path))
        return None

    def commit(self) -> None:
        """Write the marker, and delete the versions beyond the limits. A failure sets `problem`."""
        self._record_state()
        if self.problem:
            return
        earlier = self.marker.list_earlier()
        dropped = set(earlier).difference(choose_versions(earlier))
        self.marker.versions = [one for one in self.marker.versions if one not in dropped]
        data = format_marker(self.marker)
        try:
            if data != self._stored_marker:
                storage.write_file(self.locate_afresh(TASK_MARKER), data)
                self._stored_marker = data
        except OSError as error:
            self.problem = str(error.strerror)
            return
        for version in filter(dropped.__contains__, earlier):
            # A copy that the student has edited is work of its own.
            if compute_digest(self.read_version(version) or b"") == version.digest:
                with suppress(OSError):
                    self.locate_afresh(version.path).unlink()


def _read(path: Path, limit: int = paths.MAX_BYTES) -> bytes:
    """Read up to `limit` bytes. In JupyterLite, this takes half the requests of `open`."""
    handle, data = os.open(path, os.O_RDONLY | getattr(os, "O_BINARY", 0)), bytearray()
    try:
        while chunk := os.read(handle, min(limit - len(data), 65_536)):
            data += chunk
    finally:
        os.close(handle)
    return bytes(data)


def _get_time(path: Path) -> int:
    time = int(path.stat().st_mtime)
    return time if 0 < time < MAX_NUMBER else 0
