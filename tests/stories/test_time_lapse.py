"""Fast-forwarding through hours of simulated time does not change the outcome."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import time_skip

pytestmark = pytest.mark.slow

MANIFEST = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - name: web
    image: nginx
    livenessProbe: {httpGet: {path: /, port: 80}, periodSeconds: 7}
    readinessProbe: {httpGet: {path: /, port: 80}}
---
apiVersion: v1
kind: Pod
metadata: {name: late}
spec:
  containers:
  - name: late
    image: kubelab/http
    env: [{name: FAIL_AFTER, value: "4000"}]
    livenessProbe: {httpGet: {path: /healthz, port: 8080}}
---
apiVersion: v1
kind: Pod
metadata: {name: loop}
spec:
  containers: [{name: loop, image: kubelab/crash, env: [{name: CRASH_AFTER, value: "600"}]}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: tick}
spec:
  schedule: "*/20 * * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: tick, image: kubelab/job}]
"""


def ran(seconds: float, *, quick: bool) -> Cluster:
    """Run a cluster with time-dependent workloads for the given duration."""
    cluster = Cluster(nodes=2, seed=4)
    cluster.apply(MANIFEST)
    cluster.run(seconds, quick=quick)
    return cluster


# Fields that depend on the number of writes to the store.
COUNTS = ("resourceVersion", "managedFields")


def plain(value: Any) -> Any:
    """Return a copy of a value without the fields in COUNTS."""
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items() if key not in COUNTS}
    return [plain(item) for item in value] if isinstance(value, list) else value


def seen(cluster: Cluster) -> list[Any]:
    """Return the objects that a user can see, without the fields in COUNTS."""
    kinds = ("Pod", "Job", "CronJob", "Node", "Lease", "Event")
    return [plain(obj) for kind in kinds for obj in cluster.list(kind, namespace=None)]


@pytest.mark.sweep
def test_skipped_and_full_runs_produce_the_same_objects() -> None:
    quick, played = ran(7300, quick=True), ran(7300, quick=False)
    passed = [event for event in quick.trace if event.verb == "lapse"]
    assert passed and len(quick.trace) < len(played.trace) / 2
    for left, right in zip(seen(quick), seen(played), strict=True):
        assert left == right


def test_rewind_works_across_a_time_skip() -> None:
    cluster = ran(3700, quick=True)
    middle = next(event for event in cluster.trace if event.verb == "lapse").id + 50
    past = cluster.fork()
    past.rewind(middle)
    assert list(past.trace) == list(cluster.trace)[:middle]
    lapses = [event for event in cluster.trace if event.verb == "lapse"]
    assert len(lapses) > len([event for event in past.trace if event.verb == "lapse"])


def test_dead_node_is_detected_on_time_in_a_long_run() -> None:
    cluster = Cluster(nodes=2, dns=False)
    cluster.settle()
    cluster.faults.stop("kubelet/node-2")
    cluster.run(600, quick=True)
    assert not [event for event in cluster.trace if event.verb == "lapse"]
    assert "NotReady" in cluster.kubectl("get nodes").splitlines()[2]


def test_short_run_simulates_every_heartbeat() -> None:
    cluster = Cluster(nodes=1, dns=False)
    cluster.settle()
    cluster.run(600)
    beats = [event for event in cluster.trace if event.verb == "renew_lease"]
    assert 59 <= len(beats) <= 62
    cluster.run(600, quick=True)
    told = [cluster.tell(event) for event in cluster.trace if event.verb == "lapse"]
    assert told and told[0].startswith("Time skips ahead to ")


def test_request_just_before_a_skip_prevents_skipping_its_node() -> None:
    c = Cluster(nodes=2, seed=4)
    c.run(400)
    world, history = c.world, c.history
    end = world.now + 3600 * SECOND
    while (until := time_skip.find_skip_horizon(world, end)) < world.now + time_skip.MIN_SKIP_NS:
        c.step()
    history.inject("kubelet/node-1", "file_changed", "/tmp/x")
    seq = history.inject("clock", "lapse", until, end)
    while world.handled != seq:
        c.step()
    c.run(400)
    assert c.get("Node", "node-1")["status"]["conditions"][-1]["status"] == "True"
