"""kube-proxy's HTTP endpoints: its own health, its mode and the health checks of Services.

A LoadBalancer Service with `externalTrafficPolicy: Local` has a health check port on every node.
The port responds with 200 if the node has an endpoint and with 503 if it does not.

Upstream: pkg/proxy/healthcheck (service_health.go and proxy_health.go) and the metrics server in
cmd/kube-proxy.
"""

from __future__ import annotations

from kubelab.network.payloads import HttpResponse

HEALTHZ_PORT, METRICS_PORT = 10256, 10249
JSON = (("Content-Type", "application/json"), ("X-Content-Type-Options", "nosniff"))


def serve_service_health(key: str, count: int) -> HttpResponse:
    """Build the health check response for a Service with `count` local endpoints."""
    namespace, _, name = key.partition("/")
    service = f'"service": {{\n\t\t"namespace": "{namespace}",\n\t\t"name": "{name}"\n\t}}'
    healthy = f'"localEndpoints": {count},\n\t"serviceProxyHealthy": true'
    body = f"{{\n\t{service},\n\t{healthy}\n}}"
    headers = (*JSON, ("X-Load-Balancing-Endpoint-Weight", str(count)))
    return HttpResponse(200 if count else 503, body, headers)


def serve_proxy_endpoint(port: int, path: str, mode: str, now: str) -> HttpResponse:
    """Serve `/healthz` and `/livez` on the health port, and `/proxyMode` on the metrics port."""
    if port == HEALTHZ_PORT and path in ("/healthz", "/livez"):
        body = f'{{"lastUpdated": "{now}","currentTime": "{now}","nodeEligible": true}}'
        return HttpResponse(200, body, JSON)
    if port == METRICS_PORT and path == "/proxyMode":
        return HttpResponse(200, mode)
    if port == METRICS_PORT and path == "/healthz":
        return HttpResponse(200, "ok")
    return HttpResponse(404, "404 page not found\n")
