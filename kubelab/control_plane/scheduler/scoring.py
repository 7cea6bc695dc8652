"""Score the feasible nodes to find the best one for a pod.

Each Score plugin gives every node a raw score and normalizes the scores to the range 0 to 100. The
results are summed using the plugins' weights. A plugin that returns Skip from PreScore contributes
nothing. Nodes that look identical to the plugins get the same scores, so each such group (a *kind*
in the code) is scored only once.

Upstream: pkg/scheduler/schedule_one.go (prioritizeNodes) and framework/runtime (RunPreScorePlugins,
RunScorePlugins). Extenders are not supported.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import Any, NamedTuple

from kubelab.control_plane.scheduler.backend.cache import NodeInfo
from kubelab.control_plane.scheduler.backend.node_memo import UNKNOWN
from kubelab.control_plane.scheduler.decision import PluginScores, ScoreColumn, ScoreTable
from kubelab.control_plane.scheduler.framework.interface import (
    MAX_SCORE,
    CycleState,
    Plugin,
    Status,
)
from kubelab.control_plane.scheduler.framework.plugin_errors import (
    PluginError,
    bind_plugin_method,
    call_plugin,
    is_built_in,
    make_plugin_error,
)

Ints = tuple[int, ...]


class NodeGroups(NamedTuple):
    """Nodes grouped by their scoring inputs.

    `marks` has the group of each node, and `kinds` lists the groups. For each group, `nodes` has
    its first node and `traits` has the inputs for each plugin.
    """

    marks: str
    kinds: str
    nodes: Sequence[NodeInfo]
    traits: dict[str, Ints]
    # The plugins whose entries in `traits` are already raw scores.
    rated: tuple[str, ...]


def prioritize_nodes(
    cycle: CycleState, nodes: Sequence[NodeInfo]
) -> tuple[ScoreTable, ScoreColumn]:
    """Run the Score plugins, and return each plugin's scores and the weighted totals."""
    skipped = _run_pre_score_plugins(cycle, nodes)
    plugins = [row for row in cycle.profile.get_plugins("score") if row[0].name not in skipped]
    marks, kinds, firsts, traits, rated = group_nodes(
        cycle, [plugin for plugin, _ in plugins], nodes
    )
    columns: list[PluginScores] = []
    sums = [0] * len(kinds)
    for plugin, weight in plugins:
        raw = traits[plugin.name]
        if hasattr(plugin, "rate") and plugin.name not in rated:
            score_by_traits = {item: plugin.rate(cycle, item) for item in dict.fromkeys(raw)}
            raw = tuple([score_by_traits[item] for item in raw])
        final = raw
        if hasattr(plugin, "normalize"):
            final = _normalize_scores(cycle, plugin, firsts, raw)
        if not plugin.built_in:
            _validate_score_range(plugin, min(final), max(final))
        sums = [total + weight * score for total, score in zip(sums, final, strict=True)]
        columns.append(PluginScores(plugin.name, weight, raw, final))
    return ScoreTable(marks, kinds, tuple(columns)), ScoreColumn(marks, kinds, tuple(sums))


def _validate_score_range(plugin: Plugin, lowest: int, highest: int) -> None:
    """Raise PluginError if a score is out of range."""
    if lowest < 0 or highest > MAX_SCORE:
        score = lowest if lowest < 0 else highest
        raise PluginError(
            f'applying score defaultWeights on Score plugins: plugin "{plugin.name}" '
            f"returns an invalid score {score}, it should in the "
            f"range of [0, {MAX_SCORE}] after normalizing"
        )


def _run_pre_score_plugins(cycle: CycleState, nodes: Sequence[NodeInfo]) -> dict[str, None]:
    """Run the PreScore plugins, and return the names of those that skip scoring."""
    skipped: dict[str, None] = {}
    for plugin, _ in cycle.profile.get_plugins("preScore"):
        if plugin.built_in:
            status = plugin.pre_score(cycle, nodes)
        else:
            status = call_plugin(plugin, "pre_score", cycle, nodes)
        if status is not None:
            if not isinstance(status, Status):
                text = f"pre_score returned {type(status).__name__}, not None or a Status"
                raise make_plugin_error(plugin, "pre_score", text)
            if status.code != "Skip":
                raise PluginError(f'running PreScore plugin "{plugin.name}": {status.message}')
            skipped[plugin.name] = None
    return skipped


