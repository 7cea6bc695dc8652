"""The CPU model: how a node's cores are shared, and how requests wait for them.

A container gets at most its CPU limit. When the containers of a node want more than the node has,
they share its cores in proportion to their CPU requests, and whatever one of them does not need
goes to the others.

The requests that a container serves wait in one first-come, first-served queue. The queue has one
worker for each whole core that the container can get, and at least one. A request therefore never
finishes faster than its CPU time, and the container never does more work than its share allows.

The model has no timers. A queue is created when a container first receives a
request, and everything else is computed on demand. Times are seconds since the world's epoch.

Upstream: the `cpu.weight` and `cpu.max` settings of Linux cgroups, which the kubelet derives from
requests and limits in pkg/kubelet/cm/helpers_linux.go. Linux enforces a limit in periods of 100 ms,
whereas this model spreads it evenly.
"""

from __future__ import annotations

from bisect import bisect
from collections.abc import Iterable
from enum import StrEnum, auto
from heapq import heapreplace
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple

from kubelab.node.runtime import resource_usage

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.container import Container

# The weight of a container without a CPU request, in cores. It corresponds to 2 CPU shares.
MIN_WEIGHT = 2 / 1024
# A container always gets at least this many cores, so that every request takes a finite time.
MIN_CORES = 1e-4
# How often a queue records the CPU time that it has used, and how many records it keeps.
SAMPLE_SECONDS = 1.0
MAX_SAMPLES = 40
# A queue that has not been sampled for this long is considered idle.
IDLE_SECONDS = 3.0
# A queue in which requests wait for this long wants all the CPU that it can get.
SATURATED_SECONDS = 0.25
# Its neighbors are what holds a container back if they leave it less than this part of its most.
CONTENDED_SHARE = 0.75


class CpuClaim(NamedTuple):
    """A container's claim on the CPU: the cores that it wants, and its weight."""

    demand: float
    weight: float


class Constraint(StrEnum):
    """What keeps a container's requests from getting more of the CPU."""

    LIMIT = auto()
    # The other containers of the node want it too, and CPU requests decide who gets how much.
    NEIGHBORS = auto()
    # Busy loops in the container itself take a part of it.
    OWN_WORK = auto()
    # The program has too few threads to use more cores, or else the node has no more.
    PROGRAM = auto()
    NODE = auto()


class CpuShare(NamedTuple):
    """The cores that a container's requests get, and why they get no more."""

    cores: float
    constraint: Constraint


# The claims of a node's running containers, by their IDs.
type NodeClaims = dict[str, CpuClaim]


def fair_share(own: CpuClaim, others: Iterable[CpuClaim], cores: float) -> float:
    """Return the cores that one claim gets under weighted max-min fairness."""
    claims = sorted(others, key=lambda claim: claim.demand / claim.weight)
    weights = own.weight + sum(claim.weight for claim in claims)
    for claim in claims:
        if claim.demand > cores * claim.weight / weights:
            break
        cores -= claim.demand
        weights -= claim.weight
    return min(own.demand, cores * own.weight / weights)


class CpuQueue:
    """The requests that are waiting for one container's CPU."""

    def __init__(self, now: float) -> None:
        # A heap of the times at which each worker becomes free.
        self.free = [now]
        # The cores that each worker gets.
        self.speed = 1.0
        # The CPU time of all requests that were accepted, and of those that were not.
        self.accepted = 0.0
        self.rejected = 0.0
        # The cores that recent requests asked for, and the total from which that was computed.
        self.demand = 0.0
        self.offered = 0.0
        # Pairs of a time and the CPU time that had been used by then.
        self.samples = [(now, 0.0)]
        self.share = CpuShare(1.0, Constraint.PROGRAM)
        # The requests since the last sample, how much longer than their CPU time they have taken in
        # total, and how many have missed their deadline for that reason.
        self.arrived, self.waited, self.late = 0, 0.0, 0
        # The same for the interval before that sample.
        self.mean_wait, self.is_overloaded = 0.0, False

    def get_wait_time(self, now: float) -> float:
        """Return how long a request that arrives now waits before it gets the CPU."""
        return max(0.0, self.free[0] - now)

    def get_service_time(self, cost: float) -> float:
        """Return how long a request takes once it has the CPU."""
        return cost / self.speed if self.speed < 1.0 else cost

    def admit(self, now: float, cost: float, deadline: float) -> float | None:
        """Queue a request and return the time at which its CPU work is done.

        A request that would miss its deadline uses no CPU, and the result is None.
        """
        begin, speed = self.free[0], self.speed
        if begin < now:
            begin = now
        done = begin + (cost / speed if speed < 1.0 else cost)
        self.arrived += 1
        if done > deadline:
            self.rejected += cost
            # Otherwise it would be too late even with a core of its own.
            if deadline > now + cost:
                self.waited += deadline - now - cost
                self.late += 1
            return None
        heapreplace(self.free, begin + cost / speed)
        self.accepted += cost
        self.waited += done - now - cost
        return done

    def get_backlog(self, now: float) -> float:
        """Return the CPU time that has been accepted but not yet used."""
        return sum(free - now for free in self.free if free > now) * self.speed

    def used(self, now: float) -> float:
        """Return the CPU time that requests have used so far."""
        return max(self.samples[-1][1], self.accepted - self.get_backlog(now))

    def resize(self, now: float, cores: float) -> None:
        """Change the cores that the queue gets, which speeds up or slows down its backlog."""
        workers = max(1, int(cores))
        speed = cores / workers
        if workers != len(self.free):
            self.free = [now + self.get_backlog(now) / cores] * workers
        elif speed != self.speed:
            self.free = [now + max(0.0, free - now) * self.speed / speed for free in self.free]
        self.speed = speed

    def record_sample(self, now: float) -> None:
        """Record the CPU time used so far, unless that was done very recently."""
        elapsed = now - self.samples[-1][0]
        if elapsed < SAMPLE_SECONDS - 1e-6:
            return
        offered = self.accepted + self.rejected
        self.demand, self.offered = (offered - self.offered) / elapsed, offered
        self.mean_wait, self.is_overloaded = self.waited / max(self.arrived, 1), self.late > 0
        self.arrived, self.waited, self.late = 0, 0.0, 0
        if elapsed > IDLE_SECONDS and max(self.free) < now:
            # Date the work before a pause correctly, instead of spreading it over the pause.
            end = max(*self.free, self.samples[-1][0])
            self.samples.append((end, self.accepted))
            self.demand = 0.0
        self.samples.append((now, self.used(now)))
        del self.samples[:-MAX_SAMPLES]

    def get_average_cores(self, start: float, end: float, now: float) -> float:
        """Return the average number of cores that requests used between two times."""
        last = max(min(now, max(self.free)), self.samples[-1][0])
        first = max(0, bisect(self.samples, start, key=lambda sample: sample[0]) - 1)
        samples, total = [*self.samples[first:], (last, self.used(now))], 0.0
        for (begin, before), (finish, after) in pairwise(samples):
            overlap = min(finish, end) - max(begin, start)
            if overlap > 0:
                total += (after - before) * overlap / (finish - begin)
        return total / (end - start) if end > start else 0.0


