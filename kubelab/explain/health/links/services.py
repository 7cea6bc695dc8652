"""The links of a Service: its selector, its ports, and the ports of its pods."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from kubelab.api.helpers.links import labels, values
from kubelab.api.helpers.links.record import End, FieldPath, Grade, Link, Miss, choose_nearest
from kubelab.api.helpers.links.table import CONTAINERS, get_pod_path, iter_paths, read_end
from kubelab.api.helpers.links.values import Port
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of, walk_leaves
from kubelab.explain.health.clues import list_open_ports
from kubelab.explain.health.doubts import find_target_port, list_declared_ports
from kubelab.explain.health.inference import Stored, find_selected_workload, get_subject, is_active
from kubelab.explain.health.links.intent import weigh_label
from kubelab.explain.health.links.objects import (
    find_author,
    iter_references,
    list_distinct_pods,
    list_in,
    mark_default,
    read_pod_labels,
)
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.records.origins import find_last_write, iter_writes
from kubelab.sim.records.passages import Outcome
from kubelab.sim.records.reason_names import Reason

PROGRAM, REQUEST = "the program", "the request"
PORTS, SELECTOR = "spec.ports.*", ("spec", "selector")


class Candidate(NamedTuple):
    """A pod that a Service may be meant for."""

    pod: Obj
    labeled: labels.Labeled
    open_ports: Sequence[tuple[str, int]] = ()


def find_service_miss(problems: Problems, service: Obj, problem: Problem) -> Miss | None:
    """Return the link behind a problem of a Service, or behind that of a packet for it."""
    stored = problems.stored
    if problem.reason == Reason.NO_MATCHING_PODS:
        return find_selector_miss(problems, service)
    if problem.reason == Reason.NO_NAMED_PORT:
        return find_target_miss(problems, service)
    if problem.reason == Reason.CLOSED_PORT:
        is_replaced = _has_new_program(problems, service, problem.values.get("pod"))
        return None if is_replaced else find_listener_miss(stored, problem, service)
    if problem.reason == Reason.NO_PORT and isinstance(port := problem.values.get("wanted"), Port):
        return _find_port_miss(stored, service, port)
    return None


def _has_new_program(problems: Problems, service: Obj, pod: object) -> bool:
    """Check whether a pod's program was replaced after its Service, whose port then is no slip."""
    author = find_author(problems.stored, pod) if isinstance(pod, Obj) else None
    if author is None or get(author, "metadata", "generation", default=1) == 1:
        return False
    cluster, event = problems.cluster, problems.event
    written = find_last_write(cluster, get_subject(service), event)
    writes = iter_writes(cluster, get_subject(author), event)
    return any(
        _is_part_of_program(change.path)
        for one in takewhile(lambda one: one.events[0] > written, writes)
        if one.outcome == Outcome.STORED and one.old
        for change in one.requested
    )


def _is_part_of_program(path: FieldPath) -> bool:
    """Check for a whole container, or for its image, command or arguments."""
    if "containers" not in path:
        return False
    field = path[path.index("containers") + 2 :][:1]
    return field in ((), ("image",), ("command",), ("args",))


def find_selector_miss(problems: Problems, service: Obj) -> Miss | None:
    """Return the pods that a Service without any was meant to select."""
    stored, namespace = problems.stored, namespace_of(service)
    if not get(service, "spec", "selector") or find_selected_workload(stored, service):
        return None
    pods = list_distinct_pods(stored.list_kind("Pod"))
    candidates = [
        Candidate(pod, read_pod_labels(stored, pod), list_open_ports(problems.cluster, pod) or ())
        for pod in pods
        if namespace_of(pod) == namespace
    ]
    near = compare_selector(service, candidates, list_in(stored, "Service", namespace))
    near = weigh_label(stored, near)
    if near and near.found.patch and _is_repeated(stored, near.wanted):
        near = near._replace(wanted=near.wanted.without_patch())
    others = [pod for pod in pods if namespace_of(pod) != namespace]
    return choose_nearest([near, *_iter_namespace_misses(stored, service, others)])


