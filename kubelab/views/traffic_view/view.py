"""The traffic view, which shows how a request reaches a pod.

A request consists of the event in which a program starts and all of its consequences: the DNS
lookup, the node's rules and the server's reply. Each rule that matched is a separate step.
kube-proxy is drawn beside the path, because it only writes the rules. While the subject is a change
to a Service or its pods, the view shows where the rules come from (see rule_origin.py).

Upstream: comparable to `iptables-save`, `conntrack -L` and `tcpdump` on a node.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any
from urllib.parse import urlsplit

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import EMPTY, get, key_of
from kubelab.api.references import CLIENT, NameOrObject
from kubelab.explain.captions import Caption
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import has_changes
from kubelab.explain.records.load_counts import DNS_SERVICE
from kubelab.explain.records.outages import list_stopped_components
from kubelab.explain.records.writers import iter_causes
from kubelab.explain.traffic.dns.exchanges import is_side_effect
from kubelab.explain.traffic.packets import list_slices
from kubelab.explain.traffic.policies import describe_drop
from kubelab.explain.traffic.requests import describe_request, get_responder
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.kernel import Event
from kubelab.views.comparing import sweeps
from kubelab.views.core.arguments import (
    Misuse,
    parse_pod_name,
    require_cluster,
    require_one_of,
    require_string,
    resolve_pod_name,
)
from kubelab.views.core.controls.control import Control, join_command
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import Fact, cite, compute
from kubelab.views.core.drawing.palette import get_label
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.frames.account import Component
from kubelab.views.core.frames.words import Narration, Table, Words, plural
from kubelab.views.core.inspection.causes import format_elapsed
from kubelab.views.core.inspection.rule_tables import build_policy_table
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.core.stepping.steppers import StageStepper
from kubelab.views.core.stepping.stop_filter import CopyableFilter
from kubelab.views.core.view import Kind, View
from kubelab.views.entries import describe_hop, get_last_rule_change
from kubelab.views.request_parts import play
from kubelab.views.request_parts.chapters import PROGRAMS, get_request_stages
from kubelab.views.request_parts.hops import (
    OUTSIDE,
    describe_refusal,
    describe_route,
    parse_host_port,
    parse_packet_hosts,
    read_gates,
)
from kubelab.views.request_parts.lookups import describe_event, describe_rcode, find_root
from kubelab.views.request_parts.scene import (
    STALE_REMARKS,
    Backend,
    Moment,
    Scene,
    build_scene,
    describe_unready,
    find_host,
    list_endpoints,
)
from kubelab.views.request_parts.shapes import place_control
from kubelab.views.traffic_view.account import give_account
from kubelab.views.traffic_view.default_client import choose_sender
from kubelab.views.traffic_view.drawing import draw_scene
from kubelab.views.traffic_view.episodes import list_requests_and_changes
from kubelab.views.traffic_view.rule_chapters import retell
from kubelab.views.traffic_view.rule_drawing import draw_rule_origin
from kubelab.views.traffic_view.rule_origin import (
    describe_rule_origin,
    open_on_rules,
    read_question_rules,
    read_rule_origin,
)

# The bars count at most this many of the latest responses.
MAX_RESPONSES = 10_000
BATCH_SIZE = 100
NO_URL = "say what to request: enter a URL, such as http://web/"


def traffic(
    cluster: ClusterLike,
    pod: NameOrObject | None = None,
    url: str | None = None,
    protocol: str = "TCP",
    *,
    namespace: str | None = None,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show a request from a pod, hop by hop.

    If the node's kube-proxy is stopped, a change to the Service marks its rules as out of date.

    The buttons replay the requests since the previous display, with any changes to the Service in
    between, in up to 20 steps. With a `url`, Step sends a request if there is none to replay,
    whereas the first call of `step` always sends one. A request to a node port is drawn on the node
    that has the address.

    Args:
        cluster: The cluster.
        pod: The client pod, or `internet` for a host outside the cluster. The default is the pod
            that sent your latest request, or else `client`, or else a running pod. With a `url`,
            `client` comes first.
        url: The URL to request. By default, the view follows the requests that the pod sends.
        protocol: `TCP`, `UDP` or `SCTP`.
        namespace: The namespace of the pod, if its name does not include one.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`, or `sweep` to compare
            alternatives. By default, the buttons step by chapter, and `step` by message.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.traffic(c, "pod/client", "http://web").back()
    """
    if pod is None and hasattr(cluster, "moment"):
        sender = choose_sender(cluster, namespace, will_send=bool(url))
        pod = sender if sender == OUTSIDE else f"pod/{sender}"
    if pod != OUTSIDE or namespace is not None:
        pod = resolve_pod_name(cluster, CLIENT if pod is None else pod, namespace, running=True)
    protocol = require_one_of(str(protocol).upper(), ("TCP", "UDP", "SCTP"), "protocol")
    require_cluster(cluster, KIND.name)
    return View(
        cluster,
        KIND,
        {"pod": pod, "url": url and require_string(url, "a URL"), "protocol": protocol},
        by=by,
        play=play,
        projector=projector,
    )


