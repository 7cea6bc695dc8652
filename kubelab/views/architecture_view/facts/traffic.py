"""Read the Services, their endpoints, and the requests that clients have just made.

Requests come from single programs, such as `curl`, and from the ticks of running loads. Without
any, a story's ending knows from its probes which clients have lost or regained a Service.
"""

from __future__ import annotations

from itertools import islice, takewhile
from typing import TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of, labels_of, namespace_of
from kubelab.explain.endings.record import Connection, Reach
from kubelab.explain.health.problems import Problem
from kubelab.explain.index import Index
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.traffic.loads import get_host, read_switches
from kubelab.network.podclient import OUTSIDE
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.architecture_view.facts.story_state import StoryState
from kubelab.views.core.drawing.evidence import Fact, cite, cite_object, compute

# A request stays visible for this long after it has finished.
WINDOW_NS = 2 * SECOND
MAX_REQUESTS = 50
DNS_SERVICE = "kube-system/kube-dns"
# Short forms for the reasons of a failed connection that are unclear by themselves.
OBSTACLES = {
    "denied": "blocked by {name}",
    "closed port": "nothing listens on {port}",
    "no server": "its pods do not listen",
    "no port": "the old port is gone",
    "stale rules": "stale rules on {name}",
    "powered off": "{name} is off",
    "setting": "misconfigured",
}


class Flow(TypedDict):
    """Requests from one pod to another. If no pod answered, the server's value is empty."""

    client: Fact
    server: Fact
    failed: bool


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
    facts: list[Fact]


class Service(TypedDict):
    """A Service, and the pods that are its ready endpoints."""

    name: str
    address: str
    endpoints: list[str]
    count: Fact
    is_external: bool
    is_gone: bool
    # Whether the story has created it, and has not yet told of kube-proxy's rules.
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


def find_flows(requests: list[Event]) -> list[Flow]:
    """Return a flow for each pair of pods between which a request has just finished."""
    flows: dict[tuple[str, str], Flow] = {}
    for event in requests:
        if event.target == "load":
            found: list[Flow] = [
                {
                    "client": cite(event, "flows", row, 0),
                    "server": cite(event, "flows", row, 1),
                    "failed": failed,
                }
                for row, (*_, failed) in enumerate(event.detail.get("flows", ()))
            ]
        else:
            client, server = cite(event, "pod"), cite(event, "answered_by")
            found = [{"client": client, "server": server, "failed": _has_failed(event)}]
        for flow in found:
            flows.setdefault((flow["client"]["value"], flow["server"]["value"]), flow)
    return list(flows.values())


def list_final_request(story: StoryState) -> list[Event]:
    """Return the user's last request in a story that has ended, however long ago it was."""
    responses = [one for one in story.milestones if one.kind is MilestoneKind.RESPONSE]
    events = [story.cluster.trace[one.event - 1] for one in responses[-1:] if story.ending]
    return list(filter(is_finished_request, events))


def describe_clients(requests: list[Event], story: StoryState) -> Clients | None:
    """Say what clients notice. A lost connection matters more than one request that worked."""
    latest = _summarize_requests(requests) if requests else None
    traffic = story.ending.clients.traffic if story.ending else None
    if latest and latest["load"] and traffic and traffic.origin and traffic.origin.is_indirect:
        latest["backend"] = latest["backend"] or traffic.origin.address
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
        "facts": [],
    }


def _describe_obstacle(problem: Problem | None) -> list[str]:
    if problem is None:
        return []
    name = problem.subject.key.rpartition("/")[2]
    form = OBSTACLES.get(problem.reason, problem.reason)
    return [problem.brief, form.format(name=name, port=problem.values.get("port")), "unreachable"]


def _summarize_requests(requests: list[Event]) -> Clients:
    """Summarize the newest of some requests, or a load that fails."""
    latest = {event.detail.get("load"): event for event in reversed(requests)}
    event = next((one for one in latest.values() if one.detail.get("errors")), requests[0])
    detail = event.detail
    host = str(detail.get("host") or detail.get("name") or "")
    facts: list[Fact] = []
    if event.verb == "begin":
        title, note, failed, host = "Clients", "no reply yet", False, get_host(event)
    elif event.target == "load":
        title = _add_node("Clients", detail.get("client_node", ""))
        failed = bool(detail["errors"])
        facts = [cite(event, "requests"), cite(event, "errors")]
        note = f"{detail['requests']} a second, OK" if detail["requests"] else "no reply yet"
        note = f"{detail['errors']} of {detail['requests']} fail" if failed else note
        working = [name for name, one in latest.items() if name and not one.detail.get("errors")]
        if failed and working and latest[working[0]].detail.get("requests"):
            title, note = f"{detail['load']} fails", f"{working[0]} works"
    else:
        title, failed = str(detail.get("pod") or "Client").rpartition("/")[2], _has_failed(event)
        facts = [cite(event, "status")]
        note = f"gets HTTP {detail['status']}" if detail.get("status") else "connects"
        note = "gets an error" if detail.get("error") else note
    return {
        "load": str(detail.get("load", "")),
        "title": title,
        "note": note,
        "host": host,
        "backend": str(detail.get("failed_at", "")),
        "failed": failed,
        "fails_lookup": detail.get("failure") == "dns" or event.verb == "resolved",
        "facts": facts,
    }


def is_primary_slice(endpoint_slice: Obj, service: Obj) -> bool:
    """Rule out a dual-stack Service's second IP family, which lists the same pods again."""
    second = get(service, "spec", "ipFamilies", 1) if get(service, "spec", "selector") else None
    return second is None or endpoint_slice.get("addressType") != second


def list_services(story: StoryState) -> list[Service]:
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
            "awaits_rules": is_before_rules and name not in originals,
            "obstacle": _describe_obstacle(lost.get(name)),
        }
        if name != DNS_SERVICE:
            services.append(service)
        elif not ready or name in lost:
            services.insert(0, service)
    return services


def is_addressed(service: Service, host: str) -> bool:
    """Check whether a host name or an IP address can stand for a Service."""
    namespace, _, name = service["name"].partition("/")
    return host in (name, service["address"]) or f"{host}.".startswith(f"{name}.{namespace}.")
