"""PrioritySort: order the queue by priority, and then by how long each pod has waited.

Upstream: pkg/scheduler/framework/plugins/queuesort.
"""

from __future__ import annotations

from kubelab.control_plane.scheduler.framework.interface import Plugin
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo


class PrioritySort(Plugin):
    """Sorts pods by descending priority, and then by arrival time."""

    name = "PrioritySort"

    def sort_key(self, pod: PodInfo, since_ns: int) -> tuple[int, int]:
        """Return a pod's sort key. Pods with smaller keys are scheduled first."""
        return (-pod.priority, since_ns)
