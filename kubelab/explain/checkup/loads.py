"""Detect the loads whose requests fail, and follow each failure to its root cause."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.objects import name_of
from kubelab.explain.apps.relations import Relations
from kubelab.explain.checkup.databases import find_refused_login
from kubelab.explain.checkup.graph.mentions import find_secret_variable
from kubelab.explain.checkup.record import Concern, Harm, build_concern
from kubelab.explain.checkup.services import iter_doubts
from kubelab.explain.checkup.slowness import find_overload
from kubelab.explain.checkup.troubles import build_from_problem
from kubelab.explain.health import routes
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.problems import Problem, Problems, build_problem
from kubelab.explain.health.summary import explain
from kubelab.explain.past import split_name
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.records.load_counts import list_latest_seconds
from kubelab.explain.traffic.loads import find_target
from kubelab.explain.traffic.packets import find_service
from kubelab.network.headers import get_header
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load
    from kubelab.addons.load.statistics import FailureOrigin, SecondStats


class FailingTarget(NamedTuple):
    """A Service or a host at which some of the latest requests have failed.

    Attributes:
        symptom: A clause with the share that fails. It names no cause, so a task may show it.
        origin: Where most of those requests began to fail.
        loads: The loads that send the requests, each with its latest seconds.
    """

    service: Subject | None
    name: str
    symptom: str
    origin: FailureOrigin
    loads: list[tuple[Load, list[SecondStats]]]


def iter_failing_targets(problems: Problems) -> Iterator[FailingTarget]:
    """Count the latest requests of all loads by their target, without looking for a cause."""
    cluster = problems.cluster
    groups: dict[tuple[Subject | None, str], list[tuple[Load, list[SecondStats]]]] = {}
    for load in getattr(cluster.world.components.get("load"), "loads", {}).values():
        if seconds := list_latest_seconds(cluster, load, problems.event):
            target = find_target(problems.stored.moment, load.spec)
            groups.setdefault(target, []).append((load, seconds))
    for (service, name), loads in groups.items():
        origins: Counter[FailureOrigin] = Counter()
        for load, seconds in loads:
            origins.update(load.recorder.count_origins(seconds))
        if origins:
            requests = sum(one.requests for _, seconds in loads for one in seconds)
            share = max(origins.total() / max(requests, 1), 0.01)
            symptom = f"{share:.0%} of the requests to {name} fail"
            yield FailingTarget(service, name, symptom, origins.most_common(1)[0][0], loads)


def iter_failing_loads(problems: Problems) -> Iterator[Concern]:
    """Yield the share of the latest requests to each target that failed, and the reason."""
    moment = problems.stored.moment
    for service, name, symptom, origin, loads in iter_failing_targets(problems):
        first = loads[0][0]
        key = origin.unserved or find_service(moment, origin.address, 0)[0]
        failed_at = Subject("Service", key)
        about = [one for end in (service, failed_at) if end for one in _list_ends(problems, end)]
        host = get_header(first.spec.headers, "Host") or name
        about += list(_iter_routes(problems, host))
        overloads = filter(None, (find_overload(problems, *one) for one in loads))
        unserved = None if service else _find_classless_ingress(problems, host)
        root = unserved or find_root(problems, origin) or next(overloads, None)
        concern = build_concern(
            problems,
            Harm.REQUESTS_FAIL,
            service or Subject("load", first.name),
            Reason.REQUESTS_FAIL,
            f"{symptom}, because {root.statement if root else origin.reason}",
            cause=root.cause if root else origin.reason,
            problem=root.problem if root else None,
            miss=root.miss if root else None,
            about=[*about, *(sorted(root.about) if root else ())],
        )
        yield concern._replace(root=root.root) if root else concern


def _list_ends(problems: Problems, subject: Subject) -> list[Subject]:
    """Return a Service and one of its pods, which stands for its app."""
    service = find_subject(problems.stored.moment, subject) if subject.key else None
    if service is None:
        return []
    pods = problems.stored.list_pods(service) if service["spec"].get("selector") else []
    return [subject, *map(get_subject, pods[:1])]


def _iter_routes(problems: Problems, host: str) -> Iterator[Subject]:
    """Yield the Ingresses and HTTPRoutes that have a rule for a host."""
    for kind in ("Ingress", "HTTPRoute"):
        for obj in routes.list_objects(problems, kind):
            hosts = [one.address.partition("/")[0] for one in routes.list_backends(obj)]
            # The rule of an Ingress may name a host, and have no paths.
            hosts += [rule.get("host", "") for rule in routes.list_rows(obj, "spec", "rules")]
            if host in hosts:
                yield get_subject(obj)


def _find_classless_ingress(problems: Problems, host: str) -> Concern | None:
    """Return why no controller has a rule for a host, if its Ingresses lack a class that exists."""
    from kubelab.addons.ingress.nginx import find_controller, get_class

    classes = list(map(name_of, routes.list_objects(problems, "IngressClass")))
    subjects, own = list(_iter_routes(problems, host.partition("/")[0])), ""
    for subject in subjects:
        obj = find_subject(problems.stored.moment, subject) if subject.kind == "Ingress" else None
        if obj is None or (own := get_class(obj)) in classes:
            return None
        if find_controller(problems.cluster.world, subject.key):
            return None
    if not (subjects and classes):
        return None
    subject, has = subjects[-1], f"the class {own}" if own else "no ingressClassName"
    text = (
        f"no controller serves {name_subject(subject)}: it has {has}, and the cluster has only "
        f"the class{'es' if classes[1:] else ''} {join_names(classes)}"
    )
    problem = build_problem(subject, Reason.DEAD_ROUTE, text)
    return build_concern(
        problems, Harm.UNREACHABLE, subject, Reason.DEAD_ROUTE, text, problem=problem
    )


def _find_unnamed_service(problems: Problems, client: str, name: str) -> Problem | None:
    """Return why the Service that a client has looked up has no DNS record."""
    namespace = split_name(client)[0] or "default"
    meant = Relations(problems.stored.moment).list_destinations(name, namespace)
    existing = [one for one in meant if find_subject(problems.stored.moment, one)]
    # Any name with a dot may be that of a host outside the cluster.
    return next(map(problems.find, existing if "." in name else meant), None)


def find_root(problems: Problems, origin: FailureOrigin) -> Concern | None:
    """Return what is wrong with the Service at which some requests began to fail, if anything."""
    stored = problems.stored
    if origin.lookup:
        client = Subject("Pod", origin.lookup[0])
        if variable := find_secret_variable(problems, client, origin.lookup[1]):
            text = f"the host in {variable}, which comes from a Secret, cannot be resolved"
            return build_concern(problems, Harm.UNREACHABLE, client, variable, text)
    if origin.lookup and (problem := _find_unnamed_service(problems, *origin.lookup)):
        return build_from_problem(problems, problem)._replace(statement=explain(problem))
    key = origin.unserved or find_service(stored.moment, origin.address, 0)[0]
    service = find_subject(stored.moment, Subject("Service", key)) if key else None
    if service is None:
        return None
    if origin.port not in (0, *(one["port"] for one in service["spec"].get("ports") or ())):
        subject = get_subject(service)
        text = f"{name_subject(subject)} has no port {origin.port}"
        return build_concern(problems, Harm.UNREACHABLE, subject, Reason.NO_PORT, text)
    if problem := problems.find_for(service):
        concern = build_from_problem(problems, problem)
        return concern._replace(statement=explain(problem))
    if problems.event < len(problems.cluster.trace):
        return None
    if origin.is_indirect and (login := find_refused_login(problems, get_subject(service))):
        return login
    # A closed port is no news by itself, but it is the cause of a refusal.
    doubts = iter_doubts(problems, service, origin.port)
    return next(
        (one for one in doubts if not one.is_quiet or (one.miss and origin.refused_by)), None
    )
