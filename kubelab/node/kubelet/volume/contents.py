"""Compute the files in a pod's volumes and where its containers mount them.

These are pure functions of the pod and the objects that it references. A volume type that is not
simulated raises MountError, so the pod waits with an explanation instead of running without its
files. Claims are resolved in `claims.py`.

Upstream: configmap, secret, projected, downwardapi, emptydir and hostpath in pkg/volume, and
pkg/volume/volume_linux.go for fsGroup. The contents of image volumes are not simulated.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Mapping
from typing import Any

from kubelab.api import quantity
from kubelab.api.helpers.podresources import get_pod_limits, to_node_units
from kubelab.api.objects import EMPTY, NOTHING, Obj, freeze, get, name_of, namespace_of, uid_of
from kubelab.node.kubelet.object_cache import TOKEN, ObjectCache, ObjectRef, TokenSpec
from kubelab.node.kubelet.pod import downward_api
from kubelab.node.kubelet.static_pod_defaults import default_pull_policy
from kubelab.node.runtime.cri.api import Mount
from kubelab.node.runtime.filesystem import modes
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import memoize_by_identity

CLAIM_TYPES = ("persistentVolumeClaim", "ephemeral")
# Volume types that are plain directories, which the kubelet does not populate.
DIRECTORY_TYPES = ("emptyDir", "hostPath", *CLAIM_TYPES)
SUPPORTED_TYPES = (*DIRECTORY_TYPES, "configMap", "secret", "projected", "downwardAPI", "image")
# Volume types that are stored only in memory.
IN_MEMORY = ("secret", "projected", "downwardAPI")
PLUGINS = {
    "emptyDir": "kubernetes.io~empty-dir",
    "configMap": "kubernetes.io~configmap",
    "secret": "kubernetes.io~secret",
    "projected": "kubernetes.io~projected",
    "downwardAPI": "kubernetes.io~downward-api",
}
MISSING_KEY_MESSAGES = {
    "ConfigMap": "configmap references non-existent config key",
    "Secret": "references non-existent secret key",
}


class MountError(Exception):
    """Raised with Kubernetes' message when a volume cannot be set up."""


def get_volume_type(volume: Obj) -> str:
    """Return a volume's type, which is the name of its source field."""
    kinds = [key for key in volume if key != "name"]
    return kinds[0] if kinds else "emptyDir"


def get_host_path(pod: Obj, volume: Obj, places: Mapping[str, str] = EMPTY) -> str:
    """Return a volume's path on the node. `places` supplies the paths of claims."""
    kind = get_volume_type(volume)
    if kind == "hostPath":
        return str(volume["hostPath"]["path"])
    if kind in CLAIM_TYPES:
        return places.get(volume["name"], "")
    plugin = PLUGINS.get(kind, f"kubernetes.io~{kind.lower()}")
    return f"/var/lib/kubelet/pods/{uid_of(pod)}/volumes/{plugin}/{volume['name']}"


def get_volumes(pod: Obj) -> list[Obj]:
    return pod["spec"].get("volumes") or NOTHING


@memoize_by_identity
def get_used_volumes(pod: Obj) -> tuple[Obj, ...]:
    """Return the volumes that a container uses. The kubelet sets up no others."""
    names = {
        use["name"]
        for field in ("containers", "initContainers", "ephemeralContainers")
        for container in pod["spec"].get(field) or ()
        for use in (*(container.get("volumeMounts") or ()), *(container.get("volumeDevices") or ()))
    }
    return tuple(volume for volume in get_volumes(pod) if volume["name"] in names)


@memoize_by_identity
def get_referenced_objects(pod: Obj) -> tuple[ObjectRef, ...]:
    """Return references to the objects whose contents a pod mounts."""
    namespace = namespace_of(pod)
    result: list[ObjectRef] = []
    for volume in get_used_volumes(pod):
        sources = get(volume, "projected", "sources", default=NOTHING)
        for source in (volume, *sources):
            if "configMap" in source:
                result.append(_make_ref("ConfigMap", namespace, source["configMap"], "name"))
            if "secret" in source:
                key = "secretName" if source is volume else "name"
                result.append(_make_ref("Secret", namespace, source["secret"], key))
            if "serviceAccountToken" in source:
                result.append(_get_token_ref(pod, source["serviceAccountToken"]))
    return tuple(result)


