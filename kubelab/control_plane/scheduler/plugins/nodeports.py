"""NodePorts: a host port can be used by only one pod on a node.

Two host ports conflict if they have the same number and protocol, and their host IPs are equal or
one of them is the wildcard 0.0.0.0.

Upstream: pkg/scheduler/framework/plugins/nodeports and framework.HostPortInfo.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable

from kubelab.api.objects import Obj
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    SKIP,
    CycleState,
    Handle,
    Plugin,
    Status,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.pod_info import HostPort, PodInfo

REASON = "node(s) didn't have free ports for the requested pod ports"
WILDCARD_IP = "0.0.0.0"


def find_port_conflict(wanted: Iterable[HostPort], used: Iterable[HostPort]) -> HostPort | None:
    """Return the first requested port that is already in use, or None."""
    for address, protocol, port in wanted:
        for other, other_protocol, other_port in used:
            same = port == other_port and protocol == other_protocol
            if same and (address == other or WILDCARD_IP in (address, other)):
                return (address, protocol, port)
    return None


class NodePorts(Plugin):
    """Rejects nodes on which a requested host port is in use."""

    name = "NodePorts"
    events = (cluster_events.NODE_ADDED, (cluster_events.ASSIGNED_POD, cluster_events.DELETE))

    def pre_filter(self, cycle: CycleState) -> Status | None:
        return None if cycle.pod.ports else SKIP

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        taken = find_port_conflict(cycle.pod.ports, node.ports) if node.ports else None
        return unschedulable(REASON, detail=Obj(port=taken[2])) if taken else None

    def local_filter(self, cycle: CycleState) -> Hashable:
        return cycle.pod.ports

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == cluster_events.NODE:
            return True
        return find_port_conflict(pod.ports, event.old.ports) is not None
