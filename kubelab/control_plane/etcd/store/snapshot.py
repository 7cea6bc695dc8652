"""Save a store as a snapshot, and restore it.

A snapshot contains all records, the leases and the current revision as JSON lines, with a checksum
on the last line. It can be restored into an empty store.

Upstream: go.etcd.io/etcd/etcdutl/v3/snapshot. A real snapshot is the database file itself.
"""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from kubelab.control_plane.etcd.records import KeyValue, encode
from kubelab.control_plane.etcd.store.keys import SortedKeys
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.control_plane.etcd.store.sizes import record_size
from kubelab.sim.tree import Obj

# A database file grows in pages, and even an empty one has a few.
PAGE_BYTES = 4096
EMPTY_BYTES = 20480


def list_records(store: Store) -> list[KeyValue]:
    """Return all records in a store, including tombstones, in the order they were written."""
    begin = max(store.compacted, store.log_start)
    stored = [old.get_record() for past in store.past.values() for block in past for old in block]
    older = [kv for kv in (*stored, *store.latest.values()) if kv.mod_revision < begin]
    changes = (store.get_changes_at(revision) for revision in range(begin, store.revision + 1))
    numbers = store.numbers

    def get_sort_key(kv: KeyValue) -> tuple[int, int]:
        return kv.mod_revision, numbers.get((kv.mod_revision, kv.key), 0)

    return [*sorted(older, key=get_sort_key), *(kv for change in changes for kv in change)]


def list_records_with_sub_revisions(store: Store) -> list[tuple[KeyValue, int]]:
    """Return all records, each with its sub-revision (its position within its revision)."""
    pairs, revision, number = [], 0, 0
    for kv in list_records(store):
        number = number + 1 if kv.mod_revision == revision else 0
        revision = kv.mod_revision
        saved_number = store.numbers.get((revision, kv.key), 0)
        pairs.append((kv, saved_number if revision <= store.compacted else number))
    return pairs


def estimate_size(store: Store) -> int:
    """Estimate the size of the database in bytes, rounded up to whole pages."""
    used = sum(17 + record_size(kv) for kv in list_records(store))
    return EMPTY_BYTES + -(-used // PAGE_BYTES) * PAGE_BYTES


def dump(store: Store) -> bytes:
    """Serialize a store."""
    header = {
        "revision": store.revision,
        "compacted": store.compacted,
        "leases": sorted(store.lessor.ttl.items()),
        "numbers": [
            (revision, base64.b64encode(key).decode(), number)
            for (revision, key), number in store.numbers.items()
        ],
    }
    lines = [json.dumps(header)]
    for kv in list_records(store):
        key = base64.b64encode(kv.key).decode()
        value = base64.b64encode(encode(kv.value)).decode()
        row = (key, kv.create_revision, kv.mod_revision, kv.version, value, kv.lease)
        lines.append(json.dumps(row))
    body = "\n".join(lines).encode() + b"\n"
    return body + hashlib.sha256(body).hexdigest().encode()


def load(blob: bytes) -> Store:
    """Restore a store from a snapshot. Raises ValueError if the snapshot is corrupt."""
    body, newline, digest = blob.rpartition(b"\n")
    if hashlib.sha256(body + newline).hexdigest().encode() != digest:
        raise ValueError("the snapshot is damaged: its checksum does not match")
    header, *rows = (json.loads(line) for line in body.splitlines())
    stored = tuple(
        KeyValue(base64.b64decode(key), created, modified, version, base64.b64decode(value), lease)
        for key, created, modified, version, value, lease in rows
    )
    leases = tuple((lease, ttl) for lease, ttl in header["leases"])
    numbers = tuple((at, base64.b64decode(key), number) for at, key, number in header["numbers"])
    return restore_image(
        StoreImage(header["revision"], header["compacted"], stored, leases, numbers)
    )


class StoreImage(NamedTuple):
    """An immutable copy of a store. The records that it shares with the store never change."""

    revision: int
    compacted: int
    records: tuple[KeyValue, ...]
    leases: tuple[tuple[int, int], ...]
    numbers: tuple[tuple[int, bytes, int], ...] = ()


def capture_image(store: Store) -> StoreImage:
    leases = tuple(sorted(store.lessor.ttl.items()))
    numbers = tuple((at, key, number) for (at, key), number in store.numbers.items())
    return StoreImage(store.revision, store.compacted, tuple(list_records(store)), leases, numbers)


def restore_image(image: StoreImage) -> Store:
    """Build a store from an image."""
    # Compacted revisions are not replayed. After `--bump-revision`, there can be billions.
    first = max(image.compacted, 2)
    older = {kv.key: kv for kv in image.records if kv.mod_revision < first}
    live = (kv for kv in older.values() if kv.version)
    store = build_compacted_store(live, first - 1, image.leases)
    changes: dict[int, list[KeyValue]] = {}
    for kv in image.records:
        changes.setdefault(kv.mod_revision, []).append(kv)
    for revision in range(first, image.revision + 1):
        store.commit(changes.get(revision, ()))
    store.compacted = image.compacted
    store.numbers = {(at, key): number for at, key, number in image.numbers}
    return store


def build_store(objects: Mapping[str, tuple[int, Obj]], revision: int) -> Store:
    """Build a store without history from objects and the revisions that wrote them."""
    records = (KeyValue(key.encode(), at, at, 1, obj) for key, (at, obj) in objects.items())
    return build_compacted_store(records, revision)


def build_compacted_store(
    records: Iterable[KeyValue], revision: int, leases: Iterable[tuple[int, int]] = ()
) -> Store:
    """Build a store without history from its current records, and its leases with their TTLs."""
    store = Store()
    for lease, ttl in leases:
        store.lessor.grant(lease, ttl, 0)
    for kv in records:
        store.latest[kv.key] = kv
        store.lessor.attach(kv.lease, kv.key)
    store.keys = SortedKeys(list(store.latest))
    store.revision = store.compacted = revision
    store.log_start = revision + 1
    return store
