"""The sentence, the countdown and the time track for a frame that is more than one step.

Unless it tells a chapter or a tab's own step, the headline is the result of the line just typed, if
that was refused, wrote nothing, or sent a request or a lookup. Next comes an outage that continues,
and last the state of the app. An ending names the broken app or connection instead of the outage,
if it has found one. An older outage of another Service stays below the headline.

In the view of one component, all of that comes second, after the component's own account.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.chapters.chapter import (
    ACTION,
    CHANGE,
    CHAPTER,
    ENDING,
    STATE,
    STEP,
    WAIT,
    Chapter,
)
from kubelab.explain.chapters.grouping import MAX_TOLD_WORKLOADS
from kubelab.explain.chapters.latest_change import find_latest_change
from kubelab.explain.chapters.outline import describe_change
from kubelab.explain.checkup.loads import iter_failing_targets
from kubelab.explain.endings.record import Ending, Rank
from kubelab.explain.endings.traffic import are_failures_outdated, is_own_outage, measure_traffic
from kubelab.explain.endings.wording import (
    MAX_LENGTH,
    MAX_SENTENCES,
    SENTENCE_END,
    describe_requests,
    list_details,
)
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.summary import Summary, summarize
from kubelab.explain.readers.milestone_kinds import DETAIL
from kubelab.explain.records.holds import describe_hold
from kubelab.explain.records.load_counts import list_failure_periods
from kubelab.explain.records.waits import DEADLINES, Wait, format_duration, list_pending_waits
from kubelab.explain.sentences import join_sentences, split_title, to_lower, to_upper
from kubelab.explain.story import Story, find_latest_start, find_story_span, get_story
from kubelab.explain.wording.decisions import describe_actor
from kubelab.explain.wording.naming import name_leader
from kubelab.explain.wording.titles import MAX_REASON_LENGTH
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.pauses import TYPING_SECONDS
from kubelab.views.core.cursor import get_time_ns
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import moves, projection
from kubelab.views.core.stepping.landing import is_part_of
from kubelab.views.core.stepping.verdicts import is_refusal, is_verdict

if TYPE_CHECKING:
    from kubelab.explain.captions import Caption
    from kubelab.views.core.frames.account import Account
    from kubelab.views.core.frames.words import Words
    from kubelab.views.core.view import View

# Marks a step that falls within a chapter, but does not lead to what the chapter's title tells.
MEANWHILE = "meanwhile"
# The field that marks a sentence about a failure.
FAILED = {"tone": "alarm"}


class Headline(NamedTuple):
    """A clause and its reason. `who` is the name of its actor, and `actor` the actor's color."""

    what: str
    why: str = ""
    actor: str = "you"
    who: str = ""
    is_failure: bool = False
    # Only an ending has details, one on each line.
    details: str | None = None
    # The parts of `why` that remain if a component's account takes the headline.
    cause: str = ""
    timing: str = ""
    # Whether it already says how the requests of the running loads fare.
    tells_traffic: bool = False
    # The rest of a sentence that continues on the second line, such as ", because no node fits."
    tail: str = ""

    @classmethod
    def from_parts(cls, parts: Mapping[str, str]) -> Headline:
        """Build a headline from a sentence that has been split into `what`, `tail` and `why`."""
        what, actor = parts["what"].removesuffix("."), parts.get("actor", "you")
        who = parts.get("who", "")
        return cls(what, parts["why"], actor, who, "tone" in parts, tail=parts["tail"])

    def add(self, *sentences: str) -> Headline:
        return self._replace(why=" ".join(filter(None, (self.why, *sentences))))

    def by(self, component: str, who: str) -> Headline:
        """Give the headline a component or a controller as its actor."""
        actor = "controllers" if component in ACTORS else get_actor(component)
        return self._replace(actor=actor, who=who if self.what.startswith(f"{who} ") else "")

    def split_lines(self) -> tuple[str, str]:
        """Return the two lines of the headline, which read as one text."""
        # A question, or a sentence that ends in a quoted one, has its own punctuation.
        stop = "" if self.what.endswith(("?", ".”")) else "."
        stop, _, rest = (self.tail or stop).partition(" ")
        return f"{self.what}{stop}", f"{rest} {self.why}".strip()

    def to_sentence(self) -> dict[str, str]:
        """Return the whole `text`, its first clause as a sentence, and its second line."""
        first, second = self.split_lines()
        text = f"{first} {second}".strip()
        lines = (self.details or "").splitlines()
        details = "\n".join(one for one in lines if one.lower() not in text.lower())
        return {
            "actor": self.actor,
            "who": self.who,
            "what": self._replace(tail="").split_lines()[0],
            "why": second,
            "text": text,
            **(FAILED if self.is_failure else {}),
            **({} if self.details is None else {"details": details}),
        }

    def to_spans(self) -> list[list[tuple[str, str]]]:
        """Split the lines into spans. The actor leads in color, or else a failure in red."""
        (first, second), who = self.split_lines(), self.who
        spans = [(first, "")]
        if who and self.actor not in ("", "you") and first.startswith(f"{who} "):
            name = who.removeprefix("The ")
            spans = [(who.removesuffix(name), ""), (name, self.actor), (first[len(who) :], "")]
        elif self.is_failure:
            clause = self.what.partition(", ")[0]
            spans = [(clause, FAILED["tone"]), (first.removeprefix(clause), "")]
        return [spans, [(second, "")] if second else []]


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


