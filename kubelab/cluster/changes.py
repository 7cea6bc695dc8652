"""The writes to etcd between two revisions, as returned by `Cluster.changes`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import datetime
from numbers import Integral
from typing import NamedTuple

from kubelab.api.differences import iter_differences
from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.etcd.records import KeyValue
from kubelab.control_plane.etcd.timeline import Timeline
from kubelab.explain.records.writers import get_author
from kubelab.sim.interface import arguments
from kubelab.sim.interface.results import ResultList, display_briefly
from kubelab.sim.interface.tables import Table, Tabular
from kubelab.sim.kernel import Event
from kubelab.sim.trace import format_time_of_day

BOOKKEEPING_FIELDS = ("metadata.resourceVersion", "metadata.managedFields")
NOISY_PREFIXES = ("/registry/leases/", "/registry/masterleases/", "/registry/events/")
MAX_FIELDS_SHOWN = 3
HOLLOW_NOTE = (
    "This cluster has hollow nodes, which write fewer pod updates, and write Events only when they "
    "are read. Do not compare its number of writes with that of a small cluster."
)


@display_briefly
class Change(NamedTuple):
    """One write to a key in etcd.

    Attributes:
        revision: The revision that the write created.
        time: The simulated time of the write.
        action: `create`, `update` or `delete`.
        key: The etcd key.
        what: The object, such as `pod/web`, or the key if its value is not an API object.
        namespace: The namespace of the object, if it has one.
        writer: The component that requested the write.
        fields: The paths of the fields that an update changed.
        event: The ID of the event that stored the write, for use with `Cluster.why`.
        before: The object before the write, if there was one.
        after: The object after the write, if there is one.

    Example:
        >>> start = c.revision
        >>> _ = c.kubectl("label pod client tier=test")
        >>> change = c.changes(since=start)[0]
        >>> change.what, change.writer, change.fields
        ('pod/client', 'you', ('metadata.labels.tier',))
    """

    revision: int
    time: datetime | None
    action: str
    key: str
    what: str
    namespace: str
    writer: str
    fields: tuple[str, ...]
    event: int | None
    before: Obj | None
    after: Obj | None


class Changes(Tabular, ResultList[Change]):
    """A list of `Change` records that displays as a table.

    Example:
        >>> print(c.changes())
        revision  time          action  object ...
    """

    _columns = tuple(name for name in Change._fields if name not in ("before", "after"))

    def __init__(self, changes: Iterable[Change] = (), hidden: int = 0) -> None:
        super().__init__(changes)
        self._hidden = hidden

    def to_records(self) -> list[dict[str, object]]:
        return [{name: getattr(change, name) for name in self._columns} for change in self]

    def _build_table(self) -> Table:
        rows = []
        for change in self:
            fields = ", ".join(change.fields[:MAX_FIELDS_SHOWN])
            if len(change.fields) > MAX_FIELDS_SHOWN:
                fields += f" and {len(change.fields) - MAX_FIELDS_SHOWN} more"
            time = format_time_of_day(change.time) if change.time else ""
            rows.append(
                (
                    change.revision,
                    time,
                    change.action,
                    change.what,
                    change.namespace,
                    change.writer,
                    fields,
                )
            )
        note = f"Heartbeats and Events not shown: {self._hidden}. Pass noise=True to include them."
        columns = ("revision", "time", "action", "object", "namespace", "writer", "fields")
        below = [text for text in (note if self._hidden else "", self._note) if text]
        return Table(columns, rows, () if rows else ("No changes.",), below)


def is_noise(change: Change) -> bool:
    """Return whether a write is an Event, a heartbeat or the API server's compaction marker."""
    if change.key.startswith(NOISY_PREFIXES) or change.key.encode() == etcd_keys.COMPACT_KEY:
        return True
    if change.before is None or change.after is None or change.after.get("kind") != "Node":
        return False
    return etcd_keys._strip_heartbeats(change.before) == etcd_keys._strip_heartbeats(change.after)


def read_changes(
    cluster: Timeline, since: int | Event | None, until: int | Event | None, prefix: str = ""
) -> Iterator[Change]:
    """Yield the writes under a key prefix after `since`, up to and including `until`."""
    # A restored etcd uses revisions again, so only an event can name the writes that it lost.
    if isinstance(until, Event) and (earlier := cluster._find_replaced_timeline(None, until)):
        if isinstance(since, Event) and since.id > until.id:
            raise ValueError(f"since must not be after event {until.id}, got event {since.id}")
        yield from read_changes(earlier, since, until, prefix)
        return
    if isinstance(since, Event) and (earlier := cluster._find_replaced_timeline(None, since)):
        restored = cluster._get_initial_revision()
        is_over = isinstance(until, Integral) and until <= restored
        yield from read_changes(earlier, since, until if is_over else None, prefix)
        if is_over:
            return
        since = restored
    first = _parse_revision(cluster, since, "since", cluster._get_first_revision())
    last = _parse_revision(
        cluster, until, "until", int(cluster._get_latest_member().store.revision)
    )
    if first > last:
        raise ValueError(f"since must not be after revision {last}, got {first}")
    previous, _ = cluster._find_store(first, None)
    for revision in range(first + 1, last + 1):
        current, _ = cluster._find_store(revision, None)
        for record in current.get_changes_at(revision):
            if record.key.startswith(prefix.encode()):
                yield _build_change(cluster, previous.get(record.key, revision - 1), record)
        previous = current


def _parse_revision(cluster: Timeline, value: int | Event | None, name: str, default: int) -> int:
    if isinstance(value, Event):
        return cluster._find_store(None, value)[1]
    if value is None:
        return default
    first = cluster._get_first_revision()
    if isinstance(value, int) and 1 <= value < first:
        # This raises an error that explains why the revision is gone.
        return cluster._find_store(value, None)[1]
    return arguments.check_integer(value, name, first, cluster._get_latest_member().store.revision)


def _build_change(cluster: Timeline, old: KeyValue | None, new: KeyValue) -> Change:
    before = etcd_keys.decode(old) if old else None
    after = etcd_keys.decode(new) if new.version else None
    obj, key = after or before, etcd_keys.decode_key(new.key)
    event_id = cluster._find_write(new)
    event = cluster.event(event_id) if event_id else None
    paths = [one.path for one in iter_differences(before, after)] if before and after else []
    return Change(
        revision=new.mod_revision,
        time=event.time if event else None,
        action="delete" if not new.version else "update" if old else "create",
        key=key,
        what=f"{str(obj['kind']).lower()}/{name_of(obj)}" if obj and "kind" in obj else key,
        namespace=namespace_of(obj) if obj else "",
        writer=get_author(event) if event else "",
        fields=tuple(path for path in paths if path not in BOOKKEEPING_FIELDS),
        event=event_id,
        before=before,
        after=after,
    )
