"""The requests and responses of etcd's v3 API, with etcd's own field names.

They are all named tuples, so they are immutable, compare by value and can be sent in messages. Keys
are bytes. A value is either bytes or an API object (`Obj`) that the API server stored without
serializing it, and `encode` converts it to bytes when needed. As in protobuf, scalars are never
absent: an omitted field is zero, empty or false. Enums are represented by their names, such as
`"MOD"` and `"DESCEND"`.

Upstream: `rpc.proto` and `kv.proto` in go.etcd.io/etcd/api/v3. The API server's client is
go.etcd.io/etcd/client/v3. Authentication and the disk maintenance calls are omitted.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any, NamedTuple

from kubelab.sim.interface.results import display_briefly, tabulate
from kubelab.sim.interface.tables import Table, TableDisplay
from kubelab.sim.tree import Obj

Value = bytes | Obj

PUT, DELETE = "PUT", "DELETE"
NONE, ASCEND, DESCEND = "NONE", "ASCEND", "DESCEND"
SORT_ORDERS = (NONE, ASCEND, DESCEND)
SORT_TARGETS = ("KEY", "VERSION", "CREATE", "MOD", "VALUE")
COMPARE_TARGETS = ("VERSION", "CREATE", "MOD", "VALUE", "LEASE")
COMPARE_RESULTS = ("EQUAL", "GREATER", "LESS", "NOT_EQUAL")
WATCH_FILTERS = ("NOPUT", "NODELETE")


def encode(value: Value) -> bytes:
    """Convert a value to bytes, encoding an API object as compact JSON."""
    if isinstance(value, bytes):
        return value
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()


def get_prefix_end(prefix: bytes) -> bytes:
    """Return the `range_end` that selects all keys with a prefix."""
    stem = prefix.rstrip(b"\xff")
    return stem[:-1] + bytes([stem[-1] + 1]) if stem else b"\0"


class Failure(NamedTuple):
    """The result of a failed call: a gRPC code and etcd's error message."""

    code: int
    message: str


class EtcdError(Exception):
    """A call to etcd failed. `code` is the gRPC code, and `message` is etcd's own message."""

    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.message = message

    def __reduce__(self) -> Any:
        return EtcdError, (self.code, self.message)


@display_briefly
class KeyValue(NamedTuple):
    """A key at one revision. Inside the store, version 0 marks a deletion."""

    key: bytes
    create_revision: int = 0
    mod_revision: int = 0
    version: int = 0
    value: Value = b""
    lease: int = 0

    def _build_row(self) -> dict[str, object]:
        return {
            "key": self.key.decode(errors="backslashreplace"),
            "create_revision": self.create_revision,
            "mod_revision": self.mod_revision,
            "version": self.version,
            "lease": self.lease,
            "value": encode(self.value).decode(errors="backslashreplace"),
        }


@display_briefly
class Event(NamedTuple):
    """A change to a key, as reported by a watch."""

    type: str
    kv: KeyValue
    prev_kv: KeyValue | None = None

    def _build_row(self) -> dict[str, object]:
        return {"type": self.type, **self.kv._build_row()}


class ResponseHeader(NamedTuple):
    """Identifies the member that responded and the store's revision at the time."""

    cluster_id: int = 0
    member_id: int = 0
    revision: int = 0
    raft_term: int = 0


# Reading and writing keys.


class RangeRequest(NamedTuple):
    key: bytes = b""
    range_end: bytes = b""
    limit: int = 0
    revision: int = 0
    sort_order: str = NONE
    sort_target: str = "KEY"
    serializable: bool = False
    keys_only: bool = False
    count_only: bool = False
    min_mod_revision: int = 0
    max_mod_revision: int = 0
    min_create_revision: int = 0
    max_create_revision: int = 0


class _RangeFields(NamedTuple):
    header: ResponseHeader
    kvs: Sequence[KeyValue] = ()
    more: bool = False
    count: int = 0  # type: ignore[assignment]  # hides tuple.count


class RangeResponse(TableDisplay, _RangeFields):
    """The keys that were read. A notebook displays them as a table."""

    __slots__ = ()

    def to_records(self) -> list[dict[str, object]]:
        return [kv._build_row() for kv in self.kvs]

    def _build_table(self) -> Table:
        summary = f"Matching keys: {self.count}. The store is at revision {self.header.revision}."
        if self.more:
            summary += f" The limit leaves out {self.count - len(self.kvs)}."
        if not self.count:
            summary += " A key must match exactly, unless you pass prefix=True."
        return tabulate(self.to_records(), summary)


class PutRequest(NamedTuple):
    key: bytes = b""
    value: Value = b""
    lease: int = 0
    prev_kv: bool = False
    ignore_value: bool = False
    ignore_lease: bool = False


@display_briefly
class PutResponse(NamedTuple):
    header: ResponseHeader
    prev_kv: KeyValue | None = None


class DeleteRangeRequest(NamedTuple):
    key: bytes = b""
    range_end: bytes = b""
    prev_kv: bool = False


@display_briefly
class DeleteRangeResponse(NamedTuple):
    header: ResponseHeader
    deleted: int = 0
    prev_kvs: tuple[KeyValue, ...] = ()


class Compare(NamedTuple):
    """A transaction's condition, which compares the key's `target` field using `result`."""

    key: bytes = b""
    target: str = "VERSION"
    result: str = "EQUAL"
    version: int = 0
    create_revision: int = 0
    mod_revision: int = 0
    value: Value = b""
    lease: int = 0
    range_end: bytes = b""


