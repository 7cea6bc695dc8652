"""Step through the chapters of the cluster's story, as one view tells them.

To find where a chapter ends, Step runs the cluster ahead of the picture, usually by less than a
second. On a new cluster, it passes over the rest of the boot once the user has acted.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import ACTION, CHAPTER, ENDING, STATE, STEP, WAIT, Chapter
from kubelab.explain.story import Story, get_story
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stepping import cursors, notices, projection, search
from kubelab.views.core.stepping.position import build_chapter_cursor
from kubelab.views.core.stepping.results import Arrival, Stepping, halt, stay_at_end

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# End gives up on a story that is still going after this many chapters.
MAX_SKIPPED_CHAPTERS = 40


def list_chapters(view: View, cursor: Cursor) -> list[Chapter]:
    """Return all known chapters of the story that a cursor is in."""
    return projection.tell(view, get_story(view.cluster, cursor.event))


def arrive(view: View, story: Story, index: int) -> Arrival:
    """Go to one of the chapters in which the view tells a story."""
    chapters = projection.retell(view, story)
    cursor = build_chapter_cursor(view.cluster, story, chapters, index % len(chapters))
    return Arrival(projection.add_focus(view, cursor), _share(view, cursor))


def _share(view: View, cursor: Cursor) -> Cursor:
    """Return the position that a chapter stands for, if only this view tells it that way."""
    chapters = get_story(view.cluster, cursor.event).list_chapters(view.cluster)
    if cursor.chapter is None or cursor.chapter in chapters:
        return cursor
    if cursor.is_ending:
        return cursor._replace(chapter=chapters[-1])
    event = max(cursor.chapter.events, default=cursor.event)
    return cursor._replace(event=event, chapter=None, cut=None)


def arrive_at_action(view: View, start: int) -> Arrival | None:
    """Go to the action that the user took after an event, if it has begun a story."""
    story = get_story(view.cluster, len(view.cluster.trace))
    chapters = projection.retell(view, story)
    # A view's own chapters can reach back into earlier stories.
    is_new = [
        min(story.start, one.end) > start
        or (one.kind == ACTION and max(one.events, default=one.start) > start)
        for one in chapters
    ]
    if not any(is_new):
        return None
    index = is_new.index(True)
    while [one.kind for one in chapters[index : index + 2]] == [ACTION, ACTION]:
        index += 1
    return arrive(view, story, index)


def arrive_at_ending(view: View, cursor: Cursor) -> Arrival:
    """Go from a view's last step to the story's ending. A last stage stays on the screen."""
    if not search.has_ended(view.cluster):
        return halt(cursors.at_present(view), notices.NOTHING_NEW)
    ending = arrive(view, get_story(view.cluster, len(view.cluster.trace)), -1)
    return view.player.stepper.show_ending(cursor, ending)


def find_following(view: View, cursor: Cursor) -> tuple[Story, int] | None:
    """Find the next chapter that has happened, which may be the first of the next story."""
    story, order = get_story(view.cluster, cursor.event), get_order(cursor)
    while True:
        for index, chapter in enumerate(projection.retell(view, story)):
            if chapter.position > order:
                return story, index
        if story.is_latest:
            return None
        story = get_story(view.cluster, story.seen + 1)


def get_order(cursor: Cursor) -> tuple[int, int, int]:
    """Return a cursor's place among chapters. A smaller step counts as all of its moment."""
    return cursor.event, 0, CHAPTER if cursor.shows == STEP else cursor.shows


def step(view: View, cursor: Cursor) -> Stepping:
    """Go to the next chapter, and advance the cluster if it has not happened yet."""
    if view.player.has_reached_ending:
        return stay_at_end(view.cursor, view.player.shared)
    cursor = _keep_up_with_wait(view, cursor)
    if _is_replaying(view, cursor) and (known := find_following(view, cursor)):
        return arrive(view, *known)
    following = None if view.is_present else find_following(view, cursor)
    if following and _is_unfinished(view, *following):
        yield from search.finish_wave(view.cluster)
        following = find_following(view, cursor)
    if not following and view.kind.retell and search.can_run_ahead(view.cluster):
        yield from search.finish_wave(view.cluster)
        following = _find_own_chapter(view, cursor)
    if following:
        return arrive(view, *following)
    return (yield from _step_into_future(view, cursor))


