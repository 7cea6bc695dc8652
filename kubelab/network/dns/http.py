"""CoreDNS's HTTP endpoints for liveness, readiness and metrics.

The kubelet's probes request these endpoints. While the caches are still syncing, the readiness
endpoint responds with the name of the plugin that is not ready.

Upstream: CoreDNS's health, ready and metrics plugins. Most metrics are omitted.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from kubelab.network.dns.cache import CachedResponse
from kubelab.network.dns.corefile import HTTP_PLUGINS
from kubelab.network.dns.names import PluginReply
from kubelab.network.payloads import HttpResponse
from kubelab.sim.records.metrics import HEADERS, Family, Sample, counter, format_metrics, gauge

HEALTH_PORT, READY_PORT, METRICS_PORT = HTTP_PLUGINS.values()
# The metrics that never change.
METRICS = (gauge("coredns_build_info", "The version of CoreDNS.", [({"version": "1.14.2"}, 1)]),)

# The number of responses by zone, protocol, query type, rcode and cache result. That result is
# `success` or `denial` for a hit, `miss`, or empty without a cache.
Counts = dict[tuple[str, str, str, str, str], int]


def collect_metrics(counts: Counts, cached: Iterable[CachedResponse]) -> list[Family]:
    cache = {"server": "dns://:53", "view": "", "zones": "."}
    requests: list[Sample] = []
    responses: list[Sample] = []
    results = dict.fromkeys(("success", "denial", "miss"), 0)
    for (zone, protocol, type_, rcode, result), count in counts.items():
        server = {"server": "dns://:53", "view": "", "zone": zone}
        requests.append(
            ({"family": "1", "proto": protocol.lower(), "type": type_, **server}, count)
        )
        responses.append(({"plugin": "", "rcode": rcode, **server}, count))
        if result:
            results[result] += count
    sizes = {"success": 0, "denial": 0}
    for entry in cached:
        sizes[get_cache_type(entry)] += 1
    typed = {name: {"server": cache["server"], "type": name, **cache} for name in sizes}
    return [
        *METRICS,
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


def get_cache_type(response: CachedResponse | PluginReply) -> str:
    return "success" if response.rcode == "NOERROR" and response.answers else "denial"


def handle_http_request(
    port: int, path: str, ready: bool, collect: Callable[[], list[Family]] = list
) -> HttpResponse:
    if port == HEALTH_PORT and path == "/health":
        return HttpResponse(200, "OK")
    if port == READY_PORT and path == "/ready":
        return HttpResponse(200, "OK") if ready else HttpResponse(503, "kubernetes")
    if port == METRICS_PORT and path == "/metrics":
        return HttpResponse(200, format_metrics(collect()), HEADERS)
    return HttpResponse(404, "404 page not found\n")
