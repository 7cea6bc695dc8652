"""Find where the step of a decision ends: when the requests that it sent have been stored.

Other components keep deciding while those requests are in flight. If a step ended at the next
decision, it could say that a node was picked before the pod is bound to it. A step therefore
includes the effects of its own decision, up to the point where another component sees them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api.etcd_events import changes_keys
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.records.writers import get_decision, get_request
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import get_reason
from kubelab.sim.trace import Trace
from kubelab.views.core.inspection.decisions import is_decision

# The maximum number of events to search after a decision.
MAX_SEARCHED_EVENTS = 1_000
# Identical decisions on several nodes within this time are shown as one step.
NODE_GROUPING_WINDOW_NS = 20_000_000
# The same applies to one component's repeated decisions, made before the first one is stored.
COMPONENT_GROUPING_WINDOW_NS = 2_000_000
# The effects of a watch event or a new sync no longer belong to the original decision.
BOUNDARY_VERBS = ("watched", "watch_response", "sync")
# Steps never wait for writes to Leases and Events.
IGNORED_PREFIXES = ("/registry/leases/", "/registry/events/", "/registry/masterleases/")

Alike = Callable[[Any, Event, Event], bool]


class DecisionEffects:
    """The writes that a decision causes within a time limit.

    `alike` identifies the equivalent decisions that are made at the same time. Their writes are
    included too.
    """

    def __init__(self, trace: Any, stop: int, within_ns: int, alike: Alike | None = None) -> None:
        self.stop, self.alike = stop, alike
        first = trace[stop - 1]
        self.until_ns = first.ns + within_ns
        self.together_ns = (
            first.ns + NODE_GROUPING_WINDOW_NS if alike and "/" in first.target else 0
        )
        # In a cluster that is only observed, the decision is the write itself.
        self.writes = [stop] if _is_write(first) else []
        # The decisions that belong to this step.
        self.decisions = [stop]
        self.done = False
        self._own, self._seen = {stop}, stop
        self.update(trace)

    def update(self, trace: Any) -> DecisionEffects:
        """Scan the events that were added since the last call."""
        if self.done:
            return self
        first = trace[self.stop - 1]
        end = min(len(trace), self.stop + MAX_SEARCHED_EVENTS)
        while self._seen < end:
            event = trace[self._seen]
            if event.ns > self.until_ns:
                break
            self._seen += 1
            if is_decision(event):
                if self.alike is not None and self.alike(trace, first, event):
                    self._own.add(event.id)
                    self.decisions.append(event.id)
            elif event.cause in self._own and event.verb not in BOUNDARY_VERBS:
                self._own.add(event.id)
            received = event.detail.get("request_event") or event.detail.get("call_event")
            if received in self._own and _is_write(event):
                self.writes.append(event.id)
        self.done = self._seen < len(trace)
        if self.done:
            self._own = set()
        return self

    def is_pending(self, world: Any) -> bool:
        """Check whether any effect of the decision is still pending."""
        if self.done:
            return False
        if (world.next_time() or self.until_ns) <= self.together_ns:
            # Other nodes may still make the same decision.
            return True
        return any(
            time <= self.until_ns and cause in self._own and seq not in world.cancelled
            for heap in (world.work, world.periodic)
            for time, seq, _, _, _, _, cause, _ in heap
        )

    @property
    def first(self) -> int:
        """The ID of the first write, or 0 if there is none."""
        return self.writes[0] if self.writes else 0

    @property
    def last(self) -> int:
        """The ID of the last event so far that the step must show."""
        return max([self.decisions[-1], *self.writes[-1:]])


def are_alike(trace: Any, one: Event, other: Event) -> bool:
    """Check whether two decisions do the same thing to different objects, for the same reason."""
    if not _is_same_action(one, other) or _get_act_reason(one) != _get_act_reason(other):
        return False
    if _is_effect_of(trace, other, one):
        return False
    causes = [_find_causing_decision(trace, event) for event in (one, other)]
    if other.id > one.id > causes[1]:
        return True
    return causes[0] > 0 and _is_same_action(*(trace[cause - 1] for cause in causes))


def _is_effect_of(trace: Trace, event: Event, earlier: Event) -> bool:
    cause = event.cause or 0
    while cause > earlier.id:
        cause = trace[cause - 1].cause or 0
    return cause == earlier.id


def _get_act_reason(event: Event) -> str:
    """Return why a controller acts. Other components' decisions are alike whatever the reason."""
    return get_reason(event.detail) if "act" in event.detail else ""


def _is_same_action(one: Event, other: Event) -> bool:
    role, _, place = one.target.partition("/")
    near = NODE_GROUPING_WINDOW_NS if place else COMPONENT_GROUPING_WINDOW_NS
    return (
        other.target.partition("/")[0] == role
        and other.verb == one.verb
        and role not in ("you", "faults")
        and one.actor != "cluster"
        and one.detail.get("controller") == other.detail.get("controller")
        and 0 <= other.ns - one.ns <= near
    )


def _find_causing_decision(trace: Any, event: Event) -> int:
    """Return the ID of the decision that caused an event, or 0 if there is none."""
    at = event
    while at.cause:
        before: Event = trace[at.cause - 1]
        at = before
        if is_decision(at):
            return int(at.id)
    return 0


def find_decision_for_write(trace: Trace, event: Event) -> int:
    """Return the step that asked for a write, or 0 if there is none, as for a routine status."""
    request, decision = get_request(trace, event), get_decision(event)
    numbers = (event.id, request.cause if request else 0, decision.event if decision else 0)
    return next((number for number in numbers if number and is_decision(trace[number - 1])), 0)


def _is_write(event: Event) -> bool:
    """Check whether an event changes the store, ignoring Leases and Events."""
    key = str(event.detail.get("key", ""))
    return changes_keys(event.detail) and not key.startswith(IGNORED_PREFIXES)


def is_part_of(trace: Trace, step: int, chapter: Chapter) -> bool:
    """Check whether a step, or the decision behind its write, leads to what a chapter tells."""
    sources = {step, find_decision_for_write(trace, trace[step - 1]) or step}
    visited: set[int] = set()
    for number in chapter.events:
        while number >= min(sources) and number not in visited:
            visited.add(number)
            number = trace[number - 1].cause or 0
    return not visited.isdisjoint(sources)
