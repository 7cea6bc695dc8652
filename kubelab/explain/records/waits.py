"""The waits of a story. A wait is a hold that lasts, and its countdown is the hold's end."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.records.hold_reasons import HOLD_REASONS, HoldReason
from kubelab.explain.records.holds import (
    fill_hold_text,
    get_reason,
    name_holder,
)
from kubelab.explain.records.holds import format_duration as format_duration
from kubelab.explain.records.writers import iter_causes
from kubelab.sim.kernel import SECOND, Event, World
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold

# A shorter pause is not worth a chapter.
MIN_WAIT_NS = 7 * SECOND
# A timer this short only batches or paces work.
BRIEF_NS = 2 * SECOND
# A countdown stays this long after its end, while the resulting write is on its way.
WRITE_NS = SECOND // 10
# A program that never ends, such as `sleep infinity`, has a timer that is longer than this.
ENDLESS_NS = 10 * 365 * 86400 * SECOND
PROBE_TIMERS, SYSTEM = (
    (Reason.PROBE_DELAY, Reason.LIVENESS_DELAY, Reason.NEXT_PROBE),
    "kube-system/",
)


@dataclass(frozen=True)
class Timer:
    """A type of wait. One that `recurs` can be set again forever, so a story can end on it."""

    reason: str
    label: str = field(compare=False)
    purpose: str = field(compare=False)
    why: str = field(default="", compare=False)
    recurs: bool = False
    setting: object = None


def _build_timer(reason: str, row: HoldReason) -> Timer:
    return Timer(reason, row.label, row.purpose, row.rule, row.recurs)


# A story tells all back-offs as one type of wait.
RETRY = _build_timer(Reason.RETRY, HOLD_REASONS[Reason.RETRY])
TIMERS = {
    name: RETRY if row.is_retry else _build_timer(name, row) for name, row in HOLD_REASONS.items()
}
DEADLINE, EVICTION = TIMERS[Reason.PROGRESS_DEADLINE], TIMERS[Reason.NEXT_EVICTION]
SCHEDULE, UNNAMED = TIMERS[Reason.SCHEDULE], Timer("", "Pause", "")
# A kubelet does not know that mounted files are out of date, so it cannot record a hold for them.
FILE_SYNC = Timer(
    Reason.FILE_SYNC,
    "File sync",
    "",
    "Mounted files stay as they are until the kubelet next syncs the pod, about once a minute.",
)
# These run from an earlier moment, so a wait is only what is left of them.
DEADLINES = (Reason.PROGRESS_DEADLINE, Reason.JOB_DEADLINE, Reason.POD_DEADLINE)


class Wait(NamedTuple):
    """A pause, with the hold that explains it and, if it is running, the event that recorded it."""

    timer: Timer
    holder: str
    controller: str
    since_ns: int
    until_ns: int
    cause: int = 0
    hold: Hold | None = None

    @property
    def actor(self) -> str:
        """The built-in controller that waits, or else the component."""
        is_built_in = self.controller in ACTORS and not self.holder.startswith("operator/")
        return self.controller if is_built_in else self.holder

    @property
    def is_background(self) -> bool:
        """Whether this only waits for a routine probe of one of the cluster's own pods."""
        hold = self.hold
        return bool(hold and hold.reason in PROBE_TIMERS and hold.subject.key.startswith(SYSTEM))

    def measure(self, now_ns: int = 0) -> int:
        """Return the length to show: all of it or, given a time, what is left."""
        lag_ns = get_reason(self.hold).lag_seconds * SECOND if self.hold else 0
        return max(self.until_ns - lag_ns - (now_ns or self.since_ns), 0)

    def describe(self, now_ns: int = 0) -> str:
        """Say who waits for what: for how long in all or, given a time, for how much longer."""
        length = format_duration(self.measure(now_ns))
        length = f"another {length}" if now_ns else length
        if self.hold is None:
            return f"Nothing changes for {length}"
        who = name_holder(self.hold._replace(holder=self.holder))
        return f"{who} waits {length} {fill_hold_text(self.timer.purpose, self.hold)}"

    def to_json(self, now_ns: int) -> dict[str, str | float]:
        """Return the countdown at a time, for the picture and the strip."""
        left = self.measure(now_ns)
        return {
            "holder": self.holder,
            "label": self.timer.label,
            "text": format_duration(left),
            "left": left / SECOND,
            "total": max(self.measure(), left, 1) / SECOND,
        }


