"""How the store keeps the versions of a key: as they are, or packed once they are old.

A version that was replaced long ago is seldom read. So its record is pickled and compressed, with
those that were replaced at about the same time. That happens in place: forks and snapshots share
the versions, and the record would stay in memory while one of them held it.

In Kubernetes: nothing like it; etcd leaves its records in the database file.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any
from weakref import WeakKeyDictionary

from kubelab.etcd.records import KeyValue, Value
from kubelab.sim.packing import packed, unpacked


class Batch:
    """Records that were packed together."""

    def __init__(self, records: list[KeyValue]) -> None:
        self.data = packed(list(map(tuple, records)))

    def records(self) -> list[KeyValue]:
        """The records, unpacked once for all who read until the next batch is packed."""
        found = _READ.get(self)
        if found is None:
            found = _READ[self] = list(map(KeyValue._make, unpacked(self.data)))
        return found


# A range at an old revision reads batches in any order, so all that were read are kept.
_READ: WeakKeyDictionary[Batch, list[KeyValue]] = WeakKeyDictionary()


class Version:
    """One record of a key, which reads as the record does. What it is found by is never packed."""

    __slots__ = ("kept", "key", "mod_revision", "version")

    def __init__(self, kv: KeyValue) -> None:
        self.key, self.mod_revision, self.version = kv.key, kv.mod_revision, kv.version
        # The record, or its batch and its place there.
        self.kept: KeyValue | tuple[Batch, int] = kv

    def record(self) -> KeyValue:
        """The record."""
        kept = self.kept
        return kept if isinstance(kept, KeyValue) else kept[0].records()[kept[1]]

    def __iter__(self) -> Iterator[Any]:
        return iter(self.record())

    def __getitem__(self, place: Any) -> Any:
        return self.record()[place]

    def __eq__(self, other: object) -> bool:
        return self.record() == (other.record() if isinstance(other, Version) else other)

    def __hash__(self) -> int:
        return hash(self.record())

    @property
    def value(self) -> Value:
        """The record's value."""
        return self.record().value

    @property
    def create_revision(self) -> int:
        """The revision that created the key."""
        return self.record().create_revision

    @property
    def lease(self) -> int:
        """The record's lease."""
        return self.record().lease


def pack(versions: Iterable[Version]) -> None:
    """Packs versions into one batch, but for those that a fork has packed already."""
    found = [each for each in versions if isinstance(each.kept, KeyValue)]
    if not found:
        return
    # A value that is nested too deeply for pickle stays as it is, and its batch with it.
    with suppress(RecursionError):
        batch = Batch([each.record() for each in found])
        for place, version in enumerate(found):
            version.kept = (batch, place)
        _READ.clear()
