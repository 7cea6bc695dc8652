"""The steps of an output whose picture can have several subjects, such as two lookups.

A *tour* goes through the episodes and stories that the view's kind lists, and ends on the picture
with which the output opened. All of it has already happened, so no step runs the cluster. Anywhere
else, such as beyond the last step of an unfinished story, the view's stepper decides.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from heapq import merge
from typing import TYPE_CHECKING, NamedTuple

from kubelab.explain.chapters.chapter import ACTION, CHANGE, ENDING, STATE, STEP, Chapter
from kubelab.explain.chapters.subjects import is_request_step
from kubelab.explain.records.actions import REQUEST_VERBS, get_action_log, has_actions
from kubelab.explain.sentences import to_lower
from kubelab.explain.story import (
    Story,
    find_previous_display,
    find_story_span,
    get_story,
    list_stories_since_change,
)
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.frames.words import plural
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.core.stepping import by_stage, by_story, cursors, episodes, projection, search
from kubelab.views.core.stepping.episodes import Episode
from kubelab.views.core.stepping.position import Position
from kubelab.views.core.stepping.results import Arrival
from kubelab.views.core.stepping.stages import join_stages
from kubelab.views.core.stepping.steppers import show_chapter
from kubelab.views.core.stepping.verdicts import is_refusal

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The track, the slides and the exports share this limit, so that they have the same steps.
MAX_STEPS = 20
MAX_TOLD_CHANGES = 2


class Step(NamedTuple):
    """A chapter and its picture.

    Attributes:
        summary: Says what the step sums up, if it stands for more than it shows.
        gap: The events since the previous episode began, if the step begins another.
    """

    chapter: Chapter
    arrival: Arrival
    summary: str = ""
    gap: range = range(0)


class Tour:
    """The tour of one view, which is worked out again when the cluster or the view changes."""

    def __init__(self, view: View, chosen: Arrival | None = None) -> None:
        self.view = view
        # The picture that a chip has opened. The tour then covers only that subject.
        self.chosen = chosen
        self._known: tuple[object, list[Step]] = None, []

    @property
    def steps(self) -> list[Step]:
        """The steps, or none if the view keeps to its story or to the subject that it was given."""
        view, cluster = self.view, self.view.cluster
        if not _can_tour(view):
            return []
        moment = cluster.trace, len(cluster.trace), cluster.world.now
        key = moment, view.options, view.is_plain, view.desk.clicked, self.chosen
        if self._known[0] != key:
            self._known = key, _build_steps(view, self.chosen)
        return self._known[1]

    def find_index(self) -> int | None:
        """Return the number of the step that the view shows, if it is on the tour."""
        if self.view.position.hides_chapters:
            return None
        places = [_get_place(step.arrival.cursor) for step in self.steps]
        place = _get_place(self.view.cursor)
        if place in places:
            return places.index(place)
        # Whichever write such a view highlights at the present, it has come to the end.
        is_summary = self.view.player.shared.shows == STATE and not self.view.kind.stages
        return len(places) - 1 if places and is_summary and self.view.is_present else None

    def list_seen_chapters(self) -> list[Chapter]:
        """List a checked change's chapters so far, while the user steps on into its future."""
        view, position = self.view, self.view.position
        if view.kind.stages or not (view.kind.list_episodes and position.hides_chapters):
            return []
        steps = self.steps if list_checked_change(view, position.furthest or view.cursor) else []
        return [one.chapter for one in steps if position.has_seen(one.chapter)]

    def find_checked_start(self, cursor: Cursor) -> int:
        """Return the start of a checked change after whose requests nothing has happened, or 0."""
        view = self.view
        if view.kind.stages or not _can_tour(view):
            return 0
        stories = list_checked_change(view, cursor)
        later = (one.subject.kind for story in stories[1:] for one in story.milestones)
        return stories[0].start if stories and not any(later) else 0

    def covers_view(self) -> bool:
        """Check whether there is a tour, and the view has not gone back to an earlier output."""
        if not self.steps:
            return False
        since = find_previous_display(self.view.cluster, len(self.view.cluster.trace))
        return self.view.cursor.event >= min(since + 1, self.steps[0].chapter.start)

    @property
    def lacks_request(self) -> bool:
        """Whether the view has a request of its own, and the tour has none to show in its place."""
        view = self.view
        if view.kind.action is None or view.follows_story or not self.steps:
            return False
        return not view.stops.next(self.steps[0].chapter.start - 1)

    def find_neighbor(self, offset: int) -> Arrival | None:
        index = self.find_index()
        if index is None or not 0 <= index + offset < len(self.steps):
            return None
        return self.steps[index + offset].arrival

    def describe_step(self) -> str:
        """Return what the view's own words leave out: the user's changes, and what is summed up."""
        if detour := self.view.player.detour:
            return detour.stages[detour.at].summary
        index = self.find_index()
        if index is None:
            return ""
        step = self.steps[index]
        # Without stages, each of the user's changes is a separate step.
        told = {event for one in self.steps for event in one.chapter.events}
        changes = _describe_changes(self.view, step.gap, told) if self.view.kind.stages else ""
        return f"{changes} {step.summary}".strip()


