"""Marks for single items, and their combination into a student's result."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.pass_origins import TaskRecord
from kubelab.learn.packs.results.predictions import FirstPrediction

NOT_HANDED_IN = "No answer was handed in."
NEEDS_REVIEW = "Needs review."
OUTSIDE_WIDGET = "Part of the work was done outside the widget."

# The IDs of the changes that a student's work has been through, by the ID of the task.
ChangeIds = dict[str, set[str]]


class Mark(NamedTuple):
    """The grade for one item.

    Attributes:
        item: The ID of the item.
        share: The fraction of the item's points that was earned, from 0 to 1.
        reason: What was wrong, or an empty string.
        mistake: The kind of mistake, in words that are the same for every student who made it.
        needs_review: Whether the grader could not judge the answer, so that the teacher must.
        is_fallback: Whether the mark is for something that may not be an answer to this item at
            all. Unless it passes, it counts only if there is no other mark.
        lacks_cells: Whether the reason comes from a replay that leaves out what cells have done.
        has_other_release: Whether the review is for work that fails today, but may have been right
            with the release that made it.
        is_superseded: Whether the pass comes from a stored attempt that is not the latest one.
    """

    item: str
    share: float
    reason: str = ""
    mistake: str = ""
    needs_review: bool = False
    is_fallback: bool = False
    lacks_cells: bool = False
    has_other_release: bool = False
    is_superseded: bool = False


def flag_item(item: GradedItem, reason: str, *, is_fallback: bool = False) -> Mark:
    """Return a mark that leaves the decision to the teacher."""
    return Mark(item.id, 0, reason, NEEDS_REVIEW, True, is_fallback)


class Outcome(NamedTuple):
    """What grading one hand-in produced. `seed` is the seed that the checks used."""

    marks: list[Mark]
    notes: list[str]
    seed: int | None = None


class StudentResult(NamedTuple):
    """A student's mark for each item of the assignment, in order."""

    name: str
    seed: int
    marks: tuple[Mark, ...]
    notes: tuple[str, ...]
    # Lateness, and problems with the roster, which can name others. Only the teacher sees them.
    warnings: tuple[str, ...] = ()
    predictions: Mapping[str, FirstPrediction] = {}
    change_ids: ChangeIds = {}
    task_records: Mapping[str, Sequence[TaskRecord]] = {}
    # What each item would earn, if it is flagged only because its pass is the grading account's.
    own_shares: Mapping[str, float] = {}
    # The assigned items for which there is any answer, and the other tasks that have work.
    answered: frozenset[str] = frozenset()
    other_tasks: tuple[str, ...] = ()

    @property
    def needs_review(self) -> bool:
        """Whether an item is flagged, in which case the student has no total yet."""
        return any(mark.needs_review for mark in self.marks)

    def sum_points(self, items: Sequence[GradedItem]) -> float:
        """Return the total number of points that the student earned."""
        return sum(mark.share * item.points for mark, item in zip(self.marks, items, strict=True))


def group_by_reason(marks: Iterable[Mark]) -> dict[str, list[Mark]]:
    """Group marks, so that a report can give each reason once."""
    groups: dict[str, list[Mark]] = {}
    for mark in marks:
        groups.setdefault(mark.reason, []).append(mark)
    return groups


def explain_with_cells(mark: Mark, from_cells: Sequence[Mark]) -> Mark:
    """Give the flag of a partial replay the reason for which the cells fail, if they do.

    `from_cells` has the marks from one run of the cells, the latest first.
    """
    own = [one for one in from_cells if one.item == mark.item and one.share < 1]
    # The first error is the likeliest cause of the later ones, and of a check that fails.
    errors = [one for one in reversed(own) if one.needs_review]
    causes = errors or [one for one in own if not one.is_fallback]
    if not mark.lacks_cells or not causes:
        return mark
    return mark._replace(reason=f"{OUTSIDE_WIDGET} {causes[0].reason}", lacks_cells=False)


def choose_best_marks(marks: Sequence[Mark], items: Sequence[GradedItem]) -> tuple[Mark, ...]:
    """Return the best mark for each item. Only full marks outweigh a flag."""

    def rank(mark: Mark) -> tuple[bool, bool, bool, float]:
        return mark.share == 1, not mark.is_fallback, mark.needs_review, mark.share

    def choose(item: GradedItem) -> Mark:
        own = [mark for mark in marks if mark.item == item.id]
        best = max(own, key=rank, default=Mark(item.id, 0, NOT_HANDED_IN, NOT_HANDED_IN))
        if best.needs_review and (share := max(mark.share for mark in own)):
            return best._replace(reason=f"{best.reason} What could be graded earns {share:.0%}.")
        return best

    return tuple(map(choose, items))
