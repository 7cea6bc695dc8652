"""Table rows for Services and the other networking kinds.

Upstream: pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.api.objects import Obj, annotations_of, get, name_of
from kubelab.control_plane.apiserver.tables.cells import (
    NONE,
    UNSET,
    format_age,
    format_labels,
    format_list_with_more,
    format_selector,
)
from kubelab.network.addresses import join_host_port


def _format_load_balancer_status(obj: Obj) -> str:
    """Format the ingress addresses in a load balancer status."""
    ingresses = get(obj, "status", "loadBalancer", "ingress", default=())
    return ",".join(dict.fromkeys(i.get("ip") or i.get("hostname", "") for i in ingresses))


def format_external_ip(service: Obj) -> str:
    """Format the External-IP column of a Service."""
    spec = service.get("spec") or {}
    external_ips = list(spec.get("externalIPs") or ())
    if spec.get("type") == "ExternalName":
        return str(spec.get("externalName"))
    if spec.get("type") == "LoadBalancer":
        addresses = _format_load_balancer_status(service)
        return ",".join([*external_ips, *([addresses] if addresses else [])]) or "<pending>"
    return ",".join(external_ips) or NONE


def _print_service(obj: Obj, now_ns: int) -> list[Any]:
    spec = obj.get("spec") or {}
    ports = [
        f"{port['port']}:{port['nodePort']}/{port.get('protocol', 'TCP')}"
        if port.get("nodePort")
        else f"{port['port']}/{port.get('protocol', 'TCP')}"
        for port in spec.get("ports") or ()
    ]
    return [
        name_of(obj),
        spec.get("type", ""),
        get(spec, "clusterIPs", 0, default=NONE),
        format_external_ip(obj),
        ",".join(ports) or NONE,
        format_age(obj, now_ns),
        format_labels(spec.get("selector")),
    ]


def _iter_endpoint_addresses(obj: Obj) -> Iterator[str]:
    for subset in obj.get("subsets") or ():
        addresses = [address["ip"] for address in subset.get("addresses") or ()]
        if not subset.get("ports"):
            yield from addresses
        for port in subset.get("ports") or ():
            for address in addresses:
                yield join_host_port(address, port["port"])


def format_endpoints(obj: Obj) -> str:
    """Format the first three addresses of an Endpoints object."""
    return format_list_with_more(_iter_endpoint_addresses(obj), 3, NONE)


def _print_endpoints(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), format_endpoints(obj), format_age(obj, now_ns)]


def _print_endpoint_slice(obj: Obj, now_ns: int) -> list[Any]:
    ports = [str(port.get("port") or port.get("name", "*")) for port in obj.get("ports") or ()]
    addresses = [a for endpoint in obj.get("endpoints") or () for a in endpoint["addresses"]]
    return [
        name_of(obj),
        obj.get("addressType"),
        format_list_with_more(ports, 3, UNSET) or UNSET,
        format_list_with_more(addresses, 3, UNSET),
        format_age(obj, now_ns),
    ]


def _print_ingress(obj: Obj, now_ns: int) -> list[Any]:
    hosts = [rule["host"] for rule in get(obj, "spec", "rules", default=()) if rule.get("host")]
    return [
        name_of(obj),
        get(obj, "spec", "ingressClassName", default=NONE),
        format_list_with_more(hosts, 3, "*"),
        _format_load_balancer_status(obj),
        "80, 443" if get(obj, "spec", "tls") else "80",
        format_age(obj, now_ns),
    ]


def _print_ingress_class(obj: Obj, now_ns: int) -> list[Any]:
    parameters = get(obj, "spec", "parameters")
    text = NONE
    if parameters:
        group = f".{parameters['apiGroup']}" if parameters.get("apiGroup") else ""
        text = f"{parameters['kind']}{group}/{parameters['name']}"
    is_default = annotations_of(obj).get("ingressclass.kubernetes.io/is-default-class") == "true"
    name = f"{name_of(obj)} (default)" if is_default else name_of(obj)
    return [name, get(obj, "spec", "controller", default=""), text, format_age(obj, now_ns)]


def _print_network_policy(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), format_selector(get(obj, "spec", "podSelector")), format_age(obj, now_ns)]


def _print_service_cidr(obj: Obj, now_ns: int) -> list[Any]:
    return [name_of(obj), ",".join(get(obj, "spec", "cidrs", default=())), format_age(obj, now_ns)]


def _print_ip_address(obj: Obj, now_ns: int) -> list[Any]:
    """Return an IPAddress row. Like upstream, it includes an age that has no column."""
    ref = get(obj, "spec", "parentRef", default={})
    resource = f"{ref.get('resource')}.{ref['group']}" if ref.get("group") else ref.get("resource")
    parts = (resource, ref.get("namespace"), ref.get("name"))
    return [name_of(obj), "/".join(part for part in parts if part), format_age(obj, now_ns)]


ROWS: dict[str, tuple[str, Any]] = {
    "Service": ("Name!, Type, Cluster-IP, External-IP, Port(s), Age, Selector+", _print_service),
    "Endpoints": ("Name!, Endpoints, Age", _print_endpoints),
    "EndpointSlice": ("Name!, AddressType, Ports, Endpoints, Age", _print_endpoint_slice),
    "Ingress": ("Name!, Class, Hosts, Address, Ports, Age", _print_ingress),
    "IngressClass": ("Name!, Controller, Parameters, Age", _print_ingress_class),
    "NetworkPolicy": ("Name!, Pod-Selector, Age", _print_network_policy),
    "ServiceCIDR": ("Name!, CIDRs, Age", _print_service_cidr),
    "IPAddress": ("Name!, ParentRef", _print_ip_address),
}
