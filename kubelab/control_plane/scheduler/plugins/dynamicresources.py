"""DynamicResources: place a pod where its claimed devices are or can be allocated.

An allocated claim restricts the pod to the nodes that can access its devices. For any other claim,
the node must have suitable free devices (`../dra/allocator.py`). Once a node is chosen, the devices
are reserved in memory. Before the pod is bound, they are written to the claim's status, with the
pod in `reservedFor`. A pod is not queued until its claims exist.

Upstream: pkg/scheduler/framework/plugins/dynamicresources. Extended resources backed by device
classes and binding conditions are not simulated.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from typing import Any, NamedTuple

from kubelab.api.helpers import devices
from kubelab.api.helpers.devices import CLAIM, CLASS, FINALIZER, ClaimError
from kubelab.api.helpers.nodeaffinity import NodeTerm, any_term_matches, parse_node_terms
from kubelab.api.objects import NOTHING, Obj, freeze, get, key_of, name_of, namespace_of, uid_of
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.dra.allocator import (
    AllocationError,
    Allocator,
    SearchLimitExceeded,
)
from kubelab.control_plane.scheduler.framework.interface import (
    ERROR,
    SKIP,
    CycleState,
    Handle,
    PendingPatch,
    Plugin,
    Status,
    default_normalize_score,
    unresolvable,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.preemption.post_filter import Nomination
from kubelab.sim.kernel import format_timestamp

REASON_CANNOT_ALLOCATE = "cannot allocate all claims"
REASON_NOT_AVAILABLE = "resourceclaim not available on the node"
REASON_TIMEOUT = "timed out trying to allocate devices"
# The maximum length of a firstAvailable list, and the score of its first entry.
MAX_SUBREQUESTS = 8


class PodResourceClaims(NamedTuple):
    """A pod's allocated claims and their node selectors (`ready`), and the rest (`open`).

    `found` has the candidate allocations by node, and `elsewhere` names the claims that were
    unavailable on some node.
    """

    ready: tuple[tuple[Obj, tuple[NodeTerm, ...] | None], ...]
    open: tuple[Obj, ...]
    found: dict[str, list[Obj]]
    elsewhere: dict[str, None]


def get_pod_resource_claims(handle: Handle, pod: Obj) -> list[Obj]:
    """Return a pod's claims. Raises ClaimError if one cannot be used yet."""
    claims = []
    for use in devices.iter_claims(pod):
        claim = handle.lister.get(CLAIM, use.key(pod))
        if claim is None:
            raise ClaimError(f'resourceclaim.resource.k8s.io "{use.name}" not found')
        if claim["metadata"].get("deletionTimestamp"):
            raise ClaimError(f'resourceclaim "{use.name}" is being deleted')
        if use.made:
            devices.check_owner(pod, claim)
        claims.append(claim)
    return claims


