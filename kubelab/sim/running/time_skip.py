"""Fast-forward through quiet periods without simulating every heartbeat.

Even an idle cluster is busy with heartbeats, probes and periodic checks. One day with a hundred
nodes has ten million such events. A long run therefore skips timer ticks that would produce the
same result as the previous tick.

A component marks a timer as skippable by returning a `RoutineTimer` for it. A tick can be skipped
only if the previous tick was handled after the last foreground event on the same machine. Activity
elsewhere cannot change the result unless it sends a message, which is itself such an event. Time
then jumps to the next event that must be handled, and the skip is recorded as a single `lapse`
event of the `clock` component.

Invariants:
  - Timers keep their phase, so later events happen at the same times as without the skip.
  - Nothing is skipped during a partition, or while a component is stopped or a message is in
    flight.
  - The last minute of a run is simulated in full, so that heartbeat times are up to date.

Counters such as store revisions and log lines end up lower than they would without the skip.

The clock also handles two events of long-running clusters: `suspend`, in which time passes while
nothing runs at all, and `discard`, in which components free their records of the past.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from heapq import heapify, heappush
from typing import TYPE_CHECKING, Any

from kubelab.sim.kernel import SECOND, SEQ, Component, Event, RoutineTimer, World, format_timestamp

if TYPE_CHECKING:
    from kubelab.sim.running.history import History

NAME = "clock"
# The final part of a run that is always simulated in full.
UNSKIPPED_TAIL_NS = 60 * SECOND
# The same for worlds that always skip. It is long enough for each heartbeat to occur once.
SHORT_TAIL_NS = 10 * SECOND
# Runs of at least this length skip by default. In a large world, all runs do.
LONG_SECONDS = 3600
MIN_SKIP_NS = SECOND
# The minimum interval between attempts to skip.
RETRY_INTERVAL_NS = SECOND
FAR_NS = 1 << 63
# A link this slow can make a lease renewal miss its turn.
SLOW_LINK_NS = SECOND // 2
# Timers that are due within this time stand still during a suspend.
SHORT_TIMER_NS = 60 * SECOND


def install_clock(world: World, *, large: bool = False) -> None:
    """Add the clock component to a world, unless it already has one."""
    if NAME not in world.components:
        clock = Clock(NAME)
        clock.large = large
        clock.world, clock.stopped = world, False
        world.components[NAME] = clock


def is_large(world: World) -> bool:
    """Return whether a world has so many timers that every run skips quiet periods."""
    return bool(world.components[NAME].large)


def enable_always_skip(world: World) -> None:
    """Make every run skip quiet periods, as in a large world. Use this for unobserved forks."""
    world.components[NAME].hurries = True


def get_always_skips(world: World) -> bool:
    """Return whether every run skips quiet periods, regardless of its length."""
    return is_large(world) or bool(world.components[NAME].hurries)


def skips_by_default(world: World, seconds: float) -> bool:
    """Return whether a run of this length skips quiet periods by default."""
    return seconds >= LONG_SECONDS or get_always_skips(world)


def skip_end_time(world: World, deadline: int) -> int:
    """Return the time from which a run with this deadline must be simulated in full."""
    return deadline - (SHORT_TAIL_NS if get_always_skips(world) else UNSKIPPED_TAIL_NS)


def find_skip_horizon(world: World, end: int) -> int:
    """Return the time up to which only routine timers are due, but no later than `end`."""
    until = end
    if is_degraded(world):
        return world.now
    if (work := world.get_next_foreground_time()) is not None:
        until = min(until, work)
    if until - world.now < MIN_SKIP_NS:
        return until
    stirred = get_last_activity_by_machine(world)
    for entry in world.periodic:
        if entry[0] < until and entry[1] not in world.cancelled:
            until = min(until, _get_first_required_tick(world, entry, stirred, end))
            if until - world.now < MIN_SKIP_NS:
                # The gain is already too small, so the remaining timers need not be checked.
                break
    return until


@contextmanager
def without_heartbeats(history: History) -> Iterator[None]:
    """Skip free routines during a run of unknown length, if the world allows it."""
    if history.world.free_until >= FAR_NS or not may_skip(history.world):
        yield
        return
    skip_heartbeats(history, FAR_NS)
    try:
        yield
    finally:
        skip_heartbeats(history, 0)


def may_skip(world: World) -> bool:
    """Return whether free routines can be skipped while other timers are still handled."""
    return get_always_skips(world) and not is_degraded(world)


def is_degraded(world: World) -> bool:
    """Return whether a heartbeat could fail now, in which case every event must be played."""
    links = world.links
    if links.groups or any(latency >= SLOW_LINK_NS for latency in links.overrides.values()):
        return True
    return any(part.stopped or part.is_impaired() for _, part in world.components.peek_items())


def resume_heartbeats(world: World) -> None:
    """Stop skipping heartbeats in the current run, because one of them has failed."""
    world.free_until = 0


def stop_skipping(history: History) -> None:
    """Send all heartbeats again, after a run that skips them has ended before its deadline."""
    if history.world.free_until > history.world.now:
        skip_heartbeats(history, 0)


def skip_heartbeats(history: History, until: int) -> None:
    seq = history.inject(NAME, "skip_heartbeats", until)
    while history.world.handled != seq:
        history.step()


def get_machine_name(name: str) -> str:
    """Return the machine in a component's name, or the name itself if it contains none."""
    return name.partition("/")[2] or name


