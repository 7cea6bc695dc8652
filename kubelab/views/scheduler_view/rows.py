"""Choose the rows of the picture: one per node, or one per group of nodes with the same verdict."""

from __future__ import annotations

from dataclasses import dataclass, field

from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.sim.plurals import get_natural_sort_key
from kubelab.views.core.evidence import Fact, cite_object, compute
from kubelab.views.scheduler_view.nodes import Scene, format_reasons
from kubelab.views.scheduler_view.record import DecisionRecord

MAX_ROWS = 8
# An open group needs one row for itself and one for the link to its next page.
PAGE_SIZE = MAX_ROWS - 2


@dataclass
class NodeGroup:
    """Nodes with the same verdict. An old decision may not name all of them."""

    key: str
    # One of `passing`, `scored`, `rejected` and `unchecked`.
    verdict: str
    names: list[str]
    count: Fact
    plugin: str = ""
    reason: str = ""
    facts: list[Fact] = field(default_factory=list)


def group_nodes(
    scene: Scene, record: DecisionRecord | None, ran: list[str], scored: bool
) -> list[NodeGroup]:
    """Group all nodes by their verdict after the filters in `ran`, and optionally by score."""
    if record is None:
        facts = [
            cite_object(n, "kind", event=scene.event, kind="Node") for n in scene.nodes.values()
        ]
        return [NodeGroup("all", "passing", scene.names, compute("count", *facts))] if facts else []
    rejected, totals = record.get("rejected") or {}, record.get("totals") or {}
    groups = [
        group
        for plugin in ran
        if record.get("refused", plugin)
        for group in _group_rejected(record, plugin)
    ]
    winner = record.get("node")
    feasible = list(totals) or ([winner] if winner and winner not in rejected else [])
    if scored and totals:
        groups = [*_group_scored(record), *groups]
    else:
        names = feasible + [name for name in rejected if rejected[name]["plugin"] not in ran]
        lost = [record.cite("refused", plugin) for plugin in ran if record.get("refused", plugin)]
        count = compute("difference", record.cite("looked"), *lost)
        groups.insert(
            0, NodeGroup("passing", "passing", sorted(names, key=get_natural_sort_key), count)
        )
    count = compute("difference", record.cite("total"), record.cite("looked"))
    checked = {*rejected, *feasible}
    is_complete = len(checked) == record.get("looked")
    names = [name for name in scene.names if name not in checked] if is_complete else []
    facts = [record.cite("unchecked"), record.cite("feasible")]
    groups.append(
        NodeGroup("unchecked", "unchecked", names, count, "", _explain_skip(record), facts)
    )
    return [group for group in groups if group.count["value"] > 0]


def _explain_skip(record: DecisionRecord) -> str:
    reason = record.get("unchecked")
    if reason == NOMINATED:
        return "not checked: the nominated node is tried first"
    if reason:
        return f"ruled out by PreFilter: {format_reasons([reason])}"
    if not record.get("feasible"):
        return "not checked"
    return f"not checked: the search stops when {record.get('feasible')} nodes pass"


def _group_rejected(record: DecisionRecord, plugin: str) -> list[NodeGroup]:
    by_reason: dict[str, list[str]] = {}
    for name, rejection in record.get("rejected").items():
        if rejection["plugin"] == plugin:
            by_reason.setdefault(format_reasons(rejection["reasons"]), []).append(name)
    count = record.cite("refused", plugin)
    named = sorted(
        (name for names in by_reason.values() for name in names), key=get_natural_sort_key
    )
    if len(named) < count["value"]:
        return [NodeGroup(plugin, "rejected", named, count, plugin, f"rejected by {plugin}")]
    groups = []
    for reason, names in sorted(by_reason.items()):
        names.sort(key=get_natural_sort_key)
        if len(by_reason) > 1:
            count = compute("count", *(record.cite("rejected", name, "plugin") for name in names))
        facts = [record.cite("rejected", names[0], "reasons")]
        groups.append(
            NodeGroup(f"{plugin}: {reason}", "rejected", names, count, plugin, reason, facts)
        )
    return groups


