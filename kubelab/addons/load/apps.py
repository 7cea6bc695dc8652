"""The requests of loads that reach a Python app.

While a load has budget left, each of them is handed to the app and runs its code, and the calls
that it makes are ordinary events. The app must get the request at the right moment, so the
generator then advances with a timer for each step rather than in batches.

Further requests are *sampled*: they repeat what randomly chosen recent requests did, and their
calls are played like any others.

See also: `docs/reference/load.md`.
"""

from __future__ import annotations

import math
from contextlib import suppress
from typing import TYPE_CHECKING

from kubelab.addons.load.routing import NotReady, RouteTarget, resolve_call
from kubelab.addons.load.steps import (
    PROCESS,
    RETURN,
    CallFrame,
    Request,
    RequestResult,
    build_response_result,
)
from kubelab.network.kernel import FIRST_EPHEMERAL_PORT
from kubelab.node.runtime.process import Process
from kubelab.node.runtime.work import (
    CallHistory,
    FinishedCall,
    LiveProgram,
    OutboundCall,
    RequestWork,
)

if TYPE_CHECKING:
    from kubelab.addons.load.player import RequestPlayer

# The budget of a load, and what it gains each second. A simple request costs 1.
BUDGET, BUDGET_PER_SECOND = 5000.0, 2.0
# What a load gains when it meets a new container, or a course of calls with too few samples.
BUDGET_PER_DISCOVERY, MIN_SAMPLES, MAX_DISCOVERIES = 50.0, 10, 10
# What each timer of the generator costs.
ADVANCE_COST = 0.02
# A request is not handed over later than this, or to a container that has this many already.
MAX_LAG_SECONDS, MAX_HANDED = 0.001, 1000


class AppTraffic:
    """The state of the generator's requests to apps."""

    def __init__(self) -> None:
        # The requests that apps are handling, by container and ticket.
        self.handed: dict[str, dict[int, tuple[Request, CallFrame]]] = {}
        # The requests in flight of which some part was sampled.
        self.sampled: dict[Request, None] = {}
        # The courses of calls for which each container has been given more budget.
        self.discovered: dict[str, dict[CallHistory, None]] = {}

    def serve(
        self, player: RequestPlayer, time: float, request: Request, gate: CallFrame, deadline: float
    ) -> None:
        """Hand a request to an app, or sample it."""
        target, load = gate.target, player.loads[request[0]]
        if (app := _find_app(player, target)) is None:
            player.drop_request(time, request, target, deadline, gate)
            return
        assert target.app is not None and target.app.request is not None
        (program, process), port, payload = app, target.path.port, target.app.request
        load.budget, program.effort = load.budget - program.effort, 0.0
        handed = self.handed.setdefault(target.container, {})
        can_run = load.budget >= 1 and player.end - time < MAX_LAG_SECONDS
        if not (can_run and len(handed) < MAX_HANDED) and program.get_samples(port, payload, ()):
            self.sampled[request] = None
            program.count_sampled(process, port, payload, 1)
            frame = CallFrame(target, 0, deadline, gate, gate.depth + 1, history=())
            self.sample(player, time, request, frame, None)
        elif len(handed) >= MAX_HANDED:
            reason = f"{target.pod} is already handling {MAX_HANDED:,} requests"
            player.fail_request(time, request, target, deadline, gate, "refused", reason)
        else:
            load.budget -= 1
            handed[gate.ticket] = (request, gate)
            peer = (target.app.client.address, FIRST_EPHEMERAL_PORT)
            player.generator.because(load.cause)
            process.runtime.assign_worker(
                target.container, process.key, port, -gate.ticket, payload, peer
            )

    def sample(
        self,
        player: RequestPlayer,
        time: float,
        request: Request,
        frame: CallFrame,
        result: RequestResult | None,
    ) -> None:
        """Play the next segment of a sampled request, whose last call had this result."""
        target, history = frame.target, frame.history or ()
        app, queue = _find_app(player, target), player.get_cpu_queue(target)
        if app is None or queue is None:
            player.drop_request(time, request, target, frame.deadline, frame.caller)
            return
        assert target.app is not None and target.app.request is not None
        samples = app[0].get_samples(target.path.port, target.app.request, history)
        if len(samples) < MIN_SAMPLES:
            known = self.discovered.setdefault(target.container, {})
            if history not in known and len(known) < MAX_DISCOVERIES:
                known[history] = None
                player.loads[request[0]].budget += BUDGET_PER_DISCOVERY
        cause = result.reason if result and not 0 < result.status < 500 else ""
        work = RequestWork(status=500 if cause else 200)
        if samples:
            work = samples[int(player.random() * len(samples))]
        done = queue.admit(time, work.cpu, frame.deadline) if work.cpu else time
        if done is None:
            player.fail_request(time, request, target, frame.deadline, frame.caller, "timeout", "")
            return
        reason = (
            _explain_status(target, work.status, target.calls[0][0].url, cause) if cause else ""
        )
        try:
            calls = tuple([resolve_call(target, app[1], call) for call in work.calls])
        except ValueError:
            calls, work = (), work._replace(status=500)
        frame = frame._replace(
            target=target._replace(calls=calls, status=work.status, reason=reason)
        )
        delay = work.delay + (0.0 if history else target.delay)
        player.schedule_step(done + delay, PROCESS, request, frame)

    def finish(
        self, player: RequestPlayer, ticket: int, status: int, calls: tuple[FinishedCall, ...]
    ) -> None:
        """Pass on the response of an app. A status of 0 means that it closed the connection."""
        handed = next((each for each in self.handed.values() if ticket in each), None)
        if handed is None:
            return
        request, gate = handed.pop(ticket)
        target, app = gate.target, _find_app(player, gate.target)
        if not status or request[0] not in player.loads:
            player.drop_request(player.end, request, target, gate.deadline, gate)
            return
        recorder, reason = player.loads[request[0]].recorder, ""
        for url, pod, error in calls:
            if app is not None:
                with suppress(NotReady, ValueError):
                    destination = resolve_call(target, app[1], OutboundCall(url))[1]
                    player.look_up(player.end, player.generator.router.route(destination), math.inf)
            if pod:
                recorder.edges[target.pod, pod] = recorder.edges.get((target.pod, pod), 0) + 1
                if error:
                    recorder.failed_edges[target.pod, pod] = None
            reason = _explain_status(target, status, url, error) if error else ""
        result = build_response_result(target._replace(status=status, reason=reason))
        player.schedule_step(player.end + target.delay, RETURN, request, gate, result)

    def drop_lost_requests(self, player: RequestPlayer) -> None:
        """End the requests whose container has stopped."""
        for key, handed in list(self.handed.items()):
            if not handed or not player.find_container(next(iter(handed.values()))[1].target):
                for request, gate in self.handed.pop(key).values():
                    player.drop_request(player.start, request, gate.target, gate.deadline, gate)


def _find_app(player: RequestPlayer, target: RouteTarget) -> tuple[LiveProgram, Process] | None:
    container = player.find_container(target)
    process = container.find_server(target.path.port) if container else None
    if process is None or not isinstance(process.program, LiveProgram):
        return None
    return process.program, process


def _explain_status(target: RouteTarget, status: int, url: str, cause: str) -> str:
    server = "/".join(url.partition("?")[0].split("/")[:3])
    return f"{target.pod} returned {status} after its call to {server} failed: {cause}"
