"""Translates Gateways and HTTPRoutes into listeners and routes.

A route names its Gateways in `parentRefs`. It attaches to each listener that allows its namespace
and whose hostname matches one of its own. A backend or a Secret in another namespace requires a
ReferenceGrant in that namespace. gRPC, TLS, TCP and UDP routes, policies and request mirroring are
not simulated.

Upstream: the Gateway API (sigs.k8s.io/gateway-api), with the status messages of NGINX Gateway
Fabric.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from kubelab.addons.ingress import certificates
from kubelab.addons.ingress.backends import find_service_port
from kubelab.addons.ingress.routes import (
    EXACT,
    PATTERN,
    PREFIX,
    BackendRef,
    HeaderModifier,
    MatchCondition,
    Redirect,
    Route,
)
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.api.selectors import compile_selector

KINDS = {"Exact": EXACT, "PathPrefix": PREFIX, "RegularExpression": PATTERN}
HTTP, HTTPS = "HTTP", "HTTPS"
TLS_SECRET = "kubernetes.io/tls"


class ClusterState(NamedTuple):
    """The other objects that a Gateway and its routes can refer to."""

    services: dict[str, Obj]
    # EndpointSlices by the key of their Service.
    slices: dict[str, list[Obj]]
    namespaces: dict[str, Obj]
    grants: Sequence[Obj]
    secrets: dict[str, Obj]


class Attachment(NamedTuple):
    """The result of attaching a route to one parent: its listeners and the resulting conditions."""

    parent: Obj
    listeners: tuple[Obj, ...]
    # Type, status, reason and message of each condition.
    conditions: tuple[tuple[str, bool, str, str], ...]


def intersect_hostnames(listener: str, route: Sequence[str]) -> tuple[str, ...]:
    """Return the intersection of a listener's hostname with a route's hostnames."""
    if not listener:
        return tuple(route) or ("",)
    if not route:
        return (listener,)
    met = []
    for name in route:
        if name == listener or (listener[:2] == "*." and name.endswith(listener[1:])):
            met.append(name)
        elif name[:2] == "*." and listener.endswith(name[1:]):
            met.append(listener)
    return tuple(met)


def allows_route(listener: Obj, gateway: Obj, route: Obj, world: ClusterState) -> bool:
    """Return whether a listener allows routes from a route's namespace."""
    rule = get(listener, "allowedRoutes", "namespaces", default=EMPTY)
    source = rule.get("from", "Same")
    if source == "Selector":
        labels = labels_of(world.namespaces.get(namespace_of(route)) or EMPTY)
        return compile_selector(rule.get("selector")).matches(labels)
    return source == "All" or namespace_of(route) == namespace_of(gateway)


def attach_route(gateway: Obj, route: Obj, parent: Obj, world: ClusterState) -> Attachment:
    """Attach a route to one of its parent Gateways."""
    refs = _check_backend_refs(route, world)
    named = [
        listener
        for listener in gateway["spec"]["listeners"]
        if parent.get("sectionName") in (None, listener["name"])
        and parent.get("port") in (None, listener["port"])
        and listener["protocol"] in (HTTP, HTTPS)
    ]
    allowed = [listener for listener in named if allows_route(listener, gateway, route, world)]
    hosts = get(route, "spec", "hostnames", default=NOTHING)
    fitting = tuple(
        listener for listener in allowed if intersect_hostnames(listener.get("hostname", ""), hosts)
    )
    if fitting and all(validate_listener(gateway, one, world) for one in fitting):
        accepted = (False, "InvalidListener", "The Listener is invalid for this parent ref")
    elif fitting:
        accepted = (True, "Accepted", "The Route is accepted")
    elif allowed:
        text = "The Listener hostname does not match the Route hostnames"
        accepted = (False, "NoMatchingListenerHostname", text)
    elif named:
        accepted = (False, "NotAllowedByListeners", "The Route is not allowed by any listener")
    else:
        text = "The Listener is not found for this parent ref"
        accepted = (False, "NoMatchingParent", text)
    return Attachment(parent, fitting, (("Accepted", *accepted), ("ResolvedRefs", *refs)))


