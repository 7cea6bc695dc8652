"""Validation of pod volumes, each of which must have exactly one valid source.

An invalid volume is also reported as missing by the containers that mount it.

Upstream: ValidateVolumes and validateVolumeSource in pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import (
    duplicate,
    invalid_value,
    not_allowed,
    required,
    too_long,
    unsupported,
)
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.claims import validate_claim_template
from kubelab.control_plane.apiserver.validation.environment import (
    FILE_FIELDS,
    validate_object_field_selector,
    validate_resource_field_selector,
)
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_label_selector,
)

# The volume sources in upstream's order, each with its required fields.
SOURCES: dict[str, tuple[str, ...]] = {
    "emptyDir": (),
    "hostPath": ("path",),
    "gitRepo": ("repository",),
    "gcePersistentDisk": ("pdName",),
    "awsElasticBlockStore": ("volumeID",),
    "secret": ("secretName",),
    "nfs": ("server", "path"),
    "iscsi": ("targetPortal", "iqn"),
    "glusterfs": ("endpoints", "path"),
    "flocker": (),
    "persistentVolumeClaim": ("claimName",),
    "rbd": ("monitors", "image"),
    "cinder": ("volumeID",),
    "cephfs": ("monitors",),
    "quobyte": ("registry", "volume"),
    "downwardAPI": (),
    "fc": (),
    "flexVolume": ("driver",),
    "configMap": ("name",),
    "azureFile": ("secretName", "shareName"),
    "vsphereVolume": ("volumePath",),
    "photonPersistentDisk": ("pdID",),
    "portworxVolume": ("volumeID",),
    "azureDisk": ("diskName", "diskURI"),
    "storageos": (),
    "projected": (),
    "scaleIO": ("gateway", "system", "volumeName"),
    "local": ("path",),
    "csi": (),
    "ephemeral": ("volumeClaimTemplate",),
    "image": (),
}
HOST_PATH_TYPES = (
    "",
    "BlockDevice",
    "CharDevice",
    "Directory",
    "DirectoryOrCreate",
    "File",
    "FileOrCreate",
    "Socket",
)
_MODE = "must be a number between 0 and 0777 (octal), both inclusive"
_TWICE = "conflicting duplicate paths"


def validate_volumes(
    held: Sequence[Any], field: str, pod_name: str = ""
) -> tuple[dict[str, Any], Errors]:
    """Return a pod's valid volumes by name, and the errors in the others."""
    valid: dict[str, Any] = {}
    errors = []
    ephemeral_claims = [
        f"{pod_name}-{item.get('name')}" for item in held if item.get("ephemeral") is not None
    ]
    for index, volume in enumerate(held):
        path, name = f"{field}[{index}]", volume.get("name") or ""
        volume_errors = list(validate_volume_source(volume, path))
        if not name:
            volume_errors.append(required(f"{path}.name"))
        else:
            volume_errors += iter_invalid_errors(
                f"{path}.name", name, formats.validate_dns1123_label(name)
            )
        if name in valid:
            volume_errors.append(duplicate(f"{path}.name", name))
        if not volume_errors:
            valid[name] = volume
        errors += volume_errors
        claim = (volume.get("persistentVolumeClaim") or {}).get("claimName")
        if pod_name and claim in ephemeral_claims:
            message = "must not reference a PVC that gets created for an ephemeral volume"
            errors.append(invalid_value(f"{path}.persistentVolumeClaim.claimName", claim, message))
    return valid, iter(errors)


def validate_volume_source(held: Any, path: str) -> Errors:
    """Validate that a volume has exactly one source, and validate that source."""
    source_count = 0
    for source, needed in SOURCES.items():
        value = held.get(source)
        if value is None:
            continue
        inner = f"{path}.{source}"
        if source_count:
            yield not_allowed(inner, "may not specify more than 1 volume type")
            continue
        source_count += 1
        lacking = [key for key in needed if not value.get(key)]
        for key in lacking:
            yield required(f"{inner}.{key}")
        validator = _SOURCE_VALIDATORS.get(source)
        if validator is not None:
            yield from validator(value, inner)
    if not source_count:
        yield required(path, "must specify a volume type")


