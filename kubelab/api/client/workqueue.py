"""The work queue that feeds keys to a control loop.

A key is queued at most once and is never processed concurrently with itself. If it is added while
in progress, it is processed again afterward. A failed key is retried after 5 ms, 10 ms, 20 ms and
so on, up to 1000 seconds, and a success resets its backoff. Some controllers use longer delays, or
drop a key after a number of failures until its object changes again (see `RetryPolicy`).

Upstream: k8s.io/client-go/util/workqueue. A real controller has several workers, whereas here each
sync is a separate event.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.helpers.origins import find_root_cause

if TYPE_CHECKING:
    from kubelab.api.client.controller import ControllerManager


class RetryPolicy(NamedTuple):
    """A retry policy: the backoff bounds and the retry limit, which is None if unlimited."""

    first_seconds: float = 0.005
    longest_seconds: float = 1000.0
    times: int | None = None


class WorkQueue:
    """A controller's keys that are queued, in progress, or due to be processed again."""

    def __init__(
        self, process: ControllerManager, controller: str, retries: RetryPolicy = RetryPolicy()
    ) -> None:
        self.process = process
        self.controller = controller
        self.retries = retries
        # The queued keys, each with the event that added it.
        self.waiting: dict[str, int | None] = {}
        self.open: dict[str, int] = {}
        self.dirty: dict[str, int | None] = {}
        self.failed: dict[str, None] = {}
        self.failures: dict[str, int] = {}
        # The event that started each periodic sync that is in progress.
        self.began: dict[str, int | None] = {}
        # The delayed keys, each with its due time, timer and cause.
        self.delayed: dict[str, tuple[int, int, int | None]] = {}
        self.opened = False
        # How many times a key was queued, and how many times one failed and was retried.
        self.add_count = self.retry_count = 0

    def __len__(self) -> int:
        return len(self.waiting)

    def add(self, key: str) -> None:
        """Add a key, unless it is already queued."""
        cause = self.process.world.current
        if key in self.open:
            self.dirty[key] = self._newer_cause(self.dirty.get(key), cause)
        elif key in self.waiting:
            self.waiting[key] = self._newer_cause(self.waiting[key], cause)
        else:
            self.waiting[key] = cause
            self.add_count += 1
            if self.opened:
                self.process.after(0, "sync", self.controller, key)

    def _newer_cause(self, one: int | None, other: int | None) -> int | None:
        """Of two events that one sync handles, return the one with the more recent root cause.

        The other is often just the watch event for a write made in response to an earlier action.
        """
        if one == other:
            return one
        world = self.process.world
        return one if find_root_cause(world, one) > find_root_cause(world, other) else other

    def add_after(self, key: str, seconds: float, *, background: bool | None = None) -> None:
        """Add a key after a delay. If it is already scheduled, the earlier time wins."""
        due, cause = self.process.now + round(seconds * 1e9), self.process.world.current
        if background:
            # Attribute each periodic sync to the original cause, not to the previous sync.
            cause = self.began.get(key, cause)
        scheduled = self.delayed.get(key)
        if scheduled is not None:
            if scheduled[0] <= due:
                self.delayed[key] = (
                    scheduled[0],
                    scheduled[1],
                    self._newer_cause(scheduled[2], cause),
                )
                return
            self.process.cancel(scheduled[1])
        timer = self.process.after(seconds, "requeue", self.controller, key, background=background)
        self.delayed[key] = (due, timer, cause)

    def on_delay_expired(self, key: str) -> None:
        """Add a key whose `add_after` delay has expired."""
        scheduled = self.delayed.pop(key, None)
        if scheduled is not None:
            self.process.follows(scheduled[2])
            self.began[key] = scheduled[2]
        self.add(key)

    def add_rate_limited(self, key: str) -> None:
        """Requeue a failed key with backoff, or drop it if it has reached the retry limit."""
        count, (first, longest, times) = self.failures.get(key, 0), self.retries
        if count == times:
            self.forget(key)
            return
        self.failures[key] = count + 1
        self.retry_count += 1
        self.add_after(key, min(first * 2 ** min(count, 60), longest))

    def forget(self, key: str) -> None:
        """Reset the failure count of a key."""
        self.failures.pop(key, None)

    def start_if_synced(self) -> None:
        """Start processing keys if the controller's caches have synced."""
        if not self.opened and self.process.controllers[self.controller].ready():
            self.opened = True
            for key, cause in list(self.waiting.items()):
                before = self.process.because(cause)
                self.process.after(0, "sync", self.controller, key)
                self.process.because(before)

    def hold(self, key: str) -> None:
        """Take a hold on a key, which keeps it in progress."""
        self.waiting.pop(key, None)
        self.open[key] = self.open.get(key, 0) + 1

    def release(self, key: str, *, failed: bool = False) -> None:
        """Release one hold on a key, and finish the key if that was the last."""
        if failed:
            self.failed[key] = None
        self.open[key] -= 1
        if self.open[key]:
            return
        del self.open[key]
        self.began.pop(key, None)
        is_dirty, cause = key in self.dirty, self.dirty.pop(key, None)
        has_failed = self.failed.pop(key, self) is None
        if has_failed:
            self.add_rate_limited(key)
        else:
            self.forget(key)
        self.process.controllers[self.controller].on_key_done(key, has_failed)
        if is_dirty:
            before = self.process.because(cause)
            self.add(key)
            self.process.because(before)
