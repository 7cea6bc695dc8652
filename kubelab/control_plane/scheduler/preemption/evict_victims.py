"""Carry out a preemption: delete the victims and clear lower-priority nominations.

Each victim gets the DisruptionTarget condition and is then deleted with its own grace period. The
preemptor is kept out of the queue while these requests are in flight. The last victim is deleted
after all the others, so that the preemptor is waiting again by the time it disappears. A victim
that is not bound yet just has its binding canceled, and one that is already terminating is left
alone.

Upstream: pkg/scheduler/framework/preemption/executor.go (prepareCandidateAsync).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.objects import Obj, get
from kubelab.api.rest import Response
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.preemption.select_victims import BY_SCHEDULER
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.control_plane.scheduler.scheduler import Scheduler


# Appended to the Event of a victim that was preempted before it was bound.
IN_MEMORY = " (in kube-scheduler memory)."


class Eviction:
    """One preemption in progress."""

    __slots__ = ("last", "node", "open", "pod")

    def __init__(self, pod: PodInfo, node: str, last: PodInfo, others: int) -> None:
        self.pod = pod
        self.node = node
        self.last: PodInfo | None = last
        self.open = others


class Evictor:
    """Tracks the preemptions in progress, by the UID of the preemptor."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.under_way: dict[str, Eviction] = {}

    def begin(self, pod: PodInfo, node: str, victims: tuple[PodInfo, ...]) -> None:
        """Clear the node's lower-priority nominations, and start evicting the victims."""
        scheduler = self.scheduler
        remaining = [victim for victim in victims if not self._is_terminating_or_gone(victim)]
        if not remaining:
            # All victims are already terminating, so the preemptor only has to wait for them.
            scheduler.handle.preempting.pop(pod.uid, None)
            return
        for other in scheduler.nominator.on(node):
            if other.priority < pod.priority:
                scheduler.nominator.remove(other.key)
                scheduler.patch(
                    "v1/Pod",
                    other.namespace,
                    other.name,
                    {"status": {"nominatedNodeName": None}},
                    "status",
                )
        *others, last = remaining
        self.under_way[pod.uid] = Eviction(pod, node, last, len(others))
        for victim in others:
            self._evict(pod, victim)
        self._advance(pod.uid)

    def _advance(self, uid: str) -> None:
        eviction = self.under_way.get(uid)
        if eviction is None or eviction.open:
            return
        if eviction.last is None:
            del self.under_way[uid]
            return
        last, eviction.last, eviction.open = eviction.last, None, 1
        # From here on, the preemptor can be retried. It waits for this victim to disappear.
        self.scheduler.handle.preempting.pop(uid, None)
        self._evict(eviction.pod, last)

    def _is_terminating_or_gone(self, victim: PodInfo) -> bool:
        current = self.scheduler.lister.get("v1/Pod", victim.key)
        return current is None or bool(get(current, "metadata", "deletionTimestamp"))

    def _evict(self, pod: PodInfo, victim: PodInfo) -> None:
        scheduler = self.scheduler
        if self._is_terminating_or_gone(victim):
            self._finish_victim(pod.uid)
            return
        if scheduler.binder.cancel_for_preemption(victim.key, "DefaultPreemption"):
            self._record_preempted_event(pod.uid, victim, IN_MEMORY)
            self._finish_victim(pod.uid)
            return
        condition = {
            "type": "DisruptionTarget",
            "status": "True",
            "reason": BY_SCHEDULER,
            "message": f"{pod.scheduler_name}: preempting to accommodate a higher priority pod",
            "lastProbeTime": None,
            "lastTransitionTime": scheduler.timestamp,
        }
        generation = get(scheduler.lister.get("v1/Pod", victim.key), "metadata", "generation")
        if generation:
            condition["observedGeneration"] = generation
        node = self.under_way[pod.uid].node
        scheduler.decide(
            Subject("Pod", pod.key),
            "preempt",
            victim=victim.key,
            node=node,
            priority=pod.priority,
            lower=victim.priority,
        )
        scheduler.patch(
            "v1/Pod",
            victim.namespace,
            victim.name,
            {"status": {"conditions": [condition]}},
            "status",
            reply="evictor.on_victim_marked",
            context=(pod.uid, victim, scheduler.world.decision),
        )

    def on_victim_marked(
        self, response: Response, uid: str, victim: PodInfo, decision: Obj
    ) -> None:
        """Delete a victim now that its DisruptionTarget condition is set."""
        self.scheduler.note(victim=victim.key)
        if not response.ok and response.status != 404:
            self._abort(uid)
            return
        self.scheduler.delete(
            "v1/Pod",
            victim.namespace,
            victim.name,
            body={"preconditions": {"uid": victim.uid}},
            reply="evictor.on_victim_deleted",
            context=(uid, victim),
            decision=decision,
        )

    def on_victim_deleted(self, response: Response, uid: str, victim: PodInfo) -> None:
        """Record an Event for a deleted victim, and continue the preemption."""
        scheduler = self.scheduler
        scheduler.note(victim=victim.key)
        if not response.ok and response.status != 404:
            self._abort(uid)
            return
        if response.ok:
            self._record_preempted_event(uid, victim)
        self._finish_victim(uid)

    def _record_preempted_event(self, uid: str, victim: PodInfo, addition: str = "") -> None:
        eviction = self.under_way.get(uid)
        if eviction is not None:
            text = f"Preempted by pod {uid} on node {eviction.node}{addition}"
            self.scheduler.record_event(victim, "Normal", "Preempted", text, "Preempting")

    def _finish_victim(self, uid: str) -> None:
        eviction = self.under_way.get(uid)
        if eviction is not None:
            eviction.open -= 1
            self._advance(uid)

    def _abort(self, uid: str) -> None:
        """Abort a preemption that could not delete a victim, and retry the preemptor."""
        eviction = self.under_way.pop(uid, None)
        scheduler = self.scheduler
        scheduler.handle.preempting.pop(uid, None)
        if eviction is not None and scheduler.queue.activate(eviction.pod.key, scheduler.now):
            scheduler.request_cycle(eviction.pod.key)