def _validate_empty_dir(value: Any, path: str) -> Errors:
    if value.get("sizeLimit") is not None and quantity.parse(value["sizeLimit"]) < 0:
        yield not_allowed(f"{path}.sizeLimit", "SizeLimit field must be a valid resource quantity")


def _validate_host_path(value: Any, path: str) -> Errors:
    file_path = value.get("path") or ""
    if file_path:
        yield from iter_invalid_errors(
            f"{path}.path", file_path, formats.check_no_backsteps(file_path)
        )
        if value.get("type") not in (None, *HOST_PATH_TYPES):
            yield unsupported(f"{path}.type", value["type"], HOST_PATH_TYPES)


def _validate_local_volume(value: Any, path: str) -> Errors:
    file_path = value.get("path") or ""
    yield from iter_invalid_errors(f"{path}.path", file_path, formats.check_no_backsteps(file_path))


def _validate_git_repo(value: Any, path: str) -> Errors:
    file_path = value.get("directory") or ""
    yield from iter_invalid_errors(
        f"{path}.directory", file_path, formats.check_descending_path(file_path)
    )


def _validate_nfs(value: Any, path: str) -> Errors:
    file_path = value.get("path") or ""
    if not file_path.startswith("/"):
        yield invalid_value(f"{path}.path", file_path, "must be an absolute path")


def _validate_key_items(value: Any, path: str) -> Errors:
    """Validate the mode and items of a Secret or ConfigMap volume."""
    yield from _validate_file_mode(value, "defaultMode", path)
    for index, item in enumerate(value.get("items") or ()):
        yield from _validate_key_to_path(item, f"{path}.items[{index}]")


def _validate_file_mode(value: Any, key: str, path: str) -> Errors:
    mode = value.get(key)
    if mode is not None and not 0 <= mode <= 0o777:
        yield invalid_value(f"{path}.{key}", mode, _MODE)


def _validate_key_to_path(item: Any, path: str) -> Errors:
    if not item.get("key"):
        yield required(f"{path}.key")
    yield from _validate_file_path(item, path)
    yield from _validate_file_mode(item, "mode", path)


def _validate_file_path(item: Any, path: str) -> Errors:
    file_path = item.get("path") or ""
    if not file_path:
        yield required(f"{path}.path")
    yield from iter_invalid_errors(f"{path}.path", file_path, formats.check_local_path(file_path))


def _validate_downward_api(value: Any, path: str) -> Errors:
    yield from _validate_file_mode(value, "defaultMode", path)
    for item in value.get("items") or ():
        yield from _validate_downward_api_file(item, path)


def _validate_downward_api_file(item: Any, path: str) -> Errors:
    """Validate a downward API file. Like upstream, errors use the path of the volume."""
    yield from _validate_file_path(item, path)
    field, resource = item.get("fieldRef"), item.get("resourceFieldRef")
    if field is not None:
        yield from validate_object_field_selector(field, FILE_FIELDS, f"{path}.fieldRef")
        if resource is not None:
            message = "fieldRef and resourceFieldRef can not be specified simultaneously"
            yield invalid_value(path, "resource", message)
    elif resource is not None:
        yield from validate_resource_field_selector(
            resource, f"{path}.resourceFieldRef", in_volume=True
        )
    else:
        yield required(path, "one of fieldRef and resourceFieldRef is required")
    yield from _validate_file_mode(item, "mode", path)


def _validate_projected_volume(value: Any, path: str) -> Errors:
    yield from _validate_file_mode(value, "defaultMode", path)
    seen: list[str] = []
    for index, part in enumerate(value.get("sources") or ()):
        yield from _validate_projection(part, path, f"{path}.sources[{index}]", seen)