def find_countdown(view: View) -> Wait | None:
    """Return the running timer if it takes the headline, which is only while the user steps."""
    # An export goes through the chapters without moving the position.
    chapter = view.player.shared.chapter
    is_at_wait = chapter is not None and chapter.kind == WAIT
    return find_wait(view) if is_at_wait or view.position.is_stepping else None


def describe_moment(view: View, words: Words) -> Headline:
    """Describe the chapter that a view shows, or else the state of its component or cluster."""
    chapter, previous = _locate(view)
    account = _find_account(view, chapter)
    if account and view.cursor.shows == STATE:
        # The view's latest step would otherwise stand in for the story on the second line.
        words = replace(words, explains_story=False)
    if caption := _get_caption(view):
        headline = Headline(caption.title, caption.why, is_failure=caption.is_failure)
        headline = headline._replace(cause=caption.why if caption.is_failure else "")
    else:
        headline = _describe_story(view, words, chapter, previous)
    is_own = account and (account.events or account.tells_ending)
    if is_own and view.is_tab and not headline.is_failure:
        # The map's tab has the details of a success, and this one has enough controls.
        headline = headline._replace(details=None)
    return lead_with(account, headline) if account else headline


def find_account(view: View) -> Account | None:
    """Return what a view's component puts ahead of the story's headline, or of an old step's."""
    return _find_account(view, _locate(view)[0])


def _get_caption(view: View) -> Caption | None:
    event, caption = view.position.caption or (0, None)
    # A detour leaves the position where it is, but each of its stages has its own headline.
    return caption if event == view.player.shared.event and not view.player.detour else None


def _locate(view: View) -> tuple[Chapter | None, Chapter | None]:
    """Return the chapter that a view is in, in the story's own words, and the one before it."""
    chapters, index = moves.locate(view)
    chapter = view.cursor.chapter or (chapters[index] if index < len(chapters) else None)
    if chapter and chapter.kind == ENDING and not view.cursor.chapter and view.kind.component:
        told = projection.retell(view, get_story(view.cluster, chapter.end))
        chapter = told[-1] if told and told[-1].kind == ENDING else chapter
    return chapter, chapters[index - 1] if index else None


def _is_at_ending(view: View, chapter: Chapter | None) -> bool:
    return chapter is not None and chapter.kind == ENDING and chapter.end == view.cursor.event


def _find_account(view: View, chapter: Chapter | None) -> Account | None:
    component, cursor = view.kind.component, view.cursor
    if component is None:
        return None
    if cursor.shows != STEP and _get_caption(view):
        if not view.position.shows_response:
            # That a line has written nothing, or has rewound, is true of every component.
            return None
    elif outage := _find_own_outage(view):
        return outage
    elif cursor.shows == STEP or (cursor.shows == CHAPTER and chapter):
        return component.aside(view) if component.aside else None
    if not _is_at_ending(view, chapter):
        chapter = chapter if chapter and chapter.kind == WAIT else None
        wait = find_countdown(view)
        if chapter and wait and wait.holder.startswith(component.actors):
            # The countdown is the component's own.
            return None
    account = projection.find_account(view, cursor._replace(chapter=chapter, shows=STATE))
    return account or (component.aside(view) if component.aside else None)


def _find_own_outage(view: View) -> Account | None:
    """Say that a view's component does not work, if the view has opened on some other chapter."""
    cursor, cluster = view.cursor, view.cluster
    if cursor.shows != CHAPTER or view.player.has_moved or not view.is_present:
        return None
    # In a task, finding a component that does not work is the learner's job.
    if get_journal(cluster).is_task or cluster.history.followed:
        return None
    account = projection.find_account(view, cursor._replace(chapter=None, shows=STATE))
    return account if account and account.is_failure and not account.events else None