def _is_replaying(view: View, cursor: Cursor) -> bool:
    """Check for a chapter of a story whose ending the user has seen, so that nothing has to run."""
    if cursor.chapter is None or view.position.hides_chapters:
        return False
    return search.has_ended(view.cluster)


def _keep_up_with_wait(view: View, cursor: Cursor) -> Cursor:
    """Move to the end of the wait that is shown. A read extends it, which is no new chapter."""
    shown = cursor.chapter
    if shown and shown.kind == WAIT:
        for one in projection.retell(view, get_story(view.cluster, cursor.event)):
            if (one.kind, one.wait) == (WAIT, shown.wait):
                return cursor._replace(event=max(cursor.event, one.end))
    return cursor


def _is_unfinished(view: View, story: Story, index: int) -> bool:
    """Check whether a chapter is in a wave that further milestones can still join."""
    if not (story.is_latest and story.waves and search.can_run_ahead(view.cluster)):
        return False
    chapter = projection.retell(view, story)[index]
    is_in_last_wave = chapter.end >= story.waves[-1].milestones[0].event
    return is_in_last_wave and chapter.kind != ENDING


def _find_own_chapter(view: View, cursor: Cursor) -> tuple[Story, int] | None:
    """Find a next chapter that has no milestones, so that a search would run past it."""
    following = find_following(view, cursor)
    if following is None:
        return None
    chapter = projection.retell(view, following[0])[following[1]]
    return None if chapter.milestones or chapter.kind in (WAIT, ENDING) else following


def _step_into_future(view: View, cursor: Cursor) -> Stepping:
    cluster = view.cluster

    def get_last_kind() -> str:
        chapters = projection.retell(view, get_story(cluster, len(cluster.trace)))
        return chapters[-1].kind if chapters else ""

    def has_news() -> bool:
        return bool(find_following(view, cursor)) or get_last_kind() == WAIT

    was_over = cursor.shows == STATE and get_last_kind() == ENDING
    was_over = was_over and (cursor.is_ending or not find_following(view, cursor))
    yield from search.follow_story(cluster, get_order(cursor), has_news)
    latest = get_story(cluster, len(cluster.trace))
    last = latest, len(projection.retell(view, latest)) - 1
    following = find_following(view, cursor)
    if following and following != last:
        return arrive(view, *following)
    if get_last_kind() == WAIT:
        return _count_down_from_present(view, arrive(view, *last))
    if get_last_kind() == ENDING and was_over:
        ending = arrive(view, *last)
        return stay_at_end(ending.cursor, ending.shared)
    if following:
        return arrive(view, *following)
    return halt(cursors.at_present(view)._replace(shows=STATE), notices.NOTHING_NEW)


def _count_down_from_present(view: View, wait: Arrival) -> Arrival:
    assert wait.shared is not None
    shared = wait.shared._replace(event=len(view.cluster.trace), ns=view.cluster.world.now)
    return Arrival(projection.add_focus(view, shared), shared, is_animated=False)


def skip_to_end(view: View, cursor: Cursor) -> Stepping:
    """Go to the ending of the latest story."""
    if view.player.has_reached_ending:
        return Arrival(view.cursor, view.player.shared, is_animated=False)
    latest = get_story(view.cluster, len(view.cluster.trace))
    if cursor.event < latest.start and projection.retell(view, latest)[1:]:
        cursor = arrive(view, latest, 0).cursor
    for _ in range(MAX_SKIPPED_CHAPTERS):
        if _is_replaying(view, cursor) and (known := find_following(view, cursor)):
            arrival = arrive(view, *known)
        else:
            arrival = yield from _step_into_future(view, cursor)
        cursor = arrival.cursor if arrival.cursor.chapter else arrival.shared or arrival.cursor
        if arrival.notice or cursor.is_ending:
            break
    return arrival._replace(notice="") if arrival.is_over else arrival


def find_previous(view: View, cursor: Cursor) -> Arrival | None:
    """Return the previous chapter, which may be the last of an earlier story."""
    story = get_story(view.cluster, cursor.event)
    chapters = projection.retell(view, story)
    if index := projection.find_index(view, chapters, cursor, get_order(cursor)):
        return arrive(view, story, index - 1)
    if story.start - 1 <= view.cluster.trace.begins:
        return None
    earlier = get_story(view.cluster, story.start - 1)
    return arrive(view, earlier, -1) if projection.retell(view, earlier) else None
