"""VolumeRestrictions: enforce the limits on sharing disks and claims between pods.

Pods on a node can share a GCE disk, iSCSI target or RBD image only if both use it read-only, and
can never share an AWS EBS volume. A claim with the access mode ReadWriteOncePod can be used by only
one pod in the cluster.

Upstream: pkg/scheduler/framework/plugins/volumerestrictions.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api.objects import Obj, get
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    SKIP,
    CycleState,
    Handle,
    Plugin,
    Status,
    unresolvable,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.pod_info import DISKS, PodInfo
from kubelab.control_plane.scheduler.plugins.volume_helpers import (
    PVC,
    READ_WRITE_ONCE_POD,
    get_pod_claim_refs,
)

REASON_DISK = "node(s) had no available disk"
REASON_ONE_POD = (
    "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode "
    "already in-use by another pod"
)


def is_volume_conflict(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Check whether two volumes refer to the same disk in a way that cannot be shared."""
    for source in DISKS:
        own_source, theirs = one.get(source), other.get(source)
        if not own_source or not theirs:
            continue
        read_only = bool(own_source.get("readOnly") and theirs.get("readOnly"))
        if source == "awsElasticBlockStore":
            return bool(own_source["volumeID"] == theirs["volumeID"])
        if source == "gcePersistentDisk":
            return own_source["pdName"] == theirs["pdName"] and not read_only
        if source == "iscsi":
            return own_source["iqn"] == theirs["iqn"] and not read_only
        shared = any(one in theirs.get("monitors", ()) for one in own_source.get("monitors", ()))
        same = (own_source.get("pool") or "rbd", own_source["image"]) == (
            theirs.get("pool") or "rbd",
            theirs["image"],
        )
        return shared and same and not read_only
    return False


class VolumeRestrictions(Plugin):
    """Rejects nodes if a disk or claim that the pod needs exclusively is in use."""

    name = "VolumeRestrictions"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.ASSIGNED_POD, cluster_events.DELETE),
        ("PersistentVolumeClaim", cluster_events.ADD),
    )

    def pre_filter(self, cycle: CycleState) -> Status | None:
        pod = cycle.pod
        if not pod.volumes:
            return SKIP
        exclusive = []
        for ref in get_pod_claim_refs(pod):
            if ref.ephemeral:
                continue
            claim = cycle.handle.lister.get(PVC, ref.key)
            if claim is None:
                return unresolvable(f'persistentvolumeclaim "{ref.name}" not found')
            if READ_WRITE_ONCE_POD in get(claim, "spec", "accessModes", default=()):
                exclusive.append(ref.key)
        used: dict[str, None] = {}
        if exclusive:
            for node in cycle.nodes:
                for other in node.pods:
                    used.update(dict.fromkeys(_get_claims_used_by(other, exclusive)))
        uses = len(used)
        disks = any(volume.get(source) for volume in pod.volumes for source in DISKS)
        if not disks and not uses:
            return SKIP
        cycle.state[self.name] = (tuple(exclusive), uses)
        return None

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        for volume in cycle.pod.volumes:
            for other in node.pods:
                if any(is_volume_conflict(volume, theirs) for theirs in other.volumes):
                    return unschedulable(REASON_DISK, detail=Obj(used_by=other.key))
        exclusive, uses = cycle.state[self.name]
        return unschedulable(REASON_ONE_POD, detail=Obj(claim=exclusive[0])) if uses > 0 else None

    def with_pod(
        self, cycle: CycleState, state: Any, pod: PodInfo, node: NodeInfo, sign: int
    ) -> Any:
        exclusive, uses = state
        return (exclusive, uses + sign * len(_get_claims_used_by(pod, exclusive)))

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        own = {ref.key for ref in get_pod_claim_refs(pod)}
        if event.resource == "PersistentVolumeClaim":
            meta = event.new["metadata"]
            return f"{meta['namespace']}/{meta['name']}" in own
        if event.resource == cluster_events.ASSIGNED_POD:
            if any(ref.key in own for ref in get_pod_claim_refs(event.old)):
                return True
            return any(is_volume_conflict(a, b) for a in pod.volumes for b in event.old.volumes)
        return True


def _get_claims_used_by(pod: PodInfo, claims: Any) -> list[str]:
    """Return those of `claims` that a pod uses."""
    if not pod.volumes:
        return []
    return [ref.key for ref in get_pod_claim_refs(pod) if ref.key in claims and not ref.ephemeral]