def _build_wait(hold: Hold, others: list[Hold], since_ns: int, until_ns: int) -> Wait:
    if hold.reason == Reason.PROGRAM:
        # The kubelet knows that a command is a hook, and the runtime knows how long it sleeps.
        hooks = (one for one in others if (one.reason, one.subject) == (Reason.HOOK, hold.subject))
        hold = next(hooks, hold)
    # The fault's timer stands for the operating system of the node that shuts down.
    holder = f"kernel/{hold.subject.key}" if hold.reason == Reason.POWER_OFF else hold.holder
    row = get_reason(hold)
    timer = TIMERS.get(hold.reason) or _build_timer(hold.reason, row)
    if row.setting:
        timer = replace(
            timer, why=fill_hold_text(row.rule, hold), setting=hold.values.get(row.setting)
        )
    return Wait(timer, holder, hold.controller, since_ns, until_ns, 0, hold)


def list_pending_waits(world: World) -> list[Wait]:
    """Return the holds that have an end, earliest first."""
    holds = [hold for group in world.holds.open.values() for hold in group]
    hooks = [hold for hold in holds if hold.reason == Reason.HOOK]
    waits = [
        _build_wait(hold, hooks, world.now, hold.until_ns)._replace(cause=hold.event)
        for hold in holds
        if -WRITE_NS < hold.until_ns - world.now < ENDLESS_NS and not _is_routine(world, hold)
    ]
    # Of timers that end together, as those of a lost node's pods do, the user's own comes first.
    waits.sort(key=lambda wait: bool(wait.hold and wait.hold.subject.key.startswith(SYSTEM)))
    return sorted(waits, key=lambda wait: (wait.until_ns, wait.holder))


def _is_routine(world: World, hold: Hold) -> bool:
    """Check for a periodic check or a quick retry, which promise no change."""
    if hold.reason == Reason.NEXT_CHECK or hold.until_ns == hold.since_ns:
        return True
    is_recorded = 0 < hold.event <= len(world.trace)
    set_ns = world.trace[hold.event - 1].ns if is_recorded else hold.since_ns
    return get_reason(hold).recurs and hold.until_ns - set_ns <= BRIEF_NS


def find_past_wait(cluster: ClusterLike, since_ns: int, ended_by: Event) -> Wait:
    """Find the hold whose end caused the first milestone after a pause."""
    earliest_ns = since_ns + MIN_WAIT_NS // 2
    recent = takewhile(lambda one: one.ns >= earliest_ns, iter_causes(cluster.trace, ended_by))
    causes = list(recent)[::-1]
    log, start_ns = cluster.world.holds, (causes[0] if causes else ended_by).ns - WRITE_NS
    later = takewhile(lambda one: one.ns >= start_ns, reversed(log.changes))
    changes = [one for one in later if one.event <= ended_by.id][::-1]
    holds = [*(one.before for one in changes if one.before), *log.list_open(ended_by.id)]
    # A hold that began in the second half of a pause does not explain it.
    middle_ns = (since_ns + ended_by.ns) // 2
    lasting = [one for one in holds if one.since_ns < middle_ns]
    expired = [one for event in causes for one in lasting if _expires_in(one, event)]
    numbers = {event.id for event in causes}
    released = [
        one.before
        for one in changes
        if one.event in numbers and one.before and not one.after and one.before.since_ns < middle_ns
    ]
    if expired:
        # A short timer may follow a long one, as a container's exit follows a node's shutdown.
        hold = max(expired, key=lambda one: _count_seconds(one, since_ns))
    elif released:
        hold = released[0]
    else:
        timer = FILE_SYNC if "refreshed_files" in ended_by.detail else UNNAMED
        return Wait(timer, "", "", since_ns, ended_by.ns)
    return _build_wait(hold, holds, since_ns, hold.until_ns if expired else ended_by.ns)


def _expires_in(hold: Hold, event: Event) -> bool:
    return hold.holder == event.target and abs(event.ns - hold.until_ns) <= WRITE_NS


def _count_seconds(hold: Hold, since_ns: int) -> int:
    """Return how much of a pause a hold covers. A periodic check is the last resort."""
    if hold.reason == Reason.NEXT_CHECK:
        return 0
    return round((hold.until_ns - max(hold.since_ns, since_ns)) / SECOND)
