"""The kernel's rule for a bind mount: its source and its target are both files, or neither is.

Upstream: `createOpenMountpoint` in runc's libcontainer/rootfs_linux.go creates only a missing
target. It leaves an existing one to mount(2), which fails with ENOTDIR.
"""

from __future__ import annotations

from kubelab.node.runtime.cri.api import Mount
from kubelab.node.runtime.filesystem.disk import normalize_path, with_trailing_slash
from kubelab.node.runtime.filesystem.files import FileSystem

POD_VOLUMES = "/var/lib/kubelet/pods/"


def find_mismatch(files: FileSystem) -> Mount | None:
    """Return a mount that puts a directory on a file of the image, or a file on a directory."""
    for mount in files.mounts:
        target = normalize_path(mount.container_path)
        others = (one.container_path for one in files.mounts if one is not mount)
        is_nested = target.startswith(tuple(map(with_trailing_slash, others)))
        # Few of a node's files are simulated, so the type of a hostPath is unknown.
        if is_nested or not mount.host_path.startswith(POD_VOLUMES):
            continue
        if mount.sub_path and files.is_file(target):
            if any(path.startswith(f"{target}/") for path in files.own):
                return mount
        elif target in files.own:
            return mount
    return None
