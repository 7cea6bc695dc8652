"""Place a view among its chapters, and move it from one to the next.

To find where a chapter ends, Step runs the cluster slightly past it. The desk remembers how far the
user has come, so that the chapters beyond that point stay hidden and still count as the present.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.explain.chapter import CHAPTER, ENDING, STATE, STEP, WAIT, Chapter, Position
from kubelab.explain.cut import find_cut
from kubelab.explain.outline import MAX_CHAPTERS
from kubelab.explain.story import Story, get_story
from kubelab.views.core import search
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.cursor import Cursor, get_position, get_time_ns
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stages import MAX_STOPS, list_stage_chapters

if TYPE_CHECKING:
    from kubelab.views.core.navigation import Navigation

THE_END = "This is the end of the story. Change something to begin another, or choose ⋯ › Replay."


def list_chapters(view: Navigation, *, is_unbroken: bool = False) -> list[Chapter]:
    """Return all known chapters of the story that a view is in."""
    cluster, cursor, stages = view.cluster, view.cursor, view.kind.stages
    if stages is not None:
        return list_stage_chapters(
            cluster.trace,
            view.stops,
            cursor.focus,
            lambda event: stages(cluster, event, view.options),
            is_unbroken=is_unbroken,
        )
    if not view.kind.has_chapters:
        return []
    return _tell(view, get_story(cluster, _get_place(view)[0]))


def _tell(view: Navigation, story: Story) -> list[Chapter]:
    cluster, retell = view.cluster, view.kind.retell
    chapters = retell(cluster, story, view.options) if retell else story.list_chapters(cluster)
    if view.kind.answer and chapters and (last := chapters[-1]).kind == ENDING:
        title = view.kind.answer(cluster, view.options)
        if title and title != last.title:
            is_repeated = last.title.startswith(title) or title.startswith(last.title)
            is_news = (last.is_failure or story.waves) and not is_repeated
            why = f"{last.title}." if is_news else ""
            return [*chapters[:-1], last._replace(title=title, why=why)]
    return chapters


def locate(view: Navigation, *, is_unbroken: bool = False) -> tuple[list[Chapter], int]:
    """Return the chapters that the user may see, and the index of the current one.

    The index is one past the end if the view is in a chapter that has no name yet.
    """
    chapters, place = list_chapters(view, is_unbroken=is_unbroken), _get_place(view)
    index, now_ns = len(chapters), get_time_ns(view.cluster.trace, view.cursor)
    for at, chapter in enumerate(chapters):
        is_waiting = chapter.kind == WAIT and chapter.wait and now_ns < chapter.wait.until_ns
        if chapter.position >= place or (is_waiting and place[2] != CHAPTER):
            index = at
            break
    if view.kind.retell and view.cursor.shows == CHAPTER:
        if all(one.position != place for one in chapters):
            # Another view has moved to a chapter that this one leaves out.
            return chapters[:index], index
    size, frontier = view.desk.frontier
    if view.game is not None or (view.is_present and view.kind.stages):
        return chapters[: index + 1], index
    if size == len(view.cluster.trace) and not view.kind.stages:
        return chapters[: max(sum(one.position <= frontier for one in chapters), index + 1)], index
    return chapters, index


def _get_place(view: Navigation) -> Position:
    cursor = view.cursor
    if cursor.shows == STEP and view.by == BY_CHAPTER and not view.kind.stages:
        return cursor.event, 0, CHAPTER
    if cursor.shows == STEP:
        return cursor.focus or cursor.event, cursor.part, CHAPTER if view.kind.stages else STEP
    return get_position(cursor)


def get_cursor(view: Navigation, chapter: Chapter) -> Cursor:
    """Return the cursor for a chapter's picture."""
    if view.kind.stages:
        return view.get_cursor_at_stop(chapter.end)._replace(part=chapter.part)
    if chapter.kind == ENDING:
        return view.get_cursor_at(chapter.end)._replace(shows=STATE, ns=chapter.ns)
    story = get_story(view.cluster, chapter.end)
    chapters = _tell(view, story)
    cut = find_cut(view.cluster.trace, story, chapters, chapters.index(chapter))
    return view.get_cursor_at(chapter.end)._replace(shows=chapter.position[2], cut=cut)


def reveal(view: Navigation, cursor: Cursor, *, has_advanced: bool = False) -> None:
    """Move to a cursor, which becomes the present if the user has not been any further."""
    view.cursor, size = cursor, len(view.cluster.trace)
    known, frontier = view.desk.frontier
    if has_advanced or (known == size and get_position(cursor) >= frontier):
        view.desk.frontier = size, get_position(cursor)
        view.ahead = cursor.event, size


