"""Determine whether a write to an external etcd succeeded when its response was lost.

The local mirror is brought up to date first. If it contains a revision with exactly the changes
that the write requested, that revision is taken to be the write. Only otherwise is the write sent
again, and an error that a successful first attempt would explain is then treated as success.

Upstream: kube-apiserver does not do this. It returns an error, and its client has to read the
current state.
"""

from __future__ import annotations

from typing import Any

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.errors import COMPACTED, LEASE_EXISTS, LEASE_NOT_FOUND
from kubelab.control_plane.etcd.records import Failure, KeyValue, RequestOp, ResponseOp, encode
from kubelab.control_plane.etcd.store.mvcc import Store

# The error that a retry receives if the first attempt had succeeded.
ALREADY_APPLIED_ERRORS = {
    "lease_grant": LEASE_EXISTS,
    "lease_revoke": LEASE_NOT_FOUND,
    "compact": COMPACTED,
}


def recover_response(store: Store, method: str, request: Any, since: int) -> Any:
    """Return the response to a write if it was stored after revision `since`, or else None."""
    branches = (
        {True: request.success, False: request.failure}
        if method == "txn"
        else {True: (to_request_op(method, request),)}
    )
    for revision in range(since + 1, store.revision + 1):
        changes = store.get_changes_at(revision)
        for succeeded, operations in branches.items():
            if changes and matches_changes(operations, changes):
                header = store.build_header()._replace(revision=revision)
                return build_response(method, operations, header, succeeded, len(changes))
    return None


def to_request_op(method: str, request: Any) -> RequestOp:
    """Express a put or delete request as a transaction operation."""
    if method == "put":
        return RequestOp(request_put=request)
    if method == "delete_range":
        return RequestOp(request_delete_range=request)
    return RequestOp()


def matches_changes(operations: tuple[RequestOp, ...], changes: tuple[KeyValue, ...]) -> bool:
    """Check whether the operations would produce exactly these changes."""
    puts = {op.request_put.key: op.request_put for op in operations if op.request_put}
    spans = [op.request_delete_range for op in operations if op.request_delete_range]
    changed = {kv.key: kv for kv in changes}
    for key, put in puts.items():
        kv = changed.pop(key, None)
        if kv is None or not kv.version or encode(kv.value) != encode(put.value):
            return False
    return all(
        not kv.version and any(is_in_range(key, span.key, span.range_end) for span in spans)
        for key, kv in changed.items()
    )


def is_in_range(key: bytes, start: bytes, end: bytes) -> bool:
    """Check whether a key equals `start` or is within the range."""
    return key == start or (bool(end) and key > start and (end == b"\0" or key < end))


def build_response(
    method: str,
    operations: tuple[RequestOp, ...],
    header: records.ResponseHeader,
    succeeded: bool,
    count: int,
) -> Any:
    """Build the response that etcd would have sent."""
    put, deleted = records.PutResponse(header), records.DeleteRangeResponse(header, count)
    if method != "txn":
        return put if method == "put" else deleted
    responses = tuple(
        ResponseOp(response_put=put)
        if op.request_put
        else ResponseOp(response_delete_range=deleted)
        if op.request_delete_range
        else ResponseOp(response_range=records.RangeResponse(header))
        for op in operations
    )
    return records.TxnResponse(header, succeeded, responses)


def resolve_retry_result(store: Store, method: str, request: Any, result: Any) -> Any:
    """Replace a retry's error with success if the error shows that the first attempt succeeded."""
    if not isinstance(result, Failure) or result != ALREADY_APPLIED_ERRORS.get(method):
        return result
    header = store.build_header()
    if method == "lease_grant":
        return records.LeaseGrantResponse(header, request.ID, request.TTL)
    if method == "lease_revoke":
        return records.LeaseRevokeResponse(header)
    return records.CompactionResponse(header)
