"""The sentence, the countdown and the time track for a frame that is more than one step."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from kubelab.explain.chapter import CHAPTER, ENDING, STEP, WAIT, Chapter
from kubelab.explain.endings.wording import MAX_LENGTH
from kubelab.explain.outages import find_last_link_change, list_faults_until
from kubelab.explain.sentences import join_sentences, split_title, to_lower, to_upper
from kubelab.explain.story import get_story
from kubelab.explain.summary import summarize
from kubelab.explain.titles import MAX_REASON_LENGTH
from kubelab.explain.waits import Wait, format_duration, list_pending_waits
from kubelab.sim.kernel import SECOND
from kubelab.views.core.cursor import get_time_ns
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.landing import is_part_of
from kubelab.views.core.palette import get_actor
from kubelab.views.core.stepping import moves

if TYPE_CHECKING:
    from kubelab.views.core.view import View
    from kubelab.views.core.words import Words

# Marks a step that falls within a chapter, but does not lead to what the chapter's title tells.
MEANWHILE = "meanwhile"
# Requests are counted once a second, so failures that are this close form one period.
MAX_FAILURE_GAP_SECONDS = 2.5

# A sentence's subject takes its actor's color, and an opening clause that reports a failure is red.
SUBJECT = re.compile(
    r"(?:The |An? )?(?:(?P<scheduler>scheduler)|(?P<api>API server)|(?P<etcd>etcd(?:-\d+)?)"
    r"|(?P<kubelet>kubelets?|containerd|(?:container )?runtime)|(?P<proxy>kube-proxy)"
    r"|(?P<dns>CoreDNS|resolver)|(?P<controllers>controller manager|garbage collector"
    r"|(?:(?!You |Pod |No )[\w-]+ ){0,2}(?:controller|autoscaler)|HorizontalPodAutoscaler))(?= )"
)
FAILURE = re.compile(
    r"Stuck\b|(?!No |None |You |If |When |Because )(?:(?!that |which |whose )[\w%/.-]+ ){1,6}?"
    r"(?:fails?|failed|times? out|(?:is|are) (?:lost|not found|refused|stuck)|stays? Pending)"
    r"(?=[,.:;]| because| with)"
)


def color_sentence(what: str, why: str) -> list[list[tuple[str, str]]]:
    """Split what happened, and its reason, into spans of text with their color roles."""
    spans = _color_failure(what)
    if len(spans) == 1 and (subject := SUBJECT.match(what)):
        actor = str(subject.lastgroup)
        before, after = what[: subject.start(actor)], what[subject.end() :]
        spans = [(before, ""), (subject[actor], actor), (after, "")]
    return [spans, _color_failure(why)]


def _color_failure(text: str) -> list[tuple[str, str]]:
    failure = FAILURE.match(text)
    return [(failure[0], "alarm"), (text[failure.end() :], "")] if failure else [(text, "")]


def find_wait(view: View) -> Wait | None:
    """Return the timer that is running at a moment between steps."""
    cluster, cursor = view.cluster, view.cursor
    if cursor.shows in (STEP, CHAPTER):
        return None
    if cursor.chapter and cursor.chapter.kind == WAIT:
        return cursor.chapter.wait
    if cursor.event == len(cluster.trace) and not list_pending_waits(cluster.world):
        return None
    now_ns = get_time_ns(cluster.trace, cursor)
    return get_story(cluster, cursor.event).find_wait_at(cluster, cursor.event, now_ns)


def describe_moment(view: View, words: Words) -> dict[str, str]:
    """Describe the chapter that a view shows, or else the state of its cluster."""
    chapters, index = moves.locate(view)
    chapter = view.cursor.chapter or (chapters[index] if index < len(chapters) else None)
    wait, now_ns = find_wait(view), get_time_ns(view.cluster.trace, view.cursor)
    if chapter is not None and view.cursor.shows == CHAPTER:
        what, why = chapter.title, chapter.why
        if view.kind.name == "etcd" and view.cursor.focus not in chapter.events:
            why = f"{why} The picture shows another write.".strip()
        elif view.kind.name == "etcd" and words.result:
            why = words.result.why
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
        elif view.kind.name == "etcd" and words.result:
            what, why = words.result.title, f"{describe_age(view)} {why}".strip()
        elif troubles:
            # What is wrong matters more than the counts, which can hide a stopped component.
            first, _, rest = troubles.partition("; ")
            title, cause = split_title(first)
            what, why = to_upper(title), join_sentences([cause, rest, summary.counts])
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


def build_track(view: View) -> dict[str, object]:
    """Return the chapters for the page, and the view's progress through the current one."""
    chapters, index = moves.locate(view)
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
            progress = done / steps
            # After a whole stage, "step 2 of 2" would read as the end of the story.
            is_whole_stage = view.kind.stages and view.by == BY_CHAPTER and done == steps
            note = "" if is_whole_stage else f"step {done} of {steps}"
        if cursor.shows == STEP and cursor.focus and chapter.events and not view.kind.stages:
            if not is_part_of(view.cluster.trace, cursor.focus, chapter):
                note = MEANWHILE
    now_ns = get_time_ns(view.cluster.trace, cursor)
    start_ns = chapters[0].ns if chapters else now_ns
    last_event = max([cursor.event, *(one.end for one in chapters)])
    failures = [] if moves.shows_stage(view) else _list_failures(view, start_ns, last_event)
    failed_ns = round(sum(end - start for start, end in failures) * SECOND)
    return {
        "items": [_describe_stop(one, start_ns) for one in chapters],
        "now": (now_ns - start_ns) / SECOND,
        "failures": failures,
        "failing": f"requests fail for {format_duration(failed_ns)}",
        "at": index,
        "progress": round(progress, 3),
        "note": note,
        "open": not moves.shows_stage(view) and not (chapters and chapters[-1].kind == ENDING),
    }


def _describe_stop(chapter: Chapter, start_ns: int) -> list[object]:
    """Return a chapter for the track, with its time and with how much it deserves a label."""
    label = chapter.label
    if chapter.kind == WAIT and (wait := chapter.wait):
        name = wait.timer.label
        name = name.lower() if name == name.capitalize() else name
        label = f"{format_duration(wait.until_ns - wait.since_ns)}: {name}"
    seconds = (chapter.ns - start_ns) / SECOND
    return [label, chapter.title, chapter.kind, chapter.start, seconds, chapter.importance]


def _list_failures(view: View, start_ns: int, last_event: int) -> list[list[float]]:
    """Return the periods in which requests failed, in seconds since the start of the story."""
    trace, periods = view.cluster.trace, list[list[float]]()
    loads = getattr(view.cluster.world.components.get("load"), "loads", {}).values()
    seconds = (second for load in loads for second in load.recorder.seconds if second.failures)
    for event in sorted(one.event for one in seconds if trace.begins < one.event <= last_event):
        end = (trace[event - 1].ns - start_ns) / SECOND
        if periods and end - periods[-1][1] < MAX_FAILURE_GAP_SECONDS:
            periods[-1][1] = end
        elif end > 0:
            periods.append([max(end - 1, 0), end])
    return periods


def _count_steps(view: View, chapter: Chapter, until: int) -> int:
    stops = view.stops
    return stops.count_stops_until(until) - stops.count_stops_until(chapter.start - 1)
