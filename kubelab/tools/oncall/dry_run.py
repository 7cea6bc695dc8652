"""Scheduling dry runs, which answer questions without creating or moving any pods.

They show which pending pods would start with different requests, how many pods new weights would
place differently, and how a pod's node ranks. Each one runs scheduling cycles on a copy's scheduler
after modifying its cache.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, key_of
from kubelab.control_plane.scheduler.framework.interface import CycleState
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.resources import Resources
from kubelab.control_plane.scheduler.schedule_one import build_decision, schedule_pod, select_host
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.decide import reconfigure
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.plurals import join_names
from kubelab.tools.oncall.answer import format_count

# The sample size for comparing weights.
MAX_COMPARED_PODS = 200
ALL = 100


class DryRunResult(NamedTuple):
    """The result of a dry run. `numbers` holds the machine-readable data."""

    lines: tuple[str, ...]
    numbers: dict[str, Any]

    def text(self) -> str:
        """Format the result for a terminal."""
        return escape_controls("\n".join(self.lines))

    def __repr__(self) -> str:
        return self.text()

    def to_dict(self) -> dict[str, Any]:
        """Return the result as a JSON-serializable dict."""
        return {**self.numbers, "says": list(self.lines)}


def assume_pod(scheduler: Scheduler, pod: PodInfo) -> tuple[str, Any]:
    """Schedule a pod in the cache. Return its node, or "" and the failed decision."""
    profile = scheduler.profiles[pod.scheduler_name]
    cycle = CycleState(pod, profile, scheduler.handle, scheduler.now, scheduler.chance.randbelow)
    if not cycle.nodes:
        return "", build_decision(pod, scheduler.now, message="the cluster has no nodes")
    outcome = schedule_pod(
        cycle, scheduler.next_start, scheduler.settings.percentage_of_nodes_to_score(profile)
    )
    if not outcome.feasible:
        return "", build_decision(
            pod, scheduler.now, outcome, cycle, message=outcome.format_fit_error()
        )
    scheduler.next_start = (scheduler.next_start + outcome.searched) % len(cycle.nodes)
    node = outcome.feasible[select_host(outcome, scheduler.chance.choice)].name
    scheduler.cache.assume_pod(pod._replace(node=node))
    return node, None


def simulate_requests(cluster: ClusterLike, factors: Mapping[str, float]) -> DryRunResult:
    """Report which pending pods would be scheduled if all requests were scaled by `factors`."""
    scheduler = cluster.scheduler.component()
    waiting = [one.pod for one in scheduler.queue.pods.values() if not one.pod.gates]
    all_pods = [*scheduler.cache.pods.values(), *waiting]
    known = {name for pod in all_pods for name, number in pod.requests.items() if number}
    for name in factors:
        if name not in known:
            raise ValueError(
                f"no pod requests {name}; the requested resources are "
                f"{join_names(sorted(known), 9)}"
            )
    for pod in list(scheduler.cache.pods.values()):
        scheduler.cache.add_pod(_scale_requests(pod, factors))
    over = [
        node.name
        for node in scheduler.cache.list_nodes()
        if any(
            amount > node.allocatable.get_quantity(name) for name, amount in node.requested.items()
        )
    ]
    waiting.sort(key=lambda pod: -pod.priority)
    started = [
        pod.key for pod in waiting if assume_pod(scheduler, _scale_requests(pod, factors))[0]
    ]
    share = f"{len(started)} of {format_count(len(waiting), 'pending pod')} would be scheduled"
    lines = [
        f"{share}{': ' + join_names(started) if started else ''}."
        if waiting
        else "No pods are pending."
    ]
    if over:
        lines.append(
            f"{format_count(len(over), 'node')} would be overcommitted: {join_names(over)}."
        )
    lines.append("Confidence: certain.")
    lines.append("Not checked: whether applications would slow down or run out of memory.")
    return DryRunResult(tuple(lines), {"started": started, "waiting": len(waiting), "over": over})


def _scale_requests(pod: PodInfo, factors: Mapping[str, float]) -> PodInfo:
    current_requests = pod.requests
    return pod._replace(
        requests=Resources(
            round(current_requests.cpu * factors.get("cpu", 1)),
            round(current_requests.memory * factors.get("memory", 1)),
            round(current_requests.storage * factors.get("ephemeral-storage", 1)),
            tuple(
                (name, round(number * factors.get(name, 1)))
                for name, number in current_requests.other
            ),
        )
    )


def simulate_weights(cluster: ClusterLike, given: Mapping[str, int]) -> DryRunResult:
    """Report how many pods would land elsewhere if each were rescheduled with new weights."""
    other = cluster.fork()
    now, then = cluster.scheduler.component(), other.scheduler.component()
    reconfigure(then, None, dict(given))
    pods = sorted(now.cache.pods)
    step = max(1, len(pods) // MAX_COMPARED_PODS)
    sampled = pods[::step][:MAX_COMPARED_PODS]
    moved = [key for key in sampled if not _get_best_nodes(now, key) & _get_best_nodes(then, key)]
    share = f"{len(moved)} of {format_count(len(sampled), 'pod')}"
    sample = " (a sample)" if len(sampled) < len(pods) else ""
    lines = (
        f"If they were scheduled again, {share}{sample} would land on a different node.",
        "Weights affect only new pods, so running pods would not move.",
        "Confidence: likely.",
    )
    return DryRunResult(lines, {"elsewhere": moved, "looked": len(sampled), "pods": len(pods)})


def _get_best_nodes(scheduler: Scheduler, key: str) -> set[str]:
    """Return the top-scoring nodes for a scheduled pod, as if it were new."""
    removed = scheduler.cache.remove_pod(key)
    if removed is None:
        return set()
    try:
        profile = scheduler.profiles.get(removed.scheduler_name)
        if profile is None:
            return {removed.node}
        cycle = CycleState(removed._replace(node=""), profile, scheduler.handle, scheduler.now)
        outcome = schedule_pod(cycle, 0, ALL)
        if not outcome.totals:
            return {node.name for node in outcome.feasible} or {removed.node}
        highest = max(outcome.totals)
        pairs = zip(outcome.feasible, outcome.totals, strict=True)
        return {node.name for node, total in pairs if total == highest}
    finally:
        scheduler.cache.add_pod(removed)


def explain_placement(cluster: ClusterLike, pod: Obj) -> DryRunResult:
    """Report how a pod's node would rank if it were rescheduled. `cluster` must be a copy."""
    name, node = key_of(pod), get(pod, "spec", "nodeName", default="")
    if not node:
        raise ValueError(
            f"pod {name} is not scheduled yet; run `kubelab why {name}` to find out why"
        )
    scheduler = cluster.scheduler.component()
    removed = scheduler.cache.remove_pod(name)
    if removed is None or removed.scheduler_name not in scheduler.profiles:
        raise ValueError(f"pod {name} has finished or uses a scheduler that is not simulated")
    profile = scheduler.profiles[removed.scheduler_name]
    cycle = CycleState(removed._replace(node=""), profile, scheduler.handle, scheduler.now)
    decision = build_decision(removed, scheduler.now, schedule_pod(cycle, 0, ALL), cycle)
    totals = dict(decision.rank_nodes())
    passed = [one for one, status in decision.verdicts if status is None]
    lines = [f"{name} is on {node}."]
    if node not in passed:
        why = dict(decision.verdicts).get(node)
        lines.append(f"It could not be scheduled there now: {why.message if why else 'unknown'}.")
    elif not totals:
        lines.append("It does not fit on any other node.")
    else:
        best, own_total = max(totals.values()), totals[node]
        place = 1 + sum(points > own_total for points in totals.values())
        lines.append(
            f"If it were scheduled again, {node} would rank {place} of "
            f"{format_count(len(totals), 'node')} with a score of {own_total} (best: {best})."
        )
        lines += _compare_scores(
            decision, node, next(n for n, points in totals.items() if points == best)
        )
    lines.append(
        "These scores use the current state, which may differ from what the scheduler saw."
    )
    lines.append("Confidence: likely.")
    return DryRunResult(tuple(lines), {"node": node, "totals": totals})


def _compare_scores(decision: Any, node: str, best: str) -> list[str]:
    """Format a node's score from each plugin next to that of the best node."""
    own_position, other = decision.feasible.index(node), decision.feasible.index(best)
    rows = [
        (
            column.plugin,
            column.weight * column.normalized[own_position],
            column.weight * column.normalized[other],
        )
        for column in decision.scores
    ]
    rows.sort(key=lambda row: (-abs(row[1] - row[2]), -row[1]))
    width = max((len(row[0]) for row in rows), default=0)
    return [
        f"  {plugin:<{width}}  {points:>4}" + (f"  (best node: {top})" if top != points else "")
        for plugin, points, top in rows
        if points or top
    ]
