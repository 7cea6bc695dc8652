"""What kubelab does not know or has not run, so that no manifest is blamed for it.

kubelab knows a manifest, the contents of ConfigMaps and Secrets, and a listed image's tools.
`find_gap` decides for any missing file whether its absence is such a fact. A container keeps the
first gap that it has run into, because a script may fail only many lines later.

See also: `docs/reference/images.md`.
"""

from __future__ import annotations

import posixpath
import re
from typing import TYPE_CHECKING

from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.filesystem.bind_mounts import POD_VOLUMES
from kubelab.node.runtime.filesystem.disk import SYSTEM_DIRECTORIES, with_trailing_slash
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.node.runtime.process_table import GAP, HOOK, MAIN, PROBE
from kubelab.sim.tree import Obj

if TYPE_CHECKING:
    from kubelab.node.runtime.cri.api import Mount
    from kubelab.node.runtime.process import Process

# The files that a real kernel provides everywhere, and those that a real node has as well.
KERNEL_FILES = re.compile(
    r"/sys/(block|class|devices|kernel|module)\b|/proc/(\d+($|/(?!root))|self|sys|net|cpuinfo|"
    r"meminfo|loadavg|uptime|version|stat|modules|swaps|cgroups|cmdline|mounts)"
)
NODE_FILES = re.compile(
    r"/opt/cni|(/var)?/run/(containerd|netns|systemd)|/var/lib/(containerd|cni)|"
    r"/var/log/(syslog|kern\.log)|/etc/containerd/config\.toml|/var/lib/etcd/member/wal|"
    r"/var/lib/kubelet/pki/kubelet\."
)
# The folders with helper programs, which no record lists.
UNLISTED_FOLDERS = (
    "/lib/", "/usr/lib/", "/usr/libexec/", "/usr/share/", "/usr/local/lib/", "/usr/local/go/pkg/",
    "/etc/init.d/", "/docker-entrypoint.d/", "/opt/erlang/",
)  # fmt: skip
# The further folders in which a listed image has files other than programs.
DATA_FOLDERS = re.compile(r"/usr/(?!src/)|/etc/(ssl/|[^/]+$)|/var/lib/(apt|dpkg)/")
# The gaps because of which a container has not done all of its work.
UNDONE = (Cause.STAND_IN, Cause.SKIPPED, Cause.GUESSED, Cause.UNKNOWN_FILE, Cause.UNKNOWN_SITE)


def build_gap(cause: Cause, subject: str, **values: object) -> Obj:
    """Return a gap. It has the fields of a refusal, and its cause is one of `LIMITS`."""
    return Obj(values, cause=cause.value, subject=subject)


def find_gap(process: Process, path: str, *, is_program: bool = False) -> Obj | None:
    """Return why a real container may have a file that the simulated one lacks, or None."""
    mount = find_volume(process, path)
    if mount and mount.replaced:
        return None
    if gap := find_unwritten(process, path):
        return gap
    if _is_machine_file(process, path) or (is_program and mount and is_node_volume(mount)):
        return build_gap(Cause.UNKNOWN_NODE_FILE, path)
    if is_program:
        if mount and path in process.files.own:
            return None
        is_unlisted = not mount and path.startswith(UNLISTED_FOLDERS) and bool(process.record.sh)
        is_possible = is_unlisted or may_have_programs(process)
        return build_gap(Cause.UNKNOWN_FILE, path) if is_possible else None
    if not mount and _may_be_in_image(process, path):
        return build_gap(Cause.UNKNOWN_FILE, path)
    return process.main.gap if has_undone_work(process) else None


def find_unwritten(process: Process, path: str) -> Obj | None:
    """Return a gap if another container's real program may have written to a path."""
    mount = find_volume(process, path)
    if mount and (writer := find_writer(process, mount)):
        name = writer.config.name
        return build_gap(Cause.UNWRITTEN_FILE, path, writer=name, mount=mount.container_path)
    return None


def find_volume(process: Process, path: str) -> Mount | None:
    """Return the volume that covers a path. A node's shell has the whole disk mounted."""
    for mount in process.files.mounts:
        top = with_trailing_slash(mount.container_path)
        if top != "/" and f"{path}/".startswith(top):
            return mount
    return None


def is_node_volume(mount: Mount) -> bool:
    """Check for a volume that outlives its pod, and so may have been filled earlier."""
    return not mount.replaced and not mount.host_path.startswith(POD_VOLUMES)


def find_writer(process: Process, mount: Mount) -> Process | None:
    """Return another container whose real program may have written to a volume."""
    if mount.replaced:
        return None
    for container in process.runtime.containers.values():
        other = container.process
        if other is None or container.id == process.container_id:
            continue
        is_shared = (
            one.host_path == mount.host_path for one in other.config.mounts if not one.read_only
        )
        if any(is_shared) and (has_undone_work(other) or _has_unknown_files(other)):
            return other
    return None


