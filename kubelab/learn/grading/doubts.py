"""Send a pass to review if it is only in work that the student has not restored."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePosixPath

from kubelab.learn.grading.results import NEEDS_REVIEW, Mark
from kubelab.learn.tasks import attempts, saved_notebooks, unrestored
from kubelab.learn.tasks.attempts import Attempt

UNRESTORED = "A notebook has work that the student did not restore, so it may be another person's."


def read_attempts(name: str, text: str) -> list[Attempt]:
    """Return every attempt in a notebook or in the file of unrestored work. Raises ValueError."""
    data = text.encode("utf-8", "replace")
    is_notebook = PurePosixPath(name).name != unrestored.FILE
    works = saved_notebooks.read_works(data) if is_notebook else unrestored.parse_works(data)
    return [one for work in works for one in attempts.read_progress({work.item: work.entry})]


def flag_unrestored(best: Sequence[Mark], doubted: Sequence[Mark]) -> tuple[Mark, ...]:
    """Return a student's best marks, with a flag for each that unrestored work could raise."""
    result = {mark.item: mark for mark in best}
    for other in sorted(doubted, key=lambda mark: -mark.share):
        own = result.get(other.item)
        if own is None or own.share == 1 or (own.needs_review and not own.is_fallback):
            continue
        if other.share > own.share or (other.needs_review and not other.is_fallback):
            outcome = other.reason if other.needs_review else f"It earns {other.share:.0%}."
            result[own.item] = Mark(own.item, 0, f"{UNRESTORED} {outcome}", NEEDS_REVIEW, True)
    return tuple(result.values())
