"""The check of a view's cluster in earlier releases, which took the name of any view."""

from kubelab.views.core.arguments import require_cluster

# The views that support a standalone etcd cluster.
ETCD_VIEWS = ("raft", "etcd", "timeline")


def cluster_of(given: object, kind: str = "") -> object:
    """Return the argument if it is a cluster that the view supports, or raise `Misuse`."""
    return require_cluster(given, "" if kind in ETCD_VIEWS else kind)
