"""`/metrics` on the ports of etcd, the scheduler and the controller manager.

etcd's metrics port is open to all. The other two programs let the API server decide whether a
client's token or certificate may get the path `/metrics`.

Upstream: DelegatingAuthenticationOptions and DelegatingAuthorizationOptions in k8s.io/apiserver,
which send a TokenReview and a SubjectAccessReview. Here, the credentials are tried on the API
server's own `/metrics`, which needs the same permission.
"""

from __future__ import annotations

from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.node.runtime.process import Process
from kubelab.sim.kernel import Component
from kubelab.sim.records.metrics import HEADERS, format_metrics

PATH = "/metrics"
TIMEOUT_SECONDS = 10.0


def build_page(component: Component, *, tls: bool) -> HttpResponse:
    families = [] if component.starting else component.collect_metrics()
    return HttpResponse(200, format_metrics(families), HEADERS, tls)


def check_access(process: Process, flow: int, request: HttpRequest) -> None:
    """Ask the node's API server about a client. The result arrives with the flow as its key."""
    headers = tuple(row for row in request.headers if row[0].lower() == "authorization")
    url = f"https://{process.ip}:6443{PATH}"
    options = (headers, "", TIMEOUT_SECONDS, True, "", request.certificate)
    process.ask(str(flow), "curl", url, "GET", *options)


def build_response(component: Component, access: Exchange) -> HttpResponse:
    if access.status == 200:
        return build_page(component, tls=True)
    body = access.body or "Internal Server Error: the API server cannot authorize this request\n"
    return HttpResponse(access.status or 500, body, tls=True)
