"""The ipvs mode: virtual servers for each service port, and ipsets for a few fixed rules.

Each address and port of a Service becomes a virtual server with the endpoints as its real servers.
The address is bound to the device kube-ipvs0 so that its packets are delivered locally. iptables
only marks packets for masquerading and blocks the other ports on these addresses. Its rules match
ipsets, so their number does not depend on the number of Services. A removed real server that still
has connections stays at weight 0 until they close.

Upstream: proxier.go, graceful_termination.go and ipset.go in pkg/proxy/ipvs. Not simulated:
strictARP and the IPVS timeouts.
"""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from kubelab.network.addresses import is_in_network
from kubelab.network.ipsets import BITMAP_PORT, HASH_IP_PORT_NET, IpSet
from kubelab.network.ipvs import RealServer, VirtualServer
from kubelab.network.kernel import Kernel
from kubelab.network.nat import CLEAR_MARK, MARKED, NOT_MARKED, SET_MARK, Rule, Rules
from kubelab.node.proxy.ports import Endpoint, RuleContext, ServicePort, categorize_endpoints

SERVICES, NODE_PORT, BALANCER = "KUBE-SERVICES", "KUBE-NODE-PORT", "KUBE-LOAD-BALANCER"
POSTROUTING, MARK_MASQ, FORWARD = "KUBE-POSTROUTING", "KUBE-MARK-MASQ", "KUBE-FORWARD"
FIREWALL, RANGES = "KUBE-PROXY-FIREWALL", "KUBE-SOURCE-RANGES-FIREWALL"
FILTER, OUT_FILTER, CANARY = "KUBE-IPVS-FILTER", "KUBE-IPVS-OUT-FILTER", "KUBE-PROXY-CANARY"
CHAINS = (
    SERVICES,
    NODE_PORT,
    BALANCER,
    POSTROUTING,
    MARK_MASQ,
    FORWARD,
    FIREWALL,
    RANGES,
    FILTER,
    OUT_FILTER,
    CANARY,
)

IP_PORT, IP_PORT_IP = "hash:ip,port", "hash:ip,port,ip"
# The type of each ipset, and the comment on the rules that match it.
SETS = {
    "KUBE-LOOP-BACK": (
        IP_PORT_IP,
        "Kubernetes endpoints dst ip:port, source ip for solving hairpin purpose",
    ),
    "KUBE-CLUSTER-IP": (IP_PORT, "Kubernetes service cluster ip + port for masquerade purpose"),
    "KUBE-EXTERNAL-IP": (
        IP_PORT,
        "Kubernetes service external ip + port for masquerade and filter purpose",
    ),
    "KUBE-EXTERNAL-IP-LOCAL": (
        IP_PORT,
        "Kubernetes service external ip + port with externalTrafficPolicy=local",
    ),
    "KUBE-LOAD-BALANCER": (IP_PORT, "Kubernetes service lb portal"),
    "KUBE-LOAD-BALANCER-FW": (
        IP_PORT,
        "Kubernetes service load balancer ip + port for load balancer with sourceRange",
    ),
    "KUBE-LOAD-BALANCER-LOCAL": (
        IP_PORT,
        "Kubernetes service load balancer ip + port with externalTrafficPolicy=local",
    ),
    "KUBE-LOAD-BALANCER-SOURCE-IP": (
        IP_PORT_IP,
        "Kubernetes service load balancer ip + port + source IP for packet filter purpose",
    ),
    "KUBE-LOAD-BALANCER-SOURCE-CIDR": (
        HASH_IP_PORT_NET,
        "Kubernetes service load balancer ip + port + source cidr for packet filter purpose",
    ),
    "KUBE-NODE-PORT-TCP": (BITMAP_PORT, "Kubernetes nodeport TCP port for masquerade purpose"),
    "KUBE-NODE-PORT-LOCAL-TCP": (
        BITMAP_PORT,
        "Kubernetes nodeport TCP port with externalTrafficPolicy=local",
    ),
    "KUBE-NODE-PORT-UDP": (BITMAP_PORT, "Kubernetes nodeport UDP port for masquerade purpose"),
    "KUBE-NODE-PORT-LOCAL-UDP": (
        BITMAP_PORT,
        "Kubernetes nodeport UDP port with externalTrafficPolicy=local",
    ),
    "KUBE-NODE-PORT-SCTP-HASH": (
        IP_PORT,
        "Kubernetes nodeport SCTP port for masquerade purpose with type 'hash ip:port'",
    ),
    "KUBE-NODE-PORT-LOCAL-SCTP-HASH": (
        IP_PORT,
        "Kubernetes nodeport SCTP port with externalTrafficPolicy=local with type 'hash ip:port'",
    ),
    "KUBE-HEALTH-CHECK-NODE-PORT": (BITMAP_PORT, "Kubernetes health check node port"),
    "KUBE-IPVS-IPS": ("hash:ip", "Virtual addresses that are on the device of IPVS"),
}

