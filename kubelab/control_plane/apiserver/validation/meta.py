"""Validation of object metadata, labels and selectors.

Upstream: k8s.io/apimachinery/pkg/api/validation/objectmeta.go and pkg/apis/meta/v1/validation.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from kubelab.api.fielderrors import (
    FieldError,
    invalid_value,
    not_allowed,
    required,
    too_long,
    unsupported,
)
from kubelab.api.kinds import CustomKind, Kind
from kubelab.control_plane.apiserver.validation import formats
from kubelab.sim.tree import EMPTY, Obj, get, memoize_by_identity

Errors = Iterator[FieldError]
NameChecker = Callable[[str], tuple[str, ...]]

_ANNOTATIONS_LIMIT_BYTES = 256 * 1024
# Groups whose finalizers do not need a domain prefix.
_EXTENSIONS = ("apiextensions.k8s.io", "apiregistration.k8s.io")
_DEPENDENTS = ("orphan", "foregroundDeletion")
_FINALIZERS = ("kubernetes", *_DEPENDENTS)
# Kinds that are too short-lived to own other objects.
_NO_OWNERS = (("v1", "Event"),)
_PATH_NAMES = (
    "Role",
    "ClusterRole",
    "RoleBinding",
    "ClusterRoleBinding",
    "APIService",
    "CertificateSigningRequest",
)
_LABEL_NAMES = ("Namespace", "Service", "StatefulSet")


def iter_invalid_errors(field: str, value: Any, messages: Iterable[str]) -> Errors:
    """Yield an Invalid error for each message about a value."""
    for message in messages:
        yield invalid_value(field, value, message)


def validate_required_enum(
    field: str, value: Any, allowed: Collection[str], detail: str = ""
) -> Errors:
    """Require one of the allowed values. `detail` explains the error for a missing value."""
    if not value:
        yield required(field, detail)
    elif value not in allowed:
        yield unsupported(field, value, allowed)


def validate_required_format(
    field: str, value: Any, check: Callable[[Any], Iterable[str]]
) -> Errors:
    """Require a value in the format that `check` accepts."""
    if not value:
        yield required(field)
    else:
        yield from iter_invalid_errors(field, value, check(value))


def sort_string_map(held: Mapping[str, str] | None) -> Obj | None:
    """Sort a map by key, which is how Go prints it in an error message."""
    return None if held is None else Obj(sorted(held.items()))


def validate_non_negative(value: Any, field: str) -> Errors:
    """Validate that a number, if set, is not negative."""
    if value is not None and value < 0:
        yield invalid_value(field, value, formats.NOT_NEGATIVE)


def check_cron_job_name(name: str) -> tuple[str, ...]:
    """Check a CronJob's name, leaving room for the 11 characters that its Jobs add."""
    return formats.validate_dns1123_subdomain(name) or (
        (formats.build_max_length_error(52),) if len(name) > 52 else ()
    )


def get_name_checker(kind: Kind) -> NameChecker:
    """Return the function that checks the names of a kind."""
    if isinstance(kind, CustomKind):
        return formats.validate_dns1123_subdomain
    if kind.kind in _LABEL_NAMES:
        return formats.validate_dns1123_label
    if kind.kind in _PATH_NAMES or kind.kind == "ClusterTrustBundle":
        return formats.check_path_segment
    return check_cron_job_name if kind.kind == "CronJob" else formats.validate_dns1123_subdomain


def validate_object_meta(kind: Kind, obj: Obj) -> Errors:
    """Validate the metadata of a new object."""
    meta = obj.get("metadata") or EMPTY
    form = get_name_checker(kind)
    prefix, name = meta.get("generateName") or "", meta.get("name") or ""
    if prefix:
        # A prefix may end with a dash, because a suffix will be appended.
        probe = f"{prefix[:-2]}a" if len(prefix) > 1 and prefix.endswith("-") else prefix
        yield from iter_invalid_errors("metadata.generateName", prefix, form(probe))
    if not name:
        yield required("metadata.name", "name or generateName is required")
    elif kind.built_in_name not in ("ClusterTrustBundle", "CustomResourceDefinition", "IPAddress"):
        yield from iter_invalid_errors("metadata.name", name, form(name))
    namespace = meta.get("namespace") or ""
    if kind.namespaced:
        if not namespace:
            yield required("metadata.namespace")
        yield from iter_invalid_errors(
            "metadata.namespace", namespace, formats.validate_dns1123_label(namespace)
        )
    elif namespace:
        yield not_allowed("metadata.namespace", "not allowed on this type")
    yield from _validate_common_metadata(kind, meta)


def _validate_common_metadata(kind: Kind, meta: Any) -> Errors:
    label_map, references = meta.get("labels"), meta.get("ownerReferences")
    # These checks are cached, because pods with the same owner share these values.
    if label_map and not _are_valid_labels(label_map):
        yield from validate_labels(label_map, "metadata.labels")
    yield from validate_annotations(meta.get("annotations"), "metadata.annotations")
    if references and not _are_valid_owners(references):
        yield from validate_owner_references(references)
    if meta.get("finalizers"):
        yield from _validate_finalizers(kind, meta["finalizers"])


