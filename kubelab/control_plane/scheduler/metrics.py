"""The scheduler's metrics. Upstream: pkg/scheduler/metrics."""

from __future__ import annotations

from kubelab.control_plane.scheduler.backend.scheduling_queue import (
    ACTIVE,
    BACKOFF,
    UNSCHEDULABLE,
    SchedulingQueue,
)
from kubelab.sim.records.metrics import Family, counter, gauge


def collect(queue: SchedulingQueue, results: dict[tuple[str, str], int]) -> list[Family]:
    pending = dict.fromkeys((ACTIVE, BACKOFF, "gated", UNSCHEDULABLE), 0)
    for pod in queue.pods.values():
        if pod.where:
            pending["gated" if pod.gate else pod.where] += 1
    return [
        gauge(
            "scheduler_pending_pods",
            "Pods that are waiting for a node, by queue.",
            (({"queue": name}, count) for name, count in pending.items()),
        ),
        counter(
            "scheduler_schedule_attempts_total",
            "Attempts to schedule a pod, by result.",
            (
                ({"profile": profile, "result": result}, count)
                for (profile, result), count in results.items()
            ),
        ),
    ]
