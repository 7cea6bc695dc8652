"""Encode OpenAPI v3 documents as protobuf.

The tables map JSON field names to protobuf field numbers. A value that can have one of several
types is wrapped in a `oneof` message.

Upstream: github.com/google/gnostic-models/openapiv3, which stores extension values as YAML text.
"""

from __future__ import annotations

import json
import struct
from collections.abc import Callable, Mapping
from typing import Any

from kubelab.api.protobuf.writing import encode_bytes_field, encode_int_field, encode_varint

Writer = Callable[[Any], bytes]
METHODS = {"get": 4, "put": 5, "post": 6, "delete": 7, "patch": 10}
STRING_FIELDS = {"title": 9, "pattern": 17, "type": 25, "description": 34, "format": 35}
BOOLEAN_FIELDS = {
    "nullable": 1,
    "exclusiveMaximum": 12,
    "exclusiveMinimum": 14,
    "uniqueItems": 20,
}
INTEGER_FIELDS = {
    "maxLength": 15,
    "minLength": 16,
    "maxItems": 18,
    "minItems": 19,
    "maxProperties": 21,
    "minProperties": 22,
}
FLOAT_FIELDS = {"multipleOf": 10, "maximum": 11, "minimum": 13}
CHOICES = {"allOf": 26, "oneOf": 27, "anyOf": 28}
ENUM, NOT, ITEMS, PROPERTIES, ADDITIONAL, DEFAULT = 24, 29, 30, 31, 32, 33


def encode_document(whole: Mapping[str, Any]) -> bytes:
    """Encode the document of one group version."""
    info = encode_bytes_field(1, whole["info"]["title"]) + encode_bytes_field(
        6, whole["info"]["version"]
    )
    schemas = encode_map(whole["components"]["schemas"], _encode_schema_or_reference)
    return b"".join(
        (
            encode_bytes_field(1, whole["openapi"]),
            encode_bytes_field(2, info),
            encode_bytes_field(4, encode_map(whole["paths"], _encode_path_item)),
            encode_bytes_field(5, encode_bytes_field(1, schemas)),
        )
    )


def encode_map(values: Mapping[str, Any], write: Writer, field_number: int = 1) -> bytes:
    """Encode a map as a list of name-value pairs."""
    return b"".join(
        encode_bytes_field(
            field_number, encode_bytes_field(1, name) + encode_bytes_field(2, write(value))
        )
        for name, value in values.items()
    )


def encode_any(value: Any) -> bytes:
    """Encode a value of any type as text."""
    return encode_bytes_field(2, json.dumps(value) + "\n")


def encode_extensions(value: Mapping[str, Any], field_number: int) -> bytes:
    """Encode the fields whose names start with `x-`."""
    return encode_map(
        {name: value[name] for name in value if name.startswith("x-")}, encode_any, field_number
    )


def _encode_schema_or_reference(value: Mapping[str, Any]) -> bytes:
    if "$ref" in value:
        return encode_bytes_field(2, encode_bytes_field(1, value["$ref"]))
    return encode_bytes_field(1, _encode_schema(value))


def _encode_schema(value: Mapping[str, Any]) -> bytes:
    parts = [
        encode_bytes_field(field_number, value[name])
        for name, field_number in STRING_FIELDS.items()
        if value.get(name)
    ]
    parts += [
        encode_int_field(field_number, 1)
        for name, field_number in BOOLEAN_FIELDS.items()
        if value.get(name)
    ]
    parts += [
        encode_int_field(field_number, value[name])
        for name, field_number in INTEGER_FIELDS.items()
        if name in value
    ]
    parts += [
        encode_varint(field_number << 3 | 1) + struct.pack("<d", value[name])
        for name, field_number in FLOAT_FIELDS.items()
        if name in value
    ]
    parts += [encode_bytes_field(23, name) for name in value.get("required") or ()]
    parts += [encode_bytes_field(ENUM, encode_any(item)) for item in value.get("enum") or ()]
    for name, field_number in CHOICES.items():
        parts += [
            encode_bytes_field(field_number, _encode_schema_or_reference(item))
            for item in value.get(name) or ()
        ]
    if "not" in value:
        parts.append(encode_bytes_field(NOT, _encode_schema(value["not"])))
    if "items" in value:
        parts.append(
            encode_bytes_field(
                ITEMS, encode_bytes_field(1, _encode_schema_or_reference(value["items"]))
            )
        )
    if value.get("properties"):
        parts.append(
            encode_bytes_field(
                PROPERTIES, encode_map(value["properties"], _encode_schema_or_reference)
            )
        )
    more = value.get("additionalProperties")
    if isinstance(more, bool):
        parts.append(encode_bytes_field(ADDITIONAL, encode_int_field(2, more)))
    elif more is not None:
        parts.append(
            encode_bytes_field(ADDITIONAL, encode_bytes_field(1, _encode_schema_or_reference(more)))
        )
    default = value.get("default")
    if isinstance(default, bool):
        parts.append(encode_bytes_field(DEFAULT, encode_int_field(2, default)))
    elif isinstance(default, (int, float)):
        parts.append(
            encode_bytes_field(DEFAULT, encode_varint(1 << 3 | 1) + struct.pack("<d", default))
        )
    elif isinstance(default, str):
        parts.append(encode_bytes_field(DEFAULT, encode_bytes_field(3, default)))
    return b"".join(parts) + encode_extensions(value, 36)


def _encode_path_item(item: Mapping[str, Any]) -> bytes:
    parts = [
        encode_bytes_field(field_number, _encode_operation(item[method]))
        for method, field_number in METHODS.items()
        if method in item
    ]
    return b"".join(parts) + _encode_parameters(item, 13)


def _encode_parameters(holder: Mapping[str, Any], field_number: int) -> bytes:
    return b"".join(
        encode_bytes_field(field_number, encode_bytes_field(1, _encode_parameter(parameter)))
        for parameter in holder["parameters"]
    )


def _encode_parameter(parameter: Mapping[str, Any]) -> bytes:
    required = encode_int_field(4, 1) if parameter.get("required") else b""
    schema = encode_bytes_field(10, _encode_schema_or_reference(parameter["schema"]))
    return (
        encode_bytes_field(1, parameter["name"])
        + encode_bytes_field(2, parameter["in"])
        + required
        + schema
    )


def _encode_operation(operation: Mapping[str, Any]) -> bytes:
    parts = [encode_bytes_field(1, tag) for tag in operation["tags"]]
    parts += [encode_bytes_field(5, operation["operationId"]), _encode_parameters(operation, 6)]
    body = operation.get("requestBody")
    if body is not None:
        required = encode_int_field(3, 1) if body.get("required") else b""
        parts.append(
            encode_bytes_field(
                7,
                encode_bytes_field(
                    1, encode_bytes_field(2, _encode_media_types(body["content"])) + required
                ),
            )
        )
    parts.append(encode_bytes_field(8, encode_map(operation["responses"], _encode_response, 2)))
    return b"".join(parts) + encode_extensions(operation, 13)


def _encode_response(response: Mapping[str, Any]) -> bytes:
    content = response.get("content")
    encoded_content = encode_bytes_field(3, _encode_media_types(content)) if content else b""
    return encode_bytes_field(1, encode_bytes_field(1, response["description"]) + encoded_content)


def _encode_media_types(content: Mapping[str, Any]) -> bytes:
    return encode_map(
        content,
        lambda media_type: encode_bytes_field(1, _encode_schema_or_reference(media_type["schema"])),
    )