# Rules that exist only while their set has entries: set, table, chain, target, fields, protocol.
SET_RULES = (
    ("KUBE-LOOP-BACK", "nat", POSTROUTING, "MASQUERADE", "dst,dst,src", ""),
    ("KUBE-LOAD-BALANCER", "nat", SERVICES, BALANCER, "dst,dst", ""),
    ("KUBE-LOAD-BALANCER-LOCAL", "nat", BALANCER, "RETURN", "dst,dst", ""),
    ("KUBE-NODE-PORT-LOCAL-TCP", "nat", NODE_PORT, "RETURN", "dst", "tcp"),
    ("KUBE-NODE-PORT-TCP", "nat", NODE_PORT, MARK_MASQ, "dst", "tcp"),
    ("KUBE-NODE-PORT-LOCAL-UDP", "nat", NODE_PORT, "RETURN", "dst", "udp"),
    ("KUBE-NODE-PORT-UDP", "nat", NODE_PORT, MARK_MASQ, "dst", "udp"),
    ("KUBE-NODE-PORT-LOCAL-SCTP-HASH", "nat", NODE_PORT, "RETURN", "dst,dst", "sctp"),
    ("KUBE-NODE-PORT-SCTP-HASH", "nat", NODE_PORT, MARK_MASQ, "dst,dst", "sctp"),
    ("KUBE-LOAD-BALANCER-FW", "filter", FIREWALL, RANGES, "dst,dst", ""),
    ("KUBE-LOAD-BALANCER-SOURCE-CIDR", "filter", RANGES, "RETURN", "dst,dst,src", ""),
    ("KUBE-LOAD-BALANCER-SOURCE-IP", "filter", RANGES, "RETURN", "dst,dst,src", ""),
)
HOOKS = {
    ("nat", "OUTPUT"): (Rule(SERVICES, "kubernetes service portals"),),
    ("nat", "PREROUTING"): (Rule(SERVICES, "kubernetes service portals"),),
    ("nat", "POSTROUTING"): (Rule(POSTROUTING, "kubernetes postrouting rules"),),
    ("filter", "INPUT"): (
        Rule(FILTER, "kubernetes ipvs access filter"),
        Rule(FIREWALL, "kube-proxy firewall rules"),
        Rule(NODE_PORT, "kubernetes health check rules"),
    ),
    ("filter", "FORWARD"): (
        Rule(FIREWALL, "kube-proxy firewall rules"),
        Rule(FORWARD, "kubernetes forwarding rules"),
    ),
    ("filter", "OUTPUT"): (Rule(OUT_FILTER, "kubernetes ipvs access filter"),),
}


class RuleSet(NamedTuple):
    """A service port's virtual servers, ipset entries and device addresses."""

    servers: tuple[VirtualServer, ...] = ()
    entries: tuple[tuple[str, str], ...] = ()
    addresses: tuple[str, ...] = ()
    endpoints: tuple[str, ...] = ()


