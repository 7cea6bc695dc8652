"""Queries that find user actions, writes and faults in a trace.

Questions look for the most recent action of a given kind, so they are not affected by earlier
actions or by a cell that was run twice.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import Any

from kubelab.cluster.cluster import Cluster
from kubelab.sim.kernel import Event

BACKGROUND_KINDS = ("Lease", "Event")


# How many of the user's most recent actions are considered.
MAX_RECENT_ACTIONS = 3


class _Rewound(dict[int, Cluster]):
    """Rewound copies by event, because rewinding takes as long as the original run."""


def fork_at(cluster: Cluster, event: int) -> Any:
    """Return a disposable copy of a cluster, rewound to an event."""
    rewound = cluster.caches.of(_Rewound)
    copy = rewound.pop(event, None)
    # If the cluster itself was rewound, its history may no longer match the cached copy.
    if copy is None or copy.trace[event - 1 : event] != cluster.trace[event - 1 : event]:
        copy = cluster.fork()
        copy.history.rewind(event)
    rewound[event] = copy
    for old in list(rewound)[:-MAX_RECENT_ACTIONS]:
        del rewound[old]
    return copy.fork()


def iter_events_after(cluster: Cluster, since: int) -> Iterator[Event]:
    """Iterate over the events after the event with the ID `since`."""
    result: Iterator[Event] = cluster.trace.iter_from(since)
    return result


def find_last(cluster: Cluster, holds: Callable[[Event], bool]) -> int:
    """Return the ID of the last event that matches a predicate, or 0."""
    return next((event.id for event in reversed(cluster.trace) if holds(event)), 0)


def find_first(cluster: Cluster, since: int, holds: Callable[[Event], bool]) -> Event | None:
    """Return the first event after `since` that matches a predicate, or None."""
    return next((event for event in iter_events_after(cluster, since) if holds(event)), None)


def is_user_namespace(namespace: object) -> bool:
    """Check whether a namespace belongs to the user and not to Kubernetes."""
    return bool(namespace) and not str(namespace).startswith("kube-")


def list_user_namespaces(cluster: Cluster) -> list[str]:
    """Return the namespaces that contain the user's pods."""
    namespaces = {str(pod["metadata"]["namespace"]) for pod in cluster.moment().list("Pod")}
    return sorted(filter(is_user_namespace, namespaces))


def find_request(cluster: Cluster, method: str, ending: str, namespace: str = "default") -> int:
    """Return the ID of the user's last request with this method and path suffix, or 0.

    If the path includes a namespace, it must be `namespace`.
    """
    return (list_requests(cluster, method, ending, namespace) or [0])[-1]


def list_requests(
    cluster: Cluster, method: str, ending: str, namespace: str = "default"
) -> list[int]:
    """Return the IDs of all of the user's requests with this method and path suffix."""

    def is_match(event: Event) -> bool:
        if event.actor != "you" or event.verb != "ask":
            return False
        path = str(event.detail.get("path", ""))
        here = "/namespaces/" not in path or f"/namespaces/{namespace}/" in path
        return event.detail.get("method") == method and path.endswith(ending) and here

    return [event.id for event in iter_events_after(cluster, 0) if is_match(event)]


def find_fault(cluster: Cluster, verb: str, component: str) -> int:
    """Return the ID of the last event that stopped (`halt`) or started (`begin`) a component, or
    0.
    """
    word = {"halt": "stopped", "begin": "started"}[verb]
    return find_last(
        cluster,
        lambda e: e.target == "faults" and e.verb == verb and component in e.detail.get(word, ()),
    )


def list_writes(cluster: Cluster, since: int, kind: str = "", method: str = "") -> list[Event]:
    """Return the write requests after an event, excluding those for Leases and Events."""
    results = []
    for event in iter_events_after(cluster, since):
        detail = event.detail
        if event.verb != "request" or not event.target.startswith("apiserver"):
            continue
        if detail.get("method", "GET") == "GET" or detail.get("kind") in BACKGROUND_KINDS:
            continue
        if (not kind or detail.get("kind") == kind) and method in ("", detail["method"]):
            results.append(event)
    return results


