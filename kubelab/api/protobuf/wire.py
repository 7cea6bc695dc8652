"""Decode an object from Kubernetes' protobuf envelope.

A body starts with four magic bytes, followed by a message that contains the apiVersion, the kind
and the encoded object. Protobuf identifies fields by number, so their names come from a table
extracted from kubectl.

The result must equal what the same client would have sent as JSON. Zero values are therefore
dropped wherever JSON omits them, embedded structs (separate messages in protobuf) are inlined into
their parent, and unknown field numbers are skipped.

Upstream: apimachinery/pkg/runtime/serializer/protobuf and the generated Unmarshal methods.
"""

from __future__ import annotations

import base64
import json
import struct
import zlib
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

PREFIX = b"k8s\x00"
MEDIA_TYPE = "application/vnd.kubernetes.protobuf"
VARINT, FIXED64, BYTES, FIXED32 = 0, 1, 2, 5
MAX_DEPTH = 100
# These kinds can be sent with any API group, but always use the same message.
GROUP_INDEPENDENT_MESSAGES = {"DeleteOptions": "meta.v1.DeleteOptions", "Status": "meta.v1.Status"}


class WireError(ValueError):
    """Raised when the input is not a valid protobuf message."""


class Field(NamedTuple):
    """A field of a message, with its JSON name and type name.

    `omitted` is true if a zero value on the wire means that the field is absent. `empty` is what
    Go's JSON contains for an unset field: `null`, `zero`, or nothing.
    """

    name: str
    type: str
    omitted: bool
    empty: str = ""


@cache
def load_messages() -> dict[str, dict[int, Field]]:
    """Load the table of messages, which maps each name to its fields by number."""
    packed = Path(__file__).with_name("messages.json.z").read_bytes()
    table = json.loads(zlib.decompress(packed))
    return {
        name: {int(number): Field(*row) for number, row in fields.items()}
        for name, fields in table.items()
    }


def get_message_name(group: str, version: str, kind: str) -> str:
    """Return a kind's message name, such as `core.v1.Pod` or `apps.v1.Deployment`."""
    return f"{group.partition('.')[0] or 'core'}.{version}.{kind}"


def iter_fields(message: str) -> Iterator[Field]:
    """Yield a message's fields in numerical order, inlining embedded structs."""
    for _, field in sorted(load_messages().get(message, {}).items()):
        if field.name:
            yield field
        else:
            yield from iter_fields(field.type)


def decode_body(body: bytes) -> dict[str, Any]:
    """Decode a body into an object with an apiVersion and kind. Raises WireError."""
    if not body:
        raise WireError("empty data")
    if not body.startswith(PREFIX):
        raise WireError(
            "provided data does not appear to be a protobuf message, expected prefix "
            f"[{' '.join(str(byte) for byte in PREFIX)}]"
        )
    api_version = kind = ""
    raw = b""
    for number, wire_type, value in iter_wire_fields(body[len(PREFIX) :]):
        if number == 1 and wire_type == BYTES:
            names = {n: _decode_string(v) for n, w, v in iter_wire_fields(value) if w == BYTES}
            api_version, kind = names.get(1, ""), names.get(2, "")
        elif number == 2 and wire_type == BYTES:
            raw = value
    group, _, version = api_version.rpartition("/")
    name = GROUP_INDEPENDENT_MESSAGES.get(kind, get_message_name(group, version, kind))
    if name not in load_messages():
        raise WireError(f'no kind "{kind}" is registered for version "{api_version}"')
    return {"apiVersion": api_version, "kind": kind, **decode_message(name, raw)}


def decode_metadata(body: bytes) -> dict[str, object]:
    """Decode only the kind of a response and the metadata of its objects. Raises WireError."""

    def list_values(data: bytes, field: int) -> list[bytes]:
        return [value for n, type_, value in iter_wire_fields(data) if (n, type_) == (field, BYTES)]

    def get_value(data: bytes, field: int) -> bytes:
        return b"".join(list_values(data, field))

    def decode(item: bytes) -> dict[str, object]:
        return {"metadata": decode_message("meta.v1.ObjectMeta", get_value(item, 1))}

    envelope = body.removeprefix(PREFIX)
    kind, raw = _decode_string(get_value(get_value(envelope, 1), 2)), get_value(envelope, 2)
    if kind.endswith("List"):
        return {"kind": kind, "items": [decode(item) for item in list_values(raw, 2)]}
    return {"kind": kind, **decode(raw)}


def iter_wire_fields(data: bytes) -> Iterator[tuple[int, int, Any]]:
    """Yield the number, wire type and raw value (int or bytes) of each encoded field."""
    at = 0
    while at < len(data):
        key, at = _read_varint(data, at)
        number, wire_type = key >> 3, key & 7
        if wire_type == VARINT:
            value: Any
            value, at = _read_varint(data, at)
        else:
            if wire_type == BYTES:
                length, at = _read_varint(data, at)
            elif wire_type in (FIXED32, FIXED64):
                length = 4 if wire_type == FIXED32 else 8
            else:
                raise WireError(f"proto: illegal wireType {wire_type}")
            if at + length > len(data):
                raise WireError("unexpected EOF")
            value, at = data[at : at + length], at + length
        yield number, wire_type, value


