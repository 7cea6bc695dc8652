"""The nftables mode: a service port's chains and its entries in kube-proxy's maps.

One rule looks up each packet's destination, protocol and port in `service-ips`, or in
`service-nodeports` for node ports. The entry leads to the port's chain, where a single rule picks a
random endpoint and applies DNAT. With session affinity, each endpoint has its own chain and a set
of its clients. Ports without endpoints are listed in `no-endpoint-services`. Connections from a
local pod to itself are listed in `hairpin-connections` so that they are masqueraded.

Upstream: pkg/proxy/nftables/proxier.go.
"""

from __future__ import annotations

import hashlib
from base64 import b32encode
from functools import lru_cache
from typing import NamedTuple

from kubelab.network.addresses import is_in_network
from kubelab.network.kernel import Kernel
from kubelab.network.nftables import BaseChain, Element, NamedSet, Statement, Statements, Table
from kubelab.node.proxy.ports import (
    Endpoint,
    RuleContext,
    SelectedEndpoints,
    ServicePort,
    categorize_endpoints,
)

MAX_CHAIN_NAME_LENGTH = 240
IPS, NODE_PORTS = "service-ips", "service-nodeports"
NO_IPS, NO_NODE_PORTS = "no-endpoint-services", "no-endpoint-nodeports"
FIREWALLED, CLUSTER_IPS, NODE_IPS = "firewall-ips", "cluster-ips", "nodeport-ips"
HAIRPIN = "hairpin-connections"

BASES = {
    "filter-prerouting-pre-dnat": BaseChain("filter", "prerouting", "dstnat - 10"),
    "filter-output-pre-dnat": BaseChain("filter", "output", "-110"),
    "filter-input": BaseChain("filter", "input", "filter"),
    "filter-forward": BaseChain("filter", "forward", "filter"),
    "filter-output": BaseChain("filter", "output", "filter"),
    "nat-prerouting": BaseChain("nat", "prerouting", "dstnat"),
    "nat-output": BaseChain("nat", "output", "-100"),
    "nat-postrouting": BaseChain("nat", "postrouting", "srcnat"),
}
NO_ENDPOINTS = "vmap to drop or reject packets to"


class RuleSet(NamedTuple):
    """A service port's chains, affinity sets and entries in the shared maps."""

    chains: tuple[tuple[str, Statements], ...] = ()
    affinity: tuple[str, ...] = ()
    affinity_seconds: int = 0
    elements: tuple[tuple[str, str, Element], ...] = ()
    endpoints: tuple[str, ...] = ()


@lru_cache(maxsize=65536)
def hash_and_truncate(name: str) -> str:
    """Prefix a name with its hash to keep it distinct, and truncate it to the length limit."""
    prefixed = f"{b32encode(hashlib.sha256(name.encode()).digest()).decode()[:8]}-{name}"
    return (
        prefixed
        if len(prefixed) <= MAX_CHAIN_NAME_LENGTH
        else prefixed[: MAX_CHAIN_NAME_LENGTH - 3] + "..."
    )


def get_port_chain(port: ServicePort, prefix: str) -> str:
    """Return the name of a port's chain, such as `service-LNJAC4UY-default/web/tcp/http`."""
    return f"{prefix}-{hash_and_truncate(_get_port_path(port))}"


def get_endpoint_chain(port: ServicePort, endpoint: Endpoint, prefix: str = "endpoint") -> str:
    """Return the name of an endpoint's chain or affinity set."""
    address = endpoint.address.replace(":", ".")
    return f"{prefix}-{hash_and_truncate(f'{_get_port_path(port)}__{address}/{endpoint.port}')}"


def _get_port_path(port: ServicePort) -> str:
    service, _, name = port.name.partition(":")
    return f"{service}/{port.protocol.lower()}/{name}"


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
    chains: list[tuple[str, Statements]] = []
    for prefix, group in (("service", chosen.everywhere), ("local", chosen.here)):
        if group:
            chains.append((get_port_chain(port, prefix), _build_balancing_rules(port, group)))
    if port.external and chosen.any_at_all:
        chains.append(
            (get_port_chain(port, "external"), _build_external_rules(port, chosen, facts))
        )
    if port.balancer_ips and port.source_ranges:
        chains.append((get_port_chain(port, "firewall"), _build_firewall_rules(port, facts)))
    affinity: list[str] = []
    for endpoint in chosen.reachable if port.affinity_seconds else ():
        affinity.append(get_endpoint_chain(port, endpoint, "affinity"))
        chains.append(
            (
                get_endpoint_chain(port, endpoint),
                (
                    Statement("update", affinity[-1]),
                    Statement("dnat", endpoint.text(), protocol=port.protocol.lower()),
                ),
            )
        )
    used = {e.text(): None for e in (*chosen.internal, *(chosen.outward if port.external else ()))}
    elements = _build_elements(port, chosen, endpoints)
    return RuleSet(tuple(chains), tuple(affinity), port.affinity_seconds, elements, tuple(used))


