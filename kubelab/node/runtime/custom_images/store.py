"""Lookup of custom images by name.

The images that a user has added belong to the user's component, so that every node can pull them,
including nodes that join later. A key is a full image name, or a repository without a tag for a
description that covers all of its tags. The demo shop's images are always available.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from kubelab.node.runtime.custom_images import description
from kubelab.node.runtime.custom_images.image import CustomImage

if TYPE_CHECKING:
    from kubelab.node.runtime.images import ImageReference
    from kubelab.sim.kernel import World

SHOP = Path(__file__).parent / "shop"
SHOP_MANIFEST = SHOP / "manifest.yaml"
BUNDLED = {
    "docker.io/kubelab/shop-frontend": "frontend.yaml",
    "docker.io/kubelab/shop-api": "api.yaml",
}


def added_images(world: World) -> Mapping[str, CustomImage]:
    """Return the images that the user has described or built."""
    return getattr(world.components.get("you"), "images", {})


def find_image(added: Mapping[str, CustomImage], reference: ImageReference) -> CustomImage | None:
    """Return the custom image with this name, or None if there is none."""
    repository = reference.repository
    if reference.digest:
        for name, image in added.items():
            if image.digest == reference.digest and name.startswith(f"{repository}:"):
                return image
    elif reference.full in added:
        return added[reference.full]
    shared = added.get(repository) or (
        _load_bundled_image(repository) if repository in BUNDLED else None
    )
    if shared is None or shared.description is None:
        return None
    return None if (reference.tag or "latest") in shared.description.missing_tags else shared


def has_repository(added: Mapping[str, CustomImage], reference: ImageReference) -> bool:
    """Check whether any tag of an image's repository is a custom image."""
    repository = reference.repository
    return repository in BUNDLED or any(f"{name}:".startswith(f"{repository}:") for name in added)


@cache
def _load_bundled_image(repository: str) -> CustomImage:
    return description.load(SHOP / BUNDLED[repository])
