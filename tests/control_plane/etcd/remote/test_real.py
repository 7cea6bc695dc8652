"""The embedded store returns the same responses and objects as a real etcd."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from kubelab.control_plane.etcd import EtcdError, records
from kubelab.control_plane.etcd.arguments import build_method_request
from kubelab.control_plane.etcd.records import Failure
from kubelab.control_plane.etcd.remote.connection import Connection
from kubelab.control_plane.etcd.remote.external import parse_store_address
from kubelab.etcd import EtcdCluster
from kubelab.sim.rng import Rng
from tests.control_plane.etcd.real import real_etcd

pytestmark = [pytest.mark.slow, pytest.mark.native]
SEEDS = 500
OPERATIONS = 12
KEYS = (b"a", b"b", b"ba", b"c", b"d\xff", b"e")


class Random:
    """Generates random v3 API requests as keyword arguments."""

    def __init__(self, seed: int) -> None:
        self.chance = Rng(seed, "requests")

    def pick(self, *choices: Any) -> Any:
        return self.chance.choice(choices)

    def span(self) -> dict[str, Any]:
        """Generate a key or a key range."""
        return {"key": self.pick(*KEYS), "range_end": self.pick(b"", b"", b"c", b"z", b"\0")}

    def range(self, revision: int) -> dict[str, Any]:
        """Generate a range request with random options."""
        near = self.pick(0, 0, revision, revision - 1, revision - 4, revision + 1)
        return {
            **self.span(),
            "revision": near,
            "limit": self.pick(0, 0, 1, 2),
            "sort_order": self.pick("NONE", "NONE", "ASCEND", "DESCEND"),
            "sort_target": self.pick("KEY", "KEY", "VERSION", "CREATE", "MOD", "VALUE"),
            "serializable": self.pick(False, True),
            "keys_only": self.pick(False, False, True),
            "count_only": self.pick(False, False, False, True),
            "min_mod_revision": self.pick(0, 0, 0, revision - 3),
            "max_create_revision": self.pick(0, 0, 0, revision - 2),
        }

    def put(self) -> dict[str, Any]:
        """Generate a put, occasionally with invalid options."""
        ignore = self.pick(False, False, False, True)
        value = b"" if ignore and self.chance.randbelow(4) else self.pick(b"1", b"2", b"33")
        lease = self.pick(0, 0, 0, 1, 2, 3, 77)
        fields = {"key": self.pick(*KEYS), "value": value, "ignore_value": ignore, "lease": lease}
        return {**fields, "prev_kv": self.pick(False, True)}

    def delete(self) -> dict[str, Any]:
        """Generate a deletion of a key or a range."""
        end = self.pick(b"", b"", b"", b"c")
        return {"key": self.pick(*KEYS), "range_end": end, "prev_kv": self.pick(False, True)}

    def compare(self, revision: int) -> dict[str, Any]:
        target = self.pick("VERSION", "CREATE", "MOD", "VALUE", "LEASE")
        field = {"CREATE": "create_revision", "MOD": "mod_revision"}.get(target, target.lower())
        value: Any = self.pick(0, 1, 2, revision, revision - 1)
        if target == "VALUE":
            value = self.pick(b"1", b"2", b"33")
        result = self.pick("EQUAL", "EQUAL", "GREATER", "LESS", "NOT_EQUAL")
        return {**self.span(), "target": target, "result": result, field: value}

    def txn(self, revision: int, depth: int = 0) -> dict[str, Any]:
        """Generate a transaction, sometimes with a nested one."""
        return {
            "compare": [self.compare(revision) for _ in range(self.chance.randbelow(3))],
            "success": [self.operation(revision, depth) for _ in range(self.chance.randbelow(4))],
            "failure": [self.operation(revision, depth) for _ in range(self.chance.randbelow(3))],
        }

    def operation(self, revision: int, depth: int) -> dict[str, Any]:
        """Generate one operation of a transaction."""
        kind = self.chance.randbelow(7 if depth < 2 else 6)
        if kind < 3:
            return {"request_put": self.put()}
        if kind == 3:
            return {"request_delete_range": self.delete()}
        if kind < 6:
            return {"request_range": self.range(revision)}
        return {"request_txn": self.txn(revision, depth + 1)}

    def lease(self) -> tuple[str, dict[str, Any]]:
        """Generate a call on one of a few leases, which may or may not exist."""
        lease = self.pick(1, 2, 3)
        kind = self.pick("grant", "grant", "revoke", "keep_alive", "time_to_live", "leases")
        if kind == "grant":
            # A shorter lease would expire during the test.
            return "lease_grant", {"ID": lease, "TTL": self.pick(9000, 90000, 9_000_000_001)}
        if kind == "time_to_live":
            return "lease_time_to_live", {"ID": lease, "keys": self.pick(False, True)}
        return f"lease_{kind}", {} if kind == "leases" else {"ID": lease}

    def call(self, revision: int) -> tuple[str, dict[str, Any]]:
        """Generate a method name and its fields."""
        kind = self.chance.randbelow(24)
        if kind >= 20:
            return self.lease()
        if kind < 5:
            return "put", self.put()
        if kind < 10:
            return "range", self.range(revision)
        if kind < 12:
            return "delete_range", self.delete()
        if kind < 19:
            return "txn", self.txn(revision)
        return "compact", {"revision": revision - self.pick(-1, 0, 3, 8)}


def plain(value: Any) -> Any:
    """Remove the fields that identify the server from a response."""
    if isinstance(value, records.ResponseHeader):
        return value.revision
    if isinstance(value, records.LeaseTimeToLiveResponse):
        # The real server's clock keeps running, and it lists keys in arbitrary order.
        left = "gone" if value.TTL < 0 else "there"
        return (value.header.revision, value.ID, left, value.grantedTTL, sorted(value.keys))
    if isinstance(value, records.LeaseLeasesResponse):
        return (value.header.revision, sorted(value.leases))
    if isinstance(value, tuple) and not isinstance(value, Failure):
        return tuple(map(plain, value))
    return value


def ours(etcd: EtcdCluster, method: str, fields: dict[str, Any]) -> Any:
    """Return the embedded store's response."""
    try:
        return plain(etcd._call(method, build_method_request(method, fields)))
    except EtcdError as error:
        return Failure(error.code, error.message)


