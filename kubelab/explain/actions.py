"""Recognize the events in which the user acts."""

from __future__ import annotations

from kubelab.sim.kernel import Event

# The status codes of requests that the API server rejects by policy. Other failures, such as 404
# Not Found and 409 Conflict, are part of normal operation.
REJECTION_CODES = (400, 403, 422, 429)


def is_user_action(event: Event) -> bool:
    """Check whether an event is an action that the user started."""
    if event.target == "faults":
        return event.verb != "start"
    if event.actor != "you" or event.cause is not None:
        return False
    changes = event.verb == "ask" and event.detail.get("method") != "GET"
    return changes or event.verb == "act" or event.target.startswith("tools/")


def is_direct_etcd_write(event: Event) -> bool:
    """Check whether the user sends a write to etcd, without going through the API server."""
    is_call = event.target == "you/etcd" and event.verb in ("call", "relay")
    return is_call and event.detail.get("method") in ("put", "txn", "delete_range")