def max_cores(container: Container) -> float:
    """Return the most cores that a container can use, given its limit, node and program."""
    settings = container.config.cpu
    cores = min(settings.limit or settings.node_cores, settings.node_cores)
    return min(cores, sum(process.max_cores for process in container.list_programs()) or cores)


def _get_cpu_weight(container: Container) -> float:
    return max(MIN_WEIGHT, container.config.cpu.request)


def _request_demand(container: Container, now: float) -> float:
    """Return the cores that a container wants for the requests that it serves."""
    queue = container.queue
    if queue is None:
        return 0.0
    if queue.get_wait_time(now) > SATURATED_SECONDS:
        return max_cores(container)
    return queue.demand if now - queue.samples[-1][0] <= IDLE_SECONDS else 0.0


def _read_claim(container: Container, now: float) -> CpuClaim:
    own_demand = resource_usage.declared_cores(container) + resource_usage.busy_threads(container)
    demand = own_demand + _request_demand(container, now)
    return CpuClaim(demand and min(demand, max_cores(container)), _get_cpu_weight(container))


def read_claims(containers: Iterable[Container], now: float) -> NodeClaims:
    return {one.id: _read_claim(one, now) for one in containers if one.running}


def available_cores(container: Container, claims: NodeClaims) -> float:
    """Return the cores that a container can get, given what the others on its node want."""
    own_id, own = container.id, CpuClaim(max_cores(container), _get_cpu_weight(container))
    others = [claim for id_, claim in claims.items() if claim.demand and id_ != own_id]
    return max(MIN_CORES, fair_share(own, others, container.config.cpu.node_cores))


def _find_constraint(container: Container, cores: float, threads: float) -> Constraint:
    """Return why a container's requests get no more, if the container as a whole gets `cores`."""
    settings, most = container.config.cpu, max_cores(container)
    if cores < most * CONTENDED_SHARE:
        return Constraint.NEIGHBORS
    if most == settings.limit:
        return Constraint.LIMIT
    if threads:
        return Constraint.OWN_WORK
    return Constraint.NODE if most == settings.node_cores else Constraint.PROGRAM


def get_cpu_queue(
    container: Container,
    neighbors: Iterable[Container],
    now: float,
    claims: NodeClaims | None = None,
) -> CpuQueue:
    """Return a container's queue, with its share of the CPU brought up to date.

    A caller that queues requests which arrive after `now` has to read the node's `claims` first,
    because those requests would look like a backlog. The container's own claim is renewed in them.
    """
    if container.queue is None:
        container.queue = CpuQueue(now)
    sampled = container.queue.samples[-1]
    container.queue.record_sample(now)
    claims = read_claims(neighbors, now) if claims is None else claims
    cores = available_cores(container, claims)
    # Busy loops in the same container compete with its requests, thread by thread.
    threads = resource_usage.busy_threads(container)
    for_requests = max(cores - threads, cores / (1 + threads))
    container.queue.resize(now, for_requests)
    container.queue.share = CpuShare(for_requests, _find_constraint(container, cores, threads))
    claims[container.id] = _read_claim(container, now)
    if container.queue.samples[-1] is not sampled:
        container.update_meters(neighbors, now, claims)
    return container.queue


def busy_cores(
    container: Container,
    neighbors: Iterable[Container],
    now: float,
    claims: NodeClaims | None = None,
) -> float:
    """Return the cores that the busy loops and `stress` workers of a container get now."""
    threads = resource_usage.busy_threads(container)
    if not threads:
        return 0.0
    cores = available_cores(container, claims or read_claims(neighbors, now))
    for_requests = min(_request_demand(container, now), max(cores - threads, cores / (1 + threads)))
    return min(threads, cores - for_requests)


def measured_cores(
    container: Container, neighbors: Iterable[Container], start: float, end: float, now: float
) -> float:
    """Return the cores that a container's requests and busy loops use.

    Requests are averaged from `start` to `end`. Busy loops count at their current rate.
    """
    requests = container.queue.get_average_cores(start, end, now) if container.queue else 0.0
    return min(max_cores(container), requests + busy_cores(container, neighbors, now))
