"""Compare stepping through a node failure with simulating the same time without a view.

`python -m tests.project.bench.bench_story_cost` prints the ratios of CPU time, and fails if one
misses the target. The ending's probes run on forks, so they are reported separately.
"""

from __future__ import annotations

import gc
import sys
from time import process_time
from unittest.mock import patch

from kubelab import Cluster, views
from kubelab.explain.endings import connections, remedies
from tests.project.bench.bench_step_cost import measure_boot
from tests.views.browser.cast import deployment, service

MAX_RATIO, ROUNDS = 1.6, 3


def build_shop() -> list[dict]:
    """Return twelve services, each with a readiness and a liveness probe."""
    objects = []
    for number in range(12):
        app, probe = deployment(f"shop-{number}", 1), {"httpGet": {"path": "/", "port": 80}}
        container = app["spec"]["template"]["spec"]["containers"][0]
        container |= {"readinessProbe": probe, "livenessProbe": probe}
        objects += [app, service(f"shop-{number}")]
    return objects


STORIES = {
    "3 pods": (3, [deployment("kiosk", 3)]),
    "12 services": (6, build_shop()),
    "53 nodes": (53, [deployment("kiosk", 100)]),
}


def measure_story(start: Cluster) -> tuple[float, float, float]:
    """Return the CPU seconds of the steps, of the bare simulation and of the ending's probes."""
    cluster, twin, probes = start.fork(), start.fork(), []

    def time_calls(owner, name):
        function = getattr(owner, name)

        def timed(*args):
            began = process_time()
            result = function(*args)
            probes.append(process_time() - began)
            return result

        return patch.object(owner, name, timed)

    view = views.architecture(cluster, by="chapter")
    view.state()
    for one in (cluster, twin):
        one.faults.stop_node("node-2")
    gc.collect()
    with time_calls(connections.Prober, "test"), time_calls(remedies, "is_helpful"):
        began = process_time()
        while not view.cursor.is_ending:
            assert view.step().frame and not view.alert
        stepping = process_time() - began - sum(probes)
    gc.collect()
    began = process_time()
    twin.history.run_to(cluster.world.now)
    return stepping, process_time() - began, sum(probes)


def main() -> int:
    boot, ratios = min(measure_boot() for _ in range(ROUNDS)), []
    for name in sys.argv[1:] or STORIES:
        nodes, objects = STORIES[name]
        cluster = Cluster(nodes=nodes)
        cluster.settle()
        cluster.apply(objects)
        cluster.settle()
        cluster.run(30)
        rounds = [measure_story(cluster) for _ in range(ROUNDS)]
        stepping, bare, probes = map(min, zip(*rounds, strict=True))
        ratios.append(stepping / bare)
        print(f"{name:12} {ratios[-1]:.2f} times {bare:.2f} s; probes: {probes / boot:.1f} boots")
    return int(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