def get_image_volumes(pod: Obj, container: Obj) -> list[Obj]:
    """Return the image volumes that a container mounts, in the form that the image puller takes."""
    mounted = [mount["name"] for mount in container.get("volumeMounts") or ()]
    result = []
    for volume in get_volumes(pod):
        if "image" in volume and volume["name"] in mounted:
            name = volume["image"]["reference"]
            policy = volume["image"].get("pullPolicy") or default_pull_policy(name)
            result.append({"name": volume["name"], "image": name, "imagePullPolicy": policy})
    return list(freeze(result))


def pull_secrets(pod: Obj) -> list[ObjectRef]:
    """Return references to a pod's image pull secrets, all of which are optional."""
    names = [item.get("name", "") for item in get(pod, "spec", "imagePullSecrets", default=())]
    return [ObjectRef("Secret", namespace_of(pod), name, True) for name in names if name]


def _make_ref(kind: str, namespace: str, source: Obj, key: str) -> ObjectRef:
    return ObjectRef(kind, namespace, source.get(key, ""), bool(source.get("optional")))


def has_mutable_sources(pod: Obj) -> bool:
    """Check whether a pod mounts a ConfigMap or Secret that can change while it runs."""
    return any(
        ref.name != "kube-root-ca.crt" and not ref.token for ref in get_referenced_objects(pod)
    )


def exposes_mutable_fields(pod: Obj) -> bool:
    """Check whether a downward API volume exposes the pod's labels, annotations or resources."""
    return any(
        "resourceFieldRef" in item
        or get(item, "fieldRef", "fieldPath", default="").startswith(("metadata.l", "metadata.a"))
        for volume in get_used_volumes(pod)
        for source in (volume, *get(volume, "projected", "sources", default=NOTHING))
        for item in get(source, "downwardAPI", "items", default=NOTHING)
    )


def get_token_seconds(pod: Obj) -> float:
    """Return the shortest renewal interval of a pod's tokens, or 0 if it has none."""
    uses = [ref.token.use_ns for ref in get_referenced_objects(pod) if ref.token is not None]
    return min(uses) / SECOND if uses else 0.0


def build_files(
    pod: Obj, volume: Obj, cache: ObjectCache, context: downward_api.DownwardApiContext
) -> dict[str, str]:
    """Return the files to write when a volume is set up. Raises MountError."""
    kind = get_volume_type(volume)
    if kind not in SUPPORTED_TYPES:
        raise MountError(f"kubelab does not simulate {kind} volumes")
    if kind in DIRECTORY_TYPES or kind == "image":
        return {}
    result: dict[str, str] = {}
    projected = kind == "projected"
    for source in (volume[kind].get("sources") or ()) if projected else (volume,):
        result.update(_get_source_files(pod, source, cache, context, projected=projected))
    default_mode, group = int(volume[kind].get("defaultMode") or modes.FILE), get_fs_group(pod)
    return {path: _apply_permissions(text, default_mode, group) for path, text in result.items()}


def get_fs_group(pod: Obj) -> int | None:
    """Return the pod's fsGroup, or None."""
    group = get(pod, "spec", "securityContext", "fsGroup")
    return None if group is None else int(group)


def _apply_permissions(text: str, default_mode: int, group: int | None) -> str:
    """Apply a file's own mode or the volume's default, and make it readable by the fsGroup."""
    mode = text.mode if isinstance(text, modes.FileContents) else default_mode
    if group is not None:
        mode |= 0o440
    return (
        modes.with_permissions(text, mode, (0, group or 0)) if group or mode != modes.FILE else text
    )


def _with_mode(text: str, item: Obj) -> str:
    """Attach an item's mode to a file's contents, if the item specifies one."""
    return modes.with_permissions(text, int(item["mode"])) if item.get("mode") is not None else text


def _get_source_files(
    pod: Obj,
    source: Obj,
    cache: ObjectCache,
    context: downward_api.DownwardApiContext,
    *,
    projected: bool,
) -> dict[str, str]:
    """Return the files from one volume source."""
    namespace = namespace_of(pod)
    if "configMap" in source:
        return _project_keys(
            _make_ref("ConfigMap", namespace, source["configMap"], "name"),
            source["configMap"],
            cache,
        )
    if "secret" in source:
        key = "name" if projected else "secretName"
        return _project_keys(
            _make_ref("Secret", namespace, source["secret"], key), source["secret"], cache
        )
    if "downwardAPI" in source:
        items = get(source, "downwardAPI", "items", default=NOTHING)
        return {
            item["path"]: _with_mode(downward_api.resolve_item(pod, item, context), item)
            for item in items
        }
    if "serviceAccountToken" in source:
        path = get(source, "serviceAccountToken", "path", default="token")
        ref = _get_token_ref(pod, source["serviceAccountToken"])
        issued = cache.get(ref)
        if issued is None:
            raise MountError(f"failed to fetch token: {cache.get_error_message(ref)}")
        return {path: issued["status"]["token"]}
    kinds = ", ".join(source)
    raise MountError(f"kubelab does not simulate {kinds} as a projected volume source")


