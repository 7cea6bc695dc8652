"""Inspect the history of a standalone etcd: its keys in the past, and the causes of events.

`EtcdInspection` gives views and users the same inspection methods for a standalone etcd that a full
cluster has. Nothing in this module sends a request or advances the simulation.

Upstream: comparable to `etcdctl get --rev`, although a real etcd does not record causes.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.moments import warn_about_revisions
from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.etcd.status import find_freshest_member
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.control_plane.etcd.timeline import Timeline
from kubelab.sim.interface.results import RecordTuple
from kubelab.sim.interface.usage import suggest_usage
from kubelab.sim.kernel import Event
from kubelab.sim.trace import Events


class KeySnapshot:
    """The keys of a standalone store at one revision. It contains no Kubernetes objects."""

    def __init__(self, store: Store, revision: int) -> None:
        self._store = store
        self.revision = revision

    def __repr__(self) -> str:
        return f"<the keys at revision {self.revision}>"

    def keys(self, prefix: str = "") -> Any:
        """Return the records under a prefix, sorted by key."""
        start = prefix.encode()
        end = start[:-1] + bytes([start[-1] + 1]) if start else b"\0"
        request = records.RangeRequest(key=start or b"\0", range_end=end, revision=self.revision)
        return RecordTuple(self._store.range(request).kvs)

    def list(self, kind: str, namespace: str | None = None) -> list[Any]:
        """Return an empty list, because a standalone etcd contains no Kubernetes objects."""
        return []


class EtcdInspection(Timeline):
    """The read-only methods of `EtcdCluster`."""

    @warn_about_revisions(what="revision")
    def why(self, what: int | Event | None = None, *, revision: int | None = None) -> Events:
        """Return the chain of events that led to an event.

        Args:
            what: An event or its ID.
            revision: An etcd revision, instead of an event. It stands for the event that stored it.

        Returns:
            A list of events, root cause first, that displays as a table.

        Raises:
            ValueError: There is no such event.

        Example:
            >>> _ = etcd.put(b"color", b"blue")
            >>> etcd.why(etcd.trace[-1])[0].actor
            'you'
        """
        return self._list_causes(self.event(what, revision))

    @suggest_usage("revision=NUMBER", "event=ID")
    def at(self, *, revision: int | None = None, event: int | Event | None = None) -> KeySnapshot:
        """Return a read-only snapshot of the keys at an earlier point.

        Args:
            revision: An etcd revision.
            event: An event or its ID. The snapshot shows the state just after it.

        Returns:
            The keys as they were at that point.

        Raises:
            ValueError: Neither argument was given, or the point does not exist.

        Example:
            >>> revision = etcd.put(b"color", b"blue").header.revision
            >>> _ = etcd.put(b"color", b"red")
            >>> etcd.at(revision=revision).revision == revision
            True
        """
        return KeySnapshot(*self._find_store(revision if event is None else None, event))

    def _get_latest_member(self) -> Member:
        return find_freshest_member(self.world)

    def _get_first_revision(self) -> int:
        # A restored snapshot includes the revisions that had not been compacted.
        return min(super()._get_first_revision(), max(self._get_latest_member().store.compacted, 1))
