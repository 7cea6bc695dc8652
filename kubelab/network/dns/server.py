"""CoreDNS, the cluster's DNS server, which runs in ordinary pods.

It watches Services, EndpointSlices and Namespaces, and answers queries from its caches without
contacting the API server. Each query goes through the chain of plugins that the Corefile lists.
CoreDNS listens only on its pod's IP address, so DNS stops working when its pods are gone, even if
the API server is healthy.

This module is the process: its ports, informers, timers and packets. `chain.py` runs the plugins.

Upstream: coremain and core/dnsserver in CoreDNS.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from kubelab.api.client.client import Client
from kubelab.api.objects import EMPTY, Obj, key_of, name_of
from kubelab.api.release import COREDNS
from kubelab.network.addresses import join_host_port
from kubelab.network.dns import config as configuration
from kubelab.network.dns import names, narration, records, wire
from kubelab.network.dns.chain import NOWHERE, Chain, Connection, Forward, PendingQuery
from kubelab.network.dns.config import Config
from kubelab.network.dns.corefile import (
    DEFAULT_COREFILE,
    NAME,
    CorefileError,
    Files,
    ParsedBlock,
    Parser,
)
from kubelab.network.dns.names import KubernetesPluginOptions, LookupCaches, PluginReply
from kubelab.network.dns.plugins import loop, prometheus
from kubelab.network.dns.plugins.forward import (
    CHECK_TIMEOUT_SECONDS,
    FORWARD_SECONDS,
    Forwarder,
    HealthKey,
)
from kubelab.network.dns.plugins.health import Health
from kubelab.network.dns.plugins.kubernetes import Kubernetes
from kubelab.network.dns.plugins.ready import Ready
from kubelab.network.dns.plugins.reload import format_checksum
from kubelab.network.dns.slices import EndpointSliceIndex
from kubelab.network.dns.sources import describe_source
from kubelab.network.dns.trail import Failure, Outcome, read_trail
from kubelab.network.dns.zone import build_entry, find_override, update_zone
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import MAX_TRACED_ANSWERS, HttpRequest, HttpResponse, RequestOutcome
from kubelab.sim.kernel import SECOND, Event, RoutineTimer
from kubelab.sim.records.differences import ALL_NODES, LOOPING, Difference, list_notices
from kubelab.sim.records.metrics import HEADERS, Family, format_metrics

BUILD = "linux/amd64, go1.25.7, 1d2b3c4"
# The trace lists at most this many records of a response.
MAX_TRACED_RECORDS = 8
GO_NETWORK_ERRORS = {
    "timeout": "i/o timeout",
    "refused": "read: connection refused",
    "unreachable": "connect: network is unreachable",
}
PROBE, CHECK = "the probe for a loop", "a health check"
# The plugins that serve HTTP, and their paths.
HTTP_PATHS: dict[type[Health | Ready | prometheus.Prometheus], str] = {
    Health: "/health",
    Ready: "/ready",
    prometheus.Prometheus: "/metrics",
}


class CoreDNS(Client):
    """One CoreDNS process, named `coredns/<pod name>`."""

    # Whether it is the cluster's own DNS server.
    is_addon = False
    version = COREDNS.removeprefix("v")

    def __init__(
        self,
        name: str,
        *,
        node: str,
        address: str,
        servers: Sequence[str] = ("apiserver-1",),
        config: Config | None = None,
        user: str = "",
    ) -> None:
        super().__init__(name, servers=servers, agent="coredns", user=user)
        self.node = node
        self.address = address
        self.config = config or configuration.load(DEFAULT_COREFILE)
        # The Corefile as it was last read, even if it was rejected, and its blocks or its error.
        self.corefile = self.config.text
        self.parsed: tuple[ParsedBlock, ...] | str = self.config.parsed
        self.last_forward = 0

    def start(self) -> None:
        super().start()
        # The queries that wait for an upstream server, each with the two ends of its connection.
        self.pending: dict[int, tuple[PendingQuery, str]] = {}
        self.plugin_state: dict[tuple[object, ...], Any] = {}
        self.loaded_ns, self.start_event = self.now, self.world.current
        # For each port and zone, the name of its loop probe and how often that probe has arrived.
        self.probes: dict[tuple[int, str], tuple[str, int]] = {}
        self.counts: dict[tuple[str, ...], int] = {}
        self.modified_seconds = self.now // SECOND
        self.ready = False
        # What the server answers for each Service, since the event in which its caches synced.
        self.zone: dict[str, Obj] = {}
        self.synced_event: int | None = None
        self._start_informers()
        self._schedule_reload()
        self.ports: dict[tuple[str, int], str] = {}
        self._open_ports()

    def _open_ports(self) -> None:
        """Listen on the ports that the Corefile asks for. A token names the protocol or path."""
        kernel = self._get_kernel()
        if kernel is None:
            return
        ports = {(one, port): one for port in self.config.routes.ports for one in ("UDP", "TCP")}
        for kind, path in HTTP_PATHS.items():
            for plugin in self.config.list_plugins(kind):
                if plugin.port:
                    ports.setdefault(("TCP", plugin.port), path)
        for key in self.ports | ports:
            if ports.get(key) != self.ports.get(key):
                kernel.close(self.address, *key)
                if key in ports:
                    kernel.listen(self.address, *key, self.name, (ports[key], key[1]))
        self.ports = ports

    def _get_kernel(self) -> Kernel | None:
        kernel = self.world.components.get(f"kernel/{self.node}")
        return kernel if isinstance(kernel, Kernel) else None

    def _start_informers(self) -> None:
        """Start the informers that the Corefile needs and that are not running yet."""
        kubernetes = [one.options for one in self.config.list_plugins(Kubernetes)]
        if not kubernetes:
            self.informed("")
        elif not self.informers:
            services = self.inform("v1/Service").add_event_handler("on_change")
            services.index("clusterIP", names.index_by_cluster_ip)
            services.index("secondIP", names.index_by_second_ip)
            self.slices = EndpointSliceIndex(self.inform("discovery.k8s.io/v1/EndpointSlice"))
            self.slices.informer.add_event_handler("on_slice")
            self.inform("v1/Namespace").add_event_handler("on_namespace")
        verified = any(options.pods == "verified" for options in kubernetes)
        if verified and "pods" not in self.informers:
            self.inform("v1/Pod").index("address", index_by_pod_address)

    # The Corefile.

    def get_files(self) -> Files:
        process = self.process()
        return Files() if process is None else read_container(process)

    def find_error(self, text: str) -> str:
        """Return the error with which this server would reject a Corefile, or an empty string."""
        return configuration.find_error(text, self.config.path, self.get_files())

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        period_ns = round(self.config.reload_seconds * SECOND) if verb == "reload" else 0
        return RoutineTimer(period_ns) if period_ns else None

    def _schedule_reload(self) -> None:
        if self.container[1] and (seconds := self.config.reload_seconds):
            self.after(seconds, "reload", background=True)

    def reload(self) -> None:
        """Apply a changed Corefile, as the `reload` plugin does. An invalid one is only logged."""
        process = self.process()
        text = process.files.text(self.config.path) if process is not None else None
        # The text can stay the same while a file that it imports changes.
        if text is not None and (text != self.corefile or "import" in text):
            self._read_corefile(str(text))
        self._schedule_reload()

    def _read_corefile(self, text: str) -> None:
        previous, path, files = (self.corefile, self.parsed), self.config.path, self.get_files()
        self.corefile = text
        try:
            self.parsed = Parser(text, path, files, None).parse()
        except CorefileError as error:
            self.parsed = str(error)
            if previous != (text, self.parsed):
                self._reject(error, f"[WARNING] plugin/reload: Corefile parse failed: {error}")
            return
        if previous == (text, self.parsed):
            return
        self.log("[INFO] Reloading")
        try:
            self.load(text)
        except CorefileError as error:
            summary = f"[ERROR] plugin/reload: Corefile changed but reload failed: {error}"
            self._reject(error, f"[ERROR] Restart failed: {error}", summary)
            return
        differences = configuration.keep_loop(self._get_differences(), self.config)
        self._record_differences(differences)
        self.note(reloaded=path)
        lines = (*self.config.warnings, format_checksum(text), "[INFO] Reloading complete")
        for line in (*lines, *list_notices(differences)):
            self.log(line)
        self._note_records(self._list_services())
        self._schedule_loop_probes()

    def load(self, text: str) -> None:
        """Put a Corefile in force, with empty caches. Raises CorefileError."""
        self.config = configuration.load(text, self.config.path, self.get_files())
        self.plugin_state, self.loaded_ns = {}, self.now
        self._open_ports()
        self._start_informers()

    def _reject(self, error: CorefileError, *lines: str) -> None:
        self._record_differences([configuration.report_rejection(error, self.config.path)])
        self.note(mistake=error.describe())
        for line in (*lines, *error.list_hints()):
            self.log(line)

    def _get_differences(self) -> Sequence[Difference]:
        return self.world.differences.get(NAME, ALL_NODES) if self.is_addon else ()

    def _record_differences(self, differences: list[Difference]) -> None:
        if self.is_addon:
            self.world.differences.record_file(
                self.world.current, NAME, ALL_NODES, self.config.path, differences
            )

    # The container.

    @property
    def lameduck_seconds(self) -> float:
        """How long the server keeps responding after it is asked to shut down."""
        return max((one.lameduck_seconds for one in self.config.list_plugins(Health)), default=0.0)

    def log_watch_error(self, error: str) -> None:
        self.log(f"[ERROR] plugin/kubernetes: {error}")

    def exit_with_error(self, line: str) -> None:
        """Log a fatal error and exit the container."""
        self.note(fatal=line)
        self.log(f"[FATAL] {line}")
        process = self.process()
        if process is not None:
            process.exit(1)

    def has_synced(self) -> bool:
        return all(informer.synced for informer in self.informers.values())

    def informed(self, informer: str) -> None:
        """Become ready once all informers have synced."""
        if not self.ready and self.has_synced():
            self.ready = True
            self.note(ready=True)
            self.synced_event = self.world.current or 0
            self._note_records(self._list_services())
            self._log_startup()
            self._schedule_loop_probes()

    def _log_startup(self) -> None:
        config = self.config
        lines = [f"{zone}:{port}" for port, zones in config.routes.ports.items() for zone in zones]
        if config.reload_seconds:
            lines.append(format_checksum(config.text))
        for line in (*config.warnings, *lines, f"CoreDNS-{self.version}", BUILD):
            self.log(line)

    def on_change(self, old: Obj | None, new: Obj | None) -> None:
        """Advance the zone's serial number when a Service changes."""
        self._note_records([key_of(new or old or EMPTY)])
        self.modified_seconds = self.now // SECOND

    def on_slice(self, old: Obj | None, new: Obj | None) -> None:
        """Update the address index and the zone's serial number when an EndpointSlice changes."""
        self.slices.on_slice_changed(old, new)
        self.modified_seconds = self.now // SECOND
        self._note_records(dict.fromkeys(names.index_by_service(one) for one in (old, new) if one))

    def on_namespace(self, old: Obj | None, new: Obj | None) -> None:
        if self.ready and not (old and new):
            self._note_records(self._list_services(name_of(new or old or EMPTY)))

    def _list_services(self, namespace: str = "") -> list[str]:
        services = self.informers.get("services")
        return [key_of(one) for one in services.list(namespace)] if services else []

    def _note_records(self, services: Iterable[str]) -> None:
        """Record how the answers for the names of some Services have changed, if they have."""
        if not (self.ready and self.informers):
            return
        options = next((one.options for one in self.config.list_plugins(Kubernetes)), None)
        caches, changes = self.get_caches(), self.world.detail.pop("zone_changes", {})
        entries = (
            (key, build_entry(caches, options, key, self._find_override) if options else None)
            for key in services
        )
        update_zone(self.zone, entries, changes)
        if changes:
            self.note(zone_changes=changes)

    def _find_override(self, name: str) -> str:
        return find_override(self.config.routes, name)

    def collect_metrics(self) -> list[Family]:
        return prometheus.collect_metrics(self)

    def get_caches(self) -> LookupCaches:
        informers = self.informers
        return LookupCaches(
            informers["services"],
            self.slices,
            informers["namespaces"],
            informers.get("pods"),
            self.address,
            self.modified_seconds,
        )

    def resolve_cluster_name(
        self, options: KubernetesPluginOptions, name: str, type_: str
    ) -> PluginReply:
        return records.resolve_query(self.get_caches(), options, name, type_)

    # Requests.

    def received(self, token: tuple[str, int], flow_id: int, payload: Any) -> None:
        """Handle a DNS query or an HTTP request."""
        protocol, port = token
        kernel = self._get_kernel()
        if kernel is None:
            return
        if protocol not in ("UDP", "TCP"):
            path = payload.path if isinstance(payload, HttpRequest) else ""
            self.note(path=path)
            kernel.reply(flow_id, self._serve_http(path if path == protocol else ""))
            return
        query = wire.read_query(payload) if isinstance(payload, bytes) else None
        if query is None:
            self.note(ignored="no query")
            if protocol == "TCP":
                kernel.refuse(flow_id)
            return
        # Classes other than IN, such as CHAOS, are accepted only for the sake of `forward`.
        if query.error or (query.class_ != "IN" and not self.config.list_plugins(Forwarder)):
            self.note(rcode=query.error or "REFUSED")
            error = wire.encode_response(query, query.error or "REFUSED", authoritative=False)
            kernel.reply(flow_id, error)
            return
        self.note(name=query.name, type=query.type, server=self.address)
        flow = kernel.flows.get(flow_id)
        client = (flow.packet.source, flow.packet.source_port) if flow is not None else ("", 0)
        connection = Connection(flow_id, protocol, *client, port, self.now)
        self._run_chain(kernel, PendingQuery(connection, query, self.config.routes))

    def _serve_http(self, path: str) -> HttpResponse:
        if path == "/metrics":
            return HttpResponse(200, format_metrics(self.collect_metrics()), HEADERS)
        if path == "/ready" and not self.ready:
            return HttpResponse(503, "kubernetes")
        return HttpResponse(200, "OK") if path else HttpResponse(404, "404 page not found\n")

    def _run_chain(
        self, kernel: Kernel, pending: PendingQuery, response: PluginReply | None = None
    ) -> None:
        chain = Chain(self, pending)
        result = chain.run(response)
        if isinstance(result, Forward):
            self._forward(kernel, chain.freeze(), result)
        elif isinstance(result, PluginReply):
            self._respond(kernel, chain, result)
        self.note(trail=chain.steps, blocks=pending.routes.record)
        if self.is_addon:
            self.note(loaded=self.config.stamp)

    def _forward(self, kernel: Kernel, pending: PendingQuery, request: Forward) -> None:
        query, host, port, protocol, _ = request
        self.last_forward += 1
        question = wire.encode_query(
            query.name,
            query.type,
            self.chance.randbelow(65536),
            class_=query.class_,
            recursion=query.recursion,
            payload=query.size if query.edns else 0,
            dnssec=query.dnssec,
        )
        token = (self.last_forward, query.name, query.type)
        source_port = kernel.open(
            self.address, host, port, protocol, question, self.name, token, FORWARD_SECONDS
        )
        ends = f"{join_host_port(self.address, source_port)}->{join_host_port(host, port)}"
        self.pending[self.last_forward] = pending, f"{protocol.lower()} {ends}"

    def answered(self, token: tuple[Any, ...], outcome: RequestOutcome) -> None:
        """Handle an upstream server's response, or its failure to respond."""
        if token[0] == PROBE:
            self._on_probe_result(token[1], token[2], outcome)
            return
        if token[0] == CHECK:
            self._on_check_result(HealthKey(*token[1:]), outcome)
            return
        kernel = self._get_kernel()
        if kernel is not None and token[0] in self.pending:
            pending, ends = self.pending.pop(token[0])
            self.note(name=pending.query.name, type=pending.query.type)
            self._run_chain(kernel, pending, _read_upstream_response(outcome, ends))

    def encode_reply(self, query: wire.Query, reply: PluginReply, protocol: str) -> bytes:
        try:
            return wire.encode_response(
                query,
                reply.rcode,
                reply.answers,
                reply.authority,
                reply.additional,
                authoritative=reply.authoritative,
                recursive=reply.recursive,
                truncated=reply.truncated,
                limit=query.size if protocol == "UDP" else wire.TCP_BYTES,
            )
        except ValueError:
            # A long zone or an answer rule can produce a name that DNS does not allow.
            return b""

    def _respond(self, kernel: Kernel, chain: Chain, reply: PluginReply) -> None:
        query, protocol = chain.query, chain.connection.protocol
        if not (message := self.encode_reply(query, reply, protocol)):
            reply = chain.fail(query, Failure.INVALID_RECORD, place=NOWHERE)
            message = self.encode_reply(query, reply, protocol)
        if wire.is_truncated(message):
            chain.record(Outcome.TRUNCATED, NOWHERE, limit=query.size)
        traced = reply.answers[:MAX_TRACED_ANSWERS]
        self.note(
            rcode=reply.rcode,
            origin=reply.origin,
            answers=[f"{record.type} {record.data}" for record in traced],
            ttls=[record.ttl for record in traced],
            records=len(reply.answers),
        )
        self.note_source(reply)
        if reply.additional:
            additional = reply.additional[:MAX_TRACED_RECORDS]
            self.note(additional={record.name: record.data for record in additional})
        if reply.authority and not reply.answers:
            self.note(negative_ttl=reply.authority[0].ttl)
        kernel.reply(chain.connection.flow_id, message)

    def note_source(self, reply: PluginReply) -> None:
        """Record the objects that the kubernetes plugin consulted for a reply, if it did."""
        if reply.consulted:
            zone, name = reply.consulted
            listed = (*reply.answers[:MAX_TRACED_RECORDS], *reply.additional[:MAX_TRACED_RECORDS])
            addresses = {record.data for record in listed}
            source = describe_source(self.get_caches(), zone, name, reply.origin, addresses)
            self.note(zone=zone, source=source)

    # The health checks of the forward plugin. A reload ends them, because it discards their state.

    def start_health_checks(self, key: tuple[int, int, str, int]) -> None:
        # The checks serve all clients, so they are not among the consequences of one lookup.
        previous = self.because(self.start_event)
        self.after(0, "check_upstream", *key, background=True)
        self.because(previous)

    def check_upstream(self, block: int, position: int, host: str, port: int) -> None:
        kernel, key = self._get_kernel(), HealthKey(block, position, host, port)
        self.note(checks=host)
        if kernel is None or (health := self.plugin_state.get(key)) is None:
            return
        number = self.chance.randbelow(65536)
        question = wire.encode_query(health.domain, "NS", number, recursion=health.recursion)
        token, seconds = (CHECK, *key), CHECK_TIMEOUT_SECONDS
        kernel.open(self.address, host, port, health.protocol, question, self.name, token, seconds)

    def _on_check_result(self, key: HealthKey, outcome: RequestOutcome) -> None:
        self.note(**{"healthy" if outcome.ok else "unhealthy": key.host})
        if (health := self.plugin_state.get(key)) is None:
            return
        health = self.plugin_state[key] = health.add_result(outcome.ok)
        if health.is_running:
            self.after(health.interval_seconds, "check_upstream", *key, background=True)

    # The probes of the loop plugin.

    def _schedule_loop_probes(self) -> None:
        self.probes = {}
        for block in self.config.routes.blocks:
            if "loop" in block.names:
                key = (block.port, block.zones[0])
                first, second = (self.chance.randbelow(1 << 63) for _ in range(2))
                name = names.normalize_name(names.join_name(f"{first}.{second}", block.zones[0]))
                self.probes[key] = (name, 0)
                self.after(loop.START_SECONDS, "probe", key, loop.TRIES_SECONDS, background=True)

    def probe(self, key: tuple[int, str], seconds_left: float) -> None:
        """Send a loop probe to this server's own address. It is retried if it gets no response."""
        kernel, (name, _) = self._get_kernel(), self.probes.get(key, ("", 0))
        if kernel is None or not name:
            return
        self.probes[key] = (name, 0)
        question = wire.encode_query(name, "HINFO", self.chance.randbelow(65536))
        self.note(asks_itself=name)
        token = (PROBE, key, seconds_left)
        kernel.open(
            self.address, self.address, key[0], "UDP", question, self.name, token, FORWARD_SECONDS
        )

    def record_loop(self, name: str, error: str) -> None:
        """Record the line that has forwarded a probe which has come back."""
        sent = (one for one, _ in self.pending.values() if one.query.name.lower() == name)
        trails = (read_trail({"trail": one.steps, "blocks": one.routes.record}) for one in sent)
        steps = filter(None, (trail.find(Outcome.FORWARDED) for trail in trails))
        line = next((one.line.number for one in steps if one.line and not one.line.file), 0)
        found = configuration.report_loop(error, line, self.config.path)
        self._record_differences([*configuration.compare(self.config), found])

    def _on_probe_result(
        self, key: tuple[int, str], seconds_left: float, outcome: RequestOutcome
    ) -> None:
        left = seconds_left - FORWARD_SECONDS - loop.RETRY_SECONDS
        if outcome.ok or left <= 0:
            self.probes.pop(key, None)
            if not self.probes and any(one.actual == LOOPING for one in self._get_differences()):
                # The loop has been broken elsewhere, such as in the node's resolv.conf.
                self._record_differences(configuration.compare(self.config))
        else:
            self.after(loop.RETRY_SECONDS, "probe", key, left, background=True)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)


def read_container(process: Any) -> Files:
    return Files(process.files.text, process.files.names, process.env)


def _read_upstream_response(outcome: RequestOutcome, ends: str) -> PluginReply:
    """Return an upstream's reply. If there is none, the origin says what happened instead."""
    is_message = outcome.ok and isinstance(outcome.payload, bytes)
    message = wire.read_response(outcome.payload) if is_message else None
    if message is None:
        error = f"read {ends}: {GO_NETWORK_ERRORS.get(outcome.error, 'dns: bad rdata')}"
        origin = outcome.error or "malformed"
        return PluginReply("SERVFAIL", origin=origin, is_written=False, error=error)
    return PluginReply(
        message.rcode,
        message.answers,
        message.authority,
        message.additional,
        origin="upstream",
        authoritative=message.authoritative,
        recursive=message.recursion_available,
        truncated=message.truncated,
    )


def index_by_pod_address(pod: Obj) -> str:
    """Index a pod by its IP address."""
    return str((pod.get("status") or {}).get("podIP", ""))
