"""The checksum that `etcdctl endpoint hashkv` uses to check that members have the same data.

It is a CRC over the records as they are stored in etcd's database, in revision order. Each record
contributes its database key (8 bytes of revision, `_`, 8 bytes of sub-revision, and `t` for a
tombstone) followed by the key-value pair as a protobuf message. Up to the compaction revision, only
the newest record of each key is included, so the result does not depend on how far compaction has
progressed.

Upstream: `unsafeHashByRev` in go.etcd.io/etcd/server/v3/storage/mvcc/hash.go.
"""

from __future__ import annotations

from kubelab.control_plane.etcd.errors import COMPACTED, FUTURE_REVISION
from kubelab.control_plane.etcd.records import Failure, KeyValue, encode
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.control_plane.etcd.store.snapshot import list_records_with_sub_revisions

# The CRC-32C (Castagnoli) polynomial, in reversed bit order.
CASTAGNOLI = 0x82F63B78


def _build_crc_table() -> tuple[int, ...]:
    table = []
    for byte in range(256):
        for _ in range(8):
            byte = byte >> 1 ^ (CASTAGNOLI if byte & 1 else 0)
        table.append(byte)
    return tuple(table)


CRC_TABLE = _build_crc_table()


def crc32c(data: bytes, crc: int = 0) -> int:
    """Compute the CRC-32C of some bytes, optionally continuing from an earlier checksum."""
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def encode_varint(number: int) -> bytes:
    """Encode an integer as a protobuf varint: seven bits per byte, least significant first."""
    number &= (1 << 64) - 1
    out = bytearray()
    while number > 0x7F:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    out.append(number)
    return bytes(out)


def encode_key_value(kv: KeyValue) -> bytes:
    """Encode a key-value pair as protobuf, omitting zero values. A tombstone has only its key."""
    if not kv.version:
        kv = KeyValue(kv.key)
    out = b""
    for number, field in enumerate(kv, 1):
        if not field:
            continue
        if isinstance(field, int):
            out += encode_varint(number << 3) + encode_varint(field)
        else:
            data = encode(field)
            out += encode_varint(number << 3 | 2) + encode_varint(len(data)) + data
    return out


def encode_revision_key(revision: int, number: int, deletion: bool) -> bytes:
    """Return the key under which etcd's database stores a record."""
    return revision.to_bytes(8, "big") + b"_" + number.to_bytes(8, "big") + b"t" * deletion


def hash_by_revision(store: Store, revision: int) -> int | Failure:
    """Return the checksum of the records up to a revision, where 0 means the current one."""
    if revision > store.revision:
        return FUTURE_REVISION
    if 0 < revision < store.compacted:
        return COMPACTED
    upper = revision or store.revision
    records = [
        (kv, number)
        for kv, number in list_records_with_sub_revisions(store)
        if kv.mod_revision <= upper
    ]
    newest = {kv.key: (kv, number) for kv, number in records}
    # If no live keys remain, etcd does not filter out superseded records.
    has_live_keys = any(kv.version for kv, _ in newest.values())
    crc = crc32c(b"key")
    for kv, number in records:
        is_compacted = kv.mod_revision <= store.compacted and has_live_keys
        if is_compacted and not (kv.version and newest[kv.key] == (kv, number)):
            continue
        crc = crc32c(
            encode_revision_key(kv.mod_revision, number, not kv.version) + encode_key_value(kv), crc
        )
    return crc
