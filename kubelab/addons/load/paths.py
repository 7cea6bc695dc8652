"""Every path that a new connection can take through the nodes' rules, with its probability.

This module has no routing logic of its own. It sends a packet through `network.packet.traverse`,
as a real request does, on a scratch copy of each kernel. The copy's random number generator is
scripted, so that repeating the walk visits each branch of the rules once.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from kubelab.network import packet as packets
from kubelab.network.fabric import FABRIC, NO_POD_ROUTE, Fabric
from kubelab.network.ipvs import HASH_SCHEDULERS, Ipvs, Key, RealServer
from kubelab.network.kernel import FIRST_EPHEMERAL_PORT, LOOPBACK, Kernel
from kubelab.network.nat import RuleMatch
from kubelab.network.packet import Packet
from kubelab.network.payloads import Hop
from kubelab.sim.kernel import SECOND, World
from kubelab.sim.rng import Rng
from kubelab.sim.templates import describe_component

# A packet that passes more nodes than this is in a routing loop.
MAX_NODES = 8
# The targets of the rules that pick an endpoint in iptables, nftables and IPVS.
DNAT_TARGETS = ("DNAT", "dnat", "Masq")


class NetworkPath(NamedTuple):
    """One way that a connection can go.

    Attributes:
        probability: The fraction of new connections that go this way.
        nodes: The machines that the packet passes, starting with the client's.
        address: The destination IP address after all translations.
        port: The destination port after all translations.
        hops: The rules and routes on the way.
        error: `refused` or `timeout` if the packet does not arrive.
        reason: An explanation of the error.
        in_turn: Whether IPVS chose this path by round robin.
        matches: The iptables rules that the packet matches on each of the machines.
        original_address: The destination IP address before any translation.
        original_port: The destination port before any translation.
    """

    probability: float
    nodes: tuple[str, ...]
    address: str
    port: int
    hops: tuple[Hop, ...] = ()
    error: str = ""
    reason: str = ""
    in_turn: bool = False
    matches: tuple[tuple[RuleMatch, ...], ...] = ()
    original_address: str = ""
    original_port: int = 0

    def count_connections(self, world: World, count: int) -> None:
        """Add new TCP connections on this path to the counters of its rules."""
        size = Packet("TCP", "", 0, self.address, self.port).get_size()
        for node, matches in zip(self.nodes, self.matches, strict=False):
            if kernel := world.components.get(f"kernel/{node}"):
                kernel.get_tables(self.address).count(matches, size, count)


class Branch(NamedTuple):
    """One way that a packet can take through the rules of one machine."""

    probability: float
    after: Packet
    verdict: str
    in_turn: bool
    matches: tuple[RuleMatch, ...]


# By node, and then by the packet and whether it starts there.
type Branches = dict[str, dict[tuple[Packet, bool], tuple[Branch, ...]]]


class _ScriptedRandom(Rng):
    """Answers a walk's random choices from a list, and records the alternatives."""

    __slots__ = ("answers", "in_turn", "position", "probability", "untried")

    def __init__(self, answers: tuple[int, ...]) -> None:
        self.answers = answers
        self.position = 0
        self.probability = 1.0
        self.untried: list[tuple[int, ...]] = []
        self.in_turn = False

    def _take_next_answer(self, count: int) -> int:
        if self.position == len(self.answers):
            self.untried += [(*self.answers, other) for other in range(count - 1, 0, -1)]
            self.answers = (*self.answers, 0)
        self.position += 1
        return self.answers[self.position - 1]

    def randbelow(self, limit: int) -> int:
        self.probability /= limit
        return self._take_next_answer(limit)

    def one_in(self, count: float) -> bool:
        matches = self._take_next_answer(2 if count > 1 else 1) == 0
        self.probability *= 1 / count if matches else 1 - 1 / count
        return matches


