"""Resolve a pod's PersistentVolumeClaims to volumes and to paths on the node.

A claim must be bound to an existing volume. The volume's source then determines where the files
are: in a directory on the node (`hostPath` or `local`) or in network storage. Network storage that
uses a CSI driver must first be attached to the node.

Upstream: pkg/kubelet/volumemanager/populator, and hostpath, local and csi in pkg/volume.
"""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import quote

from kubelab.api.objects import NOTHING, Obj, get, name_of, namespace_of, uid_of
from kubelab.node.kubelet.object_cache import ObjectCache, ObjectRef
from kubelab.node.kubelet.volume import contents
from kubelab.node.runtime.filesystem.disk import NETWORK_PREFIX, Disk, normalize_path

CLAIM, VOLUME = "PersistentVolumeClaim", "PersistentVolume"


class ClaimNotReadyError(Exception):
    """Raised with Kubernetes' message when a claim has no usable volume yet."""


def iter_claimed_volumes(pod: Obj) -> Iterator[tuple[Obj, ObjectRef]]:
    """Yield each of a pod's claim-backed volumes with a reference to its claim."""
    for volume in contents.get_volumes(pod):
        if contents.get_volume_type(volume) in contents.CLAIM_TYPES:
            default = f"{name_of(pod)}-{volume['name']}"
            name = get(volume, "persistentVolumeClaim", "claimName", default=default)
            yield volume, ObjectRef(CLAIM, namespace_of(pod), name)


def claim_refs(pod: Obj) -> list[ObjectRef]:
    """Return references to a pod's claims."""
    return [ref for _, ref in iter_claimed_volumes(pod)]


def get_volume_refs(pod: Obj, cache: ObjectCache) -> list[ObjectRef]:
    """Return references to the volumes that a pod's cached claims are bound to."""
    names = (get(cache.get(ref), "spec", "volumeName") for ref in claim_refs(pod) if cache.get(ref))
    return [ObjectRef(VOLUME, "", name) for name in names if name]


def get_driver_ref(persistent: Obj | None) -> ObjectRef | None:
    """Return a reference to the CSIDriver of a volume, if it is a CSI volume."""
    name = get(persistent, "spec", "csi", "driver")
    return ObjectRef("CSIDriver", "", name, optional=True) if name else None


def get_bound_volume(ref: ObjectRef, pod: Obj, volume: Obj, cache: ObjectCache) -> Obj:
    """Return the PersistentVolume that a claim is bound to. Raises ClaimNotReadyError."""
    claim = cache.get(ref)
    prefix = f"error processing PVC {ref.namespace}/{ref.name}: "
    if claim is None:
        text = cache.fetch_error(ref) or f'persistentvolumeclaims "{ref.name}" not found'
        raise ClaimNotReadyError(f"{prefix}failed to fetch PVC from API server: {text}")
    owners = get(claim, "metadata", "ownerReferences", default=NOTHING)
    if "ephemeral" in volume and not any(owner["uid"] == uid_of(pod) for owner in owners):
        raise ClaimNotReadyError(
            f"{prefix}PVC {ref.namespace}/{ref.name} was not created for pod "
            f"{namespace_of(pod)}/{name_of(pod)} (pod is not owner)"
        )
    if claim["metadata"].get("deletionTimestamp"):
        raise ClaimNotReadyError(f"{prefix}PVC is being deleted")
    name = get(claim, "spec", "volumeName")
    if get(claim, "status", "phase") != "Bound" or not name:
        raise ClaimNotReadyError(f"{prefix}PVC is not bound")
    persistent_volume = cache.get(ObjectRef(VOLUME, "", name))
    if persistent_volume is None:
        raise ClaimNotReadyError(
            f'{prefix}failed to fetch PV {name} from API server: persistentvolumes "{name}" not '
            "found"
        )
    return persistent_volume


def get_volume_path(persistent: Obj) -> str:
    """Return the path of a volume's files on the node."""
    spec = persistent["spec"]
    for kind in ("hostPath", "local"):
        if kind in spec:
            return str(spec[kind]["path"])
    if "csi" in spec:
        return f"{NETWORK_PREFIX}csi/{spec['csi']['driver']}/{spec['csi']['volumeHandle']}"
    if "nfs" in spec:
        # The colon keeps these paths apart from the named ones. An export lies inside its parent.
        server = quote(spec["nfs"]["server"].lower().removesuffix("."), safe="")
        return f"{NETWORK_PREFIX}nfs:{server}{normalize_path(spec['nfs']['path'])}".rstrip("/")
    return get_named_path(persistent)


def get_named_path(persistent: Obj) -> str:
    """Return the path of a volume whose source does not identify its files."""
    return f"{NETWORK_PREFIX}{name_of(persistent)}"


def check_host_path(source: Obj, disk: Disk) -> str:
    """Return the error that prevents mounting a hostPath, or an empty string.

    A FileOrCreate file is created here. Directories are created when the volume is set up.
    """
    path, kind = source["path"], source.get("type") or ""
    is_file, is_directory = disk.is_file(path), disk.is_directory(path)
    if kind == "FileOrCreate" and not is_file and not is_directory:
        if not disk.is_directory(path.rpartition("/")[0] or "/"):
            return f"open {path}: no such file or directory"
        disk.write(path, "")
        return ""
    if is_file if kind == "DirectoryOrCreate" else kind == "Directory" and not is_directory:
        return f"hostPath type check failed: {path} is not a directory"
    if kind in ("File", "FileOrCreate") and not is_file:
        return f"hostPath type check failed: {path} is not a file"
    if kind in ("Socket", "CharDevice", "BlockDevice"):
        word = {"Socket": "socket", "CharDevice": "character device", "BlockDevice": "block device"}
        return f"hostPath type check failed: {path} is not a {word[kind]} file"
    return ""
