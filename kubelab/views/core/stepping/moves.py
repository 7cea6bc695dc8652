"""Decide where each button leads: to one of the view's stops, or where its stepper goes.

After the ending, Step leaves the clock alone, except in a standalone view that steps by message or
decision. If an earlier action's work is unfinished, a further Step or End continues it, and
`view.end()` lets it finish without telling it. Back goes from the opening summary to the latest
step. Replay returns to an earlier action if the user has passed its chapters by typing.

`list_steps` lists an output's steps. The track, Replay, the slides and the exports all follow it.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from kubelab.explain.chapters.chapter import CHANGE, ENDING, REPEAT, STATE, STEP, WAIT, Chapter
from kubelab.explain.records.actions import (
    get_action_log,
    has_actions,
    is_direct_etcd_write,
    is_user_action,
)
from kubelab.explain.story import Story, get_story, is_in_cells_wait, list_stories_since_change
from kubelab.views.core.arguments import Misuse, require_integer
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import by_stage, by_stop, by_story, cursors, projection, search
from kubelab.views.core.stepping.results import (
    RAN_TO_END,
    THE_END,
    Arrival,
    Stepping,
    halt,
    stay_at_end,
)
from kubelab.views.core.stepping.steppers import show_chapter
from kubelab.views.core.stepping.tour import is_exercise

if TYPE_CHECKING:
    from kubelab.views.core.view import View


class Steps(NamedTuple):
    """An output's chapters, and a function that returns the picture of one, given its index."""

    chapters: list[Chapter]
    find: Callable[[int], Arrival]


def list_steps(view: View) -> Steps:
    """List an output's steps: its tour, or else the chapters of its story or its one subject."""
    player = view.player
    if player.tour.covers_view():
        steps = player.tour.steps
        return Steps([one.chapter for one in steps], lambda index: steps[index].arrival)
    story = view.position.story if player.stepper.is_bystander else None
    if story and story.waves:
        # The picture may have a decision or a lookup, but that belongs to an earlier story.
        chapters = projection.retell(view, story)
        return Steps(chapters, partial(_arrive_as_bystander, view, story))
    return Steps(player.stepper.locate()[0], player.stepper.find_chapter)


def _arrive_as_bystander(view: View, story: Story, index: int) -> Arrival:
    """Go to a chapter as Step and End do, without the picture of an earlier story."""
    arrival = by_story.arrive(view, story, index)
    return arrival if arrival.cursor.focus >= story.start else show_chapter(arrival)


def shows_stage(view: View) -> bool:
    """Check whether a view shows one of its own stages, rather than a chapter of the story."""
    return view.player.stepper.shows_stage


def step(view: View) -> Stepping:
    if view.by != BY_CHAPTER:
        return (yield from by_stop.step(view, view.cursor))
    has_more = view.position.has_unfinished_work or by_stop.starts_request(view)
    if is_at_end_of_tour(view) and not has_more:
        return stay_at_end(view.cursor, view.player.shared)
    origin, size = view.cursor, len(view.cluster.trace)
    arrival = yield from view.player.stepper.step()
    has_run = len(view.cluster.trace) > size
    is_same_stage = cursors.is_same_stage(origin, arrival.cursor)
    if has_run and arrival.notice == THE_END and is_same_stage and view.is_plain:
        # The last stage stays on the screen, so nothing else shows what the press has done.
        return arrival._replace(notice=RAN_TO_END)
    return arrival


def step_from(view: View, start: int) -> Stepping:
    """Go to the view's first step after an event."""
    cursor = cursors.at_event(view, start)._replace(focus=0, part=0, shows=STATE, ns=0)
    if view.by != BY_CHAPTER:
        return by_stop.step(view, cursor)
    return view.player.stepper.step_from(cursor)


def skip_to_end(view: View) -> Stepping:
    return view.player.stepper.skip_to_end()


def find_previous(view: View) -> Arrival | None:
    """Return the step before the one that a view describes."""
    if view.by != BY_CHAPTER:
        return by_stop.find_previous(view, view.cursor)
    tour = view.player.tour
    # The Back button stays within the output, whereas Python can go through all of the history.
    if tour.find_index() == 0 and view.player.max_events is not None:
        return None
    return tour.find_neighbor(-1) or view.player.stepper.find_previous()


def go_back(view: View) -> Arrival | None:
    """Like `find_previous`, but a summary does not tell the latest step, so that comes first."""
    cursor = view.cursor
    if cursor.shows == STATE and cursor.focus and view.by != BY_CHAPTER:
        return Arrival(cursors.at_stop(view, cursor.focus))
    return find_previous(view)


