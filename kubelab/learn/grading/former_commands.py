"""Keep the marks of work that passed before one of its commands was corrected."""

from __future__ import annotations

from collections.abc import Callable

from kubelab._compat.corrections import replaying
from kubelab.learn.grading.results import Mark


def keep_former_mark(grade_replay: Callable[[], Mark]) -> Mark:
    """Grade a replay. If it uses such a command and fails, let each former behavior count too."""
    with replaying() as replay:
        best = grade_replay()
    while best.share < 1 and replay.latest_correction is not None:
        with replaying(before=replay.latest_correction) as replay:
            former = grade_replay()
        if former.share > best.share:
            best = former
    return best
