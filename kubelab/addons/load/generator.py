"""The component that runs all loads. It is added to a cluster when the first load starts.

Requests are not events, because a traced request costs a thousand times more than a played one.
Instead, the generator is the world's *continuous* component: the world calls `before_event` ahead
of every event, and if that event could affect requests, the generator first plays them up to the
present. Requests therefore see every change at the exact moment at which it happens, even if a
stale rule exists for only a few milliseconds.

This is the one component that reads the state of others and writes to their CPU queues. It stands
for traffic that would reach them as messages. It keeps only names and IDs between events, so that
each component can still be copied on its own.

Once per second, a `tick` event records the results of each load. Every ten seconds, one sample
request is traced in full. Requests that reach a Python app run its code (see `apps.py`).
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from heapq import heappop, heappush
from math import ceil, log
from urllib.parse import urlsplit

from kubelab.addons.load import apps, narration, waits
from kubelab.addons.load.paths import is_running
from kubelab.addons.load.player import RequestPlayer
from kubelab.addons.load.routing import (
    DIRECT_LOOKUP,
    Client,
    NotReady,
    Route,
    Router,
    RouteTarget,
    parse_destination,
)
from kubelab.addons.load.state import Load, LoadSpec
from kubelab.addons.load.statistics import (
    SecondStats,
    ServerUsage,
    TracedRequest,
    get_merged_histogram,
    summarize,
    to_record,
)
from kubelab.addons.load.steps import EXPIRE, SEND, Step, delay_frame, delay_request, delay_step
from kubelab.addons.load.workers import Workers
from kubelab.network import resolvconf
from kubelab.network.payloads import Exchange, Resolution
from kubelab.network.podclient import OUTSIDE
from kubelab.node.runtime import cpu
from kubelab.node.runtime.filesystem.disk import REPLACED_KEY
from kubelab.node.runtime.work import (
    MAX_RPS,
    MAX_TIMEOUT_SECONDS,
    SAMPLE_AGENT,
    Benchmark,
    BenchmarkResult,
    FinishedCall,
    iter_live_programs,
)
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import EFFECT_KEY, SECOND, Component, Event, World
from kubelab.sim.tree import freeze
from kubelab.sim.user_code.guard import call_function
from kubelab.sim.user_code.mistakes import Mistake

NAME = "load"
MAX_RUNNING_LOADS = 16
# The number of finished runs of hey and ab whose results are kept.
MAX_FINISHED_BENCHMARKS = 16
# A sample request is traced every this many ticks, and this many samples are kept.
SAMPLE_TICKS, MAX_SAMPLES = 10, 100
# The number of flows that a tick records for the architecture map.
MAX_FLOWS = 24
# `settle` waits for a run of hey or ab unless it is set to last longer than this.
MAX_AWAITED_SECONDS = 60

# The roles whose events can change the paths through the network, with the verbs that can, or None
# for all verbs.
CHANGES_PATHS: dict[str, tuple[str, ...] | None] = {
    "faults": None,
    "network": None,
    "kube-network-policies": None,
    "kube-proxy": ("start", "sync", "drain"),
    "kernel": ("start",),
    "runtime": (
        "start",
        "run_pod_sandbox",
        "stop_pod_sandbox",
        "remove_pod_sandbox",
        "shell",
        "login",
        "login_input",
    ),
}
# Those of them that have an instance on each node, which changes nothing on the others.
CHANGES_OWN_NODE = ("kube-network-policies", "kube-proxy", "runtime")
# The roles whose events can change what happens at the end of a path.
CHANGES_TARGETS = ("runtime", "ingress-nginx", "traefik", "nginx-gateway-proxy")
# The verbs that use a container's queue without changing anything else.
USES_QUEUES = ("probe", "received", "leak")


def install_generator(world: World) -> str:
    """Add the generator to a world unless it is already there, and return its name."""
    if NAME not in world.components:
        generator = LoadGenerator(NAME)
        world.add(generator, start=False)
        generator.stopped = False
    return NAME


def get_rate_at(spec: LoadSpec, seconds: float, seed: str = "") -> float:
    """Return a load's rate some seconds after its start. Raises ValueError if it is invalid."""
    if not callable(spec.rps):
        return spec.rps
    try:
        rate = call_function(spec.rps, seconds, seed=seed)
    except Mistake as mistake:
        verb = "was stopped:" if mistake.error is None else "raised"
        line = f" (line {mistake.location[1]})" if mistake.location else ""
        raise ValueError(f"rps({seconds:g}) {verb} {mistake.problem}{line}") from mistake.error
    return arguments.validate_number(rate, f"rps({seconds:g})", 0, MAX_RPS)


