"""NodeName: a pod that specifies a node name fits only on that node.

A pod that is created with `spec.nodeName` never enters the queue, so this filter only takes effect
in what-if analysis.

Upstream: pkg/scheduler/framework/plugins/nodename.
"""

from __future__ import annotations

from collections.abc import Hashable

from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import (
    CycleState,
    Plugin,
    Status,
    unresolvable,
)

REASON = "node(s) didn't match the requested node name"


class NodeName(Plugin):
    """Rejects every node except the one that the pod names."""

    name = "NodeName"
    events = (cluster_events.NODE_ADDED,)

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        wanted = cycle.pod.node
        return unresolvable(REASON) if wanted and wanted != node.name else None

    def local_filter(self, cycle: CycleState) -> Hashable:
        return cycle.pod.node
