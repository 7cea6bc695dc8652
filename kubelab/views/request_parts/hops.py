"""Read the hops of a packet from the trace: each rule that matched, and then its fate."""

from __future__ import annotations

import glob
from typing import TypedDict
from urllib.parse import urlsplit

from kubelab.api.objects import Obj
from kubelab.explain.captions import Caption
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.evidence import Fact, cite
from kubelab.views.request_parts import rules

# The name of the host outside the cluster.
OUTSIDE = "internet"
FAILED_VERDICTS = (
    "lost", "refused", "rejected", "dropped", "timeout", "denied", "turned back", "missed",
    "undelivered",
)  # fmt: skip


class Hop(TypedDict):
    """One thing that happened to a packet. The keys are part of `View.frame`."""

    event: int
    part: int
    # The node, or the pod that handled the request.
    where: str
    # The chain of a rule, or else a description of the hop.
    what: str
    rule: str
    # The packet's addresses, as `source > destination`.
    before: str
    after: str
    actor: str
    bad: bool
    # These four come from `rules.RuleEffect`. If the hop is not a rule, `does` is the verdict.
    does: str
    says: str
    more: str
    leads: str
    # The number of other rules in the chain that were skipped or did not match.
    others: int
    reply: bool
    # The pod that handled the request, and the backend that it contacted if it is a proxy.
    pod: str
    asks: str
    facts: list[Fact]


class PolicyVerdict(TypedDict):
    """The decision of the NetworkPolicies that select one pod."""

    policy: str
    policies: list[str]
    direction: str
    pod: str
    passed: bool
    fact: Fact
    # The IP address that sent the packet.
    source: str
    record: Obj


class NodeRoute(TypedDict):
    """The route by which one node has sent a request to another."""

    node: str
    to: str
    # Its value is the other node's pod CIDR if `is_range`, and otherwise the destination itself.
    fact: Fact
    is_range: bool


class Arrow(TypedDict):
    """A message between two pieces of a picture, which are named by their keys."""

    source: str
    target: str
    sender: Fact
    receiver: Fact
    words: str
    failed: bool
    facts: list[Fact]


def parse_host(endpoint: str) -> str:
    """Return the IP address in `address:port`."""
    return endpoint.rpartition(":")[0].strip("[]")


def parse_host_port(url: str) -> tuple[str, int]:
    """Return the host and port of a URL or of `host:port`."""
    parts = urlsplit(url if "://" in url else f"http://{url}")
    port = parts.netloc.rpartition("@")[2].rpartition("]")[2].partition(":")[2]
    default_port = 443 if parts.scheme == "https" else 80
    return parts.hostname or "", int(port) if port.isdecimal() else default_port


def parse_packet_hosts(packet: str) -> tuple[str, str]:
    """Return the IP addresses in `source:port > destination:port`."""
    source, _, destination = packet.partition(" > ")
    return parse_host(source), parse_host(destination)


def get_packet_patterns(address: str) -> tuple[str, ...]:
    """Return patterns for `stands_for` that match the packets from and to an IP address."""
    host = glob.escape(f"[{address}]" if ":" in address else address)
    return (f"{host}:* > *", f"* > {host}:*") if address else ()


def cite_origin(event: Event) -> Fact:
    """Cite the addresses that an event's packet had before this node rewrote them."""
    matched = event.detail.get("rules") or ()
    if matched and event.detail.get("kind") == "request":
        return cite(event, "rules", 0, 2)
    if matched and rules.explain_rule(*matched[-1]).does == "returns":
        return cite(event, "rules", len(matched) - 1, 2)
    return cite(event, "packet")


def read_gates(event: Event, last_part: int | None = None) -> list[PolicyVerdict]:
    """Return the NetworkPolicy decisions in an event, up to one of its parts."""
    matched = event.detail.get("rules") or ()
    parts = [part for part, rule in enumerate(matched) if rule[0] == "NetworkPolicy"]
    return [
        PolicyVerdict(
            policy=" and ".join(gate["policies"]),
            policies=list(gate["policies"]),
            direction=gate["direction"],
            pod=gate["pod"],
            passed=gate["passed"],
            fact=cite(event, "rules", part, 1),
            source=parse_packet_hosts(matched[part][2])[0],
            record=gate,
        )
        for part, gate in zip(parts, event.detail.get("gates", ()), strict=False)
        if last_part is None or part <= last_part
    ]


def read_route(event: Event) -> NodeRoute | None:
    """Return the route of an event in which a request leaves for another node."""
    if not event.target.startswith("kernel/") or "route" not in event.detail:
        return None
    node, to = (name.partition("/")[2] for name in (event.target, event.detail["to"]))
    fact = cite(event, "route")
    return NodeRoute(node=node, to=to, fact=fact, is_range="/" in fact["value"])


def describe_route(route: NodeRoute) -> Caption:
    """Say why a packet goes to another node."""
    node, to, addresses = route["node"], route["to"], route["fact"]["value"]
    why = f"{addresses} is not in a range of pod addresses, so the nodes' own network carries it."
    if route["is_range"]:
        why = (
            f"The pods on {to} have addresses in {addresses}, and {node} has a route for that "
            f"range through {to}."
        )
    return Caption(f"{node} routes the packet to {to}", why)