class _ScriptedIpvs(Ipvs):
    """IPVS with the same servers, whose round robin is a scripted choice."""

    def __init__(self, real: Ipvs, chance: Rng) -> None:
        self.servers, self.turns, self.templates = real.servers, real.turns, real.templates
        self.chance = chance

    def schedule(self, key: Key, client: str, port: int, now_ns: int) -> RealServer | None:
        server = self.servers[key]
        reals = [real for real in server.reals if real.weight]
        is_sticky = server.scheduler in HASH_SCHEDULERS and server.scheduler != "mh"
        if server.persistent_seconds or is_sticky or not reals:
            return super().schedule(key, client, port, now_ns)
        if isinstance(self.chance, _ScriptedRandom):
            self.chance.in_turn = server.scheduler != "mh"
        return self.chance.choice(reals)


def _traverse_rules(
    kernel: Kernel, packet: Packet, chance: Rng, local: bool, matches: list[RuleMatch]
) -> tuple[Packet, str]:
    """Walk a packet through a kernel's rules. Only session affinity changes in the real kernel."""
    scratch = object.__new__(Kernel)
    vars(scratch).update(vars(kernel), connections={}, untranslated={}, _chance=chance)
    scratch.ipvs = _ScriptedIpvs(kernel.ipvs, chance)
    return packets.traverse_rules(scratch, packet, matches, local=local)


def _iter_branches(kernel: Kernel, packet: Packet, local: bool) -> Iterator[Branch]:
    """Repeat the walk of a packet until it has taken each random choice."""
    untried: list[tuple[int, ...]] = [()]
    while untried:
        script = _ScriptedRandom(untried.pop())
        matches: list[RuleMatch] = []
        after, verdict = _traverse_rules(kernel, packet, script, local, matches)
        untried += script.untried
        yield Branch(script.probability, after, verdict, script.in_turn, tuple(matches))


def is_running(world: World, node: str) -> bool:
    """Return whether a machine exists and is powered on."""
    kernel = world.components.get(f"kernel/{node}")
    return kernel is not None and not kernel.stopped


def find_obstacle(world: World, nodes: tuple[str, ...]) -> str:
    """Return why packets cannot pass along these machines, or an empty string if they can."""
    for before, node in zip((nodes[0], *nodes), nodes, strict=False):
        if not is_running(world, node):
            return f"{describe_component(f'kernel/{node}')} is down"
        if world.links.is_partitioned(f"kernel/{before}", f"kernel/{node}"):
            return f"a network partition separates {before} from {node}"
    return ""


def round_trip_seconds(world: World, nodes: tuple[str, ...]) -> float:
    """Return the delay that slowed links add to a request and its response."""
    overrides = world.links.overrides
    links = pairwise(nodes) if overrides else ()
    return 2 * sum(overrides.get((f"kernel/{a}", f"kernel/{b}"), 0) for a, b in links) / SECOND


