"""Detect the slips in policies, routes and permissions, which are wrong only for some request.

The user's last few requests and each account's last refusal are judged again, and a finding stands
for as long as a likely slip would still make one of them fail. A reopened cluster has none.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials.users import SERVICE_ACCOUNT
from kubelab.api.helpers.links import labels
from kubelab.api.helpers.links.names import is_built_in
from kubelab.api.helpers.links.record import Grade, Miss
from kubelab.api.objects import Obj, get, labels_of, namespace_of
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.explain import forks
from kubelab.explain.checkup.record import Concern, Harm, build_concern, find_app
from kubelab.explain.health.clues import list_last_denials
from kubelab.explain.health.inference import Stored, get_subject, is_active
from kubelab.explain.health.links.access import find_access_miss
from kubelab.explain.health.links.objects import list_distinct_pods, list_in
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.permissions import build_resolver, name_user
from kubelab.explain.sentences import to_lower
from kubelab.explain.traffic import own_requests
from kubelab.explain.traffic.probes import send_probes
from kubelab.explain.traffic.requests import judge_request
from kubelab.sim.host.cache import evict_oldest
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import PASSAGES_KEY
from kubelab.sim.records.reasons import Subject

MAX_REMEMBERED = 4
# What stops a request has happened within this many events, even on a busy cluster.
MAX_REQUEST_EVENTS = 2000


class Verdicts(dict[int, tuple[Event, int, Subject | None]]):
    """For each judged request, its first event, the last one read, and the app that met a slip."""


def _is_slip(miss: Miss) -> bool:
    # A slip in the request itself, such as `curl wbe`, is over with that request.
    return miss.grade is Grade.LIKELY and bool(miss.wanted.patch or miss.found.patch)


def _get_holder(miss: Miss) -> Subject:
    return get_subject(miss.wanted.obj or miss.found.obj or Obj())


def iter_failed_requests(problems: Problems) -> Iterator[Concern]:
    """Repeat the user's latest requests that have met a slip, and yield those that still do."""
    cluster, stored = problems.cluster, problems.stored
    numbers = get_action_log(cluster).requests[-MAX_REMEMBERED:]
    starts = [cluster.trace[one - 1] for one in numbers if one > cluster.trace.begins]
    probes = {
        probe: pod
        for start in starts
        if (app := _find_failed_client(cluster, start)) and (pod := _find_client_pod(stored, app))
        for probe in own_requests.build_probes(pod, [start])
    }
    if not probes or forks.find_obstacle(cluster):
        return
    twin = forks.fork_frozen(cluster)
    for result in send_probes(twin, list(probes)):
        if not result.was_sent:
            continue
        verdict, miss = judge_request(twin, result.events[0], result.events[-1].id)
        if miss and _is_slip(miss):
            holder = _get_holder(miss)
            about = [get_subject(probes[result.probe]), *_list_guarded(stored, holder)]
            statement = to_lower(verdict.title)
            yield build_concern(
                problems, Harm.UNREACHABLE, holder, miss.link, statement, miss=miss, about=about
            )


def _find_failed_client(cluster: ClusterLike, start: Event) -> Subject | None:
    """Return the app that has sent a request, if a slip made that request fail."""
    verdicts = cluster.caches.of(Verdicts)
    until = min(start.id + MAX_REQUEST_EVENTS, len(cluster.trace))
    if verdicts.get(start.id, ())[:2] != (start, until):
        miss, app = judge_request(cluster, start, until)[1], None
        if miss and _is_slip(miss) and (pod := start.detail.get("pod")):
            app = find_app(Stored(cluster.at(event=start.id), start.ns), Subject("Pod", pod))
        verdicts[start.id] = start, until, app
        evict_oldest(verdicts, 2 * MAX_REMEMBERED)
    return verdicts[start.id][2]


def _find_client_pod(stored: Stored, app: Subject) -> Obj | None:
    """Return a running pod of an app, because the one that sent a request may be gone."""
    obj = find_subject(stored.moment, app)
    pods = filter(is_active, stored.list_pods(obj) if obj else ())
    return next((one for one in pods if get(one, "status", "phase") == "Running"), None)


def _list_guarded(stored: Stored, subject: Subject) -> list[Subject]:
    """Return one pod of each app that a NetworkPolicy selects."""
    policy = find_subject(stored.moment, subject) if subject.kind == "NetworkPolicy" else None
    if policy is None:
        return []
    demands = labels.read_selector(policy, ("spec", "podSelector"))
    pods = list_distinct_pods(list_in(stored, "Pod", namespace_of(policy)))
    return [get_subject(pod) for pod in pods if not labels.list_unmet(demands, labels_of(pod))]


def iter_denials(problems: Problems) -> Iterator[Concern]:
    """Yield the slips in roles and bindings for which an account would still be refused."""
    stored = problems.stored
    # Only a binding of the user's can have a slip, and reading the trace takes longer than this.
    bindings = (*stored.list_kind("RoleBinding"), *stored.list_kind("ClusterRoleBinding"))
    if all(map(is_built_in, bindings)):
        return
    for denial in list_last_denials(problems.cluster, problems.event):
        miss = find_access_miss(problems, denial)
        if miss is None or not _is_slip(miss):
            continue
        records = (one.get("access") for one in denial.detail[PASSAGES_KEY])
        access = next(one for one in records if one and not one["is_allowed"])
        user, ask = access["user"], AccessAttributes(*access["question"])
        # Another binding may have granted the permission since.
        if build_resolver(stored.list_kind).find(user, tuple(access["groups"]), ask):
            continue
        pods = list_distinct_pods(one for one in stored.list_kind("Pod") if _get_user(one) == user)
        yield build_concern(
            problems,
            Harm.DENIED,
            _get_holder(miss),
            user,
            f"{name_user(user)} may not {ask.verb} {ask.full_resource}",
            miss=miss,
            about=map(get_subject, pods),
        )


def _get_user(pod: Obj) -> str:
    return f"{SERVICE_ACCOUNT}{namespace_of(pod)}:{get(pod, 'spec', 'serviceAccountName')}"
