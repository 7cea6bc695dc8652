"""The path of a packet through a machine's rules. Read this to see how a ClusterIP works.

`traverse_rules` follows netfilter hook by hook. A packet of a tracked connection is translated the
same way as the connection's first packet. Any other packet goes through the rules (see `walk.py`):
PREROUTING if it comes from a pod or another machine, or OUTPUT if the node itself sent it. This is
where DNAT replaces a Service's address with a pod's. Next, the filter may drop or reject the
packet, and a packet addressed to the machine may match an IPVS virtual server. Finally, POSTROUTING
may masquerade it with the node's address so that the reply returns here. Connection tracking
records any translation and reverses it for replies.

Upstream: Linux netfilter, with the rules of pkg/proxy. Not simulated: the raw and mangle tables,
and connection states other than new and established.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.network import addresses
from kubelab.network.nat import RuleMatch
from kubelab.network.payloads import Hop
from kubelab.network.walk import RuleTraversal
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.network.kernel import Kernel

# How long a conntrack entry lasts after its last packet. These correspond to Linux's
# nf_conntrack_udp_timeout, ..._udp_timeout_stream and ..._tcp_timeout_time_wait.
UDP_NS = 30 * SECOND
UDP_ANSWERED_NS = 120 * SECOND
TCP_NS = 120 * SECOND

Tuple5 = tuple[str, str, int, str, int]


class Packet(NamedTuple):
    """A packet in flight. `kind` is `request`, `reply` or `refused` (a reset or equivalent).

    `mark` is the netfilter mark, and `hops` records the path. In a reply, `server` and `pod`
    identify the responder. `request` is the number by which the sender matches the reply to its
    request.
    """

    protocol: str
    source: str
    source_port: int
    destination: str
    destination_port: int
    payload: Any = None
    kind: str = "request"
    mark: int = 0
    hops: tuple[Hop, ...] = ()
    server: str = ""
    pod: str = ""
    request: int = 0

    def get_five_tuple(self) -> Tuple5:
        """Return the 5-tuple that identifies the packet's connection and direction."""
        return (
            self.protocol,
            self.source,
            self.source_port,
            self.destination,
            self.destination_port,
        )

    def get_size(self) -> int:
        """Return the bytes in a connection's first packet: a SYN, an echo request or a datagram."""
        data = len(self.payload) if isinstance(self.payload, bytes | str) else 0
        header = 40 if ":" in self.destination else 20
        return header + {"TCP": 40, "ICMP": 64}.get(self.protocol, 8 + data)

    def format_ends(self) -> str:
        """Format the packet's source and destination."""
        source = addresses.join_host_port(self.source, self.source_port)
        return f"{source} > {addresses.join_host_port(self.destination, self.destination_port)}"

    def build_reply(self, kind: str, payload: Any, pod: str, node: str) -> Packet:
        """Build the reply to this packet."""
        reply = Packet(
            self.protocol,
            self.destination,
            self.destination_port,
            self.source,
            self.source_port,
            payload,
            kind,
            0,
            self.hops,
            self.destination,
            pod,
            self.request,
        )
        word = "answers" if kind == "reply" else "refuses"
        responder = pod or self.destination
        hop = Hop(
            node, "answer", f"{responder} {word}", "", self.format_ends(), reply.format_ends()
        )
        return reply._replace(hops=(*self.hops, hop))


class ConntrackEntry(NamedTuple):
    """A conntrack entry: the 5-tuple of the first packet before and after translation."""

    original: Tuple5
    translated: Tuple5
    expires_ns: int
    is_answered: bool = False

    def get_reply_tuple(self) -> Tuple5:
        """Return the 5-tuple of a reply as it arrives at this machine."""
        protocol, source, source_port, destination, destination_port = self.translated
        return (protocol, destination, destination_port, source, source_port)


