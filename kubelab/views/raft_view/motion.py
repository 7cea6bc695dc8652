"""What moves while the Raft view plays: the messages in flight, and the members' timers."""

from __future__ import annotations

from typing import Any, TypedDict

from kubelab.sim.kernel import SECOND, SENDER, TARGET, TIME, VERB, World
from kubelab.sim.links import DEFAULT_NS, MS
from kubelab.views.core.drawing.evidence import compute, constant

# At normal speed, a message travels for this many real seconds.
TRAVEL_SECONDS = 0.8
# Simulated seconds per real second while no message is in flight.
ELECTION_PACE, QUIET_PACE = 0.3, 1.0


class Flight(TypedDict):
    """A message between two members that has been sent, but not delivered yet."""

    source: str
    target: str
    verb: str
    arrival_ns: int
    latency_ns: int


def list_flights(world: World, members: list[str]) -> list[Flight]:
    """List the messages between members, in the order of their arrival."""
    queued = (*world.work, *world.periodic) if members[1:] else ()
    entries = [one for one in queued if one[TARGET] in members and one[SENDER] in members]
    return [
        Flight(
            source=entry[SENDER],
            target=entry[TARGET],
            verb=entry[VERB],
            arrival_ns=entry[TIME],
            latency_ns=world.links.overrides.get((entry[SENDER], entry[TARGET])) or DEFAULT_NS,
        )
        for entry in sorted(entries)
        if entry[SENDER] != entry[TARGET]
    ]


def run_timer(member: dict[str, Any], now_ns: int) -> dict[str, Any]:
    """Return a member as it is at a time between two events."""
    if not member["left_ms"]:
        return member
    *facts, timer = member["facts"]
    due, then = timer["inputs"]
    left = compute("milliseconds left", due, constant(now_ns))
    share = member["share"] * left["value"] * MS / (due["value"] - then["value"])
    return {**member, "left_ms": left["value"], "share": round(share, 3), "facts": [*facts, left]}


def get_pace(data: dict[str, Any]) -> float:
    """Return how many simulated seconds Play covers per second. It slows down for messages."""
    pace = QUIET_PACE if data["leader"] and not data["cut"] else ELECTION_PACE
    return float(
        min([pace, *(one["latency_ns"] / SECOND / TRAVEL_SECONDS for one in data["flights"])])
    )
