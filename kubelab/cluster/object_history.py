"""Replay the recorded writes to some kinds of objects, one instant at a time.

Applying the changes of each instant in turn gives the objects that `Cluster.at` shows at its end.
The cost depends on the number of writes, whereas listing every moment would multiply it by the
number of objects.

Upstream: comparable to a list followed by a watch.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from heapq import merge
from operator import itemgetter

from kubelab.api.clusterlike import Instant
from kubelab.api.objects import Obj
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.apiserver.storage.snapshot import Moment
from kubelab.control_plane.etcd.timeline import Timeline

# The new state of the objects that have changed, by etcd key. None stands for a deleted object.
Objects = dict[str, Obj | None]


def follow_objects(timeline: Timeline, prefixes: Sequence[str], event: int) -> Iterator[Instant]:
    """Yield the objects under some key prefixes just after an event, and then their changes."""
    trace = timeline.trace
    instant: Instant | None = None
    for number, objects in _follow_events(timeline, tuple(map(str.encode, prefixes)), event, set()):
        ns = trace[max(number - 1, 0)].ns
        if instant is not None and instant.ns == ns:
            instant.objects.update(objects)
            continue
        if instant is not None:
            yield instant
        instant = Instant(ns, objects)
    if instant is not None:
        yield instant


def _follow_events(
    timeline: Timeline, prefixes: tuple[bytes, ...], first: int, existing: set[bytes]
) -> Iterator[tuple[int, Objects]]:
    """Yield the changes of each event, and keep the keys of the current objects in `existing`."""
    if earlier := timeline._find_replaced_timeline(None, first):
        yield from _follow_events(earlier, prefixes, first, existing)
        # The next event restored etcd from a backup, which changes objects without a write.
        first = len(earlier.trace) + 1
    store, revision = timeline._find_store(None, first)
    yield first, _read_all(Moment(store, revision), prefixes, existing)
    for applied, event in _merge_write_logs(timeline, first):
        if applied <= revision:
            # Another member has applied it already.
            continue
        if applied > store.revision:
            store, applied = timeline._find_store(None, event)
        if store.compacted > revision:
            # The writes in between are gone, as when the mirror of a real etcd has missed them.
            yield event, _read_all(Moment(store, applied), prefixes, existing)
        elif keys := store.list_changed_keys(revision, applied, prefixes):
            yield event, _read_keys(Moment(store, applied), keys, existing)
        revision = applied


def _merge_write_logs(timeline: Timeline, after: int) -> Iterator[tuple[int, int]]:
    """Return all members' pairs of a revision and an event, in the order of the events."""
    get_event = itemgetter(1)
    logs = timeline._list_write_logs()
    tails = [log.iter_from(bisect_right(log, after, key=get_event)) for log in logs]
    return iter(merge(*tails, key=get_event))


def _read_all(moment: Moment, prefixes: tuple[bytes, ...], existing: set[bytes]) -> Objects:
    keys = {record.key for prefix in prefixes for record in moment.keys(prefix.decode())}
    return _read_keys(moment, sorted(keys | existing), existing)


def _read_keys(moment: Moment, keys: Sequence[bytes], existing: set[bytes]) -> Objects:
    objects: Objects = {}
    for key in keys:
        obj = None
        if record := moment._store.get(key, moment.revision):
            obj = etcd_keys.decode(record) or moment._read_undamaged(record)
            existing.add(key)
        else:
            existing.discard(key)
        objects[etcd_keys.decode_key(key)] = obj
    return objects
