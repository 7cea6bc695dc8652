"""Warn if a whole folder earns a mark that its own progress file does not back.

A folder can contain a teacher's demo, or a classmate's notebook or course folder. Hand in would
send such work to review, but a folder has no record of what the student has restored.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress

from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.results import Mark
from kubelab.learn.grading.submissions import Files
from kubelab.learn.grading.tasks import AssignedTasks
from kubelab.learn.packs.results import progress
from kubelab.learn.tasks.standing import Standing, get_standing


def describe_unbacked_marks(
    best: Sequence[Mark],
    by_file: Mapping[str, Sequence[Mark]],
    own_files: Files,
    items: Sequence[GradedItem],
) -> list[str]:
    """Name each file that alone has a pass. `by_file` has the marks of the files in doubt."""
    # A notebook is where an exercise or a lab is answered, with or without a progress file.
    recorded = {item.id for item in items if item.kind in ("task", "incident")}
    earned = {mark.item: mark.share for mark in best if mark.share and mark.item in recorded}
    sources = {
        mark.item: name
        for name, marks in by_file.items()
        for mark in marks
        if earned.get(mark.item) == mark.share
    }
    # Work that was done from Python passes only in its notebook, but the progress file knows of it.
    passed = _list_passed(own_files, AssignedTasks(items)) if sources else set()
    return [
        f"The mark for {item} comes only from {name}, and the student's progress file lacks that "
        "pass. Ask for the file that Hand in downloads."
        for item, name in sources.items()
        if item not in passed
    ]


def _list_passed(files: Files, tasks: AssignedTasks) -> set[str]:
    """Return the tasks and incidents that progress files show as passed without the solution."""
    passed = set()
    for path in files.values():
        with suppress(ValueError):
            for name, entry in progress.parse_entries(path.read_bytes()).items():
                if name.startswith("incident ") and entry.get("score"):
                    passed.add(name)
                elif (item := tasks.find_item(name)) and get_standing(entry) is Standing.SOLVED:
                    passed.add(item.id)
    return passed