def normalize_client(pod: str) -> str:
    """Add the namespace to a pod's name. The host outside the cluster has none."""
    return pod if pod == OUTSIDE else parse_pod_name(pod)


class NestedCalls:
    """Follows the calls that a server makes before it responds, which are no steps of a request."""

    def __init__(self) -> None:
        self.depths: dict[int, int] = {}

    def skip(self, event: Event, members: dict[int, bool]) -> bool:
        """Check for an event of such a call. At its end, the request's `members` continue."""
        cause, change = event.cause or 0, get_depth_change(event)
        if cause not in self.depths and not (change > 0 and cause in members):
            return False
        if depth := self.depths.get(cause, 0) + change:
            self.depths[event.id] = depth
        else:
            members[event.id] = False
        return True


class RequestStepFilter(CopyableFilter):
    """Selects the steps of one pod's requests. It must be called with the events in order."""

    def __init__(self, cluster: ClusterLike, by: str, options: dict[str, Any]) -> None:
        self.by = by
        self.options = options
        # For each event of a request, whether it is part of the DNS lookup, which is one step.
        self.members: dict[int, bool] = {}
        self.calls = NestedCalls()

    def __call__(self, event: Event) -> bool:
        if self.calls.skip(event, self.members):
            return False
        if event.verb in PROGRAMS and event.target.startswith("tools/"):
            if not self._is_wanted(event):
                return False
            # The start of a program is only a step of its own if the program fails immediately.
            self.members[event.id] = False
            return "error" in event.detail
        in_lookup = self.members.get(event.cause or 0)
        if in_lookup is None or event.verb == "finished" or is_side_effect(event):
            return False
        in_lookup = self.members[event.id] = _is_in_lookup(event, in_lookup)
        if in_lookup or event.verb == "needed":
            return self.by == "message" and event.verb == "lookup"
        return self.by == "message" or event.verb in ("resolved", "transmit", "answered")

    def _is_wanted(self, event: Event) -> bool:
        detail, url = event.detail, self.options.get("url")
        if (detail.get("pod") or event.target.partition("/")[2]) != self.options["pod"]:
            return False
        if url is None or detail.get("url") == url:
            return True
        return event.verb == "connect" and parse_host_port(url) == (
            detail.get("host"),
            detail.get("port"),
        )


def _is_in_lookup(event: Event, cause_is_in_lookup: bool) -> bool:
    return event.verb == "lookup" or (cause_is_in_lookup and event.verb != "resolved")


def count_parts(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> int:
    """Count the parts of an event: one for each rule that matched, and one for the verdict."""
    rules = event.detail.get("rules") or ()
    return len(rules) + 1 if event.target.startswith("kernel/") else 1


def start_request(cluster: ClusterLike, options: dict[str, Any]) -> None:
    """Start the request in the client pod, without advancing the simulation."""
    pod, url, protocol = options["pod"], options.get("url"), options["protocol"]
    if url is None:
        raise Misuse(NO_URL)
    _, name, node = cluster.whereabouts(pod)
    head = (f"tools/{node}", "you", -cluster.world.seq - 1, pod if name else "", "", EMPTY)
    if protocol == "TCP":
        cluster.history.inject(head[0], "curl", *head[1:], url)
    else:
        cluster.history.inject(head[0], "connect", *head[1:], *parse_host_port(url), protocol)


def build_subject_frame(
    cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]
) -> dict[str, Any]:
    """Return the latest request and, if a change to a Service is the subject, its rules."""
    data = build_frame(cluster, cursor, options)
    origin = read_rule_origin(cluster, cursor, options)
    if origin is None:
        # A question about rules has no request to wait for, so it keeps them during other changes.
        if rules := read_question_rules(cluster, cursor, options):
            return data | {"origin": rules, "is_question": True}
        return data
    is_question = get_desk(cluster).experiment is not None
    return data | {"origin": origin, "is_question": is_question}


