"""The scheduler's informer event handlers.

A pod with a node goes into the cache, and a pod without one goes into the queue. Each change is
converted to the cluster events that may requeue rejected pods. Changes that do not affect
scheduling, such as heartbeats and most status updates, are ignored.

Upstream: pkg/scheduler/eventhandlers.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.client.informer import Informer
from kubelab.api.helpers.devices import CLAIM, CLASS, SLICE
from kubelab.api.objects import EMPTY, Obj, get, key_of, name_of
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cluster_events import (
    ClusterEvent,
    get_node_events,
    get_pod_events,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo, parse_pod
from kubelab.control_plane.scheduler.plugins.dynamicresources import DynamicResources
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.control_plane.scheduler.scheduler import Scheduler

# The kinds that the scheduler watches, each with the name of its handler.
KINDS = {
    "v1/Node": "on_node",
    "v1/Namespace": "",
    "v1/Service": "",
    "v1/ReplicationController": "",
    "apps/v1/ReplicaSet": "",
    "apps/v1/StatefulSet": "",
    "policy/v1/PodDisruptionBudget": "",
    "v1/PersistentVolume": "on_volume_object",
    "v1/PersistentVolumeClaim": "on_volume_object",
    "storage.k8s.io/v1/StorageClass": "on_volume_object",
    "storage.k8s.io/v1/CSINode": "on_volume_object",
    "storage.k8s.io/v1/CSIDriver": "on_volume_object",
    "storage.k8s.io/v1/CSIStorageCapacity": "on_volume_object",
    "storage.k8s.io/v1/VolumeAttachment": "on_volume_object",
    "v1/Pod": "on_pod",
}
# The kinds that it starts watching when the first pod claims devices.
DEVICE_KINDS = (CLASS, SLICE, CLAIM)
# A finished pod uses no resources, so the API server reports it to the scheduler as deleted.
POD_SELECTOR = "status.phase!=Succeeded,status.phase!=Failed"


class InformerLister:
    """Reads objects from the scheduler's informers."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.informers: dict[str, Informer] = {}

    def get(self, kind: str, key: str) -> Obj | None:
        """Return the object with this key, or None."""
        informer = self.informers.get(kind)
        return informer.store.get(key) if informer is not None else None

    def list(self, kind: str, namespace: str = "") -> list[Obj]:
        """Return all objects of a kind, or those in one namespace."""
        informer = self.informers.get(kind)
        return informer.list(namespace) if informer is not None else []


