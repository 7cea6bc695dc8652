"""Track which pending pods are nominated to which node.

A pod that has preempted others is nominated to their node until it is bound. Pods of lower or equal
priority treat the node as if the nominated pod were already running there.

Upstream: pkg/scheduler/backend/queue/nominator.go.
"""

from __future__ import annotations

from kubelab.control_plane.scheduler.framework.pod_info import PodInfo


class Nominator:
    """The nominated pods of each node, in the order in which they were nominated."""

    def __init__(self) -> None:
        self.by_node: dict[str, dict[str, PodInfo]] = {}
        self.node_of: dict[str, str] = {}

    def add(self, pod: PodInfo, node: str) -> None:
        """Nominate a pod to a node, replacing any earlier nomination."""
        self.remove(pod.key)
        if node:
            self.by_node.setdefault(node, {})[pod.key] = pod
            self.node_of[pod.key] = node

    def remove(self, key: str) -> None:
        """Remove a pod's nomination, if it has one."""
        node = self.node_of.pop(key, None)
        if node is not None:
            pods = self.by_node[node]
            del pods[key]
            if not pods:
                del self.by_node[node]

    def update(self, pod: PodInfo) -> None:
        """Replace the stored copy of a nominated pod."""
        node = self.node_of.get(pod.key)
        if node is not None:
            self.by_node[node][pod.key] = pod

    def find(self, key: str) -> PodInfo | None:
        """Return a nominated pod by its key, or None."""
        node = self.node_of.get(key)
        return self.by_node[node].get(key) if node is not None else None

    def on(self, node: str) -> list[PodInfo]:
        """Return the pods that are nominated to a node."""
        return list(self.by_node.get(node, {}).values())

    def find_competing_pods(self, pod: PodInfo, node: str) -> list[PodInfo]:
        """Return the other pods nominated to a node that have equal or higher priority."""
        if node not in self.by_node:
            return []
        return [
            other
            for other in self.by_node[node].values()
            if other.priority >= pod.priority and other.key != pod.key
        ]
