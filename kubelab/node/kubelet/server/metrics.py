"""The kubelet's metrics: its own, those of `/metrics/resource`, and those of cAdvisor.

Upstream: pkg/kubelet/metrics and cAdvisor's metrics/prometheus.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.api.objects import Obj
from kubelab.node.kubelet import usage
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.resource_usage import SYSTEM_BYTES
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.metrics import Family, counter, gauge

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

# A running container's labels, its pod and the container.
Row = tuple[dict[str, str], Obj, Container]


def _iter_running(kubelet: Kubelet) -> Iterator[Row]:
    for container in kubelet.runtime.containers.values():
        worker = kubelet.workers.get(container.status.pod_uid)
        if worker is not None and container.running:
            namespace, _, pod = worker.key.partition("/")
            labels = {"container": container.config.name, "namespace": namespace, "pod": pod}
            yield labels, worker.pod, container


def collect_own(kubelet: Kubelet) -> list[Family]:
    runtime = kubelet.runtime
    states = {
        "running": len(list(_iter_running(kubelet))),
        "exited": sum(not container.running for container in runtime.containers.values()),
    }
    return [
        gauge("kubelet_node_name", "The node's name.", [({"node": kubelet.node_name}, 1)]),
        gauge(
            "kubelet_running_containers",
            "Containers, by state.",
            (({"container_state": state}, count) for state, count in states.items()),
        ),
        gauge(
            "kubelet_running_pods",
            "Pods that have a running sandbox.",
            sum(sandbox.ready for sandbox in runtime.sandboxes.values()),
        ),
    ]


def _collect_usage(rows: list[Row], now_ns: int) -> list[Family]:
    return [
        counter(
            "container_cpu_usage_seconds_total",
            "The CPU time that a container has used.",
            ((labels, usage.get_cpu_seconds(pod, one, now_ns)) for labels, pod, one in rows),
        ),
        gauge(
            "container_memory_working_set_bytes",
            "The memory that a container uses.",
            ((labels, usage.get_memory_bytes(pod, one)) for labels, pod, one in rows),
        ),
        gauge(
            "container_start_time_seconds",
            "The time at which a container started.",
            ((labels, one.status.started_ns / SECOND) for labels, _, one in rows),
        ),
    ]


def collect_resources(kubelet: Kubelet) -> list[Family]:
    rows = list(_iter_running(kubelet))
    memory = SYSTEM_BYTES + sum(usage.get_memory_bytes(pod, one) for _, pod, one in rows)
    return [
        *_collect_usage(rows, kubelet.now),
        counter(
            "node_cpu_usage_seconds_total",
            "The CPU time that the node has used.",
            usage.get_node_cpu_seconds(kubelet.runtime),
        ),
        gauge("node_memory_working_set_bytes", "The memory that the node uses.", memory),
        gauge("resource_scrape_error", "1 if the usage could not be read.", 0),
    ]


def collect_cadvisor(kubelet: Kubelet) -> list[Family]:
    rows = [
        ({**labels, "image": one.status.image, "name": one.id}, pod, one)
        for labels, pod, one in _iter_running(kubelet)
    ]
    limited = [
        (labels, usage.get_throttling(one)) for labels, _, one in rows if one.config.cpu.limit
    ]
    return [
        *_collect_usage(rows, kubelet.now),
        counter(
            "container_cpu_cfs_periods_total",
            "Periods of 100 ms in which a CPU limit was enforced.",
            ((labels, periods) for labels, (periods, _) in limited),
        ),
        counter(
            "container_cpu_cfs_throttled_periods_total",
            "Periods in which a container wanted more than its CPU limit.",
            ((labels, throttled) for labels, (_, throttled) in limited),
        ),
        gauge(
            "container_spec_memory_limit_bytes",
            "The memory limit of a container, or 0.",
            ((labels, one.config.memory_limit_bytes) for labels, _, one in rows),
        ),
    ]


def collect_page(kubelet: Kubelet, path: str) -> list[Family]:
    """Return the metrics at a path. `/metrics/probes` is empty, because probes are not counted."""
    pages = {"/metrics/resource": collect_resources, "/metrics/cadvisor": collect_cadvisor}
    if path in pages:
        return pages[path](kubelet)
    return kubelet.collect_metrics() if path == "/metrics" else []
