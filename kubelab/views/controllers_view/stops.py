"""Choose the steps that are smaller than a chapter.

Such a step is one reconciliation that takes an action. It ends when the requests have been sent.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from kubelab.api.client.reasons import IDLE
from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import CHANGE
from kubelab.explain.index import index_of
from kubelab.explain.records.actions import REJECTION_CODES
from kubelab.sim.kernel import Event
from kubelab.views.controllers_view.loops import get_reconciling_controller, runs_controllers
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stepping import cursors
from kubelab.views.core.view import View

# The time within which a reconciliation sends its requests.
LANDS_NS = 3_000_000


def is_reconciliation(event: Event, options: Mapping[str, object]) -> bool:
    """Check whether an event is a reconciliation by a controller that this view shows."""
    name = get_reconciling_controller(event)
    return bool(name) and options.get("controller") in (None, name)


def is_stop(event: Event, by: str, options: Mapping[str, object]) -> bool:
    """Check whether the view stops at an event.

    It stops at reconciliations that take an action, at rejected requests, and when a controller is
    stopped or started. With `by="message"`, it stops at every reconciliation.
    """
    if event.target == "faults" and event.verb in ("halt", "begin"):
        named = [*(event.detail.get("stopped") or ()), *(event.detail.get("started") or ())]
        return any(map(runs_controllers, named))
    if event.verb == "response" and event.detail.get("code") in REJECTION_CODES:
        return runs_controllers(event.target) and not options.get("controller")
    if not is_reconciliation(event, options):
        return False
    return by == "message" or event.detail.get("act", IDLE) != IDLE


def make_stop_filter(
    cluster: ClusterLike, by: str, options: Mapping[str, object]
) -> Callable[[Event], bool]:
    return lambda event: is_stop(event, by, options)


def stops_at_timers(cluster: ClusterLike, by: str, options: Mapping[str, object]) -> bool:
    """Check whether periodic reconciliations count as steps."""
    return by == "message"


def focus_on_chapter(view: View, cursor: Cursor) -> Cursor:
    """Focus a chapter on the decision behind it, so that "Why?" and a quiz follow the headline."""
    told = cursor.chapter.milestones if cursor.chapter and cursor.chapter.kind == CHANGE else ()
    if told:
        return cursors.focus_on(view, cursor, told[0].decided or told[0].event)
    stops = filter(cursor.get_cut().includes, view.stops.iter_backward(cursor.event))
    return cursors.focus_on(view, cursor, next(stops, 0))


def find_concluding_reconciliation(cluster: ClusterLike, cursor: Cursor) -> int:
    """Return the latest reconciliation of the object that the last step acted on, or 0.

    It is not a step, because it has nothing to do, but it shows that the action worked.
    """
    if not cursor.focus:
        return 0
    trace = cluster.trace
    action = trace[cursor.focus - 1]
    turns = index_of(cluster, "turns", get_reconciling_controller)
    for number in reversed(turns.list_until(get_reconciling_controller(action), cursor.event)):
        if number <= action.id:
            break
        if trace[number - 1].detail.get("key") == action.detail.get("key"):
            return number
    return 0
