"""Validation of environment variables and downward API references.

A pod's own fields can be exposed to a container as variables or as files in a volume, and each
mechanism supports a different set of fields.

Upstream: ValidateEnv, ValidateEnvFrom and validateObjectFieldSelector in pkg/apis/core/validation.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from kubelab.api import quantity
from kubelab.api.fielderrors import invalid_value, required, unsupported
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_required_format,
)

ENV_FIELDS = (
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
    "spec.nodeName",
    "spec.serviceAccountName",
    "status.hostIP",
    "status.hostIPs",
    "status.podIP",
    "status.podIPs",
)
FILE_FIELDS = (
    "metadata.annotations",
    "metadata.labels",
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
)
_MAPS = ("metadata.annotations", "metadata.labels")
# All field paths that the downward API recognizes, including those that it does not expose.
_NAMED = (
    *FILE_FIELDS,
    *ENV_FIELDS,
    "spec.restartPolicy",
    "spec.schedulerName",
    "status.phase",
)
_RESOURCES = (
    "limits.cpu",
    "limits.ephemeral-storage",
    "limits.memory",
    "requests.cpu",
    "requests.ephemeral-storage",
    "requests.memory",
)
_HUGE = ("limits.hugepages-", "requests.hugepages-")
_SIZES = ("1", *(f"1{unit}" for unit in "kMGTPE"), *(f"1{unit}i" for unit in "KMGTPE"))
_ONE_OF = (
    "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or "
    "`fileKeyRef`"
)
_TOO_MANY = "may not have more than one field specified at a time"


def validate_env(held: Sequence[Any], field: str) -> Errors:
    """Validate a container's environment variables."""
    for index, variable in enumerate(held):
        path = f"{field}[{index}]"
        name = variable.get("name") or ""
        yield from validate_required_format(f"{path}.name", name, formats.check_env_var_name)
        source = variable.get("valueFrom")
        if source is not None:
            yield from _validate_env_var_value_from(
                source, variable.get("value") or "", f"{path}.valueFrom"
            )


def _validate_env_var_value_from(source: Any, value: str, path: str) -> Errors:
    source_count = 0
    for key in (
        "fieldRef",
        "resourceFieldRef",
        "configMapKeyRef",
        "secretKeyRef",
        "fileKeyRef",
    ):
        reference, inner = source.get(key), f"{path}.{key}"
        if reference is None:
            continue
        source_count += 1
        if key == "fieldRef":
            yield from validate_object_field_selector(reference, ENV_FIELDS, inner)
        elif key == "resourceFieldRef":
            yield from validate_resource_field_selector(reference, inner)
        elif key != "fileKeyRef":
            yield from _validate_key_selector(reference, inner)
    if not source_count:
        yield invalid_value(path, "", _ONE_OF)
    elif value:
        yield invalid_value(path, "", "may not be specified when `value` is not empty")
    elif source_count > 1:
        yield invalid_value(path, "", _TOO_MANY)


def _validate_key_selector(reference: Any, path: str) -> Errors:
    """Validate a reference to a key in a ConfigMap or Secret."""
    name, key = reference.get("name") or "", reference.get("key") or ""
    yield from iter_invalid_errors(f"{path}.name", name, formats.validate_dns1123_subdomain(name))
    yield from validate_required_format(f"{path}.key", key, formats.validate_config_map_key)


def validate_object_field_selector(held: Any, offered: Sequence[str], path: str) -> Errors:
    """Validate a reference to a field of the pod."""
    version, name = held.get("apiVersion") or "", held.get("fieldPath") or ""
    if not version:
        yield required(f"{path}.apiVersion")
        return
    if not name:
        yield required(f"{path}.fieldPath")
        return
    entry = re.fullmatch(r"(.+?)\['(.*)'\]", name, re.DOTALL)
    map_name, key = entry.groups() if entry else ("", "")
    problem = ""
    if version != "v1":
        problem = f"unsupported pod version: {version}"
    elif entry and map_name not in _MAPS:
        problem = f"field label does not support subscript: {name}"
    elif not entry and name not in _NAMED:
        problem = f"field label not supported: {name}"
    if problem:
        yield invalid_value(f"{path}.fieldPath", name, f"error converting fieldPath: {problem}")
    elif entry:
        key = key.lower() if map_name == "metadata.annotations" else key
        yield from iter_invalid_errors(path, key, formats.validate_qualified_name(key))
    elif name not in offered:
        yield unsupported(f"{path}.fieldPath", name, offered)


def validate_resource_field_selector(held: Any, path: str, in_volume: bool = False) -> Errors:
    """Validate a reference to a request or limit. In a volume, it must name the container."""
    name = held.get("resource") or ""
    if in_volume and not held.get("containerName"):
        yield required(f"{path}.containerName")
    elif not name:
        yield required(f"{path}.resource")
    elif name not in _RESOURCES and not name.startswith(_HUGE):
        yield unsupported(f"{path}.resource", name, _RESOURCES)
    divisor = held.get("divisor") or "0"
    if quantity.parse(divisor) == 0:
        return
    if name.endswith(".cpu"):
        if divisor not in ("1m", "1"):
            message = "only divisor's values 1m and 1 are supported with the cpu resource"
            yield invalid_value(f"{path}.divisor", name, message)
    elif divisor not in _SIZES and name:
        what = name.partition(".")[2]
        what = {"ephemeral-storage": "local ephemeral storage"}.get(what, what)
        what = "hugepages" if what.startswith("hugepages-") else what
        listed = ", ".join(_SIZES)
        message = f"only divisor's values {listed} are supported with the {what} resource"
        yield invalid_value(f"{path}.divisor", name, message)


def validate_env_from(held: Sequence[Any], field: str) -> Errors:
    """Validate the ConfigMaps and Secrets in a container's `envFrom`."""
    for index, source in enumerate(held):
        path = f"{field}[{index}]"
        prefix = source.get("prefix") or ""
        yield from iter_invalid_errors(f"{path}.prefix", prefix, formats.check_env_var_name(prefix))
        specified = [key for key in ("configMapRef", "secretRef") if source.get(key) is not None]
        for key in specified:
            name = source[key].get("name") or ""
            yield from validate_required_format(
                f"{path}.{key}.name", name, formats.validate_dns1123_subdomain
            )
        # Upstream reports these two errors on the list rather than on the item.
        if not specified:
            yield invalid_value(field, "", "must specify one of: `configMapRef` or `secretRef`")
        elif len(specified) > 1:
            yield invalid_value(field, "", _TOO_MANY)
