"""Validate custom resources against their structural schema.

The messages match the OpenAPI validator that Kubernetes uses, as in `spec.size in body should be
less than or equal to 5`. Updates are ratcheted: unchanged values are not validated again, so a
stricter schema does not block updates to existing objects.

Invariant: CEL rules run only if the object is structurally valid, because they rely on its
structure.

Upstream: k8s.io/kube-openapi/pkg/validation/validate and
k8s.io/apiextensions-apiserver/pkg/registry/customresource (strategy, ratcheting).
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from kubelab.api import fielderrors, quantity
from kubelab.api.fielderrors import FieldError
from kubelab.api.formats.durations import parse_go, parse_time
from kubelab.api.kinds import CustomKind
from kubelab.api.regexp.machine import RegexpError, compile_regexp
from kubelab.control_plane.apiserver.schemas import cel_rules
from kubelab.control_plane.apiserver.schemas.structural import EMBEDDED
from kubelab.sim.tree import EMPTY, NOTHING, Obj, get

INT_OR_STRING = "x-kubernetes-int-or-string"
LIST_TYPE = "x-kubernetes-list-type"
BLOCKING = (
    "FieldValueNotSupported",
    "FieldValueRequired",
    "FieldValueTooLong",
    "FieldValueTooMany",
    "FieldValueTypeInvalid",
)
UNCHECKED = FieldError(
    "FieldValueInvalid",
    "<nil>",
    None,
    "some validation rules were not checked because the object was invalid; correct the existing "
    "errors to complete validation",
)
Errors = Iterator[FieldError]


def validate(kind: CustomKind, obj: Obj, old: Obj | None = None) -> list[FieldError]:
    """Validate a custom resource. For an update, `old` is the previous version."""
    errors = list(_validate_structure(kind.schema, obj, old))
    if cel_rules.has_rules(kind.schema):
        if any(error.reason in BLOCKING for error in errors):
            errors.append(UNCHECKED)
        else:
            errors += cel_rules.validate_rules(kind.schema, obj, old)
    return errors + list(_validate_scale_paths(kind, obj))


def get_ratcheting_warnings(kind: CustomKind, obj: Obj, old: Obj) -> list[str]:
    """Return warnings for the CEL rules that an update's unchanged fields violate."""
    if not cel_rules.has_rules(kind.schema):
        return []
    if any(error.reason in BLOCKING for error in _validate_structure(kind.schema, obj, old)):
        return []
    return [str(problem) for problem in cel_rules.find_ratcheted_errors(kind.schema, obj, old)]


def _validate_scale_paths(kind: CustomKind, obj: Obj) -> Errors:
    """Validate the replica counts at the paths of the scale subresource."""
    for key in ("specReplicasPath", "statusReplicasPath"):
        path = str(kind.scale.get(key) or "")
        replicas = get(obj, *path.split(".")[1:]) if path else None
        if isinstance(replicas, str):
            text = f"{path} accessor error: {replicas} is of the type string, expected int64"
            yield fielderrors.invalid_value(path, 0, text)
        elif isinstance(replicas, int) and replicas < 0:
            yield fielderrors.invalid_value(path, replicas, "should be a non-negative integer")


def validate_value(schema: Any, value: Any, path: str) -> list[FieldError]:
    """Validate a single value against a schema."""
    return list(_validate_node(schema, value, None, path))


def _validate_structure(schema: Any, obj: Obj, old: Obj | None) -> Errors:
    yield from _validate_node(schema, obj, old, "", top=True)
    yield from _validate_embedded_resources(schema, obj, "")
    if old is None or not list(_validate_list_types(schema, old, "")):
        yield from _validate_list_types(schema, obj, "")


def _validate_node(schema: Any, value: Any, old: Any, path: str, *, top: bool = False) -> Errors:
    if old is not None and value == old:
        return
    problem = _validate_type(schema, value, path)
    if problem is not None:
        yield problem
        return
    if value is None:
        return
    yield from _validate_combinators(schema, value, path)
    if isinstance(value, bool):
        pass
    elif isinstance(value, str):
        yield from _validate_string(schema, value, path)
    elif isinstance(value, (int, float)):
        yield from _validate_number(schema, value, path)
    elif isinstance(value, list):
        yield from _validate_array(schema, value, old, path)
    elif isinstance(value, dict):
        yield from _validate_object(schema, value, old, path, top)
    allowed = schema.get("enum")
    if allowed and value not in allowed:
        yield fielderrors.unsupported(path, value, [str(item) for item in allowed])


def get_json_type(value: Any) -> str:
    """Return the JSON Schema type of a value."""
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "boolean"
    if isinstance(value, int) or (isinstance(value, float) and value.is_integer()):
        return "integer"
    if isinstance(value, float):
        return "number"
    return {str: "string", dict: "object", list: "array"}[
        str if isinstance(value, str) else dict if isinstance(value, dict) else list
    ]


