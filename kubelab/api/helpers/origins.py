"""Attribute a component's actions to the writes behind the objects in its initial list.

A watching component sees each change as it happens, so the change is the cause of its reaction. An
initial list, however, delivers many separately written objects at once. In that case, the cause is
the object's write if it happened after the event that started the component. For example, a
Deployment applied while the controllers are starting gets its pods because it was applied, whereas
a restarted controller does its work because it was restarted.

This information is used only for the trace and for time skips. No component bases a decision on it.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable
from typing import Any

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get
from kubelab.api.rest import Response
from kubelab.sim.kernel import World, parse_timestamp
from kubelab.sim.records.passages import PASSAGES_KEY


def find_root_cause(world: World, number: int | None) -> int:
    """Return the ID of the event at the root of an event's causal chain, or 0 if there is none."""
    if not number:
        return 0
    if number == len(world.trace) + 1:
        # The event being handled is not in the trace yet, regardless of the current cause.
        return world.trace.get_root_cause_id(world.cause) if world.cause else number
    return world.trace.get_root_cause_id(number)


def find_write_event(world: World, revision: int) -> int | None:
    """Return the ID of the event that stored a revision on the first etcd member that has it."""
    first: Any = world.components.get("etcd-1")
    for name in ("etcd-1", *(first.raft.members if first is not None else ())):
        written: Any = getattr(world.components.get(name), "written", ())
        index = bisect_left(written, (revision, 0))
        if index < len(written) and written[index][0] == revision:
            return int(written[index][1])
    return None


def find_redacted_error(world: World, response: Response) -> dict[str, str]:
    """Return the reason and message of the response being delivered, without a Secret's values."""
    cause = world.cause or 0
    records = world.trace[cause - 1].detail.get(PASSAGES_KEY) if cause > world.trace.begins else ()
    errors = [one for one in records or () if one.get("code") == response.status]
    if len(errors) == 1 and "message" in errors[0]:
        return {"reason": errors[0]["reason"], "message": errors[0]["message"]}
    if not errors and response.reason in ("NotFound", "AlreadyExists", "Conflict"):
        # The server keeps no record of a component's lost race, whose message has only a name.
        return {"reason": response.reason, "message": response.message}
    return {"message": f"status {response.status}"}


def was_bound_before_history(world: World, pod: Obj | None) -> bool:
    """Check whether a pod got its node before the cluster was opened or its history was trimmed."""
    trace = world.trace
    if not get(pod, "spec", "nodeName") or not (trace.begins or world.is_reopened):
        return False
    assert pod is not None
    scheduled = get_condition(pod, "PodScheduled").get("lastTransitionTime")
    first = trace[min(trace.begins, len(trace) - 1)]
    return bool(scheduled and parse_timestamp(scheduled) <= first.ns)


def get_stored_version(world: World, kind: Kind, namespace: str, name: str) -> str | None:
    """Return the resourceVersion that etcd has for a namespaced object.

    The result is empty if the object does not exist, and None if the world has no etcd.
    """
    member: Any = world.components.get("etcd-1")
    if member is None:
        return None
    records, *_ = member.store.read_window(f"{kind.prefix}{namespace}/{name}".encode(), b"", 0)
    return str(records[0].mod_revision) if records else ""


def has_writes(world: World) -> bool:
    """Check whether anything has been stored since the simulation started."""
    return bool(getattr(world.components.get("etcd-1"), "written", True))


def find_write_after(world: World, obj: Obj, since: int) -> int | None:
    """Return the ID of the event that wrote this version of an object, if it is after `since`."""
    event_id = find_write_event(
        world, int(get(obj, "metadata", "resourceVersion", default="0") or 0)
    )
    return event_id if event_id is not None and event_id > since else None


def find_silencing_fault(world: World, name: str, servers: Iterable[str]) -> int | None:
    """Return the ID of the fault that keeps a component from reporting to the API, or None.

    The component may be stopped or partitioned, or the API servers or etcd may be down. If all of
    them have recovered, the most recent such fault is returned.
    """
    faults: Any = world.components.get("faults")
    if faults is None:
        return None
    first: Any = world.components.get("etcd-1")
    concerned = (name, *servers, *getattr(first, "members", ()))
    stopped = [
        component
        for component in concerned
        if getattr(world.components.get(component), "stopped", True)
    ]
    if name not in stopped and all(world.links.is_partitioned(name, server) for server in servers):
        return int(faults.cut)
    events = [
        faults.last.get(component)
        for component in ([name] if name in stopped else stopped or concerned)
    ]
    if not stopped:
        events.append(faults.cut)
    return max((event for event in events if event), default=None)


def find_recovery_event(world: World, since: int | None) -> int | None:
    """Return the ID of the event that healed the network, if it is after `since`."""
    mended = getattr(world.components.get("faults"), "mended", None)
    return mended if mended and mended > (since or 0) else None