def _is_repeated(stored: Stored, label: End) -> bool:
    """Check whether a NetworkPolicy selects the same label, which is then unlikely to be a slip."""
    pair = label.path[-1], get(label.obj, *label.path)
    leaves = (
        row for one in stored.list_kind("NetworkPolicy") for row in walk_leaves(one.get("spec"))
    )
    return any((*path[-1:], value) == pair for path, value in leaves)


def compare_selector(
    service: Obj, candidates: Sequence[Candidate], services: Sequence[Obj]
) -> Miss | None:
    """Return the nearest of the pods in a Service's namespace, but never one of another app."""
    demands = labels.read_set(service, SELECTOR)
    if any(not labels.list_unmet(demands, labels_of(one.pod)) for one in candidates):
        return None
    selectors = [rows for one in services if (rows := labels.read_set(one, SELECTOR))]
    misses: dict[str, Miss] = {}
    for candidate in candidates:
        miss = labels.compare_labels(Link.POD_LABEL, demands, [candidate.labeled])
        if miss is None:
            continue
        is_taken = any(not labels.list_unmet(one, labels_of(candidate.pod)) for one in selectors)
        if is_taken and name_of(service) in get(service, *SELECTOR).values():
            # The Service's own name confirms its selector, so these are the pods of another app.
            continue
        app = get_workload(candidate.pod) or name_of(candidate.pod)
        is_namesake = f"{name_of(service)}-".startswith(f"{app}-")
        is_meant = is_namesake or app in get(service, *SELECTOR).values()
        if miss.grade is Grade.LIKELY or is_meant:
            # Pods that another Service selects keep their labels, and may be another app's.
            kept = miss._replace(found=miss.found.without_patch()) if is_meant else miss.as_fact()
            misses[app] = kept if is_taken else miss
        elif not is_taken and _has_target_port(service, candidate):
            # A pod that shares no label with the selector is no nearer than any other.
            if miss.found.value is not None or demands[1:]:
                misses[app] = miss._replace(grade=Grade.WEAK)
    best = choose_nearest(misses.values())
    return None if best and best.grade is Grade.WEAK and len(misses) > 1 else best


def _iter_namespace_misses(stored: Stored, service: Obj, pods: list[Obj]) -> Iterator[Miss]:
    demands, path = labels.read_set(service, SELECTOR), ("metadata", "namespace")
    for pod in pods:
        if not labels.list_unmet(demands, labels_of(pod)):
            wanted, found = read_end(service, path), read_end(find_author(stored, pod), path)
            yield Miss(Link.POD_NAMESPACE, wanted, found, Grade.FACT)


def _has_target_port(service: Obj, candidate: Candidate) -> bool:
    pod = candidate.pod
    ports = {one["containerPort"] for one in list_declared_ports(pod)}
    ports |= {number for _, number in candidate.open_ports}
    return any(find_target_port(row, pod) in ports for row in service["spec"].get("ports") or ())


def list_listeners(ports: Iterable[tuple[str, int]]) -> list[Port]:
    """Return the open ports of a program, or none if it accepts any."""
    listeners = [Port(PROGRAM, ("port",), number, protocol) for protocol, number in ports]
    return listeners if all(one.number for one in listeners) else []


def find_target_miss(problems: Problems, service: Obj, port: int = 0) -> Miss | None:
    """Return a targetPort that a Service's pods lack or do not listen on, for any port or one."""
    stored = problems.stored
    pods = stored.list_pods(service) if get(service, "spec", "selector") else []
    pod = next(filter(is_active, pods), None)
    if pod is None or _selects_several_apps(stored, service):
        return None
    listeners = list_listeners(list_open_ports(problems.cluster, pod) or ())
    paths = [one for one in iter_paths(service, PORTS) if port in (0, get(service, *one, "port"))]
    return choose_nearest(_compare_target(stored, service, one, pod, listeners) for one in paths)


