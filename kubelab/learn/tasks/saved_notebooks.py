"""The work on tasks that a saved notebook holds in its outputs.

Running a task's cell replaces its output, so the task first takes the work from the running
notebook, if Jupyter says which file that is. It takes that of the other tasks too, because Run All
clears every output at once, and the notebook may be saved before their cells have run. For the
same reason, a lesson's first cell, a report and the autosave on Binder take the work earlier.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from kubelab.api.formats.manifests import decode_text
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.loading import paths
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.progress_entries import (
    Entries,
    combine,
    format_aside_key,
    list_latest,
    strip_latest_fields,
)
from kubelab.learn.packs.results.rendering import is_static
from kubelab.learn.tasks import attempts, transfer
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.tasks.folder import find_base
from kubelab.learn.workspace import student

# Jupyter's server gives each kernel the path of its notebook.
NOTEBOOK_VARIABLE = "JPY_SESSION_NAME"


class NotebookWork(NamedTuple):
    """A notebook's attempts as progress entries, and the seed that the student had."""

    entries: Entries
    seed: int


def read_work(data: bytes) -> NotebookWork:
    """Read a saved notebook. Raises ValueError if it is damaged or from a newer version."""
    entries: Entries = {}
    seed = 0
    for record, saved in attempts.read_records(decode_text(data)):
        seed = _find_seed(record, saved) or seed
        for key, attempt in zip(_list_keys(record, saved), saved, strict=True):
            entry: dict[str, object] = {"attempts": {key: attempt.to_json()}}
            if attempt.claims_solved:
                entry["passed"] = True
            entries[attempt.item] = combine(entries.get(attempt.item, {}), entry)
    return NotebookWork(entries, seed)


def _list_keys(record: Mapping[str, object], saved: list[Attempt]) -> list[str]:
    """Return where the progress file had each attempt. Earlier releases only kept their order."""
    recorded = record.get("keys")
    if isinstance(recorded, list) and len(recorded) == len(saved):
        return list(map(str, recorded))
    keys, seen = [], set()
    for attempt in saved:
        if (attempt.item, attempt.key) not in seen:
            keys.append(attempt.key)
        elif attempt.claims_solved:
            keys.append(attempt.solved_key)
        else:
            keys.append(format_aside_key(attempt.key, attempt.commands))
        seen.add((attempt.item, attempt.key))
    return keys


def _find_seed(record: Mapping[str, object], saved: list[Attempt]) -> int:
    # Earlier releases did not record the student's seed, but a challenge always uses it.
    used = [one.seed for one in saved if one.in_workbench and "/" in one.item]
    seed = record.get("seed", max(used, default=0))
    return seed if type(seed) is int and seed > 0 else 0


def adopt_saved_work() -> str:
    """Take the tasks' work from the running notebook. Return why it cannot be read, if so."""
    try:
        path = _find_running_notebook()
        if path is None:
            return ""
        with path.open("rb") as file:
            data = file.read(paths.MAX_BYTES)
        if attempts.MIME_TYPE.encode() not in data:
            return ""
        saved, seed = read_work(data)
    except (OSError, ValueError) as error:
        return f"The work that is saved in this notebook was not restored: {error}."
    if not saved:
        return ""
    store, base = get_progress_store(), find_base()
    own = {item: store.entries.get(item, {}) for item in saved}
    for task in transfer.list_saved_tasks(saved, own).values():
        is_newer, is_older = task.compare_with_folder(base)
        if not is_older:
            transfer.restore_task(base, task, transfer.Outcome(), merges=False)
        if not (is_newer or is_older):
            _set_aside(task)
    store.add(saved)
    if not (store.entries.get(student.SEED_ENTRY) or os.environ.get(student.SEED_VARIABLE)):
        student.restore_seed(seed)
    store.save()
    return ""


def adopt_or_warn() -> None:
    """Take that work before a task opens, and print why it cannot be read, if so."""
    if problem := adopt_saved_work():
        sys.stderr.write(f"Warning: {problem}\n")


def _find_running_notebook() -> Path | None:
    path = Path(os.environ.get(NOTEBOOK_VARIABLE, ""))
    if path.suffix != ".ipynb" or is_static() or grading_hook.get():
        return None
    if not path.parent.is_dir():
        # The folder has been renamed, or the path begins at the server's root.
        path = Path(path.name)
    return path if path.is_file() else None


def _set_aside(task: transfer.SavedTask) -> None:
    """Turn a notebook's latest attempts into other attempts, so that the open ones stay open."""
    table, own = task.entry["attempts"], list_latest(task.own_entry, task.seed)
    for key, attempt in list_latest(task.entry, task.seed).items():
        del table[key]
        table[format_aside_key(key, attempt["commands"])] = strip_latest_fields(attempt)
        if attempt["solution_shown"]:
            blank = Attempt(attempt["item"], task.seed, in_workbench="in_workbench" in attempt)
            table[key] = own.get(key, blank.to_json()) | {"solution_shown": True}
