"""The server side of a WebSocket connection (RFC 6455), without a socket.

wsproto does the framing. This module joins fragments into whole messages, limits their size, and
turns protocol violations into ValueError. wsproto is imported on first use, because this package is
also imported in the browser, where wsproto is not installed.

Upstream: gorilla/websocket and golang.org/x/net/websocket. Compression is not supported.
"""

from __future__ import annotations

import struct
from typing import NamedTuple

CONTINUED, TEXT, BINARY, CLOSE, PING, PONG = 0, 1, 2, 8, 9, 10
NORMAL, PROTOCOL_ERROR = 1000, 1002
MAX_MESSAGE_BYTES = 4 * 1024 * 1024


class Message(NamedTuple):
    """A complete message; `kind` is its opcode."""

    kind: int
    data: bytes


def accept_token(key: str) -> str:
    """Return the Sec-WebSocket-Accept value for a client's Sec-WebSocket-Key."""
    from wsproto.utilities import generate_accept_token

    return generate_accept_token(key.encode()).decode()


def encode_frame(kind: int, data: bytes) -> bytes:
    """Encode a message from the server as a single frame."""
    from wsproto.frame_protocol import FrameProtocol

    protocol = FrameProtocol(client=False, extensions=[])
    if kind == CLOSE:
        code = int.from_bytes(data[:2], "big") if data else None
        return bytes(protocol.close(code, data[2:].decode() or None))
    if kind in (PING, PONG):
        return bytes(protocol.ping(data) if kind == PING else protocol.pong(data))
    return bytes(protocol.send_data(data.decode(errors="replace") if kind == TEXT else data))


def close_frame(code: int = NORMAL) -> bytes:
    """Encode the frame that closes a connection."""
    return encode_frame(CLOSE, struct.pack(">H", code))


class FrameDecoder:
    """Reassembles a client's messages from bytes that arrive in pieces of any size."""

    def __init__(self) -> None:
        from wsproto.frame_protocol import FrameProtocol

        self._protocol = FrameProtocol(client=False, extensions=[])
        self._fragments = bytearray()

    def receive(self, data: bytes) -> list[Message]:
        """Return the messages that these bytes complete. Raises ValueError for invalid frames."""
        from wsproto.frame_protocol import ParseFailed

        self._protocol.receive_bytes(data)
        try:
            frames = list(self._protocol.received_frames())
        except ParseFailed as error:
            raise ValueError(f"invalid WebSocket frame: {error}") from None
        messages = []
        for received in frames:
            kind, payload = int(received.opcode), received.payload
            if isinstance(payload, tuple):
                payload = struct.pack(">H", payload[0]) + payload[1].encode()
            elif isinstance(payload, str):
                payload = payload.encode()
            if kind in (CLOSE, PING, PONG):
                messages.append(Message(kind, bytes(payload)))
                continue
            self._fragments += payload
            if len(self._fragments) > MAX_MESSAGE_BYTES:
                raise ValueError(f"WebSocket message is larger than {MAX_MESSAGE_BYTES} bytes")
            if received.message_finished:
                messages.append(Message(kind, bytes(self._fragments)))
                self._fragments.clear()
        return messages
