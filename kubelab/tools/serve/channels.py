"""Multiplex the channels of exec, attach and port-forward streams over WebSocket or SPDY.

A command uses channels 0 (stdin), 1 (stdout), 2 (stderr), 3 (the final Status) and 4 (terminal
size). Forwarded connection i uses channel 2i for data and 2i + 1 for errors. A wire decodes the
client's bytes into `ClientInput` values and buffers outgoing bytes in `out`. Protocol violations
raise ValueError.

Upstream: apimachinery's util/remotecommand and util/portforward, apiserver's util/wsstream, and
kubelet's cri/streaming.
"""

from __future__ import annotations

import base64
import binascii
import json
import struct
from typing import Any, NamedTuple

from kubelab.tools.serve.spdy import Session, SpdyEvent
from kubelab.tools.serve.websocket import (
    BINARY,
    CLOSE,
    PING,
    PONG,
    TEXT,
    FrameDecoder,
    Message,
    close_frame,
    encode_frame,
)

INPUT, OUTPUT, ERRORS, END, SIZE, CLOSING = 0, 1, 2, 3, 4, 255
V5_PROTOCOL = "v5.channel.k8s.io"
# The WebSocket subprotocols. The base64 variants use text frames.
PROTOCOLS = (
    V5_PROTOCOL,
    "v4.channel.k8s.io",
    "v4.base64.channel.k8s.io",
    "channel.k8s.io",
    "base64.channel.k8s.io",
)
PORTS_PROTOCOLS = ("v4.channel.k8s.io", "v4.base64.channel.k8s.io")
# The SPDY subprotocols, in order of preference. Port forwarding has its own list.
SPDY_PROTOCOLS = ("v4.channel.k8s.io", "v3.channel.k8s.io", "v2.channel.k8s.io", "channel.k8s.io")
# The subprotocols that support terminal resizing.
RESIZE_PROTOCOLS = ("v4.channel.k8s.io", "v3.channel.k8s.io")
SPDY_PORTS = ("portforward.k8s.io",)
TUNNEL = "SPDY/3.1+portforward.k8s.io"
# These subprotocols end with a Status. Older ones send plain text, and only on failure.
WITH_STATUS = (V5_PROTOCOL, "v4.channel.k8s.io", "v4.base64.channel.k8s.io")
ROLES = {"stdin": INPUT, "stdout": OUTPUT, "stderr": ERRORS, "error": END, "resize": SIZE}


class ClientInput(NamedTuple):
    """Input from the client: data on a channel, its end, or a new connection to a port."""

    channel: int
    data: bytes = b""
    end: bool = False
    port: int = 0


def encode_status(status: Any, protocol: str) -> bytes:
    """Encode a command's final Status for a subprotocol."""
    if protocol in WITH_STATUS:
        return json.dumps(status, ensure_ascii=False, separators=(",", ":")).encode()
    if status.get("status") == "Success":
        return b""
    return str(status.get("message", "")).encode()


class WebSocketWire:
    """Channels over WebSocket. Each message starts with a channel byte (a digit in base64)."""

    ready = True

    def __init__(self, protocol: str) -> None:
        self.protocol = protocol
        self.text = "base64" in protocol
        self.frames = FrameDecoder()
        self.out = bytearray()
        self.gone = False

    def receive(self, data: bytes) -> list[ClientInput]:
        """Decode bytes from the client. Raises ValueError on a protocol violation."""
        return [
            client_input
            for message in self.frames.receive(data)
            for client_input in self._on_message(message)
        ]

    def _on_message(self, message: Message) -> list[ClientInput]:
        kind, data = message
        if kind == PING:
            self.out += encode_frame(PONG, data)
        elif kind == CLOSE:
            self.gone = True
        elif kind in (TEXT, BINARY) and data:
            channel, rest = data[0], data[1:]
            if self.text:
                channel, rest = channel - ord("0"), _decode_base64(rest)
            if channel == CLOSING:
                # Only v5 has a close signal, and only stdin can be closed.
                closes = self.protocol == V5_PROTOCOL and rest[:1] == bytes([INPUT])
                return [ClientInput(INPUT, end=True)] if closes else []
            return [ClientInput(channel, rest)]
        return []

    def send_data(self, channel: int, data: bytes) -> None:
        """Send data on a channel."""
        if self.text:
            self.out += encode_frame(TEXT, bytes([ord("0") + channel]) + base64.b64encode(data))
        else:
            self.out += encode_frame(BINARY, bytes([channel]) + data)

    def end(self, channel: int) -> None:
        """Do nothing, because this protocol cannot close a single channel."""

    def close_connection(self) -> None:
        """Close the connection."""
        self.out += close_frame()


def _decode_base64(data: bytes) -> bytes:
    try:
        return base64.b64decode(data, validate=True)
    except binascii.Error:
        raise ValueError("the message is not valid base64") from None


