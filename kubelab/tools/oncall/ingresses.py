"""Diagnose an Ingress: its controller, its backends, and a request for each of its paths."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.addons.ingress.nginx import find_controller
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.health import routes
from kubelab.explain.traffic.probes import (
    Client,
    Probe,
    explain_failure,
    send_probes,
)
from kubelab.network.payloads import Exchange
from kubelab.network.podclient import OUTSIDE
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject
from kubelab.tools.oncall.answer import LIKELY, UNKNOWN, Answer
from kubelab.tools.oncall.case import Case, format_about, format_name
from kubelab.tools.oncall.services import SYNC_SECONDS

WEB_PORTS = (80, 443)


def format_fault(fault: routes.RouteFault) -> str:
    return f"it cannot serve {fault.address}, because {fault.reason}"


def diagnose_ingress(case: Case, ingress: Obj) -> Answer:
    """Check that a controller serves an Ingress, and diagnose its backends."""
    spec, space, reasons = ingress["spec"], namespace_of(ingress), []
    parts: list[Answer] = []
    controller = find_controller(case.cluster.world, key_of(ingress))
    addresses = get(ingress, "status", "loadBalancer", "ingress")
    if not (controller or addresses):
        classes = join_names(map(name_of, case.stored.list_kind("IngressClass")))
        own = spec.get("ingressClassName", "not set")
        reasons.append(
            f"no controller has given it an address (its class is {own}; IngressClasses: {classes})"
        )
    is_lenient = routes.accepts_target_port(case.problems, ingress)
    for _, key, port, _ in routes.list_backends(ingress):
        name = key.partition("/")[2]
        if (service := case.find("Service", key)) is None:
            place = case.problems.locate_missing(Subject("Service", key))
            place = place or f" in the namespace {space}"
            reasons.append(f"its backend Service {name} does not exist{place}")
            continue
        ports = service["spec"].get("ports") or ()
        if ports and routes.lacks_port(service, port, accepts_target_port=is_lenient):
            listed = join_names(str(one["port"]) for one in ports)
            reasons.append(f"its backend Service {name} has no port {port}, only {listed}")
        parts += case.follow_unhealthy(service)
    reasons += map(format_fault, routes.list_certificate_faults(case.problems, ingress))
    about, name = format_about(ingress), format_name(ingress)
    if reasons or parts:
        headline = f"{name} cannot serve all of its rules."
        return Answer(about, "Degraded", headline, tuple(reasons), sure=LIKELY, parts=tuple(parts))
    if case.facts:
        headline = f"{name} has an address, and its backends exist. No request was sent."
        return Answer(about, "Healthy", headline, sure=UNKNOWN)
    # As in the terminal, a host leads to its controller. The published address can be 127.0.0.1.
    if controller:
        ports = controller.http_port, controller.https_port
        probes = _iter_probes(ingress, Client(controller.node), controller.address, ports)
    else:
        probes = _iter_probes(ingress, Client(OUTSIDE), addresses[0].get("ip", ""), WEB_PORTS)
    twin = case.cluster.fork()
    twin.run(SYNC_SECONDS)
    results = send_probes(twin, list(probes))
    for result in results:
        status = result.reply.status if isinstance(result.reply, Exchange) else 0
        if result.has_failed or status >= 400:
            reasons.append(f"{result.probe.args[0]}: {explain_failure(twin, result)}")
    address = "has an address, and" if addresses else "has no address yet. It is served, and"
    headline = f"{name} {address} {'some ' * bool(reasons)}test requests "
    headline += "fail:" if reasons else "succeed. Their content was not checked."
    if not reasons and case.serves_load_badly(ingress):
        headline = f"{name} {address} test connections open."
    state = "Degraded" if reasons else "Healthy"
    return Answer(about, state, headline, tuple(reasons), sure=LIKELY if results else UNKNOWN)


def _iter_probes(
    ingress: Obj, client: Client, address: str, ports: tuple[int, int]
) -> Iterator[Probe]:
    """Yield a request for each path that is not a pattern."""
    for rule in ingress["spec"].get("rules") or () if address else ():
        host = rule.get("host", address).replace("*", "www")
        # Over HTTP, an Ingress with TLS would only redirect.
        scheme, port = ("https", ports[1]) if ingress["spec"].get("tls") else ("http", ports[0])
        server = host if port in WEB_PORTS else f"{host}:{port}"
        for path in (row.get("path", "/") for row in get(rule, "http", "paths") or ()):
            if not set(path) & set("(*$["):
                options = ("GET", (), "", 0.0, True, f"{host}:{port}:{address}")
                yield Probe(client, "curl", (f"{scheme}://{server}{path}", *options))
