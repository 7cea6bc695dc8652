"""Read the Services, their endpoints, and the requests that clients have just made.

Requests come from single programs, such as `curl`, and from the ticks of running loads. Without
any, a story's ending knows from its probes which clients have lost or regained a Service.
"""

from __future__ import annotations

from ipaddress import ip_address
from itertools import islice, takewhile
from typing import NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of, labels_of, namespace_of
from kubelab.explain.endings.record import Connection, Reach
from kubelab.explain.health.problems import Problem
from kubelab.explain.index import Index
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.load_counts import DNS_SERVICE as DNS_SERVICE
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.writers import MAX_REQUEST_CAUSES, find_request_start, iter_causes
from kubelab.explain.traffic.deliveries import find_refusal
from kubelab.explain.traffic.loads import get_host, read_switches
from kubelab.explain.traffic.packets import find_service
from kubelab.network.podclient import OUTSIDE
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.trace import Trace
from kubelab.views.architecture_view.facts.load_outlook import Endpoints, Outlook, find_outlook
from kubelab.views.architecture_view.facts.story_state import StoryState
from kubelab.views.core.drawing.evidence import Fact, cite, cite_object, compute, constant

# A request stays visible for this long after it has finished.
WINDOW_NS = 2 * SECOND
MAX_REQUESTS = 50
# Short forms for the reasons of a failed connection that are unclear by themselves.
OBSTACLES: dict[str, str] = {
    Reason.DENIED: "blocked by {name}",
    Reason.CLOSED_PORT: "nothing listens on {port}",
    Reason.NO_SERVER: "its pods do not listen",
    Reason.NO_PORT: "the old port is gone",
    Reason.STALE_RULES: "stale rules on {name}",
    Reason.POWERED_OFF: "{name} is off",
    Reason.SETTING: "misconfigured",
}
# What the clients' card says in place of a count, which may be out of date and varies by chance.
OUTLOOK_NOTES = {
    Reach.ALL: "requests succeed",
    Reach.SOME: "some requests fail",
    Reach.NONE: "all requests fail",
    Reach.UNTESTED: "no count yet",
}


class Flow(TypedDict):
    """Requests from one pod to another. If no pod got them, the server's value is empty."""

    client: Fact
    server: Fact
    failed: bool
    # Whether they went to the pod's own address, so that no Service's rules took part.
    is_direct: bool


class Clients(TypedDict):
    """The latest request, or the latest second of a load, which then has a `load` name."""

    load: str
    title: str
    note: str
    host: str
    # The address behind the host at which requests fail, or have failed during a finished story.
    backend: str
    failed: bool
    fails_lookup: bool
    # The host of another load, whose requests succeed while those of this one fail.
    spared: str
    facts: list[Fact]


class Traffic(NamedTuple):
    """The requests in a picture, newest first, with their flows and each load's outlook."""

    requests: list[Event]
    flows: list[Flow]
    outlooks: dict[str, Outlook]


class Service(TypedDict):
    """A Service, and the pods that are its ready endpoints."""

    name: str
    address: str
    endpoints: list[str]
    count: Fact
    is_external: bool
    is_gone: bool
    # Whether it has no ready endpoints, but terminating ones that still get requests.
    is_draining: bool
    # Whether the story has yet to tell of a new Service's rules, or kube-proxy missed a restore.
    awaits_rules: bool
    # Why clients no longer reach it, in wordings from longest to shortest.
    obstacle: list[str]


def is_finished_request(event: Event) -> bool:
    if event.target == "load":
        return "flows" in event.detail
    is_failed_lookup = event.verb == "resolved" and event.detail.get("program") == "curl"
    is_over = "answered_by" in event.detail or (is_failed_lookup and "error" in event.detail)
    return is_over and event.target.startswith("tools/") and not event.detail.get("for_load")


def list_recent_requests(cluster: ClusterLike, index: Index, moment: int) -> list[Event]:
    """Return the events in which requests have just finished, newest first.

    A load's start stands for its first second, and a load that has stopped has no requests.
    """
    trace, switches = cluster.trace, read_switches(cluster, moment)

    def is_recent(event: Event) -> bool:
        return trace[moment - 1].ns - event.ns <= WINDOW_NS

    def is_current(event: Event) -> bool:
        switch = switches.get(event.detail.get("load", ""))
        return switch is None or (switch.verb == "begin" and switch.id < event.id)

    numbers = islice(index.iter_backward("request", moment), MAX_REQUESTS)
    events = (trace[number - 1] for number in numbers)
    requests = list(filter(is_current, takewhile(is_recent, events)))
    requests += [one for one in switches.values() if one.verb == "begin" and is_recent(one)]
    return sorted(requests, key=lambda one: one.id, reverse=True)


