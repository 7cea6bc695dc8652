"""Translate between HTTP and requests to the simulated cluster.

HTTP/2 is not supported, because no client requires it.

Upstream: k8s.io/apiserver/pkg/endpoints/handlers.
"""

from __future__ import annotations

import contextlib
import select
import ssl
import time
from email.utils import format_datetime
from http.server import BaseHTTPRequestHandler
from io import BufferedReader
from typing import Any

from kubelab.api import errors
from kubelab.api.client.user import make_request
from kubelab.api.formats import bodies
from kubelab.api.rest import ADMIN, Response
from kubelab.network import httpwire
from kubelab.sim.running.interrupts import Canceled, cancel_when
from kubelab.tools.serve import origins, scraping, streams

# The virtual time allowed for a watch's initial events while the clock is paused.
ARRIVAL_SECONDS = 0.01
NOT_MODIFIED = 304
LARGEST_BODY_BYTES = 3 * 1024 * 1024
HANDSHAKE_SECONDS = 10
DRAIN_SECONDS = 5
HEALTH = ("healthz", "livez", "readyz")


class BodyReader(BaseHTTPRequestHandler):
    """The base of kubelab's request handlers, which reads request bodies of limited size."""

    rfile: BufferedReader
    protocol_version = "HTTP/1.1"
    server_version = "kubelab"
    sys_version = ""
    # Send each response in one piece and without delay.
    wbufsize = -1
    disable_nagle_algorithm = True

    def setup(self) -> None:
        """Do the TLS handshake in the connection's thread, so that it cannot block other
        clients.
        """
        if isinstance(self.request, ssl.SSLSocket):
            self.request.settimeout(HANDSHAKE_SECONDS)
            self.request.do_handshake()
            self.request.settimeout(self.timeout)
        super().setup()

    def log_message(self, format: str, *args: Any) -> None:
        """Log nothing, because requests are recorded in the trace."""

    def handle_expect_100(self) -> bool:
        """Ask for the body now, although responses are buffered."""
        proceeds = super().handle_expect_100()
        self.wfile.flush()
        return proceeds

    def get_disconnection(self) -> str:
        """Return a reason for `cancel_when` if a client has left while waiting for its response."""
        return "its client has gone" if select.select([self.request], [], [], 0)[0] else ""

    def _read_body(self) -> bytes | None:
        """Read the request body, or return None if it is too large. Raises ValueError."""
        if not any(name in self.headers for name in httpwire.FRAMING_HEADERS):
            return b""
        parser = httpwire.RequestParser.from_headers(self.headers.items())
        if int(self.headers.get("Content-Length", 0)) > LARGEST_BODY_BYTES:
            return None
        while parser.rest is None:
            # Leave what follows the body in the buffer, because it belongs to the next request.
            data = self.rfile.peek(1)
            parser.feed(data)
            self.rfile.read(len(data) - len(parser.rest or b""))
            if len(parser.body) > LARGEST_BODY_BYTES:
                return None
        return bytes(parser.body)

    def _drain_body(self) -> None:
        """Discard the rest of an upload, because closing now could destroy the response."""
        until = time.monotonic() + DRAIN_SECONDS
        self.request.settimeout(DRAIN_SECONDS)
        with contextlib.suppress(OSError):
            self.wfile.flush()
            while time.monotonic() < until and self.rfile.read1(LARGEST_BODY_BYTES):
                pass


