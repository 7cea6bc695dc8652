"""Estimates how many nodes each group would have to add for the unschedulable pods.

Pods are packed in order of decreasing requests. Each goes to a node that was already added if it
fits there, and to a new node otherwise. If several groups would help, the one that wastes the
fewest resources is chosen. Balancing between similar groups and limits on total cores and memory
are not simulated.

Upstream: core/scaleup, estimator (`BinpackingNodeEstimator`) and expander/waste in
cluster-autoscaler.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from kubelab.addons.autoscaler.cluster_snapshot import ClusterSnapshot
from kubelab.addons.autoscaler.findings import Cause, Obstacle
from kubelab.addons.autoscaler.node_groups import NodeGroup
from kubelab.api.objects import Obj, controller_of, freeze
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.resources import Resources
from kubelab.control_plane.scheduler.whatif.trial import NewNode

FULL = "max node group size reached"
# A function that creates a template node with a given name for a group.
Template = Callable[[NodeGroup, str], NewNode]


class Option(NamedTuple):
    """A possible scale-up: the group, the number of nodes to add, and the pods that would fit."""

    group: NodeGroup
    number: int
    pods: tuple[PodInfo, ...]
    waste: float


class ScaleUpPlan(NamedTuple):
    """The possible scale-ups, and for each pod that none would help, the reason of each group."""

    options: list[Option]
    causes: dict[str, list[Cause]]


def group_equivalent_pods(pods: Iterable[PodInfo]) -> list[list[PodInfo]]:
    """Group pods that have the same controller and requests, because they schedule identically."""
    groups: dict[object, list[PodInfo]] = {}
    for pod in pods:
        owner = controller_of(pod.obj)
        groups.setdefault((owner["uid"], pod.requests) if owner else pod.key, []).append(pod)
    return list(groups.values())


def compute_expansion_options(
    sketch: ClusterSnapshot,
    waiting: Sequence[PodInfo],
    sizes: dict[str, int],
    groups: Iterable[NodeGroup],
    template: Template,
) -> ScaleUpPlan:
    """Compute the scale-up that each node group could offer the pending pods."""
    equivalence_groups = group_equivalent_pods(waiting)
    options, helped = [], dict[str, None]()
    refused: dict[str, list[Cause]] = {pods[0].key: [] for pods in equivalence_groups}
    full = []
    for group in groups:
        room = group.most - sizes[group.name]
        if room <= 0:
            full.append(Cause(Obstacle.MAXIMUM, Obj(group=group.name, count=group.most)))
            continue
        mark, fitting = len(sketch.undoes), []
        name = sketch.add(template(group, f"template-node-for-{group.name}"))
        for pods in equivalence_groups:
            status = sketch.check_predicates(pods[0], name)
            if status is None:
                fitting.append(pods)
                helped[pods[0].key] = None
                continue
            values = freeze({"group": group.name, "reasons": status.reasons})
            refused[pods[0].key].append(Cause(Obstacle.MISFIT, values))
        sketch.revert_to(mark)
        option = _binpack(sketch, group, room, fitting, template)
        if option.number:
            options.append(option)
    unhelped = (pods for pods in equivalence_groups if pods[0].key not in helped)
    causes = {pod.key: refused[pods[0].key] + full for pods in unhelped for pod in pods}
    return ScaleUpPlan(options, causes)


def format_causes(causes: Iterable[Cause]) -> str:
    """Count the groups for each reason, as the Event on a pod does."""
    counts = Counter(reason for one in causes for reason in one.values.get("reasons", (FULL,)))
    return ", ".join(f"{count} {reason}" for reason, count in counts.items())


def _binpack(
    sketch: ClusterSnapshot,
    group: NodeGroup,
    room: int,
    sorts: list[list[PodInfo]],
    template: Template,
) -> Option:
    """Bin-pack the pods onto at most `room` new nodes of a group."""
    mark, placed = len(sketch.undoes), []
    new: list[str] = []
    used: dict[str, None] = {}
    allocatable = Resources(0, 0)

    def put(pod: PodInfo, name: str) -> None:
        sketch.add_pod(pod, name)
        placed.append(pod)
        used[name] = None

    for pods in sorted(sorts, key=lambda pods: -_compute_pod_score(pods[0].requests, group)):
        # Once a pod fits on none of the earlier nodes, skip those nodes for its equivalent pods.
        anywhere = True
        for pod in pods:
            name = sketch.find(pod, new if anywhere or pod.constraints else new[-1:])
            anywhere = anywhere and bool(name)
            if name:
                put(pod, name)
                continue
            # Another node would not help, or the group has reached its maximum size.
            if (new and new[-1] not in used) or len(new) >= room:
                break
            new.append(sketch.add(template(group, f"{group.name}-e-{len(new)}")))
            node = sketch.cache.get(new[-1])
            assert node is not None
            allocatable = node.allocatable
            if sketch.check_predicates(pod, new[-1]) is not None:
                break
            put(pod, new[-1])
    sketch.revert_to(mark)
    return Option(
        group, len(used), tuple(placed), _compute_wasted_fraction(placed, allocatable, len(used))
    )


def _compute_pod_score(requests: Resources, group: NodeGroup) -> float:
    """Return the sum of the fractions of a node's CPU and memory that a pod requests."""
    node = group.get_machine_capacity()
    return requests.cpu / node.cpu + requests.memory / node.memory


def _compute_wasted_fraction(pods: Iterable[PodInfo], whole: Resources, count: int) -> float:
    """Return the sum of the fractions of CPU and memory that the new nodes would leave unused."""
    if not count:
        return 0.0
    taken = Resources()
    for pod in pods:
        taken = taken.plus(pod.requests)
    cpu, memory = whole.cpu * count, whole.memory * count
    return (cpu - taken.cpu) / cpu + (memory - taken.memory) / memory
