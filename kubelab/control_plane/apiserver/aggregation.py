"""The aggregation layer, which proxies requests to extension API servers.

An APIService maps a group and version to a Service. In kubelab, the backend is either a component
with the Service's name or a component in one of its pods. Proxied requests are authorized like any
others. The APIService's Available condition reports whether the backend is reachable.

Upstream: k8s.io/kube-aggregator (handler_proxy.go and the availability controllers). The
metrics.k8s.io resources are built in here, whereas upstream discovers them.
"""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any, cast

from kubelab.api import errors, kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, labels_of, namespace_of
from kubelab.api.rest import Request, Response, build_url
from kubelab.control_plane.apiserver import discovery, routes
from kubelab.control_plane.apiserver.crd.discovery import get_version_sort_key
from kubelab.control_plane.apiserver.crd.lifecycle import SERVICES, SLICES, CRDMixin, with_condition
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.sim.records.passages import Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

KIND = kinds.get_by_qualified_name("apiregistration.k8s.io/v1/APIService")
VERB = "serve_api"
SERVICE_NAME = "kubernetes.io/service-name"
# The name prefix of components that serve an API from a pod.
POD_BACKEND_PREFIX = "prometheus-adapter/"
# The condition's reason when a backend does not respond, and the retry interval.
MISSING_ENDPOINTS, RETRY_SECONDS = "MissingEndpoints", 30
# Maps (group, version, plural) to an aggregated kind and the name of its APIService.
Backends = dict[tuple[str, str, str], tuple[Kind, str]]


def _build_metrics_kind(kind: str, plural: str, namespaced: bool) -> Kind:
    return Kind(
        "metrics.k8s.io",
        "v1beta1",
        kind,
        plural,
        "",
        namespaced,
        (),
        (),
        ("get", "list"),
        (),
        "",
        (),
    )


# The aggregated kinds that this server knows about.
AGGREGATED_KINDS = (
    _build_metrics_kind("NodeMetrics", "nodes", False),
    _build_metrics_kind("PodMetrics", "pods", True),
)


def get_kinds(service: Obj | None) -> tuple[Kind, ...]:
    """Return the kinds that an APIService adds."""
    spec = get(service or EMPTY, "spec", default=EMPTY)
    if not spec.get("service"):
        return ()
    group_version = (spec.get("group"), spec.get("version"))
    return tuple(
        entry for entry in AGGREGATED_KINDS if (entry.group, entry.version) == group_version
    )


def on_api_service_changed(server: APIServer, name: str, service: Obj | None) -> None:
    """Update the served APIs after an APIService is created, updated or deleted."""
    for path, (_, existing) in list(server.backends.items()):
        if existing == name:
            del server.backends[path]
    for entry in get_kinds(service):
        server.backends[(entry.group, entry.version, entry.plural)] = (entry, name)
    if service is not None and not get(service, "status", "conditions"):
        _update_condition(server, service, _compute_availability(server, service))
    service_ref = get(service or EMPTY, "spec", "service")
    for names in server.api_services_by_service.values():
        names.pop(name, None)
    if service_ref:
        front = f"{service_ref.get('namespace')}/{service_ref.get('name')}"
        server.api_services_by_service.setdefault(front, {})[name] = None
    if _is_unreachable(service) and name not in server.unreachable_backends:
        server.unreachable_backends[name] = None
        server.after(RETRY_SECONDS, "seek_backend", name, background=True)


def _is_unreachable(service: Obj | None) -> bool:
    """Check whether an APIService's backend failed to respond to the last request."""
    existing = get(service or EMPTY, "status", "conditions", default=())
    return any((c["status"], c["reason"]) == ("False", MISSING_ENDPOINTS) for c in existing)


def on_endpoints_changed(server: APIServer, found: Obj | None) -> None:
    """Update the availability of APIServices after their Service's endpoints change."""
    if found is None or server.restored:
        return
    front = f"{namespace_of(found)}/{labels_of(found).get(SERVICE_NAME)}"
    for name in server.api_services_by_service.get(front, ()):
        service = server.get_cached_object(SERVICES, name)
        if service is not None:
            _update_condition(server, service, _compute_availability(server, service))


def _find_backend(server: APIServer, service: Obj) -> str:
    """Return the name of the component that backs an APIService, or an empty string."""
    name = str(get(service, "spec", "service", "name", default=""))
    if name in server.world.components:
        return name
    for _, _, pod in _list_ready_endpoints(server, service):
        if POD_BACKEND_PREFIX + pod in server.world.components:
            return POD_BACKEND_PREFIX + pod
    return ""