def list_creations(cluster: Cluster, since: int, kind: str = "Pod") -> list[Event]:
    """Return the create requests for a kind after an event, excluding subresources."""
    write_events = list_writes(cluster, since, kind, "POST")
    return [event for event in write_events if not event.detail.get("subresource")]


def list_etcd_writes(cluster: Cluster, since: int, key: str, change: str = "") -> list[Event]:
    """Return the etcd writes after an event whose keys start with `key`."""
    return [
        event
        for event in iter_events_after(cluster, since)
        if event.verb == "txn"
        and str(event.detail.get("key", "")).startswith(key)
        and change in ("", event.detail.get("change"))
    ]


def list_created_pods(
    cluster: Cluster, since: int, until: int = 0, app: str = ""
) -> list[tuple[int, str]]:
    """Return (event, name) for each pod that a controller created in the user's namespaces."""
    results = []
    for event in iter_events_after(cluster, since):
        detail = event.detail
        if until and event.id > until:
            break
        if event.verb != "request" or detail.get("method") != "POST" or detail.get("subresource"):
            continue
        if detail.get("kind") != "Pod" or not event.actor.startswith("controller-manager"):
            continue
        name = str(detail.get("stores", "")).rpartition("/")[2]
        if name and is_user_namespace(detail.get("namespace")) and name.startswith(app):
            results.append((event.id, name))
    return results


def list_resulting_pods(cluster: Cluster, event: int) -> list[tuple[int, str]]:
    """Return (event, name) for each pod that a controller created as a result of an event."""
    new_pods = list_created_pods(cluster, event) if event else []
    return [(number, name) for number, name in new_pods if event in list_ancestors(cluster, number)]


def find_scheduling_attempt(cluster: Cluster, pod: str) -> int:
    """Return the ID of the last scheduling attempt for a pod in the default namespace, or 0."""
    named = f"default/{pod}"
    return find_last(cluster, lambda e: e.verb == "schedule_one" and e.detail.get("pod") == named)


def is_user_action(event: Event) -> bool:
    """Check whether an event is a write, a fault or a repair by the user."""
    matches = event.verb == "ask" and event.detail.get("method") != "GET"
    return event.actor == "you" and (event.target == "faults" or matches)


def list_events_before_actions(cluster: Cluster, most: int = MAX_RECENT_ACTIONS) -> list[int]:
    """Return the ID of the event before each action that followed a pause, most recent first."""
    acts = filter(is_user_action, iter_events_after(cluster, 0))
    starts = [act.id - 1 for earlier, act in pairwise(acts) if act.ns - earlier.ns > 1e9]
    return starts[: -most - 1 : -1]


def find_last_before_action(cluster: Cluster, since: int) -> int:
    """Return the ID of the last event before the user's next action, or the end of the trace."""
    act = find_first(cluster, since, is_user_action)
    return act.id - 1 if act else len(cluster.trace)


def find_last_within(cluster: Cluster, since: int, seconds: float) -> int:
    """Return the ID of the last event within `seconds` of another event."""
    limit = cluster.trace[since - 1].ns + seconds * 1e9
    later = find_first(cluster, since, lambda event: event.ns > limit)
    return later.id - 1 if later else len(cluster.trace)


def find_nearest(cluster: Cluster, event: int, *verbs: str) -> tuple[int, ...]:
    """Find the closest event with one of these verbs, among an event and its ancestors."""
    chain = [event, *list_ancestors(cluster, event)] if event else []
    return tuple(number for number in chain if cluster.trace[number - 1].verb in verbs)[:1]


def list_bound_pods(cluster: Cluster) -> list[str]:
    """Return the names of the pods that the scheduler has bound."""
    return [
        str(event.detail.get("name"))
        for event in list_writes(cluster, 0, "Pod", "POST")
        if event.detail.get("subresource") == "binding" and event.actor.startswith("scheduler")
    ]


def get_seconds_between(cluster: Cluster, one: int, other: int) -> float:
    """Return the simulated time between two events, in seconds."""
    return float((cluster.trace[other - 1].ns - cluster.trace[one - 1].ns) / 1e9)


def list_ancestors(cluster: Cluster, event: int) -> list[int]:
    """Return the IDs of the events that led to an event, closest first."""
    chain = []
    cause = cluster.trace[event - 1].cause
    while cause:
        chain.append(cause)
        cause = cluster.trace[cause - 1].cause
    return chain