def draw(data: dict[str, Any], width: float) -> Picture:
    if "origin" in data:
        return draw_rule_origin(data["origin"], "" if "lacks_pod" in data else data["pod"], width)
    return draw_scene(data["scene"], width, has_client="lacks_pod" not in data)


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the state of the request at the cursor."""
    root = find_root(cluster, cursor.focus, PROGRAMS)
    # The cluster may have changed since the request, so the objects are those of its last step.
    shown = cursor.focus if root else cursor.event
    moment = cluster.at(event=shown)
    data: dict[str, Any] = {
        "revision": cluster.at(event=cursor.event).revision,
        "pod": options["pod"],
        "url": options.get("url") or "",
        "focus": cursor.focus,
        "sent": root is not None,
        "host": "",
        "name": "",
        "address": "",
        "end": "",
        "answered_by": "",
        # During the DNS lookup, this is `asks` in the first step and `knows` in the second.
        "naming": "",
        "sentence": "",
        "who": "",
        # The result of the stage that ends with this step, as a title and its reason.
        "stage": None,
    }
    pod = find_object(moment, "Pod", options["pod"]) or EMPTY
    node = get(pod, "spec", "nodeName", default="")
    if root is None and f"kernel/{node}" in list_stopped_components(cluster, cursor.event):
        data["is_node_off"] = True
    if root is None and not pod and options["pod"] != OUTSIDE:
        data["lacks_pod"] = True
    packets: list[Event] = []
    lookup: list[Event] = []
    result = None
    if root is not None:
        detail = root.detail
        node = root.target.partition("/")[2]
        data["url"] = str(detail.get("url") or f"{detail.get('host')}:{detail.get('port')}")
        data["host"] = str(detail.get("host") or parse_host_port(data["url"])[0])
        data["address"] = detail.get("connects", "")
        packets, lookup, result = _split_events(cluster, root, cursor.focus)
    lookup_label = _read_lookup(data, lookup)
    path = urlsplit(data["url"]).path or "/"
    protocol = str(root.detail.get("protocol", "TCP")) if root else options["protocol"]
    method = root.detail.get("http_method", "GET") if root else "GET"
    request = f"{method} {path}" if "://" in data["url"] else protocol
    if data["url"].startswith("https:"):
        # The nodes never see the request, and after a failed handshake there is none.
        request = "TLS"
    scene = build_scene(
        cluster,
        moment,
        packets,
        pod=options["pod"],
        node="" if node == OUTSIDE else node,
        address=data["address"],
        port=parse_host_port(data["url"])[1],
        focus=shown,
        part=cursor.part,
        request=request,
    )
    scene["client"] = scene["client"] or get(pod, "status", "podIP", default="")
    scene["lookup"] = lookup_label
    scene["is_dns_down"] = _is_dns_spared(cluster, moment, options["pod"], lookup)
    _read_result(data, scene, lookup, result)
    responses = _find_responses(cluster, cursor.event, data["host"])
    for row in scene["endpoints"]:
        if row["name"] in responses:
            row["count"] = len(responses[row["name"]])
            scene["counts"][row["name"]] = compute("count", *responses[row["name"]])
    scene["rules_written"] = synced = get_last_rule_change(cluster, shown, scene["node"])
    trace = cluster.trace
    if synced:
        scene["proxy"] = trace[synced - 1].detail.get("stand_in", scene["proxy"])
    if root is not None:
        event = trace[cursor.focus - 1]
        data["sentence"] = describe_refusal(event)
        if event.verb == "lookup":
            data["sentence"], _, data["who"] = describe_event(cluster, event, options["pod"])
        if event == result or (event.verb == "resolved" and "error" in event.detail):
            verdict = describe_request(cluster, root, event.id)
            is_explained = verdict.is_failure or scene["table"]
            why = verdict.why if is_explained else verdict.why + _describe_path(data, scene)
            data["stage"] = list(verdict._replace(why=why.strip()))
        elif scene["routes"] and scene["routes"][-1]["fact"]["event"] == event.id:
            data["stage"] = list(describe_route(scene["routes"][-1]))
            data["sentence"] = cluster.tell(event)
        elif _is_choice(event, scene) and (stage := _describe_choice(data, scene, event)):
            data["stage"], data["sentence"] = list(stage), cluster.tell(event)
        elif scene["is_dns_down"] and (why := _explain_spared_dns(event, lookup)):
            data["stage"] = list(Caption(cluster.tell(event).removesuffix("."), why))
        if event == result and data["stage"] and (tally := _tally(cluster, event)):
            data["stage"][1] = f"{tally} {data['stage'][1]}".strip()
    summary: dict[str, object] = {
        "node": scene["node"],
        "client": scene["client"],
        "hops": scene["hops"],
        "service": scene["service"],
        "services": [key_of(service) for service in moment.list("Service")],
        "endpoints": scene["endpoints"],
        "target": _describe_target(scene, moment),
        "behind": _describe_proxying(cluster, scene, moment),
        "proxy": {"event": synced, "clock": format_elapsed(trace[synced - 1].ns - trace[0].ns)}
        if synced
        else None,
        "scene": scene,
    }
    return data | summary


def _split_events(
    cluster: ClusterLike, root: Event, focus: int
) -> tuple[list[Event], list[Event], Event | None]:
    """Return a request's packet events, its DNS events, and the event that ended it."""
    packets: list[Event] = []
    lookup: list[Event] = []
    result = root if "error" in root.detail else None
    members, calls = {root.id: False}, NestedCalls()
    for index in range(root.id, focus):
        event = cluster.trace[index]
        if calls.skip(event, members):
            # The server may respond in the event in which its call ends.
            if event.id in members and "verdict" in event.detail:
                packets.append(event)
            continue
        if event.cause not in members or is_side_effect(event):
            continue
        members[event.id] = _is_in_lookup(event, members[event.cause])
        is_client = event.target.startswith("tools/")
        if members[event.id] or (is_client and event.verb == "resolved"):
            lookup.append(event)
        elif is_client and event.verb == "answered":
            result = event
        elif event.target.startswith("kernel/") or event.verb in ("received", "answered"):
            packets.append(event)
    return packets, lookup, result


