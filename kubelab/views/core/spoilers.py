"""Keep a task's cause out of the pictures. `explain` keeps it out of the sentences."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike


def hides_drawings(cluster: ClusterLike) -> bool:
    """Check whether a picture has to leave out what would give a task or an incident away.

    `tests/project/test_cause_boundary.py` lists the callers.
    """
    return bool(cluster.history.hides_causes)