class SpdyWire:
    """Channels as SPDY streams. For port forwarding, kubectl tunnels these over WebSocket."""

    def __init__(
        self, protocol: str, *, ports: bool, tunnelled: bool = False, expected: int = 0
    ) -> None:
        self.protocol = protocol
        # The number of streams that the client opens before any data is sent.
        self.expected = expected
        self.ports = ports
        self.frames = FrameDecoder() if tunnelled else None
        self.session = Session()
        self.framed = bytearray()
        self.gone = False
        # The stream ID of each channel, and the data queued for channels that are not open yet.
        self.streams: dict[int, int] = {}
        self.waiting: dict[int, list[bytes]] = {}
        # Connection numbers by request ID, and the connections that have both of their streams.
        self.numbers: dict[str, int] = {}
        self.begun: dict[int, bool] = {}

    def receive(self, data: bytes) -> list[ClientInput]:
        """Decode bytes from the client. Raises ValueError on a protocol violation."""
        inputs: list[ClientInput] = []
        for piece in self._unwrap(data):
            for happened in self.session.receive(piece):
                inputs += self._on_event(happened)
        return inputs

    def _unwrap(self, data: bytes) -> list[bytes]:
        """Extract the SPDY bytes from the WebSocket tunnel, if there is one."""
        if self.frames is None:
            return [data]
        pieces = []
        for kind, payload in self.frames.receive(data):
            if kind == PING:
                self.framed += encode_frame(PONG, payload)
            elif kind == CLOSE:
                self.gone = True
            elif kind == BINARY:
                pieces.append(payload)
        return pieces

    @property
    def ready(self) -> bool:
        """Whether the client has opened all of its streams."""
        return len(self.streams) >= self.expected

    @property
    def out(self) -> bytearray:
        """The bytes to send. As with the other wire, the caller clears them afterward."""
        output = self.session.out
        if self.frames is None:
            return output
        if output:
            self.framed += encode_frame(BINARY, bytes(output))
            output.clear()
        return self.framed

    def _on_event(self, happened: SpdyEvent) -> list[ClientInput]:
        if happened.what == "gone":
            self.gone = True
        elif happened.what == "opened":
            return self._on_stream_opened(happened)
        for channel, stream in self.streams.items():
            # The client sends only on stdin and resize, or on the data stream of a forwarded port.
            speaks = channel % 2 == 0 if self.ports else channel in (INPUT, SIZE)
            if stream == happened.stream and speaks:
                if happened.what == "data":
                    return [ClientInput(channel, happened.data)]
                return [ClientInput(channel, end=True)]
        return []

    def _on_stream_opened(self, happened: SpdyEvent) -> list[ClientInput]:
        role = happened.get_header("streamtype")
        if self.ports:
            return self._open_port_stream(happened, role)
        channel = ROLES.get(role, -1)
        if channel < 0 or channel in self.streams:
            self.session.reset(happened.stream)
            return []
        self._bind_stream(channel, happened.stream)
        return []

    def _open_port_stream(self, happened: SpdyEvent, role: str) -> list[ClientInput]:
        """Accept a port-forward stream. The connection starts when both of its streams are open."""
        port, stream = happened.get_header("port"), happened.stream
        if role not in ("data", "error") or not port.isdigit() or not 0 < int(port) < 65536:
            self.session.reset(stream)
            return []
        # A client without request IDs opens the error stream just before the data stream.
        name = happened.get_header("requestid") or str(stream if role == "error" else stream - 2)
        number = self.numbers.setdefault(name, len(self.numbers))
        channel = 2 * number + (role == "error")
        if channel in self.streams:
            self.session.reset(stream)
            return []
        self._bind_stream(channel, stream)
        if number in self.begun or not {2 * number, 2 * number + 1} <= self.streams.keys():
            return []
        self.begun[number] = True
        return [ClientInput(2 * number, port=int(port))]

    def _bind_stream(self, channel: int, stream: int) -> None:
        self.streams[channel] = stream
        self.session.accept_stream(stream)
        for data in self.waiting.pop(channel, []):
            self.session.send_data(stream, data)

    def send_data(self, channel: int, data: bytes) -> None:
        """Send data on a channel, or queue it until the client opens the channel."""
        if channel in self.streams:
            self.session.send_data(self.streams[channel], data)
        else:
            self.waiting.setdefault(channel, []).append(data)

    def end(self, channel: int) -> None:
        """Close a channel for sending."""
        if channel in self.streams:
            self.session.end(self.streams[channel])

    def close_connection(self) -> None:
        """Close all channels and the connection."""
        for channel in self.streams:
            self.end(channel)
        self.session.send_goaway()
        if self.frames is not None:
            self.framed = bytearray(self.out + close_frame())


Wire = WebSocketWire | SpdyWire


def encode_port(port: int) -> bytes:
    """Encode a port number as the first message of its channels."""
    return struct.pack("<H", port)
