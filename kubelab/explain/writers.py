"""Find the request behind a write to etcd, and the component that sent it."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain, islice

from kubelab.sim.kernel import Event
from kubelab.sim.trace import Trace

MAX_CAUSES = 60
# The number of causes, and then of other events, to search for the call that proposed an entry.
MAX_SEARCHED_CAUSES, MAX_SEARCHED_EVENTS = 8, 20_000


def iter_causes(trace: Trace, event: Event) -> Iterator[Event]:
    """Yield an event and then its nearest causes."""
    for _ in range(MAX_CAUSES):
        yield event
        if not event.cause:
            return
        event = trace[event.cause - 1]


def _find_proposal(trace: Trace, apply: Event) -> Event | None:
    """Return the call that proposed an applied entry.

    It need not be a cause of `apply`: after packet loss, or when entries are batched, a heartbeat
    or another client's write can be what commits the entry.
    """
    client, call_id = apply.detail["client"], apply.detail["call_id"]
    causes = iter_causes(trace, apply)
    first = max(apply.id - MAX_SEARCHED_EVENTS, trace.begins)
    earlier = (trace[index] for index in reversed(range(first, apply.id - 1)))
    for event in chain(islice(causes, MAX_SEARCHED_CAUSES), earlier):
        if event.actor == client and event.detail.get("call_id") == call_id:
            if event.target.startswith("etcd"):
                return event
    return None


def trace_request(trace: Trace, event: Event) -> list[Event]:
    """Return the messages that carried a write to etcd, in order.

    These are a client's request to the API server and the API server's call to etcd, or just a call
    to etcd. There are none if etcd acted on its own because a lease expired.
    """
    messages: list[Event] = []
    current = None if event.detail.get("expired") else event
    while current is not None and current.verb != "watch_response":
        if current.verb == "request":
            return [current, *messages]
        if (
            not messages
            and current.target.startswith("etcd")
            and not current.actor.startswith("etcd")
        ):
            messages = [current]
            if not current.actor.startswith("apiserver"):
                break
        if current.verb == "apply" and not messages and "call_id" in current.detail:
            current = _find_proposal(trace, current)
        elif current is event and current.verb == "apply" and "client" not in current.detail:
            break
        else:
            current = trace[current.cause - 1] if current.cause else None
    return messages


def find_writer(trace: Trace, event: Event) -> str:
    """Return the component that requested a write, which is rarely the API server itself."""
    return name_writer(trace_request(trace, event), event)


def name_writer(messages: list[Event], event: Event) -> str:
    if not messages:
        client = event.verb == "apply" and event.detail.get("client")
        return "you" if client == "you/etcd" else str(client or event.target)
    request = messages[0]
    if (
        request.actor == "kubelets"
        and request.detail.get("kind") in ("Node", "Lease")
        and request.detail.get("name")
    ):
        # One component stands for the kubelets of a large cluster.
        return f"kubelet/{request.detail['name']}"
    return "you" if messages[0].actor == "you/etcd" else messages[0].actor
