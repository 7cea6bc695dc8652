"""Store the learner's progress in a local JSON file next to the notebooks.

Each open notebook has its own kernel, so every read and write first merges what the others have
saved. If the file cannot be written, the learner is warned, and the changes stay in memory until a
later write succeeds. `KUBELAB_PROGRESS` overrides the path. `KUBELAB_STILL` disables saving, so
that stored notebook outputs do not depend on the user.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from kubelab.api.formats import manifests
from kubelab.learn.packs import course
from kubelab.learn.packs.results.progress_entries import Entries, Entry, clean_entry, merge
from kubelab.learn.packs.results.rendering import is_static
from kubelab.learn.packs.results.sides import Choice, combine
from kubelab.sim.host import storage

FILE = "kubelab-progress.json"
# Every release keeps the entries and fields that it does not know, so new ones need no new version.
VERSION = 1
# The manifest of a work file, which stays beside its progress file when a student unpacks it.
WORK_MANIFEST = "kubelab-work.json"


def parse_entries(data: bytes, name: storage.StrPath = FILE) -> Entries:
    """Read a progress file. Raises NewerVersionError, or ValueError if it is damaged."""
    with suppress(json.JSONDecodeError, UnicodeError, RecursionError):
        document = json.loads(manifests.decode_text(data))
        if isinstance(document, dict):
            storage.check_version(name, document.get("version", 1), VERSION)
            if isinstance(entries := document.get("entries"), dict):
                return {k: clean_entry(v) for k, v in entries.items() if isinstance(v, dict)}
    raise ValueError(f"{name} is damaged, or is not a progress file")


def format_entries(entries: Entries) -> bytes:
    """Return the contents of a progress file."""
    text = json.dumps({"version": VERSION, "entries": entries}, indent=1, sort_keys=True)
    return f"{text}\n".encode()


class ProgressStore:
    """The progress entries, as plain dicts by question ID."""

    def __init__(self) -> None:
        self.entries: Entries = {}
        # Why progress cannot be saved at the moment.
        self.error = ""
        self._damage = ""
        self._file = self.path().absolute()
        # The file's contents when it was last read, and the entries without unsaved changes.
        self._contents: bytes | None = None
        self._base: Entries = {}
        self.refresh()
        if not (is_static() or os.environ.get("KUBELAB_PROGRESS") or self.path() == Path(FILE)):
            # Earlier releases gave each subfolder of the course its own file.
            with suppress(OSError, ValueError):
                # A notebook may also run in an unpacked work file, which may be another person's.
                if not Path(WORK_MANIFEST).exists():
                    self.add(parse_entries(Path(FILE).read_bytes()))

    @staticmethod
    def path() -> Path:
        """Return the path of the progress file, by default in the course folder."""
        return Path(os.environ.get("KUBELAB_PROGRESS") or course.find_work_folder() / FILE)

    @property
    def remark(self) -> str:
        """What the learner should know about the state of the file, if anything."""
        return self.error or self._damage

    def get_entry(self, name: str) -> Entry:
        """Return a question's mutable entry. Call `save` after changing it."""
        return self.entries.setdefault(name, {})

    def add(
        self, entries: Entries, choices: Mapping[str, Mapping[int, Choice]] | None = None
    ) -> None:
        """Add progress that was made elsewhere. Adding it a second time changes nothing.

        `choices` says which side opens, by item and seed, where that has been decided already.
        """
        for name in dict.fromkeys([*entries, *(choices or {})]):
            other = entries.get(name, {})
            entry, base = self.get_entry(name), self._base.setdefault(name, {})
            tries = entry.get("tries", 0)
            _assign(entry, combine(entry, other, (choices or {}).get(name)))
            if added := entry.get("tries", 0) - tries:
                # These tries are not new, so they must not add up if two kernels add them.
                base["tries"] = base.get("tries", 0) + added

    def refresh(self) -> None:
        """Merge what other kernels have saved, or what the learner has uploaded."""
        if is_static():
            return
        try:
            if self._merge(self._file.read_bytes()):
                self.save()
        except FileNotFoundError:
            return
        except (OSError, storage.NewerVersionError) as error:
            self._record_error(error)

    def replace_entry(self, name: str, entry: Entry) -> None:
        """Save an entry without merging it. Another running kernel may add its own copy again."""
        self._write({name: entry})

    def save(self) -> None:
        """Merge and write the file. If that fails, warn the learner and set `error`."""
        self._write({})

    def _write(self, replaced: Entries) -> None:
        if is_static():
            return

        def merge_and_format(contents: bytes | None) -> bytes:
            self._merge(contents)
            for name, entry in replaced.items():
                _assign(self.get_entry(name), entry)
            return format_entries(self.entries)

        try:
            storage.update_file(self._file, merge_and_format)
        except (OSError, storage.NewerVersionError) as error:
            self._record_error(error)
            sys.stderr.write(f"Warning: {self.error}.\n")
        else:
            self._base = {name: clean_entry(entry) for name, entry in self.entries.items()}
            self._contents, self.error = None, ""

    def _merge(self, contents: bytes | None) -> bool:
        """Merge the file, and return whether it was replaced by one that lacks saved progress."""
        if contents is None or contents == self._contents:
            return False
        try:
            saved = parse_entries(contents, self._file)
        except storage.NewerVersionError:
            raise
        except ValueError:
            saved, copy = {}, storage.back_up(self._file, "unreadable")
            self._damage = f"{self._file.name} could not be read, so it was set aside as {copy}"
            sys.stderr.write(f"Warning: {self._damage}.\n")
        for name, theirs in saved.items():
            entry, base = self.get_entry(name), self._base.get(name, {})
            _assign(entry, merge(base, entry, theirs))
            self._base[name] = merge(base, base, theirs)
        self._contents = contents
        return bool(saved) and self._base != saved

    def _record_error(self, error: Exception) -> None:
        reason = f"{self._file}: {error.strerror}" if isinstance(error, OSError) else error
        self.error = (
            f"progress cannot be saved to disk ({reason}). Your latest answers are only in memory "
            "until you fix this and answer or check something again"
        )


def _assign(entry: Entry, fields: Entry) -> None:
    """Replace an entry's fields in place, because a caller may be holding the entry."""
    entry.clear()
    entry.update(fields)


def keep_progress() -> Path:
    """Choose the progress file for a terminal session, and return its path.

    An existing file next to the notebooks is preferred. Otherwise it goes in the user's data
    directory.
    """
    if not os.environ.get("KUBELAB_PROGRESS"):
        here = [ProgressStore.path(), Path(FILE)]
        here += [Path("kubelab-notebooks", FILE), Path("notebooks", FILE)]
        chosen = next((path for path in here if path.exists()), storage.get_data_folder() / FILE)
        with suppress(OSError):
            chosen.parent.mkdir(parents=True, exist_ok=True)
        os.environ["KUBELAB_PROGRESS"] = str(chosen.absolute())
    return ProgressStore.path()


_OPEN: dict[str, ProgressStore] = {}


def get_progress_store() -> ProgressStore:
    """Return this process's shared `ProgressStore`, up to date with the current progress file."""
    name = "" if is_static() else str(ProgressStore.path().absolute())
    if name in _OPEN:
        _OPEN[name].refresh()
    else:
        _OPEN[name] = ProgressStore()
    return _OPEN[name]
