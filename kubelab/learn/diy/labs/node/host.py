"""The base class for a node controller, and the control loop that calls it.

The student decides when a node is unreachable, when to taint it and when to evict its pods. The
built-in controller's code writes the conditions, and keeps the NoSchedule taints in line with them.
"""

from __future__ import annotations

from kubelab.api.objects import Obj, name_of, namespace_of, uid_of
from kubelab.control_plane.controllers.nodelifecycle import condition_taints
from kubelab.control_plane.controllers.nodelifecycle.node_lifecycle_controller import (
    LEASE_NAMESPACE,
    MONITOR_KEY,
    MONITOR_PERIOD_SECONDS,
    NodeLifecycleController,
)
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.learn.diy.controller_host import HostedController
from kubelab.learn.diy.hosting import FAILED, Program
from kubelab.learn.diy.objects import Manifest, require_object
from kubelab.sim.kernel import RoutineTimer
from kubelab.sim.templates import join_object_names
from kubelab.sim.user_code.guard import get_host

PHRASES = {
    "mark": "marks {} as unreachable",
    "taint": "taints {}",
    "untaint": "removes the taint from {}",
    "evict": "evicts {}",
}


class NodeController(Program):
    """The base class for your node controller. Define `monitor`.

    The other methods queue requests, which are sent after `monitor` returns. Repeating a request is
    harmless, and a request that fails is not retried until you make it again.
    """

    def monitor(
        self, nodes: list[Manifest], leases: dict[str, Manifest], pods: list[Manifest]
    ) -> None:
        """Check the health of all nodes. This is called every 5 seconds.

        Args:
            nodes: All nodes, from the cache.
            leases: The Lease of each node, by the node's name. A kubelet updates `spec.renewTime`
                every 10 seconds. A node that has only just registered has no Lease yet.
            pods: All pods that are bound to a node and are not already being deleted.
        """
        raise NotImplementedError

    def mark_unreachable(self, node: Manifest) -> None:
        """Set a node's Ready condition to Unknown, and mark its pods as not ready.

        The kubelet sets the condition back to True when it returns.

        Args:
            node: The node.
        """
        get_host().loop.queue_request("mark", require_object(node, "Node"))

    def add_taint(self, node: Manifest) -> None:
        """Add the taint `node.kubernetes.io/unreachable:NoExecute` to a node.

        Args:
            node: The node.
        """
        get_host().loop.queue_request("taint", require_object(node, "Node"))

    def remove_taint(self, node: Manifest) -> None:
        """Remove the taint `node.kubernetes.io/unreachable:NoExecute` from a node, if it has it.

        Args:
            node: The node.
        """
        get_host().loop.queue_request("untaint", require_object(node, "Node"))

    def evict(self, pod: Manifest) -> None:
        """Delete a pod, so that its owner replaces it on another node.

        Args:
            pod: The pod.
        """
        get_host().loop.queue_request("evict", require_object(pod, "Pod"))


class NodeLoop(HostedController, NodeLifecycleController):
    """Calls `monitor` periodically, and carries out its requests."""

    needs_heartbeats = True

    def begin(self) -> None:
        # The latest request of each kind for each object.
        self.requests: dict[tuple[bool, bool, str], tuple[str, Obj]] = {}
        # The nodes that are about to be marked as unreachable.
        self.marked: dict[str, None] = {}
        super().begin()

    def routine(self, key: str) -> RoutineTimer | None:
        return None

    def queue_request(self, verb: str, obj: Obj) -> None:
        """Queue a request, which is sent if `monitor` returns normally."""
        self.requests[verb == "mark", verb == "evict", uid_of(obj)] = verb, obj

    def sync(self, key: str) -> None:
        if key == MONITOR_KEY:
            self._call_monitor()
        elif (node := self.nodes.get(key)) is not None:
            # Once the new conditions reach the cache, the node is queued again for its taints.
            if self.marked.pop(key, True) or not self._set_unknown(node, "mark-node-as-asked"):
                self._sync_taints(node)

    def _call_monitor(self) -> None:
        self.enqueue_after(MONITOR_KEY, MONITOR_PERIOD_SECONDS, background=True)
        leases = {name_of(lease): lease for lease in self.leases.list(LEASE_NAMESPACE)}
        pods = [pod for pod in self.pods if pod["spec"].get("nodeName") and not is_terminating(pod)]
        nodes = sorted(self.nodes, key=name_of)
        self.requests = {}
        if self.process.call_program("monitor", nodes, leases, pods) is FAILED:
            return
        needed = [request for request in self.requests.values() if self._is_needed(*request)]
        if not needed:
            return
        self.process.promote()
        names: dict[str, list[str]] = {}
        for verb, obj in needed:
            names.setdefault(verb, []).append(name_of(obj))
            self._carry_out(verb, obj)
        self.note(
            act=", and ".join(
                PHRASES[verb].format(join_object_names(names[verb])) for verb in names
            )
        )

    def _is_needed(self, verb: str, obj: Obj) -> bool:
        if verb == "evict":
            return True
        node = self.nodes.get(name_of(obj))
        if node is None:
            return False
        if verb == "mark":
            return condition_taints.get_ready_status(node) != "Unknown"
        return bool(condition_taints.get_current_no_execute_key(node)) != (verb == "taint")

    def _carry_out(self, verb: str, obj: Obj) -> None:
        name = name_of(obj)
        if verb == "evict":
            options = {"preconditions": {"uid": uid_of(obj)}}
            self.process.delete("v1/Pod", namespace_of(obj), name, body=options, user=self.user)
            return
        if verb == "mark":
            self.marked[name] = None
        else:
            self.no_execute_keys[name] = condition_taints.UNREACHABLE if verb == "taint" else ""
        self.enqueue(name)
