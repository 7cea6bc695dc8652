"""Read what a controller did in a chapter or a step, from the decisions that it has recorded."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice
from typing import NamedTuple

from kubelab.api.client.reasons import IDLE
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.health.controllers import OPERATOR
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.actions import REJECTION_CODES
from kubelab.explain.records.writers import get_decision, get_request, iter_causes
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Decision, Hold, Subject
from kubelab.sim.trace import Trace
from kubelab.views.controllers_view.gauges import COLLECTOR, KINDS, Slot
from kubelab.views.controllers_view.loops import get_reconciling_controller, runs_controllers

# The number of events within which a reconciliation sends its first requests.
MAX_REQUEST_EVENTS = 400


class Work(NamedTuple):
    """One reconciliation, with those of its requests that a step tells.

    Attributes:
        actor: A built-in controller, such as `replicaset`, or the component of a user's own.
        event: The event in which it decided.
        decision: What it decided, or None if it found nothing to do.
        requests: The events in which the API server received its requests.
        refusal: The response that rejected a request, if the step is about that.
    """

    actor: str
    subject: Subject
    event: Event
    decision: Decision | None
    requests: tuple[Event, ...] = ()
    refusal: Event | None = None

    @property
    def slot(self) -> Slot:
        return get_slot(self.actor, self.subject)


def get_slot(actor: str, subject: Subject) -> Slot:
    """Return the row of a controller's object. Objects without numbers of their own share one."""
    if actor in KINDS and subject.kind == KINDS[actor]:
        return Slot(actor, *subject)
    if actor.startswith(OPERATOR):
        return Slot(actor, key=subject.key)
    return Slot(actor, subject.kind if actor == COLLECTOR else "")


def group_by_slot(work: Iterable[Work]) -> dict[Slot, list[Work]]:
    groups: dict[Slot, list[Work]] = {}
    for one in work:
        groups.setdefault(one.slot, []).append(one)
    return groups


def get_pod_verb(work: Iterable[Work]) -> str:
    """Return `create` or `delete` if some work does only that to pods, or else an empty string."""
    details = (request.detail for one in work for request in one.requests)
    sent = {(one.get("verb"), one.get("kind")) for one in details}
    return next((verb for verb in ("create", "delete") if sent == {(verb, "Pod")}), "")


def get_holder(hold: Hold) -> str:
    """Return the controller that has a hold, or an empty string for another component."""
    if hold.holder.startswith(OPERATOR):
        return hold.holder
    return hold.controller if runs_controllers(hold.holder) else ""


def read_reconciliation(event: Event) -> Work:
    detail = event.detail
    actor = event.target if event.target.startswith(OPERATOR) else str(detail["controller"])
    decision = get_decision(event) if detail.get("act", IDLE) != IDLE else None
    if decision:
        return Work(actor, decision.subject, event, decision)
    kind, key = KINDS.get(actor, ""), str(detail.get("key", ""))
    if actor == COLLECTOR:
        kind, _, key = key.rpartition(" ")
    return Work(actor, Subject(kind, key), event, None)


def read_step(trace: Trace, focus: Event, until: int) -> Work | None:
    """Return the work at one of the view's stops, with its requests up to an event."""
    if not get_reconciling_controller(focus):
        return _read_outcome(trace, focus) if _is_refusal(focus) else None
    work = read_reconciliation(focus)
    later = islice(trace.iter_from(focus.id), max(min(until - focus.id, MAX_REQUEST_EVENTS), 0))
    requests = (one for one in later if one.verb == "request" and _is_sent_for(one, work))
    return work._replace(requests=tuple(requests))


def _is_sent_for(request: Event, work: Work) -> bool:
    decision = get_decision(request)
    if decision and work.decision:
        # A routine report in the same reconciliation has a decision of its own.
        return decision.event == work.event.id and decision.reason != DecisionReason.REPORT_STATUS
    return request.cause == work.event.id and request.detail.get("kind") != "Event"


def read_chapter(trace: Trace, chapter: Chapter) -> list[Work]:
    """Return the reconciliations behind a chapter's milestones, oldest first."""
    merged: dict[tuple[int, Subject], Work] = {}
    for milestone in chapter.milestones:
        if work := _read_milestone(trace, milestone):
            key = work.event.id, work.subject
            earlier = merged[key].requests if key in merged else ()
            merged[key] = work._replace(requests=(*earlier, *work.requests))
    ordered = [merged[key] for key in sorted(merged)]
    # Retries are refused again and again, and the latest stands for all of them.
    retries = {one.subject: one for one in ordered if one.refusal}
    return [one for one in ordered if not one.refusal or retries[one.subject] is one]


def group_results(trace: Trace, milestones: Iterable[Milestone]) -> dict[Slot, list[Milestone]]:
    """Group the milestones that controllers have brought about by their rows."""
    groups: dict[Slot, list[Milestone]] = {}
    for milestone in milestones:
        if work := _read_milestone(trace, milestone):
            groups.setdefault(work.slot, []).append(milestone)
    return groups


def _read_milestone(trace: Trace, milestone: Milestone) -> Work | None:
    # A hold is recorded in passing, so its event may have a decision about something else.
    if milestone.hold or milestone.is_user:
        return None
    work = _read_outcome(trace, trace[milestone.event - 1])
    return work if work and milestone.actor in (work.actor, work.event.target) else None


def _read_outcome(trace: Trace, event: Event) -> Work | None:
    """Return the reconciliation that has led to a write or a refusal, or that an event is."""
    if get_reconciling_controller(event):
        return read_reconciliation(event)
    refusal = event if _is_refusal(event) else None
    write = trace[event.cause - 1] if refusal and event.cause else event
    decision = get_decision(write)
    if decision is None or decision.event <= trace.begins:
        return None
    decided = trace[decision.event - 1]
    if not runs_controllers(decided.target):
        return None
    request = get_request(trace, write)
    requests = (request,) if request else ()
    return Work(decision.actor, decision.subject, decided, decision, requests, refusal)


def _is_refusal(event: Event) -> bool:
    is_response = event.verb == "response" and runs_controllers(event.target)
    return is_response and event.detail.get("code") in REJECTION_CODES


def find_watch_event(trace: Trace, work: Work) -> Event | None:
    """Return the watch event that woke a controller, or None if a timer or a retry did."""
    sync = next((one for one in iter_causes(trace, work.event) if one.verb == "sync"), None)
    if sync is None or sync.target != work.event.target or (sync.cause or 0) <= trace.begins:
        return None
    cause = trace[(sync.cause or 0) - 1]
    return cause if cause.verb == "watched" else None
