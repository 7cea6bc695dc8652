"""Zone transfers (AXFR) of the cluster's zone, for clients that the Corefile allows.

A transfer starts and ends with the SOA record. A Service with a ClusterIP contributes its addresses
and an SRV record for each port, plus a second one if the port is named. A headless Service
contributes its ready endpoints.

Upstream: CoreDNS's plugin/transfer and plugin/kubernetes/xfr.go. Multi-message transfers,
incremental transfers and NOTIFY are not simulated.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.network.addresses import is_address
from kubelab.network.dns.names import (
    KubernetesPluginOptions,
    LookupCaches,
    PluginReply,
    get_ready_endpoints,
    to_fqdn,
)
from kubelab.network.dns.records import RecordBuilder
from kubelab.network.payloads import ResourceRecord


def build_zone_transfer(
    caches: LookupCaches, options: KubernetesPluginOptions, services: Iterable[Obj]
) -> PluginReply:
    """Build a reply that contains every record in the zone."""
    question = RecordBuilder(caches, options, options.zone, None)
    soa = question.build_soa(options.zone)
    servers = question.resolve(options.zone, options.zone, "NS")
    records = [soa]
    for record in servers.answers:
        records += [record, *(extra for extra in servers.additional if extra.name == record.data)]
    exposed = [
        service
        for service in sorted(services, key=key_of)
        if not options.namespaces or namespace_of(service) in options.namespaces
    ]
    for service in exposed:
        records += _generate_service_records(question, service)
    return PluginReply("NOERROR", (*records, soa), origin="the whole zone")


def _generate_service_records(question: RecordBuilder, service: Obj) -> Iterator[ResourceRecord]:
    options = question.options
    ttl, spec = options.ttl, service["spec"]
    fqdn = f"{name_of(service)}.{namespace_of(service)}.svc.{options.zone}"
    if spec.get("type") == "ExternalName":
        if not is_address(spec.get("externalName", "")):
            yield ResourceRecord(fqdn, ttl, "CNAME", to_fqdn(spec["externalName"]))
        return
    if spec.get("clusterIP") != "None":
        for address in spec.get("clusterIPs") or (spec.get("clusterIP", ""),):
            if address:
                yield _make_address_record(fqdn, ttl, address)
        for port in spec.get("ports") or ():
            data = f"0 100 {port['port']} {fqdn}"
            yield ResourceRecord(fqdn, ttl, "SRV", data)
            if port.get("name"):
                yield ResourceRecord(_format_srv_name(port, fqdn), ttl, "SRV", data)
        return
    for slice_ in question.caches.slices.get_by_index("service", key_of(service)):
        ready = get_ready_endpoints(slice_)
        weight = max(1, 100 // len(ready)) if ready else 100
        for entry in ready:
            address = entry["addresses"][0]
            endpoint_name = f"{question.get_endpoint_hostname(entry)}.{fqdn}"
            yield _make_address_record(fqdn, ttl, address)
            yield _make_address_record(endpoint_name, ttl, address)
            for port in get(slice_, "ports", default=()) or ():
                if port.get("name"):
                    data = f"0 {weight} {port.get('port', 0)} {endpoint_name}"
                    yield ResourceRecord(_format_srv_name(port, fqdn), ttl, "SRV", data)


def _make_address_record(name: str, ttl: int, address: str) -> ResourceRecord:
    return ResourceRecord(name, ttl, "AAAA" if ":" in address else "A", address)


def _format_srv_name(port: Obj, fqdn: str) -> str:
    return f"_{port['name'].lower()}._{port.get('protocol', 'TCP').lower()}.{fqdn}"