def is_exercise(view: View) -> bool:
    """Check for a question, a task, an incident or a quiz, whose setup must not be replayed."""
    if view.game or view.desk.experiment:
        return True
    return bool(hides_drawings(view.cluster) or get_journal(view.cluster).is_task)


def list_checked_change(view: View, last: Cursor, with_others: bool = True) -> list[Story]:
    """List the change that a cell has checked with a request, for a view that draws no requests."""
    if view.is_tab or not view.is_plain:
        return []
    stories = list_stories_since_change(view.cluster, last.event)
    return stories if len(stories) > 1 else []


def _can_tour(view: View) -> bool:
    kind, cluster = view.kind, view.cluster
    if kind.list_episodes is None or view.by != BY_CHAPTER or view.is_preview:
        return False
    if view.player.detour or (view.is_tab and view.follows_story):
        return False
    # A view that can send a request of its own still replays those that the user has sent.
    if kind.stepper.has_stages_of_story and not (kind.is_general and kind.is_general(view.options)):
        return False
    if is_exercise(view):
        return False
    # A tour ends at the present, which must neither move by itself nor have left the view behind.
    if get_journal(cluster).has_running_clock or (view.pinned and view.position.is_outdated):
        return False
    return has_actions(cluster, cluster.history.hidden_until)


def _get_place(cursor: Cursor) -> tuple[int, ...]:
    return (*cursor.order, cursor.focus if cursor.shows == STEP else 0)


def _build_steps(view: View, chosen: Arrival | None) -> list[Step]:
    assert view.kind.list_episodes is not None
    last = chosen or _find_opening(view)
    listed = view.kind.list_episodes(view, last.cursor, chosen is None)
    if not view.kind.stages and (stories := [one for one in listed if isinstance(one, Story)]):
        return _list_change_steps(view, stories, last)
    steps = _list_steps(view, listed, last.cursor, has_stories=chosen is None) if listed else []
    if not steps:
        return []
    if _is_same_picture(view, steps[-1], last.cursor):
        chapter = last.cursor.chapter or steps[-1].chapter
        return [
            *steps[:-1],
            steps[-1]._replace(chapter=projection.lead_with_account(view, chapter), arrival=last),
        ]
    event = last.cursor.event
    result = Chapter("Result", "Result", CHANGE, event, event, view.cluster.trace[event - 1].ns)
    if view.kind.stepper.has_stages_of_story and not chosen and search.has_ended(view.cluster):
        result = get_story(view.cluster, event).list_chapters(view.cluster)[-1]
    return [*steps, Step(projection.lead_with_account(view, last.cursor.chapter or result), last)]


def _list_change_steps(view: View, stories: list[Story], last: Arrival) -> list[Step]:
    """Join the chapters of a checked change. Of the requests, only the last step remains."""
    told = (step for one in stories for step in _list_story_steps(view, one, (), last.cursor))
    # A view's own chapters can span several stories, each of which then lists them.
    steps = list({one.chapter.position: one for one in told}.values())
    tail, own = last.cursor.chapter, projection.retell(view, stories[-1])
    # Not every view tells a wait.
    if tail and own and own[-1].kind == tail.kind:
        steps.append(Step(projection.lead_with_account(view, tail), last))
    kept = [one for one in steps[:-1] if not is_request_step(view.cluster, one.chapter)]
    return kept + steps[-1:]


def _list_steps(
    view: View, listed: Sequence[Episode | Story], last: Cursor, *, has_stories: bool
) -> list[Step]:
    """Put the chapters of the stories among the episodes. Without room, the earliest go first."""
    subjects = [one for one in listed if isinstance(one, Episode)]
    stories = {one.start: one for one in listed if isinstance(one, Story) and has_stories}
    latest = get_story(view.cluster, last.event)
    ends_on_episode = last.shows == STEP and last.focus >= latest.start
    if has_stories and view.kind.stages and view.follows_story and not ends_on_episode:
        stories[latest.start] = latest
    told = [_list_story_steps(view, one, subjects, last) for one in stories.values()]
    # The story that leads to the last picture cannot be left out.
    minimum = int(latest.start in stories and not ends_on_episode)
    while True:
        chapters = [step for story in told for step in story]
        limit = MAX_STEPS - len(chapters) - 1
        steps = list_episode_steps(view, subjects, limit)
        if len(steps) <= limit or len(told) <= minimum:
            return list(merge(steps, chapters, key=lambda one: one.chapter.end))
        del told[0]


