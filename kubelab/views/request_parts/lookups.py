"""Find the events of a DNS lookup, and describe its queries for a frame.

A lookup starts with a resolver's `lookup` event, and consists of all of that event's consequences
up to `resolved`.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, get
from kubelab.explain.records.actions import is_action
from kubelab.explain.records.writers import find_request_start
from kubelab.explain.traffic.dns.exchanges import Exchange, is_side_effect
from kubelab.explain.traffic.dns.queries import describe_origin
from kubelab.explain.traffic.dns.record import LookupRecord
from kubelab.network.payloads import describe_reply
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.kernel import Event
from kubelab.sim.templates import format_subject
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.drawing.evidence import Fact, cite, compute
from kubelab.views.core.frames.words import Narration, plural
from kubelab.views.core.stepping.stop_filter import CopyableFilter
from kubelab.views.request_parts.hops import OUTSIDE
from kubelab.views.request_parts.zones import LOOKUP_ENDS, get_dns_index

TYPES = ("A", "AAAA", "SRV", "PTR", "CNAME")
MILESTONES = ("lookup", "answered", "resolved")
MAX_EARLIER_LOOKUPS = 1_000
RESULTS = {"NOERROR": "found", "NXDOMAIN": "not found", "TIMEOUT": "timed out"}


class Query(TypedDict):
    """One query of a lookup. The keys are part of `View.frame`."""

    name: str
    type: str
    # One of `not yet`, `asked` and `answered`.
    state: str
    rcode: str
    server: str
    origin: str
    # The first few records of the response, and the number of all of them.
    answers: list[str]
    records: int
    # The event in which the resolver received the response.
    event: int
    # The response as the picture shows it, and a few words about where it came from.
    outcome: str
    reason: str
    facts: list[Fact]


class EarlierLookup(TypedDict):
    """The lookups of one name that had the same result. `event` is the end of the latest."""

    name: str
    result: str
    event: int
    count: int
    questions: int
    text: str
    facts: list[Fact]


class LookupStepFilter(CopyableFilter):
    """Selects the steps of one pod's lookups. It must be called with the events in order."""

    def __init__(self, cluster: ClusterLike, by: str, options: dict[str, Any]) -> None:
        self.cluster = cluster
        self.by = by
        self.options = options
        # For each event of a lookup, the event that started the lookup.
        self.members: dict[int, int] = {}
        self.returned: set[int] = set()
        # The hops of the current queries. A and AAAA take the same path, which is shown only once.
        self.passed: set[tuple[object, ...]] = set()

    def __call__(self, event: Event) -> bool:
        if event.verb == "lookup" and event.target.startswith("resolver/"):
            if not self._is_wanted(event):
                return False
            self.members[event.id] = event.id
            return True
        root = self.members.get(event.cause or 0)
        # A timer that expires after the lookup has returned must not follow its result.
        if root is None or root in self.returned or is_side_effect(event):
            return False
        if event.verb == "resolved":
            self.returned.add(root)
            return True
        self.members[event.id] = root
        if event.verb == "needed":
            return False
        if event.verb == "next_round":
            return not event.detail.get("late")
        return event.verb in MILESTONES or (self.by == "message" and not self._is_repeat(event))

    def _is_repeat(self, event: Event) -> bool:
        """Check whether the query for the other record type has just made the same hop."""
        if not event.target.startswith("kernel/"):
            return False
        detail = event.detail
        packet = detail.get("packet") or detail.get("client")
        hop = self.members[event.id], event.target, packet, detail.get("verdict"), detail.get("to")
        is_known = hop in self.passed
        self.passed.add(hop)
        return is_known

    def _is_wanted(self, event: Event) -> bool:
        trace = self.cluster.trace
        options, client = self.options, find_client(trace, event)
        # A load's own client is not a pod.
        if not client and event.cause and trace[event.cause - 1].actor == "load":
            return False
        if event.detail.get("name") == options.get("name") and client in (options["pod"], ""):
            return True
        cause = trace[(event.cause or event.id) - 1]
        if options.get("name") is None or is_followed(self.cluster, cause, options):
            # A search that goes on after it has found the name would end on a failure.
            return "has_answer" not in cause.detail
        return False


def is_followed(cluster: ClusterLike, start: Event, options: Mapping[str, object]) -> bool:
    """Check for a request of the user's, which a view that opened without a name always shows."""
    return bool(options.get("requests")) and not options.get("hide") and is_action(cluster, start)


def start_lookup(cluster: ClusterLike, options: dict[str, Any]) -> int:
    """Start a lookup without advancing the simulation, and return the token of its result."""
    pod, name = options["pod"], options.get("name")
    if name is None:
        raise Misuse("there is no lookup to step through yet; choose a name and press Look up")
    _, _, node = cluster.whereabouts(pod)
    token, ndots = -int(cluster.world.seq) - 1, get(options, "draft", "ndots", default="")
    cluster.history.inject(
        f"tools/{node}", "resolve", "you", token, pod, "", EMPTY, name, options["type"], ndots
    )
    return token