def lead_with(account: Account, story: Headline) -> Headline:
    why = account.add_story(story.what, story.cause, story.timing)
    return Headline(account.title, why, is_failure=account.is_failure, details=story.details)


def lead_step(view: View, step: Headline) -> Headline:
    """Put first that the story has passed a view's component by, if its step is from before."""
    component = view.kind.component
    account = component.aside(view) if component and component.aside else None
    if account is None:
        return step
    if step.cause and not account.is_failure:
        # If there is room for only one reason, that of the failure matters more.
        account = account._replace(events=())
    return lead_with(account, step)


def _describe_story(
    view: View, words: Words, chapter: Chapter | None, previous: Chapter | None
) -> Headline:
    if chapter and view.cursor.shows == CHAPTER:
        headline = _describe_aside(view, chapter) or _describe_chapter(view, chapter, words)
        return headline._replace(cause=projection.describe_failure(chapter))
    if chapter and _is_at_ending(view, chapter):
        is_old = is_refusal(chapter) and has_looked_since(view)
        return _describe_state(view, words, chapter) if is_old else describe_ending(view, chapter)
    if wait := find_countdown(view):
        return _describe_wait(view, wait)
    headline, wait = _describe_state(view, words, previous), find_wait(view)
    return headline._replace(timing=_describe_countdown(view, wait)) if wait else headline


def _describe_countdown(view: View, wait: Wait) -> str:
    return f"{wait.describe(get_time_ns(view.cluster.trace, view.cursor))}."


def has_looked_since(view: View) -> bool:
    """Check whether a later line has only looked, and must not seem to be the story's action."""
    journal, start = get_journal(view.cluster), find_latest_start(view.cluster)
    if view.position.is_stepping or not (view.has_acted and view.is_present):
        return False
    return journal.was_look and journal.input_start.events > start


def _describe_aside(view: View, chapter: Chapter) -> Headline | None:
    """Keep a tab's headline with the clicked item while the story is about other apps."""
    if not view.follows_story or view.kind.stepper.summarizes or not view.desk.clicked:
        return None
    component = view.kind.component
    if component and component.aside and component.aside(view):
        return None
    reach = get_story(view.cluster, chapter.end).reach
    pod = view.options.get("pod") if view.player.narrow else None
    subject = Subject("Pod", pod) if pod else view.desk.clicked
    has_apps = Topic(view.cluster, view.cursor).list_apps(subject)
    if not has_apps or reach.includes(subject, chapter.end):
        return None
    name = f"{subject.kind} {subject.key.removeprefix('default/')}"
    return Headline(f"{name} has no part in this step", f"{chapter.title}.")


def _describe_chapter(view: View, chapter: Chapter, words: Words) -> Headline:
    why = chapter.why
    if words.explains_story and words.result and not words.summary:
        why = words.result.why
    elif words.explains_story and not words.sentence:
        # The view has no write to describe, and says why.
        why = f"{why} {words.why}".strip()
    group = [one for one in chapter.milestones if one.key == chapter.milestones[0].key]
    actor, who = name_leader(group) if group else (chapter.actor, describe_actor(chapter.actor))
    return Headline(chapter.title, why, is_failure=chapter.is_failure).by(actor, who)


def describe_ending(view: View, ending: Chapter) -> Headline:
    timing = ""
    # A request sets no timer, so a countdown would be about an earlier action.
    is_response = ending.ending and ending.ending.headline.rank is Rank.RESPONSE
    if not is_response and (wait := find_wait(view)):
        countdown = _describe_countdown(view, wait)
        has_room = len(SENTENCE_END.split(ending.why)) < MAX_SENTENCES
        if has_room and len(ending.title + ending.why + countdown) <= MAX_LENGTH:
            timing = countdown
    story = get_story(view.cluster, view.cursor.event)
    age_ns = get_time_ns(view.cluster.trace, view.cursor) - story.quiet_ns
    if is_verdict(ending) and age_ns >= TYPING_SECONDS * SECOND:
        timing = f"{timing} {_format_age(age_ns)}".strip()
    is_outage = bool(ending.ending and ending.ending.leads_with_outage)
    return Headline(
        ending.title,
        f"{ending.why} {timing}".strip(),
        is_failure=ending.is_failure or is_outage,
        details=_write_details(view, ending.ending) if ending.ending else None,
        cause=projection.describe_failure(ending),
        timing=timing,
        tells_traffic=True,
    )


