"""The outcome of a what-if change: rescheduled, pending and blocked pods, and lost Services.

The change is made on a copy, which then keeps running. Its pods are compared with the original's.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any, NamedTuple

from kubelab.api import selectors
from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.podstatus import TERMINAL_PHASES, PodSummary, is_true
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of, uid_of
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.scheduler.whatif.decide import is_running, preview_decision
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.running import time_skip
from kubelab.tools.kubectl.errors import KubectlError
from kubelab.tools.oncall import coverage, unknowns
from kubelab.tools.oncall.answer import NO_ANSWER, format_count, format_duration
from kubelab.tools.oncall.replacements import ReplacementAnalyzer, UnreplacedPods
from kubelab.tools.oncall.waiting import summarize_rejections

# The API server's message when a PodDisruptionBudget blocks an eviction.
WOULD_VIOLATE = "would violate the pod's disruption budget"
# How kubectl drain reports that it gave up on an eviction, or on waiting for an evicted pod.
DRAIN_TIMEOUTS = ("global timeout reached", "to terminate: context deadline exceeded")
# The maximum number of owners whose reasons are printed.
MAX_OWNERS_SHOWN = 10
# A pod with one of these statuses is only starting, unless it is older than this many seconds.
STARTING, MAX_START_SECONDS = ("Pending", "ContainerCreating", "PodInitializing", "Running"), 30


class PendingPods(NamedTuple):
    """The pending pods of one owner, and the reasons for the first of them."""

    owner: str
    pods: tuple[str, ...]
    reasons: tuple[str, ...]


class BlockedEviction(NamedTuple):
    """A PodDisruptionBudget and the pods whose eviction it blocks."""

    budget: str
    pods: tuple[str, ...]
    needs: int
    has: int


class Outcome(NamedTuple):
    """The result of a change. `cluster` is the copy on which it was simulated."""

    seconds: float
    # The number of rescheduled pods, by owner.
    moved: dict[str, int]
    # Pods that were pending and are now scheduled.
    started: tuple[str, ...]
    waiting: tuple[PendingPods, ...]
    blocked: tuple[BlockedEviction, ...]
    unreplaced: tuple[UnreplacedPods, ...]
    # Evicted pods that lost the data in their emptyDir volumes.
    emptied: tuple[str, ...]
    # Pods that have no owner and are therefore not recreated.
    lost: tuple[str, ...]
    # Services that lost their last ready endpoint.
    unserved: tuple[str, ...]
    # What could not be determined, and why.
    unsure: tuple[str, ...]
    # When the last replacement pod was created.
    last_seconds: float
    cluster: Any
    # Why there is no answer, if essential data about an imported cluster is missing.
    missing: str = ""
    # New pods that are scheduled but not ready, with their statuses as the reasons.
    unready: tuple[PendingPods, ...] = ()
    # Pods that the scheduler evicted to make room for pods with a higher priority.
    preempted: tuple[str, ...] = ()
    # Services that lost their last ready endpoint, but have one again.
    interrupted: tuple[str, ...] = ()

    @property
    def has_effect(self) -> bool:
        """Whether the change had any effect."""
        effects = self.moved, self.started, self.waiting, self.blocked, self.unreplaced
        return any(
            (*effects, self.unready, self.lost, self.unserved, self.interrupted, self.unsure)
        )

    def exclude_owners(self, owners: Collection[str]) -> Outcome:
        """Return a copy without the pending and unreplaced pods of the given owners."""
        return self._replace(
            waiting=tuple([one for one in self.waiting if one.owner not in owners]),
            unreplaced=tuple([one for one in self.unreplaced if one.owner not in owners]),
        )

    def text(self) -> str:
        """Format the outcome for a terminal."""
        if self.missing:
            return coverage.build_no_answer("what-if", self.missing).text()
        lines = [
            *self._iter_blocked_lines(),
            *self._iter_scheduled_lines(),
            *self._iter_unscheduled_lines(),
            *_format_by_owner(
                [(one.owner, len(one.pods), one.reasons) for one in self.unready],
                "is scheduled but not ready",
                "are scheduled but not ready",
            ),
        ]
        if self.preempted:
            lines.append(
                f"Pods that are preempted by higher-priority pods: {join_names(self.preempted)}."
            )
        if self.lost:
            lines.append(
                f"Pods that have no controller and are not recreated: {join_names(self.lost)}."
            )
        if self.emptied:
            lines.append(f"Pods that lose their emptyDir data: {join_names(self.emptied)}.")
        if self.unserved:
            lines.append(f"Services left with no ready endpoints: {join_names(self.unserved, 10)}.")
        if self.interrupted:
            names = join_names(self.interrupted, 10)
            lines.append(f"Services that temporarily have no ready endpoints: {names}.")
        if not lines and not self.unsure:
            lines.append("No pods are rescheduled, and no new pods are left Pending.")
        if self.blocked:
            lines.append("Confidence in the blocked evictions: certain.")
        if self.moved:
            lines.append("Confidence in the number of rescheduled pods: likely.")
        elif self.waiting:
            lines.append("Confidence in the number of pods that cannot be scheduled: likely.")
        lines += [f"Unknown: {one}." for one in self.unsure]
        return "\n".join(lines)

    def _iter_blocked_lines(self) -> Iterable[str]:
        """Yield the lines about evictions that budgets block."""
        pods = [pod for one in self.blocked for pod in one.pods]
        if not pods:
            return
        count = len(set(pods))
        yield (
            "The drain does not finish: PodDisruptionBudgets "
            f"block {format_count(count, 'eviction')}."
        )
        for one in self.blocked:
            numbers = f"requires {format_count(one.needs, 'healthy pod')}, has {one.has}"
            yield f"  {one.budget} blocks {format_count(len(one.pods), 'pod')} ({numbers})"
        twice = [pod for pod, times in Counter(pods).items() if times > 1]
        if twice:
            yield (
                f"  Pods that match more than one budget can never be evicted: {join_names(twice)}."
            )

    def _iter_scheduled_lines(self) -> Iterable[str]:
        """Yield the lines about pods that were scheduled."""
        if self.moved:
            count = sum(self.moved.values())
            verb = "is" if count == 1 else "are"
            last = format_duration(round(self.last_seconds * SECOND))
            after = f" after {last}" if count == 1 else f", the last one after {last}"
            late = after if self.last_seconds >= 60 else ""
            yield f"{format_count(count, 'pod')} {verb} rescheduled{late}."
        if self.started:
            verb = "is" if len(self.started) == 1 else "are"
            count_text = format_count(len(self.started), "pending pod")
            yield f"{count_text} {verb} now scheduled: {join_names(self.started)}."

    def _iter_unscheduled_lines(self) -> Iterable[str]:
        """Yield the lines about pods that are unschedulable or not replaced."""
        waiting = [(one.owner, len(one.pods), one.reasons) for one in self.waiting]
        yield from _format_by_owner(waiting, "cannot be scheduled", "cannot be scheduled")
        rows = [(one.owner, len(one.pods), (one.reason,)) for one in self.unreplaced]
        yield from _format_by_owner(
            rows, "is not replaced on another node", "are not replaced on another node"
        )

    def __repr__(self) -> str:
        return self.text()

    def to_dict(self) -> dict[str, Any]:
        """Return the outcome as a JSON-serializable dict."""
        return {
            "seconds": self.seconds,
            "moved": self.moved,
            "started": list(self.started),
            "waiting": [one._asdict() for one in self.waiting],
            "unready": [one._asdict() for one in self.unready],
            "blocked": [one._asdict() for one in self.blocked],
            "unreplaced": [one._asdict() for one in self.unreplaced],
            "preempted": list(self.preempted),
            "emptied": list(self.emptied),
            "lost": list(self.lost),
            "unserved": list(self.unserved),
            "interrupted": list(self.interrupted),
            "unsure": list(self.unsure),
            "lastSeconds": self.last_seconds,
            "state": NO_ANSWER if self.missing else "Simulated",
        }


def _format_by_owner(
    rows: Sequence[tuple[str, int, Sequence[str]]], one: str, many: str
) -> Iterable[str]:
    """Yield the total number of pods, then the count and reasons for each owner."""
    total = sum(count for _, count, _ in rows)
    if total:
        yield f"{format_count(total, 'pod')} {one if total == 1 else many}:"
    for owner, count, reasons in rows[:MAX_OWNERS_SHOWN]:
        yield f"  {format_count(count, 'pod')} from {owner}"
        yield from (f"    {reason}" for reason in reasons)
    if rest := rows[MAX_OWNERS_SHOWN:]:
        yield (
            f"  {sum(count for _, count, _ in rest)} more "
            f"from {join_names([row[0] for row in rest])}"
        )


def what_if(cluster: ClusterLike, change: Callable[[Any], object], seconds: float) -> Outcome:
    """Apply a change to a copy, run it for the given time and return the outcome."""
    twin = cluster.fork()
    if reason := coverage.explain_why_refused(coverage.get_import_facts(cluster), "Pod"):
        return Outcome(0, {}, (), (), (), (), (), (), (), (reason,), 0, twin, reason)
    start_ns, first = twin.world.now, len(twin.history.inputs)
    with pause_gc(), time_skip.without_heartbeats(twin.history):
        try:
            change(twin)
        except KubectlError as error:
            # An unfinished drain fails like this. The outcome describes what became of its pods.
            if not any(text in str(error) for text in (WOULD_VIOLATE, *DRAIN_TIMEOUTS)):
                raise
        twin.run(max(0.0, seconds - (twin.world.now - start_ns) / SECOND))
    return compare_clusters(cluster, twin, start_ns, first)


def compare_clusters(cluster: ClusterLike, twin: ClusterLike, begun: int, first: int) -> Outcome:
    """Compare a cluster with a copy that was changed from time `begun` and input `first`."""
    calls = twin.history.inputs[first:]
    silent = _get_lost_nodes(cluster.moment(), twin.moment(), calls)
    analyzer = ReplacementAnalyzer(cluster, twin, silent)
    evicted = _get_evicted_pods(analyzer.before.values(), calls)
    after = [analyzer.after.get(uid_of(pod)) for pod in evicted]
    remaining = [pod for pod in after if pod is not None and not is_terminating(pod)]
    stay = {uid_of(pod) for pod in remaining}
    emptied = [key_of(pod) for pod in evicted if uid_of(pod) not in stay and _has_empty_dir(pod)]
    waiting, undecided = _explain_pending(twin, analyzer.waiting)
    change = unknowns.ChangeEffects(bool(analyzer.moved), bool(waiting), bool(evicted), silent)
    unsure = (*analyzer.unsure, *undecided, *unknowns.list_unknowns(cluster, twin, change))
    return Outcome(
        (twin.world.now - begun) / SECOND,
        analyzer.moved,
        tuple(analyzer.started),
        tuple(waiting),
        tuple(_blocking_budgets(twin, remaining)),
        tuple(analyzer.unreplaced),
        tuple(emptied),
        tuple(analyzer.lost),
        tuple(_get_services_without_endpoints(cluster.moment(), twin.moment())),
        unsure,
        max(analyzer.last_ns - begun, 0) / SECOND,
        twin,
        # The images of an imported cluster do not run, so their readiness says nothing.
        unready=() if coverage.get_import_facts(cluster) else _list_unready(twin, analyzer.placed),
        preempted=_list_preempted(twin, analyzer.before),
        interrupted=_list_interrupted_services(cluster, twin),
    )


def _list_preempted(twin: ClusterLike, before: dict[str, Obj]) -> tuple[str, ...]:
    """Return the pods from before the change that the scheduler has since preempted."""
    victims = {
        get(event, "involvedObject", "uid")
        for event in twin.moment().list("Event")
        if event.get("reason") == "Preempted"
    }
    return tuple(
        key_of(pod) for uid, pod in before.items() if uid in victims and not is_terminating(pod)
    )


def _list_unready(twin: ClusterLike, placed: dict[str, list[Obj]]) -> tuple[PendingPods, ...]:
    """Group the new pods that fail, or that take long to become ready, by owner."""

    def is_unready(pod: Obj) -> bool:
        if is_true(pod.get("status"), "Ready") or get(pod, "status", "phase") in TERMINAL_PHASES:
            return False
        summary = PodSummary(pod)
        is_starting = summary.word in STARTING or summary.word.removeprefix("Init:")[0].isdigit()
        age = twin.world.now - parse_timestamp(pod["metadata"]["creationTimestamp"])
        return not is_starting or summary.restarts > 0 or age > MAX_START_SECONDS * SECOND

    groups = []
    for owner, new in placed.items():
        if pods := [pod for pod in new if is_unready(pod)]:
            statuses = sorted({f"status {PodSummary(pod).word}" for pod in pods})
            groups.append(PendingPods(owner, tuple(map(key_of, pods)), tuple(statuses)))
    return tuple(groups)


def _get_lost_nodes(before: Any, after: Any, calls: list[Any]) -> frozenset[str]:
    """Return the nodes that the change made unreachable, or powered off while unreachable."""
    ready = {name_of(node) for node in before.list("Node") if is_true(node.get("status"), "Ready")}
    halted = {call.args[-1] for call in calls if (call.target, call.verb) == ("faults", "halt")}
    return frozenset(
        name_of(node)
        for node in after.list("Node")
        if not is_true(node.get("status"), "Ready") and name_of(node) in ready | halted
    )


def _get_evicted_pods(pods: Iterable[Obj], calls: list[Any]) -> list[Obj]:
    """Return the pods for which an eviction was requested."""
    paths = (call.args[1].path.partition("?")[0] for call in calls if call.verb == "ask")
    asked = {"/".join(path.split("/")[-4:-1:2]) for path in paths if path.endswith("/eviction")}
    return [pod for pod in pods if key_of(pod) in asked]


def _has_empty_dir(pod: Obj) -> bool:
    running = get(pod, "status", "phase") == "Running"
    return running and any("emptyDir" in one for one in get(pod, "spec", "volumes", default=()))


def _explain_pending(
    twin: ClusterLike, groups: dict[str, list[Obj]]
) -> tuple[list[PendingPods], list[str]]:
    """Explain each owner's pending pods, listing those of other schedulers as undecided."""
    if "scheduler" in twin.world.replacements:
        # The user's own scheduler gives no reasons.
        return [
            PendingPods(owner, tuple(map(key_of, pods)), ()) for owner, pods in groups.items()
        ], []
    scheduler, pending, undecided = twin.scheduler.component(), [], []
    for owner, pods in sorted(groups.items(), key=lambda row: -len(row[1])):
        reasons: tuple[str, ...] = ()
        by = get(pods[0], "spec", "schedulerName", default="default-scheduler")
        if is_running(scheduler) and by not in scheduler.profiles:
            undecided.append(
                f"whether the scheduler {by} can place {format_count(len(pods), 'pod')} from "
                f"{owner}"
            )
            continue
        if get(pods[0], "spec", "schedulingGates"):
            reasons = ("it has a scheduling gate",)
        elif is_running(scheduler):
            reasons = _get_pending_reasons(scheduler, twin.moment(), pods[0])
        pending.append(PendingPods(owner, tuple(map(key_of, pods)), reasons))
    return pending, undecided