def _read_lookup(data: dict[str, Any], lookup: list[Event]) -> str:
    """Add the state of the client's DNS lookup to a frame, and return a label for it."""
    started = next((event for event in lookup if event.verb == "lookup"), None)
    ended = next((event for event in reversed(lookup) if event.verb == "resolved"), None)
    if started is None:
        return ""
    if ended is None:
        data["name"] = f"looks up {started.detail.get('name')}"
        data["naming"] = "asks" if started.id == data["focus"] else ""
        return str(data["name"])
    rcode = ended.detail.get("rcode", "")
    data["naming"] = "knows" if ended.id == data["focus"] else ""
    data["address"] = ended.detail.get("connects", "")
    data["name"] = f"DNS: {data['address'] or rcode}"
    data["end"] = "" if data["address"] else f"no address: {rcode}"
    return f"to {data['address']}" if data["address"] else "name not resolved"


def _is_dns_spared(
    cluster: ClusterLike, moment: SnapshotLike, pod: str, lookup: list[Event]
) -> bool:
    """Check for a pod that has resolved a name without a query, while CoreDNS has no ready pod."""
    if pod == OUTSIDE or hides_drawings(cluster):
        return False
    if not any(one.detail.get("known") for one in lookup):
        return False
    rows = [row for one in list_slices(moment, DNS_SERVICE) for row in one.get("endpoints") or ()]
    is_served = any(get(row, "conditions", "ready") is not False for row in rows)
    return not is_served and find_object(moment, "Service", DNS_SERVICE) is not None