def group_nodes(cycle: CycleState, plugins: list[Any], nodes: Sequence[NodeInfo]) -> NodeGroups:
    """Group the nodes by the inputs that the plugins read from them.

    A plugin that does not declare its inputs scores every node first, and the score becomes part of
    the grouping. If a user's plugin defines `normalize`, each node gets its own group, because that
    method could distinguish any two nodes.
    """
    key: list[Hashable] = [cycle.profile.name]
    readers: dict[str, Any] = {}
    rated: dict[str, Sequence[int]] = {}
    for plugin in plugins:
        rates, cache_key = hasattr(plugin, "rate"), None
        if plugin.built_in:
            cache_key = plugin.traits_key(cycle) if rates else plugin.local_score(cycle)
        if cache_key is not None:
            key += (plugin.name, cache_key)
            readers[plugin.name] = plugin.traits if rates else plugin.score
            continue
        rated[plugin.name] = get_raw_scores(cycle, plugin, nodes)
        if not plugin.built_in and hasattr(plugin, "normalize"):
            rated[""] = range(len(nodes))
    kinds_of, cache = cycle.handle.memo.group_by_rule, cycle.handle.cache
    groups = kinds_of(tuple(key), cache, _read_traits, cycle, readers.values())
    marks = cycle.select_feasible(groups.marks)
    kinds = "".join(groups.get_distinct_marks(marks))
    read = [groups.traits[kind] for kind in kinds]
    if rated:
        rows = list(zip(marks, *rated.values(), strict=True))
        group_marks = {row: chr(number) for number, row in enumerate(dict.fromkeys(rows))}
        read = [(*groups.traits[mark], *scores) for mark, *scores in group_marks]
        marks, kinds = "".join([group_marks[row] for row in rows]), "".join(group_marks.values())
    firsts = [nodes[marks.index(kind)] for kind in kinds]
    traits = dict(zip((*readers, *rated), zip(*read, strict=True), strict=True))
    return NodeGroups(marks, kinds, firsts, traits, tuple(rated))


def _read_traits(node: NodeInfo, cycle: CycleState, readers: Iterable[Any]) -> tuple[Hashable, ...]:
    return tuple([read(cycle, node) for read in readers])


def _normalize_scores(
    cycle: CycleState, plugin: Plugin, nodes: Sequence[NodeInfo], raw: Ints
) -> Ints:
    """Normalize a plugin's raw scores, validating the result of a user's plugin."""
    if plugin.built_in:
        return tuple(plugin.normalize(cycle, nodes, list(raw)))  # type: ignore[attr-defined]
    final = call_plugin(plugin, "normalize", cycle, nodes, list(raw))
    fits = isinstance(final, (list, tuple)) and len(final) == len(nodes)
    if not fits or any(type(score) is not int for score in final):
        text = f"normalize did not return {len(nodes)} ints, one for each node"
        raise make_plugin_error(plugin, "normalize", text)
    return tuple(final)


def get_raw_scores(cycle: CycleState, plugin: Plugin, nodes: Sequence[NodeInfo]) -> Ints:
    """Return a plugin's score for each node, before normalization."""
    key, cache = plugin.local_score(cycle), cycle.handle.cache
    score = bind_plugin_method(plugin, "score")
    if key is None:
        scores = tuple([score(cycle, node) for node in nodes])
    else:
        column = cycle.handle.memo.get_column(
            (cycle.profile.name, plugin.name, "score", key), cache
        )
        for node in nodes:
            position = cache.positions[node.name]
            if column.results[position] is UNKNOWN:
                column.results[position] = score(cycle, node)
        scores = tuple(cycle.select_feasible(column.results))
    if not is_built_in(plugin):
        invalid_types = [kind.__name__ for kind in map(type, scores) if kind is not int]
        if invalid_types:
            raise PluginError(
                f'running Score plugins: plugin "{plugin.name}" failed with: '
                f"score returned {invalid_types[0]}, not an int"
            )
    return scores
