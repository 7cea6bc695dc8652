"""Real TCP ports on loopback that lead into a simulated network.

Simulated programs exchange records rather than bytes, so the gateway parses each HTTP request,
passes it on and serializes the response. It terminates TLS with a certificate of its own, much as
an Ingress controller presents a default certificate. Other protocols, such as that of Redis, are
passed on one chunk at a time. A request that fails inside the cluster resets the connection.

Upstream: similar in purpose to docker-proxy and `minikube tunnel`.
"""

from __future__ import annotations

import contextlib
import os
import selectors
import socket
import ssl
import struct
import threading
from collections.abc import Callable
from typing import Any

from kubelab.network import httpwire, jupyter_proxy
from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.tools.serve import proxied_pages
from kubelab.tools.serve.credentials import CertificateAuthority
from kubelab.tools.serve.handler import LARGEST_BODY_BYTES, BodyReader
from kubelab.tools.serve.server import LOOPBACK

IDLE_SECONDS = 120
POLL_SECONDS = 0.05
CHUNK_BYTES = 65536
MAX_CONNECTIONS = 256
TLS_HANDSHAKE = b"\x16"
# These describe the real connection, which the gateway itself manages.
CONNECTION_HEADERS = ("connection", "keep-alive", "transfer-encoding", "expect")

# Sends a payload to whatever a port leads to. Returns None if it leads nowhere.
Forwarder = Callable[[int, HttpRequest | str], Exchange | None]


class Gateway:
    """Listens on any number of loopback ports, and hands what arrives to `forward`."""

    def __init__(self, forward: Forwarder) -> None:
        self.forward = forward
        self.tls = CertificateAuthority().create_server_context(LOOPBACK)
        self._listeners: dict[int, socket.socket] = {}
        self._selector = selectors.DefaultSelector()
        self._lock = threading.Lock()
        self._free_slots = threading.Semaphore(MAX_CONNECTIONS)
        self._stopping = threading.Event()
        threading.Thread(target=self._accept_connections, daemon=True).start()

    def listen(self, port: int) -> int:
        """Listen on a port, or on any free port for 0, and return its number. Raises OSError."""
        listener = socket.socket()
        try:
            if os.name != "nt":
                # On Windows, this would take over a port that is in use.
                listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind((LOOPBACK, port))
            listener.listen(128)
            listener.setblocking(False)
        except OSError:
            listener.close()
            raise
        number: int = listener.getsockname()[1]
        with self._lock:
            self._listeners[number] = listener
            self._selector.register(listener, selectors.EVENT_READ, number)
        return number

    def close(self, port: int) -> None:
        with self._lock:
            listener = self._listeners.pop(port)
            self._selector.unregister(listener)
            # Unlike closing, this frees the port even while another thread is polling it.
            with contextlib.suppress(OSError):
                listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def stop(self) -> None:
        self._stopping.set()
        for port in list(self._listeners):
            self.close(port)

    def _accept_connections(self) -> None:
        while not self._stopping.is_set():
            try:
                for key, _ in self._selector.select(POLL_SECONDS):
                    self._accept(self._listeners[key.data], key.data)
            except (OSError, KeyError, ValueError):
                # A listener was just closed, or Windows refuses to wait for an empty set.
                self._stopping.wait(POLL_SECONDS)
        self._selector.close()

    def _accept(self, listener: socket.socket, port: int) -> None:
        connection, _ = listener.accept()
        if self._free_slots.acquire(blocking=False):
            threading.Thread(target=self._serve, args=(connection, port), daemon=True).start()
        else:
            connection.close()

    def _serve(self, connection: socket.socket, port: int) -> None:
        try:
            connection.settimeout(IDLE_SECONDS)
            first = connection.recv(16, socket.MSG_PEEK)
            if first.startswith(TLS_HANDSHAKE):
                connection = self.tls.wrap_socket(connection, server_side=True)
            if first.startswith(TLS_HANDSHAKE) or (first and httpwire.is_http(first)):
                _HttpRelay(connection, port, self.forward)
            else:
                self._relay_chunks(connection, port)
        except OSError:
            # Reset the connection, so that the client cannot mistake this for an empty response.
            with contextlib.suppress(OSError):
                linger = struct.pack("hh" if os.name == "nt" else "ii", 1, 0)
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
        finally:
            connection.close()
            self._free_slots.release()

    def _relay_chunks(self, connection: socket.socket, port: int) -> None:
        while data := connection.recv(CHUNK_BYTES):
            exchange = self.forward(port, data.decode("utf-8", "surrogateescape"))
            if exchange is None or exchange.error:
                raise ConnectionResetError
            connection.sendall(httpwire.serialize_reply(exchange.payload))


class _HttpRelay(BodyReader):
    """Relays the HTTP requests of one connection."""

    def __init__(self, connection: socket.socket, port: int, forward: Forwarder) -> None:
        self.port, self.forward = port, forward
        super().__init__(connection, (LOOPBACK, 0), None)  # type: ignore[arg-type]

    def __getattr__(self, name: str) -> Any:
        if name.startswith("do_"):
            return self._relay_request
        raise AttributeError(name)

    def _relay_request(self) -> None:
        try:
            body = self._read_body()
        except ValueError:
            self._reject(400, "the request has an invalid Content-Length or chunk size")
            return
        if body is None:
            self._reject(413, f"a request body is limited to {LARGEST_BODY_BYTES // 2**20} MiB")
            self._drain_body()
            return
        headers = [row for row in self.headers.items() if row[0].lower() not in CONNECTION_HEADERS]
        request = HttpRequest(
            self.command,
            self.headers.get("Host", ""),
            self.path,
            tuple(headers),
            "",
            isinstance(self.request, ssl.SSLSocket),
        )
        reply = proxied_pages.relay(httpwire.attach_body(request, body), self._send)
        self.close_connection |= not isinstance(reply, HttpResponse)
        self.wfile.write(httpwire.serialize_reply(reply, self.command))

    def _send(self, request: HttpRequest) -> object:
        exchange = self.forward(self.port, request)
        if exchange is None or exchange.error:
            raise ConnectionResetError
        return exchange.payload

    def send_error(self, code: int, message: str | None = None, explain: str | None = None) -> None:
        self._reject(code, "the request is malformed or too long")

    def _reject(self, status: int, reason: str) -> None:
        self.close_connection = True
        response = HttpResponse(int(status), f"kubelab: {reason}\n", (jupyter_proxy.SANDBOX,))
        self.wfile.write(httpwire.render(response))
