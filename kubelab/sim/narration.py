"""Narration for injected faults and for skipping ahead in simulated time."""

from __future__ import annotations

from typing import Any

from kubelab.sim.kernel import Event
from kubelab.sim.templates import Table, describe_component, join_object_names
from kubelab.sim.templates import tell as from_table

FAULTS: Table = {
    "partition": {
        "replaces": "You replace the partition{result}.",
        "reconnects": "You replace the partition with one of {parts:part}.",
        "pair": "You partition the network{result}.",
        "": "You partition the network into {parts:part}.",
    },
    "heal": {"": "You heal the network{result}."},
    "slow": {"": "You change the link between {between}{result}."},
    "spoil": {"": "You make the network drop {share}% of the messages from {sender} to {to}."},
    "clock": {"": "You change the speed of the clock on {member}."},
    "slow_disk": {
        "fsync_ms": "You slow down the disk of {member}{result}.",
        "": "You repair the disk of {member}.",
    },
    "add_member": {"": "You set up {member} with an empty disk."},
    "wake": {"": "You trigger the election timeout on {member} early."},
    "halt": {"": "You stop {stopped}."},
    "begin": {"": "You start {started}."},
    "start": {"": "You can now inject faults."},
}
# What fills `{result}`. A sentence about several faults leaves it out.
RESULTS: Table = {
    "partition": {"": " so that {here} can no longer reach {there}"},
    "heal": {"": ", so all components can reach each other again"},
    "slow": {"": " so that each message takes {seconds} s"},
    "slow_disk": {"": ", so that each fsync takes {fsync_ms} ms"},
    "begin": {"": ", but it exits immediately because the container runtime is not running"},
}
CLOCK: Table = {
    "start": {"": "The simulation clock starts."},
    "lapse": {
        "": (
            "Time skips ahead to {until}, past {count:periodic timer} that would have changed "
            "nothing."
        )
    },
    "suspend": {"": "The computer was asleep or busy, so the clock jumps to {until}."},
    "discard": {"": "The history before {until} is discarded to save memory."},
    "discarded": {"": "This event and its causes were discarded to save memory."},
    "skip_heartbeats": {
        "skips": "The simulator now skips heartbeats that would change nothing.",
        "": "The simulator now sends every heartbeat again.",
    },
}


def tell(event: Event, table: Table = FAULTS, *, has_result: bool = True) -> str:
    """Describe an injected fault. A full cluster passes a larger table of templates."""
    detail: Any = event.detail
    sides = [_describe_side(group) for group in detail.get("groups") or ((),)]
    values = {
        "pair": len(sides) == 2,
        "replaces": len(sides) == 2 and "reconnects" in detail,
        "here": sides[0],
        "there": sides[-1],
        "parts": len(sides),
        "between": " and ".join(map(describe_component, detail.get("between") or ())),
        "share": round(100 * detail.get("loss", 0)),
        "stopped": join_object_names(
            [describe_component(name) for name in detail.get("stopped") or ()]
        ),
        "started": join_object_names(
            [describe_component(name) for name in detail.get("started") or ()]
        ),
    }
    result = from_table(RESULTS, event, **values) if has_result else ""
    return from_table(table, event, **values, result=result) or "You inject a fault."


def describe_clock_event(event: Event) -> str:
    """Describe an event of the simulation clock, such as a skip ahead in time."""
    count = sum(event.detail.get("passed", {}).values())
    return from_table(CLOCK, event, count=count) or "Time passes."


def _describe_side(group: Any) -> str:
    """Name one side of a partition. A node's name stands for all the components on it."""
    machines = [name.partition("/")[2] for name in group if name.startswith("kernel/")]
    names = [
        *machines,
        *(describe_component(name) for name in group if not machines or "/" not in name),
    ]
    return join_object_names(names)
