"""Flag the tasks whose work may be recorded under another name.

The teacher may have renamed a task since handing it out, or may be grading a revised copy of it.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path, PurePosixPath

from kubelab.api.formats.manifests import decode_text
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.handins import PACK_ITEM
from kubelab.learn.grading.results import Mark, StudentResult, flag_item
from kubelab.learn.grading.roster import fold_name
from kubelab.learn.grading.submissions import Files
from kubelab.learn.grading.task_copies import is_revision
from kubelab.learn.grading.tasks import AssignedTasks
from kubelab.learn.packs import course
from kubelab.learn.packs.loading import parser
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.tasks import attempts
from kubelab.learn.tasks.attempts import Attempt
from kubelab.sim.interface.plurals import format_count, join_names

TITLE = re.compile(r"(?m)^title: *(.+?)\s*$")
MAX_LISTED_TASKS = 6


def flag_renamed_tasks(
    worked_on: Sequence[str], files: Files, tasks: AssignedTasks
) -> Iterator[Mark]:
    """Flag each of the teacher's tasks that work on an unknown task may belong to.

    The flags count only for the tasks that have no other answer. `worked_on` has the locations
    of the tasks that the student has worked on, and `files` is the whole hand-in.
    """
    own = _list_teachers_tasks(tasks)
    for location in worked_on if own else ():
        pack, _, name = location.rpartition("/")
        if not pack or tasks.resolve_location(location):
            continue
        candidates = _match_titles(name, files, own)
        if not candidates and (fold_name(pack) in tasks.packs or not tasks.exists(pack, name)):
            candidates = own
        reason = f"The hand-in has work on {location}, which may have been renamed to this task."
        yield from (flag_item(item, reason, is_fallback=True) for item in candidates)


class Revisions:
    """Finds the teacher's tasks that have the same setup or checks as an unassigned one."""

    def __init__(self, tasks: AssignedTasks) -> None:
        self._tasks = tasks
        # A whole class has work on the same tasks.
        self._find = cache(self._compare)

    def flag(
        self,
        others: Sequence[str],
        begun: Collection[str],
        has_passed: Callable[[GradedItem], bool],
    ) -> Iterator[Mark]:
        """Flag each assigned task that is a revision of one that the student has passed.

        `others` has the locations of the unassigned tasks with work, and `begun` the IDs of the
        assigned ones. Work on the assigned task itself shows that the student had the right one.
        """
        for location in others:
            original, revisions = self._find(location)
            revisions = [item for item in revisions if item.id not in begun]
            if original and revisions and has_passed(original):
                reason = (
                    f"The hand-in passes {original.id}, which has the same setup or checks as this "
                    "task."
                )
                yield from (flag_item(item, reason) for item in revisions)

    def _compare(self, location: str) -> tuple[GradedItem | None, list[GradedItem]]:
        own = _list_teachers_tasks(self._tasks)
        if not own or (path := self._tasks.find_file(location)) is None:
            return None, []
        original = GradedItem(f"{path.parent.name}/{path.stem}", "task", str(path.absolute()))
        return original, [item for item in own if _is_revision(item, path)]


def describe_unanswered(items: Sequence[GradedItem], results: Sequence[StudentResult]) -> str:
    """Name the assigned tasks that no student has worked on, and those that they have."""
    unanswered = list_unanswered(items, results)
    if not unanswered:
        return ""
    counts = Counter(location for result in results for location in result.other_tasks)
    others = [f"{name} ({format_count(count, 'student')})" for name, count in counts.most_common()]
    text = f"No work on {join_names(unanswered, MAX_LISTED_TASKS)} was found in any hand-in."
    if others:
        text += f" Outside the assignment, there is work on {join_names(others, MAX_LISTED_TASKS)}."
    return text


def list_unanswered(items: Sequence[GradedItem], results: Sequence[StudentResult]) -> list[str]:
    """Return the IDs of the tasks for which none of these students has an answer."""
    answered = {one for result in results for one in result.answered}
    return [item.id for item in items if item.kind == "task" and item.id not in answered]


def _list_teachers_tasks(tasks: AssignedTasks) -> list[GradedItem]:
    # A task that kubelab ships keeps its name.
    return [i for i in tasks.items.values() if not Path(i.location).is_relative_to(course.PACKAGE)]


def _is_revision(item: GradedItem, other: Path) -> bool:
    try:
        # With the same ID, both tasks choose the same values for their variables.
        parsed = [parser.parse_item(path, item.id) for path in (Path(item.location), other)]
    except PackError:
        return False
    return is_revision(*parsed)


def list_work(records: Files) -> list[Attempt]:
    """Return the recorded attempts that have done more than look."""
    recorded = []
    for name, path in records.items():
        # A damaged record is reported when it is graded.
        with suppress(ValueError):
            recorded += attempts.read_file(name, _read_text(path))
    # Work from cells leaves no commands.
    return [one for one in recorded if one.has_work or one.is_partial]


def _match_titles(name: str, files: Files, items: list[GradedItem]) -> list[GradedItem]:
    """Return the items that have the same title as the student's copy of a task."""
    copies = [_read_text(path) for file, path in files.items() if PurePosixPath(file).stem == name]
    titles = {title for text in copies if PACK_ITEM.search(text) for title in TITLE.findall(text)}
    return [one for one in items if titles & {*TITLE.findall(_read_text(Path(one.location)))}]


def _read_text(path: Path) -> str:
    return decode_text(path.read_bytes())
