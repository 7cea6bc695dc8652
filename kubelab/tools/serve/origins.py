"""Keeps web pages away from a served cluster.

A page in the user's browser can send requests to a loopback port, either directly (cross-site
request forgery) or by pointing its own host name at 127.0.0.1 (DNS rebinding). The browser reveals
the first in the Origin and Sec-Fetch-Site headers, and the second in the Host header.

Upstream: similar in purpose to `kubectl proxy --accept-hosts`.
"""

from __future__ import annotations

import ipaddress
import socket
from email.message import Message
from urllib.parse import urlsplit

from kubelab.tools.serve.credentials import NAMES


def find_foreign_header(headers: Message, bound_host: str, *, tls: bool) -> str | None:
    """Return the header that shows that a request comes from another site, or None."""
    if prefix := headers.get("X-ProxyContextPath"):
        # Through Jupyter's proxy, the API's own proxy to an app would not be sandboxed.
        return f"X-ProxyContextPath: {prefix}"
    hosts = headers.get_all("Host", [])
    for host in hosts:
        if not is_own_host(host, bound_host, tls):
            return f"Host: {host}"
    for origin in headers.get_all("Origin", []):
        authority = origin.partition("://")[2].rstrip("/")
        # Some WebSocket libraries always send `http://localhost`. With TLS, they need credentials.
        if not authority or not (authority in hosts or (tls and authority == "localhost")):
            return f"Origin: {origin}"
    site = headers.get("Sec-Fetch-Site", "none")
    return None if site in ("none", "same-origin") else f"Sec-Fetch-Site: {site}"


def is_own_host(authority: str, bound_host: str, tls: bool) -> bool:
    try:
        name = urlsplit(f"//{authority}").hostname or ""
    except ValueError:
        return False
    if "@" in authority:
        return False
    if name == bound_host.lower() or _is_loopback(name) or (tls and name in NAMES):
        return True
    if _is_loopback(bound_host):
        return False
    # The server was deliberately exposed to the network, where it may have any name or address.
    return tls or _parse_address(name) is not None or name == socket.gethostname().lower()


def _is_loopback(name: str) -> bool:
    address = _parse_address(name)
    return name == "localhost" if address is None else address.is_loopback


def _parse_address(name: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(name)
    except ValueError:
        return None
