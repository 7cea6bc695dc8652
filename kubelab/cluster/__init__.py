"""The `Cluster` class, which builds the components, wires them together and takes your calls.

Start with `cluster.py`, then read `builder.py`. `faults.py` breaks things, and `saving` defines the
cluster file.

This package may import anything except `learn` and `cli`. The one exception is `Cluster.replace`,
which loads `learn.diy` on first use.
"""

from kubelab.cluster.cluster import Cluster, Watch

__all__ = ["Cluster", "Watch"]
