"""Conversion between HTTP bytes and records, for external clients on a forwarded port.

Kubernetes forwards the bytes unchanged. Simulated programs work with records instead (see
`payloads.py`), so requests are parsed and responses are serialized here. h11 does the parsing.
It is imported on first use, because most clusters never forward a port.
"""

from __future__ import annotations

import string
from collections.abc import Iterable
from http import HTTPStatus
from urllib.parse import quote

from kubelab.network.payloads import HttpRequest, HttpResponse

METHODS = (b"GET ", b"HEAD ", b"POST ", b"PUT ", b"PATCH ", b"DELETE ", b"OPTIONS ")
FRAMING_HEADERS = ("content-length", "transfer-encoding")
MAX_HEAD_BYTES = 1024 * 1024
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"


def is_http(data: bytes) -> bool:
    """Check whether the bytes could be the start of an HTTP request."""
    return any(data.startswith(method[: len(data)]) for method in METHODS)


class RequestParser:
    """Parses one request from bytes that may arrive in pieces.

    Attributes:
        head: The request without its body, once its headers have arrived.
        body: The part of the body that has arrived, without the framing of its chunks.
        rest: The bytes after the request, or None while the request is incomplete.
        wants_close: Whether the connection must be closed after the response.
    """

    def __init__(self, data: bytes) -> None:
        import h11

        self._connection = h11.Connection(h11.SERVER, MAX_HEAD_BYTES)
        self.head: HttpRequest | None = None
        self.body = bytearray()
        self.rest: bytes | None = None
        self.wants_close = False
        # Some clients, including curl, leave non-ASCII characters in a URL, which h11 rejects.
        line, newline, rest = data.partition(b"\n")
        # It also requires a Host header, which many simple servers do not.
        if newline and b"\nhost:" not in data.partition(b"\r\n\r\n")[0].lower():
            rest = b"Host:\r\n" + rest
        self.feed(quote(line, string.punctuation + " \r").encode() + newline + rest)

    @classmethod
    def from_headers(cls, headers: Iterable[tuple[str, str]]) -> RequestParser:
        """Return a parser for the body of a request whose headers have already been read."""
        rows = [": ".join(row) for row in headers if row[0].lower() in FRAMING_HEADERS]
        return cls("\r\n".join(["POST / HTTP/1.1", *rows, "", ""]).encode("latin-1"))

    def feed(self, data: bytes) -> None:
        """Parse more bytes, where b"" ends the input. Raises ValueError if they are malformed."""
        import h11

        self._connection.receive_data(data)
        try:
            while isinstance(event := self._connection.next_event(), (h11.Request, h11.Data)):
                if isinstance(event, h11.Data):
                    self.body += event.data
                    continue
                rows = event.headers.raw_items()
                headers = tuple((name.decode(), value.decode("latin-1")) for name, value in rows)
                by_name = {name.lower(): value for name, value in headers}
                method, path = event.method.decode(), event.target.decode()
                self.head = HttpRequest(method, by_name.get("host", ""), path, headers)
                options = by_name.get("connection", "").lower().replace(",", " ").split()
                is_old = event.http_version == b"1.0" and "keep-alive" not in options
                self.wants_close = is_old or "close" in options
        except h11.RemoteProtocolError as error:
            raise ValueError(str(error)) from None
        if isinstance(event, h11.EndOfMessage):
            self.rest = self._connection.trailing_data[0]

    @property
    def expects_continue(self) -> bool:
        """Whether the client waits for `100 Continue` before it sends the body."""
        return self._connection.they_are_waiting_for_100_continue

    def build_request(self) -> HttpRequest:
        """Return the request, which must be complete."""
        assert self.head is not None
        return attach_body(self.head, bytes(self.body))


def attach_body(head: HttpRequest, body: bytes) -> HttpRequest:
    """Return a request with a whole body, and its length in the place of any other framing."""
    headers = [row for row in head.headers if row[0].lower() not in FRAMING_HEADERS]
    if body or len(headers) < len(head.headers):
        headers.append(("Content-Length", str(len(body))))
    return head._replace(headers=tuple(headers), body=body.decode("utf-8", "surrogateescape"))


def render_request(request: HttpRequest) -> bytes:
    """Serialize the only request of a connection."""
    body = request.body.encode("utf-8", "surrogateescape")
    headers = attach_body(request, body).headers
    hosts = [value for name, value in headers if name.lower() == "host"] or [request.host]
    lines = [f"{request.method} {request.path.replace(' ', '%20')} HTTP/1.1", f"Host: {hosts[-1]}"]
    lines += [f"{name}: {value}" for name, value in headers if name.lower() != "host"]
    head = "\r\n".join([*lines, "Connection: close", "", ""])
    return head.encode("utf-8", "surrogateescape") + body


def render(response: HttpResponse, method: str = "GET") -> bytes:
    """Serialize a response."""
    try:
        phrase = HTTPStatus(response.status).phrase
    except ValueError:
        phrase = ""
    body = response.body.encode("utf-8", "surrogateescape")
    lines = [f"HTTP/1.1 {response.status} {phrase}".rstrip()]
    lines += [f"{name}: {value}" for name, value in response.headers]
    header_names = [name.lower() for name, _ in response.headers]
    if "content-type" not in header_names:
        lines.append("Content-Type: text/plain; charset=utf-8")
    if "content-length" not in header_names:
        lines.append(f"Content-Length: {len(body)}")
    head = "\r\n".join([*lines, "", ""]).encode("latin-1", "replace")
    return head if method == "HEAD" else head + body


def serialize_reply(payload: object, method: str = "GET") -> bytes:
    """Serialize a program's response in any protocol."""
    if isinstance(payload, HttpResponse):
        return render(payload, method)
    if isinstance(payload, bytes):
        return payload
    return str(payload or "").encode("utf-8", "surrogateescape")
