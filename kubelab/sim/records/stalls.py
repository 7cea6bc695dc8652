"""Ends a run in which events keep causing each other while simulated time stands still.

The number of events in one instant cannot tell such a loop from a large cluster, in which a
controller syncs every object at once. The guard therefore counts rounds. A round ends when the
world handles a message that was sent after the round began, and after `ROUND_MESSAGES` others. A
burst of any size takes a few rounds, but a loop never stops taking them.

The loop's messages take time from then on, so that the user can go on and remove its cause. All of
this is state of the world, so a replay arrives at the same events.
"""

from __future__ import annotations

from collections import Counter

from kubelab.sim.times import SECOND
from kubelab.sim.trace import Event, Trace, describe_event

ROUND_MESSAGES, MAX_ROUNDS = 500, 100
# A loop that multiplies its messages would run out of memory before its last round.
MAX_MESSAGES = 3_000_000
SLOWED_DELAY_NS = SECOND // 10


class TimeStalled(RuntimeError):
    """A component has kept simulated time from advancing. The world can go on."""

    def _render_traceback_(self) -> list[str]:
        """Make IPython show only the message, without a traceback."""
        return [f"{type(self).__name__}: {self}"]


class StallGuard:
    """Counts the rounds of the current instant."""

    def __init__(self) -> None:
        self.instant_ns = self.first_seq = self.rounds = 0

    def end_round(self, now_ns: int, seq: int) -> bool:
        """Count a round, and return whether time has stalled. `seq` is that of the last message."""
        self.rounds += 1
        is_new = now_ns != self.instant_ns
        is_over = self.rounds > MAX_ROUNDS or seq - self.first_seq > MAX_MESSAGES
        if is_new or is_over:
            self.instant_ns, self.first_seq, self.rounds = now_ns, seq, 0
        return is_over and not is_new


def list_loop_events(trace: Trace) -> list[Event]:
    """Return the latest events of a stalled instant."""
    recent = [trace[at] for at in range(max(len(trace) - MAX_ROUNDS, 0), len(trace))]
    return [event for event in recent if event.ns == recent[-1].ns]


def describe_stall(events: list[Event]) -> str:
    # A component that only receives the loop's messages is not to blame.
    [(sender, _)] = Counter(event.actor for event in events).most_common(1)
    last = next((event for event in reversed(events) if event.target == sender), events[-1])
    return (
        f"simulated time stopped advancing, because {sender} repeats its work without a pause. "
        f"Its latest step: {describe_event(last)} It now pauses for "
        f"{SLOWED_DELAY_NS / SECOND:g} seconds each time, so you can keep using the cluster. If "
        "this is your code, make it wait before it tries again. Otherwise, it is kubelab's fault."
    )
