"""The stub resolver in a node's pods, which looks up names the way glibc does.

The pod's resolv.conf specifies the name servers, the search domains and the timeouts. Each
candidate name is a separate query, and the first one with an answer ends the search. NXDOMAIN and
NODATA move on to the next search domain. If a server times out or fails, the resolver tries the
next server and eventually wraps around to the first. If no server can be reached at all, the search
ends immediately.

The type `A+AAAA` queries both types for each candidate, as getaddrinfo does. Any other type is
queried alone. The resolv.conf option `musl:1` selects the behavior of musl (Alpine) instead.

Upstream: resolv/res_query.c and res_send.c in glibc 2.36. Caching (nscd) is not simulated, nor is
glibc's automatic switch to `single-request` when one of two responses is missing.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.objects import Obj, get
from kubelab.network import resolvconf
from kubelab.network.addresses import is_address
from kubelab.network.dns import narration, wire
from kubelab.network.dns.musl import MuslResolverMixin
from kubelab.network.dns.names import make_address_record
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import (
    MAX_TRACED_ANSWERS,
    DnsQueryStep,
    RequestOutcome,
    Resolution,
    ResourceRecord,
)
from kubelab.sim.kernel import Component, Event

BOTH = "A+AAAA"
PORT = 53
# glibc caps these options, regardless of what resolv.conf specifies.
MAX_OPTION_VALUES = {"timeout": 30, "attempts": 5}
EDNS_BYTES = 1200


class Lookup(NamedTuple):
    """The state of a lookup in progress: its current candidate name and server.

    `open` lists the types that are still unanswered for this candidate, and `got` has the steps for
    those that are answered. `steps` holds the steps of earlier candidates, and `retry` counts the
    servers that have been tried for this one.
    """

    reply_to: str
    token: Any
    source: str
    conf: Obj
    name: str
    types: tuple[str, ...]
    candidates: tuple[str, ...]
    place: int = 0
    retry: int = 0
    open: tuple[str, ...] = ()
    got: tuple[DnsQueryStep, ...] = ()
    steps: tuple[DnsQueryStep, ...] = ()
    saved: str = ""
    asked: str = ""
    # The server to try first, which varies with the `rotate` option.
    first_server: int = 0
    # The queries that musl has sent for this candidate without reading a response.
    unread: tuple[DnsQueryStep, ...] = ()
    again_left: int = 0

    @property
    def musl(self) -> bool:
        """Whether this lookup follows musl's rules."""
        return bool(resolvconf.get_option(self.conf, "musl", 0))


