"""Find the events in which the scheduler hears of a pod, tries it or binds it."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import index_of
from kubelab.sim.kernel import SECOND, Event

# The events in which a pod is tried, by the built-in scheduler and by a class of the user's.
ATTEMPTS = ("schedule_one", "place_pod")


def get_event_pod(event: Event) -> str:
    """Return the pod that an event of the scheduler is about, or an empty string."""
    detail = event.detail
    if not event.target.startswith("scheduler") or "/" in event.target:
        return ""
    if event.verb in ATTEMPTS:
        return str(detail.get("pod") or "")
    if event.verb == "watched" and detail.get("kind") == "Pod" and detail.get("type") == "ADDED":
        return f"{detail.get('namespace')}/{detail.get('name')}"
    if event.verb == "response" and str(detail.get("path", "")).endswith("/binding"):
        parts = str(detail["path"]).split("/")
        return f"{parts[4]}/{parts[6]}" if len(parts) > 6 else ""
    return ""


def is_decision(event: Event) -> bool:
    """Return whether the scheduler ran a scheduling cycle in an event."""
    return event.verb == "schedule_one" and "total" in event.detail


def find_decision(cluster: ClusterLike, pod: str, until: int) -> Event | None:
    """Find the latest attempt to place a pod, if the built-in scheduler made it."""
    event = find_attempt(cluster, pod, until)
    return event if event and is_decision(event) else None


def find_attempt(cluster: ClusterLike, pod: str, until: int) -> Event | None:
    """Find the latest attempt to place a pod, ignoring earlier pods that had the same name."""
    arrivals: dict[str, int] = {}
    for event_id in index_of(cluster, "scheduling", get_event_pod).iter_backward(pod, until):
        event: Event = cluster.trace[event_id - 1]
        # A standby can hear of a pod just after the leader has placed it.
        if event.target in arrivals or any(ns - event.ns > SECOND for ns in arrivals.values()):
            break
        if is_decision(event) or event.verb == "place_pod":
            return event
        if event.verb == "watched":
            arrivals[event.target] = event.ns
    return None