def _project_keys(ref: ObjectRef, source: Obj, cache: ObjectCache) -> dict[str, str]:
    """Return the files for a ConfigMap or Secret: all of its keys, or those listed in `items`."""
    # A required volume keeps its files when a refresh fails. A real kubelet would not report that
    # failure, but the pod names in recorded attempts depend on its FailedMount event.
    obj = cache.get_known(ref) if ref.optional else cache.get(ref)
    if obj is None:
        if cache.can_omit(ref):
            return {}
        raise MountError(cache.get_error_message(ref))
    data = decode_data(obj)
    items = source.get("items")
    if not items:
        return data
    chosen: dict[str, str] = {}
    for item in items:
        if item["key"] in data:
            chosen[item["path"]] = _with_mode(data[item["key"]], item)
        elif not ref.optional:
            raise MountError(f"{MISSING_KEY_MESSAGES[ref.kind]}: {item['key']}")
    return chosen


def decode_data(obj: Obj) -> dict[str, str]:
    """Return the decoded data of a ConfigMap or Secret."""
    result = dict(obj.get("data") or EMPTY)
    if obj.get("kind") == "Secret":
        result = {key: decode_base64(value) for key, value in result.items()}
    for key, value in (obj.get("binaryData") or EMPTY).items():
        result[key] = decode_base64(value)
    return result


def decode_base64(value: Any) -> str:
    """Decode base64 text, or return an empty string if it is invalid."""
    try:
        return base64.b64decode(value or "").decode("utf-8", "replace")
    except (binascii.Error, ValueError):
        return ""


def _get_token_ref(pod: Obj, source: Obj) -> ObjectRef:
    """Return a reference to a service account token that is bound to the pod."""
    account = get(pod, "spec", "serviceAccountName", default="default")
    seconds = int(source.get("expirationSeconds") or 3600)
    wanted = TokenSpec(source.get("audience", ""), seconds, name_of(pod), uid_of(pod))
    return ObjectRef(TOKEN, namespace_of(pod), account, token=wanted)


def is_memory_directory(volume: Obj) -> bool:
    """Check whether a volume is an emptyDir in memory."""
    return bool(get(volume, "emptyDir", "medium") == "Memory")


def get_pod_memory_limit(pod: Obj) -> int:
    """Return the limit of a pod's cgroup in bytes, or 0 if one of its containers has none."""
    spec = pod["spec"]
    containers = (*spec["containers"], *(spec.get("initContainers") or ()))
    is_limited = get(spec, "resources", "limits", "memory") or all(
        get(container, "resources", "limits", "memory") for container in containers
    )
    return to_node_units(get_pod_limits(pod)).get("memory", 0) if is_limited else 0


def calculate_empty_dir_memory_size(pod: Obj, volume: Obj, allocatable: Obj) -> int:
    """Return the least of a volume's `sizeLimit`, the pod's limit and the node's memory."""
    amounts = (get(volume, "emptyDir", "sizeLimit"), allocatable.get("memory"))
    sizes = (get_pod_memory_limit(pod), *(quantity.to_whole_units(one or 0) for one in amounts))
    return min((size for size in sizes if size > 0), default=0)


def build_mounts(
    pod: Obj, container: Obj, places: Mapping[str, str], allocatable: Obj
) -> tuple[Mount, ...]:
    """Return the runtime mounts for a container, on a node with the given resources."""
    by_name = {volume["name"]: volume for volume in get_volumes(pod)}
    result = []
    for mount in container.get("volumeMounts") or ():
        volume = by_name.get(mount["name"])
        if volume is None:
            continue
        kind = get_volume_type(volume)
        is_flagged = mount.get("readOnly") or get(volume, "persistentVolumeClaim", "readOnly")
        read_only = bool(is_flagged) or kind not in DIRECTORY_TYPES
        is_sized = is_memory_directory(volume)
        size = calculate_empty_dir_memory_size(pod, volume, allocatable) if is_sized else 0
        result.append(
            Mount(
                mount["mountPath"].rstrip("/") or "/",
                get_host_path(pod, volume, places),
                read_only,
                mount.get("subPath", ""),
                replaced=kind not in DIRECTORY_TYPES,
                in_memory=kind in IN_MEMORY or is_sized,
                size_bytes=size,
            )
        )
    return tuple(result)
