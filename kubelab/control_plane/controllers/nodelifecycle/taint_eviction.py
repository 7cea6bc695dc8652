"""Taint-based eviction: delete pods that do not tolerate their node's NoExecute taints.

A pod that tolerates all the taints indefinitely stays. A pod with `tolerationSeconds` (300 by
default for a not-ready or unreachable node) is deleted that long after the taint appears, unless
the taint is removed first. A pod without a matching toleration is deleted immediately. The deletion
is graceful, so on a dead node the pod stays Terminating until its termination can be confirmed.

Upstream: pkg/controller/tainteviction/taint_eviction.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.client.informer import index_by_node
from kubelab.api.helpers.tolerations import (
    NO_EXECUTE,
    parse_taints,
    parse_tolerations,
    tolerates_taint,
)
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of, uid_of
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import get_node_taints
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

REASON = "TaintManagerEviction"


class Eviction(NamedTuple):
    """A scheduled or completed eviction, with the pod's UID and the due time."""

    uid: str
    due_ns: int
    done: bool = False
    toleration_seconds: float = 0


def get_no_execute_taints(node: Obj) -> list[Obj]:
    """Return the NoExecute taints of a node."""
    return [item for item in get_node_taints(node) if item["effect"] == NO_EXECUTE]


def get_min_toleration_seconds(taints: Sequence[Obj], pod: Obj) -> float | None:
    """Return how long a pod tolerates these taints: 0 if it does not, or None if indefinitely."""
    limits: list[int] = []
    tolerations = parse_tolerations(get(pod, "spec", "tolerations"))
    for taint in parse_taints(taints):
        matching = [toleration for toleration in tolerations if tolerates_taint(toleration, taint)]
        if not matching:
            return 0
        limits += [toleration.seconds for toleration in matching if toleration.seconds is not None]
    return max(0, min(limits)) if limits else None


