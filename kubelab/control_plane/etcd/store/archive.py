"""Keep the revisions that etcd has compacted, so that `at` and the views can still read them.

The archive is a store that is brought up to date before each compaction, and is not compacted
with it. It shares its records with the member's store, and packs the old ones in the same way.
Clients of etcd never see it, and a real etcd has nothing like it.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.control_plane.etcd.records import CompactionRequest
from kubelab.control_plane.etcd.store.lease import Lessor
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim import fork


class Archive(NamedTuple):
    """Past revisions. It never changes, so forks share it.

    There is one store, unless a mirror of an external etcd has missed some revisions.
    """

    stores: tuple[Store, ...] = ()

    def find_store(self, revision: int) -> Store | None:
        """Return a read-only store that contains a revision, if there is one."""
        for store in self.stores:
            if store.compacted <= revision <= store.revision:
                return store
        return None

    def add(self, store: Store) -> Archive:
        """Return an archive that also has the revisions of a store."""
        if not self.stores or self.stores[-1].revision < store.compacted:
            return Archive((*self.stores, _copy_records(store)))
        extended = _copy_records(self.stores[-1])
        extended.catch_up(store)
        return Archive((*self.stores[:-1], extended))

    def discard_before(self, revision: int) -> Archive:
        """Return an archive without the revisions before the given one."""
        stores = [store for store in self.stores if store.revision >= revision]
        if stores and stores[0].compacted < revision:
            stores[0] = _copy_records(stores[0])
            stores[0].compact(CompactionRequest(revision))
        return Archive(tuple(stores))


def _copy_records(store: Store) -> Store:
    twin: Store = fork.copy(store, fork.make_memo((store.lessor, Lessor())))
    return twin
