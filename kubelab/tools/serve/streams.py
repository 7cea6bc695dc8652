"""Stream watches, logs, exec, attach and port forwarding over a socket.

Watches and logs are sent as HTTP chunks or WebSocket messages. Exec, attach and port forwarding
upgrade the connection to a wire (see `channels.py`). One thread per connection polls the client,
forwards its input and sends the pod's output. A disconnect or protocol violation ends only that
client's stream.

Upstream: apimachinery's util/remotecommand, util/portforward and util/httpstream, and apiserver's
util/wsstream.
"""

from __future__ import annotations

import base64
import contextlib
import json
import select
import socket
import ssl
import time
from typing import Any
from urllib.parse import parse_qs

from kubelab.api import errors
from kubelab.api.rest import Response
from kubelab.tools.serve.channels import (
    END,
    OUTPUT,
    PORTS_PROTOCOLS,
    PROTOCOLS,
    RESIZE_PROTOCOLS,
    SPDY_PORTS,
    SPDY_PROTOCOLS,
    TUNNEL,
    V5_PROTOCOL,
    SpdyWire,
    WebSocketWire,
    Wire,
    encode_port,
    encode_status,
)
from kubelab.tools.serve.websocket import (
    BINARY,
    CLOSE,
    PING,
    PONG,
    PROTOCOL_ERROR,
    TEXT,
    FrameDecoder,
    accept_token,
    close_frame,
    encode_frame,
)

TICK_SECONDS = 0.01
# The timeout for a client that stops reading, and the time allowed for it to close.
TIMEOUT_SECONDS = 30
CLOSE_TIMEOUT_SECONDS = 1
# Enough virtual time for a message and its response to be delivered.
ARRIVAL_SECONDS = 0.05
READ_BYTES = 64 * 1024


class StreamingResponse:
    """A streaming response, sent as HTTP chunks or, on request, as WebSocket messages."""

    def __init__(self, handler: Any, media: str, *, text: bool = False) -> None:
        self.frames = FrameDecoder() if _get_upgrade_header(handler) == "websocket" else None
        self.kind = TEXT if text else BINARY
        self.base64 = False
        if self.frames is not None:
            asked = handler.headers.get("Sec-WebSocket-Protocol", "").split(",")[0].strip()
            self.base64 = asked.startswith("base64.")
            accept_websocket(handler, asked)
        else:
            handler.send_response(200)
            handler.send_header("Content-Type", media)
            handler.send_header("Cache-Control", "no-cache, private")
            handler.send_header("Transfer-Encoding", "chunked")
        handler.end_headers()
        handler.wfile.flush()
        handler.close_connection = True
        self.link = RawConnection(handler)
        # Buffered output, which is sent the next time the client is polled.
        self.out = bytearray()

    def send(self, data: bytes) -> None:
        """Queue data to send. It must not be empty."""
        if self.frames is None:
            self.out += f"{len(data):x}\r\n".encode() + data + b"\r\n"
        elif self.base64:
            self.out += encode_frame(TEXT, base64.b64encode(data))
        else:
            self.out += encode_frame(self.kind, data)

    def _flush(self) -> None:
        if self.out:
            self.link.write(bytes(self.out))
            self.out.clear()

    def is_disconnected(self) -> bool:
        """Flush the output, poll the client briefly and return whether it has disconnected."""
        self._flush()
        data = self.link.read(TICK_SECONDS)
        if data is None or self.frames is None:
            return data == b""
        try:
            messages = self.frames.receive(data)
        except ValueError:
            return True
        for message in messages:
            if message.kind == PING:
                self.out += encode_frame(PONG, message.data)
        return data == b"" or any(message.kind == CLOSE for message in messages)

    def end(self) -> None:
        """End the response."""
        self.out += b"0\r\n\r\n" if self.frames is None else close_frame()
        self._flush()
        if self.frames is not None:
            self.link.close_gracefully()


def stream_log(handler: Any, stream: Any) -> None:
    """Stream a log until the container exits or the client disconnects."""
    sent, lock = 0, handler.owner.cluster.lock
    with contextlib.suppress(OSError):
        feed = StreamingResponse(handler, "text/plain")
        while not handler.owner.stopping.is_set():
            with lock:
                pieces, over = stream.get_chunks_since(sent), stream.over
            sent += len(pieces)
            for channel, data in pieces:
                if channel == OUTPUT and data:
                    feed.send(_to_bytes(data))
            if over or feed.is_disconnected():
                break
        feed.end()
    stream.cancel()