def _validate_type(schema: Any, value: Any, path: str) -> FieldError | None:
    declared = schema.get("type")
    wanted = ["integer", "string"] if schema.get(INT_OR_STRING) else [declared] if declared else []
    actual = get_json_type(value)
    if not wanted or actual in wanted or (actual == "integer" and "number" in wanted):
        return None
    if actual == "null" and schema.get("nullable"):
        return None
    text = f'{path} in body must be of type {",".join(wanted)}: "{actual}"'
    return FieldError("FieldValueTypeInvalid", path, actual, text)


def _validate_string(schema: Any, value: str, path: str) -> Errors:
    maximum, minimum = schema.get("maxLength"), schema.get("minLength")
    if maximum is not None and len(value) > maximum:
        yield fielderrors.too_long(path, maximum)
    elif minimum is not None and len(value) < minimum:
        yield fielderrors.invalid_value(
            path, value, f"{path} in body should be at least {minimum} chars long"
        )
    elif schema.get("pattern") and not _matches_pattern(schema["pattern"], value):
        yield fielderrors.invalid_value(
            path, value, f"{path} in body should match '{schema['pattern']}'"
        )
    form = schema.get("format")
    if form and not _has_format(form, value):
        text = f'{path} in body must be of type {form}: "{value}"'
        yield FieldError("FieldValueTypeInvalid", path, value, text)


def _matches_pattern(pattern: str, value: str) -> bool:
    """Check whether a string matches a pattern. An invalid pattern matches everything."""
    try:
        return compile_regexp(pattern).matches(value)
    except RegexpError:
        return True


_FORMATS = {
    "ipv4": r"(\d{1,3}\.){3}\d{1,3}",
    "ipv6": r"[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*",
    "uuid": r"[0-9a-fA-F]{8}(-?[0-9a-fA-F]{4}){3}-?[0-9a-fA-F]{12}",
    "date": r"\d{4}-\d\d-\d\d",
    "email": r"[^@\s]+@[^@\s]+",
    "uri": r"[a-zA-Z][\w+.-]*:.+",
    "hostname": r"[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?",
    "byte": r"[A-Za-z0-9+/=\s]*",
    "cidr": r"[0-9a-fA-F:.]+/\d{1,3}",
    "mac": r"([0-9A-Fa-f]{2}[:-]){5}[0-9A-Fa-f]{2}",
}


def _has_format(form: str, value: str) -> bool:
    if form in ("date-time", "datetime"):
        return parse_time(value) is not None
    if parse := {"quantity": quantity.parse, "duration": parse_go}.get(form):
        try:
            parse(value)
        except (quantity.QuantityError, ValueError):
            return False
        return True
    pattern = _FORMATS.get(form)
    return pattern is None or re.fullmatch(pattern, value) is not None


def _validate_number(schema: Any, value: float, path: str) -> Errors:
    maximum, minimum = schema.get("maximum"), schema.get("minimum")
    if maximum is not None:
        strict = schema.get("exclusiveMaximum")
        if value > maximum or (strict and value == maximum):
            word = "less than" if strict else "less than or equal to"
            yield fielderrors.invalid_value(
                path, value, f"{path} in body should be {word} {_format_go_number(maximum)}"
            )
    if minimum is not None:
        strict = schema.get("exclusiveMinimum")
        if value < minimum or (strict and value == minimum):
            word = "greater than" if strict else "greater than or equal to"
            yield fielderrors.invalid_value(
                path, value, f"{path} in body should be {word} {_format_go_number(minimum)}"
            )
    step = schema.get("multipleOf")
    if step and value % step:
        yield fielderrors.invalid_value(
            path, value, f"{path} in body should be a multiple of {_format_go_number(step)}"
        )


def _format_go_number(number: float) -> str:
    return str(int(number)) if float(number).is_integer() else str(number)


def _validate_array(schema: Any, value: list[Any], old: Any, path: str) -> Errors:
    maximum, minimum = schema.get("maxItems"), schema.get("minItems")
    if minimum is not None and len(value) < minimum:
        yield fielderrors.invalid_value(
            path, len(value), f"{path} in body should have at least {minimum} items"
        )
    if maximum is not None and len(value) > maximum:
        yield fielderrors.too_many(path, len(value), maximum)
    inner = schema.get("items")
    if isinstance(inner, dict):
        before = _index_map_list(schema, old)
        for at, item in enumerate(value):
            old_item = before.get(_map_list_key(schema, item)) if before else None
            yield from _validate_node(inner, item, old_item, f"{path}[{at}]")


def _map_list_key(schema: Any, item: Any) -> str:
    keys = schema.get("x-kubernetes-list-map-keys") or NOTHING
    if not isinstance(item, dict):
        return ""
    properties = (schema.get("items") or EMPTY).get("properties") or EMPTY
    values = [item.get(k, (properties.get(k) or EMPTY).get("default")) for k in keys]
    return repr(values)