def _has_failed(request: Event) -> bool:
    return bool(request.detail.get("error")) or (request.detail.get("status") or 0) >= 500


def _is_direct(story: StoryState, end: Event, server: str) -> bool:
    """Check whether a request went to localhost or to its server's own address."""
    causes = iter_causes(story.cluster.trace, end, MAX_REQUEST_CAUSES)
    # A server's own calls come between a request's start and its end.
    attempts = (one.detail for one in causes if one.target == end.target)
    port = end.detail.get("port")
    address = next(
        (one["connects"] for one in attempts if "connects" in one and one["port"] == port), ""
    )
    # A pod on the host's network shares its address with the node ports.
    if not address or find_service(story.snapshot, address, port or 0)[0]:
        return False
    rows = get(find_object(story.snapshot, "Pod", server), "status", "podIPs") or ()
    return ip_address(address).is_loopback or any(row["ip"] == address for row in rows)


def find_flows(story: StoryState, requests: list[Event]) -> list[Flow]:
    """Return a flow for each pair of pods between which a request has just finished."""
    flows: list[Flow] = []
    for event in requests:
        if event.target == "load":
            flows += [
                {
                    "client": cite(event, "flows", row, 0),
                    "server": cite(event, "flows", row, 1),
                    "failed": failed,
                    "is_direct": False,
                }
                for row, (*_, failed) in enumerate(event.detail.get("flows", ()))
            ]
        else:
            client, server = cite(event, "pod"), cite(event, "answered_by")
            if refusal := find_refusal(story.cluster.trace, event):
                server = cite(refusal, "refused_by")
            flows.append(
                {
                    "client": client,
                    "server": server,
                    "failed": _has_failed(event),
                    "is_direct": _is_direct(story, event, server["value"] or ""),
                }
            )
    return _merge_flows(flows)


def read_traffic(story: StoryState, index: Index) -> Traffic:
    """Return the latest requests, corrected for what has changed since they were sent."""
    endpoints, cluster = Endpoints(story), story.cluster
    requests = list_recent_requests(cluster, index, story.cut.end)
    # A response from a pod that has gone down since is no longer news.
    requests = [
        one
        for one in requests
        if one.target == "load" or not endpoints.is_down(one.detail.get("answered_by") or "")
    ]
    requests = requests or _list_final_request(story)
    # The user's latest change may have repaired what an earlier request ran into.
    changed = max((one.event for one in story.written.values()), default=0)
    requests = [
        one for one in requests if one.target == "load" or one.id > changed or not _has_failed(one)
    ]
    loads = getattr(cluster.world.components.get("load"), "loads", {})
    # An ending that reports failed requests is drawn with the count that it has used.
    measured = story.ending.clients.traffic if story.ending else None
    is_reported = bool(measured and measured.failing_share)
    flows: list[Flow] = []
    outlooks: dict[str, Outlook] = {}
    for name in dict.fromkeys(one.detail.get("load") for one in requests):
        own = [one for one in requests if one.detail.get("load") == name]
        found = find_flows(story, own)
        if name is not None and name in loads and "flows" in own[0].detail:
            results = {_get_ends(one): one["failed"] for one in found}
            outlook = find_outlook(endpoints, loads[name], own[0], results)
            if is_reported and outlook.reach in (Reach.ALL, Reach.UNTESTED):
                outlook = outlook._replace(reach=None, serving=())
            outlooks[name], found = outlook, _correct_flows(found, outlook)
        flows += found
    return Traffic(requests, _merge_flows(flows), outlooks)


def _get_ends(flow: Flow) -> tuple[str, str]:
    return flow["client"]["value"], flow["server"]["value"]


def _merge_flows(flows: list[Flow]) -> list[Flow]:
    """Keep the first flow between each pair of pods."""
    merged: dict[tuple[str, str], Flow] = {}
    for flow in flows:
        merged.setdefault(_get_ends(flow), flow)
    return list(merged.values())


def _correct_flows(flows: list[Flow], outlook: Outlook) -> list[Flow]:
    """Make a load's flows fail at the pods at which its requests fail now."""
    if outlook.fails_lookup:
        return [one for one in flows if not one["server"]["value"]]
    if outlook.reach is Reach.UNTESTED and not outlook.failing:
        return []
    corrected: list[Flow] = []
    for flow in flows:
        if flow["server"]["value"] in outlook.failing:
            corrected.append({**flow, "failed": True})
        elif outlook.reach is None or not (flow["failed"] or outlook.reach is Reach.NONE):
            corrected.append(flow)
    # A load with few requests may not have tried every endpoint in the last seconds.
    tried = {one["server"]["value"] for one in flows}
    drawn = {one["server"]["value"] for one in corrected}
    corrected += [
        {"client": constant(""), "server": constant(pod), "failed": False, "is_direct": False}
        for pod in outlook.serving
        if pod not in drawn
    ]
    return corrected + [
        {"client": constant(""), "server": constant(pod), "failed": True, "is_direct": False}
        for pod in outlook.failing
        if pod not in tried
    ]


