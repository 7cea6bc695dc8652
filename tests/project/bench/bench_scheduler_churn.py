"""Scheduler throughput in pods per second while the cluster is changing.

The setup is the same as in `bench_scheduler.py`, and the timing covers all components until the
last measured pod is bound. Upstream makes the background changes at a fixed rate per second.
Because time is virtual here, a change is made after each batch of measured pods instead. A batch is
the number of pods that upstream's minimum throughput would bind between two changes.

Upstream: the DefaultTopologySpreading, mixed pods, preemption, unschedulable, churn and gated
workloads in test/integration/scheduler_perf, without those that fill etcd to its full size.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from kubelab.api.objects import Obj, freeze, with_
from tests.project.bench.bench_scheduler import (
    AMOUNTS,
    GATED_NODES,
    HOSTNAME,
    PLAIN,
    ZONE,
    Bed,
    Shape,
    coloured,
    node,
    pod,
)
from tests.project.bench.harness import Benchmark, Result, digest, stopwatch

TOO_LARGE = {"cpu": "9"}
LARGE = {"cpu": "3"}
# Four of these leave room on a node for plain pods, but not for a large one.
QUARTER = {"cpu": "900m"}


def asking(name: str, requests: dict[str, str], namespace: str, **spec: Any) -> Obj:
    """Build a pod with the given resource requests and no termination grace period."""
    container = {"name": "pause", "image": "pause", "resources": {"requests": requests}}
    spec = {"containers": [container], "terminationGracePeriodSeconds": 0, **spec}
    return with_(pod(name, PLAIN, namespace), ("spec",), freeze(spec))


def service(name: str, color: str) -> Obj:
    """Build a Service that selects the measured pods of one color."""
    made: Obj = freeze(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": name, "namespace": "measured"},
            "spec": {"selector": {"color": color}, "ports": [{"port": 80}]},
        }
    )
    return made


class Site(Bed):
    """A test bed that changes the cluster between batches of measured pods."""

    def nothing(self, turn: int) -> None:
        """Make no change."""

    def too_large(self, turn: int) -> None:
        """Create a pod that fits on no node."""
        self.create([asking(f"large{turn}", TOO_LARGE, "before")])

    def urgent(self, turn: int) -> None:
        """Create a pod that has to preempt others."""
        self.create([asking(f"urgent{turn}", LARGE, "before", priorityClassName="urgent")])

    def recreate(self, turn: int) -> None:
        """Delete and recreate a node, an unschedulable pod and a Service."""
        if turn:
            self.act(
                "delete_all",
                (
                    ("v1/Node", "", "node-900000"),
                    ("v1/Pod", "before", "churn"),
                    ("v1/Service", "measured", "churn"),
                ),
            )
        large = asking("churn", TOO_LARGE, "before")
        self.create([node(900000, 1, AMOUNTS), large, service("churn", "none")])

    def leave(self, turn: int) -> None:
        """Delete one of the initial pods."""
        self.act("delete_all", (("v1/Pod", "before", f"b{turn}"),))

    def measured(self, pods: list[Obj], every: int, happens: Callable[[int], None]) -> None:
        """Create the pods in batches, calling `happens` before each, and wait for their binding."""
        for turn, low in enumerate(range(0, len(pods), every)):
            happens(turn)
            self.create(pods[low : low + every])
        steps = 0
        while steps % 200 or self.bound() < len(pods):
            self.world.step()
            steps += 1

    def bound(self) -> int:
        """Count the measured pods whose binding is confirmed."""
        cache = self.scheduler.cache
        keys = [key for key in cache.pods if key.startswith("measured/")]
        return sum(key not in cache.assumed for key in keys)


# The five kinds of initial pod: plain, and required or preferred affinity or anti-affinity.
KINDS: tuple[Shape, ...] = (
    PLAIN,
    coloured("blue", "podAffinity", ZONE, required=True),
    coloured("green", "podAntiAffinity", HOSTNAME, required=True),
    coloured("red", "podAffinity", HOSTNAME, required=False),
    coloured("yellow", "podAntiAffinity", HOSTNAME, required=False),
)
SERVED: Shape = ({"color": "blue"}, {})
# For each workload: the number of zones, the number of initial pods (per node if negative), the
# number of measured pods, their shape, the batch size, the change to make before each batch, and
# upstream's minimum throughput in pods per second.
WORKLOADS: dict[str, tuple[int, int, int, Shape, int, str, int]] = {
    "DefaultTopologySpreading": (3, 500, 1000, SERVED, 100, "nothing", 160),
    "MixedSchedulingBasePod": (1, 1000, 500, PLAIN, 100, "nothing", 140),
    "PreemptionAsync": (0, -4, 500, PLAIN, 114, "urgent", 570),
    "Unschedulable": (0, 2000, 1000, PLAIN, 120, "too_large", 600),
    "SchedulingWithMixedChurn": (1, 0, 1000, PLAIN, 500, "recreate", 710),
    "SchedulingWhileGated": (0, 1000, 2000, PLAIN, 18, "leave", 910),
}


def before(name: str, nodes: int, count: int) -> list[Obj]:
    """Build the initial pods of a workload."""
    if name == "PreemptionAsync":
        return [asking(f"b{n}", QUARTER, "before") for n in range(4 * nodes)]
    if name == "MixedSchedulingBasePod":
        each = count // len(KINDS)
        return [
            pod(f"b{kind}-{n}", shape, "before")
            for kind, shape in enumerate(KINDS)
            for n in range(min(each, nodes))
        ]
    return [asking(f"b{n}", {"cpu": "100m"}, "before") for n in range(count)]


def workload(nodes: int, name: str) -> Result:
    """Run one workload. Small clusters use fewer pods."""
    zones, first, measured, shape, every, happens, _ = WORKLOADS[name]
    gated = name == "SchedulingWhileGated"
    if nodes < 500:
        first, measured = (min(first, nodes), nodes) if first else (0, nodes)
    site = Site(1 if gated else nodes, zones, roomy=gated)
    urgent = freeze(
        {
            "apiVersion": "scheduling.k8s.io/v1",
            "kind": "PriorityClass",
            "metadata": {"name": "urgent"},
            "value": 10,
        }
    )
    site.create([urgent])
    if name == "DefaultTopologySpreading":
        site.create([service("served", "blue")])
    old = before(name, nodes, first)
    site.bind(old, len(old))
    if gated:
        gates = [{"name": "example.com/wait"}]
        held = [asking(f"g{n}", {}, "before", schedulingGates=gates) for n in range(len(old))]
        site.create(held)
    site.run(1)  # Write their Events before the measurement starts.
    fresh = [pod(f"m{n}", shape, "measured") for n in range(measured)]
    with stopwatch() as watch:
        site.measured(fresh, every, getattr(site, happens))
    return Result(measured, "pods", watch.seconds, digest(site.placed()))


def make(name: str) -> Benchmark:
    """Turn a workload into a benchmark, converting its minimum throughput to a target time."""
    measured, gate = WORKLOADS[name][2], WORKLOADS[name][6]
    run = partial(workload, name=name)
    marks = {GATED_NODES: measured / gate}
    return Benchmark(f"scheduler {name}", run, "nodes", 10, (500,), (GATED_NODES,), marks)


for workload_name in WORKLOADS:
    globals()[f"bench_{workload_name}"] = make(workload_name)
