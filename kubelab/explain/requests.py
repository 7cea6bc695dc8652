"""Say why a request from a pod failed, from what was recorded along its path."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.lookups import LookupRecord
from kubelab.explain.packets import Failure, list_consequences, name_root_cause, shorten
from kubelab.explain.problems import Problems
from kubelab.sim.kernel import Event
from kubelab.sim.reasons import Subject

PROXY_ERRORS = (502, 503, 504)


def explain_failed_request(cluster: ClusterLike, start: Event, end: Event) -> Caption | None:
    """Return the root cause, or None if the request has not failed or no cause was recorded.

    Args:
        cluster: The cluster.
        start: The event in which the client's program started.
        end: One of the program's later events.
    """
    detail = end.detail
    has_failed = detail.get("error") or detail.get("status") in PROXY_ERRORS
    if not end.target.startswith("tools/") or not has_failed:
        return None
    events = list_consequences(cluster, start, end.id)
    if end.verb == "resolved":
        lookup = next(event for event in events if event.verb == "lookup")
        return LookupRecord(cluster, lookup, end.id).describe_answer()
    if not detail.get("error"):
        outcome, cause = f"gets HTTP {detail['status']}", _explain_proxy_error(cluster, events)
    else:
        packets = _list_last_attempt(events, "connects")
        if not packets or any(one.detail.get("verdict") == "answered" for one in packets):
            return None
        attempt = next(one.detail for one in events[::-1] if "connects" in one.detail)
        problems = Problems(cluster, packets[0].id)
        cause = Failure(problems, packets, attempt["connects"], attempt["port"]).explain()
        outcome = "times out" if packets[-1].detail["verdict"] == "timeout" else "is refused"
    if cause is None:
        return None
    return Caption(
        f"The request to {detail['host']} {outcome}, because {cause.title}",
        cause.why,
        is_failure=True,
    )


def _list_last_attempt(events: list[Event], key: str) -> list[Event]:
    """Return what became of the packets since the last event with a key in its detail."""
    since = max((one.id for one in events if key in one.detail), default=0)
    return [one for one in events if 0 < since <= one.id and "verdict" in one.detail]


def _explain_proxy_error(cluster: ClusterLike, events: list[Event]) -> Caption | None:
    """Explain an error page of an Ingress or a Gateway, as opposed to one of the application."""
    routed = next(
        (one for one in events if "route" in one.detail and "service" in one.detail), None
    )
    if routed is None:
        return None
    service, problems = routed.detail["service"], Problems(cluster, routed.id)
    attempts = [one.detail["asks"] for one in events if "asks" in one.detail]
    if not attempts:
        name, problem = f"Service {shorten(service)}", problems.find(Subject("Service", service))
        if problem is None:
            return None
        if problem.reason == "missing":
            return Caption(f"its route leads to {name}, which does not exist")
        return Caption(f"{name} has no ready endpoints", name_root_cause(problem))
    replies = [one for one in events if one.target == routed.target and one.verb == "answered"]
    packets = _list_last_attempt(events, "asks")
    if not (packets and replies and replies[-1].detail.get("error")):
        return None
    address, _, port = attempts[-1].rpartition(":")
    return Failure(Problems(cluster, packets[0].id), packets, address, int(port)).explain()
