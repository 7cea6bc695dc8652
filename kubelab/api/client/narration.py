"""Narration shared by all API clients, and narration for custom controllers.

The shared templates cover requests, watches and leader election. Other components fall back on them
for events that their own tables don't describe.
"""

from __future__ import annotations

from typing import Any

from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import get_reason
from kubelab.sim.templates import Table, default_sentence
from kubelab.sim.templates import tell as from_table

DEPOSED = "{who} stops leading and {afterward} because it could not renew its Lease in time."
CLIENT: Table = {
    "start": {"": "{who} starts and begins to list and watch its resources on the API server."},
    "elect": {
        "deposed": DEPOSED,
        "leads": "{who} tries to renew its leader election Lease.",
        "": "{who} tries to read the leader election Lease.",
    },
    "response": {
        "listed": ("{who} lists {kind} objects and gets {listed} at revision {revision}."),
        "unlisted": "{who} lists {kind} objects and gets none at revision {revision}.",
        "refused_watch": "{who} cannot watch {watching} objects: {message:…}.",
        "watching": "{who} starts watching {watching} objects.",
        "elected": "{who} acquires the Lease and becomes the leader.",
        "deposed": DEPOSED,
        "holder": "{who} stays on standby because {holder} holds the Lease.",
        "message": "{who} receives an error for its request to {request}: {message:…}.",
        "request": "{who} gets confirmation that its request to {request} succeeded.",
        "": "{who} ignores a response that it no longer needs.",
    },
    "watched": {
        "added": "{who} receives a watch event: {object} was created.",
        "modified": "{who} receives a watch event: {object} was modified.",
        "deleted": "{who} receives a watch event: {object} was deleted.",
        "bookmark": (
            "{who} receives a bookmark: its watch on {kind} objects has reached revision "
            "{revision}."
        ),
        "error": "{who} has to list {kind} objects again because its watch failed: {message:…}.",
        "": "{who} ignores an event from a watch that it has already closed.",
    },
    "undelivered": {
        "timeout": "{who} times out waiting for the API server and will retry.",
        "unanswered": "{who} cannot connect to the API server and will retry.",
        "": "{who} notices that the API server has closed the connection.",
    },
    "closed": {"": "{who} loses a connection to the API server and will reconnect."},
    "events_wanted": {
        "events": (
            "{who} writes {events:Event} that it had held back until a client asked for Events."
        ),
        "": "{who} has no more Events to write for a client that asked for them.",
    },
    "reconnect": {"": "{who} tries to reconnect to the API server."},
}

# Templates for a custom controller that the user wrote.
OPERATOR: Table = {
    "set_guard": {"": "{who} is now checked for endless loops."},
    "send_on": {"": "{who} resumes after being rate limited to 20 requests per second."},
    "requeue": {"key": "{who} requeues {key} after a delay."},
    "sync": {
        "error": "{who} raises an error on line {line} and will retry: {error:…}.",
        "acts": "{who} reconciles {key} (desired {desired}, current {current}): {act:…}.",
        "act": "{who} reconciles {key}: {act:…}.",
        "desired": "{who} has nothing to do for {key} (desired {desired}, current {current}).",
        "key": "{who} has nothing to do for {key}.",
    },
}

# Templates for a real program that uses a served cluster.
OUTSIDE: Table = {
    "start": {"": "{who} connects from outside the simulation."},
    "ask": {
        "inferred": "{who} sends a request to {request}, probably due to {inferred} (inferred).",
        "request": "{who} sends a request to {request}.",
    },
    "watched": {"is_data": "{who} receives data on channel {channel} of its stream."},
    "closed": {"": "{who} loses a connection to the API server."},
    "undelivered": {"": "{who} cannot reach an API server."},
    "close": {"": "{who} closes a stream or watch."},
    "write": {"": "{who} writes {bytes:byte} to an open stream."},
    "connect": {"": "{who} opens a connection to forwarded port {port}."},
}

VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete", "GET": "get"}


def describe_client_event(event: Event) -> str:
    """Describe a request, watch or leader election event."""
    sentence = from_table(CLIENT, event, **derive_values(event.detail))
    return sentence or default_sentence(event)


def describe_operator_event(event: Event) -> str:
    """Describe an event that a custom controller handled."""
    acts = "act" in event.detail and "desired" in event.detail
    return from_table(OPERATOR, event, acts=acts) or describe_client_event(event)


def describe_outside_event(event: Event) -> str:
    """Describe an event of a real program."""
    detail, who = event.detail, event.target.partition("/")[2]
    who += f" ({detail['account']})" if "account" in detail else ""
    request = derive_values(detail)["request"]
    if detail.get("watches"):
        request = request.replace("get", "watch", 1)
    sentence = from_table(OUTSIDE, event, who=who, request=request, is_data="channel" in detail)
    return sentence or describe_client_event(event)


def derive_values(detail: Any) -> dict[str, Any]:
    """Derive the extra conditions and placeholder values that the templates need."""
    name, namespace = detail.get("name") or "", detail.get("namespace") or ""
    prefix = f"{namespace}/" if namespace not in ("", "default") else ""
    return {
        str(detail.get("type", "")).lower(): True,
        "object": f"{detail.get('kind')} {prefix}{name}" if name else None,
        "unlisted": detail.get("listed") == 0,
        "refused_watch": "message" in detail,
        "elected": get_reason(detail) == DecisionReason.LEAD,
        "deposed": get_reason(detail) == DecisionReason.STOP_LEADING,
        "afterward": "stands by" if detail.get("keeps_running") else "restarts",
        "timeout": detail.get("why") == "timeout",
        "request": describe_request(detail) if "path" in detail else None,
    }


def describe_request(detail: Any) -> str:
    """Summarize a request, such as `patch pods/web-1/status` or `get nodes`."""
    method, path = str(detail.get("method", "GET")), str(detail["path"]).partition("?")[0]
    parts = path.strip("/").split("/")
    # Skip /api/v1 or /apis/GROUP/VERSION, and then namespaces/NAME if it is present.
    rest = parts[2:] if parts[0] == "api" else parts[3:] if parts[0] == "apis" else []
    if len(rest) > 2 and rest[0] == "namespaces" and rest[2] not in ("finalize", "status"):
        rest = rest[2:]
    if detail.get("created") and len(rest) == 1:
        rest = [*rest, detail["created"]]
    return f"{VERBS.get(method, method)} {'/'.join(rest) or path}"