def _explain_spared_dns(event: Event, lookup: list[Event]) -> str:
    """Say why a step that might have needed CoreDNS does not."""
    if event.id == lookup[-1].id and event.verb == "resolved":
        known = next(one.detail["known"] for one in lookup if one.detail.get("known"))
        return f"CoreDNS is down, but the name needs no query, because {known}."
    if "asks" in event.detail and "routing" in event.detail:
        return "CoreDNS is down, but the proxy already has the endpoints' IP addresses."
    return ""


def _read_result(
    data: dict[str, Any], scene: Scene, lookup: list[Event], result: Event | None
) -> None:
    """Add the outcome of a request that has ended to the frame and the scene."""
    if result is not None:
        error, status = result.detail.get("error"), result.detail.get("status")
        data["answered_by"] = result.detail.get("answered_by") or ""
        scene["responder"] = server = get_responder(result)
        data["end"] = str(error or (f"answer {status}" if status else "an answer"))
        data["failed"] = bool(error)
        scene["failed"] = bool(error) or (status or 0) >= 400
        response = f"HTTP {status}" if status else "A reply"
        sender = f"pod {server.rpartition('/')[2]}" if server else data["host"]
        scene["result"] = str(error or f"{response} from {sender}")
        scene["result_facts"] = [cite(result, "error"), cite(result, "status")]
    elif data["end"]:
        last = next((event for event in reversed(lookup) if "result" in event.detail), lookup[-1])
        rcode = last.detail.get("result") or last.detail.get("rcode", "")
        reason = describe_rcode(rcode, last.detail.get("origin") or "")
        scene["result"], scene["failed"] = f"Could not resolve {data['host']}: {reason}.", True
        scene["result_facts"] = [cite(last, "result")]
        drops = [gate for event in lookup for gate in read_gates(event) if not gate["passed"]]
        scene["gates"] = drops[-1:]
        scene["table"] = build_policy_table(drops[-1]["record"]) if drops else None


def _is_choice(event: Event, scene: Scene) -> bool:
    """Check whether a request leaves its client, or meets the rules that pick its endpoint."""
    return event.verb == "transmit" or scene["picked_by"].startswith(f"{event.id}/")


def _describe_choice(data: Mapping[str, object], scene: Scene, event: Event) -> Caption | None:
    """Name the endpoint that the rules chose, once the packet has passed all of them."""
    row = next((row for row in scene["backends"] if row["address"] == scene["picked"]), None)
    last = scene["hops"][-1] if scene["hops"] else None
    if row is None or last is None:
        return None
    # The route to another node is a step of its own, so this one ends with the last rule.
    is_routed = "route" in event.detail and last["part"] + 1 == len(event.detail.get("rules", ()))
    if not is_routed and last["does"] not in ("forwarded", "delivered"):
        return None
    if any(hop["asks"] for hop in scene["hops"]):
        # The request that a proxy sends is another one.
        return None
    name = row["name"].rpartition("/")[2]
    target = f"pod {name}" if name else row["address"]
    title = f"The rules on {scene['node']} send the request to {target}"
    service = scene["service"].removeprefix("default/")
    if scene["is_node_port"]:
        port = parse_host_port(str(data["url"]))[1]
        why = f"Service {service} has node port {port} on every node."
        return Caption(title, f"{why} The rules replace the node's address with {row['address']}.")
    why = (
        f"They replace {scene['address']}, the address of Service {service}, with {row['address']}."
    )
    return Caption(title, why) if service else Caption(title)


def _describe_path(data: Mapping[str, object], scene: Scene) -> str:
    why = ""
    replies = [hop["before"] for hop in scene["hops"] if hop["does"] == "answers"]
    if data["answered_by"] and len(replies) == 1 and " > " in replies[0]:
        source = parse_packet_hosts(replies[0])[1]
        whose = "the client's own" if source == scene["client"] else "the rewritten"
        why += f" It saw {whose} source address, {source}."
    if scene["is_node_port"] and scene["picked"]:
        port, service = parse_host_port(str(data["url"]))[1], scene["service"]
        goal = f"Service {service.removeprefix('default/')}"
        return f"{why} {scene['node']} forwards node port {port} to {goal}."
    why += "" if scene["lookup"] else " The request needed no DNS lookup."
    return why


def _describe_target(scene: Scene, moment: Moment) -> dict[str, str]:
    """Describe the destination of a request that does not go to a Service."""
    if scene["service"] or not scene["address"]:
        return {}
    host = find_host(moment, scene["address"])
    name = host["name"].rpartition("/")[2]
    return {"name": name, "pod": host["name"], "address": host["address"], "node": host["node"]}


