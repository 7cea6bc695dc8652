"""The disk of a node, with its files and the volumes that containers mount.

Files are stored as a mapping from path to text. A directory exists if it contains a file or was
created explicitly, in which case its path is stored with a trailing slash.

Upstream: /var/lib/kubelet/pods and the rest of a node's disk, and pkg/volume/util/atomic_writer.go
for atomic updates.
"""

from __future__ import annotations

import hashlib
from heapq import nsmallest
from pathlib import PurePosixPath
from typing import TYPE_CHECKING, NamedTuple

from kubelab.network import resolvconf
from kubelab.network.fabric import FABRIC, Fabric
from kubelab.node.runtime.filesystem import modes
from kubelab.node.runtime.filesystem.modes import FileContents, with_permissions
from kubelab.node.runtime.filesystem.tmpfs import Charge, count_bytes
from kubelab.sim.kernel import ATTEMPT_KEY, EFFECT_KEY, Component, to_datetime

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

# The path prefix of network storage, which all nodes share.
NETWORK_PREFIX = "/network/"
CGROUP_ROOT = "/sys/fs/cgroup"
# The directories that Debian and the kubelet create on a node.
NODE_DIRECTORIES = (
    "bin", "boot", "dev", "etc", "home", "lib", "lib64", "media", "mnt", "opt", "proc", "root",
    "run", "sbin", "srv", "sys", "tmp", "etc/cni", "usr/bin", "usr/lib", "usr/local/bin",
    "usr/local/sbin", "usr/share", "var/lib/kubelet/pods", "var/log/pods", "var/run", "var/tmp",
    "var/lib/kubelet/device-plugins", "var/lib/kubelet/plugins", "var/lib/kubelet/plugins_registry",
    "var/lib/kubelet/pod-resources",
)  # fmt: skip
# The operating system, as reported in the Node's status and in /etc/os-release.
OS_IMAGE = "Kubelab Linux 1.0"
KERNEL_VERSION = "6.12.0-kubelab"

# The key under which an event's detail has a `Listing` for each place whose file names it changes.
FILES_KEY = "volume_files"
MAX_LISTED_NAMES = 3
# The key that marks an event in which the kubelet has updated the files of a mounted volume.
REPLACED_KEY = "volume_updated"
# A simulated database writes only this file, which stands for all that a real one stores.
ACCOUNTS_FILE = ".kubelab-accounts"
# The node fills these directories without writing files, so a record of them would be wrong.
SYSTEM_DIRECTORIES = (
    "/bin/", "/dev/", "/etc/", "/lib/", "/proc/", "/run/", "/sys/", "/usr/", "/var/lib/etcd/",
    "/var/lib/kubelet/", "/var/log/", "/var/run/",
)  # fmt: skip


class Listing(NamedTuple):
    """The number of a volume's files and the first names. Folders count only if it has no file."""

    total: int
    names: tuple[str, ...]
    is_mount: bool = False
    is_removal: bool = False

    @property
    def databases(self) -> list[str]:
        """The names that stand for a database."""
        return [name for name in self.names if name.rpartition("/")[2] == ACCOUNTS_FILE]


class MachineResources(NamedTuple):
    """The size of a machine and how much of it is in use. The defaults are a default node's."""

    cores: int = 4
    memory_bytes: int = 8 << 30
    disk_bytes: int = 100 << 30
    used_memory_bytes: int = 0
    used_disk_bytes: int = 0


def get_machine_digest(node: str) -> str:
    """Return the digits from which a node's IDs are derived. The first 32 are its machine ID."""
    return hashlib.sha256(node.encode()).hexdigest()


def normalize_path(path: str, directory: str = "/") -> str:
    """Return the absolute path without `.`, `..` or repeated slashes."""
    if path[:1] == "/" != path[-1:] and "//" not in path and "/." not in path:
        return path
    parts: list[str] = []
    for part in (path if path.startswith("/") else f"{directory}/{path}").split("/"):
        if part == "..":
            del parts[-1:]
        elif part not in ("", "."):
            parts.append(part)
    return "/" + "/".join(parts)


