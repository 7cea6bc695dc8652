"""Diagnose a Service by sending requests to it on a copy of the cluster.

Each endpoint is first tried from its own node, which no rule can affect. The Service is then tried
from pods, from nodes and, if it is exposed, from outside the cluster.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.api.selectors import selector_from_set
from kubelab.explain.checkup.calls import describe_hidden_failure
from kubelab.explain.checkup.graph.builder import build_graph
from kubelab.explain.checkup.record import find_app
from kubelab.explain.health.clues import name_open_ports
from kubelab.explain.health.doubts import (
    describe_unmapped_ports,
    iter_loopback_servers,
    iter_unknown_port_names,
    list_declared_ports,
)
from kubelab.explain.health.inference import (
    find_selected_workload,
    get_subject,
    is_active,
    is_ready,
)
from kubelab.explain.health.links.services import find_selector_miss
from kubelab.explain.health.links.walk import can_tell
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import RootCause
from kubelab.explain.sentences import to_lower
from kubelab.explain.traffic.own_requests import build_probes, identify_call, list_failures
from kubelab.explain.traffic.probes import (
    Client,
    Probe,
    Result,
    explain_failures,
    find_problem,
    get_client,
    send_probes,
)
from kubelab.explain.traffic.requests import describe_request
from kubelab.network.addresses import join_host_port
from kubelab.network.payloads import Exchange, get_note
from kubelab.network.podclient import OUTSIDE
from kubelab.network.policy import parse_policy
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.tools.oncall.answer import CERTAIN, LIKELY, UNKNOWN, Answer, format_count
from kubelab.tools.oncall.case import Case, format_about, format_name
from kubelab.tools.oncall.clients import DNS_SERVICE, follow_dns, has_dns

# The most endpoints, pods and nodes that take part in a test.
MAX_TESTED = 12
# A rule picks an endpoint at random, so each client sends several requests.
REQUESTS_PER_CLIENT = 4
# kube-proxy writes its rules at most once a second.
SYNC_SECONDS = 1.5


def diagnose_service(case: Case, service: Obj) -> Answer:
    """Report whether a Service's requests succeed and, if not, why."""
    about, name, spec = format_about(service), format_name(service), service["spec"]
    selector = spec.get("selector") if spec.get("type") != "ExternalName" else None
    pods = list(filter(is_active, case.stored.list_pods(service))) if selector else []
    ready = [pod for pod in pods if is_ready(pod) or spec.get("publishNotReadyAddresses")]
    if selector and not pods:
        return _explain_selector(case, service)
    parts = case.follow(*[pod for pod in pods if not is_ready(pod)][:1])
    if selector and not ready:
        headline = f"{name} has no ready endpoints because no matching pod is ready."
        return Answer(about, "NoReadyPods", headline, parts=parts)
    headline = f"{name} has {len(ready)} of {format_count(len(pods), 'endpoint')} ready."
    if not selector:
        headline = f"{name} has no selector, so Kubernetes does not manage its endpoints."
    if alias := spec.get("externalName"):
        headline = f"{name} is an alias for {alias}."
    answer = Answer(about, "Healthy" if selector else "NoSelector", headline, parts=parts)
    if reasons := tuple(iter_unknown_port_names(service, ready)):
        return answer._replace(state="Degraded", reasons=reasons)
    policies = [
        policy.key
        for policy in map(
            parse_policy, case.stored.moment.list("NetworkPolicy", namespace_of(service))
        )
        if policy.ingress is not None and any(policy.pods.matches(labels_of(pod)) for pod in ready)
    ]
    if policies:
        note = f"NetworkPolicies decide which clients can reach them: {join_names(policies)}."
        answer = answer._replace(notes=(note,), sure=LIKELY)
    if case.facts is None:
        return _test_service(case, service, answer)
    note = "No request was sent, because a copy does not run the real applications."
    reasons = tuple(_check_port_numbers(service, ready))
    return answer._replace(reasons=reasons, notes=(*answer.notes, note), sure=UNKNOWN)


def _explain_selector(case: Case, service: Obj) -> Answer:
    selector = service["spec"]["selector"]
    text = ",".join(f"{key}={value}" for key, value in selector.items())
    headline = (
        f"{format_name(service)} has no endpoints because no pod matches the selector {text}."
    )
    if workload := find_selected_workload(case.stored, service):
        return Answer(format_about(service), "NoPods", headline, parts=case.follow(workload))
    # Unlike other links, this one is told in a task too, as `kubectl get --show-labels` would.
    miss = find_selector_miss(case.problems, service)
    reasons = (describe_miss(miss),) if miss else ()
    return Answer(format_about(service), "NoPods", headline, reasons)


