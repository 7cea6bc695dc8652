"""The CPU settings that the kubelet gives to containers, and the usage that it reports.

Usage comes from the runtime's CPU model. The annotations `kubelab.io/usage-cpu` and
`kubelab.io/usage-memory` override it for a whole pod, in equal parts for its containers, from the
moment they are set. `kubelab.io/cpu-per-request` sets what one request costs. A container that
uses more memory than its limit is killed.

Upstream: pkg/kubelet/stats, which queries cAdvisor on behalf of metrics-server, and
pkg/kubelet/cm, which writes the cgroup settings.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api import quantity
from kubelab.api.formats import durations
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.node.kubelet.node import node_status
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.runtime import cpu as cpu_model
from kubelab.node.runtime import cpu_meter, resource_usage
from kubelab.node.runtime.cri.api import CpuConfig
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.filesystem.disk import MachineResources
from kubelab.node.runtime.resource_usage import to_cores
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker
    from kubelab.node.runtime.cri.runtime_service import Runtime

CPU_ANNOTATION, MEMORY_ANNOTATION = "kubelab.io/usage-cpu", "kubelab.io/usage-memory"
COST_ANNOTATION = "kubelab.io/cpu-per-request"
DEFAULT_CPU, DEFAULT_MEMORY = resource_usage.DEFAULT_CPU, resource_usage.DEFAULT_MEMORY
NANO = 1_000_000_000
# CPU usage is averaged over this window, which is the resolution of metrics-server.
WINDOW_SECONDS = 15
MAX_REQUEST_COST_SECONDS = 60

# A pod's namespace and name, and the name, nanocores, bytes and start time of each container.
PodUsage = tuple[str, str, tuple[tuple[str, int, int, int], ...]]


def get_cpu_config(worker: PodWorker, resources: Obj) -> CpuConfig:
    """Return the CPU settings for a container of a pod, given the container's resources."""
    pod, kubelet = worker.resizing.pod, worker.kubelet
    node = kubelet.node.node or kubelet.manifest
    allocatable = get(node, "status", "allocatable", "cpu") or node_status.CAPACITY["cpu"]
    limit = get(resources, "limits", "cpu") or get(pod, "spec", "resources", "limits", "cpu")
    request = get(resources, "requests", "cpu") or get(pod, "spec", "resources", "requests", "cpu")
    return CpuConfig(
        request=to_cores(str(request or "")),
        limit=to_cores(str(limit or "")),
        node_cores=to_cores(str(allocatable)) or 1.0,
        per_request=_request_cost(pod),
        usage=_get_annotated_cores(pod),
    )


def apply_annotations(worker: PodWorker) -> None:
    """Apply a pod's usage annotations to its containers, after a start or a change."""
    pod, runtime = worker.pod, worker.kubelet.runtime
    cost = _get_annotation(pod, COST_ANNOTATION)
    if cost and _request_cost(pod) is None:
        message = (
            f"kubelab ignores the annotation {COST_ANNOTATION}: it must be a duration from 0s to "
            f'{MAX_REQUEST_COST_SECONDS}s, such as 5ms, got "{cost[:40]}"'
        )
        worker.record_event("Warning", "InvalidAnnotation", message)
    per_request, constant = _request_cost(pod), _get_annotated_cores(pod)
    for record in worker.get_latest_containers().values():
        container = runtime.containers.get(record.id)
        if container is None or not container.running:
            continue
        config = container.config
        settings = config.cpu._replace(per_request=per_request, usage=constant)
        container.config = config._replace(cpu=settings)
        if settings != config.cpu and container.process is not None:
            container.process.update_cpu_usage()
        # The runtime itself checks the memory that a container uses from its start.
        limit = config.memory_limit_bytes if _get_annotation(pod, MEMORY_ANNOTATION) else 0
        if limit and get_memory_bytes(pod, container) > limit:
            worker.kubelet.send(runtime.name, "overuse", record.id)


def get_memory_bytes(pod: Obj, container: Container) -> int:
    """Return the bytes of memory that a container uses."""
    annotated = _get_annotation(pod, MEMORY_ANNOTATION)
    if annotated:
        return quantity.to_whole_units(annotated) // _get_container_count(pod)
    return resource_usage.get_memory_bytes(container)


