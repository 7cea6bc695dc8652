"""The steps with which most units set up the clusters of their questions and exercises."""

from __future__ import annotations

from typing import Any

from kubelab.api.errors import ApiError
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds

SHOP = [worlds.build_deployment("web", 3), worlds.build_service("web"), worlds.build_client_pod()]


def build_settled(objects: Any, seed: int, nodes: int = 3, **options: Any) -> Cluster:
    """Build a cluster, apply objects to it, and let it settle."""
    c = worlds.build_cluster(nodes, seed, **options)
    c.apply(objects)
    c.settle()
    return c


def apply_or_refuse(c: Cluster, objects: Any) -> None:
    """Apply objects. Raise `CannotGradeError` if the API server rejects them."""
    try:
        c.apply(objects)
    except ApiError as error:
        raise checks.CannotGradeError(
            f"the API server rejected the manifest: {checks.truncate_value(str(error))}",
            "fix the manifest",
        ) from error
