"""Move the files of `nfs` volumes that kubelab 0.14 and earlier saved under each volume's name.

They now belong to the export, so volumes with the same server and path are merged.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from kubelab.api.objects import Obj
from kubelab.cluster.saving.schema import SavedMachine
from kubelab.node.kubelet.volume.claims import get_named_path, get_volume_path
from kubelab.node.runtime.cri.api import Mount


def list_moves(volumes: Iterable[Obj]) -> dict[str, str]:
    """Return the present path of each `nfs` PersistentVolume by its earlier one."""
    return {get_named_path(one): get_volume_path(one) for one in volumes if "nfs" in one["spec"]}


def move_mounts(machine: SavedMachine, moves: Mapping[str, str]) -> SavedMachine:
    """Return a machine whose containers mount the present paths."""

    def move(mount: Mount) -> Mount:
        folder = "/".join(mount.host_path.split("/")[:3])
        return mount._replace(host_path=moves.get(folder, folder) + mount.host_path[len(folder) :])

    containers = tuple(
        one._replace(config=one.config._replace(mounts=tuple(map(move, one.config.mounts))))
        for one in machine.runtime.containers
    )
    return machine._replace(runtime=machine.runtime._replace(containers=containers))
