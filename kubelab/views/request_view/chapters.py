"""The chapters of a lookup, one for each name that it tries, and those of a request."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import Event
from kubelab.views.core.stages import Stages
from kubelab.views.request_view.lookups import list_causes

# The verbs of the events in which a request starts.
PROGRAMS = ("curl", "connect")


def is_in_request(cluster: ClusterLike, event: Event) -> bool:
    """Check whether an event is part of a request, other than its lookup."""
    verbs = [one.verb for one in list_causes(cluster, event, PROGRAMS)]
    stage = next((verb for verb in verbs if verb in ("lookup", "resolved")), "")
    return verbs[-1] in PROGRAMS and stage != "lookup" and event.verb != "resolved"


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
