"""List the problems that the workbench offers to explain.

A normal stage of a pod counts only once it has lasted too long or the cluster has settled.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.links.record import Miss
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import get
from kubelab.explain.health import routes
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.requests import find_route_miss
from kubelab.explain.health.links.walk import find_miss
from kubelab.explain.health.links.wording import is_told, write_sentence
from kubelab.explain.health.problems import Problem, Problems, build_problem
from kubelab.explain.health.summary import list_troubles
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.running.idle import is_settled
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.spoilers import hides_drawings

STUCK_AFTER_NS = 10 * SECOND


def list_problems(cluster: ClusterLike, cursor: Cursor) -> list[dict[str, str]]:
    """Return the text of each problem, and the kind and name of the item that it concerns."""
    problems = cursor.read_problems(cluster)
    is_at_rest = cursor.event >= len(cluster.trace) and is_settled(cluster.world)
    troubles = [
        _add_miss(one, find_miss(problems, one))
        for one in list_troubles(problems)
        if is_at_rest or not one.is_passing or _has_lasted(problems, one)
    ]
    troubles += _iter_route_problems(problems, is_at_rest=is_at_rest)
    return [
        {"text": one.text, "kind": one.subject.kind, "name": one.subject.key}
        for one in (*problems.faults, *troubles)
        if one.subject.kind and one not in problems.switches
    ]


def _iter_route_problems(problems: Problems, *, is_at_rest: bool) -> Iterator[Problem]:
    """Yield the first fault of each Ingress, Gateway and HTTPRoute."""
    # In a task, the fault may be the one to find. An imported cluster lacks some objects.
    if not problems.has_api or hides_drawings(problems.cluster) or problems.cluster.imported:
        return
    for kind in routes.ROUTING_KINDS:
        for obj in routes.list_objects(problems, kind):
            # A controller needs a moment to report on a new object.
            age_ns = problems.stored.now_ns - parse_timestamp(obj["metadata"]["creationTimestamp"])
            if is_at_rest or age_ns > STUCK_AFTER_NS:
                subject = get_subject(obj)
                for address, reason in routes.list_faults(problems, obj)[:1]:
                    text = f"{name_subject(subject)} cannot serve {address}, because {reason}"
                    problem = build_problem(subject, Reason.DEAD_ROUTE, text)
                    yield _add_miss(problem, find_route_miss(problems, obj))


def _add_miss(problem: Problem, miss: Miss | None) -> Problem:
    if miss is None or is_told(miss, problem.text):
        return problem
    return problem._replace(text=f"{problem.text}. {write_sentence(miss).removesuffix('.')}")


def _has_lasted(problems: Problems, problem: Problem) -> bool:
    """Check how long a pod has been unready or, if it is terminating, past its deadline."""
    obj = find_subject(problems.stored.moment, problem.subject)
    since = get(obj, "metadata", "deletionTimestamp")
    if obj and not since:
        since = get_condition(obj, "Ready").get("lastTransitionTime")
    is_late = bool(since) and problems.stored.now_ns - parse_timestamp(since) > STUCK_AFTER_NS
    return is_late or problem.reason == Reason.RESTARTS