def _validate_finalizers(kind: Kind, names: Sequence[str]) -> Errors:
    """Validate an object's finalizer names, and reject conflicting propagation finalizers."""
    field = "metadata.finalizers"
    for name in names:
        yield from iter_invalid_errors(field, name, formats.validate_qualified_name(name))
    if all(name in names for name in _DEPENDENTS):
        yield invalid_value(
            field, names, f"finalizer {' and '.join(_DEPENDENTS)} cannot be both set"
        )
    if not isinstance(kind, CustomKind) and kind.group not in _EXTENSIONS:
        for index, name in enumerate(names):
            yield from validate_finalizer_name(name, f"{field}[{index}]")


def validate_finalizer_name(name: str, field: str) -> Errors:
    """Validate that a finalizer is either a standard one or has a domain prefix."""
    if "/" not in name and name not in _FINALIZERS:
        message = "name is neither a standard finalizer name nor is it fully qualified"
        yield invalid_value(field, name, message)


def validate_object_meta_update(kind: Kind, old: Obj, new: Obj) -> Errors:
    """Validate an update to an object's metadata."""
    before, after = old["metadata"], new["metadata"]
    if before is after:
        return
    errors = list(_validate_metadata_change(kind, before, after))
    # Upstream validates metadata in both the registry and the strategy, so errors appear twice.
    yield from errors
    yield from errors


def _validate_metadata_change(kind: Kind, before: Any, after: Any) -> Errors:
    if before.get("deletionTimestamp"):
        old_finalizers = before.get("finalizers") or ()
        added = [name for name in after.get("finalizers") or () if name not in old_finalizers]
        if added:
            listed = ", ".join(f'"{name}"' for name in added)
            yield not_allowed(
                "metadata.finalizers",
                "no new finalizers can be added if the object is being deleted, "
                f"found new finalizers []string{{{listed}}}",
            )
    yield from _validate_common_metadata(kind, after)


def validate_labels(held: Mapping[str, str] | None, field: str) -> Errors:
    """Validate the keys and values of a label map."""
    if not held:
        return
    for key in sorted(held):
        yield from iter_invalid_errors(field, key, formats.validate_qualified_name(key))
        yield from iter_invalid_errors(field, held[key], formats.validate_label_value(held[key]))


def validate_annotations(held: Mapping[str, str] | None, field: str) -> Errors:
    """Validate the keys and total size of an annotation map."""
    if not held:
        return
    for key in sorted(held):
        yield from iter_invalid_errors(field, key, formats.validate_qualified_name(key.lower()))
    size = sum(len(key.encode()) + len(value.encode()) for key, value in held.items())
    if size > _ANNOTATIONS_LIMIT_BYTES:
        yield too_long(field, _ANNOTATIONS_LIMIT_BYTES)


def validate_owner_references(references: Sequence[Any]) -> Errors:
    """Validate owner references. At most one of them can be the controller."""
    field = "metadata.ownerReferences"
    controller = None
    for reference in references:
        version = reference.get("apiVersion") or ""
        if not version or version.count("/") > 1:
            yield invalid_value(f"{field}.apiVersion", version, "version must not be empty")
        for key in ("kind", "name", "uid"):
            if not reference.get(key):
                yield invalid_value(f"{field}.{key}", reference.get(key) or "", "must not be empty")
        if (version, reference.get("kind")) in _NO_OWNERS:
            message = f"/{version}, Kind={reference['kind']} is disallowed from being an owner"
            yield invalid_value(field, reference, message)
        if reference.get("controller"):
            if controller is not None:
                first = f"{controller['kind']}/{controller['name']}"
                second = f"{reference['kind']}/{reference['name']}"
                yield invalid_value(
                    field,
                    references,
                    "Only one reference can have Controller set to true. "
                    f'Found "true" in references for {first} and {second}',
                )
            controller = reference


_are_valid_labels = memoize_by_identity(
    lambda held: not any(True for _ in validate_labels(held, ""))
)
_are_valid_owners = memoize_by_identity(
    lambda references: not any(True for _ in validate_owner_references(references))
)


def validate_label_selector(held: Any, field: str) -> Errors:
    """Validate a LabelSelector."""
    if held is None:
        return
    yield from validate_labels(held.get("matchLabels"), f"{field}.matchLabels")
    for index, item in enumerate(held.get("matchExpressions") or ()):
        yield from _validate_selector_requirement(item, f"{field}.matchExpressions[{index}]")


def _validate_selector_requirement(item: Any, field: str) -> Errors:
    operator, values = item.get("operator") or "", item.get("values") or ()
    if operator in ("In", "NotIn"):
        if not values:
            message = "must be specified when `operator` is 'In' or 'NotIn'"
            yield required(f"{field}.values", message)
    elif operator in ("Exists", "DoesNotExist"):
        if values:
            message = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
            yield not_allowed(f"{field}.values", message)
    else:
        yield invalid_value(f"{field}.operator", operator, "not a valid selector operator")
    key = item.get("key") or ""
    yield from iter_invalid_errors(f"{field}.key", key, formats.validate_qualified_name(key))
    for index, value in enumerate(values):
        yield from iter_invalid_errors(
            f"{field}.values[{index}]", value, formats.validate_label_value(value)
        )


def validate_immutable_field(old: Any, new: Any, field: str) -> Errors:
    """Validate that an update does not change a field."""
    path = field.split(".")
    before, after = get(old, *path), get(new, *path)
    if before != after:
        yield invalid_value(field, after, formats.IMMUTABLE)
