"""The names under which programs reach the computer that kubelab runs on."""

from __future__ import annotations

LOOPBACK_NAMES = ("127.0.0.1", "localhost", "0.0.0.0", "::1")
# Wildcard DNS services whose names resolve to loopback.
LOOPBACK_SUFFIXES = (".localhost", ".127.0.0.1.nip.io", ".127.0.0.1.sslip.io", ".localtest.me")


def is_loopback(host: str) -> bool:
    """Check whether Go's HTTP clients take a host for this computer, and so use no proxy for it."""
    from ipaddress import ip_address

    try:
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False