def _check_backend_refs(route: Obj, world: ClusterState) -> tuple[bool, str, str]:
    """Return the ResolvedRefs condition of a route, which reports the first invalid backend."""
    for index, rule in enumerate(get(route, "spec", "rules", default=NOTHING)):
        for number, backend in enumerate(rule.get("backendRefs") or NOTHING):
            where = f"spec.rules[{index}].backendRefs[{number}]"
            if problem := validate_backend_ref(route, backend, world, where):
                return False, *problem
    return True, "ResolvedRefs", "All references are resolved"


def validate_backend_ref(
    route: Obj, backend: Obj, world: ClusterState, where: str = ""
) -> tuple[str, str] | None:
    """Return the reason and message for an invalid backend reference, or None if it is valid."""
    name, port = backend["name"], backend.get("port")
    key = f"{backend.get('namespace') or namespace_of(route)}/{name}"
    kind = backend.get("kind") or "Service"
    if kind != "Service" or backend.get("group") not in (None, "", "core"):
        text = f'Unsupported value: "{kind}": supported values: "Service"'
        return "InvalidKind", f"{where}.kind: {text}"
    if not is_reference_allowed(route, "Service", key, world):
        text = f"Backend ref to Service {key} not permitted by any ReferenceGrant"
        return "RefNotPermitted", f"{where}.namespace: Forbidden: {text}"
    if not isinstance(port, int):
        return "UnsupportedValue", f"{where}.port: Required value: port cannot be nil"
    if key not in world.services:
        return "BackendNotFound", f'{where}.name: Not found: "{name}"'
    if find_service_port(world.services[key], port) is None:
        return "BackendNotFound", f"No matching port for Service {name} and port {port}"
    return None


def is_reference_allowed(source: Obj, kind: str, key: str, world: ClusterState) -> bool:
    """Check that an object is in a referrer's namespace, or that a ReferenceGrant shares it."""
    home, (space, _, name) = namespace_of(source), key.partition("/")
    if space == home:
        return True
    for grant in world.grants:
        sources, targets = grant["spec"]["from"], grant["spec"]["to"]
        if namespace_of(grant) == space and any(
            one["kind"] == source["kind"] and one["namespace"] == home for one in sources
        ):
            if any(one["kind"] == kind and one.get("name", name) == name for one in targets):
                return True
    return False


# Routes.


def build_routes(listener: Obj, route: Obj, world: ClusterState) -> list[Route]:
    """Translate an HTTPRoute into the routes for one listener."""
    hosts = intersect_hostnames(
        listener.get("hostname", ""), get(route, "spec", "hostnames", default=NOTHING)
    )
    origin = f"{namespace_of(route)}/{name_of(route)}"
    routes = []
    for rule in get(route, "spec", "rules", default=NOTHING):
        changes = _parse_filters(rule.get("filters") or NOTHING)
        targets = tuple(
            _make_target(route, one, world) for one in rule.get("backendRefs") or NOTHING
        )
        for match in rule.get("matches") or (EMPTY,):
            path = match.get("path") or EMPTY
            routes += [
                Route(
                    host,
                    path.get("value", "/"),
                    KINDS[path.get("type", "PathPrefix")],
                    targets,
                    origin,
                    _match_conditions(match),
                    **changes,
                )
                for host in hosts
            ]
    return routes


def _make_target(route: Obj, backend: Obj, world: ClusterState) -> BackendRef:
    """Convert a backend reference. An invalid one gets no name, so its share of requests fails."""
    space, weight = backend.get("namespace") or namespace_of(route), backend.get("weight", 1)
    name, port = backend["name"], backend.get("port", 0)
    if problem := validate_backend_ref(route, backend, world):
        return BackendRef(space, "", port, weight, (name, problem[0]))
    return BackendRef(space, name, port, weight)


