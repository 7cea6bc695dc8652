"""The verdict on a lookup or a request, which endings, the views and `diagnose` all give."""

from __future__ import annotations

from itertools import takewhile

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.links.record import Miss
from kubelab.api.objects import Obj, controller_of, get, namespace_of
from kubelab.explain import sentences
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.health import routes
from kubelab.explain.health.certificates import NO_REQUEST, explain_handshake
from kubelab.explain.health.links.access import find_access_miss
from kubelab.explain.health.links.requests import find_routing_miss
from kubelab.explain.health.links.walk import find_miss
from kubelab.explain.health.links.wording import add_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.records.actions import FORBIDDEN
from kubelab.explain.records.namesakes import find_homes, get_qualifier
from kubelab.explain.records.permissions import explain_access, name_user, read_access
from kubelab.explain.records.writers import iter_causes
from kubelab.explain.traffic import routing
from kubelab.explain.traffic.dns.outcome import judge_lookup
from kubelab.explain.traffic.dns.record import LookupRecord
from kubelab.explain.traffic.packets import (
    Failure,
    find_service,
    list_consequences,
    name_root_cause,
    shorten,
)
from kubelab.explain.traffic.policies import explain_passage, list_gates
from kubelab.network.addresses import is_address
from kubelab.network.tls import UNRECOGNIZED_NAME
from kubelab.node.kubelet.config_copies import list_lasting_containers
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject

PROXY_ERRORS = (502, 503, 504)


def describe_request(
    cluster: ClusterLike, start: Event, until: int, noun: str = "The request"
) -> Caption:
    """Say what a client that began in `start` had come to by an event, and why if it failed."""
    return judge_request(cluster, start, until, noun)[0]


def judge_request(
    cluster: ClusterLike, start: Event, until: int, noun: str = "The request"
) -> tuple[Caption, Miss | None]:
    """Like `describe_request`, but also return the broken link behind a failure."""
    events = list_consequences(cluster, start, until)
    calls = [one for one in events[1:] if get_depth_change(one) > 0]
    events = [one for one in events if one not in calls]
    end = next(one for one in events[::-1] if one.target == start.target)
    if end.verb == "resolved" and "connects" not in end.detail:
        lookup = next(one for one in events if one.verb == "lookup")
        judged = judge_lookup(LookupRecord.read(cluster, lookup, end.id))
        return judged.caption, judged.miss
    detail, status, cause = end.detail, end.detail.get("status", 0), None
    routed = routing.find_routing(events)
    host = routing.name_destination(routed) if routed else detail.get("host")
    request = f"{noun} to {host or detail.get('name') or detail.get('url')}"
    packets = _list_last_attempt(events, "connects")
    verdicts = [one.detail["verdict"] for one in packets]
    if packets and "answered" not in verdicts and detail.get("error") != "":
        outcome = "is refused" if "error" in detail and verdicts[-1] != "timeout" else "times out"
        verdict = Caption(f"{request} {outcome}", is_failure=True)
        attempt = next(one.detail for one in events[::-1] if "connects" in one.detail)
        problems = Problems(cluster, packets[0].id)
        cause = Failure(problems, packets, attempt["connects"], attempt["port"]).explain()
        cause = (_explain_proxy_error(cluster, events, routed) if routed else None) or cause
        if not routed and (closed := _explain_closed_listener(problems, start, attempt)):
            cause = Caption(closed, "The Gateway does not open the port of an invalid listener.")
    elif handshake := routing.find_handshake(events):
        verdict = Caption(f"{request} fails", is_failure=True)
        cause = _explain_handshake(Problems(cluster, handshake.id), start, events, handshake)
    elif error := detail.get("error") or detail.get("server_error"):
        verdict = Caption(f"{request} fails", f"{error.rstrip('.')}.", is_failure=True)
    elif end is start:
        verdict = Caption(f"{request} gets no response", is_failure=True)
    elif refused := _find_refused_request(cluster, start, end):
        access = read_access(refused)["access"]
        title = f"{noun} to the API server as {name_user(access['user'])} gets HTTP {status}"
        reason = sentences.join_sentences([explain_access(access)])
        verdict = Caption(title, reason, is_failure=True)
    else:
        verdict, cause = _describe_response(cluster, events, request, status, get_responder(end))
    for call in calls[::-1] if verdict.is_failure else ():
        inner, miss = judge_request(cluster, call, end.id, "The server's own request")
        if inner.is_failure:
            return verdict._replace(why=inner.text), miss
    miss = _find_miss(cluster, events, end) if verdict.is_failure else None
    return add_miss(_add_cause(verdict, cause), miss), miss