def with_trailing_slash(path: str) -> str:
    """Return the path with a trailing slash."""
    return path if path.endswith("/") else f"{path}/"


def get_sandbox_directory(sandbox_id: str) -> str:
    """Return the directory for what the runtime shares among a sandbox's containers."""
    return f"/run/sandboxes/{sandbox_id}"


def get_place(node: str, path: str) -> str:
    """Return what identifies a node's directory in the whole cluster."""
    return path if path.startswith(NETWORK_PREFIX) else f"{node}:{path}"


def is_system_directory(path: str) -> bool:
    """Check whether a directory contains the node's own files, or lies among them."""
    path = with_trailing_slash(normalize_path(path))
    return any(path.startswith(one) or one.startswith(path) for one in SYSTEM_DIRECTORIES)


def is_host_folder(path: str) -> bool:
    """Check for a directory that a user has chosen on a node, and so is expected to fill."""
    return not (is_system_directory(path) or path.startswith((NETWORK_PREFIX, "/var/lib/kubelab/")))


class Disk:
    """A node's disk: a set of volumes by host path, each mapping relative paths to text.

    The volume `/` holds every file that is in no other volume. Mounting a host directory also
    exposes the volumes below it. Storage that all nodes share is kept by the network component.
    """

    def __init__(self, node: str = "localhost", runtime: Component | None = None) -> None:
        self.node, self.runtime = node, runtime
        # The host paths of the volumes whose file names are recorded.
        self.recorded: dict[str, None] = {}
        own: dict[str, str] = {f"{name}/": "" for name in NODE_DIRECTORIES}
        own["tmp/"] = own["var/tmp/"] = with_permissions("", modes.STICKY | 0o777)
        own["etc/hostname"] = f"{node}\n"
        own["etc/machine-id"] = f"{get_machine_digest(node)[:32]}\n"
        own["etc/hosts"] = "127.0.0.1 localhost\n"
        own["etc/resolv.conf"] = resolvconf.render(resolvconf.NODE_CONF)
        own["etc/os-release"] = f'PRETTY_NAME="{OS_IMAGE}"\nID=kubelab\n'
        self.volumes = {"/": own}
        # The mode and owner of volume roots that differ from the default, by host path.
        self.roots: dict[str, FileContents] = {}
        # The timestamped directory that holds the current version of each volume's files.
        self.stamps: dict[str, str] = {}
        # The processes that follow each file, by the key of the following command.
        self.followed: dict[str, dict[str, Process]] = {}
        self.full = False
        # The memory that each file takes, for the volumes in memory that have been written to.
        self.charges: dict[str, dict[str, Charge]] = {}

    def note_write(self, path: str, *, is_done: bool = True) -> None:
        """Record in the current event that a file changes, or that a program tries to change it."""
        is_device = path.startswith("/dev/") and not path.startswith("/dev/shm/")
        world = self.runtime.world if self.runtime else None
        if world and world.current and not is_device:
            world.detail.pop(ATTEMPT_KEY, None)
            world.detail[EFFECT_KEY if is_done else ATTEMPT_KEY] = "file"

    def note_mount(self, host_path: str) -> None:
        """Record the files that a pod finds in a volume, and from now on each change of names."""
        path = normalize_path(host_path)
        self.recorded[path] = None
        self._note_listing(path, is_mount=True)

    def note_names(self, host_path: str) -> None:
        """Record the files of the volumes in which a path has just been created or removed."""
        while host_path and self.recorded:
            if host_path in self.recorded:
                self._note_listing(host_path)
            host_path = host_path.rpartition("/")[0]

    def _note_listing(self, path: str, *, is_mount: bool = False, is_removal: bool = False) -> None:
        if self.runtime is None or not self.runtime.world.current:
            return
        storage, entries = self._get_storage(path), list[str]()
        for inner in self.list_volumes_under(path):
            prefix = f"{inner}/"[len(path) + 1 :]
            entries += [prefix + name for name in storage[inner]] if prefix else storage[inner]
        names = [name for name in entries if not name.endswith("/")] or entries
        first = tuple(nsmallest(MAX_LISTED_NAMES, names))
        listing = Listing(len(names), first, is_mount, is_removal)
        listings = self.runtime.world.detail.setdefault(FILES_KEY, {})
        listings[get_place(self.node, path)] = listing._asdict()

    def _get_storage(self, path: str) -> dict[str, dict[str, str]]:
        if self.runtime is None or not path.startswith(NETWORK_PREFIX):
            return self.volumes
        fabric: Fabric = self.runtime.world.components[FABRIC]
        return fabric.storage

    def ensure_volume(self, host_path: str) -> dict[str, str]:
        """Return a volume's files. A new volume takes over the files already under its path."""
        home, path = self._get_storage(host_path), normalize_path(host_path)
        if path not in home:
            outer, key = self.locate_path(path)
            inside = [name for name in outer if name.startswith(f"{key}/")]
            files = {name[len(key) + 1 :]: outer.pop(name) for name in inside}
            root = files.pop("", "")
            if isinstance(root, FileContents):
                self.roots[path] = root
            home[path] = files
        return home[path]

    def merge_volume(self, source: str, target: str) -> list[str] | None:
        """Move a volume's files into another. Return their changed names, or None if it has none.

        A file whose name is taken by a different file or by a directory gets the source's name
        added, so that nothing is lost.
        """
        for path in [one for one in self.roots if f"{one}/".startswith(f"{source}/")]:
            self.roots.setdefault(target + path[len(source) :], self.roots.pop(path))
        storage = self._get_storage(source)
        moved = {
            target + inner[len(source) :]: storage.pop(inner)
            for inner in self.list_volumes_under(source)
        }
        if not moved:
            return None
        directories = {
            str(parent)
            for folder, files in (*storage.items(), *moved.items())
            for name in ("", *files)
            for parent in PurePosixPath(f"{folder}/{name}_").parents
        }
        entries = [
            (f"{folder}/{name}", files.pop(name))
            for folder, files in storage.items()
            for name in list(files)
            if f"{folder}/{name}" in directories
        ]
        for folder, files in moved.items():
            self.ensure_volume(folder)
            entries += [(f"{folder}/{name}", text) for name, text in files.items()]
        renamed = []
        for original, text in entries:
            path, is_directory = original, original.endswith("/")
            while not is_directory and (path in directories or self.text(path) not in (None, text)):
                path += f".{source.rpartition('/')[2]}"
            files, key = self.locate_path(normalize_path(path))
            if key:
                files.setdefault(key + "/" * is_directory, text)
            if path != original:
                renamed.append(path)
        return renamed

    def locate_path(self, path: str) -> tuple[dict[str, str], str]:
        """Return the files of the volume that contains an absolute path, and the path's key in
        it.
        """
        home, above, key = self._get_storage(path), path, ""
        while above not in home and above != "/":
            above, _, name = above.rpartition("/")
            above, key = above or "/", f"{name}/{key}" if key else name
        return home.setdefault(above, {}), key

    def list_volumes_under(self, path: str) -> list[str]:
        """Return the paths of the volumes at or below a path, excluding the root volume."""
        start = with_trailing_slash(path)
        return [
            volume_path
            for volume_path in self._get_storage(path)
            if volume_path != "/" and f"{volume_path}/".startswith(start)
        ]

    def is_file(self, path: str) -> bool:
        """Check whether the path is a file."""
        files, key = self.locate_path(normalize_path(path))
        return key in files

    def is_directory(self, path: str) -> bool:
        """Check whether the path is a directory."""
        path = normalize_path(path)
        files, key = self.locate_path(path)
        return (
            not key
            or any(n.startswith(f"{key}/") for n in files)
            or bool(self.list_volumes_under(path))
        )

    def text(self, path: str) -> str | None:
        """Return the contents of a file, or None if it does not exist."""
        files, key = self.locate_path(normalize_path(path))
        return files.get(key)

    def read_files(self, path: str) -> dict[str, str]:
        """Return the files directly inside a directory, or the one file at a path, by path."""
        path = normalize_path(path)
        files, key = self.locate_path(path)
        if key in files:
            return {path: files[key]}
        return {
            with_trailing_slash(path) + name.rpartition("/")[2]: text
            for name, text in files.items()
            if name.rpartition("/")[0] == key and not name.endswith("/")
        }

    def _find_kubelet(self) -> Component | None:
        if self.runtime is None:
            return None
        name = self.runtime.name.replace("runtime", "kubelet", 1)
        kubelet: Component | None = self.runtime.world.components.get(name)
        return kubelet

    def read_cgroups(self, container_id: str, path: str) -> dict[str, str]:
        """Return the cgroup files around a path, in the layout that the node's kubelet sets up."""
        read = getattr(self._find_kubelet(), "read_cgroups", None)
        return dict(read(container_id, path)) if read else {}

    def measure_machine(self) -> MachineResources:
        """Return the resources of the machine that has this disk."""
        measure = getattr(self._find_kubelet(), "measure_machine", MachineResources)
        return measure()

    def write(self, path: str, text: str) -> None:
        """Write a file, keeping its mode and owner unless the text has its own."""
        files, key = self.locate_path(normalize_path(path))
        if isinstance(old := files.get(key), FileContents) and not isinstance(text, FileContents):
            text = with_permissions(text, old.mode, old.owner)
        files[key] = text
        self.note_write(path)
        if old is None:
            self.note_names(normalize_path(path))

    def make_directory(self, path: str) -> None:
        """Create a directory unless it exists."""
        if not self.is_directory(path):
            files, key = self.locate_path(normalize_path(path))
            files[f"{key}/"] = ""
            self.note_names(normalize_path(path))

    def replace(self, host_path: str, files: dict[str, str], now_ns: int) -> None:
        """Replace all files of a volume atomically. Containers that mount it see the new files."""
        volume, path = self.ensure_volume(host_path), normalize_path(host_path)
        if path not in self.stamps or volume != files:
            if path in self.stamps and self.runtime is not None:
                self.runtime.world.detail[REPLACED_KEY] = True
            volume.clear()
            volume.update(files)
            number = int(hashlib.sha256(f"{path}{now_ns}".encode()).hexdigest()[:8], 16)
            self.stamps[path] = f"{to_datetime(now_ns):..%Y_%m_%d_%H_%M_%S}.{number}"

    def set_volume_ownership(
        self, host_path: str, group: int | None, *, in_memory: bool = False
    ) -> None:
        """Make a new volume world-writable and, if a group is given, assign its contents to that
        group. A volume that was used before keeps its owner.
        """
        volume, path = self.ensure_volume(host_path), normalize_path(host_path)
        root = self.roots.get(path, with_permissions("", 0o777 | modes.STICKY * in_memory))
        if group is not None:
            root = with_permissions("", root.mode | modes.SET_GROUP | 0o770, (root.owner[0], group))
            for key, text in volume.items():
                bits = modes.SET_GROUP | 0o770 if key.endswith("/") else 0o660
                file_mode = modes.get_mode(text, directory=key.endswith("/")) | bits
                volume[key] = with_permissions(text, file_mode, (modes.get_owner(text)[0], group))
        self.roots[path] = root

    def count_memory(self, host_path: str, container_id: str | None = None) -> int:
        """Return the memory that a volume's files take, or those that one container has written."""
        files, charges = self.volumes.get(host_path, {}), self.charges.get(host_path, {})
        return count_bytes(files, charges, container_id)

    def clear_memory(self) -> None:
        """Empty the volumes in memory, as a reboot does."""
        for host_path in self.charges:
            self.volumes.get(host_path, {}).clear()
            self.note_names(host_path)
        self.charges = {}

    def remove_sandbox(self, sandbox_id: str) -> None:
        """Delete the /dev/shm and the kernel parameters of a sandbox."""
        for name in ("shm", "sysctl"):
            self.remove(f"{get_sandbox_directory(sandbox_id)}/{name}")

    def remove(self, host_path: str) -> None:
        """Delete a volume."""
        if host_path in self.recorded:
            self._note_listing(host_path, is_removal=True)
            del self.recorded[host_path]
        self.volumes.pop(host_path, None)
        self.roots.pop(host_path, None)
        self.charges.pop(host_path, None)
        self.stamps.pop(normalize_path(host_path), None)
