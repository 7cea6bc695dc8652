"""The scheduler's cache of nodes and their pods, which watch events keep up to date.

A `NodeInfo` is immutable: adding or removing a pod, a label or a taint creates a new one. A
scheduling cycle therefore sees a consistent snapshot, and hypothetical changes such as
`node.minus(pod)` are cheap. The cache records which nodes have changed, so that memoized results
can be invalidated.

A pod that the scheduler has placed but not yet bound is *assumed*, and counts just like a bound
pod. Terminating pods count until they are deleted, but completed pods do not count.

Nodes are listed round-robin by zone: the first node of each zone, then the second of each, and so
on.

Upstream: pkg/scheduler/backend/cache (cache.go, node_tree.go) and framework.NodeInfo.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.helpers.podresources import parse_amounts
from kubelab.api.helpers.tolerations import Taint, parse_taints
from kubelab.api.objects import EMPTY, Obj
from kubelab.control_plane.scheduler.framework.pod_info import HostPort, PodInfo
from kubelab.control_plane.scheduler.framework.resources import Resources, resources_from_milli
from kubelab.sim.tree import memoize_by_identity

ZONE_LABELS = ("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone")
MAX_TRACKED_CHANGES = 1024
REGION_LABELS = ("topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/region")


class NodeInfo(NamedTuple):
    """A parsed node and its pods. `obj` is None if only the pods are known so far."""

    name: str
    obj: Obj | None = None
    labels: Obj = EMPTY
    taints: tuple[Taint, ...] = ()
    unschedulable: bool = False
    allocatable: Resources = Resources()
    max_pods: int = 0
    zone: str = ""
    # The sizes of the node's images, keyed by each of their names.
    images: Obj = EMPTY
    pods: tuple[PodInfo, ...] = ()
    with_affinity: tuple[PodInfo, ...] = ()
    with_anti_affinity: tuple[PodInfo, ...] = ()
    requested: Resources = Resources()
    nonzero_cpu: int = 0
    nonzero_memory: int = 0
    ports: tuple[HostPort, ...] = ()

    def with_pod(self, pod: PodInfo) -> NodeInfo:
        """Return a copy of the node with a pod added."""
        anti = self.with_anti_affinity
        # Only the fields from `pods` onward change. The earlier ones describe the node itself.
        return NodeInfo._make(
            (
                *self[: -len(POD_DERIVED_FIELDS)],
                (*self.pods, pod),
                (*self.with_affinity, pod) if pod.has_affinity else self.with_affinity,
                (*anti, pod) if pod.anti_affinity else anti,
                self.requested.plus(pod.requests),
                self.nonzero_cpu + pod.nonzero_cpu,
                self.nonzero_memory + pod.nonzero_memory,
                self.ports + pod.ports if pod.ports else self.ports,
            )
        )

    def without_pod(self, pod: PodInfo) -> NodeInfo:
        """Return a copy of the node without one of its pods, which is matched by key."""
        position = [other.key for other in self.pods].index(pod.key)
        removed, pods = self.pods[position], self.pods[:position] + self.pods[position + 1 :]
        affinity, anti, ports = self.with_affinity, self.with_anti_affinity, self.ports
        if removed.has_affinity:
            affinity = tuple([other for other in affinity if other is not removed])
            anti = tuple([other for other in anti if other is not removed])
        if removed.ports:
            ports = tuple([port for other in pods for port in other.ports])
        return NodeInfo._make(
            (
                *self[: -len(POD_DERIVED_FIELDS)],
                pods,
                affinity,
                anti,
                self.requested.minus(removed.requests),
                self.nonzero_cpu - removed.nonzero_cpu,
                self.nonzero_memory - removed.nonzero_memory,
                ports,
            )
        )

    def with_node(self, obj: Obj) -> NodeInfo:
        """Return a copy that reflects an updated Node object and keeps the same pods."""
        spec, labels = obj.get("spec") or EMPTY, obj["metadata"].get("labels") or EMPTY
        allocatable, max_pods, images = _parse_node_status(obj.get("status") or EMPTY)
        return NodeInfo._make(
            (
                self.name,
                obj,
                labels,
                parse_taints(spec.get("taints")),
                bool(spec.get("unschedulable")),
                allocatable,
                max_pods,
                get_zone_key(labels),
                images,
                *self[-len(POD_DERIVED_FIELDS) :],
            )
        )


# The fields of `NodeInfo` that are derived from its pods.
POD_DERIVED_FIELDS = NodeInfo._fields[NodeInfo._fields.index("pods") :]


@memoize_by_identity
def _parse_node_status(status: Obj) -> tuple[Resources, int, Obj]:
    """Parse a node's allocatable resources, pod capacity and image sizes from its status."""
    allocatable = parse_amounts(status.get("allocatable"))
    images: dict[str, int] = {}
    for image in status.get("images") or ():
        for name in image.get("names") or ():
            images.setdefault(name, image.get("sizeBytes") or 0)
    return resources_from_milli(allocatable), allocatable.get("pods", 0) // 1000, Obj(images)


def get_zone_key(labels: Obj) -> str:
    """Return a key for a node's region and zone, which is empty if it has neither."""
    zone = next((labels[key] for key in ZONE_LABELS if key in labels), "")
    region = next((labels[key] for key in REGION_LABELS if key in labels), "")
    return f"{region}:\x00:{zone}" if zone or region else ""


