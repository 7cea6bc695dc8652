"""Finds unneeded nodes: those with low utilization whose pods fit elsewhere.

## Pods that keep a node

A pod blocks the removal of its node if it has no controller, uses `emptyDir` or `hostPath`, is
protected by a PodDisruptionBudget, or is in `kube-system` without one and less than an hour old.
The annotation `cluster-autoscaler.kubernetes.io/safe-to-evict` overrides these rules. A blocked
node is checked again after five minutes. The annotation's value `on-completion` and custom
controllers are not simulated.

Upstream: core/scaledown (eligibility and planner) and simulator/drainability/rules in
cluster-autoscaler.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import NamedTuple

from kubelab.addons.autoscaler.cluster_snapshot import ClusterSnapshot
from kubelab.api.objects import NOTHING, annotations_of, controller_of, get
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


def find_blocking_reason(pod: PodInfo, budgets: Iterable[DisruptionBudget], now: int) -> str:
    """Return the reason why a pod blocks the removal of its node, or an empty string."""
    annotations, owner = annotations_of(pod.obj), controller_of(pod.obj)
    if annotations.get(SAFE) == "true":
        return ""
    guards = [budget for budget in budgets if budget.covers(pod)]
    if owner is None or owner["kind"] not in REPLICATED:
        return f"{pod.key} is not replicated"
    created = get(pod.obj, "metadata", "creationTimestamp")
    young = bool(created) and parse_timestamp(created) + SYSTEM_NS >= now
    if pod.namespace == "kube-system" and not guards and young:
        return f"non-daemonset, non-mirrored, non-pdb-assigned kube-system pod present: {pod.name}"
    if annotations.get(SAFE) == "false":
        return f"pod annotated as not safe to evict present: {pod.name}"
    if _has_local_storage(pod):
        return f"pod with local storage present: {pod.name}"
    if any(budget.allowed < 1 for budget in guards):
        return f"not enough pod disruption budget to move {pod.key}"
    return ""


def _has_local_storage(pod: PodInfo) -> bool:
    """Return whether a pod uses local storage that would be lost on another node."""
    excepted = annotations_of(pod.obj).get(SAFE_VOLUMES, "").split(",")
    for volume in get(pod.obj, "spec", "volumes", default=NOTHING):
        empty = volume.get("emptyDir")
        local = "hostPath" in volume or (empty is not None and empty.get("medium") != "Memory")
        if local and volume["name"] not in excepted:
            return True
    return False


class RemovalVerdict(NamedTuple):
    """A removable node and the pods to reschedule, or the reason why the node must stay."""

    node: str
    use: Utilization = Utilization(0, 0)
    pods: tuple[PodInfo, ...] = ()
    why: str = ""
    # Whether the reason is cached instead of being checked again in the next scan.
    lasts: bool = False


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
    if annotations_of(node.obj or {}).get(DISABLED) == "true":
        return RemovalVerdict(node.name, why="scale-down is disabled by its annotation")
    if use.highest > UTILIZATION_THRESHOLD:
        share = f"{use.highest:.0%}"
        return RemovalVerdict(node.name, why=f"its pods request {share} of its {use.resource}")
    pods = [pod for pod in node.pods if needs_rescheduling(pod)]
    for pod in pods:
        if why := find_blocking_reason(pod, budgets, now):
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
            return RemovalVerdict(node.name, why=f"{pod.key} fits on no other node", lasts=True)
        sketch.add_pod(free, name)
    for pod in pods:
        for budget in budgets:
            budget.allowed -= budget.covers(pod)
    sketch.remove_node(node.name)
    return RemovalVerdict(node.name, use, tuple(pods))
