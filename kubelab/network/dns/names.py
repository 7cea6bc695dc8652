"""Data types and name helpers for cluster DNS.

This module defines the kubernetes plugin's options, the caches that it reads and its replies, along
with small pure functions for names, ports and reverse names. `records.py` combines them.

Upstream: CoreDNS's plugin/kubernetes (parse.go, setup.go, object/) and plugin/pkg/dnsutil.
"""

from __future__ import annotations

import re
import struct
from collections.abc import Callable, Iterable
from ipaddress import ip_network
from typing import Literal, NamedTuple, Protocol

from kubelab.api.objects import Obj, get, labels_of, namespace_of
from kubelab.network.addresses import is_address
from kubelab.network.dns.plain_wire import PLAIN_NAME
from kubelab.network.dns.wire import import_dnspython
from kubelab.network.payloads import ResourceRecord

DNS_PORT = 53
REVERSE_ZONES = ("in-addr.arpa.", "ip6.arpa.")
ZONE_KEY = re.compile(
    r"(?:(dns|tls|quic|grpc|https3?)://)?(.*?)(?::([+-]?[0-9]{1,18}))?", re.DOTALL
)
SERVICE_NAME = "kubernetes.io/service-name"


class Lister(Protocol):
    """The part of an informer's interface that DNS lookups use."""

    def get(self, key: str) -> Obj | None: ...

    def get_by_index(self, name: str, value: str) -> list[Obj]: ...


class ServiceLister(Lister, Protocol):
    def list(self) -> Iterable[Obj]: ...


class KubernetesPluginOptions(NamedTuple):
    """The settings of the `kubernetes` block of a Corefile."""

    # The first zone that is not a reverse zone, which PTR records use, and then all zones.
    zone: str
    zones: tuple[str, ...]
    ttl: int = 5
    pods: str = "disabled"
    endpoint_pod_names: bool = False
    # The namespaces to expose. If empty, all namespaces are exposed.
    namespaces: tuple[str, ...] = ()
    ignore_empty_service: bool = False
    endpoints: bool = True

    def is_hidden(self, namespace: str) -> bool:
        return bool(self.namespaces) and namespace not in self.namespaces


class LookupCaches(NamedTuple):
    """The cached objects that responses are built from, and the server's own address."""

    services: ServiceLister
    slices: Lister
    namespaces: Lister
    pods: Lister | None = None
    own_address: str = ""
    serial: int = 0


class PluginReply(NamedTuple):
    """A plugin's reply to a query."""

    rcode: str
    answers: tuple[ResourceRecord, ...] = ()
    authority: tuple[ResourceRecord, ...] = ()
    additional: tuple[ResourceRecord, ...] = ()
    # The source of the records, such as `service default/web` or `endpoints of default/web`.
    origin: str = ""
    # The plugin that built the reply.
    plugin: str = ""
    authoritative: bool = True
    recursive: bool = False
    truncated: bool = False
    # A plugin that fails writes no message, so there is nothing to cache. The server then responds.
    is_written: bool = True
    error: str = ""
    # The target of the last alias if it has yet to be looked up, and one that does not exist.
    target: str = ""
    missing_target: str = ""
    # The zone and the name that the kubernetes plugin looked up.
    consulted: tuple[str, str] | None = None

    def add_target(self, found: PluginReply) -> PluginReply:
        """Append the answers for the target of the last alias."""
        return self._replace(
            answers=self.answers + found.answers,
            truncated=found.truncated,
            target="",
            missing_target=found.missing_target or (self.target * (found.rcode == "NXDOMAIN")),
        )

    def map_records(self, change: Callable[[ResourceRecord], ResourceRecord]) -> PluginReply:
        return self._replace(
            answers=tuple(map(change, self.answers)),
            authority=tuple(map(change, self.authority)),
            additional=tuple(map(change, self.additional)),
        )

    def classify(self) -> Literal["success", "denial", "delegation", "failure", "error"]:
        """Return the kind of the reply, like CoreDNS's Typify. A denial needs an SOA record."""
        if self.rcode == "NOERROR" and self.answers:
            return "success"
        types = [record.type for record in self.authority]
        if "SOA" in types and self.rcode in ("NOERROR", "NXDOMAIN"):
            return "denial"
        if self.rcode == "NOERROR":
            return "delegation" if "NS" in types else "success"
        return "failure" if self.rcode in ("SERVFAIL", "NOTIMP") else "error"


