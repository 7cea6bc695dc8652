"""Boot each kind of cluster once in a process, and give every test a fork of it.

A test that patches how a cluster boots has to call `Cluster` itself.
"""

import pickle
from functools import lru_cache

from kubelab.learn.worlds import build_cluster


def fork_settled(nodes=3, **options):
    """Return the equivalent of `Cluster(nodes, **options)` after `settle()`."""
    return fork_booted(build_cluster, nodes, **options)


def fork_booted(build, nodes=3, seed=0, **options):
    return _boot_once(build, pickle.dumps((nodes, seed, options))).fork()


@lru_cache(maxsize=48)
def _boot_once(build, arguments):
    nodes, seed, options = pickle.loads(arguments)
    return build(nodes, seed, **options)
