"""Plays the requests of all loads up to a given time.

This is a small discrete-event simulation inside the big one. Its steps are entries in a heap of its
own, which cost a few microseconds each and leave no trace. The cluster does not change while a
player runs, because the generator runs one before every event that could affect requests.

A request in flight is an immutable value, so a fork shares it. It can outlast many players: a
request that is still queued when its container is killed fails.
"""

from __future__ import annotations

from bisect import bisect
from collections import defaultdict
from heapq import heappop, heappush
from math import log
from random import Random
from typing import TYPE_CHECKING

from kubelab.addons.load import waits, workers
from kubelab.addons.load.paths import find_obstacle
from kubelab.addons.load.routing import UNSUPPORTED, NotReady, Route, RouteTarget
from kubelab.addons.load.steps import (
    ARRIVE,
    DELIVER,
    EXPIRE,
    GATE,
    PROCESS,
    RETURN,
    SEND,
    SERVE,
    CallFrame,
    Request,
    RequestResult,
    build_response_result,
)
from kubelab.node.runtime import cpu
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.work import MAX_RPS, extend_history
from kubelab.sim.kernel import new_tuple

if TYPE_CHECKING:
    from kubelab.addons.load.generator import LoadGenerator
    from kubelab.addons.load.state import Load

# A request that passes through more servers than this is in a loop.
MAX_CALL_DEPTH = 16
# How long a worker of hey or ab pauses while its route is not ready.
RETRY_SECONDS = 0.01
# A request whose DNS lookup takes less than this is delivered without a step of its own.
SHORT_LOOKUP_SECONDS = 0.01


