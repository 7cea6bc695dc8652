"""Work out how much time a lease has left, from the events that granted and renewed it."""

from __future__ import annotations

from bisect import bisect_right

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.drawing.evidence import Fact, cite, compute, constant
from kubelab.views.core.inspection.etcd_journal import get_journal


def _find_last_event(cluster: ClusterLike, events: list[int], until: int) -> Event | None:
    index = bisect_right(events, until)
    return cluster.trace[events[index - 1] - 1] if index else None


def describe_lease(cluster: ClusterLike, event: int, lease: int) -> dict[str, Fact] | None:
    """Return a lease's `ttl` and the seconds that are `left` after an event, if they are known."""
    journal, trace = get_journal(cluster), cluster.trace
    started = _find_last_event(cluster, journal.leases.get(lease, []), event)
    if started is None:
        return None
    ttl, start = cite(started, "ttl"), cite(started, "ns")
    extended = _find_last_event(cluster, journal.lease_extensions, event)
    if extended is not None and extended.id > started.id:
        # A new leader restarts every lease, with a little extra time.
        start = compute("sum", cite(extended, "ns"), cite(extended, "leases_extended_ns"))
    now = cite(trace[event - 1], "ns")
    if event >= len(trace) and cluster.world.now != now["value"]:
        # The clock has moved on since the last event.
        now = constant(cluster.world.now)
    elapsed = compute("quotient", compute("difference", now, start), constant(SECOND))
    return {"ttl": ttl, "left": compute("max", compute("difference", ttl, elapsed), constant(0))}


def describe_remaining_ttl(cluster: ClusterLike, event: int, lease: int) -> str:
    """Describe the time that a lease has left after an event, such as `25 of 30 s left`."""
    facts = describe_lease(cluster, event, lease)
    if facts is None:
        return "attached to a lease"
    return f"lease: {facts['left']['value']:.0f} of {facts['ttl']['value']} s left"