def _write_details(view: View, ending: Ending) -> str:
    lines = list_details(ending)
    if view.kind.component and ending.standing:
        # A component's account may take the place of the sentence with the checkup's finding.
        lines = [*list_details(ending._replace(standing=())), *lines]
    return "\n".join(dict.fromkeys(lines))


def _describe_wait(view: View, wait: Wait) -> Headline:
    summary = _summarize(view)
    troubles = _introduce(summary.describe_troubles())
    if len(troubles) + len(wait.timer.why) > MAX_REASON_LENGTH:
        troubles = _introduce(summary.describe_troubles(1))
    what = wait.describe(get_time_ns(view.cluster.trace, view.cursor))
    why = f"{wait.timer.why} {troubles}".strip()
    return Headline(what, why).by(wait.actor, describe_actor(wait.actor))


def _describe_state(view: View, words: Words, last: Chapter | None) -> Headline:
    latest = last.title if last else ""
    is_over = last is not None and is_refusal(last)
    summary = _summarize(view)
    troubles = summary.describe_troubles()
    story, wait = get_story(view.cluster, view.cursor.event), find_wait(view)
    traffic = measure_traffic(view.cluster, story.start, view.cursor.event)
    if traffic and are_failures_outdated(view.cluster, view.cursor.event):
        traffic = None
    if traffic and is_own_outage(view.cursor.read_store(view.cluster), traffic, story.milestones):
        why = join_sentences([summary.describe_troubles(1)])
        return Headline(
            describe_requests(traffic).rstrip("."), why, is_failure=True, tells_traffic=True
        )
    if words.explains_story and words.result and not (wait or is_over):
        return Headline(words.result.title, f"{describe_age(view)} {_introduce(troubles)}".strip())
    countdown = wait.describe(get_time_ns(view.cluster.trace, view.cursor)) if wait else ""
    if wait and summary.is_aside and summary.faults:
        title, cause = split_title(summary.faults[0])
        return Headline(to_upper(title), join_sentences([cause, countdown]))
    if wait and wait.hold and (summary.is_aside or not troubles):
        title, cause = split_title(describe_hold(wait.hold))
        return Headline(to_upper(title), join_sentences([cause, countdown]))
    if last and summary.is_aside and not is_over:
        why = _introduce(summary.describe_troubles(1))
        return Headline(latest, why, is_failure=last.is_failure)
    if troubles:
        # What is wrong matters more than the counts, which can hide a stopped component.
        first, _, rest = troubles.partition("; ")
        title, cause = split_title(first)
        why = join_sentences([cause, rest, countdown or summary.counts])
        if countdown and len(why) > MAX_REASON_LENGTH:
            why = join_sentences([cause, countdown])
        return Headline(to_upper(title), why)
    if not is_over and (change := _describe_task_change(view, story, last)):
        return change._replace(why=join_sentences([change.why, countdown]))
    changes = [one for one in (*story.outline.chapters, last) if one and one.kind == CHANGE]
    if changes and moves.opens_midway(view):
        # The counts of a cluster that is healthy for the moment say nothing about the cell.
        news = max(changes, key=lambda one: one.end)
        why = join_sentences([news.why, countdown])
        return Headline(news.title, why, is_failure=news.is_failure)
    when = "Earlier," if is_over else "Latest:"
    why = f"{when} {to_lower(latest)}." if 0 < len(latest) < MAX_REASON_LENGTH else ""
    return Headline(to_upper(summary.counts), why)


def _describe_task_change(view: View, story: Story, last: Chapter | None) -> Headline | None:
    """Name the latest change in a task, whose learner has not stepped through the chapters."""
    if view.outermost.task_pane is None or view.position.is_stepping:
        return None
    # The setup may contain the cause that the learner has to find.
    events = range(view.cluster.history.setup_end + 1, view.cursor.event + 1)
    if group := find_latest_change(story.waves, events):
        return Headline(*describe_change(group))
    if last and last.kind in (ACTION, CHANGE) and last.start in events:
        return Headline(last.title, last.why, is_failure=last.is_failure)
    return None


def _summarize(view: View) -> Summary:
    """Summarize the moment, with the story's problems before those of other apps."""
    event = view.cursor.event
    reach = get_story(view.cluster, event).reach
    summary = summarize(view.cluster, event, lambda one: not reach.includes(one.subject, event))
    # Requests can fail while every pod is Ready.
    loads = [one.symptom for one in iter_failing_targets(Problems(view.cluster, event))]
    return summary._replace(faults=[*summary.faults, *loads])


def _introduce(troubles: str) -> str:
    return f"For now, {troubles}." if troubles else ""


