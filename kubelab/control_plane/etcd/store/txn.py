"""Execute range requests and transactions.

A transaction runs in three steps. First, all comparisons, including nested ones, are evaluated
against the initial state, which determines the operations to run. Next, those operations are
validated. Finally, they run in order on a `PendingRevision`, an uncommitted revision that later
operations can see but the store cannot. The revision is committed only after every operation has
succeeded, so
a failed transaction changes nothing.

Upstream: go.etcd.io/etcd/server/v3/etcdserver/txn (`txn.go`, `range.go`, `put.go`).
"""

from __future__ import annotations

from operator import itemgetter
from typing import TYPE_CHECKING, NamedTuple, Protocol

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.errors import (
    COMPACTED,
    FUTURE_REVISION,
    KEY_NOT_FOUND,
    raise_etcd_error,
)
from kubelab.control_plane.etcd.records import (
    Compare,
    DeleteRangeRequest,
    DeleteRangeResponse,
    Failure,
    KeyValue,
    PutRequest,
    PutResponse,
    RangeRequest,
    RangeResponse,
    RequestOp,
    ResponseHeader,
    ResponseOp,
    TxnRequest,
    TxnResponse,
    Value,
    encode,
)
from kubelab.control_plane.etcd.store.keys import NO_END
from kubelab.sim.kernel import new_tuple

if TYPE_CHECKING:
    from kubelab.control_plane.etcd.store.mvcc import Store

MISSING_KEY = KeyValue(b"")
# The index of each sort target's field in a KeyValue.
SORT_FIELDS = {"KEY": 0, "CREATE": 1, "MOD": 2, "VERSION": 3}


class ReadView(Protocol):
    """A source for range reads: either the store or an uncommitted revision."""

    def read_window(
        self, start: bytes, end: bytes, revision: int, limit: int
    ) -> tuple[list[KeyValue], int]: ...


# Ranges.


def execute_range(view: ReadView, request: RangeRequest, header: ResponseHeader) -> RangeResponse:
    """Execute a range request, applying its filters, sort order and limit."""
    limit = request.limit
    filtered = bool(
        request.min_mod_revision
        or request.max_mod_revision
        or request.min_create_revision
        or request.max_create_revision
    )
    # Reading one extra pair shows whether there are more. Filters and an explicit sort order need
    # every pair. A sort target alone does not, so it sorts only the pairs within the limit.
    read_all = limit <= 0 or filtered or request.sort_order != records.NONE
    kvs, count = view.read_window(
        request.key, request.range_end, request.revision, 0 if read_all else limit + 1
    )
    if request.count_only:
        return RangeResponse(header, count=count)
    if filtered:
        kvs = [kv for kv in kvs if _matches_filters(kv, request)]
    if request.sort_target != "KEY" or request.sort_order == records.DESCEND:
        kvs = _sort_pairs(kvs, request)
    more = 0 < limit < len(kvs)
    if more:
        kvs = kvs[:limit]
    if request.keys_only:
        kvs = [kv._replace(value=b"") for kv in kvs]
    return RangeResponse(header, tuple(kvs), more, count)


def _matches_filters(kv: KeyValue, request: RangeRequest) -> bool:
    """Check whether a pair is within a request's revision bounds, where 0 means unbounded."""
    low, high = request.min_mod_revision, request.max_mod_revision
    first, last = request.min_create_revision, request.max_create_revision
    return not (
        (high and kv.mod_revision > high)
        or (low and kv.mod_revision < low)
        or (last and kv.create_revision > last)
        or (first and kv.create_revision < first)
    )


def _sort_pairs(kvs: list[KeyValue], request: RangeRequest) -> list[KeyValue]:
    """Sort pairs as the request specifies, leaving ties in key order."""
    descending = request.sort_order == records.DESCEND
    if request.sort_target == "VALUE":
        return sorted(kvs, key=_get_encoded_value, reverse=descending)
    field = SORT_FIELDS[request.sort_target]
    return sorted(kvs, key=itemgetter(field), reverse=descending)


