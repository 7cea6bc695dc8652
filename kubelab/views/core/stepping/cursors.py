"""Turn events into the cursors of one view, according to where that view stops."""

from __future__ import annotations

from bisect import bisect_right
from typing import TYPE_CHECKING

from kubelab.explain.chapters.chapter import STATE, STEP
from kubelab.explain.readers.milestones import BOOT_NS, SYSTEM
from kubelab.explain.story import find_latest_start, get_story
from kubelab.sim.kernel import SECOND
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.stepping.landing import DecisionEffects

if TYPE_CHECKING:
    from kubelab.views.core.view import View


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
    focus = _find_focus(view, event)
    cursor = focus_on(view, Cursor(event, 0), focus)
    if view.kind.find_result and 0 < focus < event and view.by == BY_CHAPTER:
        cursor = focus_on(view, cursor, view.kind.find_result(view, cursor) or focus)
    if event == focus or not view.player.stepper.is_past_step(event, focus):
        return cursor
    return cursor._replace(shows=STATE, ns=view.cluster.world.now if event == size else 0)


def _find_focus(view: View, event: int) -> int:
    """Return the last stop within reach. Without one, a finished boot is all there is to see."""
    trace, last = view.cluster.trace, view.stops.find_last_stop(event)
    own = (one for one in view.stops.iter_backward(event) if not is_beyond_reach(view, one))
    is_old = last and trace[event - 1].ns - trace[last - 1].ns > SECOND
    return next(own, last if is_old else 0)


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


def folds_stops(view: View) -> bool:
    return view.follows_story and view.step_size != "message"


def is_beyond_reach(view: View, stop: int) -> bool:
    """Check for a stop that the latest action has nothing to do with, which Step passes over.

    A view that does not follow the story passes only the boot. One that the user has pointed at
    an object keeps all of its stops.
    """
    cluster = view.cluster
    if view.kind.stepper.has_one_request:
        return False
    if not 0 < find_latest_start(cluster) <= stop or view.desk.clicked:
        return False
    if any(isinstance(one, str) and SYSTEM in one for one in view.options.values()):
        return False
    event = cluster.trace[stop - 1]
    is_in_story = view.follows_story and not (view.options.get("pod") or view.kind.action)
    if not is_in_story and event.ns - cluster.trace[0].ns >= BOOT_NS:
        return False
    story = get_story(cluster, stop)
    return story.reader.is_boot_step(cluster, event) or (is_in_story and not story.includes(event))


def find_next_stop(view: View, after: int) -> int:
    """Return the first stop after an event that Step does not pass over, or 0."""
    stops = view.stops.iter_forward(after)
    return next((stop for stop in stops if not is_beyond_reach(view, stop)), 0)


def is_folded(view: View, stop: int) -> bool:
    """Check whether a stop is too routine to be a step of its own in a story."""
    if is_beyond_reach(view, stop):
        return True
    if not folds_stops(view) or view.kind.folds is None:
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


def _find_previous_step(view: View, focus: int) -> tuple[int, int]:
    """Return the moment before a stop's step, and the stop that was shown at that moment."""
    if not focus:
        return view.cluster.trace.begins, 0
    last = view.stops.find_last_stop(focus - 1)
    return (find_step_end(view, last), last) if last else (focus - 1, 0)


def is_same_stage(before: Cursor, after: Cursor) -> bool:
    """Check whether a move has left a stage on the screen, although time may have passed."""
    return after.shows == STEP and (after.focus, after.part) == (before.focus, before.part)
