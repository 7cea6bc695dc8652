"""Find the apps that have really sent requests or lookups, and the Services that they used."""

from __future__ import annotations

from collections import defaultdict

from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.traffic.own_requests import index_calls
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.network.addresses import is_address
from kubelab.sim.records.reasons import Subject


class Callers:
    """The hosts that the pods of each app have asked for."""

    def __init__(self, story: Comparison) -> None:
        self.story = story
        self.hosts: dict[Subject, set[str]] = defaultdict(set)
        for call in index_calls(story.cluster).ids:
            pod, _, host = call.partition(" ")
            self.hosts[story.get_owner(Subject("Pod", pod))].add(host)

    def has_called(self, client: Subject, subject: Subject) -> bool:
        """Check whether an app has used a Service. Any lookup of a name uses the cluster's DNS."""
        hosts = self.hosts.get(client, ())
        if subject == DNS_SERVICE:
            return not all(map(is_address, hosts))
        service = self.story.now.find(subject) or self.story.before.find(subject)
        namespace = client.key.partition("/")[0]
        return service is not None and any(is_name_of(service, one, namespace) for one in hosts)


def is_name_of(service: Obj, host: str, namespace: str) -> bool:
    """Check whether a host leads to a Service, for a client in a namespace."""
    if host in get(service, "spec", "clusterIPs", default=()):
        return True
    name = host.lower().removesuffix(".").partition(".svc")[0]
    full = f"{name_of(service)}.{namespace_of(service)}"
    # The pods of a headless Service have names below its own.
    return any(f".{one}".endswith(f".{full}") for one in (name, f"{name}.{namespace}"))
