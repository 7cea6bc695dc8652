"""The TTL controller: set how long kubelets may cache ConfigMaps and Secrets.

An annotation on each node gives the TTL in seconds. It is 0 for up to 100 nodes and grows with the
cluster. The size ranges overlap, so that the value does not flap when a cluster is near a boundary.

Upstream: pkg/controller/ttl.
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.objects import Obj, annotations_of, key_of

ANNOTATION = "node.alpha.kubernetes.io/ttl"
# Each entry is (minimum nodes, maximum nodes, TTL in seconds).
TTL_BOUNDARIES = (
    (0, 100, 0),
    (90, 500, 15),
    (450, 1000, 30),
    (900, 2000, 60),
    (1800, 1 << 31, 300),
)


def get_ttl_seconds(count: int) -> int:
    """Return the TTL of a cluster that has grown to `count` nodes."""
    return next(step[2] for step in TTL_BOUNDARIES if count <= step[1])


class TTLController(Controller):
    """Maintains the TTL annotation on every node."""

    name = "ttl"
    subject_kind = "Node"
    account = "ttl-controller"

    def begin(self) -> None:
        self.step = 0
        self.nodes = self.watch("v1/Node", "on_node")

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Recalculate the TTL for the cluster's size, and queue the nodes that need an update."""
        count, before = len(self.nodes), self.step
        while self.step < len(TTL_BOUNDARIES) - 1 and count > TTL_BOUNDARIES[self.step][1]:
            self.step += 1
        while self.step and count < TTL_BOUNDARIES[self.step][0]:
            self.step -= 1
        for node in self.nodes if self.step != before else ():
            self.enqueue(key_of(node))
        if new is not None and annotations_of(new).get(ANNOTATION) != str(
            TTL_BOUNDARIES[self.step][2]
        ):
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Update the annotation of one node."""
        node, desired = self.nodes.get(key), str(TTL_BOUNDARIES[self.step][2])
        if node is None or annotations_of(node).get(ANNOTATION) == desired:
            return
        self.note(
            desired=desired, current=annotations_of(node).get(ANNOTATION, ""), count=len(self.nodes)
        )
        self.decide("set-node-ttl", seconds=desired)
        self.patch("v1/Node", "", key, {"metadata": {"annotations": {ANNOTATION: desired}}})