@pytest.mark.sweep
def test_random_calls_get_the_same_responses_as_real_etcd() -> None:
    with real_etcd() as address:
        real, etcd = Connection(address), EtcdCluster()
        revision = 1
        for seed in range(SEEDS):
            chance = Random(seed)
            for _ in range(OPERATIONS):
                method, fields = chance.call(revision)
                mine = ours(etcd, method, fields)
                theirs = plain(real.call(method, build_method_request(method, fields)))
                assert mine == theirs, f"seed {seed}: {method}(**{fields})"
                if not isinstance(mine, Failure):
                    revision = mine[0]
        real.close()


def test_objects_in_a_real_etcd_outlive_the_cluster() -> None:
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}}
    with real_etcd() as address:
        stores = (None, f"etcd://{address}")
        clusters = [Cluster(nodes=1, seed=3, store=store) for store in stores]
        listed = []
        for cluster in clusters:
            cluster.settle()
            cluster.apply(manifest)
            listed.append(sorted(pod["status"]["phase"] for pod in cluster.list("Pod")))
            assert cluster.why("configmap/web")[0].actor == "you"
        assert listed[0] == listed[1]
        raw = clusters[1].etcd.range(b"/registry/configmaps/default/web")
        real = Connection(address)
        theirs = real.call("range", records.RangeRequest(raw.kvs[0].key))
        assert raw.kvs == theirs.kvs
        with pytest.raises(ValueError, match="cannot be forked"):
            clusters[1].fork()
        again = Cluster(nodes=1, seed=4, store=f"etcd://{address}")
        again.run(5)
        assert again.get("ConfigMap", "web")["metadata"]["name"] == "web"
        real.close()


def test_external_write_reaches_watches_within_a_second() -> None:
    with real_etcd() as address:
        cluster = Cluster(nodes=0, dns=False, store=f"etcd://{address}")
        cluster.settle()
        watch = cluster.etcd.watch(b"other")
        other = Connection(address)
        other.call("put", records.PutRequest(b"other", b"1"))
        other.close()
        cluster.run(2)
        assert [event.kv.value for event in watch.events] == [b"1"]


def test_store_address_needs_a_scheme_and_a_port() -> None:
    assert parse_store_address("etcd://127.0.0.1:2379") == "127.0.0.1:2379"
    with pytest.raises(ValueError, match="store must look like"):
        parse_store_address("127.0.0.1")
