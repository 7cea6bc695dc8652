"""A slow but obviously correct store that keeps a full copy of the data at every revision.

Property tests compare the real store with this model. It supports puts, deletes, transactions and
compaction, without any of the real store's space optimizations.
"""

from __future__ import annotations

from typing import Any

from hypothesis import strategies as st

from kubelab.control_plane.etcd.records import (
    DeleteRangeRequest,
    Event,
    KeyValue,
    PutRequest,
    RequestOp,
    TxnRequest,
)
from kubelab.control_plane.etcd.store.mvcc import Store

KEYS = [b"a", b"b", b"c", b"ca", b"cb", b"d", b"d\xff", b"e"]
ENDS = [b"", b"\0", b"b", b"c", b"cb", b"d", b"f"]

puts = st.tuples(st.sampled_from(KEYS), st.sampled_from([b"", b"1", b"2"])).map(
    lambda pair: PutRequest(*pair)
)
deletions = st.tuples(st.sampled_from(KEYS), st.sampled_from(ENDS)).map(
    lambda pair: DeleteRangeRequest(*pair)
)
writes = st.one_of(puts, puts, deletions)
# Each step creates one revision, unless it changes nothing.
steps = st.lists(writes, min_size=1, max_size=3)
histories = st.lists(steps, max_size=30)


class Model:
    """The key-value pairs and the events of every revision."""

    def __init__(self) -> None:
        self.states: list[dict[bytes, KeyValue]] = [{}, {}]
        self.events: list[list[Event]] = [[], []]

    @property
    def revision(self) -> int:
        """The latest revision. Revisions start at 1."""
        return len(self.states) - 1

    def write(self, requests: list[Any]) -> None:
        """Apply several changes in one revision, or create none if nothing changes."""
        before = self.states[-1]
        now, revision, events = dict(before), self.revision + 1, []
        for request in requests:
            if isinstance(request, PutRequest):
                old = now.get(request.key)
                created = old.create_revision if old else revision
                version = old.version + 1 if old else 1
                kv = KeyValue(request.key, created, revision, version, request.value, request.lease)
                now[request.key] = kv
                previous = None if created == revision else before.get(request.key)
                events.append(Event("PUT", kv, previous))
                continue
            for key in sorted(k for k in now if within(k, request.key, request.range_end)):
                del now[key]
                kv = KeyValue(key, 0, revision)
                events.append(Event("DELETE", kv, before.get(key)))
        if events:
            self.states.append(now)
            self.events.append(events)

    def range(self, key: bytes, end: bytes, revision: int) -> list[KeyValue]:
        """Return the key-value pairs in a range at a revision, sorted by key."""
        state = self.states[revision]
        return [state[k] for k in sorted(state) if within(k, key, end)]


def within(key: bytes, start: bytes, end: bytes) -> bool:
    """Check whether a key is in a range, using etcd's range notation."""
    if not end:
        return key == start
    return key >= start and (end == b"\0" or key < end)


def apply(store: Store, requests: list[Any]) -> None:
    """Apply the same changes to the real store, either directly or as one transaction."""
    if len(requests) == 1:
        request = requests[0]
        if isinstance(request, PutRequest):
            store.put(request)
        else:
            store.delete_range(request)
        return
    operations = tuple(
        RequestOp(request_put=request)
        if isinstance(request, PutRequest)
        else RequestOp(request_delete_range=request)
        for request in requests
    )
    store.txn(TxnRequest(success=operations))


def both(history: list[list[Any]]) -> tuple[Store, Model]:
    """Return a store and a model with the same history."""
    store, model = Store(), Model()
    for requests in history:
        apply(store, requests)
        model.write(requests)
    return store, model
