"""Recognize the events in which the user acts."""

from __future__ import annotations

import re

from kubelab.sim.kernel import Event

# The status codes of requests that the API server rejects by policy. Other failures, such as 404
# Not Found and 409 Conflict, are part of normal operation.
REJECTION_CODES = (400, 403, 422, 429)
NODE_COMMAND_VERBS = ("shell", "login", "login_input")
# A command in a container begins a story if it changes something. One that only looks does not.
CHANGING_EXEC = re.compile(
    r"exec session that runs `.*(\b(rm|mv|touch|p?kill|killall)\s|\s>+ ?/(?!dev))"
)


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


def is_action(event: Event) -> bool:
    """Check whether an event is something that the user did, and so can begin a story."""
    if event.actor != "you":
        return False
    if event.target == "load" or event.verb in ("join", "operate"):
        return event.cause is None
    if event.verb in NODE_COMMAND_VERBS:
        return event.detail.get("command") not in (None, "", "exit")
    if event.verb == "ask" and CHANGING_EXEC.search(str(event.detail.get("what"))):
        return True
    is_question = str(event.detail.get("path", "")).endswith("reviews")
    return (is_user_action(event) and not is_question) or is_direct_etcd_write(event)
