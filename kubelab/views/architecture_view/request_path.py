"""Find the story's request that an Ingress or a NetworkPolicy has decided, and the way it took."""

from __future__ import annotations

from typing import TypedDict

from kubelab.api.objects import Obj, get, key_of
from kubelab.explain import routing
from kubelab.explain.milestone_kinds import MilestoneKind
from kubelab.explain.packets import find_service, list_consequences
from kubelab.explain.past import split_name
from kubelab.explain.policies import list_gates
from kubelab.explain.requests import get_responder
from kubelab.explain.writers import find_request_start
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.kernel import Event
from kubelab.views.architecture_view.story_state import StoryState
from kubelab.views.architecture_view.traffic import Clients
from kubelab.views.core.drawing.rule_table import RuleTable
from kubelab.views.core.inspection.rule_tables import build_policy_table, build_route_table

REQUEST_KINDS = (MilestoneKind.RESPONSE, MilestoneKind.NOT_DELIVERED, MilestoneKind.RESOLVED)


class RequestPath(TypedDict):
    """A request from its client to the pod that it was meant for, as far as it came.

    Attributes:
        address: What the client asked for.
        proxy: The pod that has applied the `routes`.
        guarded: The pod that the `policies` select, which is the sender if `is_egress`.
        server: The pod that the request has reached, or at which a policy has dropped it.
        answer: What that pod has made of it.
    """

    client: str
    address: str
    result: str
    has_failed: bool
    routes: RuleTable | None
    proxy: str
    service: str
    policies: RuleTable | None
    guarded: str
    is_egress: bool
    server: str
    answer: str


def find_path(story: StoryState, clients: Clients | None) -> RequestPath | None:
    """Return the user's latest request in a story, or else the ending's test connection."""
    trace, start = story.cluster.trace, None
    if story.ending and story.ending.change.request:
        start = trace[story.ending.change.request - 1]
    elif told := [one for one in story.milestones if one.kind in REQUEST_KINDS]:
        start = find_request_start(trace, trace[told[-1].event - 1])
    return _read_request(story, start) if start else _read_probe(story, clients)


def _build_path(gate: Obj | None, sender: str = "client") -> RequestPath:
    is_egress = bool(gate and gate["direction"] == "egress")
    path = RequestPath(
        client="",
        address="",
        result="",
        has_failed=False,
        routes=None,
        proxy="",
        service="",
        policies=None,
        guarded="",
        is_egress=is_egress,
        server="",
        answer="",
    )
    if gate:
        path["policies"], path["guarded"] = build_policy_table(gate, sender), gate["pod"]
        path["has_failed"] = not gate["passed"]
        if gate["passed"] or not is_egress:
            path["server"] = gate["peer"] if is_egress else gate["pod"]
    return path


def _read_request(story: StoryState, start: Event) -> RequestPath | None:
    events = list_consequences(story.cluster, start, story.cut.end)
    calls = [one for one in events[1:] if get_depth_change(one) > 0]
    events = [one for one in events if one not in calls]
    end = next(one for one in reversed(events) if one.target == start.target)
    status, error = end.detail.get("status", 0), end.detail.get("error")
    for call in calls[::-1] if error or status >= 400 else ():
        inner = _read_request(story, call)
        if inner and inner["has_failed"]:
            return inner
    routed, gates = routing.find_routing(events), list_gates(events)
    if routed and "asks" not in routed.detail:
        gates = []
    if not (routed or gates):
        return None
    path = _build_path(gates[-1] if gates else None, "proxy" if routed else "client")
    path["client"] = split_name(start.detail["pod"])[1] or "You"
    path["address"] = str(start.detail.get("host") or start.detail.get("name"))
    path["result"] = _describe_result(end)
    path["has_failed"] |= bool(error) or status >= 400
    attempts = [one.detail for one in events if "connects" in one.detail]
    if routed:
        path["routes"], path["proxy"] = build_route_table(events), routed.detail["proxy_pod"]
        path["address"] = routed.detail["host"] + routed.detail["path"]
        path["service"] = routed.detail.get("service", "")
        path["server"] = path["server"] if gates else _find_backend(story, events)
    elif attempts:
        path["service"], _ = find_service(
            story.snapshot, attempts[-1]["connects"], attempts[-1]["port"]
        )
    if status and get_responder(end) == path["server"]:
        path["answer"] = f"answers {status}"
    return path


def _find_backend(story: StoryState, events: list[Event]) -> str:
    """Return the pod that a proxy has tried last."""
    addresses = [one.detail["asks"].rpartition(":")[0] for one in events if "asks" in one.detail]
    pods = (
        one for one in story.snapshot.list("Pod") if get(one, "status", "podIP") in addresses[-1:]
    )
    return next(map(key_of, pods), "")


def _describe_result(end: Event) -> str:
    if end.verb == "resolved" and "connects" not in end.detail:
        return "cannot resolve"
    if "answered_by" not in end.detail:
        return "no reply yet"
    if end.detail["error"]:
        return "gets an error"
    return f"gets HTTP {end.detail['status']}" if end.detail["status"] else "connects"


def _read_probe(story: StoryState, clients: Clients | None) -> RequestPath | None:
    connection = story.ending.gated_connection if story.ending else None
    if connection is None:
        return None
    path = _build_path(connection.gates[-1])
    path["client"] = (
        split_name(connection.client.key)[1] if connection.has_called else "Test client"
    )
    path["service"] = connection.subject.key
    path["address"] = f"{split_name(connection.subject.key)[1]}:{connection.port}"
    path["result"] = "cannot connect" if connection.problem else "connects"
    # A running load keeps its own card and its flows, unless it fares as the test does.
    is_other = clients and clients["load"] and not (clients["failed"] and path["has_failed"])
    return None if is_other else path
