"""Read the scheduler's own record of a decision, or recompute it with changes for a what-if.

A `schedule_one` event describes every node of a small cluster, but only a few nodes of a large one.
The rest comes from the scheduler's decision history, which forgets the details of old decisions.
The counts in the event are always complete.
"""

from __future__ import annotations

import weakref
from collections.abc import Mapping
from copy import copy
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj
from kubelab.control_plane.scheduler.decision import MAX_TRIMMED_NODES, Decision
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.narration import build_event_detail, describe_requests
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.decide import is_running, preview_pod
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.evidence import Fact, read_field
from kubelab.views.scheduler_view.draft import edit_pod

if TYPE_CHECKING:
    from kubelab.views.scheduler_view.nodes import Scene

# The events in which a pod is tried, by the built-in scheduler and by a class of the user's.
ATTEMPTS = ("schedule_one", "place_pod")
MAX_CACHED_RECORDS = 16
_RECORDS: weakref.WeakKeyDictionary[Any, dict[tuple[int, str], DecisionRecord]] = (
    weakref.WeakKeyDictionary()
)
# The fork of each cluster that was last used for a preview.
_FORKS: weakref.WeakKeyDictionary[ClusterLike, PreviewFork] = weakref.WeakKeyDictionary()
# How long a stored change takes to reach the scheduler, and a new scheduler to fill its caches.
WATCH_SECONDS, START_SECONDS = 0.02, 5


@dataclass
class DecisionRecord:
    """One decision, in the format of its event's detail but with as many nodes as are known."""

    event: Event
    detail: Mapping[str, Any]
    # For a preview: the draft (see `draft.py`), and `at`, a later event after which to decide.
    changes: dict[str, Any] = field(default_factory=dict)
    preview: PreviewFork | None = None
    # These are filled in on first use, because all steps of the decision share them.
    scene: Scene | None = None
    remedies: list[list[str]] | None = None
    fix: dict[str, str] | None = None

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


def get_event_pod(event: Event) -> str:
    """Return the pod that an event of the scheduler is about, or an empty string."""
    detail = event.detail
    if not event.target.startswith("scheduler") or "/" in event.target:
        return ""
    if event.verb in ATTEMPTS:
        return str(detail.get("pod") or "")
    if event.verb == "watched" and detail.get("kind") == "Pod" and detail.get("type") == "ADDED":
        return f"{detail.get('namespace')}/{detail.get('name')}"
    if event.verb == "response" and str(detail.get("path", "")).endswith("/binding"):
        parts = str(detail["path"]).split("/")
        return f"{parts[4]}/{parts[6]}" if len(parts) > 6 else ""
    return ""


def is_decision(event: Event) -> bool:
    """Return whether the scheduler ran a scheduling cycle in an event."""
    return event.verb == "schedule_one" and "total" in event.detail


def find_decision(cluster: ClusterLike, pod: str, until: int) -> Event | None:
    """Find the latest attempt to place a pod, if the built-in scheduler made it."""
    event = find_attempt(cluster, pod, until)
    return event if event and is_decision(event) else None


def find_attempt(cluster: ClusterLike, pod: str, until: int) -> Event | None:
    """Find the latest attempt to place a pod, ignoring earlier pods that had the same name."""
    arrivals: dict[str, int] = {}
    for event_id in index_of(cluster, "scheduling", get_event_pod).iter_backward(pod, until):
        event: Event = cluster.trace[event_id - 1]
        # A standby can hear of a pod just after the leader has placed it.
        if event.target in arrivals or any(ns - event.ns > SECOND for ns in arrivals.values()):
            break
        if is_decision(event) or event.verb == "place_pod":
            return event
        if event.verb == "watched":
            arrivals[event.target] = event.ns
    return None


def find_preemptions(cluster: ClusterLike, pod: str, until: int) -> list[Event]:
    """Find the decisions that preempted other pods to make room for a pod, oldest first."""
    preemptions: list[Event] = []
    while decision := find_decision(cluster, pod, until):
        if decision.detail.get("victims"):
            preemptions.insert(0, decision)
        until = decision.id - 1
    return preemptions


def load_record(cluster: ClusterLike, event_id: int, changes: dict[str, Any]) -> DecisionRecord:
    """Return the record of the decision in an event, recomputed if there are `changes`."""
    event = cluster.trace[event_id - 1]
    records = _RECORDS.setdefault(cluster, {})
    key = (event_id, repr(changes))
    fork = _get_fork(cluster, event, changes.get("at", event_id)) if changes else None
    if key not in records or records[key].event != event or records[key].preview is not fork:
        detail = fork.decide(changes) if fork else _add_omitted_nodes(cluster, event)
        records[key] = DecisionRecord(event, detail, changes, fork)
        if len(records) > MAX_CACHED_RECORDS:
            del records[next(iter(records))]
    return records[key]


def _build_full_detail(decision: Decision) -> dict[str, Any]:
    return build_event_detail(decision, decision, shown=len(decision.verdicts))


def _add_omitted_nodes(cluster: ClusterLike, event: Event) -> Mapping[str, Any]:
    """Add the nodes that the event leaves out, if the decision history still has them."""
    detail = event.detail
    if detail["total"] > MAX_TRIMMED_NODES:
        for decision in cluster.scheduler.decisions(detail["pod"]):
            if decision.ns == event.ns:
                full = _build_full_detail(decision)
                tables = ("rejected", "totals", "scores")
                return {**detail, **{name: full[name] for name in tables if name in full}}
    return detail


class PreviewFork:
    """A fork on which a pod's scheduling cycle can be repeated for each position of a slider."""

    def __init__(self, cluster: ClusterLike, decision: Event, at: int) -> None:
        self.events = decision, cluster.trace[at - 1]
        self.key: str = decision.detail["pod"]
        # The past of a real scheduler cannot be replayed, so use the cluster's current state.
        is_real = bool(decision.detail.get("recomputed"))
        self.is_repeat = at == decision.id and not is_real
        before = at - self.is_repeat
        self.twin = (
            cluster.fork() if is_real or before == len(cluster.trace) else cluster.fork(before)
        )
        if self.is_repeat:
            self.pod: Obj = self.twin.scheduler.component().queue.pods[self.key].pod.obj
        else:
            self.pod = find_object(cluster.at(event=at), "Pod", self.key) or Obj()
            self.twin.run_until(lambda twin: is_running(twin.scheduler.component()), START_SECONDS)
            self.twin.run(WATCH_SECONDS)
        self.scheduler: Scheduler = self.twin.scheduler.component()
        self.scheduler.cache.remove_pod(self.key)
        self.settings, self.scoring = self.scheduler.settings, ("", Obj())
        self.scene: Scene | None = None

    def decide(self, changes: dict[str, Any]) -> Mapping[str, Any]:
        scheduler = self.scheduler
        scoring = changes.get("strategy", ""), Obj(changes.get("weights", {}))
        if scoring != self.scoring:
            scheduler.settings = self.settings
            scheduler.set_scoring(*scoring)
            self.scoring = scoring
        pod = parse_pod(edit_pod(self.pod, changes))
        nominated = scheduler.nominator.node_of.get(self.key, "") if self.is_repeat else ""
        detail = _build_full_detail(preview_pod(scheduler, pod, copy(scheduler.chance), nominated))
        return detail | describe_requests(pod, scheduler.cache, detail)


def _get_fork(cluster: ClusterLike, decision: Event, at: int) -> PreviewFork:
    if cluster not in _FORKS or _FORKS[cluster].events != (decision, cluster.trace[at - 1]):
        _FORKS[cluster] = PreviewFork(cluster, decision, at)
    return _FORKS[cluster]
