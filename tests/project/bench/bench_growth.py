"""Workloads whose cost should grow linearly. Each runs at two sizes, ten times apart."""

from __future__ import annotations

from kubelab import views
from tests.project.bench.bench_cluster import HOUR_SECONDS, booted, deploy, nodes_for
from tests.project.bench.harness import Result, digest, sizes, stopwatch, trace_digest
from tests.stories.fuzz.world import deployment, service


@sizes("services", small=2, usual=(30, 300), full=(3000,))
def bench_services(services: int) -> Result:
    """Deploy applications that each consist of a Service and one pod, in a single namespace."""
    cluster = booted(max(3, services // 100))
    names = [f"app-{number}" for number in range(services)]
    manifests = [
        manifest
        for name in names
        for manifest in (deployment(name, 1, "nginx:1.27", "1m"), service(name))
    ]
    before = len(cluster.trace)
    with stopwatch() as watch:
        cluster.apply(manifests)
        cluster.settle(timeout=HOUR_SECONDS)
    slices = cluster.moment().list("EndpointSlice", "default")
    assert sum(len(item["endpoints"] or ()) for item in slices) == services + 1
    return Result(len(cluster.trace) - before, "events", watch.seconds, trace_digest(cluster.trace))


@sizes("pods", small=5, usual=(500, 5000))
def bench_cluster_view(pods: int) -> Result:
    """Open the cluster view of a cluster with five pods on each node, and render it."""
    cluster = booted(nodes_for(pods))
    deploy(cluster, pods)
    with stopwatch() as watch:
        view = views.cluster(cluster)
        view._repr_mimebundle_()
    return Result(pods, "pods", watch.seconds, digest(view.frame["nodes"]))
