"""Node-pressure eviction: terminate pods, one at a time, before a node runs out of resources.

Every 10 seconds, the eviction signals are compared with their thresholds (`config.py`). Crossing a
threshold sets a node condition, which taints the node and remains for 5 minutes after the signal
recovers. A soft threshold must be exceeded for its grace period before anything is reclaimed.

Under disk pressure, unused images are deleted first. Otherwise one pod is evicted. Pods that exceed
their requests come first, ordered by lowest priority and then by how far they exceed their
requests. An evicted pod remains in the Failed phase.

Upstream: eviction_manager.go and helpers.go in pkg/kubelet/eviction. Inodes and the node-level OOM
killer are not simulated, and under disk pressure pods are ranked only by priority and requests.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.api import quantity
from kubelab.api.helpers.podresources import get_pod_requests, to_node_units
from kubelab.api.objects import EMPTY, Obj, controller_of, get, labels_of
from kubelab.node.kubelet import config
from kubelab.node.kubelet.config import EvictionThreshold
from kubelab.node.kubelet.node import node_status
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.usage import get_memory_bytes
from kubelab.node.kubelet.volume import contents
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.filesystem.modes import get_size
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MEBIBYTE = 1 << 20
# The number of process IDs available on a node.
MAX_PIDS = 32768
# The grace period for a pod that is evicted because of a hard threshold.
GRACE_SECONDS = 1
SYSTEM_CRITICAL_PRIORITY = 2_000_000_000
# The node condition and resource for each signal, in the order in which they are checked.
SIGNALS = {
    "memory.available": ("MemoryPressure", "memory"),
    "nodefs.available": ("DiskPressure", "ephemeral-storage"),
    "imagefs.available": ("DiskPressure", "ephemeral-storage"),
    "pid.available": ("PIDPressure", "pids"),
}


class CrossedThreshold(NamedTuple):
    """A crossed threshold, with the required and available amounts."""

    threshold: EvictionThreshold
    wanted: int
    available: int


def format_bytes(value: int) -> str:
    """Format a number of bytes as a binary quantity, such as `100Mi`, `53Ki` or `17`."""
    for suffix, size in (("Gi", 1 << 30), ("Mi", MEBIBYTE), ("Ki", 1 << 10)):
        if value and value % size == 0:
            return f"{value // size}{suffix}"
    return str(value)


def is_critical(pod: Obj) -> bool:
    """Check whether a pod is exempt from eviction because it is static or system-critical."""
    annotations = get(pod, "metadata", "annotations", default=EMPTY)
    if annotations.get("kubernetes.io/config.source", "api") != "api":
        return True
    return int(get(pod, "spec", "priority", default=0) or 0) >= SYSTEM_CRITICAL_PRIORITY


class EvictionManager:
    """The eviction manager of one kubelet."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        # When each condition was last observed, and when each threshold was first crossed.
        self.met: dict[str, int] = {}
        self.since: dict[EvictionThreshold, int] = {}
        self.thresholds = config.parse_thresholds(kubelet.config)
        period = config.parse_seconds(kubelet.config["evictionPressureTransitionPeriod"])
        self.transition_ns = round(period * SECOND)
        # Whether anything may have changed since the last check. Usually nothing has.
        self.changed = True
        self.short = False
        # The UIDs of pods with a disk limit, which are checked on every pass.
        self.limited: dict[str, None] = {}

    def get_pressure_conditions(self) -> tuple[str, ...]:
        """Return the pressure conditions that are active or still in their transition period."""
        now = self.kubelet.now
        return tuple(
            name
            for name in ("MemoryPressure", "DiskPressure", "PIDPressure")
            if name in self.met and now - self.met[name] < self.transition_ns
        )

    def list_running_containers(self, worker: PodWorker) -> list[Container]:
        """Return a pod's running containers."""
        containers = self.kubelet.runtime.containers
        return [
            containers[record.id]
            for record in worker.get_container_statuses()
            if containers[record.id].running
        ]

    def get_memory_usage(self, worker: PodWorker) -> dict[str, int]:
        """Return the memory usage of each of a pod's containers."""
        return {
            c.config.name: get_memory_bytes(worker.pod, c)
            for c in self.list_running_containers(worker)
        }

    def measure_signal(self, signal: str) -> tuple[int, int]:
        """Return the capacity and the available amount for a signal."""
        kubelet = self.kubelet
        status = get(kubelet.manifest, "status", default=EMPTY)
        capacity = get(status, "capacity", default=None) or node_status.CAPACITY
        if signal == "pid.available":
            return MAX_PIDS, 0 if kubelet.runtime.pids_gone else MAX_PIDS
        resource = SIGNALS[signal][1]
        total = quantity.to_whole_units(capacity.get(resource, node_status.CAPACITY[resource]))
        if resource == "memory":
            used = sum(
                sum(self.get_memory_usage(worker).values()) for worker in kubelet.workers.values()
            )
            used += int(config.get_reserved(kubelet.config, resource))
            return total, max(0, total - used)
        return total, 0 if kubelet.runtime.disk.full else total

    def find_shortages(self) -> list[CrossedThreshold]:
        """Return the thresholds that are currently crossed, memory first."""
        crossed = []
        for signal in SIGNALS:
            for threshold in self.thresholds:
                if threshold.signal == signal:
                    total, available = self.measure_signal(signal)
                    wanted = threshold.of(total)
                    if available < wanted:
                        crossed.append(CrossedThreshold(threshold, wanted, available))
        return crossed

    def synchronize(self) -> None:
        """Run one eviction pass: record the crossed thresholds, then reclaim or evict once."""
        kubelet = self.kubelet
        if self.changed:
            self.changed = False
            workers = kubelet.workers.values()
            self.limited = {
                worker.uid: None for worker in workers if _has_storage_limit(worker.pod)
            }
        elif not self.limited and not self.short and not self._is_exhausted():
            return
        for uid in self.limited:
            worker = kubelet.workers.get(uid)
            if worker is not None and not worker.ending.begun and not worker.settled:
                message = self._check_storage_limits(worker)
                if message:
                    self.evict_pod(worker, message)
                    return
        crossed = self.find_shortages()
        self.short = bool(crossed)
        self.since = {row.threshold: self.since.get(row.threshold, kubelet.now) for row in crossed}
        for shortage in crossed:
            self.met[SIGNALS[shortage.threshold.signal][0]] = kubelet.now
        # A soft threshold applies only after its grace period.
        due = [
            row
            for row in crossed
            if kubelet.now - self.since[row.threshold] >= row.threshold.grace_seconds * SECOND
        ]
        if not due:
            return
        shortage = due[0]
        resource = SIGNALS[shortage.threshold.signal][1]
        kubelet.follows(kubelet.runtime.shortage_causes.get(resource))
        kubelet.note(short_of=resource, available=shortage.available)
        kubelet.node.recorder.event(
            kubelet.node.reference,
            "Warning",
            "EvictionThresholdMet",
            f"Attempting to reclaim {resource}",
        )
        if resource == "ephemeral-storage" and self._delete_unused_images():
            return
        victim = self._select_victim(resource)
        if victim is not None:
            grace = GRACE_SECONDS
            if not shortage.threshold.hard:
                longest = int(kubelet.config["evictionMaxPodGracePeriod"])
                grace = min(longest, victim.stopping.get_grace_period_seconds())
            self.evict_pod(victim, self._build_eviction_message(victim, shortage, resource), grace)

    def _is_exhausted(self) -> bool:
        """Check whether a resource may have run out without any pod change."""
        runtime = self.kubelet.runtime
        return runtime.disk.full or runtime.pids_gone or runtime.has_varying_memory

    def _delete_unused_images(self) -> bool:
        """Delete unused images, and return whether there were any."""
        runtime = self.kubelet.runtime
        used = {container.status.image: None for container in runtime.containers.values()}
        unused = [name for name in runtime.images.images if name not in used]
        for name in unused:
            self.kubelet.call_runtime("", 0, "image_removed", "remove_image", (name,), ())
        return bool(unused)

    def on_fault(self) -> None:
        """Record when a shortage that has just begun will be noticed."""
        runtime = self.kubelet.runtime
        if not self.short:
            resource = "pids" if runtime.pids_gone else ""
            self._hold_until_check("ephemeral-storage" if runtime.disk.full else resource)

    def _hold_until_check(self, resource: str) -> None:
        kubelet = self.kubelet
        if resource:
            until_ns = kubelet.find_next_report()
            kubelet.hold(
                kubelet.subject, Reason.NEXT_EVICTION, until_ns=until_ns, resource=resource
            )
        else:
            kubelet.release(kubelet.subject, Reason.NEXT_EVICTION)

    def update_holds(self) -> None:
        """Record when the next eviction, or the end of a condition, is due."""
        kubelet, node = self.kubelet, self.kubelet.subject
        has_victim = self.short and self._select_victim("pids") is not None
        self._hold_until_check(SIGNALS[next(iter(self.since)).signal][1] if has_victim else "")
        for name, met_ns in self.met.items():
            if met_ns < kubelet.now < met_ns + self.transition_ns and not self.short:
                until_ns = kubelet.find_next_report(met_ns + self.transition_ns)
                kubelet.hold(node, Reason.PRESSURE, until_ns=until_ns, slot=name, condition=name)
            else:
                kubelet.release(node, name)

    def _select_victim(self, resource: str) -> PodWorker | None:
        """Return the pod to evict first."""
        rows = []
        for worker in self.kubelet.workers.values():
            if worker.ending.begun or worker.settled or is_critical(worker.pod):
                continue
            used = sum(self.get_memory_usage(worker).values()) if resource == "memory" else 0
            above = used - _get_request(worker.pod, resource)
            priority = int(get(worker.pod, "spec", "priority", default=0) or 0)
            rows.append(((above <= 0, priority, -above, worker.key), worker))
        return min(rows, key=_sort_key)[1] if rows else None

    def _build_eviction_message(
        self, worker: PodWorker, shortage: CrossedThreshold, resource: str
    ) -> str:
        """Build the eviction message for a pod."""
        text = (
            f"The node was low on resource: {resource}. Threshold quantity: "
            f"{format_bytes(shortage.wanted)}, available: {format_bytes(shortage.available)}. "
        )
        used = self.get_memory_usage(worker) if resource == "memory" else {}
        for container in container_actions.get_regular_containers(worker.pod):
            name = container["name"]
            request = get(container, "resources", "requests", resource, default="0")
            if used.get(name, 0) > quantity.to_whole_units(request):
                text += (
                    f"Container {name} was using {format_bytes(used[name])}, request is {request}, "
                    f"has larger consumption of {resource}. "
                )
        return text

    def _check_storage_limits(self, worker: PodWorker) -> str:
        """Return the eviction message if a pod exceeds its own storage limit, or an empty
        string.
        """
        disk = self.kubelet.runtime.disk
        for volume in contents.get_volumes(worker.pod):
            # A volume in memory has that size, so a write fails before the limit is exceeded.
            is_on_disk = not contents.is_memory_directory(volume)
            limit = is_on_disk and get(volume, "emptyDir", "sizeLimit")
            files = disk.volumes.get(contents.get_host_path(worker.pod, volume)) if limit else None
            if files and sum(map(get_size, files.values())) > quantity.to_whole_units(limit):
                return f'Usage of EmptyDir volume "{volume["name"]}" exceeds the limit "{limit}". '
        specs = {one["name"]: one for one in _list_lasting_containers(worker.pod)}
        for container in self.list_running_containers(worker):
            limit = get(
                specs.get(container.config.name), "resources", "limits", "ephemeral-storage"
            )
            process = container.process
            if limit is None or process is None:
                continue
            used = sum(map(get_size, process.files.own.values()))
            used += sum(len(line) + 1 for _, line in process.lines)
            if used > quantity.to_whole_units(limit):
                name = container.config.name
                return f'Container {name} exceeded its local ephemeral storage limit "{limit}". '
        return ""

    def evict_pod(
        self, worker: PodWorker, message: str, grace_seconds: int = GRACE_SECONDS
    ) -> None:
        """Mark a pod as Failed and terminate it with a short grace period."""
        self.kubelet.note(pod=worker.key, evicts=message.strip())
        if owner := controller_of(worker.pod):
            revision = labels_of(worker.pod).get("controller-revision-hash", "")
            created = worker.pod["metadata"].get("creationTimestamp")
            self.kubelet.note(owner_uid=owner.get("uid"), revision_hash=revision, created=created)
        self.kubelet.promote()
        worker.record_event("Warning", "Evicted", message)
        worker.status_override = ("Failed", "Evicted", message)
        worker.disrupted = message
        decision = worker.decide("evict-pod", message=message)
        worker.terminate("it is being evicted", grace_seconds, decision)


def _has_storage_limit(pod: Obj) -> bool:
    """Check whether a pod has an ephemeral storage limit or an emptyDir size limit."""
    return any(get(volume, "emptyDir", "sizeLimit") for volume in contents.get_volumes(pod)) or any(
        get(container, "resources", "limits", "ephemeral-storage")
        for container in _list_lasting_containers(pod)
    )


def _list_lasting_containers(pod: Obj) -> list[Obj]:
    """Return a pod's regular containers and sidecars, whose storage limits are enforced."""
    sidecars = filter(container_actions.is_sidecar, container_actions.init_containers(pod))
    return [*container_actions.get_regular_containers(pod), *sidecars]


def _get_request(pod: Obj, resource: str) -> int:
    """Return a pod's request for a resource. Overhead counts only if there is a request."""
    containers = get_pod_requests(pod, in_force=False, overhead=False)
    if not containers.get(resource):
        return 0
    return to_node_units(get_pod_requests(pod, in_force=False))[resource]


def _sort_key(row: tuple[tuple[bool, int, int, str], PodWorker]) -> tuple[bool, int, int, str]:
    return row[0]