@lru_cache(maxsize=16384)
def build_rule_set(
    port: ServicePort,
    near_endpoints: tuple[Endpoint, ...],
    endpoints: tuple[Endpoint, ...],
    facts: RuleContext,
) -> RuleSet:
    """Build everything for a service port. See `categorize_endpoints` for the endpoint
    arguments.
    """
    chosen = categorize_endpoints(port, near_endpoints, endpoints)
    # With no local endpoint, even a Local policy uses all endpoints, though the reply is lost.
    inside = chosen.internal or chosen.everywhere
    outside = chosen.outward or chosen.everywhere
    protocol = port.protocol.lower()
    servers = [_build_virtual_server(port, port.cluster_ip, port.port, inside, facts)]
    entries = [("KUBE-CLUSTER-IP", f"{port.cluster_ip},{protocol}:{port.port}")]
    entries += [
        ("KUBE-LOOP-BACK", f"{e.address},{protocol}:{e.port},{e.address}")
        for e in endpoints
        if e.local
    ]
    local = "-LOCAL" if port.external_local else ""
    for address in port.external_ips:
        servers.append(_build_virtual_server(port, address, port.port, outside, facts))
        entries.append((f"KUBE-EXTERNAL-IP{local}", f"{address},{protocol}:{port.port}"))
    for address in port.balancer_ips:
        servers.append(_build_virtual_server(port, address, port.port, outside, facts))
        entries += _get_balancer_entries(port, f"{address},{protocol}:{port.port}", address, facts)
    if port.node_port:
        servers += [
            _build_virtual_server(port, address, port.node_port, outside, facts)
            for address in facts.node_ips
        ]
        entries += _get_node_port_entries(port, facts)
    if port.health_check_port:
        entries.append(("KUBE-HEALTH-CHECK-NODE-PORT", str(port.health_check_port)))
    bound = (port.cluster_ip, *port.external_ips, *port.balancer_ips)
    bound_addresses = tuple(address for address in bound if address not in facts.node_ips)
    entries += [("KUBE-IPVS-IPS", address) for address in bound_addresses]
    used = {e.text(): None for e in (*inside, *(outside if port.external else ()))}
    return RuleSet(tuple(servers), tuple(entries), bound_addresses, tuple(used))


def _build_virtual_server(
    port: ServicePort,
    address: str,
    number: int,
    endpoints: tuple[Endpoint, ...],
    facts: RuleContext,
) -> VirtualServer:
    reals = tuple(RealServer(endpoint.address, endpoint.port) for endpoint in endpoints)
    key = (port.protocol, address, number)
    return VirtualServer(key, facts.scheduler, port.affinity_seconds, reals)


def _get_balancer_entries(
    port: ServicePort, entry: str, address: str, facts: RuleContext
) -> list[tuple[str, str]]:
    out = [("KUBE-LOAD-BALANCER", entry)]
    if port.external_local:
        out.append(("KUBE-LOAD-BALANCER-LOCAL", entry))
    if port.source_ranges:
        out.append(("KUBE-LOAD-BALANCER-FW", entry))
        out += [
            ("KUBE-LOAD-BALANCER-SOURCE-CIDR", f"{entry},{cidr}") for cidr in port.source_ranges
        ]
        if facts.node_ip and any(is_in_network(cidr, facts.node_ip) for cidr in port.source_ranges):
            out.append(("KUBE-LOAD-BALANCER-SOURCE-IP", f"{entry},{address}"))
    return out


def _get_node_port_entries(port: ServicePort, facts: RuleContext) -> list[tuple[str, str]]:
    entries = [str(port.node_port)]
    end = port.protocol
    if end == "SCTP":
        end = "SCTP-HASH"
        entries = [f"{address},sctp:{port.node_port}" for address in facts.node_ips]
    kinds = ("", "LOCAL-") if port.external_local else ("",)
    return [(f"KUBE-NODE-PORT-{kind}{end}", entry) for kind in kinds for entry in entries]


# Writing to the kernel.


