"""Validation of CustomResourceDefinition schemas, which must be structural.

A structural schema declares the type of every field outside of `anyOf`, `allOf`, `oneOf` and `not`.
The server needs this to prune, default and merge objects. CEL rules are compiled only for the parts
of the schema that are otherwise valid.

Upstream: k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation and
pkg/apiserver/schema/validation.go. Rule cost estimates are not simulated.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from kubelab.api.cel import types
from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.api.regexp.machine import RegexpError, compile_regexp
from kubelab.control_plane.apiserver.schemas import validation
from kubelab.control_plane.apiserver.validation.meta import Errors
from kubelab.sim.tree import EMPTY, NOTHING, Obj

_TYPES = ("array", "boolean", "integer", "number", "object", "string")
_UNSUPPORTED = ("id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref")
_INT_OR_STRING = [{"type": "integer"}, {"type": "string"}]
_JUNCTIONS = ("anyOf", "allOf", "oneOf")
_QUADRATIC = "uniqueItems cannot be set to true since the runtime complexity becomes quadratic"
LIST_TYPE, MAP_TYPE = "x-kubernetes-list-type", "x-kubernetes-map-type"
MAP_KEYS, RULES = "x-kubernetes-list-map-keys", "x-kubernetes-validations"
PRESERVE_UNKNOWN_FIELDS = "x-kubernetes-preserve-unknown-fields"
# The keywords allowed at the root when the status subresource is enabled, with their Go names.
ALLOWED_AT_ROOT = {
    "description": "Description", "type": "Type", "format": "Format", "title": "Title",
    "maximum": "Maximum", "exclusiveMaximum": "ExclusiveMaximum", "minimum": "Minimum",
    "exclusiveMinimum": "ExclusiveMinimum", "maxLength": "MaxLength", "minLength": "MinLength",
    "pattern": "Pattern", "maxItems": "MaxItems", "minItems": "MinItems",
    "uniqueItems": "UniqueItems", "multipleOf": "MultipleOf", "required": "Required",
    "items": "Items", "properties": "Properties", "externalDocs": "ExternalDocs",
    "example": "Example", PRESERVE_UNKNOWN_FIELDS: "XPreserveUnknownFields", RULES: "XValidations",
}  # fmt: skip


def validate_crd_schema(held: Any, path: str, *, status: bool) -> Errors:
    """Validate a version's schema. `status` is whether the status subresource is enabled."""
    schema = held.get("openAPIV3Schema")
    if not isinstance(schema, dict):
        return
    place = f"{path}.openAPIV3Schema"
    errors = [*(_validate_root(schema, place) if status else ())]
    if schema.get("nullable"):
        errors.append(not_allowed(f"{place}.nullable", "nullable cannot be true at the root"))
    shape = sorted(_validate_structural(schema, place, "root"), key=str)
    errors += shape or _validate_defaults(schema, place)
    errors += _validate_keywords(schema, place, "")
    yield from errors
    yield from _compile_rules(schema, place, [error.field for error in errors], whole=True)


def _validate_root(schema: Any, path: str) -> Errors:
    if schema.get("type") not in (None, "", "object"):
        text = (
            'only "object" is allowed as the type at the root of the schema if the status '
            "subresource is enabled"
        )
        yield invalid_value(f"{path}.type", schema["type"], text)
    elif any(value and key not in ALLOWED_AT_ROOT for key, value in schema.items()):
        text = (
            f"only [{' '.join(ALLOWED_AT_ROOT.values())}] fields are allowed at the root of the "
            "schema "
            "if the status subresource is enabled"
        )
        yield invalid_value(path, schema, text)


def _validate_defaults(schema: Any, path: str) -> Errors:
    if schema.get("default") is not None:
        yield from validation.validate_value(schema, schema["default"], f"{path}.default")
    for inner, place in _iter_subschemas(schema, path):
        yield from _validate_defaults(inner, place)


def _iter_subschemas(schema: Any, path: str) -> Iterator[tuple[Any, str]]:
    """Yield the schemas of properties, items and additional properties, with their paths."""
    for key, inner in (schema.get("properties") or EMPTY).items():
        yield inner, f"{path}.properties[{key}]"
    for key in ("items", "additionalProperties"):
        if isinstance(schema.get(key), dict):
            yield schema[key], f"{path}.{key}"


