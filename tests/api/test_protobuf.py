"""Protobuf request bodies from kubectl are decoded correctly, and malformed ones are rejected."""

from __future__ import annotations

import contextlib
import json
import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.api import kinds
from kubelab.api.protobuf import wire, writing
from tests.control_plane.apiserver.replay import load


def varint(value: int) -> bytes:
    """Encode a number as a protobuf varint. Negative numbers take ten bytes."""
    value &= (1 << 64) - 1
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*out, value])


def field(number: int, value: int | bytes | str) -> bytes:
    """Encode one field of a message."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def body(api_version: str, kind: str, message: bytes) -> bytes:
    """Wrap an object in the Kubernetes protobuf envelope."""
    head = field(1, field(1, api_version) + field(2, kind))
    return wire.PREFIX + head + field(2, message) + field(3, "") + field(4, "")


def test_decoded_fields_have_their_json_names():
    metadata = field(1, "web") + field(3, "shop") + field(11, field(1, "app") + field(2, "web"))
    read = wire.decode_body(body("v1", "ConfigMap", field(1, metadata) + field(2, field(1, "a"))))
    assert read == {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "web", "namespace": "shop", "labels": {"app": "web"}},
        "data": {"a": ""},
    }


def test_unset_zero_values_are_omitted():
    metadata = field(1, "a") + field(2, "") + field(7, 0) + field(8, b"")
    read = wire.decode_body(body("v1", "ServiceAccount", field(1, metadata)))
    assert read["metadata"] == {"name": "a"}


def test_optional_zero_value_is_kept():
    spec = field(1, 0)
    assert wire.decode_body(body("apps/v1", "Deployment", field(2, spec)))["spec"]["replicas"] == 0


def test_embedded_struct_is_inlined():
    volume = field(1, "v") + field(2, field(19, field(1, field(1, "cm"))))
    read = wire.decode_body(body("v1", "Pod", field(2, field(1, volume))))
    assert read["spec"]["volumes"] == [{"name": "v", "configMap": {"name": "cm"}}]


def test_bytes_are_decoded_as_base64():
    read = wire.decode_body(body("v1", "Secret", field(2, field(1, "p") + field(2, b"q"))))
    assert read["data"] == {"p": "cQ=="}


def test_decodes_quantities_times_int_or_string_and_negative_numbers():
    port = field(3, 80) + field(4, field(1, 1) + field(2, 0) + field(3, "http"))
    read = wire.decode_body(body("v1", "Service", field(2, field(1, port))))
    assert read["spec"]["ports"][0]["targetPort"] == "http"
    hard = field(1, field(1, "pods") + field(2, field(1, "10")))
    assert wire.decode_body(body("v1", "ResourceQuota", field(2, hard)))["spec"] == {
        "hard": {"pods": "10"}
    }
    metadata = field(9, field(1, 1767225600) + field(2, 0))
    read = wire.decode_body(body("v1", "Pod", field(1, metadata)))
    assert read["metadata"]["deletionTimestamp"] == "2026-01-01T00:00:00Z"
    assert (
        wire.decode_body(body("scheduling.k8s.io/v1", "PriorityClass", field(2, -5)))["value"] == -5
    )


def test_delete_options_decode_under_any_group_version():
    read = wire.decode_body(body("apps/v1", "DeleteOptions", field(1, 0) + field(4, "Orphan")))
    assert read["gracePeriodSeconds"] == 0
    assert read["propagationPolicy"] == "Orphan"


def test_builtin_kinds_have_protobuf_schemas():
    missing = {
        row.kind
        for row in kinds.ALL
        if f"{row.group.partition('.')[0] or 'core'}.{row.version}.{row.kind}"
        not in wire.load_messages()
    }
    assert missing == {"APIService", "CustomResourceDefinition"}


@pytest.mark.parametrize(
    "data",
    [
        b"",
        b"{}",
        wire.PREFIX,
        body("v1", "Nothing", b""),
        body("v1", "Pod", b"\xff"),
        body("v1", "Pod", field(1, b"\x0a\x7f")),
        body("v1", "Pod", field(1, 7)),
        body("v1", "Pod", varint(1 << 3 | 3)),
        wire.PREFIX + struct.pack("<Q", 1 << 63) * 4,
    ],
)
def test_malformed_message_raises_wire_error(data):
    with pytest.raises(wire.WireError):
        wire.decode_body(data)


@given(st.binary(max_size=300), st.sampled_from(["Pod", "Service", "Secret", "ResourceQuota"]))
def test_arbitrary_bytes_are_decoded_or_rejected(data, kind):
    with contextlib.suppress(wire.WireError):
        assert wire.decode_body(body("v1", kind, data))["kind"] == kind


def test_recorded_objects_round_trip():
    def held(value):
        if isinstance(value, dict):
            parts = {key: held(item) for key, item in value.items()}
            return {key: item for key, item in parts.items() if item not in ("", 0, None, [], {})}
        return [held(item) for item in value] if isinstance(value, list) else value

    written = set()
    for entry in load("defaults.json"):
        obj = entry["response"].get("body") or {}
        text = json.dumps(obj).replace("<time>", "2026-01-01T00:00:00Z")
        obj = json.loads(text.replace('"<nodePort>"', "30000"))
        for template in (obj.get("spec") or {}).get("volumeClaimTemplates", ()):
            del template["kind"], template["apiVersion"]
        with contextlib.suppress(writing.UnsupportedKindError):
            assert held(wire.decode_body(writing.encode_body(obj))) == held(obj), entry["name"]
            written.add(obj.get("kind"))
    assert len(written) > 45
