"""Decides whether a world has settled, which means that only periodic timers remain.

`settle` waits for everything that is due within a minute. Later timers usually belong to a steady
state, such as a sleeping program or the retry of something that keeps failing. They count only if
their component's `awaits` method accepts them, as it does for a first probe after a long delay, the
end of a grace period, and the time for which a pod must stay ready.
"""

from __future__ import annotations

from kubelab.sim.kernel import SECOND, World

# By default, `settle` ignores timers that are further away than this.
QUIET_NS = 60 * SECOND


def next_work_time(world: World) -> int | None:
    """Return the time of the next event that `settle` waits for, or None if the world has
    settled.
    """
    due = world.get_next_foreground_time()
    if due is None or due <= world.now + QUIET_NS:
        return due
    return min(
        (
            time
            for time, seq, _, target, verb, args, _, _ in world.work
            if seq not in world.cancelled
            and (awaits := getattr(world.components.get(target), "awaits", None)) is not None
            and awaits(verb, args)
        ),
        default=None,
    )
