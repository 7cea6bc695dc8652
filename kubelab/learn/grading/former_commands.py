"""Keep the marks of work that passed before one of its commands was corrected."""

from __future__ import annotations

from collections.abc import Callable

from kubelab._compat.corrections import replaying
from kubelab.learn.grading.results import Mark


def keep_former_mark(grade_replay: Callable[[], Mark]) -> Mark:
    """Grade a replay. If it uses such a command and fails, let the former behavior count too."""
    with replaying(is_corrected=True) as replay:
        mark = grade_replay()
    if mark.share == 1 or not replay.is_affected:
        return mark
    with replaying(is_corrected=False):
        former = grade_replay()
    return former if former.share > mark.share else mark
