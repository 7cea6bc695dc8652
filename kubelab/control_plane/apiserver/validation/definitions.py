"""Validation of CustomResourceDefinitions: names, versions and conversion.

If all versions share a schema, subresources or printer columns, errors use the top-level path, such
as `spec.validation`, as they do in Kubernetes. The schemas themselves are validated in
`schemas.py`.

Upstream: k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any

from kubelab.api.fielderrors import FieldError, invalid_value, not_allowed, required
from kubelab.control_plane.apiserver.validation import admission, formats, internal_form, schemas
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_required_enum,
)
from kubelab.sim.tree import EMPTY, Obj

_LABEL = re.compile(r"[a-z]([-a-z0-9]*[a-z0-9])?")
_LABEL_WORDS = (
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an "
    "alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', "
    "regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"
)
_APPROVAL = "api-approved.kubernetes.io"
_COLUMN_TYPES = ("boolean", "date", "integer", "number", "string")
_COLUMN_FORMATS = ("byte", "date", "date-time", "double", "float", "int32", "int64", "password")
_GONE = (
    "missing from spec.versions; {0} was previously a storage version, and must remain in "
    "spec.versions until a storage migration ensures no data remains persisted in {0} and removes "
    "{0} from status.storedVersions"
)
_SIMPLE = "must be a simple json path starting with ."


def check_dns1035_label(name: str) -> tuple[str, ...]:
    """Return the reasons why a name is not a valid RFC 1035 label."""
    if len(name) > 63:
        return (formats.build_max_length_error(63),)
    return () if _LABEL.fullmatch(name) else (_LABEL_WORDS,)


def validate_crd(obj: Obj, old: Obj = EMPTY) -> Errors:
    """Validate a CustomResourceDefinition. For an update, `old` is the previous version."""
    spec = obj.get("spec") or EMPTY
    metadata = obj.get("metadata") or EMPTY
    names, group = spec.get("names") or EMPTY, spec.get("group") or ""
    name = metadata.get("name") or ""
    if not old and name != f"{names.get('plural') or ''}.{group}":
        yield invalid_value("metadata.name", name, 'must be spec.names.plural+"."+spec.group')
    yield from _validate_crd_spec(spec, group, names)
    if re.search(r"(^|\.)(k8s|kubernetes)\.io$", group):
        yield from _validate_api_approval(metadata.get("annotations") or EMPTY, old)
    if spec.get("preserveUnknownFields"):
        text = (
            "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
            "spec.versions[*].schema instead"
        )
        yield invalid_value("spec.preserveUnknownFields", True, text)


def _validate_api_approval(notes: Any, old: Any) -> Errors:
    """Require the API approval annotation for a group that belongs to Kubernetes."""
    approval, field = notes.get(_APPROVAL) or "", f"metadata.annotations[{_APPROVAL}]"
    if (
        old
        and ((old.get("metadata") or EMPTY).get("annotations") or EMPTY).get(_APPROVAL) == approval
    ):
        return
    if not approval:
        text = (
            f'protected groups must have approval annotation "{_APPROVAL}", see '
            "https://github.com/kubernetes/enhancements/pull/1111"
        )
        yield required(field, text)
    elif not approval.startswith("unapproved") and not re.match(r"https?://[^/]+", approval):
        text = (
            f'protected groups must have approval annotation "{_APPROVAL}" with either a URL or a '
            'reason starting with "unapproved", see '
            "https://github.com/kubernetes/enhancements/pull/1111"
        )
        yield invalid_value(field, approval, text)


def validate_crd_create(obj: Obj) -> Errors:
    """Validate a new CRD, whose storedVersions the strategy has already set."""
    yield from validate_crd(obj)
    yield from _validate_stored_versions(obj)


def _validate_crd_spec(spec: Any, group: str, names: Any) -> Errors:
    if not group:
        yield required("spec.group")
    elif formats.validate_dns1123_subdomain(group):
        yield from iter_invalid_errors(
            "spec.group", group, formats.validate_dns1123_subdomain(group)
        )
    elif "." not in group:
        yield invalid_value("spec.group", group, "should be a domain with at least one dot")
    yield from validate_required_enum("spec.scope", spec.get("scope"), ("Cluster", "Namespaced"))
    versions: Any = spec.get("versions") or ()
    for index, version in enumerate(versions):
        if (version.get("schema") or EMPTY).get("openAPIV3Schema") is None:
            yield required(f"spec.versions[{index}].schema.openAPIV3Schema")
    version_names = [version.get("name") or "" for version in versions]
    shared = _find_shared_fields(versions)
    # The first version's name is also validated as the legacy `spec.version` field.
    yield from (
        iter_invalid_errors("spec.version", version_names[0], check_dns1035_label(version_names[0]))
        if version_names
        else ()
    )
    for index, version in enumerate(versions):
        yield from iter_invalid_errors(
            f"spec.versions[{index}].name",
            version_names[index],
            check_dns1035_label(version_names[index]),
        )
        yield from _validate_deprecation_warning(
            version, f"spec.versions[{index}].deprecationWarning"
        )
        for key, (_, validator) in _PARTS.items():
            if key not in shared and version.get(key):
                yield from validator(
                    version[key], f"spec.versions[{index}].{key}", _has_status([version])
                )
    if len(set(version_names)) != len(version_names):
        yield invalid_value(
            "spec.versions", _to_internal_versions(versions), "must contain unique version names"
        )
    if sum(1 for version in versions if version.get("storage")) != 1:
        message = "must have exactly one version marked as storage version"
        yield invalid_value("spec.versions", _to_internal_versions(versions), message)
    yield from _validate_names(names)
    for key, (path, validator) in _PARTS.items():
        if key in shared and versions[0].get(key):
            yield from validator(versions[0][key], path, _has_status(versions))
    if spec.get("conversion"):
        yield from _validate_conversion(spec["conversion"])


def _to_internal_versions(versions: Any) -> Any:
    """Convert versions to their internal form, without the fields that they all share."""
    beside = dict.fromkeys(_find_shared_fields(versions))
    return [
        internal_form.convert_crd_version({**version, **beside}) for version in versions
    ] or None


def _has_status(versions: Any) -> bool:
    return any((v.get("subresources") or EMPTY).get("status") is not None for v in versions)


def _find_shared_fields(versions: Any) -> list[str]:
    """Return the fields that are identical in all versions, which are validated only once."""
    return [
        key
        for key in _PARTS
        if versions and all(version.get(key) == versions[0].get(key) for version in versions)
    ]


def _validate_deprecation_warning(version: Any, path: str) -> Errors:
    warning = version.get("deprecationWarning")
    if warning is None:
        return
    if not version.get("deprecated"):
        yield invalid_value(path, warning, "can only be set for deprecated versions")
        return
    if len(warning) > 256:
        yield invalid_value(path, warning, "must be <= 256 characters long")
    if not warning:
        yield invalid_value(path, warning, "must not be an empty string")
    odd = next((index for index, sign in enumerate(warning) if not sign.isprintable()), None)
    if odd is not None:
        text = (
            "must only contain printable UTF-8 characters; non-printable character found at index "
            f"{odd}"
        )
        yield invalid_value(path, warning, text)


def _validate_conversion(conversion: Any) -> Errors:
    """Validate the conversion settings. Errors use the field paths of the legacy API."""
    path, hook = "spec.conversion", conversion.get("webhook")
    yield from validate_required_enum(
        f"{path}.strategy", conversion.get("strategy"), ("None", "Webhook")
    )
    if conversion.get("strategy") != "Webhook":
        for key, field in (
            ("clientConfig", "webhookClientConfig"),
            ("conversionReviewVersions", "conversionReviewVersions"),
        ):
            if (hook or EMPTY).get(key):
                text = "should not be set when strategy is not set to Webhook"
                yield not_allowed(f"{path}.{field}", text)
        return
    client, place = (hook or EMPTY).get("clientConfig"), f"{path}.webhookClientConfig"
    if client is None:
        yield required(place, "required when strategy is set to Webhook")
    else:
        yield from admission.validate_client_config(client, place)
    place = f"{path}.conversionReviewVersions"
    versions = (hook or EMPTY).get("conversionReviewVersions") or ()
    if not versions:
        yield required(place)
        return
    for index, version in enumerate(versions):
        if version in versions[:index]:
            yield invalid_value(f"{place}[{index}]", version, "duplicate version")
        else:
            yield from iter_invalid_errors(
                f"{place}[{index}]", version, check_dns1035_label(version)
            )
    if not any(version in ("v1", "v1beta1") for version in versions):
        yield invalid_value(place, versions, "must include at least one of v1, v1beta1")


def _validate_names(names: Any) -> Errors:
    for key in ("plural", "singular", "kind", "listKind"):
        name = names.get(key) or ""
        if not name:
            yield required(f"spec.names.{key}")
            continue
        if key in ("kind", "listKind"):
            for text in check_dns1035_label(name.lower()):
                message = f"may have mixed case, but should otherwise match: {text}"
                yield invalid_value(f"spec.names.{key}", name, message)
        else:
            yield from iter_invalid_errors(f"spec.names.{key}", name, check_dns1035_label(name))
    for key in ("shortNames", "categories"):
        for index, word in enumerate(names.get(key) or ()):
            yield from iter_invalid_errors(
                f"spec.names.{key}[{index}]", word, check_dns1035_label(word)
            )
    if names.get("kind") and names.get("kind") == names.get("listKind"):
        text = "kind and listKind may not be the same"
        yield invalid_value("spec.names.listKind", names["listKind"], text)


def _validate_subresources(subresources: Any, path: str, status: bool) -> Errors:
    scale = subresources.get("scale")
    if scale is None:
        return
    for key, roots, words in (
        ("specReplicasPath", (".spec.",), ".spec"),
        ("statusReplicasPath", (".status.",), ".status"),
        ("labelSelectorPath", (".spec.", ".status."), "either .spec or .status"),
    ):
        value = scale.get(key) or ""
        if not value and key != "labelSelectorPath":
            yield required(f"{path}.scale.{key}")
        elif value and not value.startswith("."):
            yield invalid_value(f"{path}.scale.{key}", value, _SIMPLE)
        elif value and not value.startswith(roots):
            yield invalid_value(
                f"{path}.scale.{key}", value, f"should be a json path under {words}"
            )


def _validate_printer_columns(columns: Any, path: str, status: bool) -> Errors:
    for index, column in enumerate(columns):
        if not column.get("name"):
            yield required(f"{path}[{index}].name")
        text = f"must be one of {','.join(_COLUMN_TYPES)}"
        if not column.get("type"):
            yield required(f"{path}[{index}].type", text)
        elif column["type"] not in _COLUMN_TYPES:
            yield invalid_value(f"{path}[{index}].type", column["type"], text)
        if column.get("format") and column["format"] not in _COLUMN_FORMATS:
            text = f"must be one of {','.join(_COLUMN_FORMATS)}"
            yield invalid_value(f"{path}[{index}].format", column["format"], text)
        if not column.get("jsonPath"):
            yield required(f"{path}[{index}].JSONPath")
        elif not column["jsonPath"].startswith("."):
            yield invalid_value(f"{path}[{index}].JSONPath", column["jsonPath"], _SIMPLE)


def _validate_version_schema(schema: Any, path: str, status: bool) -> Errors:
    return schemas.validate_crd_schema(schema, path, status=status)


# Per-version fields, each with its path when all versions share it, and its validator.
_PARTS: dict[str, tuple[str, Callable[[Any, str, bool], Errors]]] = {
    "schema": ("spec.validation", _validate_version_schema),
    "subresources": ("spec.subresources", _validate_subresources),
    "additionalPrinterColumns": ("spec.additionalPrinterColumns", _validate_printer_columns),
}


def validate_crd_update(old: Obj, new: Obj) -> Errors:
    """Validate a CRD update.

    The group and plural are immutable, as are the kind and scope once the CRD is established.
    """
    if old.get("spec") is new.get("spec"):
        return
    yield from validate_crd(new, old)
    before, after = old.get("spec") or EMPTY, new.get("spec") or EMPTY
    old_names, new_names = (part.get("names") or EMPTY for part in (before, after))
    conditions = (old.get("status") or EMPTY).get("conditions") or ()
    if any(c.get("type") == "Established" and c.get("status") == "True" for c in conditions):
        if before.get("scope") != after.get("scope"):
            yield invalid_value("spec.scope", after.get("scope"), formats.IMMUTABLE)
        if old_names.get("kind") != new_names.get("kind"):
            yield invalid_value("spec.names.kind", new_names.get("kind"), formats.IMMUTABLE)
    if before.get("group") != after.get("group"):
        yield invalid_value("spec.group", after.get("group"), formats.IMMUTABLE)
    if old_names.get("plural") != new_names.get("plural"):
        yield invalid_value("spec.names.plural", new_names.get("plural"), formats.IMMUTABLE)
    yield from _validate_stored_versions(new)


def _validate_stored_versions(new: Obj) -> Iterator[FieldError]:
    """Validate that storedVersions includes the storage version and only existing versions."""
    versions = (new.get("spec") or EMPTY).get("versions") or ()
    stored, path = (new.get("status") or EMPTY).get("storedVersions") or (), "status.storedVersions"
    if not stored:
        yield invalid_value(path, None, "must have at least one stored version")
        return
    for version in versions:
        if version.get("storage") and version.get("name") not in stored:
            yield invalid_value(
                path, stored, f"must have the storage version {version.get('name')}"
            )
    present = [version.get("name") for version in versions]
    for index, name in enumerate(stored):
        if name not in present:
            yield invalid_value(f"{path}[{index}]", name, _GONE.format(name))
