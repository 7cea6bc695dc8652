"""Compute the protobuf size of requests and records, which is what etcd's limits apply to.

The messages are only measured, never actually encoded.

Upstream: the generated `Size` methods in go.etcd.io/etcd/api/v3/etcdserverpb, and
server/v3/etcdserver/v3_server.go. A real cluster stores built-in objects as protobuf, so they are
somewhat smaller there.
"""

from __future__ import annotations

from typing import Any

from kubelab.control_plane.etcd.records import (
    Event,
    KeyValue,
    PutRequest,
    RangeRequest,
    TxnRequest,
    encode,
)
from kubelab.sim.tree import Obj

# The largest request that can be proposed to Raft, and the largest that the server will read.
MAX_REQUEST_BYTES = 1_572_864
MAX_MESSAGE_BYTES = 2_097_152

# The approximate size of each message on a watch that allows fragments.
FRAGMENT_BYTES = 1_572_864

# An upper bound on a record's overhead for numbers, tags and lengths.
RECORD_BYTES = 160

# The size of the header that carries a proposal's request ID.
RAFT_HEADER_BYTES = 14


def compute_varint_size(value: int) -> int:
    """Return the encoded size of an integer. A negative one takes ten bytes."""
    return 10 if value < 0 else max(1, (value.bit_length() + 6) // 7)


def compute_field_size(value: Any) -> int:
    """Return the size of a field numbered below 16, or 0 if its value is zero or empty."""
    if isinstance(value, bool):
        return 2 if value else 0
    if isinstance(value, int):
        return 1 + compute_varint_size(value) if value else 0
    if isinstance(value, bytes):
        return 1 + compute_varint_size(len(value)) + len(value) if value else 0
    return 0


def compute_message_size(size: int) -> int:
    """Return the size of an embedded message, including its tag and length."""
    return 1 + compute_varint_size(size) + size


def record_size(kv: KeyValue) -> int:
    """Return the size of a key-value pair, measuring an API object as JSON."""
    return sum(map(compute_field_size, kv)) + (
        0 if isinstance(kv.value, bytes) else compute_value_size(kv.value)
    )


def compute_value_size(value: Obj) -> int:
    """Return the size of a field that contains an API object."""
    return compute_field_size(encode(value))


def compute_event_size(event: Event) -> int:
    """Return the size of an event in a watch response."""
    size = 2 if event.type != "PUT" else 0
    size += compute_message_size(record_size(event.kv))
    if event.prev_kv is not None:
        size += compute_message_size(record_size(event.prev_kv))
    return compute_message_size(size)


def request_size(request: Any) -> int:
    """Return the size of a request as a client would send it, including nested operations.

    API objects are not counted, because measuring each one would cost more than storing it, and the
    API server enforces its own limit on them.
    """
    size = 0
    for value in request:
        if isinstance(value, tuple):
            if hasattr(value, "_fields"):
                size += compute_message_size(request_size(value))
            else:
                size += sum(compute_message_size(request_size(part)) for part in value)
        else:
            size += compute_field_size(value)
    return size


def compute_size_bound(request: Any) -> int:
    """Return an upper bound on a request's size, which is cheaper than `request_size`."""
    kind, size = type(request), RECORD_BYTES
    if kind is PutRequest:
        value = request.value
        return size + len(request.key) + (len(value) if type(value) is bytes else 0)
    if kind is RangeRequest:
        return size + len(request.key) + len(request.range_end)
    if kind is not TxnRequest:
        return size + sum([len(value) for value in request if type(value) is bytes])
    for compare in request.compare:
        size += RECORD_BYTES + len(compare.key) + len(compare.range_end) + len(compare.value)
    for operation in request.success + request.failure:
        for inner in operation:
            if inner is not None:
                size += RECORD_BYTES + compute_size_bound(inner)
    return size
