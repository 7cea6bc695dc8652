"""NodeUnschedulable: keep new pods off cordoned nodes.

`kubectl cordon` sets `spec.unschedulable`. A pod can still be scheduled there if it tolerates the
taint `node.kubernetes.io/unschedulable:NoSchedule`, as DaemonSet pods do.

Upstream: pkg/scheduler/framework/plugins/nodeunschedulable.
"""

from __future__ import annotations

from collections.abc import Hashable

from kubelab.api.helpers.tolerations import Taint, is_tolerated
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    CycleState,
    Handle,
    Plugin,
    Status,
    unresolvable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo

REASON = "node(s) were unschedulable"
CORDON = Taint("node.kubernetes.io/unschedulable", "", "NoSchedule")


class NodeUnschedulable(Plugin):
    """Rejects cordoned nodes."""

    name = "NodeUnschedulable"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.TAINT),
        (cluster_events.OWN_POD, cluster_events.TOLERATION),
    )

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        if node.unschedulable and not is_tolerated(cycle.pod.tolerations, CORDON):
            return unresolvable(REASON)
        return None

    def local_filter(self, cycle: CycleState) -> Hashable:
        return cycle.pod.tolerations

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == cluster_events.OWN_POD:
            return event.new.key == pod.key and is_tolerated(event.new.tolerations, CORDON)
        return not event.new.unschedulable and (event.old is None or event.old.unschedulable)
