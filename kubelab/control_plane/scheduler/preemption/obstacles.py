"""Record why a pod that has a priority preempts nothing, or what it is waiting for.

An obstacle has a `reason`, which is one of the constants below, and the values that go with it.

Upstream: the FailedScheduling event says some of this after `preemption:`, without the values.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from kubelab.api.objects import Obj, get
from kubelab.control_plane.scheduler.decision import Decision
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.preemption.select_victims import NO_LOWER_PRIORITY
from kubelab.control_plane.scheduler.tally import tally_rejections

# The pod's preemptionPolicy forbids it.
POLICY = "policy"
# It has preempted `victims` on `node`, which are still terminating.
WAITING = "waiting"
# The dry runs have failed: some nodes are `without_victims` below its `priority`, and the `tally`
# has the faults that the others keep without their victims.
NO_CANDIDATE = "no candidate"
# Every node was rejected for something that its pods have no part in.
NOT_HELPFUL = "not helpful"
# Only the built-in system classes have a higher priority.
HIGHEST_USER_DEFINABLE_PRIORITY = 1_000_000_000


def has_priority(pod: PodInfo) -> bool:
    """Check whether a pod has been given a priority, so that its user expects preemption."""
    return bool(pod.priority or get(pod.obj, "spec", "priorityClassName"))


def build_wait(node: str, victims: Iterable[str]) -> Obj:
    return Obj(reason=WAITING, node=node, victims=tuple(victims))


def build_obstacle(pod: PodInfo, failures: Mapping[str, Status]) -> Obj | None:
    """Sum up the failed dry runs of a preemption that has found no candidate."""
    if not has_priority(pod):
        return None
    if not failures:
        # A system pod that waits for a node to become Ready is no story about preemption.
        return None if pod.priority > HIGHEST_USER_DEFINABLE_PRIORITY else Obj(reason=NOT_HELPFUL)
    tally = tally_rejections(
        (Obj(status.detail, plugin=status.plugin, reasons=tuple(status.reasons)), [node])
        for node, status in sorted(failures.items())
        if status != NO_LOWER_PRIORITY
    )
    return Obj(
        reason=NO_CANDIDATE,
        priority=pod.priority,
        without_victims=len(failures) - sum(group["node_count"] for group in tally),
        tally=tuple(tally),
    )


def find_obstacle(decision: Decision) -> Obj | None:
    """Return what stands between a decision's pod and the room that preemption could make."""
    if decision.nominated_node and decision.victims:
        return build_wait(decision.nominated_node, decision.victims)
    obstacle: Obj | None = get(decision.preemption, "obstacle")
    return obstacle