class EventHandlers:
    """The handlers for the scheduler's informers."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler

    def watch(self, kind: str, handler: str = "") -> None:
        """Start an informer for a kind, and subscribe its handler."""
        scheduler = self.scheduler
        informer = scheduler.inform(kind, selector=POD_SELECTOR if kind == "v1/Pod" else "")
        scheduler.lister.informers[kind] = informer
        handler = handler or KINDS[kind]
        if handler:
            informer.add_event_handler(f"events.{handler}")

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Update the cache for a node change, and requeue the pods that it may help."""
        scheduler = self.scheduler
        if new is None:
            name = name_of(old)
            removed = scheduler.cache.get(name)
            scheduler.cache.remove_node(name)
            if removed is not None:
                scheduler.wake(
                    ClusterEvent(cluster_events.NODE, cluster_events.DELETE, removed, None)
                )
            return
        if old is not None and not _has_node_changed(old, new):
            return
        before = scheduler.cache.nodes.get(name_of(new))
        after = scheduler.cache.set_node(new)
        for event in get_node_events(before, after):
            scheduler.wake(event)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Update the cache or the queue for a pod change."""
        if new is None:
            if old is not None:
                self._delete_pod(key_of(old))
            return
        if new["spec"].get("resourceClaims") and CLAIM not in self.scheduler.lister.informers:
            for kind in DEVICE_KINDS:
                self.watch(kind, "on_device_object")
        if old is not None and old["metadata"].get("uid") != new["metadata"].get("uid"):
            # The pod was recreated with the same name, and the deletion was missed.
            self._delete_pod(key_of(old))
            old = None
        if new["spec"].get("nodeName"):
            self._update_pod_in_cache(old, new)
        else:
            self._update_pod_in_queue(old, new)

    def _delete_pod(self, key: str) -> None:
        scheduler = self.scheduler
        scheduler.queue.remove(key)
        scheduler.binder.abandon(key)
        scheduler.release(Subject("Pod", key))
        nominated = scheduler.nominator.find(key)
        scheduler.nominator.remove(key)
        pod = scheduler.cache.remove_pod(key)
        if pod is not None:
            scheduler.wake(
                ClusterEvent(cluster_events.ASSIGNED_POD, cluster_events.DELETE, pod, None)
            )
        elif nominated is not None:
            self._on_nomination_released(nominated)

    def _on_nomination_released(self, pod: PodInfo) -> None:
        """Requeue the pods that a nomination was blocking: those of equal or lower priority."""
        event = ClusterEvent(cluster_events.ASSIGNED_POD, cluster_events.DELETE, pod, None)
        self.scheduler.wake(event, pod.priority)

    def _update_pod_in_cache(self, old: Obj | None, new: Obj) -> None:
        """Add or update a bound pod in the cache."""
        scheduler = self.scheduler
        cache, key = scheduler.cache, key_of(new)
        cached = cache.pods.get(key)
        is_new = cached is None or key in cache.assumed
        if not is_new and old is not None and not _has_pod_changed(old, new):
            return
        pod = cached
        if pod is None or pod.node != new["spec"]["nodeName"] or _has_pod_changed(pod.obj, new):
            pod = parse_pod(new)
        if cached is None or not cache.confirm_pod(pod):
            cache.add_pod(pod)
        if is_new:
            scheduler.queue.remove(key)
            scheduler.nominator.remove(key)
            scheduler.release(Subject("Pod", key))
            scheduler.wake(ClusterEvent(cluster_events.ASSIGNED_POD, cluster_events.ADD, None, pod))
        elif cached is not None:
            for event in get_pod_events(cluster_events.ASSIGNED_POD, cached, pod):
                scheduler.wake(event)

    def _update_pod_in_queue(self, old: Obj | None, new: Obj) -> None:
        """Add or update an unscheduled pod in the queue."""
        scheduler = self.scheduler
        queue, key = scheduler.queue, key_of(new)
        if key in scheduler.cache.assumed:
            if get(new, "metadata", "deletionTimestamp"):
                # The pod will never be bound, so release the resources that it was assumed to use.
                removed = scheduler.cache.forget_pod(key)
                scheduler.binder.on_pod_deleting(key)
                scheduler.wake(
                    ClusterEvent(cluster_events.ASSIGNED_POD, cluster_events.DELETE, removed, None)
                )
            return
        scheduler_name = new["spec"].get("schedulerName") or "default-scheduler"
        if scheduler_name not in scheduler.profiles:
            return
        gates = [gate["name"] for gate in new["spec"].get("schedulingGates") or ()]
        if gates and scheduler.program == "kube-scheduler":
            scheduler.hold(Subject("Pod", key), Reason.SCHEDULING_GATES, gates=gates)
        elif get(old, "spec", "schedulingGates"):
            scheduler.release(Subject("Pod", key))
        queued = queue.pods.get(key)
        if queued is None:
            pod = parse_pod(new)
            self._sync_nomination(pod, old, new)
            if queue.add(pod, scheduler.now):
                scheduler.request_cycle(pod.key)
            return
        if old is not None and not _has_pod_changed(old, new):
            queued.pod = queued.pod._replace(obj=new)
            self._sync_nomination(queued.pod, old, new)
            return
        pod, before = parse_pod(new), queued.pod
        self._sync_nomination(pod, old, new)
        if queue.update(pod, get_pod_events(cluster_events.OWN_POD, before, pod), scheduler.now):
            scheduler.request_cycle(pod.key)

    def _sync_nomination(self, pod: PodInfo, old: Obj | None, new: Obj) -> None:
        """Update the nominator when nominatedNodeName is set or cleared in a pod's status."""
        nominator = self.scheduler.nominator
        before, after = (
            ((pod or EMPTY).get("status") or EMPTY).get("nominatedNodeName") or ""
            for pod in (old, new)
        )
        if after and (nominator.node_of.get(pod.key) is None or before != after):
            nominator.add(pod, after)
        elif before and not after and nominator.node_of.get(pod.key) == before:
            nominator.remove(pod.key)
        else:
            nominator.update(pod)
        if before and before != after:
            self._on_nomination_released(pod)

    def on_volume_object(self, old: Obj | None, new: Obj | None) -> None:
        """Requeue the pods that a change to a storage object may help."""
        scheduler = self.scheduler
        obj = new or old
        assert obj is not None
        kind = obj["kind"]
        action = cluster_events.UPDATE
        if old is None:
            action = cluster_events.ADD
        elif new is None:
            action = cluster_events.DELETE
        if kind == "PersistentVolumeClaim":
            scheduler.binder.on_claim_changed()
        if kind == "PersistentVolume" and get(obj, "spec", "claimRef"):
            scheduler.handle.assumed_volumes.pop(name_of(obj), None)
        scheduler.wake(ClusterEvent(kind, action, old, new))

    def on_device_object(self, old: Obj | None, new: Obj | None) -> None:
        """Handle a change to a ResourceClaim, DeviceClass or ResourceSlice."""
        scheduler, obj = self.scheduler, new or old
        assert obj is not None
        if obj["kind"] == "ResourceSlice":
            scheduler.handle.devices.on_slice_changed(old, new)
        elif obj["kind"] == "ResourceClaim":
            scheduler.handle.devices.on_claim_changed(old, new)
        if new is not None:
            action = cluster_events.ADD if old is None else cluster_events.UPDATE
            scheduler.wake(ClusterEvent(obj["kind"], action, old, new))

    def on_devices_synced(self) -> None:
        """Activate the pods that were only waiting for the device informers to sync."""
        scheduler = self.scheduler
        devices = scheduler.handle.devices
        if devices.known or CLAIM not in scheduler.lister.informers:
            return
        devices.known = True
        for key in list(scheduler.queue.unschedulable):
            is_gated = scheduler.queue.pods[key].gate == DynamicResources.name
            if is_gated and scheduler.queue.activate(key, scheduler.now):
                scheduler.request_cycle(key)


