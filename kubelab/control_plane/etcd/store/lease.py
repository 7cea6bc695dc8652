"""Leases, which delete their attached keys unless a client keeps them alive.

Leases and their attached keys are replicated through Raft and survive a restart, but only the
leader tracks expiry times. A new or restarted leader therefore resets every lease to its full TTL
(`promote`). An expired lease continues to exist until its revocation has been applied like any
other write.

Upstream: go.etcd.io/etcd/server/v3/lease/lessor.go. Checkpointing of the remaining TTL, which is
off by default in etcd, is not simulated.
"""

from __future__ import annotations

from kubelab.control_plane.etcd.errors import (
    LEASE_EXISTS,
    LEASE_NOT_FOUND,
    TTL_TOO_LARGE,
    raise_etcd_error,
)

# One and a half election timeouts, rounded up.
MIN_TTL_SECONDS = 2
MAX_TTL_SECONDS = 9_000_000_000
SECOND_NS = 1_000_000_000


class Lessor:
    """Tracks all leases. `ttl` and `attached` are replicated, but `expires_ns` is only in
    memory.
    """

    def __init__(self) -> None:
        self.ttl: dict[int, int] = {}
        self.attached: dict[int, dict[bytes, None]] = {}
        self.expires_ns: dict[int, int] = {}

    def grant(self, lease: int, ttl: int, now_ns: int) -> int:
        """Create a lease and return its TTL in seconds, which may be longer than requested."""
        if not lease:
            raise_etcd_error(LEASE_NOT_FOUND)
        if ttl > MAX_TTL_SECONDS:
            raise_etcd_error(TTL_TOO_LARGE)
        if lease in self.ttl:
            raise_etcd_error(LEASE_EXISTS)
        ttl = max(ttl, MIN_TTL_SECONDS)
        self.ttl[lease] = ttl
        self.attached[lease] = {}
        self.expires_ns[lease] = now_ns + ttl * SECOND_NS
        return ttl

    def require_lease(self, lease: int) -> None:
        """Raise EtcdError if the lease does not exist."""
        if lease not in self.ttl:
            raise_etcd_error(LEASE_NOT_FOUND)

    def keys(self, lease: int) -> list[bytes]:
        """Return the keys attached to a lease, in order."""
        return sorted(self.attached.get(lease, ()))

    def remove_lease(self, lease: int) -> None:
        """Remove a lease. The caller is responsible for deleting its keys."""
        del self.ttl[lease], self.attached[lease]
        self.expires_ns.pop(lease, None)

    def attach(self, lease: int, key: bytes) -> None:
        keys = self.attached.get(lease)
        if keys is not None:
            keys[key] = None

    def detach(self, lease: int, key: bytes) -> None:
        keys = self.attached.get(lease)
        if keys is not None:
            keys.pop(key, None)

    # State that only the leader maintains.

    def promote(self, now_ns: int, extra_ns: int) -> None:
        """Reset every lease to its full TTL plus `extra_ns`, on becoming the leader."""
        self.expires_ns = {
            lease: now_ns + ttl * SECOND_NS + extra_ns for lease, ttl in self.ttl.items()
        }

    def renew(self, lease: int, now_ns: int) -> int:
        """Reset a lease to its full TTL and return that in seconds, or 0 if it is unknown or
        expired.
        """
        if self.expires_ns.get(lease, 0) <= now_ns:
            return 0
        ttl = self.ttl[lease]
        self.expires_ns[lease] = now_ns + ttl * SECOND_NS
        return ttl

    def get_remaining_seconds(self, lease: int, now_ns: int) -> int:
        """Return the remaining TTL in seconds, rounded down, or -1 for an unknown lease."""
        if lease not in self.ttl:
            return -1
        return max(0, self.expires_ns[lease] - now_ns) // SECOND_NS

    def list_expired(self, now_ns: int) -> list[int]:
        """Return the expired leases, ordered by expiry time and then by ID."""
        out = [(at, lease) for lease, at in self.expires_ns.items() if at <= now_ns]
        return [lease for _, lease in sorted(out)]

    def next_expiry_ns(self) -> int | None:
        """Return the time at which the next lease expires, or None if there are no leases."""
        return min(self.expires_ns.values(), default=None)
