"""The clients that wait in BLPOP or BRPOP for an element of a Redis list.

The simulated network has no lasting connections, so Redis cannot tell that a waiting client has
died. An element therefore stays in its list until the client whose turn it is has been told to ask
again. If that client does not come back, the next one is told.

Upstream: blocked.c in Redis, which also serves the client that has waited longest.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from kubelab.node.runtime.process import Process, Refuse

# The command is `WAIT_COMMAND LPOP|RPOP DEADLINE KEY...`, with a time in nanoseconds or 0 for none.
WAIT_COMMAND = "kubelab.wait"
ASK_AGAIN = "+AGAIN\r\n"
# A client also asks again after this long, which is how it notices that its server has gone.
HOLD_SECONDS = 20
TURN_SECONDS = 0.05
TIMER = "waiters"


class Waiter(NamedTuple):
    keys: tuple[str, ...]
    until_ns: int


class Waiters:
    """The requests that one server has not answered yet, by flow, starting with the oldest."""

    def __init__(self) -> None:
        self.flows: dict[int, Waiter] = {}

    def add(self, process: Process, flow: int, keys: list[str], deadline_ns: int) -> None:
        limit_ns = process.now + HOLD_SECONDS * 10**9
        self.flows[flow] = Waiter(tuple(keys), min(deadline_ns or limit_ns, limit_ns))

    def wake(self, process: Process, data: Mapping[str, object]) -> None:
        """Answer the first client that can have an element, and all whose time is up."""
        ready = [flow for flow, one in self.flows.items() if any(map(data.get, one.keys))]
        for flow, waiter in list(self.flows.items()):
            if flow in ready[:1] or waiter.until_ns <= process.now:
                del self.flows[flow]
                process.respond(flow, ASK_AGAIN)
        if self.flows:
            seconds = (min(one.until_ns for one in self.flows.values()) - process.now) / 1e9
            process.after(TURN_SECONDS if ready[1:] else seconds, TIMER, background=True)

    def disconnect(self, process: Process) -> None:
        for flow in self.flows:
            process.respond(flow, Refuse)
        self.flows = {}