class Resolver(MuslResolverMixin, Component):
    """The resolver shared by the pods of one node, named `resolver/<node>`."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.node = name.partition("/")[2]
        # Never reset, so that a late response cannot match a newer lookup.
        self.last_job = 0
        self.jobs: dict[int, Lookup] = {}

    def start(self) -> None:
        self.jobs = {}

    def _get_kernel(self) -> Kernel | None:
        kernel = self.world.components.get(f"kernel/{self.node}")
        return kernel if isinstance(kernel, Kernel) and not kernel.stopped else None

    # Lookups.

    def lookup(
        self, reply_to: str, token: Any, source_ip: str, resolv_conf: Obj, name: str, type_: str
    ) -> None:
        """Start a lookup for a program in a pod, which later receives `resolved(token,
        Resolution)`.
        """
        self.note(name=name, type=type_, source=source_ip)
        self.note(
            resolv_conf=resolvconf.render(resolv_conf),
            dots=name.count("."),
            ndots=resolvconf.get_option(resolv_conf, "ndots", 1),
        )
        for key in ("chosen_by", "completed_by", "typed", "has_final_dot", "tries_others"):
            if key in resolv_conf:
                self.note(**{key: resolv_conf[key]})
        types: tuple[str, ...] = ("A", "AAAA") if type_ == BOTH else (type_,)
        local = _look_up_hosts_file(resolv_conf, name, types)
        if local or (type_ == BOTH and is_address(name)):
            records = local or (make_address_record(name, 0, name),)
            self.note(
                known="it is listed in /etc/hosts" if local else "it is already an IP address",
                addresses=[record.data for record in records],
            )
            self.send(reply_to, "resolved", token, Resolution(name, type_, "NOERROR", records))
            return
        candidates = tuple(c for c in list_candidates(resolv_conf, name) if _is_valid_query_name(c))
        servers = tuple(get(resolv_conf, "nameservers", default=()))
        if not servers or not all(map(is_address, servers)):
            # A resolver skips invalid addresses, and asks the local machine if none remains.
            servers = tuple(filter(is_address, servers)) or ("127.0.0.1",)
            resolv_conf = Obj({**resolv_conf, "nameservers": servers})
        self.note(candidates=list(candidates), servers=list(servers))
        if not candidates or not wire.is_record_type(types[0]):
            self.send(reply_to, "resolved", token, Resolution(name, type_, "FORMERR"))
            return
        if resolvconf.has_option(resolv_conf, "no-aaaa"):
            types = tuple(type_ for type_ in types if type_ != "AAAA")
            if not types:
                self.send(reply_to, "resolved", token, Resolution(name, type_, "NOERROR"))
                return
        self.last_job += 1
        job = Lookup(reply_to, token, source_ip, resolv_conf, name, types, candidates, asked=type_)
        if len(servers) > 1 and resolvconf.has_option(resolv_conf, "rotate"):
            job = job._replace(first_server=self.chance.randbelow(len(servers)))
        self._query_candidate(self.last_job, job)

    def _query_candidate(self, number: int, job: Lookup) -> None:
        """Send the queries for the lookup's current candidate name."""
        self.jobs[number] = job = job._replace(open=job.types, got=())
        if job.musl:
            self.query_all_servers(number, job)
            return
        # All types for a candidate share one socket, so they reach the same backend.
        port = 0
        protocol = "TCP" if resolvconf.has_option(job.conf, "use-vc") else "UDP"
        for type_ in job.types[:1] if _is_single_request(job.conf) else job.types:
            port = self._query(number, job, type_, protocol, port)

    def _query(
        self,
        number: int,
        job: Lookup,
        type_: str,
        protocol: str,
        source_port: int = 0,
        at: int = -1,
    ) -> int:
        """Send one query to server `at`, or to the next one in turn, and return the source port."""
        kernel = self._get_kernel()
        candidate = job.candidates[job.place]
        place = at if at >= 0 else select_server_index(job.conf, job.retry, job.first_server)
        token = (number, job.place, job.retry, type_, protocol, place)
        query = [candidate, type_, job.conf["nameservers"][place], protocol]
        self.note(sent=[*self.world.detail.get("sent", ()), query])
        if kernel is None:
            self.answered(token, RequestOutcome(False, None, "refused"))
            return 0
        question = wire.encode_query(
            candidate,
            type_,
            self.chance.randbelow(65536),
            class_=job.conf.get("class", "IN"),
            recursion=not resolvconf.has_option(job.conf, "no-recursion"),
            payload=EDNS_BYTES
            if resolvconf.has_option(job.conf, "edns0")
            else resolvconf.get_option(job.conf, "edns", 0),
            authentic=resolvconf.has_option(job.conf, "trust-ad"),
        )
        return kernel.open(
            job.source,
            job.conf["nameservers"][place],
            PORT,
            protocol,
            question,
            self.name,
            token,
            compute_timeout_seconds(job.conf, job.retry),
            source_port,
        )

    def _get_current_server(self, job: Lookup) -> str:
        servers = job.conf["nameservers"]
        return str(servers[select_server_index(job.conf, job.retry, job.first_server)])

    # Responses.

    def answered(self, token: tuple[int, int, int, str, str, int], outcome: RequestOutcome) -> None:
        """Handle the response to a query, or its timeout."""
        number, place, retry, type_, protocol, at = token
        job = self.jobs.get(number)
        if job is None or (job.place, job.retry) != (place, retry) or type_ not in job.open:
            self.note(late=True)
            if not outcome.ok:
                self.note(unanswered=True)
            return
        candidate = job.candidates[job.place]
        server = str(job.conf["nameservers"][at])
        step = DnsQueryStep(candidate, type_, outcome.error.upper(), server, (), outcome.hops)
        if outcome.ok:
            message = wire.read_response(outcome.payload)
            if message is None:
                step = step._replace(rcode="SERVFAIL", origin=outcome.pod)
            elif message.truncated and protocol == "UDP" and _retries_over_tcp(job.conf):
                self.note(name=candidate, type=type_, truncated=True)
                self._query(number, job, type_, "TCP", at=at)
                return
            else:
                step = step._replace(
                    rcode=message.rcode,
                    answers=message.answers,
                    origin=outcome.pod,
                    authority=message.authority,
                    additional=message.additional,
                    flags=message.list_flags(),
                    size=message.bytes,
                    edns=message.payload,
                )
        self.note(
            name=candidate,
            type=type_,
            rcode=step.rcode,
            server=step.server,
            origin=step.origin,
            answers=[
                f"{record.type} {record.data}" for record in step.answers[:MAX_TRACED_ANSWERS]
            ],
        )
        if job.musl:
            if not self.is_conclusive(number, job, step, at):
                self.note(inconclusive=True)
                return
            job = self.jobs[number]
        left = tuple(other for other in job.open if other != type_)
        job = self.jobs[number] = job._replace(open=left, got=(*job.got, step))
        if not left:
            self._judge(number, job)
        elif not job.musl and _is_single_request(job.conf):
            self._query(number, job, left[0], protocol)

    def _judge(self, number: int, job: Lookup) -> None:
        """Move on, retry or finish, now that every type has a result for this candidate."""
        got = tuple(step for type_ in job.types for step in job.got if step.type == type_)
        rcodes = [step.rcode for step in got]
        servers = job.conf["nameservers"]
        tries = len(servers) * _get_capped_option(job.conf, "attempts", 2)
        answers = tuple(record for step in got for record in step.answers)
        if job.musl:
            # Restore the order of sending: all servers for one type, then all for the other.
            got = tuple(
                sorted(
                    (*got, *job.unread),
                    key=lambda step: (job.types.index(step.type), servers.index(step.server)),
                )
            )
        job = job._replace(steps=(*job.steps, *got), unread=())
        # musl discards a name if either query fails, even if the other one has found addresses.
        failure = next((code for code in rcodes if code != "NOERROR"), "") if job.musl else ""
        if failure == "NXDOMAIN":
            if answers:
                self.note(discarded=job.types[rcodes.index(failure)])
            self._try_next_candidate(number, job, failure)
        elif failure:
            self._finish_lookup(number, job, failure)
        elif answers:
            self._finish_lookup(number, job, "NOERROR", self._select_answers(job, got, answers))
        elif all(code in ("NOERROR", "NXDOMAIN") for code in rcodes):
            self._try_next_candidate(number, job, "NOERROR" if "NOERROR" in rcodes else "NXDOMAIN")
        elif job.retry + 1 < tries:
            self.note(again=self._get_current_server(job._replace(retry=job.retry + 1)))
            self._query_candidate(number, job._replace(retry=job.retry + 1))
        elif "SERVFAIL" in rcodes:
            self._try_next_candidate(number, job, "SERVFAIL")
        elif "TIMEOUT" in rcodes:
            # Skip the remaining search domains, but still try the bare name if it is untried.
            self._skip_search_domains(number, job)
        else:
            self._finish_lookup(number, job, rcodes[0])

    def _select_answers(
        self, job: Lookup, got: tuple[DnsQueryStep, ...], answers: tuple[ResourceRecord, ...]
    ) -> tuple[ResourceRecord, ...]:
        """Drop the addresses of other names, as glibc does. musl and DNS tools accept them."""
        if job.musl or not _is_from_library(job.conf, job.types):
            return answers
        selected = []
        for step in got:
            expected = step.name.lower()
            for record in step.answers:
                if record.type == "CNAME":
                    expected = record.data.lower()
                elif record.name.lower() != expected:
                    self.note(mismatched=record.name)
                    continue
                selected.append(record)
        return tuple(selected)

    def _try_next_candidate(self, number: int, job: Lookup, rcode: str) -> None:
        """Try the next candidate name, or fail the lookup if there are no more."""
        as_is_first = len(job.candidates) > 1 and job.candidates[0] == f"{job.name}."
        saved = job.saved
        if job.place == 0 and as_is_first:
            # The result for the bare name takes precedence over those for search domains.
            saved = f"={rcode}"
        elif not saved.startswith("="):
            rank = ("", "NXDOMAIN", "SERVFAIL", "TIMEOUT", "NOERROR")
            saved = max(saved, rcode, key=rank.index)
        # BIND's tools take an empty answer as final, whereas glibc goes on.
        is_final = rcode == "NOERROR" and job.conf.get("is_bind", False)
        if is_final:
            saved = rcode
        stop = is_final or (job.musl and (as_is_first or rcode == "NOERROR"))
        if job.place + 1 < len(job.candidates) and not stop:
            self.note(next=job.candidates[job.place + 1])
            self._query_candidate(number, job._replace(place=job.place + 1, retry=0, saved=saved))
        else:
            self._finish_lookup(number, job, saved.lstrip("="))

    def _skip_search_domains(self, number: int, job: Lookup) -> None:
        as_is = f"{job.name}."
        last = len(job.candidates) - 1
        if job.place < last and job.candidates[last] == as_is:
            self.note(next=as_is)
            self._query_candidate(number, job._replace(place=last, retry=0, saved="TIMEOUT"))
        else:
            self._finish_lookup(number, job, "TIMEOUT")

    def _finish_lookup(
        self, number: int, job: Lookup, rcode: str, answers: tuple[ResourceRecord, ...] = ()
    ) -> None:
        del self.jobs[number]
        self.note(result=rcode, questions=len(job.steps), asked=job.name)
        self.note(found=[record.data for record in answers[:8]])
        resolution = Resolution(job.name, job.asked, rcode, answers, job.steps)
        self.send(job.reply_to, "resolved", job.token, resolution)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.describe_resolver_event(event)


