"""The kube-proxy of one node, which keeps the kernel's rules in sync with the API.

It watches Services and EndpointSlices. A change marks the Service as dirty, and the next sync
rewrites only the rules of dirty Services. Syncs run at most once per second: the first change after
a quiet second is written immediately, and later ones are batched. At startup, kube-proxy rewrites
everything and removes any rules left by another mode. The mode (`iptables.py`, `ipvs.py` or
`nftables.py`) determines the form of the rules, for both IP families.

Invariants: kube-proxy is never in the data path. If it stops, its rules become stale, but packets
still follow them.

Upstream: pkg/proxy and cmd/kube-proxy. The real kube-proxy exits and is restarted when its mounted
configuration file changes, which happens instantly here.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.client.client import InFlightRequest, get_component_identity
from kubelab.api.client.informer import Informer
from kubelab.api.client.sharedinformers import OnDemand
from kubelab.api.credentials.clientcmd import CONNECTION_FIELDS
from kubelab.api.objects import Obj, get, key_of, labels_of, namespace_of
from kubelab.network.addresses import get_ip_version
from kubelab.network.kernel import Kernel
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.proxy import config, endpoints, health, iptables, ipvs, narration, nftables, ports
from kubelab.node.proxy.ports import Endpoint, RuleContext, ServicePort
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.records.differences import ALL_NODES
from kubelab.sim.records.logbook import format_klog
from kubelab.sim.records.metrics import HEADERS, Family, Histogram, counter, format_metrics, gauge

MODES: dict[str, Any] = {"iptables": iptables, "ipvs": ipvs, "nftables": nftables}
FAMILIES = (4, 6)
# The interval between checks of draining real servers.
DRAIN_SECONDS = 60.0
MIN_SYNC_SECONDS = 1.0
ZONE = "topology.kubernetes.io/zone"

# The maximum number of Services listed in a sync's event detail.
MAX_LISTED_SERVICES = 20


class KubeProxy(OnDemand):
    """The kube-proxy of a node, named `kube-proxy/<node>`."""

    # The first configuration that it saw, with whose CIDRs later ones are compared.
    initial_config: config.Config | None = None
    # The configuration of a pod whose file does not come from the usual ConfigMap.
    own_config: config.Config | None = None
    # The caches that the kernel's rules were written from, which may be those of an earlier run.
    rule_sources: dict[str, Informer] | None = None

    def __init__(
        self,
        name: str,
        *,
        servers: Sequence[str] = ("apiserver-1",),
        cluster_cidrs: Sequence[str] = ("10.244.0.0/16", "fd00:10:244::/48"),
        service_cidrs: Sequence[str] = ("10.96.0.0/12", ""),
        in_pod: bool = False,
    ) -> None:
        super().__init__(name, servers=servers, agent="kube-proxy")
        # Whether it runs in a DaemonSet pod rather than as a process on the host.
        self.in_pod = in_pod
        self.node = name.partition("/")[2]
        self.cluster_cidrs = tuple(cluster_cidrs)
        self.service_cidrs = tuple(service_cidrs)

    def start(self) -> None:
        super().start()
        self.zone = ""
        self.ports: dict[str, tuple[ServicePort, ...]] = {}
        self.slices: dict[str, dict[str, endpoints.SlicePorts]] = {}
        self.config = self.own_config or config.Config()
        # The rules that have been written to the kernel, by Service and port.
        self.written: dict[str, dict[str, tuple[ServicePort, Any]]] = {}
        # The Service that owns each health check port.
        self.checks: dict[int, str] = {}
        self.marked: dict[str, int | None] = {}
        self.timer: int | None = None
        self.last_sync_ns = 0
        self.service_changes = self.endpoint_changes = 0
        self.sync_durations = Histogram()
        self.everything = True
        self.inform("v1/Service").add_event_handler("on_service")
        self.inform("discovery.k8s.io/v1/EndpointSlice").add_event_handler("on_slice")
        self.inform("v1/Node", selector=f"metadata.name={self.node}").add_event_handler("on_node")
        selector = f"metadata.name={config.NAME}"
        self.inform("v1/ConfigMap", namespace="kube-system", selector=selector).add_event_handler(
            "on_config"
        )
        self._open_own_ports()

    def _dispatch(self, call: InFlightRequest) -> int:
        if self.in_pod and call.request.path.endswith("/configmaps"):
            # This watch stands in for the mounted file, so the pod needs no permission for it.
            user, groups = get_component_identity(self.name)
            call = call._replace(request=call.request._replace(user=user, groups=groups))
        return super()._dispatch(call)

    def log_watch_error(self, error: str) -> None:
        super().log_watch_error(error)
        differences = self.world.differences
        differences.record_error(
            self.world.current, config.NAME, ALL_NODES, error, *CONNECTION_FIELDS
        )

    def _open_own_ports(self) -> None:
        """Serve health and metrics at the configured addresses. A token names the default port."""
        kernel = self._get_kernel()
        if kernel is None:
            return
        for key, listener in list(kernel.listeners.items()):
            if listener.owner == self.name and listener.token[0] == "own":
                kernel.close(*key)
        for default, (host, port) in (
            (health.HEALTHZ_PORT, self.config.healthz_address),
            (health.METRICS_PORT, self.config.metrics_address),
        ):
            address = kernel.node_ip if host in ("0.0.0.0", "::") else host
            try:
                if address != kernel.node_ip and not kernel.is_own(address):
                    raise OSError(f"listen tcp {host}:{port}: cannot assign requested address")
                kernel.listen(address, "TCP", port, self.name, ("own", default))
            except OSError as error:
                self.note(mistake=str(error))

    def run_startup_work(self) -> None:
        if self.timer is not None:
            self.cancel(self.timer)
            self.sync()

    def _get_kernel(self) -> Kernel | None:
        kernel = self.world.components.get(f"kernel/{self.node}")
        return kernel if isinstance(kernel, Kernel) and not kernel.stopped else None

    def informed(self, informer: str) -> None:
        """Schedule a sync once all caches have synced, because partial data would break
        Services.
        """
        self._schedule_sync()

    # Event handlers.

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        """Handle an added, updated or deleted Service."""
        self.service_changes += 1
        key = key_of(new or old or Obj())
        ports = endpoints.get_service_ports(new)
        if ports == self.ports.get(key, ()):
            return
        if ports:
            self.ports[key] = ports
        else:
            self.ports.pop(key, None)
        self._mark_dirty(key)

    def on_slice(self, old: Obj | None, new: Obj | None) -> None:
        """Handle an added, updated or deleted EndpointSlice."""
        slice_ = new or old or Obj()
        labels = labels_of(slice_)
        service = labels.get(endpoints.SERVICE_NAME, "")
        if not service or endpoints.HEADLESS in labels or endpoints.OTHER_PROXY in labels:
            return
        key = f"{namespace_of(slice_)}/{service}"
        self.endpoint_changes += 1
        slices = self.slices.setdefault(key, {})
        name = slice_["metadata"]["name"]
        before = slices.pop(name, None)
        if new is not None:
            slices[name] = endpoints.get_slice_ports(new)
        if not slices:
            del self.slices[key]
        if before != slices.get(name):
            self._mark_dirty(key)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Track this node's zone, which determines the topology hints that apply."""
        zone = labels_of(new).get(ZONE, "") if new is not None else ""
        if zone != self.zone:
            self.zone = zone
            self.everything = True
            self._schedule_sync()

    def on_config(self, old: Obj | None, new: Obj | None) -> None:
        """Reload the configuration, and resync everything if it has changed."""
        if namespace_of(new or old or Obj()) != config.NAMESPACE or self.own_config:
            return
        text = get(new, "data", config.FILE)
        try:
            new_config = config.read(new)
        except ValueError as error:
            self.note(mistake=str(error))
            self._record_differences(text)
            if process := self.process():
                process.log(format_klog(self.now, "E", "run.go:72", f'"command failed" {error}'))
                process.exit(1)
            return
        self.initial_config = self.initial_config or new_config
        self._record_differences(text)
        if new_config != self.config:
            self.note(mode=new_config.mode, before=self.config.mode)
            self.config = new_config
            self._open_own_ports()
            self.everything = True
            self._schedule_sync()

    def _record_differences(self, text: str | None) -> None:
        world, initial = self.world, self.initial_config or self.config
        rows = list(config.compare(text, initial, in_pod=self.in_pod))
        if notices := world.differences.record_file(
            world.current, config.NAME, ALL_NODES, config.PATH, rows
        ):
            ignored = ", ".join(one.setting for one in rows if not one.is_simulated)
            # In a pod, the notices go into the container's log instead of the component's.
            self.note(ignored=ignored, notices=() if self.in_pod else notices)
            for notice in notices:
                self.log(notice)

    def _mark_dirty(self, key: str) -> None:
        self.marked[key] = self.world.current
        self._schedule_sync()

    def _schedule_sync(self) -> None:
        """Schedule a sync for one second after the previous one, or immediately if that has
        passed.
        """
        if self.timer is not None or not (self.marked or self.everything):
            return
        if not all(informer.synced for informer in self.informers.values()):
            return
        wait_ns = max(0, self.last_sync_ns + round(MIN_SYNC_SECONDS * SECOND) - self.now)
        self.promote()
        self.timer = self.after(wait_ns / SECOND, "sync")

    # Writing rules.

    def sync(self) -> None:
        """Write the rules of the Services that have changed."""
        self.timer = None
        self.last_sync_ns = self.now
        kernel = self._get_kernel()
        if kernel is None:
            self.note(skipped="the node is off")
            return
        self.sync_durations.observe(0)
        self.rule_sources = self.informers
        full, self.everything = self.everything, False
        mode = MODES[self.config.mode]
        if full:
            self.written = {}
            self.marked = dict.fromkeys([*self.ports, *self.slices])
            self._install_mode(kernel, mode)
            if self.config.warning:
                self.note(mode_warning=self.config.warning)
        marked, self.marked = self.marked, {}
        changed: dict[str, dict[str, list[str]]] = {}
        # For each port that is listed, what its rules matched before and match now, if it has any.
        matches: dict[str, list[str]] = {}
        for key, cause in marked.items():
            before = self.written.get(key, {})
            changes = self._sync_service(kernel, mode, key)
            for part in list(changes)[: MAX_LISTED_SERVICES - len(matches)]:
                versions = before, self.written.get(key, {})
                matches[part] = [one[part][0].match if part in one else "" for one in versions]
            if changes and not changed:
                # The cause is not always the change that set the timer.
                self.follows(cause)
            changed.update(changes)
        if mode is ipvs and changed:
            for version in FAMILIES:
                ipvs.write_rules(kernel, version, self._get_rule_context(kernel, version))
            self.after(DRAIN_SECONDS, "drain", background=True)
        self.note(full=full, services=len(changed), mode=self.config.mode)
        self.note(changed=dict(list(changed.items())[:MAX_LISTED_SERVICES]), matches=matches)

    def _install_mode(self, kernel: Kernel, mode: Any) -> None:
        """Install the mode's base rules, and remove the rules of all other modes."""
        for version in FAMILIES:
            for other in MODES.values():
                if other is not mode:
                    other.remove(kernel, version)
            mode.install_base_rules(kernel, version, self._get_rule_context(kernel, version))

    def _get_rule_context(self, kernel: Kernel, version: int) -> RuleContext:
        """Return the inputs to an IP family's rules that do not depend on the port."""

        def of_family(cidrs: tuple[str, ...]) -> str:
            return next((cidr for cidr in cidrs if cidr and get_ip_version(cidr) == version), "")

        pods = of_family(self.config.cluster_cidrs) or of_family(self.cluster_cidrs)
        own: tuple[str, ...] = ()
        if self.config.mode == "ipvs":
            own = tuple(
                by_family[version]
                for by_family in (kernel.node_ips, kernel.gateways)
                if version in by_family
            )
        return RuleContext(
            pods,
            of_family(self.service_cidrs),
            "",
            self.config.masquerade_all,
            self.config.scheduler,
            own,
        )

    def drain(self) -> None:
        """Remove the draining IPVS real servers whose last connection has closed."""
        kernel = self._get_kernel()
        if kernel is not None and self.config.mode == "ipvs":
            remaining = ipvs.remove_drained_servers(kernel)
            self.note(leaving=remaining)
            if remaining:
                self.after(DRAIN_SECONDS, "drain", background=True)

    def _sync_service(self, kernel: Kernel, mode: Any, key: str) -> dict[str, dict[str, list[str]]]:
        """Write the rules of one Service, and return its old and new endpoints by port."""
        before = self.written.get(key, {})
        after = {
            port.part: (port, self._build_rules(kernel, mode, key, port))
            for port in self.ports.get(key, ())
        }
        changed: dict[str, dict[str, list[str]]] = {}
        for part in [*before, *(part for part in after if part not in before)]:
            old = before[part][1] if part in before else mode.RuleSet()
            new = after[part][1] if part in after else mode.RuleSet()
            if old is new or old == new:
                continue
            port = (before.get(part) or after[part])[0]
            mode.replace_service_port(kernel, port.family, port.name, old, new)
            changed[part] = {"before": list(old.endpoints), "after": list(new.endpoints)}
            if part not in after:
                self.note(removed=True)
            if part in before and before[part][0].protocol == "UDP":
                self._clear_stale_conntrack(kernel, old, new)
        if after:
            self.written[key] = after
        else:
            self.written.pop(key, None)
        self._sync_health_check(kernel, key)
        return changed

    def _build_rules(self, kernel: Kernel, mode: Any, key: str, port: ServicePort) -> Any:
        port_endpoints = self._get_endpoints(key, port, mode is not iptables)
        nearby = ports.filter_by_hints(port_endpoints, self.node, self.zone)
        bare = tuple(e._replace(zones=(), nodes=()) if e.zones or e.nodes else e for e in nearby)
        facts = self._get_rule_context(kernel, port.family)
        if port.source_ranges:
            facts = facts._replace(node_ip=kernel.node_ips.get(port.family, ""))
        return mode.build_rule_set(port, bare, port_endpoints, facts)

    def _get_endpoints(
        self, key: str, port: ServicePort, always_local: bool = False
    ) -> tuple[Endpoint, ...]:
        slices = self.slices.get(key, {}).values()
        return endpoints.collect_endpoints(port, slices, self.node, always_local=always_local)

    def _clear_stale_conntrack(self, kernel: Kernel, old: Any, new: Any) -> None:
        """Clear the conntrack entries of removed endpoints, since UDP flows never close on their
        own.
        """
        for text in old.endpoints:
            if text not in new.endpoints:
                address, _, number = text.rpartition(":")
                kernel.forget(address.strip("[]"), int(number), "UDP")

    # Health checks.

    def _sync_health_check(self, kernel: Kernel, key: str) -> None:
        """Open or close the port on which a load balancer checks a Service on this node."""
        service_ports = self.ports.get(key, ())
        check_port = next(
            (port.health_check_port for port in service_ports if port.health_check_port), 0
        )
        for number in [n for n, owner in self.checks.items() if owner == key and n != check_port]:
            del self.checks[number]
            kernel.close(kernel.node_ip, "TCP", number)
            kernel.healthy.pop(number, None)
        if not check_port:
            return
        ready = {
            e.address: None
            for port in service_ports
            if port.family == service_ports[0].family
            for e in self._get_endpoints(key, port, True)
            if e.local and e.ready
        }
        kernel.healthy[check_port] = len(ready)
        if check_port not in self.checks:
            self.checks[check_port] = key
            kernel.close(kernel.node_ip, "TCP", check_port)
            kernel.listen(kernel.node_ip, "TCP", check_port, self.name, ("service", check_port))

    def received(self, token: tuple[str, int], flow_id: int, payload: Any) -> None:
        """Respond to a health check for a Service or for the proxy itself."""
        kernel = self._get_kernel()
        if kernel is None:
            return
        kind, port = token
        self.note(asked=kind, port=port)
        if kind == "service":
            key = self.checks.get(port, "")
            self.note(service=key, endpoints=kernel.healthy.get(port, 0))
            kernel.reply(flow_id, health.serve_service_health(key, kernel.healthy.get(port, 0)))
            return
        path = payload.path if isinstance(payload, HttpRequest) else ""
        page = health.serve_proxy_endpoint(port, path, self.config.mode, self.timestamp)
        if (port, path) == (health.METRICS_PORT, "/metrics"):
            page = HttpResponse(200, format_metrics(self.collect_metrics()), HEADERS)
        kernel.reply(flow_id, page)

    def collect_metrics(self) -> list[Family]:
        prefix = "kubeproxy_sync_proxy_rules"
        return [
            *super().collect_metrics(),
            self.sync_durations.collect(
                f"{prefix}_duration_seconds", "Syncs of the rules, which take no time in kubelab."
            ),
            gauge(
                f"{prefix}_last_timestamp_seconds",
                "The time of the last sync.",
                self.last_sync_ns / SECOND,
            ),
            counter(
                f"{prefix}_service_changes_total", "Changes to Services.", self.service_changes
            ),
            counter(
                f"{prefix}_endpoint_changes_total",
                "Changes to EndpointSlices.",
                self.endpoint_changes,
            ),
        ]

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)