def _build_balancing_rules(port: ServicePort, endpoints: tuple[Endpoint, ...]) -> Statements:
    """Build the rules that pick an endpoint, preferring the client's previous one under
    affinity.
    """
    if not port.affinity_seconds:
        rows = tuple(f"{endpoint.address} . {endpoint.port}" for endpoint in endpoints)
        return (Statement("choose", protocol=port.protocol.lower(), choices=rows),)
    chains = tuple(get_endpoint_chain(port, endpoint) for endpoint in endpoints)
    sticky = tuple(
        Statement("goto", chain, source_set=get_endpoint_chain(port, endpoint, "affinity"))
        for chain, endpoint in zip(chains, endpoints, strict=True)
    )
    return (*sticky, Statement("spread", choices=chains))


def _build_external_rules(
    port: ServicePort, chosen: SelectedEndpoints, facts: RuleContext
) -> Statements:
    """Build the rules for external traffic, which is masqueraded unless the policy is Local."""
    service, local = get_port_chain(port, "service"), get_port_chain(port, "local")
    if not port.external_local:
        return (Statement("mark"), Statement("goto", service))
    rules = (
        Statement(
            "goto", service, source=(facts.cluster_cidr,), comment="short-circuit pod traffic"
        ),
        Statement("mark", source_local=True, comment="masquerade local traffic"),
        Statement("goto", service, source_local=True, comment="short-circuit local traffic"),
    )
    return (*rules, Statement("goto", local)) if chosen.outward else rules


def _build_firewall_rules(port: ServicePort, facts: RuleContext) -> Statements:
    sources = list(port.source_ranges)
    if facts.node_ip and any(is_in_network(cidr, facts.node_ip) for cidr in sources):
        sources += port.balancer_ips
    return (Statement("drop", source=tuple(sources), not_source=True),)


def _build_elements(
    port: ServicePort, chosen: SelectedEndpoints, endpoints: tuple[Endpoint, ...]
) -> tuple[tuple[str, str, Element], ...]:
    """Build the port's entries in the shared sets and maps."""
    protocol = port.protocol.lower()
    out = [(CLUSTER_IPS, port.cluster_ip, Element())]
    refused = Element("drop" if chosen.any_at_all else "goto reject-chain", port.name)
    suffix = f" . {protocol} . {port.port}"
    if chosen.internal:
        chain = get_port_chain(port, "local" if port.internal_local else "service")
        out.append((IPS, port.cluster_ip + suffix, Element(f"goto {chain}")))
    else:
        out.append((NO_IPS, port.cluster_ip + suffix, refused))
    external = Element(f"goto {get_port_chain(port, 'external')}")
    outside = [
        (IPS, NO_IPS, address + suffix) for address in (*port.external_ips, *port.balancer_ips)
    ]
    if port.node_port:
        outside.append((NODE_PORTS, NO_NODE_PORTS, f"{protocol} . {port.node_port}"))
    for served, unserved, key in outside:
        if chosen.any_at_all:
            out.append((served, key, external))
        if not chosen.outward:
            out.append((unserved, key, refused))
    if port.source_ranges:
        firewall = Element(f"goto {get_port_chain(port, 'firewall')}")
        out += [(FIREWALLED, address + suffix, firewall) for address in port.balancer_ips]
    local_endpoints = {(e.address, e.port): None for e in endpoints if e.local}
    for e in chosen.reachable:
        if (e.address, e.port) in local_endpoints:
            key = f"{e.address} . {e.address} . {protocol} . {e.port}"
            out.append((HAIRPIN, key, Element()))
    return tuple(out)


# Writing to the kernel.


def install_base_rules(kernel: Kernel, version: int, facts: RuleContext) -> None:
    """Create the table with the chains and maps that exist even without any Services."""
    family, address = ("ip", "ipv4_addr") if version == 4 else ("ip6", "ipv6_addr")
    table = Table(family)
    key, port = f"{address} . inet_proto . inet_service", "inet_proto . inet_service"
    table.containers = {
        HAIRPIN: NamedSet(f"{address} . {key}", "service hairpin connections"),
        CLUSTER_IPS: NamedSet(address, "Active ClusterIPs"),
        NODE_IPS: NamedSet(address, "IPs that accept NodePort traffic"),
        NO_IPS: NamedSet(f"{key} : verdict", f"{NO_ENDPOINTS} services with no endpoints"),
        NO_NODE_PORTS: NamedSet(
            f"{port} : verdict", f"{NO_ENDPOINTS} service nodeports with no endpoints"
        ),
        FIREWALLED: NamedSet(
            f"{key} : verdict", "destinations that are subject to LoadBalancerSourceRanges"
        ),
        IPS: NamedSet(f"{key} : verdict", "ClusterIP, ExternalIP and LoadBalancer IP traffic"),
        NODE_PORTS: NamedSet(f"{port} : verdict", "NodePort traffic"),
    }
    if version in kernel.node_ips:
        table.containers[NODE_IPS].elements[kernel.node_ips[version]] = Element()
    table.bases = dict(BASES)
    table.chains = _build_base_chains(facts)
    table.chain_comments["reject-chain"] = (
        "helper for @no-endpoint-services / @no-endpoint-nodeports"
    )
    kernel.nft[family] = table