def _get_pending_reasons(scheduler: Any, moment: SnapshotLike, pod: Obj) -> tuple[str, ...]:
    try:
        decision = preview_decision(scheduler, key_of(pod))
    except LookupError:
        return ("the scheduler has not tried to schedule it yet",)
    if decision.node is not None:
        return ("a node has just become available",)
    return summarize_rejections(decision, affinity=AffinityReader(moment, pod))


def _blocking_budgets(twin: ClusterLike, remaining_pods: list[Obj]) -> Iterable[BlockedEviction]:
    """Group the pods whose eviction was refused by the budget that blocks it."""
    for budget in twin.moment().list("PodDisruptionBudget") if remaining_pods else ():
        chosen = selectors.compile_selector(get(budget, "spec", "selector"))
        pods = [
            key_of(pod)
            for pod in remaining_pods
            if namespace_of(pod) == namespace_of(budget) and chosen.matches(labels_of(pod))
        ]
        if pods:
            status = budget.get("status") or {}
            needs, has = status.get("desiredHealthy", 0), status.get("currentHealthy", 0)
            yield BlockedEviction(key_of(budget), tuple(pods), needs, has)


def _get_services_without_endpoints(before: Any, after: Any) -> list[str]:
    """Return the Services that had a ready pod before the change and have none after it."""
    previous, now = _get_service_readiness(before), _get_service_readiness(after)
    return [name for name, served in previous.items() if served and now.get(name) is False]