def find_beginning(view: View, start: int) -> Arrival | None:
    """Return the first step of what the user did after an event."""
    if view.kind.stepper.has_one_request:
        stop = view.stops.next(start)
        return Arrival(cursors.at_first_part(view, stop)) if stop else None
    if view.by != BY_CHAPTER:
        stop = _find_own_stop(view, start) if has_actions(view.cluster, start) else None
        if not stop:
            return None
        # Even if this step is the latest, the other tabs must show it, and not the present.
        cursor = cursors.at_first_part(view, stop)
        return Arrival(cursor, view.player.stepper.share(cursor))
    return by_story.arrive_at_action(view, start) if view.player.stepper.tells_story else None


def _find_own_stop(view: View, start: int) -> int | None:
    """Return a command's first stop. Those of an earlier change can come before it."""
    trace, effects = view.cluster.trace, get_action_log(view.cluster).effects
    first = stop = by_stop.find_next(view, start)
    while stop:
        root = trace[trace.get_root_cause_id(stop) - 1]
        if stop in effects or (root.id > start and root.actor == "you"):
            return stop
        stop = by_stop.find_next(view, stop)
    return first


def is_over(view: View) -> bool:
    """Check whether a view shows the last step that the story has for it."""
    if view.player.tour.find_neighbor(1):
        return False
    return view.player.stepper.is_over() or is_at_end_of_tour(view)


def is_at_end_of_tour(view: View) -> bool:
    """Check whether a view shows the last step of its tour, and the story has ended there."""
    tour = view.player.tour
    index = tour.find_index()
    if index is None or index < len(tour.steps) - 1:
        return False
    return view.is_present and not view.position.is_outdated and search.has_ended(view.cluster)


def shows_outcome(view: View) -> bool:
    """Check for the last step, or for the summary with which a view opens on a finished story."""
    if is_over(view):
        return True
    shared = view.player.shared
    if not view.is_present or shared.shows != STATE or shared.chapter:
        return False
    if view.by != BY_CHAPTER and (view.cursor.shows != STATE or by_stop.shows_routine_events(view)):
        # Smaller steps go on after the story, if only from one heartbeat to the next.
        return False
    is_story = view.player.stepper.tells_story and not view.player.stepper.shows_stage
    return (is_story or view.player.stepper.is_bystander) and search.has_ended(view.cluster)


def opens_on_answer(view: View) -> bool:
    """Check whether an output opens on a finished lookup or request, even if other work remains."""
    player, stop = view.player, view.cursor.focus
    if player.has_moved or not shows_stage(view) or stop not in view.stops:
        return False
    is_last = player.tour.find_index() == len(player.tour.steps) - 1
    return is_last and by_stage.read_stages(view, stop).is_answer


def opens_midway(view: View) -> bool:
    """Check whether an output opens on an unfinished story, for which its cell has waited."""
    cluster, player = view.cluster, view.player
    if player.has_moved or view.position.is_stepping or view.by != BY_CHAPTER or view.is_preview:
        return False
    if not (view.is_present and can_start_over(view)) or get_journal(cluster).has_running_clock:
        return False
    if search.has_ended(cluster):
        return False
    stories = list_stories_since_change(cluster, len(cluster.trace))
    has_steps = any(one.end >= stories[0].start for one in list_steps(view).chapters)
    return has_steps and any(_was_awaited(view, one) for one in stories)


def _was_awaited(view: View, story: Story) -> bool:
    told = [*story.outline.chapters, *projection.retell(view, story)]
    work = [one.end for one in told if one.kind in (CHANGE, REPEAT)]
    # A view's own chapters can begin in an earlier story, but a new fault has yet to take effect.
    has_begun = any(one >= story.start for one in work)
    return has_begun and any(is_in_cells_wait(view.cluster, one) for one in work)


def can_continue(view: View) -> bool:
    """Check whether Step runs the cluster even after the story's ending."""
    ends_with_story = view.player.button_size.by == BY_CHAPTER or view.follows_story
    # A tab that replays a recorded request sends none of its own.
    sends_request = view.player.tour.lacks_request and by_stop.starts_request(view)
    has_more = view.position.has_unfinished_work or sends_request
    return has_more or not ends_with_story


def can_start_over(view: View) -> bool:
    """Check whether an output has steps of the user's own, rather than a boot or a setup."""
    return view.player.stepper.has_user_steps and not is_exercise(view)


def locate(view: View) -> tuple[list[Chapter], int]:
    """Return the chapters that the user may see, and the index of the current one.

    The index is one past the end if the view is in a chapter that has no name yet.
    """
    if seen := view.player.tour.list_seen_chapters():
        return seen, projection.find_index(view, seen, view.cursor, by_story.get_order(view.cursor))
    index = view.player.tour.find_index()
    return view.player.stepper.locate() if index is None else (list_steps(view).chapters, index)


def list_seen_steps(view: View) -> Steps:
    """List `view.chapters`. They are those of the tour even where a smaller step has left it."""
    is_known = not view.position.hides_chapters or search.has_ended(view.cluster)
    return list_steps(view) if is_known and view.player.tour.covers_view() else list_track(view)


