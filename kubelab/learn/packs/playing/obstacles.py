"""Find what the learner's own work has put in the way of a check.

A check's `report` and `hint` are its author's guess at why it fails. The facts here are known, so
they come first. None of them was there when the task began, so none reveals the task's cause.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, islice
from urllib.parse import urlsplit

from kubelab.addons.load.client import get_loads
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.api.rest import build_url
from kubelab.cluster.cluster import Cluster
from kubelab.explain.endings.callers import is_name_of
from kubelab.explain.health.inference import find_selected_workload, get_subject, is_deleted
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.traffic.own_requests import identify_call
from kubelab.explain.traffic.packets import list_consequences
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.learn.packs.playing.runner import Runner
from kubelab.network.resolvconf import CLUSTER_DNS
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

STOPPED = (Reason.STOPPED, Reason.POWERED_OFF, Reason.NO_QUORUM)
# A check fails at one of its last calls, but a tool such as dig makes one for each search domain.
MAX_CALLS = 16
# How far after a request to look for its response.
MAX_RESPONSE_EVENTS = 200


def iter_used_services(trial: Cluster, first_event: int, start: Cluster) -> Iterator[Subject]:
    """Yield the Services of a task's start that a check's lookups and requests were meant for."""
    recent = get_action_log(trial).requests[-MAX_CALLS:]
    for call in (trial.event(one) for one in recent if one > first_event):
        events = list_consequences(trial, call, len(trial.trace))
        lookups = (one.detail for one in events if one.verb == "lookup")
        if any(CLUSTER_DNS in one.get("servers", ()) and not one.get("known") for one in lookups):
            yield DNS_SERVICE
        pod, _, host = identify_call(call).partition(" ")
        namespace = pod.partition("/")[0]
        yield from _find_services(host, namespace, trial, start)


def iter_loaded_services(trial: Runner, start: Cluster) -> Iterator[Subject]:
    """Yield the Services to which a check has sent a load of its own."""
    for name, load in get_loads(trial.cluster.world).items():
        if name in trial.load_starts:
            host = urlsplit(f"//{load.spec.url.rpartition('://')[2]}").hostname or ""
            yield from _find_services(host, "default", trial.cluster, start)


def _find_services(host: str, namespace: str, trial: Cluster, start: Cluster) -> list[Subject]:
    now, before = (
        [one for one in cluster.moment().list("Service") if is_name_of(one, host, namespace)]
        for cluster in (trial, start)
    )
    # The name may now lead to a Service that has taken the old one's place.
    return list(map(get_subject, now or before))


def describe_loss(needs: Iterable[Subject], cluster: Cluster, start: Cluster) -> str:
    """Return a clause about the first object that has gone or stopped since the task began."""
    now, before = Problems(cluster), Problems(start, reveals=True)
    losses = (_describe_loss(subject, now, before) for subject in dict.fromkeys(needs))
    return next(filter(None, losses), "")


def _describe_loss(subject: Subject, now: Problems, before: Problems) -> str:
    old, new = (find_subject(one.stored.moment, subject) for one in (before, now))
    if old is None:
        return ""
    if new is None:
        return f"{name_subject(subject)} no longer exists"
    if get(old, "spec", "replicas") and get(new, "spec", "replicas") == 0:
        return f"{name_subject(subject)} is scaled to 0"
    problem = now.find(subject)
    if problem and not before.find(subject):
        if problem.root.reason in STOPPED:
            # A fault that the task began with can take a while to reach this object.
            earlier = (fault.names for fault in before.faults if fault.reason in STOPPED)
            is_new = set(problem.root.names).isdisjoint(chain.from_iterable(earlier))
            return problem.root.text if is_new else ""
        if subject.kind == "Service" and not _has_other_backends(old, new, now):
            workload = find_selected_workload(before.stored, old)
            return _describe_loss(get_subject(workload), now, before) if workload else ""
    if subject == DNS_SERVICE:
        # A stopped CoreDNS keeps its endpoint until its probe has failed often enough.
        return _describe_stopped_dns(now) if not _describe_stopped_dns(before) else ""
    return ""


def _has_other_backends(old: Obj, new: Obj, now: Problems) -> bool:
    """Check whether a Service may no longer depend on the workload that it began with."""
    if old["spec"].get("selector") != new["spec"].get("selector"):
        return True
    return not all(map(is_deleted, now.stored.list_pods(new)))


def _describe_stopped_dns(problems: Problems) -> str:
    names = [one for one in problems.cluster.world.components if one.startswith("coredns/")]
    return "CoreDNS is stopped" if names and problems.outages.stopped.issuperset(names) else ""


def quote_refusal(cluster: Cluster, objects: Sequence[Obj]) -> str:
    """Repeat the error of the learner's last action, if it tried to change one of some objects."""
    actions = get_action_log(cluster).actions
    if not actions or actions[-1] <= cluster.history.setup_end:
        return ""
    later = islice(cluster.trace.iter_from(actions[-1]), MAX_RESPONSE_EVENTS)
    responses = (one.detail for one in later if one.target == "you" and "code" in one.detail)
    response = next((one for one in responses if one.get("method") != "GET"), None)
    if response is None or response["code"] < 400 or "message" not in response:
        return ""
    path, moment = f"{str(response.get('path')).partition('?')[0]}/", cluster.moment()
    for obj in objects:
        kind = moment.row_of(f"{obj['apiVersion']}/{obj['kind']}")
        if path.startswith(f"{build_url(kind, namespace_of(obj), name_of(obj))}/"):
            name = name_subject(get_subject(obj))
            return f"Your last request for {name} was refused: “{response['message']}”"
    return ""
