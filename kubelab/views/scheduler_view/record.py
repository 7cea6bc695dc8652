"""Read the scheduler's own record of a decision.

A `schedule_one` event describes every node of a small cluster, but only a few nodes of a large one.
The rest comes from the scheduler's decision history, which forgets the details of old decisions.
The counts in the event are always complete.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from itertools import takewhile
from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.scheduler.decision import MAX_TRIMMED_NODES, Decision
from kubelab.control_plane.scheduler.narration import build_event_detail
from kubelab.explain.index import index_of
from kubelab.explain.scheduling.attempts import find_decision
from kubelab.sim.kernel import Event
from kubelab.views.core.drawing.evidence import Fact, read_field

if TYPE_CHECKING:
    from kubelab.views.scheduler_view.nodes import Scene

MAX_CACHED_RECORDS = 16


@dataclass
class DecisionRecord:
    """One decision, in the format of its event's detail but with as many nodes as are known."""

    event: Event
    detail: Mapping[str, Any]
    # For a preview: the draft (see `draft.py`), and `at`, the event that the view has reached.
    changes: dict[str, Any] = field(default_factory=dict)
    # These are filled in on first use, because all steps of the decision share them.
    scene: Scene | None = None
    completed: Mapping[str, Any] | None = None
    remedies: list[list[str]] | None = None
    # The smallest change, by the first event of the story after which it would be made.
    fixes: dict[int, dict[str, str] | None] = field(default_factory=dict)
    cause: dict[str, Any] | None = None
    surprise: dict[str, str] | None = None

    def get(self, *path: str | int) -> Any:
        """Return a field, or None if it is missing."""
        return read_field(self.detail, path)

    def cite(self, *path: str | int) -> Fact:
        """Return a field together with its source."""
        fact: Fact = {"value": self.get(*path), "event": self.event.id, "field": ["detail", *path]}
        if self.changes or read_field(self.event.detail, path) != fact["value"]:
            fact["record"] = self.changes
        return fact

    def cite_all(self, *path: str | int) -> list[Fact]:
        """Cite every value below a field."""
        value = self.get(*path)
        if isinstance(value, Mapping):
            return [fact for key in value for fact in self.cite_all(*path, key)]
        return [self.cite(*path)]


def find_preemptions(cluster: ClusterLike, pod: str, until: int) -> list[Event]:
    """Find the decisions that preempted other pods to make room for a pod, oldest first."""
    preemptions: list[Event] = []
    while decision := find_decision(cluster, pod, until):
        if decision.detail.get("victims"):
            preemptions.insert(0, decision)
        until = decision.id - 1
    return preemptions


def _get_preemption_topic(event: Event) -> str:
    return "preemption" if event.verb == "schedule_one" and event.detail.get("victims") else ""


def list_preemptions(cluster: ClusterLike, since: int, until: int) -> list[Event]:
    """List the decisions that preempted pods after one event and up to another, latest first."""
    events = index_of(cluster, "preemptions", _get_preemption_topic)
    later = takewhile(lambda one: one > since, events.iter_backward("preemption", until))
    return [cluster.trace[one - 1] for one in later]


def describe_removal(cluster: ClusterLike, attempt: Event, until: int) -> str:
    """Say whether the pod of an attempt, which is gone by an event, was preempted or deleted."""
    later = list_preemptions(cluster, attempt.id, until)
    is_victim = any(attempt.detail["pod"] in one.detail["victims"] for one in later)
    return "preempted" if is_victim else "deleted"


class _Records(dict[int, DecisionRecord]):
    """The records that were loaded last, by event ID."""


def load_record(cluster: ClusterLike, event_id: int) -> DecisionRecord:
    """Return the record of the decision in an event."""
    event = cluster.trace[event_id - 1]
    records = cluster.caches.of(_Records)
    if event_id not in records or records[event_id].event != event:
        records[event_id] = DecisionRecord(event, _add_omitted_nodes(cluster, event))
        if len(records) > MAX_CACHED_RECORDS:
            del records[next(iter(records))]
    return records[event_id]


def build_full_detail(decision: Decision) -> dict[str, Any]:
    return build_event_detail(decision, decision, shown=len(decision.verdicts))


def _add_omitted_nodes(cluster: ClusterLike, event: Event) -> Mapping[str, Any]:
    """Add the nodes that the event leaves out, if the decision history still has them."""
    detail = event.detail
    if detail["total"] > MAX_TRIMMED_NODES:
        for decision in cluster.scheduler._recall(detail["pod"]):
            if decision.ns == event.ns:
                full = build_full_detail(decision)
                tables = ("rejected", "totals", "scores")
                return {**detail, **{name: full[name] for name in tables if name in full}}
    return detail
