"""The kubelet's ports on its node. The API server reaches the kubelet by messages instead.

Upstream: the healthz server in cmd/kubelet/app/server.go, and pkg/kubelet/server.
"""

from __future__ import annotations

from kubelab.network.kernel import LOOPBACK, Kernel
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.kubelet.node.node_status import PORT

HEALTHZ_PORT = 10248
USE_THE_PROXY = (
    "kubelab: credentials on the kubelet's port are not simulated. "
    "Use `kubectl get --raw /api/v1/nodes/NODE/proxy/PATH`.\n"
)


def open_ports(kernel: Kernel, kubelet: str, address: str) -> None:
    for host, port in ((LOOPBACK, HEALTHZ_PORT), (address, PORT)):
        kernel.close(host, "TCP", port)
        kernel.listen(host, "TCP", port, kubelet, port)


def serve(port: int, request: object) -> HttpResponse:
    if not isinstance(request, HttpRequest):
        return HttpResponse(400, "400 Bad Request")
    if port == HEALTHZ_PORT:
        is_known = request.path == "/healthz"
        return HttpResponse(200, "ok") if is_known else HttpResponse(404, "404 page not found\n")
    if not request.tls:
        return HttpResponse(400, "Client sent an HTTP request to an HTTPS server.\n")
    if request.certificate or "Authorization" in dict(request.headers):
        return HttpResponse(501, USE_THE_PROXY, tls=request.tls)
    return HttpResponse(401, "Unauthorized", tls=request.tls)