def _validate_keywords(schema: Any, path: str, barred: str) -> Errors:
    """Reject unsupported OpenAPI keywords and inconsistent Kubernetes extensions.

    If `barred` is not empty, it describes why defaults are forbidden here.
    """
    if schema.get("type") and schema["type"] not in _TYPES:
        yield unsupported(f"{path}.type", schema["type"], _TYPES)
    if barred and schema.get("default") is not None:
        yield not_allowed(f"{path}.default", f"must not be set {barred}")
    for key in _UNSUPPORTED:
        if schema.get(key):
            yield not_allowed(f"{path}.{key}", f"{key} is not supported")
    if schema.get("uniqueItems"):
        yield not_allowed(f"{path}.uniqueItems", _QUADRATIC)
    if schema.get("properties") and schema.get("additionalProperties") not in (None, True):
        text = "additionalProperties and properties are mutual exclusive"
        yield not_allowed(f"{path}.additionalProperties", text)
    for inner, place in _iter_subschemas(schema, path):
        root = path.endswith(".openAPIV3Schema") and place.rpartition("[")[2][:-1]
        is_type_meta = root in ("metadata", "kind", "apiVersion")
        yield from _validate_keywords(
            inner, place, f"in top-level {root}" if is_type_meta else barred
        )
    if schema.get(PRESERVE_UNKNOWN_FIELDS) is False:
        yield invalid_value(f"{path}.{PRESERVE_UNKNOWN_FIELDS}", False, "must be true or undefined")
    yield from _validate_map_type(schema, path)
    yield from _validate_list_type(schema, path)
    yield from _validate_rule_fields(schema, path)


def _validate_keyword_type(schema: Any, path: str, key: str, wanted: str) -> Errors:
    """Validate that a keyword is used only with the type that supports it."""
    if schema.get(key) is not None and schema.get("type") != wanted:
        text = f"must be {wanted} if {key} is specified"
        if schema.get("type"):
            yield invalid_value(f"{path}.type", schema["type"], text)
        else:
            yield required(f"{path}.type", text)


def _validate_map_type(schema: Any, path: str) -> Errors:
    yield from _validate_keyword_type(schema, path, MAP_TYPE, "object")
    if schema.get(MAP_TYPE) not in (None, "atomic", "granular"):
        yield unsupported(f"{path}.{MAP_TYPE}", schema[MAP_TYPE], ("atomic", "granular"))


def _validate_list_type(schema: Any, path: str) -> Errors:
    kind, keys = schema.get(LIST_TYPE), schema.get(MAP_KEYS) or ()
    items = schema.get("items") or EMPTY
    yield from _validate_keyword_type(schema, path, LIST_TYPE, "array")
    if kind == "set" and schema.get("type") == "array":
        text = "must be atomic as item of a list with x-kubernetes-list-type=set"
        if items.get("type") == "array" and items.get(LIST_TYPE) not in (None, "atomic"):
            yield invalid_value(f"{path}.items.{LIST_TYPE}", items[LIST_TYPE], text)
        if items.get("type") == "object" and items.get(MAP_TYPE) != "atomic":
            yield invalid_value(f"{path}.items.{MAP_TYPE}", items.get(LIST_TYPE), text)
    if kind not in (None, "atomic", "set", "map"):
        yield unsupported(f"{path}.{LIST_TYPE}", kind, ("atomic", "set", "map"))
    if keys and kind != "map":
        text = "must be map if x-kubernetes-list-map-keys is non-empty"
        place = f"{path}.{LIST_TYPE}"
        yield required(place, text) if kind is None else invalid_value(place, kind, text)
    if kind == "map":
        yield from _validate_list_map_keys(schema, path, keys)
    if kind in ("set", "map") and items.get("nullable"):
        text = f"cannot be nullable when x-kubernetes-list-type is {kind}"
        yield not_allowed(f"{path}.items.nullable", text)
    properties = items.get("properties") or EMPTY
    for key in keys if kind == "map" else ():
        place, part = f"{path}.items.properties[{key}]", properties.get(key)
        reason = "this property is in x-kubernetes-list-map-keys, so it"
        if part is None:
            continue
        if key not in (items.get("required") or ()) and part.get("default") is None:
            yield required(
                f"{place}.default", f"{reason} must have a default or be a required property"
            )
        if part.get("nullable"):
            yield not_allowed(f"{place}.nullable", f"{reason} cannot be nullable")


