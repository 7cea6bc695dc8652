"""The multi-version store, which holds every key at every revision since the last compaction.

The whole store shares one counter, the revision. Each write that changes something increments it
and stamps all of its changes with the new value. An empty store is at revision 1. A read at
revision R sees, for each key, the last record whose revision is at most R.

`latest` holds the current record of each live key. `past` holds the earlier records of each changed
or deleted key in revision order, where a deletion is a tombstone with version 0. `log` holds the
changes of each revision, for watches.

Compacting at revision C discards the records that only reads below C could see. Each key keeps its
last record up to C and all later ones. A read below C then fails with an error.

Records are shared between forks, so a fork copies only dictionaries of references. `past` and `log`
wrap each record in a `RecordVersion`, which is packed several thousand revisions after it has been
superseded.

Upstream: go.etcd.io/etcd/server/v3/storage/mvcc (`kvstore.go`, `kvstore_txn.go`, `key_index.go`).
The real etcd stores records in a file keyed by revision, and its index holds only revisions.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from itertools import chain

from kubelab.control_plane.etcd.errors import (
    COMPACTED,
    FUTURE_REVISION,
    LEASE_NOT_FOUND,
    raise_etcd_error,
)
from kubelab.control_plane.etcd.records import (
    DELETE,
    PUT,
    CompactionRequest,
    CompactionResponse,
    DeleteRangeRequest,
    DeleteRangeResponse,
    Event,
    KeyValue,
    LeaseRevokeRequest,
    LeaseRevokeResponse,
    PutRequest,
    PutResponse,
    RangeRequest,
    RangeResponse,
    ResponseHeader,
    TxnRequest,
    TxnResponse,
)
from kubelab.control_plane.etcd.store import txn
from kubelab.control_plane.etcd.store.keys import SortedKeys
from kubelab.control_plane.etcd.store.lease import Lessor
from kubelab.control_plane.etcd.store.versions import RecordVersion, pack_versions
from kubelab.sim.kernel import new_tuple
from kubelab.sim.log import AppendOnlyLog

# The earlier records of a key, in blocks so that appending does not copy all of them.
Past = tuple[tuple[RecordVersion, ...], ...]
BLOCK_SIZE = 64
NO_PAST: Past = ((),)
# Records superseded within the newest revisions stay unpacked. Older ones are packed in batches.
UNPACKED_REVISIONS, PACK_BATCH_SIZE = 8192, 512
# Revisions with more changes than this are not searched per key, so they stay unpacked in the log.
MAX_SEARCHED_CHANGES = 128


def get_mod_revision(kv: RecordVersion) -> int:
    """Return the revision that wrote a record."""
    return kv.mod_revision


def append_version(past: Past, kv: RecordVersion) -> Past:
    """Return a key's history with one more record appended."""
    block = past[-1]
    if len(block) < BLOCK_SIZE:
        return (*past[:-1], (*block, kv))
    return (*past, (kv,))


def find_version(past: Past, revision: int) -> RecordVersion | None:
    """Return the last record whose revision is at most `revision`."""
    for block in reversed(past):
        if block and block[0].mod_revision <= revision:
            return block[bisect_right(block, revision, key=get_mod_revision) - 1]
    return None


