"""Find what keeps an Ingress, a Gateway or an HTTPRoute from serving what it describes.

For the Gateway API, the conditions that the controller has written say that something is wrong, and
the objects that they refer to supply the names. An Ingress has no conditions, so its controller's
own rules are applied to it. Endings, the verdicts on requests and `diagnose` all read this module.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.errors import ApiError
from kubelab.api.objects import EMPTY, Obj, get, key_of, name_of, namespace_of
from kubelab.explain.health.certificates import explain_choice
from kubelab.explain.past import split_name
from kubelab.network import tls
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import to_datetime
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.ingress.certificates import Choice
    from kubelab.addons.ingress.gateways import ClusterState
    from kubelab.explain.health.problems import Problems

GATEWAY_GROUP = "gateway.networking.k8s.io"
# With these annotations, a rule's requests do not simply go to its Service.
DIVERSIONS = ("canary", "permanent-redirect", "temporal-redirect")
ROUTING_KINDS = ("Gateway", "HTTPRoute", "Ingress")


class RouteFault(NamedTuple):
    """What an object cannot serve, such as `shop.example.com/api`, and a clause that says why."""

    address: str
    reason: str


class Backend(NamedTuple):
    """Where a rule leads. `service` is `namespace/name`, and `reference` is an HTTPRoute's own."""

    address: str
    service: str
    port: int | str
    reference: Obj = EMPTY


def _name(kind: str, key: str) -> str:
    return f"{kind} {key.removeprefix('default/')}"


def list_rows(obj: object, *path: str) -> list[Obj]:
    """Return the mappings in a list. A CRD without a schema lets any value be stored."""
    rows = get(obj, *path)
    return [one for one in rows if isinstance(one, Obj)] if isinstance(rows, list | tuple) else []


def list_objects(problems: Problems, kind: str) -> list[Obj]:
    """Return the objects of a kind, which may not be installed, without a namesake's."""
    try:
        objects = problems.stored.list_kind(kind)
    except ApiError:
        return []
    return [one for one in objects if kind in ("Ingress", "IngressClass") or is_gateway_api(one)]


def is_gateway_api(obj: Obj) -> bool:
    """Tell the Gateway API's kinds from others with the same name, such as Istio's Gateway."""
    return str(obj.get("apiVersion")).startswith(f"{GATEWAY_GROUP}/")


def _find(problems: Problems, kind: str, key: str) -> Obj | None:
    objects = list_objects(problems, kind) if "Gateway" in kind else problems.stored.list_kind(kind)
    return next((one for one in objects if key_of(one) == key), None)


def list_backends(obj: Obj | None) -> list[Backend]:
    """Return where each rule of an Ingress or an HTTPRoute leads."""
    if obj is None:
        return []
    return list(_iter_route_backends(obj) if obj["kind"] == "HTTPRoute" else _iter_backends(obj))


def _iter_backends(ingress: Obj) -> Iterator[Backend]:
    rows = [
        (f"{rule.get('host') or ''}{row.get('path') or '/'}", get(row, "backend", "service"))
        for rule in list_rows(ingress, "spec", "rules")
        for row in list_rows(rule, "http", "paths")
    ]
    rows.append(("unmatched requests", get(ingress, "spec", "defaultBackend", "service")))
    for address, service in rows:
        if service:
            port = get(service, "port", "number") or get(service, "port", "name")
            yield Backend(address, f"{namespace_of(ingress)}/{get(service, 'name')}", port)


def list_hostnames(route: Obj) -> list[str]:
    names = get(route, "spec", "hostnames")
    return list(map(str, names)) if isinstance(names, list | tuple) else []


def list_addresses(route: Obj, rule: Obj) -> list[str]:
    """Return the first host of an HTTPRoute with each path of one of its rules."""
    host = "".join(list_hostnames(route)[:1])
    paths = [get(one, "path", "value") or "/" for one in list_rows(rule, "matches")] or ["/"]
    return [f"{host}{path}" for path in dict.fromkeys(map(str, paths))]


def _iter_route_backends(route: Obj) -> Iterator[Backend]:
    for rule in list_rows(route, "spec", "rules"):
        for address in list_addresses(route, rule):
            for row in list_rows(rule, "backendRefs"):
                key = f"{row.get('namespace') or namespace_of(route)}/{row.get('name')}"
                yield Backend(address, key, row.get("port") or "", row)


def lacks_port(service: Obj, port: int | str, *, accepts_target_port: bool = False) -> bool:
    from kubelab.addons.ingress.backends import find_service_port

    return not find_service_port(service, port, accepts_target_port=accepts_target_port)


