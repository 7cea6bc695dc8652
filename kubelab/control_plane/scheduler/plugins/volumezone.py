"""VolumeZone: keep a pod in the zone and region of its bound volumes.

A volume's zone and region labels are compared with the node's. A label can list several values
separated by `__`. A node with none of these labels passes.

Upstream: pkg/scheduler/framework/plugins/volumezone.
"""

from __future__ import annotations

from kubelab.api.helpers.volumes import CLASS, get_storage_class_name
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import REGION_LABELS, ZONE_LABELS, NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    SKIP,
    CycleState,
    Handle,
    Plugin,
    Status,
    unresolvable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.plugins.volume_helpers import (
    PV,
    PVC,
    get_pod_claim_refs,
    uses_claim,
)

REASON = "node(s) had no available volume zone"
LABELS = (*ZONE_LABELS, *REGION_LABELS)
# The deprecated labels, mapped to their replacements.
RENAMED = {ZONE_LABELS[1]: ZONE_LABELS[0], REGION_LABELS[1]: REGION_LABELS[0]}


class VolumeZone(Plugin):
    """Rejects nodes outside the zones of a pod's bound volumes."""

    name = "VolumeZone"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.LABEL),
        ("StorageClass", cluster_events.ADD),
        ("PersistentVolumeClaim", cluster_events.ADD),
        ("PersistentVolumeClaim", cluster_events.UPDATE),
        ("PersistentVolume", cluster_events.ADD),
        ("PersistentVolume", cluster_events.UPDATE),
    )

    def pre_filter(self, cycle: CycleState) -> Status | None:
        lister = cycle.handle.lister
        zones: list[tuple[str, tuple[str, ...]]] = []
        for ref in get_pod_claim_refs(cycle.pod):
            if ref.ephemeral:
                continue
            claim = lister.get(PVC, ref.key)
            if claim is None:
                return unresolvable(f'persistentvolumeclaim "{ref.name}" not found')
            volume_name = get(claim, "spec", "volumeName")
            if not volume_name:
                problem = self._check_unbound_claim(cycle.handle, claim)
                if problem:
                    return unresolvable(problem)
                continue
            volume = lister.get(PV, volume_name)
            if volume is None:
                return unresolvable(f'persistentvolume "{volume_name}" not found')
            zones += self._get_topologies(volume)
        if not zones:
            return SKIP
        cycle.state[self.name] = tuple(zones)
        return None

    @staticmethod
    def _check_unbound_claim(handle: Handle, claim: Obj) -> str:
        name = get_storage_class_name(claim)
        if not name:
            return "PersistentVolumeClaim had no pv name and storageClass name"
        storage_class = handle.lister.get(CLASS, name)
        if storage_class is None:
            return f'storageclass.storage.k8s.io "{name}" not found'
        if not storage_class.get("volumeBindingMode"):
            return f'VolumeBindingMode not set for StorageClass "{name}"'
        if storage_class["volumeBindingMode"] == "WaitForFirstConsumer":
            return ""
        return "PersistentVolume had no name"

    @staticmethod
    def _get_topologies(volume: Obj) -> list[tuple[str, tuple[str, ...]]]:
        labels = get(volume, "metadata", "labels", default=EMPTY)
        return [(key, tuple(labels[key].split("__"))) for key in LABELS if key in labels]

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        if not any(key in node.labels for key in LABELS):
            return None
        for key, values in cycle.state[self.name]:
            node_value = node.labels.get(key, node.labels.get(RENAMED.get(key, "")))
            if node_value not in values:
                return unresolvable(REASON, detail=Obj(key=key, wants="__".join(values)))
        return None

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == "StorageClass":
            return bool(event.new.get("volumeBindingMode") == "WaitForFirstConsumer")
        if event.resource == "PersistentVolumeClaim":
            return uses_claim(pod, event.new)
        if event.resource == "PersistentVolume" and event.old is not None:
            return self._get_topologies(event.old) != self._get_topologies(event.new)
        return True