def _build_base_chains(facts: RuleContext) -> dict[str, Statements]:
    def build_jump(to: str, new: bool = True) -> Statement:
        return Statement("jump", to, new=new)

    mark = Statement(
        "mark",
        destination_set=CLUSTER_IPS,
        source=() if facts.masquerade_all else (facts.cluster_cidr,),
        not_source=True,
        comment="masquerade clusterIP traffic from outside cluster",
    )
    firewall = (build_jump("firewall-check"),)
    endpoints, addresses = build_jump("service-endpoints-check"), build_jump("cluster-ips-check")
    return {
        "filter-prerouting-pre-dnat": firewall,
        "filter-output-pre-dnat": firewall,
        "filter-input": (build_jump("nodeport-endpoints-check"), endpoints),
        "filter-forward": (endpoints, addresses),
        "filter-output": (endpoints, addresses),
        "nat-prerouting": (build_jump("services", False),),
        "nat-output": (build_jump("services", False),),
        "nat-postrouting": (build_jump("masquerading", False),),
        "nodeport-endpoints-check": (
            Statement("lookup", NO_NODE_PORTS, destination_set=NODE_IPS, port_only=True),
        ),
        "service-endpoints-check": (Statement("lookup", NO_IPS),),
        "firewall-check": (Statement("lookup", FIREWALLED),),
        "services": (
            mark,
            Statement("lookup", IPS),
            Statement("lookup", NODE_PORTS, destination_set=NODE_IPS, port_only=True),
        ),
        "masquerading": (
            Statement("masquerade", marked=True),
            Statement("masquerade", translated=True, hairpin=True),
        ),
        "cluster-ips-check": (
            Statement(
                "reject",
                destination_set=CLUSTER_IPS,
                comment="Reject traffic to invalid ports of ClusterIPs",
            ),
            *(
                (
                    Statement(
                        "drop",
                        destination=facts.service_cidr,
                        comment="Drop traffic to unallocated ClusterIPs",
                    ),
                )
                if facts.service_cidr
                else ()
            ),
        ),
        "reject-chain": (Statement("reject"),),
    }


def remove(kernel: Kernel, version: int) -> None:
    """Delete the table."""
    kernel.nft.pop("ip" if version == 4 else "ip6", None)


def replace_service_port(
    kernel: Kernel, version: int, part: str, old: RuleSet, new: RuleSet
) -> None:
    """Replace a service port's chains, affinity sets and map entries."""
    del part
    table = kernel.nft["ip" if version == 4 else "ip6"]
    kept = {name: None for name, _ in new.chains}
    for name, _ in old.chains:
        if name not in kept:
            table.chains.pop(name, None)
    table.chains.update(new.chains)
    sets = dict.fromkeys(new.affinity)
    for name in old.affinity:
        if name not in sets:
            table.containers.pop(name, None)
    for name in new.affinity:
        existing = table.containers.get(name)
        if existing is None or existing.timeout_seconds != new.affinity_seconds:
            address = "ipv4_addr" if version == 4 else "ipv6_addr"
            table.containers[name] = NamedSet(address, timeout_seconds=new.affinity_seconds)
    desired = {(name, key): None for name, key, _ in new.elements}
    for name, key, _ in old.elements:
        if (name, key) not in desired and name not in SHARED:
            table.containers[name].elements.pop(key, None)
    for name, key, element in new.elements:
        table.containers[name].elements[key] = element
    _update_shared_entries(table, old, new)


# Entries in these sets can be shared by the ports of a Service or by several Services.
SHARED = (CLUSTER_IPS, HAIRPIN)


def _update_shared_entries(table: Table, old: RuleSet, new: RuleSet) -> None:
    """Update the reference counts of shared entries, and remove those that reach zero."""
    for rules, step in ((old, -1), (new, 1)):
        for name, key, _ in rules.elements:
            if name in SHARED:
                counts = table.containers[name].seen
                counts[key] = counts.get(key, 0) + step
    for rules in (old, new):
        for name, key, _ in rules.elements:
            if name in SHARED and table.containers[name].seen.get(key, 0) <= 0:
                table.containers[name].elements.pop(key, None)
                table.containers[name].seen.pop(key, None)