def _find_miss(cluster: ClusterLike, events: list[Event], end: Event) -> Miss | None:
    """Return the link at which a failed request has stopped: a rule, a packet or a permission."""
    if cluster.history.hides_causes:
        return None
    routed = routing.find_routing(events)
    packets = _list_last_attempt(events, "asks" if routed else "connects")
    if packets and all(one.detail["verdict"] != "answered" for one in packets):
        attempt = next(
            one.detail for one in events[::-1] if one.detail.keys() & {"asks", "connects"}
        )
        address, _, port = attempt.get("asks", "").rpartition(":")
        place = (address, int(port)) if routed else (attempt["connects"], attempt["port"])
        problems = Problems(cluster, packets[0].id)
        return find_miss(problems, Failure(problems, packets, *place).find_problem())
    if routed and ("service" not in routed.detail or routed.detail.get("status") in PROXY_ERRORS):
        return find_routing_miss(Problems(cluster, routed.id), routed.detail)
    if refused := _find_refused_request(cluster, events[0], end):
        return find_access_miss(Problems(cluster, refused.id), refused)
    return None


def _find_refused_request(cluster: ClusterLike, start: Event, end: Event) -> Event | None:
    """Return the event in which RBAC has refused a request."""
    # In a task, finding the account and its roles is the learner's job.
    if end.detail.get("status") != FORBIDDEN or cluster.history.hides_causes:
        return None
    causes = takewhile(lambda one: one.id > start.id, iter_causes(cluster.trace, end))
    request = next((one for one in causes if "grants" in one.detail), None)
    return request if request and not read_access(request)["access"]["is_allowed"] else None


def describe_routed_request(cluster: ClusterLike, routed: Event, until: int) -> Caption:
    """Say how a proxy has responded to a request whose client is not simulated."""
    events = list_consequences(cluster, routed, until)
    status, backend = routing.read_response(routed, events)
    request, server = (
        f"The request to {routing.name_destination(routed)}",
        backend or routed.detail["proxy_pod"],
    )
    return _add_cause(*_describe_response(cluster, events, request, status, server))


def _describe_response(
    cluster: ClusterLike, events: list[Event], request: str, status: int, server: str
) -> tuple[Caption, Caption | None]:
    """Return the verdict on a response, and its cause if a proxy has made it by itself."""
    routed, response = routing.find_routing(events), f"HTTP {status}" if status else "a reply"
    why = _describe_server(cluster, events, routed, status, server)
    # After an error status, the port would read as its cause.
    if status < 400 and not cluster.history.hides_causes:
        why = join_sentences(why, _describe_undeclared_port(cluster, events, server))
    verdict = Caption(f"{request} gets {response}", why, is_failure=status >= 400)
    if routed and "service" not in routed.detail:
        return verdict, _explain_own_response(Problems(cluster, routed.id), routed)
    if routed and status in PROXY_ERRORS:
        return verdict, _explain_proxy_error(cluster, events, routed)
    return verdict, None


def _explain_own_response(problems: Problems, routed: Event) -> Caption:
    """Say why a proxy has chosen no Service, down to the reference that is wrong."""
    cause, detail = routing.explain_own_response(routed), routed.detail
    if rejected := detail.get("rejected"):
        arguments = rejected["service"], rejected["port"], rejected["reason"]
        return cause._replace(title=routes.explain_rejection(problems, *arguments))
    if "route" not in detail and "gateway" in detail and not problems.hides_causes:
        detached = routes.explain_detached_route(problems, detail["gateway"], detail["host"])
        return cause._replace(why=join_sentences(detached, cause.why))
    return cause


def _explain_closed_listener(problems: Problems, start: Event, attempt: Obj) -> str:
    """Say so if a client has connected to the port of a Gateway's rejected listener."""
    moment, host = problems.stored.moment, str(start.detail.get("host", ""))
    key, _ = find_service(moment, attempt["connects"], attempt["port"])
    service = find_object(moment, "Service", key) if key else None
    owner = controller_of(service) if service else None
    if service is None or get(owner, "kind") != "Gateway":
        return ""
    gateway = routes.find_gateway(problems, f"{namespace_of(service)}/{get(owner, 'name')}")
    host = "" if is_address(host) else host
    return (
        routes.explain_closed_listener(problems, gateway, attempt["port"], host) if gateway else ""
    )


def _explain_handshake(
    problems: Problems, start: Event, events: list[Event], handshake: Event
) -> Caption:
    record = handshake.detail["handshake"]
    if UNRECOGNIZED_NAME in record["faults"] and not is_address(record["host"]):
        attempt = next(one.detail for one in events[::-1] if "connects" in one.detail)
        if closed := _explain_closed_listener(problems, start, attempt):
            return Caption(closed, NO_REQUEST)
    return explain_handshake(problems, record)


