"""Step through the stages of one thing at a time, such as a lookup or a scheduling decision.

The stops about one subject form an episode. Episodes overlap when the scheduler takes the next pod
before the last one is bound, so Step finishes each episode before it begins the next.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import Chapter
from kubelab.sim.kernel import SECOND
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stepping import by_stop, by_story, cursors, search
from kubelab.views.core.stepping.results import Arrival, Stepping, stay_at_end
from kubelab.views.core.stepping.stages import MAX_STOPS, Stages, list_stage_chapters

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# Where episodes can overlap, a longer pause than this begins a new one.
EPISODE_GAP_NS = SECOND


def read_stages(view: View, stop: int) -> Stages:
    assert view.kind.stages is not None
    known = view.stops.stages
    if stop not in known:
        known[stop] = view.kind.stages(view.cluster, view.cluster.trace[stop - 1], view.options)
    return known[stop]


def list_chapters(view: View, cursor: Cursor) -> list[Chapter]:
    read = partial(read_stages, view)
    return list_stage_chapters(view.cluster.trace, view.stops, cursor.focus, read)


def step(view: View, cursor: Cursor) -> Stepping:
    """Go to the end of the next stage, and advance the cluster if it has not happened yet."""
    if cursor.focus in view.stops and cursor.part + 1 < view.parts(cursor.focus):
        return (yield from finish_stage(view, cursor.focus, cursor.part + 1))
    if stop := _find_next_stop(view, cursor):
        return (yield from finish_stage(view, stop))
    if not _ends_with_story(view):
        arrival = yield from by_stop.step_into_future(view)
        if arrival.notice:
            return arrival._replace(is_over=bool(cursor.focus and view.kind.action))
        return (yield from finish_stage(view, arrival.cursor.focus))
    cluster, size = view.cluster, len(view.cluster.trace)
    if notice := explain_end(view):
        return stay_at_end(cursor, view.player.shared, notice)
    if not search.has_ended(cluster):
        yield from search.run_work(
            cluster, cluster.world.now + SECOND, lambda: cursors.find_next_stop(view, size)
        )
        yield from search.run_story(cluster, lambda: cursors.find_next_stop(view, size))
    if new_stop := cursors.find_next_stop(view, size):
        return (yield from finish_stage(view, new_stop))
    return by_story.arrive_at_ending(view, cursor)


def _ends_with_story(view: View) -> bool:
    has_own_requests = view.kind.action is not None and not view.follows_story
    return search.can_run_ahead(view.cluster) and not has_own_requests


def explain_end(view: View) -> str:
    explain = view.kind.explain_end
    return explain(view.cluster, view.options) if explain else ""


def finish_stage(view: View, stop: int, part: int = 0) -> Stepping:
    """Go to the last part of the stage that a part of a stop belongs to."""
    stage = read_stages(view, stop).labels[part]
    for _ in range(MAX_STOPS):
        following = stop, part + 1
        if part + 1 >= view.parts(stop):
            wait_ns = read_stages(view, stop).timeout_ns + EPISODE_GAP_NS
            limit_ns = view.cluster.trace[stop - 1].ns + wait_ns
            yield from search.run_work(view.cluster, limit_ns, partial(_find_successor, view, stop))
            following = _find_successor(view, stop), 0
        if not following[0] or read_stages(view, following[0]).labels[following[1]] != stage:
            break
        stop, part = following
    return Arrival(cursors.at_stop(view, stop)._replace(part=part))


def skip_to_end(view: View, cursor: Cursor) -> Stepping:
    """Finish the story, and go to the view's last stage in it."""
    if not (search.has_ended(view.cluster) or explain_end(view)):
        yield from search.run_story(view.cluster, lambda: False)
    while stop := _find_next_stop(view, cursor):
        cursor = cursors.at_stop(view, stop)
    cursor = cursor._replace(part=view.parts(cursor.focus) - 1)
    if not search.has_ended(view.cluster):
        return stay_at_end(cursor, notice="")
    return by_story.arrive_at_ending(view, cursor)._replace(notice="")


def is_last(view: View, cursor: Cursor) -> bool:
    """Check whether no later stage has happened."""
    return cursor.part + 1 >= view.parts(cursor.focus) and not _find_next_stop(view, cursor)


def is_over(view: View, cursor: Cursor) -> bool:
    """Check whether a cursor is at a stage that no other can follow."""
    if not (cursor.focus and is_last(view, cursor)):
        return False
    if not _ends_with_story(view):
        # Step sends one request, so its response is the end.
        is_answer = cursor.focus in view.stops and read_stages(view, cursor.focus).is_answer
        return is_answer and not by_stop.starts_request(view)
    return bool(explain_end(view)) or search.has_ended(view.cluster)


def find_previous(view: View, cursor: Cursor) -> Arrival | None:
    """Return the end of the previous stage, which may be the last of an earlier episode."""
    stop = view.stops.find_last_stop(cursor.focus)
    if not stop:
        return None
    labels = read_stages(view, stop).labels[: cursor.part + 1]
    stage = labels[-1]
    while True:
        if parts := [part for part, label in enumerate(labels) if label != stage]:
            return Arrival(cursors.at_stop(view, stop)._replace(part=parts[-1]))
        earlier = _find_predecessor(view, stop)
        if not earlier:
            break
        stop, labels = earlier, read_stages(view, earlier).labels
    start = _find_episode(view, view.stops.iter_backward(stop - 1))
    return Arrival(cursors.at_stop(view, find_episode_end(view, start))) if start else None


def _find_next_stop(view: View, cursor: Cursor) -> int:
    stops, focus = view.stops, cursor.focus
    if focus not in stops:
        return cursors.find_next_stop(view, cursor.event)
    if successor := _find_successor(view, focus):
        return successor
    after = find_episode_start(view, focus) if cursor.event == focus else cursor.event
    return _find_episode(view, stops.iter_forward(after))


def _find_episode(view: View, stops: Iterable[int]) -> int:
    """Return the first of some stops that begins an episode, or 0."""
    starts = (stop for stop in stops if not _find_predecessor(view, stop))
    return next((stop for stop in starts if not cursors.is_beyond_reach(view, stop)), 0)


def find_episode_start(view: View, stop: int) -> int:
    while earlier := _find_predecessor(view, stop):
        stop = earlier
    return stop


def find_episode_end(view: View, stop: int) -> int:
    while later := _find_successor(view, stop):
        stop = later
    return stop


def _find_successor(view: View, stop: int) -> int:
    return _find_neighbor(view, stop, view.stops.iter_forward(stop))


def _find_predecessor(view: View, stop: int) -> int:
    return _find_neighbor(view, stop, view.stops.iter_backward(stop - 1))


def _find_neighbor(view: View, stop: int, others: Iterable[int]) -> int:
    """Return the nearest of some stops that is in the same episode as another, or 0."""
    trace, stages = view.cluster.trace, read_stages(view, stop)
    for other in others:
        if stages.includes is None:
            return other if read_stages(view, other).subject == stages.subject else 0
        if abs(trace[other - 1].ns - trace[stop - 1].ns) > EPISODE_GAP_NS:
            break
        if stages.includes(trace[other - 1]):
            return other
    return 0
