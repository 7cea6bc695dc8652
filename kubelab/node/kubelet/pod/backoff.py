"""Exponential backoff by key: the delay doubles with each failure.

Each entry stores the current delay and the time of its last update. It expires if the next failure
occurs more than twice the maximum delay later.

Upstream: k8s.io/client-go/util/flowcontrol/backoff.go, without jitter.
"""

from __future__ import annotations

from kubelab.sim.kernel import SECOND

INITIAL_SECONDS = 10
MAX_SECONDS = 300


class Backoff:
    """Backoff delays by key, in whole seconds."""

    def __init__(self, initial: int = INITIAL_SECONDS, limit: int = MAX_SECONDS) -> None:
        self.initial = min(initial, limit)
        self.limit = limit
        self.entries: dict[str, tuple[int, int]] = {}

    def _get_unexpired(self, key: str, event_ns: int) -> tuple[int, int] | None:
        """Return a key's entry, unless it has expired by `event_ns`."""
        entry = self.entries.get(key)
        if entry is None or event_ns - entry[1] > 2 * self.limit * SECOND:
            return None
        return entry

    def wait_seconds(self, key: str) -> int:
        """Return a key's current delay, or 0 if it has no entry."""
        return self.entries.get(key, (0, 0))[0]

    def get_remaining_ns(self, key: str, since_ns: int, now_ns: int) -> int:
        """Return the time left in a delay that started at `since_ns`, or 0 if there is none."""
        entry = self._get_unexpired(key, since_ns)
        return max(0, since_ns + entry[0] * SECOND - now_ns) if entry else 0

    def get_remaining_ns_since_update(self, key: str, now_ns: int) -> int:
        """Return the time left in the delay that started at the entry's last update."""
        entry = self._get_unexpired(key, now_ns)
        return max(0, entry[1] + entry[0] * SECOND - now_ns) if entry else 0

    def bump(self, key: str, event_ns: int, now_ns: int) -> None:
        """Record a failure, starting with the initial delay and doubling it each time."""
        entry = self._get_unexpired(key, event_ns)
        seconds = min(entry[0] * 2, self.limit) if entry else self.initial
        self.entries[key] = (seconds, now_ns)

    def remove_by_prefix(self, prefix: str) -> None:
        """Remove all keys with the given prefix."""
        for key in [key for key in self.entries if key.startswith(prefix)]:
            del self.entries[key]
