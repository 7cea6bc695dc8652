"""Serve the cluster's DNS on a real port, for tools such as `dig @127.0.0.1 -p PORT`.

One thread serves UDP and another serves TCP on the same port. Each query is forwarded unchanged
from a node to the cluster's DNS address, through that node's network rules. If the node's own query
would fail, the client gets no response over UDP and a closed connection over TCP.

Upstream: similar to `kubectl port-forward` to kube-dns, which does not support UDP.
"""

from __future__ import annotations

import socketserver
import sys
import threading

from kubelab.api.clusterlike import ClusterLike

MESSAGE_BYTES = 65535
# The idle timeout of a TCP connection. RFC 7766 recommends a few seconds.
IDLE_SECONDS = 10.0
# Queries are not authenticated, so both sockets listen on loopback only.
HOST = "127.0.0.1"
ATTEMPTS = 20


class DnsServer:
    """A running DNS server. `port` is the same for UDP and TCP."""

    def __init__(self, cluster: ClusterLike, port: int = 0) -> None:
        self.cluster = cluster
        self._udp, self._tcp = _bind_servers(port, self)
        self.port = int(self._udp.server_address[1])
        self._threads = [
            threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True)
            for server in (self._udp, self._tcp)
        ]
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        """Close both sockets, leaving the cluster unchanged."""
        for server, thread in zip((self._udp, self._tcp), self._threads, strict=True):
            server.shutdown()
            server.server_close()
            thread.join(2)

    def ask(self, wire: bytes, protocol: str) -> bytes | None:
        """Forward a query to the cluster and return the response, or None on timeout."""
        try:
            answer: bytes = self.cluster.dns.query(wire, protocol)
        except TimeoutError:
            return None
        return answer

    def __enter__(self) -> DnsServer:
        return self

    def __exit__(self, *exc: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<cluster DNS: {HOST}:{self.port}>"


class _UdpServer(socketserver.ThreadingUDPServer):
    max_packet_size = MESSAGE_BYTES
    daemon_threads = True


class _TcpServer(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True


def _bind_servers(port: int, owner: DnsServer) -> tuple[_UdpServer, _TcpServer]:
    """Bind the UDP and TCP servers to one port. Port 0 picks one that is free for both."""
    datagrams = type("Datagrams", (UdpQueryHandler,), {"owner": owner})
    connections = type("Connections", (TcpQueryHandler,), {"owner": owner})
    for attempt in range(ATTEMPTS):
        tcp = _TcpServer((HOST, port), connections)
        try:
            return _UdpServer((HOST, int(tcp.server_address[1])), datagrams), tcp
        except OSError:
            tcp.server_close()
            if port or attempt == ATTEMPTS - 1:
                raise
    raise AssertionError("the last attempt returns or raises")


class UdpQueryHandler(socketserver.BaseRequestHandler):
    """Handles one query over UDP."""

    owner: DnsServer

    def handle(self) -> None:
        wire, replies = self.request
        answer = self.owner.ask(wire, "UDP")
        if answer is not None:
            replies.sendto(answer, self.client_address)


class TcpQueryHandler(socketserver.BaseRequestHandler):
    """Handles the queries on a TCP connection, each prefixed with a two-byte length."""

    owner: DnsServer

    def handle(self) -> None:
        self.request.settimeout(IDLE_SECONDS)
        while (wire := self._read_message()) is not None:
            answer = self.owner.ask(wire, "TCP")
            if answer is None:
                return
            self.request.sendall(len(answer).to_bytes(2, "big") + answer)

    def _read_message(self) -> bytes | None:
        head = self._read_exactly(2)
        return self._read_exactly(int.from_bytes(head, "big")) if head is not None else None

    def _read_exactly(self, count: int) -> bytes | None:
        """Read exactly `count` bytes, or return None if the connection closes first."""
        parts = bytearray()
        while len(parts) < count:
            try:
                part = self.request.recv(count - len(parts))
            except OSError:
                return None
            if not part:
                return None
            parts += part
        return bytes(parts)


def serve_dns(cluster: ClusterLike, port: int = 0) -> DnsServer:
    """Serve DNS on loopback over UDP and TCP. Port 0 picks a free port. Raises OSError."""
    if sys.platform == "emscripten":
        raise RuntimeError(
            "cannot serve DNS from a browser, which has no sockets; use c.dns.query instead"
        )
    return DnsServer(cluster, port)
