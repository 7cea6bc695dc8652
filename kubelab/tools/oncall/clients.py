"""Test a pod as a client: repeat its recent requests on a copy, and follow failures into DNS."""

from __future__ import annotations

from kubelab.api.objects import Obj, namespace_of
from kubelab.explain.checkup.calls import describe_hidden_failure
from kubelab.explain.health.inference import is_active
from kubelab.explain.traffic.own_requests import (
    build_probes,
    list_failures,
    list_recent_calls,
    recall_failure,
)
from kubelab.explain.traffic.packets import find_service
from kubelab.explain.traffic.probes import (
    Probe,
    Result,
    explain_failure,
    get_client,
)
from kubelab.tools.oncall.answer import Answer
from kubelab.tools.oncall.case import Case

DNS_SERVICE = "kube-system/kube-dns"


def has_dns(case: Case) -> bool:
    return bool(case.find("Service", DNS_SERVICE) or case.find("Deployment", "kube-system/coredns"))


def follow_dns(case: Case, failed: list[Result]) -> tuple[Answer, ...]:
    """Diagnose the cluster's DNS if it has left a lookup unanswered."""
    lookups = [one.failed_lookup for one in failed if not (one.is_denied or one.uses_other_dns)]
    if not any(not step.origin for one in lookups if one for step in one.steps):
        return ()
    if service := case.find("Service", DNS_SERVICE):
        return case.follow_unhealthy(service)
    return (Answer(f"service/{DNS_SERVICE}", "NoPods", f"service {DNS_SERVICE} does not exist."),)


def replay_requests(
    case: Case, pod: Obj, *, test_dns: bool = False
) -> tuple[tuple[str, ...], tuple[Answer, ...]]:
    """Repeat a pod's recent requests. Return why some fail, and diagnoses of their Services."""
    if case.facts is not None:
        return (), ()
    calls = list_recent_calls(case.cluster, pod)
    if not is_active(pod):
        if failure := recall_failure(case.cluster, calls):
            failure = describe_hidden_failure(case.problems, pod, calls[0]) or failure
        return (f"when it ran: {failure}",) if failure else (), ()
    client = get_client(pod)
    probes = build_probes(pod, calls)
    uses_cluster_dns = pod["spec"].get("dnsPolicy") != "Default"
    if test_dns and uses_cluster_dns and has_dns(case) and namespace_of(pod) != "kube-system":
        probes.append(Probe(client, "resolve", ("kubernetes.default.svc",)))
    if not probes:
        return (), ()
    twin = case.cluster.fork()
    failed = list_failures(twin, probes)
    parts = follow_dns(case, failed)
    for result in failed:
        for detail in (one.detail for one in result.events if "connects" in one.detail):
            key, _ = find_service(case.stored.moment, detail["connects"], detail["port"])
            if key and not result.is_denied and (service := case.find("Service", key)):
                parts += case.follow_unhealthy(service)
    reasons = (
        describe_hidden_failure(case.problems, pod, one.events[0]) or explain_failure(twin, one)
        for one in failed
    )
    return tuple(dict.fromkeys(reasons)), parts