def _has_node_changed(old: Obj, new: Obj) -> bool:
    """Check whether any node field that affects scheduling has changed."""
    return (
        old.get("spec") != new.get("spec")
        or old["metadata"].get("labels") != new["metadata"].get("labels")
        or get(old, "status", "allocatable") != get(new, "status", "allocatable")
        or get(old, "status", "images") != get(new, "status", "images")
    )


def _has_pod_changed(old: Obj, new: Obj) -> bool:
    """Check whether any pod field that affects scheduling has changed, ignoring the binding."""
    before, after = old["metadata"], new["metadata"]
    spec, now = old["spec"], new["spec"]
    if "nodeName" in now and "nodeName" not in spec:
        spec = {**spec, "nodeName": now["nodeName"]}
    return bool(
        (spec is not now and spec != now)
        or before.get("labels") != after.get("labels")
        or before.get("deletionTimestamp") != after.get("deletionTimestamp")
        or before.get("ownerReferences") != after.get("ownerReferences")
        or _get_allocation_status(old) != _get_allocation_status(new)
    )


def _get_allocation_status(pod: Obj) -> tuple[Any, ...]:
    """Return a pod's claim statuses and allocated resources, which lag the spec during a resize."""
    status = pod.get("status") or EMPTY
    if "containerStatuses" not in status and "resourceClaimStatuses" not in status:
        return None, None
    statuses = status.get("containerStatuses") or ()
    containers = [
        (row["name"], row.get("allocatedResources"), row.get("resources"))
        for row in statuses
        if row.get("allocatedResources") or row.get("resources")
    ]
    pod_level = status.get("allocatedResources") if pod["spec"].get("resources") else None
    return status.get("resourceClaimStatuses"), pod_level, *containers
