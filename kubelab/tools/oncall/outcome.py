"""The outcome of a what-if change: the pods that it moves or holds up, and what it breaks.

The change is made on a fork, which then keeps running. Whatever also happens in an unchanged fork
during the same time is left out.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any, NamedTuple

from kubelab.api import selectors
from kubelab.api.clusterlike import ChangeLike, ClusterLike, SnapshotLike
from kubelab.api.helpers.podstatus import TERMINAL_PHASES, PodSummary, is_true
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of, uid_of
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.control_plane.scheduler.preemption.select_victims import BY_SCHEDULER
from kubelab.control_plane.scheduler.whatif.decide import is_running, preview_decision
from kubelab.explain.readers.affinity import AffinityReader
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.running import time_skip
from kubelab.tools.kubectl.errors import KubectlError
from kubelab.tools.oncall import coverage, unknowns
from kubelab.tools.oncall.answer import NO_ANSWER, Answer, format_count, format_duration
from kubelab.tools.oncall.regressions import EndState, ScaleDown, has_running_load
from kubelab.tools.oncall.replacements import PendingPods as PendingPods
from kubelab.tools.oncall.replacements import (
    ReplacementAnalyzer,
    UnreplacedPods,
    subtract_groups,
    subtract_names,
)
from kubelab.tools.oncall.waiting import summarize_rejections

# The API server's message when a PodDisruptionBudget blocks an eviction.
WOULD_VIOLATE = "would violate the pod's disruption budget"
# How kubectl drain reports that it gave up on an eviction, or on waiting for an evicted pod.
DRAIN_TIMEOUTS = ("global timeout reached", "to terminate: context deadline exceeded")
SAME_REQUESTS = "The requests of the running load fare alike with and without the change."
# The maximum number of owners whose reasons are printed.
MAX_OWNERS_SHOWN = 10
# The maximum number of diagnoses that are printed.
MAX_DIAGNOSES = 3
# A pod with one of these statuses is only starting, unless it is older than this many seconds.
STARTING, MAX_START_SECONDS = ("Pending", "ContainerCreating", "PodInitializing", "Running"), 30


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
    # Evicted or replaced pods that lost the data in their emptyDir volumes.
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
    # A diagnosis of each workload, or pod without one, that has more failing pods.
    unhealthy: tuple[Answer, ...] = ()
    # What is newly wrong with the nodes and the control plane, such as `etcd is stopped`.
    faults: tuple[str, ...] = ()
    # The objects that are deleted or terminating, such as `service/shop/web`.
    gone: tuple[str, ...] = ()
    scaled_down: tuple[ScaleDown, ...] = ()
    # What else only the changed fork has, such as failing requests or data that an app has lost.
    findings: tuple[str, ...] = ()
    # What only the unchanged fork has.
    mended: tuple[str, ...] = ()

    @property
    def has_effect(self) -> bool:
        """Whether the change had any effect."""
        pods = self.moved, self.started, self.waiting, self.blocked, self.unreplaced, self.unready
        losses = self.lost, self.preempted, self.unserved, self.interrupted, self.gone
        health = self.unhealthy, self.faults, self.findings, self.mended
        return any((*pods, *losses, *health, self.scaled_down, self.unsure))

    def exclude_owners(self, owners: Collection[str]) -> Outcome:
        """Return a copy without what a diagnosis of the given owners would repeat."""
        return self._replace(
            waiting=tuple([one for one in self.waiting if one.owner not in owners]),
            unreplaced=tuple([one for one in self.unreplaced if one.owner not in owners]),
            unhealthy=tuple([one for one in self.unhealthy if _get_owner(one) not in owners]),
            scaled_down=tuple([one for one in self.scaled_down if one.owner not in owners]),
        )

    def _list_explained_owners(self) -> set[str]:
        """Return the owners whose trouble the lines about pods already describe."""
        return {
            *(one.owner for one in self.waiting),
            *(one.owner for one in self.unreplaced),
            *(one.owner for one in self.unready),
            *self.lost,
        }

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
        lines += self._iter_removal_lines()
        diagnoses = self._list_diagnoses()
        if not (lines or diagnoses or self.unsure or self.findings):
            lines += self._iter_all_clear_lines()
        elif not (self.findings or self.mended) and has_running_load(self.cluster):
            lines.append(SAME_REQUESTS)
        if self.faults:
            lines.insert(0, f"After the change, {'; '.join(self.faults)}.")
        lines[:0] = self._iter_finding_lines()
        if self.blocked:
            lines.append("Confidence in the blocked evictions: certain.")
        if self.moved:
            lines.append("Confidence in the number of rescheduled pods: likely.")
        elif self.waiting:
            lines.append("Confidence in the number of pods that cannot be scheduled: likely.")
        lines += [f"Unknown: {one}." for one in self.unsure]
        return escape_controls("\n\n".join(filter(None, ["\n".join(lines), *diagnoses])))

    def _iter_finding_lines(self) -> Iterable[str]:
        for opening, texts in (("With", self.findings), ("Only without", self.mended)):
            yield from (f"{opening} the change, {text}." for text in texts[:MAX_DIAGNOSES])
            if rest := texts[MAX_DIAGNOSES:]:
                yield f"  And {format_count(len(rest), 'more problem')}."

    def _iter_all_clear_lines(self) -> Iterable[str]:
        is_imported = coverage.get_import_facts(self.cluster) is not None
        untested = f"{'Readiness and requests' if is_imported else 'Requests'} were not tested."
        if has_running_load(self.cluster):
            untested = SAME_REQUESTS
        if self.faults:
            yield f"No pod is rescheduled or stops working. {untested}"
        else:
            yield (
                "No pods are rescheduled, and no new pods are left Pending, compared with an "
                "unchanged fork."
            )
            yield f"Nothing becomes unhealthy or is deleted. {untested}"

    def _iter_removal_lines(self) -> Iterable[str]:
        """Yield the lines about what is deleted or scaled down, which may well be intended."""
        lost = {f"pod/{pod}" for pod in self.lost}
        if gone := [one for one in self.gone if one not in lost]:
            yield f"Objects that are deleted: {join_names(gone, 10)}."
        if self.scaled_down:
            rows = (f"{one.owner} (from {one.before} to {one.after})" for one in self.scaled_down)
            yield f"Workloads that are scaled down: {join_names(rows, 10)}."

    def _list_diagnoses(self) -> list[str]:
        explained = self._list_explained_owners()
        answers = [one for one in self.unhealthy if _get_owner(one) not in explained]
        texts = [one.text() for one in answers[:MAX_DIAGNOSES]]
        if rest := [one.about for one in answers[MAX_DIAGNOSES:]]:
            texts.append(f"Also unhealthy: {join_names(rest, 10)}.")
        return texts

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
            "unhealthy": [one.to_dict() for one in self.unhealthy],
            "faults": list(self.faults),
            "findings": list(self.findings),
            "mended": list(self.mended),
            "gone": list(self.gone),
            "scaledDown": [one._asdict() for one in self.scaled_down],
            "unsure": list(self.unsure),
            "lastSeconds": self.last_seconds,
            "state": NO_ANSWER if self.missing else "Simulated",
        }


def _get_owner(answer: Answer) -> str:
    return answer.about.partition("/")[2]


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
    # The original can move on meanwhile, as it does if it is served or follows a real cluster.
    start = cluster.fork()
    twin = start.fork()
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
    return compare_clusters(start, twin, start_ns, first)


class _Future:
    """What has happened in a fork of a cluster, in which the user has made some calls."""

    def __init__(self, cluster: ClusterLike, twin: ClusterLike, first_input: int) -> None:
        self.calls = twin.history.inputs[first_input:]
        self.silent = _get_lost_nodes(cluster.moment(), twin.moment(), self.calls)
        self.pods = ReplacementAnalyzer(cluster, twin, self.silent)
        # The images of an imported cluster do not run, so their readiness says nothing.
        is_imported = coverage.get_import_facts(cluster) is not None
        self.unready = () if is_imported else _list_unready(twin, self.pods.placed)
        self.preempted = _list_preempted(cluster, twin, self.pods)
        self.unserved = _get_services_without_endpoints(cluster.moment(), twin.moment())
        self.interrupted = _list_interrupted_services(cluster, twin)
        self.end = EndState(cluster, twin)

    @property
    def is_clear(self) -> bool:
        """Whether there is nothing that an unchanged fork could account for."""
        findings = self.unready, self.preempted, self.unserved, self.interrupted
        return not any(findings) and self.pods.is_clear and self.end.is_clear


def _run_unchanged(cluster: ClusterLike, until_ns: int) -> _Future:
    twin = cluster.fork()
    twin.history.stop_snapshots()
    first = len(twin.history.inputs)
    with time_skip.without_heartbeats(twin.history):
        twin.run(max(0, until_ns - twin.world.now) / SECOND)
    return _Future(cluster, twin, first)


def compare_clusters(cluster: ClusterLike, twin: ClusterLike, begun: int, first: int) -> Outcome:
    """Compare an unchanged fork with one that was changed from time `begun` and input `first`."""
    with pause_gc():
        changed = _Future(cluster, twin, first)
        baseline = changed if changed.is_clear else _run_unchanged(cluster, twin.world.now)
    pods = changed.pods.subtract(baseline.pods)
    evicted = _get_evicted_pods(changed.pods.before.values(), changed.calls)
    after = [changed.pods.after.get(uid_of(pod)) for pod in evicted]
    remaining = [pod for pod in after if pod is not None and not is_terminating(pod)]
    stay = {uid_of(pod) for pod in remaining}
    emptied = [key_of(pod) for pod in evicted if uid_of(pod) not in stay and _has_empty_dir(pod)]
    if pods.moved:
        replaced = (
            key_of(pod)
            for uid, pod in changed.pods.before.items()
            if uid not in changed.pods.after and uid in baseline.pods.after and _has_empty_dir(pod)
        )
        emptied = list(dict.fromkeys((*emptied, *replaced)))
    waiting, undecided = _explain_pending(twin, pods.waiting)
    change = unknowns.ChangeEffects(bool(pods.moved), bool(waiting), bool(evicted), changed.silent)
    last_ns = max((ns for times in pods.moved.values() for ns in times), default=begun)
    outcome = Outcome(
        (twin.world.now - begun) / SECOND,
        {owner: len(times) for owner, times in pods.moved.items()},
        pods.started,
        tuple(waiting),
        tuple(_blocking_budgets(twin, remaining)),
        pods.unreplaced,
        tuple(emptied),
        pods.lost,
        subtract_names(changed.unserved, baseline.unserved),
        (*pods.unsure, *undecided, *unknowns.list_unknowns(cluster, twin, change)),
        max(last_ns - begun, 0) / SECOND,
        twin,
        unready=subtract_groups(changed.unready, baseline.unready),
        preempted=subtract_names(changed.preempted, baseline.preempted),
        interrupted=subtract_names(changed.interrupted, baseline.interrupted),
    )
    end, explained = changed.end, outcome._list_explained_owners()
    return outcome._replace(
        unhealthy=end.diagnose_worse(baseline.end, explained, MAX_DIAGNOSES),
        faults=end.list_new_faults(baseline.end),
        findings=end.list_findings(baseline.end),
        mended=end.list_mended(baseline.end),
        gone=end.list_deleted(baseline.end),
        scaled_down=end.list_scaled_down(baseline.end),
    )


def _list_changes(cluster: ClusterLike, twin: ClusterLike, kind: str) -> Sequence[ChangeLike]:
    """Return the writes to a kind in a copy since it was made."""
    try:
        return twin.changes(since=cluster.moment().revision, kind=kind)
    except ValueError:
        # The copy has discarded that part of its history, or its etcd was restored.
        return ()


def _list_preempted(
    cluster: ClusterLike, twin: ClusterLike, pods: ReplacementAnalyzer
) -> tuple[str, ...]:
    """Return the pods from before the change that the scheduler has since preempted."""
    removed = {
        uid: pod
        for uid, pod in pods.before.items()
        if not is_terminating(pod) and (uid not in pods.after or is_terminating(pods.after[uid]))
    }
    # The writes are read instead of the Events, which expire after an hour.
    victims = {
        uid_of(change.after)
        for change in (_list_changes(cluster, twin, "Pod") if removed else ())
        if change.after
        and get_condition(change.after, "DisruptionTarget").get("reason") == BY_SCHEDULER
    }
    return tuple(key_of(pod) for uid, pod in removed.items() if uid in victims)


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
    # For each Service, the number of its EndpointSlices that have a ready endpoint.
    serving = Counter(map(_get_served_service, cluster.moment().list("EndpointSlice")))
    interrupted = set()
    for change in _list_changes(cluster, twin, "EndpointSlice"):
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