def _check_port_numbers(service: Obj, pods: list[Obj]) -> Iterator[str]:
    declared = {one["containerPort"] for pod in pods for one in list_declared_ports(pod)}
    for port in service["spec"].get("ports") or ():
        if (
            isinstance(target := port.get("targetPort"), int)
            and declared
            and target not in declared
        ):
            known = join_names(map(str, sorted(declared)))
            yield f"the targetPort {target} may be wrong, because its pods declare only {known}"


def _list_endpoints(twin: ClusterLike, service: Obj) -> Iterator[tuple[Obj, str, Obj]]:
    """Yield each ready endpoint with its address and one of its ports."""
    selector = f"kubernetes.io/service-name={name_of(service)}"
    for one in twin.moment().list("EndpointSlice", namespace_of(service), selector):
        for row in one.get("endpoints") or ():
            for port in one.get("ports") or ():
                if get(row, "conditions", "ready") is not False and port.get("port"):
                    yield row, row["addresses"][0], port


def _test_service(case: Case, service: Obj, answer: Answer) -> Answer:
    twin, spec = case.cluster.fork(), service["spec"]
    twin.run(SYNC_SECONDS)
    endpoints = list(_list_endpoints(twin, service))[: 2 * MAX_TESTED]
    nodes = [Client(name_of(node)) for node in case.stored.list_kind("Node")][:MAX_TESTED]
    clients = _choose_clients(case, service)
    reasons, errors, doubts = _test_endpoints(case, twin, service, endpoints)
    if not endpoints and spec.get("ports") and spec.get("type") != "ExternalName":
        reasons.append("no EndpointSlice lists a ready endpoint for it")
    probes = list(_iter_probes(case, service, endpoints, [*clients, *nodes])) if endpoints else []
    if has_dns(case) and key_of(service) != DNS_SERVICE:
        host = f"{name_of(service)}.{namespace_of(service)}"
        own = [one for one in clients if not one.pod.startswith("kube-system/")]
        probes += [Probe(client, "resolve", (host,)) for client in own or nodes]
    results = [
        result
        for result in send_probes(twin, probes)
        # Policies rarely allow for nodes.
        if not (result.is_denied and result.probe.client in nodes and clients)
    ]
    if strangers := _find_strangers(case, service, results):
        results = [result for result in results if result.probe.client not in strangers]
        note = (
            f"A NetworkPolicy keeps out {join_names(map(str, strangers))}, "
            "but lets in every workload that is known to call this Service."
        )
        answer = answer._replace(notes=(*answer.notes, note))
    answer = answer._replace(root_cause=_find_root_cause(case, service, results))
    # The closed ports have been reported.
    results = [result for result in results if not (reasons and result.has_arrived)]
    groups = explain_failures(twin, results)
    for why, group in groups.items():
        senders = join_names(dict.fromkeys(str(result.probe.client) for result in group))
        reasons.append(f"from {senders}: {why}")
    if spec.get("type") == "LoadBalancer" and not get(service, "status", "loadBalancer", "ingress"):
        problem = case.problems.find_for(service)
        reasons.append(problem.root.text if problem else "no load balancer has given it an address")
    failed = [result for group in groups.values() for result in group]
    answer = answer._replace(parts=answer.parts + follow_dns(case, failed))
    proxies = [twin.world.components.get(f"kube-proxy/{one.probe.client.node}") for one in failed]
    if down := [proxy.node for proxy in proxies if proxy and proxy.stopped and proxy.in_pod]:
        reasons.append(f"no pod runs kube-proxy on {join_names(dict.fromkeys(down))}")
        if daemon_set := case.find("DaemonSet", "kube-system/kube-proxy"):
            answer = answer._replace(parts=answer.parts + case.follow_unhealthy(daemon_set))
    if not reasons:
        return _conclude(case, service, answer, results, errors, doubts)
    # A policy, or a pod's own name server, may be working as intended.
    passed = {one.probe.client for one in results if one.probe.program == "connect"}
    passed -= {one.probe.client for one in failed}
    allowed = [str(client) for client in clients if client in passed]
    is_policy = bool(failed) and all(one.is_denied or one.uses_other_dns for one in failed)
    is_policy &= not (answer.root_cause and answer.root_cause.reason == Reason.SETTING)
    notes = (f"Connections from {join_names(allowed)} succeed.",) if allowed and is_policy else ()
    return answer._replace(
        state="Degraded" if answer.state == "Healthy" else answer.state,
        says=f"{answer.says} Test requests fail:",
        reasons=(*reasons[:6], *errors, *doubts),
        notes=notes + ("Only you know whether that is intended.",) * is_policy,
        sure=LIKELY if is_policy or "externalName" in spec else CERTAIN,
    )


