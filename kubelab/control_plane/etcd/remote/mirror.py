"""A store that mirrors a real cluster by turning its watch events into local revisions.

`MirrorMember` takes the place of the embedded etcd member. Watch events arrive as messages from the
actor `cluster`, and each one creates a revision. The revisions are in arrival order, because
resource versions of different kinds are not comparable. Local watches and history treat these
revisions like any others. Changes that a watch missed arrive as a single revision, because their
order is unknown.
"""

from __future__ import annotations

from kubelab.control_plane.etcd.records import CompactionRequest, KeyValue
from kubelab.control_plane.etcd.server import explain
from kubelab.control_plane.etcd.server.member import Member
from kubelab.sim.tree import Obj

# Objects by key, with None for a deleted object.
Changes = tuple[tuple[str, "Obj | None"], ...]


class MirrorMember(Member):
    """A member whose contents come from the watches on another cluster."""

    # The reason why the real cluster is unreachable, or empty if it is reachable.
    trouble = ""

    def change(self, objects: Changes, told: Obj) -> None:
        """Apply a change to one object. `told` describes the change, its author and its real
        version.
        """
        self.note(**told)
        self._commit_changes(objects)

    def explain_unsupported(self, method: str) -> str:
        if method in ("range", "watch"):
            return ""
        return "this etcd only mirrors a real cluster, so use get or watch, or work on a fork"

    def gap(self, objects: Changes, told: Obj) -> None:
        """Apply all changes to one kind that occurred while its watch was disconnected."""
        self.change(objects, told)

    def lost(self, objects: Changes, told: Obj) -> None:
        """Record that the connection to the cluster was lost."""
        self.trouble = str(told["trouble"])
        self.note(**told)

    def back(self, objects: Changes, told: Obj) -> None:
        """Record that the connection to the cluster was restored."""
        self.trouble = ""
        self.note(**told)

    def refused(self, objects: Changes, told: Obj) -> None:
        """Record that a kind cannot be watched, so its objects stay as they were first read."""
        self.note(**told)

    def forget(self, revision: int, told: Obj) -> None:
        """Compact the history before a revision to limit memory use."""
        self.store.compact(CompactionRequest(revision))
        self.first_revision = revision
        self.note(**told)

    def _commit_changes(self, objects: Changes) -> None:
        """Commit changes as one revision and notify the watchers."""
        store, records = self.store, []
        revision = store.revision + 1
        for text, obj in objects:
            key = text.encode()
            old = store.latest.get(key)
            if obj is None:
                if old is not None:
                    records.append(KeyValue(key, 0, revision))
            elif old is None:
                records.append(KeyValue(key, revision, revision, 1, obj))
            else:
                create_revision, version = old.create_revision, old.version + 1
                records.append(KeyValue(key, create_revision, revision, version, obj))
        if records:
            store.commit(records)
            assert self.world.current is not None
            self.written.append((revision, self.world.current))
            self._send_responses(self.watchers.notify(records))
            self.note(revision=revision, **explain.describe_changes(store.get_changes_at(revision)))
