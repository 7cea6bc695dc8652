"""`step`, `run` and `settle`, which a full cluster and a standalone etcd have in common."""

from __future__ import annotations

from contextlib import nullcontext
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any

from kubelab.sim.host.cache import Caches
from kubelab.sim.interface import arguments, notices
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.kernel import SECOND, Event, World, to_datetime
from kubelab.sim.running.history import History
from kubelab.sim.trace import Events, Trace

# The default timeout of `settle` if it waits for failures. A node's eviction takes six minutes.
FAILURE_TIMEOUT_SECONDS = 900
# Long enough for a probe with the default settings to fail three times.
FAILURE_CHECK_SECONDS = 30


class _Default(int):
    """A default value that can be told from the same number given by the caller."""


SETTLE_TIMEOUT_SECONDS = _Default(300)


class Simulation(PublicApi):
    """The public methods that advance a simulation, and read its time and its trace."""

    history: History
    # A cluster that threads share replaces this with a real lock.
    lock: Any = nullcontext()
    _internal: tuple[str, ...] = ("caches", "history", "lock", "world")

    if TYPE_CHECKING:

        def tell(self, event: int | Event) -> str: ...

    @property
    def world(self) -> World:
        """The current simulation state. `rewind` replaces it, so do not keep a reference."""
        return self.history.world

    @cached_property
    def caches(self) -> Caches:
        """Stories, previews and the like. The cluster owns them, so they are freed with it."""
        return Caches()

    @property
    def now(self) -> datetime:
        """The simulated time, in UTC.

        Example:
            >>> c.now.year
            2026
        """
        return to_datetime(self.world.now)

    def step(self, n: int = 1) -> Events:
        """Handle the next events.

        Args:
            n: The number of events.

        Returns:
            A list of the events, which displays as a table.

        Raises:
            ValueError: `n` is not a non-negative integer.

        Example:
            >>> len(c.step(5))
            5
        """
        with self.lock, self.history.batch_run():
            return Events(self.history.run_steps(n), self.tell)

    def run(self, seconds: float, *, quick: bool | None = None) -> None:
        """Advance the simulation by a length of time.

        Args:
            seconds: The duration, in simulated seconds.
            quick: Whether to skip periods that contain only heartbeats, probes and other periodic
                checks. The last minute (ten seconds in a large cluster) is always simulated in
                full. By default, this is enabled for runs of an hour or more and for clusters of
                more than 40 nodes.

        Raises:
            ValueError: `seconds` is negative or not finite.

        Example:
            >>> start = c.now
            >>> c.run(30)
            >>> (c.now - start).total_seconds()
            30.0
        """
        with self.lock:
            self.history.run(seconds, quick=quick)

    def settle(
        self, timeout: float = SETTLE_TIMEOUT_SECONDS, *, wait_for_failures: bool = False
    ) -> bool:
        """Advance the simulation until only periodic work, such as heartbeats, remains.

        Kubernetes finds failures through periodic checks, so a cluster can settle before it has
        noticed one. A stopped node stays Ready for about 50 seconds, and keeps its pods for five
        more minutes. `settle` prints a note if such a reaction is still to come.

        Args:
            timeout: How long to wait, in simulated seconds. With `wait_for_failures`, the default
                is 900.
            wait_for_failures: Whether to also wait until failed nodes have been noticed, their pods
                evicted, and failed leaders replaced. This is checked every 30 simulated seconds.

        Returns:
            True if the cluster settled, or False if the timeout expired first.

        Example:
            >>> _ = c.kubectl("scale deployment web --replicas=4")
            >>> c.settle()
            True
        """
        arguments.validate_flag(wait_for_failures, "wait_for_failures")
        with self.lock:
            if self.history.followed:
                return self.history.settle(timeout)
            if wait_for_failures:
                is_default = timeout is SETTLE_TIMEOUT_SECONDS
                return self._wait_for_failures(FAILURE_TIMEOUT_SECONDS if is_default else timeout)
            has_settled = self._settle_with_retries(timeout)
            # In an incident, finding the failure is the task.
            if has_settled and self.history.hidden_until < 0 and notices.is_called_by_user():
                if not notices.is_called_back() and self._write_failure_note():
                    self.caches.of(notices.Notices).show("settle", self._write_failure_note)
            return has_settled

    def _settle_with_retries(self, timeout: float) -> bool:
        history, start_ns = self.history, self.world.now
        has_settled = history.settle(timeout)
        # Only one more attempt counts, or an object that keeps changing would prevent settling.
        deadline, last_event = start_ns + round(timeout * SECOND), len(self.trace)
        while has_settled and history.awaits_retries and (due := self._find_retry_ns(last_event)):
            # An attempt is periodic work until it has made progress.
            end_ns = max(due, self.world.now) + SECOND
            history.run(max(min(end_ns, deadline) - self.world.now, 0) / SECOND)
            has_settled = end_ns <= deadline and history.settle((deadline - end_ns) / SECOND)
        return has_settled

    def _find_retry_ns(self, last_event: int) -> int | None:
        """Return the time of the next retry that may succeed, of the failures up to an event."""
        return None

    def _describe_failure_waits(self, *, with_recovery: bool) -> list[str]:
        """Describe each reaction to a failure that will come by itself, in a clause."""
        return []

    def _write_failure_note(self) -> str:
        with self.lock:
            waits = self._describe_failure_waits(with_recovery=False)
        if not waits:
            return ""
        others = f", and {len(waits) - 1} more like this" if len(waits) > 1 else ""
        return (
            f"Note: the cluster has yet to react to a failure: {waits[0]}{others}. "
            "To wait for that, call settle(wait_for_failures=True)."
        )

    def _wait_for_failures(self, timeout: float) -> bool:
        deadline = self.world.now + round(arguments.validate_number(timeout, "timeout") * SECOND)

        def get_seconds_left() -> float:
            return max(deadline - self.world.now, 0) / SECOND

        while True:
            self.history.run(min(FAILURE_CHECK_SECONDS, get_seconds_left()))
            has_settled = self._settle_with_retries(get_seconds_left())
            if has_settled and not self._describe_failure_waits(with_recovery=True):
                return True
            if not get_seconds_left():
                return False

    @property
    def trace(self) -> Trace:
        """All events so far, oldest first. The event with ID `n` is `trace[n - 1]`.

        A slice of the trace displays as a table. If a served cluster has discarded old events,
        slices and loops leave them out, and indexing returns a placeholder.

        Example:
            >>> c.trace[-1].id == len(c.trace)
            True
        """
        return self.world.trace
