"""Find the broken link behind a lookup that has failed."""

from __future__ import annotations

from urllib.parse import urlsplit

from kubelab.api.helpers.links.record import Miss
from kubelab.explain.health.links import requests
from kubelab.explain.health.links.walk import find_miss
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.meaning import read_meaning
from kubelab.explain.traffic.dns.record import LookupRecord
from kubelab.network.podclient import OUTSIDE

DEFAULT_PORTS = {"http": 80, "https": 443}


def find_lookup_miss(record: LookupRecord, cause: Cause) -> Miss | None:
    """Return the link behind the fact that has decided a failed lookup."""
    if record.hides_causes:
        return None
    problems, source = record.problems, cause.query.source if cause.query else {}
    if cause.decider is Decider.NETWORK_POLICY:
        return find_miss(problems, cause.problem)
    if cause.decider in (Decider.SERVICE, Decider.NO_READY_ENDPOINT) and "service" in source:
        return requests.find_record_miss(problems, source["service"], source.get("hostname", ""))
    if cause.decider in (Decider.NAME_SERVER, Decider.OUTSIDE) and _is_outside(record):
        return requests.find_host_miss(problems, record.name.lower())
    if cause.decider not in (Decider.NO_SERVICE, Decider.OTHER_NAMESPACE, Decider.OUTSIDE):
        return None
    meaning = read_meaning(record)
    if meaning.labels[1:] and not meaning.named:
        name, namespace = meaning.labels[-2:]
        if miss := requests.find_namespace_miss(problems, namespace, name):
            return miss
    if not meaning.is_internal:
        return None
    namespace = meaning.named or next(iter(meaning.searched), record.namespace)
    return requests.find_lookup_miss(problems, namespace, meaning.label, _find_port(record))


def _is_outside(record: LookupRecord) -> bool:
    """Check for a client outside the cluster, where alone the host of an Ingress resolves."""
    return record.start.target.endswith(f"/{OUTSIDE}")


def _find_port(record: LookupRecord) -> int:
    """Return the port of the URL for which a client has looked a name up, or 0."""
    if record.present or not record.start.cause:
        return 0
    try:
        url = urlsplit(str(record.cluster.trace[record.start.cause - 1].detail.get("url", "")))
        return url.port or DEFAULT_PORTS.get(url.scheme, 0)
    except ValueError:
        return 0