def _get_encoded_value(kv: KeyValue) -> bytes:
    return encode(kv.value)


# Comparisons.


def apply_compare(store: Store, compare: Compare) -> bool:
    """Check whether a comparison is true for every key in its range.

    A missing key is compared as if its fields were zero, so version 0 means that the key does not
    exist. A comparison on the value of a missing key is always false.
    """
    if not compare.range_end:
        return _compare_kv(store.latest.get(compare.key), compare)
    kvs, _ = store.read_window(compare.key, compare.range_end)
    return all(_compare_kv(kv, compare) for kv in kvs or (None,))


def _compare_kv(kv: KeyValue | None, compare: Compare) -> bool:
    target, result = compare.target, compare.result
    if kv is None:
        if target == "VALUE":
            return False
        kv = MISSING_KEY
    actual: int | bytes
    expected: int | bytes
    if target == "MOD":
        actual, expected = kv.mod_revision, compare.mod_revision
    elif target == "VERSION":
        actual, expected = kv.version, compare.version
    elif target == "CREATE":
        actual, expected = kv.create_revision, compare.create_revision
    elif target == "LEASE":
        actual, expected = kv.lease, compare.lease
    else:
        actual, expected = encode(kv.value), encode(compare.value)
    if result == "EQUAL":
        return actual == expected
    if result == "NOT_EQUAL":
        return actual != expected
    if result == "GREATER":
        return actual > expected  # type: ignore[operator]
    return actual < expected  # type: ignore[operator]


# Uncommitted revisions.


class PendingRevision:
    """The next revision before it is committed: its ordered changes and each key's new state."""

    __slots__ = ("changes", "fresh", "revision", "store")

    def __init__(self, store: Store) -> None:
        self.store = store
        self.revision = store.revision + 1
        self.changes: list[KeyValue] = []
        self.fresh: dict[bytes, KeyValue | None] = {}

    def build_header(self) -> ResponseHeader:
        """Return the header for a nested response, which has the new revision after any change."""
        return ResponseHeader(revision=self.revision if self.changes else self.revision - 1)

    def get(self, key: bytes) -> KeyValue | None:
        """Return a key's record, taking the operations so far into account."""
        if key in self.fresh:
            return self.fresh[key]
        return self.store.latest.get(key)

    def read_window(
        self, start: bytes, end: bytes, revision: int = 0, limit: int = 0
    ) -> tuple[list[KeyValue], int]:
        """Return the pairs in a range, taking the operations so far into account."""
        if revision > 0 or not self.changes:
            return self.store.read_window(start, end, revision, limit)
        if not end:
            record = self.get(start)
            return ([], 0) if record is None else ([record], 1)
        pairs = {kv.key: kv for kv in self.store.read_window(start, end)[0]}
        for key, kv in self.fresh.items():
            if key >= start and (end == NO_END or key < end):
                if kv is None:
                    pairs.pop(key, None)
                else:
                    pairs[key] = kv
        ordered = [pairs[key] for key in sorted(pairs)]
        return (ordered[:limit] if limit > 0 else ordered), len(ordered)

    def put(self, request: PutRequest) -> PutResponse:
        key, old = request.key, self.get(request.key)
        value: Value = request.value
        lease = request.lease
        if request.ignore_value or request.ignore_lease:
            if old is None:
                raise_etcd_error(KEY_NOT_FOUND)
            value = old.value if request.ignore_value else value
            lease = old.lease if request.ignore_lease else lease
        revision = self.revision
        create_revision, version = (
            (revision, 0) if old is None else (old.create_revision, old.version)
        )
        kv: KeyValue = new_tuple(
            KeyValue, (key, create_revision, revision, version + 1, value, lease)
        )
        self.changes.append(kv)
        self.fresh[key] = kv
        header = new_tuple(ResponseHeader, (0, 0, revision, 0))
        fields = (header, old if request.prev_kv else None)
        return new_tuple(PutResponse, fields)  # type: ignore[no-any-return]

    def delete(self, key: bytes) -> None:
        """Delete a key that exists."""
        self.changes.append(KeyValue(key, 0, self.revision))
        self.fresh[key] = None

    def delete_range(self, request: DeleteRangeRequest) -> DeleteRangeResponse:
        kvs, count = self.read_window(request.key, request.range_end)
        for kv in kvs:
            self.delete(kv.key)
        return DeleteRangeResponse(
            self.build_header(), count, tuple(kvs) if request.prev_kv else ()
        )

    def commit(self) -> None:
        """Commit the revision to the store, unless it has no changes."""
        if self.changes:
            self.store.commit(self.changes)


