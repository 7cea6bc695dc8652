"""Send a pass to review if it is only in work that the student has not restored."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePosixPath

from kubelab.learn.grading.results import NEEDS_REVIEW, Mark
from kubelab.learn.saved_work.inner_folders import is_progress_name
from kubelab.learn.tasks import attempts, saved_notebooks, unrestored
from kubelab.learn.tasks.attempts import Attempt

UNRESTORED = "A notebook has work that the student did not restore, so it may be another person's."
IN_OTHER_FOLDER = (
    "Another course folder or an unpacked work file inside the student's has work that they did "
    "not restore, so it may be another person's."
)


def read_attempts(name: str, text: str) -> list[Attempt]:
    """Return every attempt in a file that may hold unrestored work. Raises ValueError."""
    if is_progress_name(name):
        return attempts.read_file(name, text)
    data = text.encode("utf-8", "replace")
    is_notebook = PurePosixPath(name).name != unrestored.FILE
    works = saved_notebooks.read_works(data) if is_notebook else unrestored.parse_works(data)
    return [one for work in works for one in attempts.read_progress({work.item: work.entry})]


def flag_unrestored(best: Sequence[Mark], doubted: Sequence[tuple[str, Mark]]) -> tuple[Mark, ...]:
    """Return a student's best marks, with a flag for each that unrestored work could raise.

    `doubted` has the marks of that work, each with the name of its file.
    """
    result = {mark.item: mark for mark in best}
    for name, other in sorted(doubted, key=lambda pair: -pair[1].share):
        own = result.get(other.item)
        if own is None or own.share == 1 or (own.needs_review and not own.is_fallback):
            continue
        if other.share > own.share or (other.needs_review and not other.is_fallback):
            outcome = other.reason if other.needs_review else f"It earns {other.share:.0%}."
            # The student's feedback has this reason, and a folder may be named after a classmate.
            outcome = outcome.replace(name, PurePosixPath(name).name)
            source = IN_OTHER_FOLDER if is_progress_name(name) else UNRESTORED
            result[own.item] = Mark(own.item, 0, f"{source} {outcome}", NEEDS_REVIEW, True)
    return tuple(result.values())
