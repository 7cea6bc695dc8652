"""`c.load`, the public interface for starting loads and reading their results."""

from __future__ import annotations

import re
import warnings
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from kubelab.addons.load import generator as generators
from kubelab.addons.load.generator import MAX_RUNNING_LOADS, NAME, LoadGenerator, get_rate_at
from kubelab.addons.load.state import Load, LoadSpec, Rate
from kubelab.addons.load.statistics import LoadStats, SecondStats, TracedRequest, summarize
from kubelab.api.references import NameOrObject, to_text
from kubelab.network.podclient import OUTSIDE
from kubelab.node.runtime.work import MAX_CONNECTIONS, MAX_RPS, MAX_TIMEOUT_SECONDS, check_url
from kubelab.sim.interface import arguments
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.interface.results import RecordList
from kubelab.sim.kernel import SECOND, World

if TYPE_CHECKING:
    from kubelab.api.clusterlike import ClusterLike

DEFAULT = "default"
DEFAULT_RPS = 10.0
SAMPLE_COLUMNS = ("time", "event", "status", "pod", "error")
LABEL = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


def get_loads(world: World) -> Mapping[str, Load]:
    """Return the loads of a world by name, including those that have stopped."""
    generator: LoadGenerator | None = world.components.get(NAME)
    return {} if generator is None else generator.loads