class Target(NamedTuple):
    """One target of a name: an address or alias, a port, and the target's fully qualified name."""

    host: str
    port: int
    name: str
    origin: str


class NoSuchName(Exception):
    """The name does not exist."""


def index_by_service(slice_: Obj) -> str:
    """Index an EndpointSlice by the Service that it belongs to."""
    name = labels_of(slice_).get(SERVICE_NAME, "")
    return f"{namespace_of(slice_)}/{name}" if name else ""


def index_by_cluster_ip(service: Obj) -> str:
    """Index a Service by its ClusterIP."""
    address = str(get(service, "spec", "clusterIP", default=""))
    return address if is_address(address) else ""


def index_by_second_ip(service: Obj) -> str:
    """Index a dual-stack Service by its second ClusterIP."""
    address = str(get(service, "spec", "clusterIPs", 1, default=""))
    return address if is_address(address) else ""


def match_zone(zones: Iterable[str], name: str) -> str:
    """Return the longest of some lowercase zones that contains a name, or an empty string."""
    dotted, longest = f".{name.lower()}", ""
    for zone in zones:
        if len(zone) > len(longest) and (zone == "." or dotted.endswith(f".{zone}")):
            longest = zone
    return longest


def join_name(labels: str, zone: str) -> str:
    return f"{labels}.{zone.removeprefix('.')}"


def normalize_name(text: str) -> str:
    """Return a name in absolute form and with any escapes, or an empty string if it is invalid."""
    # This avoids importing dnspython while a cluster boots.
    if PLAIN_NAME.fullmatch(name := to_fqdn(text)):
        return name if text else ""
    dns = import_dnspython()
    try:
        return str(dns.name.from_text(name.encode(errors="replace")).to_text())
    except (dns.exception.DNSException, ValueError, struct.error):
        return ""


def split_zone_key(word: str) -> tuple[str, str, int | None]:
    """Split a word such as `dns://example.org:53` into its transport, its zone and its port."""
    match = ZONE_KEY.fullmatch(word)
    assert match is not None
    return match[1] or "dns", match[2], int(match[3]) if match[3] else None


def parse_zones(word: str) -> tuple[str, ...]:
    """Return the zone that a word names, or a network's reverse zones, or nothing if invalid."""
    zone = split_zone_key(word)[1]
    try:
        network = ip_network(zone, strict=False) if "/" in zone and "%" not in zone else None
    except ValueError:
        network = None
    if network is None:
        name = "" if word.endswith(":") else normalize_name(zone)
        return (name,) if name else ()
    # A label stands for 8 or 4 bits, so a network in between needs several zones.
    bits = 8 if network.version == 4 else 4
    labels = -(-network.prefixlen // bits)
    to_name = import_dnspython().reversename.from_address
    return tuple(
        to_name(str(part.network_address)).split(labels + 3)[1].to_text()
        for part in network.subnets(new_prefix=labels * bits)
        if not getattr(part.network_address, "ipv4_mapped", None)
    )


def get_ready_endpoints(slice_: Obj) -> list[Obj]:
    """Return the ready endpoints of a slice, which are the only ones that DNS publishes."""
    return [
        entry
        for entry in slice_.get("endpoints") or ()
        if get(entry, "conditions", "ready", default=True)
    ]


def index_by_endpoint_addresses(slice_: Obj) -> tuple[str, ...]:
    """Return the first address of each endpoint in a slice."""
    return tuple(entry["addresses"][0] for entry in slice_.get("endpoints") or ())


def port_matches(
    port: str, port_name: str | None, protocol: str, port_protocol: str | None
) -> bool:
    """Check whether a port matches a queried port name and protocol. Empty values match any."""
    if port and port != (port_name or "").lower():
        return False
    return not protocol or protocol == (port_protocol or "TCP").lower()


def make_address_record(name: str, ttl: int, address: str) -> ResourceRecord:
    return ResourceRecord(name, ttl, "AAAA" if ":" in address else "A", address)


def to_fqdn(name: str) -> str:
    """Return a name in absolute form, with a trailing dot."""
    return name if name.endswith(".") else name + "."


def extract_address_from_reverse(name: str) -> str:
    """Return the IP address encoded in a reverse name, or an empty string if it is malformed."""
    dns = import_dnspython()
    try:
        return str(dns.reversename.to_address(dns.name.from_text(name)))
    except (dns.exception.DNSException, ValueError):
        return ""
