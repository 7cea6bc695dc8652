"""Nodes on demand: a single component stands in for nodes until they are needed.

A fully simulated node has a kernel, a runtime, a kubelet and more, and each of its pods costs about
a hundred events. In a large cluster, most nodes are only ever observed through the API, so the
`kubelets` component writes their API state for them. A node is instantiated when one of its
components is first accessed or sent a message. Its kubelet then adopts the running pods
(`kubelet/pod/adoption.py`), and it behaves like any other node.

Subclasses decide what to write: `imported_nodes.py` for imported clusters and `hollow_nodes.py` for
simulated ones.

Upstream: similar in purpose to kubemark's hollow nodes.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from kubelab.api.client.sharedinformers import SharedInformers
from kubelab.api.objects import Obj, get, name_of
from kubelab.network.addresses import is_in_network
from kubelab.network.fabric import FABRIC, Fabric
from kubelab.sim.kernel import SECOND, World


class KubeletHandover(NamedTuple):
    """The state of a hollow node's kubelet at the time that the node is instantiated."""

    # The pod CIDR and the last reported node status.
    network: str
    reported: Obj
    # When the kubelet started and last reported, and when its next heartbeat and check are due.
    began_ns: int
    reported_ns: int
    renews_ns: int
    looks_ns: int
    # When the current image pull finishes.
    pulls_until: int
    # The cached root CA ConfigMap of each namespace, with the time at which it was fetched.
    certificates: tuple[tuple[Obj, int], ...]
    # Whether the node was cordoned at the last check.
    was_cordoned: bool


# Adds a node's components to a world, given its Node object and its number.
Factory = Callable[[World, Obj, int], None]


class OnDemandNodes(SharedInformers):
    """The base class for the `kubelets` component, which instantiates nodes on demand."""

    # How long an instantiated node takes to adopt its pods.
    whole_seconds = 0.5

    def __init__(self, servers: tuple[str, ...], played: dict[str, int], factory: Factory) -> None:
        super().__init__(servers)
        # The nodes that have not been instantiated, with their numbers.
        self.played = played
        # Newly instantiated nodes, with the time by which they will have adopted their pods.
        self.whole: dict[str, int] = {}
        self.factory = factory

    def start(self) -> None:
        # The node that owns each IP address.
        self.addresses: dict[str, str] = {}
        super().start()
        self.world.maker = self.name
        fabric = self.world.components[FABRIC]
        assert isinstance(fabric, Fabric)
        fabric.registry = self.name

    def find_kernel_by_address(self, address: str) -> str:
        """Return the kernel of the node that hosts an IP address, or an empty string."""
        node = self.addresses.get(address, "")
        return f"kernel/{node}" if node else ""

    def find_pod_range(self, address: str) -> str:
        """Return the pod CIDR that contains an address, from the Node that hosts it."""
        node = self.informers["nodes"].get(self.addresses.get(address, ""))
        ranges = get(node, "spec", "podCIDRs") or [get(node, "spec", "podCIDR")]
        return next((one for one in ranges if one and is_in_network(one, address)), "")

    def is_node_address(self, address: str) -> bool:
        """Check whether an IP address is that of a node, as opposed to one of its pods."""
        node = self.informers["nodes"].get(self.addresses.get(address, ""))
        rows = get(node, "status", "addresses", default=())
        return any(row["address"] == address for row in rows)

    def makes(self, part: str) -> bool:
        """Check whether a component is missing only because its node is not instantiated yet."""
        node = part.partition("/")[2]
        return node in self.whole or node in self.played

    def needed(self, sender: str, target: str, verb: str, args: tuple[Any, ...]) -> None:
        """Instantiate the target's node, and deliver the message once the node is ready."""
        node = target.partition("/")[2]
        self.make(node)
        self.note(sender=sender, part=target)
        self.world.push(self.whole.get(node, self.now), sender, target, verb, args, None)

    def make(self, node: str) -> None:
        """Instantiate a node by name."""
        obj = self.informers["nodes"].get(node)
        if obj is not None and node in self.played:
            self.instantiate_from(obj)

    def instantiate_from(self, node: Obj) -> None:
        """Instantiate the node for a Node object."""
        name = name_of(node)
        number = self.played.pop(name)
        self.note(node=name)
        self.whole[name] = self.now + round(self.whole_seconds * SECOND)
        self.after(self.whole_seconds / 2, "complete", name)
        self.factory(self.world, self.get_node_manifest(node), number)

    def get_node_manifest(self, node: Obj) -> Obj:
        """Return the manifest from which to instantiate a Node."""
        return node

    def complete(self, node: str) -> None:
        """Record that a node's components have started."""
        self.note(node=node)
        del self.whole[node]