def _list_final_request(story: StoryState) -> list[Event]:
    """Return the user's last request in a story that has ended, however long ago it was."""
    responses = [one for one in story.milestones if one.kind is MilestoneKind.RESPONSE]
    events = [story.cluster.trace[one.event - 1] for one in responses[-1:] if story.ending]
    return list(filter(is_finished_request, events))


def describe_clients(recent: Traffic, story: StoryState) -> Clients | None:
    """Say what clients notice. A lost connection matters more than one request that worked."""
    latest = _summarize_requests(recent) if recent.requests else None
    traffic = story.ending.clients.traffic if story.ending else None
    if latest and latest["load"] and traffic and traffic.origin and traffic.origin.is_indirect:
        latest["backend"] = latest["backend"] or traffic.origin.address
    if latest and latest["failed"] and not latest["load"] and (ending := story.ending):
        # The story has gone on to a result in which nothing is broken.
        is_outdated = ending.headline is not ending.change and not ending.has_breakage
        latest["note"] = "failed earlier" if is_outdated else latest["note"]
    if story.ending is None or (latest and (latest["load"] or latest["failed"])):
        return latest
    probed = story.ending.clients
    news = probed.lost or ([] if latest else probed.restored)
    return _describe_connection(min(news, key=lambda one: one.rank)) if news else latest


def _add_node(title: str, node: str) -> str:
    """Say whose rules a client uses, because its card is drawn apart from the nodes."""
    if node == OUTSIDE:
        return f"{title} outside"
    return f"{title} on {node}" if node else title


def _describe_connection(connection: Connection) -> Clients:
    namespace, _, name = connection.subject.key.partition("/")
    is_lookup, has_failed = connection.subject.key == DNS_SERVICE, connection.problem is not None
    verb = "resolve" if is_lookup else "connect"
    note = f"cannot {verb}" if has_failed else f"{verb}s again"
    return {
        "load": "",
        "title": connection.client.key.rpartition("/")[2]
        if connection.has_called
        else _add_node("Test client", connection.node),
        "note": "sometimes fails" if connection.after is Reach.SOME else note,
        "host": f"{name}.{namespace}",
        "backend": "",
        "failed": has_failed,
        "fails_lookup": is_lookup and has_failed,
        "spared": "",
        "facts": [],
    }


def _describe_obstacle(problem: Problem | None) -> list[str]:
    if problem is None:
        return []
    name = problem.subject.key.rpartition("/")[2]
    form = OBSTACLES.get(problem.reason, problem.reason)
    return [problem.brief, form.format(name=name, port=problem.values.get("port")), "unreachable"]


def _summarize_requests(recent: Traffic) -> Clients:
    """Summarize the newest of some requests, or a load that fails."""
    latest = {event.detail.get("load"): event for event in reversed(recent.requests)}
    cards = {
        name: _describe_request(one, recent.outlooks.get(name or ""))
        for name, one in latest.items()
    }
    failing = next((one for one in cards.values() if one["load"] and one["failed"]), None)
    if failing is None:
        return cards[recent.requests[0].detail.get("load")]
    for name, outlook in recent.outlooks.items():
        is_counted = outlook.reach is None and latest[name].detail["requests"]
        if not cards[name]["failed"] and (is_counted or outlook.reach is Reach.ALL):
            title, note = f"{failing['load']} fails", f"{name} works"
            return {**failing, "title": title, "note": note, "spared": cards[name]["host"]}
    return failing