def get_gate_key(gate: PolicyVerdict, client: str) -> str:
    """Return the key of a gate's piece, which is on the side of the pod that the policy selects."""
    is_clients = gate["direction"] == "egress" and gate["source"] == client
    return "gate/client" if is_clients else "gate/server"


def shorten_policy_names(decision: PolicyVerdict) -> str:
    """Return the names of a gate's policies without their namespace."""
    return ", ".join(key.rpartition("/")[2] for key in decision["policies"])


def describe_refusal(event: Event) -> str:
    """Describe the arrival of a refusal from another node. Return "" for any other event."""
    detail = event.detail
    if event.verb != "packet" or detail.get("verdict") != "refused" or detail.get("why"):
        return ""
    server = parse_packet_hosts(cite_origin(event)["value"])[0]
    return f"The refusal from {server} arrives at {event.target.partition('/')[2]}."


def read_hops(event: Event, last_part: int | None = None) -> list[Hop]:
    """Return what a kernel or a server did with a packet, up to one part of the event."""
    if not event.target.startswith("kernel/"):
        return [_read_response(event)]
    matched = event.detail.get("rules") or ()
    hops = [_read_rule(event, part) for part in range(len(matched))]
    hops.append(_read_verdict(event, len(matched)))
    return hops if last_part is None else hops[: last_part + 1]


def _new_hop(event: Event, part: int, does: str, what: str) -> Hop:
    packet = str(event.detail.get("packet") or event.detail.get("client") or "")
    return Hop(
        event=event.id,
        part=part,
        where=event.target.partition("/")[2] or event.target,
        what=what,
        rule="",
        before=packet,
        after=packet,
        actor="kubelet",
        bad=does in FAILED_VERDICTS,
        does=does,
        says="",
        more="",
        leads="",
        others=0,
        reply=event.detail.get("kind") == "reply",
        pod="",
        asks="",
        facts=[cite(event, "packet")],
    )


def _read_rule(event: Event, part: int) -> Hop:
    chain, rule, before, after = event.detail["rules"][part]
    reading = rules.explain_rule(chain, rule, before, after)
    hop = _new_hop(event, part, reading.does, chain)
    hop["rule"], hop["before"], hop["after"] = rule, before, after
    hop["says"], hop["more"], hop["leads"] = reading.says, reading.more, reading.leads
    hop["actor"] = "api" if chain == "NetworkPolicy" else "proxy"
    hop["bad"] = reading.refuses
    hop["others"] = event.detail["others"][part] if "others" in event.detail else 0
    hop["facts"] = [cite(event, "rules", part)]
    return hop


def _read_verdict(event: Event, part: int) -> Hop:
    detail = event.detail
    verdict, to = str(detail.get("verdict") or event.verb), str(detail.get("to") or "")
    if detail.get("refused"):
        verdict = "missed"
    elif (detail.get("kind"), verdict) == ("refused", "forwarded"):
        # This node refused the request, and the refusal is on its way to the client.
        verdict = "turned back"
    what = {
        "forwarded": f"sends the packet to {to.partition('/')[2] or to}",
        "delivered": f"delivers it to {to.rpartition('/')[2]}",
        "answered": "delivers the reply",
        "timeout": "timeout: no reply arrived",
        "late": "discards a late reply",
        "missed": "is off and misses the packet",
        "undelivered": "cannot deliver the packet",
        "expire": "ignores an old timeout",
    }.get(verdict)
    if describe_refusal(event):
        what = "delivers the refusal"
    elif what is None:
        what = "refused" if verdict == "turned back" else verdict
        what += f": {detail['why']}" if detail.get("why") else ""
    hop = _new_hop(event, part, verdict, what)
    hop["facts"] += [cite(event, "why")] if detail.get("why") else []
    if verdict == "forwarded" and (route := read_route(event)):
        hop["says"] = f"routes {route['fact']['value']} to {route['to']}"
        hop["facts"].append(route["fact"])
    return hop


def _read_response(event: Event) -> Hop:
    """Describe what a server does with a request: it replies, or proxies it to a backend."""
    detail = event.detail
    backend = str(detail.get("asks") or "")
    field = next((key for key in ("answer", "rcode", "status", "why") if detail.get(key)), "answer")
    if backend:
        hop = _new_hop(event, 0, "passes on", f"proxies the request to {backend}")
    else:
        hop = _new_hop(event, 0, "answers", f"replies {detail.get(field, '')}".strip())
        hop["says"] = str(detail.get(field, ""))
    is_container = event.target.startswith("runtime/")
    hop["pod"] = str(detail.get("pod") or hop["where"]) if is_container else event.target
    hop["where"] = hop["pod"].rpartition("/")[2]
    hop["asks"] = backend
    hop["before"] = cite_origin(event)["value"] or ""
    hop["bad"] = detail.get("verdict") in FAILED_VERDICTS or detail.get("kind") == "refused"
    if hop["bad"] and not hop["says"]:
        hop["what"] = "closes the connection"
    hop["facts"].append(cite(event, field))
    return hop
