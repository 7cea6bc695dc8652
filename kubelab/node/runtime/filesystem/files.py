"""The filesystem that a container sees.

Files are stored as a mapping from path to text. A container has its own files, which are deleted
with it, and mounts of volumes on the node's disk. Containers that share a volume see each other's
writes. A directory exists if it contains a file or was created explicitly, in which case its path
is stored with a trailing slash.

A file can have an owner and a mode (see `modes.py`). Operations that the container's user is not
allowed to perform raise PermissionError (see `access.py`). Volumes in memory have a size (see
`tmpfs.py`).

Upstream: /var/lib/kubelet/pods and a container's overlay and bind mounts. The links in a ConfigMap
volume are only displayed.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, cast

from kubelab.node.runtime.cri.api import Mount
from kubelab.node.runtime.filesystem import modes, tmpfs
from kubelab.node.runtime.filesystem.access import AccessChecks, NotPermitted
from kubelab.node.runtime.filesystem.disk import (
    CGROUP_ROOT,
    Disk,
    get_place,
    get_sandbox_directory,
    is_host_folder,
    normalize_path,
    with_trailing_slash,
)
from kubelab.node.runtime.filesystem.modes import FileContents, with_permissions
from kubelab.node.runtime.filesystem.refusals import (
    Cause,
    get_decisive_refusal,
    ignore_refusal,
    pass_refusal,
    record_refusal,
    review_refusal,
)
from kubelab.sim.tree import Obj

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.api import ContainerConfig, Sandbox
    from kubelab.node.runtime.cri.runtime_service import Runtime
    from kubelab.node.runtime.process import Process

IMAGE_DIRECTORIES = (
    "bin",
    "dev",
    "etc",
    "home",
    "lib",
    "lib64",
    "proc",
    "root",
    "sys",
    "tmp",
    "usr",
    "var",
)


DEFAULT_UMASK = 0o022
RANDOM_DEVICES = ("/dev/urandom", "/dev/random")
SYSCTL_ROOT = "/proc/sys/"
# The kernel parameters that each pod has for itself. The others belong to the node.
POD_SYSCTLS = ("net/", "kernel/shm", "kernel/msg", "kernel/sem", "fs/mqueue/")
# The kubelet mounts this file, so it stays writable under a read-only root.
HOSTS_FILE = "/etc/hosts"
ROOT_HOME = with_permissions("", 0o700)


class ReadOnly(OSError):
    """Raised on a write to a read-only filesystem."""


class NoSpace(OSError):
    """Raised when a volume is full, after the part that fits has been written."""

    strerror = "No space left on device"


def get_errno(error: OSError) -> tuple[int, str]:
    """Return Linux's number and text for an error of the simulated filesystem."""
    return {
        NotPermitted: (1, "Operation not permitted"),
        PermissionError: (13, "Permission denied"),
        NoSpace: (28, "No space left on device"),
        ReadOnly: (30, "Read-only file system"),
    }.get(type(error), (2, "No such file or directory"))


class DiskFull(Exception):
    """Raised when a write would exceed a quota.

    It is not an OSError, because it has to end the whole command line, not only one command.
    """


