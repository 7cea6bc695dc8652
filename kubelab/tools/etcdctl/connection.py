"""Calls to the first reachable one of several endpoints, with a deadline.

Upstream: go.etcd.io/etcd/client/v3, which spreads its calls over all reachable endpoints.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field, replace

from kubelab.api.command_line import NotSimulated
from kubelab.node.kubeadm.etcd_listener import Credentials, Route
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import Obj
from kubelab.tools.etcdctl.host import ERROR, CommandFailed, Host, Message

DEADLINE_ERROR = "context deadline exceeded"
COMMAND_TIMEOUT_SECONDS = 5.0
FIRST_RETRY_SECONDS, RETRY_FACTOR = 1.0, 1.6


class CallFailed(CommandFailed):
    """Raised when etcd rejects a call or does not respond in time."""

    def __init__(self, message: str) -> None:
        super().__init__(message, ERROR)


class WorkloadEndpoint(NotSimulated):
    """Raised when the server at an endpoint is not the cluster's own etcd."""

    def __init__(self) -> None:
        super().__init__(
            "the data of an etcd that runs as a workload", "Only `endpoint health` works there."
        )


@dataclass(frozen=True)
class Connection:
    """A client for some endpoints. Each call may take up to `seconds`."""

    host: Host
    endpoints: tuple[str, ...]
    credentials: Credentials = field(default_factory=Credentials)
    seconds: float = COMMAND_TIMEOUT_SECONDS

    def narrow(self, endpoint: str) -> Connection:
        """Return a client for a single endpoint."""
        return replace(self, endpoints=(endpoint,))

    def call(self, method: str, **fields: object) -> Message:
        """Send a request and return the response. Raises CallFailed."""
        deadline_ns = self.host.get_time_ns() + round(self.seconds * SECOND)
        member = self._connect(deadline_ns)
        seconds = (deadline_ns - self.host.get_time_ns()) / SECOND
        response = self.host.exchange(member, method, Obj(fields), seconds)
        if "message" in response:
            raise CallFailed(response["message"])
        return response

    def receive(self) -> Message:
        """Wait for the next response of the watch that the last call opened."""
        return self.host.exchange("", "receive", Obj(), 0)

    def _connect(self, deadline_ns: int) -> str:
        pause, route = FIRST_RETRY_SECONDS, Route()
        while self.host.get_time_ns() < deadline_ns:
            for endpoint in self.endpoints:
                route = self.host.dial(endpoint, self.credentials)
                if route.member:
                    return route.member
                if not route.problem:
                    raise WorkloadEndpoint
            self.host.sleep(min(pause, (deadline_ns - self.host.get_time_ns()) / SECOND))
            pause *= RETRY_FACTOR
        if route.problem:
            line = {"level": "warn", "msg": "retrying of unary invoker failed"}
            line["error"] = f"connection error: transport: {route.problem}"
            self.host.write(json.dumps(line, separators=(",", ":")) + "\n", is_error=True)
        raise CallFailed(DEADLINE_ERROR)
