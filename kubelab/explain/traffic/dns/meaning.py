"""Work out which Service a name seems to mean, and so which of a lookup's queries matters."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.objects import name_of, namespace_of
from kubelab.explain.traffic.dns.record import LookupRecord, Query
from kubelab.network.resolvconf import CLUSTER_DOMAIN


class Meaning(NamedTuple):
    """A name, read as that of a Service.

    Attributes:
        labels: Its labels, without a port, a namespace or the cluster's suffix.
        named: The namespace that it includes, if that exists.
        searched: The namespaces in the client's search list.
        homes: The namespaces that have a Service with the name of its last label.
        service: The Service that it means, if that exists where the client expects it.
        zone: The domain that CoreDNS serves, as far as its responses tell.
        domain: The cluster domain in the client's search list, if it has one.
        is_internal: Whether it looks like a name in the cluster.
    """

    labels: list[str]
    named: str
    searched: list[str]
    homes: list[str]
    service: str
    zone: str
    domain: str
    is_internal: bool

    @property
    def label(self) -> str:
        return self.labels[-1]

    def is_full_name(self, name: str) -> bool:
        """Check whether a name has the form in which CoreDNS knows this Service."""
        namespaces = [self.named] if self.named else self.searched
        namespaces = [self.service.partition("/")[0]] if self.service else namespaces
        endings = tuple(
            f".{self.label}.{namespace}.svc.{suffix}."
            for namespace in namespaces
            for suffix in (self.zone, self.domain)
        )
        return f".{name.lower()}".endswith(endings)


def read_meaning(record: LookupRecord) -> Meaning:
    stored, searches = record.problems.stored, record.conf.get("searches", ())
    zones = (one.response["zone"] for one in record.queries if one.response.get("zone"))
    zone = next((one for one in zones if not one.endswith(".arpa.")), CLUSTER_DOMAIN).rstrip(".")
    domain = next((one.removeprefix("svc.") for one in searches if one.startswith("svc.")), "")
    name = record.name.lower().removesuffix(".")
    short = name.removesuffix(f".{zone}").removesuffix(f".{domain}").removesuffix(".svc")
    labels = [label for label in short.split(".") if not label.startswith("_")] or [short]
    namespaces = set(map(name_of, stored.list_kind("Namespace")))
    named = labels.pop() if labels[1:] and labels[-1] in namespaces else ""
    homes = [namespace_of(one) for one in stored.list_kind("Service") if name_of(one) == labels[-1]]
    # Only one hostname can precede a Service, so the last label of a longer name is none.
    is_too_long = bool(labels[2:]) and short == name
    is_reversed = ".svc" in name and not namespaces.isdisjoint(labels[-2:-1])
    if not named and (is_too_long or is_reversed):
        homes = []
    searched = [one.partition(".")[0] for one in searches if one.partition(".")[2][:4] == "svc."]
    expected = [named] if named else [*searched, record.namespace]
    home = next((one for one in expected if one in homes), "")
    return Meaning(
        labels=labels,
        named=named,
        searched=searched,
        homes=sorted(homes),
        service=f"{home}/{labels[-1]}" if home else "",
        zone=zone,
        domain=domain,
        is_internal=bool(homes or named) or short != name or "." not in short,
    )


def get_service_label(name: str) -> str:
    """Return the first label of a DNS name, after the port and protocol of an SRV name."""
    return next((label for label in name.lower().split(".") if not label.startswith("_")), "")


def find_intended_query(record: LookupRecord, meaning: Meaning) -> Query | None:
    """Return the query that the client hoped would be answered, if it was sent."""
    outcomes = record.list_outcomes() if meaning.is_internal else []
    query = next((one for one in outcomes if meaning.is_full_name(one.name)), None)
    if query or meaning.service:
        return query
    return record.find_query(f"{record.name.removesuffix('.')}.")
