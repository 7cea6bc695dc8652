"""Measure what logs and metrics cost while they are not read.

`python -m tests.project.bench.unread_telemetry` runs one workload with and without the histograms,
response counts, CPU meters and logbook. The two take turns, and the fastest run of each is
reported.
"""

from contextlib import ExitStack
from unittest.mock import patch

from kubelab import Cluster
from tests.project.bench.harness import stopwatch

HOOKS = (
    "control_plane.apiserver.metrics.request_label_values",
    "control_plane.apiserver.storage.etcd_client.EtcdClientMixin._record_duration",
    "api.client.client.Client._count_response",
    "node.runtime.cpu_meter.update_meters",
    "sim.records.logbook.Logbook.update",
    "sim.records.metrics.Histogram.observe",
)


def measure(disabled):
    with ExitStack() as patches:
        for name in disabled:
            patches.enter_context(patch(f"kubelab.{name}", lambda *args, **options: None))
        with stopwatch() as watch:
            cluster = Cluster(3)
            cluster.kubectl("create deployment web --image=nginx --replicas=50")
            for _ in range(5):
                cluster.run(60, quick=False)
                cluster.history.trim(2000)
    return watch.seconds


def main():
    runs = [(measure(HOOKS), measure(())) for _ in range(9)]
    without, with_all = (min(run[side] for run in runs) for side in (0, 1))
    print(f"{without:.3f} s without, {with_all:.3f} s with, ratio {with_all / without:.2f}")


if __name__ == "__main__":
    main()