def _list_ready_endpoints(server: APIServer, service: Obj) -> list[tuple[str, int, str]]:
    """Return the IP, port and pod of each ready endpoint of an APIService."""
    service_ref, endpoints = get(service, "spec", "service", default=EMPTY), []
    for endpoint_slice in server.caches[SLICES].list_objects(service_ref.get("namespace", "")):
        if labels_of(endpoint_slice).get(SERVICE_NAME) != service_ref.get("name"):
            continue
        for endpoint in endpoint_slice.get("endpoints") or NOTHING:
            if get(endpoint, "conditions", "ready", default=True) and endpoint_slice.get("ports"):
                pod = get(endpoint, "targetRef", "name", default="")
                endpoints.append(
                    (endpoint["addresses"][0], endpoint_slice["ports"][0]["port"], pod)
                )
    return endpoints


def _compute_availability(server: APIServer, service: Obj) -> dict[str, str]:
    """Compute an APIService's Available condition."""
    condition = {"type": "Available", "status": "True"}
    service_ref = get(service, "spec", "service")
    if not service_ref:
        text = "Local APIServices are always available"
        return {**condition, "reason": "Local", "message": text}
    if _find_backend(server, service):
        return {**condition, "reason": "Passed", "message": "all checks passed"}
    name, namespace = service_ref.get("name", ""), service_ref.get("namespace", "")
    existing = server.get_cached_object("/registry/services/specs/", f"{namespace}/{name}")
    if existing is None:
        text = f'service/{name} in "{namespace}" is not present'
        return {**condition, "status": "False", "reason": "ServiceNotFound", "message": text}
    endpoints = _list_ready_endpoints(server, service)
    if not endpoints:
        return {
            **condition,
            "status": "False",
            "reason": MISSING_ENDPOINTS,
            "message": _format_missing_endpoints(service, existing),
        }
    address, port, _ = endpoints[0]
    where = f"https://{address}:{port}/apis/{service['spec']['group']}/{service['spec']['version']}"
    text = f"failing or missing response from {where}: bad status from {where}: 404"
    return {**condition, "status": "False", "reason": "FailedDiscoveryCheck", "message": text}


def _format_missing_endpoints(service: Obj, existing: Obj | None = None) -> str:
    """Return the condition message for a Service without endpoints."""
    service_ref = service["spec"]["service"]
    ports = get(existing or EMPTY, "spec", "ports", default=NOTHING)
    names = [p.get("name") or "" for p in ports if p["port"] == service_ref.get("port", 443)]
    name = names[0] if names else "https"
    return (
        f'endpointslices for service/{service_ref["name"]} in "{service_ref["namespace"]}" have no '
        f'addresses with port name "{name}"'
    )


def _update_condition(server: APIServer, service: Obj, condition: dict[str, str]) -> None:
    """Write the Available condition if it has changed."""
    for existing in get(service, "status", "conditions", default=()):
        if all(existing.get(field) == value for field, value in condition.items()):
            return
    body = with_condition(service, condition, server.timestamp)
    path = build_url(KIND, "", service["metadata"]["name"], "status")
    request = Request("PUT", path, body=body, user="system:apiserver", groups=("system:masters",))
    server.send(server.name, "request", server.name, 0, request)


def find_aggregated_route(server: APIServer, request: Request) -> routes.Route | None:
    """Return the route of a request for a known aggregated resource, or None."""
    if not server.backends:
        return None
    return routes.parse(request, {path: entry for path, (entry, _) in server.backends.items()})


def find_passthrough_route(server: APIServer, request: Request) -> routes.Route | None:
    """Return the route of a request that is proxied without knowing its resource, or None."""
    parts = [part for part in request.path.split("/") if part]
    if (
        len(parts) < 3
        or parts[0] != "apis"
        or tuple(parts[1:3]) not in _list_passthrough_services(server)
    ):
        return None
    words = routes.parse_unknown_resource(request) or ("get", parts[1], "", "", "", "")
    verb, group, resource, subresource, namespace, name = words
    kind = Kind(group, parts[2], "", resource, "", bool(namespace), (), (), (), (), "", ())
    return routes.Route(verb, kind, namespace, name, subresource)


def _list_passthrough_services(server: APIServer) -> dict[tuple[str, str], Obj]:
    """Return the APIServices that have a running backend but no known kinds."""
    services: dict[tuple[str, str], Obj] = {}
    for names in server.api_services_by_service.values():
        for name in names:
            service = server.get_cached_object(SERVICES, name)
            if service is not None and not get_kinds(service) and _find_backend(server, service):
                services[(service["spec"]["group"], service["spec"]["version"])] = service
    return dict(sorted(services.items(), key=lambda entry: _get_version_sort_key(entry[1]["spec"])))


def _get_version_sort_key(spec: Obj) -> tuple[Any, ...]:
    """Return a sort key that puts a group's preferred version first."""
    return -spec["versionPriority"], get_version_sort_key(spec["version"])


def add_aggregated_kinds(server: APIServer, rows: tuple[Kind, ...]) -> tuple[Kind, ...]:
    """Add the aggregated kinds to those that discovery lists."""
    rows = (*rows, *(entry for entry, _ in server.backends.values())) if server.backends else rows
    whole = _list_passthrough_services(server)
    return (*rows, *(build_placeholder_kind(*names) for names in whole)) if whole else rows


