"""CoreDNS's hosts plugin, which serves names and addresses listed in the Corefile.

It runs before the kubernetes plugin. An unknown name is passed to the next plugin only if
`fallthrough` is set, whereas an unknown reverse name is always passed on.

Upstream: CoreDNS's plugin/hosts. Separate hosts files are not supported.
"""

from __future__ import annotations

from kubelab.network.dns.corefile import ServerBlock
from kubelab.network.dns.names import PluginReply, extract_address_from_reverse
from kubelab.network.payloads import ResourceRecord


def look_up_hosts(block: ServerBlock, name: str, type_: str) -> PluginReply | None:
    """Return the plugin's reply, or None if the next plugin should handle the query."""
    if not block.hosts_used:
        return None
    if type_ == "PTR":
        address = extract_address_from_reverse(name.lower())
        names = [host for host, at in block.hosts if address and at == address]
        pointers = tuple(ResourceRecord(name, block.hosts_ttl, "PTR", host) for host in names)
        return (
            PluginReply("NOERROR", pointers, origin="the hosts of the Corefile") if names else None
        )
    addresses = [address for host, address in block.hosts if host == name.lower()]
    if not addresses:
        return None if block.hosts_fallthrough else PluginReply("SERVFAIL")
    records = tuple(
        ResourceRecord(name, block.hosts_ttl, type_, address)
        for address in addresses
        if type_ == ("AAAA" if ":" in address else "A")
    )
    return PluginReply("NOERROR", records, origin="the hosts of the Corefile")
