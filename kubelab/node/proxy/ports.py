"""Service ports, their endpoints and endpoint selection, shared by all proxy modes.

A port uses its ready endpoints or, if there are none, those that are terminating but still serving.
Topology hints can restrict them to nearby endpoints, and a Local traffic policy restricts them to
this node.

Upstream: pkg/proxy/serviceport.go, endpoint.go and topology.go (CategorizeEndpoints).
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.network.addresses import get_ip_version, join_host_port


class Endpoint(NamedTuple):
    """An endpoint of a service port. `local` is set only when it affects the rules."""

    address: str
    port: int
    ready: bool = True
    serving: bool = True
    terminating: bool = False
    local: bool = False
    zones: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()

    def text(self) -> str:
        """Format the endpoint as `address:port`."""
        return join_host_port(self.address, self.port)


class ServicePort(NamedTuple):
    """A port of a Service at one of its ClusterIPs. `name` is `namespace/service[:port]`."""

    name: str
    protocol: str
    cluster_ip: str
    port: int
    node_port: int = 0
    external_ips: tuple[str, ...] = ()
    balancer_ips: tuple[str, ...] = ()
    source_ranges: tuple[str, ...] = ()
    affinity_seconds: int = 0
    internal_local: bool = False
    external_local: bool = False
    health_check_port: int = 0

    @property
    def family(self) -> int:
        """The IP version, 4 or 6."""
        return get_ip_version(self.cluster_ip)

    @property
    def part(self) -> str:
        """The display name of the port, with a suffix for IPv6."""
        return self.name if self.family == 4 else f"{self.name} (IPv6)"

    @property
    def match(self) -> str:
        """The packets that the port's rules apply to, such as `10.96.0.80:80/TCP`."""
        text = f"{join_host_port(self.cluster_ip, self.port)}/{self.protocol}"
        return f"{text}, node port {self.node_port}" if self.node_port else text

    @property
    def external(self) -> bool:
        """Whether the port is reachable from outside the cluster."""
        return bool(self.node_port or self.external_ips or self.balancer_ips)

    @property
    def uses_cluster(self) -> bool:
        """Whether cluster-wide endpoints are used. Pods use them even under a Local external
        policy.
        """
        return self.external or not self.internal_local

    @property
    def uses_local(self) -> bool:
        """Whether the endpoints on this node are used separately."""
        return self.internal_local or (self.external_local and self.external)


class RuleContext(NamedTuple):
    """The inputs to the rules other than the port: the CIDRs, the node and the configuration.

    `node_ip` is set only if a rule depends on whether the node is an allowed source, so that most
    ports have the same rules on every node.
    """

    cluster_cidr: str = "10.244.0.0/16"
    service_cidr: str = "10.96.0.0/12"
    node_ip: str = ""
    masquerade_all: bool = False
    scheduler: str = "rr"
    node_ips: tuple[str, ...] = ()


class SelectedEndpoints(NamedTuple):
    """The selected endpoints: cluster-wide, local, for internal traffic and for external
    traffic.
    """

    everywhere: tuple[Endpoint, ...]
    here: tuple[Endpoint, ...]
    internal: tuple[Endpoint, ...]
    outward: tuple[Endpoint, ...]
    any_at_all: bool

    @property
    def reachable(self) -> tuple[Endpoint, ...]:
        """All endpoints that this node can send traffic to, without duplicates."""
        return tuple(dict.fromkeys((*self.everywhere, *self.here)))


def filter_usable(endpoints: tuple[Endpoint, ...]) -> tuple[Endpoint, ...]:
    """Return the ready endpoints or, if there are none, those that are terminating but serving."""
    ready = tuple(e for e in endpoints if e.ready)
    return ready or tuple(e for e in endpoints if e.serving and e.terminating)


def filter_by_hints(endpoints: tuple[Endpoint, ...], node: str, zone: str) -> tuple[Endpoint, ...]:
    """Filter endpoints by their node or zone hints, if every ready endpoint has such a hint."""
    ready = [e for e in endpoints if e.ready]
    if ready and all(e.nodes for e in ready):
        chosen = tuple(e for e in endpoints if node in e.nodes)
        if any(e.ready for e in chosen):
            return chosen
    if zone and ready and all(e.zones for e in ready):
        chosen = tuple(e for e in endpoints if zone in e.zones)
        if any(e.ready for e in chosen):
            return chosen
    return endpoints


def categorize_endpoints(
    port: ServicePort, near_endpoints: tuple[Endpoint, ...], endpoints: tuple[Endpoint, ...]
) -> SelectedEndpoints:
    """Select the endpoints that a port uses.

    `near_endpoints` holds those that remain after applying hints (see `filter_by_hints`), and
    `endpoints` holds all of them.
    """
    everywhere = filter_usable(near_endpoints) if port.uses_cluster else ()
    here = filter_usable(tuple(e for e in endpoints if e.local)) if port.uses_local else ()
    everywhere = tuple(sorted(everywhere, key=Endpoint.text))
    here = tuple(sorted(here, key=Endpoint.text))
    return SelectedEndpoints(
        everywhere,
        here,
        here if port.internal_local else everywhere,
        here if port.external_local else everywhere,
        bool(everywhere or here or filter_usable(endpoints)),
    )
