"""Range options and the edge cases of transactions."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab.control_plane.etcd.arguments import build_transaction
from kubelab.control_plane.etcd.records import EtcdError, PutRequest, RangeRequest
from kubelab.control_plane.etcd.server.validation import check_txn, is_read_only
from kubelab.control_plane.etcd.store.mvcc import Store

DUPLICATE = "etcdserver: duplicate key given in txn request"


def stocked() -> Store:
    """Return a store with a=3 (revision 2), b=1 (revision 3) and c=2 (revisions 4 and 5)."""
    store = Store()
    for key, value in ((b"a", b"3"), (b"b", b"1"), (b"c", b"9"), (b"c", b"2")):
        store.put(PutRequest(key, value))
    return store


def keys(store: Store, **fields: Any) -> list[bytes]:
    """Return the keys from a range request that covers the whole store."""
    response = store.range(RangeRequest(b"\0", b"\0", **fields))
    return [kv.key for kv in response.kvs]


def put(key: bytes, **fields: Any) -> dict[str, Any]:
    return {"request_put": {"key": key, **fields}}


def get(key: bytes, **fields: Any) -> dict[str, Any]:
    return {"request_range": {"key": key, **fields}}


def delete(key: bytes, end: bytes = b"") -> dict[str, Any]:
    return {"request_delete_range": {"key": key, "range_end": end}}


def nested(*success: Any, failure: Any = (), compare: Any = ()) -> dict[str, Any]:
    return {"request_txn": {"compare": compare, "success": success, "failure": failure}}


def run(store: Store, *success: Any, compare: Any = (), failure: Any = ()) -> Any:
    """Validate and execute a transaction."""
    request = build_transaction(compare, success, failure)
    check_txn(request)
    return store.txn(request)


def test_null_range_end_is_unbounded_and_an_inverted_range_is_empty() -> None:
    store = stocked()
    assert store.range(RangeRequest(b"b", b"\0")).count == 2
    assert store.range(RangeRequest(b"b", b"b")).count == 0
    assert store.range(RangeRequest(b"c", b"a")).count == 0


def test_limit_sets_more_but_does_not_affect_count() -> None:
    response = stocked().range(RangeRequest(b"\0", b"\0", limit=2))
    assert ([kv.key for kv in response.kvs], response.more, response.count) == (
        [b"a", b"b"],
        True,
        3,
    )
    response = stocked().range(RangeRequest(b"\0", b"\0", limit=2, count_only=True))
    assert (response.kvs, response.more, response.count) == ((), False, 3)


def test_revision_filters_are_inclusive_and_do_not_affect_count() -> None:
    store = stocked()
    response = store.range(RangeRequest(b"\0", b"\0", min_mod_revision=3, max_mod_revision=5))
    assert ([kv.key for kv in response.kvs], response.count) == ([b"b", b"c"], 3)
    assert keys(store, max_create_revision=3) == [b"a", b"b"]
    assert keys(store, min_create_revision=4) == [b"c"]


def test_keys_only_omits_just_the_value() -> None:
    store = stocked()
    store.lessor.grant(5, 10, 0)
    store.put(PutRequest(b"a", b"x", 5))
    (kv,) = store.range(RangeRequest(b"a", keys_only=True)).kvs
    assert (kv.value, kv.lease, kv.version) == (b"", 5, 2)


def test_every_sort_target_works_in_both_orders() -> None:
    store = stocked()
    assert keys(store, sort_order="DESCEND") == [b"c", b"b", b"a"]
    assert keys(store, sort_target="VALUE", sort_order="ASCEND") == [b"b", b"c", b"a"]
    assert keys(store, sort_target="MOD", sort_order="DESCEND") == [b"c", b"b", b"a"]
    assert keys(store, sort_target="VALUE") == [b"b", b"c", b"a"]


def test_sort_target_without_an_order_sorts_after_the_limit() -> None:
    store = stocked()
    assert keys(store, sort_target="VALUE", limit=1) == [b"b"]
    assert keys(store, sort_target="VALUE", limit=2) == [b"b", b"c"]
    store.put(PutRequest(b"d", b"0"))
    assert keys(store, sort_target="VALUE", limit=2) == [b"b", b"c"]
    assert keys(store, sort_target="VALUE", sort_order="ASCEND", limit=2) == [b"d", b"b"]


@pytest.mark.parametrize(
    ("compare", "holds"),
    [
        ({"key": b"a", "target": "MOD", "mod_revision": 2}, True),
        ({"key": b"c", "target": "VERSION", "result": "GREATER", "version": 1}, True),
        ({"key": b"c", "target": "CREATE", "result": "LESS", "create_revision": 4}, False),
        ({"key": b"a", "target": "VALUE", "value": b"3"}, True),
        ({"key": b"a", "target": "LEASE", "result": "NOT_EQUAL", "lease": 0}, False),
        ({"key": b"none", "target": "MOD", "mod_revision": 0}, True),
        ({"key": b"none", "target": "VALUE", "value": b""}, False),
        ({"key": b"none", "target": "VALUE", "result": "NOT_EQUAL", "value": b"x"}, False),
        ({"key": b"a", "range_end": b"z", "target": "VERSION", "version": 1}, False),
        ({"key": b"a", "range_end": b"c", "target": "VERSION", "version": 1}, True),
    ],
)
def test_comparison_must_hold_for_every_key_in_its_range(compare: Any, holds: bool) -> None:
    """A missing key compares as zero, except that it has no value to compare."""
    assert run(stocked(), compare=[compare]).succeeded is holds


def test_transaction_uses_one_revision_and_sees_its_own_writes() -> None:
    store = stocked()
    response = run(store, get(b"x"), put(b"x", value=b"1"), get(b"a", range_end=b"z"), delete(b"a"))
    before, change, seen, gone = response.responses
    assert response.header.revision == store.revision == 6
    assert before.response_range.header.revision == 5
    assert change.response_put.header.revision == 6
    assert (seen.response_range.header.revision, seen.response_range.count) == (6, 4)
    assert gone.response_delete_range.deleted == 1


def test_headers_of_nested_transactions_and_empty_deletes() -> None:
    response = run(stocked(), delete(b"none"), nested(put(b"x")))
    assert response.responses[0].response_delete_range.header.revision == 5
    inner = response.responses[1].response_txn
    assert inner.header.revision == 0
    assert inner.responses[0].response_put.header.revision == 6


def test_nested_comparisons_see_the_state_before_the_transaction() -> None:
    exists = [{"key": b"x", "target": "VERSION", "result": "GREATER", "version": 0}]
    response = run(stocked(), put(b"x"), nested(get(b"x"), compare=exists))
    assert response.responses[1].response_txn.succeeded is False


@pytest.mark.parametrize(
    ("bad", "code", "words"),
    [
        (put(b"y", lease=99), 5, "etcdserver: requested lease not found"),
        (put(b"y", ignore_value=True), 3, "etcdserver: key not found"),
        (get(b"a", revision=6), 11, "etcdserver: mvcc: required revision is a future revision"),
        (get(b"a", revision=-2), 11, "etcdserver: mvcc: required revision has been compacted"),
    ],
)
def test_failed_operation_aborts_the_whole_transaction(bad: Any, code: int, words: str) -> None:
    store = stocked()
    with pytest.raises(EtcdError) as caught:
        run(store, put(b"x"), nested(bad))
    assert (caught.value.code, caught.value.message) == (code, words)
    assert (store.revision, store.range(RangeRequest(b"x")).count) == (5, 0)


def test_put_errors_take_precedence_over_range_errors() -> None:
    with pytest.raises(EtcdError, match="lease not found"):
        run(stocked(), get(b"a", revision=99), put(b"y", lease=99))


@pytest.mark.parametrize(
    "operations",
    [
        [put(b"q"), put(b"q")],
        [put(b"q"), delete(b"a", b"z")],
        [nested(put(b"q")), put(b"q")],
        [nested(put(b"q")), nested(put(b"q"))],
        [nested(delete(b"q")), nested(put(b"q"))],
        [nested(failure=[put(b"q")]), put(b"q")],
        [delete(b"q"), nested(failure=[put(b"q")])],
    ],
)
def test_duplicate_keys_are_rejected_in_either_branch(operations: Any) -> None:
    for branches in ({"success": operations}, {"failure": operations}):
        with pytest.raises(EtcdError) as caught:
            check_txn(build_transaction(**branches))
        assert (caught.value.code, caught.value.message) == (3, DUPLICATE)


@pytest.mark.parametrize(
    "operations",
    [
        [delete(b"a", b"z"), delete(b"b")],
        [nested(put(b"q"), failure=[put(b"q")])],
        [nested(put(b"q")), nested(delete(b"q"))],
        [put(b"q"), delete(b"a", b"\0")],
        [get(b"q"), put(b"q")],
    ],
)
def test_overlaps_that_etcd_allows_are_not_duplicates(operations: Any) -> None:
    run(stocked(), *operations)


def test_allowed_put_and_delete_of_one_key_apply_in_order() -> None:
    store = stocked()
    run(store, nested(put(b"q", value=b"1")), nested(delete(b"q")))
    assert [(kv.key, kv.version) for kv in store.get_changes_at(6)] == [(b"q", 1), (b"q", 0)]
    assert store.range(RangeRequest(b"q")).count == 0


def test_ignore_value_fails_after_a_delete_in_the_same_transaction() -> None:
    store = stocked()
    with pytest.raises(EtcdError, match="key not found"):
        run(store, delete(b"a", b"\0"), put(b"b", ignore_value=True))
    assert store.range(RangeRequest(b"a", b"z")).count == 3


def test_limit_of_128_operations_includes_nested_transactions() -> None:
    check_txn(build_transaction(success=[get(b"a")] * 128))
    check_txn(build_transaction(success=[get(b"a")] * 27 + [nested(*[get(b"a")] * 100)]))
    for operations in ([get(b"a")] * 129, [get(b"a")] * 28 + [nested(*[get(b"a")] * 100)]):
        with pytest.raises(EtcdError, match="too many operations in txn request"):
            check_txn(build_transaction(success=operations))


@pytest.mark.parametrize(
    ("operation", "words"),
    [
        ({}, "etcdserver: key not found"),
        (put(b""), "etcdserver: key is not provided"),
        (put(b"a", value=b"1", ignore_value=True), "etcdserver: value is provided"),
        (put(b"a", lease=1, ignore_lease=True), "etcdserver: lease is provided"),
        (get(b"a", sort_order="SIDEWAYS"), "etcdserver: invalid sort option"),
    ],
)
def test_invalid_operation_is_rejected_in_either_branch(operation: Any, words: str) -> None:
    for branches in ({"success": [operation]}, {"failure": [nested(operation)]}):
        with pytest.raises(EtcdError) as caught:
            check_txn(build_transaction(**branches))
        assert (caught.value.code, caught.value.message) == (3, words)


def test_transaction_with_only_ranges_is_read_only() -> None:
    assert is_read_only(build_transaction())
    assert is_read_only(build_transaction(success=[get(b"a")]))
    assert not is_read_only(build_transaction(success=[get(b"a")], failure=[put(b"a")]))
    assert not is_read_only(build_transaction(success=[nested(get(b"a"))]))