class DynamicResources(Plugin):
    """Allocates devices for a pod's ResourceClaims."""

    name = "DynamicResources"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.LABEL),
        (cluster_events.NODE, cluster_events.ALLOCATABLE),
        (cluster_events.OWN_POD, cluster_events.CLAIM_GENERATED),
        *(
            (kind, action)
            for kind in cluster_events.DEVICE_KINDS
            for action in cluster_events.ADD_OR_UPDATE
        ),
    )

    def pre_enqueue(self, handle: Handle, pod: PodInfo) -> Status | None:
        if not pod.obj["spec"].get("resourceClaims"):
            return None
        if not handle.devices.known:
            return unresolvable("waiting for the first list of claims and devices")
        try:
            get_pod_resource_claims(handle, pod.obj)
        except ClaimError as error:
            return unresolvable(str(error))
        return None

    def pre_filter(self, cycle: CycleState) -> Status | None:
        cycle.state[self.name] = ()
        pod, handle = cycle.pod.obj, cycle.handle
        if not pod["spec"].get("resourceClaims"):
            return SKIP
        try:
            claims = get_pod_resource_claims(handle, pod)
        except ClaimError as error:
            return unresolvable(str(error))
        if not claims:
            return SKIP
        ready, unallocated = [], []
        for claim in claims:
            allocation = devices.get_allocation(claim)
            if allocation is not None:
                if not devices.can_be_reserved(claim) and not devices.is_reserved(claim, pod):
                    return unresolvable("resourceclaim in use")
                ready.append((claim, parse_node_terms(allocation.get("nodeSelector"))))
                continue
            if key_of(claim) in handle.devices.pending:
                text = f"resource claim {key_of(claim)} is in the process of being allocated"
                return unresolvable(text)
            missing = self._check_device_classes(handle, claim)
            if missing:
                return unresolvable(missing)
            unallocated.append(claim)
        cycle.state[self.name] = PodResourceClaims(tuple(ready), tuple(unallocated), {}, {})
        return None

    @staticmethod
    def _check_device_classes(handle: Handle, claim: Obj) -> str:
        """Return a message for the first request whose device class does not exist, or ""."""
        for request in get(claim, "spec", "devices", "requests", default=NOTHING):
            name, exactly = request["name"], request.get("exactly")
            alternatives = (
                [(name, exactly)]
                if exactly is not None
                else [(f"{name}/{row['name']}", row) for row in request.get("firstAvailable") or ()]
            )
            for qualified, alternative in alternatives:
                if handle.lister.get(CLASS, alternative["deviceClassName"]) is None:
                    class_name = alternative["deviceClassName"]
                    return f"request {qualified}: device class {class_name} does not exist"
        return ""

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        claims: PodResourceClaims = cycle.state[self.name]
        handle = cycle.handle
        elsewhere = [
            name_of(claim)
            for claim, terms in claims.ready
            if terms is not None and not any_term_matches(terms, node.labels, node.name)
        ]
        if claims.open:
            try:
                search = Allocator(handle, node, claims.open)
                allocations = search.run()
                if allocations is None:
                    return unresolvable(REASON_CANNOT_ALLOCATE, detail=search.describe_shortage())
            except SearchLimitExceeded:
                return unresolvable(REASON_TIMEOUT)
            except AllocationError as error:
                return Status(ERROR, (str(error),))
            claims.found[node.name] = allocations
        if elsewhere:
            claims.elsewhere.update(dict.fromkeys(elsewhere))
            return unresolvable(REASON_NOT_AVAILABLE, detail=Obj(claim=elsewhere[0]))
        return None

    def local_filter(self, cycle: CycleState) -> Hashable:
        # The result depends on more than the node, so it cannot be cached.
        return None

    def post_filter(self, cycle: CycleState, statuses: Mapping[str, Status]) -> Any:
        if self.name not in cycle.state:
            return Status(ERROR, ("not found",))
        claims = cycle.state[self.name]
        if not claims:
            return unschedulable("no new claims to deallocate")
        for claim, _ in claims.ready:
            users = [row["uid"] for row in devices.get_consumers(claim)]
            if name_of(claim) in claims.elsewhere and users in ([], [uid_of(cycle.pod.obj)]):
                nothing = freeze({"allocation": None, "reservedFor": None, "devices": None})
                write = _patch_claim(claim, Obj(status=nothing), "status")
                reason = unschedulable("deallocation of ResourceClaim completed")
                return Nomination(None, status=reason, writes=(write,))
        return unschedulable("still not schedulable")

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> Status | None:
        return None

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        """Score a node by how early its allocations come in each firstAvailable list."""
        claims = cycle.state[self.name]
        if not claims:
            return 0
        total = 0
        allocations = [(claim, devices.get_allocation(claim)) for claim, _ in claims.ready]
        allocations += zip(claims.open, claims.found.get(node.name, ()), strict=False)
        for claim, allocation in allocations:
            chosen = {row["request"]: None for row in get(allocation, "devices", "results")}
            for request in get(claim, "spec", "devices", "requests", default=NOTHING):
                for position, row in enumerate(request.get("firstAvailable") or ()):
                    if f"{request['name']}/{row['name']}" in chosen:
                        total += MAX_SUBREQUESTS - position
        return total

    def local_score(self, cycle: CycleState) -> Hashable:
        return None if cycle.state[self.name] else ""

    def normalize(self, cycle: CycleState, nodes: Sequence[NodeInfo], raw: list[int]) -> list[int]:
        return default_normalize_score(raw)

    def reserve(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        """Reserve the chosen devices, so that no other pod gets them."""
        claims = cycle.state[self.name]
        if claims and claims.open:
            for claim, allocation in zip(claims.open, claims.found[node.name], strict=True):
                cycle.handle.devices.assume(key_of(claim), allocation)
        return None

    def unreserve(self, handle: Handle, pod: PodInfo) -> list[PendingPatch]:
        """Release the devices and claim reservations of a pod that was not bound."""
        writes = []
        for use in devices.list_resolved_claims(pod.obj):
            handle.devices.forget(use.key(pod.obj))
            claim = handle.lister.get(CLAIM, use.key(pod.obj))
            if claim is not None and devices.is_reserved(claim, pod.obj):
                row = {"$patch": "delete", "uid": pod.uid}
                patch = freeze({"status": {"reservedFor": [row]}})
                writes.append(_patch_claim(claim, patch, "status"))
        return writes

    def pre_bind(
        self, cycle: CycleState, node: NodeInfo
    ) -> tuple[list[PendingPatch], list[str]] | None:
        """Return the writes that allocate and reserve the claims."""
        claims = cycle.state[self.name]
        if not claims:
            return None
        pod, writes = cycle.pod.obj, []
        chosen = zip(claims.open, claims.found.get(node.name, ()), strict=False)
        for claim, allocation in [*((claim, None) for claim, _ in claims.ready), *chosen]:
            if devices.is_reserved(claim, pod):
                continue
            status: dict[str, Any] = {"reservedFor": [devices.make_consumer_reference(pod)]}
            if allocation is not None:
                allocated_at = format_timestamp(cycle.now)
                status["allocation"] = {**allocation, "allocationTimestamp": allocated_at}
                patch = freeze({"metadata": {"finalizers": [FINALIZER]}})
                writes.append(_patch_claim(claim, patch))
            writes.append(_patch_claim(claim, freeze({"status": status}), "status"))
        return writes, []

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == "Pod":
            return self.pre_enqueue(handle, pod) is None
        if event.resource != "ResourceClaim":
            return True
        try:
            used = [uid_of(claim) for claim in get_pod_resource_claims(handle, pod.obj)]
        except ClaimError:
            return False
        old, new = event.old, event.new
        if devices.get_allocation(old) is not None and devices.get_allocation(new) is None:
            # A deallocation frees devices for other claims.
            return True
        return uid_of(new) in used and (old is None or old.get("status") != new.get("status"))


def _patch_claim(claim: Obj, patch: Obj, subresource: str = "") -> PendingPatch:
    return PendingPatch(CLAIM, namespace_of(claim), name_of(claim), patch, subresource)