def _validate_list_map_keys(schema: Any, path: str, keys: Any) -> Errors:
    """Validate the keys that identify the items of a map-type list."""
    items = schema.get("items")
    if not keys:
        text = "must not be empty if x-kubernetes-list-type is map"
        yield required(f"{path}.{MAP_KEYS}", text)
    if items is None:
        yield required(f"{path}.items", "must have a schema if x-kubernetes-list-type is map")
        return
    if items.get("type") != "object":
        text = "must be object if parent array's x-kubernetes-list-type is map"
        yield invalid_value(f"{path}.items.type", items.get("type") or "", text)
        return
    properties = items.get("properties") or EMPTY
    for index, key in enumerate(keys):
        if key not in properties:
            text = "entries must all be names of item properties"
            yield invalid_value(f"{path}.{MAP_KEYS}", keys, text)
        elif properties[key].get("type") in ("array", "object"):
            text = "must be a scalar type if parent array's x-kubernetes-list-type is map"
            yield invalid_value(f"{path}.items.properties[{key}].type", items["type"], text)
        if key in keys[:index]:
            yield invalid_value(f"{path}.{MAP_KEYS}", keys, "must not contain duplicate entries")


def _validate_structural(schema: Any, path: str, level: str) -> Errors:
    kind = schema.get("type") or ""
    embedded = bool(schema.get("x-kubernetes-embedded-resource"))
    int_or_string = bool(schema.get("x-kubernetes-int-or-string"))
    preserves_unknown = bool(schema.get("x-kubernetes-preserve-unknown-fields"))
    if kind == "array" and schema.get("items") is None:
        yield required(f"{path}.items", "must be specified")
    for inner, place in _iter_subschemas(schema, path):
        yield from _validate_structural(
            inner, place, "item" if place.endswith(".items") else "field"
        )
    if level == "root" and schema.get("additionalProperties") is not None:
        yield not_allowed(f"{path}.additionalProperties", "must not be used at the root")
    if int_or_string and preserves_unknown:
        text = "must be false if x-kubernetes-int-or-string is true"
        yield invalid_value(f"{path}.x-kubernetes-preserve-unknown-fields", True, text)
    yield from _validate_combinators(schema, path, int_or_string)
    if embedded and kind != "object":
        text = "must be object if x-kubernetes-embedded-resource is true"
        yield invalid_value(f"{path}.type", kind, text) if kind else required(f"{path}.type", text)
    elif not kind and not int_or_string and not preserves_unknown:
        words = {
            "root": "at the root",
            "item": "for specified array items",
            "field": "for specified object fields",
        }[level]
        yield required(f"{path}.type", f"must not be empty {words}")
    if level == "root" and kind and kind != "object":
        yield invalid_value(f"{path}.type", kind, "must be object at the root")
    properties = schema.get("properties") or EMPTY
    if level == "root" and "metadata" in properties:
        more = [
            k
            for k in properties["metadata"].get("properties") or ()
            if k not in ("name", "generateName")
        ]
        if more or set(properties["metadata"]) - {"type", "properties", "description", "default"}:
            text = (
                "must not specify anything other than name and generateName, but metadata is "
                "implicitly specified"
            )
            yield not_allowed(f"{path}.properties[metadata]", text)
    if embedded and not preserves_unknown and not properties:
        text = (
            "must not be empty if x-kubernetes-embedded-resource is true without "
            "x-kubernetes-preserve-unknown-fields"
        )
        yield required(f"{path}.properties", text)