def list_track(view: View) -> Steps:
    """List the steps that the time track shows."""
    if seen := view.player.tour.list_seen_chapters():
        return list_steps(view)._replace(chapters=seen)
    if view.player.tour.find_index() is None:
        return Steps(view.player.stepper.locate()[0], view.player.stepper.find_chapter)
    return list_steps(view)


def require_chapter_index(index: int, count: int) -> int:
    """Return a chapter's index as counted from the start, or raise Misuse if there is none."""
    if not -count <= require_integer(index) < count:
        raise Misuse(f"there is no chapter at index {index}; view.chapters has {count}")
    return index % count


def go_to_chapter(view: View, index: int, steps: Steps | None = None) -> Arrival:
    """Go to a chapter or, if the view takes smaller steps, to the first step in it."""
    chapters, find = steps or list_track(view)
    index = require_chapter_index(index, len(chapters))
    chapter = chapters[index]
    stop = by_stop.find_next(view, chapter.start - 1)
    if view.by == BY_CHAPTER or chapter.kind in (WAIT, ENDING) or not stop or stop > chapter.end:
        return find(index)
    cursor = cursors.at_first_part(view, stop)
    if shows_stage(view) and view.step_size == "message":
        earlier = [one.part + 1 for one in chapters[:index] if one.end == stop]
        cursor = cursor._replace(part=max(earlier, default=0))
    return Arrival(cursor)


def restore(view: View, cursor: Cursor) -> Arrival:
    """Return to a stored cursor, which has only the numbers of its chapter."""
    if cursor.shows != STEP:
        story = get_story(view.cluster, cursor.event)
        for index, chapter in enumerate(projection.retell(view, story)):
            if chapter.position == by_story.get_order(cursor):
                # The clock may have run on since the chapter began, as it does in a wait.
                arrival = by_story.arrive(view, story, index)
                shared = arrival.shared and arrival.shared._replace(ns=cursor.ns)
                return Arrival(arrival.cursor._replace(ns=cursor.ns), shared)
    return Arrival(cursor)


def replay(view: View) -> Arrival:
    passed = view.position.find_passed_story() if view.by == BY_CHAPTER else None
    if passed and not shows_stage(view) and projection.retell(view, passed):
        return by_story.arrive(view, passed, 0)
    steps = list_steps(view)
    if not steps.chapters:
        return go_to_last_action(view)
    has_small_steps = view.by != BY_CHAPTER and not view.player.stepper.is_bystander
    return go_to_chapter(view, 0) if has_small_steps else steps.find(0)


def is_at_replay(view: View) -> bool:
    """Check whether a view has gone back to the chapter with which Replay begins."""
    if not view.is_past:
        return False
    chapters, index = locate(view)
    return bool(chapters) and index == 0 and view.cursor.order == replay(view).cursor.order


def go_to_first(view: View) -> Arrival:
    if stop := view.stops.next(0):
        return Arrival(cursors.at_first_part(view, stop))
    return halt(view.cursor, "This view has nothing to show yet. Press Step.")


def go_to_event(view: View, event: int) -> Arrival:
    trace = view.cluster.trace
    if not 1 <= require_integer(event) <= len(trace):
        raise Misuse(f"there is no event {event}; the last one is {len(trace)}")
    if event <= trace.begins:
        raise Misuse(
            f"event {event} was discarded to save memory; the oldest is {trace.begins + 1}"
        )
    if cursors.waits_for_effects(view) and event in view.stops:
        return Arrival(cursors.at_stop(view, event))
    return Arrival(Cursor(event, event, view.parts(event) - 1, event - 1))


def go_to_write(view: View, event: int) -> Arrival:
    """Go to the chapter in which a view tells a write, or else to the write itself."""
    if view.by == BY_CHAPTER and view.kind.stepper.summarizes:
        story = get_story(view.cluster, event)
        for index, chapter in enumerate(projection.retell(view, story)):
            if event in chapter.events:
                return by_story.arrive(view, story, index)
    return go_to_event(view, event)


def go_to_last_action(view: View) -> Arrival:
    trace, player, latest = view.cluster.trace, view.player, view.cursor.event
    # An action may be the very last event. It counts unless the view has just gone to it.
    if latest < len(trace) or latest == player.last_action_shown:
        latest -= 1
    for number in range(latest, trace.begins, -1):
        event = trace[number - 1]
        if number in view.stops if is_direct_etcd_write(event) else is_user_action(event):
            player.last_action_shown = number
            return go_to_event(view, number)
    return halt(view.cursor, "You took no action before this step.")


def act(view: View) -> Arrival:
    """Run the action of the view's own button, and go to its first stop."""
    size = len(view.cluster.trace)
    if view.kind.action is None:
        return Arrival(view.cursor)
    view.stops.mark(size)
    view.kind.action[1](view.cluster, view.options)
    if not view.stops.next(size):
        search.complete(by_stop.advance(view))
    stop = view.stops.next(size)
    return by_stop.arrive(view, stop) if stop else Arrival(cursors.at_present(view))
