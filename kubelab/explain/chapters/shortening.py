"""Shorten a story that has too many chapters: decisions stay, and routine goes.

Whatever the user does is a decision, even if it repeats an earlier step.
Details and short waits go first. If that is not enough, the steps that only carry out a decision
make room for the decisions that follow, and rescales that have become neighbors share a chapter.
What is still too much is folded into one chapter, which tells its decisions first.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.explain.chapters.chapter import ACTION, CHANGE, WAIT, Chapter
from kubelab.explain.readers.milestone_kinds import DECISION, DETAIL, ESSENTIAL, MilestoneKind
from kubelab.explain.sentences import join_sentences, shorten_note
from kubelab.explain.wording.rescales import describe_rescales, list_rescales, write_rescale_label
from kubelab.explain.wording.titles import MAX_REASON_LENGTH

MAX_CHAPTERS, ROOMY_CHAPTERS = 15, 11
# The chapters that are folded into one. The last chapter and the ending follow it.
OVERFLOW = slice(MAX_CHAPTERS - 3, -1)


def shorten(chapters: list[Chapter]) -> None:
    """Leave room for the ending."""
    omit(chapters, DETAIL, MAX_CHAPTERS - 1)
    while len(chapters) >= MAX_CHAPTERS and any(map(_is_decision, chapters[OVERFLOW])):
        if not (_omit_routine(chapters) or _merge_rescales(chapters)):
            break
    if len(chapters) >= MAX_CHAPTERS:
        chapters[OVERFLOW] = [_fold(chapters[OVERFLOW])]


def omit(chapters: list[Chapter], importance: int, most: int, first: int = 1) -> None:
    """Remove chapters of at most this importance from an index on, until `most` remain."""
    while len(chapters) > max(most, first):
        latest_first = reversed(range(max(first, 1), len(chapters)))
        at = min(latest_first, key=lambda at: _weigh(chapters, at))
        if _weigh(chapters, at) > importance:
            return
        _remove(chapters, at)


def _weigh(chapters: Sequence[Chapter], at: int) -> int:
    """Return a chapter's importance. A story's last wait must lead to something."""
    is_result = at == len(chapters) - 1 and chapters[at - 1].kind == WAIT
    return ESSENTIAL if is_result else chapters[at].importance


def _remove(chapters: list[Chapter], at: int) -> None:
    start = chapters.pop(at).start
    if at < len(chapters):
        chapters[at] = chapters[at]._replace(start=start)


def _is_decision(chapter: Chapter) -> bool:
    return chapter.importance == DECISION


def _omit_routine(chapters: list[Chapter]) -> bool:
    """Remove the least of the steps that neither decide nor hold up anything, if there is one."""
    routine = [
        at
        for at, one in enumerate(chapters[:-1])
        if at and one.kind not in (ACTION, WAIT) and not (one.is_failure or _is_decision(one))
    ]
    if routine:
        _remove(chapters, min(reversed(routine), key=lambda at: chapters[at].importance))
    return bool(routine)


def _merge_rescales(chapters: list[Chapter]) -> bool:
    """Join the last two neighbors that both tell rescales, if there are such."""
    for at in reversed(range(len(chapters) - 1)):
        pair = chapters[at : at + 2]
        if all(one.milestones and one.milestones[0].kind is MilestoneKind.SCALED for one in pair):
            chapters[at : at + 2] = [_fold(pair)]
            return True
    return False


def _fold(chapters: Sequence[Chapter]) -> Chapter:
    folded = Chapter(
        title=f"{len(chapters)} more steps follow",
        label="More",
        kind=CHANGE,
        start=chapters[0].start,
        end=chapters[-1].end,
        ns=chapters[-1].ns,
        events=tuple(event for one in chapters for event in one.events),
        milestones=tuple(fact for one in chapters for fact in one.milestones),
    )
    ranked = sorted(chapters, key=lambda one: not _is_decision(one))
    titles = [one.title for one in ranked if not list_rescales(one.milestones)]
    if list_rescales(folded.milestones):
        return lead_with_rescales(folded, titles)
    return folded._replace(why=shorten_note(join_sentences(titles), MAX_REASON_LENGTH))


def lead_with_rescales(chapter: Chapter, others: Sequence[str]) -> Chapter:
    """Make a chapter about its rescales. `others` are the clauses for its other steps."""
    groups = list_rescales(chapter.milestones)
    title, why = describe_rescales(groups, others)
    # A picture marks the first milestone, and is drawn after the last rescale.
    lead = groups[0][-1]
    return chapter._replace(
        title=title,
        label=write_rescale_label(groups[0]),
        why=why,
        milestones=tuple(sorted(chapter.milestones, key=lambda one: one is not lead)),
        subject=lead.subject,
        actor=lead.actor,
        importance=DECISION,
    )
