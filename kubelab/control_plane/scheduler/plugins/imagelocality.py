"""ImageLocality: prefer nodes that already have the pod's images.

Each image on a node contributes its size multiplied by the fraction of nodes that have it, so that
a single node with a rare image does not attract every pod. If nodes report different sizes, the
first report is used. The sum is clamped between 23 MiB and 1000 MiB per container, and the score is
`100 * (sum - low) // (high - low)`.

Upstream: pkg/scheduler/framework/plugins/imagelocality.
"""

from __future__ import annotations

from collections.abc import Hashable

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.framework.interface import MAX_SCORE, CycleState, Plugin

MIN_THRESHOLD_BYTES = 23 * 1024 * 1024
MAX_CONTAINER_THRESHOLD_BYTES = 1000 * 1024 * 1024


class ImageLocality(Plugin):
    """Scores nodes by the size of the pod's images that they already have."""

    name = "ImageLocality"

    def score(self, cycle: CycleState, node: NodeInfo) -> int:
        total = len(cycle.nodes)
        node_counts, sizes = cycle.handle.cache.image_nodes, cycle.handle.cache.image_sizes
        total_bytes = 0
        for image in cycle.pod.images:
            if image in node.images:
                total_bytes += int(sizes.get(image, 0) * (node_counts.get(image, 0) / total))
        return self._calculate_priority(total_bytes, max(1, cycle.pod.containers))

    def local_score(self, cycle: CycleState) -> Hashable:
        node_counts = cycle.handle.cache.image_nodes
        images = cycle.pod.images
        sizes = cycle.handle.cache.image_sizes
        counts = tuple((node_counts.get(image, 0), sizes.get(image, 0)) for image in images)
        return (len(cycle.nodes), images, max(1, cycle.pod.containers), counts)

    @staticmethod
    def _calculate_priority(total_bytes: int, count: int) -> int:
        high = MAX_CONTAINER_THRESHOLD_BYTES * count
        return (
            MAX_SCORE
            * (min(max(total_bytes, MIN_THRESHOLD_BYTES), high) - MIN_THRESHOLD_BYTES)
            // (high - MIN_THRESHOLD_BYTES)
        )
