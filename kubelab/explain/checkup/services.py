"""Detect the Services that cannot serve their clients, although their pods are Ready."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from kubelab.api.helpers.links.record import Link
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.explain.checkup.record import Concern, Harm, build_concern
from kubelab.explain.health import doubts
from kubelab.explain.health.inference import get_subject, is_ready
from kubelab.explain.health.links.requests import find_subdomain_miss
from kubelab.explain.health.links.services import find_target_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.holds import name_subject


def iter_service_doubts(problems: Problems) -> Iterator[Concern]:
    """Yield the settings that keep requests from reaching the Ready pods of each Service."""
    for service in problems.stored.list_kind("Service"):
        if namespace_of(service) != "kube-system":
            yield from iter_doubts(problems, service)


def iter_doubts(problems: Problems, service: Obj, port: int = 0) -> Iterator[Concern]:
    """Yield those findings for one Service or for one of its ports, beginning with the surest."""
    if not get(service, "spec", "selector"):
        return
    # A program that is still starting has no open port yet.
    pods = list(filter(is_ready, problems.stored.list_pods(service)))
    if not pods:
        return
    subject, pod = get_subject(service), pods[0]
    name = name_subject(subject)
    build = partial(build_concern, problems, Harm.UNREACHABLE, subject, about=[get_subject(pod)])
    rows = [one for one in get(service, "spec", "ports") or () if port in (0, one["port"])]
    for row in rows:
        if target := doubts.find_target_port(row, pod):
            for text in doubts.iter_loopback_servers(problems.cluster, pod, target):
                yield build(f"loopback {target}", text)
    narrowed = Obj(service, spec=Obj(service["spec"], ports=rows))
    if miss := find_target_miss(problems, service, port):
        # A stand-in for an unknown image may lack a port that the real program opens.
        is_usual = miss.link is Link.LISTENER
        text = f"a port of {name} leads to no program"
        yield build(miss.link, text, miss=miss, is_quiet=is_usual)
    elif text := next(doubts.iter_unknown_port_names(narrowed, pods), ""):
        # The selector may match the pods of several apps, none of which has that name.
        yield build(Link.PORT_NAME, f"in {name}, {text}")
    if miss := find_subdomain_miss(problems.stored, service):
        yield build(miss.link, f"the pods of {name} have no DNS names", miss=miss)
    for number, text in doubts.describe_unmapped_ports(service, pod).items():
        yield build(f"unmapped {number}", text, is_quiet=True)
    for text in doubts.iter_unserved_nodes(problems, service, pods):
        yield build("local policy", text, is_quiet=True)
