"""Send test requests on a copy of the cluster, and report where each one stopped.

The requests of one call are sent together, so their timeouts overlap and the copy hardly changes
meanwhile. `diagnose` and the endings of stories both find the cause of a failure here.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import dropwhile
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.explain.health.inference import Stored
from kubelab.explain.health.links.policies import find_policy_miss
from kubelab.explain.health.problems import Problem, Problems, build_problem
from kubelab.explain.traffic.dns.cause import IN_RECORDS, Decider
from kubelab.explain.traffic.dns.outcome import judge_lookup
from kubelab.explain.traffic.dns.record import LookupRecord
from kubelab.explain.traffic.packets import Failure, list_consequences
from kubelab.explain.traffic.requests import describe_request
from kubelab.network.payloads import Exchange, Resolution
from kubelab.network.podclient import OUTSIDE
from kubelab.network.resolvconf import CLUSTER_DNS, CLUSTER_DOMAIN
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

DNS_SERVICE = Subject("Service", "kube-system/kube-dns")
# This allows for a resolver that retries each of several name servers.
MAX_WAIT_SECONDS = 60
MAX_EXPLAINED = 8
# A lookup that succeeds is over within this many events, even on a busy cluster.
MAX_LOOKUP_EVENTS = 500
# With these settings, a node looks up names as a pod would.
POD_RESOLVER = freeze(
    {"nameservers": [CLUSTER_DNS], "searches": [f"svc.{CLUSTER_DOMAIN}"], "options": ["ndots:5"]}
)


class Client(NamedTuple):
    """The sender of a request: a pod, or the node itself if `pod` is empty."""

    node: str
    pod: str = ""

    def __str__(self) -> str:
        if self.node == OUTSIDE:
            return "outside the cluster"
        return f"pod {self.pod}" if self.pod else self.node


class Probe(NamedTuple):
    """A request. `program` and `args` are those of a method of `PodClients`."""

    client: Client
    program: str
    args: tuple[object, ...]


class Result(NamedTuple):
    """A probe with its reply, and its events from the start of the client's program."""

    probe: Probe
    reply: Exchange | Resolution
    events: list[Event]

    @property
    def failed_lookup(self) -> Resolution | None:
        lookup = self.reply if isinstance(self.reply, Resolution) else self.reply.resolution
        return lookup if lookup is not None and not lookup.addresses else None

    @property
    def has_failed(self) -> bool:
        return self.failed_lookup is not None or bool(self.reply.error)

    @property
    def was_sent(self) -> bool:
        """Whether the client had a network to send the probe on."""
        return any(
            one.target.startswith(("kernel/", "resolver/")) or "connects" in one.detail
            for one in self.events
        )

    @property
    def has_arrived(self) -> bool:
        """Whether the request reached the address of an endpoint, whatever happened there."""
        hops = self.reply.hops if isinstance(self.reply, Exchange) else ()
        return any(hop.chain == "endpoint" for hop in hops)

    @property
    def is_denied(self) -> bool:
        """Whether the probe failed because of a NetworkPolicy."""
        return self.has_failed and any("denied_by" in one.detail for one in self.events)

    @property
    def uses_other_dns(self) -> bool:
        """Whether a lookup failed without ever asking the cluster's DNS."""
        lookup = self.failed_lookup
        return lookup is not None and all(step.server != CLUSTER_DNS for step in lookup.steps)


def send_probes(twin: ClusterLike, probes: Sequence[Probe]) -> list[Result]:
    """Send requests in a copy. Those whose client is on a node that is off have no result."""
    for node in dict.fromkeys(probe.client.node for probe in probes):
        twin.make_whole(node)
    components, start = twin.world.components, len(twin.trace)
    sent: dict[int, tuple[Probe, list[Event]]] = {}
    # The events of the probe that each event belongs to.
    groups: dict[int | None, list[Event]] = {}
    for probe in probes:
        (node, pod), token = probe.client, twin.new_token()
        if f"tools/{node}" in components and not components[f"tools/{node}"].stopped:
            args = ("you", token, pod, "", EMPTY if pod else POD_RESOLVER, *probe.args)
            event = twin.event(twin.act(f"tools/{node}", probe.program, *args))
            groups[event.id] = [event]
            sent[token] = probe, groups[event.id]
    answers = components["you"].answers
    twin.run_until(lambda _: answers.keys() >= sent.keys(), MAX_WAIT_SECONDS)
    for event in twin.trace[start:]:
        if event.cause in groups and event.id not in groups:
            groups[event.id] = groups[event.cause]
            groups[event.id].append(event)
    return [
        Result(probe, answers.pop(token), events)
        for token, (probe, events) in sent.items()
        if token in answers
    ]