class LoadClient(PublicApi):
    """Sends traffic through the cluster and measures the results. Available as `c.load`.

    A load is part of the cluster, so forks, rewinds and sweeps include it.

    Example:
        >>> c.load.start("http://web/", rps=200)
        >>> c.run(30)
        >>> c.load.stats(last=10).errors
        0
        >>> c.load.stop()
    """

    def __init__(
        self, cluster: ClusterLike, find_address: Callable[[str, int], str | None]
    ) -> None:
        self._cluster, self._find_address = cluster, find_address

    @property
    def names(self) -> list[str]:
        """The names of all loads that have results, including runs of `hey` and `ab`.

        Example:
            >>> c.load.start("http://web/", name="users")
            >>> c.load.stop()
            >>> c.load.names
            ['users']
        """
        return list(get_loads(self._cluster.world))

    @property
    def running(self) -> list[str]:
        """The names of the loads that are sending requests.

        Example:
            >>> c.load.start("http://web/")
            >>> c.load.running
            ['default']
        """
        return [name for name, load in get_loads(self._cluster.world).items() if load.is_running]

    def start(
        self,
        url: str,
        rps: Rate | None = None,
        *,
        name: str = DEFAULT,
        source: NameOrObject | None = None,
        namespace: str | None = None,
        keepalive: bool | None = None,
        connections: int | None = None,
        timeout: float | None = None,
        headers: Mapping[str, str] | None = None,
        dns_cache: bool | None = None,
    ) -> None:
        """Start sending GET requests to a URL, or change a load that is running.

        The call returns immediately. Requests arrive at random (as a Poisson process) while the
        simulation advances, whether or not earlier ones have finished. If a load with this name is
        running, the arguments that you omit keep their values.

        A keep-alive connection stays with its pod until that container exits or becomes
        unreachable.

        Without `dns_cache`, each name that the resolver tries takes a round trip of 0.5 ms and two
        queries, A and AAAA. Each query takes 0.1 ms in the CPU queue of a CoreDNS pod, unless that
        pod has the annotation `kubelab.io/cpu-per-request`. If no DNS server replies, a request or
        call waits for its whole timeout before it fails.

        Args:
            url: An `http` or `https` URL. Certificates are not checked. Unless the source is a pod,
                the host of an Ingress or an HTTPRoute is reached from outside the cluster.
            rps: The requests per second, from 0 to 10,000. The default is 10. It can also be a
                function of the seconds since this call, which is evaluated once per second and
                must always return the same rate for the same time.
            name: The name of the load. Up to 16 loads can run at a time.
            source: The pod that sends the requests, as `client` or `shop/client`, or `internet`
                for a client outside the cluster. The default is a client with a pod IP address
                but no labels, on the first healthy node.
            namespace: The namespace of the source, in which short names are looked up. The
                default is `default`.
            keepalive: Whether to reuse connections, each of which stays with its pod. By default,
                every request opens a new connection.
            connections: The number of keep-alive connections, up to 1,000. The default is 20.
            timeout: How long the client waits for a response, up to 120 seconds. The default is 5.
            headers: Additional request headers, such as `{"Host": "shop.example.com"}`.
            dns_cache: Whether the client and the servers that it reaches reuse the results of DNS
                lookups, which is the default. Otherwise, each new connection waits for a lookup
                that uses CoreDNS's CPU. Python apps always look up the names that they call.

        Raises:
            ValueError: An argument is invalid, the source pod or the ingress controller is not
                running, or too many loads are running.
            ApiError: The source pod does not exist.

        Example:
            >>> c.load.start("http://web/", rps=50)
            >>> c.load.start("http://web/", rps=lambda t: 50 + 10 * t, name="ramp")
            >>> c.load.running
            ['default', 'ramp']
        """
        cluster = self._cluster
        cluster.refuse_watched()
        url = check_url(arguments.validate_text(url, "url", "http://web/"))
        with cluster.lock:
            load = get_loads(cluster.world).get(_validate_label(name, "name"))
            self._check_startable(load)
            if load is not None and load.is_running:
                spec = load.spec._replace(url=url)
            else:
                spec = LoadSpec(url, DEFAULT_RPS)
            if rps is not None:
                spec = _with_rate(spec, rps)
            if keepalive is not None:
                spec = spec._replace(keepalive=arguments.validate_flag(keepalive, "keepalive"))
            if connections is not None:
                count = arguments.check_integer(connections, "connections", 1, MAX_CONNECTIONS)
                if not spec.keepalive:
                    raise ValueError("connections applies only with keepalive=True")
                spec = spec._replace(connections=count)
            if timeout is not None:
                seconds = arguments.validate_number(timeout, "timeout", 0.001, MAX_TIMEOUT_SECONDS)
                spec = spec._replace(timeout=seconds)
            if headers is not None:
                spec = spec._replace(headers=_parse_headers(headers))
            if dns_cache is not None:
                spec = spec._replace(dns_cache=arguments.validate_flag(dns_cache, "dns_cache"))
            if namespace is not None:
                spec = spec._replace(namespace=_validate_label(namespace, "namespace"))
            if source is not None:
                spec = self._with_source(spec, to_text(source), namespace)
            known = load.spec.address if load and load.spec.url == url else ""
            spec = spec._replace(address=self._resolve_entry(spec, known))
            if NAME not in cluster.world.components:
                cluster.act("you", "add_load_generator", generators.install_generator)
            cluster.act(NAME, "begin", name, spec)

    def _resolve_entry(self, spec: LoadSpec, known: str) -> str:
        """Return the address of an Ingress's host, as the terminal's curl finds it, or else ""."""
        parts = urlsplit(spec.url)
        host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
        # For the default client, a name without a dot is that of a Service.
        if spec.source != OUTSIDE and (spec.source or "." not in host):
            return ""
        address = self._find_address(host, port)
        if address == "" and not known:
            raise ValueError(
                f"no ingress controller or Gateway serves {host} on port {port}; install one, or "
                "wait until it is running"
            )
        return address or known

    def _with_source(self, spec: LoadSpec, source: str, namespace: str | None) -> LoadSpec:
        cluster = self._cluster
        if arguments.validate_text(source, "source", "client") == OUTSIDE:
            return spec._replace(source=OUTSIDE, node=OUTSIDE)
        namespace, name, node = cluster.whereabouts(source, namespace)
        runtime, pod = cluster.world.components.get(f"runtime/{node}"), f"{namespace}/{name}"
        is_up = runtime is not None and (runtime.orphaned or not runtime.stopped)
        if not is_up or not any(c.running and c.pod == pod for c in runtime.containers.values()):
            raise ValueError(f"pod {source} is not running; wait for it with c.settle()")
        return spec._replace(source=pod, node=node, namespace=namespace)

    def set_rate(self, rps: Rate, name: str | None = None) -> None:
        """Change the rate of a load and keep its other settings. A stopped load starts again.

        Args:
            rps: The requests per second, or a function of the seconds since this call.
            name: The load. The default is the one named `default`, or else the newest one.

        Raises:
            ValueError: There is no such load, or the rate is invalid.

        Example:
            >>> c.load.start("http://web/", rps=50, keepalive=True)
            >>> c.load.set_rate(500)
        """
        with self._cluster.lock:
            load = self._get_load(name)
            self._check_startable(load)
            self._cluster.act(NAME, "begin", load.name, _with_rate(load.spec, rps))

    def _check_startable(self, load: Load | None) -> None:
        if load is not None and load.spec.workers:
            raise ValueError(f"{load.name!r} is a run of hey or ab, which cannot be changed")
        if (load is None or not load.is_running) and len(self.running) >= MAX_RUNNING_LOADS:
            raise ValueError(
                f"at most {MAX_RUNNING_LOADS} loads can run at a time; stop one with "
                "c.load.stop(name)"
            )

    def stop(self, name: str | None = None) -> None:
        """Stop sending requests. Those in flight still finish, and the results remain available.

        Args:
            name: The load to stop. The default is every load, including runs of `hey` and `ab`.

        Raises:
            ValueError: There is no load with this name.

        Example:
            >>> c.load.start("http://web/")
            >>> c.load.stop()
            >>> c.load.running
            []
        """
        with self._cluster.lock:
            names = self.running if name is None else [self._get_load(name).name]
            if names:
                self._cluster.act(NAME, "end", tuple(names))

    def stats(self, name: str | None = None, *, last: float | None = None) -> LoadStats:
        """Return the results of a load. They are recorded once per simulated second.

        The result summarizes the requests that finished in that time. It has `requests`, `rps`,
        `by_pod`, `sampled`, `errors` (no response, or a status of 400 or higher), `error_rate` and
        `throughput` (successful requests per second). The latencies `mean`, `p50`, `p95` and `p99`
        are in seconds, and leave out requests that got no response. Percentiles are accurate to 3%.
        Each of its `failures` has a `reason`, and the path of the first request that had it
        (`exchange`). `to_pandas()` has one row per second, with NaN percentiles if there was no
        response.

        Args:
            name: The load. The default is the one named `default`, or else the newest one.
            last: Include only this many seconds before the present. The default is all of them
                since the load got its current URL, even if it has been stopped and started again.

        Returns:
            The numbers of requests and errors, the latencies, and the reasons for failures.

        Raises:
            ValueError: There is no such load, or `last` is not a positive number.

        Example:
            >>> c.load.start("http://web:81/", rps=20, timeout=1)
            >>> c.run(5)
            >>> stats = c.load.stats(last=3)
            >>> stats.error_rate, stats.failures[0].error
            (1.0, 'timeout')
        """
        with self._cluster.lock:
            load, world = self._get_load(name), self._cluster.world
            now = (world.now - world.epoch) / SECOND
            start = -1.0 if last is None else now - arguments.validate_number(last, "last", 1)
            note = ""
            # The second in which the URL was replaced has requests to both URLs.
            boundary = load.url_since + 0.999
            if load.previous_url and last is None:
                start = boundary
                note = (
                    f"The earlier requests to {load.previous_url} are left out, unless they were "
                    "still in flight. Pass last= to include them."
                )
            elif load.previous_url and start < load.url_since:
                note = f"This period includes the earlier requests to {load.previous_url}."
            problem = load.problem
            if load.is_running and load.client is None and load.ticks:
                problem = "there is no running node for its client"
            if problem and not load.spec.workers:
                warnings.warn(f"the load {load.name} is not sending: {problem}", stacklevel=2)
            seconds, kinds = load.recorder.get_seconds_since(start), load.recorder.failures
            note = f"{note} {_describe_earlier_run(load, seconds, now)}".strip()
            return summarize(load.name, load.spec.url, seconds, kinds, problem, note)

    def samples(self, name: str | None = None) -> RecordList[TracedRequest]:
        """Return the latest requests of a load that were traced in full, one every ten seconds.

        Args:
            name: The load. The default is the one named `default`, or else the newest one.

        Returns:
            Up to 100 samples, the oldest first. Each has a `time`, an `event` for `c.why`, and an
            `exchange` like the result of `c.curl`.

        Raises:
            ValueError: There is no such load.

        Example:
            >>> c.load.start("http://web/")
            >>> c.run(1)
            >>> c.load.samples()[0].exchange.status
            200
        """
        with self._cluster.lock:
            return RecordList(self._get_load(name).samples, columns=SAMPLE_COLUMNS)

    def _get_load(self, name: str | None) -> Load:
        loads = get_loads(self._cluster.world)
        if name is not None:
            arguments.validate_text(name, "name", DEFAULT)
        if not loads:
            raise ValueError('no load has been started; try c.load.start("http://web/", rps=100)')
        if name is None:
            name = DEFAULT if DEFAULT in loads else next(reversed(list(loads)))
        if name not in loads:
            raise ValueError(f"there is no load named {name!r}; the loads are {', '.join(loads)}")
        return loads[name]

    def __repr__(self) -> str:
        loads = [load for load in get_loads(self._cluster.world).values() if load.is_running]
        described = [
            f"{load.name} ({load.spec.workers} workers on {load.spec.url})"
            if load.spec.workers
            else f"{load.name} ({load.rps:g} requests per second to {load.spec.url})"
            for load in loads
        ]
        return f"<kubelab loads: {', '.join(described) or 'none running'}>"