def explain_reference(
    problems: Problems, key: str, port: int | str, *, accepts_target_port: bool = False
) -> str:
    """Say so if a Service or its port does not exist."""
    name, service = _name("Service", key), _find(problems, "Service", key)
    if service is None:
        place = problems.locate_missing(Subject("Service", key))
        return f"its route leads to {name}, which does not exist{place}"
    if get(service, "spec", "externalName"):
        return ""
    if not lacks_port(service, port, accepts_target_port=accepts_target_port):
        return ""
    ports = [str(row["port"]) for row in list_rows(service, "spec", "ports")]
    return f"{name} has no port {port}" + (f", only {join_names(ports)}" if ports else "")


# Ingresses.


def accepts_target_port(problems: Problems, ingress: Obj) -> bool:
    """Check whether an Ingress belongs to ingress-nginx, which also accepts a `targetPort`."""
    from kubelab.addons.ingress import nginx

    if controller := nginx.find_controller(problems.cluster.world, key_of(ingress)):
        return controller.accepts_target_port
    own = _find(problems, "IngressClass", nginx.get_class(ingress))
    return bool(get(own, "spec", "controller") == nginx.CONTROLLER)


def choose_certificates(problems: Problems, ingress: Obj) -> dict[str, Choice]:
    """Return the certificate that an Ingress's controller chooses for each host that it decides."""
    from kubelab.addons.ingress import certificates, nginx

    controller = nginx.find_controller(problems.cluster.world, key_of(ingress))
    # A copy of a real cluster lacks the contents of its Secrets.
    if controller is None or problems.cluster.imported or not get(ingress, "spec", "tls"):
        return {}
    own = filter(controller.is_own_ingress, list_objects(problems, "Ingress"))
    secrets = {key_of(one): one for one in problems.stored.list_kind("Secret")}
    choices = controller.assign_certificates(list(own), secrets.get)
    hosts = certificates.list_hosts(ingress)
    return {host: one for host, one in choices.items() if host in hosts}


def list_certificate_faults(problems: Problems, ingress: Obj) -> list[RouteFault]:
    """Return the hosts of an Ingress for which clients get no valid certificate."""
    choices = choose_certificates(problems, ingress).items()
    return [fault for host, one in choices for fault in iter_host_faults(problems, host, one)]


def iter_host_faults(problems: Problems, host: str, choice: Choice) -> Iterator[RouteFault]:
    """Yield the reason why every client rejects the certificate for a host, if there is one."""
    address, now = f"https://{host}" if host else "HTTPS", to_datetime(problems.stored.now_ns)
    if choice.fault:
        yield RouteFault(address, explain_choice(problems, Obj(choice._asdict()), host))
    elif choice.chain and (ends := tls.read_leaf(choice.chain).ends) < now:
        secret = _name("Secret", choice.secret)
        yield RouteFault(address, f"the certificate in {secret} expired on {ends:%Y-%m-%d}")


# Gateways.


def read_references(problems: Problems) -> ClusterState:
    """Return the objects that Gateways and routes refer to, as their controller sees them."""
    from kubelab.addons.ingress.gateways import ClusterState

    services, secrets = (
        {key_of(one): one for one in problems.stored.list_kind(kind)}
        for kind in ("Service", "Secret")
    )
    return ClusterState(services, {}, {}, list_objects(problems, "ReferenceGrant"), secrets)


def _find_failure(status: object, *types: str) -> Obj | None:
    """Return the first of some conditions that is False."""
    rows = [one for one in list_rows(status, "conditions") if one.get("status") == "False"]
    return next((one for type_ in types for one in rows if one.get("type") == type_), None)


def _quote(condition: Obj) -> str:
    return f"its controller reports {condition.get('reason')}: {condition.get('message')}"


def _explain_silence(problems: Problems, gateway: Obj) -> str:
    """Say why no controller has reported on a Gateway."""
    own = str(get(gateway, "spec", "gatewayClassName"))
    classes = list(map(name_of, list_objects(problems, "GatewayClass")))
    if own in classes:
        controller = get(_find(problems, "GatewayClass", own), "spec", "controllerName")
        return f"its controller, {controller}, has not reported on it"
    others = f"only {join_names(classes)}" if classes else "no GatewayClass"
    return f"its class is {own}, but the cluster has {others}"


def _explain_listener(problems: Problems, gateway: Obj, listener: Obj, condition: Obj) -> str:
    from kubelab.addons.ingress import gateways

    key = gateways.get_secret_key(gateway, listener)
    if condition.get("reason") == "RefNotPermitted":
        return f"no ReferenceGrant in namespace {split_name(key)[0]} shares {_name('Secret', key)}"
    if condition.get("reason") == "InvalidCertificateRef" and not problems.cluster.imported:
        if not key:
            return "it names no Secret in tls.certificateRefs"
        choice = gateways.load_certificate(gateway, listener, read_references(problems))
        if choice.fault:
            return explain_choice(problems, Obj(choice._asdict()), "")
    return _quote(condition)