def send_log(handler: Any, text: str) -> None:
    """Send a complete log over a WebSocket."""
    with contextlib.suppress(OSError):
        feed = StreamingResponse(handler, "text/plain")
        if text:
            feed.send(_to_bytes(text))
        feed.end()


def stream_watch(handler: Any, held: Any, deadline: float) -> None:
    """Stream a watch as one JSON object per line or message, until it ends or times out."""
    sent, lock = 0, handler.owner.cluster.lock
    with contextlib.suppress(OSError):
        feed = StreamingResponse(handler, "application/json", text=True)
        while not handler.owner.stopping.is_set() and time.monotonic() < deadline:
            with lock:
                events = held.events[sent:]
                over = held.over
            sent += len(events)
            for event in events:
                feed.send(_to_bytes(json.dumps(event, ensure_ascii=False)) + b"\n")
            if over or feed.is_disconnected():
                break
        feed.end()
    held.cancel()


def is_websocket(handler: Any) -> bool:
    """Check whether a request asks for a WebSocket upgrade."""
    return _get_upgrade_header(handler) == "websocket"


def _to_bytes(data: Any) -> bytes:
    return data if isinstance(data, bytes) else str(data).encode("utf-8", "surrogateescape")


class RawConnection:
    """Raw access to a connection's socket after its request has been read."""

    def __init__(self, handler: Any) -> None:
        self.socket: socket.socket = handler.connection
        # Bytes that were buffered together with the request headers.
        self.early = b""
        self.socket.setblocking(False)
        with contextlib.suppress(OSError):
            self.early = bytes(handler.rfile.peek(1))
        self.socket.settimeout(TIMEOUT_SECONDS)

    def read(self, seconds: float) -> bytes | None:
        """Read with a timeout. Return None if nothing arrived, or empty bytes at end of stream."""
        if self.early:
            data, self.early = self.early, b""
            return data
        tls = self.socket if isinstance(self.socket, ssl.SSLSocket) else None
        if tls is None or not tls.pending():
            if not select.select([self.socket], [], [], seconds)[0]:
                return None
        return self.socket.recv(READ_BYTES)

    def write(self, data: bytes) -> None:
        """Send all of the data."""
        self.socket.sendall(data)

    def close_gracefully(self) -> None:
        """Let the client finish reading and close first, so that no data in flight is lost."""
        if not isinstance(self.socket, ssl.SSLSocket):
            self.socket.shutdown(socket.SHUT_WR)
        until = time.monotonic() + CLOSE_TIMEOUT_SECONDS
        while time.monotonic() < until and self.read(TICK_SECONDS) != b"":
            pass


def relay_stream(handler: Any, stream: Any) -> None:
    """Upgrade a connection and relay it to a pod's process or ports."""
    path, _, query = handler.path.partition("?")
    ports = path.endswith("/portforward")
    wire = (
        _negotiate_spdy(handler, ports)
        if _get_upgrade_header(handler) == "spdy/3.1"
        else _negotiate_websocket(handler, ports)
    )
    handler.close_connection = True
    if wire is not None:
        handler.end_headers()
        handler.wfile.flush()
        link = RawConnection(handler)
        with contextlib.suppress(OSError):
            if isinstance(wire, WebSocketWire):
                _send_initial_messages(wire, parse_qs(query).get("ports") if ports else None)
            _relay(handler.owner, stream, wire, link, ports)
            link.close_gracefully()
    stream.cancel()


def _get_upgrade_header(handler: Any) -> str:
    return str(handler.headers.get("Upgrade", "")).lower()


def _switch_protocols(handler: Any, upgrade: str) -> None:
    handler.send_response_only(101)
    handler.send_header("Upgrade", upgrade)
    handler.send_header("Connection", "Upgrade")


def accept_websocket(handler: Any, protocol: str) -> None:
    """Send the headers that accept a WebSocket upgrade."""
    _switch_protocols(handler, "websocket")
    key = accept_token(handler.headers.get("Sec-WebSocket-Key", ""))
    handler.send_header("Sec-WebSocket-Accept", key)
    if protocol:
        handler.send_header("Sec-WebSocket-Protocol", protocol)


