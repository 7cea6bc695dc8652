"""Benchmarks for forking a running cluster and rewinding it to an earlier event.

The target comes from the prototype, which copied 10,000 pods in 5 ms.
"""

from __future__ import annotations

from tests.project.bench.bench_cluster import running
from tests.project.bench.harness import Result, sizes, stopwatch, trace_digest

FORKS = 5
REWINDS = 8


@sizes("pods", small=3, usual=(50, 500), full=(5000,), marks={5000: 0.0025 * FORKS})
def bench_fork(pods: int) -> Result:
    """Five copies of a cluster with so many pods."""
    cluster = running(pods)
    with stopwatch() as watch:
        twins = [cluster.fork() for _ in range(FORKS)]
    return Result(FORKS, "forks", watch.seconds, trace_digest(twins[-1].trace))


@sizes("pods", small=3, usual=(50, 500), full=(5000,))
def bench_rewind(pods: int) -> Result:
    """Back to eight events, spread over the whole past."""
    cluster = running(pods)
    last = len(cluster.trace)
    twins = [cluster.fork() for _ in range(REWINDS)]
    with stopwatch() as watch:
        for number, twin in enumerate(twins):
            twin.rewind(1 + last * number // REWINDS)
    return Result(REWINDS, "rewinds", watch.seconds, trace_digest(twins[-1].trace))