def find_problem(problems: Problems, result: Result, service: Subject) -> Problem:
    """Return why a probe of a Service failed. `problems` is about the cluster that was copied."""
    if lookup := result.failed_lookup:
        return _find_lookup_problem(problems, result, lookup, service)
    problem = None
    for attempt in [one for one in result.events if "connects" in one.detail][-1:]:
        packets = [one for one in result.events if one.id >= attempt.id and "verdict" in one.detail]
        if packets:
            address, port = attempt.detail["connects"], attempt.detail["port"]
            failure = Failure(problems, packets, address, port, "the test client")
            problem = failure.find_problem("connection")
    return problem or build_problem(service, Reason.NO_RESPONSE, "the connection gets no response")


def _find_lookup_problem(
    problems: Problems, result: Result, lookup: Resolution, service: Subject
) -> Problem:
    """Return the fact that decided a failed lookup, as a link in a chain of problems."""
    silence = build_problem(DNS_SERVICE, Reason.NO_RESPONSE, "CoreDNS does not respond")
    events = list(dropwhile(lambda one: one.verb != "lookup", result.events))
    if not events:
        return problems.find(DNS_SERVICE) or silence
    cause = judge_lookup(LookupRecord(problems.cluster, events, problems)).cause
    if cause.problem and cause.problem.setting:
        return cause.problem
    if cause.decider is Decider.NAME_SERVER and result.uses_other_dns:
        pod, text = Subject("Pod", result.probe.client.pod), "it does not use the cluster's DNS"
        return build_problem(pod, Reason.OTHER_NAME_SERVER, text, cause.why)
    if cause.decider in (Decider.NO_ENDPOINTS, Decider.NETWORK):
        return problems.find(DNS_SERVICE) or cause.problem or silence
    if cause.problem:
        is_truncated = cause.decider is Decider.TRUNCATED
        told = cause.problem._replace(text=cause.title, brief=cause.title, detail=cause.why)
        return told if is_truncated else cause.problem
    text = f"CoreDNS returns {lookup.rcode} for {lookup.name}"
    if problems.hides_causes or not cause.title:
        return problems.find(service) or build_problem(DNS_SERVICE, Reason.NO_RECORD, text)
    if cause.decider is Decider.NOT_SYNCED:
        # A CoreDNS that starts during an outage cannot read the Services.
        return build_problem(
            DNS_SERVICE, Reason.NO_RECORD, cause.title, cause=problems.find_outage()
        )
    # What is wrong with the Service matters only if the query has come as far as its records.
    own = problems.find(service) if cause.decider in IN_RECORDS else None
    return own or build_problem(DNS_SERVICE, Reason.NO_RECORD, cause.title, cause.why)


def explain_failure(twin: ClusterLike, result: Result) -> str:
    """Say why a probe failed, as the views of a lookup and of a request do."""
    return describe_request(twin, result.events[0], result.events[-1].id).text


def explain_failures(twin: ClusterLike, results: Sequence[Result]) -> dict[str, list[Result]]:
    """Group the failed probes by what stopped them, and explain the first of each group."""
    groups: dict[tuple[object, ...], list[Result]] = {}
    stored = Problems(twin).stored
    for result in results:
        if result.has_failed:
            stops = [one for one in result.events if "why" in one.detail or "to" in one.detail]
            detail = stops[-1].detail if stops else EMPTY
            # The same policies are one cause, whichever pod they protect.
            place = str(detail.get("denied_by") or detail.get("why") or detail.get("to"))
            place += "".join(gate["rules"][0]["miss"] for gate in detail.get("gates", ()))
            place += "".join(_name_near_peer(stored, gate) for gate in detail.get("gates", ()))
            node = stops[0].target if stops and not result.is_denied else ""
            groups.setdefault((result.probe.program, place, node), []).append(result)
    explained: dict[str, list[Result]] = {}
    for group in list(groups.values())[:MAX_EXPLAINED]:
        explained.setdefault(explain_failure(twin, group[0]), []).extend(group)
    return explained


def _name_near_peer(stored: Stored, gate: Obj) -> str:
    """Return the label by which a client just misses a policy, which sets it apart from others."""
    miss = None if gate["passed"] else find_policy_miss(stored, gate)
    return miss.found.phrase if miss and miss.found.value is not None else ""


def get_client(pod: Obj) -> Client:
    """Return a scheduled pod as the sender of a request."""
    meta = pod["metadata"]
    return Client(pod["spec"]["nodeName"], f"{meta['namespace']}/{meta['name']}")


def explain_search_exit(cluster: ClusterLike, call: Event) -> str:
    """Say so if a recorded call is a lookup that succeeded, and still fails BusyBox's nslookup."""
    if call.verb != "resolve":
        return ""
    events = list_consequences(cluster, call, min(call.id + MAX_LOOKUP_EVENTS, len(cluster.trace)))
    is_search = any("tries_others" in one.detail or "typed" in one.detail for one in events)
    if not (is_search and any(one.detail.get("found") for one in events)):
        return ""
    return (
        f"The name {call.detail['name'].partition('.')[0]} resolves, but BusyBox's nslookup exits "
        "with code 1, because the other search domains return NXDOMAIN."
    )
