"""CoreDNS, the cluster's DNS server, which runs in ordinary pods.

It watches Services, EndpointSlices and Namespaces, and answers queries from its caches without
contacting the API server. Names outside the cluster's zones are forwarded to an upstream server and
cached. CoreDNS listens only on its pod's IP address, so DNS stops working when its pods are gone,
even if the API server is healthy.

Invariants: until its caches have synced, CoreDNS is not ready and responds with SERVFAIL. The
default Corefile turns off the response cache for the cluster's own zone.

Upstream: CoreDNS with the plugins in kubeadm's Corefile (errors, health, ready, kubernetes,
prometheus, forward, cache, loop, reload, loadbalance), plus log, any, rewrite, autopath, template,
transfer and hosts. Other plugins and most metrics are not simulated.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from kubelab.api.objects import EMPTY, Obj, key_of, name_of
from kubelab.network.addresses import join_host_port
from kubelab.network.dns import http, logs, names, narration, records, templates, transfer, wire
from kubelab.network.dns.cache import CachedResponse, ResponseCache
from kubelab.network.dns.corefile import (
    DEFAULT_COREFILE,
    HTTP_PLUGINS,
    NAME,
    PATH,
    CorefileError,
    ServerBlock,
    compare,
    find_block,
)
from kubelab.network.dns.corefile import parse as read_corefile
from kubelab.network.dns.forwarding import DNS_PORT, ForwardingMixin, PendingQuery
from kubelab.network.dns.hosts import look_up_hosts
from kubelab.network.dns.http import handle_http_request
from kubelab.network.dns.names import KubernetesPluginOptions, LookupCaches, PluginReply
from kubelab.network.dns.slices import EndpointSliceIndex
from kubelab.network.dns.sources import describe_source
from kubelab.network.dns.zone import build_entry, find_override, update_zone
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import MAX_TRACED_ANSWERS, HttpRequest, ResourceRecord
from kubelab.sim.kernel import SECOND, Event, RoutineTimer
from kubelab.sim.records.differences import ALL_NODES, list_notices
from kubelab.sim.records.metrics import Family

RELOAD_SECONDS = 30.0
# The trace lists at most this many records of a response.
MAX_TRACED_RECORDS = 8


class UpstreamLookupRequired(Exception):
    """The reply depends on an external name that must be resolved first."""

    def __init__(self, name: str, type_: str) -> None:
        super().__init__(name, type_)
        self.name = name
        self.type = type_


class CoreDNS(ForwardingMixin):
    """One CoreDNS process, named `coredns/<pod name>`."""

    # The path of its Corefile, and whether it is the cluster's own DNS server.
    path, is_addon = PATH, False

    def __init__(
        self,
        name: str,
        *,
        node: str,
        address: str,
        servers: Sequence[str] = ("apiserver-1",),
        corefile: str = DEFAULT_COREFILE,
        resolv_conf: Sequence[str] = ("192.0.2.53",),
        user: str = "",
    ) -> None:
        super().__init__(name, servers=servers, agent="coredns", user=user)
        self.node = node
        self.address = address
        self.corefile = corefile
        # The node's name servers, which the pod inherits through `dnsPolicy: Default`.
        self.resolv_conf = tuple(resolv_conf)
        self.last_forward = 0

    def start(self) -> None:
        super().start()
        self.blocks = read_corefile(self.corefile)
        self.pending = {}
        self.cache = ResponseCache()
        self.probes = {}
        self.counts: http.Counts = {}
        self.modified_seconds = self.now // SECOND
        self.ready = False
        # What the server answers for each Service, since the event in which its caches synced.
        self.zone: dict[str, Obj] = {}
        self.synced_event: int | None = None
        self._start_informers()
        if self.container[1] and any(block.reloads for block in self.blocks):
            self.after(RELOAD_SECONDS, "reload", background=True)
        self.ports: dict[tuple[str, int], int] = {}
        self._open_ports()

    def _open_ports(self) -> None:
        """Listen on the ports that the Corefile asks for. A token names the default port."""
        kernel = self._get_kernel()
        if kernel is None:
            return
        ports = {("UDP", DNS_PORT): DNS_PORT, ("TCP", DNS_PORT): DNS_PORT}
        for block in self.blocks:
            for plugin, port in block.http_ports:
                ports.setdefault(("TCP", port), HTTP_PLUGINS[plugin])
        for key in self.ports | ports:
            if ports.get(key) != self.ports.get(key):
                kernel.close(self.address, *key)
                if key in ports:
                    kernel.listen(self.address, *key, self.name, (key[0], ports[key]))
        self.ports = ports

    def _get_kernel(self) -> Kernel | None:
        kernel = self.world.components.get(f"kernel/{self.node}")
        return kernel if isinstance(kernel, Kernel) else None

    def _start_informers(self) -> None:
        """Start the informers that the Corefile needs and that are not running yet."""
        kubernetes = [block.kubernetes for block in self.blocks if block.kubernetes]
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

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        return RoutineTimer(round(RELOAD_SECONDS * SECOND)) if verb == "reload" else None

    def reload(self) -> None:
        """Apply a changed Corefile, as the `reload` plugin does. An invalid one is only logged."""
        if not any(block.reloads for block in self.blocks):
            return
        self.after(RELOAD_SECONDS, "reload", background=True)
        process = self.process()
        text = process.files.text(self.path) if process is not None else None
        if text is None or text == self.corefile:
            return
        self.corefile = text
        self.log("[INFO] Reloading")
        differences = compare(str(text), self.path)
        if self.is_addon:
            self.world.differences.record_file(
                self.world.current, NAME, ALL_NODES, self.path, differences
            )
        try:
            self.blocks = read_corefile(text)
        except CorefileError as error:
            self.note(mistake=str(error))
            self.log(f"[ERROR] Restart failed: {error}")
            self.log(f"[ERROR] plugin/reload: Corefile changed but reload failed: {error}")
            return
        self.note(reloaded=self.path)
        self.log(logs.format_config_checksum(text))
        self.log("[INFO] Reloading complete")
        for line in list_notices(differences):
            self.log(line)
        self._open_ports()
        self.cache = ResponseCache()
        self._start_informers()
        self._note_records(self._list_services())
        self.schedule_loop_probes()

    # The container.

    @property
    def lameduck_seconds(self) -> float:
        """How long the server keeps responding after it is asked to shut down."""
        return max((block.lameduck_seconds for block in self.blocks), default=0.0)

    def log_watch_error(self, error: str) -> None:
        self.log(f"[ERROR] plugin/kubernetes: {error}")

    def exit_with_error(self, line: str) -> None:
        """Log a fatal error and exit the container."""
        self.note(fatal=line)
        self.log(f"[FATAL] {line}")
        process = self.process()
        if process is not None:
            process.exit(1)

    def informed(self, informer: str) -> None:
        """Become ready once all informers have synced."""
        if not self.ready and all(informer.synced for informer in self.informers.values()):
            self.ready = True
            self.note(ready=True)
            self.synced_event = self.world.current or 0
            self._note_records(self._list_services())
            for line in logs.format_startup_lines(self.corefile, self.blocks):
                self.log(line)
            self.schedule_loop_probes()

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
        options = next((block.kubernetes for block in self.blocks if block.kubernetes), None)
        caches, changes = self._get_caches(), self.world.detail.pop("zone_changes", {})
        entries = (
            (key, build_entry(caches, options, key, self._find_override) if options else None)
            for key in services
        )
        update_zone(self.zone, entries, changes)
        if changes:
            self.note(zone_changes=changes)

    def _find_override(self, name: str) -> str:
        return find_override(self.blocks, name)

    def collect_metrics(self) -> list[Family]:
        return http.collect_metrics(self.counts, self.cache.entries.values())

    # Requests.

    def received(self, token: tuple[str, int], flow_id: int, payload: Any) -> None:
        """Handle a DNS query or an HTTP request."""
        protocol, port = token
        kernel = self._get_kernel()
        if kernel is None:
            return
        if port != DNS_PORT:
            path = payload.path if isinstance(payload, HttpRequest) else ""
            self.note(path=path)
            kernel.reply(flow_id, handle_http_request(port, path, self.ready, self.collect_metrics))
            return
        query = wire.read_query(payload) if isinstance(payload, bytes) else None
        if query is None:
            self.note(ignored="no query")
            if protocol == "TCP":
                kernel.refuse(flow_id)
            return
        if query.error or query.class_ != "IN":
            self.note(rcode=query.error or "REFUSED")
            # This includes the CHAOS class, which only the `chaos` plugin would serve.
            error = wire.encode_response(query, query.error or "REFUSED", authoritative=False)
            kernel.reply(flow_id, error)
            return
        self.note(name=query.name, type=query.type, server=self.address)
        flow = kernel.flows.get(flow_id)
        client = flow.packet.source if flow is not None else ""
        port = flow.packet.source_port if flow is not None else 0
        if self.probes and self._detect_loop(query, join_host_port(client, port)):
            return
        job = PendingQuery(flow_id, protocol, query, ())
        if not (self.ready and self._try_autopath(job, client)):
            self._process_query(job)

    def answer(
        self,
        query: wire.Query,
        known: dict[tuple[str, str], tuple[ResourceRecord, ...]] | None = None,
    ) -> PluginReply:
        """Build the reply to a query from the Corefile and the caches.

        Raises `UpstreamLookupRequired` if the reply depends on an unresolved external name. A reply
        with `passed_on` set means that the whole query must be forwarded.
        """
        block = find_block(self.blocks, query.name.lower())
        if block is None:
            return PluginReply("REFUSED")
        if block.any and query.type == "ANY":
            return templates.build_any_reply(query.name)._replace(plugin="any")
        name = block.rewrite_name(query.name)
        template_replies = (template.answer(name, query.type) for template in block.templates)
        reply = next((candidate for candidate in template_replies if candidate is not None), None)
        plugin = "template"
        if reply is None:
            plugin, reply = "hosts", look_up_hosts(block, name, query.type)
        if reply is None and block.kubernetes is not None:
            plugin, resolved = "kubernetes", known or {}

            def query_upstream(outside: str, type_: str) -> tuple[ResourceRecord, ...]:
                rows = resolved.get((outside, type_))
                if rows is None:
                    raise UpstreamLookupRequired(outside, type_)
                return rows

            reply = self._resolve_cluster_name(block.kubernetes, name, query.type, query_upstream)
        if reply is None:
            return PluginReply("", passed_on=True)
        reply = reply._replace(answers=_rename_owner(reply.answers, name, query.name))
        return reply if reply.passed_on else reply._replace(plugin=plugin)

    def _resolve_cluster_name(
        self, options: KubernetesPluginOptions, name: str, type_: str, upstream: records.Upstream
    ) -> PluginReply:
        """Run the `kubernetes` plugin."""
        return records.resolve_query(self._get_caches(), options, name, type_, upstream)

    def _get_caches(self) -> LookupCaches:
        informers = self.informers
        return LookupCaches(
            informers["services"],
            self.slices,
            informers["namespaces"],
            informers.get("pods"),
            self.address,
            self.modified_seconds,
        )

    def _handle_zone_transfer(self, job: PendingQuery) -> PluginReply | None:
        """Handle a zone transfer, or return None if the `transfer` plugin does not apply."""
        block = find_block(self.blocks, job.query.name.lower())
        options = block.kubernetes if block is not None else None
        if block is None or options is None or not block.transfers:
            return None
        if job.protocol != "TCP":
            return PluginReply("REFUSED")
        if job.query.name.lower() != options.zone:
            return None
        kernel = self._get_kernel()
        flow = kernel.flows.get(job.flow_id) if kernel is not None else None
        if not {"*", flow.packet.source if flow is not None else ""} & set(block.transfers):
            return PluginReply("REFUSED")
        return transfer.build_zone_transfer(
            self._get_caches(), options, self.informers["services"].list()
        )

    def _process_query(self, job: PendingQuery) -> None:
        if not self.ready:
            self._send_response(job, PluginReply("SERVFAIL"))
            return
        zone_transfer = (
            self._handle_zone_transfer(job) if job.query.type in ("AXFR", "IXFR") else None
        )
        if zone_transfer is not None:
            self._send_response(job, zone_transfer)
            return
        if self._respond_from_cache(job):
            return
        try:
            reply = self.answer(job.query, dict(job.known))
        except UpstreamLookupRequired as unknown:
            self._note_source(job, PluginReply("", plugin="kubernetes"))
            # The target of an alias is a new query, for which CoreDNS chooses a block again.
            block = find_block(self.blocks, unknown.name.lower())
            self._forward(job, unknown.name, unknown.type, block)
            return
        if reply.passed_on:
            block = find_block(self.blocks, job.query.name.lower())
            name = block.rewrite_name(job.query.name) if block else job.query.name
            if block is not None and not (block.kubernetes and block.cache_seconds):
                settings = {"kubernetes": block.kubernetes, "cache": block.cache_seconds}
                self.note(unused_plugins=[name for name, value in settings.items() if not value])
            self._note_rewrite(job.query, block)
            # A rewritten query stays in the block that its original name has chosen.
            self._forward(job, name, job.query.type, block)
        else:
            self._send_response(job, self._cache_reply(job.query, reply))

    def _respond_from_cache(self, job: PendingQuery) -> bool:
        """Repeat an earlier reply of this server's own plugins, if the cache has one."""
        query, block = job.query, find_block(self.blocks, job.query.name.lower())
        name = block.rewrite_name(query.name).lower() if block else ""
        entry = self.cache.get(name, query.type, self.now, block)
        if entry is None or entry.origin == "upstream":
            return False
        self.note(cached=name, seconds_left=entry.get_seconds_left(self.now))
        entry = entry.with_remaining_ttl(self.now)
        answers = _rename_owner(entry.answers, name, query.name)
        reply = PluginReply(entry.rcode, answers, entry.authority, entry.additional)
        self._send_response(job, reply._replace(origin=entry.origin))
        return True

    def _cache_reply(self, query: wire.Query, reply: PluginReply) -> PluginReply:
        """Store a plugin's reply, and return it with the TTLs that the cache allows."""
        block = find_block(self.blocks, query.name.lower())
        is_cacheable = reply.plugin != "any" and (reply.answers or reply.authority)
        if block is None or not block.cache_seconds or not is_cacheable:
            return reply
        name = block.rewrite_name(query.name).lower()
        answers = _rename_owner(reply.answers, query.name, name)
        entry = CachedResponse(self.now, 0, reply.rcode, answers, reply.authority)
        entry = entry._replace(additional=reply.additional, origin=reply.origin)
        entry = self.cache.put(name, query.type, entry, block)
        if not entry.seconds:
            return reply
        self.note(cached_seconds=entry.seconds)
        return reply._replace(
            answers=_rename_owner(entry.answers, name, query.name),
            authority=entry.authority,
            additional=entry.additional,
        )

    def _note_rewrite(self, query: wire.Query, block: ServerBlock | None) -> None:
        if block is not None and (name := block.rewrite_name(query.name)) != query.name:
            self.note(rewritten=name)

    def _note_source(self, job: PendingQuery, reply: PluginReply) -> None:
        """Record the plugin that handled a query, and the objects that it consulted."""
        self.note(plugin=reply.plugin)
        block = find_block(self.blocks, job.query.name.lower())
        self._note_rewrite(job.query, block)
        if reply.plugin == "kubernetes" and block is not None and block.kubernetes is not None:
            zone, name = block.kubernetes.zone, block.rewrite_name(job.query.name)
            listed = (*reply.answers[:MAX_TRACED_RECORDS], *reply.additional[:MAX_TRACED_RECORDS])
            addresses = {record.data for record in listed}
            source = describe_source(self._get_caches(), zone, name, reply.origin, addresses)
            self.note(zone=zone, source=source)

    def _send_response(
        self,
        job: PendingQuery,
        reply: PluginReply,
        *,
        authoritative: bool = True,
        recursive: bool = False,
    ) -> None:
        answers = reply.answers
        block = find_block(self.blocks, job.query.name.lower())
        zone_transfer = job.query.type in ("AXFR", "IXFR")
        if len(answers) > 1 and block is not None and block.balanced and not zone_transfer:
            answers = self._shuffle_addresses(answers)
        limit = job.query.size if job.protocol == "UDP" else 65535
        self.note(
            name=job.query.name,
            type=job.query.type,
            rcode=reply.rcode,
            origin=reply.origin,
            answers=[f"{record.type} {record.data}" for record in answers[:MAX_TRACED_ANSWERS]],
            ttls=[record.ttl for record in answers[:MAX_TRACED_ANSWERS]],
            records=len(answers),
        )
        self._note_source(job, reply._replace(answers=answers))
        if reply.additional:
            additional = reply.additional[:MAX_TRACED_RECORDS]
            self.note(additional={record.name: record.data for record in additional})
        if reply.authority and not answers:
            self.note(negative_ttl=reply.authority[0].ttl)
        if job.problem or not self.ready:
            self.note(problem=job.problem or "its caches have not synced yet")
        cache_result = "miss" if block is not None and block.cache_seconds else ""
        if "cached" in self.world.detail:
            cache_result = http.get_cache_type(reply)
        name, zones = f".{job.query.name.lower()}", block.zones if block else ()
        zone = max((each for each in zones if name.endswith(f".{each}")), key=len, default=".")
        metric_key = (zone, job.protocol, job.query.type, reply.rcode, cache_result)
        self.counts[metric_key] = self.counts.get(metric_key, 0) + 1
        kernel = self._get_kernel()
        if kernel is not None:
            message = wire.encode_response(
                job.query,
                reply.rcode,
                answers,
                reply.authority,
                reply.additional,
                authoritative=authoritative and reply.rcode in ("NOERROR", "NXDOMAIN"),
                recursive=recursive,
                limit=limit,
            )
            if block is not None and block.logged:
                flow = kernel.flows.get(job.flow_id)
                self.log(logs.format_query_log(job, flow, reply.rcode, message, self.now))
            if block is not None and block.errors and job.problem and reply.rcode != "NOERROR":
                name, type_ = job.query.name, job.query.type
                self.log(f"[ERROR] plugin/errors: 2 {name} {type_}: {job.problem}")
            kernel.reply(job.flow_id, message)

    def _shuffle_addresses(self, answers: tuple[ResourceRecord, ...]) -> tuple[ResourceRecord, ...]:
        """Shuffle the address records to spread clients, keeping CNAME records first."""
        first = [record for record in answers if record.type not in ("A", "AAAA")]
        rest = [record for record in answers if record.type in ("A", "AAAA")]
        return (*first, *self.chance.shuffled(rest))

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)


def _rename_owner(
    rows: tuple[ResourceRecord, ...], old: str, new: str
) -> tuple[ResourceRecord, ...]:
    if old == new:
        return rows
    return tuple(row._replace(name=new) if row.name == old else row for row in rows)


def index_by_pod_address(pod: Obj) -> str:
    """Index a pod by its IP address."""
    return str((pod.get("status") or {}).get("podIP", ""))
