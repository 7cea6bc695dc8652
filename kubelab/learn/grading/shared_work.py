"""Find the students whose hand-ins contain the same changes to a task.

Every change gets a random ID, so two records with a common ID continue the same work. That does not
show who did the work, and a teacher may allow pairs, so a mark stays unless Start over has left its
pass behind, as in a folder in which the teacher has tried the task.

See also: `docs/reference/grading.md`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.pass_origins import (
    Origin,
    TaskRecord,
    find_origin,
    is_abandoned,
    is_inherited,
    read_record,
)
from kubelab.learn.grading.results import NEEDS_REVIEW, ChangeIds, Mark, StudentResult
from kubelab.learn.grading.roster import fold_name, strip_copy_marks
from kubelab.learn.grading.students import Student
from kubelab.learn.grading.submissions import Files, Submission
from kubelab.learn.grading.tasks import AssignedTasks
from kubelab.learn.packs.results import ancestry, progress, sides
from kubelab.learn.packs.results.progress_entries import Entry
from kubelab.learn.tasks import saved_notebooks

EXPLANATION = (
    "These hand-ins contain the same recorded changes, as after working in pairs, sharing a "
    "computer or continuing a demo. This does not show who did the work, so the marks stay, except "
    "that a shared pass which was followed by Start over needs your review."
)
ABANDONED_PASS = (
    "The only pass was followed by Start over, and another hand-in has the same work, so it may be "
    "another person's."
)
ORIGINS = {
    Origin.SHARED: "The pass uses shared commands or files",
    Origin.UNCLEAR: "The record does not show whether the pass uses shared commands",
    Origin.OWN: "Only began from the same copy, and passed with separate changes",
    None: "No confirmed pass",
}


class SharedWork(NamedTuple):
    """The names of the students who have some changes in common, and the IDs of those tasks."""

    students: tuple[str, ...]
    items: tuple[str, ...]
    # The students' positions in the class, because two of them can have the same name.
    rows: tuple[int, ...] = ()
    # The sentences that say what their passes owe to shared work.
    origins: tuple[str, ...] = ()

    def describe(self) -> str:
        """Return a sentence for the teacher."""
        names = f"{', '.join(self.students[:-1])} and {self.students[-1]}"
        return f"{names} share work on {', '.join(self.items)}."


def read_work(
    records: Files, tasks: AssignedTasks
) -> tuple[ChangeIds, dict[str, list[TaskRecord]]]:
    """Return the random IDs and the attempts in a student's own files, by assigned task."""
    ids: ChangeIds = {}
    attempts: dict[str, list[TaskRecord]] = {}
    for path in records.values():
        for location, entry in _read_entries(path.read_bytes()):
            if entry.get("attempts") and (item := tasks.find_item(location)):
                attempts.setdefault(item.id, []).append(read_record(entry))
                # A pass also counts if it belongs to a side that Restore has closed.
                for side in (*sides.list_open(entry), *sides.list_closed(entry)):
                    for states in side.list_ancestries():
                        ids.setdefault(item.id, set()).update(ancestry.list_random(states))
    return ids, attempts


def _read_entries(data: bytes) -> Iterator[tuple[str, Entry]]:
    """Yield the entries of a progress file or a notebook. Grading reports a damaged file."""
    try:
        yield from progress.parse_entries(data).items()
    except ValueError:
        with suppress(ValueError):
            works = saved_notebooks.read_works(data)
            yield from ((work.item, work.entry) for work in works if work.is_main)


def find_shared_work(
    items: Sequence[GradedItem], students: Sequence[Student], changes: Sequence[ChangeIds]
) -> list[SharedWork]:
    """Group the students by the latest ID that they have in common, smallest groups first.

    The IDs along a common history have the same students until one of them branches off, so each
    distinct set of students is one group. A class that continued a demo is one, and a pair that
    went on together from there is another.
    """
    groups: defaultdict[tuple[int, ...], list[str]] = defaultdict(list)
    for item in items:
        holders: defaultdict[str, list[int]] = defaultdict(list)
        for index, own in enumerate(changes):
            for change in own.get(item.id, ()):
                holders[change].append(index)
        shared = (tuple(indexes) for indexes in holders.values() if len(indexes) > 1)
        for group in dict.fromkeys(shared):
            groups[group].append(item.id)
    return [
        SharedWork(tuple(students[index].name for index in group), tuple(groups[group]), group)
        for group in sorted(groups, key=lambda group: (len(group), group))
        if not set.intersection(*(_list_sources(students[index]) for index in group))
    ]


def add_origins(
    groups: Sequence[SharedWork], students: Sequence[Student], results: Sequence[StudentResult]
) -> list[SharedWork]:
    """Say for each group and task whose pass uses shared work, and whose does not."""

    def judge(row: int, item: str) -> Origin | None:
        if not any(mark.item == item and mark.share == 1 for mark in results[row].marks):
            return None
        others = _list_peers_records(row, item, groups, students, results)
        return find_origin(results[row].task_records[item], others)

    def describe(group: SharedWork) -> Iterator[str]:
        for item in group.items:
            origins = {row: judge(row, item) for row in group.rows}
            task = f" ({item})" if len(group.items) > 1 else ""
            for origin, words in ORIGINS.items():
                if names := [students[row].name for row in group.rows if origins[row] is origin]:
                    yield f"{words}{task}: {', '.join(names)}."

    return [group._replace(origins=tuple(describe(group))) for group in groups]


def list_abandoned(result: StudentResult) -> list[str]:
    """Return the tasks whose mark comes only from a pass that the student has since left."""
    marks = [mark for mark in result.marks if mark.is_superseded]
    return [mark.item for mark in marks if is_abandoned(result.task_records.get(mark.item, ()))]


def flag_abandoned_passes(
    groups: Sequence[SharedWork], students: Sequence[Student], results: Sequence[StudentResult]
) -> list[StudentResult]:
    """Return the results with a flag for each such mark whose pass is shared."""
    flagged = []
    for row, result in enumerate(results):
        marks = {mark.item: mark for mark in result.marks}
        for item in list_abandoned(result):
            others = _list_peers_records(row, item, groups, students, results)
            if others and is_inherited(result.task_records[item], others):
                marks[item] = Mark(item, 0, ABANDONED_PASS, NEEDS_REVIEW, needs_review=True)
        flagged.append(result._replace(marks=tuple(marks.values())))
    return flagged


def _list_peers_records(
    row: int,
    item: str,
    groups: Sequence[SharedWork],
    students: Sequence[Student],
    results: Sequence[StudentResult],
) -> list[TaskRecord]:
    """Return the records of all who share work on a task with a student, but no resubmission."""
    rows = {n for one in groups if row in one.rows and item in one.items for n in one.rows}
    sources = _list_sources(students[row])
    peers = [results[n] for n in sorted(rows - {row}) if not _list_sources(students[n]) & sources]
    return [record for peer in peers for record in peer.task_records[item]]


def _list_sources(student: Student) -> set[Submission | str]:
    """Return what a student has in common with another row only if both are the same hand-in.

    The members of a group get the same submission, and a resubmitted `Ada (1).zip` gets a row of
    its own if no roster matches it to `Ada.zip`.
    """
    own = student.submissions
    names = [fold_name(strip_copy_marks(one.name)) for one in own if not one.lms_id]
    return {*own, *student.possible_originals, *names}
