"""Compare the CPU time and memory of a cluster under load with those of an idle cluster.

`python -m tests.project.bench.bench_load` prints both comparisons and fails if either misses its
target.
"""

from __future__ import annotations

import gc
import sys
import tracemalloc

from kubelab import Cluster
from tests.project.bench.harness import Result, digest, sizes, stopwatch, trace_digest

PODS, RPS, SECONDS = 10, 1_000, 600
# A load may cost at most this many times the CPU time of the idle cluster.
MAX_TIME_RATIO = 15
# Ten times as many requests may keep at most this many times as much memory.
MAX_MEMORY_RATIO = 2


def _cluster(rps: int) -> Cluster:
    """Create ten pods that spend 5 ms on each request, and start a load unless `rps` is zero."""
    cluster = Cluster(nodes=3)
    cluster.kubectl(f"create deployment web --image=nginx --replicas={PODS}")
    cluster.kubectl("expose deployment web --port=80")
    cluster.settle()
    cluster.kubectl("annotate pod -l app=web kubelab.io/cpu-per-request=5ms")
    if rps:
        cluster.load.start("http://web/", rps=rps)
    return cluster


@sizes("seconds", small=2, usual=(SECONDS,))
def bench_ten_pods_idle(seconds: int) -> Result:
    """Ten pods that receive no requests."""
    cluster = _cluster(0)
    with stopwatch() as watch:
        cluster.run(seconds)
    return Result(seconds, "simulated seconds", watch.seconds, trace_digest(cluster.trace))


@sizes("seconds", small=2, usual=(SECONDS,))
def bench_ten_pods_under_load(seconds: int) -> Result:
    """The same pods at 1,000 requests per second."""
    cluster = _cluster(RPS)
    with stopwatch() as watch:
        cluster.run(seconds)
    stats = cluster.load.stats()
    assert stats.errors == 0 and stats.rps > 0.9 * RPS
    return Result(stats.requests, "requests", watch.seconds, digest(stats.to_records()))


def retained_bytes(rps: int, seconds: int) -> int:
    """Return how much memory a cluster keeps after running a load."""
    cluster = _cluster(rps)
    cluster.run(2)
    gc.collect()
    tracemalloc.start()
    try:
        cluster.run(seconds)
        gc.collect()
        return tracemalloc.get_traced_memory()[0]
    finally:
        tracemalloc.stop()


def main() -> int:
    idle, loaded = bench_ten_pods_idle.best(SECONDS), bench_ten_pods_under_load.best(SECONDS)
    ratio = loaded.seconds / idle.seconds
    print(f"idle: {idle.seconds:.2f} CPU s; {loaded.count:,} requests: {loaded.seconds:.2f} CPU s")
    print(f"ratio: {ratio:.1f} (at most {MAX_TIME_RATIO})")
    memory = {}
    for rps, seconds in ((0, 60), (100, 60), (1_000, 60), (100, 240)):
        memory[rps, seconds] = retained_bytes(rps, seconds)
        print(
            f"{rps:5} requests per second for {seconds:3} s keep {memory[rps, seconds] / 1e6:.2f} "
            "MB"
        )
    return int(ratio > MAX_TIME_RATIO or memory[1_000, 60] > MAX_MEMORY_RATIO * memory[100, 60])


if __name__ == "__main__":
    sys.exit(main())
