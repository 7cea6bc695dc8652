"""The events of one lookup, sorted into its queries."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain, islice
from operator import attrgetter
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.writers import iter_causes
from kubelab.explain.traffic.dns.exchanges import Exchange, pair_queries
from kubelab.explain.traffic.packets import list_consequences
from kubelab.network.addresses import join_host_port
from kubelab.network.dns.names import DNS_PORT
from kubelab.network.dns.trail import Outcome, Step, Trail, read_trail
from kubelab.network.resolvconf import get_option, parse
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event

ADDRESS_TYPES = ("A", "AAAA", "A+AAAA")
# Any other result makes the resolver try again.
FINAL_RCODES = ("NOERROR", "NXDOMAIN")
# The earlier queries of BusyBox's nslookup are among this many causes of its last one.
MAX_SEARCH_EVENTS = 400

Detail = Mapping[str, Any]


class Query(NamedTuple):
    """One attempt to get a record.

    Attributes:
        result: The event in which the resolver got the response, or gave up on it.
        handling: The last event in which CoreDNS worked on the query, if it arrived there.
        packets: The events in which kernels handled the query. If the response was truncated, they
            are those of the retry over TCP.
        is_truncated: Whether a response over UDP was too large.
        relayed: The response of the cluster's DNS, if CoreDNS has forwarded the query back to it.
    """

    result: Event
    handling: Event | None
    packets: Sequence[Event]
    is_truncated: bool
    relayed: Event | None = None

    @property
    def name(self) -> str:
        return str(self.result.detail["name"])

    @property
    def type(self) -> str:
        return str(self.result.detail.get("type", "A"))

    @property
    def rcode(self) -> str:
        return str(self.result.detail["rcode"])

    @property
    def server(self) -> str:
        return str(self.result.detail.get("server", ""))

    @property
    def records(self) -> Sequence[str]:
        records: Sequence[str] = self.result.detail.get("answers", ())
        return records

    @property
    def response(self) -> Detail:
        """What CoreDNS recorded, with the objects that the answer finally came from."""
        own = self.handling.detail if self.handling else {}
        inner = self.relayed.detail if self.relayed and own else {}
        return {**own, "source": inner["source"], "zone": inner["zone"]} if inner else own

    @property
    def source(self) -> Detail:
        """What the kubernetes plugin consulted."""
        return self.response.get("source") or {}

    @property
    def trail(self) -> Trail:
        return read_trail(self.response)

    @property
    def is_answered(self) -> bool:
        # The response of a server outside the cluster has no origin.
        return bool(self.result.detail.get("origin")) or self.rcode in (*FINAL_RCODES, "SERVFAIL")


class LookupRecord:
    """A lookup, from the resolver's `lookup` event on.

    Args:
        cluster: The cluster.
        events: The `lookup` event and its consequences.
        present: For a lookup that ran on a copy, the state of the cluster that was copied.
        is_rehearsal: Whether it repeats another lookup, and so must not be repeated itself.
    """

    def __init__(
        self,
        cluster: ClusterLike,
        events: Sequence[Event],
        present: Problems | None = None,
        *,
        is_rehearsal: bool = False,
    ) -> None:
        self.cluster, self.events, self.present = cluster, events, present
        self.is_rehearsal = is_rehearsal
        self.start = events[0]
        self.name = get_typed_name(self.start)
        self.conf = parse(self.start.detail.get("resolv_conf", ""))
        self.is_musl = bool(get_option(self.conf, "musl", 0))
        self.hides_causes = cluster.history.hides_causes
        searched = [*self._list_earlier_events(), *events]
        exchanges = pair_queries(searched)
        self.queries = list(_iter_queries(searched, exchanges))
        # This lookup's own queries, including those that are still in flight.
        self.exchanges = [one for one in exchanges if one.sender.id >= self.start.id]
        own = [one.detail for one in events if one.target == self.start.target]
        self.end: Detail = next((one for one in reversed(own) if "result" in one), {})
        self.sent = sum(len(one.get("sent", ())) for one in own)

    @classmethod
    def read(cls, cluster: ClusterLike, start: Event, until: int) -> LookupRecord:
        """Read a lookup from the trace, up to an event."""
        return cls(cluster, list_consequences(cluster, start, until))

    @cached_property
    def problems(self) -> Problems:
        """The state of the cluster when the lookup began."""
        return self.present or Problems(self.cluster, self.start.id)

    @property
    def namespace(self) -> str:
        """The client's namespace, or an empty string if it is not a pod."""
        if self.present or not self.start.cause:
            return ""
        program = self.cluster.trace[self.start.cause - 1]
        return str(program.detail.get("pod") or "").partition("/")[0]

    def find_query(self, name: str) -> Query | None:
        """Return the query that stands for a name: one with records, or else one that failed."""
        asked = [one for one in self.queries if one.name.lower() == name.lower()]
        latest = {one.type: one for one in asked}
        if asked and not asked[-1].is_answered and "type" not in asked[-1].result.detail:
            # musl has given up on all of the name's queries at once.
            return asked[-1]
        return max(
            (latest[kind] for kind in sorted(latest)),
            key=lambda one: (bool(one.records), one.rcode not in FINAL_RCODES),
            default=None,
        )

    def find_uncached(self, query: Query) -> Query:
        """For a retry that the cache has answered, return an attempt that got further."""
        if not query.trail.find(Outcome.CACHED, depth=0):
            return query
        alike = (one for one in self.queries if (one.name, one.rcode) == (query.name, query.rcode))
        handled = (one for one in alike if one.trail.reply and one.type == query.type)
        return next((one for one in handled if not one.trail.find(Outcome.CACHED, depth=0)), query)

    def list_outcomes(self) -> list[Query]:
        """Return one query for each name that was tried."""
        names = dict.fromkeys(one.name for one in self.queries)
        return [query for name in names if (query := self.find_query(name))]

    def _list_earlier_events(self) -> list[Event]:
        """BusyBox's nslookup has tried the other search domains in lookups of their own."""
        if "typed" not in self.start.detail or self.present:
            return []
        causes = list(islice(iter_causes(self.cluster.trace, self.start), MAX_SEARCH_EVENTS))
        earlier = [one for one in causes if one.id < self.start.id]
        starts = [one for one in earlier if one.verb == "lookup"]
        other = next((one.id for one in starts if "tries_others" not in one.detail), 0)
        first = min((one.id for one in starts if one.id > other), default=self.start.id)
        return [one for one in reversed(earlier) if one.id >= first]