def _describe_request(event: Event, outlook: Outlook | None) -> Clients:
    """Describe one request, or the start or the latest second of a load."""
    detail = event.detail
    host = str(detail.get("host") or detail.get("name") or "")
    fails_lookup = detail.get("failure") == "dns" or event.verb == "resolved"
    facts: list[Fact] = []
    if event.verb == "begin":
        title, note, failed, host = "Clients", "no reply yet", False, get_host(event)
        # A load that only changes its rate has had replies before.
        note = "rate changed" if detail.get("changed") else note
    elif outlook and outlook.reach:
        title, fails_lookup = _add_node("Clients", outlook.node), outlook.fails_lookup
        note = "cannot resolve" if fails_lookup else OUTLOOK_NOTES[outlook.reach]
        failed = outlook.reach in (Reach.SOME, Reach.NONE)
    elif event.target == "load":
        title = _add_node("Clients", outlook.node if outlook else detail.get("client_node", ""))
        failed = bool(detail["errors"])
        facts = [cite(event, "requests"), cite(event, "errors")]
        note = OUTLOOK_NOTES[Reach.ALL] if detail["requests"] else "no new reply"
        note = f"{detail['errors']} of {detail['requests']} fail" if failed else note
    else:
        title, failed = str(detail.get("pod") or "Client").rpartition("/")[2], _has_failed(event)
        facts = [cite(event, "status")]
        is_own = detail.get("pod") == detail.get("answered_by")
        note = "connects to itself" if is_own else "connects"
        note = f"gets HTTP {detail['status']}" if detail.get("status") else note
        note = "gets an error" if detail.get("error") else note
    return {
        "load": str(detail.get("load", "")),
        "title": title,
        "note": note,
        "host": host,
        "backend": str(detail.get("failed_at", "")),
        "failed": failed,
        "fails_lookup": fails_lookup,
        "spared": "",
        "facts": facts,
    }


def is_primary_slice(endpoint_slice: Obj, service: Obj) -> bool:
    """Rule out a dual-stack Service's second IP family, which lists the same pods again."""
    second = get(service, "spec", "ipFamilies", 1) if get(service, "spec", "selector") else None
    return second is None or endpoint_slice.get("addressType") != second


def list_services(story: StoryState, outages: Outages) -> list[Service]:
    """List the user's Services, after that of the cluster's DNS if that fails."""
    snapshot = story.snapshot
    connections = story.ending.clients.lost if story.ending else []
    lost = {one.subject.key: one.problem for one in reversed(connections)}
    stored = {key_of(one): one for one in snapshot.list("Service")}
    originals = {one.key: obj for one, obj in story.list_originals("Service").items()}
    slices: dict[str, list[Obj]] = {}
    for one in snapshot.list("EndpointSlice"):
        name = labels_of(one).get("kubernetes.io/service-name")
        slices.setdefault(f"{one['metadata'].get('namespace')}/{name}", []).append(one)
    has_told_rules = any(one.kind is MilestoneKind.RULES for one in story.milestones)
    is_before_rules = story.has_begun and not (story.ending or has_told_rules)
    stale = (one for one in outages.stale_objects if one.component.startswith("kube-proxy/"))
    missed = {one.subject.key for one in stale if one.subject.kind == "Service"}
    services: list[Service] = []
    # The oldest Service is usually the one that clients use.
    for name, original in sorted(
        (stored | originals).items(),
        key=lambda item: str(item[1]["metadata"].get("resourceVersion")).zfill(20),
    ):
        obj = stored.get(name, original)
        if name == "default/kubernetes" or (name.startswith("kube-") and name != DNS_SERVICE):
            continue
        own = [one for one in slices.get(name, ()) if is_primary_slice(one, obj)]
        lists = [cite_object(one, "endpoints") for one in own if name in stored]
        rows = [row for fact in lists for row in fact["value"] or ()]
        ready = [row for row in rows if get(row, "conditions", "ready") is not False]
        pods = [get(row, "targetRef", "name") for row in ready]
        external = get(obj, "spec", "externalName")
        service: Service = {
            "name": name,
            "address": str(external or get(obj, "spec", "clusterIP", default="")),
            "endpoints": [f"{namespace_of(obj)}/{pod}" for pod in pods if pod],
            "count": compute("ready endpoints", *lists),
            "is_external": bool(external),
            "is_gone": name not in stored,
            "is_draining": bool(rows and not ready and Endpoints(story).list_used(name)),
            "awaits_rules": (is_before_rules and name not in originals) or name in missed,
            "obstacle": _describe_obstacle(lost.get(name)),
        }
        if name != DNS_SERVICE:
            services.append(service)
        elif not ready or name in lost:
            services.insert(0, service)
    return services


def find_requested_host(trace: Trace, event: Event) -> str:
    """Return the host of the request in which a client or a node handles an event, if any."""
    if not event.target.startswith(("tools/", "kernel/")):
        return ""
    start = event if get_depth_change(event) > 0 else find_request_start(trace, event)
    if start is None or start.verb not in ("curl", "connect"):
        return ""
    return str(start.detail.get("host") or start.detail.get("name") or "")


def is_addressed(service: Service, host: str) -> bool:
    """Check whether a host name or an IP address can stand for a Service."""
    namespace, _, name = service["name"].partition("/")
    return host in (name, service["address"]) or f"{host}.".startswith(f"{name}.{namespace}.")
