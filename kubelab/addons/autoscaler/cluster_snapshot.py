"""A snapshot of the cluster in which the autoscaler simulates changes and then reverts them.

The snapshot modifies the scheduler cache directly, and the scheduler's own filters decide whether a
pod fits on a node.

Upstream: simulator/clustersnapshot in cluster-autoscaler.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import Status
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.trial import NewNode, find_rejection, has_room


class ClusterSnapshot:
    """Temporary changes to a scheduler cache, with an undo log."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.cache = scheduler.cache
        self.undoes: list[Callable[[], object]] = []

    def revert_to(self, mark: int = 0) -> None:
        """Undo all changes since `mark`, an earlier value of `len(undoes)`, in reverse order."""
        while len(self.undoes) > mark:
            self.undoes.pop()()

    def add(self, node: NewNode) -> str:
        """Add a hypothetical node with its pods, and return its name."""
        name: str = node.obj["metadata"]["name"]
        self.cache.set_node(node.obj)
        self.undoes.append(lambda: self._remove_node(name))
        for pod in node.pods:
            self.add_pod(pod, name)
        return name

    def _remove_node(self, name: str) -> None:
        self.cache.remove_node(name)
        self.cache.nodes.pop(name, None)

    def remove_node(self, name: str) -> None:
        """Remove a node, so that no pods are placed on it."""
        node = self.cache.get(name)
        if node is not None and node.obj is not None:
            obj = node.obj
            self.cache.remove_node(name)
            self.undoes.append(lambda: self.cache.set_node(obj))

    def add_pod(self, pod: PodInfo, name: str) -> None:
        """Assign a pod to a node."""
        before = self.cache.pods.get(pod.key)
        self.cache.add_pod(pod._replace(node=name))
        self.undoes.append(
            lambda: self.cache.remove_pod(pod.key) if before is None else self.cache.add_pod(before)
        )

    def remove_pod(self, pod: PodInfo) -> None:
        """Remove a pod from its node."""
        self.cache.remove_pod(pod.key)
        self.undoes.append(lambda: self.cache.add_pod(pod))

    def check_predicates(self, pod: PodInfo, name: str) -> Status | None:
        """Return the reason why a pod does not fit on a node, or None if it fits."""
        return find_rejection(self.scheduler, pod, name)

    def find(self, pod: PodInfo, names: Iterable[str]) -> str:
        """Return the first of the named nodes on which a pod fits, or an empty string."""
        candidates = (name for name in names if has_room(self.scheduler, pod, name))
        return next((name for name in candidates if self.check_predicates(pod, name) is None), "")

    def nodes(self) -> list[NodeInfo]:
        return self.cache.list_nodes()