def list_listener_faults(problems: Problems, gateway: Obj) -> list[tuple[Obj, str]]:
    """Return the listeners that a Gateway's controller has rejected, each with the reason."""
    statuses = {one.get("name"): one for one in list_rows(gateway, "status", "listeners")}
    faults = []
    for listener in list_rows(gateway, "spec", "listeners"):
        status = statuses.get(listener.get("name"))
        if condition := _find_failure(status, "ResolvedRefs", "Accepted"):
            faults.append((listener, _explain_listener(problems, gateway, listener, condition)))
    return faults


def list_gateway_faults(problems: Problems, gateway: Obj) -> list[RouteFault]:
    has_class = _find(problems, "GatewayClass", str(get(gateway, "spec", "gatewayClassName")))
    # Until a controller reports, the conditions are the CRD's defaults, which are Unknown.
    conditions = list_rows(gateway, "status", "conditions")
    if not has_class or all(one.get("status") == "Unknown" for one in conditions):
        return [RouteFault("any request", _explain_silence(problems, gateway))]
    faults = [
        RouteFault(f"its listener {listener.get('name')}", reason)
        for listener, reason in list_listener_faults(problems, gateway)
    ]
    if not faults and (condition := _find_failure(gateway["status"], "Accepted", "Programmed")):
        return [RouteFault("any request", _quote(condition))]
    return faults


def explain_closed_listener(problems: Problems, gateway: Obj, port: int, host: str) -> str:
    """Say so if the listener for a request has been rejected."""
    from kubelab.addons.ingress.gateways import intersect_hostnames

    for listener, reason in list_listener_faults(problems, gateway):
        hostname = str(listener.get("hostname", ""))
        if listener.get("port") == port and intersect_hostnames(hostname, [host] if host else []):
            name = _name("Gateway", key_of(gateway))
            return f"the listener {listener.get('name')} of {name} is invalid: {reason}"
    return ""


# HTTPRoutes.


def get_parent_key(route: Obj, parent: Obj) -> str:
    return f"{parent.get('namespace') or namespace_of(route)}/{parent.get('name')}"


def list_parents(route: Obj) -> list[Obj]:
    """Return the references to Gateways. A service mesh also accepts Services as parents."""
    rows = list_rows(route, "spec", "parentRefs")
    return [one for one in rows if one.get("kind", "Gateway") == "Gateway"]


def find_gateway(problems: Problems, key: str) -> Obj | None:
    return _find(problems, "Gateway", key)


def list_named_listeners(gateway: Obj, parent: Obj) -> list[Obj]:
    """Return the listeners that a route's reference selects."""
    return [
        one
        for one in list_rows(gateway, "spec", "listeners")
        if parent.get("sectionName") in (None, one.get("name"))
        and parent.get("port") in (None, one.get("port"))
    ]


def _explain_parent(problems: Problems, route: Obj, parent: Obj) -> str:
    """Say why a route is not attached to one of its parents, if it is not."""
    key = get_parent_key(route, parent)
    name, gateway = _name("Gateway", key), find_gateway(problems, key)
    if gateway is None:
        place = problems.locate_missing(Subject("Gateway", key))
        return f"its parent, {name}, does not exist{place}"
    statuses = list_rows(route, "status", "parents")
    status = next((one for one in statuses if _is_same_parent(route, one, parent)), None)
    if status is None:
        if faults := list_gateway_faults(problems, gateway):
            return f"{name} is not ready: {faults[0].reason}"
        return f"the controller of {name} has not reported on it"
    condition = _find_failure(status, "Accepted")
    return _explain_refusal(problems, route, parent, gateway, condition) if condition else ""


def _is_same_parent(route: Obj, status: Obj, parent: Obj) -> bool:
    reported = status.get("parentRef") or EMPTY
    is_same_part = all(reported.get(one) == parent.get(one) for one in ("sectionName", "port"))
    return is_same_part and get_parent_key(route, reported) == get_parent_key(route, parent)