class LoadGenerator(Component):
    """Runs the loads of `c.load`, `hey` and `ab`."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.loads: dict[str, Load] = {}
        self.router = Router(self)
        # The requests in flight, as a heap, and the time up to which they have been played.
        self.steps: list[Step] = []
        self.last_step = 0
        self.played_ns = 0
        # The last target of each route whose targets take turns.
        self.turns: dict[str, int] = {}
        # The route against which each load's keep-alive connections were last checked.
        self.checked: dict[str, Route] = {}
        self.last_benchmark = 0
        # Hollow nodes that have been asked to become real ones since the last tick.
        self.requested_nodes: dict[str, None] = {}
        # The workers of each container and port, and the gates whose callers are waiting.
        self.workers: dict[tuple[str, int], Workers] = {}
        self.tickets: dict[int, None] = {}
        # The node of each container that has served requests, by its ID.
        self.servers: dict[str, str] = {}
        self.apps = apps.AppTraffic()
        # The timer for the next step while requests run an app's code, and when it is due.
        self.advance_timer: int | None = None
        self.advance_ns = 0

    @property
    def seconds(self) -> float:
        """The current time, in seconds since the world's epoch."""
        return (self.now - self.world.epoch) / SECOND

    @property
    def running(self) -> list[str]:
        """The names of the loads that are sending requests."""
        return [name for name, load in self.loads.items() if load.is_running]

    # Keeping up with the world.

    def before_event(self, target: str, verb: str) -> None:
        """Play requests up to the present if the event that is about to be handled affects them."""
        role, _, node = target.partition("/")
        verbs = CHANGES_PATHS.get(role, ())
        if verbs is None or verb in verbs:
            self.catch_up()
            self.router.forget_paths(node if role in CHANGES_OWN_NODE else "")
        elif verb in USES_QUEUES:
            if role in ("kubelet", "runtime"):
                self.catch_up()
        elif role in CHANGES_TARGETS:
            self.catch_up()
            self.router.forget_routes()
        if role == "runtime":
            self.router.forget_targets(node)

    def after_event(self, target: str, detail: dict[str, object]) -> None:
        """Forget what servers have responded if the event that has just run can change that."""
        if not (self.router.responses or self.router.targets):
            return
        if EFFECT_KEY in detail or REPLACED_KEY in detail:
            # Files can be shared between pods, and between nodes.
            self.catch_up()
            self.router.forget_responses()
        elif target.startswith("runtime/") and "pod" in detail:
            self.router.forget_unsteady_responses(str(detail["pod"]))

    def catch_up(self) -> None:
        """Play all requests up to the present."""
        start_ns, self.played_ns = self.played_ns, self.now
        if self.world.continuous and start_ns < self.now:
            with self._suppress_notes():
                background, self.world.background = self.world.background, True
                RequestPlayer(self, (start_ns - self.world.epoch) / SECOND, self.seconds).play()
                self.world.background = background
            self._schedule_advance()

    def _schedule_advance(self) -> None:
        """Set a timer for the next step of the loads whose requests run an app's code."""
        loads = {n: load for n, load in self.loads.items() if load.reaches_app and load.budget >= 1}
        if not loads or not self.world.continuous:
            return
        while self.steps and self._is_obsolete(self.steps[0]):
            heappop(self.steps)
        steps = self.steps[:1] if self.steps and self.steps[0][3][0] in loads else self.steps
        times = [(step[0], step[3][0]) for step in steps if step[3][0] in loads]
        for name, load in loads.items():
            if load.is_running and load.rps and not load.spec.workers:
                if load.next_arrival is None:
                    load.next_arrival = self.seconds - log(1.0 - self.chance.random()) / load.rps
                times.append((load.next_arrival, name))
        if times:
            time, name = min(times)
            due_ns = max(self.now + 1, self.world.epoch + ceil(time * SECOND))
            if self.advance_timer is None or self.advance_ns > due_ns:
                self.cancel(self.advance_timer)
                with self._suppress_notes(loads[name].cause):
                    delay, self.advance_ns = (due_ns - self.now) / SECOND, due_ns
                    self.advance_timer = self.after(delay, "advance", name, background=True)

    def _is_obsolete(self, step: Step) -> bool:
        """Check for the timeout of a request that has already been answered."""
        return step[2] == EXPIRE and step[4] is not None and step[4].ticket not in self.tickets

    def advance(self, name: str) -> None:
        """Play the step for which the timer was set."""
        self.note(load=name)
        self.advance_timer, load = None, self.loads.get(name)
        budget = load.budget if load else 0.0
        self.catch_up()
        if load is not None and load.budget == budget:
            load.budget -= apps.ADVANCE_COST
        self._schedule_advance()

    def responded(self, ticket: int, status: int, calls: tuple[FinishedCall, ...]) -> None:
        """Handle the response of an app."""
        self.catch_up()
        self.note(status=status)
        with self._suppress_notes():
            player = RequestPlayer(self, self.seconds, self.seconds)
            self.apps.finish(player, ticket, status, calls)
            player.play()
        self._schedule_advance()

    def on_wake(self, gap_ns: int) -> None:
        """Continue each load and each request in flight from where it was before the suspend."""
        gap = gap_ns / SECOND
        self.played_ns += gap_ns
        self.steps = sorted(delay_step(step, gap) for step in self.steps)
        self.advance_ns += gap_ns
        self.apps.sampled = {delay_request(request, gap): None for request in self.apps.sampled}
        for handed in self.apps.handed.values():
            for ticket, (request, gate) in handed.items():
                handed[ticket] = delay_request(request, gap), delay_frame(gate, gap)
        for pool in self.workers.values():
            pool.free = [time + gap for time in pool.free]
            pool.waiting = deque(
                (time + gap, delay_request(request, gap), delay_frame(gate, gap))
                for time, request, gate in pool.waiting
            )
        for load in self.loads.values():
            load.next_arrival = None
            load.since += gap
            load.ends += gap
            load.last_response += gap

    def discard_past(self, event: int, ns: int) -> None:
        for load in self.loads.values():
            load.recorder.discard_seconds(event)

    @contextmanager
    def _suppress_notes(self, cause: int | None = None) -> Iterator[None]:
        """Keep the notes of the components that the generator consults out of the current event."""
        world = self.world
        detail, world.detail, current = world.detail, {}, self.because(cause)
        try:
            yield
        finally:
            world.detail, world.current = detail, current

    def get_route(self, load: Load) -> Route | None:
        """Return the route of a load, or None if it cannot send at the moment."""
        with self._suppress_notes(load.cause), suppress(NotReady):
            return self._resolve_route(load)
        return None

    def _resolve_route(self, load: Load) -> Route | None:
        spec, client = load.spec, self._find_client(load)
        if client is None:
            return None
        if client != load.client or load.destination is None:
            load.client = client
            load.destination = parse_destination(
                client, spec.url, spec.method, spec.headers, spec.body
            )
            load.connections = [None] * (spec.connections if spec.keepalive else 0)
        route = self.router.prepare_route(load.destination)
        for server in self.router.iter_apps(route):
            load.reaches_app |= server.app is not None
            load.recorder.reaches_stand_in |= server.is_stand_in
        if load.connections and self.checked.get(load.name) is not route:
            self.checked[load.name] = route
            current: dict[tuple[str, int], RouteTarget | None] = {}
            for index, target in enumerate(load.connections):
                if target is not None and not target.error:
                    key = (target.container, target.path.port)
                    if key not in current:
                        current[key] = self.router.reconnect(target, load.destination)
                    load.connections[index] = current[key]
        return route

    def ask_tools(self, node: str, verb: str, token: tuple[str, ...], *args: object) -> None:
        """Run a client program on a node in the background. Its result arrives in `finished`."""
        background, self.world.background = self.world.background, True
        self.send(f"tools/{node}", verb, self.name, token, *args)
        self.world.background = background

    def make_node(self, node: str) -> None:
        """Ask for a hollow node to get its own kernel and runtime."""
        if node not in self.requested_nodes:
            self.requested_nodes[node] = None
            self.send(self.world.maker, "make", node)

    # Clients.

    def _find_client(self, load: Load) -> Client | None:
        """Return the sender of a load's requests. A load stops when its source pod does."""
        spec, components = load.spec, self.world.components
        if spec.source == OUTSIDE or spec.address:
            address, conf = components[f"kernel/{OUTSIDE}"].node_ip, resolvconf.NODE_CONF
            if spec.address:
                entry = {"ip": spec.address, "hostnames": [urlsplit(spec.url).hostname]}
                conf = freeze({**conf, "hosts": [entry]})
            return Client(OUTSIDE, OUTSIDE, address, conf) if address else None
        if not spec.source:
            return self._get_own_client(load)
        runtime = components.get(f"runtime/{spec.node}")
        if runtime is not None and is_running(self.world, spec.node):
            if load.client is not None and load.caller is None:
                if runtime.kernel.pods.get(load.client.address) == spec.source:
                    return load.client
            for container in runtime.containers.values():
                if container.running and container.pod == spec.source and container.process:
                    if load.caller is None or container.awaits_network(*load.caller[1][:2]):
                        process = container.process
                        return Client(spec.source, spec.node, process.ip, process.lookup())
        load.is_running = False
        load.problem = f"its client in pod {spec.source} is no longer running"
        return None

    def _get_own_client(self, load: Load) -> Client | None:
        """Return a client with a pod IP address on the first healthy node, moving it if needed."""
        world, client, sandbox = self.world, load.client, f"{NAME}/{load.name}"
        if client is not None and self._is_healthy(client.node):
            if sandbox in world.components[f"kernel/{client.node}"].sandboxes:
                return client
        self._release_client(load)
        load.client = None
        nodes = [name[8:] for name in world.components if name.startswith("kubelet/")]
        nodes.sort(key=lambda node: (not self._is_healthy(node), node == "control-plane"))
        pod = freeze({"metadata": {"namespace": load.spec.namespace}, "spec": {}})
        for node in [node for node in nodes if is_running(world, node)]:
            try:
                address = world.components[f"kernel/{node}"].attach(sandbox, pod="the load client")
            except LookupError:
                continue
            conf = resolvconf.get_pod_dns(pod, world.components[f"kubelet/{node}"].cluster_dns).conf
            return Client("the load client", node, address, conf)
        if world.maker:
            hollow = next(iter(world.components[world.maker].played), None)
            if hollow is not None and not any(is_running(world, node) for node in nodes):
                self.make_node(hollow)
        return None

    def _is_healthy(self, node: str) -> bool:
        world = self.world
        return is_running(world, node) and not world.links.is_partitioned(
            f"kubelet/{node}", "apiserver-1"
        )

    def _release_client(self, load: Load) -> None:
        """Give back the IP address of a load's own client."""
        kernel = self.world.components.get(f"kernel/{load.client.node}") if load.client else None
        if kernel is not None:
            kernel.detach(f"{NAME}/{load.name}")

    # Starting and stopping.

    def begin(self, name: str, spec: LoadSpec) -> None:
        """Start a load, or change the settings of one that is running."""
        self.catch_up()
        load = self.loads.get(name)
        self.note(load=name, url=spec.url, changed=load is not None and load.is_running)
        if load is None:
            load = self.loads[name] = Load(name, spec, self.seconds)
        elif not load.is_running or spec._replace(rps=0) != load.spec._replace(rps=0):
            self._release_client(load)
            load.client = load.destination = None
            load.reaches_app, load.budget = False, apps.BUDGET
        if spec.url != load.spec.url:
            load.previous_url, load.url_since = load.spec.url, self.seconds
            load.restarted_at = None
        elif not load.is_running:
            load.restarted_at = self.seconds
        load.spec, load.since, load.cause = spec, self.seconds, self.world.current
        load.is_running, load.problem = True, ""
        self._update_rate(load)
        self.note(rps=round(load.rps, 3), varies=callable(spec.rps))
        self.world.continuous = self.name
        self.get_route(load)
        self._schedule_advance()
        if load.timer is None:
            load.ticks = 0
            self._schedule_tick(load)
            self._send_sample_request(load)

    def end(self, names: tuple[str, ...]) -> None:
        """Stop sending. Requests in flight still finish."""
        self.catch_up()
        self.note(loads=list(names))
        for name in names:
            self.loads[name].is_running = False

    def benchmark(
        self, runtime: str, token: tuple[str, str], pod: str, benchmark: Benchmark
    ) -> None:
        """Start a run of hey or ab in a pod. The runtime gets the result when it has finished."""
        self.note(tool=benchmark.tool, pod=pod, workers=benchmark.workers)
        if len(self.running) >= MAX_RUNNING_LOADS:
            problem = f"kubelab runs at most {MAX_RUNNING_LOADS} loads at a time"
            self.note(problem=problem)
            self.send(runtime, "finished", token, BenchmarkResult(problem=problem))
            return
        self.catch_up()
        finished = [n for n, load in self.loads.items() if load.spec.workers and load.timer is None]
        for name in finished[:-MAX_FINISHED_BENCHMARKS]:
            del self.loads[name]
        while (name := f"{benchmark.tool}-{self.last_benchmark + 1}") in self.loads:
            self.last_benchmark += 1
        self.last_benchmark += 1
        spec = LoadSpec(
            benchmark.url,
            source=pod,
            node=runtime.partition("/")[2],
            keepalive=benchmark.keepalive,
            connections=benchmark.workers,
            timeout=benchmark.timeout,
            method=benchmark.method,
            headers=benchmark.headers,
            body=benchmark.body,
            workers=benchmark.workers,
            worker_gap=1 / benchmark.worker_rps if benchmark.worker_rps else 0.0,
        )
        load = self.loads[name] = Load(name, spec, self.seconds)
        load.caller, load.unsent = (runtime, token), benchmark.requests or -1
        load.ends = self.seconds + benchmark.seconds if benchmark.seconds else load.ends
        self.begin(name, spec)
        for worker in range(spec.workers):
            self.last_step += 1
            request = (name, self.seconds, worker)
            heappush(self.steps, (self.seconds, self.last_step, SEND, request, None, None))
        self._schedule_advance()

    def _update_rate(self, load: Load) -> None:
        load.next_arrival = None
        try:
            seed = f"{self.world.rng_seed}/{load.name}/{self.now}"
            load.rps = get_rate_at(load.spec, round(self.seconds - load.since, 6), seed)
        except ValueError as error:
            load.is_running, load.problem = False, str(error)

    # Recording.

    def _schedule_tick(self, load: Load) -> None:
        is_awaited = load.caller is not None and (
            load.unsent >= 0 or load.ends - load.since <= MAX_AWAITED_SECONDS
        )
        with self._suppress_notes(load.cause):
            load.timer = self.after(1, "tick", load.name, background=not is_awaited)

    def tick(self, name: str) -> None:
        """Record the last second of a load, and prepare the next one."""
        self.catch_up()
        load = self.loads[name]
        load.timer, load.ticks = None, load.ticks + 1
        self.router.expire()
        self.requested_nodes = {}
        # The servers are still measured while the last requests of a stopped load finish.
        route = self.get_route(load) if load.is_running or load.client else None
        servers = self._measure_servers(load, route) if route is not None else ServerUsage()
        waits.record_cpu_waits(self, load.recorder)
        failed_edges = load.recorder.failed_edges
        second = load.recorder.close_second(self.seconds, self.world.current or 0, servers)
        if load.is_running:
            earlier = load.rps
            self._update_rate(load)
            low, high = sorted((earlier, load.rps))
            # A story tells of a rate that doubles or halves at once, but not of a gradual change.
            if high >= max(2 * low, low + 1):
                self.note(rate_jump=[round(earlier, 3), round(load.rps, 3)])
        self.note(
            load=name,
            second=load.ticks,
            flows=_find_busiest_flows(load, second, failed_edges),
            host=re.split("[:/?]", load.spec.url.split("://", 1)[-1])[0],
            **to_record(second),
        )
        if load.client is not None:
            self.note(client_node=load.client.node)
        if second.failures:
            commonest = max(second.failures, key=lambda failure: failure[1])[0]
            self.note(failure=load.recorder.failures[commonest].error)
            if (origin := load.recorder.origins[commonest]).is_indirect:
                self.note(failed_at=origin.address)
        if load.problem:
            self.note(problem=load.problem)
        recorder = load.recorder
        for index in range(recorder.reported, len(recorder.failures)):
            self.after(0, "failed", name, index)
        recorder.reported = len(recorder.failures)
        is_sending = load.is_running and not load.spec.workers
        load.budget = min(apps.BUDGET, load.budget + apps.BUDGET_PER_SECOND)
        if self.apps.sampled:
            # A server can still call an app after the request's own result has been recorded.
            oldest = self.seconds - MAX_TIMEOUT_SECONDS
            self.apps.sampled = {key: None for key in self.apps.sampled if key[1] >= oldest}
        if is_sending or any(s[3][0] == name and not self._is_obsolete(s) for s in self.steps):
            self._schedule_advance()
            self._schedule_tick(load)
            if load.ticks % SAMPLE_TICKS == 0:
                self._send_sample_request(load)
        else:
            self._close(load)

    def failed(self, name: str, index: int) -> None:
        """Report the first request of a load that failed in a certain way."""
        failure = self.loads[name].recorder.failures[index]
        self.note(number=index)
        self.note(load=name, error=failure.error, reason=failure.reason, pod=failure.pod)

    def _measure_servers(self, load: Load, route: Route) -> ServerUsage:
        """Measure the pods at the end of a route, looking past ingress controllers."""
        targets: list[RouteTarget] = []
        # A keep-alive connection stays with its pod after the route has ceased to lead there.
        kept = {one.path.address: one for one in load.connections if one and not one.error}
        for target in (*route.targets, *kept.values()):
            behind = self.router.routes.get(target.calls[0][1].key) if target.is_proxy else None
            targets += behind.targets if behind else [target]
        pods = {t.path.address: t for t in targets if t.pod and (t.container or t.error)}
        used, limit, now = 0.0, 0.0, self.seconds
        for target in [target for target in pods.values() if target.container]:
            containers = self.world.components[f"runtime/{target.node}"].containers
            container = containers[target.container]
            used += cpu.measured_cores(container, containers.values(), now - 1, now, now)
            limit += container.config.cpu.limit or float("inf")
        return ServerUsage(len(pods), used, 0.0 if limit == float("inf") else limit)

    def _send_sample_request(self, load: Load) -> None:
        """Send one request that is traced in full. It does not count in the statistics."""
        spec, client = load.spec, load.client
        if spec.workers and (
            load.reaches_app or (not load.ticks and any(iter_live_programs(self.world)))
        ):
            # An app must receive exactly as many requests as hey or ab reports.
            return
        if client is not None and load.is_running and (load.rps or spec.workers):
            headers = (*spec.headers, ("User-Agent", SAMPLE_AGENT))
            request = (spec.url, spec.method, headers, spec.body, spec.timeout, True)
            self.ask_tools(client.node, "curl", ("sample", load.name), *client.identity, *request)

    def finished(self, token: tuple[str, ...], result: Exchange | Resolution) -> None:
        """Handle the result of a DNS lookup or of a sample request."""
        if isinstance(result, Resolution):
            self.catch_up()
            self.note(name=token[2], addresses=list(result.addresses), reply=result.reply)
            if token[0] == DIRECT_LOOKUP:
                self.router.on_resolved_directly(token[1], token[2], token[3], result)
            else:
                self.router.on_resolved(token[1], token[2], token[3], result)
            if any(iter_live_programs(self.world)):
                for name in self.running:
                    self.get_route(self.loads[name])
                self._schedule_advance()
            return
        self.note(load=token[1], status=result.status, pod=result.pod or "", error=result.error)
        if (load := self.loads.get(token[1])) is not None:
            load.samples.append(TracedRequest(self.seconds, self.world.current or 0, result))
            del load.samples[:-MAX_SAMPLES]

    def _close(self, load: Load) -> None:
        """Clean up after a load whose last request has finished."""
        self.note(finished=True)
        load.is_running, load.connections = False, []
        self._release_client(load)
        self.checked.pop(load.name, None)
        if all(other.timer is None for other in self.loads.values()):
            self.world.continuous, self.router, self.turns = "", Router(self), {}
            self.steps, self.workers, self.apps = [], {}, apps.AppTraffic()
        if load.caller is not None and not load.problem:
            self.promote()
            self.send(load.caller[0], "finished", load.caller[1], _build_benchmark_result(load))

    @staticmethod
    def tell(event: Event) -> str:
        return narration.tell(event)