def _selects_several_apps(stored: Stored, service: Obj) -> bool:
    """Check for a selector that is too wide, in which case its port may be right for one app."""
    pods = filter(is_active, stored.list_pods(service)) if get(service, *SELECTOR) else ()
    return len({get_workload(pod) or name_of(pod) for pod in pods}) > 1


def _compare_target(
    stored: Stored, service: Obj, row: tuple[str | int, ...], pod: Obj, listeners: list[Port]
) -> Miss | None:
    """Follow one port of a Service through the name of a container's port to the listener."""
    path, protocol = (*row, "targetPort"), get(service, *row, "protocol", default="TCP")
    target = get(service, *path)
    if not isinstance(target, str):
        miss = values.compare_ports(Link.LISTENER, Port(service, path, target, protocol), listeners)
        if miss and miss.wanted.value == get(service, *row, "port"):
            beside = {"port": target}
            miss = miss._replace(wanted=miss.wanted._replace(beside=beside))
        return mark_default(stored, miss)
    author = find_author(stored, pod)
    pattern, start = f"{CONTAINERS}.*.ports.*", get_pod_path(author, "spec")
    if miss := values.compare_port_name(read_end(service, path), author, pattern, start):
        return miss
    named = (
        one for one in iter_paths(author, pattern, start) if get(author, *one, "name") == target
    )
    place = next(named)
    number, own = get(author, *place, "containerPort"), get(author, *place, "protocol")
    declared = Port(author, (*place, "containerPort"), number, own or "TCP")
    if declared.protocol != protocol:
        wanted = Port(service, path, number, protocol)
        miss = values.compare_ports(Link.SERVICE_PORT, wanted, [declared])
        miss = miss and miss._replace(wanted=miss.wanted._replace(beside={"targetPort": target}))
        return mark_default(stored, miss)
    return mark_default(stored, values.compare_ports(Link.LISTENER, declared, listeners))


def find_listener_miss(stored: Stored, problem: Problem, service: Obj | None = None) -> Miss | None:
    """Compare the port to which a packet was delivered with those that were open."""
    pod, wanted, ports = (problem.values.get(name) for name in ("pod", "wanted", "listeners"))
    if not (isinstance(pod, Obj) and isinstance(wanted, Port) and isinstance(ports, list)):
        return None
    listeners = list_listeners(ports)
    if service is None:
        miss = values.compare_ports(Link.LISTENER, wanted, listeners)
        return miss and miss._replace(grade=Grade.FACT)
    for path in () if _selects_several_apps(stored, service) else iter_paths(service, PORTS):
        if find_target_port(get(service, *path), pod) == wanted.number:
            if miss := _compare_target(stored, service, path, pod, listeners):
                return miss
    return None


def list_service_ports(service: Obj) -> list[Port]:
    return [
        Port(service, (*path, "port"), row["port"], row.get("protocol", "TCP"))
        for path in iter_paths(service, PORTS)
        if (row := get(service, *path))
    ]


def _find_port_miss(stored: Stored, service: Obj, port: Port) -> Miss | None:
    miss = values.compare_ports(Link.SERVICE_PORT, port, list_service_ports(service))
    if miss is None or isinstance(miss.wanted.value, str):
        return mark_default(stored, miss)
    # A request alone is no reason to renumber a Service, but a route that agrees with it is.
    for reference in iter_references(stored, "Service"):
        backend = read_backend_port(reference.end)
        if reference.key == key_of(service) and backend.value == port.number:
            return miss
    return miss._replace(grade=Grade.FACT, found=miss.found.without_patch())


def read_backend_port(name: End) -> End:
    """Return the port that stands beside the name of a Service in an Ingress or an HTTPRoute."""
    path = (*name.path[:-1], "port")
    if isinstance(port := get(name.obj, *path), Obj):
        path = (*path, "number" if "number" in port else "name")
    return End(name.holder, path, get(name.obj, *path))
