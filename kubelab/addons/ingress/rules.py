"""Translates Ingresses into routes, as ingress-nginx does.

A `Prefix` path matches by path segment, an `Exact` path matches in full, and an
`ImplementationSpecific` path matches as a string prefix. If any Ingress for a host uses
`rewrite-target` or `use-regex`, all paths of that host become regular expressions. A canary Ingress
receives a share of the requests to another Ingress with the same host and path.

Upstream: `getBackendServers` and `mergeAlternativeBackends` in internal/ingress/controller, and
internal/ingress/annotations, in ingress-nginx.
"""

from __future__ import annotations

from collections.abc import Container, Iterable

from kubelab.addons.ingress.routes import (
    EXACT,
    PATTERN,
    PREFIX,
    STRING_PREFIX,
    BackendRef,
    MatchCondition,
    Redirect,
    Route,
)
from kubelab.api.objects import NOTHING, Obj, annotations_of, get, key_of, namespace_of

ANNOTATION_PREFIX = "nginx.ingress.kubernetes.io/"
KINDS = {"Exact": EXACT, "Prefix": PREFIX}
# The annotations that are simulated, besides `backend-protocol` with HTTP or HTTPS.
SUPPORTED_ANNOTATIONS = (
    "rewrite-target",
    "use-regex",
    "ssl-redirect",
    "force-ssl-redirect",
    "permanent-redirect",
    "temporal-redirect",
    "app-root",
    "canary",
    "canary-weight",
    "canary-weight-total",
    "canary-by-header",
    "canary-by-header-value",
)


def get_annotation(ingress: Obj, name: str) -> str:
    """Return the value of an ingress-nginx annotation, or an empty string."""
    return str(annotations_of(ingress).get(ANNOTATION_PREFIX + name, ""))


def get_unsupported_annotations(ingress: Obj) -> list[str]:
    """Return the ingress-nginx annotations of an Ingress that are not simulated."""
    own = (
        key.removeprefix(ANNOTATION_PREFIX)
        for key in annotations_of(ingress)
        if ANNOTATION_PREFIX in key
    )
    is_http = _get_backend_protocol(ingress) in ("HTTP", "HTTPS")
    supported = (*SUPPORTED_ANNOTATIONS, *["backend-protocol"] * is_http)
    return [name for name in own if name not in supported]


def _get_backend_protocol(ingress: Obj) -> str:
    return get_annotation(ingress, "backend-protocol").strip().upper()


def get_backend_target(namespace: str, backend: Obj, weight: int = 1) -> BackendRef | None:
    """Return the Service port of a backend, or None for a resource backend, which nginx does not
    support.
    """
    service = backend.get("service")
    if service is None:
        return None
    port = get(service, "port", "number", default=0) or get(service, "port", "name", default="")
    return BackendRef(namespace, service["name"], port, weight)


def sort_by_age(objects: Iterable[Obj]) -> list[Obj]:
    """Put the oldest objects first, because they win a conflict."""
    return sorted(objects, key=lambda one: (get(one, "metadata", "creationTimestamp"), key_of(one)))


def build_routes(ingresses: Iterable[Obj], certified: Container[str]) -> tuple[Route, ...]:
    """Build the routes of all Ingresses. `certified` contains the hosts that are set up for TLS."""
    by_age = sort_by_age(ingresses)
    patterned = {
        rule.get("host", "")
        for one in by_age
        for rule in get(one, "spec", "rules", default=NOTHING)
        if get_annotation(one, "rewrite-target") or get_annotation(one, "use-regex") == "true"
    }
    primary: dict[tuple[str, str, str], Route] = {}
    for ingress in by_age:
        if get_annotation(ingress, "canary") == "true":
            continue
        for route in _build_ingress_routes(ingress, patterned, certified):
            # If two Ingresses define the same route, the older one wins.
            primary.setdefault((route.host, route.path, route.kind), route)
    routes: list[Route] = []
    canaries = [one for one in by_age if get_annotation(one, "canary") == "true"]
    for place, route in primary.items():
        for canary in canaries:
            for other in _build_ingress_routes(canary, patterned, certified):
                if (other.host, other.path, other.kind) == place:
                    extra, route = _merge_canary(canary, route, other)
                    routes += extra
        routes.append(route)
    return tuple(routes)


