"""Labels for the components that run a class installed with `c.replace`."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike

# The role of the component that each kind of replacement runs in. A replaced controller needs no
# entry, because it runs as an operator that is already named after its class.
ROLES = {
    "scheduler": "scheduler",
    "kubelet": "kubelet",
    "proxy": "kube-proxy",
    "dns": "coredns",
    "apiserver": "apiserver",
    "store": "etcd",
    "raft": "etcd",
}


def get_stand_in_name(cluster: ClusterLike, lab: str, event: int) -> str:
    """Return the name of the user's class for a lab at an event, or an empty string."""
    replacement = cluster.world.replacements.get(lab)
    return replacement.program.__name__ if replacement and replacement.since <= event else ""


def get_stand_in_names(cluster: ClusterLike, event: int) -> dict[str, str]:
    """Return the name of the user's class for each role that had been replaced by an event."""
    return {
        ROLES[name]: replacement.program.__name__
        for name, replacement in cluster.world.replacements.items()
        if name in ROLES and replacement.since <= event
    }
