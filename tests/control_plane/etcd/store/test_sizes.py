"""The encoded sizes of protobuf messages."""

from __future__ import annotations

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from kubelab.control_plane.etcd.arguments import build_transaction
from kubelab.control_plane.etcd.records import Event, KeyValue, PutRequest
from kubelab.control_plane.etcd.store.sizes import (
    compute_event_size,
    compute_size_bound,
    compute_varint_size,
    request_size,
)


def test_varint_sizes() -> None:
    """Each byte holds seven bits, and a negative number takes ten bytes."""
    assert [compute_varint_size(n) for n in (0, 127, 128, 16383, 16384, -1)] == [1, 1, 2, 2, 3, 10]


def test_protobuf_sizes_of_a_put_and_an_event() -> None:
    assert request_size(PutRequest(b"k", b"v")) == 6
    assert request_size(PutRequest(b"k", b"v" * 200, lease=1)) == 3 + 203 + 2
    assert compute_event_size(Event("PUT", KeyValue(b"k", 2, 2, 1, b"v"))) == 2 + 2 + 12


numbers = st.integers(0, 2**62)
puts = st.fixed_dictionaries(
    {"key": st.binary(max_size=300), "value": st.binary(max_size=300), "lease": numbers}
).map(lambda fields: {"request_put": fields})
compares = st.fixed_dictionaries(
    {"key": st.binary(max_size=300), "mod_revision": numbers, "value": st.binary(max_size=300)}
)
operations = st.recursive(
    puts,
    lambda inner: st.fixed_dictionaries(
        {"compare": st.lists(compares, max_size=2), "success": st.lists(inner, max_size=3)}
    ).map(lambda fields: {"request_txn": fields}),
    max_leaves=5,
)


@given(st.lists(operations, max_size=3), st.lists(compares, max_size=3))
def test_size_estimate_is_an_upper_bound(operations: list[Any], compare: list[Any]) -> None:
    request = build_transaction(compare, operations)
    assert request_size(request) <= compute_size_bound(request)
