"""Finds unneeded nodes: those with low utilization whose pods fit elsewhere.

docs/reference/autoscaling.md lists what keeps a node.

Upstream: core/scaledown (eligibility and planner) and simulator/drainability/rules in
cluster-autoscaler.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from math import ceil
from typing import NamedTuple

from kubelab.addons.autoscaler.cluster_snapshot import ClusterSnapshot
from kubelab.addons.autoscaler.findings import Cause, Obstacle
from kubelab.api.objects import NOTHING, Obj, annotations_of, controller_of, get
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.preemption.select_victims import DisruptionBudget
from kubelab.node.kubelet.static_pods import is_mirror
from kubelab.sim.kernel import SECOND, parse_timestamp

PREFIX = "cluster-autoscaler.kubernetes.io/"
DISABLED, SAFE = PREFIX + "scale-down-disabled", PREFIX + "safe-to-evict"
SAFE_VOLUMES = PREFIX + "safe-to-evict-local-volumes"
# A node is a candidate only if at most this fraction of both its CPU and its memory is requested.
UTILIZATION_THRESHOLD = 0.5
REPLICATED = ("ReplicationController", "Job", "ReplicaSet", "StatefulSet")
# A kube-system pod blocks the removal of its node until it is this old.
SYSTEM_NS = 3600 * SECOND


class Utilization(NamedTuple):
    """The fractions of a node's CPU and memory that its pods request."""

    cpu: float
    memory: float

    @property
    def highest(self) -> float:
        """The higher of the two fractions."""
        return max(self.cpu, self.memory)

    @property
    def resource(self) -> str:
        """The name of the resource with the higher utilization."""
        return "cpu" if self.cpu > self.memory else "memory"


def calculate_utilization(node: NodeInfo) -> Utilization:
    """Return a node's requests as a fraction of its allocatable resources."""
    allocatable, requested = node.allocatable, node.requested
    return Utilization(
        requested.cpu / (allocatable.cpu or 1), requested.memory / (allocatable.memory or 1)
    )


def needs_rescheduling(pod: PodInfo) -> bool:
    """Return whether a pod must be rescheduled. DaemonSet pods and mirror pods are not."""
    owner = controller_of(pod.obj)
    return not (is_mirror(pod.obj) or (owner is not None and owner["kind"] == "DaemonSet"))


def find_blocking_reason(
    pod: PodInfo, budgets: Iterable[DisruptionBudget], now: int
) -> Cause | None:
    """Return the reason why a pod blocks the removal of its node, if it does."""
    annotations, owner = annotations_of(pod.obj), controller_of(pod.obj)
    if annotations.get(SAFE) == "true":
        return None
    guards = [budget for budget in budgets if budget.covers(pod)]
    if owner is None or owner["kind"] not in REPLICATED:
        return Cause(Obstacle.NOT_REPLICATED, Obj(pod=pod.key, owner=get(owner, "kind") or ""))
    created = get(pod.obj, "metadata", "creationTimestamp")
    young = bool(created) and parse_timestamp(created) + SYSTEM_NS >= now
    if pod.namespace == "kube-system" and not guards and young:
        until_ns = parse_timestamp(created) + SYSTEM_NS + 1
        return Cause(Obstacle.SYSTEM_POD, Obj(pod=pod.key, until_ns=until_ns))
    if annotations.get(SAFE) == "false":
        return Cause(Obstacle.NOT_SAFE, Obj(pod=pod.key))
    if volume := _find_local_volume(pod):
        kind = "hostPath" if "hostPath" in volume else "emptyDir"
        return Cause(Obstacle.LOCAL_STORAGE, Obj(pod=pod.key, volume=volume["name"], kind=kind))
    for budget in guards:
        if budget.allowed < 1:
            key = f"{budget.namespace}/{budget.name}"
            return Cause(Obstacle.BUDGET, Obj(pod=pod.key, budget=key))
    return None


def _find_local_volume(pod: PodInfo) -> Obj | None:
    """Return a volume of a pod whose contents would be lost on another node."""
    excepted = annotations_of(pod.obj).get(SAFE_VOLUMES, "").split(",")
    volumes: Iterable[Obj] = get(pod.obj, "spec", "volumes", default=NOTHING)
    for volume in volumes:
        empty = volume.get("emptyDir")
        local = "hostPath" in volume or (empty is not None and empty.get("medium") != "Memory")
        if local and volume["name"] not in excepted:
            return volume
    return None


class RemovalVerdict(NamedTuple):
    """A removable node and the pods to reschedule, or the reason why the node must stay."""

    node: str
    use: Utilization = Utilization(0, 0)
    pods: tuple[PodInfo, ...] = ()
    why: Cause | None = None
    # Whether the reason is cached instead of being checked again in the next scan.
    lasts: bool = False


class Occupancy(NamedTuple):
    """What a node really runs, before a scan has placed other pods on it in the snapshot."""

    use: Utilization
    pods: tuple[str, ...]

    @classmethod
    def of(cls, node: NodeInfo) -> Occupancy:
        return cls(calculate_utilization(node), tuple(sorted(pod.key for pod in node.pods)))

    def attribute(self, cause: Cause) -> Cause:
        """Blame the node's own pods only if the cause does not lie with those placed on it."""
        if cause.obstacle is Obstacle.UTILIZED:
            if self.use.highest <= UTILIZATION_THRESHOLD:
                return Cause(Obstacle.DESTINATION)
            # Rounded up, so that a share above the threshold never reads as equal to it.
            percent = ceil(round(self.use.highest * 100, 6))
            return Cause(Obstacle.UTILIZED, Obj(percent=percent, resource=self.use.resource))
        if "pod" in cause.values and cause.values["pod"] not in self.pods:
            return Cause(Obstacle.DESTINATION)
        return cause


def simulate_node_removal(
    sketch: ClusterSnapshot,
    node: NodeInfo,
    budgets: list[DisruptionBudget],
    now: int,
    targets: Callable[[str], bool],
) -> RemovalVerdict:
    """Simulate the removal of a node. On success, its pods stay on their new nodes in the
    snapshot.
    """
    use = calculate_utilization(node)
    # The scheduler's cache ignores changes to annotations, so these come from the informers.
    lister = sketch.scheduler.lister
    if annotations_of(lister.get("v1/Node", node.name) or {}).get(DISABLED) == "true":
        return RemovalVerdict(node.name, why=Cause(Obstacle.DISABLED))
    if use.highest > UTILIZATION_THRESHOLD:
        return RemovalVerdict(node.name, why=Cause(Obstacle.UTILIZED))
    # A simulation that is reverted changes the order of the node's pods.
    pods = sorted(filter(needs_rescheduling, node.pods), key=lambda pod: pod.key)
    for pod in pods:
        current = pod._replace(obj=lister.get("v1/Pod", pod.key) or pod.obj)
        if why := find_blocking_reason(current, budgets, now):
            return RemovalVerdict(node.name, why=why, lasts=True)
    mark = len(sketch.undoes)
    for pod in pods:
        sketch.remove_pod(pod)
    for pod in pods:
        free = pod._replace(node="")
        names = [other.name for other in sketch.nodes() if targets(other.name)]
        name = sketch.find(free, [other for other in names if other != node.name])
        if not name:
            sketch.revert_to(mark)
            why = Cause(Obstacle.NO_ROOM, Obj(pod=pod.key))
            return RemovalVerdict(node.name, why=why, lasts=True)
        sketch.add_pod(free, name)
    sketch.remove_node(node.name)
    return RemovalVerdict(node.name, use, tuple(pods))
