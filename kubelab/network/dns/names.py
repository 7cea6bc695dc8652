"""Data types and name helpers for cluster DNS.

This module defines the kubernetes plugin's options, the caches that it reads and its replies, along
with small pure functions for names, ports and reverse names. `records.py` combines them.

Upstream: CoreDNS's plugin/kubernetes (parse.go, setup.go, object/) and plugin/pkg/dnsutil.
"""

from __future__ import annotations

from ipaddress import ip_address
from typing import NamedTuple, Protocol

from kubelab.api.objects import Obj, get, labels_of, namespace_of
from kubelab.network.addresses import is_address
from kubelab.network.payloads import ResourceRecord

REVERSE_ZONES = ("in-addr.arpa.", "ip6.arpa.")
SERVICE_NAME = "kubernetes.io/service-name"


class Lister(Protocol):
    """The part of an informer's interface that DNS lookups use."""

    def get(self, key: str) -> Obj | None: ...

    def get_by_index(self, name: str, value: str) -> list[Obj]: ...


class KubernetesPluginOptions(NamedTuple):
    """The settings of the `kubernetes` block of a Corefile."""

    zone: str = "cluster.local."
    reverse: tuple[str, ...] = REVERSE_ZONES
    ttl: int = 30
    pods: str = "insecure"
    endpoint_pod_names: bool = False
    fallthrough: tuple[str, ...] = REVERSE_ZONES
    # The namespaces to expose. If empty, all namespaces are exposed.
    namespaces: tuple[str, ...] = ()
    ignore_empty_service: bool = False
    endpoints: bool = True


class LookupCaches(NamedTuple):
    """The cached objects that responses are built from, and the server's own address."""

    services: Lister
    slices: Lister
    namespaces: Lister
    pods: Lister | None = None
    own_address: str = ""
    serial: int = 0


class PluginReply(NamedTuple):
    """A plugin's reply. `passed_on` means that the next plugin should handle the query instead."""

    rcode: str
    answers: tuple[ResourceRecord, ...] = ()
    authority: tuple[ResourceRecord, ...] = ()
    additional: tuple[ResourceRecord, ...] = ()
    passed_on: bool = False
    # The source of the records, such as `service default/web` or `endpoints of default/web`.
    origin: str = ""
    # The plugin that built the reply.
    plugin: str = ""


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


def find_zone(options: KubernetesPluginOptions, name: str) -> str:
    """Return the configured zone that contains a name, or an empty string."""
    for zone in (options.zone, *options.reverse):
        if name == zone or name.endswith("." + zone):
            return zone
    return ""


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


def to_fqdn(name: str) -> str:
    """Return a name in absolute form, with a trailing dot."""
    return name if name.endswith(".") else name + "."


def extract_address_from_reverse(name: str) -> str:
    """Return the IP address encoded in a reverse name, or an empty string if it is malformed."""
    if name.endswith(".in-addr.arpa."):
        parts = name.removesuffix(".in-addr.arpa.").split(".")
        address = ".".join(reversed(parts))
        return address if len(parts) == 4 and is_address(address) else ""
    if name.endswith(".ip6.arpa."):
        digits = name.removesuffix(".ip6.arpa.").split(".")[::-1]
        if len(digits) != 32 or any(len(digit) != 1 for digit in digits):
            return ""
        text = "".join(digits)
        address = ":".join(text[i : i + 4] for i in range(0, 32, 4))
        if not is_address(address):
            return ""
        return str(ip_address(address))
    return ""