def list_candidates(conf: Obj, name: str) -> tuple[str, ...]:
    """Return the candidate names by glibc's rules, or by musl's with the `musl:1` option."""
    candidates = resolvconf.list_candidates(conf, name)
    if resolvconf.get_option(conf, "musl", 0) and candidates[0] == f"{name}.":
        return candidates[:1]
    return candidates


def _get_capped_option(conf: Obj, name: str, default: int) -> int:
    return min(resolvconf.get_option(conf, name, default), MAX_OPTION_VALUES[name])


def _is_from_library(conf: Obj, types: tuple[str, ...]) -> bool:
    """Check whether a lookup is the C library's. A DNS tool, such as dig, passes no `hosts`."""
    return len(types) > 1 or "hosts" in conf


def _retries_over_tcp(conf: Obj) -> bool:
    return not resolvconf.has_option(conf, "ignore-truncation")


def _is_single_request(conf: Obj) -> bool:
    """Check whether the AAAA query must wait for the response to the A query."""
    return any(resolvconf.has_option(conf, f"single-request{end}") for end in ("", "-reopen"))


def select_server_index(conf: Obj, retry: int, first: int = 0) -> int:
    """Return the index of the server to use for a given retry."""
    return (first + retry) % len(conf["nameservers"])


def compute_timeout_seconds(conf: Obj, retry: int) -> float:
    """Return how long to wait for a response on a given retry.

    glibc doubles the timeout n times for the nth server and divides it by the number of servers.
    musl divides the timeout evenly among its rounds, but accepts a response from any round until
    the whole timeout expires.
    """
    seconds, count = _get_capped_option(conf, "timeout", 5), len(conf["nameservers"])
    if resolvconf.get_option(conf, "musl", 0):
        rounds = _get_capped_option(conf, "attempts", 2)
        return seconds * (rounds - retry) / rounds
    place = retry % count
    return float(max(1, (seconds << place) // count if place else seconds))


def _is_valid_query_name(name: str) -> bool:
    """Check whether a name is valid in a DNS query."""
    labels = name.removesuffix(".").split(".")
    fits = len(name) < 255 and all(0 < len(label) < 64 for label in labels)
    return name == "." or (fits and name.isascii() and "\\" not in name)


def _look_up_hosts_file(conf: Obj, name: str, types: tuple[str, ...]) -> tuple[ResourceRecord, ...]:
    """Look up a name in the pod's /etc/hosts."""
    if not _is_from_library(conf, types):
        return ()
    wanted = name.rstrip(".").lower()
    records = [
        make_address_record(name, 0, entry["ip"])
        for entry in get(conf, "hosts", default=())
        if wanted in (host.lower() for host in entry.get("hostnames", ()))
    ]
    if not records and wanted == "localhost":
        records.append(ResourceRecord(name, 0, "A", "127.0.0.1"))
    return tuple(record for record in records if record.type in types)