def _describe_proxying(cluster: ClusterLike, scene: Scene, moment: Moment) -> dict[str, object]:
    """Describe the backend that an Ingress or Gateway proxy sent the request to."""
    hop = next((hop for hop in reversed(scene["hops"]) if hop["asks"]), None)
    if hop is None:
        return {}
    service = str(cluster.trace[hop["event"] - 1].detail.get("service", ""))
    endpoints, _ = list_endpoints(moment, service)
    return {"proxy": hop["pod"], "service": service, "asks": hop["asks"], "endpoints": endpoints}


def _find_responses(cluster: ClusterLike, event: int, host: str) -> dict[str, list[Fact]]:
    """Group the responses from a host, up to an event, by the pod that sent them."""
    responses: dict[str, list[Fact]] = {}
    for result in _iter_results(cluster, event, host):
        if result.detail.get("answered_by"):
            fact = cite(result, "answered_by")
            responses.setdefault(fact["value"], []).append(fact)
    return responses


def _tally(cluster: ClusterLike, result: Event) -> str:
    """Say how many connections to a request's host have failed since the user's last change."""
    results = islice(_iter_results(cluster, result.id, _get_host(result)), BATCH_SIZE)
    latest = [one for one in results if not has_changes(cluster, one.id, result.id)]
    failed = sum(bool(one.detail.get("error")) for one in latest)
    return (
        f"{failed} of the last {len(latest)} connections failed." if failed and latest[1:] else ""
    )


def _iter_results(cluster: ClusterLike, event: int, host: str) -> Iterator[Event]:
    """Yield the events that ended the connections to a host, beginning with the latest."""
    index = index_of(cluster, "answers", _get_host)
    for result in index.list_latest(host, event, MAX_RESPONSES):
        # A load traces only a few sample requests, whose number would be misleading.
        if "load" in cluster.world.components:
            causes = iter_causes(cluster.trace, result)
            if any(one.actor == "load" for one in causes):
                continue
        yield result


def _get_host(event: Event) -> str:
    done = event.verb == "answered" and event.target.startswith("tools/")
    return str(event.detail.get("host") or "") if done else ""


def describe_step(data: dict[str, Any]) -> Narration:
    """Describe the rule that is shown. For other steps, the event's own sentence is used."""
    last = data["hops"][-1] if data["hops"] else None
    if last is None or last["event"] != data["focus"] or not last["rule"]:
        return Narration(data["sentence"], who=data["who"])
    if last["what"] == "NetworkPolicy" and data["scene"]["gates"]:
        gate = data["scene"]["gates"][-1]
        text = (
            f"NetworkPolicy {last['rule']}."
            if gate["passed"]
            else describe_drop(gate["record"], "packet")
        )
        return Narration(text, "api", "NetworkPolicy")
    who = "Connection tracking" if last["what"] == "conntrack" else f"The rule in {last['what']}"
    return Narration(f"{who} on {last['where']} {last['says']}{last['more']}.", who=who)


