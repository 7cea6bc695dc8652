"""Plays the requests of all loads up to a given time.

This is a small discrete-event simulation inside the big one. Its steps are entries in a heap of its
own, which cost a few microseconds each and leave no trace. The cluster does not change while a
player runs, because the generator runs one before every event that could affect requests.

A request in flight is an immutable value, so a fork shares it. It can outlast many players: a
request that is still queued when its container is killed fails.
"""

from __future__ import annotations

from bisect import bisect
from heapq import heappop, heappush
from math import log
from random import Random
from typing import TYPE_CHECKING, NamedTuple

from kubelab.load.paths import find_obstacle
from kubelab.load.routing import UNSUPPORTED, NotReady, Route, RouteTarget
from kubelab.runtime import cpu
from kubelab.runtime.work import MAX_RPS

if TYPE_CHECKING:
    from kubelab.load.generator import LoadGenerator
    from kubelab.load.state import Load

# A request that passes through more servers than this is in a loop.
MAX_CALL_DEPTH = 16
# How long a worker of hey or ab pauses while its route is not ready.
RETRY_SECONDS = 0.01

# The name of a request's load, the time at which it started, and its connection or worker.
Request = tuple[str, float, int]


class RequestResult(NamedTuple):
    """How a request or a call ended.

    Attributes:
        status: The HTTP status, or 0 if there was no response.
        pod: The pod that responded. An ingress controller reports the pod behind it.
        error: The kind of failure, such as `timeout` or `HTTP 502`.
        reason: An explanation of the failure.
        targets: The servers that a failed request passed, from the outermost one.
    """

    status: int
    pod: str
    error: str = ""
    reason: str = ""
    targets: tuple[RouteTarget, ...] = ()


class CallFrame(NamedTuple):
    """A server that is working on a request, and the callers that wait for it.

    Attributes:
        target: The server.
        call: The index of the call that it is making, or will make next.
        deadline: When its client stops waiting.
        caller: The frame of that client, or None if it is the load itself.
        depth: The number of callers.
        fallbacks: The targets that it tries next if its current call gets no response.
    """

    target: RouteTarget
    call: int
    deadline: float
    caller: CallFrame | None
    depth: int
    fallbacks: tuple[RouteTarget, ...] = ()


# What a step does: a Poisson arrival, a worker's next request, a server that is done with the CPU,
# and a result that reaches a caller.
ARRIVE, SEND, PROCESS, RETURN = range(4)
# The time, a sequence number, the kind, the request, and the frame and result that it concerns.
Step = tuple[float, int, int, Request, CallFrame | None, RequestResult | None]