@cache
def build_placeholder_kind(group: str, version: str) -> Kind:
    """Return a placeholder that lists a proxied group version in discovery, without any kind."""
    return Kind(group, version, "", "", "", False, (), (), (), (), "", ())


def list_unavailable_versions(server: APIServer) -> tuple[tuple[str, str], ...]:
    """Return the group versions that have an APIService but no backend.

    Within a group, the preferred version comes first.
    """
    if SERVICES not in server.caches:
        return ()
    promised = [
        s["spec"] for s in server.caches[SERVICES].list_objects() if s["spec"].get("service")
    ]
    promised.sort(key=_get_version_sort_key)
    available = {*(path[:2] for path in server.backends), *_list_passthrough_services(server)}
    pairs = [(str(spec.get("group")), str(spec.get("version"))) for spec in promised]
    return tuple(pair for pair in pairs if pair not in available)


def build_unavailable_response() -> Response:
    """Return the response for an unreachable backend, which is plain text and not a Status."""
    return Response(503, discovery.TEXT, "service unavailable\n")


def proxy_request(server: APIServer, pending: PendingRequest) -> bool:
    """Proxy a request to its backend. Return False if the group is served locally."""
    route = pending.route
    if route.kind.kind and not (server.backends and _is_backend(server, route.kind)):
        return False
    if route.kind.kind and route.verb not in route.kind.verbs:
        send_error(server, pending, errors.method_not_allowed())
        return True
    service = _get_api_service(server, route.kind)
    component = _find_backend(server, service) if service is not None else ""
    server.note(backend=component)
    pending.progress.enter(Stage.PROXY)
    server.ask_peer(pending, component, VERB, pending.request)
    return True


def _is_backend(server: APIServer, kind: Kind) -> bool:
    return (kind.group, kind.version, kind.plural) in server.backends


def _get_api_service(server: APIServer, kind: Kind) -> Obj | None:
    """Return the APIService of an aggregated kind."""
    return server.get_cached_object(SERVICES, f"{kind.version}.{kind.group}")


def send_error(server: APIServer, pending: PendingRequest, error: errors.ApiError) -> None:
    """Respond with an error."""
    server._finish_request(pending, Response(error.code, EMPTY, error.status))


def on_backend_unreachable(server: APIServer, args: tuple[Any, ...]) -> None:
    """Mark a backend as unavailable and fail the request that it did not respond to."""
    pending = server.pending.get(args[1])
    if pending is None:
        return
    service = _get_api_service(server, pending.route.kind)
    if service is not None:
        condition = {"type": "Available", "status": "False", "reason": MISSING_ENDPOINTS}
        _update_condition(
            server, service, {**condition, "message": _format_missing_endpoints(service)}
        )
    server._finish_request(pending, build_unavailable_response())


def on_backend_response(server: APIServer, token: int, response: Response) -> None:
    """Relay a backend's response and update its availability."""
    pending = server.pending.get(token)
    if pending is None:
        return
    service = _get_api_service(server, pending.route.kind)
    if service is not None:
        _update_condition(server, service, _compute_availability(server, service))
    server._finish_request(pending, response)


def probe_backend(server: APIServer, name: str) -> None:
    """Probe an unavailable backend periodically until it responds."""
    service = server.get_cached_object(SERVICES, name)
    if service is None or not (_is_unreachable(service) and _find_backend(server, service)):
        del server.unreachable_backends[name]
        return
    rows = get_kinds(service)
    server.note(name=name)
    server.after(RETRY_SECONDS, "seek_backend", name, background=True)
    path = (
        build_url(rows[0])
        if rows
        else f"/apis/{service['spec']['group']}/{service['spec']['version']}"
    )
    request = Request("GET", path, user="system:apiserver", groups=("system:masters",))
    server.send(server.name, "request", server.name, 0, request)


class AggregationMixin(CRDMixin):
    """The `APIServer` mixin that manages aggregated APIs."""

    backends: Backends
    # The names of the APIServices whose backends are being probed.
    unreachable_backends: dict[str, None]
    # The APIServices that use each Service, keyed by the Service's namespace and name.
    api_services_by_service: dict[str, dict[str, None]]

    def on_api_service_changed(self, name: str, service: Obj | None) -> None:
        """Handle a created, updated or deleted APIService."""
        on_api_service_changed(cast("APIServer", self), name, service)

    def on_endpoint_slice_changed(self, found: Obj | None) -> None:
        """Handle a created or updated EndpointSlice."""
        on_endpoints_changed(cast("APIServer", self), found)

    def aggregated(self, token: int, response: Response) -> None:
        """Handle a backend's response to a proxied request."""
        on_backend_response(cast("APIServer", self), token, response)

    def seek_backend(self, name: str) -> None:
        """Probe an unavailable backend. The result updates the Available condition."""
        probe_backend(cast("APIServer", self), name)
