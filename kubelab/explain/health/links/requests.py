"""The links between a request and what should serve it: a name, a host, a path or a backend."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.links import values
from kubelab.api.helpers.links.nearness import is_near
from kubelab.api.helpers.links.record import End, Grade, Link, Miss, choose_nearest
from kubelab.api.helpers.links.table import ROWS, Reference, iter_paths, list_references, read_end
from kubelab.api.helpers.links.values import Port
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.health import routes
from kubelab.explain.health.inference import Stored, get_subject, is_active
from kubelab.explain.health.links import services
from kubelab.explain.health.links.objects import (
    find_author,
    find_name_miss,
    iter_references,
    list_in,
)
from kubelab.explain.health.links.services import REQUEST
from kubelab.explain.health.links.walk import can_tell, find_miss, iter_name_misses
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object

LOOKUP = "the lookup"
HOSTS = {"Ingress": "spec.rules.*.host", "HTTPRoute": "spec.hostnames.*"}
PATHS = {
    "Ingress": "spec.rules.*.http.paths.*.path",
    "HTTPRoute": "spec.rules.*.matches.*.path.value",
}


# Lookups.


def find_lookup_miss(problems: Problems, namespace: str, name: str, port: int = 0) -> Miss | None:
    """Return what a name that no Service has may mean. `port` is the one that the client wanted."""
    if not can_tell(problems):
        return None
    stored = problems.stored
    wanted = End(LOOKUP, ("name",), name)
    miss = find_name_miss(stored, Reference(wanted, "Service", namespace))
    if miss is None or miss.grade is not Grade.LIKELY:
        miss = _find_workload_miss(stored, namespace, wanted) or miss
    if miss is None or miss.link is Link.WORKLOAD:
        return miss
    if any(one.key == f"{namespace}/{name}" for one in iter_references(stored, "Service")):
        return miss
    ports = [one.number for one in services.list_service_ports(miss.found.obj or Obj())]
    if miss.grade is Grade.WEAK and port not in ports:
        return None
    # Only the client uses this name, which is no reason to create a Service.
    return miss._replace(found=miss.found.without_patch())


def _find_workload_miss(stored: Stored, namespace: str, wanted: End) -> Miss | None:
    """Return the Service that selects the pods of a workload whose name was looked up."""
    for service in list_in(stored, "Service", namespace):
        pods = stored.list_pods(service) if get(service, "spec", "selector") else []
        for pod in filter(is_active, pods):
            if name_of(author := find_author(stored, pod)) == wanted.value:
                found = read_end(service, ("metadata", "name"))
                return Miss(Link.WORKLOAD, wanted, found, Grade.LIKELY, author["kind"])
    return None


def find_namespace_miss(problems: Problems, namespace: str, name: str) -> Miss | None:
    """Return the namespace of a Service, if a lookup has misspelled it."""
    for service in problems.stored.list_kind("Service") if can_tell(problems) else ():
        if name_of(service) == name and is_near(namespace, namespace_of(service)):
            wanted = End(LOOKUP, ("namespace",), namespace, name, {"name": name})
            found = End(
                service, ("metadata", "namespace"), namespace_of(service), name, {"name": name}
            )
            return Miss(Link.NAMESPACE, wanted, found, Grade.LIKELY, "Service")
    return None


def find_record_miss(problems: Problems, key: str, hostname: str = "") -> Miss | None:
    """Return why a Service has no DNS record, either for itself or for one of its pods."""
    service = find_object(problems.stored.moment, "Service", key)
    if service is None or not can_tell(problems):
        return None
    miss = find_miss(problems, problems.find(get_subject(service)))
    return miss or (find_subdomain_miss(problems.stored, service, hostname) if hostname else None)


def find_subdomain_miss(stored: Stored, service: Obj, hostname: str = "") -> Miss | None:
    """Return a StatefulSet that a headless Service selects, and whose serviceName is no Service."""
    pods = stored.list_pods(service) if get(service, "spec", "selector") else []
    for pod in pods if get(service, "spec", "clusterIP") == "None" else ():
        author = find_author(stored, pod)
        if author["kind"] != "StatefulSet" or hostname not in ("", name_of(pod)):
            continue
        name = get(author, "spec", "serviceName") or None
        if name and find_object(stored.moment, "Service", f"{namespace_of(pod)}/{name}"):
            return None
        wanted = End(author, ("spec", "serviceName"), name).with_patch_to(name_of(service))
        # Without a lookup that fails, the pods may not need any names.
        is_known = bool(name or hostname)
        found = read_end(service, ("metadata", "name"))
        return Miss(Link.SUBDOMAIN, wanted, found, Grade.LIKELY) if is_known else None
    return None


# Ingresses and HTTPRoutes.


def _iter_fields(problems: Problems, patterns: dict[str, str]) -> Iterator[End]:
    for kind, pattern in patterns.items():
        for obj in routes.list_objects(problems, kind):
            yield from (read_end(obj, path) for path in iter_paths(obj, pattern))


def find_host_miss(problems: Problems, host: str) -> Miss | None:
    """Return the host of an Ingress or an HTTPRoute that a request for an unknown one may mean."""
    ends = list(_iter_fields(problems, HOSTS)) if can_tell(problems) else []
    hosts = {str(one.value): one for one in ends}
    if host in hosts:
        return None
    wanted = End(REQUEST, ("host",), host)
    for name, end in hosts.items():
        if is_near(host, name):
            return Miss(Link.ROUTE, wanted, _change_everywhere(end, host), Grade.LIKELY, "host")
    domain = host.partition(".")[2]
    alike = [end for name, end in hosts.items() if domain and name.partition(".")[2] == domain]
    return Miss(Link.ROUTE, wanted, alike[0], Grade.WEAK, "host") if len(alike) == 1 else None


def _change_everywhere(end: End, host: str) -> End:
    """Add the patch that changes a host in every rule of its object, and in its TLS entries."""
    obj = end.obj or Obj()
    paths = [*iter_paths(obj, HOSTS[obj["kind"]]), *iter_paths(obj, "spec.tls.*.hosts.*")]
    ends = [read_end(obj, path) for path in paths if get(obj, *path) == end.value]
    return end._replace(patch=tuple(op for one in ends for op in one.with_patch_to(host).patch))


def find_routing_miss(problems: Problems, detail: Obj) -> Miss | None:
    """Return the link behind an error with which a proxy has responded by itself."""
    if not can_tell(problems):
        return None
    rule, kind = get(detail, "routing", "rules", 0), detail["route_kind"]
    route = find_object(problems.stored.moment, kind, rule["origin"]) if rule else None
    if route and rule["miss"] in ("path", "host precedence"):
        return _find_path_miss(route, detail["path"].partition("?")[0])
    if route and rule["miss"] in ("", "class"):
        key = detail.get("service") or get(detail, "rejected", "service", default="")
        return find_route_miss(problems, route, key)
    # A route for this host may have failed to attach to its Gateway.
    meant = (one.obj for one in _iter_fields(problems, HOSTS) if one.value == detail["host"])
    misses = (find_route_miss(problems, one) for one in meant if one)
    return choose_nearest(misses) or find_host_miss(problems, detail["host"])


def _find_path_miss(route: Obj, path: str) -> Miss | None:
    for place in iter_paths(route, PATHS[route["kind"]]):
        found = read_end(route, place)
        start = "/".join(path.split("/")[: str(found.value).rstrip("/").count("/") + 1])
        if is_near(start, str(found.value)):
            wanted = End(REQUEST, ("path",), start)
            return Miss(Link.ROUTE, wanted, found.with_patch_to(start), Grade.LIKELY, "path")
    return None


def find_route_miss(problems: Problems, obj: Obj, service: str = "") -> Miss | None:
    """Return a broken link of an Ingress, a Gateway or an HTTPRoute, or of one of its backends."""
    if not can_tell(problems):
        return None
    stored = problems.stored
    kinds = {row.kind for row in ROWS[obj["kind"]]} - {"Service"}
    # Once a rule is chosen, only its own backend matters.
    misses = [] if service else list(iter_name_misses(stored, obj, kinds))
    for reference in list_references(obj):
        if reference.kind == "Service" and service in ("", reference.key):
            misses.append(_find_backend_miss(problems, reference))
        elif reference.kind == "Gateway" and not service:
            misses.append(_find_parent_miss(problems, reference))
    return choose_nearest(misses)


def _find_parent_miss(problems: Problems, reference: Reference) -> Miss | None:
    gateway, route = routes.find_gateway(problems, reference.key), reference.end.obj
    if gateway is None or route is None:
        return None
    section = read_end(route, (*reference.end.path[:-1], "sectionName"))
    listeners = [read_end(gateway, one) for one in iter_paths(gateway, "spec.listeners.*.name")]
    if section.value and all(one.value != section.value for one in listeners):
        for found in (one for one in listeners if is_near(str(section.value), str(one.value))):
            wanted = section.with_patch_to(found.value)
            return Miss(
                Link.FIELD, wanted, found.with_patch_to(section.value), Grade.LIKELY, "listener"
            )
    return choose_nearest(iter_name_misses(problems.stored, gateway, ["GatewayClass"]))


def _find_backend_miss(problems: Problems, reference: Reference) -> Miss | None:
    service = find_object(problems.stored.moment, "Service", reference.key)
    if service is None:
        return find_name_miss(problems.stored, reference)
    port, route = services.read_backend_port(reference.end), reference.end.obj or Obj()
    is_lenient = route["kind"] == "Ingress" and routes.accepts_target_port(problems, route)
    if get(service, "spec", "externalName") or not isinstance(port.value, (int, str)):
        return None
    if not routes.lacks_port(service, port.value, accepts_target_port=is_lenient):
        if key_of(service) in problems.stored.served:
            return services.find_target_miss(problems, service)
        return find_miss(problems, problems.find(get_subject(service)))
    if isinstance(port.value, int):
        wanted = Port(route, port.path, port.value)
        return values.compare_ports(Link.SERVICE_PORT, wanted, services.list_service_ports(service))
    return values.compare_port_name(port, service, services.PORTS, (), number="port")
