"""Exercises for notebook 04: etcd."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.etcd import EtcdCluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import require
from kubelab.sim.rng import Rng

LOCK = b"/lab/lock"
FOLDER = b"/lab/"
TTL_SECONDS = 10

# The operations in a random history. Repeating an entry makes it more likely.
OPERATIONS = ("delete", "other", "put", "put", "put")


def build_store(seed: int) -> tuple[Any, Rng]:
    """Return a new single-member etcd and a random number generator for its history."""
    new_cluster = EtcdCluster(1, seed=seed)
    new_cluster.run(3)
    return new_cluster, worlds.make_rng(seed, "history")


# 04.1


def check_history(thing: Any, seed: int) -> str:
    """Test the function on three random histories in which a key is written, deleted and
    recreated.
    """
    function = checks.require_function(thing, "etcd", "key")
    count = checks.run_test_cases(
        function, (_build_history_case(seed * 3 + n + 1) for n in range(3)), _is_same_rows
    )
    return f"In all {count} stores, your function returned the key's full history."


def _build_history_case(seed: int) -> tuple[str, tuple[Any, ...], list[tuple[int, bytes | None]]]:
    etcd, chance = build_store(seed)
    key, there = f"/lab/{worlds.name(seed)}".encode(), False
    rows: list[tuple[int, bytes | None]] = []
    acts = ["put", "put", "other", "delete", "put"]
    acts += [chance.choice(OPERATIONS) for _ in range(8)]
    for number, act in enumerate(acts):
        if act == "other":
            etcd.put(key + b"-2", b"x")
        elif act == "delete" and there:
            rows.append((etcd.delete_range(key).header.revision, None))
            there = False
        elif act == "put":
            value = f"{number}-{chance.generate_suffix(3)}".encode()
            rows.append((etcd.put(key, value).header.revision, value))
            there = True
    return f"a hidden store (seed {seed})", (etcd, key), rows


def _is_same_rows(given: Any, own: list[Any]) -> bool:
    try:
        return [tuple(row) for row in given] == own
    except TypeError:
        return False


# 04.2


class RacingEtcdProxy:
    """An etcd proxy in which another client takes the lock right after the learner's first read."""

    def __init__(self, etcd: Any) -> None:
        self._etcd = etcd
        self.came = False

    def __getattr__(self, name: str) -> Any:
        call = getattr(self._etcd, name)
        if name not in ("range", "txn"):
            return call

        def asked(*args: Any, **fields: Any) -> Any:
            if name == "txn":
                self._take_lock_once()
                return call(*args, **fields)
            result = call(*args, **fields)
            self._take_lock_once()
            return result

        return asked

    def _take_lock_once(self) -> None:
        if not self.came:
            self.came = True
            take_lock(self._etcd, b"rival")


def take_lock(etcd: Any, who: bytes) -> bool:
    """Take the lock correctly, in one transaction and with a lease that expires."""
    lease = etcd.lease_grant(TTL_SECONDS).ID
    free = [{"key": LOCK, "target": "CREATE", "result": "EQUAL", "create_revision": 0}]
    put = [{"request_put": {"key": LOCK, "value": who, "lease": lease}}]
    return bool(etcd.txn(free, put, []).succeeded)


def check_lock(thing: Any, seed: int) -> str:
    """Check mutual exclusion, a race with another client, and expiry after the holder dies."""
    lock = checks.require_function(thing, "etcd", "who")
    etcd, _ = build_store(seed + 1)
    ann = f"ann-{worlds.name(seed)}"
    first = checks.get_result(lock, etcd, ann)
    contents = etcd.range(LOCK).kvs
    saw = (
        f"{lock.__name__} returned {first!r}, and the key is {'present' if contents else 'missing'}"
    )
    require(first is True and contents, "the first client", saw, "True, and the key /lab/lock")
    require(
        contents[0].value == ann.encode(), "the key's value", contents[0].value, "the holder's name"
    )
    lease = contents[0].lease
    require(
        lease,
        "the key's lease",
        "none",
        "a lease, so that the lock is released when its holder dies",
    )
    ttl = etcd.lease_time_to_live(lease).grantedTTL
    require(ttl <= TTL_SECONDS, "the lease's TTL", f"{ttl} s", f"at most {TTL_SECONDS} s")
    for _ in range(8):
        etcd.run(3)
        etcd.lease_keep_alive(lease)
        second = checks.call_solution(lock, etcd, "ben")
        require(
            second is False,
            "a second client, while the first keeps its lease alive",
            second,
            "False",
        )
    owner = etcd.range(LOCK).kvs[0].value
    require(owner == ann.encode(), "who holds the lock after that", owner, ann)
    etcd.run(TTL_SECONDS + 2)
    third = checks.call_solution(lock, etcd, "ben")
    require(third is True, f"ben's attempt, {TTL_SECONDS + 2} s after ann died", third, "True")
    _check_race(lock, seed)
    return "Only one client can hold the lock, and it is released when its holder dies."


def _check_race(lock: Any, seed: int) -> None:
    etcd, _ = build_store(seed + 2)
    rival = RacingEtcdProxy(etcd)
    got = checks.call_solution(lock, rival, "slow")
    owner = etcd.range(LOCK).kvs[0].value
    require(
        owner == b"rival" and got is False,
        "another client that takes the lock between your read and your write",
        f"{owner.decode()} holds it, and your function returned {got!r}",
        "the other client keeps it, and your function returns False",
    )


# 04.3


def check_changed(thing: Any, seed: int) -> str:
    """Test the function on three stores in which some keys differ between two revisions."""
    function = checks.require_function(thing, "etcd", "old", "new")
    count = checks.run_test_cases(function, _build_revision_cases(seed), _is_same_set)
    return (
        f"In all {count} stores, your function found the keys that differ between the two "
        "revisions."
    )


def _build_revision_cases(seed: int) -> Iterator[tuple[str, tuple[Any, ...], set[bytes]]]:
    for number in range(3):
        case = seed * 3 + number + 1
        etcd, chance = build_store(case)
        names = [FOLDER + f"{worlds.NAMES[n]}".encode() for n in range(6)]
        for one in names[:4]:
            etcd.put(one, b"1")
        old = etcd.put(b"/else/where", b"1").header.revision
        changed, gone, kept, born, brief = (*chance.shuffled(names[:4])[:3], names[4], names[5])
        etcd.put(changed, b"2")
        etcd.delete_range(gone)
        etcd.put(brief, b"1")
        etcd.put(born, b"1")
        new = etcd.delete_range(brief).header.revision
        etcd.put(kept, b"3")
        yield f"a hidden store (seed {case})", (etcd, old, new), {changed, gone, born}


def _is_same_set(given: Any, own: set[bytes]) -> bool:
    try:
        return set(given) == own
    except TypeError:
        return False