def get_cpu_nanocores(pod: Obj, container: Container, at_ns: int | None = None) -> int:
    """Return the nanocores that a container uses, over the window that ends at `at_ns` or now."""
    annotated = _get_annotation(pod, CPU_ANNOTATION)
    if annotated:
        return int(quantity.parse(annotated) * NANO) // _get_container_count(pod)
    declared = round(to_cores(resource_usage.declared_cpu(container)) * NANO)
    measured = 0
    if container.process is not None:
        runtime = container.process.runtime
        epoch, now = runtime.world.epoch, runtime.seconds
        end = now if at_ns is None else (at_ns - epoch) / SECOND
        start = max(end - WINDOW_SECONDS, (container.status.started_ns - epoch) / SECOND)
        cores = cpu_model.measured_cores(container, runtime.containers.values(), start, end, now)
        measured = round(cores * NANO)
    if resource_usage.declared_cpu(container):
        return declared + measured
    return max(measured, round(to_cores(DEFAULT_CPU) * NANO))


def get_cpu_seconds(pod: Obj, container: Container, now_ns: int) -> float:
    """Return the CPU time that a container has used since it started."""
    if container.process is None:
        return 0.0
    now = (now_ns - container.process.runtime.world.epoch) / SECOND
    return cpu_meter.read_meter(container, now).used


def get_throttling(container: Container) -> tuple[int, int]:
    """Return the periods in which a container's CPU limit was enforced, and in which it was hit."""
    if container.process is None or container.meter is None or not container.config.cpu.limit:
        return 0, 0
    now, period = container.process.runtime.seconds, cpu_meter.PERIOD_SECONDS
    throttled = cpu_meter.read_meter(container, now).throttled
    return round((now - container.meter.started) / period), round(throttled / period)


def get_node_cpu_seconds(runtime: Runtime) -> float:
    """Return the CPU time that a node has used since it booted."""
    uptime = (runtime.now - max(runtime.booted_ns, runtime.world.epoch)) / SECOND
    meters = (cpu_meter.read_meter(one, runtime.seconds) for one in runtime.containers.values())
    system = resource_usage.SYSTEM_CPU / NANO * uptime
    return system + runtime.ended_cpu_seconds + sum(times.used for times in meters)


def measure_machine(kubelet: Kubelet) -> MachineResources:
    """Return a node's capacity, the memory that is in use and the disk space of its images."""
    declared = get(kubelet.manifest, "status", default=EMPTY)
    capacity = {
        **node_status.CAPACITY,
        **(declared.get("capacity") or declared.get("allocatable") or EMPTY),
    }
    cores, memory, disk = (
        quantity.to_whole_units(capacity[name]) for name in ("cpu", "memory", "ephemeral-storage")
    )
    pods = {worker.uid: worker.pod for worker in kubelet.workers.values()}
    used = resource_usage.SYSTEM_BYTES + sum(
        get_memory_bytes(pods.get(container.sandbox.config.uid, EMPTY), container)
        for container in kubelet.runtime.containers.values()
        if container.running and container.sandbox.config.uid
    )
    stored = sum(image.size_bytes for image in kubelet.runtime.images.images.values())
    return MachineResources(cores, memory, disk, min(used, memory), min(stored, disk))


def get_pod_usage(
    worker: PodWorker, running: list[Container], at_ns: int | None = None
) -> PodUsage:
    """Return the usage of a pod's running containers, for metrics-server."""
    namespace, _, name = worker.key.partition("/")
    containers = tuple(
        (
            container.config.name,
            get_cpu_nanocores(worker.pod, container, at_ns),
            get_memory_bytes(worker.pod, container),
            container.status.started_ns,
        )
        for container in running
    )
    return namespace, name, containers


def _request_cost(pod: Obj) -> float | None:
    """Return the CPU seconds per request in a pod's annotation, or None if it has no valid one."""
    text = _get_annotation(pod, COST_ANNOTATION)
    if not text:
        return None
    try:
        seconds = durations.parse_go(text) / SECOND
    except (ValueError, OverflowError):
        return None
    return seconds if 0 <= seconds <= MAX_REQUEST_COST_SECONDS else None


def _get_annotated_cores(pod: Obj) -> float | None:
    """Return each container's part of the CPU usage in a pod's annotation, if there is one."""
    text = _get_annotation(pod, CPU_ANNOTATION)
    return to_cores(text) / _get_container_count(pod) if text else None


def _get_annotation(pod: Obj, name: str) -> str:
    return str(get(pod, "metadata", "annotations", default=EMPTY).get(name, ""))


def _get_container_count(pod: Obj) -> int:
    return max(1, len(container_actions.get_regular_containers(pod)))
