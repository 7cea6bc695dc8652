"""The sentence, the countdown and the chapter strip for a frame that is more than one step."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.explain.chapter import CHAPTER, ENDING, STEP, WAIT, Chapter
from kubelab.explain.ending import MAX_LENGTH
from kubelab.explain.outages import find_last_link_change, list_faults_until
from kubelab.explain.sentences import to_lower, to_upper
from kubelab.explain.story import get_story
from kubelab.explain.summary import summarize
from kubelab.explain.titles import MAX_REASON_LENGTH
from kubelab.explain.waits import Wait, format_duration
from kubelab.sim.kernel import SECOND
from kubelab.views.core import by_chapter
from kubelab.views.core.cursor import get_time_ns
from kubelab.views.core.landing import is_part_of
from kubelab.views.core.palette import get_actor

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# Marks a step that falls within a chapter, but does not lead to what the chapter's title tells.
MEANWHILE = "(meanwhile, another step)"


def find_wait(view: View) -> Wait | None:
    """Return the timer that is running at a moment between steps."""
    cluster, cursor = view.cluster, view.cursor
    if cursor.shows in (STEP, CHAPTER):
        return None
    now_ns = get_time_ns(cluster.trace, cursor)
    return get_story(cluster, cursor.event).find_wait_at(cluster, cursor.event, now_ns)


def describe_moment(view: View) -> dict[str, str]:
    """Describe the chapter that a view shows, or else the state of its cluster."""
    chapters, index = by_chapter.locate(view)
    chapter = chapters[index] if index < len(chapters) else None
    wait, now_ns = find_wait(view), get_time_ns(view.cluster.trace, view.cursor)
    if chapter is not None and view.cursor.shows == CHAPTER:
        what, why = chapter.title, chapter.why
        if view.kind.name == "etcd" and view.cursor.focus not in chapter.events:
            why = f"{why} The picture shows another write.".strip()
    elif chapter is not None and chapter.kind == ENDING and chapter.end == view.cursor.event:
        what, why = chapter.title, chapter.why
        if wait and len(what + why + wait.describe(now_ns)) < MAX_LENGTH:
            why = f"{why} {wait.describe(now_ns)}.".strip()
    else:
        summary = summarize(view.cluster, view.cursor.event)
        troubles = summary.describe_troubles()
        what, why = to_upper(summary.counts), f"For now, {troubles}." if troubles else ""
        if wait is not None:
            what = wait.describe(now_ns)
            if len(why) + len(wait.timer.why) > MAX_REASON_LENGTH:
                why = f"For now, {summary.describe_troubles(1)}."
            why = f"{wait.timer.why} {why}".strip()
        elif index and len(why) + len(chapters[index - 1].title) < MAX_REASON_LENGTH:
            why = f"Latest: {to_lower(chapters[index - 1].title)}. {why}".strip()
    actor = get_actor(wait.holder) if wait and wait.holder else "you"
    return {
        "actor": actor,
        "who": "",
        "what": f"{what}.",
        "why": why,
        "text": f"{what}. {why}".strip(),
    }


def describe_age(view: View) -> str:
    """Say how long before the clock's time the step in the picture happened, if it is old."""
    trace, cursor = view.cluster.trace, view.cursor
    age_ns = get_time_ns(trace, cursor) - trace[cursor.focus - 1].ns if cursor.focus else 0
    return f"This was {format_duration(age_ns)} ago." if age_ns >= SECOND else ""


def describe_later_fault(view: View) -> str:
    """Name the last stop, start, partition or heal that the step in the picture precedes."""
    cluster, cursor = view.cluster, view.cursor
    stops = list_faults_until(cluster, cursor.event)
    last = max((find_last_link_change(cluster, cursor.event), *stops[-1:]))
    if not 0 < cursor.focus < last:
        return ""
    return f"After this step, {to_lower(cluster.tell(cluster.trace[last - 1]))}"


def build_strip(view: View) -> dict[str, object]:
    """Return the chapters for the page, and the view's progress through the current one."""
    chapters, index = by_chapter.locate(view)
    cursor, progress, note = view.cursor, 1.0, ""
    if (
        0 < index < len(chapters)
        and chapters[index].kind == WAIT
        and (wait := chapters[index].wait)
    ):
        # The quick retries before a long back-off are not part of it.
        if get_time_ns(view.cluster.trace, cursor) < wait.since_ns:
            index -= 1
    elif cursor.shows == STEP and 0 < index < len(chapters) and chapters[index].label == "Done":
        # Nothing is done while steps remain.
        index -= 1
    for chapter in chapters[index : index + 1]:
        if chapter.kind == WAIT and chapter.wait:
            passed_ns = get_time_ns(view.cluster.trace, cursor) - chapter.wait.since_ns
            progress = passed_ns / (chapter.wait.until_ns - chapter.wait.since_ns)
        elif cursor.shows == STEP and (steps := _count_steps(view, chapter, chapter.end)) > 1:
            done = min(_count_steps(view, chapter, cursor.focus), steps)
            progress, note = done / steps, f"{done}/{steps}"
        if cursor.shows == STEP and cursor.focus and chapter.events and not view.kind.stages:
            if not is_part_of(view.cluster.trace, cursor.focus, chapter):
                note = MEANWHILE
    return {
        "items": [[one.label, one.title, one.kind, one.start] for one in chapters],
        "at": index,
        "progress": round(progress, 3),
        "note": note,
        "open": not view.kind.stages and not (chapters and chapters[-1].kind == ENDING),
    }


def _count_steps(view: View, chapter: Chapter, until: int) -> int:
    stops = view.stops
    return stops.count_stops_until(until) - stops.count_stops_until(chapter.start - 1)
