"""Old versions are packed to save memory, which is invisible to readers."""

from __future__ import annotations

import gc
import tracemalloc

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab import Cluster
from kubelab.api.formats.bodies import MAX_DEPTH
from kubelab.control_plane.etcd.records import CompactionRequest, KeyValue, PutRequest
from kubelab.control_plane.etcd.store import mvcc, snapshot, versions
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim import fork
from kubelab.sim.tree import Arr, Obj, freeze
from tests.control_plane.etcd.model import apply, both, histories
from tests.project.bench.bench_cluster import deployment

NEVER = 10**9


def packing(patch, newest, batch=2):
    patch.setattr(mvcc, "UNPACKED_REVISIONS", newest)
    patch.setattr(mvcc, "PACK_BATCH_SIZE", batch)


def all_of(store):
    """Return everything that can be read from a store."""
    revisions = range(max(store.compacted, 1), store.revision + 1)
    ranges = [store.read_window(b"\0", b"\0", at) for at in revisions]
    events = [store.build_event(kv, True) for at in revisions for kv in store.get_changes_at(at)]
    return ranges, events, snapshot.dump(store)


def rewrite(store, keys, times):
    for time in range(times):
        for key in range(keys):
            status = {"conditions": [{"type": f"t{n}", "since": f"{time}"} for n in range(5)]}
            store.put(PutRequest(b"%d" % key, freeze({"name": f"{key}", "status": status})))


@pytest.fixture
def unpacked(monkeypatch):
    """Track which batches are unpacked, in order."""
    seen, real = [], versions.unpack_value
    monkeypatch.setattr(versions, "unpack_value", lambda data: seen.append(data) or real(data))
    return seen


@given(histories, histories, histories, st.integers(0, 3), st.data())
def test_packing_does_not_change_reads_events_or_snapshots(history, ours, theirs, newest, data):
    revision = data.draw(st.integers(1, both(history)[0].revision))

    def played(newest):
        with pytest.MonkeyPatch.context() as patch:
            packing(patch, newest)
            store, _ = both(history)
            twin = fork.copy(store)
            store.compact(CompactionRequest(revision))
            for one, later in ((store, ours), (twin, theirs)):
                for requests in later:
                    apply(one, requests)
            return all_of(store), all_of(twin)

    assert played(newest) == played(NEVER)


@pytest.mark.sweep
def test_packing_frees_memory_even_if_snapshots_share_the_records(monkeypatch):
    def held(newest):
        packing(monkeypatch, newest, 64)
        gc.collect()
        tracemalloc.start()
        try:
            store, shots = Store(), []
            for _ in range(4):
                rewrite(store, 10, 40)
                shots.append(fork.copy(store))
            return tracemalloc.get_traced_memory()[0]
        finally:
            tracemalloc.stop()

    assert held(64) < held(NEVER) / 3


def test_historical_range_unpacks_each_batch_once(monkeypatch, unpacked):
    packing(monkeypatch, 8, 8)
    store = Store()
    rewrite(store, 100, 3)
    for _ in range(2):
        found, _ = store.read_window(b"\0", b"\0", 101)
    assert len(unpacked) == len(set(unpacked)) > 10
    assert {type(kv.value["status"]["conditions"]) for kv in found} == {Arr}


def test_previous_value_needs_no_unpacking_after_a_fork_packs_it(monkeypatch, unpacked):
    packing(monkeypatch, 8, 8)
    store = Store()
    rewrite(store, 20, 1)
    rewrite(fork.copy(store), 20, 3)
    for key, old in list(store.latest.items()):
        store.put(PutRequest(key, b"new"))
        assert store.build_event(store.changes[0], prev_kv=True).prev_kv is old
    assert not unpacked


def test_a_version_has_the_fields_of_its_record(monkeypatch, unpacked):
    """The fields are available through a store's `past` and `log`, whether packed or not."""
    packing(monkeypatch, 0)
    store = Store()
    store.lessor.grant(7, 10, 0)
    for value in (b"1", b"2", b"3"):
        store.put(PutRequest(b"a", value, 7))
    for old in (store.past[b"a"][0][1], store.log[1][0]):
        assert [getattr(old, name) for name in KeyValue._fields] == [b"a", 2, 3, 2, b"2", 7]
    assert unpacked


def test_a_version_unpacks_and_compares_as_its_record(monkeypatch):
    """`past` and `log` used to contain the records themselves, which are tuples."""
    packing(monkeypatch, 0)
    store = Store()
    for value in (b"1", b"2", b"3", b"4"):
        store.put(PutRequest(b"a", value))
    old, record = store.past[b"a"][0][0], store.get(b"a", 2)
    assert not isinstance(old.kept, KeyValue)
    assert (tuple(old), old[0], old[:2]) == (tuple(record), b"a", record[:2])
    assert store.log[0] == store.get_changes_at(2) != store.log[1]
    assert old in {record}


def test_a_value_too_deep_to_be_packed_stays(monkeypatch):
    """Reaching pickle's recursion limit must not fail the write that triggers packing."""
    packing(monkeypatch, 0)
    store, deep = Store(), Obj()
    for _ in range(2 * MAX_DEPTH):
        deep = Obj(inner=deep)
    for value in (deep, b"1", b"2", b"3"):
        store.put(PutRequest(b"a", value))
    assert [store.get(b"a", at).value for at in (3, 4, 5)] == [b"1", b"2", b"3"]
    assert "inner" in store.get(b"a", 2).value


def test_a_cluster_has_the_same_trace_and_past_with_packed_versions(monkeypatch, unpacked):
    """Packing does not affect a rollout, a historical read or a rewind."""

    def played(newest):
        packing(monkeypatch, newest, 16)
        cluster = Cluster(nodes=2, seed=16)
        cluster.apply(deployment(3))
        cluster.settle()
        middle = len(cluster.trace)
        cluster.kubectl("set image deployment/web web=nginx:1.28")
        cluster.settle()
        seen = list(cluster.trace), cluster.at(event=middle).keys()
        cluster.rewind(middle)
        cluster.kubectl("delete deployment web")
        cluster.settle()
        return seen, list(cluster.trace)

    assert played(16) == played(NEVER)
    assert unpacked
