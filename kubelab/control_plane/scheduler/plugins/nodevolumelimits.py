"""NodeVolumeLimits: enforce a node's limit on attached volumes for each CSI driver.

The limit is the driver's `allocatable.count` in the CSINode. It applies to distinct volumes: those
used by the node's pods, those still attached to it, and those that the new pod would add.

Upstream: pkg/scheduler/framework/plugins/nodevolumelimits. In-tree volume types that are migrated
to CSI are not counted.
"""

from __future__ import annotations

from kubelab.api.helpers.volumes import CLASS, get_storage_class_name
from kubelab.api.objects import Obj, get
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    SKIP,
    CycleState,
    Handle,
    Lister,
    Plugin,
    Status,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.plugins.volume_helpers import (
    PV,
    PVC,
    get_pod_claim_refs,
    uses_claim,
)

REASON = "node(s) exceed max volume count"


def get_csi_volumes(lister: Lister, pod: PodInfo) -> dict[str, str]:
    """Map the unique name of each of a pod's CSI volumes to its driver."""
    volumes: dict[str, str] = {}
    for ref in get_pod_claim_refs(pod):
        claim = lister.get(PVC, ref.key)
        if claim is None:
            continue
        volume_name = get(claim, "spec", "volumeName")
        volume = lister.get(PV, volume_name) if volume_name else None
        if volume is not None:
            source = get(volume, "spec", "csi")
            if source:
                volumes[f"{source['driver']}/{source['volumeHandle']}"] = source["driver"]
            continue
        # An unbound claim will get a volume from the provisioner of its class.
        storage_class = lister.get(CLASS, get_storage_class_name(claim))
        if storage_class is not None:
            driver = storage_class["provisioner"]
            volumes[f"{driver}/{ref.key}"] = driver
    return volumes


class NodeVolumeLimits(Plugin):
    """Rejects nodes that would exceed a CSI driver's attachment limit."""

    name = "NodeVolumeLimits"
    events = (
        ("CSINode", cluster_events.ADD),
        ("CSINode", cluster_events.UPDATE),
        ("VolumeAttachment", cluster_events.DELETE),
        ("PersistentVolumeClaim", cluster_events.ADD),
        (cluster_events.ASSIGNED_POD, cluster_events.DELETE),
    )

    def pre_filter(self, cycle: CycleState) -> Status | None:
        return None if get_pod_claim_refs(cycle.pod) else SKIP

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        lister = cycle.handle.lister
        limits = self._get_volume_limits(lister, node.name)
        if not limits:
            return None
        added = get_csi_volumes(lister, cycle.pod)
        if not added:
            return None
        present: dict[str, str] = {}
        for other in node.pods:
            if other.volumes:
                present.update(get_csi_volumes(lister, other))
        # A volume that the node's pods already use needs no new attachment. One that is merely
        # still attached is counted separately from the new pod's.
        added = {name: driver for name, driver in added.items() if name not in present}
        for attachment in lister.list("storage.k8s.io/v1/VolumeAttachment"):
            spec = attachment["spec"]
            volume = lister.get(PV, get(spec, "source", "persistentVolumeName", default=""))
            source = get(volume, "spec", "csi") if volume else None
            if spec["nodeName"] == node.name and source:
                present[f"{source['driver']}/{source['volumeHandle']}"] = source["driver"]
        for driver, limit in limits.items():
            new_count = sum(1 for other in added.values() if other == driver)
            attached_count = sum(1 for other in present.values() if other == driver)
            if new_count and attached_count + new_count > limit:
                numbers = Obj(driver=driver, has=attached_count, adds=new_count, limit=limit)
                return unschedulable(REASON, detail=numbers)
        return None

    @staticmethod
    def _get_volume_limits(lister: Lister, node: str) -> dict[str, int]:
        csi_node = lister.get("storage.k8s.io/v1/CSINode", node)
        drivers = get(csi_node, "spec", "drivers", default=()) if csi_node else ()
        return {
            driver["name"]: driver["allocatable"]["count"]
            for driver in drivers
            if get(driver, "allocatable", "count") is not None
        }

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == "PersistentVolumeClaim":
            return uses_claim(pod, event.new)
        if event.resource == cluster_events.ASSIGNED_POD:
            return bool(get_pod_claim_refs(event.old))
        if event.resource == "CSINode" and event.old is not None:
            before, after = get_limits_by_driver(event.old), get_limits_by_driver(event.new)
            return any(count > before.get(name, 0) for name, count in after.items())
        if event.resource == "VolumeAttachment":
            return any(not ref.ephemeral for ref in get_pod_claim_refs(pod))
        return True


def get_limits_by_driver(csi_node: Obj) -> dict[str, int]:
    """Return each driver's volume limit on a node, with 0 if it has none."""
    drivers = get(csi_node, "spec", "drivers", default=())
    return {driver["name"]: get(driver, "allocatable", "count", default=0) for driver in drivers}