def traverse_rules(
    kernel: Kernel, packet: Packet, matches: list[RuleMatch], *, local: bool
) -> tuple[Packet, str]:
    """Return the packet after this machine's rules, and `ACCEPT`, `DROP` or `REJECT`.

    The iptables rules that the packet matches are appended to `matches`.
    """
    connection = kernel.connections.get(packet.get_five_tuple())
    if connection is not None and connection.expires_ns > kernel.now:
        return _apply_conntrack(kernel, packet, connection), "ACCEPT"
    if packet.kind != "request":
        key = (packet.protocol, *packet[3:5], *packet[1:3])
        if entry := kernel.untranslated.get(key):
            kernel.untranslated[key] = entry._replace(is_answered=True)
        return packet, "ACCEPT"
    walk = RuleTraversal(kernel, packet, matches)
    from_here = local and kernel.is_own(packet.source)
    verdict = walk.run_nat_hook("OUTPUT" if from_here else "PREROUTING")
    balanced, inward = "", kernel.is_own(walk.packet.destination)
    if not verdict and from_here:
        balanced = walk.apply_ipvs()
        verdict = walk.filter("OUTPUT")
    elif not verdict:
        verdict = walk.filter("INPUT" if inward else "FORWARD")
        balanced = walk.apply_ipvs() if inward and not verdict else ""
    if verdict or balanced == "REJECT":
        return walk.packet, verdict or balanced
    if not _is_permitted(kernel, walk):
        return walk.packet, "DROP"
    if from_here or balanced or not inward:
        walk.run_nat_hook("POSTROUTING")
    _track_connection(kernel, packet, walk.packet)
    return walk.packet, "ACCEPT"


def _is_permitted(kernel: Kernel, walk: RuleTraversal) -> bool:
    """Check whether NetworkPolicies allow a packet to leave or enter a local pod."""
    policies, packet = kernel.policies, walk.packet
    if not policies.policies or packet.source == packet.destination:
        return True
    where = (packet.source, packet.destination, packet.destination_port, packet.protocol)
    verdicts = []
    if packet.source in kernel.pods:
        verdicts.append(policies.check_egress(*where))
    if packet.destination in kernel.pods and not kernel.is_own(packet.source):
        verdicts.append(policies.check_ingress(*where))
    gates: list[dict[str, object]] = []
    for verdict in verdicts:
        if verdict.words:
            ends, target = packet.format_ends(), "ACCEPT" if verdict.allowed else "DROP"
            hop = Hop(kernel.node, "NetworkPolicy", verdict.words, target, ends, ends)
            walk.packet = walk.packet._replace(hops=(*walk.packet.hops, hop))
            gates.append(verdict.to_record())
            kernel.note(gates=gates)
        elif verdict.direction == "ingress":
            kernel.note(unselected=verdict.pod)
        if not verdict.allowed:
            kernel.note(denied_by=verdict.policies[0])
            return False
    return True


def _track_connection(kernel: Kernel, before: Packet, after: Packet) -> None:
    lifetime = UDP_NS if before.protocol == "UDP" else TCP_NS
    connection = ConntrackEntry(
        before.get_five_tuple(), after.get_five_tuple(), kernel.now + lifetime
    )
    if connection.original == connection.translated:
        _purge_expired(kernel.untranslated, kernel.now)
        kernel.untranslated.pop(connection.original, None)
        kernel.untranslated[connection.original] = connection
        return
    _purge_expired(kernel.connections, kernel.now)
    kernel.connections[connection.original] = connection
    kernel.connections[connection.get_reply_tuple()] = connection


def _purge_expired(entries: dict[Tuple5, ConntrackEntry], now: int) -> None:
    """Remove up to two expired entries, oldest first, to make room for each new connection."""
    for _ in range(2):
        oldest = next(iter(entries), None)
        if oldest is None or entries[oldest].expires_ns > now:
            return
        del entries[oldest]


def _apply_conntrack(kernel: Kernel, packet: Packet, connection: ConntrackEntry) -> Packet:
    forward = packet.get_five_tuple() == connection.original
    if forward:
        _, source, source_port, destination, destination_port = connection.translated
    else:
        _, destination, destination_port, source, source_port = connection.original
    after = packet._replace(
        source=source,
        source_port=source_port,
        destination=destination,
        destination_port=destination_port,
    )
    lifetime = TCP_NS if packet.protocol != "UDP" else UDP_NS if forward else UDP_ANSWERED_NS
    refreshed = connection._replace(
        expires_ns=kernel.now + lifetime, is_answered=connection.is_answered or not forward
    )
    kernel.connections[connection.original] = refreshed
    kernel.connections[connection.get_reply_tuple()] = refreshed
    description = "known connection" if forward else "reply on a known connection"
    hop = Hop(kernel.node, "conntrack", description, "", packet.format_ends(), after.format_ends())
    return after._replace(hops=(*packet.hops, hop))
