"""Keep the marks of work that passed before one of its commands was corrected."""

from __future__ import annotations

from collections.abc import Callable

from kubelab._compat.corrections import replaying
from kubelab.learn.grading.results import NEEDS_REVIEW, Mark

ONLY_FORMERLY = "The work passes only with the behavior of an earlier release."


def keep_former_mark(grade_replay: Callable[[], Mark], *, claims_pass: bool = False) -> Mark:
    """Grade a replay. If it uses such a command and fails, try each former behavior too.

    A record does not say which release made it. A former behavior therefore earns its mark only
    if the record claims a pass or disputes the failure, and otherwise sends the work to review.
    """
    with replaying() as replay:
        best = present = grade_replay()
    while best.share < 1 and replay.latest_correction is not None:
        with replaying(before=replay.latest_correction) as replay:
            former = grade_replay()
        if former.share > best.share:
            best = former
    if best is present or claims_pass or present.is_disputed:
        return best
    return Mark(best.item, 0, f"{ONLY_FORMERLY} {present.reason}", NEEDS_REVIEW, needs_review=True)