def _add_cause(verdict: Caption, cause: Caption | None) -> Caption:
    if cause is None:
        return verdict
    return Caption(f"{verdict.title}, because {cause.title}", cause.why, verdict.is_failure)


def get_responder(end: Event) -> str:
    """Return the pod that has made a response, rather than a proxy that has relayed it."""
    return str(end.detail.get("backend") or end.detail.get("answered_by") or "")


def _name_pod(moment: SnapshotLike, key: str) -> str:
    namespace, _, name = key.rpartition("/")
    pod = find_object(moment, "Pod", key) if namespace not in ("", "default") else None
    if pod is None:
        return name
    return get_qualifier(find_homes(moment), namespace, get_workload(pod) or name) + name


def _describe_server(
    cluster: ClusterLike, events: list[Event], routed: Event | None, status: int, server: str
) -> str:
    """Say who has answered, and which rule and which policies have let the request get there."""
    source = f"The response comes from pod {_name_pod(cluster.at(event=events[-1].id), server)}"
    passage = explain_passage(list_gates(events))
    if not passage and any(one.detail.get("unselected") == server for one in events):
        passage = "No NetworkPolicy for incoming traffic selects that pod, so it accepts all."
    if routed is None or "service" not in routed.detail:
        return join_sentences(f"{source}." if server else "", passage)
    if "status" in routed.detail:
        return routing.describe_own_response(routed)
    match = routing.describe_match(routed, has_failed=status >= 400)
    if not routing.read_response(routed, events)[1]:
        return f"The {routing.name_proxy(routed)} answers, because it gets no response. {match}"
    if server == routed.detail["proxy_pod"] or "/" not in server:
        return match
    if status >= 400 and status not in PROXY_ERRORS:
        source += f", not from the {routing.name_proxy(routed)}"
    return join_sentences(f"{source}.", match, passage)


def _describe_undeclared_port(cluster: ClusterLike, events: list[Event], server: str) -> str:
    """Point out that a pod which declares its ports has answered on another one."""
    receipts = (one for one in events if one.verb == "received" and "port" in one.detail)
    receipt = next((one for one in receipts if one.detail.get("pod") == server), None)
    if receipt is None:
        return ""
    pod, port = find_object(cluster.at(event=receipt.id), "Pod", server), receipt.detail["port"]
    containers = list_lasting_containers(pod) if pod else []
    declared = [
        str(get(row, "containerPort")) for one in containers for row in one.get("ports") or ()
    ]
    if not declared or str(port) in declared:
        return ""
    ports = join_names(dict.fromkeys(declared))
    return f"Its program listens on port {port}, although it declares only containerPort {ports}."


def _list_last_attempt(events: list[Event], key: str) -> list[Event]:
    """Return what became of the packets since the last event with a key in its detail."""
    since = max((one.id for one in events if key in one.detail), default=0)
    return [one for one in events if 0 < since <= one.id and "verdict" in one.detail]


def explain_backend(
    problems: Problems, service: str, port: int | str, *, accepts_target_port: bool = False
) -> Caption | None:
    """Say why a proxy finds no pod behind the port of a Service, if there is a reason."""
    name, stored = (
        f"Service {shorten(service)}",
        find_object(problems.stored.moment, "Service", service),
    )
    if reason := routes.explain_reference(
        problems, service, port, accepts_target_port=accepts_target_port
    ):
        return Caption(reason)
    if get(stored, "spec", "externalName"):
        return None
    if service in problems.stored.served:
        return None
    problem = problems.find(Subject("Service", service))
    return Caption(f"{name} has no ready endpoints", name_root_cause(problem))


def _explain_proxy_error(
    cluster: ClusterLike, events: list[Event], routed: Event
) -> Caption | None:
    """Explain an error of an Ingress or a Gateway, as opposed to one of the application."""
    detail, cause = routed.detail, None
    attempts = [one.detail["asks"] for one in events if "asks" in one.detail]
    own = [one for one in events if one.target == routed.target]
    packets = _list_last_attempt(events, "asks")
    if detail.get("status") in PROXY_ERRORS:
        problems = Problems(cluster, routed.id)
        cause = explain_backend(
            problems,
            detail["service"],
            detail["service_port"],
            accepts_target_port=detail["accepts_target_port"],
        )
    elif packets and (own[-1].detail.get("error") or "status" not in own[-1].detail):
        address, _, port = attempts[-1].rpartition(":")
        problems, proxy = Problems(cluster, packets[0].id), f"the {routing.name_proxy(routed)}"
        cause = Failure(problems, packets, address, int(port), proxy).explain()
    if cause and "status" in own[-1].detail:
        return cause._replace(why=join_sentences(cause.why, routing.describe_own_response(routed)))
    return cause
