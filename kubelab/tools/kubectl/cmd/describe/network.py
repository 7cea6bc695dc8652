"""Describers for Services, endpoints, Ingresses and other networking kinds.

Upstream: k8s.io/kubectl/pkg/describe/describe.go.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.tools.kubectl.printers.prefix_writer import (
    NONE,
    PrefixWriter,
    format_labels,
    format_selector,
    format_time,
)
from kubelab.tools.kubectl.session import Session

SLICE = kinds.get_by_qualified_name("discovery.k8s.io/v1/EndpointSlice")
SERVICE = kinds.get_by_qualified_name("v1/Service")
UNSET = "<unset>"


def _list_slices(session: Session, namespace: str, service: str) -> Any:
    return session.list(SLICE, namespace, f"kubernetes.io/service-name={service}")


def format_endpoints(slices: Any, port: Any) -> str:
    """Format the first three ready endpoints of a port, given by name or number."""
    if not slices:
        return NONE
    addresses = []
    for endpoint_slice in slices:
        if not endpoint_slice.get("ports"):
            addresses += [
                address
                for endpoint in endpoint_slice.get("endpoints") or ()
                if get(endpoint, "conditions", "ready", default=True)
                for address in endpoint["addresses"]
            ]
        for row in endpoint_slice.get("ports") or ():
            if port not in ((row.get("name") or ""), row.get("port")):
                continue
            for endpoint in endpoint_slice.get("endpoints") or ():
                if get(endpoint, "conditions", "ready", default=True):
                    addresses += [
                        f"{address}:{row.get('port')}" for address in endpoint["addresses"]
                    ]
    if not addresses:
        return ""
    more = f" + {len(addresses) - 3} more..." if len(addresses) > 3 else ""
    return ",".join(addresses[:3]) + more


def _describe_service(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec = obj.get("spec") or {}
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, f"Selector:\t{format_labels(spec.get('selector'))}")
    page.write(0, f"Type:\t{spec.get('type', '')}")
    if spec.get("ipFamilyPolicy"):
        page.write(0, f"IP Family Policy:\t{spec['ipFamilyPolicy']}")
    page.write(0, f"IP Families:\t{','.join(spec.get('ipFamilies') or ()) or NONE}")
    page.write(0, f"IP:\t{spec.get('clusterIP', '')}")
    page.write(0, f"IPs:\t{','.join(spec.get('clusterIPs') or ()) or NONE}")
    if spec.get("externalIPs"):
        page.write(0, f"External IPs:\t{','.join(spec['externalIPs'])}")
    if spec.get("loadBalancerIP"):
        page.write(0, f"Desired LoadBalancer IP:\t{spec['loadBalancerIP']}")
    if spec.get("externalName"):
        page.write(0, f"External Name:\t{spec['externalName']}")
    ingress = get(obj, "status", "loadBalancer", "ingress", default=())
    if ingress:
        addresses = [_format_ingress_text(row) for row in ingress]
        page.write(0, f"LoadBalancer Ingress:\t{', '.join(addresses)}")
    slices = ()
    # As upstream, a user who may not list EndpointSlices sees no endpoints.
    with suppress(ApiError), session.ignoring(403):
        slices = _list_slices(session, namespace_of(obj), name_of(obj))
    for port in spec.get("ports") or ():
        name, protocol = port.get("name") or UNSET, port.get("protocol", "TCP")
        page.write(0, f"Port:\t{name}\t{port['port']}/{protocol}")
        page.write(0, f"TargetPort:\t{port.get('targetPort')}/{protocol}")
        if port.get("appProtocol"):
            page.write(0, f"AppProtocol:\t{port['appProtocol']}")
        if port.get("nodePort"):
            page.write(0, f"NodePort:\t{name}\t{port['nodePort']}/{protocol}")
        page.write(0, f"Endpoints:\t{format_endpoints(slices, port.get('name') or '')}")
    page.write(0, f"Session Affinity:\t{spec.get('sessionAffinity', '')}")
    for title, field in (
        ("External Traffic Policy", "externalTrafficPolicy"),
        ("Internal Traffic Policy", "internalTrafficPolicy"),
        ("HealthCheck NodePort", "healthCheckNodePort"),
        ("Traffic Distribution", "trafficDistribution"),
    ):
        if spec.get(field):
            page.write(0, f"{title}:\t{spec[field]}")
    if spec.get("loadBalancerSourceRanges"):
        ranges = ",".join(spec["loadBalancerSourceRanges"])
        page.write(0, f"LoadBalancer Source Ranges:\t{ranges}")
    page.write_events(events)


def _format_ingress_text(row: Any) -> str:
    """Format a load balancer address with its IP mode (VIP or Proxy)."""
    address = row.get("ip") or row.get("hostname", "")
    return f"{address} ({row['ipMode']})" if row.get("ipMode") else str(address)


def _write_ports(page: PrefixWriter, level: int, ports: Any) -> None:
    page.write(level, "Name\tPort\tProtocol")
    page.write(level, "----\t----\t--------")
    for port in ports:
        number = port.get("port", UNSET)
        page.write(level, f"{port.get('name') or UNSET}\t{number}\t{port.get('protocol', 'TCP')}")


def _describe_endpoints(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, "Subsets:")
    for subset in obj.get("subsets") or ():
        for title, field in (
            ("Addresses", "addresses"),
            ("NotReadyAddresses", "notReadyAddresses"),
        ):
            addresses = ",".join(row["ip"] for row in subset.get(field) or ())
            page.write(1, f"{title}:\t{addresses or NONE}")
        if subset.get("ports"):
            page.write(1, "Ports:")
            _write_ports(page, 2, subset["ports"])
        page.write(0, "")
    page.write_events(events)


def _describe_endpoint_slice(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, f"AddressType:\t{obj.get('addressType')}")
    if obj.get("ports"):
        page.write(0, "Ports:")
        _write_ports(page, 1, obj["ports"])
    else:
        page.write(0, f"Ports: {UNSET}")
    page.write(0, "Endpoints:" if obj.get("endpoints") else f"Endpoints: {NONE}")
    for endpoint in obj.get("endpoints") or ():
        page.write(1, f"- Addresses:\t{', '.join(endpoint['addresses']) or NONE}")
        page.write(2, "Conditions:")
        ready = get(endpoint, "conditions", "ready")
        page.write(3, f"Ready:\t{UNSET if ready is None else str(ready).lower()}")
        page.write(2, f"Hostname:\t{endpoint.get('hostname', UNSET)}")
        ref = endpoint.get("targetRef")
        if ref:
            page.write(2, f"TargetRef:\t{ref['kind']}/{ref['name']}")
        page.write(2, f"NodeName:\t{endpoint.get('nodeName', UNSET)}")
        page.write(2, f"Zone:\t{endpoint.get('zone', UNSET)}")
    page.write_events(events)


# Ingress.


def _format_backend(session: Session, namespace: str, backend: Any) -> str:
    service = backend.get("service")
    if not service:
        ref = backend.get("resource") or {}
        group = ref.get("apiGroup") or "<none>"
        return f"APIGroup: {group}, Kind: {ref.get('kind')}, Name: {ref.get('name')}"
    port = service.get("port") or {}
    shown = f"{service['name']}:{port.get('number') or port.get('name', '')}"
    try:
        with session.ignoring(403):
            service_object = session.find(SERVICE, namespace, service["name"])
            slices = _list_slices(session, namespace, service["name"]) if service_object else ()
    except ApiError as error:
        return f"{shown} (<error: {error.status.get('message')}>)"
    if service_object is None:
        return f'{shown} (<error: services "{service["name"]}" not found>)'
    name = ""
    for row in get(service_object, "spec", "ports", default=()):
        if port.get("number") == row["port"] or port.get("name") == row.get("name", ""):
            name = row.get("name") or ""
    endpoints = format_endpoints(slices, name)
    return f"{shown} ({endpoints})"


def _describe_ingress(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec, namespace = obj.get("spec") or {}, namespace_of(obj)
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels("Labels", labels_of(obj))
    page.write(0, f"Namespace:\t{namespace}")
    ingress = get(obj, "status", "loadBalancer", "ingress", default=())
    addresses = ",".join(row.get("ip") or row.get("hostname", "") for row in ingress)
    page.write(0, f"Address:\t{addresses}")
    page.write(0, f"Ingress Class:\t{spec.get('ingressClassName', NONE)}")
    default = spec.get("defaultBackend")
    shown = _format_backend(session, namespace, default) if default else "<default>"
    page.write(0, f"Default backend:\t{shown}")
    if spec.get("tls"):
        page.write(0, "TLS:")
        for row in spec["tls"]:
            secret, hosts = row.get("secretName", ""), ",".join(row.get("hosts") or ())
            page.write(1, f"{secret} terminates {hosts}" if secret else f"SNI routes {hosts}")
    page.write(0, "Rules:\n  Host\tPath\tBackends")
    page.write(1, "----\t----\t--------")
    for rule in spec.get("rules") or ():
        page.write(1, f"{rule.get('host') or '*'}\t")
        for path in get(rule, "http", "paths", default=()):
            backend = _format_backend(session, namespace, path["backend"])
            page.write(2, f"\t{path.get('path', '')} \t{backend}")
    if not spec.get("rules"):
        page.write(1, f"*\t*\t{shown}")
    page.write_annotations("Annotations", get(obj, "metadata", "annotations", default={}))
    page.write_events(events)


def _describe_ingress_class(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"Controller:\t{get(obj, 'spec', 'controller', default='')}")
    parameters = get(obj, "spec", "parameters")
    if parameters:
        page.write(0, "Parameters:")
        if parameters.get("apiGroup"):
            page.write(1, f"APIGroup:\t{parameters['apiGroup']}")
        page.write(1, f"Kind:\t{parameters['kind']}")
        page.write(1, f"Name:\t{parameters['name']}")
    page.write_events(events)


def _describe_ip_address(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    parent = get(obj, "spec", "parentRef")
    if parent:
        page.write(0, "Parent Reference:")
        for title in ("Group", "Resource", "Namespace", "Name"):
            page.write(1, f"{title}:\t{parent.get(title.lower(), '')}")
    page.write_events(events)


def _describe_service_cidr(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, f"CIDRs:\t{', '.join(get(obj, 'spec', 'cidrs', default=()))}")
    page.write_conditions(obj, "Status:\nConditions:")
    page.write_events(events)


# NetworkPolicy.


def _describe_network_policy(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec = obj.get("spec") or {}
    page.write_header(obj)
    page.write(0, f"Created on:\t{_format_creation_time(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, "Spec:")
    chosen = format_selector(spec.get("podSelector"))
    everything = "<none> (Allowing the specific traffic to all pods in this namespace)"
    page.write(1, f"PodSelector:     {everything if chosen == NONE else chosen}")
    types = spec.get("policyTypes") or ()
    _write_policy_rules(page, types, "Ingress", spec.get("ingress"), "From", "from")
    _write_policy_rules(page, types, "Egress", spec.get("egress"), "To", "to")
    page.write(1, f"Policy Types: {', '.join(types)}")


def _format_creation_time(obj: Obj) -> str:
    stamp = get(obj, "metadata", "creationTimestamp", default="")
    return stamp.replace("T", " ").replace("Z", " +0000 UTC") if stamp else format_time(None)


def _write_policy_rules(
    page: PrefixWriter, types: Any, way: str, rules: Any, word: str, field: str
) -> None:
    if way not in types:
        page.write(1, f"Not affecting {way.lower()} traffic")
        return
    page.write(1, f"Allowing {way.lower()} traffic:")
    if not rules:
        page.write(2, f"{NONE} (Selected pods are isolated for {way.lower()} connectivity)")
        return
    for at, rule in enumerate(rules):
        if at:
            page.write(2, "----------")
        ports = rule.get("ports") or ()
        if not ports:
            page.write(2, "To Port: <any> (traffic allowed to all ports)")
        for port in ports:
            number, title = port.get("port", "<any>"), "To Port"
            if port.get("endPort"):
                number, title = f"{number}-{port['endPort']}", "To Port Range"
            page.write(2, f"{title}: {number}/{port.get('protocol', 'TCP')}")
        peers = rule.get(field) or ()
        if not peers:
            source = "sources" if field == "from" else "destinations"
            page.write(
                2, f"{word}: <any> (traffic not restricted by {source[:-1] if source else ''})"
            )
        for peer in peers:
            page.write(2, f"{word}:")
            for title, part in (
                ("NamespaceSelector", "namespaceSelector"),
                ("PodSelector", "podSelector"),
            ):
                if peer.get(part) is not None:
                    page.write(3, f"{title}: {format_selector(peer[part])}")
            if peer.get("ipBlock"):
                block = peer["ipBlock"]
                page.write(3, "IPBlock:")
                page.write(4, f"CIDR: {block['cidr']}")
                page.write(4, f"Except: {', '.join(block.get('except') or ())}")


DESCRIBERS = {
    "Service": _describe_service,
    "Endpoints": _describe_endpoints,
    "EndpointSlice": _describe_endpoint_slice,
    "Ingress": _describe_ingress,
    "NetworkPolicy": _describe_network_policy,
    "IngressClass": _describe_ingress_class,
    "IPAddress": _describe_ip_address,
    "ServiceCIDR": _describe_service_cidr,
}