class RequestPlayer:
    """Advances the requests of a generator from one time to another."""

    def __init__(self, generator: LoadGenerator, start: float, end: float) -> None:
        self.generator = generator
        self.loads = generator.loads
        self.steps = generator.steps
        self.start, self.end = start, end
        # `Rng` is too slow for this loop. `Random.random` is the same in every Python version.
        self.random = Random(generator.chance.random_uint64()).random
        # The route of each load that can send, and the queue of each container that is running.
        self.routes: dict[str, Route] = {}
        self.queues: dict[str, cpu.CpuQueue | None] = {}
        # Those containers, and the bytes that requests have leaked in them.
        self.containers: dict[str, Container] = {}
        self.leaks: dict[str, int] = defaultdict(int)
        # By node, what each container claims of the CPU at the start time.
        self.claims: dict[str, cpu.NodeClaims] = {}
        # The DNS pods of each route, after their queue and the CPU time and delay of a lookup.
        self.dns_servers: dict[str, list[tuple[cpu.CpuQueue, float, float, RouteTarget]]] = {}
        # The open gates that expire after the end time. Most close before they need a step.
        self.timeouts: dict[int, tuple[Request, CallFrame]] = {}
        # The number of new connections to each target of a route, and the latest entry by key.
        self.counted: list[tuple[Route, list[int]]] = []
        self.opened: dict[str, tuple[Route, list[int]]] = {}

    def play(self) -> None:
        """Play every step that is due by the end time."""
        for load in self.loads.values():
            route = self.generator.get_route(load) if load.is_running else None
            if route is not None:
                self.routes[load.name] = route
                if load.rps and not load.spec.workers:
                    self._schedule_arrival(load)
            load.next_arrival = load.next_arrival if route else None
        self.generator.apps.drop_lost_requests(self)
        steps, end = self.steps, self.end
        while steps and steps[0][0] <= end:
            time, _, kind, request, frame, result = heappop(steps)
            if kind == ARRIVE:
                self._send_arrivals(time, self.loads[request[0]])
            elif kind == SEND:
                self._send_next(time, self.loads[request[0]], request[2])
            elif kind == PROCESS:
                assert frame is not None
                self._process_frame(time, request, frame)
            elif kind == RETURN:
                assert result is not None
                self.return_result(time, request, frame, result)
            else:
                assert frame is not None
                if kind == EXPIRE:
                    workers.expire(self, time, request, frame)
                elif kind == SERVE:
                    workers.serve(self, time, request, frame)
                else:
                    self._deliver_request(time, request, frame.target, frame.deadline, frame.caller)
        for ticket, (request, gate) in self.timeouts.items():
            heappush(steps, (gate.deadline, ticket, EXPIRE, request, gate, None))
        workers.publish_waits(self)
        for key, size in self.leaks.items():
            if process := self.containers[key].process:
                process.runtime.add_memory(process, size)
        # New connections add to the counters of the rules that they matched.
        for route, counts in self.counted:
            for target, count in zip(route.targets, counts, strict=True):
                if count:
                    target.path.count_connections(self.generator.world, count)

    def schedule_step(
        self,
        time: float,
        kind: int,
        request: Request,
        frame: CallFrame | None = None,
        result: RequestResult | None = None,
    ) -> None:
        self.generator.last_step += 1
        heappush(self.steps, (time, self.generator.last_step, kind, request, frame, result))

    # Clients.

    def _schedule_arrival(self, load: Load) -> None:
        # Poisson arrivals have no memory, so each player can start afresh.
        time = load.next_arrival or self.start - log(1.0 - self.random()) / load.rps
        if time <= self.end:
            load.next_arrival = None
            self.schedule_step(time, ARRIVE, (load.name, time, 0))

    def _send_arrivals(self, time: float, load: Load) -> None:
        """Send the requests of an open-loop load until another step is due."""
        steps, end, random, rps = self.steps, self.end, self.random, load.rps
        name, route, connections = load.name, self.routes[load.name], len(load.connections)
        targets, timeout, has_cache = route.targets, load.spec.timeout, load.spec.dns_cache
        thresholds, counts = route.thresholds, self._get_counts(route)
        needs_state = connections or route.in_turn
        while time <= end:
            if steps and steps[0][0] < time:
                self.schedule_step(time, ARRIVE, (name, time, 0))
                return
            if needs_state:
                self._begin(time, load, route, connections and int(random() * connections))
            else:
                # This is what `_begin` does, without a call for each request.
                index = bisect(thresholds, random())
                counts[index] += 1
                request, target = (name, time, 0), targets[index]
                if has_cache:
                    self._deliver_request(time, request, target, time + timeout, None)
                else:
                    self._deliver_after_lookup(time, request, route, target, time + timeout, None)
            time -= log(1.0 - random()) / rps

    def _send_next(self, time: float, load: Load, worker: int) -> None:
        """Send the next request of one worker of hey or ab."""
        if not load.is_running or load.unsent == 0 or time >= load.ends:
            return
        route = self.routes.get(load.name)
        if route is None:
            self.schedule_step(self.end + RETRY_SECONDS, SEND, (load.name, time, worker))
            return
        load.unsent -= 1
        self._begin(time, load, route, worker)

    def _begin(self, time: float, load: Load, route: Route, slot: int) -> None:
        """Start a request on a connection, or on a new one if the load keeps none open."""
        connections, spec = load.connections, load.spec
        target = connections[slot] if connections else None
        request, deadline = (load.name, time, slot), time + spec.timeout
        if target is None:
            target = route.targets[self._choose_target(route)]
            if connections:
                connections[slot] = None if target.error else target
            if not spec.dns_cache:
                self._deliver_after_lookup(time, request, route, target, deadline, None)
                return
        self._deliver_request(time, request, target, deadline, None)

    def look_up(self, time: float, route: Route, deadline: float) -> float | RouteTarget:
        """Return when a lookup of a route's name ends, or the DNS server that is too busy."""
        servers = self.dns_servers.get(route.key)
        if servers is None:
            servers = self.dns_servers[route.key] = [
                (queue, server.cost, server.delay, server)
                for server in self.generator.router.iter_dns_servers(route)
                if (queue := self.get_cpu_queue(server))
            ]
        if not servers:
            return time
        queue, cost, delay, server = servers[int(self.random() * len(servers))]
        done = queue.admit(time, cost, deadline - delay)
        return server if done is None else done + delay

    def _deliver_after_lookup(
        self,
        time: float,
        request: Request,
        route: Route,
        target: RouteTarget,
        deadline: float,
        caller: CallFrame | None,
    ) -> None:
        done = self.look_up(time, route, deadline)
        if not isinstance(done, float):
            reason = f"the DNS lookup took too long, because {done.pod} is overloaded"
            self.fail_request(time, request, done, deadline, caller, "timeout", reason)
        elif done <= self.end and done - time < SHORT_LOOKUP_SECONDS and target.container:
            self._deliver_request(done, request, target, deadline, caller)
        else:
            self.schedule_step(done, DELIVER, request, CallFrame(target, 0, deadline, caller, 0))

    def _choose_target(self, route: Route) -> int:
        """Return the index of the target of a new connection."""
        key = route.key
        if route.in_turn:
            turns = self.generator.turns
            index = turns[key] = (turns.get(key, 0) + 1) % len(route.targets)
        else:
            index = bisect(route.thresholds, self.random())
        opened = self.opened.get(key)
        (opened[1] if opened and opened[0] is route else self._get_counts(route))[index] += 1
        return index

    def _get_counts(self, route: Route) -> list[int]:
        """Return the number of new connections to each target of a route."""
        opened = self.opened.get(route.key)
        if opened is None or opened[0] is not route:
            opened = self.opened[route.key] = (route, [0] * len(route.targets))
            self.counted.append(opened)
        return opened[1]

    def _record_result(self, time: float, request: Request, result: RequestResult) -> None:
        """Record the result that a load's client receives."""
        name, start, slot = request
        load = self.loads[name]
        if (sampled := self.generator.apps.sampled) and sampled.pop(request, True) is None:
            load.recorder.sampled += 1
        if result.status:
            load.recorder.add_response(time - start, result.pod, result.status)
        if result.error:
            load.recorder.add_failure(time, time - start, result)
        if load.spec.workers:
            self._continue_worker(time, load, start, slot)

    def _continue_worker(self, time: float, load: Load, start: float, worker: int) -> None:
        spec = load.spec
        load.last_response = max(load.last_response, time)
        gap = max(spec.worker_gap, spec.workers / MAX_RPS)
        self.schedule_step(max(time, start + gap), SEND, (load.name, time, worker))

    # Servers.

    def find_container(self, target: RouteTarget) -> Container | None:
        """Return a target's container if it is running."""
        runtime = self.generator.world.components.get(f"runtime/{target.node}")
        if runtime is None or (runtime.stopped and not runtime.orphaned):
            return None
        container: Container | None = runtime.containers.get(target.container)
        return container if container is not None and container.running else None

    def get_cpu_queue(self, target: RouteTarget) -> cpu.CpuQueue | None:
        """Return the queue of a target's container, or None if the container is not running."""
        queue = self.queues.get(target.container)
        if queue is None and (container := self.find_container(target)) and container.process:
            neighbors = container.process.runtime.containers.values()
            if target.node not in self.claims:
                self.claims[target.node] = cpu.read_claims(neighbors, self.start)
            queue = cpu.get_cpu_queue(container, neighbors, self.start, self.claims[target.node])
            self.queues[container.id], self.containers[container.id] = queue, container
            self.generator.servers[container.id] = target.node
        return queue

    def _deliver_request(
        self,
        time: float,
        request: Request,
        target: RouteTarget,
        deadline: float,
        caller: CallFrame | None,
    ) -> None:
        """Deliver a request or a call to a target."""
        load = self.loads[request[0]]
        edges, edge = load.recorder.edges, target.edge
        edges[edge] = edges.get(edge, 0) + 1
        if not target.container:
            if not target.error:
                self.return_result(time, request, caller, build_response_result(target))
            elif target.error == UNSUPPORTED and caller is not None:
                # Calls to servers outside the model, such as the internet, succeed at no cost.
                self.return_result(time, request, caller, RequestResult(200, target.pod))
            else:
                self.fail_request(
                    time, request, target, deadline, caller, target.error, target.reason
                )
            return
        queue = self.queues.get(target.container) or self.get_cpu_queue(target)
        if queue is None:
            self.drop_request(time, request, target, deadline, caller)
        elif target.behavior is None:
            self.use_cpu(time, request, target, deadline, caller, queue, target.cost, target.delay)
        else:
            workers.deliver(self, time, request, target, deadline, caller, queue)

    def use_cpu(
        self,
        time: float,
        request: Request,
        target: RouteTarget,
        deadline: float,
        caller: CallFrame | None,
        queue: cpu.CpuQueue,
        cost: float,
        delay: float,
    ) -> None:
        """Put a request in the queue for its target's CPU."""
        done = queue.admit(time, cost, deadline - delay)
        if done is None:
            needed, wait = queue.get_service_time(cost) + delay, queue.get_wait_time(time)
            reason = workers.explain_timeout(time, request, target, deadline, caller, needed, wait)
            self.fail_request(time, request, target, deadline, caller, "timeout", reason)
        else:
            self.finish_work(done + delay, request, target, deadline, caller)

    def finish_work(
        self,
        done: float,
        request: Request,
        target: RouteTarget,
        deadline: float,
        caller: CallFrame | None,
    ) -> None:
        """Let a server make its calls or respond at the time `done`."""
        if done <= self.end and not target.calls:
            if caller is not None or target.status >= 400:
                self.schedule_step(done, RETURN, request, caller, build_response_result(target))
                return
            # The common case needs no step, because nothing can happen to the request now.
            name, start, slot = request
            load = self.loads[name]
            load.recorder.add_response(done - start, target.edge[1], target.status)
            if load.spec.workers:
                self._continue_worker(done, load, start, slot)
            return
        depth = 0 if caller is None else caller.depth + 1
        frame = new_tuple(CallFrame, (target, 0, deadline, caller, depth, (), 0, 0, None))
        self.schedule_step(done, PROCESS, request, frame)

    def fail_request(
        self,
        time: float,
        request: Request,
        target: RouteTarget,
        deadline: float,
        caller: CallFrame | None,
        error: str,
        reason: str,
    ) -> None:
        """End a request without a response. The client notices a timeout only at its deadline."""
        result = RequestResult(0, target.pod, error, reason, (target,))
        if error == "timeout" or target.is_lookup_unanswered:
            time = max(time, deadline)
        self.schedule_step(time, RETURN, request, caller, result)

    def drop_request(
        self,
        time: float,
        request: Request,
        target: RouteTarget,
        deadline: float,
        caller: CallFrame | None,
    ) -> None:
        """End a request whose container has stopped."""
        if why := find_obstacle(self.generator.world, target.path.nodes):
            error, reason = "timeout", f"the request was in flight to {target.pod}, but {why}"
        else:
            error, reason = "reset", f"the container of {target.pod} exited before it responded"
        self.fail_request(time, request, target, deadline, caller, error, reason)

    def _process_frame(self, time: float, request: Request, frame: CallFrame) -> None:
        """Let a server make its next call, or respond if it has made them all."""
        target = frame.target
        if (self.queues.get(target.container) or self.get_cpu_queue(target)) is None:
            self.drop_request(time, request, target, frame.deadline, frame.caller)
            return
        if frame.call == len(target.calls):
            self.return_result(time, request, frame.caller, build_response_result(target))
            return
        call, destination = target.calls[frame.call]
        if frame.depth >= MAX_CALL_DEPTH:
            reason = f"the calls form a loop, which kubelab ends after {MAX_CALL_DEPTH} servers"
            self.schedule_step(
                frame.deadline,
                RETURN,
                request,
                frame.caller,
                RequestResult(0, "", "timeout", reason),
            )
            return
        try:
            route = self.generator.router.route(destination)
        except NotReady:
            if time < frame.deadline:
                self.schedule_step(self.end + RETRY_SECONDS, PROCESS, request, frame)
            else:
                reason = f"{target.pod} could not reach {call.url} in time"
                self.fail_request(
                    time, request, target, frame.deadline, frame.caller, "timeout", reason
                )
            return
        index = self._choose_target(route)
        if route.fallbacks:
            frame = frame._replace(fallbacks=route.fallbacks[index])
        deadline = min(time + call.timeout, frame.deadline)
        if frame.history is None and self.loads[request[0]].spec.dns_cache:
            self._deliver_request(time, request, route.targets[index], deadline, frame)
        else:
            self._deliver_after_lookup(time, request, route, route.targets[index], deadline, frame)

    def return_result(
        self, time: float, request: Request, frame: CallFrame | None, result: RequestResult
    ) -> None:
        """Hand a result to the server that made the call, or to the load's client."""
        if frame is not None and frame.call == GATE:
            if not workers.close_gate(self, time, frame):
                return
            frame = frame.caller
        if frame is None:
            self._record_result(time, request, result)
            return
        target, index, deadline, caller, depth, fallbacks, retries, _, history = frame
        call, destination = target.calls[index]
        has_failed = not result.status or result.status >= 500
        if has_failed and time < deadline and (wait := waits.find_call_wait(target, call, result)):
            self.loads[request[0]].recorder.add_wait(wait, call.timeout)
        if time >= deadline and not result.status:
            outcome = _build_dependent_failure(
                result, target, 0, f"{target.pod} was waiting for {call.url}"
            )
        elif history is not None:
            frame = frame._replace(history=extend_history(history, destination.url, result.status))
            self.generator.apps.sample(self, time, request, frame, result)
            return
        elif has_failed and retries < call.retries:
            if (again := time + call.backoff * 2**retries) < deadline:
                self.schedule_step(again, PROCESS, request, frame._replace(retries=retries + 1))
            else:
                reason = f"{target.pod} was waiting to retry {call.url}: {result.reason}"
                self.fail_request(time, request, target, deadline, caller, "timeout", reason)
            return
        elif not result.status and fallbacks:
            retry = frame._replace(fallbacks=fallbacks[1:])
            self._deliver_request(
                time, request, fallbacks[0], min(time + call.timeout, deadline), retry
            )
            return
        elif call.relay and result.status:
            pod = result.pod if target.is_proxy else target.pod
            targets = (target, *result.targets) if result.error else ()
            outcome = RequestResult(
                result.status, pod, result.error, result.reason, targets, result.root_reason
            )
        elif has_failed and call.required:
            status = (result.error == "timeout" and call.timeout_status) or call.error_status
            what = f"{target.pod} returned {status} because its call to {call.url} failed"
            outcome = _build_dependent_failure(result, target, status, what)
        elif index + 1 == len(target.calls) and target.container in self.containers:
            outcome = build_response_result(target)
        else:
            self._process_frame(
                time, request, CallFrame(target, index + 1, deadline, caller, depth)
            )
            return
        self.return_result(time, request, caller, outcome)


def _build_dependent_failure(
    cause: RequestResult, target: RouteTarget, status: int, what: str
) -> RequestResult:
    """Return the failure of a target that results from the failure of one of its calls."""
    error = f"HTTP {status}" if status >= 400 else "" if status else "timeout"
    reason, root_reason = f"{what}: {cause.reason}", cause.root_reason or cause.reason
    return RequestResult(status, target.pod, error, reason, (target, *cause.targets), root_reason)
