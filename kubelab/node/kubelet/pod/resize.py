"""In-place resize: change a running pod's resources, without a restart where possible.

A container has desired resources (`spec`), allocated resources (`allocatedResources`) and actual
resources (`resources` in its status). A resize that fits on the node is allocated as a whole. One
that can never fit is Infeasible, and one that does not fit yet is Deferred and retried. The
allocation is then applied to the containers, restarting those whose resize policy is
RestartContainer. Pod-level resources are allocated together with the containers', and a container
without a limit of its own gets the pod's.

Upstream: pkg/kubelet/allocation, and doPodResizeAction in kuberuntime_manager.go.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from kubelab.api import quantity
from kubelab.api.objects import EMPTY, NOTHING, Obj, freeze, get, with_
from kubelab.node.kubelet import admission, usage
from kubelab.node.kubelet.node import node_status
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.status import pod_resources
from kubelab.node.kubelet.volume import contents
from kubelab.node.runtime.cri.api import RUNNING, CallResult
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

RETRY_NS = 30 * SECOND
RESIZABLE_RESOURCES = ("cpu", "memory")
CONDITION_TYPES = ("PodResizePending", "PodResizeInProgress")


class PodResizer:
    """Tracks the desired, allocated and actual resources of one pod."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        # The allocated and actual resources of each container.
        self.allocated: dict[str, Obj] = {}
        self.actual: dict[str, Obj] = {}
        # The allocated pod-level resources, and those that are in force for each container.
        self.allocated_pod_level: Obj = EMPTY
        self.actual_pod_level: dict[str, Obj] = {}
        # The reason and message of a pending resize, and the generation that is being applied.
        self.pending: tuple[str, str] | None = None
        self.in_progress = 0
        self.last_event_message = ""

    @property
    def pod(self) -> Obj:
        """The pod with its allocated resources in place of the desired ones."""
        result = self.worker.pod
        if self.allocated and _get_pod_level(result) != self.allocated_pod_level:
            result = with_(result, ("spec", "resources"), self.allocated_pod_level)
        for field in ("containers", "initContainers"):
            rows = get(result, "spec", field, default=NOTHING)
            if any(
                self.allocated.get(row["name"], row.get("resources")) is not row.get("resources")
                for row in rows
            ):
                changed = [
                    with_(row, ("resources",), self.allocated.get(row["name"], EMPTY))
                    for row in rows
                ]
                result = with_(result, ("spec", field), changed)
        return result

    @property
    def size(self) -> pod_resources.PodAllocation:
        """The total resources allocated to the pod."""
        return pod_resources.compute_allocation(self.pod["spec"])

    def resources_of(self, container: Obj) -> tuple[Obj, Obj]:
        """Return a container's allocated and actual resources."""
        desired = container.get("resources") or EMPTY
        allocated = self.allocated.get(container["name"], desired)
        return allocated, self.actual.get(container["name"], allocated)

    def allocate_if_changed(self) -> None:
        """Allocate the desired resources if they have changed and fit on the node."""
        worker = self.worker
        rows = [
            *container_actions.init_containers(worker.pod),
            *container_actions.get_regular_containers(worker.pod),
        ]
        desired = {row["name"]: row.get("resources", EMPTY) for row in rows}
        pod_level = _get_pod_level(worker.pod)
        if not self.allocated:
            self.allocated, self.actual = dict(desired), dict(desired)
            self.allocated_pod_level = pod_level
            self.actual_pod_level = dict.fromkeys(desired, pod_level)
        if desired == self.allocated and pod_level == self.allocated_pod_level:
            self.pending = None
            return
        self.pending = self._check_fit()
        if self.pending is not None:
            reason, message = self.pending
            if reason == "Deferred":
                worker.retry(RETRY_NS)
            self._record_event(
                "Warning", f"Resize{reason}", f"Pod resize {reason}", worker.pod, message
            )
            return
        self.allocated, self.allocated_pod_level = desired, pod_level
        self.in_progress = get(worker.pod, "metadata", "generation", default=1)
        worker.kubelet.note(pod=worker.key, resizes=True)
        self._record_event("Normal", "ResizeStarted", "Pod resize started", worker.pod)

    def _check_fit(self) -> tuple[str, str] | None:
        """Return the reason and message if the desired resources cannot be allocated."""
        worker = self.worker
        kubelet = worker.kubelet
        node = kubelet.node.node or kubelet.manifest
        allocatable = get(node, "status", "allocatable", default=None) or node_status.CAPACITY
        for name, amount in sorted(
            pod_resources.compute_allocation(worker.pod["spec"]).requests.items()
        ):
            capacity = admission.to_node_units(name, allocatable.get(name, "0"))
            if name in RESIZABLE_RESOURCES and amount > capacity:
                text = f"{name}, requested: {amount}, capacity: {capacity}"
                return "Infeasible", f"Node didn't have enough capacity: {text}"
        rejection = admission.check_resources(worker, allocatable)
        return ("Deferred", rejection[1]) if rejection is not None else None

    def compute_next_action(
        self, state: container_actions.PodState
    ) -> container_actions.ContainerAction | None:
        """Return the next action that applies the allocated resources, or None."""
        if not self.in_progress:
            return None
        worker = self.worker
        for container in [
            *container_actions.init_containers(worker.pod),
            *container_actions.get_regular_containers(worker.pod),
        ]:
            name = container["name"]
            allocated, actual = self.resources_of(container)
            record = state.find_current_container(name)
            pod_level, old_pod_level = self.allocated_pod_level, self.actual_pod_level[name]
            if allocated == actual and pod_level == old_pod_level:
                continue
            self.actual[name], self.actual_pod_level[name] = allocated, pod_level
            if record is None or record.state != RUNNING:
                continue
            new, old = _inherit_limits(allocated, pod_level), _inherit_limits(actual, old_pod_level)
            if self._requires_restart(container, new, old):
                why = f"Container {name} resize requires restart"
                return container_actions.ContainerAction(
                    container_actions.KILL, name, why, "resize"
                )
            limit = get(allocated, "limits", "memory")
            worker.kubelet.cri(
                worker,
                "resizing.on_resources_updated",
                "update_container_resources",
                record.id,
                quantity.to_whole_units(limit) if limit is not None else 0,
                usage.get_cpu_config(worker, allocated),
                contents.get_pod_memory_limit(self.pod),
            )
            return container_actions.ContainerAction("update", name)
        if any(
            state.find_current_container(row["name"]) is None
            or state.find_current_container(row["name"]).state != RUNNING  # type: ignore[union-attr]
            for row in container_actions.get_regular_containers(worker.pod)
        ):
            return None
        generation, self.in_progress = self.in_progress, 0
        worker.unreported = True
        worker.kubelet.note(pod=worker.key, resized=True)
        allocated_pod = self.pod
        self._record_event(
            "Normal", "ResizeCompleted", "Pod resize completed", allocated_pod, "", generation
        )
        return None

    def on_resources_updated(self, answer: CallResult) -> None:
        """Continue the sync after the runtime has updated a container's limits."""
        self.worker.record_progress()
        self.worker.advance()

    def _requires_restart(self, container: Obj, allocated: Obj, actual: Obj) -> bool:
        policies = {
            row["resourceName"]: row["restartPolicy"] for row in container.get("resizePolicy") or ()
        }
        for name in RESIZABLE_RESOURCES:
            changed = any(
                get(allocated, field, name) != get(actual, field, name)
                for field in ("requests", "limits")
            )
            if changed and policies.get(name) == "RestartContainer":
                return True
        return False

    def _record_event(
        self, type_: str, reason: str, text: str, pod: Obj, error: str = "", generation: int = 0
    ) -> None:
        """Record a resize Event, unless it repeats the previous one."""
        generation = generation or get(pod, "metadata", "generation", default=1)
        summary: dict[str, Any] = {}
        for field in ("initContainers", "containers"):
            rows = [
                {"name": row["name"], "resources": _sort_resources(row.get("resources") or EMPTY)}
                for row in get(pod, "spec", field, default=NOTHING)
                if field == "containers" or container_actions.is_sidecar(row)
            ]
            if rows:
                summary[field] = rows
        summary["generation"] = generation
        if error:
            summary["error"] = error
        message = f"{text}: {json.dumps(summary, separators=(',', ':'), ensure_ascii=False)}"
        if message != self.last_event_message:
            self.last_event_message = message
            self.worker.record_event(type_, reason, message)

    def build_conditions(self) -> list[tuple[str, str, str, str]]:
        """Return the pod conditions that report the progress of a resize."""
        rows = []
        if self.pending is not None:
            rows.append((CONDITION_TYPES[0], "True", *self.pending))
        if self.in_progress:
            rows.append((CONDITION_TYPES[1], "True", "", ""))
        return rows


def _get_pod_level(pod: Obj) -> Obj:
    return pod["spec"].get("resources") or EMPTY


def _inherit_limits(resources: Obj, pod_level: Obj) -> Obj:
    """Return a container's resources with the pod's limits in place of those that it lacks."""
    limits = {**(pod_level.get("limits") or EMPTY), **(resources.get("limits") or EMPTY)}
    return Obj(resources, limits=Obj(limits))


def _sort_resources(resources: Obj) -> Any:
    return freeze(
        {
            field: dict(sorted(resources[field].items()))
            for field in ("limits", "requests")
            if resources.get(field)
        }
    )