# Transactions.


class TxnBranch(NamedTuple):
    """The branch that a transaction takes, along with those of its nested transactions."""

    succeeded: bool
    operations: tuple[RequestOp, ...]
    # The branch of each nested transaction, in order.
    nested: tuple[TxnBranch, ...]


def execute_txn(store: Store, request: TxnRequest) -> TxnResponse:
    """Execute a transaction and commit its changes."""
    change, succeeded, responses = prepare_txn(store, request)
    change.commit()
    fields = (store.build_header(), succeeded, responses)
    return new_tuple(TxnResponse, fields)  # type: ignore[no-any-return]


def prepare_txn(
    store: Store, request: TxnRequest
) -> tuple[PendingRevision, bool, tuple[ResponseOp, ...]]:
    """Run a transaction without committing it.

    Returns the uncommitted revision, whether the comparisons were true, and the responses.
    """
    branch = _choose_branch(store, request)
    failure = _check_branch(store, branch)
    if failure is not None:
        raise_etcd_error(failure)
    change = PendingRevision(store)
    return change, branch.succeeded, _run_branch(change, branch)


def _choose_branch(store: Store, request: TxnRequest) -> TxnBranch:
    """Evaluate a transaction's comparisons, including nested ones, against the initial state."""
    succeeded = True
    for compare in request.compare:
        succeeded = succeeded and apply_compare(store, compare)
    operations = request.success if succeeded else request.failure
    nested: tuple[TxnBranch, ...] = ()
    for operation in operations:
        if operation.request_txn is not None:
            nested = (*nested, _choose_branch(store, operation.request_txn))
    return TxnBranch(succeeded, operations, nested)


def _check_branch(store: Store, branch: TxnBranch) -> Failure | None:
    """Validate a branch before any of it runs.

    An invalid put raises immediately. The failure of the first unreadable range is returned instead
    of raised, because errors in puts take precedence.
    """
    failure = None
    nested = iter(branch.nested)
    for read, put, _, inner in branch.operations:
        if put is not None:
            if (put.ignore_value or put.ignore_lease) and put.key not in store.latest:
                raise_etcd_error(KEY_NOT_FOUND)
            if put.lease:
                store.lessor.require_lease(put.lease)
        elif read is not None:
            if read.revision > store.revision:
                failure = failure or FUTURE_REVISION
            # Inside a transaction, a negative revision does not mean the current one.
            elif read.revision and read.revision < store.compacted:
                failure = failure or COMPACTED
        elif inner is not None:
            nested_failure = _check_branch(store, next(nested))
            failure = failure or nested_failure
    return failure


def _run_branch(change: PendingRevision, branch: TxnBranch) -> tuple[ResponseOp, ...]:
    nested = iter(branch.nested)
    responses = []
    for range_request, put, deletion, _ in branch.operations:
        if put is not None:
            response: ResponseOp = new_tuple(ResponseOp, (None, change.put(put), None, None))
        elif range_request is not None:
            response = ResponseOp(
                response_range=execute_range(change, range_request, change.build_header())
            )
        elif deletion is not None:
            response = ResponseOp(response_delete_range=change.delete_range(deletion))
        else:
            inner = next(nested)
            answers = _run_branch(change, inner)
            response = ResponseOp(
                response_txn=TxnResponse(ResponseHeader(), inner.succeeded, answers)
            )
        responses.append(response)
    return tuple(responses)
