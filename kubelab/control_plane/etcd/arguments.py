"""Convert a caller's arguments to etcd requests, and responses to their public form.

Callers pass etcd's field names as keyword arguments, and describe transactions with dicts. Strings
are encoded as UTF-8, and enums may be given by name or by number. Values in responses are always
bytes.

Upstream: the role of a client library such as go.etcd.io/etcd/client/v3.
"""

from __future__ import annotations

import difflib
from collections.abc import Iterable, Mapping
from functools import cache
from typing import Any, TypeVar, get_type_hints

from kubelab.control_plane.etcd import admin, records
from kubelab.control_plane.etcd.records import KeyValue, RequestOp, TxnRequest, encode
from kubelab.sim.interface import arguments
from kubelab.sim.interface.results import RecordTuple
from kubelab.sim.tree import Obj

T = TypeVar("T")

# The names of each enum field's values, in numeric order.
ENUMERATIONS: dict[str, tuple[str, ...]] = {
    "sort_order": records.SORT_ORDERS,
    "sort_target": records.SORT_TARGETS,
    "target": records.COMPARE_TARGETS,
    "result": records.COMPARE_RESULTS,
    "action": admin.ALARM_ACTIONS,
    "alarm": admin.ALARMS,
}
# The request type of each method.
REQUESTS: dict[str, Any] = {
    "range": records.RangeRequest,
    "put": records.PutRequest,
    "delete_range": records.DeleteRangeRequest,
    "compact": records.CompactionRequest,
    "lease_grant": records.LeaseGrantRequest,
    "lease_revoke": records.LeaseRevokeRequest,
    "lease_keep_alive": records.LeaseKeepAliveRequest,
    "lease_time_to_live": records.LeaseTimeToLiveRequest,
    "lease_leases": records.LeaseLeasesRequest,
    "status": records.StatusRequest,
    "member_list": records.MemberListRequest,
    "snapshot": records.SnapshotRequest,
    "alarm": admin.AlarmRequest,
    "hash_kv": admin.HashKVRequest,
    "defragment": admin.DefragmentRequest,
    "move_leader": admin.MoveLeaderRequest,
    "member_add": admin.MemberAddRequest,
    "member_remove": admin.MemberRemoveRequest,
    "member_promote": admin.MemberPromoteRequest,
}
OPERATIONS: dict[str, Any] = {
    "request_range": records.RangeRequest,
    "request_put": records.PutRequest,
    "request_delete_range": records.DeleteRangeRequest,
}
# The fields that kubelab adds to a StatusResponse.
EXTRA_FIELDS = ("state", "commit", "log")
# The fields of responses that display as tables.
TABLE_FIELDS = ("kvs", "prev_kvs", "events", "members", "leases", "alarms")
BYTES_FIELDS = ("key", "range_end", "value")


def build_request(kind: type[T], fields: Mapping[str, Any]) -> T:
    """Build a request from its fields. Raises TypeError for an unknown field."""
    known: tuple[str, ...] = kind._fields  # type: ignore[attr-defined]
    numbers = _list_integer_fields(kind.__name__)
    values: dict[str, Any] = {}
    if "prefix" in fields and "range_end" in known:
        fields = _expand_prefix(fields)
    for name, value in fields.items():
        if name not in known:
            close_matches = difflib.get_close_matches(name, known, 1)
            hint = (
                f"; did you mean {close_matches[0]!r}?"
                if close_matches
                else f"; its fields are {', '.join(known)}"
            )
            raise TypeError(f"{kind.__name__} has no field {name!r}{hint}")
        values[name] = _convert_field(name, value)
        if name in numbers:
            values[name] = arguments.check_integer(value, name)
    return kind(**values)


def _expand_prefix(fields: Mapping[str, object]) -> dict[str, object]:
    """Replace `prefix=True` with the range that it stands for, as `etcdctl --prefix` does."""
    expanded = dict(fields)
    if arguments.validate_flag(expanded.pop("prefix"), "prefix"):
        if expanded.get("range_end"):
            raise ValueError("pass either range_end or prefix=True, not both")
        if expanded.get("key") is None:
            raise ValueError("prefix=True needs a key, such as '/registry/pods/'")
        key = to_bytes("key", expanded["key"])
        expanded.update(key=key or b"\0", range_end=records.get_prefix_end(key))
    return expanded