def describe_age(view: View) -> str:
    """Say how long before the clock's time the step in the picture happened, if it is old."""
    trace, cursor = view.cluster.trace, view.cursor
    if view.kind.stepper.has_stages_of_story:
        # A decision is still the news of its story when the pod has started, some seconds later.
        if cursor.focus >= find_story_span(view.cluster, cursor.event)[0]:
            return ""
    age_ns = get_time_ns(trace, cursor) - trace[cursor.focus - 1].ns if cursor.focus else 0
    return _format_age(age_ns) if age_ns >= SECOND else ""


def _format_age(age_ns: int) -> str:
    return f"This was {format_duration(age_ns)} ago."


def date_picture(view: View) -> str:
    """Label a picture that shows a step of an earlier story."""
    trace, cursor = view.cluster.trace, view.cursor
    age_ns = get_time_ns(trace, cursor) - trace[cursor.focus - 1].ns
    when = f"{format_duration(age_ns)} ago" if age_ns >= SECOND else "before that"
    return f"The picture is from {when}."


def build_track(view: View) -> dict[str, object]:
    """Return the chapters for the page, and the view's progress through the current one."""
    chapters, index = moves.locate(view)
    cursor, progress, note = view.cursor, 1.0, ""
    if 0 < index < len(chapters) and not _has_begun(view, chapters[index]):
        index -= 1
    if index < len(chapters):
        progress, note = _measure_progress(view, chapters[index])
        note = MEANWHILE if _is_meanwhile(view, chapters[index]) else note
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


def _has_begun(view: View, chapter: Chapter) -> bool:
    if chapter.kind == WAIT and chapter.wait:
        # The quick retries before a long back-off are not part of it.
        return get_time_ns(view.cluster.trace, view.cursor) >= chapter.wait.since_ns
    # Nothing is done while steps remain.
    return chapter.kind != ENDING or chapter.is_failure or view.cursor.shows != STEP


def _measure_progress(view: View, chapter: Chapter) -> tuple[float, str]:
    """Return the share of a chapter that has passed, and a note that counts its steps."""
    if chapter.kind == WAIT and (wait := chapter.wait):
        passed_ns = get_time_ns(view.cluster.trace, view.cursor) - wait.since_ns
        return passed_ns / (wait.until_ns - wait.since_ns), ""
    if view.cursor.shows != STEP or (steps := _count_steps(view, chapter, chapter.end)) <= 1:
        return 1.0, ""
    done = min(_count_steps(view, chapter, view.cursor.focus), steps)
    # After a whole stage, "step 2 of 2" would read as the end of the story.
    is_whole_stage = moves.shows_stage(view) and view.by == BY_CHAPTER and done == steps
    return done / steps, "" if is_whole_stage else f"step {done} of {steps}"


def _is_meanwhile(view: View, chapter: Chapter) -> bool:
    cursor = view.cursor
    if cursor.shows != STEP or moves.shows_stage(view) or not (cursor.focus and chapter.events):
        return False
    return not is_part_of(view.cluster.trace, cursor.focus, chapter)


def _describe_stop(chapter: Chapter, start_ns: int) -> list[object]:
    """Return a chapter for the track, with its time and with how much it deserves a label."""
    label = chapter.label
    if chapter.kind == WAIT and (wait := chapter.wait):
        name = wait.timer.label
        name = name.lower() if name == name.capitalize() else name
        link = " to" if wait.timer.reason in DEADLINES else ":"
        label = f"{format_duration(wait.measure())}{link} {name}"
    seconds = (chapter.ns - start_ns) / SECOND
    weight = min(chapter.importance, DETAIL + 1)
    # A step that a whole crowd takes matters more than the peculiarities of one workload.
    if len({one.workload for one in chapter.milestones}) > MAX_TOLD_WORKLOADS:
        weight += 2
    return [label, chapter.title, chapter.kind, chapter.start, seconds, weight]


def _list_failures(view: View, start_ns: int, last_event: int) -> list[list[float]]:
    """Return the periods in which requests failed, in seconds since the start of the story."""
    periods: list[list[float]] = []
    for since_ns, until_ns in list_failure_periods(view.cluster, last_event):
        if until_ns > start_ns:
            periods.append([max(since_ns - start_ns, 0) / SECOND, (until_ns - start_ns) / SECOND])
    return periods


def _count_steps(view: View, chapter: Chapter, until: int) -> int:
    stops = view.stops
    return stops.count_stops_until(until) - stops.count_stops_until(chapter.start - 1)
