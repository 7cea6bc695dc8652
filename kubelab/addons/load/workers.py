"""Servers with a limited number of workers, variable requests, or work that outlasts its client.

Such a request gets a *gate*: an extra frame between the server and its caller. However the request
ends, its result passes the gate, which frees the worker and drops a result that comes too late.
"""

from __future__ import annotations

from collections import deque
from heapq import heappop, heappush, heapreplace
from typing import TYPE_CHECKING

from kubelab.addons.load.routing import RouteTarget
from kubelab.addons.load.steps import EXPIRE, GATE, SERVE, CallFrame, Request, RequestResult
from kubelab.addons.load.waits import Awaited, Wait
from kubelab.node.runtime.cpu import CpuQueue
from kubelab.sim.kernel import new_tuple

if TYPE_CHECKING:
    from kubelab.addons.load.player import RequestPlayer

# Even a server that finishes abandoned requests drops those that would be this late.
MAX_LATE_SECONDS = 30.0


class Workers:
    """The workers of one port of a container."""

    def __init__(self, target: RouteTarget) -> None:
        self.target = target
        # A heap of the times at which workers become free, without those that are in a gate.
        self.free = [0.0] * target.workers
        # The requests that wait for one of those, each with its time of arrival.
        self.waiting: deque[tuple[float, Request, CallFrame]] = deque()

    def get_wait_time(self, now: float) -> float:
        """Estimate how long a request that arrives now would wait."""
        if self.free:
            return max(0.0, self.free[0] - now)
        return now - self.waiting[0][0] if self.waiting else 0.0


def _get_workers(player: RequestPlayer, target: RouteTarget) -> Workers:
    pools, key = player.generator.workers, (target.container, target.path.port)
    return pools.get(key) or pools.setdefault(key, Workers(target))


def deliver(
    player: RequestPlayer,
    time: float,
    request: Request,
    target: RouteTarget,
    deadline: float,
    caller: CallFrame | None,
    queue: CpuQueue,
) -> None:
    """Deliver a request to a target that has a `behavior`."""
    behavior = target.behavior
    assert behavior is not None
    factor, delay, status = behavior.draw(player.random)
    cost, delay = target.cost * factor, target.delay + delay
    workers = _get_workers(player, target) if target.workers else None
    if workers and (held := workers.get_wait_time(time)):
        pool = Wait(Awaited.WORKER, target.pod, workers=target.workers)
        player.loads[request[0]].recorder.add_wait(pool, min(held, deadline - time))
    if status:
        target = target._replace(status=status, calls=())
    limit = deadline + MAX_LATE_SECONDS if behavior.finishes_abandoned else deadline
    if target.calls or target.app or (workers and not workers.free):
        must_wait = workers is not None and (not workers.free or workers.free[0] > time)
        if must_wait:
            target = target._replace(cost=cost, delay=delay)
        gate = _open_gate(player, request, target, deadline, caller, must_wait or limit > deadline)
        if workers and not workers.free:
            workers.waiting.append((time, request, gate))
        elif workers and (begin := heappop(workers.free)) > time:
            player.schedule_step(begin, SERVE, request, gate)
        elif target.app:
            player.generator.apps.serve(player, time, request, gate, limit)
        else:
            player.leaks[target.container] += behavior.leak
            player.use_cpu(time, request, target, limit, gate, queue, cost, delay)
        return
    # Without calls, the whole course of the request is already known.
    earliest = workers.free[0] + queue.get_service_time(cost) if workers else 0.0
    done = (
        queue.admit(time, cost, limit - target.delay) if earliest + target.delay <= limit else None
    )
    if done is not None:
        done = (done if done > earliest else earliest) + delay
        if workers:
            heapreplace(workers.free, done if done < limit else limit)
        if behavior.leak:
            player.leaks[target.container] += behavior.leak
    if done is not None and done <= deadline:
        player.finish_work(done, request, target, deadline, caller)
    else:
        needed = queue.get_service_time(cost) + delay
        wait = max(queue.get_wait_time(time), workers.get_wait_time(time) if workers else 0.0)
        reason = explain_timeout(time, request, target, deadline, caller, needed, wait)
        player.fail_request(time, request, target, deadline, caller, "timeout", reason)