def _group_scored(record: DecisionRecord) -> list[NodeGroup]:
    """Return the winner, followed by the groups of nodes with identical scores, best first."""
    totals, columns = record.get("totals"), record.get("scores").values()
    winner = record.get("node")
    by_score: dict[tuple[int, ...], list[str]] = {}
    for name in sorted(
        totals, key=lambda name: (name != winner, -totals[name], get_natural_sort_key(name))
    ):
        key = (name == winner, *(column[name][1] for column in columns))
        by_score.setdefault(key, []).append(name)
    groups = [
        NodeGroup(
            f"like {names[0]}",
            "scored",
            names,
            compute("count", *(record.cite("totals", name) for name in names)),
        )
        for names in by_score.values()
    ]
    rest = compute("difference", record.cite("feasible"), compute("length", record.cite("totals")))
    return [*groups, NodeGroup("rest", "passing", [], rest, reason="scored no higher")]


def _merge_groups(groups: list[NodeGroup], key: str, reason: str) -> NodeGroup:
    if len(groups) == 1:
        return groups[0]
    names = [name for group in groups for name in group.names]
    count = compute("sum", *(group.count for group in groups))
    return NodeGroup(key, groups[0].verdict, names, count, reason=reason)


def _fit_groups(groups: list[NodeGroup], limit: int) -> list[NodeGroup]:
    """Merge groups until they fit, keeping the best scores and the lowest one visible."""
    scored = [group for group in groups if group.verdict == "scored"]
    rejected = [group for group in groups if group.verdict == "rejected"]
    other = [group for group in groups if group.verdict not in ("scored", "rejected")]
    room = max(limit - len(other) - min(len(scored), 3), 1)
    if len(rejected) > room:
        rest = _merge_groups(rejected[room - 1 :], "other rejected", "rejected for other reasons")
        rejected = [*rejected[: room - 1], rest]
    room = max(limit - len(other) - len(rejected), 3)
    if len(scored) > room:
        rest = _merge_groups(scored[room - 2 : -1], "other scored", "scores in between")
        scored = [*scored[: room - 2], rest, scored[-1]]
    passing = [group for group in other if group.verdict == "passing"]
    return [*scored, *passing, *rejected, *other[len(passing) :]]


@dataclass
class Row:
    """A node, a group (if `node` is empty), or a link to a page of an open group."""

    group: NodeGroup
    node: str = ""
    is_open: bool = False
    next_page: int | None = None


def choose_rows(groups: list[NodeGroup], search: str, opened: str, page: int) -> list[Row]:
    """Choose at most `MAX_ROWS` rows.

    Args:
        groups: All nodes, grouped by verdict.
        search: Part of the name of a node to show in the first row of a large cluster.
        opened: The key of the group whose members to list.
        page: The page of that group.
    """
    members = [Row(group, name) for group in groups for name in group.names]
    if len(members) == sum(group.count["value"] for group in groups) <= MAX_ROWS:
        return sorted(members, key=lambda row: get_natural_sort_key(row.node))
    matches = [row for row in members if search and search in row.node]
    matches = sorted(matches, key=lambda row: (row.node != search, get_natural_sort_key(row.node)))[
        :1
    ]
    groups = _fit_groups(groups, MAX_ROWS - len(matches))
    for group in groups:
        if group.key == opened and group.names:
            pages = -(-len(group.names) // PAGE_SIZE)
            start = page % pages * PAGE_SIZE
            names = group.names[start : start + PAGE_SIZE]
            by_name = {row.node: row for row in members}
            link = [Row(group, next_page=(page + 1) % pages)] if pages > 1 else []
            return [Row(group, is_open=True), *(by_name[name] for name in names), *link]
    # Spare rows show the first members of each group as examples, taking turns.
    examples = {group.key: 0 for group in groups}
    spare = MAX_ROWS - len(matches) - len(groups)
    for _ in range(MAX_ROWS):
        for group in groups:
            if spare > 0 and group.count["value"] > 1 and examples[group.key] < len(group.names):
                if group.verdict in ("rejected", "passing"):
                    examples[group.key] += 1
                    spare -= 1
    rows = []
    for group in groups:
        is_single = group.count["value"] == len(group.names) == 1
        rows.append(Row(group, group.names[0] if is_single else ""))
        rows += [Row(group, name, is_open=True) for name in group.names[: examples[group.key]]]
    return [*matches, *(row for row in rows if not matches or row.node != matches[0].node)]