def _list_interrupted_services(cluster: ClusterLike, twin: ClusterLike) -> tuple[str, ...]:
    """Return the Services that lost their last ready endpoint in the copy, and then recovered."""
    try:
        changes = twin.changes(since=cluster.moment().revision, kind="EndpointSlice")
    except ValueError:
        # The copy has discarded that part of its history, or its etcd was restored.
        return ()
    # For each Service, the number of its EndpointSlices that have a ready endpoint.
    serving = Counter(map(_get_served_service, cluster.moment().list("EndpointSlice")))
    interrupted = set()
    for change in changes:
        old, new = _get_served_service(change.before), _get_served_service(change.after)
        serving[old] -= 1
        serving[new] += 1
        if old and not serving[old]:
            interrupted.add(old)
    return tuple(sorted(name for name in interrupted if serving[name]))


def _get_served_service(endpoint_slice: Obj | None) -> str:
    """Return the Service of an EndpointSlice that has a ready endpoint, or an empty string."""
    if endpoint_slice is None:
        return ""
    service = labels_of(endpoint_slice).get("kubernetes.io/service-name")
    endpoints = endpoint_slice.get("endpoints") or ()
    is_ready = any(get(one, "conditions", "ready") is not False for one in endpoints)
    return f"{namespace_of(endpoint_slice)}/{service}" if service and is_ready else ""


def _get_service_readiness(moment: Any) -> dict[str, bool]:
    """Return, for each Service with a selector, whether it has a ready pod."""
    ready: dict[str, list[Obj]] = {}
    for pod in moment.list("Pod"):
        if is_true(pod.get("status"), "Ready") and not is_terminating(pod):
            ready.setdefault(namespace_of(pod), []).append(labels_of(pod))
    out = {}
    for service in moment.list("Service"):
        wanted = get(service, "spec", "selector")
        if wanted:
            out[key_of(service)] = any(
                all(labels.get(key) == value for key, value in wanted.items())
                for labels in ready.get(namespace_of(service), ())
            )
    return out
