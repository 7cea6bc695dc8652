"""The chapters of a lookup, one for each name that it tries, and those of a request."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import ACTION
from kubelab.explain.records.actions import REQUEST_VERBS, get_action_log
from kubelab.explain.story import get_story
from kubelab.explain.traffic.packets import list_consequences
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.stepping import cursors
from kubelab.views.core.stepping.stages import Stages
from kubelab.views.core.view import View
from kubelab.views.request_view.lookups import list_causes

# The verbs of the events in which a request starts.
PROGRAMS = ("curl", "connect")


def is_in_request(cluster: ClusterLike, event: Event) -> bool:
    """Check whether an event is part of a request, other than its lookup."""
    verbs = [one.verb for one in list_causes(cluster, event, PROGRAMS)]
    stage = next((verb for verb in verbs if verb in ("lookup", "resolved")), "")
    return verbs[-1] in PROGRAMS and stage != "lookup" and event.verb != "resolved"


def list_requests(cluster: ClusterLike, event: int) -> list[int]:
    """Return the user's own lookups and requests in a story, up to one of its events."""
    start = get_story(cluster, event).start
    actions = [one for one in get_action_log(cluster).actions if start <= one <= event]
    return [one for one in actions if cluster.trace[one - 1].verb in REQUEST_VERBS]


def open_at(view: View, cursor: Cursor) -> Cursor:
    """Show the request that a story is about. Only its ending falls back on an older one."""
    trace, requests = view.cluster.trace, list_requests(view.cluster, cursor.event)
    first = view.stops.next(requests[0] - 1) if requests else None
    if first is None:
        is_told = cursor.chapter is not None and not cursor.is_ending
        return cursor if is_told else cursors.at_event(view, cursor.event)
    if cursor.chapter and cursor.chapter.kind == ACTION:
        return cursors.at_first_part(view, first)
    # The lookups and requests of other clients can come in between.
    own = list_consequences(view.cluster, trace[requests[-1] - 1], cursor.event)
    stop = max((one.id for one in own if one.id in view.stops), default=first)
    return cursors.at_stop(view, stop)._replace(event=max(stop, cursor.event))


def get_lookup_stages(cluster: ClusterLike, event: Event) -> Stages:
    chain = list_causes(cluster, event, ("lookup",))
    if event.verb == "lookup":
        label = "resolv.conf"
    elif event.verb == "resolved":
        label = "Address" if event.detail.get("connects") else "Result"
    else:
        label = f"Query {1 + sum(bool(cause.detail.get('next')) for cause in chain[1:])}"
    # The lookup of a request has the same subject as the rest of it.
    start = cluster.trace[(chain[-1].cause or chain[-1].id) - 1]
    return Stages(start.id if start.verb in PROGRAMS else chain[-1].id, [label])


def get_request_stages(cluster: ClusterLike, event: Event, parts: int) -> Stages:
    if event.verb in ("lookup", "resolved"):
        label = "DNS"
    elif event.verb in ("curl", "connect", "transmit"):
        label = "Rules" if event.verb == "transmit" else "Request"
    elif event.verb == "received":
        label = "Server"
    else:
        label = "Network" if event.detail.get("kind") == "request" else "Response"
    return Stages(list_causes(cluster, event, PROGRAMS)[-1].id, [label] * parts)
