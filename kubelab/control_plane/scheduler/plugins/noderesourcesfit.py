"""NodeResourcesFit: check that a pod's requests fit on a node, and score the node's usage.

Filter: the node must have room for one more pod, and each request must not exceed the allocatable
amount minus the requests (not the actual usage) of the pods already there. A request that exceeds
the allocatable amount itself can never fit, so preemption does not help.

Score: for each configured resource, `req` is the node's total request including this pod and `cap`
is the allocatable amount. A container without a CPU or memory request counts as 100m or 200Mi.
LeastAllocated scores `(cap - req) * 100 // cap`, and MostAllocated scores `req * 100 // cap`.
RequestedToCapacityRatio evaluates a piecewise linear function at `req * 100 // cap`. The node's
score is the weighted mean.

Upstream: pkg/scheduler/framework/plugins/noderesources (fit.go, least_allocated.go,
most_allocated.go, requested_to_capacity_ratio.go).
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from kubelab.api.objects import EMPTY, Obj, get
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    MAX_SCORE,
    UNRESOLVABLE,
    UNSCHEDULABLE,
    CycleState,
    Handle,
    Plugin,
    Status,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.resources import NONE, Resources

LEAST_ALLOCATED = "LeastAllocated"
MOST_ALLOCATED = "MostAllocated"
REQUESTED_TO_CAPACITY_RATIO = "RequestedToCapacityRatio"
STANDARD_RESOURCES = ("cpu", "memory", "ephemeral-storage")


def is_extended(resource: str) -> bool:
    """Check whether a resource is an extended one outside kubernetes.io, such as a vendor's GPU."""
    native = "/" not in resource or "kubernetes.io/" in resource
    return not native and not resource.startswith("requests.")


