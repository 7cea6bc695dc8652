"""The configuration that a network plugin leaves in /etc/cni/net.d on each node.

Upstream: libcni, and containerd's go-cni, which uses the first file in the directory.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from ipaddress import IPv4Network
from typing import NamedTuple

DIRECTORY = "/etc/cni/net.d"
NO_FLANNEL_SUBNET = (
    'plugin type="flannel" failed (add): loadFlannelSubnetEnv failed: open '
    "/run/flannel/subnet.env: no such file or directory"
)


class NetworkConfig(NamedTuple):
    """The range from which pods get their addresses, or else the error that each of them gets."""

    subnet: str
    error: str = ""


def format_config(plugin: str, subnet: str) -> str:
    ipam = {"ipam": {"type": "host-local", "subnet": subnet}} if subnet else {}
    plugins = [{"type": plugin, **ipam}, {"type": "portmap"}]
    return json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": plugins}, indent=2) + "\n"


def load_config(files: Mapping[str, str]) -> NetworkConfig | None:
    """Read the directory's files. Returns None if no plugin is configured."""
    names = [name for name in files if name.endswith((".conf", ".conflist", ".json"))]
    try:
        text = json.dumps(json.loads(files[min(names)]))
    except (ValueError, RecursionError):
        return None
    match = re.search(r'"subnet": "([^"]*)"', text)
    if match is None:
        return NetworkConfig(
            "", NO_FLANNEL_SUBNET if "flannel" in text else "no IP ranges specified"
        )
    try:
        subnet = IPv4Network(match[1])
    except ValueError:
        return NetworkConfig("", f"invalid CIDR address: {match[1]}")
    if subnet.prefixlen > 30:
        return NetworkConfig("", f"Network {subnet} too small to allocate from")
    return NetworkConfig(str(subnet))
