"""Streams between clients and kubelets: logs, exec, attach and port forwarding.

`pod_location.py` sends the request to the kubelet, and the client's call stays open until the
kubelet replies. A streaming call (a followed log or an upgraded connection) gets its response when
the kubelet accepts it. After that, the client receives `watched(call, "DATA", piece)` messages
until `closed(call)`. Each piece has `data` and a `channel`: 1 for stdout, 2 for stderr and 3 for
the final Status. The client sends data with `stream_input`.

A port-forward stream carries many connections, each opened by `stream_connect`. Connection i uses
channel 2i for data and 2i + 1 for errors. A `data` value of None closes a channel.

Upstream: UpgradeAwareHandler in apimachinery's util/proxy, the API server's
generic/rest/streamer.go, and the kubelet's HTTP server.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj, get
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.handlers import decoding
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.housekeeping import HousekeepingMixin
from kubelab.control_plane.apiserver.streaming import status as endings
from kubelab.network.payloads import HttpResponse

STATUS_CHANNEL = 3
# HTTP 101 Switching Protocols, which the server relays from the kubelet to the client.
SWITCHING_PROTOCOLS = 101
KUBELET_PORT = 10250
KUBELET_PATHS = {
    "container_logs": "containerLogs",
    "exec_in": "exec",
    "attach_to": "attach",
    "forward_ports": "portForward",
}


class Stream(NamedTuple):
    """An open stream between a client and a kubelet."""

    client: str
    call_id: int
    kubelet: str
    ports: bool = False
    command: tuple[str, ...] = ()
    # Whether the client uses the v5 protocol (see `status.py`).
    newest: bool = False


class StreamingMixin(HousekeepingMixin):
    """The `APIServer` mixin that relays streams between clients and kubelets."""

    pending: dict[int, PendingRequest]

    def start_housekeeping(self) -> None:
        """Initialize the state, with no open streams."""
        super().start_housekeeping()
        self.streams: dict[int, Stream] = {}
        # Recent quota reservations, as (expiry time, amounts in billionths), by quota.
        self.reserved: dict[str, tuple[int, Obj]] = {}

    def _finish_request(self, pending: PendingRequest, response: Response) -> None:
        """Respond to a request. Implemented by `APIServer`."""
        raise NotImplementedError

    def ask_peer(self, pending: PendingRequest, target: str, verb: str, *args: Any) -> None:
        """Send a message to another component. Implemented by `APIServer`."""
        raise NotImplementedError

    def stop_streams(self) -> None:
        """Close all streams at both ends."""
        for token, stream in self.streams.items():
            self.send(stream.client, "closed", stream.call_id)
            self.send(stream.kubelet, "stream_closed", self.name, token)

    def kubelet_answered(self, token: int, answer: Obj) -> None:
        """Handle a kubelet's reply, or the next chunk of a stream."""
        self.note(code=answer["code"])
        if answer.get("message"):
            self.note(message=str(answer["message"])[:120])
        stream = self.streams.get(token)
        pending = self.pending.get(token)
        if stream is None and pending is not None:
            stream = self._handle_first_reply(pending, answer)
        if stream is not None:
            self._forward_chunk(token, stream, answer)

    def _handle_first_reply(self, pending: PendingRequest, answer: Obj) -> Stream | None:
        """Handle a kubelet's first reply, and return the stream if it opens one."""
        code = answer["code"]
        if code == SWITCHING_PROTOCOLS:
            return self.open_stream(pending, SWITCHING_PROTOCOLS)
        if code != 200:
            if endings.uses_stream_translator(pending) and pending.route.subresource != "log":
                stream = self.open_stream(pending, SWITCHING_PROTOCOLS)
                self._forward_chunk(pending.token, stream, endings.build_in_stream_error(answer))
            else:
                self._finish_request(pending, endings.build_error_response(pending, answer))
        elif pending.route.subresource == "proxy":
            self._finish_request(pending, _to_proxy_response(answer["payload"]))
        elif not answer.get("more"):
            headers = Obj({"Content-Type": "text/plain"})
            self._finish_request(pending, Response(200, headers, answer.get("text", "")))
        else:
            return self.open_stream(pending, 200)
        return None

    def open_stream(self, pending: PendingRequest, status: int) -> Stream:
        """Respond to the client and turn its call into a stream."""
        command = pending.request.query.get("command") or ()
        stream = Stream(
            pending.client,
            pending.call_id,
            f"kubelet/{pending.node}",
            pending.route.subresource == "portforward",
            (command,) if isinstance(command, str) else tuple(command),
            endings.uses_stream_translator(pending),
        )
        self.streams[pending.token] = stream
        headers = Obj({"Content-Type": "text/plain"}) if status == 200 else EMPTY
        self._finish_request(pending, Response(status, headers, None))
        return stream

    def _forward_chunk(self, token: int, stream: Stream, answer: Obj) -> None:
        """Forward a chunk to the client, and close the stream if it is the last one."""
        for channel, data in endings.iter_output(answer):
            self._send_to_client(stream, channel, data)
        if answer.get("more"):
            return
        self.note(ends=True)
        del self.streams[token]
        if not stream.ports:
            self._send_to_client(
                stream,
                STATUS_CHANNEL,
                endings.build_exit_status(answer, stream.command, stream.newest),
            )
        self.send(stream.client, "closed", stream.call_id)

    def _send_to_client(self, stream: Stream, channel: int, data: Any) -> None:
        self.send(stream.client, "watched", stream.call_id, "DATA", Obj(channel=channel, data=data))

    def stream_input(
        self, client: str, call_id: int, data: Any, end: bool, channel: int = 0
    ) -> None:
        """Forward a client's input to the kubelet. `end` marks the end of the input."""
        self.note(bytes=len(data), channel=channel, end=end)
        self._send_to_kubelet(client, call_id, "stream_input", data, end, channel)

    def stream_connect(self, client: str, call_id: int, port: int, number: int) -> None:
        """Open a new connection within a port-forward stream."""
        self.note(port=port, number=number)
        self._send_to_kubelet(client, call_id, "forward_connect", port, number)

    def _send_to_kubelet(self, client: str, call_id: int, verb: str, *args: Any) -> None:
        """Send a message to the kubelet that serves a client's stream."""
        for token, stream in self.streams.items():
            if (stream.client, stream.call_id) == (client, call_id):
                self.note(kubelet=stream.kubelet)
                self.send(stream.kubelet, verb, self.name, token, *args)

    def end_stream(self, client: str, call_id: int) -> bool:
        """Close a client's stream, and return whether it had one."""
        for token, stream in list(self.streams.items()):
            if (stream.client, stream.call_id) == (client, call_id):
                del self.streams[token]
                self.send(stream.kubelet, "stream_closed", self.name, token)
                return True
        return False

    def close_kubelet_streams(self, kubelet: str) -> None:
        """Close all streams of a kubelet that has exited."""
        for token, stream in list(self.streams.items()):
            if stream.kubelet == kubelet:
                self.on_kubelet_unreachable("", token, "refused")

    def on_kubelet_unreachable(self, verb: str, token: int, reason: str) -> None:
        """Fail a request or close its stream because the kubelet is unreachable."""
        pending = self.pending.get(token)
        stream = self.streams.pop(token, None)
        if stream is not None:
            self.send(stream.client, "closed", stream.call_id)
        if pending is None:
            return
        address = get(pending.node_object, "status", "addresses", 0, "address") or pending.node
        where = f"{address}:{KUBELET_PORT}"
        cause = "connect: connection refused" if reason == "refused" else "i/o timeout"
        dial = f"dial tcp {where}: {cause}"
        route = pending.route
        if endings.uses_stream_translator(pending) and route.subresource != "log":
            stream = self.open_stream(pending, SWITCHING_PROTOCOLS)
            failed = Obj(code=500, message=f"error dialing backend: {dial}", own=True)
            self._forward_chunk(token, stream, failed)
            return
        container_path = f"{route.namespace}/{route.name}/{pending.container}"
        path = f"https://{where}/{KUBELET_PATHS.get(verb, '')}/{container_path}"
        self._finish_request(pending, endings.build_unreachable_response(pending, dial, path))


def is_upgrade_request(pending: PendingRequest) -> bool:
    """Check whether the client requested a connection upgrade."""
    return "upgrade" in decoding.get_header(pending.request, "Connection").lower()


def _to_proxy_response(payload: Any) -> Response:
    """Convert the reply of a proxied program to a response."""
    if not isinstance(payload, HttpResponse):
        return Response(200, Obj({"Content-Type": "text/plain"}), str(payload or ""))
    headers = {"Content-Type": "text/plain; charset=utf-8", **dict(payload.headers)}
    return Response(payload.status, Obj(headers), payload.body)