def install_base_rules(kernel: Kernel, version: int, facts: RuleContext) -> None:
    """Create the ipsets and rules that exist even without any Services."""
    remove(kernel, version)
    tables = kernel.tables if version == 4 else kernel.tables6
    for (table, chain), rules in HOOKS.items():
        tables.prepend_rules(table, chain, rules)
    for table in ("mangle", "nat", "filter"):
        tables.get_table(table)[CANARY] = ()
    for name, (type_, _) in SETS.items():
        family = "inet" if version == 4 else "inet6"
        kernel.ipsets.sets[_get_set_name(name, version)] = IpSet(type_, family)
    write_rules(kernel, version, facts)


def remove(kernel: Kernel, version: int) -> None:
    """Remove everything that this mode has written."""
    tables = kernel.tables if version == 4 else kernel.tables6
    tables.delete_chains(dict.fromkeys(CHAINS))
    for name in SETS:
        kernel.ipsets.sets.pop(_get_set_name(name, version), None)
    for key in [key for key in kernel.ipvs.servers if (":" in key[1]) == (version == 6)]:
        kernel.ipvs.remove(key)
    for address in [one for one in kernel.virtual if (":" in one) == (version == 6)]:
        del kernel.virtual[address]


def _get_set_name(name: str, version: int) -> str:
    """Return a set's name for an IP family. IPv6 sets have their own, of at most 31 characters."""
    return name if version == 4 else f"KUBE-6-{name.removeprefix('KUBE-')}"[:31]


def replace_service_port(
    kernel: Kernel, version: int, part: str, old: RuleSet, new: RuleSet
) -> None:
    """Replace a service port's virtual servers, ipset entries and addresses."""
    kept = {server.key: server for server in new.servers}
    for server in old.servers:
        if server.key not in kept:
            kernel.ipvs.remove(server.key)
    for server in new.servers:
        kernel.ipvs.servers[server.key] = _keep_draining_servers(kernel, server)
    desired = dict.fromkeys(new.entries)
    for name, entry in old.entries:
        if (name, entry) not in desired:
            kernel.ipsets.sets[_get_set_name(name, version)].release_entry(entry, part)
    for name, entry in new.entries:
        kernel.ipsets.sets[_get_set_name(name, version)].add(entry, part)
    bound = kernel.ipsets.sets[_get_set_name("KUBE-IPVS-IPS", version)].entries
    for address in (*old.addresses, *new.addresses):
        if address in bound:
            kernel.virtual[address] = None
        else:
            kernel.virtual.pop(address, None)


def _keep_draining_servers(kernel: Kernel, server: VirtualServer) -> VirtualServer:
    """Add back, at weight 0, the removed real servers that still have connections."""
    before = kernel.ipvs.servers.get(server.key)
    if before is None or server.key[0] != "TCP":
        return server
    desired = {real[:2]: None for real in server.reals}
    leaving = tuple(
        real._replace(weight=0)
        for real in before.reals
        if real[:2] not in desired and kernel.count("TCP", real.address, real.port)
    )
    return server._replace(reals=(*server.reals, *leaving))


def remove_drained_servers(kernel: Kernel) -> int:
    """Remove the draining real servers that have no connections, and return how many remain."""
    remaining = 0
    for key, server in list(kernel.ipvs.servers.items()):
        reals = tuple(
            real
            for real in server.reals
            if real.weight or kernel.count("TCP", real.address, real.port)
        )
        remaining += sum(not real.weight for real in reals)
        if reals != server.reals:
            kernel.ipvs.servers[key] = server._replace(reals=reals)
    return remaining