class Cache:
    """All nodes by name, and all bound or assumed pods by key."""

    def __init__(self) -> None:
        self.nodes: dict[str, NodeInfo] = {}
        self.pods: dict[str, PodInfo] = {}
        self.assumed: dict[str, None] = {}
        # The nodes in each zone, with zones in the order in which they first appeared.
        self.zones: dict[str, dict[str, None]] = {}
        # For each image, the number of nodes that have it and the size that the first one reported.
        self.image_nodes: dict[str, int] = {}
        self.image_sizes: dict[str, int] = {}
        # The names of the nodes that run pods with affinity or anti-affinity terms.
        self.with_affinity: dict[str, None] = {}
        self.with_anti_affinity: dict[str, None] = {}
        self.order: tuple[str, ...] | None = None
        self.listed: list[NodeInfo] = []
        # A passing filter result for each node, in the same order, shared by all cycles.
        self.passes: tuple[tuple[str, None], ...] = ()
        self.positions: dict[str, int] = {}
        # The positions of the nodes that have changed in this epoch. A new epoch starts when the
        # order of the nodes changes or this list grows too long.
        self.epoch = 0
        self.changed: list[int] = []
        # The subset of those changes that affected the node itself rather than its pods.
        self.described: list[int] = []

    def list_nodes(self) -> list[NodeInfo]:
        """Return all nodes, round-robin by zone. The caller must not modify the list."""
        if self.order is None:
            self.order = tuple(self._interleave_zones())
            self.listed = [self.nodes[name] for name in self.order]
            self.passes = tuple([(name, None) for name in self.order])
            self.positions = {name: index for index, name in enumerate(self.order)}
            self._start_epoch()
        return self.listed

    def _start_epoch(self) -> None:
        self.epoch += 1
        self.changed, self.described = [], []

    def get(self, name: str) -> NodeInfo | None:
        """Return a node, or None if there is no Node object with that name."""
        node = self.nodes.get(name)
        return node if node is not None and node.obj is not None else None

    def __len__(self) -> int:
        return len(self.list_nodes())

    # Nodes.

    def set_node(self, obj: Obj) -> NodeInfo:
        """Add or update a node."""
        name = obj["metadata"]["name"]
        old = self.nodes.get(name, NodeInfo(name))
        new = old.with_node(obj)
        if old.obj is None or old.zone != new.zone:
            self._leave_zone(old)
            self.zones.setdefault(new.zone, {})[name] = None
            self.order = None
        if old.images != new.images:
            self._count_images(old, -1)
            self._count_images(new, 1)
        self._store_node(new)
        if self.order is not None:
            self.described.append(self.positions[name])
        return new

    def remove_node(self, name: str) -> None:
        """Remove a node, but keep the pods that are still bound to it in case it returns."""
        node = self.nodes.get(name)
        if node is None or node.obj is None:
            return
        self._leave_zone(node)
        self._count_images(node, -1)
        self.order = None
        bare = NodeInfo(name)
        for pod in node.pods:
            bare = bare.with_pod(pod)
        self._store_node(bare)

    def _leave_zone(self, node: NodeInfo) -> None:
        names = self.zones.get(node.zone)
        if names is not None and node.obj is not None:
            del names[node.name]
            if not names:
                del self.zones[node.zone]

    def _count_images(self, node: NodeInfo, sign: int) -> None:
        for name in node.images:
            count = self.image_nodes.get(name, 0) + sign
            if count:
                self.image_nodes[name] = count
                self.image_sizes.setdefault(name, node.images[name])
            else:
                self.image_nodes.pop(name, None)
                self.image_sizes.pop(name, None)

    def _interleave_zones(self) -> list[str]:
        zones = [list(names) for names in self.zones.values()]
        longest = max(map(len, zones), default=0)
        return [names[turn] for turn in range(longest) for names in zones if turn < len(names)]

    # Pods.

    def assume_pod(self, pod: PodInfo) -> None:
        """Count a pod against its chosen node before the binding is confirmed."""
        self.add_pod(pod)
        self.assumed[pod.key] = None

    def forget_pod(self, key: str) -> PodInfo | None:
        """Remove an assumed pod whose binding failed."""
        return self.remove_pod(key) if key in self.assumed else None

    def add_pod(self, pod: PodInfo) -> None:
        """Add a bound pod to its node, or update it there."""
        cached = self.pods.get(pod.key)
        if cached is not None:
            self.remove_pod(pod.key)
        self.pods[pod.key] = pod
        node = self.nodes.get(pod.node)
        self._store_node((node if node is not None else NodeInfo(pod.node)).with_pod(pod))

    def confirm_pod(self, pod: PodInfo) -> bool:
        """Mark an assumed pod as bound, and return whether it is otherwise unchanged."""
        cached = self.pods.get(pod.key)
        if cached is None or cached.node != pod.node:
            return False
        self.assumed.pop(pod.key, None)
        return cached is pod or cached._replace(obj=pod.obj) == pod

    def remove_pod(self, key: str) -> PodInfo | None:
        """Remove a pod from its node and return it, or return None if it is unknown."""
        pod = self.pods.pop(key, None)
        if pod is None:
            return None
        self.assumed.pop(key, None)
        node = self.nodes[pod.node].without_pod(pod)
        if node.obj is None and not node.pods:
            del self.nodes[pod.node]
            self.with_affinity.pop(pod.node, None)
            self.with_anti_affinity.pop(pod.node, None)
        else:
            self._store_node(node)
        return pod

    def _store_node(self, node: NodeInfo) -> None:
        name = node.name
        self.nodes[name] = node
        position = self.positions.get(name) if self.order is not None else None
        if position is not None:
            self.listed[position] = node
            self.changed.append(position)
            if len(self.changed) > MAX_TRACKED_CHANGES + 2 * len(self.listed):
                self._start_epoch()
        for names, pods in (
            (self.with_affinity, node.with_affinity),
            (self.with_anti_affinity, node.with_anti_affinity),
        ):
            if pods:
                names[name] = None
            else:
                names.pop(name, None)