def _find_strangers(case: Case, service: Obj, results: list[Result]) -> list[Client]:
    """Return the pods that a policy keeps out, if each known caller was tested and gets through."""
    denied = dict.fromkeys(one.probe.client for one in results if one.is_denied)
    if not (denied and all(one.pod for one in denied) and can_tell(case.problems)):
        return []
    graph, name = build_graph(case.problems, (), marks_causes=False), get_subject(service)
    homes = {find_app(case.stored, get_subject(one)) for one in case.stored.list_pods(service)}
    callers = {one.source for one in graph.arrows if one.target == name or one.target in homes}

    def find_apps(clients: Iterable[Client]) -> set[Subject]:
        return {find_app(case.stored, Subject("Pod", one.pod)) for one in clients if one.pod}

    allowed = find_apps(one.probe.client for one in results) - find_apps(denied)
    return list(denied) if callers and callers <= allowed else []


def _find_root_cause(case: Case, service: Obj, results: list[Result]) -> RootCause | None:
    """Return what a client runs into first: it looks up the name, and then uses the ClusterIP."""
    failed = [result for result in results if result.has_failed]
    address = service["spec"].get("clusterIP")
    failed.sort(
        key=lambda one: (one.uses_other_dns, not one.failed_lookup, address not in one.probe.args)
    )
    if not failed:
        return None
    return find_problem(case.problems, failed[0], get_subject(service)).root_cause


def _conclude(
    case: Case,
    service: Obj,
    answer: Answer,
    results: list[Result],
    errors: list[str],
    doubts: list[str],
) -> Answer:
    """Complete the answer for a Service to which no test connection has failed."""
    clients = dict.fromkeys(result.probe.client for result in results)
    if not clients:
        return answer._replace(notes=(*answer.notes, "No request could be sent."), sure=UNKNOWN)
    counts = [
        format_count(sum(bool(one.pod) for one in clients), "pod"),
        format_count(sum(not one.pod and one.node != OUTSIDE for one in clients), "node"),
        *(str(one) for one in clients if one.node == OUTSIDE),
    ]
    note = f"Test requests from {join_names(counts)} succeed. Their content was not checked."
    if case.serves_load_badly(service):
        note = f"Test connections from {join_names(counts)} open."
    if errors:
        note = f"Connections from {join_names(counts)} open, but requests to the application fail."
        answer, doubts = answer._replace(state="Degraded"), errors + doubts
    return answer._replace(
        says=answer.says + " However:" * bool(doubts),
        reasons=tuple(doubts),
        notes=(note, *answer.notes),
        sure=LIKELY if doubts else answer.sure,
    )


def _test_endpoints(
    case: Case, twin: ClusterLike, service: Obj, endpoints: Sequence[tuple[Obj, str, Obj]]
) -> tuple[list[str], list[str], list[str]]:
    """Try each endpoint from its own node. Return the failures, HTTP errors and doubts."""
    reasons, errors, doubts = list[str](), list[str](), list[str]()
    closed: dict[str, list[Obj]] = {}
    probes: dict[Probe, Obj] = {}
    for row, address, port in endpoints:
        pod = case.find("Pod", f"{namespace_of(service)}/{get(row, 'targetRef', 'name')}")
        if pod is None or not row.get("nodeName"):
            continue
        if f"kernel/{row['nodeName']}" in case.problems.outages.stopped:
            reasons.append(f"{name_of(pod)} is an endpoint, but {row['nodeName']} is powered off")
        client, protocol = Client(row["nodeName"]), port.get("protocol", "TCP")
        if protocol == "TCP":
            reasons += iter_loopback_servers(twin, pod, port["port"])
        doubts += describe_unmapped_ports(service, pod).values()
        probes[Probe(client, "connect", (address, port["port"], protocol))] = pod
        if protocol == "TCP" and key_of(service) != DNS_SERVICE:
            probes[Probe(client, "curl", (f"http://{join_host_port(address, port['port'])}",))] = (
                pod
            )
    results = send_probes(twin, list(probes))
    answered = {one.probe for one in results}
    for probe, pod in probes.items():
        if probe not in answered and probe.program == "curl":
            if f"kernel/{probe.client.node}" not in case.problems.outages.stopped:
                errors.append(f"{name_of(pod)} gives no response to GET /")
    for probe, reply, events in results:
        assert isinstance(reply, Exchange)
        pod = probes[probe]
        if probe.program == "connect" and reply.error:
            closed.setdefault(f"{probe.args[1]}/{probe.args[2]}", []).append(pod)
        elif get_note(reply.payload):
            doubts.append("a stand-in answers for its image, so the real program was not tested")
        elif reply.status >= 500 or reply.status == 403:
            errors.append(f"{name_of(pod)} answers GET / with status {reply.status}")
            errors += _follow_calls(case, twin, events)
        elif reply.error and (calls := _follow_calls(case, twin, events)):
            errors += [f"{name_of(pod)} gives no response to GET /", *calls]
    for target, pods in closed.items():
        names = join_names(map(name_of, pods))
        reasons.append(f"nothing listens on the targetPort {target} in {names}, which it selects")
        reasons.append(f"{name_of(pods[0])} listens on {name_open_ports(twin, pods[0])}")
    return (
        list(dict.fromkeys(reasons)),
        list(dict.fromkeys(errors))[:4],
        list(dict.fromkeys(doubts))[:3],
    )


