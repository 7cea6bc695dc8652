"""The parts of CoreDNS that query other servers: forward, cache, loop and autopath.

A query for an external name goes to the block's upstream servers in turn until one responds, and
the response is cached. At startup, the server also queries itself for a random name. If that query
comes back repeatedly, the servers are forwarding to each other in a loop, and CoreDNS exits. With
`autopath`, the server walks a pod's search path on the pod's behalf.

Upstream: CoreDNS's plugin/forward, plugin/cache, plugin/loop and plugin/autopath. Upstream health
checks and DNS over TLS are not simulated.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.client.client import Client
from kubelab.api.objects import namespace_of
from kubelab.network.addresses import join_host_port
from kubelab.network.dns import wire
from kubelab.network.dns.cache import CachedResponse, ResponseCache
from kubelab.network.dns.corefile import ServerBlock, find_block
from kubelab.network.dns.names import PluginReply, to_fqdn
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import RequestOutcome, ResourceRecord

DNS_PORT = 53
FORWARD_SECONDS = 2.0
# The limit on concurrent upstream queries when the Corefile does not set one.
MAX_PENDING_QUERIES = 5000
GO_NETWORK_ERRORS = {
    "timeout": "i/o timeout",
    "refused": "read: connection refused",
    "unreachable": "connect: network is unreachable",
}
# A server that receives its own probe more often than this is in a forwarding loop.
MAX_PROBE_ARRIVALS = 2
# The probe is delayed until the cluster is up, so that booting requires no DNS messages.
LOOP_START_SECONDS = 3.0
LOOP_TRIES_SECONDS, LOOP_RETRY_SECONDS = 30.0, 1.0
LOOP_HELP = "see https://coredns.io/plugins/loop#troubleshooting"
PROBE = "the probe for a loop"


class PendingQuery(NamedTuple):
    """A query that is waiting for an upstream server, with the external records resolved so far."""

    flow_id: int
    protocol: str
    query: wire.Query
    known: tuple[tuple[tuple[str, str], tuple[ResourceRecord, ...]], ...]
    # The upstream servers that have not yet been tried for the current external name.
    servers: tuple[str, ...] = ()
    # A description of the last failure, for the log.
    problem: str = ""
    # With autopath, the external name that is tried after the search path is exhausted.
    path: str = ""
    # The server block that forwards the current external name.
    block: ServerBlock | None = None


class ForwardingMixin(Client):
    """The mixin of `CoreDNS` that queries upstream servers and handles their responses."""

    address: str
    resolv_conf: tuple[str, ...]
    blocks: tuple[ServerBlock, ...]
    cache: ResponseCache
    pending: dict[int, PendingQuery]
    last_forward: int
    # For each block's zone, the name of its loop probe and how often that probe has arrived.
    probes: dict[str, tuple[str, int]]

    if TYPE_CHECKING:

        def _get_kernel(self) -> Kernel | None: ...
        def _process_query(self, job: PendingQuery) -> None: ...
        def _send_response(
            self,
            job: PendingQuery,
            reply: PluginReply,
            *,
            authoritative: bool = True,
            recursive: bool = False,
        ) -> None: ...
        def answer(self, query: wire.Query) -> PluginReply: ...
        def exit_with_error(self, line: str) -> None: ...

    # External names.

    def _forward(self, job: PendingQuery, name: str, type_: str, block: ServerBlock | None) -> None:
        """Resolve an external name from a block's cache, or else through its upstream servers."""
        cached = self.cache.get(name, type_, self.now, block)
        if cached is not None:
            self.note(cached=name, seconds_left=cached.get_seconds_left(self.now))
            self._resume_query(
                job, name, type_, cached.with_remaining_ttl(self.now), from_cache=True
            )
            return
        servers: list[str] = []
        for server in block.forward if block else ():
            servers += self.resolv_conf if server == "/etc/resolv.conf" else [server]
        max_concurrent = block.max_concurrent if block else 0
        if len(self.pending) >= (max_concurrent or MAX_PENDING_QUERIES):
            # This limit is what eventually stops a query that is caught in a forwarding loop.
            problem = f"concurrent queries exceeded maximum {max_concurrent or MAX_PENDING_QUERIES}"
            self._send_response(
                job._replace(problem=problem), PluginReply("REFUSED"), authoritative=False
            )
            return
        # The `random` policy: try the servers in a different order for each query.
        order = tuple(self.chance.shuffled(servers)) if len(servers) > 1 else tuple(servers)
        self._query_upstream(job._replace(servers=order, block=block), name, type_)

    def _query_upstream(self, job: PendingQuery, name: str, type_: str) -> None:
        kernel = self._get_kernel()
        if kernel is None or not job.servers:
            job = job._replace(problem=job.problem or "plugin/kubernetes: no next plugin found")
            self._send_response(job, PluginReply("SERVFAIL"), authoritative=False)
            return
        first, *others = job.servers
        self.last_forward += 1
        self.pending[self.last_forward] = job._replace(servers=tuple(others))
        host, port = parse_server_address(first)
        self.note(forwarded=name, upstream=host)
        question = wire.encode_query(name, type_, self.chance.randbelow(65536))
        source_port = kernel.open(
            self.address,
            host,
            port,
            "UDP",
            question,
            self.name,
            (self.last_forward, name, type_),
            FORWARD_SECONDS,
        )
        ends = f"{join_host_port(self.address, source_port)}->{join_host_port(host, port)}"
        self.pending[self.last_forward] = self.pending[self.last_forward]._replace(problem=ends)

    def answered(self, token: tuple[Any, ...], outcome: RequestOutcome) -> None:
        """Handle an upstream server's response, or its failure to respond."""
        if token[0] == PROBE:
            self._on_probe_result(token[1], token[2], outcome)
            return
        number, name, type_ = token
        job = self.pending.pop(number, None)
        if job is None:
            return
        message = wire.read_response(outcome.payload) if outcome.ok else None
        if message is None:
            self.note(upstream=outcome.error or "bad answer")
            why = GO_NETWORK_ERRORS.get(outcome.error, "dns: bad rdata")
            self._query_upstream(
                job._replace(problem=f"read udp {job.problem}: {why}"), name, type_
            )
            return
        block = job.block
        cached = CachedResponse(
            self.now,
            0,
            message.rcode,
            message.answers,
            message.authority,
            message.recursion_available,
            message.authoritative,
        )
        if block is not None and block.cache_seconds:
            cached = self.cache.put(name, type_, cached, block)
            self.note(cached_seconds=cached.seconds)
        self._resume_query(job._replace(problem=""), name, type_, cached)

    def _resume_query(
        self,
        job: PendingQuery,
        name: str,
        type_: str,
        cached: CachedResponse,
        *,
        from_cache: bool = False,
    ) -> None:
        """Resume a query after one of its external names has been resolved."""
        block = find_block(self.blocks, job.query.name.lower())
        query_name = job.path or (block.rewrite_name(job.query.name) if block else job.query.name)
        if name != query_name or type_ != job.query.type:
            self._process_query(job._replace(known=(*job.known, ((name, type_), cached.answers))))
            return
        if job.path:
            self._finish_autopath(job, cached)
            return
        owner = job.query.name
        records = tuple(
            record._replace(name=owner) if record.name.lower() == name.lower() else record
            for record in cached.answers
        )
        reply = PluginReply(cached.rcode, records, cached.authority, origin="upstream")
        # Cached responses are marked authoritative, because some clients require it.
        self._send_response(
            job, reply, authoritative=cached.authoritative or from_cache, recursive=cached.recursive
        )

    # Loop detection.

    def schedule_loop_probes(self) -> None:
        """Schedule a probe for a random name in every block that uses the `loop` plugin."""
        self.probes = {}
        for block in self.blocks:
            if block.loops:
                zone = block.zones[0]
                first, second = (self.chance.randbelow(1 << 63) for _ in range(2))
                name = f"{first}.{second}." + ("" if zone == "." else zone)
                self.probes[zone] = (name, 0)
                self.after(LOOP_START_SECONDS, "probe", zone, LOOP_TRIES_SECONDS, background=True)

    def probe(self, zone: str, seconds_left: float) -> None:
        """Send a loop probe to this server's own address. It is retried if it gets no response."""
        kernel, (name, _) = self._get_kernel(), self.probes.get(zone, ("", 0))
        if kernel is None or not name:
            return
        self.probes[zone] = (name, 0)
        question = wire.encode_query(name, "HINFO", self.chance.randbelow(65536))
        self.note(asks_itself=name)
        kernel.open(
            self.address,
            self.address,
            DNS_PORT,
            "UDP",
            question,
            self.name,
            (PROBE, zone, seconds_left),
            FORWARD_SECONDS,
        )

    def _on_probe_result(self, zone: str, seconds_left: float, outcome: RequestOutcome) -> None:
        left = seconds_left - FORWARD_SECONDS - LOOP_RETRY_SECONDS
        if outcome.ok or left <= 0:
            self.probes.pop(zone, None)
        else:
            self.after(LOOP_RETRY_SECONDS, "probe", zone, left, background=True)

    def _detect_loop(self, query: wire.Query, client: str) -> bool:
        """Count this server's own probes, and exit if they reveal a forwarding loop."""
        if query.type != "HINFO":
            return False
        for zone, (name, seen) in self.probes.items():
            if query.name.lower() == name:
                self.probes[zone] = (name, seen + 1)
                if seen + 1 > MAX_PROBE_ARRIVALS:
                    where = f'Loop ({client} -> :{DNS_PORT}) detected for zone "{zone}"'
                    self.exit_with_error(
                        f'plugin/loop: {where}, {LOOP_HELP}. Query: "HINFO {name}"'
                    )
                    return True
                break
        return False

    # Autopath.

    def _try_autopath(self, job: PendingQuery, client: str) -> bool:
        """Walk the client pod's search path if autopath applies, and return whether it did."""
        block = find_block(self.blocks, job.query.name.lower())
        pods: Any = self.informers.get("pods")
        kubernetes = block.kubernetes if block is not None and block.autopath else None
        if kubernetes is None or pods is None or job.known or job.path:
            return False
        pod = next(iter(pods.get_by_index("address", client)), None)
        if pod is None or job.query.type not in ("A", "AAAA"):
            return False
        zone = kubernetes.zone
        path = (f"{namespace_of(pod)}.svc.{zone}", f"svc.{zone}", zone)
        if not job.query.name.lower().endswith("." + path[0]):
            return False
        base = job.query.name[: -len(path[0])]
        for suffix in path:
            reply = self.answer(job.query._replace(name=base + suffix))
            if not reply.passed_on and reply.rcode != "NXDOMAIN":
                self._send_response(job, _with_alias(job.query.name, base + suffix, reply))
                return True
        name = to_fqdn(base)
        self._forward(
            job._replace(path=name), name, job.query.type, find_block(self.blocks, name.lower())
        )
        return True

    def _finish_autopath(self, job: PendingQuery, cached: CachedResponse) -> None:
        """Finish an autopath query with the upstream response for the bare name."""
        if cached.rcode == "NXDOMAIN":
            self._send_response(job, self.answer(job.query))
            return
        reply = PluginReply(cached.rcode, cached.answers, cached.authority, origin="upstream")
        self._send_response(
            job, _with_alias(job.query.name, job.path, reply), recursive=cached.recursive
        )


def _with_alias(query_name: str, resolved_name: str, reply: PluginReply) -> PluginReply:
    """Prepend a CNAME record from the queried name to the name that was actually resolved."""
    if not reply.answers or query_name == resolved_name:
        return reply
    first = reply.answers[0]
    alias = ResourceRecord(query_name, first.ttl, "CNAME", first.name)
    return reply._replace(answers=(alias, *reply.answers))


def parse_server_address(text: str) -> tuple[str, int]:
    """Parse an upstream server such as `192.0.2.53` or `dns://1.1.1.1:5353` into host and port."""
    text = text.partition("://")[2] or text
    host, colon, port = text.rpartition(":")
    if colon and port.isdigit() and (host.count(":") == 0 or host.endswith("]")):
        return host.strip("[]"), int(port)
    return text.strip("[]"), DNS_PORT
