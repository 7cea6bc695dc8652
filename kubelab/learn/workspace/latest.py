"""Remember the experiment or task that a notebook has used last, for the magics."""

from __future__ import annotations

import sys
from typing import NamedTuple
from weakref import WeakSet

from kubelab.cluster.cluster import Cluster

VARIABLE = "_kubelab_latest"


class Latest(NamedTuple):
    """An experiment or a task. A task has no `cluster`, because it records only its own inputs."""

    id: str
    cluster: Cluster | None
    # The clusters that the notebook's variables already held.
    older: WeakSet[Cluster]


def remember(id: str, cluster: Cluster | None = None) -> None:
    """Make an experiment, or without a cluster a task, the notebook's latest."""
    shell = getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()
    if shell is not None:
        older = WeakSet(one for one in list(shell.user_ns.values()) if isinstance(one, Cluster))
        shell.user_ns[VARIABLE] = Latest(id, cluster, older)
