"""Kubelet preemption: evict other pods to admit a critical pod that does not fit.

The pod may have been scheduled here or bound manually. If the node lacks CPU, memory or pod
capacity, the kubelet evicts as few pods as possible, preferring BestEffort, then Burstable, then
Guaranteed pods. The critical pod goes through admission again once they have terminated.

Upstream: pkg/kubelet/preemption/preemption.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.helpers.qos import BEST_EFFORT, BURSTABLE, GUARANTEED, get_qos_class
from kubelab.api.objects import get
from kubelab.node.kubelet import admission, eviction

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

MESSAGE = "Preempted in order to admit critical pod"
DISRUPTED = "Pod was preempted by Kubelet to accommodate a critical pod."
QOS_EVICTION_ORDER = (BEST_EFFORT, BURSTABLE, GUARANTEED)


class Preemptor:
    """One pod's preemption state: its victims, and in `by` the UID of the pod that preempted it."""

    def __init__(self, worker: PodWorker) -> None:
        self.worker = worker
        self.victims: list[PodWorker] = []
        self.by = ""

    def begin(self) -> bool:
        """Preempt other pods if this one is critical, and return False if that is not possible."""
        worker = self.worker
        if self.victims or not eviction.is_critical(worker.pod):
            return False
        self.victims = self._choose_victims(admission.find_shortages(worker))
        for victim in self.victims:
            victim.record_event("Warning", "Preempting", MESSAGE)
            victim.status_override = ("Failed", "Preempting", MESSAGE)
            victim.disrupted, victim.preempting.by = DISRUPTED, worker.uid
            victim.terminate("a critical pod needs its resources")
        return bool(self.victims)

    def on_victim_terminated(self) -> None:
        """Retry admission once the last victim has terminated."""
        if self.worker.ending.begun:
            return
        if all(victim.ending.finished for victim in self.victims):
            self.worker.on_pod_added()

    def _choose_victims(self, missing: dict[str, int]) -> list[PodWorker]:
        """Choose the fewest pods that cover the shortage, or none if it cannot be covered."""
        rows: dict[str, list[PodWorker]] = {name: [] for name in QOS_EVICTION_ORDER}
        for other in self.worker.kubelet.workers.values():
            if other is not self.worker and self._is_preemptable(other):
                rows[get_qos_class(other.pod)].append(other)
        candidates = [other for name in QOS_EVICTION_ORDER for other in rows[name]]
        if not missing or _get_remaining_shortage(missing, candidates):
            return []
        chosen: list[PodWorker] = []
        for index in range(len(QOS_EVICTION_ORDER) - 1, -1, -1):
            # Take from a higher class only what evicting all lower classes would not free.
            lower = [other for name in QOS_EVICTION_ORDER[:index] for other in rows[name]]
            chosen += _choose_by_distance(
                rows[QOS_EVICTION_ORDER[index]], _get_remaining_shortage(missing, [*lower, *chosen])
            )
        return chosen

    def _is_preemptable(self, other: PodWorker) -> bool:
        if other.ending.begun or other.settled:
            return False
        return not eviction.is_critical(other.pod) or _get_pod_priority(
            self.worker
        ) > _get_pod_priority(other)


def _get_pod_priority(worker: PodWorker) -> int:
    return int(get(worker.pod, "spec", "priority", default=0) or 0)


def _request_of(worker: PodWorker, name: str) -> int:
    return 1 if name == "pods" else worker.resizing.size.requests.get(name, 0)


def _get_remaining_shortage(missing: dict[str, int], gone: list[PodWorker]) -> dict[str, int]:
    """Return the shortage that remains after evicting the given pods."""
    left = {
        name: n - sum(_request_of(victim, name) for victim in gone) for name, n in missing.items()
    }
    return {name: amount for name, amount in left.items() if amount > 0}


def _choose_by_distance(workers: list[PodWorker], missing: dict[str, int]) -> list[PodWorker]:
    """Greedily choose the pod that leaves the smallest shortage, until none remains."""
    rest, chosen = list(workers), []
    while missing and rest:
        best = min(rest, key=_Distance(missing))
        rest.remove(best)
        chosen.append(best)
        missing = _get_remaining_shortage(missing, [best])
    return chosen


class _Distance:
    """A sort key for the shortage that a pod would leave. Ties go to the smaller pod."""

    def __init__(self, missing: dict[str, int]) -> None:
        self.missing = missing

    def __call__(self, worker: PodWorker) -> tuple[float, int, int]:
        left = _get_remaining_shortage(self.missing, [worker])
        distance = sum((amount / self.missing[name]) ** 2 for name, amount in left.items())
        return distance, _request_of(worker, "memory"), _request_of(worker, "cpu")
