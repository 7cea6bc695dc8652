"""Validation of ConfigMaps, Secrets, Namespaces, Nodes and PodTemplates.

Upstream: pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import Callable

from kubelab.api.fielderrors import (
    duplicate,
    invalid_value,
    not_allowed,
    required,
    too_long,
)
from kubelab.control_plane.apiserver.validation import claims, formats, quotas, storage
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_finalizer_name,
    validate_required_enum,
)
from kubelab.control_plane.apiserver.validation.pods import validate_pod_template_spec
from kubelab.control_plane.apiserver.validation.resources import validate_resource_quantity
from kubelab.sim.tree import EMPTY, Obj

MAX_DATA_BYTES = 1024 * 1024
EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
FROZEN = "field is immutable when `immutable` is set"
REDACTED = "<secret contents redacted>"
# The required keys for each type of Secret.
SECRET_KEYS = {
    "kubernetes.io/tls": ("tls.crt", "tls.key"),
    "kubernetes.io/dockercfg": (".dockercfg",),
    "kubernetes.io/dockerconfigjson": (".dockerconfigjson",),
    "kubernetes.io/ssh-auth": ("ssh-privatekey",),
}


def validate_config_map(obj: Obj) -> Errors:
    """Validate the keys and total size of a ConfigMap."""
    data, binary = obj.get("data") or EMPTY, obj.get("binaryData") or EMPTY
    for key in sorted(data):
        yield from iter_invalid_errors(f"data[{key}]", key, formats.validate_config_map_key(key))
        if key in binary:
            yield invalid_value(f"data[{key}]", key, "duplicate of key present in binaryData")
    for key in sorted(binary):
        yield from iter_invalid_errors(
            f"binaryData[{key}]", key, formats.validate_config_map_key(key)
        )
    size = sum(len(text.encode()) for text in data.values())
    if size + sum(map(_count_decoded_bytes, binary.values())) > MAX_DATA_BYTES:
        yield too_long("", MAX_DATA_BYTES)


def _count_decoded_bytes(text: str) -> int:
    return len(text.replace("\n", "").replace("\r", "").rstrip("=")) * 3 // 4


def validate_secret(obj: Obj) -> Errors:
    """Validate a Secret, including the keys that its type requires."""
    data, kind = obj.get("data") or EMPTY, obj.get("type") or ""
    for key in sorted(data):
        yield from iter_invalid_errors(f"data[{key}]", key, formats.validate_config_map_key(key))
    if sum(map(_count_decoded_bytes, data.values())) > MAX_DATA_BYTES:
        yield too_long("data", MAX_DATA_BYTES)
    for key in SECRET_KEYS.get(kind, ()):
        # Required keys may be empty, except for an SSH private key.
        if key not in data or (key == "ssh-privatekey" and not data[key]):
            yield required(f"data[{key}]")
        elif key.startswith(".docker"):
            yield from _validate_docker_config(data[key], f"data[{key}]")
    if kind == "kubernetes.io/basic-auth" and not ("username" in data or "password" in data):
        yield required("data[username]")
        yield required("data[password]")
    if kind == "kubernetes.io/service-account-token":
        name = ((obj.get("metadata") or EMPTY).get("annotations") or EMPTY).get(
            "kubernetes.io/service-account.name"
        )
        if not name:
            yield required("metadata.annotations[kubernetes.io/service-account.name]")


def _validate_docker_config(encoded: str, field: str) -> Errors:
    text = b64decode(encoded).decode("utf-8", "replace")
    try:
        json.loads(text)
    except ValueError as error:
        at = getattr(error, "pos", len(text))
        if at >= len(text.rstrip()):
            yield invalid_value(field, REDACTED, "unexpected end of JSON input")
        else:
            message = f"invalid character '{text[at]}' looking for beginning of value"
            yield invalid_value(field, REDACTED, message)


def validate_config_map_update(old: Obj, new: Obj) -> Errors:
    """Validate a ConfigMap update. An immutable ConfigMap's data cannot change."""
    yield from _validate_immutable_data(old, new, ("data", "binaryData"))
    yield from validate_config_map(new)


def validate_secret_update(old: Obj, new: Obj) -> Errors:
    """Validate a Secret update. The type cannot change, nor can an immutable Secret's data."""
    if old.get("type") != new.get("type"):
        yield invalid_value("type", new.get("type") or "", formats.IMMUTABLE)
    yield from _validate_immutable_data(old, new, ("data",))
    yield from validate_secret(new)


