"""The server side of SPDY/3.1, which multiplexes streams over one connection, without I/O.

kubectl uses SPDY inside a WebSocket for port forwarding, and older clients use it for exec. The
client opens odd-numbered streams, whose headers give their purpose. Either side sends data and then
sets FIN. Headers are compressed with a shared dictionary and one zlib state per direction.

`Session.receive` returns events, and outgoing bytes collect in `out`. Protocol violations raise
ValueError. Server-initiated streams are not supported, nor is flow control, which upstream does not
implement either.

Upstream: moby/spdystream and apimachinery's util/httpstream/spdy.
"""

from __future__ import annotations

import struct
import zlib
from typing import NamedTuple

VERSION = 3
SYN_STREAM, SYN_REPLY, RST_STREAM, SETTINGS, PING, GOAWAY, HEADERS, WINDOW_UPDATE = (
    1,
    2,
    3,
    4,
    6,
    7,
    8,
    9,
)
FIN = 1
REFUSED_STREAM, CANCEL = 3, 5
MAX_FRAME_BYTES = 4 * 1024 * 1024
MAX_HEADERS_BYTES = 64 * 1024
MAX_STREAMS = 1000
# The maximum size of an outgoing data frame.
PIECE_BYTES = 32 * 1024
# Flags for the directions of a stream that are closed.
LOCAL_CLOSED, REMOTE_CLOSED = 1, 2

# The dictionary from the specification: length-prefixed words followed by plain text.
_WORDS = (
    "options head post put delete trace accept accept-charset accept-encoding accept-language "
    "accept-ranges age allow authorization cache-control connection content-base content-encoding "
    "content-language content-length content-location content-md5 content-range content-type date "
    "etag expect expires from host if-match if-modified-since if-none-match if-range "
    "if-unmodified-since last-modified location max-forwards pragma proxy-authenticate "
    "proxy-authorization range referer retry-after server te trailer transfer-encoding upgrade "
    "user-agent vary via warning www-authenticate method get status 200_OK version HTTP/1.1 url "
    "public set-cookie keep-alive origin"
)
_TEXT = (
    "100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505"
    "203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request"
    "401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented"
    "503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, "
    "Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,"
    "application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,"
    "sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0."
)


