"""Serve a simulated cluster on real sockets: its API over HTTPS and its DNS over UDP and TCP.

This package handles sockets, threads and client credentials. The responses come from the API server
and DNS server inside the cluster. Start with `server.py`, then read `handler.py` and `streams.py`.
"""

from kubelab.tools.serve.clock import TICK_SECONDS, wall_clock
from kubelab.tools.serve.handler import (
    ARRIVAL_SECONDS,
    HANDSHAKE_SECONDS,
    LARGEST_BODY_BYTES,
    NOT_MODIFIED,
    Handler,
)
from kubelab.tools.serve.server import LOOPBACK, VARIABLE, Server, serve

__all__ = [
    "ARRIVAL_SECONDS",
    "HANDSHAKE_SECONDS",
    "LARGEST_BODY_BYTES",
    "LOOPBACK",
    "NOT_MODIFIED",
    "TICK_SECONDS",
    "VARIABLE",
    "Handler",
    "Server",
    "serve",
    "wall_clock",
]
