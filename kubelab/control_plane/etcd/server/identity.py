"""Member and cluster IDs, which are hashes of addresses and so need no coordination.

Upstream: `computeMemberID` and `genID` in go.etcd.io/etcd/server/v3/etcdserver/api/membership.
"""

from __future__ import annotations

import hashlib


def compute_member_id(name: str) -> int:
    """Return an initial member's ID, which is a hash of its address and the cluster token."""
    digest = hashlib.sha1(f"http://{name}:2380etcd-cluster".encode(), usedforsecurity=False)
    return int.from_bytes(digest.digest()[:8], "big")


def compute_cluster_id(members: tuple[str, ...]) -> int:
    """Return a cluster's ID, which is a hash of its members' IDs."""
    ids = sorted(compute_member_id(name) for name in members)
    data = b"".join(number.to_bytes(8, "big") for number in ids)
    digest = hashlib.sha1(data, usedforsecurity=False)
    return int.from_bytes(digest.digest()[:8], "big")


def compute_added_member_id(name: str, unix_seconds: int) -> int:
    """Return the ID of a member that is added later. The hash includes the time."""
    data = f"http://{name}:2380etcd-cluster{unix_seconds}".encode()
    return int.from_bytes(hashlib.sha1(data, usedforsecurity=False).digest()[:8], "big")