def _build_ingress_routes(
    ingress: Obj, patterned: set[str], certified: Container[str]
) -> list[Route]:
    """Build the routes of one Ingress."""
    namespace, spec, origin = namespace_of(ingress), ingress["spec"], key_of(ingress)
    routes = []
    is_https = _get_backend_protocol(ingress) == "HTTPS"
    for rule in spec.get("rules") or NOTHING:
        host = rule.get("host", "")
        secure = _redirects_to_https(ingress, host, certified)
        for row in get(rule, "http", "paths", default=NOTHING):
            path = row.get("path") or "/"
            kind = KINDS.get(row.get("pathType", ""), STRING_PREFIX)
            if host in patterned:
                path, kind = f"^{path}", PATTERN
            backend = get_backend_target(namespace, row["backend"])
            routes.append(
                Route(
                    host,
                    path,
                    kind,
                    (backend,) if backend else (),
                    origin,
                    rewrite=get_annotation(ingress, "rewrite-target"),
                    redirect=_parse_redirect(ingress),
                    tls=secure,
                    is_backend_secure=is_https,
                )
            )
    if spec.get("defaultBackend"):
        backend = get_backend_target(namespace, spec["defaultBackend"])
        hosts = dict.fromkeys(rule.get("host", "") for rule in spec.get("rules") or NOTHING)
        # The default backend receives the requests for these hosts that match no path.
        targets = (backend,) if backend else ()
        routes += [
            Route(host, "", STRING_PREFIX, targets, origin, is_backend_secure=is_https)
            for host in hosts or ("",)
        ]
    return routes


def _redirects_to_https(ingress: Obj, host: str, certified: Container[str]) -> bool:
    """Return whether HTTP requests are redirected to HTTPS."""
    if get_annotation(ingress, "force-ssl-redirect") == "true":
        return True
    is_certified = bool(host) and host in certified
    return is_certified and get_annotation(ingress, "ssl-redirect") != "false"


def _parse_redirect(ingress: Obj) -> Redirect | None:
    for name, status in (("permanent-redirect", 301), ("temporal-redirect", 302)):
        if get_annotation(ingress, name):
            return Redirect(status, address=get_annotation(ingress, name))
    return None


def _merge_canary(canary: Obj, route: Route, other: Route) -> tuple[list[Route], Route]:
    """Merge a canary into a route. Return the additional header-based routes and the weighted
    route.
    """
    extra, header = [], get_annotation(canary, "canary-by-header")
    if header:
        value = get_annotation(canary, "canary-by-header-value") or "always"
        extra.append(other._replace(conditions=(MatchCondition("header", header, value),)))
        if value == "always":
            never = (MatchCondition("header", header, "never"),)
            extra.append(route._replace(conditions=never))
    weight, whole = (
        get_annotation(canary, "canary-weight"),
        get_annotation(canary, "canary-weight-total"),
    )
    share, total = (
        int(text) if text.isdigit() else usual for text, usual in ((weight, 0), (whole, 100))
    )
    if share:
        rest = [one._replace(weight=max(total - share, 0)) for one in route.targets]
        new = [one._replace(weight=min(share, total)) for one in other.targets]
        route = route._replace(targets=(*rest, *new))
    return extra, route


def check_overlap(ingress: Obj, others: Iterable[Obj]) -> str:
    """Return the admission error if another Ingress uses the same host and path, or an empty
    string.
    """
    if get_annotation(ingress, "canary") == "true":
        return ""
    taken = {
        (route.host, route.path): route.origin
        for other in others
        if key_of(other) != key_of(ingress) and get_annotation(other, "canary") != "true"
        for route in _build_ingress_routes(other, set(), {})
        if route.path
    }
    for route in _build_ingress_routes(ingress, set(), {}):
        if route.path and (origin := taken.get((route.host, route.path))):
            host = route.host or "_"
            return f'host "{host}" and path "{route.path}" is already defined in ingress {origin}'
    return ""