def _iter_queries(events: Sequence[Event], exchanges: Sequence[Exchange]) -> Iterator[Query]:
    """Yield the attempts that the resolver has finished, in that order."""
    for result in events:
        if "rcode" not in result.detail or not result.target.startswith("resolver/"):
            continue
        name, kind = result.detail["name"], result.detail.get("type", "A")
        sent = [one for one in exchanges if one.name == name and one.sender.id < result.id]
        own = [one for one in sent if one.result is result]
        if result.verb == "next_round":
            # musl has given up on the name, so its last round stands for all of them.
            own = [one for one in sent if one.sender is sent[-1].sender]
        packets = sorted(chain.from_iterable(map(_list_packets, own)), key=attrgetter("id"))
        is_truncated = any(
            one.result and one.result.id < result.id and one.result.detail.get("truncated")
            for one in sent
        )
        # A retry can end while CoreDNS is still working on an earlier attempt.
        work = [row for one in sent if one.type == kind for row in _iter_work(one, result.id)]
        work.sort(key=lambda row: row[0].id)
        handling = next((event for event, is_relay in reversed(work) if not is_relay), None)
        relayed = next((event for event, is_relay in reversed(work) if is_relay), None)
        packets = [one for one in packets if one.id < result.id]
        yield _keep_own(Query(result, handling, packets, is_truncated, relayed))


def _is_arrival(event: Event) -> bool:
    return event.target.startswith("coredns/") and "name" in event.detail


def _list_packets(exchange: Exchange) -> list[Event]:
    """List the kernels' events of a query, except those that CoreDNS has caused."""
    packets, served = [], set[int | None]()
    for event in exchange.events:
        if _is_arrival(event) or event.cause in served:
            served.add(event.id)
        elif event.target.startswith("kernel/"):
            packets.append(event)
    return packets


def _iter_work(exchange: Exchange, before: int) -> Iterator[tuple[Event, bool]]:
    """Yield CoreDNS's events for a query, and whether each is that of a server behind it."""
    arrival = next(filter(_is_arrival, exchange.events), None)
    for event in exchange.events:
        if arrival is None or not arrival.id <= event.id < before:
            continue
        if event is arrival or (event.verb == "answered" and event.target == arrival.target):
            yield event, False
        elif "source" in event.detail and "loaded" in event.detail:
            yield event, True


def _keep_own(query: Query) -> Query:
    """Leave out CoreDNS's work on a query if the response has come from another name server."""
    detail = query.result.detail
    if not (query.handling and query.is_answered and "type" in detail):
        return query
    responder = str(detail.get("origin")).rpartition("/")[2]
    is_own = query.handling.target == f"coredns/{responder}"
    return query if is_own else query._replace(handling=None)


def get_typed_name(start: Event) -> str:
    """Return the name of a lookup as the user wrote it. A final dot changes the search."""
    detail = start.detail
    if "typed" in detail:
        return str(detail["typed"])
    # nslookup and dig add a missing dot themselves, and so does the conversion of an IP address.
    is_completed = "completed_by" in detail and "has_final_dot" not in detail
    if is_completed or detail["type"] == "PTR":
        return strip_dot(detail["name"])
    return str(detail["name"])


def strip_dot(name: object) -> str:
    """Remove the final dot of a name, unless it is the root."""
    return str(name).removesuffix(".") or "."


def name_upstream(step: Step) -> str:
    """Return the address of the server that a query was forwarded to, with an unusual port."""
    return name_server(str(step.values["upstream"]), step.values.get("port", DNS_PORT))


def name_server(host: str, port: int) -> str:
    return host if port == DNS_PORT else join_host_port(host, port)


def describe_record(record: str) -> str:
    """Put a recorded answer, such as `A 10.96.0.1`, into words."""
    match record.removesuffix(".").split(" "):
        case ["SRV", _, _, port, target]:
            return target if port == "0" else f"port {port} of {target}"
        case _:
            return record.partition(" ")[2].removesuffix(".")


def describe_response(response: Detail) -> str:
    """Return the records in a response, or else its code."""
    answers = list(map(describe_record, response.get("answers", ())))
    if not answers:
        return "no record" if response["rcode"] == "NOERROR" else str(response["rcode"])
    # The trace keeps only the first few records.
    return join_names(answers + [""] * (response.get("records", 0) - len(answers)))
