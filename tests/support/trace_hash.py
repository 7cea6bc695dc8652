"""Print a hash of the complete trace of a small cluster.

`python -m tests.support.trace_hash` builds three nodes with seed 7, applies the noticeboard, lets
it settle and hashes every event. Use the output to compare two runs or two Python versions.
"""

from __future__ import annotations

import hashlib

from kubelab import Cluster
from tests.support.tidy import ROOT

NOTICEBOARD = ROOT / "tests/support/manifests/noticeboard.yaml"


def trace_hash(cluster: Cluster) -> str:
    """Return the SHA-256 of all the cluster's events, in order."""
    digest = hashlib.sha256()
    for event in cluster.trace:
        digest.update(repr(event).encode())
        digest.update(b"\n")
    return digest.hexdigest()


def noticeboard() -> Cluster:
    """Build the cluster whose trace must be identical on every Python version."""
    cluster = Cluster(nodes=3, seed=7)
    cluster.apply(str(NOTICEBOARD))
    cluster.settle()
    return cluster


if __name__ == "__main__":
    cluster = noticeboard()
    print(f"{trace_hash(cluster)} {len(cluster.trace)} events")
