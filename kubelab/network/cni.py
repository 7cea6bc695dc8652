"""The configuration that a network plugin leaves in /etc/cni/net.d on each node.

Upstream: libcni, and containerd's go-cni, which uses the first file in the directory.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from functools import lru_cache
from ipaddress import IPv4Network
from typing import NamedTuple

DIRECTORY = "/etc/cni/net.d"
BUILT_IN_FILE = "10-kubelab.conf"
# The reference plugins, and those of the add-ons that kubelab can install.
PLUGINS = (
    "bandwidth", "bridge", "calico", "calico-ipam", "dhcp", "dummy", "firewall", "flannel",
    "host-device", "host-local", "ipvlan", "loopback", "macvlan", "portmap", "ptp", "sbr", "static",
    "tap", "tuning", "vlan", "vrf",
)  # fmt: skip
NOT_INITIALIZED = "cni plugin not initialized"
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


def format_built_in_config(subnet: str) -> str:
    return json.dumps({"type": "bridge", "subnet": subnet})


def find_active_file(files: Mapping[str, str]) -> str:
    """Return the path of the file that the runtime uses, or an empty string."""
    return min((one for one in files if one.endswith((".conf", ".conflist", ".json"))), default="")


def load_config(files: Mapping[str, str]) -> NetworkConfig | None:
    """Read the directory's files. Returns None if no plugin is configured."""
    return _parse_config(str(files.get(find_active_file(files), "")))


@lru_cache(maxsize=256)
def _parse_config(text: str) -> NetworkConfig | None:
    try:
        document = json.loads(text)
        types = [plugin["type"] for plugin in document.get("plugins") or [document]]
        text = json.dumps(document)
    except (ValueError, RecursionError, AttributeError, LookupError, TypeError):
        return None
    for name in types:
        if name not in PLUGINS:
            missing = f'failed to find plugin "{name}" in path [/opt/cni/bin]'
            return NetworkConfig("", f'plugin type="{name}" failed (add): {missing}')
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