def explain_timeout(
    time: float,
    request: Request,
    target: RouteTarget,
    deadline: float,
    caller: CallFrame | None,
    needed: float,
    wait: float,
) -> str:
    """Explain why a target that needs `needed` seconds after a `wait` misses the deadline."""
    # A call that gets only the rest of its caller's time can be too late for a healthy server.
    has_remainder = caller is not None and caller.call != GATE and deadline >= caller.deadline
    if has_remainder and time - request[1] > wait + needed:
        return f"most of the timeout had passed before the call reached {target.pod}"
    if needed > deadline - time:
        return f"{target.pod} takes longer than the timeout even without a queue"
    what = "a worker" if target.workers else "the CPU"
    return f"{target.pod} is overloaded: its queue for {what} is longer than the timeout"


def _open_gate(
    player: RequestPlayer,
    request: Request,
    target: RouteTarget,
    deadline: float,
    caller: CallFrame | None,
    may_be_late: bool,
) -> CallFrame:
    """Create a gate, with a timer for the caller if the server may miss the deadline."""
    generator, depth = player.generator, caller.depth if caller else -1
    generator.last_step += 1
    ticket = generator.last_step if may_be_late else 0
    gate: CallFrame = new_tuple(
        CallFrame, (target, GATE, deadline, caller, depth, (), 0, ticket, None)
    )
    if ticket:
        generator.tickets[ticket] = None
        if deadline > player.end:
            player.timeouts[ticket] = (request, gate)
        else:
            player.schedule_step(deadline, EXPIRE, request, gate)
    return gate


def _get_extension(target: RouteTarget) -> float:
    return MAX_LATE_SECONDS if target.behavior and target.behavior.finishes_abandoned else 0.0


def serve(player: RequestPlayer, time: float, request: Request, gate: CallFrame) -> None:
    """Begin to work on a request that has got a worker."""
    target, deadline = gate.target, gate.deadline + _get_extension(gate.target)
    queue = player.get_cpu_queue(target)
    if time >= deadline or request[0] not in player.loads:
        _release_worker(player, time, target)
    elif queue is None:
        player.drop_request(time, request, target, deadline, gate)
    elif target.app:
        player.generator.apps.serve(player, time, request, gate, deadline)
    else:
        if target.behavior and target.behavior.leak:
            player.leaks[target.container] += target.behavior.leak
        player.use_cpu(time, request, target, deadline, gate, queue, target.cost, target.delay)


def _release_worker(player: RequestPlayer, time: float, target: RouteTarget) -> None:
    workers = player.generator.workers.get((target.container, target.path.port))
    if workers and workers.waiting:
        player.schedule_step(time, SERVE, *workers.waiting.popleft()[1:])
    elif workers:
        heappush(workers.free, time)


def close_gate(player: RequestPlayer, time: float, gate: CallFrame) -> bool:
    """Free the worker of a finished request, and return whether its caller is still waiting."""
    if gate.target.workers:
        _release_worker(player, time, gate.target)
    ticket = gate.ticket
    player.timeouts.pop(ticket, None)
    return not ticket or player.generator.tickets.pop(ticket, True) is None


def expire(player: RequestPlayer, time: float, request: Request, gate: CallFrame) -> None:
    """Let a caller give up, unless it has got its response."""
    if player.generator.tickets.pop(gate.ticket, True):
        return
    target, queue = gate.target, player.get_cpu_queue(gate.target)
    reason = f"{target.pod} was still working on the request when its client gave up"
    if target.workers and _get_workers(player, target).waiting:
        reason = f"{target.pod} is overloaded: all of its workers were busy"
    elif queue is not None and queue.get_wait_time(time) > (time - request[1]) / 2:
        reason = f"{target.pod} is overloaded: its queue for the CPU is longer than the timeout"
    result = RequestResult(0, target.pod, "timeout", reason, (target,))
    player.return_result(time, request, gate.caller, result)


def publish_waits(player: RequestPlayer) -> None:
    """Make probes and single requests wait behind the requests of loads."""
    pools = player.generator.workers
    for key, workers in list(pools.items()):
        container = player.find_container(workers.target)
        process = container.find_server(key[1]) if container else None
        if process and (pool := process.pools.get(key[1])):
            pool.loaded_until = player.end + workers.get_wait_time(player.end)
        elif len(workers.free) == workers.target.workers:
            del pools[key]
