"""Pod termination: stop the containers and sandbox, unmount volumes, and delete the object.

Termination starts when a pod is deleted, its containers have finished, its deadline has passed, or
it disappears from the API server. Regular containers stop in parallel, followed by sidecars in
reverse order, all within one grace period. Once that period ends, no container waits for another.
When nothing is running, the kubelet writes the final status and, if the pod was deleted, removes
its object with a grace period of zero.

Upstream: SyncTerminatingPod and SyncTerminatedPod in pkg/kubelet/kubelet.go, and the deletion in
pkg/kubelet/status/status_manager.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.api.rest import Response
from kubelab.node.kubelet.pod import container_actions
from kubelab.node.kubelet.static_pod_defaults import is_static
from kubelab.node.runtime.cri.api import RUNNING, UNAVAILABLE, CallResult, ContainerStatus
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

RETRY_SECONDS = 10.0


class PodTerminator:
    """Drives the termination of one pod."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.begun = False
        # Whether all containers and the sandbox have stopped.
        self.stopped = False
        self.finished = False
        # Whether the pod has been removed from the API server.
        self.object_gone = False
        self.deleting = False
        self.due_ns = 0
        self.stopping_sandbox = False
        # Why the pod ends. Its remaining status reports carry this decision.
        self.decision: Obj | None = None

    def begin(self, why: str, grace_seconds: int = 0) -> None:
        """Start termination. No more containers are started after this."""
        worker = self.worker
        kubelet = worker.kubelet
        self.begun = True
        worker.epoch += 1
        worker.busy = False
        timers = (worker.mounting.timer, worker.mounting.token_timer)
        for timer in (worker.timer, worker.deadline_timer, *timers):
            kubelet.cancel(timer)
        kubelet.note(pod=worker.key, ends=why, grace_seconds=grace_seconds)
        kubelet.prober.end(worker.uid)
        worker.release()
        self.due_ns = kubelet.now + grace_seconds * SECOND
        for record in self._list_running_containers():
            worker.stopping.record_killing_event(record, f"Stopping container {record.name}")
        self.step()

    def resume(self) -> None:
        """Clean up a pod that finished before this kubelet started, without changing its status."""
        worker = self.worker
        self.begun = worker.settled = True
        if self._list_running_containers():
            self.begin("it has finished")
            return
        self.stopped = self.finished = True
        self.on_final_status_written()

    def _list_running_containers(self) -> list[ContainerStatus]:
        return [
            record for record in self.worker.get_container_statuses() if record.state == RUNNING
        ]

    def must_wait(self, name: str) -> bool:
        """Check whether a sidecar must wait for a regular container or the next sidecar to exit."""
        pod = self.worker.pod
        items = container_actions.init_containers(pod)
        sidecars = [item["name"] for item in items if container_actions.is_sidecar(item)]
        if not self.begun or name not in sidecars:
            return False
        index = sidecars.index(name) + 1
        dependents = [
            *sidecars[index : index + 1],
            *(item["name"] for item in container_actions.get_regular_containers(pod)),
        ]
        return any(record.name in dependents for record in self._list_running_containers())

    def step(self, *_: Any) -> None:
        """Perform the next step of termination."""
        worker = self.worker
        if self.stopped:
            self.on_final_status_written()
            return
        running = self._list_running_containers()
        if running:
            left = (self.due_ns - worker.kubelet.now) // SECOND
            for record in running:
                if record.id not in worker.stopping.stops:
                    worker.stopping.run_hook_and_signal(record, max(left, 0), "ending.step")
            worker.stopping.signal_due_containers()
            return
        sandbox = worker.sandbox
        if sandbox is not None and sandbox.ready:
            if not self.stopping_sandbox:
                self.stopping_sandbox = True
                worker.kubelet.cri(
                    worker, "ending.on_sandbox_stopped", "stop_pod_sandbox", sandbox.id
                )
            return
        self.on_sandbox_stopped(CallResult(True))

    def on_sandbox_stopped(self, answer: CallResult) -> None:
        """Unmount volumes and report the final status after the sandbox has stopped."""
        worker = self.worker
        if self.stopped:
            return
        if answer.error.startswith(UNAVAILABLE):
            # The runtime became unavailable, so the next step retries the call.
            self.stopping_sandbox = False
            return
        self.stopped = self.finished = True
        worker.settled = True
        worker.kubelet.promote()
        worker.kubelet.prober.remove(worker.uid)
        worker.mounting.unmount()
        preemptor = worker.kubelet.workers.get(worker.preempting.by)
        if preemptor is not None:
            preemptor.preempting.on_victim_terminated()
        if not self.object_gone:
            worker.report_status()
        if self.object_gone or is_static(worker.pod):
            # A static pod has only a mirror pod in the API server, which may not exist.
            self.clean_up()
            return
        self.on_final_status_written()

    def on_deletion_requested(self, grace_seconds: int) -> None:
        """Handle a deletion request, which may shorten the grace period."""
        worker = self.worker
        due = worker.kubelet.now + grace_seconds * SECOND
        if not self.stopped:
            if due < self.due_ns:
                self.due_ns = due
                worker.stopping.shorten_grace_period(grace_seconds)
            return
        self.on_final_status_written()

    def on_final_status_written(self) -> None:
        """Delete the object of a deleted pod once its final status has been written."""
        worker = self.worker
        deletion = worker.pod["metadata"].get("deletionTimestamp")
        if not self.stopped or self.deleting or self.object_gone or not deletion:
            return
        if worker.writer.busy:
            return
        self.deleting = True
        self.delete()

    def delete(self) -> None:
        """Delete the pod's object immediately, provided that its UID still matches."""
        worker = self.worker
        uid = worker.kubelet.static.get_uid_in_api(worker)
        if not uid:
            self.object_gone = True
            self.clean_up()
            return
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
        worker.decide("remove-pod")
        worker.kubelet.delete(
            "v1/Pod",
            namespace_of(worker.pod),
            name_of(worker.pod),
            body=options,
            reply="worker_answer",
            context=(worker.uid, "ending.on_object_deleted"),
        )

    def on_object_deleted(self, response: Response) -> None:
        """Clean up if the object is gone or has been replaced, and retry otherwise."""
        if response.status in (200, 202, 404, 409):
            self.object_gone = True
            self.clean_up()
        else:
            self.deleting = False
            kubelet = self.worker.kubelet
            kubelet.after(RETRY_SECONDS, "wake", self.worker.uid, "delete", background=True)

    def clean_up(self) -> None:
        """Remove the pod's containers and sandboxes, and discard its worker."""
        worker = self.worker
        kubelet = worker.kubelet
        calls = [("remove_container", record.id) for record in worker.get_container_statuses()]
        for sandbox in kubelet.runtime.list_sandboxes(worker.uid):
            # Stop the sandbox again, because it is not known whether it was already stopped.
            calls += [("stop_pod_sandbox", sandbox.id), ("remove_pod_sandbox", sandbox.id)]
        for verb, id_ in calls:
            kubelet.send(kubelet.runtime.name, verb, kubelet.name, 0, id_)
        kubelet.forget(worker)
