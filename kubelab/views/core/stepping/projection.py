"""Show a position in the story in one view: with its own chapters, and on the story's subject."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice
from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import CHANGE, CHAPTER, ENDING, STATE, STEP, WAIT, Chapter
from kubelab.explain.endings.wording import SETTLED, describe_cause
from kubelab.explain.records.actions import get_action_log, has_changes
from kubelab.explain.story import Story, get_story
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import cursors, search
from kubelab.views.core.stepping.position import Position, build_chapter_cursor, get_subject

if TYPE_CHECKING:
    from kubelab.views.core.frames.account import Account
    from kubelab.views.core.view import View

# The number of routine stops to search for one that matters.
MAX_FOLDED_STOPS = 500


def retell(view: View, story: Story) -> list[Chapter]:
    """Return the chapters of a story that concern a view."""
    if view.kind.retell:
        chapters = view.kind.retell(view.cluster, story, view.options)
    else:
        chapters = story.list_chapters(view.cluster)
    is_false_lead = get_journal(view.cluster).is_false_lead
    if is_false_lead and chapters and chapters[-1].kind == ENDING and is_false_lead(chapters[-1]):
        # The task does not need what the story is waiting for.
        return [*chapters[:-1], chapters[-1]._replace(label=SETTLED)]
    return chapters


def tell(view: View, story: Story) -> list[Chapter]:
    """Like `retell`, but the ending leads with what happened in the view's own component."""
    return [lead_with_account(view, chapter) for chapter in retell(view, story)]


def lead_with_account(view: View, chapter: Chapter) -> Chapter:
    """Give an ending the words that the view's headline has for it."""
    if chapter.kind != ENDING:
        return chapter
    account = find_account(view, Cursor(chapter.end, 0, shows=STATE, chapter=chapter))
    if account is None:
        return chapter
    why = account.add_story(chapter.title, describe_failure(chapter))
    return chapter._replace(title=account.title, why=why)


def find_account(view: View, cursor: Cursor) -> Account | None:
    """Return what a component's view leads with at a cursor between steps."""
    component, cluster = view.kind.component, view.cluster
    if component is None:
        return None
    account = component.account(view, cursor)
    is_setup = get_story(cluster, cursor.event).start <= cluster.history.hidden_until
    if is_setup and not (account.is_failure or cursor.is_ending):
        # What a component did in the setup of an incident would give the cause away.
        return None
    return account


def describe_failure(chapter: Chapter) -> str:
    """Return the cause of a chapter's failure, or an empty string if it tells of none."""
    if chapter.ending:
        return describe_cause(chapter.ending) if chapter.ending.has_breakage else ""
    return chapter.why if chapter.is_failure else ""


def find_index(
    view: View, chapters: Sequence[Chapter], cursor: Cursor, order: tuple[int, int, int]
) -> int:
    """Return the index of a cursor's chapter, which is past the end if that has no name yet."""
    now_ns = get_time_ns(view.cluster.trace, cursor)
    for index, chapter in enumerate(chapters):
        is_waiting = chapter.kind == WAIT and chapter.wait and now_ns < chapter.wait.until_ns
        if chapter.position >= order or (is_waiting and order[2] != CHAPTER):
            return index
    return len(chapters)


def project(view: View, shared: Cursor) -> Cursor:
    """Return the cursor with which a view shows a position to which it has not moved itself."""
    if shared.shows == STEP or not view.player.stepper.tells_story:
        return _project_event(view, shared)
    if shared.shows == STATE and not (shared.chapter or shared.pod):
        cursor = cursors.at_event(view, shared.event)
        if cursor.shows == STEP and _prefers_summary(view, cursor):
            cursor = cursor._replace(shows=STATE)
        return cursor._replace(ns=shared.ns) if cursor.shows == STATE else cursor
    if view.kind.retell:
        shared = _match_own_chapter(view, shared)
    return add_focus(view, shared)


def _prefers_summary(view: View, cursor: Cursor) -> bool:
    """Check whether a view shows the state, although its latest message is still fresh."""
    if not (view.is_plain and view.kind.opens_on_result):
        return view.kind.stepper.summarizes and _has_finished(view, cursor.event)
    story, focus = get_story(view.cluster, cursor.event), cursor.focus
    if focus and (focus < story.start or not story.includes(view.cluster.trace[focus - 1])):
        return True
    return _has_finished(view, cursor.event)