def _read_varint(data: bytes, at: int) -> tuple[int, int]:
    value = shift = 0
    while True:
        if at >= len(data):
            raise WireError("unexpected EOF")
        byte = data[at]
        at += 1
        value |= (byte & 0x7F) << shift
        if byte < 0x80:
            return value, at
        shift += 7
        if shift >= 64:
            raise WireError("proto: integer overflow")


def decode_message(name: str, data: bytes, depth: int = 0) -> dict[str, Any]:
    """Decode a message into JSON values."""
    if depth > MAX_DEPTH:
        raise WireError("exceeded max depth")
    fields = load_messages()[name]
    out: dict[str, Any] = {}
    for number, wire_type, value in iter_wire_fields(data):
        field = fields.get(number)
        if field is None:
            continue
        type_name = field.type
        if type_name.startswith("[]"):
            out.setdefault(field.name, []).append(
                _decode_value(type_name[2:], wire_type, value, depth)
            )
        elif type_name.startswith("{}"):
            key, item = _decode_map_entry(type_name[2:], value, depth)
            out.setdefault(field.name, {})[key] = item
        else:
            decoded = _decode_value(type_name, wire_type, value, depth)
            if not field.name:
                out.update(decoded)
            elif decoded is not None and (decoded or not field.omitted):
                out[field.name] = decoded
    return out


def _decode_map_entry(type_name: str, data: Any, depth: int) -> tuple[str, Any]:
    """Decode one map entry. A missing key or value defaults to the zero value."""
    if not isinstance(data, bytes):
        raise WireError("proto: wrong wireType for a map")
    key, item = (
        "",
        _decode_value(type_name, BYTES, b"", depth) if type_name not in ("bool", "int") else 0,
    )
    for number, wire_type, value in iter_wire_fields(data):
        if number == 1:
            key = _decode_string(value)
        elif number == 2:
            item = _decode_value(type_name, wire_type, value, depth)
    return key, item


def _decode_string(value: Any) -> str:
    if not isinstance(value, bytes):
        raise WireError("proto: wrong wireType for a string")
    return value.decode("utf-8", "replace")


def _decode_value(type_name: str, wire_type: int, value: Any, depth: int) -> Any:
    """Decode a value of the given type, or return None if JSON would omit it."""
    if type_name == "int" and wire_type == VARINT:
        return value - (1 << 64) if value >> 63 else value
    if type_name == "bool" and wire_type == VARINT:
        return bool(value)
    if type_name == "double" and wire_type == FIXED64:
        return struct.unpack("<d", value)[0]
    if not isinstance(value, bytes) or type_name in ("int", "bool", "double"):
        raise WireError(f"proto: wrong wireType = {wire_type} for a field of type {type_name}")
    if type_name == "string":
        return _decode_string(value)
    if type_name == "bytes":
        return base64.b64encode(value).decode()
    if "." in type_name:
        return decode_message(type_name, value, depth + 1)
    return _decode_special_type(
        type_name, {number: item for number, _, item in iter_wire_fields(value)}, value
    )


def _decode_special_type(type_name: str, subfields: dict[int, Any], data: bytes) -> Any:
    """Decode a type that has a custom encoding."""
    if type_name in ("time", "microtime"):
        return _decode_time(subfields, type_name == "microtime") if subfields else None
    if type_name == "duration":
        return f"{_to_signed(subfields.get(1, 0)) / 1e9:g}s"
    if type_name == "quantity":
        return _decode_string(subfields.get(1, b""))
    if type_name == "intorstring":
        return (
            _decode_string(subfields.get(3, b""))
            if subfields.get(1)
            else _to_signed(subfields.get(2, 0))
        )
    if type_name == "strings":
        return [_decode_string(item) for number, _, item in iter_wire_fields(data) if number == 1]
    if type_name == "raw":
        try:
            return json.loads(subfields.get(1) or b"null")
        except (ValueError, RecursionError):
            raise WireError("raw value is not valid JSON") from None
    raise WireError(f"cannot decode a value of type {type_name}")


def _to_signed(value: Any) -> int:
    if not isinstance(value, int):
        raise WireError("proto: wrong wireType for a number")
    return value - (1 << 64) if value >> 63 else value


def _decode_time(subfields: dict[int, Any], micro: bool) -> str | None:
    """Format a timestamp as RFC 3339. Raises WireError if the year is not between 1 and 9999."""
    from kubelab.sim.kernel import SECOND, format_micro_timestamp, format_timestamp

    seconds = _to_signed(subfields.get(1, 0))
    if not -62135596800 <= seconds < 253402300800:
        raise WireError("timestamp is out of range")
    now_ns = seconds * SECOND + _to_signed(subfields.get(2, 0))
    return format_micro_timestamp(now_ns) if micro else format_timestamp(now_ns)
