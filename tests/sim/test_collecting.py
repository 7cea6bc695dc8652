"""Pausing the garbage collector is temporary, so discarded clusters are still freed."""

from __future__ import annotations

import gc
import subprocess
import sys

import pytest

from kubelab.sim.host.gc_pause import pause_gc

pytestmark = pytest.mark.slow

PROGRAM = """
import weakref
from kubelab import Cluster

alive = weakref.WeakSet()
for seed in range(40):
    c = Cluster(1, seed=seed, dns=False)
    c.run(5)
    alive.add(c.world)
print(len(alive))
"""


@pytest.mark.sweep
@pytest.mark.native
def test_discarded_clusters_are_garbage_collected() -> None:
    command = [sys.executable, "-c", PROGRAM]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    assert int(output) <= 20


def test_the_pause_nests_and_ends_even_after_an_error() -> None:
    assert gc.isenabled()
    with pytest.raises(KeyError), pause_gc():
        with pause_gc():
            assert not gc.isenabled()
        assert not gc.isenabled()
        raise KeyError
    assert gc.isenabled()