@cache
def _list_integer_fields(name: str) -> tuple[str, ...]:
    """Return the names of a request type's integer fields."""
    kind = getattr(records, name, None) or getattr(admin, name)
    return tuple(name for name, type_ in get_type_hints(kind).items() if type_ is int)


def build_method_request(method: str, fields: Mapping[str, Any]) -> Any:
    """Build the request for an etcd method. Raises ValueError for an unknown method."""
    if method == "txn":
        return build_transaction(**fields)
    if method not in REQUESTS:
        known = ", ".join(("txn", *REQUESTS))
        raise ValueError(f"there is no method {method!r}; expected one of {known}")
    return build_request(REQUESTS[method], fields)


def _convert_field(name: str, value: Any) -> Any:
    if name in BYTES_FIELDS:
        return to_bytes(name, value)
    if name in ENUMERATIONS:
        return _parse_enum(name, ENUMERATIONS[name], value)
    if name == "filters":
        return tuple(_parse_enum(name, records.WATCH_FILTERS, item) for item in value or ())
    if name == "peerURLs":
        return (value,) if isinstance(value, str) else tuple(value)
    return value


def to_bytes(name: str, value: Any) -> bytes:
    """Convert a string, bytes or None to bytes. Raises TypeError for any other type."""
    if value is None:
        return b""
    if isinstance(value, str):
        return value.encode()
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value)
    raise TypeError(f"{name} must be bytes or a string, got {type(value).__name__}")


def _parse_enum(name: str, names: tuple[str, ...], value: Any) -> str:
    if isinstance(value, int) and 0 <= value < len(names):
        return names[value]
    text = str(value)
    # The server rejects an unknown sort order itself. Other unknown values cannot be encoded.
    if text not in names and not name.startswith("sort_"):
        raise ValueError(f"{name} must be one of {', '.join(names)}, got {value!r}")
    return text


def build_transaction(
    compare: Iterable[Any] = (), success: Iterable[Any] = (), failure: Iterable[Any] = ()
) -> TxnRequest:
    """Build a transaction from dicts that describe its comparisons and operations."""
    return TxnRequest(
        tuple(build_request(records.Compare, _to_mapping(item)) for item in compare or ()),
        tuple(_build_operation(item) for item in success or ()),
        tuple(_build_operation(item) for item in failure or ()),
    )


def _build_operation(item: Any) -> RequestOp:
    fields = {name: value for name, value in _to_mapping(item).items() if value is not None}
    if len(fields) > 1:
        raise TypeError(f"an operation must have exactly one request, got {' and '.join(fields)}")
    for name, value in fields.items():
        if name == "request_txn":
            return RequestOp(request_txn=build_transaction(**_to_mapping(value)))
        if name not in OPERATIONS:
            allowed = ", ".join((*OPERATIONS, "request_txn"))
            raise TypeError(f"there is no operation {name!r}; expected one of {allowed}")
        return RequestOp(**{name: build_request(OPERATIONS[name], _to_mapping(value))})
    return RequestOp()


def _to_mapping(item: Any) -> Mapping[str, Any]:
    if isinstance(item, Mapping):
        return item
    if hasattr(item, "_asdict"):
        plain: Mapping[str, Any] = item._asdict()
        return plain
    raise TypeError(f"expected a dict of fields, got {item!r}")


def convert_to_fields(value: object) -> object:
    """Convert a response to mappings of etcd's own fields, for clients that lack its types."""
    if isinstance(value, Obj):
        return encode(value)
    if not isinstance(value, tuple):
        return value
    if not hasattr(value, "_fields"):
        return tuple(map(convert_to_fields, value))
    pairs = zip(value._fields, value, strict=True)
    return Obj({name: convert_to_fields(item) for name, item in pairs if name not in EXTRA_FIELDS})


def encode_values(value: Any) -> Any:
    """Return a copy of a response in which every value is encoded as bytes."""
    if isinstance(value, KeyValue):
        return value if type(value.value) is bytes else value._replace(value=encode(value.value))
    if isinstance(value, tuple):
        if hasattr(value, "_fields"):
            fields = zip(value._fields, map(encode_values, value), strict=True)
            return type(value)(
                *(RecordTuple(item) if name in TABLE_FIELDS else item for name, item in fields)
            )
        return tuple(map(encode_values, value))
    return value
