"""Follow the exit of a described program to the call that has caused it, and on to the root."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import Obj, get, key_of, namespace_of
from kubelab.explain.apps.relations import Relations
from kubelab.explain.checkup import troubles
from kubelab.explain.checkup.graph.mentions import find_secret_variable
from kubelab.explain.checkup.loads import find_root
from kubelab.explain.checkup.record import Concern
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.index import index_of
from kubelab.explain.readers.transitions import list_container_statuses
from kubelab.explain.records.holds import find_subject
from kubelab.node.runtime.custom_images.store import added_images
from kubelab.sim.kernel import SECOND, Event, parse_timestamp


def iter_troubles(problems: Problems) -> Iterator[Concern]:
    """Yield the troubles. Those that a call has caused come last, so that their cause leads."""
    can_trace = bool(added_images(problems.cluster.world)) and can_tell(problems)
    traced = []
    for concern in troubles.iter_troubles(problems):
        if can_trace and (victim := _trace_exit(problems, concern)):
            traced.append(victim)
        else:
            yield concern
    yield from traced


def _identify_exit(event: Event) -> str:
    call = event.detail.get("fatal_call")
    return f"{call['pod']} {call['container']}" if call else ""


def _find_fatal_call(problems: Problems, pod: Obj, container: object) -> Event | None:
    """Return the event of a container's latest exit, if a failed call has caused that."""
    index = index_of(problems.cluster, "fatal calls", _identify_exit)
    status = next((one for one in list_container_statuses(pod) if one["name"] == container), None)
    end = get(status, "state", "terminated") or get(status, "lastState", "terminated")
    for event in index.list_latest(f"{key_of(pod)} {container}", problems.event, 1):
        # A timestamp has only whole seconds.
        if get(end, "finishedAt") and event.ns > parse_timestamp(end["finishedAt"]) - SECOND:
            return event
    return None


def _trace_exit(problems: Problems, concern: Concern) -> Concern | None:
    problem = concern.problem
    if problem is None or concern.miss or problem.root.subject.kind != "Pod":
        return None
    pod = find_subject(problems.stored.moment, problem.root.subject)
    if pod is None or problem.root.values.get("exit_code") != 1:
        return None
    event = _find_fatal_call(problems, pod, problem.root.values.get("container"))
    if event is None:
        return None
    target, root = _follow_call(problems, pod, event.detail["fatal_call"])
    statement = f"{concern.statement} when a call to {target} fails"
    # An app that calls itself cannot be its own cause.
    if root is None or (root.problem and concern.key.app in root.about):
        return concern._replace(statement=statement)
    return concern._replace(
        statement=f"{statement}: {root.statement}",
        cause=root.cause,
        root=root.root,
        about=concern.about | root.about,
        problem=_append(problem, root.problem),
        miss=root.miss,
    )


def _follow_call(problems: Problems, pod: Obj, call: Obj) -> tuple[str, Concern | None]:
    """Return what to call the target of a failed call, and what is wrong with that target."""
    from kubelab.addons.load.statistics import FailureOrigin

    moment, host = problems.stored.moment, call["host"]
    meant = Relations(moment).list_destinations(host, namespace_of(pod))
    services = [one for one in meant if one.kind == "Service" and find_subject(moment, one)]
    origin = FailureOrigin("", "", is_indirect=False, port=call["port"])
    if services:
        return host, find_root(problems, origin._replace(unserved=services[-1].key))
    if variable := find_secret_variable(problems, get_subject(pod), host):
        return f"the host in {variable}", None
    return host, find_root(problems, origin._replace(lookup=(key_of(pod), host)))


def describe_hidden_failure(problems: Problems, pod: Obj, call: Event) -> str:
    """Say that a pod's call fails, if any more would give away the value of a Secret."""
    moment, host = problems.stored.moment, call.detail.get("host") or call.detail.get("name")
    if not (host and (variable := find_secret_variable(problems, get_subject(pod), host))):
        return ""
    # The name of a Service is no secret.
    meant = Relations(moment).list_destinations(host, namespace_of(pod))
    if any(one.kind == "Service" and find_subject(moment, one) for one in meant):
        return ""
    return f"a call to the host in {variable}, which comes from a Secret, fails"


def _append(problem: Problem, cause: Problem | None) -> Problem:
    """Continue a chain of problems with another."""
    return problem._replace(cause=_append(problem.cause, cause) if problem.cause else cause)
