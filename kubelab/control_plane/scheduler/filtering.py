"""Find the nodes that can run a pod by applying the Filter plugins.

The search starts where the previous one ended, and stops when enough nodes have passed. On each
node, the filters run in order until one rejects it. Consecutive filters whose results depend only
on the node form a *block*, whose result is cached until the node changes. A result that depends on
labels shared by many nodes, such as the zone, is computed once for all of them. If pods of equal or
higher priority are nominated to a node, the pod must fit both with and without them.

Upstream: pkg/scheduler/schedule_one.go (findNodesThatPassFilters) and framework/runtime
(RunFilterPluginsWithNominatedPods).
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.node_memo import UNKNOWN, Column, NodeGroups
from kubelab.control_plane.scheduler.framework.interface import (
    ERROR,
    CycleState,
    Plugin,
    Status,
    unschedulable,
)
from kubelab.control_plane.scheduler.framework.plugin_errors import (
    PluginError,
    call_plugin,
    is_built_in,
)


class FilterResult(NamedTuple):
    """The result of a search for feasible nodes.

    `verdicts` has the status of each evaluated node, with None for a pass. `passing` has the
    positions of the feasible nodes in the cache's order.
    """

    verdicts: tuple[tuple[str, Status | None], ...]
    passing: tuple[slice, ...]


class FilterBlock(NamedTuple):
    """A sequence of Filter plugins with a column of cached results.

    Alternatively, a single plugin whose result depends on labels, with the groups of nodes that
    share those labels and the result for each group.
    """

    plugins: tuple[Plugin, ...]
    column: Column | None
    kinds: NodeGroups | None = None
    known: dict[str, Status | None] | None = None

    def get_results(self, cycle: CycleState, low: int, high: int) -> list[Status | None]:
        """Return the results for the nodes at positions `low` up to `high`."""
        if self.column is not None:
            self.column.fill(cycle.nodes, low, high, run_filter_block, cycle, self)
            return self.column.results[low:high]
        assert self.kinds is not None and self.known is not None
        marks = self.kinds.marks[low:high]
        kinds = self.kinds.get_distinct_marks(marks)
        for mark in kinds:
            if mark not in self.known:
                node = cycle.nodes[low + marks.index(mark)]
                self.known[mark] = run_filter_block(node, cycle, self)
        if all(self.known[mark] is None for mark in kinds):
            return [None] * len(marks)
        return [self.known[mark] for mark in marks]


def compile_filters(cycle: CycleState) -> list[FilterBlock]:
    """Group the filters into blocks, merging consecutive ones whose results can be cached."""
    blocks: list[FilterBlock] = []
    local: list[tuple[Plugin, Any]] = []

    def close() -> None:
        if local:
            key = (cycle.profile.name, *((plugin.name, part) for plugin, part in local))
            column = cycle.handle.memo.get_column(key, cycle.handle.cache)
            blocks.append(FilterBlock(tuple([plugin for plugin, _ in local]), column))
            local.clear()

    for plugin in cycle.filters:
        key = plugin.local_filter(cycle)
        if key is None:
            close()
            kinds = cycle.handle.memo.group_by_labels(
                plugin.filter_labels(cycle), cycle.handle.cache
            )
            blocks.append(FilterBlock((plugin,), None, kinds, {}))
        else:
            local.append((plugin, key))
    close()
    return blocks


def find_nodes_that_pass_filters(
    cycle: CycleState, nodes: list[NodeInfo], blocks: list[FilterBlock], start: int, wanted: int
) -> FilterResult:
    """Run the filters on successive nodes until `wanted` nodes have passed."""
    total = len(nodes)
    begin = start % total if total else 0
    verdicts: tuple[tuple[str, Status | None], ...] = ()
    passing: list[slice] = []
    if nodes is not cycle.nodes:
        evaluated: list[tuple[str, Status | None]] = []
        for node in nodes[begin:] + nodes[:begin]:
            status = run_filters_with_nominated_pods(cycle, node, blocks)
            evaluated.append((node.name, status))
            if status is None:
                position = cycle.handle.cache.positions[node.name]
                passing.append(slice(position, position + 1))
                if len(passing) >= wanted:
                    break
        return FilterResult(tuple(evaluated), tuple(passing))
    is_quick = blocks and all(
        block.kinds is not None or (block.column is not None and block is blocks[0])
        for block in blocks
    )
    statuses = (scan_cached_results if is_quick else scan_nodes)(cycle, blocks, begin, wanted)
    for low, part in ((begin, statuses[: total - begin]), (0, statuses[total - begin :])):
        high = low + len(part)
        if part.count(None) == len(part):
            verdicts += cycle.handle.cache.passes[low:high]
            passing.append(slice(low, high))
            continue
        named = zip(nodes[low:high], part, strict=True)
        verdicts += tuple([(node.name, result) for node, result in named])
        for position in (*[at for at, result in enumerate(part, low) if result is not None], high):
            if low < position:
                passing.append(slice(low, position))
            low = position + 1
    return FilterResult(verdicts, tuple(passing))


def scan_nodes(
    cycle: CycleState, blocks: list[FilterBlock], begin: int, wanted: int
) -> list[Status | None]:
    """Filter the cached nodes one at a time from position `begin` until enough have passed."""
    nodes = cycle.nodes
    crowded = dict.fromkeys(get_nominated_node_positions(cycle))
    steps = [(block, block.column.results if block.column else None) for block in blocks]
    statuses: list[Status | None] = []
    for position in (*range(begin, len(nodes)), *range(begin)):
        node = nodes[position]
        status: Any = None
        if position in crowded:
            status = run_filters_with_nominated_pods(cycle, node, blocks)
        else:
            for block, results in steps:
                if results is None:
                    status = run_filter_block(node, cycle, block)
                elif (status := results[position]) is UNKNOWN:
                    status = results[position] = run_filter_block(node, cycle, block)
                if status is not None:
                    break
        statuses.append(status)
        if status is None:
            wanted -= 1
            if not wanted:
                break
    return statuses


def scan_cached_results(
    cycle: CycleState, blocks: list[FilterBlock], begin: int, wanted: int
) -> list[Status | None]:
    """Do the same as `scan_nodes` when all results are cached or depend only on labels.

    Nodes are processed in batches no larger than the number still needed, so this never evaluates a
    node that `scan_nodes` would not have reached. The few nodes with competing nominated pods are
    evaluated individually every time.
    """
    nodes = cycle.nodes
    crowded = get_nominated_node_positions(cycle)
    statuses: list[Status | None] = []
    for low, end in ((begin, len(nodes)), (0, begin)):
        while low < end and wanted:
            high = min(end, low + wanted)
            part = blocks[0].get_results(cycle, low, high)
            for block in blocks[1:]:
                more = block.get_results(cycle, low, high)
                if more.count(None) < len(more):
                    part = [result or other for result, other in zip(part, more, strict=True)]
            for position in crowded:
                if low <= position < high:
                    part[position - low] = run_filters_with_nominated_pods(
                        cycle, nodes[position], blocks
                    )
            statuses += part
            wanted -= part.count(None)
            low = high
    return statuses


def get_nominated_node_positions(cycle: CycleState) -> list[int]:
    """Return the positions of the nodes that have nominated pods of equal or higher priority."""
    nominator, positions = cycle.handle.nominator, cycle.handle.cache.positions
    return [
        positions[name]
        for name in nominator.by_node
        if name in positions and nominator.find_competing_pods(cycle.pod, name)
    ]


def run_filters_with_nominated_pods(
    cycle: CycleState, node: NodeInfo, blocks: list[FilterBlock]
) -> Status | None:
    """Filter a node both with and without its nominated pods of equal or higher priority."""
    nominator = cycle.handle.nominator
    if nominator.by_node:
        competitors = nominator.find_competing_pods(cycle.pod, node.name)
        if competitors:
            crowded, full = cycle.fork(), node
            for competitor in competitors:
                full = simulate_pod_change(crowded, full, competitor._replace(node=node.name), 1)
            status = run_filter_plugins(crowded, full, blocks)
            if status is not None:
                return status
    return run_filter_plugins(cycle, node, blocks)


def run_filter_plugins(
    cycle: CycleState, node: NodeInfo, blocks: list[FilterBlock]
) -> Status | None:
    """Return the first rejection of a node, or None if it passes all the filters.

    Cached results apply only to the cache's own NodeInfo. A hypothetical one is always evaluated.
    """
    cache = cycle.handle.cache
    for block in blocks:
        column = block.column
        position = cache.positions.get(node.name) if column is not None else None
        if column is None or position is None or cycle.nodes[position] is not node:
            rejection = run_filter_block(node, cycle, block)
        else:
            rejection = column.results[position]
            if rejection is UNKNOWN:
                rejection = column.results[position] = run_filter_block(node, cycle, block)
        if rejection is not None:
            return rejection
    return None


def run_filter_block(node: NodeInfo, cycle: CycleState, block: FilterBlock) -> Status | None:
    """Run the plugins of one block in order, and return the first rejection or None."""
    for plugin in block.plugins:
        if plugin.built_in:
            status = plugin.filter(cycle, node)  # type: ignore[attr-defined]
        else:
            status = call_plugin(plugin, "filter", cycle, node)
        if status is not None:
            return _validate_status(status, plugin)
    return None


def _validate_status(status: Any, plugin: Plugin) -> Status:
    if isinstance(status, str) and status:
        # Unlike `str(status)`, this also gives the plain text of a string enum's member.
        status = unschedulable(str.__str__(status))
    if not isinstance(status, Status):
        returned = "an empty string" if isinstance(status, str) else type(status).__name__
        raise PluginError(
            f'running "{plugin.name}" filter plugin: filter returned {returned}; '
            "return None to accept the node, or a string with the reason to reject it"
        )
    if status.code == ERROR:
        error = PluginError(f'running "{plugin.name}" filter plugin: {status.message}')
        error.ours = is_built_in(plugin)
        raise error
    return status._replace(plugin=plugin.name)


def simulate_pod_change(cycle: CycleState, node: NodeInfo, pod: Any, sign: int) -> NodeInfo:
    """Return a node with a pod added (+1) or removed (-1), and update the cycle state to match."""
    for plugin in cycle.filters:
        state = cycle.state.get(plugin.name)
        if state is not None:
            cycle.state[plugin.name] = plugin.with_pod(cycle, state, pod, node, sign)
    return node.with_pod(pod) if sign > 0 else node.without_pod(pod)
