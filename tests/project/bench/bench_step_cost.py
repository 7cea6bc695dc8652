"""Measure the costliest Step of each test story, beyond the cost of simulating its interval.

`python -m tests.project.bench.bench_step_cost` prints it in boots of a default cluster, and fails
if a story misses the target. `bench_story_cost` measures whole stories.
"""

from __future__ import annotations

import gc
import sys
from statistics import median
from time import process_time

from kubelab import Cluster, views
from kubelab.views.core.stepping.search import LONG_WAIT_NS
from tests.explain.endings.test_endings import ENDINGS
from tests.views.stories import STORIES, build_cluster

MAX_BOOTS = 5


def measure_boot() -> float:
    start = process_time()
    Cluster().settle()
    return process_time() - start


def measure_worst_step(cluster: Cluster) -> float:
    """Step to the ending, while a fork simulates the same intervals without a view."""
    twin, view, worst = cluster.fork(), views.architecture(cluster, by="chapter"), 0.0
    for _ in range(20):
        start = process_time()
        is_over = view.step().chapters[-1].kind == "ending"
        stepped, now = process_time(), cluster.world.now
        twin.history.run_to(now, quick=now - twin.world.now > LONG_WAIT_NS)
        worst = max(worst, (stepped - start) - (process_time() - stepped))
        if is_over:
            return worst
    raise AssertionError("the story has no ending")


def main() -> int:
    ratios, stories = {}, STORIES | ENDINGS
    # A collection would charge one Step for the garbage of all earlier stories.
    gc.disable()
    for name in sys.argv[1:] or stories:
        gc.collect()
        act = stories[name][0]
        cluster = build_cluster()
        act(cluster, 3)
        ratios[name] = measure_worst_step(cluster) / median(measure_boot() for _ in range(3))
        print(f"{name:20} {ratios[name]:5.1f} boots", flush=True)
    return int(max(ratios.values()) > MAX_BOOTS)


if __name__ == "__main__":
    sys.exit(main())