class Store:
    """The revisions of all keys. This is pure state, with no notion of time or messages."""

    def __init__(self) -> None:
        self.revision = 1
        self.compacted = -1
        self.keys = SortedKeys()
        self.latest: dict[bytes, KeyValue] = {}
        self.past: dict[bytes, Past] = {}
        self.log: AppendOnlyLog[tuple[RecordVersion, ...]] = AppendOnlyLog()
        self.log_start = 2
        # The changes in the latest revision.
        self.changes: tuple[KeyValue, ...] = ()
        # The nonzero sub-revisions of records whose log entries have been compacted.
        self.numbers: dict[tuple[int, bytes], int] = {}
        self.lessor = Lessor()
        # The values for response headers.
        self.cluster_id = 0
        self.member_id = 0
        self.raft_term = 0

    def build_header(self) -> ResponseHeader:
        """Return a response header for the current revision."""
        fields = (self.cluster_id, self.member_id, self.revision, self.raft_term)
        return new_tuple(ResponseHeader, fields)  # type: ignore[no-any-return]

    # Reads.

    def read_window(
        self, start: bytes, end: bytes, revision: int = 0, limit: int = 0
    ) -> tuple[list[KeyValue], int]:
        """Return up to `limit` pairs in a range (0 for all), and the total number in the range.

        A `revision` of 0 or less means the current one. Raises EtcdError for a compacted or future
        revision.
        """
        if revision > self.revision:
            raise_etcd_error(FUTURE_REVISION)
        if revision <= 0:
            revision = self.revision
        if revision < self.compacted:
            raise_etcd_error(COMPACTED)
        if not end:
            record = self.get(start, revision)
            return ([], 0) if record is None else ([record], 1)
        keys = self.keys.list_range(start, end)
        latest = self.latest
        if revision == self.revision:
            if len(self.keys) > len(latest):
                keys = [key for key in keys if key in latest]
            count = len(keys)
            if limit > 0:
                keys = keys[:limit]
            return [latest[key] for key in keys], count
        pairs = [kv for key in keys if (kv := self.get(key, revision)) is not None]
        return (pairs[:limit] if limit > 0 else pairs), len(pairs)

    def get(self, key: bytes, revision: int) -> KeyValue | None:
        """Return a key's record at an uncompacted revision, or None if it did not exist then."""
        kv = self.latest.get(key)
        if kv is None or kv.mod_revision > revision:
            old = find_version(self.past.get(key, NO_PAST), revision)
            return None if old is None or not old.version else old.get_record()
        return kv

    def range(self, request: RangeRequest) -> RangeResponse:
        """Execute a range request. Raises EtcdError if it fails."""
        return txn.execute_range(self, request, self.build_header())

    # Writes.

    def put(self, request: PutRequest) -> PutResponse:
        """Set one key. Raises EtcdError if the request fails."""
        if request.lease:
            self.lessor.require_lease(request.lease)
        change = txn.PendingRevision(self)
        response = change.put(request)
        change.commit()
        return response._replace(header=self.build_header())

    def delete_range(self, request: DeleteRangeRequest) -> DeleteRangeResponse:
        """Delete the keys in a range."""
        change = txn.PendingRevision(self)
        response = change.delete_range(request)
        change.commit()
        return response._replace(header=self.build_header())

    def txn(self, request: TxnRequest) -> TxnResponse:
        """Evaluate the comparisons and apply one branch atomically. Raises EtcdError on failure."""
        return txn.execute_txn(self, request)

    def revoke(self, request: LeaseRevokeRequest) -> LeaseRevokeResponse:
        """Revoke a lease and delete its keys in one revision. Raises EtcdError if it is unknown."""
        if request.ID not in self.lessor.ttl:
            raise_etcd_error(LEASE_NOT_FOUND)
        change = txn.PendingRevision(self)
        for key in self.lessor.keys(request.ID):
            change.delete(key)
        self.lessor.remove_lease(request.ID)
        change.commit()
        return LeaseRevokeResponse(self.build_header())

    def commit(self, changes: Sequence[KeyValue]) -> None:
        """Store the changes of the next revision, or the surviving changes of a compacted one."""
        latest, past = self.latest, self.past
        versions = tuple(map(RecordVersion, changes))
        self.log.append(versions)
        for kv, version in zip(changes, versions, strict=True):
            key = kv.key
            old = latest.get(key)
            if old is not None:
                past[key] = append_version(
                    past.get(key, NO_PAST), self._find_superseded_version(old)
                )
                if old.lease:
                    self.lessor.detach(old.lease, key)
            elif key not in past:
                self.keys.add(key)
            if kv.version:
                latest[key] = kv
                if kv.lease:
                    self.lessor.attach(kv.lease, key)
            else:
                latest.pop(key, None)
                past[key] = append_version(past.get(key, NO_PAST), version)
        self.changes = tuple(changes)
        self._advance_revision()

    def catch_up(self, later: Store) -> None:
        """Add the revisions of a later copy of this store, which may have compacted older ones.

        Unlike `commit`, this shares the records without unpacking them, and ignores leases.
        """
        for key, later_past in later.past.items():
            past = self.past.get(key, NO_PAST)
            last = past[-1][-1] if past[-1] else None
            # One transaction can change a key twice, so equal revisions are added too, in order.
            since = last.mod_revision if last else 0
            added = [one for one in chain.from_iterable(later_past) if one.mod_revision >= since]
            if added and added[0] is last:
                del added[0]
            for version in added:
                past = append_version(past, version)
            if key not in self.past and key not in self.latest:
                self.keys.add(key)
            self.past[key] = past
        for key in later.latest:
            if key not in self.past and key not in self.latest:
                self.keys.add(key)
        self.latest = later.latest.copy()
        while self.revision < later.revision:
            self.log.append(later._get_versions_at(self.revision + 1))
            self._advance_revision()

    def _advance_revision(self) -> None:
        self.revision += 1
        if not self.revision % PACK_BATCH_SIZE:
            self._pack_superseded_records(self.revision - UNPACKED_REVISIONS)

    def _get_versions_at(self, revision: int) -> tuple[RecordVersion, ...]:
        at = revision - self.log_start
        return self.log[at] if 0 <= at < len(self.log) else ()

    def _find_superseded_version(self, kv: KeyValue) -> RecordVersion:
        """Return a live record's `RecordVersion`, unpacking it in case a fork has already
        superseded it.
        """
        versions = self._get_versions_at(kv.mod_revision)
        matches = (
            [version for version in versions if version.key == kv.key]
            if len(versions) <= MAX_SEARCHED_CHANGES
            else []
        )
        if len(matches) != 1:
            return RecordVersion(kv)
        matches[0].kept = kv
        return matches[0]

    def _pack_superseded_records(self, until: int) -> None:
        """Pack the records that a batch of revisions superseded, unless they have been
        compacted.
        """
        replaced = (
            find_version(self.past.get(version.key, NO_PAST), revision - 1)
            for revision in range(max(until - PACK_BATCH_SIZE, self.compacted) + 1, until + 1)
            for version in self._get_versions_at(revision)
        )
        pack_versions(filter(None, replaced))

    # Compaction.

    def compact(self, request: CompactionRequest) -> CompactionResponse:
        """Discard the history before a revision. Raises EtcdError for a compacted or future one."""
        revision = request.revision
        if revision <= self.compacted:
            raise_etcd_error(COMPACTED)
        if revision > self.revision:
            raise_etcd_error(FUTURE_REVISION)
        self._save_sub_revisions(revision)
        self.compacted = revision
        for key, past in list(self.past.items()):
            self._compact_key(key, past, revision)
        self._compact_log(revision)
        return CompactionResponse(self.build_header())

    def _save_sub_revisions(self, revision: int) -> None:
        """Remember the sub-revisions of surviving records before their log entries are dropped."""
        for compacted_revision in range(max(self.compacted + 1, self.log_start), revision + 1):
            for number, kv in enumerate(self._get_versions_at(compacted_revision)):
                if number:
                    self.numbers[compacted_revision, kv.key] = number
        for written_revision, key in list(self.numbers):
            kept = self.get(key, revision)
            if written_revision < revision and (
                kept is None or kept.mod_revision != written_revision
            ):
                del self.numbers[written_revision, key]

    def _compact_key(self, key: bytes, past: Past, revision: int) -> None:
        kv = self.latest.get(key)
        if kv is not None and kv.mod_revision <= revision:
            del self.past[key]
            return
        kept = [record for block in past for record in block]
        last = bisect_right(kept, revision, key=get_mod_revision) - 1
        if last < 0:
            return
        # Keep a tombstone at exactly this revision, because a watch starting here must report it.
        is_deleted = not kept[last].version and kept[last].mod_revision < revision
        kept = kept[last + is_deleted :]
        if kept:
            self.past[key] = tuple(
                tuple(kept[at : at + BLOCK_SIZE]) for at in range(0, len(kept), BLOCK_SIZE)
            )
        else:
            del self.past[key]
            if kv is None:
                self.keys.remove(key)

    def _compact_log(self, revision: int) -> None:
        """Drop complete chunks, and keep only each key's last change in the compacted revision."""
        log, chunk = self.log, AppendOnlyLog.CHUNK
        drop = min((revision - self.log_start) // chunk, len(log.chunks))
        if drop > 0:
            log.drop_chunks(drop)
            self.log_start += drop * chunk
        at = revision - self.log_start
        if at >= 0:
            changes = log[at]
            final = {kv.key: kv for kv in changes}
            if len(final) < len(changes):
                number, offset = divmod(at, chunk)
                rest = tuple(kv for kv in changes if final[kv.key] is kv)
                if number == len(log.chunks):
                    log.open[offset] = rest
                else:
                    block = log.get_chunk(number).copy()
                    block[offset] = rest
                    log.replace_chunk(number, block)

    # Events.

    def get_changes_at(self, revision: int) -> tuple[KeyValue, ...]:
        """Return the changes in a revision, in the order in which they were made."""
        return tuple([version.get_record() for version in self._get_versions_at(revision)])

    def list_changed_keys(self, since: int, until: int, prefixes: tuple[bytes, ...]) -> list[bytes]:
        """Return the keys under some prefixes that changed after `since`, without unpacking."""
        return [
            version.key
            for revision in range(since + 1, until + 1)
            for version in self._get_versions_at(revision)
            if version.key.startswith(prefixes)
        ]

    def build_event(self, kv: KeyValue, prev_kv: bool = False) -> Event:
        """Build the watch event for a change, including the previous record if requested."""
        before = None
        if prev_kv and not (kv.version and kv.create_revision == kv.mod_revision):
            if kv.mod_revision - 1 >= self.compacted:
                before = self.get(kv.key, kv.mod_revision - 1)
        event: Event = new_tuple(Event, (PUT if kv.version else DELETE, kv, before))
        return event