def _follow_calls(case: Case, twin: ClusterLike, events: list[Event]) -> list[str]:
    """Say why a request that a server has made for a test request fails, down to its root."""
    calls = [one for one in events[1:] if get_depth_change(one) > 0]
    for call in reversed(calls) if can_tell(case.problems) else ():
        verdict = describe_request(twin, call, len(twin.trace), "The server's own request")
        pod = case.find("Pod", call.detail.get("pod", ""))
        if verdict.is_failure and pod and identify_call(call):
            # The server may have given up before its call's lookup or connection did.
            for result in list_failures(twin, build_probes(pod, [call])):
                start, end = result.events[0], result.events[-1].id
                verdict = describe_request(twin, start, end, "The server's own request")
        if verdict.is_failure:
            hidden = describe_hidden_failure(case.problems, pod, call) if pod else ""
            return [hidden or to_lower(verdict.text).removesuffix(".")]
    return []


def _choose_clients(case: Case, service: Obj) -> list[Client]:
    """Choose running pods that differ in their labels or node, preferably the user's own."""
    backends = case.stored.list_pods(service) if service["spec"].get("selector") else []
    pods = [
        pod
        for pod in case.stored.list_kind("Pod")
        if is_active(pod) and get(pod, "status", "podIP") and pod not in backends
    ]
    own = [pod for pod in pods if namespace_of(pod) != "kube-system"]
    own.sort(key=lambda pod: namespace_of(pod) != namespace_of(service))
    kinds: dict[tuple[object, ...], Obj] = {}
    for pod in own or [pod for pod in pods if not get(pod, "spec", "hostNetwork")]:
        kinds.setdefault((namespace_of(pod), pod["spec"]["nodeName"], *labels_of(pod).items()), pod)
    return [get_client(pod) for pod in kinds.values()][:MAX_TESTED]


def _iter_probes(
    case: Case, service: Obj, endpoints: Sequence[tuple[Obj, str, Obj]], clients: list[Client]
) -> Iterator[Probe]:
    spec = service["spec"]
    inside = [(address, one["port"], one.get("protocol", "TCP")) for _, address, one in endpoints]
    inside, outside = inside[:REQUESTS_PER_CLIENT], []
    hosts = [row.get("ip") for row in get(service, "status", "loadBalancer", "ingress", default=())]
    for port in spec.get("ports") or () if spec.get("clusterIP") != "None" else ():
        protocol = port.get("protocol", "TCP")
        inside += [(spec["clusterIP"], port["port"], protocol)] * REQUESTS_PER_CLIENT
        outside += [(host, port["port"], protocol) for host in hosts if host] * REQUESTS_PER_CLIENT
        # A load balancer avoids the nodes that would drop its traffic.
        for node in (
            case.stored.list_kind("Node")[:MAX_TESTED] if spec["type"] == "NodePort" else ()
        ):
            rows = get(node, "status", "addresses", default=())
            addresses = [row["address"] for row in rows if row["type"] == "InternalIP"]
            outside += [(address, port["nodePort"], protocol) for address in addresses[:1]]
    yield from (Probe(client, "connect", target) for client in clients for target in inside)
    yield from (Probe(Client(OUTSIDE), "connect", target) for target in outside)


def list_services_for(case: Case, pod: Obj) -> list[Obj]:
    """Return the Services that select a pod, or that are named after it and select nothing."""
    return [
        service
        for service in case.stored.moment.list("Service", namespace_of(pod))
        if (selector := get(service, "spec", "selector"))
        and (
            selector_from_set(selector).matches(labels_of(pod))
            or (name_of(service) in labels_of(pod).values() and not case.stored.list_pods(service))
        )
    ][:3]
