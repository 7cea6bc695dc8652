"""SchedulingGates: keep a pod out of the queue until all of its gates are removed.

Upstream: pkg/scheduler/framework/plugins/schedulinggates.
"""

from __future__ import annotations

from kubelab.control_plane.scheduler.framework.interface import Handle, Plugin, Status, unresolvable
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo


class SchedulingGates(Plugin):
    """Holds back pods that have scheduling gates."""

    name = "SchedulingGates"

    def pre_enqueue(self, handle: Handle, pod: PodInfo) -> Status | None:
        if not pod.gates:
            return None
        return unresolvable(f"waiting for scheduling gates: [{' '.join(pod.gates)}]")
