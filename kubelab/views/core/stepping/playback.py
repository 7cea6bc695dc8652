"""Play a view in continuous time.

The page reports how much real time has passed, scaled by its speed. The view's clock moves on
accordingly, but never past the next step or chapter, on which the page then pauses.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import ENDING, STATE, STEP, WAIT
from kubelab.explain.story import find_event_at, get_story
from kubelab.sim.kernel import SECOND
from kubelab.sim.running.budget import BudgetSpent
from kubelab.views.core.cursor import get_time_ns
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping import budgets, by_stop, by_story, cursors, projection, search
from kubelab.views.core.stepping.results import Arrival

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# At normal speed, the clock runs fast enough for a wait to take at most this many real seconds.
MAX_WAIT_SECONDS = 10


def play_for(view: View, seconds: float) -> bool:
    """Let time pass. Return False if the view should take an ordinary step instead."""
    try:
        with view.player.enforce(budgets.create_budget(view.cluster)):
            return _run_clock(view, seconds)
    except BudgetSpent:
        view.player.go(view.player.give_up())
        return True


def _run_clock(view: View, seconds: float) -> bool:
    cluster, kind = view.cluster, view.kind
    if view.game or not view.player.stepper.tells_waits or view.step_size == "outcome":
        return False
    if not search.can_run_ahead(cluster) or not view.cursor.event or view.player.has_reached_ending:
        return False
    if view.player.tour.find_neighbor(1):
        return False
    now_ns = get_time_ns(cluster.trace, view.cursor)
    if kind.pace is not None and view.by != BY_CHAPTER:
        _glide(view, now_ns + round(seconds * kind.pace(view.frame) * SECOND))
        return True
    wait = get_story(cluster, view.cursor.event).find_wait_at(cluster, view.cursor.event, now_ns)
    if wait is None:
        return False
    pace = max((wait.until_ns - wait.since_ns) / MAX_WAIT_SECONDS, SECOND)
    target = now_ns + round(seconds * pace)
    if target >= wait.until_ns or _is_step_due(view, target):
        return False
    size = len(cluster.trace)
    if target > cluster.world.now:
        is_found = search.watch_for_wave(cluster, get_story(cluster, size))
        search.complete(search.cross(cluster, target, is_found))
        if is_found() or _is_step_due(view, target):
            view.position.move(view.player.shared, is_news=True)
            return False
        cluster.history.run_to(target)
    _show_time(view, target, STATE)
    return True


def _is_step_due(view: View, ns: int) -> bool:
    if view.by == BY_CHAPTER:
        following = by_story.find_following(view, view.cursor)
        if following is None:
            return False
        story, index = following
        chapter = projection.retell(view, story)[index]
        return chapter.kind not in (WAIT, ENDING) and chapter.ns <= ns
    stop = by_stop.find_next(view, by_stop.find_last_shown(view, view.cursor))
    return stop is not None and view.cluster.trace[stop - 1].ns <= ns


def _glide(view: View, target: int) -> None:
    """Move the clock to a time, or to the next stop if that comes first."""
    cluster, event = view.cluster, view.cursor.event
    search.complete(search.run_to(cluster, target, lambda: view.stops.next(event)))
    if stop := view.stops.next(event):
        target = min(target, cluster.trace[stop - 1].ns)
    if target >= cluster.world.now:
        cluster.history.run_to(target)
    _show_time(view, target, STEP)


def _show_time(view: View, ns: int, shows: int) -> None:
    event = find_event_at(view.cluster.trace, ns, view.cursor.event)
    cursor = cursors.at_event(view, event)._replace(shows=shows, ns=ns, pod=view.cursor.pod)
    view.player.go(Arrival(cursor, cursor))
    view.player.is_between_steps = True