class RequestOp(NamedTuple):
    """One operation in a transaction. Exactly one of the four fields is set."""

    request_range: RangeRequest | None = None
    request_put: PutRequest | None = None
    request_delete_range: DeleteRangeRequest | None = None
    request_txn: TxnRequest | None = None


class TxnRequest(NamedTuple):
    compare: tuple[Compare, ...] = ()
    success: tuple[RequestOp, ...] = ()
    failure: tuple[RequestOp, ...] = ()


@display_briefly
class ResponseOp(NamedTuple):
    """The response to one operation in a transaction."""

    response_range: RangeResponse | None = None
    response_put: PutResponse | None = None
    response_delete_range: DeleteRangeResponse | None = None
    response_txn: TxnResponse | None = None


@display_briefly
class TxnResponse(NamedTuple):
    header: ResponseHeader
    succeeded: bool = False
    responses: tuple[ResponseOp, ...] = ()


class CompactionRequest(NamedTuple):
    revision: int = 0
    physical: bool = False


class CompactionResponse(NamedTuple):
    header: ResponseHeader


# Watches.


class WatchRequest(NamedTuple):
    """A request to open a watch. A `watch_id` of 0 lets the server choose the ID."""

    key: bytes = b""
    range_end: bytes = b""
    start_revision: int = 0
    progress_notify: bool = False
    filters: tuple[str, ...] = ()
    prev_kv: bool = False
    watch_id: int = 0
    fragment: bool = False


class WatchCancelRequest(NamedTuple):
    watch_id: int = 0


class WatchProgressRequest(NamedTuple):
    pass


@display_briefly
class WatchResponse(NamedTuple):
    header: ResponseHeader
    watch_id: int = 0
    created: bool = False
    canceled: bool = False
    compact_revision: int = 0
    cancel_reason: str = ""
    fragment: bool = False
    events: tuple[Event, ...] = ()

    def _build_row(self) -> dict[str, object]:
        fields = {name: value for name, value in self._asdict().items() if name != "header"}
        return {"revision": self.header.revision, **fields, "events": len(self.events)}


# Leases.


class LeaseGrantRequest(NamedTuple):
    TTL: int = 0
    ID: int = 0


class LeaseGrantResponse(NamedTuple):
    header: ResponseHeader
    ID: int = 0
    TTL: int = 0
    error: str = ""


class LeaseRevokeRequest(NamedTuple):
    ID: int = 0


class LeaseRevokeResponse(NamedTuple):
    header: ResponseHeader


class LeaseKeepAliveRequest(NamedTuple):
    ID: int = 0


class LeaseKeepAliveResponse(NamedTuple):
    header: ResponseHeader
    ID: int = 0
    TTL: int = 0


class LeaseTimeToLiveRequest(NamedTuple):
    ID: int = 0
    keys: bool = False


@display_briefly
class LeaseTimeToLiveResponse(NamedTuple):
    header: ResponseHeader
    ID: int = 0
    TTL: int = 0
    grantedTTL: int = 0
    keys: tuple[bytes, ...] = ()


class LeaseLeasesRequest(NamedTuple):
    pass


class LeaseStatus(NamedTuple):
    ID: int = 0


@display_briefly
class LeaseLeasesResponse(NamedTuple):
    header: ResponseHeader
    leases: tuple[LeaseStatus, ...] = ()


# Members.


class StatusRequest(NamedTuple):
    pass


@display_briefly
class StatusResponse(NamedTuple):
    header: ResponseHeader
    version: str = ""
    dbSize: int = 0
    leader: int = 0
    raftIndex: int = 0
    raftTerm: int = 0
    raftAppliedIndex: int = 0
    errors: tuple[str, ...] = ()
    dbSizeInUse: int = 0
    isLearner: bool = False
    storageVersion: str = ""
    dbSizeQuota: int = 0
    # Not part of etcd's response: the Raft state that its metrics and logs would show.
    state: str = ""
    commit: int = 0
    log: tuple[Any, ...] = ()

    @property
    def member_id(self) -> int:
        """The ID of the member that responded."""
        return self.header.member_id

    @property
    def raft_term(self) -> int:
        """The member's current term."""
        return self.raftTerm

    @property
    def raft_index(self) -> int:
        """The index of the last entry in the member's log."""
        return self.raftIndex

    @property
    def raft_applied_index(self) -> int:
        """The index of the last entry that the member has applied."""
        return self.raftAppliedIndex


class EtcdMember(NamedTuple):
    ID: int = 0
    name: str = ""
    peerURLs: tuple[str, ...] = ()
    clientURLs: tuple[str, ...] = ()
    isLearner: bool = False


class MemberListRequest(NamedTuple):
    linearizable: bool = True


class _MemberListFields(NamedTuple):
    header: ResponseHeader
    members: tuple[EtcdMember, ...] = ()


class MemberListResponse(TableDisplay, _MemberListFields):
    """The members of the cluster. A notebook displays them as a table."""

    __slots__ = ()

    def to_records(self) -> list[dict[str, object]]:
        return [member._asdict() for member in self.members]

    def _build_table(self) -> Table:
        return tabulate(self.to_records())


class SnapshotRequest(NamedTuple):
    pass


@display_briefly
class SnapshotResponse(NamedTuple):
    header: ResponseHeader
    remaining_bytes: int = 0
    blob: bytes = b""
    version: str = ""
