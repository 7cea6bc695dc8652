"""The node IPAM controller: allocate a pod CIDR to each node.

Each new node gets the first free /24 of the cluster's pod range in `spec.podCIDR`. A node with an
IPv6 address also gets a /64 in `spec.podCIDRs`. Deleting a node frees its ranges. Allocations are
derived from the Node objects, so they survive a restart. The first /24 is reserved for the control
plane host, which runs no workload pods here.

Upstream: pkg/controller/nodeipam/ipam/range_allocator.go, where flags configure the IP families.
"""

from __future__ import annotations

from ipaddress import IPv4Address, IPv4Network, IPv6Address

from kubelab.api.client.controller import Controller
from kubelab.api.objects import NOTHING, Obj, get, key_of, name_of

# The first address and number of /24 blocks in each range: 10.244.0.0 to 10.255.255.255, then the
# RFC 6598 shared address space for clusters of more than 3,071 nodes.
RANGES = ((int(IPv4Address("10.244.0.0")), 12 * 256), (int(IPv4Address("100.64.0.0")), 64 * 256))
DEFAULT_CLUSTER_CIDR, MACHINE_NETWORK = "10.244.0.0/16", "192.168.0.0/24"
BLOCKS = sum(count for _, count in RANGES)


def get_ipv4_block(index: int) -> str:
    """Return the IPv4 /24 with this index."""
    for first, count in RANGES:
        if index < count:
            return f"{IPv4Address(first + index * 256)}/24"
        index -= count
    raise IndexError("no such block")


# The IPv6 range is a /48.
FIRST_IPV6 = int(IPv6Address("fd00:10:244::"))


def get_ipv6_block(index: int) -> str:
    """Return the IPv6 /64 with this index."""
    return f"{IPv6Address(FIRST_IPV6 + (index << 64))}/64"


def has_ipv6(node: Obj) -> bool:
    """Check whether a node has an internal IPv6 address."""
    rows = get(node, "status", "addresses", default=NOTHING)
    return any(":" in row["address"] for row in rows if row["type"] == "InternalIP")


class NodeIPAMController(Controller):
    """Allocates a podCIDR to every node."""

    name = "nodeipam"
    subject_kind = "Node"
    account = "node-controller"

    def begin(self) -> None:
        self.taken: dict[str, str] = {}
        # No block below this index is free.
        self.lowest = 1
        # The nodes of a restored cluster already have networks, which only their CNI plugin knows.
        self.allocates_existing_nodes = not getattr(self.process, "restored", False)
        self.nodes = self.watch("v1/Node", "on_node")

    def _get_block(self, index: int) -> str:
        """Return the /24 with this index, or an empty string if the range has no more."""
        cluster_cidr = getattr(self.process, "cluster_cidr", DEFAULT_CLUSTER_CIDR)
        if cluster_cidr == DEFAULT_CLUSTER_CIDR:
            return get_ipv4_block(index) if index < BLOCKS else ""
        network = IPv4Network(cluster_cidr, strict=False)
        count = network.num_addresses // 256
        block = f"{network[index % count * 256]}/24" if index <= count else ""
        return "" if block == MACHINE_NETWORK else block

    def event_source(self) -> str:
        return "cidrAllocator"

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Track the allocated ranges, and queue a node that needs one."""
        if new is None:
            assert old is not None
            if self.taken.pop(get(old, "spec", "podCIDR", default=""), None) is not None:
                self.lowest = 1
            return
        cidr = get(new, "spec", "podCIDR")
        if cidr:
            self.taken[cidr] = name_of(new)
        elif self.allocates_existing_nodes or (old is None and self.nodes.synced):
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Allocate the first free range to a node that has none."""
        node = self.nodes.get(key)
        if node is None or get(node, "spec", "podCIDR"):
            return
        while (cidr := self._get_block(self.lowest)) in self.taken:
            self.lowest += 1
        if not cidr:
            text = f"Node {key} status is now: CIDRNotAvailable"
            self.recorder.event(node, "Normal", "CIDRNotAvailable", text)
            self.note(desired=1, current=0)
            self.decide("lack-cidr")
            return
        self.taken[cidr] = key
        self.note(desired=1, current=0, cidr=cidr)
        self.decide("assign-cidr", cidr=cidr)
        cidrs = [cidr, get_ipv6_block(self.lowest)] if has_ipv6(node) else [cidr]
        patch = {"spec": {"podCIDR": cidr, "podCIDRs": cidrs}}
        self.patch("v1/Node", "", key, patch)
