"""Running a world and recording its past: step, run, settle, rewind and fork.

Inspecting the past never advances the world. A snapshot, which is a copy of the world, is taken at
regular intervals. To return to an earlier event, the nearest snapshot before it is copied and
stepped forward. External inputs, such as user calls and faults, are logged and injected again at
the same positions, so that the replay matches the original exactly.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from kubelab.sim.host import memory, reruns
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.host.progress import report_progress
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import SECOND, Event, World
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.records.stalls import TimeStalled
from kubelab.sim.running import time_skip
from kubelab.sim.running.budget import Budget, BudgetSpent
from kubelab.sim.running.interrupts import SignalShield, raise_if_canceled
from kubelab.sim.running.settling import QUIET_NS, next_work_time
from kubelab.sim.trace import Trace

# The maximum number of snapshots. Large worlds keep fewer, because each one uses more memory.
MAX_SNAPSHOTS, MAX_SNAPSHOTS_LARGE = 24, 6
SNAPSHOT_EVENTS = 1000


class ExternalInput(NamedTuple):
    """An external message that was injected after `position` events, at time `now`."""

    position: int
    now: int
    target: str
    verb: str
    args: tuple[Any, ...]
    cause: int | None
    actor: str = "you"


class EventLimitReached(Exception):
    """The world has reached its event limit."""


class History:
    """A world together with its external inputs and its snapshots."""

    # Whether the world only mirrors an external source.
    followed = False
    # Whether real clients can see the world, so that going back would confuse them.
    is_served = False
    # The number of events that `trim` discards at a time, or 0 if it has never been called.
    trim_step = 0
    # The end of an incident's setup. The learner must find the settings that changed until then.
    hidden_until = -1
    # The end of the setup of any task or question, whose requests the learner did not send.
    setup_end = 0
    # Whether the cluster belongs to a task, an incident or an exam, whose endings stop at symptoms.
    hides_causes = False
    # Whether `settle` waits for a kubelet's retry. The recorded work on a task must replay alike.
    awaits_retries = True
    # The end of what a tool such as minikube did to create the cluster, which the user did not do.
    created_at = 0
    # The events for which the user has deliberately waited, in which a story tells of every app.
    # An empty range marks the event at which the user has gone on beyond a story's ending.
    user_waits: tuple[range, ...] = ()
    # The length of the trace whenever the user saw a view or acted in one, in ascending order.
    # The next action begins a story, however little time has passed.
    action_starts: tuple[int, ...] = ()
    # The length of the trace when the user last moved a view or typed. Cells have run the rest.
    stepped_until = 0
    # The length of the trace just after the latest return to an earlier state.
    rewound_to = -1
    # The events after which this history, or one that it descends from, was forked.
    fork_points: frozenset[int] = frozenset()
    # The budget of the waits that may end early, which are a terminal's pauses and watches.
    wait_budget: Budget | None = None
    _enforced: Budget | None = None

    def __init__(self, world: World) -> None:
        self.world = world
        time_skip.install_clock(world)
        self.inputs: AppendOnlyLog[ExternalInput] = AppendOnlyLog()
        self.snapshots: list[tuple[int, World, int]] = []
        # The latest result of `replay_shared`.
        self._recalled_past: History | None = None
        self.next_snapshot = 0
        # The number of containers that forks had copied at the time of the last snapshot.
        self.copied = 0
        self.shield = SignalShield()
        # An event limit for running untrusted scenarios. It is checked only when a snapshot is due,
        # and forks do not inherit it.
        self.end: float = math.inf
        reruns.track_cluster()

    @property
    def begins(self) -> int:
        """The earliest event after which the state is still available."""
        return self.world.trace.begins

    @contextmanager
    def batch_run(self) -> Iterator[None]:
        """Pause garbage collection and install signal handlers once for a run of many events."""
        with pause_gc(), self.shield.install():
            yield

    @contextmanager
    def enforce(self, budget: Budget | None) -> Iterator[None]:
        """Raise BudgetSpent from a run in the block, once the budget is spent."""
        outer, self._enforced = self._enforced, budget
        self._limit_next_snapshot()
        try:
            yield
        finally:
            self._enforced = outer

    @contextmanager
    def limit_waits(self, budget: Budget) -> Iterator[None]:
        """Give the pauses and watches in a block a budget."""
        outer, self.wait_budget = self.wait_budget, budget
        try:
            yield
        finally:
            self.wait_budget = outer

    def unfollow(self) -> None:
        """Stop mirroring the external source, if there is one."""

    # Advancing the simulation.

    def inject(
        self, target: str, verb: str, *args: Any, cause: int | None = None, actor: str = "you"
    ) -> int:
        """Inject an external message, by default from the user, and return its sequence number."""
        world = self.world
        with self.shield:
            if len(world.trace) >= self.next_snapshot:
                self._take_snapshot()
            now = world.now
            self.inputs.append(
                ExternalInput(len(world.trace), now, target, verb, args, cause, actor)
            )
            return world.inject(target, verb, args, cause, actor)

    def step(self) -> Event | None:
        """Handle one event and return it, or return None if no events remain."""
        with self.shield:
            world = self.world
            if world.trace.size >= self.next_snapshot:
                self._check_in()
            return world.step()

    def run_steps(self, n: int) -> list[Event]:
        """Handle the next `n` events and return them."""
        events = (self.step() for _ in range(arguments.check_integer(n, "n", 0)))
        return [event for event in events if event is not None]

    def run(self, seconds: float, *, quick: bool | None = None) -> None:
        """Advance by a number of simulated seconds. Long runs default to `quick` (see `run_to`)."""
        if arguments.validate_number(seconds, "seconds", -math.inf) < 0:
            raise ValueError(
                f"seconds must not be negative, got {seconds}; use rewind(event) to go backwards"
            )
        if quick is not None:
            arguments.validate_flag(quick, "quick")
        deadline = self.world.now + round(seconds * SECOND)
        self.run_to(
            deadline,
            quick=time_skip.skips_by_default(self.world, seconds) if quick is None else quick,
        )

    def note_wait(self, after: int) -> None:
        """Record that the user has waited from an event until now."""
        events = range(after + 1, len(self.world.trace) + 1)
        if events and events not in self.user_waits[-1:]:
            self.user_waits += (events,)

    def note_action_start(self, after: int | None = None) -> None:
        """Record that the first action after an event begins a story. The default is now."""
        size = len(self.world.trace) if after is None else after
        self.action_starts = tuple(sorted({*self.action_starts, size}))

    def note_step(self) -> None:
        """Record that a button or a typed command has brought the cluster to the present."""
        self.stepped_until = len(self.world.trace)

    def note_continuation(self) -> None:
        """Record that the user goes on from here until the work of earlier actions is over."""
        size = len(self.world.trace)
        self.user_waits += (range(size, size),)

    def run_to(self, deadline: int, *, quick: bool = False) -> None:
        """Advance to the given time. With `quick`, skip routine timers (see `time_skip.py`)."""
        with self.batch_run():
            for _ in self.iter_run_to(deadline, quick=quick):
                pass

    def iter_run_to(self, deadline: int, *, quick: bool) -> Iterator[None]:
        """Do the work of `run_to`. A quick run pauses every few simulated seconds."""
        world, retry = self.world, self.world.now
        while (due := world.next_time()) is not None and due <= deadline:
            if quick and due >= retry:
                retry = due + time_skip.RETRY_INTERVAL_NS
                end = time_skip.skip_end_time(world, deadline)
                until = time_skip.find_skip_horizon(world, end)
                if until - due >= time_skip.MIN_SKIP_NS:
                    # Handle the events that are due at that time, then try to skip again.
                    retry = until + 1
                    self.inject(time_skip.NAME, "lapse", until, end)
                elif world.free_until < end - time_skip.UNSKIPPED_TAIL_NS and time_skip.may_skip(
                    world
                ):
                    # A timer must fire every few seconds, for example while a node is down.
                    time_skip.skip_heartbeats(self, end)
                self.step()
            else:
                self.step_until(min(deadline, retry - 1) if quick else deadline)
            yield
        world.now = max(world.now, deadline)

    def step_until(self, until: int, max_events: int = sys.maxsize) -> None:
        """Handle at least one event, then continue until the given time or a pending signal."""
        world, shield, trace = self.world, self.shield, self.world.trace
        with shield:
            for _ in range(max_events):
                if trace.size >= self.next_snapshot:
                    self._check_in()
                world.step()
                if shield.waiting or not world.is_due(until):
                    return

    def run_until(
        self, condition: Callable[[], bool], timeout: float, actors: tuple[str, ...] = ("",)
    ) -> bool:
        """Advance until a condition is true, or return False if the timeout expires first.

        The condition is checked after each event whose target starts with one of the prefixes in
        `actors`.
        """
        arguments.validate_number(timeout, "timeout")
        with self.batch_run(), time_skip.without_heartbeats(self):
            deadline = self.world.now + round(timeout * SECOND)
            event: Event | None = None
            while (event is not None and not event.target.startswith(actors)) or not condition():
                due = self.world.next_time()
                if due is None or due > deadline:
                    self.world.now = max(self.world.now, deadline)
                    return condition()
                event = self.step()
            return True

    def settle(self, timeout: float) -> bool:
        """Advance until only periodic timers remain (see `settling.py`). Return False on
        timeout.
        """
        arguments.validate_number(timeout, "timeout")
        with self.batch_run(), time_skip.without_heartbeats(self):
            world, deadline = self.world, self.world.now + round(timeout * SECOND)
            busy, due = world.get_next_foreground_time(), next_work_time(world)
            while True:
                if self._handle_due_work(deadline):
                    # These events may have canceled work that was due later.
                    due = world.now
                    continue
                # Periodic timers do not affect later work, so it need not be recomputed for them.
                if due is None or due <= world.now or world.get_next_foreground_time() != busy:
                    busy, due = world.get_next_foreground_time(), next_work_time(world)
                if due is None:
                    return True
                if due > deadline and (world.next_time() or due) > deadline:
                    self.run_to(deadline)
                    return False
                self.step()

    def _handle_due_work(self, deadline: int) -> bool:
        """Handle all foreground events that are due soon, and return whether there were any."""
        world, shield, handled = self.world, self.shield, False
        work, cancelled, trace = world.work, world.cancelled, world.trace
        with shield:
            # Leave the loop between events, so that a pending signal can be delivered.
            while work and not shield.waiting:
                head = work[0]
                due = head[0]
                if due > deadline or due - world.now > QUIET_NS or head[1] in cancelled:
                    break
                if trace.size >= self.next_snapshot:
                    self._check_in()
                world.step()
                handled = True
        return handled

    def suspend(self, seconds: float) -> None:
        """Jump ahead without simulating the time in between (see `time_skip.Clock.suspend`)."""
        self.run_to(self.world.now)
        seq = self.inject(time_skip.NAME, "suspend", round(seconds * SECOND), actor=time_skip.NAME)
        while self.world.handled != seq:
            self.step()

    # Limiting memory.

    def trim(self, keep: int) -> bool:
        """Discard old history, keeping at least `keep` events. Return whether there was any."""
        self.trim_step = max(keep // 4, 1)
        earliest, latest = self.begins + self.trim_step, len(self.world.trace) - keep
        places = [at for at, shot in enumerate(self.snapshots) if earliest <= shot[0] <= latest]
        if places:
            past = self.discard_before(places[-1])
            self.inject(time_skip.NAME, "discard", self.begins, past.now, actor=time_skip.NAME)
        return bool(places)

    def discard_before(self, place: int) -> World:
        """Make the snapshot at an index the start of the history, and return its world."""
        event, past, first = self.snapshots[place]
        parts = past.components.peek_items()
        lasting = [number for _, part in parts for number in part.list_lasting_events()]
        with self.shield:
            self.snapshots = [(at, world, n - first) for at, world, n in self.snapshots[place:]]
            self.inputs = AppendOnlyLog(self.inputs[first:])
            self.world.trace.discard(event, past.trace.horizon, lasting)
        return past

    # Rewinding and forking.

    def resolve_event_id(self, event: int | Event, least: int = 0) -> int:
        """Validate an event or event ID and return the ID. Raise TypeError or ValueError if it is
        invalid.
        """
        given = event.id if isinstance(event, Event) else event
        number, last = arguments.check_integer(given, "event"), len(self.world.trace)
        if not least <= number <= last:
            raise ValueError(f"there is no event {number}; the last one is {last}")
        return number

    def resolve_retained_event(self, event: int | Event) -> int:
        """Return the ID of an event, or raise ValueError if the state after it is not available."""
        number = self.resolve_event_id(event)
        if number < self.begins:
            raise ValueError(
                f"history before event {self.begins} has been discarded to save memory; "
                f"choose an event from {self.begins} to {len(self.world.trace)}, not {number}"
            )
        return number

    def fork(self) -> History:
        """Return an independent copy of the current state that shares the past with this one."""
        twin = History(self.world.fork())
        twin.hidden_until, twin.created_at = self.hidden_until, self.created_at
        twin.hides_causes, twin.action_starts = self.hides_causes, self.action_starts
        twin.setup_end, twin.awaits_retries = self.setup_end, self.awaits_retries
        twin.fork_points = self.fork_points | {len(self.world.trace)}
        twin.inputs, twin.user_waits = self.inputs.fork(), self.user_waits
        twin.stepped_until = self.stepped_until
        twin.snapshots = list(self.snapshots)
        twin.next_snapshot = self.next_snapshot
        return twin

    @pause_gc()
    def replay(self, event_id: int, look: Callable[[World], None] | None = None) -> History:
        """Return a new history whose world is in the state just after an event.

        If `look` is given, it is called with the world at the starting snapshot and after each
        replayed event.
        """
        event_id = self.resolve_retained_event(event_id)
        kept = [shot for shot in self.snapshots if shot[0] <= event_id]
        position, world, number = kept[-1]
        twin = History(world.fork())
        twin.world.trace = self.world.trace.copy_prefix(position)
        twin.world.trace.horizon = world.trace.horizon
        twin.snapshots, twin.awaits_retries = kept, self.awaits_retries
        twin.next_snapshot = self.next_snapshot
        if look is not None:
            look(twin.world)
        while True:
            while number < len(self.inputs) and self.inputs[number].position == position:
                if position == event_id:
                    return self._truncate(twin, number)
                entry = self.inputs[number]
                twin.world.now = entry.now
                twin.world.inject(entry.target, entry.verb, entry.args, entry.cause, entry.actor)
                number += 1
            if position == event_id:
                return self._truncate(twin, number)
            try:  # noqa: SIM105
                twin.world.step()
            except TimeStalled:
                pass  # The original run has reported this.
            position += 1
            if look is not None:
                look(twin.world)

    def replay_shared(self, event_id: int) -> History:
        """Like `replay`, but for reading only, because the latest result is shared."""
        if self._recalled_past is None or len(self._recalled_past.world.trace) != event_id:
            self._recalled_past = self.replay(event_id)
        return self._recalled_past

    def rewind(self, event: int | Event) -> None:
        """Return to the state just after an event, and discard everything that happened later."""
        self.restore(self.replay(self.resolve_event_id(event)))

    def restore(self, past: History) -> None:
        """Take over the state of an earlier fork, which must not be used afterward."""
        with self.shield:
            self.world, self.inputs, self.user_waits = past.world, past.inputs, past.user_waits
            self.snapshots, self.next_snapshot = past.snapshots, past.next_snapshot
            self.action_starts = past.action_starts
            self.stepped_until = past.stepped_until
            size = self.rewound_to = len(past.world.trace)
            self.fork_points = frozenset(min(one, size) for one in self.fork_points)
            self.copied, self._recalled_past = 0, None

    def _truncate(self, twin: History, number: int) -> History:
        twin.inputs = self.inputs.copy_prefix(number)
        size = len(twin.world.trace)
        twin.user_waits = tuple(
            range(one.start, min(one.stop, size + 1)) for one in self.user_waits if one.start < size
        )
        twin.action_starts = tuple(one for one in self.action_starts if one <= size)
        twin.stepped_until = min(self.stepped_until, size)
        twin.next_snapshot = twin.snapshots[-1][0] + SNAPSHOT_EVENTS
        return twin

    def stop_snapshots(self) -> None:
        """Save the cost of snapshots in a disposable fork."""
        self.next_snapshot = sys.maxsize

    def keep_within_reach(self) -> None:
        """Make sure that a short replay can return to the present, unless the world is large."""
        position = len(self.world.trace)
        if self.snapshots and position - self.snapshots[-1][0] > SNAPSHOT_EVENTS:
            if self.next_snapshot < sys.maxsize and not time_skip.is_large(self.world):
                with self.shield:
                    self._take_snapshot(is_urgent=True)

    def _check_in(self) -> None:
        """Enforce the budget and take a snapshot. Both are too costly to do for every event."""
        budget, world = self._enforced, self.world
        if budget is None or not budget.is_spent():
            self._take_snapshot()
        elif not world.is_due(world.now):
            budget.ends_ns, self._enforced = world.now, None
            raise BudgetSpent

    def _limit_next_snapshot(self) -> None:
        """Keep a postponed snapshot from postponing the check of a budget as well."""
        if self._enforced is not None:
            self.next_snapshot = min(self.next_snapshot, len(self.world.trace) + SNAPSHOT_EVENTS)

    def _take_snapshot(self, *, is_urgent: bool = False) -> None:
        """Take a snapshot, or postpone it if the previous one caused too much copying."""
        world, position = self.world, len(self.world.trace)
        raise_if_canceled()
        report_progress()
        if position >= self.end:
            raise EventLimitReached(f"this took more than {self.end:,.0f} events")
        if self.snapshots and not is_urgent:
            # The same containers will be copied again, so allow at most one for every two events.
            due = self.snapshots[-1][0] + 2 * (world.components.copied - self.copied)
            if position < due:
                self.next_snapshot = due
                self._limit_next_snapshot()
                return
        if not self.begins:
            memory.check(position)
        self.copied = world.components.copied
        snapshot = world.fork()
        # The snapshot needs no trace of its own, because a replay takes it from the current world.
        snapshot.trace = Trace()
        snapshot.trace.horizon = world.trace.horizon
        self.snapshots.append((position, snapshot, len(self.inputs)))
        self.next_snapshot = position + SNAPSHOT_EVENTS
        limit = MAX_SNAPSHOTS_LARGE if time_skip.is_large(world) else MAX_SNAPSHOTS
        if len(self.snapshots) > limit:
            # Keep the newest half, and every second snapshot of the rest, including the first.
            half = limit // 2
            old, new = self.snapshots[:-half], self.snapshots[-half:]
            # The history can only be cut at a snapshot, so `trim` needs one for each of its steps.
            step = self.trim_step or math.inf
            self.snapshots = [
                shot
                for at, shot in enumerate(old)
                if at % 2 == 0 or shot[0] // step > old[at - 1][0] // step
            ] + new
