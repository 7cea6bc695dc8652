"""Tell the routine of a settled cluster from the work that may change it.

In a settled cluster only periodic timers are due, such as heartbeats and probes. Their components
declare which of them are routine (see sim/running/time_skip.py). Step advances the cluster only if
a timer might change something, or if the view shows routine events.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.sim.kernel import SECOND, SEQ, VERB, Event, World
from kubelab.sim.running.time_skip import is_degraded

# How long to run an idle cluster, and how long to continue after a timer that may change something.
QUIET_NS, AFTER_TIMER_NS = 60 * SECOND, SECOND
# The Raft timers. In a healthy cluster, they only keep the current leader in place.
RAFT_TIMERS = ("heartbeat_timeout", "election_timeout")
# The timers with which a component keeps trying to reach another.
POLLS = ("elect", "dial", "reconnect", "recall")
# Every heartbeat is sent within this time, so one that is bound to fail has failed by then.
HEARTBEAT_ROUND_NS = 11 * SECOND
# A second of a load is one event, but costs about as much as this many others.
LOAD_TICK_EVENTS = 12
# In a heavy load, this many requests cost as much as an event.
REQUESTS_PER_EVENT = 20
# The longest waits that take only seconds to simulate: with skipped heartbeats, and without.
MAX_SKIPPED_NS, MAX_PLAYED_NS = 25 * 3600 * SECOND, 3700 * SECOND


class QuietRun:
    """Runs a disposable fork for a limited number of events, without its healthy heartbeats.

    The omissions are not recorded as inputs, so the run cannot be replayed.
    """

    def __init__(self, world: World, max_events: int) -> None:
        self.world, self.events_left = world, max_events
        self.skips_from_ns = world.now + HEARTBEAT_ROUND_NS

    @property
    def is_spent(self) -> bool:
        return self.events_left <= 0

    def iter_until(self, ns: int) -> Iterator[Event]:
        """Handle and yield the events up to a time, or as many as are left."""
        world = self.world
        may_skip = world.now >= self.skips_from_ns and not is_degraded(world)
        world.free_until = ns + HEARTBEAT_ROUND_NS if may_skip else 0
        omits_raft = may_skip and _has_raft_leader(world) and not world.links.overrides
        if omits_raft:
            self._cancel_raft_timers()
        while not self.is_spent and world.is_due(ns) and (event := world.step()):
            self.events_left -= self._estimate_cost(event)
            if omits_raft and event.target.startswith("etcd-"):
                self._cancel_raft_timers()
            yield event
        if not self.is_spent:
            world.now = max(world.now, ns)

    def _estimate_cost(self, event: Event) -> int:
        if event.target != self.world.continuous or event.verb != "tick":
            return 1
        return max(LOAD_TICK_EVENTS, int(event.detail.get("requests", 0)) // REQUESTS_PER_EVENT)

    def _cancel_raft_timers(self) -> None:
        for entry in (*self.world.work, *self.world.periodic):
            if entry[VERB] in RAFT_TIMERS:
                self.world.cancelled[entry[SEQ]] = None


def has_work_before(world: World, ns: int) -> bool:
    """Check whether anything but periodic timers and polling is due before a time."""
    due = world.get_next_foreground_time()
    if due is None or due >= ns:
        return False
    return not hasattr(world, "work") or any(
        time < ns
        and verb not in POLLS
        and seq not in world.cancelled
        and not _is_spare_timer(world, target, verb, args)
        for time, seq, _, target, verb, args, *_ in world.work
    )


def _is_spare_timer(world: World, target: str, verb: str, args: tuple[object, ...]) -> bool:
    """Check for the timeout of a DNS query that the musl resolver already has a response to."""
    resolver = world.components.get(target) if verb == "next_round" else None
    is_round_over = getattr(resolver, "is_round_over", None)
    return bool(is_round_over and is_round_over(*args))


def is_disturbed(world: World) -> bool:
    """Check whether a component is failing or reconnecting, which others may soon notice."""
    if not hasattr(world, "work"):
        return False
    return is_degraded(world) or any(entry[VERB] in POLLS for entry in world.work)


def is_within_reach(world: World, ns: int) -> bool:
    """Check whether the simulation can get to a time while a person waits for it."""
    if ns - world.now <= MAX_PLAYED_NS:
        return True
    return ns - world.now <= MAX_SKIPPED_NS and not (world.continuous or is_degraded(world))


def is_settled(world: World) -> bool:
    """Check whether only periodic timers are due soon. Later work is left to `search.py`."""
    busy = world.get_next_foreground_time()
    return busy is None or busy > world.now + QUIET_NS


def find_next_significant_timer(world: World, until: int) -> int | None:
    """Return the time of the first timer up to `until` that might change something, or None."""
    parts = world.components
    if not hasattr(world, "periodic"):
        return None
    if world.links.groups or any(part.stopped for part in parts.values()):
        # Other components detect a stopped or partitioned one during their routine checks.
        return int(world.now)
    led = _has_raft_leader(world)
    first = None
    for heap in (world.work, world.periodic):
        for time, seq, _, target, verb, args, _, life in heap:
            # A message in flight (`life` is None) was sent by a timer that was itself routine.
            if time > (until if first is None else first) or life is None:
                continue
            if seq in world.cancelled or (led and verb in RAFT_TIMERS):
                continue
            routine = parts[target].routine(verb, args) if target in parts else None
            if routine is None or (routine.ends_ns is not None and time >= routine.ends_ns):
                first = time
    return first


def _has_raft_leader(world: World) -> bool:
    return any(_is_raft_leader(name, part) for name, part in world.components.peek_items())


def _is_raft_leader(name: str, part: Any) -> bool:
    return name.startswith("etcd-") and hasattr(part, "raft") and part.raft.role == "leader"
