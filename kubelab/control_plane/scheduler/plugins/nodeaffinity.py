"""NodeAffinity: select nodes by their labels and names.

Filter: every pair in `nodeSelector` and at least one required node affinity term must match. An
empty term matches nothing. If all the required terms name specific nodes, only those nodes are
evaluated.

Score: the sum of the weights of the matching preferred terms, scaled so that the best node gets
100.

A profile can add its own affinity with `addedAffinity`.

Upstream: pkg/scheduler/framework/plugins/nodeaffinity.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from kubelab.api.helpers.nodeaffinity import (
    PREFERRED,
    REQUIRED,
    any_term_matches,
    parse_node_term,
    parse_node_terms,
    term_matches,
)
from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    SKIP,
    CycleState,
    Handle,
    Plugin,
    Status,
    default_normalize_score,
    unresolvable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo

REASON = "node(s) didn't match Pod's node affinity/selector"
REASON_ENFORCED = "node(s) didn't match scheduler-enforced node affinity"
REASON_CONFLICT = "pod affinity terms conflict"


def matches_required_node_affinity(pod: PodInfo, node: NodeInfo) -> bool:
    """Check whether a node satisfies a pod's node selector and required node affinity."""
    labels = node.labels
    for key, value in pod.node_selector:
        if labels.get(key) != value:
            return False
    return pod.node_terms is None or any_term_matches(pod.node_terms, labels, node.name)


class NodeAffinity(Plugin):
    """Applies node selectors and node affinity."""

    name = "NodeAffinity"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.LABEL),
    )

    def __init__(self, args: Obj = EMPTY) -> None:
        super().__init__(args)
        added = args.get("addedAffinity") or EMPTY
        self.enforced = parse_node_terms(added.get(REQUIRED))
        self.added = tuple(
            (item["weight"], parse_node_term(item["preference"]))
            for item in added.get(PREFERRED) or ()
        )

    def pre_filter(self, cycle: CycleState) -> Status | tuple[str, ...] | None:
        pod = cycle.pod
        if pod.node_terms is None:
            return None if pod.node_selector or self.enforced is not None else SKIP
        names: dict[str, None] = {}
        for term in pod.node_terms:
            name_lists = [
                field.values
                for field in term.fields
                if field.key == "metadata.name" and field.operator == "In"
            ]
            if not name_lists:
                return None
            for name in name_lists[0]:
                if all(name in values for values in name_lists):
                    names[name] = None
        if names:
            return tuple(sorted(names))
        return unresolvable(REASON_CONFLICT) if pod.node_terms else None

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        enforced = self.enforced
        if enforced is not None and not any_term_matches(enforced, node.labels, node.name):
            return unresolvable(REASON_ENFORCED)
        if matches_required_node_affinity(cycle.pod, node):
            return None
        for key, value in cycle.pod.node_selector:
            if node.labels.get(key) != value:
                actual = node.labels.get(key)
                return unresolvable(REASON, detail=Obj(key=key, wants=value, has=actual))
        return unresolvable(REASON)

    def local_filter(self, cycle: CycleState) -> Hashable:
        return (cycle.pod.node_selector, cycle.pod.node_terms)

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> Status | None:
        return None if cycle.pod.preferred_nodes or self.added else SKIP

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        preferred = cycle.pod.preferred_nodes + self.added
        return sum(
            weight for weight, term in preferred if term_matches(term, node.labels, node.name)
        )

    def local_score(self, cycle: CycleState) -> Hashable:
        return cycle.pod.preferred_nodes

    def normalize(self, cycle: CycleState, nodes: Sequence[NodeInfo], raw: list[int]) -> list[int]:
        return default_normalize_score(raw)

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        enforced = self.enforced
        if enforced is not None and not any_term_matches(
            enforced, event.new.labels, event.new.name
        ):
            return False
        if not matches_required_node_affinity(pod, event.new):
            return False
        return event.old is None or not matches_required_node_affinity(pod, event.old)
