"""The work from notebooks' outputs that is not part of the folder's progress.

It may be another person's, so only its own notebook uses it. It is kept in a file next to the
progress file, because Run All clears the outputs that it came from.

The student's first change to a task restores its work, and its seed if the student has none. If the
task was solved and then reset or changed, the earlier pass is not restored, so that a class cannot
inherit it from a teacher's demo. If the folder has different work, that replaces the cell's output
only after a change or a passed Check. The grader never restores work.

See also: `docs/reference/student-work.md`.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from weakref import WeakKeyDictionary

from kubelab.api.formats.manifests import decode_text
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.results import sides
from kubelab.learn.packs.results.progress import ProgressStore, get_progress_store
from kubelab.learn.packs.results.progress_entries import Entry, clean_entry
from kubelab.learn.packs.results.rendering import is_static
from kubelab.sim.host import storage

FILE = "kubelab-progress.unrestored.json"
VERSION = 1
# Jupyter's server names a kernel's notebook in the environment, and VS Code in a variable.
NOTEBOOK_VARIABLE, VS_CODE_VARIABLE = "JPY_SESSION_NAME", "__vsc_ipynb_file__"
# What a piece of work is to its notebook. An output is graded by its MAIN work, and carries the
# EXTRA work along. RESCUED is main work that a kernel may have erased, because it did not know the
# notebook's name. FORMER work belongs to another notebook that had the same name.
MAIN, RESCUED, EXTRA, FORMER = ROLES = "main", "rescued", "extra", "former"


@dataclass(frozen=True)
class NotebookWork:
    """A notebook's progress entry for one item, and the seed that its student had."""

    item: str
    entry: Entry
    seed: int = 0
    notebook: str = ""
    role: str = MAIN

    @property
    def is_main(self) -> bool:
        return self.role in (MAIN, RESCUED)

    def is_restored(self) -> bool:
        """Check whether the folder's progress has all of this work."""
        own = get_progress_store().entries.get(self.item, {})
        if "/" not in self.item and own.get("attempts"):
            # An exercise or an incident has no history, because each pass replaces the last one.
            return set(self.entry["attempts"]) <= set(own["attempts"])
        return sides.includes(own, self.entry)

    def includes(self, other: NotebookWork) -> bool:
        is_related = (self.notebook, self.item) == (other.notebook, other.item)
        return is_related and sides.includes(self.entry, other.entry)

    @classmethod
    def from_json(cls, data: object) -> NotebookWork:
        """Read stored work. Raises ValueError if it is damaged."""
        fields = data if isinstance(data, dict) else {}
        match data:
            case {"item": str(item), "entry": dict(entry), "seed": int(seed)}:
                notebook, role = str(fields.get("notebook", "")), fields.get("role", EXTRA)
                if role in ROLES and seed >= 0 and isinstance(entry.get("attempts"), dict):
                    return cls(item, clean_entry(entry), seed, notebook, role)
        raise ValueError("the record of unrestored work is damaged")


Works = list[NotebookWork]


def parse_works(data: bytes) -> Works:
    """Read the file. Raises NewerVersionError, or ValueError if it is damaged."""
    with suppress(json.JSONDecodeError, LookupError, TypeError, RecursionError):
        document = json.loads(decode_text(data))
        storage.check_version(FILE, document["version"], VERSION)
        return list(map(NotebookWork.from_json, document["works"]))
    raise ValueError(f"{FILE} is damaged")


def format_works(works: Works) -> bytes:
    document = {"version": VERSION, "works": list(map(asdict, works))}
    return f"{json.dumps(document, indent=1, sort_keys=True)}\n".encode()


def has_notebooks() -> bool:
    """Check whether work may come from notebooks at all, which it never does for the grader."""
    return not (is_static() or grading_hook.get())


def find_named_notebook() -> Path | None:
    """Return the path that the kernel was given for its notebook, which may no longer exist."""
    given = getattr(sys.modules.get("__main__"), VS_CODE_VARIABLE, "")
    path = Path(str(given) or os.environ.get(NOTEBOOK_VARIABLE, ""))
    if path.suffix != ".ipynb":
        return None
    # The folder may have been renamed, or the path may begin at the server's root.
    return path if os.path.isdir(path.parent) else Path(path.name)


