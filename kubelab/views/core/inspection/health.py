"""Tell a cluster that is still starting from one that is broken."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.outages import list_faults_until
from kubelab.views.core.cursor import Cursor, get_time_ns


def is_starting(cluster: ClusterLike, cursor: Cursor) -> bool:
    """Check for a moment of the first boot, unless the user has already stopped something."""
    startup = getattr(cluster, "startup", None)
    if startup is None or get_time_ns(cluster.trace, cursor) >= startup.deadline_ns:
        return False
    return not list_faults_until(cluster, cursor.event)
