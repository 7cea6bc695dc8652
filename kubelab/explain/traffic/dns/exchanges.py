"""Pair each query that a resolver has sent with its packets, its server's work and its result."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from kubelab.sim.kernel import Event


@dataclass
class Exchange:
    """One query, from the moment that it is sent.

    Attributes:
        sender: The resolver's event that sent it.
        place: Its index in that event's `sent`.
        events: The events in which kernels and servers handled it.
        result: The event in which the resolver got the response or gave up, unless it is in flight.
        latest: The ID of the latest event that concerns it, or 0 if it has not left yet.
    """

    sender: Event
    place: int
    name: str
    type: str
    server: str
    events: list[Event] = field(default_factory=list)
    result: Event | None = None
    latest: int = 0

    @property
    def response(self) -> Event | None:
        """The event in which a server put the response together."""
        return next((one for one in reversed(self.events) if "records" in one.detail), None)


def pair_queries(events: Iterable[Event]) -> list[Exchange]:
    """Sort the events of lookups, which must be in order, into the queries that were sent."""
    exchanges: list[Exchange] = []
    # The queries that each of the resolver's events sent, and the query of each other event.
    sent: dict[int | None, list[Exchange]] = {}
    owners: dict[int | None, Exchange | None] = {}
    for event in events:
        is_resolver = event.target.startswith("resolver/")
        is_known = event.cause in owners or (is_resolver and event.verb == "lookup")
        if not is_known or event.verb == "resolved" or is_side_effect(event):
            continue
        owner = owners.get(event.cause)
        if event.cause in sent:
            owner = _find_owner(event, sent[event.cause])
        owners[event.id] = owner
        if owner:
            owner.latest = event.id
        if is_resolver:
            for closed in _list_closed(event, owner, exchanges):
                closed.result = event
            rows = enumerate(event.detail.get("sent") or ())
            sent[event.id] = [Exchange(event, place, *row[:3]) for place, row in rows]
            exchanges += sent[event.id]
        elif owner and event.verb != "needed":
            owner.events.append(event)
    return exchanges


def _find_owner(event: Event, sent: list[Exchange]) -> Exchange | None:
    """Packets leave, and their timers expire, in the order in which the queries were sent."""
    if event.verb == "transmit":
        return next((one for one in sent if not one.events), None)
    for one in sent:
        has_expired = any(x.verb == "expire" and x.cause == event.cause for x in one.events)
        if not (one.result or has_expired):
            return one
    return None


def _list_closed(event: Event, owner: Exchange | None, exchanges: list[Exchange]) -> list[Exchange]:
    detail = event.detail
    if event.verb == "next_round" and detail.get("rcode"):
        # musl gives up on all of a name's queries at once.
        return [one for one in exchanges if one.name == detail["name"] and not one.result]
    return [owner] if owner and (detail.get("rcode") or detail.get("truncated")) else []


def is_side_effect(event: Event) -> bool:
    """Check whether an event that a packet caused is not on the packet's path.

    In a large cluster, the first packet to a node starts its components, which then call the API
    server. The packet itself continues from the `needed` event.
    """
    if event.target.startswith("apiserver"):
        return event.actor.startswith(("kubelet", "kube-proxy/", "kube-network-policies/"))
    is_agent = event.target.startswith(("kubelets", "kube-proxy/", "kube-network-policies/"))
    return event.verb in ("start", "announce") or (
        is_agent and event.verb not in ("needed", "received")
    )
