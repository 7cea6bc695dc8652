"""Step from one of a view's stops to the next: by message, by decision or by outcome."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import CHAPTER, STATE
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import idle
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.kind import SWEEP
from kubelab.views.core.stepping import by_story, cursors, notices, search
from kubelab.views.core.stepping.results import Arrival, Stepping, halt, stay_at_end

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The maximum number of events for one press of Step, apart from the waits that it crosses.
MAX_STEP_EVENTS = 8_000


def step(view: View, cursor: Cursor) -> Stepping:
    """Go to the next part or stop, and advance the cluster if there is none yet."""
    if view.step_size == "message" and cursor.part + 1 < view.parts(cursor.focus):
        return Arrival(cursors.at_stop(view, cursor.focus)._replace(part=cursor.part + 1))
    if stop := find_next(view, find_last_shown(view, cursor)):
        return arrive(view, stop)
    if _ends_with_story(view):
        return (yield from _step_within_story(view, cursor))
    view.stops.mark(cursor.event)
    return (yield from step_into_future(view))


def has_next(view: View) -> bool:
    """Check whether a further part or stop has already happened."""
    cursor = view.cursor
    has_part = cursor.part + 1 < view.parts(cursor.focus)
    return has_part or find_next(view, find_last_shown(view, cursor)) is not None


def _ends_with_story(view: View) -> bool:
    if not view.follows_story or view.step_size == "outcome":
        return False
    return search.can_run_ahead(view.cluster) and not shows_routine_events(view)


def _step_within_story(view: View, cursor: Cursor) -> Stepping:
    cluster, size = view.cluster, len(view.cluster.trace)
    if cursor.is_ending or view.player.has_reached_ending:
        return stay_at_end(cursor)
    yield from search.run_work(cluster, cluster.world.now + SECOND, lambda: find_next(view, size))
    yield from search.run_story(cluster, lambda: find_next(view, size))
    if stop := find_next(view, size):
        return arrive(view, stop)
    return by_story.arrive_at_ending(view, cursor)


def starts_request(view: View) -> bool:
    """Check whether the step after a view's last stop runs its action, such as a new lookup."""
    kind = view.kind
    if not _may_send(view) or (kind.is_general and kind.is_general(view.options)):
        return False
    if view.player.tour.lacks_request:
        return True
    if view.is_plain and view.player.tour.steps:
        # The buttons replay the user's request, even if it has only one step.
        return False
    # In a new view, the user wants to follow a new request, rather than old history.
    return not (view.stops.ids and view.player.has_moved)


def _may_send(view: View) -> bool:
    """Check for an action whose subject is the user's choice, and not taken from a record."""
    return view.kind.action is not None and not view.options.get("is_recorded")


def step_into_future(view: View) -> Stepping:
    """Advance the cluster to the view's next stop, whether or not it belongs to a story."""
    cluster, kind = view.cluster, view.kind
    # With nothing to show and nothing to send, the action says what is missing.
    if kind.action and _may_send(view) and (starts_request(view) or not view.stops.ids):
        kind.action[1](cluster, view.options)
    if view.by != SWEEP and kind.explain_end and (end := kind.explain_end(cluster, view.options)):
        return stay_at_end(cursors.at_present(view), notice=end)
    if view.step_size == "outcome":
        return _settle(view)
    size, start_ns = len(cluster.trace), cluster.world.now
    yield from advance(view)
    if kind.action is None and search.can_run_ahead(cluster):
        yield from search.cross_waits(cluster, lambda: cursors.find_next_stop(view, size))
    if stop := cursors.find_next_stop(view, size):
        return arrive(view, stop)
    return _conclude(view, cluster.world.now - start_ns)


def _settle(view: View) -> Arrival:
    size = len(view.cluster.trace)
    view.stops.mark(size)
    view.cluster.settle()
    present = cursors.at_present(view)
    if len(view.cluster.trace) > size:
        return Arrival(present, is_animated=False)
    return halt(present, notices.explain_no_step(view, 0))