def find_client(trace: Any, lookup: Event) -> str:
    """Return the pod that started a lookup, or an empty string if the trace does not name it."""
    if not lookup.cause:
        return ""
    return str(trace[lookup.cause - 1].detail.get("pod") or "")


def list_causes(cluster: ClusterLike, event: Event, verbs: Collection[str]) -> list[Event]:
    """Return an event and its causes, back to the nearest one with one of the verbs."""
    chain = [event]
    while chain[-1].verb not in verbs and (cause := chain[-1].cause):
        earlier = cluster.trace[cause - 1]
        # A call that a server has finished on the way is another request.
        while get_depth_change(earlier) < 0:
            call = find_request_start(cluster.trace, earlier)
            if call is None or not call.cause:
                break
            earlier = cluster.trace[call.cause - 1]
        chain.append(earlier)
    return chain


def find_root(cluster: ClusterLike, focus: int, verbs: Collection[str]) -> Event | None:
    """Follow an event's causes back to the nearest event with one of the verbs."""
    root = list_causes(cluster, cluster.trace[focus - 1], verbs)[-1] if focus else None
    return root if root is not None and root.verb in verbs else None


def describe_rcode(rcode: str, origin: str) -> str:
    """Return a server's response code or, if no server responded, what happened instead."""
    failures = {"TIMEOUT": "timed out", "REFUSED": "connection refused", "UNREACHABLE": "no route"}
    return failures.get(rcode, rcode) if rcode == "TIMEOUT" or not origin else rcode


def name_resolver(pod: str) -> str:
    """Name the resolver after the pod or the machine that it runs in, to start a sentence."""
    if "/" not in pod:
        return "The resolver outside the cluster" if pod == OUTSIDE else f"The resolver on {pod}"
    return f"The resolver in pod {pod.rpartition('/')[2]}"


def describe_event(cluster: ClusterLike, event: Event, pod: str) -> Narration:
    """Return an event's sentence, in which the resolver is named after the pod that it runs in."""
    sentence = str(cluster.tell(event))
    if not event.target.startswith("resolver/"):
        return Narration(sentence)
    who = name_resolver(pod)
    return Narration(sentence.replace(format_subject(event.target), who, 1), "dns", who)


def new_query(name: str, record_type: str, state: str, server: str = "") -> Query:
    """Return a query that has no response."""
    return Query(
        name=name,
        type=record_type,
        state=state,
        rcode="",
        server=server,
        origin="",
        answers=[],
        records=0,
        event=0,
        outcome="",
        reason="",
        facts=[],
    )


def build_query(record: LookupRecord, exchange: Exchange) -> Query:
    """Return what the picture shows of a query that has been sent."""
    query = new_query(exchange.name, exchange.type, "asked", exchange.server)
    query["facts"].append(cite(exchange.sender, "sent", exchange.place))
    event, response = exchange.result, exchange.response
    if event is None:
        return query
    rcode, origin = event.detail.get("rcode", "truncated"), event.detail.get("origin") or ""
    query["state"], query["event"], query["origin"] = "answered", event.id, origin
    query["rcode"] = describe_reply(rcode, origin)
    query["answers"] = list(event.detail.get("answers") or ())
    query["outcome"] = describe_rcode(rcode, origin)
    query["facts"].append(cite(event, "rcode"))
    if rcode == "NOERROR":
        count = cite(response, "records") if response else compute("length", cite(event, "answers"))
        query["records"] = count["value"]
        query["outcome"] = plural(count["value"], "record") if count["value"] else "no record"
        query["facts"].append(count)
    if response and origin:
        query["reason"] = describe_origin(record, response)
    return query


def choose_exchange(record: LookupRecord, decisive: Event | None) -> Exchange | None:
    """Choose the query that the picture follows. `decisive` is the result that a verdict names."""
    latest = max(record.exchanges, key=lambda one: one.latest, default=None)
    ended = [(one, one.result) for one in record.exchanges if one.result and record.end]
    named = (one for one, result in ended if decisive and result.id == decisive.id)
    # An empty AAAA response often arrives last, but the records are what matters.
    answered = (one for one, result in ended if result.detail.get("answers"))
    return next(named, None) or next(answered, latest)


def group_earlier_lookups(cluster: ClusterLike, before: int) -> list[EarlierLookup]:
    """Group the lookups that ended before an event by name and result, the latest first."""
    groups: dict[tuple[str, str], list[Event]] = {}
    for event in get_dns_index(cluster).list_latest(LOOKUP_ENDS, before, MAX_EARLIER_LOOKUPS):
        groups.setdefault((event.detail["asked"], event.detail["result"]), []).append(event)
    rows = []
    for (name, result), events in groups.items():
        queries = cite(events[0], "questions")
        count = compute("count", *(cite(event, "asked") for event in events))
        times = f" · {len(events)} times" if len(events) > 1 else ""
        rows.append(
            EarlierLookup(
                name=name,
                result=result,
                event=events[0].id,
                count=len(events),
                questions=queries["value"],
                text=f"{plural(queries['value'], 'query')}{times}",
                facts=[queries, count],
            )
        )
    return rows
