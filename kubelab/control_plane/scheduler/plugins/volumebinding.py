"""VolumeBinding: place a pod where its volumes are available or can be provisioned.

The volume of a bound claim must be accessible from the node. A WaitForFirstConsumer claim takes the
smallest suitable volume on the node, or has one provisioned there. That choice is written once the
node is selected, and the pod is bound only after its claims are. An unbound claim with immediate
binding keeps the pod pending. The score prefers the node where the waiting claims would leave the
most storage free, in its volumes or in its CSIStorageCapacity.

Upstream: pkg/scheduler/framework/plugins/volumebinding.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from kubelab.api import quantity
from kubelab.api.helpers.volumes import (
    CLASS,
    NO_PROVISIONER,
    SELECTED_NODE,
    get_capacity_bytes,
    get_requested_bytes,
    get_storage_class_name,
    is_topology_allowed,
)
from kubelab.api.objects import EMPTY, Obj, freeze, get
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    SKIP,
    UNRESOLVABLE,
    CycleState,
    Handle,
    Lister,
    PendingPatch,
    Plugin,
    Status,
    unresolvable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.selectors import (
    parse_label_selector,
    selector_matches,
)
from kubelab.control_plane.scheduler.plugins.noderesourcesfit import (
    compute_weighted_mean,
    interpolate,
)
from kubelab.control_plane.scheduler.plugins.volume_helpers import (
    PV,
    PVC,
    find_matching_volume,
    fits_node,
    get_pod_claim_refs,
    is_bound,
    is_delay_binding_mode,
    is_owned_by_pod,
    uses_claim,
)

REASON_IMMEDIATE = "pod has unbound immediate PersistentVolumeClaims"
REASON_NODE = "node(s) didn't match PersistentVolume's node affinity"
REASON_BIND = "node(s) didn't find available persistent volumes to bind"
REASON_SPACE = "node(s) did not have enough free storage"
REASON_MISSING = "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)"


# The kinds whose changes may make a pod schedulable.
SUBSCRIBED_KINDS = tuple(kind for kind in cluster_events.VOLUME_KINDS if kind != "VolumeAttachment")
# The annotation that lists the in-tree plugins that a node has migrated to CSI.
MIGRATED = "storage.alpha.kubernetes.io/migrated-plugins"
# The score for each percentage of the storage that the claims would use.
DEFAULT_SHAPE = ({"utilization": 0, "score": 10}, {"utilization": 100, "score": 0})


class PodVolumeClaims(NamedTuple):
    """A pod's bound claims, and its claims with delayed binding from smallest to largest."""

    bound: tuple[Obj, ...]
    delayed: tuple[Obj, ...]


class BindingPlan(NamedTuple):
    """The volumes to bind and the claims to provision for the delayed claims on one node."""

    bindings: tuple[tuple[Obj, Obj], ...]
    provisions: tuple[Obj, ...]


NOTHING_TO_DO = BindingPlan((), ())


class BindingConflict(NamedTuple):
    """The claim that cannot be satisfied on a node, and the reason."""

    reason: str
    claim: Obj


def _locate(volume: Obj) -> Obj:
    """Return the detail of a rejection by a volume's node affinity."""
    required = get(volume, "spec", "nodeAffinity", "required")
    return Obj(volume=volume["metadata"]["name"], volume_affinity=required)