def _validate_immutable_data(old: Obj, new: Obj, fields: tuple[str, ...]) -> Errors:
    if not old.get("immutable"):
        return
    if not new.get("immutable"):
        yield not_allowed("immutable", FROZEN)
    for field in fields:
        if (old.get(field) or EMPTY) != (new.get(field) or EMPTY):
            yield not_allowed(field, FROZEN)


def validate_namespace(obj: Obj) -> Errors:
    """Validate a Namespace's finalizers."""
    for name in (obj.get("spec") or EMPTY).get("finalizers") or ():
        yield from iter_invalid_errors(
            "spec.finalizers", name, formats.validate_qualified_name(name)
        )
        yield from validate_finalizer_name(name, "spec.finalizers")


def validate_node(obj: Obj) -> Errors:
    """Validate a Node's taints, resources and pod CIDRs."""
    yield from _validate_node_taints(obj)
    yield from _validate_node_resources(obj)
    spec = obj.get("spec") or EMPTY
    ranges = spec.get("podCIDRs") or ([spec["podCIDR"]] if spec.get("podCIDR") else ())
    for at, text in enumerate(ranges):
        yield from iter_invalid_errors(f"spec.podCIDRs[{at}]", text, formats.check_cidr(text))
    versions = [":" in text for text in ranges]
    if len(ranges) > 2 or (len(versions) > 1 and versions[0] == versions[1]):
        message = "may specify no more than one CIDR for each IP family"
        yield invalid_value("spec.podCIDRs", ranges, message)


def _validate_node_taints(obj: Obj) -> Errors:
    """Validate a Node's taints. Upstream reports their path as `metadata.taints`."""
    seen: list[tuple[str, str]] = []
    for at, taint in enumerate((obj.get("spec") or EMPTY).get("taints") or ()):
        path, key = f"metadata.taints[{at}]", taint.get("key") or ""
        yield from iter_invalid_errors(f"{path}.key", key, formats.validate_qualified_name(key))
        value, effect = taint.get("value") or "", taint.get("effect") or ""
        problems = formats.validate_label_value(value)
        if problems:
            yield invalid_value(f"{path}.value", value, ";".join(problems))
        yield from validate_required_enum(f"{path}.effect", effect, EFFECTS)
        if (key, effect) in seen:
            message = "taints must be unique by key and effect pair"
            internal = Obj({"Key": key, "Value": value, "Effect": effect, "TimeAdded": None})
            yield duplicate(path, internal)._replace(detail=message)
        seen.append((key, effect))


def _validate_node_resources(obj: Obj) -> Errors:
    status = obj.get("status") or EMPTY
    for part in ("capacity", "allocatable"):
        for name, value in (status.get(part) or EMPTY).items():
            yield from validate_resource_quantity(name, value, f"status.{part}.{name}")


def validate_pod_template(obj: Obj) -> Errors:
    """Validate a PodTemplate."""
    yield from validate_pod_template_spec(obj.get("template") or EMPTY, "template")


def validate_node_update(old: Obj, new: Obj) -> Errors:
    """Validate a Node update. The pod CIDRs and provider ID cannot change once they are set."""
    yield from _validate_node_resources(new)
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    for field, name in (("podCIDRs", "podCIDR"), ("providerID", "providerID")):
        if before.get(field) and before[field] != after.get(field):
            text = f'node updates may not change {name} except from "" to valid'
            yield not_allowed(f"spec.{field}", text)
    yield from _validate_node_taints(new)
    if before.get("externalID") != after.get("externalID"):
        yield not_allowed("spec.externalID", "may not be updated")


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    ("", "ConfigMap"): validate_config_map,
    ("", "LimitRange"): quotas.validate_limit_range,
    ("", "Namespace"): validate_namespace,
    ("", "Node"): validate_node,
    ("", "PersistentVolume"): storage.validate_persistent_volume,
    ("", "PersistentVolumeClaim"): claims.validate_persistent_volume_claim,
    ("", "PodTemplate"): validate_pod_template,
    ("", "ResourceQuota"): quotas.validate_resource_quota,
    ("", "Secret"): validate_secret,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    ("", "ConfigMap"): validate_config_map_update,
    ("", "Node"): validate_node_update,
    ("", "PersistentVolume"): storage.validate_persistent_volume_update,
    ("", "PersistentVolumeClaim"): claims.validate_persistent_volume_claim_update,
    ("", "ResourceQuota"): quotas.validate_resource_quota_update,
    ("", "Secret"): validate_secret_update,
}
