"""Move the files of `nfs` volumes that kubelab 0.14 and earlier saved under each volume's name.

They now belong to the export, so volumes with the same server and path are merged.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from kubelab.api.objects import Obj
from kubelab.cluster.saving.schema import SavedMachine
from kubelab.node.kubelet.volume.claims import get_named_path, get_volume_path
from kubelab.node.runtime.cri.api import Mount

MAX_LISTED = 5


def list_moves(volumes: Iterable[Obj]) -> dict[str, str]:
    """Return the present path of each `nfs` PersistentVolume by its earlier one."""
    return {get_named_path(one): get_volume_path(one) for one in volumes if "nfs" in one["spec"]}


def describe_merge(moves: Mapping[str, str], merged: Mapping[str, list[str]]) -> str:
    """Say which volumes now share files. `merged` has the renamed files of each that had any."""

    def overlap(one: str, other: str) -> bool:
        shorter, longer = sorted((f"{moves[one]}/", f"{moves[other]}/"), key=len)
        return one != other and longer.startswith(shorter)

    names = [
        one.rpartition("/")[2]
        for one in moves
        if any(overlap(one, other) and (one in merged or other in merged) for other in moves)
    ]
    if not names:
        return ""
    files = [path.partition("nfs:")[2] for renamed in merged.values() for path in renamed]
    notice = (
        "these NFS volumes overlap on their server, so the files that an earlier version of "
        f"kubelab kept apart are now merged: {', '.join(names)}."
    )
    if files:
        others = f" and {len(files) - MAX_LISTED} more" if len(files) > MAX_LISTED else ""
        listed = ", ".join(path.replace("/", ":/", 1) for path in files[:MAX_LISTED])
        notice += f" Files whose names were taken have been renamed to {listed}{others}."
    return notice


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