def _has_finished(view: View, event: int) -> bool:
    """Check whether a change has run its course, however recent its last step is."""
    cluster = view.cluster
    if event < len(cluster.trace) or not search.can_run_ahead(cluster):
        return False
    actions = get_action_log(cluster).actions
    if not actions:
        return False
    if has_changes(cluster, actions[-1] - 1):
        return search.has_ended(cluster)
    # A refusal or a request keeps its last step, whose messages are what there is to see.
    # However, only the ending has the cause of a request's failure.
    last = get_story(cluster, event).list_chapters(cluster)[-1:] if view.by == BY_CHAPTER else []
    has_failed = any(one.ending and one.ending.change.is_failed_request for one in last)
    return has_failed and search.has_ended(cluster)


def project_position(view: View, position: Position) -> Cursor:
    """Like `project`, but between steps, a plain view shows how far the story has come."""
    if position.is_rewound and position.cursor.shows == STATE and not view.kind.stages:
        return position.cursor
    if not (view.is_plain and view.follows_story and position.cursor.shows == STATE):
        return project(view, position.cursor)
    shared, story = position.find_chapter_cursor(), position.story
    cursor, chapters = project(view, shared), story.outline.chapters
    is_older = cursor.shows == STEP and cursor.focus < story.start
    if view.kind.stages and is_older and chapters and not shared.is_ending and retell(view, story):
        # The story has yet to reach the view, so an earlier decision or lookup would mislead.
        if shared.chapter:
            return shared
        return shared._replace(focus=0, chapter=chapters[-1], shows=CHAPTER)
    return cursor


def _project_event(view: View, shared: Cursor) -> Cursor:
    if shared.focus in view.stops:
        # If both views stop at this event, describe it in both, even if later decisions exist.
        cursor = cursors.at_stop(view, shared.focus)
        if cursor.event == shared.event:
            is_same_stage = view.kind.stepper.has_one_request or (view.follows_story and shared.pod)
            return cursor._replace(part=min(cursor.part, shared.part)) if is_same_stage else cursor
    return cursors.at_event(view, shared.event)


def _match_own_chapter(view: View, shared: Cursor) -> Cursor:
    """Replace a chapter with the view's own version of it, or with none."""
    chapter, story = shared.chapter, get_story(view.cluster, shared.event)
    chapters = retell(view, story)
    if chapter is None or chapter.kind == WAIT or chapters == story.list_chapters(view.cluster):
        return shared
    for index, own in enumerate(chapters):
        if own.kind == chapter.kind == ENDING:
            return shared._replace(chapter=own)
        if set(own.events or [own.end]) & set(chapter.events):
            cursor = build_chapter_cursor(view.cluster, story, chapters, index)
            return cursor._replace(pod=shared.pod) if own == chapter else cursor
    return shared._replace(chapter=None)


def add_focus(view: View, cursor: Cursor) -> Cursor:
    """Complete a cursor in the story with the stop of the view that belongs to it."""
    if view.kind.open_at:
        return view.kind.open_at(view, cursor)
    stop = _find_subject_stop(view, cursor) or _find_last_stop(view, cursor)
    return cursors.focus_on(view, cursor, stop)


def _find_subject_stop(view: View, cursor: Cursor) -> int:
    """Return the stop at which the chapter tells of its subject, or 0."""
    if cursor.chapter is None or view.kind.stepper.summarizes:
        return 0
    if cursor.chapter.kind == CHANGE and not cursor.chapter.events:
        # A view's own chapter tells one message, at which its larger steps need not stop.
        return cursor.chapter.end
    stops, subject = view.stops, get_subject(cursor)
    told = [one for one in cursor.chapter.milestones if one.event in stops]
    about_subject = [one for one in told if one.subject == subject]
    return (about_subject or told)[-1].event if told else 0


def _find_last_stop(view: View, cursor: Cursor) -> int:
    stops = filter(cursor.get_cut().includes, view.stops.iter_backward(cursor.event))
    for stop in islice(stops, MAX_FOLDED_STOPS):
        if not cursors.is_folded(view, stop):
            return stop
    return view.stops.find_last_stop(cursor.event)
