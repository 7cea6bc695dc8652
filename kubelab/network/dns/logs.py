"""The lines that CoreDNS writes to its container's log.

Upstream: CoreDNS's plugin/log, plugin/errors, plugin/reload and coremain.
"""

from __future__ import annotations

import hashlib
from typing import Any

from kubelab.network.addresses import join_host_port
from kubelab.network.dns.corefile import ServerBlock
from kubelab.network.dns.forwarding import DNS_PORT, PendingQuery

VERSION = "1.14.2"
BUILD = "linux/amd64, go1.25.7, 1d2b3c4"


def format_config_checksum(corefile: str) -> str:
    """Return the line in which the `reload` plugin reports the active Corefile's checksum."""
    digest = hashlib.sha512(corefile.encode()).hexdigest()
    return f"[INFO] plugin/reload: Running configuration SHA512 = {digest}"


def format_startup_lines(corefile: str, blocks: tuple[ServerBlock, ...]) -> list[str]:
    """Return the lines that CoreDNS logs at startup."""
    lines = [f"{zone}:{DNS_PORT}" for block in blocks for zone in block.zones]
    if any(block.reloads for block in blocks):
        lines.append(format_config_checksum(corefile))
    return [*lines, f"CoreDNS-{VERSION}", BUILD]


def format_query_log(job: PendingQuery, flow: Any, rcode: str, message: bytes, now: int) -> str:
    """Format a query and its response in the `log` plugin's combined format."""
    query = job.query
    client = (
        join_host_port(flow.packet.source, flow.packet.source_port) if flow is not None else "-"
    )
    size = query.size if job.protocol == "UDP" else 65535
    request = (
        f"{query.type} {query.class_} {query.name} {job.protocol.lower()} {query.bytes} "
        f"{str(query.dnssec).lower()} {size}"
    )
    header_flags = int.from_bytes(message[2:4], "big")
    flags = ",".join(
        name
        for name, bit in (
            ("qr", 0x8000),
            ("aa", 0x400),
            ("tc", 0x200),
            ("rd", 0x100),
            ("ra", 0x80),
            ("ad", 0x20),
            ("cd", 0x10),
        )
        if header_flags & bit
    )
    seconds = (now - flow.arrived_ns) / 1e9 if flow is not None else 0.0
    return f'[INFO] {client} - {query.id} "{request}" {rcode} {flags} {len(message)} {seconds:.9f}s'
