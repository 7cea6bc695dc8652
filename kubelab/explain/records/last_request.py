"""Find the request of the user's last action, and decide whether it has had no effect."""

from __future__ import annotations

from itertools import islice

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.actions import MAX_COMMAND_EVENTS, get_action_log
from kubelab.explain.records.passages import Passage, read_passage
from kubelab.sim.records.passages import Outcome


def find_last_request(cluster: ClusterLike, since: int, until: int) -> Passage | None:
    """Return the request of the last action between two events, if that went to the API server."""
    action = next((one for one in reversed(get_action_log(cluster).actions) if one <= until), 0)
    if action < since:
        return None
    start = cluster.trace[action - 1]
    later = islice(cluster.trace.iter_from(action), min(until - action, MAX_COMMAND_EVENTS))
    sent = (one for one in later if one.verb == "request" and one.actor == "you")
    if start.verb == "act" and "name" in start.detail:
        # A client reads the object before it applies a manifest, and may find nothing to send.
        named = [one for one in sent if one.detail.get("name") == start.detail["name"]]
        request = next((one for one in named if one.detail["method"] != "GET"), None)
        request = request or next(iter(named), None)
    else:
        request = next((one for one in sent if one.cause == action), None)
    return read_passage(cluster, request.id, until) if request else None


def is_unchanged(request: Passage) -> bool:
    """Check for a request that has succeeded, but has left its object as it was."""
    return request.outcome == Outcome.UNCHANGED or (request.verb, request.code) == ("get", 200)


def is_futile(request: Passage) -> bool:
    """Check for a request that has changed nothing, or that a deletion can have barred."""
    if request.refusal is None:
        return is_unchanged(request)
    is_barred = request.refusal.actor.part == "NamespaceLifecycle"
    return is_barred or request.refusal.reason == "AlreadyExists"
