"""A passive scheduler that reconstructs the decisions of a real one.

For an external cluster, only the outcome is visible: a pod is either bound or marked unschedulable.
`Observer` maintains a queue and a node cache like any scheduler, but never acts. When it sees an
outcome, it runs one cycle over all nodes on the state just before it. The recorded decision names
the node that the pod actually got, and is marked as recomputed.

Invariant: a pod is added to its node in the cache only after its own decision has been recomputed.
"""

from __future__ import annotations

from kubelab.api.objects import Obj, get, key_of
from kubelab.control_plane.scheduler.backend.cluster_events import ClusterEvent
from kubelab.control_plane.scheduler.eventhandlers import EventHandlers
from kubelab.control_plane.scheduler.schedule_one import num_feasible_nodes_to_find
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.decide import preview_decision

# Evaluate all nodes, because the real scheduler's percentage and start position are unknown.
ALL = 100


class Observer(Scheduler):
    """The scheduler for a cluster that is only being observed."""

    def start(self) -> None:
        # The latest version of each pod whose outcome is known but not yet recomputed.
        self.outcomes: dict[str, Obj] = {}
        super().start()

    def event_handlers(self) -> EventHandlers:
        self.news = ObserverEventHandlers(self)
        return self.news

    def request_cycle(self, key: str = "") -> None:
        """Do nothing, because the real scheduler schedules the pod."""

    def wake(self, event: ClusterEvent, highest: int | None = None) -> None:
        """Do nothing, because the real scheduler retries rejected pods."""

    def informed(self, informer: str) -> None:
        before = self.running
        super().informed(informer)
        if self.running and not before:
            for queued in list(self.queue.pods.values()):
                if is_marked_unschedulable(queued.pod.obj):
                    self.observe_outcome(queued.pod.obj)

    def observe_outcome(self, pod: Obj) -> None:
        """Queue a pod's observed outcome for recomputation."""
        self.outcomes[key_of(pod)] = pod
        self.after(0, "schedule_one")

    def schedule_one(self) -> None:
        """Recompute the decision behind the next observed outcome."""
        if not self.outcomes:
            self.note(pod=None)
            return
        key = next(iter(self.outcomes))
        pod = self.outcomes.pop(key)
        queued = self.queue.pods.get(key)
        if queued is None:
            self.note(pod=None)
            return
        self.attempts += 1
        node = get(pod, "spec", "nodeName")
        decision = preview_decision(self, key, ALL)
        self.record_decision(
            decision._replace(node=node, message="" if node else decision.message), queued
        )
        passed = {name for name, verdict in decision.verdicts if verdict is None}
        sampled = (
            num_feasible_nodes_to_find(decision.total, self.settings.percentage) < decision.total
        )
        self.note(recomputed=True, sampled=sampled, unexpected=bool(node) != (node in passed))
        if node:
            self.news.add_bound_pod(pod)
        else:
            self.queue.add_unschedulable(queued, decision.refused_by, self.now)


class ObserverEventHandlers(EventHandlers):
    """Keeps a newly bound pod out of the cache until its decision has been recomputed."""

    scheduler: Observer

    def add_bound_pod(self, pod: Obj) -> None:
        """Add a bound pod to the cache."""
        super()._update_pod_in_cache(None, pod)

    def _update_pod_in_cache(self, old: Obj | None, new: Obj) -> None:
        if self.scheduler.running and key_of(new) in self.scheduler.queue.pods:
            self.scheduler.observe_outcome(new)
        else:
            super()._update_pod_in_cache(old, new)

    def _update_pod_in_queue(self, old: Obj | None, new: Obj) -> None:
        super()._update_pod_in_queue(old, new)
        if (
            self.scheduler.running
            and is_marked_unschedulable(new)
            and not (old and is_marked_unschedulable(old))
        ):
            self.scheduler.observe_outcome(new)


def is_marked_unschedulable(pod: Obj) -> bool:
    """Check whether the real scheduler has marked a pod as unschedulable."""
    conditions = get(pod, "status", "conditions", default=())
    return any(
        condition["type"] == "PodScheduled" and condition.get("reason") == "Unschedulable"
        for condition in conditions
    )