class PathFinder:
    """Finds the paths of connections in the current state of a world."""

    def __init__(self, world: World, chance: Rng, branches: Branches) -> None:
        self.world = world
        self.chance = chance
        # The walks so far. The caller removes those of a node whose rules or pods may change.
        self.branches = branches
        # Hollow nodes that a path leads to. They have no kernel yet, so those paths are left out.
        self.hollow: dict[str, None] = {}

    def find(
        self, node: str, source: str, address: str, port: int, protocol: str = "TCP"
    ) -> list[NetworkPath]:
        """Return the paths from an IP address on a node to another address and port."""
        kernel: Kernel = self.world.components[f"kernel/{node}"]
        if address.startswith("127.") and not kernel.is_own(source):
            address = source
        source = LOOPBACK if address.startswith("127.") else kernel.select_source(source, address)
        path = NetworkPath(
            1.0, (node,), address, port, original_address=address, original_port=port
        )
        if not source:
            return [path._replace(error="refused", reason=f"the client has no route to {address}")]
        if address in kernel.pods and (address == source or kernel.is_own(source)):
            # As in `Kernel.open`, no rules apply within a pod or from a node to its own pods.
            return [path]
        return list(
            self._walk_rules(path, Packet(protocol, source, FIRST_EPHEMERAL_PORT, address, port))
        )

    def _walk_rules(self, path: NetworkPath, packet: Packet) -> Iterator[NetworkPath]:
        """Continue a path through the rules of its last node."""
        node, local = path.nodes[-1], len(path.nodes) == 1
        kernel: Kernel = self.world.components[f"kernel/{node}"]
        kernel.ensure_rules()
        known = self.branches.setdefault(node, {})
        branches = known.get((packet, local), ())
        # A Service with session affinity remembers this first, truly random choice, so that the
        # scripted walks then find only one branch. No Service has the address of a pod.
        if packet.destination not in kernel.pods:
            chosen = _traverse_rules(kernel, packet, self.chance, local, [])[0].destination
            if all(one.after.destination != chosen for one in branches):
                # An affinity can also expire while the rules stay the same.
                branches = ()
        if not branches:
            branches = known[packet, local] = tuple(_iter_branches(kernel, packet, local))
        for probability, after, verdict, in_turn, matches in branches:
            branch = path._replace(
                probability=path.probability * probability,
                address=after.destination,
                port=after.destination_port,
                hops=after.hops,
                in_turn=path.in_turn or in_turn,
                matches=(*path.matches, matches),
            )
            if verdict != "ACCEPT":
                yield _explain_blocked_path(branch, verdict)
            elif after.destination in kernel.pods or kernel.is_own(after.destination):
                yield branch
            else:
                yield from self._forward(branch, after)

    def _forward(self, path: NetworkPath, packet: Packet) -> Iterator[NetworkPath]:
        """Continue a path on the machines to which the network can deliver a packet."""
        world, here = self.world, path.nodes[-1]
        fabric: Fabric = world.components[FABRIC]
        if fabric.hides_pod(f"kernel/{here}", packet.destination):
            yield path._replace(error="timeout", reason=NO_POD_ROUTE)
            return
        machines = [name for name in fabric.list_machines(packet.destination) if name]
        if not machines or machines == [f"kernel/{here}"] or len(path.nodes) > MAX_NODES:
            reason = f"no pod or machine has the address {packet.destination}"
            for hop in packet.hops:
                if hop.target in DNAT_TARGETS:
                    reason = (
                        f"the Service rules on {hop.node} still pointed to {packet.destination}, "
                        "whose pod was gone"
                    )
            yield path._replace(error="timeout", reason=reason)
            return
        for machine in machines:
            node, ends = machine.partition("/")[2], packet.format_ends()
            hops = (*packet.hops, Hop(here, "route", f"to {node}", "", ends, ends))
            onward = path._replace(
                probability=path.probability / len(machines), nodes=(*path.nodes, node), hops=hops
            )
            if world.maker and world.components[world.maker].makes(machine):
                kernel = world.components.get(machine)
                if kernel is None or world.now < kernel.complete_ns:
                    self.hollow[node] = None
                    continue
            if reason := find_obstacle(world, (here, node)):
                reason = f"the request was routed to {packet.destination}, but {reason}"
                yield onward._replace(error="timeout", reason=reason)
            else:
                yield from self._walk_rules(onward, packet._replace(hops=hops, mark=0))


def _explain_blocked_path(path: NetworkPath, verdict: str) -> NetworkPath:
    """Explain a path whose last rule has rejected or dropped the packet."""
    hop = path.hops[-1]
    if hop.chain == "NetworkPolicy":
        return path._replace(
            error="timeout", reason=f"a NetworkPolicy dropped it: {hop.get_reason()}"
        )
    error, verb = ("refused", "rejected") if verdict == "REJECT" else ("timeout", "dropped")
    return path._replace(error=error, reason=f"a rule on {hop.node} {verb} it: {hop.get_reason()}")
