"""Advance a served cluster's virtual time in step with real time.

`speed` is the number of virtual seconds per real second. None runs as fast as possible, and 0
pauses the clock. An internal error is printed on stderr and fails the health checks from then on,
but the clock keeps running. If time cannot advance at all, the server stops rather than serve a
frozen cluster.

The clock also lets a cluster run indefinitely. It trims the history, and it treats a jump of the
real time as a suspend, because simulating a whole night would block all clients for minutes.

See also: `docs/reference/serving.md`.
"""

from __future__ import annotations

import gc
import math
import sys
import time
import traceback
from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.host.cache import clear_memos

TICK_SECONDS = 0.02
# The speed of a cluster that is waiting for the real time to catch up with it.
CATCH_UP_SPEED = 0.8
# After this many consecutive errors at the same virtual time, the simulation is stuck.
MAX_CONSECUTIVE_ERRORS = 10
# A longer gap in real time is a suspend. A new background cluster starts nearly this far behind.
MAX_GAP_SECONDS = 40
# The end of a suspend is simulated, so that every node has renewed its Lease before a client asks.
WAKE_SECONDS = 10
# A cluster that is further ahead than this does not slow down: the wall clock was set back.
MAX_LEAD_SECONDS = 600
# The number of events that a served cluster keeps. Only a notebook can rewind to them.
KEEP_EVENTS, KEEP_EVENTS_IN_NOTEBOOK = 10_000, 500_000


class Stopwatch:
    """Measures real time, including the sleep that `time.monotonic` leaves out on most systems."""

    def __init__(self) -> None:
        self.monotonic = time.monotonic()
        # What the wall clock would show if it had never been set back.
        self.wall = time.time()

    def lap(self) -> float:
        """Return the seconds since the last call, which are never negative."""
        now, before = time.monotonic(), self.wall
        self.wall = max(before + (now - self.monotonic), time.time())
        self.monotonic = now
        return self.wall - before


class Clock:
    """Advances the time of a server's cluster. `trouble` describes the last internal error."""

    def __init__(self, server: Any) -> None:
        self.server = server
        self.trouble = ""
        self.errors = 0
        self.stood_at: datetime | None = None

    def run(self) -> None:
        """Advance time until the server stops. This runs in its own thread."""
        stopwatch = Stopwatch()
        while not self.server.stopping.wait(TICK_SECONDS):
            try:
                self.advance(stopwatch.lap())
            except Exception as error:
                self.report_error(error)
                if self._is_stuck():
                    print_notice(
                        f"stopping the server because the simulation cannot advance: {self.trouble}"
                    )
                    self.server.stop()

    def advance(self, passed: float) -> None:
        """Do the work of one tick, `passed` real seconds after the previous one."""
        cluster, speed = self.server.cluster, self.server.speed
        if self.server.follows_wall_clock:
            follow_wall_clock(cluster, passed)
            return
        with cluster.lock:
            if speed is None:
                cluster.settle(60)
            elif speed:
                # At a speed that the computer cannot reach, each tick would outlast the last.
                cluster.run(min(_skip_gap(cluster, passed) * speed, max(MAX_GAP_SECONDS, speed)))
            if self.server.keep_events is not None and not cluster.history.followed:
                _trim_history(cluster, self.server.keep_events)

    def _is_stuck(self) -> bool:
        """Count an error, and check whether errors keep occurring without time advancing."""
        now = self.server.cluster.now
        self.errors = self.errors + 1 if now == self.stood_at else 1
        self.stood_at = now
        return self.errors >= MAX_CONSECUTIVE_ERRORS

    def report_error(self, error: Exception) -> None:
        """Report an internal error, unless it is the same as the last one."""
        frame = traceback.extract_tb(error.__traceback__)[-1]
        place = f"{Path(frame.filename).name}, line {frame.lineno}"
        message = " ".join(f"{type(error).__name__}: {error}".split())
        trouble = f"{message} ({place})"
        if trouble != self.trouble:
            self.trouble = trouble
            print_notice(f"the simulation skipped an event after an internal error: {trouble}")


def follow_wall_clock(cluster: ClusterLike, passed: float) -> None:
    """Advance a cluster to the real time, of which `passed` seconds have gone by since last time.

    Requests also advance a cluster, so it can be ahead. It then runs a little slower until the real
    time has caught up. Simulated time never runs backward, so after the wall clock was set far
    back, the cluster keeps its normal speed, and with it the ages that the API server reports.
    """
    with cluster.lock:
        behind = time.time() - cluster.now.timestamp()
        speed = CATCH_UP_SPEED if behind > -MAX_LEAD_SECONDS else 1
        cluster.run(_skip_gap(cluster, max(behind, min(passed, WAKE_SECONDS) * speed)))
        _trim_history(cluster, KEEP_EVENTS)


def _trim_history(cluster: ClusterLike, keep: int) -> None:
    if cluster.history.trim(keep):
        clear_memos()
        # Snapshots contain cycles, and the collector rarely runs by itself
        # (`sim/host/gc_pause.py`).
        gc.collect()


def _skip_gap(cluster: ClusterLike, seconds: float) -> float:
    """Suspend a cluster for most of a long gap, and return the seconds that remain to be run."""
    if seconds <= MAX_GAP_SECONDS:
        return seconds
    if not cluster.history.followed:
        cluster.history.suspend(seconds - WAKE_SECONDS)
    return WAKE_SECONDS


def create_when_etcd_ready(make: Callable[[], Any], ends: Sequence[int]) -> Any:
    """Create a cluster once its external etcd responds, or once `ends` has a signal."""
    cluster = make()
    cluster.step()
    if cluster.trouble:
        while cluster.trouble and not ends:
            cluster.step()
        # The first cluster's clock advanced while it was waiting.
        cluster = make()
    return cluster


def print_notice(text: str) -> None:
    """Print a message on stderr."""
    sys.stderr.write(f"kubelab: {text}\n")
    sys.stderr.flush()


def explain_event_ages(now: datetime) -> None:
    """Print a notice if a cluster's clock is far enough from the real one to confuse clients."""
    if abs(time.time() - now.timestamp()) > MAX_LEAD_SECONDS:
        print_notice(
            f"this cluster's clock reads {now:%Y-%m-%d %H:%M} UTC. `kubectl describe` and `kubectl "
            "events` calculate ages from the real time, so theirs are wrong. For matching ages, "
            "create the cluster with Cluster(epoch=datetime.now(timezone.utc))."
        )


def validate_speed(speed: float | None) -> float | None:
    """Return the speed, or raise ValueError if it is negative or not finite."""
    if speed is not None and not (math.isfinite(speed) and speed >= 0):
        raise ValueError(f"speed must be 0 or more simulated seconds per real second, got {speed}")
    return speed


def wall_clock() -> datetime:
    """Return the real time, truncated to whole seconds."""
    return datetime.fromtimestamp(int(time.time()), UTC)
