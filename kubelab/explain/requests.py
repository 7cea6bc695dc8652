"""Say why a request from a pod failed, from what was recorded along its path."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.lookups import LookupRecord
from kubelab.explain.packets import Failure, list_consequences
from kubelab.sim.kernel import Event


def explain_failed_request(cluster: ClusterLike, start: Event, end: Event) -> Caption | None:
    """Return the root cause, or None if the request has not failed or no cause was recorded.

    Args:
        cluster: The cluster.
        start: The event in which the client's program started.
        end: One of the program's later events.
    """
    if not end.target.startswith("tools/") or not end.detail.get("error"):
        return None
    events = list_consequences(cluster, start, end.id)
    if end.verb == "resolved":
        lookup = next(event for event in events if event.verb == "lookup")
        return LookupRecord(cluster, lookup, end.id).describe_answer()
    attempts = [one for one in events if one.target == start.target and "connects" in one.detail]
    if not attempts:
        return None
    attempt = attempts[-1]
    packets = [one for one in events if one.id >= attempt.id and "verdict" in one.detail]
    if not packets or any(one.detail.get("verdict") == "answered" for one in packets):
        return None
    cause = Failure(cluster, packets, attempt.detail["connects"], attempt.detail["port"]).explain()
    if cause is None:
        return None
    is_timeout = packets[-1].detail.get("verdict") == "timeout"
    outcome = "times out" if is_timeout else "is refused"
    title = f"The request to {end.detail['host']} {outcome}, because {cause.title}"
    return Caption(title, cause.why)