def _validate_projection(part: Any, path: str, inner: str, seen: list[str]) -> Errors:
    source_count = 0
    for source in ("secret", "configMap", "downwardAPI"):
        value, place = part.get(source), f"{inner}.{source}"
        if value is None:
            continue
        source_count += 1
        name = value.get("name") or ""
        if source != "downwardAPI" and not name:
            yield required(f"{place}.name")
        for index, item in enumerate(value.get("items") or ()):
            if source == "downwardAPI":
                yield from _validate_downward_api_file(item, place)
            else:
                yield from _validate_key_to_path(item, f"{place}.items[{index}]")
            file_path = item.get("path")
            if file_path and file_path in seen:
                yield invalid_value(path, name if source != "downwardAPI" else file_path, _TWICE)
            seen.append(file_path)
    if part.get("serviceAccountToken") is not None:
        source_count += 1
        yield from _validate_token_projection(
            part["serviceAccountToken"], path, f"{inner}.serviceAccountToken"
        )
    if part.get("clusterTrustBundle") is not None:
        source_count += 1
        yield from _validate_trust_bundle_projection(
            part["clusterTrustBundle"], f"{inner}.clusterTrustBundle"
        )
    source_count += part.get("podCertificate") is not None
    if source_count > 1:
        yield not_allowed(inner, "may not specify more than 1 volume type per source")


def _validate_token_projection(value: Any, path: str, inner: str) -> Errors:
    seconds, file_path = value.get("expirationSeconds") or 0, value.get("path") or ""
    if seconds < 600:
        message = "may not specify a duration less than 10 minutes"
        yield invalid_value(f"{inner}.expirationSeconds", seconds, message)
    if seconds > 1 << 32:
        message = "may not specify a duration larger than 2^32 seconds"
        yield invalid_value(f"{inner}.expirationSeconds", seconds, message)
    if not file_path:
        yield required(f"{path}.path")
    yield from iter_invalid_errors(f"{path}.path", file_path, formats.check_local_path(file_path))


def _validate_trust_bundle_projection(value: Any, path: str) -> Errors:
    name, signer, file_path = value.get("name"), value.get("signerName"), value.get("path") or ""
    if name is not None and signer is not None:
        yield invalid_value(path, value, "only one of name and signerName may be used")
    elif name is None and signer is None:
        yield required(path, "either name or signerName must be specified")
    elif name is None:
        yield from validate_label_selector(value.get("labelSelector"), f"{path}.labelSelector")
    elif value.get("labelSelector") is not None:
        message = "labelSelector must be unset if name is specified"
        yield invalid_value(f"{path}.labelSelector", value["labelSelector"], message)
    if not file_path:
        yield required(f"{path}.path")
    yield from iter_invalid_errors(f"{path}.path", file_path, formats.check_local_path(file_path))


def _validate_csi_volume(value: Any, path: str) -> Errors:
    """Validate a CSI driver name. `storage.py` also checks a PersistentVolume's handle."""
    driver = value.get("driver") or ""
    if not driver:
        yield required(f"{path}.driver")
    if len(driver) > 63:
        yield too_long(f"{path}.driver", 63)
    yield from iter_invalid_errors(
        f"{path}.driver", driver, formats.validate_dns1123_subdomain(driver.lower())
    )


def _validate_ephemeral_volume(value: Any, path: str) -> Errors:
    if value.get("volumeClaimTemplate") is not None:
        yield from validate_claim_template(
            value["volumeClaimTemplate"], f"{path}.volumeClaimTemplate"
        )


def _validate_image_volume(value: Any, path: str) -> Errors:
    if not value.get("reference"):
        yield required(f"{path}.reference")
    policy = value.get("pullPolicy") or ""
    if policy not in ("Always", "IfNotPresent", "Never"):
        yield unsupported(f"{path}.pullPolicy", policy, ["Always", "IfNotPresent", "Never"])


_SOURCE_VALIDATORS: dict[str, Callable[[Any, str], Errors]] = {
    "emptyDir": _validate_empty_dir,
    "hostPath": _validate_host_path,
    "gitRepo": _validate_git_repo,
    "secret": _validate_key_items,
    "nfs": _validate_nfs,
    "downwardAPI": _validate_downward_api,
    "configMap": _validate_key_items,
    "projected": _validate_projected_volume,
    "local": _validate_local_volume,
    "csi": _validate_csi_volume,
    "ephemeral": _validate_ephemeral_volume,
    "image": _validate_image_volume,
}
