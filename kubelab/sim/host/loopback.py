"""The names under which programs reach the computer that kubelab runs on."""

from __future__ import annotations

from collections.abc import Mapping

LOOPBACK_NAMES = ("127.0.0.1", "localhost", "0.0.0.0", "::1")
# Wildcard DNS services whose names resolve to loopback.
LOOPBACK_SUFFIXES = (".localhost", ".127.0.0.1.nip.io", ".127.0.0.1.sslip.io", ".localtest.me")
NO_PROXY = ",".join((*LOOPBACK_NAMES, *LOOPBACK_SUFFIXES))
# Shell code that adds hosts to those that programs reach without an HTTP proxy. A `*` works only
# on its own.
BYPASS_PROXY = """\
no_proxy=${{no_proxy:-${{NO_PROXY:-}}}}
[ "$no_proxy" = '*' ] || no_proxy="${{no_proxy:+$no_proxy,}}{hosts}"
export no_proxy
"""


def build_no_proxy(environment: Mapping[str, str]) -> str:
    """Return the value of `no_proxy` that exempts loopback as well as an environment's hosts."""
    exempt = environment.get("no_proxy") or environment.get("NO_PROXY")
    return "*" if exempt == "*" else ",".join(filter(None, (exempt, NO_PROXY)))


def is_loopback(host: str) -> bool:
    """Check whether Go's HTTP clients take a host for this computer, and so use no proxy for it."""
    from ipaddress import ip_address

    try:
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False