def _describe_earlier_run(load: Load, seconds: Sequence[SecondStats], now: float) -> str:
    """Say that a period reaches back before a load's restart, if it does, and how to avoid that."""
    if load.restarted_at is None:
        return ""
    # The second of the restart can have requests of both runs.
    latest_run = load.recorder.get_seconds_since(load.restarted_at + 0.999)
    if len(seconds) <= len(latest_run):
        return ""
    advice = "give each run its own name="
    if latest_run:
        last = int(round(now - latest_run[0].time, 6)) + 1
        advice = f"pass last={last}, or {advice}"
    return f"These numbers include an earlier run. To leave it out, {advice}."


def _with_rate(spec: LoadSpec, rps: Rate) -> LoadSpec:
    spec = spec._replace(
        rps=rps if callable(rps) else arguments.validate_number(rps, "rps", 0, MAX_RPS)
    )
    get_rate_at(spec, 0)
    return spec


def _validate_label(value: object, name: str) -> str:
    text = arguments.validate_text(value, name, DEFAULT)
    if not LABEL.fullmatch(text):
        raise ValueError(
            f"{name} must be at most 63 lowercase letters, digits and hyphens, got {text[:70]!r}"
        )
    return text


def _parse_headers(headers: object) -> tuple[tuple[str, str], ...]:
    if not isinstance(headers, Mapping) or not all(
        isinstance(text, str) for item in headers.items() for text in item
    ):
        raise arguments.WrongType(
            f"headers must map names to strings, such as {{'Host': 'shop'}}, got {headers!r:.70}"
        )
    return tuple(headers.items())
