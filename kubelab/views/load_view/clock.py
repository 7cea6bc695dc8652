"""The clock of the load view's time axis."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import SECOND


def to_view_time(cluster: ClusterLike, seconds: float) -> float:
    """Convert a load's time to the clock of views, which starts over when a cluster is opened."""
    return seconds - (cluster.trace[0].ns - cluster.world.epoch) / SECOND


def ns_to_view_time(cluster: ClusterLike, ns: int) -> float:
    return (ns - cluster.trace[0].ns) / SECOND


def get_first_time(cluster: ClusterLike) -> float:
    """Return the time of the first event that the history still has."""
    return ns_to_view_time(cluster, cluster.trace[cluster.trace.begins].ns)


def format_elapsed_time(seconds: float) -> str:
    """Format the time since the cluster started."""
    minutes, rest = divmod(round(seconds), 60)
    return (
        f"{minutes // 60}:{minutes % 60:02}:{rest:02}" if minutes >= 60 else f"{minutes}:{rest:02}"
    )
