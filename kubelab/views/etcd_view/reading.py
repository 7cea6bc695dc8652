"""Work out what `etcdctl get --rev` would return, for the slider that reads a key's past."""

from __future__ import annotations

from typing import NamedTuple, TypedDict

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.stored_fields import diff_fields
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import Fact, cite_key, constant
from kubelab.views.etcd_view.fields import Field, Version, describe_fields, rank_changes


class Read(NamedTuple):
    """The slider's position. It applies only while the view stays where it is."""

    key: str
    revision: int
    event: int
    focus: int

    def is_shown(self, cluster: ClusterLike, cursor: Cursor) -> bool:
        # The present of a served cluster moves on by itself, so only another step ends the read.
        return (
            cursor.focus == self.focus if cluster.history.is_served else cursor.event == self.event
        )


class ReadResult(TypedDict):
    key: str
    revision: int
    # The revision of the write that the read returns, or 0.
    written: int
    is_compacted: bool
    sentence: str
    facts: list[Fact]
    fields: list[Field]
    field_count: int


def describe_read(
    cluster: ClusterLike, read: Read, latest: int, compacted: Fact | None
) -> ReadResult:
    """Describe a key at a revision. The fields that have changed since then come first."""
    key, revision = read.key, read.revision
    facts, fields, values = [constant(key), constant(revision)], [], []
    written = 0
    is_compacted = compacted is not None and revision < compacted["value"]
    if compacted is not None and is_compacted:
        facts.append(compacted)
        outcome = f"fails, because etcd has compacted its history up to {compacted['value']}"
    elif (kv := read_key_at(cluster, revision, key)) is None:
        outcome = "finds nothing, because the key did not exist then"
    else:
        written = kv.mod_revision
        facts.append(cite_key(key, revision, written, "mod_revision"))
        outcome = f"returns the value that was written at revision {written}"
        changed = {one.path for one in diff_fields(kv, read_key_at(cluster, latest, key))}
        values = rank_changes(diff_fields(None, kv), is_whole=True)
        values.sort(key=lambda one: one.path not in changed)
        fields = describe_fields(key, Version(None, 0), Version(kv, revision), values)
    return ReadResult(
        key=key,
        revision=revision,
        written=written,
        is_compacted=is_compacted,
        sentence=f"A read at revision {revision} {outcome}.",
        facts=facts,
        fields=fields,
        field_count=len(values),
    )
