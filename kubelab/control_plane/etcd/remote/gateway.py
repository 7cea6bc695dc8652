"""Convert between records and the JSON form of etcd's v3 API.

In JSON, bytes are base64-encoded, 64-bit integers are strings, enums are written by name, and zero
values are omitted.

Upstream: etcd's gRPC gateway in go.etcd.io/etcd/server/v3/embed, which serves paths such as
`/v3/kv/range`.
"""

from __future__ import annotations

import base64
from typing import Any

from kubelab.control_plane.etcd import records
from kubelab.sim.tree import Obj

# The path and response type of each method.
METHODS: dict[str, tuple[str, Any]] = {
    "range": ("/v3/kv/range", records.RangeResponse),
    "put": ("/v3/kv/put", records.PutResponse),
    "delete_range": ("/v3/kv/deleterange", records.DeleteRangeResponse),
    "txn": ("/v3/kv/txn", records.TxnResponse),
    "compact": ("/v3/kv/compaction", records.CompactionResponse),
    "lease_grant": ("/v3/lease/grant", records.LeaseGrantResponse),
    "lease_revoke": ("/v3/lease/revoke", records.LeaseRevokeResponse),
    "lease_keep_alive": ("/v3/lease/keepalive", records.LeaseKeepAliveResponse),
    "lease_time_to_live": ("/v3/lease/timetolive", records.LeaseTimeToLiveResponse),
    "lease_leases": ("/v3/lease/leases", records.LeaseLeasesResponse),
}

# The record type of each field that contains a nested record.
NESTED_TYPES: dict[str, Any] = {
    "header": records.ResponseHeader,
    "kv": records.KeyValue,
    "prev_kv": records.KeyValue,
    "kvs": records.KeyValue,
    "prev_kvs": records.KeyValue,
    "events": records.Event,
    "leases": records.LeaseStatus,
    "responses": records.ResponseOp,
    "response_range": records.RangeResponse,
    "response_put": records.PutResponse,
    "response_delete_range": records.DeleteRangeResponse,
    "response_txn": records.TxnResponse,
}


def to_json(request: Any) -> Any:
    """Convert a request to JSON values."""
    if isinstance(request, Obj):
        return to_json(records.encode(request))
    if isinstance(request, bytes):
        return base64.b64encode(request).decode()
    if isinstance(request, (bool, str)):
        return request
    if isinstance(request, int):
        return str(request)
    if hasattr(request, "_fields"):
        fields = zip(request._fields, request, strict=True)
        return {name: to_json(value) for name, value in fields if value}
    return [to_json(item) for item in request]


def from_json(kind: Any, data: Any) -> Any:
    """Build a record from JSON. Omitted fields take their zero values."""
    fields: dict[str, Any] = {"header": records.ResponseHeader()} if _has_header(kind) else {}
    if kind is records.Event:
        fields = {"type": records.PUT, "kv": records.KeyValue(b"")}
    if kind is records.KeyValue:
        fields = {"key": b""}
    for name in kind._fields:
        if name in data:
            fields[name] = _decode_field(name, kind._field_defaults.get(name), data[name])
    return kind(**fields)


def _has_header(kind: Any) -> bool:
    return "header" in kind._fields


def _decode_field(name: str, default: Any, value: Any) -> Any:
    inner = NESTED_TYPES.get(name)
    if inner is not None:
        if isinstance(value, list):
            return tuple(from_json(inner, item) for item in value)
        return from_json(inner, value)
    if name == "keys":
        return tuple(map(base64.b64decode, value))
    if isinstance(default, bytes) or name == "key":
        return base64.b64decode(value)
    if isinstance(default, bool) or isinstance(value, bool):
        return bool(value)
    if isinstance(default, int):
        return int(value)
    return value
