"""`erase_attempts`, which takes a file with credentials out of the record of a task."""

from __future__ import annotations

import os
from contextlib import suppress
from dataclasses import replace
from itertools import product

from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.progress_entries import Entry, list_seeds
from kubelab.learn.packs.results.rendering import Note, Renderable
from kubelab.learn.packs.session import TextOutput
from kubelab.learn.tasks import attempts, practice_widget, unrestored
from kubelab.learn.tasks.disk import open_folder
from kubelab.learn.tasks.folder import choose_folder_name, find_base
from kubelab.learn.tasks.standing import has_unaided_pass
from kubelab.sim.host.storage import TASKS_FOLDER

# The fields of a progress entry that hold commands or files, and those that a pass has set.
WORK_FIELDS = ("attempts", "discarded", "sides")
PASS_FIELDS = ("passed", "score")


def erase_attempts(id: str) -> Renderable:
    """Erase your recorded work on one task or exercise, because it has read a real secret.

    This erases its commands, the files that they have read, its pass and the earlier versions of
    its files, for every seed. It cannot be undone. The task's present files stay, and so does the
    fact that you opened its solution before passing.

    First shut down your other kernels, clear the task's output and save the notebook, because each
    of them has a copy of the work.

    Args:
        id: The task or exercise, as the report of `save_work` names it.

    Returns:
        A message, for display. It is falsy if the work could not be erased.

    Example:
        >>> erased = learn.erase_attempts("cka/refused")
    """
    store, others = get_progress_store(), unrestored.get_store()
    entry = store.entries.get(id, {}) if isinstance(id, str) else {}
    has_attempts = any(entry.get(name) for name in WORK_FIELDS)
    if not (has_attempts or any(work.item == id for work in others.list_all())):
        return Note(f"there is no recorded work on {id!r}", "use an ID from save_work's report")
    try:
        for seed in list_seeds(entry):
            if name := _find_folder(id, seed):
                with open_folder(find_base(), name) as disk:
                    disk.erase_versions()
    except OSError as error:
        return Note(f"the earlier versions of the files were not erased: {error.strerror}")
    store.replace_entry(id, _build_blank_entry(id, entry))
    others.erase(id)
    practice_widget.update_sessions([id])
    if store.error:
        return Note(store.error)
    return TextOutput(f"Erased your attempts at {id}. Run its cell to solve it again.")


def _find_folder(item: str, seed: int) -> str | None:
    name = f"{TASKS_FOLDER}/{choose_folder_name(item, seed)}"
    return name if os.path.isdir(find_base() / name) else None


def _build_blank_entry(item: str, entry: Entry) -> Entry:
    """Return attempts without commands that continue the erased ones, which then stay closed."""
    blanks = {}
    for seed, in_workbench in product(list_seeds(entry), (False, True)):
        with suppress(ValueError):
            latest = attempts.read_latest(entry, item, seed, in_workbench)
            has_mark = has_unaided_pass(entry, item, seed)
            blank = attempts.Attempt(
                item,
                seed,
                in_workbench=in_workbench,
                solution_shown=latest.solution_shown and not has_mark,
                solution_doubted=latest.solution_doubted and not has_mark,
            )
            # Exercises and incidents have no ancestry, and always start over.
            if latest.ancestry is not None or latest.solution_shown:
                # Without a folder, the snapshot is the only copy of the task's present files.
                files = {} if _find_folder(item, seed) else latest.folder
                blank = replace(blank.succeed(latest, is_look=False), folder=files)
                blanks[latest.key] = blank.to_json()
    # Predictions and the counts of tries and hints hold no text of the student's.
    kept = {name: value for name, value in entry.items() if name not in WORK_FIELDS + PASS_FIELDS}
    return kept | {"attempts": blanks} if blanks else kept