def _match_conditions(match: Obj) -> tuple[MatchCondition, ...]:
    method = match.get("method")
    conditions = [MatchCondition("method", "", method)] if method else []
    for field, rows in (("header", match.get("headers")), ("query", match.get("queryParams"))):
        for row in rows or NOTHING:
            pattern = row.get("type") == "RegularExpression"
            conditions.append(MatchCondition(field, row["name"], row["value"], pattern))
    return tuple(conditions)


def _parse_path_modifier(change: Any) -> tuple[str, bool]:
    """Return the replacement path, and whether it replaces only the matched prefix."""
    path = change.get("path") or EMPTY
    whole = path.get("replaceFullPath")
    return (whole, False) if whole else (path.get("replacePrefixMatch", ""), True)


def _parse_filters(filters: Any) -> dict[str, Any]:
    """Translate the filters of a rule into `Route` fields."""
    changes: dict[str, Any] = {}
    for one in filters:
        if one["type"] == "RequestRedirect":
            to = one["requestRedirect"]
            path, keeps_rest = _parse_path_modifier(to)
            changes["redirect"] = Redirect(
                to.get("statusCode", 302),
                to.get("scheme", ""),
                to.get("hostname", ""),
                to.get("port", 0),
                path,
                keeps_rest,
            )
        elif one["type"] == "URLRewrite":
            changes["rewrite"], changes["keeps_rest"] = _parse_path_modifier(one["urlRewrite"])
            changes["host_behind"] = one["urlRewrite"].get("hostname", "")
        elif one["type"] == "RequestHeaderModifier":
            changes["asking"] = _parse_header_modifier(one["requestHeaderModifier"])
        elif one["type"] == "ResponseHeaderModifier":
            changes["answering"] = _parse_header_modifier(one["responseHeaderModifier"])
    return changes


def _parse_header_modifier(change: Obj) -> tuple[HeaderModifier, ...]:
    changes = [
        HeaderModifier(verb, row["name"], row["value"])
        for verb in ("set", "add")
        for row in change.get(verb) or NOTHING
    ]
    return (*changes, *(HeaderModifier("remove", name) for name in change.get("remove") or NOTHING))


# Listeners.


def validate_listener(gateway: Obj, listener: Obj, world: ClusterState) -> tuple[str, str] | None:
    """Return the reason and message for an invalid listener, or None if it is valid."""
    if listener["protocol"] not in (HTTP, HTTPS):
        supported = f'supported values: "{HTTP}", "{HTTPS}"'
        text = f'protocol: Unsupported value: "{listener["protocol"]}": {supported}'
        return "UnsupportedProtocol", text
    if listener["protocol"] == HTTP:
        return None
    key = get_secret_key(gateway, listener)
    if not key:
        text = "Required value: certificateRefs must be defined for TLS mode terminate"
        return "InvalidCertificateRef", f"tls.certificateRefs: {text}"
    if not is_reference_allowed(gateway, "Secret", key, world):
        text = f"Certificate ref to secret {key} not permitted by any ReferenceGrant"
        return "RefNotPermitted", text
    choice = load_certificate(gateway, listener, world)
    if choice.fault:
        text = choice.detail or "secret does not exist"
        return "InvalidCertificateRef", f"tls.certificateRefs[0]: Invalid value: {key}: {text}"
    return None


def get_secret_key(gateway: Obj, listener: Obj) -> str:
    """Return the Secret of a listener's first certificate, or an empty string if it has none."""
    ref = get(listener, "tls", "certificateRefs", 0)
    name = get(ref, "name")
    return f"{ref.get('namespace') or namespace_of(gateway)}/{name}" if name else ""


def load_certificate(gateway: Obj, listener: Obj, world: ClusterState) -> certificates.Choice:
    """Return the certificate of an HTTPS listener. Its names are not compared with any host."""
    key = get_secret_key(gateway, listener)
    secret = world.secrets.get(key)
    choice = certificates.load_secret(key_of(gateway), key, secret)
    if secret is not None and secret.get("type") != TLS_SECRET:
        error = f'secret type must be "{TLS_SECRET}" not "{secret.get("type")}"'
        return choice._replace(chain="", fault=certificates.INVALID, detail=error)
    return choice
