"""Pure functions that extract service ports and endpoints from API objects.

A Service yields each of its ports once per ClusterIP. Services that need no rules (headless,
ExternalName, or labeled for another proxy) yield no ports, and FQDN EndpointSlices yield no
endpoints.

Upstream: pkg/proxy/serviceport.go, servicechangetracker.go and endpointslicecache.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from kubelab.api.objects import Obj, get, key_of, labels_of
from kubelab.network.addresses import get_ip_version, is_address
from kubelab.node.proxy.ports import Endpoint, ServicePort

SERVICE_NAME = "kubernetes.io/service-name"
OTHER_PROXY = "service.kubernetes.io/service-proxy-name"
HEADLESS = "service.kubernetes.io/headless"


class SlicePort(NamedTuple):
    """A port of an EndpointSlice, with its endpoints and their nodes."""

    name: str
    protocol: str
    endpoints: tuple[Endpoint, ...]
    nodes: tuple[str, ...]
    family: int = 4


SlicePorts = tuple[SlicePort, ...]

# The most recently parsed slice. The proxies on all nodes receive a slice in succession, so it is
# parsed only once. The cache does not affect the result.
_last: list[tuple[Obj | None, SlicePorts]] = [(None, ())]


def get_service_ports(service: Obj | None) -> tuple[ServicePort, ...]:
    """Return the ports of a Service that need rules."""
    if service is None or OTHER_PROXY in labels_of(service):
        return ()
    spec = service["spec"]
    first = get(spec, "clusterIP", default="")
    if get(spec, "type", default="ClusterIP") == "ExternalName" or not is_address(first):
        return ()
    affinity = 0
    if get(spec, "sessionAffinity", default="None") == "ClientIP":
        seconds = get(spec, "sessionAffinityConfig", "clientIP", "timeoutSeconds", default=10800)
        affinity = int(seconds)
    balancer_ips = tuple(
        entry["ip"]
        for entry in get(service, "status", "loadBalancer", "ingress", default=())
        if entry.get("ip") and entry.get("ipMode", "VIP") == "VIP"
    )
    key = key_of(service)
    ports = []
    for address in get(spec, "clusterIPs", default=None) or (first,):
        version = get_ip_version(address)
        external_ips, balancers, sources = (
            tuple(text for text in texts if get_ip_version(text) == version)
            for texts in (
                get(spec, "externalIPs", default=()),
                balancer_ips,
                tuple(text.strip() for text in get(spec, "loadBalancerSourceRanges", default=())),
            )
        )
        ports += [
            ServicePort(
                f"{key}:{port['name']}" if port.get("name") else key,
                port.get("protocol", "TCP"),
                address,
                port["port"],
                port.get("nodePort", 0),
                external_ips,
                balancers,
                sources,
                affinity,
                get(spec, "internalTrafficPolicy", default="Cluster") == "Local",
                get(spec, "externalTrafficPolicy", default="Cluster") == "Local",
                get(spec, "healthCheckNodePort", default=0),
            )
            for port in get(spec, "ports", default=())
        ]
    return tuple(ports)


def get_slice_ports(slice_: Obj) -> SlicePorts:
    """Return the ports and endpoints of a slice, using only each endpoint's first address."""
    cached, ports = _last[0]
    if cached is not slice_:
        ports = _parse_slice(slice_)
        _last[0] = (slice_, ports)
    return ports


def collect_endpoints(
    port: ServicePort, slices: Iterable[SlicePorts], node: str, *, always_local: bool = False
) -> tuple[Endpoint, ...]:
    """Return a port's endpoints, marking the local ones only if that affects the rules."""
    _, _, port_name = port.name.partition(":")
    # An endpoint can briefly appear in two slices while it moves from one to the other.
    unique: dict[tuple[str, int], Endpoint] = {}
    for slice_ in slices:
        for item in slice_:
            expected = (port_name, port.protocol, port.family)
            if (item.name, item.protocol, item.family) != expected:
                continue
            for endpoint, own_node in zip(item.endpoints, item.nodes, strict=True):
                if always_local or port.uses_local:
                    endpoint = endpoint._replace(local=own_node == node)
                unique[endpoint.address, endpoint.port] = endpoint
    return tuple(unique.values())


def _parse_slice(slice_: Obj) -> SlicePorts:
    family = {"IPv4": 4, "IPv6": 6}.get(slice_.get("addressType") or "")
    if family is None:
        return ()
    entries = slice_.get("endpoints") or ()
    nodes = tuple(entry.get("nodeName") or "" for entry in entries)
    return tuple(
        SlicePort(
            port.get("name") or "",
            port.get("protocol") or "TCP",
            tuple(_parse_endpoint(entry, port["port"]) for entry in entries),
            nodes,
            family,
        )
        for port in slice_.get("ports") or ()
        if port.get("port") is not None
    )


def _parse_endpoint(entry: Obj, port: int) -> Endpoint:
    conditions = entry.get("conditions") or {}
    ready = conditions.get("ready")
    ready = ready is None or bool(ready)
    serving = conditions.get("serving")
    hints = entry.get("hints") or {}
    return Endpoint(
        entry["addresses"][0],
        port,
        ready,
        ready if serving is None else bool(serving),
        bool(conditions.get("terminating")),
        False,
        tuple(zone["name"] for zone in hints.get("forZones") or ()),
        tuple(hint["name"] for hint in hints.get("forNodes") or ()),
    )
