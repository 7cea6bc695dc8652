"""Walk back through the versions of a key, and find the event that stored each of them."""

from __future__ import annotations

from typing import Protocol

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import changes_keys
from kubelab.api.objects import get
from kubelab.explain.past import read_key_at
from kubelab.sim.kernel import Event

# A Deployment gets a version for each pod that becomes ready, so its template needs a long reach.
MAX_TRACED_VERSIONS = 1000


class Record(Protocol):
    """One version of a key, as etcd stores it."""

    @property
    def key(self) -> bytes: ...
    @property
    def value(self) -> object: ...
    @property
    def version(self) -> int: ...
    @property
    def create_revision(self) -> int: ...
    @property
    def mod_revision(self) -> int: ...


def list_versions(cluster: ClusterLike, key: str, record: Record, since: int = 0) -> list[Record]:
    """List the versions of a key up to a given one, oldest first, as far as they can be read.

    The list begins with the version that the key had at the revision `since`, if that is later.
    """
    records = [record]
    while record.version > 1 and record.mod_revision > since and len(records) < MAX_TRACED_VERSIONS:
        try:
            earlier = read_key_at(cluster, record.mod_revision - 1, key)
        except ValueError:
            # The cluster's past begins later, as in one that was reopened.
            break
        # A restored etcd uses revisions a second time.
        expected = record.create_revision, record.version - 1
        if earlier is None or (earlier.create_revision, earlier.version) != expected:
            break
        records.append(record := earlier)
    return records[::-1]


def list_written_keys(write: Event) -> list[str]:
    return list(write.detail.get("keys") or [write.detail.get("key", "")])


def find_write_event(cluster: ClusterLike, key: str, revision: int) -> Event | None:
    """Return the event that stored a revision of a key, if the trace has it."""
    try:
        number = cluster.find_revision_event(revision)
    except ValueError:
        return None
    if number <= cluster.trace.begins:
        return None
    detail = (event := cluster.trace[number - 1]).detail
    # For a revision that the cluster was opened with, this is merely the first event.
    is_write = changes_keys(detail) and int(detail["revision"]) == revision
    return event if is_write and key in list_written_keys(event) else None


def find_finalizer_addition(cluster: ClusterLike, record: Record, finalizer: str) -> Event | None:
    """Return the write since which an object has had a finalizer. A task does not reveal it."""
    if cluster.history.hides_causes:
        return None
    key, oldest = record.key.decode("utf-8", "replace"), record
    for one in reversed(list_versions(cluster, key, record)):
        obj = cluster.at(revision=one.mod_revision).decode_key(key)
        if finalizer not in (get(obj, "metadata", "finalizers") or ()):
            break
        oldest = one
    else:
        if oldest.version > 1:
            # The oldest known version may have inherited it.
            return None
    return find_write_event(cluster, key, oldest.mod_revision)
