"""The `prometheus` plugin, which counts its block's queries and serves the metrics.

Upstream: plugin/metrics in CoreDNS. Most metrics are omitted.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from kubelab.network.dns.chain import Action, Chain, Next, Plugin, Server
from kubelab.network.dns.controller import Controller
from kubelab.network.dns.names import PluginReply, match_zone
from kubelab.network.dns.plugins.cache import count_entries
from kubelab.network.dns.wire import Query
from kubelab.sim.records.metrics import Family, Sample, counter, gauge


@dataclass(frozen=True)
class Prometheus(Plugin):
    port: int
    zones: tuple[str, ...]

    def serve(self, chain: Chain, query: Query) -> Action:
        return Next(query)

    def on_reply(self, chain: Chain, query: Query, state: None, reply: PluginReply) -> Action:
        zone, counts = match_zone(self.zones, query.name), chain.server.counts
        key = ("dns", zone, chain.connection.protocol, query.type, reply.rcode)
        counts[key] = counts.get(key, 0) + 1
        return reply


def setup(c: Controller) -> Iterator[Plugin]:
    for place in c.iter_directives(once=True):
        (address,) = c.read_arguments(0, 1) or ["localhost:9153"]
        yield Prometheus(place, c.to_port(address), c.zones)


def collect_metrics(server: Server) -> list[Family]:
    cache = {"server": "dns://:53", "view": "", "zones": "."}
    requests: list[Sample] = []
    responses: list[Sample] = []
    for key, count in server.counts.items():
        if key[0] == "dns":
            _, zone, protocol, type_, rcode = key
            labels = {"server": "dns://:53", "view": "", "zone": zone}
            query = {"family": "1", "proto": protocol.lower(), "type": type_}
            requests.append((query | labels, count))
            responses.append(({"plugin": "", "rcode": rcode, **labels}, count))
    sizes = {name: count_entries(server, name) for name in ("success", "denial")}
    results = {name: server.counts.get(("cache", name), 0) for name in (*sizes, "miss")}
    typed = {name: {"server": cache["server"], "type": name, **cache} for name in sizes}
    return [
        gauge("coredns_build_info", "The version of CoreDNS.", [({"version": server.version}, 1)]),
        counter("coredns_dns_requests_total", "Queries.", requests),
        counter("coredns_dns_responses_total", "Responses, by rcode.", responses),
        gauge(
            "coredns_cache_entries",
            "Cached responses.",
            ((typed[name], sizes[name]) for name in sizes),
        ),
        counter(
            "coredns_cache_hits_total",
            "Queries that the cache answered.",
            ((typed[name], results[name]) for name in sizes),
        ),
        counter(
            "coredns_cache_misses_total",
            "Queries that the cache could not answer.",
            [(cache, results["miss"])],
        ),
        counter(
            "coredns_cache_requests_total",
            "Queries that reached the cache.",
            [(cache, sum(results.values()))],
        ),
    ]
