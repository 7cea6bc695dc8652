"""The image calls of the CRI, implemented as a part of `Runtime`.

A pull takes time and cannot be interrupted. Pulling an image that is already on the node still
contacts the registry, but finishes quickly.

Upstream: ImageService in k8s.io/cri-api.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.node.runtime import images
from kubelab.node.runtime.cri.api import CallResult, ImageStatus
from kubelab.node.runtime.cri.errors import RuntimeErrors
from kubelab.node.runtime.custom_images import store
from kubelab.sim.kernel import Component

REFUSED_PULL_SECONDS = 0.2
# An unresponsive name server is tried twice, for 5 seconds each time.
UNREACHABLE_PULL_SECONDS = 10
# Registries are outside the cluster, so a node without internet access cannot reach them.
OUTSIDE = "kernel/internet"


class ImageService(RuntimeErrors, Component):
    """Manages the images on a node."""

    images: images.ImageStore
    # The `user:password` that each private registry requires, by host.
    private: dict[str, str]
    programs: dict[str, type]

    if TYPE_CHECKING:

        def answer(
            self, caller: str, call_id: int, answer: CallResult, seconds: float = 0.0
        ) -> None: ...

    def image_status(self, caller: str, call_id: int, image: str) -> None:
        """Respond with the image's status, or None if it is not on the node."""
        status = self.images.get(image)
        self.note(image=image, present=status is not None)
        self.answer(caller, call_id, CallResult(True, status))

    def close_registry(self, host: str, credentials: str) -> None:
        """Make a registry private, so that pulls require the given `user:password`."""
        self.note(registry=host)
        self.private[host] = credentials

    def pull_image(
        self, caller: str, call_id: int, image: str, credentials: tuple[str, ...] = ()
    ) -> None:
        """Pull an image from its registry, using credentials of the form `user:password`."""
        self.note(image=image)
        reachable = not self.world.links.is_partitioned(self.name, OUTSIDE)
        try:
            status = images.fetch_image(
                image,
                self.private,
                credentials,
                reachable=reachable,
                own=self.programs,
                added=store.added_images(self.world),
            )
        except (images.PullError, images.InvalidName) as error:
            text = str(error)
            if isinstance(error, images.PullError):
                text = self.pull_problem(image, images.parse(image), error)
            self.note(error=text)
            seconds = REFUSED_PULL_SECONDS if reachable else UNREACHABLE_PULL_SECONDS
            self.answer(caller, call_id, CallResult(False, None, text), seconds)
            return
        cached = self.images.get(image)
        if cached is not None and status.custom is not None and cached.id != status.id:
            # The tag now names a newer build.
            cached = None
        seconds = images.PULL_SECONDS if cached is None else images.CACHED_PULL_SECONDS
        status = cached or status
        if images.parse(image).domain in self.private:
            self.images.secured[status.name] = (
                *self.images.secured.get(status.name, ()),
                *credentials,
            )
        self.note(seconds=seconds, size_bytes=status.size_bytes)
        self.after(seconds, "pulled", caller, call_id, status)

    def pulled(self, caller: str, call_id: int, image: ImageStatus) -> None:
        """Store an image that has finished downloading, and respond to the caller."""
        self.note(image=image.name, size_bytes=image.size_bytes)
        self.images.put(image)
        self.answer(caller, call_id, CallResult(True, image))

    def remove_image(self, caller: str, call_id: int, image: str) -> None:
        """Delete an image from the disk."""
        self.note(image=image)
        self.images.remove(image)
        self.answer(caller, call_id, CallResult(True))