def _index_map_list(schema: Any, old: Any) -> dict[str, Any]:
    """Index the items of an old map-type list by their keys."""
    if not isinstance(old, list) or schema.get(LIST_TYPE) != "map":
        return {}
    return {_map_list_key(schema, item): item for item in old}


def _validate_object(schema: Any, value: dict[str, Any], old: Any, path: str, top: bool) -> Errors:
    maximum, minimum = schema.get("maxProperties"), schema.get("minProperties")
    if minimum is not None and len(value) < minimum:
        yield fielderrors.invalid_value(
            path, len(value), f"{path} in body should have at least {minimum} properties"
        )
    if maximum is not None and len(value) > maximum:
        yield fielderrors.too_many(path, len(value), maximum)
    before = old if isinstance(old, dict) else EMPTY
    properties = schema.get("properties") or EMPTY
    extra = schema.get("additionalProperties")
    for key, inner in properties.items():
        if key in value and not (top and key == "metadata"):
            below = f"{path}.{key}" if path else key
            yield from _validate_node(inner, value[key], before.get(key), below)
    if isinstance(extra, dict):
        for key, item in value.items():
            if key not in properties:
                yield from _validate_node(
                    extra, item, before.get(key), f"{path}.{key}" if path else key
                )
    for key in schema.get("required") or NOTHING:
        if key not in value:
            yield fielderrors.required(f"{path}.{key}" if path else key)


def _validate_combinators(schema: Any, value: Any, path: str) -> Errors:
    """Validate the `allOf`, `anyOf`, `oneOf` and `not` keywords."""

    def is_valid(inner: Any) -> bool:
        return not list(_validate_node(inner, value, None, path))

    def build_error(text: str) -> FieldError:
        return FieldError("FieldValueInvalid", "<nil>", "", f'"{path}" must {text}')

    any_of = schema.get("anyOf")
    if any_of and not schema.get(INT_OR_STRING) and not any(is_valid(inner) for inner in any_of):
        yield build_error("validate at least one schema (anyOf)")
        yield from _find_closest_errors(any_of, value, path)
    one_of = schema.get("oneOf")
    if one_of:
        count = sum(1 for inner in one_of if is_valid(inner))
        if not count:
            yield build_error("validate one and only one schema (oneOf). Found none valid")
            yield from _find_closest_errors(one_of, value, path)
        elif count > 1:
            text = f"validate one and only one schema (oneOf). Found {count} valid alternatives"
            yield build_error(text)
    all_of = schema.get("allOf")
    if all_of and not schema.get(INT_OR_STRING):
        errors = [error for inner in all_of for error in _validate_node(inner, value, None, path)]
        if errors:
            yield from errors
            yield build_error("validate all the schemas (allOf)")
    if schema.get("not") is not None and is_valid(schema["not"]):
        yield build_error("not validate the schema (not)")


def _find_closest_errors(choices: Any, value: Any, path: str) -> list[FieldError]:
    """Return the errors of the alternative that has the fewest."""
    return min((list(_validate_node(inner, value, None, path)) for inner in choices), key=len)


def _validate_embedded_resources(schema: Any, value: Any, path: str) -> Errors:
    """Require an apiVersion and a kind in each embedded resource."""
    if isinstance(value, list):
        for at, item in enumerate(value):
            yield from _validate_embedded_resources(
                schema.get("items") or EMPTY, item, f"{path}[{at}]"
            )
    if not isinstance(value, dict):
        return
    if path and schema.get(EMBEDDED):
        for key in ("apiVersion", "kind"):
            if not value.get(key):
                yield fielderrors.required(f"{path}.{key}", "must not be empty")
    properties = schema.get("properties") or EMPTY
    extra = schema.get("additionalProperties")
    for key, item in value.items():
        inner = properties.get(key, extra)
        if isinstance(inner, dict):
            yield from _validate_embedded_resources(inner, item, f"{path}.{key}" if path else key)


def _validate_list_types(schema: Any, value: Any, path: str) -> Errors:
    """Reject duplicate items in lists of type set or map."""
    if isinstance(value, list):
        kind = schema.get(LIST_TYPE)
        seen: list[Any] = []
        for at, item in enumerate(value):
            if kind == "set" or (kind == "map" and isinstance(item, dict)):
                keys = schema.get("x-kubernetes-list-map-keys") or NOTHING
                identity = item if kind == "set" else Obj({k: item[k] for k in keys if k in item})
                if identity in seen:
                    yield FieldError("FieldValueDuplicate", f"{path}[{at}]", identity)
                seen.append(identity)
        for at, item in enumerate(value):
            yield from _validate_list_types(schema.get("items") or EMPTY, item, f"{path}[{at}]")
    elif isinstance(value, dict):
        properties = schema.get("properties") or EMPTY
        extra = schema.get("additionalProperties")
        for key, item in value.items():
            inner = properties.get(key, extra)
            if isinstance(inner, dict):
                yield from _validate_list_types(inner, item, f"{path}.{key}" if path else key)
