"""Decide whether Step has anything to wait for in a settled cluster.

In a settled cluster only periodic timers are due, such as heartbeats and probes. Their components
declare which of them are routine (see sim/time_skip.py). Step advances the cluster only if a timer
might change something, or if the view shows routine events.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import SECOND, VERB, World
from kubelab.sim.time_skip import is_degraded

# How long to run an idle cluster, and how long to continue after a timer that may change something.
QUIET_NS, AFTER_TIMER_NS = 60 * SECOND, SECOND
# The Raft timers. In a healthy cluster, they only keep the current leader in place.
RAFT_TIMERS = ("heartbeat_timeout", "election_timeout")
# The timers with which a component keeps trying to reach another.
POLLS = ("elect", "dial", "reconnect", "recall")


def has_work_before(world: World, ns: int) -> bool:
    """Check whether anything but periodic timers and polling is due before a time."""
    due = world.get_next_foreground_time()
    if due is None or due >= ns:
        return False
    return not hasattr(world, "work") or any(
        time < ns and verb not in POLLS and seq not in world.cancelled
        for time, seq, _, _, verb, *_ in world.work
    )


def is_disturbed(world: World) -> bool:
    """Check whether a component is failing or reconnecting, which others may soon notice."""
    if not hasattr(world, "work"):
        return False
    return is_degraded(world) or any(entry[VERB] in POLLS for entry in world.work)


def is_settled(cluster: ClusterLike) -> bool:
    """Check whether only periodic timers are due soon. Later work is left to `search.py`."""
    busy = cluster.world.get_next_foreground_time()
    return busy is None or busy > cluster.world.now + QUIET_NS


def find_next_significant_timer(cluster: ClusterLike, until: int) -> int | None:
    """Return the time of the first timer up to `until` that might change something, or None."""
    world = cluster.world
    parts = world.components
    if not hasattr(world, "periodic"):
        return None
    if world.links.groups or any(part.stopped for part in parts.values()):
        # Other components detect a stopped or partitioned one during their routine checks.
        return int(world.now)
    led = any(
        part.raft.role == "leader" for name, part in parts.items() if _is_etcd_member(name, part)
    )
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


def _is_etcd_member(name: str, part: Any) -> bool:
    return name.startswith("etcd-") and hasattr(part, "raft")
