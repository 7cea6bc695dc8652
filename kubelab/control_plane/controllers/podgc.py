"""The pod garbage collector: delete pods that no other component will clean up.

Every 20 seconds it checks four groups of pods, which its event handlers keep up to date:

- Pods on a node that was deleted at least 40 seconds ago. They are marked as failed and
  force-deleted, because no kubelet remains to stop them.
- Terminating pods on a node with the out-of-service taint.
- Terminating pods that were never bound to a node.
- Finished pods. The oldest are deleted when there are more than 12,500.

Upstream: pkg/controller/podgc/gc_controller.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.client.informer import index_by_node
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of, uid_of
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import (
    get_node_taints,
    get_ready_status,
)
from kubelab.control_plane.controllers.util.pods import is_terminal, is_terminating
from kubelab.sim.kernel import SECOND, RoutineTimer, round_up_to_tick
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

GC_PERIOD_SECONDS = 20
QUARANTINE_SECONDS = 40
MAX_TERMINATED_PODS = 12_500
GC_KEY = "(all pods)"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"


def is_out_of_service(node: Obj) -> bool:
    """Check whether a node is not ready and has the out-of-service taint."""
    tainted = any(taint["key"] == OUT_OF_SERVICE for taint in get_node_taints(node))
    return tainted and get_ready_status(node) != "True"


DELETION_REASONS = {
    "unbound": DecisionReason.COLLECT_UNSCHEDULED_POD,
    "node": DecisionReason.COLLECT_POD_WITHOUT_NODE,
    "out of service": DecisionReason.COLLECT_OUT_OF_SERVICE_POD,
    "surplus": DecisionReason.COLLECT_TERMINATED_POD,
}


class PodGCController(Controller):
    """Deletes leftover pods. Its queue keys are pod keys and `GC_KEY`."""

    name = "pod-garbage-collector"
    subject_kind = "Pod"
    account = "pod-garbage-collector"

    def begin(self) -> None:
        # When each missing node was deleted, followed by the candidates for collection.
        self.deleted_nodes: dict[str, int] = {}
        self.unbound: dict[str, None] = {}
        self.over: dict[str, None] = {}
        self.pending_deletions: dict[str, str] = {}
        self.off: dict[str, None] = {}
        self.nodes = self.watch("v1/Node", "on_node")
        self.pods = self.watch("v1/Pod", "on_pod")
        self.pods.index("node", index_by_node)
        self.enqueue_after(GC_KEY, GC_PERIOD_SECONDS, background=True)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Track the nodes that are deleted or out of service."""
        if new is not None:
            if self.deleted_nodes.pop(name_of(new), None):
                for pod in self.pods.get_by_index("node", name_of(new)):
                    self.process.release(subject_of(pod), Reason.NODE_DELETED)
            self.off.pop(name_of(new), None)
            if is_out_of_service(new):
                self.off[name_of(new)] = None
        elif old is not None:
            self.deleted_nodes[name_of(old)] = self.process.now
            self.off.pop(name_of(old), None)
            for pod in self.pods.get_by_index("node", name_of(old)):
                self._hold_orphan(pod, name_of(old))

    def _hold_orphan(self, pod: Obj, node: str) -> None:
        """Record when a pod of a deleted node will be collected."""
        due_ns = self.queue.delayed.get(GC_KEY, (self.process.now,))[0]
        deadline_ns = self.deleted_nodes[node] + QUARANTINE_SECONDS * SECOND
        if deadline_ns > self.process.now:
            until_ns = round_up_to_tick(due_ns, GC_PERIOD_SECONDS, deadline_ns)
            on = Subject("Node", node)
            self.hold(
                Reason.NODE_DELETED,
                subject=subject_of(pod),
                key=key_of(pod),
                until_ns=until_ns,
                on=on,
            )

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Update the groups of candidates that a changed pod belongs to."""
        pod = new if new is not None else old
        assert pod is not None
        key = key_of(pod)
        for group in (self.unbound, self.over, self.pending_deletions):
            if key in group:
                del group[key]
        if new is None:
            return
        node = new["spec"].get("nodeName")
        if not node:
            if is_terminating(new):
                self.unbound[key] = None
        elif node not in self.nodes.store and self.nodes.synced:
            self.deleted_nodes.setdefault(node, self.process.now)
            self._hold_orphan(new, node)
        if is_terminal(new):
            self.over[key] = None

    def sync(self, key: str) -> None:
        """Run the periodic check, or delete one pod that it selected."""
        if key == GC_KEY:
            self._find_garbage()
            return
        pod, why = self.pods.get(key), self.pending_deletions.pop(key, "")
        if pod is None or not why:
            return
        self.note(why=why)
        self.decide(DELETION_REASONS[why])
        if not is_terminal(pod):
            self._mark_failed(pod, gone=why == "node")
        else:
            self._force_delete(pod)

    def _find_garbage(self) -> None:
        """Find and queue the pods to delete."""
        now = self.process.now
        for node, since in list(self.deleted_nodes.items()):
            pods = self.pods.get_by_index("node", node)
            if not pods and now - since > QUARANTINE_SECONDS * SECOND:
                del self.deleted_nodes[node]
            elif now - since >= QUARANTINE_SECONDS * SECOND:
                self.pending_deletions |= {key_of(pod): "node" for pod in pods}
        for node in self.off:
            terminating = [
                pod for pod in self.pods.get_by_index("node", node) if is_terminating(pod)
            ]
            self.pending_deletions |= {key_of(pod): "out of service" for pod in terminating}
        self.pending_deletions |= dict.fromkeys(self.unbound, "unbound")
        if len(self.over) > MAX_TERMINATED_PODS:
            oldest = sorted(self.over, key=self._get_deletion_sort_key)
            surplus = oldest[: len(self.over) - MAX_TERMINATED_PODS]
            self.pending_deletions |= dict.fromkeys(surplus, "surplus")
        self.note(desired=0, current=len(self.pending_deletions), act="—")
        if self.pending_deletions:
            self.decide(DecisionReason.FIND_GARBAGE_PODS, count=len(self.pending_deletions))
            self.process.promote()
        for key in list(self.pending_deletions):
            self.enqueue(key)
        self.enqueue_after(GC_KEY, GC_PERIOD_SECONDS, background=True)

    def routine(self, key: str) -> RoutineTimer | None:
        """Allow periodic checks to be skipped while there are no candidates."""
        idle = not (self.deleted_nodes or self.off or self.unbound or self.pending_deletions)
        return RoutineTimer(GC_PERIOD_SECONDS * SECOND) if key == GC_KEY and idle else None

    def _get_deletion_sort_key(self, key: str) -> tuple[bool, str, str]:
        """Return a sort key that puts evicted pods first, then the oldest."""
        pod = self.pods.get(key)
        not_evicted = get(pod, "status", "reason") != "Evicted"
        return not_evicted, str(get(pod, "metadata", "creationTimestamp", default="")), key

    def _mark_failed(self, pod: Obj, *, gone: bool) -> None:
        """Mark a pod as failed, and then delete it."""
        condition = {
            "type": "DisruptionTarget",
            "status": "True",
            "lastTransitionTime": self.process.timestamp,
            "reason": "DeletionByPodGC",
            "message": "PodGC: node no longer exists",
        }
        status: dict[str, Any] = {"phase": "Failed"}
        if gone:
            status["conditions"] = [condition]
        patch = {"metadata": {"uid": uid_of(pod)}, "status": status}
        namespace, name = namespace_of(pod), name_of(pod)
        self.patch("v1/Pod", namespace, name, patch, "on_pod_marked_failed", subresource="status")

    def on_pod_marked_failed(self, response: Response) -> None:
        """Delete the pod now that it is marked as failed."""
        pod = self.pods.get(self.key)
        if response.ok and pod is not None:
            self._force_delete(pod)

    def _force_delete(self, pod: Obj) -> None:
        body = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid_of(pod)}}
        self.delete("v1/Pod", namespace_of(pod), name_of(pod), body=body)