def _validate_combinators(schema: Any, path: str, int_or_string: bool) -> Errors:
    """Validate that `anyOf`, `allOf`, `oneOf` and `not` only constrain values, not structure."""
    for key in _JUNCTIONS:
        alternatives = schema.get(key) or NOTHING
        if key == "anyOf" and int_or_string and list(alternatives) == _INT_OR_STRING:
            continue
        for index, inner in enumerate(alternatives):
            alike = key == "allOf" and int_or_string and index == 0
            if not (alike and list(inner.get("anyOf") or ()) == _INT_OR_STRING):
                yield from _validate_value_only_schema(inner, f"{path}.{key}[{index}]")
    if isinstance(schema.get("not"), dict):
        yield from _validate_value_only_schema(schema["not"], f"{path}.not")
    if schema.get("pattern"):
        try:
            compile_regexp(schema["pattern"])
        except RegexpError as error:
            text = f"must be a valid regular expression, but isn't: {error}"
            yield invalid_value(f"{path}.pattern", schema["pattern"], text)


def _validate_value_only_schema(schema: Any, path: str) -> Errors:
    yield from _validate_combinators(schema, path, False)
    for inner, place in _iter_subschemas(schema, path):
        yield from _validate_value_only_schema(inner, place)
    for key, words in (
        ("type", "empty"),
        ("default", "undefined"),
        ("title", "empty"),
        ("description", "empty"),
        ("nullable", "false"),
        ("additionalProperties", "undefined"),
        ("x-kubernetes-preserve-unknown-fields", "false"),
        ("x-kubernetes-embedded-resource", "false"),
        ("x-kubernetes-int-or-string", "false"),
        ("x-kubernetes-list-type", "undefined"),
        ("x-kubernetes-list-map-keys", "empty"),
        ("x-kubernetes-map-type", "undefined"),
        ("x-kubernetes-validations", "empty"),
    ):
        if schema.get(key):
            yield not_allowed(f"{path}.{key}", f"must be {words} to be structural")


def _validate_rule_fields(schema: Any, path: str) -> Errors:
    """Validate the message and fieldPath of each CEL rule, without compiling it."""
    for index, rule in enumerate(schema.get(RULES) or ()):
        place, message = f"{path}.{RULES}[{index}]", rule.get("message") or ""
        text = str(rule.get("rule") or "").strip()
        if not text:
            yield required(f"{place}.rule", "rule is not specified")
        elif message and not message.strip():
            yield invalid_value(
                f"{place}.message", message, "message must be non-empty if specified"
            )
        elif re.search(r"[\n\r]", message.strip()):
            yield invalid_value(f"{place}.message", message, "message must not contain line breaks")
        elif re.search(r"[\n\r]", text) and not message:
            text = "message must be specified if rule contains line breaks"
            yield required(f"{place}.message", text)
        below = rule.get("fieldPath") or ""
        if below and not _is_valid_field_path(schema, below):
            yield invalid_value(f"{place}.fieldPath", below, "must be a valid path")


def _is_valid_field_path(schema: Any, path: str) -> bool:
    """Check whether a path such as `.size` or `.ports['web']` exists in a schema."""
    if re.fullmatch(r"(\.\w+|\['[^']+'\])+", path) is None:
        return False
    for field, key in re.findall(r"\.(\w+)|\['([^']+)'\]", path):
        extra = schema.get("additionalProperties")
        schema = (schema.get("properties") or EMPTY).get(field or key, extra)
        if not isinstance(schema, dict):
            return False
    return True


def _compile_rules(schema: Any, path: str, bad: list[str], *, whole: bool = False) -> Errors:
    """Compile the CEL rules and yield the errors.

    `bad` lists the fields that already have errors. Rules that cover those fields are skipped.
    """
    for inner, place in _iter_subschemas(schema, path):
        yield from _compile_rules(inner, place, bad)
    if any(field.startswith(path) for field in bad):
        return
    for index, rule in enumerate(schema.get(RULES) or ()):
        reason = types.validate_rule(rule["rule"].strip(), schema, whole=whole)
        if reason:
            internal = Obj(
                {
                    "Rule": rule["rule"],
                    "Message": rule.get("message") or "",
                    "MessageExpression": rule.get("messageExpression") or "",
                    "Reason": rule.get("reason"),
                    "FieldPath": rule.get("fieldPath") or "",
                    "OptionalOldSelf": rule.get("optionalOldSelf"),
                }
            )
            bad.append(path)
            message = (
                reason if reason == types.NOT_BOOL_MESSAGE else f"compilation failed: {reason}"
            )
            yield invalid_value(f"{path}.{RULES}[{index}].rule", internal, message)
