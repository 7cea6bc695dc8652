"""Turn events into the cursors of one view, according to where that view stops."""

from __future__ import annotations

from bisect import bisect_right
from typing import TYPE_CHECKING

from kubelab.explain.actions import is_user_action
from kubelab.explain.chapter import STATE, STEP
from kubelab.sim.kernel import SECOND
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.landing import DecisionEffects

if TYPE_CHECKING:
    from kubelab.views.core.view import View

# The time within which a command returns.
COMMAND_NS = SECOND // 100


def at_stop(view: View, stop: int) -> Cursor:
    """Return the cursor at the end of a stop's step, with all of its parts shown."""
    since, told = _find_previous_step(view, stop)
    return Cursor(find_step_end(view, stop), stop, view.parts(stop) - 1, since, told)


def at_first_part(view: View, stop: int) -> Cursor:
    """Return the cursor at which Step arrives at a stop."""
    cursor = at_stop(view, stop)
    return cursor._replace(part=0) if view.step_size == "message" else cursor


def at_event(view: View, event: int) -> Cursor:
    """Return the cursor for an event, focused on the last stop at or before it."""
    size = len(view.cluster.trace)
    event = max(min(event, size), view.cluster.trace.begins)
    focus = view.stops.find_last_stop(event)
    cursor = focus_on(view, Cursor(event, 0), focus)
    if not _is_past_step(view, event, focus):
        return cursor
    return cursor._replace(shows=STATE, ns=view.cluster.world.now if event == size else 0)


def at_present(view: View) -> Cursor:
    return at_event(view, len(view.cluster.trace))


def focus_on(view: View, cursor: Cursor, stop: int) -> Cursor:
    """Return the same moment, described by a stop."""
    since, told = _find_previous_step(view, stop)
    part = view.parts(stop) - 1
    return cursor._replace(focus=stop, part=part, since=min(since, cursor.event), told=told)


def is_at_step(view: View, cursor: Cursor) -> bool:
    """Check whether a cursor shows the moment of its step, rather than a later one."""
    if cursor.shows != STEP or not cursor.focus:
        return False
    return cursor.event <= find_step_end(view, cursor.focus)


def is_folded(view: View, stop: int) -> bool:
    """Check whether a stop is too routine to be a step of its own in a story."""
    if not view.follows_story or view.step_size == "message" or view.kind.folds is None:
        return False
    return view.kind.folds(view.cluster, view.cluster.trace[stop - 1], view.options)


def waits_for_effects(view: View) -> bool:
    return bool(view.kind.lands_ns) and view.step_size != "message"


def get_effects(view: View, stop: int) -> DecisionEffects:
    """Return the effects that a stop's decision has had so far."""
    landings, trace = view.stops.landings, view.cluster.trace
    if stop not in landings:
        landings[stop] = DecisionEffects(trace, stop, view.kind.lands_ns, view.kind.alike)
    effects: DecisionEffects = landings[stop].update(trace)
    return effects


def find_step_end(view: View, stop: int) -> int:
    """Return the event at which a stop's step ends, after its requests have arrived."""
    if not stop or not waits_for_effects(view):
        return stop
    trace, stops, lands_ns = view.cluster.trace, view.stops, view.kind.lands_ns
    stop_ns = trace[stop - 1].ns
    latest = (stops.next(stop) or len(trace) + 1) - 1
    end = bisect_right(trace, stop_ns + lands_ns, stop, latest, key=lambda event: event.ns)
    # If decisions are nearly simultaneous, a step must not end before an earlier one does.
    for earlier in stops.iter_backward(stop):
        if trace[earlier - 1].ns < stop_ns - lands_ns:
            break
        end = max(end, get_effects(view, earlier).last)
    return end


def _is_past_step(view: View, event: int, focus: int) -> bool:
    """Check whether drawing a stop over the state after an event would mix two moments."""
    kind, trace = view.kind, view.cluster.trace
    if event == focus or kind.stages or not kind.has_chapters:
        return False
    if not focus:
        return kind.summarizes
    now_ns: int = trace[event - 1].ns
    if not kind.summarizes or getattr(view.cluster, "followed", False):
        return bool(now_ns - trace[focus - 1].ns > SECOND)
    # A command that has only just returned is still what is happening.
    root = trace[trace.get_causal_chain(focus)[0] - 1]
    return not (is_user_action(root) and now_ns - root.ns < COMMAND_NS)


def _find_previous_step(view: View, focus: int) -> tuple[int, int]:
    """Return the moment before a stop's step, and the stop that was shown at that moment."""
    if not focus:
        return view.cluster.trace.begins, 0
    last = view.stops.find_last_stop(focus - 1)
    return (find_step_end(view, last), last) if last else (focus - 1, 0)
