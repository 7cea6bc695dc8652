"""Diagnose an Ingress: its controller, its backends, and a request for each of its paths."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain.probes import (
    Client,
    Probe,
    send_probes,
)
from kubelab.network.payloads import Exchange
from kubelab.network.podclient import OUTSIDE
from kubelab.sim.plurals import join_names
from kubelab.tools.oncall.answer import LIKELY, UNKNOWN, Answer
from kubelab.tools.oncall.case import Case, format_about, format_name


def diagnose_ingress(case: Case, ingress: Obj) -> Answer:
    """Check that a controller serves an Ingress, and diagnose its backends."""
    spec, space, reasons = ingress["spec"], namespace_of(ingress), []
    parts: list[Answer] = []
    if not get(ingress, "status", "loadBalancer", "ingress"):
        classes = join_names(map(name_of, case.stored.list_kind("IngressClass")))
        own = spec.get("ingressClassName", "not set")
        reasons.append(
            f"no controller has given it an address (its class is {own}; IngressClasses: {classes})"
        )
    paths = [path for rule in spec.get("rules") or () for path in get(rule, "http", "paths") or ()]
    for backend in (spec.get("defaultBackend"), *(path["backend"] for path in paths)):
        if not (name := get(backend, "service", "name")):
            continue
        port = next(filter(None, get(backend, "service", "port").values()), None)
        if (service := case.find("Service", f"{space}/{name}")) is None:
            reasons.append(f"its backend Service {name} does not exist in the namespace {space}")
            continue
        ports = service["spec"].get("ports") or ()
        if ports and all(port not in (one["port"], one.get("name")) for one in ports):
            listed = join_names(str(one["port"]) for one in ports)
            reasons.append(f"its backend Service {name} has no port {port}, only {listed}")
        parts += case.follow_unhealthy(service)
    about, name = format_about(ingress), format_name(ingress)
    if reasons or parts:
        headline = f"{name} cannot serve all of its rules."
        return Answer(about, "Degraded", headline, tuple(reasons), sure=LIKELY, parts=tuple(parts))
    if case.facts:
        headline = f"{name} has an address, and its backends exist. No request was sent."
        return Answer(about, "Healthy", headline, sure=UNKNOWN)
    results = send_probes(case.cluster.fork(), list(_iter_probes(ingress)))
    for probe, reply, _ in results:
        if isinstance(reply, Exchange) and (reply.error or reply.status >= 400):
            pods = [hop.rule for hop in reply.hops if hop.chain == "endpoint"]
            outcome = reply.error or f"status {reply.status} from {pods[-1]}"
            reasons.append(f"{probe.args[0]} gets {outcome}")
    headline = f"{name} has an address, and {'some ' * bool(reasons)}test requests "
    headline += "fail:" if reasons else "succeed. Their content was not checked."
    state = "Degraded" if reasons else "Healthy"
    return Answer(about, state, headline, tuple(reasons), sure=LIKELY if results else UNKNOWN)


def _iter_probes(ingress: Obj) -> Iterator[Probe]:
    """Yield a request from outside the cluster for each path that is not a pattern."""
    address = ingress["status"]["loadBalancer"]["ingress"][0].get("ip")
    for rule in ingress["spec"].get("rules") or () if address else ():
        host = rule.get("host", address).replace("*", "www")
        for path in (row.get("path", "/") for row in get(rule, "http", "paths") or ()):
            if not set(path) & set("(*$["):
                options = ("GET", (), "", 0.0, True, f"{host}:80:{address}")
                yield Probe(Client(OUTSIDE), "curl", (f"http://{host}{path}", *options))
