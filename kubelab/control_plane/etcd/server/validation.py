"""The stateless checks that a member runs on a request before proposing it.

The order is the same as etcd's: first missing keys and conflicting options in all of a
transaction's operations, and then keys that would be changed twice. Checks that depend on the store
(revisions, leases and keys that must exist) run in `txn.py` when the request is applied.

Upstream: `checkRangeRequest` through `checkIntervals` in
go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc/key.go, including two quirks: nested operations are
checked before the puts at the same level, and a deletion with no upper bound counts as empty.
"""

from __future__ import annotations

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.errors import (
    DUPLICATE_KEY,
    EMPTY_KEY,
    INVALID_SORT,
    KEY_NOT_FOUND,
    LEASE_PROVIDED,
    TOO_MANY_OPS,
    VALUE_PROVIDED,
    raise_etcd_error,
)
from kubelab.control_plane.etcd.records import (
    DeleteRangeRequest,
    PutRequest,
    RangeRequest,
    RequestOp,
    TxnRequest,
)

# The maximum number of comparisons in a transaction, and of operations in each branch.
MAX_TXN_OPS = 128

Deletions = list[tuple[bytes, bytes]]


def check_range(request: RangeRequest) -> None:
    """Check that a range request has a key and valid sort options."""
    if not request.key:
        raise_etcd_error(EMPTY_KEY)
    if request.sort_order not in records.SORT_ORDERS:
        raise_etcd_error(INVALID_SORT)
    if request.sort_target not in records.SORT_TARGETS:
        raise_etcd_error(INVALID_SORT)


def check_put(request: PutRequest) -> None:
    """Check that a put has a key, and does not set a value or lease that it asks to ignore."""
    if not request.key:
        raise_etcd_error(EMPTY_KEY)
    if request.ignore_value and request.value:
        raise_etcd_error(VALUE_PROVIDED)
    if request.ignore_lease and request.lease:
        raise_etcd_error(LEASE_PROVIDED)


def check_delete_range(request: DeleteRangeRequest) -> None:
    """Check that a deletion has a key."""
    if not request.key:
        raise_etcd_error(EMPTY_KEY)


def check_txn(request: TxnRequest, allowed: int = MAX_TXN_OPS) -> None:
    """Check a transaction's size and operations, and that it changes no key twice."""
    _check_operations(request, allowed)
    for branch in (request.success, request.failure):
        # A single operation that is not nested cannot change a key twice.
        if branch[1:] or (branch and branch[0].request_txn is not None):
            _check_intervals(branch)


def is_read_only(request: TxnRequest) -> bool:
    """Check whether both branches contain only ranges, so that no consensus is needed."""
    for operation in request.success + request.failure:
        if operation.request_range is None:
            return False
    return True


def is_serializable(request: TxnRequest) -> bool:
    """Check whether a read-only transaction can be served from a member's local state."""
    operations = request.success + request.failure
    return all(o.request_range is not None and o.request_range.serializable for o in operations)


def _check_operations(request: TxnRequest, allowed: int) -> None:
    size = max(map(len, request))
    if size > allowed:
        raise_etcd_error(TOO_MANY_OPS)
    for compare in request.compare:
        if not compare.key:
            raise_etcd_error(EMPTY_KEY)
    for read, put, deletion, nested in request.success + request.failure:
        if put is not None:
            check_put(put)
        elif read is not None:
            check_range(read)
        elif deletion is not None:
            check_delete_range(deletion)
        elif nested is not None:
            _check_operations(nested, allowed - size)
        else:
            raise_etcd_error(KEY_NOT_FOUND)


def _check_intervals(operations: tuple[RequestOp, ...]) -> tuple[dict[bytes, None], Deletions]:
    """Return the keys that a branch puts and the ranges that it deletes, rejecting overlaps."""
    deletions: Deletions = []
    for operation in operations:
        deletion = operation.request_delete_range
        if deletion is not None:
            deletions.append((deletion.key, deletion.range_end or deletion.key + b"\0"))
    puts: dict[bytes, None] = {}
    for operation in operations:
        nested = operation.request_txn
        if nested is None:
            continue
        then_puts, then_deletions = _check_intervals(nested.success)
        else_puts, else_deletions = _check_intervals(nested.failure)
        for key in then_puts:
            _record_put(key, puts, deletions)
        for key in else_puts:
            # Only one of the two branches will run, so both may put the same key.
            if key not in then_puts or _is_deleted(key, deletions):
                _record_put(key, puts, deletions)
        deletions += then_deletions + else_deletions
    for operation in operations:
        if operation.request_put is not None:
            _record_put(operation.request_put.key, puts, deletions)
    return puts, deletions


def _record_put(key: bytes, puts: dict[bytes, None], deletions: Deletions) -> None:
    if key in puts or _is_deleted(key, deletions):
        raise_etcd_error(DUPLICATE_KEY)
    puts[key] = None


def _is_deleted(key: bytes, deletions: Deletions) -> bool:
    return any(start <= key < end for start, end in deletions)