class Handler(BodyReader):
    """Handles one client connection, forwarding each request to the cluster."""

    # The server that this handler belongs to.
    owner: Any

    def date_time_string(self, timestamp: float | None = None) -> str:
        """Return the cluster's time for the Date header, which some clients use as their clock."""
        return format_datetime(self.owner.cluster.now, usegmt=True)

    def _serve_request(self) -> None:
        try:
            body = self._read_body()
        except ValueError:
            self.close_connection = True
            self._send_api_error(
                errors.bad_request("the request has an invalid Content-Length or chunk size")
            )
            return
        if body is None:
            self.close_connection = True
            self._send_api_error(errors.too_large(LARGEST_BODY_BYTES))
            self._drain_body()
            return
        tls = isinstance(self.request, ssl.SSLSocket)
        if foreign := origins.find_foreign_header(self.headers, self.owner.host, tls=tls):
            message = f"kubelab does not accept requests from or for other sites ({foreign})"
            self._send_api_error(errors.new_status_error(403, message, "Forbidden"))
            return
        if self._fail_health_check():
            return
        # Join repeated headers, such as Impersonate-Group, with newlines.
        headers: dict[str, str] = {}
        for name, value in self.headers.items():
            headers[name] = f"{headers[name]}\n{value}" if name in headers else value
        shown = self.request.getpeercert() if tls else None
        if shown is not None and not self.owner.is_trusted(self.request.getpeercert(True)):
            self._send_api_error(errors.new_unauthorized())
            return
        user, groups = self.owner.authenticate(headers, shown)
        service = self.owner.services.get(self.path) if user == ADMIN else None
        if service is not None:
            try:
                with cancel_when(
                    lambda: self.owner.get_cancel_reason() or self.get_disconnection()
                ):
                    self._send_answer(service(body))
            except Canceled as error:
                self._send_api_error(errors.new_service_unavailable(str(error)))
            return
        if user == ADMIN and self.path.startswith(scraping.PATHS):
            address = f"{self.owner.host}:{self.owner.port}"
            self._send_answer(scraping.handle_request(self.owner.cluster, self.path, address))
            return
        request = make_request(self.command, self.path, body or None, headers, user)
        try:
            response = self.owner.cluster.ask(request._replace(groups=groups), is_outside=True)
        except TimeoutError as error:
            self._send_api_error(errors.new_service_unavailable(str(error)))
            return
        except Exception as error:
            self.owner.clock.report_error(error)
            self._send_api_error(errors.internal_error(self.owner.clock.trouble))
            return
        if hasattr(response.body, "pieces"):
            follow = streams.relay_stream if response.status == 101 else streams.stream_log
            follow(self, response.body)
        elif hasattr(response.body, "cancel"):
            self._stream_watch(response)
        elif streams.is_websocket(self) and response.ok and isinstance(response.body, str):
            streams.send_log(self, response.body)
        else:
            self._send_answer(response)

    def __getattr__(self, name: str) -> Any:
        """Route every HTTP method, including unknown ones, to the API server."""
        if name.startswith("do_"):
            return self._serve_request
        raise AttributeError(name)

    def _fail_health_check(self) -> bool:
        """Fail a health check if the clock or external etcd has an error. Return whether it did."""
        check = self.path.partition("?")[0].strip("/")
        if check.partition("/")[0] not in HEALTH:
            return False
        troubles = {"clock": self.owner.clock.trouble, "etcd": self.owner.cluster.trouble}
        lines = [f"[-]{name} failed: {why}\n" for name, why in troubles.items() if why]
        if lines:
            self._send_answer(Response(500, body="".join([*lines, f"{check} check failed\n"])))
        return bool(lines)

    def _send_api_error(self, error: errors.ApiError) -> None:
        self._send_answer(Response(error.code, body=error.status))

    def _send_answer(self, response: Response) -> None:
        text = isinstance(response.body, str)
        body = response.body.encode("utf-8", "surrogateescape") if text else response.body
        if not isinstance(body, bytes):
            body = bodies.encode_response(
                body, self.path, self.headers.get("User-Agent", "")
            ).encode()
        if "Cache-Control" in response.headers:
            # A cache compares this date with the real time to find out whether its copy is stale.
            self.send_response_only(response.status)
            self.send_header("Server", self.version_string())
            self.send_header("Date", super().date_time_string())
        else:
            self.send_response(response.status)
            self.send_header("Cache-Control", "no-cache, private")
        media = "text/plain; charset=utf-8" if text else "application/json"
        if response.status != NOT_MODIFIED:
            # A 304 response omits these headers, because the client would apply them to its cached
            # body.
            self.send_header("Content-Type", response.headers.get("Content-Type", media))
            self.send_header("Content-Length", str(len(body)))
        for name, value in response.headers.items():
            if name != "Content-Type":
                for line in value.splitlines():
                    self.send_header(name, line)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def _stream_watch(self, response: Response) -> None:
        """Stream a watch until it ends or times out."""
        query = dict(part.partition("=")[::2] for part in self.path.partition("?")[2].split("&"))
        limit = query.get("timeoutSeconds", "")
        deadline = time.monotonic() + (int(limit) if limit.isdigit() else 1800)
        if self.owner.speed == 0:
            # Deliver the initial events even if the clock is paused.
            self.owner.cluster.run(ARRIVAL_SECONDS)
        streams.stream_watch(self, response.body, deadline)
