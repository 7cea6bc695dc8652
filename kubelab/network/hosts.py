"""A pod's /etc/hosts file.

It contains localhost, the pod's own name and the pod's `hostAliases`. The kubelet writes it for the
containers, and programs check it before they query a DNS server.

Upstream: ensureHostsFile in pkg/kubelet/kubelet_pods.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj
from kubelab.network.addresses import is_address

DEFAULT_ENTRIES = (
    ("127.0.0.1", "localhost"),
    ("::1", "localhost ip6-localhost ip6-loopback"),
    ("fe00::0", "ip6-localnet"),
    ("fe00::0", "ip6-mcastprefix"),
    ("fe00::1", "ip6-allnodes"),
    ("fe00::2", "ip6-allrouters"),
)


def build_entries(
    ips: tuple[str, ...], names: tuple[str, ...], aliases: Any
) -> list[dict[str, Any]]:
    """Return the entries other than localhost. `aliases` holds the pod's hostAliases."""
    own = [{"ip": ip, "hostnames": list(names)} for ip in ips if ip]
    return own + [{"ip": alias["ip"], "hostnames": list(alias["hostnames"])} for alias in aliases]


def render(ips: tuple[str, ...], names: tuple[str, ...], aliases: tuple[Obj, ...]) -> str:
    """Render the file. A pod without its own addresses is marked as using the host network."""
    suffix = "" if ips else " (host network)"
    rows = [*DEFAULT_ENTRIES, *((ip, "\t".join(names)) for ip in ips)]
    text = f"# Kubernetes-managed hosts file{suffix}.\n"
    text += "".join(f"{ip}\t{hostnames}\n" for ip, hostnames in rows)
    if aliases:
        text += "\n# Entries added by HostAliases.\n"
        text += "".join("\t".join((alias["ip"], *alias["hostnames"])) + "\n" for alias in aliases)
    return text


def parse(text: str) -> dict[str, str]:
    """Return the first address of each name in a hosts file."""
    addresses: dict[str, str] = {}
    for line in text.lower().splitlines():
        address, *names = line.partition("#")[0].split() or [""]
        for name in names if is_address(address) else ():
            addresses.setdefault(name, address)
    return addresses