def find_following(view: Navigation) -> Chapter | None:
    """Return the next chapter that has happened, which may be the first of the next story."""
    place, cluster = _get_place(view), view.cluster
    story = get_story(cluster, place[0])
    chapters = _tell(view, story)
    if not story.is_latest and all(one.position <= place for one in chapters):
        chapters = _tell(view, get_story(cluster, story.seen + 1))
    return next((one for one in chapters if one.position > place), None)


def step_forward(view: Navigation) -> None:
    """Go to the next chapter, and advance the cluster if it has not happened yet."""
    if view.kind.stages:
        _step_to_next_stage(view)
        return
    is_live = view.search is not None or view.is_present or find_following(view) is None
    if is_live:
        if view.search is None:
            chapters, index = locate(view)
            kinds = [one.kind for one in chapters[index:]]
            is_over = view.cursor.shows == STATE and kinds == [ENDING]
            view.search_from = view.cursor, is_over
            view.search = _find_next_chapter(view, _get_place(view))
        if not view.continue_search():
            return
        view.cursor = view.search_from[0]
    chapter, last = find_following(view), list_chapters(view)[-1:]
    if is_live and last and last[0].kind == WAIT and chapter in (None, last[0]):
        # The countdown of a wait that is still running starts from the present.
        present = view.get_cursor_at(len(view.cluster.trace))
        reveal(view, present._replace(shows=STATE, ns=view.cluster.world.now), has_advanced=True)
        return
    if chapter is None or (is_live and chapter.kind == ENDING and view.search_from[1]):
        view.follow(None)
        view.cursor = view.cursor._replace(shows=STATE)
        view.alert = THE_END if view.search_from[1] else "Nothing new has happened yet."
        return
    reveal(view, get_cursor(view, chapter), has_advanced=is_live)
    view.fresh = True


def _find_next_chapter(view: Navigation, place: Position) -> search.Search:
    """Advance to the view's next chapter, past those of the cluster that the view leaves out."""
    cluster, passed = view.cluster, place
    for _ in range(MAX_CHAPTERS):
        yield from search.find_next_chapter(cluster, passed)
        story = get_story(cluster, len(cluster.trace))
        last = story.list_chapters(cluster)[-1:]
        if not last or last[0].position <= passed:
            return
        if any(one.position > place for one in _tell(view, story)):
            return
        passed = last[0].position


def _step_to_next_stage(view: Navigation) -> None:
    """Take small steps until one leaves the next chapter, and show the step before it."""
    was_present, size = view.is_present, len(view.cluster.trace)
    last, stage = None, None
    for _ in range(MAX_STOPS):
        if last is not None and last.part + 1 >= view.parts(last.focus):
            if not view.look_ahead():
                break
        view.take_step()
        view.walked = True
        if view.alert or view.searched:
            return
        chapters, index = locate(view)
        current = [(one.start, one.label) for one in chapters[index : index + 1]]
        if last is not None and current != stage:
            break
        last, stage = view.cursor, current
    if last is not None:
        view.cursor = last
        if was_present or len(view.cluster.trace) > size:
            view.ahead = last.event, len(view.cluster.trace)


def find_previous_cursor(view: Navigation) -> Cursor | None:
    """Return the cursor of the previous chapter, which may be the last of an earlier story."""
    chapters, index = locate(view, is_unbroken=True)
    if index:
        return get_cursor(view, chapters[index - 1])
    if view.kind.stages:
        stop = view.stops.find_last_stop(chapters[0].start - 1) if chapters else 0
        return view.get_cursor_at_stop(stop) if stop else None
    start = get_story(view.cluster, _get_place(view)[0]).start
    if start - 1 <= view.cluster.trace.begins:
        return None
    earlier = _tell(view, get_story(view.cluster, start - 1))
    return get_cursor(view, earlier[-1]) if earlier else None


def go_to_chapter(view: Navigation, index: int) -> None:
    """Show a chapter or, if the view takes smaller steps, the first step in it."""
    chapters, _ = locate(view)
    if not -len(chapters) <= index < len(chapters):
        raise Misuse(f"there is no chapter at index {index}; view.chapters has {len(chapters)}")
    chapter = chapters[index]
    stop = view.stops.next(chapter.start - 1)
    if view.by == BY_CHAPTER or chapter.kind in (WAIT, ENDING) or not stop or stop > chapter.end:
        reveal(view, get_cursor(view, chapter))
        return
    view.cursor = view.get_cursor_at_stop(stop)
    if view.step_size == "message":
        earlier = [one.part + 1 for one in chapters[:index] if view.kind.stages and one.end == stop]
        view.cursor = view.cursor._replace(part=max(earlier, default=0))
