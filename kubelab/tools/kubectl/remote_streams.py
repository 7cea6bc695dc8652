"""Streams from a remote server for `kubelab kubectl`: WebSocket commands and followed logs.

They have the same interface as the `Stream` of an in-process cluster. No thread is used: input is
sent immediately, and output is read when the caller waits for it. A followed log is copied to
stdout until the server or the user ends it. Terminals and multiple connections to a forwarded port
are not supported.

Upstream: client-go's tools/remotecommand.
"""

from __future__ import annotations

import base64
import json
import struct
import sys
from collections.abc import Mapping
from typing import Any

from kubelab.api.objects import Obj, freeze
from kubelab.api.rest import Response
from kubelab.tools.kubeconfig.transport import Transport

BINARY, CLOSE, PING, PONG = 2, 8, 9, 10
INPUT, END, CLOSING = 0, 3, 255
READ_BYTES = 16 * 1024
# The key should be random to defeat caching proxies, but there are none here.
KEY = b"kubelab  kubectl"


def upgrade_to_websocket(
    transport: Transport, path: str, headers: Mapping[str, str], method: str = "GET"
) -> Response:
    """Send a WebSocket upgrade request. If it succeeds, the response body is a stream."""
    sent = {
        **headers,
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(KEY).decode(),
    }
    link, answer = transport.request(method, path, None, sent)
    if answer.status != 101:
        text = answer.read()
        link.close()
        try:
            return Response(answer.status, Obj(), freeze(json.loads(text)))
        except ValueError:
            return Response(answer.status, Obj(), text.decode(errors="replace"))
    ports = "/portforward" in path
    return Response(101, Obj(), RemoteStream(link, answer.fp, ports))


class RemoteStream:
    """An open WebSocket. See `Stream` in `kubelab/api/client/user.py`."""

    def __init__(self, link: Any, source: Any, ports: bool) -> None:
        self.link = link
        self.source = source
        # The first message on each port-forward channel is the port number.
        self.greeted: dict[int, bool] = {}
        self.ports = ports
        self.pieces: list[tuple[int, Any]] = []
        self.over = False

    def write(self, data: Any = "", *, end: bool = False, channel: int = INPUT) -> None:
        """Send input, and close the channel if `end` is true."""
        encoded = data if isinstance(data, bytes) else str(data).encode("utf-8", "surrogateescape")
        for at in range(0, len(encoded), READ_BYTES):
            self._send_frame(BINARY, bytes([channel]) + encoded[at : at + READ_BYTES])
        if end and not self.ports:
            self._send_frame(BINARY, bytes([CLOSING, channel]))

    def _send_frame(self, kind: int, data: bytes) -> None:
        size = len(data)
        head = (
            bytes([128 | kind, 128 | size])
            if size < 126
            else (bytes([128 | kind, 128 | 126]) + struct.pack(">H", size))
        )
        # An all-zero mask is valid, and masking only protects against untrusted browser scripts.
        self.link.sock.sendall(head + b"\0\0\0\0" + data)

    def wait(self, timeout: float = 60) -> bool:
        """Read until the server closes the stream."""
        del timeout
        while not self.over:
            self.read_frame()
        return True

    def read_frame(self) -> None:
        """Wait for the next frame and handle it."""
        head = self.source.read(2)
        if len(head) < 2:
            self.over = True
            return
        size = head[1] & 127
        if size >= 126:
            wide = 2 if size == 126 else 8
            size = int.from_bytes(self.source.read(wide), "big")
        self._on_frame(head[0] & 15, self.source.read(size))

    def _on_frame(self, kind: int, data: bytes) -> None:
        if kind == PING:
            self._send_frame(PONG, data)
        elif kind == CLOSE:
            self.over = True
        elif len(data) > 1:
            channel, rest = data[0], data[1:]
            if self.ports and not self.greeted.get(channel):
                self.greeted[channel] = True
            elif channel == END and not self.ports:
                self.pieces.append((END, freeze(json.loads(rest))))
            else:
                self.pieces.append((channel, rest))

    def text(self, channel: int = 1) -> str:
        """Return everything received on a channel as text."""
        parts = [data for number, data in self.pieces if number == channel]
        return b"".join(parts).decode("utf-8", "surrogateescape")

    def cancel(self) -> None:
        """Close the connection."""
        self.link.close()


class RemoteLog:
    """A followed log, which is copied to stdout as it arrives."""

    def __init__(self, answer: Any) -> None:
        self.answer = answer
        self.pieces: list[tuple[int, Any]] = []

    def wait(self, timeout: float = 60) -> bool:
        """Copy the log to stdout until it ends or the user interrupts."""
        del timeout
        try:
            while data := self.answer.read1(READ_BYTES):
                sys.stdout.write(data.decode(errors="replace"))
                sys.stdout.flush()
        except KeyboardInterrupt:
            return False
        return True

    def text(self, channel: int = 1) -> str:
        """Return "", because everything has already been printed."""
        del channel
        return ""

    def cancel(self) -> None:
        """Close the connection."""
        self.answer.close()
