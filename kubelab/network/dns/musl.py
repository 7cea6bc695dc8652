"""The musl resolver, which unlike glibc's queries all name servers in parallel.

A and AAAA queries go to every server in resolv.conf simultaneously. The first conclusive response,
including NXDOMAIN, is used, and the others are never read. A server that returns SERVFAIL is
retried immediately, at most twice. Every other failure, even a closed port, is ignored until the
round times out and all queries are sent again.

Upstream: src/network/res_msend.c and lookup_name.c in musl 1.2.5, which Alpine-based images use.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.network import resolvconf
from kubelab.network.payloads import DnsQueryStep

if TYPE_CHECKING:
    from kubelab.network.dns.resolver import Lookup

SERVFAIL_RETRIES = 2
# The rcode recorded for a response that arrived too late to be read.
UNREAD = "UNREAD"


class MuslResolverMixin:
    """The mixin of `Resolver` that implements musl's behavior."""

    jobs: dict[int, Lookup]
    # Provided by `Component` and `Resolver`.
    after: Any
    note: Any
    _query: Any
    _judge: Any

    def query_all_servers(self, number: int, job: Lookup) -> None:
        """Send the unanswered queries for the current candidate name to all servers."""
        servers = job.conf["nameservers"]
        candidate = job.candidates[job.place]
        if not job.retry:
            unread = tuple(
                DnsQueryStep(candidate, type_, UNREAD, server)
                for type_ in job.open
                for server in servers
            )
            retries = SERVFAIL_RETRIES * len(job.open)
            job = self.jobs[number] = job._replace(unread=unread, again_left=retries)
        port = 0
        for type_ in job.open:
            for at in range(len(servers)):
                port = self._query(number, job, type_, "UDP", port, at)
        rounds = max(1, resolvconf.get_option(job.conf, "attempts", 2))
        seconds = resolvconf.get_option(job.conf, "timeout", 5) / rounds
        self.after(seconds, "next_round", number, job.place, job.retry)

    def is_round_over(self, number: int, place: int, retry: int) -> bool:
        """Check whether a round's timer has nothing left to do. It is never canceled."""
        job = self.jobs.get(number)
        return job is None or (job.place, job.retry) != (place, retry) or not job.open

    def next_round(self, number: int, place: int, retry: int) -> None:
        """Resend the unanswered queries when a round times out, or give up after the last round."""
        if self.is_round_over(number, place, retry):
            self.note(late=True)
            return
        job = self.jobs[number]
        if retry + 1 < resolvconf.get_option(job.conf, "attempts", 2):
            job = self.jobs[number] = job._replace(retry=retry + 1)
            self.note(again="all servers", name=job.candidates[place], rcode="TIMEOUT")
            self.query_all_servers(number, job)
            return
        timed_out = tuple(
            step._replace(rcode="TIMEOUT")
            if step.rcode == UNREAD and step.type in job.open
            else step
            for step in job.unread
        )
        got = tuple(next(step for step in timed_out if step.type == type_) for type_ in job.open)
        rest = tuple(step for step in timed_out if step not in got)
        self.note(name=job.candidates[place], rcode=got[0].rcode, server=got[0].server)
        job = self.jobs[number] = job._replace(open=(), got=(*job.got, *got), unread=rest)
        self._judge(number, job)

    def is_conclusive(self, number: int, job: Lookup, step: DnsQueryStep, at: int) -> bool:
        """Return whether a response is conclusive. Otherwise ignore it, or retry after SERVFAIL."""
        server = job.conf["nameservers"][at]

        def is_same_query(other: DnsQueryStep) -> bool:
            return other.type == step.type and other.server == server

        if step.rcode in ("NOERROR", "NXDOMAIN"):
            rest = tuple(other for other in job.unread if not is_same_query(other))
            self.jobs[number] = job._replace(unread=rest)
            return True
        updated = tuple(step if is_same_query(other) else other for other in job.unread)
        again = step.rcode == "SERVFAIL" and job.again_left > 0
        left = job.again_left - again
        job = self.jobs[number] = job._replace(unread=updated, again_left=left)
        if again:
            self._query(number, job, step.type, "UDP", 0, at)
        return False