def _negotiate_websocket(handler: Any, ports: bool) -> Wire | None:
    """Negotiate a WebSocket subprotocol, or return None if there is none in common."""
    asked = [word.strip() for word in handler.headers.get("Sec-WebSocket-Protocol", "").split(",")]
    known = (TUNNEL, *PORTS_PROTOCOLS) if ports else PROTOCOLS
    # Prefer the newest subprotocol if it is offered. Otherwise follow the client's order.
    best = next((name for name in (V5_PROTOCOL, TUNNEL) if name in asked and name in known), "")
    chosen = best or next((name for name in asked if name in known), "")
    if not chosen and any(asked):
        handler.send_error(403)
        return None
    accept_websocket(handler, chosen)
    return (
        SpdyWire(chosen, ports=True, tunnelled=True)
        if chosen == TUNNEL
        else (WebSocketWire(chosen))
    )


def _negotiate_spdy(handler: Any, ports: bool) -> Wire | None:
    """Negotiate a SPDY subprotocol, for clients that cannot use WebSocket."""
    lines = handler.headers.get_all("X-Stream-Protocol-Version") or ()
    asked = [word.strip() for line in lines for word in line.split(",")]
    known = SPDY_PORTS if ports else SPDY_PROTOCOLS
    chosen = next((name for name in known if name in asked), "")
    if asked and not chosen:
        text = f"unable to upgrade: unable to negotiate protocol: client supports {asked}, "
        refusal = errors.new_status_error(403, text + f"server accepts {list(known)}")
        handler._send_answer(Response(403, body=refusal.status))
        return None
    _switch_protocols(handler, "SPDY/3.1")
    if chosen:
        handler.send_header("X-Stream-Protocol-Version", chosen)
    expected = 0 if ports else _count_expected_streams(handler.path.partition("?")[2], chosen)
    return SpdyWire(chosen, ports=ports, expected=expected)


def _count_expected_streams(query: str, protocol: str) -> int:
    """Return the number of streams that a client opens, including the error stream."""
    asked = parse_qs(query)

    def is_enabled(name: str) -> bool:
        return asked.get(name, [""])[0] in ("true", "1")

    resizes = is_enabled("tty") and protocol in RESIZE_PROTOCOLS
    return (
        1
        + is_enabled("stdin")
        + is_enabled("stdout")
        + (is_enabled("stderr") and not is_enabled("tty"))
        + resizes
    )


def _send_initial_messages(wire: WebSocketWire, ports: list[str] | None) -> None:
    """Send the initial messages: an empty one, or the port number on each port's channels."""
    if ports is None:
        wire.send_data(OUTPUT, b"")
    for number, port in enumerate(",".join(ports or ()).split(",") if ports else ()):
        wire.send_data(2 * number, encode_port(int(port)))
        wire.send_data(2 * number + 1, encode_port(int(port)))


def _relay(owner: Any, stream: Any, wire: Wire, link: RawConnection, ports: bool) -> None:
    """Relay data in both directions until either side ends the stream."""
    lock, sent, begins = owner.cluster.lock, 0, True
    patience = time.monotonic() + TIMEOUT_SECONDS
    while not owner.stopping.is_set():
        _flush(wire, link)
        data = link.read(TICK_SECONDS)
        try:
            inputs = wire.receive(data) if data else []
        except ValueError:
            link.write(b"" if isinstance(wire, SpdyWire) else close_frame(PROTOCOL_ERROR))
            return
        with lock:
            for channel, piece, end, port in inputs:
                if port:
                    stream.connect(port, channel // 2)
                elif piece or end:
                    stream.write(piece, end=end, channel=channel)
            if owner.speed == 0 and (inputs or begins):
                # If the clock is paused, advance it enough to deliver the input and its response.
                owner.cluster.run(ARRIVAL_SECONDS)
            begins = False
            pieces, over = stream.get_chunks_since(sent), stream.over
        if not wire.ready and time.monotonic() < patience:
            if wire.gone or data == b"":
                return
            continue
        sent += len(pieces)
        for channel, payload in pieces:
            if payload is None:
                wire.end(channel)
            elif channel == END and not ports:
                wire.send_data(END, encode_status(payload, wire.protocol))
            else:
                wire.send_data(channel, _to_bytes(payload))
        if over:
            wire.close_connection()
            _flush(wire, link)
            return
        if wire.gone or data == b"":
            return


def _flush(wire: Wire, link: RawConnection) -> None:
    out = wire.out
    if out:
        link.write(bytes(out))
        out.clear()
