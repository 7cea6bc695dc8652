"""The chapters of a lookup, one for each name that it tries, and those of a request."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import Event
from kubelab.views.core.stages import Stages


def _list_causes_since(cluster: ClusterLike, event: Event, verbs: tuple[str, ...]) -> list[Event]:
    """Return an event and its causes, back to the nearest one with one of the verbs."""
    chain = [event]
    while chain[-1].verb not in verbs and (cause := chain[-1].cause):
        chain.append(cluster.trace[cause - 1])
    return chain


def get_lookup_stages(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> Stages:
    chain = _list_causes_since(cluster, event, ("lookup",))
    if event.verb == "lookup":
        label = "resolv.conf"
    elif event.verb == "resolved":
        label = "Result"
    else:
        label = f"Query {1 + sum(bool(cause.detail.get('next')) for cause in chain[1:])}"
    return Stages(chain[-1].id, [label])


def get_request_stages(cluster: ClusterLike, event: Event, parts: int) -> Stages:
    if event.verb in ("lookup", "resolved"):
        label = "DNS"
    elif event.verb in ("curl", "connect", "transmit"):
        label = "Rules" if event.verb == "transmit" else "Request"
    elif event.verb == "received":
        label = "Server"
    else:
        label = "Network" if event.detail.get("kind") == "request" else "Response"
    return Stages(_list_causes_since(cluster, event, ("curl", "connect"))[-1].id, [label] * parts)