def _conclude(view: View, passed_ns: int) -> Arrival:
    """Show the present. If nothing more will happen, the last step is animated again."""
    cursor, kind = cursors.at_present(view), view.kind
    is_summary = cursor.shows == STATE and kind.stepper.summarizes
    if kind.conclusion and (last := kind.conclusion(view.cluster, cursor)):
        cursor = Cursor(cursor.event, last, 0, last - 1)
    is_animated = notices.is_idle(view.cluster) and not is_summary
    return Arrival(cursor, notice=notices.explain_no_step(view, passed_ns), is_animated=is_animated)


def advance(view: View) -> search.Search:
    """Handle one event at a time until the view has a new stop, or the cluster is idle."""
    cluster, size = view.cluster, len(view.cluster.trace)
    end_ns, busy_until_ns = cluster.world.now + idle.QUIET_NS, 0
    if size in view.stops:
        # The effects of the last stop are still in progress.
        busy_until_ns = cluster.world.now + idle.AFTER_TIMER_NS
    for _ in range(MAX_STEP_EVENTS):
        if cluster.world.now >= busy_until_ns and idle.is_settled(cluster.world):
            due = _find_awaited_timer(view, end_ns)
            if due is None:
                return
            busy_until_ns = due + idle.AFTER_TIMER_NS
        if not cluster.step(1) or cursors.find_next_stop(view, size):
            return
        yield


def _find_awaited_timer(view: View, end_ns: int) -> int | None:
    """Return the time at which a settled cluster may do something that the view shows."""
    now_ns: int = view.cluster.world.now
    # The events of a view with an action are started by its button, not by a timer.
    if view.kind.action is not None or now_ns >= end_ns:
        return None
    if shows_routine_events(view):
        return now_ns
    return idle.find_next_significant_timer(view.cluster.world, end_ns)


def shows_routine_events(view: View) -> bool:
    routine = view.kind.routine
    return routine is not None and routine(view.cluster, view.step_size, view.options)


def arrive(view: View, stop: int) -> Arrival:
    """Go to a stop. At the present, advance the cluster until its step is complete."""
    if view.is_present or view.stops.next(stop) is None:
        _complete_step(view, stop)
    return Arrival(cursors.at_first_part(view, stop))


def _complete_step(view: View, stop: int) -> None:
    """Advance until a decision's requests have arrived. Later effects run only to the next stop."""
    world = view.cluster.world
    if not cursors.waits_for_effects(view) or not hasattr(world, "work"):
        return
    limit_ns = view.cluster.trace[stop - 1].ns + view.kind.lands_ns
    while (due := world.next_time()) and due <= limit_ns:
        if view.stops.next(stop) and not cursors.get_effects(view, stop).is_pending(world):
            return
        while world.next_time() == due:
            view.cluster.step(1)


def find_next(view: View, after: int) -> int | None:
    """Return the first stop after an event that is a step of its own."""
    stops = view.stops.iter_forward(after)
    return next((stop for stop in stops if not cursors.is_folded(view, stop)), None)


def find_last_shown(view: View, cursor: Cursor) -> int:
    """Return the event up to which all stops have been shown. Others can lie within the step."""
    if cursor.focus not in view.stops:
        return cursor.event
    if view.follows_story and cursor.shows == CHAPTER:
        return cursor.focus
    is_step_end = cursors.find_step_end(view, cursor.focus) == cursor.event
    return cursor.focus if is_step_end else cursor.event


def find_previous(view: View, cursor: Cursor) -> Arrival | None:
    """Return the part, stop or mark before a cursor."""
    if view.step_size == "message" and cursor.focus and cursor.part > 0:
        return Arrival(cursor._replace(part=cursor.part - 1))
    stops, last_shown = view.stops, find_last_shown(view, cursor)
    previous = stops.previous(cursor.event)
    while previous is not None:
        if previous not in stops:
            return Arrival(cursors.at_event(view, previous))
        is_earlier = previous != cursor.focus and previous <= last_shown
        if is_earlier and not cursors.is_folded(view, previous):
            return Arrival(cursors.at_stop(view, previous))
        previous = stops.previous(previous)
    return None
