"""Graceful node shutdown: give pods time to terminate before the machine powers off.

The operating system tells the kubelet how long it will wait. The node immediately becomes not ready
and rejects new pods. Regular pods terminate first, within the total grace period minus the time
reserved for critical pods, which terminate last. Every pod is marked as Failed with a message that
explains why.

Upstream: pkg/kubelet/nodeshutdown/nodeshutdown_manager_linux.go, with shutdownGracePeriod and
shutdownGracePeriodCriticalPods. Both default to 0, which gives pods no time. Grace periods by pod
priority are not simulated.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.node.kubelet import eviction
from kubelab.sim.records.reason_names import Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MESSAGE = "Pod was terminated in response to imminent node shutdown."
REJECTION = ("NodeShutdown", "Pod was rejected as the node is shutting down.")


class ShutdownManager:
    """Manages the graceful shutdown of one node."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.begun = False

    def begin(self, grace_seconds: int, critical_seconds: int) -> None:
        """Start a shutdown that the operating system will complete in `grace_seconds`."""
        kubelet = self.kubelet
        if self.begun:
            return
        self.begun = True
        kubelet.note(shuts_down_in_seconds=grace_seconds, for_critical_seconds=critical_seconds)
        text = "Shutdown manager detected shutdown event"
        kubelet.node.recorder.event(kubelet.node.reference, "Normal", "NodeShutdown", text)
        kubelet.node.sync_node_status()
        regular_seconds = max(0, grace_seconds - critical_seconds)
        self.end(critical=False, longest_seconds=regular_seconds)
        kubelet.hold_for(
            regular_seconds, kubelet.subject, Reason.SHUTDOWN, ("end_critical", critical_seconds)
        )

    def end(self, *, critical: bool, longest_seconds: int) -> None:
        """Terminate either the critical pods or the regular ones."""
        for worker in list(self.kubelet.workers.values()):
            if worker.ending.begun or worker.settled:
                continue
            if eviction.is_critical(worker.pod) is critical:
                self._terminate_pod(worker, longest_seconds)

    def _terminate_pod(self, worker: PodWorker, longest_seconds: int) -> None:
        requested = worker.pod["spec"].get("terminationGracePeriodSeconds", 30)
        worker.status_override = ("Failed", "Terminated", MESSAGE)
        worker.disrupted = MESSAGE
        worker.terminate("the node is shutting down", min(int(requested or 0), longest_seconds))