class VolumeBinding(Plugin):
    """Checks a pod's bound claims, and binds those with delayed binding."""

    name = "VolumeBinding"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.LABEL),
        *((kind, cluster_events.ADD) for kind in SUBSCRIBED_KINDS if kind != "CSIDriver"),
        *((kind, cluster_events.UPDATE) for kind in SUBSCRIBED_KINDS),
    )

    def __init__(self, args: Obj = EMPTY) -> None:
        super().__init__(args)
        self.shape = tuple(
            (point.get("utilization", 0), point.get("score", 0) * 10)
            for point in args.get("shape") or DEFAULT_SHAPE
        )

    def pre_filter(self, cycle: CycleState) -> Status | None:
        lister = cycle.handle.lister
        claims = []
        for ref in get_pod_claim_refs(cycle.pod):
            claim = lister.get(PVC, ref.key)
            problem = self._check_claim(claim, ref.name, ephemeral=ref.ephemeral)
            if claim and ref.ephemeral and not problem and not is_owned_by_pod(claim, cycle.pod):
                owner = cycle.pod.key
                problem = f"PVC {ref.key} was not created for pod {owner} (pod is not owner)"
            if claim is None or problem:
                return unresolvable(problem)
            claims.append(claim)
        if not claims:
            return SKIP
        bound = [claim for claim in claims if is_bound(claim)]
        delayed = []
        for claim in claims:
            if is_bound(claim):
                continue
            if get(claim, "spec", "volumeName") or not is_delay_binding_mode(lister, claim):
                return unresolvable(REASON_IMMEDIATE)
            delayed.append(claim)
        cycle.state[self.name] = PodVolumeClaims(
            tuple(bound), tuple(sorted(delayed, key=get_requested_bytes))
        )
        return None

    @staticmethod
    def _check_claim(claim: Obj | None, name: str, *, ephemeral: bool) -> str:
        if claim is None:
            if ephemeral:
                return (
                    "waiting for ephemeral volume controller to create the "
                    f'persistentvolumeclaim "{name}"'
                )
            return f'persistentvolumeclaim "{name}" not found'
        if get(claim, "status", "phase") == "Lost":
            volume = get(claim, "spec", "volumeName", default="")
            return (
                f'persistentvolumeclaim "{name}" bound to non-existent persistentvolume "{volume}"'
            )
        if get(claim, "metadata", "deletionTimestamp"):
            return f'persistentvolumeclaim "{name}" is being deleted'
        return ""

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        lister, claims = cycle.handle.lister, cycle.state[self.name]
        reasons = []
        missing = False
        numbers: dict[str, Any] = {}
        for claim in claims.bound:
            # Only the first missing or inaccessible volume of the bound claims is reported.
            volume = lister.get(PV, get(claim, "spec", "volumeName"))
            missing = volume is None
            if volume is None or not fits_node(volume, node):
                numbers["volume"] = get(claim, "spec", "volumeName")
                if volume is not None:
                    reasons.append(REASON_NODE)
                    numbers.update(_locate(volume))
                break
        plan = self.find_pod_volumes(cycle, node)
        if isinstance(plan, BindingConflict):
            reasons.append(plan.reason)
            numbers.update(
                claim=plan.claim["metadata"]["name"], size=get_requested_bytes(plan.claim)
            )
            if plan.reason == REASON_BIND and "volume" not in numbers:
                # Record a volume that only its node affinity rules out.
                taken = cycle.handle.assumed_volumes
                volume = find_matching_volume(plan.claim, lister.list(PV), None, taken)
                if volume and not fits_node(volume, node):
                    numbers.update(_locate(volume))
        if missing:
            reasons.append(REASON_MISSING)
        return Status(UNRESOLVABLE, tuple(reasons), detail=Obj(numbers)) if reasons else None

    def find_pod_volumes(self, cycle: CycleState, node: NodeInfo) -> BindingPlan | BindingConflict:
        """Plan the binding of the delayed claims on a node, or return why it is impossible."""
        delayed = cycle.state[self.name].delayed
        if not delayed:
            return NOTHING_TO_DO
        lister = cycle.handle.lister
        volumes = lister.list(PV)
        taken = dict(cycle.handle.assumed_volumes)
        bindings, provisions = [], []
        for claim in delayed:
            selected_node = get(claim, "metadata", "annotations", SELECTED_NODE)
            if selected_node:
                if selected_node != node.name:
                    return BindingConflict(REASON_BIND, claim)
                provisions.append(claim)
                continue
            volume = find_matching_volume(claim, volumes, node, taken)
            if volume is None:
                provisions.append(claim)
            else:
                taken[volume["metadata"]["name"]] = cycle.pod.key
                bindings.append((volume, claim))
        for claim in provisions:
            reason = _check_volume_provisioning(lister, claim, node)
            if reason:
                return BindingConflict(reason, claim)
        return BindingPlan(tuple(bindings), tuple(provisions))

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> Status | None:
        # Upstream gives every node zero points instead, which leads to the same totals.
        is_scored = self.name in cycle.state and any(self._sum_storage(cycle, one) for one in nodes)
        return None if is_scored else SKIP

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        if self.name not in cycle.state:
            return 0
        percentages = [
            min(100, requested * 100 // capacity) if capacity else 100
            for requested, capacity in self._sum_storage(cycle, node).values()
        ]
        return compute_weighted_mean([(interpolate(self.shape, one), 1) for one in percentages])

    def _sum_storage(self, cycle: CycleState, node: NodeInfo) -> dict[str, tuple[int, int]]:
        """Return the bytes that the waiting claims request and that a node offers, by class."""
        plan = self.find_pod_volumes(cycle, node)
        if isinstance(plan, BindingConflict):
            return {}
        storage: dict[str, tuple[int, int]] = {}
        for volume, claim in plan.bindings:
            name = get_storage_class_name(claim)
            requested, capacity = storage.get(name, (0, 0))
            requested += get_requested_bytes(claim)
            storage[name] = requested, capacity + get_capacity_bytes(volume)
        # As upstream, storage that has yet to be provisioned counts only if no volume matches.
        for claim in () if plan.bindings else plan.provisions:
            name = get_storage_class_name(claim)
            if pool := _find_capacity(cycle.handle.lister, claim, node):
                requested = storage.get(name, (0, 0))[0] + get_requested_bytes(claim)
                storage[name] = requested, quantity.to_whole_units(pool.get("capacity") or "0")
        return storage

    def reserve(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        """Reserve the chosen volumes, so that no other pod takes them."""
        if self.name in cycle.state:
            plan = self.find_pod_volumes(cycle, node)
            if isinstance(plan, BindingConflict):
                return unresolvable(plan.reason)
            for volume, _ in plan.bindings:
                cycle.handle.assumed_volumes[volume["metadata"]["name"]] = cycle.pod.key
            cycle.state[self.name + "/plan"] = plan
        return None

    def unreserve(self, handle: Handle, pod: PodInfo) -> None:
        """Release the volumes that were reserved for a pod."""
        assumed = handle.assumed_volumes
        for volume in [name for name, key in assumed.items() if key == pod.key]:
            del assumed[volume]

    def pre_bind(
        self, cycle: CycleState, node: NodeInfo
    ) -> tuple[list[PendingPatch], list[str]] | None:
        """Return the writes that bind or provision the volumes, and the claims to wait for."""
        plan: BindingPlan | None = cycle.state.get(self.name + "/plan")
        if plan is None or not (plan.bindings or plan.provisions):
            return None
        writes, waits_for = [], []
        for volume, claim in plan.bindings:
            meta = claim["metadata"]
            owner = {
                "kind": "PersistentVolumeClaim",
                "apiVersion": "v1",
                "namespace": meta["namespace"],
                "name": meta["name"],
                "uid": meta["uid"],
                "resourceVersion": meta["resourceVersion"],
            }
            metadata = {"annotations": {"pv.kubernetes.io/bound-by-controller": "yes"}}
            patch = freeze({"metadata": metadata, "spec": {"claimRef": owner}})
            writes.append(PendingPatch(PV, "", volume["metadata"]["name"], patch))
            waits_for.append(f"{meta['namespace']}/{meta['name']}")
        for claim in plan.provisions:
            meta = claim["metadata"]
            patch = freeze({"metadata": {"annotations": {SELECTED_NODE: node.name}}})
            writes.append(PendingPatch(PVC, meta["namespace"], meta["name"], patch))
            waits_for.append(f"{meta['namespace']}/{meta['name']}")
        return writes, waits_for

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == "PersistentVolumeClaim":
            return uses_claim(pod, event.new)
        rule = UPDATE_HINTS.get(event.resource)
        return rule is None or event.old is None or rule(event.old, event.new)


def _has_topology_changed(old: Obj, new: Obj) -> bool:
    """Check whether a class's allowedTopologies have changed."""
    return bool(old.get("allowedTopologies") != new.get("allowedTopologies"))


def _has_migration_changed(old: Obj, new: Obj) -> bool:
    """Check whether a node's list of migrated plugins has changed."""
    before, after = (get(obj, "metadata", "annotations", MIGRATED) for obj in (old, new))
    return bool(before != after)


def _is_capacity_tracking_disabled(old: Obj, new: Obj) -> bool:
    """Check whether a driver has turned off storage capacity tracking."""
    before, after = (get(obj, "spec", "storageCapacity") for obj in (old, new))
    return bool(before) and not after


def _has_capacity_increased(old: Obj, new: Obj) -> bool:
    """Check whether the maximum volume size has increased."""
    before, after = get_max_volume_bytes(old), get_max_volume_bytes(new)
    return after is not None and (before is None or after > before)


# Tests for whether an update may help. For other kinds, every update may.
UPDATE_HINTS = {
    "StorageClass": _has_topology_changed,
    "CSINode": _has_migration_changed,
    "CSIDriver": _is_capacity_tracking_disabled,
    "CSIStorageCapacity": _has_capacity_increased,
}


def get_max_volume_bytes(capacity: Obj) -> int | None:
    """Return the largest volume size that a CSIStorageCapacity allows, in bytes."""
    size_limit = capacity.get("maximumVolumeSize") or capacity.get("capacity")
    return None if size_limit is None else quantity.to_whole_units(size_limit)


def _check_volume_provisioning(lister: Lister, claim: Obj, node: NodeInfo) -> str:
    """Return why a claim cannot be provisioned on a node, or "" if it can."""
    storage_class = lister.get(CLASS, get_storage_class_name(claim))
    if storage_class is None:
        return REASON_BIND
    provisioner = storage_class.get("provisioner") or NO_PROVISIONER
    if provisioner == NO_PROVISIONER or not is_topology_allowed(storage_class, node.labels):
        return REASON_BIND
    if _is_capacity_tracked(lister, claim) and _find_capacity(lister, claim, node) is None:
        return REASON_SPACE
    return ""


def _is_capacity_tracked(lister: Lister, claim: Obj) -> bool:
    """Check whether the driver of a claim's class publishes its free storage."""
    provisioner = get(lister.get(CLASS, get_storage_class_name(claim)), "provisioner", default="")
    driver = lister.get("storage.k8s.io/v1/CSIDriver", provisioner)
    return bool(get(driver, "spec", "storageCapacity"))


def _find_capacity(lister: Lister, claim: Obj, node: NodeInfo) -> Obj | None:
    """Return the first CSIStorageCapacity that has room for a claim on a node."""
    if not _is_capacity_tracked(lister, claim):
        return None
    size = get_requested_bytes(claim)
    for entry in lister.list("storage.k8s.io/v1/CSIStorageCapacity"):
        if entry.get("storageClassName") != get_storage_class_name(claim):
            continue
        size_limit = get_max_volume_bytes(entry)
        if size_limit is None or size_limit < size:
            continue
        if selector_matches(parse_label_selector(entry.get("nodeTopology")), node.labels):
            return entry
    return None
