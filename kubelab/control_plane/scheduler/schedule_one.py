"""The scheduling cycle for one pod, as a function of the cached nodes.

PreFilter narrows down the nodes or rejects the pod, Filter finds the feasible nodes, and PreScore
and Score rank them. Nothing here sends requests or waits. The result is an `ScheduleResult`, which
the scheduler then acts on. In a large cluster, only some nodes are evaluated: the search starts
where
the previous one ended and stops once enough feasible nodes have been found.

Upstream: pkg/scheduler/schedule_one.go (schedulePod, findNodesThatFitPod, prioritizeNodes) and
framework/runtime (RunPreFilterPlugins, RunFilterPluginsWithNominatedPods).
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.decision import (
    NOMINATED,
    Decision,
    PluginScores,
    ScoreColumn,
    format_fit_error,
)
from kubelab.control_plane.scheduler.filtering import (
    compile_filters,
    find_nodes_that_pass_filters,
    run_filters_with_nominated_pods,
)
from kubelab.control_plane.scheduler.framework.interface import (
    ERROR,
    UNRESOLVABLE,
    CycleState,
    Status,
    unresolvable,
)
from kubelab.control_plane.scheduler.framework.plugin_errors import (
    PluginError,
    call_plugin,
    make_plugin_error,
)
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo
from kubelab.control_plane.scheduler.scoring import prioritize_nodes
from kubelab.sim.tree import Obj

MIN_FEASIBLE_NODES_TO_FIND = 100
MIN_FEASIBLE_NODES_PERCENTAGE = 5
NO_NODES = "no nodes available to schedule pods"


class ScheduleResult(NamedTuple):
    """The result of a scheduling cycle, before the scheduler acts on it."""

    # The filter status of each node in search order, with None for a pass.
    verdicts: tuple[tuple[str, Status | None], ...]
    feasible: tuple[NodeInfo, ...]
    total: int
    # Set if PreFilter rejected the pod for all nodes.
    pre_filter: Status | None = None
    # The status of the nodes that PreFilter excluded.
    absent: Status | None = None
    refused_by: tuple[str, ...] = ()
    scores: Sequence[PluginScores] = ()
    totals: ScoreColumn | None = None
    # The number of nodes that were evaluated, or 0 if the nominated node was used.
    searched: int = 0

    def get_node_statuses(self) -> dict[str, Status]:
        """Return the statuses of the rejected nodes."""
        return {name: status for name, status in self.verdicts if status is not None}

    def format_fit_error(self, post_filter: str = "") -> str:
        """Build the error message for a pod with no feasible node."""
        statuses = self.get_node_statuses()
        return format_fit_error(
            self.total,
            statuses.values(),
            self.pre_filter.message if self.pre_filter else "",
            post_filter,
            self.absent,
            self.total - len(statuses),
        )


def select_host(outcome: ScheduleResult, draw: Callable[[Sequence[int]], int]) -> int:
    """Return the index of the highest-scoring feasible node, using `draw` to break ties."""
    if not outcome.totals:
        return 0
    marks, best = outcome.totals.merge_marks(max(outcome.totals.held))
    count = marks.count(best)
    turn = draw(range(count)) if count > 1 else 0
    # Find the selected tied node by masking the `turn` tied nodes before it.
    return marks.replace(best, chr(ord(best) ^ 1), turn).index(best)


def build_decision(
    pod: PodInfo,
    now: int,
    outcome: ScheduleResult | None = None,
    cycle: CycleState | None = None,
    *,
    node: str | None = None,
    message: str = "",
    total: int = 0,
    nominated_node: str | None = None,
    victims: tuple[str, ...] = (),
    preemption: Obj | None = None,
) -> Decision:
    """Build the Decision that records a cycle."""
    names = (
        cycle.select_feasible(cycle.handle.cache.order)
        if cycle and outcome and outcome.scores
        else ()
    )
    return Decision(
        pod=pod.key,
        ns=now,
        node=node,
        message=message,
        total=outcome.total if outcome else total,
        ran=tuple([plugin.name for plugin in cycle.filters]) if cycle else (),
        verdicts=outcome.verdicts if outcome else (),
        feasible=tuple(names),
        scores=outcome.scores if outcome else (),
        totals=(outcome.totals if outcome else None) or (),
        nominated_node=nominated_node,
        victims=victims,
        refused_by=outcome.refused_by if outcome else (),
        scheduler=pod.scheduler_name,
        unchecked=_explain_unchecked(outcome) if outcome else "",
        preemption=preemption,
    )


def _explain_unchecked(outcome: ScheduleResult) -> str:
    if outcome.feasible and not outcome.searched:
        return NOMINATED
    status = outcome.pre_filter or outcome.absent
    return status.message if status else ""


def num_feasible_nodes_to_find(total: int, percentage: int) -> int:
    """Return how many feasible nodes to find: a percentage, or all if fewer than 100."""
    if total < MIN_FEASIBLE_NODES_TO_FIND:
        return total
    share = percentage or max(MIN_FEASIBLE_NODES_PERCENTAGE, 50 - total // 125)
    return max(MIN_FEASIBLE_NODES_TO_FIND, total * share // 100)


def schedule_pod(
    cycle: CycleState, start: int, percentage: int, nominated: str = ""
) -> ScheduleResult:
    """Filter the nodes starting at position `start`, and score the feasible ones.

    `nominated` is the node that preemption made room on. If it passes, it is used without a search.
    """
    outcome = find_nodes_that_fit_pod(cycle, start, percentage, nominated)
    if len(outcome.feasible) < 2:
        return outcome
    scores, totals = prioritize_nodes(cycle, outcome.feasible)
    return outcome._replace(scores=scores, totals=totals)


def find_nodes_that_fit_pod(
    cycle: CycleState, start: int, percentage: int, nominated: str = ""
) -> ScheduleResult:
    """Find the feasible nodes without scoring them."""
    total = len(cycle.nodes)
    names, rejection, narrowed_by = run_pre_filter(cycle)
    if rejection is not None:
        plugin_names = (*narrowed_by, rejection.plugin) if rejection.plugin else narrowed_by
        refused_by = tuple(dict.fromkeys(plugin_names))
        return ScheduleResult((), (), total, pre_filter=rejection, refused_by=refused_by)
    blocks = compile_filters(cycle)
    node = cycle.handle.cache.get(nominated) if nominated else None
    if node is not None and run_filters_with_nominated_pods(cycle, node, blocks) is None:
        return ScheduleResult(((node.name, None),), (node,), total)
    nodes = cycle.nodes
    absent = None
    if names is not None:
        candidates = [cycle.handle.cache.get(name) for name in names]
        nodes = [node for node in candidates if node is not None]
        plugins = " ".join(sorted(narrowed_by))
        absent = unresolvable(f"node(s) didn't satisfy plugin(s) [{plugins}]")
    num_to_find = (
        num_feasible_nodes_to_find(len(nodes), percentage)
        if cycle.profile.get_plugins("score")
        else 1
    )
    verdicts, passing = find_nodes_that_pass_filters(cycle, nodes, blocks, start, num_to_find)
    cycle.passing = passing
    feasible = tuple(cycle.select_feasible(cycle.nodes))
    rejecting: dict[str, None] = {}
    if len(feasible) < len(verdicts):
        rejecting = {status.plugin: None for _, status in verdicts if status is not None}
    return ScheduleResult(
        verdicts,
        feasible,
        total,
        absent=absent,
        refused_by=tuple(dict.fromkeys((*narrowed_by, *rejecting))),
        searched=len(verdicts),
    )


def run_pre_filter(cycle: CycleState) -> tuple[list[str] | None, Status | None, tuple[str, ...]]:
    """Run the PreFilter plugins.

    Return the nodes to consider (None for all), any rejection, and the plugins that narrowed the
    nodes.
    """
    names: list[str] | None = None
    narrowed_by: list[str] = []
    skipped: dict[str, None] = {}
    rejection: Status | None = None
    for plugin, _ in cycle.profile.get_plugins("preFilter"):
        if plugin.built_in:
            result = plugin.pre_filter(cycle)
        else:
            result = call_plugin(plugin, "pre_filter", cycle)
        if result is None:
            continue
        if isinstance(result, Status):
            if result.code == "Skip":
                skipped[plugin.name] = None
                continue
            if result.code == ERROR:
                text = f'running PreFilter plugin "{plugin.name}": {result.message}'
                raise PluginError(text)
            rejection = result._replace(plugin=plugin.name)
            if result.code == UNRESOLVABLE:
                return names, rejection, ()
            continue
        if not isinstance(result, (tuple, list)):
            text = (
                f"pre_filter returned {type(result).__name__}, not a Status or a list of node names"
            )
            raise make_plugin_error(plugin, "pre_filter", text)
        narrowed_by.append(plugin.name)
        names = [name for name in result if names is None or name in names]
        if not names:
            listed = " ".join(sorted(narrowed_by))
            text = f"node(s) didn't satisfy plugin(s) [{listed}] simultaneously"
            if len(narrowed_by) == 1:
                text = f"node(s) didn't satisfy plugin {listed}"
            return names, unresolvable(text), tuple(narrowed_by)
    cycle.filters = [
        plugin for plugin, _ in cycle.profile.get_plugins("filter") if plugin.name not in skipped
    ]
    return names, rejection, tuple(narrowed_by)
