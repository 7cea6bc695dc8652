"""Encode the OpenAPI v2 document as protobuf, the format that kubectl requests.

Each field is written as its number and value, and each map as a list of name-value pairs. Only the
fields that Kubernetes schemas use are encoded.

Upstream: github.com/google/gnostic-models/openapiv2, which stores extension values as YAML text.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api.protobuf import writing
from kubelab.api.protobuf.writing import encode_bytes_field
from kubelab.control_plane.apiserver.openapi.protobuf3 import (
    encode_any,
    encode_extensions,
    encode_map,
)

# Protobuf field numbers.
DOCUMENT = {"swagger": 1, "info": 2, "paths": 8, "definitions": 9}
STRING_FIELDS = {"$ref": 1, "format": 2, "title": 3, "description": 4, "pattern": 13}
REQUIRED, ENUM, ADDITIONAL, TYPE, ITEMS, PROPERTIES, EXTENSION = 19, 20, 21, 22, 23, 25, 31
METHODS = {"get": 2, "put": 3, "post": 4, "delete": 5, "options": 6, "head": 7, "patch": 8}


def encode_bool(number: int, value: bool) -> bytes:
    """Encode a boolean field."""
    return writing.encode_int_field(number, int(value))


def encode_document(swagger: Mapping[str, Any]) -> bytes:
    """Encode a complete document."""
    info = swagger["info"]
    paths = b"".join(
        encode_bytes_field(
            2, encode_bytes_field(1, path) + encode_bytes_field(2, _encode_path_item(item))
        )
        for path, item in swagger["paths"].items()
    )
    return b"".join(
        (
            encode_bytes_field(DOCUMENT["swagger"], swagger["swagger"]),
            encode_bytes_field(
                DOCUMENT["info"],
                encode_bytes_field(1, info["title"]) + encode_bytes_field(2, info["version"]),
            ),
            encode_bytes_field(DOCUMENT["paths"], paths),
            encode_bytes_field(
                DOCUMENT["definitions"], encode_map(swagger["definitions"], encode_schema)
            ),
        )
    )


def encode_schema(value: Mapping[str, Any]) -> bytes:
    """Encode the schema of an object or field."""
    parts = [
        encode_bytes_field(number, value[name])
        for name, number in STRING_FIELDS.items()
        if name in value
    ]
    parts += [encode_bytes_field(REQUIRED, name) for name in value.get("required") or ()]
    parts += [encode_bytes_field(ENUM, encode_any(item)) for item in value.get("enum") or ()]
    more = value.get("additionalProperties")
    if isinstance(more, bool):
        parts.append(encode_bytes_field(ADDITIONAL, encode_bool(2, more)))
    elif more is not None:
        parts.append(encode_bytes_field(ADDITIONAL, encode_bytes_field(1, encode_schema(more))))
    if "type" in value:
        parts.append(encode_bytes_field(TYPE, encode_bytes_field(1, value["type"])))
    if "items" in value:
        parts.append(
            encode_bytes_field(ITEMS, encode_bytes_field(1, encode_schema(value["items"])))
        )
    if value.get("properties"):
        parts.append(encode_bytes_field(PROPERTIES, encode_map(value["properties"], encode_schema)))
    return b"".join(parts) + encode_extensions(value, EXTENSION)


def _encode_path_item(item: Mapping[str, Any]) -> bytes:
    return b"".join(
        encode_bytes_field(METHODS[method], _encode_operation(item[method]))
        for method in METHODS
        if method in item
    )


def _encode_operation(operation: Mapping[str, Any]) -> bytes:
    """Encode the parts of an operation that kubectl reads: its kind and its parameters."""
    parts = [encode_bytes_field(5, operation["operationId"])] if "operationId" in operation else []
    for parameter in operation.get("parameters") or ():
        if parameter["in"] != "query":
            continue
        query = (
            encode_bytes_field(4, parameter["name"])
            + encode_bool(1, False)
            + encode_bytes_field(2, "query")
        )
        query += encode_bytes_field(6, parameter["type"])
        parts.append(
            encode_bytes_field(
                8, encode_bytes_field(1, encode_bytes_field(2, encode_bytes_field(3, query)))
            )
        )
    responses = encode_bytes_field(
        1,
        encode_bytes_field(1, "200")
        + encode_bytes_field(2, encode_bytes_field(1, encode_bytes_field(1, "OK"))),
    )
    parts.append(encode_bytes_field(9, responses))
    return b"".join(parts) + encode_extensions(operation, 13)
