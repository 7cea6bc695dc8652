"""Port forwarding: translate between a client's byte streams and requests to a pod.

`forward_ports` opens a session for a pod, and `forward_connect` opens a connection in it under a
number that the client chooses. The first bytes determine whether a connection carries HTTP. If so,
complete requests are assembled and delivered one at a time; other data is delivered as text when it
arrives. Each reply has a `channel` (twice the connection number) and `data`. Errors use the next
channel, and None as data closes a channel.

Upstream: portForward in pkg/kubelet/server, and portForward in containerd's internal/cri/server.
Data that a program sends without a request is not simulated.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any, NamedTuple

from kubelab.api.objects import Obj
from kubelab.network import httpwire, jupyter_proxy
from kubelab.network.kernel import LOOPBACK
from kubelab.network.payloads import HttpRequest, HttpResponse, RequestOutcome
from kubelab.node.kubelet.server.server import KubeletServer

# The connection is closed if a request grows larger than this.
MAX_REQUEST_BYTES = 4 * 1024 * 1024
# Pseudo-methods for a connection that is being opened and for data that is not HTTP.
OPENING, TEXT = "?", "-"


class ForwardSession(NamedTuple):
    """A port forwarding session, with its client and target pod.

    `left` is the number of initial connections that are still open, and the session ends when they
    have all closed. A session that starts with none lasts until the client disconnects.
    """

    reply_to: str
    token: Any
    ip: str
    pod: str
    sandbox: str
    left: int = 0


class Connection(NamedTuple):
    """A connection in a session, with its buffered input."""

    session: str
    number: int
    port: int
    buffer: bytes = b""
    ended: bool = False
    # The method of the request in flight.
    busy: str = OPENING
    # Whether the connection must be closed after the response.
    last: bool = False
    # The HTTP request in flight, as the client sent it.
    request: HttpRequest | None = None


class PortForwarder(KubeletServer):
    """The port forwarding part of `Kubelet`."""

    forwards: dict[str, ForwardSession]
    connections: dict[str, Connection]

    def start(self) -> None:
        super().start()
        self.forwards = {}
        self.connections = {}

    def forward_ports(
        self, reply_to: str, token: Any, namespace: str, pod: str, count: int
    ) -> None:
        """Open a session for a pod. `count` connections follow immediately."""
        worker = self._find_pod_worker(namespace, pod)
        if worker is None or not worker.ip or worker.sandbox is None:
            self.send_response(reply_to, token, code=404, message="pod does not exist")
            return
        if self.runtime.stopped:
            self.send_response(reply_to, token, code=500, message=self.runtime.unavailable())
            return
        key = f"{reply_to} {token}"
        where = f"{namespace}/{pod}"
        self.send_response(reply_to, token, code=101, more=True)
        self.forwards[key] = ForwardSession(
            reply_to, token, worker.ip, where, worker.sandbox.id, count
        )

    def forward_connect(self, reply_to: str, token: Any, port: int, number: int) -> None:
        """Open a connection to a port. Its data arrives through `stream_input`."""
        session = f"{reply_to} {token}"
        forward = self.forwards.get(session)
        if forward is None:
            return
        self.note(pod=forward.pod, port=port, number=number)
        key = f"{session} {number}"
        self.connections[key] = Connection(session, number, port)
        self._open_connection(key, None)

    def _open_connection(self, key: str, payload: Any) -> None:
        connection = self.connections[key]
        forward = self.forwards[connection.session]
        token = ("forward", "", key)
        # Connect from inside the pod, so that none of the node's rules apply.
        address = forward.ip
        if self.kernel.is_own(address) and self.kernel.find_listener(
            LOOPBACK, "TCP", connection.port
        ):
            # A pod on the host network shares the node's localhost.
            address = LOOPBACK
        self.kernel.open(forward.ip, address, connection.port, "TCP", payload, self.name, token)

    def forwarded_input(self, session: str, data: Any, end: bool, channel: int) -> None:
        """Buffer input for one of a session's connections."""
        key = f"{session} {channel // 2}"
        connection = self.connections.get(key)
        if connection is None or channel % 2:
            return
        more = data.encode() if isinstance(data, str) else bytes(data)
        buffer = connection.buffer + more
        self.note(pod=self.forwards[session].pod, port=connection.port)
        if len(buffer) > MAX_REQUEST_BYTES:
            self._close(key)
            return
        self.connections[key] = connection._replace(buffer=buffer, ended=connection.ended or end)
        self._deliver_buffered(key)

    def _deliver_buffered(self, key: str) -> None:
        """Deliver the next complete request, or close the connection if its input has ended."""
        connection = self.connections[key]
        if connection.busy:
            return
        data = connection.buffer
        payload: Any = None
        if data and httpwire.is_http(data):
            try:
                parser = httpwire.RequestParser(data)
            except ValueError:
                self._reject_request(key)
                return
            if parser.rest is not None:
                request = parser.build_request()
                payload = jupyter_proxy.remove_credentials(request)
                connection = connection._replace(
                    buffer=parser.rest,
                    busy=payload.method,
                    last=parser.wants_close,
                    request=request,
                )
            elif parser.expects_continue and data.endswith(b"\r\n\r\n"):
                self._send_frame(connection, 2 * connection.number, httpwire.CONTINUE)
        elif data:
            payload = data.decode("utf-8", "surrogateescape")
            connection = connection._replace(buffer=b"", busy=TEXT, request=None)
        self.connections[key] = connection
        if payload is not None:
            if isinstance(payload, HttpRequest):
                self.note(request=f"{payload.method} {payload.path}"[:120])
            self._open_connection(key, payload)
        elif connection.ended:
            self._close(key)

    def _reject_request(self, key: str) -> None:
        """Answer a malformed request with 400, as the pod's server would."""
        connection = self.connections[key]
        text = "kubelab: the request is malformed\n"
        response = HttpResponse(400, text, (("Connection", "close"), jupyter_proxy.SANDBOX))
        self._send_frame(connection, 2 * connection.number, httpwire.render(response))
        self._close(key)

    def forwarded(self, token: tuple[Any, ...], outcome: RequestOutcome) -> None:
        if token[1]:
            super().forwarded(token, outcome)
            return
        key = token[2]
        connection = self.connections.get(key)
        if connection is None:
            return
        self.note(pod=self.forwards[connection.session].pod, port=connection.port)
        if not outcome.ok:
            self.note(http_status=0)
            self._on_connection_failed(key, outcome)
            return
        if isinstance(outcome.payload, HttpResponse):
            self.note(http_status=outcome.payload.status)
        if connection.busy != OPENING:
            reply = outcome.payload
            if connection.request is not None:
                reply = jupyter_proxy.confine_reply(connection.request, reply)
            data = httpwire.serialize_reply(reply, connection.busy)
            self._send_frame(connection, 2 * connection.number, data)
        if connection.last:
            self._close(key)
            return
        self.connections[key] = connection._replace(busy="")
        self._deliver_buffered(key)

    def _send_frame(self, connection: Connection, channel: int, data: Any) -> None:
        forward = self.forwards[connection.session]
        piece = Obj(code=200, channel=channel, data=data, more=True)
        self.send(forward.reply_to, "kubelet_answered", forward.token, piece)

    def _on_connection_failed(self, key: str, outcome: RequestOutcome) -> None:
        """Close a failed connection. Only a failure to connect is reported as an error."""
        connection = self.connections[key]
        if connection.busy == OPENING:
            text = _build_forwarding_error(
                self.forwards[connection.session], connection.port, outcome.error
            )
            self.note(message=text[:200])
            self._send_frame(connection, 2 * connection.number + 1, text)
        self._close(key)

    def _close(self, key: str) -> None:
        """Close a connection, and end the session if it was the last of the initial ones."""
        connection = self.connections.pop(key)
        self.note(closed=connection.port)
        for channel in (2 * connection.number, 2 * connection.number + 1):
            self._send_frame(connection, channel, None)
        forward = self.forwards[connection.session]
        self.forwards[connection.session] = forward._replace(left=forward.left - 1)
        if forward.left == 1:
            del self.forwards[connection.session]
            self.send_response(forward.reply_to, forward.token, code=200)

    def forward_closed(self, session: str) -> None:
        """Discard a session whose client has disconnected."""
        if self.forwards.pop(session, None) is not None:
            for key in [
                key for key, connection in self.connections.items() if connection.session == session
            ]:
                del self.connections[key]


def _build_forwarding_error(forward: ForwardSession, port: int, error: str) -> str:
    """Return containerd's error for an unreachable port, which names the sandbox."""
    why = "connection refused" if error == "refused" else "i/o timeout"
    sandbox = forward.sandbox
    cuts = (0, 8, 12, 16, 20, 32)
    name = "-".join(sandbox[at:to] for at, to in pairwise(cuts))
    return (
        f"error forwarding port {port} to pod {sandbox}, uid : failed to execute portforward in "
        f'network namespace "/var/run/netns/cni-{name}": failed to connect to localhost:{port} '
        f'inside namespace "{sandbox}", IPv4: dial tcp4 127.0.0.1:{port}: connect: {why} '
        f"IPv6 dial tcp6 [::1]:{port}: connect: {why} "
    )
