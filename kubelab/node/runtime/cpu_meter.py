"""The CPU time that containers have used, for the kubelet's counters.

A meter adds up usage whenever a rate changes, and extrapolates from there when it is read.

Upstream: `cpu.stat` of a cgroup.
"""

from __future__ import annotations

from collections.abc import Iterable
from math import inf
from typing import TYPE_CHECKING, NamedTuple

from kubelab.node.runtime import resource_usage
from kubelab.node.runtime.cpu import (
    SAMPLE_SECONDS,
    NodeClaims,
    available_cores,
    busy_cores,
    read_claims,
)

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.container import Container

# The period in which Linux enforces a limit.
PERIOD_SECONDS = 0.1


class CpuTimes(NamedTuple):
    """The CPU seconds that a container has used, and the seconds during which its limit held it."""

    used: float = 0.0
    throttled: float = 0.0


class CpuMeter(NamedTuple):
    """A container's totals at the time when its usage last changed, and the rates since then.

    Attributes:
        threads: The busy threads from which the rates were computed.
        queue_used: The CPU time of requests that `totals` includes, or None if they do not count.
        rates: The rates until the node's current requests have drained.
        idle_rates: The rates after that. No event marks the end of a load.
    """

    started: float
    since: float
    totals: CpuTimes
    threads: float
    queue_used: float | None
    rates: CpuTimes
    idle_rates: CpuTimes


def read_meter(container: Container, now: float) -> CpuTimes:
    """Return a container's totals, which never fall."""
    meter = container.meter
    if meter is None:
        return CpuTimes()
    elapsed = max(0.0, now - meter.since)
    loaded = min(elapsed, 2 * SAMPLE_SECONDS)
    used, throttled = (
        total + rate * loaded + idle_rate * (elapsed - loaded)
        for total, rate, idle_rate in zip(meter.totals, meter.rates, meter.idle_rates, strict=True)
    )
    if container.queue is not None and meter.queue_used is not None:
        used += max(0.0, container.queue.used(now) - meter.queue_used)
    return CpuTimes(used, throttled)


def update_meters(
    changed: Container, neighbors: Iterable[Container], now: float, claims: NodeClaims | None = None
) -> None:
    """Account for a change in what a container asks of the CPU, which affects busy neighbors."""
    for container in neighbors:
        meter = container.meter
        if (container is changed or (meter is not None and meter.threads)) and container.running:
            since = max(now, meter.since) if meter else now
            queue_used = container.queue.used(since) if container.queue else 0.0
            container.meter = CpuMeter(
                meter.started if meter else now,
                since,
                read_meter(container, since),
                resource_usage.busy_threads(container),
                queue_used if container.config.cpu.usage is None else None,
                _get_rates(container, neighbors, now, claims),
                _get_rates(container, neighbors, inf),
            )


def _get_rates(
    container: Container,
    neighbors: Iterable[Container],
    now: float,
    claims: NodeClaims | None = None,
) -> CpuTimes:
    """Return how fast a container's totals grow, apart from the CPU time of its requests."""
    settings, threads = container.config.cpu, resource_usage.busy_threads(container)
    if settings.usage is not None:
        return CpuTimes(settings.usage)
    declared = resource_usage.declared_cpu(container)
    is_loaded = container.queue is not None and container.queue.demand > 0 and now < inf
    if not (declared or threads or is_loaded):
        declared = resource_usage.DEFAULT_CPU
    is_waiting = container.queue is not None and container.queue.get_wait_time(now) > PERIOD_SECONDS
    is_throttled = (
        settings.limit > 0
        and (threads > settings.limit or is_waiting)
        and available_cores(container, claims or read_claims(neighbors, now)) >= settings.limit
    )
    cores = resource_usage.to_cores(declared) + busy_cores(container, neighbors, now, claims)
    return CpuTimes(cores, float(is_throttled))