def name_notebook(path: Path) -> str:
    """Return a notebook's path from the folder of the progress file."""
    # On Windows, no relative path leads to another drive.
    with suppress(ValueError):
        path = Path(os.path.relpath(path.resolve(), ProgressStore.path().parent.resolve()))
    return path.as_posix()


class UnrestoredStore:
    """The file. Once it cannot be written, this kernel keeps the work in memory.

    Attributes:
        last_read: The work that each notebook had when this kernel last read it.
        backups: The copy that this kernel has made of each notebook that it could not read.
        recognized: The running notebook, if the kernel has found it without being told its name.
        candidates: The notebooks that may be the running one, if it has not been found.
        is_blind: Whether the running cell may have erased work that no file in reach has.
        has_asked: Whether a task has asked the student about that.
    """

    def __init__(self) -> None:
        self.last_read: dict[str, Works] = {}
        self.backups: dict[str, str] = {}
        self.recognized = ""
        self.candidates: list[str] = []
        self.is_blind = self.has_asked = False
        self._file = ProgressStore.path().absolute().with_name(FILE)
        self._works: Works = []
        self._is_in_memory = is_static()

    def list_all(self) -> Works:
        """Return the work that has not been restored yet."""
        if not self._is_in_memory:
            with suppress(OSError, ValueError):
                self._works = parse_works(self._file.read_bytes())
        return _drop_known(self._works)

    def update(self, change: Callable[[Works], Works]) -> None:
        """Replace the list of works with a function of it."""

        def change_file(contents: bytes | None) -> bytes:
            try:
                works = self._works if contents is None else parse_works(contents)
            except storage.NewerVersionError:
                raise
            except ValueError:
                storage.back_up(self._file, "unreadable")
                works = self._works
            return format_works(_drop_known(change(works)))

        changed = _drop_known(change(self.list_all()))
        if changed != self._works and not self._is_in_memory:
            try:
                storage.update_file(self._file, change_file)
            except (OSError, storage.NewerVersionError) as error:
                self._is_in_memory = True
                sys.stderr.write(
                    f"Warning: the work in this notebook cannot be copied to disk ({error}). "
                    "Run the cells of its tasks before you save it.\n"
                )
        self._works = changed

    def replace_work(self, old: NotebookWork, new: NotebookWork) -> None:
        self.update(lambda works: [new, *(one for one in works if one != old)])

    def erase(self, item: str) -> None:
        """Drop all work on an item, from any notebook."""
        self.update(lambda works: [one for one in works if one.item != item])

    def add(self, added: Works) -> None:
        """Add a work file's unrestored work. A notebook that has some here keeps that."""

        def add_to(works: Works) -> Works:
            taken = {(one.notebook, one.item) for one in works}
            return works + [
                replace(one, role=FORMER) if (one.notebook, one.item) in taken else one
                for one in added
            ]

        self.update(add_to)


def _drop_known(works: Works) -> Works:
    kept: Works = []
    for work in sorted(works, key=lambda one: ROLES.index(one.role)):
        if not (work.is_restored() or any(one.includes(work) for one in kept)):
            kept.append(work)
    return kept


_STORES: WeakKeyDictionary[ProgressStore, UnrestoredStore] = WeakKeyDictionary()


def get_store() -> UnrestoredStore:
    """Return the store that belongs to the current progress file."""
    progress = get_progress_store()
    if progress not in _STORES:
        _STORES[progress] = UnrestoredStore()
    return _STORES[progress]


def list_running(items: Iterable[str] | None = None) -> Works:
    """Return the running notebook's unrestored work on some items or on all, main work first.

    The work of a notebook that only may be the running one is never main work.
    """
    if not has_notebooks():
        return []
    store, path = get_store(), find_named_notebook()
    name = store.recognized or (name_notebook(path) if path else None)
    if name is None and not store.candidates:
        return []
    wanted = None if items is None else set(items)
    kept = [one for one in store.list_all() if one.role != FORMER]
    works = [one for one in kept if one.notebook == name]
    works += [replace(one, role=EXTRA) for one in kept if one.notebook in store.candidates]
    return [one for one in works if wanted is None or one.item in wanted]


def note_action(item: str) -> None:
    """Make the folder's work the main work of an item's output, because the student has acted."""
    for work in list_running([item]):
        if work.is_main:
            get_store().replace_work(work, replace(work, role=EXTRA))
