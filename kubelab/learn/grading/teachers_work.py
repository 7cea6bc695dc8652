"""Send a mark to review if the work that earns it may be the teacher's own.

See also: `docs/reference/grading.md`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path, PurePosixPath

from kubelab.api.formats.manifests import decode_text
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.handins import HandIn
from kubelab.learn.grading.pass_origins import TaskRecord
from kubelab.learn.grading.results import NEEDS_REVIEW, Mark, StudentResult
from kubelab.learn.grading.roster import fold_name, strip_copy_marks
from kubelab.learn.grading.submissions import Files
from kubelab.learn.packs.loading import lesson_file
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.results import ancestry
from kubelab.learn.tasks import attempts

OWN_PASS = "This pass was made on the account that is grading, as in a trial or a demo."
HOW_TO_COUNT = "To count it, grade with --count-own-passes."


def flag_own_passes(
    result: StudentResult,
    records: Mapping[str, Sequence[TaskRecord]],
    replayed: Collection[str],
    own_states: set[str],
) -> StudentResult:
    """Flag each mark whose every pass was made on the account that is grading.

    `replayed` has the items for which a replay of `records` has earned something.
    """
    marks, shares = [], {}
    for mark in result.marks:
        states = _list_earning_states(records.get(mark.item, ()), mark.item in replayed)
        if mark.share and states and states <= own_states:
            shares[mark.item] = mark.share
            reason = f"{OWN_PASS} The work earns {mark.share:.0%}. {HOW_TO_COUNT}"
            mark = Mark(mark.item, 0, reason, NEEDS_REVIEW, needs_review=True)
        marks.append(mark)
    # Two students who have received the same pass have not worked together.
    change_ids = {item: ids for item, ids in result.change_ids.items() if item not in shares}
    return result._replace(marks=tuple(marks), change_ids=change_ids, own_shares=shares)


def read_view_passes(
    hand_ins: Sequence[HandIn], records: Files, items: Sequence[GradedItem]
) -> dict[str, list[TaskRecord]]:
    """Return the passes that views have recorded for exercises and incidents, by item."""
    recorded = [attempt for hand_in in hand_ins for attempt in hand_in.attempts]
    for name, path in records.items():
        # A damaged record is reported when it is graded.
        with suppress(ValueError):
            recorded += attempts.read_file(name, decode_text(path.read_bytes()))
    return {
        item.id: [TaskRecord([], [one for one in recorded if one.item == item.id], [])]
        for item in items
        if item.kind != "task"
    }


def _list_earning_states(records: Sequence[TaskRecord], is_replayed: bool) -> set[str]:
    """Return the states of the work that earns a mark. An empty one is unknown."""
    earning = [one for record in records for one in record.passes]
    if not earning and is_replayed:
        # The grader also passes right work that was never checked.
        earning = [one for record in records for one in record.latest if one.has_work]
    return {one.pass_state or ancestry.get_latest(one.ancestry or "") for one in earning}


class LessonNotebooks:
    """The notebooks of the teacher's lessons, beside which a student may keep a solved demo."""

    def __init__(self, folders: Iterable[Path]) -> None:
        lessons = filter(None, map(lesson_file.read_lesson_file, folders))
        self._names = {lesson.folder: _find_notebook_name(lesson) for lesson in lessons}

    def is_own(self, name: str) -> bool:
        """Check whether a file is one of these notebooks, or a copy of one."""
        return any(_is_copy(name, notebook) for notebook in self._names.values())

    def flag_other_notebooks(
        self,
        best: Sequence[Mark],
        sources: Mapping[str, str],
        files: Collection[str],
        items: Sequence[GradedItem],
    ) -> tuple[Mark, ...]:
        """Flag each mark that only another notebook earns, although the lesson's was handed in.

        `sources` has the name of that other notebook, by item.
        """
        marks = []
        for mark, item in zip(best, items, strict=True):
            notebook = self._names.get(Path(item.location).parent)
            is_present = notebook and any(_is_copy(name, notebook) for name in files)
            if mark.share and item.id in sources and is_present:
                reason = (
                    f"The mark ({mark.share:.0%}) comes only from "
                    f"{PurePosixPath(sources[item.id]).name}, and not from the lesson's own "
                    f"{notebook}, so it may come from a demo."
                )
                mark = Mark(item.id, 0, reason, NEEDS_REVIEW, needs_review=True)
            marks.append(mark)
        return tuple(marks)


def _find_notebook_name(lesson: lesson_file.LessonFile) -> str:
    try:
        return lesson.find_notebook().name
    except PackError:
        # The teacher has added a second notebook since the handout was made.
        return f"{lesson.id}.ipynb"


def _is_copy(name: str, notebook: str) -> bool:
    stems = (fold_name(strip_copy_marks(PurePosixPath(one).name)) for one in (name, notebook))
    return ".ipynb" in name and len(set(stems)) == 1