class TaintEvictionController(Controller):
    """Deletes pods from tainted nodes. Its queue keys are pod keys."""

    name = "taint-eviction"
    subject_kind = "Pod"
    account = "node-controller"

    def begin(self) -> None:
        self.planned: dict[str, Eviction] = {}
        # The NoExecute taints of each node that has any.
        self.tainted: dict[str, list[Obj]] = {}
        self.nodes = self.watch("v1/Node", "on_node")
        self.pods = self.watch("v1/Pod", "on_pod")
        self.pods.index("node", index_by_node)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the pods on a node whose NoExecute taints have changed."""
        node = new if new is not None else old
        assert node is not None
        name = name_of(node)
        if new is None:
            # Evictions that were already scheduled for the node's pods remain scheduled.
            self.tainted.pop(name, None)
            return
        taints = get_no_execute_taints(new)
        if taints == self.tainted.get(name, []):
            return
        if taints:
            self.tainted[name] = taints
        else:
            del self.tainted[name]
        for pod in self.pods.get_by_index("node", name):
            self.enqueue(key_of(pod))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue an affected pod when it is added or deleted, or when its spec changes."""
        if not (self.planned or self.tainted):
            return
        pod = new if new is not None else old
        assert pod is not None
        if key_of(pod) in self.planned or index_by_node(pod) in self.tainted:
            if old is None or new is None or old["spec"] != new["spec"]:
                self.enqueue(key_of(pod))
            elif is_terminating(new):
                self.process.release(subject_of(new), "toleration")

    def awaits(self, key: str) -> bool:
        return key in self.planned and not self.planned[key].done

    def sync(self, key: str) -> None:
        """Schedule, cancel or perform the eviction of one pod."""
        self._sync_eviction(key)
        pod, plan = self.pods.get(key), self.planned.get(key)
        if pod is not None and plan is not None and not (plan.done or is_terminating(pod)):
            node = index_by_node(pod)
            taints = [taint["key"] for taint in self.tainted.get(node, ())]
            on = Subject("Node", node)
            self.hold(
                Reason.TOLERATION,
                until_ns=plan.due_ns,
                on=on,
                taints=taints,
                seconds=plan.toleration_seconds,
            )

    def _sync_eviction(self, key: str) -> None:
        pod, plan = self.pods.get(key), self.planned.get(key)
        if plan is not None and (pod is None or plan.uid != uid_of(pod)):
            self._cancel_eviction(key, "cancel-eviction-pod-gone")
            plan = None
        if pod is None:
            return
        if self.nodes.get(index_by_node(pod)) is None:
            if plan is not None and not plan.done and self.process.now >= plan.due_ns:
                self._evict_pod(pod, DecisionReason.EVICT_POD_WITHOUT_NODE)
            return
        taints = self.tainted.get(index_by_node(pod), [])
        toleration_seconds = get_min_toleration_seconds(taints, pod)
        taint_keys = ", ".join(taint["key"] for taint in taints) or "none"
        self.note(
            taints=taint_keys,
            patience="for ever" if toleration_seconds is None else f"{toleration_seconds} s",
        )
        if not taints or toleration_seconds is None:
            self._cancel_eviction(
                key, "cancel-eviction-tolerated" if taints else "cancel-eviction-untainted"
            )
            return
        now = self.process.now
        if toleration_seconds and plan is not None and now < plan.due_ns:
            # Keep the eviction that was scheduled first, even if another taint has been added.
            return
        if toleration_seconds and plan is None:
            due = self._get_toleration_start_ns(taints) + round(toleration_seconds * SECOND)
            self.planned[key] = Eviction(uid_of(pod), due, False, toleration_seconds)
            remaining = max(0, due - now) / SECOND
            self.decide("plan-eviction", time=f"{remaining:.0f} s")
            self.enqueue_after(key, remaining)
            return
        if plan is not None and plan.done:
            return
        if plan is not None and now < plan.due_ns:
            self._cancel_eviction(key, "cancel-eviction-replaced")
        self._evict_pod(
            pod,
            DecisionReason.EVICT_AFTER_TOLERATION
            if toleration_seconds
            else DecisionReason.EVICT_INTOLERANT_POD,
        )

    def _get_toleration_start_ns(self, taints: list[Obj]) -> int:
        """Return the time from which tolerationSeconds is counted.

        This is normally the current time, even after a restart. In a restored cluster, the original
        controller has been counting since the taints were added.
        """
        added = [parse_timestamp(row["timeAdded"]) for row in taints if row.get("timeAdded")]
        restored = getattr(self.process, "restored", False)
        return min([self.process.now, *added]) if restored else self.process.now

    def _cancel_eviction(self, key: str, reason: str) -> None:
        """Cancel the scheduled eviction of a pod, unless it has already happened."""
        plan = self.planned.pop(key, None)
        if plan is not None and not plan.done:
            self.decide(reason)
            self._record_event(key, "Cancelling deletion of")

    def _record_event(self, key: str, what: str) -> None:
        """Record an Event that refers to the pod by name only, because it may no longer exist."""
        namespace, _, name = key.partition("/")
        metadata = Obj({"namespace": namespace, "name": name})
        pod = Obj({"apiVersion": "v1", "kind": "Pod", "metadata": metadata})
        self.recorder.event(pod, "Normal", REASON, f"{what} Pod {key}")

    def _evict_pod(self, pod: Obj, reason: str) -> None:
        """Add the DisruptionTarget condition to a pod, and then delete it."""
        self.planned[key_of(pod)] = Eviction(uid_of(pod), self.process.now, done=True)
        if getattr(self.process, "restored", False) and is_terminating(pod):
            # The original cluster's controller has already evicted the pod.
            return
        self.decide(reason)
        self._record_event(key_of(pod), "Marking for deletion")
        condition = {
            "type": "DisruptionTarget",
            "status": "True",
            "lastTransitionTime": self.process.timestamp,
            "reason": "DeletionByTaintManager",
            "message": "Taint manager: deleting due to NoExecute taint",
        }
        patch = {"metadata": {"uid": uid_of(pod)}, "status": {"conditions": [condition]}}
        namespace, name = namespace_of(pod), name_of(pod)
        self.patch("v1/Pod", namespace, name, patch, "on_condition_set", subresource="status")

    def on_condition_set(self, response: Response) -> None:
        """Delete the pod now that its DisruptionTarget condition is set."""
        pod = self.pods.get(self.key)
        if response.ok and pod is not None:
            self.delete("v1/Pod", namespace_of(pod), name_of(pod))
