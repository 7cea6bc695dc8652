"""TaintToleration: keep pods off nodes whose taints they do not tolerate.

Filter: an untolerated NoSchedule or NoExecute taint rejects the node.

Score: the raw score is the number of untolerated PreferNoSchedule taints. Fewer is better, so it is
normalized as `100 - 100 * n // max`. If there are no such taints, every node gets 100.

Upstream: pkg/scheduler/framework/plugins/tainttoleration.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from kubelab.api.helpers.tolerations import Taint, find_untolerated_taint, is_tolerated
from kubelab.api.objects import Obj
from kubelab.control_plane.scheduler.backend import cluster_events
from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.framework.interface import (
    CycleState,
    Handle,
    Plugin,
    Status,
    default_normalize_score,
    unresolvable,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo

REASON = "node(s) had untolerated taint(s)"
SOFT = "PreferNoSchedule"


def get_blocking_taint(pod: PodInfo, node: NodeInfo) -> Taint | None:
    """Return the first taint that keeps the pod off the node, or None."""
    return find_untolerated_taint(pod.tolerations, node.taints)


class TaintToleration(Plugin):
    """Applies taints and tolerations."""

    name = "TaintToleration"
    events = (
        cluster_events.NODE_ADDED,
        (cluster_events.NODE, cluster_events.TAINT),
        (cluster_events.OWN_POD, cluster_events.TOLERATION),
    )

    def filter(self, cycle: CycleState, node: NodeInfo) -> Status | None:
        if not node.taints:
            return None
        taint = get_blocking_taint(cycle.pod, node)
        return unresolvable(REASON, detail=Obj(taint=Obj(taint._asdict()))) if taint else None

    def local_filter(self, cycle: CycleState) -> Hashable:
        return cycle.pod.tolerations

    def pre_score(self, cycle: CycleState, nodes: Sequence[NodeInfo]) -> None:
        """Do nothing, because the tolerations are already in the pod's PodInfo."""

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        if not node.taints:
            return 0
        soft = tuple(item for item in cycle.pod.tolerations if item.effect in ("", SOFT))
        return sum(
            1 for taint in node.taints if taint.effect == SOFT and not is_tolerated(soft, taint)
        )

    def local_score(self, cycle: CycleState) -> Hashable:
        return cycle.pod.tolerations

    def normalize(self, cycle: CycleState, nodes: Sequence[NodeInfo], raw: list[int]) -> list[int]:
        return default_normalize_score(raw, reverse=True)

    def hint(self, handle: Handle, pod: PodInfo, event: ClusterEvent) -> bool:
        if event.resource == cluster_events.OWN_POD:
            return bool(event.new.key == pod.key)
        if get_blocking_taint(pod, event.new):
            return False
        return event.old is None or get_blocking_taint(pod, event.old) is not None
