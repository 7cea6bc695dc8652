"""Boots the clusters that most people start with, and saves them; each build of a wheel runs this.

    python -m generators.worlds [FOLDER]      into FOLDER/worlds, else into kubelab/worlds

The files hold for the sources as they are now, so they are not kept in the repository. After a
change in a checkout its clusters boot by themselves, until this is run again.

In Kubernetes: nothing like it.
"""

from __future__ import annotations

import math
import shutil
import sys
from pathlib import Path
from typing import Any
from unittest.mock import patch

from kubelab.cluster import Cluster
from kubelab.sim import fingerprints, saved

# The default one, those with which most notebooks begin, and the two that boot longest there.
USUAL: tuple[dict[str, Any], ...] = (
    {},
    {"seed": 1},
    {"nodes": 2},
    {"nodes": 2, "control_plane": "kubeadm"},
    {"nodes": 1000},
)


def main(folder: Path) -> None:
    """Writes the files, in the place of older ones."""
    # Files that were unpacked in another time zone may seem to be of the future.
    fingerprints.loaded = math.inf
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for arguments in USUAL:
        history = booted(arguments)
        (folder / history.name).write_bytes(saved.packed(history, level=9))


def booted(arguments: dict[str, Any]) -> saved.Saved:
    """A cluster as it first settles; nothing is left in the user's cache folder."""
    with patch.object(saved, "LEAST", sys.maxsize):
        history = Cluster(**arguments).history
        assert isinstance(history, saved.Saved)
        if not history.begun and not history.settle(300):
            raise SystemExit(f"the cluster of {arguments} does not settle")
    return history


if __name__ == "__main__":
    main(Path(sys.argv[1]) / "worlds" if sys.argv[1:] else saved.BROUGHT)