def _find_busiest_flows(
    load: Load, second: SecondStats, failed_edges: dict[tuple[str, str], None]
) -> list[tuple[str, str, bool]]:
    """Return the busiest pairs of a client and a pod, each with whether requests failed there."""
    machine = f"kernel/{load.client.node}" if load.client else ""
    edges = sorted(second.edges, key=lambda edge: (edge[0] not in failed_edges, -edge[1]))
    return [
        (client if "/" in client else machine, pod, (client, pod) in failed_edges)
        for (client, pod), _ in edges[:MAX_FLOWS]
        if client != pod
    ]


def _build_benchmark_result(load: Load) -> BenchmarkResult:
    recorder = load.recorder
    seconds = [*recorder.discarded, *recorder.seconds]
    stats = summarize(load.name, load.spec.url, seconds, recorder.failures)
    errors: dict[str, int] = {}
    for failure in stats.failures:
        if not failure.exchange.status:
            errors[failure.error] = errors.get(failure.error, 0) + failure.requests
    return BenchmarkResult(
        seconds=load.last_response - load.since,
        fastest=recorder.fastest,
        slowest=recorder.slowest,
        mean=stats.mean,
        histogram=tuple(get_merged_histogram(stats.history)),
        statuses=tuple(sorted(recorder.statuses.items())),
        errors=tuple(errors.items()),
        sampled=stats.sampled,
        reaches_app=load.reaches_app,
        reaches_stand_in=any(second.reaches_stand_in for second in seconds),
    )