class FileSystem(AccessChecks):
    """A container's own files and mounts, accessed with the permissions of its user."""

    umask = DEFAULT_UMASK
    # The largest number of entries and of characters in the container's own files, if limited.
    quota: tuple[int, int] | None = None
    # The node's directory for what the pod's containers share, or empty outside a pod.
    sandbox_directory = ""
    can_set_sysctls = False
    # The image's VOLUME directories, which the runtime keeps writable under a read-only root.
    image_volumes: tuple[str, ...] = ()

    def __init__(
        self,
        disk: Disk,
        mounts: tuple[Mount, ...],
        *,
        read_only: bool = False,
        user: modes.User = modes.ROOT,
        image: dict[str, str] | None = None,
    ) -> None:
        self.disk, self.user = disk, user
        # Longest path first, so that a nested mount matches before the one that contains it.
        self.mounts = tuple(sorted(mounts, key=_mount_sort_key))
        self.read_only = read_only
        # Symbolic links by path. They are private to the container, even inside a volume.
        self.links: dict[str, str] = {}
        # The ID of the container, and how often it has read a random device.
        self.seed, self.draws = "", 0
        # The filesystems of the containers that share this one's PIDs, by `/proc/PID/root`.
        self.process_roots: dict[str, FileSystem] = {}
        # A subPath mount keeps its current contents when the kubelet replaces the volume's files.
        self.parts = {
            mount.container_path: dict(disk.ensure_volume(mount.host_path))
            for mount in mounts
            if mount.sub_path and mount.replaced
        }
        self.own = {f"/{name}/": "" for name in IMAGE_DIRECTORIES} if image is None else image
        self.followed: dict[str, dict[str, Process]] = {}
        self.own["/tmp/"] = with_permissions("", modes.STICKY | 0o777)
        for mount in mounts:
            if mount.sub_path and not mount.replaced:
                self._create_sub_path(mount)

    @classmethod
    def for_container(
        cls, disk: Disk, sandbox: Sandbox, config: ContainerConfig, image: dict[str, str]
    ) -> FileSystem:
        """Create a container's filesystem, with its privileges and the pod's /dev/shm."""
        mounts, directory = config.mounts, get_sandbox_directory(sandbox.id)
        # A node's shell, the terminal and a build are not in a pod.
        is_in_pod = bool(sandbox.config.uid)
        if is_in_pod and not any(mount.container_path == tmpfs.SHM_PATH for mount in mounts):
            shm = Mount(
                tmpfs.SHM_PATH, f"{directory}/shm", in_memory=True, size_bytes=tmpfs.SHM_BYTES
            )
            mounts = (*mounts, shm)
        files = cls(disk, mounts, read_only=config.read_only_root, user=config.user, image=image)
        if is_in_pod:
            files.sandbox_directory, files.can_set_sysctls = directory, config.privileged
            files.capabilities = config.capabilities
        return files

    def record_refusal(self, cause: Cause, subject: str, **values: object) -> None:
        """Record why the container could not do something."""
        if self.sandbox_directory and (container := self._runtime.containers.get(self.seed)):
            name, subject = container.config.name, self._runtime.mask(container.id, subject)
            record_refusal(self._runtime, container.pod, name, cause, subject, **values)

    def get_refusal(self) -> Obj | None:
        """Return what the container has just been refused."""
        if self.sandbox_directory and (container := self._runtime.containers.get(self.seed)):
            return get_decisive_refusal(self._runtime, container.pod, container.config.name)
        return None

    def pass_refusal(self) -> None:
        """Record that the container has carried on after its last refusal."""
        if self.sandbox_directory and (container := self._runtime.containers.get(self.seed)):
            pass_refusal(self._runtime, container.pod, container.config.name)

    def ignore_refusal(self, status: int) -> None:
        """Record that a script has not tested the command that its last refusal has failed."""
        if self.sandbox_directory and (container := self._runtime.containers.get(self.seed)):
            ignore_refusal(self._runtime, container.pod, container.config.name, status)

    def review_refusal(self, words: Sequence[str]) -> None:
        """Pass a refusal that a script has left behind, given a command that only reports."""
        if self.sandbox_directory and (container := self._runtime.containers.get(self.seed)):
            review_refusal(self._runtime, container.pod, container.config.name, words)

    def record_missing(self, word: str, path: str) -> None:
        """Record that a program lacks the file that it was told to read."""
        if path in self.own and (mount := self._find_mount(path)):
            self.record_absence(Cause.HIDDEN_BY_MOUNT, word, path, mount=mount.container_path)
        else:
            self.record_absence(Cause.MISSING_FILE, word, path)

    def record_absence(self, cause: Cause, subject: str, path: str, **values: object) -> None:
        """Record a refusal about a missing file, with its place on the node for a hostPath."""
        mount = self._find_mount(path)
        if mount and is_host_folder(mount.host_path):
            values |= {"node": self.disk.node, "node_path": _to_host_path(mount, path)}
        self.record_refusal(cause, subject, path=path, **values)

    @property
    def _runtime(self) -> Runtime:
        return cast("Runtime", self.disk.runtime)

    def _refuse_write(self, path: str) -> ReadOnly:
        """Record why a path is read-only, and return the error."""
        if mount := self._find_mount(path):
            self.record_refusal(Cause.READ_ONLY_MOUNT, path, mount=mount.container_path)
        elif path.startswith(SYSCTL_ROOT):
            self.record_refusal(Cause.NOT_PRIVILEGED, path)
        elif path.startswith(CGROUP_ROOT):
            self.record_refusal(Cause.READ_ONLY_MOUNT, path, mount=CGROUP_ROOT)
        else:
            self.record_refusal(Cause.READ_ONLY_ROOT, path)
        return ReadOnly(path)

    def _create_sub_path(self, mount: Mount) -> None:
        """Create a missing subPath as a directory with the mode and owner of the volume's root."""
        root = self.disk.roots.get(normalize_path(mount.host_path), "")
        files, key = self.disk.locate_path(normalize_path(f"{mount.host_path}/{mount.sub_path}"))
        if key and not any(name == key or name.startswith(f"{key}/") for name in files):
            files[f"{key}/"] = root

    def _find_mount(self, path: str) -> Mount | None:
        """Return the mount that contains a path, or None for the container's own files."""
        start = with_trailing_slash(path)
        for mount in self.mounts:
            if start.startswith(with_trailing_slash(mount.container_path)):
                return mount
        return None

    def is_mounted(self, path: str) -> bool:
        """Check whether a path is inside a volume."""
        return self._find_mount(normalize_path(path)) is not None

    def get_place(self, path: str) -> str:
        """Return what identifies a path inside a volume in the whole cluster, or else ""."""
        mount = self._find_mount(path := normalize_path(path))
        return get_place(self._runtime.node, _to_host_path(mount, path)) if mount else ""

    def _enter_process(self, path: str) -> tuple[FileSystem, str] | None:
        """Return the filesystem and the path in it that a path under `/proc/PID/root` refers to."""
        root = "/".join(path.split("/", 4)[:4])
        files = self.process_roots.get(root)
        return (files, path[len(root) :] or "/") if files else None

    def _locate(self, path: str) -> tuple[dict[str, str], str, bool]:
        """Return the mapping that holds a path, the path's key in it, and whether it is
        read-only.
        """
        mount = self._find_mount(path)
        if path.startswith(CGROUP_ROOT) and (mount is None or mount.container_path == "/"):
            return self.disk.read_cgroups(self.seed, path), path, True
        if mount is None and self.sandbox_directory and path.startswith(SYSCTL_ROOT):
            return *self._locate_sysctl(path), not self.can_set_sysctls
        if mount is None:
            return self.own, path, self.read_only and not self._stays_writable(path)
        if mount.size_bytes and mount.host_path not in self.disk.volumes:
            # Few pods use their /dev/shm, so it is created on first use.
            self.disk.ensure_volume(mount.host_path)
            self.disk.roots[mount.host_path] = with_permissions("", modes.STICKY | 0o777)
        part = self.parts.get(mount.container_path)
        if part is None:
            if mount.replaced:
                path = re.sub(r"/\.\.[^/]+", "", path)
            return *self.disk.locate_path(_to_host_path(mount, path)), mount.read_only
        inner = path[len(mount.container_path) :].strip("/")
        key = "/".join(name for name in (mount.sub_path.strip("/"), inner) if name)
        return part, key, mount.read_only

    def _stays_writable(self, path: str) -> bool:
        folders = tuple(map(with_trailing_slash, ("/dev", *self.image_volumes)))
        return path == HOSTS_FILE or f"{path}/".startswith(folders)

    def _locate_sysctl(self, path: str) -> tuple[dict[str, str], str]:
        key = path.removeprefix(SYSCTL_ROOT)
        if key.startswith(POD_SYSCTLS):
            return self.disk.ensure_volume(f"{self.sandbox_directory}/sysctl"), key
        return self.disk.locate_path(path)

    def _list_volumes(self, path: str) -> dict[str, str]:
        """Return the volumes visible at or below a path, as a map from relative path to host
        path.
        """
        mount = self._find_mount(path)
        if mount is None or mount.container_path in self.parts:
            return {}
        place = _to_host_path(mount, path)
        return {
            volume_path[len(place) :].strip("/"): volume_path
            for volume_path in self.disk.list_volumes_under(place)
        }

    def chroot(self, path: str) -> FileSystem:
        """Return the filesystem with `path` as its root. Files outside mounts are copied."""
        path = normalize_path(path)
        if path == "/":
            return self
        mount, start = self._find_mount(path), with_trailing_slash(path)
        inner = [m for m in self.mounts if m.container_path.startswith(start)]
        mounts = [m._replace(container_path=m.container_path[len(start) - 1 :]) for m in inner]
        if mount is not None:
            place = _to_host_path(mount, path)
            mounts.append(mount._replace(container_path="/", host_path=place, sub_path=""))
        filesystem = FileSystem(self.disk, tuple(mounts), read_only=self.read_only, user=self.user)
        filesystem.capabilities = self.capabilities
        filesystem.own = {
            p[len(start) - 1 :]: text
            for p, text in self.own.items()
            if p.startswith(start) and p != start
        }
        return filesystem

    def text(self, path: str) -> str | None:
        """Return the contents of a file, or None, without checking permissions."""
        if path.startswith("/dev/") and path in ("/dev/null", *RANDOM_DEVICES):
            return self._generate_random_text() if path in RANDOM_DEVICES else ""
        path = self.resolve_links(path)
        if self.process_roots and (other := self._enter_process(path)):
            return other[0].text(other[1])
        files, key, _ = self._locate(path)
        return files.get(key)

    def _generate_random_text(self) -> str:
        """Return pseudorandom text that differs on each call and is long enough for a password."""
        self.draws += 1
        parts = (f"{self.seed}/{self.draws}/{number}".encode() for number in range(32))
        return "".join(
            chr(33 + byte % 94) for part in parts for byte in hashlib.sha256(part).digest()
        )

    def resolve_links(self, path: str) -> str:
        """Return the absolute path after following all symbolic links."""
        path = normalize_path(path)
        for _ in range(8 if self.links else 0):
            link = next(
                (candidate for candidate in self.links if f"{path}/".startswith(f"{candidate}/")),
                "",
            )
            if not link:
                break
            path = normalize_path(
                self.links[link] + path[len(link) :], link.rpartition("/")[0] or "/"
            )
        return path

    def make_link(self, path: str, target: str) -> None:
        """Create a symbolic link that is private to the container."""
        self.disk.note_write(path)
        self.links[self.resolve_parent(path)] = target

    def resolve_parent(self, path: str) -> str:
        """Return the absolute path after following the links in all but its last part."""
        folder, _, name = normalize_path(path).rpartition("/")
        return f"{self.resolve_links(folder).rstrip('/')}/{name}"

    def get_write_order(self, path: str) -> int:
        """Return a number that is higher for the files of a volume that were written later."""
        files, key, _ = self._locate(self.resolve_links(path))
        matches = (at for at, name in enumerate(files) if f"{name}/".startswith(f"{key}/"))
        return max(matches, default=-1)

    def share_volume(self, path: str, other: str) -> bool:
        """Check whether two paths are in the same volume, or are both outside any."""
        first, second = (self._locate(self.resolve_links(each))[0] for each in (path, other))
        return first is second

    def read(self, path: str) -> str | None:
        """Return the contents of a file, or None. Raises PermissionError."""
        text = self.text(path)
        self.check_access(path, 0 if text is None else modes.READ)
        return text

    def get_entry(self, path: str) -> str:
        """Return a file's text with its mode and owner. The text of a directory is empty."""
        path = self.resolve_links(path)
        if self.process_roots and (other := self._enter_process(path)):
            return other[0].get_entry(other[1])
        files, key, _ = self._locate(path)
        mount = self._find_mount(path)
        if mount is not None and mount.container_path not in self.parts:
            root = self.disk.roots.get(_to_host_path(mount, path))
            if root is not None:
                return root
        entry = files[key] if key in files else files.get(f"{key}/", "")
        # No image stores this mode, so that it also applies to images from earlier releases.
        return ROOT_HOME if path == "/root" and not isinstance(entry, FileContents) else entry

    def get_owner_name(self, number: int, *, is_group: bool = False) -> str:
        """Return the name of a user or group, or its number if it has no name."""
        table = self.text("/etc/group" if is_group else "/etc/passwd") or ""
        match = re.search(rf"^([^:\n]+):[^:\n]*:{number}:", table, re.M)
        return match[1] if match else modes.get_owner_name(number)

    def _find_parent(self, path: str) -> str:
        """Return the closest existing parent directory."""
        folder = path.rpartition("/")[0] or "/"
        while not self.is_directory(folder):
            folder = folder.rpartition("/")[0] or "/"
        return folder

    def _check_directory(self, path: str, folder: str) -> None:
        """Raise PermissionError unless the user may add or remove a name in a directory."""
        if not (self.try_access(path) and self.try_access(folder, modes.WRITE)):
            raise PermissionError(path)

    def check_writable(self, path: str) -> None:
        """Raise ReadOnly or PermissionError unless the user could create a path and its parents."""
        path = self.resolve_links(path)
        if self._locate(path)[2]:
            raise self._refuse_write(path)
        self._check_directory(path, self._find_parent(path))

    def _create_entry(self, text: str, above: str, mode: int) -> str:
        """Return a new entry owned by the container's user, inheriting a setgid directory's
        group.
        """
        uid, gid, _ = self.user
        if modes.get_mode(above) & modes.SET_GROUP:
            gid = modes.get_owner(above)[1]
        masked = (mode | DEFAULT_UMASK) & ~self.umask
        return with_permissions(text, masked, (uid, gid)) if uid or gid or masked != mode else text

    def _check_quota(self, key: str, text: str) -> None:
        """Raise DiskFull if storing an entry would exceed the quota."""
        if self.quota is None:
            return
        count, size = self.quota
        growth = len(text) - len(self.own.get(key, ""))
        if (key not in self.own and len(self.own) >= count) or (
            growth > 0 and sum(map(len, self.own.values())) + growth > size
        ):
            raise DiskFull(
                f"{key}: No space left on device. The limit is {count:,} files and "
                f"{size // 10**6} MB in total, so remove some files first."
            )

    def write(self, path: str, text: str, *, append: bool = False) -> None:
        """Write a file. Raises OSError, such as FileNotFoundError for a missing directory."""
        self._write(self.resolve_links(path), text, append=append)

    def write_sparse(self, path: str, text: str) -> None:
        """Resize a file to the given contents, without allocating memory for its new part."""
        self._write(self.resolve_links(path), text, is_sparse=True)

    def _write(
        self, path: str, text: str, *, append: bool = False, is_sparse: bool = False
    ) -> None:
        self.disk.note_write(path, is_done=False)
        files, key, read_only = self._locate(path)
        old = files.get(key)
        # Linux checks the mode first, unless the file would be created or truncated.
        self.check_access(path, modes.WRITE if append and old is not None else 0)
        if read_only:
            raise self._refuse_write(path)
        # A pod's kernel parameters exist only once they have been set.
        is_sysctl = bool(self.sandbox_directory) and path.startswith(SYSCTL_ROOT)
        if not (is_sysctl or self.is_directory(path.rpartition("/")[0] or "/")):
            raise FileNotFoundError(path)
        folder = self._find_parent(path)
        if old is None:
            self._check_directory(path, folder)
        elif not append:
            self.check_access(path, modes.WRITE)
        mount, shortage = self._find_tmpfs(path), None
        if mount is not None:
            charges = self.disk.charges.setdefault(mount.host_path, {})
            free_memory = self._runtime.get_free_memory(self.seed)
            volume = tmpfs.Volume(files, charges, mount.size_bytes, self.seed, free_memory)
            text, shortage = volume.allocate(key, text, append=append, is_sparse=is_sparse)
        self._store(files, key, text, self.get_entry(folder), path=path, append=append)
        if mount is not None:
            self._runtime.on_files_charged(self.seed)
        if shortage is Cause.MEMORY_LIMIT:
            self._runtime.exceed_memory(self.seed, path)
        elif mount is not None and shortage is not None:
            place, size = mount.container_path, mount.size_bytes
            self.record_refusal(shortage, path, mount=place, size_bytes=size)
            raise NoSpace(path)

    def _store(
        self, files: dict[str, str], key: str, text: str, parent: str, *, path: str, append: bool
    ) -> None:
        old = files.get(key)
        padding = modes.get_padding(text) + (modes.get_padding(old or "") if append else 0)
        text = (old or "" if append else "") + text
        self._check_quota(key, text)
        self.disk.note_write(path)
        # Files have no timestamps, but the mapping keeps them in the order of their last writes.
        files.pop(key, None)
        if isinstance(old, FileContents):
            files[key] = with_permissions(text, old.mode, old.owner)
        else:
            files[key] = self._create_entry(text, parent, modes.FILE) if old is None else text
        if padding:
            entry = files[key]
            padded = with_permissions(entry, modes.get_mode(entry), modes.get_owner(entry))
            padded.padding, files[key] = padding, padded
        if old is None:
            self._note_names(path)
        if self.followed or self.disk.followed:
            followers, place = self._find_followers(path)
            for name, process in followers.get(place, {}).items():
                process.changed(name.rpartition("/")[2])

    def _find_tmpfs(self, path: str) -> Mount | None:
        """Return the writable volume in memory that contains a path, if there is one."""
        mount = self._find_mount(path) if self.sandbox_directory else None
        return mount if mount and mount.in_memory and not mount.replaced else None

    def is_in_memory(self, path: str) -> bool:
        """Check whether a file at a path would count toward the container's memory."""
        return self._find_tmpfs(self.resolve_links(path)) is not None

    def adopt_shared_memory(self) -> None:
        """Move to the pod's /dev/shm what a cluster file of format 2 has among the own files."""
        for path in [one for one in self.own if one.startswith(f"{tmpfs.SHM_PATH}/")]:
            if self.sandbox_directory and self.is_mounted(path):
                files, key, _ = self._locate(normalize_path(path))
                entry = self.own.pop(path)
                if key:
                    files[key + "/" * path.endswith("/")] = entry

    def rename_in_memory(self, path: str, new_path: str) -> bool:
        """Move a file within a volume in memory, which needs no space, or else return False."""
        path, new_path = self.resolve_parent(path), self.resolve_parent(new_path)
        mount = self._find_tmpfs(path)
        is_file = self.is_file(path) and path not in self.links and new_path not in self.links
        if mount is None or not is_file or not self.share_volume(path, new_path):
            return False
        files, key, _ = self._locate(path)
        new_key, entry = self._locate(new_path)[1], files[key]
        self.remove(new_path)
        self.write(new_path, "")
        charges = self.disk.charges[mount.host_path]
        charge = charges.get(key)
        self.remove(path)
        files[new_key], charges[new_key] = entry, charge or charges[new_key]
        return True

    def _note_names(self, path: str) -> None:
        if mount := self._find_mount(path):
            self.disk.note_names(_to_host_path(mount, path))

    def make_directory(self, path: str) -> None:
        """Create a directory."""
        path = self.resolve_links(path)
        self.disk.note_write(path, is_done=False)
        files, key, read_only = self._locate(path)
        if read_only:
            raise self._refuse_write(path)
        if key:
            folder = self._find_parent(path)
            self._check_directory(path, folder)
            above = self.get_entry(folder)
            mode = modes.DIRECTORY | modes.get_mode(above) & modes.SET_GROUP
            self._check_quota(f"{key}/", "")
            self.disk.note_write(path)
            files[f"{key}/"] = self._create_entry("", above, mode)
            self._note_names(path)

    def change(
        self, path: str, mode: int, owner: tuple[int, int], *, is_chown: bool = False
    ) -> None:
        """Set the mode and owner of a path. Raises ReadOnly or PermissionError.

        Even a call that changes nothing needs permission: that of chmod, unless it `is_chown`.
        """
        path = self.resolve_links(path)
        self.disk.note_write(path, is_done=False)
        files, key, read_only = self._locate(path)
        entry, mount = self.get_entry(path), self._find_mount(path)
        self.check_access(path)
        if read_only:
            raise self._refuse_write(path)
        old_owner = modes.get_owner(entry)
        if is_chown := is_chown or owner != old_owner:
            self._check_chown(path, old_owner, owner)
        if not is_chown or mode != modes.get_mode(entry, directory=self.is_directory(path)):
            self._check_owner(path, old_owner[0])
        self.disk.note_write(path)
        if mount is not None and not key:
            self.disk.roots[_to_host_path(mount, path)] = with_permissions("", mode, owner)
        else:
            files[key if key in files else f"{key}/"] = with_permissions(entry, mode, owner)

    def link(self, path: str) -> str:
        """Return a link's target. A ConfigMap's files are links so that updates are atomic."""
        if target := self.links.get(self.resolve_parent(path)):
            return target
        mount = self._find_mount(normalize_path(path))
        if mount is None or not mount.replaced or mount.sub_path:
            return ""
        inner = normalize_path(path)[len(mount.container_path) :].strip("/")
        if inner == "..data":
            return self.disk.stamps.get(normalize_path(mount.host_path), "")
        return f"..data/{inner}" if inner and "/" not in inner and inner[:2] != ".." else ""

    def list_hidden(self, path: str) -> list[str]:
        """Return the hidden entries in which the kubelet keeps an atomically updated volume's
        files.
        """
        mount = self._find_mount(normalize_path(path))
        if mount is None or not mount.replaced or mount.sub_path:
            return []
        stamp = self.disk.stamps.get(normalize_path(mount.host_path), "")
        return ["..data", stamp] if normalize_path(path) == mount.container_path and stamp else []

    def _find_followers(self, path: str) -> tuple[dict[str, dict[str, Process]], str]:
        """Return the table of followers that covers a path, and the path's key in it."""
        mount = self._find_mount(path)
        return (
            (self.followed, path)
            if mount is None
            else (self.disk.followed, _to_host_path(mount, path))
        )

    def follow(self, path: str, process: Process, key: str) -> None:
        """Resume the command with the given key when the file changes."""
        followers, place = self._find_followers(normalize_path(path))
        followers.setdefault(place, {})[f"{process.container_id}/{key}"] = process

    def remove(self, path: str) -> bool:
        """Remove a path recursively, and return False if it does not exist. Raises ReadOnly."""
        path = self.resolve_parent(path)
        if self.links.pop(path, None) is not None:
            self.disk.note_write(path)
            return True
        self.disk.note_write(path, is_done=False)
        files, key, read_only = self._locate(path)
        prefix = f"{key}/" if key and key != "/" else ""
        matches = [name for name in files if name == key or name.startswith(prefix)]
        volumes = self._list_volumes(path)
        if not matches and not volumes:
            return False
        if read_only or (self.read_only and path == HOSTS_FILE):
            raise self._refuse_write(path)
        self._check_removal(path)
        self.disk.note_write(path)
        for name in matches:
            del files[name]
        if mount := self._find_tmpfs(path):
            for name in matches:
                self.disk.charges.get(mount.host_path, {}).pop(name, None)
            self._runtime.on_files_charged(self.seed)
        for link in [link for link in self.links if link.startswith(with_trailing_slash(path))]:
            del self.links[link]
        folder = key.rpartition("/")[0]
        if folder and not any(name.startswith(f"{folder}/") for name in files):
            # The directory existed only implicitly, so keep it now that it is empty.
            files[f"{folder}/"] = ""
        mounted = [_to_host_path(mount, mount.container_path) for mount in self.mounts]
        for volume_path in volumes.values():
            if volume_path not in mounted:
                self.disk.remove(volume_path)
        self._note_names(path)
        return True

    def _check_removal(self, path: str) -> None:
        folder = self._find_parent(path)
        self._check_directory(path, folder)
        parent = self.get_entry(folder)
        if modes.get_mode(parent) & modes.STICKY:
            owners = modes.get_owner(parent)[0], modes.get_owner(self.get_entry(path))[0]
            self._check_owner(path, *owners)

    def is_file(self, path: str) -> bool:
        """Check whether the path is a file."""
        return self.text(path) is not None

    def is_directory(self, path: str) -> bool:
        """Check whether the path is a directory."""
        path = self.resolve_links(path)
        if self.process_roots and (other := self._enter_process(path)):
            return other[0].is_directory(other[1])
        if path == "/" or any(
            with_trailing_slash(m.container_path).startswith(with_trailing_slash(path))
            for m in self.mounts
        ):
            return not self.is_file(path)
        files, key, _ = self._locate(path)
        prefix = f"{key}/" if key else ""
        return not key or any(n.startswith(prefix) for n in files) or bool(self._list_volumes(path))

    def names(self, path: str) -> list[str]:
        """Return the sorted names in a directory."""
        if self.process_roots and (other := self._enter_process(self.resolve_links(path))):
            return other[0].names(other[1])
        return sorted(
            dict.fromkeys(self._iter_names(with_trailing_slash(self.resolve_links(path))))
        )

    def _iter_names(self, prefix: str) -> Iterator[str]:
        files, key, _ = self._locate(prefix.rstrip("/") or "/")
        inner = prefix if files is self.own else f"{key}/" if key else ""
        for name in files:
            if name.startswith(inner) and len(name) > len(inner):
                yield name[len(inner) :].partition("/")[0]
        yield from (name.partition("/")[0] for name in self._list_volumes(prefix) if name)
        for link in self.links:
            if link.startswith(prefix):
                yield link[len(prefix) :].partition("/")[0]
        for mount in self.mounts:
            if mount.container_path.startswith(prefix) and mount.container_path != "/":
                yield mount.container_path[len(prefix) :].partition("/")[0]


def _to_host_path(mount: Mount, path: str) -> str:
    """Return the host path of a path inside a mount."""
    return normalize_path(f"{mount.host_path}/{mount.sub_path}/{path[len(mount.container_path) :]}")


def _mount_sort_key(mount: Mount) -> tuple[int, str]:
    return -len(mount.container_path), mount.container_path
