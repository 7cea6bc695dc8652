"""Preview how a pod would be scheduled under different conditions.

The pod is removed from its node in the cache, and one cycle runs against the current nodes. If none
fits, PostFilter determines which pods would be preempted. No requests are sent and nothing is
recorded. The scheduler belongs to a copy of the simulation, so its weights or its entire
configuration can be changed first.

Upstream: the closest equivalents are the dry runs in preemption and in the cluster autoscaler.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.objects import Obj
from kubelab.control_plane.scheduler.config import configuration as config
from kubelab.control_plane.scheduler.decision import Decision
from kubelab.control_plane.scheduler.framework.interface import CycleState
from kubelab.control_plane.scheduler.framework.plugin_errors import PluginError
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.framework.profile import REGISTRY
from kubelab.control_plane.scheduler.preemption.post_filter import run_post_filter_plugins
from kubelab.control_plane.scheduler.schedule_one import (
    NO_NODES,
    build_decision,
    schedule_pod,
    select_host,
)
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.sim.interface import tables
from kubelab.sim.rng import Rng

if TYPE_CHECKING:
    import pandas

MAX_TABLE_NODES = 10


class WhatIf(NamedTuple):
    """Two decisions for one pod: under the current conditions and under the changed ones."""

    before: Decision
    after: Decision

    def to_dict(self) -> dict[str, Any]:
        """Return both decisions as plain data, with each plugin's score change on each node."""
        before, after = self.before.to_dict(), self.after.to_dict()
        gains = {
            node: {
                plugin: row["weighted"] - before["scores"][node].get(plugin, {}).get("weighted", 0)
                for plugin, row in columns.items()
            }
            for node, columns in after["scores"].items()
            if node in before["scores"]
        }
        return {"before": before, "after": after, "gains": gains}

    def to_records(self) -> list[dict[str, object]]:
        """Return each node's results and total scores, the chosen and the changed nodes first."""
        before, after = _summarize_nodes(self.before), _summarize_nodes(self.after)
        chosen = (self.after.node, self.before.node)
        nodes = sorted(
            after | before,
            key=lambda node: (node not in chosen, before.get(node) == after.get(node)),
        )
        totals_before, totals_after = dict(self.before.rank_nodes()), dict(self.after.rank_nodes())
        return [
            {
                "node": node,
                "before": before.get(node, "not checked"),
                "after": after.get(node, "not checked"),
                "total before": totals_before.get(node),
                "total after": totals_after.get(node),
            }
            for node in nodes
        ]

    def to_pandas(self) -> pandas.DataFrame:
        """Convert the rows of `to_records` to a DataFrame. This requires pandas."""
        return tables.to_dataframe(self.to_records())

    def _table(self) -> tables.Table:
        nodes = self.to_records()
        rows = [(row["node"], row["before"], row["after"]) for row in nodes[:MAX_TABLE_NODES]]
        title = (
            f"{self.after.pod}: {_describe_outcome(self.before)} without the change, "
            f"{_describe_outcome(self.after)} with it"
        )
        hidden = len(nodes) - len(rows)
        below = [f"and {hidden} more; see .before and .after"] if hidden else []
        return tables.Table(("node", "before", "after"), rows, [title], below)

    def __repr__(self) -> str:
        return self._table().text()

    def _repr_pretty_(self, printer: tables.Printer, cycle: bool) -> None:
        printer.text(repr(self))

    def _repr_html_(self) -> str:
        return self._table().to_html()


def _describe_outcome(decision: Decision) -> str:
    if decision.victims:
        return f"preempts {', '.join(decision.victims)} on {decision.nominated_node}"
    return f"assigned to {decision.node}" if decision.node else "unschedulable"


def _summarize_nodes(decision: Decision) -> dict[str, str]:
    """Describe the result of each node that was checked: its score, or why it was rejected."""
    totals = dict(decision.rank_nodes())
    results = {}
    for node, status in (dict.fromkeys(totals) | dict(decision.verdicts)).items():
        if status is not None:
            results[node] = f"rejected: {status.message}"
            continue
        results[node] = "chosen" if node == decision.node else "feasible"
        if node in totals:
            results[node] += f", score {totals[node]}"
    return results


def reconfigure(
    scheduler: Scheduler, configuration: Obj | None, weights: Mapping[str, int] | None
) -> None:
    """Apply a new configuration or new weights to a scheduler. Raises ValueError if invalid."""
    if configuration is not None:
        custom_plugins = {n: k for n, k in scheduler.settings.registry.items() if n not in REGISTRY}
        scheduler.settings = config.load_settings(configuration, custom_plugins)
    if weights:
        scheduler.settings.set_weights(weights)
    if configuration is None and not weights:
        return
    scheduler.profiles = scheduler.queue.profiles = scheduler.settings.build_profiles(scheduler)
    scheduler.handle.memo.columns.clear()


def is_running(scheduler: Scheduler) -> bool:
    """Check whether the scheduler has synced its caches and started scheduling."""
    return getattr(scheduler, "running", False)


def preview_decision(scheduler: Scheduler, key: str, percentage: int | None = None) -> Decision:
    """Return the decision that the scheduler would make now. Raises LookupError for an unknown pod.

    `percentage` overrides the scheduler's percentageOfNodesToScore.
    """
    if not is_running(scheduler):
        raise LookupError(f"the scheduler is still starting and has not seen pod {key} yet")
    queued = scheduler.queue.pods.get(key)
    pod = queued.pod if queued is not None else scheduler.cache.remove_pod(key)
    if pod is None:
        raise LookupError(f"the scheduler has not seen pod {key}")
    nominated = scheduler.nominator.node_of.get(key, "")
    return preview_pod(scheduler, pod._replace(node=""), scheduler.chance, nominated, percentage)


def preview_pod(
    scheduler: Scheduler,
    pod: PodInfo,
    chance: Rng,
    nominated: str = "",
    percentage: int | None = None,
) -> Decision:
    """Return the decision for a pod that is not in the scheduler's cache."""
    profile = scheduler.profiles[pod.scheduler_name]
    cycle = CycleState(pod, profile, scheduler.handle, scheduler.now, chance.randbelow)
    if not cycle.nodes:
        return build_decision(pod, scheduler.now, message=NO_NODES)
    share = (
        scheduler.settings.percentage_of_nodes_to_score(profile)
        if percentage is None
        else percentage
    )
    try:
        outcome = schedule_pod(cycle, scheduler.next_start, share, nominated)
        if not outcome.feasible:
            nomination, post_filter_message = run_post_filter_plugins(cycle, outcome)
            return build_decision(
                pod,
                scheduler.now,
                outcome,
                cycle,
                message=outcome.format_fit_error(post_filter_message),
                nominated_node=nomination.node or None,
                victims=tuple(victim.key for victim in nomination.victims),
                preemption=nomination.considered,
            )
    except PluginError as error:
        return build_decision(pod, scheduler.now, message=str(error), total=len(cycle.nodes))
    chosen = outcome.feasible[select_host(outcome, chance.choice)]
    return build_decision(pod, scheduler.now, outcome, cycle, node=chosen.name)
