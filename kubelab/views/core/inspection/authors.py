"""Find who last changed each field of a key, by walking back through its versions."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import read_key_at
from kubelab.explain.records.writers import get_author
from kubelab.sim.templates import describe_component
from kubelab.views.core.inspection.changes import BOOKKEEPING, diff_fields
from kubelab.views.core.inspection.etcd_journal import get_journal

MAX_VERSIONS = 100
OTHER_FIELDS = "all other fields"


class Authorship(NamedTuple):
    """The last change to a field. `event` is 0 if the write is too old to be found."""

    field: str
    text: str
    event: int


def list_authors(cluster: ClusterLike, event: int, key: str) -> list[Authorship]:
    """List the last change to each field up to an event, newest first, but with the status last."""
    journal = get_journal(cluster)
    kv = read_key_at(cluster, cluster.at(event=event).revision, key)
    if kv is None:
        return []
    fields: dict[str, Authorship] = {}
    for _ in range(MAX_VERSIONS):
        revision = kv.mod_revision
        rest = Authorship(OTHER_FIELDS, f"unchanged since revision {revision}", 0)
        if (entry := journal.by_revision.get(revision)) is None:
            break
        writer = describe_component(get_author(cluster.trace[entry.event - 1]))
        text = f"by {writer} at revision {revision}"
        if kv.version == 1:
            rest = Authorship(OTHER_FIELDS, f"created {text}", entry.event)
            break
        if (key, revision) not in journal.updates:
            previous = read_key_at(cluster, revision - 1, key)
            journal.updates[key, revision] = previous, diff_fields(previous, kv)
        kv, changes = journal.updates[key, revision]
        for path, _, value in changes:
            if path not in fields and not path.endswith(BOOKKEEPING):
                fields[path] = Authorship(
                    path, f"{'set' if value else 'removed'} {text}", entry.event
                )
        if kv is None:
            break
    return [*sorted(fields.values(), key=lambda one: one.field.startswith("status")), rest]