class NodeResourcesFit(Plugin):
    """Compares a pod's requests with the free capacity of nodes."""

    name = "NodeResourcesFit"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.ALLOCATABLE),
        (cluster_events.ASSIGNED_POD, cluster_events.DELETE),
        (cluster_events.ASSIGNED_POD, cluster_events.SCALE_DOWN),
        (cluster_events.OWN_POD, cluster_events.SCALE_DOWN),
    )

    def __init__(self, args: Obj = EMPTY) -> None:
        super().__init__(args)
        strategy = args.get("scoringStrategy") or EMPTY
        self.strategy = strategy.get("type") or LEAST_ALLOCATED
        configured = strategy.get("resources") or ({"name": "cpu"}, {"name": "memory"})
        self.resources: tuple[tuple[str, int], ...] = tuple(
            (str(item["name"]), int(item.get("weight") or 1)) for item in configured
        )
        shape = get(strategy, "requestedToCapacityRatio", "shape", default=())
        self.shape = tuple((point["utilization"], point["score"] * 10) for point in shape)
        self.ignored = tuple(args.get("ignoredResources") or ())
        self.ignored_groups = tuple(args.get("ignoredResourceGroups") or ())

    def pre_filter(self, cycle: CycleState) -> None:
        """Do nothing, because the pod's requests are already in its PodInfo."""

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        pod = cycle.pod
        full = len(node.pods) + 1 > node.max_pods
        if not full and self._fits_standard_resources(pod.requests, node):
            return None
        return self.check_insufficient_resources(pod, node)

    def local_filter(self, cycle: CycleState) -> Hashable:
        return cycle.pod.requests

    @staticmethod
    def _fits_standard_resources(want: Resources, node: NodeInfo) -> bool:
        """Quickly check the fit of a pod that requests only standard resources."""
        allocatable, used = node.allocatable, node.requested
        return (
            not want.other
            and (not want.cpu or want.cpu <= allocatable.cpu - used.cpu)
            and (not want.memory or want.memory <= allocatable.memory - used.memory)
            and (not want.storage or want.storage <= allocatable.storage - used.storage)
        )

    def check_insufficient_resources(self, pod: PodInfo, node: NodeInfo) -> Status | None:
        """Return a rejection that lists every insufficient resource, or None if the pod fits."""
        reasons: list[str] = []
        numbers: dict[str, Obj] = {}
        exceeds_allocatable = False
        if len(node.pods) + 1 > node.max_pods:
            reasons.append("Too many pods")
            numbers["pods"] = Obj(asks=1, free=node.max_pods - len(node.pods), of=node.max_pods)
        for name, want in pod.requests.items():
            if not want or self._is_ignored(name):
                continue
            allocatable = node.allocatable.get_quantity(name)
            free = allocatable - node.requested.get_quantity(name)
            if want > free:
                reasons.append(f"Insufficient {name}")
                numbers[name] = Obj(asks=want, free=free, of=allocatable)
                exceeds_allocatable = exceeds_allocatable or want > allocatable
        if not reasons:
            return None
        code = UNRESOLVABLE if exceeds_allocatable else UNSCHEDULABLE
        return Status(code, tuple(reasons), detail=Obj(short=Obj(numbers)))

    def _is_ignored(self, resource: str) -> bool:
        if not self.ignored and not self.ignored_groups:
            return False
        group = resource.partition("/")[0]
        return is_extended(resource) and (resource in self.ignored or group in self.ignored_groups)

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> None:
        """Do nothing, because scoring needs no preparation."""

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        added = cycle.pod.scored
        scores: list[tuple[int, int]] = []
        for name, weight in self.resources:
            cap = node.allocatable.get_quantity(name)
            if not cap or (name not in STANDARD_RESOURCES and not added.get_quantity(name)):
                continue
            if name == "cpu":
                used = node.nonzero_cpu
            elif name == "memory":
                used = node.nonzero_memory
            else:
                used = node.requested.get_quantity(name)
            scores.append((self._score_resource(used + added.get_quantity(name), cap), weight))
        if self.strategy == REQUESTED_TO_CAPACITY_RATIO:
            return compute_weighted_mean([(score, weight) for score, weight in scores if score > 0])
        total = weights = 0
        for score, weight in scores:
            total += score * weight
            weights += weight
        return total // weights if weights else 0

    def local_score(self, cycle: CycleState) -> Hashable:
        return cycle.pod.scored

    def _score_resource(self, requested: int, capacity: int) -> int:
        if self.strategy == LEAST_ALLOCATED:
            return 0 if requested > capacity else (capacity - requested) * MAX_SCORE // capacity
        if self.strategy == MOST_ALLOCATED:
            return min(requested, capacity) * MAX_SCORE // capacity
        use = MAX_SCORE if requested > capacity else requested * MAX_SCORE // capacity
        return interpolate(self.shape, use)

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == cluster_events.OWN_POD:
            return bool(event.new.key == pod.key)
        if event.resource == cluster_events.ASSIGNED_POD:
            return event.action == cluster_events.DELETE or self._has_scaled_down(
                pod, event.old, event.new
            )
        node: NodeInfo = event.new
        if not self._would_fit_empty(pod, node):
            return False
        return event.old is None or self._has_allocatable_increased(pod, event.old, node)

    @staticmethod
    def _has_scaled_down(pod: PodInfo, old: PodInfo, new: PodInfo) -> bool:
        return any(
            amount and new.requests.get_quantity(name) < old.requests.get_quantity(name)
            for name, amount in pod.requests.items()
        )

    def _would_fit_empty(self, pod: PodInfo, node: NodeInfo) -> bool:
        empty = node._replace(pods=(), requested=NONE)
        return self.check_insufficient_resources(pod, empty) is None

    @staticmethod
    def _has_allocatable_increased(pod: PodInfo, old: NodeInfo, new: NodeInfo) -> bool:
        if new.max_pods > old.max_pods:
            return True
        return any(
            amount and new.allocatable.get_quantity(name) > old.allocatable.get_quantity(name)
            for name, amount in pod.requests.items()
        )


def interpolate(shape: tuple[tuple[int, int], ...], x: int) -> int:
    """Evaluate a piecewise linear function, which is constant beyond its first and last points."""
    before: tuple[int, int] | None = None
    for point in shape:
        if x <= point[0]:
            if before is None:
                return point[1]
            (x0, y0), (x1, y1) = before, point
            return y0 + divide_toward_zero((y1 - y0) * (x - x0), x1 - x0)
        before = point
    return shape[-1][1]


def divide_toward_zero(numerator: int, denominator: int) -> int:
    """Divide by a positive denominator, rounding toward zero."""
    quotient = abs(numerator) // denominator
    return quotient if numerator >= 0 else -quotient


def compute_weighted_mean(scores: list[tuple[int, int]]) -> int:
    """Return the weighted mean, rounded half away from zero, or 0 if there are no scores."""
    weights = sum(weight for _, weight in scores)
    if not weights:
        return 0
    total = sum(score * weight for score, weight in scores)
    return (2 * total + weights) // (2 * weights)