def write_rules(kernel: Kernel, version: int, facts: RuleContext) -> None:
    """Write the iptables rules. A rule that matches a set exists only while the set has entries."""
    tables = kernel.tables if version == 4 else kernel.tables6
    chains: dict[tuple[str, str], list[Rule]] = {
        ("nat", SERVICES): [Rule("RETURN", source="127.0.0.0/8" if version == 4 else "::1/128")],
        ("nat", POSTROUTING): [],
        ("nat", NODE_PORT): [],
        ("nat", BALANCER): [],
        ("filter", FIREWALL): [],
        ("filter", RANGES): [],
    }

    def has_entries(name: str) -> bool:
        return bool(kernel.ipsets.sets[_get_set_name(name, version)].entries)

    for name, table, chain, target, ends, protocol in SET_RULES:
        if has_entries(name):
            rule = _build_set_rule(name, version, target, ends)._replace(protocol=protocol)
            chains[table, chain].append(rule)
    services = chains["nat", SERVICES]
    if has_entries("KUBE-CLUSTER-IP"):
        rule = _build_set_rule("KUBE-CLUSTER-IP", version, MARK_MASQ, "dst,dst")
        if not facts.masquerade_all:
            rule = rule._replace(source=facts.cluster_cidr, not_source=True)
        services.append(rule)
    for name in ("KUBE-EXTERNAL-IP", "KUBE-EXTERNAL-IP-LOCAL"):
        if has_entries(name):
            accept = _build_set_rule(name, version, "ACCEPT", "dst,dst")
            if name == "KUBE-EXTERNAL-IP":
                services.append(accept._replace(target=MARK_MASQ))
            services.append(accept._replace(off_machine=True))
            services.append(accept._replace(destination_local=True))
    services.append(Rule(NODE_PORT, destination_local=True))
    for name in ("KUBE-CLUSTER-IP", "KUBE-LOAD-BALANCER"):
        if has_entries(name):
            services.append(Rule("ACCEPT", in_set=f"{_get_set_name(name, version)} dst,dst"))
    chains["nat", BALANCER].append(Rule(MARK_MASQ))
    chains["filter", RANGES].append(Rule("DROP"))
    for (table, chain), rules in {**chains, **_build_fixed_chains(version, chains)}.items():
        tables.get_table(table)[chain] = tuple(rules)


def _build_set_rule(name: str, version: int, target: str, ends: str) -> Rule:
    return Rule(target, SETS[name][1], in_set=f"{_get_set_name(name, version)} {ends}")


def _build_fixed_chains(
    version: int, chains: dict[tuple[str, str], list[Rule]]
) -> dict[tuple[str, str], Rules]:
    """Build the chains that do not depend on the Services."""
    returns = tuple(
        Rule("RETURN", in_set=f"{_get_set_name(name, version)} {ends}")
        for name, ends in (
            ("KUBE-LOAD-BALANCER", "dst,dst"),
            ("KUBE-CLUSTER-IP", "dst,dst"),
            ("KUBE-EXTERNAL-IP", "dst,dst"),
            ("KUBE-EXTERNAL-IP-LOCAL", "dst,dst"),
            ("KUBE-HEALTH-CHECK-NODE-PORT", "dst"),
        )
    )
    unreachable = "icmp-port-unreachable" if version == 4 else "icmp6-port-unreachable"
    refuse = Rule(
        "REJECT",
        ctstate="NEW",
        in_set=f"{_get_set_name('KUBE-IPVS-IPS', version)} dst",
        to=f"--reject-with {unreachable}",
    )
    return {
        ("nat", MARK_MASQ): (Rule("MARK", to=SET_MARK),),
        ("nat", POSTROUTING): (
            *chains["nat", POSTROUTING],
            Rule("RETURN", mark=NOT_MARKED),
            Rule("MARK", to=CLEAR_MARK),
            Rule("MASQUERADE", "kubernetes service traffic requiring SNAT", to="--random-fully"),
        ),
        ("filter", FORWARD): (
            Rule("ACCEPT", "kubernetes forwarding rules", mark=MARKED),
            Rule("ACCEPT", "kubernetes forwarding conntrack rule", ctstate="RELATED,ESTABLISHED"),
        ),
        ("filter", NODE_PORT): (
            _build_set_rule("KUBE-HEALTH-CHECK-NODE-PORT", version, "ACCEPT", "dst"),
        ),
        ("filter", FILTER): (*returns, refuse),
        ("filter", OUT_FILTER): (),
    }