def may_have_programs(process: Process) -> bool:
    """Check whether a container may have programs that its image's record does not list."""
    is_unknown = process.record.contents == "unknown"
    return is_unknown or bool(process.packages) or process.has_skipped_program


def has_undone_work(process: Process) -> bool:
    """Check whether a container has skipped something that may have written files."""
    gap = process.main.gap
    return gap is not None and gap["cause"] in UNDONE


def _has_unknown_files(process: Process) -> bool:
    return process.record.contents == "unknown" or process.has_skipped_program


def is_node_file(path: str) -> bool:
    """Check for a path that a real node may have, because its system or its runtime creates it."""
    return path.startswith(SYSTEM_DIRECTORIES) or bool(NODE_FILES.match(path))


def _is_machine_file(process: Process, path: str) -> bool:
    host_paths = [
        posixpath.join(mount.host_path, path[len(folder) :])
        for mount in process.config.mounts
        if path.startswith(folder := with_trailing_slash(mount.container_path))
    ]
    return bool(KERNEL_FILES.match(path)) or any(map(NODE_FILES.match, host_paths))


def _may_be_in_image(process: Process, path: str) -> bool:
    """Check a path outside all volumes. Only the tools of a listed image are listed."""
    if path.startswith("/tmp/") or process.files.is_mounted(path) or not process.sandbox.config.uid:
        return False
    if (process.record.contents == "unknown" and process.custom is None) or process.packages:
        return True
    family = base_images.get_family(process.image)
    if family == "busybox" or not process.record.sh:
        return False
    # A web server's pages are simulated, and so is the rest of nginx's configuration.
    if path.startswith((*base_images.DOCUMENT_ROOTS.values(), "/etc/nginx/")):
        return False
    return path.startswith((*UNLISTED_FOLDERS, f"/etc/{family}")) or bool(DATA_FOLDERS.match(path))


def record_gap(process: Process, gap: Obj, origin: str = "") -> None:
    """Record a gap as the current refusal. The container keeps it, if its own work has met it."""
    values = dict(gap)
    process.files.record_refusal(Cause(values.pop("cause")), values.pop("subject"), **values)
    mark(process, gap, origin)


def mark(process: Process, gap: Obj, origin: str = "") -> None:
    """Keep a gap for the later failure of the container, or of the probe that has met it."""
    main = process.main
    if (origin or process.origin) == PROBE:
        gap = Obj(gap, subject=process.runtime.mask(process.container_id, gap["subject"]))
        running = _get_probe_gaps(process)
        running.update({command: gap for command, first in running.items() if first is None})
    if (origin or process.origin) not in (MAIN, HOOK) or not process.sandbox.config.uid:
        return
    # These two describe a whole process, and the picture shows them beside it.
    is_about_program = gap["cause"] in (Cause.STAND_IN, Cause.GUESSED)
    if main.gap is None or is_about_program:
        gap = Obj(gap, subject=process.runtime.mask(process.container_id, gap["subject"]))
        process.note(GAP, process.pid, **gap)
        main.gap, main.gap_pid = gap, process.pid


def _get_probe_gaps(process: Process) -> dict[tuple[str, ...], Obj | None]:
    container = process.runtime.containers.get(process.container_id)
    return container.probe_gaps if container else {}


def is_probed_from_inside(process: Process) -> bool:
    """Check whether a server's request may come from an exec probe, such as `curl localhost`."""
    return bool(_get_probe_gaps(process)) and process.peer[0] in (process.ip, "127.0.0.1", "::1")


def record_skipped(process: Process, subject: str, origin: str = "") -> None:
    """Record that kubelab has not run a command, or cannot interpret a part of a program."""
    record_gap(process, build_gap(Cause.SKIPPED, subject), origin)


def record_missing(process: Process, word: str, path: str, origin: str = "") -> Obj | None:
    """Record why a file is missing, if that says more than the error. Return its gap, if any."""
    gap, mount = find_gap(process, path), find_volume(process, path)
    if gap:
        record_gap(process, gap, origin)
    elif mount and (mount.replaced or path in process.files.own):
        process.files.record_missing(word, path)
    return gap


def record_unknown_account(process: Process, name: str, origin: str) -> None:
    """Record that a user or a group is missing. Only BusyBox's few accounts rule one out."""
    if base_images.get_family(process.image) != "busybox" or may_have_programs(process):
        record_gap(process, build_gap(Cause.UNKNOWN_ACCOUNT, name), origin)


def doubt(process: Process, refusal: Obj | None) -> Obj | None:
    """Return the gap on which a refusal rests, if it does."""
    if refusal and refusal["cause"] in (Cause.MISSING_FILE, Cause.HIDDEN_BY_MOUNT):
        return find_unwritten(process, refusal["path"])
    if refusal is None or refusal["cause"] != Cause.FILE_MODE:
        return None
    path, is_unknown = refusal["subject"], process.record.contents == "unknown"
    if is_unknown and process.custom is None and _may_be_in_image(process, path):
        return build_gap(Cause.UNKNOWN_OWNER, path, uid=refusal["uid"])
    return None