def _add_length_prefix(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


DICTIONARY = b"".join(
    _add_length_prefix(word.replace("_", " ").encode()) for word in _WORDS.split()
)
DICTIONARY += _TEXT.encode()


class SpdyEvent(NamedTuple):
    """A session event. `what` is "opened", "data", "end" or "reset", or "gone" for GOAWAY."""

    what: str
    stream: int = 0
    headers: tuple[tuple[str, str], ...] = ()
    data: bytes = b""

    def get_header(self, name: str) -> str:
        """Return a header's value, or "" if it is missing."""
        return next((value for key, value in self.headers if key == name), "")


class Session:
    """The server side of a SPDY connection."""

    def __init__(self) -> None:
        self.buffer = bytearray()
        self.out = bytearray()
        self.inflater = zlib.decompressobj(zdict=DICTIONARY)
        self.deflater = zlib.compressobj(zdict=DICTIONARY)
        # The open streams, with the direction that is closed, if any (`LOCAL_CLOSED` or
        # `REMOTE_CLOSED`).
        self.streams: dict[int, int] = {}
        self.last = 0

    # Receiving.

    def receive(self, data: bytes) -> list[SpdyEvent]:
        """Decode bytes from the client into events. Raises ValueError on a protocol violation."""
        self.buffer += data
        events: list[SpdyEvent] = []
        while len(self.buffer) >= 8:
            head, rest = struct.unpack(">II", self.buffer[:8])
            flags, size = rest >> 24, rest & 0xFFFFFF
            if size > MAX_FRAME_BYTES:
                raise ValueError("SPDY frame is too large")
            if len(self.buffer) < 8 + size:
                break
            body = bytes(self.buffer[8 : 8 + size])
            del self.buffer[: 8 + size]
            if head >> 31:
                if head >> 16 & 0x7FFF != VERSION:
                    raise ValueError("unsupported SPDY version; expected 3")
                events += self._on_control_frame(head & 0xFFFF, flags, body)
            else:
                events += self._on_data_frame(head, flags, body)
        return events

    def _on_data_frame(self, stream: int, flags: int, body: bytes) -> list[SpdyEvent]:
        if stream > self.last:
            raise ValueError("received data for a stream that is not open")
        if self.streams.get(stream, REMOTE_CLOSED) & REMOTE_CLOSED:
            # This data was in flight when the stream was closed.
            return []
        events = [SpdyEvent("data", stream, (), body)] if body else []
        return [*events, *self._on_fin(stream)] if flags & FIN else events

    def _on_fin(self, stream: int) -> list[SpdyEvent]:
        self._close(stream, REMOTE_CLOSED)
        return [SpdyEvent("end", stream)]

    def _close(self, stream: int, side: int) -> None:
        """Close one direction of a stream, and forget the stream when both are closed."""
        self.streams[stream] |= side
        if self.streams[stream] == LOCAL_CLOSED | REMOTE_CLOSED:
            del self.streams[stream]

    def _on_control_frame(self, kind: int, flags: int, body: bytes) -> list[SpdyEvent]:
        if kind == SYN_STREAM:
            return self._on_stream_opened(flags, body)
        if kind == RST_STREAM and len(body) >= 4:
            stream = _read_uint32(body) & 0x7FFFFFFF
            return (
                [SpdyEvent("reset", stream)] if self.streams.pop(stream, None) is not None else []
            )
        if kind == PING:
            self._send_control_frame(PING, body)
        elif kind == GOAWAY:
            return [SpdyEvent("gone")]
        elif kind == HEADERS and len(body) >= 4:
            # Decompress the headers anyway, to keep the zlib state in sync.
            self._decode_headers(body[4:])
        return []

    def _on_stream_opened(self, flags: int, body: bytes) -> list[SpdyEvent]:
        if len(body) < 10:
            raise ValueError("truncated SYN_STREAM frame")
        stream = _read_uint32(body) & 0x7FFFFFFF
        headers = self._decode_headers(body[10:])
        if stream % 2 == 0 or stream <= self.last:
            raise ValueError("invalid stream ID")
        self.last = stream
        if len(self.streams) >= MAX_STREAMS:
            self.reset(stream, REFUSED_STREAM)
            return []
        self.streams[stream] = 0
        events = [SpdyEvent("opened", stream, headers)]
        return [*events, *self._on_fin(stream)] if flags & FIN else events

    def _decode_headers(self, block: bytes) -> tuple[tuple[str, str], ...]:
        """Decode a compressed header block. Raises ValueError if it is invalid."""
        try:
            plain = self.inflater.decompress(block, MAX_HEADERS_BYTES)
        except zlib.error as error:
            raise ValueError(f"cannot decompress the headers: {error}") from None
        if self.inflater.unconsumed_tail:
            raise ValueError("headers are too large")
        texts, at = [], 4
        try:
            (count,) = struct.unpack_from(">I", plain)
            for _ in range(min(2 * count, len(plain))):
                (size,) = struct.unpack_from(">I", plain, at)
                texts.append(plain[at + 4 : at + 4 + size].decode("latin-1"))
                at += 4 + size
        except struct.error:
            raise ValueError("truncated header block") from None
        return tuple(zip((name.lower() for name in texts[::2]), texts[1::2], strict=False))

    # Sending.

    def accept_stream(self, stream: int) -> None:
        """Accept a stream that the client opened."""
        block = self.deflater.compress(struct.pack(">I", 0))
        block += self.deflater.flush(zlib.Z_SYNC_FLUSH)
        self._send_control_frame(SYN_REPLY, struct.pack(">I", stream) + block)

    def send_data(self, stream: int, data: bytes) -> None:
        """Send data, unless the server has closed its side of the stream."""
        if self.streams.get(stream, LOCAL_CLOSED) & LOCAL_CLOSED:
            return
        for at in range(0, len(data), PIECE_BYTES):
            piece = data[at : at + PIECE_BYTES]
            self.out += struct.pack(">II", stream, len(piece)) + piece

    def end(self, stream: int) -> None:
        """Close the server's side of a stream."""
        if not self.streams.get(stream, LOCAL_CLOSED) & LOCAL_CLOSED:
            self._close(stream, LOCAL_CLOSED)
            self.out += struct.pack(">II", stream, FIN << 24)

    def reset(self, stream: int, why: int = CANCEL) -> None:
        """Abort a stream in both directions."""
        self.streams.pop(stream, None)
        self._send_control_frame(RST_STREAM, struct.pack(">II", stream, why))

    def send_goaway(self) -> None:
        """Tell the client that the connection is closing."""
        self._send_control_frame(GOAWAY, struct.pack(">II", self.last, 0))

    def _send_control_frame(self, kind: int, body: bytes) -> None:
        self.out += struct.pack(">HHI", 0x8000 | VERSION, kind, len(body)) + body


def _read_uint32(body: bytes) -> int:
    return int.from_bytes(body[:4], "big")
