"""Store the versions of a key, compressing old ones to save memory.

A version that was superseded long ago is rarely read, so its record is pickled and compressed in a
batch with others of about the same age. Packing happens in place, because forks and snapshots share
the versions, and a record would stay in memory for as long as any of them referenced it. A real
etcd keeps its records in a database file instead.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any
from weakref import WeakKeyDictionary

from kubelab.control_plane.etcd.records import KeyValue, Value
from kubelab.sim.packing import pack_value, unpack_value


class PackedBatch:
    """A group of records that were compressed together."""

    def __init__(self, records: list[KeyValue]) -> None:
        self.data = pack_value(list(map(tuple, records)))

    def unpack_records(self) -> list[KeyValue]:
        """Return the records, which stay unpacked for all readers until the next batch is
        packed.
        """
        records = _UNPACKED_BATCHES.get(self)
        if records is None:
            records = _UNPACKED_BATCHES[self] = list(map(KeyValue._make, unpack_value(self.data)))
        return records


# A range read at an old revision visits batches in any order, so all unpacked ones are cached.
_UNPACKED_BATCHES: WeakKeyDictionary[PackedBatch, list[KeyValue]] = WeakKeyDictionary()


class RecordVersion:
    """A proxy for one record of a key. The fields used to look it up are never packed."""

    __slots__ = ("kept", "key", "mod_revision", "version")

    def __init__(self, kv: KeyValue) -> None:
        self.key, self.mod_revision, self.version = kv.key, kv.mod_revision, kv.version
        # Either the record itself, or its batch and its index in that batch.
        self.kept: KeyValue | tuple[PackedBatch, int] = kv

    def get_record(self) -> KeyValue:
        """Return the record, unpacking it if necessary."""
        kept = self.kept
        return kept if isinstance(kept, KeyValue) else kept[0].unpack_records()[kept[1]]

    def __iter__(self) -> Iterator[Any]:
        return iter(self.get_record())

    def __getitem__(self, place: Any) -> Any:
        return self.get_record()[place]

    def __eq__(self, other: object) -> bool:
        return self.get_record() == (
            other.get_record() if isinstance(other, RecordVersion) else other
        )

    def __hash__(self) -> int:
        return hash(self.get_record())

    @property
    def value(self) -> Value:
        return self.get_record().value

    @property
    def create_revision(self) -> int:
        """The revision that created the key."""
        return self.get_record().create_revision

    @property
    def lease(self) -> int:
        return self.get_record().lease


def pack_versions(versions: Iterable[RecordVersion]) -> None:
    """Pack versions into one batch, skipping those that a fork has already packed."""
    unpacked_versions = [
        candidate for candidate in versions if isinstance(candidate.kept, KeyValue)
    ]
    if not unpacked_versions:
        return
    # If a value is nested too deeply to pickle, the whole batch stays unpacked.
    with suppress(RecursionError):
        batch = PackedBatch([candidate.get_record() for candidate in unpacked_versions])
        for place, version in enumerate(unpacked_versions):
            version.kept = (batch, place)
        _UNPACKED_BATCHES.clear()
