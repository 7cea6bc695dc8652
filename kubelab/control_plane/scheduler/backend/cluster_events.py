"""Cluster events: the changes that may make an unschedulable pod schedulable.

A rejected pod waits for an event that one of the rejecting plugins has registered for. An event is
identified by a resource and an action. `old` and `new` hold the state before and after it: a
`NodeInfo` for a node, a `PodInfo` for a pod, and the API object otherwise. One update to a node or
pod may produce several events, or none.

Upstream: pkg/scheduler/framework/events.go, and queueing hints (KEP-4247).
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.objects import get
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo

ADD = "Add"
DELETE = "Delete"
UPDATE = "Update"
ALLOCATABLE = "UpdateNodeAllocatable"
LABEL = "UpdateNodeLabel"
TAINT = "UpdateNodeTaint"
POD_LABEL = "UpdatePodLabel"
SCALE_DOWN = "UpdatePodScaleDown"
TOLERATION = "UpdatePodToleration"
CLAIM_GENERATED = "UpdatePodGeneratedResourceClaim"
ADD_OR_UPDATE = (ADD, UPDATE)

NODE = "Node"
# Another pod that is bound to a node, and the pending pod itself.
ASSIGNED_POD = "AssignedPod"
OWN_POD = "Pod"

NODE_ADDED = (NODE, ADD)
VOLUME_KINDS = (
    "PersistentVolumeClaim",
    "PersistentVolume",
    "StorageClass",
    "CSINode",
    "CSIDriver",
    "CSIStorageCapacity",
    "VolumeAttachment",
)
DEVICE_KINDS = ("ResourceClaim", "DeviceClass", "ResourceSlice")


class ClusterEvent(NamedTuple):
    """A change in the cluster that is relevant to scheduling."""

    resource: str
    action: str
    old: Any
    new: Any

    @property
    def name(self) -> str:
        """The event's name as it appears in kube-scheduler's log."""
        return f"{self.resource}/{self.action}"


def get_node_events(old: NodeInfo | None, new: NodeInfo) -> list[ClusterEvent]:
    """Return the events for the changes to a node that affect scheduling."""
    if old is None or old.obj is None:
        return [ClusterEvent(NODE, ADD, None, new)]
    events = []
    if old.allocatable != new.allocatable or old.max_pods != new.max_pods:
        events.append(ClusterEvent(NODE, ALLOCATABLE, old, new))
    if old.labels != new.labels:
        events.append(ClusterEvent(NODE, LABEL, old, new))
    if old.taints != new.taints or (old.unschedulable and not new.unschedulable):
        events.append(ClusterEvent(NODE, TAINT, old, new))
    return events


def get_pod_events(resource: str, old: PodInfo, new: PodInfo) -> list[ClusterEvent]:
    """Return the events for the changes to a pod that affect scheduling."""
    events = []
    if old.labels != new.labels:
        events.append(ClusterEvent(resource, POD_LABEL, old, new))
    if old.requests != new.requests and _has_scaled_down(new, old):
        events.append(ClusterEvent(resource, SCALE_DOWN, old, new))
    if _get_generated_claims(old) != _get_generated_claims(new):
        events.append(ClusterEvent(resource, CLAIM_GENERATED, old, new))
    if resource == OWN_POD and old.tolerations != new.tolerations:
        events.append(ClusterEvent(resource, TOLERATION, old, new))
    return events


def _get_generated_claims(pod: PodInfo) -> Any:
    """Return the statuses of the ResourceClaims that were generated for a pod."""
    return get(pod.obj, "status", "resourceClaimStatuses")


def _has_scaled_down(new: PodInfo, old: PodInfo) -> bool:
    """Check whether the pod now requests less of any resource."""
    names = [name for name, _ in old.requests.items()]
    return any(new.requests.get_quantity(name) < old.requests.get_quantity(name) for name in names)
