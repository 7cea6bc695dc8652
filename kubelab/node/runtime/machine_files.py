"""How the files of a node's runtime and operating system differ from the generated ones.

Only the CNI file takes effect. Edits to the others are named (see `sim/records/differences.py`).
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.network import cni
from kubelab.network.load_balancer import is_manual
from kubelab.node.runtime.filesystem import modes
from kubelab.node.runtime.filesystem.disk import Disk
from kubelab.sim.records.differences import CONTENTS, Difference, compare_settings

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.runtime_service import Runtime

# The files and directories that start out missing or empty, and that nothing reads.
RUNTIME_PATHS = (
    "/etc/containerd/config.toml",
    "/etc/containerd/conf.d",
    "/etc/systemd/system/containerd.service",
    "/etc/systemd/system/containerd.service.d",
    "/opt/cni/bin",
)
SYSTEM_PATHS = ("/etc/modprobe.d", "/etc/modules-load.d", "/etc/sysctl.conf", "/etc/sysctl.d")
# Only a node that kubeadm sets up reads these.
KUBEADM_PATHS = (
    "/etc/default/kubelet",
    "/etc/kubernetes/kubelet.conf",
    "/etc/systemd/system/kubelet.service.d",
    "/usr/lib/systemd/system/kubelet.service.d",
    "/var/lib/kubelet/kubeadm-flags.env",
)
TOOLS = ("/usr/bin/crictl", "/usr/bin/kubeadm", "/usr/bin/kubectl")
LARGE_FILE_BYTES = 1 << 30


def check_executable(disk: Disk, path: str) -> str:
    """Return why a packaged program cannot be run, or an empty string."""
    text = disk.text(path)
    if text is None:
        return "No such file or directory"
    # A cluster saved by release 0.3.0 or earlier has no mode for these files.
    if isinstance(text, modes.FileContents) and not text.mode & 0o111:
        return "Permission denied"
    return "Exec format error" if text else ""


def record_differences(runtime: Runtime) -> None:
    """Compare the machine's files. New notices go into the journal."""
    world, disk, node = runtime.world, runtime.disk, runtime.node
    own = [*_compare_cni(runtime), *_list_added("containerd", runtime, RUNTIME_PATHS)]
    system = [*_list_added("linux", runtime, SYSTEM_PATHS), *_list_large_files(runtime)]
    if f"systemd/{node}" in world.components:
        own += _list_broken("containerd", runtime, ("/usr/bin/containerd",))
        system += _list_broken("linux", runtime, TOOLS)
    else:
        system += _list_added("linux", runtime, KUBEADM_PATHS)
    hostname = disk.text("/etc/hostname")
    if hostname is not None and hostname.strip() != node:
        actual = hostname.strip()[:64]
        system.append(Difference("linux", node, "/etc/hostname", CONTENTS, node, actual, False))
    notices = []
    for component, rows in (("containerd", own), ("linux", system)):
        before = world.differences.get(component, node)
        lines = world.differences.record(world.current, component, node, rows)
        if world.differences.get(component, node) != before:
            notices += lines
    if notices:
        runtime.note(notices=notices)


def _list_added(component: str, runtime: Runtime, paths: tuple[str, ...]) -> Iterator[Difference]:
    for path in paths:
        for file, text in runtime.disk.read_files(path).items():
            if any(line.strip()[:1] not in "#" for line in text.splitlines()):
                yield Difference(component, runtime.node, file, CONTENTS, None, "added", False)


def _list_broken(component: str, runtime: Runtime, paths: tuple[str, ...]) -> Iterator[Difference]:
    for path in paths:
        if why := check_executable(runtime.disk, path):
            actual = why if runtime.disk.is_file(path) else None
            yield Difference(component, runtime.node, path, CONTENTS, "valid", actual, False)


def _list_large_files(runtime: Runtime) -> Iterator[Difference]:
    for volume, files in runtime.disk.volumes.items():
        # The files of a pod count toward its limits.
        for name, text in () if volume.startswith("/var/lib/kubelet/pods") else files.items():
            if (size := modes.get_size(text)) >= LARGE_FILE_BYTES:
                path = f"{volume.rstrip('/')}/{name}"
                yield Difference("linux", runtime.node, path, "disk usage", None, str(size), False)


def _compare_cni(runtime: Runtime) -> list[Difference]:
    subnet = "" if runtime.kernel.stopped else runtime.kernel.pod_cidr
    if not subnet:
        return []
    node, files = runtime.node, runtime.disk.read_files(cni.DIRECTORY)
    name, plugin = cni.find_active_file(files), cni.load_config(files)
    path = name or cni.DIRECTORY
    generated = cni.format_built_in_config(subnet)
    if files.get(name) == generated:
        return []
    if plugin is None or plugin.error:
        actual, error = "invalid" if name else None, plugin.error if plugin else cni.NOT_INITIALIZED
        return [Difference("containerd", node, path, CONTENTS, "valid", actual, error=error)]
    if is_manual(runtime.world):
        # The subnet takes effect, and an agent names its file after its plugin.
        agent = next((one for one in ("calico", "flannel") if one in name), "bridge")
        generated = cni.format_config(agent, plugin.subnet)
    old, new = json.loads(generated), json.loads(files[name])
    return compare_settings("containerd", node, path, old, new, ("name",))