def _explain_refusal(
    problems: Problems, route: Obj, parent: Obj, gateway: Obj, condition: Obj
) -> str:
    name, reason = _name("Gateway", key_of(gateway)), condition.get("reason")
    named, every = list_named_listeners(gateway, parent), list_rows(gateway, "spec", "listeners")
    if reason == "NoMatchingParent" and not named:
        parts = [parent.get("sectionName"), parent.get("port") and f"on port {parent['port']}"]
        others = [
            f"{one.get('name')} on port {one.get('port')}" if parts[1] else str(one.get("name"))
            for one in every
        ]
        wanted = " ".join(map(str, filter(None, parts)))
        return f"{name} has no listener {wanted}, only {join_names(others)}"
    if reason == "NotAllowedByListeners":
        return f"the allowedRoutes of {name} exclude the namespace {namespace_of(route)}"
    if reason == "NoMatchingListenerHostname":
        hosts = join_names(dict.fromkeys(str(one.get("hostname")) for one in named))
        return f"{name} listens for {hosts}, not {join_names(list_hostnames(route))}"
    if reason == "InvalidListener":
        for listener in named:
            host = "".join(list_hostnames(route)[:1])
            if text := explain_closed_listener(problems, gateway, listener["port"], host):
                return text
    return _quote(condition)


def explain_rejection(problems: Problems, key: str, port: int | str, reason: str) -> str:
    """Say why a controller has rejected a backend, given the reason of its condition."""
    name = _name("Service", key)
    if reason == "RefNotPermitted":
        return f"no ReferenceGrant in namespace {split_name(key)[0]} shares {name}"
    if reason == "UnsupportedValue":
        return f"its reference to {name} has no port number"
    if reason == "InvalidKind":
        return f"its backend {split_name(key)[1]} is not a Service"
    return explain_reference(problems, key, port) or f"its controller has not found {name}"


def list_attachment_faults(problems: Problems, route: Obj) -> list[RouteFault]:
    """Return why a route is not attached to each parent that has not accepted it."""
    address = join_names(list_hostnames(route)[:2]) if list_hostnames(route) else "any request"
    if not list_rows(route, "spec", "parentRefs"):
        return [RouteFault(address, "it names no Gateway in parentRefs")]
    parents = list_parents(route)
    reasons = [text for one in parents if (text := _explain_parent(problems, route, one))]
    if len(reasons) < len(parents):
        address += " on all of its parents"
    return [RouteFault(address, one) for one in dict.fromkeys(reasons)]


def list_route_faults(problems: Problems, route: Obj) -> list[RouteFault]:
    """Return the parents and the backends of an HTTPRoute that its controller has rejected."""
    from kubelab.addons.ingress.gateways import validate_backend_ref

    faults = list_attachment_faults(problems, route)
    statuses = list_rows(route, "status", "parents")
    condition = next(filter(None, (_find_failure(one, "ResolvedRefs") for one in statuses)), None)
    if condition is None:
        return faults
    references, rejected = read_references(problems), []
    for address, key, port, row in list_backends(route):
        if "name" in row and (problem := validate_backend_ref(route, row, references)):
            rejected.append(RouteFault(address, explain_rejection(problems, key, port, problem[0])))
    return faults + (rejected or [RouteFault("all of its rules", _quote(condition))])


def explain_detached_route(problems: Problems, gateway: str, host: str) -> str:
    """Name a route for a host that was meant for a Gateway, and is not attached to it."""
    for route in list_objects(problems, "HTTPRoute"):
        hosts = list_hostnames(route)
        if hosts and not tls.find_matching_name(hosts, host):
            continue
        for parent in list_parents(route):
            key = get_parent_key(route, parent)
            is_meant = key == gateway or (bool(hosts) and not find_gateway(problems, key))
            if is_meant and (reason := _explain_parent(problems, route, parent)):
                return f"{_name('HTTPRoute', key_of(route))} is not attached, because {reason}."
    return ""


# All three kinds.


def is_routed(problems: Problems, ingress: Obj) -> bool:
    """Check that a controller serves an Ingress, and sends its requests to its Services."""
    from kubelab.addons.ingress.nginx import find_controller
    from kubelab.addons.ingress.rules import get_annotation

    is_diverted = any(get_annotation(ingress, name) for name in DIVERSIONS)
    return not is_diverted and bool(find_controller(problems.cluster.world, key_of(ingress)))


def list_faults(problems: Problems, obj: Obj) -> list[RouteFault]:
    """Return what is wrong with an object's references, whatever the state of any pod."""
    if obj["kind"] == "Gateway":
        return list_gateway_faults(problems, obj)
    if obj["kind"] == "HTTPRoute":
        return list_route_faults(problems, obj)
    faults, is_lenient = [], accepts_target_port(problems, obj)
    for address, key, port, _ in list_backends(obj) if is_routed(problems, obj) else ():
        if reason := explain_reference(problems, key, port, accepts_target_port=is_lenient):
            faults.append(RouteFault(address, reason))
    return faults + list_certificate_faults(problems, obj)
