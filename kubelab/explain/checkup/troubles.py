"""Detect the faults in force, and the problems that a status or a hold shows.

A normal stage of a pod counts only once it has lasted too long or the cluster has settled.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import get
from kubelab.explain.checkup.record import Concern, Harm, build_concern, identify_root
from kubelab.explain.health import routes
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.requests import find_route_miss
from kubelab.explain.health.links.walk import find_miss
from kubelab.explain.health.problems import PODLESS, Problem, Problems, build_problem
from kubelab.explain.health.summary import explain, list_troubles
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running.idle import is_settled

STUCK_AFTER_NS = 10 * SECOND
CONTROL_ROLES = ("apiserver", "controller-manager", "scheduler")
# The root causes that a cluster whose apps all work can have.
USUAL = (*PODLESS, Reason.FIRST_CONSUMER, Reason.PAUSED, Reason.CORDONED)


def iter_faults(problems: Problems) -> Iterator[Concern]:
    """Yield what is stopped, cut off or impaired, and the nodes that are not healthy."""
    for fault in problems.faults:
        if fault in problems.switches:
            continue
        # A stopped etcd member is the same fault, whether or not the others have a quorum.
        reason = Reason.STOPPED if fault.reason == Reason.NO_QUORUM else fault.reason
        concern = build_concern(
            problems,
            Harm.FAULT,
            fault.subject,
            f"{reason} {fault.values.get('certificate', '')}".rstrip(),
            fault.text,
            problem=fault,
            about=[Subject(fault.subject.kind, name) for name in fault.names],
            is_quiet=fault.reason in USUAL,
        )
        if fault.reason == Reason.NOT_READY:
            # Such nodes are usually the result of another fault, which then stands for them.
            nodes = filter(None, (problems.find(Subject("Node", name)) for name in fault.names))
            roots = dict.fromkeys(identify_root(problems.stored, one) for one in nodes)
            if len(roots) == 1 and not problems.hides_causes:
                concern = concern._replace(root=next(iter(roots)))
        elif not (fault.is_fault or fault.reason == Reason.EXPIRED or fault.cause):
            concern = concern._replace(root=(concern.root, fault.text))
        yield concern


def iter_bad_settings(problems: Problems) -> Iterator[Concern]:
    """Yield the components that run but do not work, and the errors that no object shows."""
    # A task leaves its settings for the learner to find, except in the diagnosis of an object.
    if problems.hides_causes or not (problems.has_api and problems.failed_settings):
        return
    outages = {one.subject: one for one in map(problems.find_outage, CONTROL_ROLES) if one}
    failing = [
        build_concern(problems, Harm.FAULT, one.subject, one.reason, explain(one), problem=one)
        for one in outages.values()
        if one.reason == Reason.FAILING
    ]
    yield from failing
    others = *failing, *iter_faults(problems), *iter_troubles(problems)
    causes = {one.problem.root.text for one in others if one.problem}
    for setting in problems.failed_settings:
        if setting.text not in causes:
            yield build_concern(
                problems,
                Harm.FAULT,
                setting.subject,
                f"{setting.reason} {setting.values['file']}",
                describe_with_error(setting),
                problem=setting,
                # A cluster goes on working after its etcd has started without data.
                is_quiet=not (setting.setting and setting.setting.is_failure),
            )


def describe_with_error(setting: Problem) -> str:
    return f"{setting.text}. {setting.detail}".rstrip(". ")


def iter_troubles(problems: Problems) -> Iterator[Concern]:
    """Yield the problems of pods, workloads, claims, Services and other objects."""
    for problem in list_troubles(problems):
        if not problem.is_passing or _is_at_rest(problems) or _has_lasted(problems, problem):
            yield build_from_problem(problems, problem)


def build_from_problem(problems: Problems, problem: Problem) -> Concern:
    """Return the finding for a problem, with the broken link behind it."""
    reason = problem.root_cause.reason
    # A readiness or startup probe is meant to fail while its program starts.
    is_starting = "is_early" in problem.root.values or _has_just_started(problems, problem.root)
    return build_concern(
        problems,
        Harm.UNREACHABLE if problem.subject.kind == "Service" else Harm.DOWN,
        problem.subject,
        reason,
        problem.text,
        problem=problem,
        miss=find_miss(problems, problem),
        about=[one for one in [problem.root.values.get("workload")] if isinstance(one, Subject)],
        is_quiet=reason in USUAL or problem.reason == Reason.LEFT_OVER or is_starting,
    )


def iter_dead_routes(problems: Problems) -> Iterator[Concern]:
    """Yield the first fault of each Ingress, Gateway and HTTPRoute."""
    for kind in routes.ROUTING_KINDS:
        for obj in routes.list_objects(problems, kind):
            # A controller needs a moment to report on a new object.
            age_ns = problems.stored.now_ns - parse_timestamp(obj["metadata"]["creationTimestamp"])
            if age_ns <= STUCK_AFTER_NS and not _is_at_rest(problems):
                continue
            subject = get_subject(obj)
            for address, reason in routes.list_faults(problems, obj)[:1]:
                text = f"{name_subject(subject)} cannot serve {address}, because {reason}"
                yield build_concern(
                    problems,
                    Harm.UNREACHABLE,
                    subject,
                    Reason.DEAD_ROUTE,
                    text,
                    cause=reason,
                    problem=build_problem(subject, Reason.DEAD_ROUTE, text),
                    miss=find_route_miss(problems, obj),
                )


def _has_just_started(problems: Problems, root: Problem) -> bool:
    """Check for a new container, whose program may have come up since the last probe failed."""
    if root.reason != Reason.PROBE_FAILS or root.values.get("probe") == "liveness":
        return False
    pod = find_subject(problems.stored.moment, root.subject)
    for status in get(pod, "status", "containerStatuses", default=()):
        since = get(status, "state", "running", "startedAt")
        if since and status["name"] == root.values.get("container") and not status["restartCount"]:
            age_ns = problems.stored.now_ns - parse_timestamp(since)
            return age_ns <= STUCK_AFTER_NS + SECOND and not _is_at_rest(problems)
    return False


def _is_at_rest(problems: Problems) -> bool:
    cluster = problems.cluster
    return problems.event >= len(cluster.trace) and is_settled(cluster.world)


def _has_lasted(problems: Problems, problem: Problem) -> bool:
    """Check how long a pod has been unready or, if it is terminating, past its deadline."""
    obj = find_subject(problems.stored.moment, problem.subject)
    since = get(obj, "metadata", "deletionTimestamp")
    if obj and not since:
        since = get_condition(obj, "Ready").get("lastTransitionTime")
    is_late = bool(since) and problems.stored.now_ns - parse_timestamp(since) > STUCK_AFTER_NS
    return is_late or problem.reason == Reason.RESTARTS