def get_last_activity_by_machine(world: World) -> dict[str, int]:
    """Return the time of the last foreground event on each machine.

    A process in a pod, such as CoreDNS, is not named after its node. It can be queried from any
    machine and it reads files that its kubelet writes, so it shares its activity with all machines.
    """
    machines: dict[str, int] = {}
    in_pods: list[str] = []
    on_nodes = 0
    for name, part in world.components.peek_items():
        machine = get_machine_name(name)
        if machine != name and f"kernel/{machine}" not in world.components:
            in_pods.append(machine)
        elif machine != name:
            on_nodes = max(on_nodes, part.stirred)
        machines[machine] = max(machines.get(machine, 0), part.stirred)
    everywhere = max((machines[machine] for machine in in_pods), default=0)
    machines.update(dict.fromkeys(in_pods, on_nodes))
    return {machine: max(time, everywhere) for machine, time in machines.items()}


def _get_first_required_tick(
    world: World, entry: tuple[Any, ...], stirred: dict[str, int], end: int
) -> int:
    """Return the time of a timer's first tick that cannot be skipped."""
    due: int = entry[0]
    routine = _get_routine(world, entry, stirred)
    if routine is None:
        return due
    last = FAR_NS if routine.ends_ns is None else _next_tick(due, routine, routine.ends_ns)
    if routine.marks is not None:
        mark, apart = _next_tick(due, routine, routine.marks[0]), routine.marks[1]
        if mark < end:
            last = min(last, mark + (end - mark - 1) // apart * apart)
    return last


def _get_routine(
    world: World, entry: tuple[Any, ...], stirred: dict[str, int]
) -> RoutineTimer | None:
    due, _, _, target, verb, args, _, incarnation = entry
    component: Component | None = world.components.get(target)
    if incarnation is None or component is None or component.incarnation != incarnation:
        return None
    routine = component.routine(verb, args)
    if routine is None or routine.free:
        return routine
    if due - routine.period_ns >= stirred[get_machine_name(target)]:
        return routine
    return None


def _next_tick(due: int, routine: RoutineTimer, until: int) -> int:
    """Return the time of a timer's first tick at or after `until`."""
    return due + max(0, -(-(until - due) // routine.period_ns)) * routine.period_ns


class Clock(Component):
    """The component that skips timer ticks."""

    # The total number of skipped ticks.
    turns = 0
    # Either flag makes every run skip: `large` because of the world's size, `hurries` on request.
    large = False
    hurries = False

    def lapse(self, until: int, end: int) -> None:
        """Skip all routine ticks before `until`, and the ticks of free routines before `end`.

        Free routines resume early if a component stops.
        """
        world = self.world
        # Events that were due at the same time have run first, and may have shortened the horizon.
        until = min(until, find_skip_horizon(world, end))
        passed: dict[str, int] = {}
        moved = []
        stirred = get_last_activity_by_machine(world)
        for entry in world.periodic:
            due = entry[0]
            if due < until and entry[1] not in world.cancelled:
                routine = _get_routine(world, entry, stirred)
                assert routine is not None, entry[3:6]
                later = _next_tick(due, routine, until)
                turns = (later - due) // routine.period_ns
                passed[entry[4]] = passed.get(entry[4], 0) + turns
                world.components[entry[3]].passed(entry[4], entry[5], turns, later)
                entry = (later, *entry[1:])
            moved.append(entry)
        world.periodic[:] = moved
        heapify(world.periodic)
        self.turns += sum(passed.values())
        if until > self.now:
            world.free_until = max(world.free_until, end)
        # A skip is not foreground work.
        world.background = True
        self.note(
            until=format_timestamp(until),
            seconds=(until - self.now) // SECOND,
            passed=dict(sorted(passed.items())),
        )

    def skip_heartbeats(self, until: int) -> None:
        """Skip free routines until the given time, or until a component stops."""
        self.world.free_until = until
        self.world.background = True
        self.note(skips=until > self.now)

    def suspend(self, gap_ns: int) -> None:
        """Jump ahead as if all machines had been asleep.

        Messages and short timers keep their remaining time, so that no timeout overtakes the
        response that it waits for. Longer timers keep their deadline, or follow the short ones if
        it has passed.
        """
        world, before = self.world, self.now
        world.now += gap_ns

        def move(due: int) -> int:
            return max(due, world.now + min(due - before, SHORT_TIMER_NS))

        for heap in (world.work, world.periodic):
            heap[:] = [(move(due), *rest) for due, *rest in heap]
            heapify(heap)
        world.holds.postpone(world, move)
        for component in self._list_started_components():
            component.on_wake(gap_ns)
        world.background = True
        self.note(until=format_timestamp(world.now), seconds=gap_ns // SECOND)

    def discard(self, event: int, ns: int) -> None:
        """Let the components free their records up to an event that the history has discarded."""
        world = self.world
        world.logbook.update(world.trace)
        world.logbook.retain(world.components)
        world.holds.discard(event)
        world.trace.horizon, world.trace.firsts = event, {}
        # A canceled timer stays queued until it is due, and is never forgotten if it had fired.
        for heap in (world.work, world.periodic):
            heap[:] = [entry for entry in heap if entry[SEQ] not in world.cancelled]
            heapify(heap)
        world.cancelled.clear()
        for component in self._list_started_components():
            component.discard_past(event, ns)
        world.background = True
        self.note(until=format_timestamp(ns))

    def _list_started_components(self) -> list[Component]:
        return [
            component
            for component in self.world.components.values()
            if component.orphaned or not (component.stopped or component.starting)
        ]

    def postpone_if_free(self, entry: tuple[Any, ...]) -> bool:
        """Postpone a free routine to its next tick, and return whether it was postponed."""
        time, _, _, target, verb, args, _, incarnation = entry
        component = self.world.components[target]
        routine = (
            component.routine(verb, args) if incarnation is not None and verb != "start" else None
        )
        if routine is None or not routine.free:
            return False
        if routine.ends_ns is not None and time >= routine.ends_ns:
            return False
        later = time + routine.period_ns
        component.passed(verb, args, 1, later)
        heappush(self.world.periodic, (later, *entry[1:]))
        self.turns += 1
        return True

    @staticmethod
    def tell(event: Event) -> str:
        from kubelab.sim import narration

        return narration.describe_clock_event(event)