def _describe_readiness(scene: Scene, row: Backend) -> str:
    if (remark := scene["remarks"].get(row["address"])) in STALE_REMARKS:
        return f"listed as ready, but the {remark}"
    return describe_unready(row) or "ready"


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the sentence, the alt text and the tables of a frame."""
    if "origin" in data:
        hint = "Enter a URL to send a request."
        if data["is_question"]:
            # Step sends nothing in a question, whose verdict suggests what to try.
            hint = ""
        elif data["url"]:
            hint = "The request is still to come. Press Step to send it."
        elif data.get("lacks_pod"):
            hint = "Enter a pod and a URL to send a request."
        return describe_rule_origin(data["origin"], "" if data["sent"] else hint)
    pod, url = data["pod"], data["url"] or "anything"
    if not data["sent"]:
        alt = f"{pod} has not requested {url} yet."
        hint = "Press Step to send it." if data["url"] else "Enter a URL, then press Step."
        if data.get("is_node_off"):
            alt = f"{pod} cannot request {url} because {data['node']} is powered off."
            hint = "Use a running pod."
        elif data.get("lacks_pod"):
            alt, hint = f"There is no pod {pod} to send a request.", "Enter a running pod."
        return Words(alt=alt, sentence=f"{alt} {hint}")
    alt = f"Request from {pod} to {url}: {plural(len(data['hops']), 'hop')} so far."
    if data["end"]:
        alt += f" Result: {data['scene']['result'].rstrip('.')}."
    if data["scene"]["is_dns_down"]:
        alt += " CoreDNS is down."
    dropped = "packet" if data["address"] else "DNS query"
    for gate in data["scene"]["gates"]:
        alt += "" if gate["passed"] else f" {describe_drop(gate['record'], dropped)}"
    if data["proxy"]:
        proxy = get_label(f"kube-proxy/{data['node']}")
        alt += f" {proxy} wrote the rules at {data['proxy']['clock']} and is not on the path."
    hops = tuple(
        (hop["where"], hop["what"], hop["before"], hop["after"], hop["rule"])
        for hop in data["hops"]
    )
    endpoints = tuple(
        (row["name"], row["address"], _describe_readiness(data["scene"], row), str(row["count"]))
        for row in data["endpoints"]
    )
    tables = (
        Table("Hops", ("where", "what", "addresses before", "addresses after", "rule"), hops),
        Table("Endpoints", ("pod", "address", "state", "responses so far"), endpoints),
    )
    text, actor, who = describe_step(data)
    return Words(
        alt=alt,
        sentence=text,
        actor=actor,
        who=who,
        tables=tuple(table for table in tables if table.rows),
        result=Caption(*data["stage"]) if data["stage"] else None,
    )


def build_frame_before(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the step's packet travels, or None if nothing travels."""
    scene = data["scene"]
    if scene["arrow"] is None or data.get("origin"):
        return None
    earlier = {"arrow": None, "hops": scene["hops"][:-1], "trail": scene["trail"][:-1]}
    return {**data, "scene": scene | earlier}


def get_title(data: dict[str, Any]) -> str:
    """Return the view's title."""
    return f"traffic · {data['pod']} to {data['url'] or 'anywhere'}"


def build_inputs(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the controls for the URL and the client, and the button that sends many requests."""
    pod = view.options["pod"]
    batch = join_command("send_requests", pod, data["url"], BATCH_SIZE)
    # The default name is only a convention, so the field is empty until there is such a pod.
    is_unset = "lacks_pod" in data and pod == f"default/{CLIENT}"
    run = batch if data["url"] else _ask_for_url
    controls = {
        "pod": Control("pod", "", "text", "" if is_unset else pod, title="From pod"),
        "url": Control("url", "requests", "text", data["url"]),
        # The point of a batch is its totals, so the view stays at the last request.
        "send": Control("hundred", f"Send {BATCH_SIZE}", run=run, then=lambda view, _: view),
    }
    return [place_control(control, slot, view.width) for slot, control in controls.items()]


def _ask_for_url(_: str) -> str:
    raise Misuse(NO_URL)


def apply_input(view: View, name: str, value: str) -> View:
    """Change the URL or the client without sending a request."""
    if name not in ("url", "pod"):
        raise Misuse(f"the traffic view has no control named {name!r}")
    value = value.strip()
    # From now on, the request is the user's, and the rules that matter are on its client's node.
    outdated = ("is_recorded", "node", "service")
    view.options = {key: one for key, one in view.options.items() if key not in outdated}
    return view.change(**{name: (normalize_client(value) if name == "pod" else value) or None})


KIND = Kind(
    "traffic",
    get_title,
    build_subject_frame,
    draw,
    describe_frame,
    RequestStepFilter,
    count_parts,
    ("Send", start_request),
    controls=build_inputs,
    use=apply_input,
    play=play.PROXY,
    sweep=sweeps.REQUEST_COUNT,
    before=build_frame_before,
    list_episodes=list_requests_and_changes,
    is_general=lambda options: not options.get("url"),
    retell=retell,
    open_at=open_on_rules,
    stages=lambda cluster, event, options: get_request_stages(
        cluster, event, count_parts(cluster, event, options)
    ),
    panels={"hop": describe_hop},
    stepper=StageStepper,
    component=Component(("kube-proxy", "kernel", "tools"), give_account),
)