def delay_step(step: Step, seconds: float) -> Step:
    """Move a step into the future, together with the start and the deadlines of its request."""

    def delay_frame(frame: CallFrame | None) -> CallFrame | None:
        if frame is None:
            return None
        return frame._replace(deadline=frame.deadline + seconds, caller=delay_frame(frame.caller))

    time, number, kind, (name, start, slot), frame, result = step
    return time + seconds, number, kind, (name, start + seconds, slot), delay_frame(frame), result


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

    def play(self) -> None:
        """Play every step that is due by the end time."""
        for load in self.loads.values():
            route = self.generator.get_route(load) if load.is_running else None
            if route is not None:
                self.routes[load.name] = route
                if load.rps and not load.spec.workers:
                    # Poisson arrivals have no memory, so each player can start afresh.
                    self._schedule_arrival(load, self.start)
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
            else:
                assert result is not None
                self._return_result(time, request, frame, result)

    def _schedule_step(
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

    def _schedule_arrival(self, load: Load, after: float) -> None:
        time = after - log(1.0 - self.random()) / load.rps
        if time <= self.end:
            self._schedule_step(time, ARRIVE, (load.name, time, 0))

    def _send_arrivals(self, time: float, load: Load) -> None:
        """Send the requests of an open-loop load until another step is due."""
        steps, end, random, rps = self.steps, self.end, self.random, load.rps
        route, connections = self.routes[load.name], len(load.connections)
        while time <= end:
            if steps and steps[0][0] < time:
                self._schedule_step(time, ARRIVE, (load.name, time, 0))
                return
            self._begin(time, load, route, int(random() * connections) if connections else 0)
            time -= log(1.0 - random()) / rps

    def _send_next(self, time: float, load: Load, worker: int) -> None:
        """Send the next request of one worker of hey or ab."""
        if not load.is_running or load.unsent == 0 or time >= load.ends:
            return
        route = self.routes.get(load.name)
        if route is None:
            self._schedule_step(self.end + RETRY_SECONDS, SEND, (load.name, time, worker))
            return
        load.unsent -= 1
        self._begin(time, load, route, worker)

    def _begin(self, time: float, load: Load, route: Route, slot: int) -> None:
        """Start a request on a connection, or on a new one if the load keeps none open."""
        connections = load.connections
        if connections:
            target = connections[slot] or route.targets[self._choose_target(route)]
            connections[slot] = None if target.error else target
        else:
            target = route.targets[self._choose_target(route)]
        self._deliver_request(time, (load.name, time, slot), target, time + load.spec.timeout, None)

    def _choose_target(self, route: Route) -> int:
        """Return the index of the target of a new connection."""
        if not route.in_turn:
            return bisect(route.thresholds, self.random())
        turns = self.generator.turns
        turn = turns[route.key] = (turns.get(route.key, 0) + 1) % len(route.targets)
        return turn

    def _record_result(self, time: float, request: Request, result: RequestResult) -> None:
        """Record the result that a load's client receives."""
        name, start, slot = request
        load = self.loads[name]
        if result.status:
            load.recorder.add_response(time - start, result.pod, result.status)
        if result.error:
            load.recorder.add_failure(time, time - start, result)
        self._continue_worker(time, load, start, slot)

    def _continue_worker(self, time: float, load: Load, start: float, worker: int) -> None:
        spec = load.spec
        if spec.workers:
            load.last_response = max(load.last_response, time)
            gap = max(spec.worker_gap, spec.workers / MAX_RPS)
            self._schedule_step(max(time, start + gap), SEND, (load.name, time, worker))

    # Servers.

    def _get_cpu_queue(self, target: RouteTarget) -> cpu.CpuQueue | None:
        """Return the queue of a target's container, or None if the container is not running."""
        queue = None
        runtime = self.generator.world.components.get(f"runtime/{target.node}")
        if runtime is not None and (runtime.orphaned or not runtime.stopped):
            container = runtime.containers.get(target.container)
            if container is not None and container.running:
                queue = cpu.get_cpu_queue(container, runtime.containers.values(), self.start)
        self.queues[target.container] = queue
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
                self._return_result(time, request, caller, _build_response_result(target))
            elif target.error == UNSUPPORTED and caller is not None:
                # Calls to servers outside the model, such as the internet, succeed at no cost.
                self._return_result(time, request, caller, RequestResult(200, target.pod))
            else:
                self._fail_request(
                    time, request, target, deadline, caller, target.error, target.reason
                )
            return
        queue = self.queues.get(target.container) or self._get_cpu_queue(target)
        if queue is None:
            self._drop_request(time, request, target, deadline, caller)
            return
        done = queue.admit(time, target.cost, deadline - target.delay)
        if done is None:
            reason = f"{target.pod} is overloaded: its queue for the CPU is longer than the timeout"
            if time + queue.get_service_time(target.cost) + target.delay > deadline:
                reason = f"{target.pod} takes longer than the timeout even without a queue"
            self._fail_request(time, request, target, deadline, caller, "timeout", reason)
            return
        done += target.delay
        if done <= self.end and caller is None and not target.calls and target.status < 400:
            # The common case needs no step, because nothing can happen to the request now.
            load.recorder.add_response(done - time, edge[1], target.status)
            self._continue_worker(done, load, time, request[2])
            return
        depth = 0 if caller is None else caller.depth + 1
        self._schedule_step(done, PROCESS, request, CallFrame(target, 0, deadline, caller, depth))

    def _fail_request(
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
        self._schedule_step(
            max(time, deadline) if error == "timeout" else time, RETURN, request, caller, result
        )

    def _drop_request(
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
        self._fail_request(time, request, target, deadline, caller, error, reason)

    def _process_frame(self, time: float, request: Request, frame: CallFrame) -> None:
        """Let a server make its next call, or respond if it has made them all."""
        target = frame.target
        if (self.queues.get(target.container) or self._get_cpu_queue(target)) is None:
            self._drop_request(time, request, target, frame.deadline, frame.caller)
            return
        if frame.call == len(target.calls):
            self._return_result(time, request, frame.caller, _build_response_result(target))
            return
        call, destination = target.calls[frame.call]
        if frame.depth >= MAX_CALL_DEPTH:
            reason = f"the calls form a loop, which kubelab ends after {MAX_CALL_DEPTH} servers"
            self._schedule_step(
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
                self._schedule_step(self.end + RETRY_SECONDS, PROCESS, request, frame)
            else:
                reason = f"{target.pod} could not reach {call.url} in time"
                self._fail_request(
                    time, request, target, frame.deadline, frame.caller, "timeout", reason
                )
            return
        index = self._choose_target(route)
        if route.fallbacks:
            frame = frame._replace(fallbacks=route.fallbacks[index])
        deadline = min(time + call.timeout, frame.deadline)
        self._deliver_request(time, request, route.targets[index], deadline, frame)

    def _return_result(
        self, time: float, request: Request, frame: CallFrame | None, result: RequestResult
    ) -> None:
        """Hand a result to the server that made the call, or to the load's client."""
        if frame is None:
            self._record_result(time, request, result)
            return
        target, index, deadline, caller, depth, fallbacks = frame
        call = target.calls[index][0]
        has_failed = not result.status or result.status >= 500
        if time >= deadline and not result.status:
            outcome = _build_dependent_failure(
                result, target, 0, f"{target.pod} was waiting for {call.url}"
            )
        elif not result.status and fallbacks:
            retry = frame._replace(fallbacks=fallbacks[1:])
            self._deliver_request(
                time, request, fallbacks[0], min(time + call.timeout, deadline), retry
            )
            return
        elif call.relay and result.status:
            pod = result.pod if target.is_proxy else target.pod
            targets = (target, *result.targets) if result.error else ()
            outcome = RequestResult(result.status, pod, result.error, result.reason, targets)
        elif has_failed and call.required:
            status = (result.error == "timeout" and call.timeout_status) or call.error_status
            what = f"{target.pod} returned {status} because its call to {call.url} failed"
            outcome = _build_dependent_failure(result, target, status, what)
        else:
            self._process_frame(
                time, request, CallFrame(target, index + 1, deadline, caller, depth)
            )
            return
        self._return_result(time, request, caller, outcome)


def _build_response_result(target: RouteTarget) -> RequestResult:
    """Return the result of a target that responds with its own status."""
    status, pod = target.status, target.pod
    if status < 400:
        return RequestResult(status, pod)
    reason = target.reason or f"{pod} responded with status {status}"
    return RequestResult(status, pod, f"HTTP {status}", reason, (target,))


def _build_dependent_failure(
    cause: RequestResult, target: RouteTarget, status: int, what: str
) -> RequestResult:
    """Return the failure of a target that results from the failure of one of its calls."""
    error = f"HTTP {status}" if status >= 400 else "" if status else "timeout"
    return RequestResult(
        status, target.pod, error, f"{what}: {cause.reason}", (target, *cause.targets)
    )
