"""Image garbage collection: delete unused images before the disk fills up.

The kubelet checks disk usage every 5 minutes. Above 85%, it deletes images until usage drops to
80%. The least recently used images go first, and images used in the last 2 minutes are kept.

Upstream: pkg/kubelet/images/image_gc_manager.go. The maximum image age, which is unlimited by
default, is not simulated.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api import quantity
from kubelab.api.objects import EMPTY, get
from kubelab.node.kubelet.config import parse_seconds
from kubelab.node.kubelet.node import node_status
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet

PERIOD_NS = 300 * SECOND


class ImageGC:
    """The image garbage collector of one kubelet."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.looked_ns = kubelet.now
        # When each image was first seen, and when it was last seen in use.
        self.seen: dict[str, int] = {}
        self.used: dict[str, int] = {}

    def collect_if_due(self) -> None:
        """Run garbage collection if it is due."""
        kubelet = self.kubelet
        if kubelet.now - self.looked_ns < PERIOD_NS:
            return
        self.looked_ns = kubelet.now
        running = self._detect_images(kubelet.now)
        if not self.is_below_threshold():
            low = int(kubelet.config["imageGCLowThresholdPercent"])
            self._free_space(
                self._get_used_bytes() - self._get_capacity_bytes() * low // 100, running
            )

    def _detect_images(self, now_ns: int) -> dict[str, None]:
        """Record which images exist and which are in use, and return those in use."""
        images = self.kubelet.runtime.images.images
        running = {box.status.image: None for box in self.kubelet.runtime.containers.values()}
        for name in images:
            self.seen.setdefault(name, now_ns)
            if name in running:
                self.used[name] = now_ns
        for name in [name for name in self.seen if name not in images]:
            del self.seen[name]
            self.used.pop(name, None)
        return running

    def _get_used_bytes(self) -> int:
        return sum(image.size_bytes for image in self.kubelet.runtime.images.images.values())

    def is_below_threshold(self) -> bool:
        """Check whether disk usage is below the high threshold."""
        high = int(self.kubelet.config["imageGCHighThresholdPercent"])
        capacity = self._get_capacity_bytes()
        return not capacity or self._get_used_bytes() * 100 < capacity * high

    def skip_to(self, looked_ns: int) -> None:
        """Account for skipped runs that would have deleted nothing, the last one at `looked_ns`."""
        if looked_ns != self.looked_ns:
            self.looked_ns = looked_ns
            self._detect_images(looked_ns)

    def _get_capacity_bytes(self) -> int:
        status = get(self.kubelet.manifest, "status", default=EMPTY)
        capacity = get(status, "capacity", default=None) or node_status.CAPACITY
        return quantity.to_whole_units(capacity.get("ephemeral-storage", node_status.DISK_BYTES))

    def _free_space(self, wanted: int, running: dict[str, None]) -> None:
        """Delete images until `wanted` bytes have been freed."""
        kubelet, freed = self.kubelet, 0
        min_age_ns = round(parse_seconds(kubelet.config["imageMinimumGCAge"]) * SECOND)
        images = kubelet.runtime.images.images
        rows = [(self.used.get(name, 0), self.seen[name], name) for name in images]
        deleted = []
        for used, seen, name in sorted(rows):
            if freed >= wanted:
                break
            if name in running or kubelet.now - max(used, seen) < min_age_ns:
                continue
            freed += images[name].size_bytes
            deleted.append(name)
        for name in deleted:
            kubelet.call_runtime("", 0, "image_removed", "remove_image", (name,), ())
        kubelet.note(image_gc={"wanted_bytes": wanted, "freed_bytes": freed, "deleted": deleted})
        if freed < wanted:
            text = (
                "Failed to garbage collect required amount of images. Attempted to free "
                f"{wanted} bytes, but only found {freed} bytes eligible to free."
            )
            kubelet.node.recorder.event(
                kubelet.node.reference, "Warning", "FreeDiskSpaceFailed", text
            )