def _find_opening(view: View) -> Arrival:
    """Return the picture with which the view would open now."""
    present = Position(view.cluster)
    # Step continues the work of an earlier action only from the ending itself.
    shared = present.find_chapter_cursor() if present.has_unfinished_work else present.cursor
    if not view.kind.stages:
        # With `by`, the view may open on a write that has only just happened, before the ending.
        return Arrival(projection.project(view, present.find_chapter_cursor()), shared)
    return Arrival(projection.project_position(view, present), shared)


def _read_chapters(view: View, stops: Sequence[int]) -> list[Chapter]:
    trace = view.cluster.trace
    if view.kind.stages:
        return join_stages(trace, stops, partial(by_stage.read_stages, view))
    return [Chapter("", "", ACTION, stop, stop, trace[stop - 1].ns) for stop in stops]


def list_episode_steps(view: View, subjects: list[Episode], limit: int) -> list[Step]:
    """Return the steps of some episodes, which are folded if there would be more than a limit."""
    listed = episodes.fold(subjects, partial(_read_chapters, view), limit)
    if not listed:
        return []
    steps: list[Step] = []
    previous, ns = listed[0].stops[0], 0
    for episode in listed:
        gap, summary = range(previous, episode.stops[0]), ""
        if episode.size > 1:
            summary = f"This step sums up {plural(episode.size, episode.noun)}."
        for chapter in episodes.list_chapters(episode, partial(_read_chapters, view)):
            cursor = cursors.at_stop(view, chapter.end)._replace(part=chapter.part)
            cursor = cursor._replace(is_brief=episode.is_brief)
            if chapter.ns < ns:
                # Episodes that overlap are shown one after another, but the clock never goes back.
                cursor = cursor._replace(ns=ns)
            steps.append(Step(chapter, Arrival(cursor), summary, gap))
            gap, ns = range(0), max(ns, chapter.ns)
        previous = max(previous, episode.stops[-1 if episode.size > 1 else 0])
    return steps


def _list_story_steps(
    view: View, story: Story, subjects: Sequence[Episode], last: Cursor
) -> list[Step]:
    """Return a story's chapters, up to the first of its own episodes that follows its action."""
    starts = [one.stops[0] for one in subjects if story.start < one.stops[0] <= story.seen]
    end = story.seen if last.shows != STEP and story.is_latest else min(starts, default=story.seen)
    return [
        Step(chapter, show_chapter(by_story.arrive(view, story, index)))
        for index, chapter in enumerate(projection.retell(view, story))
        if chapter.kind != ENDING and chapter != last.chapter and chapter.end <= end
        # The episode itself shows that the user has sent it.
        if not (starts and view.cluster.trace[chapter.end - 1].verb in REQUEST_VERBS)
    ]


def _is_same_picture(view: View, step: Step, last: Cursor) -> bool:
    """Check whether the output's last picture can stand for the step before it."""
    cursor = step.arrival.cursor
    if _get_place(cursor) == _get_place(last):
        return True
    if cursor.chapter and last.shows != STEP and not search.has_ended(view.cluster):
        # An unfinished story has no result yet, only its latest chapter.
        return last.chapter is None
    if not view.kind.stages and last.chapter and is_refusal(last.chapter):
        # Such an ending has the same words as the refusal itself.
        return cursor.focus == last.focus
    if not (cursor.shows == last.shows == STEP and last.focus in view.stops):
        return False
    if not view.kind.stages:
        return cursor.focus == last.focus
    before, after = (by_stage.read_stages(view, one.focus) for one in (cursor, last))
    return before.subject == after.subject


def _describe_changes(view: View, gap: range, told: set[int]) -> str:
    cluster = view.cluster
    changes = [one for one in get_action_log(cluster).changes if one in gap]
    starts = dict.fromkeys(find_story_span(cluster, one)[0] for one in changes)
    titles = [
        to_lower(chapter.title)
        for start in starts
        for chapter in get_story(cluster, start).outline.chapters
        if chapter.kind == ACTION and _tells_change(view, chapter, changes, gap)
        if told.isdisjoint(chapter.events)
    ]
    if len(titles) > MAX_TOLD_CHANGES:
        titles[:-1] = ["you make several changes"]
    return f"Before this step, {', and '.join(titles)}." if titles else ""


def _tells_change(view: View, chapter: Chapter, changes: list[int], gap: range) -> bool:
    """Check that an action lies in a gap, and is not just a lookup or a request."""
    first = min(chapter.events, default=chapter.start)
    return first in gap and (
        first in changes or view.cluster.trace.get_root_cause_id(first) in changes
    )
