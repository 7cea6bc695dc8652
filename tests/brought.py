"""Prints what becomes of the usual clusters, so that saved ones can be compared with booted ones.

`python -m tests.brought FOLDER` takes the first few from the files of that folder.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from generators.worlds import USUAL
from kubelab import Cluster
from kubelab.sim import saved
from kubelab.sim.kernel import World
from tests.trace_hash import trace_hash

FEW = 1


def boot(arguments: dict[str, Any]) -> Cluster:
    """A cluster as it first settles."""
    cluster = Cluster(**arguments)
    assert "control_plane" in arguments or cluster.settle()
    return cluster


def later(cluster: Cluster) -> str:
    """The hash of a cluster's trace, when it has been used a little."""
    cluster.kubectl("create deployment web --image=nginx --replicas=2")
    cluster.run(15)
    return trace_hash(cluster)


@contextmanager
def counted() -> Iterator[list[str]]:
    """A list with an item for each event that is played meanwhile.

    Not by a patch: patched code reads no saved world.
    """
    played: list[str] = []

    def note(frame: Any, what: str, _: Any) -> None:
        if frame.f_code is World.step.__code__:
            played.append(what)

    before = sys.gettrace()
    sys.settrace(note)
    try:
        yield played
    finally:
        sys.settrace(before)


def main(most: int | None = None) -> None:
    """A line for each."""
    for arguments in USUAL[:most]:
        with counted() as played:
            cluster = boot(arguments)
        print(f"{len(played)} events played, {later(cluster)}")


if __name__ == "__main__":
    saved.BROUGHT = Path(sys.argv[1])
    main(FEW)
