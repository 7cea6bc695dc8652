"""What an ending says about an Ingress or a NetworkPolicy that the user has written."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Fact
from kubelab.explain.health.inference import is_active
from kubelab.explain.traffic.requests import explain_backend
from kubelab.network.policy import parse_policy
from kubelab.sim.records.reasons import Subject

# With these annotations, a rule's requests do not simply go to its Service.
DIVERSIONS = ("canary", "permanent-redirect", "temporal-redirect")


def list_backends(ingress: Obj | None) -> list[tuple[str, str, int | str]]:
    """Return the address, the Service and the port of each rule, and of the default backend."""
    backends = [
        (f"{get(rule, 'host') or ''}{get(row, 'path') or '/'}", get(row, "backend", "service"))
        for rule in get(ingress, "spec", "rules") or ()
        for row in get(rule, "http", "paths") or ()
    ]
    backends.append(("unmatched requests", get(ingress, "spec", "defaultBackend", "service")))
    return [
        (
            address,
            get(service, "name"),
            get(service, "port", "number") or get(service, "port", "name"),
        )
        for address, service in backends
        if service
    ]


def list_unserved_facts(story: Comparison, subject: Subject, ingress: Obj) -> tuple[Fact, ...]:
    """Return why no controller serves an Ingress, or nothing if one does."""
    from kubelab.addons.ingress.nginx import find_controller, get_class

    if find_controller(story.cluster.world, subject.key):
        return ()
    classes, own = list(map(name_of, story.now.list_kind("IngressClass"))), get_class(ingress)
    causes = []
    if classes and own not in classes:
        causes.append(Fact("other class" if own else "no class", {"name": own, "names": classes}))
    if not get(ingress, "status", "loadBalancer", "ingress"):
        return Fact("no controller"), *causes
    return (Fact("unserved"), *causes) if causes else ()


def list_route_facts(story: Comparison, subject: Subject, ingress: Obj) -> list[Fact]:
    """Return where each rule leads. Those that lead nowhere come first, and then the new ones."""
    from kubelab.addons.ingress.nginx import find_controller
    from kubelab.addons.ingress.rules import get_annotation

    is_diverted = any(get_annotation(ingress, name) for name in DIVERSIONS)
    if is_diverted or not find_controller(story.cluster.world, subject.key):
        return []
    earlier = list_backends(story.before.find(subject))
    broken, working = [], []
    for address, name, port in sorted(list_backends(ingress), key=lambda one: one in earlier):
        values = {"address": address, "name": name, "port": port}
        if cause := explain_backend(story.now.problems, f"{namespace_of(ingress)}/{name}", port):
            broken.append(Fact("dead route", {**values, "reason": cause.title}))
        else:
            working.append(Fact("route", values))
    return broken + working


def iter_policy_facts(story: Comparison, obj: Obj) -> Iterator[Fact]:
    """Yield how many pods a NetworkPolicy selects."""
    policy = parse_policy(obj)
    pods = [one for one in story.now.list_kind("Pod") if namespace_of(one) == policy.namespace]
    count = sum(is_active(one) and policy.pods.matches(labels_of(one)) for one in pods)
    yield Fact("guards" if count else "guards nothing", {"count": count})
    if not count and not policy.pods.empty:
        yield Fact(
            "unmatched selector", {"namespace": policy.namespace, "selector": str(policy.pods)}
        )
