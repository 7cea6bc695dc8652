"""The `proxy` subresource of pods, Services and nodes.

The part of the path after `/proxy` is requested from a pod's port, a Service's endpoint or a node's
kubelet. Requests to pods travel through the simulated network from the API server's host. Responses
are handled like kubelet replies, in `streams.py`.

Upstream: ResourceLocation in pkg/registry/core/{pod,node}/strategy.go and
pkg/registry/core/service/storage, and apimachinery's util/proxy. Rewriting HTML links and WebSocket
upgrades are not simulated.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

from kubelab.api import errors, kinds
from kubelab.api.objects import NOTHING, Obj, get, labels_of
from kubelab.api.rest import Response
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.network.payloads import HttpRequest

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

KUBELET_PORT = 10250
DROPPED_HEADERS = ("authorization", "connection", "upgrade")


def proxy_to_pod(server: APIServer, pending: PendingRequest) -> Response | None:
    """Proxy an HTTP request to a pod: `pods/[SCHEME:]NAME[:PORT]/proxy/PATH`."""
    scheme, name, port = _split_scheme_name_port(pending, "pod")
    pod = server.get_cached_object("/registry/pods/", f"{pending.route.namespace}/{name}")
    if pod is None:
        raise errors.not_found(kinds.get_by_qualified_name("v1/Pod"), name)
    if not get(pod, "status", "podIP"):
        raise errors.bad_request("address not allowed")
    number = int(port) if port.isdigit() else _get_first_port(pod)
    return _send_to_backend(server, pending, scheme, pod["status"]["podIP"], number)


def _get_first_port(pod: Obj) -> int:
    """Return the first container port that a pod declares, or 80 if there is none."""
    containers = get(pod, "spec", "containers", default=NOTHING)
    declared = (port for container in containers for port in container.get("ports") or ())
    return next((int(port["containerPort"]) for port in declared), 80)


def proxy_to_service(server: APIServer, pending: PendingRequest) -> Response | None:
    """Proxy an HTTP request to a random ready endpoint. The port is a number or a name."""
    scheme, name, port = _split_scheme_name_port(pending, "service")
    namespace = pending.route.namespace
    service = server.get_cached_object(pending.route.kind.prefix, f"{namespace}/{name}")
    if service is None:
        raise errors.not_found(pending.route.kind, name)
    if port.isdigit():
        service_ports = get(service, "spec", "ports", default=NOTHING)
        service_port = next(
            (port_entry for port_entry in service_ports if port_entry["port"] == int(port)), None
        )
        if service_port is None:
            raise errors.new_service_unavailable(
                f'no service port {port} found for service "{name}"'
            )
        port = service_port.get("name") or ""
    backends = [
        (endpoint["addresses"][0], port_entry["port"])
        for endpoint_slice in server.caches["/registry/endpointslices/"].list_objects(namespace)
        if labels_of(endpoint_slice).get("kubernetes.io/service-name") == name
        for port_entry in endpoint_slice.get("ports") or NOTHING
        if (port_entry.get("name") or "") == port
        for endpoint in endpoint_slice.get("endpoints") or NOTHING
        if get(endpoint, "conditions", "ready", default=True)
    ]
    if not backends:
        raise errors.new_service_unavailable(
            f'no endpoints available for service "{pending.route.name}"'
        )
    address, number = server.world.get_rng(f"{server.name}/proxy").choice(backends)
    return _send_to_backend(server, pending, scheme, address, number)


def proxy_to_node(server: APIServer, pending: PendingRequest) -> Response | None:
    """Proxy an HTTP request to a node's kubelet, or to another port on the node."""
    scheme, name, port = _split_scheme_name_port(pending, "node")
    node = server.get_cached_object("/registry/minions/", name)
    if node is None:
        raise errors.not_found(pending.route.kind, name)
    pending.node, pending.node_object = name, node
    if port in ("", str(KUBELET_PORT)):
        redirect = _redirect_to_slash(pending)
        if redirect is not None:
            return redirect
        request = _build_backend_request(pending, f"{name}:{KUBELET_PORT}")
        server.ask_peer(pending, f"kubelet/{name}", "page", request)
        return None
    address = get(node, "status", "addresses", 0, "address") or name
    return _send_to_backend(server, pending, scheme, address, int(port))


def _split_scheme_name_port(pending: PendingRequest, what: str) -> tuple[str, str, str]:
    """Split a proxy target into scheme, name and port, or raise ApiError."""
    scheme, name, port = "", pending.route.name, ""
    parts = name.split(":")
    if len(parts) == 3:
        scheme, name, port = parts
    elif len(parts) == 2:
        name, port = parts
    if len(parts) > 3 or scheme not in ("", "http", "https") or not name:
        raise errors.bad_request(f'invalid {what} request "{pending.route.name}"')
    return scheme, name, port


def _redirect_to_slash(pending: PendingRequest) -> Response | None:
    """Redirect a request for `/proxy` to `/proxy/`."""
    if not pending.request.path.endswith("/proxy"):
        return None
    query = _encode_query(pending)
    where = pending.request.path + "/" + (f"?{query}" if query else "")
    return Response(301, Obj(Location=where), "")


def _encode_query(pending: PendingRequest) -> str:
    pairs = []
    for key, value in pending.request.query.items():
        values = value if isinstance(value, (list, tuple)) else (value,)
        pairs += [f"{key}={item}" for item in values]
    return "&".join(pairs)


def _build_backend_request(pending: PendingRequest, host: str) -> HttpRequest:
    """Build the request to send to the backend."""
    request = pending.request
    _, _, rest = request.path.partition(f"/{pending.route.name}/proxy")
    query = _encode_query(pending)
    # Collapse repeated slashes, as the real server does when it joins paths.
    path = (re.sub("/+", "/", rest) or "/") + (f"?{query}" if query else "")
    body = request.body.decode("utf-8", "replace") if isinstance(request.body, bytes) else ""
    headers = tuple(
        (k, str(v)) for k, v in request.headers.items() if k.lower() not in DROPPED_HEADERS
    )
    return HttpRequest(request.method, host, path, headers, body)


def _send_to_backend(
    server: APIServer, pending: PendingRequest, scheme: str, address: str, port: int
) -> Response | None:
    """Send the request through the network from the API server's host."""
    redirect = _redirect_to_slash(pending)
    if redirect is not None:
        return redirect
    payload: Any = _build_backend_request(pending, f"{address}:{port}")
    server.note(address=address, port=port, path=payload.path[:120])
    gateway = f"door/{server.address}"
    if gateway not in server.world.components:
        raise errors.new_service_unavailable(
            "the API server is not connected to the pod network, so it cannot proxy this request"
        )
    server.ask_peer(pending, gateway, "fetch", address, port, payload, scheme)
    return None
